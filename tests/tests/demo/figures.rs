//! An election's figures in one form, whichever reader gave them.

use crate::prelude::*;

/// The subject of a list of figures. Votes are listed by ballot position, and end with the invalid ballots.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Kind {
    /// A constituency's votes. The place is its number.
    TotalHand,
    TotalMachine,
    /// The part of a constituency's hand count that comes from its opened total.
    RemoteHand,
    /// A unit's votes. The place is `STATION/UNIT`.
    UnitHand,
    UnitMachine,
    /// The ballots that a unit's two counts treat differently.
    Difference,
    /// A territory's votes in one constituency. The place is `TERRITORY/CONSTITUENCY`.
    TerritoryHand,
    /// The voters who took part in a territory.
    TerritoryVoters,
    /// The voters admitted by each official hour, and in the end. The place is empty.
    Turnout,
}

/// The figures that one reader gives.
#[derive(Debug, Default)]
pub(super) struct Figures {
    reader: &'static str,
    /// The kinds that the reader must give in full, each with the number of last ballot positions that it omits.
    kinds: BTreeMap<Kind, usize>,
    lists: BTreeMap<(Kind, String), Vec<u64>>,
    /// The constituency of each unit. Only `tamga results` fills it in.
    homes: BTreeMap<String, String>,
}

/// Returns the items of a JSON array, or none for any other value.
pub(super) fn items(value: &Value) -> &[Value] {
    value.as_array().map_or(&[], Vec::as_slice)
}

/// Returns the numbers of a JSON array.
pub(super) fn numbers(value: &Value) -> impl Iterator<Item = u64> {
    items(value).iter().map(|number| number.as_u64().unwrap())
}

/// Returns the place of an object that has the fields `station` and `unit`.
pub(super) fn unit_place(unit: &Value) -> String {
    format!("{}/{}", unit["station"], unit["unit"])
}

impl Figures {
    pub(super) fn new(reader: &'static str, kinds: &[Kind]) -> Self {
        Self { reader, kinds: kinds.iter().map(|kind| (*kind, 0)).collect(), ..Self::default() }
    }

    /// Declares that the reader gives these kinds without their last `omitted` ballot positions.
    pub(super) fn with_shortened(mut self, kinds: &[Kind], omitted: usize) -> Self {
        self.kinds.extend(kinds.iter().map(|kind| (*kind, omitted)));
        self
    }

    /// Reads the output of `tamga results --json`.
    pub(super) fn from_results(output: &Value) -> Self {
        let results = &output["results"];
        let mut figures = Self::new("tamga results", &[]);
        figures.add_tally(&results["tally"]);
        items(&output["certain"]["territories"]).iter().for_each(|result| figures.add_territory(result));
        for unit in items(&results["units"]) {
            let place = unit_place(&unit["unit"]);
            assert!(unit["withheld"].is_null() || unit["hand"].is_null(), "shown, but called withheld: {unit}");
            figures.add(Kind::UnitHand, &place, numbers(&unit["hand"]));
            figures.add(Kind::UnitMachine, &place, numbers(&unit["machine"]));
            // In the demo, both counts have the same total, so each moved ballot changes two figures.
            let pairs = numbers(&unit["hand"]).zip(numbers(&unit["machine"]));
            figures.add(
                Kind::Difference,
                &place,
                [pairs.map(|(hand, machine)| hand.abs_diff(machine)).sum::<u64>() / 2],
            );
            figures.homes.insert(place, unit["constituency"].to_string());
        }
        let voters = |hour: &Value| hour["local"].as_u64().unwrap() + hour["remote"].as_u64().unwrap();
        figures.add(Kind::Turnout, "", items(&results["turnout"]).iter().map(voters));
        figures
    }

    /// Appends figures to a list.
    pub(super) fn add(&mut self, kind: Kind, place: &str, figures: impl IntoIterator<Item = u64>) {
        self.lists.entry((kind, place.to_owned())).or_default().extend(figures);
    }

    pub(super) fn add_tally(&mut self, tally: &Value) {
        for row in items(&tally["constituencies"]) {
            let place = row["constituency"].to_string();
            self.add(Kind::TotalHand, &place, numbers(&row["hand"]["counts"]));
            self.add(Kind::TotalMachine, &place, numbers(&row["machine"]["counts"]));
            self.add(Kind::RemoteHand, &place, numbers(&row["hand"]["remote_counts"]));
        }
    }

    pub(super) fn add_territory(&mut self, result: &Value) {
        let place = result["territory"].to_string();
        self.add(Kind::TerritoryVoters, &place, result["turnout"]["voters"].as_u64());
        for shown in items(&result["constituencies"]) {
            self.add(Kind::TerritoryHand, &format!("{place}/{}", shown["constituency"]), numbers(&shown["counts"]));
        }
    }

    /// Returns a list, which is empty if it is absent or all zeros.
    pub(super) fn get(&self, kind: Kind, place: &str) -> &[u64] {
        let list = self.lists.get(&(kind, place.to_owned()));
        list.filter(|list| list.iter().any(|figure| *figure > 0)).map_or(&[], Vec::as_slice)
    }

    /// Returns the places that have a figure of this kind above zero.
    pub(super) fn places(&self, kind: Kind) -> impl Iterator<Item = &str> {
        let keys = self.lists.keys().filter(move |(other, place)| *other == kind && !self.get(kind, place).is_empty());
        keys.map(|(_, place)| place.as_str())
    }

    /// Asserts that the units and the opened total add up to each constituency's votes.
    pub(super) fn assert_parts_add_up(&self) {
        for (total, part) in [(Kind::TotalHand, Kind::UnitHand), (Kind::TotalMachine, Kind::UnitMachine)] {
            for constituency in self.homes.values().collect::<BTreeSet<_>>() {
                let units = self.homes.iter().filter(|(_, home)| *home == constituency);
                let mut parts: Vec<&[u64]> = units.map(|(unit, _)| self.get(part, unit)).collect();
                parts.extend((total == Kind::TotalHand).then(|| self.get(Kind::RemoteHand, constituency)));
                let positions = parts.iter().map(|part| part.len()).max().unwrap_or(0);
                let sums: Vec<u64> =
                    (0..positions).map(|at| parts.iter().filter_map(|part| part.get(at)).sum()).collect();
                assert_eq!(sums, self.get(total, constituency), "{total:?} of constituency {constituency}");
            }
        }
    }

    /// Describes every figure that differs from `expected`, or that only one side has.
    pub(super) fn compare(&self, expected: &Self) -> Vec<String> {
        let mut mismatches = Vec::new();
        for (&kind, &omitted) in &self.kinds {
            for place in self.places(kind).chain(expected.places(kind)).collect::<BTreeSet<_>>() {
                let due = expected.get(kind, place);
                let due = &due[..due.len().saturating_sub(omitted)];
                let given = self.get(kind, place);
                if given != due && (!given.is_empty() || due.iter().any(|figure| *figure > 0)) {
                    mismatches.push(format!("{}: {kind:?} of {place:?} is {given:?} instead of {due:?}", self.reader));
                }
            }
        }
        mismatches
    }
}
