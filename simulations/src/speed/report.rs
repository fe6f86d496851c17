//! The report of `speed`, as a table or as JSON.

use super::Arguments;
use super::load::{Load, LoadResult};
use crate::recovery::{self, Failover};
use serde::Serialize;
use std::collections::BTreeMap;
use std::fmt;

/// All speed measurements, and a description of the machine and build.
#[derive(Debug, Clone, Serialize)]
pub struct Report {
    /// The number of CPU cores on this machine.
    pub cores: usize,
    /// Whether this program and the nodes are release builds.
    pub release: bool,
    /// The number of times that each measurement was repeated.
    pub rounds: u32,
    /// The version that etcd reports, or `None` if etcd was not measured.
    pub etcd: Option<String>,
    /// The reason why etcd was not measured.
    pub etcd_missing: Option<String>,
    /// One row for each combination of load and system.
    pub rows: Vec<Row>,
    /// The CPU usage of idle Tamga nodes.
    pub idle: Option<Idle>,
    /// For each system, the time from a SIGKILL of the leader to the next acknowledged write. For
    /// `tamga-frozen`, the leader is suspended instead, as if its machine had lost power.
    pub failover: BTreeMap<&'static str, Failover>,
    /// The results of the benchmarks on a large ledger: restart, catch-up, latency, throughput and audit.
    pub larger: Option<recovery::Report>,
}

/// The CPU usage of the busiest node in an idle cluster, as a percentage of one core.
#[derive(Debug, Clone, Copy, Serialize)]
pub struct Idle {
    /// The busiest node's CPU usage while all nodes are running but idle, as a percentage of one core.
    pub idle_percent: f64,
    /// The CPU usage while one follower is stopped.
    pub one_stopped_percent: f64,
}

/// The benchmark results for one system under one load pattern. Each figure is the median over all rounds.
#[derive(Debug, Clone, PartialEq, Serialize)]
pub struct Row {
    /// The system that was measured: `tamga` or `etcd` with one call for each write, or `tamga-stream`.
    pub system: &'static str,
    /// The number of concurrent clients in a closed-loop load test, or `None` if records are sent at a fixed rate.
    pub in_flight: Option<u32>,
    /// The fixed submission rate, in records per second. It is `None` if clients wait for each answer before they send
    /// again.
    pub offered_per_s: Option<u32>,
    /// The number of records acknowledged per second.
    pub writes_per_s: f64,
    /// The median latency, in ms.
    pub p50_ms: f64,
    /// The 99th percentile of the latency, in ms.
    pub p99_ms: f64,
    /// The CPU time that one node spends per record, in µs.
    pub node_cpu_us: f64,
    /// The average number of bytes that each node writes to disk for one record. `None` if disk statistics are
    /// unavailable.
    pub node_disk_bytes: Option<f64>,
}

impl Report {
    pub(super) fn new(
        arguments: &Arguments,
        etcd: Result<String, String>,
        measured: &[(&'static str, LoadResult)],
    ) -> Self {
        let mut groups: BTreeMap<(Load, &'static str), Vec<&LoadResult>> = BTreeMap::new();
        for (system, one) in measured {
            groups.entry((one.load, system)).or_default().push(one);
        }
        let rows = groups.into_iter().map(|((load, system), group)| {
            let middle = |value: fn(&LoadResult) -> f64| median(group.iter().map(|one| value(one)).collect());
            let (in_flight, offered_per_s) = match load {
                Load::InFlight(clients) => (Some(clients), None),
                Load::Offered(rate) => (None, Some(rate)),
            };
            Row {
                system,
                in_flight,
                offered_per_s,
                writes_per_s: middle(|one| one.rate),
                p50_ms: middle(|one| one.waited.p50),
                p99_ms: middle(|one| one.waited.p99),
                node_cpu_us: middle(|one| one.cpu_us),
                node_disk_bytes: group.iter().map(|one| one.disk_bytes).collect::<Option<_>>().map(median),
            }
        });
        Self {
            cores: std::thread::available_parallelism().map_or(1, usize::from),
            release: !cfg!(debug_assertions),
            rounds: arguments.rounds,
            rows: rows.collect(),
            idle: None,
            failover: BTreeMap::new(),
            larger: None,
            etcd_missing: etcd.as_ref().err().cloned(),
            etcd: etcd.ok(),
        }
    }
}

/// Returns the median. For an even number of values, it is the mean of the middle two.
fn median(mut values: Vec<f64>) -> f64 {
    values.sort_by(f64::total_cmp);
    let below = values.len().saturating_sub(1) / 2;
    let above = values.len() / 2;
    match (values.get(below), values.get(above)) {
        (Some(below), Some(above)) => f64::midpoint(*below, *above),
        _ => 0.0,
    }
}

impl fmt::Display for Report {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let build = if self.release { "release" } else { "debug" };
        writeln!(f, "speed on {} cores, {build} build, median of {} measurements each", self.cores, self.rounds)?;
        match (&self.etcd, &self.etcd_missing) {
            (Some(version), _) => writeln!(f, "compared with {version}")?,
            (None, why) => writeln!(f, "WITHOUT ETCD: {}", why.as_deref().unwrap_or("not measured"))?,
        }
        writeln!(f, "\nload               system        writes/s   p50 ms   p99 ms   µs CPU  disk bytes")?;
        for row in &self.rows {
            let load = match (row.in_flight, row.offered_per_s) {
                (Some(clients), _) => format!("{clients} in flight"),
                (None, rate) => format!("{} per second", rate.unwrap_or(0)),
            };
            let disk = row.node_disk_bytes.map_or_else(|| "?".to_owned(), |bytes| format!("{bytes:.0}"));
            let Row { system, writes_per_s, p50_ms, p99_ms, node_cpu_us, .. } = row;
            writeln!(
                f,
                "{load:<18} {system:<12} {writes_per_s:>9.0} {p50_ms:>8.2} {p99_ms:>8.2} {node_cpu_us:>8.0} {disk:>11}"
            )?;
        }
        writeln!(f, "\netcd and tamga make one gRPC call for each write; tamga-stream has one stream to each node.")?;
        writeln!(f, "CPU time and disk bytes are per node and record.")?;
        if let Some(Idle { idle_percent, one_stopped_percent }) = self.idle {
            writeln!(
                f,
                "An idle Tamga node uses {idle_percent:.1} % of a core; with a follower stopped, \
                 {one_stopped_percent:.1} %."
            )?;
        }
        for (system, Failover { kills, min_ms, p50_ms, max_ms }) in &self.failover {
            writeln!(
                f,
                "{system}: leader lost {kills} times, next write after {p50_ms:.0} ms ({min_ms:.0} to {max_ms:.0})."
            )?;
        }
        self.larger.as_ref().map_or(Ok(()), |larger| write!(f, "\n{larger}"))
    }
}

#[cfg(test)]
mod tests {
    use super::median;

    #[test]
    fn median_of_runs_handles_odd_even_and_empty_lists() {
        assert_eq!(median(vec![9.0, 1.0, 2.0]), 2.0);
        assert_eq!(median(vec![9.0, 1.0, 2.0, 4.0]), 3.0);
        assert_eq!(median(Vec::new()), 0.0);
    }
}
