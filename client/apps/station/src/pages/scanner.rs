//! The page for the ballot scanner's final counts, which members type from its printout or read from its file.

use super::figures::{protocol_form, sheet};
use super::layout::render_page;
use super::{PageState, members};
use crate::count::WithheldReason;
use crate::storage::ScannerCount;
use axum::Router;
use axum::extract::State;
use axum::response::Response;
use axum::routing::get;
use maud::{Html, html};
use std::sync::Arc;
use tamga_author::counting::CountsByConstituency;
use tamga_author::paper_protocol::{Field, Figures};
use tamga_import::counts::import_counts;
use tamga_import::page::{TableField, is_check, render_check_button, render_reading};
use tamga_ledger::sign::Signer;
use tamga_protocol_form::{Prefill, other_constituency_numbers, render_table};
use tamga_web::{FormData, FormField, PageLanguage, error_notice, notice, redirect, url};
use tamga_words::{Language, say};

static FILE: TableField = TableField::new("file");

pub(super) fn routes() -> Router<Arc<PageState>> {
    Router::new().route("/{language}/scanner", get(show).post(post_step))
}

async fn show(State(site): State<Arc<PageState>>, PageLanguage(language): PageLanguage, query: FormData) -> Response {
    render(&site, &query, language)
}

fn render(site: &PageState, form: &FormData, language: Language) -> Response {
    let desk = site.desk();
    let count = desk.context().scanner_count();
    let is_expected = desk.counting().expects_scanner_counts();
    let main = html! {
        h1 { (language.say("The scanner's counts")) }
        (form.render_errors(language))
        @if let Some(reason) = count.rejection() { (error_notice(&describe_rejection(reason, language))) }
        (render_withholding(site, language))
        @if count.counts.is_some() && (is_expected || count.is_signed()) {
            div.columns {
                div { (render_counts(site, &count, language)) }
                div { (render_next_step(site, &count, form, language)) }
            }
        }
        @if is_expected && count.counts.is_some() {
            details open[!form.is_empty() && form.text("step") != "sign"] {
                summary { (language.say("Correct the scanner's counts")) }
                (render_entry(site, &count, form, language))
            }
        } @else if is_expected {
            p { (language.say("When the last voter has voted, print the scanner's report and enter it here. Then close \
                 the polls.")) }
            (render_entry(site, &count, form, language))
        } @else if !count.is_signed() {
            p { (explain_no_entry(site, language)) }
        }
    };
    render_page(site, language, "/scanner", &main)
}

fn explain_no_entry(site: &PageState, language: Language) -> &'static str {
    let day = site.desk().day();
    if !site.desk().has_scanner() {
        language.say("There is no scanner here. Only the hand count is needed.")
    } else if !day.has_begun() {
        language.say("The polls are not open yet.")
    } else if day.has_scanner_failed(site.desk().unit()) {
        language.say("The members have reported that the scanner failed. Only the hand count is needed.")
    } else {
        language.say("The scanner sends its counts to the ledger itself.")
    }
}

/// Renders the reason why the scanner's counts are not published, if they are withheld.
pub(super) fn render_withholding(site: &PageState, language: Language) -> Html {
    match site.desk().counting().scanner_withholding() {
        None => html! {},
        Some(WithheldReason::UntilHandProtocol) => notice(
            language
                .say("The scanner may have missed ballots, so its counts wait until the protocol is in the ledger."),
        ),
        Some(WithheldReason::MayIncludeBox) => {
            notice(language.say(
                "The scanner's counts may include a mobile box, so they wait until the protocol is in the ledger.",
            ))
        }
        Some(WithheldReason::WhileProtocolStands) if site.desk().context().scanner_count().notice.is_some() => {
            notice(language.say(
                "The scanner's counts are not published, to keep a few ballots secret. But they contradict the hand \
                 count, and the ledger is told that much. Check the protocol against the ballots.",
            ))
        }
        Some(WithheldReason::WhileProtocolStands) => notice(language.say(
            "The scanner's counts are not published, because comparing them with the hand count could reveal how a \
             few people voted.",
        )),
    }
}

pub(super) fn describe_rejection(reason: &str, language: Language) -> String {
    say!(
        language,
        "The scanner's counts were rejected: {reason}",
        reason = language.translate_error(language.say(reason))
    )
}

