//! Turns the ballots in one station's boxes into signed records, for the demo and for the end-to-end tests.
//!
//! The simulated members only supply figures. The station program's own [`UnitRecords`] turns them into records.

use super::desk::{Boxes, Desk};
use crate::definition::FORM;
use crate::error::{OutOfOrder, RunResult};
use crate::keys::AuthorKeys;
use crate::population::hand_count;
use crate::random::Randomness;
use tamga_author::author::{RecordBuilder, close_phase};
use tamga_author::counting::{CountsByConstituency, Opening};
use tamga_author::paper_protocol::{Field, Figures, UnitRecords, VoterFigures};
use tamga_ledger::definition::Definition;
use tamga_ledger::ids::{Maybe, Nonce};
use tamga_ledger::kinds::{Body, Form, Protocol, ProtocolBasis};
use tamga_ledger::record::{Scope, UnitId};
use tamga_ledger::submission::Submission;
use tamga_ledger::trust::Trust;

/// Returns the serial number on a unit's seals and equipment.
pub(super) fn format_serial(unit: UnitId) -> String {
    format!("{:05}{}", unit.station, unit.unit)
}

/// One station's members and scanner.
#[derive(Debug)]
#[allow(missing_docs, reason = "the types describe the fields")]
pub struct StationStaff<'a> {
    pub builder: &'a RecordBuilder,
    pub trust: &'a Trust,
    pub definition: &'a Definition,
    pub form: &'a Form,
    pub keys: &'a AuthorKeys,
    pub desk: &'a Desk,
    /// The number of voters on the station's roll.
    pub list_total: u32,
    /// The source of human errors in the hand count, or `None` for an exact count.
    pub miscounts: Option<&'a Randomness>,
}

