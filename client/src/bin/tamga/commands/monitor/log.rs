//! `tamga log` prints a ledger's entries, each only after it has been proven to be in a cosigned checkpoint.
//!
//! It reads every entry from `--from` on, and applies the filters itself. A node's own lists would be quicker, but
//! could leave an entry out unnoticed, and mirrors and copies have none.

use super::args::LogArgs;
use crate::support::checkpoint_view::CheckpointView;
use crate::support::error::{CliResult, Failure, describe_verify_error, library_error, write_error};
use crate::support::ledger::{read_accepted_records, require_definition};
use crate::support::session::{ProgressBar, Session, advance, headline};
use crate::support::source::open_source;
use crate::support::terminal::open_terminal;
use std::io::{self, ErrorKind, IsTerminal as _, Write as _};
use std::ops::ControlFlow;
use std::path::Path;
use std::time::Duration;
use tamga_labels::records::Describer;
use tamga_labels::stations::StationIndex;
use tamga_labels::zone::Zone;
use tamga_ledger::definition::Definition;
use tamga_ledger::entry::{Entry, Payload};
use tamga_ledger::kinds::{Content, Kind, Seal, Stage};
use tamga_ledger::record::Record;
use tamga_ledger::submission::record_of;
use tamga_ledger::tree::LeafIndex;
use tamga_site::entry_json;
use tamga_verify::court::verdict_in_words;
use tamga_verify::source::{LedgerFiles, Source, SourceError};
use tamga_verify::verify::{FailureKind, LogReader, VerifiedSource, VerifyError, definition};
use tamga_words::say;

const NAME: &str = "log";
const POLL_INTERVAL: Duration = Duration::from_secs(1);

pub(crate) fn run(arguments: &LogArgs, session: &Session) -> CliResult {
    let source = open_source(&arguments.place.source, session)?;
    let opened = VerifiedSource::open(&*source, &arguments.place.pinned.genesis)?;
    let size = opened.size();
    if arguments.from > size.get() && !arguments.follow {
        let leaf = LeafIndex::new(arguments.from).map_err(|_| SourceError::Missing(arguments.from.to_string()))?;
        return Err(VerifyError::NotCovered { leaf, size }.into());
    }
    let mut printer = Printer::new(arguments, &opened, session)?;
    let printed = if arguments.follow { printer.follow(&*source) } else { printer.print_published(&opened) };
    let (kind, failure) = match (printed, printer.output_error) {
        (Err(error), _) => (error.weight(), error.into()),
        (Ok(()), Some(error)) => (FailureKind::Unchecked, write_error(Path::new("stdout"), error)),
        (Ok(()), None) => return Ok(()),
    };
    // Once entries may have been printed, standard output gets nothing else, even with --json.
    let _code = open_terminal(false, session.language()).report_failure(NAME, failure);
    Err(Failure::Reported(kind))
}

/// Returns whether the ledger has a Voting seal.
fn is_voting_sealed(opened: &VerifiedSource<'_>, session: &Session) -> Result<bool, Failure> {
    let is_voting = |record: &Record| Content::decode_as::<Seal>(record).is_ok_and(|seal| seal.stage == Stage::Voting);
    Ok(read_accepted_records(opened, Kind::Seal, session)?.iter().any(|seal| is_voting(&seal.record)))
}

/// Reads the log, and prints the entries that pass the user's filters.
struct Printer<'a> {
    arguments: &'a LogArgs,
    session: &'a Session,
    reader: LogReader,
    definition: Definition,
    station: Option<u32>,
    omits_identifications: bool,
    /// The error that ended the output, unless its reader only closed the pipe.
    output_error: Option<io::Error>,
}

impl<'a> Printer<'a> {
    fn new(arguments: &'a LogArgs, opened: &VerifiedSource<'_>, session: &'a Session) -> Result<Self, Failure> {
        let definition = match arguments.station {
            Some(_) => require_definition(opened)?,
            None if session.is_json() => Definition::default(),
            None => definition(opened)?.unwrap_or_default(),
        };
        let station = arguments.station.as_ref().map(|typed| StationIndex::new(&definition).find(typed));
        let station = station.transpose().map_err(library_error)?;
        let wants_identifications = arguments.kind.is_empty() || arguments.kind.contains(&Kind::Identification);
        let omits_identifications = station.is_some() && wants_identifications && !is_voting_sealed(opened, session)?;
        if omits_identifications {
            let language = session.language();
            session.print_notice(language.say("Voting is not sealed, so the station's identifications are left out."));
        }
        let reader = LogReader::new(arguments.from);
        Ok(Self { arguments, session, reader, definition, station, omits_identifications, output_error: None })
    }

    /// Prints the entries up to the checkpoint, and then names the checkpoint on standard error.
    fn print_published(&mut self, opened: &VerifiedSource<'_>) -> Result<(), VerifyError> {
        let language = self.session.language();
        // A bar would be drawn over the entries.
        let bar =
            if io::stdout().is_terminal() { ProgressBar::hidden() } else { self.session.progress("reading entries") };
        let printed = self.print_new(opened, &bar);
        bar.finish_and_clear();
        if printed?.is_continue() {
            let checkpoint = CheckpointView::new(&opened.checkpoint, &opened.trust).describe(language);
            let hint = say!(language, "To continue later, add --from {next}", next = self.reader.position());
            self.session.print_notice(&format!("{}  {checkpoint}\n  {hint}", headline(true, language)));
        }
        Ok(())
    }

