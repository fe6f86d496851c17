//! The coordinator's overview.

use super::{Page, Visit};
use crate::election::select_title;
use crate::ledger::LedgerView;
use crate::{Coverage, Election, Estimate, FilingPanel, Progress, RunningTotal};
use maud::{Html, html};
use tamga_ledger::parallel::RELIABLE_STATIONS_MIN;
use tamga_ledger::tally::{BaseKind, VoteShares};
use tamga_protocol_form::position_labels;
use tamga_web::{FormData, error_notice, url};
use tamga_words::{Language, say};

/// The most copies that one warning links to, and the most constituencies on one page.
const LINKS_MAX: usize = 12;
const TOTALS_PER_PAGE: usize = 5;

pub(super) fn show(visit: &Visit, form: &FormData, filing: Option<&dyn FilingPanel>) -> Page {
    let language = visit.language;
    let election = visit.inbox.election();
    let progress = visit.inbox.progress()?;
    let Progress { coverage, conflicts, impossible, above_ceiling, .. } = &progress;
    let counted: Vec<_> = progress.totals.iter().filter(|total| total.counted > 0).collect();
    let pages: Vec<_> = counted.chunks(TOTALS_PER_PAGE).collect();
    let shown = form.text("page").parse().ok().and_then(|page: usize| pages.get(page)).or(pages.first());
    let main = html! {
        div #live data-refresh {
            (render_warnings(visit, coverage))
            p #coverage data-confirmed=(coverage.confirmed) data-total=(coverage.total) {
                strong { (describe_coverage(coverage, language)) }
            }
            p #queue { (describe_queue(&progress, language)) }
            @for line in list_details(&progress, language) { p { (line) } }
            (render_copy_links(
                conflicts,
                "conflict",
                language.say("These copies contradict each other, and are not counted until you set one aside:"),
                visit,
            ))
            (render_copy_links(
                impossible,
                "impossible",
                language.say("The figures on these copies do not add up, so they are not counted:"),
                visit,
            ))
            (render_copy_links(
                above_ceiling,
                "above-ceiling",
                language.say("These copies have more ballots than their station can have voters, so they are not counted:"),
                visit,
            ))
            @if let Some(filing) = filing { section #filing { (filing.render(language)) } }
            @if let Some(totals) = shown {
                h2 { (language.say("Running total")) }
                p.hint {
                    (describe_limits(&progress, language))
                    @if let Some(note) = describe_partners(&progress, language) { " " (note) }
                }
                @if pages.len() > 1 {
                    nav aria-label=(language.say("Running total")) {
                        @for (page, totals) in pages.iter().enumerate() {
                            a href=(format!("?page={page}")) { (totals[0].constituency) "…" }
                        }
                    }
                }
                @for total in totals.iter() { (render_total(total, election, language)) }
            }
            (render_coverage_table(&progress, election, language))
        }
    };
    Ok(visit.render("", language.say("Overview"), &main))
}

fn render_warnings(visit: &Visit, coverage: &Coverage) -> Html {
    let language = visit.language;
    let view = LedgerView::read(&visit.inbox);
    let disk = visit.inbox.find_disk_shortage(coverage).map(|(free, needed)| {
        say!(
            language,
            "The disk may fill up: {free} MiB are free, and about {needed} MiB are needed. Free some space now.",
            free = free >> 20,
            needed = needed >> 20
        )
    });
    html! {
        @if let Some(warning) = disk { (error_notice(&warning)) }
        @if !view.unknown.is_empty() {
            p.notice.bad[view.count_undecided() > 0] {
                a href=(url(language, "/records")) { (language.say("Unknown records")) ": " (view.unknown.len()) }
            }
        }
    }
}

pub(super) fn describe_unchecked(count: usize, language: Language) -> String {
    say!(language, "Copies whose photographs wait for a check: {count}", count)
}

fn list_details(progress: &Progress, language: Language) -> impl Iterator<Item = String> {
    let Progress { coverage: Coverage { total, confirmed, from_partners, .. }, unchecked, rehearsals, .. } = *progress;
    let joint = confirmed + from_partners;
    let lines = [
        (from_partners, say!(language, "Together with your partners: {joint} of {total}.", joint, total)),
        (unchecked, describe_unchecked(unchecked, language)),
        (rehearsals, say!(language, "Rehearsal copies, which are not counted: {rehearsals}", rehearsals)),
    ];
    lines.into_iter().filter(|(count, _)| *count > 0).map(|(_, line)| line)
}

