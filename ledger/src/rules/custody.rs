//! Chain of custody for equipment: where each piece is, who is responsible for it and which seals it carries.
//!
//! Events that cannot be interpreted are refused. Events that break the chain of custody are recorded and flagged.

use super::acts::is_name;
use super::denial::{Denial, require};
use super::keys::HolderClass;
use super::phases::{seals_digest, serial_digest};
use super::{Context, Decision, accept};
use crate::code::Code;
use crate::ids::{Digest, KeyId, Maybe};
use crate::record::{Record, Scope, UnitId};
use crate::state::State;
use crate::verdict::{Flag, FlagCode, Refusal};
use minicbor::{Decode, Encode};

/// Maximum number of pieces of equipment in the inventory. It is enough for about 2,700 stations and 100 constituency
/// storage sites with 20 pieces each.
pub(crate) const PIECES_MAX: usize = 65_536;

/// Maximum length of a serial number or a storage site's name, in bytes.
pub(crate) const CUSTODY_NAME_BYTES_MAX: usize = 64;

/// A bit mask with every item of the readiness checklist ([`CHECKS`]) set.
pub const CHECKS_ALL: u32 = (1 << CHECKS.len()) - 1;

/// The items of the readiness checklist, in bit order.
pub const CHECKS: [&str; 8] =
    ["power", "battery", "clock", "software", "connection", "paper", "reader", "counters-zero"];

/// A custody event for one piece of equipment. Scope: the piece's location after the event. It needs at least two
/// signers, who can be custodians, members or the commission.
#[derive(Debug, Clone, PartialEq, Eq, Encode, Decode)]
#[cbor(array)]
pub struct Custody {
    /// The kind of equipment.
    #[n(0)]
    pub item: Code<EquipmentKind>,
    /// The serial number of the piece of equipment.
    #[n(1)]
    pub serial: String,
    /// The event that is recorded.
    #[n(2)]
    pub event: Code<CustodyEvent>,
    /// For a handover, the key of the person who hands the equipment over.
    #[n(3)]
    pub from: Maybe<KeyId>,
    /// For a handover, the key of the person who receives the equipment.
    #[n(4)]
    pub to: Maybe<KeyId>,
    /// The numbers of the physical seals on the equipment. For a `Seal` event these are the seals that were applied,
    /// and for any other event the seals that were found.
    #[n(5)]
    pub seals: Vec<String>,
    /// For a `Check` event, the checklist items that passed, one bit each ([`CHECKS`]).
    #[n(6)]
    pub checks: u32,
    /// The name of the site where the equipment is stored. May be empty.
    #[n(7)]
    pub place: String,
    /// The id of the equipment's signing key, if it is an identification device or a scanner. Set in the `Enter` event,
    /// which adds the equipment to the inventory.
    #[n(8)]
    pub key: Maybe<KeyId>,
}

body!(Custody, Custody);

tamga_proof::numbered! {
    /// A type of equipment.
    #[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, serde::Serialize, serde::Deserialize)]
    #[serde(rename_all = "kebab-case")]
    pub enum EquipmentKind: u8 {
        /// An identification device.
        Device = 1,
        /// A printer of ballots and identification slips.
        Printer = 2,
        /// A ballot scanner (АСУ).
        Scanner = 3,
        /// A modem or other network equipment.
        Modem = 4,
        /// A stationary ballot box.
        Box = 5,
        /// A mobile ballot box.
        MobileBox = 6,
        /// A token or smart card that holds keys.
        KeyCarrier = 7,
        /// Any other type of equipment.
        Other = 8,
    }
}

