//! Times that the ledger stores in UTC, shown on the clocks by which people live.

use crate::lang::SiteFormat as _;
use std::collections::BTreeSet;

use maud::{Html, html};
use serde_json::Value;
use tamga_labels::zone::Zone;
use tamga_ledger::kinds::{Code, Station, StationKind};
use tamga_platform::calendar::iso_utc;
use tamga_words::say;

use super::Scene;

const ORDINARY: Code<StationKind> = StationKind::Ordinary.code();
const ABROAD: Code<StationKind> = StationKind::Abroad.code();
const MINUTE_MS: i64 = 60_000;
/// The values of a field in milliseconds that are dates (2001 to 2286), and not durations or "never".
const DATES_MS: std::ops::Range<u64> = 1_000_000_000_000..10_000_000_000_000;
/// The maximum number of times listed for one record.
const TIMES_MAX: usize = 20;

impl Scene {
    pub(super) fn zone(&self) -> Zone {
        Zone::new(&self.definition)
    }

    /// Renders a date and time in the election's zone.
    pub(super) fn time(&self, ms: u64) -> Html {
        self.lang.time(self.zone(), ms)
    }

    /// Renders the hours and minutes in the election's zone.
    pub(super) fn clock(&self, ms: u64) -> Html {
        html! { time datetime=(iso_utc(ms)) { (self.zone().local(ms).hour_minute()) } }
    }

    /// Formats the date, hours and minutes in the election's zone as plain text.
    pub(super) fn clock_text(&self, ms: u64) -> String {
        let local = self.zone().local(ms);
        [&self.lang.date(local.date()), " ", local.hour_minute()].concat()
    }

    /// Like [`Self::clock_text`], for a text that is read without its page. It names any zone but Bishkek's.
    pub(super) fn quoted_time(&self, ms: u64) -> String {
        let zone = self.zone();
        if zone.is_bishkek() { self.clock_text(ms) } else { format!("{} ({zone})", self.clock_text(ms)) }
    }
}

/// Renders the hours of a station abroad in its own time zone. `closes_ms` includes any extension.
///
/// The ledger records no time zones, but stations abroad keep the usual hours by their own clocks, which reveals the
/// zone. The sentence names that zone, so it stays true for a station that was given other hours.
pub(super) fn hours_abroad(scene: &Scene, station: &Station, closes_ms: u64) -> Html {
    let usual = scene.definition.stations().values().find(|other| other.station_kind == ORDINARY);
    let hours = usual.and_then(|usual| convert_hours(scene.zone(), usual, station, closes_ms));
    html! {
        @if let Some([zone, opens, closes]) = hours {
            br;
            (say!(scene, "In the time zone {zone}: {opens} – {closes}", zone, opens, closes))
        }
    }
}

/// Returns the time zone in which a station abroad has the same hours as the `usual` one at `home`, and its opening
/// and closing times there. Returns `None` if there is no such zone, or if it is `home`.
fn convert_hours(home: Zone, usual: &Station, station: &Station, closes_ms: u64) -> Option<[String; 3]> {
    let difference = |one: u64, other: u64| i64::try_from(i128::from(one) - i128::from(other)).ok();
    let ahead_ms = difference(usual.opens_ms, station.opens_ms)?;
    let minutes = home.offset_minutes + ahead_ms / MINUTE_MS;
    let is_other_zone = ahead_ms != 0 && ahead_ms % (15 * MINUTE_MS) == 0 && (-12 * 60..=14 * 60).contains(&minutes);
    if station.station_kind != ABROAD || !is_other_zone || difference(usual.closes_ms, station.closes_ms)? != ahead_ms {
        return None;
    }
    let zone = Zone { offset_minutes: minutes };
    let clock = |ms: u64| zone.local(ms).hour_minute().to_string();
    Some([zone.to_string(), clock(station.opens_ms), clock(closes_ms)])
}

/// Lists the dates in a record's JSON, which are in milliseconds, in the election's zone.
pub(super) fn times_in_body(scene: &Scene, body: &Value) -> Html {
    let mut times = BTreeSet::new();
    collect_times(body, &mut times);
    html! {
        @if !times.is_empty() {
            ul {
                @for (ms, field) in times.into_iter().take(TIMES_MAX) {
                    li { code { (field) " " (ms) } " = " (scene.time(ms)) " (" (scene.zone()) ")" }
                }
            }
        }
    }
}

fn collect_times<'a>(value: &'a Value, times: &mut BTreeSet<(u64, &'a str)>) {
    match value {
        Value::Array(items) => items.iter().for_each(|item| collect_times(item, times)),
        Value::Object(fields) => {
            for (name, field) in fields {
                let ms = field.as_u64().filter(|ms| name.ends_with("_ms") && DATES_MS.contains(ms));
                times.extend(ms.map(|ms| (ms, name.as_str())));
                collect_times(field, times);
            }
        }
        _ => {}
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// 08:00 in Bishkek on 30 November 2025.
    const OPENS_MS: u64 = 1_764_468_000_000;

    fn station(station_kind: u8, later_minutes: i64, hours: u64) -> Station {
        let opens_ms = OPENS_MS.saturating_add_signed(later_minutes * MINUTE_MS);
        let closes_ms = opens_ms + hours * 3_600_000;
        Station {
            number: 1,
            station_kind: Code::from_number(station_kind),
            constituency: 0,
            title: String::new(),
            opens_ms,
            closes_ms,
            units: vec![1],
        }
    }

    #[test]
    fn hours_abroad_are_shown_in_the_time_zone_where_they_match_the_usual_hours() {
        let convert = |abroad: Station, extension_ms: u64| {
            convert_hours(Zone::default(), &station(ORDINARY.number(), 0, 12), &abroad, abroad.closes_ms + extension_ms)
                .map(|all| all.join(" "))
        };
        assert_eq!(convert(station(ABROAD.number(), 60, 12), 0).unwrap(), "UTC+5 08:00 20:00");
        assert_eq!(convert(station(ABROAD.number(), 30, 12), 3_600_000).unwrap(), "UTC+5:30 08:00 21:00");
        assert_eq!(convert(station(ABROAD.number(), 11 * 60, 12), 0).unwrap(), "UTC−5 08:00 20:00");
        for other in [
            station(ABROAD.number(), 0, 12),
            station(ABROAD.number(), 60, 10),
            station(ABROAD.number(), 24 * 60, 12),
            station(ORDINARY.number(), 60, 12),
        ] {
            assert_eq!(convert(other, 0), None);
        }
    }
}
