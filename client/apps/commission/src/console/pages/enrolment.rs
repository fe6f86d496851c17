//! Enrolment: importing the table of members, printing the stations' sheets, and approving their requests.
//!
//! A request's form code is never shown. The secretary types it from the form that the members have signed, which is
//! what stops a stolen sheet or a dishonest service from registering keys.

use super::super::names;
use super::super::proposal::Proposal;
use super::fields::{Cosigners, read_signers, render_cosigners};
use super::page::Page;
use super::{Routes, download};
use crate::service::{
    Appointments, Board, EnrolmentError, EnrolmentState, MemberTable, PendingRequest, ServiceClient, Sheet, approve,
    render_sheets,
};
use axum::extract::Path;
use axum::response::Response;
use axum::routing::{get, post};
use maud::{Html, html};
use std::collections::BTreeSet;
use tamga_author::author::Draft;
use tamga_enrolment::{EnrolmentRequest, FormCode};
use tamga_import::page::{TableField, is_check, render_check_button, render_reading};
use tamga_ledger::ids::{Digest, KeyId, PublicKey};
use tamga_ledger::kinds::Content;
use tamga_ledger::record::{Scope, UnitId};
use tamga_web::{FormData, FormField, error_notice, notice};
use tamga_words::say;

/// The maximum number of enrolment requests that the console displays. Pending requests that are not displayed can
/// still be approved.
const REQUESTS_SHOWN: usize = 200;

static TABLE: TableField = TableField::new("table");

pub(super) fn routes() -> Routes {
    Routes::new()
        .route("/{language}/enrolment", get(show))
        .route("/{language}/enrolment/import", post(import))
        .route("/{language}/enrolment/approve", post(submit_approval))
        .route("/{language}/enrolment/request", post(upload_request))
        .route("/{language}/enrolment/sheets", get(show_sheets))
        .route("/{language}/enrolment/sheets/{station}", post(reissue))
        .route("/{language}/enrolment/answer/{station}", get(download_answer))
}

fn service(page: &Page) -> Option<&ServiceClient> {
    page.console.plan.service.as_ref().filter(|_| page.is_commission())
}

async fn show(page: Page) -> Response {
    respond(page, FormData::default(), None).await
}

async fn import(page: Page, mut form: FormData) -> Response {
    let language = page.language;
    let Some(service) = service(&page) else { return page.not_found() };
    let done = import_table(&page, service, &mut form).await.unwrap_or_else(|error| {
        form.reject("table", language.translate_error(&error));
        Html::default()
    });
    respond(page, form, Some(done)).await
}

/// Checks the uploaded table of members, and sends it to the service. Returns the report.
async fn import_table(page: &Page, service: &ServiceClient, form: &mut FormData) -> Result<Html, EnrolmentError> {
    let current = service.appointments().await?;
    let mut sent = std::mem::take(form);
    let ((table, report), sent) =
        page.clone().blocking(move |page| (read_table(page, &mut sent, current.as_ref()), sent)).await;
    *form = sent;
    let Some(table) = table else { return Ok(report) };
    service.import_members(&table).await?;
    let done = say!(
        page.language,
        "The table is imported. Stations: {stations}. Members: {members}.",
        stations = table.stations(),
        members = table.members()
    );
    Ok(html! { (notice(&done)) (report) })
}

/// Reads the table of members from the form of [`render_import`]. Returns the members, unless the table has errors or
/// was only to be checked, and the report to show.
pub(super) fn read_table(
    page: &Page,
    form: &mut FormData,
    current: Option<&Appointments>,
) -> (Option<MemberTable>, Html) {
    let language = page.language;
    let disk = &*page.console.plan.disk;
    let saved = page.console.plan.folder.join("members-columns.toml");
    let Some(input) = TABLE.read(form, disk, &saved, language) else { return (None, Html::default()) };
    match MemberTable::import(&input, current) {
        Ok(import) if is_check(form) => (None, render_remarks(&import.describe_warnings(language))),
        Ok(import) => {
            let warnings = render_remarks(&import.describe_warnings(language));
            let report = html! { (warnings) (render_reading(&input.reading(), language)) };
            (TABLE.finish(form, &input, disk, &saved, language).map(|()| import.table), report)
        }
        Err(problems) => {
            let mut errors = problems.iter().map(|problem| language.translate_error(problem));
            TABLE.reject(form, &input, &errors.next().unwrap_or_default(), language);
            (None, render_remarks(&errors.collect::<Vec<_>>()))
        }
    }
}

/// Renders the form that uploads a table of members to `path`.
pub(super) fn render_import(page: &Page, form: &FormData, path: &str) -> Html {
    let language = page.language;
    let hint = language.say("A spreadsheet with the columns station, name, role and phone.");
    let file = FormField::file("table", language.say("Table of appointed members")).hint(hint).state(form);
    html! {
        form method="post" action=(page.url(path)) enctype="multipart/form-data" {
            (TABLE.render(file, form, language))
            button id="import" { (language.say("Import")) }
            (render_check_button(language))
        }
    }
}

