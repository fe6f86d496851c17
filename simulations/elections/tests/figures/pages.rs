//! Follows the site's links, and reads the figures that `node/site/src/marks.rs` describes.
//!
//! A percentage without a mark is a fault, and so is an unmarked number in a table or among a page's key figures.

use super::expected::{Figure, Part, Whose};
use super::html::{Node, read_numbers};
use super::site::PublishedSite;
use super::{Comparison, Source};
use std::collections::BTreeSet;
use tamga_election_simulator::Moment;

/// The sections that repeat single records or explain the ledger, and add up no votes.
const SKIPPED_SECTIONS: &str =
    "acts api changes differences equipment feed.xml find how irregularities p paper records totals verify verify.html";

/// The ids and classes of the parts whose figures need no marks: the assessment, the calculation of seats, the
/// estimate, the axes of charts, and the lines of protocols and summary tables.
const UNMARKED_PARTS: &str = "status evidence accounts uncounted calculation estimate official chart more tables";

pub(super) fn read_all(comparison: &mut Comparison, moment: &Moment<'_>, site: &PublishedSite) {
    let mut waiting = vec![String::new()];
    let mut seen = BTreeSet::from([String::new()]);
    while let Some(address) = waiting.pop() {
        let Some(text) = site.read(&address) else { continue };
        let document = Node::parse(&text);
        let links = document.find_all("a").into_iter().filter_map(|link| link.attribute("href")?.strip_prefix("/en/"));
        let links = links.map(|link| link.split('#').next().unwrap().replace("&amp;", "&"));
        waiting.extend(links.filter(|link| is_read(moment, link) && seen.insert(link.clone())));

        let mut page = Page { source: comparison.open(moment, &address), remote: Vec::new(), noticed: Vec::new() };
        // The other percentages there are the parameters of plans, and the axes and notes of charts.
        let is_exempt = address == "paper-audit" || address.starts_with("chart/");
        let context = Context { is_exempt, ..Context::default() };
        page.read(document.find_all("main").first().copied().unwrap_or(&document), &context);
        page.check_notices();
    }
}

fn is_read(moment: &Moment<'_>, address: &str) -> bool {
    let section = address.split(['/', '?']).next().unwrap();
    // A parallel count's stations show each organisation's copy as it was filed.
    let is_copy = moment.count.is_parallel && section == "stations";
    let is_other_form = address.starts_with("tables/") || address.contains("sort=") || address.contains("at=");
    !is_copy && !is_other_form && !SKIPPED_SECTIONS.split(' ').any(|skipped| skipped == section)
}

struct Page<'a> {
    source: Source<'a>,
    /// The constituencies whose remote total the page shows.
    remote: Vec<Option<u32>>,
    /// The constituencies for which the page gives the annulled ballots in that total.
    noticed: Vec<Option<u32>>,
}

/// The marks that an element inherits from its ancestors.
#[derive(Clone, Default)]
struct Context<'a> {
    whose: Whose,
    /// The headings of the table's columns.
    columns: Vec<&'a Node<'a>>,
    /// Whether numbers need no further mark.
    is_exempt: bool,
    /// Whether every number is a figure, and not only percentages.
    is_numeric: bool,
}

