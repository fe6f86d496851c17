//! A commission files an act with its scan and an observer files a complaint. The files outlast an outage and a damaged
//! disk, reach copies and courts, and can be taken down.

use crate::prelude::*;
use std::fs;
use tamga_device::documents::{DocumentQueue, UploadError};
use tamga_device::{Connection, Dial, Dialing, TcpDial};
use tamga_ledger::documents::{Document, NewPage, Secrecy};
use tamga_ledger::kinds::LegalAct;
use tamga_tests::http::ask;

/// Returns a JPEG image that is padded to 200 KB, so that it travels in several parts. `metadata` precedes its frame.
pub(crate) fn photograph(metadata: &[u8], shade: u8) -> Vec<u8> {
    let image = jpeg(&shade.to_string());
    [b"\xff\xd8", metadata, &image[2..image.len() - 2], &vec![shade; 200_000], b"\xff\xd9"].concat()
}

fn digest_of(file: &[u8]) -> Digest {
    Document::from_file(file).unwrap().digest()
}

fn key(desk: &Desk<'_>, organisation: &str) -> String {
    desk.path(&format!("organisations/{organisation}/record.key"))
}

/// Runs a command that names the ledger after `before`.
async fn on_ledger(desk: &Desk<'_>, before: &[&str], after: &[&str]) -> ProgramOutput {
    desk.tamga(&[before, &[&desk.url, "--genesis", &desk.genesis], after].concat()).await
}

/// Drafts and submits a record. Returns the output of `submit`.
async fn submit(desk: &Desk<'_>, by: &str, command: &[&str], details: &[&str]) -> ProgramOutput {
    let draft = desk.path("draft.cbor");
    on_ledger(desk, command, &[&["--by", by, "--out", &draft], details].concat()).await.ended_with(0);
    on_ledger(desk, &["record", "submit", &draft], &["--yes", "--key", &key(desk, by)]).await.ended_with(0)
}

/// Files an act whose photograph has a location. Returns the photograph's path and the output of `submit`.
async fn file_act(desk: &Desk<'_>) -> (String, ProgramOutput) {
    let original = desk.path("act.jpg");
    fs::write(&original, photograph(b"\xff\xfe\0\x0842.87N", 1)).unwrap();
    let act = ["--number", "1", "--date", "2025-12-05", "--issuer", "central", "--station", "1"];
    let details = [&act[..], &["--document", &original]].concat();
    let submitted = submit(desk, "org-1", &["record", "draft", "act", "annul"], &details).await;
    (original, submitted)
}

async fn audit(desk: &Desk<'_>, place: &str) -> Value {
    desk.tamga(&["audit", place, "--genesis", &desk.genesis]).await.ended_with(0).json()["documents"].clone()
}

