//! Decides when enough nodes have confirmed an incarnation.
//!
//! With m other voters, a node is confirmed once either condition holds:
//!
//! 1. More than m/2 of them have confirmed it and are participating themselves. A participating node has not been
//!    wiped, so it has forgotten nothing. Any two such sets share a node, which remembers the first incarnation when
//!    asked again.
//! 2. It is a voter itself, and ⌈(m + f)/2⌉ of them have confirmed it, participating or not. Here f = ⌊m/2⌋ is the
//!    largest minority of all m + 1 voters. Such a set shares at least f nodes with any set of either kind, and at most
//!    f − 1 of those can have been wiped along with this node. A new cluster, in which no node participates yet, can
//!    therefore start with 3 of 3, 3 of 4, 4 of 5 or 6 of 7 nodes.
//!
//! Unlike in a Raft vote, **a node's own confirmation does not count**. Otherwise two of three nodes could confirm each
//! other while the third is away. After a wipe, one of them could do the same with the third, and whatever the first
//! two had agreed on would be lost.
//!
//! A single refusal stops a node, because that peer may be the only one that remembers. A dishonest peer can therefore
//! keep a new id out, but cannot let a wiped node in.

use std::collections::{BTreeMap, BTreeSet};
use std::fmt;

/// The peers' confirmations of this node's incarnation (the random id of its data folder) received so far.
#[derive(Debug, Clone)]
pub(super) struct Answers {
    own: u32,
    voters: BTreeSet<u32>,
    /// The number of governance decisions that `voters` reflects.
    decisions: usize,
    /// The nodes that have confirmed this node's incarnation. Each value says whether the confirming node already takes
    /// part in consensus.
    yes: BTreeMap<u32, bool>,
}

impl Answers {
    /// Creates an empty set for tracking which of `voters` have confirmed this node's incarnation.
    pub(super) const fn nothing(own: u32, voters: BTreeSet<u32>) -> Self {
        Self { own, voters, decisions: 0, yes: BTreeMap::new() }
    }

    /// Records that node `from` has confirmed this node's incarnation.
    pub(super) fn yes(&mut self, from: u32, takes_part: bool) {
        self.yes.insert(from, takes_part);
    }

    /// Updates the set of Raft voters. `decisions` is the number of governance decisions that `voters` is based on. The
    /// update is ignored if the current set is based on more decisions, and is therefore newer.
    pub(super) fn voters(&mut self, decisions: usize, voters: BTreeSet<u32>) {
        if decisions >= self.decisions {
            (self.decisions, self.voters) = (decisions, voters);
        }
    }

    /// Returns whether enough Raft voters have confirmed this node's incarnation. Normally this takes a majority of the
    /// other voters, counting only confirmations from those that already take part in consensus. A new cluster uses a
    /// separate threshold, which the function `at_the_beginning` computes.
    pub(super) fn is_enough(&self) -> bool {
        let others = self.others().count();
        let voter = self.voters.contains(&self.own);
        let taking_part = self.others().filter(|id| self.yes.get(*id) == Some(&true)).count();
        2 * taking_part > others || voter && self.confirmations() >= at_the_beginning(others)
    }

    fn others(&self) -> impl Iterator<Item = &u32> {
        self.voters.iter().filter(|id| **id != self.own)
    }

    fn confirmations(&self) -> usize {
        self.others().filter(|id| self.yes.contains_key(*id)).count()
    }
}

/// Returns how many of the other Raft voters must confirm this node's incarnation when a new cluster starts. At that
/// stage, even nodes that have not joined consensus yet can confirm it.
const fn at_the_beginning(others: usize) -> usize {
    let minority_max = others / 2;
    (others + minority_max).div_ceil(2)
}

