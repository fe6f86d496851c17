//! `tamga results`: prints the election's results, but only if the ledger passes its audit.

mod constituency;
mod since;
mod territories;

use super::args::ResultsArgs;
use super::parallel;
use crate::support::audit::require_audit_with_earlier;
use crate::support::checkpoint_view::CheckpointView;
use crate::support::error::{CliResult, library_error, unknown_constituency, usage_error};
use crate::support::labels::{abbreviate_list, describe_surviving_copy};
use crate::support::session::{Session, headline};
use crate::support::source::{open_source, scratch_space};
use crate::support::spreadsheet::SpreadsheetFile;
use constituency::ConstituencySection;
use serde::Serialize;
use std::fmt::Write as _;
use tamga_labels::acts::name_issuer;
use tamga_labels::assessment::{EvidenceFormatter, EvidenceSummary, terms};
use tamga_labels::places::{unit_code, unit_codes};
use tamga_labels::status::result_heading;
use tamga_labels::{ballot, counting, publication};
use tamga_ledger::definition::{Definition, StationLabel};
use tamga_ledger::irregularities::{UnitNote, late_admission_notes};
use tamga_ledger::record::UnitId;
use tamga_ledger::results::ContestStatus;
use tamga_ledger::tally::{CertainResult, Coverage, Reason, Shares};
use tamga_ledger::tree::TreeSize;
use tamga_verify::act_copies::{SurvivingCopy, surviving_copies};
use tamga_verify::report::notes::{ScannerHold, describe_note, hides_large_cell};
use tamga_verify::report::{Stamp, all_result_tables, describe_act_subject, effect_word, explain_withheld};
use tamga_verify::verify::{
    ActView, CertainView, ConstituencyView, ResultsView, VerifiedSource, cited_checkpoint, result_views,
};
use tamga_words::{Language, say};
use territories::{format_territory, format_territory_overview};

#[derive(Serialize)]
struct ResultsOutput {
    checkpoint: CheckpointView,
    /// The number of entries that the results are based on: the checkpoint's size, or an earlier size if requested.
    size: u64,
    results: ResultsView,
    /// The part of the result that uncounted ballots cannot change. It is official from rules version 4, and only
    /// advisory under earlier versions.
    certain: CertainView,
    /// The assessment of the results.
    assessment: EvidenceSummary,
    /// The stage, standing and outcome of each contest.
    statuses: Vec<ContestStatus>,
    /// The vote shares that decide each seat. Empty unless the election requires a majority.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    deciding_shares: Vec<DecidingShares>,
    #[serde(skip_serializing_if = "Vec::is_empty")]
    surviving_copies: Vec<SurvivingCopy>,
    /// The units whose scanner counts are held back for secrecy, in ascending order.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    held_scanners: Vec<HeldScanner>,
    /// The units that hide counts which are large enough to be shown, in ascending order.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    counts_hidden: Vec<UnitId>,
    /// The admissions that arrived after the Voting seal, in ascending order of unit.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    late_admissions: Vec<LateUnit>,
    /// The code of each station number.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    stations: Vec<StationLabel>,
}

#[derive(Serialize)]
struct HeldScanner {
    unit: UnitId,
    reason: ScannerHold,
}

#[derive(Serialize)]
struct LateUnit {
    unit: UnitId,
    #[serde(flatten)]
    note: UnitNote,
}

/// The vote shares used to determine whether a candidate has the required majority.
#[derive(Serialize)]
struct DecidingShares {
    constituency: u32,
    /// The denominator of the vote shares: all ballots counted by hand or, from rules version 4, the total that the
    /// definition specifies.
    took_part: u64,
    shares: Shares,
}

