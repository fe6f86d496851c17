//! The end of every draft: a number that no other draft has, and what the ledger will say of it, before anybody signs.
//!
//! | the ledger is read from | number | verdict |
//! |---|---|---|
//! | a node | given out by the nodes to this draft alone | the node's word |
//! | a copy, a mirror, an older node | the next after those published: another draft under way may have it | none |

use crate::args::Numbering;
use crate::day::known_definition;
use crate::failure::{Done, Failure, failed, no_organisation, said_in};
use crate::governance::record_key;
use crate::output::{Output, advance};
use serde::Serialize;
use std::borrow::Cow;
use std::sync::Arc;
use tamga_client::author::{Draft, Scribe};
use tamga_client::evidence::Language;
use tamga_client::source::{DraftAnswer, DraftQuestion, Objection};
use tamga_client::verify::{Opened, last_sequence};
use tamga_keys::Key;
use tamga_ledger::commitment;
use tamga_ledger::ids::{KeyId, Nonce, PublicKey, RecordId};
use tamga_ledger::kinds::{BallotBatch, Body as _, Countersign, IdentificationVoid, Kind, Protocol, SummaryTable};
use tamga_ledger::record::Record;
use tamga_ledger::reservation;
use tamga_ledger::sign::Signer;
use tamga_ledger::verdict::Refusal;
use tamga_platform::clock::{Clock as _, SystemClock};
use tamga_platform::disk::Disk;
use tamga_platform::entropy::OsEntropy;
use tamga_words::say;

/// What a draft will come to, as far as it is known.
#[derive(Serialize)]
pub(crate) struct Outlook {
    /// The record's number.
    sequence: u64,
    /// What the ledger would say of it now, by the word of the node that was asked.
    #[serde(skip_serializing_if = "Option::is_none")]
    expected: Option<String>,
}

impl Outlook {
    /// The record's number.
    pub(crate) const fn sequence(&self) -> u64 {
        self.sequence
    }

    /// What the ledger would say, as a verdict reads; none where there is no node to ask.
    pub(crate) fn expected(&self) -> Option<&str> {
        self.expected.as_deref()
    }

    /// Whether the ledger would refuse the record as things stand.
    pub(crate) fn is_refused(&self) -> bool {
        self.expected.as_ref().is_some_and(|expected| expected.starts_with("refused"))
    }
}

/// A scribe whose drafts get their numbers from [`ready_with`].
pub(crate) fn scribe(opened: &Opened<'_>) -> Scribe {
    Scribe::new(*opened.trust.election_id(), Arc::new(OsEntropy))
}

/// The key that asks for a number, if one was named.
pub(crate) fn asking_key(numbering: &Numbering, disk: &Arc<dyn Disk>) -> Result<Option<Key>, Failure> {
    numbering.reserve_with.as_ref().map(|path| record_key(disk, path, &numbering.passphrase)).transpose()
}

/// The keys of all signers, if they were named.
pub(crate) fn signing_keys(numbering: &Numbering, disk: &Arc<dyn Disk>) -> Result<Vec<Key>, Failure> {
    numbering.submit_with.iter().map(|path| record_key(disk, path, &numbering.passphrase)).collect()
}

/// Gives a draft its number, or the one that was chosen by hand, and says what the ledger would say of it. `key` signs the request
/// for a number, if it is at hand.
///
/// A draft that can never be accepted is not given back. One that is refused only as things stand now is: several
/// records may be drafted ahead, and signed and submitted in their order.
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
    let (language, signer) = (output.language(), key.map(Key::signer));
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

