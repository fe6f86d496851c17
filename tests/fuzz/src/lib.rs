//! Fuzz targets for Tamga's parsers and proofs. The module `targets` defines them, and a test can run one directly:
//!
//! ```
//! tamga_fuzz::targets::run("codec", b"arbitrary bytes");
//! ```

pub mod targets;

/// Defines the program that fuzzes one target. Without `--cfg fuzzing` it does nothing, because an ordinary build has
/// no libFuzzer.
#[macro_export]
macro_rules! driver {
    ($name:literal) => {
        #[cfg(fuzzing)]
        libfuzzer_sys::fuzz_target!(|bytes: &[u8]| $crate::targets::run($name, bytes));
        #[cfg(not(fuzzing))]
        fn main() {}
    };
}
