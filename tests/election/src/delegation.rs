//! Delegated keys of rules version 5.

use crate::founding::organisation_name;
use crate::{World, public};
use ed25519_dalek::SigningKey;
use tamga_ledger::kinds::{DelegatedGrant, Delegation};
use tamga_ledger::record::{Scope, UnitId};
use tamga_ledger::sign::{Domain, sign};
use tamga_ledger::verdict::Verdict;

impl World {
    /// Returns the grant that lets `key` sign audit counts of `units` for an organisation.
    pub fn delegated_grant(&self, organisation: u32, key: &SigningKey, units: &[UnitId]) -> DelegatedGrant {
        let name = organisation_name(organisation);
        let message = DelegatedGrant::possession_message(&self.state.election_id(), &public(key), &name);
        DelegatedGrant::for_audit_board(public(key), sign(key, Domain::Possession, &message), units.iter().copied())
    }

    /// Has an organisation delegate `key` for audit counts of `units`.
    pub fn delegate(&mut self, organisation: u32, key: &SigningKey, units: &[UnitId]) -> Verdict {
        let grants = vec![self.delegated_grant(organisation, key, units)];
        let body = Delegation::new(organisation_name(organisation), grants);
        self.by_organisations(&[organisation], Scope::Election, &body)
    }
}