async fn until_served(rehearsal: &Rehearsal, node: u32, file: &[u8]) {
    let path = format!("/documents/{}", digest_of(file));
    wait_for(rehearsal.public(node), &path, |answer| answer.body == file).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn filed_documents_survive_faults_reach_copies_and_can_be_taken_down() {
    let mut rehearsal = Rehearsal::open(Plan::with_nodes(4)).await;
    let scan = photograph(b"", 1);
    let name = format!("documents/{}", digest_of(&scan));
    rehearsal.node_mut(4).kill().await;
    let desk = Desk::new(&rehearsal);
    let (original, submitted) = file_act(&desk).await;
    for node in [1, 2, 3] {
        assert!(fs::read(rehearsal.data(node).join(&name)).is_ok_and(|file| file == scan), "{submitted:?}");
    }
    let again = on_ledger(&desk, &["documents", "send", &desk.path("draft.cbor")], &[]).await.ended_with(0).json();
    assert_eq!(again["documents"][0]["status"], "stored", "{again:#}");

    rehearsal.restart(4).await;
    until_served(&rehearsal, 4, &scan).await;
    fs::write(rehearsal.data(1).join(&name), photograph(b"", 2)).unwrap();
    until_served(&rehearsal, 1, &scan).await;

    let desk = Desk::new(&rehearsal);
    check_ranges(&desk, &name, &scan).await;
    check_bundle(&desk, &original).await;
    check_complaint(&desk).await;
    check_copies(&desk, &name, &scan).await;
    check_takedown(&desk, &name, digest_of(&scan)).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn version_3_bundles_its_documents_and_can_take_them_down() {
    let rehearsal = Rehearsal::start(Plan { rules: 3, ..Plan::with_nodes(4) }).await;
    for record in rehearsal.world.definition_records() {
        rehearsal.accepted(&record).await;
    }
    let desk = Desk::new(&rehearsal);
    let scan = photograph(b"", 1);
    let name = format!("documents/{}", digest_of(&scan));
    // Commands no longer draft acts for such a ledger.
    let document = Document::from_file(&scan).unwrap();
    let record = publish_act(&rehearsal, &document).await;
    rehearsal.client(1).upload_document(record, &document, Secrecy::Public).await.unwrap();
    until_served(&rehearsal, 1, &scan).await;
    desk.write("act.jpg", &scan);
    check_bundle(&desk, &desk.path("act.jpg")).await;
    desk.tamga(&["mirror", &desk.url, &desk.path("mirror"), "--genesis", &desk.genesis]).await.ended_with(0);
    check_takedown(&desk, &name, digest_of(&scan)).await;
}

/// A download can be resumed, and no `Range` header yields the wrong bytes.
async fn check_ranges(desk: &Desk<'_>, name: &str, scan: &[u8]) {
    let path = format!("/{name}");
    let tag = format!("\"{}\"", digest_of(scan));
    let fetch = async |method: &str, range: &str, tag: &str| {
        ask(desk.rehearsal.public(1), method, &path, &[("Range", range), ("If-Range", tag)]).await.unwrap()
    };
    let length = scan.len();
    let end = length - 1;
    let huge = "9".repeat(30);
    let beyond = format!("5-{huge}");
    for (range, first, last) in
        [("0-0", 0, 0), ("7-", 7, end), ("-2", end - 1, end), ("-999999", 0, end), (&beyond, 5, end)]
    {
        let part = fetch("GET", &format!("bytes={range}"), &tag).await;
        assert_eq!(part.header("content-range").unwrap(), format!("bytes {first}-{last}/{length}"));
        assert!(part.status == 206 && part.body == scan[first..=last], "{range}");
    }
    for range in [format!("bytes={length}-"), format!("bytes={huge}-{huge}"), "bytes=-0".to_owned()] {
        let refusal = fetch("GET", &range, &tag).await;
        assert_eq!((refusal.status, refusal.header("content-range")), (416, Some(&*format!("bytes */{length}"))));
    }
    for range in ["bytes=5-4", "bytes=-", "bytes=+1-2", "bytes=0-1,4-5", "pages=0-1"] {
        let whole = fetch("GET", range, &tag).await;
        assert!(whole.status == 200 && whole.body == scan, "{range}");
    }
    assert_eq!(fetch("GET", "bytes=0-1", "\"another\"").await.status, 200);
    assert_eq!(fetch("HEAD", "bytes=0-1", &tag).await.status, 200);
}

/// Only the parties can read a complaint.
async fn check_complaint(desk: &Desk<'_>) {
    let text = desk.path("complaint.txt");
    fs::write(&text, "Aibek was refused a ballot").unwrap();
    let details = ["--station", "1", "--state", "filed", "--deadline", "2255-01-01 00:00", "--document", &text];
    submit(desk, "org-2", &["record", "draft", "case"], &details).await;
    let listed = until("the complaint to be listed", async || {
        let listed = found(desk.rehearsal.public(1), "/api/v1/documents?station=1").await.json();
        if listed["items"][1]["status"] == "encrypted" { Ok(listed) } else { Err(listed.to_string()) }
    })
    .await;
    let digest = listed["items"][1]["digest"].as_str().unwrap();
    assert_eq!(get(desk.rehearsal.public(1), &format!("/documents/{digest}")).await.unwrap().status, 403);
    let out = desk.path("pages");
    let read =
        async |by| on_ledger(desk, &["documents", "get", digest], &["--out", &out, "--key", &key(desk, by)]).await;
    read("org-3").await.ended_with(2);
    let pages = read("org-1").await.ended_with(0).json();
    assert_eq!(fs::read(pages["files"][0].as_str().unwrap()).unwrap(), fs::read(text).unwrap());
}

/// A mirror and a download have the file, and an audit notices when it is altered or missing.
async fn check_copies(desk: &Desk<'_>, name: &str, scan: &[u8]) {
    for command in ["mirror", "download"] {
        desk.tamga(&[command, &desk.url, &desk.path(command), "--genesis", &desk.genesis]).await.ended_with(0);
        assert!(fs::read(desk.path(&format!("{command}/{name}"))).is_ok_and(|file| file == scan), "{command}");
    }
    let digest = digest_of(scan).to_string();
    let saved = on_ledger(desk, &["documents", "get", &digest], &["--out", &desk.path("pages")]).await.ended_with(0);
    assert!(fs::read(saved.json()["files"][0].as_str().unwrap()).is_ok_and(|file| file == scan));
    let copy = desk.path("download");
    let file = desk.path(&format!("download/{name}"));
    let intact = audit(desk, &copy).await;
    assert_eq!([&intact["intact"], &intact["encrypted"]], [1, 1], "{intact:#}");
    fs::write(&file, photograph(b"", 2)).unwrap();
    assert_eq!(audit(desk, &copy).await["altered"][0]["digest"], digest);
    fs::remove_file(&file).unwrap();
    assert_eq!(audit(desk, &copy).await["missing"][0]["digest"], digest);
}

/// A court's report shows the image, and `verify` tells the original from a forgery.
async fn check_bundle(desk: &Desk<'_>, original: &str) {
    let [bundle, report, forgery] = ["station.tamga", "report.html", "forgery.jpg"].map(|name| desk.path(name));
    on_ledger(desk, &["bundle"], &["--station", "1", "--out", &bundle]).await.ended_with(0);
    let verify =
        async |arguments: &[&str]| desk.tamga(&[&["verify", "--genesis", &desk.genesis], arguments].concat()).await;
    verify(&[&bundle, "--html", &report]).await.ended_with(0);
    assert!(fs::read_to_string(&report).unwrap().contains("src=\"data:image/jpeg;base64,"));
    fs::write(&forgery, photograph(b"", 2)).unwrap();
    verify(&[&bundle, "--document", original]).await.ended_with(0);
    verify(&[original, "--ledger", &desk.url]).await.ended_with(0);
    assert_eq!(verify(&[&forgery, "--ledger", &desk.url]).await.ended_with(2).json()["outcome"], "not-recorded");
    verify(&[&bundle, "--document", &forgery]).await.ended_with(2);
    // Releases up to 0.6.0 kept the documents of older ledgers in a second file, which is still read.
    let whole = fs::read(&bundle).unwrap();
    let (plain, attached) = whole.split_at(CourtBundle::from_bytes(&whole).unwrap().to_bytes().len());
    let (files, _trailer) = attached.split_at(attached.len() - 12);
    let earlier = desk.path("earlier.tamga");
    fs::write(&earlier, plain).unwrap();
    fs::write(format!("{earlier}.documents"), [files, &[0; 4], b"TAMGA/AT"].concat()).unwrap();
    verify(&[&earlier, "--html", &report]).await.ended_with(0);
    assert!(fs::read_to_string(&report).unwrap().contains("src=\"data:image/jpeg;base64,"));
    let mut altered = whole;
    let in_image = altered.len() - 1_000;
    altered[in_image] ^= 2;
    fs::write(&bundle, altered).unwrap();
    verify(&[&bundle]).await.ended_with(1);
}

/// Two organisations cannot take a file down. A quorum removes it from the nodes and from a mirror.
async fn check_takedown(desk: &Desk<'_>, name: &str, digest: Digest) {
    let digest = digest.to_string();
    for (by, status) in [("org-1", 200), ("org-2", 200), ("org-3", 451)] {
        submit(desk, by, &["documents", "take-down", &digest], &["--reason", "decision 2"]).await;
        assert_eq!(get(desk.rehearsal.public(1), &format!("/{name}")).await.unwrap().status, status, "{by}");
    }
    until("the nodes to delete the file", async || {
        let keeper = desk.rehearsal.ids().find(|node| desk.rehearsal.data(*node).join(name).exists());
        keeper.map_or(Ok(()), |node| Err(format!("node {node} has it")))
    })
    .await;
    desk.tamga(&["mirror", &desk.url, &desk.path("mirror"), "--genesis", &desk.genesis]).await.ended_with(0);
    assert!(!fs::exists(desk.path(&format!("mirror/{name}"))).unwrap());
}

/// Publishes an act that names `document`, and returns the record's id.
pub(crate) async fn publish_act(rehearsal: &Rehearsal, document: &Document) -> RecordId {
    let act = LegalAct { document: document.digest(), ..legal_act("1", Issuer::Central, ActEffect::Annul) };
    let world = &rehearsal.world;
    let draft = world.record_builder.legal_act(&[public_key(&world.commission)], Scope::Station(1), &act).unwrap();
    let submission = draft.sign(&[&world.commission]).unwrap();
    let judged = rehearsal.accepted(&submission).await;
    rehearsal.published(1, judged.leaf.get() + 1).await;
    submission.signed.id()
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn queued_pages_stay_on_the_device_until_a_majority_has_them() {
    let mut rehearsal = Rehearsal::open(Plan::with_nodes(3)).await;
    let pages = [1, 2, 3].map(|shade| photograph(b"", shade));
    let document = Document::from_pages(&pages.each_ref().map(|page| NewPage::main(page))).unwrap();
    let record = publish_act(&rehearsal, &document).await;
    let folder = rehearsal.folder().join("queue");
    let open_queue = || DocumentQueue::open(Arc::new(OsDisk), &folder).unwrap();
    open_queue().add(record, &document).unwrap();

    let client = rehearsal.client_alone(1);
    let other = Document::from_file(&pages[0]).unwrap();
    let refused = client.upload_document(record, &other, Secrecy::Public).await;
    assert!(matches!(refused, Err(UploadError::Refused { .. })), "{refused:?}");
    for node in [2, 3] {
        rehearsal.node_mut(node).kill().await;
    }
    assert_eq!(open_queue().deliver(&client, |_| Some(Secrecy::Public)).await.unwrap(), []);
    rehearsal.restart(2).await;
    until("the queue to deliver the document", async || {
        let stored = open_queue().deliver(&client, |_| Some(Secrecy::Public)).await.unwrap();
        if stored == [record] { Ok(()) } else { Err("it is still queued".to_owned()) }
    })
    .await;
    assert!(open_queue().list().is_empty());
    for (digest, file) in document.files() {
        assert!(fs::read(rehearsal.data(2).join(format!("documents/{digest}"))).is_ok_and(|stored| stored == file));
    }
}

/// Opens connections that break once they have sent 120 kB.
#[derive(Debug)]
struct BreakingDial;

impl Dial for BreakingDial {
    fn dial(&self, address: String) -> Dialing {
        Box::pin(async move {
            let (mut from_node, mut to_node) = tokio::io::split(TcpDial.dial(address).await?);
            let (near, far) = tokio::io::duplex(64 << 10);
            let (from_device, mut to_device) = tokio::io::split(far);
            let mut from_device = tokio::io::AsyncReadExt::take(from_device, 120_000);
            tokio::spawn(async move {
                tokio::select! {
                    _ = tokio::io::copy(&mut from_device, &mut to_node) => {}
                    _ = tokio::io::copy(&mut from_node, &mut to_device) => {}
                }
            });
            Ok(Box::new(near) as Box<dyn Connection>)
        })
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn upload_continues_although_no_connection_lasts_for_the_whole_file() {
    let rehearsal = Rehearsal::open(Plan::with_nodes(3)).await;
    let scan = photograph(b"", 1);
    let document = Document::from_file(&scan).unwrap();
    let record = publish_act(&rehearsal, &document).await;
    let trust = Arc::clone(&rehearsal.world.trust);
    let nodes = [rehearsal.endpoint_of(1)];
    let client =
        DeviceClient::new(trust, &nodes, DeviceOptions::default(), Arc::new(BreakingDial), Arc::new(OsEntropy));
    assert_eq!(client.unwrap().upload_document(record, &document, Secrecy::Public).await.unwrap().stored, 1);
    until_served(&rehearsal, 1, &scan).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn uploads_and_downloads_wait_for_the_rate_limit_of_the_only_reachable_node() {
    let mut rehearsal = Rehearsal::open(Plan::with_nodes(3)).await;
    let scan = photograph(b"", 1);
    let document = Document::from_file(&scan).unwrap();
    let record = publish_act(&rehearsal, &document).await;
    // An upload needs two confirmations, and the budget holds only one.
    rehearsal.node(1).configure(|config| (config.limits.cost_per_second, config.limits.cost_burst) = (25, 50)).unwrap();
    rehearsal.node_mut(1).kill().await;
    rehearsal.restart(1).await;
    rehearsal.agreed(rehearsal.ids()).await;

    let client = rehearsal.client_alone(1);
    assert_eq!(client.upload_document(record, &document, Secrecy::Public).await.unwrap().stored, 1);
    for _ in 0..10 {
        assert!(client.fetch_file(document.digest(), None).await.unwrap() == scan);
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = ".ci/upgrade: needs the node of an earlier commit"]
async fn upload_waits_for_an_upgraded_majority_and_the_last_node_fetches_the_file() {
    let before = PathBuf::from(std::env::var_os("TAMGA_NODE_BEFORE").expect("TAMGA_NODE_BEFORE names the older node"));
    let after = tamga_node();
    let mut rehearsal = Rehearsal::open_with(Plan::with_nodes(3), &before).await;
    rehearsal.keep_addresses();
    let switch = async |rehearsal: &mut Rehearsal, node, program: &PathBuf| {
        rehearsal.node_mut(node).upgrade(program);
        assert!(rehearsal.node_mut(node).end_in_order().await.is_some_and(|status| status.success()));
        rehearsal.restart(node).await;
    };
    let scan = photograph(b"", 1);
    let document = Document::from_file(&scan).unwrap();
    let record = publish_act(&rehearsal, &document).await;
    let upload =
        async |rehearsal: &Rehearsal| rehearsal.client(3).upload_document(record, &document, Secrecy::Public).await;

    switch(&mut rehearsal, 1, &after).await;
    switch(&mut rehearsal, 2, &after).await;
    until("a majority to store the file", async || upload(&rehearsal).await.map_err(|error| error.to_string())).await;
    // The older program must also continue from a folder that has documents.
    switch(&mut rehearsal, 2, &before).await;
    switch(&mut rehearsal, 3, &after).await;
    until_served(&rehearsal, 3, &scan).await;
    rehearsal.agreed(rehearsal.ids()).await;
}
