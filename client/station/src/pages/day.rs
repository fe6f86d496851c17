//! The page for the unit's day: its current status, its reports, and conflicts discovered later.

use super::PageState;
use super::layout::{language_code, parse_language, render_page};
use super::reports::{
    Fields, describe_outcome, parse_figure, phase_name, render_admitted_correction, render_report_forms, sign_report,
    visitors_label,
};
use super::setup;
use crate::{Conflict, Day, MemberReport, ReportOutcome, format_time_of_day};
use axum::extract::{Path, State};
use axum::http::StatusCode;
use axum::response::{IntoResponse as _, Redirect, Response};
use axum::routing::{get, post};
use axum::{Form, Router};
use maud::{Markup, html};
use std::collections::BTreeSet;
use std::sync::Arc;
use tamga_author::author::time_in_words;
use tamga_device::{DeliveryStage, PendingRecord};
use tamga_ledger::ids::RecordId;
use tamga_ledger::kinds::Phase;
use tamga_ledger::verdict::Refusal;
use tamga_words::{Language, say};

pub(super) fn routes() -> Router<Arc<PageState>> {
    Router::new()
        .route("/{language}/day", get(show).post(post_report))
        .route("/{language}/day/admitted", post(post_admitted))
        .route("/{language}/day/ballot", post(post_ballot_given))
        .route("/{language}/day/setup", post(post_setup))
}

async fn show(State(site): State<Arc<PageState>>, Path(code): Path<String>) -> Response {
    let Some(language) = parse_language(&code) else { return StatusCode::NOT_FOUND.into_response() };
    let signed = site.notices().signed.clone();
    let signed = signed.and_then(|(kind, outcome)| Some((kind, current_outcome(&site.desk().day(), kind, outcome)?)));
    let notice =
        signed.map(|(kind, (good, outcome))| (good, describe_outcome(phase_name(kind, language), &outcome, language)));
    render_page(&site, language, "/day", &render_day(&site, language, &Fields::new(), notice))
}

/// Returns the current outcome of the last signed report, and whether to show it as a success.
///
/// A report that was stored while offline may since have been delivered. If the ledger accepted it, this returns
/// `None`, because the report then appears in the page's list of reports.
fn current_outcome(day: &Day, kind: Phase, outcome: ReportOutcome) -> Option<(bool, ReportOutcome)> {
    if outcome != ReportOutcome::Kept {
        return Some((true, outcome));
    }
    let kept = |report: &&MemberReport| report.phase == kind as u8 && report.elsewhere != Some(true);
    let kept = day.reports.iter().rev().find(kept)?;
    match (Refusal::from_number(kept.refusal), kept.leaf) {
        (Some(refusal), _) => Some((false, ReportOutcome::Refused(refusal))),
        (None, Some(_)) => None,
        (None, None) => Some((true, ReportOutcome::Kept)),
    }
}

fn render_day(site: &PageState, language: Language, typed: &Fields, notice: Option<(bool, String)>) -> Markup {
    let day = site.desk().day();
    let station = site.desk().station();
    html! {
        h1 { (language.say("Election day")) }
        @if let Some((good, text)) = notice { p.notice.bad[!good] role="status" { (text) } }
        p {
            (station.title) ". "
            (say!(
                language,
                "Voting hours: {from} to {until}.",
                from = time_in_words(station.opens_ms),
                until = time_in_words(site.desk().closes_ms())
            ))
        }
        @if let Some(right_ms) = site.desk().right_time_ms() {
            p.waits {
                (say!(
                    language,
                    "This computer's clock is wrong: it shows {wrong}, but the time is {right}. Correct it, because \
                     the times on these pages and on printouts come from it.",
                    wrong = time_in_words(site.desk().now_ms()),
                    right = time_in_words(right_ms)
                ))
            }
        }
        @if let Some(text) = elsewhere_notice(&day, language) { p.notice { (text) } }
        @if !day.has_begun() && !site.desk().knows_the_ledger() {
            p.waits {
                (language.say("There is no connection yet, so it is not known whether the polls were opened from the command \
                     line or on another computer."))
            }
        }
        (render_balance(site, &day, language))
        @if day.before.is_some() && !day.is_closed() { (render_admitted_correction(site, &day, language)) }
        @for conflict in &day.conflicts { p.conflict { (describe_conflict(conflict, language)) } }
        @for reason in refusals(site.desk().waiting()).into_iter().chain(site.desk().protocol_refusal()) {
            p.conflict {
                (say!(
                    language,
                    "The nodes are rejecting a record saved on this computer. Tell the commission: {reason}",
                    reason = language.translate_error(&reason)
                ))
            }
        }
        @if !day.reports.is_empty() { (render_reports(&day, language)) }
        @if !day.is_closed() || site.desk().can_reopen() { (render_report_forms(site, &day, language, typed)) }
        @if day.is_closed() { (setup::form_after_closing(site, language)) }
    }
}

