//! A unit's admissions that arrived after the Voting seal: how far they have come, and what their confirmers check.

use super::super::names;
use super::page::Page;
use super::places;
use maud::{Html, html};
use std::collections::BTreeMap;
use tamga_labels::records::late_admissions_notice;
use tamga_ledger::irregularities::{LateAdmission, late_admission_notes};
use tamga_ledger::record::{Scope, UnitId};
use tamga_verify::report::notes::describe_note;
use tamga_words::say;

/// Renders a unit's late admissions and their next step, or nothing if it has none.
pub(super) fn render_status(page: &Page, unit: UnitId) -> Html {
    let language = page.language;
    let late = page.state().late_admissions(unit);
    let is_open = page.state().is_open_to_late_admissions(Scope::Unit(unit));
    html! {
        @for note in late_admission_notes(page.state(), unit) {
            p.notice.late-admissions { (describe_note(page.definition(), note, language)) }
        }
        @if is_open && !late.unsigned.is_empty() {
            p.notice.bad.late-unsigned {
                (say!(
                    language,
                    "Late admissions that the members have not signed for: {count}. Ask a majority of them to sign the \
                     closing report again, and to send it.",
                    count = late.unsigned.len()
                ))
            }
        }
        @if is_open && late.to_confirm().is_some() { (render_link(page, unit)) }
    }
}

/// Renders the link to the form that confirms a unit's late admissions. A territorial commission cannot sign that act.
pub(super) fn render_link(page: &Page, unit: UnitId) -> Html {
    let place = places::to_query(page, Scope::Unit(unit));
    html! {
        @if page.territory().is_none() {
            a.button.quiet href=(page.url(&format!("/acts/new/confirm-admissions?place={place}"))) {
                (page.language.say("Confirm late admissions"))
            }
        }
    }
}

/// Shows the signers of a confirmation what to compare with the paper lists. `count` is the number in their act.
pub(super) fn render_confirmation(page: &Page, unit: UnitId, count: u32) -> Html {
    let language = page.language;
    let state = page.state();
    let late = state.late_admissions(unit);
    let covered: Vec<&LateAdmission> = late.confirmed.iter().chain(late.unconfirmed).take(count as usize).collect();
    let recorded = state.unit(unit).map_or(0, |unit| unit.identified() + u64::from(unit.conflicts));
    let sealed = recorded.saturating_sub(late.confirmed.len() as u64);
    let mut elsewhere: BTreeMap<UnitId, u32> = BTreeMap::new();
    for first in covered.iter().filter_map(|one| state.find_admitting_unit(unit.station, one.first_leaf?)) {
        *elsewhere.entry(first).or_default() += 1;
    }
    html! {
        p.notice id="attestation" { (late_admissions_notice(language)) }
        table #late-admissions { tbody {
            tr { th scope="row" { (language.say("Admissions recorded before the Voting seal")) } td.n { (sealed) } }
            tr { th scope="row" { (language.say("Late admissions")) } td.n { (covered.len()) } }
            @for (first, voters) in elsewhere {
                @let place = names::place(page.definition(), Scope::Unit(first), language);
                tr {
                    th scope="row" { (say!(language, "Of these, voters who were also admitted at: {place}", place)) }
                    td.n { (voters) }
                }
            }
        } }
    }
}
