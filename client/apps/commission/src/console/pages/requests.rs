//! The requests of the registry, the territorial commissions and the holders, and the records that grant them.
//!
//! Requests are files in the folder `requests`, where the commission's office puts those that it receives. Anybody
//! could have made such a file, so the page has the commission compare each fingerprint with its owner.

use super::super::names;
use super::Routes;
use super::fields::{Cosigners, read_signers, render_choice, render_cosigners};
use super::page::Page;
use crate::service::fingerprint;
use axum::response::Response;
use axum::routing::get;
use maud::{Html, html};
use std::collections::BTreeSet;
use tamga_author::author::ceremony::choose_threshold;
use tamga_author::author::{Draft, with_required_kinds};
use tamga_author::drafting::check_key_requests;
use tamga_keys::grouped;
use tamga_labels::records::class_word;
use tamga_ledger::codec;
use tamga_ledger::hidden::{HOLDERS_MAX, THRESHOLD_MAX};
use tamga_ledger::ids::PublicKey;
use tamga_ledger::kinds::{GRANTS_MAX, Holder, HolderClass, Holders, KeyGrant, KeyRegistration, Stage};
use tamga_ledger::record::Scope;
use tamga_platform::stored::{StoredError, StoredFile, list_folder};
use tamga_web::{FormData, FormField};
use tamga_words::say;

const REQUEST_BYTES_MAX: usize = 4_096;

pub(super) fn routes() -> Routes {
    Routes::new().route("/{language}/requests", get(show).post(submit))
}

async fn show(page: Page) -> Response {
    page.blocking(|page| render(page, &FormData::default())).await
}

async fn submit(page: Page, form: FormData) -> Response {
    let read = |page: &Page, form: &mut FormData| match form.get("threshold").is_some() {
        true => read_holders(page, form).map(|draft| vec![draft]),
        false => read_registration(page, form),
    };
    match page.propose(form, read).await {
        Ok(queued) => queued,
        Err(form) => page.blocking(move |page| render(page, &form)).await,
    }
}

fn read_files<T>(page: &Page, extension: &str, decode: fn(&Page, &[u8]) -> Option<T>) -> Vec<Result<T, StoredError>> {
    let plan = &page.console.plan;
    let folder = plan.folder.join("requests");
    let read = |name: &String| {
        let file = StoredFile::new(&*plan.disk, folder.join(name)).with_limit(REQUEST_BYTES_MAX as u64);
        file.read_with(|bytes| decode(page, &bytes)).transpose()
    };
    match list_folder(&*plan.disk, &folder) {
        Ok(names) => names.iter().filter(|name| name.ends_with(extension)).filter_map(read).collect(),
        Err(error) => vec![Err(error)],
    }
}

/// Names the requests that the page cannot offer, so that nobody takes them for requests that have not arrived.
fn describe_unusable(page: &Page) -> BTreeSet<String> {
    let describe = |error: StoredError| match error {
        StoredError::Damaged { path } => say!(
            page.language,
            "{path} is damaged, or is not a valid request for this election.",
            path = path.display()
        ),
        other => page.language.translate_error(&other),
    };
    let grants = read_files(page, ".request", decode_grant).into_iter().filter_map(Result::err);
    let holders = read_files(page, ".holder", decode_holder).into_iter().filter_map(Result::err);
    grants.chain(holders).map(describe).collect()
}

fn decode_grant(page: &Page, bytes: &[u8]) -> Option<KeyGrant> {
    let grant: KeyGrant = codec::decode(bytes, REQUEST_BYTES_MAX).ok()?;
    let problems =
        check_key_requests(&page.console.plan.election, Some(page.definition()), std::slice::from_ref(&grant));
    problems.is_empty().then_some(grant)
}

/// Returns the valid requests for keys that are not registered yet.
fn list_grants(page: &Page) -> Vec<KeyGrant> {
    let is_waiting = |grant: &KeyGrant| {
        matches!(grant.class.known(), Some(HolderClass::Registry | HolderClass::Territorial))
            && page.state().key(&grant.key.id()).is_none()
    };
    read_files(page, ".request", decode_grant).into_iter().flatten().filter(is_waiting).collect()
}

fn decode_holder(page: &Page, bytes: &[u8]) -> Option<Holder> {
    let holder: Holder = codec::decode(bytes, REQUEST_BYTES_MAX).ok()?;
    page.state().nodes().organisation(&holder.organisation)?;
    holder.possesses_keys(&page.console.plan.election).then_some(holder)
}

fn list_holders(page: &Page) -> Vec<Holder> {
    read_files(page, ".holder", decode_holder).into_iter().flatten().collect()
}

fn is_ticked(form: &FormData, key: &PublicKey) -> bool {
    form.all("key").contains(&key.id().to_string().as_str())
}

fn read_registration(page: &Page, form: &mut FormData) -> Option<Vec<Draft>> {
    let mut grants = list_grants(page);
    grants.retain(|grant| is_ticked(form, &grant.key));
    if grants.is_empty() {
        form.reject("", page.language.say("Tick the keys whose fingerprints you have compared."));
        return None;
    }
    grants = grants.into_iter().map(with_required_kinds).collect();
    let signers = read_signers(page, form, Cosigners::Required)?;
    let register =
        |grants: &[KeyGrant]| page.draft(form, Scope::Election, &signers, &KeyRegistration { grants: grants.to_vec() });
    grants.chunks(GRANTS_MAX).map(register).collect()
}

