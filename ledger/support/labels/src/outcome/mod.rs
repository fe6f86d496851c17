//! The one wording of a contest's outcome: who is elected, what keeps the other seats open, and who holds them now.

mod winners;

pub use winners::{OpenReason, Winners};

use tamga_ledger::assessment::Standing;
use tamga_ledger::definition::Definition;
use tamga_ledger::kinds::Constituency;
use tamga_ledger::tally::{Cause, CertainResult, ContestFigures, Effect, Outcome, Reason, Remedy};
use tamga_words::{Language, say};

use crate::assessment::{ContestEvidence, EvidenceFormatter, terms};
use crate::ballot::BallotKind;
use crate::names::join_candidates;
use crate::{causes, counting, places, publication};

/// The most units that one sentence names. JSON and exports have all of them.
const UNITS_NAMED_MAX: usize = 10;

/// Describes an outcome, what the `evidence` says about it, and its uncounted ballots.
#[must_use]
pub fn describe(
    definition: &Definition,
    known: &Constituency,
    result: &CertainResult,
    evidence: Option<&ContestEvidence>,
    language: Language,
) -> Vec<String> {
    let mut lines = describe_winners(definition, known, result, language);
    if let Some((first, contest)) = lines.first_mut().zip(evidence) {
        *first = terms::mark(first, contest.standing, language);
    }
    lines.extend(match evidence {
        Some(contest) => EvidenceFormatter::new(definition, language).describe_contest(contest),
        None => describe_doubts(definition, result, language),
    });
    lines.extend(describe_bound(definition, result, language));
    lines
}

/// Like [`Winners::describe`], but lists and referendums have the headline of their counting rule.
#[must_use]
pub fn describe_winners(
    definition: &Definition,
    known: &Constituency,
    result: &CertainResult,
    language: Language,
) -> Vec<String> {
    if result.other_declaration.is_some() {
        let headline = other_declaration_headline(language).to_owned();
        return [vec![headline], describe_both_outcomes(definition, known, result, language)].concat();
    }
    let has_own_words = BallotKind::new(definition, known.number) != BallotKind::Candidates;
    match counting::headline(definition, result, language) {
        Some(headline) if has_own_words && result.outcome != Outcome::Tied => vec![headline],
        _ => Winners::from_certain(result).describe(definition, known, language),
    }
}

/// Returns the headline of a result that has an [`other_declaration`](CertainResult::other_declaration).
#[must_use]
pub const fn other_declaration_headline(language: Language) -> &'static str {
    language.say("A quorum has declared another outcome than the calculated one")
}

/// States the declared and the calculated outcome, one in each line. Returns no lines unless a quorum has declared
/// another outcome.
#[must_use]
pub fn describe_both_outcomes(
    definition: &Definition,
    known: &Constituency,
    result: &CertainResult,
    language: Language,
) -> Vec<String> {
    let Some(declared) = &result.other_declaration else { return Vec::new() };
    let winners = match declared.positions.is_empty() {
        true => language.say("no winner").to_owned(),
        false => join_candidates(definition, known, declared.positions.iter().copied(), language),
    };
    let calculated = CertainResult { other_declaration: None, ..result.clone() };
    let mut outcome = describe_winners(definition, known, &calculated, language).join(". ");
    // The headline of lists only names the largest, and a declaration names all that have a seat.
    if let Some(lists) = result.winners().filter(|_| result.outcome == Outcome::Allocated) {
        outcome = join_candidates(definition, known, lists, language);
    }
    vec![
        say!(language, "Declared in entry {leaf}: {winners}", leaf = declared.leaf, winners),
        say!(language, "Calculated from the protocols: {outcome}", outcome),
    ]
}

/// Describes a result's unproven total and its uncounted ballots, with their remedies while they matter.
#[must_use]
pub fn describe_bound(definition: &Definition, result: &CertainResult, language: Language) -> Vec<String> {
    let notes = [describe_unproven(definition, result, language), introduce_harmless_causes(result, language)];
    let mut lines: Vec<String> = notes.into_iter().flatten().map(str::to_owned).collect();
    for cause in &result.bound.causes {
        lines.push(format!("- {}", describe_cause(definition, cause, language)));
        if cause.reason == Reason::RecountAwaited && definition.has_roll() && cause.effect == Effect::Missing {
            let note =
                language.say("This is an upper limit: it includes every voter who could have been admitted offline.");
            lines.push(format!("  {note}"));
        }
        if !result.is_decided() {
            lines.push(format!("  {}", causes::remedy(definition, cause.remedy, language)));
        }
    }
    lines
}

