//! The rules for registering keys: who may grant them, and which permissions each class may have.

use super::{GRANTS_MAX, HolderClass, KeyEntry, KeyGrant, KeyRegistration, SequenceWindow};
use crate::definition::Definition;
use crate::ids::PublicKey;
use crate::record::{Kind, Record, Scope, UnitId};
use crate::rules::denial::{Denial, require};
use crate::rules::{Context, Decision, accept, kinds_of};
use crate::sign::{self, Domain};
use crate::state::State;
use crate::verdict::{Flag, FlagCode, Refusal};
use std::collections::BTreeSet;

pub(in crate::rules) fn decide(
    state: &State,
    registration: &KeyRegistration,
    &Context { record, .. }: &Context<'_>,
) -> Decision {
    if state.has_rules_4() {
        let needs_second = registration.grants.iter().any(KeyGrant::needs_second_signature);
        check_signers(state, record, registration.grants.iter().map(|grant| grant.scope), needs_second)?;
    } else {
        state.check_commission(record)?;
    }
    require((1..=GRANTS_MAX).contains(&registration.grants.len()), "grants")?;
    let mut entries = Vec::with_capacity(registration.grants.len());
    let mut seen = BTreeSet::new();
    for grant in &registration.grants {
        let id = grant.key.id();
        if !seen.insert(id) {
            return Err(Refusal::KeyAlreadyRegistered.into());
        }
        check_unregistered(state, &grant.key)?;
        entries.push((id, check_grant(state, grant)?));
    }
    let flag = late_members_flag(state, entries.iter().map(|(_, entry)| entry));
    accept(flag.into_iter().collect(), move |state, leaf| state.insert_keys(entries, leaf))
}

/// Checks that a key is not already registered in this election. In a second round, also checks that the key was not
/// revoked in the first round.
pub(super) fn check_unregistered(state: &State, key: &PublicKey) -> Result<(), Refusal> {
    let id = key.id();
    if state.signers.keys.contains_key(&id) || state.signers.nodes.holds_key(key) {
        return Err(Refusal::KeyAlreadyRegistered);
    }
    let is_revoked = state.definition.carried_keys().is_some_and(|carried| carried.is_revoked(&id));
    if is_revoked { Err(Refusal::RevokedInFirstRound) } else { Ok(()) }
}

/// Returns a flag if any of these new keys could sign as a member of a unit that has already opened (since rules
/// version 4). With enough such keys, someone could form a member quorum without the consent of the unit's original
/// members.
pub(super) fn late_members_flag<'k>(state: &State, keys: impl Iterator<Item = &'k KeyEntry>) -> Option<Flag> {
    let covers_opened_unit = |scope: Scope| {
        let Some(station) = scope.station().and_then(|number| state.definition.station(number)) else { return false };
        let mut units = station.units.iter().map(|unit| UnitId { station: station.number, unit: *unit });
        units.any(|unit| scope.covers(&Scope::Unit(unit)) && state.has_opened(unit))
    };
    let late = keys.filter(|key| key.class == HolderClass::Member && covers_opened_unit(key.scope)).count();
    (state.has_rules_4() && late > 0).then(|| Flag::with(FlagCode::LateMemberKeys, late as u64))
}

/// Checks the signers of a record that registers keys with these `scopes` under rules version 4. The commission or one
/// territorial commission must sign. If `needs_second` is set, a second organisation must also sign.
///
/// The second organisation matters because a commission that could register members' keys alone could forge any
/// station's protocol. The commission and its territorial commissions count as one organisation, so neither can supply
/// the second signature for the other.
pub(super) fn check_signers(
    state: &State,
    record: &Record,
    scopes: impl IntoIterator<Item = Scope>,
    needs_second: bool,
) -> Result<(), Refusal> {
    // Otherwise a key could be registered before the part that lists it as revoked in the first round.
    if !state.is_defined() {
        return Err(Refusal::NotReady);
    }
    let can_grant = |key: &&_| state.is_commission(key) || state.territory_of_key(key).is_some();
    let grantors: Vec<_> = record.signers.iter().filter(can_grant).collect();
    let [grantor] = grantors[..] else { return Err(Refusal::KeyNotAuthorised) };
    if let Some(territory) = state.territory_of_key(grantor) {
        let is_own = |station| state.definition.territory_contains(territory, station);
        if !scopes.into_iter().all(|scope| scope.station().is_some_and(is_own)) {
            return Err(Refusal::KeyNotAuthorised);
        }
    }
    // Only organisations and territorial keys may sign this kind, so any further signer is another organisation.
    if record.signers.len() < 2 && needs_second {
        return Err(Refusal::SecondSignatureMissing);
    }
    Ok(())
}

fn check_grant(state: &State, grant: &KeyGrant) -> Result<KeyEntry, Denial> {
    let class = grant.class.known().filter(|class| match class {
        HolderClass::ShareHolder => false,
        HolderClass::Territorial => state.has_rules_4(),
        _ => true,
    });
    let class = class.ok_or(Denial::field("class"))?;
    if !sign::is_acceptable(&grant.key) {
        return Err(Refusal::KeyUnacceptable.into());
    }
    let definition = state.is_defined().then_some(&*state.definition);
    may_have(class, grant.scope, &grant.kinds, state.rules(), definition)?;
    require(grant.valid_from_ms <= grant.valid_until_ms, "valid_until_ms")?;
    let message = KeyGrant::possession_message(&state.election_id(), &grant.key, grant.class, grant.scope);
    if !sign::verify(&grant.key, Domain::Possession, &message, &grant.possession) {
        return Err(Refusal::PossessionInvalid.into());
    }
    Ok(KeyEntry {
        key: grant.key,
        class,
        scope: grant.scope,
        kinds: grant.kinds.clone(),
        valid_from_ms: grant.valid_from_ms,
        valid_until_ms: grant.valid_until_ms,
        leaf: 0,
        revoked: None,
        sequences: SequenceWindow::default(),
        device_counter: 0,
        delegation: None,
    })
}

/// Checks that a key with this role may be allowed to sign these record kinds in this scope. Pass `None` as
/// `definition` while the election's definition is incomplete. Every station, unit and constituency is then assumed to
/// exist.
pub(crate) fn may_have(
    class: HolderClass,
    scope: Scope,
    kinds: &[u16],
    rules: u32,
    definition: Option<&Definition>,
) -> Result<(), Denial> {
    use HolderClass::{Custodian, Device, Member, Observer, Registry, Scanner, Territorial};
    let allowed = kinds_of(class, rules);
    let is_ascending = kinds.is_sorted_by(|a, b| a < b);
    require(!kinds.is_empty() && is_ascending && kinds.iter().all(|kind| allowed.contains(kind)), "kinds")?;
    let scope_fits = match (scope, class) {
        (Scope::Election, Registry | Observer | Custodian) => true,
        (Scope::Station(station), Member | Observer | Custodian) => {
            definition.is_none_or(|definition| definition.station(station).is_some())
        }
        (Scope::Unit(unit), Device | Scanner | Member | Observer) => {
            definition.is_none_or(|definition| definition.has_unit(unit))
        }
        // A constituency's commission may only sign summary tables.
        (Scope::Constituency(number), Member) => {
            kinds == [Kind::SummaryTable as u16]
                && definition.is_none_or(|definition| definition.constituency(number).is_some())
        }
        (Scope::Constituency(number), Territorial) => {
            definition.is_some_and(|definition| definition.territory(number).is_some())
        }
        _ => false,
    };
    require(scope_fits, "scope")
}
