//! Renders the status of a contest or of the whole election: how sure its result is, and how far it has come.
//!
//! The words come from [`tamga_labels::status`]. The attribute `data-stage` gives programs the stage.

use maud::{Markup, html};
use tamga_labels::assessment::terms;
use tamga_labels::ballot::BallotKind;
use tamga_labels::names::capitalise;
use tamga_labels::status::{ContestStage, ContestStatus, describe_election_stage, earliest_stage};
use tamga_ledger::assessment::Standing;
use tamga_ledger::tally::Outcome;
use tamga_words::say;

use super::{Scene, evidence, overview, spares};

/// The most disputed constituencies that the election's status names.
const DISPUTED_MAX: usize = 3;

/// Renders the whole election's status, or says why there are no results yet.
pub(super) fn render_election(scene: &Scene) -> Markup {
    let statuses = &scene.supplement.statuses;
    if !overview::is_counting(scene) && earliest_stage(statuses) == ContestStage::Counting {
        return overview::no_results_notice(scene);
    }
    let standing = scene.supplement.worst_standing();
    let results = &scene.supplement.certain;
    let mut inexact = results.iter().filter(|result| !result.bound.causes.is_empty()).peekable();
    let has_only_spares = inexact.peek().is_some() && inexact.all(|result| spares::are_only_cause(scene, result));
    let is_unaffected = standing == Standing::Settled && scene.ballot_kind() != BallotKind::Other;
    let remarks = html! {
        @if !scene.is_single_office() { (render_doubts(scene)) }
        @if has_only_spares {
            @if results.iter().any(|result| result.outcome == Outcome::Undecided) {
                p { (spares::explain_open_result(scene)) "." }
            }
        } @else if is_unaffected && !scene.is_counted() {
            p { (scene.say("Some ballots are uncounted, but they cannot change the outcome.")) }
        }
    };
    render(scene, standing, statuses, &remarks)
}

/// Renders one contest's status, once there is anything to describe.
pub(super) fn render_contest(scene: &Scene, constituency: u32) -> Markup {
    let status = scene.supplement.status(constituency).map(std::slice::from_ref);
    let standing = scene.supplement.standing(constituency);
    html! {
        @if status.is_some() || overview::is_counting(scene) {
            (render(scene, standing, status.unwrap_or_default(), &html! {}))
        }
    }
}

/// Renders a contest's stage beside its name. It is only visible if the election's contests are at different stages.
pub(super) fn render_badge(scene: &Scene, constituency: u32) -> Markup {
    let Some(stage) = scene.supplement.status(constituency).map(|status| status.stage) else { return html! {} };
    let is_shared = scene.supplement.statuses.iter().all(|other| other.stage == stage);
    html! {
        " " small.stage.shared[is_shared] data-stage=(stage.slug()) data-constituency=(constituency) {
            (stage.label(scene.lang.language()))
        }
    }
}

/// Renders a standing, and the stage of `statuses`. A snapshot from an earlier release has none of those.
fn render(scene: &Scene, standing: Standing, statuses: &[ContestStatus], remarks: &Markup) -> Markup {
    let language = scene.lang.language();
    let stage = statuses.first().map(|_| earliest_stage(statuses).slug());
    let is_final = !statuses.is_empty() && statuses.iter().all(ContestStatus::is_final);
    let is_outdated = |status: &ContestStatus| status.declaration.or(status.seal).is_some_and(|one| !one.is_current);
    let has_warning = standing >= Standing::Disputed || statuses.iter().any(is_outdated);
    html! {
        div #status .note.good[is_final].preliminary[has_warning] data-stage=[stage] {
            p {
                strong {
                    @if let Some(warning) = terms::warning(standing, language) { (warning) }
                    @else { (capitalise(terms::standing(standing, language))) }
                    "."
                }
            }
            (remarks)
            @if let Some(stage) = describe_election_stage(statuses, language) { p { (stage) } }
        }
    }
}

/// Names the disputed constituencies. If there are none, links to the protocols that need a second look.
fn render_doubts(scene: &Scene) -> Markup {
    let constituencies = scene.definition.constituencies().iter();
    let disputed: Vec<_> =
        constituencies.filter(|one| scene.supplement.standing(one.number) >= Standing::Disputed).collect();
    html! {
        @if !disputed.is_empty() {
            p {
                @for (index, one) in disputed.iter().take(DISPUTED_MAX).enumerate() {
                    @if index > 0 { ", " }
                    a href=(scene.constituency_link(one.number)) { (scene.constituency_name(one)) }
                }
                @if disputed.len() > DISPUTED_MAX {
                    " " (say!(scene, "and {count} more", count = disputed.len() - DISPUTED_MAX))
                }
            }
        } @else { (evidence::render_attention_link(scene)) }
    }
}
