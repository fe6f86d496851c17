//! Computes a [`View`] from the judging state. This runs in the node's apply stage for every pending checkpoint, and
//! no record is judged meanwhile. So only the stations that have changed are computed again, and each view shares the
//! others with the previous one, which also keeps unpublished views small.

use std::collections::BTreeMap;
use std::panic::{AssertUnwindSafe, catch_unwind};
use std::sync::Arc;

use parking_lot::Mutex;
use tamga_ledger::documents::DocumentFilter;
use tamga_ledger::kinds::{Basis, CountersignFinding, HolderClass, Stage};
use tamga_ledger::record::UnitId;
use tamga_ledger::results::ResultsTracker;
use tamga_ledger::state::{Changes, HourCount, ProtocolInForce, State, UnitState, UnitStatus};
use tamga_ledger::summary::{paper_code, paper_qr};
use tamga_ledger::tally::CertainResult;
use tamga_ledger::tree::TreeSize;
use tamga_platform::panic_text;

use super::assessed::AssessedResults;
use super::changed_rows::{share, update_rows};
use super::decisions::decisions;
use super::equipment::Pieces;
use super::supplement::EarlierSupplement;
use super::{ConstituencyTurnout, CountersignedView, Decisions, ProtocolView, Supplement, Turnout, UnitView, View};

/// How long to wait, in ledger time, before computing figures again after a failure.
const TRY_AGAIN_MS: u64 = 60_000;

/// Computes the public figures (a `View`) at successive ledger sizes, reusing unchanged parts.
#[derive(Debug, Default)]
pub struct Views {
    last: Mutex<ViewCache>,
}

#[derive(Debug, Default)]
struct ViewCache {
    pieces: Pieces,
    results: ResultsTracker,
    /// The last view whose figures were computed successfully.
    whole: Option<Arc<View>>,
    /// The ledger time at which to retry after a failure to compute the figures, in Unix milliseconds.
    rests_until_ms: u64,
}

impl Views {
    /// Computes the view for `state`.
    pub fn compute(&self, state: &State) -> Arc<View> {
        self.compute_with(state, ViewCache::figures)
    }

    /// Computes a view. If the computation panics, the previous figures are reused.
    ///
    /// Every node runs this while applying the same records, so an uncaught panic would stop all nodes at once. Stale
    /// figures are better than a halted election.
    fn compute_with(&self, state: &State, figures: impl FnOnce(&mut ViewCache, &State) -> View) -> Arc<View> {
        let mut last = self.last.lock();
        if state.time_ms() >= last.rests_until_ms {
            match catch_unwind(AssertUnwindSafe(|| figures(&mut last, state))) {
                Ok(view) => {
                    let view = Arc::new(view);
                    last.whole = Some(Arc::clone(&view));
                    return view;
                }
                Err(panic) => {
                    let size = state.head().size;
                    let what = panic_text(panic.as_ref());
                    tracing::error!(%size, what, "public figures cannot be computed, readers see earlier ones; please report this");
                    metrics::counter!("tamga_figures_failures_total").increment(1);
                    // Discard the caches, which the panic may have left half updated.
                    let whole = last.whole.take();
                    let rests_until_ms = state.time_ms().saturating_add(TRY_AGAIN_MS);
                    *last = ViewCache { whole, rests_until_ms, ..ViewCache::default() };
                }
            }
        }
        let Some(before) = last.whole.as_deref().cloned() else {
            return Arc::new(View { figures_of: Some(TreeSize::ZERO), ..view_without_figures(state) });
        };
        let View { head, turnout, results, decisions, equipment, units, supplement, .. } = before;
        let figures_of = Some(head.size);
        Arc::new(View {
            turnout,
            results,
            decisions,
            equipment,
            units,
            figures_of,
            supplement,
            ..view_without_figures(state)
        })
    }
}

/// Builds a view without computed figures such as turnout and results. Only the fields that are copied directly from
/// the state are set.
fn view_without_figures(state: &State) -> View {
    View {
        head: state.head(),
        time_ms: state.time_ms(),
        turnout: Turnout::default(),
        results: Arc::default(),
        decisions: Arc::default(),
        equipment: Arc::default(),
        units: Vec::new(),
        counts: state.counts().clone(),
        keys: state.key_count() as u64,
        voting_sealed: state.seal(Stage::Voting).is_some(),
        roll_due_ms: roll_due_ms(state),
        figures_of: None,
        supplement: Arc::default(),
    }
}

