//! The overview: turnout by hour and district, each district's progress, the servers' health and the result.

use super::super::board::BoardRow;
use super::super::names;
use super::super::progress::{Progress, find_hour_ends};
use super::super::servers::Health;
use super::super::steps::describe_unwatched;
use super::board::{fetch_live, list_rows};
use super::page::Page;
use super::{Routes, paper_audit, result};
use crate::service::Board;
use axum::response::Response;
use axum::routing::get;
use maud::{Html, html};
use std::cmp::Reverse;
use std::collections::BTreeMap;
use tamga_labels::publication;
use tamga_words::say;

pub(super) fn routes() -> Routes {
    Routes::new().route("/{language}/overview", get(show))
}

async fn show(page: Page) -> Response {
    // The list of servers reports a service that does not answer.
    let live = fetch_live(&page).await.ok().flatten();
    page.blocking(move |page| page.render("/overview", page.language.say("Overview"), &render(page, live.as_ref())))
        .await
}

pub(super) fn render(page: &Page, live: Option<&Board>) -> Html {
    let state = page.state();
    let mut rows = list_rows(page, live);
    rows.retain(|row| page.covers_station(row.station.number));
    let hour_ends = find_hour_ends(state, page.now_ms);
    let total = Progress::from_rows(state, &hour_ends, rows.iter());
    html! {
        div id="overview" data-live {
            @if let Some(notice) = publication::notice(page.definition(), page.language) { p.hint { (notice) } }
            (paper_audit::render_failure(page))
            (render_tiles(page, &total))
            div.columns.cards {
                div { (result::render_current(page)) @if page.definition().has_roll() { (render_hours(page, &total)) } }
                (render_servers(page))
            }
            (render_districts(page, &rows, &hour_ends, &total))
        }
        p.screen { button.quiet type="button" data-print { (page.language.say("Print")) } }
    }
}

fn format_turnout(page: &Page, progress: &Progress, voters: u64) -> String {
    progress.share_of_roll(voters).map_or_else(|| "—".to_owned(), |share| page.language.share(share))
}

fn render_tiles(page: &Page, total: &Progress) -> Html {
    let language = page.language;
    let part = |received: u64, total: u64| say!(language, "{received} of {total}", received, total);
    let stations = |id: &str, title: &str, count: u64| {
        html! {
            li id=(id) {
                span { (title) } strong { (part(count, total.stations)) }
                (result::render_bar((count * 10_000).checked_div(total.stations).unwrap_or(0) as u32, false))
            }
        }
    };
    html! {
        ul.tiles {
            li id="turnout" {
                span { (language.say("Turnout")) } strong { (format_turnout(page, total, total.voters)) }
                span { (part(total.voters, total.roll)) }
            }
            @if page.definition().has_roll() { (stations("opened", language.say("Stations opened"), total.opened)) }
            (stations("counted", language.say("Protocols received"), total.counted))
            li id="attention" .bad[total.with_problems > 0] {
                span { (language.say("Need attention")) } strong { (total.with_problems) }
                a.screen href=(page.url("")) { (language.say("Stations")) }
            }
        }
    }
}

fn hour_labels(page: &Page) -> impl Iterator<Item = &str> {
    page.state().election().into_iter().flat_map(|election| &election.official_hours).map(|hour| hour.label.as_str())
}

fn render_hours(page: &Page, total: &Progress) -> Html {
    let language = page.language;
    let hours = hour_labels(page).zip(total.by_hour.iter().copied()).chain([(language.say("Now"), total.voters)]);
    html! {
        section id="hours" {
            h2 { (language.say("Turnout by hour")) }
            table.wide.bars { tbody { @for (label, voters) in hours {
                tr {
                    th scope="row" { (label) }
                    td.graph { (result::render_bar(total.share_of_roll(voters).unwrap_or(0), false)) }
                    td.n { (voters) }
                    td.n { strong { (format_turnout(page, total, voters)) } }
                }
            } } }
        }
    }
}

