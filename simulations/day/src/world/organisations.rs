//! The records that organisations and territorial commissions sign.

use super::{Desk, World};
use crate::error::{OutOfOrder, RunResult};
use crate::untidy::UNTIDY_CONSTITUENCY;
use ed25519_dalek::SigningKey;
use std::collections::BTreeSet;
use tamga_author::author::results_seal;
use tamga_ledger::definition::Territory;
use tamga_ledger::documents::Document;
use tamga_ledger::kinds::{ActEffect, Basis, Code, Holder, HolderClass, Holders, Issuer, KeyGrant, LegalAct};
use tamga_ledger::record::{Scope, UnitId};
use tamga_ledger::state::State;
use tamga_ledger::submission::Submission;
use tamga_ledger::summary::compute_territorial_table;
use tamga_ledger::tally::{Remedy, results_digest};
use tamga_ledger::testing::certain_results;
use tamga_ledger::tree::TreeHead;

/// The number of holders. Each holder belongs to a different organisation. The first belongs to the commission.
pub const HOLDERS: usize = 3;
/// The number of holders needed to open a total.
pub const THRESHOLD: u8 = 2;
/// The reference number of the first act. The confirmations follow it.
const WITHDRAWAL_NUMBER: u32 = 1;

impl World {
    /// Returns the key of the organisation that adds the second signature to the commission's records.
    fn second_signer(&self) -> RunResult<&SigningKey> {
        Ok(self.organisations.get(1).ok_or(OutOfOrder("no second organisation"))?)
    }

    /// Returns the names of the organisations that act as holders.
    pub fn holder_organisations(&self) -> impl Iterator<Item = &str> {
        self.trust.election().organisations.iter().take(HOLDERS).map(|organisation| organisation.name.as_str())
    }

    /// Builds the record that names the holders, signed by all organisations.
    pub fn name_holders(&self, holders: Vec<Holder>) -> RunResult<Submission> {
        let signers: Vec<&SigningKey> = self.organisations.iter().collect();
        Ok(self.scribe.write(Scope::Election, &signers, &Holders { threshold: THRESHOLD, holders })?)
    }

    /// Returns the territories whose commissions sign records. In a parliamentary election, none do.
    pub(crate) fn signing_territories(&self) -> &[Territory] {
        if self.definition.constituencies().len() == 1 { self.definition.territories() } else { &[] }
    }

    /// Returns the requests to register the keys of the registry and of the territorial commissions.
    #[must_use]
    pub fn national_grants(&self) -> Vec<KeyGrant> {
        let election = self.scribe.election();
        let territories = self.signing_territories().iter();
        let territorial = territories.map(|territory| self.keys.territory_grant(election, territory.number));
        std::iter::once(self.keys.registry_grant(election)).chain(territorial).collect()
    }

    /// Returns the requests to register a unit's keys. Its scanner gets none, because the members may only sign the
    /// counts of a scanner that has no key of its own. A mobile box has the members of its polling room.
    #[must_use]
    pub fn station_grants(&self, desk: &Desk) -> Vec<KeyGrant> {
        if desk.unit.is_mobile() {
            return vec![self.keys.device_grant(self.scribe.election(), desk.unit)];
        }
        let mut grants = self.keys.station_grants(self.scribe.election(), desk.unit.station);
        grants.retain(|grant| grant.class != HolderClass::Scanner);
        grants
    }

    /// Builds the records that register these keys. Their author is the commission of `territory`, or the central
    /// commission if that is `None`.
    pub fn register_keys(&self, territory: Option<u32>, grants: &[KeyGrant]) -> RunResult<Vec<Submission>> {
        let author = territory.map_or_else(|| self.commission.clone(), |number| self.keys.territory(number));
        Ok(self.scribe.register_keys_jointly(&[&author, self.second_signer()?], grants)?)
    }

    /// Builds a territorial commission's summary table from the protocols in an audited state.
    pub(crate) fn territorial_table(&self, state: &State, territory: u32) -> RunResult<Submission> {
        let table = compute_territorial_table(state, territory, 1, &self.form, &state.legal());
        Ok(self.scribe.write(Scope::Election, &[&self.keys.territory(territory)], &table)?)
    }

