//! `tamga paper-audit assign`: an organisation assigns units to the key of its member on an audit board.

use super::args::AssignArgs;
use super::with_audited_ledger;
use crate::support::error::{CliResult, Failure, invalid_file, library_error, usage_error};
use crate::support::files::read_file;
use crate::support::ledger::{record_builder, require_writable};
use crate::support::session::Session;
use crate::support::signers::organisation_record_keys;
use tamga_commission::audit_board::keys::{KeyRequest, REQUEST_BYTES_MAX};
use tamga_commission::service::fingerprint;
use tamga_labels::stations::StationIndex;
use tamga_ledger::kinds::Delegation;
use tamga_ledger::record::{Scope, UnitId};
use tamga_ledger::state::State;
use tamga_paper_audit::{pending_counts, status};
use tamga_words::say;
use tamga_workflows::record::propose::write_draft;

pub(super) fn draft_assignment(arguments: &AssignArgs, session: &Session) -> CliResult {
    let path = &arguments.request;
    let request =
        KeyRequest::from_bytes(&read_file(session.disk(), path, REQUEST_BYTES_MAX)?, &arguments.place.pinned.genesis);
    let request = request.map_err(|error| invalid_file(path, error))?;
    with_audited_ledger(&arguments.place, &arguments.cache, session, |opened, _, state| {
        require_writable(opened)?;
        let grant = request.grant(state, &select_units(state, &arguments.stations)?).map_err(library_error)?;
        let signers = organisation_record_keys(opened, std::slice::from_ref(&request.organisation))?;
        session.print_early(&say!(
            session.language(),
            "Before you sign, have the member read their fingerprint to you: {fingerprint}",
            fingerprint = fingerprint(&request.key)
        ));
        let delegation = Delegation::new(request.organisation.clone(), vec![grant]);
        let draft = record_builder(opened).draft(Scope::Election, &signers, &delegation).map_err(library_error)?;
        write_draft(opened, (draft, &arguments.numbering), &arguments.out, session)
    })
}

/// Returns the units of the `typed` stations that are waiting for a board. Fails if a station has none.
fn select_units(state: &State, typed: &[String]) -> Result<Vec<UnitId>, Failure> {
    let index = StationIndex::from_labels(state.definition().station_labels());
    let stations: Vec<u32> =
        typed.iter().map(|one| index.find(one)).collect::<Result<_, _>>().map_err(library_error)?;
    let mut pending = status(state).map(|status| pending_counts(state, &status)).unwrap_or_default();
    pending.retain(|count| state.paper_audit(&count.plan).is_some_and(|audit| audit.method.is_some()));
    let units: Vec<UnitId> =
        pending.iter().map(|count| count.unit).filter(|unit| stations.contains(&unit.station)).collect();
    match stations.iter().find(|station| units.iter().all(|unit| unit.station != **station)) {
        Some(station) => Err(usage_error!(
            "cli.station_needs_no_board",
            "station {station} is not waiting for a board to be assigned: see tamga paper-audit status",
            station = index.name(*station)
        )),
        None => Ok(units),
    }
}
