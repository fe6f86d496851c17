//! The figures that shares and turnout are based on. The definition chooses them (constitutional law No. 68 of 2011,
//! art. 37 and 55; see `docs/reference/legal-choices.md` for what is confirmed).

use super::contest::{Interval, MajorityBase};
use super::units::{TallyUnit, TallyUnits};
use crate::definition::{Base, Definition};
use crate::kinds::Basis;
use crate::record::UnitId;
use crate::state::{Legal, ProtocolInForce, State, UnitState};
use crate::tally::{Group, Shares, share, shares_of, without};
use serde::{Deserialize, Serialize};

/// The kind of denominator used for vote shares, such as valid ballots or voters on the roll.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum BaseKind {
    /// Valid votes, including those against all and excluding those for disqualified candidates.
    ValidBallots,
    /// All counted ballots, including invalid ones.
    AllBallots,
    /// The value of one line of the protocol form, summed over all protocols.
    ProtocolLine,
    /// The denominator is the number of voters on the roll.
    Roll,
}

impl BaseKind {
    /// Returns the variant's name as used in JSON and exports.
    #[must_use]
    pub const fn slug(self) -> &'static str {
        match self {
            Self::ValidBallots => "valid-ballots",
            Self::AllBallots => "all-ballots",
            Self::ProtocolLine => "protocol-line",
            Self::Roll => "roll",
        }
    }
}

/// The figure that candidates' votes are divided by.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub struct ShareBase {
    /// The kind of total that candidates' votes are divided by to get their percentages.
    pub kind: BaseKind,
    /// The denominator of the vote shares, computed from the results so far.
    pub value: u64,
}

impl ShareBase {
    /// Returns each candidate's vote share, followed by the share of votes "against all".
    pub(in crate::tally) fn shares(self, counts: &[u64], struck: &[u32]) -> Shares {
        let mut votes = without(counts, struck);
        votes.pop();
        shares_of(&votes, self.value)
    }
}

/// The voters who took part, as a share of the roll.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub struct Turnout {
    /// The number of voters who took part. The election's definition specifies how they are counted.
    pub voters: u64,
    /// The number of voters on the roll.
    pub roll: u64,
    /// The turnout in hundredths of a per cent, or `None` if the roll is empty or smaller than `voters`. It is
    /// also `None` for a territory whose turnout needs protocols, and that has none.
    pub hundredths: Option<u32>,
}

/// Totals over a set of units, used to compute the turnout and the denominator of vote shares.
#[derive(Debug, Clone, Copy, Default)]
pub(super) struct Participation {
    pub(super) roll: u64,
    /// How many voters the outstanding protocols may add to `roll`, on a ledger of protocols.
    pub(super) roll_growth_max: u64,
    pub(super) identified: u64,
    /// The number of ballots in counted protocols, including those in hidden cells.
    pub(super) ballots: u64,
    /// The denominator of vote shares, computed by summing one protocol line over all units. The election's definition
    /// names the line. The value is zero if the definition specifies another kind of denominator.
    pub(super) share_line: Interval,
    /// The number of voters who took part, computed by summing one protocol line over all units. The election's
    /// definition names that line. This is zero if the definition measures turnout another way.
    pub(super) turnout_line: u64,
    /// How far the lines that are in doubt may fall short of their protocols' ballots. Displayed shares include this,
    /// so that a mistyped line does not make them add up to more than the whole.
    line_shortfall: u64,
}

impl Participation {
    pub(super) fn of_constituency(units: &TallyUnits<'_>, constituency: u32) -> Self {
        let remote = units.state.remote_total(Basis::Hand, constituency).map_or(0, |total| total.ballots);
        let mut sums = Self { identified: remote, ballots: remote, ..Self::default() };
        for group in units.serving_groups(constituency) {
            let kept = &group.sums.certain.participation;
            sums.add(&kept.get(constituency, || Self::from_group(units, group, constituency)));
        }
        sums
    }

