//! Both ends of a service behind TLS: the server of `tamga-server`, and one-shot requests to it.

pub use tamga_net::{connect_tls as connect, exchange, transfer};
pub use tamga_server::ClientCertificate;
pub use tamga_server::service::{TlsServer, TlsTimeouts};
