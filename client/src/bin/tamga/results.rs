//! `tamga results`: prints the election's results, but only if the ledger passes its audit.

use crate::args::Results;
use crate::drafting::listed;
use crate::duplicates::survivor_in_words;
use crate::failure::{Done, failed, no_constituency, said};
use crate::memory::go_on_to;
use crate::output::{CheckpointView, Output, open_source, scratch, standing as verdict};
use crate::report::refused;
use crate::sheet::SheetFile;
use crate::words::{about_word, effect_word, issuer_word, withheld_word};
use serde::Serialize;
use std::fmt::Write as _;
use std::sync::Arc;
use tamga_client::evidence::Language;
use tamga_client::report::{Stamp, SurvivingCopy, majority_in_words, result_tables, surviving_copies};
use tamga_client::verify::{ConstituencyView, Opened, ResultsView, cited, results};
use tamga_ledger::definition::Definition;
use tamga_ledger::record::UnitId;
use tamga_ledger::tally::{BasisResult, ConstituencyResult, Coverage, Flip, Seats, Shares};
use tamga_ledger::tree::TreeSize;
use tamga_platform::disk::Disk;
use tamga_words::say;

#[derive(Serialize)]
struct Content {
    checkpoint: CheckpointView,
    /// The number of entries that the results are based on: the checkpoint's size, or an earlier size if requested.
    size: u64,
    results: ResultsView,
    /// Empty unless the election requires a majority.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    deciding_shares: Vec<DecidingShares>,
    #[serde(skip_serializing_if = "Vec::is_empty")]
    surviving_copies: Vec<SurvivingCopy>,
}

/// The shares that decide a seat that needs a majority.
#[derive(Serialize)]
struct DecidingShares {
    constituency: u32,
    /// The base of the shares: all ballots counted by hand.
    took_part: u64,
    shares: Shares,
}

pub(crate) fn run(arguments: &Results, disk: &Arc<dyn Disk>, output: &Output) -> Done {
    let (place, file) = (&arguments.place, SheetFile::asked(&arguments.sheet)?);
    let source = open_source(&place.source, disk)?;
    let opened = Opened::open(&*source, &place.pinned.genesis)?.with_scratch(scratch(disk));
    if let Some(since) = arguments.since {
        let newest_ms = opened.trust.election().official_hours.last().map_or(0, |hour| hour.at_ms);
        return crate::since::run(arguments, since.on_day_of(newest_ms), &opened, output);
    }
    let earlier = arguments.size.or(arguments.before).map(TreeSize::new).transpose().map_err(failed)?;
    let (audited, checkpoint) = go_on_to(&opened, &arguments.going, earlier, output)?;
    if !audited.report.ok {
        return Err(refused("results", checkpoint, audited.report, output.language(), output));
    }
    let checkpoint = match earlier {
        None => {
            let from_audit = checkpoint.from_audit;
            CheckpointView { from_audit, ..CheckpointView::of(&cited(&opened, &audited.state)?, &opened.trust) }
        }
        Some(_) => checkpoint,
    };
    let state = match earlier {
        None => audited.state,
        Some(size) => audited.earlier.ok_or_else(|| {
            let (covered, asked) = (opened.size().get(), size.get());
            said!("the checkpoint covers {covered} entries, not {asked}", covered, asked)
        })?,
    };
    // Entries may follow the Archive seal, but they do not change the results.
    let size = earlier.map_or(checkpoint.size, |_| state.size().get());
    let mut results = results(&state);
    if let Some(number) = arguments.constituency {
        only(&mut results, number);
        if results.constituencies.is_empty() {
            return Err(no_constituency(number));
        }
    }
    let by_majority = results.tally.constituencies.iter().filter(|_| state.definition().needs_majority());
    let deciding_shares = by_majority
        .map(|row| DecidingShares {
            constituency: row.constituency,
            took_part: row.took_part(),
            shares: row.shares_of_voters(),
        })
        .collect();
    let surviving_copies = surviving_copies(state.acts(), state.time_ms());
    let content = Content { checkpoint, size, results, deciding_shares, surviving_copies };
    if let Some(file) = file {
        let stamp = Stamp {
            election: content.checkpoint.election.to_string(),
            size,
            sha256: earlier.map_or(content.checkpoint.sha256.clone(), |_| state.head().roots.sha256.to_base64()),
            rehearsal: content.checkpoint.rehearsal,
        };
        let tables = result_tables(&content.results, state.definition(), &stamp, output.language());
        file.write(&tables.into_iter().map(|(_, table)| table).collect::<Vec<_>>(), disk)?;
    }
    output.answer("results", &content, || text(&content, state.definition(), arguments, output.language()));
    Ok(())
}

