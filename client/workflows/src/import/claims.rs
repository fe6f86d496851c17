//! Lists the facts for an export's notes: its new differences, and the earlier ones that it answers.
//!
//! A difference is a claim about a named place, and outlives the export that made it. Ballots that no row names, such
//! as those of an unreadable row, are claims of their kind of table. The next whole table of that kind replaces them.

use super::ImportRequest;
use super::waiting::precedes_hand_count;
use std::collections::{BTreeMap, BTreeSet};
use tamga_ledger::ids::Digest;
use tamga_ledger::kinds::Basis;
use tamga_ledger::record::Scope;
use tamga_ledger::state::{ExportFact, ExportPlace, State};

/// Stands for a constituency that the table does not show.
pub(super) const ANY_CONSTITUENCY: u32 = 0;
/// The start of the name under which a kind of table claims its nameless ballots.
const NAMELESS_PREFIX: &str = "(nameless-";

/// The differences between one export and the ledger.
pub(super) struct ExportClaims<'a> {
    state: &'a State,
    request: &'a ImportRequest,
    export: Digest,
    differing: BTreeMap<ExportPlace, u64>,
    answered: BTreeSet<ExportPlace>,
    /// The names of the rows that are stations of the ledger after this import.
    filed_names: BTreeSet<String>,
    /// The constituencies in which the export has a station that the ledger has not had.
    reopened: BTreeSet<u32>,
}

impl<'a> ExportClaims<'a> {
    pub(super) const fn new(state: &'a State, request: &'a ImportRequest, export: Digest) -> Self {
        Self {
            state,
            request,
            export,
            differing: BTreeMap::new(),
            answered: BTreeSet::new(),
            filed_names: BTreeSet::new(),
            reopened: BTreeSet::new(),
        }
    }

    fn to_place(&self, scope: Scope) -> Option<ExportPlace> {
        match scope {
            Scope::Constituency(number) => Some(ExportPlace::Remote(self.request.basis, number)),
            other => Some(ExportPlace::Station(self.request.basis, other.station()?)),
        }
    }

    fn name_nameless(&self) -> String {
        let kind = if self.request.is_remote { "remote-" } else { "" };
        let basis = if self.request.basis == Basis::Hand { "hand" } else { "scanner" };
        format!("{NAMELESS_PREFIX}{kind}{basis})")
    }

    /// Notes that the export has `ballots` for a station or a remote total, and differs from the ledger there.
    pub(super) fn add_difference(&mut self, scope: Scope, ballots: u64) {
        if let Some(place) = self.to_place(scope) {
            let most = self.differing.entry(place).or_default();
            *most = ballots.max(*most);
        }
    }

    /// Notes the ballots of a row that is no station of the ledger. `name` is empty if nothing names them.
    pub(super) fn add_unknown(&mut self, constituency: u32, name: &str, ballots: u64) {
        let name = if name.is_empty() { self.name_nameless() } else { ExportPlace::spell_name(name) };
        let sum = self.differing.entry(ExportPlace::Row(constituency, name)).or_default();
        *sum = sum.saturating_add(ballots);
    }

    /// Notes that the export has the figures in force for a place. Returns whether an earlier claim stays unanswered.
    ///
    /// Once the list is complete, an answer can settle the result. An older file must not give it by accident, so the
    /// user has to give a reason, or call the list complete again. A scanner's row that only waited for the hand count
    /// has not differed from anything.
    pub(super) fn add_agreement(&mut self, scope: Scope, constituency: u32) -> bool {
        let Some(place) = self.to_place(scope) else { return false };
        let Some(claim) = self.state.export_claim(&place) else { return false };
        let is_deliberate = self.request.reason.is_some() || self.request.completeness.is_whole();
        let has_waited = self.request.basis == Basis::Machine && precedes_hand_count(self.state, scope, claim.leaf);
        let answers =
            is_deliberate || has_waited || claim.export == self.export || !self.state.has_complete_list(constituency);
        self.answered.extend(answers.then_some(place));
        !answers
    }

    pub(super) fn is_answered(&self, scope: Scope) -> bool {
        self.to_place(scope).is_some_and(|place| self.answered.contains(&place))
    }

    pub(super) fn add_filed_name(&mut self, name: &str) {
        self.filed_names.insert(ExportPlace::spell_name(name));
    }

    /// Notes that the list of stations has lacked one in this constituency.
    pub(super) fn reopen_list(&mut self, constituency: u32) {
        self.reopened.insert(constituency);
    }

    /// Returns whether the export may have a station that is not on the ledger's list.
    pub(super) fn has_unknown_rows(&self) -> bool {
        self.differing.keys().any(|place| matches!(place, ExportPlace::Row(..)))
    }

    /// Answers the earlier claims about rows that are now filed, or that this export replaces. `is_whole` says that it
    /// lacks no published place. Returns the names of the rows that stay unanswered although the export lacks them.
    pub(super) fn answer_earlier_rows(&mut self, is_whole: bool) -> Vec<String> {
        let nameless = self.name_nameless();
        let mut unanswered = Vec::new();
        for (constituency, name, claim) in self.state.unfiled_rows() {
            let place = ExportPlace::Row(constituency, name.to_owned());
            if self.differing.contains_key(&place) {
                continue;
            }
            // The same file, read again with better options, replaces its own claims.
            if self.filed_names.contains(name) || claim.export == self.export || (is_whole && name == nameless) {
                self.answered.insert(place);
            } else if !name.starts_with(NAMELESS_PREFIX) {
                unanswered.push(name.to_owned());
            }
        }
        unanswered
    }

    /// Lists the facts that put the result in doubt. They precede the protocols, so that no checkpoint has those alone.
    pub(super) fn list_doubts(&self) -> Vec<ExportFact> {
        let is_complete = |number: &&u32| {
            let all = self.state.definition().constituencies().iter().map(|one| one.number);
            let mut meant = all.filter(|own| [ANY_CONSTITUENCY, *own].contains(number));
            meant.any(|own| self.state.has_complete_list(own))
        };
        let is_new = |(place, _): &(&ExportPlace, &u64)| {
            self.state.export_claim(place).is_none_or(|claim| claim.export != self.export)
        };
        let has_grown = |(place, ballots): &(&ExportPlace, &u64)| {
            self.state.export_claim(place).is_some_and(|claim| claim.ballots < (**ballots).min(ExportFact::BALLOTS_MAX))
        };
        let differing = self.differing.iter().filter(|one| is_new(one) || has_grown(one));
        let differing = differing.map(|(place, ballots)| ExportFact::Differs(place.clone(), *ballots));
        self.reopened.iter().filter(is_complete).map(|number| ExportFact::ListOpen(*number)).chain(differing).collect()
    }

    /// Lists the facts that end a doubt. They follow the protocols.
    pub(super) fn list_answers(&self) -> Vec<ExportFact> {
        self.answered.iter().cloned().map(ExportFact::Agrees).collect()
    }
}
