//! Tests paper protocols against untidy elections, and compares each supposed result with a really recorded one.

use super::Dice;
use super::exports::{HEADING, found_ledger};
use serde_json::{Value, json};
use std::path::PathBuf;
use std::sync::Arc;
use tamga_import::election::{TypedProtocol, TypedProtocols, protocol_headings, read_confirmed_protocols};
use tamga_ledger::definition::{CountingRule, Definition, StationLabel};
use tamga_ledger::ids::{Digest, Maybe};
use tamga_ledger::kinds::{ActEffect, Basis, ENDORSEMENT_TOPIC, Form, Issuer, Stage, Statement};
use tamga_ledger::record::Scope;
use tamga_ledger::results::Results;
use tamga_platform::disk::OsDisk;
use tamga_platform::entropy::SeededEntropy;
use tamga_test_election::doubts::{file_copy, presidential_plan, vote};
use tamga_test_election::planned::{legal_act, protocol_4, transcribed};
use tamga_test_election::protocols::ProtocolsPlan;
use tamga_test_election::{World, record_key, relation, unit};
use tamga_verify::source::DirectorySource;
use tamga_verify::verify::VerifiedSource;
use tamga_words::Language;
use tamga_workflows::papers::{NamedFile, PaperForm, examine_papers, prepare_inputs, write_paper_table};
use tamga_workflows::support::error::describe_failure;
use tamga_workflows::support::outcome::Outcome;
use tamga_workflows::table::TableInput;

const QUORUM: [u32; 3] = [2, 3, 4];

/// Founds a ledger of protocols under `rule`, with up to two constituencies. The second half of the stations is in the
/// last one.
fn found_under(rule: &str, constituencies: u32, edit: impl Fn(&mut ProtocolsPlan)) -> World {
    let stations = [1, 1, constituencies, constituencies].map(|home| (home, 500));
    let mut plan = ProtocolsPlan::with_stations(&vec![3; constituencies as usize], &stations);
    plan.founding.relations.push(relation(&["9"], 0, &["@invalid"], 1));
    let mut words = rule.split(' ');
    let name = words.next().unwrap();
    let parameters = words.filter_map(|word| word.split_once('=')).map(|(key, value)| (key.into(), value.into()));
    match name {
        "majority" => plan.majority = true,
        _ => plan.extra.counting_rules = vec![CountingRule::new(0, name.to_owned(), parameters.collect())],
    }
    for constituency in &mut plan.constituencies {
        constituency.seats =
            [("closed-lists", 7), ("referendum", 0)].iter().find(|one| one.0 == name).map_or(1, |one| one.1);
        for (candidate, name) in constituency.candidates.iter_mut().zip(["Misalova", "Ulguev", "Primerov"]) {
            candidate.name_ky = name.to_owned();
            candidate.name_ru = name.to_owned();
        }
    }
    edit(&mut plan);
    plan.found()
}

/// Candidate 1 wins by 440 votes to 400.
fn publish_close_race() -> World {
    let mut world = found_under("plurality", 1, |_| ());
    (1..=4).for_each(|station| assert!(world.publish(station, &[110, 100, 20, 0, 5]).is_accepted()));
    world
}

/// A copy of a ledger on disk, which a court tests papers against.
struct Court<'a> {
    world: &'a World,
    folder: PathBuf,
}

impl Drop for Court<'_> {
    fn drop(&mut self) {
        let _ = std::fs::remove_dir_all(&self.folder);
    }
}

impl<'a> Court<'a> {
    fn new(world: &'a World) -> Self {
        let name = format!("papers-{}-{:?}", std::process::id(), std::thread::current().id());
        let folder = PathBuf::from(env!("CARGO_TARGET_TMPDIR")).join(name);
        world.write_copy(&folder);
        Self { world, folder }
    }

    fn definition(&self) -> &Definition {
        self.world.state.definition()
    }

    fn form(&self) -> &Form {
        self.definition().forms().values().next().unwrap()
    }