pub(crate) fn run(arguments: &ResultsArgs, session: &Session) -> CliResult {
    let place = &arguments.place;
    let file = SpreadsheetFile::from_args(&arguments.sheet)?;
    let source = open_source(&place.source, session)?;
    let opened = VerifiedSource::open(&*source, &place.pinned.genesis)?.with_scratch(scratch_space(session.disk()));
    if let Some(since) = arguments.since {
        let newest_ms = opened.trust.election().official_hours.last().map_or(0, |hour| hour.at_ms);
        return since::run(arguments, since.on_day_of(newest_ms), &opened, session);
    }
    let earlier = arguments.size.or(arguments.before).map(TreeSize::new).transpose().map_err(library_error)?;
    let (checkpoint, audited) = require_audit_with_earlier(&arguments.cache, earlier, "results", &opened, session)?;
    let checkpoint = match earlier {
        None => {
            let from_audit = checkpoint.from_audit;
            CheckpointView {
                from_audit,
                ..CheckpointView::new(&cited_checkpoint(&opened, audited.state())?, &opened.trust)
            }
        }
        Some(_) => checkpoint,
    };
    let state = match earlier {
        None => audited.state(),
        Some(size) => audited.earlier_state().ok_or_else(|| {
            let covered = opened.size().get();
            let asked = size.get();
            usage_error!("cli.size_not_covered", "the checkpoint covers {covered} entries, not {asked}", covered, asked)
        })?,
    };
    // Entries may follow the Archive seal, but they do not change the results.
    let size = earlier.map_or(checkpoint.size, |_| state.size().get());
    let (mut results, mut certain) = result_views(state);
    if let Some(number) = arguments.territory {
        if state.definition().territory(number).is_none() {
            return Err(usage_error!("cli.unknown_territory", "there is no territory {number}", number));
        }
        keep_territory(&mut results, &mut certain, state.definition(), number);
    }
    let stamp = Stamp {
        election: checkpoint.election.to_string(),
        size,
        sha256: earlier.map_or(checkpoint.sha256.clone(), |_| state.head().roots.sha256.to_base64()),
        rehearsal: checkpoint.rehearsal,
    };
    if let Some(report) = &mut certain.parallel {
        parallel::narrow(report, state.definition(), arguments)?;
    }
    if let Some(number) = arguments.constituency {
        keep_constituency(&mut results, &mut certain, number);
        if results.constituencies.is_empty() {
            return Err(unknown_constituency(number));
        }
    }
    if let Some(file) = file {
        let mut tables = all_result_tables(&results, &certain, state.definition(), &stamp, session.language());
        // A CSV file gets only the first table, which should be the one that was asked for.
        tables.sort_by_key(|(name, _)| arguments.territory.is_none() || *name != "territories.csv");
        file.write(&tables.into_iter().map(|(_, table)| table).collect::<Vec<_>>(), session.disk())?;
    }
    if let Some(report) = &certain.parallel {
        parallel::print_results(
            report,
            &certain.assessment,
            state.definition(),
            (&checkpoint, size),
            arguments,
            session,
        );
        return Ok(());
    }
    let by_majority = results.constituencies.iter().filter(|_| state.definition().needs_majority());
    let deciding_shares = by_majority
        .map(|ConstituencyView { constituency, result, .. }| DecidingShares {
            constituency: *constituency,
            took_part: result.base.value,
            shares: result.shares.clone(),
        })
        .collect();
    let surviving_copies = surviving_copies(state.acts(), state.legal_time_ms(state.time_ms()));
    let units = || results.units.iter().map(|one| one.unit);
    let held_scanners =
        units().filter_map(|unit| Some(HeldScanner { unit, reason: ScannerHold::find(state, unit)? })).collect();
    let counts_hidden = units().filter(|unit| hides_large_cell(state, *unit)).collect();
    let late_admissions =
        units().flat_map(|unit| late_admission_notes(state, unit).map(move |note| LateUnit { unit, note })).collect();
    let content = ResultsOutput {
        checkpoint,
        size,
        results,
        assessment: certain.assessment.clone(),
        statuses: certain.statuses.clone(),
        certain,
        deciding_shares,
        surviving_copies,
        held_scanners,
        counts_hidden,
        late_admissions,
        stations: state.definition().station_labels().to_vec(),
    };
    session.print_verified("results", &content, || format_results(&content, state.definition(), arguments, session));
    Ok(())
}

