//! Verifies the nodes' answers before the caller acts on them.

use super::verified_heads::VerifiedHeads;
use crate::proto::submit_reply::Answer;
use std::iter::once;
use std::sync::Arc;
use std::time::Duration;
use tamga_ledger::ids::{PublicKey, RecordId};
use tamga_ledger::promise::{Judgement, NodeRefusal, Promise, PromiseError};
use tamga_ledger::sign::VerificationKey;
use tamga_ledger::submission::submission_digest;
use tamga_ledger::trust::Trust;
use tamga_ledger::verdict::Verdict;

/// A node's answer to a submission, with its signature verified.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum SubmitOutcome {
    /// The node promised that the record is, or will be, in the ledger with a verdict.
    Promised {
        /// The decoded promise.
        promise: Promise,
        /// The signed bytes, which serve as evidence if the promise is broken.
        bytes: Vec<u8>,
    },
    /// The node refused the submission, so this attempt does not add the record to the ledger.
    Refused {
        /// The reason, as a code for programs and a text for people.
        refusal: NodeRefusal,
        /// The refusal as the node signed it.
        bytes: Vec<u8>,
    },
}

impl SubmitOutcome {
    /// Returns the record's position and verdict, if it has been judged.
    #[must_use]
    pub const fn judged(&self) -> Option<&Judgement> {
        match self {
            Self::Promised { promise, .. } => promise.judged.as_ref(),
            Self::Refused { .. } => None,
        }
    }

    /// Returns the record's verdict, if it has been judged.
    #[must_use]
    pub fn verdict(&self) -> Option<&Verdict> {
        self.judged().map(|judged| &judged.verdict)
    }

    /// Whether this is a promise without a verdict.
    pub(super) const fn is_pending(&self) -> bool {
        matches!(self, Self::Promised { promise, .. } if promise.judged.is_none())
    }

    /// Whether the record is in the ledger and was accepted.
    #[must_use]
    pub fn is_accepted(&self) -> bool {
        self.verdict().is_some_and(Verdict::is_accepted)
    }
}

/// The outcome of a submission, with the node that returned it and the number of attempts.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct NodeAnswer {
    /// The node's answer.
    pub outcome: SubmitOutcome,
    /// The id of the node that answered.
    pub node: u32,
    /// How many times the submission was sent, across all nodes.
    pub sent: u32,
}

/// An encoded submission, with the record id that a promise must match.
#[derive(Debug, Clone)]
pub(super) struct EncodedSubmission {
    pub(super) bytes: bytes::Bytes,
    pub(super) id: RecordId,
}

/// The category of a node's answer. It tells the client whether to use the answer, retry or try another node.
pub(super) enum AnswerClass {
    /// The answer is verified and can be used.
    Final(SubmitOutcome),
    /// The node refused the submission, for example because it does not know a signing key. The node may just be
    /// lagging, so another node may answer differently.
    Lagging(SubmitOutcome),
    /// The signature does not verify. The node may have rotated its key.
    Unsigned { what: String },
    /// Retry, on this node or another.
    Retry { what: String, after: Duration },
    /// The node is temporarily not accepting submissions. Try another node.
    Elsewhere { what: String },
}

/// Refusal codes that a node may return just because it is lagging behind the others.
const LAGGING: [&str; 2] = ["unknown-key", "not-ready"];

/// A node's id and the key with which it signs promises, as known when the client was created.
#[derive(Debug, Clone)]
pub(super) struct Responder {
    pub(super) node: u32,
    pub(super) key: PublicKey,
    /// The key that verifies the node's promises, in a precomputed form that speeds up repeated verification.
    prepared: VerificationKey,
    heads: Arc<VerifiedHeads>,
}

impl Responder {
    pub(super) fn new(node: u32, key: PublicKey) -> Self {
        Self { node, key, prepared: VerificationKey::new(&key).for_many(), heads: Arc::default() }
    }
}

pub(super) fn classify(
    answer: Option<Answer>,
    sent: &EncodedSubmission,
    asked: &Responder,
    trust: &Trust,
) -> AnswerClass {
    let node = asked.node;
    // Allow no keys for any other node: only the node that was asked may answer.
    let keys = |id: u32| if id == node { usize::MAX } else { 0 };
    // Keys that the organisations have registered since the client was created.
    let later = |id: u32| trust.registry().promise_keys(id);
    let verify_promise = |bytes: &[u8]| {
        let keys_of = |id| once(asked.prepared).chain(later(id).map(|key| VerificationKey::new(&key))).take(keys(id));
        Promise::verify_by(bytes, keys_of, &mut |key, domain, message, signature| {
            asked.heads.verify(key, domain, message, signature)
        })
    };
    let bad = |what: String| AnswerClass::Retry { what, after: Duration::ZERO };
    match answer {
        None => bad("an empty answer".to_owned()),
        Some(Answer::Unavailable(busy)) if busy.retry_after_ms == 0 => {
            AnswerClass::Elsewhere { what: sanitise_text(&busy.text) }
        }
        Some(Answer::Unavailable(busy)) => {
            let after = Duration::from_millis(u64::from(busy.retry_after_ms).min(60_000));
            AnswerClass::Retry { what: sanitise_text(&busy.text), after }
        }
        Some(Answer::Promise(bytes)) => match verify_promise(&bytes) {
            Err(error @ PromiseError::Signature(_)) => AnswerClass::Unsigned { what: error.to_string() },
            Err(error) => bad(format!("a promise that cannot be relied on: {error}")),
            Ok(promise) if promise.node != node || promise.election != *trust.election_id() => {
                bad("a promise of another node or for another election".to_owned())
            }
            Ok(promise) if promise.record != sent.id => bad("a promise for another record".to_owned()),
            Ok(promise) => AnswerClass::Final(SubmitOutcome::Promised { promise, bytes: bytes.to_vec() }),
        },
        Some(Answer::Refusal(bytes)) => {
            match NodeRefusal::verify(&bytes, |id| once(asked.key).chain(later(id)).take(keys(id))) {
                Err(error @ PromiseError::Signature(_)) => AnswerClass::Unsigned { what: error.to_string() },
                Err(error) => bad(format!("a refusal that cannot be relied on: {error}")),
                Ok(refusal) if refusal.node != node || refusal.election != *trust.election_id() => {
                    bad("a refusal of another node or for another election".to_owned())
                }
                Ok(refusal) if refusal.submission != submission_digest(&sent.bytes) => {
                    bad("a refusal of other bytes".to_owned())
                }
                Ok(refusal) => {
                    let lagging = LAGGING.contains(&refusal.code.as_str());
                    let outcome = SubmitOutcome::Refused { refusal, bytes: bytes.to_vec() };
                    if lagging { AnswerClass::Lagging(outcome) } else { AnswerClass::Final(outcome) }
                }
            }
        }
    }
}

/// Truncates a node's text and strips control characters, because it is shown to users and stored in errors.
pub(super) fn sanitise_text(text: &str) -> String {
    text.chars().filter(|c| !c.is_control()).take(300).collect()
}
