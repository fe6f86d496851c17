//! The station program's timeouts. They are repeated here so that the demo need not compile that program.

use std::time::Duration;
use tamga_device::DeviceOptions;

pub(super) const DEVICE_OPTIONS: DeviceOptions = DeviceOptions {
    deadline: Duration::from_secs(10),
    attempt: Duration::from_secs(3),
    wait: Duration::from_secs(2),
    backoff_min: Duration::from_millis(50),
    backoff_max: Duration::from_secs(1),
    window: 16,
};
pub(super) const RECEIPT_WITHIN: Duration = Duration::from_secs(30);
pub(super) const DELIVER_EVERY: Duration = Duration::from_secs(3);

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_timeouts_match_the_station_program() {
        assert_eq!(DEVICE_OPTIONS, tamga_station::PATIENCE);
        assert_eq!(RECEIPT_WITHIN, tamga_station::RECEIPT_WITHIN);
        assert_eq!(DELIVER_EVERY, tamga_station::DELIVER_EVERY);
    }
}
