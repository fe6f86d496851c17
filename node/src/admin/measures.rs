//! The unit and help text of every metric, and an estimate of when the disk will be full.
//!
//! Names follow Prometheus conventions: base units as a suffix, and `_total` for counters.
//! `packaging/prometheus/tamga.rules.yml` has alerts that use these names.

use std::collections::VecDeque;

use metrics::{Unit, describe_counter, describe_gauge, describe_histogram};

type Described = [(&'static str, Unit, &'static str)];

const GAUGES: &Described = &[
    ("tamga_applied_size", Unit::Count, "Entries in this node's ledger."),
    ("tamga_apply_lag", Unit::Count, "Raft log entries that are committed but not yet applied on this node."),
    ("tamga_behind_entries", Unit::Count, "Entries that this node lacks while it is behind the others, or 0."),
    ("tamga_build_info", Unit::Count, "Always 1. The label gives the running version."),
    ("tamga_caught_up_in_seconds", Unit::Seconds, "Time until this node has caught up, or 0 unless it is gaining."),
    ("tamga_certificate_expires_seconds", Unit::Seconds, "Time until the public certificate expires."),
    ("tamga_clock_off_seconds", Unit::Seconds, "This node's clock minus the time given by all nodes' clocks."),
    ("tamga_clock_skew_seconds", Unit::Seconds, "This node's clock minus the leader's, as of the latest batch."),
    ("tamga_connections", Unit::Count, "Open connections, by listener."),
    ("tamga_cosigned_size", Unit::Count, "Size of the largest checkpoint that this node's key has signed."),
    (
        "tamga_cosigner_missing_since_seconds",
        Unit::Seconds,
        "Unix time of the first checkpoint that the organisation has not signed, or 0 if it has signed the latest.",
    ),
    ("tamga_cut_size", Unit::Count, "Size of the latest checkpoint created for signing."),
    ("tamga_damaged", Unit::Count, "1 if a read found damage in this node's ledger, until it is repaired."),
    ("tamga_disk_free_bytes", Unit::Bytes, "Free disk space for the ledger and the outbox."),
    ("tamga_disk_full", Unit::Count, "1 while the disk is too full to accept entries from the leader."),
    ("tamga_disk_full_in_seconds", Unit::Seconds, "Time until the disk is full, at the last hour's rate."),
    ("tamga_disk_low", Unit::Count, "1 while the disk is too full to accept submissions."),
    ("tamga_diverged", Unit::Count, "1 if this node's roots differ from those of a quorum of organisations."),
    ("tamga_keys_in_the_clear", Unit::Count, "Secret key files that are not encrypted."),
    ("tamga_nodes", Unit::Count, "Nodes that are currently registered."),
    ("tamga_not_cosigning", Unit::Count, "1 while this node should cosign but does not. /status says why."),
    ("tamga_not_gaining", Unit::Count, "1 while this node is behind the others and the gap does not shrink."),
    ("tamga_open_files_max", Unit::Count, "The system's limit on this node's open files and connections."),
    ("tamga_outbox_bytes", Unit::Bytes, "Size of the records that this node has promised but not yet delivered."),
    ("tamga_outbox_oldest_seconds", Unit::Seconds, "Age of the oldest record in the outbox."),
    ("tamga_outbox_records", Unit::Count, "Records that this node has promised but not yet delivered."),
    ("tamga_proofs_queued", Unit::Count, "Cell proofs waiting for verification at admission."),
    ("tamga_published_size", Unit::Count, "Size of the latest published checkpoint."),
    ("tamga_raft_leader", Unit::Count, "1 while this node is the leader."),
    ("tamga_raft_leader_node", Unit::Count, "The leader's node id, or 0 if no leader is known."),
    ("tamga_raft_snapshot_index", Unit::Count, "Raft index of the checkpoint that replaces the purged log."),
    ("tamga_raft_term", Unit::Count, "The Raft term, which increases with each leader election."),
    ("tamga_ready", Unit::Count, "1 while this node accepts records, as reported by /readyz."),
    ("tamga_removed", Unit::Count, "1 if the organisations have removed this node."),
    ("tamga_roll_not_sealed", Unit::Count, "1 if polling stations open within 48 hours and the roll is not sealed."),
    ("tamga_shared_log_key_missing", Unit::Count, "1 while no node hands over the log key that the ledger states."),
    ("tamga_spent_standby_keys", Unit::Count, "Organisations whose standby key a node has held."),
    ("tamga_stalled", Unit::Count, "1 while the disk hangs or the node is cut off from its peers. /readyz says which."),
    ("tamga_starved_seconds", Unit::Seconds, "How long this node's oldest record has waited under the current leader."),
    ("tamga_state_saved_size", Unit::Count, "Entries covered by the saved state, which a restart need not replay."),
    ("tamga_unborn", Unit::Count, "1 while a new node waits for the other nodes to witness its first start."),
    ("tamga_withdrawn_keys", Unit::Count, "Removed or replaced cosigner keys that the trust policy still lists."),
    ("tamga_witness_ahead", Unit::Count, "1 while an outside witness keeps claiming a size that the ledger lacks."),
    ("tamga_witnessed_size", Unit::Count, "Size of the largest checkpoint that enough outside witnesses have signed."),
];

