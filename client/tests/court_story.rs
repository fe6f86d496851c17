//! Tests the first sheet of the court's report: what it says from the file alone, and what it adds from the ledger.

use crate::paper_audit::boards::audit_paper;
use crate::prelude::*;
use tamga_ledger::kinds;
use tamga_ledger::kinds::{CaseState, ProtocolBasis};
use tamga_test_election::bodies::case_step;
use tamga_test_election::counted::opening;
use tamga_test_election::protocols::ProtocolsPlan;
use tamga_test_election::{World, unit};

/// A counted presidential election with three stations, whose scanners read every ballot as a vote for candidate 1.
struct Case {
    world: World,
    desk: Desk,
}

impl Case {
    fn new(hand_counts: [[u64; 5]; 3]) -> Self {
        let mut plan = Plan4 { single_constituency: true, majority: true, ..Plan4::newest() };
        plan.founding.stations.truncate(3);
        let mut world = World::open_4(&plan, &[1, 2, 3]);
        let stations = || (1..).zip(hand_counts).map(|(station, counts)| (station, counts, counts.iter().sum::<u64>()));
        stations().for_each(|(station, _, ballots)| world.admit(station, station, 0..ballots as u32));
        stations().for_each(|(station, _, ballots)| world.close_4(station, [ballots, 0]));
        assert!(world.seal_voting_4().is_accepted());
        for (station, counts, ballots) in stations() {
            let machine = opening(1, [ballots, 0, 0, 0, 0], &[(station, 1)], Basis::Machine);
            assert!(world.by_members(station, &machine).is_accepted());
            assert!(world.file_protocol(station, &protocol_4(station, &counts, &[])).is_accepted());
        }
        Self { world, desk: Desk::new() }
    }

    /// Candidate 1 has a majority only with station 1.
    fn close() -> Self {
        Self::new([[27, 2, 1, 0, 0], [5, 6, 1, 0, 0], [5, 5, 2, 0, 0]])
    }

    fn act(&mut self, number: &str, scope: Scope, effect: ActEffect) -> RecordId {
        assert!(self.world.by_organisations(&[1], scope, &legal_act(number, Issuer::Court, effect)).is_accepted());
        self.world.state.acts().last().unwrap().id
    }

    fn refile(&mut self, basis: ProtocolBasis, counts: [u64; 5]) {
        let protocol = Protocol { basis: basis.code(), explanation: 1, ..protocol_4(1, &counts, &[]) };
        let verdict = self.world.file_protocol(1, &protocol);
        assert!(verdict.is_accepted(), "{verdict}");
    }

    fn save_ledger(&self, folder: &str) {
        drop(std::fs::remove_dir_all(self.desk.path(folder)));
        self.world.write_copy(&self.desk.path(folder));
    }

    fn run(&self, command: &str) -> Ran {
        let genesis = self.world.state.election_id().to_string();
        self.desk.tamga(&command.split(' ').chain(["--genesis", &genesis]).collect::<Vec<_>>())
    }

    fn output(&self, command: &str) -> String {
        let ran = self.run(command);
        assert_eq!(ran.code, 0, "{command}: {ran:?}");
        ran.out
    }

    /// Runs a command that succeeds, with its pins in the desk's own folder, and returns its output.
    fn output_with_pins(&self, arguments: &[&str]) -> String {
        let home = self.desk.path("home");
        let program = self.desk.program("").env("XDG_CONFIG_HOME", &home).env("HOME", &home).env("APPDATA", &home);
        program.args(arguments).run_blocking().ended_with(0).out
    }

    /// Saves the ledger as `copy`, and a bundle about this subject as `bundle`.
    fn bundle(&self, subject: &str) {
        self.save_ledger("copy");
        self.output(&format!("bundle copy {subject} --out bundle"));
    }

    /// Returns the English summary sheet, as HTML with ordinary spaces and plain cells.
    fn first_sheet(&self, options: &str) -> String {
        self.output(format!("verify bundle --html report.html --lang en {options}").trim());
        let page = std::fs::read_to_string(self.desk.path("report.html")).unwrap();
        page.split("<section").nth(1).unwrap().replace('\u{a0}', " ").replace("<td class=\"n\">", "<td>")
    }

    fn findings(&self) -> Value {
        serde_json::from_str::<Value>(&self.output("verify bundle --ledger copy --json")).unwrap()["ledger"].take()
    }
}

