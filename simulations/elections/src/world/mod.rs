//! Plays moves: builds their records, submits them as a node would, and keeps the true paper.

mod auditing;
mod exports;
mod founding;
mod holders;
mod misuse;
mod officials;
mod precedence;
mod protocols;
mod publication;
mod recovery;
mod routine;
mod scans;
mod stations;
mod tables;
mod timing;
mod truth;

pub(crate) use auditing::Plan;
pub(crate) use exports::Export;
pub(crate) use founding::define;
pub(crate) use publication::RemoteTruth;
pub(crate) use truth::{Author, UnitTruth};

use crate::invariants::{Symptom, Violation};
use crate::oracle::releases::Total;
use crate::oracle::{Act, Law};
use crate::scenario::{Party, Scenario};
use crate::search::Coverage;
use crate::secrecy::PublicSums;
use crate::story::{Counts, Move};
use ed25519_dalek::SigningKey;
use std::collections::{BTreeMap, BTreeSet};
use std::sync::LazyLock;
use tamga_ledger::codec;
use tamga_ledger::ids::{KeyId, Maybe, RecordId, Signature};
use tamga_ledger::judge::IntegrationOutcome;
use tamga_ledger::kinds::{Body, Code, Kind, Stage, Statement};
use tamga_ledger::record::{Record, Scope, SignedRecord, UnitId};
use tamga_ledger::sign::{Domain, VerificationKey};
use tamga_ledger::state::{State, nonce_with_seen_size};
use tamga_ledger::submission::{KeySource, Submission, authenticate, confidential_digest};
use tamga_ledger::verdict::{Refusal, Verdict};
use tamga_test_election as kit;

const DAY_MS: u64 = 86_400_000;
const NO_SIGNATURE: Signature = Signature([0; 64]);

/// An honest organisation's accepted copy of a protocol.
pub(crate) struct HonestCopy {
    pub(crate) unit: UnitId,
    pub(crate) leaf: u64,
    pub(crate) counts: Counts,
}

/// The ledger, together with everything that only the simulator knows.
pub(crate) struct World<'a> {
    pub(crate) scenario: &'a Scenario,
    ledger: kit::World,
    /// Whether records get real signatures. Without them, the simulator itself keeps each party to its own keys.
    is_signed: bool,
    keys: Keys,
    pub(crate) units: BTreeMap<UnitId, UnitTruth>,
    /// Each constituency's remote ballots, on a ledger of protocols.
    pub(crate) remote: [RemoteTruth; 2],
    /// How many voters of each roll have come so far.
    arrived: BTreeMap<u32, u32>,
    /// The accepted acts, each with its record id and whether an honest party signed it.
    acts: Vec<(Act, RecordId, bool)>,
    /// The number of acts that the latest seal of several organisations covers.
    sealed_acts: usize,
    pub(crate) copies: Vec<HonestCopy>,
    /// The protocol that each unit has printed, but not sent.
    printouts: BTreeMap<UnitId, (Submission, truth::FiledProtocol)>,
    /// The signed records that somebody holds back, each with its act if it is one.
    held: Vec<(Submission, Option<Act>)>,
    scans: Vec<scans::FiledScan>,
    pub(crate) plans: Vec<Plan>,
    /// The leaf of each cell proof that has a bad share, with the holder who received it and its constituencies.
    bad_shares: BTreeMap<u64, (u8, Vec<u32>)>,
    /// The totals that have been opened, for each cell.
    pub(crate) opened: [Vec<Total>; 2],
    pub(crate) public_sums: PublicSums,
    pub(crate) violations: Vec<Violation>,
    pub(crate) coverage: Coverage,
}

