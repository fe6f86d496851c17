//! The spelling of legal choices in election files, for reading and writing them.

use serde::Serialize;
use tamga_ledger::definition::{Base, CancelledLimit, Choice, DURATION_MS_MAX};

/// The text that stands for "no deadline" or "no limit" in an election file.
const NONE: &str = "none";

/// Units of time with their lengths in milliseconds, longest first.
const UNITS: [(&str, u64); 4] = [("day", 86_400_000), ("hour", 3_600_000), ("minute", 60_000), ("second", 1_000)];

/// The denominators that can be selected by name for a majority, a vote share or the turnout. A line of the protocol
/// form can also be a denominator, but is not in this list.
const NAMED_BASES: [Base; 4] = [Base::ValidBallots, Base::AllBallots, Base::Roll, Base::IdentifiedVoters];

/// Returns the name of an enum variant as it is serialised in JSON.
pub(super) fn value_name(value: &impl Serialize) -> String {
    serde_json::to_value(value).ok().and_then(|value| value.as_str().map(str::to_owned)).unwrap_or_default()
}

/// Returns a legal choice's TOML key in `[law]` and `[law.sources]`.
pub(super) const fn choice_key(choice: Choice) -> &'static str {
    match choice {
        Choice::Visitors => "visitors",
        Choice::VisitorCounts => "visitor_counts",
        Choice::Embargo => "counts_wait_for",
        Choice::MajorityBase => "majority_base",
        Choice::ShareBase => "share_base",
        Choice::TurnoutBase => "turnout_base",
        Choice::AgainstAll => "against_all",
        Choice::CancelledVotes => "cancelled_votes_max",
        Choice::Ties => "ties",
        Choice::OneSex => "one_sex",
        Choice::SecondRound => "second_round",
        Choice::Deadlines => "deadlines",
    }
}

/// Parses the name of a base figure, such as `all-ballots` or `line 4`. A base is the total that is used to calculate a
/// majority, a vote share or the turnout.
pub(super) fn parse_base(text: &str) -> Option<Base> {
    match text.strip_prefix("line ") {
        Some(code) => Some(Base::Line(code.to_owned())),
        None => NAMED_BASES.into_iter().find(|base| value_name(base) == text),
    }
}

pub(super) fn format_base(base: &Base) -> String {
    match base {
        Base::Line(code) => format!("line {code}"),
        named => value_name(named),
    }
}

/// Parses a fraction between 0 and 1, such as `1/3`, as (numerator, denominator). The text `none` gives `(0, 0)`.
pub(super) fn parse_fraction(text: &str) -> Option<(u32, u32)> {
    if text == NONE {
        return Some((0, 0));
    }
    let (numerator, denominator) = text.split_once('/')?;
    let fraction = (numerator.trim().parse().ok()?, denominator.trim().parse().ok()?);
    (0 < fraction.0 && fraction.0 < fraction.1).then_some(fraction)
}

pub(super) fn format_fraction(limit: Option<CancelledLimit>) -> String {
    limit.map_or_else(|| NONE.to_owned(), |limit| format!("{}/{}", limit.numerator, limit.denominator))
}

/// Parses a duration such as `20 days` or `1 hour` into milliseconds. `none` gives 0.
pub(super) fn parse_duration(text: &str) -> Option<u64> {
    if text == NONE {
        return Some(0);
    }
    let (count, unit) = text.split_once(' ')?;
    let (_, unit_ms) = UNITS.into_iter().find(|(name, _)| *name == unit.strip_suffix('s').unwrap_or(unit))?;
    count.parse::<u64>().ok()?.checked_mul(unit_ms).filter(|ms| (1..=DURATION_MS_MAX).contains(ms))
}

/// Formats a duration in the largest unit that divides it exactly. Fractions of a second are rounded up.
pub(super) fn format_duration(ms: u64) -> String {
    let (unit, unit_ms) = UNITS.into_iter().find(|(_, unit_ms)| ms.is_multiple_of(*unit_ms)).unwrap_or(UNITS[3]);
    match ms.div_ceil(unit_ms) {
        0 => NONE.to_owned(),
        1 => format!("1 {unit}"),
        count => format!("{count} {unit}s"),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn durations_round_trip_and_nonsense_is_rejected() {
        for text in ["none", "1 day", "20 days", "36 hours", "90 minutes", "1 second", "366 days"] {
            assert_eq!(parse_duration(text).map(format_duration).as_deref(), Some(text));
        }
        for text in ["", "20", "days", "0 days", "367 days", "-1 day", "2 weeks", "18446744073709551615 days"] {
            assert_eq!(parse_duration(text), None, "{text}");
        }
    }
}
