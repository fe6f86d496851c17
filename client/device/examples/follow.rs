//! Follows a ledger until it has a given number of entries, and audits each of them.

use std::time::Duration;
use tamga_device::source::{HttpSource, Source};
use tamga_device::verify::Follower;

fn main() -> Result<(), Box<dyn std::error::Error>> {
    let arguments: Vec<String> = std::env::args().collect();
    let [_, address, digest, entries] = &arguments[..] else { return Err("usage: follow URL DIGEST ENTRIES".into()) };
    let source: &dyn Source = &HttpSource::new(address)?;
    let mut follower = Follower::new(digest.parse()?);
    loop {
        let ledger = follower.catch_up([source], |_read, _entries| {})?;
        let size = ledger.state().size().get();
        println!("{size} entries are sound");
        for warning in ledger.warnings() {
            println!("warning: {}", warning.text);
        }
        if size >= entries.parse()? {
            return Ok(());
        }
        std::thread::sleep(Duration::from_secs(5));
    }
}
