//! Sequences that single random moves would hardly ever form: contested recounts, stray printouts, and stations that
//! change after a release.

use super::Generator;
use crate::scenario::Party;
use crate::story::{Decision, Edit, Misuse, Move, Table};
use tamga_ledger::kinds::{HolderClass, Phase};
use tamga_ledger::record::{Scope, UnitId};

impl Generator<'_> {
    /// Has the holders release before the count is final. Some stations then file late, are annulled or correct a cell.
    pub(super) fn add_early_release(&mut self) {
        let weights = self.random.pick(&[[1, 1, 0], [1, 1, 0], [3, 0, 2], [8, 1, 1], [1, 1, 1]]);
        let mut afterwards = Vec::new();
        for station in self.scenario.stations() {
            let unit = UnitId { station, unit: 1 };
            match self.random.pick_weighted(&weights) {
                1 => {
                    let is_late = |step: &mut Move| match step {
                        Move::File { unit: own, .. } | Move::Prove(own) => *own == unit,
                        _ => false,
                    };
                    afterwards.extend(self.moves.extract_if(.., is_late));
                }
                2 => afterwards.push(self.enact(Decision::Annul(Scope::Station(station)))),
                _ if self.random.chance(15) => {
                    let typos = vec![self.remote_typo()];
                    self.moves.extend([Move::File { unit, typos }, Move::Prove(unit)]);
                    afterwards.extend([Move::File { unit, typos: Vec::new() }, Move::Prove(unit)]);
                }
                _ => {}
            }
        }
        self.moves.push(Move::Release { absent: 0, is_forced: true });
        self.moves.extend(afterwards);
    }

    pub(super) fn add_complications(&mut self) {
        for _ in 0..self.random.between(1, 3) {
            let unit = self.unit();
            let moves = match self.random.pick_weighted(&[4, 2, 3, 2, 2]) {
                0 => self.contest_count(unit),
                1 if self.random.chance(30) => vec![self.print(unit), Move::SubmitPrintout(unit)],
                1 => vec![self.print(unit), self.file(unit), Move::SubmitPrintout(unit)],
                2 => vec![self.transcribe(unit), Move::Prove(unit)],
                3 => vec![self.file(unit), Move::Prove(unit)],
                _ => {
                    let table = self.random.pick(&[Table::True, Table::Mistyped, Table::WithHiddenCounts]);
                    vec![Move::Summarise(self.constituency(), table)]
                }
            };
            self.scatter(moves);
        }
        for station in &self.scenario.mobile_boxes {
            if self.random.chance(40) {
                self.scatter(vec![Move::CopyStation(*station)]);
            }
        }
        if let Some(unit) = self.scenario.spare_box {
            self.add_seizure(unit);
        }
        if self.scenario.is_second_round && self.scenario.party == Party::Commission {
            self.add_usurpation();
        }
        if self.random.chance(30) {
            self.add_common_typo();
        }
    }

    /// Has many units make the same mistake, which is more likely than a single one to change the winner.
    fn add_common_typo(&mut self) {
        let typo = match self.random.pick_weighted(&[3, 2, if self.scenario.is_joined { 0 } else { 2 }]) {
            0 => self.swap(),
            1 => Edit::Set(self.random.index(self.scenario.candidates()), 0),
            _ => self.remote_typo(),
        };
        for step in &mut self.moves {
            if let Move::File { typos, .. } = step
                && self.random.chance(60)
            {
                typos.push(typo);
            }
        }
    }

    /// Has the commission run station 1 with keys of its own, in case the first round left its seats vacant.
    fn add_usurpation(&mut self) {
        let mut morning = vec![Misuse::Register { unit: self.units[0], class: HolderClass::Member, keys: 2 }];
        for unit in self.units.clone().into_iter().filter(|unit| unit.station == 1) {
            morning.push(Misuse::Report(unit, Phase::Open));
            let edits = if self.random.chance(60) { vec![self.swap()] } else { Vec::new() };
            self.scatter(vec![sign_once(Misuse::File(unit, edits)), Move::Confirm(unit)]);
        }
        self.moves.splice(..0, morning.into_iter().map(sign_once));
    }

    /// Returns a recount order, with some of the protocols, confirmations and appeals that can surround one.
    pub(super) fn contest_count(&mut self, unit: UnitId) -> Vec<Move> {
        let order = self.enact(Decision::Recount(Scope::Unit(unit)));
        let mut moves = vec![self.print(unit), self.file(unit), order.clone()];
        for _ in 0..self.random.between(1, 5) {
            moves.push(match self.random.pick_weighted(&[5, 3, 3, 3, 2, 2, 1]) {
                0 => self.file(unit),
                1 => self.transcribe(unit),
                2 => Move::Confirm(unit),
                3 => Move::Act {
                    decision: Decision::Cancel(self.random.pick(&[0, 0, 1])),
                    delay_days: 0,
                    by_quorum: true,
                },
                4 => Move::SubmitPrintout(unit),
                5 => Move::File { unit, typos: vec![self.swap(), Edit::IgnoreOrder] },
                _ => order.clone(),
            });
        }
        moves.retain(|step| *step == order || self.random.chance(80));
        moves
    }

    /// Has the commission run a mobile box that its station does not use.
    fn add_seizure(&mut self, unit: UnitId) {
        let admission = self.admission(unit);
        let protocol = self.exploit(&admission, unit);
        self.scatter(protocol.into_iter().map(sign_once).collect());
        self.moves.splice(..0, [Misuse::EnrolBox(unit), admission].map(sign_once));
    }

    fn enact(&mut self, decision: Decision) -> Move {
        Move::Act { decision, delay_days: 0, by_quorum: self.random.chance(50) }
    }

    fn file(&mut self, unit: UnitId) -> Move {
        Move::File { unit, typos: self.maybe_typos() }
    }

    fn print(&mut self, unit: UnitId) -> Move {
        Move::Print { unit, typos: self.maybe_typos(), is_correction: self.random.chance(50) }
    }

    fn transcribe(&mut self, unit: UnitId) -> Move {
        let mut typos = self.maybe_typos();
        typos.extend(self.random.chance(50).then_some(Edit::NewSeed));
        Move::Transcribe(unit, typos)
    }

    fn maybe_typos(&mut self) -> Vec<Edit> {
        match self.random.pick_weighted(&[3, 3, if self.scenario.is_joined { 0 } else { 2 }]) {
            0 => Vec::new(),
            1 => vec![self.typo()],
            _ => vec![self.remote_typo()],
        }
    }

    fn remote_typo(&mut self) -> Edit {
        let (first, second) = self.pick_two_candidates();
        if self.random.chance(25) { Edit::BlankRemote } else { Edit::SwapRemote(first, second) }
    }
}

pub(super) const fn sign_once(record: Misuse) -> Move {
    Move::Misuse { record, times: 1 }
}
