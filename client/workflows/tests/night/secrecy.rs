//! Two elections that differ only in withheld or hidden votes give the same public bytes, apart from salted values.
//!
//! Nothing lists those values. Each election is played again with other secrets, but the same public nonces and keys.
//! A byte may only depend on the votes if it also depends on the secrets. So a plain digest is found in any field, and
//! so is a signature over one.

use super::exports::{HEADING, ROWS, found_ledger};
use std::collections::BTreeMap;
use tamga_author::counting::UnitSeed;
use tamga_author::paper_protocol::{Field, UnitRecords};
use tamga_ledger::documents::{MediaType, NamedDocument, Page};
use tamga_ledger::ids::{Digest, Maybe};
use tamga_ledger::kinds::{Basis, Phase, Protocol, ProtocolNotice};
use tamga_ledger::parallel::OfficialCounts;
use tamga_ledger::record::Scope;
use tamga_test_election::planned::Plan4;
use tamga_test_election::{World, founding, parallel, scanner_key, unit};
use tamga_verify::report::{Stamp, nist_report, tables, unit_report};
use tamga_workflows::import::{Completeness, ImportRequest};
use tamga_workflows::table::{OfficialTable, TableInput};

/// With this many secrets, a salted byte or hexadecimal digit is hardly ever the same under all of them.
const SECRETS: u8 = 7;

/// The votes that an election must keep secret.
#[derive(Debug, Clone, Copy)]
struct SecretVotes {
    /// A pile of three ballots, for the first two candidates.
    few: [u64; 2],
    /// The one ballot that a scanner has not read.
    jammed: [u64; 2],
}

const VOTES: [SecretVotes; 3] = [
    SecretVotes { few: [1, 2], jammed: [1, 0] },
    SecretVotes { few: [3, 0], jammed: [1, 0] },
    SecretVotes { few: [1, 2], jammed: [0, 1] },
];

/// Everything that an election has made public, by name.
type PublicBytes = BTreeMap<String, Vec<u8>>;

/// Returns the name of the first output in which the votes change a byte that no secret changes.
fn find_leak(play: impl Fn(SecretVotes, [u8; 32]) -> PublicBytes) -> Option<String> {
    let base = play(VOTES[0], [1; 32]);
    let resalted: Vec<PublicBytes> = (2..=SECRETS).map(|secret| play(VOTES[0], [secret; 32])).collect();
    VOTES[1..].iter().find_map(|votes| {
        let other = play(*votes, [1; 32]);
        let leaks = |name: &&String| {
            let Some((own, other)) = base.get(*name).zip(other.get(*name)) else { return true };
            let is_salted = |at: usize| resalted.iter().any(|one| one[*name].get(at) != own.get(at));
            own.len() != other.len() || (0..own.len()).any(|at| own[at] != other[at] && !is_salted(at))
        };
        base.keys().chain(other.keys()).find(leaks).map(|name| format!("{name}, with {votes:?}"))
    })
}

/// Collects the entries, those of the `scans` that nodes serve, and the reports.
fn collect_public_bytes(world: &World, scans: &[Vec<u8>]) -> PublicBytes {
    let state = &world.state;
    let entries = || (0..).zip(world.leaves.iter().map(|leaf| leaf.entry.as_slice()));
    let mut all: PublicBytes = entries().map(|(leaf, entry)| (format!("entry {leaf}"), entry.to_vec())).collect();
    let is_served =
        |named: &&NamedDocument| state.check_page(named, &Page::single(named.digest, MediaType::Jpeg, 0)).is_ok();
    let is_paper = |named: &&NamedDocument| matches!(named.scope, Scope::Unit(_));
    for named in state.documents().iter().filter(is_paper).filter(is_served) {
        let scan = scans.iter().find(|scan| digest_scan(scan) == named.digest).unwrap();
        all.insert(format!("document of entry {}", named.leaf), scan.clone());
    }
    let view = tamga_verify::verify::results(state);
    let stamp = Stamp { election: String::new(), size: 1, sha256: String::new(), rehearsal: true };
    let exports = tables(&view, state.definition(), &stamp).unwrap();
    all.extend(exports.into_iter().map(|table| (table.name.to_owned(), table.csv)));
    let nist = nist_report(&view, state.definition(), state.election().unwrap(), &stamp, 0);
    all.insert("NIST report".to_owned(), nist.to_string().into());
    for id in state.definition().units() {
        let report = serde_json::to_vec(&unit_report(state, id, entries())).unwrap();
        all.insert(format!("report of {id:?}"), report);
    }
    all
}

