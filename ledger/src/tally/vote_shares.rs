//! Votes together with the base that they are divided by.

use super::counting::Rule;
use super::{BaseKind, CertainResult, ContestFigures, ShareBase, Shares, TerritoryCounts, share, share_base, without};
use crate::definition::{Base, Definition};

/// The votes of some units, and their base over the same units.
///
/// Only this module can make one, so an output cannot divide one place's votes by another's base.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct VoteShares {
    counts: Vec<u64>,
    base: ShareBase,
    /// The share of each candidate and of "against all". Empty if the base does not support them.
    hundredths: Vec<u32>,
}

impl VoteShares {
    fn new(counts: &[u64], base: ShareBase, shares: &Shares) -> Self {
        let hundredths = match shares {
            Shares::Shown { hundredths } => hundredths.clone(),
            Shares::Withheld { .. } => Vec::new(),
        };
        Self { counts: counts.to_vec(), base, hundredths }
    }

    /// Takes the base from `counts`. They have neither lines nor a roll, so all ballots stand in for those.
    fn from_counts(counts: &[u64], kind: BaseKind, struck: &[u32]) -> Self {
        let sum = |counts: &[u64]| counts.iter().copied().fold(0, u64::saturating_add);
        let base = match without(counts, struck).split_last() {
            Some((_, valid)) if kind == BaseKind::ValidBallots => ShareBase { kind, value: sum(valid) },
            _ => ShareBase { kind: BaseKind::AllBallots, value: sum(counts) },
        };
        Self::new(counts, base, &base.shares(counts, struck))
    }

    /// Returns the shares in a sum of observers' copies. No act applies to it, so no candidate is struck off.
    #[must_use]
    pub fn from_copies(definition: &Definition, constituency: u32, counts: &[u64]) -> Self {
        let kind = match Rule::from_definition(definition, constituency) {
            Some(Ok(Rule::Majority { base, .. })) => base,
            _ if *share_base(definition) == Base::ValidBallots => BaseKind::ValidBallots,
            _ => BaseKind::AllBallots,
        };
        Self::from_counts(counts, kind, &[])
    }

    /// Returns the counts by ballot position: first the candidates, then "against all", then invalid ballots.
    #[must_use]
    pub fn counts(&self) -> &[u64] {
        &self.counts
    }

    /// Returns the figure that the counts are divided by.
    #[must_use]
    pub const fn base(&self) -> ShareBase {
        self.base
    }

    /// Returns the share of a candidate or of "against all", in hundredths of a per cent. `place` is an index into
    /// [`counts`](Self::counts). A candidate who is struck off has a share of zero.
    #[must_use]
    pub fn get(&self, place: usize) -> Option<u32> {
        self.hundredths.get(place).copied()
    }

    /// Like [`get`](Self::get), but also gives the share of the invalid ballots if the base includes them.
    #[must_use]
    pub fn get_with_invalid(&self, place: usize) -> Option<u32> {
        let has_share = self.base.kind != BaseKind::ValidBallots && !self.hundredths.is_empty();
        match self.counts.last() {
            Some(invalid) if has_share && place + 1 == self.counts.len() => share(*invalid, self.base.value).ok(),
            _ => self.get(place),
        }
    }

    /// Returns the largest share, or 0 if there is none.
    #[must_use]
    pub fn largest(&self) -> u32 {
        self.hundredths.iter().copied().max().unwrap_or(0)
    }

    /// Returns the fewest votes that are more than half of the base.
    #[must_use]
    pub const fn majority(&self) -> u64 {
        self.base.value / 2 + 1
    }
}

impl CertainResult {
    /// Returns the constituency's hand count with its base.
    #[must_use]
    pub fn vote_shares(&self) -> VoteShares {
        VoteShares::new(&self.counts, self.base, &self.shares)
    }
}

impl TerritoryCounts {
    /// Returns the territory's published counts with their base.
    #[must_use]
    pub fn vote_shares(&self) -> VoteShares {
        VoteShares::new(&self.counts, self.base, &self.shares)
    }
}

impl ContestFigures {
    /// Returns the machine count, with the same kind of base as `result` where a machine count has one.
    #[must_use]
    pub fn machine_shares(&self, result: &CertainResult) -> VoteShares {
        let counts = &self.machine.counts;
        match result.base.kind {
            BaseKind::Roll => VoteShares::new(counts, result.base, &result.base.shares(counts, &self.standing.struck)),
            _ => self.shares_within(result, counts),
        }
    }

    /// Returns the shares within a part of the constituency's votes, such as one unit's. The base is the part's valid
    /// votes if that is the kind of base of `result`, and otherwise all its ballots.
    #[must_use]
    pub fn shares_within(&self, result: &CertainResult, counts: &[u64]) -> VoteShares {
        VoteShares::from_counts(counts, result.base.kind, &self.standing.struck)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn equal_votes_have_equal_shares_and_each_base_gives_its_own() {
        let shares = |kind, counts: &[u64]| VoteShares::from_counts(counts, kind, &[]);
        assert_eq!(shares(BaseKind::ValidBallots, &[8, 8, 8, 0, 5]).hundredths, [3_333, 3_333, 3_333, 0]);
        // 92 is more than half of the 183 valid votes, but not of the 187 voters.
        assert_eq!(shares(BaseKind::ValidBallots, &[92, 91, 0, 4]).get(0), Some(5_027));
        assert_eq!(shares(BaseKind::AllBallots, &[92, 91, 0, 4]).get(0), Some(4_920));
        assert_eq!(shares(BaseKind::ProtocolLine, &[92, 91, 0, 4]).base().kind, BaseKind::AllBallots);
        assert_eq!(shares(BaseKind::AllBallots, &[0, 0, 0, 0]).get(0), None);
    }

    #[test]
    fn struck_votes_and_invalid_ballots_stay_only_in_a_base_of_all_ballots() {
        let list = |kind| {
            let shares = VoteShares::from_counts(&[30, 10, 0, 10], kind, &[2]);
            [0, 1, 3].map(|place| shares.get_with_invalid(place))
        };
        assert_eq!(list(BaseKind::ValidBallots), [Some(10_000), Some(0), None]);
        assert_eq!(list(BaseKind::AllBallots), [Some(6_000), Some(0), Some(2_000)]);
    }
}
