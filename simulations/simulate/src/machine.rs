//! Control over the time and randomness that libraries see on this thread. This needs `unsafe`, so the binary
//! implements it.

use std::time::Duration;

/// Replaces the operating system's clocks and randomness on the current thread.
pub trait Machine {
    /// Derives all further operating-system randomness on this thread from `seed`.
    fn seed(&self, seed: u64);
    /// Sets the time that this thread's clocks show from now on.
    fn set_now(&self, since_1970: Duration);
}
