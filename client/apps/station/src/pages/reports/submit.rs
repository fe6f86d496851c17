//! Checks a submitted report form, and then signs and sends its report.
//!
//! Everything that the ledger would flag is pointed out first, beside its field, so that an honest typo is never
//! signed.

use super::closing::ClosingRecords;
use super::{EARLY, REPEATED, SIGN_ANYWAY};
use super::{can_follow, counters, describe_outcome, may_have_late_admissions, phase_name, setup, warn};
use crate::context::format_time_of_day;
use crate::pages::members::{self, MemberRole};
use crate::pages::{PageState, desks};
use crate::{Day, ReportOutcome};
use tamga_author::author::{balance_phase, box_phase, close_phase, open_phase, phase, replace_phase};
use tamga_keys::Key;
use tamga_ledger::kinds::{self, CommissionRole, Counters, Phase, StationPhase};
use tamga_ledger::sign::Signer;
use tamga_ledger::verdict::Refusal;
use tamga_web::FormData;
use tamga_words::{Language, say};

/// The name of the field with which the page's script asks for the form to be checked, but not signed.
const ONLY_CHECK: &str = "check";

/// Signs and submits the report in the form, and returns its outcome. If that fails, adds errors to the form and
/// returns `None`.
pub(in crate::pages) async fn sign_report(
    site: &PageState,
    form: &mut FormData,
    language: Language,
) -> Option<(Phase, ReportOutcome)> {
    let Some(kind) = form.text("phase").parse().ok().and_then(Phase::from_number) else {
        form.reject("", language.say("This form did not come from these pages."));
        return None;
    };
    let day = site.desk().day();
    if kind == Phase::Close && form.has(REPEATED) && day.is_closed() && may_have_late_admissions(&day) {
        return Some((kind, repeat_closing(site, &day, form, language).await?));
    }
    if site.desk().context().is_replaced() {
        form.reject("", language.say("Another computer has taken over"));
        return None;
    }
    require_next(kind, &day, form, language)?;
    let mut body = build_report(site, kind, form, &day, language)?;
    check_numbers(kind, &body, &day, form, language);
    let mut closing = None;
    match kind {
        Phase::Open => check_opening(site, &body, form, language),
        Phase::Balance => counters::check(&body.counters, &day, 0, form, language),
        Phase::OfflineEnd if !form.has(SIGN_ANYWAY) => check_registry(site, form, language).await,
        Phase::Close => closing = Some(ClosingRecords::check(site, &body.counters, &day, form, language).await),
        _ => {}
    }
    let begins_day = kind == Phase::Open || (kind == Phase::Replace && form.has("own"));
    let desks = if begins_day { desks::read_count(site, form, language) } else { None };
    if form.has_errors() || form.has(ONLY_CHECK) {
        return None;
    }
    let keys = members::unlock_at_least(site, setup::required_signers(site, form), form, language)?;
    if kind == Phase::Open {
        body.roles = roles(&keys);
    }
    if kind == Phase::Close && day.is_offline() && site.desk().admission().has_forgotten_voters() {
        // Only the paper list has every voter, and late admissions count only as far as this report states them.
        let own = body.counters.signatures.saturating_sub(body.counters.identified_remote);
        body.counters.identified_local = body.counters.identified_local.max(own);
    }
    // If the nodes are slow, people press the button again while the first report is still in flight.
    require_next(kind, &site.desk().day(), form, language)?;
    if let Some(desks) = desks {
        site.desk()
            .admission()
            .choose_desks(desks)
            .await
            .map_err(|error| form.reject("", language.translate_error(&error)))
            .ok()?;
    }
    let signers: Vec<&dyn Signer> = keys.iter().map(|(_, key)| key.signer()).collect();
    let sent = send(site, (kind, &body), closing, form, &signers, language).await;
    sent.map_err(|error| form.reject("", error)).ok().map(|outcome| (kind, outcome))
}

/// Has a majority sign another closing report. Its other records were signed with the first one.
async fn repeat_closing(site: &PageState, day: &Day, form: &mut FormData, language: Language) -> Option<ReportOutcome> {
    let body = build_report(site, Phase::Close, form, day, language)?;
    counters::check(&body.counters, day, 0, form, language);
    if form.has_errors() || form.has(ONLY_CHECK) {
        return None;
    }
    let keys = members::unlock_at_least(site, site.protocol_quorum(), form, language)?;
    let signers: Vec<&dyn Signer> = keys.iter().map(|(_, key)| key.signer()).collect();
    let sent = send(site, (Phase::Close, &body), None, form, &signers, language).await;
    sent.map_err(|error| form.reject("", error)).ok()
}

async fn send(
    site: &PageState,
    (kind, body): (Phase, &StationPhase),
    closing: Option<ClosingRecords>,
    form: &FormData,
    signers: &[&dyn Signer],
    language: Language,
) -> Result<ReportOutcome, String> {
    // Resuming needs a connection. The ledger judges by arrival time, so a stored report would arrive after closing
    // time and be refused, along with the second closing.
    if kind == Phase::Resume && site.desk().day().is_closed() && site.desk().catch_up().await.is_err() {
        return Err(language.say("Not possible offline").to_owned());
    }
    if let Some(closing) = closing {
        closing.sign_preceding_records(site, form, signers, language).await?;
    }
    match site.desk().report(signers, body).await.map_err(|error| language.translate_error(&error))? {
        // Another computer has made the same report. This one has switched all the same.
        ReportOutcome::Refused(Refusal::PhaseInvalid)
            if matches!(kind, Phase::OfflineStart | Phase::OfflineEnd) && site.desk().day().is_open() =>
        {
            Ok(ReportOutcome::Recorded(Vec::new()))
        }
        rejected @ (ReportOutcome::Refused(_) | ReportOutcome::NotTaken(_)) => {
            Err(describe_outcome(phase_name(kind, language), &rejected, language))
        }
        outcome => Ok(outcome),
    }
}

