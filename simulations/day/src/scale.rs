//! The size of a simulated election, as a fraction of the election of 30 November 2025.

use serde::Serialize;

/// The number of voters on the rolls on 30 November 2025.
pub const ROLL_2025: u64 = 4_294_243;
/// The number of people who voted in the 2025 election.
pub const VOTED_2025: u64 = 1_584_446;
/// The number of people who voted at a station other than their own in the 2025 election.
pub const REMOTE_2025: u64 = 190_030;
/// The number of polling stations in 2025 that belonged to a constituency.
pub const ORDINARY_2025: u64 = 2_492;
/// The number of stations in 2025 that served only remote voters.
pub const REMOTE_STATIONS_2025: u64 = 27;
/// The number of stations abroad in 2025.
pub const ABROAD_2025: u64 = 100;
/// The number of constituencies, which does not change with the scale.
pub const CONSTITUENCIES: u32 = 30;
/// The minimum number of ordinary stations. Every constituency gets one station, and six constituencies get a second
/// one. The extra stations let even the smallest simulation send a voter to the wrong station.
pub const ORDINARY_MIN: u32 = CONSTITUENCIES + 6;

/// The numbers of stations and voters in a simulated election.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize)]
pub struct Size {
    /// The number of ordinary stations, which excludes stations abroad and those that serve only remote voters.
    pub ordinary: u32,
    /// The number of stations that serve only remote voters.
    pub remote: u32,
    /// The number of stations abroad.
    pub abroad: u32,
    /// The total number of voters on the rolls.
    pub roll: u64,
    /// The number of voters who turn out.
    pub voting: u64,
}

/// The error for a scale outside the supported range.
#[derive(Debug, Clone, Copy, PartialEq, thiserror::Error)]
#[error("the scale {0} is out of range: use a fraction from 0.0005 to 1")]
pub struct ScaleError(pub f64);

impl Size {
    /// Returns the size of the 2025 election multiplied by `scale`.
    ///
    /// # Errors
    /// Fails if `scale` is not between 0.0005 and 1.
    pub fn at(scale: f64) -> Result<Self, ScaleError> {
        if !(0.000_5..=1.0).contains(&scale) {
            return Err(ScaleError(scale));
        }
        let stations = |full: u64, least: u32| u32::try_from(scaled(full, scale)).unwrap_or(u32::MAX).max(least);
        Ok(Self {
            ordinary: stations(ORDINARY_2025, ORDINARY_MIN),
            remote: stations(REMOTE_STATIONS_2025, 1),
            abroad: stations(ABROAD_2025, 1),
            roll: scaled(ROLL_2025, scale),
            voting: scaled(VOTED_2025, scale),
        })
    }

    /// Returns a copy of this election size that has as many stations as the 2025 election. The numbers of voters are
    /// unchanged.
    #[must_use]
    pub const fn with_all_stations(self) -> Self {
        Self { ordinary: ORDINARY_2025 as u32, remote: REMOTE_STATIONS_2025 as u32, abroad: ABROAD_2025 as u32, ..self }
    }

    /// Returns the total number of stations.
    #[must_use]
    pub const fn stations(&self) -> u32 {
        self.ordinary + self.remote + self.abroad
    }
}

/// Multiplies `full` by `scale` and rounds to the nearest integer.
#[must_use]
pub fn scaled(full: u64, scale: f64) -> u64 {
    // `full` is below 2⁵³, so it converts to a float exactly. The product is never negative.
    (full as f64 * scale).round() as u64
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn full_scale_matches_the_figures_of_2025() {
        let size = Size::at(1.0).unwrap();
        assert_eq!((size.ordinary, size.remote, size.abroad, size.stations()), (2_492, 27, 100, 2_619));
        assert_eq!((size.roll, size.voting), (ROLL_2025, VOTED_2025));
    }

    #[test]
    fn scaled_sizes_are_rounded_and_keep_a_station_of_each_kind() {
        let size = Size::at(0.01).unwrap();
        assert_eq!((size.ordinary, size.remote, size.abroad), (ORDINARY_MIN, 1, 1));
        assert_eq!((size.roll, size.voting), (42_942, 15_844));
        let size = Size::at(0.1).unwrap();
        assert_eq!((size.ordinary, size.remote, size.abroad), (249, 3, 10));
        for wrong in [0.0, -1.0, 1.5, f64::NAN, f64::INFINITY] {
            assert!(Size::at(wrong).is_err());
        }
    }
}
