//! Sample tables, and shorthands that import them for the election `example-small-v6`.

use std::collections::BTreeMap;
use std::sync::LazyLock;
use tamga_author::election::{ElectionPlan, FormFile, shipped_form};
use tamga_author::registry::{CommissionKey, ImportedRegistry, ImportedRoll, RegistryKey, TagKeys};
use tamga_import::counts::read_counts;
use tamga_import::election::{read_candidates, read_stations};
use tamga_import::protocols::{CheckReport, Mapping, TableFinding, check};
use tamga_import::roll::{RollColumns, RollFile};
use tamga_ledger::ids::ElectionId;
use tamga_tables::read::{Format, Omissions, Table};

pub static SMALL: LazyLock<ElectionPlan> = LazyLock::new(|| ElectionPlan::from_shipped("example-small-v6").unwrap());

#[track_caller]
pub fn assert_error<T: std::fmt::Debug>(result: Result<T, String>, expected: &str) {
    let error = result.unwrap_err();
    assert!(error.contains(expected), "expected {expected:?} in:\n{error}");
}

pub fn open(table: &[u8]) -> Result<Table<&[u8]>, String> {
    Table::open(table, &Format::default()).map_err(|error| error.to_string())
}

/// Returns the text of `constituencies.toml`. Constituencies have two seats unless the table says otherwise.
pub fn candidates(table: impl AsRef<[u8]>) -> Result<(String, Omissions), String> {
    let read = read_candidates(open(table.as_ref())?, &BTreeMap::new(), Some(2), &[]);
    read.map(|(ballots, omitted)| (ballots.file, omitted)).map_err(|error| error.to_string())
}

/// Returns the text of `stations.toml`.
pub fn stations(table: impl AsRef<[u8]>) -> Result<(String, Omissions), String> {
    let read = read_stations(open(table.as_ref())?, &[]);
    read.map(|(list, omitted)| (list.file, omitted)).map_err(|error| error.to_string())
}

pub fn tag_keys() -> TagKeys {
    TagKeys::new(ElectionId([1; 32]), RegistryKey::new([1; 32]), CommissionKey::new([2; 32]))
}

/// Imports a valid table with the header `pin,station`, for an election whose stations have no codes.
pub fn import_roll(table: impl AsRef<[u8]>, keys: &TagKeys) -> ImportedRoll {
    RollFile::new(table.as_ref()).import(keys, None, None, |_, _| {}).unwrap().0
}

/// Returns a registry with the voters of such a table.
pub fn import_registry(table: &str, keys: TagKeys) -> ImportedRegistry {
    import_roll(table, &keys).into_registry(keys).unwrap()
}

pub fn roll_file(table: &[u8]) -> RollFile<&[u8]> {
    let columns = RollColumns { pin: "ПИН".to_owned(), station: "УИК".to_owned() };
    RollFile::with_columns(table, Format::default(), Some(columns))
}

pub fn roll_ignoring(table: &[u8], ignored: &[&str]) -> Result<(ImportedRoll, Omissions), String> {
    let file = roll_file(table).ignoring_columns(ignored.iter().map(|name| (*name).to_owned()).collect());
    let read = file.import(&tag_keys(), None, None, |_, _| {});
    read.map(|(roll, _, omitted)| (roll, omitted)).map_err(|error| error.to_string())
}

pub fn roll(table: impl AsRef<[u8]>) -> Result<(ImportedRoll, Omissions), String> {
    roll_ignoring(table.as_ref(), &[])
}

/// Returns batch, constituency and counts for the ballots of `example-small-v6`.
pub fn counts(table: impl AsRef<[u8]>) -> Result<Vec<(u32, u32, Vec<u64>)>, String> {
    let batches = read_counts(table.as_ref(), SMALL.definition());
    let batches = batches.map_err(|faults| faults.iter().map(|fault| format!("{fault}\n")).collect::<String>())?;
    let rows =
        batches.iter().flat_map(|(batch, of)| of.iter().map(|(number, counts)| (*batch, *number, counts.clone())));
    Ok(rows.collect())
}

