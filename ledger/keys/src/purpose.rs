//! The purposes of signing keys.

/// The purpose of a key. A key is never used for two purposes.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub enum Purpose {
    /// Cosigns checkpoints.
    Cosigner,
    /// Signs published checkpoints on behalf of the log itself, rather than as a cosigner.
    Log,
    /// Signs promises and refusals.
    Promise,
    /// Signs the batches of submissions that a node proposes to the cluster.
    Batch,
    /// Signs an organisation's records.
    Record,
    /// Cosigns for an organisation if a node's own key is lost.
    Standby,
}

impl Purpose {
    /// All purposes.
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
