//! Plain HTML pages in three languages, which a mirror computes from the ledger that it has audited.
//!
//! Superseded: `tamga mirror` publishes the pages of `tamga-site` instead. These remain for existing programs that call
//! [`Mirror::update`](super::Mirror::update), and get no new features.
//!
//! A node's pages have to be taken on trust, whereas a mirror publishes only what it has verified. It therefore shows
//! less than a node's site, but every figure follows from entries that it serves alongside.

use crate::evidence::Language;
use crate::report::audit::STYLE;
use crate::report::{WORKBOOK_FILE, describe_outcome, majority_in_words};
use crate::verify::{CertainView, ResultsView};
use maud::{DOCTYPE, Markup, PreEscaped, html};
use tamga_labels::assessment::EvidenceFormatter;
use tamga_labels::names::candidate_name;
use tamga_labels::zone::Zone;
use tamga_labels::{ballot, places, publication};
use tamga_ledger::definition::Definition;
use tamga_ledger::kinds::{Constituency, Election, Title};
use tamga_ledger::note::VerifiedCheckpoint;
use tamga_ledger::tally::{ConstituencyResult, Coverage, Seats};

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

pub(super) const LANGUAGES: [(Language, &str, &str); 3] =
    [(Language::Ky, "ky", "Кыргызча"), (Language::Ru, "ru", "Русский"), (Language::En, "en", "English")];
const TABLES: [&str; 6] =
    ["candidates.csv", "constituencies.csv", "units.csv", "differences.csv", "acts.csv", "turnout.csv"];

/// Renders all pages, and returns each one's path relative to the mirror's root with its content.
#[must_use]
pub fn pages(about: &PageContext<'_>, results: &ResultsView, definition: &Definition) -> Vec<(String, Vec<u8>)> {
    pages_with(about, results, None, definition)
}

/// Like [`pages`], but takes the winners from the certain result under rules version 4 and later.
pub(super) fn pages_with(
    about: &PageContext<'_>,
    results: &ResultsView,
    certain: Option<&CertainView>,
    definition: &Definition,
) -> Vec<(String, Vec<u8>)> {
    let mut files = vec![("index.html".to_owned(), language_chooser(about).into_string().into_bytes())];
    for (language, code, _) in LANGUAGES {
        let page = PlainPage { about, results, certain, definition, language, code };
        files.push((format!("{code}/index.html"), page.overview().into_string().into_bytes()));
        for row in &results.tally.constituencies {
            if let Some(known) = definition.constituency(row.constituency) {
                let whole = page.constituency(known, row).into_string().into_bytes();
                files.push((format!("{code}/constituencies/{}.html", row.constituency), whole));
            }
        }
    }
    files
}

/// Renders the language chooser. It is the first page because a static server does not know the reader's language.
fn language_chooser(about: &PageContext<'_>) -> Markup {
    let main = html! {
        h1 { (about.election.title.ky) }
        ul { @for (_, code, name) in LANGUAGES { li { a href={ (code) "/index.html" } lang=(code) { (name) } } } }
    };
    document("ky", &about.election.title.ky, &main)
}

fn document(code: &str, title: &str, main: &Markup) -> Markup {
    html! {
        (DOCTYPE)
        html lang=(code) {
            head {
                meta charset="utf-8";
                meta name="viewport" content="width=device-width, initial-scale=1";
                title { (title) " · Tamga" }
                style { (PreEscaped(STYLE)) (PreEscaped(".n{text-align:right}.wide{overflow-x:auto}")) }
            }
            body { main { (main) } }
        }
    }
}

struct PlainPage<'a> {
    about: &'a PageContext<'a>,
    results: &'a ResultsView,
    certain: Option<&'a CertainView>,
    definition: &'a Definition,
    language: Language,
    code: &'a str,
}

