//! Tests who is shown as elected or leading.

use tamga_ledger::kinds::{Code, Title};
use tamga_ledger::tally::Coverage;

use super::*;

fn constituency(sexes: &[u8]) -> Constituency {
    let candidate = |(sex, position): (&u8, u32)| Candidate {
        position,
        name_ky: String::new(),
        name_ru: String::new(),
        sex: Code::from_number(*sex),
    };
    let title = Title { ky: String::new(), ru: String::new(), en: String::new() };
    Constituency { number: 1, title, seats: 3, candidates: sexes.iter().zip(1..).map(candidate).collect() }
}

fn basis(n: u32, counts: &[u64]) -> BasisResult {
    let coverage = Coverage { n, of: 4 };
    BasisResult { coverage, remote_opened: n == 4, counts: counts.to_vec(), ..BasisResult::default() }
}

fn figures(hand: BasisResult) -> ContestFigures {
    let mut row = ContestFigures::new(1);
    row.hand = hand;
    row
}

fn with_disputed(ballots: u64, counts: &[u64]) -> ContestFigures {
    figures(BasisResult { remote_uncertain: ballots, ..basis(4, counts) })
}

/// Builds the race that rules versions 1 to 3 make of `row`.
fn decide<'a>(rules: (u32, bool), constituency: &'a Constituency, row: &'a mut ContestFigures) -> Race<'a> {
    let result = row.decide(constituency, rules.0, rules.1);
    Race::new(rules, constituency, row, Cow::Owned(result))
}

#[test]
fn race_lists_candidates_passed_over_by_the_gender_quota() {
    let constituency = constituency(&[0, 0, 0, 1, 0]);
    let hand = basis(4, &[253, 166, 140, 51, 100, 9, 9]);
    let mut row = figures(hand);
    let race = decide((2, false), &constituency, &mut row);
    assert_eq!((race.outlook, race.decided()), (Outlook::Elected, 3));
    assert_eq!(race.by_rule, [4]);
    assert_eq!(Vec::from_iter((1..=5).filter(|position| race.is_passed_over(*position))), [3, 5]);
    assert_eq!((race.is_elected(4), race.is_elected(3)), (Some(true), Some(false)));
}

#[test]
fn scanner_figures_are_shown_while_the_hand_count_is_behind() {
    let constituency = constituency(&[0, 1, 0]);
    let mut row = figures(basis(1, &[1, 2, 3, 0, 0]));
    row.machine = basis(3, &[5, 4, 9, 0, 0]);
    let race = decide((2, false), &constituency, &mut row);
    assert_eq!((race.outlook, race.by_hand, race.first[0].position), (Outlook::Ahead, false, 3));
    assert_eq!(race.is_elected(3), None, "the count goes on");
    let mut row = figures(basis(0, &[0; 5]));
    assert_eq!(decide((2, false), &constituency, &mut row).outlook, Outlook::Nothing);
}

#[test]
fn uncounted_votes_are_distinguished_from_zero_votes() {
    assert_eq!(votes_at(&basis(0, &[0, 0, 0]), 1), None);
    assert_eq!(votes_at(&basis(1, &[4, 0, 0]), 1), Some(0));
    assert_eq!(votes_at(&basis(1, &[4, 0, 0]), 3), None);
}

#[test]
fn certain_winners_are_named_despite_a_few_disputed_ballots() {
    let constituency = constituency(&[0, 1, 0, 1]);
    let mut row = with_disputed(2, &[263, 162, 115, 114, 0, 0]);
    let race = decide((2, false), &constituency, &mut row);
    assert_eq!(race.first.iter().map(|one| one.position).collect::<Vec<_>>(), [1, 2]);
    assert_eq!((race.is_elected(1), race.is_elected(3)), (Some(true), None), "one seat is open");
    row.hand.remote_uncertain = 200;
    let race = decide((2, false), &constituency, &mut row);
    assert_eq!((race.outlook, race.decided(), race.first.len()), (Outlook::Ahead, 0, 3), "nobody is sure of a seat");
}

#[test]
fn certain_winners_are_named_despite_a_tie_for_the_last_seat() {
    let constituency = constituency(&[0, 1, 0, 1]);
    let mut row = with_disputed(1, &[53, 33, 23, 23, 0, 0]);
    let race = decide((2, false), &constituency, &mut row);
    assert_eq!([1, 2, 3].map(|position| race.is_elected(position)), [Some(true), Some(true), None]);
}

#[test]
fn plurality_is_not_shown_as_a_majority_while_ballots_are_disputed() {
    let constituency = Constituency { seats: 1, ..constituency(&[0, 1, 0]) };
    // The first candidate is far ahead with 40 of 100 votes. Their opponent in the second round is undecided.
    let mut row = with_disputed(5, &[40, 29, 28, 3, 0]);
    let race = decide((0, true), &constituency, &mut row);
    assert_eq!((race.outlook, race.decided(), race.is_elected(1)), (Outlook::Ahead, 0, None));
    assert_eq!(race.first.iter().map(|one| one.position).collect::<Vec<_>>(), [1, 2]);
}

#[test]
fn no_seat_is_shown_as_certain_during_a_recount() {
    let constituency = constituency(&[0, 1, 0, 1]);
    let unit = UnitId { station: 1, unit: 1 };
    let hand = basis(4, &[263, 162, 115, 114, 0, 0]);
    let mut row = figures(hand);
    row.standing.awaiting_recount = vec![unit];
    let race = decide((2, false), &constituency, &mut row);
    assert_eq!((race.outlook, race.decided(), race.first.len()), (Outlook::Ahead, 0, 3));
    row.standing.annulled_units = vec![unit];
    let race = decide((2, false), &constituency, &mut row);
    assert_eq!((race.outlook, race.decided()), (Outlook::Elected, 3), "papers of a void vote decide nothing");
}
