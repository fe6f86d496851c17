//! Seeded random choices.

use crate::scenario::Order;
use itertools::Itertools as _;
use rand_chacha::ChaCha8Rng;
use rand_core::{Rng as _, SeedableRng as _};

pub(crate) struct Random(ChaCha8Rng);

impl Random {
    pub(crate) fn new(seed: u64) -> Self {
        Self(ChaCha8Rng::seed_from_u64(seed))
    }

    /// Returns a number from `low` to `high`, inclusive.
    pub(crate) fn between(&mut self, low: u64, high: u64) -> u64 {
        low + self.0.next_u64() % (high - low + 1)
    }

    /// Returns an index below `len`, which must not be 0.
    pub(crate) fn index(&mut self, len: usize) -> usize {
        self.between(0, len as u64 - 1) as usize
    }

    /// Returns true in `percent` of 100 calls.
    pub(crate) fn chance(&mut self, percent: u64) -> bool {
        self.between(1, 100) <= percent
    }

    pub(crate) fn pick<T: Copy>(&mut self, options: &[T]) -> T {
        options[self.index(options.len())]
    }

    /// Returns an index with a probability proportional to its weight.
    pub(crate) fn pick_weighted(&mut self, weights: &[u64]) -> usize {
        let mut ticket = self.between(1, weights.iter().sum());
        let is_drawn = |weight: &u64| {
            ticket = ticket.saturating_sub(*weight);
            ticket == 0
        };
        weights.iter().position(is_drawn).unwrap()
    }

    /// Returns a random order of the first `candidates`.
    pub(crate) fn order(&mut self, candidates: usize) -> Order {
        let orders: Vec<Vec<u32>> = (1..=candidates as u32).permutations(candidates).collect();
        let mut order = [1, 2, 3, 4, 5];
        order[..candidates].copy_from_slice(&orders[self.index(orders.len())]);
        order
    }
}
