//! The voters of one station's roll and their marks, in memory or on the shelf ([`crate::shelf`]).
//!
//! A *mark* is the leaf of a voter's admission + 1. It is set once. Marks below the shelf's size are on the shelf and
//! only there, wherever the roll's leaves are; the others are here, by the voter's place on the roll.

use crate::ids::RollLeaf;
use crate::shelf::{Shelf, ShelvedRoll};
use itertools::Either;
use std::borrow::Cow;
use std::collections::BTreeMap;
use std::sync::Arc;

/// By so many places the second guess of [`find_in`] is seldom off, on a roll of some thousand voters.
const GUESS_OFF_BY: usize = 12;
/// A look into a roll on the shelf costs as much as reading so many of its leaves one after the other.
const LEAVES_A_LOOK: usize = 256;

/// See the module.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub(crate) struct Voters {
    lines: Lines,
    /// The shelf with the earlier marks, and this roll's station.
    earlier: Option<(Arc<Shelf>, u32)>,
}

#[derive(Debug, Clone, PartialEq, Eq)]
enum Lines {
    /// Leaves ascending, and as many marks; 0 for none.
    InMemory {
        leaves: Vec<RollLeaf>,
        marks: Vec<u32>,
    },
    Shelved {
        leaves: ShelvedRoll,
        marks: BTreeMap<u32, u32>,
    },
}

impl Default for Lines {
    fn default() -> Self {
        Self::InMemory { leaves: Vec::new(), marks: Vec::new() }
    }
}

impl Voters {
    pub(crate) fn len(&self) -> usize {
        match &self.lines {
            Lines::InMemory { leaves, .. } => leaves.len(),
            Lines::Shelved { leaves, .. } => leaves.len(),
        }
    }

    /// The leaves, unless they are on the shelf.
    pub(crate) fn in_memory(&self) -> Option<&[RollLeaf]> {
        match &self.lines {
            Lines::InMemory { leaves, .. } => Some(leaves),
            Lines::Shelved { .. } => None,
        }
    }

    /// The leaves, if they are on the shelf.
    pub(crate) const fn shelved(&self) -> Option<&ShelvedRoll> {
        match &self.lines {
            Lines::InMemory { .. } => None,
            Lines::Shelved { leaves, .. } => Some(leaves),
        }
    }

    /// The place of a leaf on the roll.
    pub(crate) fn find(&self, leaf: &RollLeaf) -> Option<usize> {
        match &self.lines {
            Lines::InMemory { leaves, .. } => find_in(leaves, leaf),
            Lines::Shelved { leaves, .. } => {
                let (place, mut from_there) = leaves.leaves_from(&leaf.0);
                (from_there.next()? == *leaf).then_some(place)
            }
        }
    }

    /// Whether one of these leaves, which ascend, is on the roll.
    pub(crate) fn has_any(&self, wanted: &[RollLeaf]) -> bool {
        match self.shelved().filter(|leaves| leaves.len() < wanted.len() * LEAVES_A_LOOK) {
            Some(leaves) => leaves.leaves_from(&[]).1.any(|leaf| wanted.binary_search(&leaf).is_ok()),
            None => wanted.iter().any(|leaf| self.find(leaf).is_some()),
        }
    }

    /// Who stands at a place.
    pub(crate) fn leaf(&self, place: usize) -> Option<RollLeaf> {
        match &self.lines {
            Lines::InMemory { leaves, .. } => leaves.get(place).copied(),
            Lines::Shelved { leaves, .. } => {
                leaves.leaves_at(std::iter::once((u32::try_from(place).ok()?, ()))).next().map(|(leaf, ())| leaf)
            }
        }
    }

