//! The hours of a simulated election day, and the published turnout curve that its voters follow.

use crate::scale::{Size, VOTED_2025};

/// The cumulative turnout at each official reporting hour of the 2025 election. No figure was published for 20:00, so
/// it is estimated as the final turnout minus about three thousand voters abroad. Polls abroad close as much as
/// fourteen hours later.
pub const CURVE: [(&str, u64); 8] = [
    ("10:00", 167_072),
    ("12:00", 518_473),
    ("14:00", 815_766),
    ("16:00", 1_073_444),
    ("18:00", 1_330_602),
    ("19:00", 1_473_264),
    ("20:00", 1_581_440),
    ("abroad", VOTED_2025),
];

/// The number of intervals in the simulated day. Every interval but the last ends at a turnout announcement. During the
/// last interval, only stations abroad are open.
pub const INTERVALS: usize = CURVE.len();
/// The number of times that turnout is announced: once at the end of each interval of the day, except the last.
pub const HOURS: usize = INTERVALS - 1;

const HOUR_MS: u64 = 3_600_000;
const DAY_MS: u64 = 24 * HOUR_MS;
/// The stations open at 08:00 in Bishkek, which is this long after midnight UTC.
const OPENS_AFTER_MIDNIGHT_MS: u64 = 2 * HOUR_MS;
/// The end of each interval of [`CURVE`], in hours after the opening.
const END_HOURS: [u64; INTERVALS] = [2, 4, 6, 8, 10, 11, 12, 26];
/// The time that is left for preparing the election before its day, and again for counting after it.
const SPARE_MS: u64 = 8 * HOUR_MS;

/// Returns the cumulative number of voters who have arrived by the end of each interval of the day, out of a total of
/// `size.voting`.
#[must_use]
pub fn cumulative(size: &Size) -> [u64; INTERVALS] {
    CURVE.map(|(_, by_then)| {
        // Round to the nearest integer. The product is far below 2¹²⁸.
        let product = u128::from(by_then) * u128::from(size.voting) * 2 + u128::from(VOTED_2025);
        u64::try_from(product / (2 * u128::from(VOTED_2025))).unwrap_or(size.voting)
    })
}

/// The timetable of a simulated election day. All times are in ms since the Unix epoch.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Schedule {
    /// The time at which the stations should open.
    pub opens_ms: u64,
    /// The end time of each interval of election day. Every interval except the last ends at an official hour, when
    /// turnout is announced.
    pub ends_ms: [u64; INTERVALS],
}

impl Schedule {
    /// Returns the last election day, with its true hours, whose counting is over `days_ago` days before `now_ms`.
    pub(crate) fn past_day(now_ms: u64, days_ago: u64) -> Self {
        let lasts_ms = END_HOURS[INTERVALS - 1] * HOUR_MS + SPARE_MS;
        let day = now_ms.saturating_sub(days_ago * DAY_MS + lasts_ms + OPENS_AFTER_MIDNIGHT_MS) / DAY_MS;
        let opens_ms = day * DAY_MS + OPENS_AFTER_MIDNIGHT_MS;
        Self { opens_ms, ends_ms: END_HOURS.map(|hours| opens_ms + hours * HOUR_MS) }
    }

    /// Returns the time at which the preparations for a [`past_day`](Self::past_day) begin.
    pub(crate) const fn founded_ms(&self) -> u64 {
        self.opens_ms.saturating_sub(SPARE_MS)
    }

    /// Schedules a compressed day from `opens_ms`, in which each interval lasts as long as its identifications take at
    /// `rate` per second, and at least `interval_ms_min`.
    #[must_use]
    pub fn new(size: &Size, opens_ms: u64, rate: f64, interval_ms_min: u64) -> Self {
        let mut ends_ms = [0; INTERVALS];
        let mut at_ms = opens_ms;
        let mut before = 0;
        for (end_ms, by_then) in ends_ms.iter_mut().zip(cumulative(size)) {
            let lasts_ms = ((by_then - before) as f64 * 1_000.0 / rate).ceil() as u64;
            at_ms += lasts_ms.max(interval_ms_min);
            before = by_then;
            *end_ms = at_ms;
        }
        Self { opens_ms, ends_ms }
    }

    /// Returns the label and time of each official turnout announcement.
    pub fn hours(&self) -> impl Iterator<Item = (&'static str, u64)> + '_ {
        CURVE.iter().zip(self.ends_ms).take(HOURS).map(|((label, _), at_ms)| (*label, at_ms))
    }

    /// Returns the time at which domestic stations close.
    #[must_use]
    pub const fn closes_ms(&self) -> u64 {
        self.ends_ms[HOURS - 1]
    }

    /// Returns the time at which the last station abroad closes. No count may be shown before then.
    #[must_use]
    pub const fn embargo_ms(&self) -> u64 {
        self.ends_ms[INTERVALS - 1]
    }

    /// Returns the index of the first turnout announcement at or after `time_ms`. A record made at `time_ms` counts
    /// towards that announcement.
    #[must_use]
    pub fn column(&self, time_ms: u64) -> usize {
        self.ends_ms[..HOURS].partition_point(|end_ms| *end_ms < time_ms)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn turnout_curve_sums_to_the_number_of_voters() {
        for scale in [0.0005, 0.01, 0.1, 0.37, 1.0] {
            let size = Size::at(scale).unwrap();
            let cumulative = cumulative(&size);
            assert!(cumulative.is_sorted());
            assert_eq!(cumulative[INTERVALS - 1], size.voting);
        }
        let full = cumulative(&Size::at(1.0).unwrap());
        assert_eq!(full, CURVE.map(|(_, by_then)| by_then));
    }

    #[test]
    fn past_day_has_correct_hour_labels_and_always_ends_before_now() {
        for now_ms in (0..48).map(|half_hours| 20_000 * DAY_MS + half_hours * HOUR_MS / 2) {
            let schedule = Schedule::past_day(now_ms, 0);
            assert!((SPARE_MS..SPARE_MS + DAY_MS).contains(&(now_ms - schedule.embargo_ms())));
            for (label, at_ms) in schedule.hours() {
                assert_eq!(label, format!("{}:00", (at_ms / HOUR_MS + 6) % 24));
            }
        }
    }

    #[test]
    fn scheduled_hours_follow_the_turnout_curve_at_a_constant_rate() {
        let size = Size::at(0.01).unwrap();
        let schedule = Schedule::new(&size, 1_000_000, 500.0, 500);
        assert_eq!(schedule.ends_ms[0], 1_000_000 + 1_671 * 2);
        assert!(schedule.ends_ms.is_sorted_by(|a, b| a + 500 <= *b));
        assert_eq!(schedule.hours().count(), 7);
        assert_eq!(schedule.column(schedule.ends_ms[0]), 0);
        assert_eq!(schedule.column(schedule.ends_ms[0] + 1), 1);
        assert_eq!(schedule.column(u64::MAX), HOURS);
    }
}
