//! Encodes and decodes the definition parts of kinds 6 to 16, and holds the list of units without a scanner.

use super::carried::CarriedKeys;
use super::choices::LegalChoices;
use super::limits::StationLimits;
use super::parallel::ParallelCount;
use super::territories::Territory;
use super::{BallotNumbers, CountingRule, Definition, DefinitionPart, Presentation, ProtocolsOnly, StationLabel};
use crate::codec;
use crate::kinds::{Code, PartKind};
use crate::record::{RECORD_BYTES_MAX, UnitId};
use minicbor::{Decode, Encode};

/// The maximum size of the list items in one definition part, in bytes. This leaves 2 KiB for the record's header and
/// the part's other fields.
const ITEM_BYTES_MAX: usize = RECORD_BYTES_MAX - 2_048;

/// The definition parts that rules versions 4 to 6 add (kinds 6 to 16), such as legal choices and territories.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct ExtraParts {
    /// The legal choices.
    pub choices: Option<LegalChoices>,
    /// The territories, ascending by number.
    pub territories: Vec<Territory>,
    /// The units that have no scanner and count only by hand, in ascending order.
    pub without_scanner: Vec<UnitId>,
    /// The first round's keys that are carried over to this election.
    pub carried_keys: Option<CarriedKeys>,
    /// The stations' limits, in ascending order of station.
    pub station_limits: Vec<StationLimits>,
    /// The settings of a parallel count, or `None` for an official ledger.
    pub parallel: Option<ParallelCount>,
    /// The settings of a ledger of protocols.
    pub protocols_only: Option<ProtocolsOnly>,
    /// The stations' labels, in ascending order of station.
    pub station_labels: Vec<StationLabel>,
    /// The ballot numbers, in ascending order of constituency.
    pub ballot_numbers: Vec<BallotNumbers>,
    /// The zone, the features of the ballot and the linked ledgers.
    pub presentation: Option<Presentation>,
    /// The counting rules, in ascending order of constituency.
    pub counting_rules: Vec<CountingRule>,
}

impl ExtraParts {
    /// Encodes the contents as definition parts, numbered from `first_number`. Lists are split so that each part fits
    /// in a record, unless a single item is too large. The parts are not validated here; [`Definition::add`] does that.
    #[must_use]
    pub fn to_parts(&self, first_number: u32) -> Vec<DefinitionPart> {
        let mut contents: Vec<(Code<PartKind>, Vec<u8>)> = Vec::new();
        append(&mut contents, PartKind::Choices, &self.choices);
        append(&mut contents, PartKind::Territories, split(&self.territories));
        append(&mut contents, PartKind::NoScanner, split(&self.without_scanner));
        append(&mut contents, PartKind::CarriedKeys, self.carried_keys.iter().flat_map(split_carried_keys));
        append(&mut contents, PartKind::StationLimits, split(&self.station_limits));
        append(&mut contents, PartKind::Parallel, &self.parallel);
        append(&mut contents, PartKind::ProtocolsOnly, &self.protocols_only);
        append(&mut contents, PartKind::StationLabels, split(&self.station_labels));
        append(&mut contents, PartKind::BallotNumbers, split(&self.ballot_numbers));
        append(&mut contents, PartKind::Presentation, &self.presentation);
        append(&mut contents, PartKind::CountingRules, split(&self.counting_rules));
        let part = |((part_kind, content), number)| DefinitionPart { part_kind, number, content };
        contents.into_iter().zip(first_number..).map(part).collect()
    }
}

fn append<T: Encode<()>>(
    contents: &mut Vec<(Code<PartKind>, Vec<u8>)>,
    kind: PartKind,
    values: impl IntoIterator<Item = T>,
) {
    contents.extend(values.into_iter().map(|value| (kind.code(), codec::encode(&value))));
}

fn set_once<T>(slot: &mut Option<T>, value: T, kind: Code<PartKind>) -> Result<(), String> {
    if slot.is_some() {
        return Err(format!("part kind {kind} is given twice"));
    }
    *slot = Some(value);
    Ok(())
}

/// Splits a list into as few chunks as possible, each small enough for one definition part.
fn split<T: Encode<()> + Clone>(items: &[T]) -> Vec<Vec<T>> {
    let mut pieces: Vec<Vec<T>> = Vec::new();
    let mut bytes = 0;
    for item in items {
        let size = codec::encode(item).len();
        bytes += size;
        match pieces.last_mut() {
            Some(piece) if bytes <= ITEM_BYTES_MAX => piece.push(item.clone()),
            _ => {
                pieces.push(vec![item.clone()]);
                bytes = size;
            }
        }
    }
    pieces
}

fn split_carried_keys(carried: &CarriedKeys) -> Vec<CarriedKeys> {
    let keys = split(&carried.keys).into_iter().map(|keys| CarriedKeys { keys, ..carried.header() });
    let revoked = split(&carried.revoked).into_iter().map(|revoked| CarriedKeys { revoked, ..carried.header() });
    let parts: Vec<CarriedKeys> = keys.chain(revoked).collect();
    if parts.is_empty() { vec![carried.header()] } else { parts }
}

fn decode<T: Encode<()> + for<'b> Decode<'b, ()>>(part: &DefinitionPart) -> Result<T, String> {
    codec::decode(&part.content, RECORD_BYTES_MAX).map_err(|error| error.to_string())
}

