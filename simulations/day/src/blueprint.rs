//! The elections that can be simulated: the shipped definitions, scaled to the run's size, moved to its hours and
//! made untidy.

use crate::definition::{self, reschedule, reschedule_genesis};
use crate::scale::Size;
use crate::schedule::Schedule;
use crate::territories::{follow_constituencies, renumber_territories};
use crate::untidy::make_untidy;
use std::collections::BTreeMap;
use std::sync::LazyLock;
use tamga_author::author::{AuthorError, DefinitionPlan, GenesisPlan};
use tamga_author::election::ElectionPlan;
use tamga_ledger::definition::{Definition, ExtraParts, Round, StationLimits};
use tamga_ledger::judge::RULES_VERSION;
use tamga_ledger::kinds::{Candidate, DefinitionPart, MajorityRule, Station, StationKind};
use tamga_ledger::state::State;
use tamga_words::Language;

/// This station expects far fewer voters than it gets, so its protocol needs a confirmation.
const UNDERESTIMATED_STATION: u32 = 3;

static PRESIDENT: LazyLock<ElectionPlan> = LazyLock::new(|| definition::load_shipped("kg-2027-president-v6"));

/// The inputs for founding an election, except the organisations' keys.
#[derive(Debug, Clone)]
pub struct Blueprint {
    /// The rules version.
    pub rules: u32,
    /// The definition's parts, in order.
    pub parts: Vec<DefinitionPart>,
    /// The election's definition, assembled from `parts`.
    pub definition: Definition,
    /// The settings of the genesis record, without organisations.
    pub genesis: GenesisPlan,
}

impl Blueprint {
    /// Returns the blueprint of an election that is not shipped.
    ///
    /// # Errors
    /// [`AuthorError`] if the ledger would reject the definition.
    pub fn new(rules: u32, plan: DefinitionPlan, genesis: GenesisPlan) -> Result<Self, AuthorError> {
        let (parts, definition) = plan.into_parts()?;
        Ok(Self { rules, parts, definition, genesis })
    }

    /// Returns the parliamentary election of 2025.
    ///
    /// # Errors
    /// [`AuthorError`] if the ledger would reject the definition.
    pub fn parliament(size: &Size, schedule: &Schedule) -> Result<Self, AuthorError> {
        let shipped = &*definition::PARLIAMENT;
        let mut plan = definition::plan(size, schedule);
        let mut extra = ExtraParts {
            choices: shipped.definition().extra_parts().choices,
            station_limits: station_limits(shipped.definition(), size),
            territories: follow_constituencies(PRESIDENT.definition(), &plan),
            ..ExtraParts::default()
        };
        make_untidy(&mut plan, &mut extra);
        let (parts, definition) = plan.into_all_parts(None, &extra)?;
        Ok(Self { rules: RULES_VERSION, parts, definition, genesis: plan_genesis(shipped, schedule) })
    }

    /// Returns the first round of the presidential election.
    pub(crate) fn president(size: &Size, schedule: &Schedule) -> Result<Self, AuthorError> {
        let (plan, extra) = plan_presidential(&PRESIDENT, size, schedule);
        let (parts, definition) = plan.into_all_parts(Some(MajorityRule::OF_ALL_WHO_TOOK_PART), &extra)?;
        Ok(Self { rules: RULES_VERSION, parts, definition, genesis: plan_genesis(&PRESIDENT, schedule) })
    }

