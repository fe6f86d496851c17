//! The checks of whether a node would start, or start again. They only put the library's diagnosis into words.

use std::error::Error as _;
use std::io;
use std::path::Path;

use tamga_node::config::{Config, Remark};
use tamga_node::keys::{KeyError, KeyFileError, Passphrases};
use tamga_node::run::RunError;
use tamga_node::startable::{Diagnosis, Startable, UsableSettings, diagnose, is_in_use};
use tamga_platform::disk::OsDisk;

use super::CheckResult;
use super::checks::{REPAIR, STARTING, no_known_damage, owner};

const PROCESS: &str = "process";

/// Diagnoses a node that does not answer on its admin listener.
pub(super) fn check_silent_node(path: &Path, config: &Config, passphrases: &Passphrases) -> Vec<CheckResult> {
    if is_in_use(&OsDisk, &config.data_dir) {
        let found = format!("a process holds {} but does not answer, so it may be frozen", config.data_dir.display());
        let todo = "wait if the node is stopping or being repaired; otherwise check the disk (dmesg), end the process \
                    with SIGKILL, and run the doctor again";
        return vec![CheckResult::to_do(PROCESS, found, todo)];
    }
    let diagnosis = match tokio::runtime::Builder::new_multi_thread().enable_all().build() {
        Ok(runtime) => runtime.block_on(diagnose(config, &crate::deps(passphrases.clone(), None))),
        Err(error) => return vec![CheckResult::unseen(PROCESS, error.to_string())],
    };
    // A node that has started in the meantime changed the files while they were being read.
    if is_in_use(&OsDisk, &config.data_dir) {
        return vec![CheckResult::unseen(PROCESS, STARTING)];
    }
    let not_running = |todo: &str| CheckResult::to_do(PROCESS, "the node is not running", todo);
    let blocked = |cause| vec![not_running("do not start it yet: see the next line"), cause];
    // Root can read files that the node's own user cannot.
    if let Some(cause) = owner(path, config) {
        return blocked(cause);
    }
    let todo = match diagnosis {
        Diagnosis::Startable(proof) => advise_start(&proof, path),
        Diagnosis::KeysLocked => {
            "its files pass, but its keys are locked, so the other nodes were not asked about it: \
                                  run the doctor again with --passphrase-file"
                .to_owned()
        }
        Diagnosis::CatchingUp => {
            "it was interrupted while catching up: `tamga-node run` continues with that if the other nodes are running"
                .to_owned()
        }
        Diagnosis::Removed => "the organisations have removed it: leave it stopped, unless /status of another node \
                               lists it under removed_voters"
            .to_owned(),
        Diagnosis::Damaged(reason) => return blocked(CheckResult::to_do("ledger", reason, REPAIR)),
        Diagnosis::NeedsNewId(reason) => {
            let todo = "check that data_dir is the right folder and is mounted; if so, replace the node \
                        (docs/guides/operations.md, \"Add or replace a node\")";
            return blocked(CheckResult::to_do("identity", reason, todo));
        }
        Diagnosis::CannotServe(error) | Diagnosis::Refused(error) => return blocked(explain("start", &error)),
    };
    vec![not_running(&todo), no_known_damage(config)]
}

fn advise_start(_proof: &Startable, path: &Path) -> String {
    let path = path.display();
    format!("start it: tamga-node run --config {path} (as a service: systemctl start tamga-node)")
}

/// Reports whether a running node could be restarted with its settings as they are now.
pub(super) fn check_restart(settings: &Result<UsableSettings, RunError>) -> CheckResult {
    match settings {
        Ok(_) => CheckResult::well("restart", "the settings allow a restart"),
        Err(error) => explain("restart", error),
    }
}

/// Reports the settings that load but are unlikely to work.
pub(super) fn check_remarks(remarks: &[Remark]) -> impl Iterator<Item = CheckResult> {
    remarks.iter().map(|remark| CheckResult::to_do("settings", &remark.found, &remark.todo))
}

/// Reports an error of `run`. A missing permission proves nothing, because the service may have more than this user.
fn explain(check: &'static str, error: &RunError) -> CheckResult {
    let cause = match error {
        RunError::Keys(KeyError::File(KeyFileError::Io { source, .. })) => Some(source),
        _ => error.source().and_then(|source| source.downcast_ref::<io::Error>()),
    };
    if cause.is_some_and(|cause| cause.kind() == io::ErrorKind::PermissionDenied) {
        return CheckResult::unseen(
            check,
            format!("{error}; if the service has that permission, run the doctor as root"),
        );
    }
    CheckResult::to_do(check, error.to_string(), "correct this, and run the doctor again")
}
