//! Submits signed records to nodes and reports the outcome. Handles both a single drafted and merged record, and a list
//! of records signed by one key.

use crate::args::{NodeAddresses, Submit, SubmitAll};
use crate::counts::embargoed;
use crate::drafting::{ask, discloses_counts, print_invalid_field, scribe_of_list, tells_too_early};
use crate::duplicates::ensure_new;
use crate::embargo::embargo_end_ms;
use crate::failure::{Done, Failure, failed, said, unfit, unread, unwritten};
use crate::governance::{read, record_key};
use crate::output::{Output, advance, open_source};
use crate::record::{Family, signed_here, undoable_or_confirmed};
use crate::record_sets::{self, read_set};
use crate::trust::servers::{connect, host_and_port, not_a_node, pinned_nodes};
use crate::words::verdict_in_words;
use serde::Serialize;
use std::fmt::Display;
use std::io::{self, BufReader, BufWriter, Read as _, Write as _};
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::{Duration, Instant};
use tamga_client::author::{AuthorError, Draft, Scribe, place_in_words};
use tamga_client::device::{
    DeviceClient, DeviceOptions, FetchedShares, Outcome, Question, VerifiedAnswer, WantedShare,
};
use tamga_client::evidence::Language;
use tamga_client::source::Source;
use tamga_client::streams::{FileReader, StagedFile};
use tamga_client::verify::Opened;
use tamga_ledger::ids::{PublicKey, RecordId};
use tamga_ledger::promise::Promise;
use tamga_ledger::record::Record;
use tamga_ledger::sign::Signer;
use tamga_ledger::submission::{LARGE_SUBMISSION_BYTES_MAX, Submission};
use tamga_ledger::tree::LeafIndex;
use tamga_ledger::trust::Trust;
use tamga_ledger::verdict::Refusal;
use tamga_platform::clock::{Clock as _, SystemClock};
use tamga_platform::disk::{Disk, OsDisk};
use tamga_platform::entropy::OsEntropy;
use tamga_words::say;

/// How long to wait for a published checkpoint that covers the record.
const PUBLISHED_WITHIN: Duration = Duration::from_secs(60);
/// How long to wait before reporting whose signatures are missing. The report is repeated whenever that list changes.
const PATIENCE: Duration = Duration::from_secs(4);
const BUFFER_BYTES: usize = 1 << 18;

/// A blocking client for the selected nodes.
pub(crate) struct Sender {
    client: DeviceClient,
    runtime: tokio::runtime::Runtime,
}

/// The outcome of submitting one record.
pub(crate) struct Verdict {
    node: u32,
    pub(crate) leaf: Option<LeafIndex>,
    pub(crate) verdict: String,
    pub(crate) accepted: bool,
}

impl Sender {
    /// Creates a sender for the given nodes. If there are none, they are derived from `source`.
    pub(crate) fn new(trust: Trust, nodes: &NodeAddresses, source: &dyn Source) -> Result<Self, Failure> {
        let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build().map_err(failed)?;
        let client = runtime.block_on(async { client_of(trust, nodes, source, DeviceOptions::default()) })?;
        Ok(Self { client, runtime })
    }

    /// Asks a node about one voter and verifies the answer.
    pub(crate) fn inquire(&self, question: &Question, key: &dyn Signer) -> Result<VerifiedAnswer, Failure> {
        let now_ms = SystemClock.now_ms();
        self.runtime.block_on(self.client.inquire(question, key, now_ms)).map_err(failed)
    }

    /// Fetches a holder's encrypted shares, each from the first node that has it.
    pub(crate) fn fetch_shares(
        &self,
        wanted: &[WantedShare],
        key: &dyn Signer,
        progress: impl FnMut(usize),
    ) -> FetchedShares {
        self.runtime.block_on(self.client.fetch_shares(wanted, key, SystemClock.now_ms(), progress))
    }

