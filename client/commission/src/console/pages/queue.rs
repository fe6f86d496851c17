//! The queue: reading a record and its effect, signing it, and exchanging files with a signer who is offline.

use super::super::names;
use super::super::proposal::{Objection, review};
use super::super::queue::{ITEM_BYTES_MAX, QueueError, QueueItem};
use super::page::Page;
use super::{Routes, describe, download, next, result};
use axum::extract::Path;
use axum::response::Response;
use axum::routing::{get, post};
use maud::{Markup, html};
use std::sync::Arc;
use tamga_author::author::Draft;
use tamga_author::drafting::is_permanent_refusal;
use tamga_keys::{Key, KeyFile, Passphrases};
use tamga_ledger::kinds::Stage;
use tamga_ledger::verdict::{Flag, Refusal, Verdict};
use tamga_station::pages::kit::{FormData, FormField, redirect};
use tamga_words::say;

/// The maximum number of finished queue items that the queue page lists.
const FINISHED_SHOWN: usize = 50;

pub(super) fn routes() -> Routes {
    Routes::new()
        .route("/{language}/queue", get(list).post(add_file))
        .route("/{language}/queue/{id}", get(show).post(sign))
        .route("/{language}/queue/{id}/discard", post(discard))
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
    Discarded,
    Unsigned,
    /// All signers have signed, and the records are being delivered to the ledger.
    Signed,
}

impl ItemStatus {
    fn new(page: &Page, item: &QueueItem) -> Self {
        let leaves: Vec<u64> = item.set.drafts().iter().filter_map(|draft| page.state().leaf_of(&draft.id())).collect();
        let verdicts = || leaves.iter().filter_map(|leaf| page.view.irregular.get(leaf));
        let refusal =
            verdicts().find_map(|verdict| if let Verdict::Refused(refusal) = verdict { Some(*refusal) } else { None });
        match (refusal, leaves.iter().max()) {
            (Some(refusal), _) => Self::Rejected(refusal),
            (None, Some(leaf)) if leaves.len() == item.set.drafts().len() => {
                Self::Recorded { leaf: *leaf, flags: verdicts().flat_map(Verdict::flags).copied().collect() }
            }
            _ if item.is_discarded => Self::Discarded,
            _ if item.missing_signers().next().is_some() => Self::Unsigned,
            _ => Self::Signed,
        }
    }

