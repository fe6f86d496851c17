//! Runs three etcd members on loopback without TLS, as etcd's manual describes, and writes to them over gRPC.

use super::load::WriteTarget;
use crate::recovery::{RecoveryError, io_error};
use std::path::{Path, PathBuf};
use std::process::Stdio;
use std::time::Duration;
use tamga_platform::port::ReservedPort;
use tokio::process::{Child, Command};
use tokio::task::JoinSet;
use tokio::time::{Instant, interval, sleep, timeout};
use tonic::client::Grpc;
use tonic::codegen::http::uri::PathAndQuery;
use tonic::transport::{Channel, Endpoint};
use tonic_prost::ProstCodec;

const MEMBERS: usize = 3;
/// The size of each value written to etcd. It equals the size of an identification entry in the ledger.
const VALUE_BYTES: usize = 300;
const READY_WITHIN: Duration = Duration::from_secs(30);
const ANSWER_WITHIN: Duration = Duration::from_secs(60);
const STATUS: PathAndQuery = PathAndQuery::from_static("/etcdserverpb.Maintenance/Status");
/// The interval between write attempts during a failover.
const EVERY: Duration = Duration::from_millis(5);
const PUT: PathAndQuery = PathAndQuery::from_static("/etcdserverpb.KV/Put");

/// The fields of `etcdserverpb.PutRequest` that the benchmark uses.
#[derive(Clone, PartialEq, Eq, prost::Message)]
struct PutRequest {
    #[prost(bytes = "vec", tag = "1")]
    key: Vec<u8>,
    #[prost(bytes = "vec", tag = "2")]
    value: Vec<u8>,
}

/// An `etcdserverpb.PutResponse`. Its fields are ignored, because any response means that the put is committed.
#[derive(Clone, PartialEq, Eq, prost::Message)]
struct PutResponse {}

/// An `etcdserverpb.StatusRequest`, which has no fields.
#[derive(Clone, PartialEq, Eq, prost::Message)]
struct StatusRequest {}

/// The fields of `etcdserverpb.StatusResponse` that the benchmark uses.
#[derive(Clone, PartialEq, Eq, prost::Message)]
struct StatusResponse {
    #[prost(message, tag = "1")]
    header: Option<ResponseHeader>,
    #[prost(uint64, tag = "4")]
    leader: u64,
}

/// The one field of `etcdserverpb.ResponseHeader` that the benchmark uses.
#[derive(Clone, PartialEq, Eq, prost::Message)]
struct ResponseHeader {
    #[prost(uint64, tag = "2")]
    member_id: u64,
}

/// Returns the first line of `etcd --version`, or the reason why it is unavailable.
pub(super) async fn version(program: &Path) -> Result<String, String> {
    let output = Command::new(program).arg("--version").stdin(Stdio::null()).output().await;
    let output = output.map_err(|error| format!("{}: {error}; name it with --etcd", program.display()))?;
    let text = String::from_utf8_lossy(&output.stdout).into_owned();
    let line = text.lines().next().filter(|_| output.status.success());
    line.map(str::to_owned).ok_or_else(|| format!("{} does not say its version", program.display()))
}

/// A running etcd cluster. Dropping it kills the members.
#[derive(Debug)]
pub(super) struct EtcdCluster {
    folder: PathBuf,
    members: Vec<Child>,
    channels: Vec<Channel>,
    _ports: Vec<ReservedPort>,
}

impl EtcdCluster {
    /// Starts a new cluster in `folder`, and waits until it accepts writes.
    pub(super) async fn start(program: &Path, folder: &Path) -> Result<Self, RecoveryError> {
        std::fs::create_dir(folder).map_err(io_error(format!("create {}", folder.display())))?;
        let ports = ReservedPort::several(MEMBERS * 2).map_err(io_error("look for free ports"))?;
        let addresses: Vec<_> = ports.iter().map(ReservedPort::address).collect();
        let (peers, clients) = addresses.split_at(MEMBERS);
        let all: Vec<String> = peers.iter().enumerate().map(|(id, at)| format!("member{id}=http://{at}")).collect();
        let mut members = Vec::new();
        let mut channels = Vec::new();
        for (id, (peer, client)) in peers.iter().zip(clients).enumerate() {
            let log = folder.join(format!("member{id}.log"));
            let log = std::fs::File::create(&log).map_err(io_error(format!("create {}", log.display())))?;
            let peer = format!("http://{peer}");
            let client = format!("http://{client}");
            let mut command = Command::new(program);
            command.arg(format!("--name=member{id}")).arg("--data-dir").arg(folder.join(format!("member{id}")));
            command.arg(format!("--listen-peer-urls={peer}")).arg(format!("--initial-advertise-peer-urls={peer}"));
            command.arg(format!("--listen-client-urls={client}")).arg(format!("--advertise-client-urls={client}"));
            command.arg(format!("--initial-cluster={}", all.join(","))).arg("--initial-cluster-state=new");
            command.stdin(Stdio::null()).stdout(Stdio::null()).stderr(log).kill_on_drop(true);
            members.push(command.spawn().map_err(io_error(format!("start {}", program.display())))?);
            let endpoint = Endpoint::from_shared(client).map_err(|error| RecoveryError::Wrong(error.to_string()))?;
            channels.push(endpoint.tcp_nodelay(true).connect_lazy());
        }
        let this = Self { folder: folder.to_owned(), members, channels, _ports: ports };
        this.ready().await?;
        Ok(this)
    }

