//! The public report on a parallel count. The site, the commands, the exports and the reports all render a
//! [`ParallelReport`], which has no way to say that anybody is elected.
//!
//! | file | contents |
//! |---|---|
//! | `stations` | one station's copies and official figures, and how they differ |
//! | `words` | the sentences, and the label that marks the count as unofficial |
//! | `tables` | the spreadsheets |

mod stations;
#[cfg(feature = "tables")]
pub mod tables;
pub mod words;

pub use stations::{Baseline, CopyFigures, Difference, OfficialReport, StationReport};

use std::cmp::Reverse;
use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};
use tamga_ledger::definition::Definition;
use tamga_ledger::kinds::Basis;
use tamga_ledger::parallel::{ConstituencyEstimate, NoEstimate, SampleEstimate, SampleStatus, sample_status};
use tamga_ledger::record::UnitId;
use tamga_ledger::state::State;
use tamga_ledger::tally::counting::RuleCalculation;
use tamga_ledger::tally::{BaseKind, CertainResult, Coverage, ElectedCandidate, Outcome, Shares, share, shares_of};

/// Everything that a parallel count publishes at one size of its ledger.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct ParallelReport {
    /// The figures of the whole count.
    pub overview: Overview,
    /// Every station, in order of number. A spare is only listed once it has a copy or official figures.
    pub stations: Vec<StationReport>,
    /// The stations whose official figures differ from a copy or have changed, largest difference first.
    differing: Vec<u32>,
}

/// The figures of a whole parallel count.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Overview {
    /// The count in each constituency, in order of number.
    pub contests: Vec<Contest>,
    /// The totals of each territory, in order of number.
    pub territories: Vec<TerritoryTotals>,
    /// The sample that the estimates rest on.
    pub sample: Sample,
    /// The imported versions of the official figures, by date.
    pub versions: Vec<Version>,
    /// The number of stations whose official figures differ from a copy or have changed.
    pub differing_stations: usize,
    /// The number of stations whose latest official figures were compared with a copy, and match it.
    pub matching_stations: usize,
}

/// The sum of the counted copies for one constituency.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Totals {
    /// The constituency's number.
    pub constituency: u32,
    /// How many of the stations are included.
    pub stations: Coverage,
    /// The votes for each candidate, followed by "against all" and invalid ballots.
    pub counts: Vec<u64>,
    /// The denominator of the shares.
    pub base: BaseKind,
    /// The share of each candidate and of "against all", in hundredths of a per cent. Empty while nothing is counted.
    pub shares: Vec<u32>,
}

/// The count in one constituency.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Contest {
    /// The sum of the counted copies.
    #[serde(flatten)]
    pub totals: Totals,
    /// The lead that the uncounted ballots cannot change.
    pub lead: Lead,
    /// The ballot positions of the candidates whom `lead` is about, in order of votes.
    pub leaders: Vec<u32>,
    /// The most ballots that the totals can lack. `None` until voting has ended everywhere.
    pub uncounted_ballots_max: Option<u64>,
    /// The estimate from the sample, if one was drawn in advance.
    pub estimate: Option<ConstituencyEstimate>,
    /// Why there is no estimate, although the sample has been revealed.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub no_estimate: Option<NoEstimate>,
    /// The counting rule's result for the copies, if the lead is [`Lead::ByRule`].
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub by_rule: Option<CertainResult>,
}

/// The order of the leading candidates, as far as it holds whatever the uncounted ballots show.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Lead {
    /// The uncounted ballots could change who leads.
    Open,
    /// The leaders are ahead of everybody else, and need no majority.
    Ahead,
    /// The leader has the most votes, but may or may not have the majority that the first round requires.
    MajorityOpen,
    /// The leader has the majority that the first round requires.
    Majority,
    /// Nobody has that majority. The leaders are certain to be among the first two.
    NoMajority,
    /// Everything is counted, and the leaders have the same number of votes.
    Tied,
    /// "Against all" has the most votes.
    AgainstAll,
    /// A counting rule decides, under which the most votes do not mean a win.
    ByRule,
}

/// The sums of the counted copies in one territory.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct TerritoryTotals {
    /// The territory's number.
    pub territory: u32,
    /// One sum for each constituency that has stations in the territory.
    pub totals: Vec<Totals>,
}

/// The random sample of stations, without which there is no margin of error.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(tag = "status", rename_all = "kebab-case")]
pub enum Sample {
    /// No sample was drawn.
    #[default]
    None,
    /// A sample was drawn, but its stations are still secret.
    Sealed,
    /// The sample was only fixed after a station had closed.
    Late,
    /// The sample was drawn in advance and has been revealed.
    Revealed {
        /// How many of the drawn stations are counted.
        stations: Coverage,
    },
}

