//! One command's memory of the sources that it has opened. It holds names, and never a connection.

use crate::support::concurrent::lock;
use crate::support::output::Output;
use std::collections::BTreeSet;
use std::sync::Mutex;
use tamga_words::say;

#[derive(Default)]
pub(in crate::support) struct SourceLog {
    last_read: Mutex<Option<String>>,
    /// The problems that have been reported, each with its server's name.
    reported: Mutex<BTreeSet<(Problem, String)>>,
}

#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Problem {
    UnknownCertificate,
    NotCurrent,
}

impl Output {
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
            self.print_notice(&text);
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
