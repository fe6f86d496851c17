//! Succession to a vacant seat.
//!
//! The seat goes to the candidate with the next most votes in the same constituency. A woman's seat goes to the next
//! woman. A man's seat goes to the next candidate of either sex, unless that would exceed the gender quota.
//!
//! Source: the constitutional law of the Kyrgyz Republic on the elections of the President and of deputies of the
//! Jogorku Kenesh, as amended in 2025 (three-member constituencies, at most two members of one sex).

use super::{certainly_succeeds, result_of};
use crate::kinds::{Candidate, Code, Constituency, Sex};
use crate::state::State;
use serde::{Deserialize, Serialize};

/// The outcome of filling a vacant seat.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case", tag = "succession")]
pub enum Succession {
    /// The vacant seat goes to the candidate at this ballot position.
    Next {
        /// The successor's ballot position.
        position: u32,
        /// The number of votes that the successor received.
        votes: u64,
    },
    /// Several candidates are tied, so lots must be drawn.
    NeedsLot {
        /// The ballot positions of the tied candidates.
        tied: Vec<u32>,
    },
    /// No eligible candidate is left.
    Nobody,
}

/// Determines who takes over the seat of the candidate at position `vacated`.
///
/// `seated` lists the ballot positions of all seat holders, and may include `vacated`. `gone` lists ineligible
/// candidates: those who withdrew, were disqualified or vacated a seat earlier. Candidates without votes get no seat.
#[must_use]
pub fn successor(
    candidates: &[Candidate],
    counts: &[u64],
    seated: &[u32],
    vacated: u32,
    gone: &[u32],
    same_sex_max: u32,
) -> Succession {
    let Some(leaving) = candidates.iter().find(|candidate| candidate.position == vacated) else {
        return Succession::Nobody;
    };
    let stays = |position: u32| position != vacated && seated.contains(&position);
    let of_sex = |sex: Code<Sex>| candidates.iter().filter(|one| one.sex == sex && stays(one.position)).count();
    let may = |candidate: &Candidate| {
        let woman_for_woman = leaving.sex == Sex::Male || candidate.sex == leaving.sex;
        let has_quota = same_sex_max == 0 || of_sex(candidate.sex) < same_sex_max as usize;
        let free = candidate.position != vacated && !stays(candidate.position) && !gone.contains(&candidate.position);
        woman_for_woman && has_quota && free
    };
    let eligible = || candidates.iter().zip(counts.iter().copied()).filter(|(one, votes)| *votes > 0 && may(one));
    let Some(most) = eligible().map(|(_, votes)| votes).max() else { return Succession::Nobody };
    let tied: Vec<u32> = eligible().filter(|(_, votes)| *votes == most).map(|(one, _)| one.position).collect();
    match tied[..] {
        [position] => Succession::Next { position, votes: most },
        _ => Succession::NeedsLot { tied },
    }
}

/// Returns whether the candidate `named` is entitled to the vacated seat, either under the rule for allocating seats or
/// by winning a tie-break by lot.
pub(crate) fn succession_fits(
    state: &State,
    constituency: &Constituency,
    vacated: u32,
    named: u32,
    time_ms: u64,
) -> bool {
    let number = constituency.number;
    let legal = state.legal_at(time_ms);
    let result = result_of(state, constituency, &legal);
    let mut gone = legal.gone(number);
    gone.extend(legal.successions.get(&number).into_iter().flatten().map(|(left, _)| *left));
    let same_sex_max = state.definition.seat_rule().map_or(0, |rule| rule.same_sex_max);
    let seated = &result.standing.seated;
    if !seated.contains(&vacated) {
        return false;
    }
    if state.has_rules_4() {
        return certainly_succeeds(state, constituency, &legal, seated, vacated, &gone, named);
    }
    let counts = &result.hand.counts;
    match successor(&constituency.candidates, counts, seated, vacated, &gone, same_sex_max) {
        Succession::Next { position, .. } => position == named,
        Succession::NeedsLot { tied } => {
            let lots = legal.lots.get(&number).map_or(&[][..], Vec::as_slice);
            let drawn = lots.iter().rev().find(|lot| tied.iter().all(|position| lot.contains(position)));
            drawn.and_then(|lot| lot.iter().find(|position| tied.contains(position))) == Some(&named)
        }
        Succession::Nobody => false,
    }
}
