//! Replays incidents from past elections, as listed in DOMAIN.
//!
//! Other incidents are tested with their rules: constituency 13 and the woman's seat in `legal`, the replaced scanner
//! in `stations`, broken relations in `rules`, and the regional outage in `simulations/tests/outage`.

use crate::prelude::*;
use tamga_ledger::kinds::{Code, Content, Seal};
use tamga_ledger::tree::Hash;

/// Builds a hand protocol with the shown counts `own`, if any, and a hidden cell for each other constituency, blinded
/// with `seed`.
fn hand(seed: u8, own: &[u64], cells: &[(u32, [u64; 5])]) -> Protocol {
    let papers = own.iter().sum::<u64>();
    let invalid = own.last().copied().unwrap_or(0);
    Protocol { seals: vec![], ..hand_protocol(seed.into(), [30, papers, invalid, papers - invalid], own, cells) }
}

fn correct(world: &mut World, unit: UnitId, body: &Protocol, target: RecordId) -> Verdict {
    world.supersede(Scope::Unit(unit), &members(unit.station), body, Some(target))
}

fn remote_opening(counts: [u64; 5], seeds: &[u8]) -> TotalOpening {
    let cells: Vec<_> = seeds.iter().map(|seed| (u32::from(*seed), 1)).collect();
    opening(1, counts, &cells, Basis::Hand)
}

fn act(number: &str, issuer: Issuer, effect: ActEffect) -> LegalAct {
    LegalAct {
        number: number.into(),
        date: "2025-12-05".into(),
        issuer: issuer.code(),
        issuer_number: 0,
        effect,
        effective_ms: 0,
        final_act: Code::FALSE,
        document: Digest([6; 32]),
    }
}

#[test]
fn protocol_with_a_lost_seed_is_superseded_by_a_recount() {
    let mut world = World::open_1();
    world.time_ms = EMBARGO_MS;
    let none = [0; 5];
    for (station, own, other) in [(1, [8, 2, 1, 1, 0], 2), (2, [0, 9, 2, 0, 1], 2)] {
        assert!(world.by_members(station, &hand(station as u8, &own, &[(other, none)])).is_accepted());
    }
    assert!(world.by_members(3, &hand(3, &[2, 2, 8, 0, 0], &[(1, [1, 0, 0, 0, 0])])).is_accepted());
    let abroad = [(1, [2, 3, 4, 2, 1]), (2, none)];
    assert!(world.by_members(4, &hand(4, &[], &abroad)).is_accepted());
    let lost = world.leaves.last().unwrap().id;

    // The envelope with station 4's seed is lost, so nobody can open the sum, and a guess fails.
    let place = Scope::Constituency(1);
    let commission = record_key(1);
    let total = [3, 3, 4, 2, 1];
    let guess = world.record(place, &[&commission], &remote_opening(total, &[1, 2, 3, 9]));
    assert_eq!(guess, Verdict::Refused(Refusal::OpeningInvalid));
    assert!(!tally(&world.state).constituencies[0].hand.remote_opened);

    // The ballots still exist. A recount under a new seed replaces the protocol, and states the reason.
    let order = act("7", Issuer::Central, ActEffect::Recount);
    assert_eq!(world.record(Scope::Unit(unit(4)), &[&commission], &order), clean());
    let again = Protocol { basis: ProtocolBasis::Recount.code(), explanation: 6, ..hand(40, &[], &abroad) };
    let flags = codes(&correct(&mut world, unit(4), &again, lost));
    assert!(flags.contains(&FlagCode::Correction.number()), "{flags:?}");
    assert!(!flags.contains(&FlagCode::CorrectionUnexplained.number()), "{flags:?}");
    assert_eq!(world.record(place, &[&commission], &remote_opening(total, &[3, 40])), clean());
    let result = &tally(&world.state).constituencies[0];
    assert_eq!(result.hand.counts, [11, 14, 7, 3, 2]);
    assert!(result.seats().positions().is_some(), "{:?}", result.seats());
}

#[test]
fn result_before_a_late_correction_can_still_be_reconstructed() {
    let mut world = World::open_1();
    world.time_ms = EMBARGO_MS;
    world.by_members(1, &hand(1, &[8, 2, 1, 1, 0], &[(2, [0; 5])]));
    let before = world.state.clone();
    world.time_ms += 30 * 3_600_000;
    world.by_members(2, &hand(2, &[0, 9, 2, 0, 1], &[(2, [0; 5])]));
    let late = world.leaves.last().unwrap().id;
    let corrected = Protocol { explanation: 2, ..hand(2, &[9, 0, 2, 0, 1], &[(2, [0; 5])]) };
    let flags = codes(&correct(&mut world, unit(2), &corrected, late));
    assert!(flags.contains(&FlagCode::Correction.number()), "{flags:?}");
    let shown = |state: &State| {
        let hand = tally(state).constituencies[0].hand.clone();
        (hand.coverage.n, hand.coverage.of, hand.counts)
    };
    assert_eq!(shown(&before), (1, 2, vec![8, 2, 1, 1, 0]), "n of N, before it came");
    assert_eq!(shown(&world.state), (2, 2, vec![17, 2, 3, 1, 1]));
    // Replaying the entries restores the intermediate version, because nothing was overwritten.
    let between = world.leaves[..world.leaves.len() - 1].iter().fold(State::empty(), |mut state, leaf| {
        let entry = Entry::from_bytes(&leaf.entry).unwrap();
        let submission = Submission { signed: signed(leaf), confidential: leaf.confidential.clone() };
        let authentic = authenticate(&submission.to_bytes(), &state.election_id(), &state).unwrap();
        state.replay(&entry, &leaf.entry, authentic).unwrap();
        state
    });
    assert_eq!(shown(&between).2, [8, 11, 3, 1, 1]);
}

