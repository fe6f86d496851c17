//! Drafts the confirmations that end a ledger's disputes as one file, which each organisation signs once.

use crate::record::confirmation::save_protocol;
use crate::record::legal_args::ActCommonArgs;
use crate::record::proposal::DraftKeys;
use crate::record::sets::{FollowUpRecords, propose_set};
use crate::record::warning::print_warning;
use crate::support::audit::require_audit;
use crate::support::documents::DocumentFile;
use crate::support::error::{CliResult, library_error, usage_error};
use crate::support::ledger::{record_builder, scope_from_args};
use crate::support::output::Output;
use std::collections::BTreeMap;
use std::sync::Arc;
use tamga_labels::assessment::EvidenceFormatter;
use tamga_labels::records::confirmation_notice;
use tamga_ledger::ids::{PublicKey, RecordId};
use tamga_ledger::kinds::{ActEffect, Basis, Code, Issuer, LegalAct};
use tamga_ledger::record::{Scope, UnitId};
use tamga_ledger::results::Results;
use tamga_platform::disk::Disk;
use tamga_verify::verify::VerifiedSource;

/// Confirms the due units of every dispute, or of one constituency's.
pub(super) fn draft_due_confirmations(
    opened: &VerifiedSource<'_>,
    (signers, arguments): (&[PublicKey], &ActCommonArgs),
    document: DocumentFile,
    disk: &Arc<dyn Disk>,
    output: &Output,
) -> CliResult {
    if arguments.effective.is_some() {
        return Err(usage_error!(
            "cli.confirmation_is_immediate",
            "a confirmation takes effect at once: leave out --effective"
        ));
    }
    let only = match scope_from_args(&arguments.about, Some(opened))? {
        Scope::Election => None,
        Scope::Constituency(number) => Some(number),
        Scope::Station(_) | Scope::Unit(_) => {
            return Err(usage_error!(
                "cli.disputed_takes_no_station",
                "--disputed chooses the stations itself: leave out --station, or leave out --disputed"
            ));
        }
    };
    let (_, state) = require_audit("act", opened, output.language(), output)?;
    let assessment = Results::new(&state);
    let contests = assessment.contests.iter().filter(|one| only.is_none_or(|number| number == one.result.constituency));
    let units = contests.filter_map(|one| one.dispute.as_ref()).flat_map(|dispute| dispute.list_due_confirmations());
    let find_protocol = |unit: UnitId| Some((unit, state.unit(unit)?.protocol(Basis::Hand)?.id));
    let due: BTreeMap<UnitId, RecordId> = units.filter_map(find_protocol).collect();

    let wording = EvidenceFormatter::new(state.definition(), output.language());
    let builder = record_builder(opened);
    let mut drafts = Vec::new();
    for (unit, protocol) in due {
        assessment.unit(unit).into_iter().for_each(|found| print_warning(&wording.summarise_unit(found), output));
        save_protocol(&protocol, &arguments.out, opened, disk)?;
        let act = LegalAct {
            number: arguments.number.clone(),
            date: arguments.date.clone(),
            issuer: Issuer::from(arguments.issuer).code(),
            issuer_number: arguments.issuer_number,
            effect: ActEffect::Confirm { protocol },
            effective_ms: 0,
            final_act: Code::from(arguments.final_act),
            document: document.digest,
        };
        drafts.push(builder.legal_act(signers, Scope::Unit(unit), &act).map_err(library_error)?);
    }
    if drafts.is_empty() {
        return Err(usage_error!(
            "cli.no_confirmation_due",
            "no dispute is waiting for the confirmation of a protocol. tamga results shows each result's next step"
        ));
    }
    print_warning(confirmation_notice(output.language()), output);
    document.keep(&arguments.out, arguments.numbering.yes, disk, output)?;
    let keys = DraftKeys::load(&arguments.numbering, opened, disk, output)?;
    let first = keys.propose(drafts.remove(0));
    propose_set(opened, (first, FollowUpRecords { drafts, notice_by: None }), &arguments.out, disk, output)
}
