//! Dated versions of the official figures, and the stations where they differ from a copy or from each other.
//!
//! Each station's figures are a record of their own, so they have a receipt and are in that station's court bundle. No
//! record holds a total, because a total minus the shown stations would reveal the small ones.

use super::{FiledCopy, count_ballots};
use crate::kinds::Constituency;
use crate::record::{Body, Kind, Record};
use crate::rules::denial::require;
use crate::rules::keys::unit_of;
use crate::rules::versions::Guard;
use crate::rules::{Context, Decision, accept};
use crate::state::State;
use crate::verdict::Refusal;
use minicbor::{Decode, Encode};
use std::cmp::Reverse;
use std::collections::BTreeMap;

/// The maximum length of the text that names the source of official figures, in bytes.
pub const SOURCE_BYTES_MAX: usize = 200;

/// The most versions that one organisation can import. Every node stores them all.
pub const VERSIONS_MAX: usize = 64;

/// The counts that the commission had published for one station at some time. Rules version 5 encodes them as a
/// Countersign record with body version 2. Scope: the unit; signed by one organisation.
#[derive(Debug, Clone, PartialEq, Eq, Encode, Decode)]
#[cbor(array)]
pub struct OfficialFigures {
    /// The date of the version, in Unix milliseconds.
    #[n(0)]
    pub as_of_ms: u64,
    /// Where the figures were published.
    #[n(1)]
    pub source: String,
    /// The counts by ballot position. Empty if they are withheld, because they would reveal too few ballots.
    #[n(2)]
    pub counts: Vec<u64>,
}

impl OfficialFigures {
    /// Creates the body. `counts` must be empty if they would reveal too few ballots, or the record is refused.
    #[must_use]
    pub fn new(as_of_ms: u64, source: &str, counts: Vec<u64>) -> Self {
        Self { as_of_ms, source: source.to_owned(), counts }
    }

    /// Returns whether the record holds official figures, in the form of any rules version.
    #[must_use]
    pub const fn are_in(record: &Record) -> bool {
        record.kind == OfficialCounts::KIND as u16
            || (record.kind == Self::KIND as u16 && record.kind_version == Self::VERSION)
    }
}

impl Body for OfficialFigures {
    const KIND: Kind = Kind::Countersign;
    const VERSION: u16 = 2;
}

