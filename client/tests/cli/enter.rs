//! Tests that paper protocols are entered with the right scans, and that doubtful rows are held back.

use crate::prelude::*;
use tamga_author::election::form_lines::find_other_ballots_line;
use tamga_author::election::{FormFile, shipped_form};
use tamga_ledger::definition::{VisitorCounts, Visitors};
use tamga_ledger::kinds::Content;
use tamga_test_election::{World, station_code, unit};

const HEADING: &str = "УИК;L1;L2;L9;L10;К2;К3;К7;Против всех;Недействительные";
const FIGURES: [&str; 2] = ["90;31;1;30;15;10;4;1;1", "80;42;2;40;20;15;5;0;2"];

/// A commission's folder. Station 4 has no constituency of its own.
struct Commission {
    desk: Desk,
    genesis: String,
}

impl Commission {
    /// Creates the folder for a presidential election, with scans given by their names and contents.
    fn new(scans: &[(&str, &str)]) -> Self {
        let mut plan = Plan4 { single_constituency: true, ..Plan4::newest() };
        plan.choices().visitors = Visitors::Everybody;
        plan.choices().visitor_counts = VisitorCounts::Joined;
        Self::from_world(&World::defined_4(&plan), scans)
    }

    /// Creates the folder for a parliamentary election in which stations 1 and 4 have closed. Also returns its ledger.
    fn parliamentary() -> (Self, World) {
        let plan = Plan4::newest();
        let mut world = World::open_4(&plan, &[1, 4]);
        world.close_4(1, [0, 0]);
        world.close_4(4, [0, 0]);
        assert!(world.seal_voting_4().is_accepted());
        (Self::from_world(&world, &[("North-2.pdf", "home"), ("South-1.pdf", "remote")]), world)
    }

    fn from_world(world: &World, scans: &[(&str, &str)]) -> Self {
        let desk = Desk::new();

        world.write_copy(&desk.path("copy"));
        scans.iter().for_each(|(name, text)| desk.write(&format!("scans/{name}"), text));
        Self { desk, genesis: world.state.election_id().to_string() }
    }

    fn run(&self, line: &str) -> Ran {
        self.desk.tamga(&line.split_whitespace().collect::<Vec<_>>())
    }

    /// Enters a table, and keeps any new seeds unless `options` say where they come from.
    fn enter(&self, table: &str, options: &str) -> Ran {
        let has_source = options.contains("--secrets") || options.contains("--audit-codes");
        self.enter_with_only(table, &format!("{options} {}", if has_source { "" } else { "--secrets seeds" }))
    }

    fn enter_with_only(&self, table: &str, options: &str) -> Ran {
        self.desk.write("table.csv", table);
        let files = "copy table.csv --scans scans --out drafts --by org1 --by org2 --sequence 100";
        self.run(&format!("protocols enter {files} --genesis {} {options}", self.genesis))
    }
}

fn table(rows: &[(u32, &str)]) -> String {
    rows.iter().fold(format!("{HEADING}\n"), |table, (station, figures)| {
        format!("{table}{};{figures}\n", station_code(*station))
    })
}

#[test]
fn a_station_abroad_is_entered_and_the_signers_see_each_scan() {
    let commission =
        Commission::new(&[("North-2.pdf", "first"), ("South-1-1.jpg", "abroad"), ("North-20.pdf", "other")]);
    let table = table(&[(1, FIGURES[0]), (4, FIGURES[1])]);
    assert_prints(&commission.enter(&table, ""), 0, &["North-2.pdf → ", "South-1-1.jpg → ", "2 drafts"]);
    let printed: Value = serde_json::from_str(&commission.enter(&table, "--json").out).unwrap();
    let digest = blake3::hash(b"abroad").to_string();
    assert_eq!(
        (&printed["drafts"][1]["scan"], &printed["drafts"][1]["scan_digest"]),
        (&"South-1-1.jpg".into(), &digest.as_str().into())
    );
    assert_prints(&commission.run("record show drafts/protocols.drafts"), 0, &[&digest]);

    // Without the definition, an offline signer still finds each scan by its digest.
    let list = "protocols scans drafts/protocols.drafts --scans scans";
    assert_prints(&commission.run(list), 0, &["1/1      North-2.pdf\n4/1      South-1-1.jpg"]);
    commission.desk.write("scans/South-1-1.jpg", "replaced");
    assert_prints(&commission.run(list), 1, &["4/1      no file in the folder"]);
}

