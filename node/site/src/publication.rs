//! The parts of pages that only a ledger of protocols has: its notice, turnout and balances.

use crate::lang::SiteFormat as _;
use maud::{Html, html};
use tamga_labels::publication::{self as labels, BalanceGroup, StationTurnout};
use tamga_words::Language;
use tamga_words::say;

use super::marks::Whose;
use super::{Scene, Site, overview, station, tables};
use crate::view::{TurnoutFigure, UnitView};

/// The maximum number of stations that the Irregularities page lists for one kind of difference. The download has all.
const STATIONS_MAX: usize = 500;

/// Renders the sentence that says what a ledger of protocols proves, or nothing for another ledger.
pub(super) fn banner(site: &Site, lang: Language) -> Html {
    let notice = labels::notice(&site.definition(), lang);
    html! { @if let Some(notice) = notice { section.assurance aria-label=(lang.say("How to check this yourself")) { (notice) } } }
}

/// Renders the turnout of the election or of one constituency.
pub(super) fn turnout_section(scene: &Scene, turnout: TurnoutFigure) -> Html {
    let lang = scene.lang;
    let voters = turnout.voters();
    let electorate = turnout.roll();
    html! {
        @if voters > 0 {
            section.panel aria-labelledby="turnout" {
                h2 #turnout { (scene.say("Turnout")) }
                @if electorate > 0 {
                    p.big data-figure="turnout" { strong { (lang.share_or_dash(turnout.hundredths())) } }
                }
                p data-figure=(if electorate > 0 { "voters roll" } else { "voters" }) {
                    (scene.say("Voters who took part")) ": " (lang.number(voters)) "."
                    @if electorate > 0 { " " (scene.say("Registered voters")) ": " (lang.number(electorate)) "." }
                }
                p.aside { (super::turnout::describe_base(scene)) }
            }
        }
    }
}

/// Returns a station's turnout according to its hand protocol, or else its scanner's.
pub(super) fn station_turnout(scene: &Scene, unit: &UnitView) -> StationTurnout {
    let protocol = unit.hand.as_ref().or(unit.machine.as_ref());
    let lines = protocol.map_or(&[][..], |protocol| &protocol.lines);
    let counts = protocol.map_or(&[][..], |protocol| &protocol.counts);
    StationTurnout::new(&scene.definition, unit.unit.station, lines, counts)
}

/// Renders the key figures of a station's page.
pub(super) fn station_figures(scene: &Scene, unit: &UnitView) -> Html {
    let lang = scene.lang;
    let stated = station_turnout(scene, unit);
    let electorate = stated.electorate;
    html! {
        dl.figures data-whose=(Whose::Unit(unit.unit)) {
            @if let Some(turnout) = TurnoutFigure::from_protocol(stated) {
                @if electorate > 0 {
                    div {
                        dt { (scene.say("Turnout")) }
                        dd data-figure="turnout" { (overview::render_turnout(lang, turnout)) }
                    }
                }
                div {
                    dt { (scene.say("Voters who took part")) }
                    dd data-figure="voters" { strong { (lang.number(turnout.voters())) } }
                }
            }
            @if electorate > 0 {
                div {
                    dt { (scene.say("Registered voters")) }
                    dd data-figure="roll" { strong { (lang.number(electorate)) } }
                }
            }
        }
    }
}

/// Renders the notes on a station's counts: why they were corrected, and how they differ from its voters.
pub(super) fn station_remarks(scene: &Scene, unit: &UnitView, is_included: bool) -> Html {
    let mut own = tamga_ledger::irregularities::BallotBalances::default();
    if let Some(all) = &scene.supplement.balances {
        for (own, all) in [
            (&mut own.surplus, &all.surplus),
            (&mut own.shortfalls, &all.shortfalls),
            (&mut own.above_ceiling, &all.above_ceiling),
        ] {
            own.extend(all.binary_search_by_key(&unit.unit, |one| one.unit).ok().and_then(|at| all.get(at)).copied());
        }
    }
    html! {
        @if let Some(protocol) = unit.hand.as_ref().or(unit.machine.as_ref()).filter(|one| one.explanation > 0) {
            p.note {
                @let reason = station::reason(scene, protocol.explanation);
                (say!(scene, "These figures were corrected. Reason: {reason}.", reason)) " "
                a href=(scene.link(&format!("records/{}", protocol.leaf))) { (scene.say("what has changed")) }
            }
        }
        @for group in labels::balance_groups(&own, scene.lang) {
            @for one in &group.stations {
                p class=(if group.is_irregular { "note preliminary" } else { "aside" }) {
                    (group.title) " (" (labels::format_difference(one)) "). " @if is_included { (group.explanation) }
                }
            }
        }
    }
}

fn balance_groups(scene: &Scene) -> Vec<BalanceGroup<'_>> {
    let balances = scene.supplement.balances.as_ref();
    balances.map(|balances| labels::balance_groups(balances, scene.lang)).unwrap_or_default()
}

fn count_stations(scene: &Scene, group: &BalanceGroup<'_>) -> String {
    format!("{}. {}: {}", group.title, scene.say("Stations"), scene.lang.number(group.stations.len() as u64))
}

/// Renders the home page's links to the stations that have too many ballots.
pub(super) fn surplus_notes(scene: &Scene) -> Html {
    let groups: Vec<_> = balance_groups(scene).into_iter().filter(|group| group.is_irregular).collect();
    html! {
        // These groups share one explanation.
        @if let Some(first) = groups.first() {
            p.why {
                @for group in &groups { a href=(scene.link("irregularities")) { (count_stations(scene, group)) } ". " }
                (first.explanation)
            }
        }
    }
}

/// Renders the stations whose ballots differ from their voters. The shortfalls are folded.
pub(super) fn balances_section(scene: &Scene) -> Html {
    let groups = balance_groups(scene);
    html! {
        @if !groups.is_empty() {
            section aria-labelledby="balances" {
                h2 #balances { (labels::balances_title(scene.lang)) }
                @for group in &groups {
                    details.more id=(group.slug) open[group.is_irregular] {
                        summary { (count_stations(scene, group)) }
                        p { (group.explanation) }
                        p.units {
                            @for one in group.stations.iter().take(STATIONS_MAX) {
                                (scene.unit_link(one.unit)) "\u{a0}(" (labels::format_difference(one)) ") "
                            }
                            @if group.stations.len() > STATIONS_MAX {
                                (say!(scene, "and {count} more", count = group.stations.len() - STATIONS_MAX))
                            }
                        }
                    }
                }
                (tables::links(scene, "balances"))
            }
        }
    }
}
