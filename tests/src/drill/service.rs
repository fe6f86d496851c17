//! A long-running `tamga` command that can be killed, and then started again with the same arguments.

use crate::wait::until;
use serde_json::Value;
use std::fs::File;
use std::path::{Path, PathBuf};
use std::process::Stdio;
use tokio::process::{Child, Command};

/// A registry instance, a station program or a console. It is killed when this value is dropped.
#[derive(Debug)]
pub(super) struct Service {
    command: Vec<String>,
    log: PathBuf,
    child: Option<Child>,
    /// The JSON object that the program printed at its last start.
    announcement: Value,
}

impl Service {
    /// Prepares a command without starting it. It must print one JSON object once it is serving.
    pub(super) fn new(command: Vec<String>, log: &Path) -> Self {
        Self { command, log: log.to_owned(), child: None, announcement: Value::Null }
    }

    /// Starts the program, after killing it if it is running, and waits until it is serving.
    pub(super) async fn restart(&mut self) {
        self.kill().await;
        let output = self.log.with_extension("json");
        let log = File::options().create(true).append(true).open(&self.log).unwrap();
        let mut command = Command::new(&self.command[0]);
        command.args(&self.command[1..]).stdin(Stdio::null()).stdout(File::create(&output).unwrap()).stderr(log);
        let child = self.child.insert(command.kill_on_drop(true).spawn().unwrap());
        self.announcement = until("a service to start", async || {
            let printed = std::fs::read_to_string(&output).unwrap();
            assert_eq!(child.try_wait().unwrap(), None, "{} does not start: {printed}", output.display());
            serde_json::from_str(&printed)
        })
        .await;
        assert_eq!(self.announcement["outcome"], "serving", "{}: {}", output.display(), self.announcement);
    }

    pub(super) async fn kill(&mut self) {
        if let Some(mut child) = self.child.take() {
            // The process may already have exited.
            let _ = child.kill().await;
        }
    }

    pub(super) fn pid(&self) -> Option<u32> {
        self.child.as_ref()?.id()
    }

    /// Returns a field of the JSON object that the program printed at its last start.
    pub(super) fn announced(&self, field: &str) -> &str {
        self.announcement[field].as_str().unwrap_or_else(|| panic!("no {field} in {}", self.announcement))
    }
}
