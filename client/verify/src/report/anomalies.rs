//! The anomaly report: records that were refused, records that were accepted despite breaking a rule, and records that
//! are missing.
//!
//! The report makes no accusations. Each line cites the entries that it is based on, so that the reader can check them.

mod unflagged;

use crate::verify::IndexedEntry;
use serde::Serialize;
use std::collections::BTreeMap;
use tamga_labels::places::station_codes;
use tamga_ledger::assessment::ExplainedFlag;
use tamga_ledger::definition::Definition;
use tamga_ledger::entry::{Entry, Payload};
use tamga_ledger::kinds::{
    Basis, Content, Countersign, CountersignFinding, Custody, CustodyEvent, Kind, Phase, Protocol, StationPhase,
};
use tamga_ledger::record::{Record, Scope, UnitId};
use tamga_ledger::results::Results;
use tamga_ledger::state::{Legal, OnTwoRolls, State, UnitStatus};
use tamga_ledger::submission::record_of;
use tamga_ledger::verdict::{FlagCode, Refusal, Verdict};
use unflagged::UnflaggedFinder;

/// The time allowed for submitting a hand protocol before it is reported as late. It runs from the station's closing
/// time or the end of the embargo, whichever is later.
const PROTOCOL_LATE_MS: u64 = 12 * 3_600_000;

/// A kind of irregularity.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize)]
#[serde(rename_all = "kebab-case")]
pub enum AnomalyKind {
    /// A voter tried to vote a second time, and the identification was rejected.
    SecondAttempt,
    /// A voter was identified offline despite having been admitted before.
    OfflineConflict,
    /// An identification was rejected for a reason other than a second attempt to vote.
    IdentificationRefused,
    /// A record was made outside the station's polling hours.
    AfterHours,
    /// A unit's counters do not add up, or differ from the ledger's.
    BalanceBroken,
    /// There are more ballots than voters.
    PapersAboveVoters,
    /// A unit worked offline without declaring it, or exceeded the limits on offline work.
    OfflineUndeclared,
    /// A device's or a scanner's sequence numbers have gaps.
    NumberGap,
    /// A protocol fails a mandatory control relation between its lines.
    RelationBroken,
    /// A protocol replaced an earlier one.
    Correction,
    /// The machine and hand counts differ, or a protocol does not match the scanner's ballot batches. For the code
    /// `machine-differs`, `detail` is the number of ballots counted differently.
    CountsDiffer,
    /// Members recorded a dissenting opinion.
    Dissent,
    /// An observer's copy differs from the protocol.
    CopyDiffers,
    /// An observer was refused a copy of the protocol, or the protocol was not posted.
    CopyWithheld,
    /// A summary table does not equal the sum of its sources.
    TableFlagged,
    /// A hand-count protocol arrived late.
    LateProtocol,
    /// A unit suspended voting.
    Suspension,
    /// A voter was admitted but did not receive a ballot.
    VoidIdentification,
    /// A device, scanner or box was replaced.
    Replacement,
    /// Seals, a ballot box or equipment do not match earlier reports.
    CustodyFlagged,
    /// Keys were revoked, for example those of a lost or replaced device.
    KeysRevoked,
    /// A legal act or a case (such as a complaint) was flagged. For example, it contradicts the computed results, its
    /// issuer lacks the authority, or it missed a deadline.
    ActFlagged,
    /// Voters were added to a sealed roll, or are on several rolls.
    RollFlagged,
    /// A unit was declared closed by the commission or a quorum, reopened after closing, or never opened.
    UnitFlagged,
    /// A record was rejected for a reason that no other anomaly kind covers.
    OtherRefused,
    /// A record was flagged for a reason that no other anomaly kind covers.
    OtherFlagged,
    /// An entry is dated before the previous one. The finding's `detail` is the difference, in milliseconds.
    TimeSetBack,
    /// A hand protocol hides counts that are large enough to be shown. `detail` is the number of ballots.
    CountsHidden,
    /// The line that is the base of the majority is above the unit's voters or below its ballots. `detail` is the line.
    LineImplausible,
    /// An identification took its unit above the ceiling on voters. `detail` is the unit's final number of voters.
    AboveCeiling,
    /// A copy differs from a hand protocol that was filed after it. `detail` is that protocol's leaf.
    EarlierCopyDiffers,
    /// A station received keys beyond its seats or machines. `detail` is their number.
    SurplusKeys,
    /// A station's keys were replaced. `detail` is their number.
    KeysReplaced,
    /// A correction has no signer in common with the hand protocol that it replaces.
    OtherSigners,
    /// A flag that is no longer true, for example because admissions arrived after the protocol. `explained_by` has the
    /// first and the last of the entries that resolved it.
    Resolved,
    /// An identification or a phase report arrived after the Voting seal. This accuses nobody.
    AfterVotingSeal,
}

