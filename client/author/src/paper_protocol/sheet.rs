//! A unit's protocol as it is typed from paper: its fields, and validation of their figures.

use super::figures::{Field, Figures};
use super::known_lines::line_quantity;
use crate::counting::CountsByConstituency;
use std::fmt::Display;
use tamga_ledger::forms::{Comparator, Operand, Sides, holds, sides};
use tamga_ledger::ids::Maybe;
use tamga_ledger::judge::Disclosure;
use tamga_ledger::kinds::{Cell, Constituency, Form, FormLine, LineValue, Protocol, ProtocolBasis, Relation, Term};
use tamga_words::{Language, say};

/// The layout of a unit's paper protocol: the form, and the constituencies whose ballots were counted.
#[derive(Debug, Clone)]
pub struct Sheet<'a> {
    /// The protocol form, with its lines and control relations.
    pub form: &'a Form,
    /// The constituency whose counts the station publishes instead of hiding them, if there is one.
    pub own: Option<&'a Constituency>,
    /// The constituencies, other than `own`, whose ballots were in the ballot boxes.
    pub others: Vec<&'a Constituency>,
}

/// A unit's vote counts, split into those that its protocol shows and those that it hides.
pub struct DividedVotes {
    /// The constituency whose counts are shown, and those counts.
    pub(crate) shown: Option<(u32, Vec<u64>)>,
    /// The counts of the hidden cells that have ballots.
    pub(crate) hidden: CountsByConstituency,
}

/// A control relation that is violated by the figures entered for a protocol.
#[derive(Debug, Clone)]
pub struct Remark<'a> {
    /// The form field beside which the error is displayed.
    pub field: Field,
    /// Whether this is a hard control relation. If so, the protocol cannot be signed until the relation holds.
    pub hard: bool,
    relation: &'a Relation,
    sides: Sides,
}

impl<'a> Sheet<'a> {
    /// Returns all fields, in the order of the paper protocol.
    #[must_use]
    pub fn fields(&self) -> Vec<Field> {
        let lines = fields_of(0, self.form.lines.len());
        let ballots = self.own.iter().chain(&self.others).flat_map(|one| fields_of(one.number, one.positions()));
        lines.chain(ballots).collect()
    }

    /// Whether the station recognises at least one of the form's lines by its title.
    #[must_use]
    pub fn has_known_lines(&self) -> bool {
        self.form.lines.iter().any(|line| line_quantity(line).is_some())
    }

    /// Returns the fields whose figures appear in the violated control relation.
    #[must_use]
    pub fn fields_in(&self, remark: &Remark<'_>) -> Vec<Field> {
        let terms = || remark.relation.left.iter().chain(&remark.relation.right);
        let lines = terms().filter_map(|term| self.line(term));
        let votes = terms().any(|term| Operand::parse(&term.line).is_some_and(Operand::is_votes));
        let own = self.own.filter(|_| votes);
        lines.chain(own.into_iter().flat_map(|own| fields_of(own.number, own.positions()))).collect()
    }

    fn line(&self, term: &Term) -> Option<Field> {
        let place = self.form.lines.iter().position(|line| line.code == term.line)?;
        Some(Field { constituency: 0, place: u32::try_from(place).ok()? })
    }