impl StationStaff<'_> {
    /// Builds the next ballot batch of a scanner that sends its own records.
    pub fn batch(&self, last: bool) -> RunResult<Submission> {
        let batch = self.desk.batch(last)?;
        Ok(self.builder.ballot_batch(&self.keys.scanner(self.desk.unit.station), self.desk.unit, &batch)?)
    }

    /// Builds the final report that follows a scanner's own last [`batch`](Self::batch). It includes the salted digest
    /// of the scanner's protocol.
    pub fn closing(&self, salt: Nonce) -> RunResult<Submission> {
        let mut boxes = self.desk.boxes();
        if self.desk.has_scanner() {
            let (protocol, _) = self.fill_in_protocol(&boxes, &boxes.counted)?;
            let basis = ProtocolBasis::Machine.code();
            let closing_salt = Maybe(Some(salt));
            boxes.machine_protocol = Some(Protocol { basis, cells: Vec::new(), closing_salt, ..protocol });
        }
        let digest = boxes.machine_protocol.as_ref().map(Protocol::closing_digest);
        self.sign(self.desk.unit, &close_phase(self.list_total, boxes.counters, digest))
    }

    /// Signs the scanner's protocol that the unit committed to in its [`closing`](Self::closing).
    pub fn machine_protocol(&self) -> RunResult<Submission> {
        let protocol = self.desk.boxes().machine_protocol.clone();
        self.sign_protocol(&protocol.ok_or(OutOfOrder("a machine protocol before the final report"))?)
    }

    /// Builds the record that reveals the sum of a scanner's own batches for the station's constituency. Returns `None`
    /// if that count must stay hidden.
    pub fn own_opening(&self) -> RunResult<Option<Submission>> {
        let boxes = self.desk.boxes();
        let Some(home) = self.shown_constituency(&boxes) else { return Ok(None) };
        let opening = boxes.builder.opening(home).ok_or(OutOfOrder("an opening before the last batch"))?;
        self.sign(self.desk.unit, &opening.body()).map(Some)
    }

    /// Has all members sign a record about `unit`.
    pub(super) fn sign(&self, unit: UnitId, body: &impl Body) -> RunResult<Submission> {
        Ok(self.builder.write(
            Scope::Unit(unit),
            &self.keys.members(self.desk.unit.station).iter().collect::<Vec<_>>(),
            body,
        )?)
    }

    pub(super) fn filing(&self) -> UnitRecords<'_> {
        UnitRecords::new(self.builder.election(), self.trust.election(), self.definition, self.desk.unit)
    }

    pub(super) fn voter_figures(&self, boxes: &Boxes) -> VoterFigures {
        let counters = boxes.counters;
        let served = [counters.identified_local, counters.identified_remote];
        VoterFigures::new(Some(self.list_total), served, Some(counters))
    }

    /// Counts the ballots, and returns the signed protocol and the openings of its cells.
    pub fn count_by_hand(&self) -> RunResult<(Submission, Vec<Opening>)> {
        let mut boxes = self.desk.boxes();
        let mut counts = boxes.counted.clone();
        if let Some(randomness) = self.miscounts
            && let Some(own) = self.shown_constituency(&boxes).and_then(|home| counts.get_mut(&home))
        {
            *own = hand_count(randomness, self.desk.unit.station, own);
        }
        let (mut protocol, openings) = self.fill_in_protocol(&boxes, &counts)?;
        protocol.seals = vec![format!("{}-C", format_serial(self.desk.unit))];
        let record = self.sign_protocol(&protocol)?;
        boxes.hand_protocol = Some((record.signed.id(), protocol));
        Ok((record, openings))
    }

    fn sign_protocol(&self, protocol: &Protocol) -> RunResult<Submission> {
        let members = self.keys.members(self.desk.unit.station);
        Ok(self.builder.protocol(&members.iter().collect::<Vec<_>>(), self.desk.unit, self.form, protocol, None)?)
    }

    /// Returns the station's own constituency, if it has enough ballots for the counts to be published.
    fn shown_constituency(&self, boxes: &Boxes) -> Option<u32> {
        let ballots: u64 = boxes.counted.get(&self.desk.home?)?.iter().sum();
        self.desk.home.filter(|_| ballots >= u64::from(self.trust.election().cell_papers_min))
    }

    /// Types `counts` into the station program, together with the lines that it cannot fill in itself.
    fn fill_in_protocol(&self, boxes: &Boxes, counts: &CountsByConstituency) -> RunResult<(Protocol, Vec<Opening>)> {
        let filing = self.filing();
        let sheet = filing.sheet(self.form, counts.keys().copied());
        let figure = |value: u64| u32::try_from(value).unwrap_or(u32::MAX);
        let mut figures: Figures = self.voter_figures(boxes).known_lines(self.form);
        for (line, value) in self.typed_lines(boxes, counts) {
            figures.entry(Field { constituency: 0, place: line - 1 }).or_insert_with(|| figure(value));
        }
        for (&constituency, votes) in counts {
            figures.extend((0..).zip(votes).map(|(place, votes)| (Field { constituency, place }, figure(*votes))));
        }
        Ok(filing.hand_protocol(&sheet, &figures, &self.keys.seed_in(self.desk.unit))?)
    }

    /// Returns the number and value of each line that the members work out on paper.
    fn typed_lines(&self, boxes: &Boxes, counts: &CountsByConstituency) -> Vec<(u32, u64)> {
        let own_counts = self.desk.home.and_then(|home| counts.get(&home)).map_or(&[][..], Vec::as_slice);
        let ballots: u64 = counts.values().flatten().sum();
        let own: u64 = own_counts.iter().sum();
        let invalid = own_counts.last().copied().unwrap_or(0);
        if self.form.code == FORM {
            return vec![(7, own), (8, ballots - own), (9, invalid), (10, own - invalid)];
        }
        let signatures = boxes.counters.signatures.into();
        vec![(4, signatures), (5, boxes.counters.spoiled.into()), (6, ballots), (7, invalid), (8, own - invalid)]
    }
}
