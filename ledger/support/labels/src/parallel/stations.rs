//! One station of a parallel count: its copies, its official figures, and how they differ.
//!
//! The assessment compares the official figures with the counts in force. This report adds what that leaves out: copies
//! that are not counted, and changes between versions. A bundle without its ledger only has [`Difference::find_all`].

use serde::{Deserialize, Serialize};
use tamga_ledger::assessment::{Source, assess_unit};
use tamga_ledger::ids::Digest;
use tamga_ledger::kinds::LineValue;
use tamga_ledger::parallel::{CopyStatus, compare_station};
use tamga_ledger::record::UnitId;
use tamga_ledger::state::State;

/// One station's copies and official figures in a parallel count.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct StationReport {
    /// The station's number.
    pub station: u32,
    /// Whether the station is in the totals, and if not, why.
    pub status: CopyStatus,
    /// The latest copy of each organisation, in the order of filing.
    pub copies: Vec<CopyFigures>,
    /// The official figures, by date. A version that repeats its importer's previous one has no item of its own.
    pub official: Vec<OfficialReport>,
    /// Whether the latest official figures differ from a copy.
    pub differs_from_copy: bool,
    /// Whether the latest official figures were compared with a copy, and match it.
    pub matches_copy: bool,
    /// Whether the official figures differ between two versions.
    pub has_changed: bool,
    /// The largest difference at any ballot position.
    pub largest_difference: u64,
}

/// An organisation's copy of a station's protocol.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct CopyFigures {
    /// The record's leaf index.
    pub leaf: u64,
    /// The organisation that filed the copy.
    pub organisation: String,
    /// The values of the form's lines.
    pub lines: Vec<LineValue>,
    /// The votes by ballot position. Empty if they may not be shown.
    pub counts: Vec<u64>,
    /// The digest of the photograph.
    pub photo: Option<Digest>,
    /// Whether the totals include this copy. They include at most one for each station.
    pub is_counted: bool,
}

/// A station's official figures, for as long as they stayed the same.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct OfficialReport {
    /// The leaf index of the first record with these figures, or of the last if they are withheld.
    pub leaf: u64,
    /// The organisation that imported them.
    pub organisation: String,
    /// The date of the first version with these figures, in Unix milliseconds.
    pub as_of_ms: u64,
    /// The date of the last version with these figures, in Unix milliseconds.
    pub until_ms: u64,
    /// The votes by ballot position. Empty if they are withheld to keep the ballot secret.
    pub counts: Vec<u64>,
    /// Whether the counts are known to be withheld for having too few ballots, so that they differ from any shown copy.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub has_few_ballots: bool,
}

/// Official figures, and the figures that they differ from.
#[derive(Debug, Clone, Copy)]
pub struct Difference<'a> {
    /// The figures that `official` is compared with.
    pub baseline: Baseline<'a>,
    /// The official figures.
    pub official: &'a OfficialReport,
}

/// The figures with which official figures are compared.
#[derive(Debug, Clone, Copy)]
pub enum Baseline<'a> {
    /// An organisation's copy of the protocol.
    Copy(&'a CopyFigures),
    /// The same importer's previous version.
    Earlier(&'a OfficialReport),
}

impl StationReport {
    /// Describes a station of a parallel count.
    #[must_use]
    pub fn new(state: &State, station: u32) -> Self {
        let comparison = compare_station(state, station);
        let status = state.copy_status(station);
        let assessed = assess_unit(state, &state.legal(), UnitId { station, unit: 1 });
        let in_force = assessed.in_force().filter(|_| status == CopyStatus::Counted);
        let counted = in_force.and_then(|protocol| comparison.copies.iter().find(|one| one.counts == protocol.counts));
        let copies = comparison.copies.iter().map(|copy| CopyFigures {
            leaf: copy.leaf,
            organisation: copy.organisation.clone(),
            lines: copy.lines.clone(),
            counts: copy.counts.clone(),
            photo: copy.photo,
            is_counted: counted.is_some_and(|counted| counted.leaf == copy.leaf),
        });
        let mut official = Vec::new();
        for (version, row) in &comparison.official {
            OfficialReport::new(
                row.leaf,
                &version.organisation,
                version.as_of_ms,
                &row.counts,
                state.takes_official_counts(),
            )
            .append_to(&mut official);
        }
        let copies: Vec<_> = copies.collect();
        let differs_from_copy = assessed.differing().any(|account| account.source == Source::Official)
            || Difference::find_all(&copies, &official).iter().any(|one| matches!(one.baseline, Baseline::Copy(_)));
        Self {
            station,
            status,
            copies,
            official,
            differs_from_copy,
            matches_copy: comparison.matches_copy,
            has_changed: comparison.has_changed,
            largest_difference: comparison.votes.max(differs_from_copy.into()),
        }
    }

    /// Returns whether the official figures differ from a copy or have changed.
    #[must_use]
    pub const fn has_difference(&self) -> bool {
        self.differs_from_copy || self.has_changed
    }

    /// Lists how the official figures differ from the copies and from each other.
    #[must_use]
    pub fn differences(&self) -> Vec<Difference<'_>> {
        Difference::find_all(&self.copies, &self.official)
    }
}

