//! Renders the audit board's pages.

use super::sheet::{BoardEntry, CountSheet, Pile};
use super::{AuditView, BoardMember, Task};
use axum::response::Response;
use maud::{Markup, html};
use tamga_ledger::kinds::BallotCondition;
use tamga_paper_audit::{Decision, Finding, UnitCount, words};
use tamga_station::pages::kit::{FormData, FormField, Layout, error_notice, notice, url};
use tamga_verify::words::TextOptions;
use tamga_words::{Language, say};

fn render_page(view: &AuditView, path: &str, title: &str, language: Language, main: &Markup) -> Response {
    let election = view.state.election();
    let name = election.map(|election| language.select(&election.title.ky, &election.title.ru, &election.title.en));
    Layout::new(language, path, title)
        .place(html! { (name.unwrap_or_default()) })
        .link("", language.say("Paper audit"))
        .rehearsal(election.is_some_and(|election| election.real != 1))
        .stylesheet("/board.css")
        .render(&html! { h1 { (title) } (main) })
}

/// Returns the station's name, followed by the unit's number.
fn unit_title(view: &AuditView, task: Task) -> String {
    let station = view.state.definition().station(task.unit.station);
    format!("{} ({})", station.map_or("", |station| station.title.as_str()), task.unit)
}

fn refresh_button(language: Language) -> Markup {
    html! {
        form method="post" action=(url(language, "")) {
            button #refresh .quiet { (language.say("Read the ledger again")) }
        }
    }
}

fn audit_state(view: &AuditView, language: Language) -> Markup {
    let Some(status) = &view.status else { return notice(language.say("No paper audit has been planned yet.")) };
    html! {
        p #decision .notice.bad[status.decision >= Decision::DrawMore] data-decision=(status.decision.slug()) {
            strong { (words::decision(language, status.decision)) ". " }
            (words::explanation(language, status.decision)) " "
            (say!(
                language,
                "Units counted: {counted}. Risk: {risk}.",
                counted = status.units_counted().len(),
                risk = words::risk(language, status.risk_ppm())
            ))
        }
    }
}

pub(super) fn render_list(view: &AuditView, error: Option<&str>, language: Language) -> Response {
    let main = html! {
        @if let Some(error) = error { (error_notice(error)) }
        (audit_state(view, language))
        (refresh_button(language))
        @if !view.open.is_empty() {
            h2 { (say!(language, "Units to count: {units}", units = view.open.len())) }
            ul #open {
                @for task in &view.open { li { a href=(url(language, &task.path())) { (unit_title(view, *task)) } } }
            }
        }
    };
    render_page(view, "", language.say("Paper audit"), language, &main)
}

const fn condition_label(condition: BallotCondition, language: Language) -> &'static str {
    match condition {
        BallotCondition::Intact => language.say("The seals are intact, and we have counted the ballots"),
        BallotCondition::BallotsMissing => words::finding(language, Some(Finding::BallotsMissing)),
        BallotCondition::SealsBroken => words::finding(language, Some(Finding::SealsBroken)),
    }
}

fn pile_title(pile: &Pile<'_>, language: Language) -> String {
    let title = &pile.constituency.title;
    let title = language.select(&title.ky, &title.ru, &title.en);
    match pile.commitment {
        Some(_) => say!(language, "{title}: hidden counts", title),
        None => title.to_owned(),
    }
}

pub(super) fn render_form(view: &AuditView, sheet: &CountSheet<'_>, form: &FormData, language: Language) -> Response {
    let option =
        |condition: BallotCondition| ((condition as u8).to_string(), condition_label(condition, language).to_owned());
    let conditions = [BallotCondition::Intact, BallotCondition::BallotsMissing, BallotCondition::SealsBroken];
    let main = html! {
        p { (language.say("Count without looking at the protocol. Leave a field empty if it has no ballots.")) }
        form method="post" autocomplete="off" {
            (form.render_errors(language))
            @let label = language.say("Condition of the ballots");
            (FormField::radios("condition", label, conditions.map(option).to_vec()).state(form))
            @for pile in &sheet.piles {
                fieldset.pile {
                    legend { (pile_title(pile, language)) }
                    @for (name, label) in pile.fields(language) { (FormField::number(&name, &label).state(form)) }
                    @let label = language.say("All ballots, counted separately");
                    (FormField::number(&pile.total_field(), label).state(form))
                }
            }
            @if let Some(label) = sheet.line_label(language) {
                @let hint = language.say("Count this again from the station's papers.");
                (FormField::number("line", &label).hint(hint).state(form))
            }
            @if sheet.has_hidden_cells() {
                (FormField::text("code", language.say("Audit code"))
                    .hint(language.say("The sheet with this code is sealed with the ballots."))
                    .state(form))
                (FormField::checkbox("no-code", language.say("The sheet with the audit code is missing")).state(form))
            }
            button #review name="step" value="review" { (language.say("Review before signing")) }
        }
    };
    render_page(view, &sheet.task.path(), &unit_title(view, sheet.task), language, &main)
}

