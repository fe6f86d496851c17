//! The figures that accompany a view: certain results, territories, holders, releases and details of units.

use std::collections::BTreeSet;
use std::sync::Arc;

use serde::{Deserialize, Serialize};
use tamga_labels::assessment::ContestEvidence;
use tamga_labels::parallel::ParallelReport;
use tamga_labels::zone::Zone;
use tamga_ledger::assessment::UnitAssessment;
use tamga_ledger::irregularities::{BallotBalance, BallotBalances};
use tamga_ledger::kinds::Stage;
use tamga_ledger::record::{Scope, UnitId};
use tamga_ledger::remote::TotalRelease;
use tamga_ledger::results::ContestStatus;
use tamga_ledger::state::{Changes, Legal, State};
use tamga_ledger::succession::Link;
use tamga_ledger::summary::TableChecker;
use tamga_ledger::tally::{CertainResult, ElectionFigures, TerritoryResult};
use tamga_paper_audit::AuditStatus;

use super::assessed::AssessedResults;
use super::changed_rows::update_rows;
use super::machine_counts::Openings;
use super::notes::Notes;
use super::unit_details::describe_units;
use super::{TableView, UnitDetailsView, View};

/// Additional figures for a [`View`], computed at the same ledger size, such as certain results and territory totals.
/// Like the view, the supplement is a pure function of the entries. It is empty for views saved by older software
/// versions.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct Supplement {
    /// The certain results, sorted by constituency number. Under rules versions 1 to 3 these are advisory, and the list
    /// is empty until the first hand protocol or the Voting seal.
    pub certain: Vec<CertainResult>,
    /// The published counts and the turnout of each territory, sorted by territory.
    pub territories: Vec<TerritoryResult>,
    /// The territorial summary tables in force, each with the number of its territory.
    pub territorial_tables: Vec<(u32, TableView)>,
    /// The holders who open the totals of hidden cells, or `None` until they are appointed.
    pub holders: Option<HoldersView>,
    /// The releases of each constituency's hidden cells. Empty before rules version 4.
    pub totals: Vec<TotalView>,
    /// When the last embargo ends, including extensions, in Unix milliseconds. `None` before rules version 4.
    pub last_embargo_ms: Option<u64>,
    /// The details of all units, in ascending order. Empty before rules version 4.
    pub units: Vec<Arc<UnitDetailsView>>,
    /// Each constituency's turnout among the voters on its own roll, wherever they voted. It is empty until the Voting
    /// seal, because live updates would reveal where each visitor lives. Before rules version 4, it is always empty.
    pub home_turnout: Vec<HomeTurnout>,
    /// The status of the paper audit, once one is planned.
    pub paper_audit: Option<Arc<AuditStatus>>,
    /// The assessment of each constituency. Empty until counting begins.
    pub(crate) contests: Vec<ContestEvidence>,
    /// The description of each constituency. Empty until counting begins, and in a parallel count.
    pub(crate) statuses: Vec<ContestStatus>,
    /// The assessments of the units that have anything to compare, in ascending order.
    pub assessed: Vec<Arc<UnitAssessment>>,
    /// The notes about stations, under every rules version.
    pub(crate) notes: Notes,
    /// The scanners' opened counts, under every rules version.
    pub(super) openings: Openings,
    /// The figures of a parallel count, which has no certain results.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub parallel: Option<Arc<ParallelReport>>,
    /// The stations whose ballots differ from their voters, on a ledger of protocols.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(crate) balances: Option<BallotBalances>,
    /// The zone in which a reader names a snapshot by its time of day.
    #[serde(skip_serializing_if = "Zone::is_bishkek")]
    pub(crate) zone: Zone,
    /// The links to the ledger's successors.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub(crate) links: Vec<Link>,
}

/// The turnout among the voters on one constituency's roll.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub struct HomeTurnout {
    /// The constituency's number.
    pub constituency: u32,
    /// The number of voters identified at their own polling station.
    pub local: u64,
    /// The number of voters identified at a polling station other than their own.
    pub remote: u64,
}

/// The holders, who open the totals of hidden cells.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct HoldersView {
    /// The leaf of the record that appointed the holders.
    pub leaf: u64,
    /// The number of holders needed to open a total.
    pub threshold: u8,
    /// The holders, in order of number.
    pub holders: Vec<HolderView>,
}

/// One of the holders who open the totals of hidden cells.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct HolderView {
    /// The holder's number, from 1.
    pub number: u8,
    /// The name of the holder's organisation in the genesis record.
    pub organisation: String,
    /// Whether the holder has passed the key test.
    pub key_tested: bool,
}

