//! Trust policies, which define whose cosignatures make a checkpoint trustworthy. The format is C2SP [tlog-policy].
//!
//! In that format a `witness` is one cosigner key, and a `group` is a threshold over witnesses and other groups. In
//! Tamga, each organisation is a group of its nodes' keys, and the quorum is a threshold over the organisations:
//!
//! ```text
//! log <vkey>
//! witness cec-1 <vkey>
//! witness cec-2 <vkey>
//! group cec any cec-1 cec-2
//! …
//! group organisations 4 cec observers university bar ombudsman
//! quorum organisations
//! ```
//!
//! If two satisfying sets have too few organisations in common, dishonest ones can sign two histories. A policy must
//! therefore pass [`Policy::check_intersection`] before it is accepted.
//!
//! The parser is stricter than the specification: the text must be UTF-8, numbers must not have leading zeros, and a
//! public key must not appear on more than one line, since each key has a single purpose.
//!
//! [tlog-policy]: https://c2sp.org/tlog-policy

mod evaluate;
mod intersection;
mod model;
mod parse;

pub use evaluate::Evaluation;
pub use intersection::{CounterExample, IntersectionError, smallest_intersecting_k, tolerated_liars};
pub use model::{Group, Log, Member, Name, Organisation, Policy, Quorum, Threshold, Witness};
pub use parse::{LOGS_MAX, NAME_BYTES_MAX, POLICY_BYTES_MAX, PolicyError, PolicyProblem, URL_BYTES_MAX, WITNESSES_MAX};
