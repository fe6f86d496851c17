//! Renders a certain result: the outcome, the ballots that cannot be counted, and what would resolve them.
//!
//! The sentences are shared with the command line (`tamga_labels::outcome` and `causes`).

use crate::lang::SiteFormat as _;
use maud::{Html, html};
use tamga_labels::causes as sentences;
use tamga_labels::outcome::{self, only_needs_confirmation};
use tamga_ledger::record::UnitId;
use tamga_ledger::tally::{Cause, CertainResult, Effect, Obstacle, Outcome, Reason, Remedy};
use tamga_words::say;

use super::quantities::Ballots;
use super::race::Race;
use super::{Scene, spares};

/// The maximum number of units that a constituency's summary card lists for one cause of uncertainty. The
/// constituency's own page lists all that are available.
const CARD_UNITS_MAX: usize = 5;

/// Returns whether nothing but unused spares keeps an outcome undecided.
fn awaits_spares(scene: &Scene, race: &Race<'_>) -> bool {
    race.result.outcome == Outcome::Undecided && spares::are_only_cause(scene, &race.result)
}

/// Returns a sentence that states a constituency's outcome.
pub(super) fn describe_outcome(scene: &Scene, race: &Race<'_>) -> String {
    match awaits_spares(scene, race) {
        true => spares::explain_open_result(scene).to_owned(),
        false => race.winners.state(&scene.definition, scene.lang),
    }
}

/// Returns a label with the maximum number of uncounted ballots, unless the figures only need a confirmation.
pub(super) fn describe_bound(scene: &Scene, result: &CertainResult) -> String {
    if only_needs_confirmation(result) {
        return scene.say("Unconfirmed figures").to_owned();
    }
    // One station's ballots can be both missing and wrongly counted, so the two figures are never added.
    let parts = [
        Ballots(result.bound.missing).caption_uncounted(scene),
        Ballots(result.bound.excess).caption_miscounted(scene),
    ];
    let text = parts.into_iter().flatten().reduce(|first, second| format!("{first}. {second}"));
    text.unwrap_or_else(|| scene.say("Unconfirmed figures").to_owned())
}

/// Explains why a constituency's result is still undecided, as a list of lines. The list is empty if the result is
/// decided.
pub(super) fn explain_open_outcome(scene: &Scene, race: &Race<'_>) -> Vec<String> {
    // The number of counted protocols, or the status of a single office, already says so.
    let is_obvious = race.result.obstacle == Some(Obstacle::MissingCounts)
        || (scene.is_single_office() && awaits_spares(scene, race));
    if race.winners.is_decided() || is_obvious {
        return Vec::new();
    }
    [vec![describe_outcome(scene, race)], race.winners.describe_rest(&scene.definition, race.constituency, scene.lang)]
        .concat()
}

/// Renders a collapsed list of the reasons why a seat is still undecided, for a constituency's summary card.
pub(super) fn folded_causes(scene: &Scene, race: &Race<'_>) -> Html {
    let result = &*race.result;
    html! {
        @if !result.is_decided() && !result.bound.causes.is_empty() && !spares::are_only_cause(scene, result) {
            details {
                summary { (describe_bound(scene, result)) }
                (causes(scene, result, true, CARD_UNITS_MAX))
            }
        }
    }
}

/// Renders the "Uncounted ballots" section of a constituency's result. It is empty if the result has no bound.
pub(super) fn uncounted_section(scene: &Scene, race: &Race<'_>) -> Html {
    let result = &*race.result;
    html! {
        @if !result.bound.causes.is_empty() {
            section aria-labelledby="uncounted" {
                h2 #uncounted {
                    @if only_needs_confirmation(result) { (scene.say("Unconfirmed figures")) }
                    @else { (scene.say("Uncounted ballots")) }
                }
                (bound(scene, result))
            }
        }
    }
}

