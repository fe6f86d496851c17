//! The same night as a full election, with 1.6 million identifications but without signatures or range proofs.

use super::{CONSTITUENCIES, Paper, accepted, check_night, draw_night};
use ed25519_dalek::SigningKey;
use itertools::Itertools as _;
use std::collections::BTreeMap;
use std::time::{Duration, Instant};
use tamga_ledger::assessment::assess_unit;
use tamga_ledger::codec;
use tamga_ledger::commitment::{self, Blinding, BlindingPurpose, Counts};
use tamga_ledger::definition::ExtraParts;
use tamga_ledger::hidden::{self, CellOpening, NO_RANGE_PROOFS, Share};
use tamga_ledger::ids::{Digest, KeyId, Maybe, Nonce, Signature};
use tamga_ledger::judge::IntegrationOutcome;
use tamga_ledger::kinds::*;
use tamga_ledger::kinds::{Code, Connection};
use tamga_ledger::record::{Scope, SignedRecord};
use tamga_ledger::sign::{Domain, VerificationKey};
use tamga_ledger::state::State;
use tamga_ledger::submission::{KeySource, Submission, authenticate, confidential_digest};
use tamga_ledger::tally::{Revision, certain_results_by};
use tamga_ledger::testing::assess;
use tamga_ledger::verdict::{Refusal, Verdict};
use tamga_test_election::planned::{member_kinds, members};
use tamga_test_election::remote::{holder_secret, proposal};
use tamga_test_election::{self as kit, World, bodies, counted, id, unit};

const UNSIGNED: Signature = Signature([0; 64]);
/// The ballots of each station's visitors, who all come from the next station.
const VISITORS: [u64; 17] = [24, 20, 14, 14, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0];

/// The state's keys, for which every signature is valid.
struct TrustedKeys<'a>(&'a State);

impl KeySource for TrustedKeys<'_> {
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

/// Returns the numbers of the voters on a station's roll: those who vote there, and those who visit another.
fn list_voters(paper: &Paper) -> [std::ops::Range<u32>; 2] {
    let first = paper.station * 1_000;
    [first..first + paper.voters() as u32, first + 900..first + 900 + VISITORS.iter().sum::<u64>() as u32]
}

fn machine_keys(station: u32) -> [SigningKey; 2] {
    [500_000 + station, 600_000 + station].map(kit::key)
}

fn blinding(station: u32, constituency: u32) -> Blinding {
    Blinding::derive(&kit::tag(station).0, 1, constituency as u16, BlindingPurpose::Protocol)
}

fn commit_piles(station: u32, piles: &[(u32, [u64; 17])]) -> Vec<Cell> {
    let empty = commitment::sum(&[]);
    let mut cells =
        (1..=CONSTITUENCIES).map(|constituency| Cell { constituency, papers: 0, commitment: empty }).collect_vec();
    for &(constituency, counts) in piles {
        let counts = Counts::new(counts.to_vec()).unwrap();
        let commitment = commitment::commit(&counts, &blinding(station, constituency));
        cells[constituency as usize - 1] = Cell { constituency, papers: counts.total() as u32, commitment };
    }
    cells
}

struct Night {
    world: World,
    /// The sum of each holder's shares for each constituency.
    shares: BTreeMap<(u8, u32), Share>,
    /// The time spent on parsing, judging and hashing. An audit does that too, and also verifies signatures and proofs.
    judging: Duration,
}

impl Night {
    fn send<B: Body>(&mut self, scope: Scope, keys: &[&SigningKey], body: &B, confidential: Vec<u8>) -> Verdict {
        let mut record = self.world.draft(scope, keys, body);
        record.confidential = Maybe((!confidential.is_empty()).then(|| confidential_digest(&confidential)));
        let signed = SignedRecord { record: codec::encode(&record), signatures: vec![UNSIGNED; keys.len()] };
        let bytes = Submission { signed, confidential }.to_bytes();
        let World { state, time_ms, .. } = &mut self.world;
        let started = Instant::now();
        let authentic = authenticate(&bytes, &state.election_id(), &TrustedKeys(state)).unwrap();
        state.advance_time(*time_ms);
        let IntegrationOutcome::Leaf(leaf) = state.integrate(*time_ms, authentic) else { unreachable!() };
        self.judging += started.elapsed();
        leaf.verdict
    }

    fn send_by_members<B: Body>(&mut self, station: u32, body: &B) -> Verdict {
        self.send(Scope::Unit(unit(station)), &members(station).each_ref(), body, Vec::new())
    }

    fn prepare(&mut self, papers: &[Paper]) {
        let world = &mut self.world;
        let registry = kit::registry_key();
        let kinds = [Kind::RollChunk, Kind::Identification];
        let mut grants = vec![world.grant(&registry, HolderClass::Registry, Scope::Election, &kinds)];
        for paper in papers {
            let scope = Scope::Unit(unit(paper.station));
            let [device, scanner] = machine_keys(paper.station);
            grants.push(world.grant(&device, HolderClass::Device, scope, &[Kind::Identification]));
            grants.push(world.grant(&scanner, HolderClass::Scanner, scope, &[Kind::BallotBatch]));
            grants.extend(
                members(paper.station).map(|key| world.grant(&key, HolderClass::Member, scope, &member_kinds())),
            );
        }
        for grants in grants.chunks(GRANTS_MAX) {
            accepted(world.by_organisations(&[1, 2], Scope::Election, &KeyRegistration { grants: grants.to_vec() }));
        }
        for paper in papers {
            let roll = bodies::roll(list_voters(paper).into_iter().flatten().map(kit::tag));
            accepted(self.send(Scope::Station(paper.station), &[&registry], &roll, Vec::new()));
        }
        self.world.appoint_holders();
        accepted(self.world.seal(Stage::Roll));
    }

