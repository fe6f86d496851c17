//! The election definition: constituencies, stations, forms and the seat rule. It is recorded in parts, which are
//! validated once and assembled into a [`Definition`] for judging.
//!
//! The submodules have the parts that rules versions 4 to 6 add (docs/reference/RULES.md §5).

mod carried;
mod choices;
mod counting;
mod extra_parts;
mod labels;
mod law;
mod limits;
mod parallel;
mod protocols_only;
mod territories;

use crate::codec::CodecError;
use crate::forms::Comparator;
pub use carried::{CarriedKey, CarriedKeys};
pub use choices::{
    AgainstAllOption, AgainstAllRule, Base, CancelledLimit, Choice, ChoiceSource, Confirmation, DURATION_MS_MAX,
    Deadlines, EmbargoRule, LegalChoices, OneSexRule, Round, SOURCE_BYTES_MAX, SecondRoundRule, StruckVotes, TieRule,
    VisitorCounts, Visitors, WinningRule,
};
pub use counting::CountingRule;
pub use extra_parts::ExtraParts;
pub use labels::{BallotNumbers, LABEL_BYTES_MAX, LinkedLedger, Presentation, StationLabel};
pub use limits::{SEATS_MAX, StationLimits};
pub use parallel::ParallelCount;
pub use protocols_only::ProtocolsOnly;
pub use territories::{TERRITORIES_MAX, Territory};

use super::denial::require;
use super::parallel::ParallelState;
use super::{Context, Decision, accept};
use crate::code::Code;
use crate::codec;
use crate::forms::Operand;
use crate::ids::Digest;
use crate::record::{RECORD_BYTES_MAX, Title, UnitId};
use crate::state::{HourCount, State};
use crate::verdict::Refusal;
use minicbor::{Decode, Encode};
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use tamga_proof::genesis::Election;

/// One of the records that make up the election's definition. The genesis record lists the digest of each.
#[derive(Debug, Clone, PartialEq, Eq, Encode, Decode)]
#[cbor(array)]
pub struct DefinitionPart {
    /// The kind of content in this part.
    #[n(0)]
    pub part_kind: Code<PartKind>,
    /// The zero-based position of this part among all parts of the definition.
    #[n(1)]
    pub number: u32,
    /// The canonical bytes of the content, such as `Vec<Constituency>` or `SeatRule` (FORMAT.md §5).
    #[n(2)]
    #[cbor(with = "minicbor::bytes")]
    pub content: Vec<u8>,
}

body!(DefinitionPart, DefinitionPart);

impl DefinitionPart {
    /// Decodes a part that is not in a record, as the founders' files hold it. The genesis record lists its digest.
    ///
    /// # Errors
    /// Fails if the bytes are not a part's canonical encoding.
    pub fn from_unsigned(bytes: &[u8]) -> Result<Self, CodecError> {
        crate::record::Body::from_bytes(bytes)
    }
}

tamga_proof::numbered! {
    /// The kind of content in a [`DefinitionPart`].
    #[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash)]
    pub enum PartKind: u8 {
        /// The constituencies and their candidates.
        Constituencies = 1,
        /// The polling stations.
        Stations = 2,
        /// The protocol forms.
        Forms = 3,
        /// The seat rule.
        SeatRule = 4,
        /// The majority rule, since rules version 2.
        MajorityRule = 5,
        /// The legal choices, since version 4.
        Choices = 6,
        /// The territories, since version 4.
        Territories = 7,
        /// The units without a scanner, since version 4.
        NoScanner = 8,
        /// The keys carried over from a first round, since version 4.
        CarriedKeys = 9,
        /// The stations' ceilings, since version 5.
        StationLimits = 10,
        /// The settings of a parallel count, since version 5.
        Parallel = 11,
        /// The settings of a ledger of protocols, since version 6.
        ProtocolsOnly = 12,
        /// The stations' own codes, since version 6.
        StationLabels = 13,
        /// The candidates' numbers on the ballot, since version 6.
        BallotNumbers = 14,
        /// How results are presented, since version 6.
        Presentation = 15,
        /// The counting rules, since version 6.
        CountingRules = 16,
    }
}

