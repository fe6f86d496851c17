//! `tamga protocols compare`: compares a table of an observer's own protocol copies with the ledger.

use super::args::ProtocolsCompareArgs;
use super::exhibit::read_inputs;
use crate::support::audit::require_audit_with_earlier;
use crate::support::checkpoint_view::CheckpointView;
use crate::support::error::{CliResult, Failure, library_error, usage_error};
use crate::support::files::write_file;
use crate::support::labels::abbreviate_list;
use crate::support::ledger::{require_definition, scan_indexed_entries, select_form};
use crate::support::protocol_tables::{SkippedRows, TypedBy, read_protocol_table};
use crate::support::session::Session;
use crate::support::source::{open_source, scratch_space};
use crate::support::spreadsheet::SpreadsheetFile;
use serde::{Serialize, Serializer};
use std::cmp::Reverse;
use std::collections::BTreeSet;
use std::fmt::Write as _;
use tamga_import::election::{HiddenCounts, RowFault, TypedProtocol};
use tamga_labels::parallel::words::{choice, exported_choice};
use tamga_labels::places::{station_cell, unit_code, unit_codes};
use tamga_ledger::definition::Definition;
use tamga_ledger::entry::Entry;
use tamga_ledger::kinds::{Basis, Content, Form, LineValue, Protocol, ProtocolBasis};
use tamga_ledger::record::{Scope, UnitId};
use tamga_ledger::state::State;
use tamga_ledger::submission::record_of;
use tamga_ledger::tree::TreeSize;
use tamga_spreadsheets::{Cell, Column, Table};
use tamga_verify::court::Exhibit;
use tamga_verify::report::notes::hides_large_cell;
use tamga_verify::report::{ProtocolFigure, is_single_office};
use tamga_verify::verify::{FailureKind, IndexedEntry, VerifiedSource};
use tamga_words::{Language, say};
use tamga_workflows::papers::examine_papers;

const NAME: &str = "protocols";
/// The maximum number of units printed as text. `--json` and `--out` have all of them.
const UNITS_SHOWN_MAX: usize = 20;

#[derive(Serialize)]
struct ComparisonOutput<'a> {
    checkpoint: CheckpointView,
    /// The number of entries that the copies were compared with: the checkpoint's size, or an earlier one if requested.
    size: u64,
    /// The number of observers' copies that were compared with a protocol in the ledger.
    compared: usize,
    /// How many of the compared protocol copies included vote counts. For copies without them, only the form's lines
    /// were compared.
    with_votes: usize,
    /// The number of rows for other constituencies. The ledger hides their votes, so only their sums were compared.
    remote_rows: usize,
    /// Illegible figures, each with its row. They were not compared.
    illegible: Vec<(u64, RowFault)>,
    /// The observers' copies that differ from the ledger, largest vote difference first.
    differing: Vec<DifferingCopy>,
    /// The units for which an observer has a copy of the protocol but the ledger has no protocol.
    #[serde(serialize_with = "serialize_units")]
    without_protocol: Vec<UnitId>,
    /// The units whose protocol hides the votes that the observer's copy has. Such a copy only counts as compared if
    /// its other figures differ.
    #[serde(serialize_with = "serialize_units")]
    votes_hidden: Vec<UnitId>,
    /// The units in `votes_hidden` that have enough ballots to show their votes.
    #[serde(serialize_with = "serialize_units")]
    counts_hidden: Vec<UnitId>,
    /// Whether a column has figures that were not read.
    #[serde(skip)]
    has_unread_figures: bool,
    #[serde(flatten)]
    left_out: SkippedRows,
    /// The outcome if the copies are right. Absent without `--html`.
    #[serde(skip_serializing_if = "Option::is_none")]
    exhibit: Option<Exhibit<'a>>,
}

fn serialize_units<S: Serializer>(units: &[UnitId], serializer: S) -> Result<S::Ok, S::Error> {
    serializer.collect_seq(units.iter().map(|unit| unit.format_numbers()))
}

#[derive(Serialize)]
struct DifferingCopy {
    row: u64,
    unit: String,
    #[serde(skip)]
    id: UnitId,
    /// The protocol's leaf in the ledger.
    leaf: u64,
    figures: Vec<FigureDifference>,
    /// Another protocol of the unit that matches the observer's copy: either a superseded one or the machine count.
    #[serde(skip_serializing_if = "Option::is_none")]
    same_as: Option<MatchingProtocol>,
}