    /// The leaves whose first four bits are `part`. Leaves are digests, so the sixteen parts are about equal.
    pub(crate) fn part(&self, part: u8) -> Cow<'_, [RollLeaf]> {
        match &self.lines {
            Lines::InMemory { leaves, .. } => Cow::Borrowed(leaves.get(places_of(leaves, part)).unwrap_or_default()),
            Lines::Shelved { leaves, .. } => {
                leaves.leaves_from(&[part << 4]).1.take_while(|leaf| leaf.0[0] >> 4 == part).collect()
            }
        }
    }

    /// The leaf of the admission of this voter, who stands at this place.
    pub(crate) fn admission(&self, place: usize, leaf: &RollLeaf) -> Option<u64> {
        let earlier = || self.earlier.as_ref().and_then(|(shelf, station)| shelf.mark_of(*station, leaf));
        u64::from(self.mark(place).or_else(earlier)?).checked_sub(1)
    }

    /// The mark at a place, unless it is on the shelf.
    pub(crate) fn mark(&self, place: usize) -> Option<u32> {
        match &self.lines {
            Lines::InMemory { marks, .. } => marks.get(place).copied().filter(|mark| *mark != 0),
            Lines::Shelved { marks, .. } => marks.get(&u32::try_from(place).ok()?).copied(),
        }
    }

    /// Marks the voter at a place, if there is one.
    pub(crate) fn set_mark(&mut self, place: usize, mark: u32) {
        match &mut self.lines {
            Lines::InMemory { marks, .. } => marks.get_mut(place).into_iter().for_each(|slot| *slot = mark),
            // Below 2^32, as the roll's total is.
            Lines::Shelved { leaves, marks } => marks.extend((place < leaves.len()).then_some((place as u32, mark))),
        }
    }

    /// The marks that are not on the shelf, each behind its place; places ascend.
    pub(crate) fn marks(&self) -> impl Iterator<Item = (u32, u32)> + '_ {
        match &self.lines {
            Lines::InMemory { marks, .. } => {
                Either::Left((0..).zip(marks.iter().copied()).filter(|(_, mark)| *mark != 0))
            }
            Lines::Shelved { marks, .. } => Either::Right(marks.iter().map(|(place, mark)| (*place, *mark))),
        }
    }

    /// The same marks, each behind its voter.
    pub(crate) fn marked(&self) -> impl Iterator<Item = (RollLeaf, u32)> + '_ {
        match &self.lines {
            Lines::InMemory { leaves, marks } => Either::Left(marked(leaves, marks)),
            Lines::Shelved { leaves, .. } => Either::Right(leaves.leaves_at(self.marks())),
        }
    }

    /// Those of them in one [`part`](Self::part) of a roll in memory; nothing of a roll on the shelf.
    pub(crate) fn marked_in_memory(&self, part: u8) -> impl Iterator<Item = (RollLeaf, u32)> + '_ {
        let Lines::InMemory { leaves, marks } = &self.lines else { return marked(&[], &[]) };
        let places = places_of(leaves, part);
        marked(leaves.get(places.clone()).unwrap_or_default(), marks.get(places).unwrap_or_default())
    }

    /// Adds leaves that are above all others.
    pub(crate) fn extend(&mut self, more: impl IntoIterator<Item = RollLeaf>) {
        let (mut leaves, mut marks) = self.take_lines();
        leaves.extend(more);
        marks.resize(leaves.len(), 0);
        self.lines = Lines::InMemory { leaves, marks };
    }

    /// Both lists ascend; those that go are on the roll and not admitted, those that come are not on it. The roll is in
    /// memory afterwards.
    pub(crate) fn amend(&mut self, removed: &[RollLeaf], added: &[RollLeaf]) {
        let (leaves, marks) = self.take_lines();
        let old = leaves.into_iter().zip(marks).filter(|(leaf, _)| removed.binary_search(leaf).is_err());
        let mut all: Vec<(RollLeaf, u32)> = old.chain(added.iter().map(|leaf| (*leaf, 0))).collect();
        all.sort_unstable_by_key(|(leaf, _)| *leaf);
        let (leaves, marks) = all.into_iter().unzip();
        self.lines = Lines::InMemory { leaves, marks };
    }

    fn take_lines(&mut self) -> (Vec<RollLeaf>, Vec<u32>) {
        match std::mem::take(&mut self.lines) {
            Lines::InMemory { leaves, marks } => (leaves, marks),
            Lines::Shelved { leaves, marks } => {
                let mark = |place| marks.get(&place).copied().unwrap_or(0);
                leaves.leaves_from(&[]).1.zip((0..).map(mark)).unzip()
            }
        }
    }

    /// The same leaves are on the shelf now.
    pub(crate) fn shelve(&mut self, leaves: ShelvedRoll) {
        self.lines = Lines::Shelved { leaves, marks: self.marks().collect() };
    }

    /// Forgets the marks that this shelf has.
    pub(crate) fn lean_on(&mut self, shelf: &Arc<Shelf>, station: u32) {
        match &mut self.lines {
            Lines::InMemory { marks, .. } => {
                marks.iter_mut().filter(|mark| **mark <= shelf.size).for_each(|mark| *mark = 0)
            }
            Lines::Shelved { marks, .. } => marks.retain(|_, mark| *mark > shelf.size),
        }
        self.earlier = Some((Arc::clone(shelf), station));
    }
}

