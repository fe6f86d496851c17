//! Arguments for the organisations' decisions about nodes, keys and the trust policy.

use super::signing_args::{MergeArgs, NumberingArgs, SignArgs, SubmitArgs};
use crate::support::args::{PassphraseArgs, SourceArgs};
use clap::{Args, Subcommand, ValueEnum};
use std::path::PathBuf;
use tamga_ledger::ids::{Digest, KeyId, PublicKey};
use tamga_ledger::kinds::{NodeRole, RemovalReason, RotationReason};

#[derive(Debug, Subcommand)]
pub(crate) enum GovernanceCommand {
    /// Write the text of a trust policy out of the nodes and keys that are registered now.
    Policy(PolicyArgs),
    /// Write a decision that waits for signatures.
    Draft(GovernanceDraftArgs),
    /// Read a decision and sign it with one organisation's record key. Needs no network.
    Sign(SignArgs),
    /// Put the signatures of all signers together.
    Merge(MergeArgs),
    /// Submit the signed decision and wait for the verdict.
    Submit(SubmitArgs),
}

#[derive(Debug, Args)]
pub(crate) struct PolicyArgs {
    #[command(flatten)]
    pub(crate) place: SourceArgs,
    /// How many organisations have to cosign; the smallest number that cannot be split if none is given.
    #[arg(long, value_name = "K")]
    pub(crate) quorum: Option<usize>,
    /// An organisation that is left out.
    #[arg(long, value_name = "ORGANISATION")]
    pub(crate) without: Vec<String>,
    /// Where to write the text.
    #[arg(long, value_name = "FILE")]
    pub(crate) out: PathBuf,
}

#[derive(Debug, Args)]
pub(crate) struct GovernanceDraftArgs {
    #[command(flatten)]
    pub(crate) common: DecisionCommonArgs,
    #[command(subcommand)]
    pub(crate) change: DecisionKind,
}

/// The options that all decisions share.
#[derive(Debug, Args)]
pub(crate) struct DecisionCommonArgs {
    #[command(flatten)]
    pub(crate) place: SourceArgs,
    /// An organisation that will sign; the first is the record's author. Enough for the trust policy's quorum.
    #[arg(long, required = true, value_name = "ORGANISATION")]
    pub(crate) by: Vec<String>,
    #[command(flatten)]
    pub(crate) numbering: NumberingArgs,
    /// Where to write the draft.
    #[arg(long, value_name = "FILE")]
    pub(crate) out: PathBuf,
}

#[derive(Debug, Subcommand)]
pub(crate) enum DecisionKind {
    /// A node joins.
    Add {
        /// Its organisation, which has to be among the signers.
        #[arg(long)]
        organisation: String,
        /// What it is to be; learners are promoted later, by another decision.
        #[arg(long)]
        role: NodeRoleName,
        /// Its public.json.
        #[arg(long, value_name = "FILE")]
        keys: PathBuf,
    },
    /// A node is promoted or demoted.
    Role {
        /// Which.
        #[arg(long)]
        node: u32,
        /// What it is to be.
        #[arg(long)]
        role: NodeRoleName,
    },
    /// A node leaves for good.
    Remove {
        /// Which.
        #[arg(long)]
        node: u32,
        /// Why.
        #[arg(long)]
        reason: RemovalReasonName,
    },
    /// A node gets other keys; its organisation has to be among the signers.
    Rotate {
        /// Its new public.json; keys that stay are repeated.
        #[arg(long, value_name = "FILE")]
        keys: PathBuf,
        /// Why.
        #[arg(long)]
        reason: RotationReasonName,
    },
    /// An organisation gets another record key, another standby key, or both.
    OrganisationKeys {
        /// Which.
        #[arg(long)]
        organisation: String,
        /// Its record.key from now on: it signs that it is there. Its secret half is read and not sent anywhere.
        #[arg(long, value_name = "FILE")]
        record_key: PathBuf,
        #[command(flatten)]
        passphrase: PassphraseArgs,
        /// Its standby cosigner's public key, if that changes.
        #[arg(long, value_name = "KEY")]
        standby: Option<PublicKey>,
        /// Why.
        #[arg(long)]
        reason: RotationReasonName,
    },
    /// Keys of devices, scanners, members or the registry are taken back. The commission alone may sign this too.
    Revoke {
        /// A key id: 32 hexadecimal digits.
        #[arg(long = "key", required = true, value_name = "ID")]
        keys: Vec<KeyId>,
        /// Why.
        #[arg(long)]
        reason: RotationReasonName,
    },
    /// The cluster begins anew from the last published size that the source shows, on the nodes named; every other node leaves
    /// for good. Not submitted: each node named is given the record with `tamga-node recover`.
    ClusterEpoch {
        /// A node that goes on as a voter; its ledger reaches that size.
        #[arg(long = "voter", required = true, value_name = "ID")]
        voters: Vec<u32>,
        /// A node that goes on as a learner.
        #[arg(long = "learner", value_name = "ID")]
        learners: Vec<u32>,
    },
    /// The programs that nodes should run: what nodes state about themselves is held against it. Only in elections founded under
    /// version 2 of the rules or a later one.
    Release {
        /// Its version, like 2.0.0.
        version: String,
        /// An executable of it; its SHA-256 is recorded.
        #[arg(long = "program", value_name = "FILE")]
        programs: Vec<PathBuf>,
        /// The SHA-256 of one that is not at hand.
        #[arg(long = "digest", value_name = "SHA256", required_unless_present = "programs")]
        digests: Vec<Digest>,
    },
    /// Confirm that the ledger's latest step back in time corrected a clock that was ahead (rules version 4).
    ConfirmClock {
        /// The leaf whose time stepped back.
        leaf: u64,
    },
    /// Another trust policy.
    Policy {
        /// Its text; `tamga record policy` writes one.
        #[arg(long, value_name = "FILE")]
        file: PathBuf,
    },
}

#[derive(Debug, Clone, Copy, ValueEnum)]
pub(crate) enum RotationReasonName {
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
pub(crate) enum NodeRoleName {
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
pub(crate) enum RemovalReasonName {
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
