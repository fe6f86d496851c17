//! Stations prove their hidden cells, and holders open the totals, under rules version 4.
//!
//! Stations 1 to 7 each count four ballots of visitors from constituency 2. A total needs ten ballots.

use crate::prelude::*;
use tamga_author::author::{AuthorError, SignedSet, embargo_end_ms};
use tamga_author::counting::{Opening, ShareRecipients, hide_cells};
use tamga_author::holder::{Concern, Holder, HolderKeys, Round, ShareHolderError, TotalStage, list_short_units};
use tamga_keys::{Key, Passphrase, Passphrases, destroy_share_key};
use tamga_ledger::definition::EmbargoRule;
use tamga_ledger::hidden::{CellOpening, forge};
use tamga_ledger::judge::RULES_VERSION;
use tamga_ledger::kinds::{Cell, CellProof, Content};
use tamga_platform::disk::Disk as _;
use tamga_test_election::older_rules::CLOSES_MS;
use tamga_test_election::{EMBARGO_MS, World, id, key, public, signed, unit};

const CLEAN: Verdict = Verdict::Accepted(Vec::new());
const STATIONS: std::ops::RangeInclusive<u32> = 1..=7;
const HOME: u32 = 8;

fn keys(number: u8) -> HolderKeys {
    HolderKeys::new(Key::Memory(Box::new(key(900 + u32::from(number)))), &[number; 32])
}

/// Returns a station's counts for constituency 2. They differ between stations, so a wrong set gives a wrong total.
fn counts(station: u32) -> Vec<u64> {
    let mut counts = vec![2, 0, 0, 0, 0];
    counts[station as usize % 5] += 1;
    counts[station as usize % 3] += 1;
    counts
}

fn total(stations: impl Iterator<Item = u32>) -> Vec<u64> {
    stations.map(counts).fold(vec![0; 5], |sum, counts| sum.iter().zip(counts).map(|(a, b)| a + b).collect())
}

struct TestElection {
    world: World,
    scribe: RecordBuilder,
    disk: MemDisk,
}

impl TestElection {
    /// Returns an election whose stations have closed. The voting is not sealed yet.
    fn closed() -> Self {
        Self::closed_under(RULES_VERSION)
    }

    fn closed_under(rules: u32) -> Self {
        let mut plan = Plan4::newest();
        plan.founding.rules = rules;
        plan.founding.stations = STATIONS.map(|station| (station, 0, 1)).chain([(HOME, 0, 2)]).collect();
        let world = World::enrolled_4(&plan);
        let scribe = RecordBuilder::new(world.state.election_id(), Arc::new(SeededEntropy::new(1)));
        let mut election = Self { world, scribe, disk: MemDisk::default() };
        election.appoint_holders();
        let world = &mut election.world;
        assert_eq!(world.seal(Stage::Roll), CLEAN);
        for station in STATIONS {
            assert_eq!(world.report(unit(station), Phase::Open, Counters::default()), CLEAN);
            world.admit(station, HOME, (station - 1) * 4..station * 4);
        }
        STATIONS.for_each(|station| world.close_4(station, [0, 4]));
        election
    }

    /// Returns an election whose voting is sealed, and in which these stations have proven their protocols.
    fn counted(stations: impl Iterator<Item = u32>) -> Self {
        let mut election = Self::closed();
        assert!(election.world.seal_voting_4().is_accepted());
        stations.for_each(|station| election.count(station));
        election
    }

    fn appoint_holders(&mut self) {
        let card = |number: u8| keys(number).card(self.scribe.election(), &format!("org{number}")).unwrap();
        let organisations = [1, 2, 3].map(record_key);
        self.scribe.resume(id(&organisations[0]), self.world.sequence);
        let draft = self.scribe.draft_holders(&organisations.each_ref().map(public), 2, &[1, 2, 3].map(card));
        assert_eq!(self.submit(&draft.unwrap().sign(&organisations.each_ref()).unwrap()), CLEAN);
        for number in 1..=3 {
            assert!(self.world.state.untested_holders().contains(&number));
            let statement = self.holder(number).key_test(&self.scribe, &self.world.state).unwrap();
            assert_eq!(self.submit(&statement), CLEAN);
        }
    }

