//! An injectable way to open connections, so that tests can use a simulated network.

#[cfg(feature = "blocking")]
mod proxy;

use std::fmt::Debug;
use std::io;
use std::pin::Pin;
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
}

/// Connects to nodes over TCP. With the feature `blocking`, it goes through the proxy that the environment names, as
/// readers do.
#[derive(Debug, Clone, Copy, Default)]
pub struct TcpDial;

impl Dial for TcpDial {
    fn dial(&self, address: String) -> Dialing {
        Box::pin(async move {
            #[cfg(feature = "blocking")]
            let stream = proxy::connect(&address).await?;
            #[cfg(not(feature = "blocking"))]
            let stream = tokio::net::TcpStream::connect(address).await?;
            stream.set_nodelay(true)?;
            Ok(Box::new(stream) as Box<dyn Connection>)
        })
    }
}
