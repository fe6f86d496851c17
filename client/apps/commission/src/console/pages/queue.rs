//! The queue: reading a record and its effect, signing it, and exchanging files with a signer who is offline.

use super::super::evidence::Evidence;
use super::super::proposal::{Objection, is_predictable, review};
use super::super::queue::{ITEM_BYTES_MAX, QueueError, QueueItem, REASON_CHARS_MAX};
use super::super::signing::LocalKeys;
use super::super::{documents, names, packet, relay};
use super::page::Page;
use super::paper::HiddenVotes;
use super::{REQUEST_BYTES_MAX, Routes, delegation, describe, download, key_forms, next, result};
use axum::extract::Path;
use axum::response::Response;
use axum::routing::{get, post};
use maud::{Html, html};
use std::sync::Arc;
use tamga_author::author::Draft;
use tamga_author::drafting::is_permanent_refusal;
use tamga_keys::{Key, KeyFile, Passphrases};
use tamga_ledger::ids::Digest;
use tamga_ledger::kinds::Stage;
use tamga_ledger::verdict::{Flag, Refusal, Verdict};
use tamga_web::{FormData, FormField, redirect};
use tamga_words::say;

/// The maximum number of finished queue items that the queue page lists.
const FINISHED_SHOWN: usize = 50;

pub(super) fn routes() -> Routes {
    Routes::new()
        .route("/{language}/queue", get(list).post(add_file))
        .route("/{language}/queue/{id}", get(show).post(sign))
        .route("/{language}/queue/{id}/discard", post(discard))
        .route("/{language}/queue/{id}/decline", post(decline))
        .route("/{language}/queue/{id}/forward", post(forward))
        .route("/{language}/queue/{id}/packet", get(download_packet))
        .route("/{language}/queue/{id}/draft", get(download_draft))
        .route("/{language}/queue/{id}/signature/{key}", get(download_signature))
}

/// The status of a queue item, from unsigned to recorded in the ledger.
enum ItemStatus {
    /// All of the queue item's records are in the ledger. `leaf` is the leaf index of the last one.
    Recorded {
        leaf: u64,
        flags: Vec<Flag>,
    },
    Rejected(Refusal),
    /// Another record has used the drafts' sequence numbers.
    Obsolete,
    /// Every version of the item has a signer who has declined.
    Declined,
    Discarded,
    Unsigned,
    /// All signers have signed, and the records are being delivered to the ledger.
    Signed,
}

impl ItemStatus {
    fn new(page: &Page, item: &QueueItem) -> Self {
        let versions = page.console.queue.lock().versions(item);
        // If two organisations sign at once, the first version to arrive is the one that counts.
        let leaf_of = |index: usize| {
            versions.iter().filter_map(|version| page.state().leaf_of(&version.set.drafts().get(index)?.id())).min()
        };
        let leaves: Vec<u64> = (0..item.set.drafts().len()).filter_map(leaf_of).collect();
        let verdicts = || leaves.iter().filter_map(|leaf| page.view.irregular.get(leaf));
        let refusal =
            verdicts().find_map(|verdict| if let Verdict::Refused(refusal) = verdict { Some(*refusal) } else { None });
        match (refusal, leaves.iter().max()) {
            (Some(refusal), _) => Self::Rejected(refusal),
            (None, Some(leaf)) if leaves.len() == item.set.drafts().len() => {
                Self::Recorded { leaf: *leaf, flags: verdicts().flat_map(Verdict::flags).copied().collect() }
            }
            _ if item.is_discarded && item.decliners().next().is_none() => Self::Discarded,
            _ if !item.is_pending(page.state()) => Self::Obsolete,
            _ if versions.iter().all(|version| version.decliners().next().is_some()) => Self::Declined,
            _ if item.is_discarded => Self::Discarded,
            _ if item.missing_signers().next().is_some() => Self::Unsigned,
            _ => Self::Signed,
        }
    }

