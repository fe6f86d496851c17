//! `tamga record show`, `sign` and `merge`. They need no network.

use super::describe::{Names, RecordSummary};
use super::outcomes::check_before_signing;
use super::sets::{SetFile, merge_set, read_set, show_set, sign_set};
use super::signatures::{ensure_all_signed, find_signature_files, signature_path, signed_path};
use crate::record::signing_options::{MergeOptions, SignOptions};
use crate::support::documents::announce_public_documents;
use crate::support::error::{CliResult, Failure, library_error, usage_error};
use crate::support::files::{SMALL_FILE_BYTES_MAX, read_file, read_text, write_file, write_json};
use crate::support::keys::{ElectionMode, load_record_key};
use crate::support::session::Session;
use serde::Serialize;
use std::path::Path;
use std::sync::Arc;
use tamga_author::author::{Draft, Share};
use tamga_ledger::kinds::{Content, HolderClass, KeyRegistration, Protocol, ProtocolBasis};
use tamga_ledger::record::RECORD_BYTES_MAX;
use tamga_ledger::submission::{LARGE_SUBMISSION_BYTES_MAX, Submission};
use tamga_platform::disk::Disk;

fn read_draft(disk: &Arc<dyn Disk>, path: &Path) -> Result<Draft, Failure> {
    Draft::from_bytes(&read_file(disk, path, RECORD_BYTES_MAX as u64)?).map_err(library_error)
}

/// Prints a description of a draft or a signed record.
pub(super) fn show_record(path: &Path, session: &Session) -> CliResult {
    #[derive(Serialize)]
    struct ShowOutput<'a> {
        #[serde(flatten)]
        content: RecordSummary<'a>,
        signed: bool,
    }
    if let Some(set) = read_set(path, session.disk())? {
        if let SetFile::Drafts(set) = &set {
            announce_public_documents(set.drafts(), path, session);
        }
        return show_set(&set, session);
    }
    let language = session.language();
    let bytes = read_file(session.disk(), path, LARGE_SUBMISSION_BYTES_MAX as u64)?;
    let (draft, signed) = match Submission::from_bytes(&bytes) {
        Ok(submission) => (to_unsigned_draft(&submission)?, true),
        Err(_) => (Draft::from_bytes(&bytes).map_err(library_error)?, false),
    };
    if !signed {
        announce_public_documents(std::slice::from_ref(&draft), path, session);
    }
    let names = Names::for_signer(std::slice::from_ref(&draft), None, session)?;
    let summary = RecordSummary::new(&draft, &[], &names)?;
    let content = ShowOutput { content: summary.with_confirmed(&draft, path, &**session.disk(), &names), signed };
    let done = match signed {
        true => language.say("signed by all"),
        false => language.say("a draft, not signed yet"),
    };
    session.print("record", "shown", &content, || content.content.text(done, language));
    Ok(())
}

/// Returns a submission's record as an unsigned draft.
fn to_unsigned_draft(submission: &Submission) -> Result<Draft, Failure> {
    let record = submission.signed.parse().map_err(library_error)?;
    Draft::from_bytes(&record.to_bytes()).map_err(library_error)
}

pub(super) fn sign_record(arguments: &SignOptions, session: &Session) -> CliResult {
    if let Some(SetFile::Drafts(set)) = read_set(&arguments.draft, session.disk())? {
        let mode = review_drafts(set.drafts(), arguments, session)?;
        return sign_set(&set, mode, arguments, session);
    }
    let draft = read_draft(session.disk(), &arguments.draft)?;
    let mode = review_drafts(std::slice::from_ref(&draft), arguments, session)?;
    let language = session.language();
    let names = Names::for_signer(std::slice::from_ref(&draft), arguments.ledger.as_deref(), session)?;
    let content =
        RecordSummary::new(&draft, &[], &names)?.with_confirmed(&draft, &arguments.draft, &**session.disk(), &names);
    let key = load_record_key(&arguments.key, mode, &arguments.passphrase, session)?;
    let share = draft.share_with(key.signer()).map_err(library_error)?;
    let out = arguments.out.clone().unwrap_or_else(|| signature_path(&arguments.draft, &share.key.id()));
    write_json(session.disk(), &out, &share)?;
    let signed = language.say("signed with key");
    let done = format!("{signed} {}\n→ {}", share.key.id(), out.display());
    session.print_verified("record", &content, || content.text(&done, language));
    Ok(())
}

