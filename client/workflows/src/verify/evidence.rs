//! Verifies evidence files for `tamga verify`.

use crate::support::error::CliResult;
use crate::support::session::{Session, headline};
use crate::support::source::open_source;
use serde::Serialize;
use std::path::Path;
use tamga_ledger::evidence::{Claim, Evidence, EvidenceError, VerifiedEvidence};
use tamga_ledger::ids::ElectionId;
use tamga_ledger::note::UnverifiedCheckpoint;
use tamga_ledger::tree::TreeSize;
use tamga_ledger::trust::Trust;
use tamga_verify::evidence::{SourceCopy, describe_evidence};
use tamga_verify::report::text_page;
use tamga_verify::source::LedgerFiles;
use tamga_verify::verify::VerifyError;
use tamga_words::Language;

#[derive(Serialize)]
struct EvidenceOutput {
    election: ElectionId,
    confidential: bool,
    evidence: VerifiedEvidence,
}

/// Verifies a file of evidence of misbehaviour and prints what it proves. Some claims can only be checked against all
/// entries, which are read from the source that `ledger` names.
pub(super) fn verify_evidence(
    bytes: &[u8],
    pinned: &ElectionId,
    ledger: Option<&str>,
    page: Option<&Path>,
    session: &Session,
) -> CliResult {
    let file = Evidence::from_bytes(bytes)?;
    let unless_damaged = |error: VerifyError| error.unless_zero_filled(bytes, "evidence");
    let trust = evidence_trust(&file, pinned).map_err(unless_damaged)?;
    let verified = verify_claim(ledger, &file, &trust, session).map_err(unless_damaged)?;
    let title = &tamga_labels::parallel::words::title(trust.election());
    session.deliver_page(page, || {
        let rehearsal = trust.election().real.is_false();
        let description =
            |language: Language| (language.say("Evidence").to_owned(), describe_evidence(&verified, language));
        text_page(title, rehearsal, description)
    })?;
    let content = EvidenceOutput {
        election: *trust.election_id(),
        confidential: verified.is_confidential(),
        evidence: verified.clone(),
    };
    session.print_verified("verify", &content, || {
        let language = session.language();
        let name = language.select(&title.ky, &title.ru, &title.en);
        format!("{}  {name}\n\n{}", headline(true, language), describe_evidence(&verified, language))
    });
    Ok(())
}

/// Derives the election's keys and trust policy from an evidence file. If the file belongs to another election, the
/// error names that election.
fn evidence_trust(file: &Evidence, pinned: &ElectionId) -> Result<Trust, VerifyError> {
    let error = match file.trust(pinned) {
        Ok(trust) => return Ok(trust),
        Err(error) => error,
    };
    match file.trust(&file.election) {
        Ok(other) if file.election != *pinned => Err(VerifyError::other_election(*pinned, &other)),
        _ => Err(error.into()),
    }
}

fn verify_claim(
    ledger: Option<&str>,
    file: &Evidence,
    trust: &Trust,
    session: &Session,
) -> Result<VerifiedEvidence, VerifyError> {
    let Some(place) = ledger else { return Ok(file.verify(trust)?) };
    let source = open_source(place, session)?;
    // The copy may have more entries, in larger bundles. Read only those that the file's checkpoint covers.
    let size = match &file.claim {
        Claim::Promise { checkpoint, .. } => {
            UnverifiedCheckpoint::from_bytes(checkpoint.as_bytes()).map_err(EvidenceError::from)?.claimed().size
        }
        _ => TreeSize::ZERO,
    };
    Ok(file.verify_with(trust, &mut SourceCopy::new(LedgerFiles::new(&*source), size))?)
}