/// Narrows the results to one constituency.
fn keep_constituency(results: &mut ResultsView, certain: &mut CertainView, number: u32) {
    certain.assessment.retain_constituency(number);
    certain.constituencies.retain(|result| result.constituency == number);
    certain.official.retain(|result| result.constituency == number);
    certain.statuses.retain(|status| status.constituency == number);
    for territory in &mut certain.territories {
        territory.constituencies.retain(|shown| shown.constituency == number);
    }
    results.tally.constituencies.retain(|row| row.constituency == number);
    results.constituencies.retain(|row| row.constituency == number);
    results.units.retain(|unit| unit.constituency == number);
    results.differences.retain(|one| one.constituency == number);
}

/// Restricts the lists of territories and units to one territory and its districts. The constituency results are not
/// filtered, and still cover the whole country.
fn keep_territory(results: &mut ResultsView, certain: &mut CertainView, definition: &Definition, number: u32) {
    let is_district = |other: u32| definition.territory(other).is_some_and(|known| known.parent == number);
    certain.assessment.attention.retain(|one| definition.territory_contains(number, one.unit.station));
    certain.territories.retain(|result| result.territory == number || is_district(result.territory));
    results.units.retain(|unit| definition.territory_contains(number, unit.unit.station));
    results.differences.retain(|one| definition.territory_contains(number, one.unit.station));
}

fn format_results(
    content: &ResultsOutput,
    definition: &Definition,
    arguments: &ResultsArgs,
    session: &Session,
) -> String {
    let language = session.language();
    let is_verbose = session.is_verbose();
    let ResultsOutput { checkpoint, size, results, certain, surviving_copies, held_scanners, .. } = content;
    let first = format!("{}  {}", headline(true, language), result_heading(&content.statuses, language));
    let first = terms::qualify(&first, content.assessment.standing(), language);
    let mut text = format!("{first}\n  {}\n", checkpoint.describe(language));
    let revision = certain.constituencies.first().and_then(|result| ballot::describe_revision(result, language));
    for note in publication::notice(definition, language).into_iter().chain(revision.as_deref()) {
        let _ = writeln!(text, "  {note}");
    }
    if *size != checkpoint.size {
        let _ = writeln!(text, "  {}", say!(language, "AS OF ledger size {size}, before entry {size}", size));
    }
    if let Some(number) = arguments.territory {
        let details = format_territory(&certain.territories, number, definition, language);
        return format!("{text}\n{details}{}", format_units(content, definition, language));
    }
    text.push('\n');
    let chamber = counting::national_seats(definition, &certain.constituencies);
    if let Some(chamber) = chamber.filter(|_| certain.constituencies.len() > 1) {
        let _ = writeln!(text, "{}\n", counting::step_lines(&[chamber.summary(language)]).join("\n"));
    }
    let tally = &results.tally;
    let sections = tally.constituencies.iter().zip(&results.constituencies).filter_map(|(row, view)| {
        Some(ConstituencySection {
            definition,
            known: definition.constituency(row.constituency)?,
            row,
            view,
            status: certain.status(row.constituency)?,
            evidence: content.assessment.contest(row.constituency),
            held_scanners,
            language,
            is_verbose,
        })
    });
    text.extend(sections.map(|section| section.text()));
    text += &format_legal(results, &certain.constituencies, surviving_copies, definition, language);
    text += &if definition.has_roll() {
        format_turnout(results, is_verbose, language)
    } else {
        super::published::format_turnout(results, language)
    };
    for LateUnit { unit, note } in &content.late_admissions {
        let _ = writeln!(text, "{}: {}", unit_code(definition, *unit), describe_note(definition, *note, language));
    }
    text += &format_protocols(results, definition, language);
    text += &match arguments.constituency {
        Some(_) => format_units(content, definition, language),
        None => format_territory_overview(&certain.territories, 0, definition, language),
    };
    if !content.assessment.attention.is_empty() {
        let lines =
            EvidenceFormatter::new(definition, language).describe_attention(&content.assessment, arguments.differences);
        let _ = writeln!(text, "{}\n  {}\n", language.say("Need attention"), lines.join("\n  "));
    }
    if results.compared.n > 0 {
        text += &format_differences(content, definition, arguments.differences, language);
    }
    for balances in certain.balances.iter().filter(|_| arguments.constituency.is_none()) {
        text += &publication::balance_lines(definition, balances, arguments.differences, language).join("\n");
    }
    text
}

