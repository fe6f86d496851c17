//! Runs the guide to following the log against four nodes, and then against a node that lies.

use crate::prelude::*;
use axum::extract::Request;
use base64::Engine as _;
use std::process::Stdio;
use tokio::io::{AsyncBufReadExt as _, BufReader};

const JAVA: &str = "java -cp target/classes:target/dependency/* Follow";

/// Starts a server that answers like `node`, except that `change` edits the body of the response to each path.
async fn start_liar(
    node: SocketAddr,
    change: impl Fn(&str, String) -> String + Clone + Send + Sync + 'static,
) -> String {
    let answer = move |request: Request| async move {
        let answer = get(node, &request.uri().to_string()).await.unwrap();
        let media = [("content-type", answer.header("content-type").unwrap().to_owned())];
        let body = match String::from_utf8(answer.body) {
            Ok(text) => change(request.uri().path(), text).into_bytes(),
            Err(binary) => binary.into_bytes(),
        };
        (StatusCode::from_u16(answer.status).unwrap(), media, body)
    };
    format!("http://{}", http::serve(Router::new().fallback(answer)).await.0)
}

/// Keeps only the signature of the policy's log key, and those of the first `cosigners` organisations' nodes.
fn strip_note(note: &str, policy: &str, cosigners: usize) -> String {
    let log_key = policy.lines().find_map(|line| line.strip_prefix("log ")).unwrap();
    let (text, lines) = note.split_once("\n\n").unwrap();
    let (logs, others): (Vec<&str>, Vec<&str>) =
        lines.lines().partition(|line| line.split(' ').nth(1) == log_key.split('+').next());
    let is_shared = |line: &&str| {
        let signature = BASE64.decode(line.rsplit(' ').next().unwrap()).unwrap();
        Some(hex::encode(&signature[..4]).as_str()) == log_key.split('+').nth(1)
    };
    // A repeated line must count only once.
    let others = others.into_iter().take(cosigners).flat_map(|line| [line; 3]);
    logs.into_iter().filter(is_shared).chain(others).fold(format!("{text}\n\n"), |note, line| note + line + "\n")
}

fn alter_first_entry(path: &str, body: String) -> String {
    if path != "/api/v1/entries" {
        return body;
    }
    let mut page: Value = serde_json::from_str(&body).unwrap();
    page["items"][0]["raw"] = page["items"][1]["raw"].clone();
    page.to_string()
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = ".ci/release stories: needs curl, jq, Go, Java and Maven"]
async fn guide_follows_the_log_and_its_examples_require_the_quorum() {
    let rehearsal = Rehearsal::open(Plan::whole_day(4)).await;
    day::pass(&rehearsal).await;
    rehearsal.signed_by_all(1).await;

    let mut reader = Reader::new();
    reader.copy_from_repository("client/verify/examples");
    reader.substitute("URL", &rehearsal.url(1));
    reader.substitute("DIGEST", &rehearsal.world.trust.election_id().to_string());
    reader.follow("docs/guides/follow-the-log.md", "").await;

    let policy_file = reader.desk().join("client/verify/examples/policy.txt");
    let policy = std::fs::read_to_string(&policy_file).unwrap();
    let policy_file = policy_file.display();
    let mut liars = vec![(start_liar(rehearsal.public(1), alter_first_entry).await, "is not in the")];
    for cosigners in [0, 1] {
        let policy = policy.clone();
        let strip = move |path: &str, body: String| match path {
            "/checkpoint" => strip_note(&body, &policy, cosigners),
            _ => body,
        };
        let liar = start_liar(rehearsal.public(1), strip).await;
        assert_eq!(reader.run(0, &format!("! tamga log {liar} --genesis DIGEST")).await.out, "");
        liars.push((liar, "lacks the organisations' quorum"));
    }
    for (liar, reason) in liars {
        let entries = format!("curl -s '{liar}/api/v1/entries?kind=protocol' | jq -c '.items[]' > entries");
        let script = format!("{entries} && ../curl/verify.sh {liar} {policy_file} < entries");
        for command in [script, format!("{JAVA} {liar} {policy_file} protocol")] {
            let refused = reader.run(1, &command).await;
            assert!(refused.out.is_empty() && refused.err.contains(reason), "{refused:?}");
        }
    }

    // The Java example proves that each new checkpoint extends the last.
    let line = format!("{} {} {policy_file} custody --follow", JAVA.trim_start_matches("java "), rehearsal.url(1));
    let java = Program::new("java").line(&line).in_folder(reader.desk().join("client/verify/examples/java"));
    day::enter_printer(&rehearsal).await;
    let mut follower = Command::from(java.command()).stdout(Stdio::piped()).kill_on_drop(true).spawn().unwrap();
    let mut lines = BufReader::new(follower.stdout.take().unwrap()).lines();
    let mut expect_entries = async |count: usize| {
        for _ in 0..count {
            assert!(
                timeout(GENEROUS, lines.next_line()).await.unwrap().unwrap().unwrap().starts_with("verified entry")
            );
        }
    };
    expect_entries(1).await;
    day::enter_equipment(&rehearsal).await;
    expect_entries(7).await;
}
