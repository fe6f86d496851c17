//! `tamga watch` as people run it: for hours, with a webhook, a command, and a view on a terminal.

use crate::prelude::*;
use std::process::Stdio;
use tokio::io::AsyncWriteExt as _;

type Posted = Arc<Mutex<Vec<Value>>>;

/// Starts a webhook that keeps the bodies posted to it.
async fn webhook() -> (SocketAddr, Posted) {
    let posted = Posted::default();
    let kept = Arc::clone(&posted);
    let keep = async move |body: String| {
        kept.lock().unwrap().push(serde_json::from_str(&body).unwrap());
        StatusCode::NO_CONTENT
    };
    (http::serve(Router::new().fallback(keep)).await.0, posted)
}

fn urls(rehearsal: &Rehearsal) -> Vec<String> {
    rehearsal.ids().map(|node| rehearsal.url(node)).collect()
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn an_alarm_reaches_the_webhook_the_command_and_the_exit_code_once() {
    let rehearsal = Rehearsal::open(Plan::with_nodes(3)).await;
    let folder = tempfile::tempdir().unwrap();
    let path = |name: &str| folder.path().join(name).to_str().unwrap().to_owned();
    let (hook, posted) = webhook().await;
    let genesis = rehearsal.world.trust.election_id().to_string();
    let state = path("state");
    let told = path("told.json");
    let url = format!("http://{hook}");
    let command = format!("cat >> {told}");
    let options = [
        "watch",
        "--plain",
        "--interval",
        "1",
        "--exit-on-alarm",
        "--genesis",
        &genesis,
        "--state",
        &state,
        "--webhook",
        &url,
        "--command",
        &command,
    ];
    // No server listens at these, and no other test is given them.
    let closed = ReservedPort::several(2).unwrap();
    let dead = format!("http://{}", closed[0].address());
    let mut arguments = options.to_vec();
    let nodes = urls(&rehearsal);
    arguments.extend(nodes.iter().map(String::as_str));
    arguments.push(&dead);
    // Nobody has lied, and one source could not be checked.
    let ran = run(tamga(), &arguments).await.ended_with(2);
    assert!(ran.out.contains("unreachable") && ran.out.contains(&dead) && ran.out.contains(" UTC "), "{ran:?}");
    let posted = posted.lock().unwrap().clone();
    assert_eq!(posted.len(), 1, "{posted:?}");
    assert_eq!((&posted[0]["alarm"], &posted[0]["about"]), (&json!("unreachable"), &json!(dead)));
    let written: Value = serde_json::from_slice(&std::fs::read(&told).unwrap()).unwrap();
    assert_eq!(written, posted[0]);

    // An unreachable webhook stops neither the command from running nor the watcher from watching.
    let gone = format!("http://{}", closed[1].address());
    let arguments: Vec<&str> = arguments.iter().map(|word| if *word == url { gone.as_str() } else { word }).collect();
    std::fs::remove_file(&told).unwrap();
    std::fs::remove_dir_all(&state).unwrap();
    let ran = run(tamga(), &arguments).await.ended_with(2);
    assert!(ran.err.contains("the webhook failed"), "{ran:?}");
    assert!(std::fs::metadata(&told).is_ok());
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn watch_screen_shows_each_source_and_quits_on_a_key_press() {
    let rehearsal = Rehearsal::open(Plan::with_nodes(3)).await;
    let folder = tempfile::tempdir().unwrap();
    let screen = folder.path().join("screen");
    let state = folder.path().join("state");
    let genesis = rehearsal.world.trust.election_id().to_string();
    let watch = format!(
        "stty cols 120 rows 40; {} watch --interval 1 --genesis {genesis} --state {} {}",
        tamga().display(),
        state.display(),
        urls(&rehearsal).join(" ")
    );
    // `script` gives it a terminal.
    let mut program = Command::new("script")
        .args(["--quiet", "--return", "--flush", "--command", &watch, screen.to_str().unwrap()])
        .stdin(Stdio::piped())
        .stdout(Stdio::null())
        .kill_on_drop(true)
        .spawn()
        .unwrap();
    let seen = || String::from_utf8_lossy(&std::fs::read(&screen).unwrap_or_default()).into_owned();
    until("the first look", async || {
        let seen = seen();
        // The screen is painted cell by cell, so look for words rather than lines.
        let all = ["no", "problems", "confirmed", "organisations", "source"].iter().all(|word| seen.contains(word));
        if all && urls(&rehearsal).iter().all(|url| seen.contains(url)) { Ok(()) } else { Err(seen) }
    })
    .await;
    rehearsal.admit(1, Voter { home: 1, number: 3 }).await;
    let published = rehearsal.agreed(rehearsal.ids()).await.checkpoint().size.to_string();
    until("the new size", async || if seen().contains(&published) { Ok(()) } else { Err(seen()) }).await;
    program.stdin.as_mut().unwrap().write_all(b"q").await.unwrap();
    let status = timeout(GENEROUS, program.wait()).await.unwrap().unwrap();
    assert!(status.success(), "{status}");
    // The terminal is restored.
    assert!(seen().contains("\u{1b}[?1049l"));
}
