//! Finds the user-facing texts in the sources: translated messages, errors and `--help`.

use crate::lexer::Token::{self, Doc, Mark, Text, Word};
use crate::lexer::tokenise;
use crate::sources;
use heck::ToSnakeCase as _;
use std::collections::{BTreeMap, BTreeSet};
use std::io;
use std::path::Path;
use tamga_message::template::split;

const ERROR: &str = "error";

/// The files that build messages with `format!`. Every sentence in them is an error pattern, except for log messages
/// and the contents of generated files.
const FORMATTED_MESSAGES: &[&str] = &[
    "node/src/bin/tamga-node/commands/doctor/checks.rs",
    "node/src/bin/tamga-node/commands/doctor/mod.rs",
    "node/src/bin/tamga-node/commands/doctor/publication.rs",
    "node/src/bin/tamga-node/commands/doctor/start.rs",
    "node/src/bin/tamga-node/commands/doctor/witnesses.rs",
    "node/src/bin/tamga-node/commands/init.rs",
    "node/src/bin/tamga-node/commands/join.rs",
    "node/src/bin/tamga-node/commands/mod.rs",
    "node/src/bin/tamga-node/commands/protection.rs",
    "node/src/bin/tamga-node/commands/rotate.rs",
    "node/src/bin/tamga-node/commands/several.rs",
    "node/src/bin/tamga-node/main.rs",
    "node/src/maintenance/repair/report.rs",
    "client/import/src/counts.rs",
    "client/author/src/document/section.rs",
    "client/author/src/election/checks.rs",
    "client/author/src/election/extras.rs",
    "client/author/src/election/form.rs",
    "client/author/src/election/limits.rs",
    "client/author/src/election/main_file.rs",
    "client/author/src/election/hours.rs",
    "client/author/src/election/law.rs",
    "client/author/src/election/lists.rs",
    "client/author/src/election/numbers.rs",
    "client/author/src/election/parallel.rs",
    "client/author/src/election/plan.rs",
    "client/author/src/election/sources.rs",
    "client/author/src/election/dry_run.rs",
    "client/author/src/election/assembly.rs",
    "client/author/src/election/result_settings.rs",
    "client/import/src/protocols/columns.rs",
    "client/import/src/protocols/mapping.rs",
];

/// A text, with the files that contain it.
#[derive(Default)]
pub(crate) struct SourceText {
    pub(crate) context: String,
    pub(crate) english: String,
    pub(crate) files: BTreeSet<String>,
    /// The codes that the sources give to this error.
    pub(crate) codes: BTreeSet<String>,
}

impl SourceText {
    pub(crate) fn is_error(&self) -> bool {
        self.context == ERROR
    }
}

#[derive(Default)]
struct Extractor {
    texts: Vec<SourceText>,
    indices: BTreeMap<(String, String), usize>,
    file: Option<String>,
}

/// Returns all texts, in the order of their first use.
pub(crate) fn from_sources(root: &Path) -> io::Result<Vec<SourceText>> {
    let mut files = sources::read(
        root,
        &["client", "node/server/src", "node/site/src", "node/src", "ledger", "simulations/planted/src"],
    )?;
    for name in ["ledger/support/words/src/arguments.rs", "ledger/support/words/src/results.rs"] {
        files.insert(name.to_owned(), std::fs::read_to_string(root.join(name))?);
    }
    let missing: Vec<_> = FORMATTED_MESSAGES.iter().filter(|name| !files.contains_key(**name)).collect();
    assert!(missing.is_empty(), "FORMATTED_MESSAGES lists files that do not exist: {missing:?}");
    let mut extractor = Extractor::default();
    for english in tamga_words::SYSTEM {
        extractor.add(ERROR, english);
    }
    for (name, source) in files {
        let tokens = tokenise(&source);
        extractor.file = Some(name.clone());
        extractor.find_messages(&name, &tokens);
        extractor.find_errors(&tokens);
        if FORMATTED_MESSAGES.contains(&name.as_str()) {
            extractor.find_formatted_messages(&tokens);
        }
        let is_of_client = name.starts_with("client/") && (name.ends_with("args.rs") || name.ends_with("options.rs"));
        if is_of_client || name == "node/src/bin/tamga-node/arguments.rs" {
            extractor.find_help(&tokens);
        }
    }
    Ok(extractor.texts)
}

