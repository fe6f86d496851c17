//! `tamga watch`: polls nodes and mirrors at unpredictable times.
//!
//! | module | purpose |
//! |---|---|
//! | `mod` | the polling loop: timing, order and exit code |
//! | `hooks` | delivers the alarms to a webhook and a command |
//! | `screen` | the interactive terminal view |

mod hooks;
mod screen;

use super::args::WatchArgs;
use crate::support::error::{CliResult, Failure, invalid_file, library_error};
use crate::support::files::read_text;
use crate::support::session::Session;
use crate::support::source::{CombinedSource, open_source_without_waiting};
use hooks::{DeliveryFailure, Hooks};
use screen::{Screen, format_event};
use std::io::{IsTerminal as _, Write as _};
use std::sync::Arc;
use std::time::Duration;
use tamga_ledger::policy::{Policy, PolicyError};
use tamga_platform::clock::{Clock as _, SystemClock};
use tamga_platform::disk::Disk;
use tamga_platform::entropy::{OsEntropy, random_bytes};
use tamga_verify::monitor::{Event, Monitor, MonitorOptions, Round};
use tamga_verify::source::Source;
use tamga_verify::verify::{FailureKind, Refutation};
use tamga_words::Language;

/// The maximum size of a policy file.
const POLICY_BYTES_MAX: u64 = 1 << 20;

pub(crate) fn run(arguments: &WatchArgs, session: &Session) -> CliResult {
    let open = |place: &String| open_source_without_waiting(place, session).map(|source| *source);
    let places = arguments.sources.iter().map(open).collect::<Result<Vec<_>, _>>()?;
    let mut hooks = Hooks::open(arguments, session.disk())?;
    let options =
        MonitorOptions { queues: hooks.queues(), ..monitor_options(arguments, &**session.disk(), session.language())? };
    let opened = Monitor::open(
        Arc::clone(session.disk()),
        &arguments.state,
        &arguments.pinned.genesis,
        &list_sources(&places),
        options,
        SystemClock.now_ms(),
    );
    let mut monitor = opened.map_err(library_error)?;
    let is_interactive = !session.is_json() && !arguments.once && !arguments.plain && std::io::stdout().is_terminal();
    let language = session.language();
    let mut screen = if is_interactive { Some(Screen::open(language).map_err(library_error)?) } else { None };
    let mut refutation = None;
    let mut reported = Vec::new();
    // A user who quits manually has seen the alarms, but a script sees only the exit code.
    let is_script = arguments.once || arguments.exit_on_alarm;
    let mut is_first_round = true;
    loop {
        let mut sources = list_sources(&places);
        shuffle(&mut sources);
        let round = monitor.round(&sources, SystemClock.now_ms()).map_err(library_error)?;
        refutation = refutation.or_else(|| round.events.iter().find_map(find_refutation));
        let has_alarm = round.events.iter().any(|event| event.alarm().is_some());
        if std::mem::take(&mut is_first_round) || has_alarm {
            hooks.wake();
        }
        let is_last_round = arguments.once || (is_script && has_alarm);
        if is_last_round {
            hooks.finish();
        }
        let undelivered = hooks.list_undelivered();
        let problems = list_problems(&round, &undelivered, is_last_round);
        match &mut screen {
            Some(screen) => screen.show(&monitor, &round, &problems).map_err(library_error)?,
            None => {
                print_round(&round, &undelivered, session, language);
                for problem in problems.iter().filter(|problem| !reported.contains(*problem)) {
                    let _ = writeln!(std::io::stderr(), "{problem}");
                }
            }
        }
        if is_last_round || !wait(arguments.interval, screen.as_ref()) {
            drop(screen);
            hooks.finish();
            let has_unreadable_source = round.sources.iter().any(|source| source.size.is_none());
            if refutation.is_some() || has_unreadable_source || (is_script && (has_alarm || !problems.is_empty())) {
                return Err(Failure::Reported(FailureKind::from_refutation(refutation)));
            }
            return Ok(());
        }
        reported = problems;
    }
}

