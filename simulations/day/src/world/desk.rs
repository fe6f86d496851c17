//! One unit of a station: its identification device, its ballot scanner and its ballot boxes.

use crate::error::RunResult;
use crate::keys::AuthorKeys;
use ed25519_dalek::SigningKey;
use std::sync::{Mutex, MutexGuard, PoisonError};
use tamga_author::counting::{BatchBuilder, CountingError, CountsByConstituency};
use tamga_ledger::definition::Definition;
use tamga_ledger::ids::RecordId;
use tamga_ledger::kinds::{BallotBatch, Counters, Protocol, Station, StationKind, TotalOpening};
use tamga_ledger::record::UnitId;

/// A simulated polling room or mobile box.
#[derive(Debug)]
pub struct Desk {
    /// The station, and the unit's number in it.
    pub unit: UnitId,
    /// The constituency whose counts the station shows, if any.
    pub home: Option<u32>,
    /// Whether the station is abroad, and so closes last.
    pub abroad: bool,
    /// The identification device. It serves one voter at a time, so its records reach the ledger in order.
    pub device: tokio::sync::Mutex<Device>,
    has_scanner: bool,
    boxes: Mutex<Boxes>,
}

/// A station's identification device.
#[derive(Debug)]
pub struct Device {
    /// The device's signing key.
    pub key: SigningKey,
    /// The number of identifications so far, including rejected ones.
    pub counter: u64,
}

/// A station's ballots and counters.
#[derive(Debug)]
pub(super) struct Boxes {
    pub(super) builder: BatchBuilder,
    /// The ballots scanned since the scanner's last batch.
    pub(super) pending: CountsByConstituency,
    /// The vote counts summed over all of the scanner's batches. At a station without a scanner, these are the counts
    /// in the ballot box.
    pub(super) counted: CountsByConstituency,
    /// The ballots as the voters marked them. Only the paper audit sees these.
    pub(super) paper: CountsByConstituency,
    pub(super) counters: Counters,
    /// The protocol of a scanner that sends its own records. It is built at closing, and waits for the embargo's end.
    pub(super) machine_protocol: Option<Protocol>,
    /// The opening of scanner counts that the members entered at closing. It also waits for the embargo's end.
    pub(super) scanner_opening: Option<TotalOpening>,
    /// The id and the body of the signed hand protocol.
    pub(super) hand_protocol: Option<(RecordId, Protocol)>,
}

impl Boxes {
    /// Adds the ballots that were scanned since the last batch to the counted ones.
    pub(super) fn count_pending(&mut self) {
        for (constituency, counts) in std::mem::take(&mut self.pending) {
            let row = self.counted.entry(constituency).or_insert_with(|| vec![0; counts.len()]);
            crate::population::add(row, &counts);
        }
    }
}

/// A marked ballot.
#[derive(Debug, Clone, Copy)]
pub(super) struct Ballot {
    pub(super) constituency: u32,
    pub(super) positions: usize,
    pub(super) choice: usize,
    /// The ballot position for which the station counts this ballot. It equals `choice` unless the station cheats.
    pub(super) counted_as: usize,
    pub(super) own: bool,
    pub(super) spoiled_before: bool,
}

impl Desk {
    /// Creates the desk in this station's polling room.
    pub fn new(keys: &AuthorKeys, station: &Station, definition: &Definition) -> Result<Self, CountingError> {
        Self::with_unit(keys, station, 1, definition)
    }

    pub(super) fn with_unit(
        keys: &AuthorKeys,
        station: &Station,
        unit: u32,
        definition: &Definition,
    ) -> Result<Self, CountingError> {
        let unit = UnitId { station: station.number, unit };
        let boxes = Boxes {
            builder: BatchBuilder::new(keys.seed_in(unit), definition)?,
            pending: CountsByConstituency::new(),
            counted: CountsByConstituency::new(),
            paper: CountsByConstituency::new(),
            counters: Counters::default(),
            machine_protocol: None,
            scanner_opening: None,
            hand_protocol: None,
        };
        Ok(Self {
            unit,
            home: Some(definition.shown_constituency(unit.station)).filter(|home| *home != 0),
            has_scanner: definition.has_scanner(unit),
            abroad: station.station_kind == StationKind::Abroad,
            device: tokio::sync::Mutex::new(Device { key: keys.device_in(unit), counter: 0 }),
            boxes: Mutex::new(boxes),
        })
    }

    /// Returns whether the station has a ballot scanner. Without one, it only counts by hand.
    #[must_use]
    pub const fn has_scanner(&self) -> bool {
        self.has_scanner
    }

    pub(super) fn boxes(&self) -> MutexGuard<'_, Boxes> {
        self.boxes.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Casts a ballot that is counted as it was marked. `own` says whether the voter is on this station's roll.
    pub fn cast_for(&self, constituency: u32, positions: usize, choice: usize, own: bool) {
        self.cast(&Ballot { constituency, positions, choice, counted_as: choice, own, spoiled_before: false });
    }

    pub(super) fn cast(&self, ballot: &Ballot) {
        let mut boxes = self.boxes();
        let add_to = |counts: &mut CountsByConstituency, position: usize| {
            let row = counts.entry(ballot.constituency).or_insert_with(|| vec![0; ballot.positions]);
            if let Some(count) = row.get_mut(position) {
                *count += 1;
            }
        };
        add_to(&mut boxes.paper, ballot.choice);
        add_to(if self.has_scanner { &mut boxes.pending } else { &mut boxes.counted }, ballot.counted_as);
        let printed = 1 + u32::from(ballot.spoiled_before);
        let spoiled = u32::from(ballot.spoiled_before);
        let counters = &mut boxes.counters;
        if ballot.own {
            counters.identified_local += 1;
            counters.printed_own += printed;
        } else {
            counters.identified_remote += 1;
            counters.printed_other += printed;
        }
        counters.slips += 1;
        counters.signatures += 1;
        counters.spoiled += spoiled;
        counters.scanned += u32::from(self.has_scanner);
    }

    /// Builds the scanner's next ballot batch, which commits to the ballots scanned since the previous batch.
    pub fn batch(&self, last: bool) -> RunResult<BallotBatch> {
        let mut boxes = self.boxes();
        let batch = {
            let Boxes { builder, pending, .. } = &mut *boxes;
            builder.batch(pending, last)?
        };
        boxes.count_pending();
        Ok(batch)
    }

    /// Returns the number of voters that this station has admitted.
    #[must_use]
    pub fn admitted(&self) -> u64 {
        let counters = self.boxes().counters;
        u64::from(counters.identified_local) + u64::from(counters.identified_remote)
    }
}