#[derive(Clone, Copy, Serialize)]
struct MatchingProtocol {
    leaf: u64,
    basis: ProtocolBasis,
}

#[derive(Serialize)]
struct FigureDifference {
    figure: ProtocolFigure,
    copy: u64,
    ledger: u64,
}

impl DifferingCopy {
    /// Returns the sort key. Differences in vote counts outrank differences in the form's other figures, because votes
    /// decide seats.
    fn rank(&self) -> (u64, u64) {
        let most = |votes: bool| {
            let differences = self.figures.iter().filter(|one| matches!(one.figure, ProtocolFigure::Line(_)) != votes);
            differences.map(|one| one.copy.abs_diff(one.ledger)).max().unwrap_or(0)
        };
        (most(true), most(false))
    }
}

impl MatchingProtocol {
    /// Tells the user that the observer's copy matches the unit's machine protocol or a superseded protocol. The
    /// message does not say whether the difference from the current protocol is justified.
    fn in_words(self, language: Language) -> String {
        let leaf = self.leaf;
        match self.basis {
            ProtocolBasis::Machine => say!(
                language,
                "the copy's figures match the machine protocol in entry {leaf}. Was this copy printed by the scanner?",
                leaf
            ),
            _ => say!(
                language,
                "the copy's figures match entry {leaf}, which was replaced by a newer protocol: tamga unit shows \
                 what changed and why",
                leaf
            ),
        }
    }
}

pub(super) fn run(arguments: &ProtocolsCompareArgs, session: &Session) -> CliResult {
    let source = open_source(&arguments.place.source, session)?;
    let opened =
        VerifiedSource::open(&*source, &arguments.place.pinned.genesis)?.with_scratch(scratch_space(session.disk()));
    // Report errors in the input files before starting a long audit.
    let file = SpreadsheetFile::from_args(&arguments.sheet)?;
    let definition = &require_definition(&opened)?;
    let form = select_form(definition, arguments.form.as_deref())?;
    let input = (&*arguments.table, &arguments.reading);
    let (typed, remote, left_out) = read_protocol_table(input, TypedBy::Observers, (definition, form), session)?;
    let inputs = read_inputs(arguments, &typed, &opened, session.disk())?;
    let earlier = arguments.size.map(TreeSize::new).transpose().map_err(library_error)?;
    let (checkpoint, audited) = require_audit_with_earlier(&arguments.cache, earlier, NAME, &opened, session)?;
    let state = match arguments.size {
        None => audited.state(),
        Some(asked) => audited.earlier_state().ok_or_else(|| {
            let covered = opened.size().get();
            usage_error!("cli.size_not_covered", "the checkpoint covers {covered} entries, not {asked}", covered, asked)
        })?,
    };
    let size = state.size().get();
    let mut exhibit = None;
    if let Some((path, inputs)) = arguments.exhibit.html.as_ref().zip(inputs) {
        let examined = exhibit.insert(examine_papers(&typed.protocols, &remote, form, &opened, state, session)?);
        write_file(session.disk(), path, examined.render_report(&inputs, session.language()).as_bytes())?;
    }
    let mut differing = Vec::new();
    let mut without_protocol = Vec::new();
    let mut votes_hidden = BTreeSet::new();
    let mut compared = 0;
    let mut with_votes = 0;
    let mut remote_rows = 0;
    for copy in &typed.protocols {
        let Some(one) = compare_copy(copy, &remote, form, state) else {
            if !without_protocol.contains(&copy.unit) {
                without_protocol.push(copy.unit);
            }
            continue;
        };
        let has_votes = copy.counts.iter().any(Option::is_some);
        let protocol = state.unit(copy.unit).and_then(|unit| unit.protocol(Basis::Hand));
        let rows = remote.get(&copy.row).map_or(0, Vec::len);
        remote_rows += rows;
        let are_hidden = if has_votes { protocol.is_some_and(|protocol| protocol.counts.is_empty()) } else { rows > 0 };
        if are_hidden {
            votes_hidden.insert(copy.unit);
            compared += usize::from(!one.figures.is_empty());
        } else {
            compared += usize::from(has_votes || !copy.lines.is_empty());
            with_votes += usize::from(has_votes);
        }
        if !one.figures.is_empty() {
            differing.push(one);
        }
    }
    if !differing.is_empty() {
        let units: BTreeSet<UnitId> = differing.iter().map(|one| one.id).collect();
        let is_about_one = |(leaf, entry): &(u64, Vec<u8>)| {
            let record = Entry::from_bytes(entry).ok().filter(|_| *leaf < size).and_then(|entry| record_of(&entry));
            record.is_some_and(|record| matches!(record.scope, Scope::Unit(unit) if units.contains(&unit)))
        };
        let whole = scan_indexed_entries(&opened, session, |entries| {
            entries.filter_map(IndexedEntry::into_whole).filter(is_about_one).collect::<Vec<_>>()
        })?;
        for (leaf, entry) in whole {
            find_matching_protocol(&mut differing, (&typed.protocols, &remote), (leaf, &entry), form, state);
        }
    }
    differing.sort_by_key(|one| Reverse(one.rank()));
    let illegible = typed.illegible;
    let large = votes_hidden.iter().filter(|unit| hides_large_cell(state, **unit));
    let counts_hidden = large.copied().collect();
    let votes_hidden = votes_hidden.into_iter().collect();
    let content = ComparisonOutput {
        checkpoint,
        size,
        compared,
        with_votes,
        remote_rows,
        illegible,
        differing,
        without_protocol,
        votes_hidden,
        counts_hidden,
        has_unread_figures: !typed.dropped.is_empty(),
        left_out,
        exhibit,
    };
    if let Some(file) = file {
        file.write(&[content.table(definition, form, session.language())], session.disk())?;
    }
    let (outcome, done) = match (compared, content.differing.len()) {
        _ if content.has_impossible_paper() => ("findings", Err(Failure::Reported(FailureKind::Refuted))),
        (1.., 0) if content.counts_hidden.is_empty() => ("clean", Ok(())),
        (0, _) | (_, 0) => ("unchecked", Err(Failure::Reported(FailureKind::Unchecked))),
        _ => ("findings", Err(Failure::Reported(FailureKind::Refuted))),
    };
    session.print(NAME, outcome, &content, || content.text(definition, form, session.language()));
    done
}