/// The progress towards opening the total of one constituency's hidden cells.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct TotalView {
    /// The constituency's number.
    pub constituency: u32,
    /// The releases, oldest first, followed by the proposals that still lack approvals.
    pub releases: Vec<ReleaseView>,
}

/// How far a release of hidden cells has progressed.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum ReleaseStage {
    /// A holder has proposed a set of cells to release, but too few holders have approved it so far.
    Proposed,
    /// The holders have agreed on the set of cells to release, but too few of them have submitted their sums so far.
    Approved,
    /// The total of the released hidden cells has been opened and is public.
    Opened,
}

/// A release of hidden cells, or a proposed release that still lacks approvals.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct ReleaseView {
    /// How far the release has progressed.
    pub stage: ReleaseStage,
    /// The leaf of the record that moved the release to its current stage.
    pub leaf: u64,
    /// The number of units whose cells the release covers.
    pub units: u64,
    /// The number of ballots in the cells that the release covers.
    pub ballots: u64,
    /// The holders who have approved the release, by holder number.
    pub approvals: BTreeSet<u8>,
    /// The holders who have submitted the sums of their shares, identified by holder number.
    pub sums: BTreeSet<u8>,
}

/// The supplement that a new one updates, and the ledger's time when it was computed.
#[derive(Clone, Copy)]
pub(super) struct EarlierSupplement<'a> {
    pub(super) supplement: &'a Supplement,
    pub(super) time_ms: u64,
}

impl Supplement {
    /// Computes the supplement for `state`, to which all other arguments must belong. `earlier` must belong to the
    /// previous update.
    pub(super) fn compute(
        state: &State,
        changes: &Changes,
        tally: &ElectionFigures,
        results: AssessedResults,
        earlier: EarlierSupplement<'_>,
    ) -> Self {
        let AssessedResults { legal, certain, contests, statuses, units: assessed, territories, paper_audit } = results;
        let legal = &legal;
        let previous = earlier.supplement;
        if let Some(report) = ParallelReport::new(state, &certain) {
            return Self {
                contests,
                assessed,
                parallel: Some(Arc::new(report)),
                zone: Zone::new(state.definition()),
                last_embargo_ms: Some(state.embargo_end_ms(Scope::Election, state.time_ms())),
                units: describe_units(state, legal, changes, earlier),
                ..Self::default()
            };
        }
        let notes = Notes::compute(state, changes, &previous.notes);
        let openings = Openings::compute(state, &previous.openings);
        if state.election().is_none_or(|election| election.rules_version < 4) {
            let is_counting = tally.hand_protocols.n > 0 || state.seal(Stage::Voting).is_some();
            let certain = if is_counting { certain } else { Vec::new() };
            return Self { certain, contests, statuses, assessed, notes, openings, ..Self::default() };
        }
        let constituencies = state.definition().constituencies();
        Self {
            certain,
            contests,
            statuses,
            assessed,
            paper_audit,
            notes,
            openings,
            parallel: None,
            links: Vec::new(),
            balances: state.definition().is_protocols_only().then(|| update_balances(state, changes, previous)),
            zone: Zone::new(state.definition()),
            territories,
            territorial_tables: check_territorial_tables(state, legal),
            holders: describe_holders(state),
            totals: constituencies.iter().map(|one| describe_total(state, one.number)).collect(),
            last_embargo_ms: Some(state.embargo_end_ms(Scope::Election, state.time_ms())),
            units: describe_units(state, legal, changes, earlier),
            home_turnout: compute_home_turnout(state, changes, previous),
        }
    }

    /// Returns a copy without the units, their assessments and the territories, which a node stores one by one.
    #[must_use]
    pub fn without_lists(&self) -> Self {
        Self {
            units: Vec::new(),
            assessed: Vec::new(),
            territories: Vec::new(),
            certain: self.certain.clone(),
            territorial_tables: self.territorial_tables.clone(),
            holders: self.holders.clone(),
            totals: self.totals.clone(),
            home_turnout: self.home_turnout.clone(),
            paper_audit: self.paper_audit.clone(),
            contests: self.contests.clone(),
            statuses: self.statuses.clone(),
            notes: self.notes.clone(),
            openings: self.openings.clone(),
            parallel: self.parallel.clone(),
            balances: self.balances.clone(),
            links: self.links.clone(),
            ..*self
        }
    }

    /// Returns a constituency's certain result. Under rules versions 1 to 3, that result is only advisory.
    #[must_use]
    pub fn certain_result(&self, constituency: u32) -> Option<&CertainResult> {
        let place = self.certain.binary_search_by_key(&constituency, |result| result.constituency).ok()?;
        self.certain.get(place)
    }

