//! The notes that record an export, and the statement that names an added station (docs/reference/export-notes.md).

use crate::Problem;
use crate::filing::DraftChecker;
use serde::Serialize;
use sha2::{Digest as _, Sha256};
use tamga_author::author::Draft;
use tamga_ledger::ids::{Digest, Maybe};
use tamga_ledger::kinds::{Code, STATEMENT_TEXT_BYTES_MAX, Statement, Topic};
use tamga_ledger::record::Scope;
use tamga_ledger::state::ExportNote;

/// The topic of the name of the station that a spare holds.
const ADDED_STATION_TOPIC: Code<Topic> = Code::from_number(6);

/// An export's digest and rows, and the ballots that were not filed.
#[derive(Debug, Serialize)]
pub struct ExportAccount {
    /// The SHA-256 of the file.
    pub digest: Digest,
    /// The file's name in public notes. It is salted, because the file may hold withheld votes: with all its other
    /// figures public, a few guesses against a plain digest would reveal them.
    #[serde(skip)]
    pub(super) subject: Digest,
    pub rows: usize,
    pub unfiled_rows: usize,
    pub unfiled_ballots: u64,
}

impl ExportAccount {
    pub(super) fn new(file: &[u8], rows: usize, salt: &[u8; 32]) -> Self {
        let digest = Digest(Sha256::digest(file).into());
        let subject = Digest(blake3::keyed_hash(salt, &digest.0).into());
        Self { digest, subject, rows, unfiled_rows: 0, unfiled_ballots: 0 }
    }

    pub(super) const fn add_unfiled_row(&mut self, ballots: u64) {
        self.unfiled_rows += 1;
        self.unfiled_ballots = self.unfiled_ballots.saturating_add(ballots);
    }

    pub(super) fn to_note(&self, topic: u8) -> ExportNote {
        let Self { subject, rows, unfiled_rows, unfiled_ballots, .. } = self;
        ExportNote {
            topic,
            export: *subject,
            text: format!("rows={rows} unfiled={unfiled_rows} ballots={unfiled_ballots}"),
        }
    }
}

/// Drafts a note, in the kind of record that the author's key may sign.
pub(super) fn draft_note(checker: &DraftChecker<'_>, note: &ExportNote) -> Result<Draft, Problem> {
    match checker.state.key(&checker.author.id()).and_then(|key| key.delegation()) {
        Some(_) => checker.draft(Scope::Election, &note.to_takedown(), None),
        None => checker.draft(Scope::Election, &note.to_statement(), None),
    }
}

/// Drafts the statement that says which added station a spare holds.
pub(super) fn draft_station_name(checker: &DraftChecker<'_>, spare: Scope, name: &str) -> Result<Draft, Problem> {
    let text = name.chars().filter(|letter| !letter.is_control()).take(STATEMENT_TEXT_BYTES_MAX / 4).collect();
    checker.draft(spare, &Statement { topic: ADDED_STATION_TOPIC, subject: Maybe(None), text }, None)
}
