//! Adds the scans in a folder to the protocols in force.
//!
//! A file is named after its station: `0301.pdf`, or `12-5.pdf` for station 5 of district 12. The scan of a protocol
//! whose counts are withheld never leaves this machine.

use crate::filing::FilingSession;
use crate::{Problem, Progress, WorkflowError};
use serde::Serialize;
use std::collections::BTreeMap;
use std::path::Path;
use std::sync::Arc;
use tamga_device::documents::{DocumentQueue, QueueLayout};
use tamga_ledger::definition::Definition;
use tamga_ledger::documents::{Document, NewPage};
use tamga_ledger::ids::{Digest, RecordId};
use tamga_ledger::kinds::{Basis, ProtocolScan};
use tamga_ledger::record::{Scope, UnitId};
use tamga_ledger::sign::Signer;
use tamga_message::ToMessage;
use tamga_pictures::{SOURCE_BYTES_MAX, prepare_document};
use tamga_platform::disk::Disk;

/// The session's folder that has an empty file for each scan that a majority of the nodes has stored.
const SENT_FOLDER: &str = "sent-scans";

/// A folder of scanned protocols.
#[derive(Debug, Clone, Copy)]
pub struct ScanFolder<'a> {
    pub path: &'a Path,
    pub basis: Basis,
    /// Whether the commission declares that no scan shows the counts of remote ballots.
    pub has_own_sheets: bool,
}

/// The fate of every file.
#[derive(Debug, Default, Serialize)]
#[must_use]
pub struct ScanReport {
    pub new: usize,
    pub unchanged: usize,
    pub withheld: Vec<String>,
    pub problems: BTreeMap<String, Problem>,
}

struct FoundScan {
    name: String,
    unit: UnitId,
    protocol: RecordId,
    digest: Digest,
}

fn describe(error: impl ToMessage) -> Problem {
    Problem::Other(error.to_message())
}

/// Returns a file name's letters and digits, with a hyphen for anything else, which a file name may be unable to hold.
fn normalise_name(text: &str) -> String {
    text.to_lowercase().replace(|letter: char| !letter.is_alphanumeric(), "-")
}

/// Maps each name that a scan can have to its station, or to `None` if the name fits several.
fn index_names(definition: &Definition) -> BTreeMap<String, Option<u32>> {
    let mut names = BTreeMap::new();
    for number in definition.stations().keys().copied() {
        let code = definition.station_label(number).map(|label| label.code.clone());
        for name in code.into_iter().chain([definition.station_code(number)]) {
            names.entry(normalise_name(&name)).or_insert(Some(number)).take_if(|other| *other != number);
        }
    }
    names
}

