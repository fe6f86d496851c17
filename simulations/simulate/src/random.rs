//! A small random number generator for plans and workloads.

/// A SplitMix64 generator. Each use of randomness has its own stream, so drawing an extra number from one stream does
/// not affect the others.
#[derive(Debug, Clone)]
pub struct SplitMix(u64);

impl SplitMix {
    /// Derives the stream for `purpose` from a seed.
    #[must_use]
    pub fn new(seed: u64, purpose: &str) -> Self {
        let mut hasher = blake3::Hasher::new();
        hasher.update(&seed.to_be_bytes()).update(purpose.as_bytes());
        let mut state = [0; 8];
        state.copy_from_slice(&hasher.finalize().as_bytes()[..8]);
        Self(u64::from_be_bytes(state))
    }

    /// Returns a random `u64`.
    pub const fn any(&mut self) -> u64 {
        self.0 = self.0.wrapping_add(0x9e37_79b9_7f4a_7c15);
        let mut z = self.0;
        z = (z ^ (z >> 30)).wrapping_mul(0xbf58_476d_1ce4_e5b9);
        z = (z ^ (z >> 27)).wrapping_mul(0x94d0_49bb_1331_11eb);
        z ^ (z >> 31)
    }

    /// Returns a number from `low` to `high` inclusive.
    pub const fn between(&mut self, low: u64, high: u64) -> u64 {
        if high <= low { low } else { low + self.any() % (high - low + 1) }
    }

    /// Like [`between`](Self::between), but roughly log-uniform, so small numbers are much more likely.
    pub fn between_skewed(&mut self, low: u64, high: u64) -> u64 {
        let span = high.saturating_sub(low) + 1;
        let bits = 64 - span.leading_zeros();
        let limit = self.between(0, u64::from(bits));
        let top = if limit >= 63 { span - 1 } else { ((1 << limit) - 1).min(span - 1) };
        low + self.between(0, top)
    }

    /// Returns true with a probability of `permille` in 1,000.
    pub const fn permille(&mut self, permille: u64) -> bool {
        self.any() % 1_000 < permille
    }

    /// Picks one element at random.
    pub fn pick<'a, T>(&mut self, of: &'a [T]) -> &'a T {
        &of[self.between(0, of.len() as u64 - 1) as usize]
    }

    /// Picks `count` elements at random, but at least one, and keeps their order.
    pub fn some_of(&mut self, of: &[u32], count: usize) -> Vec<u32> {
        let mut rest = of.to_vec();
        while rest.len() > count.max(1) {
            let index = self.between(0, rest.len() as u64 - 1) as usize;
            rest.remove(index);
        }
        rest
    }
}
