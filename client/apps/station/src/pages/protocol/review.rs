//! The steps between typing and signing: resolving differences, checking the figures, and choosing who signs.

use super::{render_figures_beside, render_restart};
use crate::pages::figures::protocol_form;
use crate::pages::reports::split_numbers;
use crate::pages::{PageState, members};
use crate::storage::CaseKind;
use crate::{Count, DeskError};
use maud::{Html, html};
use tamga_author::paper_protocol::{Field, Figures, Sheet};
use tamga_ledger::ids::KeyId;
use tamga_protocol_form::{Finding, Prefill, Severity};
use tamga_web::{FormData, FormField, error_notice, notice, url};
use tamga_words::Language;

/// The name of the checkbox that members must tick before they can sign a protocol whose figures the ledger will flag.
const RECOUNTED: &str = "recounted";

pub(super) fn render(site: &PageState, sheet: &Sheet<'_>, count: &Count, form: &FormData, language: Language) -> Html {
    let differing = count.unresolved_fields();
    let (fields, problem) = match differing.is_empty() {
        false => (
            differing,
            language.say("The two members typed different figures here. Check the paper protocol together."),
        ),
        true => (
            contradicting_fields(&protocol_form(site, sheet, language).check(&count.figures())),
            language.say(
                "Both members typed the same figures, but they do not add up. If the paper protocol is wrong, correct \
                 it first.",
            ),
        ),
    };
    html! {
        @if fields.is_empty() {
            (render_review(site, sheet, count, form, language))
        } @else {
            (error_notice(problem))
            (render_recheck(site, sheet, count, &fields, form, language))
            (render_restart(language))
        }
    }
}

/// Returns the fields with contradictory figures that prevent the protocol from being signed.
fn contradicting_fields(findings: &[Finding]) -> Vec<Field> {
    let contradictions = findings.iter().filter(|finding| finding.severity == Severity::Contradiction);
    contradictions.flat_map(|finding| finding.fields.iter().copied()).collect()
}

/// Renders `fields` so that the members can recheck them against the paper protocol. If two members typed different
/// figures for a field, both are shown.
fn render_recheck(
    site: &PageState,
    sheet: &Sheet<'_>,
    count: &Count,
    fields: &[Field],
    form: &FormData,
    language: Language,
) -> Html {
    let protocol = protocol_form(site, sheet, language);
    let mut groups = protocol.groups();
    groups.iter_mut().for_each(|group| group.fields.retain(|(field, _)| fields.contains(field)));
    groups.retain(|group| !group.fields.is_empty());
    let first = groups.iter().flat_map(|group| &group.fields).map(|(field, _)| *field).next();
    let figures = count.figures();
    let prefill = Prefill { messages: protocol.check_so_far(&figures), figures, focus: first };
    let both_versions = |field: &Field| {
        html! {
            @if count.figure(*field).is_none() {
                @for typed in &count.typed {
                    span.typed { (typed.by) ": " (typed.figures.get(field).copied().unwrap_or(0)) }
                }
            }
        }
    };
    html! {
        form.recheck method="post" action=(url(language, "/protocol")) autocomplete="off" data-figures {
            input type="hidden" name="step" value="settle";
            @for group in &groups {
                fieldset {
                    legend { (group.title) }
                    @for (field, title) in &group.fields {
                        (protocol.render_row(*field, &html! { (title) (both_versions(field)) }, &prefill, form))
                    }
                }
            }
            button { (language.say("These figures match the paper")) }
        }
    }
}

/// Renders the figures that both members typed, with any warnings about them, and asks who will sign.
fn render_review(site: &PageState, sheet: &Sheet<'_>, count: &Count, form: &FormData, language: Language) -> Html {
    let figures = count.figures();
    let findings = protocol_form(site, sheet, language).check(&figures);
    let seals = count.seals.as_ref().map(|seals| seals.join(" ")).unwrap_or_default();
    let blank = FormData::default();
    let sent = if form.text("step") == "draft" { form } else { &blank };
    let label = language.say("Seal numbers on the packed ballots, separated by spaces");
    let seals = FormField::text("seals", label).value(seals).state(sent);
    let panel = html! {
        form id="draft" method="post" action=(url(language, "/protocol")) autocomplete="off" {
            input type="hidden" name="step" value="draft";
            @if needs_confirmation(&findings) {
                (FormField::checkbox(RECOUNTED,
                    language.say("We have counted again and this is correct. Sign anyway.")).state(sent))
            }
            @if form.has_errors() { (seals) } @else { (seals.autofocus()) }
            (members::render_signer_choice(site, language, sent))
            (render_dissent_choice(site, sent, language))
            button { (language.say("Sign these figures")) }
        }
    };
    html! {
        @let text = language.say("Both members typed the same figures. Check them against the paper protocol once more.");
        @if needs_confirmation(&findings) { p { (text) } } @else { (notice(text)) }
        @for finding in &findings { p.notice.bad[finding.severity > Severity::Note] { (finding.text) } }
        (render_figures_beside(site, sheet, &figures, &panel, language))
        details open[form.text("step") == "settle"] {
            summary { (language.say("Correct a figure")) }
            (render_recheck(site, sheet, count, &sheet.fields(), form, language))
        }
        (render_restart(language))
    }
}

