//! Governance records: the organisations' decisions about which nodes exist, their roles and keys, and who must cosign.
//!
//! Raft membership has no legal meaning (docs/design/nodes.md). These records do, and nodes adjust Raft membership to
//! match them.
//!
//! No record holds a node's address. Its certificate identifies the node, and an address in a record would be public
//! forever and need a quorum to change.

use crate::code::Code;
use crate::codec::CodecError;
use crate::genesis::NodeKeys;
use crate::ids::{Digest, PublicKey, Signature};
use crate::record::{Body, Kind};
use minicbor::{Decode, Encode};

/// A governance decision. Its scope is the whole election, and it must be signed with the record keys of enough
/// organisations to satisfy the trust policy's quorum.
///
/// The first number in the body identifies the variant. Variant 17 is reserved for activating new rules in a future
/// version. Variant 19 was introduced in rules version 2, and variant 20 in rules version 4.
#[derive(Debug, Clone, PartialEq, Eq, Encode, Decode)]
pub enum Governance {
    /// Adds a node. The node's own organisation must also sign, so that nobody can add a node in another's name.
    #[n(1)]
    #[cbor(array)]
    NodeAdd {
        /// The name of the node's organisation, as in the genesis record.
        #[n(0)]
        organisation: String,
        /// The node's role.
        #[n(1)]
        role: Code<NodeRole>,
        /// The new node's id and public keys. The id must never have been used before. None of the keys may already be
        /// registered, for any owner or role.
        #[n(2)]
        keys: NodeKeys,
    },
    /// Changes a node's Raft role, for example from learner to voter.
    #[n(2)]
    #[cbor(array)]
    NodeSetRole {
        /// The node's id.
        #[n(0)]
        node: u32,
        /// The new role. It must differ from the current role.
        #[n(1)]
        role: Code<NodeRole>,
    },
    /// Removes a node permanently. Its id and keys can never be reused.
    #[n(3)]
    #[cbor(array)]
    NodeRemove {
        /// The node's id.
        #[n(0)]
        node: u32,
        /// Why the node is removed.
        #[n(1)]
        reason: Code<RemovalReason>,
    },
    /// Replaces a node's keys, starting at this record's leaf. The node's own organisation must also sign. Earlier
    /// signatures by the old keys remain valid. The batch key cannot be changed: a node that loses it must be replaced.
    #[n(4)]
    #[cbor(array)]
    NodeRotateKeys {
        /// The node's full set of keys, including unchanged ones. `keys.id` identifies the node.
        #[n(0)]
        keys: NodeKeys,
        /// Why the keys are replaced.
        #[n(1)]
        reason: Code<RotationReason>,
    },
    /// Replaces an organisation's record key, standby cosigner key or both, starting at this record's leaf. The
    /// organisation itself does not have to sign, because it may have lost its key.
    #[n(5)]
    #[cbor(array)]
    OrganisationKeys {
        /// The organisation's name, as in the genesis record.
        #[n(0)]
        organisation: String,
        /// The key that signs records on behalf of the organisation. It may be the same key as before.
        #[n(1)]
        record_key: PublicKey,
        /// The spare cosigner key, for use if a node's own key is lost. It may be the same key as before. If it is new,
        /// its signatures only count once a new trust policy lists it.
        #[n(2)]
        standby_cosigner_key: PublicKey,
        /// Proof that the organisation holds the record key. It is that key's signature over
        /// `tamga_ledger::kinds::KeyGrant::possession_message`. In that message, the key's role is "organisation" and
        /// its scope is the whole election.
        #[n(3)]
        possession: Signature,
        /// Why the keys are replaced.
        #[n(4)]
        reason: Code<RotationReason>,
    },
    /// Replaces the trust policy. Checkpoints that cover this record must satisfy the new policy, and the first such
    /// checkpoint must also satisfy the previous one.
    #[n(16)]
    #[cbor(array)]
    PolicyEpoch {
        /// The sequence number of this policy change, starting at 1.
        #[n(0)]
        number: u32,
        /// The new trust policy, as C2SP tlog-policy text without `log` lines.
        #[n(1)]
        policy: String,
    },
    /// Restarts the cluster from its last published checkpoint. This is needed if the nodes have lost the entries after
    /// that checkpoint, or disagree about them.
    ///
    /// This record's leaf index must equal the checkpoint's size, so a recovery can neither roll back published entries
    /// nor skip any. A node that the record does not list is removed permanently, because it has either lost its disk
    /// or might keep extending the abandoned history on its own.
    #[n(18)]
    #[cbor(array)]
    ClusterEpoch {
        /// The number of the new cluster epoch, which is the previous number plus one.
        #[n(0)]
        number: u32,
        /// The size of the last published checkpoint, which is also this record's leaf index.
        #[n(1)]
        size: u64,
        /// The SHA-256 (RFC 6962) root of the checkpoint that the cluster restarts from.
        #[n(2)]
        sha256: Digest,
        /// The BLAKE3 root of the checkpoint that the cluster restarts from.
        #[n(3)]
        blake3: Digest,
        /// The ids of the nodes that remain in the cluster as voting members, in ascending order.
        #[n(4)]
        voters: Vec<u32>,
        /// The ids of the nodes that remain in the cluster as learners, in ascending order.
        #[n(5)]
        learners: Vec<u32>,
    },
    /// Names the software release that nodes should run. Each node reports which software it is running, and that
    /// report is compared with this release. Requires rules version 2.
    #[n(19)]
    #[cbor(array)]
    Release {
        /// The release's version, consisting of ASCII letters, digits, `.`, `-` and `+`.
        #[n(0)]
        version: String,
        /// The SHA-256 hashes of the release's executables, in ascending order.
        #[n(1)]
        digests: Vec<Digest>,
    },
    /// Confirms that the latest backward jump in ledger time corrected a clock that was running fast. Without this
    /// confirmation, the rules check voting hours against the latest time that the ledger has ever reached. Requires
    /// rules version 4.
    #[n(20)]
    #[cbor(array)]
    ClockCorrection {
        /// The leaf index of the entry at which the ledger's time jumped backwards.
        #[n(0)]
        leaf: u64,
    },
}

