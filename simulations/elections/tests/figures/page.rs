//! Reads every number on one page. `ledger/support/labels/src/marks.rs` describes the marks.
//!
//! A number is a fault unless a mark or a phrase says what it is. Where a figure's row or a link names a station or a
//! candidate, the name must be the right one.

use super::Source;
use super::expected::{self, Figure, Part, TableMarks, Whose};
use super::html::{Node, append_text};
use super::phrases::{ParsedText, PhraseFigure};
use super::sentence::{Token, has_word};
use std::rc::Rc;

/// The classes and ids of the parts whose tables are not read, unless they have marks. These tables repeat single
/// records, or show an estimate or the steps of a counting rule.
const UNREAD_CLASSES: [&str; 3] = ["more", "calculation", "step"];
const UNREAD_IDS: [&str; 4] = ["tables", "estimate", "official", "late-admissions"];

/// The marks that an element inherits from its ancestors.
#[derive(Clone, Default)]
struct Context<'a> {
    whose: Whose,
    /// The headings of the table's columns.
    columns: &'a [Node<'a>],
    has_unread_tables: bool,
}

struct Page<'a> {
    source: Source<'a>,
    /// The constituencies whose remote total the page shows.
    remote: Vec<Option<u32>>,
    /// The constituencies for which the page gives the annulled ballots in that total.
    noticed: Vec<Option<u32>>,
}

/// Checks the figures in `root`. `whose` says what the whole page is about.
pub(super) fn read_page(source: Source<'_>, root: &Node<'_>, whose: Whose) {
    let mut page = Page { source, remote: Vec::new(), noticed: Vec::new() };
    if let Some((station, title)) = whose.station.zip(root.find(|node| node.name == "h1")) {
        page.check_station_name(station, &title.collect_text());
    }
    page.read_block(root, &Context { whose, ..Context::default() }, None);
    page.check_notices();
}

/// Returns whether an element's text continues the sentence around it.
fn is_inline(node: &Node<'_>) -> bool {
    node.whose.is_empty()
        && matches!(node.name, "a" | "strong" | "span" | "small" | "br" | "dt" | "dd" | "i" | "s" | "text")
}

/// Returns whether an element has nothing to compare. A drawing has its figures in a table or a legend too.
fn is_skipped(node: &Node<'_>, context: &Context<'_>) -> bool {
    match node.name {
        "time" | "code" | "pre" | "select" => true,
        "svg" => node.has_class("chart") || node.has_class("chamber"),
        "a" => node.href.strip_prefix("/en/records/").is_some_and(|leaf| leaf == node.collect_text()),
        "table" | "dl" if node.whose.is_empty() && (context.has_unread_tables || has_unread_tables(node)) => true,
        _ => node.figure == Some("recorded"),
    }
}

fn has_unread_tables(node: &Node<'_>) -> bool {
    matches!(node.name, "details" | "section" | "div" | "table")
        && (UNREAD_IDS.contains(&node.id) || UNREAD_CLASSES.iter().any(|class| node.has_class(class)))
}

