//! The last step of drafting a record: assigning a unique sequence number and previewing the verdict before signing.
//!
//! | ledger source | sequence number | expected verdict |
//! |---|---|---|
//! | a node | reserved by the nodes for this draft | reported by the node, unverified |
//! | a copy, a mirror or an older node | the next after the published ones; may clash with another draft | unknown |

use crate::args::Numbering;
use crate::day::known_definition;
use crate::embargo::is_embargoed;
use crate::failure::{Done, Failure, failed, no_organisation, said_in};
use crate::governance::record_key;
use crate::output::{Output, advance};
use crate::second_signature::has_rules_4;
use serde::Serialize;
use std::borrow::Cow;
use std::sync::Arc;
use tamga_client::author::{Draft, Scribe};
use tamga_client::evidence::Language;
use tamga_client::source::{DraftAnswer, DraftQuestion, Objection};
use tamga_client::verify::{Opened, last_sequence};
use tamga_keys::Key;
use tamga_ledger::commitment;
use tamga_ledger::ids::{KeyId, Maybe, Nonce, PublicKey, RecordId};
use tamga_ledger::kinds::{
    BallotBatch, Body as _, Countersign, IdentificationVoid, Kind, Protocol, SummaryTable, TerritorialTable,
};
use tamga_ledger::record::Record;
use tamga_ledger::reservation;
use tamga_ledger::sign::Signer;
use tamga_ledger::verdict::Refusal;
use tamga_platform::clock::{Clock as _, SystemClock};
use tamga_platform::disk::Disk;
use tamga_platform::entropy::OsEntropy;
use tamga_words::say;

/// A draft's sequence number and, if known, its expected verdict.
#[derive(Serialize)]
pub(crate) struct Outlook {
    /// The record's sequence number.
    sequence: u64,
    /// The verdict that the record would get now, according to the node that was asked.
    #[serde(skip_serializing_if = "Option::is_none")]
    expected: Option<String>,
}

impl Outlook {
    /// Returns the record's sequence number.
    pub(crate) const fn sequence(&self) -> u64 {
        self.sequence
    }

    /// Returns the expected verdict as text, or `None` if there was no node to ask.
    pub(crate) fn expected(&self) -> Option<&str> {
        self.expected.as_deref()
    }

    /// Whether the ledger would refuse the record as things stand.
    pub(crate) fn is_refused(&self) -> bool {
        self.expected.as_ref().is_some_and(|expected| expected.starts_with("refused"))
    }
}

/// Creates a record builder whose drafts are numbered later by [`ready_with`].
pub(crate) fn scribe(opened: &Opened<'_>) -> Scribe {
    Scribe::new(*opened.trust.election_id(), Arc::new(OsEntropy))
}

/// Loads the key that signs the request for a sequence number, if one was given.
pub(crate) fn asking_key(numbering: &Numbering, disk: &Arc<dyn Disk>) -> Result<Option<Key>, Failure> {
    numbering.reserve_with.as_ref().map(|path| record_key(disk, path, &numbering.passphrase)).transpose()
}

/// Loads the keys of all signers, if they were given.
pub(crate) fn signing_keys(numbering: &Numbering, disk: &Arc<dyn Disk>) -> Result<Vec<Key>, Failure> {
    numbering.submit_with.iter().map(|path| record_key(disk, path, &numbering.passphrase)).collect()
}