    /// Submits a record of the record builder, and keeps the world's own sequence numbers ahead of it.
    fn submit(&mut self, submission: &Submission) -> Verdict {
        self.world.sequence = self.world.sequence.max(submission.signed.parse().unwrap().sequence);
        self.world.submit(submission)
    }

    fn hide(&self, station: u32, counts: &CountsByConstituency) -> (Vec<Cell>, Vec<Opening>) {
        let definition = self.world.state.definition();
        hide_cells(&UnitSeed::new([7; 32]), self.scribe.election(), unit(station), definition, counts, None).unwrap()
    }

    fn file_protocol(&mut self, station: u32) -> Vec<Opening> {
        let (cells, openings) = self.hide(station, &[(2, counts(station))].into());
        let protocol = Protocol { cells, ..protocol_4(station, &[], &[]) };
        assert_eq!(self.world.file_protocol(station, &protocol), CLEAN);
        self.scribe.resume(id(&members(station)[0]), self.world.sequence);
        openings
    }

    fn recipients(&self) -> ShareRecipients {
        ShareRecipients::from_state(&self.world.state).unwrap()
    }

    fn prove(&mut self, station: u32, openings: &[Opening]) {
        let keys = members(station);
        for proof in self.scribe.cell_proofs(&keys.each_ref(), unit(station), &self.recipients(), openings).unwrap() {
            assert_eq!(self.submit(&proof), CLEAN);
        }
    }

    fn count(&mut self, station: u32) {
        let openings = self.file_protocol(station);
        self.prove(station, &openings);
    }

    fn count_as(&mut self, station: u32, counts: [u64; 5]) {
        let (cells, openings) = self.hide(station, &[(2, counts.to_vec())].into());
        let protocol = Protocol { cells, ..protocol_4(station, &[], &[]) };
        assert!(self.world.file_protocol(station, &protocol).is_accepted());
        self.scribe.resume(id(&members(station)[0]), self.world.sequence);
        self.prove(station, &openings);
    }

    /// Files a valid proof whose share for holder 1 is invalid.
    fn count_with_bad_share(&mut self, station: u32) -> Vec<Opening> {
        let openings = self.file_protocol(station);
        let cells = [CellOpening::new(2, &openings[0].counts, &openings[0].blinding)];
        let holders = self.world.state.holder_set().unwrap();
        let proven = forge::prove_with_bad_share(&holders, unit(station), &cells, &[1; 32], 1).unwrap();
        let keys = members(station);
        let draft = self.scribe.draft_proven(&keys.each_ref().map(public), unit(station), &self.recipients(), proven);
        assert_eq!(self.submit(&draft.unwrap().sign(&keys.each_ref()).unwrap()), CLEAN);
        openings
    }

    fn annul(&mut self, station: u32) {
        let act = legal_act(&station.to_string(), Issuer::Central, ActEffect::Annul);
        assert!(self.world.by_organisations(&[1], Scope::Station(station), &act).is_accepted());
    }

    fn open_holder(&self, number: u8) -> Result<Holder, ShareHolderError> {
        let folder = format!("/holder{number}");
        Holder::open(keys(number), &self.world.state, Arc::new(self.disk.clone()), Path::new(&folder))
    }

    fn holder(&self, number: u8) -> Holder {
        self.open_holder(number).unwrap()
    }

    fn fetch(&self, holder: &mut Holder) {
        let number = holder.number(&self.world.state).unwrap();
        for wanted in holder.wanted(&self.world.state) {
            let leaf = &self.world.leaves[wanted.leaf as usize];
            let record = signed(leaf);
            let body = Content::decode_as::<CellProof>(&record.parse().unwrap()).unwrap();
            holder.receive(&self.world.state, &record, body.ciphertext(&leaf.confidential, number).unwrap()).unwrap();
        }
    }

    /// Starts a holder afresh and plans one round. Returns it with the concerns, which all get this `answer`.
    fn plan(&self, number: u8, answer: bool) -> (Round, Vec<Concern>) {
        let mut holder = self.holder(number);
        self.fetch(&mut holder);
        let mut asked = Vec::new();
        let mut confirm = |concerns: &[Concern]| {
            asked.extend_from_slice(concerns);
            answer
        };
        let round = holder.next_round(&self.scribe, &self.world.state, self.world.time_ms, &mut confirm).unwrap();
        (round, asked)
    }

