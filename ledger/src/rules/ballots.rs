//! Ballot batches, and the opening of summed commitments.
//!
//! To protect ballot secrecy (docs/design/how-it-works.md), a cell is opened individually only if it belongs to the
//! unit's own constituency and has at least `cell_papers_min` ballots. All other cells of a constituency (remote
//! ballots, and own cells that are too small to show) form one nationwide total. That total is opened once every unit's
//! cell has been recorded.
//!
//! A batch has a cell for every constituency, because a missing one would show that nobody voted for it in that hour.
//! Since rules version 4, the scanners' total of hidden cells is never opened: it has no legal force, and its
//! difference from the hand total can reveal a ballot.

use super::acts::Legal;
use super::denial::{Denial, require};
use super::keys::HolderClass;
use super::keys::unit_of;
use super::{Context, Decision, accept};
use crate::code::Code;
use crate::commitment;
use crate::commitment::{Commitment, Counts};
use crate::ids::Digest;
use crate::record::{Record, Scope, UnitId};
use crate::state::{State, UnitStatus};
use crate::state_cache::compact;
use crate::verdict::{Flag, FlagCode, Refusal};
use minicbor::{Decode, Encode};
use std::collections::BTreeMap;

/// The ballots that a scanner has accepted since its last batch, given as a ballot count and a commitment for each
/// constituency. Scope: the unit.
#[derive(Debug, Clone, PartialEq, Eq, Encode, Decode)]
#[cbor(array)]
pub struct BallotBatch {
    /// The batch number. Batches are numbered consecutively from 1.
    #[n(0)]
    pub number: u32,
    /// One cell for each constituency, including those with no ballots, in the order in which the definition lists
    /// them.
    #[n(1)]
    pub cells: Vec<Cell>,
    /// Whether this is the unit's last ballot batch.
    #[n(2)]
    pub last: Code<bool>,
}

body!(BallotBatch, BallotBatch);

/// The number of ballots for one constituency, and a commitment to the votes on them.
#[derive(Debug, Clone, PartialEq, Eq, Encode, Decode)]
#[cbor(array)]
pub struct Cell {
    /// Constituency number.
    #[n(0)]
    pub constituency: u32,
    /// The number of ballots, which is public.
    #[n(1)]
    pub papers: u32,
    /// Pedersen vector commitment to the counts by position.
    #[n(2)]
    pub commitment: Commitment,
}

/// Encodes a commitment as its 32 canonical bytes. Decoding rejects anything else, so every [`Commitment`] is a valid
/// group element.
impl<C> Encode<C> for Commitment {
    fn encode<W: minicbor::encode::Write>(
        &self,
        e: &mut minicbor::Encoder<W>,
        _: &mut C,
    ) -> Result<(), minicbor::encode::Error<W::Error>> {
        e.bytes(&self.to_bytes())?.ok()
    }
}

impl<'b, C> Decode<'b, C> for Commitment {
    fn decode(d: &mut minicbor::Decoder<'b>, _: &mut C) -> Result<Self, minicbor::decode::Error> {
        let bytes = d.bytes()?.try_into().map_err(|_| minicbor::decode::Error::message("a commitment has 32 bytes"))?;
        Self::from_bytes(bytes).map_err(|error| minicbor::decode::Error::message(error.to_string()))
    }
}

tamga_proof::numbered! {
    /// Whether a figure comes from the scanner's count or from the hand count.
    #[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, serde::Serialize)]
    #[serde(rename_all = "kebab-case")]
    pub enum Basis: u8 {
        /// The count by the ballot scanner (АСУ), which is preliminary.
        Machine = 0,
        /// The hand count: the legal result.
        Hand = 1,
    }
}

/// A record that reveals the vote counts behind a sum of commitments. Scope: a unit (for the ballots of its own
/// constituency) or a constituency (for the nationwide total of its remote ballots).
#[derive(Debug, Clone, PartialEq, Eq, Encode, Decode)]
#[cbor(array)]
pub struct TotalOpening {
    /// Whether the total covers the cells of the ballot batches or those of the hand protocols.
    #[n(0)]
    pub basis: Code<Basis>,
    /// The constituency that the ballots were cast for.
    #[n(1)]
    pub constituency: u32,
    /// The total counts by ballot position: each candidate, then "against all", then invalid ballots.
    #[n(2)]
    pub counts: Vec<u64>,
    /// The sum of the cells' blinding factors.
    #[n(3)]
    pub blinding: Digest,
}

