//! Renders an analysis as one HTML file with no scripts and no external resources.
//!
//! The file has an article for each language, and the stylesheet shows the one that the URL's fragment points into. The
//! dots of the scatter plots are defined once and shared by the three articles. Every list has a maximum length, so the
//! file stays small for any number of stations.

mod charts;
mod notes;
mod sections;

use crate::analysis::{Analysis, Topic};
use crate::dataset::{Source, Status};
use crate::text::{number, translate};
use maud::{DOCTYPE, Html, html};
use sections::Sections;
use tamga_words::{Language, say};

const STYLE: &str = include_str!("style.css");
/// The maximum number of stations described in the text below a chart.
const NAMED_MAX: usize = 24;
/// The maximum number of station ids that the report lists in one sentence.
const IDS_MAX: usize = 12;

impl Analysis {
    /// Returns the report as an HTML page in all three languages. The page initially shows the `default` language.
    #[must_use]
    pub fn to_html(&self, default: Language) -> String {
        let sections = Sections::new(self);
        let page = html! {
            (DOCTYPE)
            html lang=(code(default)) {
                head {
                    meta charset="utf-8";
                    meta name="viewport" content="width=device-width, initial-scale=1";
                    meta http-equiv="Content-Security-Policy" content="default-src 'none'; style-src 'unsafe-inline'";
                    title { (default.say("Observer's analysis")) ": " (translate(&self.dataset.title, default)) }
                    style { (Html::from_already_escaped_const(STYLE)) }
                }
                body {
                    svg.shared aria-hidden="true" { defs { (sections.shared_dots()) } }
                    main {
                        @for language in Language::ALL {
                            article.default[language == default] id=(code(language)) lang=(code(language)) {
                                (self.render_header(language))
                                @for (topic, named) in self.named_counts() {
                                    (self.render_topic(&sections, topic, named, language))
                                }
                                (self.render_territories(language))
                                (self.render_coverage(language))
                            }
                        }
                    }
                }
            }
        };
        page.into_string()
    }

    fn render_header(&self, language: Language) -> Html {
        html! {
            header {
                div.top {
                    p.kind { (language.say("Observer's analysis")) }
                    p.languages {
                        @for other in Language::ALL {
                            a href={ "#" (code(other)) } lang=(code(other))
                                aria-current=[(other == language).then_some("true")] {
                                (other.say_as("name of this language", "English"))
                            }
                        }
                    }
                }
                h1 { (translate(&self.dataset.title, language)) }
                @if matches!(self.dataset.source, Source::Ledger { rehearsal: true, .. }) {
                    p.warning { (language.say("This is a rehearsal, not a real election.")) }
                }
                p.lead {
                    (language.say(
                        "This report shows where to look. It does not measure fraud: unusual figures often have \
                         ordinary causes, and ordinary figures can be false."
                    ))
                }
                ul.tiles {
                    @for (topic, named) in self.named_counts() {
                        li.some[named > 0] {
                            a href={ "#" (anchor(topic, language)) } { (topic.title(language)) }
                            span { (language.say("Stations worth a visit")) ":\u{a0}" b { (number(named, language)) } }
                        }
                    }
                    @if let Some(part) = &self.territory_tests {
                        li.some[!part.named.is_empty()] {
                            a href={ "#" (code(language)) "-territories" } { (language.say("Whole territories")) }
                            span {
                                (language.say("Territories worth a visit")) ":\u{a0}"
                                b { (number(part.named.len(), language)) }
                            }
                        }
                    }
                }
                @if let Some(part) = self.whole_percentages.filter(|part| part.is_excess) {
                    p.warning { (part.describe(language)) }
                }
                @for gap in &self.not_computed { p.warning { (gap.explain(language)) } }
            }
        }
    }

    fn render_topic(&self, sections: &Sections<'_>, topic: Topic, named: usize, language: Language) -> Html {
        let notes = notes::for_topic(self, topic, language);
        html! {
            section id=(anchor(topic, language)) {
                h2 { (topic.title(language)) }
                @if topic == Topic::Swaps { (render_notes(&notes, language)) } @else {
                    div.split {
                        div { (sections.render_chart(topic, language)) }
                        (render_notes(&notes, language))
                    }
                }
                (sections.render_small_charts(topic, language))
                h3 { (language.say("Stations worth a visit")) ":\u{a0}" (number(named, language)) }
                p.quiet { (notes.rule) }
                @if named > 0 {
                    ul.cards {
                        @for one in self.named_stations(topic, NAMED_MAX, language) {
                            li {
                                b { (station_label(one.station.number(), language)) }
                                span.quiet { (self.dataset.place_label(one.station, language)) }
                                span { (one.reason) }
                            }
                        }
                    }
                }
                (render_omitted(named, NAMED_MAX, language))
            }
        }
    }

