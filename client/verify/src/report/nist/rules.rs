//! The contests of counting rules. Only a rule that elects people gives a `CandidateContest`.

use super::{candidate_id, text, typed_object};
use serde_json::{Value, json};
use tamga_labels::ballot::BallotKind;
use tamga_ledger::definition::Definition;
use tamga_ledger::kinds::{Candidate, Constituency};
use tamga_ledger::tally::counting::Rule;

fn name(choice: &Candidate) -> Value {
    text(&[("ky", &choice.name_ky), ("ru", &choice.name_ru)])
}

fn party_id(constituency: u32, position: u32) -> String {
    format!("party-{constituency}-{position}")
}

/// Returns a `Party` for each list on each constituency's ballot.
pub(super) fn parties(definition: &Definition) -> Vec<Value> {
    let has_lists = |one: &&Constituency| BallotKind::new(definition, one.number) == BallotKind::Lists;
    let lists = definition.constituencies().iter().filter(has_lists);
    let lists =
        lists.flat_map(|one| one.candidates.iter().map(|list| (party_id(one.number, list.position), name(list))));
    lists.map(|(id, name)| typed_object("Party", json!({ "@id": id, "Name": name }))).collect()
}

/// Completes a selection's `fields` with the candidate, list or answer that it stands for.
pub(super) fn build_selection(kind: BallotKind, constituency: u32, choice: &Candidate, mut fields: Value) -> Value {
    let (class, field, value) = match kind {
        BallotKind::Candidates => {
            ("CandidateSelection", "CandidateIds", json!([candidate_id(constituency, choice.position)]))
        }
        BallotKind::Lists => ("PartySelection", "PartyIds", json!([party_id(constituency, choice.position)])),
        BallotKind::Referendum | BallotKind::Other => ("BallotMeasureSelection", "Selection", name(choice)),
    };
    fields[field] = value;
    typed_object(class, fields)
}

/// Completes a contest's `fields` with its class and the way in which it is decided.
pub(super) fn build_contest(definition: &Definition, constituency: &Constituency, mut fields: Value) -> Value {
    let (variation, advancing) = match Rule::from_definition(definition, constituency.number) {
        None if definition.needs_majority() => ("majority", if super::is_runoff(definition) { 0 } else { 2 }),
        None | Some(Ok(Rule::Plurality)) => ("plurality", 0),
        Some(Ok(Rule::Majority { advancing, .. })) => ("majority", advancing),
        Some(Ok(Rule::ClosedLists(_))) => ("proportional", 0),
        Some(_) => ("other", 0),
    };
    fields["VoteVariation"] = json!(variation);
    if let Some(rule) = definition.counting_rule(constituency.number).filter(|_| variation == "other") {
        fields["OtherVoteVariation"] = json!(rule.name);
    }
    if advancing > 0 {
        fields["NumberRunoff"] = json!(advancing);
    }
    match BallotKind::new(definition, constituency.number) {
        BallotKind::Candidates => {
            fields["NumberElected"] = json!(constituency.seats);
            fields["VotesAllowed"] = json!(1);
            typed_object("CandidateContest", fields)
        }
        BallotKind::Lists => typed_object("PartyContest", fields),
        BallotKind::Referendum | BallotKind::Other => typed_object("BallotMeasureContest", fields),
    }
}
