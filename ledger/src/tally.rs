//! Computes the results for units, constituencies and the nation as a pure function of the state.
//!
//! Figures that can be derived are never entered by hand, and none is shown unless its inputs support it.
//!
//! | file | contents |
//! |---|---|
//! | `certain` | [`CertainResult`]: the bound on uncounted ballots, and the winners whom they cannot affect |
//! | `groups` | groups of stations, which keep their parts of every sum |
//! | `filings` | the counts of each basis, and the numbers of protocols |
//! | `revision` | [`Revision`]: the numbered revisions of the method, and the digest of an outcome |
//! | `sealed` | which result of each constituency the Results seal or a declaration covers |
//! | `seats` | who is elected, applying the gender quota and the drawing of lots |
//! | `majority` | who wins an absolute majority or advances to a second round |
//! | `standing` | the effect of the acts in force on a constituency's result |
//! | `difference` | ranked differences between the machine and hand counts |
//! | `places` | results by station and unit |
//! | `share` | [`share`], [`shares`]: percentages, rounded half up |
//! | `vote_shares` | [`VoteShares`]: votes together with their base, as outputs show them |
//! | `succession` | [`successor`]: who takes a vacant seat |
//! | `supposed` | [`supposed_results`]: the results if some units had filed other protocols |
//! | `statements` | whether a seal, a declaration or an audit plan states the true outcome |
//! | `paper_audits` | which paper audit applies to an outcome |
//! | `estimate` | the estimate from a parallel count's sample |
//! | `margin` | [`Contest`]: winning margins |
//! | `leads` | [`SeatLead`]: who is ahead, and by how much |

mod certain;
mod difference;
pub(crate) mod estimate;
mod filings;
mod groups;
mod leads;
#[cfg_attr(not(feature = "testing"), allow(unreachable_pub, reason = "only `testing` exports its items"))]
pub(crate) mod majority;
mod margin;
mod paper_audits;
mod places;
mod revision;
mod sealed;
#[cfg_attr(not(feature = "testing"), allow(unreachable_pub, reason = "only `testing` exports its items"))]
pub(crate) mod seats;
mod share;
mod standing;
pub mod statements;
mod succession;
mod supposed;
mod vote_shares;

pub use certain::counting;
pub(crate) use certain::{
    Ballots, Contribution, Interval, IntervalShift, LinearForm, Place, PlaceContents, PlaceGroup, Proof, Scenarios,
    Shift, Slack, TallyUnits, Worlds, certainly_succeeds, majority_line, results_without_doubts, share_base,
    sum_territories,
};
pub use certain::{
    BaseKind, Bound, Cause, CertainResult, Effect, FrozenCell, FrozenContest, FrozenResults, FrozenUnit, Obstacle,
    Outcome, Reason, Remedy, ShareBase, TerritoryCounts, TerritoryResult, Turnout, UnitBallots, certain_result_by,
    certain_results_by,
};
pub use difference::ballots_counted_differently;
pub use difference::{Difference, differences};
pub(crate) use groups::{Group, Groups, Memo};
pub use leads::SeatLead;
pub(crate) use majority::{MajorityContest, SecondRound};
pub use margin::{Contest, Margin, margins};
pub use places::{Flip, UnitResult, UnitWithheld, flips, unit_results};
pub use revision::{Revision, outcome_digest};
pub(crate) use sealed::SealedResults;
pub use seats::ElectedCandidate;
pub(crate) use seats::{Seats, seats, seats_with_lots};
pub use share::{Shares, WHOLE, Withheld, permille, share, shares, shares_of};
pub use standing::{Declaration, LegalStatus};
pub(crate) use succession::succession_fits;
pub use succession::{Succession, successor};
pub use supposed::{SupposedProtocol, supposed_results};
pub use vote_shares::VoteShares;

use crate::codec;
use crate::definition::Definition;
use crate::ids::Digest;
use crate::kinds::{Basis, Constituency};
use crate::record::UnitId;
use crate::state::{Legal, State, UnitState};
use filings::Filings;
use serde::{Deserialize, Serialize};

