//! A contest's official result, in one form for every rules version.
//!
//! Since rules version 4 it is the certain result. Versions 1 to 3 allocate the seats once every count is in, and only
//! this file turns that allocation into a result.

use crate::definition::Definition;
use crate::kinds::Constituency;
use crate::tally::{
    BaseKind, Bound, CertainResult, Contest, ContestFigures, ElectedCandidate, Obstacle, Outcome, Revision, SeatRules,
    Seats, ShareBase, Turnout, shares_of,
};
use std::borrow::Cow;

impl ContestFigures {
    /// Returns the official result of `constituency`, whose figures these are. `certain` is its certain result at the
    /// same ledger size, which a snapshot of an earlier release may lack.
    ///
    /// This is for stored copies of the results. With a state, use [`Results::official`](super::Results::official).
    #[must_use]
    pub fn official<'a>(
        &self,
        definition: &Definition,
        constituency: &Constituency,
        certain: Option<&'a CertainResult>,
    ) -> Cow<'a, CertainResult> {
        match certain {
            Some(result) if !result.advisory => Cow::Borrowed(result),
            _ => Cow::Owned(convert_tally(self, constituency, SeatRules::new(definition), certain)),
        }
    }
}

/// Converts the seats of rules versions 1 to 3. They have no bound, so an undecided result names its [`Obstacle`]
/// instead. `advisory` supplies what they do not compute: the turnout, the cancelled votes and the doubts.
pub(crate) fn convert_tally(
    figures: &ContestFigures,
    constituency: &Constituency,
    rules: SeatRules,
    advisory: Option<&CertainResult>,
) -> CertainResult {
    let valid = figures.valid();
    let base = match rules.needs_majority {
        true => ShareBase { kind: BaseKind::AllBallots, value: figures.took_part() },
        false => ShareBase { kind: BaseKind::ValidBallots, value: valid.iter().copied().fold(0, u64::saturating_add) },
    };
    let without_roll = Turnout { voters: figures.took_part(), roll: 0, hundredths: None };
    let open = CertainResult {
        constituency: figures.constituency,
        advisory: true,
        remote_unproven: !figures.hand.remote_counts.is_empty(),
        counts: figures.hand.counts.clone(),
        remote_counts: figures.hand.remote_counts.clone(),
        coverage: figures.hand.coverage,
        bound: Bound::default(),
        outcome: Outcome::Undecided,
        elected: Vec::new(),
        second_round: false,
        advancing: Vec::new(),
        contenders: Vec::new(),
        base,
        shares: shares_of(&valid, base.value),
        turnout: advisory.map_or(without_roll, |result| result.turnout),
        cancelled: advisory.map_or(0, |result| result.cancelled),
        doubts: advisory.map(|result| result.doubts.clone()).unwrap_or_default(),
        is_list_open: false,
        has_open_acts: false,
        other_declaration: None,
        revision: Revision::FROZEN,
        calculation: None,
        obstacle: None,
    };
    match (&figures.standing.second_round, figures.seats.clone()) {
        (None, Seats::Annulled) => CertainResult { outcome: Outcome::Annulled, ..open },
        _ if !figures.recounts().is_empty() => CertainResult { obstacle: Some(Obstacle::Recount), ..open },
        (Some(round), _) => CertainResult {
            outcome: if round.tied.is_empty() { Outcome::SecondRound } else { Outcome::Tied },
            second_round: true,
            advancing: round.going_on.clone(),
            contenders: round.tied.clone(),
            ..open
        },
        (None, Seats::Filled { elected }) => CertainResult { outcome: Outcome::Elected, elected, ..open },
        (None, Seats::NeedsLot { elected, tied }) => {
            CertainResult { outcome: Outcome::Tied, elected, contenders: tied, ..open }
        }
        (None, Seats::Incomplete) => CertainResult { obstacle: Some(Obstacle::MissingCounts), ..open },
        (None, Seats::Uncertain { papers }) => CertainResult {
            elected: find_safe_winners(&figures.ranked(), constituency, rules, papers),
            obstacle: Some(Obstacle::DisputedBallots(papers)),
            ..open
        },
    }
}

/// Returns the candidates who win however the `disputed` ballots were marked.
fn find_safe_winners(
    counts: &[u64],
    constituency: &Constituency,
    rules: SeatRules,
    disputed: u64,
) -> Vec<ElectedCandidate> {
    // A plurality does not win the seat here, so no lead makes it certain.
    if rules.needs_majority {
        return Vec::new();
    }
    let Constituency { candidates, seats, .. } = constituency;
    let contest = Contest { candidates, counts, seats: *seats, same_sex_max: rules.same_sex_max };
    let leads = contest.leads(&[candidates.iter().map(|one| one.position).collect()]);
    // Adding or removing ballots changes the gap between two candidates by at most their number.
    leads.into_iter().filter(|lead| lead.votes() > disputed).map(|lead| lead.holder).collect()
}
