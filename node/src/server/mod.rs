//! The node's listeners. They are built on `tamga-server`, which the services use too.
//!
//! | file | contents |
//! |---|---|
//! | `handshakes` | limits unauthenticated connections on the peer port |
//! | `introduction` | fetches the history from a peer whose key is not known yet |
//! | `peer` | the listener for nodes: mutual TLS, the caller's node id in every request |
//! | [`tls`], [`certificates`] | authentication of connections; certificates that change while the node runs |

pub mod certificates;
mod handshakes;
pub(crate) mod introduction;
mod peer;
pub mod tls;

pub use peer::PeerListener;
pub use tamga_server::{
    Caller, Gate, Handler, HttpServer, Listener, Network, Pass, PublicListener, Quick, Secure, Stop, Stopper,
    TcpNetwork, accept_connections,
};
pub(crate) use tamga_server::{Meter, RefusalMark, Shortcut, caller_network};
