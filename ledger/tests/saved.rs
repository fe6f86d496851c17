//! Tests that a saved state either loads exactly as it was, or is discarded with a reason.

use crate::prelude::*;
use proptest::prelude::*;
use std::sync::LazyLock;
use tamga_ledger::kinds::{Basis, RemovalReason};
use tamga_ledger::state_cache::{FileReader, SavedError};
use tamga_ledger::submission::{Confidential, authenticate_submission, reread};

/// The two files of a saved state, as a node keeps them.
#[derive(Debug, Clone, Default)]
struct Files {
    head: Vec<u8>,
    journal: Vec<u8>,
    mark: Mark,
}

impl Files {
    fn from_state(state: &State) -> Self {
        let mut files = Self::default();
        files.save(state);
        files
    }

    /// Saves the state, and returns the number of bytes by which the journal grew.
    fn save(&mut self, state: &State) -> usize {
        let before = self.mark.journal_bytes();
        loop {
            let step = state.save(&self.mark, Some(LogPosition { term: 3, leader: 2, index: 1_000 }));
            let at = step.at as usize;
            assert!(at <= self.journal.len(), "the journal has no holes");
            let end = at + step.append.len();
            self.journal.resize(end.max(self.journal.len()), 0xee);
            self.journal[at..end].copy_from_slice(&step.append);
            self.mark = step.mark;
            if let Some(head) = step.head {
                self.head = head;
                return self.mark.journal_bytes().saturating_sub(before) as usize;
            }
        }
    }

    fn load(&self, election: &ElectionId) -> Result<state_cache::LoadedState, SavedError> {
        state_cache::load(&self.head, &mut self.journal.as_slice(), election)
    }
}

/// Runs a whole election with refusals, flags, collisions and corrections. Calls `at` with the world after each record.
fn story(mut at: impl FnMut(&World)) -> World {
    let mut world = World::new_1();
    at(&world);
    world.define();
    world.register_keys();
    at(&world);
    for station in 1..=3 {
        world.roll(station);
        at(&world);
    }
    assert_eq!(world.govern(&[1, 2, 3], &node_add(2, NodeRole::Learner, node_keys(4))), Verdict::Accepted(vec![]));
    assert_eq!(world.seal(Stage::Roll), Verdict::Accepted(vec![]));
    for (station, _, _) in STATIONS {
        world.phase(station, Phase::Open, Counters::default());
    }
    at(&world);
    for number in 0..12 {
        world.identify(1, 1, voter(1, number));
        world.identify(3, 3, voter(3, number));
        world.identify(4, 1, voter(1, number + 12));
        world.time_ms += 700;
    }
    at(&world);
    world.identify(1, 1, voter(1, 3));
    world.identify(2, 1, voter(1, 25));
    world.phase(1, Phase::OfflineStart, Counters::default());
    let offline = world.identification_with(1, 1, voter(1, 0), 0, vec![]);
    world.submit(&offline);
    let offline = world.identification_with(1, 1, voter(1, 28), 0, vec![]);
    world.submit(&offline);
    world.phase(1, Phase::OfflineEnd, Counters::default());
    at(&world);
    for (station, _, _) in STATIONS {
        world.batch(station, 1, [[3, 4, 3, 1, 1], [1, 0, 0, 0, 0]], false);
        world.batch(station, 2, [[0, 0, 0, 0, 0], [0, 2, 0, 0, 0]], true);
        at(&world);
        world.phase(station, Phase::Close, Counters::default());
    }
    at(&world);
    assert_eq!(world.seal(Stage::Voting), Verdict::Accepted(vec![]));
    world.time_ms = EMBARGO_MS + 1;
    for (station, _, _) in STATIONS {
        protocol(&mut world, station);
        at(&world);
    }
    let opening = TotalOpening {
        basis: Basis::Machine.code(),
        constituency: 1,
        counts: vec![3, 4, 3, 1, 1],
        blinding: Digest([0; 32]),
    };
    world.by_members(1, &opening);
    world.govern(&[1, 2, 3], &Governance::NodeRemove { node: 4, reason: RemovalReason::Replaced.code() });
    at(&world);
    world
}

