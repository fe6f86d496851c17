//! Notes which sources a command has read, and reports their problems once.

use crate::support::concurrent::lock;
use crate::support::session::Session;
use crate::support::source_log::Problem;
use tamga_words::say;

impl Session {
    pub(super) fn note_source(&self, name: &str) {
        *lock(&self.sources.last_read) = Some(name.to_owned());
    }

    /// Prints a server's problem once, however often a long-running program meets it. `None` ends the problem.
    pub(super) fn report_problem(&self, problem: Problem, name: &str, text: Option<String>) {
        let key = (problem, name.to_owned());
        let Some(text) = text else {
            lock(&self.sources.reported).remove(&key);
            return;
        };
        let is_new = lock(&self.sources.reported).insert(key);
        if is_new {
            self.print_server_problem(&text);
        }
    }

    /// Returns the address or folder that the command has read a ledger from, if any.
    pub(in crate::support) fn last_source_name(&self) -> Option<String> {
        lock(&self.sources.last_read).clone()
    }

    /// Says what to do about a ledger that could not be checked. Returns `None` if the command has not read one.
    pub fn suggest_other_source(&self) -> Option<String> {
        let place = self.last_source_name()?;
        Some(say!(
            self.language(),
            "This accuses nobody. The source was {place}: try again later, or use another node, mirror or copy.",
            place
        ))
    }
}
