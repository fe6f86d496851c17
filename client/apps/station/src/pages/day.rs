//! The page for the unit's day: its current status, its reports, and conflicts discovered later.

use super::desks::further;
use super::layout::render_page;
use super::protocol::render_extended_embargo;
use super::reports::{
    describe_outcome, phase_name, render_admitted_correction, render_counts_to_sign, render_report_forms, setup,
    sign_report, visitors_label,
};
use super::seats::StationSeats;
use super::{PageState, offline};
use crate::context::{format_date_time, format_time_of_day};
use crate::{Conflict, Day, MemberReport, ReportOutcome};
use axum::Router;
use axum::extract::State;
use axum::response::Response;
use axum::routing::{get, post};
use maud::{Html, html};
use std::collections::BTreeSet;
use std::sync::Arc;
use tamga_device::{DeliveryStage, PendingRecord};
use tamga_labels::names::station_title;
use tamga_ledger::ids::RecordId;
use tamga_ledger::kinds::Phase;
use tamga_ledger::verdict::Refusal;
use tamga_web::{FormData, PageLanguage, error_notice, notice, redirect, url};
use tamga_words::{Language, say};

/// Returns the routes that a further desk has too.
pub(super) fn shared_routes() -> Router<Arc<PageState>> {
    Router::new()
        .route("/{language}/day", get(show).post(post_report))
        .route("/{language}/day/ballot", post(post_ballot_given))
        .route("/{language}/day/file", get(further::download_file))
}

pub(super) fn routes() -> Router<Arc<PageState>> {
    Router::new()
        .route("/{language}/day/admitted", post(post_admitted))
        .route("/{language}/day/allowance", post(post_allowance))
        .route("/{language}/day/setup", post(post_setup))
}

async fn show(State(site): State<Arc<PageState>>, PageLanguage(language): PageLanguage) -> Response {
    let signed = site.notices().signed.clone();
    let signed = signed.and_then(|(kind, outcome)| Some((kind, current_outcome(&site.desk().day(), kind, outcome)?)));
    let status = html! {
        @if let Some((kind, (is_good, outcome))) = signed {
            @let text = describe_outcome(phase_name(kind, language), &outcome, language);
            @if is_good { (notice(&text)) } @else { (error_notice(&text)) }
        }
    };
    render_day(&site, language, &FormData::default(), &status)
}

/// Returns the current outcome of the last signed report, and whether to show it as a success.
///
/// A report that was stored while offline may since have been delivered. If the ledger has accepted such a report, the
/// function returns `None`, because the page already shows it in the list of reports.
fn current_outcome(day: &Day, kind: Phase, outcome: ReportOutcome) -> Option<(bool, ReportOutcome)> {
    if outcome != ReportOutcome::Kept {
        return Some((outcome == ReportOutcome::Recorded(Vec::new()), outcome));
    }
    let kept = |report: &&MemberReport| report.phase == kind as u8 && report.elsewhere != Some(true);
    let kept = day.reports.iter().rev().find(kept)?;
    match (Refusal::from_number(kept.refusal), kept.leaf) {
        (Some(refusal), _) => Some((false, ReportOutcome::Refused(refusal))),
        (None, Some(_)) => None,
        (None, None) => Some((true, ReportOutcome::Kept)),
    }
}

