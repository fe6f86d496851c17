//! `define` asks where a guess could change the outcome, and each answer that it prints works.

mod draft;

use super::{Ledger, define, list_totals, settings, to_input};
use tamga_ledger::definition::{AgainstAllRule, Base, TieRule};
use tamga_ledger::tally::Outcome;
use tamga_words::error_code;
use tamga_workflows::define::{DefinedElection, ElectionSettings, define_election};

/// Returns the election that follows from each answer in the message, which must have this error code.
fn follow_advice(table: &str, code: &str) -> Vec<DefinedElection> {
    let settings = settings("plurality");
    let error = define(table, &[], &settings).unwrap_err().into_message();
    assert_eq!(error_code(&error), format!("workflow.{code}"));
    let follow = |answer: &str| {
        let columns: Vec<&str> = answer.split('"').skip(1).step_by(2).collect();
        let mut input = to_input(table, &columns);
        input.mapping.spellings.extend(["Chynara", "Dastan"].map(|name| (name.to_owned(), name.to_owned())));
        define_election(&input, None, &settings).unwrap()
    };
    error.to_string().split(" add ").skip(1).map(follow).collect()
}

fn list_notices(defined: &DefinedElection) -> Vec<&'static str> {
    defined.reading.notices.iter().map(|notice| error_code(notice).trim_start_matches("workflow_notice.")).collect()
}

#[test]
fn long_table_joins_the_rows_of_a_station_whose_district_is_respelled() {
    let table = "District,Station,Voters,Candidate,Votes\n\
                 NORTH.,1,900,Invalid,5\nNorth,1,900,Alba,300\nNorth,1,900,Berzs,200\n";
    let respelled = ["Ｎｏｒｔｈ,1", "North,１"].map(|place| table.replace("NORTH.,1", place));
    let coded = table.replace("NORTH.", "Ｄ１").replace("North", "D1");
    for table in respelled.iter().map(String::as_str).chain([table, &coded]) {
        let defined = define(table, &[], &settings("plurality")).unwrap();
        assert_eq!(list_totals(&defined), [[("Alba", 300), ("Berzs", 200)]]);
        assert_eq!(defined.plan.definition().stations().len(), 1, "{table}");
    }
}

#[test]
fn table_of_totals_needs_no_stations_but_a_table_of_stations_does() {
    let parameters = vec![("method".to_owned(), "dhondt".to_owned())];
    let lists = ElectionSettings { parameters, default_seats: Some(4), ceiling: Some(900), ..settings("closed-lists") };
    let read = |table: &str, columns: &[&str]| {
        let mut input = to_input(table, columns);
        input.mapping.no_invalid = true;
        input.mapping.set_answer("whole-law", "yes").unwrap();
        define_election(&input, None, &lists).map_err(|error| error_code(&error.into_message()))
    };
    for (table, question, answer) in [
        ("election,list,votes\nA,Red,600\nA,Blue,210\nB,Red,5\n", "several_contests", &["only:A=election"][..]),
        (
            "sum of 9 stations,list,announced\n580,Red,600\n200,Blue,210\n",
            "row_for_each_total",
            &["name=list", "count=announced"],
        ),
    ] {
        assert_eq!(read(table, &[]).unwrap_err(), format!("workflow.{question}"));
        let defined = read(table, answer).unwrap();
        assert_eq!(defined.contests[0].seats, [(1, 3), (2, 1)].into());
        assert!(defined.assumptions[1].to_string().contains("--parameter cap="));
        let mut ledger = Ledger::found(&defined);
        assert_eq!((ledger.publish(table).new, ledger.read_counts()), (1, vec![600, 210, 0, 0]));
    }
    let unnamed_stations = "Iecirknis,list,votes\nA,Red,60\nA,Blue,21\nB,Red,5\nB,Blue,70\n";
    assert_eq!(read(unnamed_stations, &[]).unwrap_err(), "workflow.missing_column");
    let referendum = define("voters,yes,no,invalid\n900,400,100,5\n", &[], &settings("referendum"));
    assert_eq!(error_code(&referendum.unwrap_err().into_message()), "define.majority");
    let referendum = define("voters,yes,no,invalid\n900,600,100,5\n", &[], &settings("referendum")).unwrap();
    assert_eq!((referendum.contests[0].outcome, referendum.assumptions.len()), (Some(Outcome::Adopted), 2));
}