    /// Lets these holders take turns, and confirms everything. Returns the concerns.
    fn take_turns(&mut self, holders: &[u8]) -> Vec<Concern> {
        let mut concerns = Vec::new();
        for number in holders {
            let (round, asked) = self.plan(*number, true);
            concerns.extend(asked);
            round.records.iter().for_each(|record| assert!(self.submit(record).is_accepted()));
        }
        concerns
    }

    fn opened(&self) -> Option<Vec<u64>> {
        self.world.state.opened_total(2).map(|(_, total)| total.counts.clone())
    }
}

fn stages(round: &Round) -> Vec<TotalStage> {
    round.totals.iter().map(|total| total.stage.clone()).collect()
}

fn units(stations: impl Iterator<Item = u32>) -> Vec<UnitId> {
    stations.map(unit).collect()
}

#[test]
fn two_holders_open_the_total_although_they_restart_after_every_step() {
    let mut election = TestElection::counted(STATIONS);
    assert_eq!(election.take_turns(&[1, 1, 1]), []);
    let (alone, _) = election.plan(1, true);
    assert_eq!(stages(&alone), [TotalStage::NothingHidden, TotalStage::AwaitingApprovals]);
    assert!(alone.records.is_empty() && !alone.is_finished());

    assert_eq!(election.take_turns(&[3, 3]), []);
    assert_eq!(election.opened(), None, "one sum opens nothing");
    election.take_turns(&[1]);
    assert_eq!(election.opened(), Some(total(STATIONS)));
    for number in 1..=3 {
        let (round, _) = election.plan(number, true);
        assert!(round.records.is_empty() && round.is_finished() && round.is_complete());
    }
}

#[test]
fn holder_waits_for_the_voting_seal_and_for_the_embargo_to_end_by_its_own_clock() {
    let mut election = TestElection::closed();
    election.world.time_ms = EMBARGO_MS;
    STATIONS.for_each(|station| election.count(station));
    assert_eq!(stages(&election.plan(1, true).0)[1], TotalStage::Premature);
    assert!(election.world.seal_voting_4().is_accepted());
    election.take_turns(&[1, 1, 2]);

    let mut holder = election.holder(1);
    election.fetch(&mut holder);
    let round = holder.next_round(&election.scribe, &election.world.state, EMBARGO_MS - 1, &mut |_| true).unwrap();
    assert!(round.records.is_empty() && !round.is_complete());
}

#[test]
fn too_few_ballots_are_never_released() {
    let election = TestElection::counted(1..=2);
    let (round, _) = election.plan(1, true);
    assert_eq!(stages(&round)[1], TotalStage::TooSmall);
    assert!(round.records.is_empty() && !round.is_complete(), "five protocols are still missing");
}

#[test]
fn an_invalid_share_names_its_unit_and_stops_only_that_holder() {
    let mut election = TestElection::counted(1..=6);
    election.count_with_bad_share(7);
    let (round, _) = election.plan(1, true);
    assert_eq!(stages(&round)[1], TotalStage::SharesMissing { units: vec![unit(7)] });
    assert!(round.records.is_empty(), "it neither approves nor complains by itself");
    election.take_turns(&[2, 2, 3, 2, 3]);
    assert_eq!(election.opened(), Some(total(STATIONS)));
}

#[test]
fn a_complaint_excludes_a_proof_until_the_station_sends_a_new_one() {
    let mut election = TestElection::counted(1..=6);
    let openings = election.count_with_bad_share(7);
    let mut holder = election.holder(1);
    election.fetch(&mut holder);
    let [fault] = holder.faults(&election.world.state)[..] else { panic!("expected one fault") };
    assert_eq!((fault.unit, holder.valid_proofs(&election.world.state)), (unit(7), 6));
    let honest = election.world.state.cell_proofs(unit(1)).next().unwrap().id;
    let unfounded = holder.complain(&election.scribe, &election.world.state, &honest);
    assert!(matches!(unfounded, Err(ShareHolderError::NoFault(_))));

    let complaint = holder.complain(&election.scribe, &election.world.state, &fault.record).unwrap();
    drop(holder);
    assert!(election.submit(&complaint).is_accepted());
    let outstanding = Concern::Outstanding { protocols: vec![], recounts: vec![], proofs: vec![unit(7)] };
    assert_eq!(election.plan(2, false).1, [outstanding]);

    election.prove(7, &openings);
    assert_eq!(election.take_turns(&[1, 1, 2, 1, 2]), []);
    assert_eq!(election.opened(), Some(total(STATIONS)));
}

