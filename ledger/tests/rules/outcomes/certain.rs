//! The result is named whenever it is certain, and no single unit can block a seat that it cannot affect.
//!
//! A test constituency has two seats and at most one for each sex. Candidates 1 and 3 are men, so they compete for one
//! seat, and candidate 2 has the other as soon as she has a vote.

use crate::prelude::*;
use crate::verdicts::flagged;
use tamga_ledger::definition::{AgainstAllRule, OneSexRule, Round, StruckVotes, TieRule, Visitors, WinningRule};
use tamga_ledger::kinds::Sex;
use tamga_ledger::results::Results;
use tamga_ledger::tally::{
    Cause, CertainResult, ContestFigures, Coverage, ElectedCandidate, Outcome, Remedy, Shares, TerritoryResult,
};

pub(crate) const EMPTY: [u64; 5] = [0; 5];

/// Returns a world whose voting is sealed, with these numbers of local voters at stations 1, 2 and 3.
pub(crate) fn evening(plan: &Plan4, voters: [u32; 3]) -> World {
    let mut world = World::open_4(plan, &[1, 2, 3, 4]);
    for (station, voters) in (1..).zip(voters) {
        world.admit(station, station, 0..voters);
    }
    for (station, voters) in (1..).zip(voters.into_iter().chain([0]).map(u64::from)) {
        let is_second = world.state.definition().shown_constituency(station) == 2;
        world.close_4(station, if is_second { [0, voters] } else { [voters, 0] });
    }
    assert_eq!(result(&world, 1).outcome, Outcome::Voting);
    assert!(world.seal_voting_4().is_accepted());
    world
}

/// Files a station's hand protocol with these counts for its own constituency, hidden if they are too few to show.
pub(crate) fn file(world: &mut World, station: u32, counts: [u64; 5]) {
    assert!(world.file_protocol(station, &own_protocol(world, station, counts)).is_accepted());
}

fn own_protocol(world: &World, station: u32, counts: [u64; 5]) -> Protocol {
    let definition = world.state.definition();
    let own = definition.shown_constituency(station);
    let is_shown = world.state.may_show(counts.iter().sum());
    let numbers = definition.constituencies().iter().map(|constituency| constituency.number);
    let hidden = numbers.filter(|number| !is_shown || *number != own);
    let hidden: Vec<_> = hidden.map(|number| (number, if number == own { counts } else { EMPTY })).collect();
    protocol_4(station, if is_shown { &counts } else { &[] }, &hidden)
}

/// Returns a world in which every unit has filed its protocol, with these counts at stations 1, 2 and 3.
pub(crate) fn counted(plan: &Plan4, counts: [[u64; 5]; 3]) -> World {
    let mut world = evening(plan, counts.map(|counts| counts.iter().sum::<u64>() as u32));
    for (station, counts) in (1..).zip(counts.into_iter().chain([EMPTY])) {
        file(&mut world, station, counts);
    }
    world
}

/// Plans a presidential election whose rivals are candidates 1 and 3.
pub(crate) fn presidential() -> Plan4 {
    let mut plan = Plan4 { single_constituency: true, majority: true, ..Plan4::new() };
    plan.untidy.withdrawn = Some((1, 2));
    plan
}

pub(crate) fn result(world: &World, constituency: usize) -> CertainResult {
    certain_results(&world.state).remove(constituency - 1)
}

fn positions(named: &[ElectedCandidate]) -> Vec<u32> {
    named.iter().map(|one| one.position).collect()
}

/// Returns each cause as its reason, remedy, first station and ballots.
fn causes(result: &CertainResult) -> Vec<(Reason, Remedy, u32, u64)> {
    let row = |cause: &Cause| (cause.reason, cause.remedy, cause.units[0].unit.station, cause.ballots);
    result.bound.causes.iter().map(row).collect()
}

fn enact(world: &mut World, scope: Scope, effect: ActEffect) -> Verdict {
    let act = legal_act(&world.leaves.len().to_string(), Issuer::Central, effect);
    world.by_organisations(&[1], scope, &act)
}