/// [`OfficialFigures`] as a record of their own kind, which replaces the other form from rules version 6.
#[derive(Debug, Clone, PartialEq, Eq, Encode, Decode)]
#[cbor(transparent)]
pub struct OfficialCounts(#[n(0)] pub OfficialFigures);

body!(OfficialCounts, OfficialFigures);

impl From<OfficialFigures> for OfficialCounts {
    fn from(figures: OfficialFigures) -> Self {
        Self(figures)
    }
}

/// The official figures of one date, as one organisation imported them.
#[derive(Debug, Clone, PartialEq, Eq, Encode, Decode)]
#[cbor(array)]
pub struct OfficialVersion {
    /// The date of the version, in Unix milliseconds.
    #[n(0)]
    pub as_of_ms: u64,
    /// The name of the organisation that imported it.
    #[n(1)]
    pub organisation: String,
    /// The source that its latest record names.
    #[n(2)]
    pub source: String,
    /// Each station's latest record in this version.
    #[n(3)]
    pub stations: BTreeMap<u32, OfficialRow>,
}

/// One station's figures in a version.
#[derive(Debug, Clone, PartialEq, Eq, Encode, Decode)]
#[cbor(array)]
pub struct OfficialRow {
    /// The record's leaf index.
    #[n(0)]
    pub leaf: u64,
    /// The counts by ballot position. Empty if they are withheld.
    #[n(1)]
    pub counts: Vec<u64>,
}

impl OfficialRow {
    /// Returns the largest difference at one position from the `counts` that were recorded at `leaf`, or `None` if the
    /// two cannot be compared.
    fn compare(&self, leaf: u64, counts: &[u64]) -> Option<u64> {
        match (self.counts.is_empty(), counts.is_empty()) {
            (false, false) => self.counts.iter().zip(counts).map(|(ours, theirs)| ours.abs_diff(*theirs)).max(),
            // Figures that equal public ones are never withheld, so these differ by at least one vote.
            (true, false) if leaf < self.leaf => Some(1),
            _ => None,
        }
    }
}

impl State {
    /// Returns the versions of the official figures, oldest first. Returns none on an official ledger.
    #[must_use]
    pub fn official_versions(&self) -> &[OfficialVersion] {
        self.totals.parallel.as_ref().map_or(&[], |parallel| &parallel.official)
    }

    /// Returns whether official figures are filed as [`OfficialCounts`].
    #[must_use]
    pub fn takes_official_counts(&self) -> bool {
        self.has_rules_6() && self.definition.is_parallel()
    }

    /// Returns the kinds of record that an inbox's key signs, in ascending order.
    #[must_use]
    pub fn inbox_kinds(&self) -> Vec<u16> {
        let official = self.takes_official_counts().then_some(OfficialCounts::KIND as u16);
        let takedown = self.has_rules_6().then_some(Kind::Takedown as u16);
        std::iter::once(Kind::Countersign as u16).chain(official).chain(takedown).collect()
    }

    /// Returns the body for one station's official figures. The counts are left out if the rules would not show them
    /// now. The embargo is left to the caller.
    #[must_use]
    pub fn build_official_figures(
        &self,
        station: u32,
        as_of_ms: u64,
        source: &str,
        mut counts: Vec<u64>,
    ) -> OfficialFigures {
        if self.definition.shown_constituency(station) == 0 || self.reveals_few_ballots(station, &counts) {
            counts.clear();
        }
        OfficialFigures::new(as_of_ms, source, counts)
    }

    /// Returns whether `counts` reveal too few ballots, by themselves or when compared with the station's other
    /// figures. The latter happens if a preliminary version lacks a few ballots that the final protocol has. Since
    /// rules version 6 they are not compared, because withholding published figures only hides a small falsification.
    fn reveals_few_ballots(&self, station: u32, counts: &[u64]) -> bool {
        if self.has_rules_6() {
            // Zeros reveal no ballot, and show that a station's votes were removed.
            return counts.iter().any(|count| *count > 0) && !self.may_show(count_ballots(counts));
        }
        let copies = self.copies(station).into_iter().map(|copy| &copy.counts[..]);
        let rows = self.official_versions().iter().filter_map(|version| version.stations.get(&station));
        let public: Vec<&[u64]> = copies.chain(rows.map(|row| &row.counts[..])).filter(|one| !one.is_empty()).collect();
        let adds_few = |more: &[u64], fewer: &[u64]| {
            let added: Option<Vec<u64>> = more.iter().zip(fewer).map(|(a, b)| a.checked_sub(*b)).collect();
            added.is_some_and(|added| !self.may_show(count_ballots(&added)))
        };
        let has_gap = public.iter().any(|other| adds_few(counts, other) || adds_few(other, counts));
        !self.may_show(count_ballots(counts))
            || (has_gap && !public.contains(&counts) && self.enforces(Guard::OfficialGap))
    }
}

pub(in crate::rules) fn decide_official_counts(
    state: &State,
    body: &OfficialCounts,
    context: &Context<'_>,
) -> Decision {
    decide_official_figures(state, &body.0, context)
}

pub(in crate::rules) fn decide_official_figures(
    state: &State,
    body: &OfficialFigures,
    &Context { record, time_ms, .. }: &Context<'_>,
) -> Decision {
    let (_, organisation) = state.filer(record)?;
    let station = unit_of(record)?.station;
    let OfficialFigures { as_of_ms, source, counts } = body.clone();
    require(as_of_ms <= time_ms, "as_of_ms")?;
    require(source.len() <= SOURCE_BYTES_MAX && !source.chars().any(char::is_control), "source")?;
    if state.is_embargoed(record.scope, time_ms) {
        return Err(Refusal::Embargo.into());
    }
    if !counts.is_empty() {
        let home = state.definition.constituency(state.definition.shown_constituency(station));
        let is_whole = home.map(Constituency::positions) == Some(counts.len());
        require(is_whole && counts.iter().all(|count| *count <= u64::from(u32::MAX)), "counts")?;
        if state.reveals_few_ballots(station, &counts) {
            return Err(Refusal::SmallCell.into());
        }
    }
    let versions = state.official_versions();
    let place = versions.binary_search_by(|one| (one.as_of_ms, &one.organisation).cmp(&(as_of_ms, &organisation)));
    if place.is_err() && versions.iter().filter(|one| one.organisation == organisation).count() >= VERSIONS_MAX {
        return Err(Refusal::TooManyActs.into());
    }
    accept(Vec::new(), move |state, leaf| {
        let versions = &mut state.totals.parallel.get_or_insert_default().official;
        let place = place.unwrap_or_else(|place| {
            let stations = BTreeMap::new();
            versions.insert(place, OfficialVersion { as_of_ms, organisation, source: String::new(), stations });
            place
        });
        if let Some(version) = versions.get_mut(place) {
            version.source = source;
            version.stations.insert(station, OfficialRow { leaf, counts });
        }
    })
}

/// One station's copies and official figures, and how they compare.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Comparison<'a> {
    /// The station's number.
    pub station: u32,
    /// Each organisation's copy, in leaf order.
    pub copies: Vec<&'a FiledCopy>,
    /// The versions that have this station, oldest first.
    pub official: Vec<(&'a OfficialVersion, &'a OfficialRow)>,
    /// Whether any organisation's latest version differs from any copy. Every copy is compared, so that no organisation
    /// can hide a difference by disputing another's.
    pub differs_from_copy: bool,
    /// Whether two versions that one organisation imported differ.
    pub has_changed: bool,
    /// Whether there are copies and official figures, and every one of those comparisons was made and found a match.
    pub matches_copy: bool,
    /// The largest difference at one ballot position. A difference from withheld counts is taken as 1.
    pub votes: u64,
}

