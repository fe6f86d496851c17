//! The printed slip of a case. It proves that the case was filed, and tells the person what happens next.

use super::{describe_status, kind_title, slip_path};
use crate::context::format_date_time;
use crate::pages::PageState;
use crate::pages::layout::render_page;
use crate::pages::paper::{in_paper_languages, paper_languages, render_print_button};
use crate::pages::protocol::render_letterhead;
use crate::storage::{CaseKind, FiledCase};
use axum::extract::{Path, State};
use axum::http::{StatusCode, header};
use axum::response::{IntoResponse as _, Response};
use maud::{Html, html};
use std::sync::Arc;
use tamga_web::{PageLanguage, error_notice, language_code, url};
use tamga_words::{Language, say};

fn find(site: &PageState, number: usize) -> Option<FiledCase> {
    site.desk().context().cases().into_iter().nth(number.checked_sub(1)?)
}

pub(super) async fn show(
    State(site): State<Arc<PageState>>,
    PageLanguage(language): PageLanguage,
    Path((_, number)): Path<(String, usize)>,
) -> Response {
    let Some(case) = find(&site, number) else { return StatusCode::NOT_FOUND.into_response() };
    let path = slip_path(number - 1);
    let main = html! {
        div.screen {
            @if case.record.rejection.is_some() {
                (error_notice(language.say("The ledger has rejected a case. Give its printout to the commission.")))
            }
            p {
                (language.say("Print two copies: one for the person who brought the case, and one for the territorial \
                     commission."))
            }
            (render_print_button(language))
            a.button.quiet id="next" href=(url(language, "?answer=")) { (language.say("Next voter")) }
            a href=(url(language, &format!("{path}/document"))) { (language.say("Save the file")) }
        }
        (render_slip(&site, &case, number, language))
    };
    render_page(&site, language, &path, &main)
}

fn render_slip(site: &PageState, case: &FiledCase, number: usize, language: Language) -> Html {
    let statement = &case.statement;
    let row = |label: fn(Language) -> &'static str, value: &Html| {
        html! { tr { th scope="row" { (in_paper_languages(language, label)) } td { (value) } } }
    };
    let title = |language: Language| {
        say!(language, "{kind}: case {number}", kind = kind_title(statement.kind, language), number)
    };
    html! {
        article.paper.official id="slip" {
            (render_letterhead(site, &in_paper_languages(language, title), language))
            table.list {
                (row(|language| language.say("Brought by"), &html! { (statement.person) }))
                @if statement.kind == CaseKind::DisputedAdmission {
                    (row(|language| language.say("Personal number (write it by hand)"), &html! {}))
                }
                (row(|language| language.say_as("case", "Filed"),
                    &html! { (format_date_time(case.at_ms)) ", " (statement.member) }))
                (row(|language| language.say("In the ledger"),
                    &in_paper_languages(language, |language| describe_status(case, language))))
                (row(|language| language.say("Record id"), &html! { span.digest { (case.record.id) } }))
            }
            @if !statement.text.is_empty() { p.statement { (statement.text) } }
            div.versions {
                @for language in paper_languages(language) {
                    section lang=(language_code(*language)) { (render_next_steps(statement.kind, *language)) }
                }
            }
            @if let Some(address) = &site.plan.site { p { (address) } }
            table.signatures {
                tr { td { (statement.person) } td.line {} }
                tr { td { (statement.member) } td.line {} }
            }
        }
    }
}

fn render_next_steps(kind: CaseKind, language: Language) -> Html {
    html! {
        h2 { (language.say("What happens next")) }
        ol {
            @if kind == CaseKind::DisputedAdmission {
                li { (language.say("The records show that you were already admitted to vote, and you dispute this. The \
                     station cannot give you a ballot, because each voter is admitted only once.")) }
                li {
                    (language.say("Take this slip and your identity document to the territorial commission, today if \
                         you can. It can check the signatures on the paper lists."))
                }
            }
            li {
                (language.say("The territorial or the central commission examines the case. It stays open in the \
                     public ledger until it is decided."))
            }
            li { (language.say("Keep this slip. The election's site lists the case without your name.")) }
            li { (language.say("If you disagree with the decision, you can appeal against it.")) }
        }
    }
}

/// Serves the document whose BLAKE3 digest is in the case's record.
pub(super) async fn download(State(site): State<Arc<PageState>>, Path((_, number)): Path<(String, usize)>) -> Response {
    let Some(case) = find(&site, number) else { return StatusCode::NOT_FOUND.into_response() };
    let unit = site.desk().unit();
    let disposition = format!("attachment; filename=\"case-{}-{}-{number}.txt\"", unit.station, unit.unit);
    ([(header::CONTENT_DISPOSITION, disposition)], case.document).into_response()
}
