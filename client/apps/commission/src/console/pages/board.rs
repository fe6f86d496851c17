//! The live board: every station, worst first, with its chair's phone number.

use super::super::board::{BoardRow, StationProblem, rank_stations};
use super::super::names;
use super::page::Page;
use super::{Routes, paper_audit};
use crate::service::{Appointee, Board};
use axum::extract::{Query, RawQuery};
use axum::response::Response;
use axum::routing::get;
use maud::{Html, html};
use std::collections::BTreeMap;
use std::time::Duration;
use tamga_labels::assessment::EvidenceFormatter;
use tamga_labels::marks::Whose;
use tamga_ledger::record::Scope;
use tamga_ledger::state::{State, UnitStatus};
use tamga_web::{FormData, FormField, url};
use tamga_words::{Language, say};

/// The number of rows that are shown unless the user asks for all.
const ROWS_SHOWN: usize = 100;
/// How long the enrolment service may be quiet. After that, the status board shows only the data from the ledger.
const SERVICE_QUIET_MAX: Duration = Duration::from_secs(5);

pub(super) fn routes() -> Routes {
    Routes::new().route("/{language}", get(show))
}

/// Renders the central commission's status board with all its rows. This is used to measure the rendering time.
#[must_use]
pub fn render_board(state: &State, board: &Board, language: Language) -> String {
    let rows = rank_stations(state, &BTreeMap::new(), None, &[], Some(board), board.now_ms);
    let all: Vec<&BoardRow<'_>> = rows.iter().collect();
    html! { (render_summary(&all, "", "", language)) (render_rows(state, &all, board.now_ms, language)) }.into_string()
}

/// Returns the rows of the status board for a page's ledger.
pub(super) fn list_rows<'a>(page: &'a Page, live: Option<&'a Board>) -> Vec<BoardRow<'a>> {
    let recounts: Vec<_> = paper_audit::list_recounts(page).iter().map(|recount| recount.unit).collect();
    rank_stations(page.state(), &page.view.irregular, Some(page.view.results()), &recounts, live, page.now_ms)
}

/// Fetches the stations' live status from the enrolment service. On failure, returns a warning to show on the page.
pub(super) async fn fetch_live(page: &Page) -> Result<Option<Board>, String> {
    let language = page.language;
    let Some(service) = page.console.plan.service.as_ref().filter(|_| page.is_commission()) else { return Ok(None) };
    let error = match service.with_quiet_max(SERVICE_QUIET_MAX).board().await {
        Ok(board) => return Ok(Some(board)),
        Err(error) => language.translate_error(&error),
    };
    Err(say!(
        language,
        "The enrolment service does not answer, so phone numbers and contacts are missing. {error}",
        error
    ))
}

async fn show(page: Page, RawQuery(raw): RawQuery, Query(query): Query<Vec<(String, String)>>) -> Response {
    let live = fetch_live(&page).await;
    page.blocking(move |page| render(page, &query.into_iter().collect(), raw.as_deref(), &live)).await
}

fn render(page: &Page, filter: &FormData, query: Option<&str>, live: &Result<Option<Board>, String>) -> Response {
    let language = page.language;
    let definition = page.definition();
    let board = live.as_ref().ok().and_then(Option::as_ref);
    let mut ranked = list_rows(page, board);
    super::super::scans::mark_missing(&mut ranked, page.state(), &page.console.absent_documents.lock());
    let territory = filter.text("territory").parse::<u32>().ok();
    let is_in_area = |row: &&BoardRow<'_>| {
        let number = row.station.number;
        page.covers_station(number) && territory.is_none_or(|one| definition.territory_contains(one, number))
    };
    let mut rows: Vec<&BoardRow<'_>> = ranked.iter().filter(is_in_area).collect();
    let area = territory.map(|number| format!("&territory={number}")).unwrap_or_default();
    let problem = filter.text("problem");
    let summary = render_summary(&rows, problem, &area, language);
    let search = filter.text("search").to_lowercase();
    rows.retain(|row| problem.is_empty() || row.problems.iter().any(|one| one.slug() == problem));
    rows.retain(|row| {
        search.is_empty()
            || names::searchable(definition, Scope::Station(row.station.number), language).contains(&search)
    });
    let total = rows.len();
    if !filter.has("all") {
        rows.truncate(ROWS_SHOWN);
    }
    let path = query.map(|query| format!("?{query}")).unwrap_or_default();
    let territories = definition.territories().iter();
    let territories =
        territories.filter(|one| page.territory().is_none_or(|own| definition.territory_includes(own, one.number)));
    let territories = territories.map(|one| (one.number.to_string(), names::title(&one.title, language).to_owned()));
    let territories: Vec<_> =
        [(String::new(), language.say_as("board", "All").to_owned())].into_iter().chain(territories).collect();
    let main = html! {
        form.filter method="get" action=(page.url("")) {
            (FormField::text("search", language.say("Station's number or name")).state(filter))
            @if territories.len() > 2 {
                (FormField::select("territory", language.say("Territory"), territories).state(filter))
            }
            button.quiet { (language.say("Find")) }
        }
        div id="board" data-live {
            @if let Err(warning) = live { p.notice.bad { (warning) } }
            (paper_audit::render_failure(page))
            div data-whose=[territory.or(page.territory()).map(Whose::Territory)] { (summary) }
            (render_rows(page.state(), &rows, board.map_or(page.now_ms, |board| board.now_ms), language))
            @if rows.len() < total {
                p {
                    (say!(language, "Showing {shown} of {total}.", shown = rows.len(), total)) " "
                    a href=(page.url(&format!("?{}&all=yes", query.unwrap_or_default()))) { (language.say("Show all")) }
                }
            }
        }
    };
    let courier = html! { p { a href=(page.url("/station-file")) { (language.say("Deliver a courier file")) } } };
    page.render(&path, language.say("Stations"), &html! { (main) @if definition.has_roll() { (courier) } })
}

