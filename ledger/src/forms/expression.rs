//! The parser for control relations.
//!
//! ```text
//! relation   = side ( "=" | ">=" | "<=" ) side
//! side       = "0" | [ "-" ] term { ( "+" | "-" ) term }
//! term       = [ coefficient "*" ] operand                 coefficient 1 to 1,000,000
//! operand    = "L" code | "@valid" | "@invalid" | "@candidates" | "@against_all"
//! code       = 1 to 16 bytes of Latin and Cyrillic letters, digits, full stops
//! ```
//! Whitespace between tokens is ignored. Subtracted terms are moved to the other side, so that both sides are sums of
//! non-negative values: `L2 = L6 - L12` becomes `L2 + L12 = L6`.

use super::evaluate::Comparator;
use super::operand::{CODE_BYTES_MAX, Operand, in_code, is_code};
use crate::kinds::{Code, Relation, Term};

/// Maximum length of a control relation's text, in bytes.
pub(crate) const RELATION_TEXT_BYTES_MAX: usize = 2_048;
/// Maximum number of terms in a relation, counting both sides.
pub(crate) const RELATION_TERMS_MAX: usize = 128;
/// Maximum value of a coefficient.
const COEFFICIENT_MAX: u32 = 1_000_000;

/// A syntax error in a relation, with its position.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error, tamga_message::ToMessage)]
#[error_code("expression")]
#[error("character {}: {what}", .at + 1)]
pub struct ExpressionError {
    /// The zero-based position in the text, in characters.
    pub at: usize,
    /// A human-readable description of the syntax error.
    pub what: String,
}

/// A parsed control relation. Subtracted terms have been moved to the other side, so every term is positive.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct ParsedRelation {
    /// The terms on the left-hand side of the relation.
    pub left: Vec<Term>,
    /// The comparison operator.
    pub comparator: Comparator,
    /// The terms on the right-hand side of the relation.
    pub right: Vec<Term>,
}

impl ParsedRelation {
    /// Converts this expression to a control relation. A protocol that breaks a `hard` relation is blocked, while one
    /// that breaks a soft relation is only flagged.
    #[must_use]
    pub fn into_relation(self, hard: bool) -> Relation {
        Relation { left: self.left, comparator: self.comparator.code(), right: self.right, hard: Code::from(hard) }
    }

    /// Iterates over the codes of the form lines that the relation refers to.
    pub fn lines(&self) -> impl Iterator<Item = &str> {
        self.left.iter().chain(&self.right).filter_map(|term| match Operand::parse(&term.line) {
            Some(Operand::Line(code)) => Some(code),
            _ => None,
        })
    }
}

/// Parses a form's control relation, such as `L7 + L8 = L9 + L10`.
///
/// # Errors
/// An [`ExpressionError`] with the position of the first error.
pub fn parse_relation(text: &str) -> Result<ParsedRelation, ExpressionError> {
    if text.len() > RELATION_TEXT_BYTES_MAX {
        return Err(ExpressionError { at: 0, what: format!("longer than {RELATION_TEXT_BYTES_MAX} bytes") });
    }
    let letters: Vec<char> = text.chars().collect();
    let mut parser = Parser { letters: &letters, at: 0, terms: 0 };
    let (mut left, moved_right) = parser.side()?;
    let comparator = parser.comparator()?;
    let (mut right, moved_left) = parser.side()?;
    if parser.peek().is_some() {
        return parser.error("expected +, - or the end: a relation has one comparator");
    }
    left.extend(moved_left);
    right.extend(moved_right);
    if left.is_empty() && right.is_empty() {
        return Err(ExpressionError { at: 0, what: "names no line".to_owned() });
    }
    Ok(ParsedRelation { left, comparator, right })
}

struct Parser<'a> {
    letters: &'a [char],
    at: usize,
    terms: usize,
}

type Parsed<T> = Result<T, ExpressionError>;

