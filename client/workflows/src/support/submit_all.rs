//! Signs a list of records with one key and submits them in order. An interrupted run can be repeated.

use super::error::{CliResult, Failure, invalid_file, library_error, read_error, usage_error, write_error};
use super::keys::{ElectionMode, load_record_key};
use super::ledger::{read_place_names, require_writable};
use super::preview::{builder_for_list, print_invalid_field};
use super::sender::{NodeClient, Publication};
use super::session::{Session, advance};
use super::verdict::ReportedVerdict;
use crate::support::options::SubmitAllOptions;
use serde::Serialize;
use std::io::{self, BufReader, BufWriter, Read as _, Write as _};
use std::path::Path;
use std::sync::Arc;
use tamga_author::author::{AuthorError, Draft, RecordBuilder};
use tamga_author::streams::{FileReader, StagedFile};
use tamga_labels::records::name_place;
use tamga_ledger::ids::PublicKey;
use tamga_ledger::submission::{LARGE_SUBMISSION_BYTES_MAX, Submission};
use tamga_ledger::verdict::Refusal;
use tamga_platform::disk::Disk;
use tamga_platform::entropy::OsEntropy;
use tamga_verify::verify::VerifiedSource;
use tamga_words::{Language, say};

const BUFFER_BYTES: usize = 1 << 18;

/// The outcome of submitting a list of records.
#[derive(Serialize)]
struct SubmitAllOutput {
    records: usize,
    accepted: usize,
    /// The number of accepted records that were flagged.
    flagged: usize,
    /// The first record that was not accepted. No later record was submitted.
    #[serde(skip_serializing_if = "Option::is_none")]
    stopped: Option<RejectedRecord>,
    /// The size of a published checkpoint that covers the last record that got a verdict.
    published: Option<u64>,
    /// The organisations that had not cosigned yet when the wait for publication ended.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    waits_for: Vec<String>,
}

#[derive(Serialize)]
struct RejectedRecord {
    /// The record's zero-based index in the list.
    position: usize,
    record: String,
    says: String,
    verdict: ReportedVerdict,
}

/// Signs a list of records with one key and submits them in order, waiting for each verdict. Stops at the first record
/// that is not accepted.
///
/// The signed records are saved to a file atomically before any is sent. After an interruption, rerunning the command
/// submits the same records, so none is recorded twice.
pub(crate) fn submit_all(
    name: &str,
    opened: &VerifiedSource<'_>,
    arguments: &SubmitAllOptions,
    draft: impl Fn(&RecordBuilder, PublicKey) -> Result<Vec<Draft>, AuthorError>,
    session: &Session,
) -> CliResult {
    submit_all_guarded(name, opened, arguments, draft, &NewRecords { check: &|| Ok(()), announce: &|| {} }, session)
}

/// The steps that a command adds when the file of signed records does not hold its records yet.
pub(crate) struct NewRecords<'a> {
    /// Fails if no new records may be signed.
    pub(crate) check: &'a dyn Fn() -> CliResult,
    /// Runs before the new records are saved and sent.
    pub(crate) announce: &'a dyn Fn(),
}

/// Like [`submit_all`], for a list that must not be begun a second time.
pub(crate) fn submit_all_guarded(
    name: &str,
    opened: &VerifiedSource<'_>,
    arguments: &SubmitAllOptions,
    draft: impl Fn(&RecordBuilder, PublicKey) -> Result<Vec<Draft>, AuthorError>,
    new_records: &NewRecords<'_>,
    session: &Session,
) -> CliResult {
    let key = load_record_key(&arguments.key, ElectionMode::from_trust(&opened.trust), &arguments.passphrase, session)?;
    let signer = key.signer();
    let public = key.signer().public_key();
    let expected =
        draft(&RecordBuilder::new(*opened.trust.election_id(), Arc::new(OsEntropy)), public).map_err(library_error)?;
    let submissions = match read_records(&arguments.records, &**session.disk())? {
        Some(saved) => {
            let same = saved.len() == expected.len()
                && saved.iter().zip(&expected).all(|(one, expected)| has_same_content(one, expected));
            if !same {
                (new_records.check)()?;
                let path = arguments.records.display();
                return Err(usage_error!(
                    "cli.records_file_differs",
                    "{path} holds different records: pass another file with --records",
                    path
                ));
            }
            saved
        }
        None => {
            (new_records.check)()?;
            require_writable(opened)?;
            let builder = match builder_for_list(opened, &expected, arguments.sequence, signer, session)? {
                Ok(builder) => builder,
                Err(refusal) => return Err(report_unsent(name, expected.len(), refusal, session)),
            };
            let mut signed = Vec::with_capacity(expected.len());
            for draft in draft(&builder, public).map_err(library_error)? {
                let share = draft.share_with(signer).map_err(library_error)?;
                signed.push(draft.merge(&[share]).map_err(library_error)?);
            }
            (new_records.announce)();
            write_records(&arguments.records, &signed, &**session.disk())?;
            signed
        }
    };
    let sender = NodeClient::new(opened.trust.clone(), &arguments.nodes, opened.files.source())?;
    let bar = session.progress("submitting");
    let mut content = SubmitAllOutput {
        records: submissions.len(),
        accepted: 0,
        flagged: 0,
        stopped: None,
        published: None,
        waits_for: Vec::new(),
    };
    let mut last = None;
    for (position, submission) in submissions.iter().enumerate() {
        let answer = sender.submit_for_verdict(submission)?;
        // A refused record also uses up its sequence number, so the next draft needs it to be published too.
        last = Some((submission.signed.id(), answer.leaf));
        if !answer.accepted {
            if answer.verdict.is_refused_as(Refusal::ContentInvalid) {
                print_invalid_field(opened, &submission.signed.parse().map_err(library_error)?, session);
            }
            let says = expected.get(position).map_or_else(String::new, |draft| {
                name_place(&read_place_names(opened), draft.record().scope, session.language())
            });
            let record = submission.signed.id().to_string();
            content.stopped = Some(RejectedRecord { position, record, says, verdict: answer.verdict });
            break;
        }
        content.accepted += 1;
        content.flagged += usize::from(answer.verdict.is_flagged());
        advance(&bar, position as u64 + 1, submissions.len() as u64);
    }
    bar.finish_and_clear();
    session.print_early(&format_verdicts(&content, session.language()));
    if let Some((record, leaf)) = last {
        let Publication { size, waits_for } = sender.wait_for_publication(&record, leaf, session);
        content.published = size;
        content.waits_for = waits_for;
    }
    let text = || format_list_publication(&content, session.language());
    session.report_check(name, content.stopped.is_none(), &content, text)
}