#[test]
fn several_files_for_one_unit_are_an_error_that_lists_them() {
    let mut plain = Plan4 { single_constituency: true, ..Plan4::plain() };
    plain.founding.rules = Plan4::newest().founding.rules;
    let without_codes = World::defined_4(&plain);
    let assert_listed = |commission: Commission, table: &str, unit: &str, names: [&str; 2]| {
        let expected = format!("row 2: unit {unit} has several scans: {}.", names.join(", "));
        assert_prints(&commission.enter(table, ""), 2, &[&expected]);
        assert!(!commission.desk.path("drafts").exists());
    };
    for names in [
        ["1-1.old.pdf", "1-1.pdf"],
        ["1-1.1.jpg", "1-1.2.jpg"],
        ["1.2.pdf", "1.pdf"],
        ["1-1.pdf", "1.pdf"],
        ["1-1 (2).pdf", "1-1.pdf"],
        ["1-1.jpg", "1-1_2.jpg"],
        ["1-1.jpg", "1-2.jpg"],
        ["1.pdf", "scan 1 page 2.pdf"],
    ] {
        let table = format!("{}\n1;{}\n", HEADING.replace("К2;К3;К7", "К1;К2;К3"), FIGURES[0]);
        assert_listed(Commission::from_world(&without_codes, &names.map(|name| (name, name))), &table, "1/1", names);
    }
    for names in [
        ["North-2-1.pdf", "North-2.pdf"],
        ["North-2 page 2.pdf", "North-2.pdf"],
        ["North-2-1.jpg", "North-2-2.jpg"],
        ["North-2.2.pdf", "North-2.pdf"],
    ] {
        assert_listed(Commission::new(&names.map(|name| (name, name))), &table(&[(1, FIGURES[0])]), "North/2", names);
    }
}

#[test]
fn copied_and_empty_rows_and_scans_need_confirmation() {
    let commission = Commission::new(&[("North-2.pdf", "same"), ("North-4.pdf", "same"), ("South-2.pdf", "")]);
    let table = table(&[(1, FIGURES[0]), (2, FIGURES[0]), (3, "0;0;0;0;0;0;0;0;0")]);
    let doubts = [
        "row 3: all figures are the same as in row 2",
        "row 3: the scan North-4.pdf is a copy of North-2.pdf",
        "row 4: all figures are zero",
        "row 4: the scan South-2.pdf is an empty file",
        "--confirm-rows",
    ];
    assert_prints(&commission.enter(&table, ""), 2, &doubts);
    let partly = commission.enter(&table, "--confirm-rows 3");
    assert_prints(&partly, 2, &doubts[2..]);
    assert!(!partly.out.contains("row 3") && !commission.desk.path("drafts").exists(), "{partly:?}");
    assert_prints(&commission.enter(&table, "--confirm-rows 3,4"), 0, &["3 drafts"]);
}

#[test]
fn a_column_of_notes_stops_the_entry_until_it_is_confirmed() {
    let commission = Commission::new(&[("North-2.pdf", "first"), ("North-4.pdf", "second")]);
    for (heading, notes) in [
        ("Примечание", ["ок", "ждём"]),
        ("Итог проверки", ["ок", "не вводить"]),
        ("X", ["", "hold"]),
        ("Проверено", ["да", "нет"]),
    ] {
        let table =
            format!("{HEADING};{heading}\nNorth/2;{};{}\nNorth/4;{};{}\n", FIGURES[0], notes[0], FIGURES[1], notes[1]);
        assert_prints(&commission.enter(&table, ""), 2, &[&format!("\"{heading}\""), "--ignore-column"]);
        assert_prints(&commission.enter(&table, "--ignore-column 11"), 0, &[heading, "2 drafts"]);
    }
}

