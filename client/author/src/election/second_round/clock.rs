//! Moves the first round's voting hours to another day, expressed as local times for a definition.
//!
//! The ledger only has absolute times. A station abroad opens at the same local time as domestic stations, so its time
//! zone can be inferred from when it opened. The generated times always give the same instants, shifted by a whole
//! number of days.

use crate::election::instant::instant_ms;
use std::collections::BTreeMap;
use tamga_ledger::kinds::{Station, StationKind};
use tamga_platform::calendar::iso_utc;
use toml::value::{Date, Time};

const DAY_MINUTES: i64 = 24 * 60;
const MINUTE_MS: i64 = 60_000;
/// The largest UTC offset in use, in minutes.
const OFFSET_MAX: i64 = 14 * 60;

/// A station's UTC offset and local opening and closing times, in minutes.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct LocalHours {
    pub(super) offset: i64,
    pub(super) opens: i64,
    pub(super) closes: i64,
}

/// Shifts times from the day of the first round to the day of the second. Each day is stored as the timestamp of 00:00
/// UTC on that date.
#[derive(Debug, Clone, Copy)]
pub(super) struct Clock {
    first_ms: i64,
    second_ms: i64,
    /// The voting hours of domestic stations.
    pub(super) home: LocalHours,
}

impl Clock {
    /// Creates a mapping that shifts times from the day of the first round to `day`. The day of the first round is
    /// inferred from the stations' most common opening time, in the zone with this `offset` in minutes.
    pub(super) fn new(stations: &BTreeMap<u32, Station>, day: Date, offset: i64) -> Option<Self> {
        let mut common: BTreeMap<(u64, u64), usize> = BTreeMap::new();
        stations.values().for_each(|one| *common.entry((one.opens_ms, one.closes_ms)).or_default() += 1);
        let ((opens_ms, closes_ms), _) = common.into_iter().max_by_key(|(_, count)| *count)?;
        let local = i64::try_from(opens_ms).ok()? + offset * MINUTE_MS;
        let first_ms = local - local.rem_euclid(DAY_MINUTES * MINUTE_MS);
        let midnight = Time { hour: 0, minute: 0, second: None, nanosecond: None };
        let second_ms = i64::try_from(instant_ms(day, midnight, 0)?).ok()?;
        let home = LocalHours { offset, opens: 0, closes: 0 };
        let clock = Self { first_ms, second_ms, home };
        Some(Self { home: clock.hours_at_offset(offset, opens_ms, closes_ms)?, ..clock })
    }

    /// Returns a station's opening and closing times in local time, or `None` if they are not on the same day.
    pub(super) fn voting(&self, station: &Station) -> Option<LocalHours> {
        let opens = station.opens_ms;
        let closes = station.closes_ms;
        let greenwich = (i64::try_from(opens).ok()? - self.first_ms).div_euclid(MINUTE_MS);
        let own = self.hours_at_offset(self.home.opens - greenwich, opens, closes);
        let home = self.hours_at_offset(self.home.offset, opens, closes);
        if station.station_kind == StationKind::Abroad { own.or(home) } else { home.or(own) }
    }

    fn hours_at_offset(&self, offset: i64, opens_ms: u64, closes_ms: u64) -> Option<LocalHours> {
        let minute = |ms: u64| {
            let since = i64::try_from(ms).ok()? - self.first_ms + offset * MINUTE_MS;
            let minute = since / MINUTE_MS;
            (since % MINUTE_MS == 0 && (0..DAY_MINUTES).contains(&minute)).then_some(minute)
        };
        let opens = minute(opens_ms)?;
        let closes = minute(closes_ms)?;
        (offset.abs() <= OFFSET_MAX).then_some(LocalHours { offset, opens, closes })
    }

    /// Formats a timestamp as a local time of day. Returns `None` unless the timestamp is a whole minute on the
    /// day of the first round.
    pub(super) fn time(&self, ms: u64) -> Option<String> {
        self.hours_at_offset(self.home.offset, ms, ms).map(|voting| time_of_day(voting.opens))
    }

    /// Moves a first-round timestamp to the corresponding time in the second round, and formats it for TOML in local
    /// time, rounded up to a whole second.
    pub(super) fn format_shifted(&self, ms: u64) -> String {
        let later = i64::try_from(ms).unwrap_or(i64::MAX).saturating_add(self.second_ms - self.first_ms);
        let local = later.saturating_add(self.home.offset * MINUTE_MS + 999);
        let text = iso_utc(u64::try_from(local).unwrap_or(0));
        let seconds = text.split_once('.').map_or(text.as_str(), |(seconds, _)| seconds);
        format!("{seconds}{}", offset(self.home.offset))
    }
}

/// Formats minutes since midnight as a time such as `08:00`.
pub(super) fn time_of_day(minute: i64) -> String {
    format!("{:02}:{:02}", minute / 60, minute % 60)
}

/// Formats minutes east of UTC as an offset such as `+06:00`.
pub(in crate::election) fn offset(minutes: i64) -> String {
    format!("{}{}", if minutes < 0 { '-' } else { '+' }, time_of_day(minutes.abs()))
}
