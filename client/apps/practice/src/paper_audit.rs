//! The paper audit: the plan, the dice, the assignment of the person's board, and the automatic boards' counts.

use crate::StepResult;
use crate::cluster::Cluster;
use crate::founding::MINUTE_MS;
use crate::keys::generate;
use crate::people::{OBSERVERS, ORGANISATIONS, OWN_STATION, SCANNER_STATION, UNIVERSITY};
use crate::progress::SavedProgress;
use crate::round::Round;
use crate::station::unit_of;
use std::sync::Arc;
use std::sync::atomic::Ordering;
use tamga_author::author::{RecordBuilder, prove_delegated_key};
use tamga_commission::audit_board::keys::KeyFolder;
use tamga_ledger::kinds::{AuditCount, AuditPlan, AuditSeed, BallotCondition, DelegatedGrant};
use tamga_ledger::record::{Scope, UnitId};
use tamga_ledger::results::Results;
use tamga_ledger::sign::public_key;
use tamga_ledger::state::State;
use tamga_ledger::submission::Submission;
use tamga_ledger::tally::CertainResult;
use tamga_paper_audit::{PendingCount, default_method, pending_counts, status};
use tamga_platform::clock::{Clock as _, SystemClock};
use tamga_platform::disk::OsDisk;
use tamga_platform::entropy::{OsEntropy, random_bytes};

const RISK_LIMIT_PPM: u32 = 50_000;
const DICE: usize = 20;
/// The time between the plan and the dice roll. The clock jumps over it.
const ROLL_AFTER_MS: u64 = 10 * MINUTE_MS;

/// Returns the folder with the keys of the board that a person can play.
pub(crate) fn board_keys(cluster: &Cluster) -> KeyFolder {
    KeyFolder::new(Arc::new(OsDisk), cluster.shell.folder.join("board"), cluster.founded.election, Arc::new(OsEntropy))
}

/// Records the audit's plan and rolls the dice. Does nothing if no outcome is decided, since there is none to confirm.
pub(crate) fn plan_and_roll(cluster: &Cluster, progress: &SavedProgress) -> StepResult {
    let state = cluster.state()?;
    let decided = Results::new(&state).take_certain().into_iter().filter(CertainResult::is_decided);
    let constituencies: Vec<u32> = decided.map(|result| result.constituency).collect();
    if state.paper_audits().is_empty() && !constituencies.is_empty() {
        let roll_ms = SystemClock.now_ms() + ROLL_AFTER_MS;
        let plan = AuditPlan { constituencies, risk_limit_ppm: RISK_LIMIT_PPM, roll_ms };
        let keys = cluster.organisation_keys(&ORGANISATIONS)?;
        let signers: Vec<_> = keys.iter().map(public_key).collect();
        let draft = cluster.builder()?.audit_plan_with(&signers, &plan, default_method(&state))?;
        let draft = draft.with_claim(&state, SystemClock.now_ms())?;
        cluster.publish(&[draft.sign(&keys.iter().collect::<Vec<_>>())?])?;
    }
    roll_dice(cluster, progress)
}

/// Rolls the dice for the latest plan, unless it has them.
pub(crate) fn roll_dice(cluster: &Cluster, progress: &SavedProgress) -> StepResult {
    let state = cluster.state()?;
    let Some(audit) = state.paper_audits().last().filter(|audit| audit.seed.is_none()) else { return Ok(()) };
    progress.advance_clock(audit.plan.roll_ms + MINUTE_MS)?;
    let dice = random_bytes::<DICE>(&OsEntropy).map(|byte| (byte % 10).to_string()).concat();
    cluster.record(Scope::Election, &ORGANISATIONS, &AuditSeed { plan: audit.id, dice })
}

fn required_counts(state: &State) -> Vec<PendingCount> {
    let mut pending = status(state).map(|status| pending_counts(state, &status)).unwrap_or_default();
    pending.retain(|count| !count.is_optional);
    pending
}

