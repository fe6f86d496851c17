//! Makes a running node's system calls fail on demand: `strace` attaches to the node and injects the error.
//!
//! Calls are counted per thread, from the moment of attaching. Tracing also slows the node down, which is a further
//! fault that the cluster must tolerate.

use std::io;
use std::path::Path;
use std::process::Stdio;
use tokio::io::{AsyncBufReadExt as _, BufReader};
use tokio::process::{Child, Command};

/// A system call failure to inject.
#[derive(Debug, Clone, Copy)]
pub struct Failure<'a> {
    /// The name of the system call.
    pub call: &'a str,
    /// The error that the failing system call returns.
    pub error: &'a str,
    /// The number of the first call that fails, counting invocations of the system call from 1.
    pub from: u32,
    /// Whether all later calls fail too.
    pub lasting: bool,
}

impl Failure<'_> {
    fn expressions(&self) -> [String; 2] {
        let Self { call, error, from, lasting } = *self;
        let when = if lasting { format!("{from}+") } else { from.to_string() };
        [format!("trace={call}"), format!("inject={call}:error={error}:when={when}")]
    }

    /// Returns the wrapper command that injects this failure from the moment the node starts.
    #[must_use]
    pub fn command(&self, log: &Path) -> Vec<String> {
        let [trace, inject] = self.expressions();
        // With -D the node stays our child, and the tracer becomes our grandchild. With -y and -Z, each failed call is
        // logged on one line, with the path of its file.
        let words = ["strace", "-D", "-f", "-qq", "-y", "-Z", "-o"].map(str::to_owned).into_iter();
        words.chain([log.display().to_string(), "-e".to_owned(), trace, "-e".to_owned(), inject]).collect()
    }
}

/// A tracer attached to a running node. It detaches on drop.
#[derive(Debug)]
pub struct Tracer {
    strace: Child,
}

impl Tracer {
    /// Attaches `strace` to a process to inject a system call failure. The injection is active by the time this
    /// returns.
    ///
    /// # Errors
    /// If the system does not permit it.
    pub async fn attach(pid: u32, failure: Failure<'_>, log: &Path) -> io::Result<Self> {
        let [trace, inject] = failure.expressions();
        let mut command = Command::new("strace");
        command.args(["-f", "-p", &pid.to_string(), "-e", &trace, "-e", &inject, "-o"]).arg(log);
        command.stdin(Stdio::null()).stdout(Stdio::null()).stderr(Stdio::piped()).kill_on_drop(true);
        let mut strace = command.spawn()?;
        let said = strace.stderr.take().ok_or_else(|| io::Error::other("no standard error"))?;
        let mut lines = BufReader::new(said).lines();
        while let Some(line) = lines.next_line().await? {
            if line.contains("attached") {
                // Discard the remaining output, so that the pipe does not fill up.
                tokio::spawn(async move { while let Ok(Some(_)) = lines.next_line().await {} });
                return Ok(Self { strace });
            }
        }
        Err(io::Error::other(format!("strace ended without attaching: {:?}", strace.wait().await?)))
    }

    /// Detaches from the process, if it is still running.
    pub async fn detach(mut self) {
        // strace detaches from its tracees when interrupted. If it is killed, the kernel detaches them.
        let _ = self.strace.kill().await;
    }
}

/// Returns the lines of the tracer's log that show an injected failure.
#[must_use]
pub fn injected_calls(log: &Path) -> Vec<String> {
    let text = std::fs::read(log).unwrap_or_default();
    String::from_utf8_lossy(&text).lines().filter(|line| line.contains("(INJECTED)")).map(str::to_owned).collect()
}

/// Returns whether the tracer's log shows an injected failure.
#[must_use]
pub fn injected(log: &Path) -> bool {
    !injected_calls(log).is_empty()
}
