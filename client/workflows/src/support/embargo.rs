//! Finds out when a record with counts may leave this machine.

use super::error::{Failure, draft_error};
use super::files::shell_quote;
use super::ledger::{read_place_names, read_recorded_acts, require_definition, require_writable};
use super::session::Session;
use tamga_author::author;
use tamga_author::drafting::discloses_counts;
use tamga_ledger::ids::RecordId;
use tamga_ledger::kinds::Kind;
use tamga_ledger::record::{Record, Scope, UnitId};
use tamga_platform::clock::{Clock as _, SystemClock};
use tamga_verify::verify::VerifiedSource;
use tamga_words::say;

/// Returns the current time, allowing for a local clock that is behind. The result is never earlier than the oldest
/// timestamp among the checkpoint's cosignatures, because that timestamp is assumed to be in the past.
fn now_ms(opened: &VerifiedSource<'_>) -> u64 {
    let cosigned_s = opened.checkpoint.cosignatures().iter().map(|one| one.time_s).min().unwrap_or(0);
    SystemClock.now_ms().max(cosigned_s.saturating_mul(1_000))
}

/// Returns when the embargo on the counts for `scope` ends, in milliseconds since the Unix epoch.
pub(crate) fn embargo_end_ms(opened: &VerifiedSource<'_>, scope: Scope) -> Result<u64, Failure> {
    let (definition, acts) = match opened.schedule.get() {
        Some(schedule) => schedule,
        None => {
            let schedule = (require_definition(opened)?, read_recorded_acts(opened, &Session::silent())?);
            opened.schedule.get_or_init(|| schedule)
        }
    };
    Ok(author::embargo_end_ms(opened.trust.election(), definition, acts, scope, now_ms(opened)))
}

/// Whether the vote counts for `scope` are still under embargo.
fn is_embargoed(opened: &VerifiedSource<'_>, scope: Scope) -> Result<bool, Failure> {
    Ok(now_ms(opened) < embargo_end_ms(opened, scope)?)
}

/// Whether a record reveals vote counts while the embargo is still in force. Such a record must not be sent to a node:
/// the ledger would reject it, and the node's operator could read the counts.
pub(crate) fn is_held_by_embargo(opened: &VerifiedSource<'_>, record: &Record) -> Result<bool, Failure> {
    Ok(discloses_counts(opened, record).map_err(draft_error)? && is_embargoed(opened, record.scope)?)
}

/// Tells the user how to announce an embargoed protocol that has no protocol notice. The notice is missing if a legal
/// act extended voting after the protocol was drafted.
pub(crate) fn suggest_notice(opened: &VerifiedSource<'_>, record: &Record, session: &Session) {
    let Scope::Unit(UnitId { station, unit }) = record.scope else { return };
    if record.is_kind(Kind::Protocol) && require_writable(opened).is_ok() {
        let id = RecordId::from_record_bytes(&record.to_bytes());
        let code = shell_quote(read_place_names(opened).station_code(station));
        let command = format!("tamga record draft notice … --station {code} --unit {unit} --protocol {id}");
        session.print_notice(&say!(
            session.language(),
            "This protocol has no notice, so its QR code stays unknown until the embargo ends. To announce it, the \
             members sign: {command}",
            command
        ));
    }
}
