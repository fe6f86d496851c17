//! `tamga start`: a page for people who do not use a terminal. On Windows, double-clicking the program opens it.
//!
//! The page runs the same workflows as the commands, so it cannot disagree with them.

mod job;
pub mod options;
mod pages;
mod papers;

use crate::live_pages::bind_pages;
use crate::start::options::StartOptions;
use serde::Serialize;
use tamga_platform::process::open_browser;
use tamga_words::say;
use tamga_workflows::support::error::{CliResult, library_error};
use tamga_workflows::support::session::Session;

#[derive(Serialize)]
struct ServerInfo {
    address: String,
}

pub fn run(arguments: &StartOptions, session: &Session) -> CliResult {
    let language = session.language();
    let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build().map_err(library_error)?;
    runtime.block_on(async {
        let server = bind_pages(arguments.port, pages::router(papers::router()), session).await?;
        let info = ServerInfo { address: server.handle().address() };
        let address = &info.address;
        session.print("start", "serving", &info, || {
            say!(language, "Open {address} in a browser. Keep this window open while you work.", address)
        });
        // If no browser opens, the user still has the printed address.
        let _ = open_browser(address);
        server.serve().await.map_err(library_error)
    })
}