impl CarriedKeys {
    /// Returns the carried keys in a definition part, or `None` for a part of another kind. The keys are not validated.
    #[must_use]
    pub(crate) fn from_part(part: &DefinitionPart) -> Option<Self> {
        (part.part_kind == PartKind::CarriedKeys).then(|| decode(part).ok()).flatten()
    }
}

impl Definition {
    /// Adds a definition part of kind 6 to 16. The definition is unchanged on error.
    pub(super) fn add_extra_part(&mut self, part: &DefinitionPart) -> Result<(), String> {
        match part.part_kind.known() {
            Some(PartKind::Choices) => self.add_choices(decode(part)?),
            Some(PartKind::Territories) => self.add_territories(decode(part)?),
            Some(PartKind::NoScanner) => self.add_units_without_scanner(decode(part)?),
            Some(PartKind::CarriedKeys) => self.add_carried_keys(decode(part)?),
            Some(PartKind::StationLimits) => self.add_station_limits(decode(part)?),
            Some(PartKind::Parallel) => self.add_parallel(decode(part)?),
            Some(PartKind::ProtocolsOnly) => set_once(&mut self.protocols_only, decode(part)?, part.part_kind),
            Some(PartKind::StationLabels) => self.add_station_labels(decode(part)?),
            Some(PartKind::BallotNumbers) => self.add_ballot_numbers(decode(part)?),
            Some(PartKind::Presentation) => set_once(&mut self.presentation, decode(part)?, part.part_kind),
            Some(PartKind::CountingRules) => self.add_counting_rules(decode(part)?),
            _ => Err(format!("part kind {} does not exist", part.part_kind)),
        }
    }

    /// Checks a part that has an item for each station, or returns `None` for another kind. A large election has many
    /// such parts, and trying each on a copy of the definition would take quadratic time.
    pub(super) fn check_station_list(&self, part: &DefinitionPart) -> Option<Result<(), String>> {
        match part.part_kind.known() {
            Some(PartKind::Stations) => Some(decode(part).and_then(|list: Vec<_>| self.check_stations(&list))),
            Some(PartKind::StationLimits) => {
                Some(decode(part).and_then(|list: Vec<_>| self.check_station_limits(&list)))
            }
            Some(PartKind::StationLabels) => {
                Some(decode(part).and_then(|list: Vec<_>| self.check_station_labels(&list)))
            }
            _ => None,
        }
    }

    /// Checks the parts of kinds 6 to 16 against the complete definition.
    pub(super) fn check_extra_parts(&self) -> Result<(), String> {
        self.choices.iter().try_for_each(|choices| choices.check_against(self))?;
        self.territories.iter().try_for_each(|territories| territories.check_against(self))?;
        self.parallel.iter().try_for_each(|settings| settings.check_against(self))?;
        self.protocols_only.iter().try_for_each(|settings| settings.check_against(self))?;
        self.presentation.iter().try_for_each(|presentation| presentation.check_against(self))?;
        if ![0, self.stations().len()].contains(&self.station_labels().len()) {
            return Err("either every station has a label, or none has".to_owned());
        }
        self.carried_keys.iter().try_for_each(|carried| carried.check_against(self))
    }

    fn add_choices(&mut self, choices: LegalChoices) -> Result<(), String> {
        if self.choices.is_some() {
            return Err("the legal choices are given twice".to_owned());
        }
        choices.check()?;
        self.choices = Some(Box::new(choices));
        Ok(())
    }

    fn add_units_without_scanner(&mut self, list: Vec<UnitId>) -> Result<(), String> {
        if !self.units_without_scanner().last().into_iter().chain(&list).is_sorted_by(|a, b| a < b) {
            return Err("units without a scanner must be in ascending order, without duplicates".to_owned());
        }
        if let Some(unit) = list.iter().find(|unit| !self.has_unit(**unit)) {
            return Err(format!("unit {unit:?} is listed without a scanner but does not exist"));
        }
        self.without_scanner.get_or_insert_default().extend(list);
        Ok(())
    }

    /// Returns the units that the definition lists as having no scanner, ascending.
    #[must_use]
    pub fn units_without_scanner(&self) -> &[UnitId] {
        self.without_scanner.as_deref().unwrap_or_default()
    }

    /// Returns whether the definition gives this unit a scanner. A `UnitSetup` record can change that later.
    #[must_use]
    pub fn has_scanner(&self, unit: UnitId) -> bool {
        !self.is_parallel() && self.units_without_scanner().binary_search(&unit).is_err()
    }

    /// Returns the contents of the parts of kinds 6 to 16.
    #[must_use]
    pub fn extra_parts(&self) -> ExtraParts {
        ExtraParts {
            choices: self.choices.as_deref().cloned(),
            territories: self.territories().to_vec(),
            without_scanner: self.units_without_scanner().to_vec(),
            carried_keys: self.carried_keys().cloned(),
            station_limits: self.station_limits().to_vec(),
            parallel: self.parallel.clone(),
            protocols_only: self.protocols_only.clone(),
            station_labels: self.station_labels().to_vec(),
            ballot_numbers: self.ballot_numbers().to_vec(),
            presentation: self.presentation.clone(),
            counting_rules: self.counting_rules().to_vec(),
        }
    }
}
