//! Selects the evidence that a record's signers must read: they vouch for the figures that it seals, sums or confirms.

use tamga_ledger::definition::Definition;
use tamga_ledger::kinds::{ActEffect, Content, Kind, LegalAct, Seal, Stage, TerritorialTable};
use tamga_ledger::record::{Record, Scope};
use tamga_ledger::results::Results;
use tamga_ledger::state::State;
use tamga_words::Language;

use super::{EvidenceFormatter, EvidenceSummary};

/// The most units that a signer's warnings describe.
pub const SIGNER_UNITS_MAX: usize = 10;

/// Returns whether signing a record vouches for counts.
#[must_use]
pub fn relies_on_counts(record: &Record) -> bool {
    match Kind::from_number(record.kind) {
        Some(Kind::SummaryTable) => true,
        // A seal of several organisations closes the open acts, whatever its stage.
        Some(Kind::Seal) if record.signers.len() > 1 => true,
        Some(Kind::Seal) => Content::decode_as::<Seal>(record).is_ok_and(|body| body.stage >= Stage::Results.code()),
        Some(Kind::LegalAct) => Content::decode_as::<LegalAct>(record).is_ok_and(|act| {
            matches!(
                act.effect,
                ActEffect::Elect { .. } | ActEffect::Succeed { .. } | ActEffect::Lot { .. } | ActEffect::Confirm { .. }
            )
        }),
        _ => false,
    }
}

impl EvidenceSummary {
    /// Returns the part of the summary that the signers of `record` vouch for.
    #[must_use]
    pub fn for_record(&self, definition: &Definition, record: &Record) -> Self {
        if !relies_on_counts(record) {
            return Self::default();
        }
        let mut own = self.clone();
        match (Content::decode_as::<TerritorialTable>(record).ok(), record.scope) {
            (Some(table), _) => {
                own.retain_constituency(table.constituency);
                own.attention.retain(|one| definition.territory_contains(table.territory, one.unit.station));
            }
            (None, Scope::Election) => return own,
            (None, Scope::Constituency(number)) => {
                own.retain_constituency(number);
                return own;
            }
            (None, Scope::Station(station)) => own.attention.retain(|one| one.unit.station == station),
            (None, Scope::Unit(unit)) => own.attention.retain(|one| one.unit == unit),
        }
        // The signers of a local record need not hear about disputes elsewhere.
        own.contests.retain(|contest| own.attention.iter().any(|unit| super::concerns(unit, contest.constituency)));
        own
    }
}

/// Describes the evidence against the figures that `record` relies on. Returns no lines if there is none.
#[must_use]
pub fn signer_warnings(state: &State, record: &Record, now_ms: u64, language: Language) -> Vec<String> {
    if !relies_on_counts(record) {
        return Vec::new();
    }
    let summary = EvidenceSummary::from(&Results::with_acts(state, state.legal_at(now_ms)));
    EvidenceFormatter::from_state(state, language)
        .describe_all(&summary.for_record(state.definition(), record), SIGNER_UNITS_MAX)
}