#[test]
fn an_ignored_column_is_asked_about_again_once_it_marks_a_row_as_unfinished() {
    let commission = Commission::new(&[("North-2.pdf", "first"), ("North-4.pdf", "second")]);
    let table = |mark: &str| format!("{HEADING};Статус\nNorth/2;{};готов\nNorth/4;{};{mark}\n", FIGURES[0], FIGURES[1]);
    let saved = "--columns-file columns.toml";
    assert_prints(&commission.enter(&table("готов"), &format!("{saved} --ignore-column Статус")), 0, &["2 drafts"]);
    assert_prints(&commission.enter(&table("готов"), saved), 0, &["2 drafts"]);
    assert_prints(&commission.enter(&table("предварительно"), saved), 2, &["\"Статус\"", "--ignore-column"]);
}

#[test]
fn a_filled_in_template_is_entered_in_every_language() {
    let commission = Commission::new(&[("North-2.pdf", "first")]);
    for language in ["ky", "ru", "en"] {
        let write =
            format!("protocols template copy --genesis {} --out {language}.csv --lang {language}", commission.genesis);
        assert_prints(&commission.run(&write), 0, &[]);
        let template = std::fs::read_to_string(commission.desk.path(&format!("{language}.csv"))).unwrap();
        let entered = commission.enter(&format!("{template}North/2;;{}\r\n", FIGURES[0]), "");
        assert_prints(&entered, 0, &["1 draft"]);
        assert!(!entered.out.contains("not read") && !entered.err.contains("WARNING"), "{entered:?}");
        assert_prints(&commission.run(&write), 2, &[&format!("{language}.csv")]);
    }
}

#[test]
fn the_warning_about_a_broken_relation_is_translated() {
    let commission = Commission::new(&[("North-2.pdf", "first")]);
    let ran = commission.enter(&table(&[(1, "90;33;1;30;15;10;4;1;1")]), "--lang ru");
    assert_prints(&ran, 0, &["ВНИМАНИЕ: строка 2"]);
    assert!(!ran.err.contains("relation"), "{ran:?}");
}

#[test]
fn an_act_with_a_mistyped_year_is_drafted_with_a_warning() {
    let commission = Commission::new(&[("act.pdf", "act")]);
    let draft = |date: &str| {
        let act = "record draft act annul copy --station North/2 --number 7 --issuer central --document scans/act.pdf";
        commission.run(&format!("{act} --date {date} --sequence 100 --out act.cbor --genesis {}", commission.genesis))
    };
    assert_prints(&draft("05.12.2205"), 0, &["dated 2205-12-05, which is in the future"]);
    let ran = draft("05.12.2025");
    assert!(ran.code == 0 && !ran.err.contains("in the future"), "{ran:?}");
}

fn read_drafts(commission: &Commission, file: &str) -> DraftSet {
    DraftSet::from_bytes(&std::fs::read(commission.desk.path(file)).unwrap()).unwrap().unwrap()
}

fn protocols_in(set: &DraftSet) -> Vec<Protocol> {
    let records = set.drafts().iter().map(|draft| draft.record()).filter(|one| one.is_kind(Kind::Protocol));
    records.map(|record| Content::decode_as::<Protocol>(record).unwrap()).collect()
}

