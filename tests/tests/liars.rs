//! Nodes and mirrors lie, over real processes and sockets. Honest nodes and a watcher detect it, and write evidence
//! files that a court could verify with the program.

use crate::prelude::*;
use crate::strangers::{dial, identity, peer_address};
use axum::routing::get;
use tamga_ledger::note::{Checkpoint, CosignerKey, KeyName, LogKey, UnverifiedCheckpoint};
use tamga_ledger::tree::Hash;
use tamga_node::proto::OfferCosignatureRequest;
use tamga_node::proto::peer_client::PeerClient;
use tamga_node::tls::Pins;
use tonic::transport::Channel;

/// A connection to `wanted` as node `own`, with its certificate.
async fn dial_as(rehearsal: &Rehearsal, own: u32, wanted: u32) -> Channel {
    let pins = Pins::from_trust(&rehearsal.world.trust);
    dial(identity(rehearsal, own), &pins, wanted, peer_address(rehearsal, wanted)).await.unwrap()
}

/// Forges a checkpoint of the same size for another ledger. These nodes cosign it, and the first also signs as the log.
fn forge_checkpoint(rehearsal: &Rehearsal, honest: &Checkpoint, nodes: &[u32]) -> String {
    let mut lie = honest.clone();
    lie.roots.sha256 = Hash::new([7; 32]);
    lie.roots.blake3 = Hash::new([8; 32]);
    let mut note = UnverifiedCheckpoint::new_unsigned(lie).unwrap();
    let trust = &rehearsal.world.trust;
    for node in nodes {
        let secrets = &rehearsal.founded.nodes[*node as usize - 1].identity.secrets;
        let name = KeyName::new(&trust.node(*node).unwrap().keys.cosigner_name).unwrap();
        let time_s = std::time::SystemTime::now().duration_since(std::time::UNIX_EPOCH).unwrap().as_secs();
        let line = CosignerKey::new(name, secrets.cosigner.clone()).unwrap().cosign(note.note(), time_s).unwrap();
        note.add(line).unwrap();
    }
    if nodes.len() > 1 {
        let secrets = &rehearsal.founded.nodes[nodes[0] as usize - 1].identity.secrets;
        let line = LogKey::new(trust.origin().clone(), secrets.log.clone()).unwrap().sign(note.note());
        note.add(line).unwrap();
    }
    note.note().to_string()
}

fn files(folder: &Path) -> Vec<PathBuf> {
    walk(folder).into_iter().filter(|path| path.extension().is_some_and(|name| name == "evidence")).collect()
}

/// Returns the program's report on an evidence file.
async fn verify_evidence(rehearsal: &Rehearsal, file: &Path) -> ProgramOutput {
    let genesis = rehearsal.world.trust.election_id().to_string();
    run(tamga(), &["verify", file.to_str().unwrap(), "--genesis", &genesis]).await
}

async fn watch(rehearsal: &Rehearsal, state: &Path, sources: &[String]) -> ProgramOutput {
    let genesis = rehearsal.world.trust.election_id().to_string();
    let mut arguments = vec!["--json", "watch", "--once", "--genesis", &genesis, "--state", state.to_str().unwrap()];
    arguments.extend(sources.iter().map(String::as_str));
    run(tamga(), &arguments).await
}

/// Starts a mirror that serves one checkpoint and nothing else.
async fn mirror_of(note: String) -> SocketAddr {
    http::serve(Router::new().route("/checkpoint", get(note))).await.0
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_cosigner_of_wrong_roots_is_named_by_every_node_and_the_program_confirms_it() {
    let rehearsal = Rehearsal::open(Plan::with_nodes(4)).await;
    let honest = rehearsal.agreed(rehearsal.ids()).await;
    let note = forge_checkpoint(&rehearsal, honest.checkpoint(), &[2]);
    for node in [1, 3, 4] {
        let mut client = PeerClient::new(dial_as(&rehearsal, 2, node).await);
        client.offer_cosignature(OfferCosignatureRequest { note: note.clone() }).await.unwrap();
        let folder = rehearsal.data(node).join("evidence");
        until("an evidence file", async || {
            if files(&folder).is_empty() { Err(format!("none in {}", folder.display())) } else { Ok(()) }
        })
        .await;
        for file in files(&folder) {
            let told = verify_evidence(&rehearsal, &file).await.ended_with(0);
            let organisation = &rehearsal.world.trust.node(2).unwrap().organisation;
            assert!(told.out.contains(organisation.as_str()), "{told:?}");
            // It proves nothing under another election's digest.
            let other = "ab".repeat(32);
            run(tamga(), &["verify", file.to_str().unwrap(), "--genesis", &other]).await.ended_with(2);
        }
    }
    // Nothing false was published, and publication continues.
    let before = honest.checkpoint().size.get();
    rehearsal.admit(1, Voter { home: 1, number: 3 }).await;
    let after = rehearsal.agreed(rehearsal.ids()).await;
    assert!(after.checkpoint().size.get() > before);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn watcher_is_silent_for_honest_nodes_and_convicts_a_quorum_that_forks_the_ledger() {
    let rehearsal = Rehearsal::open(Plan::with_nodes(4)).await;
    let old = rehearsal.agreed(rehearsal.ids()).await;
    rehearsal.admit(1, Voter { home: 1, number: 4 }).await;
    let honest = rehearsal.agreed(rehearsal.ids()).await;
    let folder = tempfile::tempdir().unwrap();
    let state = folder.path().join("watch");
    let nodes: Vec<String> = rehearsal.ids().map(|node| rehearsal.url(node)).collect();
    let silent = watch(&rehearsal, &state, &nodes).await.ended_with(0);
    assert_eq!(silent.json()["size"], honest.checkpoint().size.get(), "{silent:?}");
    assert_eq!(silent.json()["followed"], honest.checkpoint().size.get());
    assert!(files(&state.join("evidence")).is_empty());

    // Three of four organisations sign another ledger, and a mirror shows it.
    let mirror = mirror_of(forge_checkpoint(&rehearsal, honest.checkpoint(), &[2, 3, 4])).await;
    let sources = [nodes.clone(), vec![format!("http://{mirror}")]].concat();
    let alarmed = watch(&rehearsal, &state, &sources).await.ended_with(1);
    assert!(alarmed.out.contains("split-view"), "{alarmed:?}");
    let convicting = files(&state.join("evidence"));
    assert_eq!(convicting.len(), 1);
    let told = verify_evidence(&rehearsal, &convicting[0]).await.ended_with(0);
    assert!(told.out.contains("What follows"), "{told:?}");
    // A reader runs the commands in docs/guides/verify.md.
    let mut reader = Reader::new();
    reader.set("XDG_CONFIG_HOME", reader.desk().to_str().unwrap());
    reader.set("TAMGA_GENESIS", &rehearsal.world.trust.election_id().to_string());
    reader.substitute("FILE.evidence", convicting[0].to_str().unwrap());
    reader.substitute("--ledger copy", &format!("--ledger {}", nodes[0]));
    reader.follow("docs/guides/verify.md", "Evidence").await;

    // A mirror that has shown the newest and then replays an old one.
    let mirror = mirror_of(old.note().to_string()).await;
    let replay = [format!("http://{mirror}"), nodes[0].clone()];
    watch(&rehearsal, &state, &replay).await.ended_with(0);
    let alone = [format!("http://{mirror}")];
    // A single source gives nothing to compare with, so the result is unchecked, not refuted.
    watch(&rehearsal, &state, &alone).await.ended_with(2);
}
