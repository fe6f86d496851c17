//! Tests with synthetic states that are too large to build from signed records: multi-step saves and a national
//! election.

#![allow(clippy::unwrap_used, reason = "test code")]

use super::blocks::BlockReader;
use super::{LoadedState, Mark, load, load_aside};
use crate::commitment::{Blinding, BlindingPurpose, Counts, commit};
use crate::ids::{Digest, ElectionId, PublicKey, RecordId, RollLeaf};
use crate::kinds::HolderClass;
use crate::record::{Scope, UnitId};
use crate::rules::keys::SequenceWindow;
use crate::state::{CellSum, KeyEntry, ProtocolInForce, State, StationRoll, UnitState, UnitStatus, Voters};
use crate::tree::{LeafHashes, TreeHead};
use rayon::prelude::*;
use std::path::Path;
use std::time::Duration;
use tamga_platform::disk::{Disk as _, Open};
use tamga_platform::sim_disk::SimDisk;

struct Size {
    stations: u32,
    voters: u32,
    leaves: u32,
    constituencies: u32,
    keys: u32,
    protocols: bool,
}

fn bytes<const N: usize>(what: &str, number: u32) -> [u8; N] {
    let mut out = [0; N];
    blake3::Hasher::new_derive_key(what).update(&number.to_be_bytes()).finalize_xof().fill(&mut out);
    out
}

fn state(size: &Size) -> State {
    let mut state = State { election_id: Some(ElectionId([7; 32])), ..State::default() };
    for leaf in 0..size.leaves {
        state.log.ids.push(Some(bytes("id", leaf)));
        state.log.frontier.push(LeafHashes::from_entry(&leaf.to_be_bytes())).unwrap();
        if leaf % 500 == 0 && state.log.checkpoint_candidates.len() < 4_096 {
            state.log.checkpoint_candidates.push_back(TreeHead { ..state.head() });
        }
    }
    let each = size.voters / size.stations;
    for station in 1..=size.stations {
        let mut leaves: Vec<RollLeaf> =
            (0..each).map(|voter| RollLeaf(bytes("voter", station * each + voter))).collect();
        leaves.sort_unstable();
        // Spread the voters' admissions over all the leaves.
        let admitted = (0..each).map(|voter| {
            let leaf = u64::from(station * each + voter) * 7_919 % u64::from(size.voters * 2);
            if leaf < u64::from(size.leaves) { leaf as u32 + 1 } else { 0 }
        });
        let mut voters = Voters::default();
        voters.extend(leaves);
        admitted.enumerate().for_each(|(place, mark)| voters.set_mark(place, mark));
        let roll =
            StationRoll { list_version: 1, chunks: 1, received: 1, total: each, amendments: 0, additional: 0, voters };
        state.voters.rolls.insert(station, roll);
    }
    for number in 0..size.keys {
        let key = PublicKey(bytes("key", number));
        let entry = KeyEntry {
            key,
            class: HolderClass::Member,
            scope: Scope::Station(number),
            kinds: vec![7, 11, 12],
            valid_from_ms: 1_764_489_600_000,
            valid_until_ms: 1_764_489_600_000,
            leaf: 900,
            revoked: None,
            sequences: SequenceWindow::default(),
            device_counter: 700,
            delegation: None,
        };
        state.signers.keys.insert(key.id(), entry);
    }
    let units = (1..=size.stations).into_par_iter().map(|station| unit(size, station)).collect::<Vec<_>>();
    state.stations.units = units.into_iter().collect();
    state
}

