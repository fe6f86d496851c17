//! Runs a service's routes on the node's public listener, with limits that need no configuration.

use std::net::SocketAddr;
use std::sync::Arc;
use std::time::Duration;

use async_trait::async_trait;
use axum::Router;
use axum::body::Body;
use axum::extract::Request;
use axum::middleware::map_request;
use rustls::ServerConfig;
use rustls::server::ResolvesServerCertUsingSni;
use tamga_net::Traffic;
use tamga_platform::stream::Stream;
use tokio_rustls::TlsAcceptor;
use tower_http::timeout::TimeoutBody;

use crate::{Gate, Handler, HttpServer, Listener, PublicListener, Stop, Stopper, accept_connections};

const CONNECTIONS_MAX: u32 = 4_096;
/// The limit for one address is high, because a mobile operator puts many stations and phones behind one.
const CONNECTIONS_PER_ADDRESS_MAX: u32 = 1_024;
const CONCURRENT_STREAMS_MAX: u32 = 16;
/// How long a request's body may make no progress.
const STALL_MAX: Duration = Duration::from_secs(30);
/// How long a slice of a response may wait. Two slices of 32 KiB wait at once, which take 66 s at the slowest rate.
const RESPONSE_STALL_MAX: Duration = Duration::from_secs(70);

/// The time limits of a [`TlsServer`].
#[derive(Debug, Clone, Copy)]
pub struct TlsTimeouts {
    /// How long the TLS handshake may take.
    pub handshake: Duration,
    /// How long one connection may last, not counting the time in which it moves data.
    pub connection: Duration,
    /// How long open connections may take to finish at shutdown.
    pub drain: Duration,
}

/// A server that limits the number and the duration of its connections, so that slow clients cannot block it.
pub struct TlsServer {
    acceptor: TlsAcceptor,
    is_plaintext: bool,
    timeouts: TlsTimeouts,
    idle: Duration,
    gate: Gate,
}

impl TlsServer {
    /// Creates a server that issues no session tickets: with thousands of stations, a session would leave the cache
    /// before its station returns.
    #[must_use]
    pub fn new(mut config: ServerConfig, timeouts: TlsTimeouts) -> Self {
        config.send_tls13_tickets = 0;
        let gate = Gate::new(CONNECTIONS_MAX, CONNECTIONS_PER_ADDRESS_MAX);
        Self { acceptor: TlsAcceptor::from(Arc::new(config)), is_plaintext: false, timeouts, idle: STALL_MAX, gate }
    }

    /// Creates a server without a certificate, for a loopback port behind a proxy. All clients then share one address,
    /// so the proxy has to limit each of them.
    pub fn behind_proxy(timeouts: TlsTimeouts) -> Result<Self, rustls::Error> {
        let config = ServerConfig::builder_with_provider(tamga_pin::provider())
            .with_safe_default_protocol_versions()?
            .with_no_client_auth()
            .with_cert_resolver(Arc::new(ResolvesServerCertUsingSni::new()));
        let gate = Gate::new(CONNECTIONS_MAX, CONNECTIONS_MAX);
        Ok(Self { is_plaintext: true, gate, ..Self::new(config, timeouts) })
    }

    /// Closes a connection if the headers of its next request have not arrived within `idle`.
    #[must_use]
    pub fn with_idle_timeout(self, idle: Duration) -> Self {
        Self { idle, ..self }
    }

    /// Returns the number of open connections.
    #[must_use]
    pub fn connections(&self) -> usize {
        self.gate.inside() as usize
    }

    /// Serves requests until `stop` completes, then closes the listener and lets open connections finish.
    pub async fn serve_until(&self, listener: impl Listener, router: Router, stop: impl Future<Output = ()>) {
        let (stopper, signal) = Stopper::new();
        let serve = accept_connections(
            Box::new(listener),
            self.build_handler(router),
            self.gate.clone(),
            signal,
            self.timeouts.drain,
        );
        let relay_stop = async {
            stop.await;
            stopper.stop();
        };
        tokio::join!(serve, relay_stop);
    }

    fn build_handler(&self, router: Router) -> Arc<dyn Handler> {
        let router = router.layer(map_request(time_out_body)).with_state(());
        let listener = PublicListener {
            server: HttpServer::new(router, self.idle, CONCURRENT_STREAMS_MAX),
            tls: self.acceptor.clone(),
            plaintext: self.is_plaintext,
            handshake_timeout: self.timeouts.handshake,
            write_stall_max: RESPONSE_STALL_MAX,
            readers: None,
        };
        Arc::new(ServiceListener { listener, connection_max: self.timeouts.connection })
    }
}

async fn time_out_body(request: Request) -> Request {
    request.map(|body| Body::new(TimeoutBody::new(STALL_MAX, body)))
}

/// A public listener that also ends connections which trickle data for too long.
struct ServiceListener {
    listener: PublicListener,
    connection_max: Duration,
}

#[async_trait]
impl Handler for ServiceListener {
    fn name(&self) -> &'static str {
        "service"
    }

    async fn serve(&self, stream: Box<dyn Stream>, from: SocketAddr, stop: &Stop) {
        let traffic = Traffic::default();
        let serving = self.listener.serve(Box::new(traffic.count_both_ways(stream)), from, stop);
        let _ = traffic.start_clock(usize::MAX).run(self.connection_max, serving).await;
    }
}

