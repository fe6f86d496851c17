//! Prints one constituency: its winners and their stage, then its counts.

use super::{HeldScanner, format_coverage, format_missing_units, join_list};
use std::cmp::Reverse;
use tamga_labels::assessment::ContestEvidence;
use tamga_labels::places::list_units;
use tamga_labels::status::StatusFormatter;
use tamga_labels::{ballot, counting, outcome, places};
use tamga_ledger::definition::Definition;
use tamga_ledger::kinds::Constituency;
use tamga_ledger::record::UnitId;
use tamga_ledger::results::ContestStatus;
use tamga_ledger::tally::{BasisResult, ContestFigures, ElectedCandidate, Flip, Shares, Turnout};
use tamga_verify::report::is_single_office;
use tamga_verify::report::notes::ScannerHold;
use tamga_verify::verify::ConstituencyView;
use tamga_words::{Language, say};

/// Returns the heading for a constituency's results. The number is left out of a single contest's heading, and if the
/// title already has it.
pub(super) fn constituency_heading(constituency: &Constituency, definition: &Definition, language: Language) -> String {
    let title = language.select(&constituency.title.ky, &constituency.title.ru, &constituency.title.en);
    let number = constituency.number.to_string();
    let has_number = title.split(|sign: char| !sign.is_ascii_digit()).any(|digits| digits == number);
    match is_single_office(definition) || has_number {
        true => title.to_owned(),
        false => format!("{} {number}: {title}", language.say("Constituency")),
    }
}

/// Everything that is printed about one constituency.
pub(super) struct ConstituencySection<'a> {
    pub(super) definition: &'a Definition,
    pub(super) known: &'a Constituency,
    pub(super) row: &'a ContestFigures,
    pub(super) view: &'a ConstituencyView,
    pub(super) status: &'a ContestStatus,
    pub(super) evidence: Option<&'a ContestEvidence>,
    pub(super) held_scanners: &'a [HeldScanner],
    pub(super) language: Language,
    pub(super) is_verbose: bool,
}