#[test]
fn named_candidates_are_confirmed_by_any_column_that_they_add_up_to() {
    let table = "Station,Voters,Zimogi,Piedalijas,Invalid,Alba,Berzs,Celms\n\
                 1,900,2000,515,5,300,200,10\n2,800,2000,424,4,150,250,20\n3,700,2000,363,3,230,100,30\n";
    let defined = define(table, &["candidate=Alba..Celms"], &settings("plurality")).unwrap();
    assert_eq!(list_totals(&defined), [[("Alba", 680), ("Berzs", 550), ("Celms", 60)]]);
    assert!(define(table, &["candidate=Alba..Berzs"], &settings("plurality")).is_err());
}

#[test]
fn column_that_may_divide_the_contest_is_asked_about() {
    for names in ["Misalova,Ulguev", "n1,n2"] {
        let table = format!(
            "Округ,УИК,Избиратели,Приняли участие,Недействительные,{names}\n\
             1,1,1500,1010,10,800,200\n2,1,900,604,4,280,320\n"
        );
        let winners = |one: &DefinedElection| one.contests.iter().map(|contest| contest.named[0]).collect::<Vec<_>>();
        assert_eq!(
            follow_advice(&table, "unclear_contests").iter().map(winners).collect::<Vec<_>>(),
            [vec![1, 2], vec![1]]
        );
    }
    let table = "District,Station,Voters,Took part,Invalid,Arin,Bolot,Chynara,Dastan\n\
                 1,1,900,510,10,300,200,,\n2,1,900,405,5,,,150,250\n";
    let answers = follow_advice(table, "unclear_contests");
    assert_eq!(list_totals(&answers[0]), [[("Arin", 300), ("Bolot", 200)], [("Chynara", 150), ("Dastan", 250)]]);
    assert_eq!(answers[1].contests.len(), 1);
}

#[test]
fn pile_that_may_not_be_a_candidate_is_asked_about() {
    for pile in ["Under Votes", "Blank", "Enthaltungen"] {
        let table = format!(
            "Station,Voters,Took part,Invalid,Dana Whitlock,Ruben Ashgrove,{pile}\n\
             1,900,705,5,230,170,300\n2,900,714,4,240,160,310\n"
        );
        let counts: Vec<_> =
            follow_advice(&table, "unclear_pile").into_iter().map(|mut one| one.contests.remove(0).counts).collect();
        assert_eq!(counts, [vec![470, 330, 610, 0, 9], vec![470, 330, 0, 619], vec![470, 330, 0, 9]], "{pile}");
    }
}

#[test]
fn unused_ballots_that_complete_a_sum_do_not_become_a_candidate() {
    let table = "Station,Voters,Took part,Zimogi,Invalid,Neizlietotie,Alba,Berzs\n\
                 1,3000,505,2000,5,1495,300,200\n2,3000,404,2000,4,1596,150,250\n3,3000,307,2000,3,1697,100,200\n";
    for (electorate, columns) in [("3000", &[][..]), ("2000", &["ignore=Took part"])] {
        let error =
            define(&table.replace("3000", electorate), columns, &settings("plurality")).unwrap_err().into_message();
        assert_eq!(error_code(&error), "workflow.unconfirmed_votes");
        assert!(error.to_string().contains("candidate=FIRST..LAST"), "{error}");
    }
}

#[test]
fn electorate_below_the_ballots_is_no_ceiling() {
    let table = "Station,Voters,Took part,Invalid,Misalova,Ulguev\n1,1200,705,5,380,320\n2,1,704,4,150,550\n";
    let error = define(table, &[], &settings("majority")).unwrap_err();
    assert!(error.to_string().ends_with("--ceiling 800"), "{error}");
    let defined = define(table, &[], &ElectionSettings { ceiling: Some(800), ..settings("majority") }).unwrap();
    assert_eq!([1, 2].map(|station| defined.plan.definition().ceiling(station)), [1_200, 800]);
    let nearly = table.replace("2,1,", "2,700,");
    assert!(define(&nearly, &[], &settings("majority")).is_err());
    let raised = ElectionSettings { ceiling: Some(800), ..settings("majority") };
    assert_eq!(list_notices(&define(&nearly, &[], &raised).unwrap()), ["contradictions"]);
}

