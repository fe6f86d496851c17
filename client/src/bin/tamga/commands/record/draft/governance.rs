//! `tamga record draft governance`: drafts the organisations' decisions about nodes, keys and the trust policy.
//!
//! The draft is circulated, and each organisation reviews it and signs on the machine that holds its key. One of them
//! then merges the signatures and submits the record.
//!
//! ```text
//! draft (reads the ledger) ─► draft.cbor ─► sign (offline, shows the record) ─► share.json … ─► merge ─► submit
//! ```

use crate::args::{Change, DecisionCommon, Governance, PassphraseArguments, PolicyText};
use crate::drafting::scribe;
use crate::failure::{Done, Failure, failed, no_organisation, said, unread, unwritten};
use crate::output::{Output, open_source};
use crate::record::{Family, merge, sign, written};
use crate::submit::submit;
use serde::Serialize;
use sha2::{Digest as _, Sha256};
use std::collections::BTreeSet;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use tamga_client::author::{
    node_add, node_remove, node_rotate_keys, node_set_role, organisation_keys, policy_text, release, rotation_word,
};
use tamga_client::evidence::Language;
use tamga_client::verify::Opened;
use tamga_keys::{Key, KeyFile, Purpose, check_mode};
use tamga_ledger::ids::{Digest, PublicKey};
use tamga_ledger::judge::{check_epoch, invalid_decision_field, preview_decision};
use tamga_ledger::kinds::{Governance as Decision, KeyRevocation, NodeKeys, RemovalReason, RotationReason};
use tamga_ledger::record::RECORD_BYTES_MAX;
use tamga_platform::disk::Disk;
use tamga_words::say;

pub(crate) const FILE_BYTES_MAX: u64 = 64 * 1024;
/// The maximum size of a document to hash.
const DOCUMENT_BYTES_MAX: u64 = 256 << 20;
/// The maximum size of an executable to hash.
const PROGRAM_BYTES_MAX: u64 = 1 << 30;
const NAME: &str = "governance";

pub(crate) fn run(arguments: &Governance, disk: &Arc<dyn Disk>, output: &Output) -> Done {
    match arguments {
        Governance::Policy(arguments) => policy(arguments, disk, output),
        Governance::Draft(arguments) => draft(Family::Governance, &arguments.of, &arguments.change, disk, output),
        Governance::Sign(arguments) => sign(Family::Governance, arguments, disk, output),
        Governance::Merge(arguments) => merge(Family::Governance, arguments, disk, output),
        Governance::Submit(arguments) => submit(Family::Governance, arguments, disk, output),
    }
}

pub(crate) fn read(disk: &Arc<dyn Disk>, path: &Path, max: u64) -> Result<Vec<u8>, Failure> {
    disk.read(path, max).map_err(|error| unread(path, error))
}

pub(crate) fn write(disk: &Arc<dyn Disk>, path: &Path, bytes: &[u8]) -> Done {
    disk.replace(path, bytes).map_err(|error| unwritten(path, error))
}

/// Writes pretty-printed JSON.
pub(crate) fn write_json(disk: &Arc<dyn Disk>, path: &Path, content: &impl Serialize) -> Done {
    write(disk, path, (serde_json::to_string_pretty(content).map_err(failed)? + "\n").as_bytes())
}

/// Reads a text that an editor may have saved with a byte order mark, CR LF or as UTF-16.
pub(crate) fn read_text(disk: &dyn Disk, path: &Path, max: u64) -> Result<String, Failure> {
    let bytes = disk.read(path, max).map_err(|error| unread(path, error))?;
    let text = tamga_keys::decode_text(&bytes)
        .ok_or_else(|| said!("{path} is not UTF-8 or UTF-16 text: save it as UTF-8", path = path.display()))?;
    Ok(text.as_str().to_owned())
}

/// Returns the BLAKE3 digest of a document, scan or photograph.
pub(crate) fn digest_of(disk: &Arc<dyn Disk>, path: &Path) -> Result<Digest, Failure> {
    Ok(Digest(*blake3::hash(&read(disk, path, DOCUMENT_BYTES_MAX)?).as_bytes()))
}

fn keys_in_words(keys: &NodeKeys) -> String {
    format!(
        "\n  cosigner {} {}\n  log {}\n  promise {}\n  batch {}\n  TLS {}",
        keys.cosigner_name, keys.cosigner_key, keys.log_key, keys.promise_key, keys.batch_key, keys.tls_spki_sha256
    )
}

fn reason_in_words(reason: u8, language: Language) -> &'static str {
    rotation_word(RotationReason::from_number(reason), language)
}

pub(crate) fn revocation_in_words(revocation: &KeyRevocation, language: Language) -> String {
    let keys: Vec<String> = revocation.keys.iter().map(ToString::to_string).collect();
    let what = language.say("these keys sign nothing any more");
    format!("{what} ({}): {}", reason_in_words(revocation.reason, language), keys.join(", "))
}

