//! Rejects an `.xlsx` sheet that is too large from its declared dimensions, before the archive is unpacked.

use super::appearance::{attribute, column_number, find_part, for_each_event};
use super::error::{Measure, TableError};
use super::grid::{BOOK_CELLS_MAX, too_large};
use super::workbook::Archive;
use quick_xml::events::{BytesStart, Event};
use std::io::Read as _;
use tamga_words::spelling::same;

/// The size of the shortest cell that has a value, `<c><v>1</v></c>`.
const CELL_BYTES_MIN: u64 = 15;
/// The number of bytes to search at the start of an XML file inside a workbook. There is a limit because the search
/// runs before the file's unpacked size is known.
const SEARCHED_BYTES_MAX: u64 = 64 << 10;

/// Fails early if a sheet declares more cells than the limit allows and its data is large enough to contain that many.
/// It checks the `wanted` sheet, or every visible sheet if none is named.
///
/// The declared size alone is unreliable, because it includes empty cells that only have formatting. Any oversized
/// sheet that this check misses is rejected later, when it is read.
pub(super) fn check_declared_cells(parts: &mut Archive<'_>, wanted: Option<&str>) -> Result<(), TableError> {
    let largest = (0..parts.len()).filter_map(|part| Some(parts.by_index_raw(part).ok()?.size())).max();
    if largest.unwrap_or(0) / CELL_BYTES_MIN <= BOOK_CELLS_MAX {
        return Ok(());
    }
    let ids = collect_from_head(parts, "workbook.xml", "sheet", |sheet| {
        let is_wanted = match wanted {
            Some(wanted) => same(&attribute(sheet, "name")?) == same(wanted),
            None => attribute(sheet, "state").is_none_or(|state| state == "visible"),
        };
        attribute(sheet, "id").filter(|_| is_wanted)
    });
    let paths = collect_from_head(parts, "_rels/workbook.xml.rels", "Relationship", |relationship| {
        attribute(relationship, "Id").filter(|id| ids.contains(id)).and(attribute(relationship, "Target"))
    });
    for path in paths {
        let size = find_part(parts, &path).ok().and_then(|part| Some(parts.by_index_raw(part).ok()?.size()));
        let declared =
            collect_from_head(parts, &path, "dimension", |dimension| cells_in(&attribute(dimension, "ref")?));
        if declared
            .first()
            .is_some_and(|cells| (BOOK_CELLS_MAX + 1..=size.unwrap_or(0) / CELL_BYTES_MIN).contains(cells))
        {
            return Err(too_large(BOOK_CELLS_MAX, Measure::Cells));
        }
    }
    Ok(())
}

/// Scans the beginning of an XML file inside a workbook, and collects a value from each element called `name`.
fn collect_from_head<T>(
    parts: &mut Archive<'_>,
    path: &str,
    name: &str,
    select: impl Fn(&BytesStart<'_>) -> Option<T>,
) -> Vec<T> {
    let mut found = Vec::new();
    let Some(part) = find_part(parts, path).ok().and_then(|part| parts.by_index(part).ok()) else { return found };
    // The limit usually cuts the document off, which is a syntax error.
    let _ = for_each_event(part.take(SEARCHED_BYTES_MAX), |event| {
        if let Event::Start(element) = event
            && element.local_name().as_ref() == name
        {
            found.extend(select(element));
        }
        Ok(())
    });
    found
}

/// Returns the number of cells in a range such as `A1:K20`.
fn cells_in(range: &str) -> Option<u64> {
    let (first, last) = range.split_once(':')?;
    let row = |cell: &str| cell.trim_start_matches(|letter: char| letter.is_ascii_alphabetic()).parse::<u32>().ok();
    let rows = u64::from(row(last)?.checked_sub(row(first)?)?) + 1;
    let columns = u64::from(column_number(last).checked_sub(column_number(first))?) + 1;
    Some(rows * columns)
}