fn render_remarks(remarks: &[String]) -> Html {
    html! { @if !remarks.is_empty() { ul id="remarks" { @for remark in remarks { li { (remark) } } } } }
}

async fn upload_request(page: Page, mut form: FormData) -> Response {
    let language = page.language;
    let Some(service) = service(&page) else { return page.not_found() };
    let uploaded = service.upload_request(form.file("request").unwrap_or_default()).await;
    let station = uploaded.map_err(|error| form.reject("request", language.translate_error(&error))).ok();
    let station = station.map(|number| page.definition().station_code(number));
    let done = station.map(|station| say!(language, "The request of station {station} has been added.", station));
    respond(page, form, done.map(|done| notice(&done))).await
}

async fn submit_approval(page: Page, form: FormData) -> Response {
    let Some(service) = service(&page) else { return page.not_found() };
    let requests = match service.requests().await {
        Ok(requests) => requests,
        Err(error) => return show_error(&page, &error),
    };
    match page.propose_with_evidence(form, move |page, form| read_approval(page, &requests, form)).await {
        Ok(queued) => queued,
        Err(form) => respond(page, form, None).await,
    }
}

fn read_approval(page: &Page, requests: &[PendingRequest], form: &mut FormData) -> Option<Proposal> {
    let language = page.language;
    let typed = form.read_required("codes", language)?;
    let queued = queued_keys(page);
    let is_taken = |key: &PublicKey| queued.contains(&key.id());
    let approval = approve(&page.console.plan.election, requests, &typed, is_taken);
    if !approval.problems.is_empty() {
        let problems: Vec<String> = approval.problems.iter().map(|problem| language.translate_error(problem)).collect();
        form.reject("codes", problems.join("; "));
        return None;
    }
    let signers = read_signers(page, form, Cosigners::Required)?;
    let mut drafts = Vec::new();
    for (scope, replacement) in &approval.replacements {
        drafts.push(page.draft(form, *scope, &signers, replacement)?);
    }
    for registration in &approval.registrations {
        drafts.push(page.draft(form, Scope::Election, &signers, registration)?);
    }
    let codes: BTreeSet<FormCode> = typed.lines().filter_map(FormCode::parse).collect();
    let approved = requests.iter().map(PendingRequest::form);
    let approved = approved.filter(|form| codes.contains(&form.form_code(&page.console.plan.election)));
    // The proof of the sheet's code is only meant for the service.
    let forms = approved.map(|form| EnrolmentRequest { code_proof: Digest([0; 32]), ..form.clone() }).collect();
    Some(Proposal { forms, ..Proposal::new(drafts) })
}

/// Returns the keys that would be registered by the records still waiting in the queue.
fn queued_keys(page: &Page) -> BTreeSet<KeyId> {
    let items = page.console.queue.lock().items();
    let open = items.iter().filter(|item| !item.is_discarded).flat_map(|item| item.unrecorded(page.state()));
    let mut keys = BTreeSet::new();
    for record in open.map(Draft::record) {
        keys.extend(Content::granted_keys(record).iter().map(|new| new.key.id()));
    }
    keys
}

async fn show_sheets(page: Page) -> Response {
    let Some(service) = service(&page) else { return page.not_found() };
    render_sheets_page(&page, service.sheets(None).await)
}

async fn reissue(page: Page, Path((_, station)): Path<(String, u32)>) -> Response {
    let Some(service) = service(&page) else { return page.not_found() };
    render_sheets_page(&page, service.reissue(station).await.map(|sheet| vec![sheet]))
}

async fn download_answer(page: Page, Path((_, station)): Path<(String, u32)>) -> Response {
    let Some(service) = service(&page) else { return page.not_found() };
    match service.answer_file(station).await {
        Ok(bytes) => download(&format!("station-{station}.answer"), bytes),
        Err(error) => show_error(&page, &error),
    }
}

fn show_error(page: &Page, error: &EnrolmentError) -> Response {
    page.render("/enrolment", page.language.say("Enrolment"), &error_notice(&page.language.translate_error(error)))
}

fn render_sheets_page(page: &Page, sheets: Result<Vec<Sheet>, EnrolmentError>) -> Response {
    let language = page.language;
    let sheets = match sheets {
        Ok(sheets) => sheets,
        Err(error) => return show_error(page, &error),
    };
    let main = html! {
        p.screen {
            @if sheets.is_empty() {
                (language.say("There are no sheets to print: every station in the table has used its code."))
            }
            @else {
                button type="button" data-print { (language.say("Print")) }
                (language.say("Each sheet has a secret code. Hand it to the station's chair in a sealed envelope."))
            }
        }
        (render_sheets(&sheets, language))
    };
    page.render("/enrolment/sheets", language.say("Enrolment sheets"), &main)
}

