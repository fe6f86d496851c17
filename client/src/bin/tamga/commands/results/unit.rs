//! `tamga unit` and `tamga tables`. Both require the ledger to pass its audit.

use crate::args::{Tables, Unit};
use crate::failure::{Done, said};
use crate::output::{CheckpointView, Output, open_source, scratch, standing};
use crate::report::{audited_from, entries_read};
use crate::sheet::SheetFile;
use crate::territory::{TerritorialReport, territorial_reports};
use crate::unit_details::UnitDetails;
use crate::words::{basis_word, explained_in_words, finding_word, holder_word, reason_word, status_word, term_word};
use serde::Serialize;
use std::fmt::Write as _;
use std::sync::Arc;
use tamga_client::author::{phase_word, place_in_words, role_word};
use tamga_client::evidence::Language;
use tamga_client::report::{Figure, TableReport, UnitReport, Version, table_reports, unit_report};
use tamga_client::verify::Opened;
use tamga_ledger::record::{Scope, UnitId};
use tamga_ledger::state::Collision;
use tamga_ledger::summary::paper_address;
use tamga_ledger::verdict::FlagCode;
use tamga_platform::disk::Disk;
use tamga_tables::write::{Cell, Column, Table};
use tamga_words::say;

#[derive(Serialize)]
struct Found {
    checkpoint: CheckpointView,
    report: UnitReport,
    #[serde(skip_serializing_if = "Option::is_none")]
    details: Option<UnitDetails>,
}

pub(crate) fn run(arguments: &Unit, disk: &Arc<dyn Disk>, output: &Output) -> Done {
    const NAME: &str = "unit";
    let language = output.language();
    let source = open_source(&arguments.place.source, disk)?;
    let opened = Opened::open(&*source, &arguments.place.pinned.genesis)?.with_scratch(scratch(disk));
    let (checkpoint, state) = audited_from(&arguments.going, NAME, &opened, language, output)?;
    let unit = UnitId { station: arguments.station, unit: arguments.unit };
    let report = entries_read(&opened, output, |entries| unit_report(&state, unit, entries))?;
    let mut report = report.ok_or_else(|| said!("there is no unit {unit}", unit))?;
    let site = source.name();
    if site.starts_with("http://") || site.starts_with("https://") {
        report.protocols.iter_mut().for_each(|version| version.qr = paper_address(site, &version.code));
    }
    let content = Found { checkpoint, report, details: UnitDetails::from_state(&state, unit) };
    output.answer(NAME, &content, || text(&content, language));
    Ok(())
}

fn flags_in_words(flags: &[u16], language: Language) -> String {
    let names = flags.iter().filter_map(|code| FlagCode::from_number(*code)).map(FlagCode::slug).collect::<Vec<_>>();
    let flagged = language.say("FLAGGED");
    if names.is_empty() { String::new() } else { format!("  {flagged} {}", names.join(", ")) }
}

