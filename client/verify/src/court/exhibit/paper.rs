//! One paper, and what comparing it with the protocol in force shows.
//!
//! The figures of a hidden count are dropped here, so that no later step can print them or a total that reveals them.

use serde::Serialize;
use std::cmp::Reverse;
use std::collections::BTreeMap;
use tamga_ledger::judge::{Disclosure, broken_relations};
use tamga_ledger::kinds::{Basis, Constituency, Form, LineValue};
use tamga_ledger::record::UnitId;
use tamga_ledger::state::{ProtocolInForce, State};
use tamga_ledger::tally::SupposedProtocol;

/// The figures that somebody has read from a paper protocol.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct PaperProtocol {
    /// The unit whose protocol it is.
    pub unit: UnitId,
    /// The lines of the form that were given.
    pub lines: Vec<LineValue>,
    /// The counts by ballot position, or none. `None` marks a count that is illegible or was not given.
    pub counts: Vec<Option<u64>>,
    /// The number of ballots for each other constituency whose votes the paper shows.
    pub remote_ballots: BTreeMap<u32, u64>,
}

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
    /// Another paper of the unit has other figures.
    Conflict,
    /// The paper lacks figures, and the ledger has no protocol that could supply them.
    Incomplete,
}

/// A paper without its hidden figures, and its comparison with the ledger.
#[derive(Debug, Serialize)]
pub(super) struct ExaminedPaper {
    #[serde(skip)]
    pub(super) unit: UnitId,
    /// The unit's name, as the report prints it.
    pub(super) station: String,
    pub(super) finding: Finding,
    pub(super) omission: Option<Omission>,
    #[serde(skip)]
    pub(super) lines: Vec<LineValue>,
    /// The counts, one for each ballot position. Empty if they are hidden.
    #[serde(skip)]
    pub(super) counts: Vec<Option<u64>>,
    /// Whether the paper shows votes that must not be printed.
    pub(super) has_hidden_votes: bool,
    /// Whether a picture of the paper may show hidden votes, even if they were not typed.
    #[serde(skip)]
    pub(super) is_picture_secret: bool,
    /// Whether the protocol in force supplies figures that the paper lacks.
    pub(super) has_gaps: bool,
    /// Whether the paper's own figures break a control relation of the form.
    pub(super) is_inconsistent: bool,
    /// The figures that replace the protocol in force. `None` if the paper changes nothing, or is omitted.
    #[serde(skip)]
    pub(super) supposed: Option<SupposedProtocol>,
    /// The sum of the differences in the counts.
    #[serde(skip)]
    difference: u64,
}

/// Examines each distinct paper. The result is ordered by finding, and then by the size of the difference.
pub(super) fn examine(papers: &[PaperProtocol], form: &Form, state: &State) -> Vec<ExaminedPaper> {
    let mut by_unit: BTreeMap<UnitId, Vec<&PaperProtocol>> = BTreeMap::new();
    for paper in papers {
        let own = by_unit.entry(paper.unit).or_default();
        if !own.contains(&paper) {
            own.push(paper);
        }
    }
    let mut examined = Vec::new();
    for own in by_unit.values() {
        for paper in own {
            let mut one = ExaminedPaper::new(paper, form, state);
            if own.len() > 1 {
                one.omission = Some(Omission::Conflict);
                one.supposed = None;
            }
            examined.push(one);
        }
    }
    examined.sort_by_key(|paper| (paper.finding, Reverse(paper.difference)));
    examined
}

fn add_up(counts: impl IntoIterator<Item = u64>) -> u64 {
    counts.into_iter().fold(0, u64::saturating_add)
}

/// Returns a protocol's number of hidden ballots for a constituency.
fn count_hidden(protocol: &ProtocolInForce, constituency: u32) -> u64 {
    protocol.cells.get(&constituency).map_or(0, |(ballots, _)| u64::from(*ballots))
}

