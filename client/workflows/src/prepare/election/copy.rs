//! `tamga election copy` copies a built-in definition to a new folder, optionally moving it to the day of a rehearsal.

use super::NAME;
use super::options::VotingDay;
use crate::prepare::election::options::ElectionCopyOptions;
use crate::support::definition::{MAIN_FILE, read_plan_file};
use crate::support::error::{CliResult, Failure, library_error, usage_error};
use crate::support::files::write_file;
use crate::support::session::Session;
use serde::Serialize;
use std::path::Path;
use tamga_author::author::time_in_words;
use tamga_author::election::{AnotherDay, on_another_day, shipped_election, shipped_elections};
use tamga_platform::clock::{Clock as _, SystemClock};
use tamga_words::say;
use toml::value::{Date, Datetime};

/// Opening hours that cover the whole day in the definition's time zone, so that a rehearsal can start at any time.
const WHOLE_DAY: [&str; 2] = ["00:00", "23:59"];

#[derive(Serialize)]
struct CopyOutput<'a> {
    folder: &'a Path,
    files: Vec<&'a str>,
}

pub(super) fn run(arguments: &ElectionCopyOptions, session: &Session) -> CliResult {
    let code = &arguments.code;
    let out = &arguments.out;
    let Some(shipped) = shipped_election(code) else {
        let known = shipped_elections().iter().map(|election| election.code).collect::<Vec<_>>().join(", ");
        return Err(usage_error!(
            "cli.unknown_election_code",
            "“{code}” is not a built-in definition; available: {known}",
            code,
            known
        ));
    };
    // Ignore hidden files such as `.DS_Store`: the folder looks empty to the person who created it.
    if session.disk().list(out).is_ok_and(|names| names.iter().any(|name| !name.starts_with('.'))) {
        let out = out.display();
        return Err(usage_error!(
            "cli.output_not_empty",
            "{out} is not empty: nothing was changed; choose a new folder",
            out
        ));
    }
    let files = match arguments.day {
        None => Some(shipped.files.iter().map(|(name, bytes)| (*name, bytes.to_vec())).collect()),
        Some(day) => {
            let whole = if day == VotingDay::Today { Some(WHOLE_DAY) } else { None };
            let hours = match (&arguments.opens, &arguments.closes) {
                (None, None) => whole.map(|[opens, closes]| (opens.to_owned(), closes.to_owned())),
                (opens, closes) => {
                    let [first, last] = whole.unwrap_or(["08:00", "20:00"]);
                    let typed =
                        |text: &Option<String>, otherwise: &str| text.clone().unwrap_or_else(|| otherwise.to_owned());
                    Some((typed(opens, first), typed(closes, last)))
                }
            };
            let day = match day {
                VotingDay::Date(day) => day,
                VotingDay::Today => today()?,
            };
            on_another_day(&shipped, &AnotherDay { day, hours })
        }
    };
    let files: Vec<(&str, Vec<u8>)> =
        files.ok_or_else(|| usage_error!("cli.invalid_time_of_day", "write the time of day as in 08:00"))?;
    session.disk().create_dir_all(out).map_err(library_error)?;
    for (name, bytes) in &files {
        write_file(session.disk(), &out.join(name), bytes)?;
    }
    // Invalid hours are reported with line numbers, as in any definition.
    let main = out.join(MAIN_FILE);
    if let Err(problems) = read_plan_file(&main, &**session.disk())? {
        return Err(library_error(problems));
    }
    let copied = CopyOutput { folder: out, files: files.iter().map(|(name, _)| *name).collect() };
    session.print(NAME, "written", &copied, || {
        let main = main.display();
        say!(
            session.language(),
            "{main} is the definition; edit it, then check it: tamga election check {out}",
            main,
            out = out.display()
        )
    });
    Ok(())
}

/// Returns today's date in Bishkek, the time zone of the built-in definitions.
fn today() -> Result<Date, Failure> {
    let now = time_in_words(SystemClock.now_ms());
    let day = now.get(..10).and_then(|day| day.parse::<Datetime>().ok()).and_then(|day| day.date);
    day.ok_or_else(|| library_error(format!("the clock says {now}")))
}