    fn from_group(units: &TallyUnits<'_>, group: &Group, constituency: u32) -> Self {
        let definition = units.state.definition();
        let is_national = definition.constituencies().len() == 1;
        let mut sums = Self::default();
        if definition.has_roll() {
            let stations = definition.stations().range(group.stations.clone()).map(|(_, station)| station);
            let stations = stations.filter(|station| is_national || station.constituency == constituency);
            sums.roll = stations.map(|station| roll_size(units.state, station.number)).sum();
        }
        for unit in units.serving(group, constituency) {
            let unit = &unit;
            if !definition.has_roll() {
                let electorate = units.electorate(unit);
                sums.roll += electorate.min;
                sums.roll_growth_max += electorate.max - electorate.min;
            }
            sums.identified += count_constituency_voters(units, unit, constituency);
            sums.ballots += unit.counted().map_or(0, |protocol| unit.ballots(protocol, constituency));
            sums.add_share_line(units, unit, constituency);
            sums.add_turnout_line(units, unit);
        }
        sums
    }

    /// Adds a unit's part of the line that votes are divided by. Whoever adds a unit's votes must also call this.
    pub(super) fn add_share_line(&mut self, units: &TallyUnits<'_>, unit: &TallyUnit<'_>, constituency: u32) {
        let line = read_line(units, unit, share_base(units.state.definition()));
        self.share_line.add(line);
        let is_in_doubt = |_: &&ProtocolInForce| line.min < line.max || unit.awaits_recount;
        let ballots = unit.counted().filter(is_in_doubt).map_or(0, |protocol| unit.ballots(protocol, constituency));
        self.line_shortfall += ballots.saturating_sub(line.min);
    }

    /// Adds a unit's part of the line that counts the turnout. While its votes await a recount in the counts, its
    /// voters stay in the turnout.
    pub(super) fn add_turnout_line(&mut self, units: &TallyUnits<'_>, unit: &TallyUnit<'_>) {
        let as_filed = TallyUnit { awaits_recount: false, ..*unit };
        self.turnout_line += read_line(units, &as_filed, &units.state.definition().choices().turnout_base).min;
    }

    pub(super) const fn add(&mut self, other: &Self) {
        let Self { roll, roll_growth_max, identified, ballots, share_line, turnout_line, line_shortfall } = *other;
        self.roll += roll;
        self.roll_growth_max += roll_growth_max;
        self.identified += identified;
        self.ballots += ballots;
        self.share_line.add(share_line);
        self.turnout_line += turnout_line;
        self.line_shortfall += line_shortfall;
    }

    /// Returns the largest electorate that the outstanding protocols may lead to.
    pub(super) const fn roll_max(&self) -> u64 {
        self.roll.saturating_add(self.roll_growth_max)
    }

    /// Returns the figure that `counts` are divided by to give vote shares.
    pub(super) fn base(&self, definition: &Definition, counts: &[u64], struck: &[u32]) -> ShareBase {
        let (kind, value) = match share_base(definition) {
            Base::ValidBallots => (BaseKind::ValidBallots, valid_votes(counts, struck)),
            Base::Line(_) => (BaseKind::ProtocolLine, self.share_line.min + self.line_shortfall),
            Base::Roll => (BaseKind::Roll, self.roll),
            // The definition allows identified voters only as the base of turnout.
            Base::AllBallots | Base::IdentifiedVoters => (BaseKind::AllBallots, counts.iter().sum()),
        };
        ShareBase { kind, value }
    }

    /// Returns the denominator for the majority test: a winner needs more than half of it. The result also says how
    /// uncounted ballots could change that denominator.
    pub(super) const fn majority_base(&self, base: ShareBase) -> MajorityBase {
        match base.kind {
            BaseKind::ValidBallots | BaseKind::AllBallots => MajorityBase::Ballots(base.value),
            BaseKind::ProtocolLine => MajorityBase::External(self.share_line),
            BaseKind::Roll => MajorityBase::External(Interval { min: base.value, max: self.roll_max() }),
        }
    }

