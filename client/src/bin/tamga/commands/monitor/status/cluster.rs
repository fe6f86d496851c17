//! Combines the nodes' reports into one row for each node, and judges the cluster's condition.

use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;
use tamga_ledger::kinds::NodeRole;

/// Nodes announce themselves to each other every two seconds. One that is silent for this long is unreachable.
const HEARD_WITHIN_MS: u64 = 7_000;
/// Every organisation's signature is missing for a moment after a checkpoint is created.
const SIGNED_WITHIN_MS: u64 = 2_000;

/// The answer of each node that was asked, by its id.
pub(super) type Answers = BTreeMap<u32, Option<NodeListing>>;

/// A node's answer to `/api/v1/nodes`.
#[derive(Deserialize)]
pub(super) struct NodeListing {
    leader: Option<u32>,
    ready: bool,
    cosigning: bool,
    behind: Option<Behind>,
    nodes: Vec<ListedNode>,
    missing_cosigners: Vec<MissingCosigner>,
}

/// A lagging node's own report of its distance and trend.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub(super) struct Behind {
    pub(super) entries: u64,
    /// `None` while it is too early to tell.
    pub(super) gaining: Option<bool>,
    pub(super) remaining_s: Option<u64>,
}

#[derive(Deserialize)]
struct ListedNode {
    id: u32,
    applied_size: Option<u64>,
    heard_ms: Option<u64>,
}

#[derive(Deserialize)]
struct MissingCosigner {
    organisation: String,
    missing_ms: u64,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize)]
#[serde(rename_all = "kebab-case")]
pub(super) enum Role {
    Leader,
    Follower,
    Learner,
    Unreachable,
}

/// One node's row in the status. A field is `None` if nobody could report it.
#[derive(Serialize)]
pub(super) struct NodeRow {
    pub(super) id: u32,
    pub(super) organisation: String,
    pub(super) role: Role,
    /// The number of entries that the node has applied.
    pub(super) size: Option<u64>,
    /// How many entries the node is behind the one that has the most.
    pub(super) lag: Option<u64>,
    pub(super) cosigning: Option<bool>,
    /// Whether the node accepts records. Only the node itself reports this.
    pub(super) ready: Option<bool>,
    /// Only the node itself reports this, and only while it is behind.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(super) behind: Option<Behind>,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Condition {
    Healthy,
    Degraded,
    NoLeader,
    NotPublishing,
}

impl NodeListing {
    fn find(&self, id: u32) -> Option<&ListedNode> {
        self.nodes.iter().find(|node| node.id == id)
    }

    fn awaits_signature(&self, organisation: &str) -> bool {
        self.missing_cosigners.iter().any(|one| one.organisation == organisation && one.missing_ms >= SIGNED_WITHIN_MS)
    }
}

/// Describes each member, given as its id, organisation and assigned role. A node that was asked speaks for itself.
/// Any other is described by the node that has heard from it most recently.
pub(super) fn describe_nodes<'a>(
    members: impl Iterator<Item = (u32, &'a str, NodeRole)>,
    answers: &Answers,
) -> Vec<NodeRow> {
    let describe = |(id, organisation, assigned): (u32, &str, NodeRole)| {
        let own = answers.get(&id).map(Option::as_ref);
        let listing = own.unwrap_or_else(|| {
            let witnesses = answers.values().flatten().filter_map(|one| Some((one.find(id)?.heard_ms?, one)));
            witnesses.filter(|(age, _)| *age < HEARD_WITHIN_MS).min_by_key(|(age, _)| *age).map(|(_, one)| one)
        });
        let role = match listing {
            None => Role::Unreachable,
            Some(listing) if listing.leader == Some(id) => Role::Leader,
            Some(_) if assigned == NodeRole::Voter => Role::Follower,
            Some(_) => Role::Learner,
        };
        let by_others = || listing.filter(|_| role != Role::Learner).map(|one| !one.awaits_signature(organisation));
        NodeRow {
            id,
            organisation: organisation.to_owned(),
            role,
            size: listing.and_then(|one| one.find(id)?.applied_size),
            lag: None,
            cosigning: own.flatten().map(|one| one.cosigning).or_else(by_others),
            ready: own.flatten().map(|one| one.ready),
            behind: own.flatten().and_then(|one| one.behind),
        }
    };
    let mut rows: Vec<NodeRow> = members.map(describe).collect();
    let largest = rows.iter().filter_map(|row| row.size).max().unwrap_or(0);
    for row in &mut rows {
        row.lag = row.size.map(|size| largest - size);
    }
    rows
}

