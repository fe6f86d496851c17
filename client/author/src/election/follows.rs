//! Refers to the ledger that a definition succeeds, and to its state at one checkpoint.
//!
//! ```toml
//! [follows]                     # `tamga election correct`, `repeat` and `second-round` write it
//! kind = "correction"           # or "repeat-election"; a second round has none
//! election = "…"                # id of the earlier ledger
//! size = 31415                  # entries of the checkpoint whose keys and result are taken
//! sha256 = "…"                  # its root
//! tally = "…"                   # digest of the result, as the Results seal carries it
//! keys = "carried-keys.cbor"    # rules version 4: the keys that are carried over
//! ```
//! The origin must also name the earlier ledger, so that every checkpoint and receipt of the successor refers to it.

use crate::document::Section;
use serde::Serialize;
use std::fmt::Write as _;
use tamga_ledger::codec::INTEGER_MAX;
use tamga_ledger::ids::{Digest, ElectionId};
use tamga_ledger::state::State;
use tamga_ledger::succession::{LinkKind, Predecessor};
use tamga_ledger::tally::results_digest;

/// A successor's reference to the earlier ledger and its result.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize)]
pub struct Follows {
    /// The successor's relation to the earlier ledger.
    pub kind: LinkKind,
    /// The earlier ledger's election id.
    pub election: ElectionId,
    /// The size of the checkpoint at which its keys and result were taken.
    pub size: u64,
    /// The SHA-256 root of that checkpoint.
    pub sha256: Digest,
    /// The digest of its result, computed in the same way as for a Results seal.
    pub tally: Digest,
}

impl Follows {
    /// Refers to the earlier ledger's audited `state`.
    pub(super) fn new(kind: LinkKind, state: &State) -> Self {
        let head = state.head();
        Self {
            kind,
            election: state.election_id(),
            size: head.size.get(),
            sha256: Digest(head.roots.sha256.to_bytes()),
            tally: results_digest(state, state.time_ms()),
        }
    }

    pub(super) fn read(section: &Section<'_, '_>, origin: Option<&str>) -> Option<Self> {
        let digest = |key: &str| {
            let text = section.text_due(key)?;
            let read = text.value.parse::<Digest>();
            read.map_err(|error| section.problem(&text.span, error.to_string())).ok()
        };
        let kind = section.text("kind").map_or(Some(LinkKind::SecondRound), |text| {
            let kind = LinkKind::ALL.into_iter().find(|kind| kind.slug() == text.value);
            if kind.is_none() {
                section.problem(&text.span, "kind must be correction, repeat-election or second-round");
            }
            kind
        });
        let election = digest("election");
        let sha256 = digest("sha256");
        let tally = digest("tally");
        let size = section.number_due("size", 1..=INTEGER_MAX);
        section.finish();
        let election = ElectionId(election?.0);
        let read = Self { kind: kind?, election, size: size?.value, sha256: sha256?, tally: tally? };
        if origin.is_some_and(|origin| !read.is_named_by(origin)) {
            let what = format!("the origin must name the earlier ledger: end it with /{}", read.predecessor());
            section.problem(&section.span(), what);
        }
        Some(read)
    }

    /// Returns the last part of the successor's origin (its ledger's name in checkpoints).
    pub(super) fn predecessor(&self) -> Predecessor {
        Predecessor::new(self.kind, &self.election)
    }

    /// Readers take the kind from the origin's last part, so that must not name another kind. A second round of an
    /// earlier release may have its part anywhere.
    fn is_named_by(&self, origin: &str) -> bool {
        match Predecessor::from_origin(origin) {
            Some(named) => named == self.predecessor(),
            None => self.kind == LinkKind::SecondRound && origin.contains(&self.predecessor().to_string()),
        }
    }

    pub(super) fn write(&self, text: &mut String) {
        let Self { kind, election, size, sha256, tally } = self;
        let _ = match kind {
            LinkKind::SecondRound => {
                writeln!(text, "[follows]   # the first round, and the result from which this election follows")
            }
            _ => writeln!(text, "[follows]   # the ledger that this one succeeds\nkind = \"{}\"", kind.slug()),
        };
        let _ = writeln!(text, "election = \"{election}\"\nsize = {size}\nsha256 = \"{sha256}\"\ntally = \"{tally}\"");
    }
}
