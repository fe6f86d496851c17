//! The commission's console: a live board of the stations, forms for the commission's records, and a queue in which
//! those records wait for their signers (docs/guides/commission.md).
//!
//! ```text
//! nodes ─► follower ─► audited state ─► pages ─► proposal ─► queue ─► courier ─► nodes
//!                 enrolment service ─────┘                     ▲         └─────► other signers' consoles
//!                                              their signatures, by letter or file
//! ```
//!
//! | module | purpose |
//! |---|---|
//! | `follower` | audits each new checkpoint, and keeps the latest audited state for the pages |
//! | `board` | finds each station's problems, and ranks the stations |
//! | `scans` | finds the protocols that have no scan |
//! | `progress` | adds up turnout and progress by district |
//! | `servers` | watches whether the nodes and the services answer |
//! | `predecessors` | finds the stations that have opened a replaced ledger's ballot |
//! | `steps` | the steps from founding to archive, and what blocks each |
//! | `names` | names of places, candidates and signers |
//! | `proposal` | numbers new drafts, and predicts their verdicts |
//! | `queue` | the durable queue of records that wait for signatures |
//! | `courier` | submits fully signed records, and exchanges the others with their signers |
//! | `relay`, `packet` | the same exchange through the nodes, and the bytes that travel |
//! | `signing`, `cosigners` | this computer's keys, and the keys that other organisations are asked to sign with |
//! | `evidence` | key forms, the appointments and the sample that a second signer checks |
//! | `documents`, `history` | the documents of acts and cases, and the steps of each case |
//! | `admin` | warnings, readiness and metrics |
//! | `pages` | the browser interface |
//!
//! Invariants: a key is unlocked only during one request or import. Phone numbers and heartbeats come from the
//! enrolment service and never enter a record. A record that the audited state would reject is not submitted.

mod admin;
mod board;
mod cosigners;
mod courier;
mod documents;
mod evidence;
mod follower;
mod history;
mod names;
mod packet;
mod pages;
mod predecessors;
mod progress;
mod proposal;
mod queue;
mod relay;
mod scans;
mod servers;
mod signing;
#[cfg(test)]
mod signing_tests;
mod steps;
#[cfg(test)]
mod tests;

pub use pages::render_board;
pub use predecessors::FindLedger;

pub(crate) use names::describe_board_key;

use crate::health::WatchedFolder;
use crate::service::ServiceClient;
use courier::Deliveries;
use follower::LedgerView;
use parking_lot::Mutex;
use queue::Queue;
use std::convert::Infallible;
use std::io;
use std::path::PathBuf;
use std::sync::Arc;
use tamga_device::DeviceClient;
use tamga_keys::KeyFile;
use tamga_ledger::ids::ElectionId;
use tamga_ledger::trust::Trust;
use tamga_message::Message;
use tamga_platform::blocking::BlockingExecutor;
use tamga_platform::clock::Clock;
use tamga_platform::disk::{Disk, LockGuard};
use tamga_platform::entropy::Entropy;
use tamga_verify::source::Source;
use tokio::sync::Notify;

/// Creates a client for the election's current nodes. The callback runs inside the Tokio runtime.
pub type ConnectToNodes = Box<dyn Fn(&Trust) -> Result<DeviceClient, Message> + Send + Sync>;

/// The settings and dependencies of a [`Console`].
pub struct ConsolePlan {
    /// The election's genesis digest.
    pub election: ElectionId,
    /// The nodes from which the ledger is read.
    pub source: Box<dyn Source>,
    /// Connects to the nodes to which records are submitted.
    pub connect: ConnectToNodes,
    /// The enrolment service. Without it, the status board has no phone numbers or heartbeats, and key forms and
    /// protocols must be exchanged as files.
    pub service: Option<ServiceClient>,
    /// The keys that can sign on this machine. The owner of the first key is treated as the owner of the console.
    pub keys: Vec<KeyFile>,
    /// The folder for the queue and for the documents of acts and cases. It is created if it is missing.
    pub folder: PathBuf,
    /// The key that authenticates the saved audit in that folder. Without one, every start reads the whole ledger.
    pub cache_key: Option<[u8; 32]>,
    /// The disk that holds the console's folder.
    pub disk: Arc<dyn Disk>,
    /// The clock against which opening hours and deadlines are compared.
    pub clock: Arc<dyn Clock>,
    /// The source of the records' nonces.
    pub entropy: Arc<dyn Entropy>,
    /// Runs audits, disk I/O and key derivation.
    pub blocking: Arc<dyn BlockingExecutor>,
}