/// Assigns a sequence number to a draft and reports its expected verdict. `sequence` overrides the number, and `key`,
/// if available, signs the request for one.
///
/// Fails if the draft can never be accepted. A draft that would only be refused in the current state is returned with a
/// warning, so that several records can be drafted ahead and then signed and submitted in order.
pub(crate) fn ready_with(
    opened: &Opened<'_>,
    draft: Draft,
    (sequence, key): (Option<u64>, Option<&Key>),
    output: &Output,
) -> Result<(Draft, Outlook), Failure> {
    let draft = match sequence {
        Some(sequence) => draft.numbered(sequence).map_err(failed)?,
        None => draft,
    };
    let language = output.language();
    let signer = key.map(Key::signer);
    let Some(answer) = ask(opened, draft.record(), u32::from(sequence.is_none()), signer, language)? else {
        let draft = match sequence {
            Some(_) => draft,
            None => published(opened, draft, output)?,
        };
        let outlook = Outlook { sequence: draft.record().sequence, expected: None };
        return Ok((draft, outlook));
    };
    if let Some(refusal) = &answer.refusal {
        object(refusal, language)?;
    }
    for flag in &answer.flags {
        let lead = language.say("the ledger will flag it");
        eprintln!("tamga: {lead} ({}): {}", name(flag), flag.text.as_deref().unwrap_or_default());
    }
    let outlook = Outlook { sequence: answer.sequence, expected: Some(expected(&answer)) };
    Ok((draft.numbered(answer.sequence).map_err(failed)?, outlook))
}

/// Like [`ready_with`], but assigns consecutive numbers to one author's drafts, which are signed later one by one. The
/// expected verdicts are returned rather than printed.
pub(crate) fn ready_all(
    opened: &Opened<'_>,
    drafts: Vec<Draft>,
    (sequence, key): (Option<u64>, Option<&Key>),
    output: &Output,
) -> Result<Vec<(Draft, Outlook)>, Failure> {
    let language = output.language();
    let Some(first) = drafts.first() else { return Ok(Vec::new()) };
    let next = first_sequence(opened, first.record(), drafts.len(), (sequence, key), output)?;
    let ready = |(draft, sequence): (Draft, u64)| {
        let draft = draft.numbered(sequence).map_err(failed)?;
        let answer = if is_proof(draft.record()) { None } else { look(opened, &draft, 0, language) };
        if let Some(refusal) = answer.as_ref().and_then(|answer| answer.refusal.as_ref()) {
            not_for_good(refusal)?;
        }
        Ok((draft, Outlook { sequence, expected: answer.as_ref().map(expected) }))
    };
    drafts.into_iter().zip(next..).map(ready).collect()
}

/// Returns the first of `count` consecutive sequence numbers for the author of `first`. `sequence` overrides it.
pub(crate) fn first_sequence(
    opened: &Opened<'_>,
    first: &Record,
    count: usize,
    (sequence, key): (Option<u64>, Option<&Key>),
    output: &Output,
) -> Result<u64, Failure> {
    if let Some(sequence) = sequence {
        return Ok(sequence);
    }
    let count = u32::try_from(count).unwrap_or(u32::MAX);
    match (ask(opened, first, count, key.map(Key::signer), output.language())?, first.author_key()) {
        (Some(answer), _) => Ok(answer.sequence),
        (None, Some(author)) => after_published(opened, &author, output),
        (None, None) => Ok(first.sequence),
    }
}

const fn is_proof(record: &Record) -> bool {
    record.kind == Kind::CellProof as u16
}

/// Creates a record builder for a list of records that one key signs and submits together, starting at an unused
/// sequence number. The inner error is the reason why the ledger would refuse the first record.
pub(crate) fn scribe_of_list(
    opened: &Opened<'_>,
    due: &[Draft],
    sequence: Option<u64>,
    signer: &dyn Signer,
    output: &Output,
) -> Result<Result<Scribe, Refusal>, Failure> {
    let scribe = scribe(opened);
    let Some((first, author)) = due.first().and_then(|draft| Some((draft.record(), draft.record().author_key()?)))
    else {
        return Ok(Ok(scribe));
    };
    let next = match sequence {
        Some(next) => next,
        None => {
            match ask(opened, first, u32::try_from(due.len()).unwrap_or(u32::MAX), Some(signer), output.language())? {
                Some(answer) => match answer.refusal.and_then(|refusal| Refusal::from_number(refusal.code)) {
                    Some(refusal) => {
                        if refusal == Refusal::ContentInvalid {
                            print_invalid_field(opened, first, output.language());
                        }
                        return Ok(Err(refusal));
                    }
                    None => answer.sequence,
                },
                None => after_published(opened, &author, output)?,
            }
        }
    };
    scribe.resume(author, next.saturating_sub(1));
    Ok(Ok(scribe))
}