/// How many of the units or stations that should report have done so.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Coverage {
    /// The number of units or stations that have reported.
    pub n: u32,
    /// The number of units or stations that are expected to report.
    pub of: u32,
}

impl Coverage {
    /// Returns whether every unit or station has reported.
    #[must_use]
    pub const fn is_complete(self) -> bool {
        self.n == self.of
    }

    const fn add(&mut self, other: Self) {
        self.n += other.n;
        self.of += other.of;
    }
}

/// A constituency's votes according to either the machine count or the hand count.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct BasisResult {
    /// How many of the constituency's units have reported their local counts, excluding annulled units.
    pub coverage: Coverage,
    /// Whether the nationwide total of the constituency's remote ballots has been opened.
    pub remote_opened: bool,
    /// The counts so far, by ballot position: first the candidates, then "against all", then invalid ballots.
    pub counts: Vec<u64>,
    /// The part of `counts` that comes from remote ballots.
    pub remote_counts: Vec<u64>,
    /// The number of ballots that `remote_counts` wrongly includes or omits. They belong to units that were annulled or
    /// reinstated after the total was opened. The total cannot be corrected without revealing those units' secret
    /// counts.
    #[serde(default)]
    pub remote_uncertain: u64,
}

impl BasisResult {
    /// Returns whether all units have reported and the remote total is available.
    #[must_use]
    pub const fn is_complete(&self) -> bool {
        self.coverage.is_complete() && self.remote_opened
    }
}

/// One constituency's hand and machine counts, and the effect of the acts in force. For the outcome, see
/// [`Results::official`](crate::results::Results::official).
///
/// It serialises as the API's `ConstituencyResult`, which also has the private `seats`.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct ContestFigures {
    /// The constituency's number.
    pub constituency: u32,
    /// The machine count, which is preliminary.
    pub machine: BasisResult,
    /// The hand count, which is the legal result.
    pub hand: BasisResult,
    /// The allocation of seats, by which rules versions 1 to 5 judge acts.
    pub(crate) seats: Seats,
    /// How the legal acts in force affect this result.
    #[serde(default)]
    pub standing: LegalStatus,
}

impl ContestFigures {
    /// Creates the figures of a constituency about which nothing is known yet.
    #[must_use]
    pub fn new(constituency: u32) -> Self {
        Self { constituency, ..Self::default() }
    }

    /// Returns the valid votes of the hand count, on which percentages are based. Disqualified candidates get zero, and
    /// the count of invalid ballots is omitted.
    #[must_use]
    pub fn valid(&self) -> Vec<u64> {
        self.valid_of(&self.hand)
    }

    /// Like [`Self::valid`], but returns the valid votes of `basis`, which may be the machine count or the hand count.
    #[must_use]
    pub fn valid_of(&self, basis: &BasisResult) -> Vec<u64> {
        let mut counts = without(&basis.counts, &self.standing.struck);
        counts.pop();
        counts
    }

    /// Returns the number of voters who took part: all ballots in the hand count, including invalid ones.
    #[must_use]
    pub fn took_part(&self) -> u64 {
        self.hand.counts.iter().fold(0, |sum, count| sum.saturating_add(*count))
    }

