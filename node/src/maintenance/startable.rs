//! Finds out whether a node would start, and whether a running one is healthy. `doctor` and `repair` rely on it.
//!
//! There is no list of checks that could fall behind `run`. The diagnosis *is* a start, with three differences:
//! - every write stays in memory (`DryRunDisk`);
//! - consensus cannot reach the other nodes, and no background task or listener starts;
//! - the other nodes are asked only what they remember of this one, which exposes a wiped or restored folder.
//!
//! Nothing else can construct [`Startable`] or [`Healthy`]. Like `run`, the diagnosis does not read every byte, and
//! learns nothing from a node that is down.

use std::net::SocketAddr;
use std::path::Path;
use std::sync::Arc;
use std::time::Duration;

use rustix::fs::{Access, access};
use serde::Deserialize as _;
use serde_json::Value;
use tamga_keys::{KeyFile, KeyFileError, Purpose};
use tamga_ledger::ids::{PublicKey, Signature};
use tamga_ledger::sign::{Signer, SignerError};
use tamga_platform::disk::Disk;
use tokio::net::TcpSocket;

use super::dry_run_disk::DryRunDisk;
use crate::config::{Config, Public};
pub use crate::core::start::is_in_use;
use crate::core::start::start_dry;
use crate::core::{CoreError, Index, NodeSigner, NodeSigners, OtherKeys};
use crate::keys::{KeyError, LoadedIdentity, Passphrases, check_modes};
pub use crate::publish::{Progress, PublicationStatus};
use crate::run::prepare::NodeInputs;
use crate::run::{NodeDeps, RunError, check_not_failed};
use crate::server::tls::TlsIdentity;

/// How long another node may take to answer. `run` has a shorter limit, but asks again.
const PEER_TIMEOUT: Duration = Duration::from_secs(10);

/// Proof that a stopped node has passed everything that `run` checks.
#[derive(Debug)]
pub struct Startable(());

/// Proof that the settings would allow a restart.
#[derive(Debug)]
pub struct UsableSettings(());

/// Proof that a running node accepts records, sees them published, cosigns if it has to, and could be restarted.
#[derive(Debug)]
pub struct Healthy(());

impl Healthy {
    /// Returns the proof if a node's answers to `/readyz` and `/status` show all of that.
    #[must_use]
    pub fn prove(_settings: &UsableSettings, is_ready: bool, status: &Value) -> Option<Self> {
        let publication = PublicationStatus::deserialize(&status["publication"]).ok()?;
        let does_its_share = status["cosigner"] == "signing" || !publication.must_cosign;
        (is_ready && publication.progress == Progress::Current && does_its_share).then_some(Self(()))
    }
}

/// The prediction of what `run` would do with a stopped node.
#[derive(Debug)]
pub enum Diagnosis {
    /// The node starts.
    Startable(Startable),
    /// Nothing is wrong so far, but the keys need a passphrase. Without them, the other nodes cannot be asked.
    KeysLocked,
    /// Nothing is wrong so far, but the next start must first finish a catch-up, which is too large to try in memory.
    CatchingUp,
    /// The node would start, but the organisations have removed it.
    Removed,
    /// The data folder is sound, but a certificate, a witness policy or a port cannot be used.
    CannotServe(RunError),
    /// A file is damaged, and `repair` may be able to restore it.
    Damaged(String),
    /// The node has lost something that no other node can supply, so it must be replaced.
    NeedsNewId(String),
    /// The node does not start, for the reason and with the remedy that the error gives.
    Refused(RunError),
}

impl From<RunError> for Diagnosis {
    fn from(error: RunError) -> Self {
        match error {
            RunError::LivedBefore(reason) => Self::NeedsNewId(reason),
            error if error.needs_new_id() => Self::NeedsNewId(error.to_string()),
            RunError::Core(error) if is_for_repair(&error) => Self::Damaged(error.to_string()),
            error => Self::Refused(error),
        }
    }
}

/// Returns whether an error is about the files that `repair` restores: the ledger, the Raft log and the outbox.
fn is_for_repair(error: &CoreError) -> bool {
    match error {
        CoreError::Store(error) => error.damage().is_some(),
        CoreError::Damaged { path, .. } => path.ends_with("ledger") || path.ends_with("outbox"),
        CoreError::Replay { .. } | CoreError::Consensus(_) => true,
        _ => false,
    }
}

/// Starts a stopped node without changing anything, here or on another node. The caller must make sure that no other
/// process uses its folder ([`is_in_use`]).
pub async fn diagnose(config: &Config, deps: &NodeDeps) -> Diagnosis {
    let diagnosis = try_folder(config, &with_dry_run_disk(deps)).await.unwrap_or_else(Diagnosis::from);
    if matches!(diagnosis, Diagnosis::Damaged(_) | Diagnosis::NeedsNewId(_) | Diagnosis::Refused(_)) {
        return diagnosis;
    }
    check_settings(config, deps).and_then(|_| check_ports(config)).map_or_else(Diagnosis::CannotServe, |()| diagnosis)
}

