//! The unit and help text of every metric, and an estimate of when the disk will be full.
//!
//! Names follow Prometheus conventions: base units as a suffix, and `_total` for counters. Names from earlier versions
//! are kept, and their help text names the replacement. `packaging/prometheus/tamga.rules.yml` has alerts that use
//! these names.

use std::collections::VecDeque;

use metrics::{Unit, describe_counter, describe_gauge, describe_histogram};

type Described = [(&'static str, Unit, &'static str)];

const GAUGES: &Described = &[
    ("tamga_applied_size", Unit::Count, "Entries in this node's ledger."),
    ("tamga_apply_lag", Unit::Count, "Raft log entries that are committed and not applied here yet."),
    ("tamga_build_info", Unit::Count, "Always 1; the label has the version that runs."),
    ("tamga_certificate_expires_seconds", Unit::Seconds, "Time until the certificate that readers see ends."),
    (
        "tamga_clock_off_ms",
        Unit::Milliseconds,
        "As tamga_clock_off_seconds, in milliseconds; kept from earlier versions.",
    ),
    ("tamga_clock_off_seconds", Unit::Seconds, "This node's clock less the time by all nodes' clocks."),
    (
        "tamga_clock_skew_ms",
        Unit::Milliseconds,
        "As tamga_clock_skew_seconds, in milliseconds; kept from earlier versions.",
    ),
    ("tamga_clock_skew_seconds", Unit::Seconds, "This node's clock less the leader's, at the last batch."),
    ("tamga_connections", Unit::Count, "Open connections of a listener."),
    ("tamga_cosigned_size", Unit::Count, "Largest size of the ledger that this node's key has signed."),
    (
        "tamga_cosigner_missing_since_seconds",
        Unit::Seconds,
        "Unix time of the first checkpoint that the organisation has not signed; 0 if it has signed the newest one.",
    ),
    ("tamga_cut_size", Unit::Count, "Size of the newest checkpoint that is to be signed."),
    ("tamga_damaged", Unit::Count, "1 once a read has found this node's ledger damaged, until the repair."),
    ("tamga_disk_free_bytes", Unit::Bytes, "Free space for ledger and outbox."),
    ("tamga_disk_full", Unit::Count, "1 while the disk is so full that the node takes no entries from the leader."),
    ("tamga_disk_full_in_seconds", Unit::Seconds, "Time until the disk is full, at the rate of the last hour."),
    ("tamga_disk_low", Unit::Count, "1 while the disk is so full that the node takes no submissions."),
    ("tamga_diverged", Unit::Count, "1 if a quorum of organisations has other roots than this node."),
    ("tamga_keys_in_the_clear", Unit::Count, "Secret key files that are not encrypted."),
    ("tamga_nodes", Unit::Count, "Nodes that are in force."),
    ("tamga_open_files_max", Unit::Count, "Files and connections that the system lets this node have open at once."),
    ("tamga_outbox_bytes", Unit::Bytes, "Records that this node has promised and not handed on yet."),
    ("tamga_outbox_oldest_seconds", Unit::Seconds, "Age of the oldest record in the outbox."),
    ("tamga_outbox_records", Unit::Count, "Records that this node has promised and not handed on yet."),
    ("tamga_pending_records", Unit::Count, "Records that wait for their place in the ledger."),
    ("tamga_proofs_queued", Unit::Count, "Cell proofs that wait for verification at admission."),
    ("tamga_published_size", Unit::Count, "Size of the newest published checkpoint."),
    ("tamga_raft_leader", Unit::Count, "1 while this node leads."),
    ("tamga_raft_leader_node", Unit::Count, "Id of the node that leads; 0 if none is known."),
    ("tamga_raft_log_purged_index", Unit::Count, "The Raft log is gone up to this index."),
    ("tamga_raft_snapshot_index", Unit::Count, "Raft index of the checkpoint that stands for what is gone."),
    ("tamga_raft_term", Unit::Count, "Raft term. It grows with each election of a leader."),
    ("tamga_ready", Unit::Count, "1 while this node takes records, as /readyz says."),
    ("tamga_removed", Unit::Count, "1 if the organisations have removed this node."),
    ("tamga_roll_not_sealed", Unit::Count, "1 if polling stations open within 48 hours and the roll is not sealed."),
    ("tamga_stalled", Unit::Count, "1 while the disk hangs or the node is cut off from its peers; /readyz says which."),
    ("tamga_starved_seconds", Unit::Seconds, "How long this node's oldest record has waited under the present leader."),
    ("tamga_state_saved_size", Unit::Count, "Entries that a start does not have to judge again."),
    ("tamga_unborn", Unit::Count, "1 while a new node waits before it takes part."),
    ("tamga_witnessed_size", Unit::Count, "Largest size that enough outside witnesses have signed."),
];

