//! How a successor's origin names the ledger that it succeeds. Every checkpoint and receipt carries the origin.

use super::LinkKind;
use crate::ids::ElectionId;
use serde::Serialize;
use std::fmt;

/// The number of hexadecimal digits of an election id that an origin or a question carries.
const PREFIX_DIGITS: usize = 16;

pub(super) fn id_prefix(id: &ElectionId) -> String {
    id.to_string().chars().take(PREFIX_DIGITS).collect()
}

/// The ledger that an origin says it succeeds. Only a [`Link`](super::Link) in that ledger confirms the claim.
///
/// It is displayed as the origin's last part, such as `corrects-0123456789abcdef`.
#[derive(Debug, Clone, PartialEq, Eq, Serialize)]
pub struct Predecessor {
    /// The kind of successor that this origin declares.
    pub kind: LinkKind,
    /// The first 16 hexadecimal digits of the predecessor's genesis digest.
    pub id_prefix: String,
}

impl Predecessor {
    /// Names the ledger `id` as the predecessor.
    #[must_use]
    pub fn new(kind: LinkKind, id: &ElectionId) -> Self {
        Self { kind, id_prefix: id_prefix(id) }
    }

    /// Reads the last part of a genesis record's origin prefix.
    #[must_use]
    pub fn from_origin(origin_prefix: &str) -> Option<Self> {
        let (word, digits) = origin_prefix.rsplit_once('/')?.1.split_once('-')?;
        let kind = LinkKind::ALL.into_iter().find(|kind| origin_word(*kind) == word)?;
        let is_id = digits.len() == PREFIX_DIGITS && digits.bytes().all(|byte| byte.is_ascii_hexdigit());
        is_id.then(|| Self { kind, id_prefix: digits.to_owned() })
    }

    /// Returns whether this is the ledger with that genesis digest.
    #[must_use]
    pub fn is(&self, id: &ElectionId) -> bool {
        self.id_prefix == id_prefix(id)
    }
}

impl fmt::Display for Predecessor {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}-{}", origin_word(self.kind), self.id_prefix)
    }
}

const fn origin_word(kind: LinkKind) -> &'static str {
    match kind {
        LinkKind::Correction => "corrects",
        LinkKind::SecondRound => "after",
        LinkKind::RepeatElection => "repeats",
    }
}