impl AnomalyKind {
    const fn from_refusal(refusal: Refusal, kind: Kind) -> Self {
        match (refusal, kind) {
            (Refusal::AlreadyAdmitted, _) => Self::SecondAttempt,
            (_, Kind::Identification) => Self::IdentificationRefused,
            _ => Self::OtherRefused,
        }
    }

    const fn from_flag(code: FlagCode) -> Self {
        match code {
            FlagCode::AboveCeiling => Self::AboveCeiling,
            FlagCode::AfterVotingSeal | FlagCode::PossibleDoubleVote => Self::AfterVotingSeal,
            FlagCode::OutsideHours => Self::AfterHours,
            FlagCode::OfflineCollision => Self::OfflineConflict,
            FlagCode::OfflineNotDeclared | FlagCode::OfflineForeignVoter | FlagCode::LateIdentification => {
                Self::OfflineUndeclared
            }
            FlagCode::BalanceBroken
            | FlagCode::CountersFell
            | FlagCode::CountersDiffer
            | FlagCode::CountersNotZero
            | FlagCode::ListTotalDiffers => Self::BalanceBroken,
            FlagCode::PapersAboveIdentified
            | FlagCode::SurplusBallots
            | FlagCode::BallotsAboveAdmitted
            | FlagCode::AboveCapacity
            | FlagCode::ProtocolsAboveAdmitted
            | FlagCode::ProtocolsAboveCapacity => Self::PapersAboveVoters,
            FlagCode::CellDiffers | FlagCode::AuditCountDiffers => Self::CountsDiffer,
            FlagCode::ScannerFailed | FlagCode::BallotsUnusable => Self::CustodyFlagged,
            FlagCode::WithoutCommission | FlagCode::TimeSteppedBack => Self::OtherFlagged,
            FlagCode::BatchNumberGap | FlagCode::CounterGap => Self::NumberGap,
            FlagCode::HardRelationBroken => Self::RelationBroken,
            FlagCode::Correction | FlagCode::CorrectionUnexplained => Self::Correction,
            FlagCode::PapersDiffer | FlagCode::OpeningDiffers | FlagCode::ClosingDigestMismatch => Self::CountsDiffer,
            FlagCode::Dissent => Self::Dissent,
            FlagCode::CopyDiffers => Self::CopyDiffers,
            FlagCode::SourceVoid | FlagCode::SummaryDiffers | FlagCode::SummaryIncomplete => Self::TableFlagged,
            FlagCode::ActNumberUsed
            | FlagCode::IssuerBelowTarget
            | FlagCode::SeatsDiffer
            | FlagCode::LotNotDue
            | FlagCode::SuccessionDiffers
            | FlagCode::DeadlinePassed
            | FlagCode::ComplaintLate
            | FlagCode::ResultLate
            | FlagCode::CasesOpen => Self::ActFlagged,
            FlagCode::BoxNotBack
            | FlagCode::SealsDiffer
            | FlagCode::EquipmentUnknown
            | FlagCode::NotTheHolder
            | FlagCode::CustodyOrder
            | FlagCode::ReadinessIncomplete
            | FlagCode::LostKeyValid
            | FlagCode::EquipmentNotDeployed => Self::CustodyFlagged,
            FlagCode::LateAddition | FlagCode::OnSeveralRolls => Self::RollFlagged,
            FlagCode::ClosedByCommission | FlagCode::Reopened | FlagCode::UnitsNeverOpened => Self::UnitFlagged,
            _ => Self::OtherFlagged,
        }
    }
}