impl ExaminedPaper {
    fn new(paper: &PaperProtocol, form: &Form, state: &State) -> Self {
        let definition = state.definition();
        let home = definition.shown_constituency(paper.unit.station);
        let recorded = state.unit(paper.unit);
        let in_force = recorded.and_then(|unit| unit.protocol(Basis::Hand));
        let published = in_force.map_or(&[][..], |protocol| &protocol.counts);
        let mut counts = paper.counts.clone();
        counts.resize(definition.constituency(home).map_or(0, Constituency::positions), None);
        let has_votes = counts.iter().any(Option::is_some);
        let is_whole = counts.iter().all(Option::is_some);
        let filled: Vec<u64> =
            counts.iter().enumerate().map(|(place, own)| own.or(published.get(place).copied()).unwrap_or(0)).collect();
        let ballots = add_up(filled.iter().copied());
        let is_hidden = (in_force.is_some() && published.is_empty()) || (has_votes && !state.may_show(ballots));

        let discloses = |code: &str| form.lines.iter().any(|line| line.code == code && line.discloses.is_true());
        let mut lines = paper.lines.clone();
        lines.retain(|line| !(is_hidden && discloses(&line.code)));
        let mut hidden_ballots = paper.remote_ballots.clone();
        if is_hidden && has_votes {
            let at_least = in_force.filter(|_| !is_whole).map_or(0, |protocol| count_hidden(protocol, home));
            hidden_ballots.insert(home, ballots.max(at_least));
        }
        let has_hidden_votes = is_hidden || !hidden_ballots.is_empty();
        let difference = add_up(filled.iter().zip(published).map(|(own, other)| own.abs_diff(*other)));
        let differs = |protocol: &ProtocolInForce| {
            let line_differs = |own: &LineValue| protocol.lines.iter().any(|one| one.code == own.code && one != own);
            difference > 0
                || lines.iter().any(line_differs)
                || hidden_ballots.iter().any(|(number, ballots)| *ballots != count_hidden(protocol, *number))
        };
        let finding = match in_force {
            None => Finding::NoProtocol,
            Some(protocol) if differs(protocol) => Finding::Differs,
            Some(_) if has_hidden_votes => Finding::Hidden,
            Some(_) if !has_votes => Finding::NoVotes,
            Some(_) => Finding::Agrees,
        };

        // Without the visitors' ballots, a paper would make them vanish from other constituencies.
        let visitors = recorded.map_or(0, |unit| u64::from(unit.identified_remote));
        let has_visitors = add_up(paper.remote_ballots.values().copied()) >= visitors;
        let has_lines = form.lines.iter().all(|line| paper.lines.iter().any(|own| own.code == line.code));
        let omission = (in_force.is_none() && !(is_whole && has_lines && has_visitors)).then_some(Omission::Incomplete);
        let is_inconsistent = is_whole
            && has_lines
            && !is_hidden
            && !broken_relations(form, &lines, &Disclosure::from_counts(&filled)).is_empty();
        let supposed = SupposedProtocol {
            unit: paper.unit,
            lines: lines.clone(),
            counts: if is_hidden { Vec::new() } else { filled },
            hidden_ballots: hidden_ballots
                .into_iter()
                .map(|(number, ballots)| (number, u32::try_from(ballots).unwrap_or(u32::MAX)))
                .collect(),
        };
        Self {
            unit: paper.unit,
            station: tamga_labels::places::unit_code(definition, paper.unit),
            finding,
            omission,
            lines,
            has_hidden_votes,
            is_picture_secret: has_hidden_votes
                || visitors > 0
                || in_force.is_some_and(|protocol| protocol.cells.values().any(|(ballots, _)| *ballots > 0)),
            has_gaps: in_force.is_some() && !is_hidden && !(is_whole && has_lines),
            is_inconsistent,
            supposed: (omission.is_none() && (has_votes || has_hidden_votes || finding == Finding::Differs))
                .then_some(supposed),
            counts: if is_hidden { Vec::new() } else { counts },
            difference: if is_hidden { 0 } else { difference },
        }
    }
}
