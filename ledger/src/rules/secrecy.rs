//! Which rejected records must stay out of the ledger because of the counts in them.
//!
//! From version 4 of the rules, every rejected record with counts becomes a stub. In earlier versions, it is published
//! in full unless the *first* rule that it breaks is the embargo (170) or the minimum cell size (171), so a protocol
//! that also lacks a signature would reveal its counts. Under every version, nodes ask [`State::exposes_counts`] at
//! admission and turn such records away.

use super::Content;
use super::paper_audit::PileCount;
use super::parallel::OfficialCounts;
use super::protocols::{LineValue, moves_own_ballots};
use super::seals::Stage;
use super::summary::{SummaryTable, check_table};
use crate::entry::Stub;
use crate::kinds::Code;
use crate::record::{Kind, Scope};
use crate::state::State;
use crate::submission::Authentic;
use crate::verdict::{Refusal, Verdict};

impl Content {
    /// Whether a record of this kind can show how ballots were marked.
    #[must_use]
    pub const fn can_show_counts(&self) -> bool {
        can_be_stub(self.kind())
    }

    /// Returns the form line values and vote counts of a protocol, countersignature or summary table. Returns `None`
    /// for other records.
    fn figures(&self) -> Option<(&[LineValue], &[u64])> {
        match self {
            Self::Protocol(body) => Some((&body.lines, &body.counts)),
            Self::Countersign(copy) => Some((&copy.lines, &copy.counts)),
            Self::OfficialFigures(figures) | Self::OfficialCounts(OfficialCounts(figures)) => {
                Some((&[], &figures.counts))
            }
            Self::RemoteTotal(total) => Some((&[], &total.counts)),
            Self::SummaryTable(table) => Some((&table.lines, &table.counts)),
            Self::TerritorialTable(body) => Some((&body.table.lines, &body.table.counts)),
            _ => None,
        }
    }
}

/// Returns whether a rejected record of this kind can become a stub.
const fn can_be_stub(kind: Kind) -> bool {
    matches!(kind, Kind::TotalOpening | Kind::Protocol | Kind::Countersign | Kind::SummaryTable)
        || matches!(kind, Kind::ShareComplaint | Kind::Release | Kind::AuditCount)
        || matches!(kind, Kind::OfficialFigures | Kind::RemoteTotal)
}

impl State {
    /// Returns the rejection code if this record would be rejected now and contains counts that must stay secret.
    /// Returns `None` if it would be accepted, is a duplicate, or has no secret counts.
    #[must_use]
    pub fn exposes_counts(&self, time_ms: u64, authentic: &Authentic) -> Option<Refusal> {
        if !authentic.content().can_show_counts() {
            return None;
        }
        let Verdict::Refused(refusal) = self.review(time_ms, authentic)? else { return None };
        let is_secret = matches!(refusal, Refusal::Embargo | Refusal::SmallCell)
            || self.has_secret_counts(self.sequenced_ms(time_ms), authentic);
        is_secret.then_some(refusal)
    }

    /// Returns whether the entry for a record with this verdict holds a stub instead of the record.
    pub(crate) fn needs_stub(&self, content: &Content, verdict: &Verdict) -> bool {
        match verdict {
            Verdict::Accepted(_) => false,
            Verdict::Refused(_) if self.has_rules_4() => self.has_counts(content),
            Verdict::Refused(refusal) => matches!(refusal, Refusal::Embargo | Refusal::SmallCell),
        }
    }