body!(TotalOpening, TotalOpening);

/// The sum of a unit's cells for one constituency, over all its ballot batches.
#[derive(Debug, Clone, PartialEq, Eq, Encode, Decode)]
#[cbor(array)]
pub struct CellSum {
    /// The total number of ballots in the summed cells.
    #[n(0)]
    pub papers: u32,
    /// The sum of the batches' commitments.
    #[n(1)]
    #[cbor(with = "compact::commitment")]
    pub commitment: Commitment,
}

impl CellSum {
    /// Returns an empty sum, for a unit that has no ballot batches yet.
    #[must_use]
    pub fn empty() -> Self {
        Self { papers: 0, commitment: commitment::sum(&[]) }
    }
}

/// The nationwide total of a constituency's hidden cells, once it has been opened. The counts of the individual cells
/// are not published.
#[derive(Debug, Clone, PartialEq, Eq, Encode, Decode)]
#[cbor(array)]
pub struct RemoteOpening {
    /// The leaf index of the record that opened the total.
    #[n(0)]
    pub leaf: u64,
    /// The vote counts in the opened total, by ballot position.
    #[n(1)]
    pub counts: Vec<u64>,
    /// The units that were annulled when the total was opened, in ascending order. Their cells are excluded.
    #[n(2)]
    pub without: Vec<UnitId>,
    /// How many ballots each of the constituency's own units contributed to the total. A unit contributes only if its
    /// hand protocol hides its counts. The map is only filled in for hand counts, under rules version 3 or later.
    #[n(3)]
    pub own: BTreeMap<UnitId, u64>,
}

impl State {
    /// Returns the ballot count and summed commitment of a unit's cell for its own constituency, if the unit's members
    /// may open the cell now.
    ///
    /// # Errors
    /// Returns the code with which an opening would be rejected. The signers and the opening's contents are not
    /// checked.
    pub fn own_cell_to_open(&self, unit_id: UnitId) -> Result<(u64, Commitment), Refusal> {
        self.check_working_scanner(unit_id)?;
        let home = self.definition.shown_constituency(unit_id.station);
        let unit = self.stations.units.get(&unit_id).ok_or(Refusal::UnitNotOpen)?;
        if !self.last_batch_is_in(unit) {
            return Err(Refusal::CoverageIncomplete);
        }
        if unit.own_opening.is_some() {
            return Err(Refusal::OpeningExists);
        }
        let place = (home as usize).checked_sub(1).ok_or(Refusal::ScopeInvalid)?;
        let cell = unit.cells.get(place).ok_or(Refusal::CoverageIncomplete)?;
        if !self.may_show(u64::from(cell.papers)) {
            return Err(Refusal::SmallCell);
        }
        Ok((u64::from(cell.papers), cell.commitment))
    }

    /// Returns the hidden cells that make up a constituency's nationwide total, if the commission may open that total.
    /// `legal` gives the legal acts in force.
    ///
    /// # Errors
    /// Returns the code with which an opening would be rejected. The signer and the opening's contents are not checked.
    pub(crate) fn remote_cells_to_open(
        &self,
        basis: Basis,
        constituency: u32,
        legal: &Legal,
    ) -> Result<RemoteCells, Refusal> {
        if self.has_rules_4() {
            return Err(Refusal::ScopeInvalid);
        }
        check_reopening(self, self.remote_openings(basis, constituency), basis, constituency, legal)?;
        let covered = self.covered_cells(basis, constituency, legal).ok_or(Refusal::CoverageIncomplete)?;
        if covered.papers != 0 && !self.may_show(covered.papers) {
            return Err(Refusal::SmallCell);
        }
        Ok(covered)
    }