impl Extractor {
    fn add(&mut self, context: &str, english: &str) -> &mut SourceText {
        let index = *self.indices.entry((context.to_owned(), english.to_owned())).or_insert(self.texts.len());
        if index == self.texts.len() {
            self.texts.push(SourceText { context: context.into(), english: english.into(), ..Default::default() });
        }
        self.texts[index].files.extend(self.file.clone());
        &mut self.texts[index]
    }

    /// Finds the texts that are looked up by their English.
    fn find_messages(&mut self, file: &str, tokens: &[Token]) {
        let is_verdict_table = file.ends_with("proof/src/verdict.rs");
        let is_site_table = file.ends_with("site/src/words.rs");
        for rest in suffixes(tokens) {
            let (context, english) = match rest {
                [Word(call), Mark('('), Text(english), ..]
                    if ["say", "say_column", "progress"].contains(&call.as_str()) =>
                {
                    ("", english)
                }
                [Word(call), Mark('('), Text(context), Mark(','), Text(english), ..] if call == "say_as" => {
                    (context.as_str(), english)
                }
                [Word(call), Mark('!'), Mark('('), Word(_), ..] if call == "say" => {
                    match suffixes(rest).find(|rest| matches!(rest[0], Text(_))) {
                        Some([Text(context), Mark('='), Mark('>'), Text(english), ..]) => (context.as_str(), english),
                        Some([Text(english), ..]) => ("", english),
                        _ => continue,
                    }
                }
                // Every literal in `fn text(self)` is translated by its caller.
                [Word(function), Word(name), Mark('('), Word(this), Mark(')'), ..]
                    if function == "fn" && name == "text" && this == "self" && !is_verdict_table =>
                {
                    for token in &rest[..end_of_group(rest, '{', '}')] {
                        if let Text(english) = token {
                            self.add("", english);
                        }
                    }
                    continue;
                }
                [Text(_), Mark(','), Text(english), Mark(';'), ..] if is_verdict_table => ("", english),
                [Word(_), Mark(':'), Text(english), Mark(';'), ..] if is_site_table => ("", english),
                [Word(_), Mark(':'), Text(context), Mark('='), Mark('>'), Text(english), ..] if is_site_table => {
                    (context.as_str(), english)
                }
                _ => continue,
            };
            self.add(context, english);
        }
    }

    /// Finds the errors that have a code: those of types that derive `ToMessage`, and of `usage_error!`.
    fn find_errors(&mut self, tokens: &[Token]) {
        let mut prefix = None;
        for rest in suffixes(tokens) {
            let (code, english) = match rest {
                [Word(name), Mark('('), ..] if name == "derive" => {
                    prefix = None;
                    continue;
                }
                [Mark('['), Word(name), Mark('('), Text(code), ..] if name == "error_code" => {
                    prefix = Some(code);
                    continue;
                }
                [Mark('#'), Mark('['), Word(name), Mark('('), Text(english), ..] if name == ERROR => {
                    let Some(prefix) = prefix else { continue };
                    let code = match skip_attributes(rest) {
                        [Word(variant), ..] if variant.starts_with(char::is_uppercase) => {
                            format!("{prefix}.{}", variant.to_snake_case())
                        }
                        _ => prefix.clone(),
                    };
                    (code, to_template(english))
                }
                [Word(call), Mark('!'), Mark('('), Text(code), Mark(','), Text(english), ..]
                    if call == "usage_error" =>
                {
                    (code.clone(), english.clone())
                }
                _ => continue,
            };
            // `{path}: {error}` has nothing to translate.
            if split(&english).0.iter().any(|piece| piece.len() > 2) {
                self.add(ERROR, &english).codes.insert(code);
            }
        }
    }

