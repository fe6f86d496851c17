//! The files that an operator prepares before a node starts: [`config`] reads the configuration, [`keys`] reads the key
//! folder, and [`provision`] generates both, along with the genesis record.

pub mod config;
pub mod keys;
pub mod provision;
pub mod rotation;