/// Narrows the results to one constituency.
fn only(results: &mut ResultsView, number: u32) {
    results.tally.constituencies.retain(|row| row.constituency == number);
    results.constituencies.retain(|row| row.constituency == number);
    results.units.retain(|unit| unit.constituency == number);
    results.differences.retain(|one| one.constituency == number);
}

fn text(content: &Content, definition: &Definition, arguments: &Results, language: Language) -> String {
    let Content { checkpoint, size, results, surviving_copies, .. } = content;
    let final_or_not = if results.sealed { language.say("final (Results seal)") } else { language.say("PRELIMINARY") };
    let mut text = format!("{}  {final_or_not}\n  {}\n", verdict(true, language), checkpoint.line_in(language));
    if *size != checkpoint.size {
        let _ = writeln!(
            text,
            "  {}",
            say!(language, "AS IT WAS after {size} entries, before the entry at leaf {size}", size)
        );
    }
    let on_roll = language.say("voters on the roll");
    let _ = writeln!(text, "\n{} ({on_roll}: {})", language.say("Turnout"), results.roll);
    let remotely = language.say("of them remotely");
    for hour in results.turnout.iter().filter(|hour| !hour.to_come) {
        let voted = hour.local + hour.remote;
        let share = hour.hundredths.map_or_else(String::new, |share| language.share(share));
        let label = if hour.label == "final" { language.say("all") } else { &hour.label };
        let _ = writeln!(text, "  {label:>6}  {voted:>9}  {remotely} {:>8}  {share:>7}", hour.remote);
    }
    let (again, elsewhere, collided) = (results.second_attempts, results.wrong_station, results.conflicts);
    let _ = writeln!(
        text,
        "  {}",
        say!(
            language,
            "refused: {again} second attempts, {elsewhere} at a wrong station; {collided} offline collisions\n",
            again,
            elsewhere,
            collided
        )
    );
    let tally = &results.tally;
    let blocked = match tally.blocked.len() {
        0 => String::new(),
        blocked => format!(", {} {blocked}", language.say("blocked")),
    };
    let _ = writeln!(
        text,
        "{}: {} {}, {} {}{blocked}{}\n",
        language.say("Protocols"),
        language.say_as("results", "machine"),
        coverage(tally.machine_protocols),
        language.say_as("results", "hand"),
        coverage(tally.hand_protocols),
        missing(&results.without_hand_protocol, "\n  ", language),
    );
    text += &legal(results, surviving_copies, language);
    for (row, view) in tally.constituencies.iter().zip(&results.constituencies) {
        text += &constituency(row, view, definition, language);
    }
    if arguments.constituency.is_some() {
        text += &places(results, language);
    }
    text += &differences(results, arguments.differences, language);
    text
}

