//! The table of the candidates for whom the hand count differs from the scanner's.
//!
//! It is shown only once both members have typed the protocol, so that neither copies the scanner's figures.

use crate::pages::PageState;
use maud::{Html, html};
use tamga_author::paper_protocol::Figures;
use tamga_protocol_form::FieldGroup;
use tamga_words::Language;

/// Renders the rows of one ballot that differ from the scanner's counts, or nothing if there are none.
pub(super) fn render(site: &PageState, ballot: &FieldGroup, figures: &Figures, language: Language) -> Html {
    let Some(machine) = site.desk().context().scanned_counts(ballot.constituency) else { return html! {} };
    let rows = ballot.fields.iter().map(|(field, title)| {
        let scanned = machine.get(field.place as usize).copied().unwrap_or(0);
        (title, scanned, figures.get(field).copied().map_or(0, u64::from))
    });
    let rows: Vec<_> = rows.filter(|(_, scanned, counted)| scanned != counted).collect();
    html! {
        @if !rows.is_empty() {
            table.scanner-differences {
                caption { (language.say("Your count differs from the scanner's")) }
                tr {
                    th scope="col" { (ballot.title) }
                    th.n scope="col" { (language.say_as("station page", "Scanner")) }
                    th.n scope="col" { (language.say_as("station page", "By hand")) }
                    th.n scope="col" { (language.say_as("station page", "Difference")) }
                }
                @for (title, scanned, counted) in rows {
                    tr {
                        th scope="row" { (title) }
                        td.n { (scanned) }
                        td.n { (counted) }
                        td.n { (if counted > scanned { "+" } else { "−" }) (counted.abs_diff(scanned)) }
                    }
                }
            }
        }
    }
}
