//! Options of `tamga office`.

use std::net::SocketAddr;
use std::path::PathBuf;
use tamga_workflows::support::options::BrowserOptions;

#[derive(Debug)]
pub struct OfficeOptions {
    pub folder: Option<PathBuf>,
    pub admin: Option<SocketAddr>,
    pub units: bool,
    pub service: Option<String>,
    pub browser: BrowserOptions,
}
