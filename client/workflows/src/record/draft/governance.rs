//! `tamga record draft governance`: drafts the organisations' decisions about nodes, keys and the trust policy.
//!
//! The draft is circulated, and each organisation reviews it and signs on the machine that holds its key. One of them
//! then collects the signatures and submits the records.
//!
//! ```text
//! draft (reads the ledger) ─► change.cbor ─► sign (offline, shows the records) ─► change.….share ─► submit
//! ```

use crate::record::change::consequences::warn_of_consequences;
use crate::record::change::{NodeChange, check_in_order, choose_author, read_decision};
use crate::record::governance_options::{DecisionCommonOptions, DecisionKind, NodeChangeOptions, PolicyOptions};
use crate::record::proposal::DraftKeys;
use crate::record::propose::write_draft;
use crate::record::sets::{FollowUpRecords, propose_set};
use crate::support::error::{CliResult, Failure, invalid_file, library_error, unknown_organisation, usage_error};
use crate::support::files::{SMALL_FILE_BYTES_MAX, read_file, read_text, write_file};
use crate::support::keys::{ElectionMode, load_record_key};
use crate::support::ledger::record_builder;
use crate::support::session::Session;
use crate::support::signers::organisation_record_keys;
use crate::support::source::open_source;
use serde::Serialize;
use sha2::{Digest as _, Sha256};
use std::collections::BTreeSet;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use tamga_author::author::{Draft, node_remove, node_set_role, organisation_keys, policy_text, release};
use tamga_keys::NodeCard;
use tamga_ledger::ids::{Digest, PublicKey};
use tamga_ledger::judge::check_epoch;
use tamga_ledger::kinds::{Governance as Decision, NodeKeys, NodeRole};
use tamga_ledger::record::RECORD_BYTES_MAX;
use tamga_platform::disk::Disk;
use tamga_verify::verify::{VerifiedSource, last_sequence};

/// The maximum size of an executable to hash.
const PROGRAM_BYTES_MAX: u64 = 1 << 30;
const NAME: &str = "governance";
/// How many of its author's sequence numbers the decision for a cluster epoch skips. Unpublished records may have them,
/// and are restored after the decision. The ledger accepts numbers up to 255 below an author's highest.
const UNPUBLISHED_NUMBERS_MAX: u64 = 200;

/// A node's `public.json`, as produced by `tamga-node keygen` and `tamga-node show-keys`. The certificate is ignored.
#[derive(serde::Deserialize)]
struct PublicNode {
    id: u32,
    cosigner_name: String,
    cosigner_key: PublicKey,
    log_key: PublicKey,
    promise_key: PublicKey,
    batch_key: PublicKey,
    tls_spki_sha256: Digest,
}

/// Reads a node's public keys from its card, or from its `public.json`.
fn read_node_keys(disk: &Arc<dyn Disk>, path: &Path) -> Result<NodeKeys, Failure> {
    let text = read_text(&**disk, path, SMALL_FILE_BYTES_MAX)?;
    if let Ok(card) = serde_json::from_str::<NodeCard>(&text) {
        return card.check().map_err(|error| invalid_file(path, error));
    }
    let node: PublicNode = serde_json::from_str(&text).map_err(|error| {
        let path = path.display();
        usage_error!("cli.invalid_node_keys", "{path} is not a node's public.json: {error}", path, error)
    })?;
    Ok(NodeKeys {
        id: node.id,
        cosigner_name: node.cosigner_name,
        cosigner_key: node.cosigner_key,
        log_key: node.log_key,
        promise_key: node.promise_key,
        batch_key: node.batch_key,
        tls_spki_sha256: node.tls_spki_sha256,
    })
}

