//! Tries every way in which the uncertain ballots of small contests could be marked. The oracles read exact counts, and
//! share no code with the rules.

use super::*;
use itertools::Itertools as _;
use std::cmp::Reverse;
use std::collections::BTreeSet;
use tamga_ledger::tally::Outcome;

fn completions(totals: &Totals<'_>) -> BTreeSet<Vec<u64>> {
    let mut all = BTreeSet::from([totals.counts.to_vec()]);
    for change in (0..totals.excess).map(|_| -1).chain((0..totals.missing).map(|_| 1)) {
        for (mut counts, place) in all.clone().into_iter().cartesian_product(0..totals.counts.len()) {
            counts[place] = counts[place].saturating_add_signed(change);
            all.insert(counts);
        }
    }
    all
}

#[test]
fn referendum_is_called_as_soon_as_all_completions_agree_and_never_sooner() {
    let mut below = dice(1);
    let mut outcomes = Vec::new();
    for _ in 0..4_000 {
        let counts = [below(14), below(8), below(4), below(2), below(3)];
        let totals = Totals { missing: below(4), excess: below(4) / 3, electorate: 30, ..exact(&counts) };
        let sixths = below(5);
        let turnout = below(4);
        let base = below(3) as usize;
        let sign = [">", ">="][below(2) as usize];
        let proposal = ["1", "leading"][below(2) as usize];
        let base_name = ["valid-ballots", "all-ballots", "electorate"][base];
        let rule = format!(
            "referendum proposal={proposal} majority={sign}{sixths}/6 majority-base={base_name} turnout={turnout}/6"
        );
        let adopt = |counts: &Vec<u64>| {
            let ballots: u64 = counts.iter().sum();
            let due = sixths * [ballots - counts[4], ballots, 30][base] + u64::from(sign == ">");
            let leads = |one: &usize| (0..3).all(|other| other == *one || counts[other] < counts[*one]);
            let leader = (0..3).find(leads).filter(|one| proposal == "leading" || *one == 0);
            leader.filter(|one| 6 * counts[*one] >= due && 6 * ballots >= turnout * 30).map(|one| one as u32 + 1)
        };
        let possible: Vec<_> = completions(&totals).iter().map(adopt).unique().collect();
        let counted = count(&rule, 1, totals);
        let RuleCalculation::Referendum(vote) = &counted.calculation else { panic!("{counted:?}") };
        match counted.outcome {
            Outcome::Adopted => assert_eq!(possible, [Some(vote.option)], "{rule} {totals:?}"),
            Outcome::Rejected => assert_eq!(possible, [None], "{rule} {totals:?}"),
            _ => assert!(possible.len() > 1 || totals.excess > 0 || proposal == "leading", "{rule} {totals:?}"),
        }
        outcomes.push(counted.outcome.slug());
    }
    let seen = outcomes.into_iter().counts();
    assert!(["adopted", "rejected", "undecided"].iter().all(|outcome| seen[outcome] > 400), "{seen:?}");
}

#[test]
fn candidate_named_under_reserved_seats_wins_in_every_completion_and_lot() {
    let mut below = dice(2);
    let mut named_early = 0;
    for _ in 0..600 {
        let sexes = [(); 4].map(|()| below(2) as u8);
        let counts = [below(8), below(8), below(8), below(8), 0, 0];
        let seats = 1 + below(3) as usize;
        let women = below(seats as u64 + 1) as usize;
        let unfilled = ["open", "vacant"][below(2) as usize];
        let struck = [1 + below(4) as u32];
        let struck = &struck[..below(4) as usize / 3];
        let totals = Totals { missing: below(3), excess: below(4) / 3, struck, ..exact(&counts) };
        // The leading women take the reserved seats, and then everybody else competes for the others.
        let elect = |counts: &[u64], lot: &[u32]| -> BTreeSet<u32> {
            let votes = |position: &u32| counts[*position as usize - 1];
            let standing = lot.iter().copied().filter(|one| !struck.contains(one));
            let ranking = standing.sorted_by_key(|one| Reverse(votes(one)));
            let first: Vec<u32> = ranking.clone().filter(|one| sexes[*one as usize - 1] == 1).take(women).collect();
            let open = seats - if unfilled == "open" { first.len() } else { women };
            ranking
                .filter(|one| !first.contains(one))
                .take(open)
                .chain(first.clone())
                .filter(|one| votes(one) > 0)
                .collect()
        };
        let rule = parse(&format!("reserved-seats women={women} unfilled={unfilled}")).unwrap();
        let ballot = ballot(seats as u32, &sexes);
        let counted = rule.count(&ballot, &totals);
        let named = elected(&counted);
        for (counts, lot) in completions(&totals).iter().cartesian_product((1..=4).permutations(4)) {
            let winners = elect(counts, &lot);
            assert!(named.is_subset(&winners), "{rule:?} {sexes:?} {totals:?}");
            assert!(counted.outcome != Outcome::Elected || named == winners, "{rule:?} {sexes:?} {totals:?}");
            if totals.missing + totals.excess == 0 {
                assert_eq!(elected(&rule.count(&ballot, &Totals { lots: &[lot], ..totals })), winners);
            }
        }
        named_early += u32::from(totals.missing > 0 && !named.is_empty());
    }
    assert!(named_early > 150, "{named_early}");
}
