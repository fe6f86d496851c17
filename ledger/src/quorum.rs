//! A quorum's statement: one matching Statement from each of a quorum of organisations (FORMAT.md §22).
//!
//! It lets the organisations decide something together without a new kind of record, even after the Archive seal. Each
//! statement answers a question. The first answer that a quorum completes is final, and no signature can be withdrawn.
//! Every question is counted, so a later release can ask new ones of a ledger that is already running.
//!
//! No verdict reads any of this.

use crate::ids::{Digest, KeyId, Maybe};
use crate::kinds::{Code, Statement, Topic};
use crate::policy::Policy;
use crate::record::{Record, Scope};
use crate::state::State;
use crate::succession::read_address;
use minicbor::{Decode, Encode};
use std::collections::{BTreeMap, BTreeSet};
use std::fmt;

/// The topic of the Statements that organisations sign jointly. It has other uses, so the text's prefix counts too.
pub(crate) const JOINT_TOPIC: Code<Topic> = Code::from_number(3);
const PREFIX: &str = "quorum: ";
const SEPARATOR: &str = " = ";
/// How many different statements of one key are counted. The limit bounds the state.
const STATEMENTS_OF_A_KEY_MAX: usize = 32_768;

/// An answer to a question, which takes effect once a quorum of organisations has signed it.
#[derive(Debug, Clone, PartialEq, Eq, Encode, Decode)]
#[cbor(array)]
pub struct QuorumStatement {
    /// The matter that is decided. It must not contain ` = `.
    #[n(0)]
    pub question: String,
    /// The answer in words.
    #[n(1)]
    pub answer: String,
    /// A digest that belongs to the answer, such as that of a ledger or a key.
    #[n(2)]
    pub subject: Option<Digest>,
}

impl QuorumStatement {
    /// Returns the statement that starts the retention period of the confidential bodies.
    #[must_use]
    pub fn start_retention() -> Self {
        Self { question: "retention".to_owned(), answer: "start".to_owned(), subject: None }
    }

    /// Returns the statement that rejects what was recorded after the head that the Archive seal's signers saw.
    #[must_use]
    pub fn reject_later_records() -> Self {
        Self { question: "archive".to_owned(), answer: "reject later records".to_owned(), subject: None }
    }

    /// Returns the body that each organisation signs with its record key, for the scope of the whole election.
    #[must_use]
    pub fn to_statement(&self) -> Statement {
        let text = [PREFIX, &self.question, SEPARATOR, &self.answer].concat();
        Statement { topic: JOINT_TOPIC, subject: Maybe(self.subject), text }
    }

    /// Reads a Statement's body. Returns `None` if it is about something else.
    #[must_use]
    pub fn from_statement(statement: &Statement) -> Option<Self> {
        let text = statement.text.strip_prefix(PREFIX).filter(|_| statement.topic == JOINT_TOPIC)?;
        let (question, answer) = text.split_once(SEPARATOR)?;
        Some(Self { question: question.to_owned(), answer: answer.to_owned(), subject: statement.subject.0 })
    }
}

impl fmt::Display for QuorumStatement {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}{SEPARATOR}{}", self.question, self.answer)?;
        self.subject.map_or(Ok(()), |subject| write!(f, " {subject}"))
    }
}

/// A statement that a quorum has completed.
#[derive(Debug, Clone, PartialEq, Eq, Encode, Decode)]
#[cbor(array)]
pub struct QuorumDecision {
    /// The question and its answer.
    #[n(0)]
    pub statement: QuorumStatement,
    /// The leaf of the Statement that completed the quorum.
    #[n(1)]
    pub leaf: u64,
    /// The ledger time of that entry, in milliseconds.
    #[n(2)]
    pub time_ms: u64,
    /// The organisations that had signed by then, in ascending order.
    #[n(3)]
    pub organisations: Vec<String>,
}

/// The joint statements that record keys have signed, and those that a quorum has completed.
#[derive(Debug, Clone, Default, Encode, Decode)]
#[cbor(array)]
pub(crate) struct QuorumLog {
    /// The keys that have signed each text and subject.
    #[n(0)]
    signers: BTreeMap<(String, Option<Digest>), BTreeSet<KeyId>>,
    #[n(1)]
    count_by_key: BTreeMap<KeyId, usize>,
    /// The final answer to each question.
    #[n(2)]
    decisions: BTreeMap<String, QuorumDecision>,
    /// The other answers that a quorum completed later, in leaf order.
    #[n(3)]
    contradictions: Vec<QuorumDecision>,
}

impl State {
    /// Returns the final answer to a question, once a quorum has given one.
    #[must_use]
    pub fn quorum_answer(&self, question: &str) -> Option<&QuorumDecision> {
        self.indexes.quorum_log.decisions.get(question)
    }

