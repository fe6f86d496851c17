//! The paper ballots in the stations' boxes. They belong to a box, and never to a voter.

/// The number of votes that a falsified protocol moves. It is too small to change who wins.
const FALSIFIED_VOTES: u64 = 3;

/// The positions that successive ballots for the President mark. The last two are "against all" and "invalid". Nobody
/// gets a majority in the first round, however many of the sample voters a person admits.
pub(crate) const FIRST_ROUND_MARKS: [usize; 16] = [2, 1, 2, 3, 1, 2, 1, 3, 2, 4, 1, 2, 3, 2, 5, 1];
pub(crate) const SECOND_ROUND_MARKS: [usize; 10] = [2, 1, 2, 2, 1, 2, 3, 2, 1, 2];

/// Returns the positions that a station's successive ballots for a parliamentary constituency mark.
pub(crate) fn parliament_marks(station: u32, constituency: u32) -> Vec<usize> {
    let pile = format!("{station} {constituency}:");
    let mut lines = include_str!("../data/parliament/ballots.txt").lines();
    let marks = lines.find_map(|line| line.strip_prefix(&pile)).unwrap_or_default();
    marks.split_whitespace().filter_map(|mark| mark.parse().ok()).collect()
}

/// Returns the counts in a pile of `ballots` ballots, by ballot position. The marks start over when they run out.
pub(crate) fn count_pile(marks: &[usize], ballots: u32, positions: usize) -> Vec<u64> {
    let pile = || marks.iter().cycle().take(ballots as usize);
    (1..=positions).map(|position| pile().filter(|mark| **mark == position).count() as u64).collect()
}

/// Moves some of the second candidate's votes to the first.
pub(crate) fn falsify(counts: &mut [u64]) {
    if let [first, second, ..] = counts {
        let moved = FALSIFIED_VOTES.min(*second);
        *second -= moved;
        *first += moved;
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::elections::{Attendance, ElectionKind};
    use crate::people::{OWN_STATION, SCANNER_STATION};

    /// Adds up all stations' protocols when a person admits `admitted` further voters.
    fn add_up(admitted: u32, positions: usize, is_falsified: bool) -> Vec<u64> {
        let mut totals = vec![0; positions];
        for &Attendance { station, own, .. } in ElectionKind::President.attendance() {
            let ballots = u32::try_from(own).unwrap() + if station == OWN_STATION { admitted } else { 0 };
            let marks: &[usize] = if positions == 4 { &SECOND_ROUND_MARKS } else { &FIRST_ROUND_MARKS };
            let mut counts = count_pile(marks, ballots, positions);
            if is_falsified && station == SCANNER_STATION {
                falsify(&mut counts);
            }
            assert_eq!(counts.iter().sum::<u64>(), u64::from(ballots));
            totals.iter_mut().zip(counts).for_each(|(total, count)| *total += count);
        }
        totals
    }

    #[test]
    fn finalists_and_winner_do_not_depend_on_extra_voters_or_a_falsified_protocol() {
        let kind = ElectionKind::President;
        let staying_home: usize = kind.attendance().iter().map(|one| kind.roll(one.station).len() - one.own).sum();
        for admitted in 0..=u32::try_from(staying_home).unwrap() {
            for is_falsified in [false, true] {
                let first = add_up(admitted, 5, is_falsified);
                assert!(2 * first[0].max(first[1]) < first.iter().sum(), "{first:?}");
                assert!(first[0].min(first[1]) > first[2].max(first[3]), "{first:?}");
                let second = add_up(admitted, 4, is_falsified);
                assert!(second[1] > second[0].max(second[2]), "{second:?}");
            }
        }
    }
}