    /// Returns the code in the column `outcome` of `constituencies.csv`.
    #[must_use]
    pub const fn outcome_code(&self) -> &'static str {
        match self.seats {
            _ if self.standing.second_round.is_some() => "second-round",
            Seats::Incomplete => "incomplete",
            Seats::Annulled => "annulled",
            Seats::Uncertain { .. } => "uncertain",
            Seats::NeedsLot { .. } => "needs-lot",
            Seats::Filled { .. } => "filled",
        }
    }

    /// Returns the ballot positions of the elected candidates, in ascending order. Returns `None` if any seat is
    /// unfilled or a second round is pending.
    pub(crate) fn list_elected(&self) -> Option<Vec<u32>> {
        self.seats.positions().filter(|_| self.standing.second_round.is_none())
    }

    /// Returns the units that are awaiting a recount. No seat is certain while there are any. Annulled units are
    /// omitted, because their recount cannot affect the outcome.
    #[must_use]
    pub fn recounts(&self) -> Vec<UnitId> {
        let LegalStatus { awaiting_recount, annulled_units, annulled_by, .. } = &self.standing;
        let decides = |unit: &&UnitId| annulled_by.is_empty() && !annulled_units.contains(unit);
        awaiting_recount.iter().filter(decides).copied().collect()
    }

    /// Returns the counts by which seats are allocated: the hand count, with zero for ineligible candidates.
    #[must_use]
    pub fn ranked(&self) -> Vec<u64> {
        without(&self.hand.counts, &self.standing.without_seat)
    }
}

/// Returns `counts` with zero at the given ballot positions.
fn without(counts: &[u64], positions: &[u32]) -> Vec<u64> {
    let keep = |(count, position): (&u64, u32)| if positions.contains(&position) { 0 } else { *count };
    counts.iter().zip(1..).map(keep).collect()
}

/// The figures of all constituencies at one point in the ledger, with the numbers of protocols, acts and cases.
///
/// It serialises as the API's `Tally`.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct ElectionFigures {
    /// The figures of each constituency, in ascending order of number.
    pub constituencies: Vec<ContestFigures>,
    /// How many units have filed their machine count, as a protocol or as an opening.
    pub machine_protocols: Coverage,
    /// How many units have submitted a hand protocol that is not blocked.
    pub hand_protocols: Coverage,
    /// Units whose hand protocol is blocked because it breaks a hard control relation of its form.
    pub blocked: Vec<UnitId>,
    /// Units annulled by an act in force. They are excluded from all totals, and from the counts of reporting units.
    #[serde(default)]
    pub annulled: Vec<UnitId>,
    /// The units that were ordered to recount and have not filed a hand protocol since then.
    #[serde(default)]
    pub awaiting_recount: Vec<UnitId>,
    /// The leaf indexes of the legal acts in force.
    #[serde(default)]
    pub acts_in_force: Vec<u64>,
    /// Whether any act in force can still be appealed.
    #[serde(default)]
    pub appealable: bool,
    /// The number of complaint cases that have not been decided.
    #[serde(default)]
    pub open_cases: u64,
}

impl ElectionFigures {
    /// Returns the digest that the Results seal carries under rules versions 1 to 3. It is a BLAKE3 hash (context
    /// `tamga 2025 tally v1`) of each constituency's number, machine counts and hand counts. Prefer [`results_digest`],
    /// which supports every rules version.
    #[must_use]
    pub fn digest(&self) -> Digest {
        let rows: Vec<(u32, &Vec<u64>, &Vec<u64>)> =
            self.constituencies.iter().map(|row| (row.constituency, &row.machine.counts, &row.hand.counts)).collect();
        let bytes = codec::encode(&rows);
        Digest(*blake3::Hasher::new_derive_key("tamga 2025 tally v1").update(&bytes).finalize().as_bytes())
    }
}

/// Returns the digest of the results that a Results seal must contain if it is recorded at `time_ms`.
///
/// Since rules version 4, the digest also covers each constituency's [`Bound`], so that the seal states how many
/// ballots were left uncounted. Since version 6, it is the [`outcome_digest`] of the revision that signers name.
#[must_use]
pub fn results_digest(state: &State, time_ms: u64) -> Digest {
    if !Revision::for_ledger(state).is_frozen() {
        return outcome_digest(state, time_ms, Revision::for_statement(state, time_ms));
    }
    if !state.has_rules_4() {
        return tally_at(state, time_ms).digest();
    }
    let legal = state.legal_at(time_ms);
    let groups = Groups::new(state.definition());
    let filings = Filings { state, legal: &legal, groups: &groups };
    let row = |(constituency, result): (&Constituency, CertainResult)| {
        let machine = filings.basis_result(constituency, Basis::Machine).counts;
        (result.constituency, machine, result.counts, result.bound.missing, result.bound.excess)
    };
    let constituencies = state.definition().constituencies().iter();
    let rows: Vec<_> = constituencies.zip(results_without_doubts(state, &legal)).map(row).collect();
    Digest(blake3::derive_key("tamga 2026 tally v2", &codec::encode(&rows)))
}

