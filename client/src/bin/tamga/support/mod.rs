//! Code that several commands share, together with that of the workflows. Nothing here imports a command.

pub(crate) mod follow;
pub(crate) mod protocol_tables;
pub(crate) mod spreadsheet;
pub(crate) mod terminal;

pub(crate) use tamga_office::admin;
pub(crate) use tamga_workflows::support::*;