impl ViewCache {
    fn figures(&mut self, state: &State) -> View {
        let equipment = self.pieces.follow(state);
        let (mut results, changes) = self.results.update(state);
        let before = self.whole.as_deref();
        let units = update_units(state, &changes, &self.pieces, before.map_or(&[], |view| &view.units));
        let tally = share(std::mem::take(&mut results.tally), before.map(|view| &view.results));
        let is_parallel = state.definition().is_parallel();
        let decisions = if is_parallel { Decisions::default() } else { decisions(state, &results.legal) };
        let decisions = share(decisions, before.map(|view| &view.decisions));
        let results = AssessedResults::from(results);
        let is_published = state.definition().is_protocols_only();
        let turnout = if is_published { turnout_from_protocols(&results.certain) } else { turnout(state) };
        let previous = before.map(|view| Arc::clone(&view.supplement)).unwrap_or_default();
        let earlier = EarlierSupplement { supplement: &previous, time_ms: before.map_or(0, |view| view.time_ms) };
        let supplement = Supplement::compute(state, &changes, &tally, results, earlier);
        let supplement = Arc::new(Supplement { links: state.links(), ..supplement });
        View { turnout, results: tally, decisions, equipment, units, supplement, ..view_without_figures(state) }
    }
}

fn update_units(state: &State, changes: &Changes, pieces: &Pieces, previous: &[Arc<UnitView>]) -> Vec<Arc<UnitView>> {
    let unknown = UnitState::default();
    let describe = |id: UnitId| {
        let last = previous.binary_search_by_key(&id, |view| view.unit).ok().and_then(|place| previous.get(place));
        [share(unit_view(state, id, state.unit(id).unwrap_or(&unknown), pieces, last.map(|last| &**last)), last)]
    };
    update_rows(state, changes, previous, |view| view.unit.station, describe)
}

/// Returns the deadline for the Roll seal, which is the time at which the first polling station opens. Returns `None`
/// if the seal is already recorded or the rules set no such deadline.
fn roll_due_ms(state: &State) -> Option<u64> {
    let has_deadline =
        state.election().is_some_and(|election| election.rules_version >= 2 && !election.is_unofficial());
    // Any part of the definition may still say that there is no roll.
    let has_roll = state.definition().has_roll() && state.is_defined();
    let due = has_deadline && has_roll && state.seal(Stage::Roll).is_none();
    due.then(|| state.definition().stations().values().map(|station| station.opens_ms).min())?
}

fn roll_of(state: &State, station: u32) -> u64 {
    state.roll(station).map_or(0, |roll| u64::from(roll.total()))
}

fn unit_view(state: &State, id: UnitId, unit: &UnitState, pieces: &Pieces, last: Option<&UnitView>) -> UnitView {
    let is_published = state.definition().is_protocols_only();
    let hand = unit.protocol(Basis::Hand).filter(|protocol| !protocol.blocked);
    let stated = hand.and_then(|protocol| state.definition().stated_electorate(&protocol.lines));
    let has_protocol = unit.protocol(Basis::Hand).or(unit.protocol(Basis::Machine)).is_some();
    UnitView {
        unit: id,
        constituency: state.definition().station(id.station).map_or(0, |station| station.constituency),
        status: if is_published && has_protocol { UnitStatus::Closed } else { unit.status },
        offline: unit.offline,
        roll: if is_published {
            stated.unwrap_or_else(|| state.definition().electorate(id.station))
        } else {
            roll_of(state, id.station)
        },
        identified_local: unit.identified_local,
        identified_remote: unit.identified_remote,
        refused: unit.refused,
        conflicts: unit.conflicts,
        batches: unit.last_batch,
        batches_complete: unit.batches_complete,
        papers: unit.papers(),
        without_ballot: u32::try_from(unit.voided.len()).unwrap_or(u32::MAX),
        voided: unit.voided.keys().copied().collect(),
        box_out: unit.box_seals.is_some(),
        reported: unit.reported,
        discrepancies: unit.reported_discrepancies(),
        explained: state.explained_by_collisions(id),
        collisions: state.collisions_of(id).copied().collect(),
        closing: unit.closing,
        machine: unit
            .protocol(Basis::Machine)
            .map(|protocol| protocol_view(state, id, protocol, last.and_then(|last| last.machine.as_ref()))),
        hand: unit
            .protocol(Basis::Hand)
            // The copy that stands in for a protocol in a parallel count has no members' signatures and no code.
            .filter(|_| !state.definition().is_parallel())
            .map(|protocol| protocol_view(state, id, protocol, last.and_then(|last| last.hand.as_ref()))),
        own_opened: unit.own_opening.is_some(),
        countersigned: count_countersignatures(state, unit),
        equipment: pieces.for_unit(state, id, unit),
    }
}

