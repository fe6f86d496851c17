//! The commission defines a ledger of protocols, as `tamga protocols define --real` does.

use super::super::round::Round;
use super::super::template::{PARLIAMENT, PRESIDENT, Template, has_one_round};
use super::{ABROAD_DESKS, ABROAD_VOTERS_MAX, CANDIDATES, DECREE, DEFINE, MEMBERS, PROTOCOL_FORM, STATIONS};
use super::{locate_columns, read_minutes, read_optional, read_rules, require};
use crate::office::write;
use maud::{Html, html};
use std::path::Path;
use tamga_import::page::{is_check, name_fields};
use tamga_ledger::kinds::Title;
use tamga_platform::disk::OsDisk;
use tamga_web::{FormData, FormField};
use tamga_words::{Language, error_code};
use tamga_workflows::define::{ContestPreview, ElectionSettings, OpenQuestions, RealElection, define_or_ask};
use tamga_workflows::support::concurrent::lock;
use tamga_workflows::support::error::CliResult;
use tamga_workflows::table::TableInput;

/// The value of the form's choice.
pub(super) const PROTOCOLS: &str = "protocols";
/// The hidden field that lists the questions asked so far, as JSON.
pub(super) const QUESTIONS: &str = "questions";

/// The answer to the question about the ceiling that is not a number.
const ELECTORATE: &str = "electorate";

/// A question's key, its text and its possible answers.
type Asked = (String, String, String);

fn list_asked(form: &FormData) -> Vec<Asked> {
    serde_json::from_str(form.text(QUESTIONS)).unwrap_or_default()
}

/// Names the field that takes the answer to a question.
fn name_answer(key: &str) -> String {
    if key == "ceiling" { key.to_owned() } else { format!("answer-{}", key.replace(char::is_whitespace, "_")) }
}

/// Lists the fields of the questions asked so far.
pub(super) fn list_answer_fields(form: &FormData) -> Vec<String> {
    list_asked(form).iter().map(|(key, ..)| name_answer(key)).collect()
}

fn render_question(round: &Round<'_>, (key, text, answers): &Asked, form: &FormData) -> Html {
    let name = name_answer(key);
    let words: Vec<&str> = answers.split(" | ").collect();
    if words.iter().any(|word| ["N", "…"].contains(word) || word.contains("=N")) {
        let hint = round.language.say("N stands for a number.");
        return html! { (round.field(DEFINE.id, FormField::text, &name, text, form).hint(&format!("{answers}. {hint}"))) };
    }
    let options = words.into_iter().map(|word| (word.to_owned(), label_answer(word, round.language).to_owned()));
    html! { (FormField::radios(&name, text, options.collect()).id(&[DEFINE.id, &name].join("-")).state(form)) }
}

fn label_answer(answer: &str, language: Language) -> &str {
    match answer {
        "at-once" => language.say("At once"),
        "after-hand-count" => language.say("After the hand count"),
        "lot" => language.say("Leave a tie to a lot"),
        "all-ballots" => language.say("Count all ballots"),
        "true" => language.say("The table has no invalid ballots"),
        "false" => language.say("One of the columns holds them"),
        name => name,
    }
}

pub(super) fn render_fields(round: &Round<'_>, form: &FormData) -> Html {
    let language = round.language;
    let laws = [
        ("", language.say("Choose")),
        (PRESIDENT.id, language.say("Election of the President")),
        (PARLIAMENT.id, language.say("Election of deputies")),
    ];
    let laws = laws.map(|(value, title)| (value.to_owned(), title.to_owned())).to_vec();
    let label = language.say("Most ballots at a station, unless its electorate is larger");
    html! {
        details open[form.text("election") == PROTOCOLS || form.error("ceiling").is_some()] {
            summary { (language.say("Publish protocols")) }
            p.hint {
                (language.say("Such a ledger needs no members. The table of stations needs their \
                    electorate, and the export's other headings."))
            }
            (FormField::select("law", language.say("Law"), laws).id("define-law").state(form))
            (round.field(DEFINE.id, FormField::text, "ceiling", label, form))
            input type="hidden" name=(QUESTIONS) value=(form.text(QUESTIONS));
            @for asked in list_asked(form).iter().filter(|(key, ..)| key != "ceiling") {
                (render_question(round, asked, form))
            }
        }
    }
}

/// Rejects each field that the user has filled in, although a ledger of protocols has no use for it.
fn reject_unused_fields(form: &mut FormData, template: &Template, language: Language) {
    let is_changed = |name: &str, usual: &str| {
        let typed = form.text(name);
        !typed.is_empty() && !typed.split_whitespace().eq(usual.split_whitespace())
    };
    let other = if template.id == PRESIDENT.id { &PARLIAMENT } else { &PRESIDENT };
    let texts = [
        ("abroad-desks", ABROAD_DESKS.to_string()),
        ("abroad-voters", ABROAD_VOTERS_MAX.to_string()),
        (other.protocols_field, other.format_protocol_rules()),
        (PRESIDENT.rules_field, PRESIDENT.format_rules()),
        (PARLIAMENT.rules_field, PARLIAMENT.format_rules()),
    ];
    let mut unused: Vec<&str> = texts.iter().filter(|(name, usual)| is_changed(name, usual)).map(|one| one.0).collect();
    for (field, name) in [(&MEMBERS, "members"), (&PROTOCOL_FORM, "form")] {
        // The upload is dropped, because a browser cannot take it back.
        unused.extend(form.file(name).is_some_and(|bytes| !bytes.is_empty()).then_some(name));
        field.forget(form);
    }
    for name in unused {
        form.reject(name, language.say("A ledger of protocols under this law does not use this. Leave it empty."));
    }
}

