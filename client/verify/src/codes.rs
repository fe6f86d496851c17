//! Keeps a station's code for a finding that is worded later, without the election's definition.

use tamga_labels::records::place_in_words;
use tamga_ledger::definition::Definition;
use tamga_ledger::record::Scope;
use tamga_words::Language;

/// Returns the code of a scope's station, for a finding that is worded later without the definition.
pub(crate) fn find_code(definition: &Definition, scope: Scope) -> Option<String> {
    definition.station_label(scope.station()?).map(|label| definition.station_code(label.station))
}

/// Names a place by the code from [`find_code`], or else by its number.
pub(crate) fn place_or_code(scope: Scope, code: Option<&str>, language: Language) -> String {
    code.map_or_else(|| place_in_words(scope, language), |code| format!("{} {code}", language.say("station")))
}