/// A constituency with its candidates.
#[derive(Debug, Clone, PartialEq, Eq, Encode, Decode, serde::Serialize, serde::Deserialize)]
#[cbor(array)]
pub struct Constituency {
    /// The constituency's number, starting at 1.
    #[n(0)]
    pub number: u32,
    /// The constituency's name.
    #[n(1)]
    pub title: Title,
    /// The number of seats that the constituency fills.
    #[n(2)]
    pub seats: u32,
    /// The candidates, in ballot order.
    #[n(3)]
    pub candidates: Vec<Candidate>,
}

impl Constituency {
    /// Returns the length of a count vector: one entry per candidate, plus "against all" and "invalid".
    #[must_use]
    pub fn positions(&self) -> usize {
        self.candidates.len() + 2
    }
}

/// A candidate on the ballot.
#[derive(Debug, Clone, PartialEq, Eq, Encode, Decode, serde::Serialize, serde::Deserialize)]
#[cbor(array)]
pub struct Candidate {
    /// Position on the ballot, from 1.
    #[n(0)]
    pub position: u32,
    /// The candidate's name in Kyrgyz.
    #[n(1)]
    pub name_ky: String,
    /// The candidate's name in Russian.
    #[n(2)]
    pub name_ru: String,
    /// The candidate's sex, for the seat rule's quota.
    #[n(3)]
    pub sex: Code<Sex>,
}

tamga_proof::numbered! {
    /// A candidate's sex.
    #[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash)]
    pub enum Sex: u8 {
        /// A man.
        Male = 0,
        /// A woman.
        Female = 1,
    }
}

tamga_proof::numbered! {
    /// The kind of a polling station.
    #[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash)]
    pub enum StationKind: u8 {
        /// A station that serves the voters on its own roll, and also remote voters.
        Ordinary = 0,
        /// A domestic station that serves only remote voters.
        Remote = 1,
        /// A station abroad, which serves only remote voters.
        Abroad = 2,
    }
}

/// A polling station.
#[derive(Debug, Clone, PartialEq, Eq, Encode, Decode, serde::Serialize, serde::Deserialize)]
#[cbor(array)]
pub struct Station {
    /// The station's number.
    #[n(0)]
    pub number: u32,
    /// The kind of station.
    #[n(1)]
    pub station_kind: Code<StationKind>,
    /// The station's own constituency, or 0 if it has none.
    #[n(2)]
    pub constituency: u32,
    /// The station's location.
    #[n(3)]
    pub title: String,
    /// The opening time, in milliseconds (UTC). It is used for display and for raising flags. A unit only opens or
    /// closes through a record, never by the clock.
    #[n(4)]
    pub opens_ms: u64,
    /// The closing time, in milliseconds (UTC).
    #[n(5)]
    pub closes_ms: u64,
    /// The numbers of the station's units: its voting hall and any mobile boxes.
    #[n(6)]
    pub units: Vec<u32>,
}

/// A protocol form. Its lines and the control relations between them are data rather than code.
#[derive(Debug, Clone, PartialEq, Eq, Encode, Decode, serde::Serialize, serde::Deserialize)]
#[cbor(array)]
pub struct Form {
    /// The form's code, for example `kg-2025`.
    #[n(0)]
    pub code: String,
    /// Version of the form.
    #[n(1)]
    pub version: u32,
    /// The form's lines, in order.
    #[n(2)]
    pub lines: Vec<FormLine>,
    /// The control relations. Flags refer to a relation by its zero-based index.
    #[n(3)]
    pub relations: Vec<Relation>,
}

/// One line of a protocol form.
#[derive(Debug, Clone, PartialEq, Eq, Encode, Decode, serde::Serialize, serde::Deserialize)]
#[cbor(array)]
pub struct FormLine {
    /// The form line's code, for example `1` or `1a`.
    #[n(0)]
    pub code: String,
    /// The line's label on the form.
    #[n(1)]
    pub title: Title,
    /// Whether the form line reveals anything about the votes for the unit's own constituency. Such a line must be zero
    /// if the protocol hides those votes.
    #[n(2)]
    pub discloses: Code<bool>,
}

