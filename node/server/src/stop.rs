//! The shutdown signal for listeners and long-running responses.

use std::future::Future;

use tokio::sync::watch;

/// Sends the stop signal. Dropping it also sends the signal, so that no task outlives its owner.
#[derive(Debug)]
pub struct Stopper(watch::Sender<bool>);

/// Waits for the stop signal. It is cheap to clone.
#[derive(Debug, Clone)]
pub struct Stop(watch::Receiver<bool>);

impl Stopper {
    /// Creates a sender and a receiver for a new stop signal.
    #[must_use]
    pub fn new() -> (Self, Stop) {
        let (sender, receiver) = watch::channel(false);
        (Self(sender), Stop(receiver))
    }

    /// Sends the stop signal.
    pub fn stop(&self) {
        self.0.send_replace(true);
    }
}

impl Stop {
    /// Wraps a watch channel. The stop signal fires when the channel's value becomes true or the sender is dropped.
    pub const fn from_watch(signal: watch::Receiver<bool>) -> Self {
        Self(signal)
    }

    /// Returns whether the stop signal has been sent.
    pub fn is_signalled(&self) -> bool {
        *self.0.borrow() || self.0.has_changed().is_err()
    }

    /// Resolves once the stop signal has been sent.
    pub fn stopped(&self) -> impl Future<Output = ()> + Send + use<> {
        let mut receiver = self.0.clone();
        async move {
            // An error means that the sender was dropped, which also counts as the signal.
            let _ = receiver.wait_for(|stopped| *stopped).await;
        }
    }
}
