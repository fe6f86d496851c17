//! A full report on one unit: its counters, every version of its protocols with their changes, and observers' reports.
//! Also checks summary tables against their current sources.

use serde::Serialize;
use std::collections::BTreeMap;
use std::fmt;
use tamga_labels::parallel::words::choice;
use tamga_ledger::balance::{BalanceCheck, Discrepancy};
use tamga_ledger::definition::Definition;
use tamga_ledger::entry::Entry;
use tamga_ledger::ids::{KeyId, RecordId};
use tamga_ledger::kinds::{
    Code, CommissionRole, Content, Counters, CountersignFinding, HolderClass, Phase, Protocol, ProtocolBasis,
    StationPhase,
};
use tamga_ledger::record::{Scope, UnitId};
use tamga_ledger::state::{Collision, State, UnitStatus};
use tamga_ledger::submission::record_of;
use tamga_ledger::summary::{TableCheck, TableChecker, paper_code, paper_qr};
use tamga_words::Language;

/// A report on one unit at one ledger size.
#[derive(Debug, Clone, Serialize)]
pub struct UnitReport {
    /// The unit's id.
    pub unit: String,
    /// The unit's voting status, such as open or closed.
    pub status: UnitStatus,
    /// Whether the unit has declared itself offline.
    pub offline: bool,
    /// Whether the mobile ballot box is away from the station.
    pub box_out: bool,
    /// Voters admitted with a ballot for the station's own constituency.
    pub identified_local: u32,
    /// Voters admitted with another constituency's ballot.
    pub identified_remote: u32,
    /// Admitted voters who got no ballot.
    pub without_ballot: usize,
    /// The number of ballots in the batches that the unit's scanner has recorded.
    pub papers: u64,
    /// The counters from the unit's last interim balance report or its final report.
    pub reported: Option<Counters>,
    /// The reconciliation checks that the unit's last reported counters fail.
    pub discrepancies: Vec<Discrepancy>,
    /// The discrepancies that arose because another unit had already identified some of this unit's voters. Each maps
    /// to the leaves of the duplicate identifications.
    pub explained: BTreeMap<BalanceCheck, Vec<u64>>,
    /// The voters who were identified both by this unit and by another one.
    pub collisions: Vec<Collision>,
    /// The unit's phase reports, such as opening and closing, in the order they were recorded.
    pub phases: Vec<PhaseLine>,
    /// Protocols, including superseded ones, in the order they were recorded.
    pub protocols: Vec<Version>,
    /// Countersignatures on the protocols by observers, organisations and members.
    pub countersigned: Vec<CountersignLine>,
}

/// A member listed as present in a phase report.
#[derive(Debug, Clone, Serialize)]
pub struct PresentMember {
    /// The member's key.
    pub key: KeyId,
    /// The member's role: 1 for chair, 2 for secretary, 3 for member.
    pub role: Code<CommissionRole>,
}

/// A unit's recorded report of a phase of election day, such as opening or closing.
#[derive(Debug, Clone, Serialize)]
pub struct PhaseLine {
    /// The record's leaf index.
    pub leaf: u64,
    /// When the report was added to the ledger, in milliseconds (UTC).
    pub time_ms: u64,
    /// The reported phase.
    pub phase: Phase,
    /// The seal numbers that the report lists.
    pub seals: Vec<String>,
    /// The equipment serial numbers that the report lists.
    pub equipment: Vec<String>,
    /// The members whom the report lists as present.
    pub roles: Vec<PresentMember>,
    /// The codes of the flags in the record's verdict.
    pub flags: Vec<u16>,
}

/// One version of a protocol.
#[derive(Debug, Clone, Serialize)]
pub struct Version {
    /// The record's leaf index.
    pub leaf: u64,
    /// When the protocol was added to the ledger, in milliseconds (UTC).
    pub time_ms: u64,
    /// The protocol's record id.
    pub id: String,
    /// The short code printed on the paper protocol.
    pub code: String,
    /// The contents of the paper protocol's QR code.
    pub qr: String,
    /// Whether the figures come from the scanner's count or the hand count.
    pub basis: Option<ProtocolBasis>,
    /// Whether this is the protocol's current version. Unless a legal act says otherwise, the current hand protocol
    /// counts towards the results, and the current machine protocol is only displayed.
    pub in_force: bool,
    /// The reason code for replacing an earlier version of the protocol (FORMAT.md §5), or 0 if no reason was given.
    pub explanation: u32,
    /// The number of signers.
    pub signed: usize,
    /// The number of dissenting members.
    pub dissenting: usize,
    /// The codes of the flags in the record's verdict.
    pub flags: Vec<u16>,
    /// The leaf index of the protocol version that this one replaces.
    pub replaces: Option<u64>,
    /// The figures that have changed since the previous version of the protocol.
    pub changes: Vec<FigureChange>,
}

