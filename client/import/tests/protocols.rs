//! Tables of protocols.

use tamga_author::author;
use tamga_author::election::FormFile;
use tamga_import::election::copies;
use tamga_import::protocols::{CheckReport, Mapping, TableFinding, Unlikely, check};
use tamga_ledger::ids::Maybe;
use tamga_ledger::kinds::{Protocol, ProtocolBasis};
use tamga_test_client::tables::{
    PROTOCOL_HEADING, SMALL, assert_error, open, protocol_row, protocols, table, workbook,
};

fn lines_of(report: &CheckReport, what: &Unlikely) -> Vec<u64> {
    let notices = report.notices.iter().filter(|notice| notice.what == *what);
    notices.flat_map(|notice| &notice.places).map(|place| place.line).collect()
}

fn faults(findings: &[TableFinding]) -> Vec<(u64, &str)> {
    let fault = |finding: &TableFinding| match finding {
        TableFinding::Fault(fault) => Some((fault.place.line, fault.kind.code())),
        TableFinding::Broken(_) => None,
    };
    findings.iter().filter_map(fault).collect()
}

#[test]
fn duplicate_station_is_detected_under_different_spellings() {
    for spelling in ["УИК № 1012", "1012.0", "1012-участок", "Polling station 01012"] {
        let (_, findings) = protocols(table(&[("1012", &[0]), ("1013", &[1]), (spelling, &[0])])).unwrap();
        assert_eq!(faults(&findings), [(4, "duplicate-precinct")], "{spelling}");
    }
}

#[test]
fn totals_are_recognised_above_below_and_on_several_levels() {
    let (report, _) = protocols(table(&[("Кыргызская Республика", &[1, 2]), ("11", &[1]), ("12", &[2])])).unwrap();
    assert_eq!((report.rows, lines_of(&report, &Unlikely::Sum)), (2, vec![2]));
    let (report, _) = protocols(table(&[("11", &[1]), ("12", &[2]), ("Округ боюнча бардыгы", &[1, 3])])).unwrap();
    assert_eq!((report.rows, lines_of(&report, &Unlikely::WrongSum)), (2, vec![4]));
    let (report, _) =
        protocols(table(&[("Ош", &[1, 5]), ("11", &[1]), ("12", &[2]), ("Итого", &[1, 5, 1, 2])])).unwrap();
    assert_eq!((report.rows, lines_of(&report, &Unlikely::Unnumbered)), (3, vec![2]));
    assert_eq!(lines_of(&report, &Unlikely::Sum), [5]);
    let region = |seeds: [u64; 4]| {
        let station = |place: usize| protocol_row(&seeds[place].to_string(), &seeds[place..=place]);
        let district = |seeds: &[u64]| protocol_row("Итого по ТИК", seeds);
        let total = protocol_row("Итого по области", &seeds);
        [station(0), station(1), district(&seeds[..2]), station(2), station(3), district(&seeds[2..]), total].join("\n")
    };
    let (report, _) =
        protocols(format!("{PROTOCOL_HEADING}\n{}\n{}", region([1, 2, 4, 8]), region([16, 32, 33, 35]))).unwrap();
    assert_eq!((report.rows, lines_of(&report, &Unlikely::Sum).len(), report.notices.len()), (8, 6, 1));
}

#[test]
fn rows_below_a_different_heading_are_noted_until_the_tables_own_returns() {
    let swapped = PROTOCOL_HEADING.replace("Кандидат 1;Кандидат 2", "Кандидат 2;Кандидат 1");
    let joined = table(&[("11", &[1])]) + &table(&[("12", &[2])]).replace(PROTOCOL_HEADING, &swapped);
    let (report, _) = protocols(joined + &table(&[("13", &[4])])).unwrap();
    assert_eq!(lines_of(&report, &Unlikely::BelowOtherHeading { heading: 3 }), [4]);
}

fn transposed(table: &str) -> Vec<String> {
    let rows: Vec<Vec<&str>> = table.lines().map(|row| row.split(';').collect()).collect();
    (0..rows[0].len()).map(|column| rows.iter().map(|row| row[column]).collect::<Vec<_>>().join(";")).collect()
}

