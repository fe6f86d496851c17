//! Reads the site's downloads by their English headings, and the exports by their keys.

use super::crawl::Pages as _;
use super::expected::{Figure, Part, Whose};
use super::json::stamp;
use super::sentence::read_numbers;
use super::site::PublishedSite;
use super::truth::Truth;
use super::{Comparison, Source};
use std::rc::Rc;
use tamga_spreadsheets::Form;
use tamga_verify::report::all_result_tables;
use tamga_verify::verify::{CertainView, ResultsView};
use tamga_words::Language;

type TableReader = fn(&mut Source<'_>, &[Row]);

/// A row's cells, with its table's headings.
struct Row {
    headings: Rc<[String]>,
    cells: csv::StringRecord,
}

impl Row {
    /// Returns the cell under the first heading that starts with one of `headings`, which are separated by `|`.
    fn find(&self, headings: &str) -> Option<&str> {
        let under = |wanted: &str| {
            let exact = self.headings.iter().position(|heading| heading == wanted);
            exact.or_else(|| self.headings.iter().position(|heading| heading.starts_with(wanted)))
        };
        self.cells.get(headings.split('|').find_map(under)?)
    }

    fn text(&self, headings: &str) -> &str {
        self.find(headings).unwrap_or_else(|| panic!("no column {headings} in {:?}", self.headings))
    }

    fn number(&self, headings: &str) -> Option<u64> {
        read_numbers(self.text(headings)).pop().flatten()
    }

    fn place(&self, headings: &str) -> Option<u32> {
        self.number(headings).map(|number| number as u32)
    }

    /// Returns whose votes a download's row has. A constituency's title ends in its number.
    fn whose(&self, choice: usize) -> Whose {
        let contest = self.find("Constituency").map_or(Some(1), |_| self.place("Constituency"));
        Whose { contest, choice: Some(choice), ..Whose::default() }
    }
}

fn parse(text: &[u8]) -> Vec<Row> {
    let mut reader = csv::Reader::from_reader(text);
    let headings: Rc<[String]> = reader.headers().unwrap().iter().map(str::to_owned).collect();
    reader.records().map(|cells| Row { headings: Rc::clone(&headings), cells: cells.unwrap() }).collect()
}

impl Source<'_> {
    /// Checks the cells of a row. `columns` has their headings and the names of their figures.
    fn check_cells(&mut self, row: &Row, whose: &Whose, columns: &[(&str, &str)]) {
        for (headings, name) in columns {
            self.check(&Figure { name, whose, shown: row.number(headings) });
        }
    }

    /// Checks the notice of a row that includes a remote total.
    fn check_notice(&mut self, row: &Row, whose: &Whose) {
        let notice = row.find("Legal acts").and_then(|notice| notice.split_once("still in the total:"));
        let shown = notice.and_then(|(_, rest)| read_numbers(rest)[0]);
        self.check(&Figure { name: "annulled-in-total", whose, shown });
    }
}

fn by_machine(whose: &Whose) -> Whose {
    Whose { is_machine: true, ..whose.clone() }
}

pub(super) fn read_downloads(comparison: &mut Comparison, truth: &Truth<'_>, site: &PublishedSite) {
    let readers: [(&str, TableReader); 5] = [
        ("candidates", read_candidates),
        ("constituencies", read_constituencies),
        ("stations", read_stations),
        ("territories", read_turnouts),
        ("territory-votes", read_territories),
    ];
    for (name, read) in readers {
        let address = format!("tables/{name}.csv");
        read(&mut comparison.open(truth, &address), &parse(site.render(&address).unwrap().as_bytes()));
    }
}

/// Pairs each row with its choice. Every place has one row for each, in the order of the ballot.
fn list_choices<'a>(source: &Source<'_>, rows: &'a [Row]) -> impl Iterator<Item = (&'a Row, usize)> + use<'a> {
    rows.iter().zip((0..source.truth.count.positions).cycle())
}

const COVERAGE: [(&str, &str); 2] = [("Hand count protocols", "counted"), ("Total protocols", "due")];

fn read_candidates(source: &mut Source<'_>, rows: &[Row]) {
    for (row, choice) in list_choices(source, rows) {
        let whose = row.whose(choice);
        source.check_cells(row, &whose, &[("By hand", "votes"), ("Share of", "share")]);
        source.check_cells(row, &whose, &COVERAGE);
        source.check_cells(row, &by_machine(&whose), &[("Machine", "votes")]);
        source.check_notice(row, &whose);
    }
}