    /// Builds the acts in which the commission and a second organisation confirm the hand protocols that the ledger
    /// cannot corroborate. They confirm a protocol only if its station counted the ballots honestly.
    /// Each act comes with the document that it names.
    pub fn confirm_protocols(&self, state: &State) -> RunResult<Vec<(Submission, Document)>> {
        let causes = certain_results(state).into_iter().flat_map(|result| result.bound.causes);
        let unconfirmed = causes.filter(|cause| cause.remedy == Remedy::Confirmation).flat_map(|cause| cause.units);
        let mut units: BTreeSet<UnitId> = unconfirmed.map(|listed| listed.unit).collect();
        units.retain(|unit| !self.falsifies(unit.station));
        let confirm = |(unit, number): (UnitId, u32)| {
            let protocol = state.unit(unit).and_then(|recorded| recorded.protocol(Basis::Hand));
            let protocol = protocol.ok_or(OutOfOrder("a confirmation before the hand protocol"))?.id;
            let text = format!("Demo: the ballots of station {} match its signed voter list.\n", self.name_unit(unit));
            self.enact(number, Scope::Unit(unit), ActEffect::Confirm { protocol }, &text)
        };
        units.into_iter().zip(WITHDRAWAL_NUMBER + 1..).map(confirm).collect()
    }

    /// Returns the position of the candidate who withdraws after the ballots are printed. Nobody leaves a second round.
    pub(crate) fn find_withdrawing_candidate(&self, constituency: u32) -> Option<u32> {
        let withdraws = constituency == UNTIDY_CONSTITUENCY && !self.definition.is_second_round();
        // The least popular candidate stays, to receive the votes that stations falsify.
        let index = *self.population.rank_candidates(constituency).iter().rev().nth(1).filter(|_| withdraws)?;
        Some(index as u32 + 1)
    }

    /// Builds the act that records a candidate's withdrawal, if there is one, with the document that it names.
    pub fn withdraw_candidate(&self) -> RunResult<Option<(Submission, Document)>> {
        let Some(position) = self.find_withdrawing_candidate(UNTIDY_CONSTITUENCY) else { return Ok(None) };
        let ballot_number = self.definition.ballot_number(UNTIDY_CONSTITUENCY, position);
        let text = format!("Demo: candidate {ballot_number} has withdrawn.\n");
        let scope = Scope::Constituency(UNTIDY_CONSTITUENCY);
        self.enact(WITHDRAWAL_NUMBER, scope, ActEffect::Withdraw { position }, &text).map(Some)
    }

    /// Builds an act and its document with this text. A second organisation joins the commission in a confirmation.
    /// Any other act needs a quorum, or else it would be the commission's word alone.
    fn enact(&self, number: u32, scope: Scope, effect: ActEffect, text: &str) -> RunResult<(Submission, Document)> {
        let document = Document::from_file(text.as_bytes())?;
        let signers = match effect {
            ActEffect::Confirm { .. } => vec![&self.commission, self.second_signer()?],
            _ => self.organisations.iter().collect(),
        };
        let act = LegalAct {
            number: number.to_string(),
            date: crate::definition::decree().date.clone(),
            issuer: Issuer::Central.code(),
            issuer_number: 0,
            effect,
            effective_ms: 0,
            final_act: Code::FALSE,
            document: document.digest(),
        };
        Ok((self.scribe.write(scope, &signers, &act)?, document))
    }

    /// Builds the Results seal from an audited state, signed by the commission and a second organisation.
    pub fn seal_results_jointly(&self, state: &State, head: &TreeHead) -> RunResult<Submission> {
        let seal = results_seal(head, results_digest(state, self.now_ms()));
        let signers = [&self.commission, self.second_signer()?];
        let draft = self.scribe.draft(Scope::Election, &signers.map(tamga_ledger::sign::public_key), &seal)?;
        Ok(draft.with_claim(state, self.now_ms())?.sign(&signers)?)
    }
}