/// Returns the reasons why nodes have turned down queued records without judging them, such as an unregistered member
/// key. Those records are not in the ledger and will be retried.
fn refusals(waiting: Vec<PendingRecord>) -> BTreeSet<String> {
    let refusal = |one: PendingRecord| match one.stage {
        DeliveryStage::Refused { text, .. } => Some(text),
        _ => None,
    };
    waiting.into_iter().filter_map(refusal).collect()
}

/// Returns a notice if the unit was opened or closed with the command line or on another machine.
fn elsewhere_notice(day: &Day, language: Language) -> Option<String> {
    let about =
        |report: &&MemberReport| [Phase::Open as u8, Phase::Close as u8].contains(&report.phase) && report.refusal == 0;
    let last = day.reports.iter().rev().find(about).filter(|report| report.elsewhere == Some(true))?;
    let time = format_time_of_day(last.at_ms);
    Some(match last.phase == Phase::Close as u8 {
        true => say!(language, "The polls were closed at {time} from the command line or on another computer.", time),
        false => say!(
            language,
            "The polls were opened at {time} from the command line or on another computer. This computer continues \
             from there.",
            time
        ),
    })
}

/// Renders the running totals of admitted voters and issued ballots, which the ballot boxes and the printer should
/// match.
fn render_balance(site: &PageState, day: &Day, language: Language) -> Markup {
    let [own, other] = day.admitted();
    let due = day.due();
    let left = day.without_ballot().iter().sum::<u32>();
    let handed_out = (own + other).saturating_sub(left).saturating_sub(u32::try_from(due.len()).unwrap_or(u32::MAX));
    html! {
        table {
            tr { td { (language.say("Voters admitted from this station")) } td.n { (own) } }
            tr { td { (visitors_label(site, language)) } td.n { (other) } }
            tr { td { (language.say("Ballots handed out")) } td.n { (handed_out) } }
            tr { td { (language.say("Ballots not yet handed out")) } td.n { (due.len()) } }
            @if left > 0 { tr { td { (language.say("Voters who left without a ballot")) } td.n { (left) } } }
        }
        @for visit in due {
            @let time = format_time_of_day(visit.at_ms);
            p.waits { (say!(language, "Admitted at {time}. Was the ballot handed out?", time)) }
            @if let Some(identification) = visit.records.last() {
                form method="post" action=(format!("/{}/day/ballot", language_code(language))) {
                    input type="hidden" name="identification" value=(identification);
                    button.quiet { (language.say("Yes, the voter has it")) }
                }
            }
        }
    }
}

/// Describes a conflict that the commission must resolve.
fn describe_conflict(conflict: &Conflict, language: Language) -> String {
    let time = time_in_words(conflict.at_ms);
    let leaf = conflict.leaf;
    match (conflict.first, Refusal::from_number(conflict.refusal)) {
        (Some(first), _) => say!(
            language,
            "The voter identified offline at {time} had already been admitted elsewhere (entry {first}; the entry \
             here is {leaf}). Note this in the station's logbook and tell the commission.",
            time,
            first,
            leaf
        ),
        (None, refusal) => {
            let reason = refusal.map_or("", |refusal| language.localize(refusal.text()));
            say!(
                language,
                "The voter identified at {time} received a ballot, but the identification was rejected (entry \
                 {leaf}): {reason} Note this in the station's logbook and tell the commission.",
                time,
                leaf,
                reason
            )
        }
    }
}

fn render_reports(day: &Day, language: Language) -> Markup {
    html! {
        h2 { (language.say("Reports")) }
        table {
            @for report in &day.reports {
                tr {
                    td { (format_time_of_day(report.at_ms)) }
                    td {
                        @match (Phase::from_number(report.phase), report.setup()) {
                            (Some(phase), _) => (phase_name(phase, language)),
                            (None, Some((unit, fact))) => (setup::title(unit, fact, language)),
                            (None, None) => (language.say("A voter left without a ballot")),
                        }
                    }
                    td {
                        @match (report.leaf, Refusal::from_number(report.refusal)) {
                            (_, Some(refusal)) => (language.localize(refusal.text())),
                            (Some(leaf), None) if report.elsewhere == Some(true) => {
                                (say!(language, "entry {leaf}, signed elsewhere", leaf))
                            }
                            (Some(leaf), None) => (say!(language, "entry {leaf}", leaf)),
                            (None, None) => (language.say("not sent yet")),
                        }
                    }
                }
            }
        }
    }
}

