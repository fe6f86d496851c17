//! A constituency's hand count by polling station and by region. The server sorts the rows, so no script is needed.
//!
//! A page reads each unit once and renders at most [`PAGE_ROWS`] stations, however many the election has.

use std::cmp::Reverse;
use std::collections::BTreeMap;
use std::sync::{Arc, OnceLock};

use maud::{Html, html};
use parking_lot::Mutex;
use tamga_ledger::definition::Territory;
use tamga_ledger::tally::BasisResult;
use tamga_words::say;

use super::frame::{PageContent, not_found};
use super::marks::Whose;
use super::notices::{self, Place};
use super::race::{self, Race};
use super::vote_table::{self, VoteColumn, VoteTable, add};
use super::{Response, Scene, tables, territories};
use crate::view::UnitView;

/// The number of stations on one page.
const PAGE_ROWS: usize = 100;

/// The filter, sort order and page number that the reader selected for a table of stations.
#[derive(Debug, Clone, Copy)]
pub(super) struct StationQuery<'a> {
    /// The page's path, without the language prefix and the query.
    path: &'a str,
    territory: Option<&'a Territory>,
    /// The column to sort by, largest first. `None` sorts by station number.
    sort: Option<VoteColumn>,
    /// The page number, from 1.
    page: usize,
}

impl<'a> StationQuery<'a> {
    /// Reads the query parameters. Returns `None` if one is invalid, so that arbitrary URLs get a 404 and are not
    /// cached.
    pub(super) fn parse(scene: &'a Scene, path: &'a str, table: &VoteTable<'_>) -> Option<Self> {
        let territory = match scene.parameter("territory") {
            Some(number) => Some(scene.definition.territory(number.parse().ok()?)?),
            None => None,
        };
        let sort = match scene.parameter("sort") {
            Some(key) => Some(*table.columns.iter().find(|column| column.sort_key().as_deref() == Some(key))?),
            None => None,
        };
        let page = scene.parameter("page").map_or(Some(1), |page| page.parse().ok().filter(|page| *page > 0))?;
        Some(Self { path, territory, sort, page })
    }

    /// Returns the URL path and query string for the current station filter, sort order and page.
    pub(super) fn current_path(&self) -> String {
        let parameters = [
            self.territory.map(|territory| format!("territory={}", territory.number)),
            self.sort.and_then(VoteColumn::sort_key).map(|key| format!("sort={key}")),
            (self.page > 1).then(|| format!("page={}", self.page)),
        ];
        let query = parameters.into_iter().flatten().collect::<Vec<_>>().join("&");
        if query.is_empty() { self.path.to_owned() } else { format!("{}?{query}", self.path) }
    }

    /// Returns whether the page shows the constituency's totals. A mirror has thousands of later pages, and with the
    /// totals on them, it would have to write them all again after every protocol.
    pub(super) fn shows_totals(&self, scene: &Scene) -> bool {
        self.page == 1 || !scene.site.is_mirror
    }

    fn link(&self, scene: &Scene) -> String {
        format!("{}#stations", scene.link(&self.current_path()))
    }
}

/// A station's contribution to its constituency's hand count.
#[derive(Debug)]
struct StationCount {
    station: u32,
    label: OnceLock<Html>,
    /// The published vote counts, summed over the station's units that are included in the result. Empty if there are
    /// no such counts.
    counts: Vec<u64>,
    /// Why one of the station's units is not included in `counts`, or `None` if they all are.
    omission: Option<&'static str>,
    /// The effect of an act on the counts that are included.
    notice: Option<String>,
}

/// A constituency's stations in order of number, and the sum of their counts.
#[derive(Debug)]
struct StationRows {
    rows: Vec<StationCount>,
    sum: Vec<u64>,
}

/// A constituency, with the territory and the sort order of a [`StationQuery`].
type Selection = (u32, Option<u32>, Option<VoteColumn>);

