//! The form in which one member types the protocol. The other member's figures are hidden.

use super::render_restart;
use crate::pages::PageState;
use crate::pages::figures::{protocol_form, sheet};
use crate::{Count, DeskError, MemberFigures};
use axum::Json;
use axum::extract::State;
use axum::http::StatusCode;
use axum::response::{IntoResponse as _, Response};
use maud::{Html, html};
use std::collections::BTreeMap;
use std::sync::Arc;
use tamga_author::paper_protocol::{Field, Sheet};
use tamga_protocol_form::{Prefill, other_constituency_numbers};
use tamga_web::{FormData, FormField, PageLanguage, url};
use tamga_words::{Language, say};

/// Validates the figures typed so far, and returns the messages as JSON for the page's script.
pub(super) async fn check(
    State(site): State<Arc<PageState>>,
    PageLanguage(language): PageLanguage,
    mut form: FormData,
) -> Response {
    let Some(sheet) = sheet(&site, &form) else { return StatusCode::NOT_FOUND.into_response() };
    let protocol = protocol_form(&site, &sheet, language);
    let messages = protocol.check_so_far(&protocol.parse(&protocol.groups(), &mut form)).into_iter();
    Json(messages.map(|(field, text)| (protocol.field_name(field), text)).collect::<BTreeMap<_, _>>()).into_response()
}

pub(super) fn render(site: &PageState, sheet: &Sheet<'_>, count: &Count, form: &FormData, language: Language) -> Html {
    let names = site.members().into_iter().map(|member| member.name);
    let typists = names.filter(|name| count.typed.iter().all(|typed| typed.by != *name));
    let typists: Vec<_> = typists.map(|name| (name.clone(), name)).collect();
    html! {
        p {
            @match count.typed.first() {
                None => (language.say("Two members each type in the paper protocol, one after the other.")),
                Some(first) => {
                    (say!(
                        language,
                        "{name} has typed in the protocol. Another member must now type it in from the paper.",
                        name = first.by
                    ))
                }
            }
        }
        @if !sheet.has_known_lines() {
            p.waits {
                (language.say("This program does not recognise the lines of this form. Type in every figure from the \
                     paper."))
            }
        }
        form method="post" action=(url(language, "/protocol")) autocomplete="off" data-figures
            data-check=(url(language, "/protocol/check")) {
            input type="hidden" name="step" value="type";
            input type="hidden" name="form" value=(sheet.form.code);
            input type="hidden" name="also" value=(other_constituency_numbers(sheet));
            @if form.has("closed") { input type="hidden" name="closed" value="yes"; }
            div.inline { (FormField::select("by", language.say("Who is typing?"), typists).state(form)) }
            (render_groups(site, sheet, count, form, language))
            button { (language.say("Finish typing")) }
        }
        @if count.typed.is_empty() { (render_sheet_choices(site, sheet, form,
            language)) } @else { (render_restart(language)) }
        script src="/protocol.js" defer {}
    }
}

/// Renders the protocol form's lines next to the vote count fields. This keeps any message about a line visible while a
/// member types the vote counts.
fn render_groups(site: &PageState, sheet: &Sheet<'_>, count: &Count, form: &FormData, language: Language) -> Html {
    let mut known = site.desk().known_figures(sheet);
    // The first member edits the protocol that is being corrected. The second still types all of it from the paper.
    if let Some(corrected) = site.desk().day().corrected.filter(|_| count.corrects.is_some() && !count.has_begun()) {
        known.extend(corrected.figures());
    }
    let protocol = protocol_form(site, sheet, language);
    let groups = protocol.groups();
    let messages = match form.has("step") {
        true => protocol.check_so_far(&protocol.parse(&groups, &mut form.clone())),
        false => BTreeMap::new(),
    };
    let is_empty = |field: &Field| {
        form.get(&protocol.field_name(*field)).map_or_else(|| !known.contains_key(field), str::is_empty)
    };
    let first = sheet.fields().into_iter().find(is_empty).unwrap_or(Field { constituency: 0, place: 0 });
    let prefill = Prefill { figures: known, messages, focus: Some(first) };
    let (lines, votes) = groups.split_at(1);
    html! {
        div.columns.entry {
            div { (protocol.render_groups(lines, &prefill, form)) }
            div { (protocol.render_groups(votes, &prefill, form)) }
        }
    }
}

/// Renders the controls for switching to another protocol form and for adding constituencies. Members add a
/// constituency if they find ballots that this desk did not issue. They may need to do so while entering figures, so
/// the page's script preserves the figures typed so far.
fn render_sheet_choices(site: &PageState, sheet: &Sheet<'_>, form: &FormData, language: Language) -> Html {
    let forms: Vec<_> = site.desk().forms().into_iter().map(|form| (form.code.clone(), form.code.clone())).collect();
    let has_constituencies = site.desk().definition().constituencies().len() > 1;
    html! {
        @if has_constituencies || forms.len() > 1 {
            details {
                summary { (language.say("The boxes contained ballots for another constituency")) }
                form method="post" action=(url(language, "/protocol")) autocomplete="off" {
                    input type="hidden" name="step" value="show";
                    @if form.has("closed") { input type="hidden" name="closed" value="yes"; }
                    @if forms.len() > 1 {
                        (FormField::select("form", language.say("Form"), forms).value(&sheet.form.code))
                    }
                    (FormField::number("also", language.say("Constituency numbers, separated by spaces"))
                        .value(other_constituency_numbers(sheet)))
                    button.quiet { (language.say("Add these constituencies")) }
                }
            }
        }
    }
}

/// Saves one member's figures, or adds errors to the form.
pub(super) fn save(site: &PageState, form: &mut FormData, language: Language) -> Result<(), DeskError> {
    let Some(sheet) = sheet(site, form) else { return Ok(()) };
    let protocol = protocol_form(site, &sheet, language);
    let figures = protocol.parse(&protocol.groups(), form);
    let by = form.get("by").unwrap_or_default().to_owned();
    // Ignore a double submit. An error page would show these figures to the next member, who must type independently.
    let is_same = |typed: &MemberFigures| typed.by == by && typed.figures == figures;
    if form.has_errors() || site.desk().day().count.is_some_and(|count| count.typed.iter().any(is_same)) {
        return Ok(());
    }
    let is_member = site.members().iter().any(|member| member.name == by);
    if !is_member || !site.desk().type_in(&sheet, &by, figures)? {
        form.reject("", language.say("A different member must type the protocol the second time."));
    }
    Ok(())
}