#[test]
fn votes_for_other_constituencies_are_committed_proven_and_never_shown() {
    let (commission, mut world) = Commission::parliamentary();
    let genesis = &commission.genesis;
    let rows = "South/1;;1;0;1500;7;1493;613;271;5;0;3\nSouth/1;;Округ № 2;;;;;431;173;0;0;4\n\
                North/2;;;90;31;1;30;15;10;4;1;1\nNorth/2;;2;90;31;1;30;2;1;0;0;0\n";
    for language in ["ky", "ru", "en"] {
        let write = format!("protocols template copy --genesis {genesis} --out {language}.csv --lang {language}");
        assert_prints(&commission.run(&write), 0, &[]);
        let template = std::fs::read_to_string(commission.desk.path(&format!("{language}.csv"))).unwrap();
        let entered = commission.enter(&format!("{template}{rows}"), "--secrets secrets");
        assert_prints(&entered, 0, &["South-1.pdf → ", "North-2.pdf → ", "2 drafts"]);
        let printed = entered.out + &entered.err;
        assert!(["613", "271", "431", "173", "WARNING", "not read"].iter().all(|text| !printed.contains(text)));
    }

    let set = read_drafts(&commission, "drafts/protocols.drafts");
    let protocols = protocols_in(&set);
    let ballots = |one: &Protocol| one.cells.iter().map(|cell| (cell.constituency, cell.papers)).collect::<Vec<_>>();
    assert_eq!(ballots(&protocols[0]), [(1, 892), (2, 608)]);
    assert!(protocols[0].counts.is_empty());
    assert_eq!(protocols[0].lines.iter().map(|line| line.value).collect::<Vec<_>>(), [0, 1500, 0, 0]);
    assert_eq!(ballots(&protocols[1]), [(2, 3)]);
    assert_eq!(protocols[1].counts, [15, 10, 4, 1, 1]);

    // With the same seed, the command for a single protocol commits to the same counts.
    let single = format!(
        "record draft protocol copy --genesis {genesis} --station South/1 --unit 1 --by org1 --by org2 --sequence 100 \
         --basis transcribed --scan scans/South-1.pdf --lines 0,1500,0,0 --remote 1=613,271,5,0,3 --remote 2=431,173,0,0,4 \
         --seed secrets/4-1.seed --out single.cbor"
    );
    assert_prints(&commission.run(&single), 0, &[]);
    assert_eq!(protocols_in(&read_drafts(&commission, "single.cbor")), protocols[..1]);

    for draft in set.drafts() {
        let verdict = world.submit(&draft.clone().sign(&[&record_key(1), &record_key(2)]).unwrap());
        assert!(verdict.is_accepted(), "{verdict:?}");
    }
    assert!(world.state.unproven_cells(unit(4)).is_empty() && world.state.unproven_cells(unit(1)).is_empty());
}

#[test]
fn second_organisation_finds_other_hidden_votes_by_typing_them_with_the_audit_code() {
    let (commission, world) = Commission::parliamentary();
    let genesis = &commission.genesis;
    let code = AuditCode::new(&UnitSeed::new([5; 32]), &world.state.election_id(), unit(1));
    let heading = HEADING.replace("УИК", "УИК;Ballot constituency");
    let table = |own: &str, remote: &str| {
        format!("{heading}\nNorth/2;;90;31;1;30;{own};4;1;1\nNorth/2;2;90;31;1;30;{remote};0;0;0\n")
    };
    let paper = table("15;10", "2;1");
    commission.desk.write("codes/North-2-1.txt", &format!("\u{feff}{}\r\n", code.to_text().to_uppercase()));
    assert_prints(&commission.enter_with_only(&paper, "--json"), 2, &["cli.seeds_would_be_lost"]);
    assert_prints(&commission.enter(&paper, "--audit-codes codes"), 0, &["1 draft"]);
    let drafted = protocols_in(&read_drafts(&commission, "drafts/protocols.drafts"));
    assert_eq!(drafted[0].cells[0].commitment, code.commit(2, &[2, 1, 0, 0, 0]).unwrap(), "the station's commitment");

    let compare = |table: &str, options: &str| {
        commission.desk.write("second.csv", table);
        let files = "copy second.csv --scans scans --compare drafts/protocols.drafts";
        commission.run(&format!("protocols enter {files} --genesis {genesis} {options}"))
    };
    let codes = "--audit-codes codes";
    assert_prints(&compare(&paper, codes), 0, &["North/2  the draft matches"]);
    assert_prints(&compare(&table("15;10", "1;2"), codes), 1, &["other hidden votes"]);
    assert_prints(&compare(&table("10;15", "2;1"), codes), 1, &["other figures"]);
    assert_prints(&compare(&paper, ""), 2, &["--audit-codes"]);
    commission.desk.write("codes/North-2-1.txt", &code.to_text()[5..]);
    assert_prints(&compare(&paper, codes), 2, &["audit code of unit North/2"]);
}

