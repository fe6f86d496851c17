//! An organisation's members on audit boards: adding their keys, assigning them units, and revoking the keys. The
//! organisation signs these records alone.
//!
//! Each assignment repeats the key's proof of possession, so the console keeps the members' request files.

use super::super::super::names;
use super::super::fields::{place_value, read_author, render_choice};
use super::super::page::Page;
use super::super::{Routes, keys};
use super::{OpenUnit, list_open_units};
use crate::audit_board::keys::{KeyRequest, read_requests};
use crate::service::fingerprint;
use axum::response::Response;
use axum::routing::get;
use maud::{Html, html};
use std::collections::BTreeMap;
use std::path::PathBuf;
use tamga_author::author::Draft;
use tamga_ledger::ids::{KeyId, PublicKey};
use tamga_ledger::record::{Scope, UnitId};
use tamga_web::{FormData, FormField, error_notice, redirect};
use tamga_words::say;

pub(super) const PATH: &str = "/paper-audit/boards";

pub(super) fn routes() -> Routes {
    Routes::new().route("/{language}/paper-audit/boards", get(show).post(submit))
}

async fn show(page: Page) -> Response {
    page.blocking(|page| render(page, &FormData::default())).await
}

async fn submit(page: Page, mut form: FormData) -> Response {
    if form.has("add") {
        let add = move |page: &Page| match store_requests(page, &form.files("requests")) {
            Ok(()) => redirect(page.language, PATH),
            Err(error) => {
                form.reject("requests", error);
                render(page, &form)
            }
        };
        return page.blocking(add).await;
    }
    let read = |page: &Page, form: &mut FormData| {
        if !form.has("revoke") {
            return read_assignment(page, form);
        }
        let author = read_author(page, form)?;
        keys::draft_revocation(page, form, &[author]).map(|draft| vec![draft])
    };
    match page.propose(form, read).await {
        Ok(queued) => queued,
        Err(form) => page.blocking(move |page| render(page, &form)).await,
    }
}

fn folder(page: &Page) -> PathBuf {
    page.console.plan.folder.join("boards")
}

/// Stores the uploaded request files, unless one of them is not from a member of this console's organisation.
pub(super) fn store_requests(page: &Page, files: &[&[u8]]) -> Result<(), String> {
    let language = page.language;
    let plan = &page.console.plan;
    let requests = files.iter().map(|bytes| KeyRequest::from_bytes(bytes, &plan.election));
    let requests: Vec<KeyRequest> =
        requests.collect::<Result<_, _>>().map_err(|error| language.translate_error(&error))?;
    if requests.is_empty() {
        return Err(language.say("Fill in this field.").to_owned());
    }
    if let Some(other) = requests.iter().find(|request| Some(request.organisation.as_str()) != page.organisation()) {
        let organisation = names::organisation(page.state(), &other.organisation, language);
        return Err(say!(language, "This key is for a member of another organisation: {organisation}", organisation));
    }
    let stored = requests.iter().try_for_each(|request| request.save(&*plan.disk, &folder(page)));
    stored.map_err(|error| language.translate_error(&error))
}

fn load_requests(page: &Page) -> Result<Vec<KeyRequest>, String> {
    let plan = &page.console.plan;
    read_requests(&*plan.disk, &folder(page), &plan.election).map_err(|error| page.language.translate_error(&error))
}

fn territory_number(page: &Page, unit: UnitId) -> Option<u32> {
    page.definition().territory_of(unit.station).map(|territory| territory.number)
}

/// Returns the value of the checkbox that selects all listed units of a territory, or all that have no territory.
fn group_value(territory: Option<u32>) -> String {
    territory.map_or_else(|| "none".to_owned(), |number| number.to_string())
}

fn assignable_units(page: &Page) -> Vec<OpenUnit> {
    list_open_units(page).into_iter().filter(|one| one.needs_assignment).collect()
}

