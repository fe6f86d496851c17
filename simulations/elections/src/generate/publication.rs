//! Stories of a ledger of protocols, on which the commission alone publishes every figure.

use super::Generator;
use super::complications::sign_once;
use crate::random::Random;
use crate::scenario::{Party, Scenario};
use crate::story::{Decision, Edit, Misuse, Move, Route, Visit};
use crate::world::Export;
use tamga_ledger::kinds::{Basis, Stage};
use tamga_ledger::record::UnitId;

/// Returns the ledger of protocols of a seed. It has a random stream of its own.
pub(crate) fn generate_publication(seed: u64) -> (Scenario, Vec<Move>) {
    let mut random = Random::new(seed ^ u64::from_be_bytes(*b"publish."));
    let mut scenario = Scenario::generate_publication(&mut random);
    scenario.draw_cap(&mut Random::new(seed ^ u64::from_be_bytes(*b"caps....")));
    let units = scenario.units();
    let focus = random.pick(&units);
    let trouble = random.pick(&[1, 2, 4]);
    let mut generator = Generator { random, scenario: &scenario, units, focus, trouble, moves: Vec::new() };
    generator.add_publication();
    generator.add_exports(seed);
    generator.random = Random::new(seed ^ u64::from_be_bytes(*b"timing.."));
    generator.add_late_moves();
    let moves = generator.moves;
    (scenario, moves)
}

/// Returns a ledger of protocols with one wrong protocol, which nothing contradicts until late records arrive. On a
/// busy night some other entry nearly always disputes the result, and hides how those records are weighed.
pub(crate) fn generate_quiet_publication(seed: u64) -> (Scenario, Vec<Move>) {
    let mut random = Random::new(seed ^ u64::from_be_bytes(*b"quiet..."));
    let scenario = Scenario::generate_publication(&mut random);
    let units = scenario.units();
    let focus = random.pick(&units);
    let mut generator = Generator { random, scenario: &scenario, units, focus, trouble: 1, moves: Vec::new() };
    generator.add_quiet_night();
    generator.add_late_moves();
    let moves = generator.moves;
    (scenario, moves)
}