/// Submits a hand protocol. It does not matter here whether it is accepted.
fn protocol(world: &mut World, station: u32) -> Verdict {
    let commitment = commit(&Counts::new(vec![1, 2, 0, 0, 0]).unwrap(), &blinding(station, 9, 2));
    let cells = vec![Cell { constituency: if station == 3 { 1 } else { 2 }, papers: 3, commitment }];
    let body = Protocol { cells, seals: vec![], ..counted::protocol([30, 12, 1, 11], &[3, 4, 3, 1, 1]) };
    world.by_members(station, &body)
}

/// Asserts that two states are equal by comparing their saved bytes, which cover the whole state.
fn assert_same(a: &State, b: &State) {
    assert_eq!(a.head(), b.head());
    let a = Files::from_state(a);
    let b = Files::from_state(b);
    assert!(a.head == b.head && a.journal == b.journal);
}

/// Replays leaves, and asserts that each is reproduced exactly.
fn replay(state: &mut State, leaves: &[NewLeaf]) {
    for leaf in leaves {
        let entry = Entry::from_bytes(&leaf.entry).unwrap();
        let Payload::Full(signed) = &entry.payload else {
            state.replay_unread(Some(&entry), &leaf.entry);
            continue;
        };
        let submission = Submission { signed: signed.clone(), confidential: leaf.confidential.clone() };
        let election = state.election_id();
        let authentic = authenticate_submission(submission, &election, &&*state, Confidential::Required).unwrap();
        assert_eq!(state.replay(&entry, &leaf.entry, authentic).unwrap(), *leaf);
    }
}

#[test]
fn loaded_state_gives_the_same_verdicts_as_the_saved_one() {
    let mut snapshots = Vec::new();
    let world = story(|world| {
        let loaded = Files::from_state(&world.state).load(&world.state.election_id()).unwrap();
        assert_eq!(loaded.position, Some(LogPosition { term: 3, leader: 2, index: 1_000 }));
        assert_same(&loaded.state, &world.state);
        snapshots.push(loaded.state);
    });
    let verdicts: Vec<u8> = world.leaves.iter().map(|leaf| leaf.verdict.number()).collect();
    assert!((0..3).all(|number| verdicts.contains(&number)), "the story has every kind of verdict");
    assert!(snapshots.len() > 12);
    for mut state in snapshots {
        let from = state.head().size.get() as usize;
        replay(&mut state, &world.leaves[from..]);
        assert_same(&state, &world.state);
    }
}

#[test]
fn replaying_stored_entries_gives_the_same_leaves_and_state() {
    let world = story(|_| {});
    let mut state = State::empty();
    for leaf in &world.leaves {
        let entry = Entry::from_bytes(&leaf.entry).unwrap();
        let authentic = reread(&entry, leaf.confidential.clone(), &state.election_id(), &state).unwrap();
        match authentic {
            Some(authentic) => assert_eq!(state.replay(&entry, &leaf.entry, authentic).unwrap(), *leaf),
            None => state.replay_unread(Some(&entry), &leaf.entry),
        }
    }
    assert_same(&state, &world.state);
}

#[test]
fn save_appends_only_the_changes_since_the_previous_one() {
    let mut files = Files::default();
    let mut grown = Vec::new();
    let world = story(|world| {
        grown.push(files.save(&world.state));
        let loaded = files.load(&world.state.election_id()).unwrap();
        assert_same(&loaded.state, &world.state);
        assert_eq!(loaded.mark, files.mark, "and after a load from there too");
    });
    let roll = 3 * VOTERS_A_STATION as usize * 16;
    assert!(files.journal.len() > roll && grown.iter().skip(6).all(|bytes| *bytes < roll), "the roll is written once");
    assert_eq!(files.save(&world.state), 0, "nothing new, nothing written");
}

#[test]
fn crash_during_a_save_leaves_the_previous_state_loadable() {
    // Interrupt each save before its head is written. The next save continues from the state that was loaded.
    let mut files = Files::default();
    files.save(&World::new_1().state);
    story(|world| {
        let election = world.state.election_id();
        let before = files.load(&election).unwrap();
        let mut torn = files.clone();
        torn.mark = before.mark.clone();
        torn.save(&world.state);
        // The journal is ahead by some number of bytes, but the head is still the old one.
        for cut in [files.journal.len(), usize::midpoint(files.journal.len(), torn.journal.len()), torn.journal.len()] {
            let torn = Files { head: files.head.clone(), journal: torn.journal[..cut].to_vec(), ..files.clone() };
            assert_same(&torn.load(&election).unwrap().state, &before.state);
        }
        files = Files { mark: before.mark, head: files.head.clone(), journal: torn.journal };
        files.save(&world.state);
        assert_same(&files.load(&election).unwrap().state, &world.state);
    });
}