    fn read(&self, table: impl AsRef<[u8]>) -> Result<TypedProtocols, String> {
        let read = read_confirmed_protocols(&TableInput::new(table.as_ref()), self.definition(), self.form(), true);
        read.map(|((typed, _), _)| typed).map_err(|error| error.to_string())
    }

    /// Returns the exhibit's JSON and its report, or the reason for refusing it.
    fn report(&self, typed: &TypedProtocols) -> Result<(Value, String), String> {
        let state = &self.world.state;
        let source = DirectorySource::new(Arc::new(OsDisk), &self.folder);
        let opened = VerifiedSource::open(&source, &state.election_id()).unwrap();
        let outcome = Outcome::collect(Language::En, None, |session| {
            let table = NamedFile { name: "papers.csv".to_owned(), bytes: Vec::new() };
            let inputs = prepare_inputs(typed, table, Vec::new(), Vec::new(), &opened)?;
            let exhibit = examine_papers(&typed.protocols, &Default::default(), self.form(), &opened, state, session)?;
            Ok((json!(exhibit), exhibit.render_report(&inputs, Language::En).replace('\u{a0}', " ")))
        });
        outcome.result.map_err(|failure| describe_failure(&failure, Language::En))
    }

    fn test_table(&self, table: &str) -> (Value, String) {
        self.report(&self.read(table).unwrap()).unwrap()
    }

    fn test_paper(&self, paper: TypedProtocol) -> (Value, String) {
        self.report(&TypedProtocols { protocols: vec![paper], ..TypedProtocols::default() }).unwrap()
    }

    /// Lists a protocol's figures in the order of the form's fields.
    fn list_fields(&self, lines: [u64; 4], counts: &[u64]) -> Vec<u64> {
        let definition = self.definition();
        let against_all = counts.get(3).filter(|_| definition.offers_against_all());
        let invalid = counts.get(4).filter(|_| definition.has_roll());
        lines.iter().chain(&counts[..3]).chain(against_all).chain(invalid).copied().collect()
    }

    /// Enters a station's figures in every way that there is, and returns the one paper that they all make.
    fn enter(&self, station: u32, fields: &[u64]) -> TypedProtocol {
        let definition = self.definition();
        let code = definition.station_code(station);
        let form = PaperForm::new(definition, self.form(), &code, Language::En).ok().unwrap();
        assert_eq!(form.labels.len(), fields.len(), "{:?}", form.labels);
        let paper = form.fill(1, &fields.iter().map(|figure| u32::try_from(*figure).ok()).collect::<Vec<_>>());
        assert_eq!(paper.unit, unit(station));

        let row = fields.iter().map(u64::to_string).collect::<Vec<_>>().join(";");
        let ballot = definition.constituency(definition.shown_constituency(station));
        let headings = protocol_headings(definition, self.form(), ballot, Language::Ru).join(";");
        let attached = write_paper_table(&paper, definition, self.form(), Language::Ky).ok().unwrap();
        let mut tables = vec![attached, format!("{headings}\n{code};1;{row}\n").into_bytes()];
        // Only a ledger of protocols reads the layout of a commission's export.
        let label = definition.station_label(station).filter(|_| definition.is_protocols_only());
        if let Some(StationLabel { district, code, .. }) = label {
            let against_all = if definition.offers_against_all() { ";Against all" } else { "" };
            let headings = format!("District;Station;Voters;Took part;Invalid;Valid;n2;n3;n7{against_all}");
            tables.push(format!("{headings}\n{district};{code};{row}\n").into_bytes());
        }
        for table in tables {
            let mut read = self.read(&table).unwrap();
            let order = |code: &String| self.form().lines.iter().position(|line| line.code == *code);
            read.protocols[0].lines.sort_by_key(|(code, _)| order(code));
            let context = String::from_utf8_lossy(&table);
            assert_eq!(
                (&read.protocols[..], read.unused, read.dropped),
                (&[paper.clone()][..], vec![], vec![]),
                "{context}"
            );
        }
        paper
    }
}

