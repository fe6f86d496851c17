//! Notes which stations each recent entry has changed, so that a node only computes their figures again. No verdict
//! reads this log, and it is not saved.
//!
//! Every kind of record and every field of the state is named here, so a new one does not compile until somebody
//! decides what it can change. When in doubt, choose [`Reach::Everything`], which is slow but always right.
#![deny(clippy::wildcard_enum_match_arm)]

use super::families::{StationState, TotalsState, VoterState};
use super::{ExportNote, State};
use crate::kinds::ENDORSEMENT_TOPIC;
use crate::quorum::QuorumStatement;
use crate::record::Scope;
use crate::rules::Content;
use crate::tree::{Hash, LeafHashes};
use std::collections::{BTreeSet, VecDeque};

/// The number of entries that the log keeps. For a reader who is further behind, everything has changed.
const ENTRIES_MAX: usize = 16_384;

/// The stations whose own figures may differ between two states of a ledger.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Changes {
    /// Only these stations may differ.
    Stations(BTreeSet<u32>),
    /// Any station may differ.
    Everything,
}

/// The stations whose own figures one entry can change.
#[derive(Debug, Clone, Copy)]
pub(crate) enum Reach {
    Nothing,
    /// The record's station, and the one that had already identified its voter.
    Stations(u32, Option<u32>),
    Everything,
}

/// Identifies a state, for [`State::changes_since`].
#[derive(Debug, Clone, Copy)]
pub(crate) struct ChangeMark {
    size: u64,
    /// A checksum of the history, which tells two ledgers, or two copies that have diverged, apart.
    history: u64,
    /// The first machine protocol on a ledger of protocols makes one due from every station.
    has_machine_counts: bool,
}

#[derive(Clone, Default)]
pub(crate) struct ChangeLog {
    /// The reach of each entry, after the checksum of the history before it. The latest entry is last.
    recent: VecDeque<(u64, Reach)>,
    /// `None` until the first entry after loading.
    history: Option<u64>,
}

/// Omits the contents, so that a saved and loaded state prints the same as the original.
impl std::fmt::Debug for ChangeLog {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("ChangeLog").finish_non_exhaustive()
    }
}

impl State {
    /// Returns what the record at `leaf` has changed. Call this after applying it.
    pub(crate) fn find_reach(&self, content: &Content, scope: Scope, is_accepted: bool, leaf: u64) -> Reach {
        let own_station = || match scope.station() {
            // Before rules version 4, each unit's part in an opened total is inferred from all other units.
            Some(station) if self.totals.remote_openings.is_empty() => {
                let collision = self.collisions().last().filter(|collision| collision.leaf == leaf);
                Reach::Stations(station, collision.and_then(|one| one.first_unit).map(|unit| unit.station))
            }
            _ => Reach::Everything,
        };
        match content {
            // A unit also counts its rejected identifications.
            Content::Identification(..) => own_station(),
            _ if !is_accepted => Reach::Nothing,
            Content::StationPhase(_)
            | Content::IdentificationVoid(_)
            | Content::BallotBatch(_)
            | Content::TotalOpening(_)
            | Content::Protocol(_)
            | Content::ProtocolNotice(_)
            | Content::ProtocolScan(_)
            | Content::CellProof(..)
            | Content::Countersign(_)
            | Content::OfficialFigures(_)
            | Content::OfficialCounts(_)
            | Content::UnitSetup(_)
            | Content::UnitClosure(_)
            | Content::AuditCount(_)
            | Content::PileCount(_) => own_station(),
            Content::Statement(statement) if statement.topic == ENDORSEMENT_TOPIC => Reach::Everything,
            Content::Statement(body) if QuorumStatement::from_statement(body).is_some() => Reach::Everything,
            Content::Statement(body)
                if ExportNote::from_statement(body).is_some_and(|note| note.facts().count() > 0) =>
            {
                Reach::Everything
            }
            // These are only read for a whole contest or election, which is computed again every time.
            Content::Statement(_)
            | Content::RemoteTotal(_)
            | Content::SummaryTable(_)
            | Content::TerritorialTable(_)
            | Content::Case(_)
            | Content::RefusalSummary(_) => Reach::Nothing,
            Content::Election(_)
            | Content::DefinitionPart(_)
            | Content::Governance(_)
            | Content::Key(_)
            | Content::Delegation(_)
            | Content::KeyRevocation(_)
            | Content::CarriedRevocation(_)
            | Content::KeyReplacement(_)
            | Content::RollChunk(_)
            | Content::RollAmendment(_)
            | Content::Custody(_)
            | Content::LegalAct(_)
            | Content::Seal(_)
            | Content::VotingSeal(_)
            | Content::AdmissionTable(_)
            | Content::Holders(_)
            | Content::ShareComplaint(_)
            | Content::Release(_)
            | Content::AuditPlan(_)
            | Content::BettingPlan(_)
            | Content::AuditSeed(_)
            | Content::Takedown(_) => Reach::Everything,
        }
    }

