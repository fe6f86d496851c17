//! The conditions that rules version 4 adds to stage seals.

use super::DraftError;
use tamga_ledger::ids::PublicKey;
use tamga_ledger::kinds::Stage;
use tamga_ledger::state::State;

/// Checks that these `signers` may seal a stage at `now_ms`. It always succeeds before rules version 4. Missing records
/// are found by [`lacking`](crate::author::lacking).
///
/// # Errors
/// Fails if the holders are not ready for the Roll seal, or if a quorum wants to seal a later stage without the
/// `commission` before the commission's deadline.
pub fn check_seal_allowed(
    state: &State,
    stage: Stage,
    signers: &[PublicKey],
    commission: &[PublicKey],
    now_ms: u64,
) -> Result<(), DraftError> {
    if state.rules() < 4 {
        return Ok(());
    }
    if stage == Stage::Roll {
        return check_holders_ready(state);
    }
    let has_commission = commission.iter().all(|key| signers.contains(key));
    let deadline_ms = state.commission_deadline_ms(stage, now_ms);
    if !has_commission && now_ms < deadline_ms { Err(DraftError::QuorumTooEarly { deadline_ms }) } else { Ok(()) }
}

fn check_holders_ready(state: &State) -> Result<(), DraftError> {
    let holders = state.holders().ok_or(DraftError::HoldersMissing)?;
    let untested = state.untested_holders();
    let numbered = holders.holders.iter().zip(1..).filter(|(_, number)| untested.contains(number));
    let organisations: Vec<String> = numbered.map(|(holder, _)| holder.organisation.clone()).collect();
    if organisations.is_empty() { Ok(()) } else { Err(DraftError::HoldersUntested { organisations }) }
}
