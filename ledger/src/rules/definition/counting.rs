//! Definition part 16: counting rules (since rules version 6).
//!
//! Verdicts check only a rule's size and never interpret it, so a new rule needs no new rules version.

use super::Definition;
use minicbor::{Decode, Encode};
use serde::Serialize;

const NAME_BYTES_MAX: usize = 64;
const VALUE_BYTES_MAX: usize = 1_024;
const PARAMETERS_MAX: usize = 32;

/// The name and parameters of the rule that turns a constituency's totals into its outcome.
#[derive(Debug, Clone, PartialEq, Eq, Encode, Decode, Serialize)]
#[cbor(array)]
pub struct CountingRule {
    /// The constituency's number, or 0 for every constituency that has no rule of its own.
    #[n(0)]
    pub constituency: u32,
    /// The rule's name.
    #[n(1)]
    pub name: String,
    /// The parameters' names and values, in ascending order of name.
    #[n(2)]
    pub parameters: Vec<(String, String)>,
}

impl CountingRule {
    /// Creates a rule, and sorts its parameters.
    #[must_use]
    pub fn new(constituency: u32, name: String, mut parameters: Vec<(String, String)>) -> Self {
        parameters.sort_unstable();
        Self { constituency, name, parameters }
    }

    fn is_well_formed(&self) -> bool {
        let is_name = |name: &str| (1..=NAME_BYTES_MAX).contains(&name.len());
        is_name(&self.name)
            && self.parameters.len() <= PARAMETERS_MAX
            && self.parameters.is_sorted_by(|a, b| a.0 < b.0)
            && self.parameters.iter().all(|(name, value)| is_name(name) && value.len() <= VALUE_BYTES_MAX)
    }
}

impl Definition {
    pub(super) fn add_counting_rules(&mut self, list: Vec<CountingRule>) -> Result<(), String> {
        if !self.counting_rules().last().into_iter().chain(&list).is_sorted_by(|a, b| a.constituency < b.constituency) {
            return Err("counting rules must be in ascending order of constituency, without duplicates".to_owned());
        }
        for rule in &list {
            let number = rule.constituency;
            if number != 0 && self.constituency(number).is_none() {
                return Err(format!("constituency {number} has a counting rule but does not exist"));
            }
            if !rule.is_well_formed() {
                return Err(format!(
                    "a counting rule has at most {PARAMETERS_MAX} different parameters in ascending order, with names \
                     of 1 to {NAME_BYTES_MAX} bytes and values of at most {VALUE_BYTES_MAX}"
                ));
            }
        }
        self.counting_rules.get_or_insert_default().extend(list);
        Ok(())
    }

    /// Returns the counting rules that the definition states, in ascending order of constituency.
    #[must_use]
    pub fn counting_rules(&self) -> &[CountingRule] {
        self.counting_rules.as_deref().unwrap_or_default()
    }

    /// Returns a constituency's counting rule. Without one, the seat rule, majority rule and legal choices apply.
    #[must_use]
    pub fn counting_rule(&self, constituency: u32) -> Option<&CountingRule> {
        let stated = self.counting_rules();
        let find = |number| stated.get(stated.binary_search_by_key(&number, |rule| rule.constituency).ok()?);
        find(constituency).or_else(|| find(0))
    }
}
