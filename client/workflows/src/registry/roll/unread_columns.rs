//! Remembers the unread columns of a table of voters that may say who is added and who is removed.
//!
//! Such a column has only a few different values, or names a decision or a second station. A whole roll has harmless
//! columns like these. The import cannot tell which kind of table it has, so it lists them in `ROLL.unread`, and
//! `tamga roll amend --add-only` asks.

use crate::registry::options::RollImportOptions;
use crate::support::error::{CliResult, Failure, usage_error, write_error};
use crate::support::files::{companion_path, read_text};
use std::io::ErrorKind;
use std::path::Path;
use tamga_import::table::TableInput;
use tamga_platform::disk::Disk;
use tamga_tables::read::{Omissions, UnreadColumn, listed, places_of, vocabulary};

const EXTENSION: &str = "unread";
const FILE_BYTES_MAX: u64 = 4 << 20;

fn read_unread_columns(roll: &Path, disk: &dyn Disk) -> Result<Vec<String>, Failure> {
    let path = companion_path(roll, EXTENSION);
    let text = path.exists().then(|| read_text(disk, &path, FILE_BYTES_MAX)).transpose()?;
    Ok(text.unwrap_or_default().lines().map(str::to_owned).collect())
}

/// Returns the unconfirmed columns of this kind, including those of the tables that this import continues.
pub(super) fn collect_unread_columns(
    omitted: &Omissions,
    input: &TableInput,
    arguments: &RollImportOptions,
    disk: &dyn Disk,
) -> Result<Vec<String>, Failure> {
    let earlier = arguments.earlier.as_ref().map(|roll| read_unread_columns(roll, disk)).transpose()?;
    let mut labels = earlier.unwrap_or_default();
    let may_list_changes = |one: &&UnreadColumn| one.has_few_values || one.looks_important(vocabulary::CHANGE_WORDS);
    // A saved choice was made for another table, so it confirms nothing here.
    let chosen: Vec<String> = input.columns.iter().map(|choice| choice.column.clone()).collect();
    let open = omitted.columns.iter().filter(may_list_changes).filter(|one| !one.is_among(&chosen));
    labels.extend(open.map(|column| column.label()));
    labels.sort_unstable();
    labels.dedup();
    Ok(labels)
}

pub(super) fn write_unread_columns(roll: &Path, labels: &[String], disk: &dyn Disk) -> CliResult {
    let path = companion_path(roll, EXTENSION);
    if !labels.is_empty() {
        return disk.replace(&path, labels.join("\n").as_bytes()).map_err(|error| write_error(&path, error));
    }
    match disk.remove(&path) {
        Err(error) if error.kind() != ErrorKind::NotFound => Err(write_error(&path, error)),
        _ => Ok(()),
    }
}

/// Fails unless `ignored` names each of the columns that were remembered for this roll.
pub(super) fn confirm_unread_columns(roll: &Path, ignored: &[String], disk: &dyn Disk) -> CliResult {
    let patterns: Vec<&str> = ignored.iter().map(String::as_str).collect();
    let mut open = read_unread_columns(roll, disk)?;
    open.retain(|label| places_of(std::slice::from_ref(label), &patterns).is_empty());
    if open.is_empty() {
        return Ok(());
    }
    Err(usage_error!(
        "cli.list_of_changes",
        "every voter in the table would be added, but these unread columns may mark some for removal: {columns}. If \
         they do, import only the rows to be added. If they do not, confirm each with --ignore-column",
        columns = listed(&open)
    ))
}
