//! Writes the log from a thread of its own, so that a stuck log collector or a paused terminal cannot stop the node.

use std::io::{self, Write};
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, AtomicUsize, Ordering};
use std::sync::mpsc::{Sender, channel};
use std::time::{Duration, Instant};

/// How much of the log may wait for its reader.
const QUEUED_BYTES_MAX: usize = 1 << 20;
/// How long an exiting program waits for the reader of its last lines.
const DRAIN_MAX: Duration = Duration::from_secs(2);

/// A writer that never blocks. Each write is one line, which is dropped and counted if the queue is full.
pub(crate) struct LogQueue {
    lines: Sender<Vec<u8>>,
    counts: Arc<Counts>,
}

#[derive(Default)]
struct Counts {
    queued_bytes: AtomicUsize,
    dropped_lines: AtomicU64,
}

impl LogQueue {
    /// Starts the thread that writes to `output`. It ignores errors, such as a full disk.
    pub(crate) fn start(mut output: impl Write + Send + 'static) -> io::Result<Self> {
        let (lines, queued) = channel::<Vec<u8>>();
        let counts = Arc::new(Counts::default());
        let shared = Arc::clone(&counts);
        std::thread::Builder::new().name("log".to_owned()).spawn(move || {
            for line in queued {
                let _ = output.write_all(&line);
                let is_empty = shared.queued_bytes.fetch_sub(line.len(), Ordering::AcqRel) == line.len();
                if is_empty && let lines @ 1.. = shared.dropped_lines.swap(0, Ordering::AcqRel) {
                    tracing::error!(lines, "log lines were dropped, because the log was not being read");
                }
            }
        })?;
        Ok(Self { lines, counts })
    }

    /// Waits briefly until every queued line has been written.
    pub(crate) fn drain(&self) {
        let began = Instant::now();
        while self.counts.queued_bytes.load(Ordering::Acquire) > 0 && began.elapsed() < DRAIN_MAX {
            std::thread::sleep(Duration::from_millis(1));
        }
    }
}

impl Write for &LogQueue {
    fn write(&mut self, line: &[u8]) -> io::Result<usize> {
        if self.counts.queued_bytes.load(Ordering::Acquire) >= QUEUED_BYTES_MAX {
            self.counts.dropped_lines.fetch_add(1, Ordering::AcqRel);
            metrics::counter!("tamga_log_lines_dropped_total").increment(1);
        } else {
            self.counts.queued_bytes.fetch_add(line.len(), Ordering::AcqRel);
            // The thread runs for as long as the queue exists.
            let _ = self.lines.send(line.to_vec());
        }
        Ok(line.len())
    }

    fn flush(&mut self) -> io::Result<()> {
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use std::io::Read as _;

    #[test]
    fn unread_log_drops_and_counts_lines_instead_of_blocking() {
        const LINES: u64 = 4_096;
        let (mut reader, writer) = io::pipe().unwrap();
        let queue = LogQueue::start(writer).unwrap();
        (0..LINES).for_each(|_| (&queue).write_all(&[b'a'; 1_024]).unwrap());
        let dropped = queue.counts.dropped_lines.load(Ordering::Acquire);
        drop(queue);
        let written = reader.read_to_end(&mut Vec::new()).unwrap() as u64 / 1_024;
        assert!(dropped > 0);
        assert_eq!(written + dropped, LINES);
    }
}
