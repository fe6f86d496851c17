//! The certain result, and how a legal act would change it. Both come from public figures only.

use super::super::names;
use super::page::Page;
use super::{accounts, places};
use crate::warnings::restored_protocol_warning;
use maud::{Markup, html};
use std::cmp::Reverse;
use std::collections::BTreeSet;
use tamga_author::author::Draft;
use tamga_labels::assessment::{EvidenceSummary, terms};
use tamga_labels::ballot::{self, BallotKind};
use tamga_ledger::assessment::{Step, assess_under};
use tamga_ledger::kinds::{ActEffect, Basis, Constituency, Kind, LegalAct, Stage};
use tamga_ledger::record::{Scope, UnitId};
use tamga_ledger::state::{Legal, RecordedAct};
use tamga_ledger::tally::{CertainResult, Outcome, Reason, Remedy, Shares};
use tamga_verify::report::describe_outcome;
use tamga_words::say;

/// Renders the current election result. Renders nothing until the Voting seal has been recorded.
pub(super) fn render_current(page: &Page) -> Markup {
    let legal = page.state().legal_at(page.now_ms);
    let (mut results, evidence) = assess_results(page, &legal);
    results.retain(|result| !matches!(result.outcome, Outcome::Voting | Outcome::NoVote));
    html! {
        @if !results.is_empty() {
            section id="result" {
                h2 { (page.language.say("Result")) }
                @for result in &results { (render_result(page, result, &evidence, &legal)) }
                (render_unconfirmed(page, &results, &evidence))
                @let revision = results.first().and_then(|result| ballot::describe_revision(result, page.language));
                @if let Some(revision) = revision { p.hint { (revision) } }
            }
        }
    }
}

/// Lists the units that a confirmation would resolve, each with a link to the form for that act.
fn render_unconfirmed(page: &Page, results: &[CertainResult], evidence: &EvidenceSummary) -> Markup {
    const LISTED_MAX: usize = 100;
    let language = page.language;
    let causes = results.iter().flat_map(|result| &result.bound.causes);
    let causes = causes.filter(|cause| cause.remedy == Remedy::Confirmation);
    let mut units: BTreeSet<UnitId> = causes.flat_map(|cause| &cause.units).map(|one| one.unit).collect();
    let disputed = evidence.contests.iter().filter_map(|contest| contest.dispute.as_ref()).flat_map(|one| &one.units);
    units.extend(disputed.filter(|one| one.step == Step::Confirm).filter_map(|one| one.unit));
    let may_confirm = page.territory().is_none() && page.state().seal(Stage::Archive).is_none();
    html! {
        @if may_confirm && !units.is_empty() {
            ul id="unconfirmed" {
                @for scope in units.iter().take(LISTED_MAX).copied().map(Scope::Unit) {
                    li {
                        (names::place(page.definition(), scope, language)) ": "
                        a href=(page.url(&format!("/acts/new/confirm?place={}", places::to_query(page, scope)))) {
                            (language.say("Confirm a protocol"))
                        }
                    }
                }
                @if units.len() > LISTED_MAX { li { "… (" (units.len()) ")" } }
            }
        }
    }
}

