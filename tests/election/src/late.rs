//! A station whose admissions reach the ledger after the Voting seal.

use crate::planned::{Plan4, member_kinds};
use crate::{World, bodies, id, member_key, unit, voter};
use tamga_ledger::definition::StationLimits;
use tamga_ledger::kinds::{ClosureReason, Counters, HolderClass, KeyRegistration, Phase, StationPhase, UnitClosure};
use tamga_ledger::record::Scope;
use tamga_ledger::verdict::Verdict;

/// Returns a plan under these rules in which a majority of station 1 is larger than the members' quorum.
pub fn plan(rules: u32) -> Plan4 {
    let mut plan = Plan4::new();
    plan.founding.rules = rules;
    plan.extra.station_limits = vec![StationLimits::new(0, 3, 1, 0)];
    plan.extra.station_limits.push(StationLimits::new(1, 5, 1, 0));
    plan
}

/// Returns a closing report of station 1 that states this many voters.
pub fn closing_report(voters: u32) -> StationPhase {
    let counters = Counters { identified_local: voters, ..Counters::default() };
    bodies::phase(Phase::Close, crate::VOTERS_A_STATION, counters, id(&member_key(1, 1)))
}

impl World {
    /// Returns a ledger with a Voting seal. Station 1 admitted its voters 0 and 1, fell silent and was closed by the
    /// commission. Its voter 2 voted at station 3, which its own members closed.
    pub fn sealed_without_courier(plan: &Plan4) -> Self {
        let mut world = Self::open_4(plan, &[1, 3]);
        let kinds = member_kinds();
        let third = world.grant(&member_key(1, 3), HolderClass::Member, Scope::Station(1), &kinds);
        let registration = KeyRegistration { grants: vec![third] };
        assert!(world.by_organisations(&[1, 2], Scope::Election, &registration).is_accepted());
        world.admit(1, 1, 0..2);
        world.admit(3, 1, 2..3);
        world.close_4(3, [1, 0]);
        assert!(
            world
                .by_organisations(&[1], Scope::Unit(unit(1)), &UnitClosure { reason: ClosureReason::Connection.code() })
                .is_accepted()
        );
        assert!(world.seal_voting_4().is_accepted());
        world
    }

    /// Submits an offline identification at `station` of voter `number` of station `home`.
    pub fn identify_offline(&mut self, station: u32, home: u32, number: u32) -> Verdict {
        let submission = self.identification_with(station, home, voter(home, number), 0, Vec::new());
        self.submit(&submission)
    }

    /// Submits station 1's closing report, signed by three of its five seats.
    pub fn close_by_majority(&mut self, voters: u32) -> Verdict {
        let keys = [1, 2, 3].map(|member| member_key(1, member));
        self.record(Scope::Unit(unit(1)), &keys.each_ref(), &closing_report(voters))
    }
}
