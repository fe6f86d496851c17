//! `tamga protocols enter`: drafts a record for each row of a table of paper protocols, for the commission to sign.
//!
//! ```text
//! table ─► report all doubtful rows at once ─► a seed and a draft per unit ─► consecutive sequence numbers
//! ```
//!
//! All drafts go into one file with their proofs, which is signed and submitted with one command each.

use super::args::ProtocolsEnterArgs;
use super::second_typing::{compare_with_drafts, read_audit_code};
use crate::support::audit::require_audit;
use crate::support::documents::{DocumentFile, announce_public_documents};
use crate::support::error::{CliResult, Failure, draft_error, library_error, read_error, usage_error, write_error};
use crate::support::files::write_file;
use crate::support::keys::{ElectionMode, load_record_key};
use crate::support::ledger::{read_recorded_acts, record_builder, require_definition, require_writable, select_form};
use crate::support::preview::{assign_sequences, preview_drafts};
use crate::support::protocol_tables::{SkippedRows, TypedBy, read_protocol_table, report_unusable_table};
use crate::support::session::{Session, advance};
use crate::support::signers::{require_second_signer, signers_or_commission};
use crate::support::source::open_source;
use crate::support::verdict::ReportedVerdict;
use serde::Serialize;
use std::collections::{BTreeMap, BTreeSet};
use std::fmt::Write as _;
use std::path::PathBuf;
use tamga_author::author::{Draft, DraftSet, SET_BYTES_MAX, check_protocol};
use tamga_author::counting::{AuditCode, Opening};
use tamga_author::drafting::{DraftError, collect_hidden_counts};
use tamga_author::election::form_lines::find_other_ballots_line;
use tamga_import::election::{
    HiddenCounts, ImportError, RowFault, ScanDigest, TypedProtocol, check_complete, find_doubtful_rows,
    find_missing_ballots, find_scans,
};
use tamga_labels::places::{list_units, unit_code, unit_file_stem};
use tamga_ledger::definition::Definition;
use tamga_ledger::ids::{Digest, Maybe};
use tamga_ledger::kinds::ProtocolBasis;
use tamga_ledger::kinds::{Basis, Form, Kind, Protocol};
use tamga_ledger::record::{Scope, UnitId};
use tamga_platform::clock::{Clock as _, SystemClock};
use tamga_platform::disk::Disk;
use tamga_verify::verify::VerifiedSource;
use tamga_words::{Language, say};
use tamga_workflows::record::day_options::{FiguresOptions, ProtocolOptions};
use tamga_workflows::record::draft::counts::create_seed_if_missing;
use tamga_workflows::record::draft::proofs::{draft_protocol_proofs, is_proven};
use tamga_workflows::record::draft::protocol::{BY_DECISION, build_protocol, explain_broken_protocol};
use tamga_workflows::record::sets::sign_and_send;

const NAME: &str = "protocols";
/// The maximum number of drafts per run.
const DRAFTS_MAX: usize = 10_000;
/// An upper bound on the bytes that one signature adds to a file of records.
const SIGNATURE_BYTES: usize = 128;
/// The name of the file that holds all drafted protocols. It does not end in `.cbor`, because scripts submit every
/// `.cbor` file.
const SET_FILE: &str = "protocols.drafts";

#[derive(Serialize)]
struct EnterOutput {
    drafts: Vec<DraftFileView>,
    /// The path of the file that holds all drafted protocols.
    file: PathBuf,
    #[serde(flatten)]
    left_out: SkippedRows,
}

#[derive(Serialize)]
struct DraftFileView {
    row: u64,
    unit: String,
    #[serde(skip)]
    code: String,
    file: String,
    /// The name of the scan's file.
    scan: String,
    scan_digest: Digest,
    sequence: u64,
    /// The verdict that the record would get now, according to the node that was asked.
    #[serde(skip_serializing_if = "Option::is_none")]
    expected: Option<ReportedVerdict>,
}

