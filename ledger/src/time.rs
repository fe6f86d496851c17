//! Steps back in the ledger's time, and how to tell a corrected clock from a backdated entry.
//!
//! From version 2 on, the rules accept any step back of more than ten minutes, so that a clock that was ahead does not
//! stop the election. The rules cannot know why the time went back, but cosignatures can show it: if a checkpoint that
//! ends at 23:00 was cosigned at 23:00, then it really was 23:00, and a later entry dated 19:59 is backdated.
//!
//! Cosigners and auditors apply the same test, [`ConfirmedTime`]. It has no effect on verdicts.

use crate::note::VerifiedCheckpoint;
use minicbor::{Decode, Encode};
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;

/// How far apart two timestamps may be and still count as consistent. This is well above the 60 seconds by which honest
/// nodes' clocks may differ. It is also well below ten minutes, the smallest backward step allowed in ledger time.
const TOLERANCE_MS: u64 = 300_000;

/// An entry that is dated before the previous one.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Encode, Decode)]
#[cbor(array)]
pub struct StepBack {
    /// The entry's leaf index.
    #[n(0)]
    pub leaf: u64,
    /// The time of the previous entry, in Unix milliseconds.
    #[n(1)]
    pub from_ms: u64,
    /// The time to which the ledger's clock stepped back at this entry, in Unix milliseconds.
    #[n(2)]
    pub to_ms: u64,
}

/// The latest ledger time that the cosigners' clocks have confirmed, in Unix milliseconds.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(transparent)]
pub struct ConfirmedTime(u64);

impl ConfirmedTime {
    /// Updates the latest time that cosignatures have confirmed. `last_entry_ms` is the time of a checkpoint's last
    /// entry, and `cosigned_ms` is when that checkpoint was cosigned. Pass checkpoints in order of size.
    ///
    /// If the two times differ by more than `TOLERANCE_MS`, the checkpoint confirms no time. Either the entry's time is
    /// wrong, or the cosignature was late and valid entries with earlier times may still follow.
    pub fn observe(&mut self, last_entry_ms: u64, cosigned_ms: u64) {
        if self.is_well_after(cosigned_ms) {
            // The cosigners' clocks were corrected, so what they confirmed earlier is void.
            self.0 = 0;
        }
        if last_entry_ms.abs_diff(cosigned_ms) <= TOLERANCE_MS {
            self.0 = self.0.max(last_entry_ms.min(cosigned_ms));
        }
    }

    /// Returns whether the entry in `step` was backdated, meaning that it is dated well before the time that the
    /// cosigners have already confirmed.
    ///
    /// `cosigned_ms` is the cosigning time of the first checkpoint that covers the entry. Returns `false` if
    /// `cosigned_ms` is also well before the confirmed time, because that means the cosigners' own clocks were
    /// corrected.
    #[must_use]
    pub const fn refutes(self, step: &StepBack, cosigned_ms: u64) -> bool {
        self.is_well_after(step.to_ms) && !self.is_well_after(cosigned_ms)
    }

    /// Returns the latest time that cosignatures have confirmed, in Unix milliseconds, or 0 if there is none.
    #[must_use]
    pub const fn ms(self) -> u64 {
        self.0
    }

    const fn is_well_after(self, time_ms: u64) -> bool {
        self.0.saturating_sub(time_ms) > TOLERANCE_MS
    }
}

/// Returns when a checkpoint was cosigned, in Unix milliseconds.
///
/// This takes each organisation's earliest cosignature and returns the lower median of their times. With three or more
/// organisations, a single false timestamp cannot move the result outside the range of the others.
#[must_use]
pub fn cosigned_ms(checkpoint: &VerifiedCheckpoint) -> Option<u64> {
    let mut earliest = BTreeMap::new();
    for cosignature in checkpoint.cosignatures() {
        if let Some(organisation) = &cosignature.organisation {
            let time_s = earliest.entry(organisation.as_str()).or_insert(cosignature.time_s);
            *time_s = cosignature.time_s.min(*time_s);
        }
    }
    let mut times: Vec<u64> = earliest.into_values().collect();
    times.sort_unstable();
    times.get(times.len().checked_sub(1)? / 2).map(|time_s| time_s.saturating_mul(1_000))
}
