//! A parallel count of four stations, each of which may have 30 ballots.

use super::QUORUM;
use crate::kit::parallel::{SEED, lines_for, plan_with_sample};
use crate::prelude::*;
use tamga_ledger::parallel::{reveal_sample, withdrawn_copy};

const TRUE: [u64; 5] = [24, 3, 1, 0, 0];
const SWAPPED: [u64; 5] = [3, 24, 1, 0, 0];
const SMALL: [u64; 5] = [2, 1, 0, 0, 0];

impl Day {
    /// The parallel count of version 5.
    pub fn parallel_count() -> Self {
        let plan = plan_with_sample(3);
        let mut day = Self::founded(plan.election());
        day.routine("the definition", |world| *world = World::defined_4(&plan));
        for organisation in 1..=3 {
            let mut delegation = day.world.daily_delegation(organisation, &key(900 + organisation));
            delegation.grants[0].kinds = vec![Kind::Countersign as u16];
            day.organisations("an inbox's key", &[organisation], Scope::Election, &delegation, &clean());
        }
        file_copies(&mut day);
        import_figures(&mut day);
        day.organisations("the sample's seed", &[2], Scope::Election, &reveal_sample(SEED), &clean());
        let annulment = legal_act("1", Issuer::Supreme, ActEffect::Annul);
        day.organisations("an act", &QUORUM, Scope::Station(1), &annulment, &refused(100));
        day.checked()
    }

    fn inbox<B: Body>(&mut self, what: &str, organisation: u32, station: u32, body: &B, due: &Due) {
        self.record(what, Scope::Unit(unit(station)), &[&key(900 + organisation)], body, due);
    }

    fn file_copy(&mut self, what: &str, organisation: u32, station: u32, counts: [u64; 5], due: &Due) {
        let copy = self.world.state.build_copy(station, lines_for(&counts), counts.to_vec(), Some(Digest([1; 32])));
        self.inbox(what, organisation, station, &copy, due);
    }
}

fn file_copies(day: &mut Day) {
    day.file_copy("a copy during the embargo", 1, 1, TRUE, &refused(170));
    day.world.time_ms = EMBARGO_MS;
    day.file_copy("a copy", 1, 1, TRUE, &clean());
    day.file_copy("a copy that disagrees", 2, 1, SWAPPED, &with_details(&[(34, 2)]));
    day.inbox("it is withdrawn", 2, 1, &withdrawn_copy(), &clean());
    day.file_copy("a copy above the ceiling", 1, 2, [240, 3, 1, 0, 0], &clean());
    day.file_copy("its correction", 1, 2, TRUE, &clean());
    let broken = day.world.state.build_copy(3, lines_for(&SMALL), TRUE.to_vec(), None);
    day.inbox("a copy that breaks a hard relation", 3, 3, &broken, &clean());
    let small = Countersign { counts: SMALL.to_vec(), ..withdrawn_copy() };
    day.inbox("a copy that shows too few ballots", 1, 4, &small, &refused(171));
    day.file_copy("the same copy without its counts", 1, 4, SMALL, &clean());
}

fn import_figures(day: &mut Day) {
    let build = |day: &Day, as_of_ms, counts: [u64; 5]| {
        day.world.state.build_official_figures(1, as_of_ms, "commission.example", counts.to_vec())
    };
    day.inbox("official figures", 2, 1, &build(day, EMBARGO_MS - 2, TRUE), &clean());
    day.inbox("a later version that differs", 2, 1, &build(day, EMBARGO_MS - 1, SWAPPED), &clean());
    day.inbox("figures from the future", 2, 1, &build(day, EMBARGO_MS + 1, TRUE), &refused(107));
    let one_fewer = [23, 3, 1, 0, 0];
    let withheld = build(day, EMBARGO_MS, one_fewer);
    let mut shown = withheld.clone();
    shown.counts = one_fewer.to_vec();
    day.inbox("figures that differ by one ballot", 3, 1, &shown, &refused(171));
    day.inbox("the same figures without their counts", 3, 1, &withheld, &clean());
}
