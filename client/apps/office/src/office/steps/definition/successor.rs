//! The commission defines a ledger that succeeds an earlier one: a correction before the polls are due to open, and a
//! second round or a repeat election after that.

use super::super::round::{Round, clear, read, read_text};
use super::super::succession::Succession;
use super::super::template::{has_one_round, is_protocols_only};
use super::{CANDIDATES, DEFINE, MEMBERS, STATIONS, define_election, import_tables, is_published, locate_columns};
use super::{SENT_FORM_FILE, render_tables, require, unpack};
use super::{name_decree, pack, publish, read_limits_abroad, read_plan, read_sent_form, render_call, render_election};
use crate::office::party::Item;
use crate::office::{stored, write};
use maud::{Html, html};
use std::path::{Path, PathBuf};
use tamga_ledger::succession::LinkKind;
use tamga_platform::clock::{Clock as _, SystemClock};
use tamga_platform::disk::OsDisk;
use tamga_web::{FormData, FormField};
use tamga_words::Language;
use tamga_workflows::support::definition::MAIN_FILE;
use tamga_workflows::support::error::CliResult;
use tamga_workflows::tasks::DecreeFile;

/// The file with the kind of ledger that the commission has chosen instead of the usual one.
const CHOICE_FILE: &str = "kind.txt";
/// The name of the buttons that choose another kind, or withdraw the definition.
const CHOICE_FIELD: &str = "kind";
const WITHDRAW: &str = "withdraw";
const OPENING_FILE: &str = "opening.json";

/// Returns the folder with the definition that this organisation has signed.
fn locate_signed(round: &Round<'_>) -> PathBuf {
    let folder = round.path("founding").join("election");
    // An office that has taken the place of a lost one only has the exchange's copy. Founders see every difference.
    if let Some(packed) = round.of_commission(Item::Definition).filter(|_| !folder.join(MAIN_FILE).is_file()) {
        let _ = read(&packed.path).and_then(|bytes| unpack(&bytes, &folder));
    }
    folder
}

/// Returns whether no station of a founded round is due to open yet. The hour is cached, because reading is slow.
fn is_before_opening(round: &Round<'_>) -> bool {
    let cache = stored(round.path(OPENING_FILE));
    let opens_ms = cache.read_json::<u64>().ok().flatten().or_else(|| {
        let opens_ms = read_plan(&locate_signed(round)).ok()?.definition().earliest_opening_ms()?;
        let _ = cache.write_derived_json(&opens_ms);
        Some(opens_ms)
    });
    opens_ms.is_some_and(|opens_ms| SystemClock.now_ms() < opens_ms)
}

/// Returns the round that this one would succeed. Returns `None` if this is not the next round.
///
/// A founded successor may turn out to be wrong or too late, so one that is not in force yet can be passed over.
fn find_base<'a>(round: &Round<'a>) -> Option<Round<'a>> {
    let last = round.earlier_rounds().next().filter(|last| last.id().is_some() && round.id().is_none())?;
    if last.is_submitted() { Some(last) } else { last.predecessor() }
}

/// Lists the kinds of ledger that can succeed `base`, beginning with the usual one.
fn list_kinds(base: &Round<'_>) -> Vec<LinkKind> {
    let has_second_round = !has_one_round(&read_text(&locate_signed(base).join(MAIN_FILE)))
        && base.succession().is_none_or(|succession| succession.kind != LinkKind::SecondRound);
    let kinds = [
        (LinkKind::Correction, is_before_opening(base)),
        (LinkKind::SecondRound, has_second_round),
        (LinkKind::RepeatElection, true),
    ];
    kinds.into_iter().filter(|(_, is_possible)| *is_possible).map(|(kind, _)| kind).collect()
}

/// Returns the succession that the commission's form for this round defines, or `None` if it has no such form.
pub(in super::super) fn plan_succession(round: &Round<'_>) -> Option<Succession> {
    let base = find_base(round)?;
    if is_published(round) {
        return round.own_succession().or_else(|| round.succession());
    }
    let kinds = list_kinds(&base);
    let chosen = read_text(&round.path(CHOICE_FILE));
    let kind = kinds.iter().find(|kind| kind.slug() == chosen).or(kinds.first())?;
    Some(Succession { kind: *kind, follows: base.number })
}

/// Returns the folder from which a correction starts: its own last version, or else the earlier ledger's definition.
fn locate_start(round: &Round<'_>, base: &Round<'_>) -> PathBuf {
    if is_published(round) { round.path("definition") } else { locate_signed(base) }
}

/// Returns whether the successor is defined with the form for a whole election. The stations of a ledger of protocols
/// can only be imported through that form.
fn needs_whole_form(kind: LinkKind, base: &Round<'_>) -> bool {
    kind == LinkKind::RepeatElection || is_protocols_only(&read_text(&locate_signed(base).join(MAIN_FILE)))
}

const fn label_choice(kind: LinkKind, language: Language) -> &'static str {
    match kind {
        LinkKind::Correction => language.say("Define a correction instead"),
        LinkKind::SecondRound => language.say("Define a second round instead"),
        LinkKind::RepeatElection => language.say("Define a repeat election instead"),
    }
}