tamga_proof::numbered! {
    /// A type of custody event.
    #[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, serde::Serialize, serde::Deserialize)]
    #[serde(rename_all = "kebab-case")]
    pub enum CustodyEvent: u8 {
        /// The equipment was added to the inventory. The record's author becomes responsible for it.
        Enter = 1,
        /// Physical seals were applied to the equipment.
        Seal = 2,
        /// The equipment's physical seals were found intact and removed.
        Unseal = 3,
        /// The equipment was put into storage.
        Store = 4,
        /// The equipment is in transit.
        Move = 5,
        /// The equipment was handed over to another person, who becomes responsible for it.
        HandOver = 6,
        /// The equipment was tested against the readiness checklist.
        Check = 7,
        /// The equipment was put into use in a unit.
        Deploy = 8,
        /// The equipment was returned from a unit.
        TakeBack = 9,
        /// The equipment was lost. If the commission also signs the event, the equipment's key is revoked.
        Lose = 10,
        /// Lost equipment was found. Its key stays revoked.
        Find = 11,
        /// The equipment was taken out of service.
        Retire = 12,
    }
}

/// A piece of equipment in the inventory.
#[derive(Debug, Clone, PartialEq, Eq, Encode, Decode)]
#[cbor(array)]
pub struct Piece {
    /// The serial number of the piece of equipment.
    #[n(0)]
    pub serial: String,
    /// An [`EquipmentKind`], as a number.
    #[n(1)]
    pub(crate) item: Code<EquipmentKind>,
    /// The current location of the piece of equipment.
    #[n(2)]
    pub scope: Scope,
    /// The name of the site where the equipment is stored.
    #[n(3)]
    pub place: String,
    /// The key of the person responsible for the equipment.
    #[n(4)]
    pub holder: KeyId,
    /// A [`CustodyStatus`], as a number.
    #[n(5)]
    pub(crate) stand: u8,
    /// The digest of the numbers of the physical seals on the equipment.
    #[n(6)]
    pub seals: Option<Digest>,
    /// The id of the signing key that the equipment holds, if it is an identification device or a scanner.
    #[n(7)]
    pub key: Option<KeyId>,
    /// The readiness checklist items that passed in the latest check, one bit each. Cleared when the equipment is
    /// deployed.
    #[n(8)]
    pub checks: Option<u32>,
    /// The leaf index of the custody event that added the equipment to the inventory.
    #[n(9)]
    pub entered: u64,
    /// The leaf index of the equipment's latest custody event.
    #[n(10)]
    pub leaf: u64,
}

/// The custody status of a piece of equipment.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, serde::Serialize, serde::Deserialize)]
#[serde(rename_all = "kebab-case")]
#[repr(u8)]
pub enum CustodyStatus {
    /// The equipment is with the person responsible for it.
    Held = 1,
    /// The equipment is in storage.
    Stored = 2,
    /// The equipment is in transit.
    Moving = 3,
    /// The equipment is in use at a unit.
    Deployed = 4,
    /// The equipment has been lost.
    Lost = 5,
    /// The equipment is out of service.
    Retired = 6,
}

impl CustodyStatus {
    /// Returns whether `event` is allowed for equipment that has this custody status. Other events are still recorded,
    /// but flagged.
    #[must_use]
    pub const fn allows(self, event: CustodyEvent) -> bool {
        match (self, event) {
            (_, CustodyEvent::Enter) | (Self::Retired, _) => false,
            (Self::Lost, event) => matches!(event, CustodyEvent::Find),
            (_, CustodyEvent::Find) => false,
            (Self::Deployed, event) => {
                !matches!(event, CustodyEvent::Store | CustodyEvent::Move | CustodyEvent::Deploy | CustodyEvent::Retire)
            }
            (_, event) => !matches!(event, CustodyEvent::TakeBack),
        }
    }

    /// Returns the equipment's status after the custody event `event`.
    #[must_use]
    pub const fn after(self, event: CustodyEvent) -> Self {
        match event {
            CustodyEvent::Enter | CustodyEvent::TakeBack | CustodyEvent::Find => Self::Held,
            CustodyEvent::Store => Self::Stored,
            CustodyEvent::Move => Self::Moving,
            CustodyEvent::Deploy => Self::Deployed,
            CustodyEvent::Lose => Self::Lost,
            CustodyEvent::Retire => Self::Retired,
            // A handover ends a transit. A piece that is deployed or stored stays where it is.
            CustodyEvent::HandOver if matches!(self, Self::Moving) => Self::Held,
            CustodyEvent::Seal | CustodyEvent::Unseal | CustodyEvent::HandOver | CustodyEvent::Check => self,
        }
    }
}

