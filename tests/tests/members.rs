//! The organisations replace a node while stations keep submitting. The new node learns, answers, votes and cosigns,
//! and the old one is cut off permanently. No acknowledged record is lost.

use crate::prelude::*;
use base64::Engine as _;
use tamga_author::author::{node_add, node_remove, node_set_role};
use tamga_device::{Question, TcpDial, VerifiedBytes};
use tamga_ledger::ids::Nonce;
use tamga_ledger::inquiry::{Answer, Inquiry, VoterPresence};
use tamga_ledger::kinds::{AttestedVoter, IdentificationMethod, NodeRole, RemovalReason};
use tamga_ledger::nodes::Nodes;
use tamga_ledger::tree::LeafIndex;
use tamga_node::config::Peer;
use tamga_tests::files::change_file;
use tamga_tests::world::unit;

const SOME: usize = 60;
/// The node that joins.
const NEW: u32 = 4;
const OLD: u32 = 3;
/// The exit code of `tamga-node run` when the node must not return under its id.
const NEW_ID: i32 = 3;

async fn decide(rehearsal: &Rehearsal, change: &Governance) -> (Submission, Judgement) {
    let record = rehearsal.decision(change);
    let judged = rehearsal.accepted(&record).await;
    (record, judged)
}

/// Returns the Raft role of node `id` according to node `told_by`, or `None` if it is no longer a member.
async fn member(rehearsal: &Rehearsal, told_by: u32, id: u32) -> Result<Option<String>, String> {
    let status = rehearsal.status(told_by).await?;
    let nodes = status["nodes"].as_array().ok_or("no nodes")?.clone();
    let node = nodes.into_iter().find(|node| node["id"].as_u64() == Some(u64::from(id)));
    Ok(node.and_then(|node| node["member"].as_str().map(str::to_owned)))
}

async fn becomes(rehearsal: &Rehearsal, id: u32, what: Option<&str>) {
    for told_by in [1, 2] {
        until("the members as decided", async || match member(rehearsal, told_by, id).await? {
            found if found.as_deref() == what => Ok(()),
            found => Err(format!("node {told_by} says that node {id} is {found:?}, not {what:?}")),
        })
        .await;
    }
}

/// A client of one node that the genesis record does not know; `joined` proves that the organisations added it.
fn client_of_new(rehearsal: &Rehearsal, joined: &VerifiedBytes) -> DeviceClient {
    let trust = Arc::clone(&rehearsal.world.trust);
    let mut nodes = Nodes::of_genesis(trust.election());
    let endpoint = [rehearsal.endpoint_of(NEW)];
    let client = |nodes: &Nodes| {
        let options = DeviceOptions::default();
        DeviceClient::of_nodes(Arc::clone(&trust), nodes, &endpoint, options, Arc::new(TcpDial), Arc::new(OsEntropy))
    };
    assert!(client(&nodes).is_err(), "nobody is trusted on first use");
    assert!(nodes.learn(&joined.receipt, &trust));
    client(&nodes).unwrap()
}

