//! Injectable listening sockets, the counterpart of the consensus crate's `Dialer`.

use std::fmt::Debug;
use std::io;
use std::net::SocketAddr;

use async_trait::async_trait;
use tamga_platform::stream::Stream;
use tokio::net::{TcpListener, TcpSocket};

/// The listen backlog: how many connections the system queues until they are accepted.
const BACKLOG: u32 = 1_024;

/// Opens listening sockets.
#[async_trait]
pub trait Network: Debug + Send + Sync + 'static {
    /// Listens on `address`. Port 0 lets the system choose.
    ///
    /// # Errors
    /// Returns the operating system's error if the address cannot be bound.
    async fn listen(&self, address: SocketAddr) -> io::Result<Box<dyn Listener>>;
}

/// A listening socket.
#[async_trait]
pub trait Listener: Debug + Send + Sync + 'static {
    /// Returns the address that the socket is bound to.
    ///
    /// # Errors
    /// Returns the operating system's error if the address cannot be queried.
    fn local_address(&self) -> io::Result<SocketAddr>;

    /// Waits for the next connection and returns it with its remote address.
    ///
    /// # Errors
    /// Returns an error if accepting fails. The listener remains usable.
    async fn accept(&self) -> io::Result<(Box<dyn Stream>, SocketAddr)>;
}

/// A network that uses the operating system's TCP sockets.
#[derive(Debug, Clone, Copy, Default)]
pub struct TcpNetwork;

#[async_trait]
impl Network for TcpNetwork {
    async fn listen(&self, address: SocketAddr) -> io::Result<Box<dyn Listener>> {
        let socket = if address.is_ipv4() { TcpSocket::new_v4()? } else { TcpSocket::new_v6()? };
        // Let a restarted node rebind its port while old connections linger.
        socket.set_reuseaddr(true)?;
        socket.bind(address)?;
        Ok(Box::new(socket.listen(BACKLOG)?))
    }
}

#[async_trait]
impl Listener for TcpListener {
    fn local_address(&self) -> io::Result<SocketAddr> {
        self.local_addr()
    }

    async fn accept(&self) -> io::Result<(Box<dyn Stream>, SocketAddr)> {
        let (stream, from) = Self::accept(self).await?;
        stream.set_nodelay(true)?;
        Ok((Box::new(stream), from))
    }
}
