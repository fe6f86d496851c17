//! A unit's true ballots, and the accounts of them that the ledger has accepted.

use crate::oracle::Paper;
use crate::scenario::Scenario;
use crate::story::{Counts, Edit, add, size};
use std::collections::BTreeMap;
use tamga_ledger::ids::RecordId;

/// A unit's ballots for each constituency. A presidential election only uses the first cell.
pub(crate) type Cells = [Counts; 2];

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
        let remote = || (0..2).filter(|cell| Some(*cell) != scenario.shown_cell(station));
        for edit in edits {
            match *edit {
                Edit::Line(value) => self.signatures = value,
                Edit::LineOfBallots => self.signatures = self.cells.iter().map(size).sum(),
                Edit::Swap(first, second) => self.cells[own].swap(first, second),
                Edit::Set(position, value) => self.cells[own][position] = value,
                Edit::Add { constituency, position, ballots } => {
                    self.cells[constituency as usize - 1][position] += ballots
                }
                Edit::SwapRemote(first, second) => remote().for_each(|cell| self.cells[cell].swap(first, second)),
                Edit::BlankRemote => remote().for_each(|cell| self.cells[cell] = Counts::default()),
                Edit::WrongSum | Edit::Hide | Edit::IgnoreOrder | Edit::NewSeed => {}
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
    /// An impostor who has taken seats that the first round left vacant. Only the assessment can tell.
    Usurper,
    /// One organisation that poses as two transcribers.
    LoneTranscriber,
}

impl Author {
    pub(crate) const fn is_trusted_by_tally(self) -> bool {
        matches!(self, Self::Station | Self::Transcribers | Self::Usurper)
    }

    pub(crate) const fn is_forger(self) -> bool {
        !matches!(self, Self::Station | Self::Transcribers)
    }

    pub(crate) const fn transcribes(self) -> bool {
        matches!(self, Self::Transcribers | Self::LoneTranscriber)
    }
}

/// A signed hand protocol.
#[derive(Debug, Clone, Copy)]
pub(crate) struct FiledProtocol {
    pub(crate) id: RecordId,
    pub(crate) figures: Figures,
    pub(crate) author: Author,
    /// Whether the protocol shows the counts of its own cell.
    pub(crate) is_shown: bool,
    /// The number from which its blinding factors are derived.
    pub(super) salt: u64,
    pub(super) lines: [u64; 4],
    /// The commitment of each hidden cell that has ballots.
    pub(crate) commitments: [Option<[u8; 32]>; 2],
    /// Orders protocols by the time at which they were signed.
    pub(super) sequence: u64,
    /// The index of the recount order that it obeys.
    pub(crate) order: Option<usize>,
    /// Whether several organisations have cancelled that order.
    pub(crate) is_overturned: bool,
    /// The number of acts that the ledger had accepted before it.
    pub(super) earlier_acts: usize,
}

#[derive(Debug, Clone, Default)]
pub(crate) struct UnitTruth {
    pub(super) scanned: Cells,
    pub(super) unscanned: Cells,
    /// The voters who received a ballot, for each constituency.
    pub(crate) voters: [u64; 2],
    /// How many of those voters are on another station's roll.
    pub(crate) visitors: u64,
    /// The voters whom the ledger admitted, for each constituency, including any who never came.
    pub(crate) admitted: [u64; 2],
    /// The roll numbers of the local voters who were served on paper.
    pub(super) unsent: Vec<u32>,
    /// The identifications that the ledger accepted after the Voting seal.
    pub(crate) admitted_late: u64,
    /// The ballots that were handed out according to the ledger.
    pub(crate) served_on_ledger: u64,
    pub(super) identifications: Vec<RecordId>,
    /// Whether the unit is a mobile box that stays at the station.
    pub(super) is_unused: bool,
    /// Whether a dishonest station has declared the unit unused.
    pub(crate) is_disowned: bool,
    pub(super) has_sent_closing: bool,
    pub(crate) has_shown_scanner: bool,
    /// Whether the members have found that the scanner's withheld counts contradict their protocol.
    pub(crate) has_contrary_scanner: bool,
    pub(crate) has_last_batch: bool,
    pub(crate) has_failed_scanner: bool,
    /// The number of admissions that were voided.
    pub(crate) voided: u64,
    /// For each cell, whether an accepted copy or audit count speaks for its true counts.
    pub(crate) is_witnessed: [bool; 2],
    /// Whether an accepted copy states the true number of voters.
    pub(crate) has_witnessed_voters: bool,
    /// For each cell, the false counts that an audit board has signed.
    pub(crate) false_counts: [Vec<Counts>; 2],
    /// Whether an audit board has stated anything but a match with the true paper.
    pub(crate) has_contrary_audit: bool,
    /// For each cell, whether a complaint about its shares was upheld.
    pub(crate) has_complaint: [bool; 2],
    /// The protocol in force.
    pub(crate) filed: Option<FiledProtocol>,
    /// All accepted protocols, oldest first.
    pub(crate) versions: Vec<FiledProtocol>,
    /// The counts behind each commitment of the unit's protocols, and who chose them.
    pub(crate) committed: BTreeMap<[u8; 32], (Counts, Author)>,
}

impl UnitTruth {
    pub(crate) fn figures(&self) -> Figures {
        let cell = |cell: usize| add(self.scanned[cell], self.unscanned[cell]);
        Figures { cells: [cell(0), cell(1)], signatures: self.voters.iter().sum() }
    }

    pub(crate) fn has_true_protocol(&self) -> bool {
        self.filed.is_some_and(|filed| filed.figures == self.figures())
    }

    pub(crate) const fn scanned(&self, cell: usize) -> Counts {
        self.scanned[cell]
    }
}
