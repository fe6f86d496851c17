//! Stops a legal act or a complaint from being recorded twice.
//!
//! Each draft gets a new number, so the ledger takes a repeated command for a new record. The second copy of an act
//! would survive the cancellation of the first, and the second copy of a complaint would stay undecided.

use crate::support::error::{CliResult, draft_error, library_error, usage_error};
use crate::support::ledger::{AcceptedRecord, read_accepted_records, read_recorded_acts};
use crate::support::session::Session;
use tamga_author::drafting::check_act_is_new;
use tamga_ledger::ids::RecordId;
use tamga_ledger::kinds::{Case, Content, Kind, LegalAct};
use tamga_ledger::record::Record;
use tamga_ledger::state::RecordedAct;
use tamga_verify::act_copies::copies_left_by;
use tamga_verify::verify::VerifiedSource;
use tamga_words::say;

/// Fails if the record duplicates a legal act in the ledger, or duplicates a complaint or incident that the same author
/// has filed. Resubmitting an identical record is allowed, because the ledger stores it only once.
pub(super) fn ensure_new(opened: &VerifiedSource<'_>, record: &Record, session: &Session) -> CliResult {
    let id = RecordId::from_record_bytes(&record.to_bytes());
    match Kind::from_number(record.kind) {
        Some(Kind::LegalAct) => {
            let act = Content::decode_as::<LegalAct>(record).map_err(library_error)?;
            let acts = read_recorded_acts(opened, session)?;
            if acts.iter().all(|recorded| recorded.id != id) {
                check_act_is_new(&acts, record.scope, &act).map_err(draft_error)?;
            }
            for RecordedAct { leaf, id, .. } in copies_left_by(&acts, &act.effect) {
                let warning = say!(
                    session.language(),
                    "WARNING: the act that this record sets aside has another copy in entry {leaf} (record {id}). \
                     That copy stays in force until a record of its own sets it aside",
                    leaf,
                    id
                );
                session.print_notice(&format!("tamga: {warning}"));
            }
            Ok(())
        }
        Some(Kind::Case) => ensure_new_case(opened, record, &id, session),
        _ => Ok(()),
    }
}

fn ensure_new_case(opened: &VerifiedSource<'_>, record: &Record, id: &RecordId, session: &Session) -> CliResult {
    // Later steps change the case that they name, so repeating one opens nothing new.
    let filing = |record: &Record| {
        let case = Content::decode_as::<Case>(record).ok().filter(|case| case.opened_by.0.is_none())?;
        Some((record.author_key(), record.scope, case.category, case.target, case.document))
    };
    let Some(wanted) = filing(record) else { return Ok(()) };
    let mut copies = read_accepted_records(opened, Kind::Case, session)?;
    copies.retain(|other| filing(&other.record) == Some(wanted));
    match copies.first() {
        Some(AcceptedRecord { leaf, id: first, .. }) if copies.iter().all(|copy| copy.id != *id) => Err(usage_error!(
            "cli.duplicate_case",
            "this case is already filed as entry {leaf} (record {id}). To file it again on purpose, add \
             --allow-duplicate",
            leaf,
            id = first
        )),
        _ => Ok(()),
    }
}
