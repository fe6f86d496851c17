//! Stories of parallel counts: four organisations copy the protocols, and one of them may be dishonest.
//!
//! These stories have seeds of their own. They share the scenario's law and the oracle with the official ones.

mod checks;
mod count;
mod own_count;

pub(crate) use own_count::visit_parallel_moments;

use crate::invariants::{Symptom, Violation};
use crate::random::Random;
use crate::scenario::{CEILING, MajorityOf, Party, Scenario};
use crate::search::{Coverage, Rules};
use count::Count;
use serde_json::{Value, json};
use std::fmt;
use tamga_ledger::irregularities::Guard;
use tamga_ledger::judge::NewLeaf;
use tamga_ledger::parallel::{Comparison, official_differences, sample_status};
use tamga_platform::planted;

/// The guards that only a parallel count has.
pub(crate) const PARALLEL_GUARDS: [Guard; 8] = [
    Guard::CopiesOnly,
    Guard::AgreeingCopies,
    Guard::ImpossibleCopies,
    Guard::CopyOrder,
    Guard::RemoteBallots,
    Guard::CopyPhotographs,
    Guard::OfficialGap,
    Guard::SampleInAdvance,
];

const ORGANISATIONS: u32 = 4;

/// Ballots by position: three candidates, "against all" and invalid.
type Counts = [u64; 5];

/// A parallel count's election and its true paper.
struct Setting {
    scenario: Scenario,
    /// The ballots that each station's protocol shows, from station 1 on.
    papers: Vec<Counts>,
    /// The ballots that were cast for each constituency at stations that do not show them.
    remote: Vec<Counts>,
    dishonest: Option<u32>,
    /// Whether the count is founded after the polls have closed.
    is_late: bool,
}

/// The figures of a copy. If they do not add up, the form's lines break a hard relation.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
struct Figures {
    counts: Counts,
    adds_up: bool,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Move {
    WaitForEvening,
    /// Files a copy with a photograph. With `is_raw`, the program that would leave out small counts is bypassed.
    Copy {
        organisation: u32,
        station: u32,
        figures: Figures,
        is_raw: bool,
    },
    /// Signs a copy and then its correction, but the correction reaches the ledger first.
    Overtake {
        organisation: u32,
        station: u32,
        typo: Figures,
    },
    Withdraw {
        organisation: u32,
        station: u32,
    },
    /// Imports one station's official figures as a new version. `is_genuine` means that they are true ballots.
    Import {
        organisation: u32,
        station: u32,
        counts: Counts,
        is_genuine: bool,
        is_raw: bool,
    },
    RevealSample(u32),
    /// The dishonest organisation signs an act.
    Annul(u32),
}

impl fmt::Display for Move {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match *self {
            Self::WaitForEvening => write!(f, "The polls close"),
            Self::Copy { organisation, station, figures, .. } => {
                let lines = if figures.adds_up { "" } else { ", with lines that do not add up" };
                write!(f, "Organisation {organisation} files {:?} for station {station}{lines}", figures.counts)
            }
            Self::Overtake { organisation, station, typo } => {
                write!(f, "Organisation {organisation}'s true copy of station {station} overtakes {:?}", typo.counts)
            }
            Self::Withdraw { organisation, station } => {
                write!(f, "Organisation {organisation} withdraws its copy of station {station}")
            }
            Self::Import { organisation, station, counts, .. } => {
                write!(f, "Organisation {organisation} imports the official figures {counts:?} for station {station}")
            }
            Self::RevealSample(organisation) => write!(f, "Organisation {organisation} reveals the sample"),
            Self::Annul(station) => write!(f, "The dishonest organisation annuls station {station}"),
        }
    }
}

fn size(counts: &Counts) -> u64 {
    counts.iter().sum()
}

fn cast(random: &mut Random, ballots: u64, tastes: &[u64]) -> Counts {
    let mut counts = [0; 5];
    (0..ballots).for_each(|_| counts[random.pick_weighted(tastes)] += 1);
    counts
}

fn generate(seed: u64) -> (Setting, Vec<Move>) {
    let mut random = Random::new(seed ^ u64::from_be_bytes(*b"parallel"));
    let mut scenario = Scenario { mobile_boxes: Vec::new(), party: Party::Nobody, ..Scenario::generate(&mut random) };
    if scenario.majority == Some(MajorityOf::Signatures) {
        scenario.majority = Some(MajorityOf::AllBallots);
    }
    let tastes = [9, 9, 9, 2, 1].map(|most| random.between(1, most).pow(2));
    let mut papers = Vec::new();
    for station in scenario.stations() {
        let (fewest, most) = [(1, 3), (4, CEILING), (CEILING + 1, CEILING + 3)][random.pick_weighted(&[10, 86, 4])];
        let ballots = if scenario.shown_cell(station).is_some() { random.between(fewest, most) } else { 0 };
        papers.push(cast(&mut random, ballots, &tastes));
    }
    let remote_ballots = if scenario.is_joined { 0 } else { random.between(1, 4) };
    let remote = (0..scenario.constituencies()).map(|_| cast(&mut random, remote_ballots, &[1; 5])).collect();
    let dishonest = random.chance(60).then(|| random.pick(&[1, 1, 2, 3]));
    let setting = Setting { scenario, papers, remote, dishonest, is_late: random.chance(15) };

    let mut moves = Vec::new();
    for station in setting.scenario.stations() {
        for _ in 0..random.pick_weighted(&[1, 12, 5, 2]) {
            let organisation = random.pick(&setting.honest());
            let figures = setting.true_figures(station);
            moves.push(Move::Copy { organisation, station, figures, is_raw: random.chance(5) });
        }
    }
    let focus = random.between(1, setting.papers.len() as u64) as u32;
    for _ in 0..random.between(1, 10) {
        let station = if random.chance(60) { focus } else { random.between(1, setting.papers.len() as u64) as u32 };
        let event = setting.event(&mut random, station);
        moves.insert(random.index(moves.len() + 1), event);
    }
    moves.insert(if random.chance(80) { 0 } else { random.index(moves.len().min(4)) }, Move::WaitForEvening);
    (setting, moves)
}

