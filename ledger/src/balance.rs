//! Reconciles the voter and ballot counters that a unit reports with the ledger's own figures, and finds the
//! differences that are explained by voters whom another unit had already identified.

use crate::record::UnitId;
use crate::rules::phases::Counters;
use crate::state::{State, UnitState};
use crate::verdict::FlagCode;
use minicbor::{Decode, Encode};
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;

/// The point in the day at which a unit reports its counters: either while polls are open or at closing.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Moment {
    /// An interim report, made while polls are open.
    Running,
    /// The report made at closing, in which the station's counters must match those in the ledger.
    Close,
}

/// A reconciliation check on the counters that a unit reports. A failed check produces a [`Discrepancy`], whose
/// `reported` and `due` fields are described on each variant.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum BalanceCheck {
    /// Checks the number of ballots issued. The reported figure is the number of ballots printed minus those spoiled.
    /// The expected figure is the number of identified voters who received a ballot.
    Ballots,
    /// Checks that the unit kept one paper identification slip for each identified voter. `reported` is the number of
    /// slips, and `due` is the number of voters. A slip may be missing if the voter received no ballot.
    Slips,
    /// Checks that the unit did not scan too many ballots. `reported` is the number scanned. It must not exceed `due`,
    /// the number of identified voters who received a ballot.
    Papers,
    /// Checks the number of identified voters from the station's own constituency. `reported` is the unit's count, and
    /// `due` is the ledger's count.
    IdentifiedLocal,
    /// Checks the number of identified voters from other constituencies. `reported` is the unit's count, and `due` is
    /// the ledger's count.
    IdentifiedRemote,
    /// Checks the number of ballots scanned. `reported` is the unit's count, and `due` is the total from its ballot
    /// batch records.
    Scanned,
    /// Checks that none of the unit's counters has decreased since its previous report. In a discrepancy, `reported` is
    /// the sum of the counters that decreased, and `due` is their sum in the previous report.
    Fell,
}

impl BalanceCheck {
    /// Returns the flag that a report gets when this check fails.
    #[must_use]
    pub const fn flag(self) -> FlagCode {
        match self {
            Self::Ballots | Self::Slips => FlagCode::BalanceBroken,
            Self::Papers => FlagCode::PapersAboveIdentified,
            Self::IdentifiedLocal | Self::IdentifiedRemote | Self::Scanned => FlagCode::CountersDiffer,
            Self::Fell => FlagCode::CountersFell,
        }
    }
}

/// A failed reconciliation check, with the reported and the expected figure.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub struct Discrepancy {
    /// The check that failed.
    pub term: BalanceCheck,
    /// The figure that the station reported.
    pub reported: u64,
    /// The figure that the station should have reported, according to the failed check.
    pub due: u64,
}

/// Checks a unit's reported counters and returns all discrepancies, in the order of [`BalanceCheck`].
#[must_use]
pub fn discrepancies(counters: &Counters, unit: &UnitState, moment: Moment) -> Vec<Discrepancy> {
    let c = counters;
    let identified = u64::from(c.identified_local) + u64::from(c.identified_remote);
    let printed = u64::from(c.printed_own) + u64::from(c.printed_other);
    let with_ballot = identified.saturating_sub(unit.voided.len() as u64);
    let given = printed.saturating_sub(u64::from(c.spoiled));
    let slips = u64::from(c.slips);
    let scanned = u64::from(c.scanned);
    let mut found = Vec::new();
    let mut check = |holds: bool, term, reported, due| {
        if !holds {
            found.push(Discrepancy { term, reported, due });
        }
    };
    check(given == with_ballot, BalanceCheck::Ballots, given, with_ballot);
    check((with_ballot..=identified).contains(&slips), BalanceCheck::Slips, slips, identified);
    check(scanned <= with_ballot, BalanceCheck::Papers, scanned, with_ballot);
    let close = moment == Moment::Close;
    let identified = [
        (BalanceCheck::IdentifiedLocal, c.identified_local, unit.identified_local),
        (BalanceCheck::IdentifiedRemote, c.identified_remote, unit.identified_remote),
    ];
    for (term, reported, admitted) in identified {
        let holds = if close { reported == admitted } else { unit.offline || reported <= admitted };
        check(holds, term, u64::from(reported), u64::from(admitted));
    }
    let papers = unit.papers();
    check(if close { scanned == papers } else { scanned >= papers }, BalanceCheck::Scanned, scanned, papers);
    if let Some(before) = &unit.reported {
        let pairs = before.each().into_iter().zip(c.each()).filter(|(before, now)| now < before);
        let (before, now) =
            pairs.fold((0, 0), |sum, (before, now)| (sum.0 + u64::from(before), sum.1 + u64::from(now)));
        check(before == now, BalanceCheck::Fell, now, before);
    }
    found
}

impl UnitState {
    /// Compares the counters in the unit's latest report with the ledger's current figures, and returns the
    /// discrepancies.
    #[must_use]
    pub fn reported_discrepancies(&self) -> Vec<Discrepancy> {
        let moment = if self.closing.is_some() { Moment::Close } else { Moment::Running };
        self.reported.as_ref().map_or_else(Vec::new, |counters| discrepancies(counters, self, moment))
    }
}