/// One entry that shows an irregularity.
#[derive(Debug, Clone, PartialEq, Eq, Serialize)]
pub struct AnomalyFinding {
    /// The entry's leaf.
    pub leaf: u64,
    /// When the entry was added to the ledger, in milliseconds since the Unix epoch.
    pub time_ms: u64,
    /// The station that the entry concerns, if any.
    pub station: Option<u32>,
    /// The unit that the entry concerns, if any.
    pub unit: Option<u32>,
    /// The name of the rejection, flag or other irregularity.
    pub code: &'static str,
    /// A number whose meaning depends on the finding's `code`, or 0 if the code has none.
    pub detail: u64,
    /// The leaf indices of the records that explain this finding. They show that another unit had already identified
    /// one of this unit's voters, so this unit was not at fault.
    pub explained_by: Vec<u64>,
}

/// All findings for one kind of irregularity.
#[derive(Debug, Clone, PartialEq, Eq, Serialize)]
pub struct AnomalyGroup {
    /// The kind of irregularity.
    pub anomaly: AnomalyKind,
    /// The total number of findings.
    pub count: u64,
    /// The earliest findings of this kind, in ledger order. The list may be truncated.
    pub findings: Vec<AnomalyFinding>,
}

/// The anomaly report.
#[derive(Debug, Clone, PartialEq, Eq, Serialize)]
pub struct Anomalies {
    /// The findings grouped by kind, in ascending order. Kinds that did not occur are omitted.
    pub groups: Vec<AnomalyGroup>,
    /// Units without an opening (zero) report, except mobile boxes that were declared unused.
    pub never_opened: Vec<String>,
    /// Units that opened and have no final report.
    pub never_closed: Vec<String>,
    /// Units whose hand-count protocol is still missing.
    pub without_hand_protocol: Vec<String>,
    /// Units that declared themselves offline and have not reported being back online.
    pub still_offline: Vec<String>,
    /// The voters who are on more than one station's roll, formatted as `roll leaf: stations`. Under rules version 1,
    /// such voters block the Roll seal. Under version 2, each may vote only once.
    pub on_two_rolls: Vec<String>,
}

