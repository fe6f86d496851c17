//! The key test, the check of a holder's shares, and complaints about invalid ones.

use super::NAME;
use super::args::HolderArgs;
use super::session::{HolderSession, POLL_EVERY};
use crate::support::confirm::confirm;
use crate::support::error::{CliResult, Failure, describe_failure, library_error};
use crate::support::labels::abbreviate_list;
use crate::support::output::Output;
use serde::Serialize;
use std::sync::Arc;
use std::thread::sleep;
use tamga_author::holder::ShareFault;
use tamga_ledger::ids::RecordId;
use tamga_ledger::record::UnitId;
use tamga_platform::disk::Disk;
use tamga_words::{Language, say};

/// How many polling intervals `verify --follow` waits between checks.
const FOLLOW_POLLS: u32 = 10;

#[derive(Serialize)]
struct HolderRecord {
    holder: u8,
    leaf: u64,
}

pub(crate) fn test_key(arguments: &HolderArgs, disk: &Arc<dyn Disk>, output: &Output) -> CliResult {
    let session = HolderSession::open(arguments, disk, output)?;
    let holder = session.holder.number(&session.state).map_err(library_error)?;
    let leaf = session.record(&session.holder.key_test(&session.builder, &session.state).map_err(library_error)?)?;
    output.print_verified(NAME, &HolderRecord { holder, leaf }, || {
        say!(output.language(), "holder {holder} has passed the key test: entry {leaf}", holder, leaf)
    });
    Ok(())
}

/// A report on whether one holder's shares are valid, invalid or unavailable.
#[derive(PartialEq, Eq, Serialize)]
pub struct ShareReport {
    /// The number of cell proofs in which this holder's shares are valid.
    valid: usize,
    invalid: Vec<ShareFault>,
    /// The units whose shares no node has delivered.
    unavailable: Vec<UnitId>,
}

impl ShareReport {
    pub fn new(session: &HolderSession<'_>) -> Self {
        Self {
            valid: session.holder.valid_proofs(&session.state),
            invalid: session.holder.faults(&session.state),
            unavailable: session.holder.wanted(&session.state).iter().map(|proof| proof.unit).collect(),
        }
    }

    pub fn text(&self, language: Language) -> String {
        let mut lines = vec![say!(language, "Proofs with valid shares: {count}", count = self.valid)];
        lines.extend(self.invalid.iter().map(|fault| describe_fault(fault, language)));
        if !self.invalid.is_empty() {
            let advice =
                language.say("Ask the unit for a new proof. Only use tamga holders complain if it does not send one.");
            lines.push(advice.to_owned());
        }
        if !self.unavailable.is_empty() {
            let units = abbreviate_list(&self.unavailable);
            lines.push(say!(language, "No node has delivered the shares of these units: {units}", units));
        }
        lines.join("\n")
    }

    fn print(&self, output: &Output) -> CliResult {
        let text = || self.text(output.language());
        if self.invalid.is_empty() && !self.unavailable.is_empty() {
            return Err(output.report_failed_check(NAME, None, self, text));
        }
        output.report_check(NAME, self.invalid.is_empty(), self, text)
    }
}

/// Checks the holder's shares. With `follow`, keeps checking until the program is stopped. Never submits anything.
pub(super) fn verify_shares(arguments: &HolderArgs, follow: bool, disk: &Arc<dyn Disk>, output: &Output) -> CliResult {
    let mut session = HolderSession::open(arguments, disk, output)?;
    session.refresh()?;
    let mut report = ShareReport::new(&session);
    let outcome = report.print(output);
    if !follow {
        return outcome;
    }
    loop {
        sleep(POLL_EVERY * FOLLOW_POLLS);
        match session.refresh() {
            Err(Failure::Verify(error)) if error.is_out_of_reach() => {
                output.print_notice(&describe_failure(&Failure::Verify(error), output.language()));
            }
            other => other?,
        }
        let latest = ShareReport::new(&session);
        if latest != report {
            report = latest;
            // The exit code does not matter here, because the command only ends when it is stopped.
            let _ = report.print(output);
        }
    }
}

pub(super) fn describe_fault(ShareFault { unit, record, .. }: &ShareFault, language: Language) -> String {
    say!(language, "Unit {unit} sent an INVALID share in record {record}", unit, record)
}

pub(super) const fn complaint_effect(language: Language) -> &'static str {
    language.say(
        "the complaint publishes this holder's shares of that record, and keeps its ballots out of the totals until \
         the unit sends a new proof",
    )
}

pub(super) fn complain(
    arguments: &HolderArgs,
    record: &RecordId,
    yes: bool,
    disk: &Arc<dyn Disk>,
    output: &Output,
) -> CliResult {
    let language = output.language();
    let mut session = HolderSession::open(arguments, disk, output)?;
    session.refresh()?;
    let complaint = session.holder.complain(&session.builder, &session.state, record).map_err(library_error)?;
    confirm(yes, complaint_effect(language), output)?;
    let holder = session.holder.number(&session.state).map_err(library_error)?;
    let leaf = session.record(&complaint)?;
    output.print_verified(NAME, &HolderRecord { holder, leaf }, || {
        say!(language, "the complaint was upheld: entry {leaf}", leaf)
    });
    Ok(())
}
