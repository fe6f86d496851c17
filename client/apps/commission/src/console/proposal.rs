//! Predicts the verdicts of drafts from the audited state, gives them sequence numbers and puts them in the queue.

use super::Console;
use super::cosigners::address_drafts;
use super::queue::{QueueItem, RECORDS_MAX};
use crate::warnings::describe_admission_refusal;
use std::collections::BTreeSet;
use std::sync::Arc;
use tamga_author::author::{Draft, DraftSet, check_writable};
use tamga_author::drafting::{PreviewRequest, check_act_is_new, preview_draft};
use tamga_enrolment::EnrolmentRequest;
use tamga_ledger::ids::Digest;
use tamga_ledger::kinds::{Content, Kind, LegalAct};
use tamga_ledger::sign::Signer;
use tamga_ledger::state::State;
use tamga_ledger::verdict::{Flag, Refusal, RefusalKind, Verdict};
use tamga_verify::source::DraftAnswer;
use tamga_verify::verify::VerifiedSource;
use tamga_words::{Language, say};
use tamga_workflows::record::ruin::{Ruin, find_ruin};

/// Why a draft must not be submitted now.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Objection {
    Refused(Refusal),
    /// The record could not enter the ledger at all, for example because a signer is unknown.
    Invalid,
    /// The same legal act is already recorded. The ledger itself would not reject the duplicate.
    RepeatedAct,
    /// The rules would accept the record, but the nodes would not let it in.
    TurnedAway(Refusal),
    /// The outcome that the record states is false, outdated or cannot be checked.
    Outcome(RefusalKind),
    /// The ledger would accept the record, but the election could never be finished.
    Ruin(Ruin),
}

impl Objection {
    pub(super) fn describe(self, language: Language) -> &'static str {
        match self {
            Self::Refused(refusal) => language.say(refusal.text()),
            Self::Outcome(refusal) => language.say(refusal.text()),
            Self::Ruin(ruin) => ruin.describe(language),
            Self::Invalid => language.say("The record is malformed, or one of its signers is not registered."),
            Self::RepeatedAct => language.say("This act is already in the ledger."),
            Self::TurnedAway(refusal) => describe_admission_refusal(refusal, language),
        }
    }
}

/// Returns the flags that a draft would get if it were signed and submitted now.
pub(super) fn review(state: &State, draft: &Draft, now_ms: u64) -> Result<Vec<Flag>, Objection> {
    let record = draft.record();
    let verdict = state.review_draft(now_ms, draft.bytes()).map_err(|_| Objection::Invalid)?;
    if let Some(refusal) = verdict.as_ref().and_then(|_| state.outcome_refusal(now_ms, record)) {
        return Err(Objection::Outcome(refusal));
    }
    let flags = match verdict {
        Some(Verdict::Refused(refusal)) => return Err(Objection::Refused(refusal)),
        Some(Verdict::Accepted(flags)) => flags,
        None => return Ok(Vec::new()),
    };
    if let Some(refusal) = state.draft_admission_refusal(now_ms, draft.bytes()) {
        return Err(Objection::TurnedAway(refusal));
    }
    if let Some(ruin) = find_ruin(state, record, now_ms) {
        return Err(Objection::Ruin(ruin));
    }
    let act = Content::decode_as::<LegalAct>(record).ok();
    match act.map(|act| check_act_is_new(state.acts(), record.scope, &act)) {
        Some(Err(_)) => Err(Objection::RepeatedAct),
        _ => Ok(flags),
    }
}

/// Asks a node to preview a draft, and reserves `numbers` sequence numbers for its author. This call blocks.
pub(super) fn ask_node(
    console: &Console,
    draft: &Draft,
    numbers: u32,
    signer: Option<&dyn Signer>,
    language: Language,
) -> Result<DraftAnswer, String> {
    let opened = VerifiedSource::open(&*console.plan.source, &console.plan.election);
    let opened = opened.map_err(|error| language.translate_error(&error))?;
    let now_ms = console.plan.clock.now_ms();
    // The console's records hold no counts other than sums of protocols that are already public.
    let request = PreviewRequest { record: draft.record(), numbers, signer, now_ms, is_embargoed: false, language };
    let answer = preview_draft(&opened, &request).map_err(|error| error.message(language))?;
    answer.ok_or_else(|| language.say("Drafting needs a connection to a node, not to a mirror or a copy.").to_owned())
}

/// One author's new drafts, and what goes with them.
pub(super) struct Proposal {
    pub(super) drafts: Vec<Draft>,
    /// The key forms behind the keys that the drafts register.
    pub(super) forms: Vec<EnrolmentRequest>,
    /// Whether any one of the drafts' other signers is enough.
    pub(super) needs_any_one: bool,
}

