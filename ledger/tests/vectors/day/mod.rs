//! A whole small ledger: three organisations, two constituencies, four stations, from the genesis record to the
//! archive.
//!
//! | file | covers |
//! |---|---|
//! | `founding` | definition, keys, roll |
//! | `governing` | decisions of the organisations |
//! | `custody` | equipment |
//! | `voting` | phases and identifications |
//! | `counting` | batches, openings, protocols, seals |
//! | `papers` | corrections, observers' copies, summary tables |
//! | `acts` | legal acts, cases |
//! | `refusing` | submissions that never become a leaf |
//! | `second` | a ledger with five organisations, for cases that this one cannot show |
//! | `version2/` | ledgers of versions 2 and 3 of the rules |
//! | `version4/` | a ledger of version 4 |
//! | `version5` | the ledgers of version 5: a paper audit with delegated keys, a whole day and a parallel count |
//! | `version6` | the ledgers of version 6: stated outcomes, a parallel count and a ledger of protocols |
//!
//! Each step names the case that it covers. The order matters, because every verdict depends on the earlier entries.

mod acts;
mod counting;
mod custody;
mod founding;
mod governing;
mod papers;
mod refusing;
mod second;
pub mod version2;
mod version4;
mod version5;
mod version6;
mod voting;

use crate::prelude::*;
use tamga_ledger::entry::Payload;
use tamga_ledger::submission::{Rejection, authenticate};
use tamga_ledger::tally::counting::RuleCalculation;
use tamga_ledger::testing::{certain_results, tally};
use tamga_ledger::tree::{LeafHashes, TreeHead};
use tamga_ledger::trust::Trust;
use tamga_ledger::verdict::Verdict;

pub struct Day {
    pub world: World,
    founded: Election,
    /// A description of the case that each leaf covers.
    what: Vec<String>,
    submissions: Vec<Submission>,
    /// The time of each leaf's batch.
    times: Vec<u64>,
    /// Size and roots after each leaf.
    pub heads: Vec<TreeHead>,
    not_leaves: Vec<Value>,
    surprises: Vec<String>,
}

impl Day {
    /// Builds the whole election day, from its first record to its last.
    pub fn whole() -> Self {
        let mut day = Self::begun(3);
        founding::run(&mut day);
        governing::run(&mut day);
        voting::run(&mut day);
        refusing::run(&mut day);
        counting::run(&mut day);
        day.checked()
    }

    /// The second ledger.
    pub fn second() -> Self {
        let mut day = Self::begun(5);
        second::run(&mut day);
        day.checked()
    }

    /// Creates a ledger that contains only a genesis record with this many organisations.
    fn begun(organisations: u32) -> Self {
        Self::founded(election_1_of(organisations))
    }

    fn founded(election: Election) -> Self {
        let genesis = sign_genesis(&election);
        let mut world = World::empty();
        assert_eq!(world.submit(&genesis), Verdict::Accepted(vec![]));
        let heads = vec![world.state.head()];
        Self {
            world,
            founded: election,
            what: vec!["the genesis record".into()],
            submissions: vec![genesis],
            times: vec![NOON_MS],
            heads,
            not_leaves: Vec::new(),
            surprises: Vec::new(),
        }
    }

    /// Returns the trust state of a verifier who has only the genesis record.
    pub fn trust(&self) -> Trust {
        Trust::from_submission(self.submissions[0].clone(), None).unwrap()
    }

    /// Asserts that every step had the expected verdict.
    fn checked(self) -> Self {
        assert!(self.surprises.is_empty(), "{:#?}", self.surprises);
        self
    }

    /// Submits and expects a leaf with this verdict: flags by code, or a refusal.
    pub fn expect(&mut self, what: &str, submission: Submission, due: &Due) -> u64 {
        let leaf = match self.world.try_submit(&submission) {
            Outcome::Leaf(leaf) => leaf,
            other => panic!("{what}: {other:?}"),
        };
        let found = match &leaf.verdict {
            Verdict::Accepted(flags) if matches!(due, Due::Detailed(_)) => {
                Due::Detailed(flags.iter().map(|flag| (flag.code, flag.detail)).collect())
            }
            Verdict::Accepted(flags) => Due::Flags(flags.iter().map(|flag| flag.code).collect()),
            Verdict::Refused(refusal) => Due::Code(refusal.number()),
        };
        if found != *due {
            self.surprises.push(format!("leaf {}: {what}: {found:?}, and not {due:?}", leaf.index));
        }
        self.what.push(what.to_owned());
        self.submissions.push(submission);
        self.times.push(self.world.time_ms);
        self.heads.push(self.world.state.head());
        leaf.index.get()
    }

    pub fn record<B: Body>(&mut self, what: &str, scope: Scope, keys: &[&SigningKey], body: &B, due: &Due) -> u64 {
        self.altered(what, scope, keys, body, |_| {}, due)
    }

