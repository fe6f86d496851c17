//! A pile: all the ballots of one other constituency.
//!
//! A station has a few ballots for each of many constituencies, so only positions with votes are typed, and the others
//! count as 0. A pile that is entirely blank is an error, because the typist may have overlooked it.

use super::{FieldGroup, ProtocolForm};
use crate::storage::Figures;
use tamga_ledger::kinds::Constituency;
use tamga_web::FormData;

/// The signs that may stand for `=` in [`parse_text`].
const OTHER_SIGNS: [char; 5] = ['-', '*', ':', '–', '—'];

/// Returns the name under which a whole pile is rejected.
pub(super) fn error_name(constituency: u32) -> String {
    format!("pile-{constituency}")
}

impl ProtocolForm<'_> {
    /// Parses a pile. It yields no figures if it is rejected.
    pub(super) fn parse_pile(&self, group: &FieldGroup, ballot: &Constituency, form: &mut FormData) -> Figures {
        let name = error_name(ballot.number);
        let inputs = || group.fields.iter().map(|(field, _)| (*field, self.field_name(*field)));
        if !form.text(&name).is_empty() {
            let mut votes = parse_text(form.text(&name), ballot).unwrap_or_default().into_iter();
            inputs()
                .for_each(|(_, input)| form.set(&input, votes.next().map_or_else(String::new, |one| one.to_string())));
            form.set(&name, "");
        }
        if inputs().all(|(_, input)| form.text(&input).is_empty()) {
            form.reject(&name, self.language.say("Enter this pile's votes, or 0 if it has no ballots."));
            return Figures::new();
        }
        let figures: Figures = inputs()
            .filter_map(|(field, input)| match form.text(&input) {
                "" => Some((field, 0)),
                _ => Some((field, form.number(&input, self.language)?)),
            })
            .collect();
        if figures.len() == group.fields.len() { figures } else { Figures::new() }
    }
}

/// Parses a whole pile in one field, such as `3=2 7=1` or `0`, which scripts and the pages of earlier releases post.
/// "Against all" and invalid ballots have the two numbers after the last candidate's.
fn parse_text(text: &str, ballot: &Constituency) -> Option<Vec<u32>> {
    let candidates = ballot.candidates.iter().map(|candidate| u64::from(candidate.position));
    let last = candidates.clone().max().unwrap_or(0);
    let numbers: Vec<u64> = candidates.chain([last + 1, last + 2]).collect();
    let text = text.replace(OTHER_SIGNS, "=").replace('=', " = ").replace([',', ';', '+'], " ");
    let words: Vec<&str> = text.split_whitespace().collect();
    if words == ["0"] {
        return Some(vec![0; numbers.len()]);
    }
    let mut votes: Vec<Option<u32>> = vec![None; numbers.len()];
    for entry in words.chunks(3) {
        let [number, "=", count] = *entry else { return None };
        let number: u64 = number.parse().ok()?;
        let place = numbers.iter().position(|known| *known == number)?;
        if votes[place].replace(count.parse().ok()?).is_some() {
            return None;
        }
    }
    (!words.is_empty()).then(|| votes.into_iter().map(Option::unwrap_or_default).collect())
}
