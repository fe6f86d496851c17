//! The random sample of stations. No verdict depends on it.
//!
//! The definition commits to a secret seed, so nobody outside the coalition knows which stations matter. A statement
//! reveals the seed after the vote, and anyone can then repeat the draw.

use crate::definition::Definition;
use crate::ids::{Digest, Maybe};
use crate::kinds::{Code, Statement, Topic};
use crate::state::State;
use sha2::{Digest as _, Sha256};

/// The domain separator of the tickets that decide which stations are drawn.
pub const SAMPLE_CONTEXT: &str = "tamga 2025 quick count sample v1";
/// The topic of the statement that reveals the seed.
const SEED_TOPIC: Code<Topic> = Code::from_number(4);

/// Returns the commitment to a sample's seed, for the definition.
#[must_use]
pub fn commit_to_sample(seed: &Digest) -> Digest {
    Digest(blake3::derive_key("tamga 2026 sample seed v1", &seed.0))
}

/// Returns the statement that reveals a sample's seed. Scope: the election.
#[must_use]
pub fn reveal_sample(seed: Digest) -> Statement {
    Statement { topic: SEED_TOPIC, subject: Maybe(Some(seed)), text: "the seed of the sample".to_owned() }
}

/// Gives each id a ticket, and returns the indexes of the `size` lowest tickets in ascending order.
#[must_use]
pub fn draw_lowest_tickets(seed: &Digest, ids: &[String], size: usize) -> Vec<usize> {
    let prefix = Sha256::new().chain_update(SAMPLE_CONTEXT).chain_update("\n").chain_update(seed.0);
    let ticket = |id: &String| <[u8; 32]>::from(prefix.clone().chain_update(id).finalize());
    let mut tickets: Vec<([u8; 32], usize)> = ids.iter().map(ticket).zip(0..).collect();
    if size < tickets.len() {
        tickets.select_nth_unstable(size);
        tickets.truncate(size);
    }
    let mut drawn: Vec<usize> = tickets.into_iter().map(|(_, index)| index).collect();
    drawn.sort_unstable();
    drawn
}

/// Returns the numbers of the stations that a seed draws, in ascending order.
#[must_use]
pub fn draw_stations(definition: &Definition, seed: &Digest, size: u32) -> Vec<u32> {
    let numbers: Vec<u32> = definition.stations().keys().copied().collect();
    let ids: Vec<String> = numbers.iter().map(u32::to_string).collect();
    draw_lowest_tickets(seed, &ids, size as usize).into_iter().filter_map(|index| numbers.get(index).copied()).collect()
}

impl State {
    /// Keeps the sample's seed if this accepted statement is the first to reveal it.
    pub(in crate::rules) fn note_sample_seed(&mut self, statement: &Statement, leaf: u64) {
        let commitment = self.definition.parallel().and_then(|settings| settings.sample_commitment.0);
        let is_seed = |seed: &Digest| statement.topic == SEED_TOPIC && commitment == Some(commit_to_sample(seed));
        if let Some((parallel, seed)) = self.totals.parallel.as_mut().zip(statement.subject.0.filter(is_seed)) {
            parallel.seed.get_or_insert((seed, leaf));
        }
    }
}
