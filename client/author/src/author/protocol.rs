//! Builds protocols. The ledger records whatever a quorum signed, so the figures are checked here before signing.

use super::error::AuthorError;
use super::{RecordBuilder, public_keys};
use ed25519_dalek::SigningKey;
use std::fmt;
use tamga_ledger::forms::{Sides, in_words, sides};
use tamga_ledger::ids::RecordId;
use tamga_ledger::judge::{Disclosure, broken_relations};
use tamga_ledger::kinds::{Form, LineValue, Protocol, Relation};
use tamga_ledger::record::{Scope, UnitId};
use tamga_ledger::submission::Submission;

/// A control relation (an arithmetic check on a protocol form) that does not hold, with the values of both sides.
#[derive(Debug, Clone, PartialEq, Eq, serde::Serialize)]
pub struct BrokenRelation {
    /// The relation's zero-based index in the form.
    pub number: u64,
    /// Whether the relation is hard, meaning that a protocol that violates it must not be signed.
    pub hard: bool,
    /// The relation as the form states it, for example `L7 + L8 = L9 + L10`.
    pub relation: String,
    /// The value of the relation's left side.
    pub left: u128,
    /// The value of the relation's right side.
    pub right: u128,
}

impl fmt::Display for BrokenRelation {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Self { number, relation, left, right, .. } = self;
        // Forms count their relations from 1.
        write!(f, "relation R{} ({relation}) does not hold: {left} against {right}", number.saturating_add(1))
    }
}

/// Returns the form's lines in order, calling `value` with each line's code to get its figure.
#[must_use]
pub fn lines_of(form: &Form, mut value: impl FnMut(&str) -> u64) -> Vec<LineValue> {
    form.lines.iter().map(|line| LineValue { code: line.code.clone(), value: value(&line.code) }).collect()
}

/// Checks that a protocol has all the lines of its form in order, and satisfies every relation.
///
/// Returns the violated soft relations. Show them to the members before they sign.
///
/// # Errors
/// [`AuthorError::OtherForm`] if the protocol names a different form or version, [`AuthorError::Line`] if a line is
/// missing, extra or out of order, and [`AuthorError::RelationsBroken`] if a hard relation is violated.
pub fn check_protocol(form: &Form, protocol: &Protocol) -> Result<Vec<BrokenRelation>, AuthorError> {
    if (&form.code, form.version) != (&protocol.form, protocol.form_version) {
        return Err(AuthorError::OtherForm {
            named: format!("{} version {}", protocol.form, protocol.form_version),
            form: format!("{} version {}", form.code, form.version),
        });
    }
    check_lines(form, &protocol.lines)?;
    let shown = Disclosure::from_counts(&protocol.counts);
    let broken = broken_relations(form, &protocol.lines, &shown).into_iter().filter_map(|(number, hard)| {
        let relation = form.relations.get(usize::try_from(number).ok()?)?;
        describe(relation, number, hard, &protocol.lines, &shown)
    });
    let (hard, soft): (Vec<_>, Vec<_>) = broken.partition(|broken| broken.hard);
    if hard.is_empty() { Ok(soft) } else { Err(AuthorError::RelationsBroken(hard)) }
}

/// Returns the codes of two form lines whose figures, if swapped, would make the protocol satisfy all control
/// relations. Adjacent lines are preferred.
#[must_use]
pub fn swapped_lines(form: &Form, protocol: &Protocol) -> Option<(String, String)> {
    let shown = Disclosure::from_counts(&protocol.counts);
    let mut lines = protocol.lines.clone();
    let count = lines.len();
    let mut pairs = (1..count).flat_map(|distance| (distance..count).map(move |other| (other - distance, other)));
    let (one, other) = pairs.find(|(one, other)| {
        let first = lines[*one].value;
        let second = lines[*other].value;
        (lines[*one].value, lines[*other].value) = (second, first);
        let holds = first != second && broken_relations(form, &lines, &shown).is_empty();
        (lines[*one].value, lines[*other].value) = (first, second);
        holds
    })?;
    Some((lines[one].code.clone(), lines[other].code.clone()))
}

fn check_lines(form: &Form, lines: &[LineValue]) -> Result<(), AuthorError> {
    for place in 0..form.lines.len().max(lines.len()) {
        let due = form.lines.get(place).map_or("", |line| &line.code);
        let found = lines.get(place).map_or("", |line| &line.code);
        if due != found {
            return Err(AuthorError::Line { place: place + 1, found: found.to_owned(), due: due.to_owned() });
        }
    }
    Ok(())
}

fn describe(
    relation: &Relation,
    number: u64,
    hard: bool,
    lines: &[LineValue],
    shown: &Disclosure,
) -> Option<BrokenRelation> {
    let Sides { left, right } = sides(relation, |operand| shown.figure(operand, lines))?;
    Some(BrokenRelation { number, hard, relation: in_words(relation), left, right })
}

impl RecordBuilder {
    /// Checks a protocol and signs it with the members' keys. The first member is the author. `corrects` names the
    /// protocol in force that this one replaces.
    ///
    /// # Errors
    /// Same as [`check_protocol`] and [`RecordBuilder::draft`].
    pub fn protocol(
        &self,
        members: &[&SigningKey],
        unit: UnitId,
        form: &Form,
        protocol: &Protocol,
        corrects: Option<RecordId>,
    ) -> Result<Submission, AuthorError> {
        check_protocol(form, protocol)?;
        self.protocol_unchecked(members, unit, protocol, corrects)
    }

    /// Signs a protocol without checking it. Use this to transcribe a paper protocol that was signed with an error. The
    /// ledger flags such a protocol and excludes it from the summary.
    ///
    /// # Errors
    /// Same as [`RecordBuilder::draft`].
    pub fn protocol_unchecked(
        &self,
        members: &[&SigningKey],
        unit: UnitId,
        protocol: &Protocol,
        corrects: Option<RecordId>,
    ) -> Result<Submission, AuthorError> {
        let draft = self.draft(Scope::Unit(unit), &public_keys(members), protocol)?;
        let draft = match corrects {
            Some(earlier) => draft.superseding(earlier)?,
            None => draft,
        };
        draft.sign(members)
    }
}
