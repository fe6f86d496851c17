//! Stories in which one organisation acts alone on a ledger of protocols, with its real record key and daily key.
//!
//! The commission publishes true and wrong exports in any order, through the real importer. Any signed record can be
//! held back and submitted later, even at the lone organisation's own node, which turns nothing away.
//!
//! | module | contents |
//! |---|---|
//! | `story` | the election, the moves and their generator |
//! | `night` | the ledger, and the simulator's own notes of what it accepted |
//! | `signing` | turns a step into signed records |
//! | `checks` | no wrong "wins" or "confirmed", and no needless doubt |
//! | `remedy` | no story is blocked for good |

mod checks;
mod night;
mod remedy;
mod signing;
mod story;

use crate::export::{describe_ledger, snapshot};
use crate::invariants::{Symptom, Violation};
use crate::search::{Coverage, Failure, Rules};
use night::Night;
use serde_json::Value;
use story::{Move, Setting, generate};
use tamga_ledger::judge::NewLeaf;
use tamga_platform::planted;

/// Plays a story and its remedy, and calls `inspect` after each move and at the end.
fn play<'a>(rules: &Rules, setting: &'a Setting, moves: &[Move], mut inspect: impl FnMut(&Night<'_>)) -> Night<'a> {
    planted::choose_for_thread(rules.list_switches());
    let mut night = Night::new(setting);
    for step in moves {
        let size = night.size();
        night.play(*step);
        if night.size() > size {
            night.check();
            inspect(&night);
        }
    }
    night.apply_remedy();
    inspect(&night);
    planted::choose_for_thread(Vec::new());
    night
}

/// Plays the story of one seed, and returns its violations and what occurred in it.
pub(crate) fn play_lone_seed(rules: &Rules, seed: u64) -> (Vec<Violation>, Coverage) {
    let (setting, moves) = generate(seed);
    let night = play(rules, &setting, &moves, |_| ());
    (night.violations, night.coverage)
}

pub(crate) fn write_lone_ledger(rules: &Rules, seed: u64) -> Vec<NewLeaf> {
    let (setting, moves) = generate(seed);
    play(rules, &setting, &moves, |_| ()).ledger.leaves
}

/// Shrinks a seed's story for as long as it shows `symptom`. Returns `None` if it never did.
pub(crate) fn shrink_lone(rules: &Rules, seed: u64, symptom: Symptom) -> Option<Failure> {
    let (setting, mut moves) = generate(seed);
    let find =
        |moves: &[Move]| play(rules, &setting, moves, |_| ()).violations.into_iter().find(|one| one.symptom == symptom);
    let mut violation = find(&moves)?;
    for _ in 0..2 {
        for index in (0..moves.len()).rev() {
            let step = moves.remove(index);
            match find(&moves) {
                Some(same) => violation = same,
                None => moves.insert(index, step),
            }
        }
    }
    let needs_remedy = symptom == Symptom::NoRemedy;
    Some(Failure::new(seed, violation, &setting, &moves, needs_remedy))
}

/// Like [`export_seed`](crate::export_seed), for the story in which one organisation acts alone. It has a snapshot
/// after every move.
#[must_use]
pub fn export_lone_seed(seed: u64) -> Value {
    let (setting, moves) = generate(seed);
    let mut snapshots = Vec::new();
    let night = play(&Rules::new(6), &setting, &moves, |night| snapshots.push(snapshot(night.state())));
    describe_ledger(seed, &night.ledger, &snapshots)
}