    const fn slug(&self) -> &'static str {
        match self {
            Self::Recorded { .. } => "recorded",
            Self::Rejected(_) => "rejected",
            Self::Obsolete => "obsolete",
            Self::Declined => "declined",
            Self::Discarded => "discarded",
            Self::Unsigned => "unsigned",
            Self::Signed => "signed",
        }
    }

    fn describe(&self, page: &Page, item: &QueueItem) -> String {
        let language = page.language;
        match self {
            Self::Recorded { leaf, .. } => say!(language, "Recorded in the ledger as entry {leaf}.", leaf),
            Self::Rejected(refusal) => {
                say!(language, "The ledger has rejected it. {reason}", reason = language.say(refusal.text()))
            }
            Self::Discarded => language.say("Discarded on this computer.").to_owned(),
            Self::Obsolete => language
                .say("This draft needs no more signatures: another organisation has signed it, or it is out of date.")
                .to_owned(),
            Self::Declined => language.say("A signer has declined.").to_owned(),
            Self::Unsigned => {
                let name = |key| names::signer(page.state(), key, language);
                let versions = page.console.queue.lock().versions(item);
                if versions.len() > 1 && !item.signatures.is_empty() {
                    let willing = versions.iter().filter(|version| version.decliners().next().is_none());
                    let names: Vec<String> = willing.flat_map(|version| version.missing_signers()).map(name).collect();
                    return say!(language, "Waiting for any one of: {names}", names = names.join(", "));
                }
                let missing = item.missing_signers().filter(|key| versions.len() == 1 || Some(**key) == item.author());
                let missing: Vec<String> = missing.map(|key| names::signer(page.state(), key, language)).collect();
                say!(language, "Waiting for the signature of: {names}", names = missing.join(", "))
            }
            Self::Signed => language.say("Everybody has signed. It is not in the ledger yet.").to_owned(),
        }
    }
}

fn find(page: &Page, id: &str) -> Option<Arc<QueueItem>> {
    page.console.queue.lock().get(&id.parse().ok()?)
}

/// Unlocks a key with the passphrase in the form's field `name`, or rejects that field.
pub(super) fn unlock(page: &Page, file: &KeyFile, name: &str, form: &mut FormData) -> Option<Key> {
    let key = file.unlock(&Passphrases::fixed(form.get(name).unwrap_or_default()));
    key.map_err(|error| form.reject(name, page.language.translate_error(&error))).ok()
}

async fn list(page: Page) -> Response {
    page.blocking(|page| render_list(page, &FormData::default())).await
}

async fn add_file(page: Page, mut form: FormData) -> Response {
    let add = move |page: &Page| {
        let added = match form.file("file") {
            Some(bytes) if packet::is_packet(bytes) => add_packet(page, bytes),
            Some(bytes) if bytes.len() <= ITEM_BYTES_MAX => {
                page.console.queue.lock().add_file(bytes, &page.console.plan.election, page.now_ms)
            }
            _ => Err(QueueError::UnknownFile),
        };
        match added {
            Ok(id) => {
                page.console.signed.notify_one();
                redirect(page.language, &format!("/queue/{id}"))
            }
            Err(error) => {
                form.reject("file", page.language.translate_error(&error));
                render_list(page, &form)
            }
        }
    };
    page.blocking(add).await
}

/// Adds a file from another console, with its signatures, evidence and documents.
fn add_packet(page: &Page, bytes: &[u8]) -> Result<Digest, QueueError> {
    let (item, attached) = QueueItem::from_packet(bytes, &page.console.plan.election)?;
    attached.iter().try_for_each(|document| documents::save(&page.console, document)).map_err(QueueError::Storage)?;
    let id = item.id;
    let mut queue = page.console.queue.lock();
    queue.merge(QueueItem { created_ms: page.now_ms, ..item })?;
    queue.set_discarded(&id, false).map(|()| id)
}

fn render_upload(page: &Page, form: &FormData) -> Html {
    let language = page.language;
    html! {
        form method="post" action=(page.url("/queue")) enctype="multipart/form-data" {
            (FormField::file("file", language.say("A draft or a signature from another computer")).state(form))
            button.quiet id="add" { (language.say("Add")) }
        }
    }
}

