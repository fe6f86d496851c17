//! Phase reports, which a unit's members send from the zero report to the final report, and the closure of a unit by
//! the commission when its members do not close it.
//!
//! Members take longer to sign a report than the unit takes to admit a voter, so their figures may lag behind the
//! ledger. Until the polls close, only impossible figures are flagged.

use super::denial::{Denial, require};
use super::keys::unit_of;
use super::seals::Stage;
use super::versions::Guard;
use super::{Context, Decision, accept, late_admissions};
use crate::balance;
use crate::balance::{BalanceCheck, Moment};
use crate::code::Code;
use crate::ids::{Digest, KeyId, Maybe};
use crate::record::UnitId;
use crate::state::{State, UnitState, UnitStatus};
use crate::verdict::{Flag, FlagCode, Refusal};
use minicbor::{Decode, Encode};

tamga_proof::numbered! {
    /// An event of the voting day that a unit reports, such as opening or closing.
    #[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, serde::Serialize)]
    #[serde(rename_all = "kebab-case")]
    pub enum Phase: u8 {
        /// The unit opens for voting and reports that its counters are zero.
        Open = 1,
        /// Voting pauses.
        Suspend = 2,
        /// Voting resumes.
        Resume = 3,
        /// The connection is lost; identifications will be reported later.
        OfflineStart = 4,
        /// The unit's connection has been restored.
        OfflineEnd = 5,
        /// An interim report of the unit's voter and ballot counters.
        Balance = 6,
        /// Voting at the unit has ended. This is the unit's final report.
        Close = 7,
        /// The mobile box leaves the station. The report lists the physical seals on the box.
        BoxOut = 8,
        /// The mobile box has returned to the station. The report lists its physical seals.
        BoxIn = 9,
        /// A device, scanner or box is replaced. `equipment` lists the old serial number and then the new one.
        Replace = 10,
    }
}

/// A unit's report of a phase of voting, such as opening or closing. Scope: the unit; signed by the member quorum.
#[derive(Debug, Clone, PartialEq, Eq, Encode, Decode)]
#[cbor(array)]
pub struct StationPhase {
    /// The phase that the unit enters.
    #[n(0)]
    pub phase: Code<Phase>,
    /// The number of voters on the station's copy of the voter list.
    #[n(1)]
    pub list_total: u32,
    /// The voter and ballot counters.
    #[n(2)]
    pub counters: Counters,
    /// The serial numbers of the physical seals that were applied or found intact.
    #[n(3)]
    pub seals: Vec<String>,
    /// Serial numbers of devices in use.
    #[n(4)]
    pub equipment: Vec<String>,
    /// The members present, by key, with their roles (1 chair, 2 secretary, 3 member).
    #[n(5)]
    pub roles: Vec<MemberRole>,
    /// Size of the latest checkpoint that the station has seen, or 0 if it has seen none.
    #[n(6)]
    pub checkpoint_size_seen: u64,
    /// The salted digest of the machine protocol's body ([`crate::kinds::Protocol::closing_digest`]). It is given in
    /// the unit's final report.
    #[n(7)]
    pub protocol_digest: Maybe<Digest>,
}

body!(StationPhase, StationPhase);

/// A unit's counters. They must be zero when it opens and must reconcile when it closes.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Encode, Decode, serde::Serialize, serde::Deserialize)]
#[cbor(array)]
pub struct Counters {
    /// The number of identified voters who belong to the station's own constituency.
    #[n(0)]
    pub identified_local: u32,
    /// The number of identified voters who belong to another constituency.
    #[n(1)]
    pub identified_remote: u32,
    /// The number of identification slips that the station kept.
    #[n(2)]
    pub slips: u32,
    /// The number of voters' signatures on the paper voter list.
    #[n(3)]
    pub signatures: u32,
    /// Ballots printed for the station's own constituency.
    #[n(4)]
    pub printed_own: u32,
    /// Ballots printed for other constituencies.
    #[n(5)]
    pub printed_other: u32,
    /// The number of printed ballots that were spoiled and replaced.
    #[n(6)]
    pub spoiled: u32,
    /// Ballots accepted by the scanner.
    #[n(7)]
    pub scanned: u32,
}

/// The names of member roles 1, 2 and 3.
pub const MEMBER_ROLES: [&str; 3] = ["chair", "secretary", "member"];

tamga_proof::numbered! {
    /// The role of a member of a precinct commission.
    #[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash)]
    pub enum CommissionRole: u8 {
        /// The chair.
        Chair = 1,
        /// The secretary.
        Secretary = 2,
        /// An ordinary member.
        Member = 3,
    }
}

