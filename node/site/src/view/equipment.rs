//! The public view of equipment in custody: where each item is, and which items each unit has.

use std::collections::BTreeMap;
use std::sync::Arc;

use serde::{Deserialize, Serialize};
use tamga_ledger::kinds::{CHECKS, CHECKS_ALL, EquipmentKind, Kind};
use tamga_ledger::record::{Scope, UnitId};
use tamga_ledger::state::{CustodyStatus, Piece, State, UnitState, UnitStatus};

use super::DecisionSubject;

/// The state of one piece of equipment at a given ledger size.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct PieceView {
    /// The leaf index of the record that added the item to the inventory.
    pub entered: u64,
    /// The leaf index of the item's last custody event.
    pub leaf: u64,
    /// Serial number.
    pub serial: String,
    /// The type of equipment.
    pub item: EquipmentKind,
    /// The item's lifecycle state.
    pub stand: CustodyStatus,
    /// The item's location.
    pub about: DecisionSubject,
    /// The name of the place where the item is stored. The string may be empty.
    pub place: String,
    /// The key id of the item's custodian, in hexadecimal.
    pub holder: String,
    /// Whether the item carries physical seals.
    pub sealed: bool,
    /// The id of the key installed in the item, in hexadecimal.
    pub key: Option<String>,
    /// Whether the key installed in the item can still sign.
    pub key_valid: Option<bool>,
    /// The readiness checks that the item has failed, or that have not been run since its last deployment.
    ///
    /// A deployed item is treated as passing every check until it is checked again. If it was deployed without being
    /// checked, the deployment record has already been flagged.
    pub missing: Vec<String>,
    /// Whether the item is ready for use. It must pass every readiness check and must not be lost or retired. If it has
    /// a key, the key must be valid.
    pub ready: bool,
}

/// A unit's equipment according to the inventory, compared with what the unit reports using.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct UnitEquipment {
    /// The number of items deployed in the unit.
    pub deployed: u32,
    /// The number of the unit's deployed items that are ready for use.
    pub ready: u32,
    /// The serial numbers of the equipment that is deployed to the unit but is not ready for use.
    pub unready: Vec<String>,
    /// The serial numbers of items that are deployed to the unit but that it does not report using. Empty until the
    /// unit has opened.
    pub unused: Vec<String>,
    /// The serial numbers of items that the unit reports using, although the inventory does not list them as deployed
    /// to this unit.
    pub elsewhere: Vec<String>,
    /// The number of reported serial numbers that are not in the inventory.
    pub unknown: u32,
}

/// All equipment items, in the order in which they entered the inventory. Recomputed only when a custody or key record
/// has been added.
#[derive(Debug, Default)]
pub(super) struct Pieces {
    counted: [u64; 4],
    all: Arc<Vec<Arc<PieceView>>>,
    deployed: BTreeMap<UnitId, Vec<Arc<PieceView>>>,
}

impl Pieces {
    pub(super) fn follow(&mut self, state: &State) -> Arc<Vec<Arc<PieceView>>> {
        let entries = |kind| state.counts().by_kind.get(&kind).map_or(0, |counts| counts.iter().sum());
        let counted = [Kind::Custody, Kind::Key, Kind::KeyRevocation, Kind::KeyReplacement].map(entries);
        if counted != self.counted {
            let before: BTreeMap<u64, &Arc<PieceView>> = self.all.iter().map(|piece| (piece.entered, piece)).collect();
            let mut all: Vec<Arc<PieceView>> = state
                .pieces()
                .map(|piece| match before.get(&piece.entered) {
                    Some(same) if same.leaf == piece.leaf && same.key_valid == key_valid(state, piece) => {
                        Arc::clone(same)
                    }
                    _ => Arc::new(piece_view(state, piece)),
                })
                .collect();
            all.sort_by_key(|piece| piece.entered);
            self.deployed.clear();
            for piece in all.iter().filter(|piece| piece.stand == CustodyStatus::Deployed) {
                if let Some(unit) = piece.about.whole_unit() {
                    self.deployed.entry(unit).or_default().push(Arc::clone(piece));
                }
            }
            (self.counted, self.all) = (counted, Arc::new(all));
        }
        Arc::clone(&self.all)
    }

    /// Returns a unit's equipment, based on the inventory that `follow` last read from the state.
    pub(super) fn for_unit(&self, state: &State, id: UnitId, unit: &UnitState) -> UnitEquipment {
        let deployed = self.deployed.get(&id).map_or(&[][..], Vec::as_slice);
        let named: Vec<Option<&Piece>> = unit.equipment.iter().map(|serial| state.piece(serial)).collect();
        let here = |piece: &&Piece| piece.scope == Scope::Unit(id) && piece.stand() == CustodyStatus::Deployed;
        let is_named = |serial: &str| named.iter().flatten().any(|piece| piece.serial == serial);
        let serials = |of: &dyn Fn(&PieceView) -> bool| -> Vec<String> {
            deployed.iter().filter(|piece| of(piece)).map(|piece| piece.serial.clone()).collect()
        };
        let opened = unit.status != UnitStatus::NotOpened;
        let mut elsewhere: Vec<String> =
            named.iter().flatten().filter(|piece| !here(piece)).map(|piece| piece.serial.clone()).collect();
        elsewhere.sort();
        UnitEquipment {
            deployed: saturating_count(deployed.len()),
            ready: saturating_count(deployed.iter().filter(|piece| piece.ready).count()),
            unready: serials(&|piece| !piece.ready),
            unused: serials(&|piece| opened && !is_named(&piece.serial)),
            elsewhere,
            unknown: saturating_count(named.iter().filter(|piece| piece.is_none()).count()),
        }
    }
}

fn saturating_count(count: usize) -> u32 {
    u32::try_from(count).unwrap_or(u32::MAX)
}

fn key_valid(state: &State, piece: &Piece) -> Option<bool> {
    piece.key.map(|id| state.key(&id).is_some_and(|key| key.revoked.is_none()))
}

fn piece_view(state: &State, piece: &Piece) -> PieceView {
    let in_use = piece.stand() == CustodyStatus::Deployed;
    let held = piece.checks.unwrap_or(if in_use { CHECKS_ALL } else { 0 });
    let points = CHECKS.iter().enumerate();
    let missing: Vec<String> =
        points.filter(|(bit, _)| held & (1 << bit) == 0).map(|(_, name)| (*name).to_owned()).collect();
    let stand = piece.stand();
    let key_valid = key_valid(state, piece);
    PieceView {
        entered: piece.entered,
        leaf: piece.leaf,
        serial: piece.serial.clone(),
        item: piece.item(),
        stand,
        about: piece.scope.into(),
        place: piece.place.clone(),
        holder: piece.holder.to_string(),
        sealed: piece.seals.is_some(),
        key: piece.key.map(|key| key.to_string()),
        ready: missing.is_empty()
            && key_valid != Some(false)
            && !matches!(stand, CustodyStatus::Lost | CustodyStatus::Retired),
        key_valid,
        missing,
    }
}
