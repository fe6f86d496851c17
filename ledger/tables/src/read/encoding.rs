//! Detects and decodes a file's text encoding.

use encoding_rs::{CoderResult, Decoder, IBM866, UTF_16BE, UTF_16LE, WINDOWS_1251};
use std::borrow::Cow;
use std::io::{self, Read};

/// An ASCII-compatible encoding, whose rows can be split into cells before decoding.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Encoding {
    /// UTF-8, with or without a byte order mark.
    Utf8,
    /// The Cyrillic code page of Windows.
    Windows1251,
    /// The Cyrillic code page of DOS, which spreadsheets save as "CSV (MS-DOS)".
    Ibm866,
}

/// The one byte that Windows-1251 does not define.
const UNDEFINED_1251: u8 = 0x98;

impl Encoding {
    /// Guesses the encoding of a row that has non-ASCII bytes: UTF-8, Windows-1251 or the Cyrillic DOS code page.
    ///
    /// The last two are easy to tell apart. Windows-1251 capitals would be box-drawing characters in DOS, and most DOS
    /// letters would be rare symbols in Windows-1251.
    pub(super) fn guess(row: &[u8]) -> Self {
        let among = |first: u8, last: u8| row.iter().filter(|byte| (first..=last).contains(*byte)).count();
        // Exclude the non-breaking space and dashes, which Windows files have among figures.
        let rare = among(0x80, 0x95) + among(0x98, 0x9f) + among(0xa1, 0xaf);
        match std::str::from_utf8(row) {
            Ok(_) => Self::Utf8,
            Err(_) if rare > 2 && rare * 2 > among(0xe0, 0xff) && among(0xc0, 0xdf) == 0 => Self::Ibm866,
            Err(_) => Self::Windows1251,
        }
    }

    /// Returns the encoding's display name.
    #[must_use]
    pub const fn name(self) -> &'static str {
        match self {
            Self::Utf8 => "UTF-8",
            Self::Windows1251 => "Windows-1251",
            Self::Ibm866 => "IBM866",
        }
    }

    /// Returns the offset of the first byte that is invalid in this encoding, if any.
    #[must_use]
    pub fn first_undecodable(self, bytes: &[u8]) -> Option<usize> {
        match self {
            Self::Utf8 => std::str::from_utf8(bytes).err().map(|error| error.valid_up_to()),
            Self::Windows1251 => bytes.iter().position(|byte| *byte == UNDEFINED_1251),
            Self::Ibm866 => None,
        }
    }

    /// Decodes `bytes`, replacing invalid ones with U+FFFD.
    #[must_use]
    pub fn decode(self, bytes: &[u8]) -> Cow<'_, str> {
        match self {
            Self::Utf8 => String::from_utf8_lossy(bytes),
            Self::Windows1251 => WINDOWS_1251.decode_without_bom_handling(bytes).0,
            Self::Ibm866 => IBM866.decode_without_bom_handling(bytes).0,
        }
    }
}

/// Detects UTF-16 and its byte order, using either the byte order mark or the high bytes of Latin and Cyrillic letters.
pub(super) fn utf16(head: &[u8]) -> Option<Decoder> {
    const LETTERS: usize = 64;
    let high = |odd: usize| {
        let mut bytes = head.iter().skip(odd).step_by(2).take(LETTERS);
        head.len() >= 8 && bytes.clone().any(|byte| *byte == 0) && bytes.all(|byte| matches!(byte, 0 | 4 | 0x20 | 0x21))
    };
    let encoding = match head {
        [0xff, 0xfe, ..] => UTF_16LE,
        [0xfe, 0xff, ..] => UTF_16BE,
        _ if high(1) => UTF_16LE,
        _ if high(0) => UTF_16BE,
        _ => return None,
    };
    Some(encoding.new_decoder_with_bom_removal())
}

/// A byte stream that transcodes UTF-16 to UTF-8.
pub(super) struct Input<R> {
    reader: R,
    utf16: Option<Utf16>,
    /// Bytes taken from the reader.
    pub(super) read_bytes: u64,
}

struct Utf16 {
    decoder: Decoder,
    /// Bytes that have been read but not decoded yet.
    raw: Vec<u8>,
    ended: bool,
    /// Whether the decoder has finished, after which it must not be called again.
    done: bool,
}

const RAW_BYTES: usize = 16 * 1024;

impl<R: Read> Input<R> {
    pub(super) const fn new(reader: R) -> Self {
        Self { reader, utf16: None, read_bytes: 0 }
    }

    pub(super) const fn is_utf16(&self) -> bool {
        self.utf16.is_some()
    }

    /// Switches to decoding UTF-16. `raw` holds the bytes that were already read.
    pub(super) fn decode(&mut self, decoder: Decoder, raw: Vec<u8>) {
        self.utf16 = Some(Utf16 { decoder, raw, ended: false, done: false });
    }

    pub(super) fn read(&mut self, buffer: &mut [u8]) -> io::Result<usize> {
        let Some(utf16) = &mut self.utf16 else {
            let got = read_some(&mut self.reader, buffer)?;
            self.read_bytes += got as u64;
            return Ok(got);
        };
        // A character needs up to four bytes, and the caller's buffer is far larger.
        while !utf16.done {
            if utf16.raw.is_empty() && !utf16.ended {
                utf16.raw.resize(RAW_BYTES, 0);
                let got = read_some(&mut self.reader, &mut utf16.raw)?;
                utf16.raw.truncate(got);
                utf16.ended = got == 0;
                self.read_bytes += got as u64;
            }
            let (result, used, written, _) = utf16.decoder.decode_to_utf8(&utf16.raw, buffer, utf16.ended);
            utf16.raw.drain(..used);
            utf16.done = utf16.ended && result == CoderResult::InputEmpty;
            if written > 0 {
                return Ok(written);
            }
            if result == CoderResult::OutputFull {
                return Err(io::Error::other("no room for a letter"));
            }
        }
        Ok(0)
    }
}

fn read_some(reader: &mut impl Read, buffer: &mut [u8]) -> io::Result<usize> {
    loop {
        match reader.read(buffer) {
            Err(error) if error.kind() == io::ErrorKind::Interrupted => {}
            result => return result,
        }
    }
}
