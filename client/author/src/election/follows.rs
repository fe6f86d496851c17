//! Links a second round to the first round and its result.
//!
//! ```toml
//! [follows]                     # `tamga election second-round` writes it
//! election = "…"                # id of the first round
//! size = 31415                  # entries of the checkpoint whose result it is
//! sha256 = "…"                  # its root
//! tally = "…"                   # digest of the result, as the Results seal carries it
//! keys = "carried-keys.cbor"    # rules version 4: the keys that are carried over
//! ```
//! The origin must also name the first round, so that every checkpoint and receipt of the second round refers to it.

use crate::document::Section;
use serde::Serialize;
use std::fmt::Write as _;
use tamga_ledger::codec::INTEGER_MAX;
use tamga_ledger::ids::{Digest, ElectionId};

/// The number of hex digits of the first round's election id that appear in the second round's origin (ledger name).
const ORIGIN_DIGITS: usize = 16;

/// A second round's reference to the first round and its result.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize)]
pub struct Follows {
    /// The first round's election id.
    pub election: ElectionId,
    /// The size of the checkpoint at which the first round's result was computed.
    pub size: u64,
    /// The SHA-256 root of the checkpoint at which the first round's result was computed.
    pub sha256: Digest,
    /// The digest of the first round's result, computed in the same way as for a Results seal.
    pub tally: Digest,
}

impl Follows {
    pub(super) fn read(section: &Section<'_, '_>, origin: Option<&str>) -> Option<Self> {
        let digest = |key: &str| {
            let text = section.text_due(key)?;
            let read = text.value.parse::<Digest>();
            read.map_err(|error| section.problem(&text.span, error.to_string())).ok()
        };
        let election = digest("election");
        let sha256 = digest("sha256");
        let tally = digest("tally");
        let size = section.number_due("size", 1..=INTEGER_MAX);
        section.finish();
        let read = Self { election: ElectionId(election?.0), size: size?.value, sha256: sha256?, tally: tally? };
        if origin.is_some_and(|origin| !origin.contains(&read.origin_suffix())) {
            let what =
                format!("the origin of a second round names the first one: it has {:?} in it", read.origin_suffix());
            section.problem(&section.span(), what);
        }
        Some(read)
    }

    /// Returns the suffix that identifies the first round in the second round's origin (its ledger's name in
    /// checkpoints).
    pub(super) fn origin_suffix(&self) -> String {
        let id = self.election.to_string();
        format!("after-{}", id.get(..ORIGIN_DIGITS).unwrap_or(&id))
    }

    pub(super) fn write(&self, text: &mut String) {
        let Self { election, size, sha256, tally } = self;
        let _ = writeln!(text, "[follows]   # the first round, and the result from which this election follows");
        let _ = writeln!(text, "election = \"{election}\"\nsize = {size}\nsha256 = \"{sha256}\"\ntally = \"{tally}\"");
    }
}