/// Asks a node about a draft, and silently returns `None` if none answers. [`ready_with`] warns in that case.
pub(crate) fn look(opened: &Opened<'_>, draft: &Draft, numbers: u32, language: Language) -> Option<DraftAnswer> {
    answer_of(opened, draft.record(), numbers, None, language).ok()?
}

/// Asks a node about a record. Prints a warning and returns `None` if no node can be asked.
pub(crate) fn ask(
    opened: &Opened<'_>,
    record: &Record,
    numbers: u32,
    signer: Option<&dyn Signer>,
    language: Language,
) -> Result<Option<DraftAnswer>, Failure> {
    let why = match answer_of(opened, record, numbers, signer, language) {
        Ok(Some(answer)) => return Ok(Some(answer)),
        Ok(None) => language.say("this is a copy, a mirror or an older node").to_owned(),
        Err(Failure::Error(error)) => error.to_string(),
        Err(other) => return Err(other),
    };
    let lead = language.say("what the ledger will say was not asked");
    eprintln!("tamga: {lead}: {why}");
    Ok(None)
}

/// Asks a node about a record. Returns `None` if the source is not a node that supports this.
///
/// # Errors
/// [`Failure::Error`] if the node does not answer.
pub(crate) fn answer_of(
    opened: &Opened<'_>,
    record: &Record,
    numbers: u32,
    signer: Option<&dyn Signer>,
    language: Language,
) -> Result<Option<DraftAnswer>, Failure> {
    let early = tells_too_early(opened, record)?;
    // A node cannot judge a proof before it has the protocol, so only ask for a number.
    let is_proof = is_proof(record);
    let record = if early || is_proof { Cow::Owned(without_words(record)) } else { shown(record)? };
    let signed = signer.map(|signer| reservation::sign(&record, numbers, SystemClock.now_ms(), signer));
    let signed = signed.transpose().map_err(failed)?;
    let question = DraftQuestion { record: &record, numbers, reservation: signed.as_deref(), language };
    let answer = opened.files.source().draft(&question)?;
    Ok(answer.map(|answer| match (early, is_proof) {
        (true, _) => refused_until_the_embargo_ends(answer),
        (_, true) => DraftAnswer { refusal: None, flags: Vec::new(), ..answer },
        _ => answer,
    }))
}

/// Whether a record shows how ballots were filled in and the embargo is still running. Such a record must not be sent
/// to a node: the ledger would refuse it, and the node's operator could read the counts.
pub(crate) fn tells_too_early(opened: &Opened<'_>, record: &Record) -> Result<bool, Failure> {
    if has_rules_4(opened) {
        return Ok(discloses_counts(opened, record)? && is_embargoed(opened, record.scope)?);
    }
    Ok(is_embargoed(opened, record.scope)? && discloses_counts(opened, record)?)
}

/// Whether a record shows how ballots were filled in.
pub(crate) fn discloses_counts(opened: &Opened<'_>, record: &Record) -> Result<bool, Failure> {
    let body = &record.body;
    let figures = match Kind::from_number(record.kind) {
        Some(Kind::Protocol) => Protocol::from_bytes(body).map(|body| (body.lines, body.counts)),
        Some(Kind::Countersign) => Countersign::from_bytes(body).map(|body| (body.lines, body.counts)),
        Some(Kind::SummaryTable) if record.kind_version == TerritorialTable::VERSION => {
            TerritorialTable::from_bytes(body).map(|body| (body.table.lines, body.table.counts))
        }
        Some(Kind::SummaryTable) => SummaryTable::from_bytes(body).map(|body| (body.lines, body.counts)),
        kind => return Ok(kind == Some(Kind::TotalOpening)),
    };
    let (lines, counts) = figures.map_err(failed)?;
    if !counts.is_empty() {
        return Ok(true);
    }
    let known = known_definition(opened)?;
    let mut disclosing = known.forms().values().flat_map(|form| &form.lines).filter(|line| line.discloses == 1);
    Ok(disclosing.any(|due| lines.iter().any(|line| line.code == due.code && line.value > 0)))
}

