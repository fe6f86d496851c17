//! The listeners: who may connect, with which protocol, and for how long.
//!
//! | file | contents |
//! |---|---|
//! | `network` | [`Network`]: listening sockets as an injected dependency |
//! | `gate` | [`Gate`]: connection limits, in total and per address |
//! | `accept` | the accept loop; a stream that can peek at its first bytes and times out stalled writes |
//! | `http` | HTTP/1.1 and HTTP/2 on a stream, with explicit limits |
//! | `inbound` | limits the memory for requests that public clients have sent, or begun to send |
//! | `pacing` | sends responses in slices and detects readers that stop taking them |
//! | `handshakes` | limits unauthenticated connections on the peer port |
//! | `public` | the public listener: TLS or plaintext, detected from the first byte |
//! | `peer` | the listener for nodes: mutual TLS, the caller's node id in every request |
//! | [`tls`], [`certificates`] | authentication of connections; certificates that change while the node runs |
//!
//! Invariants: every connection holds a slot in a gate, and every wait on an untrusted client has a timeout.

mod accept;
pub mod certificates;
mod gate;
mod handshakes;
mod http;
mod inbound;
mod network;
mod pacing;
mod peer;
mod public;
pub mod tls;

pub use crate::shared::stop::{Stop, Stopper};
pub use accept::{Handler, accept_connections};
pub(crate) use gate::caller_network;
pub use gate::{Gate, Pass};
pub(crate) use http::Shortcut;
pub use http::{HttpServer, Quick};
pub(crate) use inbound::Meter;
pub use network::{Listener, Network, TcpNetwork};
pub use peer::PeerListener;
pub(crate) use public::RefusalMark;
pub use public::{Caller, PublicListener, Secure};
