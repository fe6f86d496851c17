//! Finds a quorum's declaration that differs from the calculated outcome.
//!
//! The counting rule is the founders' statement of the law, and may be wrong. So may the declaration. The ledger cannot
//! tell which, so it shows both, and settles neither.

use crate::state::{Legal, State};
use crate::tally::{CertainResult, Declaration, Outcome};

/// Returns the declaration in force, if it overruled the calculation when it was recorded, and still differs from it.
pub(super) fn find_other_declaration(state: &State, legal: &Legal, result: &CertainResult) -> Option<Declaration> {
    let (leaf, positions) = legal.declared.get(&result.constituency)?;
    let has_no_rival =
        matches!(result.outcome, Outcome::Annulled | Outcome::NoVote | Outcome::TotalsOnly | Outcome::UnknownRule);
    let fits = result.winners().as_ref() == Some(positions) || result.is_consistent_with(state.definition(), positions);
    (!has_no_rival && !fits && state.overrules_calculation(*leaf)).then(|| Declaration {
        leaf: *leaf,
        positions: positions.clone(),
        as_computed: false,
    })
}