/// A control relation of the form `left comparator right`, where each side is a sum of terms.
#[derive(Debug, Clone, PartialEq, Eq, Encode, Decode, serde::Serialize, serde::Deserialize)]
#[cbor(array)]
pub struct Relation {
    /// The terms on the left-hand side of the control relation.
    #[n(0)]
    pub left: Vec<Term>,
    /// The comparison operator.
    #[n(1)]
    pub comparator: Code<Comparator>,
    /// The terms on the right-hand side of the control relation.
    #[n(2)]
    pub right: Vec<Term>,
    /// Whether the relation is hard. If a protocol breaks a hard relation, a device refuses to sign it and
    /// the ledger excludes it from the totals. Breaking a soft relation only causes a flag.
    #[n(3)]
    pub hard: Code<bool>,
}

/// One term of a control relation: a coefficient times the value of a form line.
#[derive(Debug, Clone, PartialEq, Eq, Encode, Decode, serde::Serialize, serde::Deserialize)]
#[cbor(array)]
pub struct Term {
    /// The factor by which the form line's value is multiplied. It is at least 1.
    #[n(0)]
    pub coefficient: u32,
    /// A form line's code, or one of `@valid` (all votes for the unit's own constituency), `@invalid`, `@candidates`,
    /// `@against_all`.
    #[n(1)]
    pub line: String,
}

/// The rule for allocating seats.
#[derive(Debug, Clone, PartialEq, Eq, Encode, Decode, serde::Serialize, serde::Deserialize)]
#[cbor(array)]
pub struct SeatRule {
    /// Maximum number of seats in a constituency for candidates of one sex, or 0 for no limit. The Kyrgyz election law
    /// of 2025 allows two out of three.
    #[n(0)]
    pub same_sex_max: u32,
    /// BLAKE3 digest of the ballot design. All ballots printed from one design are identical.
    #[n(1)]
    pub ballot_design: Digest,
}

/// A rule that requires a majority to win. Under it, every constituency has one seat, and if nobody wins a majority,
/// two candidates advance to a second round.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Encode, Decode, serde::Serialize, serde::Deserialize)]
#[cbor(array)]
pub struct MajorityRule {
    /// The kind of majority required. It is always 1, which means more than half of the votes of all voters who took
    /// part (constitutional law of the Kyrgyz Republic on the election of the President, article 55).
    #[n(0)]
    pub rule: u8,
}

impl MajorityRule {
    /// The rule under which the winner needs the votes of more than half of all voters who took part.
    pub const OF_ALL_WHO_TOOK_PART: Self = Self { rule: 1 };
}

/// Maximum number of constituencies, so that all their cells fit in one ballot batch (512 × 42 bytes).
pub const CONSTITUENCIES_MAX: usize = 512;

/// Maximum number of candidates per constituency. Together with "against all" and "invalid", that makes the 64 counts
/// that a commitment can hold.
pub const CANDIDATES_MAX: usize = 62;

/// Maximum number of control relations per form.
pub const RELATIONS_MAX: usize = 32;

/// The assembled definition: constituencies, stations, forms and seat allocation rules.
///
/// Its encoding is only used for a node's own cache ([`crate::state_cache`]). Signatures cover the individual parts.
#[derive(Debug, Clone, Default, PartialEq, Eq, Encode, Decode)]
#[cbor(array)]
pub struct Definition {
    #[n(0)]
    constituencies: Vec<Constituency>,
    #[n(1)]
    stations: BTreeMap<u32, Station>,
    #[n(2)]
    forms: BTreeMap<(String, u32), Form>,
    #[n(3)]
    seat_rule: Option<SeatRule>,
    // Omitted from the encoding when `None`, so that caches written by older versions can still be read.
    #[n(4)]
    majority: Option<MajorityRule>,
    #[n(5)]
    choices: Option<Box<LegalChoices>>,
    #[n(6)]
    territories: Option<territories::Territories>,
    #[n(7)]
    without_scanner: Option<Vec<UnitId>>,
    #[n(8)]
    carried_keys: Option<Box<CarriedKeys>>,
    #[n(9)]
    station_limits: Option<Vec<StationLimits>>,
    #[n(10)]
    parallel: Option<ParallelCount>,
    #[n(11)]
    protocols_only: Option<ProtocolsOnly>,
    #[n(12)]
    station_labels: Option<labels::StationLabels>,
    #[n(13)]
    ballot_numbers: Option<Vec<BallotNumbers>>,
    #[n(14)]
    presentation: Option<Presentation>,
    #[n(15)]
    counting_rules: Option<Vec<CountingRule>>,
    #[cbor(skip)]
    last_closing: law::LastClosing,
}

