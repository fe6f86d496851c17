//! Runs `tamga protocols check` on the shipped tables and on faulty ones.

use crate::prelude::*;
use std::fmt::Write as _;
use tamga_author::election::{FormFile, shipped_form};
use tamga_import::protocols::{CheckError, CheckReport, Mapping, TableFinding, Unlikely, check};
use tamga_tables::read::{Column, ImportPlan, Table};

const DATA: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/data/");

fn run(mapping: &str, table: &str, more: &[&str]) -> (i32, Value) {
    let arguments = ["--json", "protocols", "check", "--form", "ru-20fz-12", "--mapping", mapping, table];
    program().args(arguments).args(more).run_blocking().code_and_json()
}

fn form() -> FormFile {
    let shipped = shipped_form("ru-20fz-12").unwrap();
    FormFile::parse(shipped.name, shipped.text).unwrap()
}

#[test]
fn every_error_in_the_utf8_sample_is_reported_on_its_line() {
    let folder = tempfile::tempdir().unwrap();
    let out = folder.path().join("findings.csv");
    let mapping = format!("{DATA}mappings/sample-utf8.toml");
    let table = format!("{DATA}samples/protocols-utf8.csv");
    let (code, answer) = run(&mapping, &table, &["--out", out.to_str().unwrap()]);
    assert_eq!((code, &answer["outcome"]), (1, &json!("findings")));
    assert_eq!((&answer["rows"], &answer["accepted"], &answer["malformed"]), (&json!(19), &json!(11), &json!(8)));
    assert_eq!((&answer["broken_hard"], &answer["skipped"]), (&json!(4), &json!(1)));
    assert_eq!(answer["broken"], json!({ "R1": 1, "R2": 1, "R3": 1, "R4": 1, "S1": 1 }));
    let places: Vec<(u64, &str, u64, u64)> = answer["relations"]
        .as_array()
        .unwrap()
        .iter()
        .map(|one| (&one["places"][0], one["code"].as_str().unwrap()))
        .map(|(place, code)| {
            let number = |key: &str| place[key].as_u64().unwrap();
            (number("line"), code, number("left"), number("right"))
        })
        .collect();
    // Line 12 of the form is subtracted, so it appears on the other side of the relation.
    let expected =
        [(8, "R1", 700, 756), (9, "R2", 1253, 1250), (10, "R3", 763, 758), (11, "R4", 739, 738), (10, "S1", 763, 758)];
    assert_eq!(places, expected);
    let faults: Vec<(u64, &str)> = answer["malformed_rows"]
        .as_array()
        .unwrap()
        .iter()
        .map(|fault| (fault["line"].as_u64().unwrap(), fault["kind"].as_str().unwrap()))
        .collect();
    let expected = [
        (12, "width"),
        (13, "negative"),
        (14, "not-a-number"),
        (14, "not-a-number"),
        (15, "too-large"),
        (16, "empty"),
        (17, "duplicate-precinct"),
        (18, "no-precinct"),
        // The row before takes two lines.
        (23, "undecodable"),
    ];
    assert_eq!(faults, expected);
    let written = std::fs::read_to_string(out).unwrap();
    assert_eq!(written.lines().count(), 1 + 5 + 9, "{written}");
    assert!(!folder.path().join("findings.csv.new").exists());
    // The human-readable output says the same.
    let sheet = folder.path().join("findings.xlsx");
    run(&mapping, &table, &["--lang", "ru", "--out", sheet.to_str().unwrap()]);
    let columns = [Column::due("station", &["Участок"]), Column::due("what", &["Описание"])];
    let sheet = Table::open(std::fs::File::open(sheet).unwrap(), &Format::default()).unwrap();
    let rows =
        sheet.import(&ImportPlan::new(&columns, 100), |_, defect| defect, |table, _| Ok(table.records.rows.clone()));
    let rows = rows.unwrap().report(|rows, _| rows);
    assert_eq!(rows.len(), 5 + 9);
    assert!(rows.iter().any(|row| row.text(1).ends_with(": 700 против 756")), "{rows:#?}");
}