    /// Returns the decision if exactly this statement is the final answer to its question.
    #[must_use]
    pub fn quorum_decision(&self, statement: &QuorumStatement) -> Option<&QuorumDecision> {
        self.quorum_answer(&statement.question).filter(|decision| decision.statement == *statement)
    }

    /// Iterates over the final answers, in ascending order of question.
    pub fn quorum_decisions(&self) -> impl Iterator<Item = &QuorumDecision> {
        self.indexes.quorum_log.decisions.values()
    }

    /// Returns the statements that a quorum completed after it had given another answer. They have no effect. Any two
    /// quorums overlap, so some organisation has signed both answers.
    #[must_use]
    pub fn quorum_contradictions(&self) -> &[QuorumDecision] {
        &self.indexes.quorum_log.contradictions
    }

    /// Returns the organisations whose current record keys have signed a joint statement, in ascending order. A
    /// replaced key may have been stolen, so it no longer counts.
    #[must_use]
    pub fn list_joint_signers(&self, statement: &Statement) -> Vec<&str> {
        let signers = self.indexes.quorum_log.signers.get(&(statement.text.clone(), statement.subject.0));
        let has_signed = |key: KeyId| signers.is_some_and(|signers| signers.contains(&key));
        let signed = self.signers.nodes.organisations().filter(|(_, entry)| has_signed(entry.record_key.id()));
        signed.map(|(name, _)| name).collect()
    }

    /// Lists the counted Statements about `subject` whose text starts with `prefix`, in order of text. Each comes with
    /// the organisations whose current record keys have signed it.
    pub(crate) fn list_joint_statements(&self, prefix: &str, subject: Digest) -> Vec<(Statement, Vec<&str>)> {
        let signed = self.indexes.quorum_log.signers.range((prefix.to_owned(), None)..).map(|(signed, _)| signed);
        let found = signed.take_while(|(text, _)| text.starts_with(prefix)).filter(|(_, of)| *of == Some(subject));
        let describe = |(text, subject): &(String, Option<Digest>)| {
            let statement = Statement { topic: JOINT_TOPIC, subject: Maybe(*subject), text: text.clone() };
            let signers = self.list_joint_signers(&statement);
            (statement, signers)
        };
        found.map(describe).collect()
    }

    /// Counts the signature of an accepted joint statement. Returns false if it does not count.
    pub(crate) fn log_joint_signer(&mut self, statement: &Statement, record: &Record) -> bool {
        let is_record_key =
            |key: &KeyId| self.signers.nodes.organisations().any(|(_, entry)| entry.record_key.id() == *key);
        let author = record.author_key().filter(|key| record.scope == Scope::Election && is_record_key(key));
        let Some(author) = author else { return false };
        let log = &mut self.indexes.quorum_log;
        let count = log.count_by_key.entry(author).or_default();
        if *count >= STATEMENTS_OF_A_KEY_MAX {
            return false;
        }
        let signers = log.signers.entry((statement.text.clone(), statement.subject.0)).or_default();
        *count += usize::from(signers.insert(author));
        true
    }

    /// Counts the Statement that has just been accepted at `leaf`, if it is part of a quorum's statement or gives a
    /// successor's address.
    pub(crate) fn log_quorum_statement(&mut self, body: &Statement, record: &Record, leaf: u64) {
        if read_address(body).is_some() {
            self.log_joint_signer(body, record);
        }
        let Some(statement) = QuorumStatement::from_statement(body) else { return };
        if !self.log_joint_signer(body, record) {
            return;
        }
        let signers = self.list_joint_signers(body);
        let is_complete = self.quorum_decision(&statement).is_some()
            || self.quorum_contradictions().iter().any(|other| other.statement == statement);
        let commission = self.election.as_ref().and_then(|election| election.organisations.first());
        let has_commission = commission.is_some_and(|commission| signers.contains(&commission.name.as_str()));
        if is_complete || !self.is_quorum(&signers) || (statement.needs_commission() && !has_commission) {
            return;
        }
        let organisations = signers.into_iter().map(str::to_owned).collect();
        let decision = QuorumDecision { statement, leaf, time_ms: self.time_ms(), organisations };
        let log = &mut self.indexes.quorum_log;
        if log.decisions.contains_key(&decision.statement.question) {
            log.contradictions.push(decision);
        } else {
            log.decisions.insert(decision.statement.question.clone(), decision);
        }
    }

    /// Returns whether these organisations form a quorum of the trust policy in force.
    #[must_use]
    pub fn is_quorum(&self, organisations: &[&str]) -> bool {
        let policy = self.election.as_ref().map(|election| self.signers.nodes.policy_text(election));
        let policy = policy.and_then(|text| text.parse::<Policy>().ok());
        policy.is_some_and(|policy| policy.satisfied_by_organisations(organisations.iter().copied()))
    }
}