/// Shows how the legal acts in `drafts` would change the result. Only changed counts and outcomes are shown, because
/// one station's remote ballots touch nearly every constituency.
pub(super) fn render_effect(page: &Page, drafts: &[&Draft]) -> Markup {
    let language = page.language;
    let state = page.state();
    let acts = drafts.iter().filter(|draft| draft.record().kind == Kind::LegalAct as u16);
    let proposed: Vec<RecordedAct> = (state.size().get()..)
        .zip(acts)
        .filter_map(|(leaf, draft)| {
            let act = LegalAct::from_record(draft.record()).ok()?;
            Some(RecordedAct { leaf, recorded_ms: page.now_ms, id: draft.id(), scope: draft.record().scope, act })
        })
        .collect();
    if proposed.is_empty() || !state.is_defined() {
        return html! {};
    }
    let recounted: BTreeSet<UnitId> = proposed.iter().flat_map(|one| list_recounted_units(page, one)).collect();
    if !recounted.is_empty() {
        return render_recounted(page, &proposed, &recounted);
    }
    let effective_ms = proposed.iter().map(|one| one.act.effective_ms).fold(page.now_ms, u64::max);
    let (before, evidence_before) = assess_results(page, &state.legal_at(effective_ms));
    let (after, evidence_after) = assess_results(page, &state.legal_with(&proposed, effective_ms));
    let evidence = [&evidence_before, &evidence_after];
    let pairs = before.iter().zip(&after).map(|(now, after)| [now, after]);
    let changed: Vec<_> =
        pairs.filter(|pair| pair[0].counts != pair[1].counts || changes_outcome(*pair, evidence)).collect();
    let note = proposed.iter().find_map(|one| match original_act(page, one).act.effect {
        ActEffect::RaiseCapacity { .. } => Some(
            language
                .say("A change of a unit's limit may unblock or block its protocol. That effect is not shown here."),
        ),
        ActEffect::Confirm { .. } => {
            Some(language.say("A confirmation may decide whether a protocol counts. That effect is not shown here."))
        }
        ActEffect::ConfirmAdmissions { .. } => Some(language.say(
            "Confirmed admissions count in the turnout, and may decide whether a protocol's ballots are certain. That \
             effect is not shown here.",
        )),
        ActEffect::OpenSum => Some(language.say(
            "The result changes when the holders open the sum. They do so only if a seat is undecided, and enough \
             ballots have changed.",
        )),
        _ => None,
    });
    html! {
        section id="effect" {
            h2 { (language.say("Effect on the result")) }
            @if let Some(note) = note {
                p { (note) }
            } @else if changed.is_empty() { p { (language.say("The counts and the outcome stay the same.")) } }
            @if count_annulled_in_totals(&after) > count_annulled_in_totals(&before) {
                (render_annulled_in_totals(page, &after))
            }
            @for pair in changed { (render_comparison(page, pair, evidence)) }
            @for one in &proposed {
                @if let ActEffect::Elect { positions } = &one.act.effect {
                    @for result in after.iter().filter(|result| one.scope == Scope::Constituency(result.constituency)) {
                        p.declared { (describe_declared(page, result, positions)) }
                    }
                }
            }
        }
    }
}

/// Returns whether two results differ in who wins or may still win, or in whether that is disputed.
fn changes_outcome(results: [&CertainResult; 2], evidence: [&EvidenceSummary; 2]) -> bool {
    let [now, after] = [0, 1].map(|index| {
        let result = results[index];
        let certain = [&result.elected, &result.advancing]
            .map(|candidates| candidates.iter().map(|one| one.position).collect::<BTreeSet<_>>());
        let standing = evidence[index].contest(result.constituency).map(|contest| contest.standing);
        (result.outcome, result.second_round, certain, &result.contenders, &result.calculation, standing)
    });
    now != after
}

fn count_annulled_in_totals(results: &[CertainResult]) -> u64 {
    let causes = results.iter().flat_map(|result| &result.bound.causes);
    causes.filter(|cause| cause.reason == Reason::AnnulledInTotal).map(|cause| cause.ballots).sum()
}

fn render_annulled_in_totals(page: &Page, results: &[CertainResult]) -> Markup {
    let language = page.language;
    let ballots = count_annulled_in_totals(results);
    html! {
        @if ballots > 0 {
            p.waits { (say!(language, "Ballots of annulled stations that are still in the total: {ballots}", ballots)) }
        }
    }
}

/// Names the candidates whom an act declares elected, and says how that compares with the result.
fn describe_declared(page: &Page, result: &CertainResult, positions: &[u32]) -> String {
    let language = page.language;
    let definition = page.definition();
    let name = |position: &u32| names::candidate(definition, result.constituency, *position, language);
    let winners = positions.iter().map(name).collect::<Vec<_>>().join(", ");
    let comparison = if result.advisory || matches!(result.outcome, Outcome::TotalsOnly | Outcome::UnknownRule) {
        return winners;
    } else if result.winners().as_deref() == Some(positions) {
        language.say("as computed")
    } else if result.is_consistent_with(definition, positions) {
        language.say("consistent with the ledger")
    } else {
        language.say("NOT as computed")
    };
    format!("{winners} ({comparison})")
}

