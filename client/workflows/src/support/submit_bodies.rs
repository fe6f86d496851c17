//! Submits a few records as one step of a longer command, which finds out by itself what an earlier run has left to do.

use super::error::{CliResult, library_error, usage_error};
use super::ledger::{record_builder, require_writable};
use super::options::NodeOptions;
use super::preview::builder_for_list;
use super::sender::NodeClient;
use super::session::Session;
use super::verdict::ReportedVerdict;
use tamga_author::author::{Draft, RecordBuilder};
use tamga_ledger::kinds::Body;
use tamga_ledger::record::Scope;
use tamga_ledger::sign::Signer;
use tamga_verify::verify::VerifiedSource;

/// Signs one record about the whole election for each body, submits them in order, and waits until all are published.
pub(crate) fn submit_bodies<B: Body>(
    opened: &VerifiedSource<'_>,
    bodies: &[B],
    signer: &dyn Signer,
    session: &Session,
) -> CliResult {
    if bodies.is_empty() {
        return Ok(());
    }
    require_writable(opened)?;
    let draft_all = |builder: &RecordBuilder| {
        let drafts = bodies.iter().map(|body| builder.draft(Scope::Election, &[signer.public_key()], body));
        drafts.collect::<Result<Vec<Draft>, _>>().map_err(library_error)
    };
    let rejected = |verdict: ReportedVerdict| {
        usage_error!(
            "cli.step_rejected",
            "{ledger} did not accept a record: {verdict}",
            ledger = opened.files.source().name(),
            verdict = verdict.describe(session.language())
        )
    };
    let builder = builder_for_list(opened, &draft_all(&record_builder(opened))?, None, signer, session)?;
    let builder = builder.map_err(|refusal| rejected(ReportedVerdict::from_refusal_code(refusal.number())))?;
    let sender = NodeClient::new(opened.trust.clone(), &NodeOptions { nodes: Vec::new() }, opened.files.source())?;
    let mut last = None;
    for draft in draft_all(&builder)? {
        let share = draft.share_with(signer).map_err(library_error)?;
        let submission = draft.merge(&[share]).map_err(library_error)?;
        let answer = sender.submit_for_verdict(&submission)?;
        if !answer.accepted {
            return Err(rejected(answer.verdict));
        }
        last = Some((submission.signed.id(), answer.leaf));
    }
    let published = last.and_then(|(record, leaf)| sender.wait_for_publication(&record, leaf, session).size);
    published.map(drop).ok_or_else(|| {
        usage_error!("cli.step_unpublished", "the records are accepted, but not published yet: run this command again")
    })
}
