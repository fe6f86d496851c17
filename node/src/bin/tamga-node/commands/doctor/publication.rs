//! The checks of a running node's part in publication, and of the keys in the trust policy.

use serde::Deserialize as _;
use serde_json::Value;
use tamga_node::startable::{Progress, PublicationStatus};
use tamga_platform::calendar::iso_utc;

use super::CheckResult;
use super::checks::now_s;

/// `doctor` warns about any organisation that takes longer than this to cosign a checkpoint.
const SIGNED_WITHIN_MS: u64 = 5_000;

pub(super) fn all(status: &Value) -> Vec<CheckResult> {
    let Ok(publication) = PublicationStatus::deserialize(&status["publication"]) else {
        let found = "the running version does not report on publication; restart the node to upgrade it";
        return vec![cosigners(status, true, true), CheckResult::unseen("publication", found)];
    };
    let PublicationStatus { is_listed, must_cosign, spent_standby_keys, withdrawn_keys, .. } = &publication;
    let mut checks = vec![cosigners(status, *must_cosign, *is_listed), progress(status, publication.progress)];
    if !withdrawn_keys.is_empty() {
        let found = format!("removed or replaced keys still count in the trust policy: {}", withdrawn_keys.join(", "));
        let todo =
            "have the organisations sign a new trust policy (docs/guides/operations.md, \"Add or replace a node\")";
        checks.push(CheckResult::to_do("policy", found, todo));
    }
    if !spent_standby_keys.is_empty() {
        let found = format!("a node has held the standby key of {}, so it is spent", spent_standby_keys.join(", "));
        let todo = "have the organisations register a new one (docs/guides/operations.md, \"Add or replace a node\")";
        checks.push(CheckResult::to_do("standby-key", found, todo));
    }
    checks
}

fn progress(status: &Value, progress: Progress) -> CheckResult {
    const NAME: &str = "publication";
    let published = &status["published_size"];
    let applied = &status["applied_size"];
    match progress {
        Progress::Current => CheckResult::well(NAME, format!("published entries: {published} of {applied}")),
        Progress::Unknown => CheckResult::unseen(NAME, "it is too early to tell; check again in a minute"),
        Progress::Stuck => {
            let todo = "have every operator run `tamga-node doctor`; a change of policy also needs the old policy's \
                        keys, or their standby keys (docs/guides/operations.md, \"Publication has stopped\")";
            CheckResult::to_do(NAME, format!("publication has stopped at entry {published} of {applied}"), todo)
        }
    }
}

fn cosigners(status: &Value, must_cosign: bool, is_listed: bool) -> CheckResult {
    const NAME: &str = "cosigners";
    let cosigner = status["cosigner"].as_str().unwrap_or("?");
    if must_cosign && cosigner != "signing" {
        let todo = if is_listed {
            "fix the cause shown; the node then resumes signing automatically"
        } else {
            "restore cosigner.key if the log says that the registered key is missing; otherwise have the organisations \
             list it (docs/guides/operations.md, \"Add or replace a node\")"
        };
        return CheckResult::to_do(NAME, format!("this node is not cosigning: {cosigner}"), todo);
    }
    if status["published_size"] == 0 {
        return CheckResult::unseen(NAME, "nothing has been published yet; check again in a minute");
    }
    let now_ms = u64::try_from(now_s()).unwrap_or_default() * 1_000;
    let missing = status["missing_cosigners"].as_array().into_iter().flatten();
    let missing =
        missing.filter(|one| now_ms.saturating_sub(one["since_ms"].as_u64().unwrap_or(now_ms)) > SIGNED_WITHIN_MS);
    let missing: Vec<String> = missing
        .map(|one| {
            format!(
                "{} since {}",
                one["organisation"].as_str().unwrap_or("?"),
                iso_utc(one["since_ms"].as_u64().unwrap_or(0))
            )
        })
        .collect();
    if missing.is_empty() {
        return CheckResult::well(NAME, "all organisations are signing the published checkpoints");
    }
    let todo = "ask the operator of that organisation's node to run `tamga-node doctor`";
    CheckResult::to_do(NAME, format!("no signature from {}", missing.join(", ")), todo)
}
