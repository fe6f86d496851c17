//! Checks each outside witness.

use serde_json::Value;
use tamga_node::config::Config;
use tamga_node::witnesses::Witnesses;
use tamga_platform::disk::OsDisk;

use super::CheckResult;
use super::process::{RunningNode, block_on};

const NAME: &str = "witness";

/// Returns one result for each witness. A running node's latest attempt is the best evidence, because it had a real
/// checkpoint and the node's own proxy settings. A witness that the node has not asked yet is tried from here.
pub(super) fn all(config: &Config, running: Option<&RunningNode>) -> Vec<CheckResult> {
    // The check of the start reports a policy that cannot be read.
    let Some(Ok(witnesses)) = config.witnesses.as_ref().map(|settings| Witnesses::open(&OsDisk, settings)) else {
        return Vec::new();
    };
    let report: Value = running.and_then(|node| serde_json::from_str(&node.witnesses()).ok()).unwrap_or_default();
    let check = async |name: String| {
        let mut attempts = report["witnesses"].as_array().into_iter().flatten();
        let found = match attempts.find(|one| one["name"] == name && one["answer"].is_string()) {
            Some(latest) if latest["contradiction"] == true => {
                let found = format!("witness {name} has seen another history of this ledger");
                let todo = "stop the node, preserve its data, and compare checkpoints with the witness";
                return CheckResult::to_do(NAME, found, todo);
            }
            Some(latest) if latest["stays_ahead"] == true => {
                let found = format!("witness {name} stays ahead of this ledger, and cosigns nothing");
                let todo = "ask its operator for the checkpoint that it holds, and compare it with all organisations";
                return CheckResult::to_do(NAME, found, todo);
            }
            Some(latest) if latest["answer"] == "cosigned" || latest["answer"] == "ahead" => {
                Ok(format!("witness {name} cosigns this ledger"))
            }
            Some(latest) => Err(latest["hindrance"].as_str().unwrap_or_default().to_owned()),
            None => witnesses.probe(&name).await.map(|()| format!("witness {name} answers; it was sent no checkpoint")),
        };
        let todo = "check the witness's URL and the proxy, or ask its operator; publication does not wait for it";
        found.map_or_else(
            |what| CheckResult::to_do(NAME, format!("{name}: {what}"), todo),
            |found| CheckResult::well(NAME, found),
        )
    };
    let checks = witnesses.standing().witnesses.into_iter().map(|one| check(one.name));
    block_on(futures::future::join_all(checks))
        .unwrap_or_else(|error| vec![CheckResult::unseen(NAME, error.to_string())])
}
