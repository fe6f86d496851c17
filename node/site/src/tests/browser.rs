//! Checks the pages of rules version 4 elections in Chromium, with axe-core (`tests/browser/site.mjs`).
//!
//! The mirrors that it checks stay in `target/browser/site/`, with screenshots of their pages if `TAMGA_GALLERY=1`.

use std::path::Path;
use std::process::Command;
use std::sync::Arc;

use tamga_ledger::codec;
use tamga_ledger::definition::{Base, EmbargoRule, Territory, VisitorCounts, Visitors, part_digest};
use tamga_ledger::entry::{Entry, Payload};
use tamga_ledger::judge::IntegrationOutcome;
use tamga_ledger::kinds::{
    ActEffect, Basis, Body as _, Candidate, Code, Constituency, Counters, DefinitionPart, Election, GRANTS_MAX,
    HolderClass, Issuer, KeyRegistration, Kind, OfficialHour, Phase, ProtocolBasis, Stage, Station, Title,
};
use tamga_ledger::record::{RECORD_BYTES_MAX, Scope};
use tamga_ledger::state::State;
use tamga_ledger::submission::{Submission, authenticate};
use tamga_test_election::counted::opening;
use tamga_test_election::planned::{Plan4, legal_act, members, protocol_4};
use tamga_test_election::tools;
use tamga_test_election::{World, bodies, device_key, id, member_key, registry_key, sign_genesis, tag, unit, voter};

use super::build_site;
use super::outcomes::{self, parliamentary_evening};
use super::paper_audit::{plan_audit, recount, roll_dice};
use super::results::counted_parliament;
use crate::files::MirrorFiles;
use crate::view::Views;
use crate::{PublishedState, Site};

const HOUR_MS: u64 = 3_600_000;
/// The time at which the polls open: 24 January 2027, 08:00 in Bishkek.
const OPENS_MS: u64 = 1_800_756_000_000;
const CLOSES_MS: u64 = OPENS_MS + 12 * HOUR_MS;
const ROLL: u32 = 190;
/// Fictitious candidates.
const CANDIDATES: [&str; 5] = ["Асанов Азамат", "Бекова Айгүл", "Исаков Данияр", "Осмонова Бермет", "Саматов Нурлан"];
/// Each region's name in three languages, its position on the map, and the candidates' votes at the first of its two
/// stations.
const REGIONS: [([&str; 3], [u8; 2], [u64; 5]); 10] = [
    (["Бишкек шаары", "Город Бишкек", "Bishkek"], [3, 0], [33, 58, 9, 7, 3]),
    (["Чүй облусу", "Чуйская область", "Chuy region"], [2, 0], [39, 46, 10, 6, 3]),
    (["Ысык-Көл облусу", "Иссык-Кульская область", "Issyk-Kul region"], [4, 0], [73, 21, 8, 5, 2]),
    (["Нарын облусу", "Нарынская область", "Naryn region"], [3, 1], [68, 17, 9, 4, 4]),
    (["Талас облусу", "Таласская область", "Talas region"], [1, 0], [34, 15, 43, 3, 2]),
    (["Жалал-Абад облусу", "Джалал-Абадская область", "Jalal-Abad region"], [2, 1], [81, 16, 7, 6, 2]),
    (["Ош шаары", "Город Ош", "Osh city"], [1, 2], [49, 31, 12, 9, 4]),
    (["Ош облусу", "Ошская область", "Osh region"], [2, 2], [87, 14, 8, 5, 3]),
    (["Баткен облусу", "Баткенская область", "Batken region"], [0, 2], [79, 11, 6, 8, 2]),
    (["Чет өлкө", "За рубежом", "Abroad"], [4, 2], [18, 33, 3, 2, 1]),
];
const STATIONS: u32 = 2 * REGIONS.len() as u32;

fn title([ky, ru, en]: [&str; 3]) -> Title {
    Title { ky: ky.to_owned(), ru: ru.to_owned(), en: en.to_owned() }
}

