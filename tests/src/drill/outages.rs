//! Breaks the drill's machines, and repairs them as the guides tell an operator to.

use super::machines::{Machines, link_end};
use super::schedule::{ALL_STATIONS, Fault, Part, REGISTRIES};
use super::wait_for;
use crate::faults::signals::send_to_process;
use crate::faults::small_disk::SmallDisk;
use crate::http;
use crate::program::tamga_node;
use crate::wait::GENEROUS;
use rustix::process::Signal;
use std::io;
use std::time::Duration;

const HOUR_S: i64 = 3_600;
/// How far a wrong clock is off. The rehearsal's attestations last one hour.
const CLOCK_ERROR_S: i64 = 2 * HOUR_S;
/// How long a node may take to log that a write failed on its full disk.
const REPORT_WITHIN: Duration = Duration::from_millis(500);

impl Machines {
    pub(super) async fn inject(&mut self, part: Part, fault: Fault) {
        self.health.faults.insert(part, fault);
        match fault {
            Fault::Dead => self.kill(part).await,
            Fault::Hung => self.send_signal(part, Signal::STOP),
            Fault::CutOff => self.links.isolate(link_end(part)),
            Fault::Stale | Fault::Revoked => self.links.part(&[link_end(part)], &self.health.nodes),
            Fault::FullDisk => self.change_disk(part, |disk| disk.fill_up_to(0)),
            Fault::FastClock => self.clocks.set_error(&part.to_string(), CLOCK_ERROR_S).await,
            Fault::SlowClock => self.clocks.set_error(&part.to_string(), -CLOCK_ERROR_S).await,
        }
        match (part, fault) {
            (Part::Registry(instance), Fault::Revoked) => {
                self.election.revoke_instance_key(&self.rehearsal, instance).await;
            }
            // A running instance writes nothing, so only a start can notice the disk.
            (Part::Registry(_), Fault::FullDisk) => self.restart(part).await,
            _ => {}
        }
    }

    /// Undoes a part's fault, if it has one. Links are only restored by [`repair_all`](Self::repair_all).
    pub(super) async fn repair(&mut self, part: Part) {
        let Some(fault) = self.health.faults.remove(&part) else { return };
        match fault {
            Fault::Dead => self.restart(part).await,
            Fault::Hung => self.send_signal(part, Signal::CONT),
            Fault::FullDisk => self.change_disk(part, SmallDisk::empty),
            Fault::FastClock | Fault::SlowClock => self.clocks.set_error(&part.to_string(), 0).await,
            Fault::CutOff | Fault::Stale | Fault::Revoked => {}
        }
        let needs_restart = match (part, fault) {
            (Part::Node(id), Fault::FullDisk) => self.wait_for_exit_if_stopping(id).await,
            (Part::Registry(instance), Fault::Revoked) => {
                self.election.issue_instance_key(self.rehearsal.folder(), instance);
                true
            }
            _ => false,
        };
        if needs_restart {
            self.restart(part).await;
        }
    }

    /// Returns whether a node has exited. One that has begun to stop is waited for, which can take several seconds.
    async fn wait_for_exit_if_stopping(&mut self, id: u32) -> bool {
        tokio::time::sleep(REPORT_WITHIN).await;
        let log = self.rehearsal.log(id);
        let is_stopping = log.rfind("this node must stop") > log.rfind("node started");
        let limit = if is_stopping { GENEROUS } else { Duration::ZERO };
        self.rehearsal.node_mut(id).ended_within(limit).await.is_some()
    }

    /// Repairs the network, then the nodes, and then the services that need them.
    pub(super) async fn repair_all(&mut self) {
        self.links.heal();
        for id in self.health.nodes.clone() {
            self.repair(Part::Node(id)).await;
        }
        self.wait_for_nodes().await;
        for part in REGISTRIES.map(Part::Registry).into_iter().chain(ALL_STATIONS.map(Part::Station)) {
            self.repair(part).await;
        }
        self.wait_for_amendments().await;
    }

