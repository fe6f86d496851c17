//! Tests `tamga mirror` on a real cluster: it is created, updated, killed midway and lied to. A plain web server
//! (Python's `http.server`) serves its output, and `tamga audit` accepts it.

use crate::prelude::*;
use axum::http::Uri;
use std::sync::atomic::{AtomicU32, Ordering};
use tamga_tests::files::read_files;
use tamga_tests::wait::eventually;
use tokio::sync::Notify;

/// Rewrites a response, given its number (from 1), path and bytes. `None` means that the request is never answered.
type Change = Box<dyn Fn(u32, &str, Vec<u8>) -> Option<Vec<u8>> + Send + Sync>;

/// A proxy that rewrites a node's responses. It stops when dropped.
struct Relay {
    address: SocketAddr,
    stalled: Arc<Notify>,
    task: tokio::task::JoinHandle<()>,
}

impl Drop for Relay {
    fn drop(&mut self) {
        self.task.abort();
    }
}

impl Relay {
    async fn before(node: SocketAddr, change: Change) -> Self {
        let stalled = Arc::new(Notify::new());
        let state = Arc::new((change, AtomicU32::new(0), Arc::clone(&stalled)));
        let forward = async move |uri: Uri| {
            let (change, asked, stalled) = &*state;
            let path = uri.to_string();
            let answer = get(node, &path).await.unwrap();
            let number = asked.fetch_add(1, Ordering::Relaxed) + 1;
            let Some(body) = change(number, &path, answer.body) else {
                stalled.notify_one();
                return std::future::pending().await;
            };
            (StatusCode::from_u16(answer.status).unwrap(), body)
        };
        let (address, task) = http::serve(Router::new().fallback(forward)).await;
        Self { address, stalled, task }
    }

    fn url(&self) -> String {
        format!("http://{}", self.address)
    }
}

/// Serves a folder with Python's web server.
async fn serve(folder: &Path) -> (Process, String) {
    let server = Program::new("python3").line("-u -m http.server --bind 127.0.0.1 0 --directory").arg(folder).spawn();
    eventually("the server to name its port", || server.out().contains('\n')).await;
    // "Serving HTTP on 127.0.0.1 port 40123 (http://127.0.0.1:40123/) ..."
    let port: u16 = server.out().split("port ").nth(1).unwrap().split(' ').next().unwrap().parse().unwrap();
    (server, format!("http://127.0.0.1:{port}"))
}

struct Story {
    rehearsal: Rehearsal,
    mirror: PathBuf,
    server: String,
}

impl Story {
    async fn update(&self, source: &str) -> ProgramOutput {
        self.rehearsal.tamga(&["mirror", source, self.mirror.to_str().unwrap()]).await
    }

    /// Audits the mirror through the web server, and returns the number of entries.
    async fn audited(&self) -> u64 {
        let audit = self.rehearsal.tamga(&["audit", &self.server]).await.ended_with(0).json();
        assert_eq!(audit["audit"]["ok"], true, "{audit:#}");
        audit["audit"]["entries"].as_u64().unwrap()
    }

    fn files(&self) -> BTreeMap<PathBuf, Vec<u8>> {
        read_files(&self.mirror)
    }

    fn node(&self, id: u32) -> SocketAddr {
        self.rehearsal.public(id)
    }
}

