//! Lays out the report on papers: a first sheet in each language, then the details in each language, then the pictures.

use super::Exhibit;
use super::outcome::{Effect, OutcomeTable, format_votes, name_constituency};
use crate::court::describe::Signers;
use crate::court::documents::{self, CourtDocument, read_documents, render_file, render_picture};
use crate::court::report::SUMMARY_STYLE;
use crate::report::html_report::{HtmlReport, ReportLayout};
use crate::report::sheet::{head, languages_from, local_time, signers_table};
use maud::{Html, html};
use std::fmt::Write as _;
use tamga_labels::ballot;
use tamga_labels::parallel::words::{choice, title};
use tamga_labels::zone::Zone;
use tamga_words::{Language, say};

/// The number of outcome tables, and of pictures, that fit on the first sheet.
const FIRST_SHEET_MAX: usize = 2;

/// A file that the report was made from.
#[derive(Debug)]
pub struct ExhibitFile {
    /// The file's name, without its folder.
    pub name: String,
    /// The file's SHA-256 digest, in hexadecimal.
    pub sha256: String,
    /// The content to embed in the report: a table's own bytes, or a picture's pages without their metadata.
    pub pages: Vec<Vec<u8>>,
}

/// The inputs with which the other party gets the same report.
#[derive(Debug)]
pub struct ExhibitInputs {
    /// The table with the papers' figures.
    pub table: ExhibitFile,
    /// The photographs or scans of the papers.
    pub pictures: Vec<ExhibitFile>,
    /// The command that makes the report from these files.
    pub command: String,
}

/// The data that all languages of one report share.
struct Report<'a> {
    exhibit: &'a Exhibit<'a>,
    inputs: &'a ExhibitInputs,
    scans: Vec<CourtDocument<'a>>,
    signers: Option<Signers<'a>>,
    /// Whether the table has hidden votes. It is then only named, because they could be guessed from its digest.
    is_table_secret: bool,
    /// The pictures to print. There are none if one may show hidden votes.
    pictures: &'a [ExhibitFile],
}

impl Exhibit<'_> {
    /// Renders the report as one HTML page in three languages, starting with `first`.
    #[must_use]
    pub fn render_report(&self, inputs: &ExhibitInputs, first: Language) -> HtmlReport {
        let records = self.records.as_ref();
        let report = Report {
            exhibit: self,
            inputs,
            scans: records.and_then(|records| read_documents(records, &self.scans).ok()).unwrap_or_default(),
            signers: records.map(Signers::new),
            is_table_secret: self.papers.iter().any(|paper| paper.has_hidden_votes),
            pictures: if self.papers.iter().any(|paper| paper.is_picture_secret) { &[] } else { &inputs.pictures },
        };
        let rest = html! {
            @for (language, code, _) in languages_from(first) {
                section id={ "full-" (code) } lang=(code) { (report.render_details(language)) }
            }
            @if !report.is_table_secret { (report.render_inputs(first)) }
            (documents::render(&report.scans, first))
        };
        let layout = ReportLayout::new(first.say("Paper protocols compared with the ledger"), first, SUMMARY_STYLE);
        HtmlReport::new(&layout.with_summaries(), |language| report.render_first_sheet(language), rest)
    }

    /// Describes the outcome under each supposition as plain text.
    #[must_use]
    pub fn describe_outcomes(&self, language: Language) -> String {
        let mut text = format!("{}\n", self.outcomes.headline(language));
        for table in self.outcomes.describe(self.state.definition(), language) {
            text.extend(table.title.map(|title| title + "\n"));
            for [supposition, outcome, seats] in table.rows {
                let _ = writeln!(text, "  {supposition}. {outcome}");
                if !seats.is_empty() {
                    let _ = writeln!(text, "    {}: {seats}", language.say("Seats that change"));
                }
            }
        }
        text.replace('\u{a0}', " ")
    }
}

