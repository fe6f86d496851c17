//! Runs `tamga` and `tamga-node` for an office's steps and for a rehearsal.
//!
//! Passphrases go into the child's environment, which only the same user can read. A service's input is a pipe from
//! this process, and the service stops when that pipe closes, so it never outlives this process.

use super::child::{SECOND_PASSPHRASE_VARIABLE, UNTIL_INPUT_ENDS_VARIABLE};
use super::concurrent::lock;
use super::error::{Failure, library_error, read_error, write_error};
use std::collections::BTreeMap;
use std::ffi::OsStr;
use std::fs::File;
use std::io::{self, Read as _, Seek as _, SeekFrom};
use std::net::{SocketAddr, TcpStream};
use std::path::{Path, PathBuf};
use std::process::{Child, Command, Stdio};
use std::sync::Mutex;
use std::time::Duration;
use tamga_keys::PASSPHRASE_VARIABLE;
use tamga_words::Language;

/// How much of the end of a service's log is shown when it has stopped.
const LOG_TAIL_BYTES: u64 = 1_500;

/// A command of `tamga` or `tamga-node` that is being put together.
pub struct Program(Command);

impl Program {
    /// Starts a command line. `name` is looked for beside this program first, and then on the search path.
    pub fn new(name: &str, words: &str, language: Language) -> Self {
        let own = std::env::current_exe().ok();
        let file = [name, std::env::consts::EXE_SUFFIX].concat();
        let path = own.map(|own| if name == "tamga" { own } else { own.with_file_name(&file) });
        let mut command = Command::new(path.filter(|path| path.is_file()).unwrap_or_else(|| file.into()));
        command.args(["--lang", language.select("ky", "ru", "en")]).args(words.split(' '));
        command.env_remove(PASSPHRASE_VARIABLE).env_remove(SECOND_PASSPHRASE_VARIABLE).env_remove("TAMGA_GENESIS");
        Self(command)
    }

    /// Adds an argument that the office has built. Use [`option`](Self::option) for anything that people type.
    pub fn argument(mut self, argument: impl AsRef<OsStr>) -> Self {
        self.0.arg(argument);
        self
    }

    /// Adds `--name=value`, in which the value can never be taken for another option.
    pub fn option(self, name: &str, value: impl AsRef<OsStr>) -> Self {
        self.argument([OsStr::new("--"), name.as_ref(), "=".as_ref(), value.as_ref()].join(OsStr::new("")))
    }

    /// Adds an option unless its value is empty.
    pub fn option_if_given(self, name: &str, value: &str) -> Self {
        if value.is_empty() { self } else { self.option(name, value) }
    }

    pub fn passphrase(mut self, passphrase: &str) -> Self {
        self.0.env(PASSPHRASE_VARIABLE, passphrase);
        self
    }

    /// Sets the passphrase of the second half of the tag key.
    pub fn second_passphrase(mut self, passphrase: &str) -> Self {
        self.0.env(SECOND_PASSPHRASE_VARIABLE, passphrase);
        self
    }

    /// Runs the command to its end, and returns what it printed. If it fails, that text is the error.
    pub fn run(mut self) -> Result<String, Failure> {
        let output = self.0.stdin(Stdio::null()).output().map_err(|error| self.describe_failure(error))?;
        let text = String::from_utf8_lossy(&[output.stdout, output.stderr].concat()).trim().to_owned();
        if output.status.success() { Ok(text) } else { Err(library_error(text)) }
    }

    fn describe_failure(&self, error: io::Error) -> Failure {
        read_error(self.0.get_program().as_ref(), error)
    }
}

/// How to tell that a service has started.
#[derive(Clone, Copy)]
pub enum Readiness {
    /// The service is a command of `tamga`, and prints a JSON object.
    Announces,
    /// The service is a node, and listens here.
    Listens(SocketAddr),
}

struct Service {
    child: Child,
    announcement: serde_json::Value,
    inputs: String,
}

/// The services that this process has started, by the paths of their logs.
#[derive(Default)]
pub struct Services(Mutex<BTreeMap<PathBuf, Service>>);

