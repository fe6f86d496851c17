//! The subcommands of `tamga record draft act`, one for each row of the table of acts.

use clap::error::ErrorKind;
use clap::{Arg, ArgAction, ArgMatches, Args, Command, FromArgMatches, Subcommand, value_parser};
use tamga_author::author::TypedTime;
use tamga_author::drafting::{ActField, ActType, FieldKind};
use tamga_ledger::ids::RecordId;
use tamga_words::Language;

/// The kind of act that the user chose, with the arguments that followed it.
#[derive(Debug)]
pub struct ChosenAct {
    pub(crate) act_type: ActType,
    pub(crate) instead: OtherTargetOptions,
    pub(crate) earlier: EarlierActOptions,
    matches: ArgMatches,
}

// How much of an earlier decision to cancel or suspend. A doc comment here would replace the act's own in `--help`.
#[derive(Debug, Default, Args)]
pub(crate) struct EarlierActOptions {
    /// Also apply to the records that the same decision has for other stations.
    #[arg(long)]
    pub(crate) whole: bool,
}

// What to vouch for instead of one unit's protocol. A doc comment here would replace the act's own in `--help`.
#[derive(Debug, Default, Args)]
pub(crate) struct OtherTargetOptions {
    /// Endorse this record instead, such as the cancellation of a court's act. With --constituency, the default is its
    /// remote total.
    #[arg(long, value_name = "RECORD")]
    pub(crate) endorse: Option<RecordId>,
    /// Confirm the fewest protocols that end every dispute, or that of --constituency, in one file.
    #[arg(long, conflicts_with = "endorse")]
    pub(crate) disputed: bool,
}

impl ChosenAct {
    /// Returns the values that were given for a field. `T` must be the type that [`build_argument`] parses.
    pub(crate) fn values<T: Copy + Send + Sync + 'static>(&self, field: &ActField) -> impl Iterator<Item = T> {
        self.matches.get_many::<T>(field.placeholder).into_iter().flatten().copied()
    }
}

fn build_argument(field: &ActField) -> Arg {
    let argument = Arg::new(field.placeholder).value_name(field.placeholder).help(field.help);
    let number = argument.clone().required(true).value_parser(value_parser!(u32));
    match field.kind {
        FieldKind::EarlierAct => argument.required(true).value_parser(value_parser!(RecordId)),
        FieldKind::Protocol => {
            argument.long("protocol").conflicts_with_all(["endorse", "disputed"]).value_parser(value_parser!(RecordId))
        }
        FieldKind::ClosingTime => argument.required(true).value_parser(value_parser!(TypedTime)),
        FieldKind::Candidate { .. } | FieldKind::Admissions => number,
        FieldKind::Winners => number.action(ArgAction::Append).num_args(1..),
        FieldKind::Ranking => number.action(ArgAction::Append).num_args(2..),
        FieldKind::Constituency => number.long("for"),
        FieldKind::Ballots => number.long("ballots"),
    }
}

fn build_subcommand(act_type: &ActType) -> Command {
    let command = Command::new(act_type.name).about(act_type.help).args(act_type.fields.iter().map(build_argument));
    if act_type.has_field(FieldKind::Protocol) {
        OtherTargetOptions::augment_args(command)
    } else if act_type.has_field(FieldKind::EarlierAct) {
        EarlierActOptions::augment_args(command)
    } else {
        command
    }
}

impl FromArgMatches for ChosenAct {
    fn from_arg_matches(matches: &ArgMatches) -> Result<Self, clap::Error> {
        let (name, matches) = matches.subcommand().ok_or_else(|| clap::Error::new(ErrorKind::MissingSubcommand))?;
        let act_type =
            ActType::find(name, Language::En).ok_or_else(|| clap::Error::new(ErrorKind::InvalidSubcommand))?;
        let instead = match act_type.has_field(FieldKind::Protocol) {
            true => OtherTargetOptions::from_arg_matches(matches)?,
            false => OtherTargetOptions::default(),
        };
        let earlier = match act_type.has_field(FieldKind::EarlierAct) {
            true => EarlierActOptions::from_arg_matches(matches)?,
            false => EarlierActOptions::default(),
        };
        Ok(Self { act_type, instead, earlier, matches: matches.clone() })
    }

    fn update_from_arg_matches(&mut self, matches: &ArgMatches) -> Result<(), clap::Error> {
        *self = Self::from_arg_matches(matches)?;
        Ok(())
    }
}

impl Subcommand for ChosenAct {
    fn augment_subcommands(command: Command) -> Command {
        // The whole program's help is translated afterwards.
        command.subcommands(ActType::list(Language::En).iter().map(build_subcommand))
    }

    fn augment_subcommands_for_update(command: Command) -> Command {
        Self::augment_subcommands(command)
    }

    fn has_subcommand(name: &str) -> bool {
        ActType::find(name, Language::En).is_some()
    }
}