/// Renders the number of stations with each problem, as links that filter the board. `area` is appended to each link's
/// query string.
fn render_summary(rows: &[&BoardRow<'_>], current: &str, area: &str, language: Language) -> Html {
    let mut counts: BTreeMap<StationProblem, usize> = BTreeMap::new();
    rows.iter().flat_map(|row| &row.problems).for_each(|problem| *counts.entry(*problem).or_default() += 1);
    let link = |slug: &str, title: &str, count: usize| {
        let figure = if slug.is_empty() { "stations" } else { "some-stations" };
        html! {
            a href=(url(language, &format!("?problem={slug}{area}")))
                aria-current=[(slug == current).then_some("true")] {
                strong data-figure=(figure) { (count) } " " (title)
            }
        }
    };
    html! {
        ul.summary {
            li { (link("", language.say("Total"), rows.len())) }
            @for (problem, count) in &counts { li.bad { (link(problem.slug(), problem.title(language), *count)) } }
            @if counts.is_empty() && !rows.is_empty() { li.good { (language.say("No station needs attention.")) } }
        }
    }
}

fn render_rows(state: &State, rows: &[&BoardRow<'_>], service_ms: u64, language: Language) -> Html {
    let definition = state.definition();
    let wording = EvidenceFormatter::new(definition, language);
    html! {
        div.scroll tabindex="0" role="region" aria-label=(language.say("Stations")) { table.wide {
            thead { tr {
                th { (language.say("Station")) }
                th { (language.say("Territory")) }
                th { (language.say("Status")) }
                @if definition.has_roll() {
                    th.n data-figure="admitted" { (language.say("Voters admitted")) }
                    th { (language.say("Last contact")) }
                    th { (language.say("Chair")) }
                } @else {
                    th.n data-figure="admitted" { (language.say("Voters who took part")) }
                }
            } }
            tbody { @for row in rows {
                @let number = row.station.number;
                tr data-station=(number) data-problem=[row.problems.first().map(|problem| problem.slug())]
                    data-whose=(Whose::Station(number)) {
                    th scope="row" {
                        a href=(url(language, &format!("/stations/{number}"))) {
                            (names::station(definition, number, language))
                        }
                    }
                    td {
                        @if let Some(territory) = definition.territory_of(number) {
                            (names::title(&territory.title, language))
                        }
                    }
                    td {
                        (render_status(row, language))
                        @if let Some(text) = row.slight_difference.and_then(|unit| wording.unit_heading(unit)) {
                            p.hint { (text) }
                        }
                    }
                    td.n { @if let Some(voters) = row.voters { (voters) } @else { "—" } }
                    @if definition.has_roll() {
                        td { (describe_contact(state, row, service_ms, language)) }
                        td {
                            @if let Some(chair) = row.live.and_then(|live| live.chair.as_ref()) {
                                (chair.name) " " (render_phone(chair))
                            }
                        }
                    }
                }
            } }
        } }
    }
}

pub(super) fn render_status(row: &BoardRow<'_>, language: Language) -> Html {
    let problems: Vec<&str> = row.problems.iter().map(|problem| problem.title(language)).collect();
    let status = match row.status {
        _ if row.is_annulled => language.say_as("board", "Annulled"),
        _ if row.is_counted => language.say_as("board", "Protocol received"),
        UnitStatus::NotOpened => language.say_as("board", "Ready to open"),
        UnitStatus::Open | UnitStatus::Suspended => language.say("Polls are open"),
        UnitStatus::Closed => language.say_as("board", "Protocol awaits the end of the embargo"),
    };
    let lacks_only_scan = row.problems.first() == Some(&StationProblem::ScanMissing);
    html! {
        @if lacks_only_scan { (status) " · " } @if problems.is_empty() { (status) } @else {
            span.waits { (problems.join(" · ")) }
        }
    }
}

pub(super) fn describe_contact(state: &State, row: &BoardRow<'_>, service_ms: u64, language: Language) -> String {
    let Some(contact) = row.live.and_then(|live| live.contact.as_ref()) else { return "—".to_owned() };
    let age = match service_ms.saturating_sub(contact.at_ms) / 60_000 {
        0 => language.say("just now").to_owned(),
        minutes @ 1..120 => say!(language, "{minutes} min ago", minutes),
        _ => names::time(state.definition(), contact.at_ms),
    };
    match contact.heartbeat.not_sent {
        0 => age,
        count => format!("{age} · {}", say!(language, "{count} not sent yet", count)),
    }
}

pub(super) fn render_phone(member: &Appointee) -> Html {
    let dialled: String = member.phone.chars().filter(|letter| letter.is_ascii_digit() || *letter == '+').collect();
    html! { @if !dialled.is_empty() { a.phone href=(format!("tel:{dialled}")) { (member.phone) } } }
}