impl Parser<'_> {
    fn error<T>(&self, what: impl Into<String>) -> Parsed<T> {
        Err(ExpressionError { at: self.at, what: what.into() })
    }

    /// Skips whitespace and returns the next character without consuming it.
    fn peek(&mut self) -> Option<char> {
        while matches!(self.letters.get(self.at), Some(' ' | '\t' | '\n' | '\r')) {
            self.at += 1;
        }
        self.letters.get(self.at).copied()
    }

    fn take(&mut self, letter: char) -> bool {
        let found = self.peek() == Some(letter);
        self.at += usize::from(found);
        found
    }

    /// Consumes characters for as long as `wanted` accepts them.
    fn take_while(&mut self, wanted: impl Fn(char) -> bool) -> String {
        let rest = self.letters.get(self.at..).unwrap_or_default();
        let word: String = rest.iter().copied().take_while(|letter| wanted(*letter)).collect();
        self.at += word.chars().count();
        word
    }

    /// Parses one side of a relation, and returns its added terms and its subtracted terms.
    fn side(&mut self) -> Parsed<(Vec<Term>, Vec<Term>)> {
        let mut plus = Vec::new();
        let mut minus = Vec::new();
        if self.zero() {
            return Ok((plus, minus));
        }
        let mut subtracted = self.take('-');
        loop {
            let term = self.term()?;
            if subtracted {
                minus.push(term)
            } else {
                plus.push(term)
            }
            if self.take('+') {
                subtracted = false;
            } else if self.take('-') {
                subtracted = true;
            } else {
                return Ok((plus, minus));
            }
        }
    }

    /// Consumes the next token if it is a `0` that forms a whole side of the relation. Returns whether it did so.
    fn zero(&mut self) -> bool {
        if self.peek() != Some('0') {
            return false;
        }
        let start = self.at;
        let word = self.take_while(|letter| letter.is_ascii_digit());
        let alone = word == "0" && matches!(self.peek(), None | Some('=' | '<' | '>'));
        if !alone {
            self.at = start;
        }
        alone
    }

    fn term(&mut self) -> Parsed<Term> {
        self.terms += 1;
        if self.terms > RELATION_TERMS_MAX {
            return self.error(format!("more than {RELATION_TERMS_MAX} terms"));
        }
        let coefficient = match self.peek() {
            Some('0'..='9') => self.coefficient()?,
            _ => 1,
        };
        let line = self.operand()?;
        Ok(Term { coefficient, line })
    }

    fn coefficient(&mut self) -> Parsed<u32> {
        let start = self.at;
        let digits = self.take_while(|letter| letter.is_ascii_digit());
        let number = digits.parse().ok().filter(|number| (1..=COEFFICIENT_MAX).contains(number));
        let Some(number) = number else {
            self.at = start;
            return self.error(format!("a coefficient is 1 to {COEFFICIENT_MAX}"));
        };
        if !self.take('*') {
            self.at = start;
            return self.error(format!(
                "{digits} alone is no line: write L{digits} for the line, or {digits}*L… for a multiple"
            ));
        }
        Ok(number)
    }

    fn operand(&mut self) -> Parsed<String> {
        match self.peek() {
            Some('L') => {
                self.at += 1;
                let start = self.at;
                let code = self.take_while(in_code);
                if is_code(&code) {
                    return Ok(code);
                }
                self.at = start;
                self.error(format!("after L comes a line's code of 1 to {CODE_BYTES_MAX} bytes, for example L7"))
            }
            Some('@') => {
                let start = self.at;
                self.at += 1;
                let word = format!("@{}", self.take_while(|letter| letter.is_ascii_lowercase() || letter == '_'));
                if Operand::parse(&word).is_some() {
                    return Ok(word);
                }
                self.at = start;
                self.error(format!("{word} is unknown: there are @valid, @invalid, @candidates, @against_all"))
            }
            Some(other) => self.error(format!("{other:?} where a line (L7) or a sum (@candidates) is due")),
            None => self.error("ends where a line (L7) or a sum (@candidates) is due"),
        }
    }

    fn comparator(&mut self) -> Parsed<Comparator> {
        let found = match self.peek() {
            Some('=') => Comparator::Equal,
            Some(sign @ ('<' | '>')) => {
                self.at += 1;
                if self.letters.get(self.at) != Some(&'=') {
                    return self.error(format!("{sign} alone is not possible: write {sign}="));
                }
                if sign == '<' { Comparator::AtMost } else { Comparator::AtLeast }
            }
            Some(other) => return self.error(format!("{other:?} where +, -, =, >= or <= is due")),
            None => return self.error("ends before =, >= or <="),
        };
        self.at += 1;
        Ok(found)
    }
}
