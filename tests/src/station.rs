//! Casts a test's ballots at the demo's stations, and closes them under rules versions 1 to 3.

use crate::world::{CELL_PAPERS_MIN, CONSTITUENCIES, POSITIONS, Voter, World, constituency_of, unit};
use ed25519_dalek::SigningKey;
use tamga_ledger::entry::{Entry, Payload};
use tamga_ledger::ids::Nonce;
use tamga_ledger::kinds::{Basis, Body as _, Protocol};
use tamga_ledger::submission::Submission;
use tamga_simulations::definition::form;
use tamga_simulations::world::StationStaff;
pub use tamga_simulations::world::{Desk, Sums};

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
    /// The record that reveals the scanner's count for the station's constituency, if that count may be shown.
    pub opening: Option<Submission>,
}

impl World {
    /// Casts an admitted voter's ballot. The choice is derived from the voter's number.
    pub(crate) fn cast(&self, station: u32, voter: Voter) {
        let choice = voter.number as usize % POSITIONS;
        self.desk(station).cast_for(constituency_of(voter.home), POSITIONS, choice, voter.home == station);
    }

    /// Closes a station, and adds the openings (counts and blinding factors) of its hidden cells to `sums`.
    ///
    /// # Panics
    /// If it is closed twice.
    #[must_use]
    pub fn close(&self, station: u32, sums: &Sums) -> ClosingRecords {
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
        ClosingRecords {
            batch: staff.batch(true).unwrap(),
            report: staff.closing(Nonce([9; 16])).unwrap(),
            machine: staff.machine_protocol().unwrap(),
            hand: staff.hand_protocol(sums).unwrap(),
            opening: staff.own_opening().unwrap(),
        }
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
        let mut protocol = Protocol::from_bytes(&signed.parse().unwrap().body).unwrap();
        protocol.explanation = 1;
        let members = self.keys.members(station);
        let members: Vec<&SigningKey> = members.iter().collect();
        self.record_builder.protocol(&members, unit(station), &form(), &protocol, Some(entry.record_id())).unwrap()
    }

    /// Builds one opening record for each nationwide sum of hidden cells. Skips any sum that is not empty but has too
    /// few ballots to be published.
    ///
    /// # Panics
    /// If no station was closed.
    #[must_use]
    pub fn remote_openings(&self, sums: &Sums) -> Vec<Submission> {
        let open = |basis| (1..=CONSTITUENCIES).map(move |number| sums.opening(basis, number).unwrap());
        let openings = Basis::ALL.into_iter().flat_map(open);
        let shown = openings.filter(|opening| !(1..u64::from(CELL_PAPERS_MIN)).contains(&opening.papers()));
        shown.map(|opening| self.record_builder.remote_opening(&self.commission, &opening).unwrap()).collect()
    }
}
