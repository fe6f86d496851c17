//! The flags, rejections and complaints among the records about a court bundle's subject.

use tamga_ledger::entry::Entry;
use tamga_ledger::ids::RecordId;
use tamga_ledger::kinds::{Case, CaseState, Content, Kind};
use tamga_ledger::record::{Record, Scope, UnitId};
use tamga_ledger::state::State;
use tamga_ledger::verdict::{FlagCode, Refusal, Verdict};

/// Something about one entry that a court should know.
#[derive(Debug, Clone, Copy)]
pub(super) struct Irregularity {
    pub(super) leaf: u64,
    pub(super) kind: Option<Kind>,
    pub(super) scope: Scope,
    pub(super) finding: Finding,
}

#[derive(Debug, Clone, Copy)]
pub(super) enum Finding {
    /// A flag, by its number.
    Flagged(u16),
    Rejected(Refusal),
    /// A step in the case that the record `opened_by` opened.
    Case {
        opened_by: RecordId,
        category: u8,
        state: CaseState,
    },
}

/// Returns an entry's irregularities. Corrections are left out, because the summary has a section for them.
pub(super) fn find_in_entry(leaf: u64, entry: &Entry, record: &Record) -> Vec<Irregularity> {
    let kind = Kind::from_number(record.kind);
    let findings: Vec<Finding> = match &entry.verdict {
        Verdict::Refused(refusal) => vec![Finding::Rejected(*refusal)],
        Verdict::Accepted(flags) => {
            let flags = flags.iter().filter(|flag| flag.code != FlagCode::Correction as u16);
            let case = (kind == Some(Kind::Case)).then(|| read_case(entry, record)).flatten();
            flags.map(|flag| Finding::Flagged(flag.code)).chain(case).collect()
        }
    };
    findings.into_iter().map(|finding| Irregularity { leaf, kind, scope: record.scope, finding }).collect()
}

fn read_case(entry: &Entry, record: &Record) -> Option<Finding> {
    let case = Content::decode_as::<Case>(record).ok()?;
    let opened_by = case.opened_by.0.unwrap_or_else(|| entry.record_id());
    Some(Finding::Case { opened_by, category: case.category, state: CaseState::from_number(case.state)? })
}

/// Returns the second admissions, at other stations, of voters whom `units` admitted first. Only the other station's
/// entry is flagged, so a bundle does not have it.
pub(super) fn find_admitted_elsewhere(state: &State, units: &[UnitId]) -> Vec<Irregularity> {
    let collisions = units.iter().flat_map(|unit| state.collisions_of(*unit));
    let finding = Finding::Flagged(FlagCode::OfflineCollision as u16);
    let elsewhere = collisions.filter(|one| !units.contains(&one.unit));
    elsewhere
        .map(|one| Irregularity {
            leaf: one.leaf,
            kind: Some(Kind::Identification),
            scope: Scope::Unit(one.unit),
            finding,
        })
        .collect()
}
