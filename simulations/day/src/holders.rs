//! A holder's office: its keys, journal and audit cache, in a folder of its own.
//!
//! It knows nothing about the simulated world. Everything that it learns comes from the nodes, and is verified against
//! the election's id. All methods block.

use crate::console::Phase;
use crate::error::RunResult;
use crate::report::HolderFigures;
use std::net::SocketAddr;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::{Duration, Instant};
use tamga_author::author::RecordBuilder;
use tamga_author::holder::{Holder, HolderKeys, read_proofs};
use tamga_device::{DeviceClient, WantedShare};
use tamga_keys::Passphrases;
use tamga_ledger::ids::ElectionId;
use tamga_ledger::kinds::{Holder as HolderCard, Stage};
use tamga_ledger::state::State;
use tamga_ledger::submission::Submission;
use tamga_ledger::tree::LeafIndex;
use tamga_platform::clock::Clock;
use tamga_platform::disk::{Disk as _, OsDisk};
use tamga_platform::entropy::OsEntropy;
use tamga_verify::source::{HttpSource, SourceError};
use tamga_verify::verify::{AuditCache, Follower, VerifiedSource, VerifyError};
use tokio::runtime::Handle;

/// How long a holder waits for a new checkpoint. The other holder may need a while to check its shares.
const CHECKPOINT_WITHIN: Duration = Duration::from_secs(5 * 60);
const POLL_INTERVAL: Duration = Duration::from_millis(100);
/// The number of ciphertexts that a holder keeps in memory at once.
const SHARES_AT_ONCE: usize = 512;

/// The error of a holder that has waited in vain for a checkpoint that covers this leaf.
#[derive(Debug, thiserror::Error)]
#[error("a holder saw no checkpoint over leaf {0} in {seconds} s", seconds = CHECKPOINT_WITHIN.as_secs())]
struct NoCheckpoint(u64);

/// One holder's files and connections.
#[expect(missing_debug_implementations, reason = "`HttpSource` has none")]
pub struct HolderOffice {
    organisation: String,
    folder: PathBuf,
    election: ElectionId,
    source: HttpSource,
    follower: Follower,
    client: DeviceClient,
    clock: Arc<dyn Clock>,
    record_builder: RecordBuilder,
    audited_entries: u64,
    audit_time: Duration,
    /// The part of `audit_time` that was spent before the Voting seal.
    audit_time_before_seal: Duration,
    release_time: Option<Duration>,
}

impl HolderOffice {
    /// Creates the office of a holder whose files are in `folder`, and who reads the ledger from the node at `address`.
    ///
    /// # Errors
    /// Fails if the address is not valid in a URL.
    pub fn new(
        organisation: &str,
        folder: &Path,
        election: ElectionId,
        address: SocketAddr,
        client: DeviceClient,
        clock: Arc<dyn Clock>,
    ) -> RunResult<Self> {
        let cache = AuditCache::new(Arc::new(OsDisk), &folder.join("audit-cache")).without_bodies();
        Ok(Self {
            organisation: organisation.to_owned(),
            folder: folder.to_owned(),
            election,
            source: HttpSource::new(&format!("http://{address}"))?,
            follower: Follower::with_full_audit(election, Some(cache)),
            client,
            clock,
            record_builder: RecordBuilder::new(election, Arc::new(OsEntropy)),
            audited_entries: 0,
            audit_time: Duration::ZERO,
            audit_time_before_seal: Duration::ZERO,
            release_time: None,
        })
    }

    /// Generates the holder's keys.
    pub(crate) fn create_keys(&self) -> RunResult {
        OsDisk.create_dir_all(&self.folder)?;
        HolderKeys::create(&OsDisk, &self.folder, None, &OsEntropy)?;
        Ok(())
    }

    pub(crate) fn organisation(&self) -> &str {
        &self.organisation
    }

    pub(crate) fn figures(&self) -> HolderFigures {
        let after_seal = self.audit_time.saturating_sub(self.audit_time_before_seal);
        HolderFigures {
            organisation: self.organisation.clone(),
            audit_seconds: self.audit_time.as_secs_f64(),
            release_seconds: self.release_time.map(|time| time.as_secs_f64()),
            seal_to_release_seconds: self.release_time.map(|time| (after_seal + time).as_secs_f64()),
        }
    }

    fn read_keys(&self) -> RunResult<HolderKeys> {
        Ok(HolderKeys::read(&OsDisk, &self.folder, &Passphrases::nowhere())?)
    }

    fn open(&self, state: &State) -> RunResult<Holder> {
        Ok(Holder::open(self.read_keys()?, state, Arc::new(OsDisk), &self.folder)?)
    }

    /// Returns the holder's entry for the Holders record.
    pub(crate) fn card(&self) -> RunResult<HolderCard> {
        Ok(self.read_keys()?.card(&self.election, &self.organisation)?)
    }

    pub(crate) fn key_test(&self, state: &State) -> RunResult<Submission> {
        Ok(self.open(state)?.key_test(&self.record_builder, state)?)
    }

