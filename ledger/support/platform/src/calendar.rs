//! Formats and parses human-readable timestamps, using the `time` crate. Named time zones and leap seconds are not
//! supported.

use time::{Date, Month, OffsetDateTime, PrimitiveDateTime, Time};

/// The offset of Bishkek time from UTC, in minutes. Kyrgyzstan has been on UTC+6 all year round since 2005.
pub const BISHKEK_OFFSET_MINUTES: i64 = 6 * 60;
/// The offset of Bishkek time from UTC, in milliseconds.
pub const BISHKEK_OFFSET_MS: u64 = BISHKEK_OFFSET_MINUTES as u64 * 60_000;

/// A timestamp in Bishkek time, from which the date and the time of day can be formatted.
///
/// For a timestamp after the year 9999, the date is formatted as a plain number of milliseconds, as in [`iso_utc`], and
/// the time of day as an empty string.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct BishkekTime {
    /// The local time, in the format of [`iso_utc`]. The string is never returned as is, because its trailing `Z` would
    /// wrongly suggest UTC.
    iso: String,
}

impl BishkekTime {
    /// Converts a Unix timestamp in milliseconds to Bishkek time.
    #[must_use]
    pub fn new(unix_ms: u64) -> Self {
        Self { iso: iso_utc(unix_ms.saturating_add(BISHKEK_OFFSET_MS)) }
    }

    /// Returns whether the year is at most 9999. Later timestamps cannot be formatted as a date and a time of day.
    #[must_use]
    pub fn is_in_range(&self) -> bool {
        self.iso.contains('T')
    }

    /// Returns the date in the ISO format, such as `2025-11-30`.
    #[must_use]
    pub fn date(&self) -> &str {
        self.iso.split_once('T').map_or(self.iso.as_str(), |(date, _)| date)
    }

    /// Returns the date as it is written in Kyrgyz and Russian, such as `30.11.2025`.
    #[must_use]
    pub fn dotted_date(&self) -> String {
        self.date().rsplit('-').collect::<Vec<_>>().join(".")
    }

    /// Returns the time of day without seconds, such as `14:05`.
    #[must_use]
    pub fn hour_minute(&self) -> &str {
        self.time_of_day("14:05".len())
    }

    /// Returns the time of day with seconds, such as `14:05:12`.
    #[must_use]
    pub fn hour_minute_second(&self) -> &str {
        self.time_of_day("14:05:12".len())
    }

    fn time_of_day(&self, length: usize) -> &str {
        self.iso.split_once('T').and_then(|(_, time)| time.get(..length)).unwrap_or_default()
    }
}

/// Formats Unix milliseconds like `2025-01-26T10:00:00.123Z`. Times after the year 9999 are shown as a plain number.
#[must_use]
pub fn iso_utc(ms: u64) -> String {
    match OffsetDateTime::from_unix_timestamp_nanos(i128::from(ms) * 1_000_000) {
        Ok(at) => {
            let (year, month, day) = at.to_calendar_date();
            let (hour, minute, second, milli) = at.to_hms_milli();
            // `format!` takes several times as long, and a page of the site can show hundreds of times.
            let mut text = String::with_capacity(24);
            let mut push = |number: u32, digits: u32, separator: char| {
                let digit = |place| char::from(b'0' + (number / 10_u32.pow(place) % 10) as u8);
                text.extend((0..digits).rev().map(digit));
                text.push(separator);
            };
            push(year.unsigned_abs(), 4, '-');
            push(u8::from(month).into(), 2, '-');
            push(day.into(), 2, 'T');
            push(hour.into(), 2, ':');
            push(minute.into(), 2, ':');
            push(second.into(), 2, '.');
            push(milli.into(), 3, 'Z');
            text
        }
        Err(_) => format!("{ms} ms"),
    }
}

/// Parses `2025-01-26T10:00Z`, `2025-01-26T10:00:00Z` or a plain number into Unix milliseconds.
#[must_use]
pub fn parse_utc(text: &str) -> Option<u64> {
    if !text.is_empty() && text.bytes().all(|byte| byte.is_ascii_digit()) {
        return text.parse().ok();
    }
    let (date, time) = text.strip_suffix('Z')?.split_once('T')?;
    let mut date = date.split('-');
    let year = number(date.next()?, 4)?;
    let month = number(date.next()?, 2)?;
    let day = number(date.next()?, 2)?;
    let mut time = time.split(':');
    let hour = number(time.next()?, 2)?;
    let minute = number(time.next()?, 2)?;
    let second = time.next().map_or(Some(0), |second| number(second, 2))?;
    let whole = date.next().is_none() && time.next().is_none();
    whole.then_some((year, month, day, hour, minute, second)).and_then(|at| instant(at, 0))
}

