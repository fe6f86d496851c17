//! A small election day, from the genesis record to the results, which may contain one lie.
//!
//! All signers of the ledger take part in a [`Lie`]: the false entry is hashed and signed like any other, and later
//! entries are consistent with it. An auditor can detect it only by applying the rules.

mod version_4;

pub(crate) use version_4::Forgery;

use crate::random::RandomStream;
use curve25519_dalek::ristretto::CompressedRistretto;
use tamga_ledger::commitment::{Commitment, generator};
use tamga_ledger::entry::{Entry, Payload, Stub};
use tamga_ledger::judge::NewLeaf;
use tamga_ledger::kinds::*;
use tamga_ledger::kinds::{Code, IdentificationMethod};
use tamga_ledger::record::{Scope, SignedRecord};
use tamga_ledger::submission::{Submission, authenticate};
use tamga_ledger::tally::results_digest;
use tamga_ledger::testing::tally;
use tamga_ledger::trust::Trust;
use tamga_ledger::verdict::{Refusal, Verdict};
use tamga_ledger::{codec, definition::part_digest, ids::Digest, ids::Maybe};
use tamga_test_election::counted::{cells, hand_protocol, opening};
use tamga_test_election::planned::legal_act;
use tamga_test_election::planned::protocol_4;
use tamga_test_election::{self as kit, EMBARGO_MS, World, older_rules::CLOSES_MS, record_key, unit};

/// A way in which one record can be falsified.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Lie {
    SecondAdmission,
    TurnedAway,
    ForgedSignature,
    ForgedAttestation,
    SetBack,
    Backdated,
    Silenced,
    AdmittedUnseen,
    Repeated,
    Unreadable,
    FewPolicySigners,
    ClosingReport,
    HandCount,
    MovedVote,
    OtherElected,
    OtherAdmitted,
    OtherTally,
    /// A forgery planted in the election day that runs under rules version 4.
    Version4(Forgery),
    /// A vote is counted for the wrong candidate. The ledger's rules cannot detect this error, or any of the errors
    /// listed below.
    SwappedVotes,
    BelowZero,
    NobodyThere,
    LeftOut,
}

/// The vote counts for each of the test election's two constituencies, by ballot position.
type BallotCounts = [[u64; 5]; 2];

pub(crate) struct Day {
    pub(crate) world: World,
    pub(crate) trust: Trust,
    /// The ledger's size at each published checkpoint.
    pub(crate) published: Vec<u64>,
    /// The index of the leaf that holds the falsified record.
    pub(crate) place: Option<u64>,
    lie: Option<Lie>,
    /// The station whose record is falsified.
    liar: u32,
    random: RandomStream,
}

const CANDIDATES: [(&str, &str, u8); 3] =
    [("Айжигитов", "Айжигитов", 0), ("Бакирова", "Бакирова", 1), ("Чоробаев", "Чоробаев", 0)];

/// Returns the test election's definition, with distinct names for the candidates.
fn parts() -> Vec<DefinitionPart> {
    let candidate = |(position, (ky, ru, sex)): (u32, (&str, &str, u8))| Candidate {
        position,
        name_ky: ky.to_owned(),
        name_ru: ru.to_owned(),
        sex: Code::from_number(sex),
    };
    let constituency = |number: u32| Constituency {
        number,
        title: Title {
            ky: format!("№{number} округ"),
            ru: format!("Округ №{number}"),
            en: format!("Constituency {number}"),
        },
        seats: 2,
        candidates: (1..).zip(CANDIDATES).map(candidate).collect(),
    };
    let mut parts = kit::parts();
    parts[0].content = codec::encode(&vec![constituency(1), constituency(2)]);
    parts
}

