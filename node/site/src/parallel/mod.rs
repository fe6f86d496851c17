//! The pages of a parallel count. `crate::PAGES` says which of them replaces each page of an official ledger.
//!
//! | file | contents |
//! |---|---|
//! | `totals` | the home page, and the pages of constituencies and territories |
//! | `stations` | the stations, and the list of those where the official figures differ |

pub(super) mod stations;
pub(super) mod totals;

use maud::{Html, html};
use tamga_labels::parallel::tables::{self, TableBuilder};
use tamga_labels::parallel::{ParallelReport, words};
use tamga_ledger::definition::Definition;
use tamga_spreadsheets::{Column, Table};
use tamga_words::Language;

use super::frame::PageContent;
use super::{Response, Scene, Site};

/// Returns whether the site belongs to a parallel count. The genesis record says so before the definition has arrived.
pub(super) fn is_parallel(site: &Site) -> bool {
    site.core.trust().election().is_unofficial()
}

/// Renders the banner of a parallel count, or nothing for an official ledger.
pub(super) fn banner(site: &Site, lang: Language) -> Html {
    html! { @if is_parallel(site) { p.rehearsal #unofficial role="note" { (words::notice(lang)) } } }
}

/// Puts the label of a parallel count in front of a title, which may be read without its page.
pub(super) fn label(site: &Site, lang: Language, title: &str) -> String {
    if is_parallel(site) { format!("{}: {title}", words::label(lang)) } else { title.to_owned() }
}

/// Returns the path of the page with a constituency's totals, without the language prefix.
pub(super) fn contest_path(definition: &Definition, number: u32) -> String {
    if definition.constituencies().len() == 1 { String::new() } else { format!("constituencies/{number}") }
}

impl Scene {
    pub(super) fn is_parallel(&self) -> bool {
        is_parallel(&self.site)
    }

    /// Returns the figures of a parallel count. They are empty until its definition is complete.
    fn report(&self) -> &ParallelReport {
        static EMPTY: std::sync::LazyLock<ParallelReport> = std::sync::LazyLock::new(ParallelReport::default);
        self.supplement.parallel.as_deref().unwrap_or(&EMPTY)
    }
}

/// Serves `GET /{lang}/tables`, the downloads page.
pub(super) fn downloads(scene: Scene) -> Response {
    let is_listed = |name: &&str| *name != "territories" || !scene.definition.territories().is_empty();
    let main = html! {
        @for name in tables::NAMES.into_iter().filter(is_listed) {
            h2 { (tables::title(name, scene.lang)) } (super::tables::links(&scene, name))
        }
    };
    PageContent::new("tables", scene.say("Tables"), main).answer(&scene)
}

/// Builds the table with this name, if a parallel count has one.
pub(super) fn build_table(scene: &Scene, name: &str) -> Option<Table> {
    let size =
        (Column::new("size", scene.say("State of the ledger")).proof(), scene.published.checkpoint.size.get().into());
    let language = scene.lang;
    TableBuilder { report: scene.report(), definition: &scene.definition, stamp: vec![size], language }.build(name)
}
