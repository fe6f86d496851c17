//! Drafts the summary tables of territorial commissions.

use crate::support::audit::require_audit;
use crate::support::error::{Failure, library_error, unknown_constituency, usage_error};
use crate::support::ledger::{record_builder, select_form};
use crate::support::session::Session;
use tamga_author::author::Draft;
use tamga_author::drafting::draft_territorial_table;
use tamga_labels::places::list_units;
use tamga_ledger::ids::PublicKey;
use tamga_ledger::record::Scope;
use tamga_verify::verify::VerifiedSource;
use tamga_words::say;

/// Drafts a territory's summary table from the protocols in the audited ledger. The new table replaces any table that
/// is in force. `scope` names the constituency, unless the election has only one.
pub(super) fn draft_territory_table(
    (territory, form): (u32, Option<&str>),
    (scope, signers): (Scope, &[PublicKey]),
    opened: &VerifiedSource<'_>,
    session: &Session,
) -> Result<Draft, Failure> {
    let (_, state) = require_audit("day", opened, session.language(), session)?;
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
                "give the table's constituency with --constituency"
            ));
        }
    };
    let form = select_form(definition, form)?;
    let drafted =
        draft_territorial_table(&record_builder(opened), &state, territory, constituency.number, form, signers);
    let (draft, uncovered) = drafted.map_err(library_error)?;
    if !uncovered.is_empty() {
        let units = list_units(state.definition(), &uncovered);
        session.print_notice(&say!(
            session.language(),
            "Warning: the table lacks the protocols of these units: {units}",
            units
        ));
    }
    crate::record::outcomes::warn_of_evidence(&draft, &state, session);
    Ok(draft)
}
