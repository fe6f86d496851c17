//! One station: its members, units and keys, and what the commission can do about it.

use super::super::board::has_unconfirmed_pile;
use super::super::names;
use super::board::{describe_contact, fetch_live, list_rows, render_phone, render_status};
use super::fields::{Cosigners, read_choice, read_signers, render_cosigners, with_blank};
use super::page::Page;
use super::{Routes, accounts, keys, late_admissions};
use crate::service::{Appointee, Board, EnrolmentState};
use axum::extract::Path;
use axum::response::Response;
use axum::routing::get;
use maud::{Html, html};
use tamga_author::author::Draft;
use tamga_labels::assessment::terms;
use tamga_labels::places::unit_code;
use tamga_ledger::kinds::{Basis, ClosureReason, Code, Setup, UnitClosure, UnitSetup};
use tamga_ledger::record::{Scope, UnitId};
use tamga_ledger::state::{BlockReason, UnitStatus};
use tamga_ledger::verdict::Flag;
use tamga_web::{FormData, FormField};
use tamga_words::{Language, say};

pub(super) fn routes() -> Routes {
    Routes::new().route("/{language}/stations/{station}", get(show).post(submit))
}

async fn show(page: Page, Path((_, station)): Path<(String, u32)>) -> Response {
    respond(page, station, FormData::default()).await
}

async fn submit(page: Page, Path((_, station)): Path<(String, u32)>, form: FormData) -> Response {
    match page.propose(form, move |page, form| read(page, station, form).map(|draft| vec![draft])).await {
        Ok(queued) => queued,
        Err(form) => respond(page, station, form).await,
    }
}

/// Drafts the record that corresponds to the button that the user pressed.
fn read(page: &Page, station: u32, form: &mut FormData) -> Option<Draft> {
    if form.has("revoke") {
        return keys::read_revocation(page, form);
    }
    let language = page.language;
    let units = page.state().units_of(Scope::Station(station)).into_iter();
    let unit = read_choice(form, "unit", units.map(|unit| (unit.unit.to_string(), unit)), language)?;
    let signers = read_signers(page, form, Cosigners::OnlyForQuorum)?;
    if form.has("scanner") {
        let setup = if form.text("scanner") == "yes" { Setup::Scanner } else { Setup::NoScanner };
        return page.draft(form, Scope::Unit(unit), &signers, &UnitSetup { setup: setup.code() });
    }
    let reasons = ClosureReason::ALL.map(|reason| ((reason as u8).to_string(), reason as u8));
    let reason = read_choice(form, "closure", reasons, language)?;
    page.draft(form, Scope::Unit(unit), &signers, &UnitClosure { reason: Code::from_number(reason) })
}

async fn respond(page: Page, station: u32, form: FormData) -> Response {
    if page.definition().station(station).is_none() || !page.covers_station(station) {
        return page.not_found();
    }
    let live = fetch_live(&page).await;
    if matches!(live, Ok(Some(_))) {
        super::key_forms::load_owners(&page, station).await;
    }
    let members = match (&page.console.plan.service, &live) {
        (Some(service), Ok(Some(_))) => service.members(station).await.unwrap_or_default(),
        _ => Vec::new(),
    };
    accounts::fetch_scans(&page, station).await;
    page.blocking(move |page| render(page, station, &form, &live, &members)).await
}

fn render(
    page: &Page,
    station: u32,
    form: &FormData,
    live: &Result<Option<Board>, String>,
    members: &[Appointee],
) -> Response {
    let language = page.language;
    let board = live.as_ref().ok().and_then(Option::as_ref);
    let rows = list_rows(page, board);
    let Some(row) = rows.iter().find(|row| row.station.number == station) else { return page.not_found() };
    let path = format!("/stations/{station}");
    let has_roll = page.definition().has_roll();
    let place = super::places::to_query(page, Scope::Station(station));
    let link = |path: &str, title: &str| {
        html! { a.button.quiet href=(page.url(&format!("{path}?place={place}"))) { (title) } }
    };
    let is_enrolled = row.live.is_some_and(|live| matches!(live.state, EnrolmentState::Enrolled));
    let main = html! {
        (form.render_errors(language))
        @if let Err(warning) = live { p.notice.bad { (warning) } }
        p {
            (render_status(row, language))
            @if has_roll {
                @let service_ms = board.map_or(page.now_ms, |board| board.now_ms);
                " · " (language.say("Last contact")) ": " (describe_contact(page.state(), row, service_ms, language))
            }
        }
        p {
            (link("/cases/new", language.say("File a complaint")))
            @if page.is_central() {
                (link("/acts/new/extend", language.say("Extend the voting")))
                (link("/acts/new/recount", language.say("Order a recount")))
                (link("/acts/new/annul", language.say("Annul a vote")))
            }
        }
        (accounts::render_station(page, station))
        div.columns {
            section {
                @if has_roll { h2 { (language.say("Polling room and mobile boxes")) } }
                @for unit in page.state().units_of(Scope::Station(station)) { (render_unit(page, unit, form)) }
                @if !members.is_empty() {
                    h2 { (language.say("Members")) }
                    table { tbody { @for member in members {
                        tr {
                            th scope="row" { (member.name) }
                            td { (member.role.title(language)) } td { (render_phone(member)) }
                        }
                    } } }
                    (render_enrolment(page, station, is_enrolled))
                }
            }
            section {
                h2 { (language.say("Keys")) }
                (keys::render_list(page, form, &path, |scope| scope.station() == Some(station)))
            }
        }
    };
    page.render(&path, &names::station(page.definition(), station, page.language), &main)
}

