//! Verifies a receipt offline, such as one that `tamga prove` or the `submit` example wrote.

use tamga_device::verify::ProofBundle;

fn main() -> Result<(), Box<dyn std::error::Error>> {
    let arguments: Vec<String> = std::env::args().collect();
    let [_, file, digest] = &arguments[..] else { return Err("usage: verify_receipt FILE DIGEST".into()) };
    let verified = ProofBundle::from_bytes(&std::fs::read(file)?)?.verify(&digest.parse()?)?;
    // A valid receipt proves that some record is in the ledger. Compare its id with the one that you expect.
    println!("record {} is entry {}: {}", verified.record_id(), verified.leaf(), verified.entry().verdict);
    Ok(())
}
