//! The counting rules' parameters as questions (docs/reference/counting-rules.md).
//!
//! A real election states each of them. A rehearsal may leave one to its default if the table's outcome is the same
//! under the alternatives listed here, which are the strictest that laws commonly have.

use super::ElectionSettings;
use super::facts::{Fact, NONE};
use super::open::OpenQuestion;
use crate::{Notice, WorkflowError};
use tamga_ledger::definition::{Base, Definition};

const BASES: &str = "valid-ballots | all-ballots | electorate";
const OTHER_BASES: &[&str] = &["all-ballots", "electorate"];

type Stated = [(String, String)];

pub(super) struct Parameter {
    rule: &'static str,
    pub(super) name: &'static str,
    fact: Fact,
    answers: &'static str,
    /// `None` if the parameter has no default.
    alternatives: Option<&'static [&'static str]>,
}

const fn optional(
    rule: &'static str,
    name: &'static str,
    fact: Fact,
    answers: &'static str,
    alternatives: &'static [&'static str],
) -> Parameter {
    Parameter { rule, name, fact, answers, alternatives: Some(alternatives) }
}

static PARAMETERS: [Parameter; 16] = [
    optional("majority", "base", Fact::MajorityBase, BASES, &["all-ballots"]),
    optional("majority", "advancing", Fact::Advancing, "2 | 0 | N", &[]),
    Parameter { rule: "reserved-seats", name: "women", fact: Fact::Women, answers: "N | 1/4", alternatives: None },
    optional("reserved-seats", "unfilled", Fact::Unfilled, "open | vacant", &["vacant"]),
    optional("referendum", "majority", Fact::Majority, ">50% | >=2/3 | N%", &["2/3"]),
    optional("referendum", "majority-base", Fact::ShareBase, BASES, OTHER_BASES),
    optional("referendum", "turnout", Fact::Turnout, "N% | none", &[">50%"]),
    optional("referendum", "turnout-base", Fact::TurnoutBase, "all-ballots | valid-ballots", &["valid-ballots"]),
    Parameter {
        rule: "closed-lists",
        name: "method",
        fact: Fact::Method,
        answers: "dhondt | largest-remainder",
        alternatives: None,
    },
    optional("closed-lists", "threshold", Fact::Threshold, "N% | none", &["10%"]),
    optional("closed-lists", "threshold-base", Fact::ShareBase, BASES, OTHER_BASES),
    optional("closed-lists", "national-threshold", Fact::NationalThreshold, "N% | none", &["10%"]),
    optional("closed-lists", "national-threshold-base", Fact::ShareBase, BASES, OTHER_BASES),
    optional("closed-lists", "regional-threshold", Fact::RegionalThreshold, "N% | none", &["1%"]),
    optional("closed-lists", "regional-threshold-base", Fact::ShareBase, BASES, OTHER_BASES),
    optional("closed-lists", "cap", Fact::Cap, "N | none", &[]),
];

fn find_value<'a>(stated: &'a Stated, name: &str) -> Option<&'a str> {
    stated.iter().find(|(other, _)| other.replace('_', "-") == name).map(|(_, value)| value.as_str())
}

/// Returns the share that a parameter only qualifies, as `threshold-base` does `threshold`.
fn find_qualified(name: &str) -> Option<&str> {
    name.strip_suffix("-base").filter(|share| *share != "majority")
}

pub(super) fn is_parameter(rule: &str, name: &str) -> bool {
    let others = [("referendum", "proposal"), ("closed-lists", "exempt-regions")];
    others.contains(&(rule, name)) || PARAMETERS.iter().any(|one| one.rule == rule && one.name == name)
}

/// Lists the rule's parameters that are not stated. The base of a share that the law lacks is not among them.
pub(super) fn list_unstated(rule: &str, stated: &Stated) -> Vec<&'static Parameter> {
    let is_moot =
        |one: &Parameter| find_qualified(one.name).is_some_and(|share| find_value(stated, share) == Some(NONE));
    PARAMETERS
        .iter()
        .filter(|one| one.rule == rule && find_value(stated, one.name).is_none() && !is_moot(one))
        .collect()
}

/// Returns the parameters as the tally takes them: without the shares and limits that are `none`, and their bases.
#[must_use]
pub fn drop_absent_parameters(stated: &Stated) -> Vec<(String, String)> {
    let is_optional = |name: &str| PARAMETERS.iter().any(|one| one.name == name && one.answers.ends_with(NONE));
    let is_absent = |name: &str| is_optional(name) && find_value(stated, name) == Some(NONE);
    let named = stated.iter().map(|(name, value)| (name.replace('_', "-"), value.clone()));
    let is_unset = |share: &str| find_value(stated, share).is_none_or(|value| value == NONE);
    named.filter(|(name, _)| !is_absent(name) && !find_qualified(name).is_some_and(is_unset)).collect()
}