#[test]
fn windows_1251_table_with_absent_form_lines_is_checked() {
    let mapping = format!("{DATA}mappings/sample-windows1251.toml");
    let (code, answer) = run(&mapping, &format!("{DATA}samples/protocols-windows1251.csv"), &[]);
    assert_eq!((code, &answer["rows"], &answer["accepted"]), (1, &json!(7), &json!(5)));
    assert_eq!(answer["broken"], json!({ "R1": 0, "R2": 0, "R3": 1, "R4": 2, "S1": 0 }));
    assert_eq!(answer["relations"][0]["not_tested"], "line 3 is absent");
    assert_eq!(answer["malformed_by_kind"], json!({ "empty": 1, "undecodable": 1 }));
    assert_eq!(answer["malformed_rows"][0]["column"], "15 (Против всех)");
}

#[test]
fn clean_table_exits_with_0_and_unusable_files_with_2() {
    let folder = tempfile::tempdir().unwrap();
    let path = |name: &str| folder.path().join(name).display().to_string();
    let write = |name: &str, bytes: &[u8]| std::fs::write(folder.path().join(name), bytes).unwrap();
    write("mapping.toml", MAPPING.as_bytes());
    write("clean.csv", clean(3).as_bytes());
    let (code, answer) = run(&path("mapping.toml"), &path("clean.csv"), &[]);
    assert_eq!((code, &answer["outcome"], &answer["accepted"]), (0, &json!("clean"), &json!(3)), "{answer}");
    let unusable = |mapping: &str, table: &str, words: &str| {
        let (code, answer) = run(&path(mapping), &path(table), &[]);
        assert_eq!((code, &answer["outcome"]), (2, &json!("unchecked")), "{answer}");
        assert!(answer["error"].as_str().unwrap().contains(words), "{answer}");
    };
    unusable("mapping.toml", "absent.csv", "cannot read");
    write("empty.csv", b"");
    unusable("mapping.toml", "empty.csv", "ends inside its header");
    write("utf16.csv", b"a\0");
    unusable("mapping.toml", "utf16.csv", "--encoding");
    write("xlsx.csv", b"PK\x03\x04rest");
    unusable("mapping.toml", "xlsx.csv", "save the sheet as CSV");
    write("cyrillic.csv", &encoding_rs::WINDOWS_1251.encode("uik;Строка\n1;2\n").0);
    unusable("mapping.toml", "cyrillic.csv", "windows-1251");
    write("narrow.csv", b"uik;1\n1;2\n");
    unusable("mapping.toml", "narrow.csv", "mapping.toml:11:5: there is no column 3");
}

#[test]
fn every_mapping_error_is_reported_with_line_and_column() {
    let text = "absent = [\"2\", \"77\"]\n\
                [file]\nencoding = \"koi9-r\"\nseparator = \";\"\ntypo = 1\n\
                [identify]\nregion = 1\n\
                [lines]\n1 = 0\n13 = 4\n";
    let problems = Mapping::parse("m", text, &form().form).unwrap_err();
    let printed: Vec<String> = problems.list.iter().map(ToString::to_string).collect();
    for expected in [
        "m:1:16: form ru-20fz-12 version 1 does not have line 77",
        "m:3:12: “koi9-r” is not a known encoding",
        "m:5:1: file.typo is not recognised here",
        "m:6:1: precinct is missing",
        "m:9:5: columns are numbered 1 to 4096",
        "m:10:1: form ru-20fz-12 version 1 does not have line 13",
    ] {
        assert!(printed.iter().any(|problem| problem.starts_with(expected)), "{expected}\n{printed:#?}");
    }
    // Lines 3 to 12 have no column.
    assert_eq!(printed.iter().filter(|problem| problem.contains("has no column")).count(), 10);
}