    async fn wait_for_nodes(&mut self) {
        for id in &self.health.nodes {
            self.rehearsal.serves(*id).await;
        }
    }

    /// Waits until every healthy registry instance has read the last amendment of the roll.
    pub(super) async fn wait_for_amendments(&self) {
        for instance in REGISTRIES.into_iter().filter(|instance| self.health.is_healthy(Part::Registry(*instance))) {
            wait_for("a registry instance to read an amendment", async || {
                let metrics = http::found(self.registry_admin(instance), "/metrics").await;
                let size = metrics.text().lines().find_map(|line| line.strip_prefix("tamga_registry_ledger_size "));
                let size = size.and_then(|size| size.parse::<u64>().ok());
                if size >= Some(self.amended_size) { Ok(()) } else { Err(format!("instance {instance}: {size:?}")) }
            })
            .await;
        }
    }

    /// Starts a new cluster epoch without node `lost`, as docs/guides/operations.md describes. All clocks move on by
    /// `hours` while the nodes are stopped.
    pub(super) async fn recover(&mut self, lost: u32, hours: u8) {
        let source = self.rehearsal.public(self.health.healthy_nodes().next().unwrap());
        self.health.note_recovery(lost);
        let survivors = self.health.nodes.clone();
        let list = |word: fn(&u32) -> String| survivors.iter().map(word).collect::<Vec<_>>().join(" ");
        let draft = format!(
            "record draft governance cluster-epoch http://{source} {} {} --out epoch.cbor",
            self.genesis_option(),
            list(|id| format!("--voter {id} --by org-{id}"))
        );
        self.run_tamga(&draft).await.ended_with(0);
        for id in &survivors {
            let sign = format!("record sign epoch.cbor --key organisations/org-{id}/record.key --out epoch-{id}.json");
            self.run_tamga(&sign).await.ended_with(0);
        }
        let merge = format!("record merge epoch.cbor {} --out epoch.record", list(|id| format!("epoch-{id}.json")));
        self.run_tamga(&merge).await.ended_with(0);

        self.rehearsal.power_cut().await;
        self.clocks.skip(i64::from(hours) * HOUR_S).await;
        for id in &survivors {
            let recover = format!("recover --config node-{id}/node.toml --decision epoch.record");
            let recovered = self.run_program(&tamga_node(), &recover).await.ended_with(0).json();
            if !recovered["silenced"].as_array().unwrap().is_empty() {
                self.install_standby_key(*id);
            }
        }
        survivors.iter().for_each(|id| self.rehearsal.node_mut(*id).restart().unwrap());
        self.wait_for_nodes().await;
    }

    fn install_standby_key(&self, node: u32) {
        let folder = self.rehearsal.folder();
        let next = folder.join(format!("node-{node}/keys/next"));
        std::fs::create_dir_all(&next).unwrap();
        std::fs::copy(folder.join(format!("organisations/org-{node}/standby.key")), next.join("standby.key")).unwrap();
    }

    pub(super) async fn kill(&mut self, part: Part) {
        match part {
            Part::Node(id) => self.rehearsal.node_mut(id).kill().await,
            _ => self.services.get_mut(&part).unwrap().kill(),
        }
    }

    pub(super) async fn restart(&mut self, part: Part) {
        match part {
            Part::Node(id) => self.rehearsal.node_mut(id).restart().unwrap(),
            _ => self.services.get_mut(&part).unwrap().restart().await,
        }
    }

    fn send_signal(&self, part: Part, signal: Signal) {
        let pid = match part {
            Part::Node(id) => self.rehearsal.node(id).pid(),
            _ => self.services[&part].pid(),
        };
        send_to_process(pid, signal);
    }

    fn change_disk(&mut self, part: Part, change: impl FnOnce(&mut SmallDisk) -> io::Result<()>) {
        let changed = match part {
            Part::Node(id) => self.ground.with_disk(id, change),
            _ => change(self.disks.get_mut(&part).unwrap()),
        };
        changed.unwrap();
    }
}
