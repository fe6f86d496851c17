//! Every sentence in the sources that people read has its Kyrgyz and Russian, and the translators' files have no others.
//!
//! `TAMGA_WORDS=write cargo test -p tamga-words` adds to the files what is missing, with an empty translation, drops what is
//! no longer said, and says beside each sentence where it stands.

use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};

include!("../po.rs");

/// Context and English, and the files that say it; in the order of the sources.
type Said = Vec<((String, String), BTreeSet<String>)>;

#[test]
fn every_sentence_is_translated_and_none_is_left_over() -> Result<(), Box<dyn std::error::Error>> {
    let root = Path::new(env!("CARGO_MANIFEST_DIR")).join("../..");
    let said = said(&root)?;
    let write = std::env::var("TAMGA_WORDS").is_ok_and(|value| value == "write");
    let mut faults = Vec::new();
    for language in ["ky", "ru"] {
        let path = root.join(format!("ledger/words/po/{language}.po"));
        let mut known = BTreeMap::new();
        for sentence in read_po(&std::fs::read_to_string(&path)?).map_err(|what| format!("{language}.po, {what}"))? {
            known.insert((sentence.context.clone(), sentence.english.clone()), sentence);
        }
        let heading = known.remove(&Default::default()).ok_or("the file has no heading")?;
        let mut all = vec![heading];
        for (key, files) in &said {
            let mut sentence = known.remove(key).unwrap_or_default();
            let (context, english) = key;
            if sentence.text.is_empty() {
                faults.push(format!("{language}: not translated: {context:?} {english:?}"));
            } else if places(&sentence.text) != places(english) {
                faults.push(format!("{language}: other places than in English: {english:?}"));
            }
            sentence.comments.retain(|comment| !comment.starts_with("#:"));
            sentence.comments.extend(files.iter().map(|file| format!("#: {file}")));
            (sentence.context, sentence.english) = key.clone();
            all.push(sentence);
        }
        faults
            .extend(known.keys().map(|(context, english)| format!("{language}: nobody says {context:?} {english:?}")));
        if write {
            std::fs::write(&path, written(&all))?;
        }
    }
    assert!(
        write || faults.is_empty(),
        "{}\n{} faults; TAMGA_WORDS=write cargo test -p tamga-words puts the files in order",
        faults.join("\n"),
        faults.len()
    );
    Ok(())
}

/// Files whose Kyrgyz and Russian letters are no text for readers, and why.
const LETTERS: &[(&str, &str)] = &[
    ("client/src/bin/tamga/confirm.rs", "answers that a person types"),
    ("client/src/counting/file/heading.rs", "column headings of input tables"),
    ("client/src/election/checks.rs", "letters that reveal a wrong encoding"),
    ("client/src/election/file.rs", "titles by which a rehearsal is known"),
    ("client/src/election/import/candidates.rs", "headings of columns, in tables as they come"),
    ("client/src/election/import/mod.rs", "headings and letters, in tables as they come"),
    ("client/src/election/import/protocols.rs", "headings of columns, in tables as they come"),
    ("client/src/election/import/stations.rs", "headings of columns, in tables as they come"),
    ("client/src/election/lists.rs", "names letters that a bad table has lost"),
    ("client/src/election/second_round/mod.rs", "part of the election's files, in all languages at once"),
    ("client/src/registry/roll_file.rs", "headings of columns, in tables as they come"),
    ("client/src/station/pages/frame.rs", "names of languages"),
    ("client/verify/src/mirror/pages.rs", "names of languages"),
    ("client/verify/src/report/sheet.rs", "names of languages"),
    ("ledger/tables/src/read/figure.rs", "months into which a spreadsheet turns figures"),
    ("ledger/tables/src/read/labels.rs", "words that label rows and columns of input tables"),
    ("ledger/tables/src/read/names.rs", "names of rows that hold sums, in tables as they come"),
    ("ledger/tables/src/read/screen.rs", "spreadsheet error values and labels in input tables"),
    ("ledger/tables/src/read/table.rs", "labels in input tables"),
    ("ledger/tables/src/read/transpose.rs", "a column heading of input tables"),
    ("node/site/src/hyphens.rs", "letters of syllables"),
    ("node/site/src/lang.rs", "names of languages"),
    ("node/site/src/names.rs", "words by which a station's generic title is recognised"),
    ("node/site/src/words.rs", "the scanner's short name, in English too"),
];

