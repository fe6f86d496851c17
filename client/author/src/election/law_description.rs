//! Describes a definition's legal choices, territories, scanners, limits and carried keys in plain language.

use super::law_values::format_fraction;
use super::result_settings_description::{describe_protocols, describe_settings};
use super::second_round::write::ranges;
use crate::author::time_in_words;
use std::collections::BTreeMap;
use tamga_labels::places::{has_codes, station_codes};
use tamga_ledger::definition::{
    AgainstAllOption, AgainstAllRule, Base, Choice, Confirmation, Definition, EmbargoRule, LegalChoices, OneSexRule,
    StruckVotes, TieRule, VisitorCounts, Visitors, WinningRule,
};
use tamga_ledger::parallel::ParallelCount;
use tamga_words::{Language, say};

/// Returns one line for each legal choice that applies, with its article of law and whether it is confirmed. The last
/// lines give the tolerance for wrongly issued ballots and the commission's grace period after closing. Returns an
/// empty list if the definition has no legal choices.
#[must_use]
pub fn describe_choices(definition: &Definition, language: Language) -> Vec<String> {
    if !definition.has_choices() {
        return Vec::new();
    }
    let choices = definition.choices();
    let mut lines = vec![language.say("Legal choices:").to_owned()];
    for choice in Choice::ALL {
        let Some(rule) = describe_rule(definition, choice, language) else { continue };
        lines.push(format!("  {rule} [{}]", describe_basis(choices, choice, language)));
    }
    let tolerance = choices.wrong_ballots_max;
    if definition.constituencies().len() > 1 && !definition.is_protocols_only() {
        lines.push(say!(
            language,
            "  Wrongly issued ballots tolerated per unit and constituency: {tolerance}",
            tolerance
        ));
    }
    let grace = describe_duration(choices.closing_grace_ms, language);
    lines.push(if definition.is_parallel() {
        say!(language, "  Time after closing before a quorum can act without the first organisation: {grace}", grace)
    } else {
        say!(language, "  Time after closing before a quorum can act without the commission: {grace}", grace)
    });
    lines
}

/// Summarises the definition's territories, units without a scanner, stations' limits and carried keys. A line is
/// omitted if the definition has no such items.
#[must_use]
pub fn describe_extras(definition: &Definition, language: Language) -> Vec<String> {
    let mut lines = Vec::new();
    let spares: Vec<u32> = definition.stations().keys().copied().filter(|one| definition.is_spare(*one)).collect();
    if !spares.is_empty() {
        lines.push(say!(language, "Spares for stations that are added later: {spares}", spares = spares.len()));
    }
    // The spares form a region of their own.
    let territories = || definition.territories().iter().filter(|one| spares.is_empty() || one.stations != spares);
    let regions = territories().filter(|territory| territory.is_region()).count();
    if regions > 0 {
        let districts = territories().count() - regions;
        lines.push(say!(language, "Regions: {regions}; districts: {districts}", regions, districts));
    }
    let units = definition.units_without_scanner().len();
    if units > 0 {
        lines.push(say!(language, "Units without a scanner: {units}", units));
    }
    match definition.parallel() {
        Some(settings) => lines.extend(describe_parallel(definition, settings, language)),
        None if definition.is_protocols_only() => lines.extend(describe_protocols(definition, language)),
        None => lines.extend(describe_limits(definition, language)),
    }
    lines.extend(describe_settings(definition, language));
    if let Some(carried) = definition.carried_keys() {
        lines.push(say!(
            language,
            "Keys carried over from election {election} at size {size}: {keys}; revoked there: {revoked}",
            election = carried.election,
            size = carried.size,
            keys = carried.keys.len(),
            revoked = carried.revoked_keys().count()
        ));
    }
    lines
}

