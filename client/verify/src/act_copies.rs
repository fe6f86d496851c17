//! Finds legal acts that were recorded more than once.
//!
//! The rules accept the same act twice, and a cancellation names only one record. The other copy then stays in force.
//! Records are copies of one act if they have the same issuer, number, place and effect. The date and the document are
//! not compared, because a date can be mistyped and a second scan has another digest.

use serde::Serialize;
use std::collections::{BTreeMap, BTreeSet};
use tamga_ledger::codec;
use tamga_ledger::ids::RecordId;
use tamga_ledger::kinds::{ActEffect, LegalAct};
use tamga_ledger::record::Scope;
use tamga_ledger::state::{RecordedAct, in_force};

/// A legal act that was recorded more than once, and is still in force although one of its copies has been cancelled or
/// suspended.
#[derive(Debug, Clone, PartialEq, Eq, Serialize)]
pub struct SurvivingCopy {
    /// The act's number.
    pub number: String,
    /// For a legal act that was recorded more than once, the leaf index of the copy that is still in force.
    pub leaf: u64,
    /// For a legal act that was recorded more than once, the record id (in hexadecimal) of the copy that is still in
    /// force.
    pub record: String,
    /// For a legal act that was recorded more than once, the leaf index of a copy that has been cancelled or suspended.
    pub set_aside_leaf: u64,
}

/// Returns a key that identifies a legal act, so that duplicate records of the act can be recognised.
fn identity(scope: Scope, act: &LegalAct, effect: &ActEffect) -> Vec<u8> {
    let number = act.number.replace([' ', '№'], "").to_lowercase();
    codec::encode(&(act.issuer, act.issuer_number, number, scope, effect))
}

/// Returns the first entry in `acts` that describes the same legal act as `act`.
#[must_use]
pub fn earlier_copy<'a>(acts: &'a [RecordedAct], scope: Scope, act: &LegalAct) -> Option<&'a RecordedAct> {
    let wanted = identity(scope, act, &act.effect);
    acts.iter().find(|recorded| identity(recorded.scope, &recorded.act, &recorded.act.effect) == wanted)
}

/// Groups the records that belong to one decision and have one kind of effect, such as an annulment of several
/// stations. No group is empty.
#[must_use]
pub fn group_by_decision(acts: &[RecordedAct]) -> Vec<Vec<&RecordedAct>> {
    let mut groups: BTreeMap<_, Vec<&RecordedAct>> = BTreeMap::new();
    for recorded in acts {
        let act = &recorded.act;
        let key = (&act.number, &act.date, act.issuer, act.issuer_number, act.document, act.effect.slug());
        groups.entry(key).or_default().push(recorded);
    }
    let mut groups: Vec<_> = groups.into_values().collect();
    groups.sort_by_key(|parts| parts.first().map(|first| first.leaf));
    groups
}

/// Maps each legal act's record id to the id of the earliest record of the same act.
///
/// Cancelling an act that was recorded several times takes one cancellation record per duplicate. Those cancellations
/// are also treated as duplicates of each other.
fn first_copies(acts: &[RecordedAct]) -> BTreeMap<RecordId, RecordId> {
    let mut first_by_identity = BTreeMap::new();
    let mut first_by_record = BTreeMap::new();
    for RecordedAct { id, scope, act, .. } in acts {
        let mut effect = act.effect.clone();
        if let ActEffect::Cancel { act: target } | ActEffect::Suspend { act: target } = &mut effect {
            *target = first_by_record.get(target).copied().unwrap_or(*target);
        }
        let first = *first_by_identity.entry(identity(*scope, act, &effect)).or_insert(*id);
        first_by_record.insert(*id, first);
    }
    first_by_record
}

/// Returns the duplicates of a legal act that would stay in force after `effect` cancels or suspends that act.
///
/// Duplicates that are already cancelled are excluded. If `effect` is a suspension, duplicates that are already
/// suspended are excluded too.
#[must_use]
pub fn copies_left_by<'a>(acts: &'a [RecordedAct], effect: &ActEffect) -> Vec<&'a RecordedAct> {
    let Some(target) = effect.about() else { return Vec::new() };
    let is_enough =
        |other: &&ActEffect| matches!(other, ActEffect::Cancel { .. }) || matches!(effect, ActEffect::Suspend { .. });
    let effects = in_force(acts, u64::MAX).into_iter().map(|recorded| &recorded.act.effect);
    let handled: BTreeSet<&RecordId> = effects.filter(is_enough).filter_map(ActEffect::about).collect();
    let first = first_copies(acts);
    let is_left = |id: &RecordId| id != target && first.get(id) == first.get(target) && !handled.contains(id);
    acts.iter().filter(|recorded| is_left(&recorded.id)).collect()
}

/// Finds legal acts that were recorded more than once, where one copy has been cancelled or suspended but another is
/// still in force at `time_ms`. Returns the copies that are still in force.
#[must_use]
pub fn surviving_copies(acts: &[RecordedAct], time_ms: u64) -> Vec<SurvivingCopy> {
    let first = first_copies(acts);
    let standing = in_force(acts, time_ms);
    let targets: BTreeSet<&RecordId> = standing.iter().filter_map(|recorded| recorded.act.effect.about()).collect();
    let set_aside = acts.iter().filter(|recorded| targets.contains(&recorded.id));
    let set_aside: BTreeMap<_, u64> = set_aside.map(|recorded| (first.get(&recorded.id), recorded.leaf)).collect();
    let survivor = |recorded: &RecordedAct| {
        Some(SurvivingCopy {
            set_aside_leaf: *set_aside.get(&first.get(&recorded.id))?,
            number: recorded.act.number.clone(),
            leaf: recorded.leaf,
            record: recorded.id.to_string(),
        })
    };
    standing.into_iter().filter_map(survivor).collect()
}
