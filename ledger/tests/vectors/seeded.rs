//! Compares the Python checker with the tally on seeded ledgers of protocols, under every counting rule.
//!
//! Counts are small multiples of five, so ties and exact thresholds are common. Stations arrive one by one, and may be
//! missing, mistyped, withheld, annulled, recounted, contradicted or confirmed. The results and their assessment are
//! compared after every step. `TAMGA_RULE_SEEDS` sets the number of ledgers.

use crate::checker::check;
use crate::kit::audited::audited;
use crate::kit::protocols::ProtocolsPlan;
use crate::kit::tools::checker_python;
use crate::prelude::*;
use rand_chacha::ChaCha8Rng;
use rand_core::{Rng as _, SeedableRng as _};
use tamga_ledger::definition::{AgainstAllRule, Base, CancelledLimit, StruckVotes, TieRule};
use tamga_ledger::kinds::Code;
use tamga_ledger::testing::certain_results;

const STATIONS: u32 = 6;
const BASES: &str = "|valid-ballots|all-ballots|electorate";
const THRESHOLDS: &str = "|||10%|>1/5|>=12.5%|1/4";
/// Each rule's parameters, with the values to choose from. An empty value leaves the parameter out.
const RULES: [(&str, &[(&str, &str)]); 7] = [
    (
        "closed-lists",
        &[
            ("method", "dhondt|largest-remainder"),
            ("cap", "||1|2|3"),
            ("threshold", THRESHOLDS),
            ("national-threshold", THRESHOLDS),
            ("regional-threshold", THRESHOLDS),
        ],
    ),
    ("referendum", &[("proposal", "1|1|2|leading"), ("majority", "|>=50%|1/4|10%"), ("turnout", "|30%|>1/2")]),
    ("reserved-seats", &[("women", "0|1|2|1/2|1/3"), ("unfilled", "|open|vacant")]),
    ("majority", &[("base", BASES), ("advancing", "|0|3")]),
    ("plurality", &[]),
    ("totals-only", &[]),
    ("open-lists", &[]),
];

struct Dice(ChaCha8Rng);

impl Dice {
    fn below(&mut self, limit: u32) -> u32 {
        self.0.next_u32() % limit
    }

    fn one_in(&mut self, times: u32) -> bool {
        self.below(times) == 0
    }

    fn pick<T: Clone>(&mut self, options: &[T]) -> T {
        options[self.below(options.len() as u32) as usize].clone()
    }

    fn pick_value(&mut self, options: &str) -> String {
        self.pick(&options.split('|').collect::<Vec<_>>()).to_owned()
    }

    fn draw_counts(&mut self) -> Vec<u64> {
        if self.one_in(20) {
            return vec![1, 2, 0, 0, 0, 0];
        }
        [7, 4, 3, 3, 2, 2].map(|limit| u64::from(5 * self.below(limit))).to_vec()
    }
}

fn draw_rule(dice: &mut Dice) -> CountingRule {
    let (name, options) = RULES[dice.pick::<usize>(&[0, 0, 0, 0, 0, 1, 1, 1, 2, 2, 3, 3, 4, 5, 6])];
    let mut parameters = Vec::new();
    for &(key, values) in options {
        let values = if dice.one_in(60) { "1/0|101%|+1|5.%|>|9|1.23456%" } else { values };
        let value = dice.pick_value(values);
        if !value.is_empty() && ["threshold", "majority", "turnout"].iter().any(|suffix| key.ends_with(suffix)) {
            parameters.push((format!("{key}-base"), dice.pick_value(BASES)));
        }
        if !value.is_empty() && key == "regional-threshold" {
            parameters.push(("exempt-regions".to_owned(), dice.pick_value("|||North|South; North|North;|Town")));
        }
        parameters.push((key.to_owned(), value));
    }
    parameters.retain(|(_, value)| !value.is_empty());
    CountingRule::new(0, name.to_owned(), parameters)
}

