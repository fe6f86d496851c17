//! Seeded randomness: the same seed text gives the same numbers on every machine.

/// An endless stream of pseudorandom bytes.
pub(crate) struct RandomStream(blake3::OutputReader);

impl RandomStream {
    /// Derives an independent random stream for `purpose`, so that drawing more values for one purpose does not affect
    /// the others.
    pub(crate) fn new(seed: &str, purpose: &str) -> Self {
        Self(blake3::Hasher::new().update(purpose.as_bytes()).update(b"\n").update(seed.as_bytes()).finalize_xof())
    }

    pub(crate) fn bytes(&mut self) -> [u8; 32] {
        let mut bytes = [0; 32];
        self.0.fill(&mut bytes);
        bytes
    }

    /// Returns a random number less than `limit`.
    pub(crate) fn below(&mut self, limit: u64) -> u64 {
        let mut bytes = [0; 8];
        self.0.fill(&mut bytes);
        u64::from_le_bytes(bytes) % limit
    }
}