impl Generator<'_> {
    fn add_quiet_night(&mut self) {
        let tastes = self.draw_counts(1, [9, 9, 9, 9, 9, 2, 1]);
        let mut night = vec![Move::WaitForEvening];
        for unit in self.units.clone() {
            let voters = self.random.between(3, 11);
            let visit = self.draw_visit(unit, unit.station, voters, &tastes);
            self.moves.push(Move::Vote(Visit { route: Route::Paper, taken_away: 0, ..visit }));
            let candidate = 1 + self.random.index(self.scenario.candidates() - 1);
            night.push(Move::File {
                unit,
                typos: (unit == self.focus).then_some(Edit::Swap(0, candidate)).into_iter().collect(),
            });
        }
        let publish = |constituency| Move::PublishRemote { constituency, basis: Basis::Hand, typos: Vec::new() };
        night.extend((1..=self.scenario.constituencies()).map(publish));
        night.push(Move::Export { export: Export::Complete, by_daily_key: false });
        self.moves.extend(night);
    }

    fn add_publication(&mut self) {
        let tastes = self.draw_counts(1, [9, 9, 9, 9, 9, 2, 1]).map(|taste| taste.pow(2));
        let mut night = Vec::new();
        for unit in self.units.clone() {
            let voters = self.random.between(3, 11);
            let visit = self.draw_visit(unit, unit.station, voters, &tastes);
            self.moves.push(Move::Vote(Visit { route: Route::Paper, ..visit }));
            let mut steps = vec![Move::File { unit, typos: self.draw_slips(8) }];
            steps.extend(self.random.chance(40).then(|| Move::PublishMachine(unit, self.draw_slips(4))));
            steps.extend(self.random.chance(30).then_some(Move::Copy(unit)));
            steps.extend(self.random.chance(10).then_some(Move::Scan(unit)));
            steps.retain(|_| !self.mishap(1));
            night.push(steps);
        }
        for constituency in 1..=self.scenario.constituencies() {
            let ballots = self.draw_counts(0, [3, 3, 2, 1, 1, 1, 1]);
            self.moves.push(Move::VoteRemotely(constituency, ballots));
            let mut steps = vec![self.publish_remote(constituency, Basis::Hand, 10)];
            steps.extend(self.random.chance(50).then(|| self.publish_remote(constituency, Basis::Machine, 5)));
            steps.retain(|_| !self.mishap(1));
            night.push(steps);
        }
        self.moves.push(Move::WaitForEvening);
        self.interleave(night);
        if self.random.chance(30) {
            self.moves.extend([Move::EndVoting, Move::Seal(Stage::Results)]);
        }
        for _ in 0..self.random.between(0, 6) {
            let unit = self.unit();
            let moves = self.draw_publication_event(unit);
            self.scatter(moves);
        }
    }

    /// Sometimes lets records arrive in another order than they were signed, or has the commission repeat an act that
    /// a court has cancelled.
    fn add_late_moves(&mut self) {
        let units = self.units.clone();
        let for_each = |step: fn(UnitId) -> Move| units.iter().copied().map(step).collect::<Vec<_>>();
        let moves = match self.random.pick_weighted(&[2, 2, 1, 2, 3]) {
            0 => [vec![Move::HoldConfirmations], for_each(Move::Copy), vec![Move::SubmitHeld]].concat(),
            1 => [for_each(Move::HoldMistakenCopy), for_each(Move::Copy), vec![Move::SubmitHeld]].concat(),
            2 => {
                let unit = self.unit();
                let omission = Move::File { unit, typos: vec![Edit::Set(0, 0), Edit::LineOfBallots] };
                // The omission must be in the unit's first protocol, or the earlier one would speak against it.
                let first =
                    self.moves.iter_mut().find(|step| matches!(step, Move::File { unit: own, .. } if *own == unit));
                first.into_iter().for_each(|step| *step = omission.clone());
                vec![Move::CopyInParts(unit)]
            }
            3 if self.scenario.party == Party::Commission => {
                let unit = self.unit();
                let decision = self.decision(unit);
                let repeat = || sign_once(Misuse::Act { decision, delay_days: 0 });
                vec![repeat(), Move::Act { decision: Decision::Cancel(0), delay_days: 0, by_quorum: true }, repeat()]
            }
            _ => Vec::new(),
        };
        self.moves.extend(moves);
    }

    /// Returns a correction, a confirmation, an act or a dishonest record, with what may follow it.
    fn draw_publication_event(&mut self, unit: UnitId) -> Vec<Move> {
        let constituency = self.constituency();
        let is_dishonest = |party| u64::from(self.scenario.party == party);
        let weights = [3, 2, 2, 4, 2, 4, 4 * is_dishonest(Party::Commission), 6 * is_dishonest(Party::Observer)];
        match self.random.pick_weighted(&weights) {
            0 => vec![Move::Confirm(unit), Move::File { unit, typos: self.draw_slips(25) }],
            1 => vec![Move::PublishMachine(unit, self.draw_slips(25))],
            2 => vec![Move::Copy(unit), Move::Confirm(unit)],
            3 => {
                let basis = self.random.pick(&[Basis::Hand, Basis::Hand, Basis::Machine]);
                vec![Move::ConfirmRemote(constituency), self.publish_remote(constituency, basis, 25)]
            }
            4 => vec![Move::Act { decision: self.decision(unit), delay_days: self.delay(), by_quorum: true }],
            5 => self.contest_count(unit),
            6 => vec![
                Move::Act { decision: self.decision(unit), delay_days: 0, by_quorum: true },
                sign_once(Misuse::Act { decision: Decision::Cancel(0), delay_days: 0 }),
            ],
            _ => vec![sign_once(Misuse::Copy(unit, self.counts())), Move::Confirm(unit)],
        }
    }

    fn publish_remote(&mut self, constituency: u32, basis: Basis, percent: u64) -> Move {
        let mut typos = self.draw_slips(percent);
        typos.retain(|edit| matches!(edit, Edit::Swap(..) | Edit::Set(..)));
        Move::PublishRemote { constituency, basis, typos }
    }

    /// Returns the mistakes in one published document. A dishonest commission makes three times as many.
    fn draw_slips(&mut self, percent: u64) -> Vec<Edit> {
        let percent = if self.scenario.party == Party::Commission { 3 * percent } else { percent };
        let mut slips: Vec<Edit> = self.mishap(percent).then(|| self.typo()).into_iter().collect();
        slips.extend((!slips.is_empty() && self.random.chance(30)).then_some(Edit::LineOfBallots));
        slips
    }
}
