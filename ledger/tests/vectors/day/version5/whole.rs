//! A whole day under rules version 5, with the kinds and bodies that this version shares with earlier ones.
//!
//! Stations 1 and 2 belong to constituency 1, and station 3 to constituency 2. Station 2 has no scanner. Stations 4 to
//! 8 are remote, and the commission has to close the last of them.

use super::super::version4::founding::{first_round, territorial_key};
use super::QUORUM;
use crate::kit::planned::replacement;
use crate::prelude::*;
use std::ops::RangeInclusive;
use tamga_ledger::definition::StationLimits;
use tamga_ledger::kinds::{
    AmendmentBasis, BallotCondition, ClosureReason, Code, Connection, CountersignFinding, IdentificationMethod,
};
use tamga_ledger::summary::compute_territorial_table;
use tamga_test_election::bodies::{cluster_epoch, custody_event};

const ALL: Scope = Scope::Election;
const HOUR_MS: u64 = 3_600_000;
/// The remote stations that have voters.
const REMOTE_STATIONS: RangeInclusive<u32> = 4..=7;
/// The ballots of each of them.
const CELLS: [Hidden; 2] = [(1, [2, 1, 0, 0, 1]), (2, [0; 5])];
const STATION_1: [u64; 5] = [10, 0, 0, 0, 0];
const STATION_3: [u64; 5] = [10, 0, 0, 0, 0];

impl Day {
    /// The whole day of version 5.
    pub fn whole_version_5() -> Self {
        let mut day = prepare();
        govern(&mut day);
        vote(&mut day);
        count(&mut day);
        release(&mut day);
        enact(&mut day);
        audit_paper(&mut day);
        day.seal_4("the Results seal", &[1, 2], Stage::Results, &clean());
        day.seal_4("the Archive seal", &[1, 2], Stage::Archive, &clean());
        day.checked()
    }

    pub(in crate::day) fn last_id(&self) -> RecordId {
        self.world.leaves.last().unwrap().id
    }
}

fn prepare() -> Day {
    let (carried, revocation) = first_round();
    let mut plan = Plan4::new();
    plan.founding.rules = 5;
    plan.founding.stations.extend((5..=8).map(|station| (station, 1, 0)));
    plan.choices().deadlines.result_ms = 480 * HOUR_MS;
    plan.extra.territories =
        vec![Territory::new(1, 0, title("north"), vec![1, 2]), Territory::new(2, 0, title("south"), (3..=8).collect())];
    plan.extra.without_scanner = vec![unit(2)];
    plan.extra.carried_keys = Some(carried);
    plan.extra.station_limits = vec![StationLimits::new(0, 3, 1, 0), StationLimits::new(3, 3, 2, 8)];
    let mut day = Day::founded(plan.election());
    day.routine("the definition, keys, rolls and holders", |world| {
        *world = World::enrolled_4(&plan);
        world.appoint_holders();
    });

    let grants = vec![
        day.world.grant(&territorial_key(), HolderClass::Territorial, territory_scope(1), &[Kind::SummaryTable]),
        day.world.grant(&key(710), HolderClass::Custodian, ALL, &[Kind::Custody]),
        day.world.grant(&key(711), HolderClass::Custodian, ALL, &[Kind::Custody]),
    ];
    day.organisations("a territorial key and two custodians", &[1, 2], ALL, &KeyRegistration { grants }, &clean());
    day.organisations("a revocation from the first round", &[4], ALL, &revocation, &clean());
    let scanner = custody_event(EquipmentKind::Scanner, "АСУ-8", CustodyEvent::Enter);
    day.record("a scanner enters the inventory", ALL, &[&key(710), &key(711)], &scanner, &clean());
    let no_scanner = UnitSetup { setup: Setup::NoScanner.code() };
    day.organisations("a unit without a scanner", &[1], Scope::Unit(unit(8)), &no_scanner, &clean());
    let amendment = RollAmendment {
        list_version: 1,
        basis: AmendmentBasis::LeftOut.code(),
        document: Maybe(Some(Digest([7; 32]))),
        removed: Vec::new(),
        added: bodies::roll([tag(voter(1, 50))].into_iter()).leaves,
        total: VOTERS_A_STATION + 1,
    };
    day.record("a voter who was left out", Scope::Station(1), &[&registry_key()], &amendment, &clean());
    day.seal_4("the Roll seal", &[1], Stage::Roll, &clean());
    day
}