/// Checks drafts, and prints what their signer must know. Returns whether their election is real.
fn review_drafts(drafts: &[Draft], arguments: &SignOptions, session: &Session) -> Result<ElectionMode, Failure> {
    warn_of_unchecked_keys(drafts, session);
    warn_of_hidden_votes(drafts, session);
    announce_public_documents(drafts, &arguments.draft, session);
    check_before_signing(drafts, arguments.ledger.as_deref(), session)?;
    Ok(drafts
        .first()
        .map_or(ElectionMode::Unknown, |draft| ElectionMode::from_pins(&draft.record().election, &**session.disk())))
}

/// Warns the organisations that sign for stations' keys together. A draft has neither the names nor the key forms.
fn warn_of_unchecked_keys(drafts: &[Draft], session: &Session) {
    let grants_station_key = |draft: &Draft| {
        let record = draft.record();
        let is_joint = record.signers.len() > 1;
        let mut grants = Content::decode_as::<KeyRegistration>(record).into_iter().flat_map(|body| body.grants);
        is_joint && grants.any(|grant| grant.class == HolderClass::Member)
    };
    if drafts.iter().any(grants_station_key) {
        session.print_notice(session.language().say(
            "Warning: this draft does not show whose keys these are. Compare them with the signed key forms, or sign \
             in a console.",
        ));
    }
}

/// Warns the organisations that sign a transcription together. A draft has only commitments to its hidden votes.
fn warn_of_hidden_votes(drafts: &[Draft], session: &Session) {
    let records = drafts.iter().map(Draft::record);
    let joint = records.filter(|record| record.signers.len() > 1);
    let protocols = joint.filter_map(|record| Content::decode_as::<Protocol>(record).ok());
    let transcribed = protocols.filter(|protocol| protocol.basis == ProtocolBasis::Transcribed);
    if transcribed.flat_map(|protocol| protocol.cells).any(|cell| cell.papers > 0) {
        session.print_notice(session.language().say(
            "Warning: this draft does not show its hidden votes. Unless you typed them, check them with tamga \
             protocols enter --compare, or sign in a console.",
        ));
    }
}

pub(super) fn merge_record(arguments: &MergeOptions, session: &Session) -> CliResult {
    if let Some(SetFile::Drafts(set)) = read_set(&arguments.draft, session.disk())? {
        return merge_set(set, arguments, session);
    }
    let draft = read_draft(session.disk(), &arguments.draft)?;
    let language = session.language();
    let names = Names::for_signer(std::slice::from_ref(&draft), None, session)?;
    let content = RecordSummary::new(&draft, &[], &names)?;
    let beside = arguments.shares.is_empty();
    let paths = if beside { find_signature_files(&arguments.draft, session.disk())? } else { arguments.shares.clone() };
    let mut shares: Vec<Share> = Vec::new();
    for path in &paths {
        let text = read_text(&**session.disk(), path, SMALL_FILE_BYTES_MAX)?;
        let share: Share = serde_json::from_str(&text).map_err(|error| {
            let path = path.display();
            usage_error!("cli.invalid_signature_file", "{path} is not a signature file: {error}", path, error)
        })?;
        shares.push(share);
    }
    if beside {
        ensure_all_signed(&draft.record().signers, &shares)?;
    }
    let submission = draft.merge(&shares).map_err(library_error)?;
    let out = arguments.out.clone().unwrap_or_else(|| signed_path(&arguments.draft));
    write_file(session.disk(), &out, &submission.to_bytes())?;
    let signed = language.say("signed by all");
    let done = format!("{signed}\n→ {}", out.display());
    session.print_verified("record", &content, || content.text(&done, language));
    Ok(())
}