#[test]
fn save_overwrites_an_unusable_journal() {
    let world = story(|_| {});
    let mut files = Files { journal: vec![0x55; 1 << 20], ..Files::default() };
    files.save(&world.state);
    assert_same(&files.load(&world.state.election_id()).unwrap().state, &world.state);
    // Save with a mark that belongs to a later state than the one being saved.
    let earlier = World::new_1();
    files.save(&earlier.state);
    assert_same(&files.load(&earlier.state.election_id()).unwrap().state, &earlier.state);
}

/// The saved state at the end of the scenario.
static SAVED: LazyLock<(Files, ElectionId)> = LazyLock::new(|| {
    let world = story(|_| {});
    (Files::from_state(&world.state), world.state.election_id())
});

#[test]
fn each_kind_of_damage_to_a_saved_state_gives_its_own_error() {
    let (files, election) = &*SAVED;
    let with = |change: &dyn Fn(&mut Files)| {
        let mut files = files.clone();
        change(&mut files);
        files.load(election).unwrap_err()
    };
    let last = files.journal.len() - 1;
    assert!(matches!(with(&|files| files.head.clear()), SavedError::Head("cut off")));
    assert!(matches!(with(&|files| files.head[0] ^= 1), SavedError::Head("not one")));
    assert!(matches!(with(&|files| files.head[8] = 250), SavedError::Version { found: 250 }));
    assert!(matches!(with(&|files| files.head.truncate(files.head.len() - 1)), SavedError::Head("cut off")));
    assert!(matches!(with(&|files| files.head[400] ^= 1), SavedError::Head(_)));
    assert!(matches!(with(&|files| files.journal.truncate(last)), SavedError::JournalShort { .. }));
    assert!(matches!(with(&|files| files.journal.clear()), SavedError::JournalShort { at: 0, .. }));
    assert!(matches!(with(&|files| files.journal[last] ^= 1), SavedError::Journal { .. }));
    assert!(matches!(with(&|files| files.journal[100] ^= 1), SavedError::Journal { at: 0, .. }));
    let other = ElectionId([9; 32]);
    assert!(matches!(files.load(&other).unwrap_err(), SavedError::OtherElection(id) if id == *election));
    // Move the journal's first block to the end.
    let first = 8 + u32::from_le_bytes(files.journal[4..8].try_into().unwrap()) as usize + 32;
    assert!(matches!(
        with(&|files| files.journal.rotate_left(first)),
        SavedError::Journal { at: 0, what: "its digest differs" }
    ));
    assert_eq!(state_cache::peek(&files.head, election).unwrap().journal_bytes, files.journal.len() as u64);
}

#[test]
fn saved_state_loads_from_a_file() {
    let (files, election) = &*SAVED;
    let disk = MemDisk::default();
    let file = disk.open("journal".as_ref(), Open::ReadWrite).unwrap();
    file.write_all_at(&files.journal, 0).unwrap();
    let loaded = state_cache::load(&files.head, &mut FileReader::new(file.as_ref()), election).unwrap();
    assert_eq!(loaded.mark, files.mark);
}

const fn ignore(_: &Verdict) {}

/// Performs one election-day event. It does not matter whether the rules allow it.
fn happen(world: &mut World, what: u8, station: u32, number: u32) {
    let home = station.min(3);
    match what {
        0..=4 => ignore(&world.identify(station, home, voter(home, number))),
        5 => {
            let offline = world.identification_with(station, home, voter(home, number), 0, vec![]);
            world.submit(&offline);
        }
        6 => ignore(&world.phase(
            station,
            Phase::from_number(number as u8 % 8).unwrap_or(Phase::Balance),
            Counters::default(),
        )),
        7 => ignore(&world.batch(station, number % 4, [[u64::from(number), 0, 1, 0, 0], [0, 2, 0, 0, 1]], number == 3)),
        8 => ignore(&protocol(world, station)),
        9 => {
            let keys = node_keys(4 + number);
            world.govern(&[1, 2, 3], &node_add(home, NodeRole::Learner, keys));
        }
        10 => ignore(
            &world.govern(&[1, 2, 3], &Governance::NodeRemove { node: number, reason: RemovalReason::Replaced.code() }),
        ),
        _ => world.time_ms += u64::from(number) * 60_000,
    }
}

