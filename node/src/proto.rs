//! The generated gRPC services of `proto/tamga/v1`. `tests/grpc` rewrites them.

#![allow(
    missing_docs,
    unreachable_pub,
    unused_qualifications,
    elided_lifetimes_in_paths,
    clippy::all,
    clippy::use_self,
    clippy::needless_pass_by_ref_mut,
    reason = "generated"
)]

include!("../generated/tamga.v1.rs");

/// The encoded file descriptor set, for gRPC reflection.
pub(crate) const DESCRIPTORS: &[u8] = include_bytes!("../generated/descriptors.bin");
