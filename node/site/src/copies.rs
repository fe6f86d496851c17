//! Shows the figures of an observer's copy beside other figures for the same unit, and beside its photograph.

use std::collections::BTreeSet;

use maud::{Markup, html};
use tamga_labels::parallel::words::caution;
use tamga_ledger::entry::Entry;
use tamga_ledger::kinds::{Body as _, Countersign, CountersignFinding, FormLine, Kind, LineValue};
use tamga_ledger::record::UnitId;
use tamga_ledger::submission::record_of;
use tamga_ledger::tree::LeafIndex;

use super::{Scene, lists, scans, words};
use crate::view::{CountersignedView, ProtocolView};

/// One column of a comparison: the figures of a copy, a protocol or an official table.
pub(super) struct FigureColumn<'a> {
    pub(super) title: &'a str,
    /// Says whose figures these are, or of when.
    pub(super) details: Vec<String>,
    pub(super) leaf: u64,
    pub(super) lines: &'a [LineValue],
    /// The votes by ballot position. Empty if they are withheld.
    pub(super) counts: &'a [u64],
}

/// A candidate or a line of the form, with its figure in each column.
struct FigureRow {
    label: String,
    figures: Vec<Option<u64>>,
}

impl FigureColumn<'_> {
    /// Returns the value of a line. A line that would reveal withheld counts is stored as 0, so it has no value.
    fn value(&self, line: &FormLine) -> Option<u64> {
        let is_withheld = self.counts.is_empty() && line.discloses == 1;
        self.lines.iter().find(|one| one.code == line.code && !is_withheld).map(|one| one.value)
    }
}

impl FigureRow {
    fn differs(&self) -> bool {
        let mut figures = self.figures.iter().flatten();
        figures.next().is_some_and(|first| figures.any(|other| other != first))
    }

    /// Returns the first figure and that of the last column, unless they are in the same column.
    fn ends(&self) -> Option<(u64, u64)> {
        let (last, others) = self.figures.split_last()?;
        others.iter().flatten().next().copied().zip(*last)
    }
}

fn build_rows(scene: &Scene, station: u32, columns: &[FigureColumn<'_>]) -> Vec<FigureRow> {
    let constituency = scene.definition.constituency(scene.definition.shown_constituency(station));
    let votes = constituency.into_iter().flat_map(|one| scene.count_rows(one)).map(|(place, (_, label))| FigureRow {
        label,
        figures: columns.iter().map(|column| column.counts.get(place).copied()).collect(),
    });
    let known =
        |lines: &[FormLine]| lines.iter().filter(|line| columns.iter().any(|one| one.value(line).is_some())).count();
    let form = scene.definition.forms().values().max_by_key(|form| known(&form.lines));
    let lines = form.into_iter().flat_map(|form| &form.lines).map(|line| FigureRow {
        label: format!("{}. {}", line.code, scene.lang.title(&line.title)),
        figures: columns.iter().map(|column| column.value(line)).collect(),
    });
    votes.chain(lines).filter(|row| row.figures.iter().any(Option::is_some)).collect()
}

/// Renders the columns as one table, with the rows that differ marked, and `photographs` beside it.
pub(super) fn render_beside(scene: &Scene, station: u32, columns: &[FigureColumn<'_>], photographs: &Markup) -> Markup {
    let lang = scene.lang;
    let rows = build_rows(scene, station, columns);
    let has_difference = rows.iter().any(|row| row.ends().is_some());
    let name = format!("{} {}", scene.t(words::RECORD), columns.first().map_or(0, |first| first.leaf));
    html! {
        div.beside {
            div.wide tabindex="0" role="region" aria-label=(name) {
                table.beside-figures {
                    thead {
                        tr {
                            td {}
                            @for column in columns {
                                th.n scope="col" {
                                    a href=(scene.link(&format!("records/{}", column.leaf))) { (scene.hyphenate(column.title)) }
                                    @for detail in &column.details { " " small { (detail) } }
                                }
                            }
                            @if has_difference { th.n scope="col" aria-label=(scene.t(words::DIFFERENCE)) { "+/−" } }
                        }
                    }
                    tbody {
                        @for row in &rows {
                            tr.differs[row.differs()] {
                                th scope="row" { (row.label) }
                                @for figure in &row.figures {
                                    td.n { (figure.map_or_else(|| "–".to_owned(), |figure| lang.number(figure))) }
                                }
                                @if has_difference {
                                    td.n { @if let Some((first, last)) = row.ends() { (lang.difference(first, last)) } }
                                }
                            }
                        }
                    }
                }
            }
            div.scans { (photographs) }
        }
    }
}

/// A copy that differs from the protocol in force on an official ledger.
pub(super) struct DifferingCopy<'a> {
    pub(super) leaf: u64,
    copy: Countersign,
    protocol: &'a ProtocolView,
}

impl DifferingCopy<'_> {
    fn columns(&self, scene: &Scene) -> [FigureColumn<'_>; 2] {
        let Self { leaf, copy, protocol } = self;
        let title = scene.say("Observers' copy");
        [
            FigureColumn { title, details: Vec::new(), leaf: *leaf, lines: &copy.lines, counts: &copy.counts },
            FigureColumn {
                title: scene.t(words::PROTOCOL),
                details: vec![protocol.code.clone()],
                leaf: protocol.leaf,
                lines: &protocol.lines,
                counts: &protocol.counts,
            },
        ]
    }
}

/// Finds the copies that differ from a unit's protocols in force, newest first. Only each key's latest copy of a
/// protocol is compared, because an author corrects a typing error by filing again. May block on I/O.
pub(super) fn find_differing(scene: &Scene, id: UnitId) -> Vec<DifferingCopy<'_>> {
    let Some(unit) = scene.view().unit(id).filter(|unit| unit.countersigned != CountersignedView::default()) else {
        return Vec::new();
    };
    let lines = lists::up_to(scene, scene.site.record_index.now().station(id.station)).to_vec();
    let accepted = lines.iter().rev().filter(|line| line.unit == id.unit && line.verdict < 2);
    let mut seen = BTreeSet::new();
    let read = |leaf: u64| record_of(&Entry::from_bytes(&scene.site.core.entry(LeafIndex::new(leaf).ok()?)?).ok()?);
    let compare = |leaf: u64| {
        let record = read(leaf)?;
        let copy = Countersign::from_bytes(&record.body).ok()?;
        let is_named = |protocol: &&ProtocolView| copy.target.0.is_some_and(|id| id.to_string() == protocol.id);
        let protocol = unit.machine.as_ref().filter(is_named).or(unit.hand.as_ref())?;
        let is_latest = copy.finding == CountersignFinding::Copy as u8 && seen.insert((record.signers, protocol.leaf));
        let found = is_latest.then_some(DifferingCopy { leaf, copy, protocol })?;
        let differs = build_rows(scene, id.station, &found.columns(scene)).iter().any(FigureRow::differs);
        differs.then_some(found)
    };
    accepted.filter(|line| line.kind == Kind::Countersign as u16).map(|line| line.leaf).filter_map(compare).collect()
}

/// Renders each differing copy of a station's protocol beside its photograph.
pub(super) fn render_differing(scene: &Scene, station: u32, copies: &[DifferingCopy<'_>]) -> Markup {
    html! {
        @if !copies.is_empty() {
            h3 { (scene.say("A copy differs from the protocol")) }
            p.why { (caution(scene.lang.language())) }
            @for copy in copies {
                (render_beside(scene, station, &copy.columns(scene), &scans::render_photograph(scene, copy.leaf, None)))
            }
        }
    }
}
