//! The monitor's timers and active alarms. They are saved after every round, so that a series of short runs raises the
//! same alarms as one long run.

use super::{AlarmKind, MonitorError};
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;
use std::path::{Path, PathBuf};
use tamga_platform::disk::Disk;
use tamga_platform::stored::StoredFile;

const FILE: &str = "timers.json";
const FILE_BYTES_MAX: u64 = 16 << 20;

/// The monitor assumes that the machine was asleep if the gap between two polling rounds reaches this length and is
/// also more than `PAUSE_FACTOR` times the previous gap.
const PAUSE_MS: u64 = 900_000;
const PAUSE_FACTOR: u64 = 3;

/// The most contradictions whose evidence files are remembered. A further one gets a new file in every run.
const EVIDENCE_MAX: usize = 1_024;

/// Times are in milliseconds on the monitor's clock.
#[derive(Debug, Default, Serialize, Deserialize)]
pub(super) struct Timers {
    /// When each active alarm was raised, by kind and subject.
    pub(super) raised_ms: BTreeMap<AlarmKind, BTreeMap<String, u64>>,
    /// When each condition, such as a lagging source or a missing cosigner, was first seen.
    pub(super) since_ms: BTreeMap<AlarmKind, BTreeMap<String, u64>>,
    /// For each source, the ledger size that it must reach to count as caught up. Whenever a source reaches its target,
    /// the target moves to the largest size known.
    pub(super) due: BTreeMap<String, u64>,
    /// When the newest checkpoint was first seen.
    pub(super) newest_seen_ms: u64,
    last_poll_ms: u64,
    /// The interval between the last two rounds.
    last_gap_ms: u64,
    /// The text and the evidence file of each contradiction's alarm, by the alarm's id.
    evidence: BTreeMap<String, (String, PathBuf)>,
}

impl Timers {
    /// Reads the saved timers, or starts them at `now_ms` if there are none.
    pub(super) fn read(disk: &dyn Disk, folder: &Path, now_ms: u64) -> Result<Self, MonitorError> {
        let saved = StoredFile::new(disk, folder.join(FILE)).with_limit(FILE_BYTES_MAX).read_json()?;
        Ok(saved.unwrap_or_else(|| Self { newest_seen_ms: now_ms, last_poll_ms: now_ms, ..Self::default() }))
    }

    pub(super) fn write(&self, disk: &dyn Disk, folder: &Path) -> Result<(), MonitorError> {
        Ok(StoredFile::new(disk, folder.join(FILE)).write_json(self)?)
    }

    /// Notes that a round begins, and allows for a long pause or a corrected clock.
    pub(super) fn begin_round(&mut self, now_ms: u64) {
        let gap_ms = now_ms.saturating_sub(self.last_poll_ms);
        // An organisation may have cosigned while nobody was watching. A stall or a lag needs no such allowance,
        // because the sizes before and after the gap prove it.
        if gap_ms > PAUSE_MS.max(self.last_gap_ms.saturating_mul(PAUSE_FACTOR)) {
            let raised = self.raised_ms.get(&AlarmKind::MissingCosigner);
            let missing = self.since_ms.entry(AlarmKind::MissingCosigner).or_default();
            missing.retain(|about, _| raised.is_some_and(|raised| raised.contains_key(about)));
        }
        self.last_poll_ms = now_ms;
        self.last_gap_ms = gap_ms;
        // A timer that was started by a clock which ran ahead would otherwise stay silent until that time.
        for time_ms in self.since_ms.values_mut().flat_map(BTreeMap::values_mut).chain([&mut self.newest_seen_ms]) {
            *time_ms = now_ms.min(*time_ms);
        }
    }

    /// Records whether a condition holds. If it does, returns for how long it has.
    pub(super) fn measure(&mut self, kind: AlarmKind, about: &str, holds: bool, now_ms: u64) -> Option<u64> {
        let since_ms = self.since_ms.entry(kind).or_default();
        if holds {
            return Some(now_ms.saturating_sub(*since_ms.entry(about.to_owned()).or_insert(now_ms)));
        }
        since_ms.remove(about);
        None
    }

    pub(super) fn find_evidence(&self, id: &str) -> Option<&(String, PathBuf)> {
        self.evidence.get(id)
    }

    pub(super) fn note_evidence(&mut self, id: &str, text: &str, file: &Path) {
        if self.evidence.len() < EVIDENCE_MAX {
            self.evidence.insert(id.to_owned(), (text.to_owned(), file.to_owned()));
        }
    }
}