/// Returns the warning about a total that no proof covers, if the result includes one.
#[must_use]
pub fn describe_unproven(definition: &Definition, result: &CertainResult, language: Language) -> Option<&'static str> {
    result.remote_unproven.then(|| match definition.has_roll() {
        true => language.say("UNPROVEN: these counts include a total of hidden ballots that no proof covers"),
        false => publication::explain_remote(language),
    })
}

/// Returns the sentence above a result's causes of uncertainty, if they cannot change its outcome.
#[must_use]
pub fn introduce_harmless_causes(result: &CertainResult, language: Language) -> Option<&'static str> {
    let holds = result.is_decided() && result.doubts.is_empty() && result.outcome != Outcome::TotalsOnly;
    (holds && !result.is_list_open && !result.has_rival_outcome() && !result.bound.causes.is_empty()).then(|| {
        match only_needs_confirmation(result) {
            true => language.say("Unconfirmed figures cannot change this outcome:"),
            false => language.say("Uncounted ballots cannot change this outcome:"),
        }
    })
}

/// Returns whether a confirmation would resolve everything that is uncertain about a result.
#[must_use]
pub fn only_needs_confirmation(result: &CertainResult) -> bool {
    let causes = &result.bound.causes;
    !causes.is_empty() && causes.iter().all(|cause| cause.remedy == Remedy::Confirmation)
}

/// Returns the note that marks a court bundle's what-if results under rules versions 1 to 3.
#[must_use]
pub const fn advisory_note(language: Language) -> &'static str {
    language.say("Advisory only: this ledger's rules neither prove hidden counts nor limit a unit's ballots")
}

/// Names those who were declared elected or hold the seats, where they are not the computed winners. A quorum's other
/// outcome is left to [`describe_both_outcomes`].
#[must_use]
pub fn describe_holders(
    definition: &Definition,
    known: &Constituency,
    row: &ContestFigures,
    result: &CertainResult,
    language: Language,
) -> Vec<String> {
    let names = |positions: &[u32]| join_candidates(definition, known, positions.iter().copied(), language);
    let mut lines = Vec::new();
    if result.other_declaration.is_some() {
        return lines;
    }
    if let Some(declared) = row.standing.declared.as_ref().filter(|declared| !declared.as_computed) {
        let winners = describe_declared(definition, known, result, &declared.positions, language);
        lines.push(format!("{} {}: {winners}", language.say("declared elected by the act in entry"), declared.leaf));
    }
    if result.outcome == Outcome::Elected && result.winners().as_ref() != Some(&row.standing.seated) {
        lines.push(format!("{}: {}", language.say("seats are held by"), names(&row.standing.seated)));
    }
    if !row.standing.vacant.is_empty() {
        lines.push(format!("{}: {}", language.say("seat vacated, no successor yet"), names(&row.standing.vacant)));
    }
    lines
}

/// Names the candidates whom an act declares elected, and says how that compares with the result.
#[must_use]
pub fn describe_declared(
    definition: &Definition,
    known: &Constituency,
    result: &CertainResult,
    positions: &[u32],
    language: Language,
) -> String {
    let winners = join_candidates(definition, known, positions.iter().copied(), language);
    let comparison = if matches!(result.outcome, Outcome::TotalsOnly | Outcome::UnknownRule) {
        return winners;
    } else if result.winners().as_deref() == Some(positions) {
        language.say("as computed")
    } else if result.is_consistent_with(definition, positions) {
        language.say("consistent with the ledger")
    } else {
        language.say("NOT as computed")
    };
    format!("{winners} ({comparison})")
}

/// Describes a result's doubts, for a caller that does not have the assessment which they summarise.
fn describe_doubts(definition: &Definition, result: &CertainResult, language: Language) -> Vec<String> {
    let warning = terms::warning(Standing::Disputed, language).filter(|_| !result.doubts.is_empty());
    let causes = result.doubts.iter().map(|cause| format!("- {}", describe_cause(definition, cause, language)));
    warning.map(|warning| format!("{warning}:")).into_iter().chain(causes).collect()
}

fn describe_cause(definition: &Definition, cause: &Cause, language: Language) -> String {
    let named: Vec<String> =
        cause.units.iter().take(UNITS_NAMED_MAX).map(|one| places::unit_code(definition, one.unit)).collect();
    let mut units = named.join(", ");
    if cause.unit_count > named.len() as u64 {
        units += &format!(", … ({})", cause.unit_count);
    }
    let reason = causes::reason(definition, cause.reason, language);
    let effect = crate::uncertain_ballots(cause, language);
    let separator = if units.is_empty() { "" } else { ": " };
    format!("{reason}{separator}{units} ({effect}: {})", cause.ballots)
}
