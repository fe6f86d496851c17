//! Election files: legal choices, territories, imports, the founders' text and the second round.

pub(crate) use crate::cards::assert_prints;
use crate::prelude::*;
use tamga_author::author::check_protocol;
use tamga_author::election::{DefinitionFolder, DefinitionSource, shipped_election};
use tamga_ledger::codec;
use tamga_ledger::definition::*;
use tamga_ledger::kinds::{KeyRevocation, RotationReason};
use tamga_test_election as kit;
use tamga_test_election::World;

const SMALL: &str = "example-president-small-v6";

pub(crate) struct MainFile(pub(crate) String);

impl DefinitionSource for MainFile {
    fn read(&self, name: &str) -> Result<Vec<u8>, String> {
        if name == "e" { Ok(self.0.clone().into_bytes()) } else { Err(format!("{name} is not here")) }
    }
}

pub(crate) fn shipped_text(code: &str) -> String {
    String::from_utf8(shipped_election(code).unwrap().read("election.toml").unwrap()).unwrap()
}

pub(crate) fn real(text: &str) -> String {
    let text = text.replace("rehearsal = true", "rehearsal = false").replace("\"rehearsal.", "\"");
    ["Машыгуу: ", "Учения: ", "Тренировка: ", "Rehearsal: "].iter().fold(text, |text, mark| text.replace(mark, ""))
}

pub(crate) fn without_placeholders(text: &str) -> String {
    text.split_inclusive('\n').filter(|line| !line.starts_with("placeholders")).collect()
}

pub(crate) fn read_folder(desk: &Desk, folder: &str) -> ElectionPlan {
    let (files, name) = DefinitionFolder::from_main_file(&OsDisk, &desk.path(folder).join("election.toml"));
    ElectionPlan::read(&files, &name).unwrap_or_else(|problems| panic!("{problems}"))
}

/// Replaces `from` with `to`, and expects exactly one error, on the first line that contains `at`. Its wording goes
/// into the snapshot.
#[track_caller]
pub(crate) fn assert_one_error(text: &str, from: &str, to: &str, at: &str) {
    assert!(text.contains(from), "{from}");
    let text = text.replacen(from, to, 1);
    let problems = ElectionPlan::read(&MainFile(text.clone()), "e").unwrap_err();
    let line = text[..text.find(at).unwrap()].matches('\n').count() + 1;
    assert!(matches!(&problems.list[..], [one] if one.line == line), "{line}: {problems}");
    snapshot::add(&format!("{from:?} becomes {to:?}"), &problems.list[0].what);
}

#[test]
fn the_election_of_2027_sets_every_choice_and_confirms_none() {
    let plan = ElectionPlan::from_shipped("kg-2027-president-v6").unwrap();
    let definition = plan.definition();
    let choices = definition.choices();
    assert_eq!((plan.rules_version(), plan.notices()), (6, &[][..]));
    assert!(Choice::ALL.iter().all(|one| choices.source(*one).unwrap().confirmation == Confirmation::Unconfirmed));
    assert_eq!(choices.majority_base, Base::Line("4".to_owned()));
    assert_eq!(choices.cancelled_limit(), Some(CancelledLimit::new(1, 3, StruckVotes::Counted)));
    assert_eq!(definition.registration_order(1), Some(&[3, 1, 2, 5, 4][..]));
    assert!(definition.admits(1, 2_000) && definition.shown_constituency(2_619) == 1);
    let regions = definition.territories().iter().filter(|territory| territory.is_region());
    assert_eq!(regions.map(|region| definition.stations_in(region.number).len()).sum::<usize>(), 2_619);
    assert!(definition.units().all(|unit| !unit.is_mobile()));
}

