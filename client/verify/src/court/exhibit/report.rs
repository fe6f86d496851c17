//! Lays out the report on papers, in one language: a first sheet, the details if there are any, and then the pictures.
//!
//! The report shows nothing that a later copy of the ledger could change, such as the latest cosignatures. The other
//! party must get the same bytes.

use super::Exhibit;
use super::outcome::{ContestOutcomes, Effect};
use super::wording::{OutcomeTable, format_votes, name_constituency};
use crate::court::describe::Signers;
use crate::court::documents::{self, CourtDocument, read_documents, render_file, render_picture};
use crate::court::report::SUMMARY_STYLE;
use crate::report::html_report::{HtmlReport, ReportLayout};
use crate::report::sheet::{head, local_time};
use maud::{Html, html};
use tamga_labels::ballot;
use tamga_labels::parallel::words::{choice, title};
use tamga_labels::zone::Zone;
use tamga_ledger::kinds::Constituency;
use tamga_words::{Language, say};

/// The number of outcome tables, and of pictures, that fit on the first sheet.
const FIRST_SHEET_MAX: usize = 2;
/// The number of columns of totals that fit beside the candidates' names.
const TOTALS_COLUMNS_MAX: usize = 4;

const STYLE: &str = "\
.status ul{font-size:.87em;font-weight:normal}\
.suppositions{margin:.4em 0}.suppositions tr>*{padding:.15em .4em}\
.suppositions [scope=row]{width:28%;background:none}.suppositions tr:nth-child(n+3):not(:last-child) td{font-weight:bold}\
.counts th[scope=row]{overflow-wrap:break-word}.counts td{white-space:nowrap}\
.totals{table-layout:fixed}.totals tr>:first-child{width:31%}\
.pictures{display:flex;flex-wrap:wrap;align-content:start;gap:0 .6em}.pictures .thumbnail{flex:1 1 45%;margin:.3em 0;overflow-wrap:anywhere}\
.pictures .thumbnail img{max-height:6cm;border:1px solid #999}.paper,.suppositions,.totals{break-inside:avoid}\
.sources li:last-child code{display:block;word-break:normal}\
figure img{display:block;max-height:22cm}\
@page{margin-bottom:16mm;@bottom-center{content:counter(page) ' / ' counter(pages);font:9pt serif}}";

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
    /// The arguments of `tamga protocols compare` that name these files and say how to read them, quoted for a shell.
    pub arguments: String,
}

/// The data that the parts of one report share.
struct Report<'a> {
    exhibit: &'a Exhibit<'a>,
    inputs: &'a ExhibitInputs,
    language: Language,
    tables: Vec<OutcomeTable>,
    scans: Vec<CourtDocument<'a>>,
    signers: Option<Signers<'a>>,
    /// Whether the table has hidden votes. It is then only named, because they could be guessed from its digest.
    is_table_secret: bool,
    /// The pictures to print. There are none if one may show hidden votes.
    pictures: &'a [ExhibitFile],
}

impl Exhibit<'_> {
    /// Renders the report as one HTML page.
    #[must_use]
    pub fn render_report(&self, inputs: &ExhibitInputs, language: Language) -> HtmlReport {
        let records = self.records.as_ref();
        let report = Report {
            exhibit: self,
            inputs,
            language,
            tables: self.tabulate_outcomes(language),
            scans: records.and_then(|records| read_documents(records, &self.scans).ok()).unwrap_or_default(),
            signers: records.map(Signers::new),
            is_table_secret: self.papers.iter().any(|paper| paper.has_hidden_votes),
            pictures: if self.papers.iter().any(|paper| paper.is_picture_secret) { &[] } else { &inputs.pictures },
        };
        let rest = html! {
            (report.render_details())
            (report.render_pictures())
            (documents::render_in(&report.scans, &[language]))
        };
        let style = [SUMMARY_STYLE, STYLE].concat();
        let layout = ReportLayout::new(language.say("Paper protocols compared with the ledger"), language, &style);
        HtmlReport::new(&layout.with_summaries().with_one_language(), |_| report.render_first_sheet(), rest)
    }
}

