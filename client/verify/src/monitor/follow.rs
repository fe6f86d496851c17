//! Audits new entries as they are published. The audit state is only kept in memory, so it restarts from leaf 0
//! whenever the monitor does. Stored verdicts would have to be trusted.

use crate::source::{BundleContents, LedgerFiles, Source, SourceError};
use std::collections::BTreeSet;
use tamga_ledger::audit::{Auditor, Check, Finding};
use tamga_ledger::entry::Entry;
use tamga_ledger::note::VerifiedCheckpoint;
use tamga_ledger::tree::TILE_WIDTH;
use tamga_ledger::trust::Trust;

pub(super) struct Follower {
    auditor: Auditor,
    reported: usize,
    /// The leaves of the stated outcomes that have been reported.
    reported_outcomes: BTreeSet<Option<u64>>,
    /// The names of the sources that supplied entries not yet confirmed by any checkpoint.
    shown_by: BTreeSet<String>,
}

/// The result of auditing new entries.
#[derive(Default)]
pub(super) struct FollowOutcome {
    pub(super) findings: Vec<Finding>,
    /// The ledger time of the last audited entry, in milliseconds since the Unix epoch.
    pub(super) last_ms: Option<u64>,
}

impl Follower {
    pub(super) fn new(trust: Trust) -> Self {
        Self {
            auditor: Auditor::new(trust),
            reported: 0,
            reported_outcomes: BTreeSet::new(),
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
        let files = LedgerFiles::new(source);
        let size = checkpoint.checkpoint().size;
        let mut followed = FollowOutcome::default();
        if self.auditor.progress().confirmed == self.size() {
            self.shown_by.clear();
        }
        self.shown_by.insert(source.name().to_owned());
        self.auditor.checkpoint(checkpoint.note().to_string().as_bytes());
        while self.size() < size.get() {
            let at = self.size();
            let BundleContents { entries, whole, fault } = files.entries(at / TILE_WIDTH, size)?;
            // A truncated bundle is a read error, not false data.
            if let Some(fault) = fault.filter(|_| whole < entries.len()) {
                return Err(fault);
            }
            let entries: Vec<Vec<u8>> = entries.into_iter().skip((at % TILE_WIDTH) as usize).collect();
            if entries.is_empty() {
                return Err(SourceError::Missing(format!("entry {at} of {}", source.name())));
            }
            self.auditor.add(&entries, &vec![Vec::new(); entries.len()]);
            let mut times = entries.iter().filter_map(|entry| Entry::from_bytes(entry).ok()).map(|entry| entry.time_ms);
            followed.last_ms = times.next_back().or(followed.last_ms);
        }
        let all = self.auditor.findings();
        followed.findings = all.get(self.reported..).unwrap_or_default().to_vec();
        self.reported = all.len();
        let outcomes = self.auditor.outcome_findings().into_iter();
        followed.findings.extend(outcomes.filter(|finding| self.reported_outcomes.insert(finding.leaf)));
        Ok(followed)
    }

    /// Returns whether a single source supplied all entries read since the last matching checkpoint. If so, any false
    /// entry among them came from that source.
    pub(super) fn has_single_source(&self) -> bool {
        self.shown_by.len() == 1
    }

    /// Returns whether the root hash of the audited entries differs from the checkpoint's. If so, this `Follower` must
    /// be discarded.
    pub(super) fn has_diverged(&self) -> bool {
        self.auditor.findings().iter().any(|finding| finding.check == Check::RootDiffers)
    }
}
