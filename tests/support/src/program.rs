//! Runs programs as processes, and captures their exit code and output. No process outlives its handle.

use crate::snapshot;
use crate::wait::{PAUSE, block_on};
use serde_json::Value;
use std::ffi::{OsStr, OsString};
use std::fmt;
use std::fs::File;
use std::path::{Path, PathBuf};
use std::process::{Child, Command, ExitStatus, Stdio};
use std::time::Duration;
use tempfile::NamedTempFile;
use tokio::io::AsyncWriteExt as _;

/// A command that has not been started yet.
#[derive(Debug, Clone)]
#[must_use]
pub struct Program {
    path: PathBuf,
    arguments: Vec<OsString>,
    variables: Vec<(String, OsString)>,
    folder: Option<PathBuf>,
    input: Option<String>,
    limit: Duration,
}

impl Program {
    /// Prepares a command without arguments, input or time limit.
    pub fn new(path: impl Into<PathBuf>) -> Self {
        let path = path.into();
        Self { path, arguments: Vec::new(), variables: Vec::new(), folder: None, input: None, limit: Duration::MAX }
    }

    /// Prepares a Node.js script of `tests/browser`.
    pub fn from_browser_script(name: &str) -> Self {
        Self::new("node").arg(repository_path("tests/browser").join(name))
    }

    /// Adds the words of a command line, which may be quoted as in a shell.
    pub fn line(self, line: &str) -> Self {
        self.args(shlex::split(line).unwrap_or_else(|| panic!("a quotation is not closed: {line}")))
    }

    /// Adds one argument.
    pub fn arg(self, argument: impl AsRef<OsStr>) -> Self {
        self.args([argument])
    }

    /// Adds several arguments.
    pub fn args(mut self, arguments: impl IntoIterator<Item: AsRef<OsStr>>) -> Self {
        self.arguments.extend(arguments.into_iter().map(|argument| argument.as_ref().to_owned()));
        self
    }

    /// Sets an environment variable.
    pub fn env(mut self, name: &str, value: impl AsRef<OsStr>) -> Self {
        self.variables.push((name.to_owned(), value.as_ref().to_owned()));
        self
    }

    /// Sets the working directory.
    pub fn in_folder(self, folder: impl AsRef<Path>) -> Self {
        Self { folder: Some(folder.as_ref().to_owned()), ..self }
    }

    /// Like [`in_folder`](Self::in_folder), but also keeps the user's pinned elections and caches there.
    pub fn at_home(self, folder: impl AsRef<Path>) -> Self {
        let folder = folder.as_ref();
        self.in_folder(folder).env("XDG_CONFIG_HOME", folder).env("XDG_CACHE_HOME", folder)
    }

    /// Sets the text that [`run`](Self::run) writes to standard input.
    pub fn input(self, input: &str) -> Self {
        Self { input: Some(input.to_owned()), ..self }
    }

    /// Fails the test if [`run`](Self::run) or [`serve`](Self::serve) takes longer than `limit`.
    pub fn within(self, limit: Duration) -> Self {
        Self { limit, ..self }
    }

    /// Returns the bare command, for a test that needs its own streams. It inherits no passphrase.
    #[must_use]
    pub fn command(&self) -> Command {
        let mut command = Command::new(&self.path);
        command.args(&self.arguments).stdin(Stdio::null());
        command.env_remove("TAMGA_PASSPHRASE").envs(self.variables.clone());
        if let Some(folder) = &self.folder {
            command.current_dir(folder);
        }
        command
    }