fn render_list(page: &Page, form: &FormData) -> Response {
    let language = page.language;
    let items = page.console.queue.lock().distinct_items(|_| true);
    let (open, finished): (Vec<_>, Vec<_>) = items.iter().partition(|item| item.is_open(page.state()));
    let render_rows = |items: &[&Arc<QueueItem>]| {
        html! {
            table.wide {
                thead {
                    tr { th { (language.say("Record")) } th { (language.say("Time")) } th { (language.say("Status")) } }
                }
                tbody { @for item in items {
                    @let progress = ItemStatus::new(page, item);
                    tr data-progress=(progress.slug()) {
                        td {
                            a href=(page.url(&format!("/queue/{}", item.id))) {
                                (describe::title(page, item.set.drafts()))
                            }
                        }
                        td { (page.time(item.created_ms)) }
                        td { (progress.describe(page, item)) }
                    }
                } }
            }
        }
    };
    let finished: Vec<_> = finished.into_iter().rev().take(FINISHED_SHOWN).collect();
    let main = html! {
        div id="queue" data-live {
            @if open.is_empty() { p { (language.say("Nothing is waiting for a signature.")) } }
            @else { (render_rows(&open)) }
        }
        (render_upload(page, form))
        p {
            button.quiet id="notify" type="button" hidden { (language.say("Notify me on this computer")) }
            a.button.quiet id="appointments" href=(page.url(key_forms::APPOINTMENTS_PATH)) {
                (language.say("Your copy of the appointments"))
            }
            @if delegation::is_offered(page) {
                a.button.quiet id="delegation" href=(page.url(delegation::PATH)) { (language.say("Delegated keys")) }
            }
        }
        div id="finished" data-live {
            @if !finished.is_empty() { h2 { (language.say("Finished")) } (render_rows(&finished)) }
        }
    };
    page.render("/queue", language.say("To sign"), &main)
}

async fn show(page: Page, Path((_, id)): Path<(String, String)>) -> Response {
    let Some(item) = find(&page, &id) else { return page.not_found() };
    page.blocking(move |page| render_item(page, &item, &FormData::default())).await
}

fn passphrase_field(index: usize) -> String {
    format!("passphrase{index}")
}

/// Returns whether the key is someone's other than the item's author, and so must check the evidence.
fn is_cosigner(item: &QueueItem, file: &KeyFile) -> bool {
    item.author() != Some(file.public_key().id())
}

/// Describes the item's records. Keys that are on a key form are left to that form.
fn describe_item(page: &Page, item: &QueueItem, evidence: &Evidence<'_>) -> Option<Html> {
    match evidence.explained.is_empty() {
        true => describe::render(page, item.set.drafts()),
        false => describe::render_records(page, item.set.drafts(), &evidence.explained),
    }
}

fn finish(page: &Page, item: &QueueItem, form: &FormData) -> Response {
    if form.has_errors() {
        render_item(page, item, form)
    } else {
        redirect(page.language, &format!("/queue/{}", item.id))
    }
}

async fn sign(page: Page, Path((_, id)): Path<(String, String)>, mut form: FormData) -> Response {
    let Some(item) = find(&page, &id) else { return page.not_found() };
    let work = move |page: &Page| {
        let evidence = Evidence::new(&page.console, &item);
        let may_sign = item.is_open(page.state()) && describe_item(page, &item, &evidence).is_some();
        let keys = page.console.local_keys();
        let mut awaited = keys.awaited_by(&item).into_iter();
        if let Some((index, file)) =
            awaited.find(|(index, _)| may_sign && form.text("signer") == passphrase_field(*index))
        {
            if is_cosigner(&item, file) {
                key_forms::read_checks(page, &evidence, &mut form);
                if let Some(hidden) = HiddenVotes::from_drafts(page, item.set.drafts()) {
                    hidden.check(&mut form);
                }
            }
            if !form.has_errors()
                && let Some(key) = unlock(page, file, &passphrase_field(index), &mut form)
                && let Err(error) = page.console.sign(&item, &key)
            {
                form.reject("", page.language.translate_error(&error));
            }
        }
        finish(page, &item, &form)
    };
    page.blocking(work).await
}

async fn decline(page: Page, Path((_, id)): Path<(String, String)>, mut form: FormData) -> Response {
    let Some(item) = find(&page, &id) else { return page.not_found() };
    let work = move |page: &Page| {
        let language = page.language;
        let reason = form.read_required("decline-reason", language).unwrap_or_default();
        let limit = REASON_CHARS_MAX;
        if reason.chars().count() > limit {
            form.reject(
                "decline-reason",
                say!(language, "This is too long. The most characters allowed: {limit}.", limit),
            );
        }
        let keys = page.console.local_keys();
        if let Some((_, file)) = keys.awaited_by(&item).into_iter().find(|(_, file)| is_cosigner(&item, file))
            && !form.has_errors()
            && let Some(key) = unlock(page, file, "decline-passphrase", &mut form)
            && let Err(error) = page.console.decline(&item, &key, &reason)
        {
            form.reject("", language.translate_error(&error));
        }
        finish(page, &item, &form)
    };
    page.blocking(work).await
}