#[test]
fn the_reference_page_gives_the_source_of_every_choice() {
    let page = include_str!("../../docs/reference/legal-choices.md");
    let (_, table) = page.split_once("## Articles and sources").unwrap();
    let text = shipped_text("kg-2027-president-v6");
    let (_, sources) = text.split_once("\n[law.sources]\n").unwrap();
    let keys: Vec<&str> = sources.lines().map_while(|line| line.split_once(" = ")).map(|(key, _)| key).collect();
    assert_eq!(keys.len(), Choice::ALL.len());
    for key in keys {
        let row = table.lines().find(|row| row.starts_with(&format!("| `{key}`")));
        assert!(row.is_some_and(|row| row.ends_with("| no |")), "{key}: {row:?}");
    }
}

#[test]
fn each_mistake_gives_one_error_on_its_line() {
    let _snapshot = snapshot!();
    let text = without_placeholders(&shipped_text(SMALL));
    let on_own_line = [
        ("version = 6\n", "version = 7\n"),
        ("visitors = \"everybody\"", "visitors = \"all\""),
        ("majority_base = \"line 4\"", "majority_base = \"line 44\""),
        ("majority_base = \"line 4\"", "majority_base = \"signatures\""),
        ("turnout_base = \"line 4\"", "turnout_base = \"line 8\""),
        ("turnout_base = \"line 4\"", "turnout_base = \"roll\""),
        ("share_base = \"line 4\"", "share_base = \"valid-ballots\""),
        ("\"1/3\"", "\"3/1\""),
        ("\"20 days\"", "\"3 weeks\""),
        ("\"man\", registration = 1", "\"man\",  registration = 2"),
        ("\"woman\", registration = 3", "\"woman\""),
        ("territory = 5", "territory = 6"),
        ("tile = [0, 1]", "tile = [0, 300]"),
        ("\nscanner = false", "\nscanner = \"no\""),
    ];
    for (from, to) in on_own_line {
        assert_one_error(&text, from, to, to.trim_start_matches('\n'));
    }
    assert_one_error(&text, "territory = 5\n", "", "[[stations]]\nnumber = 1002");
    assert_one_error(&text, "territory = 5", "territory = 4", "[[territory]]\nnumber = 5");
    assert_one_error(&text, "number = 5\nregion = 1", "number = 5\nregion = 4", "[[territory]]\nnumber = 5");
    assert_one_error(&text, "tile = [0, 1]", "tile = [1, 0]", "[[territory]]\nnumber = 2");
    assert_one_error(&real(&text), "ties = \"earlier-registration\"", "", "[law]");
    let joined = "visitor_counts = \"joined\"";
    assert_one_error(&shipped_text("example-small-v6"), "visitor_counts = \"hidden\"", joined, joined);
}

#[test]
fn founders_read_names_local_times_and_choices() {
    let desk = Desk::new();
    let words = [
        "2. Бекова Айгүл / Бекова Айгуль (order of registration: 3)",
        "the last closes at 2027-01-24 21:00 (UTC+6)",
        "Every voter may vote at any station [not confirmed]",
        "A winner needs more than half of: line 4 of the protocols [article 55(4), 37(3), not confirmed]",
        "(not checked by the ledger)",
        "rules version 6",
        "any one of them can stop publication",
    ];
    assert_prints(&desk.ceremony("draft", &["--election", SMALL]), 0, &words);
    assert_prints(&desk.ceremony("draft", &["--election", SMALL, "--rules", "5"]), 2, &["needs rules version 6"]);
    assert_prints(&desk.tamga(&["election", "show", SMALL]), 0, &["Regions: 3; districts: 2", "(stations: 3)"]);
}

