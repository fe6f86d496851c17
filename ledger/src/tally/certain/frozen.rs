//! A copy of the results and protocols at one moment, against which a paper audit compares the ballots.
//!
//! The state keeps only the protocols in force. Without this copy, a correction filed after the dice roll could change
//! which units are drawn, or hide a discrepancy.

use super::bases::{majority_line, read_stated_line};
use super::calculation::Calculation;
use super::contest::Interval;
use super::total::TotalInForce;
use super::units::{TallyUnit, TallyUnits};
use super::{BaseKind, CertainResult, Outcome};
use crate::ids::{Digest, RecordId};
use crate::kinds::Constituency;
use crate::record::UnitId;
use crate::state::{Legal, State};
use crate::tally::ElectedCandidate;
use crate::verdict::Refusal;
use itertools::Itertools as _;
use minicbor::{Decode, Encode};
use std::collections::BTreeMap;

/// A snapshot of the decided results in selected constituencies, with the protocols that those results are based on.
#[derive(Debug, Clone, Default, PartialEq, Eq, Encode, Decode)]
#[cbor(array)]
pub struct FrozenResults {
    /// The result of each constituency, in the order requested.
    #[n(0)]
    pub contests: Vec<FrozenContest>,
    /// The units whose hand protocols are part of these results. A unit is left out if it was annulled or awaiting a
    /// recount, or if its protocol was blocked or missing. Units with no figures and no voters in the frozen
    /// constituencies are left out too, except that a snapshot with rolls keeps every voting hall that has one.
    #[n(1)]
    pub units: BTreeMap<UnitId, FrozenUnit>,
    /// The annulled units, in ascending order.
    #[n(2)]
    pub annulled: Vec<UnitId>,
    /// The number of voters on each station's roll, if the snapshot was taken with rolls.
    #[n(3)]
    rolls: Option<BTreeMap<u32, u64>>,
}

impl FrozenResults {
    /// Returns the number of voters on a station's roll, or 0 if the snapshot was taken without rolls.
    #[must_use]
    pub fn roll_of(&self, station: u32) -> u64 {
        self.rolls.as_ref().and_then(|rolls| rolls.get(&station).copied()).unwrap_or(0)
    }

    /// Returns a constituency's result, if it was frozen.
    #[must_use]
    pub fn contest(&self, constituency: u32) -> Option<&FrozenContest> {
        self.contests.iter().find(|contest| contest.constituency == constituency)
    }
}

/// One constituency's decided result. Every list of ballot positions is in ascending order.
#[derive(Debug, Clone, PartialEq, Eq, Encode, Decode)]
#[cbor(array)]
pub struct FrozenContest {
    /// The constituency's number.
    #[n(0)]
    pub constituency: u32,
    /// Whether seats were filled, a second round is needed or the election failed.
    #[n(1)]
    pub outcome: Outcome,
    /// The ballot positions of the elected candidates.
    #[n(2)]
    pub elected: Vec<u32>,
    /// The ballot positions of the candidates who advance to the second round.
    #[n(3)]
    pub advancing: Vec<u32>,
    /// The ballot positions of the disqualified candidates, whose votes do not count.
    #[n(4)]
    pub disqualified: Vec<u32>,
    /// The ballot positions of the candidates who cannot take a seat (`Legal::without_seat`).
    #[n(5)]
    pub without_seat: Vec<u32>,
    /// The counts that the units published, plus the opened total of hidden cells ([`CertainResult::counts`]).
    #[n(6)]
    pub counts: Vec<u64>,
    /// The maximum number of ballots that may be missing from `counts`.
    #[n(7)]
    pub missing: u64,
    /// The maximum number of ballots that may be wrongly included in `counts`.
    #[n(8)]
    pub excess: u64,
    /// The lowest value of the figure against which a majority is measured ([`CertainResult::base`]).
    #[n(9)]
    pub base: u64,
    /// The highest value that `base` could reach once the missing protocols arrive. It can differ from `base` only if
    /// the base is one line of the protocol form, summed over all units.
    #[n(10)]
    pub base_max: u64,
    /// A lower bound on the number of ballots in the annulled units.
    #[n(11)]
    pub annulled_min: u64,
    /// An upper bound on the number of ballots in the annulled units.
    #[n(12)]
    pub annulled_max: u64,
}

