//! Runs the anomaly report on the conformance vectors, read as JSON, whose ledger breaks every rule once. The expected
//! groups are written out here with the vectors' own names and numbers, independently of the program's tables.

use crate::prelude::*;
use tamga_ledger::audit::Auditor;
use tamga_ledger::judge::RULES_VERSION;
use tamga_ledger::results::Results;
use tamga_verify::report::{Anomalies, anomalies, unit_report};

/// Every group except the one for other refusals, with the vectors' names for its entries. `after-hours` and
/// `late-protocol` are tested separately below.
const GROUPS: [(&str, &[&str]); 23] = [
    (
        "second-attempt",
        &[
            "the same voter again",
            "the same voter elsewhere",
            "whose ballot did not come out, again",
            "online, admitted offline before",
        ],
    ),
    ("offline-conflict", &["offline, admitted before"]),
    (
        "identification-refused",
        &[
            "by a key that is not valid any more",
            "by a revoked key",
            "before the unit is open",
            "at a wrong station of the same constituency",
            "on no roll",
            "a local voter as a remote one",
            "while voting pauses",
            "without attestation",
            "with another voter's attestation",
            "with a used attestation",
            "with an attestation that is too old",
        ],
    ),
    (
        "balance-broken",
        &[
            "station 2 opens with another list",
            "station 3 opens with a counter above zero",
            "a balance that does not add up",
            "more voters than the ledger has",
            "counters fall",
            "station 2 closes with figures that do not fit, its box still out",
        ],
    ),
    (
        "papers-above-voters",
        &["a paper without a voter", "station 2 closes with figures that do not fit, its box still out"],
    ),
    (
        "offline-undeclared",
        &["offline, not declared", "offline, of another station's roll", "offline, more than the cap"],
    ),
    (
        "number-gap",
        &[
            "with its own, after a later number of the device",
            "offline, not declared",
            "offline, admitted before",
            "a number is left out",
        ],
    ),
    ("relation-broken", &["a hard relation is broken"]),
    (
        "correction",
        &[
            "the machine protocol, corrected without a reason",
            "a correction",
            "a recount that nobody ordered",
            "typed in by the commission above",
            "the table, corrected",
        ],
    ),
    ("counts-differ", &["another protocol than the closing record's", "a paper more than the machine took"]),
    ("dissent", &["dissent, and a soft relation is broken"]),
    ("copy-differs", &["a copy with other figures"]),
    ("copy-withheld", &["a copy was refused"]),
    ("table-flagged", &["a table with a wrong line and a foreign protocol", "the nation's table, a unit missing"]),
    ("suspension", &["station 1 pauses"]),
    ("void-identification", &["no ballot came out of the printer", "a ballot printed and kept back"]),
    (
        "replacement",
        &["a device is replaced", "the same device is replaced again, by one that the inventory has elsewhere"],
    ),
    (
        "custody-flagged",
        &[
            "the mobile box comes back under another seal",
            "on its way, a seal less",
            "taken back from where it never was",
            "deployed, never checked",
            "half of the checklist",
            "handed over by who has it no more",
            "the device is lost",
            "the commission revokes its key",
            "the same device is replaced again, by one that the inventory has elsewhere",
            "station 2 closes with figures that do not fit, its box still out",
        ],
    ),
    ("keys-revoked", &["a device's key revoked"]),
    ("surplus-keys", &["a device", "custodians", "registry, devices, scanners, members"]),
    (
        "act-flagged",
        &[
            "others are declared elected than those who are",
            "a lot without a tie",
            "a man for a woman",
            "its number for another act",
            "suspended by a lower issuer",
            "dismissed after its deadline",
        ],
    ),
    (
        "other-flagged",
        &[
            "a batch after the close",
            "dissent, and a soft relation is broken",
            "a recount that nobody ordered",
            "typed in by the commission above",
            "assent to another record",
        ],
    ),
    // Refusals of anything but identifications are checked by number.
    ("other-refused", &[]),
];

fn by_group(report: &Anomalies) -> BTreeMap<String, Value> {
    let report = serde_json::to_value(report).unwrap();
    let groups = report["groups"].as_array().unwrap().iter();
    groups.map(|group| (group["anomaly"].as_str().unwrap().to_owned(), group.clone())).collect()
}

