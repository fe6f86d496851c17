//! Runs the attack on vote secrecy against a small election. On an honest day it must gain nothing, at any checkpoint
//! or from any node's disk. It must also find each leak that these tests plant. An ignored test runs a larger day.

use ed25519_dalek::SigningKey;
use std::collections::BTreeSet;
use std::sync::{Arc, LazyLock};
use tamga_author::counting::{AuditCode, BatchBuilder, CountsByConstituency, UnitSeed};
use tamga_ledger::commitment::{Blinding, Counts, commit};
use tamga_ledger::entry::{Entry, Payload};
use tamga_ledger::hidden::{HolderSecret, Share};
use tamga_ledger::ids::{Digest, Maybe, Nonce, RollLeaf};
use tamga_ledger::kinds::*;
use tamga_ledger::kinds::{Content, FromContent};
use tamga_ledger::record::{Record, Scope, UnitId};
use tamga_ledger::remote::ReleaseSet;
use tamga_ledger::verdict::Verdict;
use tamga_simulations::attack::{AttackerKnowledge, CapturedHolder, Report, Truth, attack, attack_with_holders, score};
use tamga_simulations::dry::DryRun;
use tamga_simulations::population::Voter;
use tamga_test_election::planned::legal_act;
use tamga_test_election::signed;

/// The tests share one day, because proving its cells takes most of their time.
static HONEST: LazyLock<Day> = LazyLock::new(|| Day::run(11, 0.001));
/// A unit that has a scanner, and cells with only a few ballots.
const UNIT: UnitId = UnitId { station: 3, unit: 1 };

/// The ledger's bytes after an election day, and the true votes.
#[derive(Clone)]
struct Day {
    dry: Arc<DryRun>,
    entries: Vec<Vec<u8>>,
    bodies: Vec<Vec<u8>>,
    truth: Arc<Truth>,
    register: Vec<String>,
    /// The size of every published checkpoint: one wherever the ledger's time enters a new interval, and the final one.
    sizes: Vec<usize>,
}

fn number(voter: u64) -> String {
    (90_000_000_000_000 + voter).to_string()
}

impl Day {
    fn run(seed: u64, scale: f64) -> Self {
        let folder = tempfile::tempdir().unwrap();
        let mut dry = DryRun::new(seed, scale, folder.path());
        dry.set_up();
        dry.vote();
        dry.count();
        let people = &dry.world.population;
        let size = people.size();
        let vote =
            |visit: &tamga_simulations::population::Visit| (people.home(visit.voter), people.choice(visit.voter));
        let truth = Truth {
            votes: dry.admitted.iter().map(|(leaf, visit)| (*leaf, vote(visit))).collect(),
            stayed_at_home: (size.voting..size.roll).map(|place| number(people.in_line(place).0)).collect(),
            tags: (0..size.roll).map(|voter| dry.world.tag(Voter(voter))).collect(),
        };
        let entries: Vec<Vec<u8>> = dry.leaves.iter().map(|leaf| leaf.entry.clone()).collect();
        let bodies = dry.leaves.iter().map(|leaf| leaf.confidential.clone()).collect();
        let interval_ms = dry.state.election().unwrap().checkpoint_interval_ms;
        let interval = |entry: &Vec<u8>| Entry::from_bytes(entry).unwrap().time_ms / interval_ms;
        let crossed = (1..entries.len()).filter(|at| interval(&entries[at - 1]) < interval(&entries[*at]));
        let sizes = crossed.chain([entries.len()]).collect();
        let register = (0..size.roll).map(number).collect();
        Self { truth: Arc::new(truth), register, sizes, entries, bodies, dry: Arc::new(dry) }
    }

    fn attack(&self, size: usize, with_bodies: bool) -> Report {
        let mut seen = self.nothing_seen();
        self.read(&mut seen, 0..size, with_bodies);
        self.judge(&seen, size)
    }

    fn nothing_seen(&self) -> AttackerKnowledge {
        let state = &self.dry.state;
        AttackerKnowledge::new(state.election_id(), (**state.definition()).clone(), self.dry.world.cell_papers_min)
    }

    fn read(&self, seen: &mut AttackerKnowledge, leaves: std::ops::Range<usize>, with_bodies: bool) {
        for leaf in leaves {
            let body = self.bodies.get(leaf).filter(|_| with_bodies).map_or(&[][..], Vec::as_slice);
            seen.read(leaf as u64, &self.entries[leaf], body);
        }
    }

