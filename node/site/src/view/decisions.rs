//! The public view of legal acts, cases before commissions and courts, and summary tables checked against their
//! sources.

use serde::{Deserialize, Serialize};
use tamga_ledger::kinds::{ActEffect, CaseState, Issuer, SummaryTable};
use tamga_ledger::record::{Scope, UnitId};
use tamga_ledger::state::{Legal, RecordedAct, RecordedCase, State};
use tamga_ledger::summary::{TableCheck, TableChecker, TableInForce};

/// The legal acts, cases (such as complaints) and summary tables at one ledger size, each in ledger order.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Decisions {
    /// Every legal act that was accepted, whether or not it is in force.
    pub acts: Vec<ActView>,
    /// Every complaint, incident or disputed identification, with its latest status.
    pub cases: Vec<CaseView>,
    /// Every summary table in force.
    pub tables: Vec<TableView>,
}

/// The place that a decision concerns. If all fields are `None`, the decision concerns the whole election.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct DecisionSubject {
    /// The constituency's number, if the decision concerns a constituency.
    pub constituency: Option<u32>,
    /// The station's number, if the decision concerns a station or one of its units.
    pub station: Option<u32>,
    /// The unit's number, if the decision concerns one unit of a station.
    pub unit: Option<u32>,
}

impl DecisionSubject {
    /// Returns the unit's id if the decision concerns a single unit.
    #[must_use]
    pub(crate) fn whole_unit(&self) -> Option<UnitId> {
        Some(UnitId { station: self.station?, unit: self.unit? })
    }
}

impl From<Scope> for DecisionSubject {
    fn from(scope: Scope) -> Self {
        match scope {
            Scope::Election => Self::default(),
            Scope::Constituency(number) => Self { constituency: Some(number), ..Self::default() },
            Scope::Station(station) => Self { station: Some(station), ..Self::default() },
            Scope::Unit(UnitId { station, unit }) => {
                Self { station: Some(station), unit: Some(unit), ..Self::default() }
            }
        }
    }
}

/// A legal act.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct ActView {
    /// The record's leaf index.
    pub leaf: u64,
    /// The id of the act's record, in hexadecimal.
    pub id: String,
    /// The record's ledger time, in Unix milliseconds.
    pub recorded_ms: u64,
    /// The place that the act concerns.
    pub about: DecisionSubject,
    /// The act's number, as assigned by its issuer.
    pub number: String,
    /// The act's date, such as `2025-12-03`.
    pub date: String,
    /// The issuer, or `None` for a kind of issuer added in a later version.
    pub issuer: Option<Issuer>,
    /// The number of the constituency, station or court that issued the act. It is 0 if the issuer is the only one of
    /// its kind and so needs no number.
    pub issuer_number: u32,
    /// The name of the act's effect: `annul`, `cancel`, `suspend`, `strike`, `withdraw`, `recount`, `lot`, `extend`,
    /// `elect` or `succeed`.
    pub effect: String,
    /// The record id of the act that this one cancels or suspends.
    pub act: Option<String>,
    /// The ballot positions of the candidates whom the act affects. For a drawing of lots, the candidates are in the
    /// order drawn. For a vacant seat, the departing seat holder comes first, then the successor.
    pub positions: Vec<u32>,
    /// The time until which voting is extended, in Unix milliseconds.
    pub until_ms: Option<u64>,
    /// The ledger time at which the act takes effect, in Unix milliseconds. 0 means as soon as it is recorded.
    pub effective_ms: u64,
    /// Whether the act can no longer be appealed.
    pub final_act: bool,
    /// The BLAKE3 hash of the act's official document, in hexadecimal.
    pub document: String,
    /// Whether the act has taken effect and is not cancelled or suspended by another act in force.
    pub in_force: bool,
}

/// A complaint, incident or disputed identification, with its latest status.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct CaseView {
    /// The leaf index of the record that opened the case.
    pub leaf: u64,
    /// The place that the case concerns.
    pub about: DecisionSubject,
    /// The category: 1 for a complaint, 2 for an incident, 3 for a disputed identification.
    pub category: u8,
    /// The case's state, or `None` for a state added in a later version.
    pub state: Option<CaseState>,
    /// Whether the case still awaits a decision.
    pub open: bool,
    /// The deadline for deciding the case, in Unix milliseconds, or 0 if there is none.
    pub deadline_ms: u64,
    /// The leaf index of the latest record about the case.
    pub last_leaf: u64,
    /// The record id of the act that decides the case.
    pub act: Option<String>,
}

