//! The simulated time, which the simulation shares with its nodes.
//!
//! The run plays an election day of the recent past, with its true opening hours. The clock ticks at the normal speed,
//! and skips ahead whenever the simulation has nothing left to do in the current hour. A slow machine therefore has
//! hours to spare, and a fast one never waits. The last skip leads to the present, so nodes that keep running agree
//! with every other program about the time.

use crate::cluster::Ground;
use std::io;
use std::path::{Path, PathBuf};
use std::sync::atomic::{AtomicU64, Ordering};
use tamga_node::config::Config;
use tamga_platform::clock::{Clock, SystemClock};
use tamga_platform::practice::{CLOCK_VARIABLE, write_clock_offset};
use tokio::process::{Child, Command};

const DISK_RESERVE_BYTES: u64 = 64 << 20;

/// The real clock, minus a lag that only ever shrinks.
#[derive(Debug)]
pub struct SimulatedClock {
    /// The file from which the nodes read the lag.
    file: PathBuf,
    lag_ms: AtomicU64,
}

impl SimulatedClock {
    /// Starts the clock at `start_ms`, which must be in the past, and writes its file into `folder`.
    ///
    /// # Errors
    /// Fails if the file cannot be written.
    pub fn start(folder: &Path, start_ms: u64) -> io::Result<Self> {
        std::fs::create_dir_all(folder)?;
        let lag_ms = SystemClock.now_ms().saturating_sub(start_ms);
        let clock = Self { file: folder.join("clock-offset-ms"), lag_ms: AtomicU64::new(lag_ms) };
        clock.write(lag_ms)?;
        Ok(clock)
    }

    /// Moves the nodes' clocks and then this one forward to `at_ms`, but not beyond the present.
    ///
    /// Every submitted record must be published first. Otherwise the nodes would miss the deadlines of their promises.
    /// This blocks briefly, until every node has the new time.
    ///
    /// # Errors
    /// Fails if the clock's file cannot be written.
    pub fn skip_to(&self, at_ms: u64) -> io::Result<()> {
        let lag_ms = SystemClock.now_ms().saturating_sub(at_ms).min(self.lag_ms.load(Ordering::Relaxed));
        self.write(lag_ms)?;
        self.lag_ms.store(lag_ms, Ordering::Relaxed);
        Ok(())
    }

    /// Returns the file that a program follows if [`CLOCK_VARIABLE`] names it.
    #[must_use]
    pub fn file(&self) -> &Path {
        &self.file
    }

    fn write(&self, lag_ms: u64) -> io::Result<()> {
        write_clock_offset(&self.file, -i128::from(lag_ms))
    }
}

impl Clock for SimulatedClock {
    fn now_ms(&self) -> u64 {
        SystemClock.now_ms().saturating_sub(self.lag_ms.load(Ordering::Relaxed))
    }
}

impl Ground for SimulatedClock {
    fn prepare(&self, _: u32, _: &Path, config: &mut Config) -> io::Result<()> {
        // Just after a skip, a node still remembers its peers' earlier clocks, and would take its own to be wrong.
        config.tuning.skew_withhold_ms = Some(self.lag_ms.load(Ordering::Relaxed).saturating_add(60_000));
        // With the usual reserves, the nodes would refuse images on a temporary disk with less than 1 GiB free.
        config.tuning.disk_reserve_bytes = Some(DISK_RESERVE_BYTES);
        config.tuning.ledger_reserve_bytes = Some(DISK_RESERVE_BYTES);
        Ok(())
    }

    fn spawn(&self, _: u32, mut command: Command) -> io::Result<Child> {
        command.env(CLOCK_VARIABLE, &self.file).spawn()
    }
}
