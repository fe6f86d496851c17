//! Checks that every user-facing text in the sources is translated, and that the PO files contain nothing else.
//!
//! `TAMGA_WORDS=write cargo test --workspace --test complete` updates the PO files: it adds new texts with an empty
//! translation, removes unused ones, and records the source files and error codes of each.

mod extract;
mod lexer;
mod sources;
mod write;

use extract::SourceText;
use lexer::{Token, tokenise};
use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};
use tamga_message::template::split;

include!("../../po.rs");

type TestResult = Result<(), Box<dyn std::error::Error>>;

/// Each language, with its number of plural forms.
const LANGUAGES: [(&str, usize); 3] = [("en", 2), ("ky", 1), ("ru", 3)];

fn root() -> PathBuf {
    Path::new(env!("CARGO_MANIFEST_DIR")).join("../../..")
}

fn po_path(language: &str) -> PathBuf {
    root().join(format!("ledger/support/words/po/{language}.po"))
}

fn read_po(language: &str) -> Result<Vec<PoEntry>, Box<dyn std::error::Error>> {
    Ok(parse_po(&std::fs::read_to_string(po_path(language))?).map_err(|error| format!("{language}.po, {error}"))?)
}

#[test]
fn every_sentence_is_translated_and_none_is_left_over() -> TestResult {
    let texts = extract::from_sources(&root())?;
    let update = std::env::var("TAMGA_WORDS").is_ok_and(|value| value == "write");
    let mut problems = Vec::new();
    for (language, plural_forms) in LANGUAGES {
        let mut known: BTreeMap<_, _> = read_po(language)?
            .into_iter()
            .map(|entry| ((entry.context.clone(), entry.english.clone()), entry))
            .collect();
        let mut entries = vec![known.remove(&Default::default()).ok_or("the file has no header")?];
        for text in &texts {
            let existing = known.remove(&(text.context.clone(), text.english.clone()));
            // English needs an entry only for an error's code or for plural forms.
            if language == "en" && existing.is_none() && !text.is_error() {
                continue;
            }
            let mut entry = existing.unwrap_or_default();
            let found = check_entry(&entry, text, language, plural_forms);
            problems.extend(found.map(|problem| format!("{language}: {problem}: {:?}", text.english)));
            update_entry(&mut entry, text, language);
            entries.push(entry);
        }
        problems.extend(known.keys().map(|(context, english)| format!("{language}: unused: {context:?} {english:?}")));
        if update {
            std::fs::write(po_path(language), write::format_po(&entries))?;
        }
    }
    assert!(
        update || problems.is_empty(),
        "{}\n{} problems; TAMGA_WORDS=write cargo test --workspace --test complete updates the files",
        problems.join("\n"),
        problems.len()
    );
    Ok(())
}

fn check_entry(entry: &PoEntry, text: &SourceText, language: &str, plural_forms: usize) -> Option<&'static str> {
    let placeholders = |text| split(text).1.into_iter().collect::<BTreeSet<_>>();
    let expected = placeholders(&text.english);
    let codes: BTreeSet<String> = entry.annotations("code").map(str::to_owned).collect();
    let has_count = entry.annotations("count").any(|name| expected.contains(name));
    if language == "en" && text.is_error() && codes.is_empty() {
        Some("no `#. code:` comment")
    } else if language == "en" && !text.codes.is_empty() && codes != text.codes {
        Some("an error code has changed, which breaks programs that compare it")
    } else if !entry.is_translated() {
        (language != "en").then_some("not translated, or marked as fuzzy")
    } else if entry.forms.iter().any(|form| placeholders(form) != expected) {
        Some("the placeholders differ from the English ones")
    } else if !entry.english_plural.is_empty() && (entry.forms.len() != plural_forms || !has_count) {
        Some("a plural form or the `#. count:` comment is missing")
    } else {
        None
    }
}