/// Describes the coverage and the totals for a terminal.
#[must_use]
pub fn describe_progress(progress: &Progress, election: &Election, language: Language) -> String {
    let mut lines = vec![describe_coverage(&progress.coverage, language), describe_queue(progress, language)];
    lines.extend(list_details(progress, language));
    let left_out = progress.conflicts.len() + progress.impossible.len();
    if left_out > 0 {
        lines.push(say!(language, "Copies left out because they conflict or do not add up: {left_out}", left_out));
    }
    if !progress.above_ceiling.is_empty() {
        let left_out = progress.above_ceiling.len();
        lines.push(say!(language, "Copies left out because they exceed the ceiling: {left_out}", left_out));
    }
    lines.push(describe_limits(progress, language).to_owned());
    lines.extend(describe_partners(progress, language).map(str::to_owned));
    for total in progress.totals.iter().filter(|total| total.counted > 0) {
        lines.push(format!("\n{}", describe_total(total, election, language)));
        for Row { label, votes, share, estimate } in list_rows(total, election, language) {
            let estimate = estimate.map(|(share, margin)| format!("  ({share} {margin})")).unwrap_or_default();
            lines.push(format!("{votes:>10} {share:>9}  {label}{estimate}"));
        }
        lines.extend(total.estimate.iter().flat_map(|estimate| describe_estimate(estimate, language)));
    }
    lines.join("\n")
}

fn describe_coverage(&Coverage { total, received, confirmed, .. }: &Coverage, language: Language) -> String {
    say!(language, "Protocols received: {received} of {total}. Confirmed: {confirmed}.", received, total, confirmed)
}

fn describe_queue(&Progress { typing, disputed, .. }: &Progress, language: Language) -> String {
    say!(language, "Copies waiting for a typist: {typing}. Waiting for a third person: {disputed}.", typing, disputed)
}

fn describe_limits(progress: &Progress, language: Language) -> &'static str {
    match progress.sample {
        Some(_) if progress.totals.iter().all(|total| total.estimate.is_none()) => language.say(
            "The total covers only the confirmed copies, and is not a forecast. An estimate is shown only while most \
             of the sample is counted and the count has not overtaken it.",
        ),
        Some(_) => language.say(
            "The total covers only the confirmed copies, and is not a forecast. The estimate uses only the sample that \
             was drawn in advance.",
        ),
        None => language.say(
            "The total covers only the confirmed copies, and is not a forecast. It has no margin of error, because no \
             sample was drawn in advance.",
        ),
    }
}

fn describe_partners(progress: &Progress, language: Language) -> Option<&'static str> {
    (progress.coverage.from_partners > 0)
        .then(|| language.say("Like the site, the total includes your partners' copies."))
}

fn describe_total(total: &RunningTotal, election: &Election, language: Language) -> String {
    let ballot = election.definition().constituency(total.constituency);
    let title = ballot.map_or("", |ballot| select_title(&ballot.title, language));
    let RunningTotal { counted, protocols, .. } = total;
    say!(language, "{title}. Protocols counted: {counted} of {protocols}.", title, counted, protocols)
}

fn describe_estimate(&Estimate { stations, drawn, .. }: &Estimate, language: Language) -> Vec<String> {
    let basis = say!(language, "Sample stations in the estimate: {stations} of {drawn}.", stations, drawn);
    let missing = language.say("The margin holds only if the missing stations voted like the others.");
    let few = language.say("With so few stations, the real error may be larger than the margin.");
    let warnings = [(stations < drawn, missing), (stations < RELIABLE_STATIONS_MIN, few)];
    let warnings = warnings.into_iter().filter(|(applies, _)| *applies).map(|(_, text)| text.to_owned());
    std::iter::once(basis).chain(warnings).collect()
}

/// One position on a ballot, formatted.
struct Row {
    label: String,
    votes: u64,
    share: String,
    /// The estimated share, and its margin.
    estimate: Option<(String, String)>,
}

