//! Enrolment: how a station's computer gets its keys registered and becomes a working desk, in a browser alone.
//!
//! ```text
//! sheet ─► code ─► election pinned ─► members' keys ─► request ─► service ─► commission ─► ledger
//!                                          └─► key form, signed on paper ───────┘            │
//!                                                       desk ◄── receipts, addresses ◄───────┘
//! ```
//!
//! `tamga-enrolment` has the messages, and verifies the service's answers.
//!
//! | module | purpose |
//! |---|---|
//! | `folder` | what the computer saves, so that it starts again after a power cut |
//! | `elections` | one folder for each election that the computer serves |
//! | `session` | the steps of enrolment, as changes to that saved state |
//! | `carry_over` | starts a succeeding ledger with the earlier one's keys |
//! | `correction` | moves to the correction that has replaced the computer's ledger |
//! | `leftovers` | delivers the records that still wait for a replaced ledger |
//! | `app` | [`StationApp`]: serves the enrolment pages, and then the desk |
//! | `sync` | sends requests and heartbeats, and fetches the offline voter list |
//! | `case_texts` | sends the texts of the station's cases to the commission |
//! | `replace` | replaces a member's key with the remaining members' signatures |
//! | `error` | the errors of the steps that use the desk |
//! | `pages` | the browser interface |
//!
//! Invariants: no secret key leaves the computer. The service is trusted only for addresses; the definition, the
//! registration of keys, the registry's TLS key and the voter list's signer are verified against the genesis digest.

mod app;
mod carry_over;
mod case_texts;
mod correction;
mod elections;
mod error;
mod folder;
mod leftovers;
mod pages;
mod replace;
mod session;
mod sync;

pub use app::{StationApp, StationPlan};
pub use case_texts::send_case_texts;
pub use sync::read_heartbeat;