    /// Returns the blueprint for a run-off between the candidates at the `advancing` ballot positions. Keys are carried
    /// over from the audited `first_round`.
    ///
    /// Real elections use `tamga election second-round` instead. That command needs times in whole minutes, which is
    /// too coarse for a simulated day.
    ///
    /// # Errors
    /// [`AuthorError`] if the ledger would reject the definition.
    pub fn second_round(
        size: &Size,
        schedule: &Schedule,
        first_round: &State,
        advancing: &[u32],
    ) -> Result<Self, AuthorError> {
        let shipped = &*PRESIDENT;
        let (mut plan, mut extra) = plan_presidential(shipped, size, schedule);
        let new_position =
            |old: &u32| advancing.contains(old).then(|| advancing.iter().filter(|other| *other <= old).count() as u32);
        let advance = |old: &Candidate| Some(Candidate { position: new_position(&old.position)?, ..old.clone() });
        for constituency in &mut plan.constituencies {
            constituency.candidates = constituency.candidates.iter().filter_map(advance).collect();
        }
        for ballot in &mut extra.ballot_numbers {
            let numbered = (1..).zip(&ballot.numbers).filter(|(position, _)| advancing.contains(position));
            ballot.numbers = numbered.map(|(_, number)| *number).collect();
        }
        if let Some(choices) = &mut extra.choices {
            choices.round = Round::Second;
            for order in &mut choices.registration_order {
                *order = order.iter().filter_map(new_position).collect();
            }
        }
        // Which keys carry over depends on the new definition.
        let (_, without_keys) = plan.clone().into_all_parts(None, &extra)?;
        extra.carried_keys = Some(first_round.keys_to_carry(&without_keys));
        let (parts, definition) = plan.into_all_parts(None, &extra)?;

        let mut genesis = plan_genesis(shipped, schedule);
        // As in a real second round, the origin gives the site the first round's ballot positions, for the colours.
        let mut positions = advancing.to_vec();
        positions.sort_unstable();
        let positions: Vec<String> = positions.iter().map(u32::to_string).collect();
        genesis.origin_prefix = format!("{}/runoff-{}", genesis.origin_prefix, positions.join("-"));
        let title = &mut genesis.title;
        for (text, language) in
            [(&mut title.ky, Language::Ky), (&mut title.ru, Language::Ru), (&mut title.en, Language::En)]
        {
            *text = format!("{text}, {}", language.say("second round"));
        }
        Ok(Self { rules: first_round.rules(), parts, definition, genesis })
    }
}

/// Returns the shipped limits for all stations, and a ceiling of a fifth of the average turnout for one of them.
/// Returns nothing if the shipped definition has no limits.
fn station_limits(shipped: &Definition, size: &Size) -> Vec<StationLimits> {
    let Some(usual) = shipped.station_limits().first().filter(|limits| limits.station == 0) else { return Vec::new() };
    let ceiling = u32::try_from(size.voting / u64::from(size.stations()) / 5).unwrap_or(u32::MAX).max(1);
    vec![*usual, StationLimits::new(UNDERESTIMATED_STATION, usual.seats, usual.desks, ceiling)]
}

fn plan_genesis(shipped: &ElectionPlan, schedule: &Schedule) -> GenesisPlan {
    reschedule_genesis(shipped.file().genesis_plan(Vec::new()), schedule)
}

fn plan_presidential(election: &ElectionPlan, size: &Size, schedule: &Schedule) -> (DefinitionPlan, ExtraParts) {
    let shipped = &election.file().definition;
    let mut stations = Vec::new();
    let mut new_numbers = BTreeMap::new();
    for (station, number) in sample_stations(&shipped.stations, size).into_iter().zip(1_u32..) {
        new_numbers.insert(station.number, number);
        stations.push(Station { number, ..reschedule(station, schedule) });
    }
    let mut extra = election.definition().extra_parts();
    extra.station_limits = station_limits(election.definition(), size);
    extra.territories = renumber_territories(election.definition(), &new_numbers);
    let mut plan = DefinitionPlan { stations, ..shipped.clone() };
    make_untidy(&mut plan, &mut extra);
    (plan, extra)
}

/// Picks evenly spaced stations of each kind, so that a small run still covers most regions.
fn sample_stations<'a>(all: &'a [Station], size: &Size) -> Vec<&'a Station> {
    let wanted = [
        (StationKind::Ordinary, size.ordinary),
        (StationKind::Remote, size.remote),
        (StationKind::Abroad, size.abroad),
    ];
    let mut sample = Vec::new();
    for (kind, count) in wanted {
        let count = count as usize;
        let of_kind: Vec<&Station> = all.iter().filter(|station| station.station_kind == kind).collect();
        sample.extend((0..count).filter_map(|index| of_kind.get(index * of_kind.len() / count).copied()));
    }
    sample
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::definition::kind_of;

    #[test]
    fn the_presidential_election_has_every_kind_of_station_and_most_regions_at_any_scale() {
        for scale in [0.0005, 0.1, 1.0] {
            let size = Size::at(scale).unwrap();
            let schedule = Schedule::new(&size, 1_000, 500.0, 100);
            let definition = Blueprint::president(&size, &schedule).unwrap().definition;
            let stations = definition.stations().values().filter(|station| !definition.is_spare(station.number));
            assert_eq!(stations.clone().count(), size.stations() as usize);
            for station in stations {
                assert_eq!(station.station_kind, kind_of(&size, station.number));
            }
            assert!(definition.territories().iter().filter(|territory| territory.is_region()).count() >= 8);
        }
    }
}