fn number(text: &str, digits: usize) -> Option<u16> {
    let fits = text.len() == digits && text.bytes().all(|byte| byte.is_ascii_digit());
    if fits { text.parse().ok() } else { None }
}

/// Converts a local date and time to Unix milliseconds. `at` is (year, month, day, hour, minute, second), and the time
/// zone is `offset_minutes` ahead of UTC. Returns `None` if the date or time is invalid or before 1970.
#[must_use]
pub fn instant(at: (u16, u16, u16, u16, u16, u16), offset_minutes: i64) -> Option<u64> {
    let (year, month, day, hour, minute, second) = at;
    let small = |number: u16| u8::try_from(number).ok();
    let month = Month::try_from(small(month)?).ok()?;
    let date = Date::from_calendar_date(year.into(), month, small(day)?).ok()?;
    let time = Time::from_hms(small(hour)?, small(minute)?, small(second)?).ok()?;
    let utc_s = PrimitiveDateTime::new(date, time).assume_utc().unix_timestamp() - offset_minutes * 60;
    u64::try_from(utc_s).ok()?.checked_mul(1_000)
}

/// Adds calendar months to a time in UTC. A day that the month lacks becomes its last day. Returns `None` after the
/// year 9999.
#[must_use]
pub fn add_months(ms: u64, months: u32) -> Option<u64> {
    let at = OffsetDateTime::from_unix_timestamp_nanos(i128::from(ms) * 1_000_000).ok()?;
    let since_january = months.checked_add(u32::from(u8::from(at.month())) - 1)?;
    let year = at.year().checked_add(i32::try_from(since_january / 12).ok()?)?;
    let month = Month::January.nth_next((since_january % 12) as u8);
    let date = Date::from_calendar_date(year, month, at.day().min(month.length(year))).ok()?;
    u64::try_from(at.replace_date(date).unix_timestamp_nanos() / 1_000_000).ok()
}

#[cfg(test)]
mod tests {
    use super::{BishkekTime, iso_utc, parse_utc};

    #[test]
    fn bishkek_is_six_hours_ahead_of_utc() {
        // 2025-11-29 23:59:59.999 UTC.
        let time = BishkekTime::new(1_764_460_799_999);
        assert!(time.is_in_range());
        assert_eq!(time.date(), "2025-11-30");
        assert_eq!(time.dotted_date(), "30.11.2025");
        assert_eq!(time.hour_minute(), "05:59");
        assert_eq!(time.hour_minute_second(), "05:59:59");
    }

    #[test]
    fn a_bishkek_time_after_9999_is_a_plain_number() {
        let time = BishkekTime::new(u64::MAX);
        assert!(!time.is_in_range());
        assert_eq!(time.dotted_date(), format!("{} ms", u64::MAX));
        assert_eq!(time.hour_minute_second(), "");
    }

    #[test]
    fn timestamps_format_as_iso_8601_utc() {
        assert_eq!(iso_utc(0), "1970-01-01T00:00:00.000Z");
        assert_eq!(iso_utc(951_782_400_000), "2000-02-29T00:00:00.000Z");
        assert_eq!(iso_utc(1_764_460_799_999), "2025-11-29T23:59:59.999Z");
        assert_eq!(iso_utc(1_735_689_600_000), "2025-01-01T00:00:00.000Z");
        assert_eq!(iso_utc(253_402_300_800_000), "253402300800000 ms");
        assert_eq!(iso_utc(u64::MAX), format!("{} ms", u64::MAX));
    }

    #[test]
    fn utc_times_round_trip_and_invalid_ones_are_rejected() {
        for ms in [0, 951_782_400_000, 1_764_460_799_000, 1_735_689_600_000, 4_102_444_800_000] {
            assert_eq!(parse_utc(&iso_utc(ms).replace(".000", "")), Some(ms));
            assert_eq!(parse_utc(&ms.to_string()), Some(ms));
        }
        assert_eq!(parse_utc("2025-11-30T14:15Z"), Some(1_764_512_100_000));
        for bad in [
            "",
            "20:15",
            "2025-02-30T00:00Z",
            "2025-11-30T24:00Z",
            "2025-11-30T14:15:00",
            "2025-11-30T14:15:0Z",
            "1969-12-31T23:59Z",
        ] {
            assert_eq!(parse_utc(bad), None, "{bad}");
        }
    }
}
