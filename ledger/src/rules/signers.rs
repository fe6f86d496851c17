//! Checks of rules version 4 on which organisations and territorial commissions have signed a record.
//!
//! The common checks have already ensured that each signer is registered, valid, and allowed the kind and scope.

use super::keys::{HolderClass, KeyEntry};
use crate::ids::KeyId;
use crate::record::Record;
use crate::state::State;
use crate::verdict::Refusal;

impl State {
    /// Returns whether this is the commission's current record key, or a key that the commission has delegated.
    pub(super) fn is_commission(&self, key: &KeyId) -> bool {
        let commission = self.election.as_ref().and_then(|election| election.organisations.first());
        commission.is_some_and(|commission| self.signs_for(&commission.name, key))
    }

    /// Returns whether `key` is the organisation's current record key, or a key that it has delegated.
    pub(super) fn signs_for(&self, organisation: &str, key: &KeyId) -> bool {
        match self.signers.keys.get(key).and_then(KeyEntry::delegation) {
            Some(rights) => rights.organisation == organisation,
            None => self.record_key(organisation).is_some_and(|own| own.id() == *key),
        }
    }

    /// Returns the territory of a territorial commission's key, or `None` for any other key.
    pub(super) fn territory_of_key(&self, key: &KeyId) -> Option<u32> {
        self.signers.keys.get(key)?.territory()
    }

    /// Checks that at least two organisations signed the record, and that there are no other signers. The signers must
    /// also either include the commission or form a quorum.
    pub(super) fn check_two_organisations(&self, record: &Record) -> Result<(), Refusal> {
        if self.signer_class(record)? != HolderClass::Organisation {
            return Err(Refusal::KeyNotAuthorised);
        }
        if !record.signers.iter().any(|key| self.is_commission(key)) && self.check_quorum(record).is_err() {
            return Err(Refusal::KeyNotAuthorised);
        }
        if record.signers.len() < 2 { Err(Refusal::SecondSignatureMissing) } else { Ok(()) }
    }

    /// Checks that the record's only signer is the commission or a territorial commission.
    ///
    /// Only use this for records about a station or a unit. For any other scope, the general authority checks do not
    /// restrict a territorial commission to its own stations.
    pub(super) fn check_commission_or_territory(&self, record: &Record) -> Result<(), Refusal> {
        self.check_commission(record).or_else(|_| self.check_single(record, HolderClass::Territorial).map(drop))
    }
}
