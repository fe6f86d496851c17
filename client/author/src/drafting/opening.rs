//! Opens committed counts: a unit's own count, and the national totals of rules versions 1 to 3.
//!
//! Drafting an opening reveals the counts to the drafter. These functions therefore take the audited state and apply
//! the ledger's own rules, so that nothing is opened that the ledger would not allow to be shown.

use super::{DraftError, PartProblem};
use crate::counting::{Aggregator, Opening, Part};
use tamga_ledger::commitment::{self, Commitment, verify_opening};
use tamga_ledger::kinds::{Basis, TotalOpening};
use tamga_ledger::record::{Scope, UnitId};
use tamga_ledger::state::{Legal, State};
use tamga_ledger::verdict::Refusal;

/// Checks that the vote counts for `scope` may be published at `now_ms`. Call it before revealing any counts.
///
/// # Errors
/// Returns [`DraftError::Embargo`] until the embargo and every extension of voting have ended.
pub fn check_embargo_ended(state: &State, scope: Scope, now_ms: u64) -> Result<(), DraftError> {
    let ends_ms = if state.rules() >= 4 {
        state.embargo_end_ms(scope, now_ms)
    } else {
        let embargo_ms = state.election().map_or(u64::MAX, |election| election.embargo_ms);
        state.legal().extended_until_ms.into_values().fold(embargo_ms, u64::max)
    };
    if now_ms < ends_ms { Err(DraftError::Embargo { ends_ms }) } else { Ok(()) }
}

/// Builds the record body that reveals a unit's machine count for its own constituency. `part` holds the unit's secret
/// counts, and `path` is the file name to show in error messages.
///
/// # Errors
/// Fails if the part does not cover all of the unit's batches, if the ledger would reject the opening, or if the counts
/// do not match the commitment.
pub fn open_unit_count(state: &State, part: &Part, path: &str) -> Result<TotalOpening, DraftError> {
    if part.basis != Basis::Machine || !part.is_whole(state) {
        return Err(PartProblem::Incomplete(format!("{part:?}")).at(path));
    }
    let cell = state.own_cell_to_open(part.unit);
    let (ballots, commitment) =
        cell.map_err(|refusal| DraftError::WouldBeRejected { refusal, waiting_for: Vec::new() })?;
    let opening = find_opening(part, state.definition().shown_constituency(part.unit.station), path)?;
    check_opening(opening, ballots, &commitment, path)?;
    Ok(opening.body())
}

/// Adds up the units' secret counts (their parts) into the national total of a constituency's hidden cells.
pub struct TotalBuilder<'a> {
    state: &'a State,
    legal: Legal,
    basis: Basis,
    constituency: u32,
    /// The number of ballots in the cells that the total must cover.
    ballots: u64,
    /// The sum of the commitments of the cells that the total must cover.
    commitment: Commitment,
    sum: Aggregator,
    added: Vec<UnitId>,
    /// The units for which a file of secret counts was given, even an unusable one.
    offered: Vec<UnitId>,
}

impl<'a> TotalBuilder<'a> {
    /// Starts an empty total of a constituency's hidden cells.
    ///
    /// # Errors
    /// Returns [`DraftError::WouldBeRejected`] if the total cannot be opened yet. The error lists any units whose
    /// cells are still missing from the ledger.
    pub fn new(state: &'a State, basis: Basis, constituency: u32) -> Result<Self, DraftError> {
        let legal = state.legal();
        let cells = state.remote_cells_to_open(basis, constituency, &legal).map_err(|refusal| {
            let units = state.definition().units().filter(|unit| !legal.is_annulled(*unit));
            let without_cell = units
                .filter(|unit| state.is_due(*unit, basis) && state.hidden_cell(basis, *unit, constituency).is_none());
            let waiting_for = if refusal == Refusal::CoverageIncomplete { without_cell.collect() } else { Vec::new() };
            DraftError::WouldBeRejected { refusal, waiting_for }
        })?;
        Ok(Self {
            state,
            legal,
            basis,
            constituency,
            ballots: cells.papers,
            commitment: commitment::sum(&cells.commitments),
            sum: Aggregator::new(basis, constituency),
            added: Vec::new(),
            offered: Vec::new(),
        })
    }

