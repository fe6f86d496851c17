//! Late admissions: the offline identifications of a unit that the commission closed, which reach the ledger between
//! the Voting and Archive seals (since rules version 6). The seal itself closes the units that it names as never
//! opened, such as a station that had no connection all day.
//!
//! Voters' tags are public by then, so a station could invent admissions to cover extra ballots, or to accuse voters of
//! voting twice. An admission therefore takes three steps:
//!
//! | step | signed by | effect |
//! |---|---|---|
//! | the identification | the unit's device | it is kept, and counts as nothing |
//! | a closing report that states it | a majority of the seats | it is shown as unconfirmed |
//! | an act that confirms it | two organisations | it counts in turnout, capacities and conflicts |
//!
//! The first two steps can come in either order. A station sends its identifications before its closing report, and a
//! rejection would be permanent.
//!
//! No step marks a voter on the roll, so the sealed root and the on-disk index never change. Only the station's own
//! voters are taken, so the admission table stays complete, and no station can name another's voters. Every figure
//! follows from public flags, so erasing the confidential bodies changes none.

use super::denial::{Denial, require};
use super::identification::{Identification, IdentificationSecret};
use super::phases::{Counters, Phase};
use super::seals::Stage;
use super::{Decision, Effect, accept};
use crate::ids::RollLeaf;
use crate::kinds::Connection;
use crate::record::{Record, Scope, UnitId};
use crate::state::State;
use crate::verdict::{Flag, FlagCode, Refusal};
use minicbor::{Decode, Encode};
use std::collections::BTreeMap;

/// An identification that was accepted after the Voting seal.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Encode, Decode)]
#[cbor(array)]
pub struct LateAdmission {
    /// The leaf index of the identification.
    #[n(0)]
    pub leaf: u64,
    /// The leaf index of an earlier identification of the same voter, if there is one.
    #[n(1)]
    pub first_leaf: Option<u64>,
}

/// A unit's late admissions, divided by how far they are vouched for. Each list is in ledger order.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub struct LateAdmissions<'a> {
    /// Those that two organisations have confirmed.
    pub confirmed: &'a [LateAdmission],
    /// Those that only the station's majority has stated.
    pub unconfirmed: &'a [LateAdmission],
    /// Those that only a device has signed.
    pub unsigned: &'a [LateAdmission],
}

impl LateAdmissions<'_> {
    /// Returns the number that an act must state to confirm all that can be confirmed, or `None` if nothing is left.
    #[must_use]
    pub fn to_confirm(&self) -> Option<u32> {
        u32::try_from(self.confirmed.len() + self.unconfirmed.len()).ok().filter(|_| !self.unconfirmed.is_empty())
    }
}

/// Counts the admissions whose voter had been identified before.
#[must_use]
pub(crate) fn count_double_votes(admissions: &[LateAdmission]) -> u64 {
    admissions.iter().filter(|one| one.first_leaf.is_some()).count() as u64
}

/// A unit's late admissions, as the state keeps them.
#[derive(Debug, Clone, Default, PartialEq, Eq, Encode, Decode)]
#[cbor(array)]
pub(crate) struct LateRegister {
    #[n(0)]
    admissions: Vec<LateAdmission>,
    /// The leaf of each voter who had not been identified before. An auditor's map lacks the withheld ones.
    #[n(1)]
    voters: BTreeMap<RollLeaf, u64>,
    /// The most voters that a majority's closing report has stated beyond those in the ledger at the Voting seal.
    #[n(2)]
    stated: u64,
    /// How many of the first admissions the acts in force confirm. The unit's counters include them.
    #[n(3)]
    confirmed: u32,
}

