//! A step after which an election could never be finished is refused, and the other irreversible ones have a way out.

use tamga_author::author::node_remove;
use tamga_ledger::kinds::*;
use tamga_ledger::record::Scope;
use tamga_ledger::results::Results;
use tamga_ledger::verdict::Verdict;
use tamga_test_election::planned::{Plan4, legal_act};
use tamga_test_election::protocols::ProtocolsPlan;
use tamga_test_election::{World, bodies, record_key, registry_key};
use tamga_workflows::record::ruin::{Ruin, find_ruin, find_ruin_by_seal};

const QUORUM: [u32; 3] = [1, 2, 3];
const CONTEST: Scope = Scope::Constituency(1);

#[track_caller]
fn accepted(verdict: Verdict) {
    assert!(verdict.is_accepted(), "{verdict}");
}

fn review(world: &mut World, body: &impl Body) -> Option<Ruin> {
    let record = world.draft(Scope::Election, &QUORUM.map(record_key).each_ref(), body);
    find_ruin(&world.state, &record, world.time_ms)
}

fn review_seal(world: &World, stage: Stage) -> Option<Ruin> {
    find_ruin_by_seal(&world.state, stage, world.time_ms)
}

fn enact(world: &mut World, scope: Scope, effect: ActEffect) {
    let act = legal_act(&world.sequence.to_string(), Issuer::Central, effect);
    accepted(world.by_organisations(&QUORUM, scope, &act));
}

/// Returns a ledger of two stations and a remote total, whose results are sealed with these stations' counts.
fn seal_results(stations: &[[u64; 5]], remote_ballots_max: u32) -> World {
    let mut plan = ProtocolsPlan::with_stations(&[3], &[(1, 100); 2]);
    plan.settings().remote_ballots_max = vec![remote_ballots_max];
    let mut world = plan.found();
    (1..).zip(stations).for_each(|(station, counts)| accepted(world.publish(station, counts)));
    accepted(world.seal_voting_4());
    assert_eq!(review_seal(&world, Stage::Results), None);
    accepted(world.seal_by(&[1, 2], Stage::Results));
    world
}

#[test]
fn roll_is_not_sealed_while_it_is_missing_partly_filed_or_empty() {
    let plan = Plan4::newest();
    assert_eq!(review_seal(&World::enrolled_4(&plan), Stage::Roll), None);
    let mut world = World::defined_4(&plan);
    world.register_station_keys();
    assert_eq!(review_seal(&world, Stage::Roll), Some(Ruin::NoVoters));

    let mut partial = world.clone();
    accepted(partial.roll(1));
    assert_eq!(review_seal(&partial, Stage::Roll), Some(Ruin::NoVoters));

    for (station, ..) in plan.founding.stations.iter().filter(|(_, kind, _)| *kind == 0) {
        accepted(world.record(Scope::Station(*station), &[&registry_key()], &bodies::roll(std::iter::empty())));
    }
    assert_eq!(review_seal(&world, Stage::Roll), Some(Ruin::NoVoters));
}

#[test]
fn voting_is_not_sealed_before_any_station_has_opened_unless_it_is_annulled() {
    let plan = Plan4 { single_constituency: true, ..Plan4::newest() };
    assert_eq!(review_seal(&World::open_4(&plan, &[1]), Stage::Voting), None);
    let mut world = World::open_4(&plan, &[]);
    assert_eq!(review_seal(&world, Stage::Voting), Some(Ruin::NoVote));
    enact(&mut world, CONTEST, ActEffect::Annul);
    assert_eq!(review_seal(&world, Stage::Voting), None);
}

#[test]
fn archive_is_not_sealed_over_a_tie_until_a_lot_a_declaration_or_an_annulment_decides() {
    let mut tied = seal_results(&[[50, 30, 0, 0, 0], [30, 50, 0, 0, 0]], 0);
    let seal = tied.seal_of(Stage::Archive);
    for effect in [ActEffect::Lot { order: vec![2, 1] }, ActEffect::Elect { positions: vec![2] }, ActEffect::Annul] {
        let mut world = tied.clone();
        assert_eq!(review(&mut world, &seal), Some(Ruin::NoOutcome));
        enact(&mut world, CONTEST, effect);
        assert_eq!(review(&mut world, &seal), None);
    }
}

#[test]
fn archive_is_not_sealed_on_a_declaration_whose_figures_await_a_recount() {
    let mut world = seal_results(&[[50, 30, 0, 0, 0], [40, 40, 0, 0, 0]], 0);
    enact(&mut world, CONTEST, ActEffect::Elect { positions: vec![1] });
    assert_eq!(review_seal(&world, Stage::Archive), None);
    enact(&mut world, Scope::Station(1), ActEffect::Recount);
    assert_eq!(review_seal(&world, Stage::Archive), Some(Ruin::NoOutcome));
}

#[test]
fn election_whose_results_are_sealed_without_any_count_can_still_be_finished() {
    let mut world = seal_results(&[], 100);
    assert_eq!(review_seal(&world, Stage::Archive), Some(Ruin::NoOutcome));
    for station in 1..=2 {
        enact(&mut world, Scope::Station(station), ActEffect::Recount);
        accepted(world.publish(station, &[50, 30, 0, 0, 0]));
    }
    accepted(world.publish_remote_total(1, Basis::Hand, &[10, 10, 0, 0, 0]));
    assert_eq!(Results::new(&world.state).statuses[0].winners, [1]);
    assert_eq!(review_seal(&world, Stage::Archive), None);
}

#[test]
fn node_is_not_removed_if_neither_nodes_nor_standby_keys_could_cosign_afterwards() {
    let remove = |node| node_remove(node, RemovalReason::Lost);
    for (has_standby_keys, expected) in [(true, None), (false, Some(Ruin::NoCheckpoint))] {
        let mut world = ProtocolsPlan::new().found();
        if !has_standby_keys {
            let current = world.state.nodes().policy_text(world.state.election().unwrap());
            // The name of a standby key ends in `-b`.
            let lines = current.lines().filter(|line| !(line.starts_with("witness") && line.contains("-b ")));
            let strip = |line: &str| line.split(' ').filter(|word| !word.ends_with("-b")).collect::<Vec<_>>().join(" ");
            let epoch = Governance::PolicyEpoch { number: 1, policy: lines.map(|line| strip(line) + "\n").collect() };
            assert_eq!(review(&mut world, &epoch), None);
            accepted(world.by_organisations(&QUORUM, Scope::Election, &epoch));
        }
        assert_eq!(review(&mut world, &remove(4)), None);
        accepted(world.by_organisations(&QUORUM, Scope::Election, &remove(4)));
        assert_eq!(review(&mut world, &remove(3)), expected);
        let [sha256, blake3] = [tamga_ledger::ids::Digest([0; 32]); 2];
        let recovery =
            Governance::ClusterEpoch { number: 1, size: 0, sha256, blake3, voters: vec![1, 2], learners: Vec::new() };
        assert_eq!(review(&mut world, &recovery), expected);
    }
}
