//! When stations are open: stated once, and again by groups of stations elsewhere.

use super::instant::{instant_ms, offset_minutes, time_of_day};
use crate::document::Section;
use toml::value::{Date, Time};

/// When some stations are open.
#[derive(Debug, Clone, Copy, PartialEq, Eq, serde::Serialize)]
pub struct Voting {
    /// Opening time, ms UTC.
    pub opens_ms: u64,
    /// Closing time, ms UTC.
    pub closes_ms: u64,
    /// How far the stations' clocks are ahead of UTC.
    pub offset_minutes: i64,
    /// How many stations.
    pub stations: usize,
}

/// Hours of voting as the definition's head states them.
#[derive(Debug, Clone, Copy)]
pub(super) struct Hours {
    pub(super) day: Option<Date>,
    offset_minutes: Option<i64>,
    opens: Option<Time>,
    closes: Option<Time>,
}

impl Hours {
    /// From the head, where all of them have to be.
    pub(super) fn read(file: &Section<'_, '_>) -> Self {
        let due = |key: &str, there: bool| {
            if !there && !file.has(key) {
                file.problem(&file.span(), format!("{key} is missing"));
            }
        };
        let day = file.date("day");
        due("day", day.is_some());
        let mut read = Self { day: day.map(|day| day.value), ..Self::stated(file) };
        // Reported here, and not again for each group of stations that inherits these hours.
        if let Some((opens, closes)) = read.opens.zip(read.closes)
            && opens >= closes
        {
            file.problem(&file.text("closes").map_or_else(|| file.span(), |text| text.span), "closes before it opens");
            read.closes = None;
        }
        for key in ["utc_offset", "opens", "closes"] {
            due(key, false);
        }
        read
    }

    fn stated(section: &Section<'_, '_>) -> Self {
        let time = |key: &str| {
            let text = section.text(key)?;
            let time = time_of_day(&text.value);
            if time.is_none() {
                section.problem(&text.span, format!("{key} is a time of day like \"08:00\""));
            }
            time
        };
        let offset = section.text("utc_offset").and_then(|text| {
            let minutes = offset_minutes(&text.value);
            if minutes.is_none() {
                section.problem(&text.span, "utc_offset is like \"+06:00\"");
            }
            minutes
        });
        Self { day: None, offset_minutes: offset, opens: time("opens"), closes: time("closes") }
    }

    /// When a group of stations opens and closes: what it states itself, else the head. The day is the same date everywhere.
    pub(super) fn of(&self, section: &Section<'_, '_>) -> Option<Voting> {
        let own = Self::stated(section);
        // A value that cannot be read has been reported. Replacing it with the head's could cause further errors.
        let opens = if section.has("opens") { own.opens } else { self.opens }?;
        let closes = if section.has("closes") { own.closes } else { self.closes }?;
        let offset = if section.has("utc_offset") { own.offset_minutes } else { self.offset_minutes }?;
        let day = self.day?;
        let (opens_ms, closes_ms) = (instant_ms(day, opens, offset)?, instant_ms(day, closes, offset)?);
        if opens_ms >= closes_ms {
            section.problem(&section.span(), "closes before it opens");
            return None;
        }
        Some(Voting { opens_ms, closes_ms, offset_minutes: offset, stations: 0 })
    }

    /// A time of the day of voting by the clock of the head, ms UTC.
    pub(super) fn at(&self, time: Time) -> Option<u64> {
        instant_ms(self.day?, time, self.offset_minutes?)
    }
}