/// Compares a station's official figures with its copies, and with each other.
#[must_use]
pub fn compare_station(state: &State, station: u32) -> Comparison<'_> {
    let copies = state.copies(station);
    let versions = state.official_versions().iter();
    let official: Vec<_> = versions.filter_map(|version| Some((version, version.stations.get(&station)?))).collect();
    let mut by_importer: BTreeMap<&str, Vec<&OfficialRow>> = BTreeMap::new();
    for (version, row) in &official {
        by_importer.entry(&version.organisation).or_default().push(row);
    }
    let mut from_copies = Vec::new();
    let mut change = 0;
    for rows in by_importer.values() {
        for copy in &copies {
            let Some(latest) = rows.last() else { continue };
            // A copy hides its counts only below the minimum, and shown figures are zero or never below it.
            let has_more_ballots = copy.counts.is_empty() && count_ballots(&latest.counts) > 0;
            from_copies.push(latest.compare(copy.leaf, &copy.counts).or(has_more_ballots.then_some(1)));
        }
        // The first shown row differs from some other row exactly if any two rows are known to differ.
        if let Some(first) = rows.iter().filter(|row| !row.counts.is_empty()).min_by_key(|row| row.leaf) {
            change = rows.iter().filter_map(|row| row.compare(first.leaf, &first.counts)).fold(change, u64::max);
        }
    }
    let difference = from_copies.iter().flatten().copied().max().unwrap_or(0);
    Comparison {
        station,
        copies,
        official,
        differs_from_copy: difference > 0,
        has_changed: change > 0,
        matches_copy: !from_copies.is_empty() && from_copies.iter().all(|votes| *votes == Some(0)),
        votes: difference.max(change),
    }
}

/// Returns the stations whose official figures differ from a copy or have changed, largest difference first.
#[must_use]
pub fn official_differences(state: &State) -> Vec<Comparison<'_>> {
    let stations = state.definition.stations().keys().filter(|_| !state.official_versions().is_empty());
    let mut found: Vec<_> =
        stations.map(|station| compare_station(state, *station)).filter(|one| one.votes > 0).collect();
    found.sort_by_key(|one| Reverse(one.votes));
    found
}