#[test]
fn the_first_sheet_reports_an_annulment_and_what_it_decides() {
    let mut case = Case::close();
    case.act("12/3", Scope::Station(1), ActEffect::Annul);
    case.bundle("--station North/2");
    let act = "Act 12/3 of 30.11.2025 (court of first instance; final), station North/2: annuls the vote";
    let counts = ["<td>30</td><td>27</td><td>−3</td>", "Ballots counted differently: 3."];
    let alone = case.first_sheet("");
    let limits = ["This file contains an act that annuls the vote: station North/2.", "This file cannot show it"];
    assert_says(&alone, &[&[act], &counts[..], &limits].concat(), &["†", "In force", "Verified", "constituency"]);

    let audited = case.first_sheet("--ledger copy");
    let findings = [
        "The vote is annulled: station North/2. †",
        "In force. †",
        "Yes. The outcome depends",
        "As it stands. Second round",
        "If its annulment were cancelled. Elected",
        "This file has every entry on this subject.",
    ];
    assert_says(&audited, &[&[act], &counts[..], &findings].concat(), &["differently: 3. †", "constituency"]);
    assert_says(&case.output("verify bundle --ledger copy"), &findings, &[]);
}

#[test]
fn the_first_sheet_lists_open_cases_and_flagged_and_rejected_records() {
    let mut case = Case::close();
    case.bundle("--station North/4");
    assert_says(&case.first_sheet(""), &["<h2>Irregularities</h2>"], &["Open case", "Rejected (identification)"]);

    let next = case.world.state.size().get();
    assert!(!case.world.identify(2, 2, voter(2, 0)).is_accepted());
    assert!(case.world.by_organisations(&[1], Scope::Station(2), &case_step(CaseState::Filed, None)).is_accepted());
    let opened_by = case.world.leaves.last().unwrap().id;
    case.bundle("--station North/4");
    let open = format!("Open case: complaint, filed. Entries: {}.</li>", next + 1);
    assert_says(&case.first_sheet(""), &[&open, "Rejected (identification): ", &format!("Entries: {next}.</li>")], &[]);

    // Only the ledger knows that the case has been withdrawn since the bundle was made.
    let withdrawal = case_step(CaseState::Withdrawn, Some(opened_by));
    assert!(case.world.by_organisations(&[1], Scope::Station(2), &withdrawal).is_accepted());
    case.save_ledger("copy");
    let closed = format!("Closed case: complaint, withdrawn. Entries: {}. †", next + 2);
    assert_says(&case.first_sheet("--ledger copy"), &[&closed], &["Open case"]);
}

/// The act that cancels an annulment is never in the station's bundle.
#[test]
fn only_the_ledger_says_whether_an_act_is_in_force() {
    let mut case = Case::close();
    let annulment = case.act("12/3", Scope::Station(1), ActEffect::Annul);
    let suspension = case.act("14", Scope::Election, ActEffect::Suspend { act: annulment });
    case.act("99", Scope::Station(2), ActEffect::Recount);
    case.bundle("--station North/2");
    assert_says(&case.first_sheet(""), &["cannot show whether that act is still in force"], &["Act 14"]);
    let suspended = ["No act in force annuls this vote. †", "suspended by act 14. †", "suspends act 12/3."];
    assert_says(&case.first_sheet("--ledger copy"), &suspended, &["The vote is annulled", "Act 99"]);

    case.act("15", Scope::Election, ActEffect::Cancel { act: suspension });
    case.save_ledger("copy");
    assert_says(&case.first_sheet("--ledger copy"), &["The vote is annulled", "cancels act 14"], &[]);
    let report = std::fs::read_to_string(case.desk.path("report.html")).unwrap();
    assert_says(&report, &["cancelled by act 15.\u{a0}†"], &[]);
}

