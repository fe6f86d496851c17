//! Policy epochs: the conditions that a new trust policy must meet before it takes effect.
//!
//! The set of organisations is fixed by the genesis record. A policy may exclude some of them, include them again, or
//! list different keys for them. Three conditions prevent a fork: any two quorums of the new policy intersect, every
//! quorum of the new policy intersects every quorum of the old one, and the first checkpoint under the new policy
//! satisfies both policies ([`crate::trust::Trust::verify_due`]).
//!
//! The signers must also form a quorum of the new policy, so that no organisation is made indispensable against its
//! will.

use super::Decision;
use super::governance::change_nodes;
use crate::nodes::Nodes;
use crate::policy::{IntersectionError, Policy, PolicyError};
use crate::record::Record;
use crate::state::State;
use crate::verdict::Refusal;
use tamga_proof::genesis::Election;
use tamga_proof::governance::Governance;

/// A human-readable reason for rejecting a new trust policy.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error, tamga_message::ToMessage)]
#[error_code("epoch_objection")]
pub enum EpochObjection {
    /// Trust policies are numbered consecutively (by epoch), and this one's number is out of sequence.
    #[error("the next policy epoch is number {due}, not {number}")]
    Order {
        /// The policy epoch number that the next trust policy must have.
        due: u32,
        /// The policy epoch number that the record states.
        number: u32,
    },
    /// The policy text is invalid.
    #[error(transparent)]
    Text(#[from] PolicyError),
    /// The policy text contains `log` lines, which declare log keys. These lines are not allowed, because log keys are
    /// taken from the ledger's list of nodes.
    #[error("log lines are derived from the list of nodes and must not appear in a policy epoch")]
    LogLines,
    /// The policy names an organisation that is not in the genesis record.
    #[error("the quorum includes {0}, which is not an organisation of this election")]
    Organisation(String),
    /// The trust policy lists a witness key under an organisation that does not own that key.
    #[error(
        "witness {witness} in group {organisation} is neither a cosigner key of that organisation's nodes nor its \
         standby key"
    )]
    Witness {
        /// The organisation under which the trust policy lists the witness key.
        organisation: String,
        /// The witness's name in the policy.
        witness: String,
    },
    /// The policy's quorums do not overlap enough, so two conflicting histories could each get a quorum.
    #[error(transparent)]
    Splits(#[from] IntersectionError),
    /// The signing organisations do not form a quorum under the new policy.
    #[error("the organisations that signed do not satisfy the new policy's quorum")]
    Quorum,
}

impl EpochObjection {
    /// Returns the rejection code that this objection produces in the verdict.
    #[must_use]
    pub const fn refusal(&self) -> Refusal {
        match self {
            Self::Order { .. } => Refusal::PolicyEpochOrder,
            Self::Splits(_) => Refusal::PolicySplits,
            Self::Quorum => Refusal::GovernanceQuorum,
            _ => Refusal::PolicyInvalid,
        }
    }
}

/// Checks that `text` is acceptable as the next trust policy, numbered `number`, without checking signatures. The
/// ledger's rules use this check, and signers can also run it before they sign the policy.
///
/// # Errors
/// Returns an [`EpochObjection`] if the policy would be rejected. If two quorums overlap too little, the error lists
/// them both.
pub fn check_epoch(nodes: &Nodes, election: &Election, number: u32, text: &str) -> Result<Policy, EpochObjection> {
    let due = nodes.epochs().len() as u32 + 1;
    if number != due {
        return Err(EpochObjection::Order { due, number });
    }
    let policy = Policy::of_record(text)?;
    if !policy.logs().is_empty() {
        return Err(EpochObjection::LogLines);
    }
    for organisation in policy.organisations() {
        let name = organisation.name.as_str();
        let known = nodes.organisation(name).ok_or_else(|| EpochObjection::Organisation(name.to_owned()))?;
        for witness in organisation.witnesses.iter().filter_map(|place| policy.witnesses().get(*place)) {
            let key = witness.key.key_bytes();
            let of_node = nodes.members().any(|(_, node)| {
                node.organisation == name
                    && node.keys.cosigner_key.0 == *key
                    && node.keys.cosigner_name == witness.key.name().as_str()
            });
            if !of_node && known.standby_cosigner_key.0 != *key {
                let organisation = name.to_owned();
                let witness = witness.name.to_string();
                return Err(EpochObjection::Witness { organisation, witness });
            }
        }
    }
    policy.check_quorum()?;
    let old: Policy = nodes.policy_text(election).parse()?;
    policy.check_transition(&old)?;
    Ok(policy)
}

impl State {
    /// Explains why the rules would reject a new trust policy, including a counter-example if there is one. Returns
    /// `None` for a valid policy and for other kinds of decision.
    #[must_use]
    pub fn epoch_objection(&self, change: &Governance, record: &Record) -> Option<EpochObjection> {
        let Governance::PolicyEpoch { number, policy } = change else { return None };
        let election = self.election.as_ref()?;
        match check_epoch(&self.signers.nodes, election, *number, policy) {
            Ok(policy) if self.signed_by_quorum_of(&policy, record) => None,
            Ok(_) => Some(EpochObjection::Quorum),
            Err(objection) => Some(objection),
        }
    }
}

pub(super) fn decide_epoch(state: &State, change: &Governance, record: &Record) -> Decision {
    match state.epoch_objection(change, record) {
        None => change_nodes(change),
        Some(objection) => Err(objection.refusal().into()),
    }
}
