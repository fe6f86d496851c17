//! Restored identifications (since rules version 5): a device reports again an online admission that a cluster recovery
//! lost, after its attestation has expired.
//!
//! The original record cannot simply be accepted late. Every station has some record that got no answer during the
//! outage, and only the desk knows whether that voter received a ballot. Accepting all of them would mark voters who
//! were sent away. A restored identification is the device's statement that the ballot was handed out.
//!
//! It is a fact, so an earlier admission gives a collision and not a rejection. Unlike an offline identification, it
//! has the registry's attestation, so it may be a visitor's and does not use the offline allowance.

use super::{AttestationCheck, Identification, IdentificationEffect, IdentificationSecret};
use super::{check_mode, check_registry, on_roll};
use crate::record::UnitId;
use crate::rules::denial::{Denial, require};
use crate::rules::keys::KeyEntry;
use crate::rules::versions::Guard;
use crate::rules::{Decision, accept};
use crate::state::{State, UnitStatus};
use crate::verdict::{Flag, FlagCode, Refusal};

/// How long after the last entry that a recovery kept an attestation may have been issued. Without a limit, one
/// recovery would let a station hold back attestations for the rest of the day, and file them unflagged.
const LOST_PERIOD_MS_MAX: u64 = 3_600_000;

impl State {
    /// Notes that a cluster epoch continues from an entry dated `kept_ms`, and that later entries may have been lost.
    pub(crate) fn note_recovery(&mut self, kept_ms: u64) {
        if self.has_rules_5() {
            self.log.recovered_from_ms.get_or_insert_default().push(kept_ms);
        }
    }

    /// Returns whether an attestation issued at `at_ms` could have admitted a voter in entries that a recovery lost.
    fn is_from_lost_period(&self, at_ms: u64) -> bool {
        let validity_ms = self.election.as_ref().map_or(0, |election| election.attestation_validity_ms);
        let period = |kept_ms: &u64| kept_ms.saturating_sub(validity_ms)..=kept_ms.saturating_add(LOST_PERIOD_MS_MAX);
        self.log.recovered_from_ms.iter().flatten().any(|kept_ms| period(kept_ms).contains(&at_ms))
    }
}

/// Runs the checks that do not need the confidential body, and returns their flags in ascending order.
pub(super) fn public_flags(
    state: &State,
    public: &Identification,
    unit: UnitId,
    device: &KeyEntry,
) -> Result<Vec<Flag>, Denial> {
    require(state.enforces(Guard::RestoredAdmissions) && state.log.recovered_from_ms.is_some(), "online")?;
    let unit = state.unit_with_voters(unit)?;
    let mut flags = Vec::new();
    if public.device_counter <= device.device_counter {
        flags.push(Flag::with(FlagCode::CounterGap, device.device_counter));
    }
    if unit.status == UnitStatus::Closed {
        flags.push(Flag::new(FlagCode::UnitNotOpen));
    }
    Ok(flags)
}

/// Judges a restored identification that has passed [`public_flags`].
pub(super) fn decide(
    state: &State,
    public: &Identification,
    secret: &IdentificationSecret,
    check: AttestationCheck,
    unit: UnitId,
    mut flags: Vec<Flag>,
    time_ms: u64,
) -> Decision {
    let at_ms = secret.attestation.first().map_or(0, |attestation| attestation.at_ms);
    check_registry(state, check, at_ms)?;
    if !state.is_from_lost_period(at_ms) {
        return Err(Refusal::AttestationExpired.into());
    }
    let (position, first) = on_roll(state, secret).ok_or(Refusal::NotOnRoll)?;
    let remote = check_mode(state, public, unit, secret.home_station)?;
    flags.extend(first.map(|leaf| Flag::with(FlagCode::OfflineCollision, leaf)));
    let identify = IdentificationEffect {
        unit,
        remote,
        online: true,
        mark: first.is_none().then_some((secret.home_station, position)),
        collision: first,
        attestation: None,
    };
    accept(flags, move |state, leaf| identify.apply(state, leaf, time_ms))
}
