//! Computes turnout and results from an audited state.

use super::CertainView;
use serde::Serialize;
use std::borrow::Cow;
use std::fmt;
use tamga_ledger::ids::RecordId;
use tamga_ledger::kinds::{Basis, Issuer, OfficialHour, Stage};
use tamga_ledger::record::{Scope, UnitId};
use tamga_ledger::results::Results;
use tamga_ledger::state::{RecordedAct, State};
use tamga_ledger::tally::{
    CertainResult, ContestFigures, Coverage, Difference, ElectionFigures, Flip, Margin, Shares, UnitResult,
    differences, flips, margins, permille, share, shares, unit_results, units_missing,
};

/// Cumulative turnout at one official reporting time.
#[derive(Debug, Clone, PartialEq, Eq, Serialize)]
pub struct HourTurnout {
    /// The label of the reporting time. The last row of the turnout table is labelled `final` even while the polls are
    /// open, and gives the total so far.
    pub label: String,
    /// Whether this reporting time is still in the future. If so, this row holds the turnout so far, and tables omit
    /// it.
    pub to_come: bool,
    /// Voters admitted so far with a ballot for the station's own constituency.
    pub local: u64,
    /// The number of voters admitted so far to vote in a constituency other than the station's own.
    pub remote: u64,
    /// Turnout in tenths of a per cent of the roll, or `None` if it cannot be computed.
    pub permille: Option<u64>,
    /// Turnout in hundredths of a per cent, which is the precision that pages and tables show.
    pub hundredths: Option<u32>,
}

/// The turnout and results that `tamga results` prints.
#[derive(Debug, Clone, Serialize)]
pub struct ResultsView {
    /// Voters on the roll.
    pub roll: u64,
    /// Identifications rejected because the voter had already been admitted.
    pub second_attempts: u64,
    /// Identifications rejected because the voter was at the wrong station.
    pub wrong_station: u64,
    /// Offline identifications of voters who had already been admitted.
    pub conflicts: u64,
    /// The number of ballots in all batches that the scanners have recorded.
    pub papers: u64,
    /// Turnout at each official reporting time.
    pub turnout: Vec<HourTurnout>,
    /// Whether the Results seal has been recorded. The results may have changed since.
    pub sealed: bool,
    /// The vote counts, and the effect of the acts in force.
    pub tally: ElectionFigures,
    /// Figures derived from the tally, by constituency.
    pub constituencies: Vec<ConstituencyView>,
    /// Each unit's result for its own constituency. Here and in the other lists, unused spare stations are left out.
    pub units: Vec<UnitResult>,
    /// Units whose machine and hand counts differ, largest difference first.
    pub differences: Vec<Difference>,
    /// The number of units whose machine and hand counts could be compared, and the total number of units. Units that
    /// have no shown constituency are not included.
    pub compared: Coverage,
    /// Legal acts, in the order they were recorded.
    pub acts: Vec<ActView>,
    /// Units whose hand protocol is missing or excluded from the totals.
    pub without_hand_protocol: Vec<UnitId>,
    /// Units whose machine protocol is missing.
    pub without_machine_protocol: Vec<UnitId>,
}

/// Figures derived from one constituency's result.
#[derive(Debug, Clone, Serialize)]
pub struct ConstituencyView {
    /// The constituency's number.
    pub constituency: u32,
    /// The official result.
    #[serde(skip)]
    pub result: CertainResult,
    /// The vote share of each candidate, followed by the share of "against all". Under rules versions 1 to 3, the
    /// denominator is the number of valid votes. From version 4, the election's definition specifies it.
    pub shares: Shares,
    /// How many units the vote shares are based on.
    pub coverage: Coverage,
    /// By how many votes each candidate won or missed a seat, or `None` while the outcome is undetermined.
    pub margins: Option<Vec<Margin>>,
    /// The stations and units whose annulment or reinstatement would change who wins a seat or advances to the second
    /// round.
    pub flips: Vec<Flip>,
    /// Units that have not yet delivered the hand count for their own constituency.
    pub missing_by_hand: Vec<UnitId>,
    /// Units that have not yet delivered the machine count for their own constituency.
    pub missing_by_machine: Vec<UnitId>,
}

