//! The first run asks everything, and its draft, once answered, defines the election.

use super::super::{Ledger, list_totals, settings, to_input};
use tamga_ledger::tally::Outcome;
use tamga_words::{Language, error_code};
use tamga_workflows::Notice;
use tamga_workflows::define::{ContestPreview, DefinedElection, ElectionSettings, RealElection, define_or_ask};
use tamga_workflows::table::{Mapping, TableInput};

/// Answers the draft of a first run, which must have a line for each answer, and runs again.
fn answer_draft(mut input: TableInput, settings: &ElectionSettings, answers: &[(&str, &str)]) -> DefinedElection {
    let mut draft = define_or_ask(&input, None, settings).unwrap_err().format_draft(&input.mapping, Language::En);
    assert_eq!(Mapping::from_bytes(draft.as_bytes()).unwrap(), input.mapping, "{draft}");
    for (key, answer) in answers {
        let starts = ["", "# "].map(|mark| format!("{mark}{key} = "));
        let line = draft.lines().find(|line| starts.iter().any(|start| line.starts_with(start))).expect(&draft);
        draft = draft.replacen(&format!("\n{line}\n"), &format!("\n{key} = {answer:?}\n"), 1);
    }
    input.mapping = Mapping::from_bytes(draft.as_bytes()).unwrap();
    define_or_ask(&input, None, settings).expect(&draft)
}

fn list_codes(input: &TableInput, settings: &ElectionSettings) -> Vec<&'static str> {
    define_or_ask(input, None, settings).unwrap_err().list.iter().map(|one| error_code(&one.message)).collect()
}

#[test]
fn table_with_foreign_headings_needs_two_runs() {
    let table = "Bureau,Inscrits,Nuls,Rouge,Bleu,Vert\nA1,900,5,300,200,20\nA2,800,4,250,260,15\n";
    let columns = [("Bureau", "station"), ("Inscrits", "electorate"), ("Nuls", "invalid")];
    let votes = ["Rouge", "Bleu", "Vert"].map(|name| (name, "candidate"));
    let rule = [("seats", "30"), ("method", "dhondt"), ("threshold", "5%"), ("cap", "none"), ("whole-law", "yes")];
    let defined =
        answer_draft(to_input(table, &[]), &settings("closed-lists"), &[&columns[..], &votes, &rule].concat());
    assert_eq!(defined.contests[0].seats, [(1, 16), (2, 14)].into());
    let open = define_or_ask(&to_input(table, &[]), None, &settings("plurality")).unwrap_err();
    assert!(open.format_draft(&Mapping::default(), Language::En).contains("# 900, 800"));
}

#[test]
fn names_that_never_share_a_station_are_merged_or_kept_apart_as_answered() {
    let table = "Station,Voters,Invalid,Candidate,Votes\n1,900,0,Arin,300\n1,900,0,Ulguev,250\n\
                 2,900,0,Arin,100\n2,900,0,Ulguyev,260\n";
    let answer = |usual| answer_draft(to_input(table, &[]), &settings("plurality"), &[("Ulguyev", usual)]);
    assert_eq!(list_totals(&answer("Ulguyev")), [[("Arin", 400), ("Ulguev", 250), ("Ulguyev", 260)]]);
    let merged = answer("Ulguev");
    assert_eq!(list_totals(&merged), [[("Arin", 400), ("Ulguev", 510)]]);
    for export in [table, &table.replace("Ulguev", "Ulguyev")] {
        let mut ledger = Ledger::found(&merged);
        assert_eq!((ledger.publish(export).new, ledger.read_counts()), (2, vec![400, 510, 0, 0]));
    }
}

#[test]
fn row_of_stations_is_asked_for_with_the_columns_below_it() {
    let table = "Line;Total;School;Library;Hall\nNumber;;1;2;3\nVoters;2700;1000;900;800\nInvalid;9;2;3;4\n\
                 Arin;750;300;250;200\nBolot;690;280;200;210\n";
    let answers = [("stations_row", "2"), ("Arin", "candidate"), ("Bolot", "candidate")];
    let defined = answer_draft(to_input(table, &[]), &settings("plurality"), &answers);
    assert_eq!(list_totals(&defined), [[("Arin", 750), ("Bolot", 690)]]);
    assert_eq!(Ledger::found(&defined).publish(table).new, 3);
}