pub(super) fn run(arguments: &ProtocolsEnterArgs, session: &Session) -> CliResult {
    let source = open_source(&arguments.place.source, session)?;
    let opened = VerifiedSource::open(&*source, &arguments.place.pinned.genesis)?;
    require_writable(&opened)?;
    let signers = signers_or_commission(&opened, &arguments.by, session.disk())?;
    let definition = require_definition(&opened)?;
    if definition.is_protocols_only() {
        return Err(usage_error!("cli.use_publish", "on this ledger, tables are filed with tamga protocols publish"));
    }
    if arguments.compare.is_none() {
        require_second_signer(&opened, &signers)?;
    }
    let form = select_form(&definition, arguments.form.as_deref())?;
    let input = (&*arguments.table, &arguments.reading);
    let (typed, hidden, left_out) = read_protocol_table(input, TypedBy::Commission, (&definition, form), session)?;
    // Draft nothing if the table has any error.
    let unusable = |error| report_unusable_table(&arguments.table, error, session);
    check_complete(&typed, &hidden, &definition, form).map_err(unusable)?;
    let rows = typed.protocols.len();
    if rows > DRAFTS_MAX {
        let most = DRAFTS_MAX;
        return Err(usage_error!(
            "cli.too_many_protocols",
            "the table has {rows} protocols, and at most {most} are drafted at once: split it",
            rows,
            most
        ));
    }
    let scans = read_scans(&typed.protocols, &definition, arguments, session)?;
    require_confirmation((&typed.protocols, &hidden, &scans), (&definition, form), arguments, session)?;
    let transcribe = |one: &TypedProtocol, scan: Digest| {
        let remote = hidden.get(&one.row).cloned().unwrap_or_default();
        transcribe(one, remote, scan, arguments, (&opened, &definition, form), session)
    };
    if let Some(drafts) = &arguments.compare {
        let mut bodies = BTreeMap::new();
        for (one, (_, scan)) in typed.protocols.iter().zip(&scans) {
            bodies.insert(one.unit, transcribe(one, *scan)?.0);
        }
        return compare_with_drafts(drafts, &bodies, &definition, session);
    }
    // The command line requires this folder unless it compares.
    let out = &arguments.out.clone().unwrap_or_default();
    let load =
        |path: &PathBuf| load_record_key(path, ElectionMode::from_trust(&opened.trust), &arguments.passphrase, session);
    let keys = arguments.submit_with.iter().map(load).collect::<Result<Vec<_>, _>>()?;
    let reserving_key = arguments.reserve_with.as_ref().map(load).transpose()?;
    for folder in std::iter::once(out).chain(&arguments.secrets) {
        session.disk().create_dir_all(folder).map_err(|error| write_error(folder, error))?;
    }
    let acts = read_recorded_acts(&opened, session)?;
    let state =
        if arguments.replace { Some(require_audit(NAME, &opened, session.language(), session)?.1) } else { None };
    let mut drafts = Vec::new();
    let mut without_code = Vec::new();
    let bar = session.progress("reading");
    for (done, (one, (_, scan))) in (1..).zip(typed.protocols.iter().zip(&scans)) {
        let (mut body, mut openings) = transcribe(one, *scan)?;
        if !openings.is_empty() && arguments.audit_codes.is_none() {
            without_code.push(one.unit);
        }
        let replaced = state.as_ref().and_then(|state| Some(state.unit(one.unit)?.protocol(Basis::Hand)?.id));
        body.explanation = replaced.map_or(0, |_| BY_DECISION);
        openings.retain(|opening| state.as_ref().is_none_or(|state| !is_proven(state, one.unit, opening)));
        let protocol = record_builder(&opened).draft(Scope::Unit(one.unit), &signers, &body).map_err(library_error)?;
        let protocol =
            protocol.with_recount_order(opened.trust.election(), &acts, SystemClock.now_ms()).map_err(library_error)?;
        // The proofs come first, because a correction gets none for an unchanged cell that its station never proved.
        let proofs = draft_protocol_proofs(&protocol, openings, &signers, &opened, session)?;
        let protocol = replaced.into_iter().try_fold(protocol, Draft::superseding).map_err(library_error)?;
        drafts.extend(std::iter::once(protocol).chain(proofs));
        advance(&bar, done, rows as u64);
    }
    bar.finish_and_clear();
    if !without_code.is_empty() && arguments.replace {
        session.print_notice(&say!(
            session.language(),
            "Warning: without --audit-codes, these units' hidden votes will match neither their secret sheets nor \
             their earlier protocols: {units}",
            units = list_units(&definition, &without_code)
        ));
    }
    ensure_drafts_fit(&drafts)?;
    let numbering = (arguments.sequence, reserving_key.as_ref().or(keys.first()));
    let set = DraftSet::new(assign_sequences(&opened, drafts, numbering, session)?).map_err(library_error)?;
    let file = out.join(SET_FILE);
    for (name, _) in &scans {
        DocumentFile::read(session.disk(), &arguments.scans.join(name), arguments.own_sheets)?.keep(
            &file,
            arguments.yes,
            session,
        )?;
    }
    announce_public_documents(set.drafts(), &file, session);
    if !keys.is_empty() {
        // Submitting asks for each expected verdict anyway. The file lets the user resume after an interruption.
        write_file(session.disk(), &file, &set.to_bytes())?;
        let pairs = typed.protocols.iter().zip(&scans);
        let pairs: String = pairs
            .map(|(one, (name, _))| {
                describe_row(one.row, &unit_code(&definition, one.unit), name, session.language()) + "\n"
            })
            .collect();
        session.print_early(&format!("{}{pairs}→ {}", left_out.text(session.language()), file.display()));
        return sign_and_send((set, &file), &keys, &opened, session);
    }
    let outlooks = preview_drafts(&opened, set.drafts(), session)?;
    write_file(session.disk(), &file, &set.to_bytes())?;
    let mut entered = EnterOutput { drafts: Vec::new(), file, left_out };
    let protocols = set.drafts().iter().zip(outlooks).filter(|(draft, _)| draft.record().is_kind(Kind::Protocol));
    for ((one, (scan, scan_digest)), (_, outlook)) in typed.protocols.iter().zip(scans).zip(protocols) {
        entered.drafts.push(DraftFileView {
            row: one.row,
            unit: one.unit.format_numbers(),
            code: unit_code(&definition, one.unit),
            file: entered.file.display().to_string(),
            scan,
            scan_digest,
            sequence: outlook.sequence(),
            expected: outlook.expected().cloned(),
        });
    }
    session.print(NAME, "written", &entered, || entered.text(session.language()));
    Ok(())
}

