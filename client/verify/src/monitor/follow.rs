//! Audits new entries as they are published. The audit state is only kept in memory, so it restarts from leaf 0
//! whenever the monitor does. Stored verdicts would have to be trusted.
//!
//! Unlike a [`Follower`](crate::verify::Follower), it continues after a finding, and hands out no state.

use crate::source::{LedgerFiles, Source, SourceError};
use crate::verify::audit_new_entries;
use std::collections::BTreeSet;
use tamga_ledger::audit::{Auditor, Check, Finding};
use tamga_ledger::entry::Entry;
use tamga_ledger::note::VerifiedCheckpoint;
use tamga_ledger::quorum::QuorumDecision;
use tamga_ledger::succession::Link;
use tamga_ledger::trust::Trust;

pub(super) struct MonitorAudit {
    auditor: Auditor,
    reported: usize,
    /// The leaves of the stated outcomes that have been reported.
    reported_outcomes: BTreeSet<Option<u64>>,
    /// The number of contradicting statements of a quorum that have been reported.
    reported_contradictions: usize,
    /// The leaves of the links that have been reported, each with whether it replaced the ledger then.
    reported_links: BTreeSet<(u64, bool)>,
    /// The names of the sources that supplied entries not yet confirmed by any checkpoint.
    shown_by: BTreeSet<String>,
}

/// The result of auditing new entries.
#[derive(Default)]
pub(super) struct FollowOutcome {
    pub(super) findings: Vec<Finding>,
    pub(super) contradictions: Vec<QuorumDecision>,
    pub(super) links: Vec<Link>,
    /// The ledger time of the last audited entry, in milliseconds since the Unix epoch.
    pub(super) last_ms: Option<u64>,
}

impl MonitorAudit {
    pub(super) fn new(trust: Trust) -> Self {
        Self {
            auditor: Auditor::new(trust),
            reported: 0,
            reported_outcomes: BTreeSet::new(),
            reported_contradictions: 0,
            reported_links: BTreeSet::new(),
            shown_by: BTreeSet::new(),
        }
    }

    pub(super) fn renew_trust(&mut self, trust: Trust) {
        self.auditor.renew_trust(trust);
    }

    pub(super) fn size(&self) -> u64 {
        self.auditor.state().size().get()
    }

    /// Audits the entries up to a checkpoint.
    ///
    /// # Errors
    /// Fails if the source cannot supply the entries. Progress made before the failure is kept.
    pub(super) fn follow(
        &mut self,
        checkpoint: &VerifiedCheckpoint,
        source: &dyn Source,
    ) -> Result<FollowOutcome, SourceError> {
        let mut followed = FollowOutcome::default();
        if self.auditor.progress().confirmed == self.size() {
            self.shown_by.clear();
        }
        self.shown_by.insert(source.name().to_owned());
        let note_time = |_, entries: &[Vec<u8>]| {
            let mut times = entries.iter().filter_map(|entry| Entry::from_bytes(entry).ok()).map(|entry| entry.time_ms);
            followed.last_ms = times.next_back().or(followed.last_ms);
        };
        audit_new_entries(&mut self.auditor, checkpoint, LedgerFiles::new(source), note_time, |_, _| {})?;
        let all = self.auditor.findings();
        followed.findings = all.get(self.reported..).unwrap_or_default().to_vec();
        self.reported = all.len();
        let outcomes = self.auditor.outcome_findings().into_iter();
        followed.findings.extend(outcomes.filter(|finding| self.reported_outcomes.insert(finding.leaf)));
        let contradictions = self.auditor.state().quorum_contradictions();
        followed.contradictions = contradictions.get(self.reported_contradictions..).unwrap_or_default().to_vec();
        self.reported_contradictions = contradictions.len();
        followed.links = self.auditor.state().links();
        followed.links.retain(|link| self.reported_links.insert((link.leaf, link.replaces)));
        Ok(followed)
    }

    /// Returns whether a single source supplied all entries read since the last matching checkpoint. If so, any false
    /// entry among them came from that source.
    pub(super) fn has_single_source(&self) -> bool {
        self.shown_by.len() == 1
    }

    /// Returns whether the root hash of the audited entries differs from the checkpoint's. If so, this audit must be
    /// discarded.
    pub(super) fn has_diverged(&self) -> bool {
        self.auditor.findings().iter().any(|finding| finding.check == Check::RootDiffers)
    }
}