/// Returns the daily key that can pass on a signature which the organisation's record key has made offline.
fn find_forwarder<'a>(page: &Page, item: &QueueItem, keys: &'a LocalKeys<'_>) -> Option<&'a KeyFile> {
    let state = page.state();
    let record_key = state.nodes().organisation(page.organisation()?)?.record_key;
    let is_needed = item.signatures.contains_key(&record_key.id())
        && item.missing_signers().next().is_some()
        && item.is_open(state)
        && relay::may_be_public(item)
        && keys.iter().all(|file| file.public_key() != record_key);
    keys.iter().find(|file| is_needed && Some(file.public_key()) == page.author())
}

async fn forward(page: Page, Path((_, id)): Path<(String, String)>, mut form: FormData) -> Response {
    let Some(item) = find(&page, &id) else { return page.not_found() };
    let work = move |page: &Page| {
        let keys = page.console.local_keys();
        if let Some(file) = find_forwarder(page, &item, &keys)
            && let Some(key) = unlock(page, file, "forward-passphrase", &mut form)
            && let Err(error) = relay::write_letter(&page.console, &item, &key)
        {
            form.reject("", page.language.translate_error(&error));
        }
        finish(page, &item, &form)
    };
    page.blocking(work).await
}

async fn discard(page: Page, Path((_, id)): Path<(String, String)>, mut form: FormData) -> Response {
    let Some(item) = find(&page, &id) else { return page.not_found() };
    let work = move |page: &Page| {
        let mut queue = page.console.queue.lock();
        let changed =
            queue.versions(&item).iter().try_for_each(|one| queue.set_discarded(&one.id, !form.has("restore")));
        drop(queue);
        if let Err(error) = changed {
            form.reject("", page.language.translate_error(&error));
        }
        finish(page, &item, &form)
    };
    page.blocking(work).await
}

async fn download_packet(page: Page, Path((_, id)): Path<(String, String)>) -> Response {
    let Some(item) = find(&page, &id) else { return page.not_found() };
    // The other console must be able to take the file in one upload.
    let pack =
        move |page: &Page| item.to_packet(&documents::list_attached(&page.console, &item), REQUEST_BYTES_MAX - 4_096);
    download(&format!("draft-{id:.8}.packet"), page.blocking(pack).await)
}

async fn download_draft(page: Page, Path((_, id)): Path<(String, String)>) -> Response {
    let Some(item) = find(&page, &id) else { return page.not_found() };
    download(&format!("draft-{id:.8}.cbor"), item.set.to_bytes())
}

async fn download_signature(page: Page, Path((_, id, key)): Path<(String, String, String)>) -> Response {
    let shares = find(&page, &id).and_then(|item| serde_json::to_vec(item.signatures.get(&key.parse().ok()?)?).ok());
    shares.map_or_else(|| page.not_found(), |bytes| download(&format!("draft-{id:.8}.{key:.8}.share"), bytes))
}

/// Predicts the verdict on a queue item's next few records. Checking every record of a large item would slow the page
/// down, and each record is checked anyway before it is submitted.
fn predict(page: &Page, pending: &[&Draft]) -> Option<Result<Vec<Flag>, Objection>> {
    const REVIEWED_MAX: usize = 16;
    page.view.trust.as_ref()?;
    let reviews = pending.iter().filter(|draft| is_predictable(draft)).take(REVIEWED_MAX);
    let reviews = reviews.map(|draft| review(page.state(), draft, page.now_ms));
    Some(reviews.collect::<Result<Vec<_>, _>>().map(|flags| flags.concat()))
}

