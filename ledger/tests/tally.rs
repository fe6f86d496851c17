//! Tests percentages, successors and margins against brute-force oracles.

use crate::prelude::*;
use proptest::prelude::*;
use proptest::test_runner::RngSeed;
use tamga_ledger::kinds::Code;
use tamga_ledger::tally::{Contest, Shares, Succession, WHOLE, Withheld, permille, share, shares, successor};
use tamga_ledger::testing::{MajorityContest, SecondRound, possible_winners, seats};

fn candidates(sexes: &[u8]) -> Vec<Candidate> {
    let one = |(sex, position): (&u8, u32)| Candidate {
        position,
        name_ky: String::new(),
        name_ru: String::new(),
        sex: Code::from_number(*sex),
    };
    sexes.iter().zip(1..).map(one).collect()
}

#[test]
fn a_share_above_the_whole_is_withheld() {
    assert_eq!(share(1, 3), Ok(3_333));
    assert_eq!(share(3, 3), Ok(WHOLE));
    assert_eq!(share(4, 3), Err(Withheld::PartAboveWhole));
    assert_eq!(share(0, 0), Err(Withheld::NothingCounted));
    assert_eq!(share(u64::MAX, u64::MAX), Ok(WHOLE));
    assert_eq!((share(15_844, 42_942), permille(15_844, 42_942)), (Ok(3_690), Ok(369)));
    assert_eq!((share(36_946, 100_000), permille(36_946, 100_000)), (Ok(3_695), Ok(369)), "each is rounded once");
    // Test the rounding at half a hundredth, also with an odd total.
    assert_eq!([share(1, 20_000), share(1, 20_001), share(3, 20_000)], [Ok(1), Ok(0), Ok(2)]);
    assert_eq!((share(19_999, 20_000), permille(19_999, 20_000)), (Ok(9_999), Ok(999)), "not all");
    assert_eq!(shares(&[0, 0]), Shares::Withheld { reason: Withheld::NothingCounted });
    assert_eq!(shares(&[u64::MAX, 1]), Shares::Withheld { reason: Withheld::TooLarge });
    assert_eq!(shares(&[1, 1, 1]), Shares::Shown { hundredths: vec![3_333; 3] });
}

#[test]
fn equal_votes_have_equal_shares() {
    // 8 of 84 is 9.5238 %.
    assert_eq!(shares(&[8, 8, 8, 60]), Shares::Shown { hundredths: vec![952, 952, 952, 7_143] });
    // 1 of 32 is exactly 3.125 %.
    assert_eq!(shares(&[1, 1, 30]), Shares::Shown { hundredths: vec![313, 313, 9_375] });
}

/// Rounds by long division, as on paper: four digits, then up if the fifth is 5 or more.
fn share_by_long_division(part: u64, whole: u64) -> u32 {
    let whole = u128::from(whole);
    let mut digits = u128::from(part) / whole;
    let mut rest = u128::from(part) % whole;
    for _ in 0..4 {
        digits = digits * 10 + rest * 10 / whole;
        rest = rest * 10 % whole;
    }
    u32::try_from(digits).unwrap() + u32::from(rest * 10 / whole >= 5)
}

fn next(position: u32, votes: u64) -> Succession {
    Succession::Next { position, votes }
}

#[test]
fn a_womans_seat_goes_to_the_next_woman() {
    let list = candidates(&[0, 0, 1, 0, 1, 1]);
    let counts = [90, 80, 70, 60, 50, 40, 5, 5];
    let seated = [1, 2, 3];
    assert_eq!(successor(&list, &counts, &seated, 3, &[], 2), next(5, 50));
    assert_eq!(successor(&list, &counts, &seated, 3, &[5], 2), next(6, 40));
    assert_eq!(successor(&list, &counts, &seated, 3, &[5, 6], 2), Succession::Nobody);
    // A man's seat goes to the candidate with the next most votes.
    assert_eq!(successor(&list, &counts, &seated, 1, &[], 2), next(4, 60));
    assert_eq!(successor(&list, &counts, &seated, 9, &[], 2), Succession::Nobody);
}

#[test]
fn succession_respects_the_gender_quota_and_ties_need_a_lot() {
    // A man leaves while two women are seated, so a third woman may not succeed him.
    let list = candidates(&[1, 1, 0, 1, 0]);
    assert_eq!(successor(&list, &[90, 80, 70, 60, 50], &[1, 2, 3], 3, &[], 2), next(5, 50));
    let list = candidates(&[0, 1, 0, 0, 0]);
    let tied = successor(&list, &[90, 80, 70, 60, 60], &[1, 2, 3], 1, &[], 2);
    // The man at position 3 stays, so one more man may be seated.
    assert_eq!(tied, Succession::NeedsLot { tied: vec![4, 5] });
    assert_eq!(successor(&list, &[90, 80, 70, 0, 0], &[1, 2, 3], 1, &[], 2), Succession::Nobody);
}

