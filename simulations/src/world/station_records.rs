//! The records that a station's members sign: the zero report, the final report, the machine and hand protocols, and
//! the opening of the station's own count.

use super::desk::{Boxes, Desk};
use super::{Sums, World, WorldError};
use crate::definition::FORM;
use crate::population::hand_count;
use ed25519_dalek::SigningKey;
use tamga_author::author::{close_phase, lines_of, open_phase};
use tamga_author::counting::{CountsByConstituency, Opening, ShareRecipients, commit_cells, hide_cells};
use tamga_ledger::ids::{Digest, Maybe, Nonce};
use tamga_ledger::kinds::{Basis, Cell, MemberRole, Protocol, Setup, UnitSetup};
use tamga_ledger::record::{Scope, UnitId};
use tamga_ledger::sign;
use tamga_ledger::submission::Submission;

/// The number of a unit's first hand protocol. A correction would use the next number.
const HAND_PROTOCOL: u64 = 1;

/// A station's hand count, split into the part that its protocol shows and the part that it hides.
struct HandCount {
    shown_constituency: Option<u32>,
    shown: Vec<u64>,
    hidden: CountsByConstituency,
}

impl World {
    fn members(&self, desk: &Desk) -> Vec<SigningKey> {
        self.keys.members(desk.unit.station)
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

    /// Builds the next ballot batch record for the station's scanner.
    ///
    /// # Errors
    /// Fails if the batch or its record cannot be built.
    pub fn batch(&self, desk: &Desk, last: bool) -> Result<Submission, WorldError> {
        let batch = desk.batch(last)?;
        Ok(self.scribe.ballot_batch(&self.keys.scanner(desk.unit.station), desk.unit, &batch)?)
    }

    /// Builds a unit's final report, which follows its last ballot batch. If there is a machine protocol, the report
    /// includes its salted digest.
    ///
    /// # Errors
    /// Returns [`WorldError::Author`] if the record cannot be built.
    pub fn closing(&self, desk: &Desk, salt: Nonce) -> Result<Submission, WorldError> {
        let members = self.members(desk);
        let mut boxes = desk.boxes();
        let own = self.shown(desk, &boxes);
        let mut protocol = self.protocol(desk, &boxes, Basis::Machine, own.unwrap_or_default(), Vec::new(), &members);
        protocol.closing_salt = Maybe(Some(salt));
        boxes.machine_protocol = desk.has_scanner().then_some(protocol);
        let digest = boxes.machine_protocol.as_ref().map(Protocol::closing_digest);
        let phase = close_phase(self.list_total(desk), boxes.counters, digest);
        drop(boxes);
        Ok(self.scribe.phase(&members.iter().collect::<Vec<_>>(), desk.unit, &phase)?)
    }

    /// Builds the records that declare the station's mobile boxes unused. No simulated voter votes at home.
    pub(crate) fn unused_boxes(&self, desk: &Desk) -> Result<Vec<Submission>, WorldError> {
        let members = self.members(desk);
        let members: Vec<&SigningKey> = members.iter().collect();
        let numbers = self.definition.station(desk.unit.station).map_or(&[][..], |station| &station.units);
        let boxes = numbers.iter().filter(|number| **number != desk.unit.unit);
        let declare = |number: &u32| {
            let scope = Scope::Unit(UnitId { unit: *number, ..desk.unit });
            self.scribe.write(scope, &members, &UnitSetup { setup: Setup::Unused as u8 })
        };
        Ok(boxes.map(declare).collect::<Result<_, _>>()?)
    }

    /// Signs the machine protocol that the unit committed to in its final report.
    ///
    /// # Errors
    /// Returns [`WorldError::Order`] if the final report has not been built yet.
    pub fn machine_protocol(&self, desk: &Desk) -> Result<Submission, WorldError> {
        let protocol = desk.boxes().machine_protocol.clone();
        let protocol = protocol.ok_or(WorldError::Order("a machine protocol before the final report"))?;
        let members = self.members(desk);
        let members: Vec<&SigningKey> = members.iter().collect();
        Ok(self.scribe.protocol(&members, desk.unit, &self.form, &protocol, None)?)
    }

    /// Builds the record that reveals the scanner's count for the station's own constituency. Returns `None` if that
    /// count must stay hidden.
    ///
    /// # Errors
    /// Fails if the last batch has not been built yet, or if the record cannot be signed.
    pub fn own_opening(&self, desk: &Desk) -> Result<Option<Submission>, WorldError> {
        let boxes = desk.boxes();
        let (Some(home), Some(_)) = (desk.home, self.shown(desk, &boxes)) else { return Ok(None) };
        let opening = boxes.builder.opening(home).ok_or(WorldError::Order("an opening before the last batch"))?;
        drop(boxes);
        let members = self.members(desk);
        Ok(Some(self.scribe.own_opening(&members.iter().collect::<Vec<_>>(), desk.unit, &opening)?))
    }

    /// Builds the hand protocol, which shows the station's own counts and commits to all other cells. The openings of
    /// those cells and of the scanner's hidden cells are added to the commission's `sums`.
    ///
    /// # Errors
    /// Fails if the last batch has not been built yet, or if the record cannot be built.
    pub fn hand_protocol(&self, desk: &Desk, sums: &Sums) -> Result<Submission, WorldError> {
        let boxes = desk.boxes();
        let HandCount { shown_constituency: own_home, shown, hidden } = self.count_by_hand(desk, &boxes);
        let seed = self.keys.unit_seed(desk.unit.station);
        let (cells, openings) = commit_cells(&seed, HAND_PROTOCOL, &self.definition, &hidden, own_home)?;
        for opening in &openings {
            sums.add(opening)?;
        }
        for constituency in self.definition.constituencies().iter().filter(|one| Some(one.number) != own_home) {
            let opening = boxes.builder.opening(constituency.number);
            sums.add(&opening.ok_or(WorldError::Order("a hand count before the last batch"))?)?;
        }
        self.sign_hand_protocol(desk, &boxes, shown, cells)
    }

    /// Builds the hand protocol under rules version 4, followed by the proofs of its hidden cells, if it has any.
    ///
    /// # Errors
    /// [`WorldError`] if a cell cannot be proven or a record cannot be signed.
    pub fn prove_hand_count(&self, desk: &Desk, recipients: &ShareRecipients) -> Result<Vec<Submission>, WorldError> {
        let (protocol, openings) = self.hide_hand_count(desk)?;
        let members = self.members(desk);
        let proofs = self.scribe.cell_proofs(&members.iter().collect::<Vec<_>>(), desk.unit, recipients, &openings)?;
        Ok(std::iter::once(protocol).chain(proofs).collect())
    }

    fn hide_hand_count(&self, desk: &Desk) -> Result<(Submission, Vec<Opening>), WorldError> {
        let boxes = desk.boxes();
        let HandCount { shown_constituency, shown, hidden } = self.count_by_hand(desk, &boxes);
        let seed = self.keys.unit_seed(desk.unit.station);
        let election = self.scribe.election();
        let (cells, openings) = hide_cells(&seed, election, desk.unit, &self.definition, &hidden, shown_constituency)?;
        Ok((self.sign_hand_protocol(desk, &boxes, shown, cells)?, openings))
    }

    fn count_by_hand(&self, desk: &Desk, boxes: &Boxes) -> HandCount {
        let machine = self.shown(desk, boxes);
        let shown_constituency = desk.home.filter(|_| machine.is_some());
        let shown = machine.map(|machine| hand_count(self.population.randomness(), desk.unit.station, &machine));
        let mut hidden = boxes.counted.clone();
        hidden.retain(|constituency, _| Some(*constituency) != shown_constituency);
        HandCount { shown_constituency, shown: shown.unwrap_or_default(), hidden }
    }

    fn sign_hand_protocol(
        &self,
        desk: &Desk,
        boxes: &Boxes,
        shown: Vec<u64>,
        cells: Vec<Cell>,
    ) -> Result<Submission, WorldError> {
        let members = self.members(desk);
        let protocol = self.protocol(desk, boxes, Basis::Hand, shown, cells, &members);
        Ok(self.scribe.protocol(&members.iter().collect::<Vec<_>>(), desk.unit, &self.form, &protocol, None)?)
    }

    /// Returns the station's counts for its own constituency, or `None` if there are too few ballots for the counts to
    /// be published.
    fn shown(&self, desk: &Desk, boxes: &Boxes) -> Option<Vec<u64>> {
        let counts = boxes.counted.get(&desk.home?)?;
        (counts.iter().sum::<u64>() >= self.cell_papers_min).then(|| counts.clone())
    }

    /// Returns the value of each line of the protocol form. Both forms used in rehearsals number their lines from 1.
    fn line_values(&self, desk: &Desk, boxes: &Boxes, shown: &[u64]) -> Vec<u64> {
        let counters = boxes.counters;
        let ballots: u64 = boxes.counted.values().flatten().sum();
        let invalid = shown.last().copied().unwrap_or(0);
        let valid = shown.iter().sum::<u64>() - invalid;
        let mut values =
            [self.list_total(desk), counters.identified_local, counters.identified_remote].map(u64::from).to_vec();
        if self.form.code == FORM {
            let own = desk.home.and_then(|home| boxes.counted.get(&home)).map_or(0, |counts| counts.iter().sum());
            values.extend([counters.printed_own, counters.printed_other, counters.spoiled].map(u64::from));
            values.extend([own, ballots - own]);
        } else {
            values.extend([counters.signatures.into(), counters.spoiled.into(), ballots]);
        }
        values.extend([invalid, valid]);
        values
    }

    fn protocol(
        &self,
        desk: &Desk,
        boxes: &Boxes,
        basis: Basis,
        own: Vec<u64>,
        cells: Vec<Cell>,
        members: &[SigningKey],
    ) -> Protocol {
        let values = self.line_values(desk, boxes, &own);
        let value_of = |code: &str| values.get(code.parse::<usize>().ok()?.checked_sub(1)?).copied();
        let lines = lines_of(&self.form, |code| value_of(code).unwrap_or(0));
        let scan = blake3::hash(format!("scan of the paper protocol {} {}", desk.unit, basis as u8).as_bytes());
        Protocol {
            form: self.form.code.clone(),
            form_version: self.form.version,
            basis: basis as u8,
            lines,
            counts: own,
            cells,
            seals: vec![format!("{:06}-{}", desk.unit.station, basis as u8)],
            present: members.iter().map(|key| sign::public_key(key).id()).collect(),
            dissenting: Vec::new(),
            explanation: 0,
            scan: Maybe(Some(Digest(*scan.as_bytes()))),
            closing_salt: Maybe(None),
        }
    }
}
