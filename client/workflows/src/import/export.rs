//! The statements that record an export, and what of it the ledger lacks (docs/reference/tables.md).

use crate::Problem;
use crate::filing::DraftChecker;
use serde::Serialize;
use sha2::{Digest as _, Sha256};
use std::collections::BTreeMap;
use tamga_author::author::Draft;
use tamga_ledger::ids::{Digest, Maybe};
use tamga_ledger::kinds::{Code, STATEMENT_TEXT_BYTES_MAX, Statement, Topic};
use tamga_ledger::record::Scope;

/// The topic of the name of the station that a spare holds.
const ADDED_STATION_TOPIC: Code<Topic> = Code::from_number(6);
/// The topic of an export of stations' hand counts.
const HAND_EXPORT_TOPIC: Code<Topic> = Code::from_number(7);
const OTHER_EXPORT_TOPIC: Code<Topic> = Code::from_number(8);

/// Stands for a constituency that the table does not show.
pub(super) const ANY_CONSTITUENCY: u32 = 0;

/// An export's digest and rows, and the ballots that were not filed.
#[derive(Debug, Serialize)]
pub struct ExportAccount {
    /// The SHA-256 of the file.
    pub digest: Digest,
    pub rows: usize,
    pub unfiled_rows: usize,
    pub unfiled_ballots: u64,
    /// For each constituency with unfiled rows, the most by which they could change a lead beyond the ledger's bound.
    #[serde(skip)]
    open: BTreeMap<u32, u64>,
}

/// The statements that an import needs.
pub(super) struct ExportStatements {
    /// Adds the new doubts to those in force. It precedes the protocols, so that no checkpoint has them without.
    pub(super) before: Option<Statement>,
    /// Drops the doubts that the protocols resolve.
    pub(super) after: Option<Statement>,
}

impl ExportAccount {
    pub(super) fn new(file: &[u8], rows: usize) -> Self {
        let digest = Digest(Sha256::digest(file).into());
        Self { digest, rows, unfiled_rows: 0, unfiled_ballots: 0, open: BTreeMap::new() }
    }

    /// Counts an unfiled row with these `ballots`, of which the ledger's bound does not cover `open`.
    pub(super) fn add_row(&mut self, constituency: u32, ballots: u64, open: u64) {
        self.unfiled_rows += 1;
        self.unfiled_ballots = self.unfiled_ballots.saturating_add(ballots);
        self.keep_open(constituency, open);
    }

    pub(super) fn keep_open(&mut self, constituency: u32, ballots: u64) {
        let open = self.open.entry(constituency).or_default();
        *open = open.saturating_add(ballots);
    }

    /// Returns whether an unfiled row may belong to the constituency.
    pub(super) fn is_open(&self, constituency: u32) -> bool {
        self.open.contains_key(&constituency) || self.open.contains_key(&ANY_CONSTITUENCY)
    }

    fn to_text(&self, open: &BTreeMap<u32, u64>) -> String {
        let Self { rows, unfiled_rows, unfiled_ballots, .. } = self;
        let head = format!("rows={rows} unfiled={unfiled_rows} ballots={unfiled_ballots}");
        let pairs = open.iter().filter(|(_, ballots)| **ballots > 0);
        let pairs: Vec<String> = pairs.map(|(constituency, ballots)| format!("{constituency}:{ballots}")).collect();
        match format!("{head} open={}", pairs.join(",")) {
            _ if pairs.is_empty() => head,
            text if text.len() <= STATEMENT_TEXT_BYTES_MAX => text,
            _ => format!("{head} open={ANY_CONSTITUENCY}:{}", open.values().copied().fold(0, u64::saturating_add)),
        }
    }

    /// Returns the statements that lead from the one in force to this export's.
    pub(super) fn plan_statements(&self, checker: &DraftChecker<'_>, is_hand: bool) -> ExportStatements {
        let topic = if is_hand { HAND_EXPORT_TOPIC } else { OTHER_EXPORT_TOPIC };
        let describe = |open: &BTreeMap<u32, u64>| Statement {
            topic,
            subject: Maybe(Some(self.digest)),
            text: self.to_text(open),
        };
        let keys = checker.state.keys_of_same_author(checker.author.id());
        let earlier = keys.into_iter().filter_map(|key| checker.state.statements().get(&(key, topic)));
        let in_force = earlier.max_by_key(|one| one.leaf).map(|one| &one.statement);
        let last = describe(&self.open);
        let mut widened = in_force.map(|one| read_open(&one.text)).unwrap_or_default();
        let mut has_grown = false;
        for (constituency, ballots) in read_open(&last.text) {
            let stated = widened.entry(constituency).or_default();
            has_grown |= ballots > *stated;
            *stated = ballots.max(*stated);
        }
        let before = has_grown.then(|| describe(&widened));
        let after = Some(last).filter(|last| before.as_ref().or(in_force) != Some(last));
        ExportStatements { before, after }
    }
}

/// Reads each constituency's open ballots from a statement's text.
fn read_open(text: &str) -> BTreeMap<u32, u64> {
    let open = text.split(' ').find_map(|field| field.strip_prefix("open=")).unwrap_or_default();
    let pairs = open.split(',').filter_map(|pair| pair.split_once(':'));
    pairs.filter_map(|(constituency, ballots)| constituency.parse().ok().zip(ballots.parse().ok())).collect()
}

/// Drafts the statement that says which added station a spare holds.
pub(super) fn draft_station_name(checker: &DraftChecker<'_>, spare: Scope, name: &str) -> Result<Draft, Problem> {
    let text = name.chars().filter(|letter| !letter.is_control()).take(STATEMENT_TEXT_BYTES_MAX / 4).collect();
    checker.draft(spare, &Statement { topic: ADDED_STATION_TOPIC, subject: Maybe(None), text }, None)
}
