//! The keys that belong to no station, such as the registry's and the territorial commissions': their list, their
//! registration from request files, and the revocation of any key.

use super::super::names;
use super::fields::{Cosigners, read_choice, read_signers, render_cosigners, with_blank};
use super::page::Page;
use super::{Routes, key_forms};
use crate::service::fingerprint;
use axum::response::Response;
use axum::routing::get;
use maud::{Html, html};
use tamga_author::author::{Draft, with_required_kinds};
use tamga_author::drafting::check_key_requests;
use tamga_labels::records::class_word;
use tamga_labels::records::rotation_word;
use tamga_ledger::codec;
use tamga_ledger::ids::{KeyId, PublicKey};
use tamga_ledger::kinds::{GRANTS_MAX, HolderClass, KeyGrant, KeyRegistration, RotationReason};
use tamga_ledger::record::Scope;
use tamga_web::{FormData, FormField};
use tamga_words::{Language, say};

/// The maximum size of a file with a key registration request.
const REQUEST_BYTES_MAX: usize = 4_096;
/// The maximum number of keys shown in one list. Beyond that, only a count is shown.
const KEYS_SHOWN: usize = 500;

pub(super) fn routes() -> Routes {
    Routes::new().route("/{language}/keys", get(show).post(submit))
}

async fn show(page: Page) -> Response {
    page.blocking(|page| render(page, &FormData::default())).await
}

async fn submit(page: Page, form: FormData) -> Response {
    let read = |page: &Page, form: &mut FormData| match form.has("revoke") {
        true => read_revocation(page, form).map(|draft| vec![draft]),
        false => read_registration(page, form),
    };
    match page.propose(form, read).await {
        Ok(queued) => queued,
        Err(form) => page.blocking(move |page| render(page, &form)).await,
    }
}

fn read_registration(page: &Page, form: &mut FormData) -> Option<Vec<Draft>> {
    let language = page.language;
    let decoded: Vec<Option<KeyGrant>> =
        form.files("requests").into_iter().map(|bytes| codec::decode(bytes, REQUEST_BYTES_MAX).ok()).collect();
    let Some(mut grants) = decoded.into_iter().collect::<Option<Vec<_>>>().filter(|grants| !grants.is_empty()) else {
        form.reject("requests", language.say("Choose only files that end in .request, as tamga key new writes them."));
        return None;
    };
    let mut problems: Vec<String> = Vec::new();
    let mut report = |grant: &KeyGrant, problem: &str| problems.push(format!("{}: {problem}", fingerprint(&grant.key)));
    for (index, problem) in check_key_requests(&page.console.plan.election, Some(page.definition()), &grants) {
        grants.get(index).into_iter().for_each(|grant| report(grant, problem.describe(language)));
    }
    for grant in grants.iter().filter(|grant| page.state().key(&grant.key.id()).is_some()) {
        report(grant, language.say("this key is already registered"));
    }
    if !problems.is_empty() {
        form.reject("requests", problems.join("; "));
        return None;
    }
    grants = grants.into_iter().map(with_required_kinds).collect();
    let signers = read_signers(page, form, Cosigners::Required)?;
    let register =
        |grants: &[KeyGrant]| page.draft(form, Scope::Election, &signers, &KeyRegistration { grants: grants.to_vec() });
    grants.chunks(GRANTS_MAX).map(register).collect()
}

/// Drafts a revocation of the keys that the user ticked. [`render_list`] renders the form.
pub(super) fn read_revocation(page: &Page, form: &mut FormData) -> Option<Draft> {
    let signers = read_signers(page, form, Cosigners::OnlyForQuorum)?;
    draft_revocation(page, form, &signers)
}

