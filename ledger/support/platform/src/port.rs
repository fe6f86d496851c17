//! Reserves a loopback port for a server that will start, or restart, later.
//!
//! A port that was merely found to be free may soon be assigned to another program that binds to port 0, and the server
//! would then fail with "address already in use". Rehearsals and tests choose their nodes' addresses long before the
//! nodes listen.

#![allow(clippy::disallowed_methods, reason = "it only dials its own port")]

use std::io;
use std::net::{Ipv4Addr, SocketAddr, TcpListener, TcpStream};

/// A reserved port. While this value exists, the system does not assign the port to programs that bind to port 0. A
/// server can still bind to it explicitly with `SO_REUSEADDR`, as nodes do. Connections to the port are refused until a
/// server listens on it.
#[derive(Debug)]
pub struct ReservedPort {
    address: SocketAddr,
    /// Both ends of a TCP connection that keeps the port in use. Holding a listener instead would prevent the intended
    /// server from binding to the port. The reserved end is closed first, so that TIME_WAIT protects the port for a
    /// further minute: `tamga-node init` has ended by the time its nodes start.
    _connection: [TcpStream; 2],
}

impl ReservedPort {
    /// Reserves any free port.
    ///
    /// # Errors
    /// Fails if the system has run out of ports or file handles.
    pub fn new() -> io::Result<Self> {
        Self::at((Ipv4Addr::LOCALHOST, 0).into())
    }

    /// Reserves the port of a server that has stopped and will restart.
    ///
    /// # Errors
    /// Fails if a program is listening on that address.
    pub fn at(address: SocketAddr) -> io::Result<Self> {
        let listener = TcpListener::bind(address)?;
        let address = listener.local_addr()?;
        let caller = TcpStream::connect(address)?;
        // The server's clients may still be connecting. Drop their connections, or they would wait for a response.
        loop {
            let (called, from) = listener.accept()?;
            if from == caller.local_addr()? {
                return Ok(Self { address, _connection: [called, caller] });
            }
        }
    }

    /// Reserves `count` different ports.
    ///
    /// # Errors
    /// Returns the same errors as [`new`](Self::new).
    pub fn several(count: usize) -> io::Result<Vec<Self>> {
        (0..count).map(|_| Self::new()).collect()
    }

    /// Returns the address that the server should listen on.
    #[must_use]
    pub const fn address(&self) -> SocketAddr {
        self.address
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use std::collections::BTreeSet;

    #[test]
    fn reserved_port_is_not_reassigned_before_or_after_its_server_runs() {
        let reserved = ReservedPort::several(50).unwrap();
        let addresses: BTreeSet<_> = reserved.iter().map(ReservedPort::address).collect();
        assert_eq!(addresses.len(), 50);
        // Linux picks from about 7,000 ports, so without the reservation about 35 of these binds would collide.
        let given_away = || {
            let drawn = (0..5_000).map(|_| TcpListener::bind("127.0.0.1:0").unwrap().local_addr().unwrap());
            drawn.filter(|address| addresses.contains(address)).count()
        };
        assert_eq!(given_away(), 0);
        for address in &addresses {
            assert_eq!(TcpStream::connect(address).unwrap_err().kind(), io::ErrorKind::ConnectionRefused);
            let _server = TcpListener::bind(address).unwrap();
            TcpStream::connect(address).unwrap();
            assert_eq!(ReservedPort::at(*address).unwrap_err().kind(), io::ErrorKind::AddrInUse);
        }
        assert_eq!(given_away(), 0);
        let _again: Vec<_> = addresses.iter().map(|address| ReservedPort::at(*address).unwrap()).collect();
        drop(reserved);
        assert_eq!(given_away(), 0);
    }

    #[cfg(target_os = "linux")]
    #[test]
    fn dropped_reservation_still_keeps_the_port_for_its_server() {
        let ports: Vec<_> = ReservedPort::several(100).unwrap().iter().map(ReservedPort::address).collect();
        let mut drawn = (0..5_000).map(|_| TcpListener::bind("127.0.0.1:0").unwrap().local_addr().unwrap());
        assert_eq!(drawn.find(|address| ports.contains(address)), None);
        assert!(ports.iter().all(|address| TcpListener::bind(address).is_ok()));
    }
}