#[cfg(test)]
mod tests {
    use std::io;

    use axum::routing::post;
    use tokio::io::{AsyncReadExt as _, AsyncWriteExt as _, DuplexStream, duplex};
    use tokio::sync::{Mutex, mpsc};
    use tokio::time::{Instant, sleep};

    use super::*;
    use crate::tls::{ReloadableCertificate, TlsIdentity};

    const HOUR: Duration = Duration::from_secs(3_600);
    const TIMEOUTS: TlsTimeouts = TlsTimeouts { handshake: HOUR, connection: HOUR, drain: HOUR };
    const HEAD: &[u8] = b"POST / HTTP/1.1\r\nHost: a\r\nConnection: close\r\nContent-Length: 5\r\n\r\n";

    #[derive(Debug)]
    struct MemoryListener(Mutex<mpsc::UnboundedReceiver<(DuplexStream, u8)>>);

    #[async_trait]
    impl Listener for MemoryListener {
        fn local_address(&self) -> io::Result<SocketAddr> {
            Err(io::ErrorKind::Unsupported.into())
        }

        async fn accept(&self) -> io::Result<(Box<dyn Stream>, SocketAddr)> {
            let (stream, host) = self.0.lock().await.recv().await.ok_or(io::ErrorKind::BrokenPipe)?;
            Ok((Box::new(stream), ([192, 0, 2, host], 1).into()))
        }
    }

    /// Starts an echo service, and returns a function that connects to it from a numbered address.
    fn start(server: TlsServer) -> impl Fn(u8) -> DuplexStream {
        let (sender, receiver) = mpsc::unbounded_channel();
        let router = Router::new().route("/", post(|body: String| async { body }));
        tokio::spawn(async move {
            server.serve_until(MemoryListener(receiver.into()), router, std::future::pending()).await
        });
        move |host| {
            let (client, server) = duplex(1_024);
            sender.send((server, host)).unwrap();
            client
        }
    }

    async fn read_response(mut stream: DuplexStream) -> String {
        let mut response = String::new();
        stream.read_to_string(&mut response).await.unwrap();
        response
    }

    #[tokio::test(start_paused = true)]
    async fn slow_upload_succeeds_and_stalled_upload_is_closed() {
        let connect = start(TlsServer::behind_proxy(TIMEOUTS).unwrap());
        let mut slow = connect(1);
        slow.write_all(HEAD).await.unwrap();
        for byte in b"tamga" {
            sleep(Duration::from_secs(25)).await;
            slow.write_u8(*byte).await.unwrap();
        }
        assert!(read_response(slow).await.ends_with("tamga"));

        let mut stalled = connect(1);
        let started = Instant::now();
        stalled.write_all(HEAD).await.unwrap();
        assert!(read_response(stalled).await.starts_with("HTTP/1.1 400"));
        assert_eq!(started.elapsed().as_secs(), 30);
    }

    #[tokio::test(start_paused = true)]
    async fn connection_outlasts_its_limit_only_while_it_moves_data() {
        let timeouts = TlsTimeouts { connection: Duration::from_secs(30), ..TIMEOUTS };
        let connect = start(TlsServer::behind_proxy(timeouts).unwrap());
        for (bytes_per_second, is_served) in [(1_000, true), (10, false)] {
            let mut stream = connect(1);
            let length = 100 * bytes_per_second;
            let head = format!("POST / HTTP/1.1\r\nHost: a\r\nConnection: close\r\nContent-Length: {length}\r\n\r\n");
            stream.write_all(head.as_bytes()).await.unwrap();
            for _ in 0..100 {
                sleep(Duration::from_secs(1)).await;
                let _ = stream.write_all(&vec![b'a'; bytes_per_second]).await;
            }
            assert_eq!(read_response(stream).await.starts_with("HTTP/1.1 200"), is_served);
        }
    }

    #[tokio::test(start_paused = true)]
    async fn download_at_the_slowest_rate_outlasts_every_limit() {
        const LENGTH: usize = 300_000;
        let timeouts = TlsTimeouts { connection: Duration::from_secs(120), ..TIMEOUTS };
        let mut stream = start(TlsServer::behind_proxy(timeouts).unwrap())(1);
        let head = format!("POST / HTTP/1.1\r\nHost: a\r\nConnection: close\r\nContent-Length: {LENGTH}\r\n\r\n");
        stream.write_all((head + &"a".repeat(LENGTH)).as_bytes()).await.unwrap();
        let mut received = 0;
        let mut part = [0; tamga_net::BYTES_PER_SECOND_MIN as usize];
        while let length @ 1.. = stream.read(&mut part).await.unwrap() {
            received += length;
            sleep(Duration::from_secs(1)).await;
        }
        assert!(received > LENGTH, "{received}");
    }

    #[tokio::test(start_paused = true)]
    async fn one_address_cannot_take_every_connection() {
        let certificate = ReloadableCertificate::new(&TlsIdentity::generate("test", &[]).unwrap()).unwrap();
        let config = ServerConfig::clone(crate::tls::public_server(&certificate, &certificate).unwrap().config());
        let connect = start(TlsServer::new(config, TIMEOUTS));
        let _held: Vec<_> = (0..CONNECTIONS_MAX).map(|_| connect(1)).collect();
        let mut other = connect(2);
        other.write_all(HEAD).await.unwrap();
        assert!(read_response(other).await.contains("TLS only"));
    }
}
