//! A report on the copies that an inbox has filed or withholds, for the coordinator and the commands.

use maud::{Html, html};
use serde::{Deserialize, Serialize};
use tamga_labels::places::unit_code;
use tamga_ledger::definition::Definition;
use tamga_ledger::kinds::Title;
use tamga_ledger::record::UnitId;
use tamga_words::{Language, ToMessage, say};

pub(super) const REPORT_FILE: &str = "report.json";
/// The most units that a text lists for one reason. JSON has all of them.
const UNITS_SHOWN_MAX: usize = 20;
/// The most reasons that the overview lists.
const NOTICES_SHOWN_MAX: usize = 50;

/// The outcome of one pass.
#[derive(Debug, Clone, Default, Serialize, Deserialize)]
pub struct FilingReport {
    /// The number of confirmed copies that the published ledger holds in their current form.
    pub filed: usize,
    /// How many of those have their photograph on a majority of the nodes.
    pub photographs: usize,
    /// The number of copies and withdrawals that wait for a later batch.
    pub waiting: usize,
    /// The copies and photographs that are withheld or need attention.
    pub held: Notices,
    /// Why the last attempt of a served inbox failed. The other fields are then those of an earlier pass.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(super) failure: Option<Title>,
}

impl FilingReport {
    fn summarise(&self, language: Language) -> String {
        let Self { filed, photographs, waiting, .. } = self;
        say!(
            language,
            "Copies on the ledger: {filed}; with a photograph: {photographs}; waiting for a batch: {waiting}",
            filed,
            photographs,
            waiting
        )
    }

    /// Returns the report as lines of text.
    #[must_use]
    pub fn text(&self, definition: &Definition, language: Language) -> String {
        format!("{}\n{}", self.summarise(language), self.held.lines(definition, language).join("\n"))
    }

    pub(super) fn render(&self, definition: &Definition, language: Language) -> Html {
        html! {
            p data-filed=(self.filed) data-photographs=(self.photographs) { (self.summarise(language)) }
            @if let Some(failure) = &self.failure {
                @let reason = language.select(&failure.ky, &failure.ru, &failure.en);
                p { strong { (say!(language, "Filing has failed, and will be tried again: {reason}", reason)) } }
            }
            @if !self.held.0.is_empty() {
                ul { @for line in self.held.lines(definition, language).iter().take(NOTICES_SHOWN_MAX) { li { (line) } } }
            }
        }
    }
}

/// Reasons, each with the units that it applies to.
#[derive(Debug, Clone, Default, Serialize, Deserialize)]
pub struct Notices(Vec<Notice>);

#[derive(Debug, Clone, Serialize, Deserialize)]
struct Notice {
    /// A stable name for programs.
    reason: String,
    text: Title,
    /// Empty if the notice is about the whole inbox.
    units: Vec<UnitId>,
}

impl Notices {
    pub(super) fn add(&mut self, unit: Option<UnitId>, reason: &str, describe: impl Fn(Language) -> String) {
        let english = describe(Language::En);
        match self.0.iter_mut().find(|notice| notice.text.en == english) {
            Some(notice) => notice.units.extend(unit),
            None => {
                let text = in_all_languages(describe);
                self.0.push(Notice { reason: reason.to_owned(), text, units: unit.into_iter().collect() });
            }
        }
    }

    /// Adds a unit whose figures cannot be filed because of `error`.
    pub(super) fn add_unfiled(&mut self, unit: UnitId, reason: &str, error: &impl ToMessage) {
        self.add(Some(unit), reason, |language| {
            say!(language, "Not filed: {reason}", reason = language.translate_error(error))
        });
    }

    /// Returns one line of text for each reason.
    #[must_use]
    pub fn lines(&self, definition: &Definition, language: Language) -> Vec<String> {
        let name = |unit: &UnitId| {
            if unit.is_mobile() { unit_code(definition, *unit) } else { definition.station_code(unit.station) }
        };
        let line = |Notice { text, units, .. }: &Notice| {
            let text = language.select(&text.ky, &text.ru, &text.en);
            let names = units.iter().take(UNITS_SHOWN_MAX).map(name).collect::<Vec<_>>().join(", ");
            match units.len() {
                0 => text.to_owned(),
                1..=UNITS_SHOWN_MAX => format!("{names}. {text}"),
                all => format!("{names} … ({all}). {text}"),
            }
        };
        self.0.iter().map(line).collect()
    }
}

pub(super) fn in_all_languages(describe: impl Fn(Language) -> String) -> Title {
    let [ky, ru, en] = Language::ALL.map(describe);
    Title { ky, ru, en }
}
