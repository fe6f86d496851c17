//! Tests that a station's content only changes if [`ShownState`] says so.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use tamga_words::Language;

use tamga_ledger::kinds::{ActEffect, Issuer};
use tamga_ledger::record::Scope;
use tamga_ledger::state::UnitStatus;
use tamga_platform::entropy::{SeededEntropy, random_bytes};
use tamga_test_election::doubts::{confirm, file_copy};
use tamga_test_election::planned::{Plan4, legal_act, protocol_4, replacement};
use tamga_test_election::{EMBARGO_MS, World, member_key, voter};

use super::build_site;
use super::outcomes::NO_BALLOTS;
use crate::view::{UnitView, Views};
use crate::voter_counts::differs_only_in_voters;
use crate::{PublishedState, Scene, ShownState, Site, StationContent, StationFrame, VoterCount, files};

/// The content of every station's page at the last state that was checked.
#[derive(Default)]
pub(super) struct KeptStations {
    shown: Option<ShownState>,
    contents: BTreeMap<u32, Option<StationContent>>,
    /// Every station's slots, with their gaps filled.
    filled: BTreeMap<u32, Option<[String; 4]>>,
}

impl KeptStations {
    /// Renders every station, and asserts that only the reported ones differ. Returns those, or `None` for all.
    pub(super) fn check(&mut self, site: &Arc<Site>, latest: &Arc<PublishedState>) -> Option<BTreeSet<u32>> {
        let now = ShownState::new(site, latest);
        let changed = self.shown.as_ref().and_then(|before| now.changed_contents(before, site));
        let changed_pages = self.shown.as_ref().and_then(|before| now.changed_pages(before, site));
        let stations: Vec<u32> = site.definition().stations().keys().copied().collect();
        let mut frame = None;
        for station in stations {
            let (page, request) = files::resolve(&format!("/en/stations/{station}"), "https://site.example").unwrap();
            let scene = Scene::new(site, Arc::clone(latest), request).unwrap();
            let content = StationContent::render(&scene);
            let fill = |(html, count): (String, Option<VoterCount>)| {
                html + &count.map(|count| count.render(&latest.view, Language::En)).unwrap_or_default()
            };
            let slots = content.clone().map(StationContent::into_slots);
            let filled = slots.map(|slots| slots.map(|slot| slot.into_iter().map(fill).collect::<String>()));
            if let Some(slots) = &filled {
                let pieces = frame.get_or_insert_with(|| StationFrame::render(&scene)).pieces.iter();
                let joined: String =
                    pieces.flat_map(|(html, slot)| [html.as_str(), slot.map_or("", |at| &slots[at])]).collect();
                assert!(joined.as_bytes() == page(scene).body(), "station {station} does not fit the shared frame");
            }
            let is_kept = changed.as_ref().is_some_and(|changed| !changed.contains(&station));
            assert!(!is_kept || self.contents[&station] == content, "station {station} went stale");
            self.contents.insert(station, content);
            let is_kept = changed_pages.as_ref().is_some_and(|changed| !changed.contains(&station));
            assert!(!is_kept || self.filled[&station] == filled, "a mirror's page of station {station} went stale");
            self.filled.insert(station, filled);
        }
        self.shown = Some(now);
        changed
    }
}

struct Day {
    plan: Plan4,
    world: World,
    views: Views,
    kept: KeptStations,
}

impl Day {
    fn open() -> Self {
        let plan = Plan4::newest();
        let world = World::open_4(&plan, &[1, 2, 3, 4]);
        let mut day = Self { plan, world, views: Views::default(), kept: KeptStations::default() };
        day.step(|_| ());
        day
    }

    fn step<T>(&mut self, change: impl FnOnce(&mut World) -> T) -> Option<BTreeSet<u32>> {
        change(&mut self.world);
        let (site, latest) = build_site(&self.plan.election(), &self.world, &self.views);
        self.kept.check(&site, &latest)
    }

    /// Admits 20 voters at each of the first two stations, and closes the polls.
    fn vote(&mut self) {
        for station in 1..=2 {
            self.step(|world| world.admit(station, station, 10..30));
        }
        for (station, ballots) in (1..).zip([20, 20, 0, 0]) {
            self.step(|world| world.close_4(station, [ballots, 0]));
        }
        self.step(|world| assert!(world.seal_voting_4().is_accepted()));
        self.step(|world| world.time_ms = world.time_ms.max(EMBARGO_MS));
    }
}

#[test]
fn voter_changes_only_a_count_and_protocol_only_its_own_station() {
    let mut day = Day::open();
    assert_eq!(day.step(|_| ()), Some(BTreeSet::new()));
    let before = day.kept.filled.clone();
    assert_eq!(day.step(|world| world.admit(2, 2, 0..1)), Some(BTreeSet::new()));
    assert!(day.kept.filled[&1] == before[&1] && day.kept.filled[&2] != before[&2]);
    day.vote();
    day.step(|world| world.count_4(2, &[2, 17, 1, 0, 0], &NO_BALLOTS));
    let changed = day.step(|world| assert!(world.count_4(1, &[2, 16, 2, 0, 0], &NO_BALLOTS).is_accepted()));
    assert_eq!(changed, Some(BTreeSet::from([1])));
    assert_eq!(day.step(|world| confirm(world, 1)), None);
}

#[test]
fn first_voter_of_an_unopened_unit_changes_more_than_a_count() {
    let day = Day::open();
    let unit = &*day.kept.shown.as_ref().unwrap().published.view.units[0];
    let state = |status, identified_local| UnitView { status, identified_local, ..unit.clone() };
    assert!(differs_only_in_voters(&state(UnitStatus::Open, 0), &state(UnitStatus::Open, 1)));
    assert!(differs_only_in_voters(&state(UnitStatus::NotOpened, 1), &state(UnitStatus::NotOpened, 2)));
    assert!(!differs_only_in_voters(&state(UnitStatus::NotOpened, 0), &state(UnitStatus::NotOpened, 1)));
    assert!(!differs_only_in_voters(&state(UnitStatus::Open, 0), &state(UnitStatus::Closed, 1)));
}

#[test]
fn no_station_goes_stale_in_seeded_elections() {
    for seed in 0..6 {
        let entropy = SeededEntropy::new(seed);
        let draw = |count: u32| u32::from_be_bytes(random_bytes(&entropy)) % count;
        let mut day = Day::open();
        // Visitors, and voters who come twice, concern more than one station.
        for _ in 0..10 {
            let home = 1 + draw(2);
            day.step(|world| world.identify(1 + draw(2), home, voter(home, draw(4))));
        }
        day.vote();
        for number in 0..25 {
            let station = 1 + draw(2);
            let first = u64::from(draw(21));
            let counts = [first, 20 - first, u64::from(draw(3)), 0, 0];
            day.step(|world| match draw(8) {
                0..=3 => drop(world.file_protocol(station, &protocol_4(station, &counts, &NO_BALLOTS))),
                4 | 5 => file_copy(world, station, &counts),
                6 => {
                    let body = replacement(world, &member_key(3, 2), &member_key(3, 3));
                    world.by_organisations(&[1, 2], Scope::Station(3), &body);
                }
                _ => {
                    let effect = if draw(3) == 0 { ActEffect::Annul } else { ActEffect::Recount };
                    let mut act = legal_act(&number.to_string(), Issuer::Central, effect);
                    // An act can take effect without a record of its own.
                    act.effective_ms = world.time_ms + 90_000;
                    world.by_organisations(&[1, 2], Scope::Station(station), &act);
                }
            });
            day.world.time_ms += 60_000;
        }
    }
}
