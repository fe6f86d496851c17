//! Keeps one holder up to date: audits the new entries, and fetches and checks the new shares.

use super::NAME;
use super::audit::{AUDIT_CACHE, create_follower, in_use_error};
use crate::WorkflowError;
use crate::holders::options::HolderOptions;
use crate::support::audit::{print_cache_notice, report_failed_audit};
use crate::support::checkpoint_view::CheckpointView;
use crate::support::error::{CliResult, Failure, library_error, usage_error};
use crate::support::keys::check_keys;
use crate::support::nodes::list_endpoints;
use crate::support::sender::find_nodes;
use crate::support::session::{Session, advance};
use crate::support::source::open_source;
use crate::support::verdict::ReportedVerdict;
use std::io::ErrorKind;
use std::sync::Arc;
use std::time::Duration;
use tamga_author::author::{RecordBuilder, check_writable};
use tamga_author::holder::{Holder, HolderKeys, read_proofs};
use tamga_device::{Filer, FilerAccess, FilerError, FilerNodes, SubmitOutcome, WantedShare};
use tamga_keys::Purpose;
use tamga_ledger::kinds::Code;
use tamga_ledger::state::State;
use tamga_ledger::submission::Submission;
use tamga_platform::clock::{Clock as _, SystemClock};
use tamga_platform::disk::Disk;
use tamga_platform::entropy::OsEntropy;
use tamga_verify::source::Source;
use tamga_verify::verify::{FollowError, VerifiedSource};

/// How often a waiting holder asks for a new checkpoint.
pub const POLL_EVERY: Duration = Duration::from_secs(1);

