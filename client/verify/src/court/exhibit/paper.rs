//! One paper: how it compares with the protocol in force, and what the ledger's checks say about its own figures.
//!
//! The figures of a hidden count are dropped here, so that no later step can print them or a total that reveals them.

use serde::Serialize;
use std::cmp::Reverse;
use std::collections::BTreeMap;
use tamga_labels::places::{unit_code, unit_title};
use tamga_ledger::definition::Definition;
use tamga_ledger::kinds::{Basis, Form, LineValue};
use tamga_ledger::record::UnitId;
use tamga_ledger::results::{CompletePaper, PaperFault, PaperProtocol};
use tamga_ledger::state::{ProtocolInForce, State};
use tamga_words::{Language, say};

/// How a paper compares with its unit's hand protocol in force.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize)]
#[serde(rename_all = "kebab-case")]
pub(super) enum Finding {
    Differs,
    /// The ledger has no hand protocol of the unit.
    NoProtocol,
    /// The count is hidden, and nothing that could be compared differs.
    Hidden,
    /// The paper gives no votes, and none of its lines differs.
    NoVotes,
    Agrees,
}

/// Why a paper does not enter the outcome.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize)]
#[serde(rename_all = "kebab-case")]
pub(super) enum Omission {
    /// No honest count can have the paper's figures.
    Impossible,
    /// The paper lacks figures, and the ledger has none that fit the others.
    Incomplete,
}

/// A paper without its hidden figures, and its comparison with the ledger.
#[derive(Debug, Serialize)]
pub(super) struct ExaminedPaper {
    /// The counts have an item for each ballot position, and none if they are hidden.
    #[serde(skip)]
    pub(super) figures: PaperProtocol,
    /// The unit's name, as the report prints it.
    pub(super) station: String,
    /// The paper's number among those of its unit, in the order given. `None` if it is the only one.
    pub(super) copy: Option<usize>,
    pub(super) finding: Finding,
    pub(super) faults: Vec<PaperFault>,
    pub(super) omission: Option<Omission>,
    /// Whether the paper shows votes that must not be printed.
    pub(super) has_hidden_votes: bool,
    /// Whether a picture of the paper may show hidden votes, even if they were not typed.
    #[serde(skip)]
    pub(super) is_picture_secret: bool,
    /// Whether the protocol in force supplies figures that the paper lacks.
    pub(super) has_gaps: bool,
    /// Whether the paper's own figures break a control relation of the form.
    is_inconsistent: bool,
    /// The protocol that the paper would put in force. `None` if it is omitted, or says nothing about the votes.
    #[serde(skip)]
    pub(super) supposed: Option<CompletePaper>,
    /// The sum of the differences in the counts.
    #[serde(skip)]
    difference: u64,
}

/// Examines each distinct paper. Impossible ones come first, then the others by finding and by size of difference.
pub(super) fn examine(papers: &[PaperProtocol], form: &Form, state: &State) -> Vec<ExaminedPaper> {
    let mut by_unit: BTreeMap<UnitId, Vec<PaperProtocol>> = BTreeMap::new();
    for paper in papers.iter().map(|paper| paper.without_hidden_votes(state, form)) {
        let own = by_unit.entry(paper.unit).or_default();
        if !own.contains(&paper) {
            own.push(paper);
        }
    }
    let mut examined = Vec::new();
    for own in by_unit.into_values() {
        let has_several = own.len() > 1;
        let numbered = own.into_iter().zip(1..).map(|(paper, copy)| (paper, has_several.then_some(copy)));
        examined.extend(numbered.map(|(paper, copy)| ExaminedPaper::new(paper, copy, form, state)));
    }
    examined.sort_by_key(|paper| (!paper.is_impossible(), paper.finding, Reverse(paper.difference)));
    examined
}

impl ExaminedPaper {
    fn new(figures: PaperProtocol, copy: Option<usize>, form: &Form, state: &State) -> Self {
        let unit = figures.unit;
        let recorded = state.unit(unit);
        let in_force = recorded.and_then(|unit| unit.protocol(Basis::Hand));
        let published = in_force.map_or(&[][..], |protocol| &protocol.counts);
        let differences =
            figures.counts.iter().zip(published).filter_map(|(own, other)| Some(own.as_ref()?.abs_diff(*other)));
        let difference = differences.fold(0, u64::saturating_add);
        let differs = |protocol: &ProtocolInForce| {
            let line_differs = |own: &LineValue| protocol.lines.iter().any(|one| one.code == own.code && one != own);
            let pile_differs = |(number, ballots): (&u32, &u64)| state.hand_ballots(unit, *number) != Some(*ballots);
            difference > 0 || figures.lines.iter().any(line_differs) || figures.hidden_ballots.iter().any(pile_differs)
        };
        let has_votes = figures.counts.iter().any(Option::is_some) || !figures.hidden_ballots.is_empty();
        let has_hidden_votes = figures.counts.is_empty() || !figures.hidden_ballots.is_empty();
        let finding = match in_force {
            None => Finding::NoProtocol,
            Some(protocol) if differs(protocol) => Finding::Differs,
            Some(_) if has_hidden_votes => Finding::Hidden,
            Some(_) if !has_votes => Finding::NoVotes,
            Some(_) => Finding::Agrees,
        };

        let faults = figures.find_faults(state, form);
        // A paper without votes must not confirm the ledger's.
        let is_claim = has_votes || finding <= Finding::NoProtocol;
        let supposed = figures.complete(state, form).filter(|_| is_claim);
        let omission = match faults.iter().any(PaperFault::is_impossible) {
            true => Some(Omission::Impossible),
            false => (is_claim && supposed.is_none()).then_some(Omission::Incomplete),
        };
        let is_whole =
            !figures.counts.contains(&None) && (figures.counts.is_empty() || form.lines.len() == figures.lines.len());
        Self {
            station: unit_code(state.definition(), unit),
            copy,
            finding,
            omission,
            has_hidden_votes,
            is_picture_secret: has_hidden_votes
                || recorded.is_some_and(|unit| unit.identified_remote > 0)
                || in_force.is_some_and(|protocol| protocol.cells.values().any(|(ballots, _)| *ballots > 0)),
            has_gaps: supposed.is_some() && !is_whole,
            is_inconsistent: faults.iter().any(|fault| matches!(fault, PaperFault::Relation { .. })),
            faults,
            supposed,
            difference,
            figures,
        }
    }

    pub(super) const fn unit(&self) -> UnitId {
        self.figures.unit
    }

    pub(super) fn is_impossible(&self) -> bool {
        self.omission == Some(Omission::Impossible)
    }

    /// Names the paper at the start of a sentence: its unit, and its number if the unit has several.
    pub(super) fn name(&self, definition: &Definition, language: Language) -> String {
        let station = unit_title(definition, self.unit(), language);
        match self.copy {
            Some(copy) => say!(language, "{station}, paper {copy}", station, copy),
            None => station,
        }
    }
}
