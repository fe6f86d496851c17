//! Reproducible randomness. Streams serve values that are drawn once. Hashing serves per-voter values, so that millions
//! of them need no storage.
//!
//! Nothing here is secret or used for keys, which come from the operating system's entropy.

use rand_chacha::ChaCha8Rng;
use rand_core::{Rng as _, SeedableRng as _};

const CONTEXT: &str = "tamga 2025 simulated population v1";

/// The seeded source of every random choice in a simulated election.
#[derive(Debug, Clone, Copy)]
pub struct Randomness([u8; 32]);

impl Randomness {
    /// Derives the source of randomness from the seed given on the command line.
    #[must_use]
    pub fn new(seed: u64) -> Self {
        Self(blake3::derive_key(CONTEXT, &seed.to_be_bytes()))
    }

    /// Returns the stream of random numbers for one purpose.
    #[must_use]
    pub fn stream(&self, purpose: &str) -> Draws {
        Draws(ChaCha8Rng::from_seed(*blake3::keyed_hash(&self.0, purpose.as_bytes()).as_bytes()))
    }

    /// Returns 64 random bits that depend only on the seed, `purpose` and `index`.
    #[must_use]
    pub fn fact(&self, purpose: &str, index: u64) -> u64 {
        let mut hasher = blake3::Hasher::new_keyed(&self.0);
        hasher.update(purpose.as_bytes()).update(&[0]).update(&index.to_be_bytes());
        let mut bytes = [0; 8];
        hasher.finalize_xof().fill(&mut bytes);
        u64::from_be_bytes(bytes)
    }

    /// Decides whether a random event occurs for item `index`. Its probability is `per_million` / 1,000,000.
    #[must_use]
    pub fn happens(&self, purpose: &str, index: u64, per_million: u64) -> bool {
        below(self.fact(purpose, index), 1_000_000) < per_million
    }
}

/// A stream of random numbers.
#[derive(Debug, Clone)]
pub struct Draws(ChaCha8Rng);

impl Draws {
    /// Returns a random number below `bound`, or 0 if `bound` is 0.
    pub fn below(&mut self, bound: u64) -> u64 {
        below(self.0.next_u64(), bound)
    }

    /// Shuffles a slice.
    pub fn shuffle<T>(&mut self, items: &mut [T]) {
        for at in (1..items.len()).rev() {
            let other = self.below(at as u64 + 1) as usize;
            items.swap(at, other);
        }
    }
}

/// Maps 64 random bits to a number below `bound` (Lemire's method). The bias is at most `bound` ÷ 2⁶⁴.
#[must_use]
pub const fn below(bits: u64, bound: u64) -> u64 {
    ((bits as u128 * bound as u128) >> 64) as u64
}

/// A random permutation of `0..count` with random access, built from a Feistel network with cycle walking.
#[derive(Debug, Clone, Copy)]
pub struct Permutation {
    count: u64,
    half_bits: u32,
    keys: [u64; 4],
}

impl Permutation {
    /// Derives a pseudorandom permutation of `count` items. Each `purpose` gives a different permutation.
    #[must_use]
    pub fn new(randomness: &Randomness, purpose: &str, count: u64) -> Self {
        let bits = u64::BITS - count.saturating_sub(1).leading_zeros();
        let keys = [0, 1, 2, 3].map(|round| randomness.fact(purpose, round));
        Self { count, half_bits: bits.div_ceil(2).max(1), keys }
    }

    /// Returns the element at index `place`, which must be below the permutation's length.
    #[must_use]
    pub fn at(&self, place: u64) -> u64 {
        debug_assert!(place < self.count);
        // The network's domain is at most four times the count, so this loop takes only a few steps.
        let mut value = place;
        loop {
            value = self.network(value);
            if value < self.count {
                return value;
            }
        }
    }

    fn network(&self, value: u64) -> u64 {
        let mask = (1 << self.half_bits) - 1;
        let mut left = value >> self.half_bits;
        let mut right = value & mask;
        for key in self.keys {
            (left, right) = (right, left ^ (mix(right ^ key) & mask));
        }
        left << self.half_bits | right
    }
}

/// Mixes the bits of `z` with SplitMix64's finaliser.
const fn mix(mut z: u64) -> u64 {
    z = (z ^ (z >> 30)).wrapping_mul(0xbf58_476d_1ce4_e5b9);
    z = (z ^ (z >> 27)).wrapping_mul(0x94d0_49bb_1331_11eb);
    z ^ (z >> 31)
}

#[cfg(test)]
mod tests {
    use super::*;
    use std::collections::BTreeSet;

    #[test]
    fn permutation_yields_every_index_once() {
        let randomness = Randomness::new(7);
        for count in [1, 2, 3, 100, 4_294] {
            let order = Permutation::new(&randomness, "order", count);
            let met: BTreeSet<u64> = (0..count).map(|place| order.at(place)).collect();
            assert_eq!(met.len() as u64, count);
            assert!(met.iter().all(|one| *one < count));
        }
    }

    #[test]
    fn random_values_depend_only_on_the_seed_and_the_label() {
        let one = Randomness::new(1);
        let two = Randomness::new(2);
        assert_eq!(one.fact("a", 5), Randomness::new(1).fact("a", 5));
        assert_ne!(one.fact("a", 5), two.fact("a", 5));
        assert_ne!(one.fact("a", 5), one.fact("b", 5));
        let happened = (0..100_000).filter(|index| one.happens("rare", *index, 5_000)).count();
        assert!((400..600).contains(&happened), "{happened}");
    }
}
