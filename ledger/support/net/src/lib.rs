//! Opens the outgoing connections of all programs under one proxy policy.
//!
//! Observers hide their address behind tunnels and Tor, and some offices have no other way out. So a proxy that the
//! environment names is either used, or nothing connects. The proxy also resolves the server's name, because a local
//! lookup would reveal it. Only a node's peers and this machine itself are dialled directly, and `clippy.toml` forbids
//! other connections that bypass this crate.
//!
//! | module | contents |
//! |---|---|
//! | `proxy` | chooses the proxy for a server |
//! | `no_proxy` | matches `NO_PROXY` |
//! | `floor` | the rule for transfers: they fail only when too little moves |
//! | `traffic` | applies that rule to asynchronous transfers (feature `tokio`) |
//! | `dial` | opens TCP and TLS connections (feature `tokio`) |
//! | `request` | sends HTTP/1.1 requests with hyper (feature `tokio`) |

#[cfg(feature = "tokio")]
mod dial;
mod floor;
mod no_proxy;
mod proxy;
#[cfg(feature = "tokio")]
mod request;
#[cfg(feature = "tokio")]
mod traffic;

#[cfg(feature = "tokio")]
pub use dial::{connect, connect_tls};
pub use floor::{BYTES_PER_SECOND_MIN, credit_progress};
pub use proxy::{Proxy, ProxyError, ProxyKind, find_proxy, tunnel_allowance};
#[cfg(feature = "tokio")]
pub use request::{HttpConnection, exchange, send, transfer};
#[cfg(feature = "tokio")]
pub use traffic::{CountedStream, StallClock, StallError, Traffic};
