//! Decides which records may be forwarded or proposed while earlier ones are still in flight.
//!
//! Between distant sites, waiting for the previous call and then for the previous batch costs a voter a whole round
//! trip. Only identifications skip that wait. Any other record can change or depend on what the leader checks before it
//! proposes, such as the cluster's members or the validity of a total, so it travels with nothing else in flight.
//!
//! Under heavy load nothing is pipelined, because large batches then save more time ([`super::linger`]).

use tamga_ledger::record::Kind;
use tamga_ledger::submission::Submission;

/// The maximum number of batches that a leader has proposed but not yet applied.
pub(crate) const BATCHES_IN_FLIGHT_MAX: usize = 8;

/// Returns whether a submission may be in flight together with other calls or batches.
pub(crate) fn may_pipeline(submission: &[u8]) -> bool {
    let record = Submission::from_bytes(submission).ok().and_then(|submission| submission.signed.parse().ok());
    record.is_some_and(|record| record.kind == Kind::Identification as u16)
}
