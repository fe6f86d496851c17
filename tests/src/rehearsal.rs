//! The cluster under test: one `tamga-node` process per organisation, with data in a temporary folder and ports
//! assigned by the system.
//!
//! No process outlives its test: each is killed by its process id when its handle is dropped.

use crate::http;
use crate::program;
use crate::wait::{self, until};
use crate::world::{Plan, STATIONS, Voter, World};
use std::net::SocketAddr;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use tamga_author::author::standby_cosigner_name;
use tamga_device::{DeviceClient, DeviceOptions, NodeEndpoint, SubmitOutcome, TcpDial, Transport, VerifiedBytes};
use tamga_ledger::history::History;
use tamga_ledger::ids::Digest;
use tamga_ledger::kinds::Governance;
use tamga_ledger::note::{VerifiedCheckpoint, VerifierKey};
use tamga_ledger::policy::Policy;
use tamga_ledger::promise::{Judgement, NodeRefusal};
use tamga_ledger::sign::public_key;
use tamga_ledger::submission::Submission;
use tamga_ledger::trust::Trust;
use tamga_ledger::verdict::Verdict;
use tamga_node::config::{Config, Peer};
use tamga_node::provision::{GeneratedNode, generate_node};
use tamga_platform::entropy::OsEntropy;
use tamga_platform::practice::CLOCK_VARIABLE;
use tamga_simulations::clock::SimulatedClock;
use tamga_simulations::cluster::{Cluster, ClusterError, FoundedElection, Ground, NodeProcess};
use tamga_verify::source::HttpSource;
use tamga_verify::verify::{AuditOutcome, VerifiedSource, audit};
use tempfile::TempDir;
use tokio::process::{Child, Command};

/// The number of log lines per node that a failing test prints.
const LOG_LINES: usize = 30;

/// Runs nodes on loopback with small Raft log files. By default, each node first writes and syncs 192 MiB of zeros.
#[derive(Debug)]
struct SmallRaftLog {
    /// The hash of the nodes' executable, or `None` to let each node compute it.
    executable_sha256: Option<Digest>,
    clock: Option<Arc<SimulatedClock>>,
}

impl SmallRaftLog {
    fn for_world(world: &World, executable_sha256: Option<Digest>) -> Arc<dyn Ground> {
        Arc::new(Self { executable_sha256, clock: world.simulated_clock.clone() })
    }
}

impl Ground for SmallRaftLog {
    fn prepare(&self, node: u32, data: &Path, config: &mut Config) -> std::io::Result<()> {
        config.tuning.raft_segment_bytes = Some(4 << 20);
        config.tuning.executable_sha256 = self.executable_sha256;
        self.clock.as_ref().map_or(Ok(()), |clock| clock.prepare(node, data, config))
    }

    fn spawn(&self, node: u32, mut command: Command) -> std::io::Result<Child> {
        match &self.clock {
            Some(clock) => clock.spawn(node, command),
            None => command.spawn(),
        }
    }
}

/// A rehearsal election on a running cluster.
#[derive(Debug)]
pub struct Rehearsal {
    /// The test election, with all of its participants other than the nodes.
    pub world: Arc<World>,
    /// The nodes.
    pub cluster: Cluster,
    /// The keys and the genesis record from the founding ceremony.
    pub founded: FoundedElection,
    ground: Arc<dyn Ground>,
    folder: TempDir,
}

impl Rehearsal {
    /// Starts a cluster and waits until it is ready. The ledger then holds the genesis record and one record from each
    /// node that identifies its software build.
    pub async fn start(plan: Plan) -> Self {
        let ground = |world: &World| SmallRaftLog::for_world(world, Some(program::tamga_node_sha256()));
        Self::start_with(plan, ground, &program::tamga_node()).await
    }

    /// Like [`start`](Self::start), but runs the nodes in the given environment instead of directly on the loopback
    /// interface.
    pub async fn start_on(plan: Plan, ground: Arc<dyn Ground>) -> Self {
        Self::start_with(plan, |_| ground, &program::tamga_node()).await
    }