fn declare(world: &mut World, positions: &[u32]) -> Verdict {
    enact(world, Scope::Constituency(1), ActEffect::Elect { positions: positions.to_vec() })
}

#[test]
fn a_lost_protocol_blocks_only_the_seat_that_it_could_change() {
    let mut world = evening(&Plan4::new(), [30, 4, 12]);
    file(&mut world, 1, [12, 10, 8, 0, 0]);
    file(&mut world, 3, [9, 3, 0, 0, 0]);
    file(&mut world, 4, EMPTY);

    let close = result(&world, 1);
    assert_eq!((close.outcome, positions(&close.elected)), (Outcome::Undecided, vec![2]));
    assert_eq!(close.contenders, [1, 3]);
    assert_eq!(causes(&close), [(Reason::ProtocolMissing, Remedy::Protocol, 2, 4 + 3)], "voters plus the allowance");
    let clear = result(&world, 2);
    assert_eq!((clear.outcome, positions(&clear.elected)), (Outcome::Elected, vec![1, 2]));
    let seats: Vec<_> = tally(&world.state).constituencies.iter().map(ContestFigures::elected).collect();
    assert_eq!(seats, [None, Some(vec![1, 2])]);
    assert_eq!(declare(&mut world, &[1, 2]), flagged(&[(FlagCode::SeatsDiffer, 0)]));

    assert_eq!(enact(&mut world, Scope::Station(2), ActEffect::Annul), clean());
    assert_eq!(declare(&mut world, &[1, 2]), clean());
    check_story(&world);
}

#[test]
fn a_box_too_small_to_open_blocks_no_seat_that_it_cannot_change() {
    let mut world = counted(&Plan4::new(), [[15, 5, 10, 0, 0], [0, 0, 4, 0, 0], [9, 3, 0, 0, 0]]);
    let result = result(&world, 1);
    assert_eq!((result.outcome, result.advisory, positions(&result.elected)), (Outcome::Elected, false, vec![1, 2]));
    assert_eq!(causes(&result), [(Reason::NotReleasable, Remedy::Act, 2, 4)]);
    assert_eq!(declare(&mut world, &[1, 2]), clean());
}

#[test]
fn a_station_cannot_inflate_the_bound_beyond_its_capacity() {
    let mut world = counted(&Plan4::new(), [[20, 5, 5, 0, 0], [0, 0, 4, 0, 0], [9, 3, 0, 0, 0]]);
    let mut inflated = protocol_4(2, &[], &[(1, [0, 0, 65_535, 0, 0]), (2, EMPTY)]);
    inflated.explanation = 1;
    assert!(world.file_protocol(2, &inflated).is_accepted());
    assert_eq!(causes(&result(&world, 1)), [(Reason::ProtocolBlocked, Remedy::Correction, 2, 7)]);
    assert_eq!(result(&world, 1).outcome, Outcome::Elected);
}

#[test]
fn an_unproven_cell_is_never_counted_and_blocks_only_close_seats() {
    for (counts, outcome) in [([21, 4, 5, 0, 0], Outcome::Elected), ([20, 5, 5, 0, 0], Outcome::Undecided)] {
        let mut world = evening(&Plan4::new(), [30, 15, 0]);
        file(&mut world, 1, counts);
        assert!(world.file_protocol(2, &protocol_4(2, &[], &[(1, [0, 0, 15, 0, 0]), (2, EMPTY)])).is_accepted());
        file(&mut world, 3, EMPTY);
        file(&mut world, 4, EMPTY);
        let result = result(&world, 1);
        assert_eq!((result.outcome, &result.counts[..]), (outcome, &counts[..]));
        assert_eq!(causes(&result), [(Reason::CellUnproven, Remedy::CellProof, 2, 15)]);
    }
}