#[test]
fn identical_recount_keeps_its_cells_and_proves_only_what_is_unproven() {
    let (_, mut world) = Commission::parliamentary();
    let code = AuditCode::new(&UnitSeed::new([5; 32]), &world.state.election_id(), unit(1));
    let heading = HEADING.replace("УИК", "УИК;Ballot constituency");
    let table = format!("{heading}\nNorth/2;;90;31;1;30;15;10;4;1;1\nNorth/2;2;90;31;1;30;2;1;0;0;0\n");
    let mut cells = Vec::new();
    // The first protocol's proof is never sent.
    for (sequence, drafted, sent) in [(100, 2, 1), (110, 2, 2), (120, 1, 1)] {
        let commission = Commission::from_world(&world, &[("North-2.pdf", "home")]);
        commission.desk.write("codes/North-2-1.txt", &code.to_text());
        assert!(commission.enter(&table, "--replace").err.contains("without --audit-codes"));
        assert_prints(&commission.enter(&table, "--replace --audit-codes codes"), 0, &["1 draft"]);
        let set = read_drafts(&commission, "drafts/protocols.drafts");
        assert_eq!(set.drafts().len(), drafted);
        for (draft, sequence) in set.drafts().iter().take(sent).zip(sequence..) {
            let draft = draft.clone().with_sequence(sequence).unwrap();
            let verdict = world.submit(&draft.sign(&[&record_key(1), &record_key(2)]).unwrap());
            assert!(verdict.is_accepted(), "{verdict:?}");
        }
        cells.push(protocols_in(&set).remove(0).cells);
    }
    assert!(cells[0] == cells[1] && cells[0] == cells[2] && world.state.unproven_cells(unit(1)).is_empty());
}

#[test]
fn ambiguous_rows_for_other_constituencies_are_rejected() {
    let (commission, _) = Commission::parliamentary();
    let heading = HEADING.replace("УИК", "УИК;Округ бюллетеня");
    let first = "South/1;1;0;9;0;9;3;2;1;0;0";
    for (rows, error) in [
        (
            "South/1;;0;9;0;9;3;2;1;0;0".to_owned(),
            "row 2: station South/1 has no constituency of its own: give the votes",
        ),
        ("South/1;;0;9;0;9;;;;;".to_owned(), "row 2: station South/1 has no constituency of its own"),
        ("South/1;1;0;9;0;9;3;2;1;0;".to_owned(), "row 2: Недействительные"),
        ("North/2;2;9;9;0;9;3;2;1;0;0".to_owned(), "votes are missing"),
        (format!("{first}\nSouth/1;1;;;;;1;1;1;0;0"), "row 3: the votes for constituency 1 are already in row 2"),
        (format!("{first}\nSouth/1;3;;;;;1;1;1;0;0"), "row 3: “3”"),
        (format!("{first}\nSouth/1;2;0;8;0;9;1;1;1;0;0"), "row 3: the form's lines differ from those in row 2"),
        (format!("{first}\nSouth/1;2;;;;;1;;1;0;0"), "row 3: К3"),
        (format!("{first}\nNorth/2;;{}\nSouth/1;2;;;;;1;1;1;0;0", FIGURES[0]), "row 4: station South/1"),
    ] {
        assert_prints(&commission.enter(&format!("{heading}\n{rows}\n"), ""), 2, &[error]);
        assert!(!commission.desk.path("drafts").exists());
    }
}

