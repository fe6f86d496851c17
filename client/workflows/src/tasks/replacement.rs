//! The three decisions that replace an organisation's lost node: add the new one, remove the lost one, and list the new
//! cosigner key in the trust policy. Each signer derives the next decision from the ledger, and signs nothing else.

use super::Tasks;
use crate::record::family::CommandFamily;
use crate::record::submit::submit_to_source;
use crate::support::error::{CliResult, Failure, library_error, usage_error};
use crate::support::keys::load_record_key;
use crate::support::ledger::record_builder;
use crate::support::preview::number_draft;
use crate::support::signers::organisation_record_keys;
use crate::support::source::open_source;
use std::path::Path;
use tamga_author::author::{Draft, Share, node_add, node_remove, policy_text};
use tamga_ledger::kinds::{Body as _, Governance, Kind, NodeKeys, NodeRole, RemovalReason};
use tamga_verify::verify::VerifiedSource;

/// A node that takes the place of its organisation's oldest one.
pub struct Replacement<'a> {
    pub organisation: &'a str,
    pub keys: NodeKeys,
}

impl Replacement<'_> {
    fn find_decision(&self, opened: &VerifiedSource<'_>) -> Result<Option<Governance>, Failure> {
        let registry = opened.trust.registry();
        let Some(added) = registry.member(self.keys.id).filter(|node| node.organisation == self.organisation) else {
            return Ok(Some(node_add(self.organisation, NodeRole::Voter, self.keys.clone())));
        };
        let earlier =
            || registry.iter().filter(|(id, node)| *id != self.keys.id && node.organisation == self.organisation);
        if !earlier().any(|(_, node)| node.removed > Some(added.since_leaf))
            && let Some((lost, _)) = earlier().find(|(_, node)| node.removed.is_none())
        {
            return Ok(Some(node_remove(lost, RemovalReason::Lost)));
        }
        // A policy writes each key as `NAME+ID+KEY`.
        if registry.policy_text(opened.trust.election()).contains(&format!(" {}+", self.keys.cosigner_name)) {
            return Ok(None);
        }
        let policy = policy_text(&opened.trust, None, &[]).map_err(library_error)?;
        Ok(Some(Governance::PolicyEpoch { number: registry.epochs().len() as u32 + 1, policy }))
    }
}

impl Tasks<'_> {
    fn with_ledger<T>(&self, work: impl FnOnce(&VerifiedSource<'_>) -> Result<T, Failure>) -> Result<T, Failure> {
        let place = self.place()?;
        let source = open_source(&place.source, &self.disk)?;
        work(&VerifiedSource::open(&*source, &place.pinned.genesis)?)
    }

    /// Returns the highest id that a node of this election has ever had.
    pub fn find_last_node_id(&self) -> Result<u32, Failure> {
        self.with_ledger(|opened| Ok(opened.trust.registry().iter().map(|(id, _)| id).max().unwrap_or(0)))
    }

    pub fn is_replaced(&self, replacement: &Replacement<'_>) -> Result<bool, Failure> {
        self.with_ledger(|opened| Ok(replacement.find_decision(opened)?.is_none()))
    }

    /// Drafts the next decision, if one is left. `key` belongs to the first of `signers`.
    pub fn draft_replacement(
        &self,
        replacement: &Replacement<'_>,
        signers: &[String],
        key: &Path,
    ) -> Result<Option<Draft>, Failure> {
        self.with_ledger(|opened| {
            let Some(decision) = replacement.find_decision(opened)? else { return Ok(None) };
            if !opened.trust.policy().satisfied_by_organisations(signers.iter().map(String::as_str)) {
                return Err(usage_error!("cli.too_few_signers", "these organisations are not a quorum: choose more"));
            }
            let draft = record_builder(opened).governance(&organisation_record_keys(opened, signers)?, &decision);
            let key = load_record_key(&self.disk, key, &self.passphrase(), self.output)?;
            Ok(Some(number_draft(opened, draft.map_err(library_error)?, (None, Some(&key)), self.output)?.0))
        })
    }

    /// Signs a draft if it is the next decision of this replacement.
    pub fn sign_replacement(&self, replacement: &Replacement<'_>, draft: &Draft, key: &Path) -> Result<Share, Failure> {
        let expected = self.with_ledger(|opened| replacement.find_decision(opened))?;
        let record = draft.record();
        let is_decision = record.election == self.place()?.pinned.genesis && record.kind == Kind::Governance as u16;
        if !is_decision || expected.is_none_or(|decision| decision.to_bytes() != record.body) {
            return Err(usage_error!(
                "cli.unexpected_decision",
                "this draft is not the next step of the replacement, so it was not signed"
            ));
        }
        let key = load_record_key(&self.disk, key, &self.passphrase(), self.output)?;
        draft.share_with(key.signer()).map_err(library_error)
    }

    /// Submits a decision, and waits for its publication.
    pub fn submit_decision(&self, draft: Draft, shares: &[Share]) -> CliResult {
        let submission = draft.merge(shares).map_err(library_error)?;
        self.with_ledger(|opened| submit_to_source(CommandFamily::Record, &submission, opened, self.output))
    }
}