/// Formats the turnout. The details add each official hour, and the rejected identifications.
fn format_turnout(results: &ResultsView, is_verbose: bool, language: Language) -> String {
    let mut text = format!("{} ({}: {})\n", language.say("Turnout"), language.say("voters on the roll"), results.roll);
    let remotely = language.say("of which remote");
    for hour in results.turnout.iter().filter(|hour| !hour.to_come && (is_verbose || hour.label == "final")) {
        let voted = hour.local + hour.remote;
        let share = hour.hundredths.map_or_else(String::new, |share| language.share(share));
        let label = if hour.label == "final" { language.say("total") } else { &hour.label };
        let _ = writeln!(text, "  {label:>6}  {voted:>9}  {remotely} {:>8}  {share:>7}", hour.remote);
    }
    if is_verbose {
        let rejected = say!(
            language,
            "Rejected attempts to vote again: {again}; at the wrong station: {elsewhere}. Voters admitted twice while \
             offline: {collided}.",
            again = results.second_attempts,
            elsewhere = results.wrong_station,
            collided = results.conflicts
        );
        let _ = writeln!(text, "  {rejected}");
    }
    text
}

/// Says how many protocols have arrived, and which are missing.
fn format_protocols(results: &ResultsView, definition: &Definition, language: Language) -> String {
    let tally = &results.tally;
    let mut counts = vec![format!("{} {}", language.say_as("results", "hand"), format_coverage(tally.hand_protocols))];
    if tally.machine_protocols.of > 0 {
        counts.push(format!("{} {}", language.say_as("results", "machine"), format_coverage(tally.machine_protocols)));
    }
    counts.extend((!tally.blocked.is_empty()).then(|| format!("{} {}", language.say("blocked"), tally.blocked.len())));
    let missing = format_missing_units(definition, &results.without_hand_protocol, "\n  ", language);
    format!("{}: {}{missing}\n\n", language.say("Protocols"), counts.join(", "))
}

/// Formats the legal acts, and anything pending that could still change the results.
fn format_legal(
    results: &ResultsView,
    certain: &[CertainResult],
    survivors: &[SurvivingCopy],
    definition: &Definition,
    language: Language,
) -> String {
    let tally = &results.tally;
    let mut text = String::new();
    for act in &results.acts {
        let standing = match (act.in_force, act.final_act) {
            (false, _) => language.say("not in force"),
            (true, false) => language.say("in force, open to appeal"),
            (true, true) => language.say("in force, not open to appeal"),
        };
        let _ = writeln!(text, "{}; {standing}", format_act(act, definition, language));
    }
    for survivor in survivors {
        let _ = writeln!(text, "{}", describe_surviving_copy(survivor, language));
    }
    if !tally.annulled.is_empty() {
        let mut causes = certain.iter().flat_map(|result| &result.bound.causes);
        let what = match causes.any(|cause| cause.reason == Reason::AnnulledInTotal) {
            true => language.say("Annulled units, some of whose hidden ballots are still in the opened totals"),
            false => language.say("Annulled units, excluded from all totals"),
        };
        let _ = writeln!(text, "{what}: {}", unit_codes(definition, &tally.annulled).join(", "));
    }
    if !tally.awaiting_recount.is_empty() {
        let what = language.say("Awaiting a recount");
        let _ = writeln!(text, "{what}: {}", unit_codes(definition, &tally.awaiting_recount).join(", "));
    }
    if tally.open_cases > 0 {
        let what = language.say("Undecided cases");
        let _ = writeln!(text, "{what}: {}", tally.open_cases);
    }
    if !text.is_empty() {
        text.push('\n');
    }
    text
}