#[test]
fn every_form_error_is_reported_with_line_and_column() {
    let text = "code = \"f\"\nversion = 1\nsource = \"law\"\n\
                [[line]]\ncode = \"1\"\ntitle = { ky = \"a\", ru = \"a\", en = \"a\" }\n\
                [[line]]\ncode = \"1\"\ntitle = { ky = \"a\", ru = \"a\" }\n\
                [[relation]]\nexpression = \"L1 = 2 + L9\"\nhard = true\n\
                [[relation]]\nexpression = \"L1 = L9\"\n";
    let problems = FormFile::parse("f", text).unwrap_err();
    let printed: Vec<String> = problems.list.iter().map(ToString::to_string).collect();
    for expected in [
        "f:8:8: line 1 is listed twice",
        "f:9:9: line[2].title.en is missing",
        "f:11:20: 2 alone is no line",
        "f:13:1: hard is missing",
        "f:14:14: the form does not have line 9",
    ] {
        assert!(printed.iter().any(|problem| problem.starts_with(expected)), "{expected}\n{printed:#?}");
    }
}

const MAPPING: &str = "[file]\nencoding = \"utf-8\"\nseparator = \";\"\n[identify]\nprecinct = 1\nunique = [\"precinct\"]\n\
                       [votes]\ncandidates = { from = 14 }\n[lines]\n1 = 2\n2 = 3\n3 = 4\n4 = 5\n5 = 6\n6 = 7\n7 = 8\n8 = 9\n\
                       9 = 10\n10 = 11\n11 = 12\n12 = 13\n";

/// A table of good protocols of two candidates.
fn clean(rows: u32) -> String {
    let mut table = String::from("uik;1;2;3;4;5;6;7;8;9;10;11;12;a;b\n");
    for row in 1..=rows {
        let _ = writeln!(
            table,
            "{row};1000;900;0;{0};10;{1};10;{0};5;{2};0;0;{2};0",
            500 + row % 100,
            390 - row % 100,
            505 + row % 100
        );
    }
    table
}

fn check_table(mapping: &str, table: &[u8]) -> Result<(CheckReport, Vec<TableFinding>), CheckError> {
    let form = form();
    let mapping = Mapping::parse("m", mapping, &form.form).unwrap();
    let mut found = Vec::new();
    let keep = |finding| {
        found.push(finding);
        Ok(())
    };
    let report = check(table, &form, &mapping, keep, |_, _| {})?;
    Ok((report, found))
}

/// Checks bytes in memory.
fn findings(table: &[u8]) -> (CheckReport, Vec<TableFinding>) {
    check_table(MAPPING, table).unwrap()
}

/// Returns the kinds of error and the relations that are reported for each line.
fn summarise(found: &[TableFinding]) -> Vec<(u64, &str)> {
    let one = |finding: &'_ TableFinding| match finding {
        TableFinding::Fault(fault) => (fault.place.line, fault.kind.code()),
        TableFinding::Broken(broken) => (broken.place.line, ["R1", "R2", "R3", "R4", "S1"][broken.relation]),
    };
    found.iter().map(one).collect()
}

const HEADING: &str = "uik;1;2;3;4;5;6;7;8;9;10;11;12;a;b\n";

/// A file saved in a different format from the one in `MAPPING` is read without complaint.
#[test]
fn file_format_is_detected_regardless_of_the_mapping() {
    let mapping = MAPPING.replace("encoding = \"utf-8\"\nseparator = \";\"\n", "");
    let due = findings(clean(3).as_bytes());
    let utf16: Vec<u8> =
        format!("\u{feff}{}", clean(3).replace(';', "\t")).encode_utf16().flat_map(u16::to_le_bytes).collect();
    let tables = [
        clean(3).into_bytes(),
        clean(3).replace(';', ",").into_bytes(),
        format!("\u{feff}sep=;\r\n{}", clean(3).replace('\n', "\r\n")).into_bytes(),
        clean(3).replace("1000;", "1\u{a0}000;").replace(";900;", ";900,0;").into_bytes(),
        format!("Сводная таблица{}\n{}{}\n", ";".repeat(14), clean(3), ";".repeat(14)).into_bytes(),
        utf16,
    ];
    for table in tables {
        let (report, found) = check_table(&mapping, &table).unwrap_or_else(|error| panic!("{error}"));
        assert_eq!((report.rows, &report.relations, &found), (3, &due.0.relations, &due.1), "{report:?}");
    }
}