impl Day {
    /// Simulates the whole election day, planting `lie` if one is given. The day ends early if the falsified record
    /// makes it impossible to continue.
    pub(crate) fn run(seed: &str, rules: u32, lie: Option<Lie>) -> Self {
        let parts = parts();
        let mut random = RandomStream::new(seed, "day");
        let mut election = kit::older_rules::election_under(rules);
        election.title = Title {
            ky: "Каталары бар окуу шайлоосу".to_owned(),
            ru: "Учебные выборы с ошибками".to_owned(),
            en: "An exercise with planted errors".to_owned(),
        };
        election.parts = parts.iter().map(|part| part_digest(&part.to_bytes())).collect();
        election.decree.blake3 = Digest(random.bytes());
        election.cell_papers_min = 2;
        let genesis = kit::sign_genesis(&election);
        let trust = Trust::from_submission(genesis.clone(), None).unwrap();
        let liar = 1 + RandomStream::new(seed, &format!("{lie:?}")).below(3) as u32;
        let world = World::empty();
        let mut day = Self { world, trust, published: Vec::new(), place: None, lie, liar, random };
        day.world.submit(&genesis);
        for part in &parts {
            day.accept(Scope::Election, &[&record_key(1)], part);
        }
        if day.has_holders() {
            day.world.register_station_keys();
            day.world.appoint_holders();
        } else {
            day.world.register_keys();
        }
        for station in 1..=3 {
            day.world.roll(station);
        }
        day.publish();
        day.change_policy();
        let mut ballots = day.vote();
        day.close(&mut ballots);
        if day.count(&ballots).is_some() {
            day.publish();
        }
        day
    }

    fn has_holders(&self) -> bool {
        self.trust.election().has_kind(Kind::Holders)
    }

    fn publish(&mut self) {
        self.published.push(self.world.state.size().get());
    }

    /// Returns whether the error `lie` should be planted now. If so, saves the next leaf index as the error's location.
    /// An error is planted at most once per run.
    fn begin_lie(&mut self, lie: Lie) -> bool {
        let now = self.lie == Some(lie) && self.place.is_none();
        if now {
            self.place = Some(self.world.state.size().get());
        }
        now
    }

    fn accept<B: Body>(&mut self, scope: Scope, keys: &[&ed25519_dalek::SigningKey], body: &B) {
        let verdict = self.world.record(scope, keys, body);
        assert_eq!(verdict, Verdict::Accepted(vec![]), "leaf {}", self.world.leaves.len() - 1);
    }

    /// Appends a record signed by a station's members. If this run plants `lie` at that station, `change` falsifies the
    /// record first.
    fn report<B: Body>(&mut self, lie: Lie, station: u32, body: B, change: impl FnOnce(&mut B)) {
        let keys = [1, 2].map(|member| kit::member_key(station, member));
        let scope = Scope::Unit(unit(station));
        let keys = [&keys[0], &keys[1]];
        if station == self.liar {
            self.append_or_falsify(lie, scope, &keys, body, change);
        } else {
            self.accept(scope, &keys, &body);
        }
    }

    /// Appends a record, falsifying it if `lie` is the error that this run still has to plant. A falsified record has
    /// its body modified by `change`, bypasses the rules and is accepted without flags. Returns whether the record was
    /// falsified.
    fn append_or_falsify<B: Body>(
        &mut self,
        lie: Lie,
        scope: Scope,
        keys: &[&ed25519_dalek::SigningKey],
        mut body: B,
        change: impl FnOnce(&mut B),
    ) -> bool {
        if !self.begin_lie(lie) {
            self.accept(scope, keys, &body);
            return false;
        }
        change(&mut body);
        let signed = self.world.draft(scope, keys, &body).sign(keys).unwrap();
        self.claim(&Submission::public(signed), Verdict::Accepted(vec![]));
        true
    }

    /// Appends a record with this verdict, whatever the rules say.
    fn claim(&mut self, submission: &Submission, verdict: Verdict) {
        let entry = self.entry(submission.signed.clone(), verdict);
        self.insert(&entry, submission);
    }

    fn entry(&self, signed: SignedRecord, verdict: Verdict) -> Entry {
        Entry { time_ms: self.world.state.sequenced_ms(self.world.time_ms), verdict, payload: Payload::Full(signed) }
    }