impl Setting {
    fn honest(&self) -> Vec<u32> {
        (1..=ORGANISATIONS).filter(|organisation| Some(*organisation) != self.dishonest).collect()
    }

    fn true_figures(&self, station: u32) -> Figures {
        Figures { counts: self.papers[station as usize - 1], adds_up: true }
    }

    /// Returns a mishap, an import or a dishonest record.
    fn event(&self, random: &mut Random, station: u32) -> Move {
        let truth = self.true_figures(station);
        let mut wrong = Figures { adds_up: random.chance(80), ..truth };
        match random.pick_weighted(&[2, 3]) {
            0 => wrong.counts.swap(random.index(3), random.index(3)),
            _ => wrong.counts[random.index(3)] += random.pick(&[1, 2, 5, 9, 40]),
        }
        let dishonest = self.dishonest.filter(|_| random.chance(45));
        let organisation = dishonest.unwrap_or_else(|| random.pick(&self.honest()));
        let is_raw = random.chance(20);
        // Organisation 4 is always honest, and does most of the importing.
        let import = |counts, is_genuine| Move::Import {
            organisation: dishonest.unwrap_or(ORGANISATIONS),
            station,
            counts,
            is_genuine,
            is_raw,
        };
        match random.pick_weighted(&[8, 2, 1, 3, 3, 3, 3, 3 * u64::from(dishonest.is_some())]) {
            0 => Move::Copy { organisation, station, figures: wrong, is_raw },
            1 => Move::Overtake { organisation, station, typo: wrong },
            2 => Move::Withdraw { organisation, station },
            3 => import(truth.counts, true),
            4 => import(wrong.counts, wrong.counts == truth.counts),
            5 => {
                // A preliminary figure lacks the last few ballots.
                let mut counts = truth.counts;
                for _ in 0..random.between(1, 5) {
                    counts.iter_mut().rfind(|count| **count > 0).into_iter().for_each(|count| *count -= 1);
                }
                import(counts, true)
            }
            6 => Move::RevealSample(organisation),
            _ => Move::Annul(station),
        }
    }
}

fn play<'a>(rules: &Rules, setting: &'a Setting, moves: &[Move]) -> Count<'a> {
    planted::choose_for_thread(rules.list_switches());
    let mut count = Count::new(setting, rules.version.max(5));
    for step in moves {
        count.play(step);
        count.check();
    }
    count.count_outcomes();
    count.apply_remedy();
    planted::choose_for_thread(Vec::new());
    count
}

/// Plays the parallel count of one seed, and returns its violations and what occurred in it.
#[must_use]
pub fn play_parallel_seed(rules: &Rules, seed: u64) -> (Vec<Violation>, Coverage) {
    let (setting, moves) = generate(seed);
    let count = play(rules, &setting, &moves);
    (count.violations, count.coverage)
}

pub(crate) fn write_parallel_ledger(rules: &Rules, seed: u64) -> Vec<NewLeaf> {
    let (setting, moves) = generate(seed);
    play(rules, &setting, &moves).ledger.leaves
}

/// Shrinks a seed's parallel count for as long as it shows `symptom`, and tells the story that is left.
#[must_use]
pub fn shrink_parallel(rules: &Rules, seed: u64, symptom: Symptom) -> Option<String> {
    let (setting, mut moves) = generate(seed);
    let find = |moves: &[Move]| play(rules, &setting, moves).violations.into_iter().find(|one| one.symptom == symptom);
    let mut violation = find(&moves)?;
    for index in (0..moves.len()).rev() {
        let step = moves.remove(index);
        match find(&moves) {
            Some(same) => violation = same,
            None => moves.insert(index, step),
        }
    }
    let Setting { scenario, papers, remote, dishonest, .. } = &setting;
    let party =
        dishonest.map_or_else(String::new, |number| format!(" So is every observer but organisation {number}."));
    let mut lines = vec![format!("Seed {seed}. {scenario}{party} The paper is {papers:?}, with {remote:?} remote.")];
    lines.extend(moves.iter().zip(1..).map(|(step, number)| format!("{number:>4}. {step}.")));
    lines.push(format!("Invariant {} fails: {}.", symptom.invariant(), violation.detail));
    Some(lines.join("\n"))
}

/// Like [`export_seed`](crate::export_seed), for a parallel count. It has a snapshot after every move.
#[must_use]
pub fn export_parallel_seed(seed: u64) -> Value {
    let (setting, moves) = generate(seed);
    let mut count = Count::new(&setting, 5);
    let mut snapshots = Vec::new();
    for step in &moves {
        count.play(step);
        let state = &count.ledger.state;
        let mut differences = official_differences(state);
        differences.sort_by_key(|one| one.station);
        let differences = differences.iter().map(|Comparison { station, differs_from_copy, has_changed, .. }| {
            json!({ "station": station, "differs_from_copy": differs_from_copy, "has_changed": has_changed })
        });
        let mut snapshot = crate::export::snapshot(state);
        snapshot["parallel"] = json!({
            "copies": setting.scenario.stations().map(|station| state.copy_status(station)).collect::<Vec<_>>(),
            "differences": differences.collect::<Vec<_>>(),
            "sample": sample_status(state),
        });
        snapshots.push(snapshot);
    }
    crate::export::describe_ledger(seed, &count.ledger, &snapshots)
}