impl State {
    /// Returns a unit's late admissions. All lists are empty if it has none.
    #[must_use]
    pub fn late_admissions(&self, unit: UnitId) -> LateAdmissions<'_> {
        let Some(late) = self.late_register(unit) else { return LateAdmissions::default() };
        let stated = usize::try_from(late.stated).unwrap_or(usize::MAX);
        let (signed, unsigned) = late.admissions.split_at(stated.min(late.admissions.len()));
        let (confirmed, unconfirmed) = signed.split_at(signed.len().min(late.confirmed as usize));
        LateAdmissions { confirmed, unconfirmed, unsigned }
    }

    /// Returns whether identifications and phase reports with this scope are now judged as late.
    #[must_use]
    pub fn is_open_to_late_admissions(&self, scope: Scope) -> bool {
        self.proceedings.seals.contains_key(&Stage::Voting)
            && !self.proceedings.seals.contains_key(&Stage::Archive)
            && self.takes_late_admissions()
            && matches!(scope, Scope::Unit(unit) if self.was_closed_without_members(unit))
    }

    fn was_closed_without_members(&self, unit: UnitId) -> bool {
        let exists = self.definition.station(unit.station).is_some_and(|station| station.units.contains(&unit.unit));
        let never_opened = exists && self.definition.has_roll() && !self.has_opened(unit) && !self.is_unused(unit);
        never_opened || self.stations.closures.contains_key(&unit)
    }

    /// Forgets which voter each late admission names, and returns how many there were.
    pub(crate) fn forget_late_voters(&mut self) -> u64 {
        let units: Vec<UnitId> = self.definition.units().filter(|unit| self.late_register(*unit).is_some()).collect();
        units.into_iter().map(|unit| std::mem::take(&mut self.late_register_mut(unit).voters).len() as u64).sum()
    }

    /// Returns the unit that made the admission at `leaf`. Late admissions are only searched for at `station`.
    #[must_use]
    pub fn find_admitting_unit(&self, station: u32, leaf: u64) -> Option<UnitId> {
        if let Some(unit) = self.admitted_at(u32::try_from(leaf).ok()?) {
            return Some(unit);
        }
        let has_leaf = |late: &LateRegister| late.admissions.binary_search_by_key(&leaf, |one| one.leaf).is_ok();
        self.units_of(Scope::Station(station)).into_iter().find(|unit| self.late_register(*unit).is_some_and(has_leaf))
    }

    fn late_register(&self, unit: UnitId) -> Option<&LateRegister> {
        self.details(unit)?.late.as_ref()
    }

    fn late_register_mut(&mut self, unit: UnitId) -> &mut LateRegister {
        self.details_mut(unit).late.get_or_insert_default()
    }

    /// Makes the counters include exactly the unit's first `confirmed` late admissions. Call this when an act changes
    /// that number. They count as if they had arrived after the last official hour.
    pub(super) fn count_late_admissions(&mut self, id: UnitId, confirmed: u32) {
        let before = self.late_admissions(id).confirmed.to_vec();
        if before.len() == confirmed as usize {
            return;
        }
        self.late_register_mut(id).confirmed = confirmed;
        let after = self.late_admissions(id).confirmed.to_vec();
        // The casts are lossless because a unit has no more late admissions than its roll has voters.
        let [twice_before, twice_after] = [&before, &after].map(|all| count_double_votes(all) as u32);
        let once_before = before.len() as u32 - twice_before;
        let once_after = after.len() as u32 - twice_after;
        let replace = |count: u32, old: u32, new: u32| count.saturating_sub(old).saturating_add(new);

        let unit = self.unit_entry(id);
        unit.identified_local = replace(unit.identified_local, once_before, once_after);
        unit.conflicts = replace(unit.conflicts, twice_before, twice_after);
        let row = self.definition.station(id.station).map_or(0, |station| station.constituency as usize);
        if let Some(count) = self.indexes.turnout.get_mut(row).and_then(|row| row.last_mut()) {
            count.local = replace(count.local, once_before, once_after);
        }
        self.indexes.counts.conflicts =
            self.indexes.counts.conflicts.saturating_sub(twice_before.into()) + u64::from(twice_after);
        self.voters
            .collisions
            .retain(|collision| before.binary_search_by_key(&collision.leaf, |one| one.leaf).is_err());
        for (leaf, first_leaf) in after.iter().filter_map(|one| Some((one.leaf, one.first_leaf?))) {
            self.remember_collision(leaf, id, false, first_leaf);
        }
    }
}