    /// Appends a leaf to the trees and to the log. Returns `false` if the trees are full.
    pub(crate) fn push_leaf(&mut self, hashes: LeafHashes, reach: Reach) -> bool {
        let before = self.history();
        let history = add_to_checksum(before, &hashes.blake3);
        if self.log.frontier.push(hashes).is_err() {
            return false;
        }
        let log = &mut self.indexes.change_log;
        if log.recent.len() == ENTRIES_MAX {
            log.recent.pop_front();
        }
        log.recent.push_back((before, reach));
        log.history = Some(history);
        true
    }

    fn history(&self) -> u64 {
        self.indexes.change_log.history.unwrap_or_else(|| add_to_checksum(0, &self.head().roots.blake3))
    }

    pub(crate) fn change_mark(&self) -> ChangeMark {
        // Whoever adds a field must decide here which entries can change what a station's figures read of it.
        // Only an entry that reaches everything changes the definition, the signers and the proceedings.
        // Every entry moves the time in the log, so whoever keeps figures must compare what follows from it.
        let frontier = &self.log.frontier;
        // Any other entry only changes its own stations' parts of the following, or parts that no station reads.
        let VoterState { rolls: _, on_several: _, attestations: _, collisions: _, admitted_unseen: _ } = self.voters;
        let StationState { units: _, unit_register: _, closures: _, pieces: _ } = self.stations;
        let TotalsState {
            publication,
            remote_openings: _,
            remote: _,
            parallel: _,
            tables: _,
            territorial: _,
            paper_audits: _,
            figures_leaf: _,
        } = &self.totals;
        let has_machine_counts = publication.as_ref().is_some_and(|publication| publication.has_machine_counts);
        ChangeMark { size: frontier.size().get(), history: self.history(), has_machine_counts }
    }

    /// Returns the stations that entries have changed since `mark`, which may come from any state of any ledger.
    pub(crate) fn changes_since(&self, mark: ChangeMark) -> Changes {
        self.list_changed_stations(mark).map_or(Changes::Everything, Changes::Stations)
    }

    fn list_changed_stations(&self, mark: ChangeMark) -> Option<BTreeSet<u32>> {
        let now = self.change_mark();
        let recent = &self.indexes.change_log.recent;
        let first = recent.len().checked_sub(now.size.checked_sub(mark.size)?.try_into().ok()?)?;
        let history = recent.get(first).map_or(now.history, |(history, _)| *history);
        if history != mark.history || now.has_machine_counts != mark.has_machine_counts {
            return None;
        }
        let mut stations = BTreeSet::new();
        for (_, reach) in recent.range(first..) {
            match *reach {
                Reach::Nothing => {}
                Reach::Stations(own, other) => stations.extend(other.into_iter().chain([own])),
                Reach::Everything => return None,
            }
        }
        Some(stations)
    }
}

/// The checksum only guards against a caller's mistake: a node's state has a single history.
fn add_to_checksum(checksum: u64, hash: &Hash) -> u64 {
    checksum.rotate_left(1) ^ hash.to_bytes().first_chunk().copied().map_or(0, u64::from_le_bytes)
}
