//! Invariant 5: no combination of public figures isolates a few ballots, or one station's hidden cell.
//!
//! Ballots that are always counted together form one unknown, and every published count is a sum of unknowns. A set of
//! unknowns is exposed if some combination of the sums involves nothing else. That is the case exactly if the sums lose
//! rank when those unknowns are struck out. A sum that a court orders may isolate a station, but never a few ballots.

use crate::invariants::Symptom;
use crate::scenario::CELL_MIN;
use itertools::Itertools as _;
use std::collections::{BTreeMap, BTreeSet};
use tamga_ledger::record::UnitId;

/// The ballots of one unit that one unknown stands for.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Pile {
    Scanned,
    Unscanned,
    /// The made-up or mistyped counts behind this commitment. They hide other ballots, but need no protection.
    Invented([u8; 32]),
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct Unknown {
    pub(crate) unit: UnitId,
    pub(crate) pile: Pile,
    pub(crate) ballots: u64,
    /// Whether these are true ballots at an honest station.
    pub(crate) is_protected: bool,
    /// Whether they belong to a cell that an honest protocol hides.
    pub(crate) is_hidden: bool,
}

/// Sums, by the index of their constituency.
type Sums = BTreeMap<usize, BTreeSet<Vec<Unknown>>>;

/// The sums that are public.
#[derive(Debug, Clone, Default)]
pub(crate) struct PublicSums {
    all: Sums,
    without_order: Sums,
}

impl PublicSums {
    pub(crate) fn add(&mut self, cell: usize, mut sum: Vec<Unknown>) {
        sum.retain(|unknown| unknown.ballots > 0);
        self.without_order.entry(cell).or_default().insert(sum.clone());
        self.add_ordered(cell, sum);
    }

    pub(crate) fn add_ordered(&mut self, cell: usize, mut sum: Vec<Unknown>) {
        sum.retain(|unknown| unknown.ballots > 0);
        self.all.entry(cell).or_default().insert(sum);
    }

    /// Returns what the sums expose, with a description.
    pub(crate) fn find_exposures(&self) -> Vec<(Symptom, String)> {
        let mut found = Vec::new();
        for sums in self.all.values() {
            let unknowns = list_unknowns(sums);
            let small = || unknowns.iter().filter(|unknown| unknown.ballots < CELL_MIN);
            let groups = (1..CELL_MIN as usize).flat_map(|size| small().combinations(size));
            let mut groups = groups.filter(|group| group.iter().map(|unknown| unknown.ballots).sum::<u64>() < CELL_MIN);
            let exposed = groups.find(|group| is_exposed(sums, &unknowns, group));
            found.extend(exposed.map(|group| (Symptom::FewBallotsExposed, describe(&group))));
        }
        for sums in self.without_order.values() {
            let unknowns = list_unknowns(sums);
            let hidden = unknowns.iter().filter(|unknown| unknown.is_hidden).chunk_by(|unknown| unknown.unit.station);
            let mut stations = hidden.into_iter().map(|(_, group)| group.collect::<Vec<_>>());
            let exposed = stations.find(|group| is_exposed(sums, &unknowns, group));
            found.extend(exposed.map(|group| (Symptom::HiddenCellExposed, describe(&group))));
        }
        found
    }
}

fn list_unknowns(sums: &BTreeSet<Vec<Unknown>>) -> Vec<Unknown> {
    sums.iter().flatten().copied().sorted().dedup().collect()
}

fn is_exposed(sums: &BTreeSet<Vec<Unknown>>, unknowns: &[Unknown], group: &[&Unknown]) -> bool {
    let rank_without = |struck: &[&Unknown]| {
        let kept = || unknowns.iter().filter(|unknown| !struck.contains(unknown));
        rank(sums.iter().map(|sum| kept().map(|unknown| sum.contains(unknown).into()).collect()).collect())
    };
    let unprotected: Vec<&Unknown> = group.iter().copied().filter(|unknown| !unknown.is_protected).collect();
    unprotected.len() < group.len() && rank_without(group) < rank_without(&unprotected)
}

fn describe(group: &[&Unknown]) -> String {
    let ballots: u64 = group.iter().map(|unknown| unknown.ballots).sum();
    let units = group.iter().map(|unknown| unknown.unit.format_numbers()).dedup().join(" and ");
    format!("the public figures give the counts of {ballots} ballots of unit {units}")
}

/// Returns the rank of a small integer matrix, by fraction-free elimination.
fn rank(mut rows: Vec<Vec<i128>>) -> usize {
    let mut rank = 0;
    let mut divisor = 1;
    while let Some(pivot_row) = rows.pop() {
        let Some(column) = pivot_row.iter().position(|value| *value != 0) else { continue };
        let pivot = pivot_row[column];
        for row in &mut rows {
            let factor = row[column];
            row.iter_mut()
                .zip(&pivot_row)
                .for_each(|(value, other)| *value = (*value * pivot - other * factor) / divisor);
        }
        divisor = pivot;
        rank += 1;
    }
    rank
}