/// Runs the checks of a late identification that do not need its confidential body, and returns their flags.
pub(super) fn public_flags(state: &State, public: &Identification, unit: UnitId) -> Result<Vec<Flag>, Denial> {
    if public.online != Connection::Offline {
        return Err(Refusal::UnitNotOpen.into());
    }
    let roll = state.voters.rolls.get(&unit.station).map_or(0, |roll| roll.total as usize);
    if state.late_register(unit).map_or(0, |late| late.admissions.len()) >= roll {
        return Err(Refusal::TooManyActs.into());
    }
    Ok(vec![FlagCode::AfterVotingSeal.with(0)])
}

/// Judges a late identification that has passed [`public_flags`].
pub(super) fn decide(state: &State, secret: &IdentificationSecret, unit: UnitId, mut flags: Vec<Flag>) -> Decision {
    let on_roll = super::identification::on_roll(state, secret).filter(|_| secret.home_station == unit.station);
    let (_, sealed) = on_roll.ok_or(Refusal::NotOnRoll)?;
    let voter = secret.tag.roll_leaf();
    let find_late = |unit| state.late_register(unit)?.voters.get(&voter).copied();
    let first_leaf = sealed.or_else(|| state.units_of(Scope::Station(unit.station)).into_iter().find_map(find_late));
    flags.extend(first_leaf.map(|leaf| FlagCode::PossibleDoubleVote.with(leaf)));
    Ok((flags, keep_admission(unit, Some(voter), first_leaf)))
}

/// Derives the effect of an identification from the flags in its entry, or returns `None` if it is not late.
pub(super) fn stated_effect(unit: UnitId, stated: &[Flag]) -> Option<Effect> {
    let detail = |kind: FlagCode| stated.iter().find(|flag| flag.code == kind.number()).map(|flag| flag.detail);
    detail(FlagCode::AfterVotingSeal).map(|_| keep_admission(unit, None, detail(FlagCode::PossibleDoubleVote)))
}

/// Returns the effect of a late identification. `voter` is `None` if the confidential body is withheld.
fn keep_admission(unit: UnitId, voter: Option<RollLeaf>, first_leaf: Option<u64>) -> Effect {
    Box::new(move |state, leaf| {
        state.voters.admitted_unseen += u64::from(voter.is_none() && first_leaf.is_none());
        let late = state.late_register_mut(unit);
        late.admissions.push(LateAdmission { leaf, first_leaf });
        late.voters.extend(voter.filter(|_| first_leaf.is_none()).map(|voter| (voter, leaf)));
    })
}

/// Judges a late phase report. The unit's status and counters stay as they are, because the secrecy of its
/// scanner's and boxes' counts depends on them. Only a majority's closing report has an effect.
pub(super) fn decide_report(state: &State, record: &Record, id: UnitId, phase: Phase, counters: &Counters) -> Decision {
    if phase == Phase::Resume || (phase == Phase::Open && state.has_opened(id)) {
        return Err(Refusal::PhaseInvalid.into());
    }
    let flags = vec![FlagCode::AfterVotingSeal.with(0)];
    if phase != Phase::Close || state.check_member_majority(record).is_err() {
        return accept(flags, |_, _| {});
    }
    let counted = state.stations.units.get(&id).map_or(0, |unit| unit.identified() + u64::from(unit.conflicts));
    let sealed = counted.saturating_sub(state.late_admissions(id).confirmed.len() as u64);
    let stated = (u64::from(counters.identified_local) + u64::from(counters.identified_remote)).saturating_sub(sealed);
    accept(flags, move |state, _| {
        let late = state.late_register_mut(id);
        late.stated = late.stated.max(stated);
    })
}

/// Checks that an act may confirm the first `admissions` late admissions of the unit in `scope`.
pub(super) fn check_confirmation(state: &State, scope: Scope, admissions: u32) -> Result<(), Denial> {
    let Scope::Unit(unit) = scope else { return Err(Refusal::ScopeInvalid.into()) };
    let late = state.late_admissions(unit);
    require((1..=late.confirmed.len() + late.unconfirmed.len()).contains(&(admissions as usize)), "admissions")
}