    /// Runs the program until it exits.
    pub async fn run(self) -> ProgramOutput {
        let mut command = tokio::process::Command::from(self.command());
        if self.input.is_some() {
            command.stdin(Stdio::piped());
        }
        let child = command.stdout(Stdio::piped()).stderr(Stdio::piped()).kill_on_drop(true).spawn();
        let mut child = child.unwrap_or_else(|error| panic!("{self} does not start: {error}"));
        if let Some((mut stdin, input)) = child.stdin.take().zip(self.input.as_ref()) {
            // A program that does not read its input may already have exited.
            let _ = stdin.write_all(input.as_bytes()).await;
        }
        let output = tokio::time::timeout(self.limit, child.wait_with_output()).await;
        let output = output.unwrap_or_else(|_| panic!("{self} does not end")).unwrap();
        let [out, err] = [output.stdout, output.stderr].map(|bytes| String::from_utf8(bytes).unwrap());
        ProgramOutput::new(&self.to_string(), output.status, out, err)
    }

    /// Like [`run`](Self::run), but blocks the thread.
    #[must_use]
    pub fn run_blocking(self) -> ProgramOutput {
        block_on(self.run())
    }

    /// Runs a script that makes its own assertions. It must succeed, and what it prints becomes the test's output.
    pub async fn check(self) {
        println!("{}", self.run().await.ended_with(0).out);
    }

    /// Starts the program in the background.
    pub fn spawn(&self) -> Process {
        self.spawn_with(|command| command)
    }

    /// Like [`spawn`](Self::spawn), but lets `adjust` replace the streams first.
    pub fn spawn_with(&self, adjust: impl FnOnce(&mut Command) -> &mut Command) -> Process {
        // Unlike a pipe, a file never blocks a program whose output nobody reads.
        let [out, err] = [(); 2].map(|()| NamedTempFile::new().unwrap());
        let append = |file: &NamedTempFile| File::options().append(true).open(file).unwrap();
        let mut command = self.command();
        adjust(command.stdout(append(&out)).stderr(append(&err)));
        let child = command.spawn().unwrap_or_else(|error| panic!("{self} does not start: {error}"));
        Process { child, status: None, printed: Value::Null, command: self.to_string(), out, err }
    }

    /// Starts a command that has `--json`, and waits until it has printed its document, which may report an error.
    pub async fn start(self) -> Process {
        let mut process = self.spawn();
        let waited = tokio::time::timeout(self.limit, process.wait_for_document()).await;
        waited.unwrap_or_else(|_| panic!("{self} does not start: {}", process.err()));
        process
    }

    /// Like [`start`](Self::start), but requires the document to say that the program is serving.
    pub async fn serve(self) -> Process {
        let process = self.start().await;
        assert_eq!(process.printed["outcome"], "serving", "{}: {}", process.command, process.printed);
        process
    }
}

impl fmt::Display for Program {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(formatter, "{}", self.path.file_name().unwrap_or_default().display())?;
        self.arguments.iter().try_for_each(|argument| write!(formatter, " {}", argument.display()))
    }
}

/// Returns the absolute path of a file or folder of the repository.
#[must_use]
pub fn repository_path(path: &str) -> PathBuf {
    Path::new(env!("CARGO_MANIFEST_DIR")).ancestors().nth(2).unwrap().join(path)
}

/// A program that runs in the background. Dropping this kills it.
#[derive(Debug)]
#[must_use]
pub struct Process {
    /// The JSON document with which the program announced itself, if the test waited for one.
    pub printed: Value,
    child: Child,
    status: Option<ExitStatus>,
    command: String,
    out: NamedTempFile,
    err: NamedTempFile,
}

impl Process {
    /// Returns what the program has written to standard output so far.
    #[must_use]
    pub fn out(&self) -> String {
        String::from_utf8_lossy(&std::fs::read(&self.out).unwrap()).into_owned()
    }

    /// Returns what the program has written to standard error so far.
    #[must_use]
    pub fn err(&self) -> String {
        String::from_utf8_lossy(&std::fs::read(&self.err).unwrap()).into_owned()
    }

    /// Returns a text field of [`printed`](Self::printed).
    #[must_use]
    pub fn announced(&self, field: &str) -> &str {
        self.printed[field].as_str().unwrap_or_else(|| panic!("no {field} in {}", self.printed))
    }

