//! Finds the records after which an election could never be finished. No option lets a user draft or sign one.
//!
//! Every kind of record is named here, with each of its stages, effects, decisions and steps, so a new one does not
//! compile until somebody has decided whether it can do that. The comment above a harmless one gives the way out.
#![deny(clippy::wildcard_enum_match_arm)]

use super::change::consequences::ends_publication;
use crate::support::error::{Failure, localized_error};
use std::collections::BTreeSet;
use tamga_author::author::{Lack, lacking};
use tamga_ledger::kinds::{ACTS_MAX, ActEffect, Content, Governance, Phase, ReleaseStep, Setup, Stage};
use tamga_ledger::record::Record;
use tamga_ledger::results::{ContestStatus, Results};
use tamga_ledger::state::{State, UnitStatus};
use tamga_words::Language;

/// The way in which a record would make the election impossible to finish.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Ruin {
    /// The Roll seal would shut out the voters of a station without a whole roll, or of every station.
    NoVoters,
    /// The Voting seal would end an election in which no station has opened.
    NoVote,
    /// The Results seal would shut out more stations than recount orders could reopen.
    NoCounts,
    /// The Archive seal would leave a contest without an outcome.
    NoOutcome,
    /// A decision about nodes would leave too few keys for any further checkpoint.
    NoCheckpoint,
}

impl Ruin {
    /// Says why the record is refused, and what to do instead.
    #[must_use]
    pub const fn describe(self, language: Language) -> &'static str {
        match self {
            Self::NoVoters => language.say(
                "The roll is empty or incomplete, so its voters could never vote after this seal. Submit the whole \
                 roll first.",
            ),
            Self::NoVote => language.say(
                "No station has opened, so nobody could ever vote after this seal. Deliver the stations' records, \
                 extend the hours, or annul the vote first.",
            ),
            Self::NoCounts => language.say(
                "Too many stations have no protocol. After this seal, each would need a recount order, and the ledger \
                 has no room for that many acts. File their protocols first.",
            ),
            Self::NoOutcome => language.say(
                "A contest is undecided, and could never be decided after this seal. Finish its count, record a lot or \
                 a declaration, or annul it first.",
            ),
            Self::NoCheckpoint => language.say(
                "No checkpoint could ever be published after this decision, not even with standby keys. Replace the \
                 node instead, with tamga record draft governance node.",
            ),
        }
    }
}

/// Returns the error with which a command refuses such a record.
pub(crate) fn ruin_error(ruin: Ruin) -> Failure {
    localized_error("cli.would_ruin_election", |language| ruin.describe(language).to_owned())
}

/// Returns how `record` would ruin the election if it were accepted at `now_ms`.
#[must_use]
pub fn find_ruin(state: &State, record: &Record, now_ms: u64) -> Option<Ruin> {
    match Content::from_record(record).ok()? {
        Content::Seal(seal) => find_ruin_by_seal(state, seal.stage.known()?, now_ms),
        Content::VotingSeal(_) => find_ruin_by_seal(state, Stage::Voting, now_ms),
        Content::Governance(decision) => match decision {
            Governance::NodeRemove { .. }
            | Governance::NodeRotateKeys { .. }
            | Governance::PolicyEpoch { .. }
            | Governance::ClusterEpoch { .. } => {
                ends_publication(state.election()?, state.nodes(), &decision).then_some(Ruin::NoCheckpoint)
            }
            // The rules keep one voter, and a cluster epoch replaces voters that do not run.
            Governance::NodeAdd { .. } | Governance::NodeSetRole { .. } => None,
            // The new record key proves its possession, and the old standby key counts until the policy changes.
            Governance::OrganisationKeys { .. } => None,
            // These take nothing away.
            Governance::Release { .. } | Governance::ClockCorrection { .. } => None,
        },
        Content::LegalAct(act) => match act.effect {
            // A later act cancels any of these, and the Archive seal waits for an outcome.
            ActEffect::Annul
            | ActEffect::Cancel { .. }
            | ActEffect::Suspend { .. }
            | ActEffect::Strike { .. }
            | ActEffect::Withdraw { .. }
            | ActEffect::Recount
            | ActEffect::Lot { .. }
            | ActEffect::Extend { .. }
            | ActEffect::Elect { .. }
            | ActEffect::Succeed { .. }
            | ActEffect::RaiseCapacity { .. }
            | ActEffect::Confirm { .. }
            | ActEffect::ConfirmAdmissions { .. } => None,
            // An opened sum stays open, but only adds counted ballots.
            ActEffect::OpenSum => None,
        },
        Content::StationPhase(report) => match report.phase.known()? {
            // A unit resumes until its closing hour, which an act can extend.
            Phase::Suspend | Phase::Close => None,
            // The rules let no unit open before the Roll seal, and the commission can close one that stays open.
            Phase::Open | Phase::Resume => None,
            // These only report.
            Phase::OfflineStart
            | Phase::OfflineEnd
            | Phase::Balance
            | Phase::BoxOut
            | Phase::BoxIn
            | Phase::Replace => None,
        },
        Content::UnitSetup(body) => match body.setup.known()? {
            // The hand count needs no scanner, and an unused box can still open.
            Setup::Scanner | Setup::NoScanner | Setup::ScannerFailed | Setup::Unused => None,
        },
        Content::Release(release) => match release.step.known()? {
            // Cells that a release lacks enter the second one or an ordered one. A declaration decides the rest.
            ReleaseStep::Propose | ReleaseStep::Approve | ReleaseStep::Sum => None,
        },
        // The unit can resume, or file late admissions after the Voting seal.
        Content::UnitClosure(_) => None,
        // A revoked key of a station can be replaced, a holder's can be renewed, and any other is registered again.
        Content::KeyRevocation(_) | Content::CarriedRevocation(_) | Content::KeyReplacement(_) => None,
        // The Roll seal waits for each holder's key test, and the rules then keep their encryption keys.
        Content::Holders(_) => None,
        // The founders have checked the whole definition, and a successor ledger corrects it.
        Content::Election(_) | Content::DefinitionPart(_) => None,
        // An amendment corrects a roll, and the Roll seal waits for all of them. `registry::roll::interrupted` keeps
        // what a partly submitted roll needs.
        Content::RollChunk(_) | Content::RollAmendment(_) => None,
        // A correction, an ordered recount or a transcription replaces these figures.
        Content::Protocol(_)
        | Content::RemoteTotal(_)
        | Content::CellProof(..)
        | Content::ShareComplaint(_)
        | Content::AdmissionTable(_) => None,
        // These are evidence. A dispute that they start ends with a confirmation or with further counts.
        Content::Identification(..)
        | Content::IdentificationVoid(_)
        | Content::BallotBatch(_)
        | Content::TotalOpening(_)
        | Content::ProtocolNotice(_)
        | Content::Countersign(_)
        | Content::OfficialFigures(_)
        | Content::OfficialCounts(_)
        | Content::AuditPlan(_)
        | Content::BettingPlan(_)
        | Content::AuditSeed(_)
        | Content::AuditCount(_)
        | Content::PileCount(_) => None,
        // A quorum's statement is final, but ends no act. Each question has its own checks.
        Content::Statement(_) => None,
        // No later step depends on these.
        Content::Key(_)
        | Content::Delegation(_)
        | Content::SummaryTable(_)
        | Content::TerritorialTable(_)
        | Content::Case(_)
        | Content::Custody(_)
        | Content::RefusalSummary(_)
        | Content::ProtocolScan(_)
        | Content::Takedown(_) => None,
    }
}