#[test]
fn results_seal_covers_the_bound_on_uncounted_ballots() {
    let mut world = evening(&Plan4::new(), [30, 4, 0]);
    file(&mut world, 1, [20, 5, 5, 0, 0]);
    let stale = results_digest(&world.state, world.time_ms);
    let counts = tally(&world.state).digest();
    file(&mut world, 2, [0, 0, 4, 0, 0]);
    assert_eq!(tally(&world.state).digest(), counts, "only the bound has changed");
    for digest in [stale, counts] {
        let seal = Seal { tally: Maybe(Some(digest)), ..world.seal_of(Stage::Results) };
        assert_eq!(world.by_organisations(&[1, 2], Scope::Election, &seal), refused(Refusal::SealTallyMismatch));
    }
    assert!(world.seal_by(&[1, 2], Stage::Results).is_accepted());
    check_story(&world);
}

#[test]
fn succession_act_is_flagged_unless_the_successor_is_certain() {
    for (hidden, verdict) in [(2, clean()), (3, flagged(&[(FlagCode::SuccessionDiffers, 0)]))] {
        let mut world = counted(&presidential(), [[23, 2, 5, 0, 0], [0, hidden, 0, 0, 0], EMPTY]);
        assert_eq!(declare(&mut world, &[1]), clean());
        let succession = ActEffect::Succeed { vacated: 1, successor: 3 };
        assert_eq!(enact(&mut world, Scope::Constituency(1), succession), verdict);
    }
}

#[test]
fn a_tie_goes_to_the_earlier_registration_if_the_definition_says_so() {
    let counts = [[10, 5, 10, 0, 0], EMPTY, EMPTY];
    let lot = ActEffect::Lot { order: vec![1, 3] };
    let mut world = counted(&Plan4::new(), counts);
    assert_eq!((result(&world, 1).outcome, positions(&result(&world, 1).elected)), (Outcome::Tied, vec![2]));
    assert_eq!(enact(&mut world, Scope::Constituency(1), lot.clone()), clean());
    assert_eq!(positions(&result(&world, 1).elected), [1, 2]);

    let mut plan = Plan4::new();
    plan.choices().ties = TieRule::EarlierRegistration;
    plan.choices().registration_order = vec![vec![3, 2, 1]; 2];
    let mut world = counted(&plan, counts);
    assert_eq!(enact(&mut world, Scope::Constituency(1), lot), flagged(&[(FlagCode::LotNotDue, 0)]));
    assert_eq!(positions(&result(&world, 1).elected), [3, 2]);
}

#[test]
fn the_election_fails_if_against_all_leads() {
    let mut plan = Plan4::new();
    plan.choices().against_all = AgainstAllRule::FailsIfAhead;
    let outcome = |first, second| result(&counted(&plan, [first, second, EMPTY]), 1).outcome;
    assert_eq!(outcome([10, 2, 1, 10, 0], EMPTY), Outcome::Elected);
    assert_eq!(outcome([10, 2, 1, 11, 0], EMPTY), Outcome::FailedAgainstAll);
    assert_eq!(outcome([10, 2, 1, 10, 0], [1, 0, 0, 0, 0]), Outcome::MayFail);
}

#[test]
fn the_election_fails_if_more_than_a_third_of_the_votes_are_cancelled() {
    let mut plan = Plan4::new();
    plan.choices().cancelled.numerator = 1;
    plan.choices().cancelled.denominator = 3;
    plan.choices().cancelled.struck_votes = StruckVotes::Counted;
    let mut world = counted(&plan, [[20, 9, 1, 0, 0], [10, 5, 0, 0, 0], EMPTY]);
    let tally = tally(&world.state);
    let flips = flips(&world.state, &tally.constituencies[0], &world.state.legal());
    assert_eq!(flips.iter().map(|flip| (flip.station, flip.seats())).collect::<Vec<_>>(), [(1, &Seats::Annulled)]);

    assert_eq!(enact(&mut world, Scope::Station(2), ActEffect::Annul), clean());
    assert_eq!((result(&world, 1).outcome, result(&world, 1).cancelled), (Outcome::Elected, 15));
    assert_eq!(enact(&mut world, Scope::Constituency(1), ActEffect::Strike { position: 3 }), clean());
    assert_eq!((result(&world, 1).outcome, result(&world, 1).cancelled), (Outcome::FailedCancelled, 16));
    assert_eq!(declare(&mut world, &[1, 2]), flagged(&[(FlagCode::SeatsDiffer, 0)]));
}

