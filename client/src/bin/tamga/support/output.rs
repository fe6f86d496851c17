//! Prints results and failures, as text or as a single JSON object. Progress bars appear only on a terminal.

use crate::failure::{Failure, exit_code, sentence};
use crate::trust::{FallbackSource, places_of};
use crate::waiting::Patient;
use indicatif::{ProgressBar, ProgressStyle};
use serde::Serialize;
use std::io::{IsTerminal as _, Write as _};
use std::path::Path;
use std::process::ExitCode;
use std::sync::{Arc, Mutex, PoisonError};
use tamga_client::evidence::Language;
use tamga_client::source::{DirectorySource, HttpSource, Source, SourceError};
use tamga_client::verify::{Scratch, Weight};
use tamga_ledger::audit::Check;
use tamga_ledger::ids::ElectionId;
use tamga_ledger::note::VerifiedCheckpoint;
use tamga_platform::calendar::iso_utc;
use tamga_platform::disk::Disk;
use tamga_words::say;

#[derive(Clone, Copy)]
pub(crate) struct Output {
    json: bool,
    language: Language,
}

#[derive(Serialize)]
struct Answer<'a, T> {
    command: &'a str,
    /// `verified`, `refuted` or `unchecked`.
    outcome: &'a str,
    #[serde(flatten)]
    content: T,
}

#[derive(Serialize)]
struct Fault {
    error: String,
    /// The number of the audit check that failed.
    #[serde(skip_serializing_if = "Option::is_none")]
    number: Option<u16>,
}

impl Output {
    pub(crate) const fn new(json: bool, language: Language) -> Self {
        Self { json, language }
    }

    /// Returns the language of human-readable output.
    pub(crate) const fn language(&self) -> Language {
        self.language
    }

    pub(crate) const fn is_json(&self) -> bool {
        self.json
    }

    /// Prints early output while the rest is still being computed. Does nothing with `--json`, which prints once at the
    /// end.
    pub(crate) fn say(&self, text: &str) {
        if !self.json {
            // Ignore a closed pipe: it does not affect the outcome.
            let _ = writeln!(std::io::stdout(), "{text}");
        }
    }

    /// Prints a status message, such as what the command is waiting for. It goes to standard error, so that standard
    /// output holds exactly one document with `--json`.
    pub(crate) fn remark(&self, text: &str) {
        let _ = writeln!(std::io::stderr(), "{text}");
    }

    /// Prints a verified answer.
    pub(crate) fn answer<T: Serialize>(&self, command: &str, content: &T, text: impl FnOnce() -> String) {
        self.print(command, "verified", content, text);
    }

    /// Prints a refutation and returns the matching failure.
    pub(crate) fn refutation<T: Serialize>(
        &self,
        command: &str,
        content: &T,
        text: impl FnOnce() -> String,
    ) -> Failure {
        self.print(command, "refuted", content, text);
        Failure::Shown(Weight::Refuted)
    }

    /// Prints an answer with the given outcome.
    pub(crate) fn print<T: Serialize>(&self, command: &str, outcome: &str, content: &T, text: impl FnOnce() -> String) {
        let text = if self.json {
            let answer = Answer { command, outcome, content };
            serde_json::to_string_pretty(&answer).unwrap_or_else(|error| format!("{{\"error\": \"{error}\"}}"))
        } else {
            text()
        };
        // Ignore a closed pipe: it does not affect the outcome.
        let _ = writeln!(std::io::stdout(), "{}", text.trim_end());
    }

    /// Prints a failure unless it was already printed, and returns the exit code.
    pub(crate) fn failure(&self, command: &str, failure: Failure) -> ExitCode {
        let mut number = None;
        let (weight, text, error) = match failure {
            Failure::Shown(weight) => return exit_code(weight),
            Failure::Error(error) => {
                number = error.check().map(Check::number);
                let lead = match error.weight() {
                    Weight::Refuted => standing(false, self.language),
                    Weight::Unchecked => self.language.say("could not check"),
                };
                (error.weight(), format!("{lead}: {}", sentence(&error, self.language)), error.to_string())
            }
            Failure::Use(what) => (Weight::Unchecked, format!("tamga {command}: {}", what.of(self.language)), what.en),
        };
        if self.json {
            let outcome = if weight == Weight::Refuted { "refuted" } else { "unchecked" };
            self.print(command, outcome, &Fault { error, number }, String::new);
        } else {
            let _ = writeln!(std::io::stderr(), "{text}");
        }
        exit_code(weight)
    }