fn unit(size: &Size, station: u32) -> (UnitId, UnitState) {
    let counts = Counts::new(vec![0; 5]).unwrap();
    let cells: Vec<_> = (1..=size.constituencies)
        .map(|constituency| {
            let blinding =
                Blinding::derive(&[1; 32], u64::from(station), constituency as u16, BlindingPurpose::BallotBatch);
            (constituency, commit(&counts, &blinding))
        })
        .collect();
    let protocol = |leaf| ProtocolInForce {
        leaf,
        id: RecordId([4; 32]),
        blocked: false,
        basis: crate::kinds::ProtocolBasis::Hand,
        rank: 1,
        explanation: 0,
        signers: Vec::new(),
        present: Vec::new(),
        dissenting: Vec::new(),
        members: 3,
        absent: 0,
        lines: Vec::new(),
        counts: vec![5; 12],
        cells: cells.iter().skip(1).map(|(constituency, commitment)| (*constituency, (3, *commitment))).collect(),
    };
    let unit = UnitState {
        status: UnitStatus::Open,
        identified_local: 600,
        cells: cells.iter().map(|(_, commitment)| CellSum { papers: 1, commitment: *commitment }).collect(),
        closing_digest: Some(Digest([3; 32])),
        protocols: if size.protocols { [Some(protocol(1)), Some(protocol(2))] } else { [None, None] },
        ..UnitState::default()
    };
    (UnitId { station, unit: 1 }, unit)
}

/// Returns this thread's CPU time. Unlike wall-clock time, it is not affected by other work on the machine.
fn ran() -> Duration {
    let stat = std::fs::read_to_string("/proc/thread-self/schedstat").unwrap_or_default();
    let ns = stat.split(' ').next().and_then(|ns| ns.parse().ok());
    Duration::from_nanos(ns.unwrap_or(0))
}

#[derive(Default)]
struct SavedFiles {
    head: Vec<u8>,
    journal: Vec<u8>,
    steps: u32,
    longest: Duration,
}

fn save(state: &State, mark: &mut Mark) -> SavedFiles {
    let mut saved = SavedFiles::default();
    loop {
        let started = ran();
        let step = state.save(mark, None);
        saved.longest = saved.longest.max(ran().saturating_sub(started));
        saved.steps += 1;
        assert!(step.append.len() <= 16 << 20, "{} bytes in one step", step.append.len());
        saved.journal.extend_from_slice(&step.append);
        *mark = step.mark;
        if let Some(head) = step.head {
            saved.head = head;
            return saved;
        }
    }
}

#[test]
fn large_state_is_saved_in_small_steps() {
    let size = Size { stations: 3, voters: 600_000, leaves: 270_000, constituencies: 2, keys: 10, protocols: true };
    let mut state = state(&size);
    let mut mark = Mark::new();
    let saved = save(&state, &mut mark);
    assert!(saved.steps >= 2, "{}", saved.steps);
    let LoadedState { state: loaded, mark: loaded_mark, .. } =
        load(&saved.head, &mut saved.journal.as_slice(), &state.election_id()).unwrap();
    assert_eq!(loaded_mark, mark);
    assert_eq!(
        (&loaded.voters.rolls, &loaded.stations.units, &loaded.signers.keys),
        (&state.voters.rolls, &state.stations.units, &state.signers.keys)
    );
    assert_eq!(loaded.log.checkpoint_candidates, state.log.checkpoint_candidates);
    assert_eq!(loaded.log.ids.ids(0, u32::MAX), state.log.ids.ids(0, u32::MAX));
    // With the ids and rolls kept in a file, the state is the same and saves to the same journal.
    let disk = SimDisk::new(0);
    let file = disk.open(Path::new("/ids"), Open::ReadWrite).unwrap();
    let aside = load_aside(&saved.head, &mut saved.journal.as_slice(), &state.election_id(), Some(file)).unwrap();
    assert!(disk.used_bytes() >= (4 * 65_536 + 600_000) * 16);
    assert_eq!(aside.state.voters.rolls, state.voters.rolls);
    assert_eq!(aside.state.admitted(), state.admitted());
    assert_eq!(aside.state.log.ids.ids(0, u32::MAX), state.log.ids.ids(0, u32::MAX));
    assert_eq!(save(&aside.state, &mut Mark::new()).journal, saved.journal);
    // Reading ahead ignores whatever a crash has left after the valid blocks, and reports damage as a plain load does.
    let load_both = |journal: &[u8]| {
        let ids = Some(disk.open(Path::new("/more-ids"), Open::ReadWrite).unwrap());
        [None, ids].map(|ids| {
            let loaded = load_aside(&saved.head, &mut &*journal, &state.election_id(), ids);
            loaded.map(|loaded| loaded.mark).map_err(|error| error.to_string())
        })
    };
    assert_eq!(load_both(&[&saved.journal[..], b"torn"].concat()), [Ok(mark.clone()), Ok(mark.clone())]);
    let mut flipped = saved.journal.clone();
    flipped[3 << 20] ^= 1;
    for damaged in [&flipped, &saved.journal[..3 << 20]] {
        let [plain, ahead] = load_both(damaged);
        assert!(plain.is_err() && plain == ahead, "{plain:?} {ahead:?}");
    }
    // The next save writes only the new data.
    state.log.ids.push(Some(bytes("id", u32::MAX)));
    state.log.frontier.push(LeafHashes::from_entry(b"new")).unwrap();
    let more = save(&state, &mut mark);
    assert_eq!((more.steps, more.journal.len()), (1, 8 + 8 + 16 + 32));
}