/// Loads what `run` loads before it opens the data folder. The node may be running. Encrypted keys stay
/// locked, so they are only checked in part.
///
/// # Errors
/// Returns the error with which `run` would fail.
pub fn check_settings(config: &Config, deps: &NodeDeps) -> Result<UsableSettings, RunError> {
    let deps = NodeDeps { passphrases: Passphrases::nowhere(), ..with_dry_run_disk(deps) };
    load_inputs(config, &deps).map(|_| UsableSettings(()))
}

/// Loads the inputs of `run`. If a passphrase is needed and none is given, uses the public keys instead. The flag
/// says whether it did.
fn load_inputs(config: &Config, deps: &NodeDeps) -> Result<(NodeInputs, bool), RunError> {
    let disk = deps.disk.as_ref();
    check_modes(&config.keys_dir).map_err(KeyError::from)?;
    match NodeInputs::new(config, deps, || LoadedIdentity::load(disk, &config.keys_dir, &deps.passphrases)) {
        Err(RunError::Keys(KeyError::File(KeyFileError::Passphrase { .. }))) if !deps.passphrases.are_somewhere() => {
            Ok((NodeInputs::new(config, deps, || load_public_keys(disk, &config.keys_dir))?, true))
        }
        unlocked => Ok((unlocked?, false)),
    }
}

fn with_dry_run_disk(deps: &NodeDeps) -> NodeDeps {
    NodeDeps { disk: Arc::new(DryRunDisk::new(Arc::clone(&deps.disk))), ..deps.clone() }
}

async fn try_folder(config: &Config, deps: &NodeDeps) -> Result<Diagnosis, RunError> {
    // Leave these for later: a certificate that only the service may read must not prevent a repair.
    let config = &Config { public: Public::default(), witnesses: None, ..config.clone() };
    let (inputs, is_locked) = load_inputs(config, deps)?;
    check_writable(&config.data_dir)?;
    let mut setup = inputs.setup(config, config.listen.peer);
    // sled writes to the real disk.
    setup.tuning.index = Index::Memory;
    setup.tuning.peer_timeout = PEER_TIMEOUT;
    let Some(core) = start_dry(setup, inputs.core_deps(deps)?).await? else { return Ok(Diagnosis::CatchingUp) };
    if !is_locked {
        inputs.pins.set(core.nodes().borrow().pins().collect());
        core.ask_peers_about_folder().await;
    }
    check_not_failed(&core)?;
    let status = core.status();
    Ok(match status.damaged {
        _ if status.removed => Diagnosis::Removed,
        Some(damage) => Diagnosis::Damaged(damage.to_string()),
        None if is_locked => Diagnosis::KeysLocked,
        None => Diagnosis::Startable(Startable(())),
    })
}

/// Checks that this user may create files in the data folder, or create the folder itself.
fn check_writable(data_dir: &Path) -> Result<(), RunError> {
    let folder = data_dir.ancestors().find(|folder| folder.exists()).unwrap_or_else(|| Path::new("."));
    let refuse = |source| RunError::Disk { action: "write", path: folder.to_owned(), source };
    access(folder, Access::WRITE_OK).map_err(|errno| refuse(errno.into()))
}

/// Binds each address, but does not listen on it: that would take the port from a node that is starting right now.
fn check_ports(config: &Config) -> Result<(), RunError> {
    let bind = |address: SocketAddr| -> std::io::Result<()> {
        let socket = if address.is_ipv4() { TcpSocket::new_v4()? } else { TcpSocket::new_v6()? };
        socket.set_reuseaddr(true)?;
        socket.bind(address)
    };
    config
        .listen
        .by_field()
        .into_iter()
        .try_for_each(|(field, address)| bind(address).map_err(|source| RunError::Listen { field, address, source }))
}

/// The public half of a key that has not been unlocked.
#[derive(Debug)]
struct LockedKey(PublicKey);

impl Signer for LockedKey {
    fn public_key(&self) -> PublicKey {
        self.0
    }

    fn sign_bytes(&self, _message: &[u8]) -> Result<Signature, SignerError> {
        Err(SignerError("the key is locked".to_owned()))
    }
}

/// Reads the public keys that the key files state in the clear. The TLS key is a new one, which no peer accepts.
fn load_public_keys(disk: &dyn Disk, folder: &Path) -> Result<LoadedIdentity, KeyError> {
    let key = |purpose| -> Result<NodeSigner, KeyFileError> {
        Ok(Arc::new(LockedKey(KeyFile::read(disk, folder, purpose)?.public_key())))
    };
    let signers = NodeSigners {
        cosigner: key(Purpose::Cosigner)?,
        log: key(Purpose::Log)?,
        promise: key(Purpose::Promise)?,
        batch: key(Purpose::Batch)?,
        other: OtherKeys::default(),
    };
    let tls = TlsIdentity::generate("locked", &[])
        .map_err(|error| KeyError::Tls { path: folder.join("tls.key"), what: error.to_string() })?;
    Ok(LoadedIdentity { signers, tls, clear: Vec::new() })
}
