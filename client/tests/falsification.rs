//! Plants a falsification that one kind of evidence contradicts, and looks for it in every output.
//!
//! The expected figures come from the planted ones, never from the assessment. `TAMGA_SEED` selects other figures.

use crate::paper_audit::boards::audit_paper;
use crate::prelude::*;
use tamga_platform::entropy::random_bytes;
use tamga_site::PublishedState;
use tamga_site::view::Views;
use tamga_test_election::counted::opening;
use tamga_test_election::doubts::{confirm, file_copy};
use tamga_test_election::{EMBARGO_MS, World, sign_genesis, station_code, unit};

/// Words that no output may contain on an honest day.
const ALARMS: [&str; 7] =
    ["disputed", "refute", "Warning:", "second look", "differs from the", "class=\"differs\"", "(detail:"];

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Witness {
    Scanner,
    Copy,
    EarlierProtocol,
    AuditBoard,
}

/// An election of three stations. On paper, two are tied and the third gives all its votes to candidate 1.
struct Night {
    plan: Plan4,
    world: World,
    station: u32,
    ballots: u64,
    /// The votes that the station's protocol gives to candidate 2 instead. If there are any, they decide the election.
    moved: u64,
}

impl Night {
    fn new(witnesses: &[Witness], is_falsified: bool) -> Self {
        let seed: u64 = std::env::var("TAMGA_SEED").map_or(0, |seed| seed.parse().unwrap());
        let dice: [u8; 4] = random_bytes(&SeededEntropy::new(seed * 4 + witnesses[0] as u64));
        let station = 1 + u32::from(dice[0] % 3);
        let ballots = 21 + u64::from(dice[1] % 10);
        let moved = if is_falsified { ballots - u64::from(dice[2] % 10) } else { 0 };
        let tied = 6 + u64::from(dice[3] % 9);
        let paper = |number: u32| if number == station { [ballots, 0, 0, 0, 0] } else { [tied, tied, 0, 0, 0] };
        let voters = |number: u32| paper(number).iter().sum::<u64>();

        let plan = plan();
        let mut world = World::open_4(&plan, &[1, 2, 3]);
        (1..=3).for_each(|number| world.admit(number, number, 0..voters(number) as u32));
        (1..=3).for_each(|number| world.close_4(number, [voters(number), 0]));
        assert!(world.seal_voting_4().is_accepted());
        if witnesses.contains(&Witness::Scanner) {
            let scanned = opening(1, paper(station), &[(station, 1)], Basis::Machine);
            assert!(world.by_members(station, &scanned).is_accepted());
        }
        if witnesses.contains(&Witness::Copy) {
            file_copy(&mut world, station, &paper(station));
        }
        for number in (1..=3).filter(|number| *number != station || witnesses.contains(&Witness::EarlierProtocol)) {
            file(&mut world, number, paper(number));
        }
        file(&mut world, station, [ballots - moved, moved, 0, 0, 0]);
        if witnesses.contains(&Witness::AuditBoard) {
            audit_paper(&mut world, &[1, 2, 3].map(|station| (station, paper(station))));
        }
        Self { plan, world, station, ballots, moved }
    }

    /// Returns a node's response to `/api/v1/results`.
    fn read_api(&self, ledger: &SavedLedger) -> Value {
        let trust = Trust::from_submission(sign_genesis(&self.plan.election()), None).unwrap();
        let checkpoint = trust.verify_checkpoint(ledger.file("copy/checkpoint").as_bytes()).unwrap();
        let views = Views::default();
        let published = PublishedState::new(&checkpoint, views.compute(&self.world.state));
        tamga_site::json::results(&published)
    }

    fn save(&self) -> SavedLedger {
        SavedLedger::new(&self.plan.election(), &self.world)
    }
}

fn plan() -> Plan4 {
    let mut plan = Plan4 { single_constituency: true, majority: true, ..Plan4::newest() };
    plan.founding.stations.truncate(3);
    plan
}

fn file(world: &mut World, station: u32, counts: [u64; 5]) {
    let is_correction = world.state.unit(unit(station)).unwrap().protocol(Basis::Hand).is_some();
    let protocol = Protocol { explanation: is_correction.into(), ..protocol_4(station, &counts, &[]) };
    assert!(world.file_protocol(station, &protocol).is_accepted());
}

