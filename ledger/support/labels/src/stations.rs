//! Turns the text with which people name a station into its number in records. Nothing else does.
//!
//! Where stations have codes, a text is never taken for a number in records. People do not see that number, and it may
//! be another station's code.

use crate::abbreviate;
use std::borrow::Cow;
use std::collections::HashMap;
use std::sync::OnceLock;
use tamga_ledger::definition::{Definition, LABEL_BYTES_MAX, StationLabel};
use tamga_words::stations::station_key;

/// A longer text names no station. This leaves room for a district, a code and the words around them.
const TEXT_BYTES_MAX: usize = 4 * LABEL_BYTES_MAX;
/// The most stations that an error lists.
const LISTED_MAX: usize = 10;

/// The reason that a text does not name exactly one station.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error, tamga_message::ToMessage)]
#[error_code("cli")]
#[non_exhaustive]
pub enum StationError {
    /// No station has this code, or this number in an election without codes.
    #[error("no station has the number or code {typed}")]
    UnknownStationCode {
        /// The text.
        typed: String,
    },
    /// Several stations have this code, usually in different districts.
    #[error("several stations have the code {typed}: write one of {codes}")]
    AmbiguousStation {
        /// The text.
        typed: String,
        /// The full codes of the first few.
        codes: String,
    },
}

/// How closely a text matches a station's label. Only the closest matches count, so `0301` and `301` can both be codes.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Closeness {
    FullCode,
    CodeWithoutDistrict,
    OtherSpelling,
}

/// Finds an election's stations by their codes, or by their numbers if they have no codes. The default has no codes.
#[derive(Debug, Clone, Default)]
pub struct StationIndex<'a> {
    labels: Cow<'a, [StationLabel]>,
    has_districts: bool,
    definition: Option<&'a Definition>,
    /// For the key of each code, the indexes of the labels that have it.
    spellings: OnceLock<HashMap<String, Vec<usize>>>,
}

impl<'a> StationIndex<'a> {
    /// Creates the index of a definition's stations.
    #[must_use]
    pub fn new(definition: &'a Definition) -> Self {
        Self { definition: Some(definition), ..Self::from_labels(definition.station_labels()) }
    }

    /// Creates an index from a definition's labels alone. If there are none, any positive number is a station.
    #[must_use]
    pub fn from_labels(labels: impl Into<Cow<'a, [StationLabel]>>) -> Self {
        let labels: Cow<'a, [StationLabel]> = labels.into();
        let has_districts = labels.iter().any(|label| !label.district.is_empty());
        Self { labels, has_districts, definition: None, spellings: OnceLock::new() }
    }

    /// Returns whether people know the stations by codes, and not by their numbers in records.
    #[must_use]
    pub fn has_codes(&self) -> bool {
        !self.labels.is_empty()
    }

    /// Returns whether any code is only unique within a district.
    #[must_use]
    pub const fn has_districts(&self) -> bool {
        self.has_districts
    }

    /// Returns the name by which people know a station, as [`Definition::station_code`] does.
    #[must_use]
    pub fn name(&self, number: u32) -> String {
        let index = self.labels.binary_search_by_key(&number, |label| label.station).ok();
        index.and_then(|index| self.labels.get(index)).map_or_else(|| number.to_string(), StationLabel::full_code)
    }

    /// Returns the one station that `text` means, such as `1002`, `УИК № 01002` or `North/4`.
    ///
    /// # Errors
    /// Fails if the text fits no station, or several.
    pub fn find(&self, text: &str) -> Result<u32, StationError> {
        let typed = || text.chars().take(LABEL_BYTES_MAX).collect();
        match self.find_all(text)[..] {
            [station] => Ok(station),
            [] => Err(StationError::UnknownStationCode { typed: typed() }),
            ref several => {
                let codes = abbreviate(several.iter().map(|station| self.name(*station)), LISTED_MAX, ", ");
                Err(StationError::AmbiguousStation { typed: typed(), codes })
            }
        }
    }

    /// Returns all stations that `text` may mean, in ascending order.
    #[must_use]
    pub fn find_all(&self, text: &str) -> Vec<u32> {
        // Districts and codes may contain slashes themselves.
        let splits = text.match_indices('/').filter_map(|(at, _)| text.get(..at).zip(text.get(at + 1..)));
        self.find_closest(splits.chain([("", text)]))
    }

    /// Like [`find_all`](Self::find_all), for a table that has the district in a column of its own. It may be empty.
    #[must_use]
    pub fn find_in_district(&self, district: &str, code: &str) -> Vec<u32> {
        self.find_closest(std::iter::once((district, code)))
    }