fn render_servers(page: &Page) -> Html {
    let language = page.language;
    let statuses = page.console.servers.statuses.lock().clone();
    html! {
        div { section id="servers" {
            h2 { (language.say("Nodes and services")) }
            table.wide { tbody { @for server in &statuses {
                tr {
                    th scope="row" { (server.kind.title(language)) " " span.address { (server.address) } }
                    td.n { span.badge.bad[server.health != Health::Working] { (server.health.title(language)) } }
                }
            } } }
            @if page.console.plan.service.is_none() && page.definition().has_roll() {
                p.hint { (describe_unwatched(language)) }
            }
        } }
    }
}

/// Renders the warning that every page shows while a server is not working.
pub(super) fn render_outages(page: &Page) -> Html {
    let language = page.language;
    let mut failing = page.console.servers.statuses.lock().clone();
    failing.retain(|server| server.health != Health::Working);
    html! {
        @if !failing.is_empty() {
            p.notice.bad id="outages" { @for (index, server) in failing.iter().enumerate() {
                @if index > 0 { br; }
                (server.kind.title(language)) @if !server.address.is_empty() { " " (server.address) }
                ": " (server.health.title(language))
            } }
        }
    }
}

/// Renders a row for each territory that has stations of its own. Those with the most problems come first. A region's
/// row includes its districts, like the list that it links to.
fn render_districts(page: &Page, rows: &[BoardRow<'_>], hour_ends: &[u64], total: &Progress) -> Html {
    let language = page.language;
    let has_roll = page.definition().has_roll();
    let by_station: BTreeMap<u32, _> = rows.iter().map(|row| (row.station.number, row)).collect();
    let mut districts = Vec::new();
    for territory in page.definition().territories() {
        if territory.stations.iter().any(|station| by_station.contains_key(station)) {
            let parts = std::iter::once(territory).chain(page.definition().districts_of(territory.number));
            let within = parts.flat_map(|part| &part.stations).filter_map(|station| by_station.get(station).copied());
            districts.push((territory, Progress::from_rows(page.state(), hour_ends, within)));
        }
    }
    districts.sort_by_key(|(_, progress)| Reverse(progress.with_problems));
    let cells = |progress: &Progress| {
        html! {
            td.n { (progress.stations) }
            @if has_roll { td.n { (progress.opened) } td.n { (progress.closed) } }
            td.n { (progress.counted) }
            td.n.waits[progress.with_problems > 0] { (progress.with_problems) }
            td.n { (progress.voters) }
            @for voters in &progress.by_hour { td.n { (format_turnout(page, progress, *voters)) } }
            td.n { strong { (format_turnout(page, progress, progress.voters)) } }
        }
    };
    let mut columns = vec![language.say("Stations")];
    if has_roll {
        columns.extend([language.say_as("progress", "Opened"), language.say_as("progress", "Closed")]);
    }
    let voters = if has_roll { language.say("Voters admitted") } else { language.say("Voters who took part") };
    columns.extend([language.say("Protocols"), language.say("Need attention"), voters]);
    html! {
        @if !districts.is_empty() {
            h2 id="districts-title" { (language.say("Progress by district")) }
            div.scroll tabindex="0" role="region" aria-labelledby="districts-title" { table.wide id="districts" {
                thead { tr {
                    th { (language.say("Territory")) }
                    @for title in columns.into_iter().chain(hour_labels(page).take(hour_ends.len())) {
                        th.n { (title) }
                    }
                    th.n { (language.say("Turnout")) }
                } }
                tbody { @for (territory, progress) in &districts {
                    tr data-territory=(territory.number) {
                        th scope="row" {
                            a href=(page.url(&format!("?territory={}", territory.number))) {
                                (names::title(&territory.title, language))
                            }
                        }
                        (cells(progress))
                    }
                } }
                tfoot { tr { th scope="row" { (language.say("Total")) } (cells(total)) } }
            } }
            (result::render_nesting_note(page, districts.iter().map(|(territory, _)| territory.number)))
            @if has_roll {
                p.hint {
                    (language.say(
                        "Voters are counted where they voted. A district has no percentage if visitors take it beyond \
                         its roll."
                    ))
                }
            }
        }
    }
}
