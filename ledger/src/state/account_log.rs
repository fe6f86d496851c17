//! The public statements about a unit's ballots that the rules forget, such as replaced protocols and copies' figures.
//!
//! No verdict reads this log. A unit that files one protocol, in order, has no entry in it.

use super::{ProtocolInForce, State};
use crate::ids::KeyId;
use crate::kinds::{Basis, Countersign, CountersignFinding, LineValue, Phase, ProtocolBasis};
use crate::record::{Kind, Record, Scope, UnitId};
use crate::rules::Content;
use crate::verdict::{FlagCode, Verdict};
use minicbor::{Decode, Encode};

/// The flags that an entry can get by arriving before the admissions or batches that it counts.
const ORDER_FLAGS: [FlagCode; 4] =
    [FlagCode::PapersAboveIdentified, FlagCode::PapersDiffer, FlagCode::CellDiffers, FlagCode::CountersDiffer];

/// One unit's part of the log.
#[derive(Debug, Clone, Default, Encode, Decode)]
#[cbor(array)]
pub(crate) struct UnitHistory {
    /// Every hand protocol, oldest first, once there are two. A cancelled order can put an earlier one back in force.
    #[n(0)]
    pub(crate) protocols: Vec<ProtocolInForce>,
    /// The copies of the hand protocol on an official ledger, oldest first.
    #[n(1)]
    pub(crate) copies: Vec<LoggedCopy>,
    /// The signers of the report that opened the unit although it had been declared unused.
    #[n(2)]
    pub(crate) reopened_by: Option<Vec<KeyId>>,
    /// The leaf of the scanner's opening, if it followed an act about the unit, such as a confirmation.
    #[n(3)]
    pub(crate) opening_leaf: Option<u64>,
    /// The first and last admission or batch that arrived after an entry which had counted it.
    #[n(4)]
    pub(crate) late_leaves: Option<(u64, u64)>,
    #[n(5)]
    awaits_late_entries: bool,
}

/// The figures on one copy.
#[derive(Debug, Clone, Encode, Decode)]
#[cbor(array)]
pub(crate) struct LoggedCopy {
    #[n(0)]
    pub(crate) leaf: u64,
    #[n(1)]
    pub(crate) signers: Vec<KeyId>,
    #[n(2)]
    pub(crate) lines: Vec<LineValue>,
    #[n(3)]
    pub(crate) counts: Vec<u64>,
}

impl State {
    pub(crate) fn unit_history(&self, unit: UnitId) -> Option<&UnitHistory> {
        self.account_log.as_ref()?.get(&unit)
    }

    fn unit_history_mut(&mut self, unit: UnitId) -> &mut UnitHistory {
        self.account_log.get_or_insert_default().entry(unit).or_default()
    }

    /// Keeps what an accepted record is about to overwrite. Call this before applying the record.
    pub(crate) fn log_replaced_accounts(&mut self, content: &Content, record: &Record) {
        let Scope::Unit(unit) = record.scope else { return };
        match content {
            Content::Protocol(body) if body.basis != ProtocolBasis::Machine as u8 => self.log_hand_protocol(unit),
            Content::StationPhase(report) if report.phase == Phase::Open as u8 && self.is_unused(unit) => {
                self.unit_history_mut(unit).reopened_by = Some(record.signers.clone());
            }
            _ => {}
        }
        // `lacks_account_log` recognises an older saved state by these records.
        if matches!(content, Content::UnitSetup(_) | Content::Countersign(_)) || record.supersedes.0.is_some() {
            self.account_log.get_or_insert_default();
        }
    }

    /// Logs an accepted record. Call this after applying it.
    pub(crate) fn log_account(&mut self, content: &Content, record: &Record, verdict: &Verdict, leaf: u64) {
        let Scope::Unit(unit) = record.scope else { return };
        match content {
            // An admission after the Voting seal explains nothing until an act confirms it.
            Content::Identification(..) if self.is_open_to_late_admissions(record.scope) => {}
            Content::Identification(..) | Content::BallotBatch(_) => self.log_late_entry(unit, leaf),
            Content::LegalAct(act) if matches!(act.effect, crate::kinds::ActEffect::ConfirmAdmissions { .. }) => {
                self.log_late_entry(unit, leaf);
            }
            Content::Protocol(_) if self.unit_history(unit).is_some_and(|history| !history.protocols.is_empty()) => {
                self.log_hand_protocol(unit);
            }
            Content::Countersign(copy) if !self.definition.is_parallel() => self.log_copy(unit, copy, record, leaf),
            Content::TotalOpening(_) if self.acts.iter().any(|act| act.scope == record.scope) => {
                self.unit_history_mut(unit).opening_leaf = Some(leaf);
            }
            _ => {}
        }
        if verdict.flags().iter().any(|flag| ORDER_FLAGS.iter().any(|code| code.number() == flag.code)) {
            self.unit_history_mut(unit).awaits_late_entries = true;
        }
    }

    fn log_hand_protocol(&mut self, unit: UnitId) {
        let Some(protocol) = self.hand_protocol(unit).cloned() else { return };
        let protocols = &mut self.unit_history_mut(unit).protocols;
        if protocols.last().is_none_or(|last| last.leaf < protocol.leaf) {
            protocols.push(protocol);
        }
    }

    fn log_copy(&mut self, unit: UnitId, copy: &Countersign, record: &Record, leaf: u64) {
        let machine = self.unit(unit).and_then(|recorded| recorded.protocol(Basis::Machine));
        if copy.finding != CountersignFinding::Copy as u8 || machine.is_some_and(|one| copy.target.0 == Some(one.id)) {
            return;
        }
        let form_lines = || self.definition.forms().values().flat_map(|form| &form.lines);
        let lines = copy.lines.iter().filter(|line| form_lines().any(|known| known.code == line.code));
        let lines = lines.cloned().collect();
        let logged = LoggedCopy { leaf, signers: record.signers.clone(), lines, counts: copy.counts.clone() };
        self.unit_history_mut(unit).copies.push(logged);
    }

    fn log_late_entry(&mut self, unit: UnitId, leaf: u64) {
        let history = self.account_log.as_mut().and_then(|log| log.get_mut(&unit));
        let Some(history) = history.filter(|history| history.awaits_late_entries) else { return };
        history.late_leaves.get_or_insert((leaf, leaf)).1 = leaf;
        history.awaits_late_entries = self.units.get(&unit).is_some_and(|recorded| {
            let has_ended = recorded.closing.is_some() || recorded.protocol(Basis::Hand).is_some();
            has_ended || recorded.papers() > recorded.with_ballot()
        });
    }

    /// Returns whether this state was saved by a release without the log, and has forgotten an account. Its verdicts
    /// are still right, but the ledger must be replayed before it is assessed.
    #[doc(hidden)]
    #[must_use]
    pub fn lacks_account_log(&self) -> bool {
        let accepted =
            |kind| self.counts.by_kind.get(&kind).map_or(0, |[clean, flagged, _]| clean.saturating_add(*flagged));
        let in_force = || self.units.values().flat_map(|unit| unit.protocols.iter().flatten()).count() as u64;
        let mut countersigns = self.units.values().flat_map(|unit| &unit.countersigned);
        let has_open_box = || self.units.keys().any(|unit| unit.is_mobile() && self.has_opened(*unit));
        self.account_log.is_none()
            && self.definition.has_roll()
            && (accepted(Kind::Protocol) > in_force()
                || countersigns.any(|one| one.finding == CountersignFinding::Copy)
                || (accepted(Kind::UnitSetup) > 0 && has_open_box()))
    }
}
