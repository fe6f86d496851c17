//! The closing form. Its signatures also cover the records that must reach the ledger before the closing report: the
//! scanner's counts or its failure, unused mobile boxes, and voters who left without a ballot.

use super::counters::{self, SCANNED};
use super::forms::{ReportForm, form_id};
use super::setup::{self, SCANNER_FAILED};
use super::{EARLY, may_have_late_admissions, warn};
use crate::Day;
use crate::context::format_time_of_day;
use crate::pages::{PageState, desks, scanner};
use crate::storage::ScannerCount;
use maud::{Html, html};
use tamga_ledger::ids::RecordId;
use tamga_ledger::kinds::{Counters, Phase, VoidedBallot};
use tamga_ledger::sign::Signer;
use tamga_web::{FormData, FormField, url};
use tamga_words::{Language, say};

/// The name of the hidden form field that identifies which version of the scanner's counts was displayed. Validation
/// errors about the scanner's counts are attached to this field.
const SCANNER_COUNTS: &str = "scanner_counts";
/// The name of a checkbox shown at an offline station. Members tick it to confirm that the scanner sends its own counts
/// to the ledger.
const SCANNER_SENDS: &str = "scanner_sends";

pub(super) fn render(sheet: &ReportForm<'_>, day: &Day) -> Html {
    let ReportForm { site, language, sent, .. } = *sheet;
    let count = site.desk().context().scanner_count();
    let is_next = count.counts.is_some() || site.desk().context().node_time_ms() >= site.desk().closes_ms();
    sheet.render(
        language.say("Close the polls"),
        is_next,
        &html! {
            p {
                (language.say("After closing time, the polls cannot be reopened. First serve everyone who is waiting \
                     and may still vote."))
            }
            @if let Some(text) = describe_working_desks(site, language) {
                p.waits { (text) " " a href=(url(language, "/desks")) { (language.say("Desks")) } }
            }
            (render_scanner_questions(sheet, &count))
            @if day.is_box_out() { p.waits { (language.say("The mobile box has not been returned yet.")) } }
            (render_uncollected_ballots(sheet, day))
            (counters::render(sheet, count.ballots()))
            (setup::render_questions(site, language, sent))
            (sheet.render_early(language.say("Close the polls ahead of time")))
            @if day.is_offline() && may_have_late_admissions(day) {
                p.waits {
                    (say!(
                        language,
                        "Have a majority of the members sign ({majority} or more). Otherwise, admissions that arrive \
                         after the voting is sealed cannot be counted.",
                        majority = site.protocol_quorum()
                    ))
                }
            }
        },
    )
}

/// Names the desks that may still be admitting voters, if there are any.
fn describe_working_desks(site: &PageState, language: Language) -> Option<String> {
    let working = Some(site.desk().context().room().working_desks()).filter(|working| !working.is_empty())?;
    Some(say!(language, "First stop these desks and read their files: {desks}.", desks = desks::format_list(working)))
}

/// Renders the scanner's counts beside the closing form. By signing that form, the members also confirm the counts.
pub(in crate::pages) fn render_counts_to_sign(site: &PageState, day: &Day, language: Language) -> Html {
    let count = site.desk().context().scanner_count();
    html! {
        @if count.counts.is_some() && !day.is_closed() && site.desk().counting().expects_scanner_counts() {
            section.to-sign {
                input type="hidden" form=(form_id(Phase::Close)) name=(SCANNER_COUNTS) value=(count.version());
                h2 { (language.say("By signing, you also confirm that these are the scanner's counts:")) }
                (scanner::render_counts(site, &count, language))
            }
        }
    }
}

/// Renders the closing form's questions about the scanner's counts.
fn render_scanner_questions(sheet: &ReportForm<'_>, count: &ScannerCount) -> Html {
    let ReportForm { site, language, sent, .. } = *sheet;
    let link = |text: &str| html! { p { a href=(url(language, "/scanner")) { (text) } } };
    let sends = language.say("The scanner sends its counts to the ledger itself.");
    html! {
        @if let Some(error) = sent.error(SCANNER_COUNTS) { p.error tabindex="-1" autofocus { (error) } }
        @if site.desk().counting().expects_scanner_counts() {
            @if count.counts.is_some() {
                (link(language.say("Correct the scanner's counts")))
            } @else {
                (link(language.say("First enter the scanner's counts")))
                @if sent.has(SCANNER_SENDS) || sent.error(SCANNER_SENDS).is_some() {
                    (sheet.field(FormField::checkbox, SCANNER_SENDS, sends))
                }
            }
        }
    }
}

