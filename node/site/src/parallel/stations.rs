//! A parallel count's stations, and the list of those where the official figures differ.

use crate::lang::SiteFormat as _;
use maud::{Html, html};
use tamga_labels::assessment::table::{AccountTable, FigureColumn};
use tamga_labels::parallel::{OfficialReport, StationReport, words as sentences};
use tamga_ledger::assessment::Agreement;
use tamga_ledger::kinds::Station;
use tamga_ledger::record::UnitId;

use crate::frame::{PageContent, not_found, organisation};
use crate::{Response, Scene, embargo, evidence, find, lists, scans, tables, territories};

/// The number of stations on one page of differences. Each has a photograph, so it is kept small for slow phones.
const PAGE: usize = 10;

/// Renders the table of the list of stations.
pub(crate) fn table(scene: &Scene, stations: &[&Station]) -> Html {
    let language = scene.lang;
    let copy = scene.say("Observers' copy");
    let official = scene.say("Official figures");
    html! {
        table.stack {
            caption.unseen { (scene.say("Polling stations")) }
            thead { tr { @for title in [scene.say("Polling station"), copy, official] { th scope="col" { (title) } } } }
            tbody {
                @for report in stations.iter().filter_map(|station| scene.report().station(station.number)) {
                    tr {
                        th scope="row" { (link(scene, report.station)) }
                        td data-of=(copy) { (sentences::status(report.status, language)) }
                        td.flag[is_flagged(scene, report)] data-of=(official) { (sentences::comparison(report, language)) }
                    }
                }
            }
        }
    }
}

/// Returns whether to highlight a station. A difference that the assessment finds slight is only stated.
fn is_flagged(scene: &Scene, report: &StationReport) -> bool {
    let units = scene.supplement.assessed_station(report.station);
    let is_slight = units.iter().any(|unit| unit.status == Agreement::Differs && !unit.needs_attention);
    report.has_changed || (report.differs_from_copy && !is_slight)
}

fn link(scene: &Scene, station: u32) -> Html {
    html! { a href=(scene.link(&format!("stations/{station}"))) { (find::station(scene, station)) } }
}

/// Serves `GET /{lang}/stations/{number}`.
pub(crate) fn page(scene: Scene) -> Response {
    let Some(report) = scene.segment("number").parse().ok().and_then(|number| scene.report().station(number)) else {
        return not_found(&scene);
    };
    let number = report.station;
    let language = scene.lang;
    let about = format!("{}. {}.", sentences::status(report.status, language), sentences::comparison(report, language));
    let main = html! {
        @if let Some(territory) = scene.definition.territory_of(number) { p.crumbs { (territories::link(&scene, territory)) } }
        p.note #status { (about) }
        @for unit in scene.supplement.assessed_station(number).iter().filter(|unit| unit.status == Agreement::Differs) {
            (evidence::render_status(&scene, unit))
        }
        @if report.has_difference() { p.why { (sentences::caution(language)) } }
        (embargo::for_unit(&scene, UnitId { station: number, unit: 1 }))
        (render_figures(&scene, report, true))
        (lists::for_station(&scene, number))
    };
    let path = format!("stations/{number}");
    let json = format!("/api/v1/stations/{number}");
    PageContent::new(&path, &find::station(&scene, number), main).about(about).json(&json).answer(&scene)
}

