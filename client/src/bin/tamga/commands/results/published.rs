//! Formats the turnout of a ledger of protocols for `tamga results` and `tamga unit`.

use tamga_labels::publication::{self, StationTurnout};
use tamga_ledger::kinds::Basis;
use tamga_ledger::record::UnitId;
use tamga_ledger::state::State;
use tamga_ledger::tally::share;
use tamga_verify::verify::ResultsView;
use tamga_words::{Language, say};

fn describe_turnout(voters: u64, roll: u64, language: Language) -> String {
    let Ok(hundredths) = share(voters, roll) else {
        return format!("{}: {voters}", language.say("Voters who took part"));
    };
    let share = language.share(hundredths);
    say!(language, "Turnout according to the protocols: {share} ({voters} of {roll}).", share, voters, roll)
}

/// Formats the turnout of the whole election.
pub(super) fn format_turnout(results: &ResultsView, language: Language) -> String {
    let voters = results.turnout.last().map_or(0, |total| total.local + total.remote);
    format!("{}\n", describe_turnout(voters, results.roll, language))
}

/// Describes the turnout of a station's hand protocol, and why it shows no votes if it does not.
pub(super) fn describe_station(state: &State, unit: UnitId, language: Language) -> Vec<String> {
    let Some(protocol) = state.unit(unit).and_then(|unit| unit.protocol(Basis::Hand)) else {
        return vec![language.say("No hand protocol").to_owned()];
    };
    let turnout = StationTurnout::new(state.definition(), unit.station, &protocol.lines, &protocol.counts);
    let turnout = turnout.voters.map(|voters| describe_turnout(voters, turnout.electorate, language));
    let withheld = protocol.counts.is_empty().then(|| publication::explain_withheld(language).to_owned());
    turnout.into_iter().chain(withheld).collect()
}
