//! Parses and formats times for users. Local time is Bishkek time, which has been UTC+6 all year round since 2005.

use crate::election::parse_utc_offset;
use std::str::FromStr;
use tamga_platform::calendar::{BISHKEK_OFFSET_MINUTES, BISHKEK_OFFSET_MS};
use time::macros::format_description;
use time::{Date, Time};

const DAY_MS: u64 = 86_400_000;
/// 2000-01-01 in Unix milliseconds. A smaller timestamp is probably a duration, or in seconds rather than milliseconds.
const PLAUSIBLE_FROM_MS: u64 = 946_684_800_000;
/// 10000-01-01 in Unix milliseconds. A larger timestamp is probably in microseconds.
const PLAUSIBLE_UNTIL_MS: u64 = 253_402_300_800_000;

/// A time entered by a user: `20:45`, `2026-12-18 20:45`, `2026-12-18T20:45+06:00`, `2026-12-18T14:45Z`, or
/// milliseconds since 1970.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum TypedTime {
    /// An instant, in milliseconds since the Unix epoch.
    At(u64),
    /// A time of day, in milliseconds since local midnight. The date comes from the context.
    OfDay(u64),
}

/// An error from parsing a time.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error, tamga_message::ToMessage)]
#[error_code("time")]
pub enum TimeError {
    /// The text matches none of the accepted formats.
    #[error(
        "write the time as 20:45, 2026-12-18 20:45 or 2026-12-18T20:45+06:00; without an offset, Bishkek time is \
         assumed"
    )]
    Form,
    /// The input is a number, but it is too small or too large to be a plausible timestamp.
    #[error("{0} would mean {at}: write the time as 20:45 or 2026-12-18 20:45", at = time_in_words(*.0))]
    Implausible(u64),
}

impl TypedTime {
    /// Resolves the time to milliseconds since the Unix epoch. If only a time of day was given, the date is the local
    /// date of `day_ms`.
    #[must_use]
    pub const fn on_day_of(self, day_ms: u64) -> u64 {
        match self {
            Self::At(ms) => ms,
            Self::OfDay(since_midnight) => {
                let local = day_ms.saturating_add(BISHKEK_OFFSET_MS);
                (local - local % DAY_MS + since_midnight).saturating_sub(BISHKEK_OFFSET_MS)
            }
        }
    }
}

impl FromStr for TypedTime {
    type Err = TimeError;

    fn from_str(text: &str) -> Result<Self, TimeError> {
        let text = text.trim();
        if !text.is_empty() && text.bytes().all(|byte| byte.is_ascii_digit()) {
            let ms = text.parse().map_err(|_| TimeError::Form)?;
            let plausible = (PLAUSIBLE_FROM_MS..PLAUSIBLE_UNTIL_MS).contains(&ms);
            return if plausible { Ok(Self::At(ms)) } else { Err(TimeError::Implausible(ms)) };
        }
        let read = match text.split_once(['T', ' ']) {
            Some((date, time)) => parse_date_time(date, time.trim_start()).map(Self::At),
            None => {
                parse_time_of_day(text).map(|time| Self::OfDay((time - Time::MIDNIGHT).whole_milliseconds() as u64))
            }
        };
        read.ok_or(TimeError::Form)
    }
}

/// The error for text that is not a date, or that is an ambiguous date such as `05/12/2025`.
#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error, tamga_message::ToMessage)]
#[error_code("date")]
#[error("write the date as 2025-12-05 or 05.12.2025")]
pub struct DateError;

/// Converts a date as people type it, such as `05.12.2025` or `5.12.2025 г.`, to `2025-12-05`.
///
/// # Errors
/// [`DateError`] if the date does not exist, or if it is ambiguous like `05/12/2025`.
pub fn iso_date(text: &str) -> Result<String, DateError> {
    calendar_date(text).map(|date| date.to_string()).ok_or(DateError)
}