    /// Returns the process id, unless the program is known to have exited and the id may be another's.
    #[must_use]
    pub fn id(&self) -> Option<u32> {
        self.status.is_none().then(|| self.child.id())
    }

    /// Returns whether the program has exited.
    pub fn has_ended(&mut self) -> bool {
        self.status = self.child.try_wait().unwrap();
        self.status.is_some()
    }

    /// Waits for the first JSON document on standard output, and stores it in [`printed`](Self::printed).
    pub async fn wait_for_document(&mut self) {
        loop {
            let has_ended = self.has_ended();
            if let Some(Ok(document)) = serde_json::Deserializer::from_str(&self.out()).into_iter().next() {
                self.printed = document;
                return;
            }
            assert!(!has_ended, "{} ended without a document: {}{}", self.command, self.out(), self.err());
            tokio::time::sleep(PAUSE).await;
        }
    }

    /// Blocks until the program exits by itself.
    pub fn wait(&mut self) -> ProgramOutput {
        let status = *self.status.insert(self.child.wait().unwrap());
        ProgramOutput::new(&self.command, status, self.out(), self.err())
    }

    /// Kills the program, as a power cut would.
    pub fn kill(&mut self) {
        // The program may already have exited.
        let _ = self.child.kill();
        self.status = self.child.wait().ok();
    }
}

impl Drop for Process {
    fn drop(&mut self) {
        self.kill();
        if std::thread::panicking() {
            let log = std::fs::read_to_string(&self.err).unwrap_or_default();
            let lines: Vec<&str> = log.lines().collect();
            eprintln!("{} last logged:\n{}", self.command, lines[lines.len().saturating_sub(30)..].join("\n"));
        }
    }
}

/// The result of running a program.
#[derive(Debug)]
pub struct ProgramOutput {
    /// The command line, for messages and snapshots.
    pub command: String,
    /// The program's exit code, or -1 if a signal ended it.
    pub code: i32,
    /// Standard output.
    pub out: String,
    /// Standard error.
    pub err: String,
}

impl ProgramOutput {
    /// Describes a command that has exited.
    #[must_use]
    pub fn new(command: &str, status: ExitStatus, out: String, err: String) -> Self {
        Self { command: command.to_owned(), code: status.code().unwrap_or(-1), out, err }
    }

    /// Returns standard output, followed by standard error.
    #[must_use]
    pub fn text(&self) -> String {
        format!("{}{}", self.out, self.err)
    }

    /// Parses standard output as one JSON value.
    #[must_use]
    #[track_caller]
    pub fn json(&self) -> Value {
        serde_json::from_str(&self.out).unwrap_or_else(|error| panic!("{error}: {self:?}"))
    }

    /// Returns the exit code and the [`json`](Self::json).
    #[must_use]
    #[track_caller]
    pub fn code_and_json(&self) -> (i32, Value) {
        (self.code, self.json())
    }

    /// Asserts that the program exited with `code`, and returns `self` for further checks.
    #[track_caller]
    pub fn ended_with(self, code: i32) -> Self {
        assert_eq!(self.code, code, "{}\n{}", self.command, self.text());
        self
    }

    /// Asserts that a command with `--json` exited with 2, and that its `error` contains `text`.
    #[track_caller]
    pub fn failed_with(self, text: &str) -> Self {
        let failed = self.ended_with(2);
        assert!(failed.json()["error"].as_str().is_some_and(|error| error.contains(text)), "{text}: {failed:?}");
        failed
    }

    /// Like [`ended_with`](Self::ended_with), but also adds the output to the test's [snapshot](mod@snapshot). Lines of
    /// standard error start with `2>`.
    #[track_caller]
    pub fn snapshot(self, code: i32) -> Self {
        let errors: String = self.err.lines().map(|line| format!("2> {line}\n")).collect();
        snapshot::add(&format!("$ {}  # exit code {code}", self.command), format!("{}{errors}", self.out));
        self.ended_with(code)
    }
}