fn render_unit(page: &Page, id: UnitId, form: &FormData) -> Html {
    let language = page.language;
    let state = page.state();
    let unit = state.unit(id);
    let status = unit.map_or(UnitStatus::NotOpened, |unit| unit.status);
    let status_text = tamga_labels::unit_status(status, language);
    let protocol = unit.and_then(|unit| unit.protocol(Basis::Hand));
    let flags = protocol.and_then(|one| page.view.irregular.get(&one.leaf)).map_or(&[][..], |verdict| verdict.flags());
    if !state.definition().has_roll() {
        return html! {
            @if let Some(one) = protocol { p { (say!(language, "Hand protocol: entry {leaf}", leaf = one.leaf)) } }
            (render_flags(page, id, flags))
        };
    }
    let has_scanner = state.has_scanner(id);
    let may_close = unit.is_some_and(|unit| {
        status != UnitStatus::NotOpened && (status != UnitStatus::Closed || !state.last_batch_is_in(unit))
    }) && state.closed_by_commission(id).is_none()
        && page.territory().is_none();
    let is_own_form = form.text("unit") == id.unit.to_string();
    let blank = FormData::default();
    let form = if is_own_form { form } else { &blank };
    let action = page.url(&format!("/stations/{}", id.station));
    html! {
        p {
            strong { (unit_code(state.definition(), id)) } ": " (status_text) ", "
            @if has_scanner { (language.say("has a ballot scanner")) }
            @else { (language.say("has no ballot scanner and counts by hand only")) }
            @if let Some(protocol) = protocol {
                br; (say!(language, "Hand protocol: entry {leaf}", leaf = protocol.leaf))
            }
        }
        @if protocol.is_none() && status == UnitStatus::Closed && page.is_central() {
            a.button.quiet href=(page.url(&format!("/paper?place={}-{}", id.station, id.unit))) {
                (language.say("Enter a paper protocol"))
            }
        }
        (render_block(page, id))
        (late_admissions::render_status(page, id))
        (render_flags(page, id, flags))
        @if status == UnitStatus::NotOpened && page.is_commission() {
            form method="post" action=(action) {
                input type="hidden" name="unit" value=(id.unit);
                button.quiet name="scanner" value=(if has_scanner { "no" } else { "yes" }) {
                    @if has_scanner { (language.say("Record that it has no scanner")) }
                    @else { (language.say("Record that it has a scanner")) }
                }
            }
        }
        @if may_close {
            details open[is_own_form] {
                summary { (language.say("Close the polls in place of the members")) }
                form method="post" action=(action) {
                    input type="hidden" name="unit" value=(id.unit);
                    (FormField::select("closure", language.say("Reason"), closure_reasons(language))
                        .id(&format!("closure-{}", id.unit)).state(form))
                    (render_cosigners(page, form, Cosigners::OnlyForQuorum))
                    button { (language.say("Review before signing")) }
                }
            }
        }
    }
}

/// Explains why a unit's protocol or hidden votes do not count, and offers a confirmation if that would help.
pub(super) fn render_block(page: &Page, unit: UnitId) -> Html {
    let language = page.language;
    let reason = page.state().block_reason(unit);
    let text = match reason {
        None if !has_unconfirmed_pile(page.state(), unit) => return html! {},
        None => language
            .say("Hidden votes of this protocol are left out of the total: it has more ballots than the ledger allows.")
            .to_owned(),
        Some(reason) => tamga_labels::causes::block(page.definition(), reason, language),
    };
    let can_be_confirmed = reason != Some(BlockReason::HardRelation);
    let remedy = if can_be_confirmed { "confirmation" } else { "correction" };
    let place = super::places::to_query(page, Scope::Unit(unit));
    html! {
        p.notice.bad.blocked { (text) " " (tamga_words::results::remedy(remedy, language)) }
        @if can_be_confirmed && page.territory().is_none() {
            a.button.quiet href=(page.url(&format!("/acts/new/confirm?place={place}"))) {
                (language.say("Confirm a protocol"))
            }
        }
    }
}

/// Renders a protocol's flags, each with the entries that have resolved it.
fn render_flags(page: &Page, unit: UnitId, flags: &[Flag]) -> Html {
    let explained = page.view.results().unit(unit).map_or(&[][..], |unit| &unit.explained_flags);
    html! {
        @if !flags.is_empty() {
            ul data-figure="recorded" {
                @for flag in flags {
                    @let resolution = explained.iter().find(|one| one.code == flag.code);
                    li.waits[resolution.is_none()] {
                        (tamga_labels::flag(*flag, page.language))
                        @if let Some(one) = resolution {
                            " " strong { "(" (terms::resolution(one, page.language)) ")" }
                        }
                    }
                }
            }
        }
    }
}

fn closure_reasons(language: Language) -> Vec<(String, String)> {
    let title = |reason| tamga_labels::closure_reason(reason, language);
    with_blank(ClosureReason::ALL.map(|reason| ((reason as u8).to_string(), title(reason).to_owned())).into())
}

fn render_enrolment(page: &Page, station: u32, is_enrolled: bool) -> Html {
    let language = page.language;
    let hint = language.say(
        "Print a new sheet if the old one is lost or the station's computer is broken. The old code stops working.",
    );
    html! {
        h2 { (language.say("Enrolment")) }
        p.hint {
            (hint)
        }
        form method="post" action=(page.url(&format!("/enrolment/sheets/{station}"))) {
            button.quiet id="reissue" { (language.say("Print a new sheet")) }
            // A station without a connection also learns of a correction from its answer file.
            @if is_enrolled || page.definition().carried_keys().is_some() {
                a href=(page.url(&format!("/enrolment/answer/{station}"))) {
                    (language.say("Download the answer for a station without a connection"))
                }
            }
        }
    }
}