/// A member of the precinct commission who is on duty, and their role.
#[derive(Debug, Clone, PartialEq, Eq, Encode, Decode)]
#[cbor(array)]
pub struct MemberRole {
    /// The member's key.
    #[n(0)]
    pub key: KeyId,
    /// The member's role.
    #[n(1)]
    pub role: Code<CommissionRole>,
}

/// A record that closes a unit whose members have not sent a final report. Scope: the unit; signed by the commission
/// or, since rules version 4, by a quorum of organisations if the commission has missed its deadline.
///
/// Without this kind of record, a single unit that lost its connection would block the Voting seal for the whole
/// country.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Encode, Decode)]
#[cbor(array)]
pub struct UnitClosure {
    /// Why the unit is closed.
    #[n(0)]
    pub reason: Code<ClosureReason>,
}

body!(UnitClosure, UnitClosure);

tamga_proof::numbered! {
    /// Why the commission closes a unit.
    #[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, serde::Serialize)]
    #[serde(rename_all = "kebab-case")]
    pub enum ClosureReason: u8 {
        /// The unit has no connection.
        Connection = 1,
        /// The unit's equipment failed or is lost.
        Equipment = 2,
        /// The unit's members cannot sign, because too few are present or their keys are lost.
        Members = 3,
        /// People at the station were in danger.
        Danger = 4,
        /// A commission or a court ordered the unit to end voting.
        Decision = 5,
        /// The unit was closed for some other reason.
        Other = 6,
    }
}

/// A marker for a unit that the commission has closed. The judging state keeps the marker until voting resumes at the
/// unit.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Encode, Decode)]
#[cbor(array)]
pub struct ClosedByCommission {
    /// The leaf index of the record that closed the unit.
    #[n(0)]
    pub leaf: u64,
    /// Why the unit was closed.
    #[n(1)]
    pub reason: Code<ClosureReason>,
}

/// Maximum number of physical seals, and of pieces of equipment, in one phase report.
const NAMED_MAX: usize = 64;

pub(super) fn decide(state: &State, body: &StationPhase, &Context { record, time_ms, .. }: &Context<'_>) -> Decision {
    state.check_member_quorum(record)?;
    let unit_id = unit_of(record)?;
    let phase = body.phase.known().ok_or(Denial::field("phase"))?;
    let known_roles =
        body.roles.iter().all(|role| role.role.known().is_some() && state.signers.keys.contains_key(&role.key));
    require(known_roles, "roles")?;
    require(body.seals.len() <= NAMED_MAX, "seals")?;
    require(body.equipment.len() <= NAMED_MAX, "equipment")?;
    require(phase != Phase::Replace || replaced_serials(body).is_some(), "equipment")?;
    if state.is_open_to_late_admissions(record.scope) {
        return late_admissions::decide_report(state, record, unit_id, phase, &body.counters);
    }
    let default = UnitState::default();
    let unit = state.stations.units.get(&unit_id).unwrap_or(&default);
    let reopens = phase == Phase::Resume && may_reopen(state, unit_id, unit, time_ms);
    let next = if reopens { Some((UnitStatus::Open, false)) } else { next_status(unit, phase) };
    let (status, offline) = next.ok_or(Refusal::PhaseInvalid)?;
    if phase == Phase::Open && state.has_rules_2() && !state.proceedings.seals.contains_key(&Stage::Roll) {
        return Err(Refusal::RollNotSealed.into());
    }
    // Later voters must not be able to see the unit's counts (since rules version 4). There are none after closing
    // time, when an offline station's reports may arrive behind its printed protocol (since version 5).
    let is_late_report =
        || state.enforces(Guard::LateOpenings) && !reopens && !state.before_closing_hour(unit_id, time_ms);
    if matches!(phase, Phase::Open | Phase::Resume) && state.has_shown_counts(unit_id) && !is_late_report() {
        return Err(Refusal::PhaseInvalid.into());
    }
    let mut flags = phase_flags(body, phase, unit, state.has_working_scanner(unit_id));
    if phase == Phase::Open && !is_list_total(state, unit_id.station, body.list_total) {
        flags.push(Flag::new(FlagCode::ListTotalDiffers));
    }
    let outside_hours = match phase {
        Phase::Open => !state.within_hours(unit_id, time_ms),
        Phase::Close => state.closes_early(unit_id, time_ms),
        _ => false,
    };
    if outside_hours {
        flags.push(Flag::new(FlagCode::OutsideHours));
    }
    if reopens {
        flags.push(Flag::new(FlagCode::Reopened));
    }
    let named = match phase {
        Phase::Open => body.equipment.iter(),
        // Check only the new piece, since the old one may already have been taken away.
        Phase::Replace => body.equipment[1..].iter(),
        _ => [].iter(),
    };
    let elsewhere = state.not_deployed(unit_id, named);
    if elsewhere > 0 {
        flags.push(Flag::with(FlagCode::EquipmentNotDeployed, elsewhere));
    }
    let effect = PhaseEffect {
        unit: unit_id,
        phase,
        status,
        offline,
        counters: body.counters,
        closing_digest: body.protocol_digest.0,
        seals: seals_digest(&body.seals),
        equipment: body.equipment.iter().map(|serial| serial_digest(serial)).collect(),
    };
    accept(flags, move |state, _| effect.apply(state))
}

