//! Describes records in Kyrgyz, Russian or English, so that signers can read what they are signing.

mod version_4;
mod wording;

pub use wording::TextOptions;

use crate::evidence::Language;
use tamga_ledger::codec::CodecError;
use tamga_ledger::definition::Definition;
use tamga_ledger::kinds::{
    BallotBatch, Basis, Body, CHECKS, CaseState, Cell, ClosureReason, Counters, Countersign, CountersignFinding,
    Custody, CustodyEvent, EquipmentKind, HolderClass, IdentificationVoid, KeyRegistration, Kind, LineValue, Phase,
    Protocol, ProtocolBasis, RollAmendment, RollChunk, RotationReason, Stage, StationPhase, SummaryTable, TotalOpening,
    UnitClosure, VotingSeal,
};
use tamga_ledger::record::{Record, Scope};

/// Describes the place that a record is about, such as a constituency, a station or a unit.
#[must_use]
pub fn place_in_words(scope: Scope, language: Language) -> String {
    match scope {
        Scope::Election => language.say("the election").to_owned(),
        Scope::Constituency(number) => format!("{} {number}", language.say("constituency")),
        Scope::Station(number) => format!("{} {number}", language.say("station")),
        Scope::Unit(unit) => format!("{} {unit}", language.say("unit")),
    }
}

/// Describes a record as text, with one figure per line. Covers the record kinds that commissions sign during an
/// election, and returns `None` for other kinds.
///
/// # Errors
/// Fails if the body cannot be decoded as the record's kind.
pub fn record_in_wording(record: &Record, wording: TextOptions) -> Result<Option<String>, CodecError> {
    let language = wording.language;
    let place = wording.describe_place(record.scope);
    if let Some(said) = version_4::describe(record, wording)? {
        return Ok(Some(format!("{place}: {said}")));
    }
    let body = record.body.as_slice();
    let said = match Kind::from_number(record.kind) {
        Some(Kind::Key) => keys(&KeyRegistration::from_bytes(body)?, wording),
        Some(Kind::RollChunk) => {
            let chunk = RollChunk::from_bytes(body)?;
            let what = language.say("part of the voter roll");
            format!("{what} {}/{}, {}", u64::from(chunk.number) + 1, chunk.chunks, chunk.total)
        }
        Some(Kind::RollAmendment) => amendment(&RollAmendment::from_bytes(body)?, language),
        Some(Kind::StationPhase) => phase(&StationPhase::from_bytes(body)?, wording),
        Some(Kind::UnitClosure) => closure(&UnitClosure::from_bytes(body)?, language),
        Some(Kind::IdentificationVoid) => void(&IdentificationVoid::from_bytes(body)?, language),
        Some(Kind::BallotBatch) => batch(&BallotBatch::from_bytes(body)?, wording),
        Some(Kind::TotalOpening) => opening(&TotalOpening::from_bytes(body)?, record.scope, wording),
        Some(Kind::Protocol) => protocol(&Protocol::from_record(record)?, record, wording),
        Some(Kind::Countersign) => countersign(&Countersign::from_bytes(body)?, language),
        Some(Kind::SummaryTable) => table(&SummaryTable::from_bytes(body)?, language),
        Some(Kind::Custody) => custody(&Custody::from_bytes(body)?, language),
        Some(Kind::Seal) => seal(&VotingSeal::of_record(record)?, language),
        _ => return Ok(None),
    };
    Ok(Some(format!("{place}: {said}")))
}

fn amendment(body: &RollAmendment, language: Language) -> String {
    let what = language.say("amendment of the voter roll");
    let removed = language.say("struck");
    let added = language.say("added");
    let (gone, come) = body.roll_leaves().map_or((0, 0), |(removed, added)| (removed.len(), added.len()));
    let total = language.say("on the roll");
    format!("{what}\n  {removed} {gone}\n  {added} {come}\n  {total} {}", body.total)
}

/// Returns the display name of a phase.
#[must_use]
pub const fn phase_word(phase: Phase, language: Language) -> &'static str {
    tamga_labels::phase(phase, language)
}

/// Returns the display name of a type of equipment.
#[must_use]
pub const fn item_word(item: EquipmentKind, language: Language) -> &'static str {
    tamga_labels::equipment(item, language)
}

/// Returns the display name of a custody event.
#[must_use]
pub const fn custody_word(event: CustodyEvent, language: Language) -> &'static str {
    tamga_labels::custody_event(event, language)
}

