//! Tests a paper protocol that somebody presents against the limits that a recorded one must meet. No verdict reads
//! this file.

use super::ballots::{Cell, CellSum};
use super::definition::{Constituency, Form};
use super::protocols::{Disclosure, LineValue, Protocol, ProtocolBasis, ProtocolInForce, count_ballots};
use crate::forms::{self, Operand};
use crate::ids::Maybe;
use crate::record::UnitId;
use crate::state::State;
use serde::Serialize;
use std::collections::BTreeMap;

/// The figures that somebody has read from a paper protocol.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct PaperProtocol {
    /// The unit whose protocol it is.
    pub unit: UnitId,
    /// The lines of the form that were given.
    pub lines: Vec<LineValue>,
    /// The counts by ballot position, or none. `None` marks a count that is illegible or was not given.
    pub counts: Vec<Option<u64>>,
    /// The number of ballots, by constituency, whose votes are on the paper but not in `counts`.
    pub hidden_ballots: BTreeMap<u32, u64>,
}

/// A check that a paper's own figures fail.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize)]
#[serde(rename_all = "kebab-case", tag = "fault")]
#[expect(missing_docs, reason = "each variant explains its fields")]
pub enum PaperFault {
    /// The two sides of the form's control relation with this `index` do not satisfy it.
    Relation { index: usize, left: u64, right: u64, is_hard: bool },
    /// The paper has more `ballots` than it says that `voters` took part.
    AboveVoters { ballots: u64, voters: u64 },
    /// The paper has more `ballots` than the station's `ceiling` allows.
    AboveCeiling { ballots: u64, ceiling: u64 },
    /// The paper has more `ballots` than the `electorate`, which added voters can explain.
    AboveElectorate { ballots: u64, electorate: u64 },
    /// The paper has more `ballots` of a `constituency` than the unit `admitted` voters. Voters who were served offline
    /// can explain that up to the `limit`.
    AboveAdmitted { constituency: u32, ballots: u64, admitted: u64, limit: u64 },
}

impl PaperFault {
    /// Returns whether no honest count can have such figures.
    #[must_use]
    pub const fn is_impossible(&self) -> bool {
        match *self {
            Self::Relation { is_hard, .. } => is_hard,
            Self::AboveVoters { .. } | Self::AboveCeiling { .. } => true,
            Self::AboveElectorate { .. } => false,
            Self::AboveAdmitted { ballots, limit, .. } => ballots > limit,
        }
    }
}

/// A paper that has every figure and is not impossible. Only [`PaperProtocol::complete`] creates one.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct CompletePaper {
    pub(super) unit: UnitId,
    pub(super) body: Protocol,
}

impl PaperProtocol {
    /// Returns the paper without the figures that the ledger would hide, so that no later step can reveal them. The
    /// result has no counts if they are hidden, and otherwise one for each ballot position.
    #[must_use]
    pub fn without_hidden_votes(&self, state: &State, form: &Form) -> Self {
        let home = state.definition.shown_constituency(self.unit.station);
        let in_force = state.hand_protocol(self.unit);
        let mut paper = self.clone();
        paper.counts.resize(state.definition.constituency(home).map_or(0, Constituency::positions), None);
        let has_votes = paper.counts.iter().any(Option::is_some);
        let counts = paper.fill_counts(in_force);
        let ballots = count_ballots(&counts.iter().flatten().copied().collect::<Vec<_>>());
        let is_hidden =
            self.hidden_ballots.contains_key(&home) || in_force.is_some_and(|protocol| protocol.counts.is_empty());
        if is_hidden || (has_votes && !state.may_show(ballots)) {
            let recorded = state.hand_ballots(self.unit, home).filter(|_| counts.contains(&None));
            paper.hidden_ballots.extend(has_votes.then(|| (home, ballots.max(recorded.unwrap_or(0)))));
            paper.lines.retain(|line| form.lines.iter().all(|one| one.code != line.code || one.discloses.is_false()));
            paper.counts.clear();
        }
        paper
    }

    /// Lists the checks that the given figures fail. A check that needs a missing figure is skipped.
    #[must_use]
    pub fn find_faults(&self, state: &State, form: &Form) -> Vec<PaperFault> {
        let mut faults = self.check_relations(form);
        faults.extend(if state.definition.has_roll() { self.check_admissions(state) } else { self.check_size(state) });
        faults
    }

