//! Tables in other layouts define the same election, or stop with the cause.

use super::SAMPLE;
use tamga_author::election::ElectionPlan;
use tamga_words::error_code;
use tamga_workflows::define::{DefinedElection, ElectionSettings, MAIN_FILE, define_election};
use tamga_workflows::table::TableInput;

const NAMES: [&str; 3] = ["Misalova", "Ulguev", "Primerov"];

fn define(table: &str, rule: &str, columns: &[&str]) -> Result<DefinedElection, &'static str> {
    let columns = columns.iter().map(|choice| choice.parse().unwrap()).collect();
    let [title, day, utc_offset, rule] = ["Test", "2025-11-30", "+08:00", rule].map(str::to_owned);
    let settings = ElectionSettings { title, day, utc_offset, rule, ..ElectionSettings::default() };
    let table = TableInput { bytes: table.into(), columns, ..TableInput::default() };
    define_election(&table, None, &settings).map_err(|error| error_code(&error.into_message()))
}

/// Returns the candidates that a variant of the sample defines, after checking its stations.
fn list_names(table: &str, columns: &[&str]) -> Result<Vec<String>, &'static str> {
    let defined = define(table, "plurality", columns)?;
    let definition = defined.plan.definition();
    let ceilings: Vec<u64> = definition.stations().keys().map(|station| definition.ceiling(*station)).collect();
    assert_eq!(ceilings, SAMPLE.lines().skip(1).map(|row| read_figures(row)[2]).collect::<Vec<_>>(), "{table}");
    Ok(definition.constituencies()[0].candidates.iter().map(|one| one.name_ru.clone()).collect())
}

fn read_figures(row: &str) -> Vec<u64> {
    row.split(',').map(|cell| cell.parse().unwrap_or(0)).collect()
}

type MakeCell = fn(&[u64]) -> String;

fn insert_column(place: usize, heading: &str, cell: MakeCell) -> String {
    let extend = |(index, row): (usize, &str)| {
        let mut cells: Vec<String> = row.split(',').map(str::to_owned).collect();
        cells.insert(place, if index == 0 { heading.to_owned() } else { cell(&read_figures(row)) });
        cells.join(",") + "\n"
    };
    SAMPLE.lines().enumerate().map(extend).collect()
}

#[test]
fn phone_numbers_totals_and_percentages_never_become_candidates() {
    let columns: [(&str, MakeCell); 8] = [
        ("Contact", |row| (555_000_000 + row[2]).to_string()),
        ("Mobile", |row| (996_555_000_000 + row[2]).to_string()),
        ("Summa", |row| (row[3] - row[4]).to_string()),
        ("Total", |row| row[3].to_string()),
        ("Misalova %", |row| (100 * row[5] / row[3]).to_string()),
        ("Anteil", |row| (100 * row[5] / row[3]).to_string()),
        ("Observers", |row| (row[1] / 4).to_string()),
        ("Withdrawn", |_| String::new()),
    ];
    for (heading, cell) in columns {
        for place in [2, 5, 6, 8] {
            let names = list_names(&insert_column(place, heading, cell), &[]);
            assert_eq!(names, Ok(NAMES.map(str::to_owned).to_vec()), "{heading} at {place}");
        }
    }
}

#[test]
fn rows_of_totals_are_not_stations() {
    let add = |rows: usize| {
        let sum = |column: usize| SAMPLE.lines().skip(1).take(rows).map(|row| read_figures(row)[column]).sum::<u64>();
        (2..8).map(|column| sum(column).to_string()).collect::<Vec<_>>().join(",")
    };
    for label in ["Total,", ",Итого", ",", "Country,0"] {
        assert_eq!(list_names(&format!("{SAMPLE}{label},{}\n", add(12)), &[]).unwrap(), NAMES);
    }
    let subtotal = SAMPLE.replace("Lakeside,1,", &format!("North,0,{}\nLakeside,1,", add(4)));
    assert_eq!(list_names(&subtotal, &[]).unwrap(), NAMES);
    let wrong = define(&format!("{SAMPLE}Total,,{}\n", add(11)), "majority", &[]).unwrap();
    let expected = [&["workflow_notice.wrong_totals"][..], &["workflow_notice.total_differs"; 6]].concat();
    assert_eq!(wrong.reading.notices.iter().map(error_code).collect::<Vec<_>>(), expected);
}

