//! Submits the decisions of a change one by one, and pauses after each until it has taken effect.
//!
//! Without the pauses, the old node would stop cosigning before a checkpoint has satisfied both trust policies. Nothing
//! is kept between runs: a node answers a repeated record with its first verdict, so a second run passes through the
//! finished steps and continues.

use super::read_decision;
use crate::record::describe::{describe_record, irreversible_effect};
use crate::support::confirm::confirm;
use crate::support::error::{CliResult, Failure, library_error, usage_error};
use crate::support::options::NodeOptions;
use crate::support::sender::{NodeClient, find_nodes};
use crate::support::session::Session;
use crate::support::verdict::ReportedVerdict;
use serde::Serialize;
use std::time::{Duration, Instant};
use tamga_author::author::{Draft, DraftSet, SignedSet};
use tamga_labels::records::TextOptions;
use tamga_ledger::kinds::{Governance, NodeKeys, NodeRole};
use tamga_ledger::nodes::NodeEntry;
use tamga_ledger::record::Record;
use tamga_ledger::tree::LeafIndex;
use tamga_verify::verify::VerifiedSource;
use tamga_words::say;

/// How long one run waits for a node to catch up or to be restarted.
const READY_WITHIN: Duration = Duration::from_secs(600);
const POLL_INTERVAL: Duration = Duration::from_millis(250);

#[derive(Serialize)]
struct ChangeOutcome {
    /// The decisions that were submitted.
    records: Vec<DecisionOutcome>,
    accepted: bool,
    /// The size of a published checkpoint that covers the last accepted decision.
    published: Option<u64>,
}

#[derive(Serialize)]
struct DecisionOutcome {
    record: String,
    leaf: Option<u64>,
    verdict: ReportedVerdict,
    accepted: bool,
}

/// Returns whether a set consists of decisions, which must be submitted with [`submit_change`].
pub(crate) fn is_change(set: &DraftSet) -> bool {
    set.drafts().iter().all(|draft| read_decision(draft.record()).is_some())
}

/// Submits signed decisions in order, and stops at the first that is rejected. Unless `yes` is set, asks first if one
/// of them removes a node.
pub(crate) fn submit_change(
    (set, yes): (&SignedSet, bool),
    opened: &VerifiedSource<'_>,
    nodes: &NodeOptions,
    session: &Session,
) -> CliResult {
    let language = session.language();
    let drafts = set.to_drafts().map_err(library_error)?;
    let records: Vec<&Record> = drafts.drafts().iter().map(Draft::record).collect();
    let nodes = find_remaining_nodes(&records, opened, nodes)?;
    if let Some(effect) = records.iter().find_map(|record| irreversible_effect(record, language)) {
        confirm(yes, effect, session)?;
    }
    let source = opened.files.source();
    let mut outcome = ChangeOutcome { records: Vec::new(), accepted: false, published: None };
    for (submission, record) in set.submissions().iter().zip(records) {
        // Each decision changes the keys that the next answers are signed with.
        let trust = VerifiedSource::open(source, opened.trust.election_id())?.trust;
        let client = NodeClient::new(trust, &nodes, source)?;
        let id = submission.signed.id();
        let answer = client.submit_for_verdict(submission)?;
        let description = describe_record(record, TextOptions::new(language))?;
        let leaf = answer.leaf.map(LeafIndex::get);
        let entry = leaf.map(|leaf| format!("{} {leaf}: ", language.say_as("submit", "entry")));
        let headline = description.lines().next().unwrap_or_default();
        session.print_early(&format!(
            "{headline}\n  {}{}",
            entry.unwrap_or_default(),
            answer.verdict.describe(language)
        ));
        outcome.records.push(DecisionOutcome {
            record: id.to_string(),
            leaf,
            verdict: answer.verdict,
            accepted: answer.accepted,
        });
        if !answer.accepted {
            let advice = language.say("The rest was not submitted. Draft the change again: it continues from here.");
            return Err(session.report_refutation("record", &outcome, || advice.to_owned()));
        }
        // If the file is submitted again much later, the node may have been removed or demoted since.
        let is_superseded = |node: &NodeEntry| node.removed.is_some() || Some(node.role_leaf) > leaf;
        if let Some(node) = find_new_voter(record)
            && !opened.trust.registry().get(node).is_some_and(is_superseded)
        {
            let notice = say!(language, "waiting for node {node} to catch up and get its vote", node);
            wait_for_node(node, &notice, || client.has_vote(node), session)?;
        }
        outcome.published = Some(client.wait_for_publication(&id, answer.leaf, session).size.ok_or_else(|| {
            usage_error!(
                "cli.change_not_published",
                "the decision is not published yet. Run tamga-node doctor on the nodes, then submit the same file again"
            )
        })?);
        // The policy that follows would silence a node that was not restarted, and so lacks its new keys.
        if let Some(Governance::NodeRotateKeys { keys: NodeKeys { id: node, .. }, .. }) = read_decision(record)
            && outcome.records.len() < set.submissions().len()
        {
            let notice =
                say!(language, "waiting for node {node} to sign with its new keys, which needs a restart", node);
            wait_for_node(node, &notice, || signs_with_current_keys(opened, node), session)?;
        }
    }
    outcome.accepted = true;
    let size = outcome.published.unwrap_or_default();
    session.print_verified("record", &outcome, || {
        say!(language, "  published: the checkpoint of size {size} covers them", size)
    });
    Ok(())
}