impl OfficialReport {
    /// Describes one version. `withholds_only_few` says that the ledger withholds no figures but those of few ballots.
    #[must_use]
    pub fn new(leaf: u64, organisation: &str, as_of_ms: u64, counts: &[u64], withholds_only_few: bool) -> Self {
        Self {
            leaf,
            organisation: organisation.to_owned(),
            as_of_ms,
            until_ms: as_of_ms,
            counts: counts.to_vec(),
            has_few_ballots: withholds_only_few && counts.is_empty(),
        }
    }

    fn differs_from_copy(&self, copy: &CopyFigures) -> bool {
        if copy.counts.is_empty() {
            // A copy withholds its votes only below the minimum, and shown figures are zero or never below it.
            return self.counts.iter().any(|votes| *votes > 0);
        }
        self.has_few_ballots || self.differs_from(copy.leaf, &copy.counts)
    }

    /// Returns whether these figures are known to differ from the `counts` recorded at `leaf`. An importer never
    /// withholds figures that equal public ones, so withheld figures differ from those that were public before them.
    fn differs_from(&self, leaf: u64, counts: &[u64]) -> bool {
        !counts.is_empty() && self.counts != counts && (!self.counts.is_empty() || leaf < self.leaf)
    }

    /// Adds a version to a station's official figures. Versions must be added in order of date.
    pub fn append_to(self, all: &mut Vec<Self>) {
        match all.iter_mut().rfind(|one| one.organisation == self.organisation) {
            Some(previous) if previous.counts == self.counts => {
                previous.until_ms = self.as_of_ms;
                if self.counts.is_empty() {
                    previous.leaf = previous.leaf.max(self.leaf);
                }
            }
            _ => all.push(self),
        }
    }
}

impl<'a> Difference<'a> {
    /// Compares each importer's latest figures with each copy. The changes between its versions follow, newest first.
    #[must_use]
    pub fn find_all(copies: &'a [CopyFigures], versions: &'a [OfficialReport]) -> Vec<Self> {
        let mut from_copies = Vec::new();
        let mut changes = Vec::new();
        for (index, one) in versions.iter().enumerate().rev() {
            if let Some(next) = versions[index + 1..].iter().find(|later| later.organisation == one.organisation) {
                let has_changed = next.differs_from(one.leaf, &one.counts) || one.differs_from(next.leaf, &next.counts);
                changes.extend(has_changed.then_some(Self { baseline: Baseline::Earlier(one), official: next }));
            } else {
                let differing = copies.iter().filter(|copy| one.differs_from_copy(copy));
                from_copies.extend(differing.map(|copy| Self { baseline: Baseline::Copy(copy), official: one }));
            }
        }
        from_copies.append(&mut changes);
        from_copies
    }

    /// Iterates over the zero-based ballot positions that differ, each with the baseline's and the official figure.
    /// It yields nothing if either side is withheld.
    pub fn figures(&self) -> impl Iterator<Item = (usize, u64, u64)> + use<'a> {
        let baseline = match self.baseline {
            Baseline::Copy(copy) => &copy.counts,
            Baseline::Earlier(earlier) => &earlier.counts,
        };
        let pairs = baseline.iter().zip(&self.official.counts).enumerate();
        pairs.filter(|(_, (before, after))| before != after).map(|(place, (before, after))| (place, *before, *after))
    }
}