#[test]
fn relations_are_checked_wherever_a_row_has_the_needed_figures() {
    let table = "1;500;400;0;300;0;100;0;300;10.0;290;0;0;200;90\n2;500;400;0;300;0;100;0;300;;290;0;0;150;90\n\
                 3;500;400;0;600;0;-4;0;300;10;290;0;0;200;90\n";
    let (report, found) = findings((HEADING.to_owned() + table).as_bytes());
    assert_eq!((report.accepted, report.malformed), (1, 2));
    assert_eq!(summarise(&found), [(3, "empty"), (3, "R4"), (4, "negative"), (4, "R1")]);
    let tested: Vec<u64> = report.relations.iter().map(|one| one.tested).collect();
    assert_eq!(tested, [3, 2, 2, 3, 3]);
}

#[test]
fn total_rows_blank_forms_and_respelled_duplicates_are_reported() {
    let rows: String = clean(3).lines().skip(1).map(|row| format!("10{row}\n")).collect();
    let total = "Всего;3000;2700;0;1506;30;1164;30;1506;15;1521;0;0;1521;0\n";
    let (report, found) = findings(format!("{HEADING}{rows}{total}").as_bytes());
    assert_eq!((report.rows, report.sums, found.len(), &report.notices[0].what), (3, 1, 0, &Unlikely::Sum));
    // The same total without its name, and then a wrong total.
    let (report, _) = findings(format!("{HEADING}{rows}{}", total.replace("Всего", "")).as_bytes());
    assert_eq!((report.rows, report.sums), (3, 1));
    let (report, _) = findings(format!("{HEADING}{rows}{}", total.replace("3000", "3001")).as_bytes());
    assert_eq!(report.notices[0].what, Unlikely::WrongSum);
    // Neither a gap in one column nor a blank form hides a total. The blank form is not checked.
    let gaps = format!("{}9;{}\n", rows.replacen(";900;", ";;", 1), ["0"; 14].join(";"));
    let (report, _) = findings(format!("{HEADING}{gaps}{}", total.replace("Всего", "")).as_bytes());
    assert_eq!((report.rows, report.sums, report.relations[3].tested), (4, 1, 3));
    let blank = format!("7;{}\n8;{}\n", ["0"; 14].join(";"), [""; 14].join(";"));
    let spellings = clean(1).lines().nth(1).unwrap().replacen("1;", "0011А;", 1);
    let table = format!("{HEADING}{rows}{blank}{spellings}\n{}\n", spellings.replace("0011А", "11a"));
    assert_eq!(summarise(&findings(table.as_bytes()).1), [(5, "blank"), (6, "blank"), (8, "duplicate-precinct")]);
}

#[test]
fn unusable_table_or_mapping_gives_a_one_line_error() {
    let refused = |mapping: &str, table: &str, due: &str| {
        let error = check_table(mapping, table.as_bytes()).unwrap_err().to_string();
        assert!(error.contains(due) && error.lines().count() == 1, "{due}\n{error}");
    };
    refused(MAPPING, &clean(3).replace(';', ","), "with \",\" they have 15: write separator = \",\"");
    refused(MAPPING, HEADING, "no protocols below its heading");
    let stated = MAPPING.replace("[identify]", "header_rows = 1\n[identify]");
    let rows = clean(3).split_once('\n').unwrap().1.to_owned();
    refused(&stated, &rows, "line 1 contains only numbers; if it is a protocol, set header_rows = 0");
    let named = stated.replace("1 = 2\n", "1 = \"Voters\"\n");
    let titled = format!("Title{0}\n{1}", ";".repeat(14), clean(3).replacen("uik;1;", "uik;VOTERS;", 1));
    refused(&named, &titled, "are in line 2: set header_rows = 2");
    refused(
        &named.replace("2 = 3", "2 = \"Ballots\""),
        "pin;station\n1;2\n",
        "has none of the columns that the mapping names",
    );
    refused(MAPPING, &clean(3).replace(";1000;", ";1,000;"), "1,000 may be 1 or 1000: write decimal");
    // Without a heading, all rows are protocols. A cell with two figures is not a number.
    assert_eq!(findings(rows.as_bytes()).0.rows, 3);
    assert_eq!(summarise(&findings(clean(1).replace(";900;", ";90 0;").as_bytes()).1), [(2, "not-a-number")]);
}