/// Posts the same inquiry as CBOR and as JSON. An unauthorised caller learns only why it was rejected.
async fn over_http(rehearsal: &Rehearsal, question: &Question, admitted: Option<LeafIndex>) {
    let world = &rehearsal.world;
    let address = rehearsal.public(1);
    let key = world.keys.registry();
    let inquiry = Inquiry {
        version: 1,
        election: *world.trust.election_id(),
        node: 1,
        key: public_key(&key).id(),
        at_ms: SystemClock.now_ms(),
        nonce: Nonce([7; 16]),
        home_station: question.home_station,
        tag: question.tag,
        standing: Vec::new(),
    };
    let sent = inquiry.sign(&key);
    let promise_key = world.trust.registry().promise_keys(1).next().unwrap();
    let verified = |bytes: &[u8]| Answer::verify(bytes, &inquiry, &sent, &promise_key).unwrap();
    let ask = async |media: &str, body: &[u8]| http::post(address, "/api/v1/inquiries", media, body).await.unwrap();
    let plain = ask("application/cbor", &sent).await;
    assert_eq!((plain.status, plain.header("cache-control")), (200, Some("no-store")), "{}", plain.text());
    assert_eq!((verified(&plain.body).listed, verified(&plain.body).admitted), (true, admitted));
    let packed = json!({ "inquiry": BASE64.encode(&sent) }).to_string();
    let packed = ask("application/json", packed.as_bytes()).await.json();
    assert!(verified(&BASE64.decode(packed["answer"].as_str().unwrap()).unwrap()).listed);
    let mut forged = sent.clone();
    *forged.last_mut().unwrap() ^= 1;
    let stranger = Inquiry { key: public_key(&world.commission).id(), ..inquiry.clone() }.sign(&world.commission);
    let long = vec![0; 9_000];
    for (media, body, status) in [
        ("application/cbor", &forged[..], 403),
        ("application/cbor", &stranger[..], 403),
        ("application/cbor", &b"no"[..], 400),
        ("application/json", &b"{}"[..], 400),
        ("application/cbor", &long[..], 400),
        ("text/plain", &sent[..], 415),
    ] {
        let refused = ask(media, body).await;
        assert_eq!(refused.status, status, "{}", refused.text());
        assert!(!refused.text().contains(&inquiry.tag.to_string()));
    }
    // An inquiry cannot be put in a URL.
    assert_eq!(get(address, "/api/v1/inquiries").await.unwrap().status, 405);
}