    /// Prints entries until standard output is closed, or the source is refuted. Outages are waited out.
    fn follow(&mut self, source: &dyn Source) -> Result<(), VerifyError> {
        let language = self.session.language();
        let mut last_note = Vec::new();
        let mut was_failing = false;
        loop {
            let polled = self.poll(source, &mut last_note);
            let is_failing = polled.is_err();
            let source = source.name();
            match polled {
                Ok(ControlFlow::Break(())) => return Ok(()),
                Err(error) if error.weight() == FailureKind::Refuted => return Err(error),
                Ok(_) if was_failing => {
                    self.session.print_notice(&say!(language, "{source} can be read again.", source))
                }
                Err(error) if !was_failing => self.session.print_notice(&say!(
                    language,
                    "Warning: {source} cannot be read, and will be tried again: {reason}",
                    source,
                    reason = describe_verify_error(&error, language)
                )),
                _ => {}
            }
            was_failing = is_failing;
            std::thread::sleep(POLL_INTERVAL);
        }
    }

    /// Prints what is new, unless the source still has the checkpoint `last_note`.
    fn poll(&mut self, source: &dyn Source, last_note: &mut Vec<u8>) -> Result<ControlFlow<()>, VerifyError> {
        let note = LedgerFiles::new(source).checkpoint()?;
        if note == *last_note {
            return Ok(ControlFlow::Continue(()));
        }
        let opened = VerifiedSource::open(source, &self.arguments.place.pinned.genesis)?;
        let flow = self.print_new(&opened, &ProgressBar::hidden())?;
        *last_note = note;
        Ok(flow)
    }

    /// Prints the entries that the checkpoint adds. Breaks if standard output cannot be written.
    fn print_new(&mut self, opened: &VerifiedSource<'_>, bar: &ProgressBar) -> Result<ControlFlow<()>, VerifyError> {
        loop {
            let entries = self.reader.read(opened)?;
            if entries.is_empty() {
                return Ok(ControlFlow::Continue(()));
            }
            advance(bar, self.reader.position(), opened.size().get());
            let text: String = entries.iter().filter_map(|(leaf, raw)| Some(self.format(*leaf, raw)? + "\n")).collect();
            if let Err(error) = io::stdout().write_all(text.as_bytes()) {
                self.output_error = Some(error).filter(|error| error.kind() != ErrorKind::BrokenPipe);
                return Ok(ControlFlow::Break(()));
            }
        }
    }

    /// Returns an entry's line, or `None` if a filter excludes it. An entry that cannot be decoded passes every filter.
    fn format(&self, leaf: u64, raw: &[u8]) -> Option<String> {
        let entry = match Entry::from_bytes(raw) {
            Ok(entry) => entry,
            Err(error) if self.session.is_json() => {
                return Some(serde_json::json!({ "leaf": leaf, "unreadable": error.to_string() }).to_string());
            }
            Err(error) => return Some(format!("{leaf:>8}  {error}")),
        };
        let record = record_of(&entry);
        let kind = match &entry.payload {
            Payload::Full(_) => record.as_ref().and_then(|record| Kind::from_number(record.kind)),
            Payload::Stub(stub) => Kind::from_number(stub.kind),
        };
        let kinds = &self.arguments.kind;
        let passes = (kinds.is_empty() || kind.is_some_and(|kind| kinds.contains(&kind)))
            && (self.station.is_none() || self.station == record.as_ref().and_then(|record| record.scope.station()))
            && !(self.omits_identifications && kind == Some(Kind::Identification));
        passes.then(|| match self.session.is_json() {
            true => entry_json::render(leaf, &entry, raw).to_string(),
            false => self.describe(leaf, &entry, kind, record.as_ref()),
        })
    }

    /// Describes an entry in one line, or with `--verbose` in full.
    fn describe(&self, leaf: u64, entry: &Entry, kind: Option<Kind>, record: Option<&Record>) -> String {
        let language = self.session.language();
        let describer = Describer::new(&self.definition, language);
        let description = record.and_then(|record| describer.describe(record).ok()).unwrap_or_default();
        let time = Zone::new(&self.definition).format_time(entry.time_ms);
        let kind = kind.map_or_else(|| "?".to_owned(), entry_json::name_kind);
        let verdict = verdict_in_words(&entry.verdict, language);
        let mut lines = vec![format!("{leaf:>8}  {time}  {kind:<15} {}  [{verdict}]", description.title)];
        if self.session.is_verbose() {
            lines.extend([description.facts, description.figures, description.references].concat());
        }
        // A record's own text must not be able to forge a line, or to control the terminal.
        let lines: Vec<String> = lines.iter().map(|line| line.replace(char::is_control, " ")).collect();
        lines.join("\n          ")
    }
}
