//! The steps of a counting rule, and a chart of the lists' seats, for the full report.

use super::from_ledger;
use crate::court::facts::Facts;
use maud::{Html, html};
use tamga_labels::counting::{Step, explain, national_seats};
use tamga_labels::names::candidate_name;
use tamga_words::Language;

/// How a counting rule reaches the outcome. It is empty without a rule, and without the whole ledger.
#[derive(Default)]
pub(super) struct Calculation {
    pub(super) title: String,
    pub(super) steps: Vec<Step>,
    /// The name and seats of each list that has any, largest first.
    seats: Vec<(String, u32)>,
    are_seats_final: bool,
}

impl Calculation {
    pub(super) fn new(facts: &Facts<'_>, language: Language) -> Self {
        let result = facts
            .ledger
            .and_then(|ledger| ledger.result.as_ref().or_else(|| ledger.parallel.as_ref()?.by_rule.as_ref()));
        let Some(result) = result else { return Self::default() };
        let chamber = national_seats(facts.definition, [result]);
        let seated = chamber.iter().flat_map(|chamber| chamber.seated());
        let seats = seated.map(|one| (candidate_name(one.list, language).into_owned(), one.seats)).collect();
        Self {
            title: from_ledger(language.say("How the outcome is calculated")),
            steps: explain(facts.definition, result, language),
            seats,
            are_seats_final: result.is_decided() && result.allocation().is_none_or(|seats| seats.is_final),
        }
    }

    pub(super) fn html(&self, language: Language) -> Html {
        html! {
            @if !self.steps.is_empty() { h2 { (self.title) } }
            @for (number, step) in (1_u32..).zip(&self.steps) {
                p { (number) ". " (step.text) }
                @if let Some(table) = &step.table {
                    table.counts.step {
                        tr { @for heading in &table.headings { th scope="col" { (heading) } } }
                        @for (name, figures) in table.rows.iter().filter_map(|row| row.split_first()) {
                            tr { th scope="row" { (name) } @for figure in figures { td { (figure) } } }
                        }
                    }
                }
            }
            (self.chart(language))
        }
    }

    fn chart(&self, language: Language) -> Html {
        let Some((_, most)) = self.seats.first() else { return html! {} };
        html! {
            table.counts.step {
                caption {
                    @if self.are_seats_final { (language.say("Seats")) } @else { (language.say("Provisional seats")) }
                }
                @for (name, seats) in &self.seats {
                    tr {
                        th scope="row" { (name) }
                        td { (seats) }
                        td style="width:45%" {
                            svg viewBox={ "0 0 " (most) " 1" } preserveAspectRatio="none" width="100%" height="12"
                                aria-hidden="true" { rect width=(seats) height="1" fill="#0b3d91" {} }
                        }
                    }
                }
            }
        }
    }
}
