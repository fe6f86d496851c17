//! Reads a counting rule from its name and parameters.
//!
//! Nothing is guessed or ignored: a parameter that this release does not know might change who wins.

use super::threshold::{Fraction, Threshold, parse_number};
use super::{Area, BaseKind, ClosedLists, Method, Referendum, list_key};
use crate::definition::{CANDIDATES_MAX, Definition};
use crate::kinds::{Constituency, Station};
use itertools::Itertools as _;
use std::collections::BTreeMap;

pub(in crate::tally) const CLOSED_LISTS: &str = "closed-lists";

/// The names of the rules that this release can apply.
pub(crate) const RULE_NAMES: [&str; 6] =
    ["plurality", "majority", "reserved-seats", "referendum", CLOSED_LISTS, "totals-only"];

/// The most seats that lists can share in one constituency. It bounds the work and the size of a result.
const LIST_SEATS_MAX: u32 = 10_000;

const BASES: [(&str, BaseKind); 3] =
    [("valid-ballots", BaseKind::ValidBallots), ("all-ballots", BaseKind::AllBallots), ("electorate", BaseKind::Roll)];

/// A counting rule with its parameters.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Rule {
    /// The candidates with the most votes win.
    Plurality,
    /// The winner needs more than half of a base.
    Majority {
        /// The figure of which the winner needs more than half.
        base: BaseKind,
        /// How many candidates otherwise advance to a second round, or 0 if the election then fails.
        advancing: u32,
    },
    /// The candidates with the most votes win, but some seats can only go to women.
    ReservedSeats {
        /// The least number of seats for women.
        women: Reservation,
        /// Whether reserved seats stay vacant if too few women stand, rather than going to men.
        stay_vacant: bool,
    },
    /// A proposal is adopted or rejected.
    Referendum(Referendum),
    /// Lists share the seats in proportion to their votes.
    ClosedLists(ClosedLists),
    /// Votes are added up, and no winner is named.
    TotalsOnly,
}

/// How many seats are reserved.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Reservation {
    /// A fixed number.
    Seats(u32),
    /// A share of the constituency's seats, rounded down.
    Share(Fraction),
}

impl Reservation {
    pub(super) fn seats(self, all: u32) -> u32 {
        match self {
            Self::Seats(seats) => seats,
            Self::Share(Fraction { numerator, denominator }) => {
                (u64::from(all) * u64::from(numerator) / u64::from(denominator.max(1))) as u32
            }
        }
    }
}

/// Why a counting rule cannot be applied.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error, tamga_message::ToMessage)]
#[error_code("counting_rule")]
#[allow(missing_docs, reason = "the messages describe the variants and their fields")]
pub enum RuleError {
    #[error("there is no counting rule \"{name}\"; the rules are: {known}")]
    UnknownRule { name: String, known: String },
    #[error(
        "open lists are not supported; use closed-lists for the seats of each list, or totals-only to publish the \
         votes without an outcome"
    )]
    OpenLists,
    #[error("the rule {rule} has no parameter \"{name}\"; its parameters are: {known}")]
    UnknownParameter { rule: String, name: String, known: String },
    #[error("the rule {rule} takes no parameters, but \"{name}\" is given")]
    NoParameters { rule: String, name: String },
    #[error("the parameter {name} is given twice")]
    Repeated { name: String },
    #[error("{needed_by} needs the parameter {name}, for example: {examples}")]
    Missing { needed_by: String, name: String, examples: String },
    #[error("the parameter {name} cannot be \"{value}\"; valid examples: {examples}")]
    Invalid { name: String, value: String, examples: String },
    #[error("constituency {constituency} has no seats")]
    NoSeats { constituency: u32 },
    #[error("the number of seats in constituency {constituency} is {seats}, but its rule allows at most {most}")]
    TooManySeats { constituency: u32, seats: u32, most: u32 },
    #[error("constituency {constituency} reserves more seats for women ({reserved}) than it has ({seats})")]
    TooManyReserved { constituency: u32, reserved: u32, seats: u32 },
    #[error("seats are reserved for women, so each candidate's sex must be given")]
    NoSexes,
    #[error("the proposal is option {position}, but the ballot of constituency {constituency} has no such option")]
    NoProposal { constituency: u32, position: u32 },
    #[error("a regional threshold needs the region of each station")]
    NoRegions,
    #[error("exempt-regions names \"{name}\", but there is no such region")]
    UnknownRegion { name: String },
    #[error("constituency {constituency} has two lists named \"{name}\"; give each list its own name")]
    SameName { constituency: u32, name: String },
    #[error("the rule of constituency {constituency} needs the electorate, but none of its stations has one")]
    NoElectorate { constituency: u32 },
}

