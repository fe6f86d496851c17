//! Explains the outcome of a majority contest in one sentence.

use crate::evidence::Language;
use tamga_labels::names::candidate_name;
use tamga_ledger::kinds::Constituency;
use tamga_ledger::tally::{ConstituencyResult, SecondRound};
use tamga_words::say;

/// Explains either why the winner is elected, or who advances to a second round and why. Returns `None` if the outcome
/// is undetermined. Only call this for elections that require a majority.
#[must_use]
pub fn majority_in_words(known: &Constituency, row: &ConstituencyResult, language: Language) -> Option<String> {
    let took_part = row.took_part();
    let Some(SecondRound { going_on, tied, .. }) = &row.standing.second_round else {
        row.elected()?;
        return Some(say!(language, "more than half of the {took_part} who took part", took_part));
    };
    let name = |position: u32| {
        let found = known.candidates.iter().find(|candidate| candidate.position == position);
        found.map_or_else(|| "?".into(), |one| candidate_name(one, language))
    };
    let names = |positions: &mut dyn Iterator<Item = u32>| positions.map(name).collect::<Vec<_>>().join(", ");
    let certain = names(&mut going_on.iter().map(|one| one.position));
    let mut sentence = say!(
        language,
        "advancing to a second round: {certain}; nobody has more than half of the {took_part} who took part",
        certain,
        took_part
    );
    if !tied.is_empty() {
        let tied = names(&mut tied.iter().copied());
        sentence += language.say("; tied, to be decided by lot: ");
        sentence += &tied;
    }
    Some(sentence)
}
