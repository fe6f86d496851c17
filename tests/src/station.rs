//! Casts a test's ballots at the demo's stations, and closes them.

use crate::world::{POSITIONS, Voter, World, constituency_of, unit};
use ed25519_dalek::SigningKey;
use tamga_author::counting::{Opening, ShareRecipients};
use tamga_ledger::entry::{Entry, Payload};
use tamga_ledger::ids::Nonce;
use tamga_ledger::kinds::{Content, Protocol};
use tamga_ledger::submission::Submission;
use tamga_simulations::definition::form;
pub use tamga_simulations::world::Desk;
use tamga_simulations::world::StationStaff;

/// The records that a station submits after its last voter, in order.
#[derive(Debug)]
pub struct ClosingRecords {
    /// The scanner's last batch.
    pub batch: Submission,
    /// The unit's closing phase report.
    pub report: Submission,
    /// The protocol of the machine count.
    pub machine: Submission,
    /// The protocol of the hand count.
    pub hand: Submission,
    /// The counts and blinding factors of the hand protocol's hidden cells.
    pub hidden: Vec<Opening>,
    /// The record that reveals the scanner's count for the station's constituency, if that count may be shown.
    pub opening: Option<Submission>,
}

impl World {
    /// Casts an admitted voter's ballot. The choice is derived from the voter's number.
    pub(crate) fn cast(&self, station: u32, voter: Voter) {
        let choice = voter.number as usize % POSITIONS;
        self.desk(station).cast_for(constituency_of(voter.home), POSITIONS, choice, voter.home == station);
    }

    /// Closes a station and counts its ballots.
    ///
    /// # Panics
    /// If it is closed twice.
    #[must_use]
    pub fn close(&self, station: u32) -> ClosingRecords {
        let staff = StationStaff {
            builder: &self.record_builder,
            trust: &self.trust,
            definition: &self.definition,
            form: &form(),
            keys: &self.keys,
            desk: self.desk(station),
            list_total: self.list_total(station),
            miscounts: None,
        };
        let batch = staff.batch(true).unwrap();
        let report = staff.closing(Nonce([9; 16])).unwrap();
        let machine = staff.machine_protocol().unwrap();
        let (hand, hidden) = staff.count_by_hand().unwrap();
        ClosingRecords { batch, report, machine, hand, hidden, opening: staff.own_opening().unwrap() }
    }

    /// Builds the proofs of a station's `hidden` cells. There are none if the list is empty.
    ///
    /// # Panics
    /// If a cell cannot be proven.
    #[must_use]
    pub fn prove(&self, station: u32, hidden: &[Opening], holders: &ShareRecipients) -> Vec<Submission> {
        let members = self.keys.members(station);
        self.record_builder.cell_proofs(&members.iter().collect::<Vec<_>>(), unit(station), holders, hidden).unwrap()
    }

    /// Builds a correction of the protocol in `entry`. It has the same figures, and gives reason code 1 as its
    /// explanation.
    ///
    /// # Panics
    /// If the entry is not a protocol.
    #[must_use]
    pub fn corrected(&self, station: u32, entry: &[u8]) -> Submission {
        let entry = Entry::from_bytes(entry).unwrap();
        let Payload::Full(signed) = &entry.payload else { panic!("a stub is no protocol") };
        let mut protocol = Content::decode_as::<Protocol>(&signed.parse().unwrap()).unwrap();
        protocol.explanation = 1;
        let members = self.keys.members(station);
        let members: Vec<&SigningKey> = members.iter().collect();
        self.record_builder.protocol(&members, unit(station), &form(), &protocol, Some(entry.record_id())).unwrap()
    }
}