/// A legal act, prepared for display and for JSON.
#[derive(Debug, Clone, Serialize)]
pub struct ActView {
    /// The record's leaf index.
    pub leaf: u64,
    /// The id of the act's record.
    pub id: String,
    /// When the act was added to the ledger, in milliseconds (UTC).
    pub recorded_ms: u64,
    /// The legal act's reference number, as assigned by its issuer.
    pub number: String,
    /// The act's date, as stated by the body that issued it.
    pub date: String,
    /// The kind of body that issued the act, or `None` if its code is not recognised.
    pub issuer: Option<Issuer>,
    /// A number that distinguishes the act's issuer from other authorities of the same kind, such as other courts. It
    /// is 0 if there is only one such authority.
    pub issuer_number: u32,
    /// The machine-readable name of the act's effect.
    pub effect: &'static str,
    /// The subject of this legal act: either a place, such as a station, or another act.
    pub about: ActSubject,
    /// When the act takes effect, in milliseconds (UTC). 0 means as soon as it is recorded.
    pub effective_ms: u64,
    /// Whether the act can no longer be appealed.
    pub final_act: bool,
    /// Whether the act is in force at this ledger size.
    pub in_force: bool,
    /// The digest of the act's document.
    pub document: String,
}

/// The subject of an act. It is written as `act ID`, `the election`, `constituency N`, `station N` or `unit N/M`, both
/// in text and in JSON.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum ActSubject {
    /// Another legal act, identified by its record id.
    Act(RecordId),
    /// The act concerns the whole election, a constituency, a station or a unit.
    Place(Scope),
}

impl fmt::Display for ActSubject {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Act(act) => write!(out, "act {act}"),
            Self::Place(Scope::Election) => out.write_str("the election"),
            Self::Place(Scope::Constituency(number)) => write!(out, "constituency {number}"),
            Self::Place(Scope::Station(number)) => write!(out, "station {number}"),
            Self::Place(Scope::Unit(unit)) => write!(out, "unit {}", unit.format_numbers()),
        }
    }
}

impl Serialize for ActSubject {
    fn serialize<S: serde::Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        serializer.collect_str(self)
    }
}

fn act_view(act: &RecordedAct, in_force: &[u64]) -> ActView {
    let about = match (act.act.effect.about(), act.scope) {
        (Some(other), _) => ActSubject::Act(*other),
        (None, scope) => ActSubject::Place(scope),
    };
    ActView {
        leaf: act.leaf,
        id: act.id.to_string(),
        recorded_ms: act.recorded_ms,
        number: act.act.number.clone(),
        date: act.act.date.clone(),
        issuer: act.act.issuer.known(),
        issuer_number: act.act.issuer_number,
        effect: act.act.effect.slug(),
        about,
        effective_ms: act.act.effective_ms,
        final_act: act.act.final_act.is_true(),
        in_force: in_force.contains(&act.leaf),
        document: act.act.document.to_string(),
    }
}

fn constituencies(state: &State, results: &Results) -> Vec<ConstituencyView> {
    let legal = &results.legal;
    let list_missing = |constituency, basis| {
        let units = units_missing(state, constituency, basis, legal).into_iter();
        units.filter(|unit| !state.is_unused_spare(unit.station)).collect()
    };
    let view = |(row, result): (&ContestFigures, Cow<'_, CertainResult>)| ConstituencyView {
        constituency: row.constituency,
        shares: match results.contest(row.constituency) {
            Some((contest, _)) if state.rules() >= 4 => contest.result.shares.clone(),
            _ => shares(&row.valid()),
        },
        result: result.into_owned(),
        coverage: row.hand.coverage,
        margins: margins(state.definition(), row),
        flips: if state.definition().is_parallel() { Vec::new() } else { flips(state, row, legal) },
        missing_by_hand: list_missing(row.constituency, Basis::Hand),
        missing_by_machine: list_missing(row.constituency, Basis::Machine),
    };
    results.tally.constituencies.iter().zip(results.official(state.definition())).map(view).collect()
}

/// Computes turnout and results from an audited state.
#[must_use]
pub fn results(state: &State) -> ResultsView {
    build_view(state, &Results::new(state))
}

/// Like [`results`], together with the [`CertainView`] of the same computation.
#[must_use]
pub fn result_views(state: &State) -> (ResultsView, CertainView) {
    let results = Results::new(state);
    (build_view(state, &results), CertainView::from_results(state, results))
}

