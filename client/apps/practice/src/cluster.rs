//! One round's nodes, and access to their ledger. All methods block.

use crate::elections::ElectionKind;
use crate::keys::Keys;
use crate::programs::{Shell, run_task};
use crate::progress::FoundedRound;
use crate::{StepResult, block_on, relay, retry};
use ed25519_dalek::SigningKey;
use parking_lot::Mutex;
use std::collections::BTreeMap;
use std::net::{Ipv4Addr, SocketAddr};
use std::path::PathBuf;
use std::sync::Arc;
use std::time::{Duration, Instant};
use tamga_author::author::RecordBuilder;
use tamga_device::{DeviceClient, DeviceError, DeviceOptions, NodeEndpoint, SubmitOutcome, TcpDial, Transport};
use tamga_ledger::kinds::Body;
use tamga_ledger::record::Scope;
use tamga_ledger::sign::public_key;
use tamga_ledger::state::State;
use tamga_ledger::submission::Submission;
use tamga_ledger::trust::Trust;
use tamga_ledger::verdict::Verdict;
use tamga_platform::entropy::OsEntropy;
use tamga_platform::port::ReservedPort;
use tamga_verify::source::{HttpSource, Source};
use tamga_verify::verify::{FollowError, Follower, VerifiedSource};
use tamga_workflows::support::error::CliResult;
use tamga_workflows::tasks::Tasks;
use tokio::sync::watch;
use tokio::task::JoinSet;

/// The node that serves the public site.
pub(crate) const SITE_NODE: u32 = 1;
/// The node that a person can stop.
pub(crate) const SPARE_NODE: u32 = 4;
/// How long a node that has died stays down, so that a person can watch the others carry on.
const RESTART_AFTER: Duration = Duration::from_secs(30);

pub(crate) fn loopback(port: u16) -> SocketAddr {
    (Ipv4Addr::LOCALHOST, port).into()
}

impl FoundedRound {
    /// Returns the nodes' public addresses, in the order of their ids.
    pub(crate) fn addresses(&self) -> [SocketAddr; 4] {
        self.ports.map(|[_, public, _]| loopback(public))
    }

    /// Returns the address of the public site.
    pub(crate) fn url(&self) -> String {
        format!("http://{}", self.addresses()[0])
    }
}

pub(crate) fn node_name(node: u32) -> String {
    format!("node-{node}")
}

pub(crate) fn start_node(shell: &Shell, node: u32) -> StepResult {
    shell.start(&node_name(node), &format!("tamga-node run --config node-{node}/node.toml"))
}

fn process_id_file(shell: &Shell, node: u32) -> PathBuf {
    shell.folder.join(node_name(node)).with_extension("pid")
}

/// Starts a node, and writes the id of its process into a file (docs/guides/tour.md).
fn start_killable_node(shell: &Shell, node: u32) -> StepResult {
    start_node(shell, node)?;
    let id = shell.programs.process_id(&shell.path_of(&node_name(node))).ok_or("the election has stopped")?;
    Ok(std::fs::write(process_id_file(shell, node), format!("{id}\n"))?)
}

/// Returns the nodes that are not running. Deletes their process ids, which other programs may get.
pub(crate) fn forget_ended_nodes(shell: &Shell) -> Vec<u32> {
    let ended: Vec<u32> = (1..=SPARE_NODE).filter(|node| shell.check_running(&node_name(*node)).is_err()).collect();
    for node in &ended {
        let _ = std::fs::remove_file(process_id_file(shell, *node));
    }
    ended
}

/// Creates a client for the nodes at `addresses`, which are in the order of their ids.
pub(crate) fn connect(
    trust: &Trust,
    addresses: &[SocketAddr],
    options: DeviceOptions,
) -> Result<DeviceClient, DeviceError> {
    let endpoint = |(address, node): (&SocketAddr, u32)| NodeEndpoint {
        node,
        address: address.to_string(),
        transport: Transport::Tls,
    };
    let endpoints: Vec<NodeEndpoint> = addresses.iter().zip(1..).map(endpoint).collect();
    DeviceClient::new(Arc::new(trust.clone()), &endpoints, options, Arc::new(TcpDial), Arc::new(OsEntropy))
}

/// A round's running nodes.
pub(crate) struct Cluster {
    pub(crate) kind: ElectionKind,
    pub(crate) shell: Shell,
    pub(crate) keys: Keys,
    pub(crate) founded: FoundedRound,
    pub(crate) trust: Trust,
    /// The ledger's address for programs. It leads to whichever node is running.
    pub(crate) url: String,
    source: HttpSource,
    client: DeviceClient,
    audited: Mutex<Arc<State>>,
    follower: Mutex<Follower>,
    /// Keeps other programs from taking the nodes' ports while a node is stopped.
    _ports: Vec<ReservedPort>,
    /// When to start each node that is not running.
    restarts: Mutex<BTreeMap<u32, Instant>>,
    _relay: Mutex<JoinSet<()>>,
}