/// Returns each contest's official result and standing, as the report's JSON has them.
fn list_results(world: &World) -> Vec<Value> {
    let results = Results::new(&world.state);
    let to_json = |(result, contest): (_, &tamga_ledger::assessment::ContestAssessment)| {
        let mut value = json!(result);
        value["standing"] = json!(contest.standing);
        value
    };
    results.official(world.state.definition()).zip(&results.contests).map(to_json).collect()
}

fn list_column(exhibit: &Value, premise: &str) -> Vec<Value> {
    let mut results: Vec<Value> =
        exhibit["constituencies"].as_array().unwrap().iter().map(|one| one[premise].clone()).collect();
    results.sort_by_key(|result| result["constituency"].as_u64());
    results
}

fn record_act(world: &mut World, scope: Scope, effect: ActEffect) {
    let act = legal_act(&world.leaves.len().to_string(), Issuer::Court, effect);
    assert!(world.by_organisations(&QUORUM, scope, &act).is_accepted());
}

/// Records these counts as the station's protocol, and has a quorum confirm it.
fn record_and_confirm(world: &mut World, station: u32, counts: &[u64]) {
    let verdict = match world.state.definition().has_roll() {
        true => world.file_protocol_by(
            unit(station),
            &QUORUM.map(record_key),
            &transcribed(protocol_4(station, counts, &[])),
        ),
        false => world.publish(station, counts),
    };
    assert!(verdict.is_accepted(), "{verdict}");
    let protocol = world.state.unit(unit(station)).unwrap().protocol(Basis::Hand).unwrap().id;
    if world.state.election().unwrap().rules_version >= 5 {
        return record_act(world, Scope::Unit(unit(station)), ActEffect::Confirm { protocol });
    }
    for organisation in QUORUM {
        let body =
            Statement { topic: ENDORSEMENT_TOPIC, subject: Maybe(Some(Digest(protocol.0))), text: String::new() };
        assert!(world.by_organisations(&[organisation], Scope::Election, &body).is_accepted());
    }
}

/// Spreads `ballots` over a ballot on which the first two candidates are close.
fn draw_counts(dice: &Dice, ballots: u64, world: &World) -> [u64; 5] {
    let against_all = u64::from(world.state.definition().offers_against_all());
    let [third, invalid] = [dice.roll(4), dice.roll(3)].map(|count| count as u64);
    let rest = ballots - third - against_all - invalid;
    let first = rest / 4 + dice.roll(rest as usize / 2) as u64;
    [first, rest - first, third, against_all, invalid]
}

const KINDS: u64 = 8;

/// Plays an election night, which may leave a correction, an observer's copy or a recount order unanswered. Returns
/// the ledger, and the station that the night's trouble is at.
fn play_night(seed: u64) -> (World, u32) {
    let dice = Dice(SeededEntropy::new(seed));
    let mut world = match seed % KINDS {
        0 => found_under("plurality", 2, |_| ()),
        1 => found_under("majority", 1, |plan| plan.extra.presentation = None),
        2 => found_under("closed-lists method=dhondt", 2, |_| ()),
        3 => found_under("referendum proposal=1", 1, |_| ()),
        4 => found_under("plurality", 1, |plan| plan.settings().remote_ballots_max = vec![500]),
        kind => World::open_4(&presidential_plan(kind as u32 - 1), &[1, 2]),
    };
    let has_roll = world.state.definition().has_roll();
    if has_roll {
        vote(&mut world, [24, 24], [24, 24]);
    }
    let file = |world: &mut World, station: u32| {
        let counts = draw_counts(&dice, if has_roll { 24 } else { 240 }, world);
        let body = protocol_4(station, &counts, &[]);
        let verdict = if has_roll { world.file_protocol(station, &body) } else { world.publish(station, &counts) };
        assert!(verdict.is_accepted(), "{verdict}");
    };
    let stations = world.state.definition().stations().keys().filter(|one| !world.state.is_unused_spare(**one)).count();
    (1..=stations as u32).for_each(|station| file(&mut world, station));
    if world.state.definition().remote_ballots_max(1) > 0 {
        assert!(world.publish_remote_total(1, Basis::Hand, &[60, 50, 5, 0, 1]).is_accepted());
    }
    let station = 1 + dice.roll(stations) as u32;
    match dice.roll(4) {
        0 => file(&mut world, station),
        1 => {
            let counts = draw_counts(&dice, 24, &world);
            file_copy(&mut world, station, &counts);
        }
        2 => record_act(&mut world, Scope::Station(station), ActEffect::Recount),
        _ => {}
    }
    (world, station)
}

