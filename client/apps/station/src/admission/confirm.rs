//! Decides how a typed number is confirmed. An admission cannot be undone, so one wrong digit would otherwise cost a
//! stranger their vote.

use super::Admission;
use super::online::REGISTRY_WITHIN;
use tamga_author::registry::PersonalNumber;
use tamga_ledger::kinds::{Code, IdentificationMethod};
use tamga_registry::{AttestationRequest, SurnameCheck, SurnameStart};
use tokio::time::timeout;

/// How the clerk confirms that a personal number belongs to the person at the desk.
#[derive(Clone, PartialEq, Eq)]
pub(crate) enum Confirmation {
    /// Compare this name, which comes from the station's own voter list, with the voter's identity document.
    Name(String),
    /// The clerk types the first letters of the voter's surname, and the registry checks them.
    Surname,
    /// The clerk retypes the voter's personal number, because there is no name to check it against.
    Retype,
}

impl Admission {
    /// Returns how the clerk must confirm a personal number, or `None` if the desk cannot admit that voter now.
    pub(crate) fn confirmation_for(&self, number: &PersonalNumber) -> Option<Confirmation> {
        let day = self.context.day();
        if !day.is_open() || self.context.is_corrected() || self.answer_for_other_desks(number).is_some() {
            return None;
        }
        if let Some(name) = self.listed_name(number) {
            return Some(Confirmation::Name(name));
        }
        if day.is_offline() {
            return self.voter_list()?.find(number).map(|_| Confirmation::Retype);
        }
        Some(if self.attestor.as_ref()?.can_check_surnames() { Confirmation::Surname } else { Confirmation::Retype })
    }

    /// Whether the desk has the station's list, and the number is not on it.
    pub(crate) fn is_missing_from_list(&self, number: &PersonalNumber) -> bool {
        self.voter_list().is_some_and(|list| list.find(number).is_none())
    }

    /// Returns the voter's name, if the station's own list has it.
    pub(crate) fn listed_name(&self, number: &PersonalNumber) -> Option<String> {
        self.voter_list()?.name_of(number).map(str::to_owned)
    }

    /// Asks the registry whether the voter's surname begins with the given letters. Returns `None` if the registry
    /// cannot be reached.
    pub(crate) async fn check_surname(
        &self,
        number: &PersonalNumber,
        start: &SurnameStart,
        method: Code<IdentificationMethod>,
    ) -> Option<SurnameCheck> {
        let request = AttestationRequest { unit: self.context.unit(), device: self.context.device_id(), method };
        let check = self.attestor.as_ref()?.check_surname(number, start.as_str(), request);
        timeout(REGISTRY_WITHIN, check).await.ok()?.ok()
    }
}