fn govern(day: &mut Day) {
    let rotated = NodeKeys { log_key: public(&key(1_202)), ..node_keys(5) };
    for (what, decision) in [
        ("a node joins", node_add(3, NodeRole::Learner, node_keys(5))),
        ("it becomes a voter", Governance::NodeSetRole { node: 5, role: NodeRole::Voter.code() }),
        ("it gets another key", Governance::NodeRotateKeys { keys: rotated, reason: RotationReason::Routine.code() }),
        ("it leaves", Governance::NodeRemove { node: 5, reason: RemovalReason::Replaced.code() }),
        ("a policy epoch", Governance::PolicyEpoch { number: 1, policy: day.founded.trust_policy.clone() }),
        ("a software release", Governance::Release { version: "1.0.0".to_owned(), digests: vec![Digest([1; 32])] }),
    ] {
        day.organisations(what, &QUORUM, ALL, &decision, &clean());
    }
    let rows = vec![RefusalCount { author: Maybe(None), code: "not-canonical".to_owned(), count: 2 }];
    let summary = RefusalSummary { node: 1, from_ms: NOON_MS - 1, until_ms: NOON_MS, rows };
    day.record("the submissions that node 1 refused", ALL, &[&promise_key(1)], &summary, &clean());

    let statement = Statement { topic: Code::from_number(8), subject: Maybe(None), text: String::new() };
    let ahead_ms = day.world.time_ms + HOUR_MS;
    day.world.time_ms = ahead_ms;
    day.organisations("a statement while the clock is ahead", &[2], ALL, &statement, &clean());
    day.world.time_ms -= HOUR_MS;
    let leaf = day.organisations("the time steps back", &[2], ALL, &statement, &with_details(&[(64, ahead_ms)]));
    day.organisations("a quorum confirms that", &QUORUM, ALL, &Governance::ClockCorrection { leaf }, &clean());
}

fn vote(day: &mut Day) {
    day.routine("a unit opens, or admits a voter", |world| {
        for station in 1..=8 {
            assert!(world.report(unit(station), Phase::Open, Counters::default()).is_accepted());
        }
        world.admit(1, 1, 0..9);
        world.admit(3, 3, 0..10);
        REMOTE_STATIONS.for_each(|station| world.admit(station, 2, 4 * station - 4..4 * station));
        world.admit(2, 2, 0..1);
    });
    let void = IdentificationVoid { target: day.last_id(), ballot: VoidedBallot::NotPrinted.code() };
    day.members("an identification is voided", 2, &void, &clean());
    recover(day);
    let device = replacement(&day.world, &device_key(3), &key(810));
    day.record("the members replace a device", Scope::Station(3), &members(3).each_ref(), &device, &clean());
    day.routine("a unit's last batch or final report", |world| {
        world.close_4(1, [10, 0]);
        let nothing_printed = Counters { identified_local: 1, ..Counters::default() };
        assert!(world.report(unit(2), Phase::Close, nothing_printed).is_accepted());
        world.close_4(3, [0, 10]);
        REMOTE_STATIONS.for_each(|station| world.close_4(station, [4, 0]));
    });
    day.members("the notice of an embargoed protocol", 1, &ProtocolNotice { protocol: RecordId([8; 32]) }, &clean());
    let closure = UnitClosure { reason: ClosureReason::Connection.code() };
    day.organisations("the commission closes a unit", &[1], Scope::Unit(unit(8)), &closure, &flagged(&[48]));
    day.world.time_ms = EMBARGO_MS;
    day.routine("the admission table", World::publish_admissions);
    day.seal_4("the Voting seal", &[1], Stage::Voting, &clean());
}

/// The cluster loses an admission in a recovery, and the device restores it.
fn recover(day: &mut Day) {
    let lost = voter(1, 9);
    let attested = AttestedVoter {
        unit: unit(1),
        device: id(&device_key(1)),
        tag: tag(lost),
        home_station: 1,
        method: IdentificationMethod::Fingerprint.code(),
    };
    let election = day.world.state.election_id();
    let attestation = attest(&registry_key(), &election, &attested, day.world.time_ms, Nonce([9; 16]));
    let early = day.world.identification_with(1, 1, lost, Connection::Restored as u8, vec![attestation.clone()]);
    day.expect("a restored admission without a recovery", early, &refused(107));

    let head = day.world.state.head();
    let epoch = cluster_epoch(day.world.state.nodes().cluster_epoch() + 1, &head, &[1, 2, 3], &[]);
    day.world.time_ms += 600_001;
    day.organisations("the cluster restarts", &QUORUM, ALL, &epoch, &clean());
    let restored = day.world.identification_with(1, 1, lost, Connection::Restored as u8, vec![attestation]);
    day.expect("a restored admission", restored, &clean());
}