/// Returns a station's votes for the candidates, followed by its votes against all and its invalid ballots.
fn counts(station: u32) -> Vec<u64> {
    let votes = REGIONS[(station as usize - 1) / 2].2;
    let spread = |(votes, place): (u64, u32)| votes + u64::from(station * place % 4);
    votes.into_iter().chain([1, 0]).zip(1..).map(spread).collect()
}

/// Returns the genesis record's body and the definition of a presidential election with ten regions.
fn define_presidential() -> (Election, Vec<DefinitionPart>) {
    let mut plan = Plan4 { single_constituency: true, majority: true, ..Plan4::new() };
    plan.founding.stations = (1..=STATIONS).map(|number| (number, 0, 1)).collect();
    plan.founding.opens_ms = OPENS_MS;
    plan.founding.closes_ms = CLOSES_MS;
    plan.founding.embargo_ms = CLOSES_MS;
    plan.choices().visitors = Visitors::Everybody;
    plan.choices().visitor_counts = VisitorCounts::Joined;
    plan.choices().embargo = EmbargoRule::OwnStation;
    plan.choices().turnout_base = Base::IdentifiedVoters;
    plan.extra.without_scanner = (1..=STATIONS).map(unit).collect();
    for ((names, tile, _), number) in REGIONS.into_iter().zip(1..) {
        let mut region = Territory::new(number, 0, title(names), vec![2 * number - 1, 2 * number]);
        region.tile = tile.to_vec();
        plan.extra.territories.push(region);
    }
    let mut parts = plan.parts();
    let candidate = |(name, position): (&str, u32)| Candidate {
        position,
        name_ky: name.to_owned(),
        name_ru: name.replace('ү', "у"),
        sex: Code::from_number(u8::from(position % 2 == 0)),
    };
    let candidates = CANDIDATES.into_iter().zip(1..).map(candidate).collect();
    let country = title(["Кыргыз Республикасы", "Кыргызская Республика", "Kyrgyz Republic"]);
    parts[0].content = codec::encode(&vec![Constituency { number: 1, title: country, seats: 1, candidates }]);
    let mut stations: Vec<Station> = codec::decode(&parts[1].content, RECORD_BYTES_MAX).unwrap();
    stations.iter_mut().for_each(|station| station.title = format!("УИК № {}", station.number));
    parts[1].content = codec::encode(&stations);

    let hour = |step: u64| OfficialHour { label: format!("{}:00", 8 + 2 * step), at_ms: OPENS_MS + 2 * step * HOUR_MS };
    let mut election = Election {
        title: title(["Президентти шайлоо", "Выборы Президента", "Election of the President"]),
        parts: parts.iter().map(|part| part_digest(&part.to_bytes())).collect(),
        official_hours: (1..=5).map(hour).collect(),
        ..plan.election()
    };
    election.organisations.iter_mut().for_each(|one| one.title = title([&one.name; 3].map(String::as_str)));
    (election, parts)
}

/// Submits a record, but skips the test world's usual check of judging it again from disk. That check is slow with
/// thousands of voters.
fn submit_quickly(world: &mut World, submission: &Submission) {
    let authentic = authenticate(&submission.to_bytes(), &world.state.election_id(), &world.state).unwrap();
    world.state.advance_time(world.time_ms);
    let IntegrationOutcome::Leaf(leaf) = world.state.integrate(world.time_ms, authentic) else {
        panic!("no new entry")
    };
    assert!(leaf.verdict.is_accepted(), "{}", leaf.verdict);
    world.leaves.push(*leaf);
}

