//! Equipment reports: the inventory compared with what units say they use, readiness checks, and the history of a
//! serial number.

use serde::Serialize;
use std::collections::BTreeMap;
use tamga_labels::records::place_in_words;
use tamga_ledger::entry::Entry;
use tamga_ledger::ids::KeyId;
use tamga_ledger::kinds::{CHECKS, Content, Custody, CustodyEvent, EquipmentKind, Kind, Phase, StationPhase};
use tamga_ledger::record::{Scope, UnitId};
use tamga_ledger::state::{CustodyStatus, Piece, State};
use tamga_ledger::submission::record_of;
use tamga_words::Language;

/// One piece of equipment in the inventory report.
#[derive(Debug, Clone, Serialize)]
pub struct PieceLine {
    /// The item's serial number.
    pub serial: String,
    /// The type of equipment.
    pub item: EquipmentKind,
    /// The item's custody status.
    pub stand: CustodyStatus,
    /// The item's location.
    #[serde(serialize_with = "in_words")]
    pub scope: Scope,
    /// The name of the storage site where the item is kept.
    pub place: String,
    /// The key of the person responsible for the item.
    pub holder: KeyId,
    /// Whether the item carries physical seals.
    pub sealed: bool,
    /// The signing key stored in the item, and whether that key is still valid (not revoked).
    pub key: Option<(KeyId, bool)>,
    /// The equipment checks that the item has not passed since it was last deployed, because they failed or were not
    /// carried out.
    pub missing: Vec<&'static str>,
    /// The leaf index of the item's last custody event.
    pub leaf: u64,
}

/// The equipment inventory at one ledger size.
#[derive(Debug, Clone, Serialize)]
pub struct Inventory {
    /// The number of equipment items in each custody status.
    pub counts: BTreeMap<String, u64>,
    /// All equipment items, sorted by serial number.
    pub pieces: Vec<PieceLine>,
    /// Lost equipment items whose keys are still valid and should be revoked.
    pub lost_and_valid: Vec<String>,
    /// Equipment items deployed in a unit that does not report using them.
    pub unused: Vec<String>,
    /// Equipment items that a unit reports using but that are not deployed there, as (unit, serial number).
    pub unknown: Vec<(UnitId, String)>,
}

/// One event in the history of a piece of equipment.
#[derive(Debug, Clone, Serialize)]
pub struct Event {
    /// The record's leaf index.
    pub leaf: u64,
    /// When the record was added to the ledger, in milliseconds (UTC).
    pub time_ms: u64,
    /// The custody event, or `None` if this is a unit's phase report (such as its opening) that names the equipment.
    pub event: Option<CustodyEvent>,
    /// The phase that a unit reported, such as opening or closing, or `None` if this is a custody event.
    pub phase: Option<Phase>,
    /// The place that the record is about, such as a station or a unit.
    #[serde(serialize_with = "in_words")]
    pub scope: Scope,
    /// The storage site given in the custody event.
    pub place: String,
    /// For a handover, the keys of the person who handed the equipment over and the person who received it.
    pub handed: Option<(KeyId, KeyId)>,
    /// The numbers of the physical seals that were applied to the equipment or found on it.
    pub seals: Vec<String>,
    /// The record's signers.
    pub signers: Vec<KeyId>,
    /// The codes of the flags in the record's verdict.
    pub flags: Vec<u16>,
}

fn in_words<S: serde::Serializer>(scope: &Scope, serializer: S) -> Result<S::Ok, S::Error> {
    serializer.serialize_str(&place_in_words(*scope, Language::En))
}

fn line(state: &State, piece: &Piece) -> PieceLine {
    let held = piece.checks.unwrap_or(0);
    let valid = |id: KeyId| state.key(&id).is_some_and(|key| key.revoked.is_none());
    PieceLine {
        serial: piece.serial.clone(),
        item: piece.item(),
        stand: piece.stand(),
        scope: piece.scope,
        place: piece.place.clone(),
        holder: piece.holder,
        sealed: piece.seals.is_some(),
        key: piece.key.map(|id| (id, valid(id))),
        missing: CHECKS.iter().enumerate().filter(|(bit, _)| held & (1 << bit) == 0).map(|(_, name)| *name).collect(),
        leaf: piece.leaf,
    }
}