fn count(day: &mut Day) {
    day.members("a scanner's counts", 1, &counted::opening(1, STATION_1, &[(1, 1)], Basis::Machine), &clean());
    let protocol = protocol_4(1, &STATION_1, &[(2, [0; 5])]);
    day.members("a protocol", 1, &protocol, &clean());
    let copy = Countersign {
        target: Maybe(Some(day.last_id())),
        finding: CountersignFinding::Copy.code(),
        lines: protocol.lines,
        counts: protocol.counts,
        photo: Maybe(Some(Digest([6; 32]))),
    };
    day.organisations("an observer's copy", &[3], Scope::Unit(unit(1)), &copy, &clean());
    day.members("a protocol without ballots", 2, &protocol_4(2, &[], &[(1, [0; 5]), (2, [0; 5])]), &clean());

    let hidden = protocol_4(3, &[], &[(1, [0; 5]), (2, STATION_3)]);
    day.members("a protocol that hides a large cell of its own", 3, &hidden, &refused(160));
    let above_ceiling = protocol_4(3, &STATION_3, &[(1, [0; 5])]);
    day.members("the protocol of a station above its ceiling", 3, &above_ceiling, &clean());
    let confirmation = legal_act("1", Issuer::Central, ActEffect::Confirm { protocol: day.last_id() });
    day.organisations("the commission alone confirms it", &[1], Scope::Unit(unit(3)), &confirmation, &refused(280));
    day.organisations("two organisations confirm it", &[1, 2], Scope::Unit(unit(3)), &confirmation, &clean());

    let state = &day.world.state;
    let table = compute_territorial_table(state, 1, 1, state.definition().form("test", 1).unwrap(), &state.legal());
    day.record("a territorial table", ALL, &[&territorial_key()], &table, &clean());
    day.organisations("a constituency's table", &[1], Scope::Constituency(1), &table.table, &clean());
}

fn release(day: &mut Day) {
    for station in REMOTE_STATIONS {
        day.members("a remote station's protocol", station, &protocol_4(station, &[], &CELLS), &clean());
    }
    let proven = day.world.prove_with_bad_share(unit(4), &CELLS[..1], 2);
    day.submit_proof("a proof with a bad share for holder 2", 4, &proven, &clean());
    let complaint = day.world.complaint(2, unit(4));
    day.record("holder 2 complains", Scope::Unit(unit(4)), &[&holder_key(2)], &complaint, &flagged(&[51]));
    for station in REMOTE_STATIONS {
        day.prove("a cell proof", station, &CELLS[..1], &clean());
    }
    day.routine("the holders open the total", |world| assert_eq!(world.release_totals(&[1, 2]), [1]));
}

fn audit_paper(day: &mut Day) {
    let roll_ms = day.world.time_ms + HOUR_MS;
    let plan = AuditPlan { constituencies: vec![2], risk_limit_ppm: 50_000, roll_ms };
    day.organisations("an audit plan without a method", &QUORUM, ALL, &plan, &clean());
    let plan = day.last_id();
    day.world.time_ms = roll_ms;
    day.organisations("the dice", &QUORUM, ALL, &AuditSeed { plan, dice: "31415926535897932384".to_owned() }, &clean());
    let count = AuditCount {
        plan,
        condition: BallotCondition::Intact.code(),
        counts: STATION_3.to_vec(),
        mismatches: Vec::new(),
        line: 0,
    };
    day.organisations("an audit count", &[2, 3], Scope::Unit(unit(3)), &count, &clean());
}

/// Records an act with each remaining effect.
fn enact(day: &mut Day) {
    let second = Scope::Constituency(2);
    let closed = Scope::Unit(unit(8));
    let mut record = |what: &str, scope: Scope, effect: ActEffect, flags: &[u16]| {
        day.organisations(what, &QUORUM, scope, &legal_act(what, Issuer::Supreme, effect), &flagged(flags));
        day.last_id()
    };
    record("an extension", Scope::Station(8), ActEffect::Extend { until_ms: EMBARGO_MS }, &[]);
    record("a higher capacity", closed, ActEffect::RaiseCapacity { constituency: 1, ballots: 5 }, &[]);
    record("an annulment", closed, ActEffect::Annul, &[]);
    let act = record("a recount", Scope::Unit(unit(1)), ActEffect::Recount, &[]);
    record("a cancellation", ALL, ActEffect::Cancel { act }, &[]);
    let act = record("a strike", second, ActEffect::Strike { position: 3 }, &[]);
    record("a suspension", ALL, ActEffect::Suspend { act }, &[]);
    record("a lot without a tie", second, ActEffect::Lot { order: vec![2, 3] }, &[24]);
    record("the elected", second, ActEffect::Elect { positions: vec![1] }, &[]);
    record("a successor without votes", second, ActEffect::Succeed { vacated: 1, successor: 2 }, &[25]);
    record("a withdrawal", second, ActEffect::Withdraw { position: 3 }, &[]);
}