#[test]
fn the_share_that_decides_the_majority_is_the_one_displayed() {
    for (base, outcome, share) in [
        (Base::ValidBallots, Outcome::Elected, 5_556),
        (Base::AllBallots, Outcome::SecondRound, 5_000),
        (Base::Line("2".to_owned()), Outcome::SecondRound, 5_000),
        (Base::Roll, Outcome::SecondRound, 1_667),
    ] {
        let mut plan = presidential();
        plan.choices().majority_base = base;
        let result = result(&counted(&plan, [[15, 8, 4, 0, 3], EMPTY, EMPTY]), 1);
        let Shares::Shown { hundredths } = &result.shares else { panic!("{result:?}") };
        assert_eq!((result.outcome, hundredths[0], result.turnout.hundredths), (outcome, share, Some(3_333)));
        assert_eq!(positions(&result.advancing), if result.second_round { vec![1, 2] } else { vec![] });
    }
}

#[test]
fn a_station_cannot_force_a_second_round_by_inflating_the_line_of_the_base() {
    let mut plan = presidential();
    plan.choices().majority_base = Base::Line("2".to_owned());
    let mut world = counted(&plan, [[25, 3, 2, 0, 0], EMPTY, EMPTY]);
    let mut inflated = own_protocol(&world, 2, EMPTY);
    inflated.lines[1].value = 1_000_000;
    assert!(world.file_protocol(2, &inflated).is_accepted());
    assert_eq!((result(&world, 1).outcome, result(&world, 1).base.value), (Outcome::Elected, 30 + 3));
}

#[test]
fn a_second_round_that_needs_a_majority_fails_without_one() {
    let mut plan = presidential();
    plan.choices().round = Round::Second;
    plan.choices().second_round.candidates = 3;
    plan.choices().second_round.winning_rule = WinningRule::Majority;
    assert_eq!(result(&counted(&plan, [[15, 8, 4, 0, 3], EMPTY, EMPTY]), 1).outcome, Outcome::FailedNoMajority);
}

#[test]
fn a_constituency_with_candidates_of_one_sex_holds_no_vote() {
    let mut plan = Plan4::new();
    plan.choices().one_sex = OneSexRule::DoesNotVote;
    let mut parts = plan.parts();
    let mut constituencies: Vec<Constituency> = codec::decode(&parts[0].content, RECORD_BYTES_MAX).unwrap();
    constituencies[1].candidates[1].sex = Sex::Male.code();
    parts[0].content = codec::encode(&constituencies);
    let digests = parts.iter().map(|part| part_digest(&part.to_bytes())).collect();
    let mut world = World::empty();
    assert_eq!(world.submit(&sign_genesis(&Election { parts: digests, ..plan.election() })), clean());
    for part in &parts {
        assert_eq!(world.by_organisations(&[1], Scope::Election, part), clean());
    }
    assert_eq!([1, 2].map(|number| result(&world, number).outcome), [Outcome::Voting, Outcome::NoVote]);
}

#[test]
fn territories_add_up_shown_counts_only() {
    let mut plan = presidential();
    plan.choices().visitors = Visitors::Everybody;
    plan.choices().visitor_counts = VisitorCounts::Joined;
    plan.extra.territories = vec![
        Territory::new(1, 0, title("north"), vec![3]),
        Territory::new(2, 1, title("district"), vec![1, 2]),
        Territory::new(3, 0, title("abroad"), vec![4]),
    ];
    let world = counted(&plan, [[20, 5, 5, 0, 0], [0, 0, 4, 0, 0], [3, 9, 0, 0, 0]]);
    let results = Results::new(&world.state).territories;
    let row = |one: &TerritoryResult| {
        (one.constituencies[0].counts.clone(), one.hidden_ballots, one.turnout.voters, one.turnout.roll)
    };
    let expected = [(vec![23, 14, 5, 0, 0], 4, 46, 90), (vec![20, 5, 5, 0, 0], 4, 34, 60), (vec![0; 5], 0, 0, 0)];
    assert_eq!(results.iter().map(row).collect::<Vec<_>>(), expected);
    assert_eq!(results[0].protocols, Coverage { n: 3, of: 3 });
}

