//! Which rejected records must stay out of the ledger because of the counts in them.
//!
//! A rejected record is published in full unless the *first* rule that it breaks is the embargo (170) or the minimum
//! cell size (171). So a protocol that also lacks a signature would reveal its counts. Entry bytes cannot change within
//! a rules version, so nodes ask [`State::exposes_counts`] at admission and turn such records away.

use super::Content;
use super::protocols::{LineValue, moves_own_papers};
use super::summary::{SummaryTable, check_table};
use crate::record::Scope;
use crate::state::State;
use crate::submission::Authentic;
use crate::verdict::{Refusal, Verdict};

impl Content {
    /// Whether a record of this kind can show how ballots were marked.
    #[must_use]
    pub const fn can_show_counts(&self) -> bool {
        matches!(self, Self::TotalOpening(_) | Self::Protocol(_) | Self::Countersign(_) | Self::SummaryTable(_))
    }
}

impl State {
    /// The reason for which the rules would reject this record now, if it also contains counts that may not be
    /// published. Returns `None` for a record that would be accepted, is a duplicate, or reveals nothing.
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

    fn has_secret_counts(&self, time_ms: u64, authentic: &Authentic) -> bool {
        let scope = authentic.record().scope;
        let station = scope.station().and_then(|station| self.definition.station(station));
        let home = station.map_or(0, |station| station.constituency);
        let (lines, counts, is_publishable) = match authentic.content() {
            // Only an accepted total is known to be safe. Any other may differ from it by a single ballot.
            Content::TotalOpening(_) => return true,
            Content::Protocol(body) => {
                let is_in_total = matches!(scope, Scope::Unit(unit) if moves_own_papers(self, unit, home, body));
                (&body.lines, &body.counts, self.is_large_cell(home, &body.counts) && !is_in_total)
            }
            Content::Countersign(copy) => (&copy.lines, &copy.counts, self.is_large_cell(home, &copy.counts)),
            Content::SummaryTable(table) => {
                (&table.lines, &table.counts, self.sums_public_counts(scope, table, time_ms))
            }
            _ => return false,
        };
        let discloses = |line: &LineValue| line.value != 0 && self.may_disclose(&line.code);
        let is_embargoed = self.election.as_ref().is_none_or(|election| time_ms < election.embargo_ms);
        (!counts.is_empty() || lines.iter().any(discloses)) && (is_embargoed || !is_publishable)
    }

    /// Whether a line may say how ballots were marked. An unknown code counts, because it may be a mistyped one.
    fn may_disclose(&self, code: &str) -> bool {
        let lines = self.definition.forms().values().flat_map(|form| &form.lines);
        lines.filter(|line| line.code == code).map(|line| line.discloses).max() != Some(0)
    }

    /// Whether these are complete counts for the constituency, of enough ballots to be shown.
    fn is_large_cell(&self, constituency: u32, counts: &[u64]) -> bool {
        self.definition.constituency(constituency).is_some_and(|known| known.positions() == counts.len())
            && self.may_show(counts.iter().fold(0, |sum, count| sum.saturating_add(*count)))
    }

    /// Whether anyone could compute the table's counts from the published records that it names.
    fn sums_public_counts(&self, scope: Scope, table: &SummaryTable, time_ms: u64) -> bool {
        let check = check_table(self, scope, table, &self.legal_at(time_ms));
        check.counts.is_empty() && !check.lines.iter().any(|(code, ..)| self.may_disclose(code))
    }
}
