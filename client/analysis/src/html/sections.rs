//! Renders each part's charts, with their captions and legends.

use super::charts::{self, TimeAxes};
use super::{list, render_omitted, station_label};
use crate::analysis::{Analysis, Topic};
use crate::dataset::{Dataset, Station};
use crate::desks::DeskAnalysis;
use crate::machine::MachineAnalysis;
use crate::offline::OfflineAnalysis;
use crate::quick_count::{ConstituencyEstimate, QuickCount, RELIABLE_STATIONS_MIN};
use crate::statistics::ratio;
use crate::text::{estimate, number, offline_share, percent};
use crate::turnout::{Panel, Point};
use maud::{Html, html};
use std::cmp::Reverse;
use std::collections::HashSet;
use tamga_words::{Language, say};

/// The maximum number of territories or constituencies that get a chart of their own.
const PANELS_MAX: usize = 30;
/// The maximum number of candidates shown for one constituency in the quick count.
const SHARES_MAX: usize = 20;
/// The maximum number of individual charts in the section on the fastest identification desks.
const DESKS_MAX: usize = 6;

/// Renders the charts of one analysis.
pub(super) struct Sections<'a> {
    analysis: &'a Analysis,
    dataset: &'a Dataset,
    /// The territories that are plotted in separate charts.
    panels: Vec<&'a Panel>,
    /// One chart point for each station that worked offline. It plots the selected candidate's vote share against the
    /// share of identifications made offline.
    offline_points: Vec<Point>,
}

impl<'a> Sections<'a> {
    pub(super) fn new(analysis: &'a Analysis) -> Self {
        let dataset = &analysis.dataset;
        let mut panels: Vec<&Panel> = analysis.turnout.iter().flat_map(|part| &part.panels).collect();
        if panels.len() > PANELS_MAX {
            let territories = analysis.territory_tests.iter().flat_map(|part| &part.named);
            let places = territories.flat_map(|one| {
                let station = &dataset.stations[one.first_station];
                [None, station.region, station.district].map(|territory| (one.constituency, territory))
            });
            let places: HashSet<_> = places.collect();
            let is_named = |panel: &Panel| places.contains(&(panel.constituency, panel.territory));
            panels.sort_by_key(|panel| Reverse((is_named(panel), panel.named, panel.stations)));
        }
        panels.truncate(if panels.len() == 1 { 0 } else { PANELS_MAX });
        let named = analysis.offline.iter().flat_map(|part| &part.named);
        let named: HashSet<usize> = named.map(|one| one.station.index).collect();
        let point = |(index, station): (usize, &Station)| {
            let counts = station.identifications.filter(|counts| counts.offline > 0)?;
            let (votes, ballots) = dataset.charted_votes(station)?;
            let is_named = named.contains(&index);
            Some(Point { x: ratio(counts.offline, counts.total), y: ratio(votes, ballots), is_named })
        };
        let offline_points = dataset.stations.iter().enumerate().filter_map(point).collect();
        Self { analysis, dataset, panels, offline_points }
    }

    /// Renders the shared SVG definitions from which the scatter plots draw their data points.
    pub(super) fn shared_dots(&self) -> Html {
        let width = |stations: usize| if stations > 1_000 { 1.1 } else { 1.7 };
        html! {
            @if let Some(part) = &self.analysis.turnout {
                (charts::dots("all", part.panels.iter().flat_map(|panel| &panel.points), 1, width(part.plotted)))
            }
            @for (index, panel) in self.panels.iter().enumerate() {
                (charts::dots(&format!("panel{index}"), &panel.points, if panel.stations > 300 { 2 } else { 1 }, 2.6))
            }
            @if !self.offline_points.is_empty() {
                (charts::dots("offline", &self.offline_points, 1, width(self.offline_points.len())))
            }
        }
    }

    /// Renders the main chart for `topic`, which appears beside that section's notes.
    pub(super) fn render_chart(&self, topic: Topic, language: Language) -> Html {
        let analysis = self.analysis;
        let chart = match topic {
            Topic::QuickCount => analysis.quick_count.as_ref().map(|part| self.render_quick_count(part, language)),
            Topic::Turnout => Some(self.render_scatter("all", language.say("Turnout, %"), topic, language)),
            Topic::Swaps => None,
            Topic::Machine => analysis.machine.as_ref().map(|part| self.render_machine(part, language)),
            Topic::Desks => analysis.desks.as_ref().map(|part| render_pace(part, language)),
            Topic::Offline => analysis.offline.as_ref().map(|part| self.render_offline(part, language)),
        };
        chart.unwrap_or_default()
    }

