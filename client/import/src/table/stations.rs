//! Finds the station or the constituency that a table's row names.

use crate::election::RowFault;
use std::collections::BTreeMap;
use tamga_labels::stations::StationIndex;
use tamga_ledger::kinds::Title;
use tamga_tables::read::{Marks, Noun};
use tamga_words::spelling::same;

/// Returns the one station that `text` means in a row that also names its place. `places` has the row's text for each
/// of the [`PLACE_KEYS`](super::PLACE_KEYS), of which the first is the district alone.
pub(super) fn find_in_place(stations: &StationIndex<'_>, text: &str, places: &[String]) -> Result<u32, RowFault> {
    let is_stated = |place: &&String| !place.is_empty() && stations.has_districts();
    let find_within = |place: &String| {
        let code = text.strip_prefix(place.as_str()).and_then(|rest| rest.strip_prefix('/')).unwrap_or(text);
        stations.find_in_district(place, code)
    };
    let mut found: Vec<u32> = places.iter().filter(is_stated).flat_map(find_within).collect();
    found.sort_unstable();
    found.dedup();
    let district = places.first().filter(is_stated);
    if district.is_none() && found.is_empty() {
        found = stations.find_all(text);
    }
    let text = district.map_or_else(|| text.to_owned(), |district| format!("{district}/{text}"));
    match found[..] {
        [station] => Ok(station),
        [] => Err(RowFault::Unit { unit: text }),
        [first, ..] => Err(RowFault::SharedCode { text, example: stations.name(first) }),
    }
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
