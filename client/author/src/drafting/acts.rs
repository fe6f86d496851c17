//! Drafts legal acts for commands and pages. It checks their numbers and times, and records none twice.
//!
//! Each draft gets a new sequence number, so the ledger treats a repeated act as a new one. The second copy would stay
//! in force after the first was cancelled.

use super::DraftError;
use crate::author::TypedTime;
use tamga_ledger::definition::Definition;
use tamga_ledger::ids::Digest;
use tamga_ledger::kinds::{ACT_NUMBER_BYTES_MAX, ActEffect, Election, Issuer, LegalAct};
use tamga_ledger::record::Scope;
use tamga_ledger::state::RecordedAct;
use tamga_verify::act_copies::{copies_left_by, earlier_copy};

/// How long voting can be extended beyond the station's closing time: docs/reference/RULES.md §14.
const EXTENSION_MS_MAX: u64 = 604_800_000;
/// The maximum time between election day and the date on which a legal act takes effect. Appeals end well within this
/// period.
const EFFECTIVE_WITHIN_MS: u64 = 400 * 86_400_000;

/// One decision, as its drafter has described it. It takes a record for each place and effect.
#[derive(Debug, Clone)]
pub struct ActRequest {
    /// The issuer's number for the act, from [`parse_act_number`].
    pub number: String,
    /// The date on the act, such as `2025-12-05`.
    pub date: String,
    /// The kind of body that issued it.
    pub issuer: Issuer,
    /// The commission's or the court's number, if there are several of its kind.
    pub issuer_number: Option<u32>,
    /// When it takes effect, unless that is when it is recorded.
    pub effective: Option<TypedTime>,
    /// Whether it cannot be appealed.
    pub is_final: bool,
    /// The root of its document.
    pub document: Digest,
}

/// Returns the bodies of a decision's records. Those that are `recorded` already are left out, so that an interrupted
/// order can be completed.
///
/// # Errors
/// Fails if the time is implausible, or with [`DraftError::ActRecorded`] if no record is left.
pub fn draft_acts(
    request: &ActRequest,
    effects: impl IntoIterator<Item = (Scope, ActEffect)>,
    (election, recorded): (&Election, &[RecordedAct]),
    now_ms: u64,
) -> Result<Vec<(Scope, LegalAct)>, DraftError> {
    let effective_ms = request.effective.map_or(Ok(0), |time| act_effective_ms(election, time, now_ms))?;
    let mut acts = Vec::new();
    let mut duplicate = None;
    for (scope, effect) in effects {
        let act = LegalAct {
            number: request.number.clone(),
            date: request.date.clone(),
            issuer: request.issuer.code(),
            issuer_number: request.issuer_number.unwrap_or(0),
            effect,
            effective_ms,
            final_act: request.is_final.into(),
            document: request.document,
        };
        let needed = acts_to_record(recorded, scope, act).map_err(|error| duplicate = Some(error));
        for act in needed.unwrap_or_default().into_iter().map(|act| (scope, act)) {
            if !acts.contains(&act) {
                acts.push(act);
            }
        }
    }
    duplicate.filter(|_| acts.is_empty()).map_or(Ok(acts), Err)
}

/// Returns the records to submit for a legal act. Usually there is one, but cancelling or suspending an act that was
/// recorded several times takes one record per copy.
///
/// # Errors
/// Returns [`DraftError::ActRecorded`] if every required record is already in `recorded`.
pub(crate) fn acts_to_record(
    recorded: &[RecordedAct],
    scope: Scope,
    act: LegalAct,
) -> Result<Vec<LegalAct>, DraftError> {
    let for_copy = |copy: &RecordedAct| {
        let effect = match act.effect {
            ActEffect::Suspend { .. } => ActEffect::Suspend { act: copy.id },
            _ => ActEffect::Cancel { act: copy.id },
        };
        LegalAct { effect, ..act.clone() }
    };
    let mut needed: Vec<LegalAct> = copies_left_by(recorded, &act.effect).into_iter().map(for_copy).collect();
    needed.retain(|one| earlier_copy(recorded, scope, one).is_none());
    match check_act_is_new(recorded, scope, &act) {
        Ok(()) => needed.insert(0, act),
        Err(duplicate) if needed.is_empty() => return Err(duplicate),
        Err(_) => {}
    }
    Ok(needed)
}

/// Checks that the same legal act is not already among the `recorded` acts.
///
/// # Errors
/// Returns [`DraftError::ActRecorded`] if it is. The error identifies the existing record.
pub fn check_act_is_new(recorded: &[RecordedAct], scope: Scope, act: &LegalAct) -> Result<(), DraftError> {
    match earlier_copy(recorded, scope, act) {
        Some(copy) => Err(DraftError::ActRecorded { number: act.number.clone(), leaf: copy.leaf, id: copy.id }),
        None => Ok(()),
    }
}

/// Returns the time at which extended voting ends at a station. If `until` has no date, the station's voting day is
/// used.
///
/// # Errors
/// Fails if the station does not exist, or if the time is not within the week after its closing time.
pub fn extension_end_ms(definition: &Definition, station: u32, until: TypedTime) -> Result<u64, DraftError> {
    let closes_ms = definition.station(station).ok_or(DraftError::UnknownStation { number: station })?.closes_ms;
    let until_ms = until.on_day_of(closes_ms);
    if until_ms > closes_ms && until_ms - closes_ms <= EXTENSION_MS_MAX {
        return Ok(until_ms);
    }
    Err(DraftError::ExtensionOutOfRange { station: definition.station_code(station), closes_ms, until_ms })
}

/// Converts `time` to the Unix time in milliseconds at which a legal act takes effect. A result of 0 means that the act
/// takes effect as soon as it is recorded. A time without a date refers to today.
///
/// # Errors
/// Returns [`DraftError::ImplausibleDate`] if the time is more than 400 days from election day.
pub(crate) fn act_effective_ms(election: &Election, time: TypedTime, now_ms: u64) -> Result<u64, DraftError> {
    let effective_ms = time.on_day_of(now_ms);
    if effective_ms == 0 || effective_ms.abs_diff(election.embargo_ms) <= EFFECTIVE_WITHIN_MS {
        return Ok(effective_ms);
    }
    Err(DraftError::ImplausibleDate { effective_ms, voting_ends_ms: election.embargo_ms })
}

/// The error for a malformed act number. Unlike the ledger's rejection, it says what is allowed.
#[derive(Debug, thiserror::Error, tamga_message::ToMessage)]
#[error_code("act_number")]
#[error(
    "an act number must be at most {ACT_NUMBER_BYTES_MAX} bytes of letters, digits, spaces and the characters - / . №"
)]
pub struct ActNumberError;

/// Validates a legal act's official number, as assigned by its issuer.
///
/// # Errors
/// Fails if the ledger would reject the number.
pub fn parse_act_number(text: &str) -> Result<String, ActNumberError> {
    let is_allowed = |letter: char| {
        letter.is_ascii_alphanumeric() || " -/.№".contains(letter) || ('\u{400}'..='\u{4ff}').contains(&letter)
    };
    let is_valid = (1..=ACT_NUMBER_BYTES_MAX).contains(&text.len()) && text.chars().all(is_allowed);
    is_valid.then(|| text.to_owned()).ok_or(ActNumberError)
}