    async fn start_with(plan: Plan, ground: impl FnOnce(&World) -> Arc<dyn Ground>, binary: &Path) -> Self {
        let folder = tempfile::tempdir().unwrap();
        let (world, founded) = World::found(plan, folder.path());
        let ground = ground(&world);
        let cluster = Cluster::start_on(Arc::clone(&ground), &founded, folder.path(), binary).await;
        let cluster = cluster.unwrap_or_else(|error| panic!("{error}"));
        let rehearsal = Self { world: Arc::new(world), cluster, founded, ground, folder };
        rehearsal.wait_for_program_statements().await;
        rehearsal
    }

    /// Waits until every node has recorded its software build in the ledger. Nodes do this automatically soon after
    /// they start. Without this wait, a test that counts entries could see an unexpected one.
    async fn wait_for_program_statements(&self) {
        let Plan { nodes, rules, .. } = self.world.plan;
        let due = 1 + if rules >= 2 { u64::from(nodes) } else { 0 };
        for id in self.ids() {
            until("each node to name its program", async || {
                let applied = self.status(id).await?["applied_size"].as_u64();
                if applied >= Some(due) { Ok(()) } else { Err(format!("node {id}: {applied:?} of {due}")) }
            })
            .await;
        }
    }

    /// Like [`start`](Self::start), but also defines the election, registers the keys, seals the roll and opens all
    /// stations.
    ///
    /// # Panics
    /// If a record is not accepted.
    pub async fn open(plan: Plan) -> Self {
        Self::open_stations(Self::start(plan).await).await
    }

    /// Like [`open`](Self::open), but runs the nodes in the given environment instead of plain loopback.
    ///
    /// # Panics
    /// If a record is not accepted.
    pub async fn open_on(plan: Plan, ground: Arc<dyn Ground>) -> Self {
        Self::open_stations(Self::start_on(plan, ground).await).await
    }

    /// Like [`open`](Self::open), but runs the given node binary.
    ///
    /// # Panics
    /// If a record is not accepted.
    pub async fn open_with(plan: Plan, binary: &Path) -> Self {
        Self::open_stations(Self::start_with(plan, |world| SmallRaftLog::for_world(world, None), binary).await).await
    }

    async fn open_stations(rehearsal: Self) -> Self {
        let rehearsal = Self::prepare_election(rehearsal).await;
        for (station, _) in STATIONS {
            if rehearsal.world.plan.vacant_station != Some(station) {
                rehearsal.open_station(station).await;
            }
        }
        rehearsal
    }

    /// Like [`open`](Self::open), but leaves all stations unopened.
    ///
    /// # Panics
    /// If a record is not accepted.
    pub async fn ready(plan: Plan) -> Self {
        Self::prepare_election(Self::start(plan).await).await
    }

    /// Submits a station's zero report, signed by its members, and waits until node 1 has published it.
    ///
    /// # Panics
    /// If the report is not accepted.
    pub async fn open_station(&self, station: u32) {
        self.submit_and_publish(&self.world.opening(station)).await;
    }

    /// Like [`accepted`](Self::accepted), but also waits until node 1 has published the record. This ensures that a
    /// later draft based on node 1's published data does not reuse the record's sequence number.
    async fn submit_and_publish(&self, record: &Submission) {
        let judged = self.accepted(record).await;
        self.published(1, judged.leaf.get() + 1).await;
    }

    async fn prepare_election(rehearsal: Self) -> Self {
        let world = Arc::clone(&rehearsal.world);
        let before = [world.definition_records(), world.key_records(), world.roll_records()].concat();
        for record in &before {
            rehearsal.accepted(record).await;
        }
        if world.plan.rules >= 4 {
            crate::holders::appoint_holders(&rehearsal).await;
        }
        let sealed = rehearsal.published(1, rehearsal.applied(1).await).await;
        rehearsal.submit_and_publish(&world.roll_seal(&sealed.checkpoint().head())).await;
        rehearsal
    }

    /// Returns the environment in which the nodes run.
    #[must_use]
    pub fn ground(&self) -> Arc<dyn Ground> {
        Arc::clone(&self.ground)
    }

    /// Returns this test's temporary folder.
    #[must_use]
    pub fn folder(&self) -> &Path {
        self.folder.path()
    }

    /// Returns a node's process.
    #[must_use]
    pub fn node(&self, id: u32) -> &NodeProcess {
        &self.cluster.nodes[id as usize - 1]
    }

    /// Returns a node's process, so that it can be killed or restarted.
    pub fn node_mut(&mut self, id: u32) -> &mut NodeProcess {
        &mut self.cluster.nodes[id as usize - 1]
    }

