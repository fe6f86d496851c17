//! Renders a summary as one A4 sheet, and as plain text.

use super::{Section, Summary};
use maud::{Html, html};
use std::fmt::Write as _;
use tamga_words::{Language, say};

impl Summary {
    /// Renders the first page of the court summary, excluding its heading. `scan` appears beside the table.
    pub(in crate::court) fn first_sheet(&self, scan: &Html, language: Language) -> Html {
        html! {
            p.status.annulled[self.headline.is_annulment || self.alarm.is_some()] {
                @if let Some(alarm) = &self.alarm { (alarm) " " }
                (self.headline.text)
            }
            (self.evidence.first_sheet(language))
            (self.acts.first_sheet(language))
            (self.irregularities.first_sheet(language))
            div.columns {
                div {
                    h2 { (self.comparison.title) }
                    @if let Some(table) = &self.table { (table.html) }
                    (self.comparison.first_lines(language))
                }
                div {
                    (scan)
                    (self.corrections.first_sheet(language))
                    (self.recounts.first_sheet(language))
                }
            }
            div.outcome data-stage=[self.stage.map(|stage| stage.slug())] { (self.outcome.first_sheet(language)) }
            div.sources { (self.sources.first_sheet(language)) }
        }
    }

    /// Renders the summary lines that did not fit on the first printed page.
    pub(in crate::court) fn continuation(&self, language: Language) -> Html {
        html! {
            (self.calculation.html(language))
            @for section in self.sections().into_iter().filter(|one| one.lines.len() > one.first_sheet_max) {
                h2 { (say!(language, "{title} (continued)", title = section.title)) }
                ul { @for line in section.lines.iter().skip(section.first_sheet_max) { li { (line) } } }
            }
        }
    }

    /// Renders every statement as plain text.
    pub(in crate::court) fn text(&self) -> String {
        let mut text = self.alarm.as_ref().map(|alarm| format!("{alarm}\n")).unwrap_or_default();
        let _ = writeln!(text, "{}", self.headline.text);
        if let Some(table) = &self.table {
            let _ = writeln!(text, "\n{}", table.text.join("\n"));
        }
        for section in self.sections().into_iter().filter(|section| !section.title.is_empty()) {
            let _ = writeln!(text, "\n{}", section.title);
            for line in &section.lines {
                let _ = writeln!(text, "  - {line}");
            }
        }
        if !self.calculation.steps.is_empty() {
            let lines = tamga_labels::counting::step_lines(&self.calculation.steps);
            let _ = writeln!(text, "\n{}\n  {}", self.calculation.title, lines.join("\n  "));
        }
        text.replace('\u{a0}', " ")
    }

    const fn sections(&self) -> [&Section; 8] {
        [
            &self.evidence,
            &self.acts,
            &self.irregularities,
            &self.comparison,
            &self.corrections,
            &self.recounts,
            &self.outcome,
            &self.sources,
        ]
    }
}

impl Section {
    fn first_sheet(&self, language: Language) -> Html {
        html! { @if !self.title.is_empty() { h2 { (self.title) } (self.first_lines(language)) } }
    }

    fn first_lines(&self, language: Language) -> Html {
        let count = self.lines.len().saturating_sub(self.first_sheet_max);
        html! {
            ul {
                @for line in self.lines.iter().take(self.first_sheet_max) { li { (line) } }
                @if count > 0 { li { em { (say!(language, "More in the full report: {count}.", count)) } } }
            }
        }
    }
}
