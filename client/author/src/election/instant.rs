//! Converts dates and times to Unix milliseconds, using the proleptic Gregorian calendar without leap seconds.
//! Definitions give UTC offsets rather than zone names, so that they do not depend on a time zone database.

use tamga_platform::calendar;
use time::UtcOffset;
use time::macros::format_description;
use toml::value::{Date, Time};

/// Converts a local date and time to Unix milliseconds. Returns `None` before 1970.
pub(super) fn instant_ms(date: Date, time: Time, offset_minutes: i64) -> Option<u64> {
    let second = time.second.unwrap_or(0);
    let of_day = (time.hour.into(), time.minute.into(), second.into());
    calendar::instant((date.year, date.month.into(), date.day.into(), of_day.0, of_day.1, of_day.2), offset_minutes)
}

/// Parses an offset such as `+06:00`, `-03:30` or `Z` into minutes east of UTC.
#[must_use]
pub fn offset_minutes(text: &str) -> Option<i64> {
    if text == "Z" {
        return Some(0);
    }
    let offset = UtcOffset::parse(text, format_description!("[offset_hour sign:mandatory]:[offset_minute]")).ok()?;
    (offset.whole_hours().abs() <= 14).then(|| offset.whole_minutes().into())
}

/// Parses a time of day written as `HH:MM`.
pub fn time_of_day(text: &str) -> Option<Time> {
    let time = time::Time::parse(text, format_description!("[hour]:[minute]")).ok()?;
    Some(Time { hour: time.hour(), minute: time.minute(), second: None, nanosecond: None })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn local_dates_and_offsets_convert_to_the_right_unix_time() {
        let at = |year, month, day, hour: u8, offset| {
            let time = Time { hour, minute: 0, second: None, nanosecond: None };
            instant_ms(Date { year, month, day }, time, offset)
        };
        assert_eq!(at(1970, 1, 1, 0, 0), Some(0));
        assert_eq!(at(1970, 1, 1, 0, 60), None);
        assert_eq!(at(2000, 2, 29, 0, 0), Some(951_782_400_000));
        // 30 November 2025, 20:00 in San Francisco is 10:00 on 1 December in Bishkek.
        assert_eq!(at(2025, 11, 30, 20, -480), Some(1_764_561_600_000));
        assert_eq!(at(2025, 11, 30, 20, -480), at(2025, 12, 1, 10, 360));
        assert_eq!(at(2100, 3, 1, 0, 0), Some(4_107_542_400_000));
    }

    #[test]
    fn utc_offsets_and_times_of_day_parse_strictly() {
        assert_eq!(offset_minutes("+06:00"), Some(360));
        assert_eq!(offset_minutes("-03:30"), Some(-210));
        assert_eq!(offset_minutes("-00:30"), Some(-30));
        for wrong in ["", "06:00", "+6:00", "+15:00", "+06:60", "x"] {
            assert_eq!(offset_minutes(wrong), None, "{wrong}");
        }
        assert!(time_of_day("23:59").is_some() && time_of_day("24:00").is_none() && time_of_day("8:00").is_none());
    }
}