impl Proposal {
    pub(super) const fn new(drafts: Vec<Draft>) -> Self {
        Self { drafts, forms: Vec::new(), needs_any_one: false }
    }
}

/// Returns whether a draft's verdict can be predicted before the earlier drafts of its item are in the ledger.
pub(super) fn is_predictable(draft: &Draft) -> bool {
    draft.record().kind != Kind::CellProof as u16
}

/// Checks a proposal, assigns its sequence numbers, and queues it as one item for each possible set of signers. Returns
/// the first item's id. This call blocks.
///
/// If the same drafts are already queued, returns the existing item, so that submitting a form twice is harmless.
pub(super) fn enqueue_proposal(console: &Console, proposal: Proposal, language: Language) -> Result<Digest, String> {
    let _numbering = console.numbering.lock();
    let view = console.view();
    let state = &view.state;
    if let Some(election) = state.election() {
        check_writable(election).map_err(|error| language.translate_error(&error))?;
    }
    let now_ms = console.plan.clock.now_ms();
    let claimed = proposal.drafts.into_iter().map(|draft| draft.with_claim(state, now_ms));
    let claimed: Vec<Draft> = claimed.collect::<Result<_, _>>().map_err(|error| language.translate_error(&error))?;
    let versions = address_drafts(state, &claimed, proposal.needs_any_one);
    let versions = versions.map_err(|error| language.translate_error(&error))?;
    let Some((drafts, first)) = versions.first().and_then(|drafts| Some((drafts, drafts.first()?))) else {
        return Err(language.say("There is nothing to sign.").to_owned());
    };
    let mut open = console.queue.lock().items();
    open.retain(|item| item.is_open(state));
    if let Some(same) = open.iter().find(|item| has_same_content(item.set.drafts(), drafts)) {
        return Ok(same.id);
    }
    let author = first.record().author_key();
    let waiting = open.iter().flat_map(|item| item.unrecorded(state)).map(Draft::record);
    let waiting: BTreeSet<u64> = waiting.filter(|one| one.author_key() == author).map(|one| one.sequence).collect();
    // The ledger rejects a sequence number that is far below the author's highest, which limits how many can wait.
    if !waiting.is_empty() && waiting.len() + drafts.len() > RECORDS_MAX {
        return Err(say!(
            language,
            "At most {limit} records can wait for signatures at once. Finish or discard those in the queue, or approve \
             fewer stations at a time.",
            limit = RECORDS_MAX
        ));
    }
    let number_from = |start: u64, drafts: &[Draft]| {
        let numbered =
            (0..).zip(drafts).map(|(offset, draft)| draft.clone().with_sequence(start.saturating_add(offset)));
        let set = numbered.collect::<Result<_, _>>().and_then(DraftSet::new);
        let set = set.map_err(|error| language.translate_error(&error))?;
        QueueItem::new(set, &console.plan.election, now_ms).map_err(|error| language.translate_error(&error))
    };
    // Review before reserving, because a reserved number is not given out again.
    let unused = author.and_then(|author| state.next_number(&author)).unwrap_or(1);
    for version in &versions {
        for draft in number_from(unused, version)?.set.drafts().iter().filter(|draft| is_predictable(draft)) {
            review(state, draft, now_ms).map_err(|objection| {
                let reason = objection.describe(language);
                match objection {
                    Objection::Ruin(_) => reason.to_owned(),
                    _ => say!(language, "The ledger would reject this record. {reason}", reason),
                }
            })?;
        }
    }
    let reserved = ask_node(console, first, drafts.len().min(RECORDS_MAX) as u32, None, language)?.sequence;
    // Nodes forget their reservations when they restart.
    let start = waiting.last().map_or(0, |sequence| sequence.saturating_add(1)).max(reserved);
    let forms = Arc::new(proposal.forms);
    let mut first_id = None;
    for version in &versions {
        let item = QueueItem { forms: Arc::clone(&forms), ..number_from(start, version)? };
        first_id.get_or_insert(item.id);
        console.queue.lock().merge(item).map_err(|error| language.translate_error(&error))?;
    }
    first_id.ok_or_else(|| language.say("There is nothing to sign.").to_owned())
}

fn has_same_content(queued: &[Draft], drafts: &[Draft]) -> bool {
    let is_same = |(queued, draft): (&Draft, &Draft)| {
        let queued = queued.record();
        let draft = draft.record();
        (queued.kind, queued.scope, &queued.signers, &queued.body)
            == (draft.kind, draft.scope, &draft.signers, &draft.body)
    };
    queued.len() == drafts.len() && queued.iter().zip(drafts).all(is_same)
}