/// Returns a placeholder record with the same signers and no content, which is enough to reserve a number.
fn without_words(record: &Record) -> Record {
    let nothing = IdentificationVoid { target: RecordId([0; 32]), ballot: 0 };
    let kind = Kind::IdentificationVoid as u16;
    let kind_version = IdentificationVoid::VERSION;
    Record {
        kind,
        kind_version,
        nonce: Nonce([0; 16]),
        body: nothing.to_bytes(),
        confidential: Maybe(None),
        ..record.clone()
    }
}

/// Keeps the number reserved for a placeholder, and substitutes the embargo refusal that the real record would get.
fn refused_until_the_embargo_ends(number: DraftAnswer) -> DraftAnswer {
    let code = Refusal::Embargo.number();
    let name = Some(Refusal::Embargo.slug().to_owned());
    DraftAnswer { refusal: Some(Objection { code, name, text: None, detail: None }), flags: Vec::new(), ..number }
}

/// Returns the version of a draft that may be sent to a node, with a batch's commitments blanked out.
///
/// A batch that is already in the ledger may be rebuilt from different counts. Two commitments with the same blinding
/// factor reveal the difference between their counts, down to a single vote.
fn shown(record: &Record) -> Result<Cow<'_, Record>, Failure> {
    if record.kind != Kind::BallotBatch as u16 {
        return Ok(Cow::Borrowed(record));
    }
    let mut batch = BallotBatch::from_bytes(&record.body).map_err(failed)?;
    for cell in &mut batch.cells {
        cell.commitment = commitment::sum(&[]);
    }
    Ok(Cow::Owned(Record { body: batch.to_bytes(), ..record.clone() }))
}

/// Numbers a draft from the published entries. Concurrent drafts by one author get the same number, and one of them
/// will be refused.
fn published(opened: &Opened<'_>, draft: Draft, output: &Output) -> Result<Draft, Failure> {
    let Some(author) = draft.record().author_key() else { return Ok(draft) };
    let next = after_published(opened, &author, output)?;
    draft.numbered(next).map_err(failed)
}

fn after_published(opened: &Opened<'_>, author: &KeyId, output: &Output) -> Result<u64, Failure> {
    let bar = output.progress("reading");
    let last = last_sequence(opened, author, |done, all| advance(&bar, done, all))?;
    bar.finish_and_clear();
    let next = last.saturating_add(1);
    let size = opened.size();
    let name = signer_name(opened, author);
    eprintln!(
        "tamga: {}",
        say!(
            output.language(),
            "WARNING: the record gets number {next}, after the {size} published entries. If another record of {name} waits for signatures or publication, give this one a number of its own with --sequence",
            next,
            size,
            name
        )
    );
    Ok(next)
}

/// Returns the message for an objection, falling back to the node's text if the code is unknown. For an invalid body,
/// the node's text comes first, because it names the field.
pub(crate) fn sentence(objection: &Objection, language: Language) -> &str {
    let known = Refusal::from_number(objection.code).map(|refusal| language.say(refusal.text()));
    let of_node = objection.text.as_deref();
    let names_field = objection.code == Refusal::ContentInvalid.number();
    if names_field { of_node.or(known) } else { known.or(of_node) }.unwrap_or_default()
}

/// Prints which field is at fault, if a node says that the body of a rejected record is invalid.
pub(crate) fn print_invalid_field(opened: &Opened<'_>, record: &Record, language: Language) {
    // The record may have used up its sequence number, so ask about it under a new one.
    let answer = answer_of(opened, record, 1, None, language).ok().flatten();
    let refusal = answer.and_then(|answer| answer.refusal);
    if let Some(refusal) = refusal.filter(|refusal| refusal.code == Refusal::ContentInvalid.number()) {
        eprintln!("tamga: {}", sentence(&refusal, language));
    }
}

