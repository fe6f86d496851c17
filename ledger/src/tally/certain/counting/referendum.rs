//! Referendums. The constituency's candidates are the options on the ballot.

use super::threshold::{Bases, Status, Threshold, ThresholdTest};
use super::{BaseKind, BoundedContest, Conclusion, Outcome};
use serde::{Deserialize, Serialize};

/// The conditions under which an option is adopted. It must also have more votes than any other option.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Referendum {
    /// The position of "yes", or `None` if any option can be adopted.
    pub proposal: Option<u32>,
    /// The votes that the option needs.
    pub majority: Threshold,
    /// The least turnout, as a share of the electorate.
    pub turnout: Option<Threshold>,
    /// The ballots that count towards the turnout.
    pub turnout_base: BaseKind,
}

/// How an option fares against each condition of a [`Referendum`].
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct ReferendumResult {
    /// The position of the proposal or, in a choice, of the option that leads. It is 0 if no option is left.
    pub option: u32,
    /// Whether any option can be adopted, rather than only a fixed proposal.
    pub is_choice: bool,
    /// The turnout, if the rule requires one.
    pub turnout: Option<ThresholdTest>,
    /// The option's votes, compared with the required majority.
    pub majority: ThresholdTest,
    /// The most votes that any other option has.
    pub rival_votes: u64,
    /// Whether the option is ahead of all others.
    pub lead: Status,
}

impl Referendum {
    pub(super) fn decide(&self, contest: &BoundedContest<'_>, bases: Bases) -> (Conclusion, ReferendumResult) {
        let runners = || contest.runners().map(|(option, votes)| (option.position, votes));
        let race = contest.allocate(1, 0);
        let winner = race.elected.first().map(|winner| winner.position);
        let most = contest.leading_votes();
        let leader = runners().find(|(_, votes)| *votes == most).map(|(position, _)| position);
        let option = self.proposal.or(winner).or(leader).unwrap_or(0);
        let votes = runners().find(|(position, _)| *position == option).map(|(_, votes)| votes);
        let rivals = runners().filter(|(position, _)| *position != option);
        let rival_votes = rivals.map(|(_, votes)| votes).max().unwrap_or(0);
        let lead = match votes {
            None => Status::Missed,
            // A proposal that only ties has no majority, so no lot is drawn.
            Some(votes) if self.proposal.is_some() => {
                let lead = i128::from(votes) - i128::from(rival_votes);
                Status::from_range(lead - contest.bound(), lead + contest.bound())
            }
            Some(_) if winner.is_some() => Status::Met,
            Some(_) if race.outcome == Outcome::Elected => Status::Missed,
            Some(_) => Status::Open,
        };
        let test = |threshold: Threshold, votes| threshold.test(votes, bases, contest.missing, contest.excess);
        let turnout = self.turnout.map(|threshold| test(threshold, bases.get(self.turnout_base)));
        let majority = test(self.majority, votes.unwrap_or(0));
        let is_choice = self.proposal.is_none();
        let conclusion = match (turnout.map_or(Status::Met, |test| test.status).min(majority.status), lead) {
            (Status::Missed, _) | (_, Status::Missed) => Conclusion::new(Outcome::Rejected),
            (Status::Met, Status::Met) => Conclusion::new(Outcome::Adopted),
            (Status::Met, Status::Open) if is_choice => race,
            _ => Conclusion::new(Outcome::Undecided),
        };
        (conclusion, ReferendumResult { option, is_choice, turnout, majority, rival_votes, lead })
    }
}