    /// Takes the missing figures from the protocol in force. Returns `None` if it lacks them too, or if the result is
    /// impossible.
    #[must_use]
    pub fn complete(&self, state: &State, form: &Form) -> Option<CompletePaper> {
        let filled = self.without_hidden_votes(state, form).fill_gaps(state, form)?;
        let lines = filled.lines.iter().map(|line| &line.value);
        let mut figures = filled.counts.iter().flatten().chain(lines).chain(filled.hidden_ballots.values());
        if figures.any(|figure| *figure > u64::from(u32::MAX))
            || filled.find_faults(state, form).iter().any(PaperFault::is_impossible)
        {
            return None;
        }
        let body = Protocol {
            form: form.code.clone(),
            form_version: form.version,
            basis: ProtocolBasis::Hand.code(),
            cells: filled.list_cells(state),
            counts: filled.counts.into_iter().flatten().collect(),
            lines: filled.lines,
            seals: Vec::new(),
            present: Vec::new(),
            dissenting: Vec::new(),
            explanation: 0,
            scan: Maybe(None),
            closing_salt: Maybe(None),
        };
        Some(CompletePaper { unit: self.unit, body })
    }

    fn fill_counts(&self, in_force: Option<&ProtocolInForce>) -> Vec<Option<u64>> {
        let fill = |(place, own): (usize, &Option<u64>)| own.or_else(|| in_force?.counts.get(place).copied());
        self.counts.iter().enumerate().map(fill).collect()
    }

    fn fill_gaps(mut self, state: &State, form: &Form) -> Option<Self> {
        let in_force = state.hand_protocol(self.unit);
        self.counts = self.fill_counts(in_force);
        let home = state.definition.shown_constituency(self.unit.station);
        let remote = self.hidden_ballots.iter().filter(|(number, _)| **number != home).map(|(_, ballots)| *ballots);
        // Without the visitors' ballots, a paper would make them vanish from other constituencies.
        let visitors = state.unit(self.unit).map_or(0, |unit| u64::from(unit.identified_remote));
        if self.counts.contains(&None) || (in_force.is_none() && remote.fold(0, u64::saturating_add) < visitors) {
            return None;
        }
        let mut lines = Vec::new();
        for line in &form.lines {
            let mut known = self.lines.iter().chain(in_force.into_iter().flat_map(|protocol| &protocol.lines));
            let is_withheld = self.counts.is_empty() && line.discloses.is_true();
            let value = if is_withheld { 0 } else { known.find(|one| one.code == line.code)?.value };
            lines.push(LineValue { code: line.code.clone(), value });
        }
        Some(Self { lines, ..self })
    }

    /// Returns the hidden cells. One that the paper states gets a commitment that no opened total has, so the results
    /// allow for any votes in it. The others stay as they are.
    fn list_cells(&self, state: &State) -> Vec<Cell> {
        let home = state.definition.shown_constituency(self.unit.station);
        let unknown = CellSum::empty().commitment;
        let is_due = |number: &u32| if *number == home { self.counts.is_empty() } else { state.definition.has_roll() };
        let to_cell = |constituency: u32| {
            let stated = self.hidden_ballots.get(&constituency);
            let stated = stated.map(|ballots| (u32::try_from(*ballots).unwrap_or(u32::MAX), unknown));
            let recorded = || state.hand_protocol(self.unit)?.cells.get(&constituency).copied();
            let (papers, commitment) = stated.or_else(recorded).unwrap_or((0, unknown));
            Cell { constituency, papers, commitment }
        };
        state.definition.constituencies().iter().map(|one| one.number).filter(is_due).map(to_cell).collect()
    }

    fn find_line(&self, code: &str) -> Option<u64> {
        self.lines.iter().find(|line| line.code == code).map(|line| line.value)
    }