#[test]
fn a_forgotten_row_for_another_constituency_needs_confirmation() {
    let (commission, _) = Commission::parliamentary();
    let heading = HEADING.replace("УИК", "УИК;Округ бюллетеня");
    let enter = |rows: &str, options| commission.enter(&format!("{heading}\n{rows}\n"), options);
    let remote = "South/1;1;0;9;0;9;3;2;1;0;0";
    for (rows, missing) in
        [(remote.to_owned(), 2), (format!("North/2;;{}", FIGURES[0]), 2), (remote.replace("South/1;1", "South/1;2"), 1)]
    {
        let doubt =
            format!("row 2: the unit has no row for these constituencies, so they would get no votes: {missing}.");
        assert_prints(&enter(&rows, ""), 2, &[&doubt, "--other-ballots-line", "--confirm-rows"]);
        assert!(!commission.desk.path("drafts").exists());
    }
    assert_prints(&enter(remote, "--confirm-rows 2"), 0, &["1 draft"]);
    assert_prints(&enter(&format!("{remote}\nSouth/1;2;;;;;0;0;0;0;0"), ""), 0, &["1 draft"]);

    let by_line = "--other-ballots-line 2";
    assert_prints(&enter(remote, by_line), 2, &["line 2 of the form has 9 ballots of other constituencies", "have 6"]);
    assert_prints(&enter(&format!("{remote}\nSouth/1;2;;;;;1;1;1;0;0"), by_line), 0, &["1 draft"]);
    assert_prints(&enter("South/1;1;0;6;0;6;3;2;1;0;0", by_line), 0, &["1 draft"]);
    assert_prints(&enter(remote, "--other-ballots-line 77"), 2, &["no line \"77\""]);
}

#[test]
fn the_shipped_parliamentary_form_names_its_line_for_other_constituencies() {
    let line = |code| {
        let shipped = shipped_form(code).unwrap();
        find_other_ballots_line(&FormFile::parse(shipped.name, shipped.text).unwrap().form)
            .map(|line| line.code.clone())
    };
    assert_eq!(line("kg-2025-rehearsal").unwrap(), "8");
    assert_eq!(line("kg-president-rehearsal"), None);
}

#[test]
fn a_table_with_rows_for_other_constituencies_is_compared_by_their_sums() {
    let (commission, mut world) = Commission::parliamentary();
    let heading = HEADING.replace("УИК", "УИК;Округ бюллетеня");
    let rows = format!(
        "South/1;1;0;9;0;9;3;2;1;0;0\nSouth/1;2;;;;;1;1;1;0;0\nNorth/2;;{}\nNorth/2;2;;;;;2;1;0;0;0\n",
        FIGURES[0]
    );
    assert_prints(&commission.enter(&format!("{heading}\n{rows}"), ""), 0, &["2 drafts"]);
    for draft in read_drafts(&commission, "drafts/protocols.drafts").drafts() {
        assert!(world.submit(&draft.clone().sign(&[&record_key(1), &record_key(2)]).unwrap()).is_accepted());
    }
    let observer = Commission::from_world(&world, &[]);
    let compare = |rows: &str| {
        observer.desk.write("copies.csv", &format!("{heading}\n{rows}"));
        observer.run(&format!("protocols compare copy copies.csv --genesis {}", observer.genesis))
    };
    assert_prints(
        &compare(&rows),
        0,
        &["0 differ", "rows for other constituencies: 3", "protocol hides them: South/1"],
    );
    // A second observer's copy of station 1 follows the first.
    let second = format!("{rows}North/2;1;{}\nNorth/2;2;;;;;2;5;0;0;0\n", FIGURES[0]);
    assert_prints(&compare(&second), 1, &["North/2 (row 6;", "all ballots of constituency 2: copy 7, ledger 3"]);
    assert_prints(&compare(&rows.replace(";3;2;1;0;0", ";3;9;1;0;0")), 1, &["constituency 1: copy 13, ledger 6"]);
    assert_prints(&compare(&rows.replace(";3;2;1;0;0", ";3;?;1;0;0")), 0, &["NOT compared: row 2: К3"]);
}