#[test]
fn check_asks_to_confirm_the_disputed_day_of_the_presidential_election() {
    let desk = Desk::new();
    for (code, day, is_disputed) in [
        ("kg-2027-president-v6", "2027-01-24", true),
        (SMALL, "2027-01-27", true),
        (SMALL, "2027-01-25", false),
        ("example-small-v6", "2027-01-24", false),
    ] {
        let folder = format!("{code}-{day}");
        assert_prints(&desk.tamga(&["election", "copy", code, "--day", day, "--out", &folder]), 0, &[]);
        let checked = desk.tamga(&["election", "check", &folder]);
        assert_eq!((checked.code, checked.out.contains("24 or 27 January 2027")), (0, is_disputed), "{checked:?}");
        let json = desk.tamga(&["--json", "election", "check", &folder]);
        assert_eq!(json.out.contains("confirm_day"), is_disputed, "{json:?}");
    }
}

#[test]
fn a_real_election_is_warned_of_the_rehearsal_form_and_needs_four_organisations() {
    let desk = Desk::new();
    desk.write("real/election.toml", &real(&without_placeholders(&shipped_text(SMALL))));
    assert_prints(&desk.tamga(&["election", "check", "real"]), 0, &["WARNING: form kg-president-rehearsal"]);
    assert_prints(&desk.ceremony("draft", &["--election", "real"]), 2, &["at least 4 organisations"]);
    let closed = shipped_text(SMALL).replace("\"everybody\"", "\"other-constituencies\"");
    desk.write("closed/election.toml", &closed);
    assert_prints(&desk.tamga(&["election", "check", "closed"]), 0, &["only the voters on their own roll"]);
}

#[test]
fn an_import_reads_territories_scanners_and_the_order_of_registration() {
    let desk = Desk::new();
    desk.write("election/election.toml", &shipped_text(SMALL));
    desk.write("candidates.csv", "ФИО;Пол;Очередность регистрации\nПервый;м;7\nВторая;ж;2\n");
    let stations = "УИК;Область;ТИК;Вид;Часовой пояс;АСУ;Переносных ящиков\n1;город Бишкек;Ленинский район;;;да;1\n\
                    2;Город Бишкек;Новая;;;нет;\n3;Нарынская;Новая;;;;\n4;;;за рубежом;+05:00;;\n";
    desk.write("stations.csv", stations);
    let import = ["election", "import", "election", "--candidates", "candidates.csv", "--stations", "stations.csv"];
    assert_prints(&desk.tamga(&import), 0, &["Regions: 3; districts: 3"]);
    let plan = read_folder(&desk, "election");
    let definition = plan.definition();
    assert_eq!(definition.registration_order(1), Some(&[2, 1][..]));
    assert_eq!(definition.units_without_scanner(), [UnitId { station: 1, unit: 2 }, UnitId { station: 2, unit: 1 }]);
    let bishkek = definition.region_of(2).unwrap();
    assert_eq!((&bishkek.title.en[..], bishkek.tile_position()), ("Bishkek", Some((1, 0))));
    assert_eq!(definition.territory_of(1).unwrap().title.en, "Lenin district");
    assert_ne!(definition.territory_of(2), definition.territory_of(3), "two regions have a district of this name");
    assert_eq!(definition.region_of(4).unwrap().title.en, "Abroad");
    assert_prints(&desk.tamga(&import), 0, &["already up to date"]);

    desk.write("stations.csv", &stations.replace("Нарынская", "").replace(";нет;", ";сломан;"));
    assert_prints(&desk.tamga(&import), 1, &["row 3: “сломан”", "row 4: the station has no territory"]);
    assert_eq!(read_folder(&desk, "election"), plan);
}

/// Writes a world's ledger into a folder of the desk, as `tamga download` would.
pub(crate) fn save_ledger(desk: &Desk, world: &World, folder: &str) -> String {
    let election = world.state.election_id();
    let trust = Trust::from_entry(&world.leaves[0].entry, &election).unwrap();
    let mut source = StoreSource::from_leaves(&world.leaves, kit::audited::publish(&trust, world, 3));
    source.confidential_public = false;
    download(&source, &trust, &OsDisk, &desk.path(folder), |_, _| {}).unwrap();
    election.to_string()
}