#[test]
fn a_table_may_have_a_column_for_each_station() {
    for names in [["УИК № 1011", "УИК № 1012"], ["1011", "1012"]] {
        let rows = transposed(&table(&[("Итого", &[1, 2]), (names[0], &[1]), (names[1], &[2])]));
        let numbered: Vec<String> = rows.iter().zip(0..).map(|(row, number)| format!("{number};{row}")).collect();
        let numbered = format!("Протокол\n{}", numbered.join("\n").replacen("0;", ";", 1));
        for table in [rows.join("\n"), workbook(&numbered)] {
            let (report, _) = protocols(&table).unwrap();
            assert_eq!((report.rows, report.accepted, report.sums, report.is_clean()), (2, 2, 1, true), "{table}");
        }
    }
    let typed = ";УИК № 1;УИК № 3\nК1;3;6\nК2;2;5\nК3;1;4\nПротив всех;0;1\nНедействительные;0;2\n";
    let form = SMALL.definition().forms().values().next().unwrap();
    let typed = copies(open(typed.as_bytes()).unwrap(), SMALL.definition(), form).unwrap();
    assert_eq!((typed.protocols[1].unit.station, &typed.protocols[1].counts), (3, &[6, 5, 4, 1, 2].map(Some).to_vec()));
}

#[test]
fn stations_with_names_instead_of_numbers_are_not_transposed() {
    let named = table(&[("Участок Северный", &[1]), ("Участок Южный", &[2]), ("Участок Речной", &[4])]);
    let (report, _) = protocols(named.replace(";0", ";7")).unwrap();
    assert_eq!((report.rows, report.accepted), (3, 3));
}

#[test]
fn formulas_without_values_stop_the_check_unless_they_are_totals() {
    let clean = table(&[("11", &[1]), ("12", &[2])]);
    assert_error(protocols(workbook(&clean.replacen(";1500;", ";=;", 1))), "line 2: the workbook has formulas");
    let (report, _) = protocols(workbook(&format!("{clean}Ընդամենը{}", ";=".repeat(13)))).unwrap();
    assert_eq!((report.rows, report.sums, report.is_clean()), (2, 1, true));
}

#[test]
fn swapped_lines_are_suggested_when_one_of_them_is_also_the_invalid_ballots() {
    let (report, _) = protocols(table(&[("11", &[0])]).replace(";4;511;", ";511;4;")).unwrap();
    assert_eq!(lines_of(&report, &Unlikely::Exchanged { one: "9".to_owned(), other: "10".to_owned() }), [2]);
}

#[test]
fn swapped_lines_are_found_in_a_protocol_that_is_to_be_signed() {
    let form = SMALL.definition().forms().values().next().unwrap();
    let suggestion = |figures: [u64; 10]| {
        let protocol = Protocol {
            form: form.code.clone(),
            form_version: form.version,
            basis: ProtocolBasis::Machine.code(),
            lines: author::lines_of(form, |code| figures[code.parse::<usize>().unwrap() - 1]),
            counts: vec![30, 10, 5, 2, 3],
            cells: Vec::new(),
            seals: Vec::new(),
            present: Vec::new(),
            dissenting: Vec::new(),
            scan: Maybe(None),
            closing_salt: Maybe(None),
            explanation: 0,
        };
        author::swapped_lines(form, &protocol)
    };
    assert_eq!(suggestion([90, 50, 0, 50, 0, 0, 50, 0, 47, 3]), Some(("9".to_owned(), "10".to_owned())));
    assert_eq!(suggestion([90, 50, 0, 50, 0, 0, 50, 0, 3, 48]), None);
}

#[test]
fn no_swap_is_suggested_for_a_row_that_breaks_only_an_inequality() {
    let form = "code = \"f\"\nversion = 1\nsource = \"s\"\n[[relation]]\nexpression = \"L1 >= L2\"\nhard = true\n";
    let line = |code| format!("[[line]]\ncode = \"{code}\"\ntitle = {{ ky = \"с\", ru = \"с\", en = \"l\" }}\n");
    let form = FormFile::parse("form", &format!("{form}{}{}", line(1), line(2))).unwrap();
    let mapping = Mapping::parse("mapping", "[identify]\nprecinct = 1\n[lines]\n1 = 2\n2 = 3\n", &form.form).unwrap();
    let report = check("УИК;В списке;Явка\n1;500;900\n".as_bytes(), &form, &mapping, |_| Ok(()), |_, _| {}).unwrap();
    assert_eq!(report.broken_hard, 1);
    assert!(!report.notices.iter().any(|notice| matches!(notice.what, Unlikely::Exchanged { .. })), "{report:?}");
}