fn marked<'a>(leaves: &'a [RollLeaf], marks: &'a [u32]) -> impl Iterator<Item = (RollLeaf, u32)> + 'a {
    leaves.iter().copied().zip(marks.iter().copied()).filter(|(_, mark)| *mark != 0)
}

fn places_of(leaves: &[RollLeaf], part: u8) -> std::ops::Range<usize> {
    leaves.partition_point(|leaf| leaf.0[0] >> 4 < part)..leaves.partition_point(|leaf| leaf.0[0] >> 4 <= part)
}

/// Rolls do not fit the processor's cache, so each step of a search waits for memory. Leaves are digests: their first
/// bytes tell about where they stand. On a roll where they do not, all of it is searched.
fn find_in(leaves: &[RollLeaf], leaf: &RollLeaf) -> Option<usize> {
    let share = |&RollLeaf([a, b, c, ..]): &RollLeaf| i64::from(u32::from_be_bytes([0, a, b, c]));
    // Below 2^32, as a roll's total is.
    let last = leaves.len().checked_sub(1)? as i64;
    let step = |from: usize, by: i64| (from as i64 + ((by * last) >> 24)).clamp(0, last) as usize;
    let guess = step(0, share(leaf));
    let guess = step(guess, share(leaf) - share(leaves.get(guess)?));
    let first = guess.saturating_sub(GUESS_OFF_BY);
    let near = leaves.get(first..leaves.len().min(guess + GUESS_OFF_BY))?;
    match near.binary_search(leaf) {
        Ok(place) => Some(first + place),
        Err(_) => leaves.binary_search(leaf).ok(),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_leaf_is_found_where_it_stands_however_leaves_are_spread() {
        let digest = |number: u32| RollLeaf(*blake3::hash(&number.to_le_bytes()).as_bytes().first_chunk().unwrap());
        let at_the_start = |number: u32| RollLeaf(u128::from(number).to_be_bytes());
        let at_the_end = |number: u32| RollLeaf((!u128::from(number)).to_be_bytes());
        let at_both = |number: u32| if number.is_multiple_of(3) { at_the_start(number) } else { at_the_end(number) };
        let spreads: [&dyn Fn(u32) -> RollLeaf; 4] = [&digest, &at_the_start, &at_the_end, &at_both];
        for spread in spreads {
            for voters in [0, 1, 2, 25, 3_400] {
                let mut leaves: Vec<RollLeaf> = (0..voters).map(|voter| spread(2 * voter)).collect();
                leaves.sort_unstable();
                for (place, leaf) in leaves.iter().enumerate() {
                    assert_eq!(find_in(&leaves, leaf), Some(place));
                }
                assert!((0..=voters).all(|voter| find_in(&leaves, &spread(2 * voter + 1)).is_none()));
            }
        }
    }
}
