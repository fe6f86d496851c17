//! A unit's *part*: the secret file with the openings of its committed cells, from which its next batch continues.
//!
//! Anyone who has it can read the unit's cells, including those too small to publish. It is guarded like the ballots,
//! and destroyed once the totals are opened. It does not contain the unit's seed, so it cannot open any of the unit's
//! other commitments.

use super::{BatchBuilder, CountingError, CountsByConstituency, Opening, UnitSeed};
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;
use std::fmt;
use tamga_ledger::commitment::{Blinding, Counts};
use tamga_ledger::definition::Definition;
use tamga_ledger::ids::{Digest, ElectionId};
use tamga_ledger::kinds::{BallotBatch, Basis};
use tamga_ledger::record::UnitId;
use tamga_ledger::state::{State, UnitState};
use zeroize::Zeroizing;

/// The maximum size of a part file, which holds a unit's secret counts. It allows for 512 constituencies, each with 64
/// counts of 11 digits and a blinding factor, as indented JSON.
pub const PART_BYTES_MAX: usize = 2 << 20;
const FORMAT: &str = "tamga part v1";

/// The secret counts and blinding factors that open a unit's cells. Only rules versions 1 to 3 wrote parts of hand
/// counts.
///
/// Invariants: every opening has the same `basis` as the part, and `complete` is always true for a hand count.
#[derive(Clone, PartialEq, Eq)]
pub struct Part {
    /// The election that these counts belong to.
    pub election: ElectionId,
    /// The unit that these counts belong to.
    pub unit: UnitId,
    /// Whether the counts come from scanner batches or from a hand protocol.
    pub basis: Basis,
    /// The number of ballot batches that the counts include, or 0 if they come from a hand protocol.
    pub batches: u32,
    /// Whether the counts are final: they include the last batch, or come from a hand protocol.
    pub complete: bool,
    /// The counts and blinding factor for each constituency. For a hand protocol, the constituency with published
    /// counts is omitted.
    pub openings: Vec<Opening>,
}

/// The reason a part (a unit's secret counts and blinding factors) could not be read or extended.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error, tamga_message::ToMessage)]
#[error_code("part")]
pub enum PartError {
    /// The file does not hold valid secret counts for this unit.
    #[error("this is not a unit's part: {0}")]
    Malformed(String),
    /// The counts of an already committed batch have changed.
    #[error(
        "the counts of batches 1 to {batches} differ from the committed ones (in constituency {constituency}), and two \
         commitments with the same blinding would reveal the difference; restore the counts, or correct them in the \
         hand count"
    )]
    Changed {
        /// The number of batches already committed.
        batches: u32,
        /// The first constituency whose totals differ from the totals that earlier ballot batches committed to.
        constituency: u32,
    },
    /// A ballot batch was requested out of order.
    #[error("cannot create batch {asked} now: the part has {batches}; create batches in order, starting from 1")]
    OutOfTurn {
        /// The number of the ballot batch that was requested.
        asked: u32,
        /// The number of batches already committed.
        batches: u32,
    },
    /// A commitment to the counts could not be computed.
    #[error(transparent)]
    Counting(#[from] CountingError),
}

