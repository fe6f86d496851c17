//! Adds the paper audit of rules version 5 to a story: plans with a method, boards' slips, second counts, and boards
//! that sign what they were not sent to count.
//!
//! The choices come from a random stream of their own, so the rest of a seed's story does not depend on them.

use crate::random::Random;
use crate::scenario::{Party, Scenario};
use crate::story::{Edit, Misuse, Move};
use tamga_ledger::kinds::AuditMethod;

/// Returns the story with a method for most of its plans, and with the boards' mishaps after each plan.
pub(crate) fn add_boards(seed: u64, scenario: &Scenario, moves: Vec<Move>) -> Vec<Move> {
    let mut random = Random::new(seed ^ u64::from_be_bytes(*b"boards.."));
    let units = scenario.units();
    let mut story = Vec::new();
    // The units whose first count may be wrong.
    let mut suspect = Vec::new();
    for step in moves {
        match step {
            Move::PlanAudit(constituency) if random.chance(80) => {
                let method = choose_method(&mut random);
                story.push(Move::PlanBettingAudit { constituency, method, covers_all: random.chance(60) });
                for _ in 0..random.pick_weighted(&[5, 4, 1]) {
                    let unit = random.pick(&units);
                    story.push(Move::Miscount(unit, choose_slip(&mut random, scenario.candidates())));
                    suspect.push(unit);
                }
                if let Party::Board(unit) = scenario.party {
                    suspect.push(unit);
                }
                let can_delegate = matches!(scenario.party, Party::Board(_) | Party::Commission | Party::Observer);
                if can_delegate && random.chance(50) {
                    story.push(Move::Misuse { record: Misuse::CountOthers, times: 1 });
                }
            }
            Move::CountAudit => {
                story.push(step);
                story.extend(suspect.drain(..).filter(|_| random.chance(70)).map(Move::CountAgain));
                // A dishonest board may also take a unit's second count.
                if matches!(scenario.party, Party::Board(_)) && random.chance(30) {
                    story.push(Move::Misuse { record: Misuse::AuditCount(Vec::new()), times: 1 });
                }
            }
            _ => story.push(step),
        }
    }
    story
}

fn choose_method(random: &mut Random) -> AuditMethod {
    let stake_ppm = random.pick(&[500_000, 900_000, 900_000, 1_000_000]);
    let draws_max = random.pick(&[0, 0, 0, 3]);
    AuditMethod::new(stake_ppm, draws_max, random.pick(&[0, 600_000, 1_000_000]))
}

/// Returns a typing error. About half of them give a figure that the unit cannot hold.
fn choose_slip(random: &mut Random, candidates: usize) -> Edit {
    let position = random.index(candidates);
    match random.pick_weighted(&[4, 2, 2, 1]) {
        0 => Edit::Set(position, 1_010),
        1 => Edit::Set(position, random.between(0, 7)),
        2 => Edit::Swap(position, (position + 1) % candidates),
        _ => Edit::Line(random.pick(&[1, 2_727])),
    }
}
