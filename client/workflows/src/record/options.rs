//! Options of `tamga record`.

use crate::holders::options::HoldersDraftOptions;
use crate::prepare::key_options::KeyDraftOptions;
use crate::record::act_options::ChosenAct;
use crate::record::day_options::{DayCommonOptions, DayRecord, SeedOptions};
use crate::record::governance_options::{DecisionCommonOptions, DecisionKind, PolicyOptions};
use crate::record::legal_options::{ActCommonOptions, CaseDraftOptions};
use crate::record::signing_options::{MergeOptions, SignOptions, SubmitOptions};
use crate::record::statement_options::{StatementCommonOptions, StatementKind};
use clap::{ArgMatches, Args, Command, FromArgMatches, Subcommand};
use std::path::PathBuf;

#[derive(Debug, Subcommand)]
pub enum RecordRequest {
    /// Draft a record for signing. Reports the expected verdict and anything that is still missing.
    #[command(subcommand)]
    Draft(Box<DraftRequest>),
    /// Show a draft or a signed record. Works offline.
    Show {
        /// The file with the draft or the signed record.
        file: PathBuf,
    },
    /// Show a draft and sign it with one key. Works offline.
    Sign(SignOptions),
    /// Combine the signatures of all signers. Works offline.
    Merge(MergeOptions),
    /// Submit the signed record and wait for the verdict.
    Submit(SubmitOptions),
    /// Create the secret seed file for a unit's commitments. Works offline.
    Seed(SeedOptions),
    /// Generate a trust policy from the currently registered nodes and keys.
    Policy(PolicyOptions),
}

#[derive(Debug, Subcommand)]
pub enum DraftRequest {
    #[command(flatten)]
    Day(DraftOfKind<DayCommonOptions, DayRecord>),
    /// Draft a legal act: annul, cancel, suspend, strike, withdraw, recount, lot, extend, elect, succeed.
    #[command(subcommand)]
    Act(DraftOfKind<ActCommonOptions, ChosenAct>),
    /// Draft a step in a complaint or incident case.
    Case(CaseDraftOptions),
    /// Draft a statement that several organisations sign.
    #[command(subcommand)]
    Statement(DraftOfKind<StatementCommonOptions, StatementKind>),
    /// Register up to 64 keys from their owners' requests, as the commission.
    Keys(KeyDraftOptions),
    /// Appoint the holders. A quorum of organisations signs.
    Holders(HoldersDraftOptions),
    /// Draft the organisations' decision on nodes, keys or the trust policy.
    #[command(subcommand)]
    Governance(DraftOfKind<DecisionCommonOptions, DecisionKind>),
}

/// A subcommand that takes the record kind `K` first and the shared options `C` after it.
#[derive(Debug)]
pub struct DraftOfKind<C, K> {
    pub common: C,
    pub what: K,
}

impl<C: Args, K: Subcommand> FromArgMatches for DraftOfKind<C, K> {
    fn from_arg_matches(matches: &ArgMatches) -> Result<Self, clap::Error> {
        let what = K::from_arg_matches(matches)?;
        let none = ArgMatches::default();
        let common = C::from_arg_matches(matches.subcommand().map_or(&none, |(_, own)| own))?;
        Ok(Self { common, what })
    }

    fn update_from_arg_matches(&mut self, matches: &ArgMatches) -> Result<(), clap::Error> {
        *self = Self::from_arg_matches(matches)?;
        Ok(())
    }
}

impl<C: Args, K: Subcommand> Subcommand for DraftOfKind<C, K> {
    fn augment_subcommands(command: Command) -> Command {
        let kinds = K::augment_subcommands(Command::new("kinds"));
        command.subcommands(kinds.get_subcommands().cloned().map(with_common::<C>))
    }

    fn augment_subcommands_for_update(command: Command) -> Command {
        Self::augment_subcommands(command)
    }

    fn has_subcommand(name: &str) -> bool {
        K::has_subcommand(name)
    }
}

/// The display order of the first option that all record kinds share. It is high so that `--help` lists the options
/// specific to a record kind first.
const OWN_OPTIONS_MAX: usize = 100;

/// Adds the shared arguments `C` to the subcommand for one record kind. The ledger's address is placed after the
/// subcommand's own positional arguments.
fn with_common<C: Args>(mut kind: Command) -> Command {
    let common = C::augment_args(Command::new("common"));
    // A kind that reads a key of its own already has the passphrase options.
    let own: Vec<_> = kind.get_arguments().map(|argument| argument.get_id().clone()).collect();
    let shared = common.get_arguments().filter(|argument| !own.contains(argument.get_id()));
    for (argument, order) in shared.zip(OWN_OPTIONS_MAX..) {
        kind = kind.arg(argument.clone().display_order(order));
    }
    kind
}
