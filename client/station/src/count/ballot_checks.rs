//! Compares the counted ballots of each constituency with what the station knows independently.
//!
//! A form's control relations only cover the unit's own constituency, and the votes for other constituencies are never
//! published. These checks are therefore the only chance to catch a mistake in them.

use super::BallotCount;
use super::Sheet;
use super::known_lines::{LineQuantity, line_quantity};
use crate::storage::{Field, Figures};
use std::collections::BTreeMap;
use tamga_ledger::tally::ballots_counted_differently;
use tamga_words::{Language, say};

/// A discrepancy between the hand count and one of three other figures: a line of the protocol form, the number of
/// ballots handed out, or the scanner's count.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum BallotRemark {
    /// The form line for other constituencies' ballots does not equal the sum of the votes entered for those
    /// constituencies. The protocol contradicts itself, so it cannot be signed.
    LineDiffers { field: Field, stated: u32, counted: u64 },
    /// More ballots were counted than were handed out. The count may still be correct, so members can sign the protocol
    /// once they have confirmed the count.
    AboveHandedOut { constituency: u32, counted: u64, handed_out: u32 },
    /// Fewer ballots were counted than handed out, for example because a voter took one home.
    BelowHandedOut { constituency: u32, counted: u64, handed_out: u32 },
    /// The scanner and the hand count disagree on the number of ballots.
    ScannerDiffers { constituency: u32, counted: u64, scanned: u64 },
    /// The scanner and the hand count have equally many ballots, but divide them differently.
    VotesDiffer { constituency: u32, ballots: u64 },
    /// Ballots were handed out here to voters whom the ledger counts elsewhere or not at all.
    UncountedVoters { constituency: u32, voters: usize },
}

impl BallotRemark {
    /// Whether the protocol cannot be signed until the figures are corrected.
    pub(crate) const fn is_blocking(&self) -> bool {
        matches!(self, Self::LineDiffers { .. })
    }

    /// Whether members must confirm the figures before signing, because they will be listed as irregular.
    pub(crate) const fn needs_confirmation(&self) -> bool {
        !matches!(self, Self::LineDiffers { .. } | Self::BelowHandedOut { .. })
    }

    /// Returns the protocol fields that the members should recheck because of this problem.
    pub(crate) fn fields(&self, sheet: &Sheet<'_>) -> Vec<Field> {
        let is_involved = |one: &Field| match *self {
            Self::LineDiffers { field, .. } => {
                *one == field || sheet.others.iter().any(|other| other.number == one.constituency)
            }
            _ => one.constituency == self.constituency(),
        };
        sheet.fields().into_iter().filter(is_involved).collect()
    }

    pub(crate) fn text(&self, language: Language) -> String {
        match *self {
            Self::LineDiffers { stated, counted, .. } => say!(
                language,
                "Ballots of other constituencies: this line says {stated}, but their votes add up to {counted}.",
                stated,
                counted
            ),
            Self::AboveHandedOut { counted, handed_out, .. } | Self::BelowHandedOut { counted, handed_out, .. } => {
                say!(language, "Ballots counted: {counted}; handed out here: {handed_out}.", counted, handed_out)
            }
            Self::ScannerDiffers { counted, scanned, .. } => {
                say!(language, "Ballots counted by hand: {counted}; by the scanner: {scanned}.", counted, scanned)
            }
            Self::VotesDiffer { ballots, .. } => {
                say!(language, "Ballots that you and the scanner counted differently: {ballots}.", ballots)
            }
            Self::UncountedVoters { voters, .. } => describe_uncounted_voters(voters, language),
        }
    }

    /// Returns the constituency that this discrepancy concerns, or 0 if it concerns a line of the form.
    pub(crate) const fn constituency(&self) -> u32 {
        match *self {
            Self::LineDiffers { .. } => 0,
            Self::AboveHandedOut { constituency, .. }
            | Self::BelowHandedOut { constituency, .. }
            | Self::ScannerDiffers { constituency, .. }
            | Self::VotesDiffer { constituency, .. }
            | Self::UncountedVoters { constituency, .. } => constituency,
        }
    }
}

