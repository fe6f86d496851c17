//! Converts a table of stations into a definition's station list.

use super::territories::TerritoryList;
use super::{ImportError, ImportTarget, RowFault, RowFaults, import_rows, matches_phrase, number_in};
use serde::Serialize;
use std::collections::BTreeMap;
use std::fmt::Write as _;
use std::io::Read;
use tamga_author::election::{STATIONS_MAX, format_toml_text, parse_time_of_day, parse_utc_offset};
use tamga_tables::read::{Column, ImportPlan, Noun, Omissions, Record, Table, TableContents, UnreadColumn, vocabulary};
use tamga_words::spelling::has_old_font_letters;

const NUMBER: usize = 0;
const CONSTITUENCY: usize = 1;
const TITLE: usize = 2;
const KIND: usize = 3;
const OPENS: usize = 4;
const CLOSES: usize = 5;
const OFFSET: usize = 6;
const UNITS: usize = 7;
const MOBILE: usize = 8;
/// The index of the region column. This column and the ones after it are only read under rules version 4.
const REGION: usize = 9;
const DISTRICT: usize = 10;
const SCANNER: usize = 11;
/// This column is only read if the definition has a ceiling.
const ELECTORATE: usize = 12;

/// The columns of a table of stations, in the order of the column index constants.
const COLUMNS: [Column<'static>; 12] = [
    vocabulary::STATION.required(),
    vocabulary::CONSTITUENCY,
    vocabulary::STATION_NAME,
    vocabulary::STATION_KIND,
    vocabulary::OPENS,
    vocabulary::CLOSES,
    vocabulary::TIME_ZONE,
    vocabulary::UNITS,
    vocabulary::MOBILE_BOXES,
    vocabulary::REGION,
    vocabulary::DISTRICT,
    vocabulary::SCANNER,
];

/// The ways to write "abroad".
const ABROAD: &[&str] =
    &["за рубеж*", "за границ*", "зарубеж*", "загран*", "за пределами", "чет өлк*", "чет эл*", "abroad"];

/// The stations imported from a table.
#[derive(Debug, Clone, PartialEq, Eq, Serialize)]
pub struct StationList {
    /// The number of stations.
    pub stations: usize,
    /// The lowest and the highest imported station number, so that the user can check them against the table.
    pub first_and_last: Option<(u32, u32)>,
    /// The numbers of the rows that were skipped because they hold totals.
    pub totals: Vec<u64>,
    /// Rows whose constituency cell was empty and was filled in from the row above.
    pub from_above: Vec<u64>,
    /// The generated TOML file for the definition.
    #[serde(skip)]
    pub file: String,
}

/// The territories imported from a table of stations.
#[derive(Debug, Clone, PartialEq, Eq, Serialize)]
pub struct TerritoryImport {
    /// The number of regions.
    pub regions: usize,
    /// The number of districts.
    pub districts: usize,
    /// The generated TOML file for the definition.
    #[serde(skip)]
    pub file: String,
}

/// Reads a table of stations.
///
/// # Errors
/// [`ImportError`] if the table cannot be read, or has incomplete or ambiguous rows. All such rows are listed.
pub fn read_stations(table: Table<impl Read>, ignored: &[String]) -> Result<(StationList, Omissions), ImportError> {
    read_stations_for(table, ignored, &ImportTarget::default()).map(|(list, _, omitted)| (list, omitted))
}

