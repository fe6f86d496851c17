//! Invariant 4: once the dishonest party stops, one fixed procedure reaches the lawful outcome.

use crate::invariants::{Symptom, Watch, describe, find_contradiction, true_papers};
use crate::scenario::Party;
use crate::story::{Decision, Move};
use crate::world::{Author, World};
use tamga_ledger::record::{Scope, UnitId};
use tamga_ledger::state::BlockReason;
use tamga_ledger::tally::{CertainResult, Outcome, Reason, certain_results};

/// Carries out the procedure, and checks its result. The other invariants are watched on the way.
pub(crate) fn apply_remedy(world: &mut World<'_>, watch: &mut Watch) {
    world.play(&Move::WaitDays(1));
    world.end_voting();
    for unit in world.scenario.units() {
        restore_unit(world, unit);
        watch.check(world);
    }
    // The second attempt repairs a release that had a bad share.
    world.release(0, true);
    world.release(0, true);
    for result in certain_results(world.state()).iter().filter(|result| result.outcome == Outcome::Tied) {
        world.decide_lawfully(Decision::Lot { constituency: result.constituency, order: [1, 2, 3] }, 0, true);
    }
    watch.check(world);

    for result in certain_results(world.state()) {
        let is_lawful =
            result.is_decided() && find_contradiction(world, &result, &true_papers(world, &result)).is_none();
        if is_lawful {
            world.coverage.count("remedy", "reached the lawful outcome");
        } else if is_withheld_for_secrecy(world, &result) {
            world.coverage.count("remedy", "undecided to keep hidden cells secret");
        } else {
            let reasons: Vec<&str> = result.bound.causes.iter().map(|cause| cause.reason.slug()).collect();
            world.violate(
                Symptom::NoRemedy,
                format!("the procedure ends at {}, because of {reasons:?}", describe(&result)),
            );
        }
    }
}

/// Brings a unit to a true, confirmed and proven protocol. The station files it if it can, because organisations that
/// transcribe a cell learn its counts.
fn restore_unit(world: &mut World<'_>, unit: UnitId) {
    let is_station_honest = world.scenario.party != Party::Station(unit.station);
    for by_station in [is_station_honest, false] {
        let state = world.state();
        let is_usable = world.units[&unit].has_true_protocol()
            && state.block_reason(unit) != Some(BlockReason::HardRelation)
            && !state.awaits_recount(unit, &state.legal());
        let is_transcribed = world.units[&unit].filed.is_some_and(|filed| filed.author == Author::Transcribers);
        let needs_transcribers = !by_station && !is_transcribed && !state.unproven_cells(unit).is_empty();
        let is_forged = world.units[&unit].filed.is_some_and(|filed| filed.author == Author::Impostor);
        if !is_usable || needs_transcribers || is_forged {
            world.decide_lawfully(Decision::Recount(Scope::Unit(unit)), 0, true);
            if !(by_station && world.file_by_members(unit, &[])) {
                world.transcribe(unit);
            }
        }
        if is_station_honest || world.units[&unit].filed.is_some_and(|filed| filed.author == Author::Transcribers) {
            world.prove_honestly(unit);
        }
    }
    if world.state().rules() >= 5 { world.confirm(unit) } else { world.raise_capacity(unit) }
}

/// Returns whether the result is only open because of hidden cells that no further release may reveal.
fn is_withheld_for_secrecy(world: &World<'_>, result: &CertainResult) -> bool {
    use Reason::{AnnulledInTotal, NotReleasable, NotReleased, ReplacedInTotal};
    let state = world.state();
    let legal = state.legal();
    let next = state.next_release_set(result.constituency, &legal).ok();
    let causes = &result.bound.causes;
    !result.is_decided()
        && !causes.is_empty()
        && causes
            .iter()
            .all(|cause| matches!(cause.reason, NotReleasable | NotReleased | AnnulledInTotal | ReplacedInTotal))
        && next.is_none_or(|set| state.is_narrowed_by_annulments(&set, &legal))
}
