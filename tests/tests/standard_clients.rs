//! Other people's programs, unmodified, read, follow and witness a ledger with its one log key: while each node in
//! turn is down, and after a node has been replaced.

mod go_clients;
mod litewitness;

use self::go_clients::GoClients;
use self::litewitness::LiteWitness;
use crate::generated_clients::GeneratedClients;
use crate::prelude::*;
use crate::witnesses::{configure_witnesses, wait_for_cosignature};
use tamga_author::author::{node_add, node_remove, node_set_role};
use tamga_ledger::kinds::{NodeRole, RemovalReason};

const OLD: u32 = 4;
const NEW: u32 = 5;

/// The outside programs, which are set up once, with the policy of the young ledger.
struct Outsiders {
    clients: GoClients,
    generated: GeneratedClients,
    witness: LiteWitness,
}

impl Outsiders {
    /// Adds an entry, and checks that each running node serves it to the clients and that the witness cosigns it.
    async fn check(&self, rehearsal: &Rehearsal, running: &[u32]) {
        let version = format!("0.{}", rehearsal.applied(running[0]).await);
        decide(rehearsal, &Governance::Release { version, digests: vec![Digest([1; 32])] }).await;
        let size = rehearsal.agreed(running.iter().copied()).await.checkpoint().size.get();
        for node in running {
            self.clients.follow(rehearsal, *node, size).await;
            wait_for_cosignature(rehearsal, *node, &self.witness.key).await;
        }
        self.generated.call_every_route(rehearsal, *running.last().unwrap()).await;
    }

    /// Runs [`check`](Self::check) while each of `nodes` in turn is down.
    async fn check_without_each(&self, rehearsal: &mut Rehearsal, nodes: [u32; 4]) {
        for down in nodes {
            rehearsal.node_mut(down).kill().await;
            let running: Vec<u32> = nodes.into_iter().filter(|node| *node != down).collect();
            self.check(rehearsal, &running).await;
            rehearsal.restart(down).await;
        }
    }
}

async fn decide(rehearsal: &Rehearsal, change: &Governance) {
    rehearsal.accepted(&rehearsal.decision(change)).await;
}

async fn replace_node(rehearsal: &mut Rehearsal) {
    let node = rehearsal.successor(NEW, OLD);
    rehearsal.join(&node);
    decide(rehearsal, &node_add(&format!("org-{OLD}"), NodeRole::Learner, node.public.clone())).await;
    rehearsal.serves(NEW).await;
    decide(rehearsal, &node_set_role(NEW, NodeRole::Voter)).await;
    decide(rehearsal, &node_remove(OLD, RemovalReason::Replaced)).await;
    until("the new node to vote in place of the old one", async || {
        let status = rehearsal.status(1).await?;
        let members = status["nodes"].as_array().into_iter().flatten().filter(|node| node["member"] == "voter");
        let voters: Vec<u64> = members.filter_map(|node| node["id"].as_u64()).collect();
        if voters == [1, 2, 3, NEW.into()] { Ok(()) } else { Err(status.to_string()) }
    })
    .await;
    rehearsal.node_mut(OLD).kill().await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = ".ci/release stories: needs Go, Java, Maven, Node.js and OpenSSH"]
async fn standard_clients_work_with_any_node_down_and_after_a_replacement() {
    let mut rehearsal = Rehearsal::open(Plan::whole_day(4)).await;
    rehearsal.keep_addresses();
    day::pass(&rehearsal).await;
    let log_key = rehearsal.shared_log_key(1).await;
    let clients = GoClients::build(&rehearsal).await;
    clients.check_shared_signature_is_not_enough(&rehearsal, &log_key).await;
    let generated = GeneratedClients::build(&rehearsal).await;
    let outsiders = Outsiders { clients, generated, witness: LiteWitness::start(rehearsal.folder(), &log_key).await };
    let policy = outsiders.witness.format_policy();
    for node in rehearsal.ids() {
        configure_witnesses(&mut rehearsal, node, &policy, 1).await;
    }
    outsiders.check_without_each(&mut rehearsal, [1, 2, 3, OLD]).await;

    replace_node(&mut rehearsal).await;
    configure_witnesses(&mut rehearsal, NEW, &policy, 1).await;
    assert_eq!(rehearsal.shared_log_key(NEW).await, log_key);
    outsiders.check_without_each(&mut rehearsal, [1, 2, 3, NEW]).await;
}
