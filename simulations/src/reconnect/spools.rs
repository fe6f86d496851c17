//! What devices have kept while there was no line: the members' word that it is gone, voters of their own list, and the word
//! that it is back.

use super::{Arguments, ReconnectError};
use crate::population::Voter;
use crate::recovery::{RecoveryError, Stage};
use crate::world::{Desk, World, WorldError};
use rayon::iter::{IntoParallelIterator as _, ParallelIterator as _};
use std::path::Path;
use std::sync::Arc;
use tamga_client::author::{IdentificationFacts, Mode, phase};
use tamga_client::device::{Device, DeviceClient, TcpDial};
use tamga_client::station::PATIENCE;
use tamga_ledger::kinds::Phase;
use tamga_ledger::submission::Submission;
use tamga_platform::disk::{Disk, MemDisk};
use tamga_platform::entropy::{Entropy, OsEntropy};

/// A device whose line was cut.
pub(super) struct Spool {
    pub(super) device: Device,
    /// The voter whom it has identified last.
    pub(super) last: Voter,
}

/// Opens the devices of the first stations, one each, and lets them keep everything. Writes on all cores.
pub(super) fn fill(stage: &Stage, arguments: &Arguments) -> Result<Vec<Spool>, ReconnectError> {
    let entropy: Arc<dyn Entropy> = Arc::new(OsEntropy);
    let trust = Arc::new(stage.day.world.trust.clone());
    let endpoints = stage.cluster.endpoints();
    let open = |station: u32| {
        // Each with connections of its own, as in as many stations.
        let client =
            DeviceClient::new(Arc::clone(&trust), &endpoints, PATIENCE, Arc::new(TcpDial), Arc::clone(&entropy));
        let client = client.map_err(RecoveryError::from)?.beginning_at(station as usize);
        // In stations each has a disk of its own. Here their syncs would wait for those of the nodes, and the nodes for theirs.
        let disk: Arc<dyn Disk> = Arc::new(MemDisk::default());
        Ok::<_, ReconnectError>((station, Device::open(disk, Path::new("/device"), client)?.0))
    };
    let devices = (1..=arguments.devices).map(open).collect::<Result<Vec<_>, _>>()?;
    let fill = |(station, device)| {
        let world = &stage.day.world;
        let desk = world.desk(station).ok_or(WorldError::Order("a device without a station"));
        let desk = desk.map_err(RecoveryError::from)?;
        device_keeps(&device, &report(world, desk, Phase::OfflineStart)?)?;
        let mut last = Voter(0);
        for voter in world.population.roll(station).take(arguments.records as usize) {
            last = Voter(voter);
            device_keeps(&device, &identification(world, desk, last)?)?;
        }
        device_keeps(&device, &report(world, desk, Phase::OfflineEnd)?)?;
        Ok(Spool { device, last })
    };
    tokio::task::block_in_place(|| devices.into_par_iter().map(fill).collect())
}

fn device_keeps(device: &Device, submission: &Submission) -> Result<(), ReconnectError> {
    device.keep(submission)?;
    Ok(())
}

fn report(world: &World, desk: &Desk, which: Phase) -> Result<Submission, ReconnectError> {
    let members = world.keys.members(desk.unit.station);
    let signed = world.scribe.phase(&members.iter().collect::<Vec<_>>(), desk.unit, &phase(which));
    Ok(signed.map_err(WorldError::from).map_err(RecoveryError::from)?)
}

/// Without a line there is no attestation, and the numbers go on without a gap.
fn identification(world: &World, desk: &Desk, voter: Voter) -> Result<Submission, ReconnectError> {
    let mut device = desk.device.blocking_lock();
    device.counter += 1;
    let facts = IdentificationFacts {
        unit: desk.unit,
        tag: world.tag(voter),
        home_station: desk.unit.station,
        method: world.population.method(voter),
        mode: Mode::Local,
        device_counter: device.counter,
        attestation: None,
    };
    let signed = world.scribe.identification(&device.key, &facts);
    Ok(signed.map_err(WorldError::from).map_err(RecoveryError::from)?)
}
