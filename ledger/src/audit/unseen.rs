//! Checks on entries whose content an auditor cannot see in full: stubs, and identifications without their
//! confidential body. Their verdict cannot be computed again, but many false verdicts can still be refuted.

use crate::entry::{Entry, Stub};
use crate::kinds::{Code, Connection};
use crate::record::Kind;
use crate::rules::Content;
use crate::rules::identification::{public_flags, refers_to_admission};
use crate::state::State;
use crate::submission::Authentic;
use crate::verdict::{Flag, FlagCode, Refusal, Verdict};

/// The rejection codes that an auditor can only confirm by reading an online identification's confidential body.
const ONLINE_REFUSALS: [Refusal; 8] = [
    Refusal::AttestationMissing,
    Refusal::AttestationInvalid,
    Refusal::AttestationExpired,
    Refusal::AttestationReused,
    Refusal::NotOnRoll,
    Refusal::AlreadyAdmitted,
    Refusal::WrongStation,
    Refusal::ModeMismatch,
];

/// Returns whether an identification's confidential body can cause this rejection. `online` is from its public part.
fn is_confidential_refusal(online: Code<Connection>, refusal: Refusal) -> bool {
    match online.known() {
        Some(Connection::Online) => ONLINE_REFUSALS.contains(&refusal),
        Some(Connection::Restored) => {
            ONLINE_REFUSALS.contains(&refusal) && !refers_to_admission(&Verdict::Refused(refusal))
        }
        _ => refusal == Refusal::NotOnRoll,
    }
}

/// Returns the flags that an auditor can only confirm by reading an identification's confidential body.
fn confidential_flags(online: Code<Connection>, is_late: bool) -> &'static [u16] {
    match online.known() {
        _ if is_late => &[FlagCode::PossibleDoubleVote as u16],
        Some(Connection::Online) => &[],
        Some(Connection::Restored) => &[FlagCode::OfflineCollision as u16],
        _ => &[FlagCode::OfflineCollision as u16, FlagCode::OfflineForeignVoter as u16],
    }
}

/// Returns the reason why the rules could not have produced this stub as the next entry, or `None` if they could have.
pub(super) fn refute_stub(state: &State, entry: &Entry, stub: &Stub) -> Option<String> {
    if let Verdict::Refused(stated) = entry.verdict
        && state.has_rules_4()
    {
        return state.refute_stub_by_content(state.sequenced_ms(entry.time_ms), stub, stated);
    }
    let kind = Kind::from_number(stub.kind)
        .filter(|kind| matches!(kind, Kind::TotalOpening | Kind::Protocol | Kind::Countersign | Kind::SummaryTable));
    let Some(kind) = kind else { return Some(format!("a record of kind {} is never a stub", stub.kind)) };
    let time_ms = state.sequenced_ms(entry.time_ms);
    let is_embargoed = state.election().is_some_and(|election| time_ms < election.embargo_ms);
    let contradiction = match entry.verdict {
        Verdict::Refused(Refusal::Embargo) if is_embargoed => None,
        Verdict::Refused(Refusal::Embargo) => Some("the embargo had ended"),
        // A table without counts passes the embargo, and may still differ from its sources.
        Verdict::Refused(Refusal::SmallCell) if !is_embargoed || kind == Kind::SummaryTable => None,
        Verdict::Refused(Refusal::SmallCell) => Some("the embargo comes first"),
        _ => Some("only codes 170 and 171 give a stub"),
    };
    contradiction.map(str::to_owned).or_else(|| {
        let refusal = state.check_stub_authority(time_ms, stub, kind).err()?;
        Some(format!("the rules give \"{}\" first", Verdict::Refused(refusal)))
    })
}

/// Checks the stated verdict of an identification whose confidential body is withheld. Returns an explanation if no
/// body could have produced that verdict, and `None` otherwise.
pub(super) fn refute_identification(state: &State, entry: &Entry, authentic: &Authentic) -> Option<String> {
    let Content::Identification(public, _) = authentic.content() else { return None };
    let time_ms = state.sequenced_ms(entry.time_ms);
    let expected = state
        .check_authority(time_ms, authentic)
        .map_err(crate::verdict::RefusalKind::general)
        .and_then(|()| public_flags(state, public, authentic.record(), time_ms).map_err(|denial| denial.refusal));
    match (expected, &entry.verdict) {
        (Err(refusal), stated) => {
            let verdict = Verdict::Refused(refusal);
            (verdict != *stated).then(|| format!("the rules give \"{verdict}\""))
        }
        (Ok(_), Verdict::Refused(refusal)) => {
            let is_possible = is_confidential_refusal(public.online, *refusal);
            (!is_possible).then(|| "the record does not break that rule".to_owned())
        }
        (Ok(mut flags), Verdict::Accepted(stated)) => {
            flags.extend(state.step_back_flag(time_ms));
            let is_late = state.is_open_to_late_admissions(authentic.record().scope);
            let is_public = |flag: &&Flag| !confidential_flags(public.online, is_late).contains(&flag.code);
            let agree = stated.iter().filter(is_public).eq(&flags);
            (!agree).then(|| format!("its public part gives \"{}\"", Verdict::Accepted(flags)))
        }
    }
}