fn bound(scene: &Scene, result: &CertainResult) -> Html {
    // Hidden ballots are not lost: their number is known, and only their votes are not public.
    let hidden = |reason: Reason| -> u64 {
        let causes =
            result.bound.causes.iter().filter(|cause| cause.effect == Effect::Missing && cause.reason == reason);
        causes.map(|cause| cause.ballots).sum()
    };
    let secret = hidden(Reason::NotReleasable) + hidden(Reason::TooFewBallots);
    let waiting = hidden(Reason::NotReleased);
    let rows = [
        (scene.say("Ballots kept secret"), secret),
        (scene.say("Ballots waiting to be added"), waiting),
        (scene.say("Ballots that may be missing"), result.bound.missing.saturating_sub(secret + waiting)),
        (scene.say("Ballots that may be wrongly counted"), result.bound.excess),
    ];
    html! {
        dl.figures {
            @for (label, ballots) in rows.into_iter().filter(|(_, ballots)| *ballots > 0) {
                div { dt { (label) } dd { strong { (scene.lang.number(ballots)) } } }
            }
        }
        @if let Some(text) = outcome::introduce_harmless_causes(result, scene.lang) { p { (text) } }
        (causes(scene, result, !result.is_decided(), usize::MAX))
        p.aside {
            (scene.say("For a unit without a usable protocol, the figure is the largest number of ballots it could have."))
        }
    }
}

fn causes(scene: &Scene, result: &CertainResult, with_remedies: bool, units_max: usize) -> Html {
    let language = scene.lang;
    html! {
        ul.causes {
            @for cause in &result.bound.causes {
                @let spares = spares::count_in(scene, result.constituency, cause);
                @let has_stations = spares == 0 || spares < cause.unit_count;
                li {
                    p {
                        strong { (sentences::reason(&scene.definition, cause.reason, language)) }
                        " (" (tamga_labels::uncertain_ballots(cause, language))
                        ": " (scene.lang.number(cause.ballots)) ")"
                    }
                    @if has_stations { (units(scene, cause, cause.unit_count - spares, units_max)) }
                    @if spares > 0 {
                        p { (say!(scene, "Stations that the commission can still add: {spares}.", spares)) }
                    }
                    @if with_remedies && has_stations {
                        p { (scene.say("Remedy")) ": " (sentences::remedy(&scene.definition, cause.remedy, language)) }
                        @if cause.remedy == Remedy::Release { p.aside { (super::totals::explain_hidden_ballots(scene)) } }
                    }
                }
            }
        }
    }
}

/// Names the largest of a cause's `count` units.
fn units(scene: &Scene, cause: &Cause, count: u64, units_max: usize) -> Html {
    let named: Vec<_> = cause.units.iter().filter(|one| scene.is_listed(one.unit.station)).take(units_max).collect();
    let unnamed = count.saturating_sub(named.len() as u64);
    html! {
        p.units {
            @if scene.has_roll() {
                (say!(scene, "Stations and mobile boxes ({count}):", count = scene.lang.number(count))) " "
            } @else if count > 0 {
                (scene.say("Stations")) " (" (scene.lang.number(count)) ")" @if !named.is_empty() { ": " }
            }
            @for (index, one) in named.iter().enumerate() {
                @if index > 0 { ", " }
                (unit_number(scene, one.unit)) "\u{a0}(" (scene.lang.number(one.ballots)) ")"
            }
            @if unnamed > 0 && !named.is_empty() {
                " " (say!(scene, "and {count} more", count = scene.lang.number(unnamed)))
            }
        }
    }
}

/// Renders a unit's number as a link to its station.
pub(super) fn unit_number(scene: &Scene, unit: UnitId) -> Html {
    html! {
        a href=(scene.link(&format!("stations/{}", unit.station))) {
            "№\u{a0}" (scene.definition.station_code(unit.station)) @if unit.is_mobile() { "/" (unit.unit) }
        }
    }
}