/// Returns a world in which station 1 has a mobile box, unit 2.
fn with_mobile_box() -> World {
    let mut parts = parts();
    let mut stations: Vec<Station> = codec::decode(&parts[1].content, RECORD_BYTES_MAX).unwrap();
    stations[0].units = vec![1, 2];
    parts[1].content = codec::encode(&stations);
    let mut election = election_1();
    election.parts = parts.iter().map(|part| part_digest(&part.to_bytes())).collect();
    let mut world = World::empty();
    assert_eq!(world.submit(&sign_genesis(&election)), clean());
    for part in parts {
        assert_eq!(world.record(Scope::Election, &[&record_key(1)], &part), clean());
    }
    world.register_keys();
    (1..=3).for_each(|station| assert_eq!(world.roll(station), clean()));
    assert_eq!(world.seal(Stage::Roll), clean());
    world
}

#[test]
fn a_mobile_box_is_annulled_alone() {
    let mut world = with_mobile_box();
    let mobile = UnitId { station: 1, unit: 2 };
    let keys = [member_key(1, 1), member_key(1, 2)];
    let keys = [&keys[0], &keys[1]];
    let phase = |phase: Phase, seals: &[&str]| StationPhase {
        seals: seals.iter().map(|seal| (*seal).to_owned()).collect(),
        ..bare_phase(phase, VOTERS_A_STATION, Counters::default())
    };
    // On the day before, the box leaves with two seals and returns with different ones.
    let place = Scope::Unit(mobile);
    assert_eq!(world.record(place, &keys, &phase(Phase::Open, &["5"])), clean());
    assert_eq!(world.record(place, &keys, &phase(Phase::BoxOut, &["11", "12"])), clean());
    let back = world.record(place, &keys, &phase(Phase::BoxIn, &["11", "13"]));
    assert_eq!(codes(&back), [FlagCode::SealsDiffer.number()]);
    world.time_ms = EMBARGO_MS;
    assert!(world.by_members(1, &hand(1, &[8, 2, 1, 1, 0], &[(2, [0; 5])])).is_accepted());
    assert!(world.record(place, &keys, &hand(5, &[0, 0, 11, 0, 0], &[(2, [0; 5])])).is_accepted());
    assert!(world.by_members(2, &hand(2, &[0, 9, 2, 0, 1], &[(2, [0; 5])])).is_accepted());
    assert_eq!(tally(&world.state).constituencies[0].hand.counts, [8, 11, 14, 1, 1]);

    let annul = act("ОИК-4", Issuer::Constituency, ActEffect::Annul);
    assert_eq!(world.record(place, &[&record_key(1)], &annul), clean());
    let after = tally(&world.state);
    assert_eq!(after.annulled, [mobile]);
    let result = &after.constituencies[0].hand;
    assert_eq!((result.counts.as_slice(), result.coverage.n, result.coverage.of), (&[8, 11, 3, 1, 1][..], 2, 2));
    let still = world.state.unit(mobile).unwrap().protocol(Basis::Hand).unwrap();
    assert_eq!(still.counts, [0, 0, 11, 0, 0], "what was counted stays to be seen");
}

#[test]
fn abstainer_can_verify_that_nobody_voted_in_their_name() {
    let mut world = World::open_1();
    let mine = tag(voter(1, 7)).roll_leaf();
    for number in [0, 3, 9] {
        assert_eq!(world.identify(1, 1, voter(1, number)), clean());
    }
    for station in 1..=4 {
        let admitted = world.state.unit(unit(station)).map_or(0, |unit| unit.identified_local);
        let counters =
            Counters { identified_local: admitted, slips: admitted, printed_own: admitted, ..Counters::default() };
        assert_eq!(world.phase(station, Phase::Close, counters), clean());
        world.batch(station, 1, [[0; 5]; 2], true);
    }
    assert_eq!(world.seal(Stage::Voting), clean());
    let Seal { admitted_root, .. } =
        Content::decode_as::<Seal>(&signed(world.leaves.last().unwrap()).parse().unwrap()).unwrap();

    // A reader gets all admitted roll leaves in ascending order. They hash to the sealed root, and the reader's own
    // leaf is not among them.
    let leaves: Vec<_> = world.state.admitted().into_iter().map(|(leaf, _)| leaf).collect();
    assert!(leaves.is_sorted() && leaves.len() == 3);
    let [a, b, c] = [0, 1, 2].map(|place| Blake3Tree::leaf(&leaves[place].0));
    let root: Hash = Blake3Tree::node(&Blake3Tree::node(&a, &b), &c);
    assert_eq!(admitted_root.0, Some(Digest(root.to_bytes())), "by hand");
    assert!(leaves.binary_search(&mine).is_err(), "nobody used my name");
    let used = tag(voter(1, 3)).roll_leaf();
    assert!(leaves.binary_search(&used).is_ok());
}