    fn judge(&self, seen: &AttackerKnowledge, size: usize) -> Report {
        let claims = attack(seen, &self.register);
        score(seen, &claims, &self.truth, self.entries.iter().take(size).map(Vec::as_slice))
    }

    /// Rewrites a record's body to plant a leak. The signatures become invalid, but the attack does not check them.
    fn rewrite<B: Body + FromContent>(&mut self, leaf: usize, change: impl FnOnce(&mut B)) {
        let mut entry = Entry::from_bytes(&self.entries[leaf]).unwrap();
        let Payload::Full(signed) = &mut entry.payload else { panic!("a stub") };
        let mut record = signed.parse().unwrap();
        let mut body = Content::decode_as::<B>(&record).unwrap();
        change(&mut body);
        record.body = body.to_bytes();
        signed.record = record.to_bytes();
        self.entries[leaf] = entry.to_bytes();
    }

    /// Adds an accepted record. Signers 1 to 3 are the holders.
    fn append<B: Body>(&mut self, signer: u8, scope: Scope, body: &B) {
        let key = SigningKey::from_bytes(&[signer; 32]);
        let election = self.dry.state.election_id();
        let record = Record::draft(election, scope, &[&key], self.entries.len() as u64, Nonce([1; 16]), body);
        let payload = Payload::Full(record.sign(&[&key]).unwrap());
        let entry = Entry { time_ms: self.dry.state.time_ms(), verdict: Verdict::Accepted(vec![]), payload };
        self.entries.push(entry.to_bytes());
        self.bodies.push(vec![]);
    }

    /// Returns the first leaf of kind `B` that satisfies `fits`.
    fn find<B: Body + FromContent>(&self, fits: impl Fn(&Record, &B) -> bool) -> usize {
        let matches = |entry: &Vec<u8>| {
            let Payload::Full(signed) = Entry::from_bytes(entry).unwrap().payload else { return false };
            let record = signed.parse().unwrap();
            Content::decode_as::<B>(&record).is_ok_and(|body| fits(&record, &body))
        };
        self.entries.iter().position(matches).unwrap()
    }
}

fn all(day: &Day, with_bodies: bool) -> Report {
    day.attack(day.entries.len(), with_bodies)
}

fn nothing_is_gained(day: &Day) {
    let mut seen = day.nothing_seen();
    let mut read = 0;
    println!("{} checkpoints", day.sizes.len());
    for size in &day.sizes {
        day.read(&mut seen, read..*size, false);
        read = *size;
        let public = day.judge(&seen, *size);
        assert!(public.is_secret(), "the public at {size}: {public}");
    }
    let node = all(day, true);
    println!("a node, in the end: {node}");
    assert!(node.is_secret(), "a node: {node}");
    assert_eq!(node.voters, day.truth.votes.len() as u64, "the attack reads what there is");
    assert!(node.by_guessing > 0 && node.by_guessing < node.voters, "{node}");
}

#[test]
fn attacker_learns_no_votes_from_any_checkpoint_or_a_nodes_storage() {
    nothing_is_gained(&HONEST);
}

#[test]
#[ignore = "manual: a larger day, for a release build"]
fn attacker_learns_no_votes_in_a_larger_election() {
    nothing_is_gained(&Day::run(12, 0.02));
}

#[test]
fn one_holder_with_a_nodes_disk_gains_nothing_and_two_holders_read_every_cell() {
    let day = &*HONEST;
    let DryRun { world, measures, state, .. } = &*day.dry;
    let differences = tamga_simulations::truth::Truth::from_world(world).differences(world, measures, state);
    assert_eq!(differences, Vec::<String>::new());
    let released = (1..=30).filter(|constituency| state.opened_total(*constituency).is_some()).count();
    assert!((1..30).contains(&released), "the day should have both open and closed totals, but {released} are open");

    let mut seen = day.nothing_seen();
    day.read(&mut seen, 0..day.entries.len(), true);
    let totals = seen.statements.iter().filter(|one| one.basis == Basis::Hand && one.blinding.is_some());
    assert_eq!(totals.count(), released, "the attacker should compute every released total");
    let run = |holders: &[CapturedHolder]| {
        let claims = attack_with_holders(&seen, &day.register, holders);
        let report = score(&seen, &claims, &day.truth, day.entries.iter().map(Vec::as_slice));
        (claims, report)
    };
    let capture = |number| CapturedHolder::new(DryRun::share_seed(number), vec![day.dry.journal(number)]);

    let (_, alone) = run(&[capture(2)]);
    assert!(alone.is_secret(), "one holder: {alone}");

    let (claims, together) = run(&[capture(2), capture(3)]);
    assert!(together.right > together.by_guessing, "two holders: {together}");
    let hidden = |unit| (1..=30).filter_map(move |constituency| state.hidden_cell_in_force(unit, constituency));
    assert_eq!(claims.opened.len(), state.definition().units().flat_map(hidden).count());
    for cell in &claims.opened {
        let unit = *cell.units.first().unwrap();
        let voters = day.dry.admitted.iter().filter(|(_, visit)| world.population.serving_unit(visit) == unit);
        let mut cast = vec![0; cell.counts.len()];
        for (_, visit) in voters.filter(|(_, visit)| world.population.home(visit.voter) == cell.constituency) {
            cast[world.population.choice(visit.voter)] += 1;
        }
        assert_eq!(cell.counts, cast, "unit {unit:?}, constituency {}", cell.constituency);
    }

    let careless_file = [&b"backup: "[..], &DryRun::share_seed(1)].concat();
    let (_, leaked) = run(&[CapturedHolder::new(DryRun::share_seed(2), vec![careless_file])]);
    assert_eq!(leaked.opened, together.opened, "another holder's key in a file should be found");
}