    /// Appends an entry unchanged, and updates the state as an auditor's replay would.
    fn insert(&mut self, entry: &Entry, submission: &Submission) {
        let state = &mut self.world.state;
        let bytes = entry.to_bytes();
        let index = state.size().next_index().unwrap();
        let known = state.leaf_of(&submission.signed.id()).is_some();
        match authenticate(&submission.to_bytes(), &state.election_id(), state) {
            Ok(authentic) if !known => drop(state.replay(entry, &bytes, authentic)),
            _ => state.replay_unread(Some(entry), &bytes),
        }
        let last = self.world.leaves.last().unwrap().clone();
        let confidential = submission.confidential.clone();
        self.world.leaves.push(NewLeaf { index, entry: bytes, confidential, ..last });
    }

    /// Simulates organisation 3 losing its node. The trust policy is changed so that the organisation cosigns with its
    /// standby key.
    fn change_policy(&mut self) {
        self.world.time_ms += 2_000;
        let policy =
            self.trust.election().trust_policy.replace("group org3 any org3-a org3-b", "group org3 any org3-b");
        let keys = [1, 2, 3].map(record_key);
        let all: Vec<_> = keys.iter().collect();
        let lost = policy.lines().filter(|line| !line.starts_with("witness org3-a ")).map(|line| format!("{line}\n"));
        let body = Governance::PolicyEpoch { number: 1, policy: lost.collect() };
        if self.lie == Some(Lie::FewPolicySigners) {
            self.append_or_falsify(Lie::FewPolicySigners, Scope::Election, &all[..2], body, |_| ());
        } else {
            self.accept(Scope::Election, &all, &body);
        }
        self.publish();
        self.world.time_ms += 2_000;
        assert!(self.world.seal(Stage::Roll).is_accepted());
        for station in 1..=4 {
            assert!(self.world.phase(station, Phase::Open, Counters::default()).is_accepted());
        }
    }

    /// Generates the stations' ballots and identifies one voter for each ballot. A voter from station 1 then tries to
    /// vote again at station 4.
    fn vote(&mut self) -> [BallotCounts; 4] {
        let ballots = [1, 2, 3, 4].map(|station| self.draw_ballots(station));
        for (station, ballots) in (1..).zip(&ballots) {
            for (constituency, counts) in (1..).zip(ballots) {
                // Remote voters are taken from further down the roll.
                let home = if station < 4 { station } else { [1, 3][constituency as usize - 1] };
                let first = if station < 4 { 0 } else { 15 };
                for number in 0..counts.iter().sum::<u64>() as u32 {
                    self.world.time_ms += 1_000 + self.random.below(5_000);
                    self.identify(station, home, kit::voter(home, first + number));
                }
            }
        }
        let again = self.world.identification(4, 1, kit::voter(1, 0));
        if self.begin_lie(Lie::SecondAdmission) {
            self.claim(&again, Verdict::Accepted(vec![]));
        } else {
            assert_eq!(self.world.submit(&again), Verdict::Refused(Refusal::AlreadyAdmitted));
        }
        if self.lie == Some(Lie::Backdated) {
            self.admit_at_night();
        }
        ballots
    }

    /// Plants a backdated admission. An hour after the polls close, the ledger time is set back to voting hours, and a
    /// voter is admitted.
    fn admit_at_night(&mut self) {
        let daytime_ms = std::mem::replace(&mut self.world.time_ms, CLOSES_MS + 3_600_000);
        assert!(!self.world.identify(1, 1, kit::voter(1, 0)).is_accepted());
        self.publish();
        self.world.time_ms = daytime_ms;
        self.begin_lie(Lie::Backdated);
        assert!(self.world.identify(self.liar, self.liar, kit::voter(self.liar, 28)).is_accepted());
    }

    /// Plants an identification that has no confidential body. Its signer is a member of a different station's
    /// commission.
    fn admit_unseen(&mut self) {
        let member = kit::member_key(self.liar % 3 + 1, 1);
        let mut record =
            self.world.identification(self.liar, self.liar, kit::voter(self.liar, 28)).signed.parse().unwrap();
        record.signers = vec![kit::id(&member)];
        self.claim(&Submission::public(record.sign(&[&member]).unwrap()), Verdict::Accepted(vec![]));
    }