fn check_figures(seed: u64) {
    let (world, station) = play_night(seed);
    let court = Court::new(&world);
    let in_force = world.state.unit(unit(station)).unwrap().protocol(Basis::Hand).unwrap();
    let own = court.list_fields(std::array::from_fn(|index| in_force.lines[index].value), &in_force.counts);
    let (exhibit, _) = court.test_paper(court.enter(station, &own));
    assert_eq!((&exhibit["papers"][0]["finding"], &exhibit["papers"][0]["faults"]), (&json!("agrees"), &json!([])));
    assert_eq!(list_column(&exhibit, "published"), list_results(&world));

    let name = tamga_labels::places::unit_code(court.definition(), unit(station));
    for index in 0..own.len() {
        let mut fields = own.clone();
        fields[index] += 1;
        let (exhibit, report) = court.test_paper(court.enter(station, &fields));
        let paper = &exhibit["papers"][0];
        assert_eq!((&paper["finding"], &paper["station"]), (&json!("differs"), &json!(name)), "seed {seed}, {index}");
        let cell = format!("<strong>≠ {}</strong>", own[index]);
        assert!(report.contains(&cell), "seed {seed}, field {index}: {report}");
    }
}

/// Returns the paper's effect.
fn check_suppositions(seed: u64) -> String {
    let (world, station) = play_night(seed);
    let has_roll = world.state.definition().has_roll();
    let ballots = if has_roll { 24 } else { 240 };
    let counts = draw_counts(&Dice(SeededEntropy::new(!seed)), ballots, &world);
    let court = Court::new(&world);
    let lines = [if has_roll { 30 } else { 500 }, ballots, counts[4], ballots - counts[4]];
    let (exhibit, _) = court.test_paper(court.enter(station, &court.list_fields(lines, &counts)));

    let (mut corrected, _) = play_night(seed);
    record_and_confirm(&mut corrected, station, &counts);
    assert_eq!(list_column(&exhibit, "if_papers_right"), list_results(&corrected), "seed {seed}");
    let (mut annulled, _) = play_night(seed);
    record_act(&mut annulled, Scope::Station(station), ActEffect::Annul);
    assert_eq!(list_column(&exhibit, "if_annulled"), list_results(&annulled), "seed {seed}");
    exhibit["effect"].as_str().unwrap().to_owned()
}

#[test]
fn ledgers_own_figures_agree_and_each_changed_one_is_reported() {
    (0..KINDS).for_each(check_figures);
}

#[test]
fn supposed_results_equal_those_that_are_really_recorded() {
    let effects: Vec<String> = (0..2 * KINDS).map(check_suppositions).collect();
    assert!(["changes", "unchanged"].iter().all(|one| effects.iter().any(|effect| effect == one)), "{effects:?}");
}

#[test]
#[ignore = ".ci/release stories: plays hundreds of elections"]
fn papers_are_right_in_many_more_elections() {
    for seed in 2 * KINDS..40 * KINDS {
        check_figures(seed);
        check_suppositions(seed);
    }
}

const VOTES: &str = "Station,Took part,Invalid,Valid,Misalova,Ulguev,Primerov\n";

