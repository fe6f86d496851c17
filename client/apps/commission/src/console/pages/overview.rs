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
use tamga_labels::marks::Whose;
use tamga_labels::publication;
use tamga_ledger::definition::Territory;
use tamga_ledger::tally::{Coverage, Turnout, share};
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
    let rows = list_rows(page, live);
    let rows: Vec<_> = rows.iter().filter(|row| page.covers_station(row.station.number)).collect();
    let results = page.view.results_with(state.legal_at(page.now_ms));
    let hour_ends = find_hour_ends(state, page.now_ms);
    let measure = |territory, rows: &[&BoardRow<'_>]| Progress::new(state, &results, territory, rows, &hour_ends);
    let total = measure(page.territory(), &rows);
    let districts = group_by_territory(page, &rows).into_iter();
    let districts = districts.map(|(territory, within)| (territory, measure(Some(territory.number), &within)));
    html! {
        div id="overview" data-live {
            @if let Some(notice) = publication::notice(page.definition(), page.language) { p.hint { (notice) } }
            (paper_audit::render_failure(page))
            (render_tiles(page, &total))
            div.columns.cards {
                div { (result::render_current(page)) @if page.definition().has_roll() { (render_hours(page, &total)) } }
                (render_servers(page))
            }
            (render_districts(page, districts.collect(), &total))
        }
        p.screen { button.quiet type="button" data-print { (page.language.say("Print")) } }
    }
}

/// Returns each territory that has stations of its own, with its rows. A region's rows include its districts', like the
/// list that it links to.
fn group_by_territory<'a>(page: &'a Page, rows: &[&'a BoardRow<'a>]) -> Vec<(&'a Territory, Vec<&'a BoardRow<'a>>)> {
    let by_station: BTreeMap<u32, _> = rows.iter().map(|row| (row.station.number, *row)).collect();
    let mut groups = Vec::new();
    for territory in page.definition().territories() {
        if territory.stations.iter().any(|station| by_station.contains_key(station)) {
            let parts = std::iter::once(territory).chain(page.definition().districts_of(territory.number));
            let within = parts.flat_map(|part| &part.stations).filter_map(|station| by_station.get(station).copied());
            groups.push((territory, within.collect()));
        }
    }
    groups
}

fn render_tiles(page: &Page, total: &Progress) -> Html {
    let language = page.language;
    let turnout = total.turnout;
    let tile = |id: &str, title: &str, figures: &str, coverage: Coverage| {
        html! {
            li id=(id) data-figure=(figures) {
                span { (title) } strong { (result::format_coverage(coverage, language)) }
                (result::render_bar(share(coverage.n.into(), coverage.of.into()).unwrap_or(0), false))
            }
        }
    };
    html! {
        ul.tiles data-whose=[page.territory().map(Whose::Territory)] {
            li id="turnout" {
                span { (language.say("Turnout")) }
                strong data-figure="admitted-turnout" { (result::format_turnout(turnout, language)) }
                span data-figure="admitted roll" {
                    (say!(language, "{received} of {total}", received = turnout.voters, total = turnout.roll))
                }
            }
            @if page.definition().has_roll() {
                (tile("opened", language.say("Stations opened"), "opened stations", total.opened))
            }
            (tile("counted", language.say("Protocols received"), "counted due", total.protocols))
            li id="attention" .bad[total.with_problems > 0] data-figure="some-stations" {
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
    let row = |label: &str, figures: &str, turnout: Turnout| {
        html! {
            tr data-figure=(figures) {
                th scope="row" { (label) }
                td.graph { (result::render_bar(turnout.hundredths.unwrap_or(0), false)) }
                td.n { (turnout.voters) }
                td.n { strong { (result::format_turnout(turnout, language)) } }
            }
        }
    };
    html! {
        section id="hours" data-whose=[page.territory().map(Whose::Territory)] {
            h2 { (language.say("Turnout by hour")) }
            table.wide.bars { tbody {
                @for (label, turnout) in hour_labels(page).zip(&total.by_hour) {
                    (row(label, "earlier-voters earlier-turnout", *turnout))
                }
                (row(language.say("Now"), "admitted admitted-turnout", total.turnout))
            } }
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

/// Renders a row for each territory. Those with the most problems come first.
fn render_districts(page: &Page, mut districts: Vec<(&Territory, Progress)>, total: &Progress) -> Html {
    let language = page.language;
    let has_roll = page.definition().has_roll();
    districts.sort_by_key(|(_, progress)| Reverse(progress.with_problems));
    let cells = |progress: &Progress| {
        html! {
            td.n { (progress.opened.of) }
            @if has_roll { td.n { (progress.opened.n) } td.n { (progress.closed) } }
            td.n { (progress.protocols.n) " / " (progress.protocols.of) }
            td.n.waits[progress.with_problems > 0] { (progress.with_problems) }
            td.n {
                (progress.turnout.voters)
                @if progress.visitors > 0 {
                    br;
                    small data-figure="visitors" {
                        (say!(language, "+ {visitors} at stations without a roll", visitors = progress.visitors))
                    }
                }
            }
            @for turnout in &progress.by_hour { td.n { (result::format_turnout(*turnout, language)) } }
            td.n { strong { (result::format_turnout(progress.turnout, language)) } }
        }
    };
    let mut columns = vec![("stations", language.say("Stations"))];
    if has_roll {
        columns.push(("opened", language.say_as("progress", "Opened")));
        columns.push(("closed", language.say_as("progress", "Closed")));
    }
    columns.extend([
        ("counted due", language.say("Protocols")),
        ("some-stations", language.say("Need attention")),
        ("admitted", if has_roll { language.say("Voters admitted") } else { language.say("Voters who took part") }),
    ]);
    columns.extend(hour_labels(page).take(total.by_hour.len()).map(|label| ("earlier-turnout", label)));
    columns.push(("admitted-turnout", language.say("Turnout")));
    html! {
        @if !districts.is_empty() {
            h2 id="districts-title" { (language.say("Progress by district")) }
            div.scroll tabindex="0" role="region" aria-labelledby="districts-title" { table.wide id="districts" {
                thead { tr {
                    th { (language.say("Territory")) }
                    @for (figure, title) in columns { th.n data-figure=(figure) { (title) } }
                } }
                tbody { @for (territory, progress) in &districts {
                    tr data-territory=(territory.number) data-whose=(Whose::Territory(territory.number)) {
                        th scope="row" {
                            a href=(page.url(&format!("?territory={}", territory.number))) {
                                (names::title(&territory.title, language))
                            }
                        }
                        (cells(progress))
                    }
                } }
                tfoot { tr data-whose=[page.territory().map(Whose::Territory)] {
                    th scope="row" { (language.say("Total")) } (cells(total))
                } }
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