fn size(answer: &Value) -> u64 {
    answer["checkpoint"]["size"].as_u64().unwrap()
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = ".ci/run: needs Python"]
async fn a_mirror_is_published_by_a_plain_web_server_and_never_shows_what_was_not_audited() {
    let rehearsal = Rehearsal::open(Plan::whole_day(3)).await;
    let mirror = rehearsal.folder().join("published");
    std::fs::create_dir(&mirror).unwrap();
    let (_server, server) = serve(&mirror).await;
    let story = Story { rehearsal, mirror, server };

    // Create the mirror.
    let node = format!("http://{}", story.node(1));
    let made = story.update(&node).await.ended_with(0).json();
    assert_eq!((&made["before"], &made["changed"]), (&Value::Null, &true.into()), "{made:#}");
    assert_eq!(story.audited().await, size(&made));
    let page = story.rehearsal.tamga(&["checkpoint", &story.server]).await.ended_with(0).json();
    assert_eq!(size(&page), size(&made));

    // Update it from another node.
    let day = day::pass(&story.rehearsal).await;
    story.rehearsal.agreed(story.rehearsal.ids()).await;
    let grown = story.update(&format!("http://{}", story.node(2))).await.ended_with(0).json();
    assert_eq!((&grown["before"], size(&grown) > size(&made)), (&made["checkpoint"]["size"], true), "{grown:#}");
    assert_eq!(story.audited().await, size(&grown));

    // Voters come too late and are refused; an update is killed at several requests, and the mirror stays what it was.
    for number in 20..30 {
        let late = story.rehearsal.world.identification(1, Voter { home: 1, number });
        assert!(!story.rehearsal.judged(&late).await.verdict.is_accepted());
    }
    story.rehearsal.agreed(story.rehearsal.ids()).await;
    let before = story.files();
    for asked in [1, 3, 5, 8, 11] {
        let relay =
            Relay::before(story.node(3), Box::new(move |number, _, body| (number < asked).then_some(body))).await;
        let genesis = story.rehearsal.world.trust.election_id().to_string();
        let mirror = ["mirror", &relay.url(), story.mirror.to_str().unwrap(), "--genesis", &genesis];
        let mut update = Program::new(tamga()).args(mirror).spawn();
        relay.stalled.notified().await;
        update.kill();
        assert_eq!(story.files(), before, "killed at request {asked}");
    }
    assert_eq!(story.audited().await, size(&grown));

    // A source that lies about an entry, a tile, or what was signed is refused.
    let lies: [(&str, &str); 3] =
        [("/tile/entries/", "an entry"), ("/blake3/tile/0/", "a tile"), ("/checkpoint", "the checkpoint")];
    for (prefix, name) in lies {
        let change = move |_, path: &str, mut body: Vec<u8>| {
            if path.starts_with(prefix) && !path.starts_with("/checkpoints") {
                // Change the last digit of a checkpoint's size. An unparsable note would not be a signed claim at all.
                let size = body.iter().enumerate().filter(|(_, byte)| **byte == b'\n').nth(1).map(|(at, _)| at - 1);
                let place = if path.starts_with("/checkpoint") { size.unwrap() } else { body.len() / 2 };
                body[place] ^= 1;
            }
            Some(body)
        };
        let relay = Relay::before(story.node(1), Box::new(change)).await;
        let refused = story.update(&relay.url()).await.ended_with(1).json();
        assert_eq!(refused["outcome"], "refuted", "{name}: {refused:#}");
        assert_eq!(story.files(), before, "{name}");
    }
    // A source that is down or behind leaves the mirror unchanged.
    story.update("http://127.0.0.1:9").await.ended_with(2);
    assert_eq!(story.files(), before);

    // The honest source is still accepted afterwards.
    let whole = story.update(&node).await.ended_with(0).json();
    assert_eq!(whole["confidential"], true, "{whole:#}");
    assert_eq!(story.audited().await, size(&whole));
    let again = story.update(&node).await.ended_with(0).json();
    assert_eq!(again["changed"], false);
    the_pages_are_those_of_a_node(&story).await;
    the_manual_leads_a_reader_to_the_same(&story, &day).await;
}

/// Attributes in which a mirror's pages differ from a node's: `node/site/src/files.rs` says why.
const DIFFERENT: [&str; 5] = ["href", "src", "action", "integrity", "data-events"];

/// Strips those attributes from a page, and the scripts that have no others. The share text names the newest saved
/// moment, which may differ on a node. Only a node offers a court bundle for download.
fn alike(page: &str) -> String {
    let mut page = page.to_owned();
    if let Some((before, rest)) = page.split_once("<details class=\"share-text\"") {
        page = format!("{before}{}", rest.split_once("</details>").unwrap().1);
    }
    if let Some((before, rest)) = page.split_once("<p><a href=\"/api/v1/stations/1/bundle\"") {
        page = format!("{before}{}", rest.splitn(3, "</p>").last().unwrap());
    }
    for name in DIFFERENT {
        let start = format!(" {name}=\"");
        while let Some(at) = page.find(&start) {
            let value = at + start.len();
            let end = value + page[value..].find('"').unwrap() + 1;
            page.replace_range(at..end, "");
        }
    }
    page.replace("<script defer></script>", "")
}

/// Strips the banner from a historical page. A mirror's banner also lists the data that it lacks for that time.
fn without_first_note(page: &str) -> String {
    let (before, rest) = page.split_once("<p class=\"note preliminary\">").unwrap();
    format!("{before}{}", rest.split_once("</p>").unwrap().1)
}