/// Fails if there are too many drafts, or if they would not fit into one file once they are signed.
fn ensure_drafts_fit(drafts: &[Draft]) -> CliResult {
    let signed_bytes = |draft: &Draft| {
        draft.bytes().len() + draft.confidential().len() + SIGNATURE_BYTES * draft.record().signers.len()
    };
    let count = drafts.len();
    let mean_bytes = drafts.iter().map(signed_bytes).sum::<usize>().div_ceil(count.max(1));
    let most = DRAFTS_MAX.min(SET_BYTES_MAX / mean_bytes.max(1));
    if count > most {
        return Err(usage_error!(
            "cli.too_many_records",
            "with their proofs, these protocols need {count} records, and at most {most} are drafted at once: split \
             the table",
            count,
            most
        ));
    }
    Ok(())
}

impl EnterOutput {
    fn text(&self, language: Language) -> String {
        let mut text = self.left_out.text(language);
        for DraftFileView { row, code, file, scan, expected, .. } in &self.drafts {
            let expected =
                expected.as_ref().map_or_else(String::new, |expected| format!("  {}", expected.describe(language)));
            let _ = writeln!(text, "{} → {file}{expected}", describe_row(*row, code, scan, language));
        }
        let drafts = self.drafts.len();
        text + &say!(
            language,
            "{drafts} drafts. Each signer runs tamga record sign {file} --key record.key, and then one of them runs tamga record submit {file} LEDGER",
            drafts,
            file = self.file.display()
        )
    }
}