/// Asks a node about a voter, as the registry and as the device at which the voter is present.
async fn admitted(rehearsal: &Rehearsal, client: &DeviceClient, voter: Voter) -> Option<LeafIndex> {
    let world = &rehearsal.world;
    let now_ms = SystemClock.now_ms();
    let of_registry = Question { home_station: voter.home, tag: world.tag(voter), standing: None };
    let answer = client.inquire(&of_registry, &world.keys.registry(), now_ms).await.unwrap().answer;
    assert!(answer.listed);
    let device = world.keys.device(1);
    let attested = AttestedVoter {
        unit: unit(1),
        device: public_key(&device).id(),
        tag: of_registry.tag,
        home_station: voter.home,
        method: IdentificationMethod::Fingerprint.code(),
    };
    let standing = VoterPresence {
        unit: unit(1),
        method: IdentificationMethod::Fingerprint.code(),
        attestation: world.registry.attest(&attested, now_ms),
    };
    let of_device = Question { standing: Some(standing), ..of_registry.clone() };
    let again = client.inquire(&of_device, &device, now_ms).await.unwrap().answer;
    assert_eq!(again.admitted, answer.admitted);
    assert!(again.size >= answer.size);
    // Nobody else learns anything: neither a device without the voter or with another device's voter, nor the
    // commission.
    let strangers =
        [(&of_registry, device), (&of_device, world.keys.device(2)), (&of_registry, world.commission.clone())];
    for (question, key) in strangers {
        let refused = client.inquire(question, &key, now_ms).await.unwrap_err().to_string();
        assert!(refused.contains("PermissionDenied"), "{refused}");
    }
    over_http(rehearsal, &of_registry, answer.admitted).await;
    let late = client.inquire(&of_registry, &world.keys.registry(), now_ms - 120_000).await.unwrap_err().to_string();
    assert!(late.contains("check the clock"), "{late}");
    answer.admitted
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn organisation_replaces_its_node_without_downtime() {
    let mut rehearsal = Rehearsal::open(Plan::with_nodes(3)).await;
    rehearsal.keep_addresses();

    // The new node starts before anybody has decided on it, and knows the address of one node only. It is not let in.
    let node = rehearsal.successor(NEW, OLD);
    rehearsal.join(&node);
    until("the new node to be refused", async || {
        let log = rehearsal.log(1);
        if log.contains("refused a connection to the listener for nodes") { Ok(()) } else { Err(log) }
    })
    .await;

    // Added as a learner, it catches up and serves. Nobody's configuration was changed.
    let organisation = format!("org-{OLD}");
    let (record, judged) = decide(&rehearsal, &node_add(&organisation, NodeRole::Learner, node.public.clone())).await;
    becomes(&rehearsal, NEW, Some("learner")).await;
    rehearsal.serves(NEW).await;
    let joined = rehearsal.receipt(&record, &judged).await;

    // A learner's reads are linearizable: it knows of an admission that was acknowledged a moment ago.
    let learner = client_of_new(&rehearsal, &joined);
    let voter = Voter { home: 1, number: 7 };
    assert_eq!(admitted(&rehearsal, &learner, voter).await, None);
    let (_, judged) = rehearsal.admit(1, voter).await;
    assert_eq!(admitted(&rehearsal, &learner, voter).await, Some(judged.leaf));

    // It is promoted and replaces the old node, while stations keep submitting.
    let load = Load::begin(&rehearsal);
    load.more(SOME).await;
    decide(&rehearsal, &node_set_role(NEW, NodeRole::Voter)).await;
    becomes(&rehearsal, NEW, Some("voter")).await;
    load.more(SOME).await;
    // The old node shuts down cleanly first, so that its promised records are sequenced. Then it is removed.
    assert!(rehearsal.node_mut(OLD).end_in_order().await.is_some_and(|status| status.success()));
    let (_, removed) = decide(&rehearsal, &node_remove(OLD, RemovalReason::Replaced)).await;
    becomes(&rehearsal, OLD, None).await;
    load.more(SOME).await;

    // It is not let in any more, and its id is used up.
    let before = rehearsal.log(1).matches("refused a connection").count();
    rehearsal.node_mut(OLD).restart().unwrap();
    until("the removed node to be refused", async || {
        let found = rehearsal.log(1).matches("refused a connection").count();
        if found > before { Ok(()) } else { Err(found) }
    })
    .await;
    assert!(!get(rehearsal.public(1), "/en/").await.unwrap().text().contains("node-warning"));
    for path in ["/en/", "/en/stations/1"] {
        until("the removed node to warn its readers", async || {
            let _ = rehearsal.node_mut(OLD).ready().await;
            let page = get(rehearsal.public(OLD), path).await.map_err(|error| error.to_string())?;
            if page.text().contains("Its figures may be out of date") { Ok(()) } else { Err(path.to_owned()) }
        })
        .await;
    }
    rehearsal.node_mut(OLD).kill().await;
    let again = generate_node(&OsEntropy, OLD, "org-3/again").unwrap();
    let reuse = rehearsal.decision(&node_add(&organisation, NodeRole::Voter, again.public));
    assert_eq!(rehearsal.judged(&reuse).await.verdict, Verdict::Refused(Refusal::NodeIdUsed));

    // The quorum now needs the new node: of nodes 1, 2 and 4, two continue without the third.
    rehearsal.node_mut(2).kill().await;
    load.more(SOME).await;
    rehearsal.restart(2).await;

    let acknowledged = load.end().await;
    let last = acknowledged.iter().filter_map(|one| one.promise.judged.as_ref()).map(|judged| judged.leaf).max();
    assert!(last > Some(removed.leaf));
    // The new node cosigns for its organisation, so all three have signed, as the policy demands.
    let agreed = rehearsal.agreed([1, 2, NEW]).await;
    assert_eq!(agreed.organisations().len(), 3);
    for one in &acknowledged {
        let receipt = rehearsal.client_alone(1).receipt(&one.promise.record, GENEROUS).await;
        assert!(receipt.is_ok(), "{one:?}: {receipt:?}");
    }

    // After a power cut, only Raft's membership has the addresses, if the new node was told of the removed one alone.
    rehearsal.node_mut(NEW).configure(|config| config.peers[0].id = OLD).unwrap();
    rehearsal.check_restart(&[1, 2, NEW]).await;
}

/// A node loses its disk. Under its old id it exits and says why, whatever its role. The others continue, and a node
/// with a new id replaces it.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_node_whose_disk_is_lost_never_comes_back_under_its_id_and_is_replaced() {
    let mut rehearsal = Rehearsal::open(Plan::with_nodes(3)).await;
    let load = Load::begin(&rehearsal);
    load.more(SOME).await;
    let data = rehearsal.data(OLD);
    rehearsal.node_mut(OLD).kill().await;
    for _again in 0..2 {
        std::fs::remove_dir_all(&data).unwrap();
        std::fs::create_dir(&data).unwrap();
        rehearsal.node_mut(OLD).restart().unwrap();
        let ended = rehearsal.node_mut(OLD).ended_within(GENEROUS).await;
        assert_eq!(ended.and_then(|status| status.code()), Some(NEW_ID), "{}", rehearsal.log(OLD));
        load.more(SOME / 2).await;
    }
    let log = rehearsal.log(OLD);
    assert!(log.contains("node 3 has run before") && log.contains("docs/guides/operations.md"), "{log}");

    let node = rehearsal.successor(NEW, OLD);
    decide(&rehearsal, &node_add(&format!("org-{OLD}"), NodeRole::Voter, node.public.clone())).await;
    rehearsal.join(&node);
    becomes(&rehearsal, NEW, Some("voter")).await;
    rehearsal.serves(NEW).await;
    decide(&rehearsal, &node_remove(OLD, RemovalReason::Replaced)).await;
    becomes(&rehearsal, OLD, None).await;
    // The decision is applied before Raft has changed its voters. Until then, nodes 1 and 2 are both needed.
    for id in [1, 2, NEW] {
        until("the removed node to lose its vote", async || {
            let voters = rehearsal.status(id).await?["removed_voters"].clone();
            if voters.as_array().is_some_and(Vec::is_empty) { Ok(()) } else { Err(format!("node {id}: {voters}")) }
        })
        .await;
    }

    // The policy was not renewed, and the successor has used up the standby key.
    let publication = rehearsal.status(1).await.unwrap()["publication"].take();
    assert_eq!(publication["withdrawn_keys"], serde_json::json!(["org-3/node-3"]));
    assert_eq!(publication["spent_standby_keys"], serde_json::json!(["org-3"]));

    // Of nodes 1, 2 and 4, two continue without the third. All three cosign.
    rehearsal.node_mut(2).kill().await;
    load.more(SOME).await;
    rehearsal.restart(2).await;
    let acknowledged = load.end().await;
    assert_eq!(rehearsal.agreed([1, 2, NEW]).await.organisations().len(), 3);
    for one in &acknowledged {
        let receipt = rehearsal.client_alone(1).receipt(&one.promise.record, GENEROUS).await;
        assert!(receipt.is_ok(), "{one:?}: {receipt:?}");
    }
    rehearsal.check_restart(&[1, 2, NEW]).await;
}

