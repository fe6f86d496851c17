//! The records that a station's members sign: the zero report, the closing form, the scanner's counts and the hand
//! protocol.

use super::staff::format_serial;
use super::{Desk, StationStaff, World};
use crate::error::RunResult;
use crate::untidy::{MOBILE_BOX, UNUSED_BOX};
use ed25519_dalek::SigningKey;
use tamga_author::author::{close_phase, open_phase};
use tamga_author::counting::{ShareRecipients, UnitSeed};
use tamga_ledger::kinds::{Code, MemberRole, Setup, UnitSetup};
use tamga_ledger::sign;
use tamga_ledger::submission::Submission;

impl World {
    pub(super) fn members(&self, desk: &Desk) -> Vec<SigningKey> {
        self.keys.members(desk.unit.station)
    }

    /// Returns a station's members and scanner.
    pub fn staff<'a>(&'a self, desk: &'a Desk) -> StationStaff<'a> {
        StationStaff {
            builder: &self.scribe,
            trust: &self.trust,
            definition: &self.definition,
            form: &self.form,
            keys: &self.keys,
            desk,
            list_total: self.list_total(desk),
            miscounts: Some(self.population.randomness()),
        }
    }

    /// Returns the number of voters on a station's roll.
    #[must_use]
    pub fn list_total(&self, desk: &Desk) -> u32 {
        let roll = self.population.roll(desk.unit.station);
        u32::try_from(roll.end - roll.start).unwrap_or(u32::MAX)
    }

    /// Builds a station's zero report, the record that it submits when it opens.
    pub fn opening(&self, desk: &Desk, checkpoint_size_seen: u64) -> RunResult<Submission> {
        let members = self.members(desk);
        let mut phase = open_phase(self.list_total(desk));
        phase.checkpoint_size_seen = checkpoint_size_seen;
        let serial = format_serial(desk.unit);
        phase.seals = vec![format!("{serial}-A"), format!("{serial}-B")];
        phase.equipment = vec![format!("ID-{serial}")];
        phase.equipment.extend(desk.has_scanner().then(|| format!("SC-{serial}")));
        let roles = members.iter().zip(1..);
        phase.roles = roles
            .map(|(key, role)| MemberRole { key: sign::public_key(key).id(), role: Code::from_number(role) })
            .collect();
        Ok(self.scribe.phase(&members.iter().collect::<Vec<_>>(), desk.unit, &phase)?)
    }

    /// Builds the records of the station program's closing form, in the order in which they are sent: the scanner's
    /// counts, an unused mobile box and the final report.
    ///
    /// # Errors
    /// Fails if the scanner's counts cannot be committed to, or if a record cannot be built.
    pub fn close_station(&self, desk: &Desk) -> RunResult<Vec<Submission>> {
        let mut boxes = desk.boxes();
        let mut records = Vec::new();
        if desk.has_scanner() {
            boxes.count_pending();
            let (batch, opening) =
                self.staff(desk).filing().scanner_records(UnitSeed::new(self.random()), &boxes.counted)?;
            boxes.scanner_opening = opening;
            records.push(self.staff(desk).sign(desk.unit, &batch)?);
        }
        if desk.unit.station == UNUSED_BOX.station && !desk.unit.is_mobile() {
            records.push(self.staff(desk).sign(UNUSED_BOX, &UnitSetup { setup: Setup::Unused.code() })?);
        }
        records.push(self.staff(desk).sign(desk.unit, &close_phase(self.list_total(desk), boxes.counters, None))?);
        Ok(records)
    }

    /// Builds the record that reveals the scanner's counts from [`close_station`](Self::close_station). Returns `None`
    /// if the station program would not send it before the hand protocol.
    pub fn scanner_opening(&self, desk: &Desk) -> RunResult<Option<Submission>> {
        if desk.unit.station == MOBILE_BOX.station { Ok(None) } else { self.sign_scanner_opening(desk) }
    }

    /// Like [`scanner_opening`](Self::scanner_opening), for the station with the mobile box. That record has to follow
    /// the hand protocol, which shows that the scanner has read none of the box's ballots.
    pub fn delayed_scanner_opening(&self) -> RunResult<Option<Submission>> {
        self.desk(MOBILE_BOX.station).map_or(Ok(None), |desk| self.sign_scanner_opening(desk))
    }

    fn sign_scanner_opening(&self, desk: &Desk) -> RunResult<Option<Submission>> {
        let boxes = desk.boxes();
        let scanned = boxes.counted.values().flatten().sum();
        let voters = self.staff(desk).voter_figures(&boxes);
        let opening = boxes.scanner_opening.as_ref();
        let safe = opening.filter(|opening| voters.are_all_scanned(opening.counts.iter().sum(), scanned));
        safe.map(|opening| self.staff(desk).sign(desk.unit, opening)).transpose()
    }

    /// Builds the hand protocol, followed by the proofs of its hidden cells, if it has any.
    ///
    /// # Errors
    /// Fails if a cell cannot be proven or a record cannot be signed.
    pub fn prove_hand_count(&self, desk: &Desk, recipients: &ShareRecipients) -> RunResult<Vec<Submission>> {
        let (protocol, openings) = self.staff(desk).count_by_hand()?;
        let members = self.members(desk);
        let proofs = self.scribe.cell_proofs(&members.iter().collect::<Vec<_>>(), desk.unit, recipients, &openings)?;
        Ok(std::iter::once(protocol).chain(proofs).collect())
    }
}
