//! Support for the end-to-end tests ("stories") in `tests/tests/`, which run whole clusters of real processes.
//!
//! ```no_run
//! use tamga_tests::rehearsal::Rehearsal;
//! use tamga_tests::world::{Plan, Voter};
//!
//! #[tokio::main]
//! async fn main() {
//!     let rehearsal = Rehearsal::open(Plan::with_nodes(3)).await;
//!     let (_, judged) = rehearsal.admit(1, Voter { home: 1, number: 0 }).await;
//!     rehearsal.published(2, judged.leaf.get() + 1).await;
//! }
//! ```
//!
//! | module | provides |
//! |---|---|
//! | [`world`] | everything outside the cluster: a small rehearsal election, its keys, voters and authors |
//! | [`station`] | casts ballots at the demo's stations, and closes them |
//! | [`holders`] | appoints the holders, and has them open the totals |
//! | [`rehearsal`] | the cluster under test: starts, kills and restarts `tamga-node` processes |
//! | [`load`] | stations that submit until they are stopped, and keep every promise |
//! | [`copy`] | a copy of one node's published ledger, checked with third-party hash functions |
//! | [`day`] | a small election day that leaves a wide range of records in the ledger |
//! | [`desk`] | a commission's workflows on the command line |
//! | [`http`] | a minimal HTTP client, which shows what a third-party client would see |
//! | [`program`] | builds and runs `tamga` and the other programs |
//! | [`page`] | runs the commands on a page of the manual, as a reader would paste them |
//! | [`aftermath`] | the checks at the end of a test |
//! | [`faults`] | network, disk, system call and process faults; clients whose history is checked |
//! | [`drill`] | the outage drill: real stations and registry instances under a seeded schedule of faults |
//! | [`wait`] | waits for conditions, so that no test sleeps and hopes that something has happened |
//!
//! | story | covers |
//! |---|---|
//! | `submit_and_verify` | a whole day with every record kind; `tamga` verifies, rejects or says it cannot check |
//! | `kill` | SIGKILL of leader and follower under load; a power cut of all nodes |
//! | `one_voter` | one voter at two devices, through two nodes at once |
//! | `tampered` | files that were changed while a node was stopped |
//! | `strangers` | wrong certificates, unknown keys, bad bytes, garbage on every port |
//! | `fail_closed` | nothing is published without a quorum of organisations |
//! | `bursts` | streams of records are promised in batches |
//! | `rolling` | every node is restarted and upgraded in turn, and no request fails |
//! | `members` | an organisation replaces its node; permission to ask about a voter; a learner answers |
//! | `faults_network` | all kinds of partition, loss, delay, duplication and reordering, over real TCP |
//! | `faults_process` | nodes are repeatedly killed and paused |
//! | `epochs` | the trust policy and a node's keys change under load; old and new data verify offline |
//! | `faults_disk` | with full disks, nodes refuse cleanly, stay readable and recover |
//! | `faults_syscalls` | a failed write, sync, rename or open stops the node, and nothing is lost |
//! | `outage_drill` | voters get ballots while any part is broken, and the ledger accounts for each ballot |
//! | `founding_cli` | commands submit and amend the definition and the voter roll |
//! | `reliability` | every test that docs/reference/reliability.md names exists |
//! | `pages` | every command on a page of the manual does what the page says |
//! | `manual` | the programs accept every documented command; the manual's `node.toml` has every key; links resolve; comments fit in 120 columns |
//! | `api` | the HTTP API: pagination, tags, budgets, and conformance to the OpenAPI document |
//! | `browser` | the site in Chromium: three languages, scripts on and off, valid and forged receipts, accessibility |
//! | `surface` | tiles, checkpoint, proofs and problem responses, checked by third-party code |
//!
//! Run one story with `cargo test --workspace --test stories kill`, which first builds the programs under test. If
//! you run the test executable without cargo, it uses the programs next to it as they are. To add a story, add a file
//! in `tests/` and a line in `tests/stories.rs`.
//!
//! Only tests call this crate, so its functions panic when they do not find what they expect.

#![allow(clippy::unwrap_used, reason = "test code: a panic is how a test fails")]

pub mod aftermath;
pub mod copy;
pub mod day;
pub mod desk;
pub mod drill;
pub mod faults;
pub mod holders;
pub mod load;
pub mod page;
pub mod program;
pub mod rehearsal;
pub mod station;
pub mod world;

pub use rehearsal::Rehearsal;
pub use tamga_test_support::{files, http, wait};
pub use world::{Hours, Plan, Voter, World};

// Only the stories use these. Cargo.toml says why they are not dev-dependencies.
use {boon as _, ct_merkle as _, proptest as _, signed_note as _, tlog_tiles as _, turmoil as _};
