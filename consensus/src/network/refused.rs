//! Tests the load that a replica which refuses connections puts on its peers, using simulated time and in-memory
//! connections.

use std::io;
use std::sync::{Arc, Mutex};
use std::time::Duration;

use super::LOG_DIRECTIVES;
use super::wires::{Wires, cluster, leader, propose};

/// Captured log output.
#[derive(Clone, Default)]
struct Lines(Arc<Mutex<Vec<u8>>>);

impl io::Write for Lines {
    fn write(&mut self, bytes: &[u8]) -> io::Result<usize> {
        self.0.lock().unwrap().extend_from_slice(bytes);
        Ok(bytes.len())
    }

    fn flush(&mut self) -> io::Result<()> {
        Ok(())
    }
}

/// Regression test for a busy loop: a refused connection used to be retried thousands of times per second. openraft
/// must back off even if the connection fails before the transport has consumed a request.
#[tokio::test(start_paused = true)]
async fn a_replica_that_refuses_connections_is_tried_a_few_times_a_second_and_reported_once() {
    const SECONDS: usize = 30;
    let lines = Lines::default();
    let filter = format!("info,{LOG_DIRECTIVES}");
    let writer = lines.clone();
    let subscriber = tracing_subscriber::fmt().with_env_filter(filter).with_writer(move || writer.clone()).finish();
    // With only one subscriber, `tracing` disables a call site globally if another test's thread reaches it first.
    let _second = tracing::Dispatch::new(tracing::subscriber::NoSubscriber::default());
    // A thread-local subscriber is enough, because the whole test runs on one thread.
    let _logging = tracing::subscriber::set_default(subscriber);
    let wires = Arc::new(Wires::default());
    let running = cluster(&wires, 2).await;
    let leader = &running[leader(&running[0]).await];
    propose(leader, b"two of three are enough").await;

    let mut refused = wires.refused.subscribe();
    let before = *refused.borrow();
    tokio::select! {
        () = tokio::time::sleep(Duration::from_secs(SECONDS as u64)) => {}
        // Without a backoff, simulated time would never advance, so also stop after too many attempts.
        _ = refused.wait_for(|count| *count > before + 10 * SECONDS) => {}
    }
    let tried = *wires.refused.borrow() - before;
    assert!((SECONDS..=10 * SECONDS).contains(&tried), "{tried} attempts in {SECONDS} seconds");
    propose(leader, b"and they go on").await;
    let lines = String::from_utf8(lines.0.lock().unwrap().clone()).unwrap();
    let reports = lines.lines().filter(|line| line.contains("is unreachable") && line.contains("n3")).count();
    // Each of the other two nodes may have called it, as a candidate or as the leader.
    assert!((1..=2).contains(&reports) && lines.lines().count() < SECONDS, "{lines}");
}
