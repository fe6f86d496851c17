//! The cost of cell proofs and shares: `cargo bench --package tamga-ledger --bench cells`.
//!
//! Method: the national model has 2,619 protocols, each with 30 non-empty hidden cells and 520 positions. Each scenario
//! proves 20 such protocols with different counts, on one thread, and reports the median wall-clock time per protocol.
//! National figures are that median times 2,619, so they are extrapolated and exclude signatures, disk and network.
//! Proving includes the station's own check of its proofs and shares. A first, untimed protocol builds the generator
//! tables. The release is measured at full size, by repeating the 20 cells of one constituency.

#![allow(clippy::unwrap_used, reason = "a measurement")]

use std::time::{Duration, Instant};

use tamga_ledger::codec;
use tamga_ledger::commitment::{Blinding, BlindingPurpose, Counts};
use tamga_ledger::hidden::{
    CellOpening, HolderSecret, HolderSet, PROOF_BYTES_MAX, ProvenCells, ProvenRecord, Share, ShareCommitments,
    interpolate, prove,
};
use tamga_ledger::ids::{ElectionId, RecordId};
use tamga_ledger::record::UnitId;

const PROTOCOLS: u32 = 2_619;
const SAMPLES: u32 = 20;
const CONSTITUENCIES: u16 = 30;

fn main() {
    measure("small cells, 2 of 3 holders", 0, 2, 3);
    measure("10 large and 20 small cells, 2 of 3 holders", 10, 2, 3);
    measure("large cells, 2 of 3 holders", CONSTITUENCIES, 2, 3);
    measure("large cells, 5 of 7 holders", CONSTITUENCIES, 5, 7);
}

/// Ten ballots have 18 positions and twenty have 17, which makes 520.
fn positions(constituency: u16) -> usize {
    if constituency <= 10 { 18 } else { 17 }
}

fn unit(station: u32) -> UnitId {
    UnitId { station, unit: 1 }
}

/// Returns a protocol whose first `large_cells` cells have 60 ballots, and whose other cells have 5.
fn protocol(station: u32, large_cells: u16) -> Vec<CellOpening> {
    let cell = |constituency: u16| {
        let mut counts = vec![0; positions(constituency)];
        for ballot in 0..if constituency <= large_cells { 60 } else { 5 } {
            counts[(ballot * ballot + station as usize + usize::from(constituency)) % positions(constituency)] += 1;
        }
        let blinding = Blinding::derive(&[7; 32], station.into(), constituency, BlindingPurpose::Protocol);
        CellOpening::new(constituency.into(), &Counts::new(counts).unwrap(), &blinding)
    };
    (1..=CONSTITUENCIES).map(cell).collect()
}

/// Runs `work` for each sampled station, prints the median time, and returns the results.
fn time_each<T>(what: &str, mut work: impl FnMut(u32) -> T) -> Vec<T> {
    let mut times: Vec<Duration> = Vec::new();
    let mut results = Vec::new();
    for station in 0..SAMPLES {
        let started = Instant::now();
        results.push(work(station));
        times.push(started.elapsed());
    }
    times.sort();
    let median = times[times.len() / 2];
    println!("  {what}: {median:.1?} per protocol, {:.1?} of one core for the nation", median * PROTOCOLS);
    results
}

fn measure(name: &str, large_cells: u16, threshold: u8, count: u8) {
    println!("{name}");
    let secrets: Vec<HolderSecret> = (1..=count).map(|holder| HolderSecret::from_seed(&[holder; 32])).collect();
    let keys: Vec<_> = secrets.iter().map(HolderSecret::encryption_key).collect();
    let holders = HolderSet::new(ElectionId([1; 32]), RecordId([2; 32]), threshold, &keys).unwrap();
    let prove_station = |station| prove(&holders, unit(station), &protocol(station, large_cells), &[3; 32]).unwrap();
    prove_station(SAMPLES);

    let records: Vec<ProvenRecord> = time_each("prove", prove_station).into_iter().flatten().collect();
    assert_eq!(records.len(), SAMPLES as usize);
    let encoded: Vec<Vec<u8>> = records.iter().map(|record| codec::encode(&record.proof)).collect();
    let decode = |station: u32| codec::decode::<ProvenCells>(&encoded[station as usize], PROOF_BYTES_MAX).unwrap();
    time_each("decode and check the shape", |station| decode(station).check_shape(threshold, count.into()).unwrap());
    time_each("decode and verify", |station| decode(station).verify(&holders, unit(station)).unwrap());

    let mut sums: Vec<Share> = (1..=CONSTITUENCIES).map(|constituency| Share::zero(positions(constituency))).collect();
    time_each("a holder decodes, decrypts, checks and adds", |station| {
        let proof = decode(station);
        let ciphertext = proof.extract_ciphertext(&records[station as usize].ciphertexts, 1).unwrap();
        let shares = secrets[0].decrypt_shares(&holders, unit(station), &proof, ciphertext).unwrap();
        sums.iter_mut().zip(&shares).for_each(|(sum, share)| sum.add(share).unwrap());
    });
    measure_release(&holders, &secrets, &records);

    for (what, bytes) in [("public", encoded[0].len()), ("confidential", records[0].ciphertexts.len())] {
        let national_mb = bytes as f64 * f64::from(PROTOCOLS) / 1e6;
        println!("  {what}: {bytes} bytes per protocol, {national_mb:.1} MB for the nation");
    }
}

/// Times the public work of releasing one constituency: adding its commitments, checking the sums and interpolating.
fn measure_release(holders: &HolderSet, secrets: &[HolderSecret], records: &[ProvenRecord]) {
    let add_shares = |holder: u8| {
        let decrypt = |(record, station): (&ProvenRecord, u32)| {
            let ciphertext = record.proof.extract_ciphertext(&record.ciphertexts, holder).unwrap();
            let secret = &secrets[usize::from(holder) - 1];
            secret.decrypt_shares(holders, unit(station), &record.proof, ciphertext).unwrap().remove(0)
        };
        let shares: Vec<Share> = records.iter().zip(0..).map(decrypt).collect();
        let mut sum = Share::zero(positions(1));
        shares.iter().cycle().take(PROTOCOLS as usize).for_each(|share| sum.add(share).unwrap());
        (holder, sum.reveal())
    };
    let sums: Vec<_> = (1..=holders.threshold()).map(add_shares).collect();
    let sums: Vec<_> = sums.iter().map(|(holder, sum)| (*holder, sum)).collect();
    let cells: Vec<ShareCommitments> = records.iter().map(|record| record.proof.cells[0].sharing()).collect();

    let started = Instant::now();
    let sharing = ShareCommitments::sum(holders.threshold(), cells.iter().cycle().take(PROTOCOLS as usize)).unwrap();
    sums.iter().for_each(|(holder, sum)| sum.verify(*holder, positions(1), &sharing).unwrap());
    interpolate(&sharing, &sums).unwrap();
    println!("  release of one constituency with {PROTOCOLS} cells: {:.1?}", started.elapsed());
}