/// Like [`read_revocation`], for a form on which the user does not choose the signers.
pub(super) fn draft_revocation(page: &Page, form: &mut FormData, signers: &[PublicKey]) -> Option<Draft> {
    let language = page.language;
    let keys: Vec<KeyId> = form.all("key").into_iter().filter_map(|id| id.parse().ok()).collect();
    if keys.is_empty() {
        form.reject("", language.say("Tick the keys to revoke."));
    }
    let reasons = RotationReason::ALL.map(|reason| ((reason as u8).to_string(), reason));
    let reason = read_choice(form, "reason", reasons, language)?;
    page.builder()
        .revoke_keys(signers, &keys, reason)
        .map_err(|error| form.reject("", language.translate_error(&error)))
        .ok()
}

fn render(page: &Page, form: &FormData) -> Response {
    let language = page.language;
    let hint = language.say(
        "For the registry, territorial commissions, observers and scanners. Stations' members enrol by themselves.",
    );
    let main = html! {
        (form.render_errors(language))
        div.columns {
            section {
                h2 { (language.say("Register keys")) }
                form method="post" action=(page.url("/keys")) enctype="multipart/form-data" {
                    (FormField::file("requests", language.say("Request files")).multiple().hint(hint).state(form))
                    (render_cosigners(page, form, Cosigners::Required))
                    button id="register" { (language.say("Review before signing")) }
                }
            }
            section {
                h2 { (language.say("Registered keys")) }
                p.hint { (language.say("A station's keys are on its own page.")) }
                (render_list(page, form, "/keys", |scope| scope.station().is_none()))
            }
        }
    };
    page.render("/keys", language.say("Keys"), &main)
}

/// Lists the keys whose scope passes `select`. The central commission also gets a revocation form, which posts to
/// `path`.
pub(super) fn render_list(page: &Page, form: &FormData, path: &str, select: impl Fn(Scope) -> bool) -> Html {
    let language = page.language;
    let state = page.state();
    let is_listed = |class| !matches!(class, HolderClass::Organisation | HolderClass::Node);
    let keys = state.keys().filter_map(|(id, _)| Some((id, state.key(id)?)));
    let mut keys: Vec<_> = keys.filter(|(_, key)| is_listed(key.class) && select(key.scope)).collect();
    keys.sort_by_key(|(_, key)| (key.revoked.is_some(), key.class, key.scope, key.leaf));
    let total = keys.len();
    keys.truncate(KEYS_SHOWN);
    let may_revoke = page.is_central() && keys.iter().any(|(_, key)| key.revoked.is_none());
    let ticked = form.all("key");
    html! {
        @if keys.is_empty() { p { (language.say("No keys are registered.")) } }
        form method="post" action=(page.url(path)) {
            ul.keys { @for (id, key) in &keys {
                @let id = id.to_string();
                @let text = html! {
                    @if key.class == HolderClass::Member {
                        @if let Some(owner) = key_forms::owner_of(page, &key.key) { strong { (owner) } br; }
                    }
                    code { (fingerprint(&key.key)) } " " (class_word(Some(key.class), language))
                    @if key.scope != Scope::Election {
                        ", " (names::key_place(page.definition(), key.class, key.scope, language))
                    }
                };
                li {
                    @if key.revoked.is_some() { s { (text) } " " (language.say("revoked")) }
                    @else if may_revoke {
                        label.choice {
                            input type="checkbox" name="key" value=(id)
                            checked[ticked.contains(&id.as_str())]; " " (text)
                        }
                    } @else { (text) }
                }
            } }
            @if keys.len() < total { p { (say!(language, "Showing {shown} of {total}.", shown = keys.len(), total)) } }
            @if may_revoke {
                (FormField::select("reason", language.say("Reason"), revocation_reasons(language)).state(form))
                button.quiet name="revoke" value="yes" { (language.say("Revoke the ticked keys")) }
            }
        }
    }
}

pub(super) fn revocation_reasons(language: Language) -> Vec<(String, String)> {
    let option = |reason: RotationReason| {
        ((reason as u8).to_string(), language.say(rotation_word(Some(reason), Language::En)).to_owned())
    };
    with_blank(RotationReason::ALL.map(option).into())
}