    /// Returns the stations that best match any of these pairs of a district and a code.
    fn find_closest<'t>(&self, readings: impl Iterator<Item = (&'t str, &'t str)>) -> Vec<u32> {
        let mut matches: Vec<(Closeness, u32)> = Vec::new();
        for (district, code) in readings.filter(|(district, code)| district.len() + code.len() <= TEXT_BYTES_MAX) {
            if self.has_codes() {
                matches.extend(self.match_labels(district, code));
            } else if district.is_empty() {
                matches.extend(self.parse_number(code).map(|station| (Closeness::FullCode, station)));
            }
        }
        matches.sort_unstable();
        matches.dedup();
        let closest = matches.chunk_by(|one, next| one.0 == next.0).next().unwrap_or_default();
        closest.iter().map(|(_, station)| *station).collect()
    }

    fn match_labels(&self, district: &str, code: &str) -> Vec<(Closeness, u32)> {
        let spellings = self.spellings.get_or_init(|| index_spellings(&self.labels));
        let indexes = spellings.get(&station_key(code)).map_or(&[][..], Vec::as_slice);
        let labels = || indexes.iter().filter_map(|index| self.labels.get(*index));
        if let Some(label) = labels().find(|label| label.code == code && label.district == district) {
            return vec![(Closeness::FullCode, label.station)];
        }
        let district = station_key(district);
        let compare = |label: &StationLabel| {
            if district.is_empty() && label.code == code {
                return Some((Closeness::CodeWithoutDistrict, label.station));
            }
            let is_spare = self.definition.is_some_and(|definition| definition.is_spare(label.station));
            let is_inside = district.is_empty() || station_key(&label.district) == district;
            (is_inside && !is_spare).then_some((Closeness::OtherSpelling, label.station))
        };
        labels().filter_map(compare).collect()
    }

    fn parse_number(&self, text: &str) -> Option<u32> {
        // `1 002` is one number, but `1 2` is two.
        let mut groups = text.split(|sign: char| !sign.is_ascii_digit()).filter(|digits| !digits.is_empty()).skip(1);
        if text.contains('+') || (!text.contains(['.', ',']) && groups.any(|digits| digits.len() != 3)) {
            return None;
        }
        let number = station_key(text).parse().ok().filter(|number| *number > 0)?;
        self.definition.is_none_or(|definition| definition.station(number).is_some()).then_some(number)
    }
}

fn index_spellings(labels: &[StationLabel]) -> HashMap<String, Vec<usize>> {
    let mut spellings: HashMap<_, Vec<usize>> = HashMap::new();
    for (index, label) in labels.iter().enumerate() {
        spellings.entry(station_key(&label.code)).or_default().push(index);
    }
    spellings
}

#[cfg(test)]
mod tests {
    use super::*;

    fn index_codes(codes: &[(&str, &str)]) -> StationIndex<'static> {
        let label = |(station, &(district, code)): (u32, &(&str, &str))| {
            StationLabel::new(station, district.to_owned(), code.to_owned(), 0)
        };
        StationIndex::from_labels((1..).zip(codes).map(label).collect::<Vec<_>>())
    }

    #[test]
    fn every_spelling_of_a_code_finds_its_station() {
        let stations = index_codes(&[("North", "1002"), ("North", "4"), ("South", "4"), ("South", "1/A")]);
        for text in ["1002", "01002", "УИК № 1002", "1002-участок", "North/1002", " north / 01002 "] {
            assert_eq!(stations.find(text), Ok(1), "{text}");
        }
        for text in ["North/4", "УИК № North/4", "North/УИК 04"] {
            assert_eq!(stations.find(text), Ok(2), "{text}");
        }
        assert_eq!(["1/A", "South/1/A"].map(|text| stations.find(text)), [Ok(4), Ok(4)]);
        assert_eq!(stations.find_in_district("south", "№ 4"), [3]);
        assert_eq!(stations.name(3), "South/4");
    }

    #[test]
    fn number_in_records_finds_nothing_where_stations_have_codes() {
        let stations = index_codes(&[("North", "2"), ("North", "4"), ("South", "4")]);
        assert_eq!(stations.find("2"), Ok(1));
        for text in ["1", "3", "", "South/2", "North/4/2"] {
            assert_eq!(stations.find(text), Err(StationError::UnknownStationCode { typed: text.to_owned() }));
        }
        let error = stations.find("4").unwrap_err().to_string();
        assert_eq!(error, "several stations have the code 4: write one of North/4, South/4");
    }

    #[test]
    fn exact_code_wins_over_another_spelling() {
        let stations = index_codes(&[("", "0301"), ("", "301")]);
        assert_eq!(["0301", "301", "00301"].map(|text| stations.find_all(text)), [vec![1], vec![2], vec![1, 2]]);
    }

    #[test]
    fn stations_without_codes_are_found_by_the_same_spellings() {
        let stations = StationIndex::default();
        for text in ["1002", "01002", "УИК № 1002", "1 002", "1002.0"] {
            assert_eq!(stations.find(text), Ok(1002), "{text}");
        }
        for text in ["0", "-1", "+1", "1 2", "1/2", "1,2", "North/4", "4294967296"] {
            assert!(stations.find(text).is_err(), "{text}");
        }
        assert!(StationIndex::new(&Definition::default()).find("1002").is_err());
    }
}