/// Explains why truthful figures will be flagged at a unit that has a conflict.
pub(crate) fn describe_uncounted_voters(voters: usize, language: Language) -> String {
    say!(
        language,
        "Voters who got a ballot here, but whom the ledger counts elsewhere or not at all: {voters}. Report the true \
         figures. The ledger will flag the difference, so tell the commission.",
        voters
    )
}

/// The ballots that a unit has handed out.
pub(crate) struct HandedOut {
    /// How many ballots are known to have been handed out, by constituency.
    known: BTreeMap<u32, u32>,
    /// The number of voters from other stations whom the unit's other machines admitted. Their constituencies are not
    /// known here.
    unknown: u32,
}

impl HandedOut {
    /// Returns the number of ballots handed out for a constituency, or `None` if this machine does not know the exact
    /// number.
    pub(crate) fn exactly(&self, constituency: u32) -> Option<u32> {
        (self.unknown == 0).then(|| self.at_most(constituency))
    }

    /// Returns an upper bound on the number of ballots handed out for a constituency.
    pub(crate) fn at_most(&self, constituency: u32) -> u32 {
        self.known.get(&constituency).copied().unwrap_or(0).saturating_add(self.unknown)
    }
}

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

    fn compare_with_scanner(&self, constituency: u32, figures: &Figures) -> Option<BallotRemark> {
        let machine = self.context.scanned_counts(constituency)?;
        let positions = self.context.definition().constituency(constituency)?.positions();
        let figure = |place| figures.get(&Field { constituency, place }).copied().map_or(0, u64::from);
        let hand: Vec<u64> = (0..).take(positions).map(figure).collect();
        let counted = hand.iter().sum();
        let scanned = machine.iter().sum();
        if counted != scanned {
            return Some(BallotRemark::ScannerDiffers { constituency, counted, scanned });
        }
        let ballots = ballots_counted_differently(&machine, &hand);
        (ballots > 0).then_some(BallotRemark::VotesDiffer { constituency, ballots })
    }

    /// Checks a protocol's figures. A missing figure counts as 0.
    pub(crate) fn ballot_remarks(&self, sheet: &Sheet<'_>, figures: &Figures) -> Vec<BallotRemark> {
        let count = |constituency: u32| -> u64 {
            let votes = figures.range(Field { constituency, place: 0 }..=Field { constituency, place: u32::MAX });
            votes.map(|(_, votes)| u64::from(*votes)).sum()
        };
        let mut remarks = Vec::new();
        let is_remote_line = |line| line_quantity(line) == Some(LineQuantity::CountedOther);
        if let Some((place, _)) = (0..).zip(&sheet.form.lines).find(|(_, line)| is_remote_line(*line)) {
            let field = Field { constituency: 0, place };
            let counted: u64 = sheet.others.iter().map(|other| count(other.number)).sum();
            let stated = figures.get(&field).copied().filter(|stated| u64::from(*stated) != counted);
            remarks.extend(stated.map(|stated| BallotRemark::LineDiffers { field, stated, counted }));
        }
        let issued = self.handed_out();
        for constituency in sheet.own.iter().chain(&sheet.others).map(|one| one.number) {
            let counted = count(constituency);
            if let Some(issued) = &issued {
                let handed_out = issued.at_most(constituency);
                if counted > u64::from(handed_out) {
                    remarks.push(BallotRemark::AboveHandedOut { constituency, counted, handed_out });
                } else if counted < u64::from(handed_out) && issued.exactly(constituency).is_some() {
                    remarks.push(BallotRemark::BelowHandedOut { constituency, counted, handed_out });
                }
            }
            remarks.extend(self.compare_with_scanner(constituency, figures));
        }
        let voters = self.context.day().conflicts.len();
        let own = sheet.own.filter(|_| voters > 0);
        remarks.extend(own.map(|own| BallotRemark::UncountedVoters { constituency: own.number, voters }));
        remarks
    }
}