/// Renders the "Election day" page. `form` holds the user's input if it was rejected, and is otherwise empty.
fn render_day(site: &PageState, language: Language, form: &FormData, status: &Html) -> Response {
    if site.desk().context().is_further() {
        return further::render(site, form, language);
    }
    let day = site.desk().day();
    let station = site.desk().station();
    let main = html! {
        h1 { (language.say("Election day")) }
        (status)
        div.columns.day {
            div {
                p {
                    (station_title(&station.title, station.station_kind, language)) ". "
                    (say!(
                        language,
                        "Voting hours: {from} to {until}.",
                        from = format_date_time(station.opens_ms),
                        until = format_date_time(site.desk().closes_ms())
                    ))
                }
                (render_warnings(site, &day, language))
                (offline::render_allowance(site, language))
                (render_balance(site, &day, language))
                @if day.before.is_some() && !day.is_closed() {
                    (render_admitted_correction(site, &day, language, form))
                }
                @if !day.reports.is_empty() { (render_reports(&day, language)) }
                (render_counts_to_sign(site, &day, language))
            }
            div {
                @if day.is_closed() {
                    p { (language.say("The polls are closed. Count the ballots, and then fill in the protocol.")) }
                    p { a.button href=(url(language, "/protocol")) { (language.say("Protocol")) } }
                    (setup::render_form_after_closing(site, language, form))
                    (super::reports::render_repeated_closing(site, &day, language, form))
                }
                (offline::render_allowance_form(site, language, form))
                @if !day.is_closed() || site.desk().can_reopen() { (render_report_forms(site, &day, language, form)) }
            }
        }
    };
    render_page(site, language, "/day", &main)
}

