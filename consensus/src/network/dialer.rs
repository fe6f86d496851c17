//! Opens connections to peers. The caller is responsible for TLS; this crate only sees a byte stream.

use std::fmt::Debug;
use std::io;

use async_trait::async_trait;
pub use tamga_platform::stream::Stream;
use tokio::net::TcpStream;

use crate::types::NodeId;

/// Opens connections to peers.
#[async_trait]
pub trait Dialer: Debug + Send + Sync + 'static {
    /// Connects to `node` at `address`. If the deployment requires authentication, this must also verify that the peer
    /// is `node`, because the address may have been reassigned to another machine.
    ///
    /// # Errors
    /// May return any I/O error. Consensus retries later.
    async fn dial(&self, node: NodeId, address: &str) -> io::Result<Box<dyn Stream>>;
}

/// Plain, unauthenticated TCP, for tests.
#[derive(Debug, Clone, Copy, Default)]
pub struct TcpDialer;

#[async_trait]
impl Dialer for TcpDialer {
    async fn dial(&self, _node: NodeId, address: &str) -> io::Result<Box<dyn Stream>> {
        #[allow(clippy::disallowed_methods, reason = "a node reaches its peers without a proxy")]
        let stream = TcpStream::connect(address).await?;
        stream.set_nodelay(true)?;
        Ok(Box::new(stream))
    }
}
