//! Estimates this machine's speed. The day's hours are part of the genesis record, so they must be fixed before the
//! cluster can be measured.
//!
//! If the estimate is too low, the run waits for each hour. If it is too high, voters arrive late and the ledger counts
//! them in a later interval. Neither changes a result.

use crate::keys::AuthorKeys;
use crate::scale::{Size, VOTED_2025};
use ed25519_dalek::SigningKey;
use std::time::{Duration, Instant};
use tamga_ledger::sign::{self, Domain, VerificationKey};

/// The duration of the signature benchmark.
const BENCHMARK_DURATION: Duration = Duration::from_millis(150);
/// The cost of an identification's two signatures on one node, in units of one individual check. The registry's
/// signature is verified with a table, and many are verified in batches.
const CHECKS_PER_IDENTIFICATION: f64 = 1.25;
/// A node's CPU time per identification, in µs, excluding its signatures. It covers admission, the outbox, Raft,
/// both Merkle trees and system calls. The value is deliberately below the measured 100 µs. Otherwise the simulation
/// could run ahead of its schedule and have to wait.
const NODE_US: f64 = 70.0;
/// The estimated CPU time that the simulation itself spends per identification, in µs. The estimate is deliberately
/// lower than the measured 250 µs, because an overestimate would leave the simulation waiting for its schedule.
const AUTHOR_US: f64 = 150.0;
/// The slowdown factor of a debug build, in which little except the cryptography is optimised.
const DEBUG_SLOWDOWN: f64 = if cfg!(debug_assertions) { 10.0 } else { 1.0 };
/// The estimated setup time that one node spends on each voter on the roll, in µs.
const ROLL_US: f64 = 1.0;
/// The time to start one node's process, in seconds.
const START_S: f64 = 0.3;
/// The estimated time, in seconds, that setup spends waiting for a Raft leader and for the checkpoints that stage seals
/// need.
const ROUNDS_S: f64 = 3.5;
/// The extra setup time needed under rules version 4 to appoint the holders and test their keys.
pub(crate) const HOLDERS_SETUP: Duration = Duration::from_secs(3);
/// The fraction of the machine's CPU time that the run expects to get.
const CPU_SHARE: f64 = 0.9;
/// The base limit on the length of the simulated voting period, in seconds. The actual limit is higher by an amount
/// proportional to the number of voters (`VOTING_SCALED_S_MAX` for a full-size election). Without a limit, a brief load
/// spike on the machine could produce a very slow schedule.
const VOTING_S_MAX: f64 = 40.0;
const VOTING_SCALED_S_MAX: f64 = 1_200.0;
/// The cap on the estimated number of identifications per second. Above this rate, the bottleneck is latency rather
/// than CPU time.
const RATE_MAX: f64 = 4_000.0;

/// An estimate of this machine's speed.
#[derive(Debug, Clone, Copy)]
pub struct Pace {
    /// The expected number of identifications per second.
    pub rate: f64,
    /// The expected time from the genesis record to the first voter.
    pub setup: Duration,
}

impl Pace {
    /// Estimates the machine's speed by measuring how long signature checks take.
    #[must_use]
    pub fn measure(size: &Size, nodes: u32) -> Self {
        let cores = std::thread::available_parallelism().map_or(1, usize::from) as f64;
        Self::estimate(size, f64::from(nodes), cores, verification_us(cores as usize))
    }

    fn estimate(size: &Size, nodes: f64, cores: f64, verify_us: f64) -> Self {
        let node_us = CHECKS_PER_IDENTIFICATION * verify_us + NODE_US * DEBUG_SLOWDOWN;
        let identification_us = nodes * node_us + AUTHOR_US * DEBUG_SLOWDOWN;
        let voting_s_max = VOTING_S_MAX + VOTING_SCALED_S_MAX * size.voting as f64 / VOTED_2025 as f64;
        let rate = (cores * CPU_SHARE * 1e6 / identification_us).max(size.voting as f64 / voting_s_max).min(RATE_MAX);
        let keys_us = AuthorKeys::count(size) as f64 * (nodes + 1.0) * verify_us;
        let roll_us = size.roll as f64 * nodes * ROLL_US;
        let stations_us = f64::from(size.stations()) * nodes * 4.0 * verify_us;
        let setup_s = ROUNDS_S + nodes * START_S + (keys_us + roll_us + stations_us) / (cores * CPU_SHARE * 1e6);
        Self { rate, setup: Duration::from_secs_f64(setup_s) }
    }
}

/// Measures how long one strict signature verification takes, in µs. The benchmark runs on all cores at once, and any
/// other load on the machine affects the result.
fn verification_us(cores: usize) -> f64 {
    let began = Instant::now();
    let count = || {
        let key = SigningKey::from_bytes(&[7; 32]);
        let public = VerificationKey::new(&sign::public_key(&key)).for_many();
        let message = [0_u8; 250];
        let signature = sign::sign(&key, Domain::Record, &message);
        let mut checks = 0_u32;
        while began.elapsed() < BENCHMARK_DURATION {
            checks += u32::from(public.verify(Domain::Record, &message, &signature));
        }
        checks
    };
    let checks: u32 = std::thread::scope(|scope| {
        let threads: Vec<_> = (0..cores).map(|_| scope.spawn(count)).collect();
        threads.into_iter().map(|thread| thread.join().unwrap_or(0)).sum()
    });
    began.elapsed().as_secs_f64() * 1e6 * cores as f64 / f64::from(checks.max(1))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn more_nodes_are_slower_and_more_cores_faster() {
        let size = Size::at(0.01).unwrap();
        let rate = |nodes, cores| Pace::estimate(&size, nodes, cores, 37.0).rate;
        assert!(rate(3.0, 2.0) > rate(5.0, 2.0) && rate(5.0, 4.0) > rate(5.0, 2.0));
        assert!(rate(3.0, 1_000.0) <= RATE_MAX);
        // Even on a very slow machine, a hundredth of the country votes within a minute, and all of it within half an
        // hour.
        let whole = Size::at(1.0).unwrap();
        for (size, most_s) in [(size, 60.0), (whole, 1_800.0)] {
            assert!(size.voting as f64 / Pace::estimate(&size, 7.0, 1.0, 10_000.0).rate < most_s);
        }
    }
}