impl FrozenContest {
    /// Returns whether `result` is for this constituency and has the same outcome, with the same candidates elected or
    /// advancing. The counts may differ.
    #[must_use]
    pub(crate) fn has_outcome_of(&self, result: &CertainResult) -> bool {
        self.constituency == result.constituency
            && self.outcome == result.outcome
            && self.elected == sorted_positions(&result.elected)
            && self.advancing == sorted_positions(&result.advancing)
    }

    /// Returns this contest with the candidates whom `legal` disqualifies or excludes. The figures stay frozen.
    #[must_use]
    pub fn under(&self, legal: &Legal) -> Self {
        let disqualified = legal.struck(self.constituency).collect();
        Self { disqualified, without_seat: legal.without_seat(self.constituency), ..self.clone() }
    }

    /// Returns whether `other` disqualifies and excludes the same candidates.
    pub(crate) fn has_same_runners(&self, other: &Self) -> bool {
        self.disqualified == other.disqualified && self.without_seat == other.without_seat
    }

    /// Returns whether `other` is for this constituency and has the same outcome.
    pub(crate) fn has_same_outcome(&self, other: &Self) -> bool {
        self.constituency == other.constituency
            && self.outcome == other.outcome
            && self.elected == other.elected
            && self.advancing == other.advancing
    }
}

/// The figures from one unit's hand protocol, as they stood when the paper audit's plan was accepted.
#[derive(Debug, Clone, PartialEq, Eq, Encode, Decode)]
#[cbor(array)]
pub struct FrozenUnit {
    /// The protocol's record id.
    #[n(0)]
    pub protocol: RecordId,
    /// The protocol's leaf index.
    #[n(1)]
    pub protocol_leaf: u64,
    /// The constituency that `counts` belong to, or 0 if `counts` is empty.
    #[n(2)]
    pub shown: u32,
    /// The published counts by ballot position. Empty if the protocol publishes no counts for any constituency that the
    /// paper audit covers.
    #[n(3)]
    pub counts: Vec<u64>,
    /// The number of voters whom the unit admitted from its shown constituency (`shown`).
    #[n(4)]
    pub admitted: u64,
    /// The unit's hidden cells for the constituencies whose results are frozen, sorted by constituency. Cells with
    /// neither ballots nor admitted voters are omitted, except a voting hall's own cell in a snapshot with rolls.
    #[n(5)]
    pub cells: Vec<FrozenCell>,
    /// The unit's figure on the protocol line that serves as the base for a majority, or 0 if the base is not a
    /// protocol line.
    #[n(6)]
    pub line: u64,
}

/// A hidden cell of a frozen protocol.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Encode, Decode)]
#[cbor(array)]
pub struct FrozenCell {
    /// The constituency that the ballots were cast for.
    #[n(0)]
    pub constituency: u32,
    /// The number of ballots that the protocol states.
    #[n(1)]
    pub ballots: u32,
    /// The number of the constituency's voters whom the unit admitted.
    #[n(2)]
    pub admitted: u64,
    /// The encoded commitment to the counts.
    #[n(3)]
    pub commitment: Digest,
    /// Whether the opened total includes this cell. If not, its ballots are part of [`FrozenContest::missing`].
    #[n(4)]
    pub is_in_total: bool,
}

impl State {
    /// Takes a snapshot of the current results of `constituencies`, and of the protocols that they are computed from.
    /// The results take the legal acts in `legal` into account.
    ///
    /// # Errors
    /// [`Refusal::OutcomeUndecided`] if a constituency does not exist, or if its ballots have not decided an outcome.
    pub fn freeze_results(&self, constituencies: &[u32], legal: &Legal) -> Result<FrozenResults, Refusal> {
        self.freeze(constituencies, legal, None)
    }