    /// Returns the control relations that the figures violate. Relations that need a figure which has not been typed
    /// yet are skipped.
    #[must_use]
    pub fn remarks(&self, figures: &Figures) -> Vec<Remark<'a>> {
        let votes = self.own.and_then(|own| {
            let figures = fields_of(own.number, own.positions()).map(|field| figures.get(&field).copied());
            figures.map(|figure| figure.map(u64::from)).collect::<Option<Vec<u64>>>()
        });
        let shown = votes.as_deref().map_or(Disclosure::Hidden, Disclosure::from_counts);
        let value = |operand: Operand<'_>| match operand {
            Operand::Line(code) => {
                let place = self.form.lines.iter().position(|line| line.code == code)?;
                figures.get(&Field { constituency: 0, place: u32::try_from(place).ok()? }).copied().map(u64::from)
            }
            votes => shown.figure(votes, &[]),
        };
        let broken = |relation: &'a Relation| {
            let sides = sides(relation, value).filter(|sides| !holds(relation, *sides))?;
            let last = relation.left.iter().chain(&relation.right).filter_map(|term| self.line(term)).max();
            let field = last.or_else(|| Some(Field { constituency: self.own?.number, place: 0 }))?;
            Some(Remark { field, hard: relation.hard.is_true(), relation, sides })
        };
        self.form.relations.iter().filter_map(broken).collect()
    }

    /// Divides the votes into those that the protocol shows and those that it hides.
    ///
    /// Other constituencies' counts are always hidden. The counts of the unit's own constituency are hidden if there
    /// are so few ballots that the counts would reveal how people voted.
    pub(crate) fn divide_votes(&self, figures: &Figures, ballots_min: u32) -> DividedVotes {
        let figure = |field: Field| figures.get(&field).copied().map_or(0, u64::from);
        let counts = |one: &Constituency| fields_of(one.number, one.positions()).map(figure).collect::<Vec<u64>>();
        let mut hidden: CountsByConstituency = self.others.iter().map(|one| (one.number, counts(one))).collect();
        let mut shown = self.own.map(|own| (own.number, counts(own)));
        if let Some((own, few)) = shown.take_if(|(_, counts)| counts.iter().sum::<u64>() < u64::from(ballots_min)) {
            hidden.insert(own, few);
        }
        hidden.retain(|_, counts| counts.iter().any(|count| *count > 0));
        DividedVotes { shown, hidden }
    }

    /// Builds the body of the protocol record. If the protocol hides all its vote counts, the form lines that would
    /// reveal them are set to 0.
    pub fn protocol(&self, figures: &Figures, votes: DividedVotes, cells: Vec<Cell>) -> Protocol {
        let figure = |field: Field| figures.get(&field).copied().map_or(0, u64::from);
        let shown = votes.shown;
        let line = |(line, field): (&FormLine, Field)| {
            let value = if shown.is_none() && line.discloses.is_true() { 0 } else { figure(field) };
            LineValue { code: line.code.clone(), value }
        };
        Protocol {
            form: self.form.code.clone(),
            form_version: self.form.version,
            basis: ProtocolBasis::Hand.code(),
            lines: self.form.lines.iter().zip(fields_of(0, self.form.lines.len())).map(line).collect(),
            counts: shown.map(|(_, counts)| counts).unwrap_or_default(),
            cells,
            seals: Vec::new(),
            present: Vec::new(),
            dissenting: Vec::new(),
            explanation: 0,
            scan: Maybe(None),
            closing_salt: Maybe(None),
        }
    }
}

fn fields_of(constituency: u32, count: usize) -> impl Iterator<Item = Field> {
    (0..u32::try_from(count).unwrap_or(0)).map(move |place| Field { constituency, place })
}

impl Remark<'_> {
    /// Describes the violated control relation for the members who are typing in the protocol.
    #[must_use]
    pub fn text(&self, language: Language) -> String {
        describe_relation(self.relation, [&self.sides.left, &self.sides.right], language)
    }
}

/// Describes a violated control relation whose left and right sides have these sums.
#[must_use]
pub fn describe_relation(relation: &Relation, sums: [&dyn Display; 2], language: Language) -> String {
    let side = |terms: &[Term], sum: &dyn Display| {
        let terms: Vec<String> = terms.iter().map(|term| describe_term(term, language)).collect();
        if terms.is_empty() { sum.to_string() } else { format!("{} = {sum}", terms.join(" + ")) }
    };
    let left = side(&relation.left, sums[0]);
    let right = side(&relation.right, sums[1]);
    match relation.comparator.known() {
        Some(Comparator::AtLeast) => {
            say!(language, "{left}; {right}. The first must not be less than the second.", left, right)
        }
        Some(Comparator::AtMost) => {
            say!(language, "{left}; {right}. The first must not be more than the second.", left, right)
        }
        _ => say!(language, "{left}; {right}. The two must be equal.", left, right),
    }
}

fn describe_term(term: &Term, language: Language) -> String {
    let operand = match Operand::parse(&term.line) {
        Some(Operand::Valid) => language.say("all votes").to_owned(),
        Some(Operand::Invalid) => language.say("invalid ballots").to_owned(),
        Some(Operand::Candidates) => language.say("votes for candidates").to_owned(),
        Some(Operand::AgainstAll) => language.say("votes against all").to_owned(),
        Some(Operand::Line(_)) | None => say!(language, "line {code}", code = term.line),
    };
    if term.coefficient == 1 { operand } else { format!("{} × {operand}", term.coefficient) }
}