/// The genesis record does not have the key of the only node that the newest one is configured with.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn node_joins_and_is_repaired_through_an_added_node_and_a_pin_learns_of_both() {
    let mut rehearsal = Rehearsal::open(Plan::with_nodes(3)).await;
    let folder = rehearsal.folder().to_owned();
    let client = |line: &str| Program::new(tamga()).at_home(&folder).line("--json").line(line);
    client(&format!("trust add e {} {}", rehearsal.world.trust.election_id(), rehearsal.url(1))).check().await;
    for (id, peer) in [(4, 1), (5, 4)] {
        let node = generate_node(&OsEntropy, id, &format!("org-3/node-{id}")).unwrap();
        let address = rehearsal.node(peer).config().unwrap().listen.peer.to_string();
        rehearsal.cluster.join(&node, &folder, &tamga_node(), vec![Peer { id: peer, address }]).unwrap();
        decide(&rehearsal, &node_add("org-3", NodeRole::Learner, node.public.clone())).await;
        rehearsal.serves(id).await;
        rehearsal.agreed(1..=id).await;
    }
    let expected = json!([1, 4, 5].map(|id| json!({ "address": rehearsal.url(id), "node": id })));
    until("the pin to learn of the added nodes", async || {
        client("checkpoint e").check().await;
        let servers = client("trust list").run().await.json()["elections"]["e"]["servers"].take();
        if servers == expected { Ok(()) } else { Err(servers) }
    })
    .await;

    // The repair starts from the configured peer, or from Raft's membership if that peer is gone.
    let config = rehearsal.config_file(5);
    for is_peer_gone in [false, true] {
        rehearsal.agreed([1, 5]).await;
        rehearsal.node_mut(5).kill().await;
        if is_peer_gone {
            rehearsal.node_mut(4).kill().await;
        }
        change_file(rehearsal.data(5).join("ledger/entries/00000000.seg"), |bytes| flip_middle(bytes));
        let done = run(tamga_node(), &["repair", "--config", &config, "--json"]).await.ended_with(0).json();
        assert_eq!(done["outcome"], "repaired", "{done:#}");
        rehearsal.restart(5).await;
    }
    rehearsal.check_restart(&[1, 2, 3, 4, 5]).await;
}