fn count_countersignatures(state: &State, unit: &UnitState) -> CountersignedView {
    let mut view = CountersignedView::default();
    for one in &unit.countersigned {
        // A station files its own scan as a member's assent, which is no independent confirmation.
        let is_own_assent = one.class == HolderClass::Member && one.finding == CountersignFinding::Assent;
        if is_own_assent && !state.select_documents(DocumentFilter::Leaf(one.leaf)).is_empty() {
            continue;
        }
        *match one.finding {
            CountersignFinding::Assent => &mut view.assents,
            CountersignFinding::Copy if !one.compared => &mut view.copies_uncompared,
            CountersignFinding::Copy if one.differing == 0 => &mut view.copies_same,
            CountersignFinding::Copy => &mut view.copies_differing,
            CountersignFinding::CopyRefused => &mut view.copies_refused,
            CountersignFinding::NotPosted => &mut view.not_posted,
        } += 1;
    }
    view
}

/// Builds the public view of a protocol. If `before` describes the same protocol, it is reused and only `blocked` is
/// updated. That field can change when the Voting seal or a legal act changes the unit's capacity.
fn protocol_view(
    state: &State,
    unit: UnitId,
    protocol: &ProtocolInForce,
    before: Option<&ProtocolView>,
) -> ProtocolView {
    if let Some(before) = before.filter(|before| before.leaf == protocol.leaf) {
        return ProtocolView { blocked: protocol.blocked, ..before.clone() };
    }
    let many = |count: usize| u32::try_from(count).unwrap_or(u32::MAX);
    ProtocolView {
        basis: protocol.basis,
        code: paper_code(&protocol.id),
        qr: paper_qr(&state.election_id(), unit, &protocol.id),
        explanation: protocol.explanation,
        signers: many(protocol.signers.len()),
        dissenting: many(protocol.dissenting.len()),
        absent: protocol.absent,
        members: protocol.members,
        leaf: protocol.leaf,
        id: protocol.id.to_string(),
        blocked: protocol.blocked,
        lines: protocol.lines.clone(),
        counts: protocol.counts.clone(),
    }
}

fn turnout(state: &State) -> Turnout {
    let hours = state.election().map_or(&[][..], |election| &election.official_hours);
    let mut rolls: BTreeMap<u32, u64> = BTreeMap::new();
    for station in state.definition().stations().values() {
        *rolls.entry(station.constituency).or_default() += roll_of(state, station.number);
    }
    let rows = state.turnout().iter().zip(0..);
    let constituencies: Vec<ConstituencyTurnout> = rows
        .map(|(counts, constituency)| ConstituencyTurnout {
            constituency,
            roll: rolls.get(&constituency).copied().unwrap_or(0),
            hours: counts.clone(),
        })
        .collect();
    let mut nation = vec![HourCount::default(); hours.len() + 1];
    for row in &constituencies {
        for (sum, count) in nation.iter_mut().zip(&row.hours) {
            sum.local += count.local;
            sum.remote += count.remote;
        }
    }
    Turnout { roll: state.counts().roll, hours: hours.iter().map(Into::into).collect(), nation, constituencies }
}

