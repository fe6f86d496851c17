//! Builds ballot batches, openings and hand protocols from known counts.

use super::blinding;
use tamga_ledger::commitment::{self, Blinding, BlindingPurpose, Counts, commit};
use tamga_ledger::ids::RecordId;
use tamga_ledger::ids::{Digest, Maybe};
use tamga_ledger::kinds::{Basis, Cell, LineValue, Protocol, TotalOpening};
use tamga_ledger::kinds::{ProtocolBasis, SummaryTable};

pub fn cells(station: u32, number: u32, counts: [[u64; 5]; 2]) -> Vec<Cell> {
    counts
        .iter()
        .zip(1..)
        .map(|(counts, constituency)| Cell {
            constituency,
            papers: counts.iter().sum::<u64>() as u32,
            commitment: commit(&Counts::new(counts.to_vec()).unwrap(), &blinding(station, number, constituency)),
        })
        .collect()
}

pub fn opening(constituency: u32, counts: [u64; 5], cells: &[(u32, u32)], basis: Basis) -> TotalOpening {
    let blinding = |(station, number): &(u32, u32)| match basis {
        Basis::Machine => blinding(*station, *number, constituency),
        Basis::Hand => hand_blinding(*station, constituency),
    };
    let openings: Vec<_> = cells.iter().map(|cell| (Counts::new(vec![0; 5]).unwrap(), blinding(cell))).collect();
    let (_, sum) = commitment::sum_openings(&openings).unwrap().unwrap();
    TotalOpening { basis: basis.code(), constituency, counts: counts.to_vec(), blinding: Digest(sum.reveal()) }
}

/// Returns the blinding factor of a hidden cell's commitment in a station's hand protocol.
pub fn hand_blinding(station: u32, constituency: u32) -> Blinding {
    Blinding::derive(&[station as u8; 32], 1, constituency as u16, BlindingPurpose::Protocol)
}

pub fn protocol(lines: [u64; 4], counts: &[u64]) -> Protocol {
    let codes = ["1", "2", "9", "10"];
    Protocol {
        form: "test".to_owned(),
        form_version: 1,
        basis: ProtocolBasis::Hand.code(),
        lines: codes.iter().zip(lines).map(|(code, value)| LineValue { code: (*code).to_owned(), value }).collect(),
        counts: counts.to_vec(),
        cells: vec![],
        seals: vec!["B-9".to_owned()],
        present: vec![],
        dissenting: vec![],
        explanation: 0,
        scan: Maybe(None),
        closing_salt: Maybe(None),
    }
}

pub fn hand_protocol(station: u32, lines: [u64; 4], counts: &[u64], cells: &[(u32, [u64; 5])]) -> Protocol {
    let mut body = protocol(lines, counts);
    let cell = |(constituency, counts): &(u32, [u64; 5])| Cell {
        constituency: *constituency,
        papers: counts.iter().sum::<u64>() as u32,
        commitment: commit(&Counts::new(counts.to_vec()).unwrap(), &hand_blinding(station, *constituency)),
    };
    body.cells = cells.iter().map(cell).collect();
    body
}

/// Builds a hand protocol on the test form without any lines, counts or seals.
pub fn blank_protocol() -> Protocol {
    Protocol { lines: vec![], seals: vec![], ..protocol([0; 4], &[]) }
}

/// Builds a summary table on the test form, whose four lines have these values.
pub fn summary_table(sources: &[RecordId], lines: [u64; 4], counts: &[u64]) -> SummaryTable {
    let Protocol { form, form_version, lines, counts, .. } = protocol(lines, counts);
    SummaryTable { form, form_version, sources: sources.to_vec(), lines, counts, dissenting: vec![], scan: Maybe(None) }
}
