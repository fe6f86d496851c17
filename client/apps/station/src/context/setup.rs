//! Tracks how the station's units count: with a scanner, without one, or not at all.
//!
//! UnitSetup records are kept among the journal's reports, whether they were signed here or elsewhere.

use super::reports::ReportBody;
use super::{DeskError, ReportOutcome, UnitContext};
use crate::storage::{Day, MemberReport};
use tamga_ledger::ids::RecordId;
use tamga_ledger::kinds::{Content, Kind, Setup, UnitSetup};
use tamga_ledger::record::{Record, Scope, UnitId};
use tamga_ledger::sign::Signer;
use tamga_ledger::tree::LeafIndex;

/// The offset added to a [`Setup`] value when it is stored in [`MemberReport::phase`], so that it cannot collide with a
/// phase number.
const SETUP_OFFSET: u8 = 100;

impl MemberReport {
    /// If this report is a `UnitSetup` record, returns the unit's number and the reported setup (for example, that the
    /// scanner has failed).
    #[must_use]
    pub fn setup(&self) -> Option<(u32, Setup)> {
        let setup = Setup::from_number(self.phase.checked_sub(SETUP_OFFSET)?)?;
        Some((self.named.as_ref()?.first()?.parse().ok()?, setup))
    }

    pub(crate) fn with_setup(self, unit: UnitId, setup: Setup) -> Self {
        Self { phase: SETUP_OFFSET + setup as u8, named: Some(vec![unit.unit.to_string()]), ..self }
    }
}

impl Day {
    /// Returns what the `UnitSetup` records say about one of the station's units, oldest first. Rejected records are
    /// skipped.
    fn setups(&self, unit: UnitId) -> impl DoubleEndedIterator<Item = Setup> {
        let setups = self.reports.iter().filter(|report| report.refusal == 0).filter_map(MemberReport::setup);
        setups.filter(move |(number, _)| *number == unit.unit).map(|(_, setup)| setup)
    }

    /// Whether the members have reported that the unit's scanner failed.
    pub(crate) fn has_scanner_failed(&self, unit: UnitId) -> bool {
        self.setups(unit).any(|setup| setup == Setup::ScannerFailed)
    }

    /// Adds an accepted `UnitSetup` record to the station's list of reports. Ignores any record that is of another
    /// kind, is already listed or concerns another station.
    pub(crate) fn apply_setup(&mut self, id: RecordId, record: &Record, at_ms: u64, leaf: LeafIndex, station: u32) {
        let Scope::Unit(unit) = record.scope else { return };
        let is_known = self.reports.iter().any(|report| report.record == id);
        if !record.is_kind(Kind::UnitSetup) || unit.station != station || is_known {
            return;
        }
        let Some(setup) = Content::decode_as::<UnitSetup>(record).ok().and_then(|body| body.setup.known()) else {
            return;
        };
        let leaf = Some(leaf.get());
        let report = MemberReport {
            record: id,
            phase: 0,
            at_ms,
            leaf,
            refusal: 0,
            elsewhere: Some(true),
            about: None,
            named: None,
        };
        self.reports.push(report.with_setup(unit, setup));
    }
}

impl UnitContext {
    pub(crate) fn has_scanner(&self) -> bool {
        let day = self.day();
        let declared = day.setups(self.unit()).rfind(|setup| matches!(setup, Setup::Scanner | Setup::NoScanner));
        declared.map_or_else(|| self.definition().has_scanner(self.unit()), |setup| setup == Setup::Scanner)
    }

    pub(crate) fn can_report_scanner_failure(&self) -> bool {
        let has_failed = self.day().has_scanner_failed(self.unit());
        self.has_scanner() && !has_failed && !self.scanner_count().is_signed()
    }

    pub(crate) fn mobile_boxes(&self) -> Vec<UnitId> {
        if self.unit().is_mobile() {
            return Vec::new();
        }
        let day = self.day();
        let units = self.station().units.iter().map(|unit| UnitId { station: self.unit().station, unit: *unit });
        units.filter(|unit| unit.is_mobile() && !day.setups(*unit).any(|setup| setup == Setup::Unused)).collect()
    }

    pub(crate) async fn report_scanner_failure(&self, members: &[&dyn Signer]) -> Result<ReportOutcome, DeskError> {
        self.sign(members, ReportBody::Setup(self.unit(), Setup::ScannerFailed)).await
    }

    pub(crate) async fn report_unused_box(
        &self,
        members: &[&dyn Signer],
        unit: UnitId,
    ) -> Result<ReportOutcome, DeskError> {
        self.sign(members, ReportBody::Setup(unit, Setup::Unused)).await
    }
}
