//! The tasks that found a ledger's successor. Each runs on the earlier ledger.

use super::Tasks;
use crate::prepare::election::describe_successor;
use crate::prepare::election::options::{ElectionRequest, LinkOptions, SignSuccessorOptions, SuccessorOptions};
use crate::support::error::{CliResult, Failure, usage_error};
use crate::support::source::open_source;
use std::path::{Path, PathBuf};
use tamga_author::election::find_correction;
use tamga_ledger::ids::ElectionId;
use tamga_ledger::succession::LinkKind;
use tamga_verify::verify::VerifiedSource;

impl Tasks<'_> {
    /// Turns the edited definition in `folder` into this ledger's correction, or else into a repeat election.
    pub fn define_successor(&self, kind: LinkKind, folder: &Path) -> CliResult {
        let options = SuccessorOptions { place: self.place()?, definition: folder.to_owned(), out: folder.to_owned() };
        self.run_election(&match kind {
            LinkKind::Correction => ElectionRequest::Correct(options),
            LinkKind::SecondRound | LinkKind::RepeatElection => ElectionRequest::Repeat(options),
        })
    }

    /// Returns a successor's differences in words. Fails if it must not be signed.
    pub fn describe_successor(&self, definition: &Path) -> Result<Vec<String>, Failure> {
        describe_successor(&self.place()?, definition, self.session)
    }

    /// Signs the genesis record in a ceremony's folder and, except for the commission, this ledger's link to it.
    pub fn sign_successor(&self, folder: &Path, id: ElectionId, key: PathBuf) -> CliResult {
        self.run_election(&ElectionRequest::Sign(SignSuccessorOptions {
            place: self.place()?,
            folder: folder.to_owned(),
            id: Some(id),
            key,
            passphrase: self.passphrase(),
        }))
    }

    /// Submits the definition of the successor that is pinned as `name`, and completes the link to it.
    pub fn link_successor(&self, folder: &Path, name: String, key: PathBuf) -> CliResult {
        self.run_election(&ElectionRequest::Link(LinkOptions {
            place: self.place()?,
            folder: folder.to_owned(),
            addresses: vec![name],
            key,
            passphrase: self.passphrase(),
            yes: false,
        }))
    }

    /// Fails unless the ledger proves that a correction has replaced it.
    pub fn require_replaced(&self) -> CliResult {
        let place = self.place()?;
        let source = open_source(&place.source, self.session)?;
        let correction = find_correction(&VerifiedSource::open(&*source, &place.pinned.genesis)?)?;
        correction.map(drop).ok_or_else(|| usage_error!("cli.not_replaced", "no correction has replaced this ledger"))
    }
}
