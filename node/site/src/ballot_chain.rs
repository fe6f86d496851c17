//! Says what has become of a station's ballots, for "Follow my ballot". Its script proves the entries that this names.
//!
//! The answer is the same for every voter of a station, so that a request reveals no more than the station. A visitor's
//! constituency is secret, so their answer must be true of every constituency.

use serde::Serialize;
use tamga_ledger::definition::Definition;
use tamga_ledger::record::UnitId;
use tamga_ledger::tally::{Cause, Reason};

use crate::view::{UnitView, View};

/// The reasons for which a total lacks a unit's hidden ballots.
const UNOPENED: [Reason; 5] = [
    Reason::CellUnproven,
    Reason::NotReleased,
    Reason::NotReleasable,
    Reason::ReplacedInTotal,
    Reason::RemoteTotalMissing,
];

/// Whether ballots are in the total.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize)]
#[serde(rename_all = "kebab-case")]
pub enum BallotStanding {
    /// The vote at the unit is annulled.
    Annulled,
    /// The same, but its hidden ballots may have been added to a total before.
    AnnulledInTotal,
    /// The vote in the ballots' constituency is annulled.
    ContestAnnulled,
    /// The ballots may be for any constituency, and the vote in some is annulled.
    SomeContestsAnnulled,
    /// The unit has no hand protocol.
    NoProtocol,
    /// Its hand protocol is blocked.
    Blocked,
    /// A recount of the unit is awaited.
    Recount,
    /// The ballots are hidden, and may be in no opened total.
    Unopened,
    /// They are in the total, which no seal covers.
    Unsealed,
    /// They are in the sealed total.
    Counted,
}

/// The standing of one unit's ballots.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize)]
pub struct UnitBallots {
    /// The unit.
    pub unit: UnitId,
    /// The number of admitted voters who got a ballot.
    pub issued: u32,
    /// The ballots of the station's own voters.
    pub local: BallotStanding,
    /// The ballots of other stations' voters.
    pub visitors: BallotStanding,
    /// The leaf index of the Results seal.
    pub seal: Option<u64>,
}

/// Returns the field `ballots` of `/api/v1/stations/{number}`.
#[must_use]
pub fn describe_station(view: &View, definition: &Definition, station: u32) -> Vec<UnitBallots> {
    let home = Some(definition.shown_constituency(station)).filter(|home| *home != 0);
    let seal = view.supplement.statuses.iter().find_map(|status| status.seal.as_ref()).map(|seal| seal.leaf);
    let describe = |unit: &UnitView| UnitBallots {
        unit: unit.unit,
        issued: unit.identified_local.saturating_add(unit.identified_remote).saturating_sub(unit.without_ballot),
        local: find_standing(view, unit, home),
        visitors: find_standing(view, unit, None),
        seal,
    };
    view.units_of(station).iter().map(|unit| describe(unit)).collect()
}

/// Returns the standing of a unit's ballots for one constituency, or for an unknown one.
fn find_standing(view: &View, unit: &UnitView, constituency: Option<u32>) -> BallotStanding {
    let results = &view.results;
    let contests =
        || results.constituencies.iter().filter(|row| constituency.is_none_or(|one| one == row.constituency));
    let annulled = contests().filter(|row| !row.standing.annulled_by.is_empty()).count();
    let details = view.supplement.unit(unit.unit);
    // Before rules version 4, a view does not say how many ballots are hidden.
    let has_hidden =
        details.map_or(unit.identified_remote > 0, |one| one.hidden.is_some_and(|cells| cells.ballots > 0));
    let may_be_hidden =
        unit.hand.as_ref().is_some_and(|hand| hand.counts.is_empty() || (has_hidden && constituency.is_none()));
    let hidden_are = |reasons: &[Reason]| may_be_hidden && may_concern(view, unit.unit, reasons);
    let is_sealed =
        |number| view.supplement.status(number).and_then(|one| one.seal.as_ref()).is_some_and(|seal| seal.is_current);

    if annulled > 0 && annulled == contests().count() {
        return BallotStanding::ContestAnnulled;
    }
    if results.annulled.contains(&unit.unit) {
        let is_in_total = hidden_are(&[Reason::AnnulledInTotal]);
        return if is_in_total { BallotStanding::AnnulledInTotal } else { BallotStanding::Annulled };
    }
    match &unit.hand {
        None => BallotStanding::NoProtocol,
        Some(hand) if hand.blocked || details.is_some_and(|one| one.blocked.is_some()) => BallotStanding::Blocked,
        Some(_) if results.awaiting_recount.contains(&unit.unit) => BallotStanding::Recount,
        Some(_) if annulled > 0 => BallotStanding::SomeContestsAnnulled,
        Some(_) if hidden_are(&UNOPENED) => BallotStanding::Unopened,
        Some(_) if contests().all(|row| is_sealed(row.constituency)) => BallotStanding::Counted,
        Some(_) => BallotStanding::Unsealed,
    }
}

/// Returns whether a result may be uncertain about this unit's ballots for one of these reasons. A cause lists only its
/// largest units, and results before rules version 4 have no causes.
fn may_concern(view: &View, unit: UnitId, reasons: &[Reason]) -> bool {
    let may_include = |cause: &Cause| {
        let is_abridged = cause.units.is_empty() || (cause.units.len() as u64) < cause.unit_count;
        is_abridged || cause.units.iter().any(|one| one.unit == unit)
    };
    let results = &view.supplement.certain;
    let mut causes = results.iter().flat_map(|result| &result.bound.causes);
    results.is_empty() || causes.any(|cause| reasons.contains(&cause.reason) && may_include(cause))
}