/// An error in a definition part.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error, tamga_message::ToMessage)]
#[error_code("definition")]
#[error("definition part {part}: {what}")]
pub struct DefinitionError {
    /// The number of the invalid definition part.
    pub part: u32,
    /// A human-readable description of the error.
    pub what: String,
}

impl Definition {
    /// Adds one part to the election definition.
    ///
    /// # Errors
    /// [`DefinitionError`] if the content is not canonical or breaks a rule; the definition is then unchanged.
    pub fn add(&mut self, part: &DefinitionPart) -> Result<(), DefinitionError> {
        let error = |what: String| DefinitionError { part: part.number, what };
        let shape = |cause: CodecError| error(cause.to_string());
        match part.part_kind.known() {
            Some(PartKind::Constituencies) => {
                let list: Vec<Constituency> = codec::decode(&part.content, RECORD_BYTES_MAX).map_err(shape)?;
                self.add_constituencies(list).map_err(error)
            }
            Some(PartKind::Stations) => {
                let list: Vec<Station> = codec::decode(&part.content, RECORD_BYTES_MAX).map_err(shape)?;
                self.add_stations(list).map_err(error)
            }
            Some(PartKind::Forms) => {
                let list: Vec<Form> = codec::decode(&part.content, RECORD_BYTES_MAX).map_err(shape)?;
                self.add_forms(list).map_err(error)
            }
            Some(PartKind::SeatRule) => {
                let rule: SeatRule = codec::decode(&part.content, RECORD_BYTES_MAX).map_err(shape)?;
                if self.seat_rule.is_some() {
                    return Err(error("a second seat rule".to_owned()));
                }
                self.seat_rule = Some(rule);
                Ok(())
            }
            Some(PartKind::MajorityRule) => {
                let rule: MajorityRule = codec::decode(&part.content, RECORD_BYTES_MAX).map_err(shape)?;
                if self.majority.is_some() {
                    return Err(error("a second majority rule".to_owned()));
                }
                if rule != MajorityRule::OF_ALL_WHO_TOOK_PART {
                    return Err(error(format!("majority rule {} does not exist", rule.rule)));
                }
                self.majority = Some(rule);
                Ok(())
            }
            _ => self.add_extra_part(part).map_err(error),
        }
    }

    /// Checks the complete definition after its last part: there must be a seat rule, a majority rule requires
    /// single-seat constituencies, and the parts introduced in rules version 4 must be consistent with the others.
    ///
    /// # Errors
    /// Returns a human-readable description of the failed check.
    pub fn check_whole(&self) -> Result<(), String> {
        if self.seat_rule.is_none() {
            return Err("no part has the seat rule".to_owned());
        }
        self.check_extra_parts()?;
        self.check_seats()?;
        let several = self.without_counting_rule().find(|one| self.majority.is_some() && one.seats != 1);
        several.map_or(Ok(()), |one| {
            Err(format!("constituency {} has {} seats: a majority is for one seat", one.number, one.seats))
        })
    }

    /// Checks that there is a candidate for every seat. A counting rule gives the seats its own meaning: a list can win
    /// many, and a referendum has none.
    fn check_seats(&self) -> Result<(), String> {
        let unfilled =
            self.without_counting_rule().find(|one| !(1..=one.candidates.len()).contains(&(one.seats as usize)));
        unfilled.map_or(Ok(()), |one| {
            Err(format!("constituency {}: {} seats for {} candidates", one.number, one.seats, one.candidates.len()))
        })
    }

    fn without_counting_rule(&self) -> impl Iterator<Item = &Constituency> {
        self.constituencies.iter().filter(|one| self.counting_rule(one.number).is_none())
    }

