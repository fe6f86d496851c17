//! What `tamga-node` does besides running a node: set one up, look at it.

pub(crate) mod doctor;
pub(crate) mod init;
pub(crate) mod join;
pub(crate) mod pages;
pub(crate) mod protection;
pub(crate) mod several;