fn render_item(page: &Page, item: &QueueItem, form: &FormData) -> Response {
    let language = page.language;
    let path = format!("/queue/{}", item.id);
    let drafts = item.set.drafts();
    let is_open = item.is_open(page.state());
    let pending: Vec<&Draft> = item.unrecorded(page.state()).filter(|_| is_open).collect();
    let prediction = predict(page, &pending);
    let is_hopeless = matches!(prediction, Some(Err(Objection::Refused(refusal))) if is_permanent_refusal(refusal))
        || matches!(prediction, Some(Err(Objection::Outcome(_))));
    let evidence = Evidence::new(&page.console, item);
    let description = describe_item(page, item, &evidence);
    let keys = page.console.local_keys();
    let awaited = if is_open { keys.awaited_by(item) } else { Vec::new() };
    let is_checker = awaited.iter().any(|(_, file)| is_cosigner(item, file));
    let may_sign = is_open && description.is_some() && !is_hopeless;
    let hidden = HiddenVotes::from_drafts(page, drafts);
    let stage = pending.iter().find_map(|draft| describe::seal_stage(draft.record()));
    let main = html! {
        (form.render_errors(language))
        div id="progress" data-live { (render_progress(page, item, prediction)) }
        div.columns {
            div {
                div id="record" data-live {
                    (super::accounts::render_for_signers(page, &pending))
                    @if let Some(description) = &description { (description) }
                    @else { p.notice.bad { (language.say("The console cannot read this record. Do not sign it.")) } }
                    (super::documents::render_publication_notice(page, drafts))
                    @if let Some(stage) = stage.filter(|_| page.view.trust.is_some()) {
                        (next::render_seal_warnings(page, stage))
                    }
                    @if stage >= Some(Stage::Results) { (result::render_current(page)) }
                    (super::effect::render(page, &pending))
                }
                (key_forms::render_forms(page, &evidence, is_checker))
            }
            div {
                @for (position, (index, file)) in awaited.iter().filter(|_| may_sign).enumerate() {
                    @let name = passphrase_field(*index);
                    @let signer = names::signer(page.state(), &file.public_key().id(), language);
                    @let label = say!(language, "Passphrase for {name}", name = signer);
                    @let field = FormField::password(&name, &label).state(form);
                    @let has_checks = is_cosigner(item, file) && !evidence.is_empty();
                    @let hidden = hidden.as_ref().filter(|_| is_cosigner(item, file));
                    form.sign method="post" action=(page.url(&path)) {
                        input type="hidden" name="signer" value=(name);
                        @if has_checks { (key_forms::render_checks(page, &evidence, form)) }
                        @if let Some(hidden) = hidden { (hidden.render(form)) }
                        @if position == 0 && !has_checks && hidden.is_none() { (field.autofocus()) } @else { (field) }
                        button { (language.say("Sign")) }
                    }
                }
                @if find_forwarder(page, item, &keys).is_some() { (render_forwarding(page, &path, form)) }
                @if is_checker { (render_declining(page, &path, form)) }
                div id="actions" data-live { (render_actions(page, item, &path)) }
            }
        }
    };
    page.render(&path, &describe::title(page, drafts), &main)
}

fn render_forwarding(page: &Page, path: &str, form: &FormData) -> Html {
    let language = page.language;
    let hint =
        language.say("Your daily key can send your record key's signature to the other signers through the nodes.");
    html! {
        form method="post" action=(page.url(&format!("{path}/forward"))) {
            (FormField::password("forward-passphrase", language.say("Your key's passphrase")).hint(hint).state(form))
            button.quiet id="forward" { (language.say("Send through the nodes")) }
        }
    }
}

fn render_declining(page: &Page, path: &str, form: &FormData) -> Html {
    let language = page.language;
    let hint = language.say("The other signers will see it. It is not secret, so write no personal data.");
    html! {
        details id="declining" open[form.has("decline-reason")] {
            summary { (language.say("Decline to sign")) }
            form method="post" action=(page.url(&format!("{path}/decline"))) {
                (FormField::textarea("decline-reason", language.say("Reason")).hint(hint).state(form))
                (FormField::password("decline-passphrase", language.say("Your key's passphrase")).state(form))
                button.quiet id="decline" { (language.say("Decline to sign")) }
            }
        }
    }
}