fn removal_in_words(reason: u8, language: Language) -> &'static str {
    match RemovalReason::from_number(reason) {
        Some(RemovalReason::Replaced) => language.say("another node takes its place"),
        Some(RemovalReason::Lost) => language.say("its machine or its disk is lost"),
        Some(RemovalReason::KeyCompromised) => language.say("a key of it may be in other hands"),
        Some(RemovalReason::Withdrawn) => language.say("its organisation withdraws it"),
        Some(RemovalReason::Misbehaved) => language.say("it has signed what cannot both be true, or breaks promises"),
        None => language.say("a reason that this program does not know"),
    }
}

pub(crate) fn in_words(decision: &Decision, language: Language) -> String {
    let role = |role: u8| match role {
        2 => language.say("voter"),
        _ => language.say("learner"),
    };
    match decision {
        Decision::NodeAdd { organisation, role: number, keys } => {
            let id = keys.id;
            let role = role(*number);
            let keys = keys_in_words(keys);
            say!(language, "node {id} joins {organisation} as a {role}{keys}", id, organisation, role, keys)
        }
        Decision::NodeSetRole { node, role: number } => {
            say!(language, "node {node} becomes a {role}", node, role = role(*number))
        }
        Decision::NodeRemove { node, reason } => {
            let reason = removal_in_words(*reason, language);
            say!(language, "node {node} leaves for good: {reason}; its id and keys are never used again", node, reason)
        }
        Decision::NodeRotateKeys { keys, reason } => {
            let id = keys.id;
            let reason = reason_in_words(*reason, language);
            let keys = keys_in_words(keys);
            say!(language, "node {id} gets these keys ({reason}){keys}", id, reason, keys)
        }
        Decision::OrganisationKeys { organisation, record_key, standby_cosigner_key, reason, .. } => {
            let reason = reason_in_words(*reason, language);
            let head = say!(language, "organisation {organisation} gets these keys ({reason})", organisation, reason);
            format!("{head}\n  record {record_key}\n  standby cosigner {standby_cosigner_key}")
        }
        Decision::ClusterEpoch { number, size, sha256, blake3, voters, learners } => {
            let list = |ids: &[u32]| ids.iter().map(u32::to_string).collect::<Vec<_>>().join(", ");
            let head = say!(language, "cluster epoch {number}: the cluster begins anew from size {size}", number, size);
            let rest =
                language.say("every other node leaves for good; what was recorded behind that size is submitted again");
            let voting = language.say("voters");
            let learning = language.say("learners");
            let voters = list(voters);
            let learners = if learners.is_empty() { "-".to_owned() } else { list(learners) };
            format!(
                "{head}\n  SHA-256 {sha256}\n  BLAKE3 {blake3}\n  {voting} {voters}\n  {learning} {learners}\n  {rest}"
            )
        }
        Decision::Release { version, digests } => {
            let files: String = digests.iter().map(|digest| format!("\n  SHA-256 {digest}")).collect();
            say!(language, "release {version} of the program; nodes run one of these files{files}", version, files)
        }
        Decision::ClockCorrection { leaf } => {
            say!(language, "the step back in time at leaf {leaf} corrected a clock that was ahead", leaf)
        }
        Decision::PolicyEpoch { number, policy } => {
            let lines: String = policy.lines().map(|line| format!("\n  | {line}")).collect();
            say!(language, "trust policy epoch {number}: from this record on checkpoints need{lines}", number, lines)
        }
    }
}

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