#[test]
fn difference_of_two_columns_is_a_figure_in_every_later_export() {
    let table = "Station,Voters,Took part,Valid,Arin,Bolot\n1,900,507,500,300,200\n2,900,404,400,150,250\n";
    let defined =
        define_or_ask(&to_input(table, &["invalid=Took part - Valid"]), None, &settings("plurality")).unwrap();
    assert_eq!(defined.contests[0].counts, [450, 450, 0, 11]);
    let mut ledger = Ledger::found(&defined);
    let report = ledger.publish(&table.replace("404", "399"));
    assert_eq!((report.new, report.problems.len(), ledger.read_counts()), (1, 1, vec![300, 200, 0, 7]));
}

#[test]
fn several_files_add_rows_or_columns() {
    let first = "Station,Voters,Invalid,Arin,Bolot\n1,900,5,300,200\n";
    let more_rows = [first, "Station,Bolot,Arin,Invalid,Voters\n2,250,100,4,800\n"];
    let more_columns = ["Station,Voters,Invalid\n1,900,5\n2,800,4\n", "Station,Arin,Bolot\n2,100,250\n1,300,200\n"];
    let join = |[one, other]: [&str; 2]| {
        let mut input = to_input(one, &["candidate=Arin..Bolot"]);
        input.add_file(other.as_bytes());
        input
    };
    for files in [more_rows, more_columns] {
        let defined = define_or_ask(&join(files), None, &settings("plurality")).unwrap();
        assert_eq!(defined.contests[0].counts, [400, 450, 0, 9]);
        assert_eq!([1, 2].map(|station| defined.plan.definition().electorate(station)), [900, 800]);
    }
    assert_eq!(list_codes(&join([first, first]), &settings("plurality")), ["workflow.rows"]);
}

#[test]
fn absent_invalid_ballots_are_unknown_and_no_rule_may_count_them() {
    let table = "Station,Voters,Invalid,Arin,Bolot\n1,900,5,300,200\n";
    let mut bare = to_input("Station,Voters,Arin,Bolot\n1,900,300,200\n", &["candidate=Arin..Bolot"]);
    bare.mapping.no_invalid = true;
    let defined = define_or_ask(&bare, None, &settings("majority")).unwrap();
    assert!(defined.plan.definition().lacks_invalid_ballots() && !defined.contests[0].has_invalid);
    let parameters = vec![("base".to_owned(), "all-ballots".to_owned())];
    let counting_all = ElectionSettings { parameters, ..settings("majority") };
    assert_eq!(list_codes(&bare, &counting_all), ["define.needs_invalid"]);

    let defined = define_or_ask(&to_input(table, &["candidate=Arin..Bolot"]), None, &counting_all).unwrap();
    let mut ledger = Ledger::found(&defined);
    let mut request = ledger.request("Station,Voters,Arin,Bolot\n1,900,300,200\n");
    request.table.mapping.no_invalid = true;
    assert_eq!(error_code(&ledger.file(&request, |_| ()).unwrap_err().into_message()), "define.needs_invalid");
}

#[test]
fn many_added_stations_are_filed_with_one_word() {
    let listed = "Station,Voters,Invalid,Arin,Bolot\n1,900,5,300,200\n";
    let spared = ElectionSettings { spares: Some(25), ..settings("plurality") };
    let mut ledger = Ledger::found(&define_or_ask(&to_input(listed, &["candidate=4..5"]), None, &spared).unwrap());
    let rows: Vec<String> = (1..=25).map(|row| format!("A{row},900,1,{},{}\n", 100 + row, 200 + 3 * row)).collect();
    let export = listed.to_owned() + &rows.concat();
    let notices = ledger.publish(&export).reading.notices;
    assert!(notices.iter().any(|notice| notice.to_string().ends_with("--add-stations \"all\"")), "{notices:?}");
    let mut request = ledger.request(&export);
    request.added = vec!["all".to_owned()];
    assert_eq!(ledger.file(&request, |_| ()).unwrap().new, 25);
}