const COUNTERS: &Described = &[
    ("tamga_batches_applied_total", Unit::Count, "Batches that were applied."),
    ("tamga_batches_not_proposed_total", Unit::Count, "Batches that this node, as leader, could not propose."),
    ("tamga_batches_void_total", Unit::Count, "Batches without effect, because their leader had lost its term."),
    ("tamga_catch_up_poisoned_total", Unit::Count, "Transfers of entries that did not lead to what is published."),
    ("tamga_checkpoints_published_total", Unit::Count, "Checkpoints that were published."),
    ("tamga_connections_evicted_total", Unit::Count, "Public connections that were closed to free memory."),
    ("tamga_connections_refused_total", Unit::Count, "Connections that a listener closed because it had too many."),
    ("tamga_connections_total", Unit::Count, "Connections that a listener took."),
    ("tamga_cosignatures_total", Unit::Count, "Checkpoints that this node has signed."),
    ("tamga_cosignatures_withheld_total", Unit::Count, "Checkpoints that this node did not sign; /status says why."),
    ("tamga_cosigner_silenced_total", Unit::Count, "Keys that sign no more, because they had signed something else."),
    (
        "tamga_cosigning_memory_adopted_total",
        Unit::Count,
        "What a restored node learnt from others about its own signatures.",
    ),
    ("tamga_entries_caught_up_total", Unit::Count, "Entries taken over from other nodes."),
    ("tamga_entries_served_total", Unit::Count, "Entries given to other nodes."),
    ("tamga_evidence_total", Unit::Count, "Contradictions found; data_dir/evidence has them."),
    ("tamga_figures_failures_total", Unit::Count, "Figures for the site that could not be computed."),
    ("tamga_forwarded_total", Unit::Count, "Records handed on to the leader."),
    ("tamga_forwarded_unauthentic_total", Unit::Count, "Records from other nodes whose signatures do not verify."),
    ("tamga_index_failures_total", Unit::Count, "Failed writes of the public index; it is made anew."),
    ("tamga_index_renewed_total", Unit::Count, "Times that the public index was made anew."),
    ("tamga_inquiries_total", Unit::Count, "Questions of registries about voters, by answer."),
    ("tamga_leader_transfers_total", Unit::Count, "Times that this node gave leadership away."),
    (
        "tamga_leader_unreachable_total",
        Unit::Count,
        "Times that this node shunned a leader that most nodes could not call.",
    ),
    ("tamga_leaves_total", Unit::Count, "Entries by verdict."),
    ("tamga_membership_changes_total", Unit::Count, "Changes of Raft's members that this node proposed."),
    ("tamga_peer_connections_refused_total", Unit::Count, "Connections of others than registered nodes."),
    ("tamga_proofs_total", Unit::Count, "Cell proofs at admission: valid, invalid, or why they were deferred."),
    ("tamga_public_requests_total", Unit::Count, "HTTP requests by route and status."),
    ("tamga_raft_compactions_total", Unit::Count, "Times that the Raft log was cut."),
    ("tamga_reforwarded_total", Unit::Count, "Records handed on again after a change of leader."),
    ("tamga_refusals_total", Unit::Count, "Submissions refused at admission, by code."),
    ("tamga_relayed_total", Unit::Count, "Records sent through another node because the leader did not answer."),
    ("tamga_roots_differ_total", Unit::Count, "Cosignatures of others for other roots than this node's."),
    ("tamga_outbox_files_lost_total", Unit::Count, "Outbox files that a start found deleted."),
    ("tamga_shares_served_total", Unit::Count, "Encrypted shares that were given to their holders."),
    ("tamga_signer_failures_total", Unit::Count, "Signatures that a key or device did not make."),
    ("tamga_starved_total", Unit::Count, "Times that a leader held records back for too long."),
    ("tamga_state_save_failures_total", Unit::Count, "Failed attempts to save the judging state."),
    ("tamga_submissions_total", Unit::Count, "Submissions by answer."),
    ("tamga_task_failures_total", Unit::Count, "Tasks that failed, by name."),
    ("tamga_witness_answers_total", Unit::Count, "Answers of outside witnesses."),
];

const HISTOGRAMS: &Described = &[
    ("tamga_batch_items", Unit::Count, "Records in a batch."),
    ("tamga_batch_seconds", Unit::Seconds, "Time from a batch's proposal to its commitment."),
    ("tamga_proof_seconds", Unit::Seconds, "Time to verify a cell proof, or to find its earlier result."),
    ("tamga_public_request_seconds", Unit::Seconds, "Time until the answer to an HTTP request began, by route."),
    ("tamga_publish_sync_seconds", Unit::Seconds, "Time to make a published checkpoint durable."),
    ("tamga_state_save_seconds", Unit::Seconds, "Time to save the judging state."),
    ("tamga_submit_seconds", Unit::Seconds, "Time from a submission to its answer."),
];

