//! Renders the form's inputs, and tables of what was typed.

use super::{FieldGroup, ProtocolForm, pile};
use maud::{Html, html};
use std::collections::BTreeMap;
use tamga_author::paper_protocol::{Field, Figures};
use tamga_web::FormData;
use tamga_words::{Language, say};

/// The content of the inputs wherever the submitted form has no value or error of its own.
#[derive(Debug, Default)]
pub struct Prefill {
    /// The figure in each input.
    pub figures: Figures,
    /// The message beside each input.
    pub messages: BTreeMap<Field, String>,
    /// The input that gets the focus.
    pub focus: Option<Field>,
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
    pub fn render_groups(&self, groups: &[FieldGroup], prefill: &Prefill, form: &FormData) -> Html {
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
    pub fn render_piles(&self, legend: &str, groups: &[FieldGroup], prefill: &Prefill, form: &FormData) -> Html {
        html! {
            @if groups.iter().any(|group| group.is_remote) {
                fieldset {
                    legend { (legend) }
                    p.hint { (self.language.say("Type the votes beside each name. A blank field counts as 0.")) }
                    @for group in groups.iter().filter(|group| group.is_remote) {
                        (self.render_pile(group, prefill, form))
                    }
                }
            }
        }
    }

    /// Renders one table row for each pile: its constituency, its ballots, and the choices that have votes.
    pub fn render_pile_rows(&self, figures: &Figures) -> Html {
        let piles = self.vote_groups().into_iter().filter(|group| group.is_remote);
        let votes = |field: &Field| figures.get(field).copied().map_or(0, u64::from);
        html! {
            @for group in piles {
                tr data-pile=(group.constituency) {
                    td.n { (group.constituency) }
                    td.n { (group.fields.iter().map(|(field, _)| votes(field)).sum::<u64>()) }
                    td { @for (field, label) in group.fields.iter().filter(|(field, _)| votes(field) > 0) {
                        span { (label) ": " strong { (votes(field)) } } " "
                    } }
                }
            }
        }
    }

    fn count_handed_out(&self, group: &FieldGroup) -> Option<u32> {
        self.known.as_ref().filter(|_| group.constituency > 0)?.handed_out(group.constituency)
    }

    fn render_title(&self, group: &FieldGroup) -> Html {
        html! {
            (group.title)
            @if let Some(count) = self.count_handed_out(group) {
                span.hint { " · " (say!(self.language, "handed out here: {count}", count)) }
            }
        }
    }

    /// Renders one figure's label, its input, and a message beside it.
    #[must_use]
    pub fn render_row(&self, field: Field, label: &Html, prefill: &Prefill, form: &FormData) -> Html {
        let name = self.field_name(field);
        let value = form.get(&name).map(str::to_owned).or_else(|| prefill.figures.get(&field).map(u32::to_string));
        let error = form.error(&name);
        let is_pile_rejected = field.place == 0 && form.error(&pile::error_name(field.constituency)).is_some();
        let has_focus = error.is_some() || is_pile_rejected || (prefill.focus == Some(field) && !form.has_errors());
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

    /// Renders a pile. With `data-ballots`, the station's script leaves it as soon as all its ballots are typed.
    fn render_pile(&self, group: &FieldGroup, prefill: &Prefill, form: &FormData) -> Html {
        let name = pile::error_name(group.constituency);
        let error = form.error(&name);
        html! {
            fieldset.pile id=(name) data-ballots=[self.count_handed_out(group)]
                aria-describedby=[error.map(|_| format!("{name}-error"))] {
                legend { (self.render_title(group)) }
                @if let Some(error) = error { p.error id={ (name) "-error" } { (error) } }
                @for (field, label) in &group.fields { (self.render_row(*field, &html! { (label) }, prefill, form)) }
            }
        }
    }
}

/// Renders the figures entered in a group of fields, so that members can check them. For remote ballots, only the
/// positions with votes are listed.
#[must_use]
pub fn render_table(group: &FieldGroup, figures: &Figures, language: Language) -> Html {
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
