//! Measures how fast the judging state is rebuilt from entries: `cargo bench --package tamga-ledger --bench state`.
//!
//! Method: ten thousand identifications at three stations, each with its registry attestation, are read from memory.
//! Each case runs once, and is timed by the wall clock and by the thread's CPU time, which other work on the machine
//! does not affect. The saved state of the whole nation is measured by `state_cache::tests::national`, which needs
//! states too large to sign.

#![allow(clippy::unwrap_used, unreachable_pub, dead_code, reason = "a measurement that shares the tests' kit")]

use std::time::{Duration, Instant};

use rayon::prelude::*;
use tamga_ledger::entry::{Entry, Payload};
use tamga_ledger::judge::NewLeaf;
use tamga_ledger::kinds::*;
use tamga_ledger::record::Scope;
use tamga_ledger::state::State;
use tamga_ledger::submission::{Authentic, Confidential, Submission, authenticate_submission};
use tamga_ledger::verdict::Verdict;
use tamga_test_election::*;

const VOTERS: u32 = ROLL_CHUNK_LEAVES_MAX as u32;

fn main() {
    let leaves = identifications();
    println!("{} entries", leaves.len());
    let state = replay("with signatures, one thread", &leaves, verified);
    // Like a node at start-up, verify signatures on all cores, in rounds, and then judge the records in order.
    let started = Instant::now();
    let mut judged = State::empty();
    for round in leaves.chunks(2_048) {
        let keys = &state;
        let authentic: Vec<Authentic> = round.par_iter().map(|leaf| verified(leaf, keys)).collect();
        for (leaf, authentic) in round.iter().zip(authentic) {
            judge(&mut judged, leaf, authentic);
        }
    }
    let a_second = leaves.len() as f64 / started.elapsed().as_secs_f64();
    println!("  with signatures, all cores: {a_second:.0} entries/s by the clock");
    assert_eq!(judged.head(), state.head());
}

fn identifications() -> Vec<NewLeaf> {
    let mut world = World::defined_4(&planned::Plan4::newest());
    world.register_station_keys();
    for station in 1..=3 {
        let mut leaves: Vec<_> = (0..VOTERS).map(|number| tag(voter(station, 0) * 10 + number).roll_leaf()).collect();
        leaves.sort();
        let leaves = leaves.iter().flat_map(|leaf| leaf.0).collect();
        let chunk = RollChunk { list_version: 1, number: 0, chunks: 1, total: VOTERS, leaves };
        let verdict = world.record(Scope::Station(station), &[&registry_key()], &chunk);
        assert_eq!(verdict, Verdict::Accepted(vec![]));
    }
    world.appoint_holders();
    assert!(world.seal(Stage::Roll).is_accepted());
    for station in 1..=3 {
        assert!(world.phase(station, Phase::Open, Counters::default()).is_accepted());
        for number in 0..VOTERS {
            world.time_ms += 20;
            assert_eq!(world.identify(station, station, voter(station, 0) * 10 + number), Verdict::Accepted(vec![]));
        }
    }
    world.leaves
}

/// Returns the election id in the record's header, which is all zeros in the genesis record.
fn verified(leaf: &NewLeaf, keys: &State) -> Authentic {
    let Payload::Full(signed) = Entry::from_bytes(&leaf.entry).unwrap().payload else { panic!("a stub") };
    let election = signed.parse().unwrap().election;
    let submission = Submission { signed, confidential: leaf.confidential.clone() };
    authenticate_submission(submission, &election, &keys, Confidential::Required).unwrap()
}

fn judge(state: &mut State, leaf: &NewLeaf, authentic: Authentic) {
    let entry = Entry::from_bytes(&leaf.entry).unwrap();
    assert_eq!(state.replay(&entry, &leaf.entry, authentic).unwrap().entry, leaf.entry);
}

fn replay(what: &str, leaves: &[NewLeaf], read: impl Fn(&NewLeaf, &State) -> Authentic) -> State {
    let started = (Instant::now(), ran());
    let mut state = State::empty();
    for leaf in leaves {
        let authentic = read(leaf, &state);
        judge(&mut state, leaf, authentic);
    }
    print(what, leaves.len(), started);
    state
}

fn print(what: &str, entries: usize, started: (Instant, Duration)) {
    let clock = started.0.elapsed();
    let ran = ran() - started.1;
    let a_second = |time: Duration| entries as f64 / time.as_secs_f64();
    println!("  {what}: {:.0} entries/s by the clock, {:.0} of this thread's time", a_second(clock), a_second(ran));
}

/// Returns this thread's CPU time, which other work on the machine does not affect.
fn ran() -> Duration {
    let stat = std::fs::read_to_string("/proc/thread-self/schedstat").unwrap_or_default();
    Duration::from_nanos(stat.split(' ').next().and_then(|ns| ns.parse().ok()).unwrap_or(0))
}