const COUNTERS: &Described = &[
    ("tamga_batches_applied_total", Unit::Count, "Batches applied."),
    ("tamga_batches_not_proposed_total", Unit::Count, "Batches that this node, as leader, could not propose."),
    (
        "tamga_batches_void_total",
        Unit::Count,
        "Committed batches that were ignored as invalid, for example because of a wrong term.",
    ),
    ("tamga_catch_up_poisoned_total", Unit::Count, "Catch-up transfers that did not match the published checkpoint."),
    ("tamga_checkpoints_published_total", Unit::Count, "Checkpoints published."),
    ("tamga_connections_evicted_total", Unit::Count, "Public connections closed to free memory."),
    ("tamga_connections_refused_total", Unit::Count, "Connections closed because the listener was at its limit."),
    ("tamga_connections_total", Unit::Count, "Connections accepted, by listener."),
    ("tamga_cosignatures_total", Unit::Count, "Checkpoints that this node has signed."),
    (
        "tamga_cosignatures_withheld_total",
        Unit::Count,
        "Checkpoints that this node declined to sign. /status says why.",
    ),
    (
        "tamga_cosigner_silenced_total",
        Unit::Count,
        "Cosigner keys disabled because they had signed a conflicting checkpoint.",
    ),
    (
        "tamga_cosigning_memory_adopted_total",
        Unit::Count,
        "Times that a restored node learned of its own later signatures from other nodes.",
    ),
    ("tamga_entries_caught_up_total", Unit::Count, "Entries fetched from other nodes to catch up."),
    ("tamga_entries_served_total", Unit::Count, "Entries sent to other nodes."),
    ("tamga_evidence_total", Unit::Count, "Contradictions found. The evidence is in data_dir/evidence."),
    ("tamga_figures_failures_total", Unit::Count, "Failures to compute the figures for the site."),
    ("tamga_forwarded_total", Unit::Count, "Records forwarded to the leader."),
    ("tamga_forwarded_unauthentic_total", Unit::Count, "Records with invalid signatures received from other nodes."),
    ("tamga_identifications_rejected_total", Unit::Count, "Identifications that the ledger rejected, by code."),
    ("tamga_index_failures_total", Unit::Count, "Failed writes to the public index, which is then rebuilt."),
    ("tamga_index_renewed_total", Unit::Count, "Rebuilds of the public index."),
    ("tamga_inquiries_total", Unit::Count, "Inquiries from registries about voters, by answer."),
    ("tamga_leader_transfers_total", Unit::Count, "Times that this node transferred leadership."),
    (
        "tamga_leader_unreachable_total",
        Unit::Count,
        "Times that this node blocked a leader that most nodes could not reach.",
    ),
    ("tamga_leaves_total", Unit::Count, "Entries by verdict."),
    ("tamga_log_lines_dropped_total", Unit::Count, "Log lines that were dropped because nothing read the log."),
    ("tamga_membership_changes_total", Unit::Count, "Raft membership changes that this node proposed."),
    (
        "tamga_peer_connections_refused_total",
        Unit::Count,
        "Peer connections refused because the caller is not a registered node.",
    ),
    (
        "tamga_proofs_total",
        Unit::Count,
        "Cell proofs at admission, by result: valid, invalid, or the reason for deferral.",
    ),
    ("tamga_public_requests_total", Unit::Count, "HTTP requests by route and status."),
    ("tamga_raft_compactions_total", Unit::Count, "Compactions of the Raft log."),
    ("tamga_reforwarded_total", Unit::Count, "Records forwarded again after a change of leader."),
    ("tamga_refusals_total", Unit::Count, "Submissions refused at admission, by code."),
    ("tamga_relayed_total", Unit::Count, "Records relayed through another node because the leader did not respond."),
    ("tamga_roots_differ_total", Unit::Count, "Cosignatures received for roots that differ from this node's."),
    ("tamga_outbox_files_lost_total", Unit::Count, "Outbox files found missing at startup."),
    ("tamga_documents_damaged_total", Unit::Count, "Files of documents that were found damaged."),
    ("tamga_documents_stored_bytes_total", Unit::Bytes, "Bytes of documents written to disk."),
    ("tamga_documents_without_space_total", Unit::Count, "Files of documents refused for lack of disk space."),
    ("tamga_shares_served_total", Unit::Count, "Encrypted shares sent to their holders."),
    ("tamga_signer_failures_total", Unit::Count, "Failed attempts to sign with a key or hardware device."),
    ("tamga_starved_total", Unit::Count, "Times that a leader withheld records for too long."),
    ("tamga_state_save_failures_total", Unit::Count, "Failed attempts to save the ledger state."),
    ("tamga_submissions_total", Unit::Count, "Submissions by answer."),
    ("tamga_task_failures_total", Unit::Count, "Tasks that failed, by name."),
    ("tamga_witness_answers_total", Unit::Count, "Responses from outside witnesses."),
];