#[test]
fn groups_of_columns_need_their_names_and_may_differ_between_constituencies() {
    let table = "Constituency;Station;Voters;Invalid;Panneau 1;Nom 1;Prénom 1;Voix 1;Panneau 2;Nom 2;Prénom 2;Voix 2\n\
                 1;1;900;5;1;DUVALLON;Camille;400;2;ORSINET;Lou;250\n2;2;900;4;1;TALMONT;Camille;300;;;;\n";
    for columns in [&[][..], &["candidate=Voix 1", "candidate=Voix 2"]] {
        let error = define(table, columns, &settings("plurality")).unwrap_err().into_message();
        assert_eq!(error_code(&error), "workflow.repeated_groups");
    }
    let defined = define(table, &["name=Nom 1", "name=Prénom 1", "count=Voix 1"], &settings("plurality")).unwrap();
    assert_eq!(
        list_totals(&defined),
        [vec![("DUVALLON Camille", 400), ("ORSINET Lou", 250)], vec![("TALMONT Camille", 300)]]
    );
}

#[test]
fn long_table_keeps_its_contests_and_other_piles_apart() {
    let rows = [
        "Governor,Arin,300",
        "Governor,Bolot,200",
        "Governor,Under Votes,400",
        "Senate,Chynara,450",
        "Senate,Dastan,90",
    ];
    let table = ["P1", "P2"].iter().flat_map(|station| rows.map(|row| format!("{station},1000,{row}\n")));
    let table = "precinct,voters,office,candidate,votes\n".to_owned() + &table.collect::<String>();
    let read = |columns: &[&str]| {
        let mut input = to_input(&table, columns);
        input.mapping.no_invalid = true;
        define_election(&input, None, &settings("plurality")).map_err(|error| error_code(&error.into_message()))
    };
    assert_eq!(read(&[]).unwrap_err(), "workflow.several_contests");
    assert_eq!(read(&["only:Governor=office"]).unwrap_err(), "workflow.unconfirmed_votes");
    let governor = read(&["only:Governor=office", "ignore=Under Votes"]).unwrap();
    assert_eq!(list_totals(&governor), [[("Arin", 600), ("Bolot", 400)]]);
    assert_eq!(list_totals(&read(&["only:Senate=office"]).unwrap()), [[("Chynara", 900), ("Dastan", 180)]]);
}

#[test]
fn named_law_decides_the_outcome_and_says_what_the_tables_lack() {
    let table = "УИК,Избиратели,Приняли участие,Недействительные,Против всех,Мисалова,Улгуев,Примеров\n\
                 1,1500,1020,20,10,505,385,100\n";
    let candidates = to_input("ФИО,Очередность регистрации\nМисалова,2\nУлгуев,1\nПримеров,3\n", &[]);
    let named = ElectionSettings { law: Some("kg-2027-president-v6".to_owned()), ..settings("majority") };
    let neutral = define(table, &[], &settings("majority")).unwrap_err().into_message();
    assert_eq!(error_code(&neutral), "define.majority_base");
    let defined = define_election(&to_input(table, &[]), Some(&candidates), &named).unwrap();
    let choices = defined.plan.definition().choices();
    assert_eq!(defined.contests[0].outcome, Some(Outcome::SecondRound));
    assert_eq!(choices.majority_base, Base::Line("2".to_owned()));
    assert_eq!((choices.against_all, choices.ties), (AgainstAllRule::FailsIfAhead, TieRule::EarlierRegistration));

    let mut bare = to_input(table, &["ignore=Приняли участие", "candidate=6..8"]);
    assert_eq!(error_code(&define_election(&bare, None, &named).unwrap_err().into_message()), "define.law_base");
    bare.mapping.set_answer("law-base", "all-ballots").unwrap();
    let bare = define_election(&bare, None, &named).unwrap();
    assert_eq!(list_notices(&bare), ["ballots_as_base", "ties_by_lot"]);
    let other = ElectionSettings { rule: "plurality".to_owned(), ..named };
    assert_eq!(error_code(&define(table, &[], &other).unwrap_err().into_message()), "workflow.other_rule");
}

#[test]
fn table_without_results_keeps_its_lines_and_gets_spares() {
    let rows: String = (1..=11).map(|station| format!("North,{station},900,,,\n")).collect();
    let table = format!("District,Station,Voters,Ballots issued,Unused ballots,Invalid\n{rows}");
    let candidates = to_input("Name\nArin\nBolot\n", &[]);
    let defined = define_election(&to_input(&table, &[]), Some(&candidates), &settings("plurality")).unwrap();
    let definition = defined.plan.definition();
    assert_eq!(definition.forms().values().next().unwrap().lines.len(), 3);
    assert_eq!([12, 13].map(|station| definition.station_code(station)), ["spare-1", "spare-2"]);
    assert_eq!((definition.stations().len(), definition.electorate(13), definition.ceiling(13)), (13, 0, 900));
}
