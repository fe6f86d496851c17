//! Definition parts 13 to 15: the names by which people know stations and candidates (since rules version 6).
//!
//! Records keep naming a station by its number and a candidate by position. Labels are for input and output.

use super::Definition;
use crate::kinds::Sex;
use crate::record::Title;
use itertools::Itertools as _;
use minicbor::{Decode, Encode};
use serde::{Deserialize, Serialize};
use std::collections::{BTreeMap, BTreeSet};
use tamga_platform::calendar::BISHKEK_OFFSET_MINUTES;

/// The maximum length of a station's code or district, in bytes.
pub const LABEL_BYTES_MAX: usize = 128;
const LINKS_MAX: usize = 16;
const ADDRESS_BYTES_MAX: usize = 512;
const DAY_MINUTES: u16 = 1_440;

/// A station's official code and its electorate. Either every station has a label or none has.
#[derive(Debug, Clone, PartialEq, Eq, Encode, Decode, Serialize, Deserialize)]
#[cbor(array)]
pub struct StationLabel {
    /// The station's number in records.
    #[n(0)]
    pub station: u32,
    /// The district within which the code is unique. It may be empty.
    #[n(1)]
    pub district: String,
    /// The code, which is compared as text: `0301` is not `301`.
    #[n(2)]
    pub code: String,
    /// The number of registered voters, or 0 if there are none or the number is unknown.
    #[n(3)]
    pub electorate: u32,
}

impl StationLabel {
    /// Creates a station's label.
    #[must_use]
    pub const fn new(station: u32, district: String, code: String, electorate: u32) -> Self {
        Self { station, district, code, electorate }
    }

    /// Returns `district/code`, or the code alone if there is no district.
    #[must_use]
    pub fn full_code(&self) -> String {
        if self.district.is_empty() { self.code.clone() } else { format!("{}/{}", self.district, self.code) }
    }
}

/// The numbers that one constituency's ballot prints beside its candidates.
#[derive(Debug, Clone, PartialEq, Eq, Encode, Decode, Serialize)]
#[cbor(array)]
pub struct BallotNumbers {
    /// The constituency's number.
    #[n(0)]
    pub constituency: u32,
    /// A different number for each candidate, in order of position.
    #[n(1)]
    pub numbers: Vec<u32>,
}

impl BallotNumbers {
    /// Creates a constituency's ballot numbers.
    #[must_use]
    pub const fn new(constituency: u32, numbers: Vec<u32>) -> Self {
        Self { constituency, numbers }
    }
}

/// The ledger of another ballot on the same day.
#[derive(Debug, Clone, PartialEq, Eq, Encode, Decode, Serialize)]
#[cbor(array)]
pub struct LinkedLedger {
    /// The other ballot's name.
    #[n(0)]
    pub title: Title,
    /// The address of its site, which starts with `https://` or `http://`. A link has no election id, because two
    /// ledgers cannot contain each other's.
    #[n(1)]
    pub address: String,
}

impl LinkedLedger {
    /// Creates a link.
    #[must_use]
    pub const fn new(title: Title, address: String) -> Self {
        Self { title, address }
    }

    fn has_web_address(&self) -> bool {
        let rest = self.address.strip_prefix("https://").or_else(|| self.address.strip_prefix("http://"));
        self.address.len() <= ADDRESS_BYTES_MAX
            && rest.is_some_and(|rest| !rest.is_empty() && rest.bytes().all(|byte| byte.is_ascii_graphic()))
    }
}

/// The facts about the whole election that pages and reports follow.
#[derive(Debug, Clone, PartialEq, Eq, Encode, Decode, Serialize)]
#[cbor(array)]
pub struct Presentation {
    /// The zone's offset from UTC plus one day, because the encoding has no negative numbers.
    #[n(0)]
    shifted_offset_minutes: u16,
    /// Whether the candidates' sex is given. If not, it is 0 for all of them.
    #[n(1)]
    #[cbor(with = "bit")]
    pub has_sex: bool,
    /// Whether the ballot offers "against all". If not, lists of counts have a 0 in its place.
    #[n(2)]
    #[cbor(with = "bit")]
    pub has_against_all: bool,
    /// The same day's other ballots.
    #[n(3)]
    pub links: Vec<LinkedLedger>,
}