    async fn ready(&self) -> Result<(), RecoveryError> {
        let began = Instant::now();
        for client in &self.channels {
            while let Err(error) = put(client, u64::MAX).await {
                if began.elapsed() > READY_WITHIN {
                    let what = "etcd's first write";
                    let seconds = READY_WITHIN.as_secs();
                    return Err(RecoveryError::Late { what, seconds, last: error.to_string() });
                }
                sleep(Duration::from_millis(50)).await;
            }
        }
        Ok(())
    }

    /// Returns the index of the member that is the leader.
    async fn leader(&self) -> Result<usize, RecoveryError> {
        for (place, channel) in self.channels.iter().enumerate() {
            let codec = ProstCodec::<StatusRequest, StatusResponse>::default();
            let status = call(channel, StatusRequest {}, STATUS, codec).await?;
            if status.leader > 0 && status.header.is_some_and(|header| header.member_id == status.leader) {
                return Ok(place);
            }
        }
        Err(RecoveryError::Wrong("no etcd member is the leader".to_owned()))
    }

    /// Kills the leader, and returns the time until another member acknowledges a write.
    pub(super) async fn failover(&mut self) -> Result<Duration, RecoveryError> {
        let leader = self.leader().await?;
        let others = (0..MEMBERS).filter(|place| *place != leader);
        let others: Vec<Channel> = others.map(|place| self.channels[place].clone()).collect();
        let killed = Instant::now();
        self.members[leader].kill().await.map_err(io_error("kill etcd's leader"))?;
        let mut asking = JoinSet::new();
        let mut due = interval(EVERY);
        for (record, channel) in (0..).zip(others.into_iter().cycle()) {
            tokio::select! {
                Some(answered) = asking.join_next() => if let Ok(Ok(())) = answered { break },
                _ = due.tick() => {
                    asking.spawn(async move { put(&channel, record).await });
                }
            }
            if killed.elapsed() > ANSWER_WITHIN {
                let what = "etcd's next write";
                let seconds = ANSWER_WITHIN.as_secs();
                return Err(RecoveryError::Late { what, seconds, last: "none".to_owned() });
            }
        }
        Ok(killed.elapsed())
    }

    /// Kills all members.
    pub(super) async fn stop(mut self) {
        for member in &mut self.members {
            // The member may already have exited.
            let _ = member.kill().await;
        }
    }
}

async fn put(channel: &Channel, record: u64) -> Result<(), RecoveryError> {
    let request = PutRequest { key: record.to_be_bytes().to_vec(), value: vec![b'v'; VALUE_BYTES] };
    call(channel, request, PUT, ProstCodec::<PutRequest, PutResponse>::default()).await.map(drop)
}

async fn call<Q, A>(
    channel: &Channel,
    request: Q,
    path: PathAndQuery,
    codec: ProstCodec<Q, A>,
) -> Result<A, RecoveryError>
where
    Q: prost::Message + Send + Sync + 'static,
    A: prost::Message + Default + Send + Sync + 'static,
{
    let wrong = |what: String| RecoveryError::Wrong(format!("etcd: {what}"));
    let mut client = Grpc::new(channel.clone());
    client.ready().await.map_err(|error| wrong(error.to_string()))?;
    let asked = client.unary(tonic::Request::new(request), path, codec);
    let answered = timeout(ANSWER_WITHIN, asked).await.map_err(|_| wrong("no answer in time".to_owned()))?;
    answered.map(tonic::Response::into_inner).map_err(|status| wrong(status.to_string()))
}

impl WriteTarget for EtcdCluster {
    type Client = Channel;

    fn client(&self, number: usize) -> Channel {
        self.channels[number % self.channels.len()].clone()
    }

    async fn write(client: &Channel, record: u64) -> Result<(), RecoveryError> {
        put(client, record).await
    }

    fn processes(&self) -> Vec<u32> {
        self.members.iter().filter_map(Child::id).collect()
    }

    fn folder(&self) -> &Path {
        &self.folder
    }
}
