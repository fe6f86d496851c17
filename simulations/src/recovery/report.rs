//! The report of `recovery`, as a table or as JSON.

use super::test_bed::median;
use serde::Serialize;
use std::fmt;

/// The results of all requested recovery measurements.
#[derive(Debug, Clone, Default, Serialize)]
pub struct Report {
    /// The number of CPU cores on this machine.
    pub cores: usize,
    /// Whether this program and the nodes are release builds.
    pub release: bool,
    /// The time from a SIGKILL of the leader to the first acknowledged write.
    pub failover: Option<Failover>,
    /// The timings and size of the large ledger that was bulk-loaded for this run.
    pub bulk: Option<Bulk>,
    /// The time from starting a node's process until it is ready.
    pub restart: Option<Restart>,
    /// The latency and throughput of a cluster that holds the large test ledger.
    pub in_use: Option<InUse>,
    /// The time that a new, empty node takes to catch up.
    pub catch_up: Option<CatchUp>,
}

/// Statistics of the time from a SIGKILL of the leader to the first acknowledged write.
#[derive(Debug, Clone, Serialize)]
#[expect(missing_docs, reason = "each field is what its name says")]
pub struct Failover {
    pub kills: u32,
    pub min_ms: f64,
    pub p50_ms: f64,
    pub max_ms: f64,
}

impl Failover {
    /// Summarises failover times, which are given in ms.
    pub(crate) fn from_times(mut times_ms: Vec<f64>) -> Self {
        let p50_ms = median(&mut times_ms);
        let min_ms = times_ms.first().copied().unwrap_or(0.0);
        let max_ms = times_ms.last().copied().unwrap_or(0.0);
        Self { kills: u32::try_from(times_ms.len()).unwrap_or(u32::MAX), min_ms, p50_ms, max_ms }
    }
}

/// Measurements from bulk-loading a ledger: how long each stage took, and the ledger's size.
#[derive(Debug, Clone, Serialize)]
pub struct Bulk {
    /// The number of entries written.
    pub entries: u64,
    /// The time taken to build, sign and replicate the Raft log, in seconds.
    pub log_s: f64,
    /// The time that three nodes took to judge and publish the bulk-loaded records, in seconds.
    pub judged_s: f64,
    /// The size of one node's ledger folder, in bytes.
    pub ledger_bytes: u64,
}

/// Statistics on how long a node takes to become ready after its process starts.
#[derive(Debug, Clone, Serialize)]
pub struct Restart {
    /// The number of entries in the ledger.
    pub entries: u64,
    /// The number of restarts after a clean shutdown. The same number of restarts follow a SIGKILL.
    pub restarts: u32,
    /// The median restart time after a clean shutdown, in ms.
    pub after_end_p50_ms: f64,
    /// The median restart time after a SIGKILL, in ms.
    pub after_kill_p50_ms: f64,
    /// The longest restart time, in ms.
    pub max_ms: f64,
}

/// The latency and throughput of writes, proofs and audits on a large ledger.
#[derive(Debug, Clone, Serialize)]
pub struct InUse {
    /// The number of entries in the ledger.
    pub entries: u64,
    /// The median verdict latency with a single client, in ms.
    pub verdict_p50_ms: f64,
    /// The write throughput with 64 concurrent clients, in records per second.
    pub records_per_s: f64,
    /// The median latency of an inclusion proof over a new connection, in ms.
    pub proof_p50_ms: f64,
    /// The peak resident memory of the node that used the most, in MiB.
    pub rss_mib_max: u64,
    /// The throughput of an audit of a downloaded copy of the ledger, in entries per second.
    pub audited_per_s: f64,
}

/// The time and memory that a new, empty node needs to catch up.
#[derive(Debug, Clone, Serialize)]
pub struct CatchUp {
    /// The number of entries that the node fetched and judged.
    pub entries: u64,
    /// The time that the catch-up took, in seconds.
    pub seconds: f64,
    /// The catch-up rate, in entries per second.
    pub entries_per_s: f64,
    /// The new node's peak resident memory, in MiB.
    pub rss_mib_max: u64,
}

impl Report {
    /// Creates an empty report that describes this machine and build.
    #[must_use]
    pub fn of_this_machine() -> Self {
        let cores = std::thread::available_parallelism().map_or(1, usize::from);
        Self { cores, release: !cfg!(debug_assertions), ..Self::default() }
    }
}

impl fmt::Display for Report {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let build = if self.release { "release" } else { "debug" };
        writeln!(f, "recovery on {} cores, {build} build", self.cores)?;
        if let Some(Failover { kills, min_ms, p50_ms, max_ms }) = &self.failover {
            writeln!(
                f,
                "failover     SIGKILL of the leader to the first acknowledged write, {kills} times: min {min_ms:.0} ms, p50 \
                 {p50_ms:.0} ms, max {max_ms:.0} ms"
            )?;
        }
        if let Some(Bulk { entries, log_s, judged_s, ledger_bytes }) = &self.bulk {
            let mib = ledger_bytes >> 20;
            writeln!(
                f,
                "bulk load    {entries} entries: log written in {log_s:.0} s, judged by three nodes at once and published in \
                 {judged_s:.0} s, {mib} MiB per ledger"
            )?;
        }
        if let Some(Restart { entries, restarts, after_end_p50_ms, after_kill_p50_ms, max_ms }) = &self.restart {
            writeln!(
                f,
                "restart      at {entries} entries, {restarts} times each: p50 {after_end_p50_ms:.0} ms after a clean \
                 shutdown, {after_kill_p50_ms:.0} ms after SIGKILL, max {max_ms:.0} ms"
            )?;
        }
        if let Some(InUse { entries, verdict_p50_ms, records_per_s, proof_p50_ms, rss_mib_max, audited_per_s }) =
            &self.in_use
        {
            writeln!(
                f,
                "in use       at {entries} entries: a verdict after {verdict_p50_ms:.1} ms, {records_per_s:.0} records/s \
                 with 64 clients, a proof after {proof_p50_ms:.2} ms, audit {audited_per_s:.0} entries/s, at most \
                 {rss_mib_max} MiB resident"
            )?;
        }
        if let Some(CatchUp { entries, seconds, entries_per_s, rss_mib_max }) = &self.catch_up {
            writeln!(
                f,
                "catch-up     {entries} entries in {seconds:.1} s: {entries_per_s:.0} entries/s, at most {rss_mib_max} \
                 MiB resident"
            )?;
        }
        Ok(())
    }
}
