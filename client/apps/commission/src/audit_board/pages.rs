//! Renders the audit board's pages.

use super::members::MEMBERS_PATH;
use super::sheet::{BoardEntry, CountSheet, Pile, QUERIED_FIELD};
use super::view::{Assignment, BoardView, Task};
use crate::service::fingerprint;
use axum::response::Response;
use maud::{Html, html};
use tamga_labels::marks::Whose;
use tamga_labels::names::unit_name;
use tamga_labels::places::unit_code;
use tamga_labels::records::TextOptions;
use tamga_labels::zone::Zone;
use tamga_ledger::kinds::{BallotCondition, Code};
use tamga_ledger::state::RecordedAuditCount;
use tamga_paper_audit::{Decision, Finding, words};
use tamga_web::{FormData, FormField, Layout, error_notice, notice, redirect, url};
use tamga_words::{Language, say};

pub(super) fn render_page(view: &BoardView, path: &str, title: &str, language: Language, main: &Html) -> Response {
    let election = view.state().election();
    let name = election.map(|election| language.select(&election.title.ky, &election.title.ru, &election.title.en));
    let layout = Layout::new(language, path, title)
        .place(html! { (name.unwrap_or_default()) })
        .link("", language.say("Paper audit"))
        .link(MEMBERS_PATH, language.say("Members of the board"))
        .rehearsal(election.is_some_and(|election| election.real != Code::TRUE))
        .stylesheet("/board.css");
    let time = Zone::new(view.state().definition()).format_time(view.state().time_ms());
    layout.render(&html! {
        h1 { (title) }
        @if let Some(error) = &view.read_error {
            (error_notice(&say!(language, "The ledger cannot be read, so this page may be out of date. {error}", error)))
        }
        (main)
        p #as-of .hint { (say!(language, "This page shows the ledger up to its entry of {time}.", time)) }
    })
}

fn unit_title(view: &BoardView, task: Task, language: Language) -> String {
    let definition = view.state().definition();
    let station = definition.station(task.unit.station);
    station.map_or_else(
        || unit_code(definition, task.unit),
        |station| unit_name(definition, station, task.unit.unit, language),
    )
}

pub(super) fn organisation_title<'a>(view: &'a BoardView, name: &'a str, language: Language) -> &'a str {
    let mut organisations = view.state().election().into_iter().flat_map(|election| &election.organisations);
    let known = organisations.find(|one| one.name == name);
    known.map_or(name, |one| language.select(&one.title.ky, &one.title.ru, &one.title.en))
}

pub(super) fn refresh_button(language: Language) -> Html {
    html! {
        form method="post" action=(url(language, "")) {
            button #refresh .quiet { (language.say("Read the ledger again")) }
        }
    }
}

fn audit_state(view: &BoardView, language: Language) -> Html {
    let Some(status) = &view.audit.status else { return notice(language.say("No paper audit has been planned yet.")) };
    html! {
        p #decision .notice.bad[status.decision >= Decision::DrawMore] data-decision=(status.decision.slug()) {
            strong { (words::headline(language, status)) ". " } (words::summary(language, status))
        }
    }
}

