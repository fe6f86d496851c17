//! Names the place that a court bundle is about.

use crate::report::is_single_office;
use tamga_labels::names::station_title;
use tamga_labels::places;
use tamga_ledger::court::Subject;
use tamga_ledger::definition::Definition;
use tamga_words::Language;

/// Describes the station or constituency that a court bundle is about, if the definition includes it.
pub(super) fn describe_location(subject: &Subject, definition: &Definition, language: Language) -> Option<String> {
    let constituency = |number: u32| {
        if is_single_office(definition) {
            return None;
        }
        let title = &definition.constituency(number)?.title;
        let name = language.select(&title.ky, &title.ru, &title.en);
        Some(format!("{} № {number}, {name}", language.say("constituency")))
    };
    match subject {
        Subject::Station(number) => {
            let station = definition.station(*number)?;
            let title = places::distinct_title(definition, *number);
            let title = title.map(|title| station_title(title, station.station_kind, language));
            Some(title.into_iter().chain(constituency(station.constituency)).collect::<Vec<_>>().join("; "))
        }
        Subject::Constituency(number) => constituency(*number),
        Subject::Records(_) => None,
    }
}
