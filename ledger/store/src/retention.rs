//! The retention period of confidential bodies, as a node or a mirror keeps track of it.
//!
//! ```text
//! the end that the ledger sets ──► withheld ── 30 days, and any hold in the ledger ──► erased
//! ```
//!
//! Withholding can be undone, so it is all that a clock which jumps ahead can cause. The thirty days count from when
//! this folder first withheld the bodies, which gives its operator time to record a court's order even if the machine
//! was off. Each fact has its own file, so that an operator's command never races with a running program. A missing or
//! damaged file can only delay the erasure.
//!
//! | file | contents |
//! |---|---|
//! | `retention.ends` | when the period ends, in Unix ms; written once the period has started |
//! | `retention.held` | until when the ledger holds the erasure, in Unix ms; written before `retention.ends` |
//! | `retention.withheld` | since when the bodies have been withheld, in Unix ms |
//! | `retention.confirmed` | nothing; written for a new folder, or by the operator of one from an earlier release |
//! | `retention.order` | the reference of a court's order to keep the bodies |

use std::io;
use std::path::{Path, PathBuf};

use serde::Serialize;
use tamga_platform::calendar::add_months;
use tamga_platform::disk::Disk;

const ENDS: &str = "retention.ends";
const WITHHELD: &str = "retention.withheld";
const HELD: &str = "retention.held";
const CONFIRMED: &str = "retention.confirmed";
const ORDER: &str = "retention.order";
const FILE_BYTES_MAX: u64 = 1 << 20;
/// How long bodies are withheld before they are erased.
const GRACE_MS: u64 = 30 * 86_400_000;

/// The state of the confidential bodies in one folder. Times are in Unix milliseconds.
#[derive(Debug, Clone, PartialEq, Eq, Serialize)]
#[serde(tag = "stage", rename_all = "kebab-case")]
pub enum RetentionStage {
    /// The retention period has not ended.
    Kept {
        /// The end of the period, or `None` until it has started.
        ends_ms: Option<u64>,
    },
    /// A court has ordered the bodies kept. They are still withheld once the period has ended.
    Ordered {
        /// The order's reference, as the operator typed it.
        order: String,
    },
    /// The period has ended, but a case or two organisations hold the erasure. The bodies are no longer served.
    Held {
        /// When the hold ends.
        erase_ms: u64,
    },
    /// The period has ended, but the folder is from an earlier release and its operator has not confirmed the erasure.
    Unconfirmed,
    /// The period has ended, and the bodies are no longer served.
    Withheld {
        /// When they will be erased.
        erase_ms: u64,
    },
    /// The bodies should have been erased by now.
    Due {
        /// Since when.
        erase_ms: u64,
    },
    /// The period has ended, and the folder has no bodies.
    Erased,
}

/// The files that record the retention period in a node's data folder or a mirror's work folder.
#[derive(Debug, Clone, Copy)]
pub struct Retention<'a> {
    disk: &'a dyn Disk,
    folder: &'a Path,
}

impl<'a> Retention<'a> {
    /// Creates a handle to the files in `folder`.
    #[must_use]
    pub const fn new(disk: &'a dyn Disk, folder: &'a Path) -> Self {
        Self { disk, folder }
    }

    /// Returns the end of a period of `months`, given the time of the Results seal and of the period's start.
    #[must_use]
    pub fn compute_end_ms(months: u32, results_ms: u64, started_ms: u64) -> u64 {
        add_months(results_ms, months).unwrap_or(u64::MAX).max(started_ms)
    }

    /// Returns the recorded end of the period.
    #[must_use]
    pub fn ends_ms(&self) -> Option<u64> {
        self.read_time(ENDS)
    }

    /// Records the end of the period.
    ///
    /// # Errors
    /// Fails if the file cannot be written.
    pub fn set_end(&self, ends_ms: u64) -> io::Result<()> {
        if self.ends_ms() == Some(ends_ms) { Ok(()) } else { self.write_time(ENDS, ends_ms) }
    }

    /// Records until when the ledger holds the erasure, or that it does not.
    ///
    /// # Errors
    /// Fails if the file cannot be written.
    pub fn set_hold(&self, until_ms: Option<u64>) -> io::Result<()> {
        match until_ms {
            None => self.remove(HELD),
            Some(until_ms) if self.read_time(HELD) == Some(until_ms) => Ok(()),
            Some(until_ms) => self.write_time(HELD, until_ms),
        }
    }

