//! The findings for a court's report that need the whole ledger.
//!
//! A bundle proves that its entries are in the ledger, but not that others are absent. An act that cancels another is
//! about the whole election, so a station's bundle never includes it. Only an audit can therefore say which acts are in
//! force, which protocol is the latest, and whether the station can change the outcome.

use super::facts::{CountEntry, subject_constituency, subject_units};
use super::influence::Influence;
use super::irregularities::{self, Irregularity};
use crate::report::notes::{ScannerHold, hides_large_cell};
use crate::verify::{IndexedEntry, VerifiedSource, VerifyError, check_extends, over_indexed_entries};
use serde::Serialize;
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use tamga_labels::assessment::{ContestEvidence, EvidenceSummary};
use tamga_labels::ballot::BallotKind;
use tamga_labels::parallel::{Contest, ParallelReport};
use tamga_ledger::assessment::{Standing, UnitAssessment};
use tamga_ledger::court::{Subject, VerifiedCourt, concerns};
use tamga_ledger::definition::Definition;
use tamga_ledger::entry::Entry;
use tamga_ledger::kinds::{Basis, Stage};
use tamga_ledger::record::{Scope, UnitId};
use tamga_ledger::results::{ContestStatus, Results};
use tamga_ledger::state::{RecordedAct, State};
use tamga_ledger::submission::record_of;
use tamga_ledger::succession::Link;
use tamga_ledger::tally::CertainResult;
use tamga_paper_audit::AuditStatus;

/// The findings that an audit of the whole ledger adds to a court bundle about a station or a constituency.
#[derive(Debug, Clone, Serialize)]
pub struct LedgerFindings {
    /// The number of audited entries.
    pub(super) size: u64,
    /// The time of the last audited entry. Until the Archive seal, this time determines which legal acts are in force.
    pub(super) time_ms: u64,
    /// The entries that the court bundle omits, even though they concern its subject and are covered by its checkpoint.
    pub(super) omitted_entries: Vec<u64>,
    /// The entries that concern the court bundle's station or constituency, but were recorded after the bundle's
    /// checkpoint.
    pub(super) later_entries: Vec<u64>,
    /// The leaf indexes of those legal acts in `acts` that are in force.
    pub(super) acts_in_force: Vec<u64>,
    /// The result of the constituency that the court bundle concerns. `None` if the bundle is about a station without a
    /// constituency.
    pub(super) result: Option<CertainResult>,
    /// The assessment of that result.
    pub(super) assessment: Option<ContestEvidence>,
    /// The stage, standing and outcome of that result.
    #[serde(skip)]
    pub(super) status: Option<ContestStatus>,
    /// The assessments of the subject's units, in ascending order.
    pub(super) units: Vec<UnitAssessment>,
    /// The units that the totals count, but whose figures in force the bundle lacks.
    pub(super) omitted_units: Vec<UnitId>,
    /// That constituency's totals and lead in a parallel count, which has no `result` or `influence`.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(super) parallel: Option<Contest>,
    /// Whether the outcome is only advisory, as it is under rules versions 1 to 3.
    pub(super) is_advisory: bool,
    /// Whether the bundle's station can change the outcome. `None` if the bundle is not about a station.
    pub(super) influence: Option<Influence>,
    /// The legal acts that concern the court bundle's subject, and any acts that cancel or suspend them, in ledger
    /// order.
    #[serde(skip)]
    pub(super) acts: Vec<RecordedAct>,
    #[serde(skip)]
    pub(super) counts: Vec<CountEntry>,
    #[serde(skip)]
    pub(super) irregularities: Vec<Irregularity>,
    /// The court bundle's units that have a blocked hand protocol. Such a protocol failed a check and is excluded from
    /// the result.
    #[serde(skip)]
    pub(super) blocked: BTreeSet<UnitId>,
    /// The court bundle's units that hide counts which are large enough to be shown.
    #[serde(skip)]
    pub(super) needlessly_hidden: BTreeSet<UnitId>,
    /// The court bundle's units whose scanner counts are held back.
    #[serde(skip)]
    pub(super) scanner_holds: BTreeMap<UnitId, ScannerHold>,
    /// The paper audit of the whole election, if one has been planned.
    #[serde(skip)]
    pub(super) paper_audit: Option<AuditStatus>,
    /// Whether the Archive seal is recorded, after which no act takes effect.
    #[serde(skip)]
    pub(super) is_archived: bool,
    /// The full election definition, from the ledger. The copy in a court bundle may be incomplete.
    #[serde(skip)]
    pub(super) definition: Definition,
    /// The links to the ledger's successors.
    #[serde(skip)]
    links: Vec<Link>,
}