fn update_entry(entry: &mut PoEntry, text: &SourceText, language: &str) {
    entry.context.clone_from(&text.context);
    entry.english.clone_from(&text.english);
    // An error that exists only as formatted text gets its code by hand, so that code is kept.
    if language == "en" && !text.codes.is_empty() {
        entry.comments.retain(|comment| !comment.starts_with("#. code: "));
        entry.comments.extend(text.codes.iter().map(|code| format!("#. code: {code}")));
    }
    entry.comments.retain(|comment| !comment.starts_with("#:"));
    entry.comments.extend(text.files.iter().map(|file| format!("#: {file}")));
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
fn each_error_code_belongs_to_one_error() -> TestResult {
    let entries = read_po("en")?;
    let mut seen = BTreeSet::new();
    let repeated: Vec<_> =
        entries.iter().flat_map(|entry| entry.annotations("code")).filter(|code| !seen.insert(*code)).collect();
    assert!(repeated.is_empty(), "{repeated:#?}");
    Ok(())
}

#[test]
fn a_fuzzy_or_incomplete_translation_counts_as_missing() -> TestResult {
    let entries = parse_po(
        r#"#, c-format, fuzzy
        msgid "a"
        msgstr "guess"

        #, fuzzy
        #~ msgid "obsolete"

        msgid "b"
        msgstr "checked"

        msgid "{n} vote"
        msgid_plural "{n} votes"
        msgstr[0] "one"
        msgstr[1] ""
        "#,
    )?;
    assert_eq!(entries.iter().map(PoEntry::is_translated).collect::<Vec<_>>(), [false, true, false]);
    Ok(())
}

/// The files that may contain Cyrillic string literals, each with the reason.
const LETTERS: &[(&str, &str)] = &[
    ("client/import/src/table/accidents/dates.rs", "months and column headings in input tables"),
    ("client/import/src/table/candidates.rs", "column headings in input tables"),
    ("client/import/src/table/doubts.rs", "words that mark a row's status in input tables"),
    ("client/import/src/table/piles.rs", "labels in input tables"),
    ("client/workflows/src/support/confirm.rs", "answers that a person types"),
    ("client/author/src/election/checks.rs", "letters that reveal a wrong encoding"),
    ("client/author/src/election/file.rs", "titles that mark a rehearsal"),
    ("client/import/src/election/candidates.rs", "a candidate's sex and status in input tables"),
    ("client/import/src/election/mod.rs", "headings and letters in input tables"),
    ("client/import/src/election/stations.rs", "kinds of station and time zones in input tables"),
    ("client/author/src/election/lists.rs", "letters that a wrong encoding loses"),
    ("client/author/src/election/placeholders.rs", "the title of the built-in presidential constituency"),
    ("client/author/src/election/second_round/mod.rs", "part of the election's files, in all languages at once"),
    ("client/import/src/table/cells.rs", "marks that stand in place of a figure in input tables"),
    ("client/import/src/table/headings.rs", "spellings of the names on a ballot"),
    ("client/import/src/table/members/cells.rs", "roles in input tables"),
    ("client/import/src/table/people/mod.rs", "statuses in input tables"),
    ("client/import/src/table/people/names.rs", "words that stand in place of a name in input tables"),
    ("client/import/src/table/template.rs", "the headings of the template, in all languages at once"),
    ("client/apps/inbox/src/people_table.rs", "roles in input tables"),
    ("client/apps/office/src/office/steps/template.rs", "the election's title, in all languages at once"),
    ("client/apps/office/src/office/steps/registry.rs", "column headings in input tables"),
    ("client/apps/station/src/admission/reader.rs", "keys of the Russian keyboard layout"),
    ("ledger/support/keys/src/passphrase.rs", "runs of letters that make a passphrase guessable"),
    ("client/verify/src/report/sheet.rs", "names of languages"),
    ("client/web/src/layout.rs", "names of languages"),
    ("client/workflows/src/define/places.rs", "part of the election's files, in all languages at once"),
    ("client/workflows/src/define/write.rs", "the title that marks a rehearsal"),
    ("ledger/support/labels/src/names.rs", "words by which a station's generic title is recognised"),
    ("ledger/support/tables/src/read/figure.rs", "months that a spreadsheet puts in place of numbers"),
    ("ledger/support/tables/src/read/labels.rs", "words that label rows and columns of input tables"),
    ("ledger/support/tables/src/read/names.rs", "names of total rows in input tables"),
    ("ledger/support/tables/src/read/screen.rs", "spreadsheet error values and labels in input tables"),
    ("ledger/support/tables/src/read/table.rs", "labels in input tables"),
    ("ledger/support/tables/src/read/transpose.rs", "a column heading of input tables"),
    ("ledger/support/tables/src/read/vocabulary/columns.rs", "column headings in input tables"),
    ("ledger/support/tables/src/read/vocabulary/mod.rs", "column headings in input tables"),
    ("ledger/support/tables/src/read/vocabulary/unread.rs", "column headings in input tables"),
];

#[test]
fn source_code_has_no_kyrgyz_or_russian_sentences() -> TestResult {
    let mut found = Vec::new();
    let mut exceptions = BTreeSet::new();
    for (name, source) in
        sources::read(&root(), &["client", "node/server/src", "node/site/src", "node/src", "ledger", "consensus/src"])?
    {
        if name.ends_with("/tests.rs") {
            continue;
        }
        for text in cyrillic_literals(&tokenise(source.split("#[cfg(test)]").next().unwrap_or_default())) {
            if LETTERS.iter().any(|(file, _)| *file == name) {
                exceptions.insert(name.clone());
            } else {
                found.push(format!("{name}: {text}"));
            }
        }
    }
    assert!(found.is_empty(), "move these to ledger/support/words/po (CONTRIBUTING.md):\n{}", found.join("\n"));
    assert_eq!(exceptions.len(), LETTERS.len(), "LETTERS lists a file that is not among these: {exceptions:#?}");
    Ok(())
}

#[test]
fn cyrillic_literals_in_source_code_are_detected() {
    let source = "// По-русски.\nlet text = language.select(\"Далил\", \"Доказательство\", \"Evidence\");";
    assert_eq!(cyrillic_literals(&tokenise(source)), ["Далил", "Доказательство"]);
}

fn cyrillic_literals(tokens: &[Token]) -> Vec<&str> {
    let is_cyrillic = |text: &str| text.chars().any(|letter| ('\u{400}'..='\u{4ff}').contains(&letter));
    let literals = tokens.iter().filter_map(|token| match token {
        Token::Text(text) => Some(text.as_str()),
        _ => None,
    });
    literals.filter(|text| is_cyrillic(text)).collect()
}

/// Terms that translators confuse: an English term, another one, and the translation that belongs to the other one.
const CONFUSED_TERMS: [(&str, &str, &str); 3] = [
    // «Журнал» is the ledger, and «реестр» is the population registry.
    ("ledger", "registr", "реестр"),
    ("registry", "ledger", "журнал"),
    ("voters' roll", "registry", "реестр"),
];

/// Literal translations of "unit" and "stage seal", which election staff do not use.
const BANNED_STEMS: [&str; 2] = ["единиц", "после печати"];

#[test]
fn english_texts_have_one_name_for_the_genesis_digest_and_for_an_entry() -> TestResult {
    for entry in read_po("ru")? {
        let english = entry.english.to_lowercase();
        for term in ["election id", "election's id", "record {leaf}", "leaf {leaf}"] {
            assert!(!english.contains(term), "“{term}” is not the term of docs/GLOSSARY.md: {english}");
        }
    }
    Ok(())
}

#[test]
fn translations_use_the_glossary_terms_consistently() -> TestResult {
    for language in ["ky", "ru"] {
        for entry in read_po(language)? {
            let english = entry.english.to_lowercase();
            let text = entry.forms.join(" ").to_lowercase();
            for (term, other, translation) in CONFUSED_TERMS {
                let is_confused = english.contains(term) && !english.contains(other) && text.contains(translation);
                assert!(!is_confused, "{language}: “{translation}” does not mean “{term}”: {text}");
            }
            assert!(!BANNED_STEMS.iter().any(|stem| text.contains(stem)), "{language}: see docs/GLOSSARY.md: {text}");
        }
    }
    Ok(())
}
