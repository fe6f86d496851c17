//! The command-line syntax of the workflows' options. The workflows take plain structs, and know nothing about clap.
//!
//! Each type here is followed by its conversion, which names every field, so the compiler keeps the two in step.

pub(crate) mod ceremony;
pub(crate) mod day;
pub(crate) mod documents;
pub(crate) mod election;
pub(crate) mod governance;
pub(crate) mod holders;
pub(crate) mod keys;
pub(crate) mod legal;
pub(crate) mod office;
pub(crate) mod record;
pub(crate) mod roll;
pub(crate) mod shared;
pub(crate) mod signing;
pub(crate) mod start;
pub(crate) mod tables;
pub(crate) mod verify;

use clap::{ArgMatches, Args, Command, Error, FromArgMatches, Id, Subcommand};
use std::fmt::Debug;
use std::ops::Deref;

/// Arguments that stand for a workflow's options.
pub(crate) trait WorkflowArgs: Into<Self::Options> {
    type Options: Debug;
}

/// The options that were parsed with the syntax `A`.
#[derive(Debug)]
pub(crate) struct ParsedOptions<A: WorkflowArgs>(A::Options);

impl<A: WorkflowArgs> Deref for ParsedOptions<A> {
    type Target = A::Options;

    fn deref(&self) -> &A::Options {
        &self.0
    }
}

impl<A: WorkflowArgs + FromArgMatches> FromArgMatches for ParsedOptions<A> {
    fn from_arg_matches(matches: &ArgMatches) -> Result<Self, Error> {
        A::from_arg_matches(matches).map(|arguments| Self(arguments.into()))
    }

    fn update_from_arg_matches(&mut self, matches: &ArgMatches) -> Result<(), Error> {
        Self::from_arg_matches(matches).map(|parsed| *self = parsed)
    }
}

impl<A: WorkflowArgs + Args> Args for ParsedOptions<A> {
    fn group_id() -> Option<Id> {
        A::group_id()
    }

    fn augment_args(command: Command) -> Command {
        A::augment_args(command)
    }

    fn augment_args_for_update(command: Command) -> Command {
        A::augment_args_for_update(command)
    }
}

impl<A: WorkflowArgs + Subcommand> Subcommand for ParsedOptions<A> {
    fn augment_subcommands(command: Command) -> Command {
        A::augment_subcommands(command)
    }

    fn augment_subcommands_for_update(command: Command) -> Command {
        A::augment_subcommands_for_update(command)
    }

    fn has_subcommand(name: &str) -> bool {
        A::has_subcommand(name)
    }
}

/// Converts arguments to the options that have the same fields or variants. A field is converted with `into`, unless an
/// expression follows its name.
macro_rules! convert {
    (struct $arguments:ident => $options:ident { $($field:ident $(: $value:expr)?),* $(,)? }) => {
        convert!(@impl $arguments, $options, |arguments: $arguments| {
            let $arguments { $($field),* } = arguments;
            Self { $($field: convert!(@value $field $($value)?)),* }
        });
    };
    (enum $arguments:ident => $options:ident { $(
        $variant:ident $(($only:ident $(=> $whole:expr)?))? $({ $($field:ident $(: $value:expr)?),* })?
    ),* $(,)? }) => {
        convert!(@impl $arguments, $options, |arguments: $arguments| match arguments { $(
            $arguments::$variant $(($only))? $({ $($field),* })? => Self::$variant
                $((convert!(@value $only $($whole)?)))? $({ $($field: convert!(@value $field $($value)?)),* })?,
        )* });
    };
    (@impl $arguments:ident, $options:ident, |$name:ident: $type:ty| $body:expr) => {
        impl From<$arguments> for $options {
            fn from($name: $type) -> Self {
                $body
            }
        }

        impl super::WorkflowArgs for $arguments {
            type Options = $options;
        }
    };
    (@value $field:ident) => { $field.into() };
    (@value $field:ident $value:expr) => { $value };
}
use convert;