/// Returns the links of a bundle's ledger: all of them if it was audited, and otherwise a correction that the bundle
/// itself proves.
#[must_use]
pub fn list_links(verified: &VerifiedCourt, ledger: Option<&LedgerFindings>) -> Vec<Link> {
    ledger.map_or_else(|| verified.replacement().into_iter().collect(), |ledger| ledger.links.clone())
}

/// The ledger's entries about a bundle's subject, and what the report needs from them.
#[derive(Default)]
struct SubjectEntries {
    leaves: Vec<u64>,
    counts: Vec<CountEntry>,
    irregularities: Vec<Irregularity>,
}

impl SubjectEntries {
    fn new(subject: &Subject, definition: &Definition, entries: impl Iterator<Item = IndexedEntry>) -> Self {
        let mut found = Self::default();
        for indexed in entries {
            let (leaf, bytes) = match indexed {
                IndexedEntry::Whole(leaf, bytes) => (leaf, bytes),
                // A routine entry has neither counts nor irregularities.
                IndexedEntry::Routine { leaf, scope, .. } => {
                    found.leaves.extend(subject.includes_station_of(scope, definition).then_some(leaf));
                    continue;
                }
            };
            let Ok(entry) = Entry::from_bytes(&bytes) else { continue };
            let Some(record) = record_of(&entry) else { continue };
            if concerns(subject, &record, &entry.record_id(), definition) {
                found.leaves.push(leaf);
                found.counts.extend(CountEntry::new(leaf, &entry, &record));
                found.irregularities.extend(irregularities::find_in_entry(leaf, &entry, &record));
            }
        }
        found
    }
}

