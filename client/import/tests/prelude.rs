//! The fixtures and types that many of these tests use.

pub(crate) use std::collections::BTreeMap;
pub(crate) use tamga_author::counting::{CountsByConstituency, Part};
pub(crate) use tamga_ledger::definition::Definition;
pub(crate) use tamga_ledger::ids::{Digest, ElectionId};
pub(crate) use tamga_tables::read::Format;
pub(crate) use tamga_test_client::{World, form, unit};
pub(crate) use tamga_test_election::title;
pub(crate) use tamga_words::Language;