    /// Counts the non-empty cells that belong to units annulled or reinstated since a total was opened. Also counts the
    /// ballots in those cells.
    #[must_use]
    pub(crate) fn remote_changes(
        &self,
        opening: &RemoteOpening,
        basis: Basis,
        constituency: u32,
        legal: &Legal,
    ) -> RemoteChanges {
        let mut changes = RemoteChanges::default();
        let then = |id: &UnitId| opening.without.binary_search(id).is_ok();
        let touched = legal.annulled_units.keys().filter(|id| !then(id));
        for id in touched.chain(opening.without.iter().filter(|id| !legal.is_annulled(**id))) {
            if let Some(Some((papers, _))) = self.hidden_cell(basis, *id, constituency)
                && papers > 0
            {
                changes.cells += 1;
                changes.papers += papers;
            }
        }
        changes
    }

    /// Returns whether a group of `papers` ballots is large enough to publish its vote counts without endangering
    /// ballot secrecy.
    #[must_use]
    pub fn may_show(&self, papers: u64) -> bool {
        self.definition.publishes_every_station()
            || papers >= self.election.as_ref().map_or(u64::MAX, |election| u64::from(election.cell_papers_min))
    }

    /// Returns a constituency's hidden cells, excluding those of annulled units. Returns `None` until every unit's cell
    /// has been recorded.
    #[must_use]
    pub fn remote_cells(&self, basis: Basis, constituency: u32) -> Option<RemoteCells> {
        self.covered_cells(basis, constituency, &self.legal())
    }

    /// Like [`remote_cells`](Self::remote_cells), but under the acts in `legal` instead of the current ones.
    #[must_use]
    pub(crate) fn covered_cells(&self, basis: Basis, constituency: u32, legal: &Legal) -> Option<RemoteCells> {
        let mut covered = RemoteCells::default();
        for id in self.units_covered(basis, legal) {
            if let Some((papers, commitment)) = self.hidden_cell(basis, id, constituency)? {
                covered.papers += papers;
                covered.commitments.push(commitment);
            }
        }
        Some(covered)
    }

    /// Returns whether all `covered_cells` are recorded and empty. It stops at the first
    /// non-empty cell for speed, because the tally calls it for every constituency at every checkpoint.
    pub(crate) fn covers_no_ballot(&self, basis: Basis, constituency: u32, legal: &Legal) -> bool {
        let is_empty = |id| matches!(self.hidden_cell(basis, id, constituency), Some(None | Some((0, _))));
        self.units_covered(basis, legal).all(is_empty)
    }

    fn units_covered(&self, basis: Basis, legal: &Legal) -> impl Iterator<Item = UnitId> {
        self.definition.units().filter(move |id| !legal.is_annulled(*id) && self.is_due(*id, basis))
    }

    /// Returns the ballot count and commitment of a unit's hidden cell for a constituency.
    ///
    /// `None` means that the cell is not complete yet. `Some(None)` means that there is no hidden cell, for example
    /// because its counts are shown.
    #[must_use]
    pub fn hidden_cell(&self, basis: Basis, id: UnitId, constituency: u32) -> Option<Option<(u64, Commitment)>> {
        let unit = self.stations.units.get(&id)?;
        if basis == Basis::Hand {
            let protocol = unit.protocol(Basis::Hand).filter(|protocol| !protocol.blocked)?;
            let cell = protocol.cells.get(&constituency);
            return Some(cell.map(|(papers, commitment)| (u64::from(*papers), *commitment)));
        }
        if !self.last_batch_is_in(unit) {
            return None;
        }
        let own = self.definition.shown_constituency(id.station) == constituency;
        let cell = unit.cells.get((constituency as usize).checked_sub(1)?)?;
        let papers = u64::from(cell.papers);
        Some((!(own && self.may_show(papers))).then_some((papers, cell.commitment)))
    }

    /// For each unit located in `constituency`, returns the number of ballots in the unit's hidden cell for its own
    /// constituency. These ballots are included in the constituency's nationwide total for the hand count.
    fn own_ballots_covered(&self, constituency: u32, legal: &Legal) -> BTreeMap<UnitId, u64> {
        let own = |id: &UnitId| {
            self.definition.station(id.station).is_some_and(|station| station.constituency == constituency)
        };
        let units = self.definition.units().filter(|id| own(id) && !legal.is_annulled(*id));
        let papers = |id: UnitId| self.hidden_cell(Basis::Hand, id, constituency)?.map(|(papers, _)| (id, papers));
        units.filter_map(papers).filter(|(_, papers)| *papers > 0).collect()
    }
}

