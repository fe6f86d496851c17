//! The counting rules of docs/reference/counting-rules.md.

mod certainty;
mod examples;
mod ledgers;
mod library;
mod real;

use crate::prelude::*;
use rand_chacha::ChaCha20Rng;
use rand_core::{Rng as _, SeedableRng as _};
use tamga_ledger::definition::CountingRule;
use tamga_ledger::kinds::Code;
use tamga_ledger::tally::counting::{Allocation, Rule, RuleCalculation, RuleError, RuleOutcome, Totals};

/// Splits `NAME PARAMETER=VALUE ...`.
fn split_rule(text: &str) -> (&str, impl Iterator<Item = (&str, &str)>) {
    let mut words = text.split_whitespace();
    (words.next().expect("a name"), words.map(|word| word.split_once('=').expect("a parameter")))
}

/// Returns the rule for all constituencies of a definition.
pub(crate) fn define_rule(text: &str) -> CountingRule {
    let (name, parameters) = split_rule(text);
    CountingRule::new(0, name.to_owned(), parameters.map(|(name, value)| (name.to_owned(), value.to_owned())).collect())
}

fn parse(text: &str) -> Result<Rule, RuleError> {
    let (name, parameters) = split_rule(text);
    Rule::parse(name, parameters)
}

fn ballot(seats: u32, sexes: &[u8]) -> Constituency {
    let candidate = |(&sex, position): (&u8, u32)| {
        let name = format!("List {position}");
        Candidate { position, name_ky: name.clone(), name_ru: name, sex: Code::from_number(sex) }
    };
    Constituency { number: 1, title: title("Test"), seats, candidates: sexes.iter().zip(1..).map(candidate).collect() }
}

fn exact(counts: &[u64]) -> Totals<'_> {
    Totals { counts, ..Totals::default() }
}

/// Counts a ballot on which sex does not matter.
fn count(rule: &str, seats: u32, totals: Totals<'_>) -> RuleOutcome {
    parse(rule).expect("a valid rule").count(&ballot(seats, &vec![0; totals.counts.len() - 2]), &totals)
}

fn allocation(counted: &RuleOutcome) -> &Allocation {
    let RuleCalculation::ClosedLists(allocation) = &counted.calculation else { panic!("{counted:?}") };
    allocation
}

fn seats(counted: &RuleOutcome) -> Vec<u32> {
    allocation(counted).lists.iter().map(|list| list.seats).collect()
}

fn elected(counted: &RuleOutcome) -> std::collections::BTreeSet<u32> {
    counted.elected.iter().map(|one| one.position).collect()
}

/// Returns a seeded source of numbers below its argument.
pub(crate) fn dice(seed: u64) -> impl FnMut(u64) -> u64 {
    let mut random = ChaCha20Rng::seed_from_u64(seed);
    move |end| random.next_u64() % end
}
