//! Watches whether the nodes, the enrolment service and the registry's instances answer.
//!
//! Nothing here is verified: it tells the commission whom to telephone, and no record depends on it.

use super::Console;
use parking_lot::Mutex;
use std::convert::Infallible;
use std::sync::Arc;
use std::time::Duration;
use tamga_platform::blocking::BlockingExt as _;
use tamga_verify::source::{FetchOutcome, Resource, Source};
use tamga_words::Language;
use tokio::task::JoinSet;
use tokio::time::sleep;

const PROBE_EVERY: Duration = Duration::from_secs(5);
const SERVICE_QUIET_MAX: Duration = Duration::from_secs(10);

#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum ServerKind {
    Node,
    Enrolment,
    Registry,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Health {
    Working,
    /// The node serves a checkpoint older than the one that the console had audited at the previous probe.
    Behind,
    Silent,
}

#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct ServerStatus {
    pub(super) kind: ServerKind,
    pub(super) address: String,
    pub(super) health: Health,
}

impl ServerKind {
    pub(super) const fn title(self, language: Language) -> &'static str {
        match self {
            Self::Node => language.say_as("server", "Node"),
            Self::Enrolment => language.say_as("server", "Enrolment service"),
            Self::Registry => language.say_as("server", "Registry"),
        }
    }
}

impl Health {
    pub(super) const fn title(self, language: Language) -> &'static str {
        match self {
            Self::Working => language.say_as("server", "working"),
            Self::Behind => language.say_as("server", "lagging behind"),
            Self::Silent => language.say_as("server", "not answering"),
        }
    }
}

/// The nodes to watch, and the results of the latest probes.
#[derive(Default)]
pub(super) struct Servers {
    nodes: Mutex<Vec<Arc<dyn Source>>>,
    pub(super) statuses: Mutex<Vec<ServerStatus>>,
}

impl Console {
    /// Sets the nodes whose health the overview shows.
    pub fn watch_nodes(&self, nodes: Vec<Arc<dyn Source>>) {
        *self.servers.nodes.lock() = nodes;
    }
}

pub(super) async fn keep_watching(console: &Arc<Console>) -> Infallible {
    let mut expected_size = 0;
    loop {
        let audited_size = console.view().state.size().get();
        let mut probes = JoinSet::new();
        let nodes = console.servers.nodes.lock().clone();
        for node in nodes {
            let executor = Arc::clone(&console.plan.blocking);
            probes.spawn(async move { executor.run(move || probe_node(&*node, expected_size)).await });
        }
        let mut statuses = probe_services(console).await;
        statuses.extend(probes.join_all().await);
        statuses.sort();
        *console.servers.statuses.lock() = statuses;
        expected_size = audited_size;
        sleep(PROBE_EVERY).await;
    }
}

fn probe_node(node: &dyn Source, expected_size: u64) -> ServerStatus {
    let size = match node.fetch(&Resource::Checkpoint) {
        // The second line of a checkpoint is its size.
        Ok(FetchOutcome::Found(note)) => {
            String::from_utf8_lossy(&note).lines().nth(1).and_then(|size| size.parse().ok())
        }
        _ => None,
    };
    let health =
        size.map_or(Health::Silent, |size: u64| if size < expected_size { Health::Behind } else { Health::Working });
    ServerStatus { kind: ServerKind::Node, address: node.name().to_owned(), health }
}

async fn probe_services(console: &Console) -> Vec<ServerStatus> {
    let Some(service) = &console.plan.service else { return Vec::new() };
    let status = |kind, address, is_up| ServerStatus {
        kind,
        address,
        health: if is_up { Health::Working } else { Health::Silent },
    };
    let service = service.with_quiet_max(SERVICE_QUIET_MAX);
    let registries = service.probe_registries().await.ok();
    // A service from before this call existed still answers the older ones.
    let is_up = registries.is_some() || service.appointments().await.is_ok();
    let registries =
        registries.into_iter().flatten().map(|(address, is_up)| status(ServerKind::Registry, address, is_up));
    registries.chain([status(ServerKind::Enrolment, String::new(), is_up)]).collect()
}