impl State {
    /// Finds the checks that failed in a unit's latest report and could be explained by duplicate identifications. Maps
    /// each such check to the leaf indices of those identifications.
    ///
    /// A voter who was already identified at another unit may still have received a ballot at this one. This unit's
    /// counters then include the voter, but the ledger counts the voter only at the first unit.
    #[must_use]
    pub fn explained_by_collisions(&self, id: UnitId) -> BTreeMap<BalanceCheck, Vec<u64>> {
        let found = self.unit(id).map_or_else(Vec::new, UnitState::reported_discrepancies);
        let explained = found.into_iter().filter_map(|one| {
            let remote = match one.term {
                BalanceCheck::IdentifiedLocal => false,
                BalanceCheck::IdentifiedRemote => true,
                _ => return None,
            };
            let again = self.admitted_elsewhere(id).filter(|collision| collision.remote == remote);
            let leaves: Vec<u64> = again.map(|collision| collision.leaf).collect();
            let more = one.reported.checked_sub(one.due)?;
            (more <= leaves.len() as u64).then_some((one.term, leaves))
        });
        explained.collect()
    }

    /// Returns the collisions in which this unit identified a voter who was already admitted at another unit.
    /// Identifying a voter twice at this unit does not count, because the unit's own error cannot excuse a discrepancy
    /// in its counters.
    fn admitted_elsewhere(&self, id: UnitId) -> impl Iterator<Item = &Collision> {
        let elsewhere = move |one: &&Collision| one.unit == id && one.first_unit.is_some_and(|first| first != id);
        self.collisions_of(id).filter(elsewhere)
    }

    /// Checks whether a flag on a unit's reports or ballot batches is fully explained by duplicate identifications. If
    /// so, returns the leaf indices of those identifications. Otherwise returns an empty list.
    #[must_use]
    pub fn flag_explained_by_collisions(&self, id: UnitId, code: FlagCode) -> Vec<u64> {
        let Some(unit) = self.unit(id) else { return Vec::new() };
        match code {
            FlagCode::CountersDiffer => {
                let mut explained = self.explained_by_collisions(id);
                let all = unit.reported_discrepancies().into_iter().filter(|one| one.term.flag() == code);
                let leaves: Option<Vec<Vec<u64>>> = all.map(|one| explained.remove(&one.term)).collect();
                leaves.unwrap_or_default().concat()
            }
            FlagCode::PapersAboveIdentified => {
                let more = unit.papers().saturating_sub(unit.with_ballot());
                let again = self.admitted_elsewhere(id);
                let leaves: Vec<u64> = again.map(|collision| collision.leaf).collect();
                if more <= leaves.len() as u64 { leaves } else { Vec::new() }
            }
            _ => Vec::new(),
        }
    }
}

impl Counters {
    /// Returns the eight counters that a unit reports, in the order of the wire format.
    #[must_use]
    pub const fn each(&self) -> [u32; 8] {
        let Self {
            identified_local,
            identified_remote,
            slips,
            signatures,
            printed_own,
            printed_other,
            spoiled,
            scanned,
        } = *self;
        [identified_local, identified_remote, slips, signatures, printed_own, printed_other, spoiled, scanned]
    }
}

/// Maximum number of collisions (voters identified twice) that are stored, since each takes space in every node's
/// state. Any further collisions are counted but not stored.
const COLLISIONS_MAX: usize = 65_536;

/// A voter who was identified twice.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Encode, Decode, Serialize, Deserialize)]
#[cbor(array)]
pub struct Collision {
    /// The leaf index of the voter's second identification, which the ledger does not count.
    #[n(0)]
    pub leaf: u64,
    /// The unit that made the second identification.
    #[n(1)]
    pub unit: UnitId,
    /// Whether the voter's second identification was for remote voting (with the ballot of a constituency other than
    /// the unit's own).
    #[n(2)]
    pub remote: bool,
    /// The leaf index of the first identification, which admitted the voter.
    #[n(3)]
    pub first_leaf: u64,
    /// The unit that first identified the voter, or `None` if no unit has a record of admitting them. `None` is only
    /// possible if the ledger contains false statements.
    #[n(4)]
    pub first_unit: Option<UnitId>,
}

impl State {
    /// Returns the collisions (voters identified twice) in the order in which they were recorded.
    #[must_use]
    pub fn collisions(&self) -> &[Collision] {
        self.voters.collisions.as_slice()
    }

    /// Returns the collisions (voters identified twice) in which this unit made either the first or the second
    /// identification.
    pub fn collisions_of(&self, unit: UnitId) -> impl Iterator<Item = &Collision> {
        self.voters.collisions.involving(unit)
    }

    pub(crate) fn remember_collision(&mut self, leaf: u64, unit: UnitId, remote: bool, first_leaf: u64) {
        if self.collisions().len() >= COLLISIONS_MAX {
            return;
        }
        let first_unit = self.find_admitting_unit(unit.station, first_leaf);
        self.voters.collisions.push(Collision { leaf, unit, remote, first_leaf, first_unit });
    }
}
