//! The paper audit: its status, the units that it still needs, and the recounts that it calls for.
//!
//! | module | purpose |
//! |---|---|
//! | `plan` | the forms for the plan and the dice roll |
//! | `boards` | the keys of an organisation's board members, and the units that they are assigned |
//! | `describe` | what a plan, a dice roll or an assignment means for its signers |

mod boards;
pub(super) mod describe;
mod plan;
#[cfg(test)]
mod tests;

use super::super::names;
use super::super::queue::RECORDS_MAX;
use super::Routes;
use super::fields::{place_value, render_choice};
use super::page::Page;
use axum::response::Response;
use axum::routing::get;
use maud::{Html, html};
use std::collections::{BTreeMap, BTreeSet};
use tamga_author::author::time_in_words;
use tamga_labels::marks::Whose;
use tamga_labels::places::list_units;
use tamga_ledger::ids::KeyId;
use tamga_ledger::record::{Scope, UnitId};
use tamga_paper_audit::{AuditStatus, Decision, Finding, Recount, pending_counts, recounts_called_for, words};
use tamga_web::FormData;
use tamga_words::say;

const PATH: &str = "/paper-audit";
/// The form that orders the recounts.
const RECOUNTS_PATH: &str = "/acts/new/audit-recounts";
/// The most units that one table lists.
const UNITS_SHOWN: usize = 200;

pub(super) fn routes() -> Routes {
    Routes::new().route("/{language}/paper-audit", get(show)).merge(plan::routes()).merge(boards::routes())
}

/// A unit that boards may count now.
struct OpenUnit {
    unit: UnitId,
    is_second: bool,
    is_optional: bool,
    /// Whether its plan has a method, so that it must be assigned to the keys of a board.
    needs_assignment: bool,
    /// The titles of the organisations that have assigned it to a key that may still count it.
    organisations: BTreeSet<String>,
}

impl OpenUnit {
    fn title(&self, page: &Page) -> String {
        let language = page.language;
        let mut parts = vec![names::place(page.definition(), Scope::Unit(self.unit), language)];
        parts.extend(self.is_second.then(|| language.say("second count").to_owned()));
        parts.extend(self.is_optional.then(|| language.say_as("count", "optional").to_owned()));
        parts.join(" · ")
    }

    fn assignees(&self) -> String {
        self.organisations.iter().map(String::as_str).collect::<Vec<_>>().join(", ")
    }
}

/// Lists the units that boards may count now, in ascending order.
fn list_open_units(page: &Page) -> Vec<OpenUnit> {
    let state = page.state();
    let mut assigned: BTreeMap<UnitId, Vec<(KeyId, &str)>> = BTreeMap::new();
    for (id, _, rights) in state.delegated_keys().filter(|(_, key, _)| key.revoked.is_none()) {
        for unit in &rights.units {
            assigned.entry(*unit).or_default().push((*id, rights.organisation.as_str()));
        }
    }
    let mut pending = page.view.paper_audit().map(|status| pending_counts(state, status)).unwrap_or_default();
    pending.sort_by_key(|count| (count.unit, count.is_optional, !count.is_second));
    pending.dedup_by_key(|count| count.unit);
    let open = pending.iter().filter_map(|count| {
        let audit = state.paper_audit(&count.plan)?;
        let may_count =
            |key: KeyId| count.piles.iter().all(|pile| audit.check_board(count.unit, *pile, &[key]).is_ok());
        let keys = assigned.get(&count.unit).into_iter().flatten().filter(|(key, _)| may_count(*key));
        Some(OpenUnit {
            unit: count.unit,
            is_second: count.is_second,
            is_optional: count.is_optional,
            needs_assignment: audit.method.is_some(),
            organisations: keys.map(|(_, name)| names::organisation(state, name, page.language)).collect(),
        })
    });
    open.collect()
}