/// Returns whether the voter count that a unit reports matches its station's roll. The count may include or exclude the
/// voters added after the Roll seal, because those voters can be on either the printed list or the additional list.
fn is_list_total(state: &State, station: u32, reported: u32) -> bool {
    let (total, additional) = state.voters.rolls.get(&station).map_or((0, 0), |roll| (roll.total, roll.additional));
    reported == total || reported == total - additional
}

/// Returns whether a unit that was closed by mistake may reopen (since rules version 2). It may reopen until its
/// closing time, but not after any counts have been published, because people who have yet to vote could then see the
/// counts.
fn may_reopen(state: &State, id: UnitId, unit: &UnitState, time_ms: u64) -> bool {
    let counts_known = unit.own_opening.is_some()
        || unit.protocols.iter().flatten().any(|protocol| !protocol.counts.is_empty())
        || !state.totals.remote_openings.is_empty();
    state.has_rules_2()
        && unit.status == UnitStatus::Closed
        && !counts_known
        && state.before_closing_hour(id, state.highest_time_ms(time_ms))
}

fn phase_flags(body: &StationPhase, phase: Phase, unit: &UnitState, has_working_scanner: bool) -> Vec<Flag> {
    let mut flags = Vec::new();
    let seals = seals_digest(&body.seals);
    match phase {
        Phase::Open if body.counters != Counters::default() => flags.push(Flag::new(FlagCode::CountersNotZero)),
        Phase::Balance | Phase::Close => {
            let moment = if phase == Phase::Close { Moment::Close } else { Moment::Running };
            let mut terms = balance::discrepancies(&body.counters, unit, moment);
            // Without a working scanner, the batches are only a lower bound on the ballots.
            terms.retain(|one| has_working_scanner || one.term != BalanceCheck::Scanned || one.reported < one.due);
            for code in terms.iter().map(|one| one.term.flag()).collect::<std::collections::BTreeSet<_>>() {
                let detail = if code == FlagCode::CountersDiffer { unit.identified() } else { 0 };
                flags.push(Flag::with(code, detail));
            }
            if phase == Phase::Close && unit.box_seals.is_some() {
                flags.push(Flag::new(FlagCode::BoxNotBack));
            }
        }
        Phase::Resume if unit.pause_seals.is_some_and(|before| before != seals) => {
            flags.push(Flag::new(FlagCode::SealsDiffer));
        }
        Phase::BoxIn if unit.box_seals.is_some_and(|before| before != seals) => {
            flags.push(Flag::new(FlagCode::SealsDiffer));
        }
        Phase::Replace => {
            let known = replaced_serials(body).is_some_and(|(old, _)| unit.equipment.contains(&serial_digest(old)));
            if !known {
                flags.push(Flag::new(FlagCode::EquipmentUnknown));
            }
        }
        _ => {}
    }
    flags
}

/// Returns the serial numbers of the old and the new equipment in a report of a replacement.
fn replaced_serials(body: &StationPhase) -> Option<(&str, &str)> {
    match body.equipment.as_slice() {
        [old, new] if old != new => Some((old, new)),
        _ => None,
    }
}

/// Hashes a list of physical seal numbers, ignoring their order, for storage in the ledger state.
pub(super) fn seals_digest(seals: &[String]) -> Digest {
    let mut sorted: Vec<&str> = seals.iter().map(String::as_str).collect();
    sorted.sort_unstable();
    let mut hasher = blake3::Hasher::new_derive_key("tamga 2025 seals v1");
    for seal in sorted {
        hasher.update(&(seal.len() as u64).to_be_bytes()).update(seal.as_bytes());
    }
    Digest(*hasher.finalize().as_bytes())
}

/// Hashes a serial number of any length, so that the ledger state can store it at a fixed size.
pub(super) fn serial_digest(serial: &str) -> Digest {
    Digest(*blake3::Hasher::new_derive_key("tamga 2025 serial v1").update(serial.as_bytes()).finalize().as_bytes())
}