#[test]
fn margins_account_for_the_gender_quota() {
    let list = candidates(&[0, 0, 0, 1, 1]);
    let contest = Contest { candidates: &list, counts: &[50, 40, 30, 20, 10, 0, 0], seats: 3, same_sex_max: 2 };
    let votes: Vec<Option<u64>> = contest.margins().unwrap().iter().map(|margin| margin.votes).collect();
    // The third man must catch up with the second man, not with the woman who won on fewer votes. A tie is enough.
    assert_eq!(votes, [Some(20), Some(10), Some(10), Some(10), Some(10)]);
}

/// Returns whether a candidate with `votes` votes would certainly win a seat, and whether they could win one.
fn with(contest: &Contest<'_>, place: usize, votes: u64) -> (bool, bool) {
    let mut counts = contest.counts.to_vec();
    counts[place] = votes;
    let position = place as u32 + 1;
    match seats(contest.candidates, &counts, contest.seats, contest.same_sex_max) {
        Seats::Filled { elected } => {
            let has = elected.iter().any(|one| one.position == position);
            (has, has)
        }
        Seats::NeedsLot { tied, elected } => {
            let has = elected.iter().any(|one| one.position == position);
            (has, has || tied.contains(&position))
        }
        Seats::Incomplete | Seats::Annulled | Seats::Uncertain { .. } => panic!("nothing is missing"),
    }
}

/// The outcome of a majority contest: a winner, the candidates for a second round, or a lot. The oracle derives it from
/// the text of the law by brute force.
#[derive(Debug, PartialEq)]
enum ExpectedOutcome {
    Elected(u32),
    GoOn(Vec<u32>),
    Lot,
}

/// Applies the law to the counts for three candidates, "against all" and invalid ballots.
fn by_the_law(counts: &[u64; 5]) -> ExpectedOutcome {
    let took_part: u64 = counts.iter().sum();
    let votes = |position: u32| counts[position as usize - 1];
    if let Some(elected) = (1..=3).find(|position| votes(*position) > took_part - votes(*position)) {
        return ExpectedOutcome::Elected(elected);
    }
    let better = |one: u32| (1..=3).filter(|other| votes(*other) > votes(one)).count();
    let not_worse = |one: u32| (1..=3).filter(|other| *other != one && votes(*other) >= votes(one)).count();
    let voted: Vec<u32> = (1..=3).filter(|position| votes(*position) > 0).collect();
    if voted.iter().any(|one| better(*one) < 2 && not_worse(*one) >= 2) {
        return ExpectedOutcome::Lot;
    }
    ExpectedOutcome::GoOn(voted.into_iter().filter(|one| better(*one) < 2).collect())
}

/// Returns every result that adding or removing up to `papers` ballots can produce.
fn changed(counts: [u64; 5], papers: u64) -> Vec<[u64; 5]> {
    let mut all = vec![counts];
    for _ in 0..papers {
        let once = all.iter().flat_map(|one| {
            let more = (0..5).map(|place| (place, Some(one[place] + 1)));
            let less = (0..5).map(|place| (place, one[place].checked_sub(1)));
            let with = |(place, count): (usize, Option<u64>)| {
                let mut counts = *one;
                counts[place] = count?;
                Some(counts)
            };
            more.chain(less).filter_map(with).collect::<Vec<_>>()
        });
        let once: Vec<[u64; 5]> = once.collect();
        all.extend(once);
        all.sort_unstable();
        all.dedup();
    }
    all
}

/// Converts the ledger's outcome, and checks that it is consistent: nobody is elected if there is a second round.
fn convert_outcome((seats, second_round): &(Seats, Option<SecondRound>)) -> ExpectedOutcome {
    match (seats, second_round) {
        (Seats::Filled { elected }, None) => ExpectedOutcome::Elected(elected[0].position),
        (Seats::Filled { elected }, Some(next)) if elected.is_empty() => {
            ExpectedOutcome::GoOn(next.positions().unwrap())
        }
        (Seats::NeedsLot { tied, elected }, Some(next)) if elected.is_empty() && *tied == next.tied => {
            ExpectedOutcome::Lot
        }
        other => panic!("{other:?}"),
    }
}