/// Reads a node's public keys from its `public.json`.
fn node_keys(disk: &Arc<dyn Disk>, path: &Path) -> Result<NodeKeys, Failure> {
    let text = read_text(&**disk, path, FILE_BYTES_MAX)?;
    let node: PublicNode = serde_json::from_str(&text).map_err(|error| {
        let path = path.display();
        said!("{path} is not a node's public.json: {error}", path, error)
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

fn change(what: &Change, opened: &Opened<'_>, disk: &Arc<dyn Disk>) -> Result<Decision, Failure> {
    let trust = &opened.trust;
    Ok(match what {
        Change::ClusterEpoch { voters, learners } => {
            let sorted = |ids: &[u32]| ids.iter().copied().collect::<BTreeSet<u32>>().into_iter().collect::<Vec<_>>();
            let voters = sorted(voters);
            let learners = sorted(learners);
            let unknown = voters.iter().chain(&learners).find(|id| trust.registry().member(**id).is_none());
            if let Some(unknown) = unknown {
                return Err(said!("there is no node {unknown}, or it has been removed", unknown));
            }
            if let Some(twice) = learners.iter().find(|id| voters.contains(id)) {
                return Err(said!("node {twice} is to be a voter and a learner", twice));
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
        Change::Add { organisation, role, keys } => node_add(organisation, (*role).into(), node_keys(disk, keys)?),
        Change::Role { node, role } => node_set_role(*node, (*role).into()),
        Change::Remove { node, reason } => node_remove(*node, (*reason).into()),
        Change::Rotate { keys, reason } => node_rotate_keys(node_keys(disk, keys)?, (*reason).into()),
        Change::OrganisationKeys { organisation, record_key: path, passphrase, standby, reason } => {
            let own = trust.registry().organisation(organisation);
            let own = own.ok_or_else(|| no_organisation(organisation))?;
            let standby = standby.unwrap_or(own.standby_cosigner_key);
            let key = record_key(disk, path, passphrase)?;
            organisation_keys(trust.election_id(), organisation, key.signer(), standby, (*reason).into())
                .map_err(failed)?
        }
        Change::Release { version, programs, digests } => {
            let rules = trust.election().rules_version;
            if rules < 2 {
                return Err(said!("this election was founded under version 1 of the rules, which has no releases"));
            }
            let sum = |path: &PathBuf| Ok(Digest(Sha256::digest(read(disk, path, PROGRAM_BYTES_MAX)?).into()));
            let mut found = programs.iter().map(sum).collect::<Result<Vec<_>, Failure>>()?;
            found.extend(digests);
            release(version, found)
        }
        Change::ConfirmClock { leaf } => Decision::ClockCorrection { leaf: *leaf },
        Change::Policy { file } => {
            let text = read_text(&**disk, file, RECORD_BYTES_MAX as u64)?;
            let number = trust.registry().epochs().len() as u32 + 1;
            // Run the ledger's own check now, before anyone signs.
            check_epoch(trust.registry(), trust.election(), number, &text).map_err(failed)?;
            Decision::PolicyEpoch { number, policy: text }
        }
        Change::Revoke { .. } => {
            return Err(said!("a revocation is no decision about nodes"));
        }
    })
}

/// Writes a trust policy based on the currently registered organisations and nodes.
pub(crate) fn policy(arguments: &PolicyText, disk: &Arc<dyn Disk>, output: &Output) -> Done {
    #[derive(Serialize)]
    struct Written {
        epoch: u32,
        policy: String,
    }
    let source = open_source(&arguments.place.source, disk)?;
    let trust = Opened::open(&*source, &arguments.place.pinned.genesis)?.trust;
    if let Some(unknown) = arguments.without.iter().find(|name| trust.registry().organisation(name).is_none()) {
        return Err(no_organisation(unknown));
    }
    let text = policy_text(&trust, arguments.quorum, &arguments.without).map_err(failed)?;
    let epoch = trust.registry().epochs().len() as u32 + 1;
    check_epoch(trust.registry(), trust.election(), epoch, &text).map_err(failed)?;
    write(disk, &arguments.out, text.as_bytes())?;
    let content = Written { epoch, policy: text };
    output.answer(NAME, &content, || format!("{}→ {}", content.policy, arguments.out.display()));
    Ok(())
}

pub(crate) fn draft(
    family: Family,
    arguments: &DecisionCommon,
    decision: &Change,
    disk: &Arc<dyn Disk>,
    output: &Output,
) -> Done {
    let source = open_source(&arguments.place.source, disk)?;
    let opened = Opened::open(&*source, &arguments.place.pinned.genesis)?;
    let trust = &opened.trust;
    let mut signers = Vec::new();
    for name in &arguments.by {
        let found = trust.registry().organisation(name);
        signers.push(found.ok_or_else(|| no_organisation(name))?.record_key);
    }
    let commission = trust.election().organisations.first().map(|one| one.name.as_str());
    let revokes = matches!(decision, Change::Revoke { .. });
    let alone = revokes && arguments.by.len() == 1 && arguments.by.first().map(String::as_str) == commission;
    if !alone && !trust.policy().satisfied_by_organisations(arguments.by.iter().map(String::as_str)) {
        return Err(said!("these organisations do not satisfy the trust policy's quorum: name more with --by"));
    }
    let scribe = scribe(&opened);
    let draft = match decision {
        Change::Revoke { keys, reason } => scribe.revoke_keys(&signers, keys, (*reason).into()),
        other => scribe.governance(&signers, &change(other, &opened, disk)?),
    };
    let draft = draft.map_err(failed)?;
    if let Err(refusal) = preview_decision(trust, draft.record()) {
        let mut why = output.language().say(refusal.text()).to_owned();
        if let Some(field) = invalid_decision_field(trust, draft.record()) {
            why = format!("{why} {}", say!(output.language(), "Check this field: {field}.", field));
        }
        return Err(said!("the ledger will refuse this decision ({refusal}): {why}", refusal, why));
    }
    written(family, &opened, (draft, &arguments.numbering), &arguments.out, disk, output)
}

/// Reads and unlocks an organisation's `record.key`, as written by `tamga-node keygen-organisation`.
pub(crate) fn record_key(disk: &Arc<dyn Disk>, path: &Path, passphrase: &PassphraseArguments) -> Result<Key, Failure> {
    let file = KeyFile::read_path(&**disk, path, Purpose::Record).map_err(failed)?;
    check_mode(path).map_err(failed)?;
    if file.is_clear() {
        eprintln!("tamga: WARNING: {} is in the clear; for tests and rehearsals only", path.display());
    }
    file.unlock(&passphrase.source()).map_err(failed)
}
