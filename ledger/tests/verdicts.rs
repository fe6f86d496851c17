//! Shorthands for the verdicts that the tests of the rules expect.

use tamga_ledger::verdict::{Flag, FlagCode, Refusal, Verdict};

pub(crate) fn clean() -> Verdict {
    Verdict::Accepted(vec![])
}

pub(crate) fn refused(refusal: Refusal) -> Verdict {
    Verdict::Refused(refusal)
}

/// Returns an acceptance with these flags and details, which must be in ascending order.
pub(crate) fn flagged(flags: &[(FlagCode, u64)]) -> Verdict {
    Verdict::Accepted(flags.iter().map(|(code, detail)| Flag::with(*code, *detail)).collect())
}

/// Asserts that a record was accepted, and returns the codes of its flags.
pub(crate) fn codes(verdict: &Verdict) -> Vec<u16> {
    assert!(verdict.is_accepted(), "{verdict}");
    verdict.flags().iter().map(|flag| flag.code).collect()
}