pub(super) fn render_fields(round: &Round<'_>, form: &FormData) -> Html {
    let language = round.language;
    let Some(Succession { kind, follows }) = plan_succession(round) else { return html! {} };
    let base = round.with_number(follows);
    let typed_before = || {
        base.earlier_rounds().fold(read_sent_form(&base), |sent, earlier| {
            if sent.has("origin") { sent } else { read_sent_form(&earlier) }
        })
    };
    let buttons: Vec<(&str, &str)> = match is_published(round) {
        true => vec![(WITHDRAW, language.say("Withdraw this definition"))],
        false => {
            let others = list_kinds(&base).into_iter().filter(|other| *other != kind);
            others.map(|other| (other.slug(), label_choice(other, language))).collect()
        }
    };
    html! {
        @if kind == LinkKind::Correction {
            p {
                (language.say("A correction is a new ledger that replaces this one. Stations keep their keys. \
                    Enrolment pauses from now until it is in force, which must be before the first station opens."))
            }
        }
        @if kind == LinkKind::SecondRound {
            p {
                (language.say(
                    "The candidates, stations and keys come from the first round. Leave the hours empty to keep them."
                ))
            }
            (render_call(round, form, ["", ""]))
            button { (language.say("Check and send to the organisations")) }
        } @else if !needs_whole_form(kind, &base) {
            (render_changes(round, &base, form, &typed_before()))
        } @else if form.is_empty() {
            (render_election(round, &typed_before()))
        } @else {
            (render_election(round, form))
        }
        @for (value, label) in buttons { " " button.quiet name=(CHOICE_FIELD) value=(value) formnovalidate { (label) } }
    }
}

/// Renders the form that changes only the parts of a definition for which the user gives something new.
fn render_changes(round: &Round<'_>, base: &Round<'_>, form: &FormData, typed_before: &FormData) -> Html {
    let language = round.language;
    let mut form = form.clone();
    for name in ["abroad-desks", "abroad-voters"] {
        if !form.has(name) && typed_before.has(name) {
            form.set(name, typed_before.text(name));
        }
    }
    let main = read_text(&locate_start(round, base).join(MAIN_FILE));
    let field = |control, name, label| round.field(DEFINE.id, control, name, label, &form);
    html! {
        p { (language.say("Choose only the tables that change, each in full. New stations need the table of members too.")) }
        (render_tables(round, &form))
        details open[form.has_errors()] {
            summary { (language.say("Day, hours, rules and legal choices")) }
            (field(FormField::textarea, "main", language.say("The definition's main file")).value(main))
            (field(FormField::text, "prepared", language.say("Or the folder of a complete definition on this machine")))
        }
        button { (language.say("Check and send to the organisations")) }
    }
}

pub(super) fn take(round: &Round<'_>, form: &mut FormData) -> CliResult {
    let Some(succession) = plan_succession(round) else { return Ok(()) };
    match form.text(CHOICE_FIELD) {
        "" => {}
        WITHDRAW => return write(&round.path(SENT_FORM_FILE), "").and_then(|()| round.publish(Item::Definition, "")),
        kind => return write(&round.path(CHOICE_FILE), kind),
    }
    let base = round.with_number(succession.follows);
    // A failed attempt must leave the last version intact, because the next change starts from it.
    let folder = round.path("editing");
    clear(&folder)?;
    match succession.kind {
        LinkKind::SecondRound => define_second_round(round, &base, form, &folder)?,
        kind if needs_whole_form(kind, &base) => define_election(round, form, &folder)?,
        _ => apply_changes(round, &base, form, &folder)?,
    }
    if form.has_errors() {
        return Ok(());
    }
    if succession.kind != LinkKind::SecondRound {
        base.run(form, |tasks| tasks.define_successor(succession.kind, &folder))?;
    }
    round.publish_succession(succession)?;
    publish(round, form, &folder)?;
    unpack(&read(&round.own(Item::Definition))?, &round.path("definition"))
}

/// Copies the definition into `folder`, and applies the form of [`render_changes`] to it.
fn apply_changes(round: &Round<'_>, base: &Round<'_>, form: &mut FormData, folder: &Path) -> CliResult {
    let language = round.language;
    let start = match form.text("prepared") {
        "" => locate_start(round, base),
        prepared => PathBuf::from(prepared),
    };
    unpack(&pack(&start)?, folder)?;
    let constituency_seats = read_plan(folder)?.definition().constituencies().first().map_or(1, |one| one.seats);
    let main = folder.join(MAIN_FILE);
    if form.text("prepared").is_empty() && !form.text("main").is_empty() {
        write(&main, form.text("main").replace("\r\n", "\n") + "\n")?;
    }
    let tables = [(&CANDIDATES, "candidates"), (&STATIONS, "stations"), (&MEMBERS, "members")].map(|(field, name)| {
        field.read_file(form)?;
        field.read(form, &OsDisk, &locate_columns(round, name), language)
    });
    // A table of stations discards their seats.
    if tables[1].is_some() && tables[2].is_none() {
        form.reject("members", language.say("Choose a file."));
    }
    let abroad = read_limits_abroad(form, language);
    if form.has_errors() || tables.iter().all(Option::is_none) {
        return Ok(());
    }
    import_tables(round, form, &main, tables, constituency_seats, abroad)
}

fn define_second_round(round: &Round<'_>, base: &Round<'_>, form: &mut FormData, folder: &Path) -> CliResult {
    require(round, form, &["number"], &["decree"]);
    let Some(decree) = form.file("decree").filter(|_| !form.has_errors()) else { return Ok(()) };
    let path = round.path(name_decree(decree));
    write(&path, decree)?;
    let text = |name| form.text(name).to_owned();
    let decree = DecreeFile { path, number: text("number"), date: text("date") };
    let hours = Some((text("opens"), text("closes"))).filter(|(opens, closes)| !opens.is_empty() || !closes.is_empty());
    base.run(form, |tasks| tasks.define_second_round(form.text("day"), hours, Some(decree), folder)).map(drop)
}