fn push_names(text: &mut String, what: &str, names: &[String]) {
    if !names.is_empty() {
        *text += &format!("\n  {what}: {}", names.join(", "));
    }
}

fn figures(lines: &[LineValue], counts: &[u64], language: Language) -> String {
    let mut text = String::new();
    for line in lines {
        text += &format!("\n  {} {}: {}", language.say("line"), line.code, line.value);
    }
    for (position, count) in (1..).zip(counts) {
        text += &format!("\n  {} {position}: {count}", language.say("position"));
    }
    text
}

/// Returns whether a line of text from [`record_in_words`] gives a figure: either a form line's value or a ballot
/// position's count.
pub(crate) fn is_figure(line: &str, language: Language) -> bool {
    let names = [language.say("line"), language.say("position")];
    let figure = line.strip_prefix("  ").unwrap_or_default();
    names.iter().any(|name| figure.strip_prefix(name).is_some_and(|rest| rest.starts_with(' ')))
}

fn counters(of: &Counters, wording: TextOptions) -> String {
    let language = wording.language;
    let [identified_local, identified_remote, printed_own, printed_other] = if wording.is_single_office {
        [
            language.say("identified, from this station's roll"),
            language.say("identified, from other stations"),
            language.say("printed, for this station's voters"),
            language.say("printed, for voters from other stations"),
        ]
    } else {
        [
            language.say("identified, home constituency"),
            language.say("identified, other constituency"),
            language.say("printed, home constituency"),
            language.say("printed, other constituency"),
        ]
    };
    let rows = [
        (identified_local, of.identified_local),
        (identified_remote, of.identified_remote),
        (language.say("slips"), of.slips),
        (language.say("signatures"), of.signatures),
        (printed_own, of.printed_own),
        (printed_other, of.printed_other),
        (language.say("spoiled"), of.spoiled),
        (language.say("accepted by the scanner"), of.scanned),
    ];
    rows.iter().map(|(what, figure)| format!("\n  {what}: {figure}")).collect()
}

fn phase(body: &StationPhase, wording: TextOptions) -> String {
    let language = wording.language;
    let known = Phase::from_number(body.phase);
    let mut text = known.map_or("?", |phase| phase_word(phase, language)).to_owned();
    if matches!(known, Some(Phase::Open | Phase::Balance | Phase::Close)) {
        text += &format!("\n  {}: {}", language.say("on the list"), body.list_total);
        text += &counters(&body.counters, wording);
    }
    push_names(&mut text, language.say("seals"), &body.seals);
    push_names(&mut text, language.say("equipment"), &body.equipment);
    for member in &body.roles {
        text += &format!("\n  {}: {}", role_word(member.role, language), member.key);
    }
    text
}

/// Returns the display name of a member's role, given its number.
#[must_use]
pub const fn role_word(role: u8, language: Language) -> &'static str {
    match role {
        1 => language.say("chair"),
        2 => language.say("secretary"),
        3 => language.say("member"),
        _ => "?",
    }
}

fn closure(body: &UnitClosure, language: Language) -> String {
    let reason = ClosureReason::from_number(body.reason);
    let why = reason.map_or("?", |reason| tamga_labels::closure_reason(reason, language));
    // Under rules version 4, a quorum of organisations may sign instead of the commission, so the text names neither.
    let what = language.say("the unit is declared closed");
    format!("{what}: {why}")
}

fn void(body: &IdentificationVoid, language: Language) -> String {
    let ballot = match body.ballot {
        1 => language.say("no ballot was printed"),
        _ => language.say("a ballot was printed but not issued"),
    };
    format!("{ballot}\n  {} {}", language.say("identification"), body.target)
}

/// Lists the number of ballots in each non-empty cell. The votes in a cell are committed to but not shown.
fn describe_hidden_cells(cells: &[Cell], wording: TextOptions) -> String {
    let language = wording.language;
    let describe = |cell: &Cell| {
        let label = wording.label_hidden_cell(cell.constituency);
        if wording.omits(cell.constituency) {
            format!("\n  {label}: {}", cell.papers)
        } else {
            format!("\n  {label}: {} {}", language.say("ballots"), cell.papers)
        }
    };
    cells.iter().filter(|cell| cell.papers > 0).map(describe).collect()
}

