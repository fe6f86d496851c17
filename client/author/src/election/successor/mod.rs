//! Gives a correction, a repeat election or a second round the reference to its predecessor, and that ledger's keys.
//! Only a second round's definition is generated; the commission edits the others.
//!
//! | file | purpose |
//! |---|---|
//! | `edited` | [`define_successor`]: completes an edited definition |
//! | `keys` | selects the keys that carry over, and names those that do not |
//! | `differences` | [`describe_differences`]: what a successor changes, in words |
//! | `find` | [`find_correction`]: looks for the link to a correction without an audit |

mod differences;
mod edited;
mod find;
pub(super) mod keys;

pub use differences::describe_differences;
pub use edited::{SuccessorError, define_successor};
pub use find::{ProvenCorrection, find_correction};
pub use keys::{describe_lost_keys, imposed_keys};

use super::follows::Follows;
use super::plan::ElectionPlan;
use super::shipped::ELECTION_FILE;
use super::sources::DefinitionSource;
use crate::document::Problems;
use tamga_ledger::codec;
use tamga_ledger::definition::CarriedKeys;
use tamga_ledger::ids::Digest;
use tamga_ledger::state::State;

/// The name of the file with the keys that are carried over.
pub(super) const CARRIED_KEYS_FILE: &str = "carried-keys.cbor";

/// One file of a successor's definition.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct GeneratedFile {
    /// The file's name.
    pub name: String,
    /// The file's contents.
    pub bytes: Vec<u8>,
}

/// Exposes generated files as a `DefinitionSource`, so that the normal definition reader can validate them.
struct GeneratedFiles<'a>(&'a [GeneratedFile]);

impl DefinitionSource for GeneratedFiles<'_> {
    fn read(&self, name: &str) -> Result<Vec<u8>, String> {
        let found = self.0.iter().find(|file| file.name == name);
        found.map(|file| file.bytes.clone()).ok_or_else(|| format!("{name} is not among the files"))
    }
}

pub(super) fn read_generated(files: &[GeneratedFile]) -> Result<ElectionPlan, Problems> {
    ElectionPlan::read(&GeneratedFiles(files), ELECTION_FILE)
}

/// Adds the list of carried keys to the generated files, and returns the number of keys. Which keys carry over depends
/// on the new definition, so the definition is first read with an empty list of keys.
pub(super) fn add_carried_keys(
    state: &State,
    follows: &Follows,
    files: &mut Vec<GeneratedFile>,
) -> Result<usize, Problems> {
    let file = |keys: &CarriedKeys| GeneratedFile { name: CARRIED_KEYS_FILE.to_owned(), bytes: codec::encode(keys) };
    files.push(file(&CarriedKeys::new(follows.election, follows.size, Digest([0; 32]))));
    let carried = keys::select_carried(state, follows.kind, read_generated(files)?.definition());
    files.pop();
    files.push(file(&carried));
    Ok(carried.keys.len())
}
