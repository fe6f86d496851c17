//! Statements that key holders make about themselves, and software releases approved by the organisations (since rules
//! version 2). Nodes' statements about their software are compared with the releases. Both are recorded but have no
//! other effect.

use super::denial::require;
use super::keys::HolderClass;
use super::{Context, Decision, accept};
use crate::code::Code;
use crate::ids::{Digest, KeyId, Maybe};
use crate::record::Scope;
use crate::state::State;
use crate::verdict::Refusal;
use minicbor::{Decode, Encode};
use std::collections::BTreeMap;

/// Maximum length of a statement's text, in bytes.
pub const STATEMENT_TEXT_BYTES_MAX: usize = 256;

/// The highest topic number. Numbers that [`Topic`] does not define are free for other uses.
pub(crate) const TOPICS_MAX: u8 = 8;

/// The topic with which an organisation vouches for the record whose id is the subject. Only the assessment reads it.
pub const ENDORSEMENT_TOPIC: Code<Topic> = Code::from_number(5);

/// A general-purpose record that changes no result. Scope: the part of the election that it concerns; signed by any
/// one registered key. Before rules version 6, it also carries votes for takedowns.
#[derive(Debug, Clone, PartialEq, Eq, Encode, Decode)]
#[cbor(array)]
pub struct Statement {
    /// The topic. Any number from 1 to `TOPICS_MAX` is accepted.
    #[n(0)]
    pub topic: Code<Topic>,
    /// A digest that identifies what the statement is about. Its meaning depends on the topic.
    #[n(1)]
    pub subject: Maybe<Digest>,
    /// Human-readable text, without control characters.
    #[n(2)]
    pub text: String,
}

body!(Statement, Statement);

tamga_proof::numbered! {
    /// The predefined topics of statements.
    #[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, serde::Serialize)]
    #[serde(rename_all = "kebab-case")]
    pub enum Topic: u8 {
        /// A node reports which program it runs. The subject is the SHA-256 digest of the executable.
        Program = 1,
        /// A holder confirms that its secret key can decrypt a test value, called the probe. The statement's `subject`
        /// field identifies the probe.
        Probe = 2,
    }
}

/// Maximum number of software releases per election. The limit is needed because the ledger state stores every release.
pub(crate) const RELEASES_MAX: usize = 256;

/// A software release that the organisations have approved.
#[derive(Debug, Clone, PartialEq, Eq, Encode, Decode)]
#[cbor(array)]
pub struct RecordedRelease {
    /// The leaf index of the record.
    #[n(0)]
    pub leaf: u64,
    /// The release's version string.
    #[n(1)]
    pub version: String,
    /// The SHA-256 digests of the release's executables, in ascending order.
    #[n(2)]
    pub digests: Vec<Digest>,
}

/// A statement that has been recorded in the ledger.
#[derive(Debug, Clone, PartialEq, Eq, Encode, Decode)]
#[cbor(array)]
pub struct RecordedStatement {
    /// The leaf index of the record.
    #[n(0)]
    pub leaf: u64,
    /// The ledger time of the statement's entry, in milliseconds.
    #[n(1)]
    pub time_ms: u64,
    /// The statement's scope.
    #[n(2)]
    pub scope: Scope,
    /// The body of the statement record.
    #[n(3)]
    pub statement: Statement,
}

impl State {
    /// Returns the approved software releases in the order they were recorded.
    #[must_use]
    pub fn releases(&self) -> &[RecordedRelease] {
        &self.signers.releases
    }

    /// Returns the latest `Statement` record that each key has signed on each topic.
    #[must_use]
    pub const fn statements(&self) -> &BTreeMap<(KeyId, Code<Topic>), RecordedStatement> {
        &self.signers.statements
    }
}

/// Maximum length of a release's version string, in bytes.
const VERSION_BYTES_MAX: usize = 64;

/// Maximum number of executables per release.
const EXECUTABLES_MAX: usize = 16;

pub(super) fn decide(state: &State, statement: &Statement, &Context { record, time_ms, .. }: &Context<'_>) -> Decision {
    let class = state.signer_class(record)?;
    if record.signers.len() != 1 {
        return Err(Refusal::KeyNotAuthorised.into());
    }
    let Statement { topic, subject, text } = statement;
    let fits = match topic.known() {
        Some(Topic::Program) => class == HolderClass::Node && subject.0.is_some() && record.scope == Scope::Election,
        Some(Topic::Probe) => subject.0.is_some(),
        None => (1..=TOPICS_MAX).contains(&topic.number()),
    };
    require(is_short_text(text), "text")?;
    require(fits, "topic")?;
    let key = record.author_key().ok_or(Refusal::KeyNotAuthorised)?;
    let scope = record.scope;
    let statement = statement.clone();
    accept(Vec::new(), move |state, leaf| {
        state.note_sample_seed(&statement, leaf);
        let place = (key, statement.topic);
        state.signers.statements.insert(place, RecordedStatement { leaf, time_ms, scope, statement });
    })
}

pub(super) fn is_short_text(text: &str) -> bool {
    text.len() <= STATEMENT_TEXT_BYTES_MAX && !text.chars().any(char::is_control)
}

/// Judges the approval of a software release. The caller must already have checked the signers.
pub(super) fn decide_release(state: &State, version: &str, digests: &[Digest]) -> Decision {
    let letter = |c: char| c.is_ascii_alphanumeric() || matches!(c, '.' | '-' | '+');
    let named = (1..=VERSION_BYTES_MAX).contains(&version.len()) && version.chars().all(letter);
    let ascending = digests.is_sorted_by(|a, b| a < b);
    require(named, "version")?;
    require(ascending && (1..=EXECUTABLES_MAX).contains(&digests.len()), "digests")?;
    if state.signers.releases.len() >= RELEASES_MAX {
        return Err(Refusal::TooManyActs.into());
    }
    let version = version.to_owned();
    let digests = digests.to_vec();
    accept(Vec::new(), move |state, leaf| state.signers.releases.push(RecordedRelease { leaf, version, digests }))
}
