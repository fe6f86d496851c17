//! The records that a station's members sign: the zero report, the closing form, the scanner's counts and the hand
//! protocol.
//!
//! The simulated members only supply figures. The station program's own [`UnitRecords`] turns them into records.

use super::desk::{Boxes, Desk};
use super::{Sums, World, WorldError};
use crate::definition::FORM;
use crate::population::hand_count;
use ed25519_dalek::SigningKey;
use tamga_author::author::{close_phase, open_phase};
use tamga_author::counting::{CountsByConstituency, Opening, ShareRecipients, UnitSeed};
use tamga_ledger::ids::{Maybe, Nonce};
use tamga_ledger::kinds::{Body, MemberRole, Protocol, ProtocolBasis, Setup, UnitSetup};
use tamga_ledger::record::{Scope, UnitId};
use tamga_ledger::sign;
use tamga_ledger::submission::Submission;
use tamga_station::filing::{UnitRecords, VoterFigures};
use tamga_station::{Field, Figures};

impl World {
    pub(super) fn members(&self, desk: &Desk) -> Vec<SigningKey> {
        self.keys.members(desk.unit.station)
    }

    /// Has all members of `desk` sign a record about `unit`.
    fn sign(&self, desk: &Desk, unit: UnitId, body: &impl Body) -> Result<Submission, WorldError> {
        Ok(self.scribe.write(Scope::Unit(unit), &self.members(desk).iter().collect::<Vec<_>>(), body)?)
    }

