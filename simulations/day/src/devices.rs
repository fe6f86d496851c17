//! The devices through which the stations and the commission submit their records. They use the product's device
//! library, which keeps each record on disk until its receipt verifies. The simulation has no other way into the
//! ledger.
//!
//! The disks are in memory, because two thousand devices on the real disk would slow down the nodes.

use crate::device_disk::DeviceDisk;
use crate::error::RunResult;
use crate::nodes::NodesError;
use std::path::Path;
use std::sync::Arc;
use std::time::Duration;
use tamga_device::{DeliveryError, Device, DeviceClient, DeviceError, SubmitOutcome, UsedNumbers};
use tamga_ledger::ids::KeyId;
use tamga_ledger::promise::Judgement;
use tamga_ledger::submission::Submission;
use tokio::sync::RwLock;

/// The time limit for fetching one receipt.
const RECEIPT_WITHIN: Duration = Duration::from_secs(60);

/// The folder that a device uses on its simulated disk.
const FOLDER: &str = "/device";

/// A simulated device's disk and connections. While the device is powered on, this also holds the running instance.
#[derive(Debug)]
struct DeviceSlot {
    disk: Arc<DeviceDisk>,
    client: DeviceClient,
    device: RwLock<Option<Device>>,
}

/// All simulated devices, addressed by number.
#[derive(Debug)]
pub struct Devices {
    slots: Vec<DeviceSlot>,
}

impl Devices {
    /// Creates `count` devices, which are spread evenly over the nodes.
    ///
    /// # Errors
    /// Fails if a device cannot open its disk.
    pub fn open(client: &DeviceClient, count: usize) -> Result<Self, DeliveryError> {
        let slot = |number: usize| {
            let disk = Arc::default();
            let client = client.for_another_device().beginning_at(number);
            let device = RwLock::new(Some(power_on(&disk, &client)?));
            Ok(DeviceSlot { disk, client, device })
        };
        Ok(Self { slots: (0..count).map(slot).collect::<Result<_, DeliveryError>>()? })
    }

    /// Returns the number of devices.
    #[must_use]
    pub const fn count(&self) -> usize {
        self.slots.len()
    }

    fn slot(&self, number: usize) -> RunResult<&DeviceSlot> {
        Ok(self.slots.get(number).ok_or(DeviceError::NoNodes)?)
    }

    /// Spools a record on device `number`, and submits it until its verdict is known.
    ///
    /// # Errors
    /// Fails if the record gets no verdict. A verdict that rejects the record is not an error.
    pub async fn submit(&self, what: &'static str, number: usize, submission: &Submission) -> RunResult<Judgement> {
        let device = self.slot(number)?.device.read().await;
        let answered = device.as_ref().ok_or(DeviceError::Closed)?.submit_for_verdict(submission).await?;
        match answered.outcome {
            SubmitOutcome::Promised { promise, .. } => Ok(promise.judged.ok_or(NodesError::NoVerdict { what })?),
            SubmitOutcome::Refused { refusal, .. } => {
                let reason = format!("{}: {}", refusal.code, refusal.text);
                Err(format!("{what} was rejected by node {} before it was recorded: {reason}", answered.node).into())
            }
        }
    }

    /// Cuts a device's power and restarts it. Returns `author`'s sequence number and identification counter, as
    /// recovered from the device's disk.
    ///
    /// # Errors
    /// Fails if the device cannot reopen its disk.
    pub async fn power_cut(&self, number: usize, author: &KeyId) -> RunResult<UsedNumbers> {
        let DeviceSlot { disk, client, device } = self.slot(number)?;
        let mut device = device.write().await;
        drop(device.take());
        disk.power_loss();
        let again = power_on(disk, client)?;
        let used = again.used_numbers(author)?;
        *device = Some(again);
        Ok(used)
    }

    /// Fetches a device's outstanding receipts. Returns the number of records that still have none, which should be 0.
    ///
    /// # Errors
    /// Fails if the delivery fails.
    pub async fn deliver(&self, number: usize) -> RunResult<usize> {
        let device = self.slot(number)?.device.read().await;
        let device = device.as_ref().ok_or(DeviceError::Closed)?;
        device.deliver(RECEIPT_WITHIN, |_| {}).await?;
        Ok(device.waiting().len())
    }
}

fn power_on(disk: &Arc<DeviceDisk>, client: &DeviceClient) -> Result<Device, DeliveryError> {
    // Use a fresh client, so that promises go to the restarted device and not to the old instance.
    Ok(Device::open(Arc::clone(disk) as _, Path::new(FOLDER), client.for_another_device())?.0)
}