/// Returns whether the ledger would flag the figures.
fn needs_confirmation(findings: &[Finding]) -> bool {
    findings.iter().any(|finding| finding.severity > Severity::Note)
}

/// Renders a checkbox for each member who may dissent. The box is pre-ticked if the member has filed a dissenting
/// opinion.
fn render_dissent_choice(site: &PageState, sent: &FormData, language: Language) -> Html {
    let opinions = site.desk().context().cases().into_iter().filter(|case| case.statement.kind == CaseKind::Dissent);
    let authors: Vec<KeyId> = opinions.map(|case| case.author).collect();
    let members = site.members();
    let is_sent = (0..members.len()).any(|index| sent.has(&format!("dissents{index}")));
    html! {
        details id="dissent" open[is_sent || !authors.is_empty()] {
            summary { (language.say("A member disagrees with the protocol")) }
            fieldset {
                legend { (language.say("Members with a dissenting opinion")) }
                p.hint { (language.say("They may sign or not. The ledger shows their dissent with the protocol.")) }
                @for (index, member) in members.iter().enumerate() {
                    @let has_filed = site.public_key(member).is_ok_and(|key| authors.contains(&key.id()));
                    (FormField::checkbox(&format!("dissents{index}"), &member.name)
                        .value(if has_filed { "yes" } else { "" })
                        .state(sent))
                }
                p { a href=(url(language, "/cases")) { (language.say("File the text of the opinion")) } }
            }
        }
    }
}

/// Saves the figures that the members have rechecked together. If any are invalid, adds errors to the form instead.
pub(super) fn resolve(site: &PageState, form: &mut FormData, language: Language) -> Result<(), DeskError> {
    let Some(sheet) = site.desk().sheet(None, &[]) else { return Ok(()) };
    let protocol = protocol_form(site, &sheet, language);
    let sent: Vec<Field> = sheet.fields().into_iter().filter(|field| form.has(&protocol.field_name(*field))).collect();
    let parse = |field: Field| Some((field, form.number(&protocol.field_name(field), language)?));
    let figures: Figures = sent.into_iter().filter_map(parse).collect();
    if form.has_errors() { Ok(()) } else { site.desk().resolve_figures(figures) }
}

/// Drafts the protocol for the chosen members to sign, or adds errors to the form.
pub(super) fn draft(site: &PageState, form: &mut FormData, language: Language) -> Result<(), DeskError> {
    let desk = site.desk();
    let figures = desk.day().count.unwrap_or_default().figures();
    // If the page was out of date, the next one shows what is wrong.
    let findings = desk.sheet(None, &[]).map(|sheet| protocol_form(site, &sheet, language).check(&figures));
    let Some(findings) = findings.filter(|findings| contradicting_fields(findings).is_empty()) else { return Ok(()) };
    if needs_confirmation(&findings) && !form.has(RECOUNTED) {
        let text = language.say("The ledger will flag these figures. Count again, then correct or confirm them.");
        form.reject(RECOUNTED, text);
    }
    let keys = members::chosen_keys(site, form, language);
    let Some(keys) = keys.filter(|_| !form.has_errors()) else { return Ok(()) };
    let members = site.members().into_iter().enumerate();
    let dissenting = members.filter(|(index, _)| form.has(&format!("dissents{index}")));
    let dissenting: Vec<KeyId> =
        dissenting.filter_map(|(_, member)| Some(site.public_key(&member).ok()?.id())).collect();
    desk.counting().draft_protocol_with_dissent(&keys, split_numbers(form.text("seals")), &dissenting)
}
