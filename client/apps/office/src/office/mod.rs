//! `tamga office`: one party's guided steps from an empty machine to the archive (docs/guides/deployment.md).
//!
//! ```text
//! page ─► step ─► workflow ─► outbox ─► exchange (commission's server) ─► every office's `shared`
//! ```
//!
//! | module | purpose |
//! |---|---|
//! | `party` | roles, invitations, and the names of the files that offices exchange |
//! | `exchange` | the service on the commission's server that passes those files on |
//! | `sync` | uploads this office's files, and downloads the others' |
//! | `files` | writes the office's files, and finds damaged ones |
//! | `services` | keeps the services running, under systemd or as children |
//! | `health` | the admin port |
//! | `steps` | each role's steps, for every ledger of the election |
//! | `pages` | the first page, and the list of steps |
//!
//! Invariants:
//! - No secret key leaves its machine. The exchange holds no secrets except the access files that it issues.
//! - The exchange is not trusted. People type the election's id and their node's code, and compare fingerprints.
//! - A step's status follows from the files in the folder, so the office can be stopped at any point.

mod exchange;
mod files;
mod health;
pub mod options;
mod pages;
mod party;
mod services;
mod steps;
mod sync;

use crate::admin::open_admin_port;
use crate::live_pages::{Translations, serve_pages};
use crate::office::options::OfficeOptions;
use exchange::Exchange;
use files::{stored, write};
use party::{Index, Invitation, Settings};
use services::{Services, Unit};
use std::net::SocketAddr;
use std::path::PathBuf;
use std::sync::{Arc, Mutex};
use std::time::Duration;
use tamga_platform::disk::{Disk as _, OsDisk};
use tamga_platform::paths::config_folder;
use tamga_workflows::support::concurrent::lock;
use tamga_workflows::support::error::{CliResult, invalid_file, library_error, usage_error, write_error};
use tamga_workflows::support::session::Session;

const SETTINGS_FILE: &str = "office.json";
/// How often the office looks for steps that need nobody's input.
const ADVANCE_EVERY: Duration = Duration::from_millis(500);

/// The state that exists before the machine has its role.
struct Machine {
    services: Services,
    /// The office's admin port. Each ledger's console takes one of the following ports.
    admin: Option<SocketAddr>,
    /// Why the exchange cannot be reached at the moment.
    outage: Mutex<Option<Translations>>,
}

/// A machine that has its role.
struct Office {
    folder: PathBuf,
    settings: Settings,
    /// The invitation in use. It replaces the one in `settings` if that has been withdrawn.
    invitation: Mutex<Invitation>,
    /// The exchange, if this is the commission's server.
    exchange: Option<Arc<Exchange>>,
    /// The parties, and the files that have been downloaded.
    listing: Mutex<Arc<Index>>,
    published: tokio::sync::Notify,
    machine: Arc<Machine>,
    jobs: steps::Jobs,
}

impl Office {
    /// Starts the office's background work. It must be called inside the runtime.
    fn start(
        folder: PathBuf,
        settings: Settings,
        exchange: Option<Arc<Exchange>>,
        listing: Index,
        machine: Arc<Machine>,
    ) -> Arc<Self> {
        // A server outlives its terminal.
        if settings.role.has_services() {
            tamga_platform::process::ignore_hangup();
        }
        let office = Arc::new(Self {
            folder,
            invitation: Mutex::new(settings.invitation.clone()),
            settings,
            exchange,
            listing: Mutex::new(Arc::new(listing)),
            published: tokio::sync::Notify::new(),
            machine,
            jobs: steps::Jobs::default(),
        });
        tokio::spawn(sync::keep_syncing(Arc::clone(&office)));
        let advancing = Arc::clone(&office);
        std::thread::spawn(move || {
            let mut pinned_for = None;
            loop {
                advancing.machine.services.restart_children();
                let listing = Some(advancing.listing());
                if listing != pinned_for && steps::refresh_pins(&advancing).is_ok() {
                    pinned_for = listing;
                }
                steps::start_automatic_steps(&advancing);
                std::thread::sleep(ADVANCE_EVERY);
            }
        });
        office
    }

    fn invitation(&self) -> Invitation {
        lock(&self.invitation).clone()
    }

    fn listing(&self) -> Arc<Index> {
        Arc::clone(&lock(&self.listing))
    }
}

pub fn run(arguments: &OfficeOptions, session: &Session) -> CliResult {
    if let Some(name) = &arguments.service {
        return Unit(name.clone()).run(session);
    }
    let folder = arguments.folder.clone().or_else(|| Some(config_folder()?.join("office"))).ok_or_else(|| {
        usage_error!("cli.no_settings_folder", "cannot find a folder for settings: set the HOME variable")
    })?;
    let folder = std::path::absolute(&folder).map_err(|error| invalid_file(&folder, error))?;
    OsDisk.create_dir_all(&folder).map_err(|error| write_error(&folder, error))?;
    let _lock = OsDisk.lock(&folder.join("lock")).map_err(|error| invalid_file(&folder, error))?;
    let settings: Option<Settings> = stored(folder.join(SETTINGS_FILE)).read_json().map_err(library_error)?;
    let listing = files::check_folder(&folder, session).map_err(library_error)?;
    let runtime = tokio::runtime::Builder::new_multi_thread().worker_threads(2).enable_all().build();
    let runtime = runtime.map_err(library_error)?;
    let served = runtime.block_on(async {
        let services = Services::new(arguments.units);
        let machine = Arc::new(Machine { services, admin: arguments.admin, outage: Mutex::default() });
        let _admin_port = open_admin_port(arguments.admin, Arc::clone(&machine)).await?;
        let mut office = None;
        if let Some(settings) = settings {
            let exchange = match settings.host.as_ref().filter(|_| settings.role.hosts_exchange()) {
                Some(host) => Some(Exchange::listen(&folder, host).await?),
                None => None,
            };
            office = Some(Office::start(folder.clone(), settings, exchange, listing, Arc::clone(&machine)));
        }
        serve_pages("office", &arguments.browser, pages::router(folder, office, machine), session).await
    });
    // Its children stop when this process closes their input.
    runtime.shutdown_background();
    served
}