    /// Returns all node ids.
    pub fn ids(&self) -> std::ops::RangeInclusive<u32> {
        1..=self.world.plan.nodes
    }

    /// Returns a node's data folder.
    #[must_use]
    pub fn data(&self, id: u32) -> PathBuf {
        self.node(id).data.clone()
    }

    /// Returns the path of a node's `node.toml`.
    #[must_use]
    pub fn config_file(&self, id: u32) -> String {
        self.data(id).with_file_name("node.toml").to_str().unwrap().to_owned()
    }

    /// Returns a node's log.
    #[must_use]
    pub fn log(&self, id: u32) -> String {
        String::from_utf8_lossy(&std::fs::read(&self.node(id).log).unwrap()).into_owned()
    }

    /// Restarts a node and waits until it is ready.
    pub async fn restart(&mut self, id: u32) {
        self.node_mut(id).restart().unwrap();
        self.serves(id).await;
    }

    /// Waits until a node that was just started is ready.
    pub async fn serves(&mut self, id: u32) {
        let node = self.node_mut(id);
        until("a node to serve", async || {
            match node.check_alive() {
                // Another process took the node's port while it was down. Retry until the port is free.
                Err(ClusterError::Ended { tail, .. }) if tail.contains("in use") => node.restart().unwrap(),
                Err(error) => panic!("{error}"),
                Ok(()) => {}
            }
            node.ready().await
        })
        .await;
    }

    /// Pins each node's public address in its configuration, so that clients can still find it after a restart.
    pub fn keep_addresses(&self) {
        for node in &self.cluster.nodes {
            node.configure(|config| config.listen.public = node.public_address()).unwrap();
        }
    }

    /// Builds a decision signed by all organisations. Each signs separately, and the signatures are then merged.
    #[must_use]
    pub fn decision(&self, change: &Governance) -> Submission {
        let organisations = &self.founded.organisations;
        let keys: Vec<_> = organisations.iter().map(|one| public_key(&one.record)).collect();
        let draft = self.world.record_builder.governance(&keys, change).unwrap();
        let shares: Vec<_> = organisations.iter().map(|one| draft.share(&one.record).unwrap()).collect();
        draft.merge(&shares).unwrap()
    }

    /// Generates keys for a node that replaces node `old`. The new node cosigns with its organisation's standby key,
    /// which the trust policy has listed from the start.
    #[must_use]
    pub fn successor(&self, id: u32, old: u32) -> GeneratedNode {
        let organisation = &self.founded.organisations[old as usize - 1];
        let mut node = generate_node(&OsEntropy, id, "unused").unwrap();
        node.identity.secrets.cosigner = organisation.standby.clone();
        node.public = node.identity.public(id, &standby_cosigner_name(&organisation.name));
        node
    }

    /// Starts a new node that knows only the address of node 1.
    pub fn join(&mut self, node: &GeneratedNode) {
        let peers = vec![Peer { id: 1, address: self.node(1).config().unwrap().listen.peer.to_string() }];
        let folder = self.folder().to_owned();
        self.cluster.join(node, &folder, &program::tamga_node(), peers).unwrap();
    }

    /// Kills all nodes at once, as a power cut would.
    pub async fn power_cut(&mut self) {
        futures::future::join_all(self.cluster.nodes.iter_mut().map(NodeProcess::kill)).await;
    }

    /// Restarts all nodes and waits until they are ready.
    pub async fn power_back(&mut self) {
        self.cluster.nodes.iter_mut().for_each(|node| node.restart().unwrap());
        for id in self.ids() {
            self.serves(id).await;
        }
    }

    /// Cuts the power to every node, and restarts those in `ids`.
    pub async fn restart_all(&mut self, ids: &[u32]) {
        self.power_cut().await;
        for id in ids {
            self.node_mut(*id).restart().unwrap();
        }
        for id in ids {
            self.serves(*id).await;
        }
    }

    /// Ends the test of a procedure: the nodes in `ids` must publish one more record after a power cut, and sign it
    /// with the shared log key. The first of them must be a founding node.
    pub async fn check_restart(&mut self, ids: &[u32]) {
        self.restart_all(ids).await;
        let record = self.world.identification(1, Voter { home: 1, number: 0 });
        let judged = judged(&self.client_alone(ids[0]), &record).await;
        for id in ids {
            self.published(*id, judged.leaf.get() + 1).await;
            if self.world.plan.rules >= 2 {
                self.shared_log_key(*id).await;
            }
        }
    }