#[test]
fn a_cheated_holder_takes_over_from_one_that_approved_and_vanished() {
    let mut election = TestElection::counted(1..=6);
    election.count_with_bad_share(7);
    election.take_turns(&[2, 2, 3, 2]);
    assert_eq!(stages(&election.plan(2, true).0)[1], TotalStage::AwaitingSums);
    assert_eq!(stages(&election.plan(1, true).0)[1], TotalStage::SharesMissing { units: vec![unit(7)] });

    let mut holder = election.holder(1);
    election.fetch(&mut holder);
    let record = holder.faults(&election.world.state)[0].record;
    let complaint = holder.complain(&election.scribe, &election.world.state, &record).unwrap();
    drop(holder);
    assert!(election.submit(&complaint).is_accepted());
    let (declined, asked) = election.plan(2, false);
    assert!(declined.records.is_empty());
    assert_eq!(asked.last(), Some(&Concern::Repair { constituency: 2, removed: vec![unit(7)] }));
    election.take_turns(&[1, 1, 2, 1, 2]);
    assert_eq!(election.opened(), Some(total(1..=6)));
}

#[test]
fn the_share_key_is_only_applied_to_accepted_proofs_and_their_own_ciphertexts() {
    let mut election = TestElection::counted(1..=1);
    let mut holder = election.holder(1);
    let leaf = election.world.leaves.last().unwrap().clone();
    let altered = holder.receive(&election.world.state, &signed(&leaf), &[0; 208]);
    assert!(matches!(altered, Err(ShareHolderError::Hidden(_))), "a node's fault is not the station's");

    let openings = election.file_protocol(2);
    let keys = members(2);
    let unsent = election.scribe.cell_proofs(&keys.each_ref(), unit(2), &election.recipients(), &openings).unwrap();
    let body = Content::decode_as::<CellProof>(&unsent[0].signed.parse().unwrap()).unwrap();
    let ciphertext = body.ciphertext(&unsent[0].confidential, 1).unwrap();
    let unknown = holder.receive(&election.world.state, &unsent[0].signed, ciphertext);
    assert!(matches!(unknown, Err(ShareHolderError::UnknownProof(_))));
    assert!(holder.faults(&election.world.state).is_empty() && holder.wanted(&election.world.state).len() == 1);
}

#[test]
fn missing_protocols_and_a_second_release_need_the_operators_confirmation() {
    let mut election = TestElection::counted(1..=4);
    let (declined, asked) = election.plan(1, false);
    assert_eq!(asked, [Concern::Outstanding { protocols: units(5..=7), recounts: vec![], proofs: vec![] }]);
    assert!(declined.records.is_empty() && stages(&declined)[1] == TotalStage::Unconfirmed);
    election.take_turns(&[1, 1, 2, 1, 2]);
    assert_eq!(election.opened(), Some(total(1..=4)));

    election.count(5);
    assert!(election.plan(1, true).0.records.is_empty(), "the difference would be station 5's cell");
    (6..=7).for_each(|station| election.count(station));
    let (declined, asked) = election.plan(3, false);
    let second = Concern::SecondRelease {
        constituency: 2,
        added: units(5..=7),
        removed: vec![],
        corrected: vec![],
        acts: vec![],
    };
    assert!(declined.records.is_empty());
    assert_eq!(asked, [second]);
    election.take_turns(&[3, 3, 2, 3, 2]);
    assert_eq!(election.opened(), Some(total(STATIONS)));
}