#[test]
fn ceiling_that_a_row_refutes_or_lacks_is_asked_for() {
    let table = "Station,Voters,Took part,Invalid,Arin,Bolot\n1,500,400,0,290,110\n2,0,2000,0,300,1700\n";
    let with = |ceiling| ElectionSettings { ceiling, ..settings("plurality") };
    assert_eq!(list_codes(&to_input(table, &[]), &with(None)), ["define.no_voter_list"]);
    assert_eq!(list_codes(&to_input(table, &[]), &with(Some(1_999))), ["define.refuted_ceiling"]);
    let defined = answer_draft(to_input(table, &[]), &with(None), &[("ceiling", "2000")]);
    assert_eq!(defined.plan.definition().ceiling(2), 2_000);
}

#[test]
fn embargo_ends_when_the_last_zone_closes() {
    let table =
        "Station,Voters,Time zone,Took part,Invalid,Arin,Bolot\n1,500,,400,0,290,110\n2,500,-08:00,90,0,40,50\n";
    let defined = define_or_ask(&to_input(table, &[]), None, &settings("plurality")).unwrap();
    let closes = |station| defined.plan.definition().station(station).unwrap().closes_ms;
    assert_eq!(closes(2) - closes(1), 14 * 3_600_000);
    assert!(String::from_utf8_lossy(&defined.files.0["election.toml"]).contains("embargo = 2025-11-30T20:00:00-08:00"));
}

#[test]
fn preview_applies_a_regional_threshold_and_says_why_an_outcome_is_open() {
    let table = "Region,Station,Voters,Took part,Invalid,Red,Blue,Green\n\
                 North,1,900,600,0,250,200,150\nSouth,2,900,451,0,250,200,1\n";
    let parameters = [("method", "dhondt"), ("regional-threshold", "1%"), ("cap", "none"), ("threshold", "none")];
    let parameters = parameters.map(|(name, value)| (name.to_owned(), value.to_owned())).to_vec();
    let lists = ElectionSettings { parameters, default_seats: Some(9), ..settings("closed-lists") };
    assert_eq!(
        answer_draft(to_input(table, &[]), &lists, &[("whole-law", "yes")]).contests[0].seats,
        [(1, 5), (2, 4)].into()
    );
    let remote = ElectionSettings { remote_ceiling: Some(300), ..settings("plurality") };
    let contest = define_or_ask(&to_input(table, &[]), None, &remote).unwrap().contests.remove(0);
    assert_eq!((contest.outcome, contest.missing), (Some(Outcome::Undecided), 300));
}

#[test]
fn law_with_remote_voting_needs_its_ceiling_and_an_edited_law_is_kept_or_refused() {
    let table = to_input("Station,Voters,Invalid,Against all\n1,900,,\n", &[]);
    let candidates = to_input("Name,Sex\nArin,man\nBolot,man\nChynara,woman\n", &[]);
    let law = Some("kg-2025-parliament-v6".to_owned());
    let named = ElectionSettings { law, default_seats: Some(3), ..settings("plurality") };
    let open = define_or_ask(&table, Some(&candidates), &named).unwrap_err();
    assert_eq!(open.list.iter().map(|one| one.key.as_deref()).collect::<Vec<_>>(), [Some("remote-ceiling")]);

    let edit = |rules: &str| {
        let edited_law = Some(format!("[rules]\nsame_sex_max = 2\n{rules}\n"));
        define_or_ask(
            &table,
            Some(&candidates),
            &ElectionSettings { edited_law, remote_ceiling: Some(9), ..named.clone() },
        )
    };
    let edited = edit("retention_months = 60").unwrap();
    assert!(String::from_utf8_lossy(&edited.files.0["election.toml"]).contains("retention_months = 60"));
    assert_eq!(error_code(&edit("member_quorum = 9").unwrap_err().list[0].message), "define.unknown_key");
}

