//! Decides what an Archive seal closes. Nothing can be answered after it, so nothing that its signers could not know
//! may dispute a result.

use super::{RunningResults, Standing};
use crate::state::{ArchiveTiming, State};
use crate::submission::{Authentic, parse_unsigned};
use crate::verdict::{Refusal, RefusalKind};

/// The evidence that may dispute a result.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub(super) struct Cutoff {
    /// Claims from this leaf on are listed, but dispute nothing.
    size: Option<u64>,
    /// Whether the ledger was archived under revision 2. The doubts that revision 3 added are then not raised.
    pub(super) is_revision_2: bool,
}

impl Cutoff {
    pub(super) fn from_state(state: &State) -> Self {
        let by_seal =
            |seal: ArchiveTiming| Self { size: seal.has_quorum.then_some(seal.size), ..Self::from_seal(seal) };
        state.archive_timing().map(by_seal).unwrap_or_default()
    }

    /// Returns the evidence that a seal's signers saw.
    const fn from_seal(seal: ArchiveTiming) -> Self {
        Self { size: Some(seal.size), is_revision_2: !seal.states_seen_size }
    }

    /// Returns the first leaf whose claims dispute nothing.
    pub(super) fn size(self) -> u64 {
        self.size.unwrap_or(u64::MAX)
    }
}

impl State {
    /// Returns why a node keeps this record out of the ledger although the rules would accept it now.
    #[must_use]
    pub fn admission_refusal(&self, time_ms: u64, authentic: &Authentic) -> Option<Refusal> {
        let refusal = self.exact_admission_refusal(time_ms, authentic);
        refusal.or_else(|| self.archive_refusal(time_ms, authentic)).map(RefusalKind::general)
    }

    /// Like [`admission_refusal`](Self::admission_refusal), for a record that is not signed yet.
    #[must_use]
    pub fn draft_admission_refusal(&self, time_ms: u64, record: &[u8]) -> Option<Refusal> {
        self.admission_refusal(time_ms, &parse_unsigned(record, &self.election_id(), self).ok()?)
    }

    /// Turns an Archive seal away if it lacks a quorum, and some contest no longer has the standing that its signers
    /// saw. A quorum is always let in, or else one organisation could keep delaying the seal with new claims.
    pub(crate) fn archive_refusal(&self, time_ms: u64, authentic: &Authentic) -> Option<RefusalKind> {
        let seal = self.read_archive_timing(authentic.content(), authentic.record()).filter(|seal| !seal.has_quorum)?;
        self.review(time_ms, authentic).filter(|verdict| verdict.is_accepted())?;
        let legal = self.legal_at(time_ms);
        let list_standings = |cutoff: Cutoff| -> Vec<Standing> {
            let contests = RunningResults::default().update_within(self, &legal, cutoff).assess_contests();
            contests.iter().map(|contest| contest.standing).collect()
        };
        (list_standings(Cutoff::from_seal(seal)) != list_standings(Cutoff::default()))
            .then_some(RefusalKind::SealPremature)
    }
}