/// Like [`read_stations`], for a particular definition. If the election has only one constituency, the table does not
/// need a constituency column.
///
/// Under rules version 4, the regions, territorial commissions and scanners are read too. The returned territories
/// replace those in the definition, so an empty list removes them. The territories are `None` if neither the table nor
/// the definition has any.
///
/// # Errors
/// Same as [`read_stations`].
pub fn read_stations_for(
    mut table: Table<impl Read>,
    ignored: &[String],
    target: &ImportTarget,
) -> Result<(StationList, Option<TerritoryImport>, Omissions), ImportError> {
    if let Some(line) = first_voter(&mut table)? {
        return Err(ImportError::Rows(RowFaults { list: vec![(line, RowFault::Roll)] }));
    }
    let implied = target.implies_constituency(&mut table)?.then_some(1);
    let mut columns = if target.has_rules_4 { COLUMNS.to_vec() } else { COLUMNS[..REGION].to_vec() };
    let headings = find_electorate_headings(&mut table)?;
    let names: Vec<&str> = headings.iter().map(String::as_str).chain(["Electorate"]).collect();
    columns.extend(target.voters_max.filter(|_| target.has_rules_4).map(|_| Column::optional("electorate", &names)));
    let is_important = |column: &UnreadColumn| column.may_change_list(vocabulary::STATION_WORDS);
    // Only ordinary stations have a constituency.
    let needs_constituency = |row: &Record| implied.is_none() && kind_of(row) == Some("ordinary");
    let is_at_home = |row: &Record| kind_of(row) != Some("abroad");
    let plan = ImportPlan::new(&columns, STATIONS_MAX)
        .confirming(&is_important, ignored)
        .filling_down(CONSTITUENCY, &needs_constituency)
        .filling_places(&[REGION, DISTRICT], &is_at_home);
    let ((list, territories), omitted) =
        import_rows(table, &plan, |table, faults| Ok(convert_stations(table, implied, target, faults)))?;
    Ok((list, territories, omitted))
}

/// Converts the rows to a definition's files. `implied` is the constituency of an election that has only one.
fn convert_stations(
    table: &TableContents,
    implied: Option<u32>,
    target: &ImportTarget,
    faults: &mut RowFaults,
) -> (StationList, Option<TerritoryImport>) {
    let records = &table.records;
    let mut lines: BTreeMap<u32, u64> = BTreeMap::new();
    let mut file = String::from("# From a table: `tamga election import` writes this file anew.\n");
    let mut territories = TerritoryList::new(&target.territories);
    let is_used = |column: usize| records.rows.iter().any(|row| !row.text(column).is_empty());
    let outermost = [REGION, DISTRICT].into_iter().find(|column| is_used(*column));
    for row in &records.rows {
        let Some(number) = number_in(row, Noun::Station, NUMBER) else {
            faults.add(row.line, RowFault::Station { text: row.text(NUMBER).to_owned() });
            continue;
        };
        if let Some(line) = lines.insert(number, row.line) {
            faults.add(row.line, RowFault::Again { number: number.to_string(), line });
        }
        write_station(number, row, implied, faults, &mut file);
        write_scanner(row, faults, &mut file);
        match target.voters_max.map(|usual| (usual, row.figure(ELECTORATE))) {
            Some((usual, Ok(voters))) if voters > usual => {
                let _ = writeln!(file, "voters_max = {voters}");
            }
            Some((_, Err(why))) if !row.text(ELECTORATE).is_empty() => {
                faults.add(row.line, RowFault::Figure { column: "electorate".to_owned(), why });
            }
            _ => {}
        }
        if let Some(outermost) = outermost {
            write_territory_number(row, outermost, &mut territories, faults, &mut file);
        }
    }
    faults.check_letters(
        records.rows.iter().flat_map(|row| [TITLE, REGION, DISTRICT].map(|column| (row.line, row.text(column)))),
    );
    let numbers = lines.first_key_value().zip(lines.last_key_value());
    let first_and_last = numbers.map(|((first, _), (last, _))| (*first, *last));
    let from_above = table.omitted.filled_down.clone();
    let list = StationList { stations: lines.len(), first_and_last, totals: records.totals.clone(), from_above, file };
    let (regions, districts) = territories.counts();
    let replaces_territories = regions > 0 || !target.territories.is_empty();
    let territories = replaces_territories.then(|| TerritoryImport { regions, districts, file: territories.to_file() });
    (list, territories)
}

/// Writes a station's `territory` setting. `outermost` is the index of the column with the top-level territory. Only a
/// station abroad may leave that column empty.
fn write_territory_number(
    row: &Record,
    outermost: usize,
    territories: &mut TerritoryList<'_>,
    faults: &mut RowFaults,
    file: &mut String,
) {
    if [REGION, DISTRICT].iter().any(|column| vocabulary::is_ditto(row.text(*column))) {
        return faults.add(row.line, RowFault::NoTerritory);
    }
    let number = if !row.text(outermost).is_empty() {
        territories.find_or_add(row.text(REGION), row.text(DISTRICT))
    } else if kind_of(row) == Some("abroad") && row.text(DISTRICT).is_empty() {
        territories.abroad()
    } else {
        return faults.add(row.line, RowFault::NoTerritory);
    };
    let _ = writeln!(file, "territory = {number}");
}