impl Presentation {
    /// Creates the part for an election without sexes, "against all" or links. [`Definition::check_whole`] refuses an
    /// offset of a day or more.
    #[must_use]
    pub fn new(utc_offset_minutes: i64) -> Self {
        let shifted_offset_minutes = utc_offset_minutes.saturating_add(DAY_MINUTES.into()).try_into().unwrap_or(0);
        Self { shifted_offset_minutes, has_sex: false, has_against_all: false, links: Vec::new() }
    }

    /// Returns how many minutes the election's zone is ahead of UTC.
    #[must_use]
    pub fn utc_offset_minutes(&self) -> i64 {
        i64::from(self.shifted_offset_minutes) - i64::from(DAY_MINUTES)
    }

    pub(super) fn check_against(&self, definition: &Definition) -> Result<(), String> {
        if !(1..2 * DAY_MINUTES).contains(&self.shifted_offset_minutes) {
            return Err("the offset from UTC must be less than a day".to_owned());
        }
        if self.links.len() > LINKS_MAX || !self.links.iter().all(LinkedLedger::has_web_address) {
            return Err(format!("at most {LINKS_MAX} ledgers can be linked, each by an http or https address"));
        }
        let mut candidates = definition.constituencies().iter().flat_map(|one| &one.candidates);
        let has_quota = definition.seat_rule().is_some_and(|rule| rule.same_sex_max > 0);
        if !self.has_sex && (has_quota || candidates.any(|candidate| candidate.sex != Sex::Male)) {
            return Err("the candidates' sex is used, but is declared as not given".to_owned());
        }
        Ok(())
    }
}

/// All stations' labels, with an index by code.
#[derive(Debug, Clone, Default, PartialEq, Eq, Encode, Decode)]
#[cbor(array)]
pub(super) struct StationLabels {
    #[n(0)]
    list: Vec<StationLabel>,
    /// Station numbers by code and district.
    #[n(1)]
    by_code: BTreeMap<(String, String), u32>,
    #[n(2)]
    electorate_max: u32,
}

impl Definition {
    pub(super) fn check_station_labels(&self, list: &[StationLabel]) -> Result<(), String> {
        if !self.station_labels().last().into_iter().chain(list).is_sorted_by(|a, b| a.station < b.station) {
            return Err("station labels must be in ascending order of station, without duplicates".to_owned());
        }
        let fits = |text: &str| text.len() <= LABEL_BYTES_MAX && !text.bytes().any(|byte| byte.is_ascii_control());
        let mut seen = BTreeSet::new();
        for StationLabel { station, district, code, .. } in list {
            if self.station(*station).is_none() {
                return Err(format!("station {station} has a label but does not exist"));
            }
            if code.is_empty() || !fits(code) || !fits(district) {
                return Err(format!(
                    "station {station} needs a code; a code or district is one line of at most {LABEL_BYTES_MAX} bytes"
                ));
            }
            if !seen.insert((district, code)) || self.find_labelled_station(district, code).is_some() {
                return Err(format!("the station code {code:?} is used twice in district {district:?}"));
            }
        }
        Ok(())
    }

    pub(super) fn add_station_labels(&mut self, list: Vec<StationLabel>) -> Result<(), String> {
        self.check_station_labels(&list)?;
        for label in list {
            let labels = self.station_labels.get_or_insert_default();
            labels.by_code.insert((label.code.clone(), label.district.clone()), label.station);
            labels.electorate_max = labels.electorate_max.max(label.electorate);
            labels.list.push(label);
        }
        Ok(())
    }

    pub(super) fn add_ballot_numbers(&mut self, list: Vec<BallotNumbers>) -> Result<(), String> {
        if !self.ballot_numbers().last().into_iter().chain(&list).is_sorted_by(|a, b| a.constituency < b.constituency) {
            return Err("ballot numbers must be in ascending order of constituency, without duplicates".to_owned());
        }
        for BallotNumbers { constituency, numbers } in &list {
            let candidates = self.constituency(*constituency).map(|one| one.candidates.len());
            if candidates != Some(numbers.len()) || !numbers.iter().all_unique() {
                return Err(format!("constituency {constituency} needs a different ballot number for each candidate"));
            }
        }
        self.ballot_numbers.get_or_insert_default().extend(list);
        Ok(())
    }

