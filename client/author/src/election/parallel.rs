//! Parses and checks `[parallel]`, the section that makes an election file describe an unofficial parallel count.

use super::lists::{Lists, STATIONS_MAX};
use crate::document::{FileLocation, Problems, Section};
use tamga_ledger::definition::{ExtraParts, VisitorCounts};
use tamga_ledger::ids::Digest;
use tamga_ledger::parallel::ParallelCount;

/// The settings in `[parallel]`.
pub(super) struct ParallelSection {
    at: FileLocation,
    /// `None` only if the key is absent, so that an invalid value is not reported twice.
    remote_ballots_max: Option<u32>,
    sample: Option<(u32, Digest)>,
}

impl ParallelSection {
    pub(super) fn read(section: &Section<'_, '_>, version: u32) -> Self {
        if version < 5 {
            section.problem(&section.span(), "[parallel] needs version = 6 in [rules]");
        }
        let remote = section.number("remote_ballots_max", 0..=u64::from(u32::MAX)).map_or(0, |number| number.value);
        let mut sample = None;
        if section.has("sample_size") || section.has("sample_commitment") {
            let size = section.number_due("sample_size", 2..=STATIONS_MAX as u64);
            let commitment = section.text_due("sample_commitment").and_then(|text| {
                text.value.parse::<Digest>().map_err(|error| section.problem(&text.span, error.to_string())).ok()
            });
            sample = size.map(|size| size.value as u32).zip(commitment);
        }
        section.finish();
        let remote_ballots_max = section.has("remote_ballots_max").then_some(remote as u32);
        Self { at: section.at(&section.span()), remote_ballots_max, sample }
    }

    /// Checks the settings against the stations and the other `parts`, and returns definition part 11.
    pub(super) fn to_part(&self, lists: &Lists, parts: &ExtraParts, problems: &mut Problems) -> ParallelCount {
        let stations = || lists.stations.iter();
        if let Some(station) = stations().find(|station| station.value.units.len() > 1) {
            problems
                .add(station.at.problem("a parallel count has no mobile boxes: it takes one copy for each station"));
        }
        let limits = &parts.station_limits;
        let ceiling = |number: u32| {
            let place = limits.binary_search_by_key(&number, |one| one.station).unwrap_or(0);
            limits.get(place).map(|one| one.voters_max)
        };
        let has_electorates = parts.station_labels.iter().any(|label| label.electorate > 0);
        if let Some(station) = stations().find(|station| !has_electorates && ceiling(station.value.number) == Some(0)) {
            let what = "voters_max is missing: a parallel count must know the most ballots that a station can have";
            problems.add(station.at.problem(what));
        }
        let is_joined = parts.choices.as_ref().is_some_and(|choices| choices.visitor_counts == VisitorCounts::Joined);
        let has_remote = lists.constituencies.len() > 1 || stations().any(|station| station.value.constituency == 0);
        if has_remote && !is_joined && self.remote_ballots_max.is_none() {
            let what =
                "remote_ballots_max is missing: the most ballots that a constituency can get from other stations";
            problems.add(self.at.problem(what));
        }
        ParallelCount::new(self.remote_ballots_max.unwrap_or(0), self.sample)
    }
}
