//! Checks requests to register keys. One bad request would make the ledger reject the whole record.

use crate::author::{GrantFault, check_grant};
use std::collections::BTreeMap;
use tamga_ledger::definition::Definition;
use tamga_ledger::ids::ElectionId;
use tamga_ledger::kinds::KeyGrant;
use tamga_ledger::record::Scope;
use tamga_words::Language;

/// Why the ledger would reject a request to register a key.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum KeyRequestProblem {
    /// A key of this class cannot have this scope.
    Scope,
    /// The proof of possession does not verify.
    Possession,
    /// The election has no such station, unit, constituency or territory.
    UnknownPlace,
    /// An earlier request in the list has the same key.
    Repeated {
        /// The index of the earlier request with the same key.
        first: usize,
    },
}

impl KeyRequestProblem {
    /// Describes the problem.
    #[must_use]
    pub const fn describe(self, language: Language) -> &'static str {
        match self {
            Self::Scope => language.say("a key of this class cannot have this scope"),
            Self::Possession => language.say("the request was made for another election, or is damaged"),
            Self::UnknownPlace => language.say("the election's definition has no such place"),
            Self::Repeated { .. } => language.say("another request has the same key"),
        }
    }
}

/// Checks key registration requests, and returns the index of each invalid one with its problem. If `definition` is
/// `None`, this does not check that each key's scope exists.
#[must_use]
pub fn check_key_requests(
    election: &ElectionId,
    definition: Option<&Definition>,
    grants: &[KeyGrant],
) -> Vec<(usize, KeyRequestProblem)> {
    let mut seen = BTreeMap::new();
    let mut check = |index: usize, grant: &KeyGrant| match check_grant(election, grant) {
        Err(GrantFault::Place) => Some(KeyRequestProblem::Scope),
        Err(GrantFault::Possession) => Some(KeyRequestProblem::Possession),
        Ok(()) if definition.is_some_and(|known| !scope_exists(known, grant)) => Some(KeyRequestProblem::UnknownPlace),
        Ok(()) => seen.insert(grant.key.id(), index).map(|first| KeyRequestProblem::Repeated { first }),
    };
    grants.iter().enumerate().filter_map(|(index, grant)| Some((index, check(index, grant)?))).collect()
}

fn scope_exists(definition: &Definition, grant: &KeyGrant) -> bool {
    if let Some(territory) = grant.territory() {
        return definition.territory(territory).is_some();
    }
    match grant.scope {
        Scope::Election => true,
        Scope::Constituency(number) => definition.constituency(number).is_some(),
        Scope::Station(number) => definition.station(number).is_some(),
        Scope::Unit(unit) => definition.has_unit(unit),
    }
}
