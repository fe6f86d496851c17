//! Describes what a successor's definition changes, for the founders who sign it.
//!
//! Both definitions are turned into facts, each a subject with a value, and the two lists are compared.

use crate::election::second_round::write::ranges;
use crate::election::{ElectionPlan, GenesisValues, describe_choices, describe_extras};
use serde_json::Value;
use std::collections::BTreeMap;
use tamga_labels::places::has_codes;
use tamga_labels::zone::Zone;
use tamga_ledger::definition::Definition;
use tamga_ledger::forms::in_words;
use tamga_ledger::kinds::{Constituency, Election, Sex, Station, StationKind};
use tamga_ledger::record::UnitId;
use tamga_words::{Language, say};

/// A subject and its value. A sentence is a subject whose value is empty.
type Fact = (String, String);

/// Lists the differences between a ledger, given by its genesis body and definition, and the successor's `plan`. The
/// origin and the carried keys always differ, and are left out.
#[must_use]
pub fn describe_differences(
    (election, before): (&Election, &Definition),
    plan: &ElectionPlan,
    language: Language,
) -> Vec<String> {
    let after = plan.definition();
    let genesis = [GenesisValues::by_election(election), GenesisValues::by_plan(&plan.file().genesis_plan(Vec::new()))];
    let mut lines = compare(genesis.map(|values| values.list_without_origin(language)), language);
    lines.extend(compare([before, after].map(|one| list_ballots(one, language)), language));
    lines.extend(compare_stations(before, after, language));
    lines.extend(compare([before, after].map(|one| list_territories(one, language)), language));
    lines.extend(compare([before, after].map(|one| list_forms(one, language)), language));
    lines.extend(compare([before, after].map(|one| list_settings(one, language)), language));
    let law = compare([before, after].map(|one| to_facts(describe_choices(one, language))), language);
    if law.is_empty() {
        // A choice that has no effect on this election has no sentence.
        lines.extend(compare([before, after].map(|one| list_fields("law", &one.choices())), language));
    }
    lines.extend(law);
    lines
}

/// Returns one line for each subject that was removed, added or changed.
fn compare(lists: [Vec<Fact>; 2], language: Language) -> Vec<String> {
    let [before, after] = lists.map(number_repeats);
    let describe = |subject: &str, value: &str| match value.is_empty() {
        true => subject.to_owned(),
        false => format!("{subject}: {value}"),
    };
    let [old, new] =
        [&before, &after].map(|list| list.iter().map(|(key, value)| (key, value)).collect::<BTreeMap<_, _>>());
    let mut lines = Vec::new();
    for ((subject, _), value) in before.iter().filter(|(key, _)| !new.contains_key(key)) {
        lines.push(say!(language, "Removed: {what}", what = describe(subject, value)));
    }
    for (key, value) in &after {
        match old.get(key) {
            None => lines.push(say!(language, "Added: {what}", what = describe(&key.0, value))),
            Some(old) if *old != value => lines.push(describe_change(&key.0, old, value, language)),
            Some(_) => {}
        }
    }
    lines
}

/// Numbers the facts that have the same subject, so that a namesake cannot hide behind a candidate.
fn number_repeats(facts: Vec<Fact>) -> Vec<((String, usize), String)> {
    let mut seen: BTreeMap<String, usize> = BTreeMap::new();
    let number = |(subject, value): Fact| {
        let count = seen.entry(subject.clone()).or_default();
        *count += 1;
        ((subject, *count), value)
    };
    facts.into_iter().map(number).collect()
}

fn describe_change(subject: &str, before: &str, after: &str, language: Language) -> String {
    say!(language, "Changed: {subject}: was “{before}”, is now “{after}”", subject, before, after)
}

fn to_facts(sentences: Vec<String>) -> Vec<Fact> {
    sentences.into_iter().map(|sentence| (sentence.trim().to_owned(), String::new())).collect()
}

fn list_ballots(definition: &Definition, language: Language) -> Vec<Fact> {
    let mut facts = Vec::new();
    for constituency in definition.constituencies() {
        let Constituency { number, title, seats, .. } = constituency;
        let subject = say!(language, "constituency {number}", number);
        facts.push((subject, format!("{}; {}: {seats}", GenesisValues::title(title), language.say("seats"))));
        facts.extend(list_candidates(definition, constituency, language));
    }
    facts
}

fn list_candidates(definition: &Definition, constituency: &Constituency, language: Language) -> Vec<Fact> {
    let registered = definition.registration_order(constituency.number).unwrap_or_default();
    let mut facts = Vec::new();
    for candidate in &constituency.candidates {
        let position = candidate.position;
        let name = match candidate.name_ky == candidate.name_ru {
            true => candidate.name_ky.clone(),
            false => format!("{} / {}", candidate.name_ky, candidate.name_ru),
        };
        let number = definition.ballot_number(constituency.number, position);
        let mut value = say!(language, "position {position}, ballot number {number}", position, number);
        if definition.has_sex() {
            let sex = if candidate.sex == Sex::Female { language.say("f") } else { language.say("m") };
            value = format!("{value}, {sex}");
        }
        if let Some(index) = registered.iter().position(|other| *other == position) {
            value = say!(language, "{name} (order of registration: {place})", name = value, place = index + 1);
        }
        let number = constituency.number;
        facts.push((say!(language, "candidate {name} in constituency {number}", name, number), value));
    }
    facts
}

