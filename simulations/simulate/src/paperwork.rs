//! A clerk who files delegated keys, acts with documents, protocols and cell proofs while the faults last.
//!
//! Shares and documents are stored outside the hashed entries, so equal roots do not show that a node has them.

use std::path::Path;

use tamga_node::testing::{RecordWithDocument, TestElection};
use tamga_platform::disk::Disk as _;
use tamga_store::Confidential;

use crate::cluster::Ask;
use crate::plan::Plan;
use crate::random::SplitMix;
use crate::world::{Failure, World};

const ROUNDS: u32 = 2;
/// How long the clerk waits for an answer before trying another node.
const RETRY_MS: u64 = 700;

/// The clerk's records, and how many of them have been acknowledged with their documents.
#[derive(Debug)]
pub(crate) struct Paperwork {
    filings: Vec<RecordWithDocument>,
    filed: usize,
    next_try_ms: u64,
    rng: SplitMix,
}

impl Paperwork {
    pub(crate) fn new(plan: &Plan, election: &TestElection) -> Self {
        Self {
            filings: election.paperwork(ROUNDS),
            filed: 0,
            next_try_ms: 0,
            rng: SplitMix::new(plan.seed, "paperwork"),
        }
    }

    pub(crate) const fn is_done(&self) -> bool {
        self.filed == self.filings.len()
    }
}

impl World<'_> {
    /// Sends the clerk's next record or document, if it is due.
    pub(crate) fn file_paperwork(&mut self, now_ms: u64) -> Result<(), Failure> {
        let clerk = &mut self.paperwork;
        let Some(filing) = clerk.filings.get(clerk.filed).filter(|_| self.clients.open) else { return Ok(()) };
        let record = filing.submission.signed.id();
        let judged = self.model.judgement(&record);
        if let Some(refused) = judged.filter(|judged| !judged.verdict.is_accepted()) {
            return Err(self.failed("paperwork", &format!("the valid record {record} got {refused:?}")));
        }
        let document = filing.document.as_ref().filter(|_| judged.is_some() && !self.model.uploaded.contains(&record));
        if judged.is_some() && document.is_none() {
            let pause_ms_max = if self.clients.quiet { 0 } else { self.plan.faults_ms / clerk.filings.len() as u64 };
            clerk.filed += 1;
            clerk.next_try_ms = now_ms + clerk.rng.between(0, pause_ms_max);
        } else if clerk.next_try_ms <= now_ms {
            let node = *clerk.rng.pick(&self.nodes.keys().copied().collect::<Vec<_>>());
            if self.nodes[&node].core().is_none() {
                return Ok(());
            }
            let ask = match document {
                Some(document) => Ask::Upload(record, document.clone()),
                None => Ask::Submit(filing.submission.to_bytes().into()),
            };
            let number = self.clients.ask(node, ask, &self.nodes);
            self.trace.note(format_args!("the clerk files {record} at n{node} as #{number}"));
            clerk.next_try_ms = now_ms + RETRY_MS;
        }
        Ok(())
    }

    /// Returns whether a node has the exact bytes of every acknowledged share and document.
    pub(crate) fn keeps_paperwork(&self, id: u32) -> bool {
        let node = &self.nodes[&id];
        let paths = node.disk().files_below(Path::new("/data/documents"));
        let files: Vec<Vec<u8>> = paths.iter().filter_map(|path| node.disk().read(path, 1 << 20).ok()).collect();
        self.paperwork.filings[..self.paperwork.filed].iter().all(
            |RecordWithDocument { submission, document, .. }| {
                let place = node.core().zip(self.model.judgement(&submission.signed.id()));
                let has_shares = match place.and_then(|(core, judged)| core.store().confidential(judged.leaf).ok()) {
                    Some(Confidential::Kept { body, .. }) => body == submission.confidential,
                    _ => submission.confidential.is_empty(),
                };
                let mut due = document.iter().flat_map(|document| document.files());
                has_shares && due.all(|(_, file)| files.iter().any(|stored| stored == file))
            },
        )
    }
}