/// Compares an observer's copy with the protocol in force. Returns `None` if the unit has no protocol.
fn compare_copy(copy: &TypedProtocol, remote: &HiddenCounts, form: &Form, state: &State) -> Option<DifferingCopy> {
    let protocol = state.unit(copy.unit)?.protocol(Basis::Hand)?;
    let home = home_constituency(copy.unit, state);
    let papers = |number: u32| protocol.cells.get(&number).map_or(0, |(papers, _)| u64::from(*papers));
    let figures = differing_figures((copy, remote), form, (&protocol.lines, &protocol.counts), (home, papers));
    let row = copy.row;
    let unit = copy.unit.format_numbers();
    let leaf = protocol.leaf;
    Some(DifferingCopy { row, unit, id: copy.unit, leaf, figures, same_as: None })
}

fn home_constituency(unit: UnitId, state: &State) -> u32 {
    state.definition().shown_constituency(unit.station)
}

/// Returns the figures that differ between an observer's copy and a protocol.
///
/// If a unit has very few ballots, the ledger hides its vote counts and shows only the number of ballots. In that case
/// only the totals are compared, and form lines that would reveal votes are skipped. Votes for other constituencies are
/// always hidden. `papers` returns the protocol's number of hidden ballots for a constituency.
fn differing_figures(
    (copy, remote): (&TypedProtocol, &HiddenCounts),
    form: &Form,
    (lines, counts): (&[LineValue], &[u64]),
    (home, papers): (u32, impl Fn(u32) -> u64),
) -> Vec<FigureDifference> {
    let hidden = counts.is_empty();
    let discloses = |code: &String| form.lines.iter().any(|line| line.code == *code && line.discloses.is_true());
    let mut figures = Vec::new();
    for (code, value) in copy.lines.iter().filter(|(code, _)| !(hidden && discloses(code))) {
        let line = lines.iter().find(|line| line.code == *code);
        if let Some(line) = line.filter(|line| line.value != *value) {
            figures.push(FigureDifference {
                figure: ProtocolFigure::Line(code.clone()),
                copy: *value,
                ledger: line.value,
            });
        }
    }
    for ((place, copy), ledger) in (1..).zip(&copy.counts).zip(counts) {
        if let Some(copy) = copy.filter(|copy| copy != ledger) {
            figures.push(FigureDifference { figure: ProtocolFigure::Position(place), copy, ledger: *ledger });
        }
    }
    // There is no total if any count is illegible.
    let own_sum = copy.counts.iter().try_fold(0_u64, |sum, count| Some(sum.saturating_add((*count)?)));
    let own_sum = own_sum.filter(|_| hidden && !copy.counts.is_empty()).map(|sum| (home, sum));
    let remote_rows = remote.get(&copy.row).into_iter().flatten();
    let remote_sums =
        remote_rows.map(|(number, counts)| (*number, counts.iter().copied().fold(0, u64::saturating_add)));
    for (number, sum) in own_sum.into_iter().chain(remote_sums).filter(|(number, sum)| *sum != papers(*number)) {
        figures.push(FigureDifference { figure: ProtocolFigure::Papers(number), copy: sum, ledger: papers(number) });
    }
    figures
}

