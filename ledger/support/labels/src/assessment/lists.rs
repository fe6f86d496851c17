//! Selects from the assessment for the lists of machine differences and of notes.

use std::cmp::Reverse;

use tamga_ledger::assessment::{Source, UnitAssessment, assess_unit};
use tamga_ledger::irregularities::{UnitNote, notes_of};
use tamga_ledger::record::UnitId;
use tamga_ledger::state::State;
use tamga_words::Language;

use super::terms;

/// A difference between a scanner's counts and those of the hand protocol in force.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct MachineDifference {
    /// The unit.
    pub unit: UnitId,
    /// The number of ballots counted differently.
    pub ballots: u64,
    /// The confirmation that has answered the scanner's counts.
    pub answered_by: Option<u64>,
    is_annulled: bool,
}

impl MachineDifference {
    /// Returns a unit's difference, or `None` if the two counts agree or are not both shown.
    #[must_use]
    pub fn from_unit(unit: &UnitAssessment) -> Option<Self> {
        let is_shown = !unit.in_force()?.counts.is_empty();
        // The opening comes before a machine protocol, and is the one that the results use.
        let scanner = unit.accounts.iter().find(|account| account.source == Source::Scanner)?;
        (is_shown && !scanner.counts.is_empty() && scanner.difference > 0).then_some(Self {
            unit: unit.unit,
            ballots: scanner.difference,
            answered_by: scanner.answered_by,
            is_annulled: unit.is_annulled,
        })
    }

    /// Lists the differences of `units`, largest first.
    pub fn list<'a>(units: impl IntoIterator<Item = &'a UnitAssessment>) -> Vec<Self> {
        let mut found: Vec<Self> = units.into_iter().filter_map(Self::from_unit).collect();
        found.sort_by_key(|one| Reverse(one.ballots));
        found
    }

    /// Says why the difference no longer matters. Returns `None` while it does.
    #[must_use]
    pub fn describe_resolution(&self, language: Language) -> Option<String> {
        match self.answered_by {
            Some(leaf) => Some(terms::cite_resolution(leaf, leaf, language)),
            None => self.is_annulled.then(|| language.say("the vote is annulled").to_owned()),
        }
    }
}

/// Returns the notes about a unit, except those about copies that a later entry has answered.
#[must_use]
pub fn open_notes(state: &State, unit: UnitId) -> Vec<UnitNote> {
    let mut notes = notes_of(state, unit);
    let mut assessed = None;
    notes.retain(|note| {
        let UnitNote::EarlierCopyDiffers { leaf } = *note else { return true };
        let accounts = &assessed.get_or_insert_with(|| assess_unit(state, &state.legal(), unit)).accounts;
        !accounts.iter().any(|account| account.leaf == Some(leaf) && account.answered_by.is_some())
    });
    notes
}
