//! Generates the gRPC code again, and compares it with the committed files. Those are committed so that no other build
//! needs a parser for `.proto` files.
//!
//! After a change to a `.proto` file, run `TAMGA_GRPC=write cargo test-crate tamga-test-grpc`.

#![cfg(test)]
#![allow(clippy::unwrap_used, reason = "test code")]

use prost::Message as _;
use std::fs;
use std::path::{Path, PathBuf};

/// The services that only nodes call, and that the client library therefore leaves out.
const BETWEEN_NODES: [&str; 2] = ["tamga/v1/peer.proto", "tamga/v1/repair.proto"];

fn locate(path: &str) -> PathBuf {
    Path::new(env!("CARGO_MANIFEST_DIR")).join("../..").join(path)
}

/// Lists the node's `.proto` files by name, relative to `node/proto`.
fn list_node_files() -> Vec<String> {
    let entries = locate("node/proto/tamga/v1").read_dir().unwrap();
    let mut files: Vec<_> = entries.map(|entry| format!("tamga/v1/{}", entry.unwrap().file_name().display())).collect();
    files.sort_unstable();
    files
}

/// Returns the Rust code for `package`, and the encoded descriptors of its files.
fn generate(folder: &str, files: &[String], package: &str) -> (Vec<u8>, Vec<u8>) {
    let descriptors = protox::compile(files, [locate(folder)]).unwrap();
    let encoded = descriptors.encode_to_vec();
    let out = tempfile::tempdir().unwrap();
    tonic_prost_build::configure().bytes(".").out_dir(out.path()).compile_fds(descriptors).unwrap();
    (fs::read(out.path().join(format!("{package}.rs"))).unwrap(), encoded)
}

#[test]
fn committed_grpc_code_matches_the_proto_files() {
    let mut files = list_node_files();
    let (node, descriptors) = generate("node/proto", &files, "tamga.v1");
    files.retain(|file| !BETWEEN_NODES.contains(&file.as_str()));
    let (device, _) = generate("node/proto", &files, "tamga.v1");
    let (consensus, _) = generate("consensus/proto", &["raft.proto".to_owned()], "tamga.consensus.v1");

    let is_writing = std::env::var_os("TAMGA_GRPC").is_some_and(|value| value == "write");
    for (path, generated) in [
        ("client/device/generated/tamga.v1.rs", device),
        ("consensus/generated/tamga.consensus.v1.rs", consensus),
        ("node/generated/descriptors.bin", descriptors),
        ("node/generated/tamga.v1.rs", node),
    ] {
        if fs::read(locate(path)).is_ok_and(|committed| committed == generated) {
            continue;
        }
        assert!(is_writing, "{path} is out of date: run `TAMGA_GRPC=write cargo test-crate tamga-test-grpc`");
        fs::write(locate(path), generated).unwrap();
    }
}