impl Part {
    /// Builds ballot batch `number` from the counts of all batches so far. Returns the batch and the updated part (the
    /// unit's secret running totals).
    ///
    /// `earlier` is the part from the previous batch, or from an earlier attempt at this one. Counts that were already
    /// committed must not have changed.
    ///
    /// # Errors
    /// [`PartError`] if the batch is out of order, `earlier` belongs to another unit, or the counts are invalid or have
    /// changed.
    pub fn with_batch(
        (election, unit): (ElectionId, UnitId),
        earlier: Option<&Self>,
        seed: UnitSeed,
        definition: &Definition,
        counts: &BTreeMap<u32, CountsByConstituency>,
        (number, last): (u32, bool),
    ) -> Result<(Self, BallotBatch), PartError> {
        let batches = earlier.map_or(0, |part| part.batches);
        if number == 0 || (number != batches && number != batches.saturating_add(1)) {
            return Err(PartError::OutOfTurn { asked: number, batches });
        }
        if let Some(part) = earlier {
            if (part.election, part.unit, part.basis) != (election, unit, Basis::Machine) {
                let of = format!("it is of unit {:?} in election {}, {:?}", part.unit, part.election, part.basis);
                return Err(PartError::Malformed(of));
            }
            if part.complete && number > batches {
                return Err(CountingError::AfterLast.into());
            }
        }
        let mut builder = BatchBuilder::new(seed, definition)?;
        let none = CountsByConstituency::new();
        let mut last_batch = None;
        for one in 1..=number {
            last_batch = Some(builder.batch(counts.get(&one).unwrap_or(&none), last && one == number)?);
            if let Some(part) = earlier.filter(|part| part.batches == one) {
                let now = builder.openings();
                let differs = now.iter().zip(&part.openings).find(|(now, then)| now != then).map(|(now, _)| now);
                if let Some(constituency) = differs.map(|opening| opening.constituency) {
                    return Err(PartError::Changed { batches, constituency });
                }
                if now.len() != part.openings.len() {
                    return Err(PartError::Malformed("it has not as many cells as the election".to_owned()));
                }
            }
        }
        let batch = last_batch.ok_or(PartError::OutOfTurn { asked: number, batches })?;
        let complete = builder.is_complete();
        let openings = builder.openings();
        Ok((Self { election, unit, basis: Basis::Machine, batches: number, complete, openings }, batch))
    }

    /// Returns the counts and blinding factor of the unit's cell for a constituency.
    #[must_use]
    pub fn opening(&self, constituency: u32) -> Option<&Opening> {
        self.openings.iter().find(|opening| opening.constituency == constituency)
    }

    /// Returns whether this part is complete, which it is once it includes the unit's last ballot batch. It is also
    /// complete if the commission closed the unit and voting was sealed without a last batch.
    #[must_use]
    pub fn is_whole(&self, state: &State) -> bool {
        let ended = |unit: &UnitState| !unit.batches_complete && state.last_batch_is_in(unit);
        self.complete || state.unit(self.unit).is_some_and(ended)
    }

    /// Serialises the unit's secret counts as JSON. The returned text is zeroed on drop.
    #[must_use]
    pub fn to_json(&self) -> Zeroizing<String> {
        let cell = |opening: &Opening| CellFile {
            constituency: opening.constituency,
            counts: opening.counts.as_slice().to_vec(),
            blinding: Digest(opening.blinding.reveal()).to_string(),
        };
        let file = PartFile {
            format: FORMAT.to_owned(),
            election: self.election.to_string(),
            station: self.unit.station,
            unit: self.unit.unit,
            basis: self.basis as u8,
            batches: self.batches,
            complete: self.complete,
            cells: self.openings.iter().map(cell).collect(),
        };
        // Serialising numbers and hex strings cannot fail.
        Zeroizing::new(serde_json::to_string_pretty(&file).unwrap_or_default() + "\n")
    }