/// Registers every help text with the recorder.
pub(crate) fn describe() {
    GAUGES.iter().for_each(|(name, unit, help)| describe_gauge!(*name, *unit, *help));
    COUNTERS.iter().for_each(|(name, unit, help)| describe_counter!(*name, *unit, *help));
    HISTOGRAMS.iter().for_each(|(name, unit, help)| describe_histogram!(*name, *unit, *help));
}

/// Samples of free disk space over the last hour, one per minute, for estimating when it will run out.
#[derive(Debug, Default)]
pub(crate) struct DiskUse {
    /// Time in milliseconds, free bytes.
    seen: VecDeque<(u64, u64)>,
}

impl DiskUse {
    const EVERY_MS: u64 = 60_000;
    const KEPT: usize = 61;
    /// The minimum span for an estimate. Shorter ones mislead, because the Raft log allocates whole files at once.
    const SPAN_MS_MIN: u64 = 20 * 60_000;

    /// Records a sample, at most once per minute.
    pub(crate) fn see(&mut self, now_ms: u64, free: u64) {
        match self.seen.back() {
            Some((last_ms, _)) if now_ms < last_ms.saturating_add(Self::EVERY_MS) && now_ms >= *last_ms => return,
            // The clock was set back, so the old samples are meaningless.
            Some((last_ms, _)) if now_ms < *last_ms => self.seen.clear(),
            _ => {}
        }
        self.seen.push_back((now_ms, free));
        if self.seen.len() > Self::KEPT {
            self.seen.pop_front();
        }
    }

    /// Estimates the seconds until the disk is full. Returns infinity if free space is not shrinking, and `None` until
    /// there are enough samples.
    #[expect(clippy::cast_precision_loss, reason = "an estimate")]
    pub(crate) fn full_in_s(&self) -> Option<f64> {
        let ((first_ms, first), (last_ms, last)) = (*self.seen.front()?, *self.seen.back()?);
        let span_ms = last_ms.saturating_sub(first_ms);
        if span_ms < Self::SPAN_MS_MIN {
            return None;
        }
        let used = first.saturating_sub(last);
        Some(if used == 0 { f64::INFINITY } else { last as f64 / used as f64 * span_ms as f64 / 1_000.0 })
    }
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeSet;
    use std::path::Path;

    use super::*;

    /// Names of metrics in the sources of a folder.
    fn names_in(folder: &Path, names: &mut BTreeSet<String>) {
        for entry in std::fs::read_dir(folder).unwrap().map(|entry| entry.unwrap().path()) {
            if entry.is_dir() {
                names_in(&entry, names);
            } else if entry.file_name().is_some_and(|name| name != "measures.rs" && name != "arguments.rs") {
                let text = std::fs::read_to_string(entry).unwrap();
                for mark in ["gauge!(", "counter!(", "histogram!(", "set("] {
                    let after = text.split(mark).skip(1).map(str::trim_start);
                    let quoted = after.filter_map(|rest| rest.strip_prefix('"')?.split('"').next());
                    names.extend(quoted.filter(|name| name.starts_with("tamga_")).map(str::to_owned));
                }
            }
        }
    }

    #[test]
    fn every_metric_has_a_help_text_and_a_conventional_name() {
        let mut used = BTreeSet::new();
        names_in(&Path::new(env!("CARGO_MANIFEST_DIR")).join("src"), &mut used);
        names_in(&Path::new(env!("CARGO_MANIFEST_DIR")).join("site/src"), &mut used);
        let tables = [GAUGES, COUNTERS, HISTOGRAMS];
        let described: BTreeSet<String> = tables.concat().iter().map(|(name, ..)| (*name).to_owned()).collect();
        assert_eq!(described, used);
        assert!(COUNTERS.iter().all(|(name, ..)| name.ends_with("_total")));
        let unit = |(name, unit, _): &&(&str, Unit, &str)| match unit {
            Unit::Seconds => name.ends_with("_seconds"),
            Unit::Bytes => name.ends_with("_bytes"),
            // Kept from earlier versions.
            Unit::Milliseconds => ["tamga_clock_off_ms", "tamga_clock_skew_ms"].contains(name),
            _ => true,
        };
        assert_eq!(tables.concat().iter().find(|one| !unit(one)), None);
    }

    #[test]
    fn the_disk_lasts_as_long_as_the_last_hour_says() {
        let mut disk = DiskUse::default();
        for minute in 0..=90_u64 {
            disk.see(minute * 60_000, 1_000_000 - minute * 1_000);
            disk.see(minute * 60_000 + 5_000, 0);
            assert_eq!(disk.full_in_s().is_some(), minute >= 20, "{minute}");
        }
        // 910,000 bytes are left, and 1,000 are used each minute.
        assert_eq!(disk.full_in_s().unwrap().round(), 910.0 * 60.0);
        disk.see(1, 7);
        assert_eq!(disk.full_in_s(), None, "the clock was set back");
        disk.see(3_600_000, 7);
        assert_eq!(disk.full_in_s(), Some(f64::INFINITY));
    }
}