async fn respond(page: Page, form: FormData, done: Option<Html>) -> Response {
    let language = page.language;
    let Some(service) = service(&page) else {
        let hint = language.say("Start the console with --enrolment and a commission's access file to enrol stations.");
        return page.render("/enrolment", language.say("Enrolment"), &html! { p { (hint) } });
    };
    match tokio::try_join!(service.board(), service.requests()) {
        Ok((board, requests)) => page.blocking(move |page| render(page, &board, &requests, &form, done)).await,
        Err(error) => show_error(&page, &error),
    }
}

fn render(page: &Page, board: &Board, requests: &[PendingRequest], form: &FormData, done: Option<Html>) -> Response {
    let language = page.language;
    let count = |select: fn(EnrolmentState) -> bool| board.stations.iter().filter(|one| select(one.state)).count();
    let counts = [
        (language.say("No members in the table"), count(|state| matches!(state, EnrolmentState::NoMembers))),
        (language.say("Not started"), count(|state| matches!(state, EnrolmentState::NotStarted))),
        (language.say("Awaiting approval"), count(|state| matches!(state, EnrolmentState::Waiting))),
        (language.say_as("board", "Enrolled"), count(|state| matches!(state, EnrolmentState::Enrolled))),
    ];
    let codes_hint =
        language.say("Type the code from each key form that the members have signed on paper, one per line.");
    let main = html! {
        @if let Some(done) = done { (done) }
        (form.render_errors(language))
        ul.summary id="progress" data-live {
            @for (title, count) in counts { li { span { strong { (count) } " " (title) } } }
        }
        div.columns {
            section {
                h2 { (language.say("1. Import the members")) }
                (render_import(page, form, "/enrolment/import"))
                h2 { (language.say("2. Hand out the sheets")) }
                a.button.quiet id="sheets" href=(page.url("/enrolment/sheets")) { (language.say("Enrolment sheets")) }
                details open[form.error("request").is_some()] {
                    summary { (language.say("A station without a connection")) }
                    form method="post" action=(page.url("/enrolment/request")) enctype="multipart/form-data" {
                        (FormField::file("request", language.say("The station's request file")).state(form))
                        button.quiet { (language.say("Add")) }
                    }
                }
            }
            section {
                h2 { (language.say("3. Approve the requests")) }
                form method="post" action=(page.url("/enrolment/approve")) {
                    (FormField::textarea("codes", language.say("Form codes")).hint(codes_hint).state(form))
                    (render_cosigners(page, form, Cosigners::Required))
                    button id="approve" { (language.say("Review before signing")) }
                }
            }
        }
        section id="requests" data-live {
            h2 { (language.say("Requests")) }
            @if requests.is_empty() { p { (language.say("No request is waiting.")) } }
            div.columns { @for request in requests.iter().take(REQUESTS_SHOWN) { (render_request(page, request)) } }
            @if requests.len() > REQUESTS_SHOWN {
                p { (say!(language, "Showing {shown} of {total}.", shown = REQUESTS_SHOWN, total = requests.len())) }
            }
        }
    };
    page.render("/enrolment", language.say("Enrolment"), &main)
}

fn render_request(page: &Page, request: &PendingRequest) -> Html {
    let language = page.language;
    let unit = UnitId { station: request.station, unit: request.unit };
    let place = if unit.is_mobile() { Scope::Unit(unit) } else { Scope::Station(unit.station) };
    html! {
        div data-request=(request.station) {
            h3 { (names::place(page.definition(), place, language)) }
            p.hint {
                (page.time(request.received_ms)) " · " (language.say("computer")) " " code {
                    (request.machine_fingerprint())
                }
                @if request.desk() > 1 { " · " (say!(language, "desk {desk}", desk = request.desk())) }
            }
            @if request.replaces_machine() {
                p.waits { (language.say("Approving this request revokes the keys of the station's current computer.")) }
            } @else if request.is_replacement() {
                p.waits { (language.say("Approving this request revokes a member's current key.")) }
            }
            table.wide {
                thead {
                    tr {
                        th { (language.say("In the table")) }
                        th { (language.say("In the request")) } th { (language.say("Key fingerprint")) }
                    }
                }
                tbody { @for row in request.rows() {
                    tr {
                        td {
                            @if let Some(member) = &row.appointed { (member.name) ", " (member.role.title(language)) }
                            @else { span.waits { (language.say("not appointed")) } }
                        }
                        td {
                            @if let Some(name) = &row.name {
                                @if row.name_differs() {
                                    span.waits { (name) " (" (language.say("the name differs")) ")" }
                                }
                                @else { (name) }
                            } @else { (language.say("absent")) }
                        }
                        td {
                            @if let Some(fingerprint) = &row.fingerprint { code { (fingerprint) } }
                            @if row.is_registered { " " (language.say("already registered")) }
                        }
                    }
                } }
            }
        }
    }
}