#[test]
fn implausible_figures_give_notices_but_no_errors() {
    let notices = |rows: &str| {
        let (report, _) = findings(format!("{HEADING}{rows}").as_bytes());
        report.notices.into_iter().map(|notice| notice.what).collect::<Vec<_>>()
    };
    assert_eq!(notices("1;500;400;0;0;0;400;0;0;0;0;0;0;0;0\n"), [Unlikely::NothingCast]);
    assert_eq!(notices("1;500;400;0;300;0;100;0;300;10;290;0;0;200;90\n"), [Unlikely::Invalid]);
    let apart = Unlikely::Apart { relation: "L7 + L8 <= L3 + L4 + L5".to_owned() };
    assert_eq!(notices("1;500;400;0;300;0;100;0;280;1;279;0;0;200;79\n"), [apart]);
    assert_eq!(notices("01.апр;500;400;0;300;0;100;0;300;1;299;0;0;200;99\n"), [Unlikely::Date]);
    let exchanged = Unlikely::Exchanged { one: "9".to_owned(), other: "10".to_owned() };
    assert_eq!(notices("1;500;400;0;300;0;100;0;300;299;1;0;0;200;99\n"), [exchanged, Unlikely::Invalid]);
}

/// One constituency's second candidate is as strong as another's first. That does not mean that votes have moved.
#[test]
fn votes_are_compared_only_within_their_own_constituency() {
    let mapping = MAPPING.replace("precinct = 1\n", "precinct = 1\nconstituency = 17\n");
    let mapping = mapping.replace("from = 14 }", "from = 14, to = 16 }");
    let row = |station: u32, votes: &str, constituency: u32| {
        format!("{station};1000;900;0;500;0;400;0;500;5;495;0;0;{votes};{constituency}\n")
    };
    let mut table = String::from("uik;1;2;3;4;5;6;7;8;9;10;11;12;a;b;c;okrug\n");
    table.extend((1..=12).map(|station| row(station, "300;180;15", 1)));
    table.extend((21..=32).map(|station| row(station, "15;300;180", 2)));
    let (report, found) = check_table(&mapping, table.as_bytes()).unwrap();
    assert_eq!((report.accepted, &report.notices[..], found.len()), (24, &[][..], 0));
    let (report, _) = check_table(&mapping, (table + &row(33, "300;180;15", 2)).as_bytes()).unwrap();
    let [notice] = &report.notices[..] else { panic!("{:?}", report.notices) };
    assert_eq!((&notice.what, notice.places[0].precinct.as_deref()), (&Unlikely::Neighbour, Some("33")));
}

#[test]
fn unclosed_quotation_mark_is_reported_and_uses_bounded_memory() {
    let mut table = clean(2);
    table += "\"3;1000;\n";
    let tail = clean(20_000);
    table += tail.split_once('\n').unwrap().1;
    let (report, found) = findings(table.as_bytes());
    let Some(TableFinding::Fault(fault)) = found.first() else { panic!("{found:?}") };
    assert_eq!((fault.place.line, fault.kind.code()), (4, "too-long"));
    assert!(fault.what.to_string().contains("quotation mark"));
    assert_eq!((report.rows, report.accepted, report.malformed), (3, 2, 1));
}