/// Renders a station's copies and official figures beside the photographs. Official figures have no lines of the form,
/// so those are only shown if `has_lines` is set.
fn render_figures(scene: &Scene, report: &StationReport, has_lines: bool) -> Html {
    let language = scene.lang;
    let name = |short_name: &str| organisation(&scene.site, scene.lang, short_name);
    let copies = report.copies.iter().map(|copy| FigureColumn {
        details: vec![name(&copy.organisation)],
        leaf: Some(copy.leaf),
        lines: if has_lines { copy.lines.clone() } else { Vec::new() },
        ..FigureColumn::new(scene.say("Observers' copy"), &copy.counts)
    });
    let has_several_importers = report.official.windows(2).any(|pair| pair[0].organisation != pair[1].organisation);
    let describe = |one: &OfficialReport| {
        let until = (one.until_ms != one.as_of_ms)
            .then(|| format!("– {}", sentences::date(scene.zone(), one.until_ms, language)));
        let importer = has_several_importers.then(|| name(&one.organisation));
        [Some(sentences::date(scene.zone(), one.as_of_ms, language)), until, importer].into_iter().flatten().collect()
    };
    let official = report.official.iter().map(|one| FigureColumn {
        details: describe(one),
        leaf: Some(one.leaf),
        ..FigureColumn::new(scene.say("Official figures"), &one.counts)
    });
    let constituency = scene.definition.shown_constituency(report.station);
    let table = AccountTable::new(scene.wording(), constituency, copies.chain(official).collect());
    let photographs = html! {
        @for copy in &report.copies { (scans::render_photograph(scene, copy.leaf, Some(&name(&copy.organisation)))) }
    };
    html! {
        @if !table.columns.is_empty() { (evidence::render_table(scene, table, &photographs)) }
        @if report.official.iter().any(|one| one.counts.is_empty()) { p.aside { (sentences::withheld(language)) } }
    }
}

/// Renders how many stations differ from the official figures and how many match them.
pub(super) fn comparison_figures(scene: &Scene) -> Html {
    let overview = &scene.report().overview;
    let figures = sentences::comparison_counts(overview, scene.lang);
    html! {
        @if overview.versions.is_empty() { p { (scene.say("No official figures have been imported yet.")) } }
        @else {
            dl.figures {
                @for (title, count) in figures { div { dt { (title) } dd { strong { (scene.lang.number(count as u64)) } } } }
            }
        }
    }
}

/// Serves `GET /{lang}/differences?page=`, the stations whose official figures differ from a copy or have changed.
pub(crate) fn differences(scene: Scene) -> Response {
    let overview = &scene.report().overview;
    let language = scene.lang;
    let pages = overview.differing_stations.div_ceil(PAGE).max(1);
    let Some(page) =
        scene.parameter("page").map_or(Some(1), |text| text.parse().ok()).filter(|page| (1..=pages).contains(page))
    else {
        return not_found(&scene);
    };
    let address = |page: usize| if page == 1 { "differences".to_owned() } else { format!("differences?page={page}") };
    let main = html! {
        p { (sentences::caution(language)) }
        @if page == 1 {
            (evidence::render_sums(&scene)) (comparison_figures(&scene)) (render_versions(&scene))
            (evidence::render_attention(&scene))
        }
        @for report in scene.report().differences((page - 1) * PAGE).take(PAGE) {
            section.difference id=(format!("station-{}", report.station)) {
                h2 { (link(&scene, report.station)) }
                p.why { (sentences::comparison(report, language)) "." }
                (render_figures(&scene, report, false))
            }
        }
        @if pages > 1 {
            p.pages {
                @if page > 1 { a rel="prev" href=(scene.link(&address(page - 1))) { "← " (page - 1) } " " }
                span { (page) " / " (pages) } " "
                @if page < pages { a rel="next" href=(scene.link(&address(page + 1))) { (scene.say("Next")) " →" } }
            }
        }
        @if overview.differing_stations > 0 { (tables::links(&scene, "differences")) }
    };
    let counts = sentences::comparison_counts(overview, language);
    let about = counts.map(|(title, count)| format!("{title}: {count}.")).join(" ");
    let title = scene.say("Comparison with the official figures");
    PageContent::new(&address(page), title, main).about(about).json("/api/v1/differences").answer(&scene)
}

fn render_versions(scene: &Scene) -> Html {
    let versions = &scene.report().overview.versions;
    html! {
        @if !versions.is_empty() {
            p.aside { (scene.say("Observers imported these versions of the official figures. The commission has not signed them.")) }
            ul #versions {
                @for version in versions {
                    @let importer = organisation(&scene.site, scene.lang, &version.organisation);
                    li { (sentences::version(scene.zone(), version, &importer, scene.lang)) }
                }
            }
        }
    }
}
