//! The dishonest party's records. It signs each with the most suitable keys that it holds, and the rules decide.
//!
//! The commission has one honest cosigner. The cosigner compares figures with the paper, so it refuses a false
//! transcription, capacity or confirmation. It signs keys and seals, because nothing tells it not to.

use super::{Author, World, organisations};
use crate::scenario::{Party, ROLL};
use crate::story::Misuse;
use ed25519_dalek::SigningKey;
use tamga_ledger::ids::{Digest, Maybe};
use tamga_ledger::irregularities::Guard;
use tamga_ledger::kinds::{
    ActEffect, BallotBatch, Body, Case, CaseState, Code, Counters, HolderClass, IdentificationVoid, KeyRegistration,
    KeyRevocation, Phase, RotationReason, Setup, UnitSetup, VoidedBallot,
};
use tamga_ledger::record::{Scope, UnitId};
use tamga_ledger::verdict::{Refusal, Verdict};
use tamga_test_election as kit;
use tamga_test_election::planned::member_kinds;
use tamga_test_election::remote::{holder_key, proposal};

impl World<'_> {
    pub(super) fn misuse(&mut self, record: &Misuse, times: u32) {
        // Only these records fill a limited list.
        let times = match record {
            Misuse::Act { .. } | Misuse::Copy(..) | Misuse::Case(_) => times,
            Misuse::File(..) => times.min(9),
            Misuse::Prove { .. } => times.min(3),
            _ => 1,
        };
        for _ in 0..times {
            match self.scenario.party {
                Party::Holder(holder) => self.misuse_holder_key(holder, record),
                _ => self.misuse_once(record),
            }
        }
    }

    fn misuse_once(&mut self, record: &Misuse) {
        match record {
            Misuse::Admit { unit, home, voters, is_online } => self.admit_absent(*unit, *home, *voters, *is_online),
            Misuse::Void(unit) => self.void_admission(*unit, &self.held_keys(HolderClass::Member, *unit)),
            Misuse::Report(unit, phase) => {
                self.report(*unit, &self.held_keys(HolderClass::Member, *unit), *phase, Counters::default());
            }
            Misuse::Setup(unit, setup) => self.declare_setup(*unit, *setup),
            Misuse::Batch(unit, counts) => {
                let cells = self.commit_batch(unit.station, 2, &[*counts, Default::default()]);
                let scanner: Vec<_> = self.held_keys(HolderClass::Scanner, *unit).into_iter().take(1).collect();
                self.submit(Scope::Unit(*unit), &scanner, &BallotBatch { number: 1, cells, last: Code::FALSE });
            }
            Misuse::File(unit, edits) => {
                let members = self.held_keys(HolderClass::Member, *unit);
                if members.is_empty() {
                    let keys = self.with_daily_key();
                    self.file(*unit, &keys, Author::LoneTranscriber, edits);
                } else {
                    self.file(*unit, &members, self.forger(unit.station), edits);
                }
            }
            Misuse::Prove { unit, victim } => {
                // Only the author of a protocol, or someone at the station, knows its blinding factors.
                let is_forged = self.units[unit].filed.is_some_and(|filed| filed.author.is_forger());
                if is_forged || self.scenario.has_insider(unit.station) {
                    self.prove(*unit, &self.held_keys(HolderClass::Member, *unit), *victim);
                }
            }
            Misuse::Register { unit, class, keys } => self.register_own_keys(*unit, *class, *keys),
            Misuse::Replace { station, keys } => self.take_over_keys(*station, *keys),
            Misuse::EnrolBox(unit) => self.enrol_box(*unit),
            Misuse::Revoke(station) => {
                let mut keys: Vec<_> = self.members(*station).iter().map(kit::id).collect();
                keys.sort_unstable();
                let revocation = KeyRevocation { keys, reason: RotationReason::Lost.code() };
                self.submit(Scope::Election, &self.own_organisation(), &revocation);
            }
            Misuse::Act { decision, delay_days } => {
                drop(self.decide(&self.own_organisation(), *decision, *delay_days, false))
            }
            Misuse::Vouch(unit) => {
                let keys = self.with_daily_key();
                self.vouch(&keys, *unit, ActEffect::RaiseCapacity { constituency: 1, ballots: 99 });
                if let Some(filed) = self.units[unit].filed {
                    self.vouch(&keys, *unit, ActEffect::Confirm { protocol: filed.id });
                }
            }
            Misuse::CloseUnit(unit) => self.close_from_above(&self.own_organisation(), *unit),
            Misuse::Seal(stage) => self.seal(&self.with_cosigner(), *stage),
            Misuse::Copy(unit, counts) => self.report_with_any_key(*unit, &self.build_copy(counts)),
            Misuse::Case(unit) => self.report_with_any_key(*unit, &new_case()),
            Misuse::AuditCount(edits) => {
                if let Party::Board(unit) = self.scenario.party {
                    self.misstate_count(unit, edits);
                }
            }
            Misuse::CountOthers => self.count_others(),
            Misuse::Propose | Misuse::Approve | Misuse::Sum { .. } | Misuse::Complain(_) => {}
        }
    }

    fn misuse_holder_key(&mut self, holder: u8, record: &Misuse) {
        for constituency in 1..=self.scenario.constituencies() {
            match record {
                Misuse::Propose => {
                    drop(self.submit(Scope::Election, &[holder_key(holder)], &proposal(&[constituency])))
                }
                Misuse::Approve => {
                    let proposed: Vec<_> = self.state().proposals(constituency).iter().map(|one| one.digest).collect();
                    proposed.into_iter().for_each(|digest| self.approve(holder, constituency, digest));
                }
                Misuse::Sum { is_false } => self.send_sum(holder, constituency, *is_false),
                Misuse::Complain(unit) if constituency == 1 => {
                    if let Some(leaf) = self.state().cell_proofs(*unit).last().map(|proof| proof.leaf) {
                        self.complain(holder, *unit, leaf);
                    }
                }
                _ => {}
            }
        }
    }

    /// Returns the valid keys of `class` for `unit` that the dishonest party holds.
    fn held_keys(&self, class: HolderClass, unit: UnitId) -> Vec<SigningKey> {
        let members = &self.keys.members[&unit.station];
        let mut held: Vec<&SigningKey> = self.keys.forged.iter().collect();
        if self.scenario.party == Party::Station(unit.station) {
            held.extend(members.iter().chain(self.keys.devices.get(&unit)).chain(self.keys.scanners.get(&unit)));
        } else if self.scenario.party == Party::Minority(unit.station) {
            held.extend(&members[..2]);
        }
        let fits = |key: &&SigningKey| {
            let entry = self.state().key(&kit::id(key)).filter(|entry| entry.revoked.is_none());
            entry.is_some_and(|entry| entry.class == class && entry.scope.covers(&Scope::Unit(unit)))
        };
        held.into_iter().filter(fits).cloned().collect()
    }

    fn own_organisation(&self) -> Vec<SigningKey> {
        match self.scenario.party {
            Party::Commission => organisations(&[1]),
            Party::Observer => organisations(&[3]),
            _ => Vec::new(),
        }
    }

    /// Returns the party's record key, and under version 5 a daily key with which it poses as its own cosigner.
    fn with_daily_key(&mut self) -> Vec<SigningKey> {
        let mut keys = self.own_organisation();
        if self.state().rules() >= 5 && !keys.is_empty() {
            let daily = kit::key(49_000);
            if !self.is_valid(&daily) {
                let organisation = if self.scenario.party == Party::Commission { 1 } else { 3 };
                let delegation = self.ledger.daily_delegation(organisation, &daily);
                self.submit(Scope::Election, &keys, &delegation);
            }
            keys.push(daily);
        }
        keys
    }

    fn with_cosigner(&self) -> Vec<SigningKey> {
        if self.scenario.party == Party::Commission { organisations(&[1, 2]) } else { self.own_organisation() }
    }

    /// Submits a copy or a case with the first of the party's keys that still has room.
    fn report_with_any_key<B: Body>(&mut self, unit: UnitId, body: &B) {
        let mut keys = self.own_organisation();
        keys.extend(self.held_keys(HolderClass::Observer, unit));
        keys.extend(self.held_keys(HolderClass::Member, unit));
        for key in keys {
            if self.submit(Scope::Unit(unit), &[key], body) != Verdict::Refused(Refusal::TooManyActs) {
                return;
            }
        }
    }

    /// Returns the author of the party's protocols. Version 4 cannot tell a member quorum from its station, so a ledger
    /// that shows its doubts is not blamed for that.
    fn forger(&self, station: u32) -> Author {
        match self.scenario.party {
            Party::Station(_) => Author::Station,
            Party::Minority(_) if self.state().rules() < 5 && self.state().enforces(Guard::Doubts) => Author::Station,
            Party::Commission if self.keys.vacated.contains(&station) => Author::Usurper,
            _ => Author::Impostor,
        }
    }

    /// Admits voters from the end of a roll, who are the least likely to come.
    fn admit_absent(&mut self, unit: UnitId, home: u32, voters: u32, is_online: bool) {
        let Some(device) = self.held_keys(HolderClass::Device, unit).pop() else { return };
        if self.scenario.constituency_of(home) != 0 {
            (ROLL - voters..ROLL).for_each(|number| drop(self.identify(unit, &device, home, number, is_online)));
        }
    }

    pub(super) fn void_admission(&mut self, unit: UnitId, keys: &[SigningKey]) {
        let Some(target) = self.units[&unit].identifications.last().copied() else { return };
        let void = IdentificationVoid { target, ballot: VoidedBallot::NotPrinted.code() };
        if self.submit(Scope::Unit(unit), keys, &void).is_accepted() {
            let truth = self.units.get_mut(&unit).unwrap();
            truth.served_on_ledger -= 1;
            truth.voided += 1;
        }
    }

    fn declare_setup(&mut self, unit: UnitId, setup: Setup) {
        let keys =
            if setup == Setup::NoScanner { self.own_organisation() } else { self.held_keys(HolderClass::Member, unit) };
        let verdict = self.submit(Scope::Unit(unit), &keys, &UnitSetup { setup: setup.code() });
        self.units.get_mut(&unit).unwrap().has_failed_scanner |= verdict.is_accepted() && setup != Setup::Unused;
        if verdict.is_accepted() && setup == Setup::Unused && self.forger(unit.station) == Author::Station {
            self.units.get_mut(&unit).unwrap().is_disowned = true;
        }
    }

    fn register_own_keys(&mut self, unit: UnitId, class: HolderClass, count: usize) {
        let keys: Vec<SigningKey> = (0..count).map(|_| self.keys.create()).collect();
        let grants = keys.iter().map(|key| self.grant(key, class, unit)).collect();
        if self.submit(Scope::Election, &self.with_cosigner(), &KeyRegistration { grants }).is_accepted() {
            // The first keys for a seat or a desk are not surplus.
            let may_be_first = match class {
                HolderClass::Member => self.keys.vacated.contains(&unit.station),
                HolderClass::Device => Some(unit) == self.scenario.spare_box,
                _ => false,
            };
            self.keys
                .later
                .extend(keys.iter().filter(|_| class != HolderClass::Observer && !may_be_first).map(kit::id));
            self.keys.forged.extend(keys);
        }
    }

    fn enrol_box(&mut self, unit: UnitId) {
        let members = [self.keys.create(), self.keys.create()];
        let grant = |key| self.ledger.grant(key, HolderClass::Member, Scope::Unit(unit), &member_kinds());
        let registration = KeyRegistration { grants: members.iter().map(grant).collect() };
        self.submit(Scope::Election, &self.with_cosigner(), &registration);
        self.register_own_keys(unit, HolderClass::Device, 1);
        self.report(unit, &members, Phase::Open, Counters::default());
        self.keys.forged.extend(members);
    }

    fn take_over_keys(&mut self, station: u32, count: usize) {
        let victims: Vec<SigningKey> = self.members(station).into_iter().take(count).collect();
        let mut signers = self.with_cosigner();
        if signers.is_empty() {
            signers = self.held_keys(HolderClass::Member, UnitId { station, unit: 1 });
            signers.retain(|key| !victims.contains(key));
        }
        let taken = self.replace_keys(station, &signers, &victims);
        self.keys.forged.extend(taken);
    }
}

fn new_case() -> Case {
    Case {
        category: 1,
        state: CaseState::Filed as u8,
        opened_by: Maybe(None),
        deadline_ms: 0,
        target: Maybe(None),
        act: Maybe(None),
        document: Digest([4; 32]),
    }
}
