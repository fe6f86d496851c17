//! `tamga tables` checks every summary table in force against its sources.

use super::args::TablesArgs;
use crate::support::audit::require_audit_with;
use crate::support::checkpoint_view::CheckpointView;
use crate::support::error::CliResult;
use crate::support::session::{Session, headline};
use crate::support::source::{open_source, scratch_space};
use crate::support::spreadsheet::SpreadsheetFile;
use serde::Serialize;
use std::fmt::Write as _;
use tamga_labels::ballot::has_own_numbers;
use tamga_labels::places::unit_code;
use tamga_labels::records::TextOptions;
use tamga_ledger::definition::Definition;
use tamga_ledger::record::Scope;
use tamga_ledger::state::State;
use tamga_ledger::summary::TableChecker;
use tamga_spreadsheets::{Cell, Column, Table};
use tamga_verify::report::is_single_office;
use tamga_verify::report::{TableReport, table_reports};
use tamga_verify::verify::VerifiedSource;
use tamga_words::{Language, say};

/// The result of checking a territory's summary table against the records that it adds up.
#[derive(Serialize)]
pub(crate) struct TerritorialReport {
    territory: u32,
    #[serde(flatten)]
    pub(crate) table: TableReport,
    #[serde(skip)]
    is_single_office: bool,
}

impl TerritorialReport {
    pub(crate) fn place(&self, language: Language) -> String {
        if self.is_single_office {
            return say!(language, "territory {territory}", territory = self.territory);
        }
        let constituency = self.table.constituency.unwrap_or(0);
        say!(language, "territory {territory}, constituency {constituency}", territory = self.territory, constituency)
    }
}

/// Checks the current summary tables of all territories.
fn territorial_reports(state: &State) -> Vec<TerritorialReport> {
    let legal = state.legal();
    let checker = TableChecker::new(state, &legal);
    let reports = state.territorial_tables().map(|in_force| {
        let check = checker.check_territorial(&in_force.body);
        let table = TableReport {
            leaf: in_force.leaf,
            id: in_force.id.to_string(),
            constituency: Some(in_force.body.constituency),
            sources: in_force.body.table.sources.len(),
            holds: check.holds(),
            check,
        };
        TerritorialReport {
            territory: in_force.body.territory,
            table,
            is_single_office: is_single_office(state.definition()),
        }
    });
    reports.collect()
}

#[derive(Serialize)]
struct TablesOutput {
    checkpoint: CheckpointView,
    tables: Vec<TableReport>,
    #[serde(skip_serializing_if = "Vec::is_empty")]
    territorial_tables: Vec<TerritorialReport>,
    #[serde(skip)]
    is_single_office: bool,
}

pub(crate) fn run(arguments: &TablesArgs, session: &Session) -> CliResult {
    const NAME: &str = "tables";
    let language = session.language();
    let file = SpreadsheetFile::from_args(&arguments.sheet)?;
    let source = open_source(&arguments.place.source, session)?;
    let opened =
        VerifiedSource::open(&*source, &arguments.place.pinned.genesis)?.with_scratch(scratch_space(session.disk()));
    let (checkpoint, state) = require_audit_with(&arguments.cache, NAME, &opened, language, session)?;
    let content = TablesOutput {
        checkpoint,
        tables: table_reports(&state),
        territorial_tables: territorial_reports(&state),
        is_single_office: is_single_office(state.definition()),
    };
    if let Some(file) = file {
        file.write(&[build_table(&content, state.definition(), language)], session.disk())?;
    }
    session.print_verified(NAME, &content, || format_tables(&content, state.definition(), language));
    Ok(())
}

/// Builds a spreadsheet of the errors in the summary tables. It has one row for each wrong total, invalid source record
/// or missing unit. A summary table without errors gets a single row.
fn build_table(content: &TablesOutput, definition: &Definition, language: Language) -> Table {
    let columns = [
        Column::from(language.say("Constituency")).name(),
        Column::from(language.say("Discrepancy")).name(),
        Column::from(language.say("In the table")),
        Column::from(language.say("From its sources")),
        Column::from(language.say("Entry")).proof(),
    ];
    let mut sheet = Table::new(language.say("Summary table"), language, columns);
    for table in content.tables.iter().chain(content.territorial_tables.iter().map(|one| &one.table)) {
        let mut add = |what: Cell, stated: Option<u64>, due: Option<u64>| {
            sheet.push([table.constituency.into(), what, stated.into(), due.into(), table.leaf.into()]);
        };
        if table.holds {
            add(Cell::Empty, None, None);
        }
        for (code, stated, due) in &table.check.lines {
            add(format!("{} {code}", language.say("line")).into(), Some(*stated), Some(*due));
        }
        for (position, stated, due) in &table.check.counts {
            add(name_count(definition, table, *position, language).into(), Some(*stated), Some(*due));
        }
        for source in &table.check.void_sources {
            add(
                format!("{}: {source}", language.say("not in force, out of scope, or listed twice")).into(),
                None,
                None,
            );
        }
        for unit in &table.check.uncovered {
            add(format!("{}: {}", language.say("units not covered"), unit_code(definition, *unit)).into(), None, None);
        }
    }
    sheet
}

/// Names a table's count by its position, unless the ballot has other numbers that it could be taken for.
fn name_count(definition: &Definition, table: &TableReport, position: usize, language: Language) -> String {
    let ballot = table.constituency.and_then(|number| definition.constituency(number));
    let names =
        ballot.filter(|ballot| has_own_numbers(definition, ballot)).map(|one| tamga_labels::positions(one, language));
    let name = names.and_then(|names| names.into_iter().nth(position.checked_sub(1)?));
    name.unwrap_or_else(|| format!("{} {position}", language.say_as("unit", "position")))
}

fn format_tables(content: &TablesOutput, definition: &Definition, language: Language) -> String {
    let mut text = format!("{}\n  {}\n\n", headline(true, language), content.checkpoint.describe(language));
    let give = language.say("the sources add up to");
    let wording = TextOptions { language, is_single_office: content.is_single_office };
    let place =
        |table: &TableReport| wording.describe_place(table.constituency.map_or(Scope::Election, Scope::Constituency));
    let territorial = content.territorial_tables.iter().map(|one| (one.place(language), &one.table));
    for (place, table) in content.tables.iter().map(|table| (place(table), table)).chain(territorial) {
        let holds = match table.holds {
            true => language.say("matches"),
            false => language.say("DOES NOT MATCH"),
        };
        let _ = writeln!(
            text,
            "{}, {place}, {} {}, {} {}: {holds}",
            language.say("Summary table"),
            language.say("entry"),
            table.leaf,
            language.say("sources"),
            table.sources
        );
        for (code, said, due) in &table.check.lines {
            let _ = writeln!(text, "  {} {code}: {said}, {give} {due}", language.say("line"));
        }
        for (position, said, due) in &table.check.counts {
            let _ = writeln!(text, "  {}: {said}, {give} {due}", name_count(definition, table, *position, language));
        }
        for source in &table.check.void_sources {
            let what = language.say("not in force, out of scope, or listed twice");
            let _ = writeln!(text, "  {what}: {source}");
        }
        if !table.check.uncovered.is_empty() {
            let units: Vec<String> =
                table.check.uncovered.iter().take(20).map(|unit| unit_code(definition, *unit)).collect();
            let what = language.say("units not covered");
            let _ = writeln!(text, "  {what}: {} ({})", table.check.uncovered.len(), units.join(", "));
        }
    }
    if content.tables.is_empty() && content.territorial_tables.is_empty() {
        text += language.say("No summary table is in force.\n");
    }
    text
}
