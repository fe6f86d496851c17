//! The ceremony that founds an election. Each organisation brings a card with its public keys. One person assembles a
//! draft, each organisation reviews and signs it separately, and the signatures are merged. No organisation ever holds
//! another's secret key.
//!
//! ```text
//! cards ─┐
//! plan  ─┼► assemble ─► draft ─► review (each signer, with their own cards and parts) ─► share … ─► merge ─► genesis
//! parts ─┘
//! ```
//!
//! A [`Review`] is the summary that a person reads before signing. It is built from the draft's bytes, and only if the
//! draft matches the reviewer's own cards and definition parts.

mod description;
mod error;
mod real;
mod weaknesses;

pub use error::CeremonyError;
pub use real::{check_real_election, choose_threshold};
pub use weaknesses::describe_weaknesses;

use super::definition;
use super::error::AuthorError;
use super::genesis::{GenesisDraft, GenesisPlan, policy_text};
use super::versions::can_be_founded;
use crate::election::{GenesisValues, UNSTATED_RULES};
use serde::Serialize;
use tamga_keys::{OrganisationCard, grouped};
use tamga_ledger::definition::{Definition, DefinitionError};
use tamga_ledger::kinds::{Code, DefinitionPart, Election, Organisation, PartKind};
use tamga_platform::calendar::iso_utc;
use tamga_platform::entropy::Entropy;
use tamga_words::Language;

/// Returns the rules version of the definition that these parts encode.
#[must_use]
pub fn rules_of_parts(parts: &[DefinitionPart]) -> u32 {
    match parts.iter().map(|part| part.part_kind).max().unwrap_or_default() {
        last if last >= PartKind::ProtocolsOnly.code() => 6,
        last if last >= PartKind::StationLimits.code() => 5,
        last if last >= PartKind::Choices.code() => 4,
        _ => UNSTATED_RULES,
    }
}

/// Verifies the cards and returns their organisations in the same order. The first is the commission.
///
/// # Errors
/// Returns [`CeremonyError::Card`] if a card is invalid.
pub fn organisations(cards: &[OrganisationCard]) -> Result<Vec<Organisation>, CeremonyError> {
    let check = |card: &OrganisationCard| {
        let organisation = card.name.chars().take(64).collect();
        card.check().map_err(|source| CeremonyError::Card { organisation, source })
    };
    cards.iter().map(check).collect()
}

/// Assembles a genesis draft. Every command and page founds its elections through this function. No secret keys are
/// needed. The organisations are taken from `cards`, replacing those in `plan`.
///
/// # Errors
/// Returns [`CeremonyError::OlderRules`] if the definition has a rules version that can no longer be founded,
/// [`CeremonyError::Card`] for an invalid card, and [`CeremonyError::Author`] for an invalid definition or genesis
/// record. Also fails if the embargo ends before the last station closes, if `rules_version` is below the
/// definition's, or if a real election fails [`check_real_election`].
pub fn assemble_under(
    rules_version: u32,
    plan: GenesisPlan,
    cards: &[OrganisationCard],
    parts: &[DefinitionPart],
    entropy: &dyn Entropy,
) -> Result<GenesisDraft, CeremonyError> {
    let plan = GenesisPlan { organisations: organisations(cards)?, ..plan };
    let definition = definition_of(parts)?;
    // The definition decides: a higher `rules_version` would skip the settings that a newer file must state.
    let stated = rules_of_parts(parts);
    if !can_be_founded(stated) {
        return Err(CeremonyError::OlderRules(stated));
    }
    check_embargo(plan.embargo_ms, &definition)?;
    check_rules(rules_version, plan.real, parts)?;
    if plan.real {
        check_real_election(&definition, plan.cell_papers_min, Some(plan.organisations.len()))?;
    }
    Ok(GenesisDraft::under(rules_version, plan, parts, entropy)?)
}

fn definition_of(parts: &[DefinitionPart]) -> Result<Definition, CeremonyError> {
    let mut definition = Definition::default();
    for part in parts {
        definition.add(part).map_err(AuthorError::from)?;
    }
    let last = parts.len().saturating_sub(1) as u32;
    definition.check_whole().map_err(|what| AuthorError::from(DefinitionError { part: last, what }))?;
    Ok(definition)
}

/// Checks that the embargo lasts until every station has closed.
fn check_embargo(embargo_ms: u64, definition: &Definition) -> Result<(), CeremonyError> {
    match definition.stations().values().max_by_key(|station| station.closes_ms) {
        Some(last) if last.closes_ms > embargo_ms => Err(CeremonyError::CountsWhileVoting {
            embargo: iso_utc(embargo_ms),
            station: definition.station_code(last.number),
            closes: iso_utc(last.closes_ms),
        }),
        _ => Ok(()),
    }
}

/// Rejects a definition that uses features of a later rules version than the draft has. Also checks that a real
/// (non-rehearsal) election is not founded in practice mode.
fn check_rules(rules_version: u32, is_real: bool, parts: &[DefinitionPart]) -> Result<(), CeremonyError> {
    if is_real && tamga_platform::practice::is_clock_shifted() {
        return Err(CeremonyError::Practice);
    }
    if rules_version < 6 && rules_of_parts(parts) >= 6 {
        return Err(CeremonyError::NeedsRules6(rules_version));
    }
    if rules_version < 5 && rules_of_parts(parts) >= 5 {
        return Err(CeremonyError::NeedsRules5(rules_version));
    }
    if rules_version < 4 && rules_of_parts(parts) >= 4 {
        return Err(CeremonyError::NeedsRules4(rules_version));
    }
    Ok(())
}

