//! The timeouts that suit a polling station.

use crate::DeviceOptions;
use std::time::Duration;

/// The timeouts for a station's requests to the nodes. The station treats the connection as down once the deadline has
/// passed, to avoid keeping a voter waiting.
pub const PATIENCE: DeviceOptions = DeviceOptions {
    deadline: Duration::from_secs(10),
    attempt: Duration::from_secs(3),
    wait: Duration::from_secs(2),
    backoff_min: Duration::from_millis(50),
    backoff_max: Duration::from_secs(1),
    window: 16,
};