impl Piece {
    /// Returns the type of equipment.
    #[must_use]
    pub fn item(&self) -> EquipmentKind {
        self.item.known().unwrap_or(EquipmentKind::Other)
    }

    /// Returns the custody status.
    #[must_use]
    pub const fn stand(&self) -> CustodyStatus {
        match self.stand {
            2 => CustodyStatus::Stored,
            3 => CustodyStatus::Moving,
            4 => CustodyStatus::Deployed,
            5 => CustodyStatus::Lost,
            6 => CustodyStatus::Retired,
            _ => CustodyStatus::Held,
        }
    }
}

/// Maximum number of physical seals on one piece of equipment.
const SEALS_MAX: usize = 64;

impl State {
    fn has_commission(&self, record: &Record) -> bool {
        let commission = self.election.as_ref().and_then(|election| election.organisations.first());
        let key = commission.and_then(|commission| self.record_key(&commission.name));
        key.is_some_and(|key| record.signers.contains(&key.id()))
    }

    /// Returns how many of `serials` are not listed in the equipment inventory as deployed at this unit. Returns 0 if
    /// the inventory is empty.
    pub(super) fn not_deployed<'a>(&self, unit: UnitId, serials: impl Iterator<Item = &'a String>) -> u64 {
        if self.stations.pieces.is_empty() {
            return 0;
        }
        let there = |serial: &&String| {
            let piece = self.stations.pieces.get(&serial_digest(serial));
            piece.is_some_and(|piece| piece.stand() == CustodyStatus::Deployed && piece.scope == Scope::Unit(unit))
        };
        serials.filter(|serial| !there(serial)).count() as u64
    }
}

pub(super) fn decide(state: &State, body: &Custody, &Context { record, .. }: &Context<'_>) -> Decision {
    check_custodians(state, record)?;
    let event = body.event.known().ok_or(Denial::field("event"))?;
    check_custody_body(state, body, event, record)?;
    let digest = serial_digest(&body.serial);
    let author = record.author_key().ok_or(Refusal::KeyNotAuthorised)?;
    let known = state.stations.pieces.get(&digest);
    let Some(piece) = known else {
        if event != CustodyEvent::Enter {
            return Err(Refusal::PieceUnknown.into());
        }
        if state.stations.pieces.len() >= PIECES_MAX {
            return Err(Refusal::TooManyActs.into());
        }
        let seals = (!body.seals.is_empty()).then(|| seals_digest(&body.seals));
        let piece = Piece {
            serial: body.serial.clone(),
            item: body.item,
            scope: record.scope,
            place: body.place.clone(),
            holder: author,
            stand: CustodyStatus::Held as u8,
            seals,
            key: body.key.0,
            checks: None,
            entered: 0,
            leaf: 0,
        };
        return accept(Vec::new(), move |state, leaf| {
            state.stations.pieces.insert(digest, Piece { entered: leaf, leaf, ..piece });
        });
    };
    if event == CustodyEvent::Enter {
        return Err(Refusal::PieceKnown.into());
    }
    require(piece.item == body.item, "item")?;
    let by_commission = state.has_commission(record);
    let flags = custody_flags(state, body, event, piece, record, by_commission);
    let next = next_piece(body, event, piece, record.scope);
    let revoke = piece.key.filter(|_| event == CustodyEvent::Lose && by_commission);
    accept(flags, move |state, leaf| {
        revoke.iter().for_each(|id| state.revoke(id, leaf));
        state.stations.pieces.insert(digest, Piece { leaf, ..next });
    })
}

/// Checks that a custody record has at least two signers, and that each of them is allowed to have custody of
/// equipment.
fn check_custodians(state: &State, record: &Record) -> Result<(), Refusal> {
    let may = |class| matches!(class, HolderClass::Organisation | HolderClass::Member | HolderClass::Custodian);
    if !record.signers.iter().all(|id| state.signers.keys.get(id).is_some_and(|key| may(key.class))) {
        return Err(Refusal::KeyNotAuthorised);
    }
    if record.signers.len() < 2 { Err(Refusal::QuorumMissing) } else { Ok(()) }
}

