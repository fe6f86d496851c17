//! Checks that every fixed deadline in the product has been reviewed, because a transfer must not have one.
//!
//! Clippy could ban tokio's `timeout`, but each exception would also switch off its other bans, such as the one on
//! bypassing the proxy.

use super::imports::tokenize;
use std::collections::BTreeMap;
use std::path::Path;

/// The folders whose code sends or receives data.
const FOLDERS: [&str; 4] = ["client", "consensus/src/network", "ledger/support", "node"];

/// The files that have deadlines, with their number. For a transfer, use `tamga_net::StallClock` or a `Lane` instead.
const REVIEWED: &[(&str, usize)] = &[
    // These move their deadline while data moves, or limit the wait for one part.
    ("client/apps/inbox/src/phone/upload.rs", 1),
    ("client/device/src/submit.rs", 1),
    ("consensus/src/network/link.rs", 2),
    ("ledger/support/net/src/traffic.rs", 1),
    ("node/src/api/documents.rs", 1),
    // Opening a connection or a stream.
    ("client/apps/commission/src/service/registries.rs", 1),
    ("client/device/src/stream.rs", 1),
    ("client/enrolment/src/connection.rs", 1),
    ("client/registry/src/client.rs", 1),
    ("node/server/src/public.rs", 1),
    ("node/src/server/peer.rs", 1),
    ("node/src/server/tls.rs", 1),
    // A small request with a small answer.
    ("client/apps/station/src/admission/confirm.rs", 1),
    ("client/apps/station/src/admission/connection.rs", 1),
    ("client/apps/station/src/admission/online.rs", 1),
    ("client/registry/src/failover.rs", 2),
    ("consensus/src/network/peer.rs", 5),
    ("node/src/bin/tamga-node/commands/doctor/process.rs", 1),
    ("node/src/core/health.rs", 1),
    ("node/src/roster/peers.rs", 1),
    ("node/src/witnesses/http.rs", 1),
    // The caller stops waiting, and a background task without a deadline finishes the transfer.
    ("client/apps/commission/src/console/pages/case_history.rs", 1),
    ("client/apps/office/src/office/pages.rs", 1),
    ("client/apps/station/src/admission/handover.rs", 1),
    ("client/apps/station/src/context/ledger_facts.rs", 1),
    ("client/apps/station/src/enrolment/app.rs", 2),
    ("client/apps/station/src/enrolment/pages/unlock.rs", 1),
    ("client/apps/station/src/pages/spare/takeover.rs", 1),
    ("client/src/bin/tamga/commands/commission/mod.rs", 1),
    ("client/src/bin/tamga/commands/station/mod.rs", 1),
    ("node/src/leader/unpublished.rs", 1),
    // Waiting for an event in this process.
    ("client/apps/commission/src/console/courier.rs", 1),
    ("client/apps/office/src/office/exchange.rs", 1),
    ("client/src/bin/tamga/commands/results/protocols/rehearse.rs", 1),
    ("node/server/src/accept.rs", 1),
    ("node/src/admin/mod.rs", 1),
    ("node/src/api/capacity.rs", 1),
    ("node/src/apply/state_cache.rs", 1),
    ("node/src/intake/admission.rs", 4),
    ("node/src/intake/proofs.rs", 1),
    ("node/src/leader/relay.rs", 1),
    ("node/src/shared/receipts.rs", 1),
    ("node/src/witnesses/mod.rs", 1),
];

/// Counts the uses of tokio's and tower's timeouts before a file's tests.
fn count_deadlines(source: &str) -> usize {
    let tokens = tokenize(source);
    let tokens: Vec<&str> = tokens.iter().map(String::as_str).collect();
    let end = tokens.windows(3).position(|next| next == ["mod", "tests", "{"]).unwrap_or(tokens.len());
    let is_deadline = |next: &&[&str]| match **next {
        ["fn", ..] => false,
        [_, "timeout" | "timeout_at", "(" | "as"] | [_, "Timeout" | "TimeoutLayer", "::"] => true,
        _ => false,
    };
    let is_asynchronous = tokens.iter().any(|token| ["tokio", "tower", "await"].contains(token));
    if is_asynchronous { tokens[..end].windows(3).filter(is_deadline).count() } else { 0 }
}

#[test]
fn every_fixed_deadline_has_been_reviewed() {
    let root = Path::new(env!("CARGO_MANIFEST_DIR")).join("..");
    let mut found = BTreeMap::new();
    let mut pending = FOLDERS.map(|folder| root.join(folder)).to_vec();
    while let Some(path) = pending.pop() {
        if path.file_stem().is_some_and(|stem| ["tests", "benches", "target"].iter().any(|other| stem == *other)) {
            continue;
        }
        if path.is_dir() {
            pending.extend(path.read_dir().unwrap().map(|entry| entry.unwrap().path()));
        } else if path.extension().is_some_and(|extension| extension == "rs") {
            let name = path.strip_prefix(&root).unwrap().to_str().unwrap().to_owned();
            found.insert(name, count_deadlines(&std::fs::read_to_string(&path).unwrap()));
        }
    }
    for (name, reviewed) in REVIEWED {
        assert_eq!(found.remove(*name), Some(*reviewed), "{name}: check that no deadline covers a transfer");
    }
    found.retain(|_, count| *count > 0);
    assert!(found.is_empty(), "check that none of these deadlines covers a transfer, and list them: {found:?}");
}

#[test]
fn deadline_is_found_however_it_is_written() {
    for (source, expected) in [
        ("async fn f() { tokio::time::timeout(a, b).await; timeout_at(a, b).await; }", 2),
        ("use tokio::time::timeout as limit;", 1),
        ("use tower::ServiceBuilder; fn f() { builder.timeout(a).layer(TimeoutLayer::new(a)) }", 2),
        ("use tokio::time::timeout; fn timeout() {} mod tests { fn f() { timeout(a, b) } }", 0),
    ] {
        assert_eq!(count_deadlines(source), expected, "{source}");
    }
}
