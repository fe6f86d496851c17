//! An organisation's delegated keys for the whole election: creating one on this computer, and revoking it.
//!
//! The record key signs only the draft that registers such a key. It can do so on another computer, through the
//! queue's files, so it never has to be on this one.

use super::super::names;
use super::super::signing::key_folder;
use super::fields::{read_choice, render_choice, with_blank};
use super::page::Page;
use super::{Routes, keys};
use crate::service::fingerprint;
use axum::response::Response;
use axum::routing::get;
use maud::{Html, html};
use tamga_author::author::Draft;
use tamga_enrolment::new_passphrase;
use tamga_labels::places::list_units;
use tamga_ledger::ids::PublicKey;
use tamga_ledger::kinds::{DelegatedGrant, Delegation, Kind};
use tamga_ledger::state::KeyEntry;
use tamga_verify::court::kind_name;
use tamga_web::{FormData, FormField};
use tamga_words::say;

pub(super) const PATH: &str = "/delegation";
const COPIES: &str = "copies";

pub(super) fn routes() -> Routes {
    Routes::new().route("/{language}/delegation", get(show).post(submit))
}

pub(super) fn is_offered(page: &Page) -> bool {
    page.organisation().is_some()
}

async fn show(page: Page) -> Response {
    page.blocking(|page| render(page, &FormData::default())).await
}

async fn submit(page: Page, form: FormData) -> Response {
    if !is_offered(&page) {
        return page.not_found();
    }
    let read = |page: &Page, form: &mut FormData| match form.has("revoke") {
        true => keys::draft_revocation(page, form, &[record_key(page, page.organisation()?)?]).map(|one| vec![one]),
        false => read_new_key(page, form),
    };
    match page.propose(form, read).await {
        Ok(queued) => queued,
        Err(form) => page.blocking(move |page| render(page, &form)).await,
    }
}

fn record_key(page: &Page, organisation: &str) -> Option<PublicKey> {
    Some(page.state().nodes().organisation(organisation)?.record_key)
}

/// Returns the organisations to choose from, if nothing on this computer says whose console it is.
fn choosable_organisations(page: &Page) -> Vec<(String, String)> {
    let is_unknown = page.console.plan.service.is_none() && page.console.local_keys().iter().next().is_none();
    let all = page.state().election().filter(|_| is_unknown).into_iter().flat_map(|election| &election.organisations);
    all.map(|one| (one.name.clone(), names::title(&one.title, page.language).to_owned())).collect()
}

fn read_new_key(page: &Page, form: &mut FormData) -> Option<Vec<Draft>> {
    let language = page.language;
    let choices = choosable_organisations(page);
    let organisation = match choices.is_empty() {
        true => page.organisation().map(str::to_owned),
        false => read_choice(form, "organisation", choices.into_iter().map(|(name, _)| (name.clone(), name)), language),
    };
    let passphrase = new_passphrase::read(form, language)?;
    let organisation = organisation?;
    let record_key = record_key(page, &organisation)?;
    let kinds = match form.text("purpose") {
        COPIES => vec![Kind::Countersign as u16],
        _ => page.state().key(&record_key.id())?.daily_kinds(),
    };
    let created = key_folder(&page.console.plan).create_with_request(&organisation, &passphrase);
    let (key, request) = created.map_err(|error| form.reject("", language.translate_error(&error))).ok()?;
    page.console.signer.add_delegated_key(key);
    let grant = DelegatedGrant::for_whole_election(request.key, request.possession, kinds);
    let drafts = page.builder().delegate_keys(&record_key, &organisation, &[grant]);
    drafts.map_err(|error| form.reject("", language.translate_error(&error))).ok()
}

fn render(page: &Page, form: &FormData) -> Response {
    let language = page.language;
    if !is_offered(page) {
        return page.not_found();
    }
    let organisations = choosable_organisations(page);
    let purposes = vec![
        ("daily".to_owned(), language.say("Daily signing").to_owned()),
        (COPIES.to_owned(), language.say("Only filing our observers' copies of protocols").to_owned()),
    ];
    let main = html! {
        (form.render_errors(language))
        p {
            (language.say(
                "A daily key signs for your organisation, so that its record key can stay offline. The record key \
                 registers and revokes it, and still signs seals, holders and decisions about nodes."
            ))
        }
        div.columns {
            section {
                h2 { (language.say("Create a key")) }
                form method="post" action=(page.url(PATH)) autocomplete="off" {
                    @if !organisations.is_empty() {
                        (FormField::select("organisation", language.say("Organisation"), with_blank(organisations))
                            .state(form))
                    }
                    (FormField::radios("purpose", language.say("What the key is for"), purposes).value("daily")
                        .state(form))
                    (new_passphrase::render(form, language, false))
                    button id="review" { (language.say("Review before signing")) }
                }
            }
            section { h2 { (language.say("Registered keys")) } (render_keys(page, form)) }
        }
    };
    page.render(PATH, language.say("Delegated keys"), &main)
}

fn render_keys(page: &Page, form: &FormData) -> Html {
    let language = page.language;
    let own = page.state().delegated_keys().filter(|(_, key, rights)| {
        key.revoked.is_none() && rights.units.is_empty() && Some(rights.organisation.as_str()) == page.organisation()
    });
    let own: Vec<&KeyEntry> = own.map(|(_, key, _)| key).collect();
    let local = page.console.local_keys();
    let describe = |key: &KeyEntry| {
        let is_here = local.iter().any(|file| file.public_key() == key.key);
        let place = if is_here { language.say("on this computer") } else { language.say("not on this computer") };
        format!("{} · {} · {place}", fingerprint(&key.key), names::delegated_key_title(key, language))
    };
    html! {
        @if own.is_empty() { p { (language.say("No keys are registered.")) } } @else {
            form id="delegated" method="post" action=(page.url(PATH)) {
                @for key in &own { (render_choice(form, "key", &key.key.id().to_string(), &describe(key), false)) }
                p.hint { (language.say("Other organisations address their drafts to your newest daily key.")) }
                (FormField::select("reason", language.say("Reason"), keys::revocation_reasons(language)).state(form))
                button.quiet id="revoke" name="revoke" value="yes" { (language.say("Revoke the ticked keys")) }
            }
        }
    }
}

/// Tells the holder of the record key what a delegation allows.
pub(super) fn describe(page: &Page, delegation: &Delegation) -> Html {
    let language = page.language;
    let organisation = names::organisation(page.state(), &delegation.organisation, language);
    html! {
        p.notice.pending {
            (say!(
                language,
                "These keys will sign the listed records in the name of {organisation}. If a key was created on \
                 another computer, compare its fingerprint with the one shown there.",
                organisation
            ))
        }
        @for grant in &delegation.grants {
            h2 { (language.say("Fingerprint")) ": " (fingerprint(&grant.key)) }
            ul { @for kind in &grant.kinds { li { (kind_name(Kind::from_number(*kind), language)) } } }
            @if !grant.units.is_empty() { p { (list_units(page.definition(), &grant.units)) } }
        }
    }
}
