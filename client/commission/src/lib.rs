//! The commission's programs.

pub mod audit_board;
pub mod console;
#[doc(hidden)]
pub mod health;
pub mod service;
#[doc(hidden)]
pub use tamga_workflows::warnings;
