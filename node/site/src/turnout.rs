//! Turnout, nationwide and by constituency.
//!
//! While polls are open, voters are counted where they vote. After the Voting seal, constituencies count them where
//! they are on the roll, so that a constituency's voters can be compared with its ballots.

use crate::lang::SiteFormat as _;
use maud::{Html, html};
use tamga_ledger::definition::Base;
use tamga_ledger::record::UnitId;
use tamga_ledger::state::UnitStatus;
use tamga_ledger::tally::{CertainResult, Coverage};
use tamga_words::say;

use super::marks::Whose;
use super::{Scene, chart, lists, publication, tables};
use crate::view::TurnoutFigure;

/// Returns a note that explains which constituency's turnout includes remote voters.
pub(super) fn explain_by_constituency(scene: &Scene) -> &'static str {
    if !scene.has_roll() {
        describe_base(scene)
    } else if scene.supplement.home_turnout.is_empty() {
        scene.say(
            "Turnout counts identified voters. Remote voters count towards the constituency of the station where they \
         voted.",
        )
    } else {
        scene.say("Turnout counts identified voters in their home constituency, wherever they voted.")
    }
}

fn headline(scene: &Scene, turnout: TurnoutFigure) -> Html {
    let identified = scene.lang.number(turnout.voters());
    let roll = scene.lang.number(turnout.roll());
    html! {
        h2 #turnout { (scene.say("Turnout")) }
        p.big data-figure="turnout voters roll" {
            strong { (scene.lang.share_or_dash(turnout.hundredths())) } " "
            span { (say!(scene, "{identified} of {roll} voters on the roll", identified, roll)) }
        }
    }
}

/// Says why a turnout of identified voters exceeds the ballots, if an annulled unit for which `is_here` holds had
/// voters.
pub(super) fn explain_annulled(scene: &Scene, is_here: impl Fn(UnitId) -> bool) -> Option<&'static str> {
    let view = scene.view();
    let mut units = view.results.annulled.iter().filter(|id| is_here(**id)).filter_map(|id| view.unit(*id));
    let has_voters = scene.has_roll() && units.any(|unit| unit.identified_local > 0 || unit.identified_remote > 0);
    has_voters.then(|| scene.say("Voters who were identified at annulled stations stay in the turnout."))
}

/// Renders the nationwide turnout, with its chart.
pub(super) fn national_section(scene: &Scene) -> Html {
    let lang = scene.lang;
    let turnout = scene.view().national_turnout();
    if !scene.has_roll() {
        return publication::turnout_section(scene, turnout);
    }
    let points = scene.view().national_hours(scene.published.sequenced_ms);
    let remote = points.last().map_or(0, |now| now.remote);
    let late = lists::count_after_hours(scene);
    html! {
        section.panel aria-labelledby="turnout" {
            (headline(scene, turnout))
            p {
                @if scene.is_single_office() { (scene.say("Voted away from their own polling station:")) }
                @else { (scene.say("Of these, outside their own constituency:")) }
                " " (lang.number(remote)) ". "
                (scene.say("Polling stations opened:")) " " (lang.coverage(opened_stations(scene))) "."
            }
            (from_protocols(scene, &scene.supplement.certain))
            @if late > 0 {
                @let many = lang.number(late);
                p.flag {
                    a href=(scene.link("irregularities")) {
                        (say!(scene, "Voters recorded outside their station's opening hours: {many}", many))
                    }
                }
            }
            (chart::turnout(scene, &points, "chart"))
            (tables::links(scene, "turnout"))
            p.aside {
                (scene.say("Turnout counts identified voters.")) " "
                (scene.say("It can rise after closing, when stations that worked offline send their records."))
                @if let Some(note) = explain_annulled(scene, |_| true) { " " (note) }
            }
        }
    }
}

