//! The checklist that ends the day. It is the only page that says that the computer may be switched off.

use super::layout::render_page;
use super::protocol::{render_extended_embargo, render_secret_sheet_link};
use super::{PageState, scanner};
use crate::context::format_date_time;
use crate::delivery::{EveningTask, Obstacle};
use axum::Router;
use axum::extract::State;
use axum::http::{StatusCode, header};
use axum::response::{IntoResponse as _, Response};
use axum::routing::get;
use maud::{Html, html};
use std::sync::Arc;
use tamga_web::{FormData, PageLanguage, error_notice, redirect, url};
use tamga_words::{Language, say};

pub(super) fn routes() -> Router<Arc<PageState>> {
    Router::new()
        .route("/{language}/finish", get(show))
        .route("/{language}/finish/part", get(download_part).post(confirm_part))
}

async fn show(State(site): State<Arc<PageState>>, PageLanguage(language): PageLanguage) -> Response {
    render(&site, &FormData::default(), language)
}

fn render(site: &PageState, form: &FormData, language: Language) -> Response {
    let mut tasks = site.desk().delivery().checklist();
    let is_finished = tasks.iter().all(|(_, is_done)| *is_done);
    let obstacles = site.desk().delivery().obstacles();
    tasks.retain(|(task, is_done)| !is_done || obstacles.iter().all(|obstacle| obstacle.task() != *task));
    let main = html! {
        (form.render_errors(language))
        div id="checklist" data-live=(url(language, "/finish")) aria-live="polite" {
            @if is_finished && !obstacles.is_empty() {
                section.answer id="call-commission" {
                    h1 { (language.say("Call the commission before you switch off")) }
                }
            } @else if is_finished {
                section.answer.good id="switch-off" {
                    h1 { (language.say("You may switch off the computer")) }
                    p { (language.say("Seal it with the ballots, and keep it until the results are final.")) }
                }
            } @else {
                section.answer id="keep-on" {
                    h1 { (language.say("Do not switch off the computer yet")) }
                    p { (language.say("Complete the steps below. This page updates itself.")) }
                }
            }
            (render_extended_embargo(site, language))
            (scanner::render_withholding(site, language))
            ul.checklist {
                @for obstacle in obstacles {
                    li.todo { strong { (title(obstacle.task(), language)) } br; (explain_obstacle(obstacle, language)) }
                }
                (super::scan::render_request(site, language))
                @for (task, is_done) in tasks {
                    li.done[is_done].todo[!is_done] {
                        strong { (title(task, language)) }
                        span.visually-hidden {
                            ": " (if is_done { language.say_as("task", "done") } else { language.say_as("task",
                                "not done") })
                        }
                        @if !is_done { br; (render_instructions(site, task, language)) }
                    }
                }
            }
            (render_reminders(site, language))
            @if let Some(render) = site.after_finish.get().filter(|_| is_finished) { (render(language)) }
        }
    };
    render_page(site, language, "/finish", &main)
}

const fn title(task: EveningTask, language: Language) -> &'static str {
    match task {
        EveningTask::SendScannerCounts => language.say("Send the scanner's counts"),
        EveningTask::ClosePolls => language.say("Close the polls"),
        EveningTask::SignProtocol => language.say("Type in and sign the protocol"),
        EveningTask::SendProtocol => language.say("Send the protocol"),
        EveningTask::ProveHiddenCounts => language.say("Send the holders their shares of the hidden counts"),
        EveningTask::HandOverPart => language.say("Give the commission the file of hidden counts"),
        EveningTask::FileRecount => language.say("Recount the ballots, and send the new protocol"),
        EveningTask::SendScan => language.say("Send the scan of the signed protocol"),
        EveningTask::DeliverRecords => language.say("Get a receipt for every record"),
    }
}

pub(super) const fn explain_obstacle(obstacle: Obstacle, language: Language) -> &'static str {
    match obstacle {
        Obstacle::ProtocolBlocked => language
            .say("The protocol is blocked, so its votes are not in the results. The commission must examine it."),
        Obstacle::ScannerCountsMissing => {
            language.say("The ledger lacks the scanner's counts. Keep the scanner's report for the commission.")
        }
        Obstacle::ScanRejected => language.say("The scan was not published. Attach it again."),
        Obstacle::AdmissionsLate => language.say(
            "Some admissions arrived after the voting was sealed. Two organisations must compare them with the signed \
             voter list, so keep it ready.",
        ),
        Obstacle::AdmissionsMissing => language.say(
            "The ledger lacks voters who signed the paper list before this computer took over. Keep the list and the \
             other computer for the commission.",
        ),
        Obstacle::ProofsMissing => language.say(
            "The other computer did not send them. Choose “Correct the protocol”, and sign the same figures here.",
        ),
        Obstacle::AdmissionsRejected => {
            language.say("The ledger has rejected voters who got a ballot here. The “Election day” page lists them.")
        }
    }
}

