//! Definition part 12, which makes the ledger a ledger of protocols (since rules version 6).

use super::{Base, Definition};
use crate::rules::protocols::LineValue;
use itertools::Itertools as _;
use minicbor::{Decode, Encode};
use serde::Serialize;

/// The settings of a ledger whose voters are identified by another system.
#[derive(Debug, Clone, Default, PartialEq, Eq, Encode, Decode, Serialize)]
#[cbor(array)]
pub struct ProtocolsOnly {
    /// Whether the law publishes every station's counts, however few ballots it has.
    #[n(0)]
    #[cbor(with = "super::labels::bit")]
    pub publishes_every_station: bool,
    /// The form lines that add up to a station's electorate. If there are none, the station's label gives it.
    #[n(1)]
    pub electorate_lines: Vec<String>,
    /// The form lines that add up to the voters who took part. If there are none, turnout counts the ballots.
    #[n(2)]
    pub took_part_lines: Vec<String>,
    /// For each constituency, the most ballots that may be cast for it at other stations. Empty if there are none.
    #[n(3)]
    pub remote_ballots_max: Vec<u32>,
}

impl ProtocolsOnly {
    pub(super) fn check_against(&self, definition: &Definition) -> Result<(), String> {
        if definition.is_parallel() || definition.carried_keys().is_some() {
            return Err("a ledger of protocols is not a parallel count, and carries no keys".to_owned());
        }
        if let Some(number) = definition.find_unbounded_station() {
            return Err(format!("station {number} needs an electorate or a ceiling, and exactly one unit"));
        }
        if let Some(number) = definition.stations().keys().find(|one| definition.shown_constituency(**one) == 0) {
            return Err(format!("in a ledger of protocols, station {number} needs a constituency"));
        }
        let mut lines = self.electorate_lines.iter().chain(&self.took_part_lines);
        if !lines.clone().all_unique() || !lines.all(|code| definition.has_public_line(code)) {
            return Err("a line of the turnout must be named once, be in every form and not disclose votes".to_owned());
        }
        if ![0, definition.constituencies().len()].contains(&self.remote_ballots_max.len()) {
            return Err("the ceiling on remote ballots must be given for every constituency or for none".to_owned());
        }
        let choices = definition.choices();
        let bases = [&choices.majority_base, &choices.share_base, &choices.turnout_base];
        if definition.has_remote_votes() && bases.iter().any(|base| matches!(base, Base::Line(_))) {
            return Err("a form line cannot be a base, because remote totals have no lines".to_owned());
        }
        if bases.contains(&&Base::Roll) && !definition.has_electorates() {
            return Err("the electorate cannot be a base, because no station has one".to_owned());
        }
        Ok(())
    }
}

impl Definition {
    /// The code of a form whose source does not report invalid ballots. No verdict or outcome reads it.
    pub const FORM_WITHOUT_INVALID: &str = "protocol-without-invalid";

    /// Returns whether the founders have said that the invalid ballots are unknown, so that a count of 0 means nothing.
    #[must_use]
    pub fn lacks_invalid_ballots(&self) -> bool {
        self.is_protocols_only() && self.forms().values().any(|form| form.code == Self::FORM_WITHOUT_INVALID)
    }

    /// Returns whether voters are identified elsewhere, and the commission only publishes its protocols here.
    #[must_use]
    pub const fn is_protocols_only(&self) -> bool {
        self.protocols_only.is_some()
    }

    /// Returns the settings of a ledger of protocols.
    #[must_use]
    pub const fn protocols_only(&self) -> Option<&ProtocolsOnly> {
        self.protocols_only.as_ref()
    }

    /// Returns whether this ledger identifies voters itself. Only then does it have a roll, station keys and holders.
    #[must_use]
    pub const fn has_roll(&self) -> bool {
        !self.is_protocols_only() && !self.is_parallel()
    }

    /// Returns whether counts are public however few ballots they cover.
    #[must_use]
    pub fn publishes_every_station(&self) -> bool {
        self.protocols_only().is_some_and(|settings| settings.publishes_every_station)
    }

    /// Returns whether a result can include ballots that no station's counts show. With a roll, it always can.
    #[must_use]
    pub fn has_remote_votes(&self) -> bool {
        self.has_roll() || self.constituencies().iter().any(|one| self.remote_ballots_max(one.number) > 0)
    }

    /// Returns the declared ceiling on a constituency's remote ballots. A ledger with a roll declares none.
    #[must_use]
    pub fn remote_ballots_max(&self, constituency: u32) -> u64 {
        let own = || self.protocols_only()?.remote_ballots_max.get((constituency as usize).checked_sub(1)?).copied();
        self.parallel().map(|settings| settings.remote_ballots_max).or_else(own).map_or(0, u64::from)
    }

    /// Returns the electorate that a protocol with these lines states, if the form has lines for it.
    #[must_use]
    pub fn stated_electorate(&self, lines: &[LineValue]) -> Option<u64> {
        sum_lines(&self.protocols_only()?.electorate_lines, lines)
    }

    /// Returns how many voters took part according to a protocol with these lines, if the form has lines for that.
    #[must_use]
    pub fn stated_voters(&self, lines: &[LineValue]) -> Option<u64> {
        sum_lines(&self.protocols_only()?.took_part_lines, lines)
    }
}

fn sum_lines(codes: &[String], lines: &[LineValue]) -> Option<u64> {
    let values = lines.iter().filter(|line| codes.contains(&line.code)).map(|line| line.value);
    values.reduce(u64::saturating_add)
}
