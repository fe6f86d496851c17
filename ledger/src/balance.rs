//! What a unit reports of its voters and papers, compared with what the ledger has of them; and which differences are explained
//! by voters whom another unit had identified already.

use crate::record::UnitId;
use crate::rules::phases::Counters;
use crate::state::{State, UnitState};
use crate::verdict::FlagCode;
use minicbor::{Decode, Encode};
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;

/// When a report is made.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Moment {
    /// Voting goes on.
    Running,
    /// The final report: ledger and station have to agree.
    Close,
}

/// What does not add up.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Term {
    /// `reported`: ballots printed less those spoiled. `due`: voters identified less those without a ballot.
    Ballots,
    /// `reported`: slips kept. `due`: voters identified; as many fewer as went without a ballot are in order.
    Slips,
    /// `reported`: papers scanned. `due`: at most so many, the voters identified less those without a ballot.
    Papers,
    /// `reported`: voters identified with the own constituency's ballot. `due`: those whom the ledger admitted.
    IdentifiedLocal,
    /// `reported`: voters identified with another constituency's ballot. `due`: those whom the ledger admitted.
    IdentifiedRemote,
    /// `reported`: papers scanned. `due`: papers in the ballot batches.
    Scanned,
    /// `reported`: the sum of all counters that fell. `due`: what it was in the report before.
    Fell,
}

impl Term {
    /// The flag that a report gets for it.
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

/// One discrepancy with its two figures.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub struct Discrepancy {
    /// What does not add up.
    pub term: Term,
    /// What the station reports.
    pub reported: u64,
    /// What it should be, as the term says.
    pub due: u64,
}

/// Everything that does not add up in these counters of this unit, in the order of [`Term`].
#[must_use]
pub fn discrepancies(counters: &Counters, unit: &UnitState, moment: Moment) -> Vec<Discrepancy> {
    let c = counters;
    let identified = u64::from(c.identified_local) + u64::from(c.identified_remote);
    let printed = u64::from(c.printed_own) + u64::from(c.printed_other);
    let with_ballot = identified.saturating_sub(unit.voided.len() as u64);
    let given = printed.saturating_sub(u64::from(c.spoiled));
    let (slips, scanned) = (u64::from(c.slips), u64::from(c.scanned));
    let mut found = Vec::new();
    let mut check = |holds: bool, term, reported, due| {
        if !holds {
            found.push(Discrepancy { term, reported, due });
        }
    };
    check(given == with_ballot, Term::Ballots, given, with_ballot);
    check((with_ballot..=identified).contains(&slips), Term::Slips, slips, identified);
    check(scanned <= with_ballot, Term::Papers, scanned, with_ballot);
    let close = moment == Moment::Close;
    let identified = [
        (Term::IdentifiedLocal, c.identified_local, unit.identified_local),
        (Term::IdentifiedRemote, c.identified_remote, unit.identified_remote),
    ];
    for (term, reported, admitted) in identified {
        let holds = if close { reported == admitted } else { unit.offline || reported <= admitted };
        check(holds, term, u64::from(reported), u64::from(admitted));
    }
    let papers = unit.papers();
    check(if close { scanned == papers } else { scanned >= papers }, Term::Scanned, scanned, papers);
    if let Some(before) = &unit.reported {
        let pairs = before.each().into_iter().zip(c.each()).filter(|(before, now)| now < before);
        let (before, now) =
            pairs.fold((0, 0), |sum, (before, now)| (sum.0 + u64::from(before), sum.1 + u64::from(now)));
        check(before == now, Term::Fell, now, before);
    }
    found
}

impl UnitState {
    /// What does not add up in the last balance or final report, compared with the ledger as it is now.
    #[must_use]
    pub fn reported_discrepancies(&self) -> Vec<Discrepancy> {
        let moment = if self.closing.is_some() { Moment::Close } else { Moment::Running };
        self.reported.as_ref().map_or_else(Vec::new, |counters| discrepancies(counters, self, moment))
    }
}

impl State {
    /// Which of these terms of a unit's last report are explained by voters whom another unit had identified already,
    /// with the leaves of the second identifications.
    ///
    /// Such a voter got a paper here and stands in the station's counters, but the ledger counts them where they came
    /// first.
    #[must_use]
    pub fn explained_by_collisions(&self, id: UnitId) -> BTreeMap<Term, Vec<u64>> {
        let found = self.unit(id).map_or_else(Vec::new, UnitState::reported_discrepancies);
        let explained = found.into_iter().filter_map(|one| {
            let remote = match one.term {
                Term::IdentifiedLocal => false,
                Term::IdentifiedRemote => true,
                _ => return None,
            };
            let again = self.admitted_elsewhere(id).filter(|collision| collision.remote == remote);
            let leaves: Vec<u64> = again.map(|collision| collision.leaf).collect();
            let more = one.reported.checked_sub(one.due)?;
            (more <= leaves.len() as u64).then_some((one.term, leaves))
        });
        explained.collect()
    }

    /// Second identifications by this unit of voters whom another unit had admitted. A voter whom the unit itself admitted twice
    /// got two ballots there, and explains nothing.
    fn admitted_elsewhere(&self, id: UnitId) -> impl Iterator<Item = &Collision> {
        let elsewhere = move |one: &&Collision| one.unit == id && one.first_unit.is_some_and(|first| first != id);
        self.collisions().iter().filter(elsewhere)
    }

    /// Leaves of the collisions that explain why reports or batches of a unit have this flag; none if something else is
    /// wrong as well.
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
    /// All eight, in the format's order.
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

/// Most collisions that are remembered; more are counted only. Each costs room in the state of every node.
const COLLISIONS_MAX: usize = 65_536;

/// One voter, identified twice.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Encode, Decode, Serialize, Deserialize)]
#[cbor(array)]
pub struct Collision {
    /// Leaf of the second identification, which the ledger does not count.
    #[n(0)]
    pub leaf: u64,
    /// The unit that made it.
    #[n(1)]
    pub unit: UnitId,
    /// The voter got another constituency's ballot there.
    #[n(2)]
    pub remote: bool,
    /// Leaf of the first identification, which admitted the voter.
    #[n(3)]
    pub first_leaf: u64,
    /// The unit that made that one; none if no unit has it, in a ledger that states what is not so.
    #[n(4)]
    pub first_unit: Option<UnitId>,
}

impl State {
    /// Collisions in the order of recording.
    #[must_use]
    pub fn collisions(&self) -> &[Collision] {
        &self.collisions
    }

    /// Collisions in which this unit identified the voter, first or second.
    pub fn collisions_of(&self, unit: UnitId) -> impl Iterator<Item = &Collision> {
        self.collisions.iter().filter(move |one| one.unit == unit || one.first_unit == Some(unit))
    }

    pub(crate) fn remember_collision(&mut self, leaf: u64, unit: UnitId, remote: bool, first_leaf: u64) {
        if self.collisions.len() >= COLLISIONS_MAX {
            return;
        }
        let first_unit = u32::try_from(first_leaf).ok().and_then(|leaf| self.admitted_at(leaf));
        self.collisions.push(Collision { leaf, unit, remote, first_leaf, first_unit });
    }
}