#[test]
fn impossible_paper_is_called_so_and_elects_nobody() {
    let world = publish_close_race();
    let court = Court::new(&world);
    let cases = [
        (format!("{VOTES}North/4,235,5,330,110,200,20\n"), "(335) than voters who took part (235)"),
        (format!("{VOTES}North/4,1135,5,1130,110,1000,20\n"), "(1,135) than the station's ceiling allows (500)"),
        (format!("{VOTES}North/4,400,5,230,110,200,20\n"), "R1 (L10 = @valid) does not hold: 230 against 330"),
    ];
    for (table, evidence) in cases {
        let (exhibit, report) = court.test_table(&table);
        assert_eq!(
            (&exhibit["effect"], &exhibit["constituencies"][0]["if_papers_right"]),
            (&json!("impossible"), &Value::Null)
        );
        let report = report.replace("&#39;", "'").replace("&#x27;", "'").replace("1 135", "1,135");
        let headline = report.split("<table").next().unwrap();
        assert!(headline.contains("are impossible") && headline.contains(evidence), "{headline}");
        assert!(!report.contains("Elected: Ulguev"), "{report}");
    }
    // These votes are possible, but not with the ledger's number of voters.
    let (exhibit, _) = court.test_table("Station,Misalova,Ulguev,Primerov\nNorth/4,110,200,20\n");
    assert_eq!((&exhibit["effect"], &exhibit["papers"][0]["omission"]), (&json!("undecided"), &json!("incomplete")));
}

#[test]
fn paper_with_more_ballots_than_a_closed_station_can_have_served_is_impossible() {
    let world = tamga_test_election::doubts::counted(6, &[7, 5, 0, 0, 0]);
    let capacity = world.state.capacity(unit(1), 1).unwrap();
    let court = Court::new(&world);
    for (ballots, omission) in [(capacity, Value::Null), (capacity + 1, json!("impossible"))] {
        let fields = court.list_fields([ballots, ballots, 0, ballots], &[0, ballots, 0, 0, 0]);
        let (exhibit, report) = court.test_paper(court.enter(1, &fields));
        assert_eq!(exhibit["papers"][0]["omission"], omission);
        assert_eq!(report.contains("than the station admitted voters (12)"), ballots > 12, "{report}");
    }
}

#[test]
fn paper_with_too_few_ballots_to_show_still_replaces_the_published_counts() {
    let mut world = publish_close_race();
    let (exhibit, _) = Court::new(&world).test_table(&format!("{VOTES}North/4,7,0,7,1,6,0\n"));
    record_and_confirm(&mut world, 2, &[1, 6, 0, 0, 0]);
    assert_eq!(list_column(&exhibit, "if_papers_right"), list_results(&world));
    assert_eq!(exhibit["constituencies"][0]["if_papers_right"]["counts"], json!([330, 300, 60, 0, 15]));
}

#[test]
fn archived_ledger_answers_a_paper_as_it_did_before_its_seals() {
    let mut world = publish_close_race();
    let table = format!("{VOTES}North/4,235,5,230,60,150,20\n");
    let (before, _) = Court::new(&world).test_table(&table);
    for (signers, stage) in [(&[1][..], Stage::Voting), (&[1, 2], Stage::Results), (&[1, 2, 3], Stage::Archive)] {
        assert!(world.seal_by(signers, stage).is_accepted());
    }
    assert_eq!(before["effect"], "changes");
    assert_eq!(Court::new(&world).test_table(&table).0, before);
}