pub const PROTOCOL_HEADING: &str = "УИК;В списке;Свои;Другие;Напечатано своих;Напечатано других;Испорчено;\
                                    В урнах своих;В урнах других;Недействительные;Действительные;\
                                    Кандидат 1;Кандидат 2;Против всех";
pub const MAPPING: &str = "[identify]\nprecinct = 1\n[votes]\ncandidates = { from = 12, to = 13 }\nagainst_all = 14\n\
                       invalid = 10\n[lines]\n1 = 2\n2 = 3\n3 = 4\n4 = 5\n5 = 6\n6 = 7\n7 = 8\n8 = 9\n9 = 10\n10 = 11\n";

/// Returns a row that satisfies all relations, and is the sum of one protocol for each of the `seeds`.
pub fn protocol_row(name: &str, seeds: &[u64]) -> String {
    let figures = |seed: &u64| {
        let first = 200 + 7 * seed;
        let second = 300 + 3 * seed;
        let valid = first + second + 11;
        let cast = first + second + 15;
        [1500, cast, 0, cast, 0, 0, cast, 0, 4, valid, first, second, 11]
    };
    let sum = |column: usize| seeds.iter().map(|seed| figures(seed)[column]).sum::<u64>();
    (0..13).fold(name.to_owned(), |row, column| format!("{row};{}", sum(column)))
}

pub fn protocols(table: impl AsRef<[u8]>) -> Result<(CheckReport, Vec<TableFinding>), String> {
    let shipped = shipped_form("kg-2025-rehearsal").unwrap();
    let form = FormFile::parse(shipped.name, shipped.text).unwrap();
    let mapping = Mapping::parse("mapping", MAPPING, &form.form).unwrap();
    let mut findings = Vec::new();
    let keep = |finding| {
        findings.push(finding);
        Ok(())
    };
    let report = check(table.as_ref(), &form, &mapping, keep, |_, _| {}).map_err(|error| error.to_string())?;
    Ok((report, findings))
}

/// Saves a table with `;` between its cells as an Excel 2003 XML workbook.
///
/// A row that starts with `~` is hidden, one that starts with `/` is struck through, and the cell `=` is a formula
/// without a value.
pub fn workbook(table: &str) -> String {
    let row = |row: &str| {
        let hidden = u8::from(row.starts_with('~'));
        let style = if row.starts_with('/') { "struck" } else { "plain" };
        let cell = |cell: &str| {
            let kind = if cell.parse::<f64>().is_ok() { "Number" } else { "String" };
            match cell {
                "=" => "<Cell ss:Formula=\"=RC[1]\"/>".to_owned(),
                _ => format!("<Cell ss:StyleID=\"{style}\"><Data ss:Type=\"{kind}\">{cell}</Data></Cell>"),
            }
        };
        let cells: String = row.trim_start_matches(['~', '/']).split(';').map(cell).collect();
        format!("<Row ss:Hidden=\"{hidden}\">{cells}</Row>")
    };
    format!(
        "<?xml version=\"1.0\"?><Workbook><Styles><Style ss:ID=\"struck\"><Font ss:StrikeThrough=\"1\"/></Style></Styles>\
         <Worksheet ss:Name=\"A\"><Table>{}</Table></Worksheet></Workbook>",
        table.lines().map(row).collect::<String>()
    )
}

pub fn with_column(heading: &str, cells: [&str; 3]) -> String {
    let [first, second, third] = cells;
    format!("Округ;ФИО;Пол;{heading}\n1;Асанов А;м;{first}\n1;Бекова Б;ж;{second}\n2;Исаков И;м;{third}\n")
}

pub fn table(rows: &[(&str, &[u64])]) -> String {
    rows.iter().fold(format!("{PROTOCOL_HEADING}\n"), |table, (name, seeds)| table + &protocol_row(name, seeds) + "\n")
}