    const fn slug(&self) -> &'static str {
        match self {
            Self::Recorded { .. } => "recorded",
            Self::Rejected(_) => "rejected",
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
                say!(language, "The ledger has rejected it. {reason}", reason = language.localize(refusal.text()))
            }
            Self::Discarded => language.say("Discarded on this computer.").to_owned(),
            Self::Unsigned => {
                let missing: Vec<String> =
                    item.missing_signers().map(|key| names::signer(page.state(), key, language)).collect();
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
        let added = match form.file("file").filter(|bytes| bytes.len() <= ITEM_BYTES_MAX) {
            Some(bytes) => page.console.queue.lock().add_file(bytes, &page.console.plan.election, page.now_ms),
            None => Err(QueueError::UnknownFile),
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

fn render_upload(page: &Page, form: &FormData) -> Markup {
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
    let items = page.console.queue.lock().items();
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
                        td { (names::time(item.created_ms)) }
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

/// Returns the keys on this machine that have yet to sign the item, each with the name of its passphrase field.
fn local_signers<'a>(page: &'a Page, item: &'a QueueItem) -> impl Iterator<Item = (String, &'a KeyFile)> {
    let keys = page.console.plan.keys.iter().enumerate();
    let missing = keys.filter(|(_, file)| item.missing_signers().any(|key| *key == file.public_key().id()));
    missing.map(|(index, file)| (format!("passphrase{index}"), file))
}

async fn sign(page: Page, Path((_, id)): Path<(String, String)>, mut form: FormData) -> Response {
    let Some(item) = find(&page, &id) else { return page.not_found() };
    let work = move |page: &Page| {
        let may_sign = item.is_open(page.state()) && describe::render(page, item.set.drafts()).is_some();
        let signer = local_signers(page, &item).find(|(name, _)| may_sign && form.text("signer") == name);
        if let Some((name, file)) = signer
            && let Some(key) = unlock(page, file, &name, &mut form)
            && let Err(error) = add_signature(page, &item, &key)
        {
            form.reject("", error);
        }
        if form.has_errors() {
            render_item(page, &item, &form)
        } else {
            redirect(page.language, &format!("/queue/{id}"))
        }
    };
    page.blocking(work).await
}

fn add_signature(page: &Page, item: &QueueItem, key: &Key) -> Result<(), String> {
    let language = page.language;
    let shares = item.set.sign_with(key.signer()).map_err(|error| language.translate_error(&error))?;
    let mut signed = item.clone();
    let stored = signed.add_signatures(shares).and_then(|()| page.console.queue.lock().merge(signed));
    stored.map_err(|error| language.translate_error(&error))?;
    page.console.signed.notify_one();
    Ok(())
}

async fn discard(page: Page, Path((_, id)): Path<(String, String)>, mut form: FormData) -> Response {
    let Some(item) = find(&page, &id) else { return page.not_found() };
    let work = move |page: &Page| {
        let changed = page.console.queue.lock().set_discarded(&item.id, !form.has("restore"));
        let Err(error) = changed else { return redirect(page.language, &format!("/queue/{id}")) };
        form.reject("", page.language.translate_error(&error));
        render_item(page, &item, &form)
    };
    page.blocking(work).await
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
    let reviews = pending.iter().take(REVIEWED_MAX).map(|draft| review(page.state(), draft, page.now_ms));
    Some(reviews.collect::<Result<Vec<_>, _>>().map(|flags| flags.concat()))
}

fn render_item(page: &Page, item: &QueueItem, form: &FormData) -> Response {
    let language = page.language;
    let path = format!("/queue/{}", item.id);
    let drafts = item.set.drafts();
    let is_open = item.is_open(page.state());
    let pending: Vec<&Draft> = item.unrecorded(page.state()).filter(|_| is_open).collect();
    let prediction = predict(page, &pending);
    let is_hopeless = matches!(prediction, Some(Err(Objection::Refused(refusal))) if is_permanent_refusal(refusal));
    let description = describe::render(page, drafts);
    let may_sign = is_open && description.is_some() && !is_hopeless;
    let stage = pending.iter().find_map(|draft| describe::seal_stage(draft.record()));
    let main = html! {
        (form.render_errors(language))
        div id="progress" data-live { (render_progress(page, item, prediction)) }
        div.columns {
            div id="record" data-live {
                @if let Some(description) = &description { (description) }
                @else { p.notice.bad { (language.say("The console cannot read this record. Do not sign it.")) } }
                @if let Some(stage) = stage.filter(|_| page.view.trust.is_some()) {
                    (next::render_seal_warnings(page, stage))
                }
                @if stage == Some(Stage::Results) { (result::render_current(page)) }
                (result::render_effect(page, &pending))
            }
            div {
                @for (index, (name, file)) in local_signers(page, item).filter(|_| may_sign).enumerate() {
                    @let signer = names::signer(page.state(), &file.public_key().id(), language);
                    @let label = say!(language, "Passphrase for {name}", name = signer);
                    @let field = FormField::password(&name, &label).state(form);
                    form.sign method="post" action=(page.url(&path)) {
                        input type="hidden" name="signer" value=(name);
                        @if index == 0 { (field.autofocus()) } @else { (field) }
                        button { (language.say("Sign")) }
                    }
                }
                div id="actions" data-live { (render_actions(page, item, &path)) }
            }
        }
    };
    page.render(&path, &describe::title(page, drafts), &main)
}

fn render_progress(page: &Page, item: &QueueItem, prediction: Option<Result<Vec<Flag>, Objection>>) -> Markup {
    let language = page.language;
    let progress = ItemStatus::new(page, item);
    let is_open = item.is_open(page.state());
    let deliveries = page.console.deliveries.lock();
    let is_bad = matches!(progress, ItemStatus::Rejected(_) | ItemStatus::Discarded);
    let is_recorded = matches!(progress, ItemStatus::Recorded { .. });
    let render_flags = |heading: &str, flags: &[Flag]| {
        html! {
            @if !flags.is_empty() {
                div.notice.bad.flags { (heading) ul { @for flag in flags { li { (names::flag(flag, language)) } } } }
            }
        }
    };
    html! {
        p.notice.bad[is_bad].pending[!is_bad && !is_recorded] data-progress=(progress.slug()) {
            (progress.describe(page, item))
            @if matches!(progress, ItemStatus::Unsigned) && deliveries.is_posted(&item.id) {
                br; (language.say("It has been sent to their console."))
            }
        }
        @if let ItemStatus::Recorded { flags, .. }
        = &progress { (render_flags(language.say("The ledger has flagged it:"), flags)) }
        @if let Some(error) = deliveries.errors.get(&item.id).filter(|_| is_open) {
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

fn render_actions(page: &Page, item: &QueueItem, path: &str) -> Markup {
    let language = page.language;
    let is_open = item.is_open(page.state());
    let is_complete = item.missing_signers().next().is_none();
    html! {
        h2 { (language.say("Signers")) }
        ul.checklist { @for key in item.set.signers() {
            @let has_signed = item.signatures.contains_key(key) || item.unrecorded(page.state()).next().is_none();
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