    /// Parses a JSON file with a unit's secret counts and blinding factors.
    ///
    /// # Errors
    /// [`PartError::Malformed`], with the location of the problem, if the file is invalid.
    pub fn from_json(bytes: &[u8]) -> Result<Self, PartError> {
        let malformed = |what: &dyn fmt::Display| PartError::Malformed(what.to_string());
        if bytes.len() > PART_BYTES_MAX {
            return Err(malformed(&format!("{} bytes; a part has at most {PART_BYTES_MAX}", bytes.len())));
        }
        let text = tamga_keys::decode_text(bytes);
        let bytes = text.as_ref().map_or(bytes, |text| text.as_bytes());
        let file: PartFile = serde_json::from_slice(bytes).map_err(|error| malformed(&error))?;
        if file.format != FORMAT {
            return Err(malformed(&format!("its format is {:?}, not {FORMAT:?}", file.format)));
        }
        let election = file.election.parse().map_err(|_| malformed(&"the election is not 64 hexadecimal digits"))?;
        let basis = Basis::from_number(file.basis).ok_or_else(|| malformed(&"the basis is neither 0 nor 1"))?;
        let mut openings: Vec<Opening> = Vec::new();
        for CellFile { constituency, counts, blinding } in file.cells {
            let at = |what: &dyn fmt::Display| malformed(&format!("constituency {constituency}: {what}"));
            if openings.iter().any(|one| one.constituency >= constituency) {
                return Err(at(&"constituencies do not ascend"));
            }
            let counts = Counts::new(counts).map_err(|error| at(&error))?;
            let blinding: Digest = blinding.parse().map_err(|_| at(&"the blinding is not 64 hexadecimal digits"))?;
            let blinding = Blinding::from_canonical_bytes(blinding.0).map_err(|error| at(&error))?;
            openings.push(Opening { basis, constituency, counts, blinding });
        }
        let unit = UnitId { station: file.station, unit: file.unit };
        Ok(Self { election, unit, basis, batches: file.batches, complete: file.complete, openings })
    }
}

impl fmt::Debug for Part {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "Part(unit {:?}, {:?}, {} batches, secret)", self.unit, self.basis, self.batches)
    }
}

#[derive(Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
struct PartFile {
    format: String,
    election: String,
    station: u32,
    unit: u32,
    basis: u8,
    batches: u32,
    complete: bool,
    cells: Vec<CellFile>,
}

#[derive(Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
struct CellFile {
    constituency: u32,
    counts: Vec<u64>,
    blinding: String,
}

#[cfg(test)]
mod tests {
    use super::*;
    use tamga_ledger::commitment::BlindingPurpose;

    fn part() -> Part {
        let opening = |constituency: u32, counts: &[u64]| Opening {
            basis: Basis::Machine,
            constituency,
            counts: Counts::new(counts.to_vec()).unwrap_or_default(),
            blinding: Blinding::derive(&[7; 32], 1, constituency as u16, BlindingPurpose::BallotBatch),
        };
        Part {
            election: ElectionId([3; 32]),
            unit: UnitId { station: 4, unit: 2 },
            basis: Basis::Machine,
            batches: 1,
            complete: false,
            openings: vec![opening(1, &[2, 0, 1]), opening(2, &[0, 0])],
        }
    }

    #[test]
    fn part_round_trips_through_json_and_debug_output_hides_its_secrets() {
        let part = part();
        let text = part.to_json();
        assert_eq!(Part::from_json(text.as_bytes()), Ok(part.clone()));
        assert_eq!(Part::from_json(format!("\u{feff}{}", *text).as_bytes()), Ok(part.clone()));
        assert_eq!(format!("{part:?}"), "Part(unit 4/2, Machine, 1 batches, secret)");
    }

    #[test]
    fn malformed_part_is_rejected_with_the_location_of_the_error() {
        let text = part().to_json();
        let blinding = hex::encode(part().openings[0].blinding.reveal());
        let faults = [
            (text.replace("tamga part v1", "tamga part v2"), "its format is"),
            (text.replace("\"basis\": 0", "\"basis\": 2"), "the basis is neither"),
            (text.replace("\"constituency\": 2", "\"constituency\": 1"), "do not ascend"),
            (text.replace(&blinding, &"f".repeat(64)), "constituency 1:"),
            (text.replace(&blinding, "7"), "64 hexadecimal digits"),
            (text.replace("\"station\"", "\"place\""), "unknown field"),
            (String::new(), "EOF"),
            ("x".repeat(PART_BYTES_MAX + 1), "at most"),
        ];
        for (text, what) in faults {
            let error = Part::from_json(text.as_bytes()).map(|_| ()).map_err(|error| error.to_string());
            assert!(error.as_ref().is_err_and(|error| error.contains(what)), "{what}: {error:?}");
        }
        for end in 0..text.len() - 2 {
            assert!(Part::from_json(&text.as_bytes()[..end]).is_err(), "cut at {end}");
        }
    }
}