/// Compares the protocol in one ledger entry with the observers' copies in `differing`. If a copy has the same unit and
/// the same figures, records the protocol in that copy's `same_as` field.
fn find_matching_protocol(
    differing: &mut [DifferingCopy],
    (copies, remote): (&[TypedProtocol], &HiddenCounts),
    (leaf, entry): (u64, &[u8]),
    form: &Form,
    state: &State,
) {
    let Ok(entry) = Entry::from_bytes(entry) else { return };
    let record = record_of(&entry).filter(|_| entry.verdict.is_accepted());
    let Some(record) = record else { return };
    let Ok(protocol) = Content::decode_as::<Protocol>(&record) else { return };
    let Some(basis) = protocol.basis.known() else { return };
    for one in differing.iter_mut().filter(|one| record.scope == Scope::Unit(one.id)) {
        let home = home_constituency(one.id, state);
        let papers = |number: u32| {
            protocol.cells.iter().find(|cell| cell.constituency == number).map_or(0, |cell| u64::from(cell.papers))
        };
        let copy = copies.iter().find(|copy| copy.row == one.row);
        let same = |copy| {
            differing_figures((copy, remote), form, (&protocol.lines, &protocol.counts), (home, papers)).is_empty()
        };
        // If both counts match, assume that the copy is of the members' paper protocol, not the machine's.
        if copy.is_some_and(same) && one.same_as.is_none_or(|definition| definition.basis == ProtocolBasis::Machine) {
            one.same_as = Some(MatchingProtocol { leaf, basis });
        }
    }
}

/// Returns a figure's label as it is printed on the paper form.
fn figure_label(
    figure: &ProtocolFigure,
    unit: UnitId,
    definition: &Definition,
    form: &Form,
    language: Language,
    name_choice: fn(&Definition, u32, usize, Language) -> String,
) -> String {
    match figure {
        ProtocolFigure::Line(code) => {
            let title = form.lines.iter().find(|line| line.code == *code).map(|line| &line.title);
            let title = title.map_or("", |title| language.select(&title.ky, &title.ru, &title.en));
            format!("{code}. {title}")
        }
        ProtocolFigure::Position(position) => {
            let place = (*position as usize).saturating_sub(1);
            name_choice(definition, definition.shown_constituency(unit.station), place, language)
        }
        ProtocolFigure::Papers(_) if is_single_office(definition) => language.say("hidden ballots").to_owned(),
        ProtocolFigure::Papers(number) if *number != definition.shown_constituency(unit.station) => {
            say!(language, "all ballots of constituency {number}", number)
        }
        ProtocolFigure::Papers(_) => language.say("all ballots of the constituency").to_owned(),
    }
}

