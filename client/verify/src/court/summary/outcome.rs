//! The summary's account of the outcome, and of whether the station can change it.

use super::{Section, from_ledger};
use crate::court::facts::Facts;
use crate::court::influence::{Answer, Influence, leaves_unchanged};
use tamga_labels::abbreviate;
use tamga_labels::assessment::terms;
use tamga_labels::outcome::{advisory_note, describe_winners};
use tamga_labels::status::StatusFormatter;
use tamga_labels::{ballot, publication};
use tamga_ledger::assessment::Standing;
use tamga_ledger::court::Subject;
use tamga_ledger::kinds::Constituency;
use tamga_ledger::tally::{CertainResult, Outcome};
use tamga_words::{Language, say};

const CONSTITUENCIES_LISTED_MAX: usize = 12;

pub(super) fn section(facts: &Facts<'_>, language: Language) -> Section {
    let title = match facts.subject {
        Subject::Station(_) => language.say("Can this station change the outcome?"),
        _ => language.say("Outcome"),
    };
    let Some(ledger) = facts.ledger else {
        let text = language.say("This file cannot show it: the outcome depends on the whole ledger.");
        return Section { title, lines: vec![text.to_owned()], first_sheet_max: usize::MAX };
    };
    let mut lines =
        Vec::from_iter(ledger.influence.as_ref().map(|one| answer(one.answer, ledger.standing(), language).to_owned()));
    if let Some((known, result)) = facts.constituency().zip(ledger.result.as_ref()) {
        let current = terms::mark(&describe_result(facts, known, result, language), ledger.standing(), language);
        let mut sentences = vec![say!(language, "As it stands. {result}.", result = current)];
        if let Some(status) = &ledger.status {
            let formatter = StatusFormatter::new(facts.definition, language);
            sentences.extend(formatter.describe_reason(status));
            sentences.extend(formatter.describe_support(ledger.statuses()));
            sentences.push(formatter.describe_stage(status));
            sentences.extend(formatter.describe_open(ledger.statuses()));
        }
        lines.push(sentences.join(" "));
        if let Some(influence) =
            ledger.influence.as_ref().filter(|_| result.outcome != Outcome::Voting && !result.is_list_open)
        {
            lines.extend(scenarios(facts, known, result, influence, language));
        }
        let has_unproven_total = result.remote_unproven && !facts.definition.has_roll();
        lines.extend(has_unproven_total.then(|| publication::explain_remote(language).to_owned()));
        lines.extend(ballot::describe_revision(result, language));
    }
    lines.extend(ledger.influence.as_ref().and_then(|influence| describe_elsewhere(facts, influence, language)));
    if ledger.is_advisory {
        lines.push(format!("{}.", advisory_note(language)));
    }
    Section { title, lines: lines.iter().map(|line| from_ledger(line)).collect(), first_sheet_max: usize::MAX }
}

/// Says which other constituencies the station could affect, and how.
fn describe_elsewhere(facts: &Facts<'_>, influence: &Influence, language: Language) -> Option<String> {
    let list = |numbers: &[u32]| (!numbers.is_empty()).then(|| abbreviate(numbers, CONSTITUENCIES_LISTED_MAX, ", "));
    if let Some(numbers) = list(&influence.with_remote_ballots) {
        return Some(say!(language, "Its remote ballots could affect these constituencies: {numbers}.", numbers));
    }
    let numbers = list(&influence.other_constituencies)?;
    if !facts.definition.has_roll() {
        return Some(say!(
            language,
            "Through a threshold, its votes could affect these constituencies: {numbers}.",
            numbers
        ));
    }
    // Without this, nothing would explain why the answer is not "no".
    influence.holds_in_any_recount.then(|| {
        say!(language, "It has no ballots for these constituencies, but a recount might find some: {numbers}.", numbers)
    })
}

const fn answer(answer: Answer, standing: Standing, language: Language) -> &'static str {
    match answer {
        Answer::Yes => language.say("Yes. The outcome depends on whether this station's ballots count."),
        // The assessment only weighs recorded differences, whereas a recount is assumed to be able to find anything.
        Answer::Possibly if matches!(standing, Standing::Settled) => {
            language.say("Only through an annulment or a recount. No difference recorded so far can change it.")
        }
        Answer::Possibly => language.say("Possibly. A change cannot be ruled out from the public figures."),
        Answer::No => {
            language.say("No, not on its own, while the other stations' figures and the acts stay as they are.")
        }
        Answer::Undecided => language.say("It is too early to say, because the outcome is not certain yet."),
    }
}

/// Describes how annulling, reinstating or recounting the station would affect the result in its constituency.
fn scenarios(
    facts: &Facts<'_>,
    known: &Constituency,
    present: &CertainResult,
    influence: &Influence,
    language: Language,
) -> Vec<String> {
    let describe = |other: &CertainResult| match leaves_unchanged(other, present) {
        true => language.say("No change").to_owned(),
        false if other.doubts.is_empty() => describe_result(facts, known, other, language),
        false => terms::mark(&describe_result(facts, known, other, language), Standing::Disputed, language),
    };
    let mut lines = Vec::new();
    if let Some(other) = &influence.if_annulled {
        lines.push(say!(language, "If the station were annulled. {result}.", result = describe(other)));
    }
    if let Some(other) = &influence.if_reinstated {
        lines.push(say!(language, "If its annulment were cancelled. {result}.", result = describe(other)));
    }
    if influence.answer != Answer::Undecided {
        let text = match influence.holds_in_any_recount {
            true => language.say("No recount here could change this outcome, however the ballots are marked."),
            false => language.say("A recount here might change this outcome, provided that the ballots count."),
        };
        lines.push(text.to_owned());
    }
    lines
}

fn describe_result(facts: &Facts<'_>, known: &Constituency, result: &CertainResult, language: Language) -> String {
    describe_winners(facts.definition, known, result, language).join(". ")
}
