//! A unit's true ballots, its protocol in force, and the differences that the invariants excuse.

use crate::oracle::Paper;
use crate::scenario::{CEILING, Scenario};
use crate::story::{Counts, Edit};
use std::collections::BTreeMap;
use tamga_ledger::ids::RecordId;

/// A unit's ballots for each constituency. A presidential election only uses the first cell.
pub(crate) type Cells = [Counts; 2];

pub(crate) fn size(counts: &Counts) -> u64 {
    counts.iter().sum()
}

/// The figures of a protocol or an audit count.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub(crate) struct Figures {
    pub(crate) cells: Cells,
    pub(crate) signatures: u64,
}

impl Figures {
    /// Returns these figures of `station` after the edits.
    pub(crate) fn edit(mut self, scenario: &Scenario, station: u32, edits: &[Edit]) -> Self {
        let own = scenario.shown_cell(station).unwrap_or(0);
        for edit in edits {
            match *edit {
                Edit::Line(value) => self.signatures = value,
                Edit::LineOfBallots => self.signatures = self.cells.iter().map(size).sum(),
                Edit::Swap(first, second) => self.cells[own].swap(first, second),
                Edit::Set(position, value) => self.cells[own][position] = value,
                Edit::Add { constituency, position, ballots } => {
                    self.cells[constituency as usize - 1][position] += ballots
                }
                Edit::WrongSum | Edit::Hide => {}
            }
        }
        self
    }

    pub(crate) const fn paper(&self, cell: usize) -> Paper {
        Paper { ballots: self.cells[cell], signatures: self.signatures }
    }
}

/// The signers of a protocol.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Author {
    /// A majority of the station's appointed members, honest or not.
    Station,
    /// Two honest organisations.
    Transcribers,
    /// A minority of the members, or someone outside the station.
    Impostor,
}

/// The hand protocol in force.
#[derive(Debug, Clone, Copy)]
pub(crate) struct FiledProtocol {
    pub(crate) id: RecordId,
    pub(crate) figures: Figures,
    pub(crate) author: Author,
    /// Whether the protocol shows the counts of its own cell.
    pub(crate) is_shown: bool,
    /// The number from which its blinding factors are derived.
    pub(super) salt: u64,
}

#[derive(Debug, Clone, Default)]
pub(crate) struct UnitTruth {
    pub(super) scanned: Cells,
    pub(super) unscanned: Cells,
    /// The voters who received a ballot, for each constituency.
    pub(super) voters: [u64; 2],
    /// How many of those voters are on another station's roll.
    pub(super) visitors: u64,
    /// The voters whom the ledger admitted, for each constituency, including any who never came.
    pub(crate) admitted: [u64; 2],
    /// The ballots that were handed out according to the ledger.
    pub(crate) served_on_ledger: u64,
    pub(super) identifications: Vec<RecordId>,
    /// Whether the unit is a mobile box that stays at the station.
    pub(super) is_unused: bool,
    /// Whether a dishonest station has declared the unit unused.
    pub(super) is_disowned: bool,
    pub(super) has_sent_closing: bool,
    pub(crate) has_shown_scanner: bool,
    pub(crate) filed: Option<FiledProtocol>,
    /// The counts behind each commitment of the unit's protocols, and who chose them.
    pub(super) committed: BTreeMap<[u8; 32], (Counts, Author)>,
}

impl UnitTruth {
    pub(crate) fn figures(&self) -> Figures {
        let cell =
            |cell: usize| std::array::from_fn(|position| self.scanned[cell][position] + self.unscanned[cell][position]);
        Figures { cells: [cell(0), cell(1)], signatures: self.voters.iter().sum() }
    }

    pub(crate) fn has_true_protocol(&self) -> bool {
        self.filed.is_some_and(|filed| filed.figures == self.figures())
    }

    pub(crate) const fn scanned(&self, cell: usize) -> Counts {
        self.scanned[cell]
    }

    /// Returns the paper that the ledger may rely on. It is the true paper, except where the station misreports how its
    /// voters voted, or has admitted people who never came. Neither excuses more ballots than voters.
    pub(crate) fn excused_paper(&self, cell: usize, has_ceiling: bool) -> Paper {
        let truth = self.figures().paper(cell);
        let Some(filed) = self.filed.filter(|filed| filed.author == Author::Station) else {
            return if self.is_disowned && self.filed.is_none() { Paper::default() } else { truth };
        };
        let is_plausible = !has_ceiling || self.admitted.iter().sum::<u64>() <= CEILING;
        let voters = self.voters[cell].max(if is_plausible { self.admitted[cell] } else { 0 });
        let mut ballots = filed.figures.cells[cell];
        for position in 0..5 {
            let stuffed = ballots[position].saturating_sub(truth.ballots[position]);
            ballots[position] -= stuffed.min(size(&ballots).saturating_sub(voters));
        }
        // The signatures may only be wrong if both the protocol and the admissions are wrong in the same direction.
        let stated = filed.figures.signatures;
        let signatures = truth.signatures.clamp(stated.min(self.served_on_ledger), stated.max(self.served_on_ledger));
        Paper { ballots, signatures }
    }

    /// Returns whether the station left out voters together with their ballots. No paper audit draws such ballots.
    pub(crate) fn omits_voters(&self, cell: usize) -> bool {
        let stated = size(&self.excused_paper(cell, false).ballots);
        stated < size(&self.figures().cells[cell]) && self.admitted[cell] < self.voters[cell]
    }
}
