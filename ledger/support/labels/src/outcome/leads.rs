//! The lead by which each seat is held.

use tamga_ledger::tally::{Contest, ElectedCandidate, Seats, seats_with_lots};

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

/// Returns the lead of each candidate who wins a seat on the current counts. `order` lists all ballot positions, and is
/// used to break ties.
///
/// A winner's challenger is the candidate who would get the seat if it were reallocated without the winner. This method
/// respects the gender quota.
#[must_use]
pub fn seat_leads(contest: &Contest<'_>, order: &[Vec<u32>]) -> Vec<SeatLead> {
    let allocate = |counts: &[u64]| match seats_with_lots(
        contest.candidates,
        counts,
        contest.seats,
        contest.same_sex_max,
        order,
    ) {
        Seats::Filled { elected } => elected,
        _ => Vec::new(),
    };
    let holders = allocate(contest.counts);
    let lead = |holder: &ElectedCandidate| {
        let without = contest.counts.iter().zip(1..);
        let without = without.map(|(votes, position)| if position == holder.position { 0 } else { *votes });
        let challenger = allocate(&without.collect::<Vec<u64>>()).into_iter().find(|one| !holders.contains(one));
        SeatLead { holder: holder.clone(), challenger }
    };
    holders.iter().map(lead).collect()
}

#[cfg(test)]
mod tests {
    use tamga_ledger::kinds::{Candidate, Code};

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
        let leads = seat_leads(&contest, &[candidates.iter().map(|one| one.position).collect()]);
        // Without a tie, each lead must be the margin that the ledger computes by search.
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