pub(super) fn decide(state: &State, body: &BallotBatch, &Context { record, .. }: &Context<'_>) -> Decision {
    let unit_id = unit_of(record)?;
    check_batch_signers(state, record, unit_id)?;
    let numbers = body.cells.iter().map(|cell| cell.constituency);
    if !numbers.eq(state.definition.constituencies().iter().map(|constituency| constituency.number))
        || body.last > Code::TRUE
    {
        return Err(Refusal::CellsInvalid.into());
    }
    state.check_working_scanner(unit_id)?;
    let unit = state.unit_with_voters(unit_id)?;
    if unit.batches_complete {
        return Err(Refusal::BatchAfterLast.into());
    }
    let mut flags = Vec::new();
    if body.number != unit.last_batch.saturating_add(1) {
        flags.push(Flag::with(FlagCode::BatchNumberGap, u64::from(unit.last_batch)));
    }
    if unit.status == UnitStatus::Closed {
        flags.push(Flag::new(FlagCode::UnitNotOpen));
    }
    let papers: u64 = body.cells.iter().map(|cell| u64::from(cell.papers)).sum();
    if unit.papers() + papers > unit.with_ballot() {
        flags.push(Flag::with(FlagCode::PapersAboveIdentified, unit.with_ballot()));
    }
    let cells: Vec<(u32, Commitment)> = body.cells.iter().map(|cell| (cell.papers, cell.commitment)).collect();
    let number = body.number;
    let last = body.last.is_true();
    accept(flags, move |state, _| add_batch(state, unit_id, number, last, cells))
}

/// Checks that a ballot batch is signed by the scanner. Since rules version 4, if the scanner has no key, a quorum of
/// members may instead sign a copy of the scanner's report. Members may not sign for a scanner that has a key, because
/// its count is meant to be independent of theirs.
fn check_batch_signers(state: &State, record: &Record, unit: UnitId) -> Result<(), Refusal> {
    if state.check_single(record, HolderClass::Scanner).is_ok() {
        return Ok(());
    }
    // Before version 4, no member's key may sign this kind.
    state.check_member_quorum(record)?;
    let mut scanners = state.signers.keys.covering(unit).filter(|(_, key)| key.class == HolderClass::Scanner);
    let has_key = scanners.any(|(_, key)| key.scope == Scope::Unit(unit));
    // A copied report covers the whole day, so it must not be added to earlier batches.
    let has_batch = state.stations.units.get(&unit).is_some_and(|recorded| recorded.last_batch > 0);
    if has_key || has_batch { Err(Refusal::KeyNotAuthorised) } else { Ok(()) }
}

fn add_batch(state: &mut State, unit: UnitId, number: u32, last: bool, cells: Vec<(u32, Commitment)>) {
    let unit = state.unit_entry(unit);
    unit.last_batch = number;
    unit.batches_complete = last;
    let mut papers_total = 0;
    for (sum, (papers, commitment)) in unit.cells.iter_mut().zip(cells) {
        sum.papers = sum.papers.saturating_add(papers);
        sum.commitment = commitment::sum(&[sum.commitment, commitment]);
        papers_total += u64::from(papers);
    }
    state.indexes.counts.papers += papers_total;
}

pub(super) fn decide_opening(
    state: &State,
    body: &TotalOpening,
    &Context { record, time_ms, .. }: &Context<'_>,
) -> Decision {
    // From version 4 of the rules, only holders open the hand total, and the machine total is never opened.
    if state.has_rules_4() && !matches!(record.scope, Scope::Unit(_)) {
        return Err(Refusal::ScopeInvalid.into());
    }
    if state.is_embargoed(record.scope, time_ms) {
        return Err(Refusal::Embargo.into());
    }
    let basis = body.basis.known().ok_or(Denial::field("basis"))?;
    let constituency = state.definition.constituency(body.constituency).ok_or(Refusal::ScopeInvalid)?;
    require(body.counts.len() == constituency.positions(), "counts")?;
    match record.scope {
        Scope::Unit(unit) => decide_own_opening(state, body, record, basis, unit),
        Scope::Constituency(number) if number == body.constituency => {
            decide_remote_opening(state, body, record, basis, time_ms)
        }
        _ => Err(Refusal::ScopeInvalid.into()),
    }
}

