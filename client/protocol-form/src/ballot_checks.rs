//! Compares the counted ballots of each constituency with what the station or the ledger knows independently.
//!
//! A form's control relations only cover the unit's own constituency, and the votes for other constituencies are never
//! published. These checks are therefore the only chance to catch a mistake in them.

use std::collections::BTreeMap;
use tamga_author::counting::CountsByConstituency;
use tamga_author::paper_protocol::{Field, Figures, LineQuantity, Sheet, line_quantity};
use tamga_ledger::definition::Visitors;
use tamga_ledger::kinds::Constituency;
use tamga_ledger::record::UnitId;
use tamga_ledger::state::State;
use tamga_ledger::tally::ballots_counted_differently;
use tamga_words::{Language, say};

/// A discrepancy between the hand count and one of three other figures: a line of the protocol form, the number of
/// ballots handed out, or the scanner's count.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
#[allow(missing_docs, reason = "each variant describes its fields")]
pub enum BallotRemark {
    /// The form line for other constituencies' ballots does not equal the sum of the votes entered for those
    /// constituencies. The protocol contradicts itself, so it cannot be signed.
    LineDiffers { field: Field, stated: u32, counted: u64 },
    /// More ballots were counted than were handed out. The count may still be correct, so members can sign the protocol
    /// once they have confirmed the count.
    AboveHandedOut { constituency: u32, counted: u64, handed_out: u32 },
    /// Fewer ballots were counted than handed out, for example because a voter took one home.
    BelowHandedOut { constituency: u32, counted: u64, handed_out: u32 },
    /// The piles of other constituencies have fewer ballots than the ledger has voters from there.
    BelowVisitors { counted: u64, visitors: u64 },
    /// The scanner and the hand count disagree on the number of ballots.
    ScannerDiffers { constituency: u32, counted: u64, scanned: u64 },
    /// The scanner and the hand count have equally many ballots, but divide them differently.
    VotesDiffer { constituency: u32, ballots: u64 },
    /// Ballots were handed out here to voters whom the ledger counts elsewhere or not at all.
    UncountedVoters { constituency: u32, voters: usize },
}

impl BallotRemark {
    /// Returns the protocol fields that the members should recheck because of this problem.
    pub fn fields(&self, sheet: &Sheet<'_>) -> Vec<Field> {
        let is_involved = |one: &Field| match *self {
            Self::LineDiffers { field, .. } => {
                *one == field || sheet.others.iter().any(|other| other.number == one.constituency)
            }
            _ => one.constituency == self.constituency(),
        };
        sheet.fields().into_iter().filter(is_involved).collect()
    }

    /// Describes the discrepancy to the members.
    pub fn text(&self, language: Language) -> String {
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
            Self::BelowVisitors { counted, visitors } => say!(
                language,
                "Ballots of other constituencies: {counted}; voters from there, according to the ledger: {visitors}.",
                counted,
                visitors
            ),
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
    pub const fn constituency(&self) -> u32 {
        match *self {
            Self::LineDiffers { .. } | Self::BelowVisitors { .. } => 0,
            Self::AboveHandedOut { constituency, .. }
            | Self::BelowHandedOut { constituency, .. }
            | Self::ScannerDiffers { constituency, .. }
            | Self::VotesDiffer { constituency, .. }
            | Self::UncountedVoters { constituency, .. } => constituency,
        }
    }
}

/// Explains why truthful figures will be flagged at a unit that has a conflict.
pub fn describe_uncounted_voters(voters: usize, language: Language) -> String {
    say!(
        language,
        "Voters who got a ballot here, but whom the ledger counts elsewhere or not at all: {voters}. Report the true \
         figures. The ledger will flag the difference, so tell the commission.",
        voters
    )
}

/// The ballots that a unit has handed out.
pub struct HandedOut {
    /// How many ballots are known to have been handed out, by constituency.
    pub known: BTreeMap<u32, u32>,
    /// The number of voters from other stations whom the unit's other machines admitted. Their constituencies are not
    /// known here.
    pub unknown: u32,
}

impl HandedOut {
    /// Returns the number of ballots handed out for a constituency, or `None` if this machine does not know the exact
    /// number.
    pub(crate) fn exactly(&self, constituency: u32) -> Option<u32> {
        (self.unknown == 0).then(|| self.at_most(constituency))
    }