impl ComparisonOutput<'_> {
    fn has_impossible_paper(&self) -> bool {
        self.exhibit.as_ref().is_some_and(Exhibit::has_impossible_paper)
    }

    /// Returns the first word, which describes the comparison and not the ledger's audit.
    fn headline(&self, language: Language) -> &'static str {
        let is_whole = !self.has_unread_figures
            && self.remote_rows == 0
            && self.illegible.is_empty()
            && self.without_protocol.is_empty()
            && self.votes_hidden.is_empty();
        match self.compared {
            _ if self.has_impossible_paper() => language.say("IMPOSSIBLE FIGURES"),
            _ if !self.differing.is_empty() => language.say("DIFFERS"),
            0 => language.say("NOT COMPARED"),
            _ if is_whole => language.say("AGREES"),
            _ => language.say("PARTLY COMPARED"),
        }
    }

    fn text(&self, definition: &Definition, form: &Form, language: Language) -> String {
        let compared = self.compared;
        let differing = self.differing.len();
        let mut text = format!("{}\n  {}\n", self.headline(language), self.checkpoint.describe(language));
        let size = self.size;
        if size != self.checkpoint.size {
            let _ = writeln!(text, "  {}", say!(language, "AS OF ledger size {size}, before entry {size}", size));
        }
        let _ =
            writeln!(text, "{}", say!(language, "{compared} copies compared, {differing} differ", compared, differing));
        if self.with_votes < compared {
            let votes = self.with_votes;
            let what = say!(
                language,
                "with votes: {votes}. In the others, NO VOTES were read and only the form's lines were compared",
                votes
            );
            let _ = writeln!(text, "{what}");
        }
        if self.remote_rows > 0 {
            let what = say!(
                language,
                "rows for other constituencies: {rows}. The ledger hides their votes, so only their sums were compared",
                rows = self.remote_rows
            );
            let _ = writeln!(text, "{what}");
        }
        if !self.illegible.is_empty() {
            let row = language.say("row");
            let one = |(line, fault): &(u64, RowFault)| format!("{row} {line}: {}", language.translate_error(&fault));
            let figures = abbreviate_list(&self.illegible.iter().map(one).collect::<Vec<_>>());
            let what = say!(language, "unreadable figures that were NOT compared: {figures}", figures);
            let _ = writeln!(text, "{what}");
        }
        for one in self.differing.iter().take(UNITS_SHOWN_MAX) {
            let unit = unit_code(definition, one.id);
            let row = one.row;
            let leaf = one.leaf;
            let _ = writeln!(text, "{}", say!(language, "unit {unit} (row {row}; entry {leaf})", unit, row, leaf));
            for FigureDifference { figure, copy, ledger } in &one.figures {
                let figure = figure_label(figure, one.id, definition, form, language, choice);
                let line = say!(language, "{figure}: copy {copy}, ledger {ledger}", figure, copy, ledger);
                let _ = writeln!(text, "  {line}");
            }
            if let Some(same_as) = one.same_as {
                let _ = writeln!(text, "  {}", same_as.in_words(language));
            }
        }
        if differing > UNITS_SHOWN_MAX {
            let _ = writeln!(text, "… {} {}", language.say("and more:"), differing - UNITS_SHOWN_MAX);
        }
        if !self.without_protocol.is_empty() {
            let what = language.say("no protocol in the ledger yet");
            let _ = writeln!(text, "{what}: {}", unit_codes(definition, &self.without_protocol).join(", "));
        }
        let hidden = [
            (language.say("Votes NOT compared, because the protocol hides them"), &self.votes_hidden),
            (tamga_words::results::reason("counts-hidden", language), &self.counts_hidden),
        ];
        for (what, units) in hidden.iter().filter(|(_, units)| !units.is_empty()) {
            let _ = writeln!(text, "{what}: {}", unit_codes(definition, units).join(", "));
        }
        text += &self.left_out.text(language);
        text.extend(self.exhibit.iter().map(|exhibit| format!("\n{}", exhibit.describe_outcomes(language))));
        text
    }

    /// Builds a table with one row for each figure that differs.
    fn table(&self, definition: &Definition, form: &Form, language: Language) -> Table {
        let columns = [
            Column::from(language.say("Station name")).name(),
            Column::from(language.say("Figure")).name(),
            Column::from(language.say("Station")),
            Column::from(language.say("Unit")),
            Column::from(language.say("In the copy")),
            Column::from(language.say("In the ledger")),
            Column::from(language.say("Row of the copy")).proof(),
            Column::from(language.say("Entry")).proof(),
            Column::from(language.say("Entry with the copy's figures")).proof(),
        ];
        let mut table = Table::new(language.say("Copies that differ"), language, columns);
        for one in &self.differing {
            let title = definition.station(one.id.station).map(|station| &station.title);
            for FigureDifference { figure, copy, ledger } in &one.figures {
                table.push([
                    title.into(),
                    figure_label(figure, one.id, definition, form, language, exported_choice).into(),
                    station_cell(definition, one.id.station),
                    one.id.unit.into(),
                    Cell::from(*copy),
                    Cell::from(*ledger),
                    one.row.into(),
                    one.leaf.into(),
                    one.same_as.map(|same_as| same_as.leaf).into(),
                ]);
            }
        }
        table
    }
}