/// Links to the order for a further sum, if one could decide a seat.
fn render_further_sum(page: &Page, result: &CertainResult) -> Markup {
    let would_help = !result.is_decided() && result.bound.causes.iter().any(|cause| cause.remedy == Remedy::Order);
    let place = places::to_query(page, Scope::Constituency(result.constituency));
    html! {
        @if would_help && page.territory().is_none() && page.state().seal(Stage::Archive).is_none() {
            a.button.quiet.screen href=(page.url(&format!("/acts/new/open-sum?place={place}"))) {
                (page.language.say("Order a further sum"))
            }
        }
    }
}

/// Returns an act or, if it cancels or suspends another, the first act in that chain.
fn original_act<'a>(page: &'a Page, mut act: &'a RecordedAct) -> &'a RecordedAct {
    while let Some(earlier) = act.act.effect.about().and_then(|id| page.state().act(id)) {
        act = earlier;
    }
    act
}

/// Lists the units whose recount `act` may set aside or put back in force.
fn list_recounted_units(page: &Page, act: &RecordedAct) -> Vec<UnitId> {
    let state = page.state();
    let order = original_act(page, act);
    if order.act.effect != ActEffect::Recount || !state.election().is_some_and(|one| one.names_recount_orders()) {
        return Vec::new();
    }
    let is_recounted = |unit: &UnitId| {
        let in_force = state.unit(*unit).and_then(|recorded| recorded.protocol(Basis::Hand));
        state.set_aside_recounts(*unit).into_iter().chain(in_force).any(|protocol| protocol.leaf > order.leaf)
    };
    state.units_of(order.scope).into_iter().filter(is_recounted).collect()
}

/// Shows the protocols of recounted units. The result after the act cannot be shown, because only recording the act
/// exchanges those protocols.
fn render_recounted(page: &Page, proposed: &[RecordedAct], units: &BTreeSet<UnitId>) -> Markup {
    const SHOWN_MAX: usize = 10;
    let language = page.language;
    let state = page.state();
    let warn =
        |one: &RecordedAct| restored_protocol_warning(state.election()?, state.acts(), &one.act.effect, language);
    html! {
        section id="effect" {
            h2 { (language.say("Effect on the result")) }
            @if let Some(warning) = proposed.iter().find_map(warn) { p.notice { (warning) } }
            p { (language.say("This act may change which protocol is in force. Compare the counts below.")) }
            @for unit in units.iter().take(SHOWN_MAX).filter_map(|unit| page.view.assessment().unit(*unit)) {
                h3 { (names::place(page.definition(), Scope::Unit(unit.unit), language)) }
                (accounts::render_unit(page, unit))
            }
            @if units.len() > SHOWN_MAX { p { (say!(language, "and {count} more", count = units.len() - SHOWN_MAX)) } }
        }
    }
}

/// Renders a bar that is filled to `hundredths` of a per cent. The figure must also appear as text beside it.
pub(super) fn render_bar(hundredths: u32, marks_half: bool) -> Markup {
    let width = format!("{}%", f64::from(hundredths.min(10_000)) / 100.0);
    html! {
        svg.bar aria-hidden="true" {
            rect.track width="100%" height="100%" rx="3" {}
            rect.fill width=(width) height="100%" rx="3" {}
            @if marks_half { line x1="50%" x2="50%" y1="-35%" y2="135%" {} }
        }
    }
}

/// Returns the results to show under these acts, and what the evidence says about them.
fn assess_results(page: &Page, legal: &Legal) -> (Vec<CertainResult>, EvidenceSummary) {
    let other = (*legal != page.state().legal()).then(|| assess_under(page.state(), legal));
    let assessment = other.as_ref().unwrap_or_else(|| page.view.assessment());
    (assessment.contests.iter().map(|contest| contest.result.clone()).collect(), EvidenceSummary::new(assessment))
}

fn render_outcome(
    page: &Page,
    constituency: &Constituency,
    result: &CertainResult,
    evidence: &EvidenceSummary,
) -> Markup {
    // The evidence gets a warning of its own, so it is kept out of the plain lines.
    let mut result = result.clone();
    result.doubts.clear();
    let contest = evidence.contest(result.constituency);
    let mut lines = describe_outcome(page.definition(), constituency, &result, None, page.language);
    if let Some((first, contest)) = lines.first_mut().zip(contest) {
        *first = terms::mark(first, contest.standing, page.language);
    }
    html! {
        @for line in lines { p.outcome { (line) } }
        @if let Some(contest) = contest { (accounts::render_contest(page, contest)) }
    }
}

