//! The table that puts one paper beside every version of its protocol in the ledger.

use super::Exhibit;
use super::faults::describe_fault;
use super::paper::{ExaminedPaper, Finding, Omission};
use crate::court::describe::Signers;
use crate::court::documents::{CourtDocument, render_picture};
use crate::court::facts::CountEntry;
use crate::report::sheet::local_time;
use maud::{Html, html};
use tamga_labels::assessment::terms;
use tamga_labels::parallel::words::choice;
use tamga_labels::zone::Zone;
use tamga_labels::{ballot, correction_reason, number};
use tamga_ledger::assessment::Source;
use tamga_ledger::kinds::{Basis, Content, Kind, LineValue, ProtocolScan};
use tamga_ledger::record::Record;
use tamga_words::{Language, say};

/// One figure, on the paper and in each version.
struct FigureRow {
    label: String,
    on_paper: Option<u64>,
    in_ledger: Vec<Option<u64>>,
}

impl Exhibit<'_> {
    /// Renders a paper's table, the ledger's versions with their signers, and what the comparison shows.
    pub(super) fn render_comparison(
        &self,
        paper: &ExaminedPaper,
        signers: Option<&Signers<'_>>,
        pictures: &Html,
        language: Language,
    ) -> Html {
        let versions = self.list_versions(paper.unit());
        let format = |figure: Option<u64>| figure.map_or_else(|| "–".to_owned(), |figure| number(figure, language));
        let table = html! {
            table.counts {
                tr {
                    td {}
                    th scope="col" { (language.say("On the paper")) }
                    @for (version, _) in &versions {
                        th scope="col" {
                            (language.say_as("court", "Entry")) "\u{a0}" (version.leaf)
                            @if self.is_in_force(version) { "\n" (language.say("in force")) }
                        }
                    }
                }
                @for row in self.list_figures(paper, &versions, language) {
                    tr {
                        th scope="row" { (row.label) }
                        td { (format(row.on_paper)) }
                        @for figure in &row.in_ledger {
                            @if figure.zip(row.on_paper).is_some_and(|(one, other)| one != other) {
                                td.bad { strong { "≠\u{a0}" (format(*figure)) } }
                            } @else { td { (format(*figure)) } }
                        }
                    }
                }
            }
        };
        html! {
            h2 { (paper.name(self.state.definition(), language)) }
            p { (self.describe_finding(paper, language)) }
            div.columns {
                div {
                    (table)
                    ul { @for (version, record) in &versions { li { (self.describe_version(version, record, signers, language)) } } }
                }
                div.pictures { (pictures) }
            }
        }
    }

    /// Renders the first picture of each recorded scan of a unit, captioned with the version that it belongs to.
    pub(super) fn render_scans(&self, paper: &ExaminedPaper, scans: &[CourtDocument<'_>], language: Language) -> Html {
        let versions = self.list_versions(paper.unit());
        let find_protocol = |scan: &CourtDocument<'_>| {
            if scan.record.kind != Kind::ProtocolScan {
                return Some(scan.record.leaf);
            }
            let item = self.records.as_ref()?.items.iter().find(|item| item.leaf.get() == scan.record.leaf)?;
            self.state.leaf_of(&Content::decode_as::<ProtocolScan>(item.record.as_ref()?).ok()?.protocol)
        };
        let own = scans.iter().filter(|scan| scan.record.scope.station() == Some(paper.unit().station));
        let own = own.filter_map(|scan| Some((find_protocol(scan)?, scan.first_file()?)));
        html! {
            @for (leaf, file) in own.filter(|(leaf, _)| versions.iter().any(|(version, _)| version.leaf == *leaf)) {
                (render_picture(file, &say!(language, "Scan of the protocol in entry {leaf}", leaf)))
            }
        }
    }

    fn is_in_force(&self, version: &CountEntry) -> bool {
        let in_force = self.state.unit(version.unit).and_then(|unit| unit.protocol(Basis::Hand));
        in_force.is_some_and(|protocol| protocol.leaf == version.leaf)
    }

    fn list_figures(
        &self,
        paper: &ExaminedPaper,
        versions: &[(CountEntry, &Record)],
        language: Language,
    ) -> Vec<FigureRow> {
        let definition = self.state.definition();
        let mut rows = Vec::new();
        if let Some(known) = definition.constituency(definition.shown_constituency(paper.unit().station)) {
            for (place, on_paper) in paper.figures.counts.iter().copied().enumerate() {
                let in_ledger = versions.iter().map(|(version, _)| version.counts().get(place).copied()).collect();
                if ballot::is_listed(definition, known, place) || on_paper.is_some_and(|votes| votes > 0) {
                    rows.push(FigureRow {
                        label: choice(definition, known.number, place, language),
                        on_paper,
                        in_ledger,
                    });
                }
            }
        }
        for (number, ballots) in &paper.figures.hidden_ballots {
            let read = |(version, _): &(CountEntry, &Record)| {
                let cell = version.protocol()?.cells.iter().find(|cell| cell.constituency == *number)?;
                Some(u64::from(cell.papers))
            };
            rows.push(FigureRow {
                label: match definition.constituencies().len() {
                    1 => language.say("hidden ballots").to_owned(),
                    _ => format!("{} {number}", language.say("ballots for constituency")),
                },
                on_paper: Some(*ballots),
                in_ledger: versions.iter().map(read).collect(),
            });
        }
        for line in &self.form.lines {
            let find = |lines: &[LineValue]| lines.iter().find(|one| one.code == line.code).map(|one| one.value);
            // A protocol with hidden counts has zeros on the lines that would disclose them.
            let read = |(version, _): &(CountEntry, &Record)| {
                find(&version.protocol().filter(|one| line.discloses.is_false() || !one.counts.is_empty())?.lines)
            };
            let label = language.select(&line.title.ky, &line.title.ru, &line.title.en).to_owned();
            rows.push(FigureRow {
                label,
                on_paper: find(&paper.figures.lines),
                in_ledger: versions.iter().map(read).collect(),
            });
        }
        rows
    }

    fn describe_version(
        &self,
        version: &CountEntry,
        record: &Record,
        signers: Option<&Signers<'_>>,
        language: Language,
    ) -> String {
        let scanner = terms::source(Source::Scanner, language);
        let mut text = say!(
            language,
            "Entry {leaf}: {basis}, recorded on {time}. Signed by: {signers}.",
            leaf = version.leaf,
            basis = version.basis().map_or(scanner, |basis| tamga_labels::protocol(basis, language)),
            time = local_time(Zone::new(self.state.definition()), version.time_ms),
            signers = signers.map(|signers| signers.describe(record, language)).unwrap_or_default()
        );
        if let Some(protocol) = version.protocol().filter(|_| version.is_replacement()) {
            let reason = correction_reason(protocol.explanation, language);
            text += &format!(" {}", say!(language, "Stated reason: {reason}.", reason));
        }
        text
    }

    /// Says how a paper compares with the ledger, and how it enters the outcome.
    pub(super) fn describe_finding(&self, paper: &ExaminedPaper, language: Language) -> String {
        let finding = match paper.finding {
            Finding::Differs => language.say("The paper differs from the protocol in force."),
            Finding::NoProtocol => language.say("The ledger has no hand protocol of this station."),
            Finding::Hidden => language.say("The paper's hidden votes cannot be compared. Its other figures agree."),
            Finding::NoVotes => language.say("No votes were given for this paper. Its other figures agree."),
            Finding::Agrees => language.say("The figures given for this paper agree with the protocol in force."),
        };
        let omission = paper.omission.map(|omission| match omission {
            Omission::Impossible => language.say("The paper is not counted, because its figures are impossible."),
            Omission::Incomplete => language.say(
                "The paper is not counted: some of its figures are missing, and the ledger has none that fit the others.",
            ),
        });
        let notes = [
            (paper.has_gaps, language.say("The figures that it lacks are taken from the protocol in force.")),
            (
                paper.has_hidden_votes,
                language.say("Hidden votes are not printed. The outcome allows for any votes on those ballots."),
            ),
            (
                self.state.legal().is_annulled(paper.unit()),
                language.say("An act in force annuls the vote here, so no figures of this station count."),
            ),
        ];
        let notes = notes.into_iter().filter_map(|(applies, note)| applies.then_some(note));
        let faults = paper.faults.iter().map(|one| describe_fault(one, self.state.definition(), self.form, language));
        let others = omission.into_iter().chain(notes).map(str::to_owned);
        [finding.to_owned()].into_iter().chain(faults).chain(others).collect::<Vec<_>>().join(" ")
    }
}