    fn find_formatted_messages(&mut self, tokens: &[Token]) {
        let mut is_log = false;
        for token in tokens {
            match token {
                Word(word) if word == "tracing" => is_log = true,
                Mark(';') => is_log = false,
                // A generated file has comment lines or section headers.
                Text(text) if !is_log && !text.starts_with(['#', '[']) && !text.contains("\n#") => {
                    for line in text.lines().map(|line| to_template(line.trim())).filter(|line| is_sentence(line)) {
                        self.add(ERROR, &line);
                    }
                }
                _ => {}
            }
        }
    }

    fn find_help(&mut self, tokens: &[Token]) {
        for rest in suffixes(tokens) {
            match rest {
                [Word(name), Mark('=' | '('), Text(text), ..] if name == "after_help" || name == "help" => {
                    self.add("help", text);
                }
                [Doc(text), item @ ..] if is_shown_in_help(skip_attributes(item)) => {
                    for text in help_texts(text) {
                        self.add("help", &text);
                    }
                }
                _ => {}
            }
        }
    }
}

fn suffixes(tokens: &[Token]) -> impl Iterator<Item = &[Token]> {
    (0..tokens.len()).map(|at| &tokens[at..])
}

/// Returns the index after the bracket that closes the first `open`.
fn end_of_group(tokens: &[Token], open: char, close: char) -> usize {
    let mut depth = 0;
    let last = tokens.iter().position(|token| {
        depth += i32::from(*token == Mark(open)) - i32::from(*token == Mark(close));
        depth == 0 && *token == Mark(close)
    });
    last.map_or(tokens.len(), |last| last + 1)
}

fn skip_attributes(mut tokens: &[Token]) -> &[Token] {
    loop {
        match tokens {
            [Mark('#'), ..] => tokens = &tokens[end_of_group(tokens, '[', ']')..],
            [Doc(_), rest @ ..] => tokens = rest,
            _ => return tokens,
        }
    }
}

/// Returns whether clap shows the item's doc comment: that of a field, a variant or the program itself.
fn is_shown_in_help(item: &[Token]) -> bool {
    match item {
        [Word(public), Word(_), Mark(':'), ..] if public == "pub" => true,
        [Word(public), Mark('('), ..] if public == "pub" => is_shown_in_help(&item[end_of_group(item, '(', ')')..]),
        [Word(_), Mark(':'), ..] => true,
        [Word(keyword), Word(name), ..] if keyword == "struct" => name == "Arguments",
        [Word(variant), ..] => variant.starts_with(char::is_uppercase),
        _ => false,
    }
}

/// Returns the texts that clap makes of a doc comment: the first paragraph without its full stop, and the whole comment
/// if it has more paragraphs.
fn help_texts(comment: &str) -> Vec<String> {
    let paragraphs: Vec<String> =
        comment.split("\n\n").map(|one| one.split('\n').map(str::trim).collect::<Vec<_>>().join(" ")).collect();
    let first = paragraphs[0].strip_suffix('.').unwrap_or(&paragraphs[0]).to_owned();
    if paragraphs.len() > 1 { vec![first, paragraphs.join("\n\n")] } else { vec![first] }
}

fn is_sentence(template: &str) -> bool {
    let words = split(template).0.concat();
    words.trim().contains(' ') && words.chars().filter(|letter| letter.is_alphabetic()).count() >= 6
}

/// Turns a format string into a template: `{size:?}` becomes `{size}`, and `{}` gets its number.
fn to_template(format: &str) -> String {
    let mut text = String::new();
    let mut number = 0;
    let mut pieces = format.split('{');
    text += pieces.next().unwrap_or_default();
    for piece in pieces {
        let (placeholder, rest) = piece.split_once('}').unwrap_or((piece, ""));
        let name = placeholder.split(':').next().unwrap_or_default();
        if name.is_empty() {
            text += &format!("{{{number}}}{rest}");
            number += 1;
        } else {
            text += &format!("{{{name}}}{rest}");
        }
    }
    text
}
