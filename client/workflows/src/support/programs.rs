//! The process runner. It starts the long-running services of an office, a rehearsal or the practice election, and the
//! set-up commands of `tamga-node`, whose code the client does not contain.
//!
//! A child's input is a pipe from this process. Passphrases are its first lines, so they are in no environment, command
//! line or file. A service stops when that pipe closes, so it never outlives this process.

use super::concurrent::lock;
use super::error::{CliResult, Failure, library_error, read_error, write_error};
use serde::{Deserialize, Serialize};
use serde_json::Value;
use std::collections::BTreeMap;
use std::ffi::{OsStr, OsString};
use std::fs::File;
use std::io::{self, Read as _, Seek as _, SeekFrom, Write as _};
use std::net::{SocketAddr, TcpStream};
use std::path::{Path, PathBuf};
use std::process::{Child, Command, Stdio};
use std::sync::Mutex;
use std::thread::{self, JoinHandle};
use std::time::{Duration, Instant};
use tamga_keys::{PASSPHRASE_VARIABLE, Passphrase};
use tamga_words::Language;
use zeroize::Zeroizing;

/// The passphrase of the commission's half of the tag key, if it differs from `TAMGA_PASSPHRASE`.
pub(crate) const SECOND_PASSPHRASE_VARIABLE: &str = "TAMGA_COMMISSION_PASSPHRASE";
/// Tells `tamga` that it is a child, and how many passphrases its input starts with.
const CHILD_VARIABLE: &str = "TAMGA_CHILD_INPUT_LINES";
/// How much of the end of a service's log is shown when it has stopped.
const LOG_TAIL_BYTES: u64 = 1_500;
/// How long a service may take to stop. A node first hands over its leadership.
const STOP_WITHIN: Duration = Duration::from_secs(30);
const CHECK_EVERY: Duration = Duration::from_millis(20);

/// In a child, reads the passphrases that its parent sends. Call this once, and before [`follow_parent`].
pub fn receive_passphrases() -> Vec<Passphrase> {
    let count = std::env::var(CHILD_VARIABLE).ok().and_then(|count| count.parse().ok()).unwrap_or(0);
    let lines = io::stdin().lines().take(count).map_while(Result::ok);
    lines.map(|line| Passphrase::new(&Zeroizing::new(line))).collect()
}

/// In a child, ends the process together with its parent. Every service survives being stopped at any point.
pub fn follow_parent() {
    if std::env::var_os(CHILD_VARIABLE).is_some() {
        thread::spawn(|| {
            let _ = io::copy(&mut io::stdin(), &mut io::sink());
            std::process::exit(0);
        });
    }
}

/// A command of `tamga` or `tamga-node`. Its serialised form has no passphrases.
#[derive(Clone, Default, Serialize, Deserialize)]
pub struct Program {
    is_node: bool,
    arguments: Vec<OsString>,
    /// The path of `tamga`, unless it is this program.
    #[serde(skip)]
    pub tamga: Option<PathBuf>,
    #[serde(skip)]
    pub folder: Option<PathBuf>,
    #[serde(skip)]
    pub variables: Vec<(&'static str, OsString)>,
    /// The passphrase of the keys, and then that of the second half of the tag key.
    #[serde(skip)]
    pub passphrases: Vec<Passphrase>,
}

/// The exit code of a registry whose PIN or passphrase was rejected. Its usual code, 2, also covers failures that pass.
pub const SECRET_REJECTED: u8 = 4;

impl Program {
    /// Returns whether the program must not be restarted after it has exited with `code`. The systemd units list the
    /// same codes in `RestartPreventExitStatus`.
    pub fn must_stay_down(&self, code: i32) -> bool {
        if self.is_node { matches!(code, 2 | 3) } else { code == i32::from(SECRET_REJECTED) }
    }

    /// Starts a command line. `name` is looked for beside this program first, and then on the search path.
    pub fn new(name: &str, words: &str, language: Language) -> Self {
        let arguments = ["--lang", language.code()].into_iter().chain(words.split_whitespace());
        Self { is_node: name == "tamga-node", arguments: arguments.map(OsString::from).collect(), ..Self::default() }
    }

    /// Adds an argument that this program has built. Use [`option`](Self::option) for anything that people type.
    pub fn argument(mut self, argument: impl AsRef<OsStr>) -> Self {
        self.arguments.push(argument.as_ref().to_owned());
        self
    }

    /// Adds `--name=value`, in which the value can never be taken for another option.
    pub fn option(self, name: &str, value: impl AsRef<OsStr>) -> Self {
        self.argument([OsStr::new("--"), name.as_ref(), "=".as_ref(), value.as_ref()].join(OsStr::new("")))
    }

