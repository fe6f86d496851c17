//! An election day under rules version 4, in which one forged record may be planted.
//!
//! Stations 1 to 3 show their counts. Stations 4 to 6 serve only remote voters, so their cells are hidden, and two
//! holders open the totals. Station 7 never opens.

use super::{Day, Lie, with_vote_moved};
use crate::random::RandomStream;
use ed25519_dalek::SigningKey;
use tamga_ledger::hidden::{ProvenRecord, forge};
use tamga_ledger::ids::Digest;
use tamga_ledger::kinds::*;
use tamga_ledger::record::Scope;
use tamga_ledger::submission::Submission;
use tamga_ledger::testing::tally;
use tamga_ledger::trust::Trust;
use tamga_ledger::verdict::{Flag, FlagCode, Refusal, Verdict};
use tamga_test_election::planned::{Plan4, legal_act, members, protocol_4, replacement, transcribed};
use tamga_test_election::remote::{Hidden, holder_key, proposal};
use tamga_test_election::{self as kit, World, record_key, unit};

/// A forged record to plant in a ledger under rules version 4. All organisations cosign the resulting ledger.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Forgery {
    HoldersByCommission,
    TranscribedAlone,
    VotesWithoutBallots,
    OtherConstituency,
    NegativeCounts,
    CopiedProof,
    ProofRejected,
    FalseComplaint,
    EarlySum,
    WrongSum,
    OneCellReleased,
    AnnulledUnitDecides,
    MemberReplacedAlone,
    DiceRolledTwice,
    AuditDifferenceHidden,
}

const REMOTE_STATIONS: [u32; 3] = [4, 5, 6];
const CONSTITUENCIES: [u32; 2] = [1, 2];

/// The ballots cast at each station that serves only remote voters. In constituency 1, they put candidate 3 four votes
/// ahead of candidate 1. That margin is smaller than the number of ballots at any one such station.
const REMOTE_CELLS: [Hidden; 2] = [(1, [0, 1, 4, 0, 0]), (2, [2, 1, 0, 1, 0])];

impl Day {
    /// Simulates a whole election day under rules version 4. If `forgery` is given, it is the only error in the ledger.
    pub(crate) fn version_4(seed: &str, forgery: Option<Forgery>) -> Self {
        let mut random = RandomStream::new(seed, "day of version 4");
        let mut plan = Plan4::new();
        plan.founding.stations.extend([(5, 1, 0), (6, 1, 0), (7, 1, 0)]);
        // The label makes the election id depend on the seed.
        plan.founding.official_hour.label = format!("12:05 {}", &Digest(random.bytes()).to_string()[..8]);
        let trust = Trust::from_submission(kit::sign_genesis(&plan.election()), None).unwrap();
        let liar = 4 + RandomStream::new(seed, &format!("{forgery:?}")).below(3) as u32;
        let lie = forgery.map(Lie::Version4);
        let mut day =
            Self { world: World::enrolled_4(&plan), trust, published: Vec::new(), place: None, lie, liar, random };
        day.publish();
        day.appoint_holders();
        let shown = day.vote_4();
        day.publish();
        day.count_shown(&shown);
        for station in REMOTE_STATIONS {
            day.count_hidden(station);
        }
        day.publish();
        day.release();
        day.replace_member();
        day.audit_paper(&shown[2]);
        day.declare_winners();
        day.publish();
        day
    }

    /// Returns whether to plant `forgery` in the next entry, and if so, remembers that entry's leaf index. This happens
    /// at most once per run.
    fn forges(&mut self, forgery: Forgery) -> bool {
        self.begin_lie(Lie::Version4(forgery))
    }

    fn plans(&self, forgery: Forgery) -> bool {
        self.lie == Some(Lie::Version4(forgery))
    }

    /// Appends a record as accepted with these flags, whatever the rules say.
    fn force<B: Body>(&mut self, scope: Scope, keys: &[SigningKey], body: &B, flags: Vec<Flag>) {
        let keys: Vec<&SigningKey> = keys.iter().collect();
        let signed = self.world.draft(scope, &keys, body).sign(&keys).unwrap();
        self.claim(&Submission::public(signed), Verdict::Accepted(flags));
    }

    /// Appends a station's `CellProof` record with the given verdict, bypassing the rules.
    fn force_proof(&mut self, station: u32, proven: &ProvenRecord, verdict: Verdict) {
        let submission = self.world.sign_proof(unit(station), &members(station), proven);
        self.claim(&submission, verdict);
        self.world.leaves.last_mut().unwrap().kind = Kind::CellProof;
    }

    fn appoint_holders(&mut self) {
        if self.forges(Forgery::HoldersByCommission) {
            self.force(Scope::Election, &[record_key(1)], &self.world.holders_body(2, 3), Vec::new());
        }
        self.world.appoint_holders();
        assert!(self.world.seal(Stage::Roll).is_accepted());
    }

