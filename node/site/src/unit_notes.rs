//! Notes on a station's page about a unit's scanner, a blocked protocol and its hidden ballots.

use crate::lang::SiteFormat as _;
use crate::names::SiteNames as _;
use maud::{Html, html};
use tamga_labels::names::capitalise;
use tamga_ledger::record::UnitId;
use tamga_ledger::state::BlockReason;
use tamga_words::say;

use super::{Scene, totals};
use crate::view::{Note, Scanner};

/// Renders the one line about a mobile box that nobody has used.
pub(super) fn idle_box(scene: &Scene, unit: UnitId) -> Html {
    html! {
        p.aside id=(format!("unit-{}", unit.unit)) {
            strong { (capitalise(&scene.lang.unit(unit.unit))) "." } " "
            @if scene.supplement.unit(unit).is_some_and(|details| details.unused) {
                (scene.say("This mobile box was not used, so it needs no protocol."))
            } @else { (scene.say("This mobile box has not been used.")) }
        }
    }
}

/// Renders a note if a unit has no working scanner, or withholds its scanner's counts.
pub(super) fn setup(scene: &Scene, unit: UnitId) -> Html {
    let withheld = scene.supplement.notes.for_unit(unit).find_map(|note| match note {
        Note::ScannerWithheld => Some(scene.say("The scanner's counts are withheld to keep a few ballots secret.")),
        Note::ScannerWaiting => Some(scene.say("The scanner's counts are waiting for the hand protocol.")),
        _ => None,
    });
    let note = match scene.supplement.unit(unit).map(|details| details.scanner) {
        Some(Scanner::Absent) => Some(scene.say("There is no ballot scanner here. Ballots are counted only by hand.")),
        Some(Scanner::Failed) => Some(scene.say("The ballot scanner failed. Ballots are counted only by hand.")),
        _ => withheld,
    };
    html! { @if let Some(note) = note { p.why { (note) } } }
}

/// Returns whether a unit's scanner counts stay hidden until it has a usable hand protocol.
pub(super) fn is_scanner_waiting(scene: &Scene, unit: UnitId) -> bool {
    scene.supplement.notes.for_unit(unit).any(|note| note == Note::ScannerWaiting)
}

/// Returns the reason to show instead of "too few ballots" if a unit hides counts that are large enough to be shown.
pub(super) fn needlessly_hidden(scene: &Scene, unit: UnitId) -> Option<&'static str> {
    let is_hidden = scene.supplement.notes.for_unit(unit).any(|note| matches!(note, Note::CountsHidden { .. }));
    is_hidden.then(|| tamga_words::results::reason("counts-hidden", scene.lang))
}

/// Renders a note if two organisations have confirmed a unit's hand protocol.
pub(super) fn confirmation(scene: &Scene, unit: UnitId) -> Html {
    html! {
        @if scene.supplement.unit(unit).is_some_and(|details| details.confirmed) {
            p.note.good { (scene.say("Two organisations have checked the paper and confirmed this protocol.")) }
        }
    }
}

/// Explains why a unit's blocked hand protocol is not counted.
pub(super) fn describe_block(scene: &Scene, unit: UnitId) -> String {
    let reason = scene.supplement.unit(unit).and_then(|details| details.blocked).unwrap_or(BlockReason::HardRelation);
    let text = tamga_labels::causes::block(&scene.definition, reason, scene.lang);
    if reason == BlockReason::HardRelation || scene.site.core.trust().election().rules_version < 5 {
        return text;
    }
    format!("{text} {}", tamga_words::results::remedy("confirmation", scene.lang))
}

/// Renders how many of a unit's ballots are in hidden cells, and whether those cells have a valid proof.
pub(super) fn hidden_ballots(scene: &Scene, unit: UnitId) -> Html {
    let cells = scene.supplement.unit(unit).and_then(|details| details.hidden);
    let Some(cells) = cells.filter(|cells| cells.ballots > 0) else { return html! {} };
    let number = |ballots| scene.lang.number(ballots);
    html! {
        details.more open[cells.unproven + cells.complained > 0] {
            summary { (scene.say("Hidden ballots")) ": " (number(cells.ballots)) }
            p { (totals::explain_hidden_ballots(scene)) }
            @if cells.unproven > 0 {
                p.flag {
                    (say!(
                        scene,
                        "Hidden ballots without a proof: {ballots}. They cannot be counted until the station files one.",
                        ballots = number(cells.unproven)
                    ))
                }
            }
            @if cells.complained > 0 {
                p.flag {
                    (say!(
                        scene,
                        "Hidden ballots for which a holder received an invalid share: {ballots}. They need a new proof \
                         from the station.",
                        ballots = number(cells.complained)
                    ))
                }
            }
            @if cells.unproven + cells.complained == 0 {
                p.good {
                    "✓ " (scene.say("Proven: no hidden count is negative, and the counts add up to the number of ballots."))
                }
            }
            p.aside {
                @if let Some(leaf) = cells.latest_leaf {
                    a href=(scene.link(&format!("records/{leaf}"))) { (scene.say("Entry")) " " (leaf) } " · "
                }
                a href=(scene.link("totals")) { (scene.say("How hidden ballots are counted")) }
            }
        }
    }
}
