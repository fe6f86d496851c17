//! Collects this machine's knowledge of the unit's ballots, apart from the hand count.

use super::BallotCount;
use std::collections::BTreeMap;
use tamga_author::counting::CountsByConstituency;
use tamga_author::paper_protocol::Sheet;
use tamga_protocol_form::{HandedOut, KnownBallots};

impl BallotCount {
    /// Returns the number of ballots handed out in this unit, or `None` if election day has not started on this
    /// machine.
    pub(crate) fn handed_out(&self) -> Option<HandedOut> {
        let day = Some(self.context.day()).filter(|day| day.has_begun())?;
        let [own, other] = day.admitted();
        let [own_here, other_here] = day.admitted_here();
        let home = self.context.definition().shown_constituency(self.context.unit().station);
        let mut known = BTreeMap::from([(home, own.saturating_sub(own_here))]);
        for visit in day.visits_with_ballot() {
            let ballots = known.entry(visit.constituency).or_default();
            *ballots = ballots.saturating_add(1);
        }
        Some(HandedOut { known, unknown: other.saturating_sub(other_here) })
    }

    /// Returns what this machine knows about the ballots on `sheet` without the hand count.
    pub(crate) fn known_ballots(&self, sheet: &Sheet<'_>) -> KnownBallots {
        let numbers = sheet.own.iter().chain(&sheet.others).map(|one| one.number);
        let scanner_votes: CountsByConstituency =
            numbers.filter_map(|number| Some((number, self.context.scanned_counts(number)?))).collect();
        KnownBallots::from_desk(self.handed_out(), scanner_votes, self.context.day().conflicts.len())
    }
}
