//! The byte stream that real and simulated networks provide.

use tokio::io::{AsyncRead, AsyncWrite};

/// A connection to a peer.
pub trait Stream: AsyncRead + AsyncWrite + Send + Unpin + 'static {}

impl<T: AsyncRead + AsyncWrite + Send + Unpin + 'static> Stream for T {}