/// Renders a constituency's turnout, split into local and remote voters.
pub(super) fn constituency_section(scene: &Scene, constituency: u32) -> Html {
    let points = scene.view().constituency_hours(constituency, scene.published.sequenced_ms);
    let Some(now) = points.last() else { return html! {} };
    let turnout = scene.view().constituency_turnout(constituency);
    if !scene.has_roll() {
        return html! { div data-whose=(Whose::Contest(constituency)) { (publication::turnout_section(scene, turnout)) } };
    }
    let home = scene.view().home_turnout(constituency);
    let rows = [
        ("local-voters", scene.say("Voted at their own polling station"), home.map_or(now.local, |home| home.local)),
        home.map_or_else(
            || ("remote-voters", scene.say("Visitors from other stations' rolls"), now.remote),
            |home| ("remote-voters", scene.say("Voted at another polling station"), home.remote),
        ),
    ];
    // By home, the voters of any annulled station may belong here.
    let is_here = |id: UnitId| home.is_some() || scene.definition.shown_constituency(id.station) == constituency;
    html! {
        section.panel aria-labelledby="turnout" data-whose=(Whose::Contest(constituency)) {
            (headline(scene, turnout))
            table.sums {
                caption.unseen { (scene.say("Turnout")) }
                tbody {
                    @for (figure, label, voters) in rows {
                        tr data-figure=(figure) { th scope="row" { (label) } td.n { (scene.lang.number(voters)) } }
                    }
                }
                tfoot {
                    tr data-figure="voters" {
                        th scope="row" { (scene.say("Total")) } td.n { (scene.lang.number(turnout.voters())) }
                    }
                }
            }
            p.aside {
                (explain_by_constituency(scene))
                @if home.is_none() {
                    " " (scene.say(
                        "Their ballots count towards their home constituency, so the numbers of voters and ballots \
                         here can differ."
                    ))
                }
                @if let Some(note) = explain_annulled(scene, is_here) { " " (note) }
            }
            @if let Some(result) = scene.supplement.certain_result(constituency) {
                (from_protocols(scene, std::slice::from_ref(result)))
            }
            // The hourly figures count voters where they voted, so they would contradict the turnout by home.
            @if home.is_none() { (chart::turnout(scene, &points, "chart")) }
        }
    }
}

/// Returns a sentence that explains which voters the election's definition includes in turnout.
pub(super) fn describe_base(scene: &Scene) -> &'static str {
    match scene.definition.choices().turnout_base {
        Base::ValidBallots => scene.say("Turnout counts the valid ballots in the protocols so far."),
        Base::AllBallots => scene.say("Turnout counts the ballots in the protocols so far."),
        Base::Line(_) => scene.say("Turnout counts the voters who took part, according to the protocols so far."),
        _ if !scene.has_roll() => scene.say("Turnout comes from the hand count protocols published so far."),
        _ => scene.say("Turnout counts identified voters."),
    }
}

/// Renders the combined turnout of the constituencies in `results`, according to their protocols. Renders nothing if
/// the election defines turnout as the number of identified voters.
fn from_protocols(scene: &Scene, results: &[CertainResult]) -> Html {
    let is_from_protocols = scene.definition.choices().turnout_base != Base::IdentifiedVoters;
    let turnout = TurnoutFigure::from_results(results);
    html! {
        @if is_from_protocols && turnout.voters() > 0 {
            p.note data-figure="legal-turnout legal-voters roll" {
                (say!(
                    scene,
                    "Turnout according to the protocols: {share} ({voters} of {roll}).",
                    share = scene.lang.share_or_dash(turnout.hundredths()),
                    voters = scene.lang.number(turnout.voters()),
                    roll = scene.lang.number(turnout.roll())
                ))
                " " (describe_base(scene))
            }
        }
    }
}

/// Counts the stations whose polling room has opened. Mobile boxes are ignored, because they go out on the day before
/// the election.
pub(super) fn opened_stations(scene: &Scene) -> Coverage {
    let mut opened = Coverage::default();
    for hall in scene.view().units.iter().filter(|unit| !unit.unit.is_mobile()) {
        opened.of += 1;
        opened.n += u32::from(hall.status != UnitStatus::NotOpened);
    }
    opened
}