#[test]
fn corrections_and_recounts_are_listed_and_later_ones_are_marked() {
    let mut case = Case::close();
    case.refile(ProtocolBasis::Hand, [26, 3, 1, 0, 0]);
    case.act("7", Scope::Station(1), ActEffect::Recount);
    case.bundle("--station North/2");
    case.save_ledger("earlier");
    let correction = ["Stated reason: an arithmetic error.", "Asanov 27 → 26, Kim (№ 3) 2 → 3.</li>"];
    let awaited = "Act 7 orders a recount. Its protocol: none in this file.";
    assert_says(&case.first_sheet(""), &[&correction[..], &[awaited]].concat(), &[]);
    assert_eq!(case.findings()["influence"]["answer"], "undecided");

    case.refile(ProtocolBasis::Recount, [25, 3, 2, 0, 0]);
    case.save_ledger("copy");
    let recount = [
        "Asanov 26 → 25, Kim (№ 7) 1 → 2. †",
        "<td>30</td><td>27</td><td>26</td><td>25</td>",
        "differently: 5. †",
        "newer than this file",
    ];
    assert_says(&case.first_sheet("--ledger copy"), &[&correction[..], &recount].concat(), &["Its protocol:"]);
    assert_eq!(case.findings()["later_entries"], json!([case.world.state.size().get() - 1]));

    case.bundle("--station North/2");
    let older = case.run("verify bundle --ledger earlier");
    assert!(older.code == 2 && older.err.contains("older than the bundle"), "{older:?}");
}

#[test]
fn a_paper_audit_is_reported_and_replaces_no_count() {
    let mut case = Case::close();
    audit_paper(&mut case.world, &[(1, [20, 9, 1, 0, 0]), (2, [5, 6, 1, 0, 0])]);
    case.bundle("--station North/2");
    assert_says(&case.first_sheet(""), &["ballots differ from the audited", "<td>30</td><td>27</td>"], &["agree"]);
    case.bundle("--constituency 1");
    // The matching count answers station 2's scanner, so only stations 1 and 3 are added up.
    let both = ["ballots differ from the audited", "ballots agree with the audited", "<td>42</td><td>32</td>"];
    assert_says(&case.first_sheet("--ledger copy"), &[&both[..], &["As it stands. Elected"]].concat(), &["station"]);
}

/// A bundle still verifies if its author leaves out an act.
#[test]
fn the_ledger_reveals_an_annulment_that_was_left_out() {
    use tamga_ledger::tree::{Blake3Tree, MultiProof, Sha256Tree, TileHashReader, TilePath};
    use tamga_verify::source::{DirectorySource, Tree};

    let mut case = Case::close();
    case.act("12/3", Scope::Station(1), ActEffect::Annul);
    case.bundle("--station North/2");
    let path = case.desk.path("bundle");
    let mut bundle = tamga_ledger::court::CourtBundle::from_bytes(&std::fs::read(&path).unwrap()).unwrap();
    let act = bundle.items.pop().unwrap().leaf;
    let source = DirectorySource::new(Arc::new(OsDisk), &case.desk.path("copy"));
    let opened = VerifiedSource::open(&source, &case.world.state.election_id()).unwrap();
    let leaves: Vec<_> = bundle.items.iter().map(|item| item.leaf).collect();
    let files = opened.files;
    let size = opened.size();
    let read = |tree| move |path: &TilePath| files.tile(tree, path);
    let mut sha256 = TileHashReader::<Sha256Tree, _>::new(size, read(Tree::Sha256));
    bundle.sha256 = MultiProof::prove(&mut sha256, &leaves, size).unwrap();
    let mut blake3 = TileHashReader::<Blake3Tree, _>::new(size, read(Tree::Blake3));
    bundle.blake3 = MultiProof::prove(&mut blake3, &leaves, size).unwrap();
    std::fs::write(&path, bundle.to_bytes()).unwrap();

    assert_says(&case.first_sheet(""), &["This file contains no act that annuls", "Not proven:"], &["12/3"]);
    let omitted = format!("This file leaves out entries on this subject: {act}. †");
    let findings = ["The vote is annulled: station North/2. †", &omitted, &format!("Entry {act}. †")];
    assert_says(&case.first_sheet("--ledger copy"), &findings, &[]);
}

#[test]
fn station_is_called_non_decisive_only_if_no_recount_could_change_the_outcome() {
    // Without station 3, candidate 1 is ahead of all others together by 60 votes, and then by 4.
    for (others, answer) in [([30, 0, 0, 0, 0], "no"), ([16, 14, 0, 0, 0], "possibly")] {
        let case = Case::new([others, others, [12, 0, 0, 0, 0]]);
        case.bundle("--station South/2");
        let influence = &case.findings()["influence"];
        assert_eq!((&influence["answer"], &influence["if_annulled"]["outcome"]), (&json!(answer), &json!("elected")));
        let recount = if answer == "no" { "No recount here could" } else { "A recount here might" };
        let sheet = case.first_sheet("--ledger copy");
        assert_says(&sheet, &["The counts agree", "If the station were annulled. No change.", recount], &[]);
    }
}