    pub(super) fn turnout(&self, definition: &Definition, valid_votes: u64) -> Turnout {
        let voters = match definition.choices().turnout_base {
            Base::ValidBallots => valid_votes,
            Base::AllBallots => self.ballots,
            Base::Line(_) => self.turnout_line,
            // The definition does not allow the roll as the base of turnout.
            Base::IdentifiedVoters | Base::Roll => self.identified,
        };
        Turnout { voters, roll: self.roll, hundredths: share(voters, self.roll).ok() }
    }
}

impl State {
    /// Returns how many of the voters in a constituency's [`Turnout`] voted at units that `legal` annuls. Only a
    /// turnout of identified voters includes them.
    #[must_use]
    pub fn count_annulled_voters(&self, legal: &Legal, constituency: u32) -> u64 {
        let definition = self.definition();
        if !definition.has_roll() || definition.choices().turnout_base != Base::IdentifiedVoters {
            return 0;
        }
        let units = TallyUnits::new(self, legal);
        let annulled = legal.annulled_units.keys().filter_map(|id| units.get(*id));
        annulled.map(|unit| count_constituency_voters(&units, &unit, constituency)).sum()
    }
}

/// Returns how many of a constituency's voters took part at a unit.
fn count_constituency_voters(units: &TallyUnits<'_>, unit: &TallyUnit<'_>, constituency: u32) -> u64 {
    let definition = units.state.definition();
    match definition.constituencies().len() == 1 || !definition.has_roll() {
        true => count_voters(units, unit),
        false => identified_for(unit, constituency),
    }
}

/// Returns the denominator of the displayed vote shares. If the seat needs a majority, shares use the same denominator
/// as the majority rule. Otherwise a page could show a candidate above 50 % and still announce a second round.
pub(crate) fn share_base(definition: &Definition) -> &Base {
    let choices = definition.choices();
    if definition.needs_majority() { &choices.majority_base } else { &choices.share_base }
}

pub(super) fn valid_votes(counts: &[u64], struck: &[u32]) -> u64 {
    without(counts, struck).iter().rev().skip(1).sum()
}

/// Returns a station's electorate. Without a roll, its protocol gives the figure, or else the definition does.
pub(super) fn roll_size(state: &State, station: u32) -> u64 {
    let definition = state.definition();
    if definition.has_roll() {
        return state.roll(station).map_or(0, |roll| u64::from(roll.total()));
    }
    let mut units = state.units().range(UnitId { station, unit: 0 }..=UnitId { station, unit: u32::MAX });
    let protocol = units.find_map(|(_, unit)| unit.protocol(Basis::Hand)).filter(|protocol| !protocol.blocked);
    let stated = protocol.and_then(|protocol| definition.stated_electorate(&protocol.lines));
    stated.unwrap_or_else(|| definition.electorate(station))
}

/// Returns how many voters took part at a unit. If they were identified elsewhere, its counted protocol says so.
pub(super) fn count_voters(units: &TallyUnits<'_>, unit: &TallyUnit<'_>) -> u64 {
    let definition = units.state.definition();
    if definition.has_roll() || !units.state.has_rules_6() {
        return unit.recorded.map_or(0, UnitState::identified);
    }
    let Some(protocol) = unit.counted() else { return 0 };
    definition.stated_voters(&protocol.lines).unwrap_or_else(|| unit.ballots(protocol, unit.shown))
}

