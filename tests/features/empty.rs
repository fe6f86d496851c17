//! An empty target of the package that `cargo test-crate` selects beside the crate under test.
//!
//! Cargo enables only the features that the selected packages need, so testing one package alone would compile dozens
//! of libraries again. This package's manifest needs the same features as the whole workspace.

fn main() {}