    /// Simulates voting at stations 1 to 6, up to and including the Voting seal. Returns the vote counts of stations 1
    /// to 3.
    fn vote_4(&mut self) -> [[u64; 5]; 3] {
        let shown = [(); 3].map(|()| [5, 4, 1, self.random.below(3), self.random.below(3)]);
        for station in 1..=6 {
            assert!(self.world.report(unit(station), Phase::Open, Counters::default()).is_accepted());
        }
        for (station, counts) in (1..).zip(&shown) {
            self.world.time_ms += 1_000 + self.random.below(5_000);
            self.world.admit(station, station, 0..counts.iter().sum::<u64>() as u32);
        }
        for (index, station) in (0..).zip(REMOTE_STATIONS) {
            self.world.admit(station, 1, 15 + 5 * index..20 + 5 * index);
            self.world.admit(station, 3, 15 + 4 * index..19 + 4 * index);
        }
        for (station, counts) in (1..).zip(&shown) {
            let ballots = counts.iter().sum();
            self.world.close_4(station, if station == 3 { [0, ballots] } else { [ballots, 0] });
        }
        for station in REMOTE_STATIONS {
            self.world.close_4(station, [5, 4]);
        }
        assert!(self.world.seal_voting_4().is_accepted());
        shown
    }

    fn count_shown(&mut self, shown: &[[u64; 5]; 3]) {
        for (station, counts) in (1..).zip(shown) {
            let other = if station == 3 { 1 } else { 2 };
            let protocol = protocol_4(station, counts, &[(other, [0; 5])]);
            if station + 3 == self.liar && self.forges(Forgery::VotesWithoutBallots) {
                let mut forged = protocol.clone();
                forged.cells[0].commitment = with_vote_moved(forged.cells[0].commitment);
                self.force(Scope::Unit(unit(station)), &members(station), &forged, Vec::new());
            }
            assert_eq!(self.world.file_protocol(station, &protocol), Verdict::Accepted(vec![]));
        }
        let empty = transcribed(protocol_4(7, &[], &[(1, [0; 5]), (2, [0; 5])]));
        if self.forges(Forgery::TranscribedAlone) {
            self.force(Scope::Unit(unit(7)), &[record_key(1)], &empty, vec![Flag::new(FlagCode::Transcribed)]);
        }
        assert!(self.world.file_protocol_by(unit(7), &[record_key(1), record_key(2)], &empty).is_accepted());
    }

    fn count_hidden(&mut self, station: u32) {
        let is_liar = station == self.liar;
        if is_liar && self.forges(Forgery::OtherConstituency) {
            let forged = protocol_4(station, &[], &[(1, [0; 5]), (2, [0, 0, 9, 0, 0])]);
            return self.force(Scope::Unit(unit(station)), &members(station), &forged, Vec::new());
        }
        if is_liar && self.plans(Forgery::NegativeCounts) {
            let holders = self.world.state.holder_set().unwrap();
            let cells: [(u32, u32, &[i64]); 2] = [(1, 5, &[20, 1, -16, 0, 0]), (2, 4, &[2, 1, 0, 1, 0])];
            let forged = forge::prove_counts(&holders, unit(station), &cells, &self.random.bytes()).unwrap();
            return self.count_with_invalid_proof(station, &forged, Forgery::NegativeCounts);
        }
        if is_liar && self.plans(Forgery::CopiedProof) {
            let of_other_station = self.world.prove(unit(4 + station % 3), &REMOTE_CELLS);
            return self.count_with_invalid_proof(station, &of_other_station, Forgery::CopiedProof);
        }
        assert_eq!(
            self.world.file_protocol(station, &protocol_4(station, &[], &REMOTE_CELLS)),
            Verdict::Accepted(vec![])
        );
        if is_liar && self.forges(Forgery::ProofRejected) {
            let valid = self.world.prove(unit(station), &REMOTE_CELLS);
            self.force_proof(station, &valid, Verdict::Refused(Refusal::ProofInvalid));
        }
        let proven = self.world.prove(unit(station), &REMOTE_CELLS);
        assert_eq!(self.world.file_proof(station, &proven), Verdict::Accepted(vec![]));
        if is_liar && self.forges(Forgery::FalseComplaint) {
            let flag = Flag::with(FlagCode::ShareInvalid, self.world.state.size().get() - 1);
            self.force(
                Scope::Unit(unit(station)),
                &[holder_key(3)],
                &self.world.complaint(3, unit(station)),
                vec![flag],
            );
        }
    }

    /// Files a protocol whose commitments match the invalid cell proof `forged`. Then appends the proof with an
    /// "accepted" verdict.
    fn count_with_invalid_proof(&mut self, station: u32, forged: &ProvenRecord, forgery: Forgery) {
        let mut protocol = protocol_4(station, &[], &REMOTE_CELLS);
        for (cell, proven) in protocol.cells.iter_mut().zip(&forged.proof.cells) {
            cell.commitment = proven.commitment;
        }
        assert_eq!(self.world.file_protocol(station, &protocol), Verdict::Accepted(vec![]));
        self.forges(forgery);
        self.force_proof(station, forged, Verdict::Accepted(vec![]));
    }

