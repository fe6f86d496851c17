//! Polling hours. The main file sets the default, and a group of stations can override it.

use super::instant::{instant_ms, offset_minutes, time_of_day};
use crate::document::Section;
use toml::value::{Date, Time};

/// The polling hours that a set of stations share.
#[derive(Debug, Clone, Copy, PartialEq, Eq, serde::Serialize)]
pub struct PollingHours {
    /// The opening time, in milliseconds since the Unix epoch.
    pub opens_ms: u64,
    /// The closing time, in milliseconds since the Unix epoch.
    pub closes_ms: u64,
    /// The offset of the stations' local time from UTC.
    pub offset_minutes: i64,
    /// The number of stations with these hours.
    pub stations: usize,
}

/// The default polling hours from the definition's main file.
#[derive(Debug, Clone, Copy)]
pub(super) struct Hours {
    pub(super) day: Option<Date>,
    pub(super) offset_minutes: Option<i64>,
    opens: Option<Time>,
    closes: Option<Time>,
}

impl Hours {
    /// Reads the default polling hours from the definition's main file. The day, the UTC offset and the opening and
    /// closing times are all required.
    pub(super) fn read(file: &Section<'_, '_>) -> Self {
        let due = |key: &str, there: bool| {
            if !there && !file.has(key) {
                file.problem(&file.span(), format!("{key} is missing"));
            }
        };
        let day = file.date("day");
        due("day", day.is_some());
        let mut read = Self { day: day.map(|day| day.value), ..Self::read_overrides(file) };
        // Reported here, and not again for each group of stations that inherits these hours.
        if let Some((opens, closes)) = read.opens.zip(read.closes)
            && opens >= closes
        {
            file.problem(
                &file.text("closes").map_or_else(|| file.span(), |text| text.span),
                "the closing time must be after the opening time",
            );
            read.closes = None;
        }
        for key in ["utc_offset", "opens", "closes"] {
            due(key, false);
        }
        read
    }

    fn read_overrides(section: &Section<'_, '_>) -> Self {
        let time = |key: &str| {
            let text = section.text(key)?;
            let time = time_of_day(&text.value);
            if time.is_none() {
                section.problem(&text.span, format!("{key} must be a time of day such as \"08:00\""));
            }
            time
        };
        let offset = section.text("utc_offset").and_then(|text| {
            let minutes = offset_minutes(&text.value);
            if minutes.is_none() {
                section.problem(&text.span, "utc_offset must look like \"+06:00\"");
            }
            minutes
        });
        Self { day: None, offset_minutes: offset, opens: time("opens"), closes: time("closes") }
    }

    /// Returns the polling hours of a group of stations, using the defaults for anything that the group does not set.
    /// All stations vote on the same date.
    pub(super) fn for_group(&self, section: &Section<'_, '_>) -> Option<PollingHours> {
        let own = Self::read_overrides(section);
        // A value that cannot be read has been reported. Replacing it with the default could cause further errors.
        let opens = if section.has("opens") { own.opens } else { self.opens }?;
        let closes = if section.has("closes") { own.closes } else { self.closes }?;
        let offset = if section.has("utc_offset") { own.offset_minutes } else { self.offset_minutes }?;
        let day = self.day?;
        let opens_ms = instant_ms(day, opens, offset)?;
        let closes_ms = instant_ms(day, closes, offset)?;
        if opens_ms >= closes_ms {
            section.problem(&section.span(), "the closing time must be after the opening time");
            return None;
        }
        Some(PollingHours { opens_ms, closes_ms, offset_minutes: offset, stations: 0 })
    }

    /// Converts a time on election day, in the default time zone, to milliseconds since the Unix epoch.
    pub(super) fn at(&self, time: Time) -> Option<u64> {
        instant_ms(self.day?, time, self.offset_minutes?)
    }
}
