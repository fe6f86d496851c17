//! The results of a [`Follower`](super::Follower): a sound ledger, or the reason why it has none.

use crate::verify::{AuditOutcome, VerifiedSource, VerifyError};
use std::sync::Arc;
use tamga_ledger::audit::{Finding, Report};
use tamga_ledger::note::VerifiedCheckpoint;
use tamga_ledger::state::State;
use tamga_ledger::trust::Trust;

/// A ledger whose entries follow the rules and match a published checkpoint. Only a [`Follower`](super::Follower) can
/// make one. Clones share the state.
///
/// An outcome that some signers have stated may still be false. That is one of the [`warnings`](Self::warnings):
/// otherwise a single false declaration would stop every program that reads the ledger.
#[derive(Debug, Clone)]
pub struct SoundLedger {
    state: Arc<State>,
    earlier: Option<Arc<State>>,
    trust: Trust,
    checkpoint: VerifiedCheckpoint,
    report: Report,
    cache_notice: Option<String>,
}

impl SoundLedger {
    /// Decides whether an audit of `opened` has passed.
    pub(super) fn from_audit(audited: AuditOutcome, opened: &VerifiedSource<'_>) -> Result<Self, FollowError> {
        #[allow(clippy::disallowed_fields, reason = "the state is only handed out if the ledger is sound")]
        let AuditOutcome { report, state, earlier, memory_unused, .. } = audited;
        if !report.is_ledger_sound() {
            return Err(FollowError::Unsound(Box::new(FailedAudit { report, cache_notice: memory_unused })));
        }
        Ok(Self {
            state: Arc::new(state),
            earlier: earlier.map(Arc::new),
            trust: opened.trust.clone(),
            checkpoint: opened.checkpoint.clone(),
            report,
            cache_notice: memory_unused,
        })
    }

    /// Returns the state that the rules produce at the checkpoint.
    #[must_use]
    pub fn state(&self) -> &State {
        &self.state
    }

    /// Checks that no correction has replaced the ledger. [`State::links`] lists all its successors.
    ///
    /// # Errors
    /// Returns [`VerifyError::Replaced`] with the link for [`open_successor`](crate::verify::open_successor).
    pub fn require_unreplaced(&self) -> Result<(), VerifyError> {
        self.state.replacement().map_or(Ok(()), |link| Err(VerifyError::Replaced(Box::new(link))))
    }

    /// Returns a handle to the state, without copying it.
    #[must_use]
    pub fn shared_state(&self) -> Arc<State> {
        Arc::clone(&self.state)
    }

    /// Returns the state. It is copied if the follower, a clone or a handle still has it.
    #[must_use]
    pub fn into_state(self) -> State {
        Arc::unwrap_or_clone(self.state)
    }

    /// Returns the state that [`with_earlier_state`](super::Follower::with_earlier_state) asked for, if the ledger has
    /// reached that size.
    #[must_use]
    pub fn earlier_state(&self) -> Option<&State> {
        self.earlier.as_deref()
    }

    /// Returns the keys and the policy that verified the checkpoint.
    #[must_use]
    pub const fn trust(&self) -> &Trust {
        &self.trust
    }

    /// Returns the checkpoint that covers the state.
    #[must_use]
    pub const fn checkpoint(&self) -> &VerifiedCheckpoint {
        &self.checkpoint
    }

    /// Returns the findings about stated outcomes: those that are false, and those that this release cannot check.
    #[must_use]
    pub fn warnings(&self) -> &[Finding] {
        &self.report.findings
    }

    /// Returns what the audit has checked, and what it could not.
    #[must_use]
    pub const fn report(&self) -> &Report {
        &self.report
    }

    /// Returns why the audit cache was ignored or could not be saved, if either happened.
    #[must_use]
    pub fn cache_notice(&self) -> Option<&str> {
        self.cache_notice.as_deref()
    }
}

/// An audit that has a finding about the ledger or its copy.
#[derive(Debug)]
pub struct FailedAudit {
    /// The checks and their findings.
    pub report: Report,
    /// Why the audit cache was ignored or could not be saved, if either happened.
    pub cache_notice: Option<String>,
}

impl FailedAudit {
    /// Returns the first finding that is more than a warning.
    #[must_use]
    pub fn finding(&self) -> Option<&Finding> {
        self.report.findings.iter().find(|finding| !finding.check.is_of_outcome())
    }

    /// Returns the text of that finding.
    #[must_use]
    pub fn describe(&self) -> String {
        self.finding().map_or_else(String::new, |finding| finding.text.clone())
    }
}

/// The reason why a [`Follower`](super::Follower) has no sound ledger.
#[derive(Debug, thiserror::Error)]
pub enum FollowError {
    /// The source cannot be read, does not verify, or [lags](Self::is_lagging).
    #[error(transparent)]
    Verify(#[from] VerifyError),
    /// The source was read, and fails the audit.
    #[error("the ledger fails its audit: {}", .0.describe())]
    Unsound(Box<FailedAudit>),
}

impl FollowError {
    /// Returns whether the source is only older than what the follower has seen, so that waiting may help.
    #[must_use]
    pub const fn is_lagging(&self) -> bool {
        matches!(self, Self::Verify(VerifyError::Outdated { .. }))
    }
}
