//! Further sums of constituency 1's hidden cells, and a summary table with its remote total.

use super::super::version5::QUORUM;
use crate::prelude::*;

const FIRST: Scope = Scope::Constituency(1);
/// Each station, with the home station and the numbers of the voters that it serves.
const VOTERS: [(u32, u32, std::ops::Range<u32>); 7] =
    [(1, 1, 0..0), (2, 2, 0..0), (4, 1, 0..12), (5, 1, 12..24), (6, 1, 24..28), (7, 2, 0..12), (8, 2, 12..15)];

const fn cells(first: u64, second: u64) -> [Hidden; 2] {
    [(1, [first, second, 0, 0, 0]), (2, [0; 5])]
}

impl Day {
    /// Builds the ledger of further sums.
    pub fn further_sums() -> Self {
        let mut plan = Plan4::plain();
        plan.founding.rules = 6;
        plan.founding.stations.extend((5..=8).map(|station| (station, 1, 0)));
        let mut day = Self::founded(plan.election());
        day.routine("the voting, and a release without stations 7 and 8", |world| {
            *world = World::open_4(&plan, &VOTERS.map(|(station, ..)| station));
            VOTERS.into_iter().for_each(|(station, home, voters)| world.admit(station, home, voters));
            VOTERS.into_iter().for_each(|(station, _, voters)| world.close_4(station, [voters.len() as u64, 0]));
            assert!(world.seal_voting_4().is_accepted());
            world.time_ms = world.time_ms.max(EMBARGO_MS);
            for (station, ballots) in [(1, 0), (2, 0), (4, 11), (5, 12), (6, 4)] {
                assert!(world.count_4(station, &[], &cells(ballots, 0)).is_accepted());
            }
            assert_eq!(world.release_totals(&[1, 2]), [1]);
        });
        summarise(&mut day);
        add_late_cells(&mut day);
        remove_cells(&mut day);
        correct_cells(&mut day);
        day.finish(&[])
    }

    fn order_sum(&mut self, what: &str) {
        self.organisations(what, &QUORUM, FIRST, &legal_act("1", Issuer::Court, ActEffect::OpenSum), &clean());
    }

    fn propose_sum(&mut self, what: &str, due: &Due) {
        self.holder(what, 1, &proposal(&[1]), due);
    }

    fn approve_sum(&mut self, flag: u16) {
        let approval = self.world.approval(&[1]);
        self.holder("an approval", 1, &approval, &clean());
        self.holder("the second approval", 2, &approval, &flagged(&[flag]));
    }

    fn open_sum(&mut self, total: [u64; 2]) {
        for holder in [1, 2] {
            self.holder("a sum", holder, &self.world.sums(holder, &[1]), &clean());
        }
        assert_eq!(self.world.state.opened_total(1).unwrap().1.counts[..2], total);
    }

    fn count_cells(&mut self, what: &str, station: u32, cells: [Hidden; 2]) {
        self.routine(what, |world| assert!(world.count_4(station, &[], &cells).is_accepted()));
    }
}

fn summarise(day: &mut Day) {
    let protocols = [1, 2].map(|station| day.world.state.unit(unit(station)).unwrap().protocol(Basis::Hand).unwrap());
    let sources = protocols.map(|protocol| protocol.id).to_vec();
    let Protocol { form, form_version, mut lines, .. } = protocol_4(1, &[], &[]);
    lines.iter_mut().for_each(|line| line.value *= 2);
    let counts = vec![27, 0, 0, 0, 0];
    let table = SummaryTable { form, form_version, sources, lines, counts, dissenting: Vec::new(), scan: Maybe(None) };
    day.organisations("a table with the remote total", &[1], FIRST, &table, &clean());
    let with_more = SummaryTable { counts: vec![27, 1, 0, 0, 0], ..table };
    day.organisations("a table with one more ballot", &[1], FIRST, &with_more, &refused(171));
}

fn add_late_cells(day: &mut Day) {
    day.count_cells("a late station with 12 ballots", 7, cells(0, 12));
    day.count_cells("a late station with 3 ballots", 8, cells(0, 3));
    day.propose_sum("a further sum without an order", &refused(249));
    let order = legal_act("1", Issuer::Court, ActEffect::OpenSum);
    day.organisations("an order by the commission alone", &[1], FIRST, &order, &refused(200));
    day.organisations("an order for a station", &QUORUM, Scope::Station(7), &order, &refused(106));
    day.order_sum("an order");
    let cancellation = legal_act("1", Issuer::Court, ActEffect::Cancel { act: day.last_id() });
    day.organisations("the commission alone cancels it", &[1], Scope::Election, &cancellation, &refused(200));
    day.organisations("a quorum cancels it", &QUORUM, Scope::Election, &cancellation, &clean());
    day.propose_sum("a further sum on a cancelled order", &refused(249));
    day.order_sum("a new order");
    day.propose_sum("a further sum with both stations", &clean());
    day.approve_sum(52);
    day.open_sum([27, 15]);
}

fn remove_cells(day: &mut Day) {
    day.record_act("station 7 is annulled", Scope::Station(7), ActEffect::Annul);
    day.propose_sum("a second sum on the same order", &refused(250));
    day.order_sum("another order");
    day.propose_sum("its removal would leave the 3 ballots of station 8", &refused(249));
    day.record_act("station 8 is annulled", Scope::Station(8), ActEffect::Annul);
    day.propose_sum("removing both gives the first set again", &clean());
    day.approve_sum(52);
    day.open_sum([27, 0]);
}

fn correct_cells(day: &mut Day) {
    day.order_sum("a third order");
    day.count_cells("station 4 finds one more ballot", 4, cells(11, 1));
    day.count_cells("station 6 moves one of its 4 votes", 6, cells(3, 1));
    day.propose_sum("these corrections would reveal a ballot", &refused(249));
    day.routine("station 5 moves 5 of its 12 votes, and gives holder 2 a bad share", |world| {
        assert!(world.file_protocol(5, &protocol_4(5, &[], &cells(7, 5))).is_accepted());
        assert!(world.file_proof(5, &world.prove_with_bad_share(unit(5), &cells(7, 5), 2)).is_accepted());
    });
    day.propose_sum("a further sum that keeps the cell of station 4", &clean());
    day.approve_sum(52);
    day.routine("holder 2 complains, and station 5 proves its cell again", |world| {
        assert!(world.record(Scope::Unit(unit(5)), &[&holder_key(2)], &world.complaint(2, unit(5))).is_accepted());
        assert!(world.file_proof(5, &world.prove(unit(5), &cells(7, 5))).is_accepted());
    });
    day.propose_sum("a repair needs no new order", &clean());
    day.approve_sum(78);
    day.open_sum([21, 6]);
}
