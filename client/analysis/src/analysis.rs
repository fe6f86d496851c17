//! Runs every analysis for which a dataset has the figures.

use crate::dataset::{Dataset, Source, Status};
use crate::desks::DeskAnalysis;
use crate::error::AnalysisError;
use crate::machine::MachineAnalysis;
use crate::offline::OfflineAnalysis;
use crate::quick_count::{CopyCounts, QuickCount};
use crate::sample::Sample;
use crate::swaps::SwapAnalysis;
use crate::territories::TerritoryAnalysis;
use crate::turnout::TurnoutAnalysis;
use crate::whole_percentages::{Roundness, WholePercentages};
use serde::Serialize;
use std::collections::BTreeMap;

/// The analysis options that the observer selected.
#[derive(Debug, Clone, Copy)]
pub struct Options<'a> {
    /// The sample of stations for the quick count. If `None`, all observers' copies of protocols are used.
    pub sample: Option<&'a Sample>,
    /// The ballot position, starting at 1, of the candidate to chart. The default is each constituency's leader.
    pub candidate: Option<usize>,
    /// The number of voters whom one desk can identify in 15 minutes.
    pub desk_limit: u32,
}

impl Default for Options<'_> {
    fn default() -> Self {
        Self { sample: None, candidate: None, desk_limit: 45 }
    }
}

/// The results of an analysis, along with its input. This type serialises to the JSON format that
/// `docs/guides/analyse.md` describes.
#[derive(Debug, Clone, Serialize)]
pub struct Analysis {
    pub(crate) quick_count: Option<QuickCount>,
    pub(crate) turnout: Option<TurnoutAnalysis>,
    pub(crate) swaps: Option<SwapAnalysis>,
    pub(crate) territory_tests: Option<TerritoryAnalysis>,
    pub(crate) whole_percentages: Option<WholePercentages>,
    pub(crate) not_computed: Vec<Gap>,
    pub(crate) machine: Option<MachineAnalysis>,
    pub(crate) desks: Option<DeskAnalysis>,
    pub(crate) offline: Option<OfflineAnalysis>,
    #[serde(flatten)]
    pub(crate) dataset: Dataset,
}

/// The headline figures of an analysis.
#[derive(Debug, Clone, Serialize)]
pub struct Summary {
    stations: usize,
    /// The number of stations with each status.
    statuses: BTreeMap<Status, usize>,
    /// The number of stations listed in each section of the report. Sections without data are omitted.
    named: BTreeMap<Topic, usize>,
    /// The number of named territories, or `None` if none could be tested.
    named_territories: Option<usize>,
    whole_percentages: Option<WholePercentages>,
    copies: Option<CopyCounts>,
    not_computed: Vec<Gap>,
}

/// Why a test could not be made. Saying so keeps a report without names from reading as an all-clear.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize)]
#[serde(rename_all = "kebab-case")]
pub(crate) enum Gap {
    NoOfficialCounts,
    NoRoll,
    TooFewStations,
    TooFewTerritories,
}

/// A section of the analysis report.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize)]
#[serde(rename_all = "snake_case")]
pub(crate) enum Topic {
    QuickCount,
    Turnout,
    Swaps,
    Machine,
    Desks,
    Offline,
}

impl Analysis {
    /// Analyses a dataset.
    ///
    /// # Errors
    /// Fails if no constituency has the requested candidate, or if none of the observers' copies is from a sampled
    /// station.
    pub fn new(mut dataset: Dataset, options: &Options<'_>) -> Result<Self, AnalysisError> {
        choose_candidates(&mut dataset, options.candidate)?;
        let turnout = TurnoutAnalysis::new(&dataset);
        let comparisons = turnout.as_ref().map_or(&[][..], |turnout| &turnout.comparisons);
        let roundness: Vec<_> = dataset.stations.iter().map(|station| Roundness::new(&dataset, station)).collect();
        let mut analysis = Self {
            quick_count: QuickCount::new(&dataset, options.sample)?,
            swaps: SwapAnalysis::new(&dataset),
            territory_tests: TerritoryAnalysis::new(&dataset, &roundness),
            whole_percentages: WholePercentages::new(&roundness),
            not_computed: Vec::new(),
            machine: MachineAnalysis::new(&dataset),
            desks: DeskAnalysis::new(&dataset, options.desk_limit),
            offline: OfflineAnalysis::new(&dataset, comparisons),
            turnout,
            dataset,
        };
        analysis.not_computed = analysis.find_gaps();
        Ok(analysis)
    }