#[test]
fn line_numbers_are_correct_for_every_line_ending() {
    for end in ["\n", "\r\n", "\r"] {
        let table = clean(5).replace('\n', end) + end + end + "x;1" + end;
        let (report, found) = findings(table.as_bytes());
        let Some(TableFinding::Fault(fault)) = found.first() else { panic!("{found:?}") };
        assert_eq!((fault.place.line, fault.kind.code(), report.rows), (9, "width", 6), "{end:?}");
    }
    // No end of line at the end of the file.
    let (report, found) = findings(clean(5).trim_end().as_bytes());
    assert_eq!((report.rows, report.accepted, found.len()), (5, 5, 0));
}

#[test]
fn arbitrary_bytes_never_panic_and_every_row_is_counted_once() {
    use proptest::prelude::*;
    proptest!(|(noise in prop::collection::vec(any::<u8>(), 0..200), at in 40..500_usize)| {
        let mut table = clean(10).into_bytes();
        let at = at.min(table.len());
        table.splice(at..at, noise);
        // Zeros are a sign of UTF-16.
        let is_utf8 = str::from_utf8(&table).is_ok() && !table.contains(&0);
        let (report, found) = match check_table(MAPPING, &table) {
            Err(CheckError::Table(why)) if why.contains("--encoding") && !is_utf8 => {
                findings(String::from_utf8_lossy(&table).replace(['\u{fffd}', '\0'], "?").as_bytes())
            }
            checked => checked.unwrap(),
        };
        prop_assert_eq!(report.rows, report.accepted + report.malformed);
        prop_assert_eq!(found.is_empty(), report.is_clean());
    });
}

/// Compares the result with the `csv` crate and explicit arithmetic. Exactly the rows that the generator broke must
/// fail.
#[test]
fn a_large_table_agrees_with_an_oracle() {
    let mut table = clean(3_000);
    let mut expected = [0_u64; 5];
    table = table.lines().enumerate().fold(String::new(), |text, (row, line)| {
        let mut cells: Vec<String> = line.split(';').map(str::to_owned).collect();
        if row > 0 && row % 7 == 0 {
            cells[(row / 7 * 5) % 14 + 1] = ((row * 7_919) % 1_200).to_string();
        }
        if row > 0 {
            let l: Vec<i64> = cells.iter().map(|cell| cell.parse().unwrap()).collect();
            let holds = [
                l[1] >= l[3] + l[4] + l[5],
                l[2] == l[3] + l[4] + l[5] + l[6] + l[11] - l[12],
                l[7] + l[8] == l[9] + l[10],
                l[10] == l[13] + l[14],
                l[7] + l[8] <= l[3] + l[4] + l[5],
            ];
            expected.iter_mut().zip(holds).for_each(|(count, holds)| *count += u64::from(!holds));
        }
        text + &cells.join(";") + "\n"
    });
    let (report, _) = findings(table.as_bytes());
    let broken: Vec<u64> = report.relations.iter().map(|one| one.broken).collect();
    assert_eq!((report.accepted, broken), (3_000, expected.to_vec()));
    assert!(expected.iter().all(|count| *count > 0));
}

#[test]
fn draft_mapping_is_usable_once_its_gaps_are_filled() {
    let table = format!("{DATA}samples/protocols-windows1251.csv");
    let text = program().line("protocols draft --form ru-20fz-12 --encoding cp1251").arg(&table).run_blocking().out;
    assert!(text.contains("encoding = \"windows-1251\"") && text.contains("12  Канд. Асанов"), "{text}");
    let mut number = 2;
    let filled = text.lines().fold(String::new(), |filled, line| {
        let gap = line.contains("= \"\"");
        number += u32::from(gap);
        let line =
            line.replace("from = \"\", to = \"\"", "from = 16, to = 17").replace("= \"\"", &format!("= {number}"));
        filled + &line + "\n"
    });
    Mapping::parse("draft", &filled, &form().form).unwrap();
    let codes = program().line("protocols form").run_blocking().out;
    assert!(codes.lines().any(|code| code == "ru-20fz-12"));
    assert!(Path::new(DATA).join("forms/ru-20fz-12.toml").exists());
}
