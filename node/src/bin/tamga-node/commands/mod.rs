//! The subcommands of `tamga-node` that set up and inspect a node.

pub(crate) mod doctor;
pub(crate) mod init;
pub(crate) mod join;
pub(crate) mod outputs;
pub(crate) mod pages;
pub(crate) mod protection;
pub(crate) mod retention;
pub(crate) mod rotate;
pub(crate) mod several;
