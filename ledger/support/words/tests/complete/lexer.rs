//! Just enough of a Rust lexer to tell string literals from comments. `tests/tests/layout.rs` includes this file.

use Token::{Doc, Mark, Text, Word};

#[derive(Debug, PartialEq)]
pub(crate) enum Token {
    Word(String),
    /// A string literal.
    Text(String),
    /// Consecutive lines of a doc comment.
    Doc(String),
    Mark(char),
}

/// Splits source code into tokens. Ordinary comments are dropped.
pub(crate) fn tokenise(source: &str) -> Vec<Token> {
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
        } else if rest.starts_with("/*") {
            rest.find("*/").map_or(rest.len(), |end| end + 2)
        } else if first == '"' {
            let (text, length) = parse_literal(rest);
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
            if matches!(&rest[..end], "r" | "br") && rest[end..].starts_with(['"', '#']) {
                let hashes = rest[end..].chars().take_while(|one| *one == '#').count();
                let close = format!("\"{}", "#".repeat(hashes));
                let from = end + hashes + 1;
                match rest.get(from..).and_then(|text| text.find(&close)) {
                    Some(length) if rest[end + hashes..].starts_with('"') => {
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

/// Parses the string literal at the start of `source`, and returns its value and its length in the source.
fn parse_literal(source: &str) -> (String, usize) {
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
