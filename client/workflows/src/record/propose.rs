//! The last step of every `draft` command: it numbers the draft, writes it, and submits it if all keys were given.

use super::describe::{Names, RecordSummary};
use super::proposal::{DraftKeys, Proposal};
use super::signatures::sign_with_keys;
use super::submit::{confirm_if_irreversible, submit_to_source};
use crate::record::signing_options::NumberingOptions;
use crate::support::documents::{DocumentSender, announce_public_documents};
use crate::support::error::{CliResult, usage_error};
use crate::support::files::write_file;
use crate::support::options::NodeOptions;
use crate::support::preview::{DraftOutlook, number_draft};
use crate::support::session::Session;
use crate::support::signers::signer_names;
use std::path::{Path, PathBuf};
use tamga_author::author::Draft;
use tamga_verify::verify::VerifiedSource;

/// Assigns a sequence number to a draft, writes it and prints what is to be signed.
pub fn write_draft(
    opened: &VerifiedSource<'_>,
    (draft, numbering): (Draft, &NumberingOptions),
    out: &Path,
    session: &Session,
) -> CliResult {
    let keys = DraftKeys::load(numbering, opened, session)?;
    propose(opened, keys.propose(draft), out, session)
}

/// Like [`write_draft`], but also prints warnings for the signing members, and takes keys that are already unlocked.
pub(super) fn propose(opened: &VerifiedSource<'_>, proposal: Proposal<'_>, out: &Path, session: &Session) -> CliResult {
    let language = session.language();
    let Proposal { draft, soft, labels, sequence, key, signers, yes } = proposal;
    let (draft, outlook) = number_draft(opened, draft, (sequence, key), session)?;
    write_file(session.disk(), out, draft.bytes())?;
    announce_public_documents(std::slice::from_ref(&draft), out, session);
    let names = Names::from_ledger(opened, std::slice::from_ref(&draft), language)?;
    let mut content = RecordSummary::new(&draft, soft, &names)?.with_confirmed(&draft, out, &**session.disk(), &names);
    content.names = signer_names(opened, &draft, labels);
    content.outlook = Some(outlook);
    if !signers.is_empty() {
        session.print_early(&content.text(&format!("→ {}", out.display()), language));
        if content.outlook.as_ref().is_some_and(DraftOutlook::is_refused) {
            return Err(usage_error!(
                "cli.record_would_be_rejected",
                "nothing was submitted: the ledger would currently reject the record"
            ));
        }
        let record = draft.record().clone();
        let submission = sign_with_keys(draft, signers)?;
        confirm_if_irreversible(&submission, yes, session)?;
        submit_to_source(&submission, opened, session)?;
        let nodes = &NodeOptions { nodes: Vec::new() };
        DocumentSender { file: out, opened, nodes, session }.send_after_submitting([&record]);
        return Ok(());
    }
    let next = language.say("each signer runs:");
    let path = out.display();
    let name = "record";
    let done = format!("→ {path}; {next} tamga {name} sign {path} --key record.key");
    session.print_verified(name, &content, || content.text(&done, language));
    Ok(())
}

/// Returns `act.cbor` for the first draft, `act-2.cbor` for the second, and so on.
pub(super) fn numbered_path(first: &Path, number: u32) -> PathBuf {
    if number == 1 {
        return first.to_owned();
    }
    let name = first.file_name().unwrap_or_default().to_string_lossy();
    first.with_file_name(format!("{}-{number}.cbor", name.strip_suffix(".cbor").unwrap_or(&name)))
}