/// Lists the units whose recount the paper audit calls for.
pub(super) fn list_recounts(page: &Page) -> Vec<Recount> {
    page.view.paper_audit().map(|status| recounts_called_for(page.state(), status)).unwrap_or_default()
}

/// Returns whether the audit has ended, or has been overtaken, without confirming the outcome.
fn has_failed(status: &AuditStatus) -> bool {
    status.decision >= Decision::Restart || status.is_inconclusive()
}

/// Renders the audit's conclusion and coverage, with a link to its page.
pub(super) fn render_summary(page: &Page) -> Html {
    let language = page.language;
    html! {
        @if let Some(status) = page.view.paper_audit() {
            p #paper-audit .notice.bad[has_failed(status)].pending[!has_failed(status) && !status.confirms_everything()]
                data-decision=(status.decision.slug()) {
                a href=(page.url(PATH)) { (language.say("Paper audit")) } ": "
                strong { (words::headline(language, status)) } ". " (words::summary(language, status))
            }
        }
    }
}

/// Like [`render_summary`], but renders nothing unless the audit has failed.
pub(super) fn render_failure(page: &Page) -> Html {
    html! { @if page.view.paper_audit().is_some_and(has_failed) { (render_summary(page)) } }
}

async fn show(page: Page) -> Response {
    page.blocking(render).await
}

fn render(page: &Page) -> Response {
    let language = page.language;
    let status = page.view.paper_audit();
    let open = list_open_units(page);
    let awaits_dice = !plan::plans_awaiting_dice(page).is_empty();
    let actions = [
        ("plan", plan::PLAN_PATH, language.say("Plan the paper audit"), status.is_none(), true),
        ("dice", plan::DICE_PATH, language.say("Record the dice roll"), true, awaits_dice),
        ("boards", boards::PATH, language.say("Assign audit boards"), !open.is_empty(), true),
    ];
    let main = html! {
        div id="audit" data-live {
            @if status.is_none() { p { (language.say("No paper audit has been planned yet.")) } }
            (render_summary(page))
            @if page.organisation().is_some() {
                ul.actions { @for (id, path, title, is_due, _) in actions.into_iter().filter(|action| action.4) {
                    li { a.button.quiet[!is_due] id=(id) href=(page.url(path)) { (title) } }
                } }
            }
            (render_recounts(page))
            @if let Some(status) = status { (render_constituencies(page, status)) }
            @if !open.is_empty() { (render_open_units(page, &open)) }
            @if let Some(status) = status { (render_discrepancies(page, status)) }
        }
    };
    page.render(PATH, language.say("Paper audit"), &main)
}

fn render_constituencies(page: &Page, status: &AuditStatus) -> Html {
    let language = page.language;
    html! {
        table.wide id="constituencies" {
            thead { tr {
                th { (language.say("Constituency")) } th { (language.say("Status")) }
                th { (language.say("Dice roll")) }
                th.n data-figure="piles-counted piles" { (language.say("Units counted")) }
                th.n data-figure="risk" { (language.say("Measured risk")) }
                th.n data-figure="risk-limit" { (language.say("Risk limit")) }
            } }
            tbody { @for audit in &status.constituencies {
                tr data-whose=(Whose::Contest(audit.constituency)) {
                    th scope="row" {
                        (names::place(page.definition(), Scope::Constituency(audit.constituency), language))
                    }
                    td { (words::constituency_headline(language, audit)) }
                    td { (time_in_words(audit.roll_ms)) }
                    td.n { (audit.units_counted) " / " (audit.units) }
                    td.n { (words::risk(language, audit.risk_ppm)) }
                    td.n { (words::risk(language, audit.risk_limit_ppm)) }
                }
            } }
        }
    }
}