fn batch(body: &BallotBatch, wording: TextOptions) -> String {
    let language = wording.language;
    let what = language.say("scanner batch");
    let last = match body.last {
        0 => "",
        _ => language.say(", the last one"),
    };
    let papers: u64 = body.cells.iter().map(|cell| u64::from(cell.papers)).sum();
    let sum = language.say("total ballots");
    format!("{what} {}{last}\n  {sum}: {papers}{}", body.number, describe_hidden_cells(&body.cells, wording))
}

fn opening(body: &TotalOpening, scope: Scope, wording: TextOptions) -> String {
    let language = wording.language;
    let basis = match Basis::from_number(body.basis) {
        Some(Basis::Machine) => language.say("the ballot scanners"),
        Some(Basis::Hand) => language.say("the hand count"),
        None => "?",
    };
    let what = match scope {
        Scope::Unit(_) if wording.is_single_office => language.say("the unit's count is opened"),
        Scope::Unit(_) => language.say("the count for the home constituency is opened"),
        _ => language.say("the nationwide total of ballots that are not shown separately is opened"),
    };
    let papers = language.say("ballots");
    let source = if wording.omits(body.constituency) {
        basis.to_owned()
    } else {
        format!("{}, {basis}", place_in_words(Scope::Constituency(body.constituency), language))
    };
    // Saturate, because signers also read unvalidated drafts, whose counts can be arbitrarily large.
    let sum = body.counts.iter().fold(0, |sum: u64, count| sum.saturating_add(*count));
    format!("{what}\n  {source}\n  {papers}: {sum}{}", figures(&[], &body.counts, language))
}

/// Formats a timestamp in local time, for example `2026-12-18 20:45 (UTC+6)`.
#[must_use]
pub fn time_in_words(ms: u64) -> String {
    tamga_labels::zone::Zone::default().format_time(ms)
}

fn protocol(body: &Protocol, record: &Record, wording: TextOptions) -> String {
    let language = wording.language;
    let basis = ProtocolBasis::from_number(body.basis).map_or("?", |basis| tamga_labels::protocol(basis, language));
    let mut text = format!("{basis}, {} {}", body.form, body.form_version);
    if let Some(earlier) = record.supersedes.0 {
        let corrects = language.say("corrects");
        let reason = tamga_labels::correction_reason(body.explanation, language);
        text += &format!("\n  {corrects} {earlier}, {}: {reason}", language.say("reason"));
    }
    if let Some(order) = tamga_ledger::kinds::OrderedRecount::order_of(record) {
        text += &format!("\n  {} {order}", language.say("recount order"));
    }
    text += &figures(&body.lines, &body.counts, language);
    for cell in &body.cells {
        text += &format!("\n  {}: {}", wording.label_hidden_cell(cell.constituency), cell.papers);
    }
    if let Some(digest) = body.scan.0 {
        text += &format!("\n  {}: {digest}", language.say("BLAKE3 digest of the scan"));
    }
    text
}

fn countersign(body: &Countersign, language: Language) -> String {
    let finding = CountersignFinding::from_number(body.finding).map_or("?", |one| tamga_labels::finding(one, language));
    let about = body.target.0.map_or_else(String::new, |id| format!("\n  {id}"));
    format!("{finding}{about}{}", figures(&body.lines, &body.counts, language))
}

fn table(body: &SummaryTable, language: Language) -> String {
    format!(
        "{}, {} {}, {}: {}{}",
        language.say("summary table"),
        body.form,
        body.form_version,
        language.say("protocols"),
        body.sources.len(),
        figures(&body.lines, &body.counts, language)
    )
}

fn custody(body: &Custody, language: Language) -> String {
    let item = EquipmentKind::from_number(body.item).map_or("?", |item| item_word(item, language));
    let event = CustodyEvent::from_number(body.event);
    let mut text = format!("{item} {}: {}", body.serial, event.map_or("?", |event| custody_word(event, language)));
    if let (Some(from), Some(to)) = (body.from.0, body.to.0) {
        text += &format!("\n  {from} → {to}");
    }
    push_names(&mut text, language.say("seals"), &body.seals);
    if event == Some(CustodyEvent::Check) {
        let held = |bit: usize| if body.checks & (1 << bit) != 0 { "+" } else { "−" };
        CHECKS.iter().enumerate().for_each(|(bit, name)| text += &format!("\n  {} {name}", held(bit)));
    }
    if !body.place.is_empty() {
        text += &format!("\n  {}: {}", language.say("place"), body.place);
    }
    if let Some(key) = body.key.0 {
        text += &format!("\n  {} {key}", language.say("key"));
    }
    text
}

