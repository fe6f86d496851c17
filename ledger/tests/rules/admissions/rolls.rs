//! Tests the roll: sealing it before voting, late additions, and voters who are on several stations' rolls.

use crate::prelude::*;
use crate::rules::check_story_with_more_indexes;
use crate::verdicts::flagged;
use tamga_ledger::ids::RollLeaf;
use tamga_platform::sim_disk::SimDisk;

fn chunk(leaves: &[RollLeaf]) -> RollChunk {
    let mut sorted = leaves.to_vec();
    sorted.sort();
    let leaves = sorted.iter().flat_map(|leaf| leaf.0).collect();
    RollChunk { list_version: 1, number: 0, chunks: 1, total: sorted.len() as u32, leaves }
}

pub(crate) fn amend(world: &mut World, basis: AmendmentBasis, removed: &[u32], added: &[u32]) -> Verdict {
    let leaves = |voters: &[u32]| {
        let mut leaves: Vec<RollLeaf> = voters.iter().map(|voter| tag(*voter).roll_leaf()).collect();
        leaves.sort();
        leaves.iter().flat_map(|leaf| leaf.0).collect()
    };
    let total = world.state.roll(1).unwrap().total() + added.len() as u32 - removed.len() as u32;
    let removed = leaves(removed);
    let added = leaves(added);
    let body = RollAmendment { list_version: 1, basis: basis.code(), document: Maybe(None), removed, added, total };
    world.record(Scope::Station(1), &[&registry_key()], &body)
}

/// SECURITY.md and docs/design/rules.md both promise that nobody votes until the roll is sealed.
#[test]
fn nobody_votes_before_the_roll_is_sealed() {
    let mut world = World::enrolled_2();
    assert_eq!(world.phase(1, Phase::Open, Counters::default()), refused(Refusal::RollNotSealed));
    assert_eq!(world.identify(1, 1, voter(1, 0)), refused(Refusal::UnitNotOpen));
    let offline = world.identification_with(1, 1, voter(1, 0), 0, vec![]);
    assert_eq!(world.submit(&offline), refused(Refusal::UnitNotOpen));

    assert_eq!(world.seal(Stage::Roll), clean());
    assert_eq!(world.phase(1, Phase::Open, Counters::default()), clean());
    assert_eq!(world.identify(1, 1, voter(1, 0)), clean());
    check_story_with_more_indexes(&world);
}

/// Voters who were left out by mistake can vote on the day, and their number is public.
#[test]
fn sealed_roll_accepts_omitted_voters_but_no_removals() {
    let mut world = World::open_2(&[]);
    let closed = refused(Refusal::StageClosed);
    assert_eq!(amend(&mut world, AmendmentBasis::Corrected, &[], &[501]), closed, "not for this reason");
    assert_eq!(amend(&mut world, AmendmentBasis::LeftOut, &[voter(1, 0)], &[501]), closed, "nobody is struck off");
    assert_eq!(amend(&mut world, AmendmentBasis::LeftOut, &[], &[voter(3, 1)]), refused(Refusal::RollLeafMisplaced));
    let late = |many| flagged(&[(FlagCode::LateAddition, many)]);
    assert_eq!(amend(&mut world, AmendmentBasis::LeftOut, &[], &[501, 502]), late(2));
    assert_eq!(amend(&mut world, AmendmentBasis::Court, &[], &[503]), late(1));
    assert_eq!(world.state.roll(1).unwrap().additional(), 3);

    // The station's printed list lacks the additions, which must not cause a flag.
    assert_eq!(world.phase(1, Phase::Open, Counters::default()), clean());
    assert_eq!(world.identify(1, 1, 503), clean());
    assert_eq!(world.identify(1, 1, 503), refused(Refusal::AlreadyAdmitted));
    check_story_with_more_indexes(&world);
}

/// A printed list may have either all of the late additions or none. Any other total is flagged.
#[test]
fn printed_list_total_must_match_the_roll_with_or_without_late_additions() {
    for (list_total, due) in [(30, clean()), (31, clean()), (32, flagged(&[(FlagCode::ListTotalDiffers, 0)]))] {
        let mut world = World::open_2(&[]);
        assert!(amend(&mut world, AmendmentBasis::LeftOut, &[], &[501]).is_accepted());
        let body = bare_phase(Phase::Open, list_total, Counters::default());
        assert_eq!(world.by_members(1, &body), due, "{list_total}");
    }
}

