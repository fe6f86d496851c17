//! The purposes of signing keys.

/// The purpose of a key. A key is never used for two purposes.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub enum Purpose {
    /// The key cosigns checkpoints.
    Cosigner,
    /// The key signs published checkpoints in the ledger's own name, rather than as a cosigner.
    Log,
    /// The key signs a node's promises and its refusals to take a submission.
    Promise,
    /// The key signs the batches of submissions that a node proposes to the cluster.
    Batch,
    /// The key signs an organisation's records.
    Record,
    /// The key is an organisation's spare cosigner key, for use if a node's cosigner key is lost.
    Standby,
}

impl Purpose {
    /// Every purpose that a key can have.
    pub const ALL: [Self; 6] = [Self::Cosigner, Self::Log, Self::Promise, Self::Batch, Self::Record, Self::Standby];

    /// Returns the purpose's name, which appears in the key file and in its file name.
    #[must_use]
    pub const fn name(self) -> &'static str {
        match self {
            Self::Cosigner => "cosigner",
            Self::Log => "log",
            Self::Promise => "promise",
            Self::Batch => "batch",
            Self::Record => "record",
            Self::Standby => "standby",
        }
    }

    /// Returns the key's file name.
    #[must_use]
    pub fn file(self) -> String {
        format!("{}.key", self.name())
    }
}