/// Returns the nodes to submit to, without those that the change removes: they would not see it through.
fn find_remaining_nodes(
    records: &[&Record],
    opened: &VerifiedSource<'_>,
    named: &NodeOptions,
) -> Result<NodeOptions, Failure> {
    let mut nodes = find_nodes(&opened.trust, &named.nodes, opened.files.source())?;
    for record in records {
        let Some(Governance::NodeRemove { node, .. }) = read_decision(record) else { continue };
        nodes.retain(|(id, _)| *id != node);
        if nodes.is_empty() {
            return Err(usage_error!(
                "cli.submitted_to_removed_node",
                "this change removes node {node}: submit it to another node",
                node
            ));
        }
    }
    Ok(NodeOptions { nodes })
}

fn find_new_voter(record: &Record) -> Option<u32> {
    match read_decision(record)? {
        Governance::NodeAdd { role, keys, .. } if role == NodeRole::Voter => Some(keys.id),
        Governance::NodeSetRole { node, role } if role == NodeRole::Voter => Some(node),
        _ => None,
    }
}

/// Returns whether the latest checkpoint is signed with the node's current log key, or the node has been removed.
fn signs_with_current_keys(opened: &VerifiedSource<'_>, id: u32) -> bool {
    let Ok(latest) = VerifiedSource::open(opened.files.source(), opened.trust.election_id()) else { return false };
    let Some(node) = latest.trust.registry().member(id) else { return true };
    let log = latest.trust.policy().logs().iter().find(|log| *log.key.key_bytes() == node.keys.log_key.0);
    log.is_some_and(|log| latest.checkpoint.note().signatures().iter().any(|signature| signature.claims(&log.key)))
}

/// Waits until a node is ready for the next decision. Prints `notice` unless it is ready at once.
fn wait_for_node(node: u32, notice: &str, is_ready: impl Fn() -> bool, session: &Session) -> CliResult {
    if is_ready() {
        return Ok(());
    }
    session.print_notice(notice);
    let began = Instant::now();
    while began.elapsed() < READY_WITHIN {
        std::thread::sleep(POLL_INTERVAL);
        if is_ready() {
            return Ok(());
        }
    }
    Err(usage_error!(
        "cli.node_not_ready",
        "node {node} is not ready yet. Run tamga-node doctor on it, then submit the same file again",
        node
    ))
}
