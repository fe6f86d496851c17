//! Code that several commands share. Nothing here imports a command.

pub(crate) mod args;
pub(crate) mod audit;
pub(crate) mod audit_cache;
pub(crate) mod checkpoint_view;
pub(crate) mod concurrent;
pub(crate) mod confirm;
pub(crate) mod dates;
pub(crate) mod definition;
pub(crate) mod embargo;
pub(crate) mod error;
pub(crate) mod files;
pub(crate) mod follow;
pub(crate) mod import_report;
pub(crate) mod keys;
pub(crate) mod labels;
pub(crate) mod ledger;
pub(crate) mod nodes;
pub(crate) mod output;
pub(crate) mod pins;
pub(crate) mod preview;
pub(crate) mod protocol_tables;
pub(crate) mod sender;
pub(crate) mod signers;
pub(crate) mod source;
pub(crate) mod spreadsheet;
pub(crate) mod submit_all;