fn describe_row(row: u64, unit: &str, scan: &str, language: Language) -> String {
    format!("{} {row}  {unit:<8} {scan}", language.say("row"))
}

/// Finds and hashes each protocol's scan.
fn read_scans(
    protocols: &[TypedProtocol],
    definition: &Definition,
    arguments: &ProtocolsEnterArgs,
    session: &Session,
) -> Result<Vec<ScanDigest>, Failure> {
    let folder = &arguments.scans;
    let unusable = |error| report_unusable_table(&arguments.table, error, session);
    let names = session.disk().list(folder).map_err(|error| read_error(folder, error))?;
    let names = find_scans(protocols, definition, folder, &names).map_err(unusable)?;
    let hash = |name: String| {
        DocumentFile::read(session.disk(), &folder.join(&name), arguments.own_sheets).map(|scan| (name, scan.digest))
    };
    names.into_iter().map(hash).collect()
}

/// Fails if a row looks like a mistake and the user has not confirmed it.
fn require_confirmation(
    (protocols, hidden, scans): (&[TypedProtocol], &HiddenCounts, &[ScanDigest]),
    (definition, form): (&Definition, &Form),
    arguments: &ProtocolsEnterArgs,
    session: &Session,
) -> CliResult {
    let line = match &arguments.other_ballots_line {
        Some(code) => {
            let line = form.lines.iter().find(|line| line.code == *code);
            Some(line.ok_or_else(|| draft_error(DraftError::UnknownLine { code: code.clone() }))?)
        }
        None => find_other_ballots_line(form),
    };
    let confirmed: BTreeSet<u64> = arguments.confirm_rows.iter().copied().collect();
    // Protocols that differ only in their hidden counts are not copies of each other.
    let mut compared = protocols.to_vec();
    for one in &mut compared {
        let counts = hidden.get(&one.row).into_iter().flatten().flat_map(|(_, counts)| counts);
        one.counts.extend(counts.copied().map(Some));
    }
    let mut doubts = find_doubtful_rows(&compared, scans);
    doubts.list.extend(find_missing_ballots(protocols, hidden, definition, line).list);
    doubts.list.retain(|(row, _)| !confirmed.contains(row));
    if doubts.list.is_empty() {
        return Ok(());
    }
    doubts.list.sort_by_key(|(row, _)| *row);
    let lacks_line = doubts.list.iter().any(|(_, doubt)| matches!(doubt, RowFault::MissingBallots { .. }));
    let failure = report_unusable_table(&arguments.table, ImportError::Rows(doubts), session);
    if lacks_line {
        session.print_notice(session.language().say(
            "If a line of the form counts the ballots of other constituencies, name it with --other-ballots-line. Rows \
             of zeros are then not needed.",
        ));
    }
    session.print_notice(session.language().say(
        "Compare these rows and their scans with the paper protocols. Correct the wrong ones, and list the right ones \
         in --confirm-rows.",
    ));
    Err(failure)
}