    /// Like [`freeze_results`](Self::freeze_results), for a plan that has a method. The snapshot also has the stations'
    /// rolls, and the voting halls that report nobody, because a hall may have left out voters with their ballots.
    ///
    /// # Errors
    /// Fails in the same cases as [`freeze_results`](Self::freeze_results).
    pub fn freeze_results_with_rolls(&self, constituencies: &[u32], legal: &Legal) -> Result<FrozenResults, Refusal> {
        let rolls = self.voters.rolls.iter().map(|(station, roll)| (*station, u64::from(roll.total())));
        self.freeze(constituencies, legal, Some(rolls.filter(|(_, voters)| *voters > 0).collect()))
    }

    fn freeze(
        &self,
        constituencies: &[u32],
        legal: &Legal,
        rolls: Option<BTreeMap<u32, u64>>,
    ) -> Result<FrozenResults, Refusal> {
        let units = TallyUnits::new(self, legal);
        let freeze = |number: &u32| freeze_contest(&units, self.definition().constituency(*number)?);
        let contests = constituencies.iter().map(freeze).collect::<Option<_>>().ok_or(Refusal::OutcomeUndecided)?;
        let totals = constituencies.iter().map(|number| (*number, TotalInForce::new(&units, *number))).collect();
        let has_roll = |id: UnitId| !id.is_mobile() && rolls.as_ref().is_some_and(|all| all.contains_key(&id.station));
        let frozen = units.all().map(|unit| (unit.id, freeze_unit(&units, &unit, &totals, has_roll(unit.id))));
        let frozen = frozen.filter_map(|(id, unit)| Some((id, unit?))).collect();
        Ok(FrozenResults { contests, units: frozen, annulled: legal.annulled_units.keys().copied().collect(), rolls })
    }
}

fn freeze_contest(units: &TallyUnits<'_>, constituency: &Constituency) -> Option<FrozenContest> {
    let calculation = Calculation::new(units, constituency);
    let annulled = calculation.count.annulled;
    let line = calculation.participation.share_line;
    let result = calculation.finish();
    let base = if result.base.kind == BaseKind::ProtocolLine { line } else { Interval::exactly(result.base.value) };
    if !result.can_be_audited() {
        return None;
    }
    Some(FrozenContest {
        constituency: constituency.number,
        outcome: result.outcome,
        elected: sorted_positions(&result.elected),
        advancing: sorted_positions(&result.advancing),
        disqualified: units.legal.struck(constituency.number).collect(),
        without_seat: units.legal.without_seat(constituency.number),
        missing: result.bound.missing,
        excess: result.bound.excess,
        base: base.min,
        base_max: base.max,
        annulled_min: annulled.min,
        annulled_max: annulled.max,
        counts: result.counts,
    })
}

fn freeze_unit(
    units: &TallyUnits<'_>,
    unit: &TallyUnit<'_>,
    totals: &BTreeMap<u32, TotalInForce<'_>>,
    keeps_own_cell: bool,
) -> Option<FrozenUnit> {
    let protocol = unit.counted()?;
    let definition = units.state.definition();
    let admitted = |constituency| units.state.admitted_voters(unit.id, constituency).unwrap_or(0);
    let mut cells = Vec::new();
    for (constituency, (ballots, commitment)) in &protocol.cells {
        let Some(total) = totals.get(constituency) else { continue };
        let admitted = admitted(*constituency);
        if *ballots > 0 || admitted > 0 || (keeps_own_cell && *constituency == unit.shown) {
            cells.push(FrozenCell {
                constituency: *constituency,
                ballots: *ballots,
                admitted,
                commitment: Digest(commitment.to_bytes()),
                is_in_total: total.cell(unit).is_current,
            });
        }
    }
    let is_shown = !protocol.counts.is_empty() && totals.contains_key(&unit.shown);
    let line = majority_line(definition).map_or(0, |code| read_stated_line(units, unit, code));
    (is_shown || !cells.is_empty() || line > 0).then(|| FrozenUnit {
        protocol: protocol.id,
        protocol_leaf: protocol.leaf,
        shown: if is_shown { unit.shown } else { 0 },
        counts: if is_shown { protocol.counts.clone() } else { Vec::new() },
        admitted: if is_shown { admitted(unit.shown) } else { 0 },
        cells,
        line,
    })
}

fn sorted_positions(candidates: &[ElectedCandidate]) -> Vec<u32> {
    candidates.iter().map(|candidate| candidate.position).sorted_unstable().collect()
}