    /// Opens every total that has enough ballots to be published, using holders 1 and 2. Holder 3 does not take part.
    fn release(&mut self) {
        let legal = self.world.state.legal();
        let is_ready = |constituency: &u32| self.world.state.next_release_set(*constituency, &legal).is_ok();
        let ready: Vec<u32> = CONSTITUENCIES.into_iter().filter(is_ready).collect();
        self.accept(Scope::Election, &[&holder_key(1)], &proposal(&ready));
        let approval = self.world.approval(&ready);
        self.accept(Scope::Election, &[&holder_key(1)], &approval);
        if self.forges(Forgery::EarlySum) {
            let items = vec![self.world.sum_of(1, &self.world.state.proposals(1)[0].set)];
            self.force(
                Scope::Election,
                &[holder_key(1)],
                &Release { step: ReleaseStep::Sum.code(), items },
                Vec::new(),
            );
        }
        self.accept(Scope::Election, &[&holder_key(2)], &approval);
        if self.forges(Forgery::WrongSum) {
            let mut sums = self.world.sums(3, &ready);
            sums.items[0].sum[0] ^= 1;
            self.force(Scope::Election, &[holder_key(3)], &sums, Vec::new());
        }
        for holder in [1, 2] {
            self.accept(Scope::Election, &[&holder_key(holder)], &self.world.sums(holder, &ready));
        }
    }

    fn replace_member(&mut self) {
        let body = replacement(&self.world, &members(self.liar)[0], &kit::key(900));
        if self.forges(Forgery::MemberReplacedAlone) {
            let flag = Flag::with(FlagCode::LateMemberKeys, 1);
            return self.force(Scope::Station(self.liar), &[record_key(1)], &body, vec![flag]);
        }
        assert!(self.world.by_organisations(&[1, 2], Scope::Station(self.liar), &body).is_accepted());
    }

    /// Runs a paper audit of constituency 2, in which station 3 is counted by hand. `counts` holds the figures on that
    /// station's protocol.
    fn audit_paper(&mut self, counts: &[u64; 5]) {
        // A forgery may have left the seats uncertain.
        if self.world.state.freeze_results(&[2], &self.world.state.legal()).is_err() {
            return;
        }
        let quorum = [1, 2, 3].map(record_key);
        let roll_ms = self.world.time_ms + 60_000;
        let plan = AuditPlan { constituencies: vec![2], risk_limit_ppm: 50_000, roll_ms };
        self.accept(Scope::Election, &quorum.each_ref(), &plan);
        let plan = self.world.leaves.last().unwrap().id;
        self.publish();
        self.world.time_ms = self.world.time_ms.max(roll_ms);
        let dice = (0..20).map(|_| self.random.below(10).to_string()).collect();
        self.accept(Scope::Election, &quorum.each_ref(), &AuditSeed { plan, dice });
        if self.forges(Forgery::DiceRolledTwice) {
            self.force(Scope::Election, &quorum, &AuditSeed { plan, dice: "7".repeat(20) }, Vec::new());
        }
        let condition = BallotCondition::Intact.code();
        let mut count = AuditCount { plan, condition, counts: counts.to_vec(), mismatches: Vec::new(), line: 0 };
        if self.forges(Forgery::AuditDifferenceHidden) {
            count.counts.swap(0, 2);
            return self.force(Scope::Unit(unit(3)), &quorum[1..], &count, Vec::new());
        }
        self.accept(Scope::Unit(unit(3)), &[&quorum[1], &quorum[2]], &count);
    }

    fn declare_winners(&mut self) {
        let results = tally(&self.world.state).constituencies;
        if self.plans(Forgery::OneCellReleased) || self.plans(Forgery::AnnulledUnitDecides) {
            let annulment = legal_act("annulment", Issuer::Central, ActEffect::Annul);
            self.accept(Scope::Unit(unit(self.liar)), &[&record_key(1)], &annulment);
        }
        if self.forges(Forgery::OneCellReleased) {
            return self.force(Scope::Election, &[holder_key(1)], &proposal(&[1]), Vec::new());
        }
        for (constituency, result) in CONSTITUENCIES.into_iter().zip(&results) {
            // A forgery may have left the seats uncertain.
            let Some(positions) = result.elected() else { continue };
            let act = legal_act(&constituency.to_string(), Issuer::Central, ActEffect::Elect { positions });
            if self.forges(Forgery::AnnulledUnitDecides) {
                return self.force(Scope::Constituency(constituency), &[record_key(1)], &act, Vec::new());
            }
            self.accept(Scope::Constituency(constituency), &[&record_key(1)], &act);
        }
    }
}
