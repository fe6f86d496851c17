//! The Statements with which organisations name a successor, and say where it is.

use super::origin::id_prefix;
use crate::ids::{Digest, ElectionId, Maybe};
use crate::kinds::Statement;
use crate::quorum::{JOINT_TOPIC, QuorumStatement};
use crate::rules::statements::STATEMENT_TEXT_BYTES_MAX;
use serde::{Deserialize, Serialize};

pub(super) const CORRECTION_QUESTION: &str = "correction";
pub(super) const ADDRESS_PREFIX: &str = "address: ";
const ANSWER: &str = "ledger";

/// The kind of a successor ledger.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum LinkKind {
    /// The same election with a corrected definition.
    Correction,
    /// The vote between the candidates who advance.
    SecondRound,
    /// A new vote, such as after an annulment.
    RepeatElection,
}

impl LinkKind {
    /// Every kind.
    pub const ALL: [Self; 3] = [Self::Correction, Self::SecondRound, Self::RepeatElection];

    /// Returns the name used in JSON and in definition files.
    #[must_use]
    pub const fn slug(self) -> &'static str {
        match self {
            Self::Correction => "correction",
            Self::SecondRound => "second-round",
            Self::RepeatElection => "repeat-election",
        }
    }

    /// Returns the statement that links a ledger to `successor`. A question has one final answer, so a ledger has at
    /// most one correction. The other kinds put the successor into the question, so a ledger can have several.
    #[must_use]
    pub fn to_statement(self, successor: &ElectionId) -> QuorumStatement {
        let question = match self {
            Self::Correction => CORRECTION_QUESTION.to_owned(),
            Self::SecondRound => format!("second round {}", id_prefix(successor)),
            Self::RepeatElection => format!("repeat election {}", id_prefix(successor)),
        };
        QuorumStatement { question, answer: ANSWER.to_owned(), subject: Some(Digest(successor.0)) }
    }

    /// Returns the kind and the successor that a statement names, or `None` if it is no link.
    #[must_use]
    pub fn from_statement(statement: &QuorumStatement) -> Option<(Self, ElectionId)> {
        let successor = ElectionId(statement.subject?.0);
        let kind = Self::ALL.into_iter().find(|kind| kind.to_statement(&successor) == *statement)?;
        Some((kind, successor))
    }
}

impl QuorumStatement {
    /// Returns whether the question is about a successor, so that only a quorum with the commission can answer it.
    pub(crate) fn needs_commission(&self) -> bool {
        self.question == CORRECTION_QUESTION
            || ["second round ", "repeat election "].iter().any(|start| self.question.starts_with(start))
    }
}

/// Returns the Statement with which an organisation says where a successor can be read. Returns `None` unless `url` is
/// a short web address in ASCII, without a query, a fragment or a user's name.
#[must_use]
pub fn address_statement(successor: &ElectionId, url: &str) -> Option<Statement> {
    let text = [ADDRESS_PREFIX, url].concat();
    let statement = Statement { topic: JOINT_TOPIC, subject: Maybe(Some(Digest(successor.0))), text };
    let is_valid = statement.text.len() <= STATEMENT_TEXT_BYTES_MAX && read_address(&statement).is_some();
    is_valid.then_some(statement)
}

/// Returns the address that a Statement gives for its subject, if it gives one.
pub(crate) fn read_address(statement: &Statement) -> Option<&str> {
    let url = statement.text.strip_prefix(ADDRESS_PREFIX)?;
    let rest = url.strip_prefix("https://").or_else(|| url.strip_prefix("http://"))?;
    let is_plain = rest.bytes().all(|byte| byte.is_ascii_alphanumeric() || b".-_:[]/".contains(&byte));
    let has_host = !rest.is_empty() && !rest.starts_with('/');
    (statement.topic == JOINT_TOPIC && statement.subject.0.is_some() && is_plain && has_host).then_some(url)
}
