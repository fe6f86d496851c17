//! Plain HTML pages in three languages, which a mirror computes from the ledger that it has audited.
//!
//! Superseded: `tamga mirror` publishes the pages of `tamga-site` instead. These remain for existing programs that call
//! [`Mirror::update`](super::Mirror::update). They state each result, and link to the tables for all other figures.

use crate::evidence::Language;
use crate::report::WORKBOOK_FILE;
use crate::report::sheet::{LANGUAGES, STYLE, details, head, rows, verify_command};
use crate::verify::{CertainView, ResultsView};
use maud::{DOCTYPE, Markup, PreEscaped, html};
use tamga_labels::assessment::EvidenceFormatter;
use tamga_labels::status::result_heading;
use tamga_labels::zone::Zone;
use tamga_labels::{ballot, outcome, parallel, publication};
use tamga_ledger::definition::Definition;
use tamga_ledger::kinds::{Constituency, Election};
use tamga_ledger::note::VerifiedCheckpoint;
use tamga_ledger::tally::{BasisResult, ConstituencyResult};

/// The election and checkpoint that every page cites.
#[derive(Debug, Clone, Copy)]
pub struct PageContext<'a> {
    /// The genesis record.
    pub election: &'a Election,
    /// The genesis digest, in hexadecimal.
    pub id: &'a str,
    /// The checkpoint that the figures are based on.
    pub checkpoint: &'a VerifiedCheckpoint,
    /// The number of organisations that the current trust policy lists.
    pub organisations_of: usize,
    /// The time of the last entry, in milliseconds since the Unix epoch.
    pub sequenced_ms: u64,
}

const TABLES: [&str; 6] =
    ["candidates.csv", "constituencies.csv", "units.csv", "differences.csv", "acts.csv", "turnout.csv"];

/// Renders all pages, and returns each one's path relative to the mirror's root with its content.
#[must_use]
pub fn pages(about: &PageContext<'_>, results: &ResultsView, definition: &Definition) -> Vec<(String, Vec<u8>)> {
    pages_with(about, results, None, definition)
}

/// Like [`pages`], with each result's status and assessment.
pub(super) fn pages_with(
    about: &PageContext<'_>,
    results: &ResultsView,
    certain: Option<&CertainView>,
    definition: &Definition,
) -> Vec<(String, Vec<u8>)> {
    // A static server does not know the reader's language, so the first page only offers the choice.
    let title = &about.election.title.ky;
    let mut files = vec![("index.html".to_owned(), render_document("ky", title, "", &html! { h1 { (title) } }))];
    let contests = || definition.constituencies().iter().zip(&results.tally.constituencies);
    for (language, code, _) in LANGUAGES {
        let page = PlainPage { about, certain, definition, language, code };
        let overview = html! { @for (known, row) in contests() { (page.render_outcome("../", known, row)) } };
        files.push((format!("{code}/index.html"), page.render("../", &overview)));
        for (known, row) in contests() {
            let main = html! { (page.render_outcome("../../", known, row)) (page.render_votes(known, row)) };
            files.push((format!("{code}/constituencies/{}.html", known.number), page.render("../../", &main)));
        }
    }
    files
}

/// Renders a page that is in the language `code`. `root` leads from it to the mirror's root.
fn render_document(code: &str, title: &str, root: &str, main: &Markup) -> Vec<u8> {
    let page = html! {
        (DOCTYPE)
        html lang=(code) {
            head {
                meta charset="utf-8";
                meta name="viewport" content="width=device-width, initial-scale=1";
                title { (title) " · Tamga" }
                style { (PreEscaped(STYLE)) }
            }
            body {
                nav {
                    @for (_, code, name) in LANGUAGES { a href={ (root) (code) "/index.html" } lang=(code) { (name) } }
                }
                main { (main) }
            }
        }
    };
    page.into_string().into_bytes()
}

struct PlainPage<'a> {
    about: &'a PageContext<'a>,
    certain: Option<&'a CertainView>,
    definition: &'a Definition,
    language: Language,
    code: &'a str,
}