/// The remote total does not say how many of its ballots were cast at the station.
#[test]
fn annulment_that_puts_the_remote_total_in_doubt_is_not_called_harmless() {
    let mut plan = ProtocolsPlan::new();
    plan.settings().remote_ballots_max = vec![500];
    let mut world = plan.found();
    (1..=4).for_each(|station| assert!(world.publish(station, &[40, 35, 0, 0, 0]).is_accepted()));
    assert!(world.publish_remote_total(1, Basis::Hand, &[120, 100, 0, 0, 0]).is_accepted());
    let case = Case { world, desk: Desk::new() };
    case.bundle("--station South/1");
    assert_eq!(case.findings()["influence"]["answer"], "possibly");
    let supposed = "If the station were annulled. Elected: Asanov (disputed result).";
    assert_says(&case.first_sheet("--ledger copy"), &[supposed], &["annulled. No change"]);
}

#[test]
fn a_result_is_called_sealed_only_while_it_is_the_one_that_was_sealed() {
    let mut case = Case::new([[30, 0, 0, 0, 0], [12, 0, 0, 0, 0], [12, 0, 0, 0, 0]]);
    let check = |case: &Case, stage: &str, heading: &str| {
        case.bundle("--station North/2");
        for command in ["results copy", "audit copy", "verify bundle --ledger copy"] {
            let output: Value = serde_json::from_str(&case.output(&format!("{command} --json"))).unwrap();
            assert_eq!(output["statuses"][0]["stage"], stage, "{command}");
        }
        assert_says(&case.output("results copy"), &[heading], &[]);
        assert_says(&case.output("audit copy --html audit.html"), &[heading], &[]);
        let mark = format!("data-stage=\"{stage}\"");
        assert_says(&std::fs::read_to_string(case.desk.path("audit.html")).unwrap(), &[&mark], &[]);
        assert_says(&case.first_sheet("--ledger copy"), &[&mark], &[]);
    };
    check(&case, "counting", "  Result (preliminary)");
    assert!(case.world.seal_by(&[1, 2], Stage::Results).is_accepted());
    check(&case, "sealed", "  Result (sealed)");
    case.act("3", Scope::Station(3), ActEffect::Annul);
    check(&case, "changed-since-seal", "  Result (changed since the seal)");
}

#[test]
fn a_protocol_that_its_scanner_contradicts_is_never_shown_alone() {
    let mut case = Case::close();
    let first = case.world.state.unit(unit(1)).unwrap().protocol(Basis::Hand).unwrap().id;
    case.refile(ProtocolBasis::Hand, [20, 9, 1, 0, 0]);
    case.bundle("--station North/2");
    let squeeze = |text: String| text.split_whitespace().collect::<Vec<_>>().join(" ");
    let shown = ["These figures need a second look.", "Scanner: differs", "! Asanov 30 27 20 −10"];
    let history = ["identifications: 30, up to entry", "vote total published", "Asanov: 27 → 20", "Bishkek time"];
    assert_says(&squeeze(case.output("unit copy --station North/2")), &[&shown[..], &history].concat(), &[]);
    assert_says(&squeeze(case.output("verify bundle --ledger copy")), &shown, &["SHA-256"]);
    assert_says(&case.output("verify bundle --verbose"), &["Other counts in this file differ", "SHA-256"], &["Z ·"]);

    let replaced = [&shown[..], &["This protocol is not in force."]].concat();
    let code = tamga_ledger::summary::paper_code(&first);
    assert_says(&squeeze(case.output(&format!("verify {code} --ledger copy"))), &replaced, &[]);
    case.output(&format!("prove copy --record {first} --out receipt"));
    let page = |options: &str| {
        case.output(&format!("verify receipt --html receipt.html{options}"));
        std::fs::read_to_string(case.desk.path("receipt.html")).unwrap()
    };
    assert_says(&page(""), &["not compared with other evidence"], &[]);
    assert_says(&page(" --ledger copy"), &[shown[0], "Asanov: 27"], &["position 1", "class=\"yes\""]);
    // A ledger that cannot be read does not make the receipt any less valid.
    assert_says(&page(" --ledger absent"), &["not compared with other evidence"], &[]);
}

