//! The notice beside a total of remote votes that still includes the ballots of annulled stations.
//!
//! Such ballots cannot be taken out without revealing them, so they stay in the total until a further sum is opened.

use crate::lang::SiteFormat as _;
use maud::{Html, html};
use tamga_ledger::tally::{Reason, UnitBallots};
use tamga_platform::planted;
use tamga_words::say;

use super::quantities::Ballots;
use super::{Scene, decisions};
use crate::view::ActView;

/// Returns the sentence about a constituency's remote total with the acts behind it, if it has annulled ballots.
fn find(scene: &Scene, constituency: u32) -> Option<(String, Vec<&ActView>)> {
    let result = scene.supplement.certain_result(constituency).filter(|_| !planted::is("remote-total-unnoticed"))?;
    let cause = result.bound.causes.iter().find(|cause| cause.reason == Reason::AnnulledInTotal)?;
    let annuls = |act: &&ActView| {
        let names = |UnitBallots { unit, .. }: &UnitBallots| {
            act.about.station == Some(unit.station) && act.about.unit.is_none_or(|number| number == unit.unit)
        };
        act.in_force && act.effect == "annul" && cause.units.iter().any(names)
    };
    let acts = scene.view().decisions.acts.iter().filter(annuls).collect();
    Some((Ballots(cause.ballots).caption_annulled_in_total(scene)?, acts))
}

/// Renders the notice on a line of its own, for the heading of a row.
pub(super) fn render(scene: &Scene, constituency: u32) -> Html {
    html! {
        @if let Some((sentence, acts)) = find(scene, constituency) {
            br;
            small.flag {
                span data-figure="annulled-in-total" { (sentence) }
                @for act in acts { ". " (decisions::citation(scene, act)) }
            }
        }
    }
}

/// Returns the notice as text, for a downloaded table.
pub(super) fn describe(scene: &Scene, constituency: u32) -> Option<String> {
    let (sentence, acts) = find(scene, constituency)?;
    let cite = |text: String, act: &ActView| {
        let date = scene.lang.date(&act.date);
        format!("{text}. {}", say!(scene, "Decision No. {number} of {date}", number = act.number, date))
    };
    Some(acts.into_iter().fold(sentence, cite))
}
