//! Reads and writes a pile: all the ballots of one other constituency, such as `3=2 7=1`.
//!
//! A station has a few ballots for each of many constituencies, so only positions with votes are typed. "Against all"
//! and invalid ballots get the two numbers after the last candidate's. A blank pile is an error: an empty one is `0`.

use crate::storage::Field;
use tamga_ledger::kinds::Constituency;
use tamga_words::{Language, say};

/// The signs that may stand for `=`. A numeric keypad has the first two.
const OTHER_SIGNS: [char; 5] = ['-', '*', ':', '–', '—'];

pub(super) enum PileError {
    Blank,
    Malformed,
    UnknownPosition(u64),
    RepeatedPosition(u64),
}

impl PileError {
    pub(super) fn text(&self, language: Language) -> String {
        match *self {
            Self::Blank => language.say("Enter this pile's votes, or 0 if it has no ballots.").to_owned(),
            Self::Malformed => explain(language).to_owned(),
            Self::UnknownPosition(number) => say!(language, "This ballot has no number {number}.", number),
            Self::RepeatedPosition(number) => say!(language, "Number {number} is entered twice.", number),
        }
    }
}

pub(super) const fn explain(language: Language) -> &'static str {
    language.say("For each candidate with votes, type their number, “=” and the votes, like this: 1=2 3=1")
}

pub(super) fn input_name(ballot: &Constituency) -> String {
    format!("pile-{}", ballot.number)
}

/// Returns the number that is typed for each of a ballot's positions.
pub(super) fn list_numbers(ballot: &Constituency) -> Vec<u64> {
    let candidates = ballot.candidates.iter().map(|candidate| u64::from(candidate.position));
    let last = candidates.clone().max().unwrap_or(0);
    candidates.chain([last + 1, last + 2]).collect()
}

/// Returns the votes for every position.
pub(super) fn parse(text: &str, ballot: &Constituency) -> Result<Vec<u32>, PileError> {
    let numbers = list_numbers(ballot);
    let text = text.replace(OTHER_SIGNS, "=").replace('=', " = ").replace([',', ';', '+'], " ");
    let words: Vec<&str> = text.split_whitespace().collect();
    match words[..] {
        [] => return Err(PileError::Blank),
        ["0"] => return Ok(vec![0; numbers.len()]),
        _ => {}
    }
    let mut votes: Vec<Option<u32>> = vec![None; numbers.len()];
    for entry in words.chunks(3) {
        let [number, "=", count] = *entry else { return Err(PileError::Malformed) };
        let number: u64 = number.parse().map_err(|_| PileError::Malformed)?;
        let place = numbers.iter().position(|known| *known == number).ok_or(PileError::UnknownPosition(number))?;
        if votes[place].replace(count.parse().map_err(|_| PileError::Malformed)?).is_some() {
            return Err(PileError::RepeatedPosition(number));
        }
    }
    Ok(votes.into_iter().map(Option::unwrap_or_default).collect())
}

/// Writes a pile from each position's votes. It is blank if none is known.
pub(super) fn format(ballot: &Constituency, votes: impl Fn(Field) -> Option<String>) -> String {
    let read = |(place, number): (u32, u64)| Some((number, votes(Field { constituency: ballot.number, place })?));
    let known: Vec<_> = (0..).zip(list_numbers(ballot)).filter_map(read).collect();
    let entries = known.iter().filter(|(_, votes)| votes != "0").map(|(number, votes)| format!("{number}={votes}"));
    let text = entries.collect::<Vec<_>>().join(" ");
    if text.is_empty() && !known.is_empty() { "0".to_owned() } else { text }
}
