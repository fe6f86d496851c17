//! Reads an election's definition from its files.

use super::error::{Failure, read_error, usage_error};
use super::session::Session;
use serde::Serialize;
use std::path::Path;
use tamga_author::document::{DOCUMENT_BYTES_MAX, Problems};
use tamga_author::election::{DefinitionFolder, ElectionPlan, shipped_election, shipped_elections};
use tamga_platform::disk::Disk;
use tamga_verify::verify::FailureKind;
use tamga_words::say;

/// The name of the main file of an election's definition. It refers to the definition's other files.
pub const MAIN_FILE: &str = "election.toml";

/// The errors found in a definition.
#[derive(Serialize)]
struct DefinitionErrors<'a> {
    definition: String,
    #[serde(flatten)]
    problems: &'a Problems,
}

/// Reads and validates an election's definition. Any errors are printed as the output of `command`.
pub fn read_plan(command: &str, path: &Path, session: &Session) -> Result<ElectionPlan, Failure> {
    let result = match path.to_str().and_then(shipped_election) {
        Some(shipped) => ElectionPlan::from_shipped(shipped.code),
        None if path.is_dir() => read_plan_file(&path.join(MAIN_FILE), &**session.disk())?,
        None => read_plan_file(path, &**session.disk())?,
    };
    result.map_err(|problems| {
        let content = DefinitionErrors { definition: path.display().to_string(), problems: &problems };
        let total = problems.total;
        session.print(command, "faults", &content, || {
            let language = session.language();
            say!(language, "{problems}\nErrors: {total}", problems = language.translate_error(&problems), total)
        });
        Failure::Reported(FailureKind::Refuted)
    })
}

/// Reads a definition from disk. The outer error means that the main file is unreadable, and the inner one lists
/// problems in the definition.
pub fn read_plan_file(path: &Path, disk: &dyn Disk) -> Result<Result<ElectionPlan, Problems>, Failure> {
    let (folder, name) = DefinitionFolder::from_main_file(disk, path);
    if let Err(error) = disk.read(path, DOCUMENT_BYTES_MAX) {
        let known = shipped_elections().iter().map(|election| election.code).collect::<Vec<_>>().join(", ");
        return Err(read_error(path, error).with_builtin_names(&known));
    }
    Ok(ElectionPlan::read(&folder, &name))
}

/// Reads the definition in a folder or a file, or the built-in one with this code.
pub(crate) fn read_named_plan(disk: &dyn Disk, definition: &Path) -> Result<ElectionPlan, Failure> {
    let read = match definition.to_str().and_then(shipped_election) {
        Some(shipped) => ElectionPlan::from_shipped(shipped.code),
        None => {
            let main = if definition.is_dir() { definition.join(MAIN_FILE) } else { definition.to_owned() };
            let (folder, name) = DefinitionFolder::from_main_file(disk, &main);
            ElectionPlan::read(&folder, &name)
        }
    };
    read.map_err(|problems| {
        usage_error!("cli.invalid_definition", "the definition cannot be used\n{problems}", problems)
    })
}