impl Page<'_> {
    fn read<'a>(&mut self, node: &'a Node<'a>, outer: &Context<'a>) {
        self.read_marked(node, outer, None);
    }

    /// Reads a node. `inherited` has the names that its column gives it.
    fn read_marked<'a>(&mut self, node: &'a Node<'a>, outer: &Context<'a>, inherited: Option<&str>) {
        if node.name.is_empty() {
            let is_figure = outer.is_numeric || node.text.contains('%');
            if is_figure && !outer.is_exempt && read_numbers(node.text).iter().any(Option::is_some) {
                self.source.report("unmarked figure", &format!("\"{}\" has no mark", node.text));
            }
            return;
        }
        let mut context = outer.clone();
        add_marks(&mut context.whose, node);
        context.is_exempt |= needs_no_marks(node);
        context.is_numeric |= node.has_class("n") || node.has_class("big") || node.has_class("figures");
        context.is_numeric &= node.name != "dt";
        if node.name == "table" {
            let heads = node.find_all("thead");
            context.columns = heads.iter().flat_map(|head| head.find_all("th")).collect();
            context.whose.columns = context.columns.iter().filter_map(|column| read_marks(column).choice).collect();
            context.whose.rows = node.find_all("tr").into_iter().map(read_marks).collect();
        }
        if let Some(names) = node.attribute("data-figure").or(inherited) {
            self.check(names, &collect_text(node), &context.whose);
            context.is_exempt = true;
        }
        for (index, child) in node.children.iter().enumerate().filter(|(_, child)| child.name != "thead") {
            match context.columns.get(index).filter(|_| child.name == "td") {
                Some(column) => {
                    let mut in_column = context.clone();
                    add_marks(&mut in_column.whose, column);
                    self.read_marked(child, &in_column, column.attribute("data-figure"));
                }
                None => self.read(child, &context),
            }
        }
    }

    fn check(&mut self, names: &str, text: &str, whose: &Whose) {
        let numbers = read_numbers(text);
        if !numbers.is_empty() && numbers.len() < names.split(' ').count() {
            self.source.report(names, &format!("\"{text}\" lacks some of {names}"));
            return;
        }
        for (name, shown) in names.rsplit(' ').zip(numbers.into_iter().rev()) {
            self.source.check(&Figure { name, whose, shown });
            if name == "annulled-in-total" {
                self.noticed.push(whose.contest);
            } else if (name == "remote-votes" || whose.part == Some(Part::Remote)) && !whose.is_machine {
                self.remote.extend(shown.map(|_| whose.contest));
            }
        }
    }

    /// Checks that no remote total has annulled ballots without a notice.
    fn check_notices(&mut self) {
        for contest in self.remote.iter().filter(|contest| !self.noticed.contains(contest)) {
            let whose = Whose { contest: *contest, ..Whose::default() };
            self.source.check(&Figure { name: "annulled-in-total", whose: &whose, shown: None });
        }
    }
}

fn needs_no_marks(node: &Node<'_>) -> bool {
    let ids = ["id", "aria-labelledby"].map(|name| node.attribute(name));
    let is_account = ids.iter().flatten().any(|id| id.starts_with("accounts-"));
    is_account || UNMARKED_PARTS.split(' ').any(|part| node.has_class(part) || ids.contains(&Some(part)))
}

/// Returns an element's text, without that of a row's heading or of elements that have names of their own.
fn collect_text(node: &Node<'_>) -> String {
    let own = node.children.iter().filter(|child| child.name != "th" && child.attribute("data-figure").is_none());
    let texts: Vec<String> = own.map(collect_text).collect();
    if node.name.is_empty() { node.text.to_owned() } else { texts.join(" ") }
}

fn read_marks(node: &Node<'_>) -> Whose {
    let mut whose = Whose::default();
    add_marks(&mut whose, node);
    whose
}

fn add_marks(whose: &mut Whose, node: &Node<'_>) {
    for mark in node.attribute("data-whose").unwrap_or_default().split_whitespace() {
        match mark.split_once(':').unwrap() {
            ("contest", number) => whose.contest = number.parse().ok(),
            ("territory", number) => whose.territory = number.parse().ok(),
            ("station", number) => whose.station = number.parse().ok(),
            ("unit", number) => whose.unit = number.parse().ok(),
            ("choice", index) => whose.choice = index.parse().ok(),
            ("count", basis) => whose.is_machine = basis == "machine",
            ("part", "remote") => whose.part = Some(Part::Remote),
            ("part", "stations") => whose.part = Some(Part::Stations),
            ("part", "rest") => whose.part = Some(Part::Rest),
            _ => panic!("unknown mark {mark}"),
        }
    }
}
