//! Attacks on anonymity: maps personal numbers to tags and roll leaves, using each hash that a faulty implementation
//! might use instead of the keyed one.

use super::knowledge::AttackerKnowledge;
use std::collections::{BTreeMap, BTreeSet};
use tamga_author::registry::{CommissionKey, PersonalNumber, RegistryKey, TagKeys};
use tamga_ledger::ids::{RollLeaf, Tag};

/// A person whom the attacker has found on a voter roll.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct NamedPerson {
    /// The person's personal number.
    pub number: String,
    /// The station whose roll lists the person.
    pub station: u32,
    /// Whether the attacker claims that this person did not vote.
    pub stayed_at_home: bool,
}

/// Returns the people in `register` whom the attacker finds on a voter roll.
#[must_use]
pub fn name_people(seen: &AttackerKnowledge, register: &[String]) -> Vec<NamedPerson> {
    let rolls = seen.rolls.iter().flat_map(|(station, leaves)| leaves.iter().map(move |leaf| (*leaf, *station)));
    let rolls: BTreeMap<RollLeaf, u32> = rolls.collect();
    let came = seen.identified.iter().filter_map(|one| Some(one.voter?.0.roll_leaf()));
    let came: BTreeSet<RollLeaf> = came.collect();
    let guesses = Guesses::new(seen);
    let find = |number: &String| {
        let (leaf, station) = guesses.leaves(number).into_iter().find_map(|leaf| Some((leaf, *rolls.get(&leaf)?)))?;
        Some(NamedPerson { number: number.clone(), station, stayed_at_home: !came.contains(&leaf) })
    };
    register.iter().filter_map(find).collect()
}

/// Tries to derive a roll leaf from a personal number, on the assumption that the tag keys are absent or easy to guess.
struct Guesses {
    election: [u8; 32],
    keys: Vec<TagKeys>,
}

impl Guesses {
    fn new(seen: &AttackerKnowledge) -> Self {
        let known = [[0; 32], [0xff; 32], seen.election.0];
        let keys = known.map(|key| TagKeys::new(seen.election, RegistryKey::new(key), CommissionKey::new(key)));
        Self { election: seen.election.0, keys: keys.into() }
    }

    fn leaves(&self, number: &str) -> Vec<RollLeaf> {
        let plain = *blake3::hash(number.as_bytes()).as_bytes();
        let keyed = *blake3::keyed_hash(&self.election, number.as_bytes()).as_bytes();
        let derived = blake3::derive_key("tamga 2025 roll leaf v1", number.as_bytes());
        let parsed = number.parse::<PersonalNumber>().ok();
        let own = parsed.iter().flat_map(|number| self.keys.iter().map(|keys| keys.tag(number)));
        let tags: Vec<Tag> = [plain, keyed].map(Tag).into_iter().chain(own).collect();
        let cut = [plain, keyed, derived].map(|hash| RollLeaf(*hash.first_chunk().unwrap_or(&[0; 16])));
        tags.iter().map(Tag::roll_leaf).chain(cut).collect()
    }
}