#[test]
fn every_broken_rule_in_the_test_vectors_is_listed_in_its_anomaly_group() {
    let path = format!("{}/../../ledger/tests/vectors/json/ledger.json", env!("CARGO_MANIFEST_DIR"));
    let ledger: Value = serde_json::from_str(&std::fs::read_to_string(path).unwrap()).unwrap();
    let rows = ledger["entries"].as_array().unwrap();
    let bytes = |field: &str| -> Vec<Vec<u8>> {
        rows.iter().map(|row| hex::decode(row[field].as_str().unwrap()).unwrap()).collect()
    };
    let entries = bytes("entry");
    let confidential = bytes("confidential");
    let election: ElectionId = ledger["election_id"].as_str().unwrap().parse().unwrap();
    let mut auditor = Auditor::new(Trust::from_entry(&entries[0], &election).unwrap());
    auditor.add(&entries, &confidential);
    let all = (0..).zip(entries.iter().map(Vec::as_slice));
    let report = anomalies(auditor.state(), &Results::new(auditor.state()), all, rows.len());

    let found = by_group(&report);
    let leaves = |group: &Value| -> BTreeSet<u64> {
        let findings = group["findings"].as_array().unwrap().iter();
        findings.map(|finding| finding["leaf"].as_u64().unwrap()).collect()
    };
    let names: BTreeSet<&str> = found.keys().map(String::as_str).collect();
    assert_eq!(names, GROUPS.iter().map(|(name, _)| *name).collect());
    for (name, due) in GROUPS.iter().filter(|(name, _)| *name != "other-refused") {
        let what: BTreeSet<&str> =
            leaves(&found[*name]).iter().map(|leaf| rows[*leaf as usize]["what"].as_str().unwrap()).collect();
        assert_eq!(what, due.iter().copied().collect(), "{name}");
    }
    // Verdict 2 is a refusal, kind 8 an identification (FORMAT.md).
    let number = |row: &Value, field: &str| row[field].as_u64().unwrap();
    let refused = rows.iter().filter(|row| number(row, "verdict") == 2 && number(row, "kind") != 8);
    let refused: BTreeSet<u64> = refused.map(|row| number(row, "leaf")).collect();
    assert!(refused.len() > 100);
    assert_eq!(leaves(&found["other-refused"]), refused);
    // The report omits everyone who broke no rule and reported nothing unusual.
    let named: BTreeSet<u64> = found.values().flat_map(leaves).collect();
    let quiet = rows.iter().filter(|row| number(row, "verdict") != 2 && row["flags"] == serde_json::json!([]));
    let output: BTreeSet<&str> =
        quiet.filter(|row| named.contains(&number(row, "leaf"))).map(|row| row["what"].as_str().unwrap()).collect();
    let reported = [
        "station 1 pauses",
        "no ballot came out of the printer",
        "a ballot printed and kept back",
        "a device is replaced",
        "a copy was refused",
        "a device's key revoked",
        "a device",
        "custodians",
        "registry, devices, scanners, members",
    ];
    assert_eq!(output, reported.into_iter().collect());
}

/// Builds the report for a ledger that the small election's builders wrote.
fn build_report(world: &World, listed: usize) -> Anomalies {
    let all = (0..).zip(world.leaves.iter().map(|leaf| leaf.entry.as_slice()));
    anomalies(&world.state, &Results::new(&world.state), all, listed)
}

#[test]
fn after_hours_voting_and_late_protocols_are_reported() {
    let mut world = World::newest().opened();
    let early = world.identify(1, "10000000000001");
    world.accept(early);
    world.time_ms = CLOSES_MS - 101;
    let last = world.identify(1, "10000000000002");
    world.accept(last);
    assert!(!by_group(&build_report(&world, 9)).contains_key("after-hours"));
    let late = world.identify(1, "10000000000003");
    assert!(matches!(world.submit(late), Verdict::Accepted(flags) if flags.len() == 1));
    let leaf = world.leaves.len() - 1;
    let report = by_group(&build_report(&world, 9));
    let finding = &report["after-hours"]["findings"][0];
    assert_eq!(report["after-hours"]["count"], 1);
    assert_eq!((&finding["leaf"], &finding["station"], &finding["unit"]), (&leaf.into(), &1.into(), &1.into()));

    // A hand protocol is due twelve hours after the embargo ends, so the embargo makes nobody late.
    const DUE_MS: u64 = EMBARGO_MS + 12 * 3_600_000;
    for (station, time_ms, late) in [(1, DUE_MS, 0), (2, DUE_MS + 1, 1)] {
        world.time_ms = time_ms - 100;
        let (body, _) = protocol(&world, station, Basis::Hand);
        let [chair, secretary] = World::members(station);
        let signed = world.scribe.protocol(&[&chair, &secretary], unit(station), &form(), &body, None).unwrap();
        assert!(matches!(world.submit(signed), Verdict::Accepted(_)));
        let report = build_report(&world, 9);
        assert_eq!(by_group(&report).get("late-protocol").map_or(0, |group| group["count"].as_u64().unwrap()), late);
        assert!(!report.without_hand_protocol.contains(&format!("{station}/1")));
    }
    let report = build_report(&world, 9);
    let group = &by_group(&report)["late-protocol"];
    assert_eq!(group["findings"][0]["station"], 2);
    // No unit has closed, and only two have a protocol. The unused spare lacks nothing.
    assert_eq!(report.never_closed, ["1/1", "2/1", "3/1", "4/1", "5/1", "6/1", "6/2"]);
    assert_eq!(report.without_hand_protocol, ["3/1", "4/1", "5/1", "6/1", "6/2"]);
    assert_eq!((report.never_opened.len(), report.still_offline.len(), report.on_two_rolls.len()), (0, 0, 0));
}