/// The rows and sort orders of one published state, each computed when a page first needs it.
#[derive(Debug, Default)]
pub(super) struct StationTables {
    /// The rows by constituency and language code.
    rows: Mutex<BTreeMap<(u32, &'static str), Arc<StationRows>>>,
    orders: Mutex<BTreeMap<Selection, Arc<[usize]>>>,
}

impl StationTables {
    /// Returns the constituency's rows, and the indexes of the selected ones in the requested order.
    fn select(
        &self,
        scene: &Scene,
        table: &VoteTable<'_>,
        query: &StationQuery<'_>,
    ) -> (Arc<StationRows>, Arc<[usize]>) {
        let constituency = table.race.constituency.number;
        let read_rows = || {
            let rows: Vec<_> = station_counts(scene, constituency).collect();
            let mut sum = Vec::new();
            rows.iter().for_each(|row| add(&mut sum, &row.counts));
            Arc::new(StationRows { rows, sum })
        };
        let all = Arc::clone(self.rows.lock().entry((constituency, scene.lang.code())).or_insert_with(read_rows));
        let territory = query.territory.map(|only| only.number);
        let is_selected = |station| territory.is_none_or(|only| scene.definition.territory_contains(only, station));
        let sort_rows = || {
            let mut rows: Vec<_> = all.rows.iter().enumerate().filter(|(_, row)| is_selected(row.station)).collect();
            if let Some(column) = query.sort {
                rows.sort_by_cached_key(|(_, row)| Reverse(table.value(column, &row.counts)));
            }
            rows.into_iter().map(|(index, _)| index).collect()
        };
        let order =
            Arc::clone(self.orders.lock().entry((constituency, territory, query.sort)).or_insert_with(sort_rows));
        (all, order)
    }
}

/// Returns a unit's published counts if they are included in the result. Otherwise, returns the reason for excluding
/// them.
pub(super) fn select_counts<'a>(scene: &Scene, unit: &'a UnitView) -> Result<&'a [u64], &'static str> {
    let results = &scene.view().results;
    let is_unused = || scene.supplement.unit(unit.unit).is_some_and(|details| details.unused);
    match &unit.hand {
        _ if results.annulled.binary_search(&unit.unit).is_ok() => Err(scene.say("the vote is annulled")),
        None if is_unused() => Ok(&[]),
        None => Err(scene.say("not counted yet")),
        Some(hand) if hand.blocked => Err(scene.say("the hand count is not included in the totals")),
        Some(_) if scene.excludes_recounts() && results.awaiting_recount.binary_search(&unit.unit).is_ok() => {
            Err(scene.say("being recounted"))
        }
        Some(hand) if hand.counts.is_empty() => Err(super::unit_notes::needlessly_hidden(scene, unit.unit)
            .unwrap_or_else(|| scene.say("too few ballots to show"))),
        Some(hand) => Ok(&hand.counts),
    }
}

/// Returns the counts of every station that publishes this constituency's counts, ordered by station number.
fn station_counts(scene: &Scene, constituency: u32) -> impl Iterator<Item = StationCount> {
    let stations = scene.view().units.chunk_by(|one, next| one.unit.station == next.unit.station);
    stations.filter_map(move |units: &[Arc<UnitView>]| {
        let number = units.first()?.unit.station;
        let is_shown = scene.definition.shown_constituency(number) == constituency && scene.is_listed(number);
        let station = is_shown.then_some(number)?;
        let mut row =
            StationCount { station, label: OnceLock::new(), counts: Vec::new(), omission: None, notice: None };
        for unit in units {
            match select_counts(scene, unit) {
                Ok(counts) => {
                    add(&mut row.counts, counts);
                    row.notice = row.notice.or_else(|| Place::Unit(unit.unit).label(scene));
                }
                Err(reason) => row.omission = row.omission.or(Some(reason)),
            }
        }
        Some(row)
    })
}

/// Returns whether there are any hand counts to list. This includes counts of remote votes, which may exist even if
/// every station's own count has been excluded from the result.
const fn has_hand_count(hand: &BasisResult) -> bool {
    hand.coverage.n > 0 || !hand.remote_counts.is_empty()
}