/// A summary of a genesis draft that has been checked against the reviewer's cards and definition parts.
#[derive(Debug, Clone, Serialize)]
pub struct Review {
    /// The election id, which the participants compare aloud and verifiers pin.
    pub election_id: String,
    /// The election id, split into groups of four digits so that it is easy to read aloud.
    pub read_aloud: String,
    /// Whether this is a real election rather than a rehearsal.
    pub real: bool,
    /// How many organisations must cosign to publish a checkpoint.
    pub quorum: usize,
    /// Name and fingerprint of each organisation's card.
    pub organisations: Vec<(String, String)>,
    /// A plain-language description of the genesis draft in English, line by line.
    pub lines: Vec<String>,
    /// The known weaknesses of a real election's rules version, in English. They are also at the top of `lines`.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    weaknesses: Vec<String>,
    /// The description of the genesis draft in each language, in the order of [`Language::ALL`].
    #[serde(skip)]
    translated: [Vec<String>; 3],
    /// The lower of the draft's and the definition's rules versions.
    #[serde(skip)]
    rules_version: u32,
    #[serde(skip)]
    cell_papers_min: u32,
    #[serde(skip)]
    definition: Definition,
}

impl Review {
    /// Checks that signing the draft would not found an election that [`assemble_under`] refuses. An earlier release
    /// may have drafted it.
    ///
    /// Such a draft can still be reviewed, because the folder of a founded election keeps its draft.
    ///
    /// # Errors
    /// Returns the reason why the draft must not be signed.
    pub fn check_signable(&self) -> Result<(), CeremonyError> {
        if !can_be_founded(self.rules_version) {
            return Err(CeremonyError::OlderRules(self.rules_version));
        }
        if self.real {
            check_real_election(&self.definition, self.cell_papers_min, Some(self.organisations.len()))?;
        }
        Ok(())
    }

    /// Returns the lines of the plain-language description in `language`.
    #[must_use]
    pub fn lines_in(&self, language: Language) -> &[String] {
        let [ky, ru, en] = &self.translated;
        match language {
            Language::Ky => ky,
            Language::Ru => ru,
            Language::En => en,
        }
    }
}

/// Checks a genesis draft against the signer's own cards and definition parts, and summarises it.
///
/// # Errors
/// Returns [`CeremonyError`] if the draft is invalid or does not match the cards and definition parts. Do not sign the
/// draft in that case.
pub fn review(
    draft: &GenesisDraft,
    cards: &[OrganisationCard],
    parts: &[DefinitionPart],
) -> Result<Review, CeremonyError> {
    let election = draft.election();
    let held = organisations(cards)?;
    if held.len() != election.organisations.len() {
        return Err(CeremonyError::OtherCount { drafted: election.organisations.len(), held: held.len() });
    }
    for drafted in &election.organisations {
        if !held.contains(drafted) {
            return Err(CeremonyError::OtherKeys { organisation: drafted.name.clone() });
        }
    }
    if definition::digests(parts) != election.parts {
        return Err(CeremonyError::OtherParts);
    }
    let definition = definition_of(parts)?;
    check_embargo(election.embargo_ms, &definition)?;
    check_rules(election.rules_version, election.real != Code::FALSE, parts)?;
    let quorum = quorum_of(election).ok_or(CeremonyError::OtherPolicy)?;
    let id = draft.election_id().to_string();
    let fingerprint = |organisation: &Organisation| {
        let card = cards.iter().find(|card| card.name == organisation.name);
        (organisation.name.clone(), card.map(OrganisationCard::fingerprint).unwrap_or_default())
    };
    Ok(Review {
        read_aloud: grouped(&id),
        election_id: id,
        real: election.real != Code::FALSE,
        quorum,
        organisations: election.organisations.iter().map(fingerprint).collect(),
        lines: description::describe_draft(election, &definition, quorum, Language::En),
        weaknesses: description::weaknesses(election, Language::En),
        translated: Language::ALL.map(|language| description::describe_draft(election, &definition, quorum, language)),
        rules_version: election.rules_version.min(rules_of_parts(parts)),
        cell_papers_min: election.cell_papers_min,
        definition,
    })
}

/// Like [`review`], but also checks that the genesis draft and the election's `definition` agree on every setting that
/// both of them state.
///
/// # Errors
/// Fails in the same cases as [`review`], and if such a setting differs.
pub fn review_against(
    definition: &GenesisValues,
    draft: &GenesisDraft,
    cards: &[OrganisationCard],
    parts: &[DefinitionPart],
) -> Result<Review, CeremonyError> {
    let review = review(draft, cards, parts)?;
    let contradiction = GenesisValues::by_election(draft.election()).contradiction(definition);
    contradiction.map_or(Ok(review), |contradiction| Err(CeremonyError::Contradiction(contradiction)))
}

/// Returns `k` if the trust policy is exactly "any `k` of these organisations must cosign", and `None` otherwise.
fn quorum_of(election: &Election) -> Option<usize> {
    (1..=election.organisations.len())
        .find(|k| policy_text(&election.organisations, *k).is_ok_and(|text| text == election.trust_policy))
}
