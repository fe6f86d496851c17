//! Gives every column a role. After a question it continues with a stand-in answer, to find the other questions too.

use super::facts::{Fact, parse_minutes};
use super::open::{OpenQuestion, OpenQuestions};
use super::{ElectionSettings, places, questions};
use crate::WorkflowError;
use crate::table::{ColumnChoice, Grid, ReadingError, Role, RowSums, TableInput};
use tamga_import::election::normalise_offset;
use tamga_tables::read::{ReadingLog, column_keys, places_of, vocabulary};

/// Reads the table's rows. If it seems to have a column for each station, asks, and reads it in that way.
pub(super) fn read_grid(table: &TableInput, open: &mut OpenQuestions) -> Result<Grid, ReadingError> {
    let grid = match Grid::read_stations_or_totals(table) {
        Ok(grid) => grid,
        Err(error) => return read_with_stand_in(error, table, open),
    };
    let may_be_turned = table.mapping.stations_row.is_none() && grid.columns(&Role::Station).is_empty();
    let Some(row) = grid.find_row_of_stations().filter(|_| may_be_turned) else { return Ok(grid) };
    open.add(OpenQuestion::new(Fact::StationsRow, "stations_row", &format!("{row} | N")));
    let mut turned = table.clone();
    turned.mapping.stations_row = Some(row);
    open.samples = turned.list_samples();
    Grid::read_stations_or_totals(&turned)
}

/// Asks about a layout whose cells name the candidates, and reads the table as if the likeliest answer were given.
fn read_with_stand_in(error: ReadingError, table: &TableInput, open: &mut OpenQuestions) -> Result<Grid, ReadingError> {
    let keys = table.list_keys();
    let samples = table.list_samples();
    let mut assumed = table.clone();
    match &error {
        ReadingError::SeveralContests { heading, .. } => {
            open.add(OpenQuestion { columns: vec![heading.clone()], ..OpenQuestion::from_error(&error) });
            let first = keys.iter().zip(&samples).find(|(key, _)| *key == heading).and_then(|(_, all)| all.first());
            let Some(contest) = first else { return Err(error) };
            assumed.columns.push(ColumnChoice::new(Role::Only(contest.clone()), heading));
        }
        ReadingError::RowForEachTotal { heading, .. } => {
            let read_first = |values: &Vec<String>| values.first()?.parse::<u64>().ok();
            let largest = keys.iter().zip(&samples).filter_map(|(key, values)| Some((read_first(values)?, key))).max();
            let Some((_, count)) = largest else { return Err(error) };
            assumed.columns.extend(keys.iter().map(|key| ColumnChoice::new(Role::Ignored, key)));
            assumed.columns.push(ColumnChoice::new(Role::from_field("name"), heading));
            assumed.columns.push(ColumnChoice::new(Role::from_field("count"), count));
            open.add_table_error(error, table);
        }
        _ => return Err(error),
    }
    Grid::read_stations_or_totals(&assumed)
}

/// Gives every column a role, and removes the totals. Returns the headings that only the sums show to be votes.
pub(super) fn recognise_columns(
    grid: &mut Grid,
    table: &TableInput,
    settings: &ElectionSettings,
    open: &mut OpenQuestions,
) -> Result<Vec<String>, WorkflowError> {
    recognise_clocks(grid);
    while let Err(error) = grid.recognise_headings() {
        let rivals = open.add_table_error(error, table);
        let Some(others) = rivals.get(1..).filter(|others| !others.is_empty()) else { break };
        grid.assign(others, &Role::Ignored);
    }
    grid.recognise_blank_ballots();
    open.note_columns(grid);
    let width = grid.headings.len();
    if let Err(error) = grid.require(&Role::Station) {
        open.add_table_error(error, table);
        grid.number_rows();
    }
    questions::confirm_one_row_each(grid)?;
    // Unrecognised invalid ballots would complete the sums, and so pass for a candidate.
    let has_votes = !grid.select(Role::is_votes).is_empty() || grid.unknown_columns().len() > 1;
    if has_votes && let Err(error) = grid.require_invalid(&table.mapping) {
        open.add_table_error(error, table);
    }
    let sizes = grid.select(|role| matches!(role, Role::Electorate | Role::Ceiling));
    if settings.ceiling.is_none() && grid.add_up(&sizes) == 0 {
        open.add(OpenQuestion::new(WorkflowError::MissingElectorate, "ceiling", "N"));
    }
    let mut guessed = grid.unknown_columns();
    let recognised = grid.recognise_votes();
    grid.assign(&grid.unknown_columns(), &Role::Votes);
    guessed.retain(|column| grid.has_role(*column, Role::is_votes));
    grid.remove_totals(|_| true);
    if let Err(error) = recognised.and_then(|()| grid.confirm_candidates(&guessed)) {
        open.add_table_error(error, table);
        // Once one candidate is named, the others are no longer guessed.
        let keys = column_keys(&grid.headings);
        let keys: Vec<String> = guessed.iter().map(|column| keys[*column].clone()).collect();
        open.extend_last(keys.iter().cloned());
        if grid.problems.is_empty() {
            open.list.extend(find_row_errors(table, &keys).map(OpenQuestion::from_error));
        }
    }
    open.note_columns(grid);
    open.columns.truncate(width);
    let sums = RowSums::new(grid);
    grid.review_doubts(&sums, table);
    grid.note_contradictions(&sums);
    if settings.rule == "referendum" {
        places::merge_constituencies(grid);
    }
    Ok(guessed.into_iter().map(|column| grid.label(column)).collect())
}

/// Returns the errors in rows that only show once the columns `keys` are known to hold figures.
fn find_row_errors(table: &TableInput, keys: &[String]) -> Option<WorkflowError> {
    let mut stated = TableInput { log: ReadingLog::default(), ..table.clone() };
    stated.columns.extend(keys.iter().map(|key| ColumnChoice::new(Role::OtherLine, key)));
    let problems = Grid::read_stations_or_totals(&stated).ok()?.problems;
    let count = problems.len();
    problems.into_iter().next().map(|first| WorkflowError::Rows { first: Box::new(first), count })
}

/// Finds the columns with the stations' own zones and hours, which decide when the embargo ends.
fn recognise_clocks(grid: &mut Grid) {
    for clock in [vocabulary::TIME_ZONE, vocabulary::OPENS, vocabulary::CLOSES] {
        for column in places_of(&grid.headings, clock.names) {
            // "Opened" may also head a count of ballot boxes.
            let is_clock = |text: String| parse_minutes(&text).is_some() || normalise_offset(&text).is_some();
            if clock.title == "time-zone" || grid.rows.iter().any(|row| is_clock(row.text(column))) {
                grid.roles[column].get_or_insert_with(|| Role::from_field(clock.title));
            }
        }
    }
}