/// Renders the scanner counts that were entered, with a warning wherever they exceed the number of ballots issued.
pub(super) fn render_counts(site: &PageState, count: &ScannerCount, language: Language) -> Html {
    let figures = to_figures(count);
    let numbers: Vec<u32> = figures.keys().map(|field| field.constituency).collect();
    let groups = site.desk().sheet(None, &numbers).map(|sheet| protocol_form(site, &sheet, language).vote_groups());
    let issued = site.desk().counting().handed_out();
    html! {
        @for group in groups.unwrap_or_default() {
            (render_table(&group, &figures, language))
            @let counted = group.fields.iter().filter_map(|(field,
                _)| figures.get(field)).map(|one| u64::from(*one)).sum::<u64>();
            @let limit = issued.as_ref().map(|issued| issued.at_most(group.constituency));
            @if let Some(handed_out) = limit.filter(|limit| counted > u64::from(*limit)) {
                p.waits {
                    (say!(language, "Ballots counted: {counted}; handed out here: {handed_out}.", counted, handed_out))
                }
            }
        }
    }
}

fn to_figures(count: &ScannerCount) -> Figures {
    let mut figures = Figures::new();
    for (&constituency, counts) in count.counts.iter().flatten() {
        let figure = |(place, count): (u32, &u64)| Some((Field { constituency, place }, u32::try_from(*count).ok()?));
        figures.extend((0..).zip(counts).filter_map(figure));
    }
    figures
}

fn render_next_step(site: &PageState, count: &ScannerCount, form: &FormData, language: Language) -> Html {
    html! {
        @if count.is_signed() && count.rejection().is_none() {
            (notice(language.say("The members have signed these counts.")))
        } @else if site.desk().day().is_closed() {
            form method="post" action=(url(language, "/scanner")) autocomplete="off" {
                input type="hidden" name="step" value="sign";
                input type="hidden" name="version" value=(count.version());
                (members::render_signature_fields(site, language, "scanner", form))
                button { (language.say("Sign these figures")) }
            }
        } @else {
            (notice(language.say("The counts are saved. Compare them with the scanner's report. The members sign them \
                 when they close the polls.")))
            a.button id="next" href=(url(language, "/day")) { (language.say("Close the polls")) }
        }
    }
}

fn render_entry(site: &PageState, count: &ScannerCount, form: &FormData, language: Language) -> Html {
    let action = url(language, "/scanner");
    let Some(sheet) = sheet(site, form) else { return html! {} };
    let protocol = protocol_form(site, &sheet, language);
    let groups = protocol.vote_groups();
    let focus = groups.first().map(|group| Field { constituency: group.constituency, place: 0 });
    let prefill = Prefill { figures: to_figures(count), ..Prefill::with_focus(focus) };
    let file = FormField::file("file", language.say("Or read the scanner's file"))
        .hint(language.say("A table with the columns: batch, constituency, each candidate, against all, invalid."))
        .state(form);
    let reading = site.notices().scanner_reading.as_ref().map(|reading| render_reading(reading, language));
    html! {
        div.columns {
            form method="post" action=(action) autocomplete="off" data-figures {
                input type="hidden" name="step" value="type";
                input type="hidden" name="also" value=(other_constituency_numbers(&sheet));
                (protocol.render_groups(&groups, &prefill, form))
                (FormField::number("total", language.say("Total ballots, as the scanner's report states")).state(form))
                button { (language.say("Save the counts")) }
            }
            div {
                form method="post" action=(action) enctype="multipart/form-data" {
                    input type="hidden" name="step" value="file";
                    (FILE.render(file, form, language))
                    button.quiet id="upload" { (language.say("Read the file")) }
                    " " (render_check_button(language))
                    @if let Some(reading) = reading { (reading) }
                }
                @if site.desk().definition().constituencies().len() > 1 {
                    form method="get" action=(action) autocomplete="off" {
                        p {
                            (language.say("If the scanner's report has other constituencies, add them before you \
                                 type:"))
                        }
                        (FormField::number("also", language.say("Constituency numbers, separated by spaces"))
                            .value(other_constituency_numbers(&sheet)))
                        button.quiet { (language.say("Add these constituencies")) }
                    }
                }
            }
        }
    }
}