impl Rule {
    /// Reads a rule from its name and its parameters' names and values.
    ///
    /// # Errors
    /// The name is unknown, or a parameter is unknown, repeated, missing or unreadable.
    pub fn parse<'a>(name: &'a str, given: impl IntoIterator<Item = (&'a str, &'a str)>) -> Result<Self, RuleError> {
        let mut parameters = Parameters { rule: name, unread: BTreeMap::new(), known: Vec::new() };
        for (name, value) in given {
            if parameters.unread.insert(name, value).is_some() {
                return Err(RuleError::Repeated { name: name.to_owned() });
            }
        }
        let rule = match name {
            "plurality" => Self::Plurality,
            "majority" => parameters.read_majority()?,
            "reserved-seats" => parameters.read_reserved_seats()?,
            "referendum" => Self::Referendum(parameters.read_referendum()?),
            CLOSED_LISTS => Self::ClosedLists(parameters.read_closed_lists()?),
            "totals-only" => Self::TotalsOnly,
            "open-lists" | "open-list" => return Err(RuleError::OpenLists),
            _ => return Err(RuleError::UnknownRule { name: name.to_owned(), known: RULE_NAMES.join(", ") }),
        };
        parameters.finish().map(|()| rule)
    }

    /// Reads a constituency's rule, and checks that it fits. Returns `None` if the definition gives it no rule.
    #[must_use]
    pub fn from_definition(definition: &Definition, constituency: u32) -> Option<Result<Self, RuleError>> {
        let stated = definition.counting_rule(constituency)?;
        let constituency = definition.constituency(constituency)?;
        let parameters = stated.parameters.iter().map(|(name, value)| (name.as_str(), value.as_str()));
        let rule = Self::parse(&stated.name, parameters);
        Some(rule.and_then(|rule| rule.check_fit(definition, constituency).map(|()| rule)))
    }

    /// Returns whether the ballot's options are people, each of whom can take one seat.
    #[must_use]
    pub const fn elects_candidates(&self) -> bool {
        matches!(self, Self::Plurality | Self::Majority { .. } | Self::ReservedSeats { .. })
    }

    /// Returns whether the outcome depends on the size of the electorate.
    fn reads_electorate(&self) -> bool {
        match self {
            Self::Majority { base, .. } => *base == BaseKind::Roll,
            Self::Referendum(rule) => rule.turnout.is_some() || rule.majority.base == BaseKind::Roll,
            Self::ClosedLists(rule) => rule.thresholds.iter().any(|(_, threshold)| threshold.base == BaseKind::Roll),
            Self::Plurality | Self::ReservedSeats { .. } | Self::TotalsOnly => false,
        }
    }

    fn check_fit(&self, definition: &Definition, ballot: &Constituency) -> Result<(), RuleError> {
        let &Constituency { number: constituency, seats, .. } = ballot;
        let has_voters = |station: &Station| {
            definition.constituency_shown_by(station) == constituency && definition.electorate(station.number) > 0
        };
        if self.reads_electorate() && !definition.has_roll() && !definition.stations().values().any(has_voters) {
            return Err(RuleError::NoElectorate { constituency });
        }
        match *self {
            Self::TotalsOnly => Ok(()),
            _ if seats == 0 && !matches!(self, Self::Referendum(_)) => Err(RuleError::NoSeats { constituency }),
            Self::Majority { .. } if seats > 1 => Err(RuleError::TooManySeats { constituency, seats, most: 1 }),
            Self::ReservedSeats { .. } if !definition.has_sex() => Err(RuleError::NoSexes),
            Self::ReservedSeats { women: Reservation::Seats(reserved), .. } if reserved > seats => {
                Err(RuleError::TooManyReserved { constituency, reserved, seats })
            }
            Self::Referendum(Referendum { proposal: Some(position), .. })
                if position as usize > ballot.candidates.len() =>
            {
                Err(RuleError::NoProposal { constituency, position })
            }
            Self::ClosedLists(_) if seats > LIST_SEATS_MAX => {
                Err(RuleError::TooManySeats { constituency, seats, most: LIST_SEATS_MAX })
            }
            Self::ClosedLists(ref rule) if rule.reads_nation() => check_nation(rule, definition, ballot),
            _ => Ok(()),
        }
    }
}