const HISTOGRAMS: &Described = &[
    ("tamga_batch_items", Unit::Count, "Records in a batch."),
    ("tamga_batch_seconds", Unit::Seconds, "Time from proposing a batch to committing it."),
    ("tamga_proof_seconds", Unit::Seconds, "Time to verify a cell proof or look up its earlier result."),
    ("tamga_public_request_seconds", Unit::Seconds, "Time until the response to an HTTP request starts, by route."),
    ("tamga_publish_sync_seconds", Unit::Seconds, "Time to make a published checkpoint durable."),
    ("tamga_state_save_seconds", Unit::Seconds, "Time to save the ledger state."),
    ("tamga_submit_seconds", Unit::Seconds, "Time from a submission to its answer."),
];

/// Registers the help text of every metric with the metrics recorder.
pub(crate) fn describe() {
    GAUGES.iter().for_each(|(name, unit, help)| describe_gauge!(*name, *unit, *help));
    COUNTERS.iter().for_each(|(name, unit, help)| describe_counter!(*name, *unit, *help));
    HISTOGRAMS.iter().for_each(|(name, unit, help)| describe_histogram!(*name, *unit, *help));
}

/// Samples of free disk space over the last hour, one per minute, for estimating when it will run out.
#[derive(Debug, Default)]
pub(crate) struct DiskUse {
    /// The samples, as pairs of time in milliseconds and free bytes.
    seen: VecDeque<(u64, u64)>,
}

impl DiskUse {
    const EVERY_MS: u64 = 60_000;
    const KEPT: usize = 61;
    /// The minimum period that the disk space samples must cover before an estimate is made. A shorter period would be
    /// misleading, because the Raft log allocates whole files at once.
    const SPAN_MS_MIN: u64 = 20 * 60_000;

    /// Records a sample of free disk space, at most once per minute.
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

    /// Adds the metric names that appear in a folder's source files to `names`.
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
        names_in(&Path::new(env!("CARGO_MANIFEST_DIR")).join("server/src"), &mut used);
        names_in(&Path::new(env!("CARGO_MANIFEST_DIR")).join("site/src"), &mut used);
        let tables = [GAUGES, COUNTERS, HISTOGRAMS];
        let described: BTreeSet<String> = tables.concat().iter().map(|(name, ..)| (*name).to_owned()).collect();
        assert_eq!(described, used);
        assert!(COUNTERS.iter().all(|(name, ..)| name.ends_with("_total")));
        let unit = |(name, unit, _): &&(&str, Unit, &str)| match unit {
            Unit::Seconds => name.ends_with("_seconds"),
            Unit::Bytes => name.trim_end_matches("_total").ends_with("_bytes"),
            Unit::Milliseconds => false,
            _ => true,
        };
        assert_eq!(tables.concat().iter().find(|one| !unit(one)), None);
    }

    #[test]
    fn time_until_the_disk_is_full_is_extrapolated_from_the_last_hour() {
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
