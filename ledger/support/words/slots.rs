// The hash function of the table that `build.rs` fills and `catalogue.rs` searches. Both include this file.

/// The number of slots. `build.rs` requires at least half of them to stay empty, which keeps searches short.
const SLOT_COUNT: usize = 1 << 15;
const EMPTY_SLOT: u16 = u16::MAX;

/// Returns the slot at which the search for a text starts. It hashes the length and up to 16 of the bytes (FNV-1a).
const fn first_slot(english: &str) -> usize {
    let bytes = english.as_bytes();
    let step = bytes.len() / 16 + 1;
    let mut hash = 0x811c_9dc5 ^ bytes.len() as u32;
    let mut at = 0;
    while at < bytes.len() {
        hash = (hash ^ bytes[at] as u32).wrapping_mul(0x0100_0193);
        at += step;
    }
    (hash ^ (hash >> 16)) as usize % SLOT_COUNT
}
