//! The server of nodes and services: who may connect, with which protocol, and for how long. It knows nothing about
//! elections.
//!
//! | file | contents |
//! |---|---|
//! | `network` | [`Network`]: listening sockets as an injected dependency |
//! | `gate` | [`Gate`]: connection limits, in total and per address |
//! | `accept` | the accept loop; a stream that can peek at its first bytes and times out stalled writes |
//! | `http` | HTTP/1.1 and HTTP/2 on a stream, with explicit limits |
//! | `activity` | closes idle connections, and keeps places for devices |
//! | `inbound` | limits the memory for requests that public clients have sent, or begun to send |
//! | `pacing` | sends responses in slices and detects readers that stop taking them |
//! | `public` | the public listener: TLS or plaintext, detected from the first byte |
//! | `service` | the public listener as the registry, enrolment, the exchange and the inbox use it |
//! | [`tls`] | certificates: their checks, and their replacement while a server runs |
//! | `stop` | the shutdown signal |
//!
//! Invariants: every connection holds a slot in a gate, and every wait on an untrusted client has a timeout.

mod accept;
mod activity;
mod gate;
mod http;
mod inbound;
mod network;
mod pacing;
mod public;
pub mod service;
mod stop;
pub mod tls;

pub use self::http::{HttpServer, Quick, Shortcut, Version};
pub use accept::{GuardedStream, Handler, accept_connections};
pub use gate::{Gate, Pass, caller_network};
pub use inbound::{Meter, Reservation};
pub use network::{Listener, Network, TcpNetwork};
pub use public::{Caller, ClientCertificate, PublicListener, RefusalMark, Secure};
pub use stop::{Stop, Stopper};
