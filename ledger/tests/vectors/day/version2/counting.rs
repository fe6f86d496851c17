//! Vectors for the time after the Voting seal: units that never opened, totals, tables, winners and the archive.

use super::{act, statement};
use crate::day::counting::{correct, hand_protocol, opening};
use crate::day::founding::seal;
use crate::prelude::*;
use tamga_ledger::kinds::{AmendmentBasis, ClosureReason, RotationReason};
use tamga_test_election::bodies::custody_event;

const NONE: [u64; 5] = [0; 5];
/// Station 2's hand count in the version 3 ledger. Its own ballots are a hidden cell in the nationwide total.
const HIDDEN: [(u32, [u64; 5]); 2] = [(1, [2, 1, 1, 0, 0]), (2, NONE)];

pub fn run(day: &mut Day) {
    let version_3 = day.world.state.rules() >= 3;
    over(day);
    machine(day);
    hand(day, version_3);
    if version_3 {
        corrections(day);
    }
    seal(day, "results are final", Stage::Results, &clean());
    seal(day, "the archive", Stage::Archive, &clean());
    kept(day);
}

fn over(day: &mut Day) {
    let added = tag(voter(1, 70)).roll_leaf().0.to_vec();
    let document = Maybe(None);
    let late = RollAmendment {
        list_version: 1,
        basis: AmendmentBasis::LeftOut.code(),
        document,
        removed: vec![],
        added,
        total: 12,
    };
    let what = "a voter is added after voting is over";
    day.record(what, Scope::Station(1), &[&registry_key()], &late, &refused(105));
    let close = UnitClosure { reason: ClosureReason::Connection.code() };
    day.record("a unit is closed after that", Scope::Unit(unit(5)), &[&record_key(1)], &close, &refused(105));
}

fn total(day: &mut Day, what: &str, constituency: u32, counts: [u64; 5], cells: &[(u32, u32)], basis: Basis) {
    let body = opening(constituency, counts, cells, basis);
    day.record(what, Scope::Constituency(constituency), &[&record_key(1)], &body, &clean());
}

/// Totals can be opened despite station 3's missing last batch, and despite stations 5 and 6.
fn machine(day: &mut Day) {
    let own = opening(2, [1, 2, 0, 0, 0], &[(3, 1)], Basis::Machine);
    day.members("a unit opens its total that the commission closed", 3, &own, &clean());
    let nothing = opening(2, NONE, &[(5, 1)], Basis::Machine);
    day.members("a unit without papers opens its total: a stub", 5, &nothing, &refused(171));
    let elsewhere = [(3, 1), (4, 1), (4, 2), (4, 3)];
    total(day, "cast elsewhere for constituency 1", 1, [1, 1, 0, 0, 0], &elsewhere, Basis::Machine);
    let elsewhere = [(1, 1), (1, 2), (2, 1), (4, 1), (4, 2), (4, 3)];
    total(day, "cast elsewhere for constituency 2", 2, [0, 3, 0, 0, 0], &elsewhere, Basis::Machine);
}

fn hand(day: &mut Day, version_3: bool) {
    let mut say = |what: &str, station: u32, lines, counts: &[u64], cells: &[(u32, [u64; 5])], due: &Due| {
        day.members(what, station, &hand_protocol(station, lines, counts, cells), due);
    };
    say("counted by hand in station 1", 1, [30, 6, 0, 6], &[3, 2, 1, 0, 0], &[(2, NONE)], &clean());
    if version_3 {
        say("counted by hand in station 2, where own papers are not shown", 2, [30, 4, 0, 0], &[], &HIDDEN, &clean());
    } else {
        say("counted by hand in station 2", 2, [30, 4, 0, 4], &[2, 1, 1, 0, 0], &[(2, NONE)], &clean());
    }
    let remote = [(1, [1, 1, 0, 0, 0]), (2, [0, 3, 0, 0, 0])];
    say("counted by hand in station 4", 4, [0; 4], &[], &remote, &clean());
    let paper = [(1, [1, 1, 0, 0, 0]), (2, NONE)];
    say("a station that voted on paper alone", 6, [0; 4], &[], &paper, &with_details(&[(17, 0)]));

    table(day, "a table to which station 5 owes nothing", [1, 2, 0, 0, 0], &clean());
    let cells = [(1, 1), (2, 1), (4, 1), (6, 1)];
    total(day, "cast elsewhere for constituency 2, by hand", 2, [0, 3, 0, 0, 0], &cells, Basis::Hand);
    elect(day, "elected in constituency 2, where a unit never opened", 2);
    let mut say = |what: &str, cells: &[(u32, [u64; 5])], due: &Due| {
        day.members(what, 5, &hand_protocol(5, [0; 4], &[], cells), due);
    };
    let late = [(1, NONE), (2, [0, 1, 0, 0, 0])];
    say("a paper for a total that is open already", &late, &refused(174));
    let more = [(1, [0, 1, 0, 0, 0]), (2, NONE)];
    say("a paper for a total that is not open yet", &more, &with_details(&[(17, 0)]));
    table(day, "a table that lacks station 5, which has a protocol now", [1, 2, 0, 0, 0], &with_details(&[(40, 1)]));
    let what = "cast elsewhere for constituency 1, by hand";
    if version_3 {
        table(day, "a table that might show the papers of station 5: a stub", [1, 3, 0, 0, 0], &refused(171));
        total(day, what, 1, [4, 4, 1, 0, 0], &[(2, 1), (3, 1), (4, 1), (5, 1), (6, 1)], Basis::Hand);
    } else {
        total(day, what, 1, [2, 3, 0, 0, 0], &[(3, 1), (4, 1), (5, 1), (6, 1)], Basis::Hand);
    }
    elect(day, "elected in constituency 1", 1);
}