fn revoke(world: &mut World, station: u32) {
    let revocation =
        KeyRevocation { keys: vec![kit::id(&kit::device_key(station))], reason: RotationReason::ALL[0].code() };
    assert!(world.by_organisations(&[1], Scope::Election, &revocation).is_accepted());
}

/// Returns a counted first round without a majority, in which one key is revoked. Candidates 1 and 3 advance, because
/// candidate 2 has withdrawn.
fn first_round() -> (Plan4, World) {
    first_round_with(AgainstAllOption::OnBallot)
}

fn first_round_with(against_all: AgainstAllOption) -> (Plan4, World) {
    first_round_of(Plan4::newest(), against_all)
}

/// Like [`first_round`], with the stations' limits of `plan`.
pub(crate) fn first_round_of(plan: Plan4, against_all: AgainstAllOption) -> (Plan4, World) {
    let mut plan = Plan4 { single_constituency: true, majority: true, mobile_boxes: vec![2], ..plan };
    plan.founding.opens_ms = kit::NOON_MS - 60_000;
    plan.founding.stations.truncate(2);
    plan.extra.without_scanner = vec![UnitId { station: 2, unit: 2 }];
    plan.untidy.withdrawn = Some((1, 2));
    let choices = plan.choices();
    choices.visitors = Visitors::Everybody;
    choices.second_round.against_all = against_all;
    choices.share_base = Base::AllBallots;
    choices.ties = TieRule::EarlierRegistration;
    choices.registration_order = vec![vec![3, 2, 1]];
    choices.cancelled = CancelledLimit::new(1, 3, StruckVotes::Counted);
    choices.deadlines.result_ms = 36 * 3_600_000;
    let mut world = World::open_4(&plan, &[1, 2]);
    let unused = tamga_ledger::kinds::UnitSetup { setup: tamga_ledger::kinds::Setup::Unused.code() };
    [1, 2].into_iter().for_each(|station| world.admit(station, station, 0..12));
    [1, 2].into_iter().for_each(|station| world.close_4(station, [12, 0]));
    assert!(world.by_members_of(UnitId { station: 2, unit: 2 }, &unused).is_accepted());
    assert!(world.seal_voting_4().is_accepted());
    for station in [1, 2] {
        assert!(world.file_protocol(station, &protocol_4(station, &[5, 4, 3, 0, 0], &[])).is_accepted());
    }
    revoke(&mut world, 1);
    (plan, world)
}

/// Writes the first round's ledger to `first` and the second round's definition to `second`. Returns the first's id.
fn make_second_round(desk: &Desk, first: &World) -> String {
    let id = save_ledger(desk, first, "first");
    let make = ["election", "second-round", "first", "--genesis", &id, "--day", "2025-12-14", "--out", "second"];
    assert_prints(&desk.tamga(&make), 0, &["Keys carried over: 8"]);
    id
}

#[test]
fn the_second_round_keeps_stations_territories_choices_and_keys() {
    let desk = Desk::new();
    let (_, world) = first_round();
    make_second_round(&desk, &world);
    let plan = read_folder(&desk, "second");
    let first = world.state.definition();
    let second = plan.definition();
    assert!(plan.rules_version() == 6 && second.is_second_round() && !second.needs_majority());
    assert!(plan.file().origin_prefix.contains("/runoff-1-3/"), "the site takes the candidates' colours from it");
    assert_eq!(second.territories(), first.territories());
    assert_eq!(second.station_labels(), first.station_labels());
    assert_eq!(second.units_without_scanner(), first.units_without_scanner());
    let mut choices = first.choices().clone();
    choices.round = Round::Second;
    choices.registration_order = vec![vec![2, 1]];
    assert_eq!(second.choices(), &choices);
    assert!(second.carried_keys().unwrap().is_revoked(&kit::id(&kit::device_key(1))));
    assert_prints(&desk.ceremony("draft", &["--election", "second"]), 0, &["verify-second-round"]);
}