/// Reports that the records were neither signed nor sent, because the ledger would reject the first one. The output has
/// the same format as for an actual rejection.
pub(crate) fn report_unsent(name: &str, records: usize, refusal: Refusal, session: &Session) -> Failure {
    let verdict = ReportedVerdict::from_refusal_code(refusal.number());
    let stopped = RejectedRecord { position: 0, record: String::new(), says: refusal.text().to_owned(), verdict };
    let content = SubmitAllOutput {
        records,
        accepted: 0,
        flagged: 0,
        stopped: Some(stopped),
        published: None,
        waits_for: Vec::new(),
    };
    session.report_refutation(name, &content, || format_verdicts(&content, session.language()))
}

/// Formats a summary of the verdicts.
fn format_verdicts(content: &SubmitAllOutput, language: Language) -> String {
    let SubmitAllOutput { records, accepted, flagged, stopped, .. } = content;
    let text = say!(
        language,
        "{accepted} of {records} records accepted, {flagged} of them with flags",
        accepted,
        records,
        flagged
    );
    let Some(RejectedRecord { position, record, says, verdict }) = stopped else { return text };
    let at = language.say("stopped at record");
    let id = match (record.is_empty(), language) {
        (false, _) => format!(" ({says}), {record}"),
        // Explain the refusal. In the other languages the translated verdict already does.
        (true, Language::En) => format!(" ({})", language.say(says)),
        (true, _) => String::new(),
    };
    let verdict = verdict.describe(language);
    format!("{text}\n  {at} {}{id}: {verdict}", position + 1)
}

/// Formats the output line that says whether the submitted records have been published yet.
fn format_list_publication(content: &SubmitAllOutput, language: Language) -> String {
    match (content.published, language) {
        (Some(size), _) => say!(language, "  published: the checkpoint of size {size} covers them", size),
        (None, _) if content.accepted == 0 => {
            format!("  {}", language.say("not published yet"))
        }
        (None, _) => {
            let again = language.say("not published yet: run the same command again");
            format!("  {again}")
        }
    }
}

fn has_same_content(saved: &Submission, expected: &Draft) -> bool {
    let expected = expected.record();
    saved.signed.parse().is_ok_and(|saved| {
        (saved.election, saved.kind, saved.scope, &saved.signers, &saved.body)
            == (expected.election, expected.kind, expected.scope, &expected.signers, &expected.body)
    })
}

/// Writes the records atomically, each prefixed with its length (`u32`, big-endian).
fn write_records(path: &Path, submissions: &[Submission], disk: &dyn Disk) -> CliResult {
    let unwritten = |error: io::Error| write_error(path, error);
    let file = StagedFile::create(disk, path).map_err(unwritten)?;
    let mut writer = BufWriter::with_capacity(BUFFER_BYTES, file);
    for submission in submissions {
        let bytes = submission.to_bytes();
        let length = u32::try_from(bytes.len()).map_err(|error| library_error(error.to_string()))?;
        writer.write_all(&length.to_be_bytes()).and_then(|()| writer.write_all(&bytes)).map_err(unwritten)?;
    }
    let file = writer.into_inner().map_err(|error| unwritten(error.into_error()))?;
    file.finish(disk).map_err(unwritten)
}

/// Reads a file of signed records. Returns `None` if it does not exist.
fn read_records(path: &Path, disk: &dyn Disk) -> Result<Option<Vec<Submission>>, Failure> {
    let file = match FileReader::open(disk, path) {
        Ok(file) => file,
        Err(error) if error.kind() == io::ErrorKind::NotFound => return Ok(None),
        Err(error) => return Err(read_error(path, error)),
    };
    let mut left = file.len_bytes().map_err(|error| read_error(path, error))?;
    let mut reader = BufReader::with_capacity(BUFFER_BYTES, file);
    let mut all = Vec::new();
    while left > 0 {
        let mut length = [0; 4];
        reader.read_exact(&mut length).map_err(|error| read_error(path, error))?;
        let length = u32::from_be_bytes(length) as usize;
        if length > LARGE_SUBMISSION_BYTES_MAX {
            let path = path.display();
            return Err(usage_error!("cli.invalid_records_file", "{path}: this is not a file of signed records", path));
        }
        let mut bytes = vec![0; length];
        reader.read_exact(&mut bytes).map_err(|error| read_error(path, error))?;
        all.push(Submission::from_bytes(&bytes).map_err(|error| invalid_file(path, error))?);
        left = left.saturating_sub(4 + length as u64);
    }
    Ok(Some(all))
}