/// Like [`find_ruin`], for a stage's seal that is not drafted yet.
#[must_use]
pub fn find_ruin_by_seal(state: &State, stage: Stage, now_ms: u64) -> Option<Ruin> {
    let definition = state.definition();
    match stage {
        Stage::Roll if definition.has_roll() => {
            let is_empty =
                definition.stations().keys().all(|one| state.roll(*one).is_none_or(|roll| roll.total() == 0));
            (is_empty || lacking(stage, state, now_ms).iter().any(Lack::refuses)).then_some(Ruin::NoVoters)
        }
        Stage::Voting if definition.has_roll() => {
            let legal = state.legal_at(now_ms);
            let is_held =
                definition.constituencies().iter().any(|one| !legal.annulled_constituencies.contains_key(&one.number));
            let has_opened = state.units().values().any(|unit| unit.status != UnitStatus::NotOpened);
            (is_held && !has_opened).then_some(Ruin::NoVote)
        }
        // A ledger of protocols takes its protocols whether or not these stages are sealed.
        Stage::Roll | Stage::Voting => None,
        // A recount order reopens a station and the remote totals. Releases, lots and declarations continue.
        Stage::Results => {
            let room = ACTS_MAX.saturating_sub(state.acts().len());
            (count_uncounted_stations(state, now_ms) > room).then_some(Ruin::NoCounts)
        }
        // This release writes nothing else to an older ledger, which needs the seal to erase its voters' tags.
        Stage::Archive if state.rules() < 6 => None,
        Stage::Archive => {
            let results = Results::with_acts(state, state.legal_at(now_ms));
            let is_open =
                results.iter().any(|(contest, status)| !contest.result.is_decided() && !is_declared(state, status));
            is_open.then_some(Ruin::NoOutcome)
        }
    }
}

/// Counts the stations that lack a hand protocol, and that could only file it under a new recount order once the
/// results are sealed.
fn count_uncounted_stations(state: &State, now_ms: u64) -> usize {
    let legal = state.legal_at(now_ms);
    let mut stations = BTreeSet::new();
    for lack in lacking(Stage::Results, state, now_ms) {
        if let Lack::Protocols { units } = lack {
            let unordered = units.into_iter().filter(|unit| !state.awaits_recount(*unit, &legal));
            stations.extend(unordered.map(|unit| unit.station));
        }
    }
    stations.len()
}

/// Returns whether a declaration stands in for an outcome that the ledger cannot calculate. One that only lost its
/// basis, because a recount was ordered after it, does not.
fn is_declared(state: &State, status: &ContestStatus) -> bool {
    status.declaration.as_ref().is_some_and(|act| state.overrules_calculation(act.leaf))
}