#[test]
fn roll_in_a_temporary_file_is_amended_and_admits_each_voter_once() {
    let disk = SimDisk::new(0);
    let mut world = World::enrolled_2();
    world.state.keep_ids_aside(disk.open("/rolls".as_ref(), Open::ReadWrite).unwrap());
    let spilled_leaves = || disk.read("/rolls".as_ref(), u64::MAX).unwrap().len() / RollLeaf::LEN;
    let added: Vec<u32> = (70_000..70_200).collect();
    assert_eq!(amend(&mut world, AmendmentBasis::LeftOut, &[], &added), clean());
    // The test election also judges each record on a clone of the state, which shares the file.
    assert_eq!(spilled_leaves(), 2 * 230);
    assert_eq!(amend(&mut world, AmendmentBasis::LeftOut, &[], &[70_005]), refused(Refusal::RollLeafMisplaced));
    assert_eq!(amend(&mut world, AmendmentBasis::Struck, &[70_199], &[]), clean());
    let twice = tag(70_100).roll_leaf();
    assert_eq!(world.record(Scope::Station(4), &[&registry_key()], &chunk(&[twice])), clean());
    assert_eq!(world.seal(Stage::Roll), flagged(&[(FlagCode::OnSeveralRolls, 1)]));
    assert!(world.phase(1, Phase::Open, Counters::default()).is_accepted());
    assert_eq!(world.identify(1, 1, 70_199), refused(Refusal::NotOnRoll));

    let mut admitted = Vec::new();
    for voter in 70_095..70_105 {
        assert_eq!(world.identify(1, 1, voter), clean());
        admitted.push((tag(voter).roll_leaf(), world.leaves.last().unwrap().index.get()));
        admitted.sort_unstable();
        let before = spilled_leaves();
        assert!(amend(&mut world, AmendmentBasis::Court, &[], &[voter + 1_000]).is_accepted());
        assert_eq!(spilled_leaves() > before, voter <= 70_100, "only the first eight amendments copy the roll");
        assert_eq!(world.identify(1, 1, voter), refused(Refusal::AlreadyAdmitted));
        assert_eq!(world.state.admitted(), admitted);
    }
    assert_eq!(world.state.ids_failure(), None);
}

/// One duplicate in a register of millions must neither stop the election nor give anyone two votes.
#[test]
fn voter_on_several_rolls_can_vote_only_once() {
    for first in [1, 4] {
        let mut world = World::enrolled_2();
        let twice = tag(voter(1, 7)).roll_leaf();
        assert_eq!(world.record(Scope::Station(4), &[&registry_key()], &chunk(&[twice])), clean());
        assert_eq!(world.seal(Stage::Roll), flagged(&[(FlagCode::OnSeveralRolls, 1)]));
        for station in [1, 3] {
            assert_eq!(world.phase(station, Phase::Open, Counters::default()), clean());
        }
        assert_eq!(world.identify(3, first, voter(1, 7)), clean());
        let leaf = world.leaves.last().unwrap().index.get();
        for home in [1, 4] {
            assert_eq!(world.identify(3, home, voter(1, 7)), refused(Refusal::AlreadyAdmitted), "as one of {home}");
            assert_eq!(world.state.roll(home).unwrap().admission(&twice), Some(leaf));
        }
        assert!(world.phase(1, Phase::OfflineStart, Counters::default()).is_accepted());
        let again = world.identification_with(1, 5 - first, voter(1, 7), 0, vec![]);
        let flags = world.submit(&again).flags().to_vec();
        assert!(flags.contains(&Flag::with(FlagCode::OfflineCollision, leaf)), "{flags:?}");
        assert_eq!(world.state.admitted(), [(twice, leaf)], "once in the list of the admitted");
        check_story_with_more_indexes(&world);
    }
}

/// At most 65,536 leaves may be on the rolls of two or more stations.
#[test]
fn a_whole_roll_loaded_twice_is_refused() {
    const MOST: usize = 65_536;
    for (many, due) in
        [(MOST, flagged(&[(FlagCode::OnSeveralRolls, MOST as u64)])), (MOST + 1, refused(Refusal::SealRollsOverlap))]
    {
        let mut world = World::new_2();
        world.define();
        world.register_keys();
        let mut leaves: Vec<RollLeaf> = (0..many as u32).map(|voter| tag(voter).roll_leaf()).collect();
        leaves.sort();
        for station in [1, 2] {
            let parts = leaves.chunks(ROLL_CHUNK_LEAVES_MAX);
            let chunks = parts.len() as u32;
            let total = many as u32;
            for (number, part) in (0..).zip(parts) {
                let body = RollChunk { number, chunks, total, ..chunk(part) };
                assert_eq!(world.record(Scope::Station(station), &[&registry_key()], &body), clean());
            }
        }
        assert_eq!(world.seal(Stage::Roll), due);
    }
}
