//! The sheet with a unit's hidden votes and audit code, which is sealed with the ballots.
//!
//! The public printout has neither. If the computer is lost, this sheet lets two organisations transcribe the protocol
//! with the same commitments. An audit board needs the code too.

use super::print::{render_letterhead, render_signatures};
use crate::pages::PageState;
use crate::pages::layout::render_page;
use crate::pages::paper::{in_paper_languages, render_print_button};
use axum::extract::State;
use axum::http::StatusCode;
use axum::response::{IntoResponse as _, Response};
use maud::{Html, html};
use std::sync::Arc;
use tamga_ledger::summary::paper_code;
use tamga_protocol_form::{FieldNames, ProtocolForm};
use tamga_web::{PageLanguage, error_notice, url};
use tamga_words::Language;

const PATH: &str = "/finish/audit-code";

/// Renders the link to the sheet, if the signed protocol hides any ballots.
pub(in crate::pages) fn render_link(site: &PageState, language: Language) -> Html {
    html! {
        @if site.desk().counting().needs_audit_code() {
            span.screen {
                a.button.quiet id="audit-code" href=(url(language, PATH)) {
                    (language.say("Print the secret sheet, and seal it with the ballots"))
                }
            }
        }
    }
}

pub(super) async fn show(State(site): State<Arc<PageState>>, PageLanguage(language): PageLanguage) -> Response {
    match render(&site, language) {
        Some(main) => render_page(&site, language, PATH, &main),
        None => StatusCode::NOT_FOUND.into_response(),
    }
}

fn render(site: &PageState, language: Language) -> Option<Html> {
    let counting = site.desk().counting();
    let count = counting.signed_count().filter(|_| counting.needs_audit_code())?;
    let protocol = count.protocol()?;
    let piles = ProtocolForm::from_hidden_cells(site.desk().definition(), &protocol, FieldNames::Station, language)?;
    let code = match counting.audit_code() {
        Ok(code) => code,
        Err(error) => return Some(error_notice(&language.translate_error(&error))),
    };
    let translate = |text: fn(Language) -> &'static str| in_paper_languages(language, text);
    Some(html! {
        (render_print_button(language))
        article.paper.official id="secret-sheet" {
            (render_letterhead(site, &translate(|language| language.say("Secret sheet: hidden votes")), language))
            p.notice.bad {
                (translate(|language| {
                    language.say("Sign this sheet, and seal it in the bag with the ballots. Never copy, photograph or \
                         scan it.")
                }))
            }
            p {
                (translate(|language| language.say("Code on the paper protocol"))) ": "
                strong.code { (paper_code(&count.record()?)) }
            }
            table.list {
                tr {
                    th scope="col" { (translate(|language| language.say("Constituency"))) }
                    th scope="col" { (translate(|language| language.say("Ballots"))) }
                    th scope="col" { (translate(|language| language.say_as("protocol", "Votes"))) }
                }
                (piles.render_pile_rows(&count.figures()))
            }
            section.closing {
                h2 { (translate(|language| language.say("Audit code"))) }
                p.secret { (code.as_str()) }
                (render_signatures(site, Some((&count, &protocol)), language))
            }
        }
    })
}
