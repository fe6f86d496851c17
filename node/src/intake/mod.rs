//! Submissions from outside, until they are in the leader's queue.
//!
//! ```text
//! submit ─► admission ─► outbox (durable before a promise leaves) ─► forward ─► the leader's queue
//!              ▲ verdict, from apply to those that wait
//! ```
//!
//! | file | what |
//! |---|---|
//! | `admission` | from submitted bytes to a signed answer; callers that wait for a verdict |
//! | `outbox` | records that were promised and are not applied yet, on disk |
//! | `forward` | from the outbox to the leader, and from other nodes into this one's queue |
//! | `totals` | nationwide totals: never promised, and checked again by the leader |
//! | `space` | room on the disks: what could not be stored is not taken |
//! | `inquiry` | has this voter been admitted? |
//! | `refusals` | refusals at admission, counted and summarised |
//! | `drafts`, `numbers` | what the ledger would say of a record before it is signed, and its number |
//! | `own_records`, `program` | records that this node writes itself; one says which program it runs |

pub(crate) mod admission;
pub(crate) mod drafts;
pub(crate) mod forward;
mod inquiry;
pub(crate) mod numbers;
pub(crate) mod outbox;
pub(crate) mod own_records;
mod program;
pub(crate) mod refusals;
pub(crate) mod space;
pub(crate) mod totals;
