//! The fixtures and types that many of the vectors use.

pub(crate) use crate::day::{Day, Due, clean, flagged, refused, with_details};
pub(crate) use ed25519_dalek::SigningKey;
pub(crate) use serde_json::{Value, json};
pub(crate) use tamga_ledger::definition::{CountingRule, Territory};
pub(crate) use tamga_ledger::entry::Entry;
pub(crate) use tamga_ledger::history::History;
pub(crate) use tamga_ledger::ids::{Digest, Maybe, Nonce, PublicKey, RecordId};
pub(crate) use tamga_ledger::kinds::*;
pub(crate) use tamga_ledger::note::{KeyName, KeyRole, VerifierKey};
pub(crate) use tamga_ledger::record::{Record, Scope, UnitId};
pub(crate) use tamga_ledger::sign::Domain;
pub(crate) use tamga_ledger::submission::Submission;
pub(crate) use tamga_ledger::tally::results_digest;
pub(crate) use tamga_ledger::tree::{Hash, LeafIndex, Sha256Tree, TreeSize};
pub(crate) use tamga_ledger::{codec, sign};
pub(crate) use tamga_test_election::bodies::{case_step, countersign, organisation_keys};
pub(crate) use tamga_test_election::planned::{Plan4, legal_act, members, protocol_4};
pub(crate) use tamga_test_election::remote::{Hidden, holder_key, proposal};
pub(crate) use tamga_test_election::*;