/// Returns a world in which station 3 has 20 visitors' votes for candidate 3 in the opened total of constituency 1.
/// Without them, candidate 1 has the men's seat.
pub(crate) fn with_opened_total() -> World {
    let mut world = World::open_4(&Plan4::new(), &[1, 2, 3, 4]);
    world.admit(1, 1, 0..30);
    world.admit(3, 2, 0..20);
    world.admit(3, 3, 0..12);
    for (station, ballots) in [(1, [30, 0]), (2, [0, 0]), (3, [20, 12]), (4, [0, 0])] {
        world.close_4(station, ballots);
    }
    assert!(world.seal_voting_4().is_accepted());
    for (station, counts) in [(1, [10, 15, 5, 0, 0]), (2, EMPTY), (4, EMPTY)] {
        file(&mut world, station, counts);
    }
    assert!(world.count_4(3, &[12, 0, 0, 0, 0], &[(1, [0, 0, 20, 0, 0])]).is_accepted());
    assert_eq!(causes(&result(&world, 1)), [(Reason::NotReleased, Remedy::Release, 3, 20)]);
    assert_eq!(world.release_totals(&[1, 2]), [1]);
    let opened = result(&world, 1);
    assert_eq!((positions(&opened.elected), opened.bound.total(), opened.remote_unproven), (vec![3, 2], 0, false));
    world
}

fn recount(lines_add_up: bool, hidden: [u64; 5]) -> Protocol {
    let mut body = protocol_4(3, &[12, 0, 0, 0, 0], &[(1, hidden)]);
    body.basis = ProtocolBasis::Recount.code();
    body.explanation = 3;
    body.lines[1].value += u64::from(!lines_add_up);
    body
}

#[test]
fn votes_of_an_annulled_unit_decide_no_seat_after_a_recount_that_does_not_add_up() {
    let mut world = with_opened_total();
    assert_eq!(enact(&mut world, Scope::Station(3), ActEffect::Recount), clean());
    let awaited = result(&world, 1);
    assert_eq!((awaited.bound.missing, awaited.bound.excess), (20 + 2, 20), "its capacity, and its released cell");
    assert!(world.file_protocol(3, &recount(false, [0, 0, 1, 0, 0])).is_accepted());
    assert_eq!(enact(&mut world, Scope::Station(3), ActEffect::Annul), clean());

    let annulled = result(&world, 1);
    assert_eq!((annulled.outcome, positions(&annulled.elected)), (Outcome::Undecided, vec![]));
    assert_eq!(causes(&annulled), [(Reason::AnnulledInTotal, Remedy::Act, 3, 20)]);
    assert_eq!(tally(&world.state).constituencies[0].seats(), &Seats::Uncertain { papers: 20 });
    check_story(&world);
}

#[test]
fn late_recount_widens_the_bound_both_ways_unless_it_confirms_the_released_cell() {
    for (hidden, bound) in [([0, 0, 20, 0, 0], (0, 0)), ([20, 0, 0, 0, 0], (20, 20))] {
        let mut world = with_opened_total();
        assert_eq!(enact(&mut world, Scope::Station(3), ActEffect::Recount), clean());
        assert!(world.file_protocol(3, &recount(true, hidden)).is_accepted());
        let result = result(&world, 1);
        assert_eq!((result.bound.missing, result.bound.excess), bound);
        assert_eq!(result.is_decided(), bound == (0, 0));
    }
}