    /// Submits a record and waits for its verdict. Resubmitting a record returns the same answer and adds nothing.
    pub(crate) fn submit_for_verdict(&self, submission: &Submission) -> Result<Verdict, Failure> {
        let answered = self.runtime.block_on(self.client.submit_for_verdict(submission)).map_err(failed)?;
        let (leaf, verdict) = match &answered.outcome {
            Outcome::Promised { promise: Promise { judged, .. }, .. } => (
                judged.as_ref().map(|judged| judged.leaf),
                judged.as_ref().map_or_else(String::new, |judged| judged.verdict.to_string()),
            ),
            Outcome::Refused { refusal, .. } => (None, format!("not taken: {}: {}", refusal.code, refusal.text)),
        };
        Ok(Verdict { node: answered.node, leaf, verdict, accepted: answered.outcome.is_accepted() })
    }

    /// Waits for a published checkpoint that covers the record, reporting whose signatures are missing in the meantime.
    /// Until then, only one node vouches for the verdict.
    pub(crate) fn published(&self, record: &RecordId, leaf: Option<LeafIndex>, output: &Output) -> Publication {
        let Some(leaf) = leaf else { return Publication::default() };
        let began = Instant::now();
        let mut waits_for = Vec::new();
        while began.elapsed() < PUBLISHED_WITHIN {
            let round = self.client.receipt_at(record, leaf, PATIENCE);
            if let Ok(receipt) = self.runtime.block_on(round) {
                let size = receipt.receipt.checkpoint().checkpoint().size.get();
                return Publication { size: Some(size), waits_for: Vec::new() };
            }
            let missing = self.runtime.block_on(self.client.missing_cosigners());
            if !missing.is_empty() && missing != waits_for {
                output.remark(&waiting_for(&missing, output.language()));
                waits_for = missing;
            }
        }
        Publication { size: None, waits_for }
    }
}

/// Creates a client for the nodes from `--node`, else for those pinned together with `source`, else for `source`
/// itself. Call it inside a runtime.
pub(crate) fn client_of(
    trust: Trust,
    nodes: &NodeAddresses,
    source: &dyn Source,
    options: DeviceOptions,
) -> Result<DeviceClient, Failure> {
    let mut nodes = nodes.nodes.clone();
    if nodes.is_empty() {
        nodes = pinned_nodes(&trust, source.name(), &OsDisk);
    }
    if nodes.is_empty() {
        nodes.push(source.node()?.zip(host_and_port(source.name())).ok_or_else(not_a_node)?);
    }
    connect(trust, &nodes, options)
}

/// The result of waiting for publication.
#[derive(Default)]
pub(crate) struct Publication {
    /// Size of the checkpoint that covers the record.
    pub(crate) size: Option<u64>,
    /// The organisations whose signatures were missing at the last check.
    waits_for: Vec<String>,
}

fn waiting_for(organisations: &[String], language: Language) -> String {
    let names = organisations.join(", ");
    say!(language, "waiting for the signature of: {names}", names)
}

#[derive(Serialize)]
struct Judged {
    record: String,
    node: u32,
    leaf: Option<u64>,
    verdict: String,
    accepted: bool,
    /// The size of a published checkpoint that covers the record, or `None` if none appeared in time.
    published: Option<u64>,
    /// Organisations whose signature was missing when waiting ended.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    waits_for: Vec<String>,
}

/// Submits one record and prints its verdict. The file is either fully signed, or a draft to sign with the given keys.
pub(crate) fn submit(family: Family, arguments: &Submit, disk: &Arc<dyn Disk>, output: &Output) -> Done {
    if let Some(set) = read_set(&arguments.record, disk)? {
        return record_sets::submit(family, set, arguments, disk, output);
    }
    let bytes = read(disk, &arguments.record, LARGE_SUBMISSION_BYTES_MAX as u64)?;
    let submission = if arguments.keys.is_empty() {
        Submission::from_bytes(&bytes).map_err(|error| not_signed(&bytes, error))?
    } else {
        let open = |path: &PathBuf| record_key(disk, path, &arguments.passphrase);
        let keys = arguments.keys.iter().map(open).collect::<Result<Vec<_>, _>>()?;
        signed_here(Draft::from_bytes(&bytes).map_err(failed)?, &keys)?
    };
    undoable_or_confirmed(family, &submission, arguments.yes, output.language())?;
    let source = open_source(&arguments.place.source, disk)?;
    let opened = Opened::open(&*source, &arguments.place.pinned.genesis)?;
    if !arguments.duplicates.allow_duplicate {
        ensure_new(&opened, &submission.signed.parse().map_err(failed)?, output)?;
    }
    submit_by(family, &submission, &opened, &arguments.nodes, output)
}

