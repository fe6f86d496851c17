//! Pedersen vector commitments to vote counts, on ristretto255.
//!
//! The commitment to a cell's counts v with blinding factor r is **C = Σ vᵢ·Gᵢ + r·H**. It has three properties:
//!
//! - It is perfectly hiding: no amount of computing power can ever recover the counts.
//! - It is binding as long as discrete logarithms are hard.
//! - It is additive: a sum of commitments opens with the sums of the counts and of the blinding factors. Totals can
//!   therefore be published without revealing individual cells.
//!
//! No relation between the generators is known, because each is hashed to the group from its label ([`generator`],
//! [`blinding_generator`]).
//!
//! A commitment alone does not show that its counts are non-negative. The proofs in [`crate::hidden`] do.
//!
//! | file | contents |
//! |---|---|
//! | `generators` | G₀ … G₆₃ and H |
//! | `counts` | [`Counts`]: at most 64 numbers of at most 2³² |
//! | `blinding` | [`Blinding`]: the secret scalar, wiped from memory when dropped |
//! | `commit` | [`Commitment`]: commit, add, open |

mod blinding;
mod commit;
mod counts;
mod generators;

pub use blinding::{Blinding, BlindingError, BlindingPurpose};
pub use commit::{Commitment, CommitmentError, OpeningError, commit, sum, sum_openings, verify_opening};
pub use counts::{COUNT_MAX, Counts, CountsError, POSITIONS_MAX};
pub use generators::{blinding_generator, generator};
pub(crate) use generators::{g, h, hash_to_group};