/// Builds the anomaly report from `entries`, which must be in ledger order. All findings are counted, but the report
/// keeps at most `listed` findings of each kind, starting with the earliest. `state` is the state after the last entry,
/// and `assessment` holds its results.
///
/// Unreadable entries are skipped, because the audit reports them.
pub fn anomalies(
    state: &State,
    assessment: &Results,
    entries: impl IntoIterator<Item = impl Into<IndexedEntry>>,
    listed: usize,
) -> Anomalies {
    let mut groups: BTreeMap<AnomalyKind, AnomalyGroup> = BTreeMap::new();
    let mut previous_ms: u64 = 0;
    let mut finder = UnflaggedFinder::new(state, assessment);
    for indexed in entries {
        let (leaf, time_ms, own_scope, found, unflagged) = match indexed.into() {
            IndexedEntry::Routine { leaf, time_ms, kind, scope } => {
                (leaf, time_ms, Some(scope), Vec::new(), finder.check_routine(leaf, kind, scope))
            }
            IndexedEntry::Whole(leaf, bytes) => {
                let Ok(entry) = Entry::from_bytes(&bytes) else { continue };
                let record = record_of(&entry);
                let found = entry_anomalies((state, &assessment.legal), &entry, record.as_ref());
                let unflagged = record.as_ref().map(|record| finder.check(leaf, &entry, record)).unwrap_or_default();
                (leaf, entry.time_ms, record.map(|record| record.scope), found, unflagged)
            }
        };
        let back_ms = std::mem::replace(&mut previous_ms, time_ms).saturating_sub(time_ms);
        let step_back = (back_ms > 0).then_some((AnomalyKind::TimeSetBack, "time-set-back", back_ms));
        let found = found.into_iter().chain(step_back);
        let found = found.map(|(anomaly, code, detail)| (anomaly, code, detail, own_scope, None));
        let unflagged =
            unflagged.into_iter().map(|one| (one.anomaly, one.code, one.detail, Some(one.scope), one.answered_by));
        for (anomaly, code, detail, scope, answered_by) in found.chain(unflagged) {
            let collisions = explaining_leaves(state, scope, code);
            let resolution = find_resolution(assessment, scope, code).map(|flag| [flag.first_leaf, flag.last_leaf]);
            let (anomaly, explained_by) = match answered_by.map(|leaf| [leaf; 2]).or(resolution) {
                Some(leaves) if collisions.is_empty() => (AnomalyKind::Resolved, leaves.to_vec()),
                _ => (anomaly, collisions),
            };
            let group =
                groups.entry(anomaly).or_insert_with(|| AnomalyGroup { anomaly, count: 0, findings: Vec::new() });
            group.count += 1;
            if group.findings.len() < listed {
                let unit = match scope {
                    Some(Scope::Unit(unit)) => Some(unit.unit),
                    _ => None,
                };
                let station = scope.and_then(|scope| scope.station());
                group.findings.push(AnomalyFinding { leaf, time_ms, station, unit, code, detail, explained_by });
            }
        }
    }
    let units = |holds: &dyn Fn(Option<&tamga_ledger::state::UnitState>) -> bool| {
        state.definition().units().filter(|id| holds(state.unit(*id))).map(UnitId::format_numbers).collect()
    };
    Anomalies {
        groups: groups.into_values().collect(),
        // Without a roll, stations file no reports.
        never_opened: state
            .never_opened()
            .filter(|unit| state.definition().has_roll() && !state.is_unused_spare(unit.station))
            .map(UnitId::format_numbers)
            .collect(),
        never_closed: units(&|unit| {
            unit.is_some_and(|unit| matches!(unit.status, UnitStatus::Open | UnitStatus::Suspended))
        }),
        without_hand_protocol: without_hand_protocol(state),
        still_offline: units(&|unit| unit.is_some_and(|unit| unit.offline)),
        on_two_rolls: state.on_two_rolls(listed).iter().map(|voter| line(state.definition(), voter)).collect(),
    }
}

fn without_hand_protocol(state: &State) -> Vec<String> {
    let has = |id| state.unit(id).is_some_and(|unit| unit.protocol(Basis::Hand).is_some());
    let missing = state.definition().units().filter(|id| !has(*id) && state.is_due(*id, Basis::Hand));
    missing.filter(|id| !state.is_unused_spare(id.station)).map(UnitId::format_numbers).collect()
}

/// Returns the leaf indexes of the duplicate identifications that explain a flag on a unit. A duplicate arises when two
/// units identify the same voter.
fn explaining_leaves(state: &State, scope: Option<Scope>, code: &str) -> Vec<u64> {
    let possible = [FlagCode::CountersDiffer, FlagCode::PapersAboveIdentified];
    match (scope, possible.into_iter().find(|flag| flag.slug() == code)) {
        (Some(Scope::Unit(unit)), Some(flag)) => state.flag_explained_by_collisions(unit, flag),
        _ => Vec::new(),
    }
}

/// Returns the entries that have resolved a flag on a unit, according to the assessment.
fn find_resolution<'a>(assessment: &'a Results, scope: Option<Scope>, code: &str) -> Option<&'a ExplainedFlag> {
    let Scope::Unit(unit) = scope? else { return None };
    let mut flags = assessment.unit(unit)?.explained_flags.iter();
    flags.find(|flag| FlagCode::from_number(flag.code).is_some_and(|kind| kind.slug() == code))
}

