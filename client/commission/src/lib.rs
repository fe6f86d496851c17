//! The commission's programs.

pub mod audit_board;
pub mod console;
pub mod service;
#[doc(hidden)]
pub mod warnings;