/// Submits a record to the node that its draft was made with.
pub(crate) fn submit_to_source(family: Family, submission: &Submission, opened: &Opened<'_>, output: &Output) -> Done {
    submit_by(family, submission, opened, &NodeAddresses { nodes: Vec::new() }, output)
}

fn submit_by(
    family: Family,
    submission: &Submission,
    opened: &Opened<'_>,
    nodes: &NodeAddresses,
    output: &Output,
) -> Done {
    let parsed = submission.signed.parse().map_err(failed)?;
    if tells_too_early(opened, &parsed)? {
        return Err(embargoed(embargo_end_ms(opened, parsed.scope)?));
    }
    if discloses_counts(opened, &parsed)? {
        ensure_acceptable(family, submission.signed.id(), &parsed, opened, output)?;
    }
    let sender = Sender::new(opened.trust.clone(), nodes, opened.files.source())?;
    let record = submission.signed.id();
    let Verdict { node, leaf, verdict, accepted } = sender.submit_for_verdict(submission)?;
    let language = output.language();
    let mut content = Judged {
        record: record.to_string(),
        node,
        leaf: leaf.map(LeafIndex::get),
        verdict,
        accepted,
        published: None,
        waits_for: Vec::new(),
    };
    // Print the verdict now, because publication may take a minute.
    output.say(&verdict_in(&content, language));
    if content.verdict.ends_with(Refusal::ContentInvalid.slug()) {
        print_invalid_field(opened, &parsed, language);
    }
    let Publication { size, waits_for } = sender.published(&record, leaf, output);
    (content.published, content.waits_for) = (size, waits_for);
    let text = || publication_in(&content, language);
    if accepted {
        output.answer(family.name(), &content, text);
        Ok(())
    } else {
        Err(output.refutation(family.name(), &content, text))
    }
}

/// Fails, as if the record had been rejected, if the node says that the ledger would reject it now.
///
/// The ledger may have changed since the record was drafted. A rejected record can still be published, and its counts
/// compared with those of the accepted one can reveal a single ballot.
fn ensure_acceptable(family: Family, id: RecordId, record: &Record, opened: &Opened<'_>, output: &Output) -> Done {
    let language = output.language();
    let Some(refusal) = ask(opened, record, 0, None, language)?.and_then(|answer| answer.refusal) else {
        return Ok(());
    };
    let known = Refusal::from_number(refusal.code).map(|refusal| refusal.slug().to_owned());
    let content = Judged {
        record: id.to_string(),
        node: opened.files.source().node()?.unwrap_or(0),
        leaf: None,
        verdict: format!("refused: {}", known.unwrap_or_else(|| refusal.code.to_string())),
        accepted: false,
        published: None,
        waits_for: Vec::new(),
    };
    let why = language.say("not sent: the ledger would reject the record, which could make its counts public");
    Err(output.refutation(family.name(), &content, || format!("{}\n  {why}", verdict_in(&content, language))))
}

/// Returns the error for a file that is not a signed record, with a hint if it is an unsigned draft.
fn not_signed(bytes: &[u8], error: impl Display) -> Failure {
    if Draft::from_bytes(bytes).is_err() {
        return failed(error);
    }
    said!("this is a draft, and not signed: first sign and merge, or the signers' keys with --key")
}

/// Formats the node's verdict.
fn verdict_in(content: &Judged, language: Language) -> String {
    let Judged { record, node, leaf, verdict, .. } = content;
    let leaf_in_words = match leaf {
        Some(leaf) => format!("{} {leaf}", language.say_as("submit", "leaf")),
        None => language.say("no leaf").to_owned(),
    };
    let name = language.say_as("prove", "record");
    let by = language.say("by the word of node");
    let verdict = verdict_in_words(verdict, language);
    format!("{name} {record}\n  {leaf_in_words}, {by} {node}: {verdict}")
}

