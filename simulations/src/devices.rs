//! The devices through which stations and the commission's office hand in their records. Each keeps them on a disk of its
//! own until a receipt verifies, as the library does it: there is no other way into the ledger here.
//!
//! The disks are in memory. Two thousand devices on the disk of this machine would make the nodes wait for it.

use crate::device_disk::DeviceDisk;
use crate::nodes::NodesError;
use std::path::Path;
use std::sync::Arc;
use std::time::Duration;
use tamga_client::device::{DeliveryError, Device, DeviceClient, DeviceError, Outcome, UsedNumbers};
use tamga_ledger::ids::KeyId;
use tamga_ledger::promise::Judged;
use tamga_ledger::submission::Submission;
use tokio::sync::RwLock;

/// How long one receipt may take.
const RECEIPT_WITHIN: Duration = Duration::from_secs(60);

/// The device's folder on its disk.
const FOLDER: &str = "/device";

/// One device: its disk, its connections, and itself unless it has no power.
#[derive(Debug)]
struct DeviceSlot {
    disk: Arc<DeviceDisk>,
    client: DeviceClient,
    device: RwLock<Option<Device>>,
}

/// All of them, by number.
#[derive(Debug)]
pub struct Devices {
    places: Vec<DeviceSlot>,
}

impl Devices {
    /// So many devices. They begin with different nodes.
    ///
    /// # Errors
    /// [`DeliveryError`] from the disk.
    pub fn open(client: &DeviceClient, count: usize) -> Result<Self, DeliveryError> {
        let place = |number: usize| {
            let disk = Arc::default();
            let client = client.for_another_device().beginning_at(number);
            let device = RwLock::new(Some(power_on(&disk, &client)?));
            Ok(DeviceSlot { disk, client, device })
        };
        Ok(Self { places: (0..count).map(place).collect::<Result<_, DeliveryError>>()? })
    }

    /// How many there are.
    #[must_use]
    pub const fn count(&self) -> usize {
        self.places.len()
    }

    fn place(&self, number: usize) -> Result<&DeviceSlot, NodesError> {
        Ok(self.places.get(number).ok_or(DeviceError::NoNodes)?)
    }

    /// Keeps a record and sends it until its verdict is known.
    ///
    /// # Errors
    /// [`NodesError`], but not for a refusing verdict.
    pub async fn judged(
        &self,
        what: &'static str,
        number: usize,
        submission: &Submission,
    ) -> Result<Judged, NodesError> {
        let device = self.place(number)?.device.read().await;
        let answered = device.as_ref().ok_or(DeviceError::Closed)?.submit_for_verdict(submission).await?;
        match answered.outcome {
            Outcome::Promised { promise, .. } => promise.judged.ok_or(NodesError::NoVerdict { what }),
            Outcome::Refused { refusal, .. } => {
                let node = answered.node;
                let code = refusal.code;
                let text = refusal.text;
                Err(NodesError::NotTaken { what, node, code, text })
            }
        }
    }

    /// The device's power is cut and comes back. Returns the numbers that it goes on from.
    ///
    /// # Errors
    /// [`NodesError::Delivery`].
    pub async fn power_cut(&self, number: usize, author: &KeyId) -> Result<UsedNumbers, NodesError> {
        let DeviceSlot { disk, client, device } = self.place(number)?;
        let mut device = device.write().await;
        drop(device.take());
        disk.power_loss();
        let again = power_on(disk, client)?;
        let used = again.used_numbers(author)?;
        *device = Some(again);
        Ok(used)
    }

    /// Fetches the receipts that are due. Returns how many records still wait: none, if all is well.
    ///
    /// # Errors
    /// [`NodesError::Delivery`].
    pub async fn deliver(&self, number: usize) -> Result<usize, NodesError> {
        let device = self.place(number)?.device.read().await;
        let device = device.as_ref().ok_or(DeviceError::Closed)?;
        device.deliver(RECEIPT_WITHIN, |_| {}).await?;
        Ok(device.waiting().len())
    }
}

fn power_on(disk: &Arc<DeviceDisk>, client: &DeviceClient) -> Result<Device, DeliveryError> {
    // Promises are kept by the new device, not by the one that is gone.
    Ok(Device::open(Arc::clone(disk) as _, Path::new(FOLDER), client.for_another_device())?.0)
}