#[test]
fn a_second_round_without_against_all_blocks_protocols_that_have_such_votes() {
    for (option, is_blocked) in [(AgainstAllOption::OnBallot, false), (AgainstAllOption::NotOnBallot, true)] {
        let desk = Desk::new();
        let (_, world) = first_round_with(option);
        make_second_round(&desk, &world);
        let plan = read_folder(&desk, "second");
        let form = plan.definition().forms().values().next().unwrap();
        assert!(check_protocol(form, &protocol_4(1, &[5, 4, 0, 1], &[])).is_ok());
        assert_eq!(check_protocol(form, &protocol_4(1, &[5, 4, 1, 0], &[])).is_err(), is_blocked, "{option:?}");
    }
}

#[test]
fn a_founder_finds_a_smuggled_key_and_a_swapped_candidate() {
    let desk = Desk::new();
    let (_, mut world) = first_round();
    let id = make_second_round(&desk, &world);
    let verify = |ledger| desk.tamga(&["election", "verify-second-round", ledger, "second", "--genesis", &id]);
    assert_prints(&verify("first"), 0, &["agrees with your audit"]);
    revoke(&mut world, 2);
    save_ledger(&desk, &world, "later");
    assert_prints(&verify("later"), 0, &["Carried keys revoked since then: 1"]);

    let mut carried = read_folder(&desk, "second").definition().carried_keys().unwrap().clone();
    let smuggled = kit::public(&kit::key(9_999));
    carried.keys.push(CarriedKey::new(smuggled, HolderClass::Member, Scope::Station(1), vec![Kind::Protocol as u16]));
    carried.keys.sort_by_key(|key| key.key);
    carried.revoked.clear();
    std::fs::write(desk.path("second/carried-keys.cbor"), codec::encode(&carried)).unwrap();
    let text = std::fs::read_to_string(desk.path("second/election.toml")).unwrap();
    desk.write("second/election.toml", &text.replacen("ru = \"Асанов\"", "ru = \"Другой\"", 1));
    let words = [&smuggled.id().to_string()[..], "list of revoked keys", "not those who advance", "DO NOT SIGN"];
    assert_prints(&verify("later"), 1, &words);
}

#[test]
fn an_audit_of_both_rounds_reports_a_revocation_that_was_not_copied() {
    let desk = Desk::new();
    let (mut plan, mut first) = first_round();
    plan.extra.carried_keys = Some(first.state.keys_to_carry(first.state.definition()));
    let mut second = World::defined_4(&plan);
    revoke(&mut first, 2);
    save_ledger(&desk, &first, "first");
    let id = save_ledger(&desk, &second, "second");
    let listed = desk.tamga(&["--json", "election", "revocations", "second", "first", "--genesis", &id]);
    let report: BTreeMap<String, Value> = serde_json::from_str(&listed.out).unwrap();
    assert_eq!(
        (listed.code, &report["uncopied"][0]["key"]),
        (1, &Value::from(kit::id(&kit::device_key(2)).to_string()))
    );

    // A folder cannot take records, but the command has signed and saved them by then.
    std::fs::create_dir(desk.path("keys")).unwrap();
    tamga_keys::write_key(&OsDisk, &desk.path("keys"), tamga_keys::Purpose::Record, &record_key(4), None).unwrap();
    let copy = ["election", "copy-revocations", "second", "first", "--genesis", &id, "--key", "keys/record.key"];
    let copied = desk.tamga(&[&copy[..], &["--records", "copies", "--sequence", "500"]].concat());
    let saved = std::fs::read(desk.path("copies")).unwrap_or_else(|_| panic!("{copied:?}"));
    let (_length, record) = saved.split_at(4);
    assert!(second.submit(&Submission::from_bytes(record).unwrap()).is_accepted());
    save_ledger(&desk, &second, "after");
    assert_prints(&desk.tamga(&["election", "revocations", "after", "first", "--genesis", &id]), 0, &["No key"]);
}