/// Identifies one figure in a protocol. It is written as `line CODE`, `position N` or `papers for constituency N`, both
/// in text and in JSON.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
pub enum ProtocolFigure {
    /// A line of the protocol form, identified by its code.
    Line(String),
    /// A ballot position in the counts for the unit's own constituency, starting at 1.
    Position(u32),
    /// The number of ballots for a constituency whose counts are not shown.
    Papers(u32),
}

impl ProtocolFigure {
    /// Names this figure of a protocol that shows the counts of `constituency`.
    #[must_use]
    pub fn label(&self, definition: &Definition, constituency: u32, language: Language) -> String {
        match self {
            Self::Line(code) => format!("{} {code}", language.say("line")),
            Self::Position(position) if definition.constituency(constituency).is_none() => {
                format!("{} {position}", language.say("position"))
            }
            Self::Position(position) => {
                choice(definition, constituency, (*position as usize).saturating_sub(1), language)
            }
            Self::Papers(_) if definition.constituencies().len() == 1 => language.say("hidden ballots").to_owned(),
            Self::Papers(number) => format!("{} {number}", language.say("ballots for constituency")),
        }
    }
}

impl fmt::Display for ProtocolFigure {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Line(code) => write!(out, "line {code}"),
            Self::Position(place) => write!(out, "position {place}"),
            Self::Papers(constituency) => write!(out, "papers for constituency {constituency}"),
        }
    }
}

impl Serialize for ProtocolFigure {
    fn serialize<S: serde::Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        serializer.collect_str(self)
    }
}

/// A figure that a correction changes.
#[derive(Debug, Clone, PartialEq, Eq, Serialize)]
pub struct FigureChange {
    /// The figure that changed.
    pub figure: ProtocolFigure,
    /// The figure's value before the correction, or `None` if the earlier protocol did not show this figure.
    pub before: Option<u64>,
    /// The figure's value after the correction, or `None` if the corrected version does not show it.
    pub after: Option<u64>,
}

/// A countersignature on a protocol.
#[derive(Debug, Clone, Serialize)]
pub struct CountersignLine {
    /// The record's leaf index.
    pub leaf: u64,
    /// The leaf index of the countersigned protocol, if that protocol was in force when it was countersigned.
    pub protocol: Option<u64>,
    /// The role that the countersigner's key is registered for, such as observer or member.
    pub by: HolderClass,
    /// The countersigner's finding about the protocol.
    pub finding: CountersignFinding,
    /// Whether the countersigner's paper copy was compared with a protocol.
    pub compared: bool,
    /// The number of figures on the countersigner's paper copy that differ from the protocol.
    pub differing: u64,
}

/// Returns the figures that a correction changes in a protocol. They are listed in this order: form lines, counts by
/// ballot position, and ballots by constituency. Figures that the correction removes come last.
#[must_use]
pub fn changes(before: &Protocol, after: &Protocol) -> Vec<FigureChange> {
    let figures = |protocol: &Protocol| {
        let lines = protocol.lines.iter().map(|line| (ProtocolFigure::Line(line.code.clone()), line.value));
        let counts = (1..).zip(&protocol.counts).map(|(place, count)| (ProtocolFigure::Position(place), *count));
        let cells =
            protocol.cells.iter().map(|cell| (ProtocolFigure::Papers(cell.constituency), u64::from(cell.papers)));
        lines.chain(counts).chain(cells).collect::<Vec<_>>()
    };
    let old = figures(before);
    let new = figures(after);
    let (old_by, new_by): (BTreeMap<_, _>, BTreeMap<_, _>) =
        (old.iter().cloned().collect(), new.iter().cloned().collect());
    let gone = old.iter().filter(|(figure, _)| !new_by.contains_key(figure));
    let all = new.iter().chain(gone).map(|(figure, _)| FigureChange {
        figure: figure.clone(),
        before: old_by.get(figure).copied(),
        after: new_by.get(figure).copied(),
    });
    all.filter(|change| change.before != change.after).collect()
}

/// Returns the label for the reason why a protocol replaces another (FORMAT.md §5).
#[must_use]
pub const fn correction_reason_word(explanation: u32, language: Language) -> &'static str {
    tamga_labels::correction_reason(explanation, language)
}