#[test]
fn no_sentence_stands_in_the_code_in_kyrgyz_or_russian() -> std::io::Result<()> {
    let root = Path::new(env!("CARGO_MANIFEST_DIR")).join("../..");
    let mut files = Vec::new();
    for folder in ["client", "node/site/src", "node/src", "ledger", "consensus/src"] {
        sources(&root.join(folder), &mut files)?;
    }
    let mut found = Vec::new();
    let mut letters = BTreeSet::new();
    for path in files {
        let name = path.strip_prefix(&root).unwrap_or(&path).display().to_string();
        let source = std::fs::read_to_string(&path)?;
        for text in inline(&tokens(source.split("#[cfg(test)]").next().unwrap_or_default())) {
            if LETTERS.iter().any(|(file, _)| *file == name) {
                letters.insert(name.clone());
            } else {
                found.push(format!("{name}: {text}"));
            }
        }
    }
    assert!(found.is_empty(), "move these to ledger/words/po (CONTRIBUTING.md):\n{}", found.join("\n"));
    assert_eq!(letters.len(), LETTERS.len(), "a file of LETTERS has none any more: {letters:#?}");
    Ok(())
}

#[test]
fn a_sentence_in_the_code_is_found() {
    let source = "// По-русски.\nlet text = language.of(\"Далил\", \"Доказательство\", \"Evidence\");";
    assert_eq!(inline(&tokens(source)), ["Далил", "Доказательство"]);
}

/// String literals with Cyrillic letters.
fn inline(tokens: &[Token]) -> Vec<&str> {
    let cyrillic = |text: &str| text.chars().any(|letter| ('\u{400}'..='\u{4ff}').contains(&letter));
    let texts = tokens.iter().filter_map(|token| match token {
        Text(text) => Some(text.as_str()),
        _ => None,
    });
    texts.filter(|text| cyrillic(text)).collect()
}

/// What is said of a thing in English, and what its translations must not call it.
const OTHER_THINGS: [(&str, &str, &str); 3] = [
    // «Журнал» is the ledger, «реестр» the population's registry.
    ("ledger", "registr", "реестр"),
    ("registry", "ledger", "журнал"),
    ("voters' roll", "registry", "реестр"),
];

#[test]
fn one_word_stands_for_one_thing() -> Result<(), Box<dyn std::error::Error>> {
    for language in ["ky", "ru"] {
        let path = Path::new(env!("CARGO_MANIFEST_DIR")).join(format!("po/{language}.po"));
        for Sentence { english, text, .. } in read_po(&std::fs::read_to_string(path)?)? {
            for (thing, other, word) in OTHER_THINGS {
                let wrong = english.to_lowercase().contains(thing)
                    && !english.to_lowercase().contains(other)
                    && text.to_lowercase().contains(word);
                assert!(!wrong, "{language}: “{word}” is another thing than “{thing}”: {text}");
            }
        }
    }
    Ok(())
}

/// Names in braces.
fn places(sentence: &str) -> BTreeSet<&str> {
    let named = |rest: &'_ str| rest.find('}').filter(|end| *end > 0);
    let pieces = sentence.split('{').skip(1);
    pieces.filter_map(|rest| named(rest).map(|end| &rest[..end])).filter(|name| !name.contains(' ')).collect()
}

fn written(sentences: &[Sentence]) -> String {
    let quoted = |text: &str| {
        let text = text.replace('\\', "\\\\").replace('"', "\\\"").replace('\t', "\\t");
        let lines: Vec<&str> = text.split_inclusive('\n').collect();
        match lines.as_slice() {
            [] => "\"\"".to_owned(),
            [line] => format!("\"{}\"", line.replace('\n', "\\n")),
            lines => lines.iter().fold("\"\"".to_owned(), |all, line| all + "\n\"" + &line.replace('\n', "\\n") + "\""),
        }
    };
    let mut file = String::new();
    for Sentence { comments, context, english, text } in sentences {
        for comment in comments {
            file += &format!("{comment}\n");
        }
        if !context.is_empty() {
            file += &format!("msgctxt {}\n", quoted(context));
        }
        file += &format!("msgid {}\nmsgstr {}\n\n", quoted(english), quoted(text));
    }
    file.truncate(file.trim_end().len());
    file + "\n"
}