    /// Renders a full-width group of small charts, one for each constituency, territory or desk.
    pub(super) fn render_small_charts(&self, topic: Topic, language: Language) -> Html {
        let analysis = self.analysis;
        let charts = match topic {
            Topic::QuickCount => analysis.quick_count.as_ref().map(|part| self.render_constituencies(part, language)),
            Topic::Turnout => analysis.turnout.as_ref().map(|part| self.render_panels(part.panels.len(), language)),
            Topic::Desks => analysis.desks.as_ref().map(|part| render_fast_desks(part, language)),
            Topic::Swaps | Topic::Machine | Topic::Offline => None,
        };
        charts.unwrap_or_default()
    }

    /// Returns the name of the candidate whose vote share the charts show, or a generic label if there are several
    /// constituencies.
    fn candidate(&self, language: Language) -> String {
        let only = (self.dataset.constituencies.len() == 1).then(|| self.dataset.charted_label(0, language));
        only.flatten().unwrap_or_else(|| language.say("the charted candidate in each constituency").to_owned())
    }

    fn render_quick_count(&self, count: &QuickCount, language: Language) -> Html {
        let sample = count.sample.as_ref();
        html! {
            @if let [only] = count.constituencies.as_slice() { (self.render_estimate(only, language)) }
            p { (count.describe_copies(language)) }
            p.legend {
                span { i.key.pale {} (language.say("Quick count")) }
                span { i.key.margin {} (language.say("Margin of error")) }
                span { i.key.official {} (language.say("Official share")) }
            }
            @if sample.is_none() {
                p.warning {
                    (language.say(
                        "No sample was given. The margins are valid only if these stations were chosen at random."
                    ))
                }
            }
            dl.facts {
                @if let Some(sample) = sample {
                    dt { (language.say("Stations drawn at random")) }
                    dd { (number(sample.drawn, language)) " / " (number(sample.population, language)) }
                    dt { (language.say("Commitment to the sample. Compare it with the one published before the day")) }
                    dd { code { (sample.commitment.to_string()) } }
                }
                @for (label, ids) in count.list_omissions(language) {
                    dt { (label) }
                    dd { (list(ids, language)) }
                }
            }
        }
    }

    fn render_constituencies(&self, count: &QuickCount, language: Language) -> Html {
        html! {
            @if count.constituencies.len() > 1 {
                div.estimates {
                    @for one in count.constituencies.iter().take(PANELS_MAX) { (self.render_estimate(one, language)) }
                }
                (render_omitted(count.constituencies.len(), PANELS_MAX, language))
            }
        }
    }

    fn render_estimate(&self, result: &ConstituencyEstimate, language: Language) -> Html {
        let mut shares: Vec<_> = result.shares.iter().collect();
        shares.sort_by_key(|one| Reverse(one.votes));
        let ends = shares.iter().map(|one| (one.share + one.margin.unwrap_or(0.0)).max(one.official.unwrap_or(0.0)));
        let scale = (ends.fold(0.01, f64::max) * 1.04).min(1.0);
        html! {
            figure {
                figcaption {
                    @if let Some(label) = self.dataset.constituency_label(result.constituency, language) {
                        b { (label) }
                    }
                    span.quiet {
                        (say!(
                            language,
                            "Stations with copies: {stations}. Ballots: {ballots}. Stations in the official share: \
                             {official}.",
                            stations = number(result.stations, language),
                            ballots = number(result.ballots, language),
                            official = number(result.official_stations, language),
                        ))
                    }
                }
                @if result.stations < RELIABLE_STATIONS_MIN {
                    p.warning { (language.say("With fewer than 30 stations, the true margin is wider than shown.")) }
                }
                ul.shares {
                    @for one in shares.iter().take(SHARES_MAX) {
                        li {
                            span { (self.dataset.position_label(result.constituency, one.position, language)) }
                            b { (estimate(one, language)) }
                            (charts::interval(one, scale))
                            @if let Some(official) = one.official {
                                small { (say!(language, "official {share}", share = percent(official, language))) }
                            }
                        }
                    }
                }
                (render_omitted(shares.len(), SHARES_MAX, language))
            }
        }
    }

    fn render_scatter(&self, id: &str, x_title: &str, topic: Topic, language: Language) -> Html {
        let y_title = say!(language, "Share, %: {candidate}", candidate = self.candidate(language));
        let description = say!(
            language,
            "{chart}: a scatter plot of stations. Those worth a visit are listed below.",
            chart = topic.title(language)
        );
        html! {
            figure.scatter {
                figcaption.axis { (y_title) }
                (charts::scatter(id, &description, 4))
                p.axis.x { (x_title) }
                p.legend {
                    span { i.key.dot {} (language.say("Stations (darker where they overlap)")) }
                    span { i.key.named {} (language.say("Stations worth a visit")) }
                }
            }
        }
    }

