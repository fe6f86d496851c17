//! An honest national night, on which scanners and people count a little differently.
//!
//! Each constituency has three seats, 15 candidates and 87 stations of about 540 local voters and 72 visitors. A
//! quarter of the stations differ: by 2 votes at the median, 8 at the 90th percentile, 27 at the 99th and 85 at most.
//! Of those, 28 % swap votes. The votes are invented, and the last seats' margins run from 10 to 2,000 in equal ratios.

mod full;

use super::*;
use crate::counting::dice;

const CONSTITUENCIES: u32 = 30;
const STATIONS_EACH: u32 = 87;
/// The counts of an ordinary station. Candidates 3 and 4 compete for the last seat.
const TYPICAL: [u64; 17] = [130, 110, 86, 86, 30, 20, 15, 12, 10, 8, 6, 5, 4, 3, 2, 8, 5];

/// One station's two counts of its own ballots.
struct Paper {
    station: u32,
    home: u32,
    hand: [u64; 17],
    scanned: [u64; 17],
}

impl Paper {
    fn voters(&self) -> u64 {
        self.hand.iter().sum::<u64>().max(self.scanned.iter().sum())
    }
}

fn margin(constituency: u32) -> u64 {
    (10.0 * 200_f64.powf(f64::from(constituency - 1) / 29.0)).round() as u64
}

fn draw_paper(station: u32) -> Paper {
    let mut roll = dice(station.into());
    let home = (station - 1) % CONSTITUENCIES + 1;
    let mut hand = TYPICAL;
    hand[2] += (margin(home) + u64::from((station - 1) / CONSTITUENCIES)) / u64::from(STATIONS_EACH);
    let mut scanned = hand;
    if roll(4) == 0 {
        let votes = match roll(100) {
            ..50 => 1 + roll(2),
            50..90 => 3 + roll(6),
            90..99 => 9 + roll(19),
            _ => 28 + roll(58),
        };
        // The whole difference falls on the four leaders, where it does the most harm.
        let first = roll(4) as usize;
        match roll(100) {
            ..28 => {
                scanned[first] -= votes;
                scanned[(first + 1 + roll(3) as usize) % 4] += votes;
            }
            28..64 => scanned[first] -= votes,
            _ => scanned[first] += votes,
        }
    }
    Paper { station, home, hand, scanned }
}

fn draw_night() -> (ProtocolsPlan, Vec<Paper>) {
    let papers = (1..=CONSTITUENCIES * STATIONS_EACH).map(draw_paper).collect_vec();
    let stations = papers.iter().map(|paper| (paper.home, 1_700)).collect_vec();
    let mut plan = ProtocolsPlan::with_stations(&[15; CONSTITUENCIES as usize], &stations);
    plan.constituencies.iter_mut().for_each(|constituency| constituency.seats = 3);
    plan.extra.presentation = None;
    plan.untidy.withdrawn = Some((2, 15));
    (plan, papers)
}

/// Checks that only close seats are disputed, and prints the figures for the manual.
fn check_night(world: &World) {
    let all = assess(&world.state);
    let mut disputed = Vec::new();
    for (contest, number) in all.contests.iter().zip(1..) {
        assert_eq!((contest.result.winners(), contest.margin.unwrap().votes), (Some(vec![1, 2, 3]), margin(number)));
        if let Some(dispute) = &contest.dispute {
            assert!(margin(number) <= 500 && dispute.challenged == [3], "{contest:?}");
            disputed.push(margin(number));
        }
    }
    let differing = all.units.iter().filter(|unit| unit.status == Agreement::Differs).count();
    let large = all.units.iter().filter(|unit| station(world, unit.unit.station).needs_attention).count();
    let close = (1..=CONSTITUENCIES).filter(|number| margin(*number) <= 500).count();
    println!("{} of the {close} seats within 500 votes are disputed, with the margins {disputed:?}", disputed.len());
    let attention = all.needing_attention().len();
    println!("{differing} of {} units differ; {attention} need a second look, {large} by size alone", all.units.len());
    assert!(!disputed.is_empty() && (600..700).contains(&differing) && attention < differing / 2);
}

#[test]
fn honest_differences_on_a_ledger_of_protocols_dispute_only_close_seats() {
    let (mut plan, papers) = draw_night();
    plan.settings().publishes_every_station = true;
    let mut world = plan.found();
    for paper in &papers {
        for (basis, counts) in [(Basis::Hand, &paper.hand), (Basis::Machine, &paper.scanned)] {
            let body = world.published_protocol(paper.station, basis, paper.voters(), counts);
            accepted(world.publish_protocol(paper.station, &body));
        }
    }
    check_night(&world);
}