/// Returns the audit code of a unit that has hidden votes, or `None` if the unit is to get a new one.
fn find_audit_code(
    unit: UnitId,
    arguments: &ProtocolsEnterArgs,
    (opened, definition): (&VerifiedSource<'_>, &Definition),
    disk: &dyn Disk,
) -> Result<Option<AuditCode>, Failure> {
    match &arguments.audit_codes {
        Some(folder) => {
            let path = folder.join(format!("{}.txt", unit_file_stem(definition, unit)));
            read_audit_code(&path, opened.trust.election_id(), (unit, definition), disk).map(Some)
        }
        None if arguments.compare.is_some() => Err(usage_error!(
            "cli.audit_codes_missing",
            "unit {unit} has hidden votes, which can only be compared with --audit-codes",
            unit = unit_code(definition, unit)
        )),
        None if arguments.secrets.is_none() => Err(usage_error!(
            "cli.seeds_would_be_lost",
            "unit {unit} has hidden votes, which a paper audit must be able to open: give --audit-codes, or a folder \
             for new seeds with --secrets",
            unit = unit_code(definition, unit)
        )),
        None => Ok(None),
    }
}

/// Builds one unit's protocol, with its `remote` counts for other constituencies. Also returns the counts and blinding
/// factors of the cells that need a cell proof.
fn transcribe(
    one: &TypedProtocol,
    mut remote: Vec<(u32, Vec<u64>)>,
    scan: Digest,
    arguments: &ProtocolsEnterArgs,
    (opened, known, form): (&VerifiedSource<'_>, &Definition, &Form),
    session: &Session,
) -> Result<(Protocol, Vec<Opening>), Failure> {
    let seed =
        arguments.secrets.as_ref().map(|folder| folder.join(format!("{}-{}.seed", one.unit.station, one.unit.unit)));
    // Never replace an existing seed: it is the only way to open what was committed with it.
    if let Some(seed) = &seed {
        create_seed_if_missing(seed, session.disk())?;
    }
    // No count is missing here: an incomplete table was rejected earlier.
    let counts: Vec<u64> = one.counts.iter().flatten().copied().collect();
    let papers = counts.iter().fold(0_u64, |sum, count| sum.saturating_add(*count));
    let home = known.shown_constituency(one.unit.station);
    // With few ballots the counts could reveal how individuals voted, so they are committed but not shown.
    let hidden = papers > 0 && papers < u64::from(opened.trust.election().cell_papers_min);
    // Lines such as the number of invalid ballots would reveal part of the hidden counts if no counts are shown.
    let withholds = hidden || (papers == 0 && !remote.is_empty());
    if hidden {
        remote.push((home, counts.clone()));
    }
    let discloses = |code: &String| form.lines.iter().any(|line| line.code == *code && line.discloses.is_true());
    let lines =
        one.lines.iter().map(|(code, value)| (code.clone(), if withholds && discloses(code) { 0 } else { *value }));
    let figures = FiguresOptions {
        form: Some(form.code.clone()),
        form_version: form.version,
        lines: lines.collect(),
        in_order: Vec::new(),
        counts: if hidden { Vec::new() } else { counts },
        dissenting: Vec::new(),
        scan: None,
    };
    let protocol = ProtocolOptions {
        figures,
        basis: ProtocolBasis::Transcribed,
        remote,
        seed,
        seals: Vec::new(),
        present: Vec::new(),
        explanation: 0,
    };
    let scope = Scope::Unit(one.unit);
    let (mut body, mut openings) = build_protocol(&protocol, scope, opened, known, session.disk())?;
    if !openings.is_empty()
        && let Some(code) = find_audit_code(one.unit, arguments, (opened, known), &**session.disk())?
    {
        let shown = (!body.counts.is_empty()).then_some(home);
        let counts = collect_hidden_counts(&protocol.remote, shown).map_err(draft_error)?;
        (body.cells, openings) = code.hide_cells(known, &counts, shown).map_err(library_error)?;
    }
    body.scan = Maybe(Some(scan));
    // A signed paper protocol is recorded as it is. The ledger flags it and excludes it from the totals.
    if let Err(error) = check_protocol(form, &body) {
        let language = session.language();
        let problem = explain_broken_protocol(&error, form, &body, language);
        let warning = say!(language, "WARNING: row {row}: {problem}", row = one.row, problem);
        session.print_notice(&format!("tamga: {warning}"));
    }
    Ok((body, openings))
}