#[test]
fn rule_that_is_not_the_whole_law_gives_totals_and_no_seats() {
    let table =
        "Station,Voters,Took part,Invalid,Red,Blue,Minority\n1,1000,510,10,300,190,10\n2,1000,505,5,290,195,15\n";
    for rule in ["closed-lists", "reserved-seats"] {
        let defined = answer_draft(to_input(table, &[]), &settings(rule), &[("whole-law", "no"), ("seats", "100")]);
        let contest = &defined.contests[0];
        assert_eq!((contest.outcome, contest.counts[2]), (Some(Outcome::TotalsOnly), 25));
        assert!(contest.seats.is_empty() && contest.named.is_empty());
        assert_eq!(defined.plan.definition().constituencies()[0].seats, 100, "a declaration needs the seats");
    }
}

#[test]
fn only_a_rehearsal_whose_options_state_the_whole_rule_is_not_asked_about_the_law() {
    let table = to_input("Station,Voters,Took part,Invalid,Red,Blue\n1,1000,500,10,300,190\n", &[]);
    let absent = ["threshold", "national-threshold", "regional-threshold", "cap"].map(|name| (name, "none"));
    let parameters = [("method", "dhondt")].into_iter().chain(absent).map(|(name, value)| (name.into(), value.into()));
    let lists =
        ElectionSettings { parameters: parameters.collect(), default_seats: Some(9), ..settings("closed-lists") };
    let assumptions = define_or_ask(&table, None, &lists).unwrap().assumptions;
    assert!(matches!(assumptions[..], [Notice::AssumedWholeLaw]), "{assumptions:?}");

    let [origin, decree_number, decree_date] = ["elections.example/1", "1", "2025-09-01"].map(str::to_owned);
    let real = Some(RealElection { origin, decree_number, decree_date, decree: ("txt".to_owned(), b"Act".to_vec()) });
    let shorter = ElectionSettings { parameters: lists.parameters[..4].to_vec(), ..lists.clone() };
    for settings in [ElectionSettings { real, ..lists }, shorter] {
        assert!(list_codes(&table, &settings).contains(&"define.whole_law"));
    }
}

#[test]
fn preview_takes_a_row_of_zeros_for_a_station_that_has_not_reported() {
    let table = "Station,Voters,Took part,Invalid,Arin,Bolot\n1,1200,700,10,350,340\n2,900,0,0,0,0\n";
    let defined = define_or_ask(&to_input(table, &["candidate=5..6"]), None, &settings("plurality")).unwrap();
    assert_eq!((defined.contests[0].outcome, defined.contests[0].missing), (Some(Outcome::Undecided), 900));
    assert!(defined.reading.describe_notices(Language::En).concat().contains("--confirm-zeros"));
}

#[test]
fn preview_of_a_referendum_names_the_option_that_leads() {
    let table = to_input("Station,Voters,Took part,Invalid,Keep,Repeal\n1,1000,500,10,190,300\n", &["candidate=5..6"]);
    for (proposal, majority, headline) in [
        ("Repeal", ">50%", "\"Repeal\" wins"),
        ("Repeal", "2/3", "\"Repeal\" leads, but has too few votes"),
        ("Keep", ">50%", "\"Repeal\" leads, and \"Keep\" has lost"),
    ] {
        let stated =
            [("proposal", proposal), ("majority", majority), ("majority-base", "valid-ballots"), ("turnout", "none")];
        let parameters = stated.map(|(name, value)| (name.to_owned(), value.to_owned())).to_vec();
        let defined = define_or_ask(&table, None, &ElectionSettings { parameters, ..settings("referendum") }).unwrap();
        let lines = ContestPreview::describe_all(&defined.contests, defined.plan.definition(), Language::En);
        assert!(lines[1].ends_with(headline), "{lines:?}");
    }
}
