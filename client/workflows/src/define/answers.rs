//! Reads the user's answers about an election, and asks for the facts that are still missing.

use super::ElectionSettings;
use super::facts::{Choices, Fact, NONE, TableFacts, may_lack_provisions, parse_minutes};
use super::law::ShippedLaw;
use super::open::{OpenQuestion, OpenQuestions};
use super::parameters::{is_parameter, list_unstated};
use crate::WorkflowError;
use crate::table::Mapping;
use tamga_author::election::parse_utc_offset;
use tamga_import::election::RowFault;

/// Returns the settings with the mapping's answers added. A setting overrides an answer.
pub(super) fn apply_answers(
    given: &ElectionSettings,
    mapping: &Mapping,
) -> Result<(ElectionSettings, Choices), WorkflowError> {
    let mut settings = given.clone();
    let mut choices = Choices::default();
    settings.parameters.iter_mut().for_each(|(name, _)| *name = name.replace('_', "-"));
    for (key, answer) in &mapping.election {
        let key = key.replace('_', "-");
        let invalid = || WorkflowError::from_other(Fact::InvalidAnswer { key: key.clone(), answer: answer.clone() });
        let number = || answer.parse::<u32>().map_err(|_| invalid());
        match (key.as_str(), answer.as_str()) {
            ("ceiling", "electorate") => choices.has_electorate_ceiling = true,
            ("ceiling", "0") => return Err(invalid()),
            ("ceiling", _) => settings.ceiling = given.ceiling.or(Some(number()?)),
            ("remote-ceiling", NONE | "0") => choices.has_no_remote_voting = true,
            ("remote-ceiling", _) => settings.remote_ceiling = given.remote_ceiling.or(Some(number()?)),
            ("same-sex-max", NONE | "0") => choices.has_no_limit_by_sex = true,
            ("same-sex-max", _) if given.same_sex_max == 0 => settings.same_sex_max = number()?,
            ("seats", _) if given.seats.is_empty() => settings.seats = parse_seats(answer).ok_or_else(invalid)?,
            ("utc-offset", _) if given.utc_offset.is_empty() => settings.utc_offset.clone_from(answer),
            ("same-sex-max" | "seats" | "utc-offset", _) => {}
            ("hours", _) => settings.hours = given.hours.or(Some(parse_hours(answer).ok_or_else(invalid)?)),
            ("ties", "lot") => choices.accepts_lot = true,
            ("law-base", "all-ballots") => choices.accepts_all_ballots = true,
            ("against-all", "ignored" | "fails-if-ahead") => choices.against_all = Some(answer.clone()),
            ("whole-law", "yes" | "no") if may_lack_provisions(&given.rule) => {
                choices.is_whole_law = Some(answer == "yes");
            }
            ("ties" | "law-base" | "against-all" | "whole-law", _) => return Err(invalid()),
            _ if settings.parameters.iter().any(|(name, _)| *name == key) => {}
            _ if is_parameter(&settings.rule, &key) => settings.parameters.push((key, answer.clone())),
            _ => return Err(WorkflowError::from_other(Fact::UnknownKey { key })),
        }
    }
    if !settings.utc_offset.is_empty() && parse_utc_offset(&settings.utc_offset).is_none() {
        return Err(WorkflowError::from_other(RowFault::Offset { text: settings.utc_offset }));
    }
    choices.assumes_whole_law = may_lack_provisions(&given.rule)
        && choices.is_whole_law.is_none()
        && given.real.is_none()
        && list_unstated(&given.rule, &given.parameters).is_empty();
    if choices.is_whole_law == Some(false) {
        "totals-only".clone_into(&mut settings.rule);
        settings.parameters.clear();
    }
    Ok((settings, choices))
}

/// Parses `3` or `North=7,South=6`.
fn parse_seats(text: &str) -> Option<Vec<(String, u32)>> {
    let parse = |part: &str| {
        let (name, seats) = part.rsplit_once('=').unwrap_or(("", part));
        Some((name.trim().to_owned(), seats.trim().parse().ok()?))
    };
    text.split(',').map(parse).collect()
}

fn parse_hours(text: &str) -> Option<(usize, usize)> {
    let (opens, closes) = text.split_once(['-', '–'])?;
    parse_minutes(opens).zip(parse_minutes(closes))
}

/// Asks for the missing facts, other than the counting rule's parameters.
pub(super) fn ask_facts(
    settings: &ElectionSettings,
    choices: &Choices,
    law: Option<&ShippedLaw>,
    table: &TableFacts,
    mapping: &Mapping,
    open: &mut OpenQuestions,
) {
    let is_real = settings.real.is_some();
    let lacks_law = is_real && law.is_none();
    let rule = settings.rule.as_str();
    let lacks_seats = settings.seats.is_empty() && settings.default_seats.is_none() && !table.has_seats;
    // Without seats, the ledger would reject the declaration of an outcome that it has only added up.
    let needs_seats = may_lack_provisions(rule) || choices.is_whole_law.is_some() || (is_real && rule == "plurality");
    let lacks_scope = may_lack_provisions(rule) && choices.is_whole_law.is_none() && !choices.assumes_whole_law;
    let lacks_ceiling = settings.ceiling.is_none() && !choices.has_electorate_ceiling && !table.has_own_ceilings;
    let admits_visitors = law.is_some_and(ShippedLaw::counts_visitors_at_station) && !table.has_results;
    let lacks_remote = settings.remote_ceiling.is_none() && !choices.has_no_remote_voting;
    let may_limit_sex = rule == "plurality" && (table.has_several_seats || lacks_seats || !table.is_read);
    let lacks_limit = settings.same_sex_max == 0 && !choices.has_no_limit_by_sex;
    let may_fail = law.is_none() && (table.may_fail || (table.has_against_all && (is_real || !table.is_read)));
    let elects = !matches!(rule, "totals-only" | "referendum");
    let facts = [
        (lacks_scope, "whole-law", "yes | no", Fact::WholeLaw),
        (lacks_seats && needs_seats, "seats", "N | NAME=N,NAME=N", Fact::Seats),
        (lacks_law && may_limit_sex && lacks_limit, "same-sex-max", "N | none", Fact::SameSexMax),
        (
            may_fail && elects && choices.against_all.is_none(),
            "against-all",
            "fails-if-ahead | ignored",
            Fact::AgainstAll,
        ),
        (lacks_ceiling && (is_real || admits_visitors || !table.is_read), "ceiling", "N | electorate", Fact::Ceiling),
        (
            lacks_remote && law.map_or(is_real, ShippedLaw::has_remote_ballots),
            "remote-ceiling",
            "N | none",
            Fact::RemoteCeiling,
        ),
        (is_real && settings.utc_offset.is_empty(), "utc-offset", "+HH:MM | -HH:MM", Fact::Zone),
        (is_real && settings.hours.is_none(), "hours", "HH:MM-HH:MM", Fact::Hours),
        (
            is_real && mapping.scanner_counts.is_none(),
            "scanner_counts",
            "at-once | after-hand-count",
            Fact::ScannerCounts,
        ),
    ];
    for (_, key, answers, fact) in facts.into_iter().filter(|(is_missing, ..)| *is_missing) {
        open.add(OpenQuestion::new(fact, key, answers));
    }
}
