//! The voters who were identified twice, indexed by unit. Nodes look up every unit's collisions at each checkpoint, and
//! no record is judged meanwhile.

use crate::balance::Collision;
use crate::record::UnitId;
use minicbor::encode::{self, Write};
use minicbor::{Decode, Decoder, Encode, Encoder, decode};
use std::collections::BTreeMap;

/// Collisions in the order of recording. Only that list is saved, and the index is rebuilt when it is loaded.
#[derive(Debug, Clone, Default)]
pub(crate) struct CollisionLog {
    all: Vec<Collision>,
    /// The positions in `all` of the collisions that involve each unit.
    by_unit: BTreeMap<UnitId, Vec<usize>>,
}

impl CollisionLog {
    pub(crate) fn push(&mut self, collision: Collision) {
        let other_unit = collision.first_unit.filter(|first| *first != collision.unit);
        for unit in other_unit.into_iter().chain([collision.unit]) {
            self.by_unit.entry(unit).or_default().push(self.all.len());
        }
        self.all.push(collision);
    }

    /// Removes the collisions for which `keep` returns false.
    pub(crate) fn retain(&mut self, keep: impl FnMut(&Collision) -> bool) {
        std::mem::take(self).all.into_iter().filter(keep).for_each(|collision| self.push(collision));
    }

    pub(crate) fn as_slice(&self) -> &[Collision] {
        &self.all
    }

    /// Iterates over the collisions in which `unit` made either identification, in the order of recording.
    pub(crate) fn involving(&self, unit: UnitId) -> impl Iterator<Item = &Collision> {
        self.by_unit.get(&unit).into_iter().flatten().filter_map(|position| self.all.get(*position))
    }
}

impl<C> Encode<C> for CollisionLog {
    fn encode<W: Write>(&self, encoder: &mut Encoder<W>, context: &mut C) -> Result<(), encode::Error<W::Error>> {
        self.all.encode(encoder, context)
    }
}

impl<'b, C> Decode<'b, C> for CollisionLog {
    fn decode(decoder: &mut Decoder<'b>, context: &mut C) -> Result<Self, decode::Error> {
        let mut log = Self::default();
        for collision in decoder.array_iter_with(context)? {
            log.push(collision?);
        }
        Ok(log)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn each_unit_lists_its_collisions_once_and_in_order_even_after_loading() {
        let unit = |station| UnitId { station, unit: 1 };
        let mut log = CollisionLog::default();
        for (leaf, second, first) in [(10, 1, Some(2)), (11, 1, Some(1)), (12, 2, None), (13, 3, Some(1))] {
            log.push(Collision { leaf, unit: unit(second), remote: false, first_leaf: 1, first_unit: first.map(unit) });
        }
        let saved = minicbor::to_vec(&log).unwrap();
        assert_eq!(saved, minicbor::to_vec(log.as_slice()).unwrap());
        for log in [decode::<CollisionLog>(&saved).unwrap(), log] {
            let leaves = |station| log.involving(unit(station)).map(|collision| collision.leaf).collect::<Vec<_>>();
            assert_eq!([1, 2, 3, 4].map(leaves), [vec![10, 11, 13], vec![10, 12], vec![13], vec![]]);
        }
    }
}
