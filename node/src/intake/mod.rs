//! Handles external submissions until they reach the leader's queue.
//!
//! ```text
//! submit ─► admission ─► outbox (durable before a promise is sent) ─► forward ─► the leader's queue
//!              ▲ verdict, from apply to waiting callers
//! ```
//!
//! | file | contents |
//! |---|---|
//! | `admission` | turns submitted bytes into a signed answer |
//! | `promises` | signs promises, singly or in batches |
//! | `proofs` | queues and verifies cell proofs before they are promised |
//! | `holders` | limits the records of holders, which are slow to judge |
//! | `forward` | sends records from the outbox to the leader |
//! | `inquiry` | answers whether a voter has been admitted |
//! | `refusals` | counts and summarises refusals at admission |
//! | `drafts`, `numbers` | previews the verdict on an unsigned record, and assigns its sequence number |
//! | `own_records`, `program` | records that this node writes itself, including one that states which program it runs |
//! | `admission_table` | publishes each unit's voters by constituency once voting is over |
//! | `retention` | writes the entry that ends late admissions after the retention period |

pub(crate) mod admission;
mod admission_table;
pub(crate) mod drafts;
pub(crate) mod forward;
pub(crate) mod holders;
mod inquiry;
pub(crate) mod numbers;
pub(crate) mod own_records;
mod program;
pub(crate) mod promises;
pub(crate) mod proofs;
pub(crate) mod refusals;
mod retention;
