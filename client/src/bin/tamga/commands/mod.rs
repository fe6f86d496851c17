//! The commands, in one module for each role. Those that pages also run are in `tamga-workflows`.
//!
//! | folder | users | commands |
//! |---|---|---|
//! | [`start`] | people who do not use a terminal | `start` |
//! | [`office`] | everybody who sets up an election | `office` |
//! | [`practice`] | newcomers | `practice` |
//! | [`verify`] | observers, courts | `trust`, `audit`, `checkpoint`, `prove`, `bundle`, `verify` |
//! | [`results`] | observers, the press | `results`, `unit`, `tables`, `anomalies`, `custody`, `protocols`, `export` |
//! | [`analyse`] | observers | `analyse` |
//! | [`inbox`] | observer organisations | `inbox` |
//! | [`paper_audit`] | audit boards, observers | `paper-audit` |
//! | [`monitor`] | monitors, publishers | `status`, `download`, `mirror`, `watch` |
//! | [`prepare`] | the founding organisations | `election`, `ceremony`, `key` |
//! | [`registry`] | the population registry | `roll`, `registry` |
//! | [`station`] | polling stations | `station` |
//! | [`enrolment`] | the central commission | `enrolment` |
//! | [`commission`] | central and territorial commissions | `commission` |
//! | [`record`] | commissions and other signers | `documents`, `record` |
//! | [`holders`] | the holders of hidden counts | `holders` |

mod analyse;
pub(crate) mod args;
mod commission;
mod enrolment;
mod inbox;
mod monitor;
mod pages;
mod paper_audit;
mod practice;
mod registry;
mod results;
mod station;

use crate::support::error::CliResult;
use crate::support::output::Output;
use args::Command;
use std::sync::Arc;
use tamga_office::{holder, office, start};
use tamga_platform::clock::SystemClock;
use tamga_platform::disk::Disk;
use tamga_workflows::registry::roll;
use tamga_workflows::{holders, prepare, record, verify};

/// Runs the command that the user chose.
pub(crate) fn run(command: &Command, disk: &Arc<dyn Disk>, output: &Output) -> CliResult {
    match command {
        Command::Start(arguments) => start::run(arguments, output),
        Command::Practice(arguments) => practice::run(arguments, output),

        Command::Office(arguments) => office::run(arguments, output),

        Command::Trust(arguments) => verify::trust::run(arguments, disk, output),
        Command::Audit(arguments) => verify::audit::run(arguments, disk, output),
        Command::PaperAudit(arguments) => paper_audit::run(arguments, disk, output),
        Command::Checkpoint(arguments) => verify::checkpoint::run(arguments, disk, &SystemClock, output),
        Command::Prove(arguments) => verify::prove::run(arguments, disk, output),
        Command::Bundle(arguments) => verify::bundle::run(arguments, disk, output),
        Command::Verify(arguments) => verify::file::run(arguments, disk, output),

        Command::Results(arguments) => results::tally::run(arguments, disk, output),
        Command::Unit(arguments) => results::unit::run(arguments, disk, output),
        Command::Tables(arguments) => results::tables::run(arguments, disk, output),
        Command::Anomalies(arguments) => results::anomalies::run(arguments, disk, output),
        Command::Custody(arguments) => results::custody::run(arguments, disk, output),
        Command::Protocols(arguments) => results::protocols::run(arguments, disk, output),
        Command::Analyse(arguments) => analyse::run(arguments, disk, output),
        Command::Inbox(arguments) => inbox::run(arguments, disk, output),
        Command::Export(arguments) => results::export::run(arguments, disk, output),

        Command::Download(arguments) => verify::download::run(arguments, disk, output),
        Command::Mirror(arguments) => monitor::mirror::run(arguments, output),
        Command::Status(arguments) => monitor::status::run(arguments, disk, output),
        Command::Watch(arguments) => monitor::watch::run(arguments, disk, output),

        Command::Election(arguments) => prepare::election::run(arguments, disk, output),
        Command::Ceremony(arguments) => prepare::ceremony::run(arguments, disk, output),
        Command::Key(arguments) => prepare::key::run(arguments, disk, output),

        Command::Roll(arguments) => roll::run(arguments, disk, output),
        Command::Registry(arguments) => registry::run(arguments, disk, output),

        Command::Station(arguments) => station::run(arguments, disk, output),
        Command::Commission(arguments) => commission::run(arguments, disk, output),
        Command::Enrolment(arguments) => enrolment::run(arguments, disk, output),
        Command::Holders(arguments) => holders::run(arguments, holder::run, disk, output),
        Command::Record(arguments) => record::run(arguments, disk, output),
        Command::Documents(arguments) => record::documents::run(arguments, disk, output),

        Command::Pages { dir } => pages::run(dir),
    }
}
