//! Replays ledgers entry by entry, for tests of code that follows a growing ledger.

use crate::alone::write_lone_ledger;
use crate::invariants::Watch;
use crate::parallel::write_parallel_ledger;
use crate::remedy::apply_remedy;
use crate::search::{Rules, list_stories};
use crate::story::Move;
use crate::world::{TrustingKeys, World};
use tamga_ledger::entry::Entry;
use tamga_ledger::hidden::NO_RANGE_PROOFS;
use tamga_ledger::irregularities::SMALL_LISTS;
use tamga_ledger::judge::NewLeaf;
use tamga_ledger::kinds::Stage;
use tamga_ledger::state::State;
use tamga_ledger::submission::reread;
use tamga_platform::planted;

/// Passes the entries of each of a seed's ledgers to `follow`: an election with rolls, and ledgers of protocols and a
/// parallel count if the rules have them. They can only be replayed during that call, because their proofs are empty.
pub fn for_each_ledger(rules: &Rules, seed: u64, mut follow: impl FnMut(&[NewLeaf])) {
    planted::choose_for_thread([&rules.list_switches()[..], &[SMALL_LISTS, NO_RANGE_PROOFS]].concat());
    for (scenario, moves) in list_stories(rules, seed) {
        let mut world = World::new(&scenario, rules.version, false);
        moves.iter().take_while(|step| **step != Move::SecondRound).for_each(|step| world.play(step));
        if !world.is_sealed(Stage::Archive) {
            apply_remedy(&mut world, &mut Watch::default());
        }
        follow(&world.ledger().leaves);
    }
    planted::choose_for_thread(Vec::new());
    if rules.version >= 5 {
        follow(&write_parallel_ledger(rules, seed));
    }
    if rules.version >= 6 {
        follow(&write_lone_ledger(rules, seed));
    }
}

/// Appends one entry to `state`, without verifying its signatures.
pub fn replay_entry(state: &mut State, leaf: &NewLeaf) {
    let entry = Entry::from_bytes(&leaf.entry).unwrap();
    match reread(&entry, leaf.confidential.clone(), &state.election_id(), &TrustingKeys(state)).unwrap() {
        Some(authentic) => assert_eq!(state.replay(&entry, &leaf.entry, authentic).unwrap().verdict, leaf.verdict),
        None => state.replay_unread(Some(&entry), &leaf.entry),
    }
}