    /// Waits until a node's policy has one log key, and that key has signed its checkpoint. Returns the key.
    pub async fn shared_log_key(&self, id: u32) -> VerifierKey {
        until("the shared log key's signature", async || {
            let answer = http::get(self.public(id), "/policy").await.map_err(|error| error.to_string())?;
            let policy: Policy = answer.text().parse().map_err(|_| format!("{answer:?}"))?;
            let [log] = policy.logs() else { return Err(format!("node {id} lists several log keys")) };
            let checkpoint = self.checkpoint(id).await?.into_unverified();
            let verified = checkpoint.verify(&policy, self.world.trust.origin());
            verified.map(|_| log.key.clone()).map_err(|error| format!("node {id}: {error}"))
        })
        .await
    }

    /// Returns the address of a node's public listener.
    #[must_use]
    pub fn public(&self, id: u32) -> SocketAddr {
        self.node(id).public_address()
    }

    /// Returns the URL of a node's public listener.
    #[must_use]
    pub fn url(&self, id: u32) -> String {
        format!("http://{}", self.public(id))
    }

    /// Runs `tamga --json` with these arguments and the election's digest.
    pub async fn tamga(&self, arguments: &[&str]) -> program::ProgramOutput {
        let genesis = self.world.trust.election_id().to_string();
        self.program().args(arguments).args(["--genesis", &genesis, "--json"]).run().await
    }

    /// Prepares `tamga` to run on the nodes' clock.
    pub fn program(&self) -> program::Program {
        program::Program::new(program::tamga()).env(CLOCK_VARIABLE, self.world.clock_file()).within(program::WITHIN)
    }

    /// Moves the clock of a [`Plan::whole_day`] past the closing time and the embargo, to the present.
    pub async fn end_voting_hours(&self) {
        self.agreed(self.ids()).await;
        self.world.simulated_clock.as_ref().expect("the plan has simulated hours").skip_to(u64::MAX).unwrap();
    }

    /// Audits what node 1 has published.
    pub async fn audit(&self) -> AuditOutcome {
        let url = self.url(1);
        let genesis = *self.world.trust.election_id();
        let run = move || audit(&VerifiedSource::open(&HttpSource::new(&url).unwrap(), &genesis).unwrap(), |_, _| ());
        tokio::task::spawn_blocking(run).await.unwrap().unwrap()
    }

    /// Returns a client that uses all nodes, starting with `first`.
    ///
    /// # Panics
    /// If the cluster has no node with that id. Ids start at 1.
    #[must_use]
    pub fn client(&self, first: u32) -> DeviceClient {
        let mut endpoints: Vec<NodeEndpoint> = self.ids().map(|id| self.endpoint_of(id)).collect();
        endpoints.rotate_left(first as usize - 1);
        self.client_of(&endpoints)
    }

    /// Returns a client that uses only one node.
    ///
    /// # Panics
    /// If the cluster has no node with that id. Ids start at 1.
    #[must_use]
    pub fn client_alone(&self, id: u32) -> DeviceClient {
        self.client_of(&[self.endpoint_of(id)])
    }

    /// Returns the endpoint at which clients reach a node.
    #[must_use]
    pub fn endpoint_of(&self, id: u32) -> NodeEndpoint {
        NodeEndpoint { node: id, address: self.public(id).to_string(), transport: Transport::Tls }
    }

    fn client_of(&self, endpoints: &[NodeEndpoint]) -> DeviceClient {
        self.client_with(endpoints, DeviceOptions { deadline: wait::GENEROUS, ..DeviceOptions::default() })
    }

    /// Returns a client that uses these endpoints with its own options.
    #[must_use]
    pub fn client_with(&self, endpoints: &[NodeEndpoint], options: DeviceOptions) -> DeviceClient {
        let trust = Arc::clone(&self.world.trust);
        DeviceClient::new(trust, endpoints, options, Arc::new(TcpDial), Arc::new(OsEntropy)).unwrap()
    }

    /// Submits a record and waits for its verdict. The nodes are tried in turn, starting with node 1.
    ///
    /// # Panics
    /// If it is refused at admission.
    pub async fn judged(&self, record: &Submission) -> Judgement {
        judged(&self.client(1), record).await
    }