fn build_view(state: &State, results: &Results) -> ResultsView {
    let counts = state.counts();
    let certain: Vec<_> = results.contests.iter().map(|contest| &contest.result).collect();
    let tally = results.tally.clone();
    let (differences, compared) = differences(state);
    let (roll, turnout) = if state.definition().is_protocols_only() {
        turnout_from_protocols(state, &certain)
    } else {
        (counts.roll, turnout(state))
    };
    let mut units = unit_results(state, &results.legal);
    units.retain(|one| !state.is_unused_spare(one.unit.station));
    ResultsView {
        roll,
        second_attempts: counts.second_attempts,
        wrong_station: counts.wrong_station,
        conflicts: counts.conflicts,
        papers: counts.papers,
        turnout,
        sealed: state.seal(Stage::Results).is_some(),
        constituencies: constituencies(state, results),
        units,
        differences,
        compared,
        acts: state.acts().iter().map(|act| act_view(act, &tally.acts_in_force)).collect(),
        without_hand_protocol: without_protocol(state, Basis::Hand),
        without_machine_protocol: without_protocol(state, Basis::Machine),
        tally,
    }
}

/// Returns the units whose machine count or hand protocol is expected but is missing or excluded from the totals.
fn without_protocol(state: &State, basis: Basis) -> Vec<UnitId> {
    let legal = state.legal();
    let due = state.definition().units().filter(|unit| !legal.is_annulled(*unit) && state.is_due(*unit, basis));
    let counted = |unit: &UnitId| {
        if basis == Basis::Machine {
            return state.has_machine_count(*unit);
        }
        state.unit(*unit).and_then(|unit| unit.protocol(basis)).is_some_and(|protocol| !protocol.blocked)
    };
    due.filter(|unit| !counted(unit) && !state.is_unused_spare(unit.station)).collect()
}

fn turnout(state: &State) -> Vec<HourTurnout> {
    let hours = state.election().map_or(&[][..], |election| &election.official_hours);
    let identified = |column: usize| {
        let counts = state.turnout().iter().filter_map(|row| row.get(column));
        counts.fold((0, 0), |(local, remote), count| (local + u64::from(count.local), remote + u64::from(count.remote)))
    };
    let counts: Vec<(u64, u64)> = (0..=hours.len()).map(identified).collect();
    cumulative_turnout(hours, &counts, state.counts().roll, state.time_ms())
}

/// Returns the cumulative turnout at each official hour, followed by the total. Future hours are included, because API
/// clients look up rows by index.
fn cumulative_turnout(hours: &[OfficialHour], counts: &[(u64, u64)], roll: u64, now_ms: u64) -> Vec<HourTurnout> {
    let mut local = 0_u64;
    let mut remote = 0_u64;
    let at = |(place, (own, other)): (usize, &(u64, u64))| {
        local += *own;
        remote += *other;
        let hour = hours.get(place);
        let to_come = hour.is_some_and(|hour| hour.at_ms > now_ms);
        let label = hour.map_or_else(|| "final".to_owned(), |hour| hour.label.clone());
        let voted = local + remote;
        let hundredths = share(voted, roll).ok();
        let permille = permille(voted, roll).ok().map(u64::from);
        HourTurnout { label, to_come, local, remote, permille, hundredths }
    };
    counts.iter().enumerate().map(at).collect()
}

/// Returns the electorate of a ledger of protocols, and its turnout as a single final row.
fn turnout_from_protocols(state: &State, results: &[&CertainResult]) -> (u64, Vec<HourTurnout>) {
    let electorate = results.iter().map(|result| result.turnout.roll).fold(0, u64::saturating_add);
    let voters = results.iter().map(|result| result.turnout.voters).fold(0, u64::saturating_add);
    let remote =
        results.iter().flat_map(|result| &result.remote_counts).copied().fold(0, u64::saturating_add).min(voters);
    (electorate, cumulative_turnout(&[], &[(voters - remote, remote)], electorate, state.time_ms()))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn future_turnout_hours_are_marked_in_results() {
        let hour = |(label, at_ms): (&str, u64)| OfficialHour { label: label.to_owned(), at_ms };
        let hours = [("10:00", 1_000), ("12:00", 2_000), ("14:00", 3_000)].map(hour);
        let rows_at = |now_ms| {
            let rows = cumulative_turnout(&hours, &[(10, 1), (5, 0), (0, 0), (0, 0)], 100, now_ms);
            rows.into_iter().map(|row| (row.local + row.remote, row.to_come)).collect::<Vec<_>>()
        };
        assert_eq!(rows_at(1_500), [(11, false), (16, true), (16, true), (16, false)]);
        assert!(rows_at(3_000).iter().all(|(_, to_come)| !to_come));
    }
}