impl Page<'_> {
    /// Reads an element whose text stands by itself. `names` are those of its figures.
    fn read_block<'n>(&mut self, node: &'n Node<'n>, outer: &Context<'n>, names: Option<&str>) {
        if !node.may_have_figures || names == Some("recorded") {
            return;
        }
        let mut context = outer.clone();
        context.has_unread_tables |= has_unread_tables(node);
        if !node.whose.is_empty() {
            context.whose.add_marks(node.whose);
            self.check_name(node, &context.whose);
        }
        if node.name == "table" {
            enter_table(node, &mut context);
        }
        let mut text = String::new();
        self.collect(node, &context, names.is_some(), &mut text);
        if names.is_some() || text.bytes().any(|byte| byte.is_ascii_digit()) {
            self.read_sentence(&text, names.unwrap_or_default(), &context.whose);
        }
    }

    /// Adds an element's own text to `text`, and reads the blocks within it. The text of a marked element includes its
    /// blocks, except for a row's heading and those with marks of their own.
    fn collect<'n>(&mut self, node: &'n Node<'n>, context: &Context<'n>, is_marked: bool, text: &mut String) {
        for (index, child) in node.children.iter().enumerate() {
            match child.name {
                "" => append_text(text, child.text),
                _ if is_skipped(child, context) => text.push(' '),
                "thead" => context.columns.iter().for_each(|heading| self.read_block(heading, context, None)),
                // A line's heading starts with its code.
                "th" if context.whose.line.is_some() => {}
                "td" if !is_marked && index < context.columns.len() => {
                    let column = &context.columns[index];
                    let mut in_column = context.clone();
                    if !column.whose.is_empty() {
                        in_column.whose.add_marks(column.whose);
                    }
                    self.read_block(child, &in_column, child.figure.or(column.figure));
                }
                name if child.figure.is_none() && (is_inline(child) || (is_marked && name != "th")) => {
                    self.check_link(child);
                    if !matches!(name, "a" | "strong" | "span") {
                        text.push(' ');
                    }
                    self.collect(child, context, is_marked, text);
                }
                _ => {
                    text.push(' ');
                    self.read_block(child, context, child.figure);
                }
            }
        }
    }

    /// Checks the last numbers of a text as the figures in `names`, and all others as their phrases say.
    fn read_sentence(&mut self, text: &str, names: &str, whose: &Whose) {
        let reading = self.source.comparison.sentences.read(text);
        let mut names = names.rsplit_terminator(' ');
        let mut has_numbers = false;
        for (token, meaning) in reading.sentence.tokens.iter().zip(reading.meanings.iter()).rev() {
            let shown = match token {
                Token::Number(shown) => *shown,
                Token::Name(name) if self.source.truth.candidates.iter().any(|one| one.is_called(name)) => continue,
                Token::Name(name) => {
                    self.source.report("name", &format!("no candidate is called {name:?}"));
                    continue;
                }
            };
            has_numbers = true;
            if let Some(name) = names.next() {
                self.check(&Figure { name, whose, shown });
            } else if let Some(meaning) = meaning {
                self.check_phrase(&reading, meaning, whose, shown);
            } else if shown.is_some() {
                let kind = format!("unmarked \"{}\"", reading.sentence.shape.trim_end());
                self.source.report_once(&kind, &format!("\"{}\" has a number without a mark or a phrase", text.trim()));
            }
        }
        if let Some(name) = names.next().filter(|_| has_numbers) {
            self.source.report(name, &format!("\"{text}\" lacks the figure {name}"));
        }
    }

    /// Checks a number in a phrase. It is right if it fits any of the candidates who have the phrase's names.
    fn check_phrase(&mut self, reading: &ParsedText, meaning: &PhraseFigure, outer: &Whose, shown: Option<u64>) {
        let truth = self.source.truth;
        let (name, qualifier) = meaning.name.split_once(':').unwrap_or((meaning.name, ""));
        let mut whose = outer.clone();
        match qualifier {
            "machine" | "hand" => whose.is_machine = qualifier == "machine",
            "all" => whose.contest = None,
            "" | "any" => {}
            _ => panic!("unknown qualifier in {}", meaning.name),
        }
        let list_named = |token: usize| {
            let Token::Name(name) = &reading.sentence.tokens[token] else { unreachable!("a phrase matched a name") };
            truth.candidates.iter().filter(move |one| one.is_called(name))
        };
        let mut readings = Vec::new();
        match meaning.choice.filter(|_| name != "seats-won") {
            Some(token) => {
                let fits = |contest, choice| {
                    whose.contest.is_none_or(|own| own == contest) && whose.choice.is_none_or(|own| own == choice)
                };
                for one in list_named(token).filter(|one| fits(one.contest, one.choice)) {
                    let own = Whose { contest: Some(one.contest), choice: Some(one.choice), ..whose.clone() };
                    let rivals = meaning.rival.into_iter().flat_map(list_named);
                    let rivals = rivals.filter(|rival| rival.contest == one.contest && rival.choice != one.choice);
                    readings.extend(rivals.map(|rival| Whose { rival: Some(rival.choice), ..own.clone() }));
                    readings.extend(meaning.rival.is_none().then_some(own));
                }
            }
            None if qualifier == "any" && whose.contest.is_none() => {
                let numbers = 1..=truth.count.contests.len() as u32;
                readings.extend(numbers.map(Some).chain([None]).map(|contest| Whose { contest, ..whose.clone() }));
            }
            None => readings.push(whose),
        }
        let is_right = |whose: &&Whose| expected::find(truth, name, whose).allows(shown);
        match readings.iter().find(is_right).or(readings.first()) {
            Some(whose) => self.check(&Figure { name, whose, shown }),
            None => self.source.report("name", &format!("{:?} names nobody in [{outer}]", reading.sentence)),
        }
    }

    fn check(&mut self, figure: &Figure<'_>) {
        let Figure { name, whose, shown } = *figure;
        self.source.check(figure);
        let is_remote = name == "remote-votes" || whose.part == Some(Part::Remote);
        // The printed result has no row for the remote total, which its base includes.
        let is_printed = name == "base" && self.source.address == "console/result";
        if name == "annulled-in-total" {
            self.noticed.push(whose.contest);
        } else if (is_remote || is_printed) && !whose.is_machine {
            self.remote.extend(shown.map(|_| whose.contest));
        }
    }

    /// Checks that no remote total has annulled ballots without a notice.
    fn check_notices(&mut self) {
        for contest in self.remote.iter().filter(|contest| !self.noticed.contains(contest)) {
            let whose = Whose { contest: *contest, ..Whose::default() };
            self.source.check(&Figure { name: "annulled-in-total", whose: &whose, shown: None });
        }
    }

    /// Checks that a row, a column or an item of a list is named after the station or the candidate of its mark.
    fn check_name(&mut self, node: &Node<'_>, whose: &Whose) {
        let heading = match node.name {
            "tr" => &node.children[0],
            "th" | "li" | "text" => node,
            _ => return,
        };
        if let Some(station) = whose.station.filter(|_| node.whose.contains("station:")) {
            self.check_station_name(station, &heading.collect_text());
        }
        let Some(choice) = whose.choice.filter(|_| node.whose.contains("choice:")) else { return };
        let truth = self.source.truth;
        let is_own = |contest| whose.contest.is_none_or(|own| own == contest);
        let reading = self.source.comparison.sentences.read(&heading.collect_text());
        for token in &reading.sentence.tokens {
            if let Token::Name(name) = token
                && !truth
                    .candidates
                    .iter()
                    .any(|one| one.choice == choice && one.is_called(name) && is_own(one.contest))
            {
                self.source.report("name", &format!("[{whose}] is called {name:?}"));
            }
        }
    }

    /// Checks that a link to a station has its code, if it has any digit.
    fn check_link(&mut self, node: &Node<'_>) {
        if node.may_have_figures
            && let Some(station) = node.href.strip_prefix("/en/stations/").and_then(|number| number.parse().ok())
        {
            self.check_station_name(station, &node.collect_text());
        }
    }

    fn check_station_name(&mut self, station: u32, text: &str) {
        let unit = self.source.truth.count.units.iter().find(|unit| unit.station == station);
        if let Some(unit) = unit.filter(|unit| !has_word(text, &unit.code)) {
            self.source.report("name", &format!("station {} is called \"{text}\"", unit.code));
        }
    }
}

fn enter_table<'n>(table: &'n Node<'n>, context: &mut Context<'n>) {
    let head = table.children.iter().find(|part| part.name == "thead");
    context.columns = head.map_or(&[][..], |head| &head.children[0].children[..]);
    let marked = context.columns.iter().filter(|column| !column.whose.is_empty());
    let columns = marked.filter_map(|column| Whose::from_marks(column.whose).choice).collect();
    let rows = || table.children.iter().flat_map(|part| &part.children).filter(|row| !row.whose.is_empty());
    // Only a row for the rest needs the marks of the others.
    let has_rest = rows().any(|row| row.whose == "part:rest");
    let rows = rows().filter(|_| has_rest).map(|row| Whose::from_marks(row.whose)).collect();
    context.whose.table = Some(Rc::new(TableMarks { rows, columns }));
}