fn open_polls(election: &Election, parts: &[DefinitionPart]) -> World {
    let mut world = World { state: State::empty(), time_ms: OPENS_MS - HOUR_MS, sequence: 1, leaves: Vec::new() };
    assert!(world.submit(&sign_genesis(election)).is_accepted());
    parts.iter().for_each(|part| assert!(world.by_organisations(&[1], Scope::Election, part).is_accepted()));
    let registry_kinds = [Kind::RollChunk, Kind::Identification];
    let mut grants = vec![world.grant(&registry_key(), HolderClass::Registry, Scope::Election, &registry_kinds)];
    for station in 1..=STATIONS {
        let device = device_key(station);
        grants.push(world.grant(&device, HolderClass::Device, Scope::Unit(unit(station)), &[Kind::Identification]));
        let kinds = [Kind::StationPhase, Kind::Protocol];
        grants.extend(
            members(station).map(|key| world.grant(&key, HolderClass::Member, Scope::Station(station), &kinds)),
        );
    }
    for grants in grants.chunks(GRANTS_MAX) {
        let registration = KeyRegistration { grants: grants.to_vec() };
        assert!(world.by_organisations(&[1, 2], Scope::Election, &registration).is_accepted());
    }
    for station in 1..=STATIONS {
        let roll = bodies::roll((0..ROLL).map(|number| tag(voter(station, number))));
        assert!(world.record(Scope::Station(station), &[&registry_key()], &roll).is_accepted());
    }
    world.appoint_holders();
    assert!(world.seal(Stage::Roll).is_accepted());
    world.time_ms = OPENS_MS;
    (1..=STATIONS).for_each(|station| report(&mut world, station, Phase::Open, Counters::default()));
    world
}

fn report(world: &mut World, station: u32, phase: Phase, counters: Counters) {
    let body = bodies::phase(phase, ROLL, counters, id(&member_key(station, 1)));
    assert!(world.by_members(station, &body).is_accepted());
}

/// Admits the voters who arrive in `periods`. The day is divided into six two-hour periods.
fn admit_voters(world: &mut World, periods: std::ops::Range<u32>) {
    for period in periods {
        world.time_ms = OPENS_MS + u64::from(2 * period + 1) * HOUR_MS;
        for station in 1..=STATIONS {
            let voters = counts(station).iter().sum::<u64>() as u32;
            for number in voters * period / 6..voters * (period + 1) / 6 {
                let identification = world.identification(station, station, voter(station, number));
                submit_quickly(world, &identification);
            }
        }
    }
}

fn count(world: &mut World, stations: impl Iterator<Item = u32>) {
    for station in stations {
        world.time_ms += 7 * 60_000;
        assert!(world.count_4(station, &counts(station), &[]).is_accepted());
    }
}

fn write_mirror(folder: &Path, (site, latest): (Arc<Site>, Arc<PublishedState>)) {
    let site = Arc::new(Site { is_mirror: true, ..Arc::into_inner(site).unwrap() });
    let put = |file: &str, bytes: &[u8]| {
        let path = folder.join(file);
        std::fs::create_dir_all(path.parent().unwrap())?;
        std::fs::write(path, bytes)
    };
    let has_rounds = folder.ends_with("runoff");
    let mut files =
        MirrorFiles::default().with_other_round("https://second.example".parse().ok().filter(|_| has_rounds));
    files.write(&site, &latest, "https://results.example", put).unwrap();
}

fn write_presidential_mirrors(folder: &Path) {
    let (election, parts) = define_presidential();
    let mut world = open_polls(&election, &parts);
    let write =
        |name: &str, world: &World| write_mirror(&folder.join(name), build_site(&election, world, &Views::default()));
    admit_voters(&mut world, 0..4);
    write("president-voting", &world);
    admit_voters(&mut world, 4..6);
    world.time_ms = CLOSES_MS;
    for station in 1..=STATIONS {
        let counters = world.true_counters(station);
        report(&mut world, station, Phase::Close, counters);
    }
    assert!(world.seal_voting_4().is_accepted());
    count(&mut world, (1..=STATIONS).filter(|station| station % 2 == 1 && *station < 19));
    write("president-counting", &world);
    count(&mut world, (1..=STATIONS).filter(|station| station % 2 == 0 || *station == 19));
    audit_ballots(&mut world);
    write("president", &world);
}