    /// Returns the end of the recorded hold, if it lies after `now_ms`. A hold that cannot be read never ends.
    ///
    /// # Errors
    /// Fails if the folder cannot be listed.
    pub fn hold_at(&self, now_ms: u64) -> io::Result<Option<u64>> {
        let until_ms = self.has(HELD)?.then(|| self.read_time(HELD).unwrap_or(u64::MAX));
        Ok(until_ms.filter(|until_ms| now_ms < *until_ms))
    }

    /// Returns whether the bodies were withheld when the time was last recorded.
    #[must_use]
    pub fn is_withheld(&self) -> bool {
        self.read_time(WITHHELD).is_some()
    }

    /// Starts the thirty days if the period has ended at `now_ms`, and cancels them if it has not.
    ///
    /// # Errors
    /// Fails if the file cannot be written.
    pub fn record_time(&self, now_ms: u64) -> io::Result<()> {
        if self.ends_ms().is_none_or(|ends_ms| now_ms < ends_ms) {
            return self.remove(WITHHELD);
        }
        // A start in the future came from a wrong clock, and would delay the erasure.
        let has_started = self.read_time(WITHHELD).is_some_and(|since_ms| since_ms <= now_ms);
        if has_started { Ok(()) } else { self.write_time(WITHHELD, now_ms) }
    }

    /// Allows the bodies to be erased without an operator when their time has come.
    ///
    /// # Errors
    /// Fails if the file cannot be written.
    pub fn confirm(&self) -> io::Result<()> {
        if self.has(CONFIRMED)? { Ok(()) } else { self.disk.replace(&self.path(CONFIRMED), b"") }
    }

    /// Records a court's order to keep the bodies, or with `None`, that it no longer applies.
    ///
    /// # Errors
    /// Fails if the file cannot be written.
    pub fn set_order(&self, order: Option<&str>) -> io::Result<()> {
        order.map_or_else(|| self.remove(ORDER), |order| self.disk.replace(&self.path(ORDER), order.as_bytes()))
    }

    /// Returns the reference of the recorded order. An order that cannot be read still counts, with its file's path.
    #[must_use]
    pub fn order(&self) -> Option<String> {
        let path = self.path(ORDER);
        match self.disk.read(&path, FILE_BYTES_MAX) {
            Ok(bytes) => Some(String::from_utf8_lossy(&bytes).into_owned()),
            Err(error) if error.kind() == io::ErrorKind::NotFound => None,
            Err(_) => Some(path.display().to_string()),
        }
    }

    /// Returns the stage at `now_ms`. Before erasing, call [`record_time`](Self::record_time) with the same time.
    ///
    /// # Errors
    /// Fails if the folder cannot be listed.
    pub fn stage(&self, now_ms: u64, has_bodies: bool) -> io::Result<RetentionStage> {
        let is_confirmed = self.has(CONFIRMED)?;
        let ends_ms = self.ends_ms();
        let ended_ms = ends_ms.filter(|ends_ms| *ends_ms <= now_ms);
        if ended_ms.is_some() && !has_bodies {
            return Ok(RetentionStage::Erased);
        }
        if let Some(order) = self.order() {
            return Ok(RetentionStage::Ordered { order });
        }
        let Some(ended_ms) = ended_ms else { return Ok(RetentionStage::Kept { ends_ms }) };
        let erase_ms = self.read_time(WITHHELD).unwrap_or(ended_ms).max(ended_ms).saturating_add(GRACE_MS);
        if let Some(erase_ms) = self.hold_at(now_ms.max(erase_ms))? {
            return Ok(RetentionStage::Held { erase_ms });
        }
        Ok(match is_confirmed {
            false => RetentionStage::Unconfirmed,
            true if now_ms < erase_ms => RetentionStage::Withheld { erase_ms },
            true => RetentionStage::Due { erase_ms },
        })
    }

    fn path(&self, name: &str) -> PathBuf {
        self.folder.join(name)
    }

    /// Lists the folder, because a file that root has written cannot be opened by the service.
    fn has(&self, name: &str) -> io::Result<bool> {
        Ok(self.disk.list(self.folder)?.iter().any(|listed| listed == name))
    }