    fn add_constituencies(&mut self, list: Vec<Constituency>) -> Result<(), String> {
        let first = self.constituencies.last().map_or(1, |last| last.number + 1);
        for (next, constituency) in (first..).zip(&list) {
            let number = constituency.number;
            if number != next {
                return Err(format!(
                    "constituency {number} where {next} is due: they are numbered from 1 without gaps"
                ));
            }
            let candidates = &constituency.candidates;
            if candidates.is_empty() || candidates.len() > CANDIDATES_MAX {
                return Err(format!(
                    "constituency {number} has {} candidates; 1 to {CANDIDATES_MAX} are possible",
                    candidates.len()
                ));
            }
            if candidates.iter().zip(1..).any(|(candidate, due)| candidate.position != due) {
                return Err(format!("constituency {number}: ballot positions are not 1, 2, 3 …"));
            }
            if candidates.iter().any(|candidate| candidate.sex.known().is_none()) {
                return Err(format!("constituency {number}: sex is 0 or 1"));
            }
        }
        if self.constituencies.len() + list.len() > CONSTITUENCIES_MAX {
            return Err(format!("more than {CONSTITUENCIES_MAX} constituencies"));
        }
        self.constituencies.extend(list);
        Ok(())
    }

    fn check_stations(&self, list: &[Station]) -> Result<(), String> {
        let mut seen = BTreeSet::new();
        for station in list {
            let number = station.number;
            if number == 0 || self.stations.contains_key(&number) || !seen.insert(number) {
                return Err(format!("station {number} is zero or there twice"));
            }
            let home_exists = self.constituency(station.constituency).is_some();
            match station.station_kind.known() {
                Some(StationKind::Ordinary) if home_exists => {}
                Some(StationKind::Ordinary) => {
                    return Err(format!("station {number}: constituency {} does not exist", station.constituency));
                }
                Some(_) if station.constituency == 0 => {}
                Some(_) => return Err(format!("station {number}: a remote station or one abroad has no constituency")),
                None => return Err(format!("station {number}: kind {} does not exist", station.station_kind)),
            }
            if station.units.is_empty() || station.units.contains(&0) || !station.units.is_sorted_by(|a, b| a < b) {
                return Err(format!("station {number}: units are ascending numbers from 1"));
            }
            if station.opens_ms >= station.closes_ms {
                return Err(format!("station {number} closes before it opens"));
            }
        }
        Ok(())
    }

    fn add_stations(&mut self, list: Vec<Station>) -> Result<(), String> {
        self.check_stations(&list)?;
        self.stations.extend(list.into_iter().map(|station| (station.number, station)));
        self.last_closing = law::LastClosing::default();
        Ok(())
    }

    fn add_forms(&mut self, list: Vec<Form>) -> Result<(), String> {
        for form in list {
            let name = format!("form {} version {}", form.code, form.version);
            let codes: BTreeSet<&str> = form.lines.iter().map(|line| line.code.as_str()).collect();
            if codes.len() != form.lines.len() || form.lines.is_empty() {
                return Err(format!("{name}: a line is there twice, or there is none"));
            }
            if form.relations.len() > RELATIONS_MAX {
                return Err(format!("{name}: more than {RELATIONS_MAX} relations"));
            }
            for (number, relation) in form.relations.iter().enumerate() {
                let unknown =
                    relation.left.iter().chain(&relation.right).find(|term| match Operand::parse(&term.line) {
                        Some(Operand::Line(code)) => !codes.contains(code),
                        Some(_) => false,
                        None => true,
                    });
                if let Some(term) = unknown {
                    return Err(format!("{name}: relation {number} names line {:?}, which does not exist", term.line));
                }
                if relation.comparator.known().is_none() || relation.hard.known().is_none() {
                    return Err(format!("{name}: relation {number} has an unknown comparator or hardness"));
                }
            }
            if self.forms.insert((form.code.clone(), form.version), form).is_some() {
                return Err(format!("{name} is there twice"));
            }
        }
        Ok(())
    }

    /// Returns the constituencies in order of their numbers, which start at 1.
    #[must_use]
    pub fn constituencies(&self) -> &[Constituency] {
        &self.constituencies
    }

    /// Looks up a constituency by number.
    #[must_use]
    pub fn constituency(&self, number: u32) -> Option<&Constituency> {
        self.constituencies.get((number as usize).checked_sub(1)?)
    }