fn read_node_change(arguments: &NodeChangeOptions, disk: &Arc<dyn Disk>) -> Result<NodeChange, Failure> {
    let read_standby = |path: &PathBuf| {
        let text = read_text(&**disk, path, SMALL_FILE_BYTES_MAX)?;
        serde_json::from_str(&text).map_err(|error| invalid_file(path, error.to_string()))
    };
    Ok(NodeChange {
        keys: read_node_keys(disk, &arguments.card)?,
        role: if arguments.replica { NodeRole::Learner } else { NodeRole::Voter },
        replaces: arguments.replaces.zip(arguments.reason),
        standby: arguments.standby.as_ref().map(read_standby).transpose()?,
    })
}

fn build_decisions(
    what: &DecisionKind,
    opened: &VerifiedSource<'_>,
    session: &Session,
) -> Result<Vec<Decision>, Failure> {
    let trust = &opened.trust;
    let decision = match what {
        DecisionKind::Node(arguments) => return read_node_change(arguments, session.disk())?.plan(opened, session),
        DecisionKind::ClusterEpoch { voters, learners } => {
            let sorted = |ids: &[u32]| ids.iter().copied().collect::<BTreeSet<u32>>().into_iter().collect::<Vec<_>>();
            let voters = sorted(voters);
            let learners = sorted(learners);
            let unknown = voters.iter().chain(&learners).find(|id| trust.registry().member(**id).is_none());
            if let Some(unknown) = unknown {
                return Err(usage_error!(
                    "cli.unknown_node",
                    "there is no node {unknown}, or it has been removed",
                    unknown
                ));
            }
            if let Some(twice) = learners.iter().find(|id| voters.contains(id)) {
                return Err(usage_error!(
                    "cli.voter_and_learner",
                    "node {twice} is listed as both a voter and a learner",
                    twice
                ));
            }
            let head = opened.checkpoint.checkpoint().head();
            Decision::ClusterEpoch {
                number: trust.registry().cluster_epoch().saturating_add(1),
                size: head.size.get(),
                sha256: Digest(*head.roots.sha256.as_bytes()),
                blake3: Digest(*head.roots.blake3.as_bytes()),
                voters,
                learners,
            }
        }
        DecisionKind::Role { node, role } => node_set_role(*node, *role),
        DecisionKind::Remove { node, reason } => node_remove(*node, *reason),
        DecisionKind::OrganisationKeys { organisation, record_key: path, passphrase, standby, reason } => {
            let own = trust.registry().organisation(organisation);
            let own = own.ok_or_else(|| unknown_organisation(organisation))?;
            let standby = standby.unwrap_or(own.standby_cosigner_key);
            let key = load_record_key(path, ElectionMode::from_trust(trust), passphrase, session)?;
            organisation_keys(trust.election_id(), organisation, key.signer(), standby, *reason)
                .map_err(library_error)?
        }
        DecisionKind::Release { version, programs, digests } => {
            let rules = trust.election().rules_version;
            if rules < 2 {
                return Err(usage_error!(
                    "cli.release_needs_rules_2",
                    "this election was founded under rules version 1, which has no releases"
                ));
            }
            let sum =
                |path: &PathBuf| Ok(Digest(Sha256::digest(read_file(session.disk(), path, PROGRAM_BYTES_MAX)?).into()));
            let mut found = programs.iter().map(sum).collect::<Result<Vec<_>, Failure>>()?;
            found.extend(digests);
            release(version, found)
        }
        DecisionKind::ConfirmClock { leaf } => Decision::ClockCorrection { leaf: *leaf },
        DecisionKind::Policy { file } => {
            let text = read_text(&**session.disk(), file, RECORD_BYTES_MAX as u64)?;
            let number = trust.registry().epochs().len() as u32 + 1;
            // Run the ledger's own check now, before anyone signs.
            check_epoch(trust.registry(), trust.election(), number, &text).map_err(library_error)?;
            Decision::PolicyEpoch { number, policy: text }
        }
        DecisionKind::Revoke { .. } => {
            return Err(usage_error!("cli.revocation_not_governance", "a revocation is not a decision about nodes"));
        }
    };
    Ok(vec![decision])
}