    /// Appends a stub instead of the record, as if the record had been rejected for revealing counts during the
    /// embargo.
    fn insert_stub(&mut self, submission: &Submission) {
        let record = submission.signed.parse().unwrap();
        let stub = Stub {
            id: submission.signed.id(),
            kind: record.kind,
            signers: record.signers,
            author: record.author,
            sequence: record.sequence,
        };
        let entry = self.entry(submission.signed.clone(), Verdict::Refused(Refusal::Embargo));
        // Without its confidential body the record is not judged.
        self.insert(&Entry { payload: Payload::Stub(stub), ..entry }, &Submission::public(submission.signed.clone()));
    }

    fn identify(&mut self, station: u32, home: u32, voter: u32) {
        let submission = self.world.identification(station, home, voter);
        // Lies about voters are planted at this voter.
        let here = station == self.liar && voter == kit::voter(station, 1);
        if here && self.begin_lie(Lie::TurnedAway) {
            return self.claim(&submission, Verdict::Refused(Refusal::NotOnRoll));
        }
        if here && self.begin_lie(Lie::ForgedSignature) {
            let mut forged = submission;
            forged.signed.signatures[0].0[9] ^= 1;
            return self.claim(&forged, Verdict::Accepted(vec![]));
        }
        if here && self.begin_lie(Lie::ForgedAttestation) {
            // Without the registry: the device attests its voter itself.
            let device = kit::device_key(station);
            let attested = AttestedVoter {
                unit: unit(station),
                device: kit::id(&device),
                tag: kit::tag(voter),
                home_station: home,
                method: IdentificationMethod::Fingerprint.code(),
            };
            let nonce = tamga_ledger::ids::Nonce([3; 16]);
            let by = kit::attest(&device, &self.world.state.election_id(), &attested, self.world.time_ms, nonce);
            let forged = self.world.identification_with(station, home, voter, 1, vec![by]);
            return self.claim(&forged, Verdict::Accepted(vec![]));
        }
        if here && self.begin_lie(Lie::SetBack) {
            let mut entry = self.entry(submission.signed.clone(), Verdict::Accepted(vec![]));
            entry.time_ms -= 60_000;
            return self.insert(&entry, &submission);
        }
        if here && self.begin_lie(Lie::Silenced) {
            return self.insert_stub(&submission);
        }
        if here && self.begin_lie(Lie::LeftOut) {
            return;
        }
        assert_eq!(self.world.submit(&submission), Verdict::Accepted(vec![]));
        if here && self.begin_lie(Lie::Repeated) {
            self.claim(&submission, Verdict::Accepted(vec![]));
        }
        if here && self.begin_lie(Lie::Unreadable) {
            let index = self.world.state.size().next_index().unwrap();
            let last = self.world.leaves.last().unwrap().clone();
            let entry = vec![0x87, 2];
            self.world.state.replay_unread(None, &entry);
            self.world.leaves.push(NewLeaf { index, entry, confidential: vec![], ..last });
        }
        if here && self.begin_lie(Lie::NobodyThere) {
            // The registry attests and the device identifies somebody who stayed at home.
            let absent = self.world.identification(station, home, kit::voter(station, 28));
            assert_eq!(self.world.submit(&absent), Verdict::Accepted(vec![]));
        }
    }

    /// Draws a station's votes such that no seat has to be decided by lot.
    fn draw_ballots(&mut self, station: u32) -> BallotCounts {
        // Holders never open the cells of a single station, so those must be too small to change a seat.
        if self.has_holders() && station == 4 {
            return [[1, 0, 0, 0, 0]; 2];
        }
        let lead_min = if self.has_holders() { 4 } else { 1 };
        let mut counts = || {
            let third = self.random.below(3);
            let first = third + lead_min + self.random.below(3);
            [first, 2 + self.random.below(2), third, self.random.below(2), self.random.below(2)]
        };
        match station {
            1 | 2 => [counts(), [0; 5]],
            3 => [[0; 5], counts()],
            _ => [counts(), counts()],
        }
    }