pub(super) fn render_list(view: &BoardView, language: Language) -> Response {
    let assignments = view.assignments();
    let elsewhere = view.units_for_other_boards(&assignments);
    let (optional, required): (Vec<_>, Vec<_>) = assignments.values().partition(|one| one.is_optional);
    let render_units = |id: &str, units: &[&Assignment]| {
        html! {
            ul.units id=(id) { @for one in units {
                li {
                    a href=(url(language, &one.task.path())) { (unit_title(view, one.task, language)) }
                    @if one.is_second { " · " strong.second { (language.say("second count")) } }
                }
            } }
        }
    };
    let main = html! {
        (audit_state(view, language))
        (refresh_button(language))
        @if !required.is_empty() {
            h2 { (say!(language, "Units to count: {units}", units = required.len())) }
            (render_units("open", &required))
        }
        @if !optional.is_empty() {
            h2 { (language.say("Count these only if the organisations ask for it")) }
            (render_units("optional", &optional))
        }
        @if elsewhere > 0 {
            p #elsewhere {
                (say!(
                    language,
                    "Units that this board cannot count: {units}. Two organisations must assign a unit to members of \
                     the board, and a second count needs another board.",
                    units = elsewhere
                ))
            }
        }
        @if assignments.is_empty() {
            p { a.button href=(url(language, MEMBERS_PATH)) { (language.say("Members of the board")) } }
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

pub(super) fn render_form(view: &BoardView, sheet: &CountSheet<'_>, form: &FormData, language: Language) -> Response {
    let task = sheet.assignment.task;
    let option =
        |condition: BallotCondition| ((condition as u8).to_string(), condition_label(condition, language).to_owned());
    let conditions = [BallotCondition::Intact, BallotCondition::BallotsMissing, BallotCondition::SealsBroken];
    let main = html! {
        @if sheet.assignment.is_second {
            p #second .notice { (language.say("This is a second count. Do not ask for the first board's figures.")) }
        }
        p { (language.say("Count without looking at the protocol. Leave a field empty if it has no ballots.")) }
        @if view.state().definition().constituencies().len() > 1 {
            p { (language.say("Count only the ballots of the constituencies below.")) }
        }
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
            @if form.has(QUERIED_FIELD) {
                input type="hidden" name=(QUERIED_FIELD) value=(form.text(QUERIED_FIELD));
                @let label = language.say("We have counted both again, and they really differ");
                (FormField::checkbox("recounted", label).state(form))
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
    render_page(view, &task.path(), &unit_title(view, task, language), language, &main)
}

fn review_pile(pile: &Pile<'_>, counts: &[u64], entry: &BoardEntry, language: Language) -> Html {
    let is_mismatch = entry.count.mismatches.contains(&pile.constituency.number);
    html! {
        h2 { (pile_title(pile, language)) }
        @if is_mismatch && entry.lacks_code {
            p.notice.uncompared {
                (language.say("Without the audit code, these figures cannot be compared with the protocol."))
            }
        } @else if is_mismatch {
            p.notice.bad.mismatch {
                (language.say("These figures do not match the protocol. Count once more before you sign."))
            }
        } @else if pile.commitment.is_some() {
            p.match { (language.say("These figures match the protocol. Only that fact will be published.")) }
        }
        table data-whose=(Whose::Contest(pile.constituency.number)) {
            @for (index, ((_, label), count)) in pile.fields(language).zip(counts).enumerate() {
                tr data-figure="typed" data-whose=(Whose::Choice(index)) { th scope="row" { (label) } td.n { (count) } }
            }
        }
    }
}

pub(super) fn render_review(
    view: &BoardView,
    sheet: &CountSheet<'_>,
    entry: &BoardEntry,
    form: &FormData,
    language: Language,
) -> Response {
    let task = sheet.assignment.task;
    let condition = entry.count.condition.known().unwrap_or(BallotCondition::Intact);
    let consequence = language.say("This counts as the largest possible error, so more units may have to be counted.");
    let main = html! {
        (form.render_errors(language))
        p { strong { (condition_label(condition, language)) } }
        @for (pile, counts) in sheet.piles.iter().zip(&entry.piles) {
            (review_pile(pile, counts, entry, language))
        }
        @if let Some(label) = sheet.line_label(language).filter(|_| condition == BallotCondition::Intact) {
            p { (label) ": " strong data-figure="typed" { (entry.count.line) } }
        }
        @if entry.is_unbalanced {
            p #unbalanced .notice.bad {
                (language.say("This figure does not fit the number of ballots. Sign only if both are right."))
            }
        }
        @if condition != BallotCondition::Intact || !entry.count.mismatches.is_empty() { p.waits { (consequence) } }
        h2 { (language.say("Signatures of the board")) }
        p { (language.say("A signed count is final. It does not replace the protocol.")) }
        form method="post" autocomplete="off" {
            @for name in sheet.field_names().iter().filter(|name| form.has(name)) {
                input type="hidden" name=(name) value=(form.text(name));
            }
            @let label = language.say("None of us is a member of this station's commission");
            (FormField::checkbox("independent", label).state(form))
            @for (field, member) in view.signers(task) {
                @let organisation = organisation_title(view, &member.organisation, language);
                @let label = say!(language, "Passphrase of {organisation}", organisation);
                (FormField::password(&field, &label).hint(&fingerprint(&member.key.public_key())).state(form))
            }
            button #sign name="step" value="sign" { (language.say("Sign and submit the count")) }
            " "
            button #edit .quiet name="step" value="edit" { (language.say("Change the figures")) }
        }
    };
    render_page(view, &task.path(), &unit_title(view, task, language), language, &main)
}

/// Renders the page for a unit whose count this board has signed. Once the count is published, the page shows its
/// findings.
pub(super) fn render_finding(view: &BoardView, task: Task, language: Language) -> Response {
    let content = if view.awaits_publication(task) {
        html! {
            (notice(language.say("The count has been accepted, and is waiting to be published.")))
            (refresh_button(language))
        }
    } else if let Some(count) = view.own_counts(task).pop() {
        render_recorded(view, task, count, language)
    } else {
        return redirect(language, "");
    };
    let main = html! {
        (content)
        p { a #next .button href=(url(language, "")) { (language.say("Back to the list of units")) } }
    };
    render_page(view, &task.finding_path(), &unit_title(view, task, language), language, &main)
}

fn render_recorded(view: &BoardView, task: Task, count: &RecordedAuditCount, language: Language) -> Html {
    let audits = view.audit.status.iter().flat_map(|status| &status.constituencies);
    let audits = audits.filter(|audit| audit.plan_leaf == task.plan_leaf && count.covers(audit.constituency));
    let findings =
        audits.filter_map(|audit| Some((audit.constituency, audit.sample.iter().find(|one| one.unit == task.unit)?)));
    let board: Vec<&str> = count.board.iter().map(|name| organisation_title(view, name, language)).collect();
    let board = board.join(", ");
    let wording = TextOptions::for_election(view.state().definition(), language);
    html! {
        p #recorded {
            (say!(language, "The count is recorded in entry {leaf}, signed by {board}.", leaf = count.leaf, board))
        }
        ul { @for (constituency, sampled) in findings {
            @let finding = sampled.count.as_ref().map(|count| count.finding.slug());
            li data-finding=[if sampled.needs_second_count { Some("impossible") } else { finding }] {
                @if !wording.omits(constituency) { (language.say("Constituency")) " " (constituency) ": " }
                (words::unit_finding(language, sampled))
            }
        } }
        (audit_state(view, language))
    }
}