/// Describes the usual limits of a station, and then each set of different limits with the stations that have it.
fn describe_limits(definition: &Definition, language: Language) -> Vec<String> {
    let mut groups: BTreeMap<_, Vec<u32>> = BTreeMap::new();
    for limits in definition.station_limits() {
        let group = (limits.station != 0, limits.seats, limits.desks, limits.voters_max);
        groups.entry(group).or_default().push(limits.station);
    }
    let mut lines = Vec::new();
    for ((is_exception, seats, desks, voters_max), stations) in groups {
        let ceiling =
            if voters_max == 0 { language.say_as("ceiling", "none").to_owned() } else { voters_max.to_string() };
        let limits = say!(
            language,
            "seats: {seats} (a majority is {majority}); desks per unit: {desks}; ceiling on a unit's voters: {ceiling}",
            seats,
            majority = seats / 2 + 1,
            desks,
            ceiling
        );
        lines.push(if is_exception {
            let stations =
                if has_codes(definition) { station_codes(definition, &stations).join(", ") } else { ranges(&stations) };
            say!(language, "Stations {stations} have their own limits: {limits}", stations, limits)
        } else {
            say!(language, "Usual limits of a station: {limits}", limits)
        });
    }
    lines
}

fn describe_parallel(definition: &Definition, settings: &ParallelCount, language: Language) -> Vec<String> {
    let voters: u64 = definition.stations().keys().map(|station| definition.ceiling(*station)).sum();
    let mut lines = vec![
        language.say("This is an unofficial parallel count: observers' copies stand in for the protocols").to_owned(),
        say!(
            language,
            "Most ballots at all stations together: {voters}; most remote ballots for one constituency: {remote}",
            voters,
            remote = settings.remote_ballots_max
        ),
    ];
    if let Some(commitment) = settings.sample_commitment.0 {
        let size = settings.sample_size;
        lines.push(say!(language, "Stations in the sample: {size}; commitment: {commitment}", size, commitment));
    }
    lines
}

fn describe_basis(choices: &LegalChoices, choice: Choice, language: Language) -> String {
    let source = choices.source(choice);
    let status = match source.map(|source| source.confirmation).unwrap_or_default() {
        Confirmation::Confirmed => language.say("confirmed by a lawyer"),
        Confirmation::Unconfirmed => language.say("not confirmed"),
    };
    match source.map(|source| &source.article).filter(|article| !article.is_empty()) {
        Some(article) => say!(language, "article {article}, {status}", article, status),
        None => status.to_owned(),
    }
}

/// Describes what a legal choice means for this election. Returns `None` if the choice cannot affect it.
fn describe_rule(definition: &Definition, choice: Choice, language: Language) -> Option<String> {
    let choices = definition.choices();
    let limits_sexes = definition.seat_rule().is_some_and(|rule| rule.same_sex_max > 0);
    let base = |base: &Base| describe_base(base, language);
    Some(match choice {
        Choice::MajorityBase if definition.needs_majority() => {
            say!(language, "A winner needs more than half of: {base}", base = base(&choices.majority_base))
        }
        Choice::ShareBase => say!(language, "Percentages are based on: {base}", base = base(&choices.share_base)),
        Choice::TurnoutBase => say!(language, "Turnout is based on: {base}", base = base(&choices.turnout_base)),
        Choice::CancelledVotes => describe_cancelled_limit(choices, language),
        Choice::SecondRound if definition.needs_majority() || definition.is_second_round() => {
            describe_second_round(choices, language)
        }
        Choice::Deadlines => describe_deadlines(definition, language),
        Choice::Visitors | Choice::VisitorCounts if definition.is_protocols_only() => return None,
        Choice::AgainstAll if definition.is_protocols_only() && !definition.offers_against_all() => return None,
        Choice::OneSex if !limits_sexes => return None,
        _ => describe_value(choices, choice, language)?.to_owned(),
    })
}