/// Checks that a new mirror has the same pages as its source node, and no broken links.
async fn the_pages_are_those_of_a_node(story: &Story) {
    let node = story.node(1);
    let folder = story.rehearsal.folder().join("new");
    let url = format!("http://{node}");
    story.rehearsal.tamga(&["mirror", &url, folder.to_str().unwrap(), "--address", &url]).await.ended_with(0);
    let (_server, server) = serve(&folder).await;
    let server: SocketAddr = server.strip_prefix("http://").unwrap().parse().unwrap();
    let sections =
        ["", "results", "constituencies", "constituencies/1", "stations", "stations/1", "acts", "irregularities"];
    for lang in ["ky", "ru", "en"] {
        for section in
            sections.into_iter().chain(["tables", "verify", "find", "elected", "closest", "candidates/1/1", "votes/1"])
        {
            let address = format!("/{lang}/{section}");
            // Python's server redirects a folder's name to the folder.
            let lies = format!("{}/", address.trim_end_matches('/'));
            let there = found(node, &address).await;
            let here = found(server, &lies).await;
            assert_eq!(alike(here.text()), alike(there.text()), "{address}");
        }
        // Programs find the list of addresses, and voters their own identification.
        for address in ["/api/openapi.json", "/api/v1/admitted", "/admitted/index", "/admitted/leaves/000.p/44"] {
            assert!(found(node, address).await.body == found(server, address).await.body, "{address}");
        }
        for file in ["tables/candidates.csv", "chart/turnout.svg", "chart/1.svg"] {
            let address = format!("/{lang}/{file}");
            assert!(found(node, &address).await.body == found(server, &address).await.body, "{address}");
        }
        let feed = format!("/{lang}/feed.xml");
        let there = found(node, &feed).await;
        let here = found(server, &feed).await;
        // Single records have no pages in a mirror: its browsers read them out of the tiles.
        assert_eq!(here.text(), there.text().replace("/records/", "/verify#"), "{feed}");
    }
    let votes = found(node, "/en/chart/1.svg").await;
    assert!(votes.text().contains(". Counted: "), "other sites show it alone");
    // As of the last checkpoint before a seal, and the first one after it.
    let past: Vec<PathBuf> =
        std::fs::read_dir(folder.join("ru/results")).unwrap().map(|one| one.unwrap().path()).collect();
    let mut compared = 0;
    for moment in past.iter().filter(|path| path.is_dir()) {
        let query = moment.file_name().unwrap().to_str().unwrap();
        // An hour resolves to the last saved moment before it, which may differ on a node.
        if query.contains('-') {
            continue;
        }
        let there = get(node, &format!("/ru/results?{query}")).await.unwrap();
        if there.status == 200 {
            let here = std::fs::read_to_string(moment.join("index.html")).unwrap();
            assert_eq!(alike(&without_first_note(&here)), alike(&without_first_note(there.text())), "{query}");
            compared += 1;
        }
    }
    assert!(compared > 0, "{past:?}");
    for file in walk(&folder).iter().filter(|file| file.extension().is_some_and(|ending| ending == "html")) {
        let page = std::fs::read_to_string(file).unwrap();
        for link in page.split(" href=\"").skip(1).filter_map(|rest| rest.split('"').next()) {
            let link = link.split(['#', '?']).next().unwrap().replace("&amp;", "&");
            let place = file.parent().unwrap().join(&link);
            assert!(
                link.is_empty() || place.is_file() || place.join("index.html").is_file(),
                "{file:?} links to {link}"
            );
        }
    }
    // A link shared from a mirror also works on a node.
    let moved = http::ask(node, "GET", "/ru/results/at=21-00/", &[("accept", "text/html")]).await.unwrap();
    assert_eq!((moved.status, moved.header("location")), (308, Some("/ru/results?at=21-00")));
}

/// Runs the commands that docs/guides/verify.md gives citizens and courts, against a node with its own certificate.
async fn the_manual_leads_a_reader_to_the_same(story: &Story, day: &day::Day) {
    let mut reader = Reader::new();
    let home = reader.desk().display().to_string();
    for variable in ["HOME", "XDG_CONFIG_HOME", "XDG_CACHE_HOME"] {
        reader.set(variable, &home);
    }
    // As the gazette prints it.
    let digest = story.rehearsal.world.trust.election_id().to_string().to_uppercase();
    let groups: Vec<&str> = (0..digest.len()).step_by(4).map(|at| &digest[at..at + 4]).collect();
    reader.substitute("DIGEST", &groups.join(" "));
    reader.substitute("URL", &format!("https://{}", story.rehearsal.public(1)));
    reader.substitute("LEAF", &day.hand_protocols[0].to_string());
    reader.substitute("RECORD", &day.identifications[0].0.signed.id().to_string());
    for part in
        ["Pin the election", "Verify a file", "Audit the whole ledger", "Evidence for a court", "Third-party tools"]
    {
        reader.follow("docs/guides/verify.md", part).await;
    }
    reader.follow("docs/reference/audit.md", "").await;
    reader.follow("docs/reference/exports.md", "").await;
    // Run one round of a command that normally continues until it is stopped.
    let nodes = [("https://ONE:PORT", 1), ("https://TWO:PORT", 2), ("https://MIRROR:PORT", 3)];
    for (word, id) in nodes {
        reader.substitute(word, &format!("https://{}", story.rehearsal.public(id)));
    }
    reader.substitute("https://HOST/alarm", "http://127.0.0.1:9/alarm");
    reader.substitute("--state", "--once --state");
    reader.follow("docs/guides/verify.md", "Watch the nodes").await;
    reader.substitute("HOST:PORT", &story.rehearsal.public(1).to_string());
    reader.substitute("--every 10", "");
    reader.substitute("/srv/tamga", "published");
    reader.follow("docs/guides/publishing.md", "A static mirror").await;
    let steps = reader.steps("docs/reference/api.md", "HTTP and gRPC");
    // `/events` has no end.
    for step in steps.iter().filter(|step| !step.command.contains("/events")) {
        reader.run_step(step).await.unwrap_or_else(|fault| panic!("{fault}"));
    }
}
