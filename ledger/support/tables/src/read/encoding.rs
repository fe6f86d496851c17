//! A table's text encoding. It is UTF-8, unless a byte order mark, the user or the file itself names another.
//!
//! Nothing is guessed, because a wrong guess puts garbled names on a ballot without any error.

use super::error::TableError;
use super::workbook::is_workbook;
use encoding_rs_io::{DecodeReaderBytes, DecodeReaderBytesBuilder};
use std::borrow::Cow;
use std::fmt;
use std::io::{self, Read};
use std::str::FromStr;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};

/// A character encoding of the WHATWG Encoding Standard. It is parsed from any of its labels, such as `cp1251`.
#[derive(Debug, Clone, Copy, PartialEq, Eq, serde::Serialize, serde::Deserialize)]
#[serde(try_from = "String", into = "String")]
pub struct Encoding(&'static encoding_rs::Encoding);

/// The encodings that a user is offered: UTF-8, and those in which Windows and DOS save tables.
const OFFERED: &str = "utf-8 windows-1251 ibm866 koi8-r windows-1250 iso-8859-2 windows-1252 windows-1253 windows-1254 \
    windows-1255 windows-1256 windows-1257 windows-1258 windows-874 big5 gbk shift_jis euc-kr";

impl Encoding {
    /// The default encoding.
    pub const UTF_8: Self = Self(&encoding_rs::UTF_8_INIT);

    /// Returns the standard's name for the encoding.
    #[must_use]
    pub fn name(self) -> &'static str {
        self.0.name()
    }

    /// Returns the common encodings, each with a few of the file's words as they would read in it. The words are empty
    /// if the choice makes no difference. They have no digits, so that they never show a personal number.
    #[must_use]
    pub fn list_previews(file: &[u8]) -> Vec<(Self, String)> {
        let is_text = !is_workbook(file) && Self::from_mark(file).is_none();
        let first = file.iter().position(|byte| !byte.is_ascii()).filter(|_| is_text).unwrap_or(file.len());
        let start = first - file[..first].iter().rev().take(20).take_while(|byte| byte.is_ascii_alphabetic()).count();
        let sample = &file[start..file.len().min(first + 400)];
        let preview = |encoding: Self| {
            let text = encoding.0.decode_without_bom_handling(sample).0;
            let words = text.split(|letter: char| letter.is_ascii() && !letter.is_ascii_alphabetic());
            let words: Vec<&str> = words.filter(|word| !word.is_ascii()).collect();
            (encoding, words.join(" ").chars().filter(|letter| !letter.is_control()).take(40).collect())
        };
        OFFERED.split(' ').flat_map(str::parse).map(preview).collect()
    }

    /// Returns the encoding that a file's byte order mark names.
    pub(super) fn from_mark(file: &[u8]) -> Option<Self> {
        encoding_rs::Encoding::for_bom(file).map(|(encoding, _)| Self(encoding))
    }

    /// Parses a document's own declaration. One that could be read as ASCII cannot be UTF-16, whatever it says.
    pub(super) fn from_declaration(label: &str) -> Option<Self> {
        label.parse().ok().map(|Self(encoding)| Self(encoding.output_encoding()))
    }

    /// Returns the encoding of a file that starts with `head`: that of its byte order mark, or else the `named` one.
    ///
    /// Fails if the file is plainly UTF-8 although another encoding was named, perhaps for an earlier file. Decoding
    /// would succeed, and garble every name.
    pub(super) fn choose(head: &[u8], named: Option<Self>) -> Result<Self, TableError> {
        let is_utf8 = || match std::str::from_utf8(head) {
            Ok(text) => !text.is_ascii(),
            // The head may end inside a letter.
            Err(error) => error.error_len().is_none() && !head[..error.valid_up_to()].is_ascii(),
        };
        match (Self::from_mark(head), named.filter(|named| *named != Self::UTF_8)) {
            (None, Some(named)) if is_utf8() => Err(TableError::Utf8 { encoding: named.name() }),
            (marked, named) => Ok(marked.or(named).unwrap_or(Self::UTF_8)),
        }
    }

    /// Decodes a whole file, unless its byte order mark names another encoding. Also returns whether that failed
    /// anywhere, which leaves U+FFFD in the text.
    pub(super) fn decode(self, file: &[u8]) -> (Cow<'_, str>, bool) {
        let (text, _, has_errors) = self.0.decode(file);
        (text, has_errors)
    }

    /// Finds the first byte that was not text in this encoding, in a row that has been converted to UTF-8. Returns its
    /// offset and its value.
    pub(super) fn find_undecodable(self, row: &[u8]) -> Option<(usize, u8)> {
        if self.0.is_single_byte() {
            // A code page turns each of its undefined bytes into the control character with that number.
            let at = row.windows(2).position(|pair| matches!(pair, [0xc2, 0x80..=0x9f]))?;
            return Some((at, row[at + 1]));
        }
        std::str::from_utf8(row).err().map(|error| (error.valid_up_to(), row[error.valid_up_to()]))
    }
}

impl FromStr for Encoding {
    type Err = TableError;

    fn from_str(label: &str) -> Result<Self, TableError> {
        let found = encoding_rs::Encoding::for_label_no_replacement(label.as_bytes());
        found.map(Self).ok_or_else(|| TableError::UnknownEncoding { name: label.to_owned() })
    }
}

impl fmt::Display for Encoding {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.name().to_lowercase())
    }
}

impl TryFrom<String> for Encoding {
    type Error = TableError;

    fn try_from(label: String) -> Result<Self, TableError> {
        label.parse()
    }
}

impl From<Encoding> for String {
    fn from(encoding: Encoding) -> Self {
        encoding.to_string()
    }
}

/// A file converted to UTF-8, without its byte order mark. Invalid UTF-8 passes through, so that its row can be named.
pub(super) struct Utf8Stream<R> {
    pub(super) text: DecodeReaderBytes<CountingReader<R>, Vec<u8>>,
    read_bytes: Arc<AtomicU64>,
}

impl<R: Read> Utf8Stream<R> {
    pub(super) fn new(reader: R, encoding: Encoding) -> Self {
        let read_bytes = Arc::default();
        let text = DecodeReaderBytesBuilder::new()
            .encoding((encoding != Encoding::UTF_8).then_some(encoding.0))
            .utf8_passthru(true)
            .strip_bom(true)
            .build(CountingReader { reader, read_bytes: Arc::clone(&read_bytes) });
        Self { text, read_bytes }
    }

    /// Returns the number of bytes taken from the file.
    pub(super) fn read_bytes(&self) -> u64 {
        self.read_bytes.load(Ordering::Relaxed)
    }
}

/// Counts the bytes that a decoder reads, because the decoder gives no access to its reader.
pub(super) struct CountingReader<R> {
    reader: R,
    read_bytes: Arc<AtomicU64>,
}

impl<R: Read> Read for CountingReader<R> {
    fn read(&mut self, buffer: &mut [u8]) -> io::Result<usize> {
        self.reader.read(buffer).inspect(|bytes| _ = self.read_bytes.fetch_add(*bytes as u64, Ordering::Relaxed))
    }
}