fn read_constituencies(source: &mut Source<'_>, rows: &[Row]) {
    // The site does not offer this table for a single office.
    for (row, contest) in rows.iter().zip(1..).filter(|_| rows.len() > 1) {
        let whose = Whose { contest: Some(contest), ..Whose::default() };
        let voters = [("Voters on the roll|Registered voters", "roll"), ("Identified|Voters who took part", "voters")];
        source.check_cells(row, &whose, &voters);
        source.check_cells(row, &whose, &COVERAGE);
        source.check_cells(row, &whose, &[("Total ballots", "votes")]);
        source.check_notice(row, &whose);
    }
}

fn read_stations(source: &mut Source<'_>, rows: &[Row]) {
    let count = source.truth.count;
    let mut sums = vec![vec![0; count.positions]; count.contests.len()];
    for (row, choice) in list_choices(source, rows) {
        let mut whose = row.whose(choice);
        let code = row.text("№");
        whose.station = count.units.iter().find(|unit| unit.code == code).map(|unit| unit.station);
        if whose.station.is_some() {
            whose.unit = if count.has_roll { row.place("unit") } else { Some(1) };
        } else {
            whose.part = Some(Part::Remote);
            source.check_notice(row, &whose);
        }
        source.check_cells(row, &whose, &[("By hand", "votes")]);
        source.check_cells(row, &by_machine(&whose), &[("Machine", "votes")]);
        let is_included = row.text("included in the totals") == "yes";
        source.check(&Figure { name: "included", whose: &whose, shown: Some(is_included.into()) });
        sums[whose.contest.unwrap() as usize - 1][choice] += row.number("By hand").filter(|_| is_included).unwrap_or(0);
    }
    for ((sum, _), contest) in sums.iter().zip(&count.contests).zip(1..).filter(|((_, own), _)| !own.is_annulled) {
        source.check_counts("votes", &Whose { contest: Some(contest), ..Whose::default() }, sum);
    }
}

fn read_turnouts(source: &mut Source<'_>, rows: &[Row]) {
    for row in rows {
        let whose = Whose { territory: row.place("№"), ..Whose::default() };
        let [counted, due] = COVERAGE.map(|(heading, _)| row.number(heading));
        let is_complete = counted == due && counted != Some(0);
        let [voters, turnout] = if is_complete { ["legal-voters", "legal-turnout"] } else { ["voters", "turnout"] };
        source.check_cells(row, &whose, &[("Voters who took part", voters), ("Share of|Voted here", turnout)]);
        source.check_cells(row, &whose, &[("Voters on the roll|Registered voters", "roll")]);
        source.check_cells(row, &whose, &COVERAGE);
    }
}

fn read_territories(source: &mut Source<'_>, rows: &[Row]) {
    for (row, choice) in list_choices(source, rows) {
        let mut whose = Whose { territory: row.place("№"), ..row.whose(choice) };
        if whose.territory.is_some() {
            source.check_cells(row, &whose, &[("Share of", "share")]);
        } else {
            whose.part = Some(Part::Remote);
            source.check_notice(row, &whose);
        }
        source.check_cells(row, &whose, &[("Votes counted by hand", "votes")]);
    }
}

pub(super) fn read_exports(comparison: &mut Comparison, truth: &Truth<'_>, views: &(ResultsView, CertainView)) {
    let state = truth.state();
    for (name, table) in all_result_tables(&views.0, &views.1, state.definition(), &stamp(state), Language::En) {
        if !["candidates.csv", "territories.csv"].contains(&name) {
            continue;
        }
        let address = format!("export/{name}");
        let mut source = comparison.open(truth, &address);
        for row in &parse(&table.write(Form::Plain).unwrap()) {
            read_export_row(&mut source, row);
        }
    }
    let mut source = comparison.open(truth, "export/margins");
    for contest in &views.0.constituencies {
        for (choice, margin) in contest.margins.iter().flatten().enumerate() {
            let whose = Whose { contest: Some(contest.constituency), choice: Some(choice), ..Whose::default() };
            source.check(&Figure { name: "margin", whose: &whose, shown: margin.votes });
        }
    }
}

fn read_export_row(source: &mut Source<'_>, row: &Row) {
    let territory = row.find("territory").map(|_| row.place("territory").filter(|number| *number != 0));
    let place = Whose { territory: territory.flatten(), ..Whose::default() };
    if place.territory.is_some() {
        let turnout = [("roll", "roll"), ("voters", "legal-voters"), ("turnout_hundredths", "legal-turnout")];
        source.check_cells(row, &place, &turnout);
        source.check_cells(row, &place, &[("hand_units", "counted"), ("units", "due")]);
    }
    let Some(position) = row.number("position") else { return };
    let part = (territory == Some(None)).then_some(Part::Remote);
    let whose = Whose { contest: row.place("constituency"), choice: Some(position as usize - 1), part, ..place };
    source.check_cells(row, &whose, &[("hand", "votes")]);
    if part.is_none() {
        source.check_cells(row, &whose, &[("share_hundredths", "share")]);
    }
}