impl Report<'_> {
    fn render_first_sheet(&self) -> Html {
        let Self { exhibit, language, .. } = *self;
        let Exhibit { papers, outcomes, state, ledger, .. } = exhibit;
        let definition = state.definition();
        let election = ledger.trust.election();
        let opens_ms = definition.stations().values().map(|station| station.opens_ms);
        // Stations abroad may close on the next day, and a few open early, so the middle one gives the date.
        let mut opens_ms: Vec<u64> = opens_ms.collect();
        opens_ms.sort_unstable();
        let date = opens_ms.get(opens_ms.len() / 2).map(|ms| Zone::new(definition).local(*ms).dotted_date());
        let impossibilities = exhibit.list_impossibilities(language);
        let more = self.tables.len().saturating_sub(FIRST_SHEET_MAX);
        // Nothing says which paper a picture shows, so pictures only appear beside the figures of a single unit.
        let has_one_unit = papers.windows(2).all(|pair| pair[0].unit() == pair[1].unit());
        let own = self.pictures.iter().filter(|_| has_one_unit);
        let own = own.filter_map(|file| Some((&file.name, file.pages.first()?))).take(FIRST_SHEET_MAX);
        html! {
            @let name = language.say("Paper protocols compared with the ledger");
            (head(name, &title(election), election.real.is_false(), language))
            @if let Some(date) = date { p { (language.say("Election day")) ": " (date) } }
            div.status.annulled[matches!(outcomes.effect, Effect::Changes | Effect::Impossible)] {
                (exhibit.headline(language))
                @if !impossibilities.is_empty() { ul { @for line in &impossibilities { li { (line) } } } }
            }
            @for table in self.tables.iter().take(FIRST_SHEET_MAX) { (render_outcome(table, language)) }
            @if more > 0 { p { em { (say!(language, "More in the full report: {count}.", count = more)) } } }
            @if let Some((known, contest)) = outcomes.affected(definition).next() { (self.render_totals(known, contest)) }
            @if let Some(paper) = papers.first() {
                @let pictures = html! {
                    @for (name, page) in own { (render_picture(page, &format!("{}: {name}", language.say("Presented paper")))) }
                    (exhibit.render_scans(paper, &self.scans, language))
                };
                (exhibit.render_comparison(paper, self.signers.as_ref(), &pictures, language))
            }
            @if papers.len() > 1 {
                p { em { (say!(language, "Further papers in the full report: {count}.", count = papers.len() - 1)) } }
            }
            div.sources { (self.render_basis()) (self.render_inputs()) }
        }
    }

    /// Renders a constituency's votes under each premise.
    fn render_totals(&self, known: &Constituency, contest: &ContestOutcomes) -> Html {
        let language = self.language;
        let definition = self.exhibit.state.definition();
        let columns: Vec<_> = self.exhibit.label_premises(language).into_iter().zip(contest.results()).collect();
        html! {
            h2 {
                (language.say("Votes"))
                @if let Some(name) = name_constituency(definition, known, language) { ": " (name) }
            }
            @for columns in columns.chunks(TOTALS_COLUMNS_MAX) {
                table.counts.totals {
                    tr { td {} @for (label, _) in columns { th scope="col" { (label) } } }
                    @for place in (0..known.positions()).filter(|place| ballot::is_listed(definition, known, *place)) {
                        tr {
                            th scope="row" { (choice(definition, known.number, place, language)) }
                            @for (_, one) in columns { td { (format_votes(&one.result, place, language)) } }
                        }
                    }
                }
            }
        }
    }

    /// Separates what is proven from what is only stated.
    fn render_basis(&self) -> Html {
        let language = self.language;
        let state = self.exhibit.state;
        let zone = Zone::new(state.definition());
        let proven = say!(
            language,
            "The ledger's figures, times and signers, and the published result. The whole ledger was audited (size \
             {size}, last entry {time}).",
            size = state.size(),
            time = local_time(zone, state.time_ms())
        );
        let stated = language.say(
            "The paper figures and the pictures come from whoever presents them. Each supposed outcome is what the \
             ledger would say if a court had ordered it and a quorum of organisations had confirmed it.",
        );
        let undecided = language.say(
            "Whether a paper is genuine, was read correctly, or matches the ballots. Only the signed original or a \
             recount can show that.",
        );
        html! {
            h2 { (language.say("Basis of this summary")) }
            ul {
                li { strong { (language.say("Proven.")) } " " (proven) " " (zone.describe(language)) }
                li { strong { (language.say("Only stated.")) } " " (stated) }
                li { strong { (language.say("Cannot be decided here.")) } " " (undecided) }
            }
        }
    }

    /// Names the inputs, and gives the command that repeats the report.
    fn render_inputs(&self) -> Html {
        let language = self.language;
        let state = self.exhibit.state;
        let ExhibitInputs { table, pictures, arguments } = self.inputs;
        let command = format!(
            "tamga protocols compare COPY {arguments} --genesis {} --size {} --lang {} --html report.html",
            state.election_id(),
            state.size(),
            language.code()
        );
        html! {
            h2 { (language.say("Inputs")) }
            ul {
                li { (language.say("Checkpoint")) " " (state.size()) ": SHA-256 " code { (state.head().roots.sha256.to_base64()) } }
                @if self.is_table_secret {
                    li { (table.name) ": " (language.say("its digest is left out, because hidden votes could be guessed from it")) }
                } @else {
                    li {
                        (table.name) ": SHA-256 " code { (table.sha256) }
                        @for page in &table.pages { span.onward { " " (render_file(page, &table.name, language)) } }
                    }
                }
                @for file in pictures.iter().take(FIRST_SHEET_MAX) { li { (file.name) ": SHA-256 " code { (file.sha256) } } }
                @if pictures.len() > FIRST_SHEET_MAX {
                    li { em { (say!(language, "More in the full report: {count}.", count = pictures.len() - FIRST_SHEET_MAX)) } }
                }
                @if self.pictures.len() < pictures.len() {
                    li { (language.say("The pictures are not printed, because they may show hidden votes.")) }
                }
                li {
                    (language.say("The other party gets the same report from these files, with this or any later copy of the ledger:"))
                    " " code { (command) }
                }
            }
        }
    }

    /// Renders what the first sheet has no room for, and why an outcome is not settled.
    fn render_details(&self) -> Html {
        let Self { exhibit, language, .. } = *self;
        let details = html! {
            @for table in self.tables.iter().skip(FIRST_SHEET_MAX) { (render_outcome(table, language)) }
            @for (known, contest) in exhibit.outcomes.affected(exhibit.state.definition()).skip(1) {
                (self.render_totals(known, contest))
            }
            @for paper in exhibit.papers.iter().skip(1) {
                div.paper { (exhibit.render_comparison(paper, self.signers.as_ref(), &html! {}, language)) }
            }
            @for table in &self.tables {
                @for row in table.rows.iter().filter(|row| !row.reasons.is_empty()) {
                    h2 { @if let Some(title) = &table.title { (title) ". " } (row.premise) }
                    p { strong { (row.outcome) } }
                    p.text { (row.reasons.join("\n")) }
                }
            }
            @if self.inputs.pictures.len() > FIRST_SHEET_MAX {
                h2 { (language.say("Inputs")) }
                ul { @for file in &self.inputs.pictures { li { (file.name) ": SHA-256 " code { (file.sha256) } } } }
            }
        };
        let details = details.into_string();
        html! {
            @if !details.is_empty() {
                section id="details" { h1 { (language.say("Full report")) } (Html::from_already_escaped(details)) }
            }
        }
    }

    fn render_pictures(&self) -> Html {
        html! {
            @if !self.pictures.is_empty() {
                section id="pictures" {
                    h1 { (self.language.say("Presented paper")) }
                    @for file in self.pictures {
                        @for page in &file.pages {
                            figure {
                                (render_file(page, &file.name, self.language))
                                figcaption.detail { (file.name) ": SHA-256 " code { (file.sha256) } }
                            }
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
            @for row in &table.rows { tr { th scope="row" { (row.premise) } td { (row.outcome) } td { (row.seats) } } }
        }
    }
}
