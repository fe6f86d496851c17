//! Checkpoint texts (C2SP tlog-checkpoint) with exactly one extension line, the root of the BLAKE3 tree:
//!
//! ```text
//! <origin>
//! <size>
//! <base64 of the SHA-256 root>
//! blake3 <base64 of the BLAKE3 root>
//! ```

use std::fmt;
use std::str::FromStr;

use crate::note::KeyName;
use crate::tree::{Hash, HashParseError, PositionError, Roots, TreeHead, TreeSize};

/// The prefix of the checkpoint line that holds the BLAKE3 root.
const BLAKE3_LINE: &str = "blake3 ";

/// An error from parsing the text of a checkpoint.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error, tamga_message::ToMessage)]
#[error_code("checkpoint")]
pub enum CheckpointError {
    /// The text does not have exactly four lines.
    #[error(
        "a checkpoint consists of an origin, size, SHA-256 root and a blake3 line, each ending in a newline; found {0} \
         lines"
    )]
    WrongLines(usize),
    /// The origin (the log's name, on the first line) is not a valid key name.
    #[error("line 1: the origin must be 1 to 255 bytes without spaces, plus signs or control characters")]
    BadOrigin,
    /// The checkpoint's tree size is not a decimal number, or it has a sign or leading zeros.
    #[error("line 2: the tree size must be a decimal number without sign or leading zeros")]
    BadSize,
    /// The size exceeds the maximum tree size.
    #[error("line 2: {0}")]
    SizeTooLarge(PositionError),
    /// The SHA-256 root is not 32 bytes in base64.
    #[error("line 3: {0}")]
    BadSha256(HashParseError),
    /// The fourth line does not start with `blake3`.
    #[error("line 4: expected \"blake3 <base64 root>\" and no other extension line")]
    NoBlake3Line,
    /// The BLAKE3 root is not 32 bytes in base64.
    #[error("line 4: {0}")]
    BadBlake3(HashParseError),
}

/// The statement that organisations cosign: the first `size` entries of the log named `origin` have these roots.
#[derive(Debug, Clone, PartialEq, Eq, Hash)]
pub struct Checkpoint {
    /// The log's identity, which is also the name of its log keys. It ends with a hexadecimal prefix of the election
    /// id.
    pub origin: KeyName,
    /// The number of entries that the checkpoint covers.
    pub size: TreeSize,
    /// The roots of the SHA-256 and BLAKE3 Merkle trees.
    pub roots: Roots,
}

impl Checkpoint {
    /// Returns the checkpoint's tree size and roots, without the log's name.
    #[must_use]
    pub const fn head(&self) -> TreeHead {
        TreeHead { size: self.size, roots: self.roots }
    }
}

/// Formats the checkpoint as the text of a signed note. Every line ends with a newline.
impl fmt::Display for Checkpoint {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Roots { sha256, blake3 } = self.roots;
        writeln!(out, "{}\n{}\n{}\n{BLAKE3_LINE}{}", self.origin, self.size, sha256.to_base64(), blake3.to_base64())
    }
}

impl FromStr for Checkpoint {
    type Err = CheckpointError;

    fn from_str(text: &str) -> Result<Self, CheckpointError> {
        let wrong_lines = || CheckpointError::WrongLines(text.split_inclusive('\n').count());
        let mut lines = text.strip_suffix('\n').ok_or_else(wrong_lines)?.splitn(5, '\n');
        let (Some(origin), Some(size), Some(sha256), Some(blake3), None) =
            (lines.next(), lines.next(), lines.next(), lines.next(), lines.next())
        else {
            return Err(wrong_lines());
        };
        let origin = KeyName::new(origin).map_err(|_| CheckpointError::BadOrigin)?;
        let size = parse_size(size)?;
        let sha256 = Hash::from_base64(sha256).map_err(CheckpointError::BadSha256)?;
        let blake3 = blake3.strip_prefix(BLAKE3_LINE).ok_or(CheckpointError::NoBlake3Line)?;
        let blake3 = Hash::from_base64(blake3).map_err(CheckpointError::BadBlake3)?;
        Ok(Self { origin, size, roots: Roots { sha256, blake3 } })
    }
}

fn parse_size(text: &str) -> Result<TreeSize, CheckpointError> {
    let size: u64 = text.parse().map_err(|_| CheckpointError::BadSize)?;
    if size.to_string() != text {
        return Err(CheckpointError::BadSize);
    }
    TreeSize::new(size).map_err(CheckpointError::SizeTooLarge)
}