/// The secret keys of the stations and of the dishonest party.
#[derive(Clone, Default)]
struct Keys {
    created: u32,
    /// The keys that each station's appointed members hold, by seat.
    members: BTreeMap<u32, Vec<SigningKey>>,
    devices: BTreeMap<UnitId, SigningKey>,
    scanners: BTreeMap<UnitId, SigningKey>,
    /// The keys that the dishonest party has registered for itself.
    forged: Vec<SigningKey>,
    /// Every station's key that was accepted after the enrolment.
    later: BTreeSet<KeyId>,
    /// The stations that began the second round without some of their members' keys.
    vacated: BTreeSet<u32>,
}

impl Keys {
    fn create(&mut self) -> SigningKey {
        self.created += 1;
        kit::key(20_000 + self.created)
    }
}

impl World<'_> {
    pub(crate) fn play(&mut self, step: &Move) {
        match step {
            Move::Open(unit) => self.open(*unit),
            Move::OpenLate(unit) => self.open_late(*unit),
            Move::DeclareUnused(unit) => self.declare_unused(*unit),
            Move::Vote(visit) => self.serve(visit),
            Move::Recover(visit) => self.serve_and_recover(visit),
            Move::VoteRemotely(constituency, ballots) => self.cast_remotely(*constituency, *ballots),
            Move::DeliverAdmissions(unit) => self.deliver_admissions(*unit),
            Move::ConfirmAdmissions(unit) => self.confirm_admissions(*unit),
            Move::FileRoutineRecords => self.file_routine_records(),
            Move::PublishMachine(unit, typos) => self.publish_machine(*unit, typos),
            Move::PublishRemote { constituency, basis, typos } => self.publish_remote(*constituency, *basis, typos),
            Move::ConfirmRemote(constituency) => self.confirm_remote(*constituency),
            Move::HoldConfirmations => self.hold_confirmations(),
            Move::HoldMistakenCopy(unit) => self.hold_mistaken_copy(*unit),
            Move::SubmitHeld => self.submit_held(),
            Move::CopyInParts(unit) => self.copy_in_parts(*unit),
            Move::ScannerFails(unit) => self.report_scanner_failure(*unit),
            Move::Close { unit, signatures } => self.close(*unit, *signatures),
            Move::Export { export, by_daily_key } => self.export(*export, *by_daily_key),
            Move::ShowScanner(unit) => self.show_scanner(*unit),
            Move::File { unit, typos } => drop(self.file_by_members(*unit, typos)),
            Move::CorrectUnsent(unit) => self.correct_unsent(*unit),
            Move::Scan(unit) => self.file_scan(*unit),
            Move::Prove(unit) => self.prove_honestly(*unit),
            Move::Print { unit, typos, is_correction } => self.print(*unit, typos, *is_correction),
            Move::SubmitPrintout(unit) => self.submit_printout(*unit),
            Move::Transcribe(unit, typos) => self.transcribe(*unit, typos),
            Move::CopyStation(station) => self.copy_station(*station),
            Move::Summarise(constituency, table) => self.summarise(*constituency, *table),
            Move::SecondRound => unreachable!("each round has a world of its own"),
            Move::RaiseCapacity(unit) => self.raise_capacity(*unit),
            Move::Confirm(unit) => self.confirm(*unit),
            Move::LoseKeys { station, keys, replaced_by_members } => {
                self.lose_keys(*station, *keys, *replaced_by_members)
            }
            Move::Copy(unit) => self.file_copy(*unit),
            Move::Act { decision, delay_days, by_quorum } => self.decide_lawfully(*decision, *delay_days, *by_quorum),
            Move::WaitForEvening => self.wait_until(kit::EMBARGO_MS),
            Move::WaitDays(days) => self.wait_until(self.ledger.time_ms + days * DAY_MS),
            Move::EndVoting => self.end_voting(),
            Move::Release { absent, is_forced } => {
                let is_later = self.opened.iter().any(|totals| !totals.is_empty());
                self.release(*absent, *is_forced);
                if is_later {
                    self.order_further_sums(*absent);
                }
            }
            Move::PlanAudit(constituency) => self.plan_audit(*constituency, None, false),
            Move::PlanBettingAudit { constituency, method, covers_all } => {
                self.plan_audit(*constituency, Some(*method), *covers_all)
            }
            Move::Miscount(unit, slip) => self.miscount(*unit, *slip),
            Move::CountAudit => self.count_audit(),
            Move::CountAgain(unit) => self.count_again(*unit),
            Move::Seal(stage) => self.seal(&self.two_organisations(), *stage),
            Move::Misuse { record, times } => self.misuse(record, *times),
        }
    }

    pub(crate) const fn state(&self) -> &State {
        &self.ledger.state
    }

    pub(crate) const fn ledger(&self) -> &kit::World {
        &self.ledger
    }

    pub(crate) fn is_sealed(&self, stage: Stage) -> bool {
        self.state().seal(stage).is_some()
    }

    /// Returns the decisions in force at the time of the last entry.
    pub(crate) fn law(&self) -> Law {
        self.law_at(self.state().time_ms())
    }

    fn law_at(&self, time_ms: u64) -> Law {
        Law::new(&self.list_acts(), time_ms)
    }

    pub(crate) fn list_acts(&self) -> Vec<Act> {
        self.acts.iter().map(|(act, ..)| *act).collect()
    }

    /// Like [`Self::list_acts`], but an act is also joint if a seal of several organisations covers it.
    pub(crate) fn list_vouched_acts(&self) -> Vec<Act> {
        let vouch = |(index, act): (usize, Act)| Act { is_joint: act.is_joint || index < self.sealed_acts, ..act };
        self.list_acts().into_iter().enumerate().map(vouch).collect()
    }

    /// Returns the stations' keys that were accepted after the enrolment.
    pub(crate) const fn later_keys(&self) -> &BTreeSet<KeyId> {
        &self.keys.later
    }

    /// Notes a violation, unless the story has already shown this symptom.
    pub(crate) fn violate(&mut self, symptom: Symptom, detail: String) {
        if self.violations.iter().all(|violation| violation.symptom != symptom) {
            self.violations.push(Violation { symptom, detail });
        }
    }

    /// Lets time pass. The ledger's time only moves with an entry, so somebody makes a statement.
    fn wait_until(&mut self, time_ms: u64) {
        self.ledger.time_ms = self.ledger.time_ms.max(time_ms);
        let statement = Statement { topic: Code::from_number(3), subject: Maybe(None), text: "time passes".to_owned() };
        self.submit(Scope::Election, &organisations(&[2]), &statement);
    }

    /// Returns whether the polls have closed. From then on the paper no longer changes, and may be counted.
    const fn is_evening(&self) -> bool {
        self.ledger.time_ms >= kit::EMBARGO_MS
    }

    /// Returns the keys of a quorum of honest organisations.
    fn quorum(&self) -> Vec<SigningKey> {
        organisations(if self.scenario.party == Party::Commission { &[2, 3, 4] } else { &[1, 2, 4] })
    }

    /// Returns the keys of those who do the commission's work honestly.
    fn commission(&self) -> Vec<SigningKey> {
        if self.scenario.party == Party::Commission { self.quorum() } else { organisations(&[1]) }
    }

    fn two_organisations(&self) -> Vec<SigningKey> {
        if self.scenario.party == Party::Commission { self.quorum() } else { organisations(&[1, 2]) }
    }

    /// Returns the valid keys of a station's members, without those of a dishonest minority.
    fn members(&self, station: u32) -> Vec<SigningKey> {
        let dishonest = if self.scenario.party == Party::Minority(station) { 2 } else { 0 };
        self.keys.members[&station].iter().skip(dishonest).filter(|key| self.is_valid(key)).cloned().collect()
    }

    fn is_valid(&self, key: &SigningKey) -> bool {
        self.state().key(&kit::id(key)).is_some_and(|entry| entry.revoked.is_none())
    }

    fn last_id(&self) -> RecordId {
        self.ledger.leaves.last().unwrap().id
    }

    fn last_leaf(&self) -> u64 {
        self.state().size().get() - 1
    }

    fn submit<B: Body>(&mut self, scope: Scope, keys: &[SigningKey], body: &B) -> Verdict {
        self.submit_with(scope, keys, body, None, Vec::new())
    }

    /// Signs a record and submits it. A record that nobody can sign, or that a node turns away, counts as rejected.
    fn submit_with<B: Body>(
        &mut self,
        scope: Scope,
        keys: &[SigningKey],
        body: &B,
        supersedes: Option<RecordId>,
        confidential: Vec<u8>,
    ) -> Verdict {
        if keys.is_empty() {
            return Verdict::Refused(Refusal::KeyNotAuthorised);
        }
        let submission = self.sign(scope, keys, body, supersedes, confidential);
        self.admit(&submission)
    }

    fn sign<B: Body>(
        &mut self,
        scope: Scope,
        keys: &[SigningKey],
        body: &B,
        supersedes: Option<RecordId>,
        confidential: Vec<u8>,
    ) -> Submission {
        let keys: Vec<&SigningKey> = keys.iter().collect();
        let draft = self.ledger.draft(scope, &keys, body);
        let is_dated = self.state().rules() >= 6 && matches!(B::KIND, Kind::LegalAct | Kind::Statement | Kind::Seal);
        let record = Record {
            nonce: if is_dated { nonce_with_seen_size(draft.nonce, self.state().size().get()) } else { draft.nonce },
            supersedes: Maybe(supersedes),
            confidential: Maybe((!confidential.is_empty()).then(|| confidential_digest(&confidential))),
            ..draft
        };
        let record = self.state().name_recount_order(record, self.ledger.time_ms);
        let signed = match self.is_signed {
            true => record.sign(&keys).unwrap(),
            false => SignedRecord { record: codec::encode(&record), signatures: vec![NO_SIGNATURE; keys.len()] },
        };
        Submission { signed, confidential }
    }

    fn admit(&mut self, submission: &Submission) -> Verdict {
        let kit::World { state, time_ms, leaves, .. } = &mut self.ledger;
        // This rules version may not know the body.
        let Ok(authentic) = authenticate(&submission.to_bytes(), &state.election_id(), &TrustingKeys(state)) else {
            return Verdict::Refused(Refusal::ContentInvalid);
        };
        let kind = authentic.content().kind();
        let verdict = match state.reason_to_turn_away(*time_ms, &authentic) {
            Some(refusal) => Verdict::Refused(refusal.general()),
            None => {
                state.advance_time(*time_ms);
                let IntegrationOutcome::Leaf(leaf) = state.integrate(*time_ms, authentic) else {
                    unreachable!("every record has a new sequence number")
                };
                leaves.push(*leaf);
                leaves.last().unwrap().verdict.clone()
            }
        };
        self.coverage.count_verdict(kind, &verdict);
        verdict
    }
}

/// The ledger's keys, accepting any signature. Making and checking signatures would take most of a story's time.
pub(crate) struct TrustingKeys<'a>(pub(crate) &'a State);

impl KeySource for TrustingKeys<'_> {
    fn find(&self, id: &KeyId) -> Option<VerificationKey> {
        self.0.find(id)
    }

    fn rules(&self) -> u32 {
        self.0.rules()
    }

    fn verify_signature(&self, _: &VerificationKey, _: Domain, _: &[u8], _: &Signature) -> bool {
        true
    }
}

/// Returns the record keys of these organisations. The first organisation is the commission.
fn organisations(numbers: &[u32]) -> Vec<SigningKey> {
    static KEYS: LazyLock<[SigningKey; 4]> = LazyLock::new(|| [1, 2, 3, 4].map(kit::record_key));
    numbers.iter().map(|number| KEYS[*number as usize - 1].clone()).collect()
}