/// Returns a question for each parameter that a real election has yet to state.
#[must_use]
pub fn ask_parameters(rule: &str, stated: &Stated) -> Vec<OpenQuestion> {
    list_unstated(rule, stated).into_iter().map(Parameter::to_question).collect()
}

impl Parameter {
    pub(super) fn to_question(&self) -> OpenQuestion {
        OpenQuestion::new(self.fact.clone(), self.name, self.answers)
    }

    /// Returns a value with which the table can be examined, if the parameter has no default.
    pub(super) fn to_stand_in(&self) -> Option<(String, String)> {
        let value = if self.name == "women" { "0" } else { "dhondt" };
        self.alternatives.is_none().then(|| (self.name.to_owned(), value.to_owned()))
    }

    /// Lists the other values that a law could give the parameter in this election.
    fn list_alternatives(&self, stated: &Stated, definition: &Definition, has_invalid: bool) -> Vec<String> {
        let seats = definition.constituencies().iter().map(|one| one.seats);
        let has_electorates = definition.has_electorates();
        let applies = match self.name {
            // The Kyrgyz cap of 65 seats in 120 is the strictest that is not tied to another ballot.
            "cap" => {
                return seats
                    .max()
                    .map(|seats| (u64::from(seats) * 65).div_ceil(120).to_string())
                    .into_iter()
                    .collect();
            }
            "national-threshold" => seats.count() > 1,
            "regional-threshold" => definition.territories().iter().filter(|one| one.is_region()).count() > 1,
            "turnout" => has_electorates,
            // Whoever rehearses without invalid ballots has measured the thresholds in valid ones.
            name => find_qualified(name).is_none_or(|share| has_invalid && find_value(stated, share).is_some()),
        };
        let is_known = |value: &&&str| match **value {
            "all-ballots" => has_invalid,
            "electorate" => has_electorates,
            _ => true,
        };
        let values = self.alternatives.filter(|_| applies).unwrap_or_default();
        values.iter().filter(is_known).map(|value| (*value).to_owned()).collect()
    }

    /// Describes the default that a rehearsal takes.
    pub(super) fn to_assumption(&self) -> Option<Notice> {
        Some(match self.name {
            "base" => Notice::AssumedMajorityBase,
            "majority-base" => Notice::AssumedReferendumMajority,
            "turnout" => Notice::AssumedNoTurnout,
            "threshold" => Notice::AssumedNoThreshold,
            "cap" => Notice::AssumedNoCap,
            _ => return None,
        })
    }
}

/// Returns the `unstated` parameters if any of them can make `tally` give another outcome, and otherwise none.
pub(super) fn find_deciding<T: PartialEq>(
    unstated: &[&'static Parameter],
    settings: &ElectionSettings,
    definition: &Definition,
    has_invalid: bool,
    tally: impl Fn(&ElectionSettings) -> Result<T, WorkflowError>,
) -> Result<Vec<&'static Parameter>, WorkflowError> {
    if unstated.is_empty() {
        return Ok(Vec::new());
    }
    // Remote ballots would leave every outcome open, and so make them all look alike.
    let whole = ElectionSettings { remote_ceiling: None, ..settings.clone() };
    let assumed = tally(&whole)?;
    let changes_outcome = |one: &Parameter| {
        one.list_alternatives(&settings.parameters, definition, has_invalid).into_iter().any(|value| {
            let mut other = whole.clone();
            other.parameters.push((one.name.to_owned(), value));
            // An election that does not fit the alternative cannot have it.
            tally(&other).is_ok_and(|outcome| outcome != assumed)
        })
    };
    // Whoever states a share's base has said that the law sets that share.
    let is_implied =
        |one: &Parameter| settings.parameters.iter().any(|(name, _)| find_qualified(name) == Some(one.name));
    // One answer can make another parameter deciding, so all are asked together.
    Ok(if unstated.iter().any(|one| is_implied(one) || changes_outcome(one)) { unstated.to_vec() } else { Vec::new() })
}

/// Fails if an election's outcome depends on the number of invalid ballots.
pub(crate) fn allow_unknown_invalid(definition: &Definition) -> Result<(), WorkflowError> {
    let counts_all = |stated: &Stated| {
        let has_turnout = find_value(stated, "turnout").is_some() && find_value(stated, "turnout-base").is_none();
        has_turnout || stated.iter().any(|(name, value)| name.ends_with("base") && value == "all-ballots")
    };
    let needs_them = definition.counting_rules().iter().any(|rule| counts_all(&rule.parameters))
        || (definition.needs_majority() && definition.choices().majority_base == Base::AllBallots);
    if needs_them { Err(WorkflowError::from_other(Fact::NeedsInvalid)) } else { Ok(()) }
}