fn next_status(unit: &UnitState, phase: Phase) -> Option<(UnitStatus, bool)> {
    use UnitStatus::{Closed, NotOpened, Open, Suspended};
    let out = unit.box_seals.is_some();
    Some(match (unit.status, phase) {
        (NotOpened, Phase::Open) | (Suspended, Phase::Resume) => (Open, unit.offline),
        (Open, Phase::Suspend) => (Suspended, unit.offline),
        (Open, Phase::OfflineStart) if !unit.offline => (Open, true),
        (Open, Phase::OfflineEnd) if unit.offline => (Open, false),
        (Open, Phase::BoxOut) if !out => (Open, unit.offline),
        (status @ (Open | Suspended), Phase::BoxIn) if out => (status, unit.offline),
        (status @ (Open | Suspended), Phase::Balance | Phase::Replace) => (status, unit.offline),
        (Open | Suspended, Phase::Close) => (Closed, false),
        _ => return None,
    })
}

pub(super) fn decide_closure(
    state: &State,
    body: &UnitClosure,
    &Context { record, time_ms, .. }: &Context<'_>,
) -> Decision {
    let without_commission = state.check_stage_signers(record, Stage::Voting, time_ms)?;
    let reason = body.reason.known().ok_or(Denial::field("reason"))?.code();
    let id = unit_of(record)?;
    let unit =
        state.stations.units.get(&id).filter(|unit| can_be_closed(state, id, unit)).ok_or(Refusal::PhaseInvalid)?;
    let mut flags = vec![Flag::with(FlagCode::ClosedByCommission, u64::from(reason.number()))];
    flags.extend(without_commission);
    if state.closes_early(id, time_ms) {
        flags.push(Flag::new(FlagCode::OutsideHours));
    }
    if unit.box_seals.is_some() {
        flags.push(Flag::new(FlagCode::BoxNotBack));
    }
    accept(flags, move |state, leaf| {
        let unit = state.unit_entry(id);
        (unit.status, unit.offline) = (UnitStatus::Closed, false);
        state.stations.closures.insert(id, ClosedByCommission { leaf, reason });
    })
}

/// Returns whether a unit can be closed without its members' signatures. Under rules version 4 and later, this also
/// holds for a unit that has already closed but withholds its last ballot batch. Such a unit would otherwise block the
/// Voting seal.
fn can_be_closed(state: &State, id: UnitId, unit: &UnitState) -> bool {
    match unit.status {
        UnitStatus::NotOpened => false,
        UnitStatus::Open | UnitStatus::Suspended => true,
        UnitStatus::Closed => {
            state.has_rules_4() && !unit.batches_complete && !state.stations.closures.contains_key(&id)
        }
    }
}

/// Maximum number of pieces of equipment that the ledger state tracks for one unit.
const EQUIPMENT_MAX: usize = 64;

/// The state change that an accepted phase report makes.
#[derive(Debug)]
pub(crate) struct PhaseEffect {
    pub(crate) unit: UnitId,
    pub(crate) phase: Phase,
    pub(crate) status: UnitStatus,
    pub(crate) offline: bool,
    pub(crate) counters: Counters,
    pub(crate) closing_digest: Option<Digest>,
    /// The digest of the numbers on the physical seals, as listed in the phase report.
    pub(crate) seals: Digest,
    /// The digests of the equipment serial numbers in the phase report, in order.
    pub(crate) equipment: Vec<Digest>,
}

impl PhaseEffect {
    fn apply(self, state: &mut State) {
        if self.phase == Phase::Resume {
            state.stations.closures.remove(&self.unit);
        }
        if self.phase == Phase::Open && state.is_unused(self.unit) {
            state.details_mut(self.unit).is_unused = false;
        }
        let has_working_scanner = state.has_working_scanner(self.unit);
        let unit = state.unit_entry(self.unit);
        if self.phase == Phase::Resume && unit.status == UnitStatus::Closed {
            // The unit is reopening, so more voters and ballot batches will follow.
            unit.batches_complete = false;
            (unit.closing, unit.closing_digest) = (None, None);
        }
        // A unit without a working scanner owes no batch.
        unit.batches_complete |= !has_working_scanner;
        unit.status = self.status;
        unit.offline = self.offline;
        match self.phase {
            Phase::Open => unit.equipment = self.equipment.into_iter().collect(),
            Phase::Suspend => unit.pause_seals = Some(self.seals),
            Phase::Resume => unit.pause_seals = None,
            Phase::BoxOut => unit.box_seals = Some(self.seals),
            Phase::BoxIn => unit.box_seals = None,
            Phase::Balance => unit.reported = Some(self.counters),
            Phase::Close => {
                unit.reported = Some(self.counters);
                unit.closing = Some(self.counters);
                unit.closing_digest = self.closing_digest;
            }
            Phase::Replace => {
                let mut named = self.equipment.into_iter();
                if let (Some(old), Some(new)) = (named.next(), named.next()) {
                    let _was_known = unit.equipment.remove(&old);
                    if unit.equipment.len() < EQUIPMENT_MAX {
                        unit.equipment.insert(new);
                    }
                }
            }
            Phase::OfflineStart | Phase::OfflineEnd => {}
        }
    }
}
