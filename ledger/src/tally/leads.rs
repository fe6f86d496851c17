//! Finds the leaders on the counts so far, and the size of their leads. None of this names a winner.

use super::{Contest, ElectedCandidate, Seats, seats_with_lots};

/// A candidate's lead over the candidate who would otherwise take their seat.
#[derive(Debug)]
pub struct SeatLead {
    /// The candidate who has the seat.
    pub holder: ElectedCandidate,
    /// The candidate next in line for this seat, or `None` if nobody else with votes is eligible for it.
    pub challenger: Option<ElectedCandidate>,
}

impl SeatLead {
    /// Returns the size of the lead.
    #[must_use]
    pub fn votes(&self) -> u64 {
        self.holder.votes.saturating_sub(self.challenger.as_ref().map_or(0, |challenger| challenger.votes))
    }
}

impl Contest<'_> {
    /// Returns the candidates who would have the seats on these counts, in order of votes. `order` lists all ballot
    /// positions, and is used to break ties.
    #[must_use]
    pub fn leaders(&self, order: &[Vec<u32>]) -> Vec<ElectedCandidate> {
        match seats_with_lots(self.candidates, self.counts, self.seats, self.same_sex_max, order) {
            Seats::Filled { elected } => elected,
            _ => Vec::new(),
        }
    }

    /// Returns the lead of each of the [`leaders`](Self::leaders).
    ///
    /// A leader's challenger is the candidate who would get the seat if it were reallocated without the leader. This
    /// method respects the gender quota.
    #[must_use]
    pub fn leads(&self, order: &[Vec<u32>]) -> Vec<SeatLead> {
        let holders = self.leaders(order);
        let lead = |holder: &ElectedCandidate| {
            let counts = &super::without(self.counts, &[holder.position]);
            let challenger = Contest { counts, ..*self }.leaders(order).into_iter().find(|one| !holders.contains(one));
            SeatLead { holder: holder.clone(), challenger }
        };
        holders.iter().map(lead).collect()
    }
}

#[cfg(test)]
mod tests {
    use crate::kinds::{Candidate, Code};

    use super::*;

    fn leads(sexes: &[u8], counts: &[u64]) -> Vec<(u32, Option<u32>, u64)> {
        let candidate = |(sex, position): (&u8, u32)| Candidate {
            position,
            name_ky: String::new(),
            name_ru: String::new(),
            sex: Code::from_number(*sex),
        };
        let candidates: Vec<Candidate> = sexes.iter().zip(1..).map(candidate).collect();
        let contest = Contest { candidates: &candidates, counts, seats: 3, same_sex_max: 2 };
        let leads = contest.leads(&[candidates.iter().map(|one| one.position).collect()]);
        // Without a tie, each lead must be the margin that is computed by search.
        for margin in contest.margins().into_iter().flatten().filter(|margin| margin.elected) {
            let lead = leads.iter().find(|lead| lead.holder.position == margin.position);
            assert_eq!(lead.map(SeatLead::votes), margin.votes, "{counts:?}");
        }
        leads
            .iter()
            .map(|lead| (lead.holder.position, lead.challenger.as_ref().map(|one| one.position), lead.votes()))
            .collect()
    }

    #[test]
    fn the_challenger_is_the_next_candidate_whom_the_quota_allows() {
        let expected = [(1, Some(3), 113), (2, Some(3), 26), (4, Some(5), 2)];
        assert_eq!(leads(&[0, 0, 0, 1, 1], &[253, 166, 140, 51, 49, 0, 0]), expected);
        assert_eq!(leads(&[0, 0, 0, 1], &[9, 8, 7, 1, 0, 0])[2], (4, None, 1), "no other woman stands");
        assert_eq!(leads(&[0, 1, 0, 1], &[53, 33, 23, 23, 0, 0])[2], (3, Some(4), 0), "a tie");
    }
}
