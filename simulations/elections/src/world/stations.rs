//! An honest station's day: opening, serving voters, closing and replacing lost keys.

use super::truth::Cells;
use super::{Author, NO_SIGNATURE, World};
use crate::invariants::Symptom;
use crate::scenario::{CEILING, ROLL};
use crate::secrecy::Pile;
use crate::story::{Counts, Route, Visit, size};
use ed25519_dalek::SigningKey;
use std::sync::LazyLock;
use tamga_ledger::commitment;
use tamga_ledger::ids::Nonce;
use tamga_ledger::kinds::{
    ActEffect, Attestation, AttestedVoter, BallotBatch, Basis, Cell, Code, Counters, Identification,
    IdentificationMethod, KeyReplacement, Phase, ProtocolNotice, RotationReason, Setup, Stage, UnitSetup,
};
use tamga_ledger::record::{Scope, UnitId};
use tamga_ledger::verdict::{FlagCode, Refusal, Verdict};
use tamga_test_election::planned::replacement;
use tamga_test_election::{self as kit, bodies, counted};

static REGISTRY: LazyLock<SigningKey> = LazyLock::new(kit::registry_key);

impl World<'_> {
    pub(super) fn open(&mut self, unit: UnitId) {
        self.report(unit, &self.members(unit.station), Phase::Open, Counters::default());
    }

    pub(super) fn open_late(&mut self, unit: UnitId) {
        // While voting is extended, shown counts rightly stop an opening.
        let is_due = !self.state().has_opened(unit) && !self.state().is_embargoed(Scope::Election, self.ledger.time_ms);
        let verdict = self.submit_report(unit, &self.members(unit.station), Phase::Open, Counters::default());
        if is_due && verdict == Verdict::Refused(Refusal::PhaseInvalid) && self.state().rules() >= 5 {
            self.violate(Symptom::OpeningRejected, format!("unit {unit:?}'s opening report is {verdict}"));
        }
    }

    pub(super) fn report(&mut self, unit: UnitId, keys: &[SigningKey], phase: Phase, counters: Counters) -> bool {
        self.submit_report(unit, keys, phase, counters).is_accepted()
    }

    fn submit_report(&mut self, unit: UnitId, keys: &[SigningKey], phase: Phase, counters: Counters) -> Verdict {
        let Some(chair) = keys.first() else { return Verdict::Refused(Refusal::KeyNotAuthorised) };
        let list_total = self.state().roll(unit.station).map_or(0, |roll| roll.total());
        self.submit(Scope::Unit(unit), keys, &bodies::phase(phase, list_total, counters, kit::id(chair)))
    }

    pub(super) fn declare_unused(&mut self, unit: UnitId) {
        if self.units[&unit].voters == [0; 2] {
            self.units.get_mut(&unit).unwrap().is_unused = true;
            self.submit(Scope::Unit(unit), &self.members(unit.station), &UnitSetup { setup: Setup::Unused.code() });
        }
    }

    pub(super) fn report_scanner_failure(&mut self, unit: UnitId) {
        let failure = UnitSetup { setup: Setup::ScannerFailed.code() };
        let verdict = self.submit(Scope::Unit(unit), &self.members(unit.station), &failure);
        self.units.get_mut(&unit).unwrap().has_failed_scanner |= verdict.is_accepted();
    }

    pub(super) fn serve(&mut self, visit: &Visit) {
        if self.is_evening() || self.units[&visit.unit].is_unused || Some(visit.unit) == self.scenario.spare_box {
            return;
        }
        let cell = self.scenario.constituency_of(visit.home) as usize - 1;
        let marks =
            (0..visit.ballots.len()).flat_map(|position| (0..visit.ballots[position]).map(move |_| Some(position)));
        for mark in marks.chain((0..visit.taken_away).map(|_| None)) {
            if !self.serve_next_voter(visit) {
                continue;
            }
            let is_scanned = visit.is_scanned && self.state().has_working_scanner(visit.unit);
            let truth = self.units.get_mut(&visit.unit).unwrap();
            truth.voters[cell] += 1;
            truth.visitors += u64::from(visit.home != visit.unit.station);
            if let Some(position) = mark {
                (if is_scanned { &mut truth.scanned } else { &mut truth.unscanned })[cell][position] += 1;
            }
        }
    }

    /// Returns whether the next voter on the roll gets a ballot. A station's own voters get one whatever is down,
    /// unless the ledger says that they have voted. Visitors need the ledger's permission.
    fn serve_next_voter(&mut self, visit: &Visit) -> bool {
        // Without a roll, only the ceiling bounds a station's voters, so the invariants assume that it holds.
        let lacks_roll = Some(visit.unit.station) == self.scenario.without_roll;
        if lacks_roll && self.units[&visit.unit].figures().signatures == CEILING {
            return false;
        }
        let arrived = self.arrived.entry(visit.home).or_default();
        let number = *arrived;
        if number == ROLL {
            return false;
        }
        *arrived += 1;
        let is_own = visit.home == visit.unit.station;
        if is_own && (visit.route == Route::Paper || lacks_roll) {
            self.units.get_mut(&visit.unit).unwrap().unsent.push(number);
            return true;
        }
        let device = self.keys.devices[&visit.unit].clone();
        let verdict = self.identify(visit.unit, &device, visit.home, number, !is_own || visit.route == Route::Online);
        verdict.is_accepted() || (is_own && verdict != Verdict::Refused(Refusal::AlreadyAdmitted))
    }

    /// Submits an identification. The registry attests whatever a registered device asks for.
    pub(super) fn identify(
        &mut self,
        unit: UnitId,
        device: &SigningKey,
        home: u32,
        number: u32,
        is_online: bool,
    ) -> Verdict {
        let tag = kit::tag(kit::voter(home, number));
        let counter = self.ledger.sequence + 1;
        let mut nonce = [0; 16];
        nonce[..8].copy_from_slice(&counter.to_be_bytes());
        let voter = AttestedVoter {
            unit,
            device: kit::id(device),
            tag,
            home_station: home,
            method: IdentificationMethod::Fingerprint.code(),
        };
        let election = self.state().election_id();
        let at_ms = self.ledger.time_ms;
        let registry = &*REGISTRY;
        let attest = || match self.is_signed {
            true => kit::attest(registry, &election, &voter, at_ms, Nonce(nonce)),
            false => Attestation { registry: kit::id(registry), at_ms, nonce: Nonce(nonce), signature: NO_SIGNATURE },
        };
        let secret = kit::secret(&nonce, tag, home, is_online.then(attest).into_iter().collect());
        let body = Identification {
            mode: Code::from_number(u8::from(home != unit.station)),
            online: Code::from_number(is_online.into()),
            device_counter: counter,
        };
        let verdict = self.submit_with(Scope::Unit(unit), std::slice::from_ref(device), &body, None, secret);
        if verdict.is_accepted() && self.is_sealed(Stage::Voting) {
            self.units.get_mut(&unit).unwrap().admitted_late += 1;
        } else if verdict.is_accepted() {
            let id = self.last_id();
            let is_repeat = verdict.flags().iter().any(|flag| flag.code == FlagCode::OfflineCollision.number());
            let truth = self.units.get_mut(&unit).unwrap();
            truth.admitted[self.scenario.constituency_of(home) as usize - 1] += u64::from(!is_repeat);
            truth.served_on_ledger += 1;
            truth.identifications.push(id);
        }
        verdict
    }

    /// Sends the identifications of the voters who were served on paper, once the Voting seal has passed them over.
    pub(super) fn deliver_admissions(&mut self, unit: UnitId) {
        if self.is_sealed(Stage::Voting) {
            let device = self.keys.devices[&unit].clone();
            for number in std::mem::take(&mut self.units.get_mut(&unit).unwrap().unsent) {
                self.identify(unit, &device, unit.station, number, false);
            }
        }
    }

    /// Confirms as many late admissions as there are voters whom the ledger lacks.
    pub(super) fn confirm_admissions(&mut self, unit: UnitId) {
        let truth = &self.units[&unit];
        let unrecorded = truth.figures().signatures.saturating_sub(truth.served_on_ledger + truth.voided);
        let admissions = truth.admitted_late.min(unrecorded) as u32;
        let verdict = self.vouch(&self.two_organisations(), unit, ActEffect::ConfirmAdmissions { admissions });
        self.coverage.count("late admissions", if verdict.is_accepted() { "confirmed" } else { "unconfirmed" });
    }

    pub(super) fn commit_batch(&self, station: u32, number: u32, cells: &Cells) -> Vec<Cell> {
        let commit = |constituency: u32| {
            let counts = commitment::Counts::new(self.scenario.list_counts(&cells[constituency as usize - 1])).unwrap();
            let commitment = commitment::commit(&counts, &kit::blinding(station, number, constituency));
            Cell { constituency, papers: counts.total() as u32, commitment }
        };
        (1..=self.scenario.constituencies()).map(commit).collect()
    }

    pub(super) fn close(&mut self, unit: UnitId, typed_signatures: Option<u32>) {
        if !self.is_evening() {
            return;
        }
        let truth = self.units[&unit].clone();
        if let Some(scanner) = self.keys.scanners.get(&unit).cloned() {
            let cells = self.commit_batch(unit.station, 1, &truth.scanned);
            let verdict =
                self.submit(Scope::Unit(unit), &[scanner], &BallotBatch { number: 1, cells, last: Code::TRUE });
            self.units.get_mut(&unit).unwrap().has_last_batch |= verdict.is_accepted();
        }
        let voters = truth.figures().signatures as u32;
        let visitors = truth.visitors as u32;
        let counters = Counters {
            identified_local: voters - visitors,
            identified_remote: visitors,
            slips: voters,
            signatures: typed_signatures.unwrap_or(voters),
            printed_own: voters - visitors,
            printed_other: visitors,
            spoiled: 0,
            scanned: truth.scanned.iter().map(size).sum::<u64>() as u32,
        };
        if self.report(unit, &self.members(unit.station), Phase::Close, counters) {
            self.units.get_mut(&unit).unwrap().has_sent_closing = true;
        }
    }

    /// Opens the scanner's own cell once the station's closing report or protocol is in, and leaves the rest to the
    /// rules.
    pub(super) fn show_scanner(&mut self, unit: UnitId) {
        let Some(cell) = self.scenario.shown_cell(unit.station) else { return };
        let truth = self.units[&unit].clone();
        if !truth.has_sent_closing && truth.filed.is_none_or(|filed| filed.author != Author::Station) {
            return;
        }
        let mut opening = counted::opening(cell as u32 + 1, [0; 5], &[(unit.station, 1)], Basis::Machine);
        opening.counts = self.scenario.list_counts(&truth.scanned[cell]);
        if !self.submit(Scope::Unit(unit), &self.members(unit.station), &opening).is_accepted() {
            return self.report_withheld_scanner(unit, cell);
        }
        self.units.get_mut(&unit).unwrap().has_shown_scanner = true;
        // SECURITY.md states this limit: the rules take the protocol's number of ballots at its word.
        let true_size = size(&truth.figures().cells[cell]);
        if !truth
            .filed
            .is_some_and(|filed| filed.author.is_trusted_by_tally() && size(&filed.figures.cells[cell]) != true_size)
        {
            self.publish_sum(unit, cell, &[Pile::Scanned]);
        }
    }

    /// Has the members report that the scanner's withheld counts contradict their protocol, as their program does.
    fn report_withheld_scanner(&mut self, unit: UnitId, cell: usize) {
        let truth = &self.units[&unit];
        let scanned = truth.scanned[cell];
        let Some(filed) = truth.filed.filter(|filed| filed.is_shown && truth.has_last_batch) else { return };
        let exceeds = |one: &Counts, other: &Counts| one.iter().zip(other).any(|(one, other)| one > other);
        let stated = filed.figures.cells[cell];
        let is_due = exceeds(&scanned, &stated)
            && exceeds(&stated, &scanned)
            && self.state().withholds_scanner_counts(unit, size(&scanned));
        if self.state().must_report_scanner_difference(unit, &self.scenario.list_counts(&scanned)) {
            let members = self.members(unit.station);
            if !self.submit(Scope::Unit(unit), &members, &ProtocolNotice::SCANNER_DIFFERS).is_accepted() {
                return;
            }
            self.coverage.count("withheld scanners", "reported to differ");
        }
        self.units.get_mut(&unit).unwrap().has_contrary_scanner |= is_due;
    }

    pub(super) fn lose_keys(&mut self, station: u32, count: usize, by_members: bool) {
        let mut remaining = self.members(station);
        let lost = remaining.split_off(remaining.len().saturating_sub(count));
        let signers = if by_members { remaining } else { self.two_organisations() };
        for (old, new) in lost.iter().zip(self.replace_keys(station, &signers, &lost)) {
            let seats = self.keys.members.get_mut(&station).unwrap();
            *seats.iter_mut().find(|key| *key == old).unwrap() = new;
        }
    }

    /// Replaces keys, and returns the new ones in the same order if the record is accepted.
    pub(super) fn replace_keys(&mut self, station: u32, signers: &[SigningKey], old: &[SigningKey]) -> Vec<SigningKey> {
        let new: Vec<SigningKey> = old.iter().map(|_| self.keys.create()).collect();
        let pairs = old.iter().zip(&new);
        let mut keys: Vec<_> = pairs.flat_map(|(old, new)| replacement(&self.ledger, old, new).keys).collect();
        keys.sort_by_key(|key| key.old);
        let body = KeyReplacement { keys, reason: RotationReason::Lost.code() };
        if !self.submit(Scope::Station(station), signers, &body).is_accepted() {
            return Vec::new();
        }
        self.keys.later.extend(new.iter().map(kit::id));
        new
    }
}