impl PlainPage<'_> {
    const fn say(&self, english: &'static str) -> &'static str {
        self.language.say(english)
    }

    fn title<'t>(&self, title: &'t Title) -> &'t str {
        self.language.select(&title.ky, &title.ru, &title.en)
    }

    fn whole(&self, path: &str, title: &str, main: &Markup) -> Markup {
        let election = self.about.election;
        let main = html! {
            nav { @for (_, code, name) in LANGUAGES { a href={ (path) (code) "/index.html" } lang=(code) { (name) } " " } }
            @if election.real != 1 {
                p { strong { (tamga_labels::rehearsal_notice(self.language)) } }
            }
            @if election.is_unofficial() { p { strong { (tamga_labels::parallel::words::notice(self.language)) } } }
            @if let Some(notice) = publication::notice(self.definition, self.language) { p { (notice) } }
            h1 { (title) }
            @if let Some(certain) = self.certain.filter(|certain| !certain.statuses.is_empty()) {
                p { strong { (crate::report::result_heading(&certain.statuses, self.language)) } }
            } @else if !self.results.sealed {
                p { strong { (self.say("Preliminary: the Results stage has not been sealed yet.")) } }
            }
            (main)
            (self.checkpoint(path))
        };
        document(self.code, title, &main)
    }

    fn overview(&self) -> Markup {
        let results = self.results;
        let tally = &self.results.tally;
        let mut rows = vec![
            (publication::electorate(self.definition, self.language), results.roll.to_string()),
            (self.say("Hand count protocols"), coverage(tally.hand_protocols)),
            (self.say("Machine counts"), coverage(tally.machine_protocols)),
        ];
        if self.definition.has_roll() {
            rows.push((self.say("Attempts to vote again (rejected)"), results.second_attempts.to_string()));
        }
        let main = html! {
            table { @for (what, value) in rows { tr { th scope="row" { (what) } td.n { (value) } } } }
            h2 { (self.say("Turnout")) }
            (self.turnout())
            h2 { (self.say("Constituencies")) }
            div.wide { table {
                tr {
                    th scope="col" { (self.say("Constituency")) }
                    th scope="col" { (self.say("By hand")) }
                    th scope="col" { (self.say("Machine")) }
                    th scope="col" { (self.say("Seats")) }
                }
                @for row in &tally.constituencies {
                    @if let Some(known) = self.definition.constituency(row.constituency) {
                        tr {
                            th scope="row" {
                                a href={ "constituencies/" (row.constituency) ".html" } { (row.constituency) ". " (self.title(&known.title)) }
                            }
                            td.n { (coverage(row.hand.coverage)) }
                            td.n { (coverage(row.machine.coverage)) }
                            td { (self.seats(known, row)) }
                        }
                    }
                }
            } }
            h2 { (self.say("Tables")) }
            p { a href=(WORKBOOK_FILE) download { (self.say("All tables as a spreadsheet")) } }
            ul { @for name in TABLES { li { a href={ "../data/" (name) } { (name) } } } }
        };
        self.whole("../", self.title(&self.about.election.title), &main)
    }

    fn turnout(&self) -> Markup {
        html! {
            table {
                tr {
                    th scope="col" { (self.say("Hour")) }
                    @if self.definition.has_roll() {
                        th scope="col" { (self.say("Identified")) }
                        th scope="col" { (self.say("Share of the voters on the roll")) }
                    } @else {
                        th scope="col" { (self.say("Voters who took part")) }
                        th scope="col" { (self.say("Turnout")) }
                    }
                }
                @for hour in self.results.turnout.iter().filter(|hour| !hour.to_come) {
                    tr {
                        th scope="row" { (if hour.label == "final" { self.say("total") } else { &hour.label }) }
                        td.n { (hour.local + hour.remote) }
                        td.n { (hour.hundredths.map_or_else(|| "–".to_owned(), |share| self.language.share(share))) }
                    }
                }
            }
        }
    }

    /// Returns a sentence that lists the elected candidates, or explains why there are none yet.
    fn seats(&self, known: &Constituency, row: &ConstituencyResult) -> String {
        let evidence = self.certain.and_then(|certain| certain.assessment.contest(row.constituency));
        if let Some(result) = self.certain.and_then(|certain| certain.official(row.constituency)) {
            let lines = describe_outcome(self.definition, known, result, evidence, self.language);
            return lines.iter().map(|line| line.trim_matches([' ', '-', '.', ':'])).collect::<Vec<_>>().join(". ");
        }
        let wording = EvidenceFormatter::new(self.definition, self.language);
        let doubts = evidence.map(|contest| wording.describe_contest(contest)).unwrap_or_default();
        let seats = self.tallied_seats(known, row);
        if doubts.is_empty() { seats } else { format!("{seats}. {}", doubts.join(" ")) }
    }

    fn tallied_seats(&self, known: &Constituency, row: &ConstituencyResult) -> String {
        match &row.seats {
            _ if row.standing.second_round.is_some() => {
                majority_in_words(known, row, self.language).unwrap_or_default()
            }
            Seats::Filled { elected } => {
                let of = |position: u32| known.candidates.iter().find(|candidate| candidate.position == position);
                let names: Vec<_> = elected
                    .iter()
                    .filter_map(|one| of(one.position))
                    .map(|one| candidate_name(one, self.language))
                    .collect();
                let why = majority_in_words(known, row, self.language).filter(|_| self.definition.needs_majority());
                names.join(", ") + &why.map_or_else(String::new, |why| format!(" ({why})"))
            }
            Seats::Incomplete => self.say("counts are missing").to_owned(),
            Seats::Annulled => self.say("the vote is annulled").to_owned(),
            Seats::Uncertain { .. } => self.say("ballots of annulled units could change the outcome").to_owned(),
            Seats::NeedsLot { .. } => self.say("tied: to be decided by lot").to_owned(),
        }
    }

    fn constituency(&self, known: &Constituency, row: &ConstituencyResult) -> Markup {
        let against = [self.say("Against all"), self.say("Invalid")];
        let names = known.candidates.iter().map(|candidate| {
            (
                self.definition.ballot_number(known.number, candidate.position).to_string(),
                candidate_name(candidate, self.language),
            )
        });
        let names = names.chain(against.map(|name| (String::new(), name.into())));
        let is_listed = |place: usize| ballot::is_listed(self.definition, known, place);
        let figure = |counts: &[u64], place: usize| counts.get(place).map_or_else(|| "–".to_owned(), u64::to_string);
        let shown = |counts: &Option<Vec<u64>>| {
            counts.as_ref().map_or_else(
                || "–".to_owned(),
                |counts| {
                    counts
                        .iter()
                        .enumerate()
                        .filter(|(place, _)| is_listed(*place))
                        .map(|(_, count)| count.to_string())
                        .collect::<Vec<_>>()
                        .join(" · ")
                },
            )
        };
        let main = html! {
            p { (self.say("Seats")) ": " (known.seats) ". " (self.seats(known, row)) }
            p {
                (self.say("Coverage")) ": " (self.say("by hand")) " " (coverage(row.hand.coverage)) ", "
                (self.say("machine")) " " (coverage(row.machine.coverage))
            }
            div.wide { table {
                tr {
                    th scope="col" { "№" }
                    th scope="col" { (self.say("Candidate")) }
                    th scope="col" { (self.say("By hand")) }
                    th scope="col" { (self.say("Machine")) }
                }
                @for (place, (position, name)) in names.enumerate().filter(|(place, _)| is_listed(*place)) {
                    tr {
                        td { (position) }
                        th scope="row" { (name) }
                        td.n { (figure(&row.hand.counts, place)) }
                        td.n { (figure(&row.machine.counts, place)) }
                    }
                }
            } }
            h2 { (self.say("Polling stations")) }
            div.wide { table {
                tr {
                    th scope="col" { (self.say("Unit")) }
                    @if self.definition.has_roll() { th scope="col" { (self.say("Identified")) } }
                    th scope="col" { (self.say("By hand")) }
                    th scope="col" { (self.say("Machine")) }
                }
                @for unit in self.results.units.iter().filter(|unit| unit.constituency == row.constituency) {
                    tr {
                        th scope="row" { (places::unit_code(self.definition, unit.unit)) }
                        @if self.definition.has_roll() { td.n { (unit.identified) } }
                        td { (shown(&unit.hand)) }
                        td { (shown(&unit.machine)) }
                    }
                }
            } }
            p { (self.say("Each unit's counts are in the order of the table above. A dash means not yet reported, or hidden to \
                 protect the secrecy of the vote.")) }
        };
        self.whole("../../", &format!("{}. {}", row.constituency, self.title(&known.title)), &main)
    }

    /// Renders the section that shows the checkpoint, who signed it, and how to verify this copy.
    fn checkpoint(&self, path: &str) -> Markup {
        let about = self.about;
        let head = self.about.checkpoint.checkpoint();
        let signed: Vec<String> = about.checkpoint.organisations().iter().map(ToString::to_string).collect();
        let rows: [(&str, String); 5] = [
            (self.language.say_as("number", "Entries"), head.size.to_string()),
            match Zone::new(self.definition) {
                zone if zone.is_bishkek() => (self.say("Last entry (Bishkek time)"), clock(about.sequenced_ms)),
                zone => (self.say("Last entry"), zone.format_time(about.sequenced_ms)),
            },
            (
                self.say("Signed by organisations"),
                format!("{} / {}: {}", signed.len(), about.organisations_of, signed.join(", ")),
            ),
            ("SHA-256", head.roots.sha256.to_string()),
            (self.say("Genesis digest"), about.id.to_owned()),
        ];
        html! {
            section {
                h2 { (self.say("Checkpoint")) }
                p { (self.say("This copy was fully audited before it was published, and the figures are computed from its \
                     entries. You can check it yourself:")) }
                pre { code { "tamga audit URL --genesis " (about.id) } }
                div.wide { table { @for (what, value) in rows { tr { th scope="row" { (what) } td { code { (value) } } } } } }
                p { a href={ (path) "checkpoint" } { (self.say("Signed text")) } }
            }
        }
    }
}

fn coverage(coverage: Coverage) -> String {
    format!("{} / {}", coverage.n, coverage.of)
}

/// Formats a timestamp in Bishkek time, for example `2025-11-30 20:15:00`.
fn clock(ms: u64) -> String {
    let local = Zone::default().local(ms);
    format!("{} {}", local.date(), local.hour_minute_second())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn mirror_pages_show_bishkek_time() {
        assert_eq!(clock(1_764_512_100_000), "2025-11-30 20:15:00");
        assert_eq!(clock(0), "1970-01-01 06:00:00");
        assert_eq!(clock(1_709_143_200_000), "2024-02-29 00:00:00");
    }
}
