//! Drafts the statements with which organisations vouch for a record that no legal act can confirm: a remote total, or
//! the commission's cancellation of a court's act. A statement has one signer, so each organisation gets its own draft.

use super::statements::propose_for_each;
use crate::record::act_options::ChosenAct;
use crate::record::legal_options::ActCommonOptions;
use crate::record::warning::print_warning;
use crate::support::error::{CliResult, Failure, library_error, usage_error};
use crate::support::ledger::{record_builder, scope_from_args};
use crate::support::session::Session;
use tamga_author::drafting::{ActField, FieldKind};
use tamga_labels::assessment::{EvidenceFormatter, EvidenceSummary};
use tamga_ledger::ids::{Digest, Maybe, PublicKey, RecordId};
use tamga_ledger::kinds::{Basis, ENDORSEMENT_TOPIC, Statement};
use tamga_ledger::record::Scope;
use tamga_ledger::results::Results;
use tamga_ledger::state::State;
use tamga_verify::verify::VerifiedSource;

/// Returns the record to endorse: the one that `--endorse` names, or else a constituency's remote total in force.
/// Returns `None` if the user asked for a legal act.
pub(super) fn find_endorsed(
    chosen: &ChosenAct,
    scope: Scope,
    state: &State,
    session: &Session,
) -> Result<Option<RecordId>, Failure> {
    let named = chosen.instead.endorse;
    let lacks_protocol =
        |field: &ActField| field.kind == FieldKind::Protocol && chosen.values::<RecordId>(field).next().is_none();
    let is_endorsement = named.is_some() || (matches!(scope, Scope::Constituency(_)) && !chosen.instead.disputed);
    if !is_endorsement || !chosen.act_type.fields.iter().any(lacks_protocol) {
        return Ok(None);
    }
    let record = match (named, scope) {
        (None, Scope::Constituency(number)) => {
            let evidence = EvidenceSummary::from(&Results::new(state));
            let wording = EvidenceFormatter::new(state.definition(), session.language());
            let lines = evidence.contest(number).map(|contest| wording.describe_contest(contest));
            lines.iter().flatten().for_each(|line| print_warning(line, session));
            state.remote_total(Basis::Hand, number).map(|total| total.id)
        }
        _ => named.filter(|id| state.leaf_of(id).is_some()),
    };
    let missing = || usage_error!("cli.nothing_to_endorse", "the ledger has no such record or remote total to confirm");
    record.map(Some).ok_or_else(missing)
}

/// Writes one draft for each organisation. If their keys were given, also signs and submits them.
pub(super) fn draft_endorsements(
    opened: &VerifiedSource<'_>,
    (record, organisations): (RecordId, &[PublicKey]),
    arguments: &ActCommonOptions,
    session: &Session,
) -> CliResult {
    let scope = scope_from_args(&arguments.about, opened)?;
    let text = format!("{} {}", arguments.number, arguments.date);
    let statement = Statement { topic: ENDORSEMENT_TOPIC, subject: Maybe(Some(Digest(record.0))), text };
    let draft = |key: PublicKey| record_builder(opened).draft(scope, &[key], &statement).map_err(library_error);
    propose_for_each(opened, organisations, draft, (&arguments.numbering, &arguments.out), session)
}