fn review_pile(pile: &Pile<'_>, counts: &[u64], is_mismatch: bool, language: Language) -> Markup {
    html! {
        h2 { (pile_title(pile, language)) }
        @if is_mismatch {
            p.notice.bad.mismatch {
                (language.say("These figures do not match the protocol. Count once more before you sign."))
            }
        } @else if pile.commitment.is_some() {
            p.match { (language.say("These figures match the protocol. Only that fact will be published.")) }
        }
        table {
            @for ((_, label), count) in pile.fields(language).zip(counts) {
                tr { th scope="row" { (label) } td.n { (count) } }
            }
        }
    }
}

pub(super) fn render_review(
    view: &AuditView,
    sheet: &CountSheet<'_>,
    entry: &BoardEntry,
    members: &[BoardMember],
    form: &FormData,
    language: Language,
) -> Response {
    let condition = BallotCondition::from_number(entry.count.condition).unwrap_or(BallotCondition::Intact);
    let main = html! {
        (form.render_errors(language))
        p { strong { (condition_label(condition, language)) } }
        @for (pile, counts) in sheet.piles.iter().zip(&entry.piles) {
            (review_pile(pile, counts, entry.count.mismatches.contains(&pile.constituency.number), language))
        }
        @if let Some(label) = sheet.line_label(language).filter(|_| condition == BallotCondition::Intact) {
            p { (label) ": " strong { (entry.count.line) } }
        }
        @if condition != BallotCondition::Intact || !entry.count.mismatches.is_empty() {
            p.waits { (language.say("This counts as the largest possible error, and usually leads to a full count.")) }
        }
        h2 { (language.say("Signatures of the board")) }
        p { (language.say("A signed count is final. It does not replace the protocol.")) }
        form method="post" autocomplete="off" {
            @for name in sheet.field_names().iter().filter(|name| form.has(name)) {
                input type="hidden" name=(name) value=(form.text(name));
            }
            @let label = language.say("None of us is a member of this station's commission");
            (FormField::checkbox("independent", label).state(form))
            @for (index, member) in members.iter().enumerate() {
                @let label = say!(language, "Passphrase of {organisation}", organisation = member.organisation);
                (FormField::password(&format!("passphrase{index}"), &label).state(form))
            }
            button #sign name="step" value="sign" { (language.say("Sign and submit the count")) }
            " "
            button #edit .quiet name="step" value="edit" { (language.say("Change the figures")) }
        }
    };
    render_page(view, &sheet.task.path(), &unit_title(view, sheet.task), language, &main)
}

/// Renders the page for a unit whose audit count has been signed. Once the count is published, the page shows its
/// findings.
pub(super) fn render_finding(view: &AuditView, task: Task, language: Language) -> Response {
    let audits = view.status.iter().flat_map(|status| &status.constituencies);
    let counts: Vec<(u32, &UnitCount)> = audits
        .filter(|audit| audit.plan_leaf == task.plan_leaf)
        .filter_map(|audit| {
            let sampled = audit.sample.iter().find(|sampled| sampled.unit == task.unit)?;
            Some((audit.constituency, sampled.count.as_ref()?))
        })
        .collect();
    let wording = TextOptions::for_election(view.state.definition(), language);
    let main = html! {
        @if let Some((_, first)) = counts.first() {
            p #recorded {
                @let board = first.board.join(", ");
                (say!(language, "The count is recorded in entry {leaf}, signed by {board}.", leaf = first.leaf, board))
            }
            ul {
                @for (constituency, count) in &counts {
                    li data-finding=(count.finding.slug()) {
                        @if !wording.omits(*constituency) { (language.say("Constituency")) " " (constituency) ": " }
                        (words::finding(language, Some(count.finding)))
                    }
                }
            }
            (audit_state(view, language))
        } @else {
            (notice(language.say("The count has been accepted, and is waiting to be published.")))
            (refresh_button(language))
        }
        p { a #next .button href=(url(language, "")) { (language.say("Back to the list of units")) } }
    };
    render_page(view, &task.path(), &unit_title(view, task), language, &main)
}
