//! Reads single cells: figures, station numbers and excerpts for reports.

use crate::protocols::malformed::MalformedReason;
use crate::protocols::mapping::{EmptyCells, Mapping};
use tamga_tables::read::{Marks, NotWhole, Row, is_area};

pub(super) fn has_station_number(name: &str) -> bool {
    is_number(name.as_bytes()) || (name.contains(|letter: char| letter.is_ascii_digit()) && !is_area(name))
}

pub(super) fn is_number(cell: &[u8]) -> bool {
    !cell.is_empty() && cell.iter().all(u8::is_ascii_digit)
}

/// Parses a cell as a whole number, allowing spreadsheet formats and the separators that the mapping declares.
pub(super) fn parse_figure(
    row: &Row<'_>,
    column: usize,
    mapping: &Mapping,
    marks: Marks,
    empty: EmptyCells,
) -> Result<u64, MalformedReason> {
    let cell = row.cell(column).unwrap_or_default();
    let figure = if is_number(cell) && cell.len() < 16 {
        Ok(cell.iter().fold(0, |sum, digit| sum * 10 + u64::from(digit - b'0')))
    } else if let Some(defect) = row.cell_defect(column) {
        Err(MalformedReason::Row(defect))
    } else {
        let text = row.text(column);
        let marks = row.kind(column).marks(marks);
        let other = |letter: char| mapping.thousands.contains(&letter) && !matches!(letter, '.' | ',');
        let read = if text.contains(other) { marks.read(&text.replace(other, " ")) } else { marks.read(&text) };
        read.map_err(|why| match why {
            NotWhole::Empty => MalformedReason::Empty,
            NotWhole::Negative => MalformedReason::Negative(excerpt(&text)),
            NotWhole::TooLarge => MalformedReason::TooLarge,
            _ => MalformedReason::NotANumber(excerpt(&text)),
        })
    };
    match figure {
        Err(MalformedReason::Empty) if empty == EmptyCells::Zero => Ok(0),
        Ok(figure) if figure > u64::from(u32::MAX) => Err(MalformedReason::TooLarge),
        figure => figure,
    }
}

/// Truncates untrusted text and replaces its control characters.
pub(super) fn excerpt(text: &str) -> String {
    const LETTERS: usize = 80;
    let clean = text.chars().map(|letter| if letter.is_control() { '\u{fffd}' } else { letter });
    let mut short: String = clean.take(LETTERS).collect();
    if text.chars().count() > LETTERS {
        short.push('…');
    }
    short
}