/// Describes a legal choice that selects one of a fixed list of options. Returns `None` for other kinds of choice.
const fn describe_value(choices: &LegalChoices, choice: Choice, language: Language) -> Option<&'static str> {
    Some(match choice {
        Choice::Visitors => match choices.visitors {
            Visitors::Nobody => language.say("Ordinary stations admit only the voters on their own roll"),
            Visitors::OtherConstituencies => {
                language.say("Ordinary stations also admit voters of other constituencies")
            }
            Visitors::Everybody => language.say("Every voter may vote at any station"),
        },
        Choice::VisitorCounts => match choices.visitor_counts {
            VisitorCounts::Hidden => language.say("A station publishes counts only for its own constituency"),
            VisitorCounts::Joined => {
                language.say("Every station, including those abroad, publishes the counts of all its ballots")
            }
        },
        Choice::Embargo => match choices.embargo {
            EmbargoRule::LastStation => language.say("No counts are published until the embargo ends"),
            EmbargoRule::OwnStation => language.say("Each station publishes its counts as soon as it has closed"),
        },
        Choice::AgainstAll => match choices.against_all {
            AgainstAllRule::Ignored => language.say("Votes against all candidates cannot make the election fail"),
            AgainstAllRule::FailsIfAhead => language.say("The election fails if “against all” has the most votes"),
        },
        Choice::Ties => match choices.ties {
            TieRule::Lot => language.say("A tie is decided by lot"),
            TieRule::EarlierRegistration => language.say("A tie goes to the candidate who was registered first"),
        },
        Choice::OneSex => match choices.one_sex {
            OneSexRule::Votes => language.say("A constituency votes even if all its candidates are of the same sex"),
            OneSexRule::DoesNotVote => {
                language.say("A constituency does not vote if all its candidates are of the same sex")
            }
        },
        _ => return None,
    })
}

fn describe_base(base: &Base, language: Language) -> String {
    match base {
        Base::ValidBallots => language.say_as("base", "valid ballots").to_owned(),
        Base::AllBallots => language.say_as("base", "all ballots, including invalid ones").to_owned(),
        Base::Line(code) => say!(language, "line {code} of the protocols", code),
        Base::Roll => language.say_as("base", "voters on the roll").to_owned(),
        Base::IdentifiedVoters => language.say_as("base", "identified voters").to_owned(),
    }
}

fn describe_cancelled_limit(choices: &LegalChoices, language: Language) -> String {
    let fraction = format_fraction(choices.cancelled_limit());
    match choices.cancelled_limit().map(|limit| limit.struck_votes) {
        None => language.say("Annulled votes cannot make the election fail").to_owned(),
        Some(StruckVotes::Ignored) => {
            say!(language, "The election fails if more than {fraction} of the votes are annulled", fraction)
        }
        Some(StruckVotes::Counted) => {
            say!(language, "The election fails if more than {fraction} of the votes are annulled or struck", fraction)
        }
    }
}

fn describe_second_round(choices: &LegalChoices, language: Language) -> String {
    let rule = choices.second_round;
    let winner = match rule.winning_rule {
        WinningRule::MostVotes => language.say("the candidate with the most votes wins"),
        WinningRule::Majority => language.say("the winner needs a majority"),
    };
    let against_all = match rule.against_all {
        AgainstAllOption::OnBallot => language.say("“against all” is on the ballot"),
        AgainstAllOption::NotOnBallot => language.say("“against all” is not on the ballot"),
    };
    say!(
        language,
        "Candidates in the second round: {count}; {winner}; {against_all}",
        count = rule.candidates,
        winner,
        against_all
    )
}

fn describe_deadlines(definition: &Definition, language: Language) -> String {
    let deadlines = definition.choices().deadlines;
    let time = |ms: Option<u64>| ms.map_or_else(|| describe_duration(0, language), time_in_words);
    let mut publication = describe_duration(deadlines.publication_ms, language);
    if deadlines.publication_ms > 0 {
        // Official publication happens outside the ledger, so no record shows whether it was late.
        publication = say!(language, "{publication} (not checked by the ledger)", publication);
    }
    say!(
        language,
        "Deadlines: result {result}; publication after the result {publication}; filing a complaint {filing}; \
         deciding a complaint {decision}",
        result = time(definition.result_deadline_ms()),
        publication,
        filing = time(definition.filing_deadline_ms()),
        decision = describe_duration(deadlines.complaint_decision_ms, language)
    )
}

fn describe_duration(ms: u64, language: Language) -> String {
    const HOUR_MS: u64 = 3_600_000;
    match ms {
        0 => language.say_as("duration", "none").to_owned(),
        _ if ms.is_multiple_of(24 * HOUR_MS) => say!(language, "{days} d", days = ms / (24 * HOUR_MS)),
        _ if ms.is_multiple_of(HOUR_MS) => say!(language, "{hours} h", hours = ms / HOUR_MS),
        _ => say!(language, "{minutes} min", minutes = ms.div_ceil(60_000)),
    }
}
