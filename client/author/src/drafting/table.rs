//! Drafts a territorial commission's summary table.

use crate::author::{AuthorError, Draft, RecordBuilder};
use tamga_ledger::ids::PublicKey;
use tamga_ledger::kinds::Form;
use tamga_ledger::record::{Scope, UnitId};
use tamga_ledger::state::State;
use tamga_ledger::summary::{check_territorial_table, compute_territorial_table};

/// Drafts a territory's summary table from the protocols in the audited `state`. The new table replaces the current
/// one, if any. Also returns the units whose protocols are missing from the new table.
///
/// # Errors
/// Fails in the same cases as [`RecordBuilder::draft`].
pub fn draft_territorial_table(
    builder: &RecordBuilder,
    state: &State,
    territory: u32,
    constituency: u32,
    form: &Form,
    signers: &[PublicKey],
) -> Result<(Draft, Vec<UnitId>), AuthorError> {
    let legal = state.legal();
    let table = compute_territorial_table(state, territory, constituency, form, &legal);
    let uncovered = check_territorial_table(state, &table, &legal).uncovered;
    let mut draft = builder.draft(Scope::Election, signers, &table)?;
    if let Some(in_force) = state.territorial_table(territory, constituency) {
        draft = draft.superseding(in_force.id)?;
    }
    Ok((draft, uncovered))
}