#[test]
fn commands_mention_no_constituency_or_seat_in_a_presidential_election() {
    let mut case = Case::close();
    case.save_ledger("copy");
    for command in ["results copy", "unit copy --station North/2", "audit copy"] {
        assert_says(&case.output(command).to_lowercase(), &[], &["constituenc", "seat"]);
    }
    for subject in ["--station North/2", "--constituency 1"] {
        case.bundle(subject);
        let text = case.output("verify bundle --ledger copy --lang en --html report.html");
        let page = std::fs::read_to_string(case.desk.path("report.html")).unwrap();
        assert_says(&page, &["identified, from other stations"], &[]);
        assert_says(&(text + &page).to_lowercase(), &[], &["constituency 1", "home constituency", "округ 1"]);
    }

    let annulment = case.act("4", Scope::Constituency(1), ActEffect::Annul);
    case.save_ledger("copy");
    let refused = case.run("paper-audit size copy --constituency 1");
    assert_says(&refused.err, &["the election has no decided outcome"], &["constituency"]);

    // A receipt does not say what kind of election it belongs to, but a pin does.
    case.output(&format!("prove copy --record {annulment} --out receipt"));
    let genesis = case.world.state.election_id().to_string();
    let verify = ["verify", "receipt", "--genesis", &genesis, "--lang", "en", "--html", "receipt.html"];
    assert_says(&case.output_with_pins(&verify), &["constituency 1"], &[]);
    case.output_with_pins(&["trust", "add", "president", &genesis, "./copy"]);
    assert_says(&case.output_with_pins(&verify), &["act, the election) was recorded"], &["constituency"]);
    let page = std::fs::read_to_string(case.desk.path("receipt.html")).unwrap();
    assert_says(&page, &[], &["constituency 1", "округ 1"]);
}

#[test]
fn signers_read_no_constituency_in_a_presidential_election() {
    let case = Case::close();
    case.save_ledger("copy");
    case.desk.write("act.txt", "The candidate withdraws.");
    let drafted = case.output(
        "record draft act withdraw 3 copy --constituency 1 --number 3 --date 2025-12-05 --issuer central \
         --document act.txt --out draft",
    );
    assert_says(&drafted, &["a candidate withdraws (Kim (№ 3))"], &["constituency"]);

    let run_offline = |arguments: &[&str]| case.output_with_pins(arguments);
    // A draft does not say what kind of election it belongs to, but a pin does.
    assert_says(
        &run_offline(&["record", "show", "draft"]),
        &["constituency 1: a candidate withdraws (position 2)"],
        &[],
    );
    run_offline(&["trust", "add", "president", &case.world.state.election_id().to_string(), "./copy"]);
    assert_says(
        &run_offline(&["record", "show", "draft"]),
        &["withdraws (position 2)", "may differ from the number printed"],
        &["constituency"],
    );
    assert_says(
        &run_offline(&["record", "show", "draft", "--json"]),
        &["constituency 1: a candidate withdraws (position 2)"],
        &[],
    );
}

/// Prints a crowded report in Chromium (`tests/browser/court-report.mjs`).
#[test]
#[ignore = ".ci/run: needs Chromium and the npm packages"]
fn each_summary_fits_one_sheet_of_paper_and_a_phone() {
    let scripts = Path::new(env!("CARGO_MANIFEST_DIR")).join("../tests/browser");
    let chromium = tools::chromium();
    let mut case = Case::close();
    for round in 1..=3 {
        case.refile(ProtocolBasis::Hand, [26 - round, 2 + round, 1, 0, 1]);
    }
    for round in 1..=3 {
        case.act(&format!("{round}/2025"), Scope::Station(1), ActEffect::Recount);
        case.refile(ProtocolBasis::Recount, [24 - round, 3, round, 1, 2]);
    }
    let annulment = case.act("12/3", Scope::Station(1), ActEffect::Annul);
    case.act("14", Scope::Election, ActEffect::Cancel { act: annulment });
    case.act("АД-1207/25", Scope::Station(1), ActEffect::Annul);
    for category in 1..=3 {
        let body = kinds::Case { category, ..case_step(CaseState::Filed, None) };
        assert!(case.world.by_organisations(&[1], Scope::Station(1), &body).is_accepted());
    }
    assert!(!case.world.identify(1, 1, voter(1, 0)).is_accepted());
    case.bundle("--station North/2");
    case.output("verify bundle --ledger copy --lang ky --html report.html");
    let out = scripts.join("../../target/browser");
    let arguments = [scripts.join("court-report.mjs"), chromium, case.desk.path("report.html"), out];
    Program::new("node").args(arguments).run_blocking().ended_with(0);
}