fn require_next(kind: Phase, day: &Day, form: &mut FormData, language: Language) -> Option<()> {
    if !can_follow(kind, day) {
        form.reject("", language.say("This has already been reported. Nothing was signed."));
        return None;
    }
    Some(())
}

/// Warns if going back online would leave the desk unable to identify anyone.
async fn check_registry(site: &PageState, form: &mut FormData, language: Language) {
    if !site.desk().admission().is_registry_ready().await {
        let text = language.say("The registry cannot be reached yet. Without it, no voter can be identified online.");
        warn(form, "", text.to_owned());
    }
}

fn check_opening(site: &PageState, body: &StationPhase, form: &mut FormData, language: Language) {
    let desk = site.desk();
    let opens_ms = desk.station().opens_ms;
    if !desk.unit().is_mobile() && desk.context().node_time_ms() < opens_ms && !form.has(EARLY) {
        let time = format_time_of_day(opens_ms);
        form.reject(EARLY, say!(language, "The polls open at {time}. An earlier opening is flagged in public.", time));
    }
    if let Some(listed) = desk.listed().filter(|listed| *listed != body.list_total as usize) {
        warn(form, "list_total", say!(language, "Voters on this computer's list: {listed}.", listed));
    }
}

/// Warns if seal or serial numbers differ from those reported earlier. The ledger treats a seal number with one typo as
/// a different seal, and flags it.
pub(in crate::pages) fn check_numbers(
    kind: Phase,
    body: &StationPhase,
    day: &Day,
    form: &mut FormData,
    language: Language,
) {
    let Some(mut before) = day.named_before(kind) else { return };
    let mut now: Vec<&String> = body.seals.iter().collect();
    before.sort_unstable();
    now.sort_unstable();
    let is_same = match kind {
        // If the opening report listed no equipment, there is nothing to match.
        Phase::Replace => before.is_empty() || body.equipment.first().is_some_and(|old| before.contains(&old)),
        _ => before == now,
    };
    if !is_same {
        let before: Vec<&str> = before.into_iter().map(String::as_str).collect();
        let numbers = if before.is_empty() { "–".to_owned() } else { before.join(", ") };
        let field = if kind == Phase::Replace { "old" } else { "seals" };
        warn(form, field, say!(language, "Previously reported: {numbers}.", numbers));
    }
}

pub(in crate::pages) fn roles(keys: &[(MemberRole, Key)]) -> Vec<kinds::MemberRole> {
    let role = |(role, key): &(MemberRole, Key)| kinds::MemberRole {
        key: key.signer().public_key().id(),
        role: match role {
            MemberRole::Chair => CommissionRole::Chair.code(),
            MemberRole::Secretary => CommissionRole::Secretary.code(),
            MemberRole::DeputyChair | MemberRole::Member => CommissionRole::Member.code(),
        },
    };
    keys.iter().map(role).collect()
}

fn build_report(
    site: &PageState,
    kind: Phase,
    form: &mut FormData,
    day: &Day,
    language: Language,
) -> Option<StationPhase> {
    let seals = split_numbers(form.text("seals"));
    let roll_size = site.desk().listed().and_then(|listed| u32::try_from(listed).ok());
    let list_total = day.list_total.or(roll_size).unwrap_or(0);
    let mut admitted = day.admitted();
    Some(match kind {
        Phase::Open => {
            let equipment = split_numbers(form.text("equipment"));
            StationPhase { seals, equipment, ..open_phase(form.number("list_total", language)?) }
        }
        Phase::Balance => {
            // Exclude voters who are still waiting for a ballot, or the ballot and voter counts would differ.
            day.due().iter().for_each(|visit| admitted[usize::from(visit.remote)] -= 1);
            balance_phase(list_total, counters::parse(site, form, admitted, language)?)
        }
        Phase::Close => close_phase(list_total, counters::parse(site, form, admitted, language)?, None),
        Phase::BoxOut | Phase::BoxIn => box_phase(kind, seals),
        Phase::Suspend | Phase::Resume => StationPhase { seals, ..phase(kind) },
        Phase::Replace => build_replacement(form, language)?,
        Phase::OfflineStart | Phase::OfflineEnd => phase(kind),
    })
}

pub(in crate::pages) fn build_replacement(form: &mut FormData, language: Language) -> Option<StationPhase> {
    let [old, new] = ["old", "new"].map(|name| form.read_required(name, language));
    if old.is_some() && old == new {
        form.reject("new", language.say("The two serial numbers must differ."));
    }
    if !form.has("own") {
        return Some(replace_phase(&old?, &new?));
    }
    // This machine takes over from another one.
    let [list_total, own, other] = ["list_total", "own", "other"].map(|name| form.number(name, language));
    let counters = Counters { identified_local: own?, identified_remote: other?, ..Counters::default() };
    Some(StationPhase { list_total: list_total?, counters, ..replace_phase(&old?, &new?) })
}

/// Splits a list of seal or serial numbers at whitespace, commas and semicolons. If a trailing comma became part of a
/// seal number, the number would not match the one reported in the evening.
pub(in crate::pages) fn split_numbers(typed: &str) -> Vec<String> {
    let numbers = typed.split(|character: char| character.is_whitespace() || character == ',' || character == ';');
    numbers.filter(|number| !number.is_empty()).map(str::to_owned).collect()
}
