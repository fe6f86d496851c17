//! Scans of protocols, and the check that nodes would serve no page with counts that are not public.

use super::World;
use super::truth::FiledProtocol;
use crate::invariants::Symptom;
use crate::story::size;
use tamga_ledger::documents::{MediaType, Page, PageRole};
use tamga_ledger::ids::{Digest, Maybe, RecordId};
use tamga_ledger::kinds::{Countersign, CountersignFinding, ProtocolScan};
use tamga_ledger::record::{Scope, UnitId};

/// An accepted scan, with the version of the protocol that it shows.
pub(crate) struct FiledScan {
    unit: UnitId,
    record: RecordId,
    pictured: FiledProtocol,
}

impl World<'_> {
    /// Has a member name a scan of the protocol in force, whatever that protocol hides.
    pub(super) fn file_scan(&mut self, unit: UnitId) {
        let Some(pictured) = self.units[&unit].filed else { return };
        if self.scenario.is_publication {
            let scan = ProtocolScan::new(pictured.id, Digest(pictured.id.0));
            self.submit(Scope::Unit(unit), &self.members(unit.station), &scan);
            return;
        }
        let body = Countersign {
            target: Maybe(Some(pictured.id)),
            finding: CountersignFinding::Assent.code(),
            lines: Vec::new(),
            counts: Vec::new(),
            photo: Maybe(Some(Digest(pictured.id.0))),
        };
        let mut members = self.members(unit.station);
        members.truncate(1);
        if self.submit(Scope::Unit(unit), &members, &body).is_accepted() {
            let scan = FiledScan { unit, record: self.last_id(), pictured };
            let status = if self.is_served(&scan, PageRole::Main, true) { "public" } else { "withheld" };
            self.coverage.count("scans", status);
            self.scans.push(scan);
        }
    }

    fn is_served(&self, scan: &FiledScan, role: PageRole, is_own_sheet: bool) -> bool {
        self.state().document_named_by(&scan.record).is_some_and(|named| {
            let page = Page { role, is_own_sheet, ..Page::single(named.digest, MediaType::Jpeg, 1) };
            self.state().check_page(named, &page).is_ok()
        })
    }

    /// Returns a violation if a scan's page may be served although it has counts that the ledger hides.
    pub(crate) fn check_scans(&self) -> Option<(Symptom, String)> {
        self.scans.iter().find_map(|scan| {
            let own = self.scenario.shown_cell(scan.unit.station);
            let has_ballots = |cell: usize| size(&scan.pictured.figures.cells[cell]) > 0;
            let hides_own = !scan.pictured.is_shown && own.is_some_and(has_ballots);
            let hides_remote = (0..2).any(|cell| Some(cell) != own && has_ballots(cell));
            let hides_scanner = !self.units[&scan.unit].has_shown_scanner;
            let secrets = [
                (hides_own, PageRole::Main, true, "its own hidden counts"),
                (hides_remote, PageRole::Main, false, "remote ballots"),
                (hides_scanner, PageRole::ScannerReport, true, "its scanner's withheld counts"),
            ];
            secrets.into_iter().find_map(|(is_hidden, role, is_own_sheet, counts)| {
                let is_exposed = is_hidden && self.is_served(scan, role, is_own_sheet);
                is_exposed.then(|| (Symptom::ScanExposesCounts, format!("unit {:?}'s scan shows {counts}", scan.unit)))
            })
        })
    }
}
