//! `tamga practice`: a practice election on this machine (docs/guides/practice.md).

pub(super) mod args;

use crate::support::error::{CliResult, library_error, usage_error};
use crate::support::session::Session;
use args::{ElectionName, PracticeArgs};
use serde::Serialize;
use std::path::Path;
use std::sync::Arc;
use tamga_office::live_pages::bind_pages;
use tamga_platform::paths::config_folder;
use tamga_platform::process::{open_browser, stop_requested};
use tamga_practice::{ElectionKind, Practice, VendorAccess};
use tamga_words::say;

#[derive(Serialize)]
struct PracticeInfo<'a> {
    address: String,
    folder: &'a Path,
    #[serde(skip_serializing_if = "Option::is_none")]
    vendor: Option<VendorAccess>,
}

pub(crate) fn run(arguments: &PracticeArgs, session: &Session) -> CliResult {
    let folder = arguments.folder.clone().or_else(|| Some(config_folder()?.join("practice")));
    let folder =
        folder.ok_or_else(|| usage_error!("cli.practice_folder", "choose a folder for the election with --folder"))?;
    let tamga = std::env::current_exe().map_err(library_error)?;
    let kind = arguments.election.map(|name| match name {
        ElectionName::President => ElectionKind::President,
        ElectionName::Parliament => ElectionKind::Parliament,
    });
    let practice = Practice::open(&folder, &tamga, kind).map_err(library_error)?;
    let runtime = tokio::runtime::Builder::new_multi_thread().enable_all().build().map_err(library_error)?;
    let served = runtime.block_on(serve(&practice, &folder, arguments, session));
    practice.stop();
    // A step may still be waiting for the nodes that have just stopped. It is repeated at the next start.
    // Its timers would panic if the runtime were shut down, so that is left to the end of the process.
    std::mem::forget(runtime);
    served
}

async fn serve(practice: &Arc<Practice>, folder: &Path, arguments: &PracticeArgs, session: &Session) -> CliResult {
    let server = bind_pages(arguments.port, practice.pages(), session).await?;
    let stop = stop_requested().map_err(library_error)?;
    let info = PracticeInfo { address: server.handle().address(), folder, vendor: None };
    tokio::select! {
        Err(failure) = announce(practice, info, arguments, session) => Err(failure),
        served = server.serve() => served.map_err(library_error),
        played = practice.run() => played.map(drop).map_err(library_error),
        () = stop => Ok(()),
    }
}

/// Prints the page's address. For a vendor, that waits until their station is ready.
async fn announce(
    practice: &Practice,
    mut info: PracticeInfo<'_>,
    arguments: &PracticeArgs,
    session: &Session,
) -> CliResult {
    let language = session.language();
    let address = &info.address;
    let invitation = say!(language, "Open {address} in a browser. Keep this window open while you work.", address);
    if arguments.vendor {
        session.print_notice(&invitation);
        session.print_notice(language.say("This takes about half a minute."));
        info.vendor = Some(practice.play_until_vendor().await.map_err(library_error)?);
    }
    session
        .print("practice", "serving", &info, || info.vendor.as_ref().map_or(invitation, |one| one.describe(language)));
    if !arguments.no_browser && !arguments.vendor {
        // The address has been printed, so a missing browser is not an error.
        let _ = open_browser(&info.address);
    }
    Ok(())
}
