//! `tamga custody` shows the equipment inventory, provided that the ledger passes its audit.

use super::args::CustodyArgs;
use crate::support::audit::require_audit;
use crate::support::checkpoint_view::CheckpointView;
use crate::support::error::{CliResult, Failure};
use crate::support::ledger::scan_indexed_entries;
use crate::support::session::{Session, headline};
use crate::support::source::{open_source, scratch_space};
use serde::Serialize;
use std::fmt::Write as _;
use tamga_labels::places::unit_code;
use tamga_labels::records::name_place;
use tamga_ledger::definition::Definition;
use tamga_ledger::state::CustodyStatus;
use tamga_ledger::verdict::FlagCode;
use tamga_verify::report::{Event, Inventory, PieceLine, history, inventory};
use tamga_verify::verify::IndexedEntry;
use tamga_verify::verify::{FailureKind, VerifiedSource};
use tamga_words::Language;

const NAME: &str = "custody";

#[derive(Serialize)]
struct CustodyOutput<T> {
    checkpoint: CheckpointView,
    #[serde(flatten)]
    content: T,
}

#[derive(Serialize)]
struct EquipmentHistory {
    serial: String,
    events: Vec<Event>,
}

pub(crate) fn run(arguments: &CustodyArgs, session: &Session) -> CliResult {
    let source = open_source(&arguments.place.source, session)?;
    let opened =
        VerifiedSource::open(&*source, &arguments.place.pinned.genesis)?.with_scratch(scratch_space(session.disk()));
    let (checkpoint, state) = require_audit(NAME, &opened, session.language(), session)?;
    let language = session.language();
    if let Some(serial) = &arguments.serial {
        let events = scan_indexed_entries(&opened, session, |entries| {
            history(serial, entries.filter_map(IndexedEntry::into_whole))
        })?;
        let content = EquipmentHistory { serial: serial.clone(), events };
        let content = CustodyOutput { checkpoint, content };
        session.print_verified(NAME, &content, || {
            format_history(&content.checkpoint, &content.content, state.definition(), language)
        });
        // An unknown serial number is a definite answer, but a negative one, so the exit code is nonzero.
        return if content.content.events.is_empty() { Err(Failure::Reported(FailureKind::Refuted)) } else { Ok(()) };
    }
    let content = scan_indexed_entries(&opened, session, |entries| {
        inventory(&state, entries.filter_map(IndexedEntry::into_whole))
    })?;
    let content = CustodyOutput { checkpoint, content };
    session.print_verified(NAME, &content, || {
        format_inventory(&content.checkpoint, &content.content, state.definition(), language)
    });
    Ok(())
}

fn format_item(piece: &PieceLine, definition: &Definition, language: Language) -> String {
    let place = name_place(definition, piece.scope, language);
    let sealed = if piece.sealed { language.say(", sealed") } else { "" };
    let missing = match (piece.stand, piece.missing.as_slice()) {
        (CustodyStatus::Held | CustodyStatus::Stored | CustodyStatus::Moving, [_, ..]) => {
            format!("; {} {}", language.say("not ready:"), piece.missing.join(", "))
        }
        _ => String::new(),
    };
    let item = tamga_labels::equipment(piece.item, language);
    let stand = tamga_labels::custody_status(piece.stand, language);
    let store = if piece.place.is_empty() { String::new() } else { format!(" ({})", piece.place) };
    format!("  {:<20} {item}: {stand}, {place}{store}{sealed}, {}{missing}", piece.serial, piece.holder)
}

fn format_inventory(
    checkpoint: &CheckpointView,
    content: &Inventory,
    definition: &Definition,
    language: Language,
) -> String {
    let mut text = format!("{}\n  {}\n\n", headline(true, language), checkpoint.describe(language));
    content.pieces.iter().for_each(|piece| text += &(format_item(piece, definition, language) + "\n"));
    if content.pieces.is_empty() {
        text += language.say("The inventory is empty.\n");
    }
    let mut warn = |what: &str, serials: Vec<String>| {
        if !serials.is_empty() {
            let _ = writeln!(text, "! {what}: {}", serials.join(", "));
        }
    };
    warn(language.say("lost, but its key is still valid"), content.lost_and_valid.clone());
    warn(language.say("deployed, but not in use there"), content.unused.clone());
    warn(
        language.say("in use, but not recorded as deployed there"),
        content.unknown.iter().map(|(unit, serial)| format!("{serial} ({})", unit_code(definition, *unit))).collect(),
    );
    text
}

fn format_history(
    checkpoint: &CheckpointView,
    content: &EquipmentHistory,
    definition: &Definition,
    language: Language,
) -> String {
    let head = (headline(true, language), checkpoint.describe(language));
    let mut text = format!("{}\n  {}\n\n{}\n", head.0, head.1, content.serial);
    for event in &content.events {
        let what = event.event.map(|event| tamga_labels::custody_event(event, language));
        let what = what.or_else(|| event.phase.map(|phase| tamga_labels::phase(phase, language))).unwrap_or("?");
        let _ = write!(text, "  {:>9}  {what}, {}", event.leaf, name_place(definition, event.scope, language));
        if let Some((from, to)) = event.handed {
            let _ = write!(text, ", {from} → {to}");
        }
        if !event.seals.is_empty() {
            let _ = write!(text, ", {} {}", language.say("seals"), event.seals.join(" "));
        }
        let flags = event.flags.iter().filter_map(|code| FlagCode::from_number(*code)).map(FlagCode::slug);
        let flags = flags.collect::<Vec<_>>().join(", ");
        let _ = writeln!(text, "{}", if flags.is_empty() { String::new() } else { format!("  ! {flags}") });
    }
    if content.events.is_empty() {
        text += language.say("  nothing is known about it\n");
    }
    text
}
