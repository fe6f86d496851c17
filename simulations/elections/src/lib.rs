//! The election simulator. Each seed generates a small election with its true paper ballots, plays it on the real rules
//! in memory, and checks the invariants of `docs/design/rules.md`. This crate only tests, and is not part of the
//! API.
//!
//! | module | contents |
//! |---|---|
//! | `scenario` | the election, and its one dishonest party |
//! | `story`, `generate`, `boards` | the moves, and the random stories that are made of them |
//! | `world` | turns moves into signed records, and keeps the paper |
//! | `oracle` | the lawful outcome, what excuses a wrong one, and what can be released; never asks the ledger |
//! | `invariants`, `winners`, `secrecy`, `remedy` | the checks |
//! | `parallel` | the stories and checks of parallel counts |
//! | `alone` | the stories and checks in which one organisation acts alone |
//! | `search` | runs seeds, shrinks failures, and counts what occurred |
//! | `export` | writes a story as a signed ledger, for other implementations |
//! | `replay` | gives the entries of a story to tests that follow a ledger |
//! | `untidy` | the territories, station codes and ballot numbers of every election under rules version 6 |
//! | `own_count` | the figures that pages and files must show |
//! | `self_test` | the events that a run must reach, and the planted bugs that it must find |
#![cfg(feature = "planted-bugs")]
#![allow(clippy::unwrap_used, reason = "a failed step of the set-up is a bug in the simulator")]

mod alone;
mod boards;
mod export;
mod generate;
mod invariants;
mod oracle;
mod own_count;
mod parallel;
mod random;
mod remedy;
mod replay;
mod scenario;
mod search;
mod secrecy;
mod self_test;
mod story;
mod untidy;
mod winners;
mod world;

pub use alone::export_lone_seed;
pub use export::{export_publication_seed, export_seed};
pub use invariants::{Symptom, Violation};
pub use own_count::{Moment, OwnBase, OwnContest, OwnCount, OwnFiling, OwnUnit, TypedCopy, for_each_moment};
pub use parallel::{export_parallel_seed, play_parallel_seed, shrink_parallel};
pub use replay::{for_each_ledger, replay_entry};
pub use search::{Coverage, Failure, Rules, play_seed, remove_each_guard, remove_each_parallel_guard, shrink};
pub use self_test::{BUGS, FULL_RUN_SEEDS, find_bug};
