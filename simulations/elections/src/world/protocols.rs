//! Hand protocols, their proofs and observers' copies, with what each of them makes public.

use super::truth::FiledProtocol;
use super::{Author, HonestCopy, World, organisations};
use crate::invariants::Symptom;
use crate::scenario::CELL_MIN;
use crate::secrecy::{Pile, Unknown};
use crate::story::{Counts, Edit, add, size};
use ed25519_dalek::SigningKey;
use tamga_ledger::commitment::{self, Blinding, BlindingPurpose};
use tamga_ledger::hidden::{CellOpening, forge};
use tamga_ledger::ids::{Maybe, RecordId};
use tamga_ledger::kinds::{
    CELL_BALLOTS_MAX, Cell, CellProof, Countersign, CountersignFinding, Protocol, ProtocolBasis, Stage,
};
use tamga_ledger::record::{Scope, UnitId};
use tamga_ledger::remote::CELL_PROOFS_MAX;
use tamga_ledger::submission::Submission;
use tamga_ledger::verdict::{FlagCode, Refusal, Verdict};
use tamga_test_election::counted;
use tamga_test_election::planned::transcribed;

/// The id of a protocol that the ledger never receives.
const UNSENT: RecordId = RecordId([0x55; 32]);

/// Returns a cell's counts with their blinding factor, which changes whenever the counts or the salt do.
fn blind(unit: UnitId, cell: usize, counts: &[u64], salt: u64) -> (commitment::Counts, Blinding) {
    let mut seed = [0; 32];
    let parts = [unit.station.into(), unit.unit.into()].into_iter().chain(counts.iter().copied());
    seed.chunks_mut(2)
        .zip(parts)
        .for_each(|(bytes, part): (_, u64)| bytes.copy_from_slice(&(part as u16).to_be_bytes()));
    let blinding = Blinding::derive(&seed, salt, cell as u16 + 1, BlindingPurpose::Protocol);
    (commitment::Counts::new(counts.to_vec()).unwrap(), blinding)
}

