//! Finds hidden rows and columns, struck-through rows, raised digits and uncomputed formulas in `.xlsx` and `.ods`.

use super::error::{Measure, TableError};
use super::grid::{Appearance, BOOK_CELLS_MAX, too_large};
use super::memory::{MemoryBudget, STRING_BYTES, TEXT_BYTES_MAX, check_text, text_length};
use super::raised::{OdsSpans, RaisedDigits, RaisedTexts, XlsxRuns};
use super::workbook::{Archive, parse_error};
use quick_xml::events::{BytesStart, Event};
use std::collections::{BTreeMap, BTreeSet};
use std::io::{BufReader, Read};

/// The row limit of a sheet in current spreadsheet programs.
pub(super) const SHEET_ROWS_MAX: u64 = 1 << 20;

/// Calls `visit` with each event of an XML document. Fails at an overlong text or tag, before it is all in memory.
pub(super) fn for_each_event(
    xml: impl Read,
    mut visit: impl FnMut(&Event<'_>) -> Result<(), TableError>,
) -> Result<(), TableError> {
    let mut reader = quick_xml::Reader::from_reader(BufReader::new(xml).take(0));
    reader.config_mut().expand_empty_elements = true;
    reader.config_mut().check_end_names = false;
    let mut buffer = Vec::new();
    loop {
        buffer.clear();
        reader.get_mut().set_limit(TEXT_BYTES_MAX as u64 + 1);
        let event = reader.read_event_into(&mut buffer);
        check_text(TEXT_BYTES_MAX + 1 - reader.get_ref().limit() as usize)?;
        match event.map_err(parse_error)? {
            Event::Eof => return Ok(()),
            event => visit(&event)?,
        }
    }
}

/// Returns the attribute with this name, whatever its namespace prefix.
pub(super) fn attribute(element: &BytesStart<'_>, name: &str) -> Option<String> {
    let mut attributes = element.attributes();
    let found = attributes.with_checks(false).flatten().find(|one| one.key.local_name().as_ref() == name)?;
    Some(quick_xml::escape::unescape(&found.value).map_or_else(|_| found.value.to_string(), |text| text.into_owned()))
}

fn is_set(element: &BytesStart<'_>, name: &str) -> bool {
    matches!(attribute(element, name).as_deref(), Some("1" | "true"))
}

/// Finds a file whose name ends with `path` in the workbook's ZIP archive. Matching ignores case and treats `\` as `/`,
/// because some programs write names differently.
pub(super) fn find_part(parts: &Archive<'_>, path: &str) -> Result<usize, TableError> {
    let path = format!("/{}", path.trim_start_matches(['/', '.']).to_lowercase());
    let matches = |name: &str| format!("/{}", name.replace('\\', "/").to_lowercase()).ends_with(&path);
    let found = parts.file_names().position(|name| name.is_ok_and(|name| matches(&name)));
    found.ok_or_else(|| parse_error(format_args!("{path} is missing")))
}

/// Finds the file in the workbook's ZIP archive that the relationship `id` points to.
pub(super) fn related_part(parts: &mut Archive<'_>, relationships: &str, id: &str) -> Result<usize, TableError> {
    let mut target = None;
    for_each_event(parts.by_index(find_part(parts, relationships)?).map_err(parse_error)?, |event| {
        if let Event::Start(element) = event
            && attribute(element, "Id").as_deref() == Some(id)
        {
            target = attribute(element, "Target");
        }
        Ok(())
    })?;
    find_part(parts, &target.unwrap_or_else(|| id.to_owned()))
}

/// Finds the shared texts of an `.xlsx` file that have raised digits.
pub(super) fn scan_shared_texts(parts: &mut Archive<'_>) -> Result<RaisedTexts, TableError> {
    let mut raised = RaisedTexts::new();
    let Ok(part) = find_part(parts, "sharedStrings.xml") else { return Ok(raised) };
    let mut runs = XlsxRuns::default();
    let mut index = 0;
    for_each_event(parts.by_index(part).map_err(parse_error)?, |event| {
        raised.extend(runs.visit(event).map(|digits| (index, digits)));
        index += usize::from(matches!(event, Event::End(element) if element.local_name().as_ref() == "si"));
        Ok(())
    })?;
    Ok(raised)
}

/// Scans one sheet of an `.xlsx` file for hidden rows and columns, struck-through values and uncomputed formulas.
pub(super) fn scan_xlsx(parts: &mut Archive<'_>, sheet: &str, raised: &RaisedTexts) -> Result<Appearance, TableError> {
    let mut id = String::new();
    let mut awaits_calculation = false;
    for_each_event(parts.by_index(find_part(parts, "workbook.xml")?).map_err(parse_error)?, |event| {
        if let Event::Start(element) = event {
            match element.local_name().as_ref() {
                "sheet" if attribute(element, "name").as_deref() == Some(sheet) => {
                    id = attribute(element, "id").unwrap_or_default();
                }
                "calcPr" => awaits_calculation = is_set(element, "fullCalcOnLoad"),
                _ => {}
            }
        }
        Ok(())
    })?;
    let part = related_part(parts, "_rels/workbook.xml.rels", &id)?;
    let mut scan = XlsxScan::default();
    for_each_event(parts.by_index(part).map_err(parse_error)?, |event| scan.visit(event, raised))?;
    // Libraries that cannot compute formulas store 0 for all of them and ask the spreadsheet to recalculate.
    if awaits_calculation && !scan.has_computed_value {
        scan.appearance.uncomputed.extend(scan.zeros);
    }
    Ok(scan.appearance)
}

#[derive(Default)]
struct XlsxScan {
    appearance: Appearance,
    /// The row and column of each formula whose stored value is 0.
    zeros: Vec<(u32, u32)>,
    /// Whether any formula in the sheet has a stored value other than 0.
    has_computed_value: bool,
    row: u32,
    column: u32,
    cells: u64,
    in_formula_cell: bool,
    in_value: bool,
    /// Whether the cell's type is text, in which case an empty formula result is valid.
    is_text: bool,
    /// Whether the cell's value is the index of a shared text.
    is_shared: bool,
    runs: XlsxRuns,
    raised: Option<RaisedDigits>,
    value: Option<String>,
    /// The length of the current cell's text, which may come in any number of pieces.
    text_length: usize,
}

impl XlsxScan {
    fn visit(&mut self, event: &Event<'_>, raised: &RaisedTexts) -> Result<(), TableError> {
        if self.in_value {
            self.text_length += text_length(event);
            check_text(self.text_length)?;
            self.raised = self.runs.visit(event).or(self.raised);
        }
        match event {
            Event::Start(element) => match element.local_name().as_ref() {
                "col" => {
                    let bound = |name: &str| attribute(element, name).and_then(|number| number.parse::<u64>().ok());
                    let is_flat = attribute(element, "width").is_some_and(|width| width.parse() == Ok(0.0_f64));
                    if let Some(first) = bound("min").filter(|_| is_set(element, "hidden") || is_flat) {
                        self.appearance.hide_columns(first.saturating_sub(1)..bound("max").unwrap_or(first));
                    }
                }
                "row" => {
                    let number = attribute(element, "r").and_then(|number| number.parse::<u32>().ok());
                    self.row = number.map_or(self.row, |number| number.saturating_sub(1));
                    self.column = 0;
                    let is_flat = attribute(element, "ht").is_some_and(|height| height.parse() == Ok(0.0_f64));
                    if (is_set(element, "hidden") || is_flat) && u64::from(self.row) < SHEET_ROWS_MAX {
                        self.appearance.hidden_rows.insert(self.row);
                    }
                }
                "c" => {
                    (self.in_formula_cell, self.is_text, self.value) = (false, false, None);
                    self.is_shared = false;
                    self.text_length = 0;
                    for one in element.attributes().with_checks(false).flatten() {
                        match one.key.as_ref() {
                            "r" => self.column = column_number(&one.value),
                            "t" if &*one.value == "s" => self.is_shared = true,
                            "t" => self.is_text = matches!(&*one.value, "str" | "inlineStr"),
                            _ => {}
                        }
                    }
                }
                "f" => self.in_formula_cell = true,
                "v" | "is" => {
                    self.in_value = true;
                    self.value = Some(String::new());
                }
                _ => {}
            },
            Event::Text(text) if self.in_value && self.in_formula_cell => self.value = Some(text.to_string()),
            Event::Text(text) if self.in_value && self.is_shared => {
                self.raised = text.trim().parse::<usize>().ok().and_then(|index| raised.get(&index).copied());
            }
            Event::End(element) => match element.local_name().as_ref() {
                "row" => self.row = self.row.saturating_add(1),
                "v" | "is" => self.in_value = false,
                "c" => return self.finish_cell(),
                _ => {}
            },
            _ => {}
        }
        Ok(())
    }

    fn finish_cell(&mut self) -> Result<(), TableError> {
        let position = (self.row, self.column);
        self.column = self.column.saturating_add(1);
        self.cells += u64::from(self.in_formula_cell || self.value.is_some());
        if self.cells > BOOK_CELLS_MAX {
            return Err(too_large(BOOK_CELLS_MAX, Measure::Cells));
        }
        self.appearance.raised.extend(self.raised.take().map(|digits| (position, digits)));
        match self.value.as_deref() {
            _ if !self.in_formula_cell => {}
            Some("") if self.is_text => {}
            None | Some("") => drop(self.appearance.uncomputed.insert(position)),
            Some("0") => self.zeros.push(position),
            Some(_) => self.has_computed_value = true,
        }
        Ok(())
    }
}

/// Returns the zero-based column index of a cell reference such as `K2`.
pub(super) fn column_number(reference: &str) -> u32 {
    let letters = reference.bytes().take_while(u8::is_ascii_alphabetic).take(4);
    letters.fold(0, |number, letter| number * 26 + u32::from(letter.to_ascii_uppercase() - b'A') + 1).saturating_sub(1)
}

/// Scans all sheets of an `.ods` file for hidden cells, struck-through cells and uncomputed formulas. It also enforces
/// a limit on the format's repeat counts, because `calamine` would allocate every repeated cell.
pub(super) fn scan_ods(
    content: impl Read,
    budget: &mut MemoryBudget,
) -> Result<BTreeMap<String, Appearance>, TableError> {
    /// `calamine` holds a value and a formula for each cell, and copies the values.
    const CELL_BYTES: u64 = 88;
    // The copies of the current cell, and the memory for the text of all cells so far.
    let mut copies = 1_u64;
    let mut text_bytes = 0_u64;
    let mut sheets: Vec<(String, Appearance)> = Vec::new();
    let mut struck_styles = BTreeSet::new();
    let mut style = String::new();
    let mut rows = 0..0_u64;
    let mut last_row = 0_u64;
    let mut widest = 0_u64;
    let mut columns = 0_u64;
    let mut declared_columns = 0_u64;
    let mut earlier_cells = 0_u64;
    let mut is_hidden = false;
    let mut is_struck = false;
    let mut spans = OdsSpans::default();
    let mut first_column = 0_u64;
    for_each_event(content, |event| {
        text_bytes = text_bytes.saturating_add(copies.saturating_mul(2 * measure_ods_text(event)));
        if let Some((digits, (_, sheet))) = spans.visit(event, &style).zip(sheets.last_mut()) {
            text_bytes = text_bytes.saturating_add(copies.saturating_mul(CELL_BYTES));
            budget.check(text_bytes)?;
            // The casts fit: a cell with text has been checked against the limit on cells.
            let cells =
                (first_column..columns).flat_map(|column| rows.clone().map(move |row| (row as u32, column as u32)));
            sheet.raised.extend(cells.map(|cell| (cell, digits)));
        }
        if matches!(event, Event::End(element) if element.name().as_ref().ends_with("table-cell")) {
            copies = 1;
        }
        let Event::Start(element) = event else { return Ok(()) };
        let repeated = |name: &str| attribute(element, name).and_then(|count| count.parse::<u64>().ok()).unwrap_or(1);
        let has_struck_style =
            |styles: &BTreeSet<String>| attribute(element, "style-name").is_some_and(|name| styles.contains(&name));
        let mut has_value = false;
        let mut uncomputed = 0..0;
        match element.name().as_ref() {
            "style:style" => {
                style = attribute(element, "name").unwrap_or_default();
                budget.spend(2 * (STRING_BYTES + style.len() as u64))?;
            }
            "table:named-range" | "table:named-expression" => budget.spend(2 * STRING_BYTES + element.len() as u64)?,
            "style:text-properties"
                if attribute(element, "text-line-through-style").is_some_and(|line| line != "none") =>
            {
                struck_styles.insert(style.clone());
            }
            "table:table" => {
                budget.spend(8 * (STRING_BYTES + element.len() as u64))?;
                sheets.push((attribute(element, "name").unwrap_or_default(), Appearance::default()));
                earlier_cells += last_row * widest;
                (rows, last_row, widest) = (0..0, 0, 0);
                declared_columns = 0;
            }
            "table:table-column" => {
                let first = declared_columns;
                declared_columns = declared_columns.saturating_add(repeated("number-columns-repeated"));
                let is_invisible = attribute(element, "visibility").is_some_and(|visibility| visibility != "visible");
                if let Some((_, sheet)) = sheets.last_mut().filter(|_| is_invisible) {
                    sheet.hide_columns(first..declared_columns);
                }
            }
            "table:table-row" => {
                rows = rows.end..rows.end.saturating_add(repeated("number-rows-repeated"));
                columns = 0;
                budget.spend(16)?;
                is_hidden = attribute(element, "visibility").is_some_and(|visibility| visibility != "visible");
            }
            "table:table-cell" | "table:covered-table-cell" => {
                first_column = columns;
                columns = columns.saturating_add(repeated("number-columns-repeated"));
                is_struck = has_struck_style(&struck_styles);
                has_value = element.attributes().flatten().any(|one| one.key.as_ref().starts_with("office:"));
                if !has_value && attribute(element, "formula").is_some() {
                    uncomputed = first_column..columns;
                }
                copies = (columns - first_column).saturating_mul(rows.end - rows.start).max(1);
                let texts =
                    ["formula", "string-value", "date-value", "time-value"].map(|name| attribute(element, name));
                let length: u64 = texts.iter().flatten().map(|text| STRING_BYTES + text.len() as u64).sum();
                text_bytes = text_bytes.saturating_add(copies.saturating_mul(2 * length));
            }
            "text:p" => has_value = true,
            "text:span" => {
                has_value = true;
                is_struck |= has_struck_style(&struck_styles);
            }
            _ => {}
        }
        if !has_value && uncomputed.is_empty() {
            return Ok(());
        }
        (last_row, widest) = (rows.end, widest.max(columns).max(1));
        let cells = last_row.saturating_mul(widest).saturating_add(earlier_cells);
        if cells > BOOK_CELLS_MAX {
            return Err(too_large(BOOK_CELLS_MAX, Measure::Cells));
        }
        budget.check(text_bytes.saturating_add(cells * CELL_BYTES))?;
        let Some((_, sheet)) = sheets.last_mut() else { return Ok(()) };
        // The casts fit: both numbers are below the limit on cells.
        let lines = rows.start as u32..rows.end as u32;
        if is_hidden && !sheet.hidden_rows.contains(&lines.start) {
            sheet.hidden_rows.extend(lines.clone());
        }
        if is_struck && !sheet.struck_rows.contains(&lines.start) {
            sheet.struck_rows.extend(lines.clone());
        }
        for column in uncomputed {
            sheet.uncomputed.extend(lines.clone().map(|row| (row, column as u32)));
        }
        // A formula that gives an empty text has no value attribute, but it has a paragraph.
        if element.name().as_ref() == "text:p" {
            sheet.uncomputed.remove(&(lines.start, columns.saturating_sub(1) as u32));
        }
        Ok(())
    })?;
    budget.spend(text_bytes.saturating_add((last_row * widest + earlier_cells) * CELL_BYTES))?;
    Ok(sheets.into_iter().collect())
}

/// Returns the memory that an event adds to the text of a cell in an `.ods` file.
fn measure_ods_text(event: &Event<'_>) -> u64 {
    let Event::Start(element) = event else { return text_length(event) as u64 };
    match element.name().as_ref() {
        // The allocator's share of a string. The cell itself holds the handle.
        "text:p" => 24,
        "text:s" => attribute(element, "c").and_then(|count| count.parse::<u32>().ok()).map_or(1, u64::from),
        "text:tab" | "text:line-break" => 1,
        _ => 0,
    }
}
