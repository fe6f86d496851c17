//! Delivers the file in which a courier brings the records of a station that has no connection.
//!
//! The file is encrypted to the nodes and its records are already signed, so any console can deliver it.

use super::page::Page;
use super::{Routes, late_admissions};
use axum::response::Response;
use axum::routing::get;
use maud::{Html, html};
use tamga_device::proto::DeliverFileReply;
use tamga_ledger::courier::CourierFile;
use tamga_ledger::record::{Scope, UnitId};
use tamga_web::{FormData, FormField, error_notice, notice};
use tamga_words::say;

pub(super) fn routes() -> Routes {
    Routes::new().route("/{language}/station-file", get(show).post(deliver))
}

async fn show(page: Page) -> Response {
    render(&page, &FormData::default(), &html! {})
}

fn render(page: &Page, form: &FormData, report: &Html) -> Response {
    let language = page.language;
    let main = html! {
        (report)
        p {
            (language.say("A station without a connection saves its unsent records in one file. Only the nodes can \
                 read it, and delivering it twice does no harm."))
        }
        form method="post" action=(page.url("/station-file")) enctype="multipart/form-data" {
            (FormField::file("file", language.say("Courier file")).state(form))
            p.hint { (language.say("A whole day's records can take several minutes. Keep this page open.")) }
            button #deliver { (language.say("Deliver the file")) }
        }
    };
    page.render("/station-file", language.say("Deliver a courier file"), &main)
}

async fn deliver(page: Page, mut form: FormData) -> Response {
    match send(&page, form.file("file")).await {
        Ok((unit, report)) => render(&page, &form, &render_report(&page, unit, &report)),
        Err(error) => {
            form.reject("file", error);
            render(&page, &form, &html! {})
        }
    }
}

async fn send(page: &Page, file: Option<&[u8]>) -> Result<(UnitId, DeliverFileReply), String> {
    let language = page.language;
    let plan = &page.console.plan;
    let file = file.ok_or_else(|| language.say("Choose a file."))?;
    let unit = CourierFile::from_bytes(file, &plan.election).map_err(|error| language.translate_error(&error))?.unit();
    let trust = page.view.trust.as_ref();
    let trust = trust.ok_or_else(|| language.say("This console has not reached the nodes yet. Try again shortly."))?;
    let client = (plan.connect)(trust).map_err(|error| language.translate_error(&error))?;
    let report = client.deliver_courier_file(file.to_vec()).await;
    Ok((unit, report.map_err(|error| language.translate_error(&error))?))
}

fn render_report(page: &Page, unit: UnitId, report: &DeliverFileReply) -> Html {
    let language = page.language;
    let DeliverFileReply { records, accepted, rejected, .. } = report;
    let counts = say!(
        language,
        "Records in the file: {records}. Accepted: {accepted}. Rejected: {rejected}.",
        records,
        accepted,
        rejected
    );
    html! {
        section #report data-finished=(report.is_finished()) {
            @if !report.is_finished() {
                (error_notice(language.say("Part of the file is not delivered yet. Keep it, and deliver it again later.")))
            } @else if *rejected > 0 {
                (error_notice(language.say("The ledger rejected records from this file. Keep the file and the \
                     station's documents, and check the station's page.")))
            } @else {
                (notice(language.say("The file has been delivered.")))
            }
            p { (counts) }
            @for reason in [&report.obstacle, &report.rejection].into_iter().filter(|reason| !reason.is_empty()) {
                p.waits { (language.translate_error(reason)) }
            }
            @if *accepted > 0 && page.state().is_open_to_late_admissions(Scope::Unit(unit)) {
                p.waits #late {
                    (language.say("The voting is already sealed, so admissions from this file count only after two \
                         organisations confirm them. They appear on the station's page within a minute."))
                }
                (late_admissions::render_link(page, unit))
            }
            p {
                a href=(page.url(&format!("/stations/{}", unit.station))) {
                    (super::super::names::station(page.definition(), unit.station, language))
                }
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::super::tests::open_page;
    use super::*;
    use tamga_test_election::{World, late, unit};

    #[test]
    fn report_never_calls_a_rejected_file_delivered_and_offers_the_confirmation() {
        let render = |rejected| {
            let (page, _folder) = open_page(&World::sealed_without_courier(&late::plan(6)));
            let mut reply = DeliverFileReply::default();
            reply.records = 5;
            reply.rejected = rejected;
            reply.accepted = 5 - reply.rejected;
            render_report(&page, unit(1), &reply).into_string()
        };
        let late = render(0);
        assert!(late.contains("has been delivered") && late.contains("confirm-admissions?place=North%2F2"), "{late}");
        let lost = render(4);
        assert!(lost.contains("rejected records") && !lost.contains("delivered"), "{lost}");
    }
}
