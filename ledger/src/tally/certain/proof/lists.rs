//! Proves that each list keeps its seats in every world.

use super::super::counting::{Allocation, Area, ClosedLists, ListResult, Method, QuotaRound, Rule, list_key};
use super::super::nation::list_constituencies;
use super::form::{LinearForm, Terms};
use super::obligations::Obligations;
use super::{Prover, Worlds};
use crate::tally::BaseKind;
use itertools::Itertools as _;

/// Under largest remainder, each choice among the lists whose thresholds are open is a case of its own.
const OPEN_LISTS_MAX: usize = 4;

/// One threshold in one area.
struct Hurdle {
    is_cleared: LinearForm,
    /// For a region, the condition that it has ballots. Otherwise its threshold does not apply.
    applies: Option<LinearForm>,
}

/// A list that may take part in the division of seats.
struct Rival<'a> {
    list: &'a ListResult,
    hurdles: Vec<Hurdle>,
}

impl Rival<'_> {
    fn clears_hurdles(&self, prover: &mut Prover<'_>) -> bool {
        prover.all(&self.hurdles, |prover, Hurdle { is_cleared, applies }| {
            prover.any([is_cleared.clone()].into_iter().chain(applies.clone().map(LinearForm::opposite)))
        })
    }

    fn qualifies(&self, prover: &mut Prover<'_>, terms: Terms<'_>) -> bool {
        self.clears_hurdles(prover) & prover.proves(terms.votes(self.list.position))
    }

    fn is_out(&self, prover: &mut Prover<'_>, terms: Terms<'_>) -> bool {
        let worlds = prover.worlds;
        let applying =
            self.hurdles.iter().filter(|one| one.applies.as_ref().is_none_or(|form| worlds.is_positive(form)));
        let missed = applying.map(|hurdle| hurdle.is_cleared.clone().opposite());
        prover.any(missed.chain([terms.votes(self.list.position).opposite()]))
    }
}

