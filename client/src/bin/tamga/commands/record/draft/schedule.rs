//! Checks the times in acts and closing records against the election's schedule before anyone signs.

use crate::day::known_definition;
use crate::failure::{Done, Failure, said};
use crate::second_signature::has_rules_4;
use tamga_client::author::{TypedTime, time_in_words};
use tamga_client::evidence::Language;
use tamga_client::verify::{Opened, definition};
use tamga_ledger::record::Scope;
use tamga_platform::clock::{Clock as _, SystemClock};
use tamga_words::say;

/// How long voting can be extended beyond the station's closing time: docs/reference/RULES.md §16.
const EXTENSION_MS_MAX: u64 = 604_800_000;
/// How far from election day an act may take effect. Appeals end long before this.
const EFFECTIVE_WITHIN_MS: u64 = 400 * 86_400_000;

/// Resolves the end of extended voting, which must be after the station's closing time by at most a week.
pub(crate) fn extended_until(until: TypedTime, scope: Scope, opened: &Opened<'_>) -> Result<u64, Failure> {
    let Some(number) = scope.station() else {
        return Err(said!("name the station: --station, and --unit if it is about one unit"));
    };
    let definition = known_definition(opened)?;
    let closes_ms = definition
        .station(number)
        .map(|station| station.closes_ms)
        .ok_or_else(|| said!("there is no station {number}", number))?;
    let until_ms = until.on_day_of(closes_ms);
    if until_ms > closes_ms && until_ms - closes_ms <= EXTENSION_MS_MAX {
        return Ok(until_ms);
    }
    let until = time_in_words(until_ms);
    let closes = time_in_words(closes_ms);
    Err(said!(
        "station {number} closes at {closes}: voting can be extended to a later time, by a week at most, not to \
         {until}",
        number,
        closes,
        until
    ))
}

/// Warns if voting would outlast the embargo on counts. Before rules version 4, the embargo is fixed in the genesis
/// record, and no act can move it.
pub(crate) fn warn_of_early_counts(until_ms: u64, opened: &Opened<'_>, language: Language) {
    let embargo_ms = opened.trust.election().embargo_ms;
    if until_ms > embargo_ms && !has_rules_4(opened) {
        let until = time_in_words(until_ms);
        let embargo = time_in_words(embargo_ms);
        eprintln!(
            "tamga: {}",
            say!(
                language,
                "WARNING: voting would go on until {until}, and counts may be shown from {embargo} on: open none \
                 before voting has ended",
                until,
                embargo
            )
        );
    }
}

/// Resolves when an act takes effect; 0 means as soon as it is recorded. A bare time of day refers to today.
pub(crate) fn effective(time: TypedTime, opened: &Opened<'_>) -> Result<u64, Failure> {
    let at_ms = time.on_day_of(SystemClock.now_ms());
    let embargo_ms = opened.trust.election().embargo_ms;
    if at_ms == 0 || at_ms.abs_diff(embargo_ms) <= EFFECTIVE_WITHIN_MS {
        return Ok(at_ms);
    }
    let at = time_in_words(at_ms);
    let voting = time_in_words(embargo_ms);
    Err(said!("the act would hold from {at}, and voting ends at {voting}: check the date", at, voting))
}

/// Warns if a unit is being closed before its closing time, since later voters could not vote there.
pub(crate) fn warn_of_early_close(scope: Scope, opened: &Opened<'_>, language: Language) -> Done {
    let known = definition(opened)?;
    let station = scope.station().and_then(|number| known.as_ref()?.station(number));
    let closes_ms = station.map_or(0, |station| station.closes_ms);
    let minutes = closes_ms.saturating_sub(SystemClock.now_ms()).div_ceil(60_000);
    if minutes == 0 || matches!(scope, Scope::Unit(unit) if unit.is_mobile()) {
        return Ok(());
    }
    let closes = time_in_words(closes_ms);
    let after = if opened.trust.election().rules_version >= 2 {
        language.say("Until then the unit can go on again (resume).")
    } else {
        language.say("A closed unit cannot open again.")
    };
    eprintln!(
        "tamga: {}",
        say!(
            language,
            "WARNING: the station closes at {closes}, in {minutes} minutes. {after}",
            closes,
            minutes,
            after
        )
    );
    Ok(())
}
