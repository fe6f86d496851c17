//! The key test, the check of a holder's shares, and complaints about invalid ones.

use super::NAME;
use super::follower::{HolderSession, POLL_EVERY};
use crate::holders::options::HolderOptions;
use crate::support::confirm::confirm;
use crate::support::error::{CliResult, Failure, describe_failure, library_error};
use crate::support::session::Session;
use serde::Serialize;
use std::thread::sleep;
use tamga_author::holder::ShareFault;
use tamga_labels::places::{list_units, unit_code};
use tamga_ledger::definition::Definition;
use tamga_ledger::ids::RecordId;
use tamga_ledger::record::UnitId;
use tamga_words::{Language, say};

/// How many polling intervals `verify --follow` waits between checks.
const FOLLOW_POLLS: u32 = 10;

#[derive(Serialize)]
struct HolderRecord {
    holder: u8,
    leaf: u64,
}

pub(crate) fn test_key(arguments: &HolderOptions, session: &Session) -> CliResult {
    let mut follower = HolderSession::open(arguments, session.disk(), session)?;
    let holder = follower.holder.number(follower.state()).map_err(library_error)?;
    let leaf = follower.take_key_test()?;
    session.print_verified(NAME, &HolderRecord { holder, leaf }, || {
        say!(session.language(), "holder {holder} has passed the key test: entry {leaf}", holder, leaf)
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
    pub fn new(follower: &HolderSession<'_>) -> Self {
        Self {
            valid: follower.holder.valid_proofs(follower.state()),
            invalid: follower.holder.faults(follower.state()),
            unavailable: follower.holder.wanted(follower.state()).iter().map(|proof| proof.unit).collect(),
        }
    }

    pub fn text(&self, definition: &Definition, language: Language) -> String {
        let mut lines = vec![say!(language, "Proofs with valid shares: {count}", count = self.valid)];
        lines.extend(self.invalid.iter().map(|fault| describe_fault(definition, fault, language)));
        if !self.invalid.is_empty() {
            let advice =
                language.say("Ask the unit for a new proof. Only use tamga holders complain if it does not send one.");
            lines.push(advice.to_owned());
        }
        if !self.unavailable.is_empty() {
            let units = list_units(definition, &self.unavailable);
            lines.push(say!(language, "No node has delivered the shares of these units: {units}", units));
        }
        lines.join("\n")
    }

    fn print(&self, definition: &Definition, session: &Session) -> CliResult {
        let text = || self.text(definition, session.language());
        if self.invalid.is_empty() && !self.unavailable.is_empty() {
            return Err(session.report_failed_check(NAME, None, self, text));
        }
        session.report_check(NAME, self.invalid.is_empty(), self, text)
    }
}

/// Checks the holder's shares. With `follow`, keeps checking until the program is stopped. Never submits anything.
pub(super) fn verify_shares(arguments: &HolderOptions, follow: bool, session: &Session) -> CliResult {
    let mut follower = HolderSession::open(arguments, session.disk(), session)?;
    follower.refresh()?;
    let mut report = ShareReport::new(&follower);
    let outcome = report.print(follower.state().definition(), session);
    if !follow {
        return outcome;
    }
    loop {
        sleep(POLL_EVERY * FOLLOW_POLLS);
        match follower.refresh() {
            Err(Failure::Verify(error)) if error.is_out_of_reach() => {
                session.print_notice(&describe_failure(&Failure::Verify(error), session.language()));
            }
            other => other?,
        }
        let latest = ShareReport::new(&follower);
        if latest != report {
            report = latest;
            // The exit code does not matter here, because the command only ends when it is stopped.
            let _ = report.print(follower.state().definition(), session);
        }
    }
}

pub(super) fn describe_fault(
    definition: &Definition,
    ShareFault { unit, record, .. }: &ShareFault,
    language: Language,
) -> String {
    say!(language, "Unit {unit} sent an INVALID share in record {record}", unit = unit_code(definition, *unit), record)
}

pub(super) const fn complaint_effect(language: Language) -> &'static str {
    language.say(
        "the complaint publishes this holder's shares of that record, and keeps its ballots out of the totals until \
         the unit sends a new proof",
    )
}

pub(super) fn complain(arguments: &HolderOptions, record: &RecordId, yes: bool, session: &Session) -> CliResult {
    let language = session.language();
    let mut follower = HolderSession::open(arguments, session.disk(), session)?;
    follower.refresh()?;
    let complaint = follower.holder.complain(&follower.builder, follower.state(), record).map_err(library_error)?;
    confirm(yes, complaint_effect(language), session)?;
    let holder = follower.holder.number(follower.state()).map_err(library_error)?;
    let leaf = follower.record(&complaint)?;
    session.print_verified(NAME, &HolderRecord { holder, leaf }, || {
        say!(language, "the complaint was upheld: entry {leaf}", leaf)
    });
    Ok(())
}
