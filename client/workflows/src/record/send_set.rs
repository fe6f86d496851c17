//! Submits the signed records of a file that has several, and reports their verdicts.

use crate::support::concurrent::map_in_rounds;
use crate::support::documents::DocumentSender;
use crate::support::embargo::{embargo_end_ms, is_held_by_embargo, suggest_notice};
use crate::support::error::{CliResult, Failure, describe_failure, draft_error, embargo_error, library_error};
use crate::support::ledger::read_place_names;
use crate::support::preview::preview_or_warn;
use crate::support::sender::NodeClient;
use crate::support::session::Session;
use crate::support::verdict::ReportedVerdict;
use serde::Serialize;
use std::collections::BTreeSet;
use tamga_author::author::SignedSet;
use tamga_author::drafting::discloses_counts;
use tamga_labels::records::name_place;
use tamga_ledger::definition::Definition;
use tamga_ledger::ids::RecordId;
use tamga_ledger::kinds::Kind;
use tamga_ledger::record::{Record, Scope};
use tamga_ledger::submission::Submission;
use tamga_ledger::tree::LeafIndex;
use tamga_verify::verify::VerifiedSource;
use tamga_words::{Language, say};

/// The outcome of submitting a file with several records.
#[derive(Serialize)]
struct SetOutcome {
    records: Vec<RecordOutcome>,
    /// Whether every record is in the ledger.
    accepted: bool,
    /// The size of a published checkpoint that covers the last submitted record that reached the ledger.
    published: Option<u64>,
}

#[derive(Serialize)]
struct RecordOutcome {
    record: String,
    kind: Option<Kind>,
    leaf: Option<u64>,
    /// The verdict, or `None` if the record was skipped instead of submitted.
    verdict: Option<ReportedVerdict>,
    accepted: bool,
    #[serde(skip)]
    scope: Scope,
    #[serde(skip)]
    is_embargoed: bool,
    /// The record's id and leaf, if it reached the ledger.
    #[serde(skip)]
    entry: Option<(RecordId, LeafIndex)>,
}

/// Submits the records. Those of one unit are sent in order, and several units are sent at once. Running this again
/// creates no duplicates. The documents of the accepted records follow once those are published.
pub(super) fn send_set(set: &SignedSet, documents: &DocumentSender<'_>) -> CliResult {
    let DocumentSender { opened, nodes, session, .. } = *documents;
    let language = session.language();
    let sender = NodeClient::new(opened.trust.clone(), nodes, opened.files.source())?;
    let parsed =
        set.submissions().iter().map(|submission| submission.signed.parse().map(|record| (submission, record)));
    let parsed: Vec<_> = parsed.collect::<Result<_, _>>().map_err(library_error)?;
    let units: Vec<_> = parsed.chunk_by(|(_, one), (_, next)| one.scope == next.scope).collect();
    let sent =
        map_in_rounds(&units, &session.progress("submitting"), |unit| send_unit(unit, &sender, opened, session))?;
    let records: Vec<_> = sent.into_iter().flatten().collect();
    let names = read_place_names(opened);
    session.print_early(&records.iter().map(|one| one.line(&names, language)).collect::<Vec<_>>().join("\n"));
    let last = records.iter().filter_map(|one| one.entry).max_by_key(|(_, leaf)| *leaf);
    let published = last.and_then(|(id, leaf)| sender.wait_for_publication(&id, Some(leaf), session).size);
    let ids: BTreeSet<_> = records.iter().filter(|one| one.accepted).filter_map(|one| Some(one.entry?.0)).collect();
    let accepted = parsed.iter().filter(|(submission, _)| ids.contains(&submission.signed.id()));
    documents.send_after_submitting(accepted.map(|(_, record)| record));
    let mut held_until = None;
    for held in records.iter().filter(|one| one.is_embargoed) {
        held_until = held_until.max(Some(embargo_end_ms(opened, held.scope)?));
    }
    let outcome = SetOutcome { accepted: records.iter().all(|one| one.accepted), records, published };
    outcome.report(held_until, session)
}