/// An act has extended voting at station 1. The machine count has no deadline.
#[test]
fn only_hand_protocols_can_be_late_and_their_deadline_follows_extended_hours() {
    const UNTIL_MS: u64 = EMBARGO_MS + 3_600_000;
    let mut world = World::newest().opened();
    world.vote();
    world.count_and_close();
    let act = legal_act("12/3", Issuer::Central, ActEffect::Extend { until_ms: UNTIL_MS });
    let act = world.scribe.write(Scope::Station(1), &[&key("cec/record")], &act).unwrap();
    assert!(world.submit(act).is_accepted());
    // Each record takes 100 ms. The first arrives at the last moment that is still on time for station 1.
    world.time_ms = UNTIL_MS + 12 * 3_600_000 - 100;
    for (station, basis) in [(1, Basis::Hand), (2, Basis::Machine), (2, Basis::Hand)] {
        let (body, _) = protocol(&world, station, basis);
        let [chair, secretary] = World::members(station);
        let signed = world.scribe.protocol(&[&chair, &secretary], unit(station), &form(), &body, None).unwrap();
        assert!(world.submit(signed).is_accepted());
    }
    let late = &by_group(&build_report(&world, 9))["late-protocol"];
    assert_eq!((&late["count"], &late["findings"][0]["leaf"]), (&1.into(), &(world.leaves.len() - 1).into()));
}

/// An offline station cannot know that a voter was admitted elsewhere. The reports explain its figures by the record
/// that names both stations, and do not blame it.
#[test]
fn a_voter_identified_at_two_stations_explains_the_balance_of_the_second() {
    let mut world = World::newest().opened();
    let first = world.identify(1, "10000000000001");
    world.accept(first);
    let offline = world.report(4, &phase(Phase::OfflineStart));
    world.accept(offline);
    let (facts, _) = world.attest(4, "10000000000001");
    let again = world.identify_as(4, IdentificationFacts { attestation: None, ..facts });
    assert!(world.submit(again).is_accepted());
    let leaf = world.leaves.len() as u64 - 1;
    world.time_ms = CLOSES_MS;
    let counters = Counters { identified_remote: 1, slips: 1, signatures: 1, printed_other: 1, ..Counters::default() };
    let close = world.report(4, &close_phase(4, counters, None));
    assert!(matches!(world.submit(close), Verdict::Accepted(flags) if flags.len() == 1));

    let group = &by_group(&build_report(&world, 9))["balance-broken"];
    assert_eq!((&group["count"], &group["findings"][0]["explained_by"]), (&1.into(), &serde_json::json!([leaf])));
    let report = |station| {
        let entries = (0..).zip(world.leaves.iter().map(|leaf| leaf.entry.as_slice()));
        unit_report(&world.state, unit(station), entries).unwrap()
    };
    let here = report(1);
    let there = report(4);
    assert_eq!(here.discrepancies, []);
    assert_eq!(there.discrepancies.len(), 1);
    assert_eq!(there.explained.get(&there.discrepancies[0].term), Some(&vec![leaf]));
    assert_eq!(here.collisions, there.collisions, "each names the other");
    assert_eq!(here.collisions.len(), 1);
}

#[test]
fn unopened_and_offline_units_are_reported_and_long_lists_are_truncated() {
    let mut world = World::newest();
    world.seal_roll();
    assert_eq!(build_report(&world, 9).never_opened.len(), 7, "six rooms and a box, but not the spare");
    world.open_all();
    let offline = world.report(4, &phase(Phase::OfflineStart));
    world.accept(offline);
    for _ in 0..3 {
        for which in [Phase::Suspend, Phase::Resume] {
            let report = world.report(1, &phase(which));
            world.accept(report);
        }
    }
    let report = build_report(&world, 2);
    assert_eq!((report.never_opened.len(), report.still_offline), (0, vec!["4/1".to_owned()]));
    let group = &by_group(&build_report(&world, 2))["suspension"];
    assert_eq!((&group["count"], group["findings"].as_array().unwrap().len()), (&3.into(), 2));
}

#[test]
fn every_backward_step_of_ledger_time_is_reported() {
    // Before version 4, no flag marks such a step.
    for rules in [3, RULES_VERSION] {
        assert_backward_steps_are_reported(World::founded(0, Setting::version(rules)).opened());
    }
}

fn assert_backward_steps_are_reported(mut world: World) {
    let start_ms = world.time_ms;
    let mut steps = Vec::new();
    for _ in 0..2 {
        for time_ms in [start_ms + 3_600_000, start_ms] {
            world.time_ms = time_ms;
            let report = world.report(1, &phase(Phase::Balance));
            assert!(world.submit(report).is_accepted());
        }
        steps.push((world.leaves.len() as u64 - 1, 3_600_000));
    }
    let report = by_group(&build_report(&world, 9));
    let findings = report["time-set-back"]["findings"].as_array().unwrap().iter();
    let found: Vec<_> = findings.map(|one| (one["leaf"].as_u64().unwrap(), one["detail"].as_u64().unwrap())).collect();
    assert_eq!(found, steps);
}
