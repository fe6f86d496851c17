//! Exclusive access to an inbox's ledger. Decisions rest on the audited state, never on one node's word.

use super::{FilingError, file_error, ledger_file, ledger_folder};
use crate::Inbox;
use serde::{Deserialize, Serialize};
use std::io::ErrorKind;
use std::net::{SocketAddr, ToSocketAddrs as _, UdpSocket};
use std::path::PathBuf;
use std::sync::Arc;
use std::time::Duration;
use tamga_author::author::{Draft, RecordBuilder, check_writable};
use tamga_device::{Filer, FilerAccess, FilerNodes, NodeEndpoint, SubmitOutcome, Transport};
use tamga_keys::{Key, KeyFile, Passphrases, Purpose};
use tamga_ledger::ids::{ElectionId, KeyId};
use tamga_ledger::parallel::commit_to_sample;
use tamga_ledger::sign::Signer;
use tamga_ledger::state::State;
use tamga_ledger::submission::Submission;
use tamga_platform::disk::LockGuard;
use tamga_verify::source::{HttpSource, Source, find_proxy};
use tamga_verify::verify::VerifyError;

pub(super) const CONNECTION_FILE: &str = "connection.json";
/// The pause between two attempts to take the lock.
const RETRY_PAUSE: Duration = Duration::from_millis(250);

/// The ledger that an inbox files on, and how.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub struct Connection {
    /// The election's id.
    pub election: ElectionId,
    /// The URLs to read from, in order of preference.
    pub addresses: Vec<String>,
    /// The nodes to submit to, each with its id and `HOST:PORT`.
    pub nodes: Vec<(u32, String)>,
    /// The time between two batches of a served inbox.
    pub batch_seconds: u64,
    /// Whether the organisation declares that no photograph shows the counts of remote ballots.
    pub has_own_sheets: bool,
}

impl Connection {
    pub(super) fn read(inbox: &Inbox) -> Result<Self, FilingError> {
        ledger_file(inbox, CONNECTION_FILE).read_json()?.ok_or(FilingError::NotConnected)
    }

    /// Returns whether every majority of the nodes includes another machine. An address that can be bound is this
    /// machine's, and one that cannot be resolved is assumed to be.
    pub(super) fn stores_elsewhere(&self) -> bool {
        let is_elsewhere = |address: &str| {
            // A local lookup would reveal the name that a proxy is meant to hide.
            let is_name = address.parse::<SocketAddr>().is_err();
            (is_name && find_proxy(&format!("https://{address}")) != Ok(None))
                || address.to_socket_addrs().is_ok_and(|mut all| all.all(|one| UdpSocket::bind((one.ip(), 0)).is_err()))
        };
        2 * self.nodes.iter().filter(|(_, address)| is_elsewhere(address)).count() >= self.nodes.len().max(1)
    }

    fn folder(&self, inbox: &Inbox) -> PathBuf {
        ledger_folder(inbox).join(self.election.to_string())
    }
}

/// An inbox's ledger at its latest checkpoint. Only one session of an inbox exists at a time, across all processes.
pub struct LedgerSession {
    pub(super) inbox: Inbox,
    pub(super) connection: Connection,
    /// The state of the filer's ledger.
    pub(super) state: Arc<State>,
    pub(super) filer: Filer,
    _lock: LockGuard,
}

impl LedgerSession {
    /// Opens the ledger that the inbox is connected to, after waiting for any other session to end.
    ///
    /// # Errors
    /// Fails if the inbox is not connected, or if the ledger cannot be read or fails its audit.
    pub fn open(inbox: &Inbox) -> Result<Self, FilingError> {
        let lock = wait_for_lock(inbox)?;
        Self::with_connection(inbox, Connection::read(inbox)?, lock)
    }

    pub(super) fn with_connection(inbox: &Inbox, connection: Connection, lock: LockGuard) -> Result<Self, FilingError> {
        let platform = inbox.platform();
        let open_source = |address: &String| Ok(Box::new(HttpSource::new(address)?) as Box<dyn Source>);
        let endpoint = |(node, address): &(u32, String)| NodeEndpoint {
            node: *node,
            address: address.clone(),
            transport: Transport::Tls,
        };
        let access = FilerAccess {
            election: connection.election,
            sources: connection.addresses.iter().map(open_source).collect::<Result<_, VerifyError>>()?,
            nodes: FilerNodes::Endpoints(connection.nodes.iter().map(endpoint).collect()),
            disk: Arc::clone(&platform.disk),
            clock: Arc::clone(&platform.clock),
            entropy: Arc::clone(&platform.entropy),
        };
        let filer = Filer::open(access, &connection.folder(inbox), |_, _| {})?;
        Ok(Self { inbox: inbox.clone(), connection, state: filer.ledger().shared_state(), filer, _lock: lock })
    }

