//! Every turnout that the site shows. A page gets the voters and the roll of one place as one value, and never divides.

use tamga_labels::publication::StationTurnout;
use tamga_ledger::definition::{Base, Definition};
use tamga_ledger::state::HourCount;
use tamga_ledger::tally::{CertainResult, TerritoryResult, share};

use super::{ConstituencyTurnout, HomeTurnout, Hour, View};

/// The voters of a place, and its roll. Only this module can make one.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub(crate) struct TurnoutFigure {
    voters: u64,
    roll: u64,
}

impl TurnoutFigure {
    /// Adds up the turnout of some constituencies, counted as the election's definition prescribes.
    pub(crate) fn from_results(results: &[CertainResult]) -> Self {
        let add = |sum: Self, result: &CertainResult| Self {
            voters: sum.voters.saturating_add(result.turnout.voters),
            roll: sum.roll.saturating_add(result.turnout.roll),
        };
        results.iter().fold(Self::default(), add)
    }

    /// Returns the turnout that a station's protocol states, if it states one.
    pub(crate) fn from_protocol(stated: StationTurnout) -> Option<Self> {
        Some(Self { voters: stated.voters?, roll: stated.electorate })
    }

    pub(crate) const fn voters(self) -> u64 {
        self.voters
    }

    pub(crate) const fn roll(self) -> u64 {
        self.roll
    }

    /// Returns the turnout in hundredths of a per cent, or `None` if the roll is empty or visitors outnumber it.
    pub(crate) fn hundredths(self) -> Option<u32> {
        share(self.voters, self.roll).ok()
    }
}

/// The turnout by some time of the day.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct TurnoutPoint {
    /// The label of the official hour, or `None` for the latest figures.
    pub(crate) hour: Option<String>,
    pub(crate) turnout: TurnoutFigure,
    pub(crate) local: u64,
    pub(crate) remote: u64,
}

/// A territory's turnout, without the stations that have no roll.
pub(crate) struct TerritoryTurnout {
    /// `None` if nothing in the ledger says how many took part.
    pub(crate) own: Option<TurnoutFigure>,
    /// The voters at stations without a roll.
    pub(crate) visitors: u64,
    /// Whether the voters are those who were identified, rather than a figure from the protocols.
    pub(crate) is_identified: bool,
}

impl View {
    /// Returns the identified voters of the whole election. Without a roll, they come from the protocols.
    pub(crate) fn national_turnout(&self) -> TurnoutFigure {
        TurnoutFigure { voters: count_voters(&self.turnout.nation), roll: self.turnout.roll }
    }

    /// Returns the national turnout at each official hour that has passed at `now_ms`, and then the latest.
    pub(crate) fn national_hours(&self, now_ms: u64) -> Vec<TurnoutPoint> {
        list_points(&self.turnout.hours, &self.turnout.nation, self.turnout.roll, now_ms)
    }

    /// Returns a constituency's identified voters: by [their home](Self::home_turnout) once that is public, and until
    /// then by where they voted.
    pub(crate) fn constituency_turnout(&self, constituency: u32) -> TurnoutFigure {
        let Some(here) = self.turnout_at_stations(constituency) else { return TurnoutFigure::default() };
        let by_home = self.home_turnout(constituency).map(|home| home.local + home.remote);
        TurnoutFigure { voters: by_home.unwrap_or_else(|| count_voters(&here.hours)), roll: here.roll }
    }

    /// Like [`national_hours`](Self::national_hours), for the voters at a constituency's stations.
    pub(crate) fn constituency_hours(&self, constituency: u32, now_ms: u64) -> Vec<TurnoutPoint> {
        let here = self.turnout_at_stations(constituency);
        here.map(|here| list_points(&self.turnout.hours, &here.hours, here.roll, now_ms)).unwrap_or_default()
    }

    /// Returns the voters on a constituency's own roll, or `None` while that is not public.
    pub(crate) fn home_turnout(&self, constituency: u32) -> Option<&HomeTurnout> {
        self.supplement.home_turnout.iter().find(|row| row.constituency == constituency)
    }

