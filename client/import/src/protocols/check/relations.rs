//! Tests a row's figures against the form's control relations, and notes figures that are possible but unlikely.

use super::Checker;
use crate::protocols::finding::{Broken, TableFinding};
use crate::protocols::notice::Unlikely;
use std::io;
use tamga_ledger::forms::{Comparator, Operand, Sides, holds, sides};
use tamga_ledger::kinds::Relation;
use tamga_tables::read::Row;

/// The maximum number of rows that are searched for two swapped figures after failing a control relation. The search is
/// costly because it tries every pair of form lines.
const EXCHANGES_MAX: u64 = 10_000;

impl Checker<'_> {
    /// Tests the row against the form's control relations. A relation is skipped if the row lacks one of its figures.
    pub(super) fn check_relations(
        &mut self,
        row: &Row<'_>,
        accepted: bool,
        sink: &mut impl FnMut(TableFinding) -> io::Result<()>,
    ) -> io::Result<()> {
        let mut hard = false;
        let mut soft = false;
        let mut breaks_equation = false;
        for (number, relation) in self.form.form.relations.iter().enumerate() {
            let Some(figures) = self.sides(number, relation, &self.figures) else { continue };
            let broken = !holds(relation, figures);
            let is_equation = relation.comparator.known() == Some(Comparator::Equal);
            breaks_equation |= broken && is_equation;
            if let Some(report) = self.report.relations.get_mut(number) {
                report.tested += 1;
                report.broken += u64::from(broken);
                hard |= broken && report.hard;
                soft |= broken && !report.hard;
            }
            if broken {
                let place = self.place(row);
                sink(TableFinding::Broken(Broken {
                    place,
                    relation: number,
                    left: figures.left,
                    right: figures.right,
                }))?;
            } else if !is_equation && relation.hard.is_false() && are_far_apart(figures) {
                self.note(Unlikely::Apart { relation: self.form.relations[number].expression.clone() }, row);
            }
        }
        if let Some(collector) = self.collector.as_mut().filter(|_| hard) {
            collector.mark_broken();
        }
        self.report.broken_hard += u64::from(accepted && hard);
        self.report.broken_soft_only += u64::from(accepted && soft && !hard);
        // Swapping the two sides of an inequality always satisfies it, so that would be no evidence of a swap.
        if hard && breaks_equation && self.report.broken_hard <= EXCHANGES_MAX && self.collector.is_none() {
            self.note_swapped_lines(row);
        }
        Ok(())
    }

    /// Evaluates both sides of a relation. Returns `None` if a figure is missing.
    fn sides(&self, number: usize, relation: &Relation, figures: &[Option<u64>]) -> Option<Sides> {
        let testable = self.testable.get(number).copied().unwrap_or_default();
        testable.then(|| sides(relation, |operand| self.value(figures, operand)))?
    }

    fn value(&self, figures: &[Option<u64>], operand: Operand<'_>) -> Option<u64> {
        let lines = self.columns.lines.len();
        let [against_all, invalid] = figures.last_chunk::<2>()?;
        let candidates = || figures.get(lines..figures.len() - 2)?.iter().copied().sum::<Option<u64>>();
        match operand {
            Operand::Line(code) => {
                let place = self.form.form.lines.iter().position(|line| line.code == code)?;
                *figures.get(place)?
            }
            // Without an "against all" column, assume that the ballot had no such option.
            Operand::Valid if self.columns.against_all.is_none() => candidates(),
            Operand::Valid => Some(candidates()? + (*against_all)?),
            Operand::Candidates => candidates(),
            Operand::AgainstAll => *against_all,
            Operand::Invalid => *invalid,
        }
    }

    /// For a row that breaks a control relation, reports each pair of form lines whose figures, if swapped, would
    /// satisfy all relations.
    fn note_swapped_lines(&mut self, row: &Row<'_>) {
        const PAIRS_MAX: usize = 3;
        let lines = self.columns.lines.len();
        let columns: Vec<Option<usize>> = self.columns.figures().collect();
        let mut figures = self.figures.clone();
        let mut found = Vec::new();
        for one in 0..lines {
            for other in one + 1..lines {
                let first = self.figures[one];
                let second = self.figures[other];
                if first == second || first.is_none() || second.is_none() {
                    continue;
                }
                // A column may serve twice: as a line, and as the invalid ballots.
                for ((figure, original), column) in figures.iter_mut().zip(&self.figures).zip(&columns) {
                    *figure = match column {
                        column if *column == columns[one] => second,
                        column if *column == columns[other] => first,
                        _ => *original,
                    };
                }
                let mut relations = self.form.form.relations.iter().enumerate();
                let satisfies = |(number, relation): (usize, &Relation)| {
                    self.sides(number, relation, &figures).is_none_or(|sides| holds(relation, sides))
                };
                if relations.all(satisfies) {
                    found.push((one, other));
                }
            }
        }
        // Prefer adjacent lines, which are more likely to have been swapped.
        if found.iter().any(|(one, other)| one + 1 == *other) {
            found.retain(|(one, other)| one + 1 == *other);
        }
        for (one, other) in found.into_iter().take(PAIRS_MAX) {
            let code = |line: usize| self.form.form.lines[line].code.clone();
            self.note(Unlikely::Exchanged { one: code(one), other: code(other) }, row);
        }
    }

    pub(super) fn note_unlikely_figures(&mut self, row: &Row<'_>) {
        let lines = self.columns.lines.len();
        let votes = self.figures.get(lines..self.figures.len().saturating_sub(2)).unwrap_or_default();
        let votes = votes.iter().copied().collect::<Option<Vec<u64>>>();
        let [region, constituency, _] = &self.area;
        // Without a constituency, all rows are compared with each other, whatever their regions.
        let place = if constituency.is_empty() { Default::default() } else { [region.clone(), constituency.clone()] };
        if votes.is_some_and(|votes| self.neighbours.is_shifted(place, &votes)) {
            self.note(Unlikely::Neighbour, row);
        }
        let Some((invalid, valid)) = self.ballot_lines else { return };
        let figure = |line: usize| self.figures.get(line).copied().flatten();
        let (Some(invalid), Some(valid)) = (figure(invalid), figure(valid)) else { return };
        let cast = invalid + valid;
        if cast == 0 && figure(0).is_some_and(|voters| voters > 0) {
            self.note(Unlikely::NothingCast, row);
        } else if cast > 0 && invalid * 100 >= cast * 3 {
            self.note(Unlikely::Invalid, row);
        }
    }
}

/// Returns whether the two sides of a control relation differ by at least 15 in absolute terms, or by at least 2% of
/// the larger side.
fn are_far_apart(sides: Sides) -> bool {
    let difference = sides.left.abs_diff(sides.right);
    difference >= 15 || (difference > 0 && difference * 50 >= sides.left.max(sides.right))
}