/// Submits one unit's records in order. If its protocol is not accepted, the cell proofs are skipped. A notice is only
/// sent if the embargo holds the protocol back.
fn send_unit(
    records: &[(&Submission, Record)],
    sender: &NodeClient,
    opened: &VerifiedSource<'_>,
    session: &Session,
) -> Result<Vec<RecordOutcome>, Failure> {
    let has_notice = records.iter().any(|(_, record)| record.is_kind(Kind::ProtocolNotice));
    let mut outcomes: Vec<RecordOutcome> = Vec::new();
    for (submission, record) in records {
        let kind = Kind::from_number(record.kind);
        let is_stopped = outcomes.iter().any(|one| one.kind == Some(Kind::Protocol) && !one.accepted);
        let mut is_embargoed = false;
        let (leaf, verdict, accepted) = match kind {
            Some(Kind::ProtocolNotice) if !outcomes.iter().any(|one| one.is_embargoed) => continue,
            Some(Kind::CellProof) if is_stopped => (None, None, false),
            _ if is_held_by_embargo(opened, record)? => {
                is_embargoed = true;
                if !has_notice {
                    suggest_notice(opened, record, session);
                }
                (None, None, false)
            }
            _ => send_record(submission, record, sender, opened, session)?,
        };
        let id = submission.signed.id();
        outcomes.push(RecordOutcome {
            record: id.to_string(),
            kind,
            leaf: leaf.map(LeafIndex::get),
            verdict,
            accepted,
            scope: record.scope,
            is_embargoed,
            entry: leaf.map(|leaf| (id, leaf)),
        });
    }
    Ok(outcomes)
}

/// Submits one record. A record that discloses vote counts is held back if the node predicts that the ledger would
/// reject it.
fn send_record(
    submission: &Submission,
    record: &Record,
    sender: &NodeClient,
    opened: &VerifiedSource<'_>,
    session: &Session,
) -> Result<(Option<LeafIndex>, Option<ReportedVerdict>, bool), Failure> {
    if discloses_counts(opened, record).map_err(draft_error)?
        && opened.files.source().find(&submission.signed.id())?.is_none()
        && let Some(refusal) = preview_or_warn(opened, record, 0, None, session)?.and_then(|answer| answer.refusal)
    {
        return Ok((None, Some(ReportedVerdict::from_refusal_code(refusal.code)), false));
    }
    let judged = sender.submit_for_verdict(submission)?;
    Ok((judged.leaf, Some(judged.verdict), judged.accepted))
}

impl RecordOutcome {
    fn line(&self, definition: &Definition, language: Language) -> String {
        let kind = match self.kind {
            Some(Kind::Protocol) => language.say_as("set", "protocol"),
            Some(Kind::CellProof) => language.say_as("set", "proof"),
            Some(Kind::ProtocolNotice) => language.say_as("set", "notice"),
            _ => language.say_as("prove", "record"),
        };
        let verdict = match &self.verdict {
            Some(verdict) => verdict.describe(language),
            None => language.say("not sent yet").to_owned(),
        };
        let leaf = self.leaf.map(|leaf| format!(", {} {leaf}", language.say_as("submit", "entry")));
        format!("{}, {kind}{}: {verdict}", name_place(definition, self.scope, language), leaf.unwrap_or_default())
    }
}

impl SetOutcome {
    /// Prints the outcome of submitting the records. `held_until` is the end of the embargo, if a protocol has to wait
    /// for it.
    fn report(&self, held_until: Option<u64>, session: &Session) -> CliResult {
        let language = session.language();
        let text = || match (held_until, self.published) {
            (Some(end_ms), _) => {
                let reason = describe_failure(&embargo_error(end_ms), language);
                say!(language, "{reason}. Then submit the same file again", reason)
            }
            (None, Some(size)) => say!(language, "  published: the checkpoint of size {size} covers them", size),
            (None, None) => format!("  {}", language.say("not published yet")),
        };
        let is_rejected = self.records.iter().any(|one| !one.accepted && one.verdict.is_some());
        if !self.accepted && !is_rejected {
            return Err(session.report_failed_check("record", None, self, text));
        }
        session.report_check("record", self.accepted, self, text)
    }
}