fn line(definition: &Definition, voter: &OnTwoRolls) -> String {
    format!("{}: {}", voter.leaf, station_codes(definition, &voter.stations).join(", "))
}

/// Returns the kind, code and detail of each irregularity in one entry.
fn entry_anomalies(
    known: (&State, &Legal),
    entry: &Entry,
    record: Option<&Record>,
) -> Vec<(AnomalyKind, &'static str, u64)> {
    let number = match &entry.payload {
        Payload::Full(_) => record.map_or(0, |record| record.kind),
        Payload::Stub(stub) => stub.kind,
    };
    let Some(kind) = Kind::from_number(number) else { return Vec::new() };
    let mut found = Vec::new();
    match &entry.verdict {
        Verdict::Refused(refusal) => found.push((AnomalyKind::from_refusal(*refusal, kind), refusal.slug(), 0)),
        Verdict::Accepted(flags) => {
            for flag in flags {
                let Some(code) = FlagCode::from_number(flag.code) else { continue };
                found.push((AnomalyKind::from_flag(code), code.slug(), flag.detail));
            }
            if let Some(record) = record {
                found.extend(record_anomaly(known, entry.time_ms, kind, record));
            }
        }
    }
    found
}

/// Checks an accepted record for an irregularity that the rules do not flag, such as a key revocation.
fn record_anomaly(
    (state, legal): (&State, &Legal),
    time_ms: u64,
    kind: Kind,
    record: &Record,
) -> Option<(AnomalyKind, &'static str, u64)> {
    match kind {
        Kind::KeyRevocation => Some((AnomalyKind::KeysRevoked, "keys-revoked", 0)),
        Kind::Countersign => match Content::decode_as::<Countersign>(record).ok()?.finding.known()? {
            CountersignFinding::CopyRefused => Some((AnomalyKind::CopyWithheld, "copy-refused", 0)),
            CountersignFinding::NotPosted => Some((AnomalyKind::CopyWithheld, "not-posted", 0)),
            CountersignFinding::Assent | CountersignFinding::Copy => None,
        },
        Kind::IdentificationVoid => Some((AnomalyKind::VoidIdentification, "no-ballot-given", 0)),
        Kind::Custody => {
            let lost = Content::decode_as::<Custody>(record).ok()?.event == CustodyEvent::Lose;
            lost.then_some((AnomalyKind::CustodyFlagged, "equipment-lost", 0))
        }
        Kind::StationPhase => {
            let phase = Content::decode_as::<StationPhase>(record).ok()?.phase;
            match phase.known()? {
                Phase::Suspend => Some((AnomalyKind::Suspension, "suspended", 0)),
                Phase::Replace => Some((AnomalyKind::Replacement, "replaced", 0)),
                _ => None,
            }
        }
        // The time at which a commission publishes a protocol says nothing about when the station finished it.
        Kind::Protocol if state.definition().has_roll() => {
            let Scope::Unit(unit) = record.scope else { return None };
            let basis = Protocol::read_basis(record)?;
            let closes_ms = state.closing_hour_ms(unit, legal);
            let late_ms = time_ms.saturating_sub(closes_ms);
            // The embargo holds protocols back, so it must not make them count as late.
            let due_ms = state.election()?.embargo_ms.max(closes_ms).saturating_add(PROTOCOL_LATE_MS);
            // A correction follows an earlier protocol. The machine count is preliminary and has no deadline.
            let id = tamga_ledger::ids::RecordId::from_record_bytes(&record.to_bytes());
            let is_due =
                state.replaced_protocol(unit, &id, record.supersedes.0).is_none() && basis.side() == Basis::Hand;
            (is_due && time_ms > due_ms).then_some((AnomalyKind::LateProtocol, "late-protocol", late_ms))
        }
        _ => None,
    }
}
