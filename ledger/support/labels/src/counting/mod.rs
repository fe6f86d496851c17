//! The one wording of a counting rule's outcome and calculation, for the site, the commands and the court's report.
//!
//! Everything here is plain text, which the caller must escape. Nothing is decided here: each sentence restates a
//! [`RuleCalculation`].

mod lists;
mod seats;

pub use seats::{Chamber, ListSeats, national_seats};

use crate::names::name_position;
use tamga_ledger::definition::Definition;
use tamga_ledger::tally::counting::{
    Area, Fraction, ReferendumResult, Rule, RuleCalculation, Status, Threshold, ThresholdTest,
};
use tamga_ledger::tally::{BaseKind, CertainResult, ElectedCandidate, Outcome};
use tamga_words::{Language, say};

/// One step of a calculation.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Step {
    /// The explanation, in whole sentences.
    pub text: String,
    /// The figures of each list or candidate.
    pub table: Option<Table>,
    /// The comparison that `text` describes, for drawing.
    pub test: Option<ThresholdTest>,
}

impl Step {
    const fn new(text: String) -> Self {
        Self { text, table: None, test: None }
    }

    fn with_table(text: String, headings: &[&str], rows: Vec<Vec<String>>) -> Self {
        let headings = headings.iter().map(|heading| (*heading).to_owned()).collect();
        Self { text, table: (!rows.is_empty()).then_some(Table { headings, rows }), test: None }
    }
}

/// A table whose first column holds names, and whose other columns hold formatted figures.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Table {
    /// The heading of each column.
    pub headings: Vec<String>,
    /// The cells of each row.
    pub rows: Vec<Vec<String>>,
}

/// One constituency's result, with everything needed to put it into words.
#[derive(Clone, Copy)]
struct RuleReport<'a> {
    definition: &'a Definition,
    result: &'a CertainResult,
    language: Language,
}

/// States the outcome in one line, without a full stop. Returns `None` if the constituency has no counting rule.
#[must_use]
pub fn headline(definition: &Definition, result: &CertainResult, language: Language) -> Option<String> {
    RuleReport { definition, result, language }.headline()
}

/// Explains the calculation step by step. There are no steps without a counting rule, or if the counts decide
/// nothing because the polls are open or the vote is void.
#[must_use]
pub fn explain(definition: &Definition, result: &CertainResult, language: Language) -> Vec<Step> {
    RuleReport { definition, result, language }.steps()
}

/// Returns [`Chamber::headline`] for all constituencies with lists, or `None` if none has a result yet.
#[must_use]
pub fn national_headline(definition: &Definition, results: &[CertainResult], language: Language) -> Option<String> {
    Some(national_seats(definition, results)?.headline(language))
}