fn check_custody_body(state: &State, body: &Custody, event: CustodyEvent, record: &Record) -> Result<(), Denial> {
    let giving = match (body.from.0, body.to.0) {
        (None, None) => event != CustodyEvent::HandOver,
        (Some(from), Some(to)) => {
            event == CustodyEvent::HandOver
                && from != to
                && record.signers.contains(&from)
                && record.signers.contains(&to)
        }
        _ => false,
    };
    let key = body.key.0.is_none_or(|id| {
        event == CustodyEvent::Enter
            && state
                .signers
                .keys
                .get(&id)
                .is_some_and(|key| matches!(key.class, HolderClass::Device | HolderClass::Scanner))
    });
    require(body.item.known().is_some(), "item")?;
    require(is_name(&body.serial, CUSTODY_NAME_BYTES_MAX), "serial")?;
    require(body.place.is_empty() || is_name(&body.place, CUSTODY_NAME_BYTES_MAX), "place")?;
    require(body.seals.len() <= SEALS_MAX && (event != CustodyEvent::Seal || !body.seals.is_empty()), "seals")?;
    require(body.checks <= CHECKS_ALL && (event == CustodyEvent::Check || body.checks == 0), "checks")?;
    require(event != CustodyEvent::Deploy || matches!(record.scope, Scope::Unit(_)), "scope")?;
    require(giving, "from, to")?;
    require(key, "key")
}

fn custody_flags(
    state: &State,
    body: &Custody,
    event: CustodyEvent,
    piece: &Piece,
    record: &Record,
    by_commission: bool,
) -> Vec<Flag> {
    let mut flags = Vec::new();
    let by_holder = match body.from.0 {
        Some(from) => from == piece.holder,
        // A lost piece may be found by someone other than its holder.
        None => event == CustodyEvent::Find || record.signers.contains(&piece.holder),
    };
    if !by_holder {
        flags.push(Flag::with(FlagCode::NotTheHolder, piece.leaf));
    }
    if !piece.stand().allows(event) {
        flags.push(Flag::with(FlagCode::CustodyOrder, piece.leaf));
    }
    let found = (!body.seals.is_empty()).then(|| seals_digest(&body.seals));
    let sealed_well = match event {
        CustodyEvent::Seal => piece.seals.is_none(),
        // The seals of a lost piece cannot be checked.
        CustodyEvent::Lose => true,
        _ => found == piece.seals,
    };
    if !sealed_well {
        flags.push(Flag::new(FlagCode::SealsDiffer));
    }
    let held = match event {
        CustodyEvent::Check => body.checks,
        CustodyEvent::Deploy => piece.checks.unwrap_or(0),
        _ => CHECKS_ALL,
    };
    let missing = CHECKS.len() as u64 - u64::from(held.count_ones());
    if missing > 0 {
        flags.push(Flag::with(FlagCode::ReadinessIncomplete, missing));
    }
    let valid = |id| state.signers.keys.get(&id).is_some_and(|key| key.revoked.is_none());
    if event == CustodyEvent::Lose && !by_commission && piece.key.is_some_and(valid) {
        flags.push(Flag::new(FlagCode::LostKeyValid));
    }
    flags
}

fn next_piece(body: &Custody, event: CustodyEvent, piece: &Piece, scope: Scope) -> Piece {
    let stand = piece.stand().after(event);
    Piece {
        scope,
        place: body.place.clone(),
        holder: body.to.0.unwrap_or(piece.holder),
        stand: stand as u8,
        seals: match event {
            CustodyEvent::Seal => Some(seals_digest(&body.seals)),
            CustodyEvent::Unseal => None,
            _ => piece.seals,
        },
        checks: match event {
            CustodyEvent::Check => Some(body.checks),
            // A piece must be checked again before its next deployment.
            CustodyEvent::Deploy => None,
            _ => piece.checks,
        },
        ..piece.clone()
    }
}
