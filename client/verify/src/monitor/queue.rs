//! The alarms that one recipient has not received yet.
//!
//! An alarm is on disk before the monitor saves the state that raised it, and stays there until it is delivered. After
//! a crash a recipient can therefore get an alarm twice, with the same id, but never misses one.

use super::{Alarm, MonitorError};
use serde::{Deserialize, Serialize};
use std::collections::VecDeque;
use std::path::{Path, PathBuf};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use tamga_platform::disk::Disk;
use tamga_platform::stored::StoredFile;

const FILE_BYTES_MAX: u64 = 64 << 20;
/// The most alarms that wait. Beyond that the oldest one is dropped, but one about false data goes last.
const WAITING_MAX: usize = 1_000;
/// The number of ids that are remembered, so that an alarm which a later run reports again is not sent again.
const IDS_MAX: usize = 4_096;

#[derive(Debug, Default, Serialize, Deserialize)]
struct Contents {
    waiting: VecDeque<Alarm>,
    queued_ids: VecDeque<String>,
}

/// A durable queue of alarms, which the monitor fills and another thread delivers.
#[derive(Debug)]
pub struct AlarmQueue {
    disk: Arc<dyn Disk>,
    path: PathBuf,
    contents: Mutex<Contents>,
}

impl AlarmQueue {
    /// Opens the queue of `recipient` in the monitor's folder.
    ///
    /// # Errors
    /// Fails if the queue's file is unreadable or damaged.
    pub fn open(disk: Arc<dyn Disk>, folder: &Path, recipient: &str) -> Result<Self, MonitorError> {
        let path = folder.join(format!("alarms-{recipient}.json"));
        let contents = StoredFile::new(&*disk, &path).with_limit(FILE_BYTES_MAX).read_json()?;
        Ok(Self { disk, path, contents: Mutex::new(contents.unwrap_or_default()) })
    }

    fn lock(&self) -> MutexGuard<'_, Contents> {
        self.contents.lock().unwrap_or_else(PoisonError::into_inner)
    }

    fn write(&self, contents: &Contents) -> Result<(), MonitorError> {
        Ok(StoredFile::new(&*self.disk, &self.path).write_json(contents)?)
    }

    /// Adds those alarms that were never queued before.
    pub(super) fn extend<'a>(&self, alarms: impl Iterator<Item = &'a Alarm>) -> Result<(), MonitorError> {
        let mut contents = self.lock();
        let mut is_changed = false;
        for alarm in alarms {
            if contents.queued_ids.contains(&alarm.id) {
                continue;
            }
            is_changed = true;
            contents.queued_ids.push_back(alarm.id.clone());
            contents.waiting.push_back(alarm.clone());
            if contents.queued_ids.len() > IDS_MAX {
                contents.queued_ids.pop_front();
            }
            if contents.waiting.len() > WAITING_MAX {
                let dropped = contents.waiting.iter().position(|alarm| !alarm.kind.is_lie()).unwrap_or(0);
                contents.waiting.remove(dropped);
            }
        }
        if is_changed { self.write(&contents) } else { Ok(()) }
    }

    /// Returns the undelivered alarms, in the order in which to try them.
    #[must_use]
    pub fn waiting(&self) -> Vec<Alarm> {
        self.lock().waiting.iter().cloned().collect()
    }

    /// Removes a delivered alarm, or moves a failed one to the end so that it cannot hold up the others.
    ///
    /// # Errors
    /// Fails if the queue cannot be saved. A later run then repeats the attempt.
    pub fn record_attempt(&self, alarm: &Alarm, is_delivered: bool) -> Result<(), MonitorError> {
        let mut contents = self.lock();
        let place = contents.waiting.iter().position(|waiting| waiting.id == alarm.id);
        let removed = place.and_then(|place| contents.waiting.remove(place));
        contents.waiting.extend(removed.filter(|_| !is_delivered));
        self.write(&contents)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::monitor::AlarmKind;
    use tamga_platform::disk::MemDisk;

    #[test]
    fn full_queue_drops_the_oldest_alarm_that_accuses_nobody() {
        let kind = |number| if number == 0 { AlarmKind::SplitView } else { AlarmKind::Unreachable };
        let alarm = |number: usize| Alarm::new(kind(number), &number.to_string(), &[], String::new(), 0);
        let alarms: Vec<Alarm> = (0..=WAITING_MAX).map(alarm).collect();
        let queue = AlarmQueue::open(Arc::new(MemDisk::default()), Path::new("/watch"), "webhook").unwrap();
        queue.extend(alarms.iter()).unwrap();
        assert_eq!(queue.waiting(), [&alarms[..1], &alarms[2..]].concat());
    }
}