    fn filing(&self, desk: &Desk) -> UnitRecords<'_> {
        UnitRecords::new(self.scribe.election(), self.trust.election(), &self.definition, desk.unit)
    }

    fn voter_figures(&self, desk: &Desk, boxes: &Boxes) -> VoterFigures {
        let counters = boxes.counters;
        let served = [counters.identified_local, counters.identified_remote];
        VoterFigures::new(Some(self.list_total(desk)), served, Some(counters))
    }

    /// Returns the number of voters on a station's roll.
    #[must_use]
    pub fn list_total(&self, desk: &Desk) -> u32 {
        let roll = self.population.roll(desk.unit.station);
        u32::try_from(roll.end - roll.start).unwrap_or(u32::MAX)
    }

    /// Builds a station's zero report, the record that it submits when it opens.
    ///
    /// # Errors
    /// Returns [`WorldError::Author`] if the record cannot be built.
    pub fn opening(&self, desk: &Desk, checkpoint_size_seen: u64) -> Result<Submission, WorldError> {
        let members = self.members(desk);
        let mut phase = open_phase(self.list_total(desk));
        phase.checkpoint_size_seen = checkpoint_size_seen;
        phase.seals = vec![format!("{:06}-A", desk.unit.station), format!("{:06}-B", desk.unit.station)];
        phase.equipment = vec![format!("ID-{:05}", desk.unit.station)];
        phase.equipment.extend(desk.has_scanner().then(|| format!("SC-{:05}", desk.unit.station)));
        let roles = members.iter().zip(1..);
        phase.roles = roles.map(|(key, role)| MemberRole { key: sign::public_key(key).id(), role }).collect();
        Ok(self.scribe.phase(&members.iter().collect::<Vec<_>>(), desk.unit, &phase)?)
    }

    /// Builds the records of the station program's closing form, in the order in which they are sent: the scanner's
    /// counts, the unused mobile boxes (no simulated voter votes at home) and the final report. The members can only
    /// enter a scanner's counts since rules version 4.
    ///
    /// # Errors
    /// Fails if the scanner's counts cannot be committed to, or if a record cannot be built.
    pub fn close_station(&self, desk: &Desk) -> Result<Vec<Submission>, WorldError> {
        let mut boxes = desk.boxes();
        let mut records = Vec::new();
        if desk.has_scanner() {
            boxes.count_pending();
            let (batch, opening) = self.filing(desk).scanner_records(UnitSeed::new(self.random()), &boxes.counted)?;
            boxes.scanner_opening = opening;
            records.push(self.sign(desk, desk.unit, &batch)?);
        }
        let numbers = self.definition.station(desk.unit.station).map_or(&[][..], |station| &station.units);
        for unit in numbers.iter().map(|number| UnitId { unit: *number, ..desk.unit }).filter(|unit| unit.is_mobile()) {
            records.push(self.sign(desk, unit, &UnitSetup { setup: Setup::Unused as u8 })?);
        }
        records.push(self.sign(desk, desk.unit, &close_phase(self.list_total(desk), boxes.counters, None))?);
        Ok(records)
    }

    /// Builds the record that reveals the scanner's counts from [`close_station`](Self::close_station). Returns `None`
    /// if the station program would not send it before the hand protocol.
    ///
    /// # Errors
    /// Returns [`WorldError::Author`] if the record cannot be built.
    pub fn scanner_opening(&self, desk: &Desk) -> Result<Option<Submission>, WorldError> {
        let boxes = desk.boxes();
        let scanned = boxes.counted.values().flatten().sum();
        let voters = self.voter_figures(desk, &boxes);
        let opening = boxes.scanner_opening.as_ref();
        let safe = opening.filter(|opening| voters.are_all_scanned(opening.counts.iter().sum(), scanned));
        safe.map(|opening| self.sign(desk, desk.unit, opening)).transpose()
    }

    /// Builds the next ballot batch of a scanner that sends its own records, as all scanners do under rules version 3.
    ///
    /// # Errors
    /// Fails if the batch or its record cannot be built.
    pub fn batch(&self, desk: &Desk, last: bool) -> Result<Submission, WorldError> {
        let batch = desk.batch(last)?;
        Ok(self.scribe.ballot_batch(&self.keys.scanner(desk.unit.station), desk.unit, &batch)?)
    }

    /// Builds the final report that follows a scanner's own last [`batch`](Self::batch). It includes the salted digest
    /// of the scanner's protocol.
    ///
    /// # Errors
    /// Fails if the protocol or the record cannot be built.
    pub fn closing(&self, desk: &Desk, salt: Nonce) -> Result<Submission, WorldError> {
        let mut boxes = desk.boxes();
        if desk.has_scanner() {
            let (protocol, _) = self.fill_in_protocol(desk, &boxes, &boxes.counted)?;
            let basis = ProtocolBasis::Machine as u8;
            let closing_salt = Maybe(Some(salt));
            boxes.machine_protocol = Some(Protocol { basis, cells: Vec::new(), closing_salt, ..protocol });
        }
        let digest = boxes.machine_protocol.as_ref().map(Protocol::closing_digest);
        self.sign(desk, desk.unit, &close_phase(self.list_total(desk), boxes.counters, digest))
    }

    /// Signs the scanner's protocol that the unit committed to in its [`closing`](Self::closing).
    ///
    /// # Errors
    /// Returns [`WorldError::Order`] if the final report has not been built yet.
    pub fn machine_protocol(&self, desk: &Desk) -> Result<Submission, WorldError> {
        let protocol = desk.boxes().machine_protocol.clone();
        self.sign_protocol(desk, &protocol.ok_or(WorldError::Order("a machine protocol before the final report"))?)
    }

    /// Builds the record that reveals the sum of a scanner's own batches for the station's constituency. Returns `None`
    /// if that count must stay hidden.
    ///
    /// # Errors
    /// Fails if the last batch has not been built yet, or if the record cannot be signed.
    pub fn own_opening(&self, desk: &Desk) -> Result<Option<Submission>, WorldError> {
        let boxes = desk.boxes();
        let Some(home) = self.shown_constituency(desk, &boxes) else { return Ok(None) };
        let opening = boxes.builder.opening(home).ok_or(WorldError::Order("an opening before the last batch"))?;
        self.sign(desk, desk.unit, &opening.body()).map(Some)
    }

    /// Builds the hand protocol under rules version 3. The openings of its hidden cells and of the scanner's are added
    /// to the commission's `sums`.
    ///
    /// # Errors
    /// Fails if the last batch has not been built yet, or if the record cannot be built.
    pub fn hand_protocol(&self, desk: &Desk, sums: &Sums) -> Result<Submission, WorldError> {
        let (protocol, openings) = self.count_by_hand(desk)?;
        for opening in &openings {
            sums.add(opening)?;
        }
        let boxes = desk.boxes();
        let shown = self.shown_constituency(desk, &boxes);
        for constituency in self.definition.constituencies().iter().filter(|one| Some(one.number) != shown) {
            let opening = boxes.builder.opening(constituency.number);
            sums.add(&opening.ok_or(WorldError::Order("a hand count before the last batch"))?)?;
        }
        Ok(protocol)
    }

    /// Builds the hand protocol under rules version 4, followed by the proofs of its hidden cells, if it has any.
    ///
    /// # Errors
    /// [`WorldError`] if a cell cannot be proven or a record cannot be signed.
    pub fn prove_hand_count(&self, desk: &Desk, recipients: &ShareRecipients) -> Result<Vec<Submission>, WorldError> {
        let (protocol, openings) = self.count_by_hand(desk)?;
        let members = self.members(desk);
        let proofs = self.scribe.cell_proofs(&members.iter().collect::<Vec<_>>(), desk.unit, recipients, &openings)?;
        Ok(std::iter::once(protocol).chain(proofs).collect())
    }

    /// Counts the ballots with a few human errors, and returns the signed protocol and the openings of its cells.
    fn count_by_hand(&self, desk: &Desk) -> Result<(Submission, Vec<Opening>), WorldError> {
        let mut boxes = desk.boxes();
        let mut counts = boxes.counted.clone();
        if let Some(own) = self.shown_constituency(desk, &boxes).and_then(|home| counts.get_mut(&home)) {
            *own = hand_count(self.population.randomness(), desk.unit.station, own);
        }
        let (mut protocol, openings) = self.fill_in_protocol(desk, &boxes, &counts)?;
        protocol.seals = vec![format!("{:06}-C", desk.unit.station)];
        let record = self.sign_protocol(desk, &protocol)?;
        boxes.hand_protocol = Some((record.signed.id(), protocol));
        Ok((record, openings))
    }

    fn sign_protocol(&self, desk: &Desk, protocol: &Protocol) -> Result<Submission, WorldError> {
        let members = self.members(desk);
        Ok(self.scribe.protocol(&members.iter().collect::<Vec<_>>(), desk.unit, &self.form, protocol, None)?)
    }

    /// Returns the station's own constituency, if it has enough ballots for the counts to be published.
    fn shown_constituency(&self, desk: &Desk, boxes: &Boxes) -> Option<u32> {
        let ballots: u64 = boxes.counted.get(&desk.home?)?.iter().sum();
        desk.home.filter(|_| ballots >= self.cell_papers_min)
    }

    /// Types `counts` into the station program, together with the lines that it cannot fill in itself.
    fn fill_in_protocol(
        &self,
        desk: &Desk,
        boxes: &Boxes,
        counts: &CountsByConstituency,
    ) -> Result<(Protocol, Vec<Opening>), WorldError> {
        let filing = self.filing(desk);
        let sheet = filing.sheet(&self.form, counts.keys().copied());
        let figure = |value: u64| u32::try_from(value).unwrap_or(u32::MAX);
        let mut figures: Figures = self.voter_figures(desk, boxes).known_lines(&self.form);
        for (line, value) in self.typed_lines(desk, boxes, counts) {
            figures.entry(Field { constituency: 0, place: line - 1 }).or_insert_with(|| figure(value));
        }
        for (&constituency, votes) in counts {
            figures.extend((0..).zip(votes).map(|(place, votes)| (Field { constituency, place }, figure(*votes))));
        }
        Ok(filing.hand_protocol(&sheet, &figures, &self.keys.unit_seed(desk.unit.station))?)
    }

    /// Returns the number and value of each line that the members work out on paper.
    fn typed_lines(&self, desk: &Desk, boxes: &Boxes, counts: &CountsByConstituency) -> Vec<(u32, u64)> {
        let own_counts = desk.home.and_then(|home| counts.get(&home)).map_or(&[][..], Vec::as_slice);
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
