//! A long-running `tamga` command that can be killed, and then started again with the same arguments.

use crate::program::{Process, Program};
use crate::wait::GENEROUS;
use std::fs::File;
use std::path::{Path, PathBuf};

/// A registry instance, a station program or a console. It is killed when this value is dropped.
#[derive(Debug)]
pub(super) struct Service {
    program: Program,
    log: PathBuf,
    process: Process,
}

impl Service {
    /// Starts a program that appends to `log`, and waits until it says that it is serving.
    pub(super) async fn start(program: Program, log: &Path) -> Self {
        let file = File::options().create(true).append(true).open(log).unwrap();
        let mut process = program.spawn_with(|command| command.stderr(file));
        let started = tokio::time::timeout(GENEROUS, process.wait_for_document()).await;
        assert!(started.is_ok() && process.printed["outcome"] == "serving", "{program}: {}", process.out());
        Self { program, log: log.to_owned(), process }
    }

    /// Starts the program again, after killing it if it is running.
    pub(super) async fn restart(&mut self) {
        self.kill();
        *self = Self::start(self.program.clone(), &self.log).await;
    }

    pub(super) fn kill(&mut self) {
        self.process.kill();
    }

    pub(super) fn pid(&self) -> Option<u32> {
        self.process.id()
    }

    /// Returns a field of the JSON object that the program printed at its last start.
    pub(super) fn announced(&self, field: &str) -> &str {
        self.process.announced(field)
    }
}
