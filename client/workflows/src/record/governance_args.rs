//! Arguments for the organisations' decisions about nodes, keys and the trust policy.

use super::signing_args::{MergeArgs, NumberingArgs, SignArgs, SubmitArgs};
use crate::support::args::{PassphraseArgs, SourceArgs};
use clap::{Args, Subcommand, ValueEnum};
use std::path::PathBuf;
use tamga_ledger::ids::{Digest, KeyId, PublicKey};
use tamga_ledger::kinds::{NodeRole, RemovalReason, RotationReason};

#[derive(Debug, Subcommand)]
pub enum GovernanceCommand {
    /// Generate a trust policy from the currently registered nodes and keys.
    Policy(PolicyArgs),
    /// Draft a decision for signing.
    Draft(GovernanceDraftArgs),
    /// Show a decision and sign it with one organisation's record key. Works offline.
    Sign(SignArgs),
    /// Combine the signatures of all signers.
    Merge(MergeArgs),
    /// Submit the signed decision and wait for the verdict.
    Submit(SubmitArgs),
}

#[derive(Debug, Args)]
pub struct PolicyArgs {
    #[command(flatten)]
    pub place: SourceArgs,
    /// Number of organisations that must cosign. Default: the smallest number for which any two quorums overlap.
    #[arg(long, value_name = "K")]
    pub quorum: Option<usize>,
    /// An organisation to leave out of the policy.
    #[arg(long, value_name = "ORGANISATION")]
    pub without: Vec<String>,
    /// Output file for the policy.
    #[arg(long, value_name = "FILE")]
    pub out: PathBuf,
}

#[derive(Debug, Args)]
pub struct GovernanceDraftArgs {
    #[command(flatten)]
    pub common: DecisionCommonArgs,
    #[command(subcommand)]
    pub change: DecisionKind,
}

/// The options that all decisions share.
#[derive(Debug, Args)]
pub struct DecisionCommonArgs {
    #[command(flatten)]
    pub place: SourceArgs,
    /// A signing organisation; the first is the record's author. The signers must form a quorum under the trust policy.
    #[arg(long, required = true, value_name = "ORGANISATION")]
    pub by: Vec<String>,
    #[command(flatten)]
    pub numbering: NumberingArgs,
    /// Output file for the draft.
    #[arg(long, value_name = "FILE")]
    pub out: PathBuf,
}