/// Writes `secret` where the hand protocol of [`UNIT`] names its scan.
fn leak_in_protocol(day: &mut Day, secret: [u8; 32]) {
    let leaf = day.find(|record, _: &Protocol| record.scope == Scope::Unit(UNIT));
    day.rewrite(leaf, |body: &mut Protocol| body.scan = Maybe(Some(Digest(secret))));
}

fn assert_seed_is_found(day: &Day) {
    // An attacker who also has the confidential bodies learns whose ballot it was.
    let node = all(day, true);
    assert!(node.how.contains("a seed that slipped out") && node.right > node.by_guessing, "{node}");
}

#[test]
fn attacker_finds_a_seed_leaked_in_a_protocol_and_opens_its_cells() {
    let keys = &HONEST.dry.world.keys;
    let code = AuditCode::new(&keys.unit_seed(UNIT.station), &HONEST.dry.state.election_id(), UNIT);
    let code: Digest = code.to_text().replace(' ', "")[..64].parse().unwrap();
    for secret in [keys.unit_seed_bytes(UNIT), code.0] {
        let mut day = HONEST.clone();
        leak_in_protocol(&mut day, secret);
        assert_seed_is_found(&day);
    }
}

#[test]
fn attacker_guesses_a_scanners_weak_seed_and_opens_its_cells() {
    let mut day = HONEST.clone();
    let DryRun { world, state, admitted, .. } = &*HONEST.dry;
    let mut counts = CountsByConstituency::new();
    for (_, visit) in admitted.iter().filter(|(_, visit)| visit.station == UNIT.station) {
        let home = world.population.home(visit.voter);
        let row = counts.entry(home).or_insert_with(|| vec![0; world.population.positions(home)]);
        row[world.population.choice(visit.voter)] += 1;
    }
    let seed = UnitSeed::new([0; 32]).of_unit(&state.election_id(), UNIT);
    let mut scanner = BatchBuilder::new(seed, state.definition()).unwrap();
    let leaf = day.find(|record, _: &BallotBatch| record.scope == Scope::Unit(UNIT));
    day.rewrite(leaf, |body| *body = scanner.batch(&counts, true).unwrap());
    let leaf = day.find(|record, _: &TotalOpening| record.scope == Scope::Unit(UNIT));
    day.rewrite(leaf, |body: &mut TotalOpening| *body = scanner.opening(body.constituency).unwrap().body());
    assert_seed_is_found(&day);
}

#[test]
fn attacker_opens_a_cell_without_blinding() {
    let mut day = HONEST.clone();
    let leaf = day.find(|_, body: &BallotBatch| body.cells.iter().any(|cell| cell.papers == 1));
    day.rewrite(leaf, |body: &mut BallotBatch| {
        let cell = body.cells.iter_mut().find(|cell| cell.papers == 1).unwrap();
        cell.commitment = commit(&Counts::new(vec![0, 1]).unwrap(), &Blinding::from_canonical_bytes([0; 32]).unwrap());
    });
    let report = all(&day, false);
    assert!(report.how.contains("no blinding"), "{report}");
}