/// One import of the official figures.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Version {
    /// When the figures were published, according to the importer, in Unix milliseconds.
    pub as_of_ms: u64,
    /// The organisation that imported them.
    pub organisation: String,
    /// Where the importer says that they come from.
    pub source: String,
    /// The number of stations that the version lists.
    pub stations: usize,
}

impl ParallelReport {
    /// Builds the report from a state and its certain results. Returns `None` unless the ledger is a parallel count.
    #[must_use]
    pub fn new(state: &State, certain: &[CertainResult]) -> Option<Self> {
        let definition = state.definition();
        definition.parallel()?;
        let is_listed = |one: &StationReport| {
            !definition.is_spare(one.station) || !one.copies.is_empty() || !one.official.is_empty()
        };
        let stations = definition.stations().keys().map(|number| StationReport::new(state, *number));
        let stations: Vec<_> = stations.filter(is_listed).collect();
        let mut differing: Vec<&StationReport> = stations.iter().filter(|one| one.has_difference()).collect();
        differing.sort_by_key(|one| Reverse((one.differs_from_copy, one.largest_difference)));
        let differing: Vec<u32> = differing.into_iter().map(|one| one.station).collect();
        let (sample, estimates) = read_sample(state);
        let versions = state.official_versions().iter().map(|version| Version {
            as_of_ms: version.as_of_ms,
            organisation: version.organisation.clone(),
            source: version.source.clone(),
            stations: version.stations.len(),
        });
        let overview = Overview {
            contests: certain.iter().map(|result| Contest::new(result, definition, estimates.as_ref())).collect(),
            territories: sum_territories(state, &stations, certain),
            sample,
            versions: versions.collect(),
            differing_stations: differing.len(),
            matching_stations: stations.iter().filter(|one| one.matches_copy).count(),
        };
        Some(Self { overview, stations, differing })
    }

    /// Returns the report without its stations, for a snapshot that only keeps the totals.
    #[must_use]
    pub fn without_stations(&self) -> Self {
        Self { overview: self.overview.clone(), ..Self::default() }
    }

    /// Narrows the report to the stations for which `keep` holds. The totals do not change.
    pub fn retain_stations(&mut self, keep: impl Fn(u32) -> bool) {
        self.stations.retain(|one| keep(one.station));
        self.differing.retain(|station| keep(*station));
        self.overview.differing_stations = self.differing.len();
        self.overview.matching_stations = self.stations.iter().filter(|one| one.matches_copy).count();
    }

    /// Looks up a station.
    #[must_use]
    pub fn station(&self, number: u32) -> Option<&StationReport> {
        self.stations.get(self.stations.binary_search_by_key(&number, |one| one.station).ok()?)
    }

    /// Iterates over the stations whose official figures differ from a copy or have changed, largest difference first.
    /// The first `skipped` are left out.
    pub fn differences(&self, skipped: usize) -> impl Iterator<Item = &StationReport> {
        self.differing.iter().skip(skipped).filter_map(|number| self.station(*number))
    }
}

impl Totals {
    /// Returns how many stations these totals include together.
    pub fn coverage<'a>(totals: impl IntoIterator<Item = &'a Self>) -> Coverage {
        let add = |sum: Coverage, one: &Self| Coverage { n: sum.n + one.stations.n, of: sum.of + one.stations.of };
        totals.into_iter().fold(Coverage::default(), add)
    }

    /// Returns the number of counted ballots.
    #[must_use]
    pub fn ballots(&self) -> u64 {
        self.counts.iter().sum()
    }

    /// Returns the share of the count at index `place`. Invalid ballots have one unless the base is the valid votes.
    #[must_use]
    pub fn share(&self, place: usize) -> Option<u32> {
        let of_ballots = || share(*self.counts.get(place)?, self.ballots()).ok();
        self.shares.get(place).copied().or_else(|| of_ballots().filter(|_| self.base != BaseKind::ValidBallots))
    }

    fn compute_shares(&mut self) {
        let valid = self.counts.split_last().map_or(&[][..], |(_, valid)| valid);
        let base = if self.base == BaseKind::ValidBallots { valid.iter().sum() } else { self.ballots() };
        self.shares = list_shares(&shares_of(valid, base));
    }
}

impl Contest {
    fn new(result: &CertainResult, definition: &Definition, estimates: Option<&SampleEstimate>) -> Self {
        let constituency = result.constituency;
        let (lead, leaders) = find_lead(result, definition);
        let totals = Totals {
            constituency,
            stations: result.coverage,
            counts: result.counts.clone(),
            base: result.base.kind,
            shares: list_shares(&result.shares),
        };
        Self {
            totals,
            lead,
            leaders,
            by_rule: (lead == Lead::ByRule).then(|| result.clone()),
            uncounted_ballots_max: (result.outcome != Outcome::Voting).then(|| result.bound.total()),
            estimate: estimates
                .and_then(|all| all.constituencies.iter().find(|one| one.constituency == constituency))
                .cloned(),
            no_estimate: estimates.and_then(|all| Some(all.withheld.iter().find(|one| one.0 == constituency)?.1)),
        }
    }
}