fn calendar_date(text: &str) -> Option<Date> {
    let text = text.trim().trim_end_matches('.').trim_end_matches(['г', 'ж']).trim_end_matches([' ', '-']);
    let dashed = text.replace(['.', '/'], "-");
    let year_first = Date::parse(&dashed, format_description!("[year]-[month padding:none]-[day padding:none]"));
    let day_first = Date::parse(&dashed, format_description!("[day padding:none]-[month padding:none]-[year]"));
    // Without dots the month may come first, as in the United States.
    let is_certain = |date: &Date| text.contains('.') || date.day() > 12 || date.day() == u8::from(date.month());
    year_first.ok().or(day_first.ok().filter(is_certain)).filter(|date| date.year() >= 1970)
}

fn parse_date_time(date: &str, time: &str) -> Option<u64> {
    let (time, offset_minutes) = match time.find(['+', '-', 'Z']) {
        Some(place) => (&time[..place], parse_utc_offset(&time[place..])?),
        None => (time, BISHKEK_OFFSET_MINUTES),
    };
    let local_s = calendar_date(date)?.with_time(parse_time_of_day(time)?).assume_utc().unix_timestamp();
    u64::try_from((local_s - offset_minutes * 60) * 1_000).ok()
}

/// Parses a time of day such as `20:45` or `20:45:30`.
fn parse_time_of_day(text: &str) -> Option<Time> {
    Time::parse(text, format_description!(version = 2, "[hour]:[minute][optional [:[second]]]")).ok()
}

/// Formats a timestamp in local time, for example `2026-12-18 20:45 (UTC+6)`.
#[must_use]
pub fn time_in_words(ms: u64) -> String {
    tamga_labels::zone::Zone::default().format_time(ms)
}

#[cfg(test)]
mod tests {
    use super::*;

    /// 18 December 2026, 20:45 in Bishkek.
    const EVENING_MS: u64 = 1_797_605_100_000;

    #[test]
    fn times_parse_in_the_formats_that_people_type() {
        for text in [
            "20:45",
            "2026-12-18 20:45",
            "18.12.2026 20:45",
            "2026-12-18T20:45",
            "2026-12-18T20:45:00",
            "2026-12-18T20:45+06:00",
            "2026-12-18 14:45Z",
            "2026-12-18T11:15-03:30",
            "1797605100000",
        ] {
            let typed: TypedTime = text.parse().unwrap_or_else(|error| panic!("{text}: {error}"));
            // Midnight in Bishkek is 18:00 in Greenwich, the day before.
            for day_ms in [EVENING_MS - 20 * 3_600_000, EVENING_MS, EVENING_MS + 3 * 3_600_000] {
                assert_eq!(typed.on_day_of(day_ms), EVENING_MS, "{text}");
            }
        }
        assert_eq!(time_in_words(EVENING_MS), "2026-12-18 20:45 (UTC+6)");
    }

    #[test]
    fn dates_parse_only_if_they_exist_and_have_one_reading() {
        for text in ["2025-12-05", "2025/12/5", "05.12.2025", "5.12.2025 г.", "5.12.2025-ж."] {
            assert_eq!(iso_date(text).as_deref(), Ok("2025-12-05"), "{text}");
        }
        assert_eq!(iso_date("13/12/2025").as_deref(), Ok("2025-12-13"));
        for text in ["05/12/2025", "05-12-2025", "29.02.2025", "05.12.25", "1969-12-31", "-2025-12-05"] {
            assert_eq!(iso_date(text), Err(DateError), "{text}");
        }
    }

    #[test]
    fn malformed_and_implausible_times_are_rejected() {
        for text in [
            "",
            "8:00",
            "24:00",
            "20:60",
            "20.45",
            "2026-12-18",
            "05/12/2026 20:45",
            "2026-02-30 10:00",
            "2026-12-18T20:45+15:00",
            "ü1:00",
        ] {
            assert_eq!(text.parse::<TypedTime>(), Err(TimeError::Form), "{text}");
        }
        // An hour in milliseconds; seconds since 1970; microseconds.
        for number in [3_600_000, 1_797_605_100, 1_797_605_100_000_000] {
            assert_eq!(number.to_string().parse::<TypedTime>(), Err(TimeError::Implausible(number)));
        }
        assert!(TimeError::Implausible(3_600_000).to_string().contains("1970-01-01 07:00"));
    }
}
