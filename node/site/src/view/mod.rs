//! Everything that the public sees at the last published checkpoint, as a single value.
//!
//! | file | purpose |
//! |---|---|
//! | `assessed` | the assessment of each contest and unit |
//! | `changed_rows` | replaces the rows of the stations that have changed |
//! | `compute` | computes a [`View`] from the judging state at a pending checkpoint |
//! | `decisions` | acts, cases and summary tables |
//! | `equipment` | equipment in custody, by item and by unit |
//! | `machine_counts` | the scanners' counts, from openings or protocols, compared with the hand counts |
//! | `notes` | unusual figures and keys that no verdict flags |
//! | `supplement`, `unit_details` | [`Supplement`]: certain results, territories, releases, details of units |
//! | `turnouts` | the voters and the roll of each place, as one value |
//!
//! A view is a pure function of the entries below its size.

mod assessed;
mod changed_rows;
mod compute;
mod decisions;
mod equipment;
mod machine_counts;
mod notes;
mod supplement;
mod turnouts;
mod unit_details;

pub use compute::Views;
pub use decisions::{ActView, CaseView, DecisionSubject, Decisions, TableView, Unequal};
pub use equipment::{PieceView, UnitEquipment};
pub(crate) use notes::{Note, StationNote};
pub use supplement::{HolderView, HoldersView, HomeTurnout, ReleaseStage, ReleaseView, Supplement, TotalView};
pub(crate) use turnouts::{TerritoryTurnout, TurnoutFigure, TurnoutPoint};
pub use unit_details::{HiddenCells, NoticeView, Scanner, UnitDetailsView};

use std::collections::BTreeMap;
use std::collections::BTreeSet;
use std::sync::Arc;

use serde::{Deserialize, Serialize};
use tamga_ledger::balance::{BalanceCheck, Discrepancy};
use tamga_ledger::kinds::{Counters, LineValue, OfficialHour, ProtocolBasis};
use tamga_ledger::record::UnitId;
use tamga_ledger::state::{Collision, Counts, HourCount, UnitStatus};
use tamga_ledger::tally::ElectionFigures;
use tamga_ledger::tree::{TreeHead, TreeSize};

/// The public figures at one ledger size. They are a pure function of the entries up to that size.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct View {
    /// The tree size and roots that this view describes.
    pub head: TreeHead,
    /// The ledger time of the last entry, in Unix milliseconds.
    pub time_ms: u64,
    /// The turnout at each official reporting hour.
    pub turnout: Turnout,
    /// The vote counts, and the effect of the acts in force.
    pub results: Arc<ElectionFigures>,
    /// The legal acts, cases (such as complaints) and summary tables.
    #[serde(default)]
    pub decisions: Arc<Decisions>,
    /// The equipment items, in the order in which they were added to the inventory.
    #[serde(default)]
    pub equipment: Arc<Vec<Arc<PieceView>>>,
    /// The figures of each unit, in ascending order of id.
    pub units: Vec<Arc<UnitView>>,
    /// Counters that summarise the whole ledger, such as the number of entries of each kind.
    pub counts: Counts,
    /// The number of registered keys.
    pub keys: u64,
    /// Whether the ledger includes the Voting seal. After that seal, the confidential bodies that contain voters' tags
    /// are public.
    pub voting_sealed: bool,
    /// The deadline for the Roll seal, in Unix milliseconds. This is when the first polling station opens. `None` if
    /// the roll is already sealed or the rules set no such deadline (docs/reference/RULES.md §8).
    #[serde(default)]
    pub roll_due_ms: Option<u64>,
    /// If computing the current figures failed, the ledger size at which they were last computed successfully. In that
    /// case, the turnout, results, decisions, equipment and units are as of this older size. All other fields are
    /// current as of [`View::head`].
    #[serde(default)]
    pub figures_of: Option<TreeSize>,
    /// The contests' results and statuses, the territories and the details of units. Files store it beside the other
    /// fields, so it is not serialised with them.
    #[serde(skip)]
    pub supplement: Arc<Supplement>,
}

/// The site starts warning about a missing Roll seal this many milliseconds before the first station opens.
const ROLL_DUE_SHOWN_MS: u64 = 48 * 3_600_000;

