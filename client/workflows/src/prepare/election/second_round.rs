//! `tamga election second-round`: the definition of a second round from the audited ledger of the first.

use super::NAME;
use super::review::format_imposed_keys;
use crate::prepare::election::options::SecondRoundOptions;
use crate::support::audit::require_audit;
use crate::support::definition::{MAIN_FILE, read_plan};
use crate::support::error::{CliResult, library_error, usage_error};
use crate::support::files::{read_file, write_file};
use crate::support::session::Session;
use crate::support::source::{open_source, scratch_space};
use serde::Serialize;
use tamga_author::election::{SecondRound, SecondRoundDecree, imposed_keys, second_round};
use tamga_ledger::irregularities::KeyNote;
use tamga_ledger::kinds::Election;
use tamga_platform::calendar::iso_utc;
use tamga_verify::verify::VerifiedSource;
use tamga_words::{Language, say};
use toml::value::{Date, Datetime};

/// Maximum size of the decree file.
const DECREE_BYTES_MAX: u64 = 64 << 20;
/// The name of the decree's file in the new folder, without its extension.
const DECREE_FILE: &str = "decree";

#[derive(Serialize)]
struct SecondRoundOutput<'a> {
    #[serde(flatten)]
    round: &'a SecondRound,
    /// Carried keys that organisations gave a station without a majority of its members.
    imposed_keys: Vec<KeyNote>,
}

pub(super) fn run(arguments: &SecondRoundOptions, session: &Session) -> CliResult {
    let main = arguments.out.join(MAIN_FILE);
    if main.exists() {
        let main = main.display();
        return Err(usage_error!("cli.election_file_exists", "{main} already exists: choose another folder", main));
    }
    let source = open_source(&arguments.place.source, session)?;
    let opened =
        VerifiedSource::open(&*source, &arguments.place.pinned.genesis)?.with_scratch(scratch_space(session.disk()));
    let (_, state) = require_audit(NAME, &opened, session.language(), session)?;
    let election = opened.trust.election();
    let act = arguments.decree.as_ref().map(|path| read_file(session.disk(), path, DECREE_BYTES_MAX)).transpose()?;
    if act.is_none() && election.real.is_true() {
        return Err(usage_error!(
            "cli.decree_missing",
            "the second round of a real election needs the act that calls it: --decree"
        ));
    }
    let number = arguments.decree_number.clone().unwrap_or_else(|| "the result of the first round".to_owned());
    let today = iso_utc(state.time_ms()).chars().take(10).collect();
    let date = arguments.decree_date.clone().unwrap_or(today);
    let extension = arguments.decree.as_ref().and_then(|path| path.extension()).and_then(|one| one.to_str());
    let file = extension.map_or(DECREE_FILE.to_owned(), |extension| format!("{DECREE_FILE}.{extension}"));
    let appointed = SecondRoundDecree { day: arguments.day, number, date, file };
    let language = session.language();
    let mut result = second_round(&state, election, appointed, act).map_err(library_error)?;
    if let Some((opens, closes)) = arguments.opens.as_deref().zip(arguments.closes.as_deref()) {
        for file in result.files.iter_mut().filter(|file| file.name == MAIN_FILE) {
            file.bytes = replace_hours(&String::from_utf8_lossy(&file.bytes), arguments.day, opens, closes)
                .ok_or_else(|| usage_error!("cli.invalid_time_of_day", "write the time of day as in 08:00"))?
                .into_bytes();
        }
    }
    session.disk().create_dir_all(&arguments.out).map_err(library_error)?;
    for file in &result.files {
        write_file(session.disk(), &arguments.out.join(&file.name), &file.bytes)?;
    }
    let plan = read_plan(NAME, &main, session)?;
    let imposed = plan.definition().carried_keys().map(|carried| imposed_keys(&state, carried));
    let content = SecondRoundOutput { round: &result, imposed_keys: imposed.unwrap_or_default() };
    session.print(NAME, "written", &content, || {
        format_second_round(&result, arguments, election, plan.definition().has_roll(), language)
            + &format_imposed_keys(state.definition(), &content.imposed_keys, language)
    });
    Ok(())
}

/// Gives every station of a generated definition the same hours, and ends the embargo with them. Official hours
/// outside the new ones are dropped. Returns `None` unless both times look like `08:00`, and are in order.
fn replace_hours(definition: &str, day: Date, opens: &str, closes: &str) -> Option<String> {
    let is_time =
        |time: &str| time.len() == 5 && [time, ":00"].concat().parse::<Datetime>().is_ok_and(|one| one.time.is_some());
    if !is_time(opens) || !is_time(closes) || opens >= closes {
        return None;
    }
    let offset = definition.lines().find_map(|line| line.strip_prefix("utc_offset = "));
    let offset = offset.map_or("+06:00", |quoted| quoted.trim_matches('"'));
    let mut is_head = true;
    let mut lines = Vec::new();
    for line in definition.lines() {
        is_head &= !line.starts_with('[');
        lines.push(match line.split_once(" = ").map(|(key, _)| key) {
            Some("utc_offset" | "opens" | "closes") if !is_head => continue,
            Some("opens") => format!("opens = {opens:?}"),
            Some("closes") => format!("closes = {closes:?}"),
            Some("embargo") if is_head => format!("embargo = {day}T{closes}:00{offset}"),
            Some("official_hours") if is_head => {
                let kept = line.split('"').skip(1).step_by(2).filter(|hour| opens < *hour && *hour < closes);
                format!("official_hours = {:?}", kept.chain([closes]).collect::<Vec<_>>())
            }
            _ => line.to_owned(),
        });
    }
    Some(lines.join("\n") + "\n")
}

fn format_second_round(
    result: &SecondRound,
    arguments: &SecondRoundOptions,
    election: &Election,
    has_roll: bool,
    language: Language,
) -> String {
    let SecondRound { stations, voters, keys, .. } = result;
    let out = arguments.out.display();
    let candidates = result.candidates.join(", ");
    let mut text = say!(
        language,
        "{out}: a second round, {candidates}; {stations} stations, {voters} voters on their rolls",
        out,
        candidates,
        stations,
        voters
    );
    if !result.sealed {
        text += language.say("\nThe first round's result is not sealed yet: it may still change");
    }
    if result.fewer_stations {
        text += language.say("\nSome stations are not in the second round: remove their voters from the table");
    }
    text += language.say("\n\nNext:");
    // A real election keeps its tag keys in the encrypted files that `tamga registry tag-key` writes.
    let extension = if election.real.is_true() { "tag" } else { "hex" };
    text += &format!("\n  tamga election check {out}\n  tamga ceremony draft draft.cbor --election {out} --card …");
    if has_roll {
        text += &format!(
            "\n  tamga roll import voters.csv --genesis NEW-ID --registry-key registry.{extension} --commission-key \
             commission.{extension} --definition {out}/{MAIN_FILE} --out roll.tamga"
        );
    }
    text + &say!(
        language,
        "\n\nKeys carried over: {keys}. Before signing, each founder runs:\n  tamga election verify-second-round \
         FIRST-ROUND {out}",
        keys,
        out
    )
}