fn name(objection: &Objection) -> String {
    objection.name.clone().unwrap_or_else(|| objection.code.to_string())
}

/// Formats the expected verdict in the same way as a real one.
fn expected(answer: &DraftAnswer) -> String {
    let flags: Vec<String> = answer.flags.iter().map(name).collect();
    match &answer.refusal {
        Some(refusal) => format!("refused: {}", name(refusal)),
        None if flags.is_empty() => "accepted".to_owned(),
        None => format!("accepted with flags {}", flags.join(" ")),
    }
}

/// Fails if the refusal is permanent.
fn not_for_good(refusal: &Objection) -> Done {
    if Refusal::from_number(refusal.code).is_some_and(is_final) {
        return Err(said_in(|language| {
            let code = name(refusal);
            let text = sentence(refusal, language);
            say!(language, "the ledger would refuse it ({code}): {text}", code, text)
        }));
    }
    Ok(())
}

/// Fails if the refusal is permanent, and otherwise prints it as a warning.
fn object(refusal: &Objection, language: Language) -> Done {
    not_for_good(refusal)?;
    let text = sentence(refusal, language);
    let name = name(refusal);
    eprintln!(
        "tamga: {}",
        say!(
            language,
            "WARNING: as things stand the ledger would refuse it ({name}): {text} Have what is missing recorded \
             first, or do not sign",
            name,
            text
        )
    );
    Ok(())
}

/// Whether a refusal is permanent: neither a later record nor waiting can make the ledger accept the record.
const fn is_final(refusal: Refusal) -> bool {
    matches!(
        refusal,
        Refusal::SequenceUsed
            | Refusal::SequenceTooOld
            | Refusal::Expired
            | Refusal::StageClosed
            | Refusal::ScopeInvalid
            | Refusal::ContentInvalid
            | Refusal::KeyAlreadyRegistered
            | Refusal::PossessionInvalid
            | Refusal::KeyUnacceptable
            | Refusal::KeyRevoked
            | Refusal::CellsInvalid
            | Refusal::FormUnknown
            | Refusal::LinesMissing
    )
}

/// Lists the first ten items, followed by the total if there are more.
pub(crate) fn listed<T: ToString>(all: &[T]) -> String {
    let shown = all.iter().take(10).map(ToString::to_string).collect::<Vec<_>>().join(", ");
    if all.len() > 10 { format!("{shown}, … ({})", all.len()) } else { shown }
}

/// Returns the current record keys of the named organisations.
pub(crate) fn signers(opened: &Opened<'_>, names: &[String]) -> Result<Vec<PublicKey>, Failure> {
    let key = |name: &String| {
        let found = opened.trust.registry().organisation(name);
        found.map(|own| own.record_key).ok_or_else(|| no_organisation(name))
    };
    names.iter().map(key).collect()
}

/// Returns the commission's name, in the form that [`signers`] takes.
pub(crate) fn commission(opened: &Opened<'_>) -> Vec<String> {
    opened.trust.election().organisations.first().map(|one| one.name.clone()).into_iter().collect()
}

/// Returns a display name for each signer: the drafter's name for it (`called`), its organisation, or its key id.
pub(crate) fn signer_names(opened: &Opened<'_>, draft: &Draft, called: &[(KeyId, String)]) -> Vec<String> {
    let name = |key: &KeyId| {
        let own = called.iter().find(|(id, _)| id == key).map(|(_, name)| name.clone());
        own.unwrap_or_else(|| signer_name(opened, key))
    };
    draft.record().signers.iter().map(name).collect()
}

fn signer_name(opened: &Opened<'_>, key: &KeyId) -> String {
    let registry = opened.trust.registry();
    let mut names = opened.trust.election().organisations.iter().map(|one| &one.name);
    let own = names.find(|name| registry.organisation(name).is_some_and(|own| own.record_key.id() == *key));
    own.map_or_else(|| key.to_string(), Clone::clone)
}