impl Body for Governance {
    const KIND: Kind = Kind::Governance;
}

impl Governance {
    /// Returns this decision unchanged if rules version `rules` supports its type. A newer type of decision is reported
    /// as a malformed body, which matches the behaviour of older software.
    ///
    /// # Errors
    /// [`CodecError::Shape`] if the decision was introduced in a later version.
    pub fn known_to(self, rules: u32) -> Result<Self, CodecError> {
        if matches!(self, Self::Release { .. }) && rules < 2 {
            return Err(CodecError::Shape("decision 19 begins with version 2 of the rules".to_owned()));
        }
        if matches!(self, Self::ClockCorrection { .. }) && rules < 4 {
            return Err(CodecError::Shape("decision 20 needs version 4 of the rules".to_owned()));
        }
        Ok(self)
    }
}

crate::numbered! {
    /// A node's role in the cluster.
    #[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, serde::Serialize)]
    #[serde(rename_all = "kebab-case")]
    pub enum NodeRole: u8 {
        /// The node stores and judges every record and cosigns checkpoints, but does not vote in consensus.
        Learner = 1,
        /// The node stores and judges every record, cosigns checkpoints and votes in consensus.
        Voter = 2,
    }
}

crate::numbered! {
    /// The reason for removing a node.
    #[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, serde::Serialize)]
    #[serde(rename_all = "kebab-case")]
    pub enum RemovalReason: u8 {
        /// Another node replaces this one as part of a planned change.
        Replaced = 1,
        /// The node's machine or disk is lost.
        Lost = 2,
        /// One of the node's keys may be compromised.
        KeyCompromised = 3,
        /// The organisation that runs the node has chosen to take it out of the cluster.
        Withdrawn = 4,
        /// The node signed contradictory statements or broke promises.
        Misbehaved = 5,
    }
}

crate::numbered! {
    /// Why keys are replaced or revoked.
    #[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, serde::Serialize)]
    #[serde(rename_all = "kebab-case")]
    pub enum RotationReason: u8 {
        /// The keys are replaced as part of a planned rotation. A node's old TLS key stays valid until the next
        /// rotation, so the node does not have to restart immediately.
        Routine = 1,
        /// The secret key was lost, or a cosigner lost its record of the last checkpoint that it signed.
        Lost = 2,
        /// Someone else may have the secret key.
        Compromised = 3,
    }
}