fn compute_shares(total: &RunningTotal, election: &Election) -> VoteShares {
    VoteShares::from_copies(election.definition(), total.constituency, &total.votes)
}

fn list_rows(total: &RunningTotal, election: &Election, language: Language) -> Vec<Row> {
    let ballot = election.definition().constituency(total.constituency);
    let labels = ballot.into_iter().flat_map(|ballot| position_labels(election.definition(), ballot, language));
    let shares = compute_shares(total, election);
    let percent = |share: f64| language.share((share * 10_000.0).round() as u32);
    let row = |(position, (label, votes)): (usize, (String, &u64))| {
        let format = |one: &Estimate| {
            Some((percent(*one.shares.get(position)?), format!("± {}", percent(*one.margins.get(position)?))))
        };
        Row {
            label,
            votes: *votes,
            share: shares.get_with_invalid(position).map_or_else(|| "–".to_owned(), |share| language.share(share)),
            estimate: total.estimate.as_ref().and_then(format),
        }
    };
    labels.zip(&total.votes).enumerate().map(row).collect()
}

fn render_total(total: &RunningTotal, election: &Election, language: Language) -> Html {
    let share_heading = match compute_shares(total, election).base().kind {
        BaseKind::ValidBallots => language.say("Share of the valid votes"),
        _ => language.say("Share of all ballots"),
    };
    html! {
        table.totals data-constituency=(total.constituency) {
            caption { (describe_total(total, election, language)) }
            tr {
                th scope="col" { (language.say("Candidate")) }
                th.n scope="col" { (language.say_as("protocol", "Votes")) }
                th.n scope="col" { (share_heading) }
                @if total.estimate.is_some() { th.n scope="col" { (language.say("Estimate, with 95% confidence")) } }
            }
            @for Row { label, votes, share, estimate } in list_rows(total, election, language) {
                tr {
                    td { (label) }
                    td.n.votes { (votes) }
                    td.n { (share) }
                    @if let Some((share, margin)) = estimate { td.n { (share) " " span.margin { (margin) } } }
                }
            }
        }
        @if let Some(estimate) = &total.estimate { p.hint { (describe_estimate(estimate, language).join(" ")) } }
    }
}

fn render_copy_links(copies: &[u32], status: &str, text: &str, visit: &Visit) -> Html {
    let language = visit.language;
    html! {
        @if !copies.is_empty() {
            p.notice.bad {
                (text)
                @for copy in copies.iter().take(LINKS_MAX).filter_map(|id| visit.inbox.copy(*id).ok()) {
                    @let address = url(language, &format!("/copies/{}", copy.id));
                    " " a href=(address) { (visit.describe_unit(copy.station, copy.unit)) } " ·"
                }
                @let address = url(language, &format!("/copies?status={status}"));
                " " a href=(address) { (language.say_as("inbox", "All")) " (" (copies.len()) ")" }
            }
        }
    }
}

fn render_coverage_table(progress: &Progress, election: &Election, language: Language) -> Html {
    let sample = progress.sample.iter().map(|coverage| (language.say("Sample"), coverage));
    let regions = progress.regions.iter().filter_map(|(number, coverage)| {
        Some((select_title(&election.definition().territory(*number)?.title, language), coverage))
    });
    let rows: Vec<_> = sample.chain(regions).collect();
    let has_partners = progress.coverage.from_partners > 0;
    html! {
        @if !rows.is_empty() {
            h2 { (language.say("Coverage")) }
            table.totals {
                tr {
                    td {}
                    th.n scope="col" { (language.say("Protocols")) }
                    th.n scope="col" { (language.say_as("inbox", "Received")) }
                    th.n scope="col" { (language.say_as("inbox", "Confirmed")) }
                    @if has_partners { th.n scope="col" { (language.say("With partners")) } }
                }
                @for (title, Coverage { total, received, confirmed, from_partners }) in rows {
                    tr {
                        th scope="row" { (title) } td.n { (total) } td.n { (received) } td.n { (confirmed) }
                        @if has_partners { td.n { (confirmed + from_partners) } }
                    }
                }
            }
        }
    }
}