    /// Explains why rules version 4 could not produce this stub, with rejection code `stated`, as the next entry.
    /// Returns `None` if the stub is plausible. A stub omits the record's scope, so only the kind, signers, sequence
    /// number and time can be checked.
    pub(crate) fn refute_stub_by_content(&self, time_ms: u64, stub: &Stub, stated: Refusal) -> Option<String> {
        let Some(kind) = Kind::from_number(stub.kind).filter(|kind| can_be_stub(*kind)) else {
            return Some(format!("a record of kind {} is never a stub", stub.kind));
        };
        match self.check_stub_authority(time_ms, stub, kind) {
            Err(first) => {
                // The keys' scopes and the record's expiry are checked earlier, but are not in the stub.
                let may_have_expired = matches!(first, Refusal::StageClosed | Refusal::NotReady);
                let is_possible = stated == first
                    || stated == Refusal::KeyNotAuthorised
                    || (stated == Refusal::Expired && may_have_expired);
                (!is_possible).then(|| format!("the rules give \"{}\" first", Verdict::Refused(first)))
            }
            Ok(()) => match stated {
                // Whether a recount was awaited depends on the scope.
                Refusal::StageClosed
                    if super::row(kind).has(super::Recounts) && self.seal(Stage::Results).is_some() =>
                {
                    None
                }
                Refusal::KeyNotValidNow
                | Refusal::KeyRevoked
                | Refusal::SequenceUsed
                | Refusal::SequenceTooOld
                | Refusal::StageClosed => Some("the record does not break that rule".to_owned()),
                Refusal::Embargo if !self.is_embargoed(Scope::Election, time_ms) => {
                    Some("the embargo had ended".to_owned())
                }
                _ => None,
            },
        }
    }

    /// Whether the record says anything about how ballots were marked.
    fn has_counts(&self, content: &Content) -> bool {
        let discloses = |line: &LineValue| line.value != 0 && self.may_disclose(&line.code);
        if let Content::AuditCount(count) | Content::PileCount(PileCount { count, .. }) = content {
            return !count.counts.is_empty() || count.line != 0;
        }
        match content.figures() {
            Some((lines, counts)) => !counts.is_empty() || lines.iter().any(discloses),
            None => matches!(content, Content::TotalOpening(_)) || content.discloses_shares(),
        }
    }

    fn has_secret_counts(&self, time_ms: u64, authentic: &Authentic) -> bool {
        let scope = authentic.record().scope;
        let home = scope.station().map_or(0, |station| self.definition.shown_constituency(station));
        let is_publishable = match authentic.content() {
            Content::Protocol(body) => {
                let is_in_total = matches!(scope, Scope::Unit(unit) if moves_own_ballots(self, unit, home, body));
                self.is_large_cell(home, &body.counts) && !is_in_total
            }
            Content::Countersign(copy) => self.is_large_cell(home, &copy.counts),
            Content::SummaryTable(table) => self.sums_public_counts(scope, table, time_ms),
            // Only an accepted total is known to be safe. Any other may differ from it by a single ballot.
            _ => false,
        };
        let is_publishable = is_publishable && !self.exposes_small_box(authentic.content(), authentic.record());
        self.has_counts(authentic.content()) && (self.is_embargoed(scope, time_ms) || !is_publishable)
    }

    /// Returns whether the form line with this code may reveal how ballots were marked. An unknown code also returns
    /// `true`, because it could be a misspelled reference to a line that does reveal this.
    pub(super) fn may_disclose(&self, code: &str) -> bool {
        let lines = self.definition.forms().values().flat_map(|form| &form.lines);
        lines.filter(|line| line.code == code).map(|line| line.discloses).max() != Some(Code::FALSE)
    }

    /// Returns whether `counts` has a value for every ballot position of the constituency, and covers enough ballots to
    /// be published.
    fn is_large_cell(&self, constituency: u32, counts: &[u64]) -> bool {
        self.definition.constituency(constituency).is_some_and(|known| known.positions() == counts.len())
            && self.may_show(counts.iter().fold(0, |sum, count| sum.saturating_add(*count)))
    }

    /// Whether anyone could compute a summary table's counts from the published records that it lists as sources.
    fn sums_public_counts(&self, scope: Scope, table: &SummaryTable, time_ms: u64) -> bool {
        let check = check_table(self, scope, table, &self.legal_at(time_ms));
        check.counts.is_empty() && !check.lines.iter().any(|(code, ..)| self.may_disclose(code))
    }
}
