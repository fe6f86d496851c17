//! A log reader hands out exactly the ledger's entries from any leaf on, and nothing that is not proven.

use crate::prelude::*;
use copy::{CheckpointArchive, MemoryCopy};
use tamga_verify::verify::{FailureKind, LogReader};

/// Reads to the end of a copy, and adds what the reader hands out to `entries`.
fn read_into(entries: &mut Vec<(u64, Vec<u8>)>, reader: &mut LogReader, copy: &MemoryCopy) -> Result<(), VerifyError> {
    let ledger = VerifiedSource::open(copy, &copy.election)?;
    loop {
        match reader.read(&ledger)? {
            more if more.is_empty() => return Ok(()),
            more => entries.extend(more),
        }
    }
}

#[test]
fn log_reader_starts_anywhere_and_never_hands_out_an_altered_entry() {
    let honest = copy::large();
    let all: Vec<(u64, Vec<u8>)> = (0..).zip(honest.items("entries")).collect();
    for from in [0, 1, 255, 256, 600, honest.size - 1, honest.size, honest.size + 1] {
        let mut entries = Vec::new();
        read_into(&mut entries, &mut LogReader::new(from), &honest).unwrap();
        assert!(entries == all.get(from as usize..).unwrap_or_default(), "{from}");
    }
    for leaf in [1, 255, 256, 300, 511, 512, honest.size - 1] {
        let (file, offset, length) = honest.offset("entries", leaf);
        let mut reader = LogReader::new(0);
        let mut entries = Vec::new();
        let error = read_into(&mut entries, &mut reader, &honest.flipped(&file, offset + length / 2, 0)).unwrap_err();
        assert_eq!(error.weight(), FailureKind::Refuted, "{leaf}: {error}");
        read_into(&mut entries, &mut reader, &honest).unwrap();
        assert!(entries == all, "{leaf}: another source continues without a gap or a repeat");
    }
}

#[test]
fn log_reader_follows_growth_and_refuses_a_fork() {
    let grow = |delay_ms: u64, reports: u32| {
        let mut world = World::newest().opened();
        world.time_ms += delay_ms;
        phase_filler(&mut world, reports);
        MemoryCopy::new(&world, &CheckpointArchive::new())
    };
    let [early, late, fork] = [grow(0, 2), grow(0, 4), grow(1, 6)];
    let mut reader = LogReader::new(0);
    let mut entries = Vec::new();
    read_into(&mut entries, &mut reader, &early).unwrap();
    assert!(matches!(read_into(&mut entries, &mut reader, &fork), Err(VerifyError::NotExtended { .. })));
    read_into(&mut entries, &mut reader, &late).unwrap();
    assert_eq!(read_into(&mut entries, &mut reader, &early).unwrap_err().weight(), FailureKind::Unchecked);
    assert!(entries == (0..).zip(late.items("entries")).collect::<Vec<_>>());
}
