//! Notes about stations that no verdict flags: unusual figures, unexpected keys and withheld scanner counts.

use std::collections::BTreeSet;
use std::sync::Arc;

use serde::{Deserialize, Serialize};
use tamga_labels::assessment::open_notes;
use tamga_ledger::irregularities::{KeyIrregularity, UnitNote, key_notes};
use tamga_ledger::kinds::{Basis, Kind};
use tamga_ledger::record::UnitId;
use tamga_ledger::state::{Changes, State};

use super::changed_rows::update_rows;

/// The content of a note. `leaf` is the record that it is about.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(tag = "note", rename_all = "kebab-case")]
pub(crate) enum Note {
    CountsHidden {
        ballots: u64,
    },
    LineImplausible {
        line: u64,
        voters: u64,
        ballots: u64,
    },
    AboveCeiling {
        voters: u64,
        ceiling: u64,
    },
    EarlierCopyDiffers {
        leaf: u64,
    },
    SurplusBallots {
        ballots: u64,
        voters: u64,
    },
    SurplusKeys {
        leaf: u64,
    },
    ReplacedKeys {
        leaf: u64,
    },
    ImposedKeys {
        leaf: u64,
    },
    /// The scanner's counts would reveal a few ballots if they were subtracted from the hand count.
    ScannerWithheld,
    /// Only a usable hand protocol can show whether the scanner's counts are safe to publish.
    ScannerWaiting,
    LateAdmissions {
        voters: u64,
        double_votes: u64,
        confirmed: bool,
    },
}

/// A note about a station, or about one of its units.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub(crate) struct StationNote {
    pub(crate) station: u32,
    /// The unit's number, or `None` for a note about the station's keys.
    pub(crate) unit: Option<u32>,
    #[serde(flatten)]
    pub(crate) note: Note,
}

/// The notes about all stations. Both lists are sorted by station.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct Notes {
    units: Vec<StationNote>,
    keys: Arc<Vec<StationNote>>,
    /// The number of keys and of unit setups. `keys` is only recomputed when this changes, because that reads every
    /// key.
    key_inputs: u64,
}

impl Notes {
    /// Computes the notes for `state`. `changes` must be those since `previous`.
    pub(super) fn compute(state: &State, changes: &Changes, previous: &Self) -> Self {
        let setups = state.counts().by_kind.get(&Kind::UnitSetup).map_or(0, |counts| counts.iter().sum());
        let key_inputs = state.key_count() as u64 + setups;
        let is_current = key_inputs == previous.key_inputs;
        let keys = if is_current { Arc::clone(&previous.keys) } else { Arc::new(describe_keys(state)) };
        let units =
            update_rows(state, changes, &previous.units, |note| note.station, |unit| describe_unit(state, unit));
        Self { units, keys, key_inputs }
    }

    /// Returns the notes about units, and then those about keys.
    pub(crate) fn all(&self) -> impl Iterator<Item = &StationNote> {
        self.units.iter().chain(self.keys.iter())
    }

    /// Returns one station's notes, in the order of [`all`](Self::all).
    pub(crate) fn for_station(&self, station: u32) -> impl Iterator<Item = &StationNote> {
        [&self.units, &*self.keys].into_iter().flat_map(move |notes| {
            let start = notes.partition_point(|one| one.station < station);
            notes.iter().skip(start).take_while(move |one| one.station == station)
        })
    }

    /// Returns one unit's notes.
    pub(crate) fn for_unit(&self, unit: UnitId) -> impl Iterator<Item = Note> {
        self.for_station(unit.station).filter(move |one| one.unit == Some(unit.unit)).map(|one| one.note)
    }
}

fn describe_unit(state: &State, unit: UnitId) -> impl Iterator<Item = StationNote> {
    let notes = open_notes(state, unit).into_iter().map(|note| match note {
        UnitNote::CountsHidden { ballots } => Note::CountsHidden { ballots },
        UnitNote::LineImplausible { line, voters, ballots } => Note::LineImplausible { line, voters, ballots },
        UnitNote::AboveCeiling { voters, ceiling } => Note::AboveCeiling { voters, ceiling },
        UnitNote::SurplusBallots { ballots, voters } => Note::SurplusBallots { ballots, voters },
        UnitNote::EarlierCopyDiffers { leaf } => Note::EarlierCopyDiffers { leaf },
        UnitNote::LateAdmissions { voters, double_votes, confirmed } => {
            Note::LateAdmissions { voters, double_votes, confirmed }
        }
    });
    let notes = notes.chain(describe_scanner(state, unit));
    notes.map(move |note| StationNote { station: unit.station, unit: Some(unit.unit), note })
}

fn describe_scanner(state: &State, id: UnitId) -> Option<Note> {
    let (scanned, _) = state.own_cell_to_open(id).ok()?;
    let unit = state.unit(id)?;
    let is_shown = unit.protocol(Basis::Machine).is_some_and(|protocol| !protocol.counts.is_empty());
    let is_counted = unit.protocol(Basis::Hand).is_some_and(|protocol| !protocol.blocked);
    let note = if is_counted { Note::ScannerWithheld } else { Note::ScannerWaiting };
    (!is_shown && state.withholds_scanner_counts(id, scanned)).then_some(note)
}

/// Returns one note for each record that gave a station unexpected keys.
fn describe_keys(state: &State) -> Vec<StationNote> {
    let notes = key_notes(state).into_iter().map(|key| {
        let leaf = key.leaf;
        let note = match key.irregularity {
            KeyIrregularity::Surplus => Note::SurplusKeys { leaf },
            KeyIrregularity::Replacement => Note::ReplacedKeys { leaf },
            KeyIrregularity::Imposed => Note::ImposedKeys { leaf },
        };
        StationNote { station: key.station, unit: None, note }
    });
    notes.collect::<BTreeSet<_>>().into_iter().collect()
}
