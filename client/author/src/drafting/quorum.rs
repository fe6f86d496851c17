//! Drafts an organisation's part of a quorum's statement.

use super::DraftError;
use crate::author::{Draft, RecordBuilder};
use tamga_ledger::ids::PublicKey;
use tamga_ledger::kinds::Stage;
use tamga_ledger::quorum::QuorumStatement;
use tamga_ledger::record::Scope;
use tamga_ledger::state::State;

/// Drafts the Statement with which one organisation joins a quorum's statement. `record_key` must be its current record
/// key, because no other key's signature counts.
///
/// # Errors
/// Returns [`DraftError::QuestionAnswered`] if a quorum has given another answer, which this one could only contradict.
pub fn draft_quorum_statement(
    builder: &RecordBuilder,
    state: &State,
    statement: &QuorumStatement,
    record_key: PublicKey,
) -> Result<Draft, DraftError> {
    if let Some(other) = state.quorum_answer(&statement.question).filter(|decision| decision.statement != *statement) {
        return Err(DraftError::QuestionAnswered { leaf: other.leaf });
    }
    builder.draft(Scope::Election, &[record_key], &statement.to_statement()).map_err(DraftError::from_record)
}

/// Checks that the organisations can start the retention period now.
///
/// # Errors
/// Fails if the period has started, the results are not sealed, or a node runs a release that ignores the statement.
pub fn check_retention_can_start(state: &State) -> Result<(), DraftError> {
    if state.retention_end_ms().is_some() {
        return Err(DraftError::RetentionStarted);
    }
    if state.seal(Stage::Results).is_none() {
        return Err(DraftError::RetentionTooEarly);
    }
    let nodes = state.list_nodes_without_retention();
    if nodes.is_empty() { Ok(()) } else { Err(DraftError::NodesOutdated { nodes }) }
}