impl Report<'_> {
    fn render_head(&self, language: Language) -> Html {
        let election = self.exhibit.ledger.trust.election();
        head(
            language.say("Paper protocols compared with the ledger"),
            &title(election),
            election.real.is_false(),
            language,
        )
    }

    fn render_first_sheet(&self, language: Language) -> Html {
        let Exhibit { papers, outcomes, state, .. } = self.exhibit;
        let tables = outcomes.describe(state.definition(), language);
        let more = tables.len().saturating_sub(FIRST_SHEET_MAX);
        // Nothing says which paper a picture shows, so pictures only appear beside the figures of a single paper.
        let own = self.pictures.iter().filter(|_| papers.len() == 1);
        let own = own.filter_map(|file| Some((&file.name, file.pages.first()?))).take(FIRST_SHEET_MAX);
        html! {
            (self.render_head(language))
            p.status.annulled[outcomes.effect == Effect::Changes] { (outcomes.headline(language)) }
            @for table in tables.iter().take(FIRST_SHEET_MAX) { (render_outcome(table, language)) }
            @if more > 0 { p { em { (say!(language, "More in the full report: {count}.", count = more)) } } }
            @if let Some(paper) = papers.first() {
                @let pictures = html! {
                    @for (name, page) in own { (render_picture(page, &format!("{}: {name}", language.say("Presented paper")))) }
                    (self.exhibit.render_scans(paper, &self.scans, language))
                };
                (self.exhibit.render_comparison(paper, self.signers.as_ref(), &pictures, language))
            }
            @if papers.len() > 1 {
                p { em { (say!(language, "Further papers in the full report: {count}.", count = papers.len() - 1)) } }
            }
            div.sources { (self.render_basis(language)) }
            p.onward { a href={ "#full-" (language.code()) } { (language.say("Full report")) } }
        }
    }

    /// Separates what is proven from what is only stated, and names the inputs.
    fn render_basis(&self, language: Language) -> Html {
        let Exhibit { state, ledger, .. } = self.exhibit;
        let zone = Zone::new(state.definition());
        let proven = say!(
            language,
            "The ledger's figures, times and signers, and the published result. The whole ledger was audited (size \
             {size}, last entry {time}).",
            size = state.size(),
            time = local_time(zone, state.time_ms())
        );
        let stated = language.say(
            "The paper figures and the pictures come from whoever presents them. The outcome that follows from them \
             is computed by the election's own counting rule.",
        );
        let undecided = language.say(
            "Whether a paper is genuine, was read correctly, or matches the ballots. Only the signed original or a \
             recount can show that.",
        );
        let ExhibitInputs { table, pictures, command } = self.inputs;
        html! {
            h2 { (language.say("Basis of this summary")) }
            ul {
                li { strong { (language.say("Proven.")) } " " (proven) " " (zone.describe(language)) }
                li { strong { (language.say("Only stated.")) } " " (stated) }
                li { strong { (language.say("Cannot be decided here.")) } " " (undecided) }
            }
            h2 { (language.say("Inputs")) }
            ul {
                li { (language.say("Checkpoint")) " " (ledger.size()) ": SHA-256 " code { (ledger.checkpoint.checkpoint().roots.sha256.to_base64()) } }
                @if self.is_table_secret {
                    li { (table.name) ": " (language.say("its digest is left out, because hidden votes could be guessed from it")) }
                } @else { li { (table.name) ": SHA-256 " code { (table.sha256) } } }
                @for file in pictures.iter().take(FIRST_SHEET_MAX) { li { (file.name) ": SHA-256 " code { (file.sha256) } } }
                @if pictures.len() > FIRST_SHEET_MAX {
                    li { em { (say!(language, "More in the full report: {count}.", count = pictures.len() - FIRST_SHEET_MAX)) } }
                }
                @if self.pictures.len() < pictures.len() {
                    li { (language.say("The pictures are not printed, because they may show hidden votes.")) }
                }
                li {
                    (language.say("The other party gets the same report from these files and a copy of the ledger at this checkpoint:"))
                    " " code { (command) }
                }
            }
        }
    }

    fn render_details(&self, language: Language) -> Html {
        let Exhibit { papers, outcomes, state, ledger, .. } = self.exhibit;
        let definition = state.definition();
        html! {
            (self.render_head(language))
            @for table in outcomes.describe(definition, language).iter().skip(FIRST_SHEET_MAX) { (render_outcome(table, language)) }
            @for (known, contest) in outcomes.affected(definition) {
                h2 {
                    (language.say("Votes"))
                    @if let Some(name) = name_constituency(definition, known, language) { ": " (name) }
                }
                table.counts {
                    tr { td {} @for label in outcomes.label_suppositions(language) { th scope="col" { (label) } } }
                    @for place in (0..known.positions()).filter(|place| ballot::is_listed(definition, known, *place)) {
                        tr {
                            th scope="row" { (choice(definition, known.number, place, language)) }
                            @for result in contest.results() { td { (format_votes(result, place, language)) } }
                        }
                    }
                }
            }
            @for paper in papers.iter().skip(1) {
                div.paper { (self.exhibit.render_comparison(paper, self.signers.as_ref(), &html! {}, language)) }
            }
            @if self.inputs.pictures.len() > FIRST_SHEET_MAX {
                h2 { (language.say("Inputs")) }
                ul { @for file in &self.inputs.pictures { li { (file.name) ": SHA-256 " code { (file.sha256) } } } }
            }
            h2 { (language.say("Who signed")) }
            (signers_table(&ledger.checkpoint, &ledger.trust, Zone::new(definition), language))
        }
    }

    /// Embeds the table and the pictures once, under headings in all three languages.
    fn render_inputs(&self, first: Language) -> Html {
        html! {
            section id="inputs" {
                h1 { (languages_from(first).map(|(language, ..)| language.say("Presented paper")).join(" · ")) }
                @for file in [&self.inputs.table].into_iter().chain(self.pictures) {
                    @for page in &file.pages {
                        figure {
                            (render_file(page, &file.name, first))
                            figcaption.detail { (file.name) ": SHA-256 " code { (file.sha256) } }
                        }
                    }
                }
            }
        }
    }
}

fn render_outcome(table: &OutcomeTable, language: Language) -> Html {
    html! {
        table.suppositions {
            tr {
                @if let Some(title) = &table.title { th scope="col" { (title) } } @else { td {} }
                th scope="col" { (language.say("Outcome")) }
                th scope="col" { (language.say("Seats that change")) }
            }
            @for [supposition, outcome, seats] in &table.rows {
                tr { th scope="row" { (supposition) } td { (outcome) } td { (seats) } }
            }
        }
    }
}
