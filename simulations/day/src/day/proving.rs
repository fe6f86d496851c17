//! Hand protocols, with the proofs of their hidden cells.
//!
//! All stations prove their hidden cells before any of them submits, so that the time to accept the proofs does not
//! include proving them. In between, the records wait in files: the nation's would take about 200 MB of memory.

use super::{Day, STATIONS_AT_ONCE};
use crate::console::Console;
use crate::error::{RunResult, io_error};
use crate::nodes::is_timeout;
use crate::report::ProofFigures;
use crate::world::Desk;
use std::io;
use std::path::{Path, PathBuf};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::{Duration, Instant};
use tamga_author::counting::ShareRecipients;
use tamga_ledger::entry::{Entry, Payload};
use tamga_ledger::submission::Submission;
use tamga_ledger::verdict::Verdict;

/// How long a station keeps resubmitting a record. Busy nodes defer proofs when many stations finish together.
const ACCEPTED_WITHIN: Duration = Duration::from_secs(30 * 60);
const STORAGE_FAILED: &str = "cannot store proven protocols";

/// Stores every station's hand protocol and cell proofs until they are submitted, and measures the cost of proving.
struct ProofStore {
    folder: PathBuf,
    recipients: ShareRecipients,
    figures: Mutex<ProofFigures>,
}

impl ProofStore {
    fn figures(&self) -> MutexGuard<'_, ProofFigures> {
        self.figures.lock().unwrap_or_else(PoisonError::into_inner)
    }

    fn path(&self, desk: &Desk, index: usize) -> PathBuf {
        self.folder.join(format!("{}-{}-{index}.cbor", desk.unit.station, desk.unit.unit))
    }

    fn save(&self, desk: &Desk, records: &[Submission]) -> io::Result<()> {
        let mut numbered = records.iter().enumerate();
        numbered.try_for_each(|(index, record)| std::fs::write(self.path(desk, index), record.to_bytes()))
    }

    /// Returns one of a station's stored records, or `None` after the last. Index 0 is the hand protocol, and the cell
    /// proofs follow.
    fn load(&self, desk: &Desk, index: usize) -> io::Result<Option<Submission>> {
        match std::fs::read(self.path(desk, index)) {
            Ok(bytes) => Submission::from_bytes(&bytes).map(Some).map_err(io::Error::other),
            Err(error) if error.kind() == io::ErrorKind::NotFound => Ok(None),
            Err(error) => Err(error),
        }
    }
}

impl Day {
    /// Builds every station's hand protocol and cell proofs, and then submits them. They are stored in `folder` until
    /// submission. This function creates and removes that folder.
    pub(super) async fn prove_and_submit(
        &self,
        recipients: ShareRecipients,
        folder: &Path,
        console: &Console,
    ) -> RunResult<ProofFigures> {
        std::fs::create_dir_all(folder).map_err(io_error(STORAGE_FAILED))?;
        let store = Arc::new(ProofStore { folder: folder.to_owned(), recipients, figures: Mutex::default() });
        let cores = std::thread::available_parallelism().map_or(1, usize::from);
        let prove = |day: Self, place| {
            let store = Arc::clone(&store);
            async move { tokio::task::spawn_blocking(move || day.prove(place, &store)).await? }
        };
        self.run_stations(console, "proving hidden counts", cores, prove).await?;

        let all_proven = Instant::now();
        let submit = |day: Self, place| {
            let store = Arc::clone(&store);
            async move { day.submit_proven(place, &store, all_proven).await }
        };
        self.run_stations(console, "hand protocols and proofs", STATIONS_AT_ONCE, submit).await?;

        std::fs::remove_dir_all(folder).map_err(io_error(STORAGE_FAILED))?;
        Ok(store.figures().clone())
    }

    fn prove(&self, place: usize, store: &ProofStore) -> RunResult {
        let desk = self.desk_at(place)?;
        let began = Instant::now();
        let records = self.world.prove_hand_count(desk, &store.recipients)?;
        let seconds = began.elapsed().as_secs_f64();
        store.save(desk, &records).map_err(io_error(STORAGE_FAILED))?;

        let mut figures = store.figures();
        if records.len() > 1 {
            figures.stations += 1;
            figures.prove_seconds_max = figures.prove_seconds_max.max(seconds);
            figures.prove_seconds_mean += (seconds - figures.prove_seconds_mean) / figures.stations as f64;
        }
        for Submission { signed, confidential } in records.into_iter().skip(1) {
            let verdict = Verdict::Accepted(Vec::new());
            let entry = Entry { time_ms: self.world.now_ms(), verdict, payload: Payload::Full(signed) };
            figures.records += 1;
            figures.public_bytes += entry.to_bytes().len() as u64;
            figures.share_bytes += confidential.len() as u64;
        }
        Ok(())
    }

    async fn submit_proven(&self, place: usize, store: &ProofStore, all_proven: Instant) -> RunResult {
        let desk = self.desk_at(place)?;
        let mut index = 0;
        while let Some(record) = store.load(desk, index).map_err(io_error(STORAGE_FAILED))? {
            let what = if index == 0 { "a hand protocol" } else { "a proof of hidden cells" };
            while let Err(error) = self.send_from(desk, what, &record).await {
                if !is_timeout(&error) || all_proven.elapsed() > ACCEPTED_WITHIN {
                    return Err(error);
                }
            }
            index += 1;
        }
        self.measures.hand_protocols.count();
        store.figures().accept_seconds = all_proven.elapsed().as_secs_f64();
        // The device's simulated disk is in memory, and keeps the proofs until it has their receipts.
        self.nodes.devices.deliver(self.nodes.device_of(desk.unit)).await?;
        Ok(())
    }
}