impl LedgerFindings {
    /// Compares a verified bundle about a station or a constituency with the whole ledger. `state` must come from a
    /// successful audit of `ledger`. `progress` receives the number of entry bundles read so far and their total.
    ///
    /// # Errors
    /// Fails if the ledger cannot be read, or does not extend the bundle's last checkpoint.
    pub fn new(
        subject: &Subject,
        verified: &VerifiedCourt,
        ledger: &VerifiedSource<'_>,
        state: &State,
        progress: impl FnMut(u64, u64),
    ) -> Result<Self, VerifyError> {
        let mut bundle_size = 0;
        if let Some(last) = verified.checkpoints.last() {
            check_extends(ledger, last)?;
            bundle_size = last.checkpoint().size.get();
        }
        let in_file: BTreeSet<u64> = verified.items.iter().map(|item| item.leaf.get()).collect();
        let SubjectEntries { leaves, counts, mut irregularities } =
            over_indexed_entries(ledger, progress, |entries| {
                SubjectEntries::new(subject, state.definition(), entries)
            })?;
        let missing = leaves.into_iter().filter(|leaf| !in_file.contains(leaf));
        let (omitted_entries, later_entries) = missing.partition(|leaf| *leaf < bundle_size);

        let definition = state.definition();
        let legal = state.legal();
        let units = subject_units(subject, definition);
        irregularities.extend(irregularities::find_admitted_elsewhere(state, &units));
        let constituency = subject_constituency(subject, definition);
        let acts = related_acts(state, &units, constituency.map(|constituency| constituency.number));
        let is_blocked = |unit: &UnitId| {
            state.unit(*unit).and_then(|unit| unit.protocol(Basis::Hand)).is_some_and(|protocol| protocol.blocked)
        };
        let results = Results::new(state);
        let assessment = constituency.and_then(|one| EvidenceSummary::from(&results).contest(one.number).cloned());
        let contest = constituency.and_then(|one| results.contest(one.number));
        let (result, status) = contest.map(|(contest, status)| (contest.result.clone(), status.clone())).unzip();
        // The assessment says which units the totals count, independently of how the bundle was selected.
        let assessed = results.units.into_iter().filter(|one| {
            *subject == Subject::Station(one.unit.station)
                || (*subject == Subject::Constituency(one.constituency) && !state.is_unused_spare(one.unit.station))
        });
        let assessed: Vec<UnitAssessment> = assessed.map(Arc::unwrap_or_clone).collect();
        let is_omitted = |one: &&UnitAssessment| {
            one.in_force().and_then(|account| account.leaf).is_some_and(|leaf| !in_file.contains(&leaf))
        };
        let parallel =
            ParallelReport::new(state, result.as_slice()).and_then(|mut report| report.overview.contests.pop());
        let has_outcome = !definition.is_parallel()
            && constituency.is_none_or(|one| BallotKind::new(definition, one.number) != BallotKind::Other);
        Ok(Self {
            size: state.size().get(),
            time_ms: state.time_ms(),
            omitted_entries,
            later_entries,
            acts_in_force: acts.iter().map(|act| act.leaf).filter(|leaf| legal.in_force.contains(leaf)).collect(),
            result: result.filter(|_| !definition.is_parallel()),
            assessment,
            status: status.filter(|_| !definition.is_parallel()),
            omitted_units: assessed.iter().filter(is_omitted).map(|one| one.unit).collect(),
            units: assessed,
            parallel,
            is_advisory: state.rules() < 4,
            influence: match subject {
                Subject::Station(number) if has_outcome => Some(Influence::new(state, *number)),
                _ => None,
            },
            acts,
            counts,
            irregularities,
            needlessly_hidden: units.iter().copied().filter(|unit| hides_large_cell(state, *unit)).collect(),
            scanner_holds: units.iter().filter_map(|unit| Some((*unit, ScannerHold::find(state, *unit)?))).collect(),
            paper_audit: results.paper_audit.map(Arc::unwrap_or_clone),
            is_archived: state.seal(Stage::Archive).is_some(),
            blocked: units.into_iter().filter(is_blocked).collect(),
            definition: Definition::clone(definition),
            links: state.links(),
        })
    }

    /// Returns the standing of the result that the bundle concerns.
    #[must_use]
    pub fn standing(&self) -> Standing {
        self.assessment.as_ref().map_or(Standing::Incomplete, |contest| contest.standing)
    }

    /// Returns the status of the result that the bundle concerns, if there is one.
    #[must_use]
    pub fn statuses(&self) -> &[ContestStatus] {
        self.status.as_slice()
    }

    /// Returns the unit whose accounts differ most, or else the first that has any.
    pub(super) fn most_doubtful_unit(&self) -> Option<&UnitAssessment> {
        let counted = self.units.iter().filter(|unit| !unit.accounts.is_empty());
        counted.min_by_key(|unit| std::cmp::Reverse((unit.needs_attention, unit.difference)))
    }

    pub(super) fn unit(&self, unit: UnitId) -> Option<&UnitAssessment> {
        self.units.get(self.units.binary_search_by_key(&unit, |one| one.unit).ok()?)
    }
}

/// Returns the acts about these units or this constituency, and every act that cancels or suspends one of those,
/// directly or through other acts.
fn related_acts(state: &State, units: &[UnitId], constituency: Option<u32>) -> Vec<RecordedAct> {
    let stations: BTreeSet<u32> = units.iter().map(|unit| unit.station).collect();
    let mut ids = BTreeSet::new();
    let mut related = Vec::new();
    // An act can only refer to earlier acts, so one pass is enough.
    for act in state.acts() {
        let is_related = match act.scope {
            Scope::Election => act.act.effect.about().is_some_and(|target| ids.contains(target)),
            Scope::Constituency(number) => Some(number) == constituency,
            scope => scope.station().is_some_and(|station| stations.contains(&station)),
        };
        if is_related {
            ids.insert(act.id);
            related.push(act.clone());
        }
    }
    related
}
