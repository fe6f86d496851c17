//! Checks that a state with an on-disk index behaves exactly like one that is entirely in memory.

use std::sync::Arc;

use tamga_ledger::disk_index::{AdmittedList, StateFolder};
use tamga_ledger::entry::{Entry, Payload};
use tamga_ledger::state::State;
use tamga_ledger::state_cache::{self, Mark};
use tamga_ledger::submission::{Confidential, Submission, authenticate_submission};
use tamga_platform::disk::{MemDisk, Open};

use crate::World;

fn folder() -> Arc<StateFolder> {
    StateFolder::new(Arc::new(MemDisk::default()), "/state".into())
}

/// Clones the state and flushes as much of the clone as possible to an on-disk index. Returns `None` if the state is
/// large, because doing this for every record would be too slow.
pub(crate) fn twin(state: &State) -> Option<State> {
    if state.size().get() > 200 || state.counts().roll > 4_000 {
        return None;
    }
    let mut twin = state.clone();
    let folder = folder();
    while let Some(flush) = twin.prepare_flush(1) {
        twin.finish_flush(flush.write(&folder).unwrap());
    }
    Some(twin)
}

/// Replays the test ledger's entries as a node would, periodically flushing the on-disk index and saving and reloading
/// the state. The seed determines when those happen.
pub fn judge_again(world: &World, seed: u64) {
    let mut dice = blake3::Hasher::new().update(&seed.to_le_bytes()).finalize_xof();
    let mut one_in = |sides: u8| {
        let mut byte = [0];
        dice.fill(&mut byte);
        byte[0].is_multiple_of(sides)
    };
    let folder = folder();
    let mut state = State::empty();
    let mut mark = Mark::new();
    let mut completed = None;
    for leaf in &world.leaves {
        let entry = Entry::from_bytes(&leaf.entry).unwrap();
        match &entry.payload {
            Payload::Stub(_) => state.replay_unread(Some(&entry), &leaf.entry),
            Payload::Full(signed) => {
                let submission = Submission { signed: signed.clone(), confidential: leaf.confidential.clone() };
                // The shares of a rejected CellProof are not stored.
                let authentic =
                    authenticate_submission(submission, &state.election_id(), &state, Confidential::MayBeWithheld);
                assert_eq!(state.replay(&entry, &leaf.entry, authentic.unwrap()).as_ref(), Some(leaf), "seed {seed}");
            }
        }
        if completed.is_none() && one_in(2) {
            completed = state.prepare_flush(1 + u32::from(one_in(2)) * 6).map(|flush| flush.write(&folder).unwrap());
        }
        if let Some(completed) = completed.take_if(|_| one_in(3)) {
            state.finish_flush(completed);
        }
        if completed.is_none() && one_in(3) {
            mark = save(&state, mark, &folder);
            let loaded = state_cache::load_from(&folder, &state.election_id()).unwrap();
            let all = |state: &State| (state.save(&Mark::new(), None), describe_voters(state));
            assert!(all(&loaded.state) == all(&state) && loaded.mark == mark, "seed {seed}");
            state = loaded.state;
        }
    }
    if let Some(flush) = state.prepare_flush(1).filter(|_| !state.has_disk_index()) {
        state.finish_flush(flush.write(&folder).unwrap());
    }
    assert!(state.has_disk_index() && folder.failure().is_none(), "seed {seed}");
    assert!(world.leaves.iter().all(|leaf| state.leaf_of(&leaf.id) == Some(leaf.index.get())), "seed {seed}");
    assert_eq!(describe_voters(&state), describe_voters(&world.state), "seed {seed}");
    let list = AdmittedList::write(&state, &folder).unwrap();
    assert_eq!((list.rows(0..list.count()), list.rows(0..list.count() + 1)), (Some(world.state.admitted()), None));
}

/// Formats a state's admitted voters, conflicting identifications and counters, so that two states can be compared.
pub(crate) fn describe_voters(state: &State) -> String {
    let collisions: Vec<_> = state.units().keys().flat_map(|unit| state.collisions_of(*unit)).collect();
    format!("{:?} {:?} {collisions:?} {:?}", state.admitted(), state.on_two_rolls(10), state.counts())
}

fn save(state: &State, mut mark: Mark, folder: &StateFolder) -> Mark {
    folder.disk().create_dir_all(folder.path()).unwrap();
    let journal = folder.disk().open(&folder.path().join(state.journal_name()), Open::ReadWrite).unwrap();
    loop {
        let step = state.save(&mark, None);
        journal.write_all_at(&step.append, step.at).unwrap();
        mark = step.mark;
        if let Some(head) = step.head {
            folder.disk().replace(&folder.head(), &head).unwrap();
            folder.sweep(&state.files()).unwrap();
            return mark;
        }
    }
}