/// As [`ready_with`] for drafts of one author that are signed later, one by one: their numbers follow each other. What the ledger
/// would say of each stands in its outlook, and is not printed.
pub(crate) fn ready_all(
    opened: &Opened<'_>,
    drafts: Vec<Draft>,
    (sequence, key): (Option<u64>, Option<&Key>),
    output: &Output,
) -> Result<Vec<(Draft, Outlook)>, Failure> {
    let (language, signer) = (output.language(), key.map(Key::signer));
    let Some((first, author)) = drafts.first().and_then(|draft| Some((draft.record(), draft.record().author_key()?)))
    else {
        return Ok(Vec::new());
    };
    let next = match sequence {
        Some(next) => next,
        None => match ask(opened, first, u32::try_from(drafts.len()).unwrap_or(u32::MAX), signer, language)? {
            Some(answer) => answer.sequence,
            None => after_published(opened, &author, output)?,
        },
    };
    let ready = |(draft, sequence): (Draft, u64)| {
        let draft = draft.numbered(sequence).map_err(failed)?;
        let answer = look(opened, &draft, 0, language);
        if let Some(refusal) = answer.as_ref().and_then(|answer| answer.refusal.as_ref()) {
            not_for_good(refusal)?;
        }
        Ok((draft, Outlook { sequence, expected: answer.as_ref().map(expected) }))
    };
    drafts.into_iter().zip(next..).map(ready).collect()
}

/// A scribe for a list of records that one key signs and submits at once: it goes on from numbers that no draft has.
/// Or why the ledger would refuse the first of them.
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
                    Some(refusal) => return Ok(Err(refusal)),
                    None => answer.sequence,
                },
                None => after_published(opened, &author, output)?,
            }
        }
    };
    scribe.resume(author, next.saturating_sub(1));
    Ok(Ok(scribe))
}

/// What a node says of a draft; none where none answers. [`ready_with`] says that aloud.
pub(crate) fn look(opened: &Opened<'_>, draft: &Draft, numbers: u32, language: Language) -> Option<DraftAnswer> {
    answer_of(opened, draft.record(), numbers, None, language).ok()?
}

/// The node's answer. None, said aloud, where there is no node to ask.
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

/// The node's answer; none where there is no node to ask.
///
/// # Errors
/// [`Failure::Error`] for a node that does not answer.
pub(crate) fn answer_of(
    opened: &Opened<'_>,
    record: &Record,
    numbers: u32,
    signer: Option<&dyn Signer>,
    language: Language,
) -> Result<Option<DraftAnswer>, Failure> {
    let early = tells_too_early(opened, record)?;
    let record = if early { Cow::Owned(without_words(record)) } else { shown(record)? };
    let signed = signer.map(|signer| reservation::sign(&record, numbers, SystemClock.now_ms(), signer));
    let signed = signed.transpose().map_err(failed)?;
    let question = DraftQuestion { record: &record, numbers, reservation: signed.as_deref(), language };
    let answer = opened.files.source().draft(&question)?;
    Ok(answer.map(|answer| if early { refused_until_the_embargo_ends(answer) } else { answer }))
}

/// Whether a record tells how papers were filled in, while the embargo lasts. Until it ends no node gets such a record:
/// the ledger would refuse it, and who runs the node could read the counts.
pub(crate) fn tells_too_early(opened: &Opened<'_>, record: &Record) -> Result<bool, Failure> {
    // A slow clock holds nothing up: the ledger's time counts too. Of its cosigners the earliest is not ahead of time.
    let cosigned_s = opened.checkpoint.cosignatures().iter().map(|one| one.time_s).min().unwrap_or(0);
    if SystemClock.now_ms().max(cosigned_s.saturating_mul(1_000)) >= opened.trust.election().embargo_ms {
        return Ok(false);
    }
    discloses_counts(opened, record)
}