/// What the sources say to people.
fn said(root: &Path) -> std::io::Result<Said> {
    let mut files = Vec::new();
    for folder in ["client", "node/site/src", "node/src", "ledger", "simulations/planted/src"] {
        sources(&root.join(folder), &mut files)?;
    }
    files.extend(["arguments.rs", "results.rs"].map(|file| root.join("ledger/words/src").join(file)));
    files.sort();
    let system =
        tamga_words::SYSTEM.iter().map(|english| (("error".to_owned(), (*english).to_owned()), BTreeSet::new()));
    let mut said: Said = system.collect();
    let mut places = BTreeMap::new();
    for path in files {
        let name = path.strip_prefix(root).unwrap_or(&path).display().to_string();
        for key in sentences(&name, &tokens(&std::fs::read_to_string(&path)?)) {
            let place = *places.entry(key.clone()).or_insert_with(|| {
                said.push((key, BTreeSet::new()));
                said.len() - 1
            });
            said[place].1.insert(name.clone());
        }
    }
    Ok(said)
}

fn sources(folder: &Path, files: &mut Vec<PathBuf>) -> std::io::Result<()> {
    for entry in std::fs::read_dir(folder)? {
        let path = entry?.path();
        let name = path.file_name().unwrap_or_default().to_string_lossy().into_owned();
        if path.is_dir() && !["tests", "benches", "target", "testing", "words"].contains(&name.as_str()) {
            sources(&path, files)?;
        } else if path.extension().is_some_and(|ending| ending == "rs") {
            files.push(path);
        }
    }
    Ok(())
}

#[derive(Debug, PartialEq)]
enum Token {
    Word(String),
    /// A string literal.
    Text(String),
    /// Lines of documentation.
    Doc(String),
    Mark(char),
}

use Token::{Doc, Mark, Text, Word};

