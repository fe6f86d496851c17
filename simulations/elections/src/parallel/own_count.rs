//! The simulator's own count of observers' copies.

use super::count::Count;
use super::{Counts, Figures, generate, size};
use crate::own_count::{Moment, OwnContest, OwnCount, OwnFiling, OwnUnit, TypedCopy};
use crate::random::Random;
use crate::scenario::{CEILING, CELL_MIN};
use tamga_test_election::unit;

/// The organisation that is most often dishonest, and so types the strangest copies.
const TYPIST: u32 = 1;

/// Plays a seed's parallel count, and calls `visit` at random points and at its end.
pub(crate) fn visit_parallel_moments(seed: u64, random: &mut Random, mut visit: impl FnMut(&Moment<'_>)) {
    let (setting, moves) = generate(seed);
    let mut count = Count::new(&setting, 6);
    for (step, number) in moves.iter().zip(1..) {
        count.play(step);
        if random.chance(8) || number == moves.len() {
            let name = format!("Seed {seed}, after move {number} of the parallel count ({step}). {}", setting.scenario);
            visit(&Moment { name, ledger: &count.ledger, count: count.sum_up(), switches: &[] });
        }
    }
}

impl Count<'_> {
    fn sum_up(&self) -> OwnCount {
        let scenario = &self.setting.scenario;
        let count_station = |station: u32| {
            let copies: Vec<Figures> = self.copies[&station].values().map(|copy| copy.figures).collect();
            let counts = weigh(&copies).map(Vec::from);
            let hand = OwnFiling { is_due: true, is_counted: counts.is_some(), counts: counts.unwrap_or_default() };
            OwnUnit { hand, ..OwnUnit::new(scenario, unit(station)) }
        };
        let typed = self.copies.iter().filter_map(|(station, copies)| {
            let Figures { counts, adds_up } = copies.get(&TYPIST)?.figures;
            Some(TypedCopy { station: *station, counts: counts.to_vec(), adds_up, ceiling: CEILING })
        });
        OwnCount {
            is_parallel: true,
            units: scenario.stations().map(count_station).filter(|unit| unit.contest != 0).collect(),
            contests: vec![OwnContest::default(); scenario.constituencies() as usize],
            typed: typed.collect(),
            ..OwnCount::new(scenario)
        }
    }
}

/// Returns the counts that stand for a station: those of most copies, or what nearly equal copies have in common.
fn weigh(copies: &[Figures]) -> Option<Counts> {
    let shown = |copy: &Figures| Some(copy.counts).filter(|counts| size(counts) >= CELL_MIN);
    let agreeing = |copy: &Figures| copies.iter().filter(|other| shown(other) == shown(copy)).collect::<Vec<_>>();
    if let Some(most) = copies.iter().map(agreeing).find(|group| 2 * group.len() > copies.len()) {
        let counts = shown(most.iter().find(|copy| copy.adds_up)?)?;
        return (most.len() > 1 || size(&counts) <= CEILING).then_some(counts);
    }
    let all: Vec<Counts> = copies.iter().map(|copy| shown(copy).filter(|_| copy.adds_up)).collect::<Option<_>>()?;
    let largest = all.iter().map(size).max()?;
    let common = std::array::from_fn(|place| all.iter().map(|counts| counts[place]).min().unwrap());
    (largest - size(&common) <= 1).then_some(common)
}
