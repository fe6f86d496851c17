//! Checks the times in acts and closing records against the election's schedule before anyone signs.

use crate::support::error::{CliResult, Failure, draft_error, usage_error};
use crate::support::session::Session;
use tamga_author::author::{TypedTime, time_in_words};
use tamga_author::drafting::extension_end_ms;
use tamga_ledger::definition::Definition;
use tamga_ledger::record::Scope;
use tamga_platform::clock::{Clock as _, SystemClock};
use tamga_verify::verify::{VerifiedSource, definition};
use tamga_words::say;

/// Converts `until`, the end of extended voting, to a timestamp. The time must be no more than a week after the
/// station's closing time.
pub(super) fn resolve_extension(until: TypedTime, scope: Scope, definition: &Definition) -> Result<u64, Failure> {
    let Some(number) = scope.station() else {
        return Err(usage_error!(
            "cli.extension_needs_station",
            "give the station with --station, and --unit if only one unit is affected"
        ));
    };
    extension_end_ms(definition, number, until).map_err(draft_error)
}

/// Warns if a unit is being closed before its scheduled closing time, because voters who arrive later would be unable
/// to vote.
pub(super) fn warn_of_early_close(scope: Scope, opened: &VerifiedSource<'_>, session: &Session) -> CliResult {
    let language = session.language();
    let loaded = definition(opened)?;
    let station = scope.station().and_then(|number| loaded.as_ref()?.station(number));
    let closes_ms = station.map_or(0, |station| station.closes_ms);
    let minutes = closes_ms.saturating_sub(SystemClock.now_ms()).div_ceil(60_000);
    if minutes == 0 || matches!(scope, Scope::Unit(unit) if unit.is_mobile()) {
        return Ok(());
    }
    let closes = time_in_words(closes_ms);
    let after = language.say("Until then, the unit can resume voting (resume).");
    let warning = say!(
        language,
        "WARNING: the station closes at {closes}, in {minutes} minutes. {after}",
        closes,
        minutes,
        after
    );
    session.print_notice(&format!("tamga: {warning}"));
    Ok(())
}
