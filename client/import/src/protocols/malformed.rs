//! The details of why a row is malformed, with messages in three languages. Programs use [`FaultKind`] instead.

use super::finding::FaultKind;
use serde::Serialize;
use std::fmt;
use tamga_tables::read::{Defect, ROW_BYTES_MAX};
use tamga_words::{Language, say};

/// Why a row is malformed.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum MalformedReason {
    /// The row has a different number of cells than the header.
    Width {
        /// The number of cells in the row.
        cells: usize,
        /// The number of cells in the header.
        due: usize,
        /// The number of lines that the row spans. More than one suggests an unclosed quotation mark.
        lines: u64,
    },
    /// The row exceeds the limit on bytes or cells.
    TooLong {
        /// The number of lines that the row spans.
        lines: u64,
    },
    /// A byte is invalid in the table's encoding.
    Undecodable {
        /// The invalid byte.
        byte: u8,
        /// The encoding's name.
        encoding: &'static str,
    },
    /// A figure is missing.
    Empty,
    /// The protocol has no figure greater than zero, which means that the form was not filled in.
    Blank,
    /// A figure is negative. Holds the cell's text.
    Negative(String),
    /// A figure is not a whole decimal number. Holds the cell's text, truncated.
    NotANumber(String),
    /// A figure exceeds 4,294,967,295.
    TooLarge,
    /// The row does not name a polling station.
    NoPrecinct,
    /// An earlier row names the same polling station.
    DuplicatePrecinct {
        /// The line number of the earlier row that names the same station.
        first: u64,
    },
    /// The row has a generic table defect, such as being hidden or struck through.
    Row(Defect),
}

impl MalformedReason {
    /// Returns the machine-readable kind of error.
    #[must_use]
    pub const fn kind(&self) -> FaultKind {
        match self {
            Self::Width { .. } => FaultKind::Width,
            Self::TooLong { .. } => FaultKind::TooLong,
            Self::Undecodable { .. } => FaultKind::Undecodable,
            Self::Empty => FaultKind::Empty,
            Self::Blank => FaultKind::Blank,
            Self::Negative(_) => FaultKind::Negative,
            Self::NotANumber(_) => FaultKind::NotANumber,
            Self::TooLarge => FaultKind::TooLarge,
            Self::NoPrecinct => FaultKind::NoPrecinct,
            Self::DuplicatePrecinct { .. } => FaultKind::DuplicatePrecinct,
            Self::Row(Defect::Hidden | Defect::StruckThrough) => FaultKind::Hidden,
            Self::Row(Defect::JoinedRows { .. }) => FaultKind::TooLong,
            Self::Row(_) => FaultKind::NotANumber,
        }
    }

    /// Returns the error message in the given language.
    #[must_use]
    pub fn in_words(&self, language: Language) -> String {
        match self {
            Self::Width { cells, due, lines: 0 | 1 } => {
                say!(language, "{cells} cells where the header has {due}", cells, due)
            }
            Self::Width { cells, due, lines } => say!(
                language,
                "{cells} cells where the header has {due}; the row spans {lines} lines: check for an unclosed \
                 quotation mark",
                cells,
                due,
                lines
            ),
            Self::TooLong { lines } => say!(
                language,
                "longer than {max} bytes or has too many columns; it spans {lines} lines: check for an unclosed \
                 quotation mark (quote = \"none\" disables quoting)",
                max = ROW_BYTES_MAX,
                lines
            ),
            Self::Undecodable { byte, encoding } => {
                say!(language, "byte {byte} is not valid in {encoding}", byte = format_args!("{byte:#04x}"), encoding)
            }
            Self::Row(defect) => language.translate_error(&defect),
            Self::Empty => language.say("a figure is missing").to_owned(),
            Self::Blank => language.say("no figure above zero: the protocol is not filled in").to_owned(),
            Self::Negative(text) => say!(language, "{text} is negative", text),
            Self::NotANumber(text) => say!(language, "{text} is not a whole number", text = format_args!("{text:?}")),
            Self::TooLarge => say!(language, "larger than {max}, the maximum for a form line", max = u32::MAX),
            Self::NoPrecinct => language.say("the polling station is missing").to_owned(),
            Self::DuplicatePrecinct { first } => say!(
                language,
                "the same polling station as in line {first}; the comparison ignores leading zeros, case and \
                 look-alike letters",
                first
            ),
        }
    }
}

impl fmt::Display for MalformedReason {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.in_words(Language::En))
    }
}

/// Serialises as the English message, regardless of the output language.
impl Serialize for MalformedReason {
    fn serialize<S: serde::Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        serializer.serialize_str(&self.in_words(Language::En))
    }
}
