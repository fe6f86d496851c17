//! Summary tables: a true one passes, a wrong one is flagged, and none reveals hidden counts.

use super::World;
use crate::invariants::Symptom;
use crate::story::{Counts, Table, add};
use tamga_ledger::ids::Maybe;
use tamga_ledger::kinds::{Protocol, SummaryTable};
use tamga_ledger::record::Scope;
use tamga_ledger::verdict::{FlagCode, Refusal, Verdict};
use tamga_test_election::counted;

impl World<'_> {
    /// Has the commission add up the protocols that count for a constituency.
    pub(super) fn summarise(&mut self, constituency: u32, table: Table) {
        let cell = constituency as usize - 1;
        let law = self.law_at(self.ledger.time_ms);
        let mut sources = Vec::new();
        let mut lines = [0; 4];
        let mut shown = Counts::default();
        let mut hidden = Counts::default();
        for (unit, truth) in self.units.iter().filter(|(unit, _)| self.scenario.shown_cell(unit.station) == Some(cell))
        {
            let is_counted = !law.annuls(*unit) && self.state().block_reason(*unit).is_none();
            let Some(filed) = truth.filed.filter(|_| is_counted) else { continue };
            sources.push(filed.id);
            lines = std::array::from_fn(|line| lines[line] + filed.lines[line]);
            let sum = if filed.is_shown { &mut shown } else { &mut hidden };
            *sum = add(*sum, filed.figures.cells[cell]);
        }
        // Since version 6, a table may also include the opened total.
        let opened = self.opened[cell].last().filter(|_| self.state().rules() >= 6).into_iter().flatten();
        let with_total =
            opened.fold(shown, |sum, (unit, (_, commitment))| add(sum, self.units[unit].committed[commitment].0));
        let mut stated = if table == Table::WithHiddenCounts { add(shown, hidden) } else { with_total };
        stated[0] += u64::from(table == Table::Mistyped);
        let Protocol { form, form_version, lines, counts, .. } =
            counted::protocol(lines, &self.scenario.list_counts(&stated));
        let body =
            SummaryTable { form, form_version, sources, lines, counts, dissenting: Vec::new(), scan: Maybe(None) };
        let verdict = self.submit(Scope::Constituency(constituency), &self.commission(), &body);

        let is_flagged = verdict.flags().iter().any(|flag| flag.code == FlagCode::SummaryDiffers.number());
        let is_withheld = verdict == Verdict::Refused(Refusal::SmallCell);
        if !verdict.is_accepted() && !is_withheld {
            return;
        }
        let detail = format!("a table with {stated:?} for protocols with {shown:?} is {verdict}");
        match (stated == shown || stated == with_total, is_withheld, is_flagged) {
            (true, false, false) => self.coverage.count("summary tables", "true"),
            (true, ..) => self.violate(Symptom::FalseAlarm, detail),
            (_, true, _) => self.coverage.count("summary tables", "withheld"),
            _ if table == Table::WithHiddenCounts => self.violate(Symptom::HiddenCellExposed, detail),
            (.., true) => self.coverage.count("summary tables", "flagged"),
            _ => self.violate(Symptom::DifferenceUnreported, detail),
        }
    }
}
