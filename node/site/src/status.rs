//! Renders the status of a contest or of the whole election: how sure its result is, and how far it has come.
//!
//! The words come from [`tamga_labels::status`]. The attribute `data-stage` gives programs the stage.

use maud::{Html, html};
use tamga_labels::assessment::terms;
use tamga_labels::ballot::BallotKind;
use tamga_labels::names::capitalise;
use tamga_labels::outcome::{describe_both_outcomes, other_declaration_headline};
use tamga_labels::status::{StatusFormatter, stage_label};
use tamga_ledger::assessment::Standing;
use tamga_ledger::results::{ContestStage, ContestStatus};
use tamga_ledger::tally::Outcome;
use tamga_words::say;

use super::{Scene, evidence, overview, spares};

/// The most disputed constituencies that the election's status names.
const DISPUTED_MAX: usize = 3;

/// Renders the whole election's status, or says why there are no results yet.
pub(super) fn render_election(scene: &Scene) -> Html {
    let statuses = &scene.supplement.statuses;
    if !overview::is_counting(scene) && ContestStage::earliest(statuses) == ContestStage::Counting {
        return overview::no_results_notice(scene);
    }
    let standing = scene.supplement.worst_standing();
    let results = &scene.supplement.certain;
    let mut inexact = results.iter().filter(|result| !result.bound.causes.is_empty()).peekable();
    let has_only_spares = inexact.peek().is_some() && inexact.all(|result| spares::are_only_cause(scene, result));
    let is_unaffected = standing == Standing::Settled && scene.ballot_kind() != BallotKind::Other;
    let remarks = html! {
        @if !scene.is_single_office() { (render_doubts(scene)) }
        @if results.iter().any(|result| result.is_list_open) {
            p { (scene.say("The list of stations is not recorded as complete, so nobody wins yet.")) }
        } @else if has_only_spares {
            @if results.iter().any(|result| result.outcome == Outcome::Undecided) {
                p { (spares::explain_open_result(scene)) "." }
            }
        } @else if is_unaffected && !scene.is_counted() && statuses.iter().all(|status| status.ceilings.is_none()) {
            p { (scene.say("Some ballots are uncounted, but they cannot change the outcome.")) }
        }
    };
    render(scene, standing, statuses, &remarks)
}

/// Renders one contest's status, once there is anything to describe.
pub(super) fn render_contest(scene: &Scene, constituency: u32) -> Html {
    let status = scene.supplement.status(constituency).map(std::slice::from_ref);
    let standing = scene.supplement.standing(constituency);
    html! {
        @if status.is_some() || overview::is_counting(scene) {
            (render(scene, standing, status.unwrap_or_default(), &html! {}))
        }
    }
}

/// Renders a contest's stage beside its name. It is only visible if the election's contests are at different stages.
pub(super) fn render_badge(scene: &Scene, constituency: u32) -> Html {
    let Some(stage) = scene.supplement.status(constituency).map(|status| status.stage) else { return html! {} };
    let is_shared = scene.supplement.statuses.iter().all(|other| other.stage == stage);
    html! {
        " " small.stage.shared[is_shared] data-stage=(stage.slug()) data-constituency=(constituency) {
            (stage_label(stage, scene.lang))
        }
    }
}

/// Renders a standing, and the stage of `statuses`. A snapshot from an earlier release has none of those.
fn render(scene: &Scene, standing: Standing, statuses: &[ContestStatus], remarks: &Html) -> Html {
    let language = scene.lang;
    let formatter =
        StatusFormatter::new(&scene.definition, language).with_founders(Some(scene.site.core.trust().election()));
    let stage = statuses.first().map(|_| ContestStage::earliest(statuses));
    let mut held = statuses.iter().filter(|status| !status.is_void()).peekable();
    let is_good = held.peek().is_some() && held.all(|status| status.is_confirmed() && status.is_certified());
    let is_outdated = statuses.iter().filter_map(ContestStatus::statement).any(|record| !record.is_current);
    let is_settled = standing == Standing::Settled;
    let has_other_declaration = |status: &ContestStatus| {
        scene.supplement.certain_result(status.constituency).is_some_and(|result| result.other_declaration.is_some())
    };
    let heading = match terms::warning(standing, language) {
        Some(warning) => warning.to_owned(),
        None if is_settled => formatter.name_support(statuses),
        None if statuses.iter().any(has_other_declaration) => other_declaration_headline(language).to_owned(),
        None => capitalise(terms::standing(standing, language)),
    };
    html! {
        div #status .note.good[is_good].preliminary[standing >= Standing::Disputed || is_outdated]
            data-stage=[stage.map(ContestStage::slug)] {
            p {
                strong { (heading) "." }
                @if let Some(share) = formatter.describe_second_count(statuses).filter(|_| is_settled) { " " (share) }
            }
            (remarks)
            @for status in statuses.iter().filter(|status| has_other_declaration(status)) {
                (render_both_outcomes(scene, status.constituency))
            }
            @if let Some(ceilings) = formatter.describe_ceilings(statuses) { p { (ceilings) } }
            @if let Some(open) = formatter.describe_open(statuses) {
                @let has_acts = statuses.iter().any(|status| !status.open.is_empty());
                p { a href=(scene.link(if has_acts { "acts" } else { "paper-audit" })) { (open) } }
            }
            @if let Some((stage, text)) = stage.zip(formatter.describe_election_stage(statuses)) {
                details open[is_outdated] {
                    summary { (capitalise(stage_label(stage, language))) }
                    p { (text) }
                    @if let Some(copies) = formatter.describe_copies(statuses) { p { (copies) } }
                }
            }
        }
    }
}

/// Renders the declared and the calculated outcome of a contest in which they differ.
fn render_both_outcomes(scene: &Scene, constituency: u32) -> Html {
    let contest = scene.definition.constituency(constituency).zip(scene.supplement.certain_result(constituency));
    let Some((known, result)) = contest else { return html! {} };
    html! {
        p {
            @if !scene.is_single_office() {
                a href=(scene.constituency_link(constituency)) { (scene.constituency_name(known)) } ". "
            }
            (describe_both_outcomes(&scene.definition, known, result, scene.lang).join(". ")) "."
        }
    }
}

/// Names the disputed constituencies. If there are none, links to the protocols that need a second look.
fn render_doubts(scene: &Scene) -> Html {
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