fn draw_plan(dice: &mut Dice) -> ProtocolsPlan {
    let stations: Vec<(u32, u32)> = (0..STATIONS).map(|index| (index % 2 + 1, dice.pick(&[10, 40, 60, 80]))).collect();
    let mut plan = ProtocolsPlan::plain(&[4, 4], &stations);
    plan.extra.station_labels[5].electorate *= dice.below(2);
    plan.majority = dice.one_in(6);
    if dice.one_in(3) {
        plan.founding.relations = vec![relation(&["10"], 0, &["@valid"], 0), relation(&["1"], 1, &["2"], 0)];
    }
    let rule = (!plan.majority || dice.one_in(3)).then(|| draw_rule(dice));
    let seats_max = match rule.as_ref().map(|rule| rule.name.as_str()) {
        Some("closed-lists") => 9,
        Some("plurality" | "reserved-seats") => 4,
        _ => 1,
    };
    plan.extra.counting_rules.extend(rule);
    for constituency in &mut plan.constituencies {
        constituency.seats = 1 + dice.below(seats_max);
        constituency
            .candidates
            .iter_mut()
            .for_each(|candidate| candidate.sex = Code::from_number(u8::from(dice.one_in(3))));
    }
    let presentation = plan.extra.presentation.as_mut().unwrap();
    presentation.has_sex = true;
    presentation.has_against_all = true;
    plan.extra.territories = vec![
        Territory::new(1, 0, title("North"), vec![1, 2]),
        Territory::new(2, 0, title("South"), vec![3]),
        Territory::new(3, 2, title("Town"), vec![4, 5, 6]),
    ];
    plan.settings().publishes_every_station = dice.one_in(2);
    plan.settings().remote_ballots_max = vec![dice.pick(&[0, 0, 40]), 0];
    plan.settings().electorate_lines.truncate(dice.pick(&[0, 1, 1]));
    plan.settings().took_part_lines.truncate(dice.pick(&[0, 1, 1]));
    let choices = plan.choices();
    choices.majority_base = dice.pick(&[Base::ValidBallots, Base::AllBallots, Base::Roll]);
    if dice.one_in(5) {
        choices.ties = TieRule::EarlierRegistration;
        choices.registration_order = vec![vec![3, 1, 4, 2]; 2];
    }
    if dice.one_in(5) {
        choices.against_all = AgainstAllRule::FailsIfAhead;
        choices.cancelled = CancelledLimit::new(1, 3, StruckVotes::Counted);
    }
    plan
}

fn publish_station(world: &mut World, dice: &mut Dice, station: u32) {
    let counts = dice.draw_counts();
    let voters = (counts.iter().sum::<u64>() + 1).saturating_sub(dice.pick(&[0, 1, 1, 1, 6]));
    let basis = if dice.one_in(25) { Basis::Machine } else { Basis::Hand };
    let mut protocol = world.published_protocol(station, basis, voters, &counts);
    protocol.lines[0].value += dice.pick::<u64>(&[0, 0, 10]);
    protocol.lines[3].value += u64::from(dice.one_in(25));
    world.publish_protocol(station, &protocol);
}

fn record_act(world: &mut World, dice: &mut Dice) {
    let station = 1 + dice.below(STATIONS);
    let constituency = 1 + dice.below(2);
    let whole = Scope::Constituency(constituency);
    let position = 1 + dice.below(4);
    let (scope, effect) = match dice.below(11) {
        0 => (dice.pick(&[Scope::Station(station), Scope::Station(station), whole]), ActEffect::Annul),
        1 => (Scope::Station(station), ActEffect::Recount),
        2 => (Scope::Unit(unit(station)), ActEffect::RaiseCapacity { constituency, ballots: 70 }),
        3 => (whole, ActEffect::Strike { position }),
        4 => (whole, ActEffect::Withdraw { position }),
        5 => (Scope::Election, ActEffect::Cancel { act: world.leaves.last().unwrap().id }),
        6 => (whole, ActEffect::Succeed { vacated: 1, successor: position }),
        7 | 8 => (whole, ActEffect::Elect { positions: (1..position).collect() }),
        _ => (whole, ActEffect::Lot { order: dice.pick(&[vec![4, 2, 3, 1], vec![2, 1], vec![1, 3, 4, 2]]) }),
    };
    let effective_ms = if dice.one_in(8) { world.time_ms + 1 } else { 0 };
    let signers = dice.pick::<&[u32]>(&[&[1], &[1, 2, 3], &[1, 2, 3]]);
    world.by_organisations(signers, scope, &LegalAct { effective_ms, ..legal_act("1", Issuer::Central, effect) });
}