    /// Returns the audited state.
    #[must_use]
    pub fn state(&self) -> &State {
        &self.state
    }

    /// Fails if this release signs no new records under the ledger's rules.
    pub(super) fn check_writable(&self) -> Result<(), FilingError> {
        Ok(self.state.election().map_or(Ok(()), |election| check_writable(election))?)
    }

    pub(super) fn folder(&self) -> PathBuf {
        self.connection.folder(&self.inbox)
    }

    /// Returns whether the count is committed to a sample that the inbox does not have.
    pub(super) fn has_other_sample(&self) -> Result<bool, FilingError> {
        let commitment = self.state.definition().parallel().and_then(|count| count.sample_commitment.0);
        Ok(commitment.is_some() && commitment != self.inbox.sample()?.map(|sample| commit_to_sample(&sample.seed())))
    }

    pub(super) fn now_ms(&self) -> u64 {
        self.inbox.platform().clock.now_ms()
    }

    /// Reads the inbox's key, whether or not the ledger knows it.
    pub(super) fn read_key(&self) -> Result<Key, FilingError> {
        let file = KeyFile::read(&*self.inbox.platform().disk, &self.folder(), Purpose::Record)?;
        Ok(file.unlock(&Passphrases::nowhere())?)
    }

    /// Reads the inbox's key, and checks that it may sign now.
    pub(super) fn usable_key(&self) -> Result<Key, FilingError> {
        let key = self.read_key()?;
        let is_usable = self.state.key(&key.signer().public_key().id()).is_some_and(|entry| entry.revoked.is_none());
        if is_usable { Ok(key) } else { Err(FilingError::KeyUnusable) }
    }

    /// Returns a builder whose records for `author` follow those in the ledger, and the number `last_used`.
    pub(super) fn builder(&self, author: KeyId, last_used: u64) -> RecordBuilder {
        let builder = RecordBuilder::new(self.connection.election, Arc::clone(&self.inbox.platform().entropy));
        builder.resume(author, self.state.next_number(&author).unwrap_or(0).saturating_sub(1).max(last_used));
        builder
    }

    /// Submits records in order, waits for their publication, and updates the state. Returns the reason for each record
    /// that was not accepted. Submitting a record again adds nothing to the ledger.
    pub(super) fn publish(&mut self, records: &[Submission]) -> Result<Vec<Option<String>>, FilingError> {
        self.publish_with_progress(records, &|_, _| ())
    }

    pub(super) fn publish_with_progress(
        &mut self,
        records: &[Submission],
        progress: &dyn Fn(u64, u64),
    ) -> Result<Vec<Option<String>>, FilingError> {
        let outcomes = self.filer.file_signed(records, progress)?;
        self.state = self.filer.ledger().shared_state();
        Ok(outcomes.iter().map(describe_rejection).collect())
    }

    /// Numbers and signs drafts with the organisation's record key, and publishes them in order.
    pub(super) fn sign_and_publish(
        &mut self,
        record_key: &dyn Signer,
        draft: impl FnOnce(&RecordBuilder) -> Result<Vec<Draft>, FilingError>,
    ) -> Result<(), FilingError> {
        let drafts = draft(&self.builder(record_key.public_key().id(), 0))?;
        let stages = drafts.into_iter().map(|draft| vec![draft]).collect();
        let outcomes = self.filer.file_in_stages(stages, record_key, |_, _| {})?;
        self.state = self.filer.ledger().shared_state();
        outcomes.iter().find_map(describe_rejection).map_or(Ok(()), |verdict| Err(FilingError::Rejected { verdict }))
    }
}

fn describe_rejection(outcome: &SubmitOutcome) -> Option<String> {
    match outcome {
        SubmitOutcome::Refused { refusal, .. } => Some(refusal.text.clone()),
        SubmitOutcome::Promised { .. } => {
            outcome.verdict().filter(|verdict| !verdict.is_accepted()).map(ToString::to_string)
        }
    }
}

pub(super) fn wait_for_lock(inbox: &Inbox) -> Result<LockGuard, FilingError> {
    let disk = &inbox.platform().disk;
    let folder = ledger_folder(inbox);
    loop {
        match disk.create_dir_all(&folder).and_then(|()| disk.lock(&folder.join("lock"))) {
            Err(error) if error.kind() == ErrorKind::WouldBlock => std::thread::sleep(RETRY_PAUSE),
            outcome => return outcome.map_err(|error| file_error(&folder, error)),
        }
    }
}

/// Signs a draft that has one signer.
pub(super) fn sign(draft: Draft, signer: &dyn Signer) -> Result<Submission, FilingError> {
    let share = draft.share_with(signer)?;
    Ok(draft.merge(&[share])?)
}
