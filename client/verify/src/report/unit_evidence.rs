//! A unit's assessment and table of accounts, for every output that shows the unit or one of its protocols.

use tamga_labels::assessment::table::AccountTable;
use tamga_labels::assessment::{EvidenceFormatter, terms};
use tamga_ledger::assessment::{Standing, UnitAssessment};
use tamga_ledger::definition::Definition;
use tamga_ledger::record::UnitId;
use tamga_ledger::results::Results;
use tamga_ledger::state::{ProtocolInForce, State};
use tamga_words::Language;

/// A unit's assessment, with the state that words it.
#[derive(Debug)]
pub struct UnitEvidence<'a> {
    state: &'a State,
    /// How the unit's accounts compare.
    pub assessment: UnitAssessment,
    /// The standing of the contest whose counts the unit shows.
    standing: Standing,
    /// Whether the reader asked about a protocol that is not in force.
    is_about_other_protocol: bool,
}

impl<'a> UnitEvidence<'a> {
    /// Assesses a unit of an audited ledger. Returns `None` if there is no such unit.
    #[must_use]
    pub fn new(state: &'a State, unit: UnitId) -> Option<Self> {
        let all = Results::new(state);
        let assessment = all.unit(unit)?.clone();
        let standing =
            all.contest(assessment.constituency).map_or(Standing::Incomplete, |(contest, _)| contest.standing);
        Some(Self { state, assessment, standing, is_about_other_protocol: false })
    }

    /// Notes that the reader asked about the protocol at `leaf`.
    #[must_use]
    pub fn about_protocol(self, leaf: u64) -> Self {
        let is_about_other_protocol = self.list_protocols().all(|protocol| protocol.leaf != leaf);
        Self { is_about_other_protocol, ..self }
    }

    /// Returns the names of the election's candidates and places.
    #[must_use]
    pub fn definition(&self) -> &Definition {
        self.state.definition()
    }

    fn list_protocols(&self) -> impl Iterator<Item = &ProtocolInForce> {
        self.state.unit(self.assessment.unit).into_iter().flat_map(|unit| unit.protocols.iter().flatten())
    }

    /// Returns whether the figures must not be shown as if nothing were wrong.
    #[must_use]
    pub(crate) fn is_alarming(&self) -> bool {
        let unit = &self.assessment;
        unit.needs_attention || unit.is_annulled || self.is_about_other_protocol || self.standing >= Standing::Disputed
    }

    /// Says why the figures do not count. A headline that calls them verified must say this too.
    #[must_use]
    pub fn list_caveats(&self, language: Language) -> Vec<&'static str> {
        let caveats = [
            self.is_about_other_protocol.then(|| language.say("This protocol is not in force.")),
            self.assessment.is_annulled.then(|| language.say("An act in force annuls the vote here.")),
        ];
        caveats.into_iter().flatten().collect()
    }

    /// Says how the accounts compare, with the most important statement first.
    #[must_use]
    pub fn describe(&self, language: Language) -> Vec<String> {
        let wording = EvidenceFormatter::from_state(self.state, language);
        let unit = &self.assessment;
        let warning = terms::warning(self.standing, language).map(|warning| format!("{warning}."));
        let headings = self.list_caveats(language).into_iter().chain(wording.unit_heading(unit)).map(str::to_owned);
        headings.chain(wording.describe_unit(unit)).chain(warning).chain(wording.describe_omissions(unit)).collect()
    }

    /// Lays out the accounts. The protocols in force also show the lines of their form.
    #[must_use]
    pub fn build_table(&self, language: Language) -> AccountTable<'_> {
        let mut table = AccountTable::from_unit(EvidenceFormatter::from_state(self.state, language), &self.assessment);
        for column in &mut table.columns {
            if let Some(protocol) = self.list_protocols().find(|protocol| Some(protocol.leaf) == column.leaf) {
                column.lines.clone_from(&protocol.lines);
            }
        }
        table
    }

    /// Renders the statements and the table as lines of text.
    #[must_use]
    pub fn render_text(&self, language: Language) -> Vec<String> {
        let mut lines = self.describe(language);
        let table = self.build_table(language).render_text();
        if !table.is_empty() {
            lines.push(String::new());
            lines.extend(table);
        }
        lines
    }

    /// Says what a protocol's receipt cannot show if it is verified alone.
    #[must_use]
    pub const fn describe_absence(language: Language) -> &'static str {
        language.say(
            "The figures were not compared with other evidence, and later entries may have replaced or annulled \
             them. To see that, with the candidates' names, add --ledger LEDGER to tamga verify.",
        )
    }
}