/// Records something that only the assessment weighs: a copy, another remote total, a confirmation or a statement.
fn record_claim_or_answer(world: &mut World, dice: &mut Dice, station: u32) {
    let scope = Scope::Unit(unit(station));
    let counts = dice.draw_counts();
    let state = |topic, subject, text: &str| Statement { topic, subject: Maybe(subject), text: text.to_owned() };
    match dice.below(8) {
        0..3 => {
            let lines = world.published_protocol(station, Basis::Hand, dice.pick(&[20, 60, 900]), &counts).lines;
            let lines = if dice.one_in(2) { lines } else { Vec::new() };
            let finding = CountersignFinding::Copy.code();
            let copy = Countersign { target: Maybe(None), finding, lines, counts, photo: Maybe(None) };
            world.by_organisations(&[dice.pick(&[1, 3, 3, 4])], scope, &copy);
        }
        3 => drop(world.publish_remote_total(1, dice.pick(&[Basis::Hand, Basis::Machine]), &counts)),
        4 | 5 => {
            let in_force = world.state.unit(unit(station)).and_then(|unit| unit.protocol(Basis::Hand));
            if let Some(protocol) = in_force.map(|protocol| protocol.id) {
                let confirmation = legal_act("2", Issuer::Central, ActEffect::Confirm { protocol });
                world.by_organisations(&[1, 2], scope, &confirmation);
            }
        }
        6 => {
            let last = world.leaves.last().unwrap().id;
            let record = world.state.remote_total(Basis::Hand, 1).map_or(last, |total| total.id);
            let endorsement = state(Code::from_number(5), Some(Digest(dice.pick(&[record, last]).0)), "");
            for organisation in [dice.pick(&[1, 1, 3]), 2] {
                world.by_organisations(&[organisation], Scope::Election, &endorsement);
            }
        }
        _ => {
            let unfiled = state(
                Code::from_number(7),
                Some(Digest([7; 32])),
                &dice.pick_value("rows=6|rows=7 open=1:5|rows=7 open=0:20"),
            );
            world.by_organisations(&[dice.pick(&[1, 1, 2])], Scope::Election, &unfiled);
        }
    }
}

/// Returns one ledger in the format of `tamga_check/simulated.py`.
fn play(seed: u64) -> Value {
    let mut dice = Dice(ChaCha8Rng::seed_from_u64(seed));
    let plan = draw_plan(&mut dice);
    let mut world = plan.try_found().unwrap();
    let mut snapshots = Vec::new();
    for step in 0..STATIONS + 9 {
        let station = if step < STATIONS { step + 1 } else { 1 + dice.below(STATIONS) };
        if step == STATIONS {
            world.publish_remote_total(1, Basis::Hand, &dice.draw_counts());
        } else if step < STATIONS || dice.one_in(4) {
            publish_station(&mut world, &mut dice, station);
        } else if dice.one_in(2) {
            record_claim_or_answer(&mut world, &mut dice, station);
        } else {
            record_act(&mut world, &mut dice);
        }
        snapshots.push(json!({
            "size": world.leaves.len(), "results": certain_results(&world.state), "paper_audit": null,
            "assessment": tamga_ledger::testing::assess(&world.state),
            "digest": results_digest(&world.state, world.time_ms).to_string(),
        }));
    }
    let report = audited(&plan.election(), &world, true);
    let findings: Vec<_> = report.findings.iter().map(|finding| (finding.number, finding.leaf)).collect();
    let entries: Vec<String> = world.leaves.iter().map(|leaf| hex::encode(&leaf.entry)).collect();
    json!({
        "seed": seed, "rules": 6, "election": world.state.election_id().to_string(),
        "bodies": vec![""; entries.len()], "entries": entries, "snapshots": snapshots, "outcome_findings": findings,
    })
}

#[test]
#[ignore = ".ci/run: needs the Python checker's packages"]
fn independent_checker_agrees_on_every_counting_rule() {
    let seeds: u64 = std::env::var("TAMGA_RULE_SEEDS").map_or(100, |text| text.parse().unwrap());
    let text = (0..seeds).map(|seed| play(seed).to_string()).collect::<Vec<_>>().join("\n");
    let file = concat!(env!("CARGO_TARGET_TMPDIR"), "/counting-rules.jsonl");
    std::fs::write(file, &text).unwrap();
    let (good, printed) = check(&checker_python(), &["simulated", file]);
    assert!(good, "{printed}");
    for outcome in
        ["allocated", "adopted", "rejected", "elected", "second-round", "tied", "totals-only", "unknown-rule"]
    {
        assert!(text.contains(&format!("\"outcome\":\"{outcome}\"")), "no seed ends in {outcome}");
    }
}
