//! The one table that shows accounts of the same ballots side by side: on the site, in the console, in a terminal and
//! for a court.

use std::cmp::Reverse;

use maud::{Html, html};
use tamga_ledger::assessment::{Account, AccountStatus, Source, SummedDifference, UnitAssessment};
use tamga_ledger::kinds::{FormLine, LineValue};
use tamga_ledger::record::UnitId;
use tamga_words::{Language, say};

use super::{EvidenceFormatter, terms};
use crate::marks::Whose;
use crate::names::organisation_title;
use crate::zone::Zone;
use crate::{ballot, number};

/// The most accounts that fit side by side on a phone. The sentences beside the table name every one that differs.
const COLUMNS_MAX: usize = 5;
/// The widest label that shares a line of text with its figures.
const LABEL_WIDTH_MAX: usize = 48;

/// Expands to the table's CSS, for use in `concat!`. On a phone, each name gets a line of its own above its figures.
#[macro_export]
macro_rules! accounts_css {
    () => {
        "
.beside { display: grid; grid-template-columns: minmax(0, 1fr); gap: 0 1.5em; align-items: start; }
.accounts { width: 100%; margin: 0.5em 0; border-collapse: collapse; font-variant-numeric: tabular-nums; }
.accounts caption { text-align: left; }
.accounts tr { border-bottom: 1px solid var(--line, #999); }
.accounts tr > :is(th, td) { padding: 0.25em 0.4em; border: 0; background: none; font-weight: 400; }
.accounts tbody th { text-align: left; overflow-wrap: anywhere; }
.accounts .n { text-align: right; white-space: nowrap; }
.accounts thead th.n { min-width: 0; font-size: 0.8em; font-weight: 700; white-space: normal; vertical-align: bottom; }
.accounts thead a::after { content: none; }
.accounts small { display: block; font-size: 0.9em; font-weight: 400; }
.accounts .differs { background: var(--warn-paper, #fff3e4); }
.accounts tr.differs > * { font-weight: 700; }
@media print, (min-width: 48rem) {
  .beside:has([open] img, a > img) { grid-template-columns: minmax(0, 3fr) minmax(0, 2fr); }
}
@media screen and (max-width: 40rem) {
  .accounts tr { display: flex; flex-wrap: wrap; align-items: end; font-size: 0.875rem; }
  .accounts thead td { display: none; }
  .accounts tbody tr > th { flex: 0 0 100%; box-sizing: border-box; padding-bottom: 0; }
  .accounts tr > .n { flex: 1 1 0; min-width: 0; padding-inline: 0 0.15rem; overflow-wrap: anywhere; }
}
"
    };
}

/// One account's figures.
#[derive(Debug, Clone, Default)]
pub struct FigureColumn {
    /// The heading.
    pub title: String,
    /// Says whose figures these are, or of when.
    pub details: Vec<String>,
    /// The entry that has the figures.
    pub leaf: Option<u64>,
    /// The address that the heading links to.
    pub link: Option<String>,
    /// The votes by ballot position. Empty if they are withheld.
    pub counts: Vec<u64>,
    /// The lines of the form to show.
    pub lines: Vec<LineValue>,
    /// Whether a later entry has answered the account. Its figures are then never marked as differing.
    pub is_answered: bool,
}

impl FigureColumn {
    /// Creates a column of votes.
    #[must_use]
    pub fn new(title: &str, counts: &[u64]) -> Self {
        Self { title: title.to_owned(), counts: counts.to_vec(), ..Self::default() }
    }

    /// Returns the value of a line. A line that would reveal withheld counts is stored as 0, so it has no value.
    fn value(&self, line: &FormLine) -> Option<u64> {
        let is_withheld = self.counts.is_empty() && line.discloses.is_true();
        self.lines.iter().find(|one| one.code == line.code && !is_withheld).map(|one| one.value)
    }

    fn sum(&self, places: &[usize]) -> Option<u64> {
        places.iter().try_fold(0, |sum: u64, place| Some(sum.saturating_add(*self.counts.get(*place)?)))
    }
}

/// A candidate or a line of the form, with its figure in each column.
#[derive(Debug)]
struct FigureRow {
    label: String,
    /// The choice or the line, unless the row is a sum.
    whose: Option<Whose>,
    figures: Vec<Option<u64>>,
    differs: bool,
}

impl FigureRow {
    /// Returns the last column's figure minus the first figure, unless they are in the same column.
    fn gain(&self) -> Option<i128> {
        let (last, others) = self.figures.split_last()?;
        Some(i128::from((*last)?) - i128::from(*others.iter().flatten().next()?))
    }
}

/// Accounts of one constituency's ballots. The difference is that of the last column from the first.
#[derive(Debug)]
pub struct AccountTable<'a> {
    wording: EvidenceFormatter<'a>,
    constituency: u32,
    /// The accounts that show votes.
    pub columns: Vec<FigureColumn>,
    /// The accounts that only state a number of ballots or voters.
    totals: Vec<&'a Account>,
    /// The unit whose hand protocol in force is the last column, if there is one.
    counted_unit: Option<UnitId>,
    /// The text above the table.
    pub caption: Option<String>,
    /// The most ballot positions that get a row of their own. Those with the smallest differences share one.
    pub positions_max: usize,
}

impl<'a> AccountTable<'a> {
    /// Creates a table of these columns.
    #[must_use]
    pub const fn new(wording: EvidenceFormatter<'a>, constituency: u32, columns: Vec<FigureColumn>) -> Self {
        Self {
            wording,
            constituency,
            columns,
            totals: Vec::new(),
            counted_unit: None,
            caption: None,
            positions_max: usize::MAX,
        }
    }

    /// Lays out a unit's accounts. The commission's figures come last, and the account that differs most comes first.
    #[must_use]
    pub fn from_unit(wording: EvidenceFormatter<'a>, unit: &'a UnitAssessment) -> Self {
        let has_figures = |one: &&Account| {
            !one.counts.is_empty() || !one.differing_lines.is_empty() || one.status == AccountStatus::InForce
        };
        let mut shown: Vec<&Account> = unit.accounts.iter().filter(has_figures).collect();
        shown.sort_by_key(|one| match one.status {
            AccountStatus::InForce => (0, Reverse(0)),
            AccountStatus::Differs => (1, Reverse(one.difference)),
            AccountStatus::Agrees | AccountStatus::NotCompared => (2, Reverse(0)),
            AccountStatus::Answered => (3, Reverse(one.leaf.unwrap_or(0))),
        });
        shown.truncate(COLUMNS_MAX);
        match wording.definition.is_parallel() {
            true => shown.sort_by_key(|one| (one.source == Source::Official, one.as_of_ms)),
            false => shown.sort_by_key(|one| one.status == AccountStatus::InForce),
        }
        let is_counted = |last: &&Account| last.status == AccountStatus::InForce && last.source != Source::Scanner;
        let has_protocol = shown.last().is_some_and(is_counted) && !wording.definition.is_parallel();
        let columns = shown.into_iter().map(|account| build_column(wording, account)).collect();
        let totals = unit.accounts.iter().filter(|one| one.counts.is_empty() && one.ballots.is_some()).collect();
        Self {
            totals,
            counted_unit: has_protocol.then_some(unit.unit),
            ..Self::new(wording, unit.constituency, columns)
        }
    }

    /// Lays out the sums over the units at which one source differs.
    #[must_use]
    pub fn from_sum(wording: EvidenceFormatter<'a>, constituency: u32, sum: &SummedDifference) -> Self {
        let language = wording.language;
        let own = if wording.definition.is_parallel() { Source::Copy } else { Source::Protocol };
        let mut in_force = FigureColumn::new(terms::source(own, language), &sum.in_force);
        in_force.details.extend((own == sum.source).then(|| language.say("in force").to_owned()));
        let stated = FigureColumn::new(terms::source(sum.source, language), &sum.stated);
        let columns = if sum.source == Source::Official { vec![in_force, stated] } else { vec![stated, in_force] };
        let caption = say!(language, "Sum of the protocols that differ ({count})", count = sum.units);
        Self { caption: Some(caption), ..Self::new(wording, constituency, columns) }
    }

    fn build_row(&self, label: String, figure: impl Fn(&FigureColumn) -> Option<u64>) -> FigureRow {
        let mut open = self.columns.iter().filter(|column| !column.is_answered).filter_map(&figure);
        let differs = open.next().is_some_and(|first| open.any(|other| other != first));
        FigureRow { label, whose: None, figures: self.columns.iter().map(&figure).collect(), differs }
    }

    fn build_vote_rows(&self) -> Vec<FigureRow> {
        let EvidenceFormatter { definition, language, .. } = self.wording;
        let Some(known) = definition.constituency(self.constituency) else { return Vec::new() };
        let row = |label: String, places: &[usize]| self.build_row(label, |column| column.sum(places));
        let all: Vec<usize> = (0..known.positions()).filter(|at| ballot::is_listed(definition, known, *at)).collect();
        let mut own = all.clone();
        let mut others = Vec::new();
        if own.len() > self.positions_max.saturating_add(1) {
            own.sort_by_cached_key(|at| {
                let figures = || self.columns.iter().filter_map(|column| column.counts.get(*at).copied());
                Reverse(figures().max().zip(figures().min()).map(|(most, least)| (most - least, most)))
            });
            others = own.split_off(self.positions_max);
            own.sort_unstable();
        }
        let own_row = |at: &usize| FigureRow {
            whose: Some(Whose::Choice(*at)),
            ..row(self.wording.choice(known.number, *at), &[*at])
        };
        let mut rows: Vec<_> = own.iter().map(own_row).collect();
        if !others.is_empty() {
            let label = say!(language, "other lines of the ballot ({count})", count = others.len());
            rows.push(FigureRow { whose: Some(Whose::Rest), ..row(label, &others) });
        }
        rows.push(row(language.say("Total").to_owned(), &all));
        rows
    }

    fn build_rows(&self) -> Vec<FigureRow> {
        let EvidenceFormatter { definition, language, .. } = self.wording;
        let mut rows = self.build_vote_rows();
        let is_stated = |line: &&FormLine| self.columns.iter().any(|column| column.value(line).is_some());
        let form = definition.forms().values().max_by_key(|form| form.lines.iter().filter(is_stated).count());
        for (index, line) in form.into_iter().flat_map(|form| &form.lines).enumerate() {
            let title = language.select(&line.title.ky, &line.title.ru, &line.title.en);
            let row = self.build_row(format!("{}. {title}", line.code), |column| column.value(line));
            rows.push(FigureRow { whose: Some(Whose::Line(index)), ..row });
        }
        rows.retain(|row| row.figures.iter().any(Option::is_some));
        rows
    }

    /// Renders the table with `scans` beside it.
    #[must_use]
    pub fn render_beside(&self, scans: &Html) -> Html {
        html! { div.beside { div { (self.render()) } div.scans { (scans) } } }
    }

    /// Renders the table, with the rows that differ marked. Renders nothing if it has no figures.
    #[must_use]
    pub fn render(&self) -> Html {
        let language = self.wording.language;
        let rows = self.build_rows();
        let has_gain = rows.iter().any(|row| row.differs);
        html! {
            @if !rows.is_empty() || !self.totals.is_empty() {
                table.accounts data-whose=[self.counted_unit.map(Whose::Unit)]
                    data-figure=[self.counted_unit.is_none().then_some("recorded")] {
                    @if let Some(caption) = &self.caption { caption { (caption) } }
                    @if !rows.is_empty() { (self.render_headings(has_gain)) }
                    tbody {
                        @for row in &rows {
                            tr.differs[row.differs] data-whose=[self.counted_unit.and(row.whose)] {
                                th scope="row" { (row.label) }
                                @for figure in &row.figures {
                                    td.n { (format_figure(*figure, language)) }
                                }
                                @if has_gain {
                                    td.n { @if let Some(gain) = row.gain() { (terms::signed(gain, language)) } }
                                }
                            }
                        }
                        @for account in &self.totals { (self.render_total(account, has_gain)) }
                    }
                }
            }
        }
    }

    /// Renders the table as lines of text. An exclamation mark starts each row that differs.
    #[must_use]
    pub fn render_text(&self) -> Vec<String> {
        let language = self.wording.language;
        let rows = self.build_rows();
        let has_gain = rows.iter().any(|row| row.differs);
        let mut grid = if rows.is_empty() { Vec::new() } else { self.build_text_headings(has_gain) };
        for row in &rows {
            let figures = row.figures.iter().map(|figure| format_figure(*figure, language));
            let gain = row.gain().filter(|_| has_gain).map(|gain| terms::signed(gain, language));
            grid.push(TextRow::new(&row.label, row.differs, figures.chain(gain)));
        }
        for account in &self.totals {
            let mut label = terms::source(account.source, language).to_owned();
            label.extend(describe_remote(account, language).map(|remote| format!(" ({remote})")));
            let blanks = (1..self.columns.len()).map(|_| String::new());
            let cells = blanks.chain([number(account.ballots.unwrap_or(0), language)]);
            grid.push(TextRow::new(&label, account.status == AccountStatus::Differs, cells));
        }
        self.caption.iter().filter(|_| !grid.is_empty()).cloned().chain(align_rows(&grid)).collect()
    }

    fn build_text_headings(&self, has_gain: bool) -> Vec<TextRow> {
        let titles = self.columns.iter().map(|column| column.title.clone()).chain(has_gain.then(|| "±".to_owned()));
        let depth = self.columns.iter().map(|column| column.details.len()).max().unwrap_or(0);
        let details = (0..depth).map(|line| {
            let cells = self.columns.iter().map(|column| column.details.get(line).cloned().unwrap_or_default());
            TextRow::new("", false, cells)
        });
        std::iter::once(TextRow::new("", false, titles)).chain(details).collect()
    }

    fn render_headings(&self, has_gain: bool) -> Html {
        html! {
            thead {
                tr {
                    td {}
                    @for (index, column) in self.columns.iter().enumerate() {
                        @let figure = if index + 1 == self.columns.len() { "protocol" } else { "recorded" };
                        th.n scope="col" data-figure=[self.counted_unit.and(Some(figure))] {
                            @if let Some(link) = &column.link { a href=(link) { (column.title) } }
                            @else { (column.title) }
                            @for detail in &column.details { " " small { (detail) } }
                        }
                    }
                    @if has_gain {
                        th.n scope="col" aria-label=(self.wording.language.say("Difference"))
                            data-figure=[self.counted_unit.and(Some("recorded"))] { "±" }
                    }
                }
            }
        }
    }

    /// Renders an account without votes. Its number appears below the last column's total.
    fn render_total(&self, account: &Account, has_gain: bool) -> Html {
        let language = self.wording.language;
        html! {
            tr.differs[account.status == AccountStatus::Differs] data-figure="recorded" {
                th scope="row" {
                    (terms::source(account.source, language))
                    @if let Some(remote) = describe_remote(account, language) { " " small { (remote) } }
                }
                @for _ in 1..self.columns.len() { td.n {} }
                td.n { (number(account.ballots.unwrap_or(0), language)) }
                @if has_gain { td.n {} }
            }
        }
    }
}

/// A row of the table as text, before its cells are aligned.
struct TextRow {
    label: String,
    cells: Vec<String>,
}

impl TextRow {
    fn new(label: &str, differs: bool, cells: impl Iterator<Item = String>) -> Self {
        Self { label: format!("{} {label}", if differs { '!' } else { ' ' }), cells: cells.collect() }
    }
}

/// Aligns the cells to the right. A long label gets a line of its own above its figures.
fn align_rows(rows: &[TextRow]) -> Vec<String> {
    let measure = |text: &String| text.chars().count();
    let labels = rows.iter().map(|row| measure(&row.label));
    let label_width = labels.filter(|width| *width <= LABEL_WIDTH_MAX).max().unwrap_or(0);
    let column_width = |column| rows.iter().filter_map(|row| row.cells.get(column)).map(measure).max();
    let widths: Vec<usize> = (0..).map_while(column_width).collect();
    let mut lines = Vec::new();
    for TextRow { label, cells } in rows {
        let fits = measure(label) <= label_width;
        lines.extend((!fits).then(|| label.clone()));
        let cells: Vec<String> = cells.iter().zip(&widths).map(|(cell, width)| format!("{cell:>width$}")).collect();
        let label = if fits { label.as_str() } else { "" };
        lines.push(format!("{label:<label_width$}  {}", cells.join("  ")).trim_end().to_owned());
    }
    lines
}

fn format_figure(figure: Option<u64>, language: Language) -> String {
    figure.map_or_else(|| "–".to_owned(), |figure| number(figure, language))
}

fn describe_remote(account: &Account, language: Language) -> Option<String> {
    account.remote_ballots.filter(|count| *count > 0).map(|count| say!(language, "and {count} remote", count))
}

fn build_column(wording: EvidenceFormatter<'_>, account: &Account) -> FigureColumn {
    let EvidenceFormatter { definition, language, organisations } = wording;
    let is_answered = account.status == AccountStatus::Answered;
    let author = account.organisations.first().filter(|_| account.source == Source::Copy);
    let author = author.map(|name| organisation_title(organisations, name, language).to_owned());
    let date = account.as_of_ms.map(|ms| crate::parallel::words::date(Zone::new(definition), ms, language));
    let is_marked = is_answered || (account.status == AccountStatus::InForce && !definition.is_parallel());
    let status = is_marked.then(|| terms::account_status(account.status, language).to_owned());
    // Earlier protocols and copies have the same title, so their entries tell them apart.
    let is_version =
        account.status != AccountStatus::InForce && !matches!(account.source, Source::Scanner | Source::Audit);
    let entry = account.leaf.filter(|_| is_version).map(|leaf| format!("{} {leaf}", language.say("entry")));
    FigureColumn {
        details: [author.or(date).or(entry), status].into_iter().flatten().collect(),
        leaf: account.leaf,
        is_answered,
        ..FigureColumn::new(terms::source(account.source, language), &account.counts)
    }
}
