//! The commission's programs.

pub mod audit_board;
pub mod console;
pub mod health;
pub mod service;
pub use tamga_workflows::warnings;
