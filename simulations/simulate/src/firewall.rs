//! A firewall that silently drops a node's connections to some of its peers, both new and established ones.
//!
//! It filters by who opened the connection, which turmoil's partitions cannot do. Data waits until the rule is lifted,
//! as it does under TCP.

use std::collections::BTreeSet;
use std::io;
use std::pin::Pin;
use std::sync::{Arc, Mutex, PoisonError};
use std::task::{Context, Poll, ready};
use std::time::Duration;

use tamga_consensus::{Dialer, NodeId, Stream};
use tokio::io::{AsyncRead, AsyncWrite, ReadBuf};
use tokio::time::{Instant, Sleep, sleep};

use crate::network::SimDialer;

/// The interval at which a blocked connection retries.
const RETRANSMIT: Duration = Duration::from_millis(200);

/// The peers that one node cannot call.
#[derive(Debug, Clone, Default)]
pub(crate) struct Firewall(Arc<Mutex<BTreeSet<u32>>>);

impl Firewall {
    pub(crate) fn set(&self, blocked: BTreeSet<u32>) {
        *self.0.lock().unwrap_or_else(PoisonError::into_inner) = blocked;
    }

    pub(crate) fn blocks(&self, peer: u32) -> bool {
        self.0.lock().unwrap_or_else(PoisonError::into_inner).contains(&peer)
    }
}

/// Opens connections through a firewall.
#[derive(Debug)]
pub(crate) struct FirewalledDialer {
    pub(crate) dialer: SimDialer,
    pub(crate) firewall: Firewall,
}

#[async_trait::async_trait]
impl Dialer for FirewalledDialer {
    async fn dial(&self, node: NodeId, address: &str) -> io::Result<Box<dyn Stream>> {
        let peer = u32::try_from(node.0).map_err(io::Error::other)?;
        while self.firewall.blocks(peer) {
            sleep(RETRANSMIT).await;
        }
        let stream = self.dialer.dial(node, address).await?;
        Ok(Box::new(FirewalledStream {
            stream,
            peer,
            firewall: self.firewall.clone(),
            retry: Box::pin(sleep(RETRANSMIT)),
        }))
    }
}

struct FirewalledStream {
    stream: Box<dyn Stream>,
    peer: u32,
    firewall: Firewall,
    retry: Pin<Box<Sleep>>,
}

impl FirewalledStream {
    fn poll_open(&mut self, context: &mut Context<'_>) -> Poll<()> {
        while self.firewall.blocks(self.peer) {
            ready!(self.retry.as_mut().poll(context));
            self.retry.as_mut().reset(Instant::now() + RETRANSMIT);
        }
        Poll::Ready(())
    }
}

impl AsyncRead for FirewalledStream {
    fn poll_read(
        mut self: Pin<&mut Self>,
        context: &mut Context<'_>,
        buffer: &mut ReadBuf<'_>,
    ) -> Poll<io::Result<()>> {
        ready!(self.poll_open(context));
        Pin::new(&mut self.stream).poll_read(context, buffer)
    }
}

impl AsyncWrite for FirewalledStream {
    fn poll_write(mut self: Pin<&mut Self>, context: &mut Context<'_>, bytes: &[u8]) -> Poll<io::Result<usize>> {
        ready!(self.poll_open(context));
        Pin::new(&mut self.stream).poll_write(context, bytes)
    }

    fn poll_flush(mut self: Pin<&mut Self>, context: &mut Context<'_>) -> Poll<io::Result<()>> {
        Pin::new(&mut self.stream).poll_flush(context)
    }

    fn poll_shutdown(mut self: Pin<&mut Self>, context: &mut Context<'_>) -> Poll<io::Result<()>> {
        Pin::new(&mut self.stream).poll_shutdown(context)
    }
}
