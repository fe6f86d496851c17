//! Shows the assessment: a unit's accounts beside its scan, and the evidence that signers must read.

use super::super::documents::{fetch_public, read_pages};
use super::super::names;
use super::documents;
use super::page::Page;
use maud::{Html, html};
use tamga_author::author::Draft;
use tamga_labels::assessment::table::AccountTable;
use tamga_labels::assessment::{ContestEvidence, EvidenceFormatter, EvidenceSummary, relies_on_counts};
use tamga_ledger::assessment::UnitAssessment;
use tamga_ledger::documents::{DocumentFilter, NamedDocument};
use tamga_ledger::ids::Digest;
use tamga_ledger::kinds::{Basis, Kind};
use tamga_ledger::record::{Scope, UnitId};
use tamga_words::say;

/// The most units whose accounts a signer sees in full.
const UNITS_MAX: usize = 5;
const SCANS_MAX: usize = 2;

/// Renders what the evidence says about a contest, or nothing if its result needs no remark.
pub(super) fn render_contest(page: &Page, contest: &ContestEvidence) -> Html {
    let lines = EvidenceFormatter::from_state(page.state(), page.language).describe_contest(contest);
    html! {
        @if let Some((heading, rest)) = lines.split_first() {
            div.notice.bad.doubt { strong { (heading) } ul { @for line in rest { li { (line) } } } }
        }
    }
}

fn render_heading(wording: EvidenceFormatter<'_>, unit: &UnitAssessment) -> Html {
    html! {
        @if let Some(heading) = wording.unit_heading(unit) {
            div.notice.evidence.bad[unit.needs_attention] {
                strong { (heading) }
                @for line in wording.describe_unit(unit) { br; (line) }
            }
        }
    }
}

/// Renders how the accounts of a station or a unit compare, without their table. Renders nothing for larger places.
pub(super) fn render_summary(page: &Page, scope: Scope) -> Html {
    let wording = EvidenceFormatter::from_state(page.state(), page.language);
    let units = scope.station().map(|_| page.state().units_of(scope)).unwrap_or_default();
    html! {
        @for unit in units.into_iter().filter_map(|unit| page.view.results().unit(unit)) {
            (render_heading(wording, unit))
        }
    }
}

/// Renders how a unit's accounts compare, and the accounts beside its scans.
pub(super) fn render_unit(page: &Page, unit: &UnitAssessment) -> Html {
    let wording = EvidenceFormatter::from_state(page.state(), page.language);
    let scans = html! { @for digest in list_scans(page, unit.unit) { (documents::render_link(page, &digest)) } };
    html! {
        (render_heading(wording, unit))
        (AccountTable::from_unit(wording, unit).render_beside(&scans))
        @if let Some(text) = wording.describe_omissions(unit) { p.hint { (text) } }
    }
}

/// Renders the accounts of a station's counted units.
pub(super) fn render_station(page: &Page, station: u32) -> Html {
    let units = page.state().units_of(Scope::Station(station)).into_iter();
    let units = units.filter_map(|unit| page.view.results().unit(unit));
    html! {
        @for unit in units.filter(|unit| unit.in_force().is_some() || unit.needs_attention) {
            h2 {
                (page.language.say("All counts side by side"))
                @if unit.unit.is_mobile() { ": " (tamga_labels::unit(unit.unit.unit, page.language)) }
            }
            (render_unit(page, unit))
        }
    }
}

/// Renders the evidence against the figures that these drafts seal, sum or confirm. For any other act, complaint or
/// protocol about one station, renders that station's assessment.
pub(super) fn render_for_signers(page: &Page, drafts: &[&Draft]) -> Html {
    let mut own = EvidenceSummary::default();
    let records: Vec<_> = drafts.iter().map(|draft| draft.record()).filter(|record| relies_on_counts(record)).collect();
    if records.is_empty() {
        let kinds = [Kind::LegalAct, Kind::Case, Kind::Protocol].map(|kind| kind as u16);
        let first = drafts.first().map(|draft| draft.record()).filter(|record| kinds.contains(&record.kind));
        let scope =
            first.map(|record| record.scope).filter(|scope| drafts.iter().all(|one| one.record().scope == *scope));
        let Some(scope) = scope else { return html! {} };
        let summary = render_summary(page, scope).into_string();
        return html! {
            @if !summary.is_empty() {
                h2 { (names::place(page.definition(), scope, page.language)) } (Html::from_already_escaped(summary))
            }
        };
    }
    let all = EvidenceSummary::from(page.view.results());
    for record in records {
        let part = all.for_record(page.definition(), record);
        own.attention.extend(part.attention);
        // A seal's own warnings describe the contests.
        own.contests.extend(part.contests.into_iter().filter(|_| !record.is_kind(Kind::Seal)));
    }
    own.contests.sort_by_key(|contest| contest.constituency);
    own.contests.dedup();
    own.attention.sort_by_key(|unit| (std::cmp::Reverse(unit.difference), unit.unit));
    own.attention.dedup();
    html! {
        @for contest in &own.contests { (render_contest(page, contest)) }
        @for unit in own.attention.iter().take(UNITS_MAX) {
            h2 {
                a href=(page.url(&format!("/stations/{}", unit.unit.station))) {
                    (names::place(page.definition(), Scope::Unit(unit.unit), page.language))
                }
            }
            (render_unit(page, unit))
        }
        @if own.attention.len() > UNITS_MAX {
            @let count = own.attention.len() - UNITS_MAX;
            p { a href=(page.url("")) { (say!(page.language, "and {count} more", count)) } }
        }
    }
}

/// Returns the public scans and photographs of a unit's protocol in force, oldest first.
fn list_scans(page: &Page, unit: UnitId) -> Vec<Digest> {
    let state = page.state();
    let in_force = state.unit(unit).and_then(|unit| unit.protocol(Basis::Hand)).map(|protocol| protocol.id);
    let is_scan = |one: &NamedDocument| {
        matches!(one.kind, Kind::Protocol | Kind::Countersign)
            && one.scope == Scope::Unit(unit)
            && (one.protocol.is_none() || one.protocol == in_force)
            && state.may_be_public(one)
    };
    let documents = state.select_documents(DocumentFilter::Station(unit.station)).into_iter();
    documents.filter(|one| is_scan(one)).map(|one| one.digest).take(SCANS_MAX).collect()
}

/// Fetches the scans of a station that this console does not have yet. It gives up at the first failure.
pub(super) async fn fetch_scans(page: &Page, station: u32) {
    let list_absent = move |page: &Page| {
        let scans = page.state().units_of(Scope::Station(station)).into_iter().flat_map(|unit| list_scans(page, unit));
        scans.filter(|digest| read_pages(&page.console, digest).is_empty()).collect::<Vec<_>>()
    };
    for digest in page.clone().blocking(list_absent).await {
        if !fetch_public(&page.console, digest).await {
            return;
        }
    }
}
