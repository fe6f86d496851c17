//! Routine records that change no ballot. They must leave every invariant intact.

use super::{World, organisations};
use crate::scenario::ROLL;
use tamga_ledger::ids::{Digest, Maybe, RecordId};
use tamga_ledger::kinds::{
    AmendmentBasis, Custody, CustodyEvent, EquipmentKind, HolderClass, KeyRegistration, Kind, ProtocolNotice,
    RefusalCount, RefusalSummary, RollAmendment, Takedown,
};
use tamga_ledger::record::Scope;
use tamga_test_election as kit;

impl World<'_> {
    pub(super) fn file_routine_records(&mut self) {
        let amendment = RollAmendment {
            list_version: 1,
            basis: AmendmentBasis::LeftOut.code(),
            document: Maybe(Some(Digest([7; 32]))),
            removed: Vec::new(),
            added: kit::tag(kit::voter(1, ROLL)).roll_leaf().0.to_vec(),
            total: ROLL + 1,
        };
        self.submit(Scope::Station(1), &[kit::registry_key()], &amendment);

        // The added voter is identified, but leaves without a ballot.
        let unit = kit::unit(1);
        if self.identify(unit, &self.keys.devices[&unit].clone(), 1, ROLL, true).is_accepted() {
            self.void_admission(unit, &self.members(1));
        }

        let custodians = [kit::key(48_001), kit::key(48_002)];
        let grant = |key| self.ledger.grant(key, HolderClass::Custodian, Scope::Election, &[Kind::Custody]);
        let registration = KeyRegistration { grants: custodians.iter().map(grant).collect() };
        self.submit(Scope::Election, &organisations(&[1, 2]), &registration);
        let custody = Custody {
            item: EquipmentKind::Printer.code(),
            serial: "P-1".to_owned(),
            event: CustodyEvent::Enter.code(),
            from: Maybe(None),
            to: Maybe(None),
            seals: Vec::new(),
            checks: 0,
            place: String::new(),
            key: Maybe(None),
        };
        self.submit(Scope::Election, &custodians, &custody);

        let rows = vec![RefusalCount { author: Maybe(None), code: "malformed".to_owned(), count: 1 }];
        let summary = RefusalSummary { node: 1, from_ms: kit::NOON_MS - 1, until_ms: kit::NOON_MS, rows };
        self.submit(Scope::Election, &[kit::promise_key(1)], &summary);
        self.submit(Scope::Unit(unit), &self.members(1), &ProtocolNotice { protocol: RecordId([8; 32]) });
        self.submit(Scope::Election, &organisations(&[2]), &Takedown::new(Digest([9; 32]), "personal data"));
    }
}