    /// Creates a labelled progress bar. It is hidden with `--json` or when standard error is not a terminal.
    pub(crate) fn progress(&self, doing: &'static str) -> ProgressBar {
        if self.json || !std::io::stderr().is_terminal() {
            return ProgressBar::hidden();
        }
        let bar = ProgressBar::new(0);
        let template = "{msg} {wide_bar} {human_pos}/{human_len} {per_sec} {eta}";
        if let Ok(style) = ProgressStyle::with_template(template) {
            bar.set_style(style);
        }
        bar.set_message(self.language.say(doing));
        bar
    }
}

/// Sets a bar to `done` of `all`.
pub(crate) fn advance(bar: &ProgressBar, done: u64, all: u64) {
    bar.set_length(all);
    bar.set_position(done);
}

/// Returns the scratch space where audits spill large data, in the system's temporary folder (`TMPDIR`).
pub(crate) fn scratch(disk: &Arc<dyn Disk>) -> Scratch {
    Scratch::new(Arc::clone(disk), &std::env::temp_dir())
}

/// The HTTP sources opened so far, whose certificates are reported before the program exits.
static SERVERS: Mutex<Vec<Arc<HttpSource>>> = Mutex::new(Vec::new());

/// Opens a node's address, a folder, or the name of a pinned election, and waits for a node's first checkpoint.
pub(crate) fn open_source(place: &str, disk: &Arc<dyn Disk>) -> Result<Box<dyn Source>, SourceError> {
    Ok(Box::new(Patient(open_with_fallback(place, disk)?)))
}

/// Opens a source without waiting for a first checkpoint, for commands that retry on their own.
pub(crate) fn open_source_as_it_is(place: &str, disk: &Arc<dyn Disk>) -> Result<Box<dyn Source>, SourceError> {
    Ok(Box::new(open_with_fallback(place, disk)?))
}

/// Opens each address of a pinned election as a source of its own, for commands that read them all.
pub(crate) fn open_each_source(place: &str, disk: &Arc<dyn Disk>) -> Result<Vec<Arc<dyn Source>>, SourceError> {
    let places = places_of(place, &**disk).map_err(SourceError::Missing)?;
    places.into_iter().map(|place| open(place, disk)).collect()
}

fn open_with_fallback(place: &str, disk: &Arc<dyn Disk>) -> Result<Arc<dyn Source>, SourceError> {
    let mut sources = open_each_source(place, disk)?.into_iter();
    let first = sources.next().ok_or_else(|| SourceError::Missing(place.to_owned()))?;
    Ok(if sources.len() == 0 { first } else { Arc::new(FallbackSource::new(first, sources.collect())) })
}

fn open(place: String, disk: &Arc<dyn Disk>) -> Result<Arc<dyn Source>, SourceError> {
    if !place.contains("://") {
        // `HOST:PORT` without a scheme would be taken for a folder.
        let (host, port) = place.rsplit_once(':').unwrap_or_default();
        if !host.is_empty() && port.parse::<u16>().is_ok() && disk.list(Path::new(&place)).is_err() {
            let what = format!("write https://{place} or http://{place}");
            return Err(SourceError::Address { address: place, what });
        }
        return Ok(Arc::new(DirectorySource::new(Arc::clone(disk), Path::new(&place))));
    }
    let source = Arc::new(HttpSource::new(&place)?);
    SERVERS.lock().unwrap_or_else(PoisonError::into_inner).push(Arc::clone(&source));
    Ok(source)
}