    fn render_panels(&self, all: usize, language: Language) -> Html {
        if self.panels.is_empty() {
            return Html::default();
        }
        html! {
            h3 { (language.say("By territory, on the same axes")) }
            div.panels {
                @for (index, panel) in self.panels.iter().enumerate() {
                    figure {
                        figcaption {
                            b { (self.dataset.panel_label(panel, language)) }
                            @if self.dataset.constituencies.len() > 1 {
                                small { (self.dataset.charted_label(panel.constituency, language).unwrap_or_default()) }
                            }
                        }
                        (charts::scatter(&format!("panel{index}"), &describe_panel(panel, language), 2))
                    }
                }
            }
            (render_omitted(all, PANELS_MAX, language))
        }
    }

    fn render_machine(&self, part: &MachineAnalysis, language: Language) -> Html {
        let bins: Vec<_> = part.changes.iter().map(|bin| (bin.label(), bin.stations)).collect();
        html! {
            p {
                (say!(
                    language,
                    "Stations where the two counts are identical: {identical} of {compared}.",
                    identical = number(part.identical, language),
                    compared = number(part.compared, language),
                ))
            }
            figure {
                figcaption.axis {
                    (say!(
                        language,
                        "Stations by the votes gained or lost in the hand count: {candidate}",
                        candidate = self.candidate(language)
                    ))
                }
                (charts::bars(&bins, language))
            }
        }
    }

    fn render_offline(&self, part: &OfflineAnalysis, language: Language) -> Html {
        let bins: Vec<_> = part.shares.iter().map(|bin| (bin.label(), bin.stations)).collect();
        let always_online = number(part.always_online, language);
        html! {
            p {
                (offline_share(part.offline, part.identifications, language)) " "
                (say!(language, "Stations that never worked offline: {always_online}.", always_online))
            }
            @if part.offline > 0 {
                figure {
                    figcaption.axis { (language.say("The other stations, by their share of offline identifications")) }
                    (charts::bars(&bins, language))
                }
            }
            @if !self.offline_points.is_empty() {
                (self.render_scatter("offline", language.say("Offline identifications, %"), Topic::Offline, language))
            }
        }
    }
}

fn describe_panel(panel: &Panel, language: Language) -> String {
    say!(
        language,
        "Stations: {stations}. Median turnout: {turnout}. Median share: {share}. Worth a visit: {named}.",
        stations = panel.stations,
        turnout = percent(panel.median_turnout, language),
        share = percent(panel.median_share, language),
        named = panel.named,
    )
}

fn time_axes(part: &DeskAnalysis) -> TimeAxes {
    let starts_ms: Vec<u64> = part.bins.iter().map(|bin| bin.start_ms).collect();
    TimeAxes::new(&starts_ms, part.bins.iter().map(|bin| bin.busiest).max().unwrap_or(0), part.limit)
}

fn render_pace(part: &DeskAnalysis, language: Language) -> Html {
    let axes = time_axes(part);
    let series = [
        ("pale", part.bins.iter().map(|bin| (bin.start_ms, f64::from(bin.busiest))).collect()),
        ("bar", part.bins.iter().map(|bin| (bin.start_ms, bin.median)).collect()),
    ];
    let description = say!(
        language,
        "A bar chart of the day. The busiest desk reached {peak} in 15 minutes, and the limit is {limit}.",
        peak = part.bins.iter().map(|bin| bin.busiest).max().unwrap_or(0),
        limit = part.limit,
    );
    html! {
        figure {
            figcaption.axis { (language.say("Online identifications at one desk in 15 minutes")) }
            (axes.draw(&series, &description, 5))
            p.legend {
                span { i.key.bar {} (language.say("Median desk")) }
                span { i.key.pale {} (language.say("Busiest desk")) }
                span { i.key.limit {} (language.say("What one desk can do")) }
            }
        }
        (render_omitted(part.bins.len(), part.bins.iter().filter(|bin| axes.shows(bin.start_ms)).count(), language))
    }
}

fn render_fast_desks(part: &DeskAnalysis, language: Language) -> Html {
    let axes = time_axes(part);
    html! {
        @if !part.named.is_empty() {
            h3 { (language.say("The fastest desks, on the same axes")) }
            div.desks {
                @for one in part.named.iter().take(DESKS_MAX) {
                    @let label = station_label(&one.station.id, language);
                    @let values = one.bins.iter().map(|(start_ms, count)| (*start_ms, f64::from(*count))).collect();
                    figure {
                        figcaption { b { (label) } }
                        (axes.draw(&[("bar", values)], &label, 4))
                    }
                }
            }
        }
    }
}
