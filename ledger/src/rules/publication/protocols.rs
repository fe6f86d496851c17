//! The checks and flags of a protocol that the commission signs. [`crate::rules::protocols`] judges the rest as usual.
//!
//! A protocol with too few ballots to show has one cell, which states their number. Nobody can ever open that cell, so
//! it commits to nothing.

use crate::ids::Maybe;
use crate::kinds::{Basis, Cell, Form, LineValue, Protocol, ProtocolBasis};
use crate::record::UnitId;
use crate::rules::denial::{Denial, require};
use crate::rules::protocols::{ballot_count, count_ballots};
use crate::state::{CellSum, Legal, ProtocolInForce, State};
use crate::verdict::{Flag, FlagCode, Refusal};

impl State {
    /// Returns the body of the commission's protocol for a station. If the counts may not be shown, they are left out,
    /// and so are the lines that could reveal them. A hand count is a recount if an act in `legal` orders one.
    ///
    /// The caller adds the scan and the reason for a correction, and waits for the end of the embargo.
    #[must_use]
    pub fn build_protocol(
        &self,
        station: u32,
        basis: Basis,
        form: &Form,
        mut lines: Vec<LineValue>,
        mut counts: Vec<u64>,
        legal: &Legal,
    ) -> Protocol {
        let ballots = count_ballots(&counts);
        let mut cells = Vec::new();
        if !self.may_show(ballots) {
            counts.clear();
            lines.iter_mut().filter(|line| self.may_disclose(&line.code)).for_each(|line| line.value = 0);
            let home = self.definition.shown_constituency(station);
            cells.push(withheld_cell(home, ballots.try_into().unwrap_or(u32::MAX)));
        }
        let mut orders = legal.recounts.range(UnitId { station, unit: 0 }..=UnitId { station, unit: u32::MAX });
        let basis = match basis {
            Basis::Machine => ProtocolBasis::Machine,
            Basis::Hand if orders.next().is_some() => ProtocolBasis::Recount,
            Basis::Hand => ProtocolBasis::Hand,
        };
        Protocol {
            form: form.code.clone(),
            form_version: form.version,
            basis: basis.code(),
            lines,
            counts,
            cells,
            seals: Vec::new(),
            present: Vec::new(),
            dissenting: Vec::new(),
            explanation: 0,
            scan: Maybe(None),
            closing_salt: Maybe(None),
        }
    }

    /// Returns whether the protocol that `body` would replace already has the same figures.
    #[must_use]
    pub fn has_figures(&self, unit: UnitId, body: &Protocol) -> bool {
        let in_force = body.basis.known().and_then(|basis| self.unit(unit)?.protocol(basis.side()));
        in_force.is_some_and(|protocol| {
            protocol.lines == body.lines
                && protocol.counts == body.counts
                && protocol.cells.values().map(|(ballots, _)| *ballots).eq(body.cells.iter().map(|cell| cell.papers))
        })
    }

    /// Checks that counts have no votes "against all" unless the ballot offers that. No page would show them.
    pub(super) fn check_against_all(&self, counts: &[u64]) -> Result<(), Denial> {
        require(self.definition.offers_against_all() || matches!(counts, [] | [.., 0, _]), "counts")
    }
}

fn withheld_cell(constituency: u32, papers: u32) -> Cell {
    Cell { constituency, papers, commitment: CellSum::empty().commitment }
}

/// Checks that a protocol either shows its counts or has too few ballots to show them.
pub(in crate::rules) fn check_counts(state: &State, body: &Protocol, home: u32) -> Result<(), Denial> {
    require(body.basis != ProtocolBasis::Transcribed, "basis")?;
    state.check_against_all(&body.counts)?;
    let is_valid = match (&body.counts[..], &body.cells[..]) {
        ([], [cell]) => *cell == withheld_cell(home, cell.papers) && !state.may_show(cell.papers.into()),
        (counts, cells) => !counts.is_empty() && cells.is_empty(),
    };
    if is_valid { Ok(()) } else { Err(Refusal::CellsInvalid.into()) }
}

/// Flags a protocol with more ballots than it has voters, or than its station's ceiling. Fewer ballots than voters are
/// normal, because a voter may take the ballot away.
pub(in crate::rules) fn size_flags(state: &State, unit: UnitId, body: &Protocol) -> Vec<Flag> {
    let limits = [
        (FlagCode::SurplusBallots, state.definition.stated_voters(&body.lines)),
        (FlagCode::AboveCeiling, Some(state.ceiling_in_force(unit))),
    ];
    let ballots = ballot_count(body);
    limits.into_iter().filter_map(|(kind, limit)| Some(kind.with(limit.filter(|limit| ballots > *limit)?))).collect()
}

impl ProtocolInForce {
    /// Returns whether the protocol has neither ballots nor an electorate, as that of a closed station.
    #[must_use]
    pub fn has_only_zeros(&self) -> bool {
        self.lines.iter().all(|line| line.value == 0)
            && self.counts.iter().all(|count| *count == 0)
            && self.cells.values().all(|(ballots, _)| *ballots == 0)
    }
}