    /// Returns an upper bound on the number of ballots handed out for a constituency.
    pub fn at_most(&self, constituency: u32) -> u32 {
        self.known.get(&constituency).copied().unwrap_or(0).saturating_add(self.unknown)
    }
}

/// The facts about a unit's ballots that do not come from its hand count.
#[derive(Default)]
pub struct KnownBallots {
    handed_out: Option<HandedOut>,
    /// The number of ballots that the scanner has counted, by constituency.
    scanned: BTreeMap<u32, u64>,
    scanner_votes: CountsByConstituency,
    /// The least number of ballots that were handed out for other constituencies, if `handed_out` is unknown.
    visitors: u64,
    uncounted_voters: usize,
}

impl KnownBallots {
    /// Collects what a station's desk knows. `uncounted_voters` got a ballot, but the ledger does not count them here.
    #[must_use]
    pub fn from_desk(
        handed_out: Option<HandedOut>,
        scanner_votes: CountsByConstituency,
        uncounted_voters: usize,
    ) -> Self {
        let scanned = scanner_votes.iter().map(|(number, votes)| (*number, votes.iter().sum())).collect();
        Self { handed_out, scanned, scanner_votes, visitors: 0, uncounted_voters }
    }

    /// Collects what the ledger shows about a unit.
    #[must_use]
    pub fn from_ledger(state: &State, id: UnitId) -> Self {
        let Some(unit) = state.unit(id) else { return Self::default() };
        let definition = state.definition();
        let cells = definition.constituencies().iter().zip(&unit.cells).filter(|_| unit.last_batch > 0);
        let own_votes = unit.own_opening.clone().map(|votes| (definition.shown_constituency(id.station), votes));
        // Otherwise a visitor may have received the station's own ballot.
        let are_remote = definition.constituencies().len() > 1 && definition.choices().visitors != Visitors::Everybody;
        let visitors = u64::from(unit.identified_remote).saturating_sub(unit.voided.len() as u64);
        Self {
            scanned: cells.map(|(ballot, cell)| (ballot.number, u64::from(cell.papers))).collect(),
            scanner_votes: own_votes.into_iter().collect(),
            visitors: if are_remote { visitors } else { 0 },
            ..Self::default()
        }
    }

    /// Returns whether the scanner has counted any ballot of this constituency.
    #[must_use]
    pub fn has_scanned(&self, constituency: u32) -> bool {
        self.scanned.get(&constituency).is_some_and(|ballots| *ballots > 0)
    }

    /// Returns the number of ballots handed out for a constituency, if it is known exactly.
    pub fn handed_out(&self, constituency: u32) -> Option<u32> {
        self.handed_out.as_ref()?.exactly(constituency)
    }

    fn compare_with_scanner(&self, constituency: u32, hand: &[u64]) -> Option<BallotRemark> {
        let counted = hand.iter().sum();
        let scanned = *self.scanned.get(&constituency)?;
        if counted != scanned {
            return Some(BallotRemark::ScannerDiffers { constituency, counted, scanned });
        }
        let ballots = ballots_counted_differently(self.scanner_votes.get(&constituency)?, hand);
        (ballots > 0).then_some(BallotRemark::VotesDiffer { constituency, ballots })
    }

    /// Checks a protocol's figures. A missing figure counts as 0.
    pub(crate) fn compare(&self, sheet: &Sheet<'_>, figures: &Figures) -> Vec<BallotRemark> {
        let votes = |ballot: &Constituency| -> Vec<u64> {
            let figure =
                |place| figures.get(&Field { constituency: ballot.number, place }).copied().map_or(0, u64::from);
            (0..).take(ballot.positions()).map(figure).collect()
        };
        let mut remarks = Vec::new();
        let counted: u64 = sheet.others.iter().copied().flat_map(votes).sum();
        let is_remote_line = |line| line_quantity(line) == Some(LineQuantity::CountedOther);
        if let Some((place, _)) = (0..).zip(&sheet.form.lines).find(|(_, line)| is_remote_line(*line)) {
            let field = Field { constituency: 0, place };
            let stated = figures.get(&field).copied().filter(|stated| u64::from(*stated) != counted);
            remarks.extend(stated.map(|stated| BallotRemark::LineDiffers { field, stated, counted }));
        }
        if counted < self.visitors {
            remarks.push(BallotRemark::BelowVisitors { counted, visitors: self.visitors });
        }
        for ballot in sheet.own.iter().chain(&sheet.others).copied() {
            let constituency = ballot.number;
            let hand = votes(ballot);
            let counted: u64 = hand.iter().sum();
            if let Some(issued) = &self.handed_out {
                let handed_out = issued.at_most(constituency);
                if counted > u64::from(handed_out) {
                    remarks.push(BallotRemark::AboveHandedOut { constituency, counted, handed_out });
                } else if counted < u64::from(handed_out) && issued.exactly(constituency).is_some() {
                    remarks.push(BallotRemark::BelowHandedOut { constituency, counted, handed_out });
                }
            }
            remarks.extend(self.compare_with_scanner(constituency, &hand));
        }
        let voters = self.uncounted_voters;
        let own = sheet.own.filter(|_| voters > 0);
        remarks.extend(own.map(|own| BallotRemark::UncountedVoters { constituency: own.number, voters }));
        remarks
    }
}
