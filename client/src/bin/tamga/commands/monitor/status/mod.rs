//! `tamga status`: asks every known node about itself, and shows the cluster beside its latest checkpoint.
//!
//! Only the checkpoint is verified. The rest is what the nodes report, over TLS with their registered keys.

mod cluster;

use super::args::StatusArgs;
use crate::support::checkpoint_view::CheckpointView;
use crate::support::error::{CliResult, Failure, library_error};
use crate::support::nodes::{NodeAddress, connect};
use crate::support::sender::find_nodes;
use crate::support::session::Session;
use crate::support::source::open_source;
use cluster::{Answers, Condition, NodeListing, NodeRow, Role};
use serde::Serialize;
use std::time::{Duration, Instant};
use tamga_device::DeviceOptions;
use tamga_ledger::trust::Trust;
use tamga_verify::verify::{FailureKind, VerifiedSource};
use tamga_words::{Language, say};
use tokio::runtime::Runtime;
use tokio::task::JoinSet;

/// The exit code if the ledger works without some of its nodes. The codes 1 and 2 have their usual meanings.
const DEGRADED: i32 = 3;
/// How long to wait for a leader. A cluster that is only electing one must not be reported as stalled.
const ELECTION_WITHIN: Duration = Duration::from_secs(3);
const ASK_EVERY: Duration = Duration::from_millis(250);

#[derive(Serialize)]
struct StatusOutput {
    leader: Option<u32>,
    nodes: Vec<NodeRow>,
    checkpoint: CheckpointView,
}

pub(crate) fn run(arguments: &StatusArgs, session: &Session) -> CliResult {
    let source = open_source(&arguments.place.source, session)?;
    let opened = VerifiedSource::open(&*source, &arguments.place.pinned.genesis)?;
    let trust = &opened.trust;
    let addresses = find_nodes(trust, &[], &*source)?;
    let nodes = Runtime::new().map_err(library_error)?.block_on(describe_nodes(trust, &addresses))?;
    let condition = cluster::assess(&nodes, |names| trust.policy().satisfied_by_organisations(names));
    let leader = nodes.iter().find(|node| node.role == Role::Leader).map(|node| node.id);
    let content = StatusOutput { leader, nodes, checkpoint: CheckpointView::new(&opened.checkpoint, trust) };
    let outcome = match condition {
        Condition::Healthy => "healthy",
        Condition::Degraded => "degraded",
        Condition::NoLeader | Condition::NotPublishing => "stalled",
    };
    session.print("status", outcome, &content, || format_status(&content, condition, session.language()));
    match condition {
        Condition::Healthy => Ok(()),
        Condition::NoLeader | Condition::NotPublishing => Err(Failure::Reported(FailureKind::Unchecked)),
        Condition::Degraded => {
            // Exiting runs no destructor, and a source prints its last notices when it is dropped.
            drop(opened);
            drop(source);
            std::process::exit(DEGRADED)
        }
    }
}

async fn describe_nodes(trust: &Trust, addresses: &[NodeAddress]) -> Result<Vec<NodeRow>, Failure> {
    let began = Instant::now();
    loop {
        let answers = ask_nodes(trust, addresses).await?;
        let members = trust.registry().members().map(|(id, node)| (id, node.organisation.as_str(), node.role));
        let nodes = cluster::describe_nodes(members, &answers);
        if nodes.iter().any(|node| node.role == Role::Leader) || began.elapsed() > ELECTION_WITHIN {
            return Ok(nodes);
        }
        tokio::time::sleep(ASK_EVERY).await;
    }
}

/// Asks all nodes at once, so that those which hang cost only one timeout.
async fn ask_nodes(trust: &Trust, addresses: &[NodeAddress]) -> Result<Answers, Failure> {
    let mut requests = JoinSet::new();
    for (id, _) in trust.registry().members() {
        let own: Vec<NodeAddress> = addresses.iter().filter(|(node, _)| *node == id).cloned().collect();
        if !own.is_empty() {
            let client = connect(trust.clone(), &own, DeviceOptions::default())?;
            requests.spawn(async move { (id, client.document("/api/v1/nodes").await) });
        }
    }
    let parse = |body: Vec<u8>| serde_json::from_slice::<NodeListing>(&body).ok();
    Ok(requests.join_all().await.into_iter().map(|(id, body)| (id, body.ok().and_then(parse))).collect())
}

fn format_status(content: &StatusOutput, condition: Condition, language: Language) -> String {
    let headline = match condition {
        Condition::Healthy => language.say("HEALTHY  Every node is working."),
        Condition::Degraded => {
            language.say("DEGRADED  The ledger takes and publishes records, but not every node is working.")
        }
        Condition::NoLeader => language.say("STALLED  No working node leads, so the ledger takes no records."),
        Condition::NotPublishing => {
            language.say("STALLED  Too few organisations are cosigning, so nothing new is published.")
        }
    };
    let headings = [
        language.say_as("server", "Node"),
        language.say("Organisation"),
        language.say_as("server", "Role"),
        language.say("Entries"),
        language.say_as("server", "Lag"),
        language.say_as("server", "Cosigning"),
    ];
    let mut rows = vec![headings.map(str::to_owned)];
    rows.extend(content.nodes.iter().map(|node| format_cells(node, language)));
    let width = |column: usize| rows.iter().map(|row| row[column].chars().count()).max().unwrap_or(0);
    let mut lines = vec![headline.to_owned()];
    for row in &rows {
        let cells: Vec<String> = (0..).zip(row).map(|(column, cell)| format!("{cell:0$}", width(column))).collect();
        lines.push(cells.join("  ").trim_end().to_owned());
    }
    lines.extend(content.nodes.iter().filter_map(|node| format_trend(node, language)));
    lines.push(content.checkpoint.describe(language));
    lines.join("\n  ")
}

/// Says whether a node that has fallen behind is gaining, once it knows.
fn format_trend(row: &NodeRow, language: Language) -> Option<String> {
    let node = row.id;
    let behind = row.behind.filter(|behind| behind.gaining.is_some())?;
    Some(match behind.remaining_s {
        Some(seconds) => {
            say!(language, "Node {node} is behind, and will catch up in about {seconds} s.", node, seconds)
        }
        None => say!(language, "Node {node} is behind, and is not gaining. Check its connection and its disk.", node),
    })
}

fn format_cells(node: &NodeRow, language: Language) -> [String; 6] {
    let role = match node.role {
        Role::Leader => language.say_as("server", "leader"),
        Role::Follower => language.say_as("server", "follower"),
        Role::Learner => language.say_as("server", "learner"),
        Role::Unreachable => language.say_as("server", "unreachable"),
    };
    let role = if node.ready == Some(false) { say!(language, "{role}, not ready", role) } else { role.to_owned() };
    let or_dash = |cell: Option<String>| cell.unwrap_or_else(|| "–".to_owned());
    let answer = |is_so: bool| if is_so { language.say("yes") } else { language.say("no") }.to_owned();
    [
        node.id.to_string(),
        node.organisation.clone(),
        role,
        or_dash(node.size.map(|size| size.to_string())),
        or_dash(node.lag.map(|lag| lag.to_string())),
        or_dash(node.cosigning.map(answer)),
    ]
}