    /// Audits the ledger up to a published checkpoint that covers `leaf`, and keeps auditing until `is_ready` returns
    /// true for the state.
    pub(crate) fn audit_until(
        &mut self,
        mut leaf: u64,
        phase: Option<&Phase<'_>>,
        is_ready: impl Fn(&State) -> bool,
    ) -> RunResult<Arc<State>> {
        let mut shown = 0;
        let limit = leaf + 1;
        let mut show_progress = |entries: u64| {
            let entries = entries.clamp(shown, limit);
            if let Some(phase) = phase {
                phase.advance(entries - shown);
            }
            shown = entries;
        };
        loop {
            let opened = wait_for_checkpoint(&self.source, &self.election, leaf)?;
            let began = Instant::now();
            let audited = self.follower.catch_up_to(&opened, |entries, _| show_progress(entries))?;
            self.audit_time += began.elapsed();
            if audited.state().seal(Stage::Voting).is_none() {
                self.audit_time_before_seal = self.audit_time;
            }
            if let Some(finding) = audited.warnings().first() {
                return Err(format!("a holder's audit has a finding: {}", finding.text).into());
            }
            self.audited_entries = opened.size().get();
            show_progress(self.audited_entries);
            if is_ready(audited.state()) {
                return Ok(audited.shared_state());
            }
            leaf = self.audited_entries;
        }
    }

    /// Performs this holder's role in releasing hidden cells: checks its shares, proposes and approves releases, and
    /// publishes its sums. Returns once every eligible total has been opened.
    ///
    /// The holder first audits the ledger at least up to `leaf`. Call this on one of the runtime's blocking threads.
    ///
    /// # Errors
    /// Fails if the audit has a finding, a total stays closed, or the other holder does not take part.
    pub fn release(&mut self, leaf: u64, submit: impl Fn(&Submission) -> RunResult<LeafIndex>) -> RunResult {
        let began = Instant::now();
        let audit_time_before = self.audit_time;
        let mut state = self.audit_until(leaf, None, |_| true)?;
        let mut holder = self.open(&state)?;
        loop {
            self.receive_shares(&mut holder, &state)?;
            // An honest day gives the operator nothing to confirm.
            let round = holder.next_round(&self.record_builder, &state, self.clock.now_ms(), &mut |_| false)?;
            if round.is_finished() && round.is_complete() {
                break;
            }
            if round.is_finished() {
                return Err(format!("some totals stay closed: {:?}, {:?}", round.outstanding, round.totals).into());
            }
            // With nothing to submit, the holder waits for the other one's next record.
            let mut next = self.audited_entries;
            for record in &round.records {
                next = submit(record)?.get();
            }
            // The follower would have to copy a state that is still in use.
            drop(state);
            state = self.audit_until(next, None, |_| true).map_err(|error| {
                match error.is::<NoCheckpoint>() && round.records.is_empty() {
                    true => {
                        format!("the other holder has submitted nothing for {} s", CHECKPOINT_WITHIN.as_secs()).into()
                    }
                    false => error,
                }
            })?;
        }
        self.audit_time = audit_time_before;
        self.release_time = Some(began.elapsed());
        Ok(())
    }

    fn receive_shares(&self, holder: &mut Holder, state: &State) -> RunResult {
        for wanted in holder.wanted(state).chunks(SHARES_AT_ONCE) {
            let requests: Vec<_> = wanted.iter().map(|proof| WantedShare::new(proof.record, proof.digest)).collect();
            let fetch = self.client.fetch_shares(&requests, holder.keys().signer(), self.clock.now_ms(), |_| {});
            let fetched = Handle::current().block_on(fetch);
            if !fetched.missing.is_empty() {
                return Err(format!(
                    "no node has {} of a holder's shares: {:?}",
                    fetched.missing.len(),
                    fetched.failures
                )
                .into());
            }
            let mut failure = None;
            read_proofs(&VerifiedSource::open(&self.source, &self.election)?, wanted, |proof, record| {
                if let Some(ciphertext) = fetched.ciphertexts.get(&proof.record)
                    && let Err(error) = holder.receive(state, &record, ciphertext)
                {
                    failure = Some(error);
                }
            })?;
            failure.map_or(Ok(()), Err)?;
        }
        Ok(())
    }
}

fn wait_for_checkpoint<'s>(source: &'s HttpSource, election: &ElectionId, leaf: u64) -> RunResult<VerifiedSource<'s>> {
    let began = Instant::now();
    loop {
        let is_overdue = began.elapsed() > CHECKPOINT_WITHIN;
        match VerifiedSource::open(source, election) {
            Ok(opened) if opened.size().get() > leaf => return Ok(opened),
            Ok(_) => {}
            // A node answers 503 until its first checkpoint is published, and while it is busy.
            Err(VerifyError::Source(SourceError::Unreadable { .. })) if !is_overdue => {}
            Err(error) => return Err(error.into()),
        }
        if is_overdue {
            return Err(NoCheckpoint(leaf).into());
        }
        std::thread::sleep(POLL_INTERVAL);
    }
}