/// A node that joined after genesis is repaired like any other. It learns the membership from its saved state, and from
/// the signed decisions of the one node that it can reach.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_node_that_was_added_is_repaired_from_the_others() {
    const ADDED: u32 = 5;
    let mut rehearsal = Rehearsal::open(Plan::with_nodes(4)).await;
    let node = generate_node(&OsEntropy, ADDED, "org-4/node-5").unwrap();
    let folder = rehearsal.folder().to_owned();
    let repair = async |json: bool| {
        let config = folder.join("node-5/node.toml");
        let arguments = ["repair", "--config", config.to_str().unwrap(), "--json"];
        run(tamga_node(), &arguments[..if json { 4 } else { 3 }]).await
    };
    rehearsal.join(&node);
    // No decision has added the node yet, so no peer can identify it.
    rehearsal.node_mut(ADDED).kill().await;
    let stranger = repair(false).await.ended_with(1);
    assert!(stranger.err.contains("names node 5"), "{stranger:?}");
    decide(&rehearsal, &node_add("org-4", NodeRole::Learner, node.public.clone())).await;
    rehearsal.restart(ADDED).await;
    becomes(&rehearsal, ADDED, Some("learner")).await;
    for number in 0..20 {
        rehearsal.admit(1, Voter { home: 1, number }).await;
    }
    // First without a saved state, then with one.
    for stopped_in_order in [false, true] {
        rehearsal.agreed([1, 2, 3, 4, ADDED]).await;
        if stopped_in_order {
            assert!(rehearsal.node_mut(ADDED).end_in_order().await.is_some_and(|status| status.success()));
        } else {
            rehearsal.node_mut(ADDED).kill().await;
        }
        let state = rehearsal.data(ADDED).join("state/head");
        assert_eq!(state.exists(), stopped_in_order, "{}", state.display());
        let entries = rehearsal.data(ADDED).join("ledger/entries/00000000.seg");
        change_file(&entries, |bytes| flip_middle(bytes));
        let done = repair(true).await.ended_with(0).json();
        assert_eq!(done["outcome"], "repaired", "{done:#}");
        let peers = done["peers"].to_string();
        for id in 1..=4 {
            assert!(peers.contains(&format!("node {id} (")), "{peers}");
        }
        rehearsal.restart(ADDED).await;
    }
    let agreed = rehearsal.agreed([1, 2, 3, 4, ADDED]).await;
    assert!(agreed.checkpoint().size.get() > 20);
    rehearsal.check_restart(&[1, 2, 3, 4, ADDED]).await;
}