    /// Like [`judged`](Self::judged), but requires the record to be accepted.
    ///
    /// # Panics
    /// If it is rejected.
    pub async fn accepted(&self, record: &Submission) -> Judgement {
        let judged = self.judged(record).await;
        assert!(judged.verdict.is_accepted(), "leaf {}: {}", judged.leaf, judged.verdict);
        judged
    }

    /// Like [`accepted`](Self::accepted), but also requires that the record has no flags.
    ///
    /// # Panics
    /// If it is rejected or flagged.
    pub async fn clean(&self, record: &Submission) -> Judgement {
        let judged = self.judged(record).await;
        assert_eq!(judged.verdict, Verdict::Accepted(Vec::new()), "leaf {}", judged.leaf);
        judged
    }

    /// Fetches a record's receipt from any node.
    pub async fn receipt(&self, record: &Submission, judged: &Judgement) -> VerifiedBytes {
        self.client(1).receipt_at(&record.signed.id(), judged.leaf, wait::GENEROUS).await.unwrap()
    }

    /// Identifies a voter, asserts that they are admitted, and casts their ballot.
    ///
    /// # Panics
    /// If the identification is rejected.
    pub async fn admit(&self, station: u32, voter: Voter) -> (Submission, Judgement) {
        let record = self.world.identification(station, voter);
        let judged = self.accepted(&record).await;
        self.world.cast(station, voter);
        (record, judged)
    }

    /// Fetches a node's status from its admin listener.
    ///
    /// # Errors
    /// If it does not answer.
    pub async fn status(&self, id: u32) -> Result<serde_json::Value, String> {
        let answer = http::get(self.node(id).admin_address(), "/status").await.map_err(|error| error.to_string())?;
        if answer.status == 200 { Ok(answer.json()) } else { Err(format!("{answer:?}")) }
    }

    /// Returns the number of entries that a node has applied.
    pub async fn applied(&self, id: u32) -> u64 {
        self.status(id).await.unwrap()["applied_size"].as_u64().unwrap()
    }

    /// Waits until the nodes in `among` agree on a leader, and returns its id. The leader must itself be in `among`.
    pub async fn leader(&self, among: impl IntoIterator<Item = u32>) -> u32 {
        let among: Vec<u32> = among.into_iter().collect();
        until("one leader", async || {
            let mut leaders = Vec::new();
            for id in &among {
                leaders.push(self.status(*id).await?["leader"].as_u64().ok_or("no leader is known")?);
            }
            leaders.dedup();
            match leaders.as_slice() {
                [leader] if among.contains(&(*leader as u32)) => Ok(*leader as u32),
                _ => Err(format!("leaders {leaders:?}")),
            }
        })
        .await
    }

    /// Fetches and verifies a node's latest published checkpoint.
    ///
    /// # Errors
    /// If the node has published nothing, or does not answer.
    ///
    /// # Panics
    /// If the checkpoint does not verify.
    pub async fn checkpoint(&self, id: u32) -> Result<VerifiedCheckpoint, String> {
        let answer = http::get(self.public(id), "/checkpoint").await.map_err(|error| error.to_string())?;
        if answer.status != 200 {
            return Err(format!("{answer:?}"));
        }
        if let Ok(verified) = self.world.trust.verify_checkpoint(&answer.body) {
            return Ok(verified);
        }
        // The keys or the policy may have changed since genesis. If so, the node's history must prove the change.
        let trust = self.fetch_trust(id).await?;
        Ok(trust.verify_checkpoint(&answer.body).unwrap())
    }

    /// Fetches the governance decisions from a node and replays them from the genesis record. Returns the resulting
    /// keys and trust policy.
    ///
    /// # Errors
    /// If the node does not answer.
    ///
    /// # Panics
    /// If the history does not verify.
    pub async fn fetch_trust(&self, id: u32) -> Result<Trust, String> {
        let answer = http::get(self.public(id), "/history").await.map_err(|error| error.to_string())?;
        if answer.status != 200 {
            return Err(format!("{answer:?}"));
        }
        Ok(self.world.trust.follow(&History::from_bytes(&answer.body).unwrap()).unwrap())
    }