#[test]
fn conflicting_papers_each_get_an_outcome() {
    let world = publish_close_race();
    let court = Court::new(&world);
    let list_winners = |exhibit: &Value| -> Vec<(Value, Value)> {
        let results = exhibit["constituencies"][0]["if_each_right"].as_array().unwrap().iter();
        results.map(|one| (one["elected"][0]["position"].clone(), one["standing"].clone())).collect()
    };
    let settled = |position: u32| (json!(position), json!("settled"));
    let reversed = "North/4,235,5,230,60,150,20\n";
    let (exhibit, _) = court.test_table(&format!("{VOTES}{reversed}North/4,236,6,230,60,150,20\n"));
    assert_eq!((&exhibit["effect"], list_winners(&exhibit)), (&json!("changes"), vec![settled(2), settled(2)]));

    let (exhibit, report) = court.test_table(&format!("{VOTES}{reversed}North/4,235,5,230,110,100,20\n"));
    assert_eq!((&exhibit["effect"], list_winners(&exhibit)), (&json!("undecided"), vec![settled(2), settled(1)]));
    assert!(report.contains("depends on which is right") && report.contains("If paper 2 of station North/4 is right"));

    // Each conflict moves 30 of the 40 votes that matter, so one paper only decides if it is the published one.
    let both = ["North/4", "South/1"].map(|code| format!("{code},235,5,230,110,100,20\n{code},235,5,230,95,115,20\n"));
    let (exhibit, _) = court.test_table(&format!("{VOTES}{}", both.concat()));
    let disputed = (json!(1), json!("disputed"));
    assert_eq!(list_winners(&exhibit), [settled(1), disputed.clone(), settled(1), disputed]);
    assert_eq!(exhibit["effect"], "undecided");
}

#[test]
fn report_is_refused_with_the_name_of_a_column_that_is_not_compared() {
    let world = publish_close_race();
    let court = Court::new(&world);
    let refuse = |table: &str| court.read(table).and_then(|typed| court.report(&typed)).err();
    let table =
        |heading: &str, cell: &str| format!("Station,Misalova,Ulguev,Primerov,{heading}\nNorth/4,110,100,20,{cell}\n");
    for (heading, cell) in
        [("Photo", "17"), ("Ballots received", "480"), ("Invalid", "5O"), ("n1", "3"), ("Against all", "3")]
    {
        assert!(refuse(&table(heading, cell)).is_some_and(|error| error.contains(heading)), "{heading}");
    }
    for (heading, cell) in [("Note", "signed late"), ("Invalid", "?"), ("Against all", "0"), ("№", "1")] {
        assert_eq!(refuse(&table(heading, cell)), None, "{heading}");
    }
}

#[test]
fn station_is_found_by_its_code_and_never_by_its_number_in_records() {
    let world = publish_close_race();
    let court = Court::new(&world);
    let find = |typed: &str| {
        let form = PaperForm::new(court.definition(), court.form(), typed, Language::En).ok();
        let in_table = court.read(format!("Station,Took part\n{typed},235\n")).ok();
        let found = in_table.map(|read| read.protocols[0].unit.station);
        assert_eq!(form.map(|form| form.fill(1, &[]).unit.station), found, "{typed}");
        found
    };
    let typed = ["4", "№ 4", "1", "South/2", "north/02", "2", "3", "North/1"];
    assert_eq!(typed.map(find), [Some(2), Some(2), Some(4), Some(3), Some(1), None, None, None]);
    assert!(court.read("District,Station,Took part\nSouth,4,235\n").is_err());
}

#[test]
fn table_that_defined_an_election_is_read_as_its_papers() {
    let rows = "2,900,5,380,320\n3,900,4,330,310\n4,900,3,270,290\n9,900,2,250,260\n";
    let ledger = found_ledger(rows, 0);
    let definition = ledger.world.state.definition();
    let form = definition.forms().values().next().unwrap();
    let table = TableInput::new(format!("{},Photo\n3,900,4,330,310,17\n", HEADING.trim_end()));
    let ((typed, _), _) = read_confirmed_protocols(&table, definition, form, true).unwrap();
    let [paper] = &typed.protocols[..] else { panic!("{typed:?}") };
    assert_eq!(definition.station_code(paper.unit.station), "3");
    assert_eq!((paper.lines.len(), &paper.counts[..]), (form.lines.len(), &[330, 310, 0, 4].map(Some)[..]));
    assert_eq!(typed.dropped, ["Photo"]);
}