impl ConstituencySection<'_> {
    pub(super) fn text(&self) -> String {
        let Self { definition, known, row, view, status, evidence, language, .. } = *self;
        let mut lines = vec![constituency_heading(known, definition, language)];
        lines.extend(outcome::describe(definition, known, &view.result, evidence, language));
        lines.extend(StatusFormatter::new(definition, language).describe(status));
        lines.extend(outcome::describe_holders(definition, known, row, &view.result, language));
        let mut counts = self.coverage_lines();
        counts.extend(self.result_lines());
        counts.extend(self.describe_flips().filter(|_| self.is_verbose));
        format!("{}\n\n  {}\n\n", lines.join("\n  "), counts.join("\n  "))
    }

    /// Says how many units have reported each count, and which have not.
    fn coverage_lines(&self) -> Vec<String> {
        let Self { definition, row, view, held_scanners, language, .. } = *self;
        let mut lines = Vec::new();
        let reported = |count: &BasisResult| format!("{} {}", language.say("units"), format_coverage(count.coverage));
        let lacking = format_missing_units(definition, &view.missing_by_hand, "; ", language);
        lines.push(format!("{:<10} {}{lacking}", language.say("by hand"), reported(&row.hand)));
        if view.result.obstacle.is_some() && !row.hand.remote_opened {
            lines.push(format!("{:<10} {}", "", language.say("Waiting for the total of remote votes")));
        }
        let machine = reported(&row.machine);
        let hold_of = |unit: &UnitId| {
            let place = held_scanners.binary_search_by_key(unit, |held| held.unit).ok()?;
            held_scanners.get(place).map(|held| held.reason)
        };
        let units_with = |hold: Option<ScannerHold>| -> Vec<UnitId> {
            view.missing_by_machine.iter().copied().filter(|unit| hold_of(unit) == hold).collect()
        };
        let lacking = format_missing_units(definition, &units_with(None), "; ", language);
        let preliminary = language.say("preliminary");
        if self.has_machine_counts() || (definition.has_roll() && row.machine.coverage.of > 0) {
            lines.push(format!("{:<10} {machine} ({preliminary}){lacking}", language.say("by machine")));
        }
        for hold in [ScannerHold::Withheld, ScannerHold::Waiting] {
            let units = units_with(Some(hold));
            if !units.is_empty() {
                lines.push(format!("{:<10} {}: {}", "", list_units(definition, &units), hold.describe(language)));
            }
        }
        lines
    }

    fn has_machine_counts(&self) -> bool {
        self.row.machine.coverage.n > 0 || self.row.machine.counts.iter().any(|votes| *votes > 0)
    }

    /// Formats the turnout, the counts and the steps of the counting rule.
    fn result_lines(&self) -> Vec<String> {
        let Self { definition, row, view, language, .. } = *self;
        let certain = &view.result;
        let mut lines = vec![turnout_line(&certain.turnout, language)];
        if matches!(certain.shares, Shares::Shown { .. }) {
            let base = ballot::base(definition, certain.base.kind, language);
            lines.push(format!("{} ({base}): {}", language.say("Percentage base"), certain.base.value));
        }
        let rows = self.count_lines(&certain.shares, if certain.has_rival_outcome() { &[] } else { &certain.elected });
        match definition.needs_majority() && certain.base.value > 0 {
            true => lines.extend(self.rank_around_half(rows)),
            false => lines.extend(rows),
        }
        lines.extend(counting::step_lines(&counting::explain(definition, certain, language)));
        if certain.cancelled > 0 {
            lines.push(format!("{}: {}", language.say("Cancelled votes"), certain.cancelled));
        }
        // A bound would already have named these ballots.
        if row.hand.remote_uncertain > certain.bound.excess {
            lines.push(say!(
                language,
                "remote ballots of annulled units that are still wrongly included or missing: {papers}",
                papers = row.hand.remote_uncertain
            ));
        }
        lines
    }

    /// Sorts the candidates' output lines by votes, and inserts a "50 %" divider below any candidate who has a
    /// majority.
    fn rank_around_half(&self, mut lines: Vec<String>) -> Vec<String> {
        let others = lines.split_off(self.known.candidates.len().min(lines.len()));
        let mut ranked: Vec<(u64, String)> = self.row.valid().into_iter().zip(lines).collect();
        ranked.sort_by_key(|(votes, _)| Reverse(*votes));
        let needed = self.view.result.base.value / 2 + 1;
        let above = ranked.partition_point(|(votes, _)| *votes >= needed);
        let mut lines: Vec<String> = ranked.into_iter().map(|(_, line)| line).collect();
        let label = say!(self.language, "50 %: a majority needs {needed} of the votes counted so far", needed);
        lines.insert(above, format!("------ {label} ------"));
        lines.extend(others);
        lines
    }

    /// Lists the stations and units that each decide the outcome.
    fn describe_flips(&self) -> Option<String> {
        let Self { definition, view, language, .. } = *self;
        let describe = |flip: &Flip| {
            let place = flip.unit.map_or_else(
                || format!("{} {}", language.say("station"), definition.station_code(flip.station)),
                |unit| places::unit_code(definition, UnitId { station: flip.station, unit }),
            );
            if flip.annulled_now { format!("{place} ({})", language.say("if reinstated")) } else { place }
        };
        let what = language.say("the outcome would differ without any one of these");
        (!view.flips.is_empty()).then(|| format!("{what}: {}", join_list(view.flips.iter().map(describe))))
    }

    /// Formats one line for each ballot position. An asterisk marks the elected candidates.
    fn count_lines(&self, shares: &Shares, elected: &[ElectedCandidate]) -> Vec<String> {
        let Self { definition, known, row, language, .. } = *self;
        let by_hand = language.say("by hand");
        let by_machine = language.say("by machine");
        let line = |(place, name): (usize, String)| {
            let position = place as u32 + 1;
            let is_struck = row.standing.struck.contains(&position);
            let struck = if is_struck { language.say("  removed: votes do not count") } else { "" };
            let mark = if elected.iter().any(|one| one.position == position) { "*" } else { " " };
            let hand = row.hand.counts.get(place).copied().unwrap_or(0);
            let machine = row.machine.counts.get(place).copied().unwrap_or(0);
            let share = format_share(shares, place, language);
            let number = ballot::number(definition, known, place).map(|number| number.to_string()).unwrap_or_default();
            let machine =
                if self.has_machine_counts() { format!("  {by_machine} {machine:>8}") } else { String::new() };
            let line = format!("{mark} {number:>3}  {name:<32}  {by_hand} {hand:>8} {share:>8}{machine}{struck}");
            line.trim_end().to_owned()
        };
        tamga_labels::positions(known, language)
            .into_iter()
            .enumerate()
            .filter(|(place, _)| ballot::is_listed(definition, known, *place))
            .map(line)
            .collect()
    }
}

/// Formats the vote share of one ballot position. Returns an empty string if there is none.
pub(super) fn format_share(shares: &Shares, place: usize, language: Language) -> String {
    let Shares::Shown { hundredths } = shares else { return String::new() };
    hundredths.get(place).map_or_else(String::new, |share| language.share(*share))
}

pub(super) fn turnout_line(turnout: &Turnout, language: Language) -> String {
    let share = turnout.hundredths.map_or_else(|| "-".to_owned(), |share| language.share(share));
    say!(language, "Turnout: {share} ({voters} of {roll})", share, voters = turnout.voters, roll = turnout.roll)
}