fn render_warnings(site: &PageState, day: &Day, language: Language) -> Html {
    let desk = site.desk();
    let seats = StationSeats::new(desk.context().election(), desk.definition(), desk.unit().station);
    // Refused scanner counts are withheld, and nobody needs to act on that.
    let scanner = desk.context().scanner_count();
    let mut waiting = desk.waiting();
    waiting.retain(|one| !scanner.is_opening(&one.record));
    html! {
        @if let Some(right_ms) = site.desk().right_time_ms() {
            p.waits {
                (say!(
                    language,
                    "This computer's clock is wrong: it shows {wrong}, but the time is {right}. Correct it, because \
                     the times on these pages and on printouts come from it.",
                    wrong = format_date_time(site.desk().now_ms()),
                    right = format_date_time(right_ms)
                ))
            }
        }
        (render_extended_embargo(site, language))
        (super::spare::render_outdated(site, language))
        @if day.is_open() && !desk.context().room().working_desks().is_empty() {
            p { a href=(url(language, "/desks")) { (language.say("The other desks' start codes and files")) } }
        }
        (seats.render_warning(site.members().len(), language))
        @if let Some(text) = elsewhere_notice(day, language) { p.notice { (text) } }
        @if !day.has_begun() && !site.desk().knows_the_ledger() {
            p.waits {
                (language.say("There is no connection yet, so it is not known whether the polls were opened from the \
                     command line or on another computer."))
            }
        }
        (offline::render_disagreements(site, language))
        @for conflict in &day.conflicts { p.conflict { (describe_conflict(conflict, language)) } }
        @for reason in refusals(waiting).into_iter().chain(site.desk().protocol_refusal()) {
            p.conflict {
                (say!(
                    language,
                    "The nodes are rejecting a record saved on this computer. Tell the commission: {reason}",
                    reason = language.translate_error(&reason)
                ))
            }
        }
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

/// Returns a notice if the unit was opened or closed from the command line or from another machine.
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

/// Renders the running totals of admitted voters and issued ballots. They should match the counts from the ballot boxes
/// and the printer.
fn render_balance(site: &PageState, day: &Day, language: Language) -> Html {
    let [own, other] = day.admitted();
    let due = day.due();
    let left = day.without_ballot().iter().sum::<u32>();
    let handed_out = (own + other).saturating_sub(left).saturating_sub(u32::try_from(due.len()).unwrap_or(u32::MAX));
    html! {
        table id="balance" {
            tr { td { (language.say("Voters admitted from this station")) } td.n { (own) } }
            tr { td { (visitors_label(site, language)) } td.n { (other) } }
            tr { td { (language.say("Ballots handed out")) } td.n { (handed_out) } }
            tr { td { (language.say("Ballots not yet handed out")) } td.n { (due.len()) } }
            @if left > 0 { tr { td { (language.say("Voters who left without a ballot")) } td.n { (left) } } }
        }
        (render_due_ballots(site, day, language))
    }
}

/// Asks about each admitted voter who has no ballot yet, as far as the desk knows.
pub(super) fn render_due_ballots(site: &PageState, day: &Day, language: Language) -> Html {
    html! {
        @for visit in day.due() {
            @let time = format_time_of_day(visit.at_ms);
            p.waits {
                @if let Some(name) = site.desk().admission().name_of(visit) { (name) " · " }
                (say!(language, "Admitted at {time}. Was the ballot handed out?", time))
            }
            @if let Some(identification) = visit.records.last() {
                form method="post" action=(url(language, "/day/ballot")) {
                    input type="hidden" name="identification" value=(identification);
                    button.quiet { (language.say("Yes, the voter has it")) }
                }
            }
        }
    }
}

/// Describes a problem with a voter's identification that came to light after the connection was restored. The
/// commission must resolve it.
pub(super) fn describe_conflict(conflict: &Conflict, language: Language) -> String {
    let time = format_date_time(conflict.at_ms);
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
            let reason = refusal.map_or("", |refusal| language.say(refusal.text()));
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

fn render_reports(day: &Day, language: Language) -> Html {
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
                            (_, Some(refusal)) => (language.say(refusal.text())),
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
    PageLanguage(language): PageLanguage,
    mut form: FormData,
) -> Response {
    let identification = form.text("identification").parse::<RecordId>().ok();
    if let Some(Err(error)) = identification.map(|id| site.desk().mark_ballot_given(&id)) {
        form.reject("", language.translate_error(&error));
    }
    respond(&site, language, &form)
}

async fn post_admitted(
    State(site): State<Arc<PageState>>,
    PageLanguage(language): PageLanguage,
    mut form: FormData,
) -> Response {
    if let [Some(own), Some(other)] = ["own", "other"].map(|name| form.number(name, language))
        && let Err(error) = site.desk().correct_admitted([own, other])
    {
        form.reject("", language.translate_error(&error));
    }
    respond(&site, language, &form)
}

async fn post_allowance(
    State(site): State<Arc<PageState>>,
    PageLanguage(language): PageLanguage,
    mut form: FormData,
) -> Response {
    offline::sign_allowance_form(&site, &mut form, language).await;
    respond(&site, language, &form)
}

async fn post_setup(
    State(site): State<Arc<PageState>>,
    PageLanguage(language): PageLanguage,
    mut form: FormData,
) -> Response {
    if let Err(error) = setup::sign_form(&site, &mut form, language).await {
        form.reject("", error);
    }
    respond(&site, language, &form)
}

async fn post_report(
    State(site): State<Arc<PageState>>,
    PageLanguage(language): PageLanguage,
    mut form: FormData,
) -> Response {
    if site.desk().context().is_further() {
        return further::post_step(&site, form, language).await;
    }
    if let Some(signed) = sign_report(&site, &mut form, language).await {
        site.notices().signed = Some(signed);
    }
    respond(&site, language, &form)
}

/// Redirects after a successful submission. Otherwise shows the form again, with its values and its errors.
fn respond(site: &PageState, language: Language, form: &FormData) -> Response {
    match form.has_errors() {
        true => render_day(site, language, form, &form.render_errors(language)),
        false => redirect(language, "/day"),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn node_refusals_are_listed_once_per_reason() {
        let refused = |text: &str| DeliveryStage::Refused { code: "unknown-key".to_owned(), text: text.to_owned() };
        let stages =
            [DeliveryStage::NotSent, refused("one"), DeliveryStage::Promised, refused("one"), refused("another")];
        let waiting = stages.map(|stage| PendingRecord { record: RecordId([1; 32]), stage });
        assert!(refusals(waiting.to_vec()).iter().eq(["another", "one"]));
    }

    #[test]
    fn spooled_report_is_no_longer_shown_as_pending_once_it_has_a_verdict() {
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
