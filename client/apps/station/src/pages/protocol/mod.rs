//! The pages for the hand-count protocol. Two members type it independently and resolve any differences. The members
//! then sign it in turn, and it is printed.
//!
//! | module | purpose |
//! |---|---|
//! | `entry` | typing the figures, with checks as they are typed |
//! | `review` | resolving differences, and choosing who signs |
//! | `scanner_differences` | the hand count beside the scanner's, by candidate |
//! | `signing` | signing in turn, and correcting a recorded protocol |
//! | `proofs` | the proofs of the hidden counts |
//! | `print` | the official printout |
//! | `secret_sheet` | the hidden votes and the audit code, to be sealed with the ballots |

mod entry;
mod print;
mod proofs;
mod review;
mod scanner_differences;
mod secret_sheet;
mod signing;

pub(super) use print::{render_blank, render_letterhead};
pub(super) use secret_sheet::render_link as render_secret_sheet_link;

use super::PageState;
use super::figures::{protocol_form, sheet};
use super::layout::render_page;
use crate::DeskError;
use crate::context::format_date_time;
use axum::Router;
use axum::extract::State;
use axum::response::Response;
use axum::routing::{get, post};
use maud::{Html, html};
use std::sync::Arc;
use tamga_author::paper_protocol::{Figures, Sheet};
use tamga_protocol_form::render_table;
use tamga_web::{FormData, PageLanguage, error_notice, redirect, script, url};
use tamga_words::{Language, say};

pub(super) fn routes() -> Router<Arc<PageState>> {
    Router::new()
        .route("/protocol.js", get(|| async { script(include_str!("protocol.js")) }))
        .route("/{language}/protocol", get(show).post(post_step))
        .route("/{language}/protocol/check", post(entry::check))
        .route("/{language}/protocol/print", get(print::show))
        .route("/{language}/finish/audit-code", get(secret_sheet::show))
}

async fn show(State(site): State<Arc<PageState>>, PageLanguage(language): PageLanguage, query: FormData) -> Response {
    let refused = site.desk().protocol_refusal().map(|reason| {
        say!(language, "No node accepts the protocol: {reason}", reason = language.translate_error(&reason))
    });
    let remark = site.notices().remark.take().or(refused);
    render(&site, &query, &html! { @if let Some(remark) = remark { (error_notice(&remark)) } }, language)
}

/// Renders the next step of entering and signing the protocol.
fn render(site: &PageState, form: &FormData, status: &Html, language: Language) -> Response {
    let day = site.desk().day();
    let is_closed = day.is_closed() || form.has("closed");
    let count = day.count.unwrap_or_default();
    let main = html! {
        h1 { (language.say("Hand count protocol")) }
        (status)
        @if count.is_signed() { (render_extended_embargo(site, language)) }
        @match &sheet(site, form) {
            None => p { (language.say("This election has no protocol form.")) },
            Some(_) if site.desk().context().protocol_from_elsewhere().is_some() => {
                p #filed-elsewhere { (language.say("The ledger already has this unit's protocol, which was signed elsewhere.")) }
                (signing::render_correction_form(site, true, language))
            }
            Some(_) if !is_closed && count.typed.is_empty() => {
                p {
                    (language.say("Fill in the protocol after the polls have closed and the ballots have been \
                         counted."))
                }
                p {
                    a href="?closed=yes" {
                        (language.say("The polls were closed elsewhere: fill in the protocol here"))
                    }
                }
            }
            Some(sheet) if count.typed.len() < 2 => (entry::render(site, sheet, &count, form, language)),
            Some(sheet) if count.record().is_some() => (signing::render(site, sheet, &count, form, language)),
            Some(sheet) => (review::render(site, sheet, &count, form, language)),
        }
        @if count.can_be_given_up() {
            (render_step_button("keep", language.say("Keep the signed protocol"), language))
        }
    };
    render_page(site, language, "/protocol", &main)
}