/// Formats the record's publication status.
fn publication_in(content: &Judged, language: Language) -> String {
    let text = match (content.leaf, content.published) {
        (_, Some(size)) => say!(language, "published: the checkpoint of size {size} covers it", size),
        (Some(_), None) => language.say("not published yet").to_owned(),
        (None, None) => language.say("not recorded").to_owned(),
    };
    format!("  {text}")
}

/// The outcome of submitting a list of records.
#[derive(Serialize)]
struct AllJudged {
    records: usize,
    accepted: usize,
    /// The number of accepted records that were flagged.
    flagged: usize,
    /// The first record that was not accepted. No later record was submitted.
    #[serde(skip_serializing_if = "Option::is_none")]
    stopped: Option<Stopped>,
    /// Size of a published checkpoint that covers the last one that was judged.
    published: Option<u64>,
    /// Organisations whose signature was missing when waiting ended.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    waits_for: Vec<String>,
}

#[derive(Serialize)]
struct Stopped {
    /// The record's zero-based index in the list.
    position: usize,
    record: String,
    says: String,
    verdict: String,
}

/// Signs a list of records with one key and submits them in order, waiting for each verdict. Stops at the first record
/// that is not accepted.
///
/// The signed records are saved to a file atomically before any is sent. After an interruption, rerunning the command
/// submits the same records, so none is recorded twice.
pub(crate) fn submit_all(
    name: &str,
    opened: &Opened<'_>,
    arguments: &SubmitAll,
    draft: impl Fn(&Scribe, PublicKey) -> Result<Vec<Draft>, AuthorError>,
    disk: &Arc<dyn Disk>,
    output: &Output,
) -> Done {
    let key = record_key(disk, &arguments.key, &arguments.passphrase)?;
    let signer = key.signer();
    let public = key.signer().public_key();
    let due = draft(&Scribe::new(*opened.trust.election_id(), Arc::new(OsEntropy)), public).map_err(failed)?;
    let submissions = match read_all(&arguments.records, &**disk)? {
        Some(kept) => {
            let same = kept.len() == due.len() && kept.iter().zip(&due).all(|(one, due)| says_the_same(one, due));
            if !same {
                let path = arguments.records.display();
                return Err(said!("{path} holds other records than these: name another file with --records", path));
            }
            kept
        }
        None => {
            let scribe = match scribe_of_list(opened, &due, arguments.sequence, signer, output)? {
                Ok(scribe) => scribe,
                Err(refusal) => return Err(refused_unsent(name, due.len(), refusal, output)),
            };
            let mut signed = Vec::with_capacity(due.len());
            for draft in draft(&scribe, public).map_err(failed)? {
                let share = draft.share_with(signer).map_err(failed)?;
                signed.push(draft.merge(&[share]).map_err(failed)?);
            }
            write_all(&arguments.records, &signed, &**disk)?;
            signed
        }
    };
    let sender = Sender::new(opened.trust.clone(), &arguments.nodes, opened.files.source())?;
    let bar = output.progress("submitting");
    let mut content = AllJudged {
        records: submissions.len(),
        accepted: 0,
        flagged: 0,
        stopped: None,
        published: None,
        waits_for: Vec::new(),
    };
    let mut last = None;
    for (position, submission) in submissions.iter().enumerate() {
        let judged = sender.submit_for_verdict(submission)?;
        // A refused record also uses up its sequence number, so the next draft needs it to be published too.
        last = Some((submission.signed.id(), judged.leaf));
        if !judged.accepted {
            if judged.verdict.ends_with(Refusal::ContentInvalid.slug()) {
                print_invalid_field(opened, &submission.signed.parse().map_err(failed)?, output.language());
            }
            let says = due
                .get(position)
                .map_or_else(String::new, |draft| place_in_words(draft.record().scope, output.language()));
            let record = submission.signed.id().to_string();
            content.stopped = Some(Stopped { position, record, says, verdict: judged.verdict });
            break;
        }
        content.accepted += 1;
        content.flagged += usize::from(judged.verdict.contains("flag"));
        advance(&bar, position as u64 + 1, submissions.len() as u64);
    }
    bar.finish_and_clear();
    output.say(&verdicts_in(&content, output.language()));
    if let Some((record, leaf)) = last {
        let Publication { size, waits_for } = sender.published(&record, leaf, output);
        (content.published, content.waits_for) = (size, waits_for);
    }
    let text = || publication_of_all(&content, output.language());
    if content.stopped.is_none() {
        output.answer(name, &content, text);
        Ok(())
    } else {
        Err(output.refutation(name, &content, text))
    }
}

