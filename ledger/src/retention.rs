//! When the ledger lets nodes and mirrors erase the confidential bodies (FORMAT.md §23).
//!
//! ```text
//! Results seal ── retention_months ──┬─► the period ends ── 14 days ──► late admissions get no entry
//! Archive seal, or a quorum's start ─┘          └── 30 days, or a hold ──► erased
//! ```
//!
//! After the Voting seal, only a late admission's verdict reads who has voted. The Archive seal ends late admissions,
//! but a quorum's statement changes no verdict, and the commission can always register another device key. So nodes
//! leave such records out of the ledger instead, from a ledger time on which they all agree.

use crate::ids::Maybe;
use crate::kinds::{CaseState, Content, Stage, Statement, Topic};
use crate::nodes::NodeEntry;
use crate::quorum::{JOINT_TOPIC, QuorumStatement};
use crate::record::{Record, Scope};
use crate::rules::identification::public_flags;
use crate::state::State;
use crate::submission::Authentic;
use minicbor::{Decode, Encode};
use tamga_platform::calendar::parse_utc;
use tamga_store::Retention;

const DAY_MS: u64 = 86_400_000;
/// How long a disputed identification holds the erasure after the period's end.
const CASE_HOLD_MS: u64 = 180 * DAY_MS;
/// How long late admissions are still judged after nodes have begun to turn them away, so that every promise is kept.
const LAST_ADMISSIONS_MS: u64 = 14 * DAY_MS;
/// The category of a case about an identification.
const DISPUTED_IDENTIFICATION: u8 = 3;
const HOLD_PREFIX: &str = "hold: ";

/// Ends a node's statement about its program if the node keeps [`State::is_too_late`]. An older node would judge such a
/// record, and then have another ledger than its peers.
pub const PROGRAM_MARK: &str = " +retention";

/// Returns the Statement with which a node moves an idle ledger's time past the end of late admissions.
#[must_use]
pub fn closing_statement() -> Statement {
    Statement { topic: JOINT_TOPIC, subject: Maybe(None), text: "retention: over".to_owned() }
}

/// A request to keep the confidential bodies. It binds nodes and mirrors once two organisations have signed it.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Hold {
    /// The last day of the hold, such as `2028-03-01`.
    pub until: String,
    /// The reason, such as the number and date of a court's order.
    pub order: String,
}

impl Hold {
    /// Returns the end of the last day in UTC, or `None` if that is no date.
    #[must_use]
    pub fn until_ms(&self) -> Option<u64> {
        parse_utc(&format!("{}T00:00Z", self.until))?.checked_add(DAY_MS)
    }

    /// Returns the body that each organisation signs with its record key, for the scope of the whole election.
    #[must_use]
    pub fn to_statement(&self) -> Statement {
        let text = format!("{HOLD_PREFIX}{} {}", self.until, self.order);
        Statement { topic: JOINT_TOPIC, subject: Maybe(None), text }
    }

    /// Reads a Statement's body. Returns `None` if it is about something else.
    #[must_use]
    pub fn from_statement(statement: &Statement) -> Option<Self> {
        let text = statement.text.strip_prefix(HOLD_PREFIX).filter(|_| statement.topic == JOINT_TOPIC)?;
        let (until, order) = text.split_once(' ')?;
        Some(Self { until: until.to_owned(), order: order.to_owned() }).filter(|hold| hold.until_ms().is_some())
    }
}

/// The ledger times on which the retention period depends, in milliseconds.
#[derive(Debug, Clone, Default, Encode, Decode)]
#[cbor(array)]
pub(crate) struct RetentionLog {
    #[n(0)]
    results_ms: Option<u64>,
    /// The time of the Archive seal or of the quorum's statement, whichever came first.
    #[n(1)]
    started_ms: Option<u64>,
    /// The time of the latest decision about a disputed identification.
    #[n(2)]
    decided_ms: Option<u64>,
    /// The latest end of a hold that two organisations have signed.
    #[n(3)]
    held_ms: Option<u64>,
}

impl State {
    /// Returns when the retention period ends, or `None` until it has been started. That time never changes.
    #[must_use]
    pub fn retention_end_ms(&self) -> Option<u64> {
        let log = &self.indexes.retention_log;
        let started_ms = log.started_ms?;
        let months = self.election.as_ref()?.retention_months;
        Some(Retention::compute_end_ms(months, log.results_ms?, started_ms))
    }

    /// Returns whether no further total can be opened, because the archive is sealed or nodes no longer serve shares.
    #[must_use]
    pub fn are_shares_spent(&self, now_ms: u64) -> bool {
        self.seal(Stage::Archive).is_some() || self.retention_end_ms().is_some_and(|ends_ms| now_ms >= ends_ms)
    }

