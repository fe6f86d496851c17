//! Parses and formats times for users. Local time is Bishkek time, which has been UTC+6 all year round since 2005.

use std::str::FromStr;
use tamga_platform::calendar::{BISHKEK_OFFSET_MINUTES, BISHKEK_OFFSET_MS, instant};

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
            None => parse_time_of_day(text).map(|(hour, minute, second)| {
                Self::OfDay((u64::from(hour) * 3_600 + u64::from(minute) * 60 + u64::from(second)) * 1_000)
            }),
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
    let (year, month, day) = calendar_date(text).ok_or(DateError)?;
    Ok(format!("{year:04}-{month:02}-{day:02}"))
}

fn calendar_date(text: &str) -> Option<(u16, u16, u16)> {
    let text = text.trim().trim_end_matches('.').trim_end_matches(['г', 'ж']).trim_end_matches([' ', '-']);
    let separator = text.chars().find(|letter| matches!(letter, '-' | '.' | '/'))?;
    let short = |part: &str| parse_digits(part, 2).or_else(|| parse_digits(part, 1));
    let (year, month, day) = match text.split(separator).collect::<Vec<_>>()[..] {
        [year, month, day] if year.len() == 4 => (parse_digits(year, 4)?, short(month)?, short(day)?),
        [day, month, year] => {
            let day = short(day)?;
            let month = short(month)?;
            // Without dots the month may come first, as in the United States.
            let is_certain = separator == '.' || day > 12 || day == month;
            (parse_digits(year, 4).filter(|_| is_certain)?, month, day)
        }
        _ => return None,
    };
    instant((year, month, day, 0, 0, 0), 0).map(|_| (year, month, day))
}

fn parse_date_time(date: &str, time: &str) -> Option<u64> {
    let (year, month, day) = calendar_date(date)?;
    let (time, offset_minutes) = match (time.strip_suffix('Z'), time.find(['+', '-'])) {
        (Some(time), _) => (time, 0),
        (None, Some(place)) => (time.get(..place)?, parse_offset(time.get(place..)?)?),
        (None, None) => (time, BISHKEK_OFFSET_MINUTES),
    };
    let (hour, minute, second) = parse_time_of_day(time)?;
    instant((year, month, day, hour, minute, second), offset_minutes)
}

/// Parses a UTC offset such as `+06:00` or `-03:30` into minutes.
fn parse_offset(text: &str) -> Option<i64> {
    let (sign, rest) = text.split_at_checked(1)?;
    let (hour, minute, _) = parse_time_of_day(rest).filter(|(hour, _, second)| *hour <= 14 && *second == 0)?;
    let minutes = i64::from(hour) * 60 + i64::from(minute);
    Some(if sign == "-" { -minutes } else { minutes })
}

/// Parses a time of day such as `20:45` or `20:45:30`.
fn parse_time_of_day(text: &str) -> Option<(u16, u16, u16)> {
    let mut parts = text.split(':');
    let hour = parse_digits(parts.next()?, 2)?;
    let minute = parse_digits(parts.next()?, 2)?;
    let second = parts.next().map_or(Some(0), |second| parse_digits(second, 2))?;
    (parts.next().is_none() && hour < 24 && minute < 60 && second < 60).then_some((hour, minute, second))
}

fn parse_digits(text: &str, count: usize) -> Option<u16> {
    let fits = text.len() == count && text.bytes().all(|byte| byte.is_ascii_digit());
    fits.then(|| text.parse().ok()).flatten()
}

/// Formats a timestamp in local time, for example `2026-12-18 20:45 (UTC+6)`.
#[must_use]
pub fn time_in_words(ms: u64) -> String {
    tamga_verify::words::time_in_words(ms)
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
