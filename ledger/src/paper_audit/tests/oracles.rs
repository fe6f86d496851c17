//! Compares the arithmetic with figures from Arlo and SHANGRLA, which are stored outside the repository.

use super::{FIVE_PERCENT, batch, candidates, contest, error_of};
use crate::definition::Base;
use crate::ids::RecordId;
use crate::kinds::AuditMethod;
use crate::paper_audit::assertion::Contest;
use crate::paper_audit::draw::tickets;
use crate::paper_audit::population::Population;
use crate::paper_audit::risk::{Risk, Sample, StoppingRule};
use crate::paper_audit::{MILLION, ONE};
use crate::tally::Outcome;
use serde::Deserialize;
use serde::de::DeserializeOwned;
use std::collections::BTreeMap;
use std::path::Path;

fn read_cases<T: DeserializeOwned>(name: &str) -> Vec<T> {
    #[derive(Deserialize)]
    struct Oracle<T> {
        cases: Vec<T>,
    }
    let data = std::env::var_os("TAMGA_DATA").expect("TAMGA_DATA must name the folder of outside data");
    let file = Path::new(&data).join("oracles").join(name);
    assert!(file.is_file(), "the oracle is missing: {}", file.display());
    let oracle: Oracle<T> = serde_json::from_slice(&std::fs::read(file).unwrap()).unwrap();
    assert!(!oracle.cases.is_empty());
    oracle.cases
}

fn to_ppm(risk: f64) -> u32 {
    (risk * 1e6).ceil() as u32
}

#[test]
#[ignore = ".ci/run: needs outside data"]
fn the_betting_test_agrees_with_shangrla() {
    #[derive(Deserialize)]
    struct Case {
        #[serde(rename = "U")]
        total_weight: u64,
        stake: f64,
        draws_to_5_percent: u32,
        risk_at_that_draw: f64,
        taints_by_draw: BTreeMap<u32, f64>,
    }
    for case in read_cases::<Case>("audit-betting.json") {
        let mut risk = Risk::new(u128::from(case.total_weight) * ONE, ONE, Some((case.stake * 1e6).round() as u32));
        let draws = (1..=10_000).find(|draw| {
            risk.update(ONE, case.taints_by_draw.get(draw).map_or(0, |taint| (taint * 1e12).round() as u128));
            risk.ppm() <= FIVE_PERCENT
        });
        assert_eq!((draws, risk.ppm()), (Some(case.draws_to_5_percent), to_ppm(case.risk_at_that_draw)));
    }
}

#[test]
#[ignore = ".ci/run: needs outside data"]
fn whole_audits_agree_with_arlo_under_both_tests() {
    #[derive(Deserialize)]
    struct Case {
        kind: String,
        risk_limit_ppm: u32,
        missing: u64,
        named: Vec<u32>,
        plan: RecordId,
        dice: String,
        counts: Vec<Vec<u64>>,
        arlo_u: Vec<f64>,
        draws: Vec<usize>,
        recounts: BTreeMap<usize, Vec<u64>>,
        shangrla_kaplan_markov_risk: f64,
    }
    for case in read_cases::<Case>("audit-macro.json") {
        let positions = case.counts[0].len();
        let totals: Vec<u64> = (0..positions).map(|at| case.counts.iter().map(|counts| counts[at]).sum()).collect();
        let candidates = candidates(&vec![0; positions - 2]);
        let contest = Contest {
            outcome: if case.kind == "runoff" { Outcome::SecondRound } else { Outcome::Elected },
            majority: matches!(case.kind.as_str(), "majority" | "runoff").then_some(&Base::ValidBallots),
            missing: case.missing,
            ..contest(&candidates, &totals, &case.named)
        };
        let batches = (1..).zip(&case.counts).map(|(station, counts)| batch(station, counts));
        let population = Population::new(contest.assertions(), batches.collect());
        for (index, bound) in case.arlo_u.iter().enumerate() {
            assert!((population.weight(index) as f64 / 1e12 - bound).abs() < 1e-9, "{}, unit {index}", case.kind);
        }
        let error = |index: usize| Some(error_of(&population, index, case.recounts.get(&(index + 1))?));
        let errors: Vec<_> = (0..case.counts.len()).map(error).collect();
        for method in [None, Some(AuditMethod::new(MILLION, 0, 0))] {
            let tickets = tickets(&case.plan, 1, &case.dice, population.total_weight());
            let sample =
                Sample::new(&population, tickets, &errors, ONE, StoppingRule::new(case.risk_limit_ppm, method));
            assert_eq!(sample.draws.iter().map(|index| index + 1).collect::<Vec<_>>(), case.draws);
            assert_eq!(sample.risk_ppm, to_ppm(case.shangrla_kaplan_markov_risk), "{}", case.kind);
        }
    }
}