    fn read_time(&self, name: &str) -> Option<u64> {
        let bytes = self.disk.read(&self.path(name), FILE_BYTES_MAX).ok()?;
        // Without the newline, a truncated file would read as an early time.
        str::from_utf8(&bytes).ok()?.strip_suffix('\n')?.parse().ok()
    }

    fn write_time(&self, name: &str, ms: u64) -> io::Result<()> {
        self.disk.replace(&self.path(name), format!("{ms}\n").as_bytes())
    }

    fn remove(&self, name: &str) -> io::Result<()> {
        if !self.has(name)? {
            return Ok(());
        }
        self.disk.remove(&self.path(name))?;
        self.disk.sync_dir(self.folder)
    }
}

#[cfg(test)]
mod tests {
    use tamga_platform::calendar::parse_utc;
    use tamga_platform::disk::MemDisk;

    use super::*;

    const END_MS: u64 = 1_800_000_000_000;

    fn stage_at(retention: Retention<'_>, now_ms: u64) -> RetentionStage {
        retention.record_time(now_ms).unwrap();
        retention.stage(now_ms, true).unwrap()
    }

    #[test]
    fn period_counts_calendar_months_from_the_results_seal_and_waits_for_the_archive_seal() {
        let at = |text| parse_utc(text).unwrap();
        let results_ms = at("2027-08-31T10:00Z");
        assert_eq!(Retention::compute_end_ms(6, results_ms, results_ms), at("2028-02-29T10:00Z"));
        assert_eq!(Retention::compute_end_ms(4, results_ms, results_ms), at("2027-12-31T10:00Z"));
        assert_eq!(Retention::compute_end_ms(6, results_ms, at("2029-01-01T00:00Z")), at("2029-01-01T00:00Z"));
        assert_eq!(Retention::compute_end_ms(u32::MAX, results_ms, results_ms), u64::MAX);
    }

    #[test]
    fn hold_delays_the_erasure_even_if_its_file_is_damaged() {
        let disk = MemDisk::default();
        let retention = Retention::new(&disk, Path::new("/data"));
        retention.set_end(END_MS).unwrap();
        retention.confirm().unwrap();
        let until_ms = END_MS + 3 * GRACE_MS;
        retention.set_hold(Some(until_ms)).unwrap();
        for now_ms in [END_MS, until_ms - 1] {
            assert_eq!(stage_at(retention, now_ms), RetentionStage::Held { erase_ms: until_ms });
        }
        assert_eq!(stage_at(retention, until_ms), RetentionStage::Due { erase_ms: END_MS + GRACE_MS });
        disk.replace(Path::new("/data/retention.held"), b"18").unwrap();
        assert_eq!(stage_at(retention, until_ms), RetentionStage::Held { erase_ms: u64::MAX });
        retention.set_hold(None).unwrap();
        assert!(matches!(stage_at(retention, until_ms), RetentionStage::Due { .. }));
    }

    #[test]
    fn erasure_is_due_only_after_thirty_days_of_withholding() {
        let disk = MemDisk::default();
        let retention = Retention::new(&disk, Path::new("/data"));
        retention.set_end(END_MS).unwrap();
        retention.confirm().unwrap();
        let jumped_ms = END_MS + 100 * GRACE_MS;
        assert_eq!(stage_at(retention, jumped_ms), RetentionStage::Withheld { erase_ms: jumped_ms + GRACE_MS });
        assert_eq!(stage_at(retention, END_MS - 1), RetentionStage::Kept { ends_ms: Some(END_MS) });
        assert!(!retention.is_withheld());

        stage_at(retention, jumped_ms);
        let erase_ms = END_MS + GRACE_MS;
        assert_eq!(stage_at(retention, END_MS), RetentionStage::Withheld { erase_ms });
        assert_eq!(stage_at(retention, erase_ms - 1), RetentionStage::Withheld { erase_ms });
        assert_eq!(stage_at(retention, erase_ms), RetentionStage::Due { erase_ms });
        disk.replace(Path::new("/data/retention.withheld"), b"18").unwrap();
        assert_eq!(stage_at(retention, erase_ms), RetentionStage::Withheld { erase_ms: erase_ms + GRACE_MS });
    }
}
