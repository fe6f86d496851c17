//! Turns an edited definition into that of a correction or a repeat election.

use super::{CARRIED_KEYS_FILE, GeneratedFile, add_carried_keys, read_generated};
use crate::author::{AuthorError, check_writable};
use crate::document::{Document, FileLocation, Problems};
use crate::election::follows::Follows;
use crate::election::plan::ElectionPlan;
use crate::election::second_round::write::quoted;
use crate::election::shipped::ELECTION_FILE;
use crate::election::sources::{DefinitionSource, read_text};
use std::cell::RefCell;
use std::collections::BTreeMap;
use std::path::{Component, Path};
use tamga_ledger::kinds::Election;
use tamga_ledger::state::State;
use tamga_ledger::succession::{LinkKind, Predecessor};
use toml_edit::DocumentMut;

/// The reason why an edited definition cannot succeed a ledger.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error, tamga_message::ToMessage)]
#[error_code("successor_definition")]
pub enum SuccessorError {
    /// The edited definition has errors.
    #[error("{0}")]
    Unsound(Problems),
    /// The definition reads a file that a copy of its folder would not have, or that the copy would overwrite.
    #[error("the definition reads {0}: move that file into its folder, under a name of its own")]
    MisplacedFile(String),
    /// The earlier ledger has a rules version that this release no longer writes.
    #[error(transparent)]
    Author(#[from] AuthorError),
}

/// Returns all files of the successor's definition. `main_name` is the edited main file in `source`, and `state` is the
/// predecessor's audited state, whose genesis body is `election`.
///
/// The edited files may be those of an earlier successor. Their reference to a predecessor and their keys are replaced.
///
/// # Errors
/// [`SuccessorError`] if the edited definition is invalid, or the predecessor has an older rules version.
pub fn define_successor(
    kind: LinkKind,
    (state, election): (&State, &Election),
    source: &dyn DefinitionSource,
    main_name: &str,
) -> Result<Vec<GeneratedFile>, SuccessorError> {
    check_writable(election)?;
    let follows = Follows::new(kind, state);
    let mut main = rewrite_main_file(source, main_name, &follows).map_err(SuccessorError::Unsound)?;
    let recorder = RecordingSource { source, main_name, main: &main, read: RefCell::default() };
    let plan = ElectionPlan::read(&recorder, main_name).map_err(SuccessorError::Unsound)?;
    let mut files = Vec::new();
    for (name, bytes) in recorder.read.into_inner() {
        let is_inside = Path::new(&name).components().all(|part| matches!(part, Component::Normal(_)));
        if !is_inside || [ELECTION_FILE, CARRIED_KEYS_FILE].contains(&name.as_str()) {
            return Err(SuccessorError::MisplacedFile(name));
        }
        files.push(GeneratedFile { name, bytes });
    }
    let has_roll = plan.definition().has_roll();
    if has_roll {
        main += &format!("keys = {}\n", quoted(CARRIED_KEYS_FILE));
    }
    files.push(GeneratedFile { name: ELECTION_FILE.to_owned(), bytes: main.into_bytes() });
    if has_roll {
        add_carried_keys(state, &follows, &mut files).map_err(SuccessorError::Unsound)?;
    }
    read_generated(&files).map_err(SuccessorError::Unsound)?;
    Ok(files)
}

/// Returns the main file with an origin that names the predecessor, and with `[follows]` as its last section.
fn rewrite_main_file(source: &dyn DefinitionSource, name: &str, follows: &Follows) -> Result<String, Problems> {
    let mut problems = Problems::default();
    let start = FileLocation { file: name.to_owned(), line: 1, column: 1 };
    let Some(text) = read_text(source, name, &start, &mut problems) else { return Err(problems) };
    let mut document = text.parse::<DocumentMut>().map_err(|error| {
        let mut problems = Document::new(name, &text).syntax();
        if problems.is_empty() {
            problems.add(start.problem(error.message()));
        }
        problems.sorted()
    })?;
    document.remove("follows");
    // A missing origin is reported when the file is read.
    if let Some(origin) = document.get_mut("origin").and_then(|origin| origin.as_value_mut())
        && let Some(stated) = origin.as_str()
    {
        *origin = format!("{}/{}", strip_predecessor(stated), follows.predecessor()).into();
    }
    let mut text = [document.to_string().trim_end(), "\n\n"].concat();
    follows.write(&mut text);
    Ok(text)
}

/// Removes the part of an origin that an earlier correction or repeat election added. A second round keeps its own.
fn strip_predecessor(origin: &str) -> &str {
    let is_added = Predecessor::from_origin(origin).is_some_and(|one| one.kind != LinkKind::SecondRound);
    origin.rsplit_once('/').filter(|_| is_added).map_or(origin, |(base, _)| base)
}

/// Serves a rewritten main file, and keeps a copy of every other file that is read.
struct RecordingSource<'a> {
    source: &'a dyn DefinitionSource,
    main_name: &'a str,
    main: &'a str,
    read: RefCell<BTreeMap<String, Vec<u8>>>,
}

impl DefinitionSource for RecordingSource<'_> {
    fn read(&self, name: &str) -> Result<Vec<u8>, String> {
        if name == self.main_name {
            return Ok(self.main.as_bytes().to_vec());
        }
        let bytes = self.source.read(name)?;
        self.read.borrow_mut().insert(name.to_owned(), bytes.clone());
        Ok(bytes)
    }
}