/// Returns a photograph of a protocol. Its noise is as secret as a salt, but anybody who gets it can read the counts.
fn photograph(counts: &[u64], noise: [u8; 32]) -> Vec<u8> {
    [format!("{counts:?}").as_bytes(), &noise].concat()
}

fn digest_scan(scan: &[u8]) -> Digest {
    Digest(blake3::hash(scan).into())
}

fn write_table(SecretVotes { few: [first, second], .. }: SecretVotes, jammed: [u64; 2]) -> String {
    let scanned = [380 - jammed[0], 320 - jammed[1]];
    let rows = ROWS.replace("380,320", &format!("{},{}", scanned[0], scanned[1]));
    let total = [scanned[0] + 600 + first, scanned[1] + 600 + second];
    format!("{HEADING}{rows}4,900,0,{first},{second}\nTotal,3600,12,{},{}\n", total[0], total[1])
}

/// Publishes both counts, each with a small station and a row of totals. One scanner lacks a ballot.
fn play_imports(votes: SecretVotes, secret: [u8; 32], order: [Basis; 2]) -> PublicBytes {
    let mut ledger = found_ledger(&format!("{ROWS}4,900,0,20,20\n"), 0);
    ledger.salt = secret;
    for basis in order {
        let table = write_table(votes, if basis == Basis::Machine { votes.jammed } else { [0, 0] });
        let request = ImportRequest { basis, completeness: Completeness::Unknown, ..ledger.request(&table) };
        let report = ledger.file(&request, |_| ()).unwrap();
        assert!(report.is_complete() && report.withheld == ["4"], "{report:?}");
    }
    let has_scanner = |station| ledger.world.state.unit(unit(station)).unwrap().protocol(Basis::Machine).is_some();
    assert_eq!([1, 2].map(has_scanner), [false, true]);
    collect_public_bytes(&ledger.world, &[])
}

