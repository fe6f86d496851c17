//! Turns the options for a paper audit's method into the method of a plan.

use super::method_args::MethodArgs;
use crate::support::error::{Failure, usage_error};
use tamga_ledger::kinds::AuditMethod;

impl MethodArgs {
    /// Applies the options to `default`, which is `None` if the election's rules have no methods.
    pub(super) fn resolve(&self, default: Option<AuditMethod>) -> Result<Option<AuditMethod>, Failure> {
        if default.is_none() && self.stake.or(self.sample_size).or(self.turnout_max).is_some() {
            return Err(usage_error!(
                "cli.audit_method_needs_rules_5",
                "--stake, --sample-size and --turnout-max need an election whose audit plans have a method"
            ));
        }
        Ok(default.map(|default| {
            AuditMethod::new(
                self.stake.unwrap_or(default.stake_ppm),
                self.sample_size.unwrap_or(default.draws_max),
                self.turnout_max.unwrap_or(default.turnout_max_ppm),
            )
        }))
    }
}
