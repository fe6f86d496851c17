//! Pairs typed protocols with their scans, and finds rows that look like mistakes.

use super::{ImportError, RowFault, RowFaults, TypedProtocol};
use std::collections::BTreeMap;
use std::path::Path;
use tamga_ledger::definition::Definition;
use tamga_ledger::ids::Digest;
use tamga_ledger::record::UnitId;

/// The name of a scan's file, and the BLAKE3 digest of its contents.
pub type ScanDigest = (String, Digest);

/// Returns the name of each protocol's scan, given the `names` of the files in `folder`. A scan is called `12-1.pdf`,
/// or `12.pdf` for a station's first unit, with any extension.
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
    for name in names {
        // A file such as `scan 12 page 2.pdf` is never chosen, but shows that `12.pdf` may be incomplete.
        let numbered = name.trim_start_matches(|letter: char| !letter.is_ascii_digit());
        let is_hidden = name.starts_with(['.', '~']);
        let Some((unit, rest)) = split_unit(numbered).filter(|_| !is_hidden) else { continue };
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
                let name = folder.join(format!("{}-{}.*", unit.station, unit.unit)).display().to_string();
                faults.add(*row, RowFault::Scan { name });
            }
            several => {
                let names = several.iter().map(|(name, _)| *name).collect::<Vec<_>>().join(", ");
                faults.add(*row, RowFault::SeveralScans { unit: unit.to_string(), names });
            }
        }
    }
    faults.into_result(found)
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