impl Obligations<'_> {
    /// Returns whether `allocation` holds in all `worlds`, provided that the election is valid.
    pub(in crate::tally) fn proves_seats(self, rule: &ClosedLists, allocation: &Allocation, worlds: &Worlds) -> bool {
        self.keep_seats(&mut Prover { worlds, unproven: Vec::new(), unproven_max: 0 }, rule, allocation)
    }

    /// Returns a number of seats that each list has in all `worlds`. Both methods give a list at least its full quotas.
    pub(in crate::tally) fn count_sure_seats(self, allocation: &Allocation, worlds: &Worlds) -> Vec<u32> {
        let mut sure = vec![0; allocation.lists.len()];
        let Some(Rule::ClosedLists(rule)) = self.rule else { return sure };
        let prover = &mut Prover { worlds, unproven: Vec::new(), unproven_max: 0 };
        let terms = self.terms();
        let rivals = self.list_rivals(prover, rule, allocation);
        let total = terms.sum(|position| rivals.iter().any(|rival| rival.list.position == position));
        for rival in rivals.iter().filter(|rival| rival.qualifies(prover, terms)) {
            let votes = terms.votes(rival.list.position) * allocation.seats.into();
            let has_quotas = |seats: &u32| worlds.is_positive(&(votes.clone() - total.clone() * (*seats).into() + 1));
            let seats = (1..=rival.list.seats).collect_vec().partition_point(has_quotas) as u32;
            sure.get_mut(rival.list.position as usize - 1).into_iter().for_each(|sure| *sure = seats);
        }
        sure
    }

    pub(super) fn keep_seats(self, prover: &mut Prover<'_>, rule: &ClosedLists, allocation: &Allocation) -> bool {
        let terms = self.terms();
        let rivals = self.list_rivals(prover, rule, allocation);
        let has_seat_in_a_round = |position: u32| {
            allocation
                .rounds
                .iter()
                .flat_map(|round| &round.shares)
                .any(|one| one.position == position && one.seats > 0)
        };
        let (seated, seatless): (Vec<&Rival<'_>>, Vec<&Rival<'_>>) =
            rivals.iter().partition(|rival| rival.list.seats > 0 || has_seat_in_a_round(rival.list.position));
        let qualify = prover.all(&seated, |prover, rival| rival.qualifies(prover, terms));
        if allocation.lists.iter().map(|list| list.seats).sum::<u32>() < allocation.seats {
            // Every list that qualifies is at the cap, and any other would take a vacant seat.
            return qualify && seatless.is_empty();
        }
        qualify
            & match rule.method {
                Method::Dhondt => self.keep_quotients(prover, &rivals, rule.cap),
                Method::LargestRemainder => {
                    let open = seatless.iter().filter(|rival| !rival.clears_hurdles(prover)).collect_vec();
                    let keeps_without = |prover: &mut Prover<'_>, failing: Vec<&&Rival<'_>>| {
                        let all = rivals.iter().map(|rival| rival.list.position);
                        let sharing = all.filter(|one| failing.iter().all(|rival| rival.list.position != *one));
                        self.keep_rounds(prover, allocation, sharing.collect())
                    };
                    let cases = open.iter().copied().take(OPEN_LISTS_MAX).powerset();
                    prover.all(cases, keeps_without) && open.len() <= OPEN_LISTS_MAX
                }
            }
    }

    /// Lists those that are not proven to be out. The forms that fail on the way stay with the prover, because a list
    /// that crosses a threshold is the likeliest way for seats to change.
    fn list_rivals<'l>(self, prover: &mut Prover<'_>, rule: &ClosedLists, all: &'l Allocation) -> Vec<Rival<'l>> {
        let regions = if rule.reads_nation() { prover.worlds.regions().collect() } else { Vec::new() };
        let running = all.lists.iter().filter(|list| !list.is_excluded);
        let rivals = running.map(|list| Rival { list, hurdles: self.list_hurdles(rule, list.position, &regions) });
        rivals.filter(|rival| rival.list.qualifies || !rival.is_out(prover, self.terms())).collect()
    }

    fn list_hurdles(self, rule: &ClosedLists, position: u32, regions: &[u32]) -> Vec<Hurdle> {
        let key = self.contest.candidates.get(position as usize - 1).map(list_key);
        let sum_nation = |base: BaseKind| {
            let mut votes = LinearForm::default();
            let mut sum = LinearForm::default();
            for constituency in list_constituencies(self.units) {
                let struck = self.units.legal.struck(constituency.number).collect_vec();
                let terms = Terms {
                    constituency: constituency.number,
                    positions: constituency.positions() as u32,
                    struck: &struck,
                };
                let own = constituency.candidates.iter().filter(|list| Some(list_key(list)) == key);
                let own = own.map(|list| list.position).filter(|position| !struck.contains(position)).collect_vec();
                votes = votes + terms.sum(|position| own.contains(&position));
                sum = sum + terms.base(base);
            }
            (votes, sum)
        };
        let is_exempt = |region: u32| {
            let territory = self.units.state.definition().territory(region);
            territory
                .is_none_or(|one| [&one.title.ky, &one.title.ru].iter().any(|name| rule.exempt_regions.contains(name)))
        };
        let mut hurdles = Vec::new();
        for &(area, threshold) in &rule.thresholds {
            let is_cleared = || {
                let (votes, base) = sum_nation(threshold.base);
                votes.reaches(threshold, base)
            };
            match area {
                Area::Constituency => {
                    hurdles.push(Hurdle { is_cleared: self.reaches(position, threshold), applies: None });
                }
                Area::Nation => hurdles.push(Hurdle { is_cleared: is_cleared(), applies: None }),
                Area::Region => {
                    let forms = [is_cleared(), sum_nation(BaseKind::AllBallots).1];
                    for &region in regions.iter().filter(|region| !is_exempt(**region)) {
                        let [is_cleared, applies] =
                            forms.clone().map(|form| LinearForm { region: Some(region), ..form });
                        hurdles.push(Hurdle { is_cleared, applies: Some(applies) });
                    }
                }
            }
        }
        hurdles
    }

    /// Proves that each list's last winning quotient beats every other list's next one.
    fn keep_quotients(self, prover: &mut Prover<'_>, rivals: &[Rival<'_>], cap: Option<u32>) -> bool {
        let terms = self.terms();
        let lists = || rivals.iter().map(|rival| rival.list);
        let claimants = lists().filter(|list| cap.is_none_or(|cap| list.seats < cap));
        let pairs = claimants.cartesian_product(lists().filter(|list| list.seats > 0).collect_vec());
        prover.all(
            pairs.filter(|(claimant, holder)| claimant.position != holder.position),
            |prover, (claimant, holder)| {
                let held = terms.votes(holder.position) * (i128::from(claimant.seats) + 1);
                let claimed = terms.votes(claimant.position) * holder.seats.into();
                self.beats(prover, holder.position, claimant.position, held - claimed)
            },
        )
    }

    /// Proves each round of largest remainder, if exactly the lists in `sharing` qualify or have no votes.
    fn keep_rounds(self, prover: &mut Prover<'_>, allocation: &Allocation, mut sharing: Vec<u32>) -> bool {
        let terms = self.terms();
        let cap = allocation.cap.unwrap_or(u32::MAX);
        prover.all(&allocation.rounds, |prover, round| {
            let is_capped = |position: u32| count_seats(round, position) > cap;
            let total = terms.sum(|position| sharing.contains(&position));
            let stays_on_its_side = |position: &u32| {
                let quotas = terms.votes(*position) * round.seats.into();
                match is_capped(*position) {
                    true => quotas - total.clone() * (i128::from(cap) + 1) + 1,
                    false => total.clone() * cap.into() - quotas + 1,
                }
            };
            let is_last = !sharing.iter().any(|position| is_capped(*position));
            let holds = prover.either(|prover| {
                (!is_last && prover.all(sharing.iter().map(stays_on_its_side), Prover::proves))
                    || self.keep_remainders(prover, round, &sharing, &total)
            });
            sharing.retain(|position| !is_capped(*position));
            holds
        })
    }

    /// Proves that moving a seat from one list to another would put them further from their exact shares.
    fn keep_remainders(self, prover: &mut Prover<'_>, round: &QuotaRound, sharing: &[u32], total: &LinearForm) -> bool {
        let terms = self.terms();
        let seats = |position: u32| i128::from(count_seats(round, position));
        let holders = sharing.iter().copied().filter(|position| seats(*position) > 0);
        let pairs = holders.cartesian_product(sharing.iter().copied()).filter(|(holder, claimant)| holder != claimant);
        round.shares.iter().map(|share| share.seats).sum::<u32>() == round.seats
            && prover.all(pairs, |prover, (holder, claimant)| {
                let lead = (terms.votes(holder) - terms.votes(claimant)) * round.seats.into();
                self.beats(prover, holder, claimant, lead + total.clone() * (seats(claimant) - seats(holder) + 1))
            })
    }
}

fn count_seats(round: &QuotaRound, position: u32) -> u32 {
    round.shares.iter().find(|share| share.position == position).map_or(0, |share| share.seats)
}
