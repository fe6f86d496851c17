//! Drafts and checks the summary tables of territorial commissions (rules version 4).

use crate::drafting::{listed, scribe};
use crate::failure::{Failure, failed, no_constituency, said};
use crate::output::Output;
use crate::protocols::the_form;
use crate::report::audited;
use crate::second_signature::require_rules_4;
use serde::Serialize;
use tamga_client::author::Draft;
use tamga_client::evidence::Language;
use tamga_client::report::TableReport;
use tamga_client::verify::Opened;
use tamga_ledger::ids::PublicKey;
use tamga_ledger::record::Scope;
use tamga_ledger::state::State;
use tamga_ledger::summary::{check_territorial_table, compute_territorial_table};
use tamga_words::say;

/// Drafts a territory's table from the protocols in the audited ledger. It replaces the table in force, if any.
/// `scope` names the constituency, unless the election has only one.
pub(crate) fn draft_table(
    (territory, form): (u32, Option<&str>),
    (scope, signers): (Scope, &[PublicKey]),
    opened: &Opened<'_>,
    output: &Output,
) -> Result<Draft, Failure> {
    require_rules_4(opened)?;
    let (_, state) = audited("day", opened, output.language(), output)?;
    let definition = state.definition();
    definition.territory(territory).ok_or_else(|| said!("there is no territory {territory}", territory))?;
    let constituency = match (scope, definition.constituencies()) {
        (Scope::Constituency(number), _) => definition.constituency(number).ok_or_else(|| no_constituency(number))?,
        (Scope::Election, [only]) => only,
        _ => return Err(said!("name the table's constituency with --constituency")),
    };
    let legal = state.legal();
    let table = compute_territorial_table(&state, territory, constituency.number, the_form(definition, form)?, &legal);
    let uncovered = check_territorial_table(&state, &table, &legal).uncovered;
    if !uncovered.is_empty() {
        let units = listed(&uncovered);
        output.remark(&say!(
            output.language(),
            "Warning: the table lacks the protocols of these units: {units}",
            units
        ));
    }
    let draft = scribe(opened).draft(Scope::Election, signers, &table).map_err(failed)?;
    match state.territorial_table(territory, constituency.number) {
        Some(in_force) => draft.superseding(in_force.id).map_err(failed),
        None => Ok(draft),
    }
}

/// The result of checking a territory's table against its sources.
#[derive(Serialize)]
pub(crate) struct TerritorialReport {
    territory: u32,
    #[serde(flatten)]
    pub(crate) table: TableReport,
}

impl TerritorialReport {
    pub(crate) fn place(&self, language: Language) -> String {
        let constituency = self.table.constituency.unwrap_or(0);
        say!(language, "territory {territory}, constituency {constituency}", territory = self.territory, constituency)
    }
}

/// Checks every territorial table in force.
pub(crate) fn territorial_reports(state: &State) -> Vec<TerritorialReport> {
    let legal = state.legal();
    let reports = state.territorial_tables().map(|in_force| {
        let check = check_territorial_table(state, &in_force.body, &legal);
        let table = TableReport {
            leaf: in_force.leaf,
            id: in_force.id.to_string(),
            constituency: Some(in_force.body.constituency),
            sources: in_force.body.table.sources.len(),
            holds: check.holds(),
            check,
        };
        TerritorialReport { territory: in_force.body.territory, table }
    });
    reports.collect()
}
