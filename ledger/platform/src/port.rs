//! A port on loopback that is kept for a server which starts later, or starts again.
//!
//! A port that was only found free is soon given to another program that asks for any port, and the server then ends with
//! "address already in use". Rehearsals and tests write their nodes' addresses down long before the nodes listen.

use std::io;
use std::net::{Ipv4Addr, SocketAddr, TcpListener, TcpStream};

/// While this lives, the system gives the port to no program that asks for any port. A server that names it with
/// `SO_REUSEADDR`, as nodes do, can listen there. Until one does, callers are refused.
#[derive(Debug)]
pub struct ReservedPort {
    address: SocketAddr,
    /// Both ends of a connection to the port, which keeps it in use. A listener would keep the server out as well.
    _connection: [TcpStream; 2],
}

impl ReservedPort {
    /// Reserves any free port.
    ///
    /// # Errors
    /// If the system has no port or no file handle left.
    pub fn new() -> io::Result<Self> {
        Self::at((Ipv4Addr::LOCALHOST, 0).into())
    }

    /// Reserves the port of a server that has ended and will start again.
    ///
    /// # Errors
    /// If a program listens there.
    pub fn at(address: SocketAddr) -> io::Result<Self> {
        let listener = TcpListener::bind(address)?;
        let address = listener.local_addr()?;
        let caller = TcpStream::connect(address)?;
        // The server's clients may still be calling. They are turned away, or they would wait for an answer.
        loop {
            let (called, from) = listener.accept()?;
            if from == caller.local_addr()? {
                return Ok(Self { address, _connection: [caller, called] });
            }
        }
    }

    /// Reserves so many different ports.
    ///
    /// # Errors
    /// As [`new`](Self::new).
    pub fn several(count: usize) -> io::Result<Vec<Self>> {
        (0..count).map(|_| Self::new()).collect()
    }

    /// Where the server is to listen.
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
    fn a_reserved_port_is_not_given_away_before_its_server_starts_nor_after_it_ended() {
        let reserved = ReservedPort::several(50).unwrap();
        let addresses: BTreeSet<_> = reserved.iter().map(ReservedPort::address).collect();
        assert_eq!(addresses.len(), 50);
        // Linux draws from about 7,000 ports: some 35 draws would hit ports that were only found free.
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
}