fn check_nation(rule: &ClosedLists, definition: &Definition, ballot: &Constituency) -> Result<(), RuleError> {
    if let Some((name, _)) = ballot.candidates.iter().map(list_key).duplicates().next() {
        return Err(RuleError::SameName { constituency: ballot.number, name });
    }
    let regions = || definition.territories().iter().filter(|territory| territory.is_region());
    if regions().next().is_none() && rule.thresholds.iter().any(|(area, _)| *area == Area::Region) {
        return Err(RuleError::NoRegions);
    }
    let is_unknown = |name: &&String| !regions().any(|region| [&region.title.ky, &region.title.ru].contains(name));
    let unknown = rule.exempt_regions.iter().find(is_unknown);
    unknown.map_or(Ok(()), |name| Err(RuleError::UnknownRegion { name: name.clone() }))
}

/// Checks that this release can apply every counting rule of a definition. Call it before founding a ledger: verdicts
/// accept any rule, and the definition cannot be changed afterwards.
///
/// # Errors
/// Returns the first error, in order of constituency.
pub fn check_rules(definition: &Definition) -> Result<(), RuleError> {
    let mut rules = definition.constituencies().iter().filter_map(|one| Rule::from_definition(definition, one.number));
    rules.try_for_each(|rule| rule.map(drop))
}

/// The parameters of one rule. Reading a parameter removes it, so that any left over are unknown.
struct Parameters<'a> {
    rule: &'a str,
    unread: BTreeMap<&'a str, &'a str>,
    known: Vec<String>,
}

const SHARE_EXAMPLES: &str = "5%, 0.7%, >50%, >=2/3";

