//! `tamga holders` opens the totals of hidden counts (docs/guides/holders.md). The logic is in
//! [`tamga_author::holder`].
//!
//! | module | commands |
//! |---|---|
//! | `keys` | `new`, `request`, `destroy` |
//! | `audit` | the holder's audit and its cache |
//! | `session` | follows the ledger and fetches shares, for the commands below |
//! | `shares` | `test`, `verify`, `complain` |
//! | `release` | `release` |
//! | `status` | `status` |
//! | `parts` | `unlock` and `open`, for parts that were stored under rules versions 1 to 3 |

pub mod args;
pub mod audit;
pub(crate) mod keys;
mod parts;
pub mod release;
pub mod session;
pub mod shares;
mod status;

use crate::support::error::CliResult;
use crate::support::output::Output;
use args::{HolderServeArgs, HoldersCommand, ShareHolderCommand};
use keys::{create_holder, destroy_key, renew_request};
use parts::{decrypt_parts, unlock};
use shares::{complain, test_key, verify_shares};
use std::sync::Arc;
use tamga_platform::disk::Disk;

pub const NAME: &str = "holders";

/// Serves the holder's page, which this crate knows nothing about.
pub type ServePage = fn(&HolderServeArgs, &Arc<dyn Disk>, &Output) -> CliResult;

pub fn run(command: &HoldersCommand, serve: ServePage, disk: &Arc<dyn Disk>, output: &Output) -> CliResult {
    match command {
        HoldersCommand::Shares(command) => run_with_shares(command, serve, disk, output),
        HoldersCommand::Unlock { parts, key, out } => unlock(parts, key, out, disk, output),
        HoldersCommand::Open { parts, key, with, out } => decrypt_parts(parts, key, with, out.as_deref(), disk, output),
    }
}

fn run_with_shares(command: &ShareHolderCommand, serve: ServePage, disk: &Arc<dyn Disk>, output: &Output) -> CliResult {
    match command {
        ShareHolderCommand::New { out, request, clear } => create_holder(out, request, *clear, disk, output),
        ShareHolderCommand::Request { folder, request } => renew_request(folder, request, disk, output),
        ShareHolderCommand::Serve(arguments) => serve(arguments, disk, output),
        ShareHolderCommand::Test(holder) => test_key(holder, disk, output),
        ShareHolderCommand::Status(place) => status::run(place, disk, output),
        ShareHolderCommand::Verify { holder, follow } => verify_shares(holder, *follow, disk, output),
        ShareHolderCommand::Complain { holder, record, yes } => complain(holder, record, *yes, disk, output),
        ShareHolderCommand::Release { holder, yes, timeout } => release::run(holder, *yes, *timeout, disk, output),
        ShareHolderCommand::Destroy { holder, yes } => destroy_key(holder, *yes, disk, output),
    }
}
