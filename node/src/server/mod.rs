//! Sockets: who may connect, in which protocol, for how long.
//!
//! | file | holds |
//! |---|---|
//! | `network` | [`Network`]: listening sockets as a seam |
//! | `gate` | [`Gate`]: how many connections, in all and from one address |
//! | `accept` | the accept loop; a stream whose first bytes may be looked at and whose peer must keep taking our bytes |
//! | `http` | HTTP/1.1 and HTTP/2 over one stream, with every bound set |
//! | `pacing` | sends responses in slices and detects readers that stop taking them |
//! | `handshakes` | limits unauthenticated connections on the peer port |
//! | `stop` | [`Stop`]: the signal that ends everything |
//! | `public` | the public listener: TLS or plaintext, told apart by the first byte |
//! | `peer` | the listener for nodes: mutual TLS, the caller's node id in every request |
//! | [`tls`], [`certificates`] | who is whom on a connection; certificates that change while the node runs |
//!
//! Invariants: no connection without a place in a gate; no wait on a stranger without a timeout.

mod accept;
pub mod certificates;
mod gate;
mod handshakes;
mod http;
mod network;
mod pacing;
mod peer;
mod public;
mod stop;
pub mod tls;

pub use accept::{Handler, accept_connections};
pub(crate) use gate::caller_network;
pub use gate::{Gate, Pass};
pub(crate) use http::Shortcut;
pub use http::{HttpServer, Quick};
pub use network::{Listener, Network, TcpNetwork};
pub use peer::PeerListener;
pub(crate) use public::RefusalMark;
pub use public::{Caller, PublicListener, Secure};
pub use stop::{Stop, Stopper};