/// The sentences of one file: texts that are looked up, those of errors, and what `--help` says.
fn sentences(file: &str, tokens: &[Token]) -> Vec<(String, String)> {
    let mut found = Vec::new();
    let mut add = |context: &str, english: &str| found.push((context.to_owned(), english.to_owned()));
    let word = |at: usize, words: &[&str]| matches!(tokens.get(at), Some(Word(word)) if words.contains(&word.as_str()));
    let mark = |at: usize, mark: char| tokens.get(at) == Some(&Mark(mark));
    let options = file.contains("bin/tamga/args/") || file == "node/src/arguments.rs";
    let codes = file.ends_with("proof/src/verdict.rs");
    let site = file.ends_with("site/src/words.rs");
    let errors = !file.starts_with("node/") || NODE.iter().any(|part| file.starts_with(&format!("node/src/{part}")));
    let operator = OPERATOR.iter().any(|part| file.starts_with(&format!("node/src/{part}")))
        || WRITTEN.iter().any(|part| file.starts_with(&format!("client/src/{part}")));
    let mut logged = false;
    for at in 0..tokens.len() {
        logged = match &tokens[at] {
            Word(word) if word == "tracing" => true,
            Mark(';') => false,
            _ => logged,
        };
        if let (Text(text), true, false) = (&tokens[at], operator, logged) {
            spoken(text).iter().for_each(|line| add("error", line));
        }
        match &tokens[at..] {
            [Word(call), Mark('('), Text(english), ..] if ["say", "progress"].contains(&call.as_str()) => {
                add("", english)
            }
            [Word(call), Mark('('), Text(context), Mark(','), Text(english), ..] if call == "say_as" => {
                add(context, english);
            }
            [Word(call), Mark('!'), Mark('('), ..] if ["say", "said"].contains(&call.as_str()) => {
                let Some(text) = (at..tokens.len()).find(|at| matches!(tokens[*at], Text(_))) else { continue };
                match &tokens[text..] {
                    [Text(context), Mark('='), Mark('>'), Text(english), ..] => add(context, english),
                    [Text(english), ..] => add("", english),
                    _ => {}
                }
            }
            [Mark('#'), Mark('['), Word(error), Mark('('), Text(english), ..] if errors && error == "error" => {
                let english = unformatted(english);
                // `{path}: {error}` has no words of its own.
                if english.split('{').any(|piece| piece.split('}').next_back().is_some_and(|rest| rest.len() > 2)) {
                    add("error", &english);
                }
            }
            // `const fn text(self) -> &'static str`: all that a type has to say.
            [Word(function), Word(name), Mark('('), Word(this), Mark(')'), ..]
                if function == "fn" && name == "text" && this == "self" && !codes =>
            {
                let mut depth = 0;
                for token in &tokens[at..] {
                    match token {
                        Mark('{') => depth += 1,
                        Mark('}') if depth == 1 => break,
                        Mark('}') => depth -= 1,
                        Text(english) => add("", english),
                        _ => {}
                    }
                }
            }
            [Text(_), Mark(','), Text(english), Mark(';'), ..] if codes => add("", english),
            [Word(_), Mark(':'), Text(english), Mark(';'), ..] if site => add("", english),
            [Word(_), Mark(':'), Text(context), Mark('='), Mark('>'), Text(english), ..] if site => {
                add(context, english)
            }
            [Word(name), Mark('='), Text(text), ..] if options && name == "after_help" => add("help", text),
            [Doc(text), ..] if options => {
                let mut next = at + 1;
                while mark(next, '#') {
                    let end = (next..tokens.len()).scan(0, |depth, at| {
                        *depth += i32::from(mark(at, '[')) - i32::from(mark(at, ']'));
                        Some((at, *depth))
                    });
                    next = end.skip(2).find(|(_, depth)| *depth == 0).map_or(tokens.len(), |(at, _)| at + 1);
                }
                // `pub(crate) field:`, a variant, or the program itself.
                let field = mark(next + 1, ':') || word(next, &["pub"]) && mark(next + 5, ':');
                let variant = matches!(tokens.get(next), Some(Word(name)) if name.starts_with(char::is_uppercase));
                if field || variant || word(next + 5, &["Arguments"]) {
                    helped(text).iter().for_each(|text| add("help", text));
                }
            }
            _ => {}
        }
    }
    found
}

/// Parts of `tamga-node` whose errors its operator reads. Others are logged, in English.
const NODE: [&str; 7] =
    ["config.rs", "core/answer.rs", "keys.rs", "maintenance/", "provision.rs", "roster/epoch.rs", "run.rs"];
/// Parts of `tamga-node` that print finished sentences, which are then known by their patterns. What is written into files is not
/// among them.
const OPERATOR: [&str; 9] = [
    "commands/doctor/checks.rs",
    "commands/doctor/mod.rs",
    "commands/init.rs",
    "commands/join.rs",
    "commands/mod.rs",
    "commands/protection.rs",
    "commands/several.rs",
    "main.rs",
    "maintenance/repair/report.rs",
];

/// Parts of the client that say what is wrong in files that people write, in finished sentences as well.
const WRITTEN: [&str; 16] = [
    "counting/file.rs",
    "document/section.rs",
    "election/checks.rs",
    "election/extras.rs",
    "election/form.rs",
    "election/head.rs",
    "election/hours.rs",
    "election/law.rs",
    "election/lists.rs",
    "election/numbers.rs",
    "election/plan.rs",
    "election/sources.rs",
    "election/trial.rs",
    "election/version_4.rs",
    "protocols/columns.rs",
    "protocols/mapping.rs",
];

/// The lines of a text that have words of their own. A file that is written has lines of comments.
fn spoken(text: &str) -> Vec<String> {
    if text.starts_with(['#', '[']) || text.contains("\n#") {
        return Vec::new();
    }
    let lines = text.lines().map(|line| unformatted(line.trim()));
    let words = |line: &String| {
        let own: String = line.split('{').map(|piece| piece.split('}').next_back().unwrap_or_default()).collect();
        own.trim().contains(' ') && own.chars().filter(|letter| letter.is_alphabetic()).count() >= 6
    };
    lines.filter(words).collect()
}

