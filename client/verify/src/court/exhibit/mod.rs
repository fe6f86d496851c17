//! Paper protocols as exhibits: their figures beside the ledger's, and the outcome if they are right.
//!
//! A paper is only the statement of whoever presents it. Nothing here is signed or written to the ledger.
//!
//! | file | contents |
//! |---|---|
//! | `paper`, `faults` | one paper, its comparison with the protocol in force, and the checks that it fails |
//! | `outcome`, `wording` | the results as published, if the papers are right, and if their stations are annulled |
//! | `comparison` | the table of one paper and every version in the ledger |
//! | `report` | the printed report |

mod comparison;
mod faults;
mod outcome;
mod paper;
mod report;
mod wording;

pub use report::{ExhibitFile, ExhibitInputs};

use super::documents::gather_files;
use super::facts::CountEntry;
use super::{BundleRequest, MakeError, make};
use crate::verify::{IndexedEntry, VerifiedSource, over_indexed_entries};
use outcome::Outcomes;
use paper::ExaminedPaper;
use serde::Serialize;
use std::collections::BTreeSet;
use tamga_ledger::court::{Subject, VerifiedCourt};
use tamga_ledger::documents::attach_files;
use tamga_ledger::entry::Entry;
use tamga_ledger::ids::RecordId;
use tamga_ledger::kinds::{Form, Kind};
use tamga_ledger::record::{Record, Scope, UnitId};
use tamga_ledger::results::PaperProtocol;
use tamga_ledger::state::State;
use tamga_ledger::submission::record_of;

/// Papers that were tested against an audited ledger.
#[derive(Serialize)]
pub struct Exhibit<'a> {
    /// The papers: impossible ones first, and then those with the largest difference.
    papers: Vec<ExaminedPaper>,
    #[serde(flatten)]
    outcomes: Outcomes,
    #[serde(skip)]
    state: &'a State,
    #[serde(skip)]
    form: &'a Form,
    #[serde(skip)]
    ledger: &'a VerifiedSource<'a>,
    /// The units' protocols and scans, with their signers' keys. `None` if the ledger has none.
    #[serde(skip)]
    records: Option<VerifiedCourt>,
    /// The files that those records name, in the format of a bundle's attachments.
    #[serde(skip)]
    scans: Vec<u8>,
}

impl<'a> Exhibit<'a> {
    /// Tests papers on `form` against a ledger. `state` must come from a successful audit of `ledger`, and may be an
    /// earlier one. `progress` receives the number of entry bundles read and their total.
    ///
    /// # Errors
    /// Fails if the ledger's entries or documents cannot be read.
    pub fn new(
        papers: &[PaperProtocol],
        form: &'a Form,
        ledger: &'a VerifiedSource<'a>,
        state: &'a State,
        mut progress: impl FnMut(u64, u64),
    ) -> Result<Self, MakeError> {
        let papers = paper::examine(papers, form, state);
        let units: BTreeSet<UnitId> = papers.iter().map(|paper| paper.unit()).collect();
        let select = |entry: IndexedEntry| {
            let (_, bytes) = entry.into_whole().filter(|(leaf, _)| *leaf < state.size().get())?;
            select_record(&bytes, &units)
        };
        let ids: BTreeSet<RecordId> =
            over_indexed_entries(ledger, &mut progress, |all| all.filter_map(select).collect())?;
        let mut records = None;
        let mut scans = Vec::new();
        if !ids.is_empty() {
            let subject = Subject::Records(ids.into_iter().collect());
            let request = BundleRequest { subject, order: String::new(), body: &|_| None, tool: String::new() };
            let bundle = make(ledger, &request, progress)?;
            attach_files(&mut scans, &gather_files(&bundle, 0, ledger.files.source())?.files);
            records = Some(bundle.verify(ledger.trust.election_id())?);
        }
        let outcomes = Outcomes::new(&papers, state);
        Ok(Self { papers, outcomes, state, form, ledger, records, scans })
    }

    /// Returns whether some paper has figures that no honest count can have.
    #[must_use]
    pub fn has_impossible_paper(&self) -> bool {
        self.papers.iter().any(ExaminedPaper::is_impossible)
    }

    /// Returns a unit's accepted protocols and scanner counts in ledger order, each with its item in `records`.
    fn list_versions(&self, unit: UnitId) -> Vec<(CountEntry, &Record)> {
        let items = self.records.iter().flat_map(|records| &records.items).filter(|item| item.asked);
        let records = items.filter_map(|item| Some((item, item.record.as_ref()?)));
        let own = records.filter(|(_, record)| record.scope == Scope::Unit(unit));
        own.filter_map(|(item, record)| Some((CountEntry::new(item.leaf.get(), &item.entry, record)?, record)))
            .collect()
    }
}

/// Returns the id of an entry's record if it is an accepted protocol, scan or scanner count of one of the units.
fn select_record(entry: &[u8], units: &BTreeSet<UnitId>) -> Option<RecordId> {
    const KINDS: [Kind; 3] = [Kind::Protocol, Kind::ProtocolScan, Kind::TotalOpening];
    let entry = Entry::from_bytes(entry).ok().filter(|entry| entry.verdict.is_accepted())?;
    let record = record_of(&entry)?;
    let Scope::Unit(unit) = record.scope else { return None };
    (units.contains(&unit) && KINDS.contains(&Kind::from_number(record.kind)?)).then(|| entry.record_id())
}
