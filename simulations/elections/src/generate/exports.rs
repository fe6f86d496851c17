//! The exports that follow a story of a ledger of protocols.

use super::Generator;
use crate::random::Random;
use crate::story::Move;
use crate::world::Export;

impl Generator<'_> {
    /// Sometimes adds exports that differ from the ledger, and a later one that lacks those rows again.
    pub(super) fn add_exports(&mut self, seed: u64) {
        self.random = Random::new(seed ^ u64::from_be_bytes(*b"exports."));
        let constituency = self.constituency();
        let mut exports = match self.random.pick_weighted(&[2, 1, 2, 4]) {
            0 => self.units.iter().copied().map(Export::WaitingRow).collect(),
            1 => vec![Export::WaitingTotal(constituency)],
            2 => vec![Export::UnknownStation(constituency, self.draw_counts(0, [3, 3, 2, 1, 1, 1, 1]))],
            _ => return,
        };
        exports.extend(self.random.chance(70).then_some(Export::Complete));
        let by_daily_key = self.random.chance(50);
        self.moves.extend(exports.into_iter().map(|export| Move::Export { export, by_daily_key }));
    }
}