#[test]
fn holders_open_an_ordered_sum_only_if_a_seat_depends_on_it() {
    for (early, is_decisive) in [([2, 1, 1, 0, 0], true), ([3, 1, 0, 0, 0], false)] {
        let mut election = TestElection::closed();
        assert!(election.world.seal_voting_4().is_accepted());
        (1..=4).for_each(|station| election.count_as(station, early));
        election.take_turns(&[1, 1, 2, 1, 2]);
        (5..=6).for_each(|station| election.count_as(station, [0, 0, 5, 0, 0]));
        election.annul(7);
        election.annul(HOME);
        assert_eq!(stages(&election.plan(1, true).0)[1], TotalStage::Opened);
        let act = legal_act("sum", Issuer::Court, ActEffect::OpenSum);
        assert_eq!(election.world.by_organisations(&[2, 3, 4], Scope::Constituency(2), &act), CLEAN);

        let (round, asked) = election.plan(1, false);
        if is_decisive {
            assert!(matches!(asked.last(), Some(Concern::FurtherSum { added, .. }) if *added == units(5..=6)));
            election.take_turns(&[1, 1, 2, 1, 2]);
            assert_eq!(election.opened(), Some(vec![8, 4, 14, 0, 0]));
        } else {
            assert_eq!(stages(&round)[1], TotalStage::NotDecisive);
        }
    }
}

#[test]
fn unit_with_a_blank_pile_is_listed_as_short() {
    let mut election = TestElection::counted(1..=1);
    election.count_as(2, [2, 0, 0, 0, 0]);
    assert!(election.world.file_protocol(3, &protocol_4(3, &[], &[(1, [0; 5]), (2, [0; 5])])).is_accepted());
    assert_eq!(list_short_units(&election.world.state, &election.world.state.legal()), [unit(3)]);
}

#[test]
fn annulments_that_remove_more_than_a_tenth_need_the_operator() {
    let mut election = TestElection::counted(STATIONS);
    election.annul(7);
    let acts = vec![election.world.leaves.len() as u64 - 1];
    let (round, asked) = election.plan(1, false);
    let units = vec![unit(7)];
    assert_eq!(asked, [Concern::Annulments { constituency: 2, annulled_ballots: 4, hidden_ballots: 28, units, acts }]);
    assert!(round.records.is_empty());
}

#[test]
fn units_that_are_annulled_before_they_file_are_measured_by_their_voters() {
    let mut election = TestElection::counted(1..=6);
    election.annul(7);
    let acts = vec![election.world.leaves.len() as u64 - 1];
    let units = vec![unit(7)];
    let expected = Concern::Annulments { constituency: 2, annulled_ballots: 4, hidden_ballots: 28, units, acts };
    assert_eq!(election.plan(1, false).1, [expected]);
}

#[test]
fn a_holder_refuses_a_release_that_annulments_have_narrowed_to_two_stations() {
    // Later rules refuse a release of two stations by themselves.
    let mut election = TestElection::closed_under(4);
    assert!(election.world.seal_voting_4().is_accepted());
    // With the allowance of two ballots, two stations reach the minimum of ten.
    (1..=2).for_each(|station| election.count_as(station, [3, 2, 0, 0, 0]));
    assert_eq!(stages(&election.plan(1, true).0)[1], TotalStage::Submitting, "nothing is annulled yet");
    (3..=7).for_each(|station| election.annul(station));
    let (round, _) = election.plan(1, true);
    assert_eq!(stages(&round)[1], TotalStage::Narrowed);
    assert!(round.records.is_empty() && round.is_finished() && !round.is_complete());
}

#[test]
fn the_journal_stops_a_second_sum_after_the_ledger_has_lost_the_first_release() {
    let mut election = TestElection::counted(STATIONS);
    let before = (election.world.state.clone(), election.world.leaves.clone());
    election.take_turns(&[1, 1, 2]);
    assert_eq!(election.plan(1, true).0.records.len(), 1, "this sum reaches a node, but never the ledger");

    // A new cluster epoch drops the release, and the commission annuls one station.
    (election.world.state, election.world.leaves) = before;
    election.annul(7);
    election.take_turns(&[2, 2, 3]);
    let (round, _) = election.plan(1, true);
    assert_eq!(stages(&round)[1], TotalStage::JournalConflict);
    assert!(round.records.is_empty());

    let path = Path::new("/holder1/journal");
    let mut journal = election.disk.read(path, 1 << 20).unwrap();
    *journal.last_mut().unwrap() ^= 1;
    election.disk.replace(path, &journal).unwrap();
    assert!(matches!(election.open_holder(1), Err(ShareHolderError::JournalDamaged(_))));
    assert!(matches!(election.open_holder(4), Err(ShareHolderError::NotAHolder)));

    // A damaged key is still a valid key. Its own file must be named, whatever the journal looks like.
    for (signing, share_seed, file) in [(904, 1, "record.key"), (901, 4, "share.key"), (901, 2, "share.key")] {
        let keys = HolderKeys::new(Key::Memory(Box::new(key(signing))), &[share_seed; 32]);
        let folder = Path::new("/holder1");
        let opened = Holder::open(keys, &election.world.state, Arc::new(election.disk.clone()), folder);
        assert!(matches!(opened, Err(ShareHolderError::KeyDiffers(path)) if path == folder.join(file)), "{file}");
    }
}

