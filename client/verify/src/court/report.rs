//! Lays out a court's report: a one-sheet summary in each language, then the full report in each language.

use super::describe::{section, subject};
use super::documents::{self, CourtDocument};
use super::ledger::{LedgerFindings, list_links};
use super::location::describe_location;
use super::summary::Summary;
use crate::report::html_report::{HtmlReport, ReportLayout};
use crate::report::sheet::{head, languages_from};
use maud::html;
use tamga_labels::parallel::words as parallel;
use tamga_labels::succession::describe_succession;
use tamga_ledger::court::{CourtBundle, Subject, VerifiedCourt};
use tamga_ledger::record::UnitId;
use tamga_words::Language;

/// The CSS for the summary sheets. When printed, a summary uses a font small enough to fit on one A4 page.
pub(super) const SUMMARY_STYLE: &str = concat!(
    tamga_labels::accounts_css!(),
    "\
.status{font-size:1.15em;font-weight:bold;padding:.5em .7em;border:2px solid #555;border-left-width:10px}\
.status.annulled{border-color:#a11}\
.summary h2{margin:1em 0 .3em}.summary li{overflow-wrap:anywhere}\
.counts{margin:.3em 0;font-size:.85em}.counts caption{text-align:left;font-style:italic}\
.counts td,.counts th{padding:.1em .4em;text-align:right;font-variant-numeric:tabular-nums}\
.counts th[scope=row]{text-align:left;font-weight:normal;background:none;overflow-wrap:anywhere}\
.summary .accounts{font-size:.9em}.summary .accounts tr>*{padding-block:.05em}\
.thumbnail{display:block;margin-top:1em}.thumbnail img{display:block;max-width:100%;max-height:4.5cm}\
.outcome li:first-child{font-weight:bold}\
figure{margin:1rem 0;break-inside:avoid}figure img{max-width:100%;max-height:24cm;border:1px solid #999}\
#documents li{overflow-wrap:anywhere}\
.sources{font-size:.9em}.sources ul{list-style:none;padding:0}\
@media print,(min-width:44rem){.columns{display:grid;grid-template-columns:4fr 3fr;gap:0 1.5em}}\
@media print{.summary{font-size:8.5pt;line-height:1.15;border:0;padding:0}.summary h1{font-size:14pt;margin:0}\
.summary h2{font-size:10pt;margin:.5em 0 .2em}.summary .election{font-size:10pt}\
.summary p,.summary ul,.summary li{margin:.2em 0}.summary .trial{padding:.1em .5em}\
.counts{font-size:.95em}.onward{display:none}}@page{margin:12mm 16mm}"
);

/// Renders a verified court bundle as one HTML page in three languages, without scripts, images or external resources.
#[must_use]
pub fn court_page(bundle: &CourtBundle, verified: &VerifiedCourt) -> HtmlReport {
    court_report(bundle, verified, None, Language::Ky)
}

/// Like [`court_page`], but adds the findings from an audit of the whole ledger. `first` selects the language in which
/// the summary appears first.
#[must_use]
pub fn court_report(
    bundle: &CourtBundle,
    verified: &VerifiedCourt,
    ledger: Option<&LedgerFindings>,
    first: Language,
) -> HtmlReport {
    court_report_with_documents(bundle, verified, ledger, &[], first)
}

/// Like [`court_report`], with the bundle's documents embedded at the end.
#[must_use]
pub fn court_report_with_documents(
    bundle: &CourtBundle,
    verified: &VerifiedCourt,
    ledger: Option<&LedgerFindings>,
    documents: &[CourtDocument<'_>],
    first: Language,
) -> HtmlReport {
    let scan = |language| match bundle.subject {
        Subject::Station(station) => {
            let unit = ledger.and_then(LedgerFindings::most_doubtful_unit).map(|one| one.unit);
            documents::render_thumbnail(documents, unit.unwrap_or(UnitId { station, unit: 1 }), language)
        }
        _ => html! {},
    };
    let documents = documents::render(documents, first);
    let election = verified.trust.election();
    let mut title = subject(&bundle.subject, &verified.definition, first);
    if election.is_unofficial() {
        title = format!("{}: {title}", parallel::label(first));
    }
    let links = list_links(verified, ledger);
    let linked = |language: Language| {
        html! { @for line in describe_succession(election, &links, language) { p { (line) } } }
    };
    let summarise =
        |(language, code, _)| Some((language, code, Summary::new(&bundle.subject, verified, ledger, language)?));
    let Some(summaries) = languages_from(first).into_iter().map(summarise).collect::<Option<Vec<_>>>() else {
        let layout = ReportLayout::new(&title, Language::Ky, SUMMARY_STYLE);
        return HtmlReport::new(&layout, |language| section(bundle, verified, &linked(language), language), documents);
    };
    let first_sheet = |language: Language| {
        html! {
            @let title = subject(&bundle.subject, &verified.definition, language);
            (head(&title, &parallel::title(election), election.real.is_false(), language))
            @if let Some(place) = describe_location(&bundle.subject, &verified.definition, language) { p { (place) } }
            @for (.., summary) in summaries.iter().filter(|(own, ..)| *own == language) {
                (summary.first_sheet(&scan(language), language))
            }
            p.onward { a href={ "#full-" (language.code()) } { (language.say("Full report")) } }
        }
    };
    let rest = html! {
        @for (language, code, summary) in &summaries {
            section id={ "full-" (code) } lang=(code) {
                @let findings = html! { (linked(*language)) (summary.continuation(*language)) };
                (section(bundle, verified, &findings, *language))
            }
        }
        (documents)
    };
    HtmlReport::new(&ReportLayout::new(&title, first, SUMMARY_STYLE).with_summaries(), first_sheet, rest)
}

/// Renders the first sheet of [`court_report`] as plain text. Returns `None` for a bundle of individual records.
#[must_use]
pub fn court_summary(
    bundle: &CourtBundle,
    verified: &VerifiedCourt,
    ledger: Option<&LedgerFindings>,
    language: Language,
) -> Option<String> {
    Summary::new(&bundle.subject, verified, ledger, language).map(|summary| summary.text())
}