/// Computes the tally under the acts in force at `time_ms`. An act can be recorded before it takes effect.
pub(crate) fn tally_at(state: &State, time_ms: u64) -> ElectionFigures {
    let legal = state.legal_at(time_ms);
    let certain = if state.has_rules_4() { results_without_doubts(state, &legal) } else { Vec::new() };
    sum_tally(state, &legal, &Groups::new(state.definition()), &certain)
}

/// Builds the tally from each constituency's `certain` result, which rules versions 1 to 3 ignore.
fn sum_tally<'a>(
    state: &State,
    legal: &Legal,
    groups: &Groups,
    certain: impl IntoIterator<Item = &'a CertainResult>,
) -> ElectionFigures {
    let filings = Filings { state, legal, groups };
    let constituencies = state.definition().constituencies().iter();
    let constituencies = match state.has_rules_4() {
        true => constituencies.zip(certain).map(|(one, certain)| convert_certain(filings, one, certain)).collect(),
        false => constituencies.map(|one| compute_without_bound(filings, one)).collect(),
    };
    let protocols = filings.count_protocols();
    ElectionFigures {
        constituencies,
        machine_protocols: protocols.machine,
        hand_protocols: protocols.hand,
        blocked: protocols.blocked,
        annulled: legal.annulled_units.keys().copied().collect(),
        awaiting_recount: standing::list_awaited_recounts(state, legal).collect(),
        acts_in_force: legal.in_force.clone(),
        appealable: legal.appealable,
        open_cases: state.cases().values().filter(|case| case.is_open()).count() as u64,
    }
}

/// Converts a `CertainResult` to a [`ContestFigures`]. The converted result names no winners until all of them are
/// certain.
fn convert_certain(filings: Filings<'_>, constituency: &Constituency, certain: &CertainResult) -> ContestFigures {
    let Filings { state, legal, .. } = filings;
    let (seats, second_round) = certain.seats();
    let mut standing = LegalStatus { second_round, ..LegalStatus::new(state, constituency, legal) };
    standing.apply_declaration(&seats, legal, constituency.number);
    if let Some(declared) = standing.declared.as_mut().filter(|_| certain.calculation.is_some()) {
        // `Seats` can only name candidates, whereas a declaration may name lists or an option.
        declared.as_computed = certain.winners().as_ref() == Some(&declared.positions);
    }
    ContestFigures {
        constituency: constituency.number,
        machine: filings.basis_result(constituency, Basis::Machine),
        hand: certain.hand_result(),
        seats,
        standing,
    }
}

/// Computes one constituency's result, applying the legal acts in `legal`. From rules version 4 onwards, the hand count
/// and the seats are taken from the [`CertainResult`].
pub(crate) fn result_of(state: &State, constituency: &Constituency, legal: &Legal) -> ContestFigures {
    let groups = Groups::new(state.definition());
    let filings = Filings { state, legal, groups: &groups };
    if !state.has_rules_4() {
        return compute_without_bound(filings, constituency);
    }
    convert_certain(filings, constituency, &certain_result_by(state, constituency, legal, Revision::for_ledger(state)))
}

