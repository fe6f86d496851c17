//! Describes the settings of rules version 6 in plain language, for those who sign a definition.

use super::second_round::write::ranges;
use std::collections::BTreeMap;
use tamga_ledger::definition::Definition;
use tamga_platform::calendar::BISHKEK_OFFSET_MINUTES;
use tamga_words::{Language, say};

/// Describes what a ledger of protocols publishes, and what bounds its missing figures.
pub(super) fn describe_protocols(definition: &Definition, language: Language) -> Vec<String> {
    let stations = || definition.stations().keys();
    let constituencies = definition.constituencies().iter();
    let small = match definition.publishes_every_station() {
        true => language.say("The counts of every station are published, however few ballots it has"),
        false => language.say("The counts and scan of a station with too few ballots are withheld"),
    };
    vec![
        language.say("This ledger publishes the commission's protocols. Voters are identified elsewhere").to_owned(),
        say!(
            language,
            "Electorate: {electorate}; most ballots at all stations together: {ceiling}; most remote ballots: {remote}",
            electorate = stations().map(|station| definition.electorate(*station)).sum::<u64>(),
            ceiling = stations().map(|station| definition.ceiling(*station)).sum::<u64>(),
            remote = constituencies.map(|one| definition.remote_ballots_max(one.number)).sum::<u64>()
        ),
        small.to_owned(),
    ]
}

/// Describes the counting rules, the zone and the links, as far as the definition has them.
pub(super) fn describe_settings(definition: &Definition, language: Language) -> Vec<String> {
    let mut rules: BTreeMap<String, Vec<u32>> = BTreeMap::new();
    for constituency in definition.constituencies() {
        let Some(rule) = definition.counting_rule(constituency.number) else { continue };
        let parameters: Vec<_> = rule.parameters.iter().map(|(name, value)| format!(", {name} = {value}")).collect();
        rules.entry(rule.name.clone() + &parameters.concat()).or_default().push(constituency.number);
    }
    let mut lines = Vec::new();
    for (rule, numbers) in rules {
        lines.push(if numbers.len() == definition.constituencies().len() {
            say!(language, "Counting rule: {rule}", rule)
        } else {
            say!(language, "Counting rule of constituencies {numbers}: {rule}", numbers = ranges(&numbers), rule)
        });
    }
    let minutes = definition.utc_offset_minutes();
    if minutes != BISHKEK_OFFSET_MINUTES {
        lines.push(say!(language, "Times are shown in UTC{offset}", offset = super::second_round::offset(minutes)));
    }
    for link in definition.linked_ledgers() {
        let title = language.select(&link.title.ky, &link.title.ru, &link.title.en);
        lines.push(say!(language, "Another ballot on the same day: {title}, {address}", title, address = link.address));
    }
    lines
}
