//! Describes decisions about the cluster.

use super::{Description, join, rotation_word};
use tamga_ledger::kinds::{Code, Governance, NodeKeys, NodeRole, RemovalReason, RotationReason};
use tamga_words::{Language, say};

pub(super) fn describe_decision(decision: &Governance, language: Language) -> Description {
    let name_role = |role: Code<NodeRole>| match role.known() {
        Some(NodeRole::Voter) => language.say("voter"),
        Some(NodeRole::Learner) => language.say("learner"),
        None => "?",
    };
    let name_reason = |reason: Code<RotationReason>| language.say(rotation_word(reason.known(), Language::En));
    let (title, facts) = match decision {
        Governance::NodeAdd { organisation, role, keys } => {
            let role = name_role(*role);
            (
                say!(language, "node {id} joins {organisation} as a {role}", id = keys.id, organisation, role),
                list_keys(keys),
            )
        }
        Governance::NodeSetRole { node, role } => {
            (say!(language, "node {node} becomes a {role}", node, role = name_role(*role)), Vec::new())
        }
        Governance::NodeRemove { node, reason } => {
            let title = say!(
                language,
                "node {node} is removed permanently: {reason}; its id and keys will never be used again",
                node,
                reason = name_removal_reason(reason.known(), language)
            );
            (title, Vec::new())
        }
        Governance::NodeRotateKeys { keys, reason } => {
            let reason = name_reason(*reason);
            (say!(language, "node {id} gets these keys ({reason})", id = keys.id, reason), list_keys(keys))
        }
        Governance::OrganisationKeys { organisation, record_key, standby_cosigner_key, reason, .. } => {
            let reason = name_reason(*reason);
            let title = say!(language, "organisation {organisation} gets these keys ({reason})", organisation, reason);
            (title, vec![format!("record {record_key}"), format!("standby cosigner {standby_cosigner_key}")])
        }
        Governance::ClusterEpoch { number, size, sha256, blake3, voters, learners } => {
            let learners = if learners.is_empty() { "-".to_owned() } else { join(learners) };
            let rest =
                language.say("all other nodes are removed permanently; records beyond that size are submitted again");
            let facts = vec![
                format!("SHA-256 {sha256}"),
                format!("BLAKE3 {blake3}"),
                format!("{} {}", language.say("voters"), join(voters)),
                format!("{} {learners}", language.say("learners")),
                rest.to_owned(),
            ];
            (say!(language, "cluster epoch {number}: the cluster restarts from size {size}", number, size), facts)
        }
        Governance::Release { version, digests } => {
            let title = say!(language, "release {version} of the program; nodes run one of these files", version);
            (title, digests.iter().map(|digest| format!("SHA-256 {digest}")).collect())
        }
        Governance::ClockCorrection { leaf } => {
            (say!(language, "the step back in time in entry {leaf} corrected a clock that was ahead", leaf), Vec::new())
        }
        Governance::PolicyEpoch { number, policy } => {
            let title = say!(language, "trust policy epoch {number}: from this record on, checkpoints need", number);
            (title, policy.lines().map(|line| format!("| {line}")).collect())
        }
    };
    Description::new(title).with_facts(facts)
}

fn list_keys(keys: &NodeKeys) -> Vec<String> {
    vec![
        format!("cosigner {} {}", keys.cosigner_name, keys.cosigner_key),
        format!("log {}", keys.log_key),
        format!("promise {}", keys.promise_key),
        format!("batch {}", keys.batch_key),
        format!("TLS {}", keys.tls_spki_sha256),
    ]
}

const fn name_removal_reason(reason: Option<RemovalReason>, language: Language) -> &'static str {
    match reason {
        Some(RemovalReason::Replaced) => language.say("another node takes its place"),
        Some(RemovalReason::Lost) => language.say("its machine or its disk is lost"),
        Some(RemovalReason::KeyCompromised) => language.say("one of its keys may be compromised"),
        Some(RemovalReason::Withdrawn) => language.say("its organisation withdraws it"),
        Some(RemovalReason::Misbehaved) => language.say("it has signed contradictory statements or broken promises"),
        None => language.say("a reason unknown to this program"),
    }
}