impl World<'_> {
    /// Files the station's own protocol, and returns whether it was accepted.
    pub(crate) fn file_by_members(&mut self, unit: UnitId, typos: &[Edit]) -> bool {
        if !self.is_evening() {
            return false;
        }
        let is_ordered = self.awaits_recount(unit, &self.law())
            && !typos.contains(&Edit::IgnoreOrder)
            && !self.is_sealed(Stage::Archive);
        let verdict = self.file(unit, &self.members(unit.station), Author::Station, typos);
        if is_ordered && verdict == Verdict::Refused(Refusal::StageClosed) {
            self.violate(Symptom::RecountRejected, format!("unit {unit:?}'s ordered recount is {verdict}"));
        }
        let is_correction = verdict.flags().iter().any(|flag| flag.code == FlagCode::Correction.number());
        if is_ordered && is_correction && self.state().rules() >= 5 {
            self.violate(Symptom::HonestStationAccused, format!("unit {unit:?}'s ordered recount is {verdict}"));
        }
        verdict.is_accepted()
    }

    /// Files the true protocol as the correction of one that was never sent. Where the station's software would not
    /// allow that, it files an ordinary one.
    pub(crate) fn correct_unsent(&mut self, unit: UnitId) {
        let is_first = self.units[&unit].filed.is_none() && !self.is_sealed(Stage::Results);
        if self.state().rules() < 5 || !is_first || !self.is_evening() {
            self.file_by_members(unit, &[]);
            return;
        }
        let verdict = self.file_after(Some(UNSENT), unit, &self.members(unit.station), Author::Station, &[]);
        if verdict == Verdict::Refused(Refusal::SupersedesInvalid) {
            self.violate(Symptom::CorrectionRejected, format!("unit {unit:?}'s correction is {verdict}"));
        }
    }

    pub(crate) fn transcribe(&mut self, unit: UnitId, typos: &[Edit]) {
        if self.is_evening() && self.file(unit, &self.two_organisations(), Author::Transcribers, typos).is_accepted() {
            let is_true = self.units[&unit].has_true_protocol();
            self.coverage.count("transcriptions", if is_true { "true" } else { "faulty" });
        }
    }

    pub(super) fn print(&mut self, unit: UnitId, typos: &[Edit], is_correction: bool) {
        if self.is_evening() {
            let predecessor = if is_correction { Some(UNSENT) } else { self.units[&unit].filed.map(|filed| filed.id) };
            let signed = self.sign_protocol(predecessor, unit, &self.members(unit.station), Author::Station, typos);
            self.printouts.extend(signed.map(|signed| (unit, signed)));
        }
    }

    pub(super) fn submit_printout(&mut self, unit: UnitId) {
        if let Some((submission, protocol)) = self.printouts.remove(&unit) {
            let verdict = self.submit_protocol(unit, &submission, protocol);
            self.coverage.count("printouts", if verdict.is_accepted() { "accepted" } else { "rejected" });
        }
    }

    pub(super) fn file(&mut self, unit: UnitId, keys: &[SigningKey], author: Author, edits: &[Edit]) -> Verdict {
        self.file_after(self.units[&unit].filed.map(|filed| filed.id), unit, keys, author, edits)
    }

    fn file_after(
        &mut self,
        predecessor: Option<RecordId>,
        unit: UnitId,
        keys: &[SigningKey],
        author: Author,
        edits: &[Edit],
    ) -> Verdict {
        match self.sign_protocol(predecessor, unit, keys, author, edits) {
            Some((submission, protocol)) => self.submit_protocol(unit, &submission, protocol),
            None => Verdict::Refused(Refusal::ContentInvalid),
        }
    }

    /// Signs a protocol, unless there are no keys or a hidden cell is too large for a record.
    fn sign_protocol(
        &mut self,
        predecessor: Option<RecordId>,
        unit: UnitId,
        keys: &[SigningKey],
        author: Author,
        edits: &[Edit],
    ) -> Option<(Submission, FiledProtocol)> {
        let figures = self.units[&unit].figures().edit(self.scenario, unit.station, edits);
        let is_large = |cell: &usize| size(&figures.cells[*cell]) >= CELL_MIN && !edits.contains(&Edit::Hide);
        let shows_all = self.scenario.is_publication;
        let shown = self.scenario.shown_cell(unit.station).filter(|cell| shows_all || is_large(cell));
        let hidden = (0..self.scenario.constituencies() as usize).filter(|cell| !shows_all && Some(*cell) != shown);
        if keys.is_empty() || hidden.clone().any(|cell| size(&figures.cells[cell]) > u64::from(CELL_BALLOTS_MAX)) {
            return None;
        }
        // A cell whose proofs are used up needs a new commitment.
        let proofs = self.state().cell_proofs(unit).count();
        let is_stuck = proofs >= CELL_PROOFS_MAX && !self.state().unproven_cells(unit).is_empty();
        let earlier = self.units[&unit].filed;
        let has_new_seed = is_stuck || edits.contains(&Edit::NewSeed);
        let salt = if has_new_seed { self.ledger.sequence } else { earlier.map_or(0, |filed| filed.salt) };
        let commit = |cell: usize| {
            let (counts, blinding) = blind(unit, cell, &self.scenario.list_counts(&figures.cells[cell]), salt);
            let commitment =
                if counts.is_zero() { commitment::sum(&[]) } else { commitment::commit(&counts, &blinding) };
            Cell { constituency: cell as u32 + 1, papers: counts.total() as u32, commitment }
        };

        let counts = shown.map_or_else(Vec::new, |cell| self.scenario.list_counts(&figures.cells[cell]));
        let ballots: u64 = counts.iter().sum();
        let invalid = counts.last().copied().unwrap_or(0);
        let lines =
            [figures.signatures, ballots + u64::from(edits.contains(&Edit::WrongSum)), invalid, ballots - invalid];
        let mut body =
            Protocol { cells: hidden.map(commit).collect(), explanation: 1, ..counted::protocol(lines, &counts) };
        let order =
            self.law_at(self.ledger.time_ms).recount_order(unit).filter(|_| !edits.contains(&Edit::IgnoreOrder));
        if author.transcribes() {
            body = transcribed(body);
        } else if order.is_some() {
            body.basis = ProtocolBasis::Recount.code();
        }
        let submission = self.sign(Scope::Unit(unit), keys, &body, predecessor, Vec::new());
        let commitments = [1, 2].map(|number| {
            let cell = body.cells.iter().find(|cell| cell.constituency == number && cell.papers > 0);
            cell.map(|cell| cell.commitment.to_bytes())
        });
        let protocol = FiledProtocol {
            id: submission.signed.id(),
            figures,
            author,
            is_shown: shown.is_some(),
            salt,
            lines,
            commitments,
            sequence: self.ledger.sequence,
            order,
            is_overturned: false,
            earlier_acts: 0,
        };
        Some((submission, protocol))
    }

    fn submit_protocol(&mut self, unit: UnitId, submission: &Submission, mut protocol: FiledProtocol) -> Verdict {
        let verdict = self.admit(submission);
        if !verdict.is_accepted() {
            return verdict;
        }
        self.check_precedence(unit, &protocol);
        protocol.earlier_acts = self.acts.len();
        let FiledProtocol { figures, author, .. } = protocol;
        let known = self.units.get_mut(&unit).unwrap();
        known.filed = Some(protocol);
        known.versions.push(protocol);
        known
            .committed
            .extend((0..2).filter_map(|cell| Some((protocol.commitments[cell]?, (figures.cells[cell], author)))));
        let truth = known.figures();
        let shown = self.scenario.shown_cell(unit.station).filter(|_| protocol.is_shown);
        // An impostor who shows the true counts discloses what it knew anyway.
        let is_true = |cell: &usize| figures.cells[*cell] == truth.cells[*cell] && !author.is_forger();
        if let Some(cell) = shown.filter(is_true).filter(|_| self.is_evening()) {
            self.publish_sum(unit, cell, &[Pile::Scanned, Pile::Unscanned]);
        }
        verdict
    }

    /// Has the author of the protocol in force prove its hidden cells, unless the author is an impostor.
    pub(crate) fn prove_honestly(&mut self, unit: UnitId) {
        match self.units[&unit].filed.map(|filed| filed.author) {
            Some(Author::Station) => self.prove(unit, &self.members(unit.station), 0),
            Some(Author::Transcribers) => self.prove(unit, &self.two_organisations(), 0),
            _ => {}
        }
    }

    /// Proves the unit's unproven cells. If `victim` is a holder's number, all cells are proven with a bad share for
    /// it.
    pub(super) fn prove(&mut self, unit: UnitId, keys: &[SigningKey], victim: u8) {
        let Some(filed) = self.units[&unit].filed.filter(|_| !keys.is_empty()) else { return };
        let mut numbers = self.state().unproven_cells(unit);
        if victim != 0 {
            let is_hidden = |number: &u32| self.state().hidden_cell_in_force(unit, *number).is_some();
            numbers = (1..=self.scenario.constituencies()).filter(is_hidden).collect();
        }
        let open = |number: &u32| {
            let cell = *number as usize - 1;
            let (counts, blinding) =
                blind(unit, cell, &self.scenario.list_counts(&filed.figures.cells[cell]), filed.salt);
            CellOpening::new(*number, &counts, &blinding)
        };
        let cells: Vec<CellOpening> = numbers.iter().map(open).collect();
        if cells.is_empty() {
            return;
        }
        let holders = self.state().holder_set().unwrap();
        let seed = self.ledger.proof_seed();
        let proven = match victim {
            0 => forge::prove_unchecked(&holders, unit, &cells, &seed).unwrap(),
            _ => forge::prove_with_bad_share(&holders, unit, &cells, &seed, victim).unwrap(),
        };
        let body = CellProof::new(self.state().holders().unwrap(), proven.proof.clone());
        if self.submit_with(Scope::Unit(unit), keys, &body, None, proven.ciphertexts).is_accepted() && victim != 0 {
            self.bad_shares.insert(self.last_leaf(), (victim, numbers));
        }
    }

    /// Files an honest organisation's copy of the true counts.
    pub(super) fn file_copy(&mut self, unit: UnitId) {
        let Some(cell) = self.scenario.shown_cell(unit.station).filter(|_| self.is_evening()) else { return };
        let counts = self.units[&unit].figures().cells[cell];
        let verdict = self.submit(Scope::Unit(unit), &organisations(&[4]), &self.build_copy(&counts));
        if verdict.is_accepted() {
            self.units.get_mut(&unit).unwrap().is_witnessed[cell] = true;
            self.copies.push(HonestCopy { unit, leaf: self.last_leaf(), counts });
            self.publish_sum(unit, cell, &[Pile::Scanned, Pile::Unscanned]);
        } else if verdict == Verdict::Refused(Refusal::TooManyActs) && self.copies.iter().all(|copy| copy.unit != unit)
        {
            self.violate(Symptom::CopyRejected, format!("an organisation's first copy of unit {unit:?} is {verdict}"));
        }
    }

    /// Files an honest organisation's copy of a posted protocol that covers both the room and the mobile box.
    pub(super) fn copy_station(&mut self, station: u32) {
        let Some(cell) = self.scenario.shown_cell(station).filter(|_| self.is_evening()) else { return };
        let units = [1, 2].map(|unit| UnitId { station, unit });
        let [room, mobile] = units.map(|unit| self.units[&unit].figures().cells[cell]);
        let verdict = self.submit(Scope::Unit(units[0]), &organisations(&[2]), &self.build_copy(&add(room, mobile)));
        self.coverage.count("copies of a room and its box", if verdict.is_accepted() { "shown" } else { "withheld" });
        // SECURITY.md states this limit: the rules take the figures on the ledger at their word.
        let is_recorded = |unit: &UnitId| {
            let truth = &self.units[unit];
            truth.has_true_protocol()
                || (truth.filed.is_none() && truth.admitted == truth.voters && self.state().rules() >= 6)
        };
        if verdict.is_accepted() && units.iter().all(is_recorded) && !self.scenario.has_insider(station) {
            self.publish_units(cell, &units);
        }
    }

    /// Notes that the sum of these units' true counts is public.
    pub(super) fn publish_units(&mut self, cell: usize, units: &[UnitId]) {
        let piles = |unit: &UnitId| [Pile::Scanned, Pile::Unscanned].map(|pile| self.unknown(*unit, cell, pile));
        let sum = units.iter().flat_map(piles).collect();
        self.public_sums.add(cell, sum);
    }

    /// Notes that the counts of these piles are public. What insiders publish about their own station is left out.
    pub(super) fn publish_sum(&mut self, unit: UnitId, cell: usize, piles: &[Pile]) {
        if !self.scenario.has_insider(unit.station) && !self.scenario.is_publication {
            self.public_sums.add(cell, piles.iter().map(|pile| self.unknown(unit, cell, *pile)).collect());
        }
    }

    pub(super) fn unknown(&self, unit: UnitId, cell: usize, pile: Pile) -> Unknown {
        let truth = &self.units[&unit];
        let ballots = size(match &pile {
            Pile::Scanned => &truth.scanned[cell],
            Pile::Unscanned => &truth.unscanned[cell],
            Pile::Invented(commitment) => &truth.committed[commitment].0,
        });
        let is_shown =
            self.scenario.shown_cell(unit.station) == Some(cell) && size(&truth.figures().cells[cell]) >= CELL_MIN;
        let is_protected = !matches!(pile, Pile::Invented(_)) && !self.scenario.has_insider(unit.station);
        Unknown { unit, pile, ballots, is_protected, is_hidden: is_protected && !is_shown }
    }

    pub(super) fn build_copy(&self, counts: &Counts) -> Countersign {
        Countersign {
            target: Maybe(None),
            finding: CountersignFinding::Copy.code(),
            lines: Vec::new(),
            counts: self.scenario.list_counts(counts),
            photo: Maybe(None),
        }
    }
}
