//! Relays connections: one that can be cut, for the person's station, and one that reaches whichever node is running.

use std::io;
use std::net::{Ipv4Addr, SocketAddr};
use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering};
use tokio::net::{TcpListener, TcpStream};
use tokio::sync::watch;
use tokio::task::JoinSet;

/// The servers behind a relay. It stays with one until that fails, because a restarted node may be behind the others.
struct Targets {
    addresses: Vec<SocketAddr>,
    current: AtomicUsize,
}

impl Targets {
    #[allow(clippy::disallowed_methods, reason = "the nodes run on this machine")]
    async fn connect(&self) -> io::Result<TcpStream> {
        let candidates = self.addresses.iter().enumerate().cycle();
        for (index, address) in candidates.skip(self.current.load(Ordering::Relaxed)).take(self.addresses.len()) {
            if let Ok(server) = TcpStream::connect(address).await {
                self.current.store(index, Ordering::Relaxed);
                return Ok(server);
            }
        }
        Err(io::ErrorKind::ConnectionRefused.into())
    }
}

/// Returns a loopback address that forwards to one of `addresses`, and the future that does the forwarding. While
/// `is_cut` is true, open connections are closed and new ones are dropped.
pub(crate) async fn bind(
    addresses: Vec<SocketAddr>,
    is_cut: watch::Receiver<bool>,
) -> io::Result<(SocketAddr, impl Future<Output = ()>)> {
    let targets = Arc::new(Targets { addresses, current: AtomicUsize::new(0) });
    let listener = TcpListener::bind((Ipv4Addr::LOCALHOST, 0)).await?;
    let address = listener.local_addr()?;
    let serve = async move {
        let mut connections = JoinSet::new();
        while let Ok((client, _)) = listener.accept().await {
            while connections.try_join_next().is_some() {}
            let mut is_cut = is_cut.clone();
            let targets = Arc::clone(&targets);
            connections.spawn(async move {
                tokio::select! {
                    biased;
                    true = async { is_cut.wait_for(|is_cut| *is_cut).await.is_ok() } => {}
                    _ = forward(client, &targets) => {}
                }
            });
        }
    };
    Ok((address, serve))
}

async fn forward(mut client: TcpStream, targets: &Targets) -> io::Result<()> {
    let mut server = targets.connect().await?;
    client.set_nodelay(true)?;
    server.set_nodelay(true)?;
    tokio::io::copy_bidirectional(&mut client, &mut server).await.map(drop)
}
