//! Replaces a lost server's node. The new server creates a node with an unused id. Its organisation then proposes the
//! change, and the exchange carries the drafts and the signatures.

use super::super::party::{Item, Role, digest_of};
use super::super::services::NODE_LOST;
use super::super::write;
use super::round::{Round, read};
use super::server::{REPLACING_FILE, check_node_code, lacks_node, read_node_card, set_up_node};
use super::{Card, Status, Step};
use maud::html;
use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};
use tamga_author::author::{DraftSet, Share};
use tamga_enrolment::{HexBytes, new_passphrase};
use tamga_keys::NodeCard;
use tamga_ledger::ids::Digest;
use tamga_platform::clock::{Clock as _, SystemClock};
use tamga_platform::disk::{Disk as _, OsDisk};
use tamga_web::{FormData, FormField};
use tamga_words::say;
use tamga_workflows::support::concurrent::lock;
use tamga_workflows::support::error::{CliResult, library_error, write_error};
use tamga_workflows::support::programs::ProcessState;
use tamga_workflows::tasks::Replacement;

pub(super) static NEW_NODE: Step = Step {
    id: "replace",
    title: |language| language.say("Replace a lost node"),
    show: show_new_node,
    take: create_node,
};
pub(super) static DECIDE: Step =
    Step { id: "decide", title: |language| language.say("Replace a lost node"), show: show_decision, take: decide };

/// How far an organisation has come. It is published with the digest of the new node's card.
#[derive(Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
enum Progress {
    /// The change must be drafted.
    Due,
    Proposed {
        draft: HexBytes,
        signers: Vec<String>,
    },
    Finished,
}

/// A node that is not the one with which its organisation founded the election.
struct NewNode<'r> {
    organisation: &'r str,
    card: NodeCard,
    card_bytes: Vec<u8>,
    progress: Progress,
}

/// Reads what an organisation has published about `subject`.
fn read_about<T: DeserializeOwned>(round: &Round<'_>, organisation: &str, item: Item, subject: &[u8]) -> Option<T> {
    let party = Role::Organisation(organisation.to_owned());
    let path = if party == *round.role() { round.own(item) } else { round.shared(&party, item)?.path };
    let (digest, value): (Digest, T) = serde_json::from_slice(&read(&path).ok()?).ok()?;
    (digest == digest_of(subject)).then_some(value)
}

fn publish_about(round: &Round<'_>, item: Item, subject: &[u8], value: &impl Serialize) -> CliResult {
    let bytes = serde_json::to_vec(&(digest_of(subject), value));
    round.publish(item, bytes.map_err(|error| library_error(error.to_string()))?)
}

fn list_new_nodes<'r>(round: &'r Round<'_>) -> Vec<NewNode<'r>> {
    let nodes = round.listing.parties.iter().filter_map(|party| {
        let Role::Server { organisation, node } = party else { return None };
        let (card, card_bytes) = read_node_card(round, party).filter(|(card, _)| card.id != *node)?;
        let progress = match read_about(round, organisation, Item::Replacement, &card_bytes) {
            // Earlier versions proposed one decision at a time. What is left of such a change is drafted again.
            Some(Progress::Proposed { draft, .. }) if DraftSet::from_bytes(&draft.0).is_none() => Progress::Due,
            progress => progress.unwrap_or(Progress::Due),
        };
        Some(NewNode { organisation, card, card_bytes, progress })
    });
    nodes.collect()
}

/// Returns the replacement to work on: one that has a draft, or else this organisation's own, or else any other.
fn find_unfinished<'r>(round: &'r Round<'_>) -> Option<NewNode<'r>> {
    let unfinished = list_new_nodes(round).into_iter().filter(|node| !matches!(node.progress, Progress::Finished));
    unfinished.min_by_key(|node| match node.progress {
        Progress::Due => 1 + u8::from(round.role().organisation() != Some(node.organisation)),
        _ => 0,
    })
}

pub(super) fn is_requested(round: &Round<'_>) -> bool {
    round.id().is_some() && !list_new_nodes(round).is_empty()
}

fn is_lost(round: &Round<'_>) -> bool {
    lacks_node(round)
        || matches!(round.service("node").state(), Some(ProcessState::Ended { code: Some(NODE_LOST), .. }))
}

/// Returns whether this server's node is lost, or has run and is not kept running now.
pub(super) fn is_offered(round: &Round<'_>) -> bool {
    let is_stopped = round.path("joined").exists() && round.service("node").state().is_none();
    round.id().is_some() && (is_lost(round) || is_stopped)
}

fn show_new_node(round: &Round<'_>, form: &FormData) -> Card {
    let language = round.language;
    let fields = html! {
        p {
            (language.say(
                "Do this if the node's disk was lost or restored from a backup. The old node must never run again."
            ))
        }
        (round.render_new_passphrase(NEW_NODE.id, "passphrase", language.say("New passphrase"), form))
        button { (language.say("Create the node")) }
    };
    Card { status: if is_lost(round) { Status::Due } else { Status::Optional }, ..Card::due(fields) }
}