impl PlainPage<'_> {
    /// Renders `content` between the election's status and the checkpoint that the figures come from.
    fn render(&self, root: &str, content: &Markup) -> Vec<u8> {
        let Self { about, definition, language, code, .. } = *self;
        let heading = result_heading(self.certain.map_or(&[], |certain| &certain.statuses), language);
        let checkpoint = about.checkpoint.checkpoint();
        let signed: Vec<String> = about.checkpoint.organisations().iter().map(ToString::to_string).collect();
        let signed = format!("{} / {}: {}", signed.len(), about.organisations_of, signed.join(", "));
        let main = html! {
            (head(&heading, &about.election.title, about.election.real != 1, language))
            @if about.election.is_unofficial() { p { strong { (parallel::words::notice(language)) } } }
            @if let Some(notice) = publication::notice(definition, language) { p { (notice) } }
            (content)
            h2 { (language.say("Tables")) }
            @let workbook = format!("{root}{code}/{WORKBOOK_FILE}");
            p { a href=(workbook) download { (language.say("All tables as a spreadsheet")) } }
            ul { @for name in TABLES { li { a href={ (root) "data/" (name) } { (name) } } } }
            h2 { a href={ (root) "checkpoint" } { (language.say("Checkpoint")) } }
            (details(&[
                (language.say_as("number", "Entries"), checkpoint.size.to_string()),
                (language.say("Last entry"), Zone::new(definition).format_time(about.sequenced_ms)),
                (language.say("Signed by organisations"), signed),
                ("SHA-256", checkpoint.roots.sha256.to_string()),
                (language.say("Genesis digest"), about.id.to_owned()),
            ]))
            (verify_command("tamga audit URL --genesis DIGEST", language))
        };
        render_document(code, &heading, root, &main)
    }

    fn render_outcome(&self, root: &str, known: &Constituency, row: &ConstituencyResult) -> Markup {
        let Self { definition, language, .. } = *self;
        let evidence = self.certain.and_then(|certain| certain.assessment.contest(known.number));
        let mut lines = match self.certain.and_then(|certain| certain.official(known.number)) {
            Some(result) => outcome::describe(definition, known, result, evidence, language),
            // A tally cannot state the outcome of a counting rule, and a parallel count has none.
            None if definition.is_parallel() || definition.counting_rule(known.number).is_some() => Vec::new(),
            None => {
                let doubts = evidence.map(|one| EvidenceFormatter::new(definition, language).describe_contest(one));
                [outcome::describe_tally(definition, known, row, language), doubts.unwrap_or_default()].concat()
            }
        };
        let status = self.certain.and_then(|certain| certain.status(known.number));
        lines.extend(status.into_iter().flat_map(|status| status.describe(definition, language)));
        let address = format!("{root}{}/constituencies/{}.html", self.code, known.number);
        html! {
            h2 { a href=(address) { (language.select(&known.title.ky, &known.title.ru, &known.title.en)) } }
            p.text { (lines.join("\n")) }
        }
    }

    fn render_votes(&self, known: &Constituency, row: &ConstituencyResult) -> Markup {
        let language = self.language;
        let line =
            |name: String, figure: &dyn Fn(&BasisResult) -> String| vec![name, figure(&row.hand), figure(&row.machine)];
        let coverage = |basis: &BasisResult| format!("{} / {}", basis.coverage.n, basis.coverage.of);
        let mut lines = vec![line(language.say("Protocols").to_owned(), &coverage)];
        for (place, name) in tamga_labels::positions(known, language).into_iter().enumerate() {
            let votes = |basis: &BasisResult| basis.counts.get(place).map_or_else(|| "–".to_owned(), u64::to_string);
            lines.extend(ballot::is_listed(self.definition, known, place).then(|| line(name, &votes)));
        }
        rows(&[language.say("Choice on the ballot"), language.say("By hand"), language.say("Machine")], &lines)
    }
}
