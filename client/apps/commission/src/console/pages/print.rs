//! Sheets for printing and signing by hand: the result, a summary table and a legal act.
//!
//! Each sheet names the ledger entry that it shows, so that anyone can check the paper against the ledger.

use super::super::names;
use super::super::steps::has_current_table;
use super::page::Page;
use super::result::{ContestResults, render_nesting_note};
use super::{Routes, act_groups, describe, paper_audit};
use axum::extract::Path;
use axum::response::Response;
use axum::routing::get;
use maud::{Html, html};
use tamga_keys::grouped;
use tamga_labels::ballot::is_listed;
use tamga_labels::marks::Whose;
use tamga_labels::number;
use tamga_ledger::summary::TableChecker;
use tamga_ledger::tally::Outcome;
use tamga_words::say;

/// The most columns of votes that fit across a printed page.
const COLUMNS_MAX: usize = 5;

pub(super) fn routes() -> Routes {
    Routes::new()
        .route("/{language}/result", get(show_result))
        .route("/{language}/tables/{territory}/{constituency}", get(show_table))
        .route("/{language}/acts/{leaf}", get(show_act))
}

/// Renders `content` as a sheet with a heading and lines for signatures. `source` says what the ledger has of it.
fn render_sheet(page: &Page, path: &str, title: &str, source: &str, content: &Html) -> Response {
    let language = page.language;
    let main = html! {
        p.screen { button type="button" data-print { (language.say("Print")) } }
        article.official {
            div.letterhead {
                @if let Some(party) = &page.party { p { (names::party(page.state(), party, language)) } }
                @if let Some(election) = page.state().election() { p { (names::title(&election.title, language)) } }
                p.title { (title) }
            }
            (content)
            div.closing {
                div.signatures {
                    p { (language.say("Chair")) } p { (language.say("Secretary")) } p { (language.say("Date")) }
                }
                p.hint id="source" {
                    (source) " "
                    (say!(language, "This page shows the ledger as of {time}.", time = page.time(page.view.checked_ms)))
                    br; (language.say("Genesis digest")) ": "
                    code { (grouped(&page.console.plan.election.to_string())) }
                }
            }
        }
    };
    page.render(path, title, &main)
}

async fn show_result(page: Page) -> Response {
    page.blocking(|page| {
        let language = page.language;
        let results = ContestResults::new(page, page.state().legal_at(page.now_ms));
        let is_voting =
            results.statuses.iter().all(|status| matches!(status.outcome, Outcome::Voting | Outcome::NoVote));
        let content = html! {
            @if is_voting { p { (language.say("The result appears after the Voting seal.")) } } @else {
                (results.render(true)) (paper_audit::render_summary(page)) (render_territories(page))
            }
        };
        let source = format!("{}: {}.", language.say("Entries in the checkpoint"), page.state().size().get());
        render_sheet(page, "/result", language.say("Result"), &source, &content)
    })
    .await
}

