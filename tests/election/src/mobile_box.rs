//! A presidential election whose first station has a mobile box.

use crate::planned::{Plan4, member_kinds, members, protocol_4};
use crate::{
    VOTERS_A_STATION, World, attest, bodies, counted, id, key, registry_key, scanner_key, secret, tag, unit, voter,
};
use ed25519_dalek::SigningKey;
use tamga_ledger::definition::StationLimits;
use tamga_ledger::ids::{Maybe, Nonce};
use tamga_ledger::kinds::*;
use tamga_ledger::kinds::{Code, Connection, IdentificationMethod, VoterMode};
use tamga_ledger::record::{Scope, UnitId};
use tamga_ledger::submission::{Submission, confidential_digest};

pub const BOX: UnitId = UnitId { station: 1, unit: 2 };
/// The ballots of station 1's room, and the same with the box's only ballot.
pub const ROOM: [u64; 5] = [12, 0, 8, 0, 0];
pub const WHOLE_STATION: [u64; 5] = [12, 1, 8, 0, 0];

/// Describes two stations with two members each.
pub fn plan(rules: u32) -> Plan4 {
    let mut plan = Plan4 { single_constituency: true, majority: true, mobile_boxes: vec![1], ..Plan4::new() };
    plan.founding.rules = rules;
    plan.founding.stations.truncate(2);
    plan.extra.station_limits.extend((rules >= 5).then(|| StationLimits::new(0, 2, 1, 0)));
    plan.extra.without_scanner = vec![BOX];
    plan
}

/// Returns the keys that [`World::enrol_box`] gives to the box's own members.
pub fn box_members() -> [SigningKey; 2] {
    [key(901), key(902)]
}

/// Returns the box's opening report.
pub fn opening_report() -> StationPhase {
    bodies::phase(Phase::Open, VOTERS_A_STATION, Counters::default(), id(&box_members()[0]))
}

impl World {
    /// Registers a device and members of its own for the box.
    pub fn enrol_box(&mut self) {
        let scope = Scope::Unit(BOX);
        let mut grants = vec![self.grant(&key(900), HolderClass::Device, scope, &[Kind::Identification])];
        grants.extend(box_members().map(|key| self.grant(&key, HolderClass::Member, scope, &member_kinds())));
        assert!(self.by_organisations(&[1, 2], Scope::Election, &KeyRegistration { grants }).is_accepted());
    }

    /// Has the station's own members take the box to one voter.
    pub(crate) fn visit_one_voter(&mut self) {
        let grants = vec![self.grant(&key(900), HolderClass::Device, Scope::Unit(BOX), &[Kind::Identification])];
        assert!(self.by_organisations(&[1, 2], Scope::Election, &KeyRegistration { grants }).is_accepted());
        assert!(self.report(BOX, Phase::Open, Counters::default()).is_accepted());
        self.serve_one_voter_at_home();
    }

    /// Files the box's protocol, which withholds its only ballot, and the proof of that hidden cell.
    pub(crate) fn count_one_ballot(&mut self) {
        let hidden = [(1, [0, 1, 0, 0, 0])];
        assert!(self.by_members_of(BOX, &protocol_4(1, &[], &hidden)).is_accepted());
        let proven = self.prove(BOX, &hidden);
        let proof = self.sign_proof(BOX, &members(1), &proven);
        assert!(self.submit(&proof).is_accepted());
    }

    /// Closes the room, whose scanner has read the ballots of the whole station.
    pub fn close_with_box_scanned(&mut self) {
        let batch =
            BallotBatch { number: 1, cells: counted::cells(1, 1, [WHOLE_STATION; 2])[..1].to_vec(), last: Code::TRUE };
        assert!(self.record(Scope::Unit(unit(1)), &[&scanner_key(1)], &batch).is_accepted());
        assert!(self.report(unit(1), Phase::Close, self.true_counters(1)).is_accepted());
    }

    /// Admits the last voter on the station's roll at the open box, and closes the box.
    pub fn serve_one_voter_at_home(&mut self) {
        self.serve_at_home(VOTERS_A_STATION - 1..VOTERS_A_STATION);
    }

    /// Admits these voters of the station's roll at the open box, and closes the box.
    pub fn serve_at_home(&mut self, numbers: std::ops::Range<u32>) {
        let device = key(900);
        let all = numbers.len() as u32;
        for (number, counter) in numbers.zip(1_u8..) {
            let tag = tag(voter(1, number));
            let voter = AttestedVoter {
                unit: BOX,
                device: id(&device),
                tag,
                home_station: 1,
                method: IdentificationMethod::Fingerprint.code(),
            };
            let attestation =
                attest(&registry_key(), &self.state.election_id(), &voter, self.time_ms, Nonce([7 + counter; 16]));
            let confidential = secret(b"at home", tag, 1, vec![attestation]);
            let body = Identification {
                mode: VoterMode::Local.code(),
                online: Connection::Online.code(),
                device_counter: counter.into(),
            };
            let mut record = self.draft(Scope::Unit(BOX), &[&device], &body);
            record.confidential = Maybe(Some(confidential_digest(&confidential)));
            assert!(self.submit(&Submission { signed: record.sign(&[&device]).unwrap(), confidential }).is_accepted());
        }
        let counters = Counters { identified_local: all, slips: all, printed_own: all, ..Counters::default() };
        assert!(self.report(BOX, Phase::Close, counters).is_accepted());
    }
}
