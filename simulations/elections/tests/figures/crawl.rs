//! Follows the links of the site, the console or an audit board, and reads each page.

use super::Comparison;
use super::expected::Whose;
use super::html::{Document, cut_main};
use super::page::read_page;
use super::truth::Truth;
use std::collections::BTreeSet;

/// A program that serves pages. All addresses are relative to `/en/`.
pub(super) trait Pages {
    /// The start of the addresses in reports.
    const PREFIX: &'static str;

    /// Returns the page at an address, or `None` if this election has no such page.
    fn render(&self, address: &str) -> Option<String>;

    /// Returns whether the page at an address adds nothing up, so that it is not read.
    fn is_skipped(&self, truth: &Truth<'_>, address: &str) -> bool;
}

/// Reads the pages at `starts`, and all that they lead to. The first one must have the menu.
pub(super) fn read_all<P: Pages>(comparison: &mut Comparison, truth: &Truth<'_>, pages: &P, starts: &[String]) {
    let mut waiting: Vec<String> = starts.iter().rev().cloned().collect();
    let mut seen: BTreeSet<String> = waiting.iter().cloned().collect();
    while let Some(address) = waiting.pop() {
        let Some(html) = pages.render(&address) else { continue };
        let document = Document::parse(if address == starts[0] { &html } else { cut_main(&html) });
        for link in document.links.iter().filter_map(|link| link.strip_prefix("/en")) {
            let link = link.split('#').next().unwrap().trim_start_matches('/');
            if !seen.contains(link) {
                seen.insert(link.to_owned());
                let link = link.replace("&amp;", "&");
                waiting.extend((!pages.is_skipped(truth, &link) && has_turn(truth, &link)).then_some(link));
            }
        }
        read(comparison, truth, &format!("{}{address}", P::PREFIX), &document);
    }
}

/// Reads the figures of one page. `address` is the one that reports name.
pub(super) fn read(comparison: &mut Comparison, truth: &Truth<'_>, address: &str, document: &Document<'_>) {
    let main = document.root.find(|node| node.name == "main").unwrap_or(&document.root);
    let mut path = address.trim_start_matches("console/").split(['/', '?', '.']);
    let section = path.next().unwrap();
    let number = path.next().and_then(|number| number.parse().ok());
    let whose = match section {
        "stations" => Whose { station: number, ..Whose::default() },
        "territories" => Whose { territory: number, ..Whose::default() },
        "constituencies" | "candidates" | "votes" => Whose { contest: number, ..Whose::default() },
        // A chart's notes are about the same count as its bars.
        "chart" => {
            let marks = main.find(|node| !node.whose.is_empty()).map_or("", |bar| bar.whose);
            Whose { contest: number, choice: None, ..Whose::from_marks(marks) }
        }
        _ => Whose::default(),
    };
    read_page(comparison.open(truth, address), main, whose);
}

/// Returns whether a page is read at this moment. Where one function renders many pages, such as those of the stations,
/// each moment reads a different third of them.
fn has_turn(truth: &Truth<'_>, address: &str) -> bool {
    let is_one_of_many =
        ["stations/", "candidates/", "chart/", "acts/", "next/"].iter().any(|start| address.starts_with(start));
    let sum: u64 = address.bytes().map(u64::from).sum();
    !(is_one_of_many || address.contains('?')) || (sum + truth.state().size().get()).is_multiple_of(3)
}

/// Returns whether an address is in one of these sections, which are separated by spaces.
pub(super) fn is_in_sections(address: &str, sections: &str) -> bool {
    let is_in =
        |section| address.strip_prefix(section).is_some_and(|rest| rest.is_empty() || rest.starts_with(['/', '?']));
    sections.split(' ').any(is_in)
}