/// Renders the counts by territory, if the election has a single constituency.
fn render_territories(page: &Page) -> Html {
    let language = page.language;
    let definition = page.definition();
    let [constituency] = definition.constituencies() else { return html! {} };
    let mut results = page.view.results_with(page.state().legal_at(page.now_ms)).territories.clone();
    results.retain(|result| definition.territory(result.territory).is_some_and(|known| !known.stations.is_empty()));
    let listed: Vec<usize> =
        (0..constituency.positions()).filter(|place| is_listed(definition, constituency, *place)).collect();
    let has_hidden = results.iter().any(|result| result.hidden_ballots > 0);
    html! {
        @if !results.is_empty() {
            h2 { (language.say("Votes by territory")) }
            @for (part, columns) in listed.chunks(COLUMNS_MAX).enumerate() {
                @let shows_hidden = has_hidden && columns.last() == listed.last();
                div.scroll.territories tabindex="0" role="region"
                    aria-label={ (language.say("Votes by territory")) " " (part + 1) } { table.wide {
                    thead { tr {
                        th { (language.say("Territory")) }
                        @if part == 0 { th.n data-figure="counted due" { (language.say("Protocols")) } }
                        @for index in columns {
                            th.n data-figure="votes"
                                data-whose=(Whose::Contest(constituency.number).and(Whose::Choice(*index))) {
                                (names::ballot_row(definition, constituency.number, *index, language))
                            }
                        }
                        @if shows_hidden { th.n data-figure="hidden-ballots" { (language.say("Hidden ballots")) } }
                    } }
                    tbody { @for result in &results {
                        @let counts = result.constituencies.first().map_or(&[][..], |shown| &shown.counts);
                        tr data-whose=(Whose::Territory(result.territory)) {
                            th scope="row" { (names::territory(definition, result.territory, language)) }
                            @if part == 0 { td.n { (result.protocols.n) " / " (result.protocols.of) } }
                            @for index in columns { td.n { (number(*counts.get(*index).unwrap_or(&0), language)) } }
                            @if shows_hidden { td.n { (number(result.hidden_ballots, language)) } }
                        }
                    } }
                } }
            }
            (render_nesting_note(page, results.iter().map(|result| result.territory)))
        }
    }
}

async fn show_table(page: Page, Path((_, territory, constituency)): Path<(String, u32, u32)>) -> Response {
    page.blocking(move |page| {
        let language = page.language;
        let Some(table) = page.state().territorial_table(territory, constituency) else { return page.not_found() };
        let legal = page.state().legal();
        let is_current =
            has_current_table(page.state(), &TableChecker::new(page.state(), &legal), territory, constituency);
        let content = html! {
            h2 { (names::territory(page.definition(), territory, language)) }
            @if !is_current { p.notice.bad { (language.say("signed, but incomplete or out of date")) } }
            (describe::render_table(page, &table.body))
        };
        let source = say!(language, "Recorded in the ledger as entry {leaf}.", leaf = table.leaf);
        render_sheet(
            page,
            &format!("/tables/{territory}/{constituency}"),
            language.say("Summary table"),
            &source,
            &content,
        )
    })
    .await
}

/// Explains why a territory's ballots exceed the votes in its table, if some of its counts are hidden.
pub(super) fn render_hidden_note(page: &Page, territory: u32) -> Html {
    let results = &page.view.results().territories;
    let ballots = results.iter().find(|result| result.territory == territory).map_or(0, |result| result.hidden_ballots);
    html! {
        @if ballots > 0 {
            p id="hidden-note" data-whose=(Whose::Territory(territory)) {
                (say!(
                    page.language, "Hidden ballots, which are counted only in the national total: {ballots}", ballots
                ))
            }
        }
    }
}

async fn show_act(page: Page, Path((_, leaf)): Path<(String, u64)>) -> Response {
    page.blocking(move |page| {
        let language = page.language;
        let mut groups = act_groups::group(page.state().acts()).into_iter();
        let Some(parts) = groups.find(|parts| parts.iter().any(|part| part.leaf == leaf)) else {
            return page.not_found();
        };
        let title = [language.say("Act"), &parts[0].act.number].join(" ");
        let in_force = page.state().legal_at(page.now_ms).in_force;
        let (valid, void): (Vec<_>, Vec<_>) =
            parts.into_iter().partition(|part| in_force.binary_search(&part.leaf).is_ok());
        let content = html! {
            @for (parts, status) in [(valid, language.say("in force")), (void, language.say("not in force"))] {
                @if !parts.is_empty() {
                    p { (language.say("Status")) ": " strong { (status) } }
                    (act_groups::render_parts(page,
                        &parts.iter().map(|part| (part.scope, &part.act)).collect::<Vec<_>>()))
                }
            }
        };
        let source = say!(language, "Recorded in the ledger as entry {leaf}.", leaf);
        render_sheet(page, &format!("/acts/{leaf}"), &title, &source, &content)
    })
    .await
}
