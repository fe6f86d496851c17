//! Reports what is worth checking although no verdict flags it: unusual figures, keys and signers.
//!
//! These notes are never audit findings. An honest ledger can have any of them.

use super::corrections::{OtherSigners, find_other_signers};
use crate::verify::VerifiedSource;
use serde::Serialize;
use tamga_labels::assessment::open_notes;
use tamga_labels::causes::reason;
use tamga_labels::{places, publication};
use tamga_ledger::definition::Definition;
use tamga_ledger::irregularities::{
    BallotBalances, KeyIrregularity, KeyNote, UnitNote, ballot_balances, has_changed_since_results_seal, key_notes,
    notes_of,
};
use tamga_ledger::kinds::Basis;
use tamga_ledger::record::UnitId;
use tamga_ledger::state::State;
use tamga_ledger::tally::Reason;
use tamga_ledger::tally::statements::{CheckedStatement, StatementStatus};
use tamga_words::{Language, results as words, say};

/// The maximum number of lines for each of units, keys and corrections. The JSON output has all of them.
const LINES_MAX: usize = 20;

/// The notes about an audited ledger.
#[derive(Debug, Clone, Serialize)]
pub struct LedgerNotes {
    /// Whether the counts or the bound differ from those that the Results seal covers.
    changed_since_results_seal: bool,
    units: Vec<NotedUnit>,
    keys: Vec<KeyNote>,
    /// The seals, acts and plans that state an outcome, and how each compares with the calculation.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    stated_outcomes: Vec<CheckedStatement>,
    /// The corrections that have no signer in common with the protocol that they replace, or `None` if the protocols
    /// were not read.
    corrections: Option<Vec<OtherSigners>>,
    /// The stations whose ballots differ from their voters, on a ledger of protocols.
    #[serde(skip_serializing_if = "Option::is_none")]
    balances: Option<BallotBalances>,
    #[serde(skip)]
    definition: Definition,
}

#[derive(Debug, Clone, Copy, Serialize)]
struct NotedUnit {
    unit: UnitId,
    #[serde(flatten)]
    note: UnitNote,
}

impl LedgerNotes {
    /// Collects the notes. `state` must come from a successful audit of `ledger`, whose hand protocols are read again.
    #[must_use]
    pub fn new(state: &State, ledger: &VerifiedSource<'_>) -> Self {
        let list_notes = |unit| open_notes(state, unit).into_iter().map(move |note| NotedUnit { unit, note });
        Self {
            changed_since_results_seal: has_changed_since_results_seal(state),
            units: state.units().keys().copied().flat_map(list_notes).collect(),
            keys: key_notes(state),
            stated_outcomes: state.stated_outcomes(),
            corrections: find_other_signers(state, ledger),
            balances: state.definition().is_protocols_only().then(|| ballot_balances(state)),
            definition: Definition::clone(state.definition()),
        }
    }

    /// Describes the notes, one per line. Returns no lines if there are none.
    #[must_use]
    pub fn lines(&self, language: Language) -> Vec<String> {
        let mut lines = Vec::new();
        let outcomes = self.stated_outcomes.iter().filter_map(|one| describe_statement(one, language));
        lines.extend(abbreviate(outcomes.collect(), language));
        let definition = &self.definition;
        lines.extend(
            self.balances.iter().flat_map(|all| publication::balance_lines(definition, all, LINES_MAX, language)),
        );
        let unit = |unit| places::unit_title(definition, unit, language);
        let is_balance = |note| matches!(note, UnitNote::SurplusBallots { .. } | UnitNote::AboveCeiling { .. });
        let units = self.units.iter().filter(|one| self.balances.is_none() || !is_balance(one.note));
        let units = units.map(|one| format!("{}. {}", unit(one.unit), describe_note(definition, one.note, language)));
        lines.extend(abbreviate(units.collect(), language));
        let records = self.keys.chunk_by(|one, next| {
            (one.station, one.leaf, one.irregularity) == (next.station, next.leaf, next.irregularity)
        });
        let keys = records.filter_map(<[KeyNote]>::first).map(|note| describe_keys(definition, note, language));
        lines.extend(abbreviate(keys.collect(), language));
        let text = language.say("A correction has no signer in common with the protocol that it replaces");
        let entry = language.say("entry");
        let corrections = self.corrections.iter().flatten();
        let corrections = corrections.map(|one| format!("{}. {text} ({entry} {})", unit(one.unit), one.leaf));
        lines.extend(abbreviate(corrections.collect(), language));
        if self.corrections.is_none() {
            lines.push(language.say("The signers of corrections could not be compared.").to_owned());
        }
        if !lines.is_empty() {
            lines.push(language.say("These notes accuse nobody: each can have an innocent cause.").to_owned());
        }
        lines
    }
}