/// A holder with its connection to the ledger.
pub struct HolderSession<'a> {
    pub holder: Holder,
    pub builder: RecordBuilder,
    pub(super) filer: Filer<Arc<dyn Source>>,
    source: Arc<dyn Source>,
    arguments: &'a HolderOptions,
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
        let source: Arc<dyn Source> = open_source(&arguments.place.source, session)?.into();
        let opened = VerifiedSource::open(&*source, &election)?;
        let keys = unlock()?;
        if opened.trust.election().real != Code::FALSE {
            check_keys(&[arguments.folder.join(Purpose::Record.file())], &opened.trust, &**disk)?;
        }
        let nodes = find_nodes(&opened.trust, &arguments.nodes.nodes, &*source)?;
        drop(opened);
        let access = FilerAccess {
            election,
            sources: vec![Arc::clone(&source)],
            nodes: FilerNodes::Endpoints(list_endpoints(&nodes)),
            disk: Arc::clone(disk),
            clock: Arc::new(SystemClock),
            entropy: Arc::new(OsEntropy),
        };
        let follower = create_follower(election, &arguments.folder, &keys, disk);
        let folder = arguments.folder.join(AUDIT_CACHE);
        let filer = session
            .progress("auditing entries")
            .run(|progress| Filer::with_follower(access, &folder, follower, progress))
            .map_err(|error| explain(error, &*source, arguments, session))?;
        print_cache_notice(filer.ledger().cache_notice(), session);
        let state = filer.ledger().state();
        let holder = Holder::open(keys, state, Arc::clone(disk), &arguments.folder).map_err(library_error)?;
        let builder = RecordBuilder::new(election, Arc::new(OsEntropy));
        Ok(Self { holder, builder, filer, source, arguments, session })
    }

    /// Returns the state at the last audited checkpoint.
    #[must_use]
    pub fn state(&self) -> &State {
        self.filer.ledger().state()
    }

    /// Audits the entries that were published since the last call, and checks the shares that the holder has not
    /// checked yet.
    pub fn refresh(&mut self) -> CliResult {
        let followed = self.session.progress("auditing entries").run(|progress| self.filer.catch_up(progress));
        followed.map_err(|error| explain(error, &*self.source, self.arguments, self.session))?;
        let state = self.filer.ledger().state();
        let wanted = self.holder.wanted(state);
        if wanted.is_empty() {
            return Ok(());
        }
        let opened = VerifiedSource::open(&*self.source, &self.arguments.place.pinned.genesis)?;
        if opened.size() < state.size() {
            // The source has fallen back to a node that lags behind.
            return Ok(());
        }
        let total = wanted.len() as u64;
        let requests: Vec<_> = wanted.iter().map(|proof| WantedShare::new(proof.record, proof.digest)).collect();
        let bar = self.session.progress("fetching shares");
        let signer = self.holder.keys().signer();
        let show_progress = |done: usize| advance(&bar, done as u64, total);
        let fetch = self.filer.client().fetch_shares(&requests, signer, SystemClock.now_ms(), show_progress);
        let mut fetched = self.filer.block_on(fetch);
        bar.finish_and_clear();
        let bar = self.session.progress("checking shares");
        bar.set_length(total);
        let mut failure = None;
        read_proofs(&opened, &wanted, |proof, record| {
            if let Some(ciphertext) = fetched.ciphertexts.remove(&proof.record)
                && let Err(error) = self.holder.receive(state, &record, &ciphertext)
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
        self.state().election().map_or(Ok(()), |election| check_writable(election)).map_err(library_error)
    }

    /// Files the records, and audits the checkpoint that covers them. Returns their outcomes, in order.
    pub(super) fn file(&mut self, records: &[Submission]) -> Result<Vec<SubmitOutcome>, Failure> {
        self.require_writable()?;
        let filed = self.filer.file_signed(records, |_, _| {});
        filed.map_err(|error| explain(error, &*self.source, self.arguments, self.session))
    }

    /// Files the proof that this holder can decrypt shares, and returns its leaf index.
    pub fn take_key_test(&mut self) -> Result<u64, Failure> {
        let test = self.holder.key_test(&self.builder, self.state()).map_err(library_error)?;
        self.record(&test)
    }

    /// Files one record, and returns its leaf index. Fails if the ledger rejects it.
    pub(super) fn record(&mut self, submission: &Submission) -> Result<u64, Failure> {
        let outcome = self.file(std::slice::from_ref(submission))?.pop().ok_or_else(unpublished_error)?;
        let accepted = outcome.judged().filter(|_| outcome.is_accepted());
        accepted.map(|judged| judged.leaf.get()).ok_or_else(|| rejection_error(&(&outcome).into(), self.session))
    }
}

/// Words a filer's error for a holder. The findings of a failed audit are printed.
fn explain(error: FilerError, source: &dyn Source, arguments: &HolderOptions, session: &Session) -> Failure {
    match error {
        FilerError::Follow(FollowError::Verify(error)) => error.into(),
        FilerError::Follow(FollowError::Unsound(failed)) => {
            match VerifiedSource::open(source, &arguments.place.pinned.genesis) {
                Ok(opened) => {
                    let checkpoint = CheckpointView::new(&opened.checkpoint, &opened.trust);
                    report_failed_audit(NAME, &checkpoint, &failed, session.language(), session)
                }
                Err(error) => error.into(),
            }
        }
        FilerError::Device(error) => library_error(error),
        FilerError::Folder { error, .. } if error.kind() == ErrorKind::WouldBlock => in_use_error(&arguments.folder),
        FilerError::Unpublished => unpublished_error(),
        other => library_error(WorkflowError::from(other)),
    }
}

pub(super) fn rejection_error(verdict: &ReportedVerdict, session: &Session) -> Failure {
    usage_error!(
        "cli.holder_record_rejected",
        "the ledger rejected this holder's record: {verdict}",
        verdict = verdict.describe(session.language())
    )
}

fn unpublished_error() -> Failure {
    usage_error!(
        "cli.holder_record_unpublished",
        "this holder's record was accepted, but no checkpoint covers it yet. Run the command again later"
    )
}