/// Compares the outcome and margins with [`by_the_law`], also with up to two uncertain ballots.
fn check_majority(counts: [u64; 5]) {
    let list = candidates(&[0, 1, 0]);
    let contest = MajorityContest { candidates: &list, counts: &counts, took_part: counts.iter().sum() };
    let due = by_the_law(&counts);
    assert_eq!(convert_outcome(&contest.outcome(0, &[])), due, "{counts:?}");
    for papers in 1..=2 {
        let certain = changed(counts, papers).iter().all(|other| by_the_law(other) == due);
        match contest.outcome(papers, &[]) {
            (Seats::Uncertain { papers: told }, None) => assert!(!certain && told == papers, "{counts:?} {papers}"),
            outcome => assert!(certain && convert_outcome(&outcome) == due, "{counts:?} {papers}: {outcome:?}"),
        }
    }
    for (place, margin) in contest.margins().iter().enumerate() {
        let own = counts[place];
        let elected = |own| {
            let mut counts = counts;
            counts[place] = own;
            by_the_law(&counts) == ExpectedOutcome::Elected(margin.position)
        };
        let tried = if elected(own) {
            (0..=own).find(|less| !elected(own - less))
        } else {
            (0..).find(|more| elected(own + more))
        };
        assert_eq!((margin.elected, margin.votes), (elected(own), tried), "{counts:?} {margin:?}");
    }
}

#[test]
fn majority_matches_the_legal_definition_for_all_small_counts() {
    for number in 0..(5 * 5 * 5 * 4 * 2) {
        check_majority([number % 5, number / 5 % 5, number / 25 % 5, number / 125 % 4, number / 500]);
    }
}

#[test]
fn lot_decides_who_advances_and_all_ballots_count_in_the_majority_base() {
    let list = candidates(&[0, 0, 0, 0]);
    let contest = MajorityContest { candidates: &list, counts: &[40, 20, 20, 5, 0, 0], took_part: 85 };
    let (_, Some(SecondRound { going_on, tied, took_part })) = contest.outcome(0, &[]) else { panic!() };
    assert_eq!((going_on.len(), going_on[0].position, tied, took_part), (1, 1, vec![2, 3], 85));
    assert_eq!(convert_outcome(&contest.outcome(0, &[vec![3, 2]])), ExpectedOutcome::GoOn(vec![1, 3]));
    // 40 votes are a majority of 79, but not of 80. Those who took part include votes for struck candidates, "against
    // all" and invalid ballots.
    assert_eq!(MajorityContest { took_part: 79, ..contest }.outcome(0, &[]).0.positions(), Some(vec![1]));
    assert_eq!(MajorityContest { took_part: 80, ..contest }.outcome(0, &[]).0.positions(), None);
}

proptest! {
    #![proptest_config(ProptestConfig { rng_seed: RngSeed::Fixed(55), ..ProptestConfig::default() })]
    #[test]
    fn majority_matches_the_legal_definition_for_close_counts(
        first in 0_u64..200, closer in 0_u64..4, third in 0_u64..200, nobody in 0_u64..4, invalid in 0_u64..4,
    ) {
        check_majority([first, (first + third + 2).saturating_sub(closer), third, nobody, invalid]);
    }
}

proptest! {
    #[test]
    fn shares_are_rounded_half_up(
        counts in prop::collection::vec(prop_oneof![0..50_u64, 0..10_000_000_u64], 1..70),
    ) {
        prop_assume!(counts.iter().any(|count| *count > 0));
        let whole: u64 = counts.iter().sum();
        let Shares::Shown { hundredths } = shares(&counts) else { panic!("withheld") };
        prop_assert_eq!(hundredths.len(), counts.len());
        for (count, shown) in counts.iter().zip(hundredths) {
            // Only the whole is shown as 100.00 %.
            let most = if *count == whole { WHOLE } else { WHOLE - 1 };
            prop_assert_eq!(shown, share_by_long_division(*count, whole).min(most));
        }
    }

    /// Compares the margins with a brute-force search that applies the seat rule to every number of votes.
    #[test]
    fn margins_are_the_smallest_changes_that_alter_the_seats(
        people in prop::collection::vec((0..2_u8, 0..25_u64), 2..7),
        seats in 1..4_u32,
        same_sex_max in 0..3_u32,
    ) {
        let (sexes, counts): (Vec<u8>, Vec<u64>) = people.into_iter().unzip();
        let list = candidates(&sexes);
        let contest = Contest { candidates: &list, counts: &counts, seats, same_sex_max };
        let Some(margins) = contest.margins() else { return Ok(()) };
        for (place, margin) in margins.iter().enumerate() {
            let own = counts[place];
            let tried = if margin.elected {
                (0..=own).find(|less| !with(&contest, place, own - less).0)
            } else {
                (0..=60).find(|more| with(&contest, place, own + more).1)
            };
            prop_assert_eq!(margin.votes, tried, "{:?} {:?}", contest, margin);
        }
    }
}

#[test]
fn the_best_woman_wins_whichever_man_the_lot_picks() {
    let constituency = Constituency {
        number: 1,
        title: Title { ky: String::new(), ru: String::new(), en: String::new() },
        seats: 3,
        candidates: candidates(&[0, 0, 0, 1, 1]),
    };
    let mut winners = possible_winners(&constituency, &[154, 90, 90, 33, 20, 0, 0], 3, 2);
    winners.sort_unstable();
    assert_eq!(winners, [1, 1, 2, 3, 4, 4]);
}
