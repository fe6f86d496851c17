//! Waits for a condition, with a timeout that only a broken system reaches.

use std::fmt::Debug;
use std::time::Duration;
use tokio::time::{Instant, sleep};

/// A timeout far longer than a working cluster needs, even on a busy machine.
pub const GENEROUS: Duration = Duration::from_secs(60);

pub(crate) const PAUSE: Duration = Duration::from_millis(40);

/// Polls `ask` until it returns `Ok`, and returns that value.
///
/// # Panics
/// After [`GENEROUS`], with the last error in the message.
pub async fn until<T, E: Debug>(what: &str, mut ask: impl AsyncFnMut() -> Result<T, E>) -> T {
    let began = Instant::now();
    loop {
        match ask().await {
            Ok(found) => return found,
            Err(hindrance) => {
                assert!(began.elapsed() < GENEROUS, "waited for {what} in vain: {hindrance:?}");
                sleep(PAUSE).await;
            }
        }
    }
}

/// Like [`until`], for a condition that returns no value.
pub async fn eventually(what: &str, holds: impl Fn() -> bool) {
    until(what, async || holds().then_some(()).ok_or("it does not hold")).await;
}

/// Like [`until`], but blocks the thread until `holds` returns true.
#[track_caller]
pub fn until_blocking(what: &str, mut holds: impl FnMut() -> bool) {
    let began = std::time::Instant::now();
    while !holds() {
        assert!(began.elapsed() < GENEROUS, "waited for {what} in vain");
        std::thread::sleep(PAUSE);
    }
}

/// Runs a future to its end from synchronous code. It gets its own thread, because the caller may be inside a runtime.
pub fn block_on<T: Send>(future: impl Future<Output = T> + Send) -> T {
    let run = || tokio::runtime::Builder::new_current_thread().enable_all().build().unwrap().block_on(future);
    std::thread::scope(|scope| scope.spawn(run).join()).unwrap_or_else(|panic| std::panic::resume_unwind(panic))
}
