//! Waits for a condition, with a timeout that only a broken system reaches.

use std::fmt::Debug;
use std::time::Duration;
use tokio::time::{Instant, sleep};

/// A timeout far longer than a working cluster needs, even on a busy machine.
pub const GENEROUS: Duration = Duration::from_secs(60);

const PAUSE: Duration = Duration::from_millis(40);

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
