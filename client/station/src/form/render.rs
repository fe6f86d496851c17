//! Renders the form's inputs, and tables of what was typed.

use super::{FieldGroup, ProtocolForm, pile};
use crate::storage::{Field, Figures};
use maud::{Markup, html};
use std::collections::BTreeMap;
use tamga_ledger::kinds::Constituency;
use tamga_web::FormData;
use tamga_words::{Language, say};

/// The content of the inputs wherever the submitted form has no value or error of its own.
#[derive(Debug, Default)]
pub struct Prefill {
    pub(crate) figures: Figures,
    pub(crate) messages: BTreeMap<Field, String>,
    pub(crate) focus: Option<Field>,
}

impl Prefill {
    /// Leaves all inputs empty, and puts the cursor into one.
    #[must_use]
    pub fn with_focus(focus: Option<Field>) -> Self {
        Self { focus, ..Self::default() }
    }
}

impl ProtocolForm<'_> {
    /// Renders the inputs of `groups`, with all piles together at the end.
    #[must_use]
    pub fn render_groups(&self, groups: &[FieldGroup], prefill: &Prefill, form: &FormData) -> Markup {
        html! {
            @for group in groups.iter().filter(|group| !group.is_remote) {
                fieldset {
                    legend { (self.render_title(group)) }
                    @for (field, label) in &group.fields { (self.render_row(*field, &html! { (label) }, prefill, form)) }
                }
            }
            (self.render_piles(self.language.say("Piles of other constituencies"), groups, prefill, form))
        }
    }

    /// Renders the inputs of the piles among `groups`, or nothing if there is none.
    #[must_use]
    pub fn render_piles(&self, legend: &str, groups: &[FieldGroup], prefill: &Prefill, form: &FormData) -> Markup {
        html! {
            @if groups.iter().any(|group| group.is_remote) {
                fieldset {
                    legend { (legend) }
                    p.hint #piles-hint { (pile::explain(self.language)) }
                    @for group in groups {
                        @if let Some(ballot) = self.remote_ballot(group.constituency) {
                            (self.render_pile(group, ballot, prefill, form))
                        }
                    }
                }
            }
        }
    }

    /// Renders one table row for each pile: its constituency, its ballots, and its votes as they are typed.
    pub(crate) fn render_pile_rows(&self, figures: &Figures) -> Markup {
        let piles = self.vote_groups().into_iter().filter(|group| group.is_remote);
        let votes = |field: &Field| figures.get(field).copied().map_or(0, u64::from);
        html! {
            @for (ballot, group) in self.sheet.others.iter().zip(piles) {
                @let positions = pile::list_numbers(ballot).into_iter().zip(&group.fields).enumerate();
                @let marked = positions.filter(|(_, (_, (field, _)))| votes(field) > 0);
                tr data-pile=(ballot.number) {
                    td.n { (ballot.number) }
                    td.n { (group.fields.iter().map(|(field, _)| votes(field)).sum::<u64>()) }
                    td {
                        strong { (pile::format(ballot, |field| Some(votes(&field).to_string()))) }
                        small {
                            @for (place, (number, (_, label))) in marked {
                                span { @if place >= ballot.candidates.len() { (number) ". " } (label) } " "
                            }
                        }
                    }
                }
            }
        }
    }

    fn render_title(&self, group: &FieldGroup) -> Markup {
        let known = self.known.as_ref().filter(|_| group.constituency > 0);
        html! {
            (group.title)
            @if let Some(count) = known.and_then(|known| known.handed_out(group.constituency)) {
                span.hint { " · " (say!(self.language, "handed out here: {count}", count)) }
            }
        }
    }

    /// Renders one figure's label, its input, and a message beside it.
    #[must_use]
    pub fn render_row(&self, field: Field, label: &Markup, prefill: &Prefill, form: &FormData) -> Markup {
        let name = self.field_name(field);
        let value = form.get(&name).map(str::to_owned).or_else(|| prefill.figures.get(&field).map(u32::to_string));
        let error = form.error(&name);
        let has_focus = error.is_some() || (prefill.focus == Some(field) && !form.has_errors());
        html! {
            div.row {
                label for=(name) { (label) }
                input id=(name) name=(name) inputmode="numeric" maxlength="12" autocomplete="off" value=[value]
                    aria-invalid=[error.map(|_| "true")] aria-describedby={ (name) "-error" } autofocus[has_focus];
                output id={ (name) "-error" } for=(name) data-about=(name) {
                    (error.or_else(|| prefill.messages.get(&field).map(String::as_str)).unwrap_or_default())
                }
            }
        }
    }

    fn render_pile(&self, group: &FieldGroup, ballot: &Constituency, prefill: &Prefill, form: &FormData) -> Markup {
        let name = pile::input_name(ballot);
        let typed = Some(self.read_pile(ballot, form)).filter(|typed| !typed.is_empty() || form.has(&name));
        let value = typed.unwrap_or_else(|| pile::format(ballot, |one| prefill.figures.get(&one).map(u32::to_string)));
        let error = form.error(&name);
        let is_first = prefill.focus.is_some_and(|field| field.constituency == ballot.number);
        let message = group.fields.iter().find_map(|(field, _)| prefill.messages.get(field));
        let about: Vec<_> = group.fields.iter().map(|(field, _)| self.field_name(*field)).collect();
        html! {
            div.row.pile {
                label for=(name) { (self.render_title(group)) }
                input id=(name) name=(name) autocomplete="off" value=(value) aria-invalid=[error.map(|_| "true")]
                    aria-describedby={ (name) "-error piles-hint" }
                    autofocus[error.is_some() || (is_first && !form.has_errors())];
                output id={ (name) "-error" } for=(name) data-about=(about.join(" ")) {
                    (error.or_else(|| message.map(String::as_str)).unwrap_or_default())
                }
                p.hint {
                    @for (number, (_, label)) in pile::list_numbers(ballot).iter().zip(&group.fields).skip(ballot.candidates.len()) {
                        span { (number) ". " (label) } " "
                    }
                }
            }
        }
    }
}

/// Renders the figures entered in a group of fields, so that members can check them. For remote ballots, only the
/// positions with votes are listed.
#[must_use]
pub fn render_table(group: &FieldGroup, figures: &Figures, language: Language) -> Markup {
    let rows = group.fields.iter().map(|(field, title)| (title, figures.get(field).copied().unwrap_or(0)));
    let rows: Vec<_> = rows.filter(|(_, figure)| *figure > 0 || !group.is_remote).collect();
    let total: u64 = rows.iter().map(|(_, figure)| u64::from(*figure)).sum();
    html! {
        table.figures-typed {
            caption { (group.title) }
            @for (title, figure) in &rows { tr { td { (title) } td.n { (figure) } } }
            @if group.constituency > 0 { tr.total { td { (language.say("Total")) } td.n { (total) } } }
        }
    }
}