/// Builds a unit's report from a state and the entries that produced it. Returns `None` if the unit does not exist.
pub fn unit_report<E: AsRef<[u8]>>(
    state: &State,
    unit: UnitId,
    entries: impl IntoIterator<Item = (u64, E)>,
) -> Option<UnitReport> {
    let default = tamga_ledger::state::UnitState::default();
    if !state.definition().has_unit(unit) {
        return None;
    }
    let own = state.unit(unit).unwrap_or(&default);
    let mut report = UnitReport {
        unit: unit.format_numbers(),
        status: own.status,
        offline: own.offline,
        box_out: own.box_seals.is_some(),
        identified_local: own.identified_local,
        identified_remote: own.identified_remote,
        without_ballot: own.voided.len(),
        papers: own.papers(),
        reported: own.reported,
        discrepancies: own.reported_discrepancies(),
        explained: state.explained_by_collisions(unit),
        collisions: state.collisions_of(unit).copied().collect(),
        phases: Vec::new(),
        protocols: Vec::new(),
        countersigned: own.countersigned.iter().map(countersign_line).collect(),
    };
    let in_force: Vec<u64> = own.protocols.iter().flatten().map(|protocol| protocol.leaf).collect();
    let mut before: BTreeMap<RecordId, (u64, Protocol)> = BTreeMap::new();
    for (leaf, bytes) in entries {
        let Ok(entry) = Entry::from_bytes(bytes.as_ref()) else { continue };
        let Some(record) = record_of(&entry) else { continue };
        if record.scope != Scope::Unit(unit) || !entry.verdict.is_accepted() {
            continue;
        }
        let flags: Vec<u16> = entry.verdict.flags().iter().map(|flag| flag.code).collect();
        if let Ok(body) = Content::decode_as::<StationPhase>(&record)
            && let Some(phase) = body.phase.known()
        {
            let seals = body.seals;
            let equipment = body.equipment;
            let roles = body.roles.into_iter().map(|one| PresentMember { key: one.key, role: one.role }).collect();
            report.phases.push(PhaseLine { leaf, time_ms: entry.time_ms, phase, seals, equipment, roles, flags });
        } else if let Ok(protocol) = Content::decode_as::<Protocol>(&record) {
            let id = entry.record_id();
            let replaced = state.replaced_protocol(unit, &id, record.supersedes.0).and_then(|id| before.get(&id));
            report.protocols.push(Version {
                leaf,
                time_ms: entry.time_ms,
                id: id.to_string(),
                code: paper_code(&id),
                qr: paper_qr(&state.election_id(), unit, &id),
                basis: protocol.basis.known(),
                in_force: in_force.contains(&leaf),
                explanation: protocol.explanation,
                signed: record.signers.len(),
                dissenting: protocol.dissenting.len(),
                flags,
                replaces: replaced.map(|(leaf, _)| *leaf),
                changes: replaced.map_or_else(Vec::new, |(_, old)| changes(old, &protocol)),
            });
            before.insert(id, (leaf, protocol));
        }
    }
    Some(report)
}

fn countersign_line(one: &tamga_ledger::state::RecordedCountersign) -> CountersignLine {
    CountersignLine {
        leaf: one.leaf,
        protocol: one.protocol,
        by: one.class,
        finding: one.finding,
        compared: one.compared,
        differing: one.differing,
    }
}

/// The result of checking a summary table against the current figures of the protocols and tables that it adds up.
#[derive(Debug, Clone, Serialize)]
pub struct TableReport {
    /// The record's leaf index.
    pub leaf: u64,
    /// The summary table's record id.
    pub id: String,
    /// The constituency that the summary table covers, or `None` if the table is nationwide.
    pub constituency: Option<u32>,
    /// The number of protocols and tables that the summary table adds up.
    pub sources: usize,
    /// Whether the summary table is correct: each total equals the sum of its sources, all sources are in force, and no
    /// unit is missing.
    pub holds: bool,
    /// The details of any mismatches between the summary table and its sources.
    pub check: TableCheck,
}

/// Checks every summary table in force, in the order they were recorded.
#[must_use]
pub fn table_reports(state: &State) -> Vec<TableReport> {
    let legal = state.legal();
    let checker = TableChecker::new(state, &legal);
    let one = |(id, table): (&RecordId, &tamga_ledger::summary::TableInForce)| {
        let check = checker.check(table.scope, &table.table);
        let constituency = match table.scope {
            Scope::Constituency(number) => Some(number),
            _ => None,
        };
        TableReport {
            leaf: table.leaf,
            id: id.to_string(),
            constituency,
            sources: table.table.sources.len(),
            holds: check.holds(),
            check,
        }
    };
    let mut reports: Vec<TableReport> = state.tables().iter().map(one).collect();
    reports.sort_by_key(|report| report.leaf);
    reports
}
