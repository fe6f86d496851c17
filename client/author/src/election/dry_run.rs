//! Dry-runs a definition before anyone signs it, by creating the election in memory with dummy keys and judging it
//! under the ledger's own rules.

use super::ElectionPlan;
use super::file::ElectionFile;
use crate::author::{GenesisDraft, RecordBuilder};
use ed25519_dalek::SigningKey;
use std::sync::Arc;
use tamga_ledger::ids::Digest;
use tamga_ledger::judge::IntegrationOutcome;
use tamga_ledger::kinds::{DefinitionPart, NodeKeys, Organisation};
use tamga_ledger::record::Scope;
use tamga_ledger::sign::public_key;
use tamga_ledger::state::State;
use tamga_ledger::submission::{Submission, authenticate};
use tamga_ledger::verdict::Verdict;
use tamga_platform::entropy::OsEntropy;

/// Returns why the ledger would reject the genesis record or one of the definition records, or `None` if it would
/// accept them all.
pub(super) fn refusal(file: &ElectionFile, parts: &[DefinitionPart], rules_version: u32) -> Option<String> {
    dry_run(file, parts, rules_version, 1).err()
}

impl ElectionPlan {
    /// Founds the election in memory with dummy keys, after its polls have closed, so that figures can be tallied.
    ///
    /// # Errors
    /// Returns why the ledger rejects a record, which cannot happen to a plan that was read without problems.
    pub fn found_in_memory(&self) -> Result<State, String> {
        dry_run(self.file(), self.parts(), self.rules_version(), self.definition().last_closing_ms() + 1)
    }
}

fn dry_run(file: &ElectionFile, parts: &[DefinitionPart], rules_version: u32, time_ms: u64) -> Result<State, String> {
    let record_key = SigningKey::from_bytes(&[1; 32]);
    let plan = file.genesis_plan(vec![organisation(&record_key)]);
    let draft = GenesisDraft::under(rules_version, plan, parts, &OsEntropy).map_err(|error| error.to_string())?;
    let builder = RecordBuilder::new(draft.election_id(), Arc::new(OsEntropy));
    let share = draft.share(&record_key).map_err(|error| error.to_string())?;
    let genesis = draft.merge(&[share]).map_err(|error| error.to_string())?;
    let mut state = State::empty();
    judge(&mut state, &genesis, time_ms).map_err(|what| format!("genesis record: {what}"))?;
    for part in parts {
        let submission = builder.write(Scope::Election, &[&record_key], part).map_err(|error| error.to_string())?;
        judge(&mut state, &submission, time_ms).map_err(|what| format!("definition part {}: {what}", part.number))?;
    }
    Ok(state)
}

fn judge(state: &mut State, submission: &Submission, time_ms: u64) -> Result<(), String> {
    let election = state.election_id();
    let authentic =
        authenticate(&submission.to_bytes(), &election, &*state).map_err(|rejection| rejection.to_string())?;
    match state.integrate(time_ms, authentic) {
        IntegrationOutcome::Leaf(leaf) if matches!(leaf.verdict, Verdict::Refused(_)) => Err(leaf.verdict.to_string()),
        _ => Ok(()),
    }
}

/// Returns a dummy organisation.
fn organisation(record_key: &SigningKey) -> Organisation {
    let key = |number: u8| public_key(&SigningKey::from_bytes(&[number; 32]));
    let name = "trial".to_owned();
    let title = tamga_ledger::kinds::Title { ky: name.clone(), ru: name.clone(), en: name.clone() };
    let node = NodeKeys {
        id: 1,
        cosigner_name: "trial/node-1".to_owned(),
        cosigner_key: key(3),
        log_key: key(4),
        promise_key: key(5),
        batch_key: key(6),
        tls_spki_sha256: Digest([7; 32]),
    };
    let record_key = public_key(record_key);
    Organisation { name, title, record_key, standby_cosigner_key: key(2), nodes: vec![node] }
}
