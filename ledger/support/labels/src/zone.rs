//! Formats times in the zone that an election's definition names.

use serde::{Deserialize, Serialize};
use tamga_ledger::definition::Definition;
use tamga_platform::calendar::{BISHKEK_OFFSET_MINUTES, BishkekTime};
use tamga_words::{Language, say};

const MINUTE_MS: i64 = 60_000;

/// A fixed offset from UTC. It defaults to Bishkek time, and is displayed like `UTC+5:45`.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(transparent)]
pub struct Zone {
    /// How many minutes the zone is ahead of UTC.
    pub offset_minutes: i64,
}

impl Default for Zone {
    fn default() -> Self {
        Self { offset_minutes: BISHKEK_OFFSET_MINUTES }
    }
}

impl Zone {
    /// Returns an election's zone.
    #[must_use]
    pub fn new(definition: &Definition) -> Self {
        Self { offset_minutes: definition.utc_offset_minutes() }
    }

    /// Returns whether this is Bishkek time.
    #[must_use]
    pub const fn is_bishkek(&self) -> bool {
        self.offset_minutes == BISHKEK_OFFSET_MINUTES
    }

    /// Returns how many milliseconds the zone is ahead of UTC.
    #[must_use]
    pub const fn offset_ms(self) -> i64 {
        self.offset_minutes.saturating_mul(MINUTE_MS)
    }

    /// Returns the date and time that this zone's clocks show at an instant.
    #[must_use]
    pub fn local(self, unix_ms: u64) -> BishkekTime {
        // `BishkekTime` adds its own offset, so only the difference is added here.
        BishkekTime::new(unix_ms.saturating_add_signed(self.offset_ms().saturating_sub(Self::default().offset_ms())))
    }

    /// Formats an instant like `2026-12-18 20:45 (UTC+6)`.
    #[must_use]
    pub fn format_time(self, unix_ms: u64) -> String {
        let local = self.local(unix_ms);
        if !local.is_in_range() {
            return local.date().to_owned();
        }
        format!("{} {} ({self})", local.date(), local.hour_minute())
    }

    /// Adds this zone's offset to a typed time that has none, and the date of `day_ms` to a time of day. Parsers assume
    /// Bishkek time, so they need neither for that zone.
    #[must_use]
    pub fn complete_time(self, typed: &str, day_ms: u64) -> String {
        let typed = typed.trim();
        let day = self.local(day_ms);
        let (date, time) = typed.split_once(['T', ' ']).unwrap_or((day.date(), typed));
        if self.is_bishkek() || !time.contains(':') || time.contains(['Z', '+', '-']) {
            return typed.to_owned();
        }
        let sign = if self.offset_minutes < 0 { '-' } else { '+' };
        let minutes = self.offset_minutes.unsigned_abs();
        format!("{date} {time}{sign}{:02}:{:02}", minutes / 60, minutes % 60)
    }

    /// Returns the sentence that names the zone of a page's times.
    #[must_use]
    pub fn describe(self, language: Language) -> String {
        if self.is_bishkek() {
            return language.say("All times are Bishkek time.").to_owned();
        }
        say!(language, "All times are in the election's time zone, {zone}.", zone = self)
    }

    /// Returns a table's cell for an instant. Programs get Unix milliseconds in every zone.
    #[cfg(feature = "tables")]
    #[must_use]
    pub fn cell(self, unix_ms: u64) -> tamga_spreadsheets::Cell {
        use tamga_spreadsheets::Cell;
        if self.is_bishkek() { Cell::Time(unix_ms) } else { Cell::Code(unix_ms.to_string(), self.format_time(unix_ms)) }
    }
}

impl std::fmt::Display for Zone {
    fn fmt(&self, out: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        let sign = if self.offset_minutes < 0 { '−' } else { '+' };
        let minutes = self.offset_minutes.unsigned_abs();
        match minutes % 60 {
            0 => write!(out, "UTC{sign}{}", minutes / 60),
            rest => write!(out, "UTC{sign}{}:{rest:02}", minutes / 60),
        }
    }
}
