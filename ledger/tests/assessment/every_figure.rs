//! Changes each integer of each record by one, in elections that one ballot decides. The test does not know which
//! figures the assessment reads: any that leaves the result settled must be declared irrelevant here.

use super::*;
use kit::planned::members;
use minicbor::data::Type;
use std::collections::BTreeSet;
use std::ops::Range;
use tamga_ledger::kinds::*;
use tamga_ledger::kinds::{ClosureReason, Code};
use tamga_ledger::record::Record;
use tamga_ledger::state::UnitStatus;
use tamga_ledger::submission::Submission;

const CLOSE: [u64; 5] = [15, 0, 14, 0, 0];
const REMOTE: [u64; 5] = [10, 0, 10, 0, 0];

/// The beginnings of the names of fields that may change freely, with the reason. A name is the record and the path of
/// indices in its body.
const IRRELEVANT: [(&[&str], &str); 6] = [
    (
        &["published protocol 2.", "published scanner's count 2.", "hand protocol 2.", "machine protocol 2."],
        "the basis only says which count has these figures",
    ),
    (&["remote total 0.", "scanners' remote total 0."], "the basis only says which count has these figures"),
    (
        &[
            "published protocol 9.",
            "published scanner's count 9.",
            "hand protocol 9.",
            "machine protocol 9.",
            "remote total 3.",
            "scanners' remote total 3.",
        ],
        "the reason for a correction counts nothing",
    ),
    (
        &[
            "official figures 0.",
            "batch 0.",
            "closing report 0.",
            "closing report 5.",
            "closing report 6.",
            "running report 0.",
            "running report 5.",
            "running report 6.",
        ],
        "a date, a serial number, a phase, a member's role and a checkpoint's size count no ballot",
    ),
    (
        &[
            "closing report 1.",
            "running report 1.",
            "hand protocol 3.0.",
            "machine protocol 3.0.",
            "copy of a hand protocol 2.0.",
            "copy of a machine protocol 2.0.",
        ],
        "the roll is the electorate, whatever a station's list says",
    ),
    (&["copy in a parallel count 2.0."], "a parallel count takes the electorate from its definition"),
];