/// Builds a first round without a winner, in which station 1's hand count differs from its scanner's.
fn first_round_with_a_scanner_mismatch() -> outcomes::Election {
    let mut election = outcomes::presidential_evening(outcomes::presidential_plan());
    assert!(election.world.by_members(1, &opening(1, [20, 0, 0, 0, 0], &[(1, 1)], Basis::Machine)).is_accepted());
    (1..=3).for_each(|station| outcomes::count(&mut election, station, [9, 8, 2, 0, 1]));
    outcomes::count(&mut election, 4, [5, 4, 1, 0, 0]);
    election
}

/// Writes a mirror in which a recount's order is cancelled, with the QR codes of the protocol and of the recount.
fn write_cancelled_recount(folder: &Path) {
    let read_last_code = |world: &World| {
        let entry = Entry::from_bytes(&world.leaves.last().unwrap().entry).unwrap();
        let Payload::Full(signed) = entry.payload else { panic!("the protocol was rejected") };
        tamga_labels::links::encode_protocol(&signed, 1, None).concat()
    };
    let mut plan = outcomes::presidential_plan();
    plan.founding.rules = 6;
    let mut election = outcomes::presidential_evening(plan);
    outcomes::count(&mut election, 1, [9, 8, 2, 0, 1]);
    let world = &mut election.world;
    let first = read_last_code(world);
    let order = legal_act("1", Issuer::Court, ActEffect::Recount);
    assert!(world.by_organisations(&[1], Scope::Station(1), &order).is_accepted());
    let act = world.leaves.last().unwrap().id;
    let mut protocol = protocol_4(1, &[8, 9, 2, 0, 1], &[]);
    protocol.basis = ProtocolBasis::Recount.code();
    assert!(world.file_protocol(1, &protocol).is_accepted());
    let codes = serde_json::json!({ "inForce": first, "setAside": read_last_code(world) });
    let cancellation = legal_act("2", Issuer::Appeal, ActEffect::Cancel { act });
    assert!(world.by_organisations(&[1], Scope::Election, &cancellation).is_accepted());
    write_mirror(folder, election.site());
    std::fs::write(folder.join("codes.json"), codes.to_string()).unwrap();
}

/// Runs a paper audit, in which the first audit board finds that one vote was counted for the wrong candidate.
fn audit_ballots(world: &mut World) {
    plan_audit(world);
    roll_dice(world);
    let mut miscounted = 1;
    while let Some(drawn) = tamga_paper_audit::status(&world.state).unwrap().units_to_count().first().copied() {
        let mut found = counts(drawn.station);
        found[2] -= miscounted;
        found[3] += std::mem::take(&mut miscounted);
        recount(world, drawn.station, &found, &[]);
    }
}

#[test]
#[ignore = ".ci/run: needs Chromium and the npm packages"]
fn pages_are_accessible_and_add_up_in_a_browser() {
    let root = Path::new(env!("CARGO_MANIFEST_DIR")).join("../..");
    let chromium = tools::chromium();
    let out = root.join("target/browser");
    let mirrors = out.join("site/mirrors");
    let _ = std::fs::remove_dir_all(&mirrors);
    write_presidential_mirrors(&mirrors);
    write_cancelled_recount(&mirrors.join("recount"));
    write_mirror(&mirrors.join("runoff"), first_round_with_a_scanner_mismatch().site());
    write_mirror(&mirrors.join("parliament-counting"), parliamentary_evening().site());
    write_mirror(&mirrors.join("parliament"), counted_parliament().site());
    let ran =
        Command::new("node").arg(root.join("tests/browser/site.mjs")).args([chromium, mirrors, out]).output().unwrap();
    let printed = String::from_utf8_lossy(&ran.stdout);
    assert!(ran.status.success(), "{printed}{}", String::from_utf8_lossy(&ran.stderr));
    println!("{printed}");
}