/// Returns one unit's value for the protocol line that `base` names, or zero if `base` is not a protocol line.
///
/// The value is capped at the unit's capacity. If the protocol is missing, the value can be anything from zero to the
/// capacity. The cap limits how far a station can force a second round by inflating the line.
///
/// Since rules version 5, an unconfirmed value is a range that also covers the ledger's own figures: the voters who
/// received a ballot, and the ballots in the protocol. No outcome is named that depends on which of them is right.
pub(super) fn read_line(units: &TallyUnits<'_>, unit: &TallyUnit<'_>, base: &Base) -> Interval {
    let Base::Line(code) = base else { return Interval::default() };
    let protocol = match unit.protocol {
        _ if unit.is_annulled => return Interval::default(),
        Ok(protocol) if !unit.awaits_recount => protocol,
        _ if units.state.definition().is_protocols_only() => return Interval::up_to(units.ballots_max(unit, 1)),
        _ => return Interval::up_to(line_max(units, unit).unwrap_or(0)),
    };
    let stated = read_stated_line(units, unit, code);
    if !units.checks.line || unit.is_confirmed || majority_line(units.state.definition()) != Some(code) {
        return Interval::exactly(stated);
    }
    let voters = unit.recorded.map_or(0, UnitState::served);
    Interval {
        min: if unit.is_above_ceiling { 0 } else { stated.min(voters) },
        max: stated.max(voters).max(unit.ballots(protocol, 1)),
    }
}

/// Returns the figure on a line of the unit's protocol. Unless the protocol is confirmed, the figure is capped.
pub(super) fn read_stated_line(units: &TallyUnits<'_>, unit: &TallyUnit<'_>, code: &str) -> u64 {
    let line = unit.protocol.ok().and_then(|protocol| protocol.lines.iter().find(|line| line.code == code));
    let stated = line.map_or(0, |line| line.value);
    line_max(units, unit).filter(|_| !unit.is_confirmed).map_or(stated, |most| stated.min(most))
}

/// Returns the cap on a unit's line, if it has one. A line can be a base only in an election with one constituency.
fn line_max(units: &TallyUnits<'_>, unit: &TallyUnit<'_>) -> Option<u64> {
    unit.capacities.is_some().then(|| units.ballots_max(unit, 1))
}

/// Returns the code of the form line against which a majority is measured, if there is one.
pub(crate) fn majority_line(definition: &Definition) -> Option<&str> {
    match &definition.choices().majority_base {
        Base::Line(code) if definition.needs_majority() => Some(code),
        _ => None,
    }
}

/// Returns the number of voters from `constituency` who were identified at `unit`. Visitors are included only under
/// rules version 4, and only after the Voting seal.
fn identified_for(unit: &TallyUnit<'_>, constituency: u32) -> u64 {
    unit.capacities.as_ref().map(|capacities| capacities.admitted(constituency)).unwrap_or_else(|| {
        let own = unit.recorded.filter(|_| unit.shown == constituency);
        own.map_or(0, |recorded| u64::from(recorded.identified_local))
    })
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::codec;
    use crate::definition::{DefinitionPart, MajorityRule};
    use crate::kinds::PartKind;

    /// Uses the final results of the 2021 presidential election, as published by the Kyrgyz Ministry of Foreign Affairs
    /// (mfa.gov.kg, news 10523). The four counts are the top two candidates, all other valid votes, and the invalid
    /// ballots.
    #[test]
    fn the_figures_of_2021_give_the_published_share_and_turnout() {
        let counts = [1_105_248, 94_741, 184_477, 11_047];
        let participation = Participation { roll: 3_563_574, identified: 1_395_513, ..Participation::default() };
        let mut definition = Definition::default();
        let shares = |definition: &Definition| participation.base(definition, &counts, &[]).shares(&counts, &[]);
        assert_eq!(shares(&definition), Shares::Shown { hundredths: vec![7_983, 684, 1_332] }, "of the valid votes");

        let content = codec::encode(&MajorityRule::OF_ALL_WHO_TOOK_PART);
        assert_eq!(
            definition.add(&DefinitionPart { part_kind: PartKind::MajorityRule.code(), number: 0, content }),
            Ok(())
        );
        assert_eq!(shares(&definition), Shares::Shown { hundredths: vec![7_920, 679, 1_322] });
        assert_eq!(participation.turnout(&definition, valid_votes(&counts, &[])).hundredths, Some(3_916));
    }
}