/// Reads the console's overview, its printed result and a station's page.
#[tokio::main(flavor = "current_thread")]
async fn read_console(ledger: &SavedLedger, station: u32) -> [String; 3] {
    let line = format!("--json commission copy --genesis {} --folder console --no-browser", ledger.genesis);
    let console = ledger.desk.program(&line).serve().await;
    let browser = Browser { client: PageClient::open(console.announced("address")).await };
    // On a busy machine, the console prints its address before its first audit has finished.
    let overview = browser.client.wait_for_page("/en/overview", "id=\"attention\"").await;
    [overview, browser.get("/en/result").await, browser.get(&format!("/en/stations/{station}")).await]
}

fn between<'a>(text: &'a str, start: &str, end: &str) -> &'a str {
    text.split_once(start).unwrap_or_else(|| panic!("no {start} in {text}")).1.split(end).next().unwrap()
}

fn read_first_sheet(ledger: &SavedLedger, subject: &str) -> String {
    ledger.output(&format!("bundle copy {subject} --out bundle"));
    ledger.output("verify bundle --ledger copy --lang en --html court.html");
    between(&ledger.file("court.html"), "<section", "</section>").to_owned()
}

/// Every output about one ledger, grouped by what it must say about a falsification.
struct Outputs {
    /// These only have room for the standing.
    titles: Vec<String>,
    /// These also say who gained how many votes.
    reports: Vec<String>,
    /// These show the station's accounts side by side.
    tables: Vec<String>,
    /// These name the station's problem.
    lists: Vec<String>,
    /// The assessment of the contest, from the API and the commands.
    json: [Value; 3],
    stations_on_board: String,
}

impl Outputs {
    fn new(night: &Night, ledger: &SavedLedger) -> Self {
        let station = night.station;
        let code = station_code(station);
        ledger.output("mirror copy mirror");
        let page = |path: &str| ledger.file(&format!("mirror/en/{path}/index.html"));
        let [overview, printed, console_station] = read_console(ledger, station);
        let [results, audit, anomalies, export] =
            ["results copy", "audit copy --html audit.html", "anomalies copy", "export copy --out tables"]
                .map(|command| ledger.output(command));
        let home = page(".");
        let mut titles: Vec<String> = [("<title>", "</title>"), ("<h1>", "</h1>"), ("\"og:description\"", ">")]
            .map(|(start, end)| between(&home, start, end).to_owned())
            .into();
        titles.extend([&results, &audit, &anomalies, &export].map(|text| text.lines().next().unwrap().to_owned()));
        titles.push(ledger.file("mirror/en/chart/1.svg"));
        let warn = |what: &str| ledger.run(&format!("record draft {what} copy --out draft")).err;
        let sheet = read_first_sheet(ledger, &format!("--station {code}"));
        let api = night.read_api(ledger);
        Self {
            titles,
            stations_on_board: between(between(&overview, "id=\"attention\"", "</li>"), "<strong>", "<").to_owned(),
            json: [api, ledger.json("results copy"), ledger.json("audit copy")]
                .map(|answer| answer["assessment"]["contests"][0].clone()),
            tables: vec![page(&format!("stations/{station}")), console_station, sheet.clone()],
            lists: vec![ledger.output(&format!("unit copy --station {code}")), page("irregularities")],
            reports: vec![
                home,
                page("results"),
                page("candidates/1/2"),
                overview,
                printed,
                results,
                audit,
                anomalies,
                sheet,
                read_first_sheet(ledger, "--constituency 1"),
                between(&ledger.file("audit.html"), "<section id=\"en\"", "What was checked").to_owned(),
                ledger.file("tables/nist-sp-1500-100.json"),
                warn("seal results --yes --by org1 --by org2"),
            ],
        }
    }
}