impl View {
    /// Returns whether the Roll seal is missing and its deadline is near or has passed. No polling station can open
    /// without that seal.
    #[must_use]
    pub fn is_roll_due(&self, now_ms: u64) -> bool {
        self.roll_due_ms.is_some_and(|opens_ms| now_ms.saturating_add(ROLL_DUE_SHOWN_MS) >= opens_ms)
    }

    /// Returns whether the hand count is complete in all constituencies and no recount is pending.
    ///
    /// At least one protocol must have been counted. Otherwise an election with no stations yet would appear complete.
    #[must_use]
    pub fn is_counted(&self) -> bool {
        let results = &self.results;
        let rows = &self.results.constituencies;
        let is_complete = !rows.is_empty() && rows.iter().all(|row| row.hand.is_complete());
        results.hand_protocols.n > 0 && is_complete && self.recounts().is_empty()
    }

    /// Returns the units that are awaiting a recount, in ascending order. Annulled units are omitted, because their
    /// recount cannot affect the outcome.
    #[must_use]
    pub fn recounts(&self) -> Vec<UnitId> {
        let results = &self.results;
        let void = results.constituencies.iter().filter(|row| !row.standing.annulled_by.is_empty());
        let void: BTreeSet<_> = void.flat_map(|row| &row.standing.awaiting_recount).chain(&results.annulled).collect();
        results.awaiting_recount.iter().filter(|unit| !void.contains(unit)).copied().collect()
    }

    /// Returns a unit's figures.
    #[must_use]
    pub fn unit(&self, id: UnitId) -> Option<&UnitView> {
        let place = self.units.binary_search_by_key(&id, |unit| unit.unit).ok()?;
        self.units.get(place).map(|unit| &**unit)
    }

    /// Returns the figures of all of a station's units.
    #[must_use]
    pub fn units_of(&self, station: u32) -> &[Arc<UnitView>] {
        let start = self.units.partition_point(|unit| unit.unit.station < station);
        let end = self.units.partition_point(|unit| unit.unit.station <= station);
        self.units.get(start..end).unwrap_or_default()
    }
}

/// The turnout, measured as the number of valid identifications and broken down by official hour.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Turnout {
    /// Voters on the roll.
    pub roll: u64,
    /// The official turnout reporting hours, in ascending order. The nationwide and constituency figures have one count
    /// for each reporting hour, plus one for the period after the last of them.
    pub hours: Vec<Hour>,
    /// The nationwide number of identifications in the interval that ends at each reporting hour.
    pub nation: Vec<HourCount>,
    /// The turnout per constituency, sorted by constituency number. Voters count towards the constituency of the
    /// *station* where they voted. Stations without a constituency are grouped under number 0.
    pub constituencies: Vec<ConstituencyTurnout>,
}

/// An official hour at which turnout is reported.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Hour {
    /// The display label of this official hour.
    pub label: String,
    /// The time at which turnout is announced, in Unix milliseconds.
    pub at_ms: u64,
}

impl From<&OfficialHour> for Hour {
    fn from(hour: &OfficialHour) -> Self {
        Self { label: hour.label.clone(), at_ms: hour.at_ms }
    }
}

/// Turnout at the stations of one constituency.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct ConstituencyTurnout {
    /// The constituency's number, or 0 for stations without one.
    pub constituency: u32,
    /// The number of voters on the rolls of the constituency's stations.
    pub roll: u64,
    /// The number of identifications in each reporting interval.
    pub hours: Vec<HourCount>,
}

