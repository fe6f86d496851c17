//! Notes on a station's page about a unit's scanner, a blocked protocol and its hidden ballots.

use maud::{Markup, html};
use tamga_ledger::record::UnitId;
use tamga_ledger::state::BlockReason;
use tamga_words::say;

use super::{Scene, words};
use crate::view::Scanner;

/// Renders a note if a unit has no working scanner or is a mobile box that was not used.
pub(super) fn setup(scene: &Scene, unit: UnitId) -> Markup {
    let note = match scene.supplement.unit(unit).map(|details| (details.unused, details.scanner)) {
        Some((true, _)) => scene.say("This mobile box was not used, so it needs no protocol."),
        Some((_, Scanner::Absent)) => scene.say("There is no ballot scanner here. Ballots are counted only by hand."),
        Some((_, Scanner::Failed)) => scene.say("The ballot scanner failed. Ballots are counted only by hand."),
        _ => return html! {},
    };
    html! { p.note { (note) } }
}

/// Explains why a unit's blocked hand protocol is not counted.
pub(super) fn describe_block(scene: &Scene, unit: UnitId) -> String {
    let reason = scene.supplement.unit(unit).and_then(|details| details.blocked);
    let Some(BlockReason::AboveCapacity { constituency, ballots, capacity }) = reason else {
        return scene.t(words::BLOCKED_HERE).to_owned();
    };
    let mut text = say!(
        scene,
        "This protocol is not counted: it has more ballots ({ballots}) than the voters admitted here allow \
         ({capacity}).",
        ballots = scene.lang.number(ballots),
        capacity = scene.lang.number(capacity)
    );
    if let Some(constituency) = scene.definition.constituency(constituency).filter(|_| !scene.is_single_office()) {
        text += &format!(" {}: {}.", scene.t(words::CONSTITUENCY), scene.lang.constituency(constituency));
    }
    text
}

/// Renders how many of a unit's ballots are in hidden cells, and whether those cells have a valid proof.
pub(super) fn hidden_ballots(scene: &Scene, unit: UnitId) -> Markup {
    let cells = scene.supplement.unit(unit).and_then(|details| details.hidden);
    let Some(cells) = cells.filter(|cells| cells.ballots > 0) else { return html! {} };
    let number = |ballots| scene.lang.number(ballots);
    html! {
        h3 { (scene.say("Hidden ballots")) ": " (number(cells.ballots)) }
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
                a href=(scene.link(&format!("records/{leaf}"))) { (scene.t(words::RECORD)) " " (leaf) } " · "
            }
            a href=(scene.link("totals")) { (scene.t(words::TOTALS)) }
        }
    }
}