/// Describes a stated outcome that is neither confirmed nor a finding.
fn describe_statement(statement: &CheckedStatement, language: Language) -> Option<String> {
    let CheckedStatement { leaf, revision, .. } = *statement;
    match statement.status {
        StatementStatus::Revised => Some(say!(
            language,
            "Entry {leaf} is right by revision {revision} of the method, but the current revision gives another outcome.",
            leaf,
            revision
        )),
        StatementStatus::Unconfirmed => Some(say!(
            language,
            "The calculation does not confirm the declaration, succession or lot in entry {leaf}.",
            leaf
        )),
        StatementStatus::Consistent => Some(say!(
            language,
            "The court's declaration in entry {leaf} is consistent with the ledger, which leaves a seat undecided.",
            leaf
        )),
        StatementStatus::True | StatementStatus::False | StatementStatus::UnknownRevision => None,
    }
}

fn abbreviate(mut lines: Vec<String>, language: Language) -> Vec<String> {
    if lines.len() > LINES_MAX {
        let count = lines.split_off(LINES_MAX).len();
        lines.push(say!(language, "and {count} more", count));
    }
    lines
}

/// Describes a note about a unit, with its figures.
#[must_use]
pub fn describe_note(definition: &Definition, note: UnitNote, language: Language) -> String {
    let (title, detail) = match note {
        UnitNote::CountsHidden { ballots } => {
            (words::reason("counts-hidden", language), format!("{}: {ballots}", language.say("hidden ballots")))
        }
        UnitNote::LineImplausible { line, voters, ballots } => (
            words::reason("line-unconfirmed", language),
            say!(language, "stated: {line}; admitted: {voters}; ballots: {ballots}", line, voters, ballots),
        ),
        UnitNote::AboveCeiling { voters, ceiling } => {
            (reason(definition, Reason::AboveCeiling, language), format!("{voters} > {ceiling}"))
        }
        UnitNote::SurplusBallots { ballots, voters } => {
            (reason(definition, Reason::SurplusBallots, language), format!("{ballots} > {voters}"))
        }
        UnitNote::EarlierCopyDiffers { leaf } => (
            language.say("A copy differs from a protocol that was filed later"),
            format!("{} {leaf}", language.say("entry")),
        ),
        UnitNote::LateAdmissions { voters, double_votes, confirmed } => (
            tamga_labels::late_admissions_title(confirmed, language),
            tamga_labels::late_admissions_figures(voters, double_votes, confirmed, language),
        ),
    };
    format!("{title} ({detail})")
}

fn describe_keys(definition: &Definition, note: &KeyNote, language: Language) -> String {
    let title = match note.irregularity {
        KeyIrregularity::Surplus => language.say("More keys were registered than expected"),
        KeyIrregularity::Replacement => language.say("Keys were replaced"),
        KeyIrregularity::Imposed => language.say("Keys were replaced without a majority of the appointed members"),
    };
    format!(
        "{} {}. {title} ({} {})",
        language.say("Station"),
        definition.station_code(note.station),
        language.say("entry"),
        note.leaf
    )
}

/// Returns whether a unit's hand protocol hides counts that are large enough to be shown.
#[must_use]
pub fn hides_large_cell(state: &State, unit: UnitId) -> bool {
    notes_of(state, unit).iter().any(|note| matches!(note, UnitNote::CountsHidden { .. }))
}

/// Why a scanner's counts are not public, although its unit has enough ballots to show them.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize)]
#[serde(rename_all = "kebab-case")]
pub enum ScannerHold {
    /// The counts would reveal a few ballots if they were subtracted from the hand count.
    Withheld,
    /// Only a usable hand protocol can show whether the counts are safe to publish.
    Waiting,
}

impl ScannerHold {
    /// Returns why a unit's scanner counts are held back, or `None` if they are public or may be published.
    #[must_use]
    pub fn find(state: &State, id: UnitId) -> Option<Self> {
        let (scanned, _) = state.own_cell_to_open(id).ok()?;
        let unit = state.unit(id)?;
        let is_shown = unit.protocol(Basis::Machine).is_some_and(|protocol| !protocol.counts.is_empty());
        let is_counted = unit.protocol(Basis::Hand).is_some_and(|protocol| !protocol.blocked);
        let hold = if is_counted { Self::Withheld } else { Self::Waiting };
        (!is_shown && state.withholds_scanner_counts(id, scanned)).then_some(hold)
    }

    /// Returns the reason as a sentence.
    #[must_use]
    pub const fn describe(self, language: Language) -> &'static str {
        match self {
            Self::Withheld => language.say("The scanner's counts are withheld to keep a few ballots secret."),
            Self::Waiting => language.say("The scanner's counts are waiting for the hand protocol."),
        }
    }
}