/// Returns whether each station's electorate is to be its ceiling.
fn is_electorate(form: &FormData) -> bool {
    form.text("ceiling").trim_matches(['“', '”', '«', '»', '"']).eq_ignore_ascii_case(ELECTORATE)
}

fn read_settings(form: &mut FormData, hours: Option<(usize, usize)>, language: Language) -> Option<ElectionSettings> {
    let template = [&PRESIDENT, &PARLIAMENT].into_iter().find(|template| template.id == form.text("law"));
    if template.is_none() {
        form.reject("law", language.say("Choose the law under which the votes are counted."));
    }
    let act = DECREE.read_file(form).unwrap_or_default().bytes;
    if act.is_empty() {
        form.reject("decree", language.say("Choose a file."));
    }
    let ceiling = if is_electorate(form) { None } else { read_optional(form, "ceiling", language) };
    let template = template?;
    reject_unused_fields(form, template, language);
    let edited_law = read_rules(form, template.protocols_field, &template.format_protocol_rules(), language);
    let edited_law = edited_law.filter(|_| !form.has_errors())?;
    let [ky, ru, en] = [("ky", 0), ("ru", 1), ("en", 2)].map(|(code, index)| {
        Some(form.text(code)).filter(|own| !own.is_empty()).unwrap_or(template.titles[index]).to_owned()
    });
    Some(ElectionSettings {
        title: ru.clone(),
        titles: Some(Title { ky, ru, en }),
        day: form.text("day").to_owned(),
        hours,
        rule: if has_one_round(&edited_law) { "plurality" } else { "majority" }.to_owned(),
        default_seats: Some(template.constituency_seats),
        law: Some(template.code.to_owned()),
        edited_law: Some(edited_law),
        ceiling,
        real: Some(RealElection {
            origin: form.text("origin").to_owned(),
            decree_number: form.text("number").to_owned(),
            decree_date: form.text("date").to_owned(),
            decree: (if act.starts_with(b"%PDF") { "pdf" } else { "txt" }.to_owned(), act),
        }),
        ..ElectionSettings::default()
    })
}

/// Rejects the field of each open question, and adds a field for each that has none yet.
fn reject_open(open: &OpenQuestions, tables: [&TableInput; 2], form: &mut FormData, language: Language) {
    let [candidates, stations] = tables;
    let mut asked = list_asked(form);
    let mut others = Vec::new();
    for question in &open.list {
        let text = language.translate_error(&question.message);
        match question.key.as_ref().filter(|key| *key != "encoding") {
            Some(key) if key == "ceiling" => form.reject(key, text),
            Some(key) => {
                asked.retain(|(other, ..)| other != key);
                asked.push((key.clone(), name_fields(&text, &[], language), question.answers.clone()));
                form.reject(&name_answer(key), language.say("Answer this question."));
            }
            None if error_code(&question.message) == "workflow.candidates" => {
                CANDIDATES.reject(form, candidates, &text, language);
            }
            None if error_code(&question.message).starts_with("define.") => form.reject("", text),
            None => others.push(text),
        }
    }
    if !others.is_empty() {
        STATIONS.reject(form, stations, &others.join("\n"), language);
    }
    form.set(QUESTIONS, serde_json::to_string(&asked).unwrap_or_default());
}

/// Writes the definition into `folder`. Rejects the form if a table raises a question, or was only to be checked.
pub(super) fn define_protocols(round: &Round<'_>, form: &mut FormData, folder: &Path) -> CliResult {
    require(round, form, &["origin", "number"], &[]);
    let language = round.language;
    let saved = ["protocols-candidates", "protocols-stations"].map(|table| locate_columns(round, table));
    let candidates = CANDIDATES.read(form, &OsDisk, &saved[0], language);
    let stations = STATIONS.read(form, &OsDisk, &saved[1], language);
    let hours = read_minutes(round, form, "opens").zip(read_minutes(round, form, "closes"));
    let Some((settings, (candidates, mut stations))) =
        read_settings(form, hours, language).zip(candidates.zip(stations))
    else {
        return Ok(());
    };
    // The form is the only source of the answers, so that a cleared field is asked for again.
    stations.mapping.election.clear();
    stations.mapping.scanner_counts = None;
    stations.mapping.no_invalid = false;
    if is_electorate(form) {
        stations.mapping.election.insert("ceiling".to_owned(), ELECTORATE.to_owned());
    }
    for (key, ..) in list_asked(form) {
        let field = name_answer(&key);
        if !form.text(&field).is_empty()
            && let Err(error) = stations.mapping.set_answer(&key, form.text(&field))
        {
            form.reject(&field, language.translate_error(&error));
            return Ok(());
        }
    }
    let defined = match define_or_ask(&stations, Some(&candidates), &settings) {
        Ok(defined) => defined,
        Err(open) => {
            reject_open(&open, [&candidates, &stations], form, language);
            return Ok(());
        }
    };
    if is_check(form) {
        form.reject("", language.say("Nothing was sent yet. Check the columns below."));
        return Ok(());
    }
    defined.files.0.iter().try_for_each(|(name, bytes)| write(&folder.join(name), bytes))?;
    let mut lines = vec![defined.reading.format_columns(language)];
    lines.extend(defined.reading.describe_notices(language));
    lines.extend(ContestPreview::describe_all(&defined.contests, defined.plan.definition(), language));
    lock(&round.remarks).notices.push(lines.join("\n"));
    CANDIDATES.save_corrections(form, &candidates, &OsDisk, &saved[0], language);
    STATIONS.save_corrections(form, &stations, &OsDisk, &saved[1], language);
    Ok(())
}
