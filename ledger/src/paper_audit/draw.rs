//! Turns the public dice roll into random numbers that anyone can recompute.

use crate::ids::RecordId;
use sha2::{Digest as _, Sha256};

const CONTEXT: &[u8] = b"tamga 2025 paper audit draw v1";

/// Returns an endless sequence of pseudorandom numbers (tickets), uniformly distributed in `0..total`. The sequence is
/// empty unless `total` is between 1 and 2⁶⁴.
pub(super) fn tickets(plan: &RecordId, constituency: u32, dice: &str, total: u128) -> impl Iterator<Item = u128> {
    const RANGE: u128 = 1 << 64;
    // Values from the incomplete last multiple of `total` would favour low tickets, so they are skipped.
    let accepted = RANGE.checked_div(total).map_or(0, |multiples| multiples * total);
    let prefix = Sha256::new().chain_update(CONTEXT).chain_update(plan.0).chain_update(constituency.to_be_bytes());
    (0..u64::MAX).take_while(move |_| accepted > 0).filter_map(move |counter| {
        let digest = prefix.clone().chain_update(counter.to_be_bytes()).chain_update(dice).finalize();
        let value = digest.iter().take(8).fold(0, |value, byte| value << 8 | u128::from(*byte));
        (value < accepted).then(|| value % total)
    })
}