/// Benchmarks saving and loading the state of a national election at the end of voting day. Run it with:
/// `cargo test --release -p tamga-ledger --lib -- --ignored --nocapture national_state`.
#[test]
#[ignore = "manual: a measurement, for a release build"]
fn measure_saving_and_loading_a_national_state() {
    for protocols in [false, true] {
        let size =
            Size { stations: 2_600, voters: 4_300_000, leaves: 2_000_000, constituencies: 30, keys: 40_000, protocols };
        let mut state = state(&size);
        let mut mark = Mark::new();
        let saved = save(&state, &mut mark);
        println!("protocols {protocols}: journal {} bytes, head {} bytes", saved.journal.len(), saved.head.len());
        println!("  first save: {} steps, the longest {:?}", saved.steps, saved.longest);
        for _ in 0..3 {
            for leaf in 0..50_000 {
                state.log.ids.push(Some(bytes("more", leaf + state.log.ids.len() as u32)));
                state.log.frontier.push(LeafHashes::from_entry(&leaf.to_be_bytes())).unwrap();
            }
            let more = save(&state, &mut mark.clone());
            println!("  a later save: {} bytes, {:?}", more.journal.len() + more.head.len(), more.longest);
        }
        for _ in 0..3 {
            let started = ran();
            let (stamp, mut loaded) = super::head::open(&saved.head, &state.election_id()).unwrap();
            let opened = ran();
            super::journal::read(
                &mut loaded,
                BlockReader::new(&mut saved.journal.as_slice(), state.election_id(), stamp.journal_bytes),
                &stamp,
            )
            .unwrap();
            let ended = ran();
            println!(
                "  load: {:?} (head {:?}, journal {:?}), {} leaves",
                ended - started,
                opened - started,
                ended - opened,
                loaded.log.ids.len()
            );
        }
    }
}

#[test]
fn amended_roll_is_saved_from_scratch_and_loads_unchanged() {
    let size = Size { stations: 2, voters: 60, leaves: 90, constituencies: 2, keys: 1, protocols: false };
    let mut state = state(&size);
    let mut mark = Mark::new();
    save(&state, &mut mark);
    let roll = state.voters.rolls.get_mut(&1).unwrap();
    let struck =
        (0..30).find(|place| roll.voters.mark(*place).is_none()).and_then(|place| roll.voters.leaf(place)).unwrap();
    let added = RollLeaf(bytes("added", 1));
    roll.amend(&[struck], &[added]);
    let step = state.save(&mark, None);
    assert_eq!(step.at, 0, "the leaves stand elsewhere: nothing of the earlier journal holds");
    let saved = save(&state, &mut mark);
    let loaded = load(&saved.head, &mut saved.journal.as_slice(), &state.election_id()).unwrap();
    assert_eq!((&loaded.state.voters.rolls, &loaded.mark), (&state.voters.rolls, &mark));
    let roll = &loaded.state.voters.rolls[&1];
    assert!(roll.voters.find(&added).is_some() && roll.voters.find(&struck).is_none() && roll.voters.len() == 30);
}
