//! Turns the text with which people name a station or a constituency into its number in records.

use crate::election::RowFault;
use std::cell::OnceCell;
use std::collections::BTreeMap;
use tamga_ledger::definition::Definition;
use tamga_ledger::kinds::Title;
use tamga_tables::read::{Marks, Noun, station_key};
use tamga_words::spelling::same;

/// Finds stations by their codes, also after a label such as `УИК №`, or without their leading zeros.
///
/// Where stations have codes, a text is never taken for a station's number in records. People do not see that number,
/// and it may be another station's code.
#[derive(Debug)]
pub struct StationIndex<'a> {
    definition: &'a Definition,
    has_districts: bool,
    /// The stations by the loose spelling of their district and code. Each is also listed without its district.
    spellings: OnceCell<BTreeMap<(String, String), Vec<u32>>>,
}

impl<'a> StationIndex<'a> {
    pub fn new(definition: &'a Definition) -> Self {
        let has_districts = definition.station_labels().iter().any(|label| !label.district.is_empty());
        Self { definition, has_districts, spellings: OnceCell::new() }
    }

    /// Returns the one station that `text` means. It is a code, or `district/code`.
    pub fn find(&self, text: &str) -> Result<u32, RowFault> {
        let mut found = self.definition.find_stations(text);
        if found.is_empty() {
            found = self.find_respelled("", text);
        }
        if let Some((district, code)) = text.rsplit_once('/').filter(|_| found.is_empty() && self.has_districts) {
            found = self.find_respelled(district.trim(), code.trim());
        }
        self.require_one(text, &found)
    }

    /// Returns the stations that have this code in this district. Without a district, they may be in any.
    pub fn find_in_district(&self, district: &str, code: &str) -> Vec<u32> {
        let exact = self.definition.find_labelled_station(district, code);
        exact.map_or_else(|| self.find_respelled(district, code), |station| vec![station])
    }

    /// Like [`find`](Self::find), for a row that also names its place. `places` has its text for each of the
    /// [`PLACE_KEYS`](super::PLACE_KEYS), of which the first is the district alone.
    pub(super) fn find_in_place(&self, text: &str, places: &[String]) -> Result<u32, RowFault> {
        let stated = || places.iter().filter(|place| self.has_districts && !place.is_empty());
        let find_within = |place: &String| {
            let code = text.strip_prefix(place.as_str()).and_then(|rest| rest.strip_prefix('/')).unwrap_or(text);
            self.find_in_district(place, code)
        };
        let mut found: Vec<u32> = stated().flat_map(find_within).collect();
        found.sort_unstable();
        found.dedup();
        match places.first().filter(|district| self.has_districts && !district.is_empty()) {
            Some(district) => self.require_one(&format!("{district}/{text}"), &found),
            None if found.is_empty() => self.find(text),
            None => self.require_one(text, &found),
        }
    }

    fn require_one(&self, text: &str, found: &[u32]) -> Result<u32, RowFault> {
        match *found {
            [station] => Ok(station),
            [] => Err(RowFault::Unit { unit: text.to_owned() }),
            [first, ..] => {
                Err(RowFault::SharedCode { text: text.to_owned(), example: self.definition.station_code(first) })
            }
        }
    }

    fn find_respelled(&self, district: &str, code: &str) -> Vec<u32> {
        let spellings = self.spellings.get_or_init(|| index_spellings(self.definition));
        spellings.get(&(station_key(district), station_key(code))).cloned().unwrap_or_default()
    }
}

fn index_spellings(definition: &Definition) -> BTreeMap<(String, String), Vec<u32>> {
    let mut known: BTreeMap<_, Vec<u32>> = BTreeMap::new();
    for number in definition.stations().keys().copied().filter(|number| !definition.is_spare(*number)) {
        let label = definition.station_label(number);
        let code = label.map_or_else(|| number.to_string(), |label| station_key(&label.code));
        let district = label.map(|label| station_key(&label.district)).filter(|district| !district.is_empty());
        for district in district.into_iter().chain([String::new()]) {
            known.entry((district, code.clone())).or_default().push(number);
        }
    }
    known
}

/// Returns a key that is the same for `5`, `05` and `Округ № 5`.
pub fn normalise_constituency(text: &str) -> String {
    Marks::default().read_as(Noun::Constituency, text).map_or_else(|_| same(text), |number| number.to_string())
}

/// Returns a function that finds a constituency's index by its title, its name or its code. The ledger's own numbers
/// only count if no title has a number, because a table's numbers may have gaps.
pub fn index_constituencies(titles: &[&Title]) -> impl Fn(&str) -> Option<usize> + use<> {
    let mut known: BTreeMap<String, Option<usize>> = BTreeMap::new();
    for (index, title) in titles.iter().enumerate() {
        let parts = title.en.strip_suffix(')').and_then(|rest| rest.rsplit_once(" ("));
        for text in [&*title.ky, &title.ru, &title.en].into_iter().chain(parts.into_iter().flat_map(<[&str; 2]>::from))
        {
            known.entry(normalise_constituency(text)).or_insert(Some(index)).take_if(|other| *other != index);
        }
    }
    if known.keys().all(|key| key.parse::<u64>().is_err()) {
        known.extend((0..titles.len()).map(|index| ((index + 1).to_string(), Some(index))));
    }
    move |text| known.get(&normalise_constituency(text)).copied().flatten()
}
