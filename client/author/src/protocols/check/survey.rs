//! Looks ahead at the top of a table to learn how it names its stations and writes its numbers.

use super::CheckError;
use super::cells::has_station_number;
use crate::protocols::columns::Columns;
use crate::protocols::heading;
use crate::protocols::mapping::Mapping;
use std::io::Read;
use tamga_tables::read::{Kind, Marks, NotWhole, Table};

/// Returns whether at least a third of the rows at the top of the table have a station number. If not, the table
/// identifies stations by name.
pub(super) fn has_numbered_stations<R: Read>(table: &mut Table<R>, columns: &Columns) -> Result<bool, CheckError> {
    let Some(precinct) = columns.identity[3] else { return Ok(false) };
    let mut rows = 0;
    let mut numbered = 0;
    table.peek_rows(|row| {
        rows += usize::from(!row.is_empty());
        numbered += usize::from(has_station_number(&row.text(precinct)));
        rows < 200
    })?;
    Ok(numbered * 3 >= rows)
}

/// Infers from the first rows whether `.` and `,` are decimal or thousands separators in each column. Fails with a
/// question for the user if a figure is ambiguous.
pub(super) fn infer_marks<R: Read>(
    table: &mut Table<R>,
    mapping: &Mapping,
    columns: &Columns,
) -> Result<Vec<Marks>, CheckError> {
    let thousands = mapping.thousands.iter().copied().find(|letter| matches!(letter, '.' | ','));
    let mut marks = vec![Marks::with_separators(thousands, mapping.decimal); columns.width];
    let places: Vec<usize> = columns.figures().flatten().collect();
    table.peek_rows(|row| {
        let texts = places.iter().filter(|place| row.kind(**place) == Kind::Text);
        texts.for_each(|place| marks[*place].learn(&row.text(*place)));
        true
    })?;
    let mut question = None;
    table.peek_rows(|row| {
        question = places.iter().find_map(|place| {
            let text = row.text(*place);
            let Err(NotWhole::Either { small, large }) = row.kind(*place).marks(marks[*place]).read(&text) else {
                return None;
            };
            let mark = text.chars().find(|letter| matches!(letter, '.' | ','))?;
            let line = row.line;
            let column = columns.name(*place);
            Some(heading::MappingMismatch::Mark {
                line,
                column,
                text: text.into_owned(),
                small,
                large,
                mark,
                same: mark,
            })
        });
        question.is_none()
    })?;
    question.map_or(Ok(marks), |question| Err(question.into()))
}
