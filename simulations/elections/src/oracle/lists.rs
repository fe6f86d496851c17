//! Shares seats between closed lists, one seat at a time.

use super::Law;
use crate::scenario::{ListRule, Scenario};
use crate::story::{Counts, INVALID, add, size};
use itertools::Itertools as _;
use std::cmp::Reverse;

/// Returns the votes without invalid ballots and struck lists.
pub(super) fn keep_valid(law: &Law, constituency: u32, mut votes: Counts) -> Counts {
    votes[INVALID] = 0;
    (1..=5).filter(|list| law.strikes(constituency, *list)).for_each(|list| votes[list as usize - 1] = 0);
    votes
}

/// Returns each list's seats. `running` has the lists that take part, in the order that breaks ties. `valid` and
/// `elsewhere` are the valid votes of this constituency and of the other one.
pub(super) fn share_seats(
    scenario: &Scenario,
    rule: ListRule,
    running: &[u32],
    valid: Counts,
    elsewhere: Counts,
) -> Vec<u32> {
    let area = if rule.is_national { add(valid, elsewhere) } else { valid };
    let qualified = running.iter().map(|list| *list as usize - 1).filter(|list| 5 * area[*list] >= size(&area));
    let mut sharing = qualified.collect_vec();
    let cap = rule.cap.unwrap_or(u32::MAX);
    let mut seats = vec![0; scenario.candidates()];
    // Lists above the cap keep the cap, and the others start again. Under D'Hondt, that skips their further quotients.
    loop {
        let open = scenario.mandates() as i64 - i64::from(seats.iter().sum::<u32>());
        let total: u64 = sharing.iter().map(|list| valid[*list]).sum();
        for _ in 0..open {
            let claim = |list: &&usize| {
                let won = i64::from(seats[**list]);
                let votes = valid[**list] as i64;
                // Six is a multiple of every divisor, because there are at most three seats.
                if rule.is_dhondt { 6 * votes / (won + 1) } else { votes * open - won * total as i64 }
            };
            if let Some(list) = sharing.iter().min_by_key(|list| Reverse(claim(list))) {
                seats[*list] += 1;
            }
        }
        if seats.iter().all(|won| *won <= cap) {
            return seats;
        }
        sharing.retain(|list| seats[*list] <= cap);
        for (list, won) in seats.iter_mut().enumerate() {
            *won = if sharing.contains(&list) { 0 } else { cap.min(*won) };
        }
    }
}
