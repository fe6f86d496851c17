//! The alarms and events that a monitor reports.

use crate::verify::Refutation;
use serde::{Deserialize, Serialize};
use std::path::PathBuf;
use tamga_ledger::succession::Link;

/// The kind of problem that an alarm reports.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum AlarmKind {
    /// Two signed checkpoints contradict each other.
    SplitView,
    /// A source serves a checkpoint with fewer entries than one that it served before.
    Regress,
    /// No new checkpoint has been published for a long time.
    Stall,
    /// A source serves an older checkpoint than the other sources.
    Behind,
    /// An organisation has stopped cosigning.
    MissingCosigner,
    /// The timestamps of cosignatures or entries are implausible.
    StaleTime,
    /// A promise was not kept.
    BrokenPromise,
    /// A source serves a checkpoint with a false signature.
    Invalid,
    /// A source's tiles or entries do not match its checkpoint.
    FalseFiles,
    /// Auditing the entries gives a different result from the one recorded in the ledger.
    Finding,
    /// A quorum of organisations has given a second answer to a question that a quorum had answered.
    Contradiction,
    /// A correction has replaced the ledger, so the monitor no longer watches the election.
    Replaced,
    /// An author used a sequence number twice. The monitor no longer raises this alarm, because honest authors can also
    /// reuse a number. The ledger rejects the second record in any case.
    NumberTwice,
    /// A source cannot be read, or its files are damaged, incomplete or short of signatures.
    Unreachable,
}

impl AlarmKind {
    /// Returns the name used in JSON.
    #[must_use]
    pub const fn slug(self) -> &'static str {
        match self {
            Self::SplitView => "split-view",
            Self::Regress => "regress",
            Self::Stall => "stall",
            Self::Behind => "behind",
            Self::MissingCosigner => "missing-cosigner",
            Self::StaleTime => "stale-time",
            Self::BrokenPromise => "broken-promise",
            Self::Invalid => "invalid",
            Self::FalseFiles => "false-files",
            Self::Finding => "finding",
            Self::Contradiction => "contradiction",
            Self::Replaced => "replaced",
            Self::NumberTwice => "number-twice",
            Self::Unreachable => "unreachable",
        }
    }

    /// Returns whether the alarm means that false data was served, as opposed to data that is late, old or missing. A
    /// stale checkpoint does not count as false, because several servers may share one address and one of them may be
    /// lagging.
    #[must_use]
    pub const fn is_lie(self) -> bool {
        Refutation::from_alarm(self).is_some()
    }
}

/// A problem that the monitor has detected.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Alarm {
    /// Identifies the problem. A later run that still finds it reports the same id.
    pub id: String,
    /// The kind of problem.
    #[serde(rename = "alarm")]
    pub kind: AlarmKind,
    /// The ledger source or the organisation that the alarm is about.
    pub about: String,
    /// A human-readable description.
    pub text: String,
    /// The evidence file that proves the problem, if there is one.
    pub evidence: Option<PathBuf>,
    /// The time on the monitor's clock, in milliseconds (UTC).
    pub at_ms: u64,
}

impl Alarm {
    /// Creates an alarm without evidence. `occurrence` tells it apart from others of its kind and subject.
    pub(super) fn new(kind: AlarmKind, about: &str, occurrence: &[u8], text: String, at_ms: u64) -> Self {
        let parts = [kind.slug().as_bytes(), about.as_bytes(), occurrence];
        let id = blake3::hash(&parts.join(&0)).to_hex()[..32].to_owned();
        Self { id, kind, about: about.to_owned(), text, evidence: None, at_ms }
    }
}

/// An event reported by a polling round.
#[derive(Debug, Clone, PartialEq, Eq, Serialize)]
#[serde(tag = "event", rename_all = "kebab-case")]
pub enum Event {
    /// An alarm was raised.
    Alarm(Alarm),
    /// An earlier alarm has cleared.
    Over {
        /// The kind of alarm that cleared.
        #[serde(rename = "alarm")]
        kind: AlarmKind,
        /// The ledger source or the organisation that the cleared alarm was about.
        about: String,
        /// The time on the monitor's clock, in milliseconds (UTC).
        at_ms: u64,
    },
    /// The ledger has a link to a successor. Each run reports it once.
    Link {
        /// The link.
        link: Link,
        /// The time on the monitor's clock, in milliseconds (UTC).
        at_ms: u64,
    },
    /// The monitor verified a new checkpoint that is larger than the previous one.
    Checkpoint {
        /// The checkpoint's size.
        size: u64,
        /// The organisations that cosigned the checkpoint.
        organisations: Vec<String>,
        /// The source that served the checkpoint first.
        source: String,
        /// The time on the monitor's clock, in milliseconds (UTC).
        at_ms: u64,
    },
}

impl Event {
    /// Returns the alarm if this event raises one.
    #[must_use]
    pub const fn alarm(&self) -> Option<&Alarm> {
        match self {
            Self::Alarm(alarm) => Some(alarm),
            _ => None,
        }
    }
}