fn write_scanner(row: &Record, faults: &mut RowFaults, file: &mut String) {
    let text = row.text(SCANNER);
    if text == "0" || matches_phrase(text, &["нет", "жок", "no"], &[]) {
        file.push_str("scanner = false\n");
    } else if text != "1" && !matches_phrase(text, &["", "да", "есть", "ооба", "бар", "yes"], &[]) {
        faults.add(row.line, RowFault::Scanner { text: text.to_owned() });
    }
}

/// Returns the cells at the top of the table that could head the stations' electorates.
fn find_electorate_headings(table: &mut Table<impl Read>) -> Result<Vec<String>, ImportError> {
    const LINES: u64 = 10;
    let mut headings = Vec::new();
    table.peek_rows(|row| {
        let cells = (0..row.width()).map(|index| row.text(index).into_owned());
        headings.extend(cells.filter(|text| vocabulary::recognise_heading(text) == Some("roll")));
        headings.is_empty() && row.line < LINES
    })?;
    Ok(headings)
}

/// Detects a voter roll that was given instead of a table of stations. Returns the first line with a personal number,
/// if the top of the table has one.
fn first_voter(table: &mut Table<impl Read>) -> Result<Option<u64>, ImportError> {
    const ROWS: usize = 20;
    let is_pin = |text: &str| text.len() == 14 && text.bytes().all(|byte| byte.is_ascii_digit());
    let mut first = None;
    let mut rows = 0;
    let mut is_narrow = true;
    table.peek_rows(|row| {
        rows += 1;
        if (0..row.width()).any(|index| is_pin(&row.text(index))) {
            first = first.or(Some(row.line));
            is_narrow &= row.width() == 2;
        }
        rows < ROWS
    })?;
    let mut has_pin_heading = false;
    table.peek_rows(|row| {
        has_pin_heading |=
            (0..row.width()).any(|index| matches_phrase(&row.text(index), &["пин", "pin", "жин"], &["избирателя"]));
        Some(row.line) < first
    })?;
    Ok(first.filter(|_| is_narrow || has_pin_heading))
}

/// Parses the kind of station. Returns `None` for unrecognised text.
fn kind_of(row: &Record) -> Option<&'static str> {
    const FILLER: &[&str] = &["участ*", "избирательный", "уик", "голосовани*", "добуш", "берүү*", "station", "voting"];
    let known: [(&str, &[&str]); 3] = [
        ("ordinary", &["", "обычн*", "кадимки*", "ordinary"]),
        ("remote", &["дистанц*", "аралык*", "remote"]),
        ("abroad", ABROAD),
    ];
    known.into_iter().find(|(_, words)| matches_phrase(row.text(KIND), words, FILLER)).map(|(name, _)| name)
}