impl Services {
    /// Returns what a running service announced, and the inputs with which it was started.
    pub fn find(&self, log: &Path) -> Option<(serde_json::Value, String)> {
        let mut services = lock(&self.0);
        let service = services.get_mut(log)?;
        matches!(service.child.try_wait(), Ok(None)).then(|| (service.announcement.clone(), service.inputs.clone()))
    }

    /// Returns the end of the log of a service that was started, and has stopped since.
    pub fn explain_stop(&self, log: &Path) -> Option<String> {
        let has_stopped = lock(&self.0).get_mut(log)?.child.try_wait().is_ok_and(|status| status.is_some());
        has_stopped.then(|| read_tail(log, 0).unwrap_or_default())
    }

    /// Stops all services at once, and waits until they have exited.
    pub fn stop_all(&self) {
        let mut services = std::mem::take(&mut *lock(&self.0));
        services.values_mut().for_each(|service| drop(service.child.stdin.take()));
        services.values_mut().for_each(|service| drop(service.child.wait()));
    }

    /// Starts a service in place of any earlier one with this log, and waits until it is ready. `inputs` identifies
    /// what it was started with, so that a change can be noticed.
    pub fn start(
        &self,
        log: &Path,
        mut program: Program,
        readiness: Readiness,
        inputs: String,
    ) -> Result<serde_json::Value, Failure> {
        let earlier = lock(&self.0).remove(log);
        if let Some(mut earlier) = earlier {
            // Waiting closes the service's input, which stops it.
            let _ = earlier.child.wait();
        }
        let file = File::options().create(true).append(true).open(log).map_err(|error| write_error(log, error))?;
        let start = file.metadata().map_or(0, |metadata| metadata.len());
        match readiness {
            Readiness::Announces => program.0.arg("--json").env(UNTIL_INPUT_ENDS_VARIABLE, "1").stdout(Stdio::piped()),
            Readiness::Listens(_) => {
                program.0.arg("--until-input-ends").stdout(file.try_clone().map_err(library_error)?)
            }
        };
        let mut child =
            program.0.stdin(Stdio::piped()).stderr(file).spawn().map_err(|error| program.describe_failure(error))?;
        let announcement = match readiness {
            Readiness::Announces => read_announcement(&mut child),
            Readiness::Listens(address) => wait_for_listener(&mut child, address),
        };
        if announcement["outcome"] != "serving" {
            let _ = child.wait();
            let error = announcement["error"].as_str().map(str::to_owned);
            return Err(library_error(error.unwrap_or_else(|| read_tail(log, start).unwrap_or_default())));
        }
        lock(&self.0).insert(log.to_owned(), Service { child, announcement: announcement.clone(), inputs });
        Ok(announcement)
    }
}

/// Reads the first JSON object that a service prints. The pipe then closes, and `tamga` ignores that.
fn read_announcement(child: &mut Child) -> serde_json::Value {
    let objects = child.stdout.take().map(|stdout| serde_json::Deserializer::from_reader(stdout).into_iter());
    objects.and_then(|mut objects| objects.next()?.ok()).unwrap_or_default()
}

fn wait_for_listener(child: &mut Child, address: SocketAddr) -> serde_json::Value {
    while matches!(child.try_wait(), Ok(None)) {
        if TcpStream::connect_timeout(&address, Duration::from_secs(1)).is_ok() {
            return serde_json::json!({ "outcome": "serving" });
        }
        std::thread::sleep(Duration::from_millis(100));
    }
    serde_json::Value::Null
}

/// Reads the end of a log, but nothing before the offset `start`.
fn read_tail(log: &Path, start: u64) -> io::Result<String> {
    let mut file = File::open(log)?;
    file.seek(SeekFrom::Start(file.metadata()?.len().saturating_sub(LOG_TAIL_BYTES).max(start)))?;
    let mut bytes = Vec::new();
    file.take(LOG_TAIL_BYTES).read_to_end(&mut bytes)?;
    Ok(String::from_utf8_lossy(&bytes).trim().to_owned())
}
