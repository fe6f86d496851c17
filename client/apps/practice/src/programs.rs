//! Runs a round's workflows in this process, and its services as children in practice mode.

use crate::StepResult;
use crate::keys::PASSPHRASE;
use std::path::PathBuf;
use std::sync::Arc;
use tamga_ledger::ids::ElectionId;
use tamga_words::Language;
use tamga_workflows::support::error::{Failure, describe_failure};
use tamga_workflows::support::outcome::Outcome;
use tamga_workflows::support::programs::{
    ProcessState, Program, Readiness, Services, wait_until_ended, wait_until_running,
};
use tamga_workflows::tasks::Tasks;

/// The error for a program or workflow that has ended, so that waiting for it is pointless.
#[derive(Debug, thiserror::Error)]
#[error("{0}")]
pub(crate) struct ExitError(String);

impl From<Failure> for ExitError {
    fn from(failure: Failure) -> Self {
        Self(describe_failure(&failure, Language::En))
    }
}

/// Runs a workflow for a role that the computer plays, on the ledger with this address and id. Nobody reads its notices
/// unless it fails.
pub(crate) fn run_task<T>(
    ledger: Option<(String, ElectionId)>,
    task: impl FnOnce(&Tasks<'_>) -> Result<T, Failure>,
) -> StepResult<T> {
    let Outcome { result, report, mut notices, .. } =
        Outcome::collect(Language::En, None, |session| task(&Tasks::new(ledger, PASSPHRASE, session)));
    result.map_err(|failure| {
        notices.push(describe_failure(&failure.with_report(&report), Language::En));
        ExitError(notices.join("\n")).into()
    })
}

/// Runs the programs of one round in its folder. Each has a name, under which its output goes into `logs`.
pub(crate) struct Shell {
    pub(crate) programs: Arc<Services>,
    pub(crate) tamga: PathBuf,
    pub(crate) clock_file: PathBuf,
    pub(crate) folder: PathBuf,
    /// The election that commands refer to, once it has an id.
    pub(crate) election: Option<ElectionId>,
}

impl Shell {
    /// Returns the path that identifies a program in [`Services`].
    pub(crate) fn path_of(&self, name: &str) -> PathBuf {
        self.folder.join("logs").join(name).with_extension("log")
    }

    /// Prepares a command. `line` is split at spaces, so its paths must be relative.
    fn prepare(&self, line: &str) -> Program {
        let (name, words) = line.split_once(' ').unwrap_or_default();
        let mut program = Program::new(name, words, Language::En);
        program.tamga = Some(self.tamga.clone());
        program.folder = Some(self.folder.clone());
        program.variables = vec![
            (tamga_platform::practice::VARIABLE, self.clock_file.clone().into()),
            ("BROWSER", "none".into()),
            // The user's pinned elections and caches are neither read nor changed.
            ("XDG_CONFIG_HOME", self.folder.join("config").into()),
            ("XDG_CACHE_HOME", self.folder.join("cache").into()),
        ];
        program.variables.extend(self.election.map(|election| ("TAMGA_GENESIS", election.to_string().into())));
        program
    }

    /// Starts a service, unless one of that name is running.
    pub(crate) fn start(&self, name: &str, line: &str) -> StepResult {
        std::fs::create_dir_all(self.folder.join("logs"))?;
        let readiness = if line.starts_with("tamga-node") { Readiness::Assumed } else { Readiness::Announces };
        Ok(self.programs.start(&self.path_of(name), &self.prepare(line), readiness).map_err(ExitError::from)?)
    }

    /// Runs a set-up command of `tamga-node` to its end.
    pub(crate) fn run(&self, line: &str) -> StepResult {
        Ok(self.prepare(line).run().map_err(ExitError::from)?)
    }

    /// Waits until a service has done its work.
    pub(crate) fn finish(&self, name: &str) -> StepResult {
        match wait_until_ended(|| self.programs.check(&self.path_of(name))) {
            (Some(0), _) => Ok(()),
            _ => self.check_running(name),
        }
    }

    /// Starts a service unless it is running, and returns a field of the JSON that it prints once it listens.
    pub(crate) fn serve(&self, name: &str, line: &str, field: &str) -> StepResult<String> {
        self.start(name, line)?;
        let announcement = wait_until_running(|| self.programs.check(&self.path_of(name))).map_err(ExitError::from)?;
        Ok(announcement[field].as_str().ok_or("the service has not printed its address")?.to_owned())
    }

    /// Fails with the end of a program's output if it is not running.
    pub(crate) fn check_running(&self, name: &str) -> StepResult {
        match self.programs.check(&self.path_of(name)) {
            ProcessState::Ended { reason, .. } => Err(ExitError(format!("{name} has ended:\n{reason}")).into()),
            _ => Ok(()),
        }
    }

    pub(crate) fn stop(&self, name: &str) {
        let path = self.path_of(name);
        self.programs.stop_where(|other| other == path);
    }
}