/// Appends one station's TOML entry to `file`. If the imported table has no constituency column, `implied` gives the
/// constituency of all ordinary stations.
fn write_station(number: u32, row: &Record, implied: Option<u32>, faults: &mut RowFaults, file: &mut String) {
    let _ = writeln!(file, "\n[[stations]]\nnumber = {number}");
    let kind = row.text(KIND);
    let read = kind_of(row);
    let home = row.text(CONSTITUENCY);
    match (read, number_in(row, Noun::Constituency, CONSTITUENCY).or(implied)) {
        (Some("ordinary"), Some(constituency)) => {
            let _ = writeln!(file, "kind = \"ordinary\"\nconstituency = {constituency}");
        }
        (Some("ordinary"), None) if !home.is_empty() => {
            faults.add(row.line, RowFault::Constituency { text: home.to_owned() });
        }
        (Some("ordinary"), None) => faults.add(row.line, RowFault::NoConstituency),
        (None, _) => faults.add(row.line, RowFault::Kind { text: kind.to_owned() }),
        (Some(other), _) => {
            let _ = writeln!(file, "kind = \"{other}\"");
        }
    }
    let title = row.text(TITLE);
    // An address abroad may be in Ukrainian or Uzbek.
    if read != Some("abroad") && has_old_font_letters(title) {
        faults.add(row.line, RowFault::OldFont { name: title.to_owned() });
    }
    let title = if title.is_empty() { format!("УИК № {number}") } else { title.to_owned() };
    let _ = writeln!(file, "title = {}", format_toml_text(&title));
    for (column, key) in [(OPENS, "opens"), (CLOSES, "closes")] {
        match (row.text(column), normalise_time(row.text(column))) {
            ("", _) => {}
            (_, Some(time)) => {
                let _ = writeln!(file, "{key} = \"{time}\"");
            }
            (text, None) => faults.add(row.line, RowFault::Time { text: text.to_owned() }),
        }
    }
    let lies_abroad = [REGION, DISTRICT].iter().any(|column| matches_phrase(row.text(*column), ABROAD, &["*"]));
    match (row.text(OFFSET), normalise_offset(row.text(OFFSET))) {
        ("", _) if read == Some("abroad") || lies_abroad => faults.add(row.line, RowFault::Clock),
        ("", _) => {}
        (_, Some(offset)) => {
            let _ = writeln!(file, "utc_offset = \"{offset}\"");
        }
        (text, None) => faults.add(row.line, RowFault::Offset { text: text.to_owned() }),
    }
    for (column, key) in [(UNITS, "units"), (MOBILE, "mobile_units")] {
        match (row.text(column), row.figure(column)) {
            ("", _) => {}
            (_, Ok(units)) => {
                let _ = writeln!(file, "{key} = {units}");
            }
            (text, Err(_)) => faults.add(row.line, RowFault::Units { text: text.to_owned() }),
        }
    }
}

/// Normalises a time to `08:00`. Accepts `8:00`, `08.00`, `08:00:00`, a workbook's time with a date in front, and
/// `PT08H00M00S` from an `.ods` file.
#[must_use]
pub fn normalise_time(text: &str) -> Option<String> {
    let text = text.rsplit('T').next()?.replace(['.', 'H', 'M'], ":");
    let text = text.trim_end_matches('S');
    let text = text.strip_suffix(":00").filter(|rest| rest.contains(':')).unwrap_or(text);
    let text = if text.find(':') == Some(1) { format!("0{text}") } else { text.to_owned() };
    parse_time_of_day(&text).map(|_| text)
}

/// Normalises `+06:00`, `UTC+6` or `+6` to `+06:00`. Russian zones are relative to Moscow time: `МСК+2` is `+05:00`.
#[must_use]
pub fn normalise_offset(text: &str) -> Option<String> {
    let text = text.to_uppercase().replace(' ', "").replace('−', "-");
    if let Some(ahead) = ["МСК", "MSK"].iter().find_map(|zone| text.strip_prefix(zone)) {
        const MOSCOW_HOURS: i8 = 3;
        let ahead = if ahead.is_empty() { 0 } else { ahead.parse().ok().filter(|_| ahead.starts_with(['+', '-']))? };
        return (-1..=9_i8).contains(&ahead).then(|| format!("+{:02}:00", MOSCOW_HOURS + ahead));
    }
    let text = ["UTC", "GMT"].iter().find_map(|zone| text.strip_prefix(zone)).unwrap_or(&text);
    let (sign, rest) = text.split_at_checked(1)?;
    let (hours, minutes) = rest.split_once(':').unwrap_or((rest, "00"));
    let text = format!("{sign}{hours:0>2}:{minutes}");
    parse_utc_offset(&text).map(|_| text)
}

#[cfg(test)]
mod tests {
    use super::{normalise_offset, normalise_time};

    #[test]
    fn opening_hours_parse_in_the_formats_that_people_type() {
        for (text, expected) in [
            ("8:00", Some("08:00")),
            ("08.00", Some("08:00")),
            ("20:00:00", Some("20:00")),
            ("1899-12-31T08:30:00", Some("08:30")),
            ("1899-12-31T00:00:00", Some("00:00")),
            ("8", None),
            ("25:00", None),
        ] {
            assert_eq!(normalise_time(text).as_deref(), expected, "{text}");
        }
        for (text, expected) in [
            ("+06:00", Some("+06:00")),
            ("UTC+9", Some("+09:00")),
            ("-3:30", Some("-03:30")),
            ("6", None),
            ("", None),
            ("МСК+2", Some("+05:00")),
            ("Бишкек -3", None),
        ] {
            assert_eq!(normalise_offset(text).as_deref(), expected, "{text}");
        }
    }
}
