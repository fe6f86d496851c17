//! Checks that people read the wording in the source code, and that programs still get the original wording.

use crate::{PoEntry, TestResult, parse_po, read_po};
use std::collections::{BTreeMap, BTreeSet};
use tamga_message::template::split;
use tamga_words::{Language, Message, frozen_text, source_english};

/// The texts that commit `fa166e16` gave to programs. Each line has an error code and its text, or `-` and a message
/// without a code. Never edit a text in this file.
const ORIGINALS: &str = include_str!("fa166e16.tsv");

const TABLE: &str = include_str!("../../frozen.po");

fn originals() -> impl Iterator<Item = (&'static str, String)> {
    ORIGINALS.lines().filter_map(|line| line.split_once('\t')).map(|(code, text)| (code, text.replace("\\n", "\n")))
}

/// Returns the current text of each error, by its code.
fn current_errors(entries: &[PoEntry]) -> BTreeMap<&str, &str> {
    entries.iter().flat_map(|entry| entry.annotations("code").map(|code| (code, entry.english.as_str()))).collect()
}

/// Fills each placeholder with a different value.
fn fill_with_samples(template: &str) -> String {
    let names = split(template).1;
    names.iter().fold(template.to_owned(), |text, name| text.replace(&format!("{{{name}}}"), &format!("<{name}>")))
}

#[test]
fn english_catalogue_rewords_no_source_text() -> TestResult {
    let rewords = |entry: &&PoEntry| match entry.english_plural.is_empty() {
        true => entry.forms.iter().any(|form| !form.is_empty()),
        false => !entry.forms.contains(&entry.english),
    };
    let entries = read_po("en")?;
    let reworded: Vec<_> = entries.iter().skip(1).filter(rewords).map(|entry| &entry.english).collect();
    assert!(reworded.is_empty(), "change the wording in the source code instead (CONTRIBUTING.md): {reworded:#?}");
    Ok(())
}

#[test]
fn every_error_keeps_its_original_text_for_programs() {
    for (code, original) in originals().filter(|(code, _)| *code != "-") {
        let error = Message::Coded { code, template: "no error has this code", arguments: Vec::new() };
        assert_eq!(frozen_text(&error), original, "{code}: a reworded error needs an entry in frozen.po");
    }
}

#[test]
fn every_reworded_message_keeps_its_original_text_for_programs() -> TestResult {
    let table = parse_po(TABLE)?;
    let messages = table.iter().filter(|entry| entry.context != "code");
    let produced: BTreeSet<String> =
        messages.map(|entry| source_english(|english| english.format(&entry.context, &entry.english, &[]))).collect();
    let lost: Vec<_> = originals().filter(|(code, text)| *code == "-" && !produced.contains(text)).collect();
    assert!(lost.is_empty(), "the msgid in frozen.po must be the message's current text: {lost:#?}");
    Ok(())
}

#[test]
fn frozen_table_has_no_entry_without_a_text() -> TestResult {
    let entries = read_po("en")?;
    let errors = current_errors(&entries);
    for entry in parse_po(TABLE)? {
        let is_used = match entry.context.as_str() {
            "code" => errors.contains_key(entry.english.as_str()),
            context => Language::En.translated(context, &entry.english).is_some(),
        };
        assert!(is_used, "frozen.po: unused: {:?}", entry.english);
    }
    Ok(())
}

/// An error in a `String` field has the current wording, and one from a node has the original. Neither has a code.
#[test]
fn formatted_error_is_recognised_in_both_wordings() -> TestResult {
    let entries = read_po("en")?;
    let errors = current_errors(&entries);
    let wordings: Vec<String> = originals().map(|(_, text)| split(&text).0.concat()).collect();
    for entry in parse_po(TABLE)?.iter().filter(|entry| entry.context == "code") {
        let code = entry.english.as_str();
        let current = fill_with_samples(errors.get(code).ok_or(code)?);
        let original = fill_with_samples(&entry.forms.concat());
        assert_eq!(frozen_text(&current), original, "{code}");
        assert_eq!(frozen_text(&original), original, "{code}");
        // Two errors may have had the same original text, which then stands for either.
        let wording = split(&entry.forms.concat()).0.concat();
        if wordings.iter().filter(|other| **other == wording).count() > 1 {
            continue;
        }
        assert_eq!(Language::En.translate_error(&original), current, "{code}");
        for language in [Language::Ky, Language::Ru] {
            assert_eq!(language.translate_error(&original), language.translate_error(&current), "{code}");
        }
    }
    Ok(())
}

#[test]
fn stored_rejection_in_its_original_wording_is_translated() {
    let original = "The counts of so few papers may not be shown.";
    let current = "Counts may not be shown for so few ballots.";
    assert_eq!(frozen_text(current), original);
    assert_eq!(Language::En.localize(original), current);
    assert_eq!(Some(Language::Ru.localize(original)), Language::Ru.translated("", current));
}
