//! The last step of drafting a record: assigning a unique sequence number and previewing the verdict before signing.
//!
//! | ledger source | sequence number | expected verdict |
//! |---|---|---|
//! | a node | reserved by the nodes for this draft | reported by the node, unverified |
//! | a copy or a mirror | the next after the published ones; may clash with another draft | unknown |

use super::concurrent::map_in_rounds;
use super::embargo::is_held_by_embargo;
use super::error::{CliResult, Failure, draft_error, library_error, localized_error};
use super::ledger::record_builder;
use super::session::Session;
use super::signers::signer_name;
use super::verdict::{ReportedVerdict, objection_name};
use serde::Serialize;
use tamga_author::author::{Draft, RecordBuilder};
use tamga_author::drafting::{PreviewRequest, is_permanent_refusal, preview_draft};
use tamga_keys::Key;
use tamga_ledger::ids::KeyId;
use tamga_ledger::kinds::Kind;
use tamga_ledger::record::Record;
use tamga_ledger::sign::Signer;
use tamga_ledger::verdict::{FlagCode, Refusal, RefusalKind};
use tamga_platform::clock::{Clock as _, SystemClock};
use tamga_verify::source::{DraftAnswer, Objection};
use tamga_verify::verify::{VerifiedSource, last_sequence};
use tamga_words::{Language, say};

/// The longest list of drafts for which numbers are reserved. Nodes reserve at most 128 numbers in advance.
const RESERVED_MAX: usize = 100;
/// How far ahead of the author's next sequence number a longer list starts.
const LONG_LIST_GAP: u64 = 100_000;

/// A draft's sequence number and, if known, its expected verdict.
#[derive(Serialize)]
pub struct DraftOutlook {
    /// The record's sequence number.
    sequence: u64,
    /// The verdict that the record would get now, according to the node that was asked.
    #[serde(skip_serializing_if = "Option::is_none")]
    expected: Option<ReportedVerdict>,
}

impl DraftOutlook {
    /// Returns the record's sequence number.
    pub const fn sequence(&self) -> u64 {
        self.sequence
    }

    /// Returns the expected verdict, or `None` if there was no node to ask.
    pub const fn expected(&self) -> Option<&ReportedVerdict> {
        self.expected.as_ref()
    }

    /// Whether the ledger would reject the record as things stand.
    pub fn is_refused(&self) -> bool {
        self.expected.as_ref().is_some_and(ReportedVerdict::is_refused)
    }
}

/// Assigns a sequence number to a draft and reports its expected verdict. If `sequence` is given, it is used as the
/// number. Otherwise a node reserves one, and the request is signed with `key` if that is available.
///
/// Fails if the draft can never be accepted. A draft that would only be rejected in the current state is returned with
/// a warning, so that several records can be drafted ahead and then signed and submitted in order.
pub fn number_draft(
    opened: &VerifiedSource<'_>,
    draft: Draft,
    (sequence, key): (Option<u64>, Option<&Key>),
    session: &Session,
) -> Result<(Draft, DraftOutlook), Failure> {
    let draft = match sequence {
        Some(sequence) => draft.with_sequence(sequence).map_err(library_error)?,
        None => draft,
    };
    let language = session.language();
    let signer = key.map(Key::signer);
    let Some(answer) = preview_or_warn(opened, draft.record(), u32::from(sequence.is_none()), signer, session)? else {
        let draft = match sequence {
            Some(_) => draft,
            None => number_from_published(opened, draft, session)?,
        };
        let outlook = DraftOutlook { sequence: draft.record().sequence, expected: None };
        return Ok((draft, outlook));
    };
    if let Some(refusal) = &answer.refusal {
        warn_or_fail(refusal, session)?;
    }
    for flag in &answer.flags {
        let prefix = language.say("the ledger will flag it");
        let known = FlagCode::from_number(flag.code).map(|code| tamga_labels::flag_code(code, language));
        let text = known.or(flag.text.as_deref()).unwrap_or_default();
        session.print_notice(&format!("tamga: {prefix} ({}): {text}", objection_name(flag)));
    }
    let outlook = DraftOutlook { sequence: answer.sequence, expected: Some(ReportedVerdict::from(&answer)) };
    Ok((draft.with_sequence(answer.sequence).map_err(library_error)?, outlook))
}

/// Like [`number_draft`], but assigns consecutive sequence numbers to several drafts by one author. Returns the
/// expected verdicts instead of printing them.
pub(crate) fn number_drafts(
    opened: &VerifiedSource<'_>,
    drafts: Vec<Draft>,
    (sequence, key): (Option<u64>, Option<&Key>),
    session: &Session,
) -> Result<Vec<(Draft, DraftOutlook)>, Failure> {
    let drafts = assign_sequences(opened, drafts, (sequence, key), session)?;
    let outlooks = preview_drafts(opened, &drafts, session)?;
    Ok(drafts.into_iter().zip(outlooks).collect())
}

