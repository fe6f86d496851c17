//! Handles the gRPC `Submit` call without going through the router.
//!
//! This call is made for every voter, and it waits until a majority has the record. Each router layer would hold memory
//! for that long, and the CPU would have to reload it when the call ends. This module does the layers' work itself: it
//! assigns a request id, applies the timeout and records metrics.

use std::sync::Arc;
use std::time::Duration;

use axum::body::Body;
use axum::response::Response;
use futures::FutureExt as _;
use futures::future::BoxFuture;
use http::{Method, Request};
use hyper::body::Incoming;
use tokio::time::Instant;
use tower::ServiceExt as _;

use super::grpc::SubmissionService;
use super::middleware::{RouteMetrics, with_id};
use super::{Site, grpc_too_slow, is_grpc, start_request_clock, submission_service};
use crate::proto::submission_server::SubmissionServer;
use crate::server::Shortcut;

const PATH: &str = "/tamga.v1.Submission/Submit";
/// The route label that the router uses in metrics for all calls to the gRPC service `Submission`.
const ROUTE: &str = "/tamga.v1.Submission/{*rest}";

/// The handler for the gRPC method `Submit`.
pub(crate) struct Submit {
    site: Arc<Site>,
    service: SubmissionServer<SubmissionService>,
    counted: RouteMetrics,
}

impl Submit {
    pub(crate) fn new(site: &Arc<Site>) -> Self {
        Self { site: Arc::clone(site), service: submission_service(site), counted: RouteMetrics::new(ROUTE) }
    }

    async fn in_time(&self, request: Request<Body>) -> Response {
        let started = Instant::now();
        let limit = Duration::from_millis(self.site.limits.request_timeout_ms);
        let (request, clock) = start_request_clock(request);
        let answer = match clock.run(limit, self.service.clone().oneshot(request)).await {
            Ok(Ok(answer)) => answer.map(Body::new),
            Err(_) => grpc_too_slow(),
        };
        // gRPC errors also use HTTP status 200.
        self.counted.answered(started);
        answer
    }
}

impl Shortcut for Submit {
    fn takes(&self, request: &Request<Incoming>) -> bool {
        request.method() == Method::POST && request.uri().path() == PATH && is_grpc(request)
    }

    fn answer(self: Arc<Self>, request: Request<Body>) -> BoxFuture<'static, Response> {
        with_id(self.site.requests.next(), async move { self.in_time(request).await }).boxed()
    }
}