/// Renders the list of admitted voters who have not received a ballot. Members only report at closing time that these
/// voters have left, because a voter might still return and the report cannot be undone.
fn render_uncollected_ballots(sheet: &ReportForm<'_>, day: &Day) -> Html {
    let language = sheet.language;
    let due: Vec<_> = day.due().into_iter().filter_map(|visit| Some((visit, visit.records.last()?))).collect();
    let identifications: Vec<String> = due.iter().map(|(_, identification)| identification.to_string()).collect();
    let printed = language.say("The ballot was printed. It counts as spoiled.");
    html! {
        @if !due.is_empty() {
            p.waits { (say!(language, "Voters admitted who have no ballot yet: {count}", count = due.len())) }
            p {
                (language.say("If one of them did receive a ballot, say so first, under the table of voters. By \
                     signing the closing report, you confirm that the others left without one."))
            }
            input type="hidden" name="left" value=(identifications.join(" "));
            @for (visit, identification) in &due {
                @let name = sheet.site.desk().admission().name_of(visit).map(|name| format!(", {name}")).unwrap_or_default();
                @let label = format!("{}{name}. {printed}", format_time_of_day(visit.at_ms));
                (sheet.field(FormField::checkbox, &format!("printed-{identification}"), &label))
            }
        }
    }
}

/// The records that must be signed before the closing report.
pub(super) struct ClosingRecords {
    /// The voters who left without a ballot.
    left: Vec<(RecordId, VoidedBallot)>,
    scanner: Option<ScannerCount>,
}

impl ClosingRecords {
    /// Checks the closing form, and adds an error for everything that the ledger would flag.
    pub(super) async fn check(
        site: &PageState,
        counters: &Counters,
        day: &Day,
        form: &mut FormData,
        language: Language,
    ) -> Self {
        let desk = site.desk();
        if !desk.unit().is_mobile() && desk.context().is_before_closing_time().await && !form.has(EARLY) {
            let time = format_time_of_day(desk.closes_ms());
            form.reject(
                EARLY,
                say!(language, "The polls close at {time}. An earlier closing is flagged in public.", time),
            );
        }
        if let Some(text) = describe_working_desks(site, language) {
            form.reject("", text);
        }
        if day.is_box_out() {
            warn(form, "", language.say("The mobile box has not been returned yet.").to_owned());
        }
        let left = voters_who_left(form, day);
        counters::check(counters, day, left.len(), form, language);
        setup::require_answers(site, form, language);
        Self { left, scanner: check_scanner(site, counters, form, language).await }
    }

    /// Signs and sends the records that precede the closing report. Stops at the first failure that would cause the
    /// closing report to be flagged.
    pub(super) async fn sign_preceding_records(
        self,
        site: &PageState,
        form: &FormData,
        signers: &[&dyn Signer],
        language: Language,
    ) -> Result<(), String> {
        if let Some(shown) = &self.scanner {
            scanner::sign(site, signers, shown, language).await?;
        }
        setup::sign_answers(site, form, signers, language).await?;
        for (identification, ballot) in self.left {
            // If the ledger refuses this record, the list of reports shows it.
            let signed = site.desk().left_without_ballot(signers, &identification, ballot).await;
            signed.map_err(|error| language.translate_error(&error))?;
        }
        Ok(())
    }
}

/// Checks that the scanner's counts will reach the ledger before the closing report does. The Voting seal cannot be
/// accepted without those counts. Returns the counts if the members have to sign them now.
async fn check_scanner(
    site: &PageState,
    counters: &Counters,
    form: &mut FormData,
    language: Language,
) -> Option<ScannerCount> {
    let desk = site.desk();
    let count = desk.context().scanner_count();
    let compare = |form: &mut FormData, ballots: Option<u64>| {
        if let Some(ballots) = ballots.filter(|ballots| *ballots != u64::from(counters.scanned)) {
            warn(form, SCANNED, say!(language, "Ballots according to the scanner's counts: {ballots}.", ballots));
        }
    };
    if count.is_signed() {
        compare(form, count.ballots());
    }
    if !desk.can_report_scanner_failure() || form.has(SCANNER_FAILED) {
        return None;
    }
    match desk.context().fetch_batches().await {
        Some(batches) if batches.is_complete => compare(form, Some(batches.ballots)),
        Some(batches) if batches.ballots > 0 => form.reject(
            SCANNER_COUNTS,
            language.say(
                "The scanner's last batch is not in the ledger yet. Send it, or report that the scanner has failed.",
            ),
        ),
        _ if count.counts.is_some() => {
            if form.text(SCANNER_COUNTS) != count.version() {
                form.reject(SCANNER_COUNTS, language.say("The scanner's counts have changed. Check them again."));
            }
            compare(form, count.ballots());
            return Some(count);
        }
        None if form.has(SCANNER_SENDS) => {}
        batches => form.reject(
            if batches.is_some() { SCANNER_COUNTS } else { SCANNER_SENDS },
            language.say("The scanner's counts are missing. Enter them, or report that the scanner has failed."),
        ),
    }
    None
}

/// Returns the voters who should be reported as having left without a ballot. They are those on the submitted form who
/// still have no ballot.
fn voters_who_left(form: &FormData, day: &Day) -> Vec<(RecordId, VoidedBallot)> {
    let due = day.due().into_iter().filter_map(|visit| visit.records.last().copied());
    let left = due.filter(|identification| form.text("left").contains(&identification.to_string()));
    let ballot = |identification: RecordId| match form.has(&format!("printed-{identification}")) {
        true => (identification, VoidedBallot::Spoiled),
        false => (identification, VoidedBallot::NotPrinted),
    };
    left.map(ballot).collect()
}