#[test]
fn a_correction_changes_only_the_blindings_of_the_cells_that_it_changes() {
    let election = TestElection::closed();
    let (first, first_openings) = election.hide(1, &[(1, counts(1)), (2, counts(2))].into());
    let (second, second_openings) = election.hide(1, &[(1, counts(1)), (2, counts(3))].into());
    assert_eq!(first[0], second[0]);
    assert_ne!(first_openings[1].blinding, second_openings[1].blinding);
    assert_ne!(first[0], election.hide(2, &[(1, counts(1))].into()).0[0], "another unit with the same seed");
}

#[test]
fn a_set_of_drafts_carries_its_shares_to_signers_in_different_places() {
    let mut election = TestElection::counted(1..=1);
    let openings = election.file_protocol(2);
    let keys = members(2);
    let drafts =
        election.scribe.draft_cell_proofs(&keys.each_ref().map(public), unit(2), &election.recipients(), &openings);
    let mut file = DraftSet::new(drafts.unwrap()).unwrap().to_bytes();
    let set = DraftSet::from_bytes(&file).unwrap().unwrap();
    let signatures = keys.each_ref().map(|key| set.sign_with(key).unwrap());
    assert!(matches!(set.clone().merge(&signatures[..1]), Err(AuthorError::ShareMissing(_))));
    let signed = SignedSet::from_bytes(&set.merge(&signatures).unwrap().to_bytes()).unwrap().unwrap();
    assert_eq!(election.submit(&signed.submissions()[0]), CLEAN);

    *file.last_mut().unwrap() ^= 1;
    assert!(DraftSet::from_bytes(&file).unwrap().is_err(), "an altered share must not be signed");
}

#[test]
fn authors_compute_the_same_embargo_as_the_ledger() {
    for rule in [EmbargoRule::LastStation, EmbargoRule::OwnStation] {
        let mut plan = Plan4::newest();
        plan.choices().embargo = rule;
        let mut world = World::enrolled_4(&plan);
        let extension = legal_act("1", Issuer::Central, ActEffect::Extend { until_ms: CLOSES_MS + 500_000 });
        assert!(world.by_organisations(&[1], Scope::Station(2), &extension).is_accepted());
        let state = &world.state;
        for scope in [Scope::Election, Scope::Unit(unit(1)), Scope::Unit(unit(2))] {
            let end_ms =
                embargo_end_ms(state.election().unwrap(), state.definition(), state.acts(), scope, world.time_ms);
            assert_eq!(end_ms, state.embargo_end_ms(scope, world.time_ms), "{rule:?} {scope:?}");
        }
    }
}

#[test]
fn a_share_key_is_encrypted_at_rest_and_can_be_destroyed() {
    const WORDS: &str = "six words that nobody else knows";
    let disk = MemDisk::default();
    let folder = Path::new("/holder");
    disk.create_dir_all(folder).unwrap();
    let entropy = SeededEntropy::new(3);
    let created = HolderKeys::create(&disk, folder, Some(&Passphrase::new(WORDS)), &entropy).unwrap();
    assert!(HolderKeys::create(&disk, folder, None, &entropy).is_err(), "keys are never replaced");
    assert!(tamga_keys::read_share_key(&disk, folder, &Passphrases::nowhere()).is_err());

    let election = ElectionId([1; 32]);
    let read = HolderKeys::read(&disk, folder, &Passphrases::fixed(WORDS)).unwrap();
    assert_eq!(read.card(&election, "a").unwrap().encryption_key, created.card(&election, "a").unwrap().encryption_key);
    destroy_share_key(&disk, folder).unwrap();
    assert_eq!(disk.list(folder).unwrap(), ["record.key"]);
}