/// As clap shows a documentation: the first paragraph without its full stop, and all of it if there are more.
fn helped(text: &str) -> Vec<String> {
    let paragraphs: Vec<String> =
        text.split("\n\n").map(|one| one.split('\n').map(str::trim).collect::<Vec<_>>().join(" ")).collect();
    let first = paragraphs[0].strip_suffix('.').unwrap_or(&paragraphs[0]).to_owned();
    if paragraphs.len() > 1 { vec![first, paragraphs.join("\n\n")] } else { vec![first] }
}

/// `{size:?}` as `{size}`, `{}` by its number.
fn unformatted(format: &str) -> String {
    let mut text = String::new();
    let mut number = 0;
    let mut pieces = format.split('{');
    text += pieces.next().unwrap_or_default();
    for piece in pieces {
        let (place, rest) = piece.split_once('}').unwrap_or((piece, ""));
        let name = place.split(':').next().unwrap_or_default();
        if name.is_empty() {
            text += &format!("{{{number}}}{rest}");
            number += 1;
        } else {
            text += &format!("{{{name}}}{rest}");
        }
    }
    text
}

/// As much of Rust's grammar as it takes to tell texts from comments.
fn tokens(source: &str) -> Vec<Token> {
    let mut tokens = Vec::new();
    let mut rest = source;
    while let Some(first) = rest.chars().next() {
        let skip = if let Some(line) = rest.strip_prefix("//") {
            let line = line.lines().next().unwrap_or_default();
            if let Some(text) = line.strip_prefix('/') {
                let text = text.strip_prefix(' ').unwrap_or(text);
                match tokens.last_mut() {
                    Some(Doc(before)) => *before += &format!("\n{text}"),
                    _ => tokens.push(Doc(text.to_owned())),
                }
            }
            line.len() + 2
        } else if first == '"' {
            let (text, length) = literal(rest);
            tokens.push(Text(text));
            length
        } else if first == '\'' {
            // A character or a lifetime.
            let mut characters = rest.char_indices().skip(1);
            match (characters.next(), characters.next()) {
                (Some((_, '\\')), _) => rest[3..].find('\'').map_or(rest.len(), |end| end + 4),
                (_, Some((end, '\''))) => end + 1,
                _ => 1,
            }
        } else if first.is_alphanumeric() || first == '_' {
            let end = rest.find(|one: char| !one.is_alphanumeric() && one != '_').unwrap_or(rest.len());
            if rest[..end] == *"r" && rest[end..].starts_with(['"', '#']) {
                let hashes = rest[1..].chars().take_while(|one| *one == '#').count();
                let close = format!("\"{}", "#".repeat(hashes));
                let from = hashes + 2;
                match rest.get(from..).and_then(|text| text.find(&close)) {
                    Some(length) if rest[hashes + 1..].starts_with('"') => {
                        tokens.push(Text(rest[from..from + length].to_owned()));
                        from + length + close.len()
                    }
                    _ => end,
                }
            } else {
                tokens.push(Word(rest[..end].to_owned()));
                end
            }
        } else {
            if !first.is_whitespace() {
                tokens.push(Mark(first));
            }
            first.len_utf8()
        };
        rest = &rest[skip..];
    }
    tokens
}

/// A string literal at the beginning: its text, and how long it is in the source.
fn literal(source: &str) -> (String, usize) {
    let mut text = String::new();
    let mut characters = source.char_indices().skip(1).peekable();
    while let Some((at, character)) = characters.next() {
        match character {
            '"' => return (text, at + 1),
            '\\' => match characters.next().map(|(_, escaped)| escaped) {
                Some('n') => text.push('\n'),
                Some('t') => text.push('\t'),
                Some('\n') => while characters.next_if(|(_, one)| one.is_whitespace()).is_some() {},
                Some('u') => {
                    let code: String =
                        characters.by_ref().map(|(_, one)| one).skip(1).take_while(|one| *one != '}').collect();
                    text.extend(u32::from_str_radix(&code, 16).ok().and_then(char::from_u32));
                }
                Some(escaped) => text.push(escaped),
                None => {}
            },
            other => text.push(other),
        }
    }
    (text, source.len())
}