/// Returns the current servers. Each address of a pinned election is watched separately, so that an alarm names the
/// right server.
fn list_sources(places: &[CombinedSource]) -> Vec<Box<dyn Source>> {
    places.iter().for_each(CombinedSource::refresh_servers);
    places.iter().flat_map(CombinedSource::list_servers).map(|source| Box::new(source) as _).collect()
}

/// Describes what is wrong apart from the alarms. A witness has some time to sign before an alarm is raised, but a run
/// must not end as if it had signed.
fn list_problems(round: &Round, undelivered: &[DeliveryFailure], is_last_round: bool) -> Vec<String> {
    let is_unsatisfied = is_last_round && round.own_policy_satisfied == Some(false);
    let policy = is_unsatisfied.then(|| "the newest checkpoint does not satisfy the policy you gave".to_owned());
    undelivered.iter().map(ToString::to_string).chain(policy).collect()
}

fn find_refutation(event: &Event) -> Option<Refutation> {
    Refutation::from_alarm(event.alarm()?.kind)
}

fn monitor_options(arguments: &WatchArgs, disk: &dyn Disk, language: Language) -> Result<MonitorOptions, Failure> {
    let policy = arguments.policy.as_ref().map(|path| -> Result<Policy, Failure> {
        let fault = |what: String| invalid_file(path, what);
        let text = read_text(disk, path, POLICY_BYTES_MAX)?;
        // The format requires a final line feed, which Notepad does not add.
        let text = if text.ends_with('\n') { text } else { text + "\n" };
        let policy: Policy = text.parse().map_err(|error: PolicyError| fault(error.to_string()))?;
        for key in policy.unread_keys() {
            let why = language.say("ML-DSA-44 signatures are not verified here and do not count");
            eprintln!("{}: {key}: {why}", path.display());
        }
        Ok(policy)
    });
    Ok(MonitorOptions {
        stall_ms: arguments.stall.saturating_mul(1_000),
        follow: !arguments.no_follow,
        promises: arguments.promises.clone(),
        policy: policy.transpose()?,
        ..MonitorOptions::default()
    })
}

/// Prints the result of one polling round: one line of JSON, or one sentence per event.
fn print_round(round: &Round, undelivered: &[DeliveryFailure], session: &Session, language: Language) {
    let mut out = std::io::stdout().lock();
    if session.is_json() {
        #[derive(serde::Serialize)]
        struct Line<'a> {
            #[serde(flatten)]
            round: &'a Round,
            undelivered: &'a [DeliveryFailure],
        }
        let line = serde_json::to_string(&Line { round, undelivered })
            .unwrap_or_else(|error| format!("{{\"error\": \"{error}\"}}"));
        // If standard output is closed, keep watching for the sake of the hooks and the state files.
        let _ = writeln!(out, "{line}");
        return;
    }
    for event in &round.events {
        let _ = writeln!(out, "{}", format_event(event, language));
        if let Some(refutation) = find_refutation(event) {
            let _ = writeln!(out, "  {}", refutation.describe(language));
        }
    }
    let _ = out.flush();
}

/// Waits for a random duration between 0.5 and 1.5 times `interval_s`. Returns `false` if the user quits.
/// With a fixed interval, a server could tell the truth only while it is watched.
fn wait(interval_s: u64, screen: Option<&Screen>) -> bool {
    let random = u64::from_be_bytes(random_bytes(&OsEntropy));
    let interval_ms = interval_s.saturating_mul(1_000).clamp(1, 86_400_000);
    let pause = Duration::from_millis(interval_ms / 2 + random % interval_ms);
    match screen {
        Some(screen) => screen.pause(pause),
        None => {
            std::thread::sleep(pause);
            true
        }
    }
}

/// Shuffles the sources, so that none of them can predict which is asked first.
fn shuffle(sources: &mut [Box<dyn Source>]) {
    for last in (1..sources.len()).rev() {
        let random = u64::from_be_bytes(random_bytes(&OsEntropy));
        sources.swap(last, (random % (last as u64 + 1)) as usize);
    }
}