async fn post_ballot_given(
    State(site): State<Arc<PageState>>,
    Path(code): Path<String>,
    Form(fields): Form<Fields>,
) -> Response {
    let Some(language) = parse_language(&code) else { return StatusCode::NOT_FOUND.into_response() };
    let identification = fields.get("identification").and_then(|id| id.parse::<RecordId>().ok());
    let result = identification.map_or(Ok(()), |id| site.desk().mark_ballot_given(&id));
    respond_to_form(&site, language, result.map_err(|error| language.translate_error(&error)))
}

async fn post_admitted(
    State(site): State<Arc<PageState>>,
    Path(code): Path<String>,
    Form(fields): Form<Fields>,
) -> Response {
    let Some(language) = parse_language(&code) else { return StatusCode::NOT_FOUND.into_response() };
    let typed = |name| parse_figure(&site, &fields, name, language);
    let counted = typed("own").and_then(|own| Ok([own, typed("other")?]));
    let corrected = |counted| site.desk().correct_admitted(counted).map_err(|error| language.translate_error(&error));
    respond_to_form(&site, language, counted.and_then(corrected))
}

async fn post_setup(
    State(site): State<Arc<PageState>>,
    Path(code): Path<String>,
    Form(fields): Form<Fields>,
) -> Response {
    let Some(language) = parse_language(&code) else { return StatusCode::NOT_FOUND.into_response() };
    respond_to_form(&site, language, setup::sign_form(&site, &fields, language).await)
}

/// Redirects after a successful form submission, or shows the page with the error. It is not used for phase reports.
fn respond_to_form(site: &PageState, language: Language, result: Result<(), String>) -> Response {
    match result {
        Ok(()) => Redirect::to(&format!("/{}/day", language_code(language))).into_response(),
        Err(text) => {
            render_page(site, language, "/day", &render_day(site, language, &Fields::new(), Some((false, text))))
        }
    }
}

async fn post_report(
    State(site): State<Arc<PageState>>,
    Path(code): Path<String>,
    Form(fields): Form<Fields>,
) -> Response {
    let Some(language) = parse_language(&code) else { return StatusCode::NOT_FOUND.into_response() };
    match sign_report(&site, &fields, language).await {
        Ok(signed) => {
            site.notices().signed = Some(signed);
            Redirect::to(&format!("/{}/day", language_code(language))).into_response()
        }
        // Render the form directly with the typed values, so that they can be corrected.
        Err(text) => render_page(&site, language, "/day", &render_day(&site, language, &fields, Some((false, text)))),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn what_nodes_do_not_take_is_told_once_for_each_reason() {
        let refused = |text: &str| DeliveryStage::Refused { code: "unknown-key".to_owned(), text: text.to_owned() };
        let stages =
            [DeliveryStage::NotSent, refused("one"), DeliveryStage::Promised, refused("one"), refused("another")];
        let waiting = stages.map(|stage| PendingRecord { record: RecordId([1; 32]), stage });
        assert!(refusals(waiting.to_vec()).iter().eq(["another", "one"]));
    }

    #[test]
    fn a_kept_report_is_not_called_kept_once_the_ledger_has_judged_it() {
        let outcome_for = |leaf, refusal| {
            let record = RecordId([1; 32]);
            let phase = Phase::Close as u8;
            let report =
                MemberReport { record, phase, at_ms: 1, leaf, refusal, elsewhere: None, about: None, named: None };
            let day = Day { reports: vec![report], ..Day::default() };
            current_outcome(&day, Phase::Close, ReportOutcome::Kept)
        };
        assert_eq!(outcome_for(None, 0), Some((true, ReportOutcome::Kept)));
        assert_eq!(outcome_for(Some(7), 0), None);
        let refusal = Refusal::AlreadyAdmitted;
        assert_eq!(outcome_for(Some(7), refusal.number()), Some((false, ReportOutcome::Refused(refusal))));
        let recorded = ReportOutcome::Recorded(Vec::new());
        assert_eq!(current_outcome(&Day::default(), Phase::Open, recorded.clone()), Some((true, recorded)));
    }
}