    fn check_relations(&self, form: &Form) -> Vec<PaperFault> {
        let counts: Vec<u64> = self.counts.iter().copied().collect::<Option<_>>().unwrap_or_default();
        let is_withheld = |code: &str| {
            self.counts.is_empty() && form.lines.iter().any(|line| line.code == code && line.discloses.is_true())
        };
        let value = |operand: Operand<'_>| match operand {
            Operand::Line(code) => self.find_line(code).filter(|_| !is_withheld(code)),
            _ => Disclosure::from_counts(&counts).figure(operand, &[]),
        };
        let mut faults = Vec::new();
        for (index, relation) in form.relations.iter().enumerate() {
            if let Some(sides) = forms::sides(relation, value).filter(|sides| !forms::holds(relation, *sides)) {
                let [left, right] = [sides.left, sides.right].map(|side| u64::try_from(side).unwrap_or(u64::MAX));
                faults.push(PaperFault::Relation { index, left, right, is_hard: relation.hard.is_true() });
            }
        }
        faults
    }

    /// Returns the fewest ballots that the paper has for a constituency.
    fn count_pile(&self, state: &State, constituency: u32) -> u64 {
        let is_home = constituency == state.definition.shown_constituency(self.unit.station);
        let shown = self.counts.iter().flatten().filter(|_| is_home);
        shown.chain(self.hidden_ballots.get(&constituency)).copied().fold(0, u64::saturating_add)
    }

    /// Returns the ballots that two organisations have found in the unit, which no limit can call impossible.
    fn count_confirmed(&self, state: &State, constituency: u32) -> u64 {
        state.hand_ballots(self.unit, constituency).filter(|_| state.is_confirmed(self.unit)).unwrap_or(0)
    }

    fn check_size(&self, state: &State) -> Vec<PaperFault> {
        let definition = &state.definition;
        let Some(settings) = definition.protocols_only() else { return Vec::new() };
        let home = definition.shown_constituency(self.unit.station);
        let ballots = self.count_pile(state, home);
        let is_given = |codes: &[String]| codes.iter().all(|code| self.find_line(code).is_some());
        let is_confirmed = ballots <= self.count_confirmed(state, home);
        let recorded = state.hand_protocol(self.unit).and_then(|protocol| definition.stated_voters(&protocol.lines));
        let voters = definition.stated_voters(&self.lines).filter(|_| is_given(&settings.took_part_lines));
        let voters = voters.filter(|voters| ballots > *voters && !(is_confirmed && recorded == Some(*voters)));
        let ceiling = state.ceiling_in_force(self.unit);
        let stated = definition.stated_electorate(&self.lines).filter(|_| is_given(&settings.electorate_lines));
        let electorate = stated.unwrap_or_else(|| definition.electorate(self.unit.station));

        let mut faults = Vec::from_iter(voters.map(|voters| PaperFault::AboveVoters { ballots, voters }));
        if ballots > ceiling && !is_confirmed {
            faults.push(PaperFault::AboveCeiling { ballots, ceiling });
        } else if (1..ballots).contains(&electorate) {
            faults.push(PaperFault::AboveElectorate { ballots, electorate });
        }
        faults
    }

    fn check_admissions(&self, state: &State) -> Vec<PaperFault> {
        let unit = self.unit;
        let recorded = state.unit(unit);
        let has_closed = recorded.is_some_and(|recorded| recorded.closing.is_some());
        let has_voter_list = state.roll(unit.station).is_some_and(|roll| roll.total() > 0);
        let check = |constituency: u32| {
            let ballots = self.count_pile(state, constituency);
            let identified = recorded.map_or(0, |recorded| recorded.identified());
            let admitted = state.admitted_voters(unit, constituency).unwrap_or(identified);
            // A unit that fell silent may have served its whole roll on paper.
            let limit = match (state.capacity(unit, constituency), state.definition.ceiling(unit.station)) {
                (Some(capacity), _) if has_closed => capacity,
                (Some(_), _) if has_voter_list => state.ballots_max(unit, constituency),
                (None, _) if has_voter_list => identified + state.unrecorded_voters_max(unit),
                (_, 0) => u64::from(u32::MAX),
                (_, ceiling) => ceiling.max(admitted),
            };
            let is_above = ballots > admitted.max(self.count_confirmed(state, constituency));
            is_above.then_some(PaperFault::AboveAdmitted { constituency, ballots, admitted, limit })
        };
        state.definition.constituencies().iter().filter_map(|one| check(one.number)).collect()
    }
}
