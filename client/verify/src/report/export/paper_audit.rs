//! The tables of the paper audit: its state in each constituency, and its sample.

use super::TableBuilder;
use crate::verify::CertainView;
use tamga_paper_audit::{ConstituencyAudit, SampledUnit, UnitCount, words};
use tamga_spreadsheets::{Cell, Column, Table as Sheet};

/// Builds a table cell for a figure in parts per million, rounded up to hundredths of a per cent.
const fn ppm_cell(ppm: u32) -> Cell {
    Cell::Share(ppm.div_ceil(100))
}

impl TableBuilder<'_> {
    /// Builds the paper audit's tables for the constituencies in `certain`, if an audit has been planned.
    pub(super) fn paper_audit_tables(&self, certain: &CertainView) -> Vec<(&'static str, Sheet)> {
        let Some(status) = &certain.paper_audit else { return Vec::new() };
        let find = |number: u32| (number, status.constituencies.iter().find(|audit| audit.constituency == number));
        let audits: Vec<_> = certain.constituencies.iter().map(|result| find(result.constituency)).collect();
        vec![
            ("paper-audit.csv", self.build_audits(&audits)),
            ("paper-audit-sample.csv", self.build_sample(audits.iter().filter_map(|(_, audit)| *audit))),
        ]
    }

    /// Builds one row for each constituency, so that those without an audit are visible too.
    fn build_audits(&self, audits: &[(u32, Option<&ConstituencyAudit>)]) -> Sheet {
        let language = self.language;
        let columns = vec![
            self.constituency_name_column(),
            self.constituency_column(),
            Column::new("decision", language.say("Paper audit")),
            Column::new("inconclusive", "").for_programs(),
            Column::new("risk_hundredths", language.say("Risk")),
            Column::new("risk_limit_hundredths", language.say("Risk limit")),
            Column::new("draws", language.say("Draws")),
            Column::new("units_counted", language.say("Units counted by audit boards")),
            Column::new("units", language.say("Total units")),
            Column::new("discrepancies", language.say("Discrepancies")),
            Column::new("roll_ms", "").for_programs(),
            Column::from(language.say("Dice roll")).for_people(),
            Column::new("dice", language.say("Dice")),
            Column::new("plan_leaf", language.say("Entry")).proof(),
        ];
        let rows = audits.iter().map(|&(number, audit)| {
            let decision = match audit {
                Some(audit) => (audit.decision.slug(), words::constituency_headline(language, audit)),
                None => ("not-audited", language.say("Not audited")),
            };
            vec![
                self.constituency(number),
                number.into(),
                Cell::Code(decision.0.to_owned(), decision.1.to_owned()),
                audit.map(|audit| audit.is_inconclusive).into(),
                audit.map(|audit| ppm_cell(audit.risk_ppm)).into(),
                audit.map(|audit| ppm_cell(audit.risk_limit_ppm)).into(),
                audit.map(|audit| audit.draws).into(),
                audit.map(|audit| audit.units_counted).into(),
                audit.map(|audit| audit.units).into(),
                audit.map(|audit| audit.discrepancies().count()).into(),
                audit.map(|audit| audit.roll_ms).into(),
                audit.map(|audit| Cell::Time(audit.roll_ms)).into(),
                audit.and_then(|audit| audit.seed.as_ref()).into(),
                audit.map(|audit| audit.plan_leaf).into(),
            ]
        });
        self.sheet(language.say("Paper audit"), columns, rows)
    }

    /// Builds one row for each count, and one for each drawn unit that has none.
    fn build_sample<'a>(&self, audits: impl Iterator<Item = &'a ConstituencyAudit>) -> Sheet {
        let language = self.language;
        let columns = vec![
            Column::from(language.say("Station name")).name().for_people(),
            Column::new("station", language.say("Station")),
            Column::new("unit", language.say("Unit")),
            self.constituency_column(),
            Column::new("draws", language.say("Times drawn")),
            Column::new("ballots", language.say("Ballots")),
            Column::new("finding", language.say("Finding")),
            Column::new("stands", language.say("This count stands")),
            Column::new("differences", language.say("Differences by ballot position")),
            Column::new("line_difference", language.say("Difference in voters who took part")),
            Column::new("board", language.say("Audit board")),
            Column::new("leaf", language.say("Entry")).proof(),
        ];
        let mut rows = Vec::new();
        for audit in audits {
            for sampled in &audit.sample {
                let row = |count, stands| self.build_count_row(audit.constituency, sampled, count, stands);
                rows.push(row(sampled.count.as_ref(), sampled.is_counted()));
                rows.extend(sampled.other_count.as_deref().map(|other| row(Some(other), false)));
            }
        }
        self.sheet(language.say("Sample"), columns, rows)
    }

    fn build_count_row(
        &self,
        constituency: u32,
        sampled: &SampledUnit,
        count: Option<&UnitCount>,
        stands: bool,
    ) -> Vec<Cell> {
        let finding = count.map(|count| count.finding);
        let slug = finding.map_or("not-counted", |finding| finding.slug());
        let differences = count.map(|count| &count.differences).filter(|differences| !differences.is_empty());
        vec![
            self.station(sampled.unit.station),
            sampled.unit.station.into(),
            sampled.unit.unit.into(),
            constituency.into(),
            sampled.draws.into(),
            sampled.ballots.into(),
            Cell::Code(slug.to_owned(), words::finding(self.language, finding).to_owned()),
            count.map(|_| stands).into(),
            differences.map(|all| all.iter().map(i64::to_string).collect::<Vec<_>>().join(" ")).into(),
            count.map(|count| count.line_difference).into(),
            count.map(|count| count.board.join(", ")).into(),
            count.map(|count| count.leaf).into(),
        ]
    }
}