/// Names each station that was removed or added. Stations that have changed in the same way share a line.
fn compare_stations(before: &Definition, after: &Definition, language: Language) -> Vec<String> {
    let kept = |station: &&Station| {
        [before, after].iter().all(|one| one.station(station.number).is_some())
            && before.station_code(station.number) == after.station_code(station.number)
    };
    let list_others = |definition: &Definition| {
        let describe = |station: &Station| {
            let facts = list_station(definition, station, language).map(|(what, value)| format!("{what}: {value}"));
            let code = definition.station_code(station.number);
            (
                say!(language, "station {code} (number {number} in records)", code, number = station.number),
                facts.join("; "),
            )
        };
        definition.stations().values().filter(|station| !kept(station)).map(describe).collect()
    };
    let mut lines = compare([before, after].map(list_others), language);
    let mut changes: BTreeMap<(&str, String, String), Vec<u32>> = BTreeMap::new();
    for (old, new) in before.stations().values().filter(kept).zip(after.stations().values().filter(kept)) {
        let pairs = list_station(before, old, language).into_iter().zip(list_station(after, new, language));
        for ((what, was), (_, is)) in pairs.filter(|(was, is)| was != is) {
            changes.entry((what, was, is)).or_default().push(new.number);
        }
    }
    for ((what, was, is), numbers) in changes {
        let subject = say!(language, "{what} of stations {stations}", what, stations = name_stations(after, &numbers));
        lines.push(describe_change(&subject, &was, &is, language));
    }
    lines
}

/// Names stations by their codes, or by ranges of numbers if they have none. `numbers` must ascend.
fn name_stations(definition: &Definition, numbers: &[u32]) -> String {
    if !has_codes(definition) {
        return ranges(numbers);
    }
    numbers.iter().map(|number| definition.station_code(*number)).collect::<Vec<_>>().join(", ")
}

/// Lists what a definition says of one station, apart from its limits, which are among the settings.
fn list_station(definition: &Definition, station: &Station, language: Language) -> [(&'static str, String); 9] {
    let number = station.number;
    let zone = Zone::new(definition);
    let kind = match station.station_kind.known() {
        Some(StationKind::Remote) => "remote",
        Some(StationKind::Abroad) => "abroad",
        _ => "ordinary",
    };
    let mut with_scanner = station.units.clone();
    with_scanner.retain(|unit| definition.has_scanner(UnitId { station: number, unit: *unit }));
    let territory = definition.territory_of(number).map(|one| GenesisValues::title(&one.title));
    let hours = format!("{} – {}", zone.format_time(station.opens_ms), zone.format_time(station.closes_ms));
    [
        (language.say_as("station", "address"), station.title.clone()),
        (language.say_as("station", "kind"), kind.to_owned()),
        (language.say_as("station", "constituency"), station.constituency.to_string()),
        (language.say_as("station", "territory"), territory.unwrap_or_else(|| "–".to_owned())),
        (language.say_as("station", "hours"), hours),
        (language.say_as("station", "units"), ranges(&station.units)),
        (language.say_as("station", "units with a scanner"), ranges(&with_scanner)),
        (language.say_as("station", "electorate"), definition.electorate(number).to_string()),
        (language.say_as("station", "ceiling"), definition.ceiling(number).to_string()),
    ]
}

fn list_territories(definition: &Definition, language: Language) -> Vec<Fact> {
    let mut facts = Vec::new();
    for territory in definition.territories() {
        let region = definition.territory(territory.parent).map(|region| &region.title);
        let titles = [&territory.title].into_iter().chain(region).map(GenesisValues::title);
        let subject = say!(language, "territory {number}", number = territory.number);
        facts.push((subject, titles.collect::<Vec<_>>().join(", ")));
    }
    facts
}

fn list_forms(definition: &Definition, language: Language) -> Vec<Fact> {
    let mut facts = Vec::new();
    for form in definition.forms().values() {
        let name = format!("{}/{}", form.code, form.version);
        for (line, place) in form.lines.iter().zip(1..) {
            let discloses = if line.discloses.is_true() { ", discloses" } else { "" };
            let subject = say!(language, "line {code} of form {name}", code = line.code, name);
            facts.push((subject, format!("{place}. {}{discloses}", GenesisValues::title(&line.title))));
        }
        for relation in &form.relations {
            let weight = if relation.hard.is_true() { language.say("hard") } else { language.say("soft") };
            let subject = say!(language, "relation {relation} of form {name}", relation = in_words(relation), name);
            facts.push((subject, weight.to_owned()));
        }
    }
    facts
}

/// Lists the limits, the counting rules and the other settings. Those without a sentence appear under their own names.
fn list_settings(definition: &Definition, language: Language) -> Vec<Fact> {
    let mut sentences = describe_extras(definition, language);
    // The last sentence is about the carried keys.
    sentences.truncate(sentences.len().saturating_sub(usize::from(definition.carried_keys().is_some())));
    let mut facts = to_facts(sentences);
    facts.push(("rules.majority".to_owned(), definition.needs_majority().to_string()));
    facts.push(("second_round".to_owned(), definition.is_second_round().to_string()));
    facts.push(("against_all".to_owned(), definition.offers_against_all().to_string()));
    facts.extend(list_fields("rules", &definition.seat_rule()));
    facts.extend(list_fields("protocols", &definition.protocols_only()));
    facts
}

fn list_fields(section: &str, settings: &impl serde::Serialize) -> Vec<Fact> {
    let Ok(Value::Object(fields)) = serde_json::to_value(settings) else { return Vec::new() };
    // Each candidate's own line has the order of registration.
    let shown = fields.into_iter().filter(|(key, _)| key != "registration_order");
    shown.map(|(key, value)| (format!("{section}.{key}"), value.to_string())).collect()
}