/// Renders a constituency's outcome, its candidates in order of votes, and the figures behind their shares.
fn render_result(page: &Page, result: &CertainResult, evidence: &EvidenceSummary, legal: &Legal) -> Markup {
    let language = page.language;
    let definition = page.definition();
    let Some(constituency) = definition.constituency(result.constituency) else { return html! {} };
    let candidates = constituency.candidates.len();
    let mut rows: Vec<(usize, u64)> = result.counts.iter().copied().enumerate().collect();
    rows.sort_by_key(|(index, votes)| if *index < candidates { (0, Reverse(*votes)) } else { (*index, Reverse(0)) });
    rows.retain(|(index, votes)| *index != candidates || *votes > 0 || definition.offers_against_all());
    let shares = if let Shares::Shown { hundredths } = &result.shares { &hundredths[..] } else { &[] };
    let has_threshold = definition.needs_majority() && result.base.value > 0;
    let turnout = result.turnout;
    html! {
        div.verdict { (render_outcome(page, constituency, result, evidence)) }
        @if let Some((leaf, positions)) = legal.declared.get(&result.constituency) {
            p.declared {
                (language.say("declared elected by the act in entry")) " " (leaf) ": "
                strong { (describe_declared(page, result, positions)) }
            }
        }
        (render_annulled_in_totals(page, std::slice::from_ref(result)))
        (render_further_sum(page, result))
        table.wide.bars {
            caption { (names::title(&constituency.title, language)) }
            thead { tr {
                th colspan="2" { (BallotKind::new(definition, constituency.number).column(language)) }
                th.n { (language.say("Votes")) } th.n { "%" }
            } }
            tbody { @for (index, votes) in rows { tr {
                th scope="row" { (names::ballot_row(definition, result.constituency, index, language)) }
                td.graph { @if let Some(share) = shares.get(index) { (render_bar(*share, has_threshold)) } }
                td.n { (votes) }
                td.n { @if let Some(share) = shares.get(index) { strong { (language.share(*share)) } } }
            } } }
        }
        ul.facts {
            @if has_threshold {
                @let needed = result.base.value / 2 + 1;
                li.threshold { (say!(language, "50 %: a majority needs {needed} of the votes counted so far", needed)) }
            }
            li {
                (language.say("Percentage base")) " (" (ballot::base(definition, result.base.kind, language)) "): "
                (result.base.value)
            }
            li {
                (language.say("Protocols")) ": "
                (say!(language, "{received} of {total}", received = result.coverage.n, total = result.coverage.of))
            }
            @let share = turnout.hundredths.map_or_else(|| "—".to_owned(), |share| language.share(share));
            li {
                (say!(
                    language,
                    "Turnout: {share} ({voters} of {roll})",
                    share,
                    voters = turnout.voters,
                    roll = turnout.roll
                ))
            }
        }
    }
}

fn render_comparison(page: &Page, [now, after]: [&CertainResult; 2], evidence: [&EvidenceSummary; 2]) -> Markup {
    let language = page.language;
    let definition = page.definition();
    let Some(constituency) = definition.constituency(now.constituency) else { return html! {} };
    let title = names::title(&constituency.title, language);
    let rows = now.counts.iter().zip(&after.counts).enumerate().filter(|(_, (count, changed))| count != changed);
    html! {
        @if now.counts == after.counts { h3 { (title) } } @else {
            table.wide {
                caption { (title) }
                thead { tr {
                    th { (BallotKind::new(definition, constituency.number).column(language)) }
                    th.n { (language.say("Now")) }
                    th.n { (language.say("After the act")) }
                } }
                tbody { @for (index, (count, changed)) in rows {
                    tr {
                        th scope="row" { (names::ballot_row(definition, now.constituency, index, language)) }
                        td.n { (count) }
                        td.n.waits { (changed) }
                    }
                } }
            }
        }
        @if changes_outcome([now, after], evidence) {
            dl {
                dt { (language.say("Now")) } dd { (render_outcome(page, constituency, now, evidence[0])) }
                dt { (language.say("After the act")) }
                dd { strong { (render_outcome(page, constituency, after, evidence[1])) } }
            }
        } @else {
            p { (language.say("The outcome stays the same.")) }
        }
    }
}