/// Renders a notice if a legal act has extended voting and thereby postponed the end of the embargo on counts.
pub(super) fn render_extended_embargo(site: &PageState, language: Language) -> Html {
    html! {
        @if let Some(end_ms) = site.desk().context().extended_embargo_end_ms() {
            p.waits id="embargo" {
                (say!(
                    language,
                    "A legal act has extended voting, so the embargo on counts now ends at {time}. This computer \
                     sends no counts before then.",
                    time = format_date_time(end_ms)
                ))
            }
        }
    }
}

/// Renders a form with a single button, which submits `step`.
fn render_step_button(step: &str, title: &str, language: Language) -> Html {
    html! {
        form method="post" action=(url(language, "/protocol")) {
            input type="hidden" name="step" value=(step);
            button.quiet { (title) }
        }
    }
}

/// Renders the button that discards the typed figures. It is in a collapsed section, to prevent accidental clicks.
fn render_restart(language: Language) -> Html {
    html! {
        details {
            summary { (language.say("Clear everything and start again")) }
            p { (language.say("Both members will have to type all figures again.")) }
            (render_step_button("again", language.say("Yes, clear the figures"), language))
        }
    }
}

/// Renders the protocol's figures next to `panel`, so that members can see what they are signing without scrolling.
fn render_figures_beside(
    site: &PageState,
    sheet: &Sheet<'_>,
    figures: &Figures,
    panel: &Html,
    language: Language,
) -> Html {
    let groups = protocol_form(site, sheet, language).groups();
    // A long ballot fills a column by itself, so the few remote votes go below the lines.
    let (own, rest): (Vec<_>, Vec<_>) = groups.iter().partition(|group| group.constituency > 0 && !group.is_remote);
    let ballots = groups.iter().filter(|group| group.constituency > 0);
    let differences =
        html! { @for ballot in ballots { (scanner_differences::render(site, ballot, figures, language)) } };
    // The members confirm the differences before the draft is made. After that, the figures must fit on one screen.
    let is_drafted = site.desk().day().count.is_some_and(|count| count.record().is_some());
    html! {
        @if !is_drafted { (differences) }
        div.review {
            div { @for group in rest { (render_table(group, figures, language)) } }
            div { @for group in own { (render_table(group, figures, language)) } }
            div.panel { (panel) }
        }
        @if is_drafted { (differences) }
    }
}

async fn post_step(
    State(site): State<Arc<PageState>>,
    PageLanguage(language): PageLanguage,
    mut form: FormData,
) -> Response {
    let desk = site.desk();
    let step = form.text("step").to_owned();
    if step == "correct" {
        // The members may have heard of a recount order that this computer has not read yet.
        desk.context().refresh_facts().await;
    }
    let result: Result<(), DeskError> = match step.as_str() {
        "show" => return render(&site, &form, &html! {}, language),
        "type" => entry::save(&site, &mut form, language),
        "settle" => review::resolve(&site, &mut form, language),
        "draft" => review::draft(&site, &mut form, language),
        "sign" => signing::add_signature(&site, &mut form, language).await,
        "prove" => proofs::sign(&site, &mut form, language).await,
        "signers" => desk.choose_signers(),
        "keep" => desk.keep_protocol(),
        "again" => desk.type_again(),
        // The page may have been opened before the Results seal, and will now say that it is too late.
        "correct" if desk.context().are_corrections_closed() => Ok(()),
        "correct" => desk.correct(signing::correction_reason(&form)),
        _ => {
            form.reject("", language.say("This form did not come from these pages."));
            Ok(())
        }
    };
    if let Err(error) = result {
        form.reject(
            "",
            say!(language, "Nothing was saved or signed: {error}", error = language.translate_error(&error)),
        );
    }
    match form.has_errors() {
        // Render directly instead of redirecting, so that the typed values are not lost.
        true => render(&site, &form, &form.render_errors(language), language),
        false => redirect(language, "/protocol"),
    }
}