    /// Returns the nodes whose latest statement names a program from before [`PROGRAM_MARK`].
    #[must_use]
    pub fn list_nodes_without_retention(&self) -> Vec<u32> {
        let is_older = |node: &NodeEntry| {
            let stated = self.statements().get(&(node.keys.promise_key.id(), Topic::Program.code()));
            stated.is_some_and(|stated| !stated.statement.text.ends_with(PROGRAM_MARK))
        };
        self.nodes().members().filter(|(_, node)| is_older(node)).map(|(id, _)| id).collect()
    }

    /// Returns until when a case or two organisations hold the erasure, if that is after the period's end.
    ///
    /// A case holds it only for a fixed time, because its author can appeal without limit. A decided case still holds
    /// it for a while, because the commission can dismiss a case alone.
    #[must_use]
    pub fn retention_hold_ms(&self) -> Option<u64> {
        let ends_ms = self.retention_end_ms()?;
        let log = &self.indexes.retention_log;
        let is_open = self.cases().values().any(|case| case.category == DISPUTED_IDENTIFICATION && case.is_open());
        let disputed_ms = if is_open { Some(ends_ms) } else { log.decided_ms };
        let by_case_ms = disputed_ms.map(|since_ms| since_ms.min(ends_ms).saturating_add(CASE_HOLD_MS));
        by_case_ms.max(log.held_ms).filter(|until_ms| *until_ms > ends_ms)
    }

    /// Returns the ledger time from which late admissions get no entry.
    #[must_use]
    pub fn late_admissions_end_ms(&self) -> Option<u64> {
        self.retention_end_ms().map(|ends_ms| ends_ms.saturating_add(LAST_ADMISSIONS_MS))
    }

    /// Returns whether a late admission can still get an entry, so that nodes must know who has voted. Only an entry
    /// can end that, not a clock: a leader may date its batch by the ledger's time.
    #[must_use]
    pub fn needs_admitted_voters(&self) -> bool {
        self.late_admissions_end_ms().is_none_or(|end_ms| self.time_ms() < end_ms)
            && self.definition.units().any(|unit| self.is_open_to_late_admissions(Scope::Unit(unit)))
    }

    /// Returns whether a record is a late admission that nodes turn away at `now_ms`, because the period has ended.
    #[must_use]
    pub fn is_late_admission_after_retention(&self, now_ms: u64, authentic: &Authentic) -> bool {
        self.retention_end_ms().is_some_and(|ends_ms| now_ms >= ends_ms) && self.is_late_admission(authentic)
    }

    /// Returns whether a record in a batch of this time is a late admission that gets no entry.
    #[must_use]
    pub fn is_too_late(&self, batch_ms: u64, authentic: &Authentic) -> bool {
        self.late_admissions_end_ms().is_some_and(|end_ms| self.sequenced_ms(batch_ms) >= end_ms)
            && self.is_late_admission(authentic)
    }

    fn is_late_admission(&self, authentic: &Authentic) -> bool {
        matches!(authentic.content(), Content::Identification(..))
            && self.is_open_to_late_admissions(authentic.record().scope)
    }

    /// Returns whether a new record's verdict depends on admitted voters whom this state does not know.
    #[must_use]
    pub fn lacks_voters_to_judge(&self, batch_ms: u64, authentic: &Authentic) -> bool {
        let Content::Identification(public, _) = authentic.content() else { return false };
        let time_ms = self.sequenced_ms(batch_ms);
        self.voters.admitted_unseen > 0
            && self.leaf_of(authentic.id()).is_none()
            && self.check_authority(time_ms, authentic).is_ok()
            && public_flags(self, public, authentic.record(), time_ms).is_ok()
    }

    /// Logs what a record that has just been accepted means for the retention period.
    pub(crate) fn log_retention(&mut self, content: &Content, record: &Record) {
        let time_ms = self.time_ms();
        match content {
            Content::Seal(seal) if seal.stage == Stage::Results => {
                self.indexes.retention_log.results_ms = Some(time_ms)
            }
            Content::Seal(seal) if seal.stage == Stage::Archive => {
                self.indexes.retention_log.started_ms.get_or_insert(time_ms);
            }
            Content::Case(case) if case.category == DISPUTED_IDENTIFICATION => {
                if matches!(CaseState::from_number(case.state), Some(CaseState::Granted | CaseState::Dismissed)) {
                    self.indexes.retention_log.decided_ms = Some(time_ms);
                }
            }
            Content::Statement(statement) => {
                if self.quorum_decision(&QuorumStatement::start_retention()).is_some() {
                    self.indexes.retention_log.started_ms.get_or_insert(time_ms);
                }
                if let Some(hold) = Hold::from_statement(statement)
                    && self.log_joint_signer(statement, record)
                    && self.list_joint_signers(statement).len() >= 2
                {
                    let log = &mut self.indexes.retention_log;
                    log.held_ms = log.held_ms.max(hold.until_ms());
                }
            }
            _ => {}
        }
    }
}
