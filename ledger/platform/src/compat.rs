//! Former names of public items, kept so that programs written against earlier versions still compile.
//!
//! Everything here is hidden from the documentation. New code should use the names that these forward to.

pub(crate) mod blocking {
    pub use crate::blocking::BlockingExecutor as Blocking;
}

#[cfg(any(test, feature = "testing"))]
pub(crate) mod sim_disk {
    pub use crate::sim_disk::InjectedFaults as Injected;
}