    /// Stations by number.
    #[must_use]
    pub const fn stations(&self) -> &BTreeMap<u32, Station> {
        &self.stations
    }

    /// Looks up a station by number.
    #[must_use]
    pub fn station(&self, number: u32) -> Option<&Station> {
        self.stations.get(&number)
    }

    /// Returns whether the definition has this unit.
    #[must_use]
    pub fn has_unit(&self, unit: UnitId) -> bool {
        self.station(unit.station).is_some_and(|station| station.units.contains(&unit.unit))
    }

    /// Iterates over all units, in ascending order.
    pub fn units(&self) -> impl Iterator<Item = UnitId> + '_ {
        self.stations
            .values()
            .flat_map(|station| station.units.iter().map(|unit| UnitId { station: station.number, unit: *unit }))
    }

    /// Returns the protocol form with this code and version.
    #[must_use]
    pub fn form(&self, code: &str, version: u32) -> Option<&Form> {
        self.forms.get(&(code.to_owned(), version))
    }

    /// Forms by code and version.
    #[must_use]
    pub const fn forms(&self) -> &BTreeMap<(String, u32), Form> {
        &self.forms
    }

    /// Returns the rule for allocating seats, or `None` until the definition part that holds it has been added.
    #[must_use]
    pub const fn seat_rule(&self) -> Option<&SeatRule> {
        self.seat_rule.as_ref()
    }

    /// Returns whether winning a seat requires more than half of the votes of all voters who took part.
    #[must_use]
    pub const fn needs_majority(&self) -> bool {
        self.majority.is_some()
    }
}

/// The digest of a definition part's body, as the genesis record lists it.
#[must_use]
pub fn part_digest(body: &[u8]) -> Digest {
    Digest(*blake3::Hasher::new_derive_key("tamga 2025 definition part v1").update(body).finalize().as_bytes())
}

fn is_valid_next_part(state: &State, election: &Election, part: &DefinitionPart) -> bool {
    let is_last = state.parts + 1 == election.parts.len();
    if !is_last && let Some(checked) = state.definition.check_station_list(part) {
        return checked.is_ok();
    }
    let mut definition = (*state.definition).clone();
    // Since version 6 the seats wait for the last part, because a counting rule may follow.
    definition.add(part).is_ok()
        && (state.has_rules_6() || definition.check_seats().is_ok())
        && (!is_last || (definition.check_whole().is_ok() && definition.is_parallel() == election.is_unofficial()))
}

pub(super) fn decide(state: &State, part: &DefinitionPart, &Context { record, time_ms, .. }: &Context<'_>) -> Decision {
    state.check_commission(record)?;
    let election = state.election.as_ref().ok_or(Refusal::NotReady)?;
    let due = election.parts.get(state.parts).ok_or(Refusal::DefinitionOrder)?;
    if part.number as usize != state.parts {
        return Err(Refusal::DefinitionOrder.into());
    }
    if part_digest(&record.body) != *due {
        return Err(Refusal::DefinitionDigest.into());
    }
    require(part.part_kind != PartKind::MajorityRule || election.rules_version != 1, "part_kind")?;
    require(part.part_kind < PartKind::Choices.code() || state.has_rules_4(), "part_kind")?;
    require(part.part_kind != PartKind::StationLimits || state.has_rules_5(), "part_kind")?;
    require(part.part_kind != PartKind::Parallel || election.is_unofficial(), "part_kind")?;
    require(part.part_kind < PartKind::ProtocolsOnly.code() || state.has_rules_6(), "part_kind")?;
    require(is_valid_next_part(state, election, part), "content")?;
    let part = part.clone();
    accept(Vec::new(), move |state, leaf| {
        let added = Arc::make_mut(&mut state.definition).add(&part);
        debug_assert_eq!(added, Ok(()), "the part was checked");
        let hours = state.election.as_ref().map_or(0, |election| election.official_hours.len());
        let rows = state.definition.constituencies().len() + 1;
        state.indexes.turnout = vec![vec![HourCount::default(); hours + 1]; rows];
        state.parts += 1;
        if state.is_defined() {
            state.register_carried_keys(leaf);
            state.totals.parallel = state.definition.is_parallel().then(|| ParallelState::new(time_ms));
        }
    })
}