    fn find_gaps(&self) -> Vec<Gap> {
        if self.dataset.stations.iter().all(|station| station.counts.is_empty()) {
            return vec![Gap::NoOfficialCounts];
        }
        let has_too_few = self.turnout.as_ref().is_some_and(|part| part.compared == 0)
            || self.swaps.is_none()
            || self.whole_percentages.is_none();
        let gaps = [
            (Gap::NoRoll, self.turnout.is_none() && matches!(self.dataset.source, Source::Table { .. })),
            (Gap::TooFewStations, has_too_few),
            (Gap::TooFewTerritories, self.territory_tests.is_none()),
        ];
        gaps.into_iter().filter_map(|(gap, applies)| applies.then_some(gap)).collect()
    }

    /// Returns a summary of the analysis, with its main figures.
    #[must_use]
    pub fn summary(&self) -> Summary {
        let statuses = self.stations_by_status().into_iter().map(|(status, ids)| (status, ids.len())).collect();
        Summary {
            stations: self.dataset.stations.len(),
            statuses,
            named: self.named_counts(),
            named_territories: self.territory_tests.as_ref().map(|part| part.named.len()),
            whole_percentages: self.whole_percentages,
            copies: self.quick_count.as_ref().map(QuickCount::count_copies),
            not_computed: self.not_computed.clone(),
        }
    }

    /// Returns the number of stations listed in each section of the report.
    pub(crate) fn named_counts(&self) -> BTreeMap<Topic, usize> {
        let counts = [
            self.quick_count.as_ref().map(|part| (Topic::QuickCount, part.named.len())),
            self.turnout.as_ref().map(|part| (Topic::Turnout, part.named.len())),
            self.swaps.as_ref().map(|part| (Topic::Swaps, part.named.len())),
            self.machine.as_ref().map(|part| (Topic::Machine, part.named.len())),
            self.desks.as_ref().map(|part| (Topic::Desks, part.named.len())),
            self.offline.as_ref().map(|part| (Topic::Offline, part.named.len())),
        ];
        counts.into_iter().flatten().collect()
    }

    pub(crate) fn stations_by_status(&self) -> BTreeMap<Status, Vec<&str>> {
        let mut ids: BTreeMap<Status, Vec<&str>> = BTreeMap::new();
        for station in &self.dataset.stations {
            ids.entry(station.status).or_default().push(&station.id);
        }
        ids
    }
}

/// Chooses the candidate whose share the charts show in each constituency.
fn choose_candidates(dataset: &mut Dataset, position: Option<usize>) -> Result<(), AnalysisError> {
    let totals = dataset.official_totals();
    for (constituency, totals) in dataset.constituencies.iter_mut().zip(totals) {
        let candidates = constituency.candidates.len();
        constituency.charted = match position {
            Some(number) if !constituency.ballot_numbers.is_empty() => {
                constituency.ballot_numbers.iter().position(|one| *one as usize == number)
            }
            Some(position) => position.checked_sub(1).filter(|index| *index < candidates),
            None => (0..candidates.min(totals.len())).rev().max_by_key(|index| totals[*index]),
        };
    }
    match position {
        Some(position) if dataset.constituencies.iter().all(|constituency| constituency.charted.is_none()) => {
            Err(AnalysisError::UnknownCandidate { position })
        }
        _ => Ok(()),
    }
}