/// Constituency 1's total includes station 2's four own ballots, but not station 1's six. Counts of two or more ballots
/// may be shown.
fn corrections(day: &mut Day) {
    let mut say = |what: &str, station: u32, body: Protocol, due: &Due| {
        let earlier = in_force(day, station);
        correct(day, what, station, &Protocol { explanation: 3, ..body }, earlier, due);
    };
    let own = |papers| [(1, [papers, 0, 0, 0, 0]), (2, NONE)];
    let hidden = |station, papers| hand_protocol(station, [30, papers, 0, 0], &[], &own(papers));
    say("two own papers that the total lacks are not shown any more", 1, hidden(1, 2), &refused(174));
    say("one is left, too few to be shown", 1, hidden(1, 1), &flagged(&[17, 20]));
    let shown = hand_protocol(1, [30, 6, 0, 6], &[3, 2, 1, 0, 0], &[(2, NONE)]);
    say("all six are found again", 1, shown, &flagged(&[20]));

    let shown = || hand_protocol(2, [30, 4, 0, 4], &[2, 1, 1, 0, 0], &[(2, NONE)]);
    say("own papers are shown that the total has", 2, shown(), &refused(174));
    say("a correction that shows none of them", 2, hidden(2, 1), &flagged(&[17, 20]));
    say("they are shown after it", 2, shown(), &refused(174));
    let same = hand_protocol(2, [30, 4, 0, 0], &[], &HIDDEN);
    say("a correction that shows as little as at first", 2, same, &flagged(&[20]));
}

fn in_force(day: &Day, station: u32) -> RecordId {
    day.world.state.unit(unit(station)).unwrap().protocol(Basis::Hand).unwrap().id
}

/// Submits a table for constituency 2, whose only source is the protocol of station 3.
fn table(day: &mut Day, what: &str, counts: [u64; 5], due: &Due) {
    let source = in_force(day, 3);
    let line = |(code, value): (&str, u64)| LineValue { code: code.to_owned(), value };
    let body = SummaryTable {
        form: "test".to_owned(),
        form_version: 1,
        sources: vec![source],
        lines: [("1", 30), ("2", 3), ("9", 0), ("10", 3)].map(line).to_vec(),
        counts: counts.to_vec(),
        dissenting: vec![],
        scan: Maybe(None),
    };
    day.record(what, Scope::Constituency(2), &[&record_key(1)], &body, due);
}

/// Declares one man and one woman elected.
fn elect(day: &mut Day, what: &str, constituency: u32) {
    let body = act(&format!("3-{constituency}"), ActEffect::Elect { positions: vec![1, 2] });
    day.record(what, Scope::Constituency(constituency), &[&record_key(1)], &body, &clean());
}

/// Covers what is still accepted after the Archive seal: changes to nodes and keys, and statements.
fn kept(day: &mut Day) {
    let commission = record_key(1);
    let all = Scope::Election;
    let keys = [&commission];
    let grant = day.world.grant(&key(60), HolderClass::Observer, all, &[Kind::Countersign, Kind::Statement]);
    day.record("a key after the archive", all, &keys, &KeyRegistration { grants: vec![grant] }, &clean());
    let revoke = KeyRevocation { keys: vec![id(&key(60))], reason: RotationReason::Routine.code() };
    day.record("its revocation", all, &keys, &revoke, &clean());
    day.record("a node says what it runs now", all, &[&promise_key(2)], &statement(1, Some(2), ""), &clean());
    let organisations: Vec<SigningKey> = (1..=3).map(record_key).collect();
    let organisations: Vec<&SigningKey> = organisations.iter().collect();
    day.record("a node joins", all, &organisations, &node_add(3, NodeRole::Learner, node_keys(4)), &clean());

    day.record("an act after the archive", all, &keys, &act("9", ActEffect::Recount), &refused(105));
    let rows = vec![RefusalCount { author: Maybe(None), code: "embargo".into(), count: 1 }];
    let refusals = RefusalSummary { node: 1, from_ms: 1, until_ms: 2, rows };
    day.record("refusals after the archive", all, &[&promise_key(1)], &refusals, &refused(105));
    let scanner = custody_event(EquipmentKind::Scanner, "S-1", CustodyEvent::Enter);
    day.record("equipment after the archive", all, &keys, &scanner, &refused(105));
    let again = Seal {
        stage: Stage::Archive.code(),
        size: 1,
        sha256_root: Digest([1; 32]),
        blake3_root: Digest([1; 32]),
        admitted_root: Maybe(None),
        tally: Maybe(None),
    };
    day.record("a seal after the archive", all, &keys, &again, &refused(105));
}
