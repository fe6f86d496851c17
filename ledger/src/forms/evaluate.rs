//! Evaluates a control relation, and formats it for display.

use super::operand::Operand;
use crate::kinds::{Relation, Term};
use std::fmt;

tamga_proof::numbered! {
    /// The comparison operator of a form's control relation.
    #[derive(Debug, Clone, Copy, PartialEq, Eq, Hash)]
    pub enum Comparator: u8 {
        /// `=`
        Equal = 0,
        /// `>=`
        AtLeast = 1,
        /// `<=`
        AtMost = 2,
    }
}

impl Comparator {
    /// Returns whether the two sides satisfy this comparison.
    #[must_use]
    pub const fn holds(self, sides: Sides) -> bool {
        match self {
            Self::Equal => sides.left == sides.right,
            Self::AtLeast => sides.left >= sides.right,
            Self::AtMost => sides.left <= sides.right,
        }
    }
}

impl fmt::Display for Comparator {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            Self::Equal => "=",
            Self::AtLeast => ">=",
            Self::AtMost => "<=",
        })
    }
}

/// The values of the two sides of a form's control relation.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Sides {
    /// The value of the relation's left-hand side.
    pub left: u128,
    /// The value of the relation's right-hand side.
    pub right: u128,
}

/// Computes both sides of a relation. Returns `None` if `value` does not know one of the operands, in which case the
/// relation cannot be tested.
///
/// The sums cannot overflow. With 32-bit coefficients and 64-bit values, an overflow would need 2³² terms, and a record
/// has room for only a few thousand. Saturating arithmetic is used as a precaution.
pub fn sides<'a>(relation: &'a Relation, mut value: impl FnMut(Operand<'a>) -> Option<u64>) -> Option<Sides> {
    let mut sum = |terms: &'a [Term]| {
        terms.iter().try_fold(0_u128, |sum, term| {
            let value = value(Operand::parse(&term.line)?)?;
            Some(sum.saturating_add(u128::from(term.coefficient) * u128::from(value)))
        })
    };
    Some(Sides { left: sum(&relation.left)?, right: sum(&relation.right)? })
}

/// Returns whether the relation holds for these values. A relation with an invalid comparator never holds.
#[must_use]
pub fn holds(relation: &Relation, sides: Sides) -> bool {
    relation.comparator.known().is_some_and(|comparator| comparator.holds(sides))
}

/// Formats a relation as text, for example `L7 + L8 = L9 + L10`. [`super::parse_relation`] can parse the result.
#[must_use]
pub fn in_words(relation: &Relation) -> String {
    let sign = relation.comparator.known().map_or_else(|| "?".to_owned(), |sign| sign.to_string());
    format!("{} {sign} {}", side(&relation.left), side(&relation.right))
}

fn side(terms: &[Term]) -> String {
    if terms.is_empty() {
        return "0".to_owned();
    }
    terms.iter().map(term).collect::<Vec<_>>().join(" + ")
}

fn term(term: &Term) -> String {
    let operand = match Operand::parse(&term.line) {
        Some(Operand::Line(code)) => format!("L{code}"),
        _ => term.line.clone(),
    };
    if term.coefficient == 1 { operand } else { format!("{}*{operand}", term.coefficient) }
}
