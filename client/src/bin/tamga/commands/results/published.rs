//! Formats the turnout and the stations of a ledger of protocols for `tamga results` and `tamga unit`.

use tamga_client::verify::ResultsView;
use tamga_labels::publication::{self, StationTurnout};
use tamga_labels::{ballot, places};
use tamga_ledger::kinds::Basis;
use tamga_ledger::record::UnitId;
use tamga_ledger::state::State;
use tamga_ledger::tally::share;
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
    format!("\n{}\n", describe_turnout(voters, results.roll, language))
}

/// Formats a station's name, and the turnout and counts of its protocols in force.
pub(super) fn format_station(state: &State, unit: UnitId, language: Language) -> String {
    let definition = state.definition();
    let mut lines = Vec::from_iter(publication::notice(definition, language).map(|notice| format!("{notice}\n")));
    lines.push(places::unit_title(definition, unit, language));
    let find = |basis| state.unit(unit)?.protocol(basis);
    if find(Basis::Hand).is_none() {
        lines.push(format!("  {}", language.say("No hand protocol")));
    }
    let known = definition.constituency(definition.shown_constituency(unit.station));
    for (basis, title) in [
        (Basis::Hand, language.say("Votes counted by hand")),
        (Basis::Machine, language.say("Votes counted by machine (preliminary)")),
    ] {
        let Some((protocol, known)) = find(basis).zip(known) else { continue };
        lines.push(format!("  {title}"));
        let turnout = StationTurnout::new(definition, unit.station, &protocol.lines, &protocol.counts);
        lines.extend(
            turnout.voters.map(|voters| format!("    {}", describe_turnout(voters, turnout.electorate, language))),
        );
        lines.extend(protocol.counts.is_empty().then(|| format!("    {}", publication::explain_withheld(language))));
        let rows = tamga_labels::positions(known, language).into_iter().zip(&protocol.counts).enumerate();
        for (place, (name, votes)) in rows.filter(|(place, _)| ballot::is_listed(definition, known, *place)) {
            let number = ballot::number(definition, known, place).map(|number| number.to_string()).unwrap_or_default();
            lines.push(format!("    {number:>3}  {name:<32}  {votes:>8}"));
        }
    }
    lines.join("\n") + "\n"
}
