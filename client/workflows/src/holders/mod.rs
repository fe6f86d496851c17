//! `tamga holders` opens the totals of hidden counts (docs/guides/holders.md). The logic is in
//! [`tamga_author::holder`].
//!
//! | module | commands |
//! |---|---|
//! | `keys` | `new`, `request`, `destroy` |
//! | `audit` | the holder's audit and its cache |
//! | `follower` | follows the ledger and fetches shares, for the commands below |
//! | `shares` | `test`, `verify`, `complain` |
//! | `release` | `release` |
//! | `status` | `status` |
//! | `parts` | `unlock` and `open`, for parts that were stored under rules versions 1 to 3 |

pub mod audit;
pub mod follower;
pub(crate) mod keys;
pub mod options;
mod parts;
pub mod release;
pub mod shares;
mod status;

use crate::holders::options::{HolderServeOptions, HoldersRequest, ShareHolderRequest};
use crate::support::error::CliResult;
use crate::support::session::Session;
use keys::{create_holder, destroy_key, renew_request};
use parts::{decrypt_parts, unlock};
use shares::{complain, test_key, verify_shares};

pub const NAME: &str = "holders";

/// Serves the holder's page, which this crate knows nothing about.
pub type ServePage = fn(&HolderServeOptions, &Session) -> CliResult;

pub fn run(command: &HoldersRequest, serve: ServePage, session: &Session) -> CliResult {
    match command {
        HoldersRequest::Shares(command) => run_with_shares(command, serve, session),
        HoldersRequest::Unlock { parts, key, out } => unlock(parts, key, out, session),
        HoldersRequest::Open { parts, key, with, out } => decrypt_parts(parts, key, with, out.as_deref(), session),
    }
}

fn run_with_shares(command: &ShareHolderRequest, serve: ServePage, session: &Session) -> CliResult {
    match command {
        ShareHolderRequest::New { out, request, clear } => create_holder(out, request, *clear, session),
        ShareHolderRequest::Request { folder, request } => renew_request(folder, request, session),
        ShareHolderRequest::Serve(arguments) => serve(arguments, session),
        ShareHolderRequest::Test(holder) => test_key(holder, session),
        ShareHolderRequest::Status(place) => status::run(place, session),
        ShareHolderRequest::Verify { holder, follow } => verify_shares(holder, *follow, session),
        ShareHolderRequest::Complain { holder, record, yes } => complain(holder, record, *yes, session),
        ShareHolderRequest::Release { holder, yes, timeout } => release::run(holder, *yes, *timeout, session),
        ShareHolderRequest::Destroy { holder, yes } => destroy_key(holder, *yes, session),
    }
}
