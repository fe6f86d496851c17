//! The facts about a definition that decide how a table is imported into it.

use super::ImportError;
use super::folder::known_constituencies;
use std::io::Read;
use tamga_author::election::{DefinitionFiles, Placeholder};
use tamga_ledger::definition::Territory;
use tamga_ledger::kinds::Title;
use tamga_tables::read::{Table, vocabulary};

/// The election definition that a table is imported into. `ImportTarget::default()` describes an election with several
/// constituencies under rules version 3.
#[derive(Debug, Clone, Default)]
pub struct ImportTarget {
    pub(super) has_rules_4: bool,
    /// Whether the ballots state no sex, as for lists and answers.
    pub(super) lacks_sex: bool,
    pub(super) has_one_constituency: bool,
    /// Whether the constituencies' titles are examples, which an import must not keep.
    pub(super) has_example_titles: bool,
    /// The territories that the definition already has. An import keeps their translations and their positions on the
    /// results map.
    pub(super) territories: Vec<Territory>,
    /// The usual ceiling of a station, if the definition has one. A larger electorate raises it.
    pub(super) voters_max: Option<u64>,
}

impl ImportTarget {
    /// Reads the rules version, the constituencies and the territories from a definition's files. Unreadable items are
    /// skipped.
    #[must_use]
    pub fn from_files(files: &DefinitionFiles) -> Self {
        let tables: Vec<toml::Table> = files.values().filter_map(|text| text.parse().ok()).collect();
        let version = tables.iter().find_map(|table| table.get("rules")?.get("version")?.as_integer());
        let territories = tables.iter().filter_map(|table| table.get("territory")?.as_array()).flatten();
        let voters_max = tables.iter().find_map(|table| table.get("rules")?.get("voters_max")?.as_integer());
        Self {
            voters_max: voters_max.and_then(|voters| u64::try_from(voters).ok()).filter(|voters| *voters > 0),
            has_rules_4: version.is_some_and(|version| version >= 4),
            lacks_sex: tables.iter().find_map(|table| table.get("ballot")?.get("sex")?.as_bool()) == Some(false),
            has_one_constituency: known_constituencies(files).into_keys().eq([1]),
            has_example_titles: tables.iter().any(|table| Placeholder::ConstituencyTitles.is_listed_in(table)),
            territories: territories.filter_map(read_territory).collect(),
        }
    }

    /// Returns whether every row can be assumed to belong to constituency 1. This is the case if the definition has
    /// only one constituency and the table has no constituency column.
    pub(super) fn implies_constituency(&self, table: &mut Table<impl Read>) -> Result<bool, ImportError> {
        Ok(self.has_one_constituency && !table.has_column(vocabulary::CONSTITUENCY)?)
    }
}

fn read_territory(entry: &toml::Value) -> Option<Territory> {
    let number = |key: &str| u32::try_from(entry.get(key)?.as_integer()?).ok();
    let title: Title = entry.get("title")?.clone().try_into().ok()?;
    let mut territory = Territory::new(number("number")?, number("region").unwrap_or(0), title, Vec::new());
    territory.tile = entry.get("tile").and_then(|tile| tile.clone().try_into().ok()).unwrap_or_default();
    Some(territory)
}