    /// Returns a territory's figures.
    #[must_use]
    pub fn territory(&self, number: u32) -> Option<&TerritoryResult> {
        let place = self.territories.binary_search_by_key(&number, |result| result.territory).ok()?;
        self.territories.get(place)
    }

    /// Returns the details of a station's units.
    #[must_use]
    pub fn units_of(&self, station: u32) -> &[Arc<UnitDetailsView>] {
        let start = self.units.partition_point(|details| details.unit.station < station);
        let end = self.units.partition_point(|details| details.unit.station <= station);
        self.units.get(start..end).unwrap_or_default()
    }

    /// Returns a unit's details.
    #[must_use]
    pub fn unit(&self, unit: UnitId) -> Option<&Arc<UnitDetailsView>> {
        self.units.get(self.units.binary_search_by_key(&unit, |details| details.unit).ok()?)
    }

    /// Returns whether counting is complete, according to both [`View::is_counted`] and the certain results.
    pub(crate) fn is_counted(&self, view: &View) -> bool {
        view.is_counted() && !self.certain.iter().any(CertainResult::has_unfinished_count)
    }
}

fn update_balances(state: &State, changes: &Changes, previous: &Supplement) -> BallotBalances {
    let update = |list: fn(&BallotBalances) -> &Vec<BallotBalance>| {
        let rows = previous.balances.as_ref().map_or(&[][..], |balances| list(balances));
        let describe = |unit| list(&BallotBalances::for_unit(state, unit)).clone();
        update_rows(state, changes, rows, |row| row.unit.station, describe)
    };
    BallotBalances {
        surplus: update(|balances| &balances.surplus),
        shortfalls: update(|balances| &balances.shortfalls),
        above_ceiling: update(|balances| &balances.above_ceiling),
    }
}

fn compute_home_turnout(state: &State, changes: &Changes, previous: &Supplement) -> Vec<HomeTurnout> {
    if state.seal(Stage::Voting).is_none() || !state.definition().has_roll() {
        return Vec::new();
    }
    // After the seal, only an act can add admissions.
    if *changes != Changes::Everything {
        return previous.home_turnout.clone();
    }
    let definition = state.definition();
    let turnout = |constituency: u32| {
        let admitted: u64 = definition.units().filter_map(|unit| state.admitted_voters(unit, constituency)).sum();
        let own = definition.units().filter(|unit| definition.shown_constituency(unit.station) == constituency);
        let local: u64 = own.filter_map(|unit| state.unit(unit)).map(|unit| u64::from(unit.identified_local)).sum();
        HomeTurnout { constituency, local, remote: admitted.saturating_sub(local) }
    };
    definition.constituencies().iter().map(|one| turnout(one.number)).collect()
}

fn check_territorial_tables(state: &State, legal: &Legal) -> Vec<(u32, TableView)> {
    let checker = TableChecker::new(state, legal);
    let mut tables = Vec::new();
    for table in state.territorial_tables() {
        let body = &table.body;
        let check = checker.check_territorial(body);
        let view = TableView::from_check(table.leaf, table.id.to_string(), Some(body.constituency), &body.table, check);
        tables.push((body.territory, view));
    }
    tables
}

fn describe_holders(state: &State) -> Option<HoldersView> {
    let recorded = state.holders()?;
    let untested = state.untested_holders();
    let holders = recorded.holders.iter().zip(1..=u8::MAX).map(|(holder, number)| HolderView {
        number,
        organisation: holder.organisation.clone(),
        key_tested: !untested.contains(&number),
    });
    Some(HoldersView { leaf: recorded.leaf, threshold: recorded.threshold, holders: holders.collect() })
}

fn describe_total(state: &State, constituency: u32) -> TotalView {
    let holders = state.holders().map_or(0, |recorded| recorded.holders.len());
    let releases = state.total_releases(constituency).iter().map(|release| describe_release(release, holders));
    let proposals = state.proposals(constituency).iter().map(|proposal| ReleaseView {
        stage: ReleaseStage::Proposed,
        leaf: proposal.leaf,
        units: proposal.set.cells.len() as u64,
        ballots: proposal.set.ballots(),
        approvals: proposal.approvals.clone(),
        sums: BTreeSet::new(),
    });
    TotalView { constituency, releases: releases.chain(proposals).collect() }
}

fn describe_release(release: &TotalRelease, holders: usize) -> ReleaseView {
    ReleaseView {
        stage: if release.opened.is_some() { ReleaseStage::Opened } else { ReleaseStage::Approved },
        leaf: release.opened.as_ref().map_or(release.leaf, |total| total.leaf),
        units: release.set.cells.len() as u64,
        ballots: release.set.ballots(),
        approvals: release.approvals.clone(),
        sums: (1..=u8::MAX).take(holders).filter(|holder| release.has_sum_of(*holder)).collect(),
    }
}
