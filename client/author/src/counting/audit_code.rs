//! The code that lets an audit board check a unit's hidden cells against its paper ballots.

use super::batch::UnitSeed;
use super::cells::{commit_cell, hide_unit_cells, protocol_number};
use super::{CountingError, CountsByConstituency, Opening};
use tamga_ledger::commitment::{self, BlindingPurpose, Commitment};
use tamga_ledger::definition::Definition;
use tamga_ledger::ids::ElectionId;
use tamga_ledger::kinds::{Cell, ProtocolBasis};
use tamga_ledger::record::UnitId;
use zeroize::Zeroizing;

const SEED_BYTES: usize = 32;
const CHECK_BYTES: usize = 2;

/// The seed of one unit's hidden cells in one election (rules version 4), in a form that can be printed and typed.
///
/// It is sealed with the unit's ballots and is as secret as they are: whoever has it can find the hidden counts by
/// trying all possibilities.
#[derive(Debug, Clone)]
pub struct AuditCode {
    seed: UnitSeed,
    election: ElectionId,
    unit: UnitId,
}

impl AuditCode {
    /// Derives the code from the seed that was passed to [`hide_cells`](super::hide_cells).
    #[must_use]
    pub fn new(seed: &UnitSeed, election: &ElectionId, unit: UnitId) -> Self {
        Self { seed: seed.of_unit(election, unit), election: *election, unit }
    }

    /// Parses a code, ignoring spaces, hyphens and case. Returns `None` if it is mistyped or belongs to another unit or
    /// election, so that a typing error is not reported as a discrepancy in the ballots.
    #[must_use]
    pub fn from_text(text: &str, election: &ElectionId, unit: UnitId) -> Option<Self> {
        let digits: String = text.chars().filter(|letter| !letter.is_whitespace() && *letter != '-').collect();
        let mut bytes = Zeroizing::new([0; SEED_BYTES + CHECK_BYTES]);
        hex::decode_to_slice(&*Zeroizing::new(digits), bytes.as_mut_slice()).ok()?;
        let code = Self { seed: UnitSeed::new(*bytes.first_chunk()?), election: *election, unit };
        (code.to_bytes() == bytes).then_some(code)
    }

    /// Returns the code as 17 groups of four hexadecimal digits. The last group is a checksum.
    #[must_use]
    pub fn to_text(&self) -> Zeroizing<String> {
        let groups: Vec<String> = self.to_bytes().chunks(2).map(hex::encode).collect();
        Zeroizing::new(Zeroizing::new(groups).join(" "))
    }

    /// Computes the commitment to `counts` for `constituency`. The result equals the commitment in the unit's hand
    /// protocol if `counts` are the same as the hidden cell's counts.
    ///
    /// # Errors
    /// [`CountingError`] if a count is too large or there are too many counts.
    pub fn commit(&self, constituency: u32, counts: &[u64]) -> Result<Commitment, CountingError> {
        let all = CountsByConstituency::from([(constituency, counts.to_vec())]);
        let purpose = (BlindingPurpose::Protocol, protocol_number(self.unit, ProtocolBasis::Hand, &all));
        let (cell, ..) = commit_cell(&self.seed, purpose, constituency, counts.len(), all.get(&constituency))?;
        Ok(if cell.papers == 0 { commitment::sum(&[]) } else { cell.commitment })
    }

    /// Builds the same cells as [`hide_cells`](super::hide_cells) does with the seed behind this code.
    ///
    /// # Errors
    /// Same as [`hide_cells`](super::hide_cells).
    pub fn hide_cells(
        &self,
        definition: &Definition,
        counts: &CountsByConstituency,
        shown: Option<u32>,
    ) -> Result<(Vec<Cell>, Vec<Opening>), CountingError> {
        hide_unit_cells(&self.seed, self.unit, definition, counts, shown)
    }

    fn to_bytes(&self) -> Zeroizing<[u8; SEED_BYTES + CHECK_BYTES]> {
        let mut bytes = Zeroizing::new([0; SEED_BYTES + CHECK_BYTES]);
        bytes[..SEED_BYTES].copy_from_slice(self.seed.bytes());
        bytes[SEED_BYTES..].copy_from_slice(&self.seed.of_unit(&self.election, self.unit).bytes()[..CHECK_BYTES]);
        bytes
    }
}