/// Drafts the appointment. The holders' organisations sign it, and so do others until they form a quorum.
fn read_holders(page: &Page, form: &mut FormData) -> Option<Draft> {
    let language = page.language;
    let mut holders = list_holders(page);
    holders.retain(|holder| is_ticked(form, &holder.signing_key));
    let Some(uploaded) =
        form.files("files").into_iter().map(|bytes| decode_holder(page, bytes)).collect::<Option<Vec<_>>>()
    else {
        form.reject(
            "files",
            language.say("Choose only holders' requests for this election. Their names end in .holder."),
        );
        return None;
    };
    holders.extend(uploaded);
    let stated = match form.text("threshold").is_empty() {
        true => None,
        false => Some(u8::try_from(form.number("threshold", language)?).unwrap_or(u8::MAX)),
    };
    let threshold = choose_threshold(page.state().election()?, holders.len(), stated);
    let threshold = threshold.map_err(|error| form.reject("threshold", error.in_words(language))).ok()?;
    let mut organisations: Vec<&str> = holders.iter().map(|holder| holder.organisation.as_str()).collect();
    organisations.sort_unstable();
    organisations.dedup();
    let are_enough = (usize::from(threshold) + 1..=HOLDERS_MAX).contains(&holders.len());
    if !(2..=THRESHOLD_MAX).contains(&threshold) || !are_enough || organisations.len() < holders.len() {
        form.reject(
            "threshold",
            language.say("Choose at least one more holder than this, each from a different organisation."),
        );
        return None;
    }
    organisations.extend(page.organisation());
    let all = page.state().election()?.organisations.iter().map(|one| one.name.as_str());
    let policy = page.view.trust.as_ref()?.policy();
    for name in all.clone() {
        if !policy.satisfied_by_organisations(all.clone().filter(|one| organisations.contains(one))) {
            organisations.push(name);
        }
    }
    let mut signers: Vec<&str> = all.filter(|name| organisations.contains(name)).collect();
    // The first signer is the author.
    signers.sort_by_key(|name| Some(*name) != page.organisation());
    let signers: Vec<PublicKey> =
        signers.iter().filter_map(|name| Some(page.state().nodes().organisation(name)?.record_key)).collect();
    page.draft(form, Scope::Election, &signers, &Holders { threshold, holders })
}

fn render(page: &Page, form: &FormData) -> Response {
    let language = page.language;
    let blank = FormData::default();
    let (for_holders, for_keys) = if form.get("threshold").is_some() { (form, &blank) } else { (&blank, form) };
    let grants = list_grants(page);
    let main = html! {
        (form.render_errors(language))
        @for warning in describe_unusable(page) { p.notice.bad { (warning) } }
        p { (language.say("Telephone each owner, and tick their key only if they read out the same fingerprint.")) }
        div.columns.cards {
            div { section {
                h2 { (language.say("Registry and territorial commissions")) }
                @if grants.is_empty() { p { (language.say("No request is waiting.")) } } @else {
                    form id="key-requests" method="post" action=(page.url("/requests")) {
                        @for grant in &grants {
                            (render_choice(for_keys, "key", &grant.key.id().to_string(), &describe_grant(page, grant),
                                false))
                        }
                        (render_cosigners(page, for_keys, Cosigners::Required))
                        button id="register" { (language.say("Review before signing")) }
                    }
                }
                p { a href=(page.url("/keys")) { (language.say("Request files")) } }
            } }
            div { (render_holders(page, for_holders)) }
        }
    };
    page.render("/requests", language.say("Keys and holders"), &main)
}

fn describe_grant(page: &Page, grant: &KeyGrant) -> String {
    let class = grant.class.known();
    let mut words = vec![fingerprint(&grant.key), class_word(class, page.language).to_owned()];
    let place = class.filter(|_| grant.scope != Scope::Election);
    words.extend(place.map(|class| names::key_place(page.definition(), class, grant.scope, page.language)));
    words.join(" · ")
}

fn render_holders(page: &Page, form: &FormData) -> Html {
    let language = page.language;
    let state = page.state();
    let describe = |holder: &Holder| {
        [grouped(&holder.signing_key.id().to_string()), names::organisation(state, &holder.organisation, language)]
            .join(" · ")
    };
    let untested = state.untested_holders();
    html! {
        section {
            h2 { (language.say("Holders of hidden counts")) }
            div id="holders" data-live { @if let Some(recorded) = state.holders() {
                p {
                    (say!(
                        language,
                        "Any {threshold} of these holders can open the totals:",
                        threshold = recorded.threshold
                    ))
                }
                ul.checklist { @for (number, holder) in (1..).zip(&recorded.holders) {
                    @let is_tested = !untested.contains(&number);
                    li.done[is_tested].todo[!is_tested] {
                        (describe(holder)) ": "
                        @if is_tested { (language.say("key test passed")) } @else { (language.say("KEY TEST MISSING")) }
                    }
                } }
            } }
            @if state.seal(Stage::Roll).is_none() {
                details open[state.holders().is_none() || form.has_errors()] {
                    summary { (language.say("Appoint the holders")) }
                    form id="holder-requests" method="post" action=(page.url("/requests"))
                        enctype="multipart/form-data" {
                        @for holder in list_holders(page) {
                            (render_choice(form, "key", &holder.signing_key.id().to_string(), &describe(&holder),
                                false))
                        }
                        (FormField::file("files", language.say("Request files")).multiple().state(form))
                        (FormField::number("threshold", language.say("Holders needed to open a total"))
                            .hint(language.say("Leave it empty for a majority of the holders."))
                            .state(form))
                        button id="appoint" { (language.say("Review before signing")) }
                    }
                }
            }
        }
    }
}
