//! Sends HTTP/1.1 requests, usually each on a connection of its own. Only a transfer has a timeout.

use crate::dial::{connect_through, connect_tls, connect_to_proxy};
use crate::proxy::{ProxyKind, find_proxy, split_server};
use crate::traffic::Traffic;
use bytes::Bytes;
use http::header::{HOST, PROXY_AUTHORIZATION};
use http::response::Parts;
use http::{Request, Response, Uri};
use http_body_util::{BodyExt as _, Limited};
use hyper::body::Body;
use hyper::client::conn::http1::{SendRequest, handshake};
use hyper_util::rt::TokioIo;
use std::io;
use std::time::Duration;
use tokio::io::{AsyncRead, AsyncWrite};
use tokio_rustls::TlsConnector;
use tower::BoxError;

/// Sends a request to its `http://` or `https://` URL, and reads the response. Redirects are not followed.
///
/// # Errors
/// Fails like [`connect_tls`] and [`exchange`], or if the URL needs `tls` and there is none.
#[allow(clippy::disallowed_methods, reason = "the caller limits the time")]
pub async fn send(
    mut request: Request<String>,
    tls: Option<&TlsConnector>,
    bytes_max: usize,
) -> Result<Response<Bytes>, BoxError> {
    let url = request.uri().clone();
    let (name, port) = split_server(&url);
    let address = format!("{}:{port}", url.host().unwrap_or_default());
    request.headers_mut().insert(HOST, address.parse()?);
    *request.uri_mut() = url.path_and_query().cloned().map(Uri::from).unwrap_or_default();
    if url.scheme_str() != Some("http") {
        let tls = tls.ok_or("TLS is not configured")?;
        return exchange(connect_tls(&address, name, tls).await?, request, bytes_max).await;
    }
    let stream = match find_proxy(&url.to_string())? {
        // Proxies usually allow CONNECT only to port 443, but forward a plain request that has the whole URL.
        Some(proxy) if proxy.kind == ProxyKind::Http => {
            *request.uri_mut() = url;
            if let Some(authorization) = proxy.authorization() {
                request.headers_mut().insert(PROXY_AUTHORIZATION, authorization.parse()?);
            }
            connect_to_proxy(&proxy).await?
        }
        proxy => connect_through(proxy.as_ref(), &address).await?,
    };
    exchange(stream, request, bytes_max).await
}

/// Sends one request on `stream`, reads the response, and closes the connection.
///
/// # Errors
/// Fails if the connection breaks, or if the response's body has more than `bytes_max` bytes.
pub async fn exchange(
    stream: impl AsyncRead + AsyncWrite + Send + Unpin + 'static,
    request: Request<impl Body<Data = Bytes, Error: Into<BoxError>> + Send + 'static>,
    bytes_max: usize,
) -> Result<Response<Bytes>, BoxError> {
    HttpConnection::open(stream).await?.exchange(request, bytes_max, &mut |_, _, _| {}).await
}

/// Like [`exchange`], for a request or a response of any size. It takes as long as the connection needs.
///
/// # Errors
/// Fails like [`exchange`], or once the connection has been quiet for `quiet_max`.
pub async fn transfer(
    stream: impl AsyncRead + AsyncWrite + Send + Unpin + 'static,
    request: Request<impl Body<Data = Bytes, Error: Into<BoxError>> + Send + 'static>,
    bytes_max: usize,
    quiet_max: Duration,
) -> Result<Response<Bytes>, BoxError> {
    HttpConnection::open(stream).await?.transfer(request, bytes_max, quiet_max).await
}

/// Receives a response's head, a position in its body, and the bytes that have arrived there.
type PartObserver<'a> = &'a mut (dyn FnMut(&Parts, usize, &[u8]) + Send);

/// A connection for one request after another, with bodies of type `B`. It closes when it is dropped.
#[derive(Debug)]
pub struct HttpConnection<B> {
    sender: SendRequest<B>,
    traffic: Traffic,
}

impl<B: Body<Data = Bytes, Error: Into<BoxError>> + Send + 'static> HttpConnection<B> {
    /// Starts HTTP/1.1 on `stream`.
    ///
    /// # Errors
    /// Fails if hyper cannot use the stream.
    pub async fn open(stream: impl AsyncRead + AsyncWrite + Send + Unpin + 'static) -> Result<Self, BoxError> {
        let traffic = Traffic::default();
        let (sender, connection) = handshake(TokioIo::new(traffic.count_both_ways(stream))).await?;
        // The task ends when the sender is dropped.
        tokio::spawn(connection);
        Ok(Self { sender, traffic })
    }

    /// Like the function [`transfer`], but leaves the connection open.
    ///
    /// # Errors
    /// The same as for that function. The connection is then useless.
    pub async fn transfer(
        &mut self,
        request: Request<B>,
        bytes_max: usize,
        quiet_max: Duration,
    ) -> Result<Response<Bytes>, BoxError> {
        self.transfer_observed(request, bytes_max, quiet_max, &mut |_, _, _| {}).await
    }

    /// Like [`transfer`](Self::transfer), but shows each part of the response to `observe`, so that the caller can keep
    /// what has arrived if the transfer fails or is cancelled.
    ///
    /// # Errors
    /// The same as for that method.
    pub async fn transfer_observed(
        &mut self,
        request: Request<B>,
        bytes_max: usize,
        quiet_max: Duration,
        observe: PartObserver<'_>,
    ) -> Result<Response<Bytes>, BoxError> {
        let request_bytes = usize::try_from(request.body().size_hint().lower()).unwrap_or(usize::MAX);
        let clock = self.traffic.start_clock(bytes_max.saturating_add(request_bytes));
        clock.run(quiet_max, self.exchange(request, bytes_max, observe)).await.map_err(io::Error::from)?
    }

    async fn exchange(
        &mut self,
        request: Request<B>,
        bytes_max: usize,
        observe: PartObserver<'_>,
    ) -> Result<Response<Bytes>, BoxError> {
        self.sender.ready().await?;
        let (head, body) = self.sender.send_request(request).await?.into_parts();
        let mut body = Limited::new(body, bytes_max);
        let mut received = Vec::new();
        while let Some(frame) = body.frame().await {
            if let Some(part) = frame?.data_ref() {
                observe(&head, received.len(), part);
                received.extend_from_slice(part);
            }
        }
        Ok(Response::from_parts(head, received.into()))
    }
}
