//! The names by which people know places, candidates, acts and signers. Each falls back to a number or a fingerprint,
//! because a console without a connection has no definition.

use crate::service::{Party, fingerprint};
pub(crate) use tamga_labels::abbreviate_list as abbreviate;
pub(super) use tamga_labels::names::name_position as candidate;
use tamga_labels::names::{station_name, unit_name};
use tamga_labels::places::distinct_title;
use tamga_labels::records::class_word;
use tamga_labels::records::place_in_words;
use tamga_labels::zone::Zone;
use tamga_ledger::definition::Definition;
use tamga_ledger::ids::{KeyId, PublicKey};
use tamga_ledger::kinds::{HolderClass, Title};
use tamga_ledger::record::Scope;
use tamga_ledger::state::{KeyEntry, RecordedAct, State};
use tamga_verify::report::effect_word;
use tamga_words::{Language, say};

pub(super) fn title(title: &Title, language: Language) -> &str {
    language.select(&title.ky, &title.ru, &title.en)
}

/// Formats an instant in the election's zone, which it names unless that is Bishkek's.
pub(super) fn time(definition: &Definition, time_ms: u64) -> String {
    Zone::new(definition).format_time(time_ms).trim_end_matches(" (UTC+6)").to_owned()
}

pub(super) fn station(definition: &Definition, number: u32, language: Language) -> String {
    definition.station(number).map_or_else(|| number.to_string(), |one| station_name(definition, one, language))
}

/// Returns the lower-case text that a search for a place looks in: its name, and its title as the definition has it.
pub(super) fn searchable(definition: &Definition, scope: Scope, language: Language) -> String {
    let title = scope.station().and_then(|number| distinct_title(definition, number)).unwrap_or_default();
    format!("{} {title}", place(definition, scope, language)).to_lowercase()
}

pub(super) fn territory(definition: &Definition, number: u32, language: Language) -> String {
    match definition.territory(number) {
        Some(known) => title(&known.title, language).to_owned(),
        None => say!(language, "territory {territory}", territory = number),
    }
}

pub(super) fn place(definition: &Definition, scope: Scope, language: Language) -> String {
    let known = match scope {
        Scope::Election => None,
        Scope::Constituency(number) => {
            definition.constituency(number).map(|one| title(&one.title, language).to_owned())
        }
        Scope::Station(number) => definition.station(number).map(|one| station_name(definition, one, language)),
        Scope::Unit(unit) => {
            definition.station(unit.station).map(|one| unit_name(definition, one, unit.unit, language))
        }
    };
    known.unwrap_or_else(|| place_in_words(scope, language))
}

/// Names the figure at `index` of a constituency's counts: a candidate, "against all" or the invalid ballots.
pub(super) fn ballot_row(definition: &Definition, constituency: u32, index: usize, language: Language) -> String {
    match definition.constituency(constituency).and_then(|known| index.checked_sub(known.candidates.len())) {
        Some(0) => language.say("Against all").to_owned(),
        Some(_) => language.say("Invalid ballots").to_owned(),
        None => candidate(definition, constituency, index as u32 + 1, language),
    }
}

pub(super) fn act(definition: &Definition, recorded: &RecordedAct, language: Language) -> String {
    let RecordedAct { act, scope, .. } = recorded;
    let name = format!("{}, {}: {}", act.number, act.date, effect_word(act.effect.slug(), language));
    if *scope == Scope::Election { name } else { format!("{name}, {}", place(definition, *scope, language)) }
}

/// Returns the name of the place for which a key is registered. For a territorial commission's key, the number in
/// `scope` identifies a territory rather than a constituency.
pub(super) fn key_place(definition: &Definition, class: HolderClass, scope: Scope, language: Language) -> String {
    match (class, scope) {
        (HolderClass::Territorial, Scope::Constituency(number)) => territory(definition, number, language),
        _ => place(definition, scope, language),
    }
}

/// Returns the commission or organisation that currently signs with this key, if any.
pub(super) fn party_of_key(state: &State, key: &KeyId) -> Option<Party> {
    let valid = state.key(key).filter(|known| known.revoked.is_none())?;
    let Some(name) = state.organisation_of(key).filter(|_| valid.delegation().is_none() || valid.is_daily()) else {
        return valid.territory().map(Party::Territory);
    };
    let is_commission = state.election()?.organisations.first().is_some_and(|first| first.name == name);
    Some(if is_commission { Party::Central } else { Party::Organisation(name.to_owned()) })
}

/// Returns the key with which a commission or organisation currently signs.
pub(super) fn key_of_party(state: &State, party: &Party) -> Option<PublicKey> {
    let name = match party {
        Party::Central => &state.election()?.organisations.first()?.name,
        Party::Organisation(name) => name,
        Party::Territory(_) => {
            let is_own = |id: &KeyId| party_of_key(state, id).as_ref() == Some(party);
            return state.keys().find(|(id, _)| is_own(id)).map(|(_, key)| *key);
        }
    };
    Some(state.nodes().organisation(name)?.record_key)
}

pub(super) fn party(state: &State, party: &Party, language: Language) -> String {
    let mut organisations = state.election().into_iter().flat_map(|election| &election.organisations);
    let known = match party {
        Party::Central => organisations.next(),
        Party::Organisation(name) => organisations.find(|one| one.name == *name),
        Party::Territory(number) => {
            let territory = territory(state.definition(), *number, language);
            return say!(language, "Territorial commission: {territory}", territory);
        }
    };
    known.map(|one| title(&one.title, language).to_owned()).unwrap_or_default()
}

pub(super) fn organisation(state: &State, name: &str, language: Language) -> String {
    let title = party(state, &Party::Organisation(name.to_owned()), language);
    if title.is_empty() { name.to_owned() } else { title }
}

/// Says whether a board member's key can sign counts. `registered` is its entry in the ledger, if it has one.
pub(crate) fn describe_board_key(registered: Option<&KeyEntry>, language: Language) -> String {
    match registered.and_then(|key| Some((key.revoked.is_some(), key.delegation()?))) {
        Some((true, _)) => language.say("revoked").to_owned(),
        Some((false, rights)) => say!(language, "Units assigned: {units}", units = rights.units.len()),
        None => language.say("No units have been assigned yet").to_owned(),
    }
}

/// Says what a delegated key is for.
pub(super) fn delegated_key_title(key: &KeyEntry, language: Language) -> &'static str {
    if key.is_daily() {
        language.say("daily key")
    } else if key.delegation().is_some_and(|rights| rights.units.is_empty()) {
        language.say("delegated key")
    } else {
        language.say("member of an audit board")
    }
}

pub(super) fn signer(state: &State, key: &KeyId, language: Language) -> String {
    if let Some((known, rights)) = state.key(key).and_then(|known| Some((known, known.delegation()?))) {
        let organisation = organisation(state, &rights.organisation, language);
        return format!("{organisation}, {}, {}", delegated_key_title(known, language), fingerprint(&known.key));
    }
    match (party_of_key(state, key), state.key(key)) {
        (Some(known), _) => party(state, &known, language),
        (None, Some(known)) => {
            let place = key_place(state.definition(), known.class, known.scope, language);
            format!("{}, {place}, {}", class_word(Some(known.class), language), fingerprint(&known.key))
        }
        (None, None) => format!("{} {:.16}", language.say("key"), key.to_string()),
    }
}