/// Returns the turnout of a ledger of protocols. It has no hours, so its one interval holds all voters.
fn turnout_from_protocols(certain: &[CertainResult]) -> Turnout {
    let interval = |voters: u64| vec![HourCount { local: u32::try_from(voters).unwrap_or(u32::MAX), remote: 0 }];
    let row = |result: &CertainResult| ConstituencyTurnout {
        constituency: result.constituency,
        roll: result.turnout.roll,
        hours: interval(result.turnout.voters),
    };
    Turnout {
        roll: certain.iter().map(|result| result.turnout.roll).fold(0, u64::saturating_add),
        hours: Vec::new(),
        nation: interval(certain.iter().map(|result| result.turnout.voters).fold(0, u64::saturating_add)),
        constituencies: certain.iter().map(row).collect(),
    }
}

#[cfg(test)]
mod tests {
    use tamga_ledger::tally::{ContestFigures, Coverage, ElectionFigures};

    use super::*;

    #[test]
    fn failed_computation_keeps_the_previous_figures_and_marks_them_as_stale() {
        let views = Views::default();
        let state = State::empty();
        let first = views.compute_with(&state, |_, _| panic!("an entry that nobody foresaw"));
        assert_eq!((first.figures_of, first.head), (Some(TreeSize::ZERO), state.head()));
        // Less than a minute of sequenced time has passed, so there is no retry.
        assert_eq!(views.compute(&state).figures_of, Some(TreeSize::ZERO));

        let views = Views::default();
        let whole = views.compute(&state);
        assert_eq!(whole.figures_of, None);
        let units = vec![Arc::new(unit_view(
            &state,
            UnitId { station: 1, unit: 1 },
            &UnitState::default(),
            &Pieces::default(),
            None,
        ))];
        let shown = views.compute_with(&state, |last, state| View { units: units.clone(), ..last.figures(state) });
        assert_eq!(shown.units, units);
        let after = views.compute_with(&state, |_, _| panic!("an entry that nobody foresaw"));
        assert_eq!((&after.units, after.figures_of), (&units, Some(state.head().size)));
    }

    #[test]
    fn count_is_not_complete_before_any_station_is_defined() {
        // With no stations nothing is outstanding, so the result looks as complete as after the last protocol.
        let mut row = ContestFigures::new(1);
        row.hand.remote_opened = true;
        let constituencies = vec![row];
        let view = |n| {
            let results = ElectionFigures {
                constituencies: constituencies.clone(),
                hand_protocols: Coverage { n, of: n },
                ..ElectionFigures::default()
            };
            View { results: Arc::new(results), ..view_without_figures(&State::empty()) }
        };
        assert!(!view(0).is_counted() && view(1).is_counted());
    }

    #[test]
    fn count_is_not_complete_during_a_recount() {
        let unit = UnitId { station: 1, unit: 1 };
        let view = |annulled: &[UnitId], constituency_annulled_by: &[u64]| {
            let mut row = ContestFigures::new(1);
            row.hand.remote_opened = true;
            row.standing.awaiting_recount = vec![unit];
            row.standing.annulled_by = constituency_annulled_by.to_vec();
            let results = ElectionFigures {
                constituencies: vec![row],
                hand_protocols: Coverage { n: 1, of: 1 },
                awaiting_recount: vec![unit],
                annulled: annulled.to_vec(),
                ..ElectionFigures::default()
            };
            View { results: Arc::new(results), ..view_without_figures(&State::empty()) }
        };
        assert!(!view(&[], &[]).is_counted());
        assert!(view(&[unit], &[]).is_counted(), "papers of a void vote decide nothing");
        assert!(view(&[], &[7]).is_counted(), "nor do those of a void constituency");
    }

    #[test]
    fn a_roll_is_due_from_48_hours_before_the_first_station_opens() {
        let day_ms = 86_400_000;
        let view = View { roll_due_ms: Some(10 * day_ms), ..view_without_figures(&State::empty()) };
        assert!(!view.is_roll_due(8 * day_ms - 1) && view.is_roll_due(8 * day_ms) && view.is_roll_due(11 * day_ms));
        assert!(!view_without_figures(&State::empty()).is_roll_due(u64::MAX), "sealed, or version 1 of the rules");
    }
}
