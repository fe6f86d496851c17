//! Both ends of a service behind TLS: the server of `tamga-server`, and requests to it.

pub use tamga_net::{HttpConnection, connect_tls as connect, exchange, transfer};
pub use tamga_server::ClientCertificate;
pub use tamga_server::service::{TlsServer, TlsTimeouts};