    fn close(&mut self, ballots: &mut [BallotCounts; 4]) {
        // If a lie kept a voter out of the ledger, remove their ballot too, so that there is only one error.
        let admitted = self.world.state.unit(unit(self.liar)).unwrap().identified_local;
        let own = &mut ballots[self.liar as usize - 1][usize::from(self.liar == 3)];
        own[0] -= own.iter().sum::<u64>().saturating_sub(u64::from(admitted));
        if self.lie == Some(Lie::SwappedVotes) {
            // The swap affects both the machine count and the hand count.
            (own[0], own[1]) = (own[0] - 1, own[1] + 1);
        }
        for (station, ballots) in (1..).zip(ballots.iter()) {
            if station == self.liar {
                self.begin_lie(Lie::SwappedVotes);
            }
            let mut body = BallotBatch { number: 1, cells: cells(station, 1, *ballots), last: Code::TRUE };
            // Nobody from constituency 1 votes here: the cell is empty, and is only opened in a sum.
            if station == 3 && self.begin_lie(Lie::BelowZero) {
                body.cells[0].commitment = with_vote_moved(body.cells[0].commitment);
            }
            assert!(self.world.record(Scope::Unit(unit(station)), &[&kit::scanner_key(station)], &body).is_accepted());
        }
        self.world.time_ms = CLOSES_MS;
        for (station, ballots) in (1..).zip(ballots.iter()) {
            let scanned = ballots.iter().flatten().sum::<u64>() as u32;
            let state = self.world.state.unit(unit(station)).unwrap();
            let counters =
                Counters { scanned, ..kit::bodies::balanced_counters(state.identified_local, state.identified_remote) };
            let body = kit::bodies::phase(Phase::Close, 0, counters, kit::id(&kit::member_key(station, 1)));
            self.report(Lie::ClosingReport, station, body, |body| body.counters.scanned -= 1);
        }
    }

    /// Records the seals, totals, protocols and winners. Returns `None` if a falsified record ended the day early.
    fn count(&mut self, ballots: &[BallotCounts; 4]) -> Option<()> {
        if self.has_holders() {
            self.world.publish_admissions();
        }
        let seal = VotingSeal { seal: self.world.seal_of(Stage::Voting), units: vec![] };
        let other = |body: &mut VotingSeal| body.seal.admitted_root = Maybe(Some(Digest([5; 32])));
        self.seal(Lie::OtherAdmitted, seal, other)?;
        self.publish();
        if self.begin_lie(Lie::AdmittedUnseen) {
            self.admit_unseen();
            self.publish();
            return None;
        }
        self.world.time_ms = EMBARGO_MS;
        if self.has_holders() {
            self.file_protocols(ballots);
            // A scanner that lacks the added ballot would reveal it.
            if self.lie != Some(Lie::HandCount) {
                self.open_scanners(ballots);
            }
            let proven = self.world.prove(unit(4), &[(1, ballots[3][0]), (2, ballots[3][1])]);
            assert!(self.world.file_proof(4, &proven).is_accepted());
        } else {
            self.open_scanners(ballots);
            self.file_protocols(ballots);
            self.open_totals(ballots);
        }
        for constituency in [1, 2] {
            let results = tally(&self.world.state);
            let elected = results.constituencies[constituency as usize - 1].elected().unwrap();
            let body = LegalAct {
                date: "2025-12-05".to_owned(),
                ..legal_act(&format!("{constituency}"), Issuer::Central, ActEffect::Elect { positions: elected })
            };
            let other = |body: &mut LegalAct| body.effect = ActEffect::Elect { positions: vec![2, 3] };
            self.append_or_falsify(
                Lie::OtherElected,
                Scope::Constituency(constituency),
                &[&record_key(1)],
                body,
                other,
            );
        }
        let mut seal = self.world.seal_of(Stage::Results);
        seal.tally = Maybe(Some(results_digest(&self.world.state, self.world.time_ms)));
        self.seal(Lie::OtherTally, seal, |body| body.tally = Maybe(Some(Digest([5; 32]))))
    }