/// A commission's summary table, with the result of checking it against the protocols and tables that it adds up. The
/// check uses their *current* versions, because a protocol may be corrected after the table was signed.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct TableView {
    /// The record's leaf index.
    pub leaf: u64,
    /// The id of the summary table's record, in hexadecimal.
    pub id: String,
    /// The constituency that the summary table covers, or `None` for the national table.
    pub constituency: Option<u32>,
    /// The number of protocols and other tables that the summary table lists as its sources.
    pub sources: u32,
    /// Whether the summary table is correct: every figure is the sum of its sources, every source is in force and every
    /// unit is covered.
    pub holds: bool,
    /// The form lines whose value in the summary table differs from the sum of the protocols and tables that it lists.
    pub lines: Vec<Unequal>,
    /// The summary table's vote counts that do not equal the sum of its source protocols and tables.
    pub counts: Vec<Unequal>,
    /// The ids of the records that the summary table lists as sources, but that are not in force or are listed twice.
    pub void_sources: Vec<String>,
    /// The units that the summary table should cover but does not.
    pub uncovered: Vec<UnitId>,
}

/// A figure in a summary table that differs from the sum of the table's sources.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Unequal {
    /// Identifies the figure: a form line's code, or a vote count's ballot position.
    pub what: String,
    /// The value stated in the summary table.
    pub stated: u64,
    /// The correct value: the sum over the summary table's sources.
    pub due: u64,
}

/// Collects the legal acts, cases (such as complaints) and summary tables from `state`.
pub(super) fn decisions(state: &State, legal: &Legal) -> Decisions {
    let mut cases: Vec<CaseView> = state.cases().values().map(case).collect();
    cases.sort_by_key(|case| case.leaf);
    let checker = TableChecker::new(state, legal);
    let mut tables: Vec<TableView> =
        state.tables().iter().map(|(id, found)| table(&checker, id.to_string(), found)).collect();
    tables.sort_by_key(|table| table.leaf);
    Decisions { acts: state.acts().iter().map(|found| act(found, legal)).collect(), cases, tables }
}

fn act(found: &RecordedAct, legal: &Legal) -> ActView {
    let act = &found.act;
    let positions = match &act.effect {
        ActEffect::Strike { position } | ActEffect::Withdraw { position } => vec![*position],
        ActEffect::Lot { order } => order.clone(),
        ActEffect::Elect { positions } => positions.clone(),
        ActEffect::Succeed { vacated, successor } => vec![*vacated, *successor],
        _ => Vec::new(),
    };
    let until_ms = match &act.effect {
        ActEffect::Extend { until_ms } => Some(*until_ms),
        _ => None,
    };
    ActView {
        leaf: found.leaf,
        id: found.id.to_string(),
        recorded_ms: found.recorded_ms,
        about: found.scope.into(),
        number: act.number.clone(),
        date: act.date.clone(),
        issuer: act.issuer.known(),
        issuer_number: act.issuer_number,
        effect: act.effect.slug().to_owned(),
        act: act.effect.about().map(ToString::to_string),
        positions,
        until_ms,
        effective_ms: act.effective_ms,
        final_act: act.final_act.is_true(),
        document: act.document.to_string(),
        in_force: legal.in_force.binary_search(&found.leaf).is_ok(),
    }
}

fn case(found: &RecordedCase) -> CaseView {
    CaseView {
        leaf: found.leaf,
        about: found.scope.into(),
        category: found.category,
        state: CaseState::from_number(found.state),
        open: found.is_open(),
        deadline_ms: found.deadline_ms,
        last_leaf: found.last_leaf,
        act: found.act.as_ref().map(ToString::to_string),
    }
}

fn table(checker: &TableChecker<'_>, id: String, found: &TableInForce) -> TableView {
    let check = checker.check(found.scope, &found.table);
    TableView::from_check(found.leaf, id, DecisionSubject::from(found.scope).constituency, &found.table, check)
}

impl TableView {
    pub(super) fn from_check(
        leaf: u64,
        id: String,
        constituency: Option<u32>,
        table: &SummaryTable,
        check: TableCheck,
    ) -> Self {
        Self {
            leaf,
            id,
            constituency,
            sources: u32::try_from(table.sources.len()).unwrap_or(u32::MAX),
            holds: check.holds(),
            lines: check.lines.iter().map(|(code, stated, due)| unequal(code, *stated, *due)).collect(),
            counts: check.counts.iter().map(|(position, stated, due)| unequal(position, *stated, *due)).collect(),
            void_sources: check.void_sources.iter().map(ToString::to_string).collect(),
            uncovered: check.uncovered,
        }
    }
}

fn unequal(what: &impl ToString, stated: u64, due: u64) -> Unequal {
    Unequal { what: what.to_string(), stated, due }
}
