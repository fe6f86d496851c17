//! Tells consoles whether the registry's instances accept connections.

use super::access::authenticate;
use super::client::ServiceClient;
use super::server::{EnrolmentService, encode_result, run_blocking};
use axum::Router;
use axum::extract::State;
use axum::http::{HeaderMap, header};
use axum::routing::post;
use std::sync::Arc;
use std::time::Duration;
use tamga_enrolment::{EnrolmentError, Rejection};
use tokio::task::JoinSet;
use tokio::time::timeout;

const REGISTRIES_PATH: &str = "/v1/registries";
const CONNECT_WITHIN: Duration = Duration::from_secs(3);

pub(super) fn routes() -> Router<Arc<EnrolmentService>> {
    Router::new().route(REGISTRIES_PATH, post(handle_registries))
}

async fn handle_registries(State(service): State<Arc<EnrolmentService>>, headers: HeaderMap) -> Vec<u8> {
    let token = headers.get(header::AUTHORIZATION).and_then(|value| value.to_str().ok()?.strip_prefix("Bearer "));
    let token = token.unwrap_or_default().to_owned();
    let party = run_blocking(&service, move |service| authenticate(&*service.folder, &service.folder.path, &token));
    if party.await.is_none() {
        return encode_result::<()>(&Err(Rejection::AccessDenied));
    }
    let mut probes = JoinSet::new();
    for registry in &service.addresses.registries {
        let address = registry.address.clone();
        probes.spawn(async move {
            let within = CONNECT_WITHIN + tamga_net::tunnel_allowance(&address);
            let is_up = matches!(timeout(within, tamga_net::connect(&address)).await, Ok(Ok(_)));
            (address, is_up)
        });
    }
    let mut registries = probes.join_all().await;
    registries.sort();
    encode_result(&Ok(registries))
}

impl ServiceClient {
    /// Returns the address of each registry instance that stations use, and whether it accepts connections.
    pub(crate) async fn probe_registries(&self) -> Result<Vec<(String, bool)>, EnrolmentError> {
        self.connection.call(REGISTRIES_PATH, Some(&self.access.token.0), String::new()).await
    }
}
