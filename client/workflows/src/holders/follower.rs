//! Keeps one holder up to date: audits the new entries, and fetches and checks the new shares.

use super::audit::HolderAudit;
use crate::holders::options::HolderOptions;
use crate::support::error::{CliResult, Failure, library_error, usage_error};
use crate::support::keys::check_keys;
use crate::support::sender::NodeClient;
use crate::support::session::{Session, advance};
use crate::support::source::{open_source, scratch_space};
use crate::support::verdict::ReportedVerdict;
use std::sync::Arc;
use std::time::Duration;
use tamga_author::author::{RecordBuilder, check_writable};
use tamga_author::holder::{Holder, HolderKeys, read_proofs};
use tamga_device::WantedShare;
use tamga_keys::Purpose;
use tamga_ledger::kinds::Code;
use tamga_ledger::state::State;
use tamga_ledger::submission::Submission;
use tamga_platform::disk::Disk;
use tamga_platform::entropy::OsEntropy;
use tamga_verify::source::{LedgerFiles, Source};
use tamga_verify::verify::VerifiedSource;

/// How often a waiting holder asks for a new checkpoint.
pub const POLL_EVERY: Duration = Duration::from_secs(1);

/// A holder with its connection to the ledger.
pub struct HolderSession<'a> {
    pub holder: Holder,
    pub builder: RecordBuilder,
    /// The state at the last audited checkpoint.
    pub state: Arc<State>,
    pub(super) sender: NodeClient,
    source: Box<dyn Source>,
    /// The checkpoint that `state` was last found to match, as the source serves it.
    audited_note: Vec<u8>,
    arguments: &'a HolderOptions,
    audit: HolderAudit,
    session: &'a Session,
}

impl<'a> HolderSession<'a> {
    /// Unlocks the holder's keys and audits the ledger.
    pub fn open(arguments: &'a HolderOptions, disk: &Arc<dyn Disk>, session: &'a Session) -> Result<Self, Failure> {
        let unlock = || HolderKeys::read(&**disk, &arguments.folder, &arguments.passphrase.source());
        Self::with_keys(|| unlock().map_err(library_error), arguments, disk, session)
    }

    /// Like [`open`](Self::open), but gets the keys from `unlock` once the ledger has been reached.
    pub fn with_keys(
        unlock: impl FnOnce() -> Result<HolderKeys, Failure>,
        arguments: &'a HolderOptions,
        disk: &Arc<dyn Disk>,
        session: &'a Session,
    ) -> Result<Self, Failure> {
        let election = arguments.place.pinned.genesis;
        let source = open_source(&arguments.place.source, session)?;
        let opened = VerifiedSource::open(&*source, &election)?.with_scratch(scratch_space(disk));
        let keys = unlock()?;
        if opened.trust.election().real != Code::FALSE {
            check_keys(&[arguments.folder.join(Purpose::Record.file())], &opened.trust, &**disk)?;
        }
        let mut audit = HolderAudit::new(&arguments.folder, &keys, disk);
        let state = audit.run(&opened, session)?;
        let holder = Holder::open(keys, &state, Arc::clone(disk), &arguments.folder).map_err(library_error)?;
        let sender = NodeClient::new(opened.trust.clone(), &arguments.nodes, &*source)?;
        let audited_note = opened.checkpoint.note().to_string().into_bytes();
        drop(opened);
        let builder = RecordBuilder::new(election, Arc::new(OsEntropy));
        Ok(Self { holder, builder, state, sender, source, audited_note, arguments, audit, session })
    }

    /// Audits the entries that were published since the last call, and checks the shares that the holder has not
    /// checked yet.
    pub fn refresh(&mut self) -> CliResult {
        // An unchanged checkpoint needs neither further requests nor signature checks, unless shares are missing.
        let note = LedgerFiles::new(&*self.source).checkpoint()?;
        if note == self.audited_note && self.holder.wanted(&self.state).is_empty() {
            return Ok(());
        }
        let opened = VerifiedSource::open(&*self.source, &self.arguments.place.pinned.genesis)?;
        if opened.size() < self.state.size() {
            // The source has fallen back to a node that lags behind.
            return Ok(());
        }
        if opened.size() > self.state.size() {
            self.state = self.audit.run(&opened, self.session)?;
        }
        self.audited_note = opened.checkpoint.note().to_string().into_bytes();
        let wanted = self.holder.wanted(&self.state);
        if wanted.is_empty() {
            return Ok(());
        }
        let total = wanted.len() as u64;
        let requests: Vec<_> = wanted.iter().map(|proof| WantedShare::new(proof.record, proof.digest)).collect();
        let bar = self.session.progress("fetching shares");
        let signer = self.holder.keys().signer();
        let mut fetched = self.sender.fetch_shares(&requests, signer, |done| advance(&bar, done as u64, total));
        bar.finish_and_clear();
        let bar = self.session.progress("checking shares");
        bar.set_length(total);
        let mut failure = None;
        read_proofs(&opened, &wanted, |proof, record| {
            if let Some(ciphertext) = fetched.ciphertexts.remove(&proof.record)
                && let Err(error) = self.holder.receive(&self.state, &record, &ciphertext)
            {
                failure.get_or_insert(error);
            }
            bar.inc(1);
        })?;
        bar.finish_and_clear();
        failure.map_or(Ok(()), |error| Err(library_error(error)))
    }

    /// Fails if the election's records are no longer written. Its shares can still be checked.
    pub(super) fn require_writable(&self) -> CliResult {
        self.state.election().map_or(Ok(()), |election| check_writable(election)).map_err(library_error)
    }

    /// Submits one record, waits until a checkpoint covers it, and returns its leaf index.
    pub fn record(&self, submission: &Submission) -> Result<u64, Failure> {
        self.require_writable()?;
        let judged = self.sender.submit_for_verdict(submission)?;
        let Some(leaf) = judged.leaf.filter(|_| judged.accepted) else {
            return Err(rejection_error(&judged.verdict, self.session));
        };
        match self.sender.wait_for_publication(&submission.signed.id(), Some(leaf), self.session).size {
            Some(_) => Ok(leaf.get()),
            None => Err(unpublished_error()),
        }
    }
}

pub(super) fn rejection_error(verdict: &ReportedVerdict, session: &Session) -> Failure {
    usage_error!(
        "cli.holder_record_rejected",
        "the ledger rejected this holder's record: {verdict}",
        verdict = verdict.describe(session.language())
    )
}

pub(super) fn unpublished_error() -> Failure {
    usage_error!(
        "cli.holder_record_unpublished",
        "this holder's record was accepted, but no checkpoint covers it yet. Run the command again later"
    )
}
