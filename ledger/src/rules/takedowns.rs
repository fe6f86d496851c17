//! Votes to stop serving a file (since rules version 6). The document register counts them.

use super::denial::require;
use super::keys::HolderClass;
use super::statements::is_short_text;
use super::{Context, Decision, accept};
use crate::ids::Digest;
use crate::state::State;
use minicbor::{Decode, Encode};

/// An organisation's vote to take a file down, which happens once a quorum has voted. Scope: the election; signed by
/// one key of the organisation. It is still accepted after the Archive seal.
///
/// No quorum is needed for a photograph that the organisation was the first to file with a copy. That is all that a
/// delegated key can take down.
#[derive(Debug, Clone, PartialEq, Eq, Encode, Decode)]
#[cbor(array)]
pub struct Takedown {
    /// The digest of the document's root, or of one page.
    #[n(0)]
    pub file: Digest,
    /// Why the file must not be served. It has the same limits as a statement's text.
    #[n(1)]
    pub reason: String,
}

body!(Takedown, Takedown);

impl Takedown {
    /// Creates the vote.
    #[must_use]
    pub fn new(file: Digest, reason: &str) -> Self {
        Self { file, reason: reason.to_owned() }
    }
}

pub(super) fn decide(state: &State, takedown: &Takedown, context: &Context<'_>) -> Decision {
    state.check_single(context.record, HolderClass::Organisation)?;
    require(is_short_text(&takedown.reason), "reason")?;
    accept(Vec::new(), |_, _| {})
}
