//! The trace of a simulation: its events in order, with timestamps. The same seed produces the same bytes.

use std::fs::File;
use std::io::{BufWriter, Write as _};
use std::path::Path;

use crate::environment::SimTime;

/// Hashes a simulation's events, and optionally writes them to a file.
#[derive(Debug)]
pub struct Trace {
    time: SimTime,
    hasher: blake3::Hasher,
    file: Option<BufWriter<File>>,
}

impl Trace {
    /// Creates a trace that is also written to `file`, if one is given.
    ///
    /// # Errors
    /// Fails if the file cannot be created.
    pub fn new(time: SimTime, file: Option<&Path>) -> std::io::Result<Self> {
        let file = file.map(File::create).transpose()?.map(BufWriter::new);
        Ok(Self { time, hasher: blake3::Hasher::new(), file })
    }

    /// Records an event.
    pub fn note(&mut self, what: impl std::fmt::Display) {
        let line = format!("{:>8} {what}\n", self.time.ms());
        self.hasher.update(line.as_bytes());
        if let Some(file) = &mut self.file {
            // A failed write leaves the trace file incomplete, but must not affect the simulation.
            let _ = file.write_all(line.as_bytes());
        }
    }

    /// Records an event at a node.
    pub fn node(&mut self, node: u32, what: impl std::fmt::Display) {
        self.note(format_args!("n{node} {what}"));
    }

    /// Flushes the file and returns the hash of all events.
    pub fn finish(&mut self) -> String {
        if let Some(file) = &mut self.file {
            let _ = file.flush();
        }
        hex::encode(&self.hasher.finalize().as_bytes()[..8])
    }
}
