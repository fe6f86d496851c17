//! The admin port and the warnings of a long-running service.

use std::convert::Infallible;
use std::net::SocketAddr;
use std::sync::Arc;
use std::time::Duration;
use tamga_commission::health::FolderWarning;
use tamga_web::admin::{AdminPort, MonitoredService, bind_loopback};
use tamga_workflows::support::error::{Failure, invalid_file, library_error, usage_error};
use tamga_workflows::support::session::Session;

const PRINT_WARNINGS_EVERY: Duration = Duration::from_millis(500);

/// Opens the admin port, if the user asked for one, and returns it with its address. Dropping the port closes it.
pub async fn open_admin_port(
    address: Option<SocketAddr>,
    service: Arc<impl MonitoredService>,
) -> Result<(Option<AdminPort>, Option<String>), Failure> {
    let Some(address) = address else { return Ok((None, None)) };
    if !address.ip().is_loopback() {
        return Err(usage_error!(
            "cli.admin_not_loopback",
            "--admin {address}: the admin port has no authentication, so it must be on loopback",
            address
        ));
    }
    let listener = bind_loopback(address).await.map_err(|error| invalid_file(address.to_string().as_ref(), error))?;
    let bound = listener.local_addr().map_err(library_error)?.to_string();
    Ok((Some(AdminPort::spawn(listener, service)), Some(bound)))
}

/// Returns the lines that name an admin port's URLs, or nothing if there is no port.
pub fn describe_admin_port(address: Option<&str>) -> String {
    address.map(|address| format!("\nhttp://{address}/readyz\nhttp://{address}/metrics")).unwrap_or_default()
}

pub fn print_warnings(warnings: &[FolderWarning], session: &Session) {
    for warning in warnings {
        session.print_notice(&warning.describe(session.language()));
    }
}

/// Calls `print` periodically, until the future is dropped.
pub async fn keep_printing(mut print: impl FnMut()) -> Infallible {
    loop {
        tokio::time::sleep(PRINT_WARNINGS_EVERY).await;
        print();
    }
}