/// Renders a link to the results by station, for a whole constituency or for its stations in one territory. Renders
/// nothing until a hand protocol has been counted.
pub(super) fn link(scene: &Scene, constituency: u32, territory: Option<u32>) -> Html {
    let query = territory.map(|number| format!("?territory={number}")).unwrap_or_default();
    let mut rows = scene.view().results.constituencies.iter();
    html! {
        @if rows.any(|row| row.constituency == constituency && has_hand_count(&row.hand)) {
            a.button href=(scene.link(&format!("votes/{constituency}{query}"))) { (scene.say("Results by station")) }
        }
    }
}

/// Serves `GET /{lang}/votes/{number}?territory=&sort=&page=`, a constituency's results by polling station.
pub(super) fn page(scene: Scene) -> Response {
    let Some(race) = race::from_path(&scene) else { return not_found(&scene) };
    let sorted_place = scene.parameter("sort").and_then(|position| position.parse::<usize>().ok()?.checked_sub(1));
    let table = VoteTable::with_leaders(&race, sorted_place);
    let path = format!("votes/{}", race.constituency.number);
    let Some(query) = StationQuery::parse(&scene, &path, &table) else { return not_found(&scene) };
    let Some(stations) = section(&scene, &table, &query) else { return not_found(&scene) };
    let main = html! {
        p.crumbs {
            (race::link(&scene, &race))
            @if let Some(territory) = query.territory { " › " (territories::link(&scene, territory)) }
        }
        (notices::render_contest(&scene, race.constituency.number))
        (stations)
        p.aside {
            @if scene.has_roll() {
                (scene.say(
                    "“All other ballots” covers the remaining candidates, votes against all and invalid ballots. Each \
                     candidate's page lists their votes at every station."
                ))
            } @else {
                (scene.say("“All other ballots” covers invalid ballots and the choices without a column."))
            }
        }
        (tables::links(&scene, "stations"))
    };
    PageContent::new(&query.current_path(), scene.say("Results by station"), main).answer(&scene)
}

/// Renders one page of the table of votes per station. Returns `None` if there is no such page.
pub(super) fn section(scene: &Scene, table: &VoteTable<'_>, query: &StationQuery<'_>) -> Option<Html> {
    let (all, order) = scene.station_tables.clone().unwrap_or_default().select(scene, table, query);
    let pages = order.len().div_ceil(PAGE_ROWS).max(1);
    let start = (query.page <= pages).then(|| (query.page - 1) * PAGE_ROWS)?;
    let listed = || order.iter().skip(start).take(PAGE_ROWS).filter_map(|index| all.rows.get(*index));
    let sum_unlisted = || {
        let mut sum = all.sum.clone();
        for row in listed() {
            sum.iter_mut().zip(&row.counts).for_each(|(sum, count)| *sum = sum.saturating_sub(*count));
        }
        sum
    };
    Some(html! {
        section aria-labelledby="stations" {
            h2 #stations { (scene.say("Polling stations")) }
            @if !has_hand_count(&table.race.row.hand) { p { (scene.say("No hand count has been published yet.")) } }
            @else {
                div.wide tabindex="0" role="region" aria-label=(scene.say("Results by station")) {
                    table.sums data-whose=(Whose::Contest(table.race.constituency.number)) {
                        (table.caption(scene))
                        (sortable_head(scene, table, query))
                        tbody {
                            @for row in listed() {
                                @let label = row.label.get_or_init(|| station_label(scene, row));
                                (table.row(scene, label, Some(Whose::Station(row.station)), &row.counts))
                            }
                        }
                        @if query.shows_totals(scene) { (table.footer(scene, &sum_unlisted())) }
                    }
                }
                (page_links(scene, query.page, pages, |page| StationQuery { page, ..*query }.link(scene)))
                @if query.shows_totals(scene) { (remote_note(scene, table.race)) }
            }
        }
    })
}