/// Files one honest record, and returns whether the ledger accepts it.
type Filing = (&'static str, fn(&mut World) -> bool);

struct Story {
    ledger: &'static str,
    moments: Vec<(&'static str, World)>,
    filings: Vec<Filing>,
    /// Files whatever the election still needs for a result.
    finish: fn(&mut World),
}

struct Integer {
    path: Vec<u64>,
    bytes: Range<usize>,
    value: u64,
}

fn list_integers(decoder: &mut minicbor::Decoder<'_>, path: &[u64], found: &mut Vec<Integer>) {
    let start = decoder.position();
    match decoder.datatype().unwrap() {
        Type::U8 | Type::U16 | Type::U32 | Type::U64 => {
            let value = decoder.u64().unwrap();
            found.push(Integer { path: path.to_vec(), bytes: start..decoder.position(), value });
        }
        Type::Array => {
            for index in 0..decoder.array().unwrap().unwrap() {
                list_integers(decoder, &[path, &[index]].concat(), found);
            }
        }
        _ => decoder.skip().unwrap(),
    }
}

fn change_integers(body: &[u8], changes: &[(&Integer, i64)]) -> Option<Vec<u8>> {
    let mut body = body.to_vec();
    for (integer, step) in changes.iter().sorted_by_key(|(integer, _)| integer.bytes.start).rev() {
        body.splice(integer.bytes.clone(), minicbor::to_vec(integer.value.checked_add_signed(*step)?).unwrap());
    }
    Some(body)
}

fn fork(world: &World) -> World {
    World { state: world.state.clone(), leaves: world.leaves.clone(), ..*world }
}

fn after(world: &World, change: impl FnOnce(&mut World)) -> World {
    let mut world = fork(world);
    change(&mut world);
    world
}

/// Returns the world after `record` with another body, or `None` if the ledger does not accept that.
fn submit_changed(before: &World, record: &Record, body: Vec<u8>) -> Option<World> {
    let known = (1..=4).map(kit::record_key).chain(members(1)).chain([kit::scanner_key(1)]);
    let keys = known.filter(|key| record.signers.contains(&kit::id(key))).collect_vec();
    let signed = Record { body, ..record.clone() }.sign(&keys.iter().collect_vec()).unwrap();
    let mut world = World { sequence: record.sequence, ..fork(before) };
    let outcome = world.try_submit(&Submission::public(signed));
    matches!(outcome, kit::Outcome::Leaf(leaf) if leaf.verdict.is_accepted()).then_some(world)
}

impl Story {
    /// Returns the outcome if it is settled.
    fn conclude(&self, mut world: World) -> Option<(Outcome, Option<Vec<u32>>)> {
        (self.finish)(&mut world);
        let found = contest(&world);
        (found.standing == Standing::Settled).then(|| (found.result.outcome, found.result.winners()))
    }

    /// Returns the paths of the integers whose every accepted change leaves the same result settled, or `None` if the
    /// ledger does not take the record at this moment.
    fn find_idle_integers(&self, before: &World, file: fn(&mut World) -> bool, repeats: bool) -> Option<Vec<Vec<u64>>> {
        let mut honest = fork(before);
        file(&mut honest).then_some(())?;
        let record = kit::signed(honest.leaves.last().unwrap()).parse().unwrap();
        (!repeats || file(&mut honest)).then_some(())?;
        let expected = self.conclude(honest);
        assert!(expected.is_some(), "{}: the honest ledger is not settled after {record:?}", self.ledger);

        let mut integers = Vec::new();
        list_integers(&mut minicbor::Decoder::new(&record.body), &[], &mut integers);
        let play = |changes: &[(&Integer, i64)]| {
            let mut world = submit_changed(before, &record, change_integers(&record.body, changes)?)?;
            (!repeats || file(&mut world)).then(|| self.conclude(world))
        };
        let is_idle = |integer: &&Integer| {
            // A total may hold a figure in place. Then the first figure of the same list makes up for the change.
            let list = &integer.path[..integer.path.len() - 1];
            let is_neighbour = |other: &&Integer| other.path != integer.path && other.path.starts_with(list);
            let other = integers.iter().find(is_neighbour).filter(|_| !list.is_empty());
            let change = |step: i64| play(&[(integer, step)]).or_else(|| play(&[(integer, step), (other?, -step)]));
            let mut outcomes = [1, -1].into_iter().filter_map(change).peekable();
            outcomes.peek().is_some() && outcomes.all(|outcome| outcome == expected)
        };
        Some(integers.iter().filter(is_idle).map(|integer| integer.path.clone()).collect())
    }

    fn check(&self) {
        let mut idle = BTreeSet::new();
        for (name, file) in &self.filings {
            let mut is_taken = false;
            for ((moment, world), repeats) in self.moments.iter().cartesian_product([false, true]) {
                let Some(paths) = self.find_idle_integers(world, *file, repeats) else { continue };
                is_taken = true;
                let moment = if repeats { format!("superseded, {moment}") } else { (*moment).to_owned() };
                idle.extend(paths.iter().map(|path| format!("{name} {}. ({moment})", path.iter().join("."))));
            }
            assert!(is_taken, "{}: no moment takes the {name}", self.ledger);
        }
        idle.retain(|field| !is_irrelevant(field));
        assert!(idle.is_empty(), "{}: these fields decide nothing:\n{}", self.ledger, idle.iter().join("; "));
    }
}

fn is_irrelevant(field: &str) -> bool {
    // A witness may withdraw their own copy or import by filing another.
    let is_withdrawn = field.contains("superseded") && (field.starts_with("copy") || field.starts_with("official"));
    is_withdrawn || IRRELEVANT.iter().flat_map(|(names, _)| *names).any(|name| field.starts_with(name))
}

fn copy_protocol(world: &mut World, basis: Basis) -> bool {
    let Some(protocol) = world.state.unit(unit(1)).and_then(|recorded| recorded.protocol(basis)) else { return false };
    let copy = Countersign {
        target: Maybe(Some(protocol.id)),
        finding: CountersignFinding::Copy.code(),
        lines: protocol.lines.clone(),
        counts: protocol.counts.clone(),
        photo: Maybe(None),
    };
    world.by_organisations(&[3], Scope::Unit(unit(1)), &copy).is_accepted()
}

/// Returns soft relations that say what each line but the electorate counts.
fn relate_lines_to_counts() -> Vec<Relation> {
    let relations = [("10", &["@valid"][..]), ("9", &["@invalid"]), ("2", &["@valid", "@invalid"])];
    relations.map(|(line, votes)| kit::relation(&[line], 0, votes, 0)).to_vec()
}

/// Describes a referendum with one vote to spare, and no voter to spare for its turnout.
fn plan_referendum(voters: u32) -> ProtocolsPlan {
    let mut plan = plan_with_rule("referendum proposal=1 turnout=1/2", &[3], &[(1, 2 * voters)]);
    plan.founding.relations = relate_lines_to_counts();
    plan
}

#[test]
fn every_figure_on_a_ledger_of_protocols_can_unsettle_a_lead_of_one() {
    fn publish(world: &mut World, basis: Basis) -> bool {
        world.publish_protocol(1, &world.published_protocol(1, basis, 29, &CLOSE)).is_accepted()
    }
    fn finish(world: &mut World) {
        if world.state.hand_ballots(unit(1), 1).is_none() {
            publish(world, Basis::Hand);
        }
        if world.state.remote_total(Basis::Hand, 1).is_none() {
            accepted(world.publish_remote_total(1, Basis::Hand, &REMOTE));
        }
    }
    let mut plan = plan_referendum(49);
    plan.settings().remote_ballots_max = vec![100];
    let empty = plan.found();
    let counted = after(&empty, |world| {
        finish(world);
        publish(world, Basis::Machine);
    });
    let confirmed = after(&counted, |world| accepted(confirm(world, &[1, 2], unit(1))));
    let voted = after(&counted, |world| accepted(world.seal_by(&[1], Stage::Voting)));
    let sealed = after(&voted, |world| accepted(world.seal_by(&[1, 2], Stage::Results)));
    let moments = vec![("first", empty), ("confirmed", confirmed), ("Voting seal", voted), ("Results seal", sealed)];
    let filings: Vec<Filing> = vec![
        ("published protocol", |world| publish(world, Basis::Hand)),
        ("published scanner's count", |world| publish(world, Basis::Machine)),
        ("remote total", |world| world.publish_remote_total(1, Basis::Hand, &REMOTE).is_accepted()),
        ("scanners' remote total", |world| world.publish_remote_total(1, Basis::Machine, &REMOTE).is_accepted()),
        ("copy of a published protocol", |world| copy_protocol(world, Basis::Hand)),
        ("copy of a published scanner's count", |world| copy_protocol(world, Basis::Machine)),
    ];
    Story { ledger: "protocols", moments, filings, finish }.check();
}

#[test]
fn every_figure_on_a_ledger_with_a_roll_can_unsettle_a_lead_of_one() {
    fn scan(world: &mut World) -> bool {
        let cells = kit::counted::cells(1, 1, [CLOSE, EMPTY])[..1].to_vec();
        let batch = BallotBatch { number: 1, cells, last: Code::TRUE };
        world.record(Scope::Unit(unit(1)), &[&kit::scanner_key(1)], &batch).is_accepted()
    }
    fn report(world: &mut World, phase: Phase) -> bool {
        let counters = Counters { signatures: 29, printed_own: 30, spoiled: 1, ..world.true_counters(1) };
        world.report(unit(1), phase, Counters { scanned: 29, ..counters }).is_accepted()
    }
    fn count(world: &mut World, basis: ProtocolBasis) -> bool {
        world.file_protocol(1, &Protocol { basis: basis.code(), ..protocol_4(1, &CLOSE, &[]) }).is_accepted()
    }
    fn finish(world: &mut World) {
        if !world.state.unit(unit(1)).unwrap().batches_complete {
            assert!(scan(world));
        }
        if world.state.unit(unit(1)).unwrap().status == UnitStatus::Open {
            report(world, Phase::Close);
        }
        if world.state.seal(Stage::Voting).is_none() {
            accepted(world.seal_voting_4());
        }
        if world.state.hand_ballots(unit(1), 1).is_none() {
            count(world, ProtocolBasis::Hand);
        }
    }
    let mut plan = under(6, presidential());
    plan.founding.relations = relate_lines_to_counts();
    let mut open = World::open_4(&plan, &[1, 2, 3, 4]);
    open.admit(1, 1, 0..29);
    (2..=4).for_each(|station| open.close_4(station, [0, 0]));
    open.time_ms = kit::EMBARGO_MS;
    (2..=4).for_each(|station| file(&mut open, station, EMPTY));
    let scanned = after(&open, |world| assert!(scan(world)));
    let early = after(&scanned, |world| {
        count(world, ProtocolBasis::Hand);
        accepted(confirm(world, &[1, 2], unit(1)));
    });
    let voted = after(&scanned, |world| {
        accepted(world.by_organisations(
            &[1],
            Scope::Unit(unit(1)),
            &UnitClosure { reason: ClosureReason::Connection.code() },
        ));
        finish(world);
        count(world, ProtocolBasis::Machine);
    });
    let sealed = after(&voted, |world| accepted(world.seal_by(&[1, 2], Stage::Results)));
    let moments = vec![("first", open), ("confirmed", early), ("Voting seal", voted), ("Results seal", sealed)];
    let filings: Vec<Filing> = vec![
        ("batch", scan),
        ("running report", |world| report(world, Phase::Balance)),
        ("closing report", |world| report(world, Phase::Close)),
        ("hand protocol", |world| count(world, ProtocolBasis::Hand)),
        ("machine protocol", |world| count(world, ProtocolBasis::Machine)),
        ("copy of a hand protocol", |world| copy_protocol(world, Basis::Hand)),
        ("copy of a machine protocol", |world| copy_protocol(world, Basis::Machine)),
    ];
    Story { ledger: "roll", moments, filings, finish }.check();
}

#[test]
fn every_figure_of_a_parallel_count_can_unsettle_a_lead_of_one() {
    const COPIED: [u64; 5] = [15, 0, 14, 0, 1];
    let mut plan = plan_referendum(30);
    plan.extra.protocols_only = None;
    plan.extra.parallel = Some(tamga_ledger::parallel::ParallelCount::new(0, None));
    let counted = after(&plan.found(), |world| accepted(world.file_copy(1, 1, &COPIED, None)));
    let filings: Vec<Filing> = vec![
        ("copy in a parallel count", |world| world.file_copy(2, 1, &COPIED, None).is_accepted()),
        ("official figures", |world| world.import_figures(1, 1, world.sequence, &COPIED).is_accepted()),
    ];
    Story { ledger: "parallel", moments: vec![("counted", counted)], filings, finish: |_| {} }.check();
}