    fn vote(&mut self, paper: &Paper, next: &Paper) {
        let station = paper.station;
        let scope = Scope::Unit(unit(station));
        let [device, scanner] = machine_keys(station);
        let registry = id(&kit::registry_key());
        let chair = id(&members(station)[0]);
        accepted(self.send_by_members(station, &bodies::phase(Phase::Open, 0, Counters::default(), chair)));
        let [local, _] = list_voters(paper);
        let [_, visitors] = list_voters(next);
        for (voter, device_counter) in local.chain(visitors).zip(1..) {
            let home = voter / 1_000;
            let nonce = Nonce(u128::from(voter).to_be_bytes());
            let attestation = Attestation { registry, at_ms: self.world.time_ms, nonce, signature: UNSIGNED };
            let body = Identification {
                mode: Code::from_number(u8::from(home != station)),
                online: Connection::Online.code(),
                device_counter,
            };
            accepted(self.send(
                scope,
                &[&device],
                &body,
                kit::secret(&nonce.0, kit::tag(voter), home, vec![attestation]),
            ));
        }
        let cells = commit_piles(station, &[(paper.home, paper.scanned), (next.home, VISITORS)]);
        accepted(self.send(scope, &[&scanner], &BallotBatch { number: 1, cells, last: Code::TRUE }, Vec::new()));
        let report = bodies::phase(Phase::Close, 0, self.world.true_counters(station), chair);
        accepted(self.send_by_members(station, &report));
    }

    fn count(&mut self, paper: &Paper, visited: u32) {
        let station = paper.station;
        let mut cells = commit_piles(station, &[(visited, VISITORS)]);
        cells.retain(|cell| cell.constituency != paper.home);
        let lines = [1_700, paper.voters(), paper.hand[16], paper.hand[..16].iter().sum()];
        accepted(self.send_by_members(station, &Protocol { cells, ..counted::protocol(lines, &paper.hand) }));
        let opening = TotalOpening {
            basis: Basis::Machine.code(),
            constituency: paper.home,
            counts: paper.scanned.to_vec(),
            blinding: Digest(blinding(station, paper.home).reveal()),
        };
        // The counts of a scanner that missed only a few ballots stay secret.
        let verdict = self.send_by_members(station, &opening);
        assert!(verdict.is_accepted() || verdict == Verdict::Refused(Refusal::SmallCell), "{verdict}");

        let holders = self.world.state.holder_set().unwrap();
        let counts = Counts::new(VISITORS.to_vec()).unwrap();
        let cell = CellOpening::new(visited, &counts, &blinding(station, visited));
        let proven = hidden::prove(&holders, unit(station), &[cell], &self.world.proof_seed()).unwrap().remove(0);
        let body = CellProof::new(self.world.state.holders().unwrap(), proven.proof);
        for holder in 1..=2 {
            let ciphertext = body.ciphertext(&proven.ciphertexts, holder).unwrap();
            let shares =
                holder_secret(holder).decrypt_shares(&holders, unit(station), &body.proof, ciphertext).unwrap();
            self.shares
                .entry((holder, visited))
                .or_insert_with(|| Share::zero(VISITORS.len()))
                .add(&shares[0])
                .unwrap();
        }
        accepted(self.send(Scope::Unit(unit(station)), &members(station).each_ref(), &body, proven.ciphertexts));
    }

    fn release(&mut self) {
        let all = (1..=CONSTITUENCIES).collect_vec();
        accepted(self.world.by_holder(1, &proposal(&all)));
        let approval = self.world.approval(&all);
        (1..=2).for_each(|holder| accepted(self.world.by_holder(holder, &approval)));
        for holder in 1..=2 {
            let mut items = approval.items.clone();
            items.iter_mut().zip(&all).for_each(|(item, number)| item.sum = self.shares[&(holder, *number)].reveal().0);
            accepted(self.world.by_holder(holder, &Release { step: ReleaseStep::Sum.code(), items }));
        }
    }

    fn print_costs(&self, moment: &str) {
        let state = &self.world.state;
        let legal = state.legal();
        let whole = measure(|| assess(state));
        let results = measure(|| certain_results_by(state, &legal, Revision::CURRENT));
        let one = measure(|| assess_unit(state, &legal, unit(1)));
        let share = 100.0 * whole.as_secs_f64() / self.judging.as_secs_f64();
        println!("{moment}: assessing takes {whole:.1?}, the results alone {results:.1?}, and one unit {one:.1?}");
        println!("  that is {share:.2} % of judging {} entries in {:.1?}", state.size().get(), self.judging);
    }
}

/// Returns the fastest of ten runs.
fn measure<T>(work: impl Fn() -> T) -> Duration {
    let run = |_| {
        let started = Instant::now();
        std::hint::black_box(work());
        started.elapsed()
    };
    (0..10).map(run).min().unwrap()
}

#[test]
#[ignore = ".ci/release: judges 1.6 million identifications"]
fn honest_differences_in_a_full_election_dispute_only_close_seats() {
    tamga_platform::planted::choose_for_thread(vec![NO_RANGE_PROOFS]);
    let (mut plan, papers) = draw_night();
    plan.extra = ExtraParts::default();
    let world = World { time_ms: kit::NOON_MS, ..plan.found() };
    let mut night = Night { world, shares: BTreeMap::new(), judging: Duration::ZERO };
    night.prepare(&papers);
    let neighbours = || papers.iter().zip(papers.iter().cycle().skip(1));
    neighbours().for_each(|(paper, next)| night.vote(paper, next));
    night.print_costs("before the count");
    accepted(night.world.seal_voting_4());
    neighbours().for_each(|(paper, next)| night.count(paper, next.home));
    night.release();
    night.print_costs("after the count");
    check_night(&night.world);
}
