//! Decides which of a unit's protocols must be in force, from the acts and the order of signing alone.

use super::World;
use super::truth::FiledProtocol;
use crate::invariants::Symptom;
use crate::oracle::Law;
use tamga_ledger::kinds::Basis;
use tamga_ledger::record::UnitId;

impl World<'_> {
    /// Returns whether the unit owes a recount. Before version 6, any later protocol answers an order.
    pub(crate) fn awaits_recount(&self, unit: UnitId, law: &Law) -> bool {
        let Some(order) = law.recount_order(unit) else { return false };
        let answers = |filed: FiledProtocol| match self.state().rules() {
            ..6 => filed.earlier_acts > order,
            _ => filed.order == Some(order),
        };
        !self.units[&unit].filed.is_some_and(answers)
    }

    /// Checks that a protocol that the ledger has just accepted was entitled to replace the one in force.
    pub(super) fn check_precedence(&mut self, unit: UnitId, new: &FiledProtocol) {
        let Some(old) = self.units[&unit].filed.filter(|_| self.state().rules() >= 5) else { return };
        let law = self.law();
        let is_awaited = self.awaits_recount(unit, &law);
        let fault = if new.sequence < old.sequence {
            "an older printout replaces the protocol"
        } else if new.order.is_none() && (is_awaited || old.order.is_some_and(|order| law.is_in_force(order))) {
            "an ordinary protocol takes the place of the ordered recount"
        } else if law.confirms(old.id) && !is_awaited && !new.author.transcribes() && !self.scenario.is_publication {
            "members replace the confirmed protocol"
        } else {
            return;
        };
        self.violate(Symptom::WrongProtocolInForce, format!("{fault} of unit {unit:?}"));
    }

    /// Since version 6, a recount is in force only while its order is, unless the unit has no other protocol.
    pub(super) fn restore_protocols(&mut self) {
        if self.state().rules() < 6 {
            return;
        }
        let law = self.law();
        for unit in self.scenario.units() {
            let truth = self.units.get_mut(&unit).unwrap();
            for version in &mut truth.versions {
                version.is_overturned = version.order.is_some_and(|order| law.overturns(order));
            }
            let stands = |version: &&FiledProtocol| version.order.is_none_or(|order| law.is_in_force(order));
            // An ordinary protocol replaces earlier recounts for good, so a reinstated order needs a new one.
            let ordinary = truth.versions.iter().rposition(|version| version.order.is_none()).unwrap_or(0);
            let latest = truth.versions[ordinary..].iter().filter(stands).max_by_key(|version| version.order);
            let Some(due) = latest.copied().or(truth.filed) else { continue };
            if truth.filed.replace(due).is_some_and(|filed| filed.id != due.id) {
                self.coverage.count("recounts", "set aside or reinstated");
            }
            let in_force = self.state().unit(unit).and_then(|recorded| recorded.protocol(Basis::Hand));
            if in_force.is_none_or(|protocol| protocol.id != due.id) {
                self.violate(
                    Symptom::WrongProtocolInForce,
                    format!("unit {unit:?}'s recount does not follow its order"),
                );
            }
        }
    }
}
