//! Prints turnout and the shown counts by territory.

use super::constituency::{format_share, turnout_line};
use super::format_coverage;
use std::fmt::Write as _;
use tamga_labels::ballot;
use tamga_ledger::definition::{Definition, Territory};
use tamga_ledger::tally::{TerritoryCounts, TerritoryResult};
use tamga_words::{Language, say};

/// Formats one line for each territory directly below `parent`. The parent of the regions is 0.
pub(super) fn format_territory_overview(
    results: &[TerritoryResult],
    parent: u32,
    definition: &Definition,
    language: Language,
) -> String {
    let mut text = String::new();
    for result in results {
        let Some(defined) = definition.territory(result.territory).filter(|defined| defined.parent == parent) else {
            continue;
        };
        // Visitors can take a territory beyond its roll, and then it has no percentage.
        let figures =
            || say!(language, "{received} of {total}", received = result.turnout.voters, total = result.turnout.roll);
        let turnout = result.turnout.hundredths.map_or_else(figures, |share| language.share(share));
        let protocols = format_coverage(result.protocols);
        let _ = writeln!(
            text,
            "  {:>3}  {:<32}  {turnout:>8}  {protocols}",
            defined.number,
            territory_title(defined, language)
        );
    }
    if text.is_empty() {
        return text;
    }
    let heading = language.say("Turnout and hand protocols by territory (for the counts, use --territory N)");
    format!("{heading}\n{text}\n")
}

/// Formats one territory in full, followed by an overview of its districts.
pub(super) fn format_territory(
    results: &[TerritoryResult],
    number: u32,
    definition: &Definition,
    language: Language,
) -> String {
    let result = results.iter().find(|result| result.territory == number);
    let Some((result, known)) = result.zip(definition.territory(number)) else { return String::new() };
    let mut text = format!("{} {number} {}\n", language.say("Territory"), territory_title(known, language));
    let _ = writeln!(text, "  {}", turnout_line(&result.turnout, language));
    let _ = writeln!(text, "  {}: {}", language.say("Hand count protocols"), format_coverage(result.protocols));
    for shown in &result.constituencies {
        text += &format_counts(shown, definition, language);
    }
    if result.hidden_ballots > 0 && !definition.has_roll() {
        let _ = writeln!(text, "  {}: {}", language.say("Ballots kept secret"), result.hidden_ballots);
    } else if result.hidden_ballots > 0 {
        let ballots = result.hidden_ballots;
        let note = say!(language, "Hidden ballots, which are counted only in the national total: {ballots}", ballots);
        let _ = writeln!(text, "  {note}");
    }
    format!("{text}\n{}", format_territory_overview(results, number, definition, language))
}

fn format_counts(shown: &TerritoryCounts, definition: &Definition, language: Language) -> String {
    let Some(defined) = definition.constituency(shown.constituency) else { return String::new() };
    let mut text = String::new();
    if definition.constituencies().len() > 1 {
        let _ = writeln!(text, "  {} {}", language.say("Constituency"), shown.constituency);
    }
    let base = ballot::base(definition, shown.base.kind, language);
    let _ = writeln!(text, "  {} ({base}): {}", language.say("Percentage base"), shown.base.value);
    for (place, (name, votes)) in tamga_labels::positions(defined, language).into_iter().zip(&shown.counts).enumerate()
    {
        if ballot::is_listed(definition, defined, place) {
            let share = format_share(&shown.shares, place, language);
            let number =
                ballot::number(definition, defined, place).map(|number| number.to_string()).unwrap_or_default();
            let _ = writeln!(text, "    {number:>3}  {name:<32}  {votes:>8} {share:>8}");
        }
    }
    text
}

fn territory_title(territory: &Territory, language: Language) -> &str {
    language.select(&territory.title.ky, &territory.title.ru, &territory.title.en)
}
