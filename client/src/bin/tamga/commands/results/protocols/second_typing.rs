//! The second organisation's check of transcribed protocols, and the audit codes that it needs.
//!
//! A draft has only commitments to its hidden votes, so its author alone would otherwise choose them. The second
//! organisation types the paper itself, and the same audit codes must yield the same commitments.

use super::scans::read_drafted_protocols;
use crate::support::error::{CliResult, Failure, usage_error};
use crate::support::files::{SMALL_FILE_BYTES_MAX, read_text};
use crate::support::session::Session;
use serde::Serialize;
use serde_json::json;
use std::collections::BTreeMap;
use std::path::Path;
use tamga_author::counting::AuditCode;
use tamga_labels::places::unit_code;
use tamga_ledger::definition::Definition;
use tamga_ledger::ids::ElectionId;
use tamga_ledger::kinds::Protocol;
use tamga_ledger::record::UnitId;
use tamga_platform::disk::Disk;
use tamga_verify::verify::FailureKind;
use tamga_words::Language;

#[derive(Clone, Copy, PartialEq, Eq, Serialize)]
#[serde(rename_all = "kebab-case")]
enum Comparison {
    Same,
    NotTyped,
    FiguresDiffer,
    ScanDiffers,
    HiddenVotesDiffer,
}

impl Comparison {
    fn new(drafted: &Protocol, typed: Option<&Protocol>) -> Self {
        let Some(typed) = typed else { return Self::NotTyped };
        if (&drafted.form, &drafted.lines, &drafted.counts) != (&typed.form, &typed.lines, &typed.counts) {
            Self::FiguresDiffer
        } else if drafted.cells != typed.cells {
            Self::HiddenVotesDiffer
        } else if drafted.scan != typed.scan {
            Self::ScanDiffers
        } else {
            Self::Same
        }
    }

    const fn describe(self, language: Language) -> &'static str {
        match self {
            Self::Same => language.say("the draft matches your table"),
            Self::NotTyped => language.say("your table has no row for this draft: do not sign"),
            Self::FiguresDiffer => language.say("the draft has other figures: do not sign"),
            Self::ScanDiffers => language.say("the draft records another scan: do not sign"),
            Self::HiddenVotesDiffer => {
                language.say("the draft has other hidden votes, or another audit code: do not sign")
            }
        }
    }
}

/// Reads the audit code that was typed from a unit's secret sheet.
pub(super) fn read_audit_code(
    path: &Path,
    election: &ElectionId,
    (unit, definition): (UnitId, &Definition),
    disk: &dyn Disk,
) -> Result<AuditCode, Failure> {
    let text = zeroize::Zeroizing::new(read_text(disk, path, SMALL_FILE_BYTES_MAX)?);
    AuditCode::from_text(&text, election, unit).ok_or_else(|| {
        usage_error!(
            "cli.wrong_audit_code",
            "{path} does not hold the audit code of unit {unit}: check each group of digits",
            path = path.display(),
            unit = unit_code(definition, unit)
        )
    })
}

/// Compares every protocol in the file `drafts` with the one that the signer typed, and fails if any differs.
pub(super) fn compare_with_drafts(
    drafts: &Path,
    typed: &BTreeMap<UnitId, Protocol>,
    definition: &Definition,
    session: &Session,
) -> CliResult {
    let compare = |(unit, drafted): (UnitId, Protocol)| (unit, Comparison::new(&drafted, typed.get(&unit)));
    let compared: Vec<_> = read_drafted_protocols(drafts, session.disk())?.into_iter().map(compare).collect();
    let is_same = compared.iter().all(|(_, comparison)| *comparison == Comparison::Same);
    let rows: Vec<_> =
        compared.iter().map(|(unit, found)| json!({ "unit": unit.format_numbers(), "comparison": found })).collect();
    session.print("protocols", if is_same { "found" } else { "faults" }, &json!({ "drafts": rows }), || {
        let describe = |(unit, found): &(UnitId, Comparison)| {
            format!("{:<8} {}\n", unit_code(definition, *unit), found.describe(session.language()))
        };
        compared.iter().map(describe).collect()
    });
    if is_same { Ok(()) } else { Err(Failure::Reported(FailureKind::Refuted)) }
}
