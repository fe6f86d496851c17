//! Plays random records on a ledger of protocols: no party can settle a dispute alone, and the displayed steps end it.

use super::*;
use crate::counting::dice;
use std::collections::BTreeSet;
use tamga_ledger::kinds::Issuer;

const SEEDS: u64 = 40;

fn draw_counts(roll: &mut impl FnMut(u64) -> u64) -> [u64; 5] {
    [30 + roll(20), 30 + roll(20), roll(5), 0, roll(3)]
}

/// Publishes two stations and a remote total, which elect candidate 1 by 20 votes.
fn publish() -> World {
    let mut plan = ProtocolsPlan::with_stations(&[3], &[(1, 150); 2]);
    plan.settings().remote_ballots_max = vec![150];
    let mut world = plan.found();
    (1..=2).for_each(|station| accepted(world.publish(station, &[45, 35, 0, 0, 0])));
    accepted(world.publish_remote_total(1, Basis::Hand, &[40, 40, 0, 0, 0]));
    world
}

/// Has `party` try one record, which the ledger may refuse. It never annuls or disqualifies, which the law allows.
fn play(world: &mut World, party: &[u32], roll: &mut impl FnMut(u64) -> u64) {
    let station = 1 + roll(2) as u32;
    let counts = draw_counts(roll);
    let basis = [Basis::Hand, Basis::Machine][roll(2) as usize];
    let acts = world.state.acts();
    let act = (!acts.is_empty()).then(|| acts[roll(acts.len() as u64) as usize].id);
    let issuer = [Issuer::Central, Issuer::Supreme][roll(2) as usize];
    let enact = |world: &mut World, scope, effect| {
        let act = kit::planned::legal_act(&world.sequence.to_string(), issuer, effect);
        world.by_organisations(party, scope, &act);
    };
    match (roll(9), act) {
        (0 | 1, _) if party == [1] => {
            let body = world.published_protocol(station, basis, counts.iter().sum::<u64>() + roll(3), &counts);
            world.publish_protocol(station, &body);
        }
        (2, _) if party == [1] => drop(world.publish_remote_total(1, basis, &counts)),
        (3, _) => enact(world, Scope::Station(station), ActEffect::Recount),
        (4, Some(act)) => enact(world, Scope::Election, ActEffect::Cancel { act }),
        (5, Some(act)) => enact(world, Scope::Election, ActEffect::Suspend { act }),
        (6, _) => drop(confirm(world, party, unit(station))),
        (7, _) => {
            let total = world.state.remote_total(Basis::Hand, 1).unwrap().id;
            endorse(world, party[0], act.filter(|_| roll(2) == 0).unwrap_or(total));
        }
        _ => drop(world.file_copy(party[0], station, &counts, None)),
    }
}

#[test]
fn no_single_organisation_can_settle_a_dispute() {
    let contrary = [20, 60, 0, 0, 0];
    let published = publish();
    for seed in 0..SEEDS {
        let mut roll = dice(seed);
        let mut world = World { state: published.state.clone(), leaves: Vec::new(), ..published };
        accepted(match seed % 4 {
            0 => world.file_copy(3, 1, &contrary, None),
            1 => world.publish_protocol(1, &world.published_protocol(1, Basis::Machine, 80, &contrary)),
            2 => world.publish_remote_total(1, Basis::Machine, &contrary),
            _ => world.publish(2, &contrary),
        });
        assert_eq!(standing(&world), Standing::Disputed);
        let party = [if seed % 5 == 0 { 2 } else { 1 }];
        for step in 0..12 {
            play(&mut world, &party, &mut roll);
            assert_ne!(standing(&world), Standing::Settled, "seed {seed}, step {step}");
        }
    }
}

/// Does what the assessment asks for next, and returns the name of that step.
fn follow_step(world: &mut World, found: &ContestAssessment) -> &'static str {
    let waiting = (1..=2).map(|number| station(world, number)).find(|one| one.step.is_some());
    let blamed = found.dispute.as_ref().map(|dispute| (dispute.units[0].unit, dispute.step));
    if let Some(leaf) = found.to_endorse.first() {
        let act = world.state.acts().iter().find(|act| act.leaf == *leaf).unwrap().id;
        endorse(world, 2, act);
        return "endorse an act";
    }
    if let Some(leaf) = found.open_acts.first() {
        let act = world.state.acts().iter().find(|act| act.leaf == *leaf).unwrap().id;
        accepted(enact(world, &QUORUM, Scope::Election, ActEffect::Cancel { act }));
        return "decide an act";
    }
    let Some((place, step)) = blamed.or_else(|| waiting.map(|one| (Some(one.unit), one.step.unwrap()))) else {
        assert_eq!(found.result.outcome, Outcome::Tied, "no step is displayed: {found:#?}");
        accepted(enact(world, &[1], Scope::Constituency(1), ActEffect::Lot { order: vec![1, 2] }));
        return "draw lots";
    };
    match (step, place) {
        (Step::Confirm, Some(unit)) => accepted(confirm(world, &[1, 2], unit)),
        (Step::FileProtocol, Some(unit)) => accepted(world.publish(unit.station, &[45, 35, 0, 0, 0])),
        (Step::ConfirmRemoteTotal, None) => {
            let total = world.state.remote_total(Basis::Hand, 1).unwrap().id;
            [1, 2].into_iter().for_each(|organisation| endorse(world, organisation, total));
        }
        other => panic!("{other:?}"),
    }
    step.slug()
}

#[test]
fn following_the_displayed_steps_ends_every_dispute() {
    let published = publish();
    let mut seen = BTreeSet::new();
    for seed in 0..SEEDS {
        let mut roll = dice(seed);
        let mut world = World { state: published.state.clone(), leaves: Vec::new(), ..published };
        for _ in 0..14 {
            let party = [&[1][..], &[1], &[1], &[3], &[1, 2], &QUORUM][roll(6) as usize];
            play(&mut world, party, &mut roll);
        }
        for round in 0.. {
            let found = contest(&world);
            if found.standing == Standing::Settled {
                break;
            }
            assert!(round < 12, "seed {seed}: {found:#?}");
            seen.insert(follow_step(&mut world, &found));
        }
    }
    assert!(
        ["confirm", "confirm-remote-total", "endorse an act", "decide an act", "file-protocol"]
            .iter()
            .all(|step| seen.contains(step)),
        "{seen:?}"
    );
}