/// Names the servers whose certificates were not recognised. This is not an error, because the data is verified by its
/// signatures.
pub(crate) fn remark_certificates(output: &Output) {
    let servers = std::mem::take(&mut *SERVERS.lock().unwrap_or_else(PoisonError::into_inner));
    for server in servers {
        let Some(key) = server.unknown_certificate() else { continue };
        let name = server.name();
        output.remark(&say!(
            output.language(),
            "nobody known here vouches for the certificate of {name}. What is read is verified by signatures; to pin the server: {name}#{key}",
            name,
            key
        ));
    }
}

/// A checkpoint, in the form that all commands print.
#[derive(Serialize)]
pub(crate) struct CheckpointView {
    pub(crate) election: ElectionId,
    /// Whether this is a rehearsal rather than a real election.
    pub(crate) rehearsal: bool,
    pub(crate) origin: String,
    pub(crate) size: u64,
    pub(crate) sha256: String,
    pub(crate) blake3: String,
    pub(crate) organisations: Vec<String>,
    pub(crate) organisations_of: usize,
    /// The trust policy's epoch. The genesis record's policy is epoch 0.
    pub(crate) policy_epoch: usize,
    pub(crate) cosignatures: Vec<CosignatureView>,
    /// The earlier audit whose entries were not judged again, if any.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(crate) from_audit: Option<FromAudit>,
}

/// An earlier audit that a command resumed from.
#[derive(Serialize)]
pub(crate) struct FromAudit {
    /// The number of entries that it had judged.
    pub(crate) entries: u64,
    /// When it ran, in milliseconds since the Unix epoch.
    pub(crate) time_ms: Option<u64>,
}

impl FromAudit {
    fn line_in(&self, language: Language) -> String {
        let entries = self.entries;
        let time = self.time_ms.map_or_else(|| "?".to_owned(), iso_utc);
        say!(language, "{entries} of them were judged by the audit of {time}", entries, time)
    }
}

#[derive(Serialize)]
pub(crate) struct CosignatureView {
    pub(crate) cosigner: String,
    pub(crate) organisation: Option<String>,
    pub(crate) time_s: u64,
}

impl CheckpointView {
    pub(crate) fn of(checkpoint: &VerifiedCheckpoint, trust: &tamga_ledger::trust::Trust) -> Self {
        let head = checkpoint.checkpoint();
        let cosignature = |one: &tamga_ledger::note::Cosignature| CosignatureView {
            cosigner: one.cosigner.to_string(),
            organisation: one.organisation.as_ref().map(ToString::to_string),
            time_s: one.time_s,
        };
        Self {
            election: *trust.election_id(),
            rehearsal: trust.election().real == 0,
            origin: head.origin.to_string(),
            size: head.size.get(),
            sha256: head.roots.sha256.to_base64(),
            blake3: head.roots.blake3.to_base64(),
            organisations: checkpoint.organisations().iter().map(ToString::to_string).collect(),
            organisations_of: trust.policy_at(head.size).organisations().len(),
            policy_epoch: trust.epoch_at(head.size),
            cosignatures: checkpoint.cosignatures().iter().map(cosignature).collect(),
            from_audit: None,
        }
    }

    /// How many entries the checkpoint covers and who has signed it, in one line.
    pub(crate) fn line_in(&self, language: Language) -> String {
        let rehearsal = match self.rehearsal {
            true => format!("{}: ", language.say("REHEARSAL, no real election")),
            false => String::new(),
        };
        let size = self.size;
        let signed = self.organisations.len();
        let of = self.organisations_of;
        let words = say!(
            language,
            "checkpoint of {size} entries, cosigned by {signed} of {of} organisations",
            size,
            signed,
            of
        );
        let earlier = self.from_audit.as_ref().map(|audit| format!("\n  {}", audit.line_in(language)));
        format!("{rehearsal}{words}: {}{}", self.organisations.join(", "), earlier.unwrap_or_default())
    }
}

/// Returns an answer's headline: VERIFIED if everything in it was verified, or REFUTED if something proved false.
pub(crate) const fn standing(holds: bool, language: Language) -> &'static str {
    if holds { language.say("VERIFIED") } else { language.say("REFUTED") }
}
