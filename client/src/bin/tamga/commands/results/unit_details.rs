//! The part of `tamga unit` that says how the unit counts, why its protocol is blocked, and
//! whether its hidden cells are proven.

use serde::Serialize;
use tamga_labels::{ballot, causes};
use tamga_ledger::definition::Definition;
use tamga_ledger::irregularities::Guard;
use tamga_ledger::kinds::Kind;
use tamga_ledger::record::UnitId;
use tamga_ledger::remote::CellStatus;
use tamga_ledger::state::{BlockReason, State};
use tamga_words::Language;

#[derive(Serialize)]
pub(crate) struct UnitCountingDetails {
    has_scanner: bool,
    scanner_failed: bool,
    is_unused: bool,
    /// The first constituency for which the protocol has more ballots than the unit's capacity.
    above_capacity: Option<AboveCapacity>,
    /// Why the hand protocol is blocked, if it is.
    blocked: Option<BlockReason>,
    /// Whether two organisations have confirmed the hand protocol.
    is_confirmed: bool,
    #[serde(skip)]
    can_be_confirmed: bool,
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
    /// Collects a unit's scanner status, capacity and hidden cells. Returns `None` if the ledger records none.
    pub(crate) fn from_state(state: &State, unit: UnitId) -> Option<Self> {
        let hidden_cells = state.definition().constituencies().iter().filter_map(|known| {
            let cell = state.hidden_cell_in_force(unit, known.number)?;
            Some(HiddenCellView { constituency: known.number, ballots: cell.ballots, status: cell.status })
        });
        let blocked = state.block_reason(unit);
        let above_capacity = match blocked {
            Some(BlockReason::AboveCapacity { constituency, ballots, capacity }) => {
                Some(AboveCapacity { constituency, ballots, capacity })
            }
            _ => None,
        };
        state.election()?.has_kind(Kind::CellProof).then(|| Self {
            has_scanner: state.has_scanner(unit),
            scanner_failed: state.scanner_failed(unit),
            is_unused: state.is_unused(unit),
            above_capacity,
            blocked,
            is_confirmed: state.is_confirmed(unit),
            can_be_confirmed: match blocked {
                Some(reason) => state.enforces(Guard::SurplusBallots) && reason != BlockReason::HardRelation,
                None => hidden_cells.clone().any(|cell| state.cell_awaits_confirmation(unit, cell.constituency)),
            },
            hidden_cells: hidden_cells.collect(),
        })
    }

    pub(crate) fn text(&self, definition: &Definition, language: Language) -> String {
        let facts = [
            (!self.has_scanner, language.say("has no ballot scanner and counts by hand only")),
            (self.scanner_failed, language.say("its ballot scanner has failed")),
            (self.is_unused, language.say("was not used and has no ballots")),
            (self.is_confirmed, language.say("Two organisations have checked the paper and confirmed this protocol.")),
        ];
        let mut lines: Vec<String> =
            facts.iter().filter(|(applies, _)| *applies).map(|(_, text)| (*text).to_owned()).collect();
        lines.extend(self.blocked.map(|reason| causes::block(definition, reason, language)));
        if self.above_capacity.is_some() {
            lines.push(language.say("It needs a correction, or an act that raises the capacity.").to_owned());
        }
        if self.can_be_confirmed {
            lines.push(tamga_words::results::remedy("confirmation", language).to_owned());
        }
        for HiddenCellView { constituency, ballots, status } in &self.hidden_cells {
            let status = match status {
                CellStatus::Proven => language.say("proven"),
                CellStatus::Unproven => language.say("NOT PROVEN"),
                CellStatus::Complained => language.say("a holder's share is invalid, so it needs a new proof"),
            };
            let what = match ballot::is_single_contest(definition) {
                true => language.say("hidden ballots").to_owned(),
                false => format!("{} {constituency}", language.say("hidden, constituency")),
            };
            lines.push(format!("{what}: {ballots}, {status}"));
        }
        lines.iter().map(|line| format!("  {line}\n")).collect()
    }
}