    /// Adds a unit's part (its secret counts), or returns `false` if the unit is annulled. `path` names the part in
    /// error messages.
    ///
    /// A unit may have supplied more than one encrypted copy of its part. The first valid copy is used, and later ones
    /// are ignored.
    ///
    /// # Errors
    /// Fails if the part does not open the unit's cell. More parts can still be added afterwards, unless the error is
    /// [`PartProblem::Unsummable`].
    pub fn add(&mut self, part: &Part, path: &str) -> Result<bool, DraftError> {
        if self.legal.is_annulled(part.unit) {
            return Ok(false);
        }
        if self.contains(part.unit) {
            return Ok(true);
        }
        self.offered.push(part.unit);
        if part.basis != self.basis {
            return Err(PartProblem::OtherBasis.at(path));
        }
        let cell = self.state.hidden_cell(self.basis, part.unit, self.constituency);
        let cell = cell.ok_or_else(|| PartProblem::CellNotRecorded(part.unit).at(path))?;
        // A count that is shown individually must not be added, or the total would not match its commitment.
        if let Some((ballots, commitment)) = cell {
            let opening = find_opening(part, self.constituency, path)?;
            check_opening(opening, ballots, &commitment, path)?;
            self.sum.add(opening).map_err(|error| PartProblem::Unsummable(error).at(path))?;
        }
        self.added.push(part.unit);
        Ok(true)
    }

    /// Returns whether valid counts for this unit have been added to the total.
    #[must_use]
    pub fn contains(&self, unit: UnitId) -> bool {
        self.added.contains(&unit)
    }

    /// Checks that secret counts were given for every unit that the total must cover.
    ///
    /// # Errors
    /// Returns [`DraftError::PartsMissing`] if any are missing. The error does not list the units for which
    /// [`add`](Self::add) has already failed.
    pub fn check_none_missing(&self) -> Result<(), DraftError> {
        // A unit that the commission closed before its first batch has committed nothing, so it needs no part.
        let empty = commitment::sum(&[]);
        let needs_part = |unit: &UnitId| {
            let cell = self.state.hidden_cell(self.basis, *unit, self.constituency);
            !self.legal.is_annulled(*unit) && cell.flatten().is_some_and(|(_, commitment)| commitment != empty)
        };
        let units = self.state.definition().units().filter(|unit| !self.offered.contains(unit));
        let units: Vec<UnitId> = units.filter(needs_part).collect();
        if units.is_empty() { Ok(()) } else { Err(DraftError::PartsMissing { units }) }
    }

    /// Returns the body of the record that opens the total, after checking the sum against the commitments in the
    /// ledger.
    ///
    /// # Errors
    /// Fails if no counts were added, or if their sum does not open the commitments.
    pub fn build(&self) -> Result<TotalOpening, DraftError> {
        let opening = self.sum.opening().ok_or(DraftError::NothingToSum)?;
        check_opening(&opening, self.ballots, &self.commitment, "the sum of the parts")?;
        Ok(opening.body())
    }

    /// Returns the number of ballots by which the machine and hand totals differ, but only if there are so few that
    /// comparing the two totals would reveal how they were marked. Always returns `None` when building a hand total.
    #[must_use]
    pub fn exposed_ballots(&self) -> Option<u64> {
        let Self { state, constituency, .. } = *self;
        let hand_total = state.remote_openings(Basis::Hand, constituency).last();
        let is_excluded = |basis: Basis, unit: UnitId| match hand_total.filter(|_| basis == Basis::Hand) {
            Some(total) => total.without.contains(&unit),
            None => self.legal.is_annulled(unit),
        };
        let ballots = |basis: Basis, unit: UnitId| match state.hidden_cell(basis, unit, constituency) {
            Some(Some((ballots, _))) if !is_excluded(basis, unit) => ballots,
            _ => 0,
        };
        let units = state.definition().units();
        let by_hand = units.filter(|unit| state.hidden_cell(Basis::Hand, *unit, constituency).is_some());
        let unmatched = by_hand.map(|unit| ballots(Basis::Machine, unit).abs_diff(ballots(Basis::Hand, unit))).sum();
        (self.basis == Basis::Machine && unmatched > 0 && !state.may_show(unmatched)).then_some(unmatched)
    }
}

fn find_opening<'a>(part: &'a Part, constituency: u32, path: &str) -> Result<&'a Opening, DraftError> {
    part.opening(constituency).ok_or_else(|| PartProblem::CellMissing(constituency).at(path))
}

fn check_opening(opening: &Opening, ballots: u64, commitment: &Commitment, path: &str) -> Result<(), DraftError> {
    let opens = verify_opening(commitment, &opening.counts, opening.blinding.reveal()).is_ok();
    if opens && opening.papers() == ballots {
        return Ok(());
    }
    Err(PartProblem::Mismatch { constituency: opening.constituency, recorded: ballots, found: opening.papers() }
        .at(path))
}