proptest! {
    #![proptest_config(ProptestConfig::with_cases(48))]

    #[test]
    fn any_state_round_trips_and_gives_the_next_record_the_same_verdict(
        before in proptest::collection::vec((0_u8..12, 1_u32..5, 0_u32..30), 0..25),
        after in proptest::collection::vec((0_u8..12, 1_u32..5, 0_u32..30), 1..25),
    ) {
        let mut world = World::open_1();
        let mut files = Files::default();
        for (what, station, number) in before {
            happen(&mut world, what, station, number);
            files.save(&world.state);
        }
        files.save(&world.state);
        let mut loaded = files.load(&world.state.election_id()).unwrap().state;
        assert_same(&loaded, &world.state);
        let from = world.leaves.len();
        for (what, station, number) in after {
            happen(&mut world, what, station, number);
        }
        replay(&mut loaded, &world.leaves[from..]);
        prop_assert_eq!(loaded.head(), world.state.head());
        // The next record also gets the same verdict.
        let next = world.identification(1, 1, voter(1, 29));
        let mut other = World { state: loaded, leaves: Vec::new(), time_ms: world.time_ms, sequence: world.sequence };
        let alike = other.submit(&next);
        prop_assert_eq!(world.submit(&next), alike);
        assert_same(&other.state, &world.state);
    }
}

/// Recomputes the length and checksum of a modified head, as an attacker could.
fn resealed(mut head: Vec<u8>) -> Vec<u8> {
    let end = head.len() - 32;
    let length = (end - 20) as u64;
    head[12..20].copy_from_slice(&length.to_le_bytes());
    let sum = *blake3::hash(&head[..end]).as_bytes();
    head[end..].copy_from_slice(&sum);
    head
}

proptest! {
    #![proptest_config(ProptestConfig::with_cases(512))]

    #[test]
    fn any_bit_flip_in_a_saved_state_is_detected(
        at in any::<prop::sample::Index>(),
        bit in 0_u8..8,
        in_head in any::<bool>()
    ) {
        let (mut files, election) = SAVED.clone();
        let bytes = if in_head { &mut files.head } else { &mut files.journal };
        let at = at.index(bytes.len());
        bytes[at] ^= 1 << bit;
        prop_assert!(files.load(&election).is_err());
    }

    #[test]
    fn any_truncation_of_a_saved_state_is_detected(at in any::<prop::sample::Index>(), in_head in any::<bool>()) {
        let (mut files, election) = SAVED.clone();
        let bytes = if in_head { &mut files.head } else { &mut files.journal };
        let at = at.index(bytes.len());
        bytes.truncate(at);
        prop_assert!(files.load(&election).is_err());
    }

    #[test]
    fn arbitrary_bytes_are_rejected_as_a_saved_state(
        head in proptest::collection::vec(any::<u8>(), 0..300),
        journal in proptest::collection::vec(any::<u8>(), 0..300)
    ) {
        let (_, election) = &*SAVED;
        let load = |head: &[u8], journal: &[u8]| state_cache::load(head, &mut &*journal, election).is_err();
        prop_assert!(load(&head, &journal));
        prop_assert!(load(&SAVED.0.head, &journal));
        let framed: Vec<u8> =
            SAVED.0.head[..12].iter().copied().chain([0; 8]).chain(head).chain([0; 32]).collect();
        prop_assert!(load(&resealed(framed), &SAVED.0.journal));
    }

    /// Forged content with valid checksums is either loaded or refused, but never causes a panic.
    #[test]
    fn forged_saved_state_with_valid_checksums_never_panics(
        changes in proptest::collection::vec((any::<prop::sample::Index>(), any::<u8>()), 1..4),
    ) {
        let (mut files, election) = SAVED.clone();
        let payload = 20..files.head.len() - 32;
        for (at, byte) in changes {
            files.head[payload.start + at.index(payload.len())] = byte;
        }
        files.head = resealed(files.head);
        if let Ok(loaded) = files.load(&election) {
            prop_assert_eq!(loaded.state.election_id(), election);
            let _ = tally(&loaded.state);
        }
    }
}

#[test]
fn state_spilled_to_disk_saved_and_loaded_at_any_point_gives_the_same_entries() {
    let world = story(|_| {});
    (0..40).for_each(|seed| disk_index::judge_again(&world, seed));
}