fn sortable_head(scene: &Scene, table: &VoteTable<'_>, query: &StationQuery<'_>) -> Html {
    let link = |sort| StationQuery { sort, page: 1, ..*query }.link(scene);
    html! {
        thead {
            tr {
                th scope="col" aria-sort=[query.sort.is_none().then_some("ascending")] {
                    a href=(link(None)) { (scene.say("Polling station")) }
                }
                @for column in table.columns.iter().copied() {
                    th.n scope="col" aria-sort=[(query.sort == Some(column)).then_some("descending")]
                        data-figure=(column.figure()) data-whose=[column.whose()] {
                        @if column.sort_key().is_some() {
                            a href=(link(Some(column))) { (table.heading(scene, column)) }
                        }
                        @else { (table.heading(scene, column)) }
                    }
                }
            }
        }
    }
}

fn station_label(scene: &Scene, row: &StationCount) -> Html {
    let Some(station) = scene.definition.station(row.station) else { return html! {} };
    html! {
        a href=(scene.link(&format!("stations/{}", row.station))) { (scene.station_name(station)) }
        @if let Some(reason) = row.omission {
            " " small { @if !row.counts.is_empty() { (scene.say("In part")) ": " } (reason) }
        }
        @if let Some(notice) = &row.notice { br; small.flag { (notice) } }
        (super::evidence::render_flag(scene, scene.supplement.assessed_station(row.station)))
    }
}

/// Renders the links between the pages of a long table. `address` returns the address of a page, numbered from 1.
pub(super) fn page_links(scene: &Scene, page: usize, pages: usize, address: impl Fn(usize) -> String) -> Html {
    let link = |page: usize, text: &str| html! { a href=(address(page)) { (text) } };
    html! {
        @if pages > 1 {
            nav.pages aria-label=(scene.say("Pages of the table")) {
                @if page > 1 { (link(1, scene.say("First page"))) " " (link(page - 1, scene.say("Previous page"))) }
                " " span { (say!(scene, "Page {page} of {pages}", page, pages)) } " "
                @if page < pages { (link(page + 1, scene.say("Next page"))) " " (link(pages, scene.say("Last page"))) }
            }
        }
    }
}

fn remote_note(scene: &Scene, race: &Race<'_>) -> Html {
    html! { @if !race.row.hand.remote_counts.is_empty() { p.aside { (vote_table::explain_remote(scene)) } } }
}

/// Renders a table of votes by region. It is empty unless the constituency has counted votes in several regions.
pub(super) fn regions_section(scene: &Scene, table: &VoteTable<'_>) -> Html {
    let hand = &table.race.row.hand;
    let counts_in = |region: &Territory| {
        let shown = &scene.supplement.territory(region.number)?.constituencies;
        shown.iter().find(|shown| shown.constituency == table.race.constituency.number).map(|shown| &shown.counts[..])
    };
    let rows: Vec<_> = territories::regions(scene).filter_map(|region| Some((region, counts_in(region)?))).collect();
    let mut listed = hand.remote_counts.clone();
    rows.iter().for_each(|(_, counts)| add(&mut listed, counts));
    let unlisted: Vec<u64> = hand.counts.iter().zip(&listed).map(|(all, listed)| all.saturating_sub(*listed)).collect();
    html! {
        @if rows.len() > 1 && hand.coverage.n > 0 {
            section aria-labelledby="region-votes" {
                h2 #region-votes { (scene.say("By region")) }
                div.wide tabindex="0" role="region" aria-label=(scene.say("Votes by territory")) {
                    table.sums data-whose=(Whose::Contest(table.race.constituency.number)) {
                        (table.caption(scene))
                        thead {
                            tr {
                                th scope="col" { (scene.say("Region")) }
                                @for column in &table.columns {
                                    th.n scope="col" data-figure=(column.figure()) data-whose=[column.whose()] {
                                        (table.heading(scene, *column))
                                    }
                                }
                            }
                        }
                        tbody {
                            @for (region, counts) in rows {
                                @let counts = if vote_table::total(counts) > 0 { counts } else { &[] };
                                @let label = Place::Territory(region.number).render_label(scene);
                                @let label = html! { (territories::link(scene, region)) (label) };
                                (table.row(scene, &label, Some(Whose::Territory(region.number)), counts))
                            }
                        }
                        (table.footer(scene, &unlisted))
                    }
                }
            }
        }
    }
}