    fn open_scanners(&mut self, ballots: &[BallotCounts; 4]) {
        for (station, home) in [(1, 1), (2, 1), (3, 2)] {
            let body = opening(home, sum(ballots, &[station as usize], home as usize), &[(station, 1)], Basis::Machine);
            let moved =
                |body: &mut TotalOpening| (body.counts[0], body.counts[2]) = (body.counts[0] - 1, body.counts[2] + 1);
            self.report(Lie::MovedVote, station, body, moved);
        }
    }

    fn file_protocols(&mut self, ballots: &[BallotCounts; 4]) {
        for (station, home) in [(1_u32, 1_usize), (2, 1), (3, 2), (4, 0)] {
            let own = if home > 0 { sum(ballots, &[station as usize], home).to_vec() } else { vec![] };
            let cells: Vec<(u32, [u64; 5])> = [1, 2]
                .into_iter()
                .filter(|constituency| *constituency != home)
                .map(|constituency| (constituency as u32, sum(ballots, &[station as usize], constituency)))
                .collect();
            let build = if self.has_holders() { protocol_4 } else { by_hand };
            let body = build(station, &own, &cells);
            let more = |body: &mut Protocol| {
                let mut counts = body.counts.clone();
                counts[2] += 1;
                *body = build(station, &counts, &cells);
            };
            self.report(Lie::HandCount, station, body, more);
        }
    }

    fn open_totals(&mut self, ballots: &[BallotCounts; 4]) {
        for basis in [Basis::Machine, Basis::Hand] {
            for (constituency, stations) in [(1, &[3, 4][..]), (2, &[1, 2, 4])] {
                let from: Vec<(u32, u32)> = stations.iter().map(|station| (*station as u32, 1)).collect();
                let mut counts = sum(ballots, stations, constituency as usize);
                if self.lie == Some(Lie::BelowZero) && (basis, constituency) == (Basis::Machine, 1) {
                    (counts[0], counts[1]) = (counts[0] + 1, counts[1] - 1);
                }
                let body = opening(constituency, counts, &from, basis);
                self.accept(Scope::Constituency(constituency), &[&record_key(1)], &body);
            }
        }
    }

    /// Appends a stage seal. If this run plants the error `lie`, the seal is first falsified with `change`. In that
    /// case the method returns `None`, because the election cannot continue after a false seal.
    fn seal<B: Body>(&mut self, lie: Lie, seal: B, change: impl FnOnce(&mut B)) -> Option<()> {
        let keys = [1, 2].map(record_key);
        let signers = if self.has_holders() { 2 } else { 1 };
        if !self.append_or_falsify(lie, Scope::Election, &keys.each_ref()[..signers], seal, change) {
            return Some(());
        }
        self.publish();
        None
    }
}

/// Adds up these stations' votes in one constituency.
fn sum(ballots: &[BallotCounts; 4], stations: &[usize], constituency: usize) -> [u64; 5] {
    std::array::from_fn(|at| stations.iter().map(|station| ballots[station - 1][constituency - 1][at]).sum())
}

/// Moves one vote from the second candidate to the first. In an empty cell, this makes a count negative.
fn with_vote_moved(commitment: Commitment) -> Commitment {
    let point = |bytes: [u8; 32]| CompressedRistretto(bytes).decompress().unwrap();
    let [first, second] = [0, 1].map(|position| point(generator(position).unwrap()));
    Commitment::from_bytes((point(commitment.to_bytes()) + first - second).compress().to_bytes()).unwrap()
}

fn by_hand(station: u32, counts: &[u64], cells: &[(u32, [u64; 5])]) -> Protocol {
    let all = counts.iter().sum::<u64>();
    let invalid = counts.last().copied().unwrap_or_default();
    let roll = if counts.is_empty() { 0 } else { u64::from(kit::VOTERS_A_STATION) };
    hand_protocol(station, [roll, all, invalid, all - invalid], counts, cells)
}
