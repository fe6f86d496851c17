//! The operands of control relations.

/// Maximum length of a form line's code, in bytes.
pub(super) const CODE_BYTES_MAX: usize = 16;

/// The value that a term of a relation refers to. A [`crate::kinds::Term`] stores it as text: either a line's code or a
/// keyword that starts with `@`.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash, PartialOrd, Ord)]
pub enum Operand<'a> {
    /// A line of the form, by code.
    Line(&'a str),
    /// `@valid`: all valid votes, whether for a candidate or against all.
    Valid,
    /// `@invalid`: invalid ballots.
    Invalid,
    /// `@candidates`: votes for candidates only.
    Candidates,
    /// `@against_all`: votes for the "against all" option.
    AgainstAll,
}

impl<'a> Operand<'a> {
    /// Parses an operand. Returns `None` for an unknown `@` keyword.
    #[must_use]
    pub fn parse(text: &'a str) -> Option<Self> {
        match text {
            "@valid" => Some(Self::Valid),
            "@invalid" => Some(Self::Invalid),
            "@candidates" => Some(Self::Candidates),
            "@against_all" => Some(Self::AgainstAll),
            _ if text.starts_with('@') => None,
            code => Some(Self::Line(code)),
        }
    }

    /// Returns whether the operand is a vote count, such as `@valid`, rather than a line of the form.
    #[must_use]
    pub const fn is_votes(self) -> bool {
        !matches!(self, Self::Line(_))
    }
}

/// Whether `code` can be the code of a form line: 1 to 16 bytes of Latin letters, Cyrillic letters, digits and full
/// stops.
pub(super) fn is_code(code: &str) -> bool {
    !code.is_empty() && code.len() <= CODE_BYTES_MAX && code.chars().all(in_code)
}

/// Returns whether a character is allowed in the code of a form line. The allowed ranges are hard-coded, because
/// Unicode's definition of a letter changes between versions.
pub(super) fn in_code(letter: char) -> bool {
    letter.is_ascii_alphanumeric() || letter == '.' || ('\u{400}'..='\u{4ff}').contains(&letter)
}
