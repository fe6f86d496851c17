//! The files through which the office directs `tamga-service@NAME`. Neither side needs privileges.
//!
//! | file in the unit's folder | written by | holds |
//! |---|---|---|
//! | `order.json` | the office, last | the command, without passphrases |
//! | `passphrases` | the office | a node's passphrase; the registry's are in [`MEMORY`] instead |
//! | `state.json` | the unit | the order's id, and the service's state |
//! | `lock` | the unit | a lock, for as long as the unit runs |

use super::keeper::{Keeper, Order};
use crate::office::files::stored;
use std::io::ErrorKind;
use std::path::{Path, PathBuf};
use std::thread::sleep;
use std::time::Duration;
use tamga_keys::Passphrase;
use tamga_platform::disk::{Disk as _, OsDisk};
use tamga_words::{Language, say};
use tamga_workflows::support::error::{CliResult, library_error, usage_error, write_error};
use tamga_workflows::support::programs::ProcessState;
use tamga_workflows::support::session::Session;
use zeroize::Zeroizing;

/// The services that have a unit for each round.
pub(super) const SERVICES: [&str; 4] = ["node", "enrolment", "registry", "spare-registry"];
/// The units' folders. They are outside the office's folder, so that its backup holds no passphrase.
const FOLDERS: &str = "/var/lib/tamga/services";
/// A ramfs. Unlike a tmpfs, it is never swapped.
const MEMORY: &str = "/run/tamga";
const CHECK_EVERY: Duration = Duration::from_millis(250);

/// A unit, by the name of its instance, such as `node-1`.
pub(in crate::office) struct Unit(pub(in crate::office) String);

impl Unit {
    fn path(&self, file: &str) -> PathBuf {
        Path::new(FOLDERS).join(&self.0).join(file)
    }

    /// Returns whether the service must return after a reboot with nobody present.
    fn keeps_passphrase_on_disk(&self) -> bool {
        self.0.starts_with("node-")
    }

    fn passphrase_file(&self) -> PathBuf {
        Path::new(if self.keeps_passphrase_on_disk() { FOLDERS } else { MEMORY }).join(&self.0).join("passphrases")
    }

    pub(super) fn place_order(&self, order: &Order) -> CliResult {
        if order.needs_passphrases {
            let file = self.passphrase_file();
            let mounts = std::fs::read_to_string("/proc/self/mounts").unwrap_or_default();
            if !self.keeps_passphrase_on_disk() && !is_on_ramfs(&file, &mounts) {
                return Err(usage_error!(
                    "cli.swappable_memory",
                    "the passphrases were not stored, because they could reach a disk. Start run-tamga.mount"
                ));
            }
            let lines: Vec<&str> = order.program.passphrases.iter().map(Passphrase::as_str).collect();
            stored(file).write(Zeroizing::new(lines.join("\n")).as_bytes()).map_err(library_error)?;
        }
        stored(self.path("order.json")).write_json(order).map_err(library_error)
    }

    /// Has the unit stop its service, and forgets the passphrases.
    pub(super) fn withdraw_order(&self) -> CliResult {
        [self.path("order.json"), self.passphrase_file()].iter().try_for_each(|path| match OsDisk.remove(path) {
            Err(error) if error.kind() != ErrorKind::NotFound => Err(write_error(path, error)),
            _ => Ok(()),
        })
    }

    /// Returns whether the unit has been told to run its service, even if it cannot at the moment.
    pub(super) fn has_order(&self) -> bool {
        self.path("order.json").exists()
    }

    /// Returns the order, unless it is damaged or a reboot has erased its passphrases.
    pub(super) fn read_order(&self) -> Option<Order> {
        let order: Order = stored(self.path("order.json")).read_json().ok()??;
        (!order.needs_passphrases || self.passphrase_file().is_file()).then_some(order)
    }

    pub(super) fn read_state(&self, order: &Order, language: Language) -> ProcessState {
        if !OsDisk.lock(&self.path("lock")).is_err_and(|error| error.kind() == ErrorKind::WouldBlock) {
            let unit = ["tamga-service@", &self.0].concat();
            return ProcessState::Ended {
                code: None,
                reason: say!(language, "The systemd unit {unit} is not running.", unit),
            };
        }
        match stored(self.path("state.json")).read_json::<(String, ProcessState)>() {
            Ok(Some((id, state))) if id == order.id => state,
            _ => ProcessState::Starting,
        }
    }

    fn add_passphrases(&self, mut order: Order) -> Option<Order> {
        if order.needs_passphrases {
            let text = Zeroizing::new(std::fs::read_to_string(self.passphrase_file()).ok()?);
            order.program.passphrases = text.split('\n').map(Passphrase::new).collect();
        }
        Some(order)
    }

    /// Carries out the office's orders until this process is stopped.
    pub(in crate::office) fn run(&self, session: &Session) -> CliResult {
        let _lock = loop {
            match OsDisk.lock(&self.path("lock")) {
                // The office holds the lock for a moment whenever it looks for this process.
                Err(error) if error.kind() == ErrorKind::WouldBlock => sleep(CHECK_EVERY),
                lock => break lock.map_err(|error| write_error(&self.path("lock"), error))?,
            }
        };
        let mut keeper: Option<Keeper> = None;
        let mut reported = None;
        loop {
            match self.read_order() {
                Some(order) if keeper.as_ref().is_none_or(|keeper| keeper.order.id != order.id) => {
                    keeper = self.add_passphrases(order).map(Keeper::new);
                }
                // An order that has only become unreadable must not stop a running service.
                None if !self.has_order() => keeper = None,
                _ => {}
            }
            let report = keeper.as_mut().map(|keeper| (keeper.order.id.clone(), keeper.advance()));
            if report != reported && self.write_state(report.as_ref()) {
                if let Some((_, ProcessState::Ended { reason, .. })) = &report {
                    session.print_notice(reason);
                }
                reported = report;
            }
            sleep(CHECK_EVERY);
        }
    }

    /// Returns whether the state was saved. If it was not, as on a full disk, the outdated one is removed.
    fn write_state(&self, report: Option<&(String, ProcessState)>) -> bool {
        let path = self.path("state.json");
        stored(&path).write_json(&report).inspect_err(|_| drop(OsDisk.remove(&path))).is_ok()
    }
}

/// Returns whether the innermost and latest of the `mounts` that contain `path` is a ramfs.
fn is_on_ramfs(path: &Path, mounts: &str) -> bool {
    let mounts = mounts.lines().filter_map(|line| {
        let mut fields = line.split(' ').skip(1);
        fields.next().zip(fields.next())
    });
    let innermost = mounts.filter(|(folder, _)| path.starts_with(folder)).max_by_key(|(folder, _)| folder.len());
    innermost.is_some_and(|(_, kind)| kind == "ramfs")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_registrys_passphrases_are_only_stored_on_a_ramfs() {
        for (mounts, is_safe) in [
            ("tmpfs /run tmpfs rw\nramfs /run/tamga ramfs rw", true),
            ("tmpfs /run tmpfs rw\nramfs /run/tam ramfs rw", false),
            ("ramfs /run/tamga ramfs rw\ntmpfs /run/tamga tmpfs rw", false),
            ("", false),
        ] {
            for name in ["registry-1", "spare-registry-2"] {
                assert_eq!(is_on_ramfs(&Unit(name.to_owned()).passphrase_file(), mounts), is_safe, "{mounts}");
            }
        }
    }
}