pub(super) fn read_assignment(page: &Page, form: &mut FormData) -> Option<Vec<Draft>> {
    let language = page.language;
    let author = read_author(page, form)?;
    let is_ticked = |unit: &UnitId| {
        form.all("unit").contains(&place_value(Scope::Unit(*unit)).as_str())
            || form.all("territory").contains(&group_value(territory_number(page, *unit)).as_str())
    };
    let units: Vec<UnitId> = assignable_units(page).iter().map(|one| one.unit).filter(is_ticked).collect();
    if units.is_empty() {
        form.reject("unit", language.say("Tick at least one."));
    }
    let mut requests = load_requests(page).map_err(|error| form.reject("", error)).ok()?;
    requests.retain(|request| form.all("key").contains(&request.key.id().to_string().as_str()));
    if requests.len() < form.all("key").len() {
        form.reject("key", language.say("Add this key's request file first."));
    } else if requests.is_empty() {
        form.reject("key", language.say("Tick at least one."));
    }
    let grants = requests.iter().map(|request| request.grant(page.state(), &units)).collect::<Result<Vec<_>, _>>();
    let grants = grants.map_err(|error| form.reject("key", language.translate_error(&error))).ok()?;
    let drafts = page.builder().delegate_keys(&author, page.organisation().unwrap_or_default(), &grants);
    drafts.map_err(|error| form.reject("", language.translate_error(&error))).ok()
}

fn render(page: &Page, form: &FormData) -> Response {
    let language = page.language;
    let Some(organisation) = page.organisation() else { return page.not_found() };
    let requests = load_requests(page);
    let registered = page.state().delegated_keys().filter(|(.., rights)| rights.organisation == organisation);
    let registered = registered.filter(|(.., rights)| !rights.units.is_empty());
    let mut members: BTreeMap<KeyId, PublicKey> = registered.map(|(id, key, _)| (*id, key.key)).collect();
    members.extend(requests.iter().flatten().map(|request| (request.key.id(), request.key)));
    members.retain(|id, _| page.state().key(id).is_none_or(|key| key.revoked.is_none()));
    let hint = language.say("Each of your members creates a key on their board's page, and sends you this file.");
    let main = html! {
        (form.render_errors(language))
        @if let Err(error) = &requests { (error_notice(error)) }
        form method="post" action=(page.url(PATH)) enctype="multipart/form-data" {
            (FormField::file("requests", language.say("Request files")).multiple().hint(hint).state(form))
            button.quiet id="add" name="add" value="yes" { (language.say("Add")) }
        }
        @if !members.is_empty() {
            form method="post" action=(page.url(PATH)) {
                div.columns {
                    div { (render_units(page, form)) }
                    div { (render_members(page, form, &members)) }
                }
            }
        }
    };
    page.render(PATH, language.say("Assign audit boards"), &main)
}

fn render_members(page: &Page, form: &FormData, members: &BTreeMap<KeyId, PublicKey>) -> Html {
    let language = page.language;
    html! {
        h2 { (language.say("Your members")) }
        fieldset id="members" {
            legend { (language.say("Fingerprint")) }
            @for (id, key) in members {
                @let status = names::describe_board_key(page.state().key(id), language);
                (render_choice(form, "key", &id.to_string(), &format!("{} · {status}", fingerprint(key)), false))
            }
            @if let Some(error) = form.error("key") { p.error { (error) } }
        }
        button id="review" { (language.say("Review before signing")) }
        details open[form.has("revoke")] {
            summary { (language.say("Revoke keys")) }
            (FormField::select("reason", language.say("Reason"), keys::revocation_reasons(language)).state(form))
            button.quiet id="revoke" name="revoke" value="yes" { (language.say("Revoke the ticked keys")) }
        }
    }
}

fn render_units(page: &Page, form: &FormData) -> Html {
    let language = page.language;
    let mut groups: BTreeMap<Option<u32>, Vec<OpenUnit>> = BTreeMap::new();
    for open in assignable_units(page) {
        groups.entry(territory_number(page, open.unit)).or_default().push(open);
    }
    html! {
        h2 { (language.say("Still to count")) }
        @if groups.is_empty() { p { (language.say("No unit is waiting for a board.")) } }
        @if let Some(error) = form.error("unit") { p.error { (error) } }
        @for (territory, units) in &groups {
            fieldset {
                legend { @match territory {
                    Some(number) => { (names::territory(page.definition(), *number, language)) }
                    None => { (language.say("Stations")) }
                } }
                @if units.len() > 1 {
                    (render_choice(form, "territory", &group_value(*territory), language.say("All of these"), false))
                }
                @for one in units {
                    (render_choice(form, "unit", &place_value(Scope::Unit(one.unit)), &one.title(page), false))
                    @if !one.organisations.is_empty() {
                        p.hint { (language.say("Assigned by")) ": " (one.assignees()) }
                    }
                }
            }
        }
    }
}
