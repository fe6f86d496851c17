//! The clients' view of the system: the records that they created, for which voters, and the answers that they got.

use std::collections::{BTreeMap, BTreeSet};

use tamga_ledger::ids::RecordId;
use tamga_ledger::promise::Judgement;

/// A voter, identified by home station and position on that station's roll.
pub type Voter = (u32, u32);

/// Everything that the clients have been told about one record.
#[derive(Debug, Clone, Default)]
pub struct RecordKnown {
    /// The voter that the record identifies, if it is an identification.
    pub voter: Option<Voter>,
    /// The verdict that a node promised.
    pub judged: Option<Judgement>,
    /// The nodes that gave a pending promise for the record.
    pub pending: Vec<u32>,
}

/// All records that clients created, and all answers that they received.
#[derive(Debug, Default)]
pub struct Model {
    records: BTreeMap<RecordId, RecordKnown>,
    acknowledged: Vec<(RecordId, Judgement, u32)>,
    /// The records whose documents a majority has acknowledged.
    pub(crate) uploaded: BTreeSet<RecordId>,
    contradiction: Option<String>,
    stale_read: Option<String>,
    /// The number of reads that were answered.
    pub reads: u64,
    /// The size, in records, of the largest read request that each node has answered.
    read: BTreeMap<u32, usize>,
}

impl Model {
    /// Adds a newly created record to the simulation's model.
    pub fn add_record(&mut self, id: RecordId, voter: Option<Voter>) {
        self.records.entry(id).or_default().voter = voter;
    }

    /// Notes that `node` promised a verdict. A verdict that differs from an earlier one counts as a contradiction.
    pub fn note_verdict(&mut self, id: RecordId, judged: &Judgement, node: u32) {
        let known = self.records.entry(id).or_default();
        match &known.judged {
            None => {
                known.judged = Some(judged.clone());
                self.acknowledged.push((id, judged.clone(), node));
            }
            Some(first) if first != judged => {
                self.contradiction = Some(format!("n{node} promised {judged:?} for {id}; before it was {first:?}"));
            }
            Some(_) => {}
        }
    }

    /// Returns whether any client has received a verdict for this record.
    #[must_use]
    pub fn is_judged(&self, id: &RecordId) -> bool {
        self.judgement(id).is_some()
    }

    pub(crate) fn judgement(&self, id: &RecordId) -> Option<&Judgement> {
        self.records.get(id)?.judged.as_ref()
    }

    /// Notes that `node` promised that the record will be in the ledger.
    pub fn pending(&mut self, id: RecordId, node: u32) {
        self.records.entry(id).or_default().pending.push(node);
    }

    /// Notes that a node gave an invalid answer, which counts as a contradiction.
    pub fn bad_answer(&mut self, what: String) {
        self.contradiction = Some(what);
    }

    /// Notes that a read at `node` did not see `missing`, although that record had already been acknowledged.
    pub fn stale(&mut self, node: u32, size: u64, missing: RecordId) {
        self.stale_read = Some(format!("a read at n{node} behind a barrier, at size {size}, does not see {missing}"));
    }

    /// Notes that `node` answered a linearizable read that asked about `records` records.
    pub fn was_read(&mut self, node: u32, records: usize) {
        self.reads += 1;
        let most = self.read.entry(node).or_default();
        *most = (*most).max(records);
    }

    /// Returns whether `node` has answered a linearizable read that covered at least `records` records.
    #[must_use]
    pub fn has_read_all(&self, node: u32, records: usize) -> bool {
        self.read.get(&node).is_some_and(|most| *most >= records)
    }

    /// Returns the voter whom a record identifies, if it is an identification.
    #[must_use]
    pub fn voter(&self, id: &RecordId) -> Option<Voter> {
        self.records.get(id)?.voter
    }

    /// Returns the promised verdicts in order, each with the node that promised it first.
    #[must_use]
    pub fn acknowledged(&self) -> &[(RecordId, Judgement, u32)] {
        &self.acknowledged
    }

    /// Returns each record for which a node has given a "pending" promise, along with what is known about the record.
    pub fn promised(&self) -> impl Iterator<Item = (&RecordId, &RecordKnown)> {
        self.records.iter().filter(|(_, known)| !known.pending.is_empty())
    }

    /// Returns a description of an invalid answer or a pair of conflicting answers that clients received, if any.
    #[must_use]
    pub fn contradiction(&self) -> Option<&str> {
        self.contradiction.as_deref()
    }

    /// Describes a read that was not linearizable, if there was one.
    #[must_use]
    pub fn stale_read(&self) -> Option<&str> {
        self.stale_read.as_deref()
    }
}