/// Computes one constituency's result under rules versions 1 to 3.
fn compute_without_bound(filings: Filings<'_>, constituency: &Constituency) -> ContestFigures {
    let Filings { state, legal, .. } = filings;
    let number = constituency.number;
    let mut result = ContestFigures {
        constituency: number,
        machine: filings.basis_result(constituency, Basis::Machine),
        hand: filings.basis_result(constituency, Basis::Hand),
        seats: Seats::Incomplete,
        standing: LegalStatus::new(state, constituency, legal),
    };
    if !result.standing.annulled_by.is_empty() {
        result.seats = Seats::Annulled;
    } else if result.hand.is_complete() {
        let lots = legal.lots.get(&number).map_or(&[][..], Vec::as_slice);
        (result.seats, result.standing.second_round) =
            seats_of(SeatRules::new(state.definition()), constituency, &result, lots);
    }
    result.standing.apply_declaration(&result.seats, legal, number);
    result
}

/// How a definition without a counting rule awards seats.
#[derive(Debug, Clone, Copy)]
pub(crate) struct SeatRules {
    /// The gender quota, or 0 for none.
    pub(crate) same_sex_max: u32,
    pub(crate) needs_majority: bool,
}

impl SeatRules {
    pub(crate) fn new(definition: &Definition) -> Self {
        let same_sex_max = definition.seat_rule().map_or(0, |rule| rule.same_sex_max);
        Self { same_sex_max, needs_majority: definition.needs_majority() }
    }
}

/// Determines who is elected, or advances to a second round, in a constituency whose counts are complete.
pub(crate) fn seats_of(
    SeatRules { same_sex_max, needs_majority }: SeatRules,
    constituency: &Constituency,
    result: &ContestFigures,
    lots: &[Vec<u32>],
) -> (Seats, Option<SecondRound>) {
    let candidates = &constituency.candidates;
    let seats = constituency.seats;
    let ranked = result.ranked();
    let counts = &ranked[..];
    let papers = result.hand.remote_uncertain;
    if needs_majority {
        return MajorityContest { candidates, counts, took_part: result.took_part() }.outcome(papers, lots);
    }
    if !(Contest { candidates, counts, seats, same_sex_max }).holds_against(papers) {
        return (Seats::Uncertain { papers }, None);
    }
    (seats_with_lots(candidates, counts, seats, same_sex_max, lots), None)
}

/// Returns the constituency's units whose local counts are still outstanding, in ascending order.
#[must_use]
pub fn units_missing(state: &State, constituency: u32, basis: Basis, legal: &Legal) -> Vec<UnitId> {
    let due = units_of(state, constituency).filter(|id| !legal.is_annulled(*id) && state.is_due(*id, basis));
    let counted =
        |id: &UnitId| state.unit(*id).is_some_and(|unit| own_counts(state, unit, constituency, basis).is_some());
    due.filter(|id| !counted(id)).collect()
}

/// Returns the units that publish a constituency's counts instead of hiding them, sorted by unit id.
fn units_of(state: &State, constituency: u32) -> impl Iterator<Item = UnitId> {
    let definition = state.definition();
    let stations = definition.stations().values();
    let stations = stations.filter(move |station| definition.constituency_shown_by(station) == constituency);
    stations.flat_map(|station| station.units.iter().map(|unit| UnitId { station: station.number, unit: *unit }))
}

/// Returns a unit's counts for its own constituency, or `None` if they are not available yet. The slice is empty if the
/// cell is too small to publish. Such a cell goes into the nationwide total instead.
fn own_counts<'a>(state: &State, unit: &'a UnitState, constituency: u32, basis: Basis) -> Option<&'a [u64]> {
    match basis {
        Basis::Machine if !state.definition().is_protocols_only() => unit.own_opening.as_deref().or_else(|| {
            let cell = unit.cells.get(constituency as usize - 1)?;
            (state.last_batch_is_in(unit) && !state.may_show(u64::from(cell.papers))).then_some(&[][..])
        }),
        _ => unit.protocol(basis).filter(|protocol| !protocol.blocked).map(|protocol| &protocol.counts[..]),
    }
}

pub(crate) fn add(sum: &mut [u64], counts: &[u64]) {
    for (sum, count) in sum.iter_mut().zip(counts) {
        *sum += count;
    }
}