impl Parameters<'_> {
    fn read_majority(&mut self) -> Result<Rule, RuleError> {
        let is_possible = |number: &u32| *number != 1 && *number as usize <= CANDIDATES_MAX;
        Ok(Rule::Majority {
            base: self.read_word("base", &BASES)?.unwrap_or(BaseKind::ValidBallots),
            advancing: self.read("advancing", "0, 2", |text| parse_number(text).filter(is_possible))?.unwrap_or(2),
        })
    }

    fn read_reserved_seats(&mut self) -> Result<Rule, RuleError> {
        let women = self.require("women", "2, 1/4, 30%", |text| {
            parse_number(text).map(Reservation::Seats).or_else(|| Fraction::parse(text).map(Reservation::Share))
        })?;
        let stay_vacant = self.read_word("unfilled", &[("open", false), ("vacant", true)])?.unwrap_or(false);
        Ok(Rule::ReservedSeats { women, stay_vacant })
    }

    fn read_referendum(&mut self) -> Result<Referendum, RuleError> {
        let proposal = self.require("proposal", "1, leading", |text| match text {
            "leading" => Some(None),
            _ => parse_number(text).filter(|position| *position > 0).map(Some),
        })?;
        let base = self.read_word("majority-base", &BASES)?.unwrap_or(BaseKind::ValidBallots);
        let majority = self.read_threshold("majority", true, base)?.unwrap_or(Threshold::more_than_half(base));
        let turnout = self.read_threshold("turnout", false, BaseKind::Roll)?;
        let turnout_base = self.read_word("turnout-base", &BASES[..2])?;
        if turnout.is_none() && turnout_base.is_some() {
            return Err(missing("turnout-base", "turnout", SHARE_EXAMPLES));
        }
        Ok(Referendum { proposal, majority, turnout, turnout_base: turnout_base.unwrap_or(BaseKind::AllBallots) })
    }

    fn read_closed_lists(&mut self) -> Result<ClosedLists, RuleError> {
        let method = self.require("method", "largest-remainder, dhondt", |text| match text {
            "largest-remainder" => Some(Method::LargestRemainder),
            "dhondt" => Some(Method::Dhondt),
            _ => None,
        })?;
        let mut thresholds = Vec::new();
        for (area, name) in [
            (Area::Constituency, "threshold"),
            (Area::Nation, "national-threshold"),
            (Area::Region, "regional-threshold"),
        ] {
            let base_name = format!("{name}-base");
            let base = self.read_word(&base_name, &BASES)?;
            match self.read_threshold(name, false, base.unwrap_or(BaseKind::ValidBallots))? {
                Some(threshold) => thresholds.push((area, threshold)),
                None if base.is_some() => return Err(missing(&base_name, name, SHARE_EXAMPLES)),
                None => {}
            }
        }
        let names = |text: &str| Some(text.split(';').map(|name| name.trim().to_owned()).collect::<Vec<_>>());
        let exempt_regions = self.read("exempt-regions", "", names)?.unwrap_or_default();
        if !exempt_regions.is_empty() && thresholds.iter().all(|(area, _)| *area != Area::Region) {
            return Err(missing("exempt-regions", "regional-threshold", SHARE_EXAMPLES));
        }
        let cap = self.read("cap", "65", |text| parse_number(text).filter(|cap| *cap > 0))?;
        Ok(ClosedLists { method, thresholds, exempt_regions, cap })
    }

    /// Reads a share. `must_exceed` applies unless the text starts with `>` or `>=`.
    fn read_threshold(
        &mut self,
        name: &str,
        must_exceed: bool,
        base: BaseKind,
    ) -> Result<Option<Threshold>, RuleError> {
        self.read(name, SHARE_EXAMPLES, |text| {
            let (must_exceed, share) = match (text.strip_prefix(">="), text.strip_prefix('>')) {
                (Some(share), _) => (false, share),
                (None, Some(share)) => (true, share),
                (None, None) => (must_exceed, text),
            };
            Some(Threshold { share: Fraction::parse(share)?, must_exceed, base })
        })
    }

    fn read_word<T: Copy>(&mut self, name: &str, words: &[(&str, T)]) -> Result<Option<T>, RuleError> {
        let examples = words.iter().map(|(word, _)| word).join(", ");
        self.read(name, &examples, |text| words.iter().find(|(word, _)| *word == text).map(|(_, value)| *value))
    }

    fn require<T>(&mut self, name: &str, examples: &str, parse: impl Fn(&str) -> Option<T>) -> Result<T, RuleError> {
        self.read(name, examples, parse)?.ok_or_else(|| missing(self.rule, name, examples))
    }

    fn read<T>(
        &mut self,
        name: &str,
        examples: &str,
        parse: impl Fn(&str) -> Option<T>,
    ) -> Result<Option<T>, RuleError> {
        self.known.push(name.to_owned());
        let Some(value) = self.unread.remove(name) else { return Ok(None) };
        let invalid = || RuleError::Invalid { name: name.into(), value: value.into(), examples: examples.into() };
        parse(value).map(Some).ok_or_else(invalid)
    }

    fn finish(self) -> Result<(), RuleError> {
        let Some(name) = self.unread.into_keys().next().map(str::to_owned) else { return Ok(()) };
        let rule = self.rule.to_owned();
        if self.known.is_empty() {
            return Err(RuleError::NoParameters { rule, name });
        }
        Err(RuleError::UnknownParameter { rule, name, known: self.known.iter().sorted().join(", ") })
    }
}

fn missing(needed_by: &str, name: &str, examples: &str) -> RuleError {
    RuleError::Missing { needed_by: needed_by.to_owned(), name: name.to_owned(), examples: examples.to_owned() }
}