fn list_shares(shares: &Shares) -> Vec<u32> {
    match shares {
        Shares::Shown { hundredths } => hundredths.clone(),
        Shares::Withheld { .. } => Vec::new(),
    }
}

fn find_lead(result: &CertainResult, definition: &Definition) -> (Lead, Vec<u32>) {
    let positions = |named: &[ElectedCandidate]| -> Vec<u32> { named.iter().map(|one| one.position).collect() };
    let needs_majority = match result.calculation {
        None => definition.needs_majority() && !definition.is_second_round(),
        Some(RuleCalculation::Majority { .. }) => true,
        Some(RuleCalculation::Plurality) => false,
        Some(_) => return (if result.coverage.n == 0 { Lead::Open } else { Lead::ByRule }, Vec::new()),
    };
    match result.outcome {
        _ if result.coverage.n == 0 => (Lead::Open, Vec::new()),
        Outcome::Voting => (Lead::Open, Vec::new()),
        Outcome::FailedAgainstAll => (Lead::AgainstAll, Vec::new()),
        _ if result.second_round => (Lead::NoMajority, positions(&result.advancing)),
        _ if !result.elected.is_empty() => {
            (if needs_majority { Lead::Majority } else { Lead::Ahead }, positions(&result.elected))
        }
        Outcome::Tied => (Lead::Tied, result.contenders.clone()),
        _ => match find_unreachable(result) {
            Some(position) => (if needs_majority { Lead::MajorityOpen } else { Lead::Ahead }, vec![position]),
            None => (Lead::Open, Vec::new()),
        },
    }
}

/// Returns the ballot position of the candidate whom no rival, not even "against all", could catch up with.
fn find_unreachable(result: &CertainResult) -> Option<u32> {
    let (_, valid) = result.counts.split_last()?;
    let mut order: Vec<(u64, u32)> = valid.iter().copied().zip(1..).collect();
    order.sort_unstable_by_key(|(votes, _)| Reverse(*votes));
    let [(first, position), (second, _), ..] = order[..] else { return None };
    let is_candidate = (position as usize) < valid.len();
    (is_candidate && first - second > result.bound.total()).then_some(position)
}

fn read_sample(state: &State) -> (Sample, Option<SampleEstimate>) {
    match sample_status(state) {
        SampleStatus::None => (Sample::None, None),
        SampleStatus::Sealed { .. } => (Sample::Sealed, None),
        SampleStatus::Late => (Sample::Late, None),
        SampleStatus::Revealed(estimate) => {
            let of = u32::try_from(estimate.drawn.len()).unwrap_or(u32::MAX);
            let n = of.saturating_sub(u32::try_from(estimate.missing.len()).unwrap_or(u32::MAX));
            (Sample::Revealed { stations: Coverage { n, of } }, Some(estimate))
        }
    }
}

fn sum_territories(state: &State, stations: &[StationReport], certain: &[CertainResult]) -> Vec<TerritoryTotals> {
    let definition = state.definition();
    let mut sums: BTreeMap<u32, BTreeMap<u32, Totals>> = BTreeMap::new();
    for station in stations {
        let constituency = definition.shown_constituency(station.station);
        let Some(result) = certain.iter().find(|result| result.constituency == constituency) else { continue };
        let Some(innermost) = definition.territory_of(station.station) else { continue };
        // Where copies count as far as they agree, these counts are on no single copy.
        let unit = state.unit(UnitId { station: station.station, unit: 1 });
        let counted = unit.and_then(|unit| unit.protocol(Basis::Hand)).filter(|counted| !counted.blocked);
        for territory in [Some(innermost), definition.territory(innermost.parent)].into_iter().flatten() {
            let totals = sums.entry(territory.number).or_default().entry(constituency).or_insert_with(|| Totals {
                constituency,
                stations: Coverage::default(),
                counts: vec![0; result.counts.len()],
                base: result.base.kind,
                shares: Vec::new(),
            });
            totals.stations.of += 1;
            if let Some(counted) = counted {
                totals.stations.n += 1;
                totals.counts.iter_mut().zip(&counted.counts).for_each(|(sum, votes)| *sum += votes);
            }
        }
    }
    sums.values_mut().flat_map(BTreeMap::values_mut).for_each(Totals::compute_shares);
    let collect = |(territory, totals): (u32, BTreeMap<u32, Totals>)| TerritoryTotals {
        territory,
        totals: totals.into_values().collect(),
    };
    sums.into_iter().map(collect).collect()
}
