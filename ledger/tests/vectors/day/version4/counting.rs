//! Protocols, capacities, cell proofs and complaints about shares.

use super::CELLS;
use super::founding::territorial_key;
use crate::kit::planned::transcribed;
use crate::prelude::*;
use tamga_ledger::hidden::{ProvenRecord, forge};
use tamga_ledger::summary::compute_territorial_table;

impl Day {
    pub fn prove(&mut self, what: &str, station: u32, cells: &[Hidden], due: &Due) -> u64 {
        self.submit_proof(what, station, &self.world.prove(unit(station), cells), due)
    }

    pub fn submit_proof(&mut self, what: &str, station: u32, proven: &ProvenRecord, due: &Due) -> u64 {
        let submission = self.world.sign_proof(unit(station), &members(station), proven);
        self.expect(what, submission, due)
    }

    /// Submits a correction of a station's hand protocol.
    fn correct(&mut self, what: &str, station: u32, body: Protocol, due: &Due) {
        let in_force = self.world.state.unit(unit(station)).unwrap().protocol(Basis::Hand).unwrap().id;
        let [chair, secretary] = members(station);
        let body = Protocol { explanation: 1, ..body };
        let scope = Scope::Unit(unit(station));
        self.altered(
            what,
            scope,
            &[&chair, &secretary],
            &body,
            |record| record.supersedes = Maybe(Some(in_force)),
            due,
        );
    }
}

pub(super) fn run(day: &mut Day) {
    shown_counts(day);
    capacity(day);
    transcription(day);
    invalid_proofs(day);
    bad_share(day);
}

fn shown_counts(day: &mut Day) {
    day.members("a protocol with counts", 1, &protocol_4(1, &[5, 4, 2, 1, 0], &[(2, [0; 5])]), &clean());
    let second = protocol_4(2, &[6, 3, 1, 0, 0], &[(2, [0; 5])]);
    let what = "a rejected protocol with counts is a stub, whatever its code";
    day.record(what, Scope::Unit(unit(2)), &[&member_key(2, 1)], &second, &refused(141));
    day.members("the protocol of a unit without a scanner", 2, &second, &clean());
    day.members("the protocol after a scanner failure", 3, &protocol_4(3, &[7, 2, 1, 0, 0], &[(1, [0; 5])]), &clean());

    let state = &day.world.state;
    let table = compute_territorial_table(state, 1, 1, state.definition().form("test", 1).unwrap(), &state.legal());
    day.record("a territorial table", Scope::Election, &[&territorial_key()], &table, &clean());
    let total = counted::opening(1, [1, 0, 0, 0, 0], &[(4, 1)], Basis::Hand);
    day.organisations("the commission opens a total", &[1], Scope::Constituency(1), &total, &refused(106));
}

fn capacity(day: &mut Day) {
    let moved = [(1, [0, 0, 1, 0, 0]), (2, [0, 0, 5, 0, 0])];
    day.members(
        "a protocol above capacity",
        12,
        &protocol_4(12, &[], &moved),
        &with_details(&[(57, 1), (58, 2), (59, 2)]),
    );
    let raise = legal_act("capacity", Issuer::Central, ActEffect::RaiseCapacity { constituency: 2, ballots: 5 });
    day.organisations("the commission alone raises a capacity", &[1], Scope::Unit(unit(12)), &raise, &refused(280));
    day.organisations("two organisations raise it", &[1, 2], Scope::Unit(unit(12)), &raise, &clean());
    for _ in 0..7 {
        day.correct("a correction", 12, protocol_4(12, &[], &CELLS), &flagged(&[20]));
    }
    day.correct("a ninth protocol", 12, protocol_4(12, &[], &CELLS), &refused(262));
}

