//! Worked examples. Counts end with "against all" and the invalid ballots.

use super::*;
use tamga_ledger::tally::Outcome;

const HARE: &str = "closed-lists method=largest-remainder";
const DHONDT: &str = "closed-lists method=dhondt";

#[test]
fn threshold_is_exact_for_each_base_and_sign() {
    // The second list has 7 % of 1,000 valid votes, 5.6 % of 1,250 ballots and 3.5 % of 2,000 voters.
    let totals = Totals { electorate: 2_000, ..exact(&[900, 70, 30, 250]) };
    for (threshold, distance) in [
        ("7%", 0),
        (">7%", -1),
        ("7.0001%", -1),
        (">=1/15", 3),
        ("5.6% threshold-base=all-ballots", 0),
        ("7% threshold-base=all-ballots", -18),
        ("3.5% threshold-base=electorate", 0),
        ("5% threshold-base=electorate", -30),
    ] {
        let counted = count(&format!("{HARE} threshold={threshold}"), 100, totals);
        assert_eq!(allocation(&counted).lists[1].thresholds[0].test.distance(), distance, "{threshold}");
        assert_eq!(seats(&counted), if distance < 0 { [100, 0] } else { [93, 7] }, "{threshold}");
    }
}

#[test]
fn seats_above_the_cap_go_to_the_other_lists() {
    let totals = exact(&[600, 300, 70, 30, 0, 0]);
    // 12, 6, 1.4, 0.6; then 12 seats as 9, 2.1, 0.9; then 4 seats as 2.8, 1.2.
    let counted = count(&format!("{HARE} cap=8"), 20, totals);
    assert_eq!(seats(&counted), [8, 8, 3, 1]);
    assert_eq!(allocation(&counted).rounds.iter().map(|round| round.seats).collect::<Vec<_>>(), [20, 12, 4]);
    assert_eq!(seats(&count(&format!("{HARE} cap=12"), 20, totals)), [12, 6, 1, 1]);
    // After the first list's nine, the eleven highest are 300 ÷ 1 to 9, 70 and 35.
    assert_eq!(seats(&count(&format!("{DHONDT} cap=9"), 20, totals)), [9, 9, 2, 0]);
    for rule in [HARE, DHONDT] {
        let counted = count(&format!("{rule} cap=8 threshold=10%"), 20, totals);
        assert_eq!((counted.outcome, seats(&counted)), (Outcome::Allocated, vec![8, 8, 0, 0]), "four stay vacant");
    }
}

#[test]
fn tied_seat_waits_for_a_lot_among_all_tied_lists() {
    // 60 ÷ 2 equals 30 ÷ 1, and the quotas 1.5 and 0.5 have equal remainders.
    for (rule, counts) in [(DHONDT, [60, 30, 0, 0, 0]), (HARE, [60, 20, 0, 0, 0])] {
        let draw = |lots: &[Vec<u32>], missing| {
            let counted = count(rule, 2, Totals { lots, missing, ..exact(&counts) });
            (counted.outcome, seats(&counted), counted.contenders)
        };
        assert_eq!(draw(&[], 0), (Outcome::Tied, vec![1, 0, 0], vec![1, 2]));
        assert_eq!(draw(&[vec![2, 3]], 0), draw(&[], 0));
        assert_eq!(draw(&[vec![1, 2]], 0), (Outcome::Allocated, vec![2, 0, 0], vec![]));
        assert_eq!(draw(&[vec![1, 2], vec![3, 2, 1]], 0), (Outcome::Allocated, vec![1, 1, 0], vec![]));
        assert_eq!(draw(&[vec![1, 2]], 1), (Outcome::Undecided, vec![1, 0, 0], vec![]));
    }
}

#[test]
fn tie_rejects_a_proposal_but_needs_a_lot_in_a_choice() {
    let totals = exact(&[40, 40, 20, 0, 0]);
    assert_eq!(count("referendum proposal=1 majority=0%", 1, totals).outcome, Outcome::Rejected);
    assert_eq!(count("referendum proposal=leading", 1, totals).outcome, Outcome::Rejected);
    let choice = "referendum proposal=leading majority=0%";
    assert_eq!(count(choice, 1, totals).outcome, Outcome::Tied);
    let drawn = count(choice, 1, Totals { lots: &[vec![2, 1]], ..totals });
    assert_eq!(drawn.outcome, Outcome::Adopted);
    assert!(matches!(drawn.calculation, RuleCalculation::Referendum(vote) if vote.option == 2));
}

#[test]
fn open_majority_lists_only_those_who_can_win_or_advance() {
    let counted = count("majority", 1, Totals { missing: 2, ..exact(&[50, 40, 10, 0, 0]) });
    assert_eq!((counted.outcome, counted.contenders), (Outcome::Undecided, vec![1, 2]));
}

#[test]
fn woman_is_promoted_only_if_she_would_lose_without_a_reserved_seat() {
    for (votes, promoted) in [(5, vec![3]), (25, vec![])] {
        let counted =
            parse("reserved-seats women=1").unwrap().count(&ballot(2, &[0, 0, 1]), &exact(&[20, 10, votes, 0, 0]));
        let RuleCalculation::ReservedSeats { promoted: found, .. } = counted.calculation else { panic!("{counted:?}") };
        assert_eq!(found, promoted);
    }
}

#[test]
fn extreme_figures_do_not_overflow() {
    let lists = [HARE, DHONDT].map(|rule| format!("{rule} cap=4000 threshold=1/999999999"));
    for rule in [&lists[0], &lists[1], "majority", "reserved-seats women=100%", "referendum proposal=1 turnout=>100%"] {
        for votes in [0, u64::MAX] {
            let counts = [votes; 5];
            let totals = Totals { missing: u64::MAX, excess: u64::MAX, electorate: u64::MAX, ..exact(&counts) };
            assert!(count(rule, 10_000, totals).elected.is_empty(), "{rule}");
        }
    }
}

#[test]
fn unreadable_rule_is_refused_with_its_cause() {
    for (rule, cause) in [
        ("open-lists", "open lists are not supported"),
        ("borda", "the rules are: plurality, majority"),
        ("plurality cap=1", "takes no parameters"),
        ("majority bsae=electorate", "its parameters are: advancing, base"),
        ("majority advancing=1", "advancing cannot be"),
        ("majority advancing=2 advancing=3", "given twice"),
        ("closed-lists", "needs the parameter method"),
        ("closed-lists method=dhondt cap=0", "cap cannot be"),
        ("closed-lists method=dhondt threshold-base=electorate", "needs the parameter threshold"),
        ("referendum", "needs the parameter proposal"),
        ("referendum proposal=1 turnout=30% turnout-base=electorate", "turnout-base cannot be"),
    ] {
        let error = parse(rule).unwrap_err().to_string();
        assert!(error.contains(cause), "{rule}: {error}");
    }
    for share in ["", "5", "0.05", "101%", "1/0", "0/0", "+5%", "-5%", "5.%", "0,7%", "0.00001%", "999999999.9999%"] {
        assert!(matches!(parse(&format!("{HARE} threshold={share}")), Err(RuleError::Invalid { .. })), "{share}");
    }
}
