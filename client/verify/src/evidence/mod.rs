//! Reads evidence files, using a copy of the ledger where needed, and explains in plain language what they prove.
//!
//! | file | contents |
//! |---|---|
//! | `copy` | [`SourceCopy`]: entries for claims that refer to a whole ledger |
//! | `describe` | [`describe_evidence`]: who signed what, and what that does and does not prove, in three languages |

mod copy;
mod describe;

pub use copy::SourceCopy;
pub use describe::describe_evidence;
