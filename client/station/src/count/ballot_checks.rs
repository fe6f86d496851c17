//! Compares the counted ballots of each constituency with what the station knows independently.
//!
//! A form's control relations only cover the unit's own constituency, and the votes for other constituencies are never
//! published. These checks are therefore the only chance to catch a mistake in them.

use super::Sheet;
use super::known_lines::{LineQuantity, line_quantity};
use crate::desk::Desk;
use crate::storage::{Field, Figures};
use std::collections::BTreeMap;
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
}

impl BallotRemark {
    /// Whether the protocol cannot be signed until the figures are corrected.
    pub(crate) const fn is_blocking(&self) -> bool {
        matches!(self, Self::LineDiffers { .. })
    }

    /// Whether members must confirm the figures before signing, because the ledger would flag the protocol.
    pub(crate) const fn needs_confirmation(&self) -> bool {
        matches!(self, Self::AboveHandedOut { .. } | Self::ScannerDiffers { .. })
    }

    /// Returns the protocol fields that the members should recheck because of this problem.
    pub(crate) fn fields(&self, sheet: &Sheet<'_>) -> Vec<Field> {
        let is_involved = |one: &Field| match *self {
            Self::LineDiffers { field, .. } => {
                *one == field || sheet.others.iter().any(|other| other.number == one.constituency)
            }
            Self::AboveHandedOut { constituency, .. }
            | Self::BelowHandedOut { constituency, .. }
            | Self::ScannerDiffers { constituency, .. } => one.constituency == constituency,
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
        }
    }

    /// Returns the constituency that this discrepancy concerns, or 0 if it concerns a line of the form.
    pub(crate) const fn constituency(&self) -> u32 {
        match *self {
            Self::LineDiffers { .. } => 0,
            Self::AboveHandedOut { constituency, .. }
            | Self::BelowHandedOut { constituency, .. }
            | Self::ScannerDiffers { constituency, .. } => constituency,
        }
    }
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

impl Desk {
    /// Returns the number of ballots handed out in this unit, or `None` if election day has not started on this
    /// machine.
    pub(crate) fn handed_out(&self) -> Option<HandedOut> {
        let day = Some(self.day()).filter(|day| day.has_begun())?;
        let [own, other] = day.admitted();
        let [own_here, other_here] = day.admitted_here();
        let home = self.definition().shown_constituency(self.unit().station);
        let mut known = BTreeMap::from([(home, own.saturating_sub(own_here))]);
        for visit in day.visits_with_ballot() {
            let ballots = known.entry(visit.constituency).or_default();
            *ballots = ballots.saturating_add(1);
        }
        Some(HandedOut { known, unknown: other.saturating_sub(other_here) })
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
        let scanner = Some(self.scanner_count()).filter(|scanner| scanner.is_signed()).and_then(|one| one.counts);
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
            let scanned = scanner.as_ref().map(|counts| counts.get(&constituency).into_iter().flatten().sum::<u64>());
            if let Some(scanned) = scanned.filter(|scanned| *scanned != counted) {
                remarks.push(BallotRemark::ScannerDiffers { constituency, counted, scanned });
            }
        }
        remarks
    }
}
