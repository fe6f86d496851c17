//! An injectable way to open connections, so that tests can use a simulated network.

use std::fmt::Debug;
use std::io;
use std::pin::Pin;
use std::time::Duration;
use tokio::io::{AsyncRead, AsyncWrite};

/// A byte stream to a node.
pub trait Connection: AsyncRead + AsyncWrite + Unpin + Send + 'static {}

impl<T: AsyncRead + AsyncWrite + Unpin + Send + 'static> Connection for T {}

/// A future that resolves to a connection.
pub type Dialing = Pin<Box<dyn Future<Output = io::Result<Box<dyn Connection>>> + Send>>;

/// Opens connections to nodes.
pub trait Dial: Debug + Send + Sync + 'static {
    /// Connects to `address` (`host:port`).
    fn dial(&self, address: String) -> Dialing;

    /// Returns how much longer than usual a connection to `address` may take, for example through a tunnel.
    fn allowance(&self, _address: &str) -> Duration {
        Duration::ZERO
    }
}

/// Connects to nodes over TCP, through the proxy that the environment names.
#[derive(Debug, Clone, Copy, Default)]
pub struct TcpDial;

impl Dial for TcpDial {
    fn dial(&self, address: String) -> Dialing {
        Box::pin(async move { Ok(Box::new(tamga_net::connect(&address).await?) as Box<dyn Connection>) })
    }

    fn allowance(&self, address: &str) -> Duration {
        tamga_net::tunnel_allowance(address)
    }
}
