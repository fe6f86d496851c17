//! The part of `tamga unit` that rules version 4 adds: how the unit counts, and whether its hidden cells are proven.

use serde::Serialize;
use tamga_ledger::record::UnitId;
use tamga_ledger::remote::CellStatus;
use tamga_ledger::state::{BlockReason, State};
use tamga_words::{Language, say};

#[derive(Serialize)]
pub(crate) struct UnitCountingDetails {
    has_scanner: bool,
    scanner_failed: bool,
    is_unused: bool,
    /// The first constituency for which the protocol has more ballots than the unit's capacity.
    above_capacity: Option<AboveCapacity>,
    hidden_cells: Vec<HiddenCellView>,
}

#[derive(Serialize)]
struct AboveCapacity {
    constituency: u32,
    ballots: u64,
    capacity: u64,
}

#[derive(Serialize)]
struct HiddenCellView {
    constituency: u32,
    ballots: u32,
    status: CellStatus,
}

impl UnitCountingDetails {
    /// Collects a unit's scanner status, capacity and hidden cells. Returns `None` before rules version 4.
    pub(crate) fn from_state(state: &State, unit: UnitId) -> Option<Self> {
        let hidden_cells = state.definition().constituencies().iter().filter_map(|known| {
            let cell = state.hidden_cell_in_force(unit, known.number)?;
            Some(HiddenCellView { constituency: known.number, ballots: cell.ballots, status: cell.status })
        });
        let above_capacity = match state.block_reason(unit) {
            Some(BlockReason::AboveCapacity { constituency, ballots, capacity }) => {
                Some(AboveCapacity { constituency, ballots, capacity })
            }
            _ => None,
        };
        (state.rules() >= 4).then(|| Self {
            has_scanner: state.has_scanner(unit),
            scanner_failed: state.scanner_failed(unit),
            is_unused: state.is_unused(unit),
            above_capacity,
            hidden_cells: hidden_cells.collect(),
        })
    }

    pub(crate) fn text(&self, is_single_office: bool, language: Language) -> String {
        let facts = [
            (!self.has_scanner, language.say("has no ballot scanner and counts by hand only")),
            (self.scanner_failed, language.say("its ballot scanner has failed")),
            (self.is_unused, language.say("was not used and has no ballots")),
        ];
        let mut lines: Vec<String> =
            facts.iter().filter(|(applies, _)| *applies).map(|(_, text)| (*text).to_owned()).collect();
        if let Some(AboveCapacity { constituency, ballots, capacity }) = self.above_capacity {
            lines.push(match is_single_office {
                true => say!(
                    language,
                    "BLOCKED: {ballots} ballots, but a capacity of {capacity}. It needs a correction, or an act that \
                     raises the capacity",
                    ballots,
                    capacity
                ),
                false => say!(
                    language,
                    "BLOCKED: {ballots} ballots for constituency {constituency}, but a capacity of {capacity}. It needs \
                     a correction, or an act that raises the capacity",
                    ballots,
                    constituency,
                    capacity
                ),
            });
        }
        for HiddenCellView { constituency, ballots, status } in &self.hidden_cells {
            let status = match status {
                CellStatus::Proven => language.say("proven"),
                CellStatus::Unproven => language.say("NOT PROVEN"),
                CellStatus::Complained => language.say("a holder's share is invalid, so it needs a new proof"),
            };
            let what = match is_single_office {
                true => language.say("hidden ballots").to_owned(),
                false => format!("{} {constituency}", language.say("hidden, constituency")),
            };
            lines.push(format!("{what}: {ballots}, {status}"));
        }
        lines.iter().map(|line| format!("  {line}\n")).collect()
    }
}
