//! All end-to-end tests with real processes. They share one program so that several can run at once, since they mostly
//! wait.
//!
//! One of them: `cargo test --workspace --test stories one_voter`.

#![allow(clippy::unwrap_used, reason = "test code")]

mod after_the_seal;
mod any_phone;
mod api;
mod browser;
mod bursts;
mod catchup_kill;
mod ceremony;
mod certificates;
mod cluster_epoch;
mod coalition;
mod country;
mod day_cli;
mod demo;
mod documents;
mod enrolment;
mod epochs;
mod evidence_files;
mod fail_closed;
mod faults_disk;
mod faults_network;
mod faults_process;
mod faults_syscalls;
mod following;
mod founding_cli;
mod generated_clients;
mod governance_cli;
mod holders;
mod inbox_filing;
mod kill;
mod legal_cli;
mod liars;
mod manual_pages;
mod members;
mod mirror;
mod monitoring;
mod nginx;
mod observers;
mod office;
mod one_voter;
mod outage_drill;
mod pages;
mod paper_audit;
mod paper_protocols;
mod practice;
mod prelude;
mod presidential;
mod printed_protocol;
mod published_protocols;
mod publishing;
mod repair;
mod rolling;
mod routes;
mod station_day;
mod strangers;
mod submit_and_verify;
mod surface;
mod tampered;
mod terminal;
mod vendors;
mod watching;
mod witnesses;
