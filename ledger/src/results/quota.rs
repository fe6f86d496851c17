//! Finds the seats that the gender quota decided.

use crate::definition::Definition;
use crate::kinds::Constituency;
use crate::state::Legal;
use crate::tally::{CertainResult, ElectedCandidate, Outcome};
use serde::{Deserialize, Serialize};

/// The seats that the gender quota decided.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct QuotaEffect {
    /// The candidates who have a seat only because of the quota.
    pub promoted: Vec<ElectedCandidate>,
    /// The candidates who have more votes than one of those, but no seat.
    pub passed_over: Vec<ElectedCandidate>,
}

pub(super) fn find_quota_effect(
    definition: &Definition,
    legal: &Legal,
    constituency: &Constituency,
    result: &CertainResult,
) -> Option<QuotaEffect> {
    let has_quota = definition.seat_rule().is_some_and(|rule| rule.same_sex_max > 0) && !definition.needs_majority();
    if !has_quota || result.outcome != Outcome::Elected || result.calculation.is_some() {
        return None;
    }
    QuotaEffect::new(constituency, &result.counts, &legal.without_seat(constituency.number), &result.elected)
}

impl QuotaEffect {
    /// Finds those in `seated` who would have no seat by `counts` alone. The `excluded` positions cannot take a seat.
    #[must_use]
    pub fn new(
        constituency: &Constituency,
        counts: &[u64],
        excluded: &[u32],
        seated: &[ElectedCandidate],
    ) -> Option<Self> {
        let all = constituency.candidates.iter().zip(counts);
        let eligible: Vec<ElectedCandidate> = all
            .map(|(candidate, votes)| ElectedCandidate { position: candidate.position, votes: *votes })
            .filter(|one| !excluded.contains(&one.position))
            .collect();
        let list_ahead = |votes: u64| eligible.iter().filter(move |other| other.votes > votes);
        let is_promoted = |one: &&ElectedCandidate| list_ahead(one.votes).count() >= constituency.seats as usize;
        let promoted: Vec<ElectedCandidate> = seated.iter().filter(is_promoted).cloned().collect();
        let ahead = list_ahead(promoted.iter().map(|one| one.votes).min()?);
        let passed_over = ahead.filter(|one| seated.iter().all(|won| won.position != one.position));
        Some(Self { passed_over: passed_over.cloned().collect(), promoted })
    }
}