async fn post_step(
    State(site): State<Arc<PageState>>,
    PageLanguage(language): PageLanguage,
    mut form: FormData,
) -> Response {
    site.notices().scanner_reading = None;
    let (field, counts) = match form.text("step") {
        "sign" => {
            sign_after_closing(&site, &mut form, language).await;
            ("", None)
        }
        "file" => ("file", read_file(&site, &mut form, language)),
        _ => ("", read_typed(&site, &mut form, language)),
    };
    if let Some(Err(error)) = counts.map(|counts| site.desk().counting().enter_scanner_counts(counts)) {
        form.reject(field, language.translate_error(&error));
    }
    if form.has_errors() || is_check(&form) { render(&site, &form, language) } else { redirect(language, "/scanner") }
}

/// Parses the scanner's counts as typed by the members. There is no double entry, so typos are caught by checking the
/// sum against the total that the scanner printed.
fn read_typed(site: &PageState, form: &mut FormData, language: Language) -> Option<CountsByConstituency> {
    let protocol = protocol_form(site, &sheet(site, form)?, language);
    let figures = protocol.parse(&protocol.vote_groups(), form);
    let total = form.number("total", language)?;
    let sum: u64 = figures.values().map(|figure| u64::from(*figure)).sum();
    if sum != u64::from(total) && !form.has_errors() {
        form.reject("total", say!(language, "The figures above add up to {sum}. Compare each with the report.", sum));
    }
    let mut counts = CountsByConstituency::new();
    for (field, figure) in figures {
        counts.entry(field.constituency).or_default().push(u64::from(figure));
    }
    (!form.has_errors()).then_some(counts)
}

/// Parses the uploaded file of scanner counts, and adds up the counts of all its ballot batches.
fn read_file(site: &PageState, form: &mut FormData, language: Language) -> Option<CountsByConstituency> {
    let (disk, saved) = site.desk().context().locate_scanner_columns();
    let input = FILE.read(form, &*disk, &saved, language)?;
    let batches = match import_counts(&input.bytes, &input, site.desk().definition()) {
        Ok(batches) if batches.is_empty() => Err(language.say("The file has no counts.").to_owned()),
        Ok(batches) => Ok(batches),
        Err(errors) => {
            let errors: Vec<String> = errors.iter().map(|error| language.translate_error(&error.to_string())).collect();
            Err(errors.join("; "))
        }
    };
    let batches = batches.map_err(|error| FILE.reject(form, &input, &error, language)).ok()?;
    if is_check(form) {
        return None;
    }
    FILE.finish(form, &input, &*disk, &saved, language)?;
    site.notices().scanner_reading = Some(input.reading());
    let mut totals = CountsByConstituency::new();
    for (constituency, counts) in batches.into_values().flatten() {
        let total = totals.entry(constituency).or_insert_with(|| vec![0; counts.len()]);
        total.iter_mut().zip(counts).for_each(|(total, count)| *total = total.saturating_add(count));
    }
    Some(totals)
}

async fn sign_after_closing(site: &PageState, form: &mut FormData, language: Language) {
    let shown = site.desk().context().scanner_count();
    if form.text("version") != shown.version() {
        return form.reject("", language.say("The scanner's counts have changed. Check them again."));
    }
    let Some(keys) = members::unlock(site, form, language) else { return };
    let signers: Vec<&dyn Signer> = keys.iter().map(|(_, key)| key.signer()).collect();
    if let Err(error) = sign(site, &signers, &shown, language).await {
        form.reject("", error);
    }
}

/// Signs and sends the scanner counts that the members reviewed. Fails if the counts have since changed or the ledger
/// rejects them.
pub(super) async fn sign(
    site: &PageState,
    signers: &[&dyn Signer],
    shown: &ScannerCount,
    language: Language,
) -> Result<(), String> {
    site.desk()
        .counting()
        .sign_scanner_counts(signers, shown)
        .await
        .map_err(|error| language.translate_error(&error))?;
    let count = site.desk().context().scanner_count();
    match count.rejection() {
        _ if count.is_signed() => Ok(()),
        Some(reason) => Err(describe_rejection(reason, language)),
        None => Err(language.say("The scanner's counts have changed. Check them again.").to_owned()),
    }
}