fn decode_accepted(bytes: &[u8]) -> Option<(Entry, tamga_ledger::record::Record)> {
    let entry = Entry::from_bytes(bytes).ok().filter(|entry| entry.verdict.is_accepted())?;
    let record = record_of(&entry)?;
    Some((entry, record))
}

/// Builds the equipment inventory, and compares it with the equipment that units report using. `entries` must contain
/// all of the ledger's entries, in order.
pub fn inventory<E: AsRef<[u8]>>(state: &State, entries: impl IntoIterator<Item = (u64, E)>) -> Inventory {
    let mut used: BTreeMap<UnitId, Vec<String>> = BTreeMap::new();
    for (_, bytes) in entries {
        let Some((_, record)) = decode_accepted(bytes.as_ref()) else { continue };
        let Scope::Unit(unit) = record.scope else { continue };
        if !record.is_kind(Kind::StationPhase) {
            continue;
        }
        let Ok(body) = Content::decode_as::<StationPhase>(&record) else { continue };
        match (body.phase.known(), body.equipment.as_slice()) {
            (Some(Phase::Open), named) => drop(used.insert(unit, named.to_vec())),
            (Some(Phase::Replace), [old, new]) => {
                let now = used.entry(unit).or_default();
                now.retain(|serial| serial != old);
                now.push(new.clone());
            }
            _ => {}
        }
    }
    let mut pieces: Vec<PieceLine> = state.pieces().map(|piece| line(state, piece)).collect();
    pieces.sort_by(|a, b| a.serial.cmp(&b.serial));
    let mut counts = BTreeMap::new();
    for piece in &pieces {
        let name = serde_json::to_value(piece.stand).ok().and_then(|name| name.as_str().map(str::to_owned));
        *counts.entry(name.unwrap_or_default()).or_default() += 1;
    }
    let deployed = |piece: &&PieceLine| piece.stand == CustodyStatus::Deployed;
    let here = |unit: UnitId, serial: &String| {
        pieces.iter().filter(deployed).any(|piece| piece.serial == *serial && piece.scope == Scope::Unit(unit))
    };
    let in_use = |piece: &&PieceLine| match piece.scope {
        Scope::Unit(unit) => used.get(&unit).is_some_and(|serials| serials.contains(&piece.serial)),
        _ => false,
    };
    let unknown = used.iter().flat_map(|(unit, serials)| serials.iter().map(|serial| (*unit, serial.clone())));
    Inventory {
        lost_and_valid: pieces
            .iter()
            .filter(|piece| piece.stand == CustodyStatus::Lost && piece.key.is_some_and(|(_, valid)| valid))
            .map(|piece| piece.serial.clone())
            .collect(),
        unused: pieces
            .iter()
            .filter(deployed)
            .filter(|piece| !in_use(piece))
            .map(|piece| piece.serial.clone())
            .collect(),
        unknown: unknown.filter(|(unit, serial)| !here(*unit, serial)).collect(),
        counts,
        pieces,
    }
}

/// Returns the history of one serial number: its custody events and the phase reports that name it.
pub fn history<E: AsRef<[u8]>>(serial: &str, entries: impl IntoIterator<Item = (u64, E)>) -> Vec<Event> {
    let mut events = Vec::new();
    for (leaf, bytes) in entries {
        let Some((entry, record)) = decode_accepted(bytes.as_ref()) else { continue };
        let flags = entry.verdict.flags().iter().map(|flag| flag.code).collect();
        let event = Event {
            leaf,
            time_ms: entry.time_ms,
            event: None,
            phase: None,
            scope: record.scope,
            place: String::new(),
            handed: None,
            seals: Vec::new(),
            signers: record.signers.clone(),
            flags,
        };
        match Kind::from_number(record.kind) {
            Some(Kind::Custody) => {
                let Ok(body) = Content::decode_as::<Custody>(&record) else { continue };
                if body.serial == serial {
                    events.push(Event {
                        event: body.event.known(),
                        place: body.place,
                        handed: body.from.0.zip(body.to.0),
                        seals: body.seals,
                        ..event
                    });
                }
            }
            Some(Kind::StationPhase) => {
                let Ok(body) = Content::decode_as::<StationPhase>(&record) else { continue };
                if body.equipment.iter().any(|named| named == serial) {
                    events.push(Event { phase: body.phase.known(), ..event });
                }
            }
            _ => {}
        }
    }
    events
}