fn text(content: &Found, language: Language) -> String {
    let Found { checkpoint, report, details } = content;
    let mut text = format!("{}\n  {}\n\n", standing(true, language), checkpoint.line_in(language));
    let out = match report.box_out {
        true => language.say(", the mobile box is out"),
        false => "",
    };
    let offline = if report.offline { language.say(", offline") } else { "" };
    let unit = language.say("Unit");
    let _ = writeln!(text, "{unit} {}: {}{offline}{out}", report.unit, status_word(report.status, language));
    let local = report.identified_local;
    let remote = report.identified_remote;
    let without = report.without_ballot;
    let papers = report.papers;
    let _ = writeln!(
        text,
        "  {}",
        say!(
            language,
            "identified {local} with the own ballot, {remote} with another; {without} of them without a ballot; \
             papers in batches {papers}",
            local,
            remote,
            without,
            papers
        )
    );
    if let Some(c) = &report.reported {
        let reported = [
            (language.say("identified"), format!("{} + {}", c.identified_local, c.identified_remote)),
            (language.say_as("unit", "slips"), c.slips.to_string()),
            (language.say_as("unit", "signatures"), c.signatures.to_string()),
            (language.say("printed"), format!("{} + {}", c.printed_own, c.printed_other)),
            (language.say("spoiled"), c.spoiled.to_string()),
            (language.say("scanned"), c.scanned.to_string()),
        ];
        let reported: Vec<String> = reported.iter().map(|(what, figure)| format!("{what} {figure}")).collect();
        let _ = writeln!(text, "  {}: {}", language.say("reported"), reported.join(", "));
        if report.discrepancies.is_empty() {
            let _ = writeln!(text, "  {}", language.say("the balance holds"));
        }
    }
    for one in &report.discrepancies {
        let said = language.say_as("unit", "reported");
        let due = language.say("due");
        let figures = format!("{}: {said} {}, {due} {}", term_word(one.term, language), one.reported, one.due);
        let _ = match report.explained.get(&one.term) {
            Some(leaves) => writeln!(text, "  {figures}; {}", explained_in_words(leaves, language)),
            None => writeln!(text, "  {}  {figures}", language.say("DOES NOT ADD UP")),
        };
    }
    report.collisions.iter().for_each(|one| text += &collision(one, language));
    let leaf = language.say("leaf");
    for phase in &report.phases {
        let _ = write!(text, "  {leaf} {:>9}  {}", phase.leaf, phase_word(phase.phase, language));
        let seals = language.say_as("unit", "seals");
        let equipment = language.say("equipment");
        for (what, names) in [(seals, &phase.seals), (equipment, &phase.equipment)] {
            if !names.is_empty() {
                let _ = write!(text, "  {what} {}", names.join(", "));
            }
        }
        for member in &phase.roles {
            let _ = write!(text, "  {} {}", role_word(member.role, language), member.key);
        }
        let _ = writeln!(text, "{}", flags_in_words(&phase.flags, language));
    }
    report.protocols.iter().for_each(|version| text += &protocol(version, language));
    details.iter().for_each(|details| text += &details.text(language));
    for word in &report.countersigned {
        let about = match word.protocol {
            Some(protocol) => format!("{leaf} {protocol}"),
            None => language.say("no protocol in force").to_owned(),
        };
        let differing = match word.differing {
            0 => String::new(),
            figures => format!("  {}: {figures}", language.say("figures that DIFFER")),
        };
        let by = holder_word(word.by, language);
        let said = finding_word(word.finding, language);
        let _ = writeln!(text, "  {leaf} {:>9}  {by} {said} ({about}){differing}", word.leaf);
    }
    text
}

/// Describes where, and in which records, a voter was identified twice.
fn collision(one: &Collision, language: Language) -> String {
    let place = |unit: Option<UnitId>| unit.map_or_else(|| "–".to_owned(), |unit| unit.to_string());
    let ((first, first_leaf), (second, leaf)) =
        ((place(one.first_unit), one.first_leaf), (place(Some(one.unit)), one.leaf));
    say!(
        language,
        "  one voter was identified twice: at {first} (leaf {first_leaf}), then offline at {second} (leaf {leaf})\n",
        first,
        first_leaf,
        second,
        leaf
    )
}

fn protocol(version: &Version, language: Language) -> String {
    let leaf = language.say("leaf");
    let basis = version.basis.map(|basis| basis_word(basis, language)).unwrap_or_default();
    let standing = match version.in_force {
        true => language.say("in force"),
        false => language.say("replaced"),
    };
    let mut text = format!(
        "{}, {basis}, {} {}: {leaf} {}, {standing}, {} {}, {} {}{}\n",
        language.say("Protocol"),
        language.say("code"),
        version.code,
        version.leaf,
        language.say("signed by"),
        version.signed,
        language.say("dissenting"),
        version.dissenting,
        flags_in_words(&version.flags, language)
    );
    if let Some(replaces) = version.replaces {
        let what = language.say("replaces leaf");
        let why = language.say("reason");
        let _ = writeln!(text, "  {what} {replaces}; {why}: {}", reason_word(version.explanation, language));
    }
    let hidden = language.say("not shown");
    for change in &version.changes {
        let figure = |figure: Option<u64>| figure.map_or_else(|| hidden.to_owned(), |figure| figure.to_string());
        let _ = writeln!(
            text,
            "  {}: {} → {}",
            figure_in_words(&change.figure, language),
            figure(change.before),
            figure(change.after)
        );
    }
    text
}

/// `line 4`, `position 2`, `papers for constituency 7`.
fn figure_in_words(figure: &Figure, language: Language) -> String {
    match figure {
        Figure::Line(code) => format!("{} {code}", language.say("line")),
        Figure::Position(place) => format!("{} {place}", language.say_as("unit", "position")),
        Figure::Papers(constituency) => {
            let what = language.say("papers for constituency");
            format!("{what} {constituency}")
        }
    }
}

