//! Drafts the summary tables of territorial commissions (rules version 4).

use crate::support::audit::require_audit;
use crate::support::error::{Failure, library_error, unknown_constituency, usage_error};
use crate::support::labels::abbreviate_list;
use crate::support::ledger::{record_builder, require_rules_4, select_form};
use crate::support::output::Output;
use tamga_client::author::Draft;
use tamga_client::verify::VerifiedSource;
use tamga_ledger::ids::PublicKey;
use tamga_ledger::record::Scope;
use tamga_ledger::summary::{check_territorial_table, compute_territorial_table};
use tamga_words::say;

/// Drafts a territory's summary table from the protocols in the audited ledger. It replaces the table in force, if any.
/// `scope` names the constituency, unless the election has only one.
pub(super) fn draft_territory_table(
    (territory, form): (u32, Option<&str>),
    (scope, signers): (Scope, &[PublicKey]),
    opened: &VerifiedSource<'_>,
    output: &Output,
) -> Result<Draft, Failure> {
    require_rules_4(opened)?;
    let (_, state) = require_audit("day", opened, output.language(), output)?;
    let definition = state.definition();
    definition
        .territory(territory)
        .ok_or_else(|| usage_error!("cli.unknown_territory_name", "there is no territory {territory}", territory))?;
    let constituency = match (scope, definition.constituencies()) {
        (Scope::Constituency(number), _) => {
            definition.constituency(number).ok_or_else(|| unknown_constituency(number))?
        }
        (Scope::Election, [only]) => only,
        _ => {
            return Err(usage_error!(
                "cli.table_needs_constituency",
                "name the table's constituency with --constituency"
            ));
        }
    };
    let legal = state.legal();
    let table =
        compute_territorial_table(&state, territory, constituency.number, select_form(definition, form)?, &legal);
    let uncovered = check_territorial_table(&state, &table, &legal).uncovered;
    if !uncovered.is_empty() {
        let units = abbreviate_list(&uncovered);
        output.print_notice(&say!(
            output.language(),
            "Warning: the table lacks the protocols of these units: {units}",
            units
        ));
    }
    let draft = record_builder(opened).draft(Scope::Election, signers, &table).map_err(library_error)?;
    match state.territorial_table(territory, constituency.number) {
        Some(in_force) => draft.superseding(in_force.id).map_err(library_error),
        None => Ok(draft),
    }
}
