//! Describes the records that state counts of ballots or votes.

use super::{Describer, Description, place_in_words, state};
use crate::ballot::is_listed;
use tamga_ledger::kinds::{
    BallotBatch, Basis, Cell, CellProof, Countersign, Form, LineValue, OrderedRecount, Protocol, ProtocolNotice,
    ProtocolScan, RemoteTotal, SummaryTable, TerritorialTable, TotalOpening,
};
use tamga_ledger::parallel::OfficialFigures;
use tamga_ledger::record::{Record, Scope};
use tamga_words::say;

impl Describer<'_> {
    /// Labels a form's lines with their titles, if the form is known.
    fn label_lines(&self, form: Option<&Form>, lines: &[LineValue]) -> Vec<String> {
        let language = self.language();
        let label = |line: &LineValue| match form.and_then(|form| form.lines.iter().find(|one| one.code == line.code)) {
            Some(one) => format!("{}. {}", line.code, language.select(&one.title.ky, &one.title.ru, &one.title.en)),
            None => format!("{} {}", language.say("line"), line.code),
        };
        lines.iter().map(|line| state(&label(line), line.value)).collect()
    }

    /// Labels votes with their candidates' names, if the ballot is known.
    pub(super) fn label_votes(&self, constituency: Option<u32>, counts: &[u64]) -> Vec<String> {
        let language = self.language();
        let ballot = self.definition.and_then(|definition| Some((definition, definition.constituency(constituency?)?)));
        // A rejected record can have more or fewer counts than the ballot has positions. Naming them in order would
        // give votes to the wrong candidates.
        let Some((definition, ballot)) = ballot.filter(|(_, ballot)| ballot.positions() == counts.len()) else {
            let label = language.say("position");
            return (1..).zip(counts).map(|(position, count)| format!("{label} {position}: {count}")).collect();
        };
        let rows = crate::positions(ballot, language).into_iter().zip(counts).enumerate();
        let shown = rows.filter(|(index, (_, count))| **count > 0 || is_listed(definition, ballot, *index));
        shown.map(|(_, (name, count))| state(&name, count)).collect()
    }

    /// Returns the constituency whose votes a record about `scope` shows.
    pub(super) fn find_constituency(&self, scope: Scope) -> Option<u32> {
        if let Scope::Constituency(number) = scope {
            return Some(number);
        }
        let definition = self.definition?;
        Some(definition.shown_constituency(definition.station(scope.station()?)?.number))
    }

    fn find_form(&self, code: &str, version: u32) -> Option<&Form> {
        self.definition?.form(code, version)
    }

    pub(super) fn describe_batch(&self, body: &BallotBatch) -> Description {
        let language = self.language();
        let last = if body.last.is_false() { "" } else { language.say(", the last one") };
        let ballots: u64 = body.cells.iter().map(|cell| u64::from(cell.papers)).sum();
        let describe = |cell: &Cell| {
            let label = self.wording.label_hidden_cell(cell.constituency);
            match self.wording.omits(cell.constituency) {
                true => state(&label, cell.papers),
                false => format!("{label}: {} {}", language.say("ballots"), cell.papers),
            }
        };
        Description::new(format!("{} {}{last}", language.say("scanner batch"), body.number))
            .with_facts([state(language.say("total ballots"), ballots)])
            .with_facts(body.cells.iter().filter(|cell| cell.papers > 0).map(describe))
    }

    pub(super) fn describe_opening(&self, body: &TotalOpening, scope: Scope) -> Description {
        let language = self.language();
        let basis = match body.basis.known() {
            Some(Basis::Machine) => language.say("the ballot scanners"),
            Some(Basis::Hand) => language.say("the hand count"),
            None => "?",
        };
        let what = match scope {
            Scope::Unit(_) if self.wording.is_single_office => language.say("the unit's count is opened"),
            Scope::Unit(_) => language.say("the count for the home constituency is opened"),
            _ => language.say("the nationwide total of ballots that are not shown separately is opened"),
        };
        let source = match self.wording.omits(body.constituency) {
            true => basis.to_owned(),
            false => format!("{}, {basis}", place_in_words(Scope::Constituency(body.constituency), language)),
        };
        // Saturate, because signers also read unvalidated drafts, whose counts can be arbitrarily large.
        let sum = body.counts.iter().fold(0, |sum: u64, count| sum.saturating_add(*count));
        Description { figures: self.label_votes(Some(body.constituency), &body.counts), ..Description::new(what) }
            .with_facts([source, state(language.say("ballots"), sum)])
    }

    pub(super) fn describe_protocol(&self, body: &Protocol, record: &Record) -> Description {
        let language = self.language();
        let form = self.find_form(&body.form, body.form_version);
        let mut description = Description::new(body.basis.known().map_or("?", |one| crate::protocol(one, language)));
        // A form's code only tells a reader something if the election has several forms.
        if form.is_none() || self.definition.is_some_and(|definition| definition.forms().len() > 1) {
            description.title += &format!(", {} {}", body.form, body.form_version);
        }
        if let Some(earlier) = record.supersedes.0 {
            let reason = state(language.say("reason"), crate::correction_reason(body.explanation, language));
            description.facts.push(format!("{} {earlier}, {reason}", language.say("corrects")));
        }
        let order = OrderedRecount::order_of(record);
        description.facts.extend(order.map(|order| format!("{} {order}", language.say("recount order"))));
        description.figures = self.label_lines(form, &body.lines);
        description.figures.extend(self.label_votes(self.find_constituency(record.scope), &body.counts));
        let hidden =
            body.cells.iter().map(|cell| state(&self.wording.label_hidden_cell(cell.constituency), cell.papers));
        description.references.extend(hidden);
        description.references.extend(body.scan.0.map(|scan| state(language.say("BLAKE3 digest of the scan"), scan)));
        description
    }

    pub(super) fn describe_notice(&self, &ProtocolNotice { protocol }: &ProtocolNotice) -> Description {
        if protocol == ProtocolNotice::SCANNER_DIFFERS.protocol {
            return Description::new(
                self.language().say("notice that the scanner's withheld counts contradict the hand count").to_owned(),
            );
        }
        Description::new(say!(
            self.language(),
            "notice that protocol {protocol} is signed and waits for the end of the embargo",
            protocol
        ))
    }

    pub(super) fn describe_scan(&self, body: &ProtocolScan) -> Description {
        let ProtocolScan { protocol, scan, .. } = body;
        Description::new(say!(self.language(), "scan {scan} of protocol {protocol}", scan, protocol))
    }

    pub(super) fn describe_proof(&self, body: &CellProof) -> Description {
        let cells = body.proof.cells.iter();
        Description::new(self.language().say("proof of the hidden counts, with encrypted shares for the holders"))
            .with_facts(cells.map(|cell| state(&self.wording.label_hidden_cell(cell.constituency), cell.ballots)))
    }

    pub(super) fn describe_remote_total(&self, body: &RemoteTotal, scope: Scope) -> Description {
        let language = self.language();
        let ballots = body.ballots;
        let title = match body.basis.known() {
            Some(Basis::Machine) => {
                say!(language, "unproven machine count of remote votes; ballots: {ballots}", ballots)
            }
            _ => say!(language, "unproven hand count of remote votes; ballots: {ballots}", ballots),
        };
        Description {
            figures: self.label_votes(self.find_constituency(scope), &body.counts),
            ..Description::new(title)
        }
    }

    pub(super) fn describe_copy(&self, body: &Countersign, scope: Scope) -> Description {
        let finding = body.finding.known().map_or("?", |one| crate::finding(one, self.language()));
        let mut description = Description::new(finding).with_facts(body.target.0.map(|id| id.to_string()));
        description.figures = self.label_lines(None, &body.lines);
        description.figures.extend(self.label_votes(self.find_constituency(scope), &body.counts));
        description
    }

    pub(super) fn describe_official(&self, body: &OfficialFigures, scope: Scope) -> Description {
        let language = self.language();
        let date = crate::parallel::words::date(self.zone(), body.as_of_ms, language);
        let title = say!(language, "official figures of {date}, imported from: {source}", date, source = body.source);
        Description {
            figures: self.label_votes(self.find_constituency(scope), &body.counts),
            ..Description::new(title)
        }
    }

    pub(super) fn describe_territorial_table(&self, body: &TerritorialTable) -> Description {
        let language = self.language();
        let TerritorialTable { territory, constituency, ref table } = *body;
        let place = match self.wording.omits(constituency) {
            true => say!(language, "territory {territory}", territory),
            false => say!(language, "territory {territory}, constituency {constituency}", territory, constituency),
        };
        let description = self.describe_summary(table, Some(constituency));
        Description { title: format!("{place}: {}", description.title), ..description }
    }

    pub(super) fn describe_summary(&self, table: &SummaryTable, constituency: Option<u32>) -> Description {
        let language = self.language();
        let sources = state(language.say("protocols"), table.sources.len());
        let what = language.say("summary table");
        let mut description = Description::new(format!("{what}, {} {}, {sources}", table.form, table.form_version));
        description.figures = self.label_lines(self.find_form(&table.form, table.form_version), &table.lines);
        description.figures.extend(self.label_votes(constituency, &table.counts));
        description
    }
}