    /// Returns the stations' labels in ascending order of station, or none if stations are known by number.
    #[must_use]
    pub fn station_labels(&self) -> &[StationLabel] {
        self.station_labels.as_ref().map_or(&[], |labels| &labels.list)
    }

    /// Looks up a station's label.
    #[must_use]
    pub fn station_label(&self, station: u32) -> Option<&StationLabel> {
        let labels = self.station_labels();
        labels.get(labels.binary_search_by_key(&station, |label| label.station).ok()?)
    }

    /// Returns the name by which people know a station: `district/code`, its code alone, or else its number.
    #[must_use]
    pub fn station_code(&self, station: u32) -> String {
        self.station_label(station).map_or_else(|| station.to_string(), StationLabel::full_code)
    }

    /// Returns the station whose label has exactly this district and code.
    #[must_use]
    pub fn find_labelled_station(&self, district: &str, code: &str) -> Option<u32> {
        self.station_labels.as_ref()?.by_code.get(&(code.to_owned(), district.to_owned())).copied()
    }

    /// Returns a station's declared electorate, or 0 if it has none.
    #[must_use]
    pub fn electorate(&self, station: u32) -> u64 {
        self.station_label(station).map_or(0, |label| label.electorate.into())
    }

    /// Returns whether any station has a declared electorate.
    #[must_use]
    pub fn has_electorates(&self) -> bool {
        self.electorate_max() > 0
    }

    pub(super) fn electorate_max(&self) -> u64 {
        self.station_labels.as_ref().map_or(0, |labels| labels.electorate_max.into())
    }

    pub(super) fn ballot_numbers(&self) -> &[BallotNumbers] {
        self.ballot_numbers.as_deref().unwrap_or_default()
    }

    /// Returns the number that the ballot prints beside the candidate at `position`. It defaults to the position.
    #[must_use]
    pub fn ballot_number(&self, constituency: u32, position: u32) -> u32 {
        let all = self.ballot_numbers();
        let own = all.binary_search_by_key(&constituency, |one| one.constituency).ok().and_then(|at| all.get(at));
        own.and_then(|own| own.numbers.get((position as usize).checked_sub(1)?)).copied().unwrap_or(position)
    }

    /// Returns the position of the candidate who has this ballot number.
    #[must_use]
    pub fn find_position(&self, constituency: u32, ballot_number: u32) -> Option<u32> {
        let mut positions = self.constituency(constituency)?.candidates.iter().map(|candidate| candidate.position);
        positions.find(|position| self.ballot_number(constituency, *position) == ballot_number)
    }

    /// Returns whether the candidates' sex is given.
    #[must_use]
    pub fn has_sex(&self) -> bool {
        self.presentation.as_ref().is_none_or(|presentation| presentation.has_sex)
    }

    /// Returns how many minutes the election's zone is ahead of UTC. It defaults to Bishkek time.
    #[must_use]
    pub fn utc_offset_minutes(&self) -> i64 {
        self.presentation.as_ref().map_or(BISHKEK_OFFSET_MINUTES, Presentation::utc_offset_minutes)
    }

    /// Returns the ledgers of the same day's other ballots.
    #[must_use]
    pub fn linked_ledgers(&self) -> &[LinkedLedger] {
        self.presentation.as_ref().map_or(&[], |presentation| &presentation.links)
    }
}

/// Encodes a `bool` as 0 or 1, because records have no CBOR booleans. Any other number fails the codec's check that a
/// value encodes back to the same bytes.
pub(super) mod bit {
    use minicbor::encode::{Error, Write};
    use minicbor::{Decoder, Encoder};

    pub(crate) fn encode<C, W: Write>(value: &bool, out: &mut Encoder<W>, _: &mut C) -> Result<(), Error<W::Error>> {
        out.u8((*value).into())?.ok()
    }

    pub(crate) fn decode<C>(input: &mut Decoder<'_>, _: &mut C) -> Result<bool, minicbor::decode::Error> {
        Ok(input.u8()? == 1)
    }
}