fn assert_found_everywhere(witness: Witness) {
    let night = Night::new(&[witness], true);
    let Night { station, ballots, moved, .. } = night;
    let ledger = night.save();
    let outputs = Outputs::new(&night, &ledger);
    let standing = if witness == Witness::AuditBoard { "refuted" } else { "disputed" };
    let verb = standing.trim_end_matches('d');
    let margin = 2 * moved - ballots;
    outputs.titles.iter().for_each(|text| assert_says(text, &[verb], &[]));
    for text in &outputs.reports {
        let figures = [format!(" +{moved}; "), format!(" −{moved}."), format!(": {margin}.")];
        assert_says(text, &[verb, &figures[0], &figures[1], &figures[2], "Next step:"], &["(detail:"]);
    }
    let row = format!(">{ballots}</td><td class=\"n\">{}</td><td class=\"n\">−{moved}<", ballots - moved);
    outputs.tables.iter().for_each(|text| assert_says(text, &["class=\"accounts\"", &row, "second look"], &[]));
    let problem = format!("differs from the protocol in force. Ballots counted differently: {moved}.");
    outputs.lists.iter().for_each(|text| assert_says(text, &[&problem], &[]));
    for contest in &outputs.json {
        assert_eq!(contest["standing"], standing);
        assert_eq!(contest["dispute"]["units"][0]["unit"], json!(unit(station)));
        assert_eq!(contest["dispute"]["gains"], json!([-moved.cast_signed(), moved, 0, 0, 0]));
    }
    assert_eq!(outputs.stations_on_board, "1");
    let sums = [format!(",{standing},{margin},"), format!(",1,2,{moved},0,{moved}")];
    assert_says(&ledger.file("tables/assessment.csv"), &[&sums[0], &sums[1]], &[]);
    assert_says(&ledger.file("tables/accounts.csv"), &[",differs,", &format!(",{ballots},1,{ballots}")], &[]);
}

#[test]
fn every_output_reports_a_protocol_that_its_scanner_contradicts() {
    assert_found_everywhere(Witness::Scanner);
}

#[test]
fn every_output_reports_a_protocol_that_a_copy_contradicts() {
    assert_found_everywhere(Witness::Copy);
}

#[test]
fn every_output_reports_a_protocol_that_overwrites_the_true_one() {
    assert_found_everywhere(Witness::EarlierProtocol);
}

#[test]
fn every_output_reports_a_winner_whom_the_paper_refutes() {
    assert_found_everywhere(Witness::AuditBoard);
}

#[test]
fn no_output_raises_an_alarm_on_an_honest_day() {
    let night = Night::new(&[Witness::Scanner, Witness::Copy, Witness::EarlierProtocol, Witness::AuditBoard], false);
    let Outputs { titles, reports, tables, lists, json, stations_on_board } = Outputs::new(&night, &night.save());
    [titles, reports, tables, lists].concat().iter().for_each(|text| assert_says(text, &[], &ALARMS));
    assert!(json.iter().all(|contest| contest["standing"] == "settled"), "{json:?}");
    assert_eq!(stations_on_board, "0");
}

#[test]
fn a_confirmed_correction_ends_the_dispute_and_keeps_the_false_figures_visible() {
    let mut night = Night::new(&[Witness::Copy], true);
    file(&mut night.world, night.station, [night.ballots, 0, 0, 0, 0]);
    confirm(&mut night.world, night.station);
    let ledger = night.save();
    std::fs::create_dir(ledger.desk.path("tables")).unwrap();
    let earlier_export = format!("election,checkpoint_sha256\n{},{}=\n", "ab".repeat(32), "A".repeat(43));
    ledger.desk.write("tables/accounts.csv", &earlier_export);
    let outputs = Outputs::new(&night, &ledger);
    assert!(!ledger.desk.path("tables/accounts.csv").exists());
    [outputs.titles, outputs.reports].concat().iter().for_each(|text| assert_says(text, &[], &ALARMS));
    outputs.tables.iter().for_each(|text| assert_says(text, &["superseded", &format!(">{}<", night.moved)], &ALARMS));
}

#[test]
fn admissions_that_arrive_after_the_protocol_resolve_its_flag() {
    let mut world = World::open_4(&plan(), &[1, 2, 3]);
    world.admit(1, 1, 0..12);
    world.time_ms = EMBARGO_MS;
    file(&mut world, 1, [20, 0, 0, 0, 0]);
    let resolved = format!("resolved by entries {}–", world.state.size());
    (12..20).for_each(|number| assert!(world.identify(1, 1, voter(1, number)).is_accepted()));
    world.close_4(1, [20, 0]);
    let ledger = SavedLedger::new(&plan().election(), &world);
    ledger.output("mirror copy mirror");
    let [.., console] = read_console(&ledger, 1);
    let site = ledger.file("mirror/en/irregularities/index.html");
    for text in [read_first_sheet(&ledger, "--station North/2"), ledger.output("anomalies copy"), site, console] {
        assert_says(&text, &[&resolved], &["second look", "Protocol flagged"]);
    }
}
