//! Compiles the node's public protocols: the client side for the library, the server side for tests that play a node.
//! protox reads the `.proto`, so that no protoc has to be installed.

fn main() -> Result<(), Box<dyn std::error::Error>> {
    println!("cargo:rerun-if-changed=../../node/proto/tamga/v1");
    let files = [
        "tamga/v1/documents.proto",
        "tamga/v1/submission.proto",
        "tamga/v1/reading.proto",
        "tamga/v1/receipts.proto",
        "tamga/v1/shares.proto",
        "tamga/v1/courier.proto",
        "tamga/v1/signers.proto",
    ];
    let descriptors = protox::compile(files, ["../../node/proto"])?;
    tonic_prost_build::configure().bytes(".").compile_fds(descriptors)?;
    Ok(())
}