fn render_open_units(page: &Page, open: &[OpenUnit]) -> Html {
    let language = page.language;
    let has_assignments = open.iter().any(|one| one.needs_assignment);
    html! {
        h2 { (language.say("Still to count")) }
        table.wide id="open" {
            thead { tr {
                th { (language.say("Place")) } @if has_assignments { th { (language.say("Assigned by")) } }
            } }
            tbody { @for one in open.iter().take(UNITS_SHOWN) {
                tr data-unit=(place_value(Scope::Unit(one.unit))) data-whose=(Whose::Unit(one.unit)) {
                    th scope="row" { (one.title(page)) }
                    @if has_assignments { td {
                        (one.assignees())
                        @if one.organisations.len() < 2 {
                            " " span.waits { (language.say("Needs members of two organisations")) }
                        }
                    } }
                }
            } }
        }
        (render_omitted(page, open.len()))
    }
}

fn render_discrepancies(page: &Page, status: &AuditStatus) -> Html {
    let language = page.language;
    let all = status.constituencies.iter().flat_map(|audit| audit.discrepancies());
    let findings: BTreeSet<_> = all.map(|one| (one.unit, words::unit_finding(language, one))).collect();
    html! {
        @if !findings.is_empty() {
            h2 { (language.say("Discrepancies")) }
            table.wide id="discrepancies" { tbody { @for (unit, finding) in findings.iter().take(UNITS_SHOWN) {
                tr data-whose=(Whose::Unit(*unit)) {
                    th scope="row" { (names::place(page.definition(), Scope::Unit(*unit), language)) }
                    td { (finding) }
                }
            } } }
            (render_omitted(page, findings.len()))
        }
    }
}

fn render_omitted(page: &Page, total: usize) -> Html {
    let language = page.language;
    html! {
        @if total > UNITS_SHOWN { p { (say!(language, "Showing {shown} of {total}.", shown = UNITS_SHOWN, total)) } }
    }
}

fn render_recounts(page: &Page) -> Html {
    let language = page.language;
    let units: Vec<UnitId> = list_recounts(page).iter().map(|recount| recount.unit).collect();
    html! {
        @if !units.is_empty() {
            @let units = list_units(page.definition(), &units);
            p.waits { (say!(language, "The audit calls for recounts: {units}", units)) }
            @if page.organisation().is_some() {
                @let title = language.say("Order the audit's recounts");
                p { a #recounts .button href=(page.url(RECOUNTS_PATH)) { (title) } }
            }
        }
    }
}

/// Renders a checkbox for each recount that the audit calls for. Units with usable ballots start ticked, as many as one
/// item of the queue can hold.
pub(super) fn render_recount_choices(page: &Page, form: &FormData) -> Html {
    let language = page.language;
    let recounts = list_recounts(page);
    let is_usable = |recount: &&Recount| !matches!(recount.finding, Finding::BallotsMissing | Finding::SealsBroken);
    let suggested: Vec<UnitId> = recounts.iter().filter(is_usable).map(|one| one.unit).take(RECORDS_MAX).collect();
    html! {
        fieldset {
            legend { (language.say("Units to recount")) }
            p.hint { (language.say("Where ballots are missing or seals are broken, a recount may not help.")) }
            @for recount in &recounts {
                @let scope = Scope::Unit(recount.unit);
                @let place = names::place(page.definition(), scope, language);
                @let title = format!("{place}: {}", words::finding(language, Some(recount.finding)));
                (render_choice(form, "place", &place_value(scope), &title, suggested.contains(&recount.unit)))
                (super::accounts::render_summary(page, scope))
            }
            @if let Some(error) = form.error("place") { p.error { (error) } }
        }
    }
}

/// Returns the places that are ticked in [`render_recount_choices`], or rejects the form if there are none.
pub(super) fn read_recount_choices(page: &Page, form: &mut FormData) -> Option<Vec<Scope>> {
    let places = list_recounts(page).into_iter().map(|recount| Scope::Unit(recount.unit));
    let chosen: Vec<Scope> = places.filter(|scope| form.all("place").contains(&place_value(*scope).as_str())).collect();
    if chosen.is_empty() {
        form.reject("place", page.language.say("Tick at least one."));
        return None;
    }
    Some(chosen)
}