/// Returns the record in which a holder publishes the sum of its shares of the cells in `set`.
fn sum_shares(dry: &DryRun, holder: u8, set: &ReleaseSet) -> Release {
    let secret = HolderSecret::from_seed(&DryRun::share_seed(holder));
    let holders = dry.state.holder_set().unwrap();
    let mut sum = Share::zero(dry.world.population.positions(set.constituency));
    for cell in &set.cells {
        let leaf = &dry.leaves[cell.proof_leaf as usize];
        let body = Content::decode_as::<CellProof>(&signed(leaf).parse().unwrap()).unwrap();
        let ciphertext = body.ciphertext(&leaf.confidential, holder).unwrap();
        let shares = secret.decrypt_shares(&holders, cell.unit, &body.proof, ciphertext).unwrap();
        let index = body.proof.cells.iter().position(|proven| proven.constituency == set.constituency).unwrap();
        sum.add(&shares[index]).unwrap();
    }
    let item = ReleaseItem { constituency: set.constituency, set: Maybe(None), sum: sum.reveal().0 };
    Release { step: ReleaseStep::Sum.code(), items: vec![item] }
}

/// Honest holders refuse to open a total again without an annulled unit's few ballots.
#[test]
fn attacker_subtracts_two_totals_that_differ_by_one_unit() {
    let mut day = HONEST.clone();
    let mut set = (1..=30).find_map(|constituency| HONEST.dry.state.opened_total(constituency)).unwrap().0.clone();
    let annulled = set.cells.remove(0).unit;
    day.append(7, Scope::Unit(annulled), &legal_act("1", Issuer::Central, ActEffect::Annul));
    for holder in [2, 3] {
        day.append(holder, Scope::Election, &sum_shares(&HONEST.dry, holder, &set));
    }
    let report = all(&day, false);
    assert!(report.how.contains("one total less another"), "{report}");
}

#[test]
fn attacker_finds_a_jammed_ballot_in_a_scanners_opening_but_not_in_the_notice_that_replaces_it() {
    for is_swapped in [false, true] {
        let mut day = HONEST.clone();
        let scanned = HONEST.dry.state.unit(UNIT).unwrap().own_opening.clone().unwrap();
        let other = scanned.iter().position(|votes| votes.abs_diff(scanned[0]) > 1).unwrap();
        let mut hand = scanned.clone();
        hand[0] += 1;
        hand.swap(0, if is_swapped { other } else { 0 });
        assert_eq!(ProtocolNotice::is_needed_for(&scanned, &hand), is_swapped);
        let leaf = day.find(|record, body: &Protocol| record.scope == Scope::Unit(UNIT) && !body.counts.is_empty());
        day.rewrite(leaf, |body: &mut Protocol| body.counts = hand);
        let opened = all(&day, false);
        assert!(opened.how.contains("a hand count less its scanner's"), "{opened}");

        let opening = day.find(|record, _: &TotalOpening| record.scope == Scope::Unit(UNIT));
        if is_swapped {
            day.append(7, Scope::Unit(UNIT), &ProtocolNotice::SCANNER_DIFFERS);
        }
        day.entries[opening].clear();
        let withheld = all(&day, true);
        assert!(withheld.is_secret(), "{withheld}");
    }
}

#[test]
fn attacker_reads_votes_from_an_observers_copy_of_three_ballots() {
    let mut day = HONEST.clone();
    let copy = Countersign {
        target: Maybe(None),
        finding: CountersignFinding::Copy.code(),
        lines: vec![],
        counts: vec![2, 0, 1],
        photo: Maybe(None),
    };
    day.append(7, Scope::Unit(UnitId { station: 2, unit: 1 }), &copy);
    let report = all(&day, false);
    assert!(report.how.contains("published"), "{report}");
}

#[test]
fn attacker_identifies_abstainers_from_a_roll_of_unkeyed_hashes() {
    let mut day = HONEST.clone();
    let voters: Vec<u64> = day.dry.world.population.roll(1).collect();
    let leaf = day.find(|record, _: &RollChunk| record.scope == Scope::Station(1));
    let plain = |voter: &u64| RollLeaf(*blake3::hash(number(*voter).as_bytes()).as_bytes().first_chunk().unwrap());
    let leaves: BTreeSet<RollLeaf> = voters.iter().map(plain).collect();
    day.rewrite(leaf, |body: &mut RollChunk| body.leaves = leaves.iter().flat_map(|leaf| leaf.0).collect());
    let report = all(&day, false);
    assert!(report.abstainers_named > 0, "{report}");
}

#[test]
fn attacker_finds_a_plaintext_voter_tag() {
    let mut day = HONEST.clone();
    let tag = day.dry.world.tag(Voter(5));
    leak_in_protocol(&mut day, tag.0);
    assert_eq!(all(&day, false).tags_in_the_clear, 1);
}
