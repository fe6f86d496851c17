//! `tamga station` without a subcommand: enrols the computer in a browser, and then runs its desk
//! (docs/guides/enrolment.md).

use super::NAME;
use super::args::StationArgs;
use crate::support::error::{CliResult, library_error, usage_error};
use crate::support::session::Session;
use serde::Serialize;
use std::path::Path;
use std::sync::Arc;
use tamga_office::live_pages::describe_private_address;
use tamga_platform::clock::SystemClock;
use tamga_platform::entropy::OsEntropy;
use tamga_platform::paths::config_folder;
use tamga_platform::process::open_browser;
use tamga_station::enrolment::{StationApp, StationPlan};

#[derive(Serialize)]
struct StationAddresses<'a> {
    /// The URL for the browser on this machine. It must be kept secret.
    address: &'a str,
    /// The URL for an identification device on this machine.
    device: String,
    folder: &'a Path,
}

pub(super) fn run(arguments: &StationArgs, session: &Session) -> CliResult {
    let folder = arguments.folder.clone().or_else(|| Some(config_folder()?.join("station"))).ok_or_else(|| {
        usage_error!("cli.no_settings_folder", "cannot find a folder for settings: set the HOME variable")
    })?;
    let plan = StationPlan {
        folder: folder.clone(),
        port: arguments.port.unwrap_or(0),
        language: session.language(),
        disk: Arc::clone(session.disk()),
        clock: Arc::new(SystemClock),
        entropy: Arc::new(OsEntropy),
    };
    let runtime = tokio::runtime::Builder::new_multi_thread().enable_all().build().map_err(library_error)?;
    runtime.block_on(async {
        let app = StationApp::listen(plan).await.map_err(library_error)?;
        let address = app.address();
        let info = StationAddresses { address: &address, device: app.device_address(), folder: &folder };
        session.print(NAME, "serving", &info, || describe_private_address(&address, session));
        if !arguments.no_browser {
            // The address has been printed, so a missing browser is not an error.
            let _ = open_browser(&address);
        }
        app.serve().await.map_err(library_error)
    })
}