#[test]
fn untidy_places_and_a_row_of_units_define_the_same_stations() {
    let read = |table: &str| define(table, "majority", &[]).unwrap().plan.into_file().definition.stations;
    let decimals = (1..5).fold(SAMPLE.to_owned(), |table, code| {
        table
            .replace(&format!("h,{code},"), &format!("h,{code}.0,"))
            .replace(&format!("e,{code},"), &format!("e,{code}.0,"))
    });
    let merged = (2..5).fold(SAMPLE.to_owned(), |table, code| {
        ["North", "Lakeside", "South"]
            .iter()
            .fold(table, |table, name| table.replace(&format!("{name},{code},"), &format!(",{code},")))
    });
    for table in [decimals, merged, SAMPLE.replacen("North", "NORTH.", 1), SAMPLE.replacen('\n', "\n,no.,,,,,,\n", 1)] {
        assert_eq!(read(&table), read(SAMPLE), "{table}");
    }
    assert_eq!(list_names(&SAMPLE.replace("Primerov", "Against Corruption"), &[]).unwrap()[2], "Against Corruption");
    assert_eq!(list_names(&SAMPLE.replace("Primerov", "Against all"), &[]).unwrap(), NAMES[..2]);
}

#[test]
fn stated_total_decides_whether_blank_ballots_were_cast() {
    for (cast, blank) in [([412, 459], "invalid"), ([405, 454], "ignore")] {
        let [one, two] = cast;
        let table = format!(
            "Station,Voters,Ballots cast,Blank,Invalid,Smith,Lee\n1,900,{one},7,5,100,300\n2,800,{two},5,4,200,250\n"
        );
        let columns = define(&table, "majority", &[]).unwrap().reading.columns;
        let roles: Vec<String> = columns.iter().map(|column| column.role.to_string()).collect();
        assert_eq!(roles[2..], ["took-part", blank, "invalid", "candidate:Smith", "candidate:Lee"]);
    }
}

#[test]
fn russian_and_kyrgyz_headings_are_recognised() {
    for headings in [
        "ТИК,Номер избирательного участка,Число избирателей в списке,Приняли участие,Недействительные бюллетени",
        "Район,Шайлоо участогу,Шайлоочулардын саны,Катышкан шайлоочулар,Жараксыз бюллетендер",
    ] {
        assert_eq!(
            list_names(&SAMPLE.replace("District,Station,Voters,Took part,Invalid", headings), &[]).unwrap(),
            NAMES
        );
    }
    let table = "Округ,УИК,Избирателей,Недействительных,Против,За\n1,1,900,5,100,600\n2,1,800,4,200,550\n";
    let defined = define(table, "referendum", &[]).unwrap();
    assert_eq!(defined.plan.definition().constituencies().len(), 1);
    assert_eq!(defined.plan.definition().counting_rules()[0].parameters, [("proposal".to_owned(), "2".to_owned())]);
}

#[test]
fn guess_without_support_stops_until_the_column_is_named() {
    let cases = [
        ("Took part", "Phone", "unconfirmed_votes", "candidate=Misalova..Primerov"),
        ("Primerov", "Party of Regions", "unconfirmed_votes", "candidate=6..8"),
        ("Primerov", "Joint List", "several_columns", "candidate=6..8"),
        ("Invalid", "Nuls", "missing_invalid", "invalid=Nuls"),
        ("Voters", "Inscrits", "missing_electorate", "electorate=Inscrits"),
        ("Station", "Bureau", "missing_column", "station=2"),
    ];
    for (heading, other, code, choice) in cases {
        let table = SAMPLE.replace(heading, other);
        assert_eq!(list_names(&table, &[]), Err(&*format!("workflow.{code}")), "{other}");
        assert_eq!(list_names(&table, &[choice]).unwrap(), NAMES.map(|name| name.replace(heading, other)));
    }
    assert_eq!(list_names(&SAMPLE.replace("South,4", "South,3"), &[]), Err("workflow.rows"));
}

#[test]
fn labels_and_counting_rules_serve_a_parallel_count_but_need_version_6() {
    let mut files = define(SAMPLE, "totals-only", &[]).unwrap().files;
    let text = String::from_utf8(files.0[MAIN_FILE].clone()).unwrap();
    let protocols = &text[text.find("[protocols]").unwrap()..text.find("[ballot]").unwrap()];
    let parallel = "member_quorum = 1\nattestation_validity_s = 1\noffline_identifications_max = 0\n[parallel]\n";
    let text = text.replace(protocols, parallel).replace("rehearsal.protocols", "rehearsal.unofficial");
    files.0.insert(MAIN_FILE.to_owned(), text.clone().into_bytes());
    let plan = ElectionPlan::read(&files, MAIN_FILE).unwrap();
    assert!(plan.definition().is_parallel());
    assert_eq!(plan.definition().station_code(5), "Lakeside/1");
    assert_eq!(plan.definition().utc_offset_minutes(), 480);
    assert_eq!(plan.definition().counting_rule(1).unwrap().name, "totals-only");
    files.0.insert(MAIN_FILE.to_owned(), text.replace("version = 6", "version = 5").into_bytes());
    assert!(ElectionPlan::read(&files, MAIN_FILE).unwrap_err().to_string().contains("ballot needs version = 6"));
}