fn render_progress(page: &Page, item: &QueueItem, prediction: Option<Result<Vec<Flag>, Objection>>) -> Html {
    let language = page.language;
    let progress = ItemStatus::new(page, item);
    let is_open = item.is_open(page.state());
    let status = progress.describe(page, item);
    let is_for_others = item.missing_signers().any(|key| names::party_of_key(page.state(), key) != page.party);
    let versions = page.console.queue.lock().versions(item);
    let deliveries = page.console.deliveries.lock();
    // The nodes carry everything except key forms, so the service's failure may not matter.
    let is_relayed =
        matches!(progress, ItemStatus::Unsigned) && item.forms.is_empty() && deliveries.relayed.contains(&item.id);
    let is_bad = matches!(progress, ItemStatus::Rejected(_) | ItemStatus::Declined | ItemStatus::Discarded);
    let is_recorded = matches!(progress, ItemStatus::Recorded { .. });
    let render_flags = |heading: &str, flags: &[Flag]| {
        html! {
            @if !flags.is_empty() {
                div.notice.bad.flags {
                    (heading) ul { @for flag in flags { li { (tamga_labels::flag(*flag, language)) } } }
                }
            }
        }
    };
    html! {
        p.notice.bad[is_bad].pending[!is_bad && !is_recorded] data-progress=(progress.slug()) {
            (status)
            @if matches!(progress, ItemStatus::Unsigned) && is_for_others && deliveries.is_posted(&item.id) {
                br; (language.say("It has been sent to their console."))
            }
        }
        @for (key, reason) in versions.iter().flat_map(|version| version.decliners()) {
            p.notice.bad.lines.refusal {
                (say!(
                    language, "{name} has declined: {reason}", name = names::signer(page.state(), key, language), reason
                ))
            }
        }
        @if let Some(Some(error)) = deliveries.uploads.get(&item.id) {
            p.notice.bad id="upload" {
                (say!(
                    language, "The document is not on the nodes yet: {error}", error = language.translate_error(error)
                ))
            }
        }
        @if let ItemStatus::Recorded { flags, .. }
        = &progress { (render_flags(language.say("The ledger has flagged it:"), flags)) }
        @if let Some(error) = deliveries.errors.get(&item.id).filter(|_| is_open && !is_relayed) {
            p.notice.bad {
                (say!(
                    language,
                    "Sending failed, and will be tried again: {error}",
                    error = language.translate_error(error)
                ))
            }
        }
        @match prediction.filter(|_| is_open) {
            Some(Ok(flags)) => {
                (render_flags(language.say("The ledger will accept it, but flag it in public:"), &flags))
            }
            Some(Err(objection)) => {
                p.notice.bad id="objection" {
                    (say!(
                        language,
                        "The ledger would reject this record. {reason}",
                        reason = objection.describe(language)
                    ))
                }
            }
            None => {}
        }
    }
}

fn render_actions(page: &Page, item: &QueueItem, path: &str) -> Html {
    let language = page.language;
    let is_open = item.is_open(page.state());
    let is_complete = item.missing_signers().next().is_none();
    let mut versions = page.console.queue.lock().versions(item);
    let is_in_ledger =
        |one: &QueueItem| one.set.drafts().iter().any(|draft| page.state().leaf_of(&draft.id()).is_some());
    // Once a version is in the ledger, its signers are the ones to show.
    let recorded = versions.iter().find(|version| is_in_ledger(version)).cloned();
    let signed = recorded.as_deref().unwrap_or(item);
    versions.retain(|version| is_open && version.id != item.id);
    html! {
        h2 { (language.say("Signers")) }
        ul.checklist { @for key in signed.set.signers() {
            @let has_signed = item.signatures.contains_key(key) || recorded.is_some();
            li.done[has_signed].todo[!has_signed] {
                (names::signer(page.state(), key, language))
                @if has_signed { span.visually-hidden { " (" (language.say("done")) ")" } }
                @if has_signed && is_open {
                    " · " a href=(page.url(&format!("{path}/signature/{key}"))) {
                        (language.say("Download the signature"))
                    }
                }
            }
        } }
        @if !versions.is_empty() {
            p { (language.say("Or, as the second signer, any one of:")) }
            ul id="versions" { @for version in &versions {
                @for key in version.set.signers().iter().filter(|key| !item.set.signers().contains(key)) {
                    li {
                        a href=(page.url(&format!("/queue/{}", version.id))) {
                            (names::signer(page.state(), key, language))
                        }
                    }
                }
            } }
        }
        @if item.is_pending(page.state()) && (item.answers() > 0 || !is_complete) {
            p {
                a id="packet" href=(page.url(&format!("{path}/packet"))) {
                    (language.say("Download a file for another console"))
                }
                ". " (language.say("It has the draft, its evidence and the answers so far."))
            }
        }
        @if is_open && !is_complete {
            p {
                a id="draft" href=(page.url(&format!("{path}/draft"))) { (language.say("Download the draft")) } ". "
                (language.say("A signer who is offline signs this file, and you add their signature to the queue."))
            }
        }
        @if is_open || item.is_discarded {
            form method="post" action=(page.url(&format!("{path}/discard"))) {
                @if item.is_discarded {
                    button.quiet id="restore" name="restore" value="yes" { (language.say("Return to the queue")) }
                }
                @else { button.quiet id="discard" { (language.say("Discard")) } }
                @if is_open && !item.signatures.is_empty() {
                    p.hint {
                        (language.say("Discarding does not take back a signature that has already left this computer."))
                    }
                }
            }
        }
    }
}