/// The public state of a polling station's unit.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct UnitView {
    /// The unit's id.
    pub unit: UnitId,
    /// The constituency of the unit's station, or 0 if it has none.
    pub constituency: u32,
    /// The unit's current status.
    pub status: UnitStatus,
    /// Whether the unit has declared itself offline.
    pub offline: bool,
    /// Voters on the station's roll.
    pub roll: u64,
    /// The number of voters admitted with a ballot for the station's own constituency.
    pub identified_local: u32,
    /// Voters admitted with another constituency's ballot.
    pub identified_remote: u32,
    /// The number of rejected identifications.
    pub refused: u32,
    /// The number of offline identifications of voters who had already been admitted.
    pub conflicts: u32,
    /// The number of ballot batches that the unit has recorded.
    pub batches: u32,
    /// Whether the unit's final ballot batch has been recorded.
    pub batches_complete: bool,
    /// The total number of ballots in the unit's ballot batches.
    pub papers: u64,
    /// The number of identified voters who received no ballot.
    #[serde(default)]
    pub without_ballot: u32,
    /// The leaf indexes of their identifications, in ascending order.
    #[serde(default)]
    pub voided: Vec<u32>,
    /// Whether the mobile ballot box is away from the station.
    #[serde(default)]
    pub box_out: bool,
    /// The counters from the unit's latest interim or final report.
    #[serde(default)]
    pub reported: Option<Counters>,
    /// The discrepancies between the unit's last reported counters and the ledger.
    #[serde(default)]
    pub discrepancies: Vec<Discrepancy>,
    /// The discrepancies in the unit's counters that are explained by voters who had already been identified at another
    /// unit. Maps each failed check to the leaf indexes of the duplicate identifications.
    #[serde(default)]
    pub explained: BTreeMap<BalanceCheck, Vec<u64>>,
    /// Voters who were identified both at this unit and at another.
    #[serde(default)]
    pub collisions: Vec<Collision>,
    /// The counters from the unit's final report.
    pub closing: Option<Counters>,
    /// The machine protocol in force.
    pub machine: Option<ProtocolView>,
    /// The hand protocol in force.
    pub hand: Option<ProtocolView>,
    /// Whether the scanner's total for the unit's own constituency has been revealed.
    pub own_opened: bool,
    /// The statements that observers and others made about the unit's protocols.
    #[serde(default)]
    pub countersigned: CountersignedView,
    /// A comparison of the unit's equipment in the inventory with the equipment that the unit reports using.
    #[serde(default)]
    pub equipment: UnitEquipment,
}

impl UnitView {
    /// Returns the hand or machine protocol that is in force.
    #[must_use]
    pub const fn protocol(&self, by_hand: bool) -> Option<&ProtocolView> {
        if by_hand { self.hand.as_ref() } else { self.machine.as_ref() }
    }
}

/// The public part of a protocol in force.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct ProtocolView {
    /// The record's leaf index.
    pub leaf: u64,
    /// The protocol's record id, in hexadecimal.
    pub id: String,
    /// Whether the protocol is excluded from all totals, because it breaks a hard control relation or exceeds the
    /// unit's capacity.
    pub blocked: bool,
    /// The values of the form's lines.
    pub lines: Vec<LineValue>,
    /// The counts for the unit's own constituency, by ballot position. Empty if they are withheld.
    pub counts: Vec<u64>,
    /// How the protocol's figures were obtained: by machine, by hand, by a recount or by transcription.
    pub basis: ProtocolBasis,
    /// The short code printed on the protocol's paper copy.
    pub code: String,
    /// The text of the QR code on the protocol's paper copy.
    pub qr: String,
    /// The reason code for a correction to the protocol (FORMAT.md §5), or 0 if none was given.
    pub explanation: u32,
    /// The number of keys that signed the protocol.
    pub signers: u32,
    /// The number of station members whom the protocol lists as dissenting.
    pub dissenting: u32,
    /// The number of registered station members who neither signed the protocol nor are listed as present.
    pub absent: u32,
    /// The number of registered station members.
    pub members: u32,
}

/// Counts of the statements that observers, organisations and members made about a unit's protocols.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct CountersignedView {
    /// The number of confirmations that the paper protocol shows the same figures as the ledger.
    pub assents: u32,
    /// The number of countersignatures that report a paper copy with the same figures as the protocol in the ledger.
    pub copies_same: u32,
    /// The number of reported paper copies whose figures differ from the protocol in the ledger.
    pub copies_differing: u32,
    /// The number of reported paper copies that could not be compared, because the ledger had no corresponding
    /// protocol.
    pub copies_uncompared: u32,
    /// The number of reports that someone was refused a copy of the protocol.
    pub copies_refused: u32,
    /// The number of reports that the protocol was not put on public display.
    pub not_posted: u32,
}