impl ScanFolder<'_> {
    /// Records the scans that the ledger lacks, and uploads those that have not been sent from this session's folder.
    pub fn publish(
        &self,
        filing: &mut FilingSession<'_>,
        signer: &dyn Signer,
        progress: Progress<'_>,
    ) -> Result<ScanReport, WorkflowError> {
        let mut report = ScanReport::default();
        let checker = filing.checker(signer.public_key())?;
        let found = self.find_scans(filing, &mut report, progress)?;
        let mut drafts = Vec::new();
        let mut names = Vec::new();
        for scan in found.iter().filter(|scan| !checker.state.has_scan(scan.unit, scan.protocol, &scan.digest)) {
            match checker.draft(Scope::Unit(scan.unit), &ProtocolScan::new(scan.protocol, scan.digest), None) {
                Ok(draft) => {
                    drafts.push(draft);
                    names.push(scan.name.clone());
                }
                Err(problem) => report.problems.extend([(scan.name.clone(), problem)]),
            }
        }
        let outcomes = names.into_iter().zip(filing.file(drafts, signer, progress)?);
        report.problems.extend(outcomes.filter_map(|(name, outcome)| Some((name, outcome.err()?))));
        self.upload(filing, &found, &mut report, progress)?;
        Ok(report)
    }

    /// Reads a file, and removes its metadata.
    fn read(&self, disk: &dyn Disk, name: &str) -> Result<Document, Problem> {
        let bytes = disk.read(&self.path.join(name), SOURCE_BYTES_MAX as u64).map_err(describe)?;
        prepare_document(&[NewPage { is_own_sheet: self.has_own_sheets, ..NewPage::main(&bytes) }]).map_err(describe)
    }

    fn find_scans(
        &self,
        filing: &FilingSession<'_>,
        report: &mut ScanReport,
        progress: Progress<'_>,
    ) -> Result<Vec<FoundScan>, WorkflowError> {
        let disk = &*filing.access.disk;
        let stations = index_names(filing.state().definition());
        let mut names = disk.list(self.path).map_err(|error| WorkflowError::from_file(self.path, error))?;
        names.retain(|name| !name.starts_with(['.', '~']) && !matches!(name.as_str(), "Thumbs.db" | "desktop.ini"));
        names.sort_unstable();
        let mut first_names = BTreeMap::new();
        let mut find = |name: &String| {
            let stem = name.rsplit_once('.').map_or(name.as_str(), |(stem, _)| stem);
            let station = stations.get(&normalise_name(stem)).copied().flatten();
            let unit =
                UnitId { station: station.ok_or_else(|| Problem::UnknownStation { name: stem.to_owned() })?, unit: 1 };
            let protocol =
                filing.state().unit(unit).and_then(|unit| unit.protocol(self.basis)).ok_or(Problem::NoProtocol)?;
            let digest = self.read(disk, name)?.digest();
            if let Some(other) = first_names.insert(digest, name.clone()) {
                return Err(Problem::CopiedScan { other });
            }
            Ok((!protocol.counts.is_empty()).then(|| FoundScan {
                name: name.clone(),
                unit,
                protocol: protocol.id,
                digest,
            }))
        };
        let mut found = Vec::new();
        let mut copied = BTreeMap::new();
        for (name, done) in names.iter().zip(1..) {
            match find(name) {
                Ok(Some(scan)) => found.push(scan),
                Ok(None) => report.withheld.push(name.clone()),
                Err(problem) => {
                    if let Problem::CopiedScan { other } = &problem {
                        copied.insert(other.clone(), Problem::CopiedScan { other: name.clone() });
                    }
                    report.problems.insert(name.clone(), problem);
                }
            }
            progress(done, names.len() as u64);
        }
        // Either of two identical files may be the wrong one, and may show a small station's counts.
        found.retain(|scan| !copied.contains_key(&scan.name));
        report.problems.extend(copied);
        Ok(found)
    }

    fn upload(
        &self,
        filing: &FilingSession<'_>,
        found: &[FoundScan],
        report: &mut ScanReport,
        progress: Progress<'_>,
    ) -> Result<(), WorkflowError> {
        let state = filing.state();
        let access = &filing.access;
        let folder = filing.folder.join(SENT_FOLDER);
        let queue = DocumentQueue::with_layout(Arc::clone(&access.disk), folder, QueueLayout::NotesOnly);
        let named: BTreeMap<_, _> = state.documents().iter().map(|one| ((one.protocol, one.digest), one)).collect();
        for (scan, done) in found.iter().zip(1..) {
            progress(done, found.len() as u64);
            let Some(named) = named.get(&(Some(scan.protocol), scan.digest)) else { continue };
            if queue.is_sent(&named.record, &scan.digest) || state.takedown(&scan.digest).is_some() {
                report.unchanged += 1;
                continue;
            }
            let path = self.path.join(&scan.name);
            let document =
                self.read(&*access.disk, &scan.name).map_err(|error| WorkflowError::from_file(&path, error))?;
            let upload = queue.send(&access.client, named.record, &document, state.document_secrecy(named));
            let outcome = access.runtime.block_on(upload).map_err(|error| WorkflowError::from_file(&path, error))?;
            if let Some(reason) = outcome {
                report.problems.insert(scan.name.clone(), describe(reason));
            } else {
                report.new += 1;
            }
        }
        Ok(())
    }
}