impl fmt::Display for Answers {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        let yes = self.confirmations();
        let others = self.others().count();
        write!(out, "waits to be witnessed by the other voters: yes from {yes} of {others}, ")?;
        write!(out, "{} that take part themselves are needed", others / 2 + 1)?;
        if self.voters.contains(&self.own) {
            write!(out, ", or {} while the cluster begins", at_the_beginning(others))?;
        }
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn heard(own: u32, n: u32, yes: impl IntoIterator<Item = (u32, bool)>) -> Answers {
        let mut heard = Answers::nothing(own, (1..=n).collect());
        yes.into_iter().for_each(|(from, takes_part)| heard.yes(from, takes_part));
        heard
    }

    /// Returns every subset of the node ids `2..=n`.
    fn sets(n: u32) -> impl Iterator<Item = BTreeSet<u32>> {
        (0_u32..1 << (n - 1)).map(move |bits| (2..=n).filter(|id| bits >> (id - 2) & 1 == 1).collect())
    }

    #[test]
    fn simultaneously_wiped_minority_is_never_confirmed_again() {
        for n in 2..=7 {
            // Node 1 was confirmed by `first`. Then it and `wiped` were wiped, which together are at most a minority.
            for first in sets(n).filter(|first| heard(1, n, first.iter().map(|id| (*id, false))).is_enough()) {
                for wiped in sets(n).filter(|wiped| 2 * (wiped.len() as u32 + 1) < n) {
                    let forgot = |id: &u32| !first.contains(id) || wiped.contains(id);
                    let yes = (2..=n).filter(forgot).map(|id| (id, !wiped.contains(&id)));
                    assert!(!heard(1, n, yes).is_enough(), "{n}: {first:?}, {wiped:?}");
                }
            }
        }
    }

    #[test]
    fn a_newcomer_is_never_confirmed_again_however_many_are_wiped_with_it() {
        for n in 1..=7 {
            let newcomer = n + 1;
            let voters = || (1..=n).collect::<BTreeSet<u32>>();
            for bits in 0_u32..1 << n {
                let (first, others): (Vec<u32>, Vec<u32>) = voters().iter().partition(|id| bits >> (*id - 1) & 1 == 1);
                let confirmed = heard(newcomer, n, first.iter().map(|id| (*id, true))).is_enough();
                // The nodes that knew it were wiped and no longer participate; the others never knew it.
                let again = first.into_iter().map(|id| (id, false)).chain(others.into_iter().map(|id| (id, true)));
                assert!(!confirmed || !heard(newcomer, n, again).is_enough(), "{n}: {bits:b}");
            }
        }
    }

    #[test]
    fn cluster_bootstraps_with_exactly_the_documented_number_of_nodes() {
        for (n, begin) in [(1, 1), (2, 2), (3, 3), (4, 3), (5, 4), (6, 5), (7, 6)] {
            let with = |present: u32| heard(1, n, (2..=present).map(|id| (id, false))).is_enough();
            assert!(with(begin), "{begin} of {n}");
            assert!(begin == 1 || !with(begin - 1), "{} of {n}", begin - 1);
        }
    }

    #[test]
    fn new_node_or_late_voter_is_confirmed_while_a_minority_is_offline() {
        assert!(heard(4, 3, [(1, true), (2, true)]).is_enough());
        assert!(!heard(4, 3, [(1, true), (2, false), (3, false)]).is_enough(), "it joins those that take part");
        assert!(heard(6, 5, [(1, true), (3, true), (5, true)]).is_enough());
        assert!(!heard(6, 5, [(1, true), (3, true), (9, true)]).is_enough(), "node 9 is no voter");
        assert!(heard(3, 5, [(1, true), (2, false), (4, false)]).is_enough());
    }

    #[test]
    fn confirmation_uses_the_newest_voter_set() {
        let mut heard = heard(7, 3, [(4, true), (5, true)]);
        assert!(!heard.is_enough());
        heard.voters(4, [1, 4, 5].into());
        heard.voters(2, [1, 2, 4, 5].into());
        assert!(heard.is_enough(), "{heard}");
    }
}
