//! Runs a command that only reads again on the correction, if it finds that its ledger has been replaced. A command
//! that writes stays with the ledger that its user named, and fails.

use crate::commands::{self, args::Command};
use crate::support::error::{CliResult, Failure};
use crate::support::session::Session;
use tamga_verify::verify::VerifyError;
use tamga_workflows::support::corrections::CorrectionChain;
use tamga_workflows::verify::options::TrustRequest;
use tamga_workflows::verify::trust::follow_pin;

/// Runs the command on the ledger that counts.
pub(crate) fn run_following_corrections(command: &mut Command, session: &Session) -> CliResult {
    let mut chain = CorrectionChain::default();
    loop {
        let outcome = commands::run(command, session);
        if let (Ok(()), Command::Trust(TrustRequest::Add(added))) = (&outcome, &*command) {
            follow_pin(&added.name, session);
        }
        match (&outcome, command.read_place()) {
            (Err(Failure::Verify(VerifyError::Replaced(link))), Some(place)) => {
                *place = chain.follow(place, link, session)?;
            }
            _ => return outcome,
        }
    }
}