/// Writes a trust policy based on the currently registered organisations and nodes.
pub(crate) fn write_policy(arguments: &PolicyOptions, session: &Session) -> CliResult {
    #[derive(Serialize)]
    struct PolicyOutput {
        epoch: u32,
        policy: String,
    }
    let source = open_source(&arguments.place.source, session)?;
    let trust = VerifiedSource::open(&*source, &arguments.place.pinned.genesis)?.trust;
    if let Some(unknown) = arguments.without.iter().find(|name| trust.registry().organisation(name).is_none()) {
        return Err(unknown_organisation(unknown));
    }
    let text = policy_text(&trust, arguments.quorum, &arguments.without).map_err(library_error)?;
    let epoch = trust.registry().epochs().len() as u32 + 1;
    check_epoch(trust.registry(), trust.election(), epoch, &text).map_err(library_error)?;
    write_file(session.disk(), &arguments.out, text.as_bytes())?;
    let content = PolicyOutput { epoch, policy: text };
    session.print_verified(NAME, &content, || format!("{}→ {}", content.policy, arguments.out.display()));
    Ok(())
}

pub(crate) fn draft_decision(
    arguments: &DecisionCommonOptions,
    decision: &DecisionKind,
    session: &Session,
) -> CliResult {
    let source = open_source(&arguments.place.source, session)?;
    let opened = VerifiedSource::open(&*source, &arguments.place.pinned.genesis)?;
    let trust = &opened.trust;
    let signers = organisation_record_keys(&opened, &arguments.by)?;
    let commission = trust.election().organisations.first().map(|one| one.name.as_str());
    let revokes = matches!(decision, DecisionKind::Revoke { .. });
    let alone = revokes && arguments.by.len() == 1 && arguments.by.first().map(String::as_str) == commission;
    if !alone && !trust.policy().satisfied_by_organisations(arguments.by.iter().map(String::as_str)) {
        return Err(usage_error!(
            "cli.no_quorum",
            "these organisations do not form a quorum under the trust policy: add more signers with --by"
        ));
    }
    let builder = record_builder(&opened);
    let drafts: Result<Vec<Draft>, _> = match decision {
        DecisionKind::Revoke { keys, reason } => builder.revoke_keys(&signers, keys, *reason).map(|one| vec![one]),
        other => {
            let decisions = build_decisions(other, &opened, session)?;
            // A given number belongs to the first signer, and nothing is imported before a cluster epoch.
            let is_free = arguments.numbering.sequence.is_none() && !matches!(other, DecisionKind::ClusterEpoch { .. });
            let signers = if is_free { choose_author(trust, signers) } else { signers };
            decisions.iter().map(|decision| builder.governance(&signers, decision)).collect()
        }
    };
    let drafts = drafts.map_err(library_error)?;
    check_in_order(trust, &drafts, session)?;
    let mut drafts = drafts.into_iter();
    let draft = drafts.next().ok_or_else(|| {
        usage_error!("cli.nothing_to_change", "the ledger already has this node with these keys: nothing to change")
    })?;
    if matches!(decision, DecisionKind::Node(_)) {
        let keys = DraftKeys::load(&arguments.numbering, &opened, session)?;
        let rest = FollowUpRecords { drafts: drafts.collect(), notice_by: None };
        return propose_set(&opened, (keys.propose(draft), rest), &arguments.out, session);
    }
    if let Some(decision) = read_decision(draft.record()) {
        warn_of_consequences(&opened, &decision, session);
    }
    let mut numbering = arguments.numbering.clone();
    if let (DecisionKind::ClusterEpoch { .. }, None, Some(author)) =
        (decision, numbering.sequence, draft.record().author_key())
    {
        let published = last_sequence(&opened, &author, |_, _| {})?;
        numbering.sequence = Some(published.saturating_add(UNPUBLISHED_NUMBERS_MAX + 1));
    }
    write_draft(&opened, (draft, &numbering), &arguments.out, session)
}
