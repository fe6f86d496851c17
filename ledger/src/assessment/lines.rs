//! Reads what the lines of a form claim about a pile: its size, its electorate and the base of the majority.

use super::claim::{Figure, Subject};
use super::total;
use crate::forms::{self, Operand};
use crate::kinds::{Form, LineValue, Term};
use crate::rules::protocols::Disclosure;
use crate::tally::majority_line;

/// One document's lines and counts.
#[derive(Clone, Copy)]
pub(super) struct Sheet<'s> {
    pub(super) form: Option<&'s Form>,
    /// A copy may lack some.
    pub(super) lines: &'s [LineValue],
    pub(super) counts: &'s [u64],
}

/// The figures that lines can state.
struct StatedFigures {
    voters: Option<u64>,
    electorate: Option<u64>,
    line: Option<u64>,
}

impl Sheet<'_> {
    /// Returns the stated figures. The protocol in force supplies any line that the sheet lacks.
    fn read_stated(self, subject: Subject<'_>) -> StatedFigures {
        let definition = subject.state.definition();
        let in_force = subject.protocol.into_iter().flat_map(|protocol| &protocol.lines);
        let lacking = in_force.filter(|line| self.lines.iter().all(|own| own.code != line.code));
        let lines: Vec<LineValue> = self.lines.iter().chain(lacking).cloned().collect();
        let line = majority_line(definition).and_then(|code| lines.iter().find(|line| line.code == code));
        StatedFigures {
            voters: definition.stated_voters(&lines),
            electorate: definition.stated_electorate(&lines),
            line: line.map(|line| line.value),
        }
    }

    /// Returns every figure that the sheet states, or that would repair one of its relations.
    pub(super) fn list_figures(self, subject: Subject<'_>) -> Vec<Figure<'static>> {
        let StatedFigures { voters, electorate, line } = self.read_stated(subject);
        let stated = [voters.map(Figure::Size), electorate.map(Figure::Electorate), line.map(Figure::Line)];
        stated.into_iter().flatten().chain(self.repair_relations(subject)).collect()
    }

    /// Nobody knows which figure of a broken relation was mistyped, so each of them may be the one that is off.
    pub(super) fn repair_relations(self, subject: Subject<'_>) -> Vec<Figure<'static>> {
        let Some(form) = self.form else { return Vec::new() };
        let definition = subject.state.definition();
        let shown = Disclosure::from_counts(self.counts);
        let is_withheld = |code: &str| {
            self.counts.is_empty() && form.lines.iter().any(|line| line.code == code && line.discloses.is_true())
        };
        let value = |operand| match operand {
            Operand::Line(code) if is_withheld(code) || self.lines.iter().all(|line| line.code != code) => None,
            _ => shown.figure(operand, self.lines),
        };
        let mut figures = Vec::new();
        for relation in &form.relations {
            let Some(sides) = forms::sides(relation, value).filter(|sides| !forms::holds(relation, *sides)) else {
                continue;
            };
            let stated = self.read_stated(subject);
            let gap = u64::from(u32::try_from(sides.left.abs_diff(sides.right)).unwrap_or(u32::MAX));
            for (terms, rises) in
                [(&relation.left, sides.left < sides.right), (&relation.right, sides.right < sides.left)]
            {
                let repair = |value: u64| if rises { value.saturating_add(gap) } else { value.saturating_sub(gap) };
                for Term { line: code, .. } in terms {
                    let alone = [LineValue { code: code.clone(), value: 0 }];
                    let repaired = if Operand::parse(code).is_some_and(Operand::is_votes) {
                        Some(Figure::Size(repair(total(self.counts))))
                    } else if definition.stated_voters(&alone).is_some() {
                        stated.voters.map(repair).map(Figure::Size)
                    } else if definition.stated_electorate(&alone).is_some() {
                        stated.electorate.map(repair).map(Figure::Electorate)
                    } else {
                        None
                    };
                    let line = stated.line.filter(|_| majority_line(definition) == Some(code)).map(repair);
                    figures.extend(repaired.into_iter().chain(line.map(Figure::Line)));
                }
            }
        }
        figures
    }
}
