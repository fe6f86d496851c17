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
//! | [`monitor`] | monitors, publishers | `status`, `log`, `download`, `mirror`, `watch` |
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
use crate::support::session::Session;
use args::Command;
use tamga_office::{holder, office, start};
use tamga_platform::clock::SystemClock;
use tamga_workflows::registry::roll;
use tamga_workflows::{holders, prepare, record, verify};

/// Runs the command that the user chose.
pub(crate) fn run(command: &Command, session: &Session) -> CliResult {
    match command {
        Command::Start(arguments) => start::run(arguments, session),
        Command::Practice(arguments) => practice::run(arguments, session),

        Command::Office(arguments) => office::run(arguments, session),

        Command::Trust(arguments) => verify::trust::run(arguments, session),
        Command::Audit(arguments) => verify::audit::run(arguments, session),
        Command::PaperAudit(arguments) => paper_audit::run(arguments, session),
        Command::Checkpoint(arguments) => verify::checkpoint::run(arguments, &SystemClock, session),
        Command::Prove(arguments) => verify::prove::run(arguments, session),
        Command::Bundle(arguments) => verify::bundle::run(arguments, session),
        Command::Verify(arguments) => verify::file::run(arguments, session),

        Command::Results(arguments) => results::tally::run(arguments, session),
        Command::Unit(arguments) => results::unit::run(arguments, session),
        Command::Tables(arguments) => results::tables::run(arguments, session),
        Command::Anomalies(arguments) => results::anomalies::run(arguments, session),
        Command::Custody(arguments) => results::custody::run(arguments, session),
        Command::Protocols(arguments) => results::protocols::run(arguments, session),
        Command::Analyse(arguments) => analyse::run(arguments, session),
        Command::Inbox(arguments) => inbox::run(arguments, session),
        Command::Export(arguments) => results::export::run(arguments, session),

        Command::Log(arguments) => monitor::log::run(arguments, session),
        Command::Download(arguments) => verify::download::run(arguments, session),
        Command::Mirror(arguments) => monitor::mirror::run(arguments, session),
        Command::Status(arguments) => monitor::status::run(arguments, session),
        Command::Watch(arguments) => monitor::watch::run(arguments, session),

        Command::Election(arguments) => prepare::election::run(arguments, session),
        Command::Ceremony(arguments) => prepare::ceremony::run(arguments, session),
        Command::Key(arguments) => prepare::key::run(arguments, session),

        Command::Roll(arguments) => roll::run(arguments, session),
        Command::Registry(arguments) => registry::run(arguments, session),

        Command::Station(arguments) => station::run(arguments, session),
        Command::Commission(arguments) => commission::run(arguments, session),
        Command::Enrolment(arguments) => enrolment::run(arguments, session),
        Command::Holders(arguments) => holders::run(arguments, holder::run, session),
        Command::Record(arguments) => record::run(arguments, session),
        Command::Documents(arguments) => record::documents::run(arguments, session),

        Command::Pages { dir } => pages::run(dir),
    }
}
