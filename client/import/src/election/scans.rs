//! Pairs typed protocols with their scans, and finds rows that look like mistakes.

use super::{ImportError, RowFault, RowFaults, TypedProtocol};
use std::collections::BTreeMap;
use std::path::Path;
use tamga_labels::places::{unit_code, unit_file_stem};
use tamga_labels::stations::StationIndex;
use tamga_ledger::definition::Definition;
use tamga_ledger::ids::Digest;
use tamga_ledger::record::UnitId;

/// The name of a scan's file, and the BLAKE3 digest of its contents.
pub type ScanDigest = (String, Digest);

/// Returns the name of each protocol's scan, given the `names` of the files in `folder`. A scan is called `12-1.pdf`,
/// or `12.pdf` for a station's first unit, with any extension. A station with a code is called by that, with a hyphen
/// after its district: `North-4.pdf`.
///
/// # Errors
/// [`ImportError::Rows`] with every row that has no scan, or several files whose first number is its unit's.
pub fn find_scans(
    protocols: &[TypedProtocol],
    known: &Definition,
    folder: &Path,
    names: &[String],
) -> Result<Vec<String>, ImportError> {
    let mut files: BTreeMap<UnitId, Vec<(&str, bool)>> = BTreeMap::new();
    let stations = StationIndex::new(known);
    for name in names.iter().filter(|name| !name.starts_with(['.', '~'])) {
        if stations.has_codes() {
            let (stem, _) = name.rsplit_once('.').unwrap_or((name.as_str(), ""));
            if let Some((unit, is_plain)) = find_coded_unit(stem, &stations, known) {
                files.entry(unit).or_default().push((name.as_str(), is_plain));
            }
            continue;
        }
        // A file such as `scan 12 page 2.pdf` is never chosen, but shows that `12.pdf` may be incomplete.
        let numbered = name.trim_start_matches(|letter: char| !letter.is_ascii_digit());
        let Some((unit, rest)) = split_unit(numbered) else { continue };
        // If station 12 has no second unit, `12-2.jpg` is probably the second page of its protocol.
        let owner = if known.has_unit(unit) { unit } else { UnitId { unit: 1, ..unit } };
        files.entry(owner).or_default().push((name, owner == unit && numbered == name && rest.starts_with('.')));
    }
    files.values_mut().for_each(|files| files.sort_unstable());
    let mut found = Vec::new();
    let mut faults = RowFaults::default();
    for TypedProtocol { row, unit, .. } in protocols {
        match files.get(unit).map_or(&[][..], Vec::as_slice) {
            [(name, true)] => found.push((*name).to_owned()),
            [] | [_] => {
                let name = folder.join(format!("{}.*", unit_file_stem(known, *unit))).display().to_string();
                faults.add(*row, RowFault::Scan { name });
            }
            several => {
                let names = several.iter().map(|(name, _)| *name).collect::<Vec<_>>().join(", ");
                faults.add(*row, RowFault::SeveralScans { unit: unit_code(known, *unit), names });
            }
        }
    }
    faults.into_result(found)
}

/// Returns the unit whose code a file's stem starts with, and whether the stem says nothing else. A stem with more,
/// such as `North-4 page 2`, is never chosen, but shows that the unit's scan may be incomplete.
fn find_coded_unit(stem: &str, stations: &StationIndex<'_>, known: &Definition) -> Option<(UnitId, bool)> {
    let find = |text: &str| {
        let within =
            text.match_indices('-').flat_map(|(at, _)| stations.find_in_district(&text[..at], &text[at + 1..]));
        let found: Vec<u32> = within.chain(stations.find_all(text)).collect();
        if let [station] = found[..] { Some(station) } else { None }
    };
    let ends = stem.rmatch_indices(['-', '_', '.', ' ']).map(|(at, _)| at);
    let (station, rest) =
        std::iter::once(stem.len()).chain(ends).find_map(|end| Some((find(&stem[..end])?, &stem[end..])))?;
    let stated = rest.strip_prefix('-').and_then(|unit| unit.parse().ok()).map(|unit| UnitId { station, unit });
    Some(match stated.filter(|unit| known.has_unit(*unit)) {
        Some(unit) => (unit, true),
        None => (UnitId { station, unit: 1 }, rest.is_empty()),
    })
}

/// Splits a file name into the unit with which it starts, and the rest.
fn split_unit(name: &str) -> Option<(UnitId, &str)> {
    let (station, rest) = split_number(name)?;
    let (unit, rest) = rest.strip_prefix('-').and_then(split_number).unwrap_or((1, rest));
    Some((UnitId { station, unit }, rest))
}

fn split_number(text: &str) -> Option<(u32, &str)> {
    let (digits, rest) = text.split_at(text.find(|letter: char| !letter.is_ascii_digit()).unwrap_or(text.len()));
    Some((digits.parse().ok()?, rest))
}

/// Lists the rows that are possible but more likely mistakes: copied figures, all zeros, and empty or shared scans.
/// `scans` has one entry for each protocol.
#[must_use]
pub fn find_doubtful_rows(protocols: &[TypedProtocol], scans: &[ScanDigest]) -> RowFaults {
    let empty = Digest(*blake3::hash(&[]).as_bytes());
    let mut first_with_figures = BTreeMap::new();
    let mut first_with_scan = BTreeMap::new();
    let mut doubts = RowFaults::default();
    for (TypedProtocol { row, lines, counts, .. }, (name, digest)) in protocols.iter().zip(scans) {
        let line = *first_with_figures.entry((lines, counts)).or_insert(*row);
        if lines.iter().map(|(_, value)| value).chain(counts.iter().flatten()).all(|figure| *figure == 0) {
            doubts.add(*row, RowFault::Zeros);
        } else if line != *row {
            doubts.add(*row, RowFault::SameFigures { line });
        }
        let (line, other) = *first_with_scan.entry(digest.0).or_insert((*row, name));
        if *digest == empty {
            doubts.add(*row, RowFault::EmptyScan { name: name.clone() });
        } else if line != *row {
            doubts.add(*row, RowFault::SameScan { name: name.clone(), other: other.clone(), line });
        }
    }
    doubts
}