impl RuleReport<'_> {
    fn headline(&self) -> Option<String> {
        let Self { language, result, .. } = *self;
        let names = |named: &[ElectedCandidate]| self.names(named.iter().map(|one| one.position));
        let line = match (result.outcome, result.calculation.as_ref()?) {
            (Outcome::Allocated | Outcome::Undecided, RuleCalculation::ClosedLists(_)) => {
                return Some(national_seats(self.definition, [result])?.headline(language));
            }
            _ if result.is_list_open || result.has_rival_outcome() => {
                crate::outcome::Winners::from_certain(result).state(self.definition, language)
            }
            (Outcome::Adopted | Outcome::Rejected | Outcome::Undecided, RuleCalculation::Referendum(vote)) => {
                self.describe_referendum(vote)
            }
            // A parallel count elects nobody.
            (Outcome::Elected, _) if self.definition.is_parallel() && !result.elected.is_empty() => {
                say!(language, "In line for a seat: {names}", names = names(&result.elected))
            }
            (Outcome::Elected, _) if result.elected.is_empty() => say!(language, "Nobody is elected"),
            (Outcome::Elected, _) => say!(language, "Elected: {names}", names = names(&result.elected)),
            (Outcome::SecondRound, _) => say!(language, "Second round: {names}", names = names(&result.advancing)),
            (Outcome::Voting, _) => say!(language, "No outcome can be named until voting has ended"),
            (outcome, _) => tamga_words::results::outcome(outcome.slug(), language).to_owned(),
        };
        Some(if result.doubts.is_empty() { line } else { mark_doubtful(&line, language) })
    }

    /// Names the option that leads. The founders may have made either side the proposal, so nothing is called adopted.
    fn describe_referendum(&self, vote: &ReferendumResult) -> String {
        let Self { language, result, .. } = *self;
        let Some(leader) = self.find_leading_option(vote) else {
            return tamga_words::results::outcome(result.outcome.slug(), language).to_owned();
        };
        let name = self.name(leader);
        match result.outcome {
            Outcome::Adopted => say!(language, "\"{name}\" wins", name),
            Outcome::Undecided => say!(language, "\"{name}\" leads, but the outcome is not decided", name),
            _ if vote.turnout.is_some_and(|test| test.status == Status::Missed) => {
                say!(language, "\"{name}\" leads, but turnout is too low", name)
            }
            _ if leader == vote.option => say!(language, "\"{name}\" leads, but has too few votes", name),
            _ => say!(language, "\"{name}\" leads, and \"{other}\" has lost", name, other = self.name(vote.option)),
        }
    }

    /// Returns the position of the option with the most votes, unless several have as many.
    fn find_leading_option(&self, vote: &ReferendumResult) -> Option<u32> {
        if vote.majority.votes >= vote.rival_votes {
            return (vote.majority.votes > vote.rival_votes).then_some(vote.option);
        }
        let options = self.definition.constituency(self.result.constituency)?.candidates.iter();
        let mut leaders = options.zip(&self.result.counts).filter(|(_, votes)| **votes == vote.rival_votes);
        leaders.next().filter(|_| leaders.next().is_none()).map(|(option, _)| option.position)
    }

    fn steps(&self) -> Vec<Step> {
        let language = self.language;
        let is_void = matches!(
            self.result.outcome,
            Outcome::Voting
                | Outcome::Annulled
                | Outcome::NoVote
                | Outcome::FailedAgainstAll
                | Outcome::FailedCancelled
        );
        let Some(calculation) = self.result.calculation.as_ref().filter(|_| !is_void) else { return Vec::new() };
        let mut steps = match calculation {
            RuleCalculation::ClosedLists(allocation) => return self.explain_lists(allocation),
            RuleCalculation::Referendum(vote) => self.explain_referendum(vote),
            RuleCalculation::Plurality => self.explain_plurality(0, &[]),
            RuleCalculation::ReservedSeats { reserved, promoted } => self.explain_plurality(*reserved, promoted),
            RuleCalculation::Majority { test } => {
                let share = self.requirement(test.threshold);
                vec![self.compare(&say!(language, "The leading candidate needs {share}.", share), test)]
            }
            RuleCalculation::TotalsOnly => {
                vec![Step::new(say!(
                    language,
                    "The votes are added up. The outcome is determined outside this ledger."
                ))]
            }
            _ => vec![self.explain_unknown_rule()],
        };
        if !self.result.elected.is_empty() && !self.result.has_rival_outcome() && !self.definition.is_parallel() {
            let row = |one: &ElectedCandidate| vec![self.name(one.position), self.number(one.votes)];
            steps.push(Step::with_table(
                say!(language, "These candidates are elected."),
                &[language.say("Candidate"), language.say("Votes")],
                self.result.elected.iter().map(row).collect(),
            ));
        }
        if !self.result.contenders.is_empty() {
            let names = self.names(self.result.contenders.iter().copied());
            steps.push(Step::new(match self.result.outcome {
                Outcome::Tied => say!(language, "Lots must be drawn between: {names}.", names),
                _ => say!(language, "Still in the running: {names}.", names),
            }));
        }
        steps
    }

    fn explain_plurality(&self, reserved: u32, promoted: &[u32]) -> Vec<Step> {
        let language = self.language;
        let seats = self.definition.constituency(self.result.constituency).map_or(0, |one| one.seats);
        let mut texts = vec![say!(language, "Seats: {seats}. They go to the candidates with the most votes.", seats)];
        if reserved > 0 {
            texts.push(say!(
                language,
                "Seats reserved for women: {reserved}. They go to the women with the most votes, and any other seats \
                 are open to everyone.",
                reserved
            ));
        }
        if !promoted.is_empty() {
            let names = self.names(promoted.iter().copied());
            texts.push(say!(
                language,
                "Moved ahead of a man with more votes, to fill a reserved seat: {names}.",
                names
            ));
        }
        texts.into_iter().map(Step::new).collect()
    }

    fn explain_referendum(&self, vote: &ReferendumResult) -> Vec<Step> {
        let language = self.language;
        let name = self.name(vote.option);
        let mut steps = Vec::new();
        if let Some(test) = &vote.turnout {
            let share = self.requirement(test.threshold);
            steps.push(self.compare(&say!(language, "Turnout must be {share}.", share), test));
        }
        let lead = say!(
            language,
            "\"{name}\" needs more votes than any other option. It has {votes}, against {rival}.",
            name,
            votes = self.number(vote.majority.votes),
            rival = self.number(vote.rival_votes)
        );
        steps.push(Step::new(format!("{lead} {}", self.status(vote.lead))));
        let share = self.requirement(vote.majority.threshold);
        steps.push(self.compare(&say!(language, "\"{name}\" needs {share}.", name, share), &vote.majority));
        steps
    }

    fn explain_unknown_rule(&self) -> Step {
        let language = self.language;
        let advice =
            language.say("The totals do not depend on the counting rule. A newer release may be able to apply it.");
        Step::new(match Rule::from_definition(self.definition, self.result.constituency) {
            Some(Err(error)) => format!("{advice} ({})", language.translate_error(&error)),
            _ => advice.to_owned(),
        })
    }

    fn compare(&self, requirement: &str, test: &ThresholdTest) -> Step {
        let figures = say!(
            self.language,
            "Needed: {needed} of {base}. Counted: {votes} ({distance}).",
            needed = self.number(test.needed),
            base = self.number(test.base),
            votes = self.number(test.votes),
            distance = self.distance(test)
        );
        Step { test: Some(*test), ..Step::new(format!("{requirement} {figures} {}", self.status(test.status))) }
    }

    const fn status(&self, status: Status) -> &'static str {
        match status {
            Status::Met => self.language.say("This condition is met."),
            Status::Missed => self.language.say("This condition is not met."),
            Status::Open => self.language.say("This condition is not decided yet."),
        }
    }

    /// Words a threshold, such as "at least 0.7 % of the valid votes".
    fn requirement(&self, threshold: Threshold) -> String {
        let language = self.language;
        let Fraction { numerator, denominator, .. } = threshold.share;
        let share = match (0..=4).find(|places| denominator == 100 * 10_u32.pow(*places)) {
            Some(places) => format!("{}\u{a0}%", self.decimal(100 * u64::from(numerator), denominator.into(), places)),
            None => format!("{numerator}/{denominator}"),
        };
        let share = match threshold.base {
            BaseKind::ValidBallots => say!(language, "{share} of the valid votes", share),
            BaseKind::Roll => say!(language, "{share} of the electorate", share),
            _ => say!(language, "{share} of all ballots", share),
        };
        if threshold.must_exceed {
            say!(language, "more than {share}", share)
        } else {
            say!(language, "at least {share}", share)
        }
    }

    fn distance(&self, test: &ThresholdTest) -> String {
        let sign = if test.distance() < 0 { '−' } else { '+' };
        format!("{sign}{}", self.number(test.votes.abs_diff(test.needed)))
    }

    /// Formats a quotient, cut off after `places` decimals. Rounding up could suggest a quota that was not reached.
    fn decimal(&self, dividend: u64, divisor: u64, places: u32) -> String {
        let divisor = divisor.max(1);
        let whole = self.number(dividend / divisor);
        if places == 0 {
            return whole;
        }
        let decimals = u128::from(dividend % divisor) * 10_u128.pow(places) / u128::from(divisor);
        format!("{whole}{}{decimals:0width$}", self.language.select(",", ",", "."), width = places as usize)
    }

    fn number(&self, number: u64) -> String {
        crate::number(number, self.language)
    }

    fn name(&self, position: u32) -> String {
        name_position(self.definition, self.result.constituency, position, self.language)
    }

    fn names(&self, positions: impl Iterator<Item = u32>) -> String {
        positions.map(|position| self.name(position)).collect::<Vec<_>>().join(", ")
    }
}