/// Assigns consecutive sequence numbers to several drafts by one author.
///
/// Nodes cannot reserve numbers for a long list. Its numbers start far ahead instead, so that the author's other
/// records do not take them while the list is being signed.
pub fn assign_sequences(
    opened: &VerifiedSource<'_>,
    drafts: Vec<Draft>,
    (sequence, key): (Option<u64>, Option<&Key>),
    session: &Session,
) -> Result<Vec<Draft>, Failure> {
    let Some(first) = drafts.first() else { return Ok(Vec::new()) };
    let is_long = sequence.is_none() && drafts.len() > RESERVED_MAX;
    let (count, gap) = if is_long { (1, LONG_LIST_GAP) } else { (drafts.len(), 0) };
    let start = first_sequence(opened, first.record(), count, (sequence, key), session)?.saturating_add(gap);
    if is_long {
        session.print_notice(session.language().say(
            "WARNING: submitting this many records invalidates the author's other drafts. Submit those first, and \
             draft no others until these are in the ledger",
        ));
    }
    let number = |(draft, offset): (Draft, u64)| draft.with_sequence(start.saturating_add(offset));
    drafts.into_iter().zip(0..).map(number).collect::<Result<_, _>>().map_err(library_error)
}

/// Asks a node for the expected verdicts of numbered drafts. Fails if one of them can never be accepted.
pub fn preview_drafts(
    opened: &VerifiedSource<'_>,
    drafts: &[Draft],
    session: &Session,
) -> Result<Vec<DraftOutlook>, Failure> {
    let language = session.language();
    map_in_rounds(drafts, &session.progress("reading"), |draft| {
        let answer = if is_proof(draft.record()) { None } else { preview_quietly(opened, draft, 0, language) };
        if let Some(refusal) = answer.as_ref().and_then(|answer| answer.refusal.as_ref()) {
            ensure_not_permanent(refusal)?;
        }
        Ok(DraftOutlook { sequence: draft.record().sequence, expected: answer.as_ref().map(ReportedVerdict::from) })
    })
}

/// Obtains `count` consecutive sequence numbers for the author of the draft `first`, and returns the lowest. If
/// `sequence` is given, it is returned instead.
pub(crate) fn first_sequence(
    opened: &VerifiedSource<'_>,
    first: &Record,
    count: usize,
    (sequence, key): (Option<u64>, Option<&Key>),
    session: &Session,
) -> Result<u64, Failure> {
    if let Some(sequence) = sequence {
        return Ok(sequence);
    }
    let count = u32::try_from(count).unwrap_or(u32::MAX);
    match (preview_or_warn(opened, first, count, key.map(Key::signer), session)?, first.author_key()) {
        (Some(answer), _) => Ok(answer.sequence),
        (None, Some(author)) => next_published_sequence(opened, &author, session),
        (None, None) => Ok(first.sequence),
    }
}

const fn is_proof(record: &Record) -> bool {
    record.is_kind(Kind::CellProof)
}

/// Creates a record builder that starts at an unused sequence number, for a list of records signed by one key. Returns
/// `Ok(Err(reason))` if the ledger would reject the first record.
pub(super) fn builder_for_list(
    opened: &VerifiedSource<'_>,
    due: &[Draft],
    sequence: Option<u64>,
    signer: &dyn Signer,
    session: &Session,
) -> Result<Result<RecordBuilder, Refusal>, Failure> {
    let builder = record_builder(opened);
    let Some((first, author)) = due.first().and_then(|draft| Some((draft.record(), draft.record().author_key()?)))
    else {
        return Ok(Ok(builder));
    };
    let next = match sequence {
        Some(next) => next,
        None => {
            match preview_or_warn(opened, first, u32::try_from(due.len()).unwrap_or(u32::MAX), Some(signer), session)? {
                Some(answer) => match answer.refusal.and_then(|refusal| general_refusal(&refusal)) {
                    Some(refusal) => {
                        if refusal == Refusal::ContentInvalid {
                            print_invalid_field(opened, first, session);
                        }
                        return Ok(Err(refusal));
                    }
                    None => answer.sequence,
                },
                None => next_published_sequence(opened, &author, session)?,
            }
        }
    };
    builder.resume(author, next.saturating_sub(1));
    Ok(Ok(builder))
}

/// Asks a node for a draft's expected verdict. If no node answers, returns `None` without printing the warning that
/// `number_draft` prints.
pub(crate) fn preview_quietly(
    opened: &VerifiedSource<'_>,
    draft: &Draft,
    numbers: u32,
    language: Language,
) -> Option<DraftAnswer> {
    request_preview(opened, draft.record(), numbers, None, language).ok()?
}

