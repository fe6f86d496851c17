//! Generates a starter mapping file from a table, with blanks for the user to fill in.

use std::fmt::Write as _;
use std::io::Read;
use tamga_ledger::kinds::Form;
use tamga_tables::read::{Encoding, Format, Table, TableError};
use tamga_words::spelling::plain;

/// The maximum number of table columns listed in a draft mapping file.
const COLUMNS_LISTED_MAX: usize = 300;

/// Detects a table's file format and drafts a column mapping for `form`. The draft lists the table's columns in
/// comments. Each form line is mapped to the column whose heading exactly matches the line's title, or to an empty
/// string (`""`) if there is no such column.
///
/// # Errors
/// [`TableError`] if the file cannot be read as a table.
pub fn draft_of(form: &Form, table: impl Read, format: &Format) -> Result<String, TableError> {
    let mut table = Table::open(table, format)?;
    let is_transposed = table.transpose_station_columns()?;
    let heading = table.heading(&[])?;
    let names = heading.names;
    let mut text = String::new();
    if is_transposed {
        text += "# The table has a column for each station. Its rows are listed here as columns.\n";
    }
    let _ = write!(text, "# A mapping for form {} version {}. Columns of the table:\n#\n", form.code, form.version);
    for (name, number) in names.iter().zip(1..).take(COLUMNS_LISTED_MAX) {
        let _ = writeln!(text, "#   {number:>3}  {name}");
    }
    text += "\n# Lines of the form that the table does not have, for example [\"3\"]; relations that need them are not tested.\n\
             absent = []\n\n# How the file was saved. Except for the encoding, what is left out here is detected.\n[file]\n";
    if let Some(encoding) = format.encoding.or(table.separator().map(|_| Encoding::UTF_8)) {
        let _ = writeln!(text, "encoding = \"{encoding}\"");
    }
    if let Some(separator) = table.separator() {
        let separator = if separator == b'\t' { "tab".to_owned() } else { char::from(separator).to_string() };
        let _ = writeln!(text, "separator = \"{separator}\"");
    }
    let _ = write!(
        text,
        "header_rows = {}\n\n# Columns by number or by name (* for any letters).\n[identify]\nprecinct = \"\"\n\n[lines]\n",
        heading.rows
    );
    for line in &form.lines {
        let title = plain(&line.title.ru);
        let found = names
            .iter()
            .position(|name| *name == title || *name == plain(&line.title.ky) || *name == plain(&line.title.en));
        let column = found.map_or_else(|| "\"\"".to_owned(), |index| (index + 1).to_string());
        let _ = writeln!(text, "{} = {column}  # {title}", key(&line.code));
    }
    text += "\n# Also possible: a list of columns, or { matching = \"Candidate *\" }.\n[votes]\n\
             candidates = { from = \"\", to = \"\" }\n";
    Ok(text)
}

/// Like [`draft_of`], but takes the first bytes of a table in a text format such as CSV. If the table cannot be read,
/// the returned text is a TOML comment with the error message.
#[must_use]
pub fn draft(form: &Form, head: &[u8]) -> String {
    draft_of(form, head, &Format::default()).unwrap_or_else(|error| format!("# {error}\n"))
}

/// Formats a line's code as a TOML key, quoting it unless it is alphanumeric.
fn key(code: &str) -> String {
    let bare = code.bytes().all(|byte| byte.is_ascii_alphanumeric());
    if bare { code.to_owned() } else { format!("\"{code}\"") }
}