#[derive(Debug, Subcommand)]
pub enum DecisionKind {
    /// Add or replace a node, or register its next keys. Drafts all the decisions that this needs, including the trust
    /// policy, as one file.
    Node(NodeChangeArgs),
    /// Add a node.
    #[command(hide = true)]
    Add {
        /// The node's organisation, which must be among the signers.
        #[arg(long)]
        organisation: String,
        /// The node's role. A learner can be promoted later by another decision.
        #[arg(long)]
        role: NodeRoleName,
        /// The node's public.json.
        #[arg(long, value_name = "FILE")]
        keys: PathBuf,
    },
    /// Promote or demote a node.
    #[command(hide = true)]
    Role {
        /// The node's id.
        #[arg(long)]
        node: u32,
        /// The node's new role.
        #[arg(long)]
        role: NodeRoleName,
    },
    /// Remove a node permanently.
    Remove {
        /// The node's id.
        #[arg(long)]
        node: u32,
        /// The reason for removing the node.
        #[arg(long)]
        reason: RemovalReasonName,
    },
    /// Replace a node's keys. Its organisation must be among the signers.
    #[command(hide = true)]
    Rotate {
        /// The node's new public.json, including any keys that do not change.
        #[arg(long, value_name = "FILE")]
        keys: PathBuf,
        /// The reason for retiring the keys.
        #[arg(long)]
        reason: RotationReasonName,
    },
    /// Replace an organisation's record key, standby key or both.
    OrganisationKeys {
        /// The short name of the organisation whose keys are replaced.
        #[arg(long)]
        organisation: String,
        /// The organisation's new record.key, which signs a proof of possession. The secret key is read but never sent
        /// anywhere.
        #[arg(long, value_name = "FILE")]
        record_key: PathBuf,
        #[command(flatten)]
        passphrase: PassphraseArgs,
        /// The public key of the organisation's standby cosigner, if it changes.
        #[arg(long, value_name = "KEY")]
        standby: Option<PublicKey>,
        /// The reason for retiring the keys.
        #[arg(long)]
        reason: RotationReasonName,
    },
    /// Revoke keys of devices, scanners, members or the registry. The commission may also sign this alone.
    Revoke {
        /// A key id: 32 hexadecimal digits.
        #[arg(long = "key", required = true, value_name = "ID")]
        keys: Vec<KeyId>,
        /// The reason for retiring the keys.
        #[arg(long)]
        reason: RotationReasonName,
    },
    /// Restart the cluster on the listed nodes, from the last published size that the source shows. All other nodes are
    /// removed permanently. Do not submit this record: give it to each listed node with `tamga-node recover`.
    ClusterEpoch {
        /// A node that continues as a voter. Its ledger must reach the last published size.
        #[arg(long = "voter", required = true, value_name = "ID")]
        voters: Vec<u32>,
        /// A node that continues as a learner.
        #[arg(long = "learner", value_name = "ID")]
        learners: Vec<u32>,
    },
    /// Approve the release that nodes should run. The nodes' own reports are checked against it. Needs rules version 2
    /// or later.
    Release {
        /// The release's version, such as 2.0.0.
        version: String,
        /// An executable of the release; its SHA-256 is recorded.
        #[arg(long = "program", value_name = "FILE")]
        programs: Vec<PathBuf>,
        /// The SHA-256 of an executable that you do not have locally.
        #[arg(long = "digest", value_name = "SHA256", required_unless_present = "programs")]
        digests: Vec<Digest>,
    },
    /// Confirm that the ledger's time last moved backwards because a fast clock was corrected (rules version 4).
    ConfirmClock {
        /// The number of the entry whose time stepped back.
        leaf: u64,
    },
    /// Replace the trust policy.
    #[command(hide = true)]
    Policy {
        /// The new policy's text, as generated by `tamga record policy`.
        #[arg(long, value_name = "FILE")]
        file: PathBuf,
    },
}

#[derive(Debug, Args)]
pub struct NodeChangeArgs {
    /// The node's key card, from `tamga-node init` or `tamga-node rotate`.
    #[arg(long, value_name = "FILE")]
    pub card: PathBuf,
    /// The node of the same organisation that this one replaces.
    #[arg(long, value_name = "ID", requires = "reason")]
    pub replaces: Option<u32>,
    /// The reason for removing the node.
    #[arg(long, requires = "replaces")]
    pub reason: Option<RemovalReasonName>,
    /// Add the node as a read replica, which neither votes nor cosigns.
    #[arg(long, conflicts_with = "replaces")]
    pub replica: bool,
    /// The organisation's new standby key, from `tamga key standby`.
    #[arg(long, value_name = "FILE")]
    pub standby: Option<PathBuf>,
}

#[derive(Debug, Clone, Copy, ValueEnum)]
pub enum RotationReasonName {
    Routine,
    Lost,
    Compromised,
}

impl From<RotationReasonName> for RotationReason {
    fn from(reason: RotationReasonName) -> Self {
        match reason {
            RotationReasonName::Routine => Self::Routine,
            RotationReasonName::Lost => Self::Lost,
            RotationReasonName::Compromised => Self::Compromised,
        }
    }
}

#[derive(Debug, Clone, Copy, ValueEnum)]
pub enum NodeRoleName {
    Learner,
    Voter,
}

impl From<NodeRoleName> for NodeRole {
    fn from(role: NodeRoleName) -> Self {
        match role {
            NodeRoleName::Learner => Self::Learner,
            NodeRoleName::Voter => Self::Voter,
        }
    }
}

#[derive(Debug, Clone, Copy, ValueEnum)]
pub enum RemovalReasonName {
    Replaced,
    Lost,
    KeyCompromised,
    Withdrawn,
    Misbehaved,
}

impl From<RemovalReasonName> for RemovalReason {
    fn from(reason: RemovalReasonName) -> Self {
        match reason {
            RemovalReasonName::Replaced => Self::Replaced,
            RemovalReasonName::Lost => Self::Lost,
            RemovalReasonName::KeyCompromised => Self::KeyCompromised,
            RemovalReasonName::Withdrawn => Self::Withdrawn,
            RemovalReasonName::Misbehaved => Self::Misbehaved,
        }
    }
}