/// Asks a node for a record's expected verdict. Prints a warning and returns `None` if no node can be asked.
pub(crate) fn preview_or_warn(
    opened: &VerifiedSource<'_>,
    record: &Record,
    numbers: u32,
    signer: Option<&dyn Signer>,
    session: &Session,
) -> Result<Option<DraftAnswer>, Failure> {
    let language = session.language();
    let why = match request_preview(opened, record, numbers, signer, language) {
        Ok(Some(answer)) => return Ok(Some(answer)),
        Ok(None) => language.say("this is a copy or a mirror").to_owned(),
        Err(Failure::Verify(error)) => language.translate_error(&error),
        Err(other) => return Err(other),
    };
    let prefix = language.say("the expected verdict was not checked");
    session.print_notice(&format!("tamga: {prefix}: {why}"));
    Ok(None)
}

/// Asks a node for a record's expected verdict. Returns `None` if the source is not a node that supports this, and
/// fails with [`Failure::Verify`] if the node does not answer.
pub fn request_preview(
    opened: &VerifiedSource<'_>,
    record: &Record,
    numbers: u32,
    signer: Option<&dyn Signer>,
    language: Language,
) -> Result<Option<DraftAnswer>, Failure> {
    let is_embargoed = is_held_by_embargo(opened, record)?;
    let request = PreviewRequest { record, numbers, signer, now_ms: SystemClock.now_ms(), is_embargoed, language };
    preview_draft(opened, &request).map_err(draft_error)
}

/// Gives a draft its author's next sequence number, based on the published entries. If an author creates two drafts
/// concurrently, both get the same number and the ledger rejects one.
fn number_from_published(opened: &VerifiedSource<'_>, draft: Draft, session: &Session) -> Result<Draft, Failure> {
    let Some(author) = draft.record().author_key() else { return Ok(draft) };
    let next = next_published_sequence(opened, &author, session)?;
    draft.with_sequence(next).map_err(library_error)
}

fn next_published_sequence(opened: &VerifiedSource<'_>, author: &KeyId, session: &Session) -> Result<u64, Failure> {
    let last = session.progress("reading").run(|progress| last_sequence(opened, author, progress))?;
    let next = last.saturating_add(1);
    let size = opened.size();
    let name = signer_name(opened, author);
    let warning = say!(
        session.language(),
        "WARNING: the record was given number {next}, based on the published entries ({size}). If another record \
             by {name} is awaiting signatures or publication, give this one a different number with --sequence",
        next,
        size,
        name
    );
    session.print_notice(&format!("tamga: {warning}"));
    Ok(next)
}

/// Returns the message for a rejection or flag that a node predicts, falling back to the node's text if the code is
/// unknown. For an invalid body, the node's text is preferred, because it names the field.
pub(crate) fn describe_objection(objection: &Objection, language: Language) -> &str {
    let known = RefusalKind::from_number(objection.code).map(|refusal| language.say(refusal.text()));
    let of_node = objection.text.as_deref();
    let names_field = objection.code == Refusal::ContentInvalid.number();
    if names_field { of_node.or(known) } else { known.or(of_node) }.unwrap_or_default()
}

/// Asks a node why a record was rejected. If the record's body is invalid, prints which field is at fault.
pub(crate) fn print_invalid_field(opened: &VerifiedSource<'_>, record: &Record, session: &Session) {
    let language = session.language();
    // The record may have used up its sequence number, so ask about it under a new one.
    let answer = request_preview(opened, record, 1, None, language).ok().flatten();
    let refusal = answer.and_then(|answer| answer.refusal);
    if let Some(refusal) = refusal.filter(|refusal| general_refusal(refusal) == Some(Refusal::ContentInvalid)) {
        session.print_notice(&format!("tamga: {}", describe_objection(&refusal, language)));
    }
}

/// Returns the reason that the entry would hold for a predicted rejection.
fn general_refusal(objection: &Objection) -> Option<Refusal> {
    RefusalKind::from_number(objection.code).map(RefusalKind::general)
}

/// Fails if the predicted rejection is permanent, which means that the ledger could never accept the record.
fn ensure_not_permanent(refusal: &Objection) -> CliResult {
    if general_refusal(refusal).is_some_and(is_permanent_refusal) {
        return Err(localized_error("cli.draft_would_be_rejected", |language| {
            let code = objection_name(refusal);
            let text = describe_objection(refusal, language);
            say!(language, "the ledger would reject the record ({code}): {text}", code, text)
        }));
    }
    Ok(())
}

/// Handles a draft's predicted rejection: fails if the rejection is permanent, and otherwise prints a warning.
fn warn_or_fail(refusal: &Objection, session: &Session) -> CliResult {
    let language = session.language();
    ensure_not_permanent(refusal)?;
    let text = describe_objection(refusal, language);
    let name = objection_name(refusal);
    let warning = say!(
        language,
        "WARNING: the ledger would currently reject this record ({name}): {text} Record what is missing first, \
             or do not sign",
        name,
        text
    );
    session.print_notice(&format!("tamga: {warning}"));
    Ok(())
}
