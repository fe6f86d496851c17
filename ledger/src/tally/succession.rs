//! Succession to a vacant seat.
//!
//! The seat goes to the candidate with the next most votes in the same constituency. A woman's seat goes to the next
//! woman. A man's seat goes to the next candidate of either sex, unless that would exceed the gender quota.
//!
//! Source: the constitutional law of the Kyrgyz Republic on the elections of the President and of deputies of the
//! Jogorku Kenesh, as amended in 2025 (three-member constituencies, at most two members of one sex).

use crate::kinds::Candidate;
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
    let of_sex = |sex: u8| candidates.iter().filter(|one| one.sex == sex && stays(one.position)).count();
    let may = |candidate: &Candidate| {
        let woman_for_woman = leaving.sex == 0 || candidate.sex == leaving.sex;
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
