//! Assembles the definition parts of rules versions 4 and 5, and warns about choices that may not be intended.

use super::form::FormFile;
use super::limits::station_limits;
use super::lists::Lists;
use super::main_file::MainFile;
use super::sources::DefinitionSource;
use crate::document::{FileLocation, Problem, Problems};
use tamga_ledger::codec;
use tamga_ledger::definition::{CarriedKeys, ExtraParts, Round, TieRule, Visitors};
use tamga_ledger::kinds::Form;
use tamga_ledger::record::Scope;

/// Checks the settings that need rules version 4, and returns the definition parts that record them. Under rules
/// version 3, no parts are returned.
pub(super) fn extra_parts(
    main_file: &MainFile,
    lists: &Lists,
    forms: &[FormFile],
    files: &dyn DefinitionSource,
    problems: &mut Problems,
) -> ExtraParts {
    let station_limits = station_limits(main_file, &lists.limits, problems);
    let mut parts = ExtraParts { station_limits, ..ExtraParts::default() };
    super::result_settings::add_parts(main_file, lists, &mut parts, problems);
    if !main_file.has_rules_4() {
        // The missing version is one mistake, however many keys need it.
        let law = main_file.law.at.as_ref().map(|at| ("[law]", at));
        let keys = main_file.carried_keys.as_ref().map(|(_, at)| ("keys", at));
        let entry = lists.extras.first_use.as_ref().map(|used| (used.value, &used.at));
        if let Some((key, at)) = law.or(keys).or(entry) {
            problems.add(at.problem(&format!("{key} needs version = 6 in [rules]")));
        }
        return parts;
    }
    main_file.law.check(lists.constituencies.len(), main_file.needs_majority(), forms, problems);
    let choices = parts.choices.insert(main_file.law.choices.clone());
    if choices.ties == TieRule::EarlierRegistration && !lists.lacks_constituencies {
        choices.registration_order = lists.extras.registration_order(problems);
    }
    parts.territories = lists.extras.territories(lists.lacks_stations, problems);
    parts.without_scanner = lists.extras.without_scanner();
    if let Some((name, at)) = &main_file.carried_keys {
        parts.carried_keys =
            read_carried_keys(main_file, lists, name, files).map_err(|what| problems.add(at.problem(&what))).ok();
    }
    parts.parallel = main_file.parallel.as_ref().map(|section| section.to_part(lists, &parts, problems));
    parts
}

/// Reads the first round's keys. Leaves out the keys of stations and units that no longer exist in this round.
fn read_carried_keys(
    main_file: &MainFile,
    lists: &Lists,
    name: &str,
    files: &dyn DefinitionSource,
) -> Result<CarriedKeys, String> {
    let bytes = files.read(name)?;
    let mut carried: CarriedKeys = codec::decode(&bytes, bytes.len())
        .map_err(|_| format!("{name} is damaged: run tamga election second-round again"))?;
    if main_file.follows.is_some_and(|follows| (follows.election, follows.size) != (carried.election, carried.size)) {
        return Err(format!("{name} belongs to another election or checkpoint than the one in [follows]"));
    }
    let units_of = |number: u32| {
        let index = lists.stations.binary_search_by_key(&number, |station| station.value.number).ok()?;
        Some(&lists.stations[index].value.units)
    };
    carried.keys.retain(|key| match key.scope {
        Scope::Station(station) => units_of(station).is_some(),
        Scope::Unit(unit) => units_of(unit.station).is_some_and(|units| units.contains(&unit.unit)),
        Scope::Election | Scope::Constituency(_) => true,
    });
    Ok(carried)
}

/// Returns whether a form was invented for rehearsals. The codes of such forms end in `-rehearsal`.
pub(crate) fn is_rehearsal_form(form: &Form) -> bool {
    form.code.ends_with("-rehearsal")
}

/// Returns warnings about three problems: a rehearsal form in a real election, stations that would turn away all
/// visitors, and a constituency whose seats cannot all be filled because its candidates are all of the same sex.
pub(super) fn legal_notices(main_file: &MainFile, lists: &Lists, forms: &[FormFile]) -> Vec<Problem> {
    let mut notices = Vec::new();
    for (file, (_, at)) in forms.iter().zip(&main_file.forms) {
        let code = &file.form.code;
        if main_file.rehearsal == Some(false) && is_rehearsal_form(&file.form) {
            notices.push(at.problem(&format!(
                "WARNING: form {code} was invented for rehearsals. A real election needs the official protocol form"
            )));
        }
    }
    let is_second_round = main_file.law.choices.round == Round::Second;
    let is_national = lists.constituencies.len() == 1 && (main_file.majority.is_some() || is_second_round);
    if is_national && main_file.has_roll && main_file.law.choices.visitors == Visitors::OtherConstituencies {
        let at: &FileLocation = main_file.law.at.as_ref().unwrap_or(&main_file.start);
        notices.push(at.problem(
            "with one constituency, ordinary stations will admit only the voters on their own roll. To admit \
             everybody, set version = 6 in [rules] and visitors = \"everybody\" in [law]",
        ));
    }
    let same_sex_max = main_file.seat_rule.as_ref().map_or(0, |rule| rule.same_sex_max);
    for one in lists.constituencies.iter().filter(|one| (1..one.value.seats).contains(&same_sex_max)) {
        if one.value.candidates.is_sorted_by(|a, b| a.sex == b.sex) {
            let number = one.value.number;
            let what =
                format!("all candidates of constituency {number} have the same sex, so it cannot fill its seats");
            notices.push(one.at.problem(&what));
        }
    }
    notices
}
