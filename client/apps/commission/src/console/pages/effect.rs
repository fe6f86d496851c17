//! Shows the signers of a legal act how it would change the result.

use super::super::names;
use super::accounts;
use super::page::Page;
use super::result::{Contest, ContestResults, render_annulled_in_totals, render_outcome};
use maud::{Html, html};
use std::collections::BTreeSet;
use tamga_author::author::Draft;
use tamga_author::drafting::ActType;
use tamga_labels::ballot::BallotKind;
use tamga_ledger::kinds::{ActEffect, Basis, Content, Kind, LegalAct};
use tamga_ledger::record::{Scope, UnitId};
use tamga_ledger::state::RecordedAct;
use tamga_words::say;

/// Shows how the legal acts in `drafts` would change the result. Only changed counts and outcomes are shown, because
/// one station's remote ballots touch nearly every constituency.
pub(super) fn render(page: &Page, drafts: &[&Draft]) -> Html {
    let language = page.language;
    let state = page.state();
    let acts = drafts.iter().filter(|draft| draft.record().is_kind(Kind::LegalAct));
    let proposed: Vec<RecordedAct> = (state.size().get()..)
        .zip(acts)
        .filter_map(|(leaf, draft)| {
            let act = Content::decode_as::<LegalAct>(draft.record()).ok()?;
            Some(RecordedAct { leaf, recorded_ms: page.now_ms, id: draft.id(), scope: draft.record().scope, act })
        })
        .collect();
    if proposed.is_empty() || !state.is_defined() {
        return html! {};
    }
    let recounted: BTreeSet<UnitId> = proposed.iter().flat_map(|one| list_recounted_units(page, one)).collect();
    if !recounted.is_empty() {
        return render_recounted(page, &recounted);
    }
    let effective_ms = proposed.iter().map(|one| one.act.effective_ms).fold(page.now_ms, u64::max);
    let before = ContestResults::new(page, state.legal_at(effective_ms));
    let after = ContestResults::new(page, state.legal_with(&proposed, effective_ms));
    let pairs = before.iter().zip(after.iter()).map(<[Contest<'_>; 2]>::from);
    let is_changed = |[now, after]: &[Contest<'_>; 2]| {
        now.result.counts != after.result.counts
            || now.status.stage != after.status.stage
            || changes_outcome([*now, *after])
    };
    let changed: Vec<_> = pairs.filter(is_changed).collect();
    let annulled = [&before, &after].map(|all| all.iter().map(Contest::count_annulled_in_total).sum::<u64>());
    let find_note = |one| ActType::find(original_act(page, one).act.effect.slug(), language)?.note;
    let note = proposed.iter().find_map(find_note);
    html! {
        section id="effect" {
            h2 { (language.say("Effect on the result")) }
            @if let Some(note) = note {
                p { (note) }
            } @else if changed.is_empty() { p { (language.say("The counts and the outcome stay the same.")) } }
            @if annulled[1] > annulled[0] { (render_annulled_in_totals(page, annulled[1])) }
            @for pair in changed { (render_comparison(page, pair)) }
            @for one in &proposed {
                @if let ActEffect::Elect { positions } = &one.act.effect {
                    @let is_own = |own: &Contest<'_>| one.scope == Scope::Constituency(own.status.constituency);
                    @for contest in after.iter().filter(is_own) {
                        p.declared { (contest.describe_declared(page, positions)) }
                    }
                }
            }
        }
    }
}

/// Returns whether two results differ in who wins or may still win, or in whether that is disputed.
fn changes_outcome(pair: [Contest<'_>; 2]) -> bool {
    let [now, after] = pair.map(|Contest { result, status, .. }| {
        (
            status.outcome,
            status.standing,
            result.second_round,
            result.list_named(),
            &result.contenders,
            &result.calculation,
        )
    });
    now != after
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
    if order.act.effect != ActEffect::Recount {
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
fn render_recounted(page: &Page, units: &BTreeSet<UnitId>) -> Html {
    const SHOWN_MAX: usize = 10;
    let language = page.language;
    html! {
        section id="effect" {
            h2 { (language.say("Effect on the result")) }
            p { (language.say("This act may change which protocol is in force. Compare the counts below.")) }
            @for unit in units.iter().take(SHOWN_MAX).filter_map(|unit| page.view.results().unit(*unit)) {
                h3 { (names::place(page.definition(), Scope::Unit(unit.unit), language)) }
                (accounts::render_unit(page, unit))
            }
            @if units.len() > SHOWN_MAX { p { (say!(language, "and {count} more", count = units.len() - SHOWN_MAX)) } }
        }
    }
}

fn render_comparison(page: &Page, pair: [Contest<'_>; 2]) -> Html {
    let language = page.language;
    let definition = page.definition();
    let [now, after] = pair.map(|contest| contest.result);
    let constituency = pair[0].constituency;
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
        @let changes = changes_outcome(pair);
        @if !changes { p { (language.say("The outcome stays the same.")) } }
        @if changes || pair[0].status.stage != pair[1].status.stage {
            dl { @for (contest, time) in pair.into_iter().zip([language.say("Now"), language.say("After the act")]) {
                dt { (time) }
                dd data-stage=(contest.status.stage.slug()) {
                    span.badge.stage { (tamga_labels::status::stage_label(contest.status.stage, language)) }
                    @if changes { (render_outcome(page, contest)) }
                }
            } }
        }
    }
}
