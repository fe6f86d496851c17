//! Control relations on protocol forms: their operands, syntax and evaluation. This code is pure and uses only
//! integers.
//!
//! | file | contents |
//! |---|---|
//! | `operand` | [`Operand`]: the value that a term refers to |
//! | `expression` | [`parse_relation`]: parsing, with errors reported by character position |
//! | `evaluate` | [`sides`], [`holds`], [`in_words`]: the only code that evaluates relations |
//!
//! The same code is used by a device before it signs, by the ledger when it judges, and by an auditor who checks past
//! protocols (`tamga protocols check`).

mod evaluate;
mod expression;
mod operand;

pub use evaluate::{Comparator, Sides, holds, in_words, sides};
pub use expression::{ExpressionError, ParsedRelation, parse_relation};
pub use operand::Operand;