#[derive(Serialize)]
struct FoundTables {
    checkpoint: CheckpointView,
    tables: Vec<TableReport>,
    #[serde(skip_serializing_if = "Vec::is_empty")]
    territorial_tables: Vec<TerritorialReport>,
}

pub(crate) fn run_tables(arguments: &Tables, disk: &Arc<dyn Disk>, output: &Output) -> Done {
    const NAME: &str = "tables";
    let language = output.language();
    let file = SheetFile::asked(&arguments.sheet)?;
    let source = open_source(&arguments.place.source, disk)?;
    let opened = Opened::open(&*source, &arguments.place.pinned.genesis)?.with_scratch(scratch(disk));
    let (checkpoint, state) = audited_from(&arguments.going, NAME, &opened, language, output)?;
    let content =
        FoundTables { checkpoint, tables: table_reports(&state), territorial_tables: territorial_reports(&state) };
    if let Some(file) = file {
        file.write(&[tables_sheet(&content, language)], disk)?;
    }
    output.answer(NAME, &content, || tables_text(&content, language));
    Ok(())
}

/// Builds a table with a row for each wrong total, invalid source and missing unit. A correct summary table gets one
/// row.
fn tables_sheet(content: &FoundTables, language: Language) -> Table {
    let columns = [
        Column::from(language.say("Constituency")).name(),
        Column::from(language.say("What does not hold")).name(),
        Column::from(language.say("In the table")),
        Column::from(language.say("By its sources")),
        Column::from(language.say("Entry")).proof(),
    ];
    let mut sheet = Table::new(language.say("Summary table"), language, columns);
    for table in content.tables.iter().chain(content.territorial_tables.iter().map(|one| &one.table)) {
        let mut add = |what: Cell, said: Option<u64>, due: Option<u64>| {
            sheet.push([table.constituency.into(), what, said.into(), due.into(), table.leaf.into()]);
        };
        if table.holds {
            add(Cell::Empty, None, None);
        }
        for (code, said, due) in &table.check.lines {
            add(format!("{} {code}", language.say("line")).into(), Some(*said), Some(*due));
        }
        for (position, said, due) in &table.check.counts {
            add(format!("{} {position}", language.say_as("unit", "position")).into(), Some(*said), Some(*due));
        }
        for source in &table.check.void_sources {
            add(format!("{}: {source}", language.say("not in force, not its own, or twice")).into(), None, None);
        }
        for unit in &table.check.uncovered {
            add(format!("{}: {unit}", language.say("units not covered")).into(), None, None);
        }
    }
    sheet
}

fn tables_text(content: &FoundTables, language: Language) -> String {
    let mut text = format!("{}\n  {}\n\n", standing(true, language), content.checkpoint.line_in(language));
    let give = language.say("the sources give");
    let place =
        |table: &TableReport| place_in_words(table.constituency.map_or(Scope::Election, Scope::Constituency), language);
    let territorial = content.territorial_tables.iter().map(|one| (one.place(language), &one.table));
    for (place, table) in content.tables.iter().map(|table| (place(table), table)).chain(territorial) {
        let holds = match table.holds {
            true => language.say("holds"),
            false => language.say("DOES NOT HOLD"),
        };
        let _ = writeln!(
            text,
            "{}, {place}, {} {}, {} {}: {holds}",
            language.say("Summary table"),
            language.say("leaf"),
            table.leaf,
            language.say("sources"),
            table.sources
        );
        for (code, said, due) in &table.check.lines {
            let _ = writeln!(text, "  {} {code}: {said}, {give} {due}", language.say("line"));
        }
        for (position, said, due) in &table.check.counts {
            let _ = writeln!(text, "  {} {position}: {said}, {give} {due}", language.say_as("unit", "position"));
        }
        for source in &table.check.void_sources {
            let what = language.say("not in force, not its own, or twice");
            let _ = writeln!(text, "  {what}: {source}");
        }
        if !table.check.uncovered.is_empty() {
            let units: Vec<String> = table.check.uncovered.iter().take(20).map(ToString::to_string).collect();
            let what = language.say("units not covered");
            let _ = writeln!(text, "  {what}: {} ({})", table.check.uncovered.len(), units.join(", "));
        }
    }
    if content.tables.is_empty() && content.territorial_tables.is_empty() {
        text += language.say("No summary table is in force.\n");
    }
    text
}