    pub fn passphrase(mut self, passphrase: &str) -> Self {
        self.passphrases.push(Passphrase::new(passphrase));
        self
    }

    /// Runs a set-up command of `tamga-node` to its end. If it fails, its output is the error.
    pub fn run(&self) -> CliResult {
        let child = self.launch(self.build_command().stdout(Stdio::piped()).stderr(Stdio::piped()))?;
        let output = child.wait_with_output().map_err(library_error)?;
        let text = String::from_utf8_lossy(&[output.stdout, output.stderr].concat()).trim().to_owned();
        if output.status.success() { Ok(()) } else { Err(library_error(text)) }
    }

    /// Starts a service that appends to `log`.
    pub fn spawn(&self, log: &Path, readiness: Readiness) -> Result<Process, Failure> {
        let file = File::options().create(true).append(true).open(log).map_err(|error| write_error(log, error))?;
        let log_start = file.metadata().map_or(0, |metadata| metadata.len());
        let mut command = self.build_command();
        if self.is_node {
            command.arg("--until-input-ends").stdout(file.try_clone().map_err(library_error)?);
            command.envs(tamga_platform::allocator::node_variables());
        }
        if matches!(readiness, Readiness::Announces) {
            command.arg("--json").stdout(Stdio::piped());
        }
        // A terminal's signals reach only this process, which decides whether its services stop.
        #[cfg(unix)]
        std::os::unix::process::CommandExt::process_group(&mut command, 0);
        let mut child = self.launch(command.stderr(file))?;
        // The pipe closes after the first JSON object, and `tamga` ignores that.
        let objects =
            child.stdout.take().map(|stdout| serde_json::Deserializer::from_reader(stdout).into_iter::<Value>());
        let reader = objects.map(|mut objects| thread::spawn(move || objects.next()?.ok()));
        Ok(Process { child, readiness, reader, announcement: Value::Null, log: log.to_owned(), log_start })
    }

    fn build_command(&self) -> Command {
        let file = [if self.is_node { "tamga-node" } else { "tamga" }, std::env::consts::EXE_SUFFIX].concat();
        let tamga = self.tamga.clone().or_else(|| std::env::current_exe().ok());
        let path = tamga.map(|tamga| if self.is_node { tamga.with_file_name(&file) } else { tamga });
        let mut command = Command::new(path.filter(|path| path.is_file()).unwrap_or_else(|| file.into()));
        command.args(&self.arguments).env(CHILD_VARIABLE, self.passphrases.len().to_string());
        command.env_remove(PASSPHRASE_VARIABLE).env_remove(SECOND_PASSPHRASE_VARIABLE).env_remove("TAMGA_GENESIS");
        command.envs(self.variables.iter().cloned());
        if self.is_node && !self.passphrases.is_empty() {
            command.arg("--passphrase-fd=0");
        }
        if let Some(folder) = &self.folder {
            command.current_dir(folder);
        }
        command
    }

    fn launch(&self, command: &mut Command) -> Result<Child, Failure> {
        let child = command.stdin(Stdio::piped()).spawn();
        let mut child = child.map_err(|error| read_error(command.get_program().as_ref(), error))?;
        if let Some(input) = &mut child.stdin {
            // A child that has failed already reports its own reason.
            let _ = self.passphrases.iter().try_for_each(|passphrase| writeln!(input, "{}", passphrase.as_str()));
        }
        Ok(child)
    }
}

/// How to tell that a service has started.
#[derive(Clone, Copy, Serialize, Deserialize)]
pub enum Readiness {
    /// The service is a command of `tamga`, and prints a JSON object.
    Announces,
    /// The service is a node, and listens here.
    Listens(SocketAddr),
    /// The service counts as running at once. A command of `tamga` prints to this program's output.
    Assumed,
}

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub enum ProcessState {
    Starting,
    /// Holds the JSON object that the service has printed, if any.
    Running(Value),
    /// `code` is `None` if the process was killed. `reason` is its error, or the end of its log.
    Ended {
        code: Option<i32>,
        reason: String,
    },
}

/// A service's process. Dropping it stops the service, and waits for that.
pub struct Process {
    child: Child,
    readiness: Readiness,
    reader: Option<JoinHandle<Option<Value>>>,
    announcement: Value,
    log: PathBuf,
    log_start: u64,
}

impl Process {
    /// Returns the current state without waiting.
    pub fn check(&mut self) -> ProcessState {
        let exit = self.child.try_wait().transpose();
        if let Some(reader) = self.reader.take_if(|reader| exit.is_some() || reader.is_finished()) {
            self.announcement = reader.join().ok().flatten().unwrap_or_default();
        }
        if let Some(status) = exit {
            let error = self.announcement["message"].as_str().map(str::to_owned);
            let reason = error.unwrap_or_else(|| self.read_tail().unwrap_or_default());
            return ProcessState::Ended { code: status.ok().and_then(|status| status.code()), reason };
        }
        let is_ready = match self.readiness {
            Readiness::Announces => self.announcement["outcome"] == "serving",
            #[allow(clippy::disallowed_methods, reason = "the program runs on this machine")]
            Readiness::Listens(address) => TcpStream::connect_timeout(&address, Duration::from_secs(1)).is_ok(),
            Readiness::Assumed => true,
        };
        if !is_ready {
            return ProcessState::Starting;
        }
        self.readiness = Readiness::Assumed;
        ProcessState::Running(self.announcement.clone())
    }