fn transcription(day: &mut Day) {
    let scope = Scope::Unit(unit(13));
    let cells = [(1, [1, 0, 0, 0, 0]), (2, [0; 5])];
    let protocol = transcribed(protocol_4(13, &[], &cells));
    day.organisations("the commission alone transcribes a protocol", &[1], scope, &protocol, &refused(280));
    let mut with_votes = protocol.clone();
    with_votes.cells[1].commitment = protocol.cells[0].commitment;
    day.organisations("a cell without ballots commits to votes", &[1, 2], scope, &with_votes, &refused(107));
    day.organisations("two organisations transcribe a protocol", &[1, 2], scope, &protocol, &flagged(&[5, 35, 58]));

    let proven = day.world.prove(unit(13), &cells);
    let alone = day.world.sign_proof(unit(13), &[record_key(1)], &proven);
    day.expect("the commission alone signs its proof", alone, &refused(280));
    let both = day.world.sign_proof(unit(13), &[record_key(1), record_key(2)], &proven);
    let mut altered = both.clone();
    altered.confidential[0] ^= 1;
    day.expect_rejection("a proof with altered shares", &altered.to_bytes(), "confidential-digest");
    day.expect_rejection(
        "a proof without shares",
        &Submission::public(both.signed.clone()).to_bytes(),
        "confidential-digest",
    );
    day.expect("two organisations sign its proof", both, &clean());
}

fn invalid_proofs(day: &mut Day) {
    day.prove("a proof before its protocol", 5, &CELLS, &refused(242));
    let holders = day.world.state.holder_set().unwrap();
    let negative = forge::prove_counts(&holders, unit(5), &[(1, 4, &[-20, 0, 24, 0, 0])], &[1; 32]).unwrap();
    let mut protocol = protocol_4(5, &[], &CELLS);
    protocol.cells[0].commitment = negative.proof.cells[0].commitment;
    day.members("a protocol that hides a count of -20", 5, &protocol, &clean());
    day.submit_proof("its range proof fails", 5, &negative, &refused(243));

    day.correct("a copy of another unit's cells", 5, protocol_4(4, &[], &CELLS), &flagged(&[20]));
    day.submit_proof("a copy of that unit's proof", 5, &day.world.prove(unit(4), &CELLS), &refused(243));
    day.correct("the true protocol", 5, protocol_4(5, &[], &CELLS), &flagged(&[20]));
    let proven = day.world.prove(unit(5), &CELLS);
    let body =
        CellProof { holders: RecordId([1; 32]), ..CellProof::new(day.world.state.holders().unwrap(), proven.proof) };
    let submission = day.world.sign_proof_body(unit(5), &members(5), &body, &proven.ciphertexts);
    day.expect("a proof for other holders", submission, &refused(107));
    day.prove("the true proof", 5, &CELLS, &clean());

    day.prove("a second proof of one cell", 5, &CELLS[..1], &clean());
    day.prove("a third", 5, &CELLS[..1], &clean());
    day.prove("a fourth", 5, &CELLS[..1], &refused(244));
}

fn bad_share(day: &mut Day) {
    let scope = Scope::Unit(unit(10));
    let cells = [(1, [2, 1, 1, 0, 1]), (2, [0, 1, 0, 0, 0])];
    let proven = day.world.prove_with_bad_share(unit(10), &cells, 2);
    let leaf = day.submit_proof("a valid proof with a bad share for holder 2", 10, &proven, &clean());
    let unfounded = day.world.complaint(1, unit(10));
    day.record("holder 1 complains about its good share", scope, &[&holder_key(1)], &unfounded, &refused(246));
    let complaint = day.world.complaint(2, unit(10));
    let holder = holder_key(2);
    day.record("a complaint about another unit", Scope::Unit(unit(4)), &[&holder], &complaint, &refused(245));
    day.record("holder 2 complains", scope, &[&holder], &complaint, &with_details(&[(51, leaf)]));
    day.record("the same complaint again", scope, &[&holder], &complaint, &refused(247));
    day.prove("the station replaces its proof", 10, &cells, &clean());
}
