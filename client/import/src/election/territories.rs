//! Builds the territories from the region and district names in a table of stations.

use std::collections::BTreeMap;
use tamga_author::election::write_territory;
use tamga_ledger::definition::Territory;
use tamga_ledger::kinds::Title;
use tamga_tables::read::vocabulary::place_key;
use tamga_words::Language;

/// The territories found in the table so far, numbered in order of appearance.
pub(super) struct TerritoryList<'a> {
    known: &'a [Territory],
    list: Vec<Territory>,
    /// The number of each region and district as the table has spelled them so far.
    spellings: BTreeMap<[String; 2], u32>,
}

impl<'a> TerritoryList<'a> {
    /// Creates an empty list of territories. `known` holds the territories that the definition already has. When a
    /// known territory is added to the list, its translations and its position on the results map are preserved.
    pub(super) const fn new(known: &'a [Territory]) -> Self {
        Self { known, list: Vec::new(), spellings: BTreeMap::new() }
    }

    /// Returns the territory number of `district`, or of `region` if there is no district. Territories that are not in
    /// the list yet are added. Either name may be empty. A district without a region becomes a region itself.
    pub(super) fn find_or_add(&mut self, region: &str, district: &str) -> u32 {
        let spelling = [region, district].map(str::to_owned);
        if let Some(number) = self.spellings.get(&spelling) {
            return *number;
        }
        let mut parent = 0;
        let mut known_parent = Some(0);
        for name in [region, district].into_iter().filter(|name| !name.is_empty()) {
            let known = known_parent.and_then(|known_parent| find(self.known, known_parent, name));
            known_parent = known.map(|known| known.number);
            parent = match find(&self.list, parent, name) {
                Some(territory) => territory.number,
                None => self.add(parent, name, known),
            };
        }
        self.spellings.insert(spelling, parent);
        parent
    }

    /// Returns the number of the "Abroad" region, creating it if needed. Stations abroad go there if their row names no
    /// territory.
    pub(super) fn abroad(&mut self) -> u32 {
        let [ky, ru, en] =
            [Language::Ky, Language::Ru, Language::En].map(|language| language.say_as("region", "Abroad"));
        let is_new = find(&self.list, 0, ru).is_none() && find(self.known, 0, ru).is_none();
        let number = self.find_or_add(ru, "");
        if is_new && let Some(territory) = self.list.last_mut() {
            territory.title = Title { ky: ky.to_owned(), ru: ru.to_owned(), en: en.to_owned() };
        }
        number
    }

    fn add(&mut self, parent: u32, name: &str, known: Option<&Territory>) -> u32 {
        let number = self.list.len() as u32 + 1;
        let untranslated = || Title { ky: name.to_owned(), ru: name.to_owned(), en: name.to_owned() };
        let title = known.map_or_else(untranslated, |known| known.title.clone());
        let mut territory = Territory::new(number, parent, title, Vec::new());
        territory.tile = known.map(|known| known.tile.clone()).unwrap_or_default();
        self.list.push(territory);
        number
    }

    /// Returns how many regions and how many districts there are.
    pub(super) fn counts(&self) -> (usize, usize) {
        let regions = self.list.iter().filter(|territory| territory.is_region()).count();
        (regions, self.list.len() - regions)
    }

    /// Formats the territories as a TOML file for the election's definition.
    pub(super) fn to_file(&self) -> String {
        let mut file = String::from(
            "# Written by `tamga election import`. The next import keeps the titles and tiles that you add here.\n\n",
        );
        self.list.iter().for_each(|territory| write_territory(&mut file, territory));
        file
    }
}

/// Finds a child of `parent` by its name in any language, ignoring case, spacing and abbreviations.
fn find<'a>(territories: &'a [Territory], parent: u32, name: &str) -> Option<&'a Territory> {
    let name = place_key(name);
    let has_name = |Title { ky, ru, en }: &Title| [ky, ru, en].into_iter().any(|title| place_key(title) == name);
    territories.iter().find(|territory| territory.parent == parent && has_name(&territory.title))
}