fn create_node(round: &Round<'_>, form: &mut FormData) -> CliResult {
    new_passphrase::check(form, "passphrase", round.language);
    if form.has_errors() {
        return Ok(());
    }
    let (recorded, _) = round.run(form, |tasks| tasks.find_last_node_id())?;
    let id = list_new_nodes(round).iter().map(|node| node.card.id).fold(recorded, u32::max).saturating_add(1);
    let marker = round.path(REPLACING_FILE);
    write(&marker, "")?;
    round.service("node").stop()?;
    // The old files are kept, because they may hold evidence.
    for path in ["node", "joined"].map(|name| round.path(name)).iter().filter(|path| path.exists()) {
        let kept = path.with_extension(format!("lost-{}", SystemClock.now_ms()));
        OsDisk.rename(path, &kept).map_err(|error| write_error(&kept, error))?;
    }
    set_up_node(round, id, form)?;
    OsDisk.remove(&marker).map_err(|error| write_error(&marker, error))
}

fn show_decision(round: &Round<'_>, form: &FormData) -> Card {
    let language = round.language;
    let Some(node) = find_unfinished(round) else {
        return Card::done(html! {
            @for NewNode { organisation, card, .. } in list_new_nodes(round) {
                p.replaced {
                    (say!(language, "Node {id} of {organisation} has replaced the lost one.", id = card.id, organisation))
                }
            }
        });
    };
    let organisation = node.organisation;
    let is_own = round.role().organisation() == Some(organisation);
    let awaited: Vec<&str> = match &node.progress {
        Progress::Proposed { draft, signers } => {
            let is_missing = |name: &&str| read_about::<Vec<Share>>(round, name, Item::Consent, &draft.0).is_none();
            signers.iter().map(String::as_str).filter(is_missing).collect()
        }
        _ => vec![organisation],
    };
    let awaited: Vec<Role> = awaited.into_iter().map(|name| Role::Organisation(name.to_owned())).collect();
    let hint = language.say("Ask the new server's operator for it, in person or by telephone.");
    let fields = html! {
        p {
            (say!(
                language,
                "{organisation} has a new server. Your signature adds its node, renews the trust policy and removes \
                 the lost node.",
                organisation
            ))
        }
        @for party in round.listing.organisations().filter(|party| is_own && *party != round.role()) {
            label.choice {
                input type="checkbox" name="with" value=[party.organisation()] checked;
                " " (party.title(language))
            }
        }
        (round.field(DECIDE.id, FormField::text, "code", language.say("Node's code"), form).hint(hint))
        (round.render_passphrase(DECIDE.id, form))
        button { (language.say("Sign")) }
    };
    let card = match &awaited[..] {
        _ if awaited.contains(round.role()) => return Card::due(fields),
        [] if is_own => Card::automatic(),
        [] => Card::waiting(language.say("Working")),
        _ => Card::waiting(&round.describe_waiting(&awaited)),
    };
    // The author can draft again with other signers.
    Card { fields: is_own.then_some(fields), ..card }
}

fn decide(round: &Round<'_>, form: &mut FormData) -> CliResult {
    let Some(NewNode { organisation, card, card_bytes, progress }) = find_unfinished(round) else { return Ok(()) };
    if !form.is_empty() && !check_node_code(round, &card_bytes, form) {
        return Ok(());
    }
    let replacement = Replacement { organisation, keys: card.check().map_err(library_error)? };
    let key = round.record_key();
    let sign = |set: &DraftSet| {
        let (shares, _) = round.run(form, |tasks| tasks.sign_replacement(&replacement, set, &key))?;
        publish_about(round, Item::Consent, &set.to_bytes(), &shares)
    };
    let is_own = round.role().organisation() == Some(organisation);
    let progress = match progress {
        _ if is_own && !form.is_empty() => {
            let signers: Vec<String> = [organisation].into_iter().chain(form.all("with")).map(str::to_owned).collect();
            let (set, _) = round.run(form, |tasks| tasks.draft_replacement(&replacement, &signers, &key))?;
            set.as_ref().map_or(Ok(()), sign)?;
            set.map_or(Progress::Finished, |set| Progress::Proposed { draft: HexBytes(set.to_bytes()), signers })
        }
        Progress::Proposed { draft, signers } => {
            let Some(set) = DraftSet::from_bytes(&draft.0).transpose().map_err(library_error)? else { return Ok(()) };
            if !is_own {
                return sign(&set);
            }
            let signatures: Vec<Vec<Share>> =
                signers.iter().filter_map(|name| read_about(round, name, Item::Consent, &draft.0)).collect();
            round.run(form, |tasks| tasks.submit_replacement(set, &signatures))?;
            // They only report the progress, which the finished step must not show.
            lock(&round.remarks).notices.clear();
            Progress::Finished
        }
        Progress::Due | Progress::Finished => return Ok(()),
    };
    publish_about(round, Item::Replacement, &card_bytes, &progress)
}
