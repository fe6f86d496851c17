//! Picks sequence numbers for members who sign on several machines, which cannot coordinate while offline.
//!
//! Each of an author's records needs a unique number, and the ledger accepts numbers up to 255 below the highest it has
//! seen (docs/reference/RULES.md §3). If two machines pick the same number, one report is refused. If that was the
//! report of going offline, voters who were legitimately identified offline get flagged. Each machine therefore uses
//! its own lane:
//!
//! ```text
//! unit 1    0 . . . 4 . . .   8 . …      the original machine; the device's key picks one of the two lanes
//! unit 2    . 1 . . . 5 . .   . 9 …
//! unit 1    . . 2 . . . 6 .   . . …      a replacement machine
//! unit 2    . . . 3 . . . 7   . . …
//! ```
//! The polling room and the mobile box never collide, and neither do a machine and its replacement. An author can sign
//! about 30 reports elsewhere before one still waiting on a machine becomes too old.

use tamga_ledger::ids::KeyId;

/// The step between the sequence numbers that one machine uses. It leaves room for other machines to use the numbers in
/// between.
const LANES: u64 = 8;
/// The number of hours after the polls open during which a machine raises its lowest usable sequence number hourly.
const HOURS_MAX: u64 = 16;
const MINUTE_MS: u64 = 60_000;
const HOUR_MS: u64 = 60 * MINUTE_MS;

/// Determines which sequence numbers a machine may use. A station's machines use disjoint sets of numbers ("lanes"), so
/// that they do not collide while offline.
#[derive(Debug, Clone, Copy)]
pub(crate) struct SequenceLane {
    pub(crate) unit: u32,
    /// Whether this machine is the replacement for a failed machine.
    pub(crate) takes_over: bool,
    pub(crate) device: KeyId,
    /// The station's opening time, in Unix milliseconds. All of the station's machines have the same value.
    pub(crate) opens_ms: u64,
}

impl SequenceLane {
    /// Returns the author's next sequence number on this machine. `used` is the highest number that the author is known
    /// to have used, either on this machine or in the ledger.
    pub(crate) fn next(&self, used: u64, now_ms: u64) -> u64 {
        let unit = u64::from(self.unit.is_multiple_of(2));
        let device = u64::from(self.device.0[0] % 2);
        let lane = unit + 2 * u64::from(self.takes_over) + 4 * device;
        // Start far above the numbers used on the command line before election day, and above those of a failed
        // machine.
        let hours = (now_ms.saturating_sub(self.opens_ms) / HOUR_MS).min(HOURS_MAX);
        let first = (self.opens_ms / MINUTE_MS / LANES + hours) * LANES;
        let least = first.max(used.saturating_add(1));
        least + (lane + LANES - least % LANES) % LANES
    }
}

/// Returns whether a machine that has taken over would pick this sequence number.
pub(super) const fn is_in_replacement_lane(sequence: u64) -> bool {
    sequence % 4 >= 2
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Returns whether the ledger would accept all these sequence numbers in this order.
    fn are_all_accepted(numbers: &[u64]) -> bool {
        let mut used = Vec::new();
        let mut highest = 0;
        numbers.iter().all(|number| {
            let good = !used.contains(number) && number + 255 >= highest;
            used.push(*number);
            highest = highest.max(*number);
            good
        })
    }

    #[test]
    fn computers_of_one_station_never_share_a_sequence_number_in_any_report_order() {
        let opens_ms = 1_764_468_000_000;
        let day = |unit, takes_over, byte: u8, hours: std::ops::Range<u64>| {
            let lane = SequenceLane { unit, takes_over, device: KeyId([byte; 16]), opens_ms };
            let mut used = 0;
            let signed = hours.map(|hour| {
                used = lane.next(used, opens_ms + hour * HOUR_MS);
                used
            });
            signed.collect::<Vec<_>>()
        };
        for devices in 0..8 {
            let hall = day(1, false, devices % 2, 0..12);
            let another = day(1, true, devices / 2 % 2, 6..16);
            let mobile = day(2, false, devices / 4, 0..6);
            assert!(are_all_accepted(&[&hall[..], &another, &mobile].concat()), "{hall:?} {another:?} {mobile:?}");
            assert!(are_all_accepted(&[mobile, another, hall].concat()));
        }
    }

    #[test]
    fn sequence_numbers_continue_after_the_highest_in_the_ledger() {
        let lane = SequenceLane { unit: 1, takes_over: true, device: KeyId([0; 16]), opens_ms: 0 };
        assert_eq!([0, 2, 3, 10, 1_000].map(|used| lane.next(used, 0)), [2, 10, 10, 18, 1_002]);
        assert_eq!(lane.next(0, 3 * HOUR_MS), 26);
    }
}