/// Reports a list that was not signed because it is known to be refused, as if its first record had been refused.
pub(crate) fn refused_unsent(name: &str, records: usize, refusal: Refusal, output: &Output) -> Failure {
    let verdict = format!("refused: {refusal}");
    let stopped = Stopped { position: 0, record: String::new(), says: refusal.text().to_owned(), verdict };
    let content =
        AllJudged { records, accepted: 0, flagged: 0, stopped: Some(stopped), published: None, waits_for: Vec::new() };
    output.refutation(name, &content, || verdicts_in(&content, output.language()))
}

/// Formats a summary of the verdicts.
fn verdicts_in(content: &AllJudged, language: Language) -> String {
    let AllJudged { records, accepted, flagged, stopped, .. } = content;
    let text = say!(
        language,
        "{accepted} of {records} records accepted, {flagged} of them with flags",
        accepted,
        records,
        flagged
    );
    let Some(Stopped { position, record, says, verdict }) = stopped else { return text };
    let at = language.say("stopped at record");
    let id = match (record.is_empty(), language) {
        (false, _) => format!(" ({says}), {record}"),
        // Explain the refusal. In the other languages the translated verdict already does.
        (true, Language::En) => format!(" ({says})"),
        (true, _) => String::new(),
    };
    let verdict = verdict_in_words(verdict, language);
    format!("{text}\n  {at} {}{id}: {verdict}", position + 1)
}

/// Formats the list's publication status.
fn publication_of_all(content: &AllJudged, language: Language) -> String {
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

fn says_the_same(kept: &Submission, due: &Draft) -> bool {
    let due = due.record();
    kept.signed.parse().is_ok_and(|kept| {
        (kept.election, kept.kind, kept.scope, &kept.signers, &kept.body)
            == (due.election, due.kind, due.scope, &due.signers, &due.body)
    })
}

/// Writes the records atomically, each prefixed with its length (`u32`, big-endian).
fn write_all(path: &Path, submissions: &[Submission], disk: &dyn Disk) -> Done {
    let unwritten = |error: io::Error| unwritten(path, error);
    let file = StagedFile::create(disk, path).map_err(unwritten)?;
    let mut writer = BufWriter::with_capacity(BUFFER_BYTES, file);
    for submission in submissions {
        let bytes = submission.to_bytes();
        let length = u32::try_from(bytes.len()).map_err(failed)?;
        writer.write_all(&length.to_be_bytes()).and_then(|()| writer.write_all(&bytes)).map_err(unwritten)?;
    }
    let file = writer.into_inner().map_err(|error| unwritten(error.into_error()))?;
    file.finish(disk).map_err(unwritten)
}

/// Reads a file of signed records. Returns `None` if it does not exist.
fn read_all(path: &Path, disk: &dyn Disk) -> Result<Option<Vec<Submission>>, Failure> {
    let file = match FileReader::open(disk, path) {
        Ok(file) => file,
        Err(error) if error.kind() == io::ErrorKind::NotFound => return Ok(None),
        Err(error) => return Err(unread(path, error)),
    };
    let mut left = file.len_bytes().map_err(|error| unread(path, error))?;
    let mut reader = BufReader::with_capacity(BUFFER_BYTES, file);
    let mut all = Vec::new();
    while left > 0 {
        let mut length = [0; 4];
        reader.read_exact(&mut length).map_err(|error| unread(path, error))?;
        let length = u32::from_be_bytes(length) as usize;
        if length > LARGE_SUBMISSION_BYTES_MAX {
            let path = path.display();
            return Err(said!("{path}: this is no file of signed records", path));
        }
        let mut bytes = vec![0; length];
        reader.read_exact(&mut bytes).map_err(|error| unread(path, error))?;
        all.push(Submission::from_bytes(&bytes).map_err(|error| unfit(path, error))?);
        left = left.saturating_sub(4 + length as u64);
    }
    Ok(Some(all))
}