/// Judges the cluster. `is_quorum` says whether these organisations' signatures publish a checkpoint.
pub(super) fn assess(nodes: &[NodeRow], is_quorum: impl FnOnce(Vec<&str>) -> bool) -> Condition {
    let is_serving = |node: &NodeRow| node.role != Role::Unreachable && node.ready != Some(false);
    let is_cosigning = |node: &NodeRow| node.cosigning == Some(true);
    let cosigners = nodes.iter().filter(|node| is_cosigning(node)).map(|node| node.organisation.as_str());
    if !nodes.iter().any(|node| node.role == Role::Leader && is_serving(node)) {
        Condition::NoLeader
    } else if !is_quorum(cosigners.collect()) {
        Condition::NotPublishing
    } else if nodes.iter().all(|node| is_serving(node) && (is_cosigning(node) || node.role == Role::Learner)) {
        Condition::Healthy
    } else {
        Condition::Degraded
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use serde_json::{Value, json};

    /// Returns the answer of a working node in a cluster that node 1 leads, after `change`.
    fn answer(change: impl FnOnce(&mut Value)) -> Option<NodeListing> {
        let nodes = [1, 2, 3, 4].map(|id| json!({ "id": id, "applied_size": 20 - id, "heard_ms": 100 }));
        let mut listing =
            json!({ "leader": 1, "ready": true, "cosigning": true, "nodes": nodes, "missing_cosigners": [] });
        change(&mut listing);
        serde_json::from_value(listing).unwrap()
    }

    fn judge(answers: impl IntoIterator<Item = (u32, Option<NodeListing>)>) -> (Condition, Vec<NodeRow>) {
        let members = (1..).zip(["a", "b", "c", "d"]).map(|(id, name)| (id, name, NodeRole::Voter));
        let rows = describe_nodes(members, &answers.into_iter().collect());
        (assess(&rows, |names| names.len() >= 3), rows)
    }

    #[test]
    fn one_node_describes_the_others() {
        let (condition, rows) = judge([(2, answer(|_| ()))]);
        assert_eq!(condition, Condition::Healthy);
        let cells: Vec<_> = rows.iter().map(|row| (row.role, row.lag, row.ready)).collect();
        assert_eq!(cells[..2], [(Role::Leader, Some(0), None), (Role::Follower, Some(1), Some(true))]);

        let (condition, rows) = judge([(2, answer(|listing| listing["nodes"][3]["heard_ms"] = json!(9_000)))]);
        assert_eq!((condition, rows[3].role, rows[3].size), (Condition::Degraded, Role::Unreachable, None));
    }

    #[test]
    fn leader_that_does_not_answer_is_not_vouched_for_by_its_followers() {
        let (condition, rows) = judge([(1, None), (2, answer(|_| ()))]);
        assert_eq!((condition, rows[0].role), (Condition::NoLeader, Role::Unreachable));
    }

    #[test]
    fn missing_cosigners_degrade_the_cluster_and_then_stall_it() {
        let missing = |names: &[&str], missing_ms: u64| {
            let list = names.iter().map(|name| json!({ "organisation": name, "missing_ms": missing_ms })).collect();
            judge([(1, answer(|listing| listing["missing_cosigners"] = list))]).0
        };
        assert_eq!(missing(&["b", "c", "d"], 50), Condition::Healthy);
        assert_eq!(missing(&["d"], 5_000), Condition::Degraded);
        assert_eq!(missing(&["c", "d"], 5_000), Condition::NotPublishing);
    }

    #[test]
    fn only_the_lagging_node_gets_its_own_trend() {
        let behind = json!({ "entries": 2_276, "gaining": false, "remaining_s": null });
        let (_, rows) = judge([(4, answer(|listing| listing["behind"] = behind))]);
        let expected = Behind { entries: 2_276, gaining: Some(false), remaining_s: None };
        assert_eq!(rows.iter().map(|row| row.behind).collect::<Vec<_>>(), [None, None, None, Some(expected)]);
    }

    #[test]
    fn node_that_is_not_ready_degrades_the_cluster() {
        assert_eq!(judge([(3, answer(|listing| listing["ready"] = json!(false)))]).0, Condition::Degraded);
    }
}