/// Returns the display name of the role that a key is registered for.
#[must_use]
pub const fn class_word(class: Option<HolderClass>, language: Language) -> &'static str {
    match class {
        Some(class) => tamga_labels::role(class, language),
        None => "?",
    }
}

/// Returns the display name of a case's category.
#[must_use]
pub const fn case_category_word(category: u8, language: Language) -> &'static str {
    tamga_labels::case_category(category, language)
}

/// Returns the display name of a case's state.
#[must_use]
pub fn case_state_word(state: u8, language: Language) -> &'static str {
    match CaseState::from_number(state) {
        Some(state) => tamga_labels::case_state(state, language),
        None => language.say("a state unknown to this program"),
    }
}

/// Returns the display name of a stage's seal.
#[must_use]
pub const fn stage_word(stage: Stage, language: Language) -> &'static str {
    match stage {
        Stage::Roll => language.say("Roll seal"),
        Stage::Voting => language.say("Voting seal"),
        Stage::Results => language.say("Results seal"),
        Stage::Archive => language.say("Archive seal"),
    }
}

/// Describes what is no longer possible once a stage is sealed.
#[must_use]
pub const fn sealed_in_words(stage: Stage, language: Language) -> &'static str {
    match stage {
        Stage::Roll => language.say("after this, no voter can be removed or moved"),
        Stage::Voting => language
            .say("after it nobody votes anywhere, and the pseudonyms of those who voted are published, but no names"),
        Stage::Results => language.say(
            "after this, no protocol is accepted without a recount order, but legal acts and sums of hidden ballots \
             can still change the result",
        ),
        Stage::Archive => language.say("after this, no legal acts or complaints are accepted"),
    }
}

fn seal(body: &VotingSeal, language: Language) -> String {
    let VotingSeal { seal, units } = body;
    let Some(stage) = Stage::from_number(seal.stage) else { return "?".to_owned() };
    let entries = language.say("entries");
    let mut text = format!(
        "{}: {}\n  {entries}: {}",
        language.say(stage_word(stage, Language::En)),
        language.say(sealed_in_words(stage, Language::En)),
        seal.size
    );
    if let Some(root) = seal.admitted_root.0 {
        let what = language.say("root hash of admitted voters");
        text += &format!("\n  {what}: {root}");
    }
    if let Some(tally) = seal.tally.0 {
        text += &format!("\n  {}: {tally}", language.say("digest of the tally"));
    }
    let never = language.say_as("record", "units that never opened");
    push_names(&mut text, never, &units.iter().map(ToString::to_string).collect::<Vec<_>>());
    text
}

fn keys(body: &KeyRegistration, wording: TextOptions) -> String {
    let language = wording.language;
    let mut text = language.say("keys are registered").to_owned();
    for grant in &body.grants {
        let class = class_word(HolderClass::from_number(grant.class), language);
        let place = match grant.territory() {
            Some(territory) => tamga_words::say!(language, "territory {territory}", territory),
            None => wording.describe_place(grant.scope),
        };
        text += &format!("\n  {class}, {place}: {}", grant.key);
    }
    text
}

/// Describes the reason for replacing or revoking keys.
#[must_use]
pub const fn rotation_word(reason: Option<RotationReason>, language: Language) -> &'static str {
    match reason {
        Some(RotationReason::Routine) => language.say("planned replacement"),
        Some(RotationReason::Lost) => language.say("a key or its last-signed state is lost"),
        Some(RotationReason::Compromised) => language.say("a key may be compromised"),
        None => language.say("for an unknown reason"),
    }
}

/// Names a place as this election's readers know it: a station by its code, if it has one.
#[must_use]
pub fn name_place(definition: &Definition, scope: Scope, language: Language) -> String {
    tamga_labels::places::coded_place(definition, scope, language)
        .unwrap_or_else(|| TextOptions::for_election(definition, language).describe_place(scope))
}

/// Returns the code of a scope's station, for a finding that is worded later without the definition.
pub(crate) fn find_code(definition: &Definition, scope: Scope) -> Option<String> {
    definition.station_label(scope.station()?).map(|label| definition.station_code(label.station))
}

/// Names a place by the code from [`find_code`], or else by its number.
pub(crate) fn place_or_code(scope: Scope, code: Option<&str>, language: Language) -> String {
    code.map_or_else(|| place_in_words(scope, language), |code| format!("{} {code}", language.say("station")))
}