/// Formats the legal acts and the pending matters that could still change the results.
fn legal(results: &ResultsView, survivors: &[SurvivingCopy], language: Language) -> String {
    let tally = &results.tally;
    let mut text = String::new();
    for act in &results.acts {
        let standing = match (act.in_force, act.final_act) {
            (false, _) => language.say("not in force"),
            (true, false) => language.say("in force, can be appealed against"),
            (true, true) => language.say("in force, final"),
        };
        let issuer = act.issuer.map_or(language.say("unknown"), |issuer| issuer_word(issuer, language));
        let (leaf, number, date) = (act.leaf, &act.number, &act.date);
        let about = about_word(act.about, language);
        let (effect, head) = (effect_word(act.effect, language), language.say("Act at leaf"));
        let _ = writeln!(text, "{head} {leaf}: {number}, {date} ({issuer}), {effect}: {about}; {standing}");
    }
    for survivor in survivors {
        let _ = writeln!(text, "{}", survivor_in_words(survivor, language));
    }
    if !tally.annulled.is_empty() {
        let what = language.say("Annulled units, in no sum");
        let _ = writeln!(text, "{what}: {}", list(tally.annulled.iter()));
    }
    if !tally.awaiting_recount.is_empty() {
        let what = language.say("Waiting for a recount");
        let _ = writeln!(text, "{what}: {}", list(tally.awaiting_recount.iter()));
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

fn list<T: ToString>(items: impl Iterator<Item = T>) -> String {
    items.map(|item| item.to_string()).collect::<Vec<_>>().join(", ")
}

/// Formats each unit's counts for its own constituency.
fn places(results: &ResultsView, language: Language) -> String {
    let own = language.say("Units (own papers)");
    let mut text = format!("{own}\n");
    let (by_hand, by_machine) = (language.say("hand"), language.say("machine"));
    for unit in &results.units {
        let shown =
            |counts: &Option<Vec<u64>>| counts.as_ref().map_or_else(|| "-".to_owned(), |counts| list(counts.iter()));
        let annulled =
            if unit.annulled_by.is_empty() { String::new() } else { format!("  {}", language.say("ANNULLED")) };
        let why = unit.withheld.map_or_else(String::new, |why| {
            format!("  {}: {}", language.say("withheld"), withheld_word(why, language))
        });
        let (hand, machine) = (shown(&unit.hand), shown(&unit.machine));
        let _ =
            writeln!(text, "  {:<8} {by_hand} {hand}  {by_machine} {machine}{why}{annulled}", unit.unit.to_string());
    }
    text.push('\n');
    text
}

fn differences(results: &ResultsView, most: usize, language: Language) -> String {
    let (differ, n, all) = (results.differences.len(), results.compared.n, results.compared.of);
    let mut text = say!(
        language,
        "Machine against hand: {differ} of {n} units that could be compared differ ({all} have an own constituency)\n",
        differ,
        n,
        all
    );
    for one in results.differences.iter().take(most) {
        let swap = match one.swap {
            true => language.say(", moved between positions"),
            false => "",
        };
        let votes = language.say("votes");
        let _ = writeln!(text, "  {:<8} {:>5} {votes}{swap}", one.unit.to_string(), one.votes);
    }
    text
}

fn coverage(coverage: Coverage) -> String {
    format!("{} / {}", coverage.n, coverage.of)
}

fn constituency(
    row: &ConstituencyResult,
    view: &ConstituencyView,
    definition: &Definition,
    language: Language,
) -> String {
    let Some(known) = definition.constituency(row.constituency) else { return String::new() };
    let title = language.of(&known.title.ky, &known.title.ru, &known.title.en);
    let mut text = format!("{} {} {title}\n", language.say("Constituency"), row.constituency);
    let (by_hand, by_machine) = (language.say("by hand"), language.say("by machine"));
    let _ = writeln!(
        text,
        "  {by_hand:<10} {}{}",
        basis(&row.hand, language),
        missing(&view.missing_by_hand, "; ", language)
    );
    let preliminary = language.say("preliminary");
    let lacking = missing(&view.missing_by_machine, "; ", language);
    let _ = writeln!(text, "  {by_machine:<10} {} ({preliminary}){lacking}", basis(&row.machine, language));
    let (shares, base) = shares_with_base(row, view, definition, language);
    if matches!(shares, Shares::Shown { .. }) {
        let _ = writeln!(text, "  {base}");
    }
    let elected: Vec<u32> = match &row.seats {
        _ if !row.recounts().is_empty() => Vec::new(),
        Seats::Filled { elected } | Seats::NeedsLot { elected, .. } => elected.iter().map(|one| one.position).collect(),
        Seats::Incomplete | Seats::Annulled | Seats::Uncertain { .. } => Vec::new(),
    };
    let count = |result: &BasisResult, place: usize| result.counts.get(place).copied().unwrap_or(0);
    let last = [language.say("against all"), language.say("invalid")];
    let names = known.candidates.iter();
    let names = names.map(|candidate| language.of(&candidate.name_ky, &candidate.name_ru, &candidate.name_ru));
    for (place, name) in names.chain(last).enumerate() {
        let position = place as u32 + 1;
        let struck =
            if row.standing.struck.contains(&position) { language.say("  struck out: votes do not count") } else { "" };
        let mark = if elected.contains(&position) { "*" } else { " " };
        let _ = writeln!(
            text,
            "  {mark} {position:>3}  {name:<32}  {by_hand} {:>8} {:>8}  {by_machine} {:>8}{struck}",
            count(&row.hand, place),
            percent(&shares, place, language),
            count(&row.machine, place)
        );
    }
    let _ = writeln!(text, "  {}", seats(row, view, known.seats, language));
    if definition.needs_majority()
        && row.recounts().is_empty()
        && let Some(why) = majority_in_words(known, row, language)
    {
        let _ = writeln!(text, "  {why}");
    }
    text.push('\n');
    text += &standing(row, view, language);
    text
}

fn seats(row: &ConstituencyResult, view: &ConstituencyView, seats: u32, language: Language) -> String {
    let recounts = row.recounts();
    match &row.seats {
        _ if !recounts.is_empty() => {
            let units = listed(&recounts);
            say!(language, "seats: papers are being counted again in {units}, nobody can be named yet", units)
        }
        _ if row.standing.second_round.is_some() => {
            language.say("the seat is not given: a second round is needed").to_owned()
        }
        Seats::Filled { elected } => {
            let given = elected.len();
            let said = say!(language, "{given} of {seats} seats given (*)", given, seats);
            said + &closest(view, language)
        }
        Seats::Incomplete => language.say("seats: counts are missing, nobody can be named yet").to_owned(),
        Seats::Annulled => language.say("ANNULLED: an act in force says that the vote here is void").to_owned(),
        Seats::Uncertain { papers } => say!(
            language,
            "seats: withheld. {papers} papers of annulled units cannot be taken out of the nationwide total without \
             opening them, and might decide",
            papers
        ),
        Seats::NeedsLot { tied, .. } => {
            let tied = list(tied.iter());
            say!(language, "a tie between positions {tied} decides a seat: a lot is due", tied)
        }
    }
}

/// Lists the units that have not reported yet, or returns an empty string if there are none.
fn missing(units: &[UnitId], lead: &str, language: Language) -> String {
    if units.is_empty() {
        return String::new();
    }
    let what = language.say("waiting for units");
    format!("{lead}{what} {}", listed(units))
}

/// Describes who holds the seats now, and what could change that.
fn standing(row: &ConstituencyResult, view: &ConstituencyView, language: Language) -> String {
    let mut text = String::new();
    if let Some(declared) = &row.standing.declared {
        let fits = if declared.as_computed { language.say("as computed") } else { language.say("NOT as computed") };
        let what = language.say("declared elected by the act at leaf");
        let _ = writeln!(text, "  {what} {}: {} ({fits})", declared.leaf, list(declared.positions.iter()));
    }
    if row.elected().is_some_and(|elected| elected != row.standing.seated) {
        let what = language.say("seats are held by");
        let _ = writeln!(text, "  {what}: {}", list(row.standing.seated.iter()));
    }
    if !row.standing.vacant.is_empty() {
        let what = language.say("given back, no successor yet");
        let _ = writeln!(text, "  {what}: {}", list(row.standing.vacant.iter()));
    }
    if row.hand.remote_uncertain > 0 {
        let papers = row.hand.remote_uncertain;
        let _ = writeln!(
            text,
            "  {}",
            say!(language, "papers cast elsewhere still hold, or lack, {papers} of annulled units", papers)
        );
    }
    if !view.flips.is_empty() {
        let (station, back) = (language.say("station"), language.say("reinstated"));
        let named = |flip: &Flip| {
            let place = flip
                .unit
                .map_or_else(|| format!("{station} {}", flip.station), |unit| format!("{}/{unit}", flip.station));
            if flip.annulled_now { format!("{place} ({back})") } else { place }
        };
        let what = language.say("without one of these the outcome is another");
        let _ = writeln!(text, "  {what}: {}", list(view.flips.iter().map(named)));
    }
    if !text.is_empty() {
        text.push('\n');
    }
    text
}

/// Describes the elected candidate with the smallest margin.
fn closest(view: &ConstituencyView, language: Language) -> String {
    let margins = view.margins.iter().flatten();
    let elected = margins.filter(|margin| margin.elected);
    let least = elected.filter_map(|margin| Some((margin.votes?, margin.position))).min();
    let Some((votes, position)) = least else { return String::new() };
    say!(
        language,
        "; the closest is position {position}: {votes} votes fewer, and the seat is lost or a lot decides",
        position,
        votes
    )
}

/// Returns the shares to print, and a sentence that names their base. Where a majority is needed, these are the shares
/// that decide: a candidate can have more than half of the valid votes and still miss the majority.
fn shares_with_base(
    row: &ConstituencyResult,
    view: &ConstituencyView,
    definition: &Definition,
    language: Language,
) -> (Shares, String) {
    if definition.needs_majority() {
        let ballots = row.took_part();
        let base =
            say!(language, "shares are of all ballots counted by hand, including invalid ones: {ballots}", ballots);
        return (row.shares_of_voters(), base);
    }
    let votes = row.valid().into_iter().fold(0, u64::saturating_add);
    let base = say!(language, "shares are of the valid votes counted by hand, including against all: {votes}", votes);
    (view.shares.clone(), base)
}

/// Formats one share. Returns an empty string if there is none.
fn percent(shares: &Shares, place: usize, language: Language) -> String {
    let Shares::Shown { hundredths } = shares else { return String::new() };
    hundredths.get(place).map_or_else(String::new, |share| language.share(*share))
}

fn basis(result: &BasisResult, language: Language) -> String {
    let remote = if result.remote_opened { language.say("in") } else { language.say("not yet in") };
    let units = language.say("units");
    let cast = language.say("papers cast elsewhere");
    format!("{units} {}, {cast} {remote}", coverage(result.coverage))
}