    /// Like `record`, but changes the header before it is signed.
    pub fn altered<B: Body>(
        &mut self,
        what: &str,
        scope: Scope,
        keys: &[&SigningKey],
        body: &B,
        change: impl FnOnce(&mut Record),
        due: &Due,
    ) -> u64 {
        let mut record = self.world.draft(scope, keys, body);
        change(&mut record);
        let signed = record.sign(keys).unwrap();
        self.expect(what, Submission::public(signed), due)
    }

    pub fn members<B: Body>(&mut self, what: &str, station: u32, body: &B, due: &Due) -> u64 {
        let keys = [member_key(station, 1), member_key(station, 2)];
        self.record(what, Scope::Unit(unit(station)), &[&keys[0], &keys[1]], body, due)
    }

    /// Asserts that these bytes never become a leaf, and records them with the reason.
    pub fn expect_rejection(&mut self, what: &str, bytes: &[u8], due: &str) {
        let rejection = authenticate(bytes, &self.world.state.election_id(), &self.world.state).expect_err(what);
        if rejection.slug() != due {
            self.surprises.push(format!("{what}: {}, and not {due}: {rejection}", rejection.slug()));
        }
        // A key that nobody has registered may be registered later; everything else is decided by the bytes alone.
        let by_bytes = !matches!(rejection, Rejection::Record(_)) || !rejection.wants_key();
        let size = self.world.state.size().get();
        self.not_leaves.push(json!({
            "what": what, "at_size": size, "submission": hex::encode(bytes), "rejection": due, "by_bytes_alone": by_bytes,
        }));
    }

    pub fn vectors(&self) -> Value {
        let entries: Vec<Value> = (0..self.what.len()).map(|leaf| self.entry(leaf)).collect();
        let state = &self.world.state;
        let digests: Vec<String> = self.founded.parts.iter().map(ToString::to_string).collect();
        let results = tally(state);
        let rows: Vec<(u32, &Vec<u64>, &Vec<u64>)> = results
            .constituencies
            .iter()
            .map(|row| (row.constituency, &row.machine.counts, &row.hand.counts))
            .collect();
        let mut vectors = json!({
            "election_id": state.election_id().to_string(),
            "part_digests": digests,
            "admitted_root": state.admitted_root().to_string(),
            "tally": hex::encode(codec::encode(&rows)), "tally_digest": results.digest().to_string(),
            "entries": entries,
            "not_leaves": self.not_leaves,
        });
        // From version 4 on, the Results seal carries another digest, which also covers the uncounted ballots.
        if self.founded.rules_version >= 4 {
            vectors["results_digest"] = results_digest(state, state.time_ms()).to_string().into();
            // Doubts and open seats are a report about the frozen results, and not part of them.
            let mut results = certain_results(state);
            for result in &mut results {
                result.doubts.clear();
                result.is_list_open = false;
                if let Some(RuleCalculation::ClosedLists(allocation)) = &mut result.calculation {
                    allocation.open_seats = None;
                }
            }
            vectors["certain_results"] = json!(results);
        }
        if self.founded.rules_version >= 6 {
            vectors["findings"] = json!(self.list_findings());
        }
        vectors
    }

    fn entry(&self, leaf: usize) -> Value {
        let made = &self.world.leaves[leaf];
        let entry = Entry::from_bytes(&made.entry).unwrap();
        let hashes = LeafHashes::from_entry(&made.entry);
        let head = &self.heads[leaf];
        let flags: Vec<[u64; 2]> =
            made.verdict.flags().iter().map(|flag| [u64::from(flag.code), flag.detail]).collect();
        let kind = self.submissions[leaf].signed.parse().unwrap().kind;
        let mut case = json!({
            "leaf": leaf, "what": self.what[leaf], "kind": kind, "record_id": made.id.to_string(),
            "submission": hex::encode(self.submissions[leaf].to_bytes()),
            "time_ms": entry.time_ms, "verdict": made.verdict.number(), "code": made.verdict.code(), "flags": flags,
            "form": u8::from(matches!(entry.payload, Payload::Stub(_))),
            "entry": hex::encode(&made.entry), "confidential": hex::encode(&made.confidential),
            "sha256_leaf": hashes.sha256.to_string(), "blake3_leaf": hashes.blake3.to_string(),
            "sha256_root": head.roots.sha256.to_string(), "blake3_root": head.roots.blake3.to_string(),
        });
        // Under version 1, the entry's time already gives this information.
        if self.founded.rules_version > 1 {
            case["batch_time_ms"] = self.times[leaf].into();
        }
        case
    }
}

/// The verdict that a step expects.
#[derive(Debug, PartialEq, Eq)]
pub enum Due {
    /// Accepted, with these flags.
    Flags(Vec<u16>),
    /// Accepted, with these flags and details.
    Detailed(Vec<(u16, u64)>),
    /// Refused.
    Code(u16),
}

pub fn clean() -> Due {
    Due::Flags(vec![])
}

pub fn flagged(codes: &[u16]) -> Due {
    Due::Flags(codes.to_vec())
}

pub fn with_details(flags: &[(u16, u64)]) -> Due {
    Due::Detailed(flags.to_vec())
}

pub const fn refused(code: u16) -> Due {
    Due::Code(code)
}
