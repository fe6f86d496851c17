//! Checks the promise against what the desks did, and against the ledger at the end of the day.

use crate::world::Voter;
use std::collections::BTreeSet;

/// How a voter's visit ended.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Outcome {
    /// The desk was online, and handed out a ballot.
    Ballot,
    /// The desk handed out a ballot without a verdict, going by its offline list.
    OfflineBallot,
    /// The voter left without a ballot. Holds the name of the desk's last answer.
    TurnedAway(String),
}

/// One voter's visit to a desk.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Visit {
    /// The station that the voter came to.
    pub station: u32,
    /// The voter.
    pub voter: Voter,
    /// Whether the voter had been removed from the roll.
    pub is_removed: bool,
    /// Whether the station could reach a healthy majority and a healthy registry instance.
    pub had_connection: bool,
    /// The result of the visit.
    pub outcome: Outcome,
}

impl Visit {
    pub(super) const fn has_ballot(&self) -> bool {
        matches!(self.outcome, Outcome::Ballot | Outcome::OfflineBallot)
    }
}

/// The ledger's verdict on an identification.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Finding {
    /// The record admitted the voter.
    Admission,
    /// The record is accepted, and flagged because the voter had been admitted before.
    Collision,
    /// The record is rejected.
    Rejection,
}

/// An identification on the ledger.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Identification {
    /// The entry's index.
    pub leaf: u64,
    /// The station whose device signed the record.
    pub station: u32,
    /// The voter whom the record names.
    pub voter: Voter,
    /// The verdict.
    pub finding: Finding,
}

/// The ledger's account of the voters at the end of a drill.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct LedgerReport {
    /// All identifications.
    pub identifications: Vec<Identification>,
    /// The entries that the audit of a downloaded copy reports as offline duplicates.
    pub reported_duplicates: BTreeSet<u64>,
    /// The number of voters on a node's public site.
    pub turnout: u64,
}

/// Checks that the desks gave ballots to everyone who had a right to one, and to nobody else while they were online.
///
/// # Errors
/// Describes the first visit that breaks the promise.
pub fn check_desks(visits: &[Visit]) -> Result<(), String> {
    for (index, visit) in visits.iter().enumerate() {
        let Visit { station, voter, .. } = *visit;
        let earlier: Vec<&Visit> =
            visits[..index].iter().filter(|one| one.voter == voter && one.has_ballot()).collect();
        let is_online_ballot = |one: &Visit| one.outcome == Outcome::Ballot;
        let is_entitled = earlier.is_empty() && !visit.is_removed;
        let violation = match visit.outcome {
            Outcome::TurnedAway(_) if is_entitled && voter.home == station => "an own voter got no ballot",
            Outcome::TurnedAway(_) if is_entitled && visit.had_connection => "a visitor got no ballot",
            Outcome::TurnedAway(_) => continue,
            _ if earlier.iter().any(|one| one.station == station) => "one desk gave a voter two ballots",
            Outcome::OfflineBallot if voter.home != station => "a visitor got a ballot offline",
            Outcome::Ballot if visit.is_removed => "a removed voter got a ballot online",
            Outcome::Ballot if earlier.iter().copied().any(is_online_ballot) => "a voter got two ballots online",
            Outcome::Ballot | Outcome::OfflineBallot => continue,
        };
        return Err(format!("{violation}: {visit:?}"));
    }
    Ok(())
}

/// Checks that the ledger accounts for every ballot, that its audit shows every duplicate, and that its turnout is the
/// number of voters who got a ballot.
///
/// # Errors
/// Describes the first difference between the desks and the ledger.
pub fn check_ledger(visits: &[Visit], ledger: &LedgerReport) -> Result<(), String> {
    let identified = ledger.identifications.iter().map(|one| one.voter);
    let voters: BTreeSet<Voter> = visits.iter().map(|visit| visit.voter).chain(identified).collect();
    for voter in voters {
        let visits: Vec<&Visit> = visits.iter().filter(|visit| visit.voter == voter).collect();
        let records: Vec<&Identification> = ledger.identifications.iter().filter(|one| one.voter == voter).collect();
        check_voter(&visits, &records, &ledger.reported_duplicates)
            .map_err(|violation| format!("{violation}: {visits:?}, {records:?}"))?;
    }
    let served = visits.iter().filter(|visit| visit.has_ballot() && !visit.is_removed);
    let served: BTreeSet<Voter> = served.map(|visit| visit.voter).collect();
    if ledger.turnout != served.len() as u64 {
        return Err(format!("the site's turnout is {}, but {} voters got a ballot", ledger.turnout, served.len()));
    }
    Ok(())
}

fn check_voter(visits: &[&Visit], records: &[&Identification], reported: &BTreeSet<u64>) -> Result<(), &'static str> {
    let accepted = || records.iter().filter(|one| one.finding != Finding::Rejection);
    for ballot in visits.iter().filter(|visit| visit.has_ballot()) {
        // An offline desk cannot know of a removal. The ledger then shows the ballot as a rejected record.
        let accounts_for_ballot = |one: &&Identification| {
            one.station == ballot.station && (one.finding == Finding::Rejection) == ballot.is_removed
        };
        if !records.iter().any(accounts_for_ballot) {
            return Err("a ballot is not on the ledger");
        }
    }
    if records.iter().filter(|one| one.finding == Finding::Admission).count() > 1 {
        return Err("the ledger admitted a voter twice");
    }
    for record in accepted() {
        // A visit without a ballot is enough: its record may have arrived after the voter left.
        if visits.iter().all(|visit| visit.station != record.station) {
            return Err("the ledger has a voter who never came to that station");
        }
        if accepted().filter(|one| one.station == record.station).count() > 1 {
            return Err("one station's voter is on the ledger twice");
        }
        if record.finding == Finding::Collision && !reported.contains(&record.leaf) {
            return Err("the audit does not show a duplicate");
        }
    }
    Ok(())
}
