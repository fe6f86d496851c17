//! `tamga holders serve`: one page that does all of a holder's work, and says when it is due.
//!
//! The page only shows a [`View`] and passes on [`Order`]s. A worker thread owns the keys and the holder's folder, and
//! runs the same code as the commands `test`, `verify`, `release` and `destroy`.

mod page;
mod worker;

use crate::live_pages::{Translations, serve_pages};
use std::sync::mpsc::{SyncSender, sync_channel};
use std::sync::{Arc, Mutex};
use tamga_keys::{KeyFile, Passphrase, Purpose};
use tamga_workflows::holders::NAME;
use tamga_workflows::holders::options::HolderServeOptions;
use tamga_workflows::support::error::{CliResult, library_error};
use tamga_workflows::support::session::Session;

/// The stage of a holder's work.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
enum HolderStage {
    /// The worker is busy, and accepts no orders.
    #[default]
    Working,
    Locked,
    /// The ledger does not name this holder yet.
    Unnamed,
    Test,
    Waiting,
    /// The totals could be opened, but protocols or recounts are still outstanding.
    Early,
    Ready,
    /// The totals can be opened, but complaints are undecided or hidden cells lack ballots.
    Contested,
    /// An act orders a further sum, and a seat depends on it.
    Ordered,
    /// The worker needs an answer to the question in [`View::notes`].
    Confirm,
    Done,
    Destroy,
    Destroyed,
}

/// Everything that the page shows.
#[derive(Clone, Default)]
struct View {
    stage: HolderStage,
    /// Whether a locked holder should unlock their keys now.
    is_unlock_due: bool,
    is_rehearsal: bool,
    key: String,
    /// The explanation of the stage.
    notes: Translations,
    /// The holder's shares, and the outcome of the last release.
    report: Translations,
    /// Why the last order failed.
    refusal: Option<Translations>,
    /// Why the ledger cannot be followed at the moment.
    outage: Option<Translations>,
}

/// A button that the holder has pressed.
enum Order {
    Unlock(Passphrase),
    Lock,
    Test,
    Release,
    Answer(bool),
    Destroy,
}

#[derive(Clone)]
struct PageState {
    view: Arc<Mutex<View>>,
    orders: SyncSender<Order>,
}

pub fn run(arguments: &HolderServeOptions, session: &Session) -> CliResult {
    // A mistyped folder should fail at once, and not after the holder has typed their passphrase.
    let key = arguments.holder.folder.join(Purpose::Record.file());
    let key = KeyFile::read_path(&**session.disk(), &key, Purpose::Record).map_err(library_error)?.public_key().id();
    let view = Arc::new(Mutex::new(View { key: key.to_string(), ..View::default() }));
    let (orders, received) = sync_channel(1);
    let worker = worker::Worker {
        arguments: arguments.holder.clone(),
        disk: Arc::clone(session.disk()),
        session: session.clone(),
        view: Arc::clone(&view),
        orders: received,
    };
    // The holder's journal is durable before any sum is sent, so the thread may end with the program at any point.
    std::thread::spawn(move || worker.run());
    let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build().map_err(library_error)?;
    runtime.block_on(serve_pages(NAME, &arguments.browser, page::router(PageState { view, orders }), session))
}