/// Returns the unit that the person's board counts, or `None` once a board has counted. It is never one with hidden
/// counts, whose audit code is only on the station's own printout.
pub(crate) fn unit_for_person(state: &State) -> Option<UnitId> {
    if state.paper_audits().last()?.all_counts().next().is_some() {
        return None;
    }
    let pending = required_counts(state);
    let mut units = [SCANNER_STATION, OWN_STATION].into_iter().map(unit_of);
    let needs_own_pile_only =
        |count: &PendingCount| count.piles == [state.definition().shown_constituency(count.unit.station)];
    units.find(|unit| {
        state.has_shown_counts(*unit) && pending.iter().any(|count| count.unit == *unit && needs_own_pile_only(count))
    })
}

/// Builds the records in which an organisation gives its member of a board these rights.
fn delegate(
    cluster: &Cluster,
    builder: &RecordBuilder,
    organisation: &str,
    grant: DelegatedGrant,
) -> StepResult<Vec<Submission>> {
    let key = cluster.keys.load_encrypted(organisation)?;
    let drafts = builder.delegate_keys(&public_key(&key), organisation, &[grant])?;
    Ok(drafts.into_iter().map(|draft| draft.sign(&[&key])).collect::<Result<_, _>>()?)
}

/// Assigns a unit to the members of the person's board.
pub(crate) fn assign_person(round: &Round, state: &State) -> StepResult {
    let cluster = &round.cluster;
    let Some(unit) = unit_for_person(state) else { return Ok(()) };
    let builder = cluster.builder()?;
    let mut records = Vec::new();
    for request in board_keys(cluster).requests()? {
        if !state.may_count(&request.key.id(), unit) {
            records.extend(delegate(cluster, &builder, &request.organisation, request.grant(state, &[unit])?)?);
        }
    }
    cluster.publish(&records)?;
    round.board_assignments.fetch_add(1, Ordering::Relaxed);
    Ok(())
}

/// Has a new board count every unit that is waiting, and returns whether none was. A new board is needed each time,
/// because a second count must not be made by those who made the first.
pub(crate) fn count_pending(round: &Round, state: &State) -> StepResult<bool> {
    let cluster = &round.cluster;
    let pending = required_counts(state);
    if pending.is_empty() {
        return Ok(true);
    }
    let builder = cluster.builder()?;
    let members = [generate(), generate()];
    let mut records = Vec::new();
    for (organisation, key) in [UNIVERSITY, OBSERVERS].into_iter().zip(&members) {
        let possession = prove_delegated_key(&cluster.founded.election, organisation, key)?;
        let grant =
            DelegatedGrant::for_audit_board(public_key(key), possession, pending.iter().map(|count| count.unit));
        records.extend(delegate(cluster, &builder, organisation, grant)?);
    }
    cluster.publish(&records)?;
    let board = members.each_ref().map(public_key);
    let mut counts = Vec::new();
    for task in &pending {
        let station = round.station(task.unit.station).ok_or("the audit drew an unknown station")?;
        let audit = state.paper_audit(&task.plan).ok_or("the audit has no plan")?;
        let shown = audit.frozen.units.get(&task.unit).map_or(0, |frozen| frozen.shown);
        let hidden = task.piles.iter().copied().filter(|pile| *pile != shown);
        let count = AuditCount {
            plan: task.plan,
            condition: BallotCondition::Intact.code(),
            counts: if task.piles.contains(&shown) { station.own_counts() } else { Vec::new() },
            mismatches: hidden.filter(|pile| station.has_miscounted(*pile)).collect(),
            line: station.majority_base().unwrap_or(0).into(),
        };
        counts
            .push(builder.audit_pile_count(&board, task.unit, audit, &count, &task.piles)?.sign(&members.each_ref())?);
    }
    cluster.publish(&counts).map(|()| false)
}