fn render_instructions(site: &PageState, task: EveningTask, language: Language) -> Html {
    let desk = site.desk();
    let count = desk.day().count.unwrap_or_default();
    let link = |path: &str, text: &str| html! { a href=(url(language, path)) { (text) } };
    let automatic = language.say("This happens automatically while the program is running and has a connection.");
    let after_embargo = if desk.context().node_time_ms() < desk.protocol_due_ms() {
        let time = format_date_time(desk.protocol_due_ms());
        say!(language, "This happens automatically once counts may be published: {time}.", time)
    } else {
        automatic.to_owned()
    };
    html! {
        @match task {
            EveningTask::SendScannerCounts if desk.context().scanner_count().is_signed() => (after_embargo),
            EveningTask::SendScannerCounts if desk.counting().expects_scanner_counts() => {
                (link("/scanner", language.say("The scanner's counts")))
            }
            EveningTask::SendScannerCounts => {
                (language.say("The scanner must send its last batch to the ledger. If it cannot, tell the commission."))
            }
            EveningTask::ClosePolls => (link("/day", language.say("Election day"))),
            EveningTask::SignProtocol | EveningTask::FileRecount => (link("/protocol", language.say("Protocol"))),
            EveningTask::SendProtocol | EveningTask::SendScan => (after_embargo),
            EveningTask::ProveHiddenCounts if count.proof_status().needs_new_proof() => {
                (link("/protocol", language.say("Sign a new proof")))
            }
            EveningTask::ProveHiddenCounts => (after_embargo),
            EveningTask::HandOverPart if count.is_recorded() => {
                (link("/finish/part", language.say("Save the file")))
                form method="post" action=(url(language, "/finish/part")) {
                    input type="hidden" name="protocol" value=[count.record()];
                    button.quiet id="handed-over" { (language.say("The commission has the file")) }
                }
            }
            EveningTask::HandOverPart => (language.say("The file is ready once the protocol is in the ledger.")),
            EveningTask::DeliverRecords => (automatic),
        }
    }
}

/// Renders reminders for the members to print their documents and to deal with any records that the ledger rejected.
fn render_reminders(site: &PageState, language: Language) -> Html {
    let desk = site.desk();
    let cases = desk.context().cases();
    let is_signed = desk.day().count.is_some_and(|count| count.is_signed() && count.refusal == 0);
    html! {
        @if let Some(reason) = desk.context().scanner_count().rejection() {
            (error_notice(&scanner::describe_rejection(reason, language)))
        }
        @if cases.iter().any(|case| case.record.rejection.is_some()) {
            (error_notice(language.say("The ledger has rejected a case. Give its printout to the commission.")))
        }
        @if is_signed {
            a.button.quiet href=(url(language, "/protocol/print")) { (language.say("Print the protocol")) }
        }
        @if desk.delivery().current_scan().is_some() {
            a.button.quiet href=(url(language, "/finish/scan")) { (language.say("Scan of the signed protocol")) }
        }
        (super::courier::render_link(site, language))
        (render_secret_sheet_link(site, language))
        @if !cases.is_empty() {
            a.button.quiet href=(url(language, "/cases")) { (language.say("Print the cases for the commission")) }
        }
    }
}

/// Serves the unit's part, which is the secret file that opens its hidden cells under rules versions 1 to 3.
async fn download_part(State(site): State<Arc<PageState>>) -> Response {
    let part = site.desk().counting().promote_corrected_part().and_then(|()| site.desk().counting().read_part());
    let Ok(Some((name, bytes))) = part else { return StatusCode::NOT_FOUND.into_response() };
    let unit = site.desk().unit();
    let disposition = format!("attachment; filename=\"{}-{}.{name}\"", unit.station, unit.unit);
    ([(header::CONTENT_DISPOSITION, disposition)], bytes.to_vec()).into_response()
}

async fn confirm_part(
    State(site): State<Arc<PageState>>,
    PageLanguage(language): PageLanguage,
    mut form: FormData,
) -> Response {
    let protocol = form.text("protocol").parse().ok();
    if let Some(Err(error)) = protocol.map(|protocol| site.desk().delivery().mark_part_handed_over(protocol)) {
        form.reject("", language.translate_error(&error));
        return render(&site, &form, language);
    }
    redirect(language, "/finish")
}
