//! Asks a node about a draft without revealing anything that must stay secret.

use super::DraftError;
use std::borrow::Cow;
use tamga_ledger::ids::{Maybe, Nonce, RecordId};
use tamga_ledger::kinds::{BallotBatch, Body as _, Code, Content, IdentificationVoid, Kind, TerritorialTable};
use tamga_ledger::record::Record;
use tamga_ledger::sign::Signer;
use tamga_ledger::verdict::Refusal;
use tamga_ledger::{commitment, reservation};
use tamga_verify::source::{DraftAnswer, DraftQuestion, Objection};
use tamga_verify::verify::{VerifiedSource, definition};
use tamga_words::Language;

/// A request that asks a node to assign a sequence number to a draft record and to predict its verdict.
pub struct PreviewRequest<'a> {
    /// The unsigned record.
    pub record: &'a Record,
    /// How many consecutive sequence numbers to reserve, or 0 if the record is already numbered.
    pub numbers: u32,
    /// The key that signs this request, which must belong to one of the record's signers. Unsigned requests draw on a
    /// smaller, shared quota of sequence numbers.
    pub signer: Option<&'a dyn Signer>,
    /// The current time, in milliseconds since the Unix epoch.
    pub now_ms: u64,
    /// Whether the record [discloses counts](discloses_counts) that are still under embargo. If so, its body is not
    /// sent, because the node's operator could read it.
    pub is_embargoed: bool,
    /// The language of the node's explanations.
    pub language: Language,
}

/// Asks a node for a draft's sequence number and expected verdict. The answer is not verified. Returns `None` if the
/// source is a copy or a mirror.
///
/// # Errors
/// Returns [`DraftError::Verify`] if the node does not answer, and [`DraftError::Record`] if the record is malformed or
/// the request cannot be signed.
pub fn preview_draft(
    opened: &VerifiedSource<'_>,
    request: &PreviewRequest<'_>,
) -> Result<Option<DraftAnswer>, DraftError> {
    let PreviewRequest { record, numbers, signer, now_ms, is_embargoed, language } = *request;
    // A node cannot judge a proof before it has the protocol, so only ask for a number.
    let is_proof = record.is_kind(Kind::CellProof);
    let record = if is_embargoed || is_proof { Cow::Owned(placeholder(record)) } else { redact_for_preview(record)? };
    let reservation = signer.map(|signer| reservation::sign(&record, numbers, now_ms, signer));
    let reservation = reservation.transpose().map_err(DraftError::from_record)?;
    let question = DraftQuestion { record: &record, numbers, reservation: reservation.as_deref(), language };
    let answer = opened.files.source().draft(&question).map_err(DraftError::from_verify)?;
    Ok(answer.map(|answer| match (is_embargoed, is_proof) {
        (true, _) => with_embargo_refusal(answer),
        (_, true) => DraftAnswer { refusal: None, flags: Vec::new(), ..answer },
        _ => answer,
    }))
}

/// Returns whether a record discloses vote counts. This may require reading the election's definition from the source.
///
/// # Errors
/// Fails if the record's body is malformed, or if the definition is needed and cannot be read.
pub fn discloses_counts(opened: &VerifiedSource<'_>, record: &Record) -> Result<bool, DraftError> {
    let (lines, counts) = match Content::from_record(record).map_err(DraftError::from_record)? {
        Content::Protocol(body) => (body.lines, body.counts),
        Content::Countersign(body) => (body.lines, body.counts),
        Content::SummaryTable(table) | Content::TerritorialTable(TerritorialTable { table, .. }) => {
            (table.lines, table.counts)
        }
        // Official figures wait for the embargo even if their counts are withheld.
        Content::OfficialFigures(_) | Content::OfficialCounts(_) => return Ok(true),
        other => return Ok(matches!(other.kind(), Kind::TotalOpening | Kind::RemoteTotal)),
    };
    if !counts.is_empty() {
        return Ok(true);
    }
    let definition = definition(opened).map_err(DraftError::from_verify)?.ok_or(DraftError::DefinitionMissing)?;
    let mut disclosing =
        definition.forms().values().flat_map(|form| &form.lines).filter(|line| line.discloses.is_true());
    Ok(disclosing.any(|secret| lines.iter().any(|line| line.code == secret.code && line.value > 0)))
}

/// Returns whether a rejection is permanent, meaning that the ledger will not accept the record at a later time or
/// after any other record.
#[must_use]
pub const fn is_permanent_refusal(refusal: Refusal) -> bool {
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

/// Returns a dummy record with the same signers as `record` but none of its content. Such a record is enough to reserve
/// a sequence number.
fn placeholder(record: &Record) -> Record {
    let empty = IdentificationVoid { target: RecordId([0; 32]), ballot: Code::from_number(0) };
    Record {
        kind: Kind::IdentificationVoid as u16,
        kind_version: IdentificationVoid::VERSION,
        nonce: Nonce([0; 16]),
        body: empty.to_bytes(),
        confidential: Maybe(None),
        ..record.clone()
    }
}

/// Builds the preview of an embargoed record. `answer` is the node's reply to an empty placeholder that was sent
/// instead of the record. The preview keeps the sequence number from that reply, but replaces its verdict with an
/// embargo rejection.
fn with_embargo_refusal(answer: DraftAnswer) -> DraftAnswer {
    let code = Refusal::Embargo.number();
    let name = Some(Refusal::Embargo.slug().to_owned());
    DraftAnswer { refusal: Some(Objection { code, name, text: None, detail: None }), flags: Vec::new(), ..answer }
}

/// Returns the version of a draft that may be sent to a node, with a batch's commitments blanked out.
///
/// A user might redraft a batch that is already in the ledger, but with different counts. The old and new commitments
/// would share a blinding factor, and so reveal the exact difference between the counts.
fn redact_for_preview(record: &Record) -> Result<Cow<'_, Record>, DraftError> {
    if !record.is_kind(Kind::BallotBatch) {
        return Ok(Cow::Borrowed(record));
    }
    let mut batch = Content::decode_as::<BallotBatch>(record).map_err(DraftError::from_record)?;
    for cell in &mut batch.cells {
        cell.commitment = commitment::sum(&[]);
    }
    Ok(Cow::Owned(Record { body: batch.to_bytes(), ..record.clone() }))
}
