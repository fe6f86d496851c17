//! `tamga record`: one family for all records. The kind comes first, everything else in any order.

use std::path::PathBuf;

use clap::{ArgMatches, Args, Command, FromArgMatches, Subcommand};

use super::{
    ActCommon, CaseDraft, Change, DayCommon, DayRecord, DecisionCommon, Effect, HoldersDraft, KeyDraft, Merge,
    PolicyText, SeedArguments, Sign, Submit,
};

#[derive(Debug, Subcommand)]
pub(crate) enum RecordCommand {
    /// Write a record that waits for signatures. Says what the ledger would say of it, and what is still missing.
    #[command(subcommand)]
    Draft(Box<RecordKind>),
    /// Read a draft or a signed record. Needs no network.
    Show {
        /// The file.
        file: PathBuf,
    },
    /// Read a draft and sign it with one key. Needs no network.
    Sign(Sign),
    /// Put the signatures of all signers together. Needs no network.
    Merge(Merge),
    /// Submit the signed record and wait for the verdict.
    Submit(Submit),
    /// Make the seed of a unit's commitments, a secret file. Needs no network.
    Seed(SeedArguments),
    /// Write the text of a trust policy out of the nodes and keys that are registered now.
    Policy(PolicyText),
}

#[derive(Debug, Subcommand)]
pub(crate) enum RecordKind {
    #[command(flatten)]
    Day(KindFirst<DayCommon, DayRecord>),
    /// A legal act: annul, cancel, suspend, strike, withdraw, recount, lot, extend, elect, succeed.
    #[command(subcommand)]
    Act(KindFirst<ActCommon, Effect>),
    /// A step of a complaint or an incident.
    Case(CaseDraft),
    /// The commission registers keys (at most 64) that their holders have asked for.
    Keys(KeyDraft),
    /// A quorum of organisations names the holders (rules version 4).
    Holders(HoldersDraft),
    /// The organisations decide on nodes, keys and the trust policy.
    #[command(subcommand)]
    Governance(KindFirst<DecisionCommon, Change>),
}

/// The older commands have what all kinds need before the kind. This is the same, with the kind first: both are made of the same
/// definitions.
#[derive(Debug)]
pub(crate) struct KindFirst<C, K> {
    /// What all kinds need.
    pub(crate) of: C,
    /// The kind, with what it alone needs.
    pub(crate) what: K,
}

impl<C: Args, K: Subcommand> FromArgMatches for KindFirst<C, K> {
    fn from_arg_matches(matches: &ArgMatches) -> Result<Self, clap::Error> {
        let what = K::from_arg_matches(matches)?;
        let none = ArgMatches::default();
        let of = C::from_arg_matches(matches.subcommand().map_or(&none, |(_, own)| own))?;
        Ok(Self { of, what })
    }

    fn update_from_arg_matches(&mut self, matches: &ArgMatches) -> Result<(), clap::Error> {
        *self = Self::from_arg_matches(matches)?;
        Ok(())
    }
}

impl<C: Args, K: Subcommand> Subcommand for KindFirst<C, K> {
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

/// A kind's own options are listed before those of all kinds.
const OWN_OPTIONS_MAX: usize = 100;

/// A kind with what all kinds need: where the ledger is stands behind the kind's own words.
fn with_common<C: Args>(mut kind: Command) -> Command {
    let common = C::augment_args(Command::new("common"));
    // A kind that reads a key of its own asks for the passphrase as everybody does.
    let own: Vec<_> = kind.get_arguments().map(|argument| argument.get_id().clone()).collect();
    let shared = common.get_arguments().filter(|argument| !own.contains(argument.get_id()));
    for (argument, order) in shared.zip(OWN_OPTIONS_MAX..) {
        kind = kind.arg(argument.clone().display_order(order));
    }
    kind
}