fn format_act(act: &ActView, definition: &Definition, language: Language) -> String {
    let ActView { leaf, number, date, .. } = act;
    let issuer = name_issuer(act.issuer, 0, language);
    let effect = effect_word(act.effect, language);
    let about = describe_act_subject(act.about, definition, language);
    format!("{} {leaf}: {number}, {date} ({issuer}), {effect}: {about}", language.say("Act in entry"))
}

fn join_list<T: ToString>(items: impl Iterator<Item = T>) -> String {
    items.map(|item| item.to_string()).collect::<Vec<_>>().join(", ")
}

/// Formats each unit's counts for its own constituency.
fn format_units(content: &ResultsOutput, definition: &Definition, language: Language) -> String {
    let ResultsOutput { results, held_scanners, counts_hidden, .. } = content;
    let explain = |why, language| explain_withheld(definition, why, language);
    let own = language.say("Units (local ballots)");
    let mut text = format!("{own}\n");
    let by_hand = language.say("hand");
    let by_machine = language.say("machine");
    for unit in &results.units {
        let known = definition.constituency(unit.constituency);
        let format_counts = |counts: &Option<Vec<u64>>| {
            let Some((counts, known)) = counts.as_ref().zip(known) else { return "-".to_owned() };
            let listed = counts.iter().enumerate().filter(|(place, _)| ballot::is_listed(definition, known, *place));
            join_list(listed.map(|(_, count)| count))
        };
        let annulled =
            if unit.annulled_by.is_empty() { String::new() } else { format!("  {}", language.say("ANNULLED")) };
        let mut why = unit
            .withheld
            .map_or_else(String::new, |why| format!("  {}: {}", language.say("withheld"), explain(why, language)));
        if unit.withheld.is_none() && results.tally.blocked.binary_search(&unit.unit).is_ok() {
            why = format!("  {}: {}", language.say("withheld"), language.say("The hand protocol is blocked"));
        }
        if counts_hidden.binary_search(&unit.unit).is_ok() {
            let _ = write!(why, "  {}.", tamga_words::results::reason("counts-hidden", language));
        }
        if let Some(held) = held_scanners.iter().find(|held| held.unit == unit.unit) {
            let _ = write!(why, "  {}", held.reason.describe(language));
        }
        if content.assessment.attention.iter().any(|one| one.unit == unit.unit) {
            let _ = write!(why, "  {}", language.say("These figures need a second look."));
        }
        let hand = format_counts(&unit.hand);
        let machine = format_counts(&unit.machine);
        let _ = writeln!(
            text,
            "  {:<8} {by_hand} {hand}  {by_machine} {machine}{why}{annulled}",
            unit_code(definition, unit.unit)
        );
    }
    text.push('\n');
    text
}

fn format_differences(content: &ResultsOutput, definition: &Definition, most: usize, language: Language) -> String {
    let ResultsOutput { results, assessment, .. } = content;
    let differ = results.differences.len();
    let n = results.compared.n;
    let mut text =
        say!(language, "Machine and hand counts differ in {differ} of the {n} units that could be compared", differ, n);
    text.push('\n');
    for one in results.differences.iter().take(most) {
        let swap = match one.swap {
            true => language.say(", moved between positions"),
            false => "",
        };
        let label = language.say("Ballots counted differently");
        let how = assessment.machine_differences.get(&one.unit).and_then(|found| found.describe_resolution(language));
        let how = how.map(|how| format!(" ({how})")).unwrap_or_default();
        let _ = writeln!(text, "  {:<8} {label}: {}{swap}{how}", unit_code(definition, one.unit), one.ballots());
    }
    text
}

fn format_coverage(coverage: Coverage) -> String {
    format!("{} / {}", coverage.n, coverage.of)
}

/// Lists the units that have not reported yet, or returns an empty string if there are none.
fn format_missing_units(definition: &Definition, units: &[UnitId], prefix: &str, language: Language) -> String {
    if units.is_empty() {
        return String::new();
    }
    let what = language.say("waiting for units");
    format!("{prefix}{what} {}", abbreviate_list(&unit_codes(definition, units)))
}