impl Cluster {
    /// Starts the nodes, and waits until they serve a checkpoint.
    pub(crate) fn start(kind: ElectionKind, shell: Shell, keys: Keys, founded: FoundedRound) -> StepResult<Self> {
        // A port that is in use makes its node fail, with a better message.
        let ports = founded.ports.as_flattened().iter().filter_map(|port| ReservedPort::at(loopback(*port)).ok());
        let ports = ports.collect();
        (1..=SPARE_NODE).try_for_each(|node| start_killable_node(&shell, node))?;
        let site = HttpSource::new(&founded.url())?;
        let trust = retry(|| {
            (1..=SPARE_NODE).try_for_each(|node| shell.check_running(&node_name(node)))?;
            Ok(VerifiedSource::open(&site, &founded.election)?.trust)
        })?;
        let (address, serve) = block_on(relay::bind(founded.addresses().into(), watch::channel(false).1))?;
        let url = format!("http://{address}");
        let client = connect(&trust, &founded.addresses(), DeviceOptions::default())?;
        Ok(Self {
            kind,
            shell,
            keys,
            founded,
            follower: Mutex::new(Follower::new(*trust.election_id())),
            trust,
            source: HttpSource::new(&url)?,
            url,
            client,
            audited: Mutex::default(),
            _ports: ports,
            restarts: Mutex::default(),
            _relay: Mutex::new(JoinSet::from_iter([serve])),
        })
    }

    /// Runs a workflow on this round's ledger.
    pub(crate) fn run(&self, task: impl FnOnce(&Tasks<'_>) -> CliResult) -> StepResult {
        run_task(Some((self.url.clone(), self.founded.election)), task)
    }

    /// Returns a path in the round's folder.
    pub(crate) fn path(&self, name: &str) -> PathBuf {
        self.shell.folder.join(name)
    }

    /// Stops or starts the spare node. Starts any other node that has ended after [`RESTART_AFTER`], or at once if the
    /// rest cannot publish without it.
    pub(crate) fn supervise(&self, is_spare_stopped: bool) -> StepResult {
        let mut restarts = self.restarts.lock();
        if is_spare_stopped {
            self.shell.stop(&node_name(SPARE_NODE));
            restarts.insert(SPARE_NODE, Instant::now());
        }
        let ended = forget_ended_nodes(&self.shell);
        for &node in ended.iter().filter(|node| **node != SPARE_NODE || !is_spare_stopped) {
            let due = *restarts.entry(node).or_insert_with(|| Instant::now() + RESTART_AFTER);
            if due <= Instant::now() || ended.len() > 1 {
                restarts.remove(&node);
                start_killable_node(&self.shell, node)?;
            }
        }
        Ok(())
    }

    /// Returns the state at the last audit, without waiting.
    pub(crate) fn last_state(&self) -> Arc<State> {
        Arc::clone(&self.audited.lock())
    }

    /// Audits the entries that are new since the last call, and returns the state at the latest checkpoint.
    pub(crate) fn state(&self) -> StepResult<Arc<State>> {
        let mut follower = self.follower.lock();
        match follower.catch_up([&self.source as &dyn Source], |_, _| {}) {
            Ok(ledger) => *self.audited.lock() = ledger.shared_state(),
            // The relay has fallen back to a node that is catching up.
            Err(error) if error.is_lagging() => {}
            Err(FollowError::Verify(error)) => return Err(error.into()),
            Err(FollowError::Unsound(failed)) => return Err(failed.describe().into()),
        }
        Ok(self.last_state())
    }

    /// Waits until the published ledger has `what`, and returns its state.
    pub(crate) fn wait_for(&self, what: &str, is_there: impl Fn(&State) -> bool) -> StepResult<Arc<State>> {
        retry(|| {
            if let [node, _, ..] = forget_ended_nodes(&self.shell)[..] {
                self.shell.check_running(&node_name(node))?;
            }
            let state = self.state()?;
            if is_there(&state) { Ok(state) } else { Err(format!("still waiting for {what}").into()) }
        })
    }

    /// Returns a builder whose records continue the sequence numbers of every key in the ledger.
    pub(crate) fn builder(&self) -> StepResult<RecordBuilder> {
        let state = self.state()?;
        let builder = RecordBuilder::new(self.founded.election, Arc::new(OsEntropy));
        for (id, _) in state.keys() {
            builder.resume(*id, state.next_number(id).unwrap_or(0).saturating_sub(1));
        }
        Ok(builder)
    }

    /// Returns the record keys of these organisations.
    pub(crate) fn organisation_keys(&self, names: &[&str]) -> StepResult<Vec<SigningKey>> {
        names.iter().map(|name| self.keys.load_encrypted(name)).collect()
    }

    /// Signs a record for these organisations, of which the first is its author, and waits for its publication.
    pub(crate) fn record(&self, scope: Scope, organisations: &[&str], body: &impl Body) -> StepResult {
        let keys = self.organisation_keys(organisations)?;
        let signers: Vec<_> = keys.iter().map(public_key).collect();
        self.publish(&[self.builder()?.draft(scope, &signers, body)?.sign(&keys.iter().collect::<Vec<_>>())?])
    }

    /// Submits records in order, and waits for their publication. Fails if one is rejected.
    pub(crate) fn publish(&self, records: &[Submission]) -> StepResult {
        for record in records {
            match block_on(self.client.submit_for_verdict(record))?.outcome {
                SubmitOutcome::Refused { refusal, .. } => return Err(refusal.text.into()),
                SubmitOutcome::Promised { promise, .. } => {
                    if let Some(verdict @ Verdict::Refused(_)) = promise.judged.map(|judged| judged.verdict) {
                        return Err(verdict.to_string().into());
                    }
                }
            }
        }
        let has_all = |state: &State| records.iter().all(|record| state.leaf_of(&record.signed.id()).is_some());
        self.wait_for("a record's publication", has_all).map(drop)
    }
}
