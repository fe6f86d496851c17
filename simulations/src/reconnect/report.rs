//! The report of `reconnect`, as a table or as JSON.

use serde::Serialize;
use std::fmt;

/// The results of reconnecting many devices at once.
#[derive(Debug, Clone, Default, Serialize)]
pub struct Report {
    /// The number of CPU cores, which the nodes and devices share.
    pub cores: usize,
    /// Whether this program and the nodes are release builds.
    pub release: bool,
    /// The number of devices that reconnected.
    pub devices: u32,
    /// The number of voters that the devices identified offline.
    pub identified: u64,
    /// The number of spooled records: the identifications, plus two phase reports per unit.
    pub kept: u64,
    /// The time to sign and spool the records, in seconds.
    pub kept_s: f64,
    /// The time from reconnection until every record had a verdict, in seconds.
    pub judged_s: f64,
    /// The time from reconnection until every record had a verified receipt and the spools were empty, in seconds.
    pub delivered_s: f64,
    /// The time from reconnection until every record was delivered and all nodes published the same ledger, in seconds.
    pub level_s: f64,
    /// The number of records with a verified receipt.
    pub acknowledged: u64,
    /// The number of records that are still in a spool.
    pub waiting: u64,
    /// The number of identifications that are neither in the ledger nor in a spool.
    pub lost: u64,
    /// The number of voters who tried to vote at two online stations at the same time.
    pub asked_online: u64,
    /// The total number of admissions among voters who tried to vote at two online stations at once.
    pub admitted_online: u64,
    /// The number of voters who tried to vote at two online stations at the same time and were admitted by both.
    pub admitted_twice: u64,
    /// The number of spooled identifications that the ledger flagged because the voter had already been admitted
    /// online.
    pub second_votes: u64,
    /// The number of times that a device had to retry its delivery after a pause.
    pub attempts_failed: u64,
    /// The peak resident memory of each node, in MiB.
    pub rss_mib: Vec<u64>,
    /// A description of each unexpected event during the run.
    pub problems: Vec<String>,
}

impl Report {
    /// Returns whether every record was delivered, nobody was admitted twice online, and there were no problems.
    #[must_use]
    pub const fn is_good(&self) -> bool {
        let complete = self.lost == 0 && self.waiting == 0 && self.acknowledged == self.kept;
        // Exactly the voters who were admitted online must later be flagged as second votes.
        complete && self.admitted_twice == 0 && self.second_votes == self.admitted_online && self.problems.is_empty()
    }
}

impl fmt::Display for Report {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let build = if self.release { "release" } else { "debug" };
        writeln!(f, "{} devices reconnected at once, on {} cores, {build} build", self.devices, self.cores)?;
        let rss = self.rss_mib.iter().map(u64::to_string).collect::<Vec<_>>().join(", ");
        let per_s = self.kept as f64 / self.judged_s.max(0.001);
        let rows = [
            ("spooled offline", format!("{} records for {} voters", self.kept, self.identified)),
            ("all verdicts after", format!("{:.1} s ({per_s:.0} records/s)", self.judged_s)),
            ("all receipts after", format!("{:.1} s", self.delivered_s)),
            ("all nodes agree after", format!("{:.1} s", self.level_s)),
            ("acknowledged, waiting, lost", format!("{}, {}, {}", self.acknowledged, self.waiting, self.lost)),
            (
                "tried two stations at once",
                format!(
                    "{} voters, {} admitted, {} admitted twice",
                    self.asked_online, self.admitted_online, self.admitted_twice
                ),
            ),
            ("second votes found", self.second_votes.to_string()),
            ("delivery retries", self.attempts_failed.to_string()),
            ("peak memory of each node", format!("{rss} MiB")),
        ];
        for (name, value) in rows {
            writeln!(f, "  {name:<30} {value}")?;
        }
        self.problems.iter().try_for_each(|problem| writeln!(f, "  PROBLEM: {problem}"))
    }
}
