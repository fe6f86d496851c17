//! Fills the devices' spools as during an outage: the members' report that the station is offline, the identifications
//! of its own voters, and the report that it is online again.

use super::Arguments;
use crate::device_disk::DeviceDisk;
use crate::error::{OutOfOrder, RunResult};
use crate::population::Voter;
use crate::recovery::TestBed;
use crate::world::{Desk, World};
use rayon::iter::{IntoParallelIterator as _, ParallelIterator as _};
use std::path::Path;
use std::sync::Arc;
use tamga_author::author::{IdentificationFacts, Mode, phase};
use tamga_device::{Device, DeviceClient, PATIENCE, TcpDial};
use tamga_ledger::kinds::{Code, Phase};
use tamga_ledger::submission::Submission;
use tamga_platform::disk::Disk;
use tamga_platform::entropy::{Entropy, OsEntropy};

/// An offline device with spooled records.
pub(super) struct Spool {
    pub(super) device: Device,
    /// The last voter that the device identified.
    pub(super) last: Voter,
}

/// Opens one device for each of the first `arguments.devices` stations and fills its spool, using all cores.
pub(super) fn fill(test_bed: &TestBed, arguments: &Arguments) -> RunResult<Vec<Spool>> {
    let entropy: Arc<dyn Entropy> = Arc::new(OsEntropy);
    let trust = Arc::new(test_bed.day.world.trust.clone());
    let endpoints = test_bed.cluster.endpoints();
    let open = |station: u32| {
        // Each device has its own connections, as it would at a real station.
        let client =
            DeviceClient::new(Arc::clone(&trust), &endpoints, PATIENCE, Arc::new(TcpDial), Arc::clone(&entropy));
        let client = client?.with_batched_promises().beginning_at(station as usize);
        // Real devices have their own disks. On this machine's disk, their syncs would compete with the nodes'.
        let disk: Arc<dyn Disk> = Arc::new(DeviceDisk::default());
        RunResult::Ok((station, Device::open(disk, Path::new("/device"), client)?.0))
    };
    let devices = (1..=arguments.devices).map(open).collect::<Result<Vec<_>, _>>()?;
    let fill = |(station, device): (u32, Device)| {
        let world = &test_bed.day.world;
        let desk = world.desk(station).ok_or(OutOfOrder("a device without a station"))?;
        device.keep(&report(world, desk, Phase::OfflineStart)?)?;
        let mut last = Voter(0);
        for voter in world.population.roll(station).take(arguments.records as usize) {
            last = Voter(voter);
            device.keep(&identification(world, desk, last)?)?;
        }
        device.keep(&report(world, desk, Phase::OfflineEnd)?)?;
        Ok(Spool { device, last })
    };
    tokio::task::block_in_place(|| devices.into_par_iter().map(fill).collect())
}

fn report(world: &World, desk: &Desk, which: Phase) -> RunResult<Submission> {
    let members = world.keys.members(desk.unit.station);
    Ok(world.scribe.phase(&members.iter().collect::<Vec<_>>(), desk.unit, &phase(which))?)
}

/// Builds an offline identification, which has no attestation. It takes the next value of the device's counter.
fn identification(world: &World, desk: &Desk, voter: Voter) -> RunResult<Submission> {
    let mut device = desk.device.blocking_lock();
    device.counter += 1;
    let facts = IdentificationFacts {
        unit: desk.unit,
        tag: world.tag(voter),
        home_station: desk.unit.station,
        method: Code::from_number(world.population.method(voter)),
        mode: Mode::Local,
        device_counter: device.counter,
        attestation: None,
    };
    Ok(world.scribe.identification(&device.key, &facts)?)
}
