//! Replaces an organisation's lost node. Each signer plans the change from the ledger, and signs nothing else.

use super::{SOURCE_NODES, Tasks};
use crate::record::change::submit::submit_change;
use crate::record::change::{NodeChange, check_in_order, choose_author, read_decision};
use crate::support::error::{CliResult, Failure, library_error, usage_error};
use crate::support::keys::{ElectionMode, load_record_key};
use crate::support::ledger::record_builder;
use crate::support::preview::assign_sequences;
use crate::support::signers::organisation_record_keys;
use crate::support::source::open_source;
use std::path::Path;
use tamga_author::author::{Draft, DraftSet, Share};
use tamga_ledger::kinds::{Governance, NodeKeys, NodeRole, RemovalReason};
use tamga_verify::verify::VerifiedSource;

/// A node that takes the place of its organisation's oldest one.
pub struct Replacement<'a> {
    pub organisation: &'a str,
    pub keys: NodeKeys,
}

impl Tasks<'_> {
    fn with_ledger<T>(&self, work: impl FnOnce(&VerifiedSource<'_>) -> Result<T, Failure>) -> Result<T, Failure> {
        let place = self.place()?;
        let source = open_source(&place.source, self.session)?;
        work(&VerifiedSource::open(&*source, &place.pinned.genesis)?)
    }

    fn plan(&self, replacement: &Replacement<'_>, opened: &VerifiedSource<'_>) -> Result<Vec<Governance>, Failure> {
        let Replacement { organisation, keys } = replacement;
        let registry = opened.trust.registry();
        // The oldest node that was a member when the new one was added, even if it has been removed since.
        let added = registry.get(keys.id).map_or(u64::MAX, |node| node.since_leaf);
        let mut others = registry.iter().filter(|(id, node)| *id != keys.id && node.organisation == *organisation);
        let lost = others.find(|(_, node)| node.removed.is_none_or(|leaf| leaf > added));
        let replaces = lost.map(|(id, _)| (id, RemovalReason::Lost));
        NodeChange { keys: keys.clone(), role: NodeRole::Voter, replaces, standby: None }.plan(opened, self.session)
    }

    /// Returns the highest id that a node of this election has ever had.
    pub fn find_last_node_id(&self) -> Result<u32, Failure> {
        self.with_ledger(|opened| Ok(opened.trust.registry().iter().map(|(id, _)| id).max().unwrap_or(0)))
    }

    /// Drafts the decisions that are left, if there are any. `key` belongs to the first of `signers`.
    pub fn draft_replacement(
        &self,
        replacement: &Replacement<'_>,
        signers: &[String],
        key: &Path,
    ) -> Result<Option<DraftSet>, Failure> {
        self.with_ledger(|opened| {
            let decisions = self.plan(replacement, opened)?;
            if decisions.is_empty() {
                return Ok(None);
            }
            if !opened.trust.policy().satisfied_by_organisations(signers.iter().map(String::as_str)) {
                return Err(usage_error!("cli.too_few_signers", "these organisations are not a quorum: choose more"));
            }
            let signers = choose_author(&opened.trust, organisation_record_keys(opened, signers)?);
            let builder = record_builder(opened);
            let drafts = decisions.iter().map(|decision| builder.governance(&signers, decision));
            let drafts: Vec<Draft> = drafts.collect::<Result<_, _>>().map_err(library_error)?;
            check_in_order(&opened.trust, &drafts, self.session)?;
            let key = load_record_key(key, ElectionMode::from_trust(&opened.trust), &self.passphrase(), self.session)?;
            let drafts = assign_sequences(opened, drafts, (None, Some(&key)), self.session)?;
            DraftSet::new(drafts).map(Some).map_err(library_error)
        })
    }

    /// Signs the drafts if they are exactly the decisions that this replacement needs.
    pub fn sign_replacement(
        &self,
        replacement: &Replacement<'_>,
        set: &DraftSet,
        key: &Path,
    ) -> Result<Vec<Share>, Failure> {
        let expected = self.with_ledger(|opened| self.plan(replacement, opened))?;
        let election = self.place()?.pinned.genesis;
        let read = |draft: &Draft| read_decision(draft.record()).filter(|_| draft.record().election == election);
        if set.drafts().iter().map(read).collect::<Option<Vec<_>>>() != Some(expected) {
            return Err(usage_error!(
                "cli.unexpected_decision",
                "this draft is not the next step of the replacement, so it was not signed"
            ));
        }
        let key = load_record_key(
            key,
            ElectionMode::from_pins(&election, &**self.session.disk()),
            &self.passphrase(),
            self.session,
        )?;
        set.sign_with(key.signer()).map_err(library_error)
    }

    /// Submits the decisions, and waits until the last one is published. `signatures` has a list for each signer.
    pub fn submit_replacement(&self, set: DraftSet, signatures: &[Vec<Share>]) -> CliResult {
        let signed = set.merge(signatures).map_err(library_error)?;
        self.with_ledger(|opened| submit_change((&signed, true), opened, &SOURCE_NODES, self.session))
    }
}
