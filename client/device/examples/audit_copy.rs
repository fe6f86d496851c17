//! Audits a folder that `tamga download` wrote: checks every signature and hash, and recomputes every verdict.

use std::path::Path;
use std::sync::Arc;
use tamga_device::platform::disk::OsDisk;
use tamga_device::source::DirectorySource;
use tamga_device::verify::{VerifiedSource, audit};

fn main() -> Result<(), Box<dyn std::error::Error>> {
    let arguments: Vec<String> = std::env::args().collect();
    let [_, folder, digest] = &arguments[..] else { return Err("usage: audit_copy FOLDER DIGEST".into()) };
    let source = DirectorySource::new(Arc::new(OsDisk), Path::new(folder));
    let ledger = VerifiedSource::open(&source, &digest.parse()?)?;
    let outcome = audit(&ledger, |_read, _entries| {})?;
    if !outcome.report.ok {
        return Err(format!("the audit failed: {:?}", outcome.report.findings).into());
    }
    println!("the audit of {} entries passed", ledger.size());
    Ok(())
}
