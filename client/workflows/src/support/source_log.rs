//! One command's memory of the sources that it has opened. It holds names, and never a connection.

use std::collections::BTreeSet;
use std::sync::Mutex;

#[derive(Default)]
pub(super) struct SourceLog {
    pub(super) last_read: Mutex<Option<String>>,
    /// The problems that have been reported, each with its server's name.
    pub(super) reported: Mutex<BTreeSet<(Problem, String)>>,
}

#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Problem {
    UnknownCertificate,
    NotCurrent,
}