    fn read_tail(&self) -> io::Result<String> {
        let mut file = File::open(&self.log)?;
        let length = file.metadata()?.len();
        // The log is shorter than at the start if it has been rotated.
        let start = if length < self.log_start { 0 } else { self.log_start };
        file.seek(SeekFrom::Start(length.saturating_sub(LOG_TAIL_BYTES).max(start)))?;
        let mut bytes = Vec::new();
        file.take(LOG_TAIL_BYTES).read_to_end(&mut bytes)?;
        Ok(String::from_utf8_lossy(&bytes).trim().to_owned())
    }
}

impl Drop for Process {
    fn drop(&mut self) {
        drop(self.child.stdin.take());
        let started = Instant::now();
        while matches!(self.child.try_wait(), Ok(None)) {
            if started.elapsed() > STOP_WITHIN {
                let _ = self.child.kill();
            }
            thread::sleep(CHECK_EVERY);
        }
    }
}

/// Polls a service's state until it runs, and returns what it has announced. Fails if it ends first.
pub fn wait_until_running(mut check: impl FnMut() -> ProcessState) -> Result<Value, Failure> {
    loop {
        match check() {
            ProcessState::Starting => thread::sleep(CHECK_EVERY),
            ProcessState::Running(announcement) => return Ok(announcement),
            ProcessState::Ended { reason, .. } => return Err(library_error(reason)),
        }
    }
}

/// Polls a process's state until it has ended, and returns its exit code and the reason.
pub fn wait_until_ended(mut check: impl FnMut() -> ProcessState) -> (Option<i32>, String) {
    loop {
        if let ProcessState::Ended { code, reason } = check() {
            return (code, reason);
        }
        thread::sleep(5 * CHECK_EVERY);
    }
}

/// A group of services, by the paths of their logs. It holds `None` once it is closed.
pub struct Services(Mutex<Option<BTreeMap<PathBuf, Process>>>);

impl Default for Services {
    fn default() -> Self {
        Self(Mutex::new(Some(BTreeMap::new())))
    }
}

impl Services {
    /// Starts a service, unless it is running or the group is closed.
    pub fn start(&self, log: &Path, program: &Program, readiness: Readiness) -> CliResult {
        let mut guard = lock(&self.0);
        let Some(running) = guard.as_mut() else { return Ok(()) };
        if matches!(running.get_mut(log).map(Process::check), None | Some(ProcessState::Ended { .. })) {
            running.insert(log.to_owned(), program.spawn(log, readiness)?);
        }
        Ok(())
    }

    /// Returns a service's state. One that is not in the group counts as ended.
    pub fn check(&self, log: &Path) -> ProcessState {
        let state = lock(&self.0).as_mut().and_then(|running| running.get_mut(log)).map(Process::check);
        state.unwrap_or(ProcessState::Ended { code: None, reason: String::new() })
    }

    /// Returns the id of a service's process, if it is in the group.
    pub fn process_id(&self, log: &Path) -> Option<u32> {
        Some(lock(&self.0).as_ref()?.get(log)?.child.id())
    }

    /// Stops the services whose log `is_selected` accepts, and waits until they have exited.
    pub fn stop_where(&self, is_selected: impl Fn(&Path) -> bool) {
        let mut selected = BTreeMap::new();
        if let Some(running) = lock(&self.0).as_mut() {
            (selected, *running) = std::mem::take(running).into_iter().partition(|(log, _)| is_selected(log));
        }
        stop_together(selected);
    }

    /// Stops every service for good.
    pub fn close(&self) {
        let running = lock(&self.0).take();
        stop_together(running.unwrap_or_default());
    }

    pub fn is_closed(&self) -> bool {
        lock(&self.0).is_none()
    }
}

fn stop_together(mut processes: BTreeMap<PathBuf, Process>) {
    processes.values_mut().for_each(|process| drop(process.child.stdin.take()));
}