/// Builds three stations' records as their program does. The first has visitors, and the second only three voters. At
/// the first and the third a ballot jams, and the third also writes its columns the other way round.
fn play_stations(votes: SecretVotes, secret: [u8; 32]) -> PublicBytes {
    let pile = |[first, second]: [u64; 2]| vec![first, second, 0, 0, 0];
    let few = pile(votes.few);
    let scanned = pile([4 - votes.jammed[0], 9 - votes.jammed[1]]);
    let stations = [
        (1, 13, BTreeMap::from([(1, scanned.clone()), (2, few.clone())]), [(1, pile([4, 9])), (2, few.clone())].into()),
        (2, 3, BTreeMap::from([(1, few.clone())]), BTreeMap::from([(1, few)])),
        (3, 13, BTreeMap::from([(2, scanned)]), BTreeMap::from([(2, pile([9, 4]))])),
    ];
    let mut world = World::open_4(&Plan4::newest(), &[1, 2, 3]);
    stations.iter().for_each(|(station, voters, ..)| world.admit(*station, *station, 0..*voters));
    world.admit(1, 3, 20..23);
    world.time_ms = founding(4).closes_ms;
    let founded = world.state.clone();
    let id = founded.election_id();
    let definition = founded.definition();
    let builder = |station| UnitRecords::new(&id, founded.election().unwrap(), definition, unit(station));
    let mut openings = Vec::new();
    for (station, _, scanned, _) in &stations {
        let (batch, opening) = builder(*station).scanner_records(UnitSeed::new(secret), scanned).unwrap();
        assert!(world.record(Scope::Unit(unit(*station)), &[&scanner_key(*station)], &batch).is_accepted());
        assert!(world.report(unit(*station), Phase::Close, world.true_counters(*station)).is_accepted());
        openings.push(opening);
    }
    assert!(world.seal_voting_4().is_accepted());
    let mut scans = Vec::new();
    let mut notices = Vec::new();
    for ((station, voters, _, hand), opening) in stations.into_iter().zip(openings) {
        let form = definition.forms().values().next().unwrap();
        let sheet = builder(station).sheet(form, hand.keys().copied());
        let lines = vec![30, voters.into(), 0, voters.into()];
        let rows = hand.iter().map(|(constituency, counts)| (*constituency, counts)).chain([(0, &lines)]);
        let figures = rows.flat_map(|(constituency, figures)| {
            (0..).zip(figures).map(move |(place, figure)| (Field { constituency, place }, *figure as u32))
        });
        let (body, _) = builder(station).hand_protocol(&sheet, &figures.collect(), &UnitSeed::new(secret)).unwrap();
        let scan = photograph(&hand.into_values().flatten().collect::<Vec<_>>(), secret);
        assert!(
            world.file_protocol(station, &Protocol { scan: Maybe(Some(digest_scan(&scan))), ..body }).is_accepted()
        );
        scans.push(scan);
        if opening.is_some_and(|one| world.state.must_report_scanner_difference(unit(station), &one.counts)) {
            assert!(world.by_members(station, &ProtocolNotice::SCANNER_DIFFERS).is_accepted());
            notices.push(station);
        }
    }
    assert_eq!(notices, [3]);
    let public = collect_public_bytes(&world, &scans);
    assert_eq!(public.keys().filter(|name| name.starts_with("document")).count(), 1);
    public
}

/// Builds an inbox's records: the copies of a large and a small station with their photographs, and the official table.
fn play_inbox(votes: SecretVotes, secret: [u8; 32]) -> PublicBytes {
    let mut plan = parallel::plan();
    plan.founding.rules = founding(4).rules;
    let mut world = World::defined_4(&plan);
    world.time_ms = plan.founding.embargo_ms;
    let [first, second] = votes.few;
    let mut scans = Vec::new();
    for (station, counts) in [(1, [12, 8, 0, 0, 0]), (2, [first, second, 0, 0, 0])] {
        let scan = photograph(&counts, secret);
        assert!(world.file_copy(1, station, &counts, Some(digest_scan(&scan))).is_accepted());
        scans.push(scan);
    }
    let text =
        format!("УИК;К2;К3;К7;Против всех;Недействительные\nNorth/2;12;8;0;0;0\nNorth/4;{first};{second};0;0;0\n");
    let definition = world.state.definition();
    let table = OfficialTable::read(&TableInput::new(text), definition, definition.forms().values().next().unwrap());
    let table = table.unwrap();
    assert_eq!(table.counts.len(), 2);
    let source = table.label_source(&world.state, "commission.example");
    for (station, counts) in table.counts {
        let body = OfficialCounts::from(world.state.build_official_figures(station, world.time_ms, &source, counts));
        assert!(world.by_organisations(&[1], Scope::Unit(unit(station)), &body).is_accepted());
    }
    collect_public_bytes(&world, &scans)
}

#[test]
fn imports_publish_nothing_that_depends_on_a_withheld_vote() {
    for order in [[Basis::Machine, Basis::Hand], [Basis::Hand, Basis::Machine]] {
        assert_eq!(find_leak(|votes, secret| play_imports(votes, secret, order)), None);
    }
}

#[test]
fn stations_publish_nothing_that_depends_on_a_hidden_vote() {
    assert_eq!(find_leak(play_stations), None);
}

#[test]
fn inbox_publishes_nothing_that_depends_on_a_withheld_vote() {
    assert_eq!(find_leak(play_inbox), None);
}

#[test]
fn digest_under_a_known_salt_is_found() {
    let leak = find_leak(|votes, _| play_imports(votes, [0; 32], [Basis::Hand, Basis::Machine]));
    assert!(leak.is_some_and(|name| name.starts_with("entry")));
}
