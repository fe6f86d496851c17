//! `tamga holders` under rules version 4 (docs/guides/holders.md). The logic is in [`tamga_client::holder`].
//!
//! | module | commands |
//! |---|---|
//! | `keys` | `new`, `request`, `destroy`, and `tamga record draft holders` |
//! | `session` | audits the ledger and fetches shares, for the commands below |
//! | `shares` | `test`, `verify`, `complain` |
//! | `release` | `release` |
//! | `status` | `status` |

mod keys;
mod release;
mod session;
mod shares;
mod status;

pub(crate) use keys::draft_holders;

use crate::args::ShareHolderCommand;
use crate::failure::{Done, said};
use crate::output::Output;
use crate::second_signature::has_rules_4;
use std::sync::Arc;
use tamga_client::verify::Opened;
use tamga_platform::disk::Disk;

const NAME: &str = "holders";

pub(crate) fn run(command: &ShareHolderCommand, disk: &Arc<dyn Disk>, output: &Output) -> Done {
    match command {
        ShareHolderCommand::New { out, request, clear } => keys::create(out, request, *clear, disk, output),
        ShareHolderCommand::Request { folder, request } => keys::request(folder, request, disk, output),
        ShareHolderCommand::Test(holder) => shares::test(holder, disk, output),
        ShareHolderCommand::Status(place) => status::run(place, disk, output),
        ShareHolderCommand::Verify { holder, follow } => shares::verify(holder, *follow, disk, output),
        ShareHolderCommand::Complain { holder, record, yes } => shares::complain(holder, record, *yes, disk, output),
        ShareHolderCommand::Release { holder, yes, timeout } => release::run(holder, *yes, *timeout, disk, output),
        ShareHolderCommand::Destroy { holder, yes } => keys::destroy(holder, *yes, disk, output),
    }
}

/// Fails for an election whose holders exchange files instead of shares.
fn require_shares(opened: &Opened<'_>) -> Done {
    if has_rules_4(opened) {
        return Ok(());
    }
    Err(said!(
        "this election has rules version {version}, whose holders exchange files: start with tamga holders card",
        version = opened.trust.election().rules_version
    ))
}

/// Fails for an election that has shares instead of parts, and says which command to use.
pub(crate) fn require_parts(opened: &Opened<'_>) -> Done {
    if !has_rules_4(opened) {
        return Ok(());
    }
    Err(said!(
        "this election has rules version 4, so there are no parts to hand over or add up. Encrypted shares travel with \
         each protocol, and the holders open the totals with tamga holders release"
    ))
}