    /// Renders the tests of whole territories and of whole percentages.
    fn render_territories(&self, language: Language) -> Html {
        let notes = notes::territories(language);
        let whole_notes = notes::whole_percentages(language);
        html! {
            @if let Some(part) = &self.territory_tests {
                section id={ (code(language)) "-territories" } {
                    h2 { (language.say("Whole territories")) }
                    (render_notes(&notes, language))
                    h3 { (language.say("Territories worth a visit")) ":\u{a0}" (number(part.named.len(), language)) }
                    p.quiet { (notes.rule) }
                    @if !part.named.is_empty() {
                        ul.cards {
                            @for one in part.named.iter().take(NAMED_MAX) {
                                li {
                                    b { (self.dataset.named_territory_label(one, language)) }
                                    span.quiet { (language.say("Stations")) ":\u{a0}" (number(one.stations, language)) }
                                    span { (one.explain(language)) }
                                }
                            }
                        }
                    }
                    (render_omitted(part.named.len(), NAMED_MAX, language))
                }
            }
            @if let Some(part) = &self.whole_percentages {
                section {
                    h2 { (language.say("Whole percentages")) }
                    p.lead { (part.describe(language)) }
                    p.quiet { (whole_notes.rule) }
                    (render_notes(&whole_notes, language))
                }
            }
        }
    }

    /// Renders the report's section on where the figures came from and which stations have no figures.
    fn render_coverage(&self, language: Language) -> Html {
        html! {
            section {
                h2 { (language.say("What was analysed")) }
                dl.facts {
                    dt { (language.say("All stations")) }
                    dd { (number(self.dataset.stations.len(), language)) }
                    @for (status, ids) in self.stations_by_status() {
                        dt { (status.label(language)) }
                        dd {
                            @if status == Status::Counted { (number(ids.len(), language)) }
                            @else { (list(&ids, language)) }
                        }
                    }
                    @if let Source::Ledger { election, entries, .. } = &self.dataset.source {
                        dt { (language.say("Audited entries")) }
                        dd { (number(entries, language)) }
                        dt { (language.say("Genesis digest")) }
                        dd { code { (election.to_string()) } }
                    }
                }
                @for text in notes::for_source(&self.dataset.source, language) { p.quiet { (text) } }
            }
        }
    }
}

fn render_notes(notes: &notes::Notes, language: Language) -> Html {
    html! {
        div.notes {
            h3 { (language.say("What this can show")) }
            p { (notes.can_show) }
            h3 { (language.say("What this cannot show")) }
            @for text in &notes.cannot_show { p { (text) } }
        }
    }
}

const fn code(language: Language) -> &'static str {
    language.code()
}

fn anchor(topic: Topic, language: Language) -> String {
    let name = match topic {
        Topic::QuickCount => "quick-count",
        Topic::Turnout => "turnout",
        Topic::Swaps => "swaps",
        Topic::Machine => "machine",
        Topic::Desks => "desks",
        Topic::Offline => "offline",
    };
    format!("{}-{name}", code(language))
}

/// Prefixes `name` with the word "Station" if it starts with a digit. Any other name is returned unchanged.
fn station_label(name: &str, language: Language) -> String {
    if name.starts_with(char::is_numeric) { say!(language, "Station {name}", name) } else { name.to_owned() }
}

/// Renders how many stations `ids` lists, followed by the first few station ids.
fn list(ids: &[impl AsRef<str>], language: Language) -> Html {
    let shown = ids.iter().take(IDS_MAX).map(AsRef::as_ref).chain((ids.len() > IDS_MAX).then_some("…"));
    html! { (number(ids.len(), language)) " " span.quiet { "(" (shown.collect::<Vec<_>>().join("; ")) ")" } }
}

/// Renders a note that only `max` of `all` items are shown. Renders nothing if the list is complete.
fn render_omitted(all: usize, max: usize, language: Language) -> Html {
    let is_cut = all > max;
    let all = number(all, language);
    html! {
        @if is_cut { p.quiet { (say!(language, "Showing {max} of {all}. The spreadsheet has them all.", max, all)) } }
    }
}