    fn turnout_at_stations(&self, constituency: u32) -> Option<&ConstituencyTurnout> {
        self.turnout.constituencies.iter().find(|row| row.constituency == constituency)
    }

    /// Returns the turnout among a station's own voters. Visitors are not on its roll.
    pub(crate) fn station_turnout(&self, station: u32) -> TurnoutFigure {
        let units = self.units_of(station);
        let voters = units.iter().map(|unit| u64::from(unit.identified_local)).sum();
        TurnoutFigure { voters, roll: units.first().map_or(0, |unit| unit.roll) }
    }

    /// Returns a territory's turnout. Everybody who votes at a station without a roll lives elsewhere, and dividing
    /// them by the territory's roll would look like ballot stuffing. If there are such voters, the turnout is therefore
    /// that of the voters identified at the other stations. It is that too until the protocols are in, like the
    /// national turnout.
    pub(crate) fn territory_turnout(&self, definition: &Definition, result: &TerritoryResult) -> TerritoryTurnout {
        let identified = |has_roll: bool| -> u64 {
            let units = self.units.iter().filter(|unit| (unit.roll > 0) == has_roll);
            let units = units.filter(|unit| definition.territory_contains(result.territory, unit.unit.station));
            units.map(|unit| u64::from(unit.identified_local) + u64::from(unit.identified_remote)).sum()
        };
        let visitors = if definition.has_roll() { identified(false) } else { 0 };
        let is_counted = result.protocols.n > 0 && result.protocols.is_complete();
        let follows_definition = !definition.has_roll() || (visitors == 0 && is_counted);
        let voters = match follows_definition {
            true => (result.protocols.n > 0).then_some(result.turnout.voters),
            false => Some(identified(true)),
        };
        TerritoryTurnout {
            own: voters.map(|voters| TurnoutFigure { voters, roll: result.turnout.roll }),
            visitors,
            is_identified: !follows_definition || definition.choices().turnout_base == Base::IdentifiedVoters,
        }
    }
}

fn count_voters(hours: &[HourCount]) -> u64 {
    hours.iter().map(|count| u64::from(count.local) + u64::from(count.remote)).sum()
}

/// Accumulates `counts`, which must have one more element than `hours`.
fn list_points(hours: &[Hour], counts: &[HourCount], roll: u64, now_ms: u64) -> Vec<TurnoutPoint> {
    let point = |hour, local, remote| TurnoutPoint {
        hour,
        turnout: TurnoutFigure { voters: local + remote, roll },
        local,
        remote,
    };
    let mut local = 0;
    let mut remote = 0;
    let mut points = Vec::new();
    for (place, count) in counts.iter().enumerate() {
        local += u64::from(count.local);
        remote += u64::from(count.remote);
        if let Some(hour) = hours.get(place).filter(|hour| hour.at_ms <= now_ms) {
            points.push(point(Some(hour.label.clone()), local, remote));
        }
    }
    points.push(point(None, local, remote));
    points
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn future_hours_are_omitted() {
        let hour = |label: &str, at_ms| Hour { label: label.to_owned(), at_ms };
        let hours = [hour("10:00", 10), hour("12:00", 12), hour("14:00", 14)];
        let counts = [(5, 1), (3, 0), (0, 0), (0, 0)].map(|(local, remote)| HourCount { local, remote });
        let found = list_points(&hours, &counts, 10, 12);
        let shown: Vec<(Option<&str>, u64)> =
            found.iter().map(|point| (point.hour.as_deref(), point.turnout.voters())).collect();
        assert_eq!(shown, [(Some("10:00"), 6), (Some("12:00"), 9), (None, 9)]);
    }

    #[test]
    fn turnout_is_never_above_the_whole() {
        assert_eq!([1, 4].map(|voters| TurnoutFigure { voters, roll: 3 }.hundredths()), [Some(3_333), None]);
    }
}
