//! A follower returns only sound ledgers, each of which extends the one before.

use crate::prelude::*;
use copy::{CheckpointArchive, MemoryCopy};
use tamga_ledger::audit::Check;
use tamga_test_election::doubts::counted;
use tamga_verify::source::DirectorySource;
use tamga_verify::verify::{AuditCache, FollowError, Follower, SoundLedger};

/// Returns a follower of each kind.
fn create_followers(election: ElectionId) -> [Follower; 4] {
    let cache = || Some(AuditCache::new(Arc::new(MemDisk::default()), Path::new("/cache")));
    [
        Follower::new(election),
        Follower::with_entries(election, |_| false, cache()),
        Follower::with_full_audit(election, None),
        Follower::with_full_audit(election, cache()),
    ]
}

fn catch_up(follower: &mut Follower, copies: &[&MemoryCopy]) -> Result<SoundLedger, FollowError> {
    follower.catch_up(copies.iter().map(|copy| *copy as &dyn Source), |_, _| {})
}

/// Returns copies of one ledger, before and after three more reports. The ledger's clock first moves by `delay_ms`.
fn grow_ledger(delay_ms: u64) -> (MemoryCopy, MemoryCopy) {
    let mut world = World::newest().opened();
    let mut published = CheckpointArchive::new();
    copy::publish(&world, &mut published);
    let early = MemoryCopy::new(&world, &published);
    world.time_ms += delay_ms;
    phase_filler(&mut world, 3);
    (early, MemoryCopy::new(&world, &published))
}

fn alter_last_entry(copy: &MemoryCopy) -> MemoryCopy {
    let (file, offset, length) = copy.offset("entries", copy.size - 1);
    copy.flipped(&file, offset + length / 2, 0)
}

#[test]
fn false_declaration_is_only_a_warning() {
    let mut world = counted(6, &[9, 3, 0, 0, 0]);
    let declaration = legal_act("2", Issuer::Central, ActEffect::Elect { positions: vec![2] });
    assert!(world.by_organisations(&[1], Scope::Constituency(1), &declaration).is_accepted());
    let folder = TempDir::new().unwrap();
    world.write_copy(folder.path());
    let source = DirectorySource::new(Arc::new(OsDisk), folder.path());
    for mut follower in create_followers(world.state.election_id()) {
        let ledger = follower.catch_up([&source as &dyn Source], |_, _| {}).unwrap();
        assert_eq!(ledger.state().head(), world.state.head());
        assert_eq!(ledger.warnings().iter().map(|finding| finding.check).collect::<Vec<_>>(), [Check::OutcomeFalse]);
    }
}

#[test]
fn source_that_lags_or_fails_is_passed_over() {
    let (early, late) = grow_ledger(0);
    let altered = alter_last_entry(&late);
    let empty = MemoryCopy { files: BTreeMap::new(), ..late };
    for mut follower in create_followers(late.election) {
        assert_eq!(catch_up(&mut follower, &[&empty, &early, &late]).unwrap().state().size().get(), early.size);
        assert!(matches!(catch_up(&mut follower, &[&altered, &empty]), Err(FollowError::Unsound(_))));
        assert_eq!(catch_up(&mut follower, &[&altered, &late]).unwrap().state().size().get(), late.size);
        assert!(catch_up(&mut follower, &[&early]).unwrap_err().is_lagging());
        assert_eq!(catch_up(&mut follower, &[&early, &late]).unwrap().state().size().get(), late.size);
    }
}

#[test]
fn fork_is_refused_however_often_it_is_offered() {
    let (_, ledger) = grow_ledger(0);
    let (_, fork) = grow_ledger(1);
    for mut follower in create_followers(ledger.election) {
        let head = catch_up(&mut follower, &[&ledger]).unwrap().state().head();
        for _ in 0..3 {
            let error = catch_up(&mut follower, &[&fork]).unwrap_err();
            let is_split = match &error {
                FollowError::Verify(error) => matches!(error, VerifyError::NotExtended { .. }),
                FollowError::Unsound(failed) => failed.report.findings.iter().any(|one| one.check == Check::SplitView),
            };
            assert!(is_split, "{error}");
        }
        assert_eq!(catch_up(&mut follower, &[&ledger]).unwrap().state().head(), head);
    }
}

#[test]
fn only_audited_entries_are_handed_out() {
    let (early, late) = grow_ledger(0);
    let mut follower = Follower::with_entries(late.election, |_| true, None);
    let mut take_leaves = |copy: &MemoryCopy| -> Vec<u64> {
        let _ = catch_up(&mut follower, &[copy]);
        follower.take_entries().into_iter().map(|(leaf, _)| leaf).collect()
    };
    assert_eq!(take_leaves(&alter_last_entry(&late)), [0; 0]);
    assert_eq!(take_leaves(&early), Vec::from_iter(0..early.size));
    assert_eq!(take_leaves(&late), Vec::from_iter(early.size..late.size));
    assert_eq!(take_leaves(&late), [0; 0]);
}