/// A headline is shared without the warnings below it, so it carries its own.
fn mark_doubtful(outcome: &str, language: Language) -> String {
    crate::assessment::terms::mark(outcome, tamga_ledger::assessment::Standing::Disputed, language)
}

/// The columns that counting rules add to the export of candidates.
pub(crate) const EXPORT_COLUMNS: [&str; 5] =
    ["seats", "provisional_seats", "above_threshold", "above_national_threshold", "above_regional_threshold"];

/// Returns the headings of `EXPORT_COLUMNS` for people.
#[must_use]
pub(crate) const fn export_headings(language: Language) -> [&'static str; 5] {
    [
        language.say("Seats"),
        language.say("Provisional seats"),
        language.say("Votes above the threshold"),
        language.say("Votes above the national threshold"),
        language.say("Votes above the regional threshold"),
    ]
}

/// Returns the values of `EXPORT_COLUMNS` for one ballot position. A referendum's threshold is its majority.
#[must_use]
pub fn export_cells(result: &CertainResult, position: u32) -> [Option<i64>; 5] {
    let distance = |test: &ThresholdTest| i64::try_from(test.distance()).ok();
    if let Some(RuleCalculation::Referendum(vote)) = &result.calculation {
        return [None, None, distance(&vote.majority).filter(|_| vote.option == position), None, None];
    }
    let Some(allocation) = result.allocation() else { return [None; 5] };
    let Some(list) = allocation.lists.iter().find(|list| list.position == position) else { return [None; 5] };
    let is_settled = allocation.is_final && result.other_declaration.is_none();
    let seats = |is_final: bool| (is_settled == is_final).then_some(i64::from(list.seats));
    let above = |area: Area| distance(&list.thresholds.iter().find(|one| one.area == area)?.test);
    [seats(true), seats(false), above(Area::Constituency), above(Area::Nation), above(Area::Region)]
}

/// Formats the steps of a counting rule as plain text. A table's names come last, so that its figures line up.
#[must_use]
pub fn step_lines(steps: &[Step]) -> Vec<String> {
    let mut lines = Vec::new();
    for step in steps {
        lines.push(step.text.clone());
        let Some(table) = &step.table else { continue };
        let rows = || std::iter::once(&table.headings).chain(&table.rows);
        let width = |column| rows().filter_map(|row| row.get(column)).map(|cell: &String| cell.chars().count()).max();
        let widths: Vec<usize> = (1..table.headings.len()).filter_map(width).collect();
        for (name, figures) in rows().filter_map(|row| row.split_first()) {
            let figures: Vec<String> =
                figures.iter().zip(&widths).map(|(cell, width)| format!("{cell:>width$}")).collect();
            lines.push(format!("  {}  {name}", figures.join("  ")));
        }
    }
    lines
}