/// The console of a central or territorial commission, or of another organisation that signs a commission's records.
pub struct Console {
    plan: ConsolePlan,
    view: Mutex<Arc<LedgerView>>,
    queue: Mutex<Queue>,
    deliveries: Mutex<Deliveries>,
    /// The leaves of the records whose documents the nodes lack.
    absent_documents: Mutex<std::collections::BTreeSet<u64>>,
    /// Held while a case's decisions are fetched, so that reloading a page starts no second download.
    fetching_decisions: Arc<tokio::sync::Mutex<()>>,
    /// Notified whenever a queued record gains a signature, to wake the delivery task.
    signed: Notify,
    /// Held while drafts are numbered and queued, so that two forms cannot take the same sequence number.
    numbering: Mutex<()>,
    import: Mutex<pages::ImportState>,
    signer: signing::SignerState,
    servers: servers::Servers,
    predecessors: predecessors::Predecessors,
    folder: Arc<WatchedFolder>,
    _folder_lock: LockGuard,
}

impl Console {
    /// Opens the console's folder. This works offline, because the ledger is not read until [`run`](Self::run) is
    /// called. It also works on a full disk, and sets aside any damaged item of the queue.
    ///
    /// # Errors
    /// Fails if the folder cannot be read, is in use by another console, or holds another election's queue.
    pub fn open(mut plan: ConsolePlan) -> io::Result<Arc<Self>> {
        let folder = WatchedFolder::new(plan.folder.clone(), Arc::clone(&plan.disk), Arc::clone(&plan.clock))?;
        // The pages store documents through the plan's disk, and those writes must be watched too.
        plan.disk = Arc::<WatchedFolder>::clone(&folder);
        let folder_lock = plan.disk.lock(&plan.folder.join("lock"))?;
        let queue = Queue::open(&folder, plan.election)?;
        Ok(Arc::new(Self {
            signer: signing::SignerState::new(&plan, &folder),
            plan,
            view: Mutex::default(),
            queue: Mutex::new(queue),
            deliveries: Mutex::default(),
            absent_documents: Mutex::default(),
            fetching_decisions: Arc::default(),
            signed: Notify::new(),
            numbering: Mutex::default(),
            import: Mutex::default(),
            servers: servers::Servers::default(),
            predecessors: predecessors::Predecessors::default(),
            folder,
            _folder_lock: folder_lock,
        }))
    }

    /// Returns the console's pages. They check no credentials, so mount them on a
    /// [`LocalServer`](tamga_web::LocalServer).
    pub fn pages(self: &Arc<Self>) -> axum::Router {
        pages::router(Arc::clone(self))
    }

    /// Reads new ledger entries and submits the queued records. Runs until the future is dropped.
    pub async fn run(self: &Arc<Self>) -> Infallible {
        tokio::select! {
            never = follower::keep_following(self) => never,
            never = servers::keep_watching(self) => never,
            never = predecessors::keep_watching(self) => never,
            never = courier::keep_submitting(self) => never,
            never = scans::keep_checking(self) => never,
            never = courier::keep_exchanging(self) => never,
            never = relay::keep_relaying(self) => never,
            never = documents::keep_uploading(self) => never,
        }
    }

    fn view(&self) -> Arc<LedgerView> {
        Arc::clone(&self.view.lock())
    }
}