/// Judges a record that opens a unit's machine count for its own constituency. The hand count needs no opening, because
/// its figures appear directly in the protocol.
fn decide_own_opening(state: &State, body: &TotalOpening, record: &Record, basis: Basis, unit_id: UnitId) -> Decision {
    state.check_member_quorum(record)?;
    let home = state.definition.shown_constituency(unit_id.station);
    if basis != Basis::Machine || home != body.constituency {
        return Err(Refusal::ScopeInvalid.into());
    }
    let (papers, commitment) = state.own_cell_to_open(unit_id)?;
    check_opens(body, &[commitment], papers)?;
    let counts = body.counts.clone();
    accept(Vec::new(), move |state, _| {
        state.unit_entry(unit_id).own_opening = Some(counts);
        if state.has_rules_4() {
            state.details_mut(unit_id).has_shown_counts = true;
        }
    })
}

fn decide_remote_opening(state: &State, body: &TotalOpening, record: &Record, basis: Basis, time_ms: u64) -> Decision {
    state.check_commission(record)?;
    let legal = state.legal_at(time_ms);
    let covered = state.remote_cells_to_open(basis, body.constituency, &legal)?;
    let earlier = state.remote_openings(basis, body.constituency);
    check_opens(body, &covered.commitments, covered.papers)?;
    let flags = earlier.last().map(|last| Flag::with(FlagCode::RemoteTotalReopened, last.leaf));
    let own = match basis {
        Basis::Hand if state.has_rules_3() => state.own_ballots_covered(body.constituency, &legal),
        _ => BTreeMap::new(),
    };
    let without = legal.annulled_units.into_keys().collect();
    let place = (basis, body.constituency);
    let counts = body.counts.clone();
    accept(flags.into_iter().collect(), move |state, leaf| {
        state.totals.remote_openings.entry(place).or_default().push(RemoteOpening { leaf, counts, without, own });
    })
}

/// Checks that a total of hidden cells may be opened again, after units have been annulled or reinstated.
///
/// The new total must differ from *each* earlier one by enough cells and ballots. Otherwise, subtracting one total from
/// another would reveal the votes of a small group (docs/design/how-it-works.md).
fn check_reopening(
    state: &State,
    earlier: &[RemoteOpening],
    basis: Basis,
    constituency: u32,
    legal: &Legal,
) -> Result<(), Refusal> {
    if earlier.len() >= REMOTE_OPENINGS_MAX {
        return Err(Refusal::OpeningExists);
    }
    for opening in earlier {
        let changed = state.remote_changes(opening, basis, constituency, legal);
        if changed.cells == 0 {
            return Err(Refusal::OpeningExists);
        }
        if changed.cells < CELLS_CHANGED_MIN || !state.may_show(changed.papers) {
            return Err(Refusal::SmallCell);
        }
    }
    Ok(())
}

/// Minimum number of cells that must have been added or removed before a total of hidden cells may be opened again.
pub(crate) const CELLS_CHANGED_MIN: u64 = 3;

/// Maximum number of times that one total of hidden cells can be opened.
pub(crate) const REMOTE_OPENINGS_MAX: usize = 8;

/// How much an opened total has changed because units were later annulled or reinstated.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub(crate) struct RemoteChanges {
    /// The number of non-empty cells that have been added to or removed from a total since it was opened.
    pub cells: u64,
    /// The number of ballots in the cells that have been added to or removed from a total since it was opened.
    pub papers: u64,
}

/// A group of hidden cells whose counts may only be revealed as a total.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct RemoteCells {
    /// The total number of ballots in the cells.
    pub papers: u64,
    /// The commitment to each hidden cell's counts.
    pub commitments: Vec<Commitment>,
}

fn check_opens(body: &TotalOpening, commitments: &[Commitment], papers: u64) -> Result<(), Denial> {
    let counts = Counts::new(body.counts.clone()).map_err(|_| Denial::field("counts"))?;
    if body.counts.iter().sum::<u64>() != papers {
        return Err(Refusal::OpeningInvalid.into());
    }
    commitment::verify_opening(&commitment::sum(commitments), &counts, body.blinding.0)
        .map_err(|_| Refusal::OpeningInvalid.into())
}