    /// Waits until a node has published at least `size` entries.
    pub async fn published(&self, id: u32, size: u64) -> VerifiedCheckpoint {
        until("a published checkpoint", async || {
            let checkpoint = self.checkpoint(id).await?;
            let found = checkpoint.checkpoint().size.get();
            if found >= size { Ok(checkpoint) } else { Err(format!("node {id}: {found} of {size}")) }
        })
        .await
    }

    /// Waits until the given nodes have published all their applied entries and serve the same checkpoint. Returns that
    /// checkpoint.
    pub async fn agreed(&self, among: impl IntoIterator<Item = u32>) -> VerifiedCheckpoint {
        let among: Vec<u32> = among.into_iter().collect();
        until("all nodes to publish the same", async || {
            let mut found = Vec::new();
            for id in &among {
                let checkpoint = self.checkpoint(*id).await?;
                let status = self.status(*id).await?;
                let size = checkpoint.checkpoint().size.get();
                let applied = status["applied_size"].as_u64();
                if applied != Some(size) {
                    return Err(format!("node {id} has applied {applied:?} and published {size}"));
                }
                found.push(checkpoint);
            }
            let same = found.windows(2).all(|pair| pair[0].checkpoint() == pair[1].checkpoint());
            if same { Ok(found.remove(0)) } else { Err("checkpoints differ".to_owned()) }
        })
        .await
    }

    /// Like [`agreed`](Self::agreed) for all nodes, but also waits until node `id` shows every signature.
    ///
    /// Signatures that the quorum did not need arrive later. Until then, two reads of the same checkpoint can differ.
    pub async fn signed_by_all(&self, id: u32) -> VerifiedCheckpoint {
        self.agreed(self.ids()).await;
        // Each node signs twice: for its organisation and with its own log key. The shared log key signs once.
        let due = 2 * self.ids().count() + usize::from(self.world.plan.rules >= 2);
        until("late signatures", async || {
            let shown = self.checkpoint(id).await?;
            let found = shown.note().signatures().len();
            if found == due { Ok(shown) } else { Err(format!("{found} of {due}")) }
        })
        .await
    }
}

impl Drop for Rehearsal {
    fn drop(&mut self) {
        let panicked = |node: &NodeProcess| std::fs::read_to_string(&node.log).is_ok_and(|log| shows_panic(&log));
        let panicked: Vec<u32> = self.cluster.nodes.iter().filter(|node| panicked(node)).map(|node| node.id).collect();
        if std::thread::panicking() || !panicked.is_empty() {
            for node in &self.cluster.nodes {
                let text = std::fs::read(&node.log).unwrap_or_default();
                let text = String::from_utf8_lossy(&text);
                let lines: Vec<&str> = text.lines().collect();
                let tail = &lines[lines.len().saturating_sub(LOG_LINES)..];
                eprintln!("--- node {}, the end of its log\n{}", node.id, tail.join("\n"));
            }
        }
        // A panic inside a node fails the test, even if the test did not notice it.
        assert!(std::thread::panicking() || panicked.is_empty(), "nodes {panicked:?} panicked: see their logs above");
    }
}

/// Returns whether a node's log shows a panic outside sled. That database panics on some disk errors, and on some files
/// that a kill leaves behind. The node catches those panics, but they are still printed.
#[must_use]
pub fn shows_panic(log: &str) -> bool {
    log.lines().any(|line| line.contains("panicked at") && !line.contains("/sled-0."))
}

/// Submits a record through `client` and waits for the verdict.
///
/// # Panics
/// If it is refused at admission, or not judged in time.
pub async fn judged(client: &DeviceClient, record: &Submission) -> Judgement {
    let answered = client.submit_for_verdict(record).await.unwrap_or_else(|error| panic!("{error}"));
    match answered.outcome {
        SubmitOutcome::Promised { promise, .. } => promise.judged.unwrap(),
        SubmitOutcome::Refused { refusal, .. } => panic!("refused at admission: {}: {}", refusal.code, refusal.text),
    }
}

/// Submits a record, expecting the node to refuse the submission. Returns the refusal.
///
/// # Panics
/// If the record is admitted.
pub async fn refused(client: &DeviceClient, record: &Submission) -> NodeRefusal {
    match client.submit(record).await.unwrap_or_else(|error| panic!("{error}")).outcome {
        SubmitOutcome::Refused { refusal, .. } => refusal,
        SubmitOutcome::Promised { promise, .. } => panic!("it was taken: {promise:?}"),
    }
}