/// Whether a record shows how ballots were filled in.
pub(crate) fn discloses_counts(opened: &Opened<'_>, record: &Record) -> Result<bool, Failure> {
    let body = &record.body;
    let figures = match Kind::from_number(record.kind) {
        Some(Kind::Protocol) => Protocol::from_bytes(body).map(|body| (body.lines, body.counts)),
        Some(Kind::Countersign) => Countersign::from_bytes(body).map(|body| (body.lines, body.counts)),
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

/// A record of the same signers that says nothing: enough to get a number.
fn without_words(record: &Record) -> Record {
    let nothing = IdentificationVoid { target: RecordId([0; 32]), ballot: 0 };
    let (kind, kind_version) = (Kind::IdentificationVoid as u16, IdentificationVoid::VERSION);
    Record { kind, kind_version, nonce: Nonce([0; 16]), body: nothing.to_bytes(), ..record.clone() }
}

/// A number for a record of which the node knows nothing, with what the ledger would say of the record itself.
fn refused_until_the_embargo_ends(number: DraftAnswer) -> DraftAnswer {
    let (code, name) = (Refusal::Embargo.number(), Some(Refusal::Embargo.slug().to_owned()));
    DraftAnswer { refusal: Some(Objection { code, name, text: None, detail: None }), flags: Vec::new(), ..number }
}

/// What a node is shown of a draft: no commitments of a batch. A batch that the ledger has may be made again out of
/// other counts, and two commitments under one blinding show by what their counts differ, down to a single vote.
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

/// Numbers a draft by what is published. Two who draft at the same time get the same number, and one of the two is
/// refused.
fn published(opened: &Opened<'_>, draft: Draft, output: &Output) -> Result<Draft, Failure> {
    let Some(author) = draft.record().author_key() else { return Ok(draft) };
    let next = after_published(opened, &author, output)?;
    draft.numbered(next).map_err(failed)
}

fn after_published(opened: &Opened<'_>, author: &KeyId, output: &Output) -> Result<u64, Failure> {
    let bar = output.progress("reading");
    let last = last_sequence(opened, author, |done, all| advance(&bar, done, all))?;
    bar.finish_and_clear();
    let (next, size, name) = (last.saturating_add(1), opened.size(), signer_name(opened, author));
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

/// An objection as a sentence; the node's own for a code that is not known here.
pub(crate) fn sentence(objection: &Objection, language: Language) -> &str {
    let known = Refusal::from_number(objection.code).map(|refusal| language.say(refusal.text()));
    known.or(objection.text.as_deref()).unwrap_or_default()
}

fn name(objection: &Objection) -> String {
    objection.name.clone().unwrap_or_else(|| objection.code.to_string())
}

/// As a verdict reads.
fn expected(answer: &DraftAnswer) -> String {
    let flags: Vec<String> = answer.flags.iter().map(name).collect();
    match &answer.refusal {
        Some(refusal) => format!("refused: {}", name(refusal)),
        None if flags.is_empty() => "accepted".to_owned(),
        None => format!("accepted with flags {}", flags.join(" ")),
    }
}

/// A refusal that nothing can change ends the draft.
fn not_for_good(refusal: &Objection) -> Done {
    if Refusal::from_number(refusal.code).is_some_and(is_final) {
        return Err(said_in(|language| {
            let (code, text) = (name(refusal), sentence(refusal, language));
            say!(language, "the ledger would refuse it ({code}): {text}", code, text)
        }));
    }
    Ok(())
}

/// A refusal that nothing can change ends the draft; another one is a warning.
fn object(refusal: &Objection, language: Language) -> Done {
    not_for_good(refusal)?;
    let (text, name) = (sentence(refusal, language), name(refusal));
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

/// Whether no later record, nor time, can make the ledger accept what it refuses so now.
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

/// The first ten, and how many there are.
pub(crate) fn listed<T: ToString>(all: &[T]) -> String {
    let shown = all.iter().take(10).map(ToString::to_string).collect::<Vec<_>>().join(", ");
    if all.len() > 10 { format!("{shown}, … ({})", all.len()) } else { shown }
}

/// The record keys of these organisations now.
pub(crate) fn signers(opened: &Opened<'_>, names: &[String]) -> Result<Vec<PublicKey>, Failure> {
    let key = |name: &String| {
        let found = opened.trust.registry().organisation(name);
        found.map(|own| own.record_key).ok_or_else(|| no_organisation(name))
    };
    names.iter().map(key).collect()
}

/// The commission's name, as [`signers`] takes it.
pub(crate) fn commission(opened: &Opened<'_>) -> Vec<String> {
    opened.trust.election().organisations.first().map(|one| one.name.clone()).into_iter().collect()
}

/// Who signs: organisations by their names, others as the drafter called them (`called`), or by the key's id.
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
